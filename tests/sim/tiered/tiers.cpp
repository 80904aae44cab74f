#include "tiers.h"

#include <moldau/client/admin/remote_logs.h>
#include <moldau/client/net_connector.h>
#include <moldau/client/offsets.h>
#include <moldau/protocol/messages/delete_topics.h>
#include <moldau/storage/producer_state.h>

namespace moldau::sim {

using namespace std::chrono_literals;
using runtime::Task;
using runtime::World;

namespace {

constexpr const char* expiring_topic = "expiring";

Task<> wait_for(const World& world, Duration time) {
    co_await runtime::sleep_until(world.shard(0), world.shard(0).now() + time);
}

struct StoredBytes {
    std::int64_t complete = 0;  ///< of the copies that have all their objects
    std::string incomplete{};   ///< names one of the others
};

/// Leaves out the objects that only a dead process knew of: `moldau remote orphans` is for these.
StoredBytes stored_bytes(const SimStore& store, const client::TopicPartition& partition, bool excuses_late_writes) {
    StoredBytes stored;
    for (const auto& [name, copy] : store.copies()) {
        if (name.topic != partition.topic || name.partition.value() != partition.partition) continue;
        if (copy.late_writer && (excuses_late_writes || copy.late_writer->expired())) continue;
        if (copy.objects.size() == tiering::object_kinds.size()) {
            stored.complete += std::ssize(copy.objects.at(tiering::ObjectKind::log));
        } else {
            stored.incomplete = name.stem();
        }
    }
    return stored;
}

std::string find_complaint(const client::RemoteOverview& overview, const SimStore& store, const Features& features) {
    for (const auto& [name, replica] : overview.replicas) {
        const std::string where = fmt::format("{} at broker {}", to_text(name), replica.broker);
        if (replica.gap != no_offset) return fmt::format("{} has a gap at {}", where, replica.gap);
        if (replica.failing_ms > 0) return fmt::format("{} fails: {}", where, replica.problem);
        if (!replica.is_leader) continue;
        if (replica.backlog_bytes > 0) return fmt::format("{} has a backlog of {} bytes", where, replica.backlog_bytes);
        // A replica that leaves its disk tries only once to remove its late writes.
        const StoredBytes stored = stored_bytes(store, name, features.has(Feature::second_disk));
        // An unfinished copy stays until the active segment is rolled, and a jump of the clock delays that.
        if (features.has(Feature::jump_clock) && stored.complete >= replica.remote_bytes) continue;
        if (!stored.incomplete.empty()) return fmt::format("the copy {} is incomplete", stored.incomplete);
        if (stored.complete != replica.remote_bytes)
            return fmt::format("{} knows {} remote bytes, and the store has {}", where, replica.remote_bytes,
                               stored.complete);
    }
    return "";
}

}  // namespace

Tiers::Tiers(Workload& workload, Deployment& deployment, const Features& features)
    : workload_(workload), deployment_(deployment), features_(features) {
    deployment.use_store(store_);
    deployment.set_text("remote.log.storage.system.enable", "true");
    deployment.set_text("follower.fetch.last.tiered.offset.enable", random_.coin() ? "true" : "false");
    deployment.set("remote.log.manager.task.interval.ms", random_.between(100, 2'000));
    deployment.set("rlmm.config.remote.log.metadata.topic.num.partitions", random_.between(1, 3));
    deployment.set("rlmm.config.remote.log.metadata.topic.replication.factor", 3);
    deployment.set("log.segment.bytes", random_.between(20'000, 40'000));
    SimRandom delays = workload.simulation.split("delay of deletions");
    // After a jump of the clock a deletion may be due in the far future.
    const bool is_delayed = delays.coin() && !features.has(Feature::jump_clock);
    deployment.set("moldau.remote.delete.delay.ms", is_delayed ? delays.between(500, 5'000) : 0);
    workload.topic_configs = {{"remote.storage.enable", "true"},
                              {"local.retention.bytes", std::to_string(random_.coin() ? 0 : random_.below(40'000))},
                              {"segment.ms", std::to_string(random_.between(500, 10'000))}};
    workload.is_copy_expired = [this](const Model::Partition& partition, std::int64_t offset) {
        return partition.topic == expiring_topic && offset < store_.removed_end(partition);
    };
    // A broker estimates the bytes of copies that overlap.
    workload.model.topic_retains(expiring_topic, retention_bytes_ / 2);
}

std::vector<Tiers::Client> Tiers::workers(const Model::Partition& kept, unsigned& done) {
    const TopicPlan topic{.name = expiring_topic, .replication_factor = 3, .retention_bytes = retention_bytes_};
    const ProducerPlan producer{
        .id = 70'000, .partitions = {{expiring_topic, 0}}, .batches = 150, .longest_pause = 400ms};
    return {[this, topic, &done](const World& world) { return create_topics(workload_, world, {topic}, done); },
            [this, producer, &done](const World& world) { return produce(workload_, world, producer, done); },
            [this, kept, &done](const World& world) { return search_by_time(world, kept, done); }};
}

Tiers::Client Tiers::reader(unsigned& done) {
    return [this, &done](const World& world) {
        return consume(workload_, world, {.id = 70'001, .partitions = {{expiring_topic, 0}}}, done);
    };
}

Tiers::Client Tiers::auditor(std::vector<std::string> topics, std::string& complaint, unsigned& done) {
    topics.emplace_back(expiring_topic);
    return [this, topics, &complaint, &done](const World& world) { return audit(world, topics, complaint, done); };
}

void Tiers::compare_producers(std::span<const std::string> directories) {
    if (features_.has(Feature::jump_clock)) return;  // producers expire by each broker's clock
    std::map<std::string, std::set<ProducerId>> by_name;
    for (SimNode* node : deployment_.brokers()) {
        for (const std::string& path : node->disk().files()) {
            const std::string parent = runtime::parent_path(path);
            if (!path.ends_with(".snapshot") || std::ranges::count(directories, parent) == 0) continue;
            const std::string name = path.substr(parent.size() + 1);
            const Result<Bytes> content = runtime::read_whole(node->disk(), path);
            storage::ProducerState state;
            if (!content || !state.decode_snapshot(*content, Offset(std::stoll(name)))) continue;
            std::set<ProducerId> ids;
            for (const auto& [id, producer] : state.producers()) ids.insert(id);
            if (by_name.try_emplace(name, ids).first->second != ids)
                workload_.model.broken(
                    fmt::format("{} has other producers in {} than another replica", node->host(), path));
        }
    }
}

Task<> Tiers::search_by_time(World world, Model::Partition kept, unsigned& done) {
    client::NetConnector connector(world.shard(0), world.transport);
    client::Session session(world.shard(0), connector, client::SessionOptions{workload_.brokers, 3s});
    for (int i = 0; i < 10; ++i) {
        co_await wait_for(world, random_.duration(0s, 6s));
        client::Outage outage(world.shard(0));
        const auto found =
            co_await client::list_offsets(session, kept.topic, {kept.index}, Timestamp(0), false, outage);
        if (!found) continue;
        workload_.simulation.count("search by time");
        if (found->at(kept.index) > Offset(0))
            workload_.model.broken(fmt::format("{}-{}: a search finds the oldest record at {}", kept.topic, kept.index,
                                               found->at(kept.index)));
    }
    ++done;
    co_await runtime::sleep_until(world.shard(0), runtime::never);
}

Task<> Tiers::audit(World world, std::vector<std::string> topics, std::string& complaint, unsigned& done) {
    client::NetConnector connector(world.shard(0), world.transport);
    client::Session session(world.shard(0), connector, client::SessionOptions{workload_.brokers, 3s});
    for (complaint = "the tiers are not audited"; !complaint.empty(); co_await wait_for(world, 500ms)) {
        if (!co_await session.refresh(topics)) continue;
        const client::RemoteOverview overview = co_await client::fetch_remote_logs(session, topics);
        complaint = find_complaint(overview, store_, features_);
        for (const std::string& topic : topics)
            if (overview.leader_of({topic, 0}) == nullptr) complaint = "no leader reports " + topic;
    }
    unsigned verified = 0;
    co_await verify(workload_, world, {.id = 70'002, .partitions = {{expiring_topic, 0}}}, verified);
    protocol::DeleteTopicsRequest request;
    request.timeout_ms = 3000;
    request.topics.emplace_back().name = protocol::Text::borrow(expiring_topic);
    request.topic_names.push_back(protocol::Text::borrow(expiring_topic));
    for (complaint = "objects of a deleted topic stay";; co_await wait_for(world, 500ms)) {
        static_cast<void>(co_await session.call(request));
        const StoredBytes left = stored_bytes(store_, {expiring_topic, 0}, true);
        if (left.complete == 0 && left.incomplete.empty()) break;
    }
    complaint.clear();
    ++done;
    co_await runtime::sleep_until(world.shard(0), runtime::never);
}

}  // namespace moldau::sim
