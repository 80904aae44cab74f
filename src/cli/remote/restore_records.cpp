// The steps of a restore that bring the records back.

#include <algorithm>

#include <moldau/client/admin/mirrors.h>
#include <moldau/client/admin/remote_logs.h>
#include <moldau/client/partitioner.h>
#include <moldau/metadata/mirrors.h>
#include <moldau/metadata/topic_name.h>
#include <moldau/protocol/batch_builder.h>
#include <moldau/protocol/messages/produce.h>

#include "manifests.h"
#include "remote/restore_steps.h"

namespace moldau::cli {
namespace {

using metadata::MirrorState;
using runtime::Task;
using tiering::Manifest;
using tiering::ObjectKind;
using tiering::SegmentState;

constexpr runtime::Duration restore_poll_interval = std::chrono::milliseconds(200);
constexpr std::size_t restored_batch_bytes = 256 << 10;

struct SegmentCopy {
    const Manifest* source;
    Manifest target;
};

/// Repeats `step` until it returns no reason to wait.
Task<Outcome<>> repeat_restore_step(Session& session, runtime::TimePoint deadline,
                                    std::function<Task<Outcome<std::string>>()> step) {
    while (true) {
        const Outcome<std::string> reason = co_await step();
        if (reason && reason->empty()) co_return Outcome<>();
        if (!reason && !reason.error().retriable) co_return std::unexpected(reason.error());
        if (session.shard().now() >= deadline)
            co_return failed(FailureKind::timed_out, fmt::format("not done in time: {}. The command can be repeated",
                                                                 reason ? *reason : reason.error().message));
        co_await runtime::sleep_until(session.shard(), session.shard().now() + restore_poll_interval);
    }
}

Task<Outcome<std::string>> try_to_produce(Session& session, const TopicPartition& name, const Bytes& batch) {
    constexpr std::int16_t last_version_by_name = 12;
    CLI_CO_CHECK(co_await session.refresh(std::vector{name.topic}));
    const NodeId leader = session.leader_of(name.topic, name.partition);
    if (leader == no_node) co_return fmt::format("{} has no leader", to_text(name));
    protocol::ProduceRequest request;
    request.acks = -1;
    request.timeout_ms = static_cast<std::int32_t>(session.timeout() / std::chrono::milliseconds(2));
    request.topic_data.emplace_back().name = protocol::Text::borrow(name.topic);
    auto& data = request.topic_data.back().partition_data.emplace_back();
    data.index = PartitionIndex(name.partition);
    data.records = protocol::Records::borrow(batch);
    const CallOptions options{.node = leader, .max_version = last_version_by_name};
    CLI_CO_TRY(answer, co_await session.call(request, options));
    for (const auto& topic : answer->responses)
        for (const auto& result : topic.partition_responses)
            if (result.error_code != protocol::ErrorCode::none)
                co_return std::unexpected(failure_of(result.error_code, to_text(name), result.error_message));
    co_return std::string();
}

/// Returns why the new topics, or the topic of the catalogue, cannot be used yet.
Task<Outcome<std::string>> find_new_topics(Session& session, const RestorePlan& plan) {
    std::vector<std::string> names{std::string(metadata::remote_metadata_topic)};
    for (const auto& [name, topic] : plan.topics)
        if (topic.adopts()) names.push_back(name);
    CLI_CO_CHECK(co_await session.refresh(names));
    for (const std::string& name : names) {
        const TopicInfo* topic = session.topic(name);
        if (topic != nullptr && topic->error == protocol::ErrorCode::topic_authorization_failed)
            co_return std::unexpected(failure_of(topic->error, "topic " + name));
        if (topic == nullptr || topic->partitions.empty())
            co_return fmt::format("topic {} does not exist; see whether the brokers log that tiered storage is off",
                                  name);
    }
    co_return std::string();
}

Task<Outcome<>> record_copies(Session& session, const std::vector<SegmentCopy>& copies, std::size_t partitions,
                              SegmentState state) {
    std::map<std::int32_t, std::vector<Bytes>> values;
    for (const SegmentCopy& copy : copies) {
        const tiering::RemoteSegment segment = copy.target.as_segment();
        values[partition_of_key(tiering::partitioning_key(segment.partition()), static_cast<std::int32_t>(partitions))]
            .push_back(tiering::encode_change(segment, state, no_node, session.shard().clock().wall_time()));
    }
    for (const auto& [index, of_partition] : values) {
        std::vector<RawRecord> records;
        for (const Bytes& value : of_partition) records.push_back({std::nullopt, value});
        const TopicPartition name{std::string(metadata::remote_metadata_topic), index};
        CLI_CO_CHECK(co_await write_in_order(session, name, std::move(records)));
    }
    co_return Outcome<>();
}

Result<> copy_objects(const RemoteStore& store, const SegmentCopy& copy, Timestamp now) {
    for (const ObjectKind kind : {ObjectKind::log, ObjectKind::indexes})
        MOLDAU_CHECK(
            store.objects->copy(store.key_of(copy.source->segment, kind), store.key_of(copy.target.segment, kind)));
    const std::string manifest = tiering::write_manifest(copy.target, no_node, now);
    return store.objects->put(store.key_of(copy.target.segment, ObjectKind::manifest),
                              objects::Content::of(bytes_of(manifest)));
}

Task<Outcome<std::string>> check_adoption(Session& session, const RestorePlan& plan) {
    CLI_CO_TRY(overview, co_await fetch_mirrors(session));
    for (const auto& [name, topic] : plan.topics) {
        if (!topic.adopts()) continue;
        const auto present = overview.topics.find(name);
        for (const auto& [index, restored] : topic.partitions) {
            const MirrorPartition* partition = present == overview.topics.end() ? nullptr : present->second.find(index);
            if (partition != nullptr &&
                std::min(partition->high_watermark, partition->replicated_end) >= restored.offsets.end)
                continue;
            const RemoteOverview remote = co_await fetch_remote_logs(session, std::vector{name});
            const RemoteReplica* leader = remote.leader_of({name, index});
            co_return fmt::format("{}-{}: {}", name, index,
                                  leader != nullptr && !leader->problem.empty()
                                      ? leader->problem
                                      : "its replicas have not all taken the copies");
        }
    }
    co_return std::string();
}

Task<Outcome<std::string>> try_to_promote(Session& session, const RestorePlan& plan) {
    CLI_CO_TRY(overview, co_await fetch_mirrors(session));
    const MirrorChanges promotion{
        {std::string(metadata::mirror_keys::state), std::string(name_of(MirrorState::promoted))}};
    std::vector<MirrorTopicChange> changes;
    for (const auto& [name, present] : overview.topics)
        if (plan.topics.contains(name) && plan.topics.at(name).step != RestoredTopic::Step::keep &&
            present.state == MirrorState::adopting)
            changes.push_back({name, MirrorState::adopting, promotion, present.partitions.size()});
    const std::size_t count = changes.size();
    CLI_CO_TRY(failures, co_await change_mirror_topics(session, std::move(changes)));
    if (!failures.empty()) co_return std::unexpected(failures.begin()->second);
    co_return count == 0 ? "" : fmt::format("{} topics are being opened", count);
}

}  // namespace

Task<Outcome<>> write_in_order(Session& session, TopicPartition partition, std::vector<RawRecord> records) {
    for (auto next = records.begin(); next != records.end();) {
        protocol::BatchBuilder builder({});
        for (; next != records.end(); ++next) {
            const protocol::RecordToWrite record{session.shard().clock().wall_time(), next->key, next->value};
            if (!builder.empty() &&
                builder.size_bytes() + protocol::BatchBuilder::record_size_bound(record) > restored_batch_bytes)
                break;
            builder.append(record);
        }
        const Bytes batch = builder.finish();
        CLI_CO_CHECK(co_await repeat_restore_step(session, session.deadline(),
                                                  [&] { return try_to_produce(session, partition, batch); }));
    }
    co_return Outcome<>();
}

Task<Outcome<>> copy_restored_segments(const Context& context, const RemoteStore& store, const RestorePlan& plan) {
    Session& session = context.session;
    if (std::ranges::none_of(plan.topics, [](const auto& each) { return each.second.adopts(); })) co_return Outcome<>();
    CLI_CO_CHECK(
        co_await repeat_restore_step(session, session.deadline(), [&] { return find_new_topics(session, plan); }));
    const std::size_t partitions = session.topic(std::string(metadata::remote_metadata_topic))->partitions.size();
    std::vector<SegmentCopy> copies;
    for (const auto& [name, topic] : plan.topics) {
        if (!topic.adopts()) continue;
        for (const auto& [index, partition] : topic.partitions)
            for (const Manifest& source : partition.copies)
                copies.push_back({&source, tiering::restored_copy(source, session.topic(name)->id)});
    }
    context.note("Segments to copy within the store: {}", copies.size());
    CLI_CO_CHECK(co_await record_copies(session, copies, partitions, SegmentState::copy_started));
    const auto copy_unless_stored = [&, now = session.shard().clock().wall_time()](std::size_t index) {
        const auto stored = plan.stored.find(copies[index].target.segment);
        const bool is_copied = stored != plan.stored.end() && stored->second.size_of(ObjectKind::manifest);
        return is_copied ? Result<>() : copy_objects(store, copies[index], now);
    };
    CLI_CO_CHECK(co_await with_store(context, [&] { return for_each_at_once(copies.size(), copy_unless_stored); }));
    co_return co_await record_copies(session, copies, partitions, SegmentState::copy_finished);
}

Task<Outcome<>> await_adoption(const Context& context, const RestorePlan& plan, runtime::TimePoint deadline) {
    return repeat_restore_step(context.session, deadline, [&] { return check_adoption(context.session, plan); });
}

Task<Outcome<>> promote_restored_topics(const Context& context, const RestorePlan& plan, runtime::TimePoint deadline) {
    return repeat_restore_step(context.session, deadline, [&] { return try_to_promote(context.session, plan); });
}

}  // namespace moldau::cli
