// The writers and the reader of the operator's scenario.

#include <moldau/client/group_client.h>
#include <moldau/client/offsets.h>
#include <moldau/client/single_partition.h>
#include <moldau/client/transactional_id.h>
#include <moldau/protocol/batch_builder.h>
#include <moldau/protocol/messages/produce.h>

#include "stage.h"

namespace moldau::sim {

using namespace std::chrono_literals;
using client::Outcome;
using runtime::Task;

namespace {

constexpr unsigned keys_of_writer = ledger_keys / 2;

struct Target {
    TopicLedger* topic = nullptr;
    std::int32_t index = 0;

    PartitionLedger& partition() const { return topic->partition(index); }
    client::TopicPartition name() const { return {topic->name, index}; }
};

std::optional<Target> draw_target(Stage& stage, SimRandom& random, bool is_transactional) {
    std::vector<Target> targets;
    for (auto& [id, topic] : stage.ledger.topics)
        for (std::int32_t index = 0; index < std::ssize(topic.partitions); ++index)
            if (topic.exists() && topic.changed_at != not_yet && (topic.takes_transactions || !is_transactional))
                targets.push_back({&topic, index});
    if (targets.empty() || stage.are_writers_stopped) return std::nullopt;
    return targets[random.below(targets.size())];
}

/// Enters some records into the ledger. A header identifies each, because tombstones have no value.
std::vector<Serial> draw_records(Stage& stage, SimRandom& random, const Target& target, std::uint64_t transaction) {
    std::vector<Serial> serials;
    for (std::uint64_t count = random.between(1, 3); count > 0; --count) {
        serials.push_back(++stage.last_serial);
        // Some keys are rare, so that their last records get old.
        const auto key = static_cast<unsigned>(random.below(random.chance(800) ? 2 : keys_of_writer));
        Entry& entry = target.partition().entries[serials.back()] = {
            .key = key + (transaction != 0 ? keys_of_writer : 0),
            .timestamp = stage.now(),
            .transaction = transaction,
            .fate = transaction != 0 ? Fate::aborted_or_open : Fate::committed};
        if (random.chance(750))
            entry.value = fmt::format("<{}>{}", serials.back(), std::string(random.below(200), '.'));
    }
    return serials;
}

Bytes batch_of(const Target& target, const std::vector<Serial>& serials, const protocol::BatchOptions& options) {
    protocol::BatchBuilder builder(options);
    for (const Serial serial : serials) {
        const Entry& entry = target.partition().entries.at(serial);
        const std::string id = std::to_string(serial);
        const std::string key = key_text(entry.key);
        const protocol::HeaderView header{id, std::nullopt};
        builder.append({entry.timestamp, bytes_of(key),
                        entry.value ? std::optional(bytes_of(*entry.value)) : std::nullopt, std::span(&header, 1)});
    }
    return builder.finish();
}

/// Makes one attempt. `producer`: null outside of transactions.
Task<Outcome<>> send(Stage& stage, client::Session& session, Target target, const std::vector<Serial>& serials,
                     protocol::BatchOptions options, const client::TransactionalId* producer) {
    const Bytes batch = batch_of(target, serials, options);
    protocol::ProduceRequest request;
    if (producer != nullptr) request.transactional_id = producer->id();
    request.acks = -1;
    request.timeout_ms = 2000;
    request.topic_data.emplace_back().name = protocol::Text::borrow(target.topic->name);
    auto& data = request.topic_data.back().partition_data.emplace_back();
    data.index = PartitionIndex(target.index);
    data.records = protocol::Records::borrow(batch);
    ++stage.operations;
    const std::int16_t version = producer != nullptr ? producer->max_produce_version() : std::int16_t{12};
    const NodeId leader = session.leader_of(target.topic->name, target.index);
    CLI_CO_TRY(answer, co_await session.call(request, {.node = leader, .max_version = version}));
    const auto& result = answer->responses.at(0).partition_responses.at(0);
    if (result.error_code != protocol::ErrorCode::none)
        co_return std::unexpected(client::failure_of(result.error_code, "the batch"));
    for (std::size_t i = 0; i < serials.size(); ++i)
        target.partition().entries.at(serials[i]).store(result.base_offset + static_cast<std::int64_t>(i), stage.now());
    stage.simulation.count("records acknowledged", serials.size());
    co_return Outcome<>();
}

/// Returns false unless the topic has a leader for the partition.
Task<bool> find_leader(client::Session& session, Target target) {
    const auto refreshed = co_await session.refresh(std::vector{target.topic->name});
    co_return refreshed&& session.leader_of(target.topic->name, target.index) != no_node;
}

Task<> commit_offset(Stage& stage, client::GroupClient& groups, Target target, Offset offset) {
    target.partition().commits.push_back({offset, stage.now()});
    const client::PartitionOffsets offsets{{target.name(), offset}};
    const auto errors = co_await groups.commit(ledger_group, {}, offsets);
    const auto has_failed = [](const auto& each) { return each.second != protocol::ErrorCode::none; };
    if (errors && std::ranges::none_of(*errors, has_failed))
        target.partition().commits.back().acknowledged_at = stage.now();
}

class Transactor {
 public:
    Transactor(Stage& stage, const runtime::World& world) : stage_(stage), client_(stage, world) {}

    Task<> run() {
        while (true) {
            client::TransactionalId producer(client_.session, "transactor", 4s, [](const std::string&) {});
            sequences_.clear();
            Outcome<> outcome = co_await producer.begin();
            while (outcome) outcome = co_await run_transaction(producer);
            co_await client_.sleep(200ms);
        }
    }

 private:
    Task<Outcome<>> run_transaction(client::TransactionalId& producer) {
        ++transaction_;
        written_.clear();
        const client::ProducerIdentity identity = producer.producer();
        for (std::uint64_t count = random_.between(1, 3); count > 0; --count) {
            if (const std::optional<Target> target = draw_target(stage_, random_, true)) {
                ++target->topic->requests;
                const Outcome<> written = co_await write(producer, *target);
                --target->topic->requests;
                CLI_CO_CHECK(written);
            }
            co_await client_.sleep(random_.duration(1ms, 700ms));
        }
        if (written_.empty()) co_return Outcome<>();
        const bool commits = random_.chance(650);
        if (commits) set_fate(Fate::unknown);
        CLI_CO_CHECK(co_await producer.end(commits));
        if (commits) set_fate(Fate::committed);
        if (producer.producer() != identity) sequences_.clear();
        co_return Outcome<>();
    }

    Task<Outcome<>> write(client::TransactionalId& producer, Target target) {
        if (!co_await find_leader(client_.session, target)) co_return Outcome<>();
        if (producer.adds_partitions())
            CLI_CO_CHECK(co_await producer.add_partitions(target.topic->name, {target.index}));
        const std::vector<Serial> serials = draw_records(stage_, random_, target, transaction_);
        for (const Serial serial : serials) written_.emplace_back(target, serial);
        std::int32_t& sequence = sequences_[{target.topic->id, target.index}];
        const protocol::BatchOptions options{.producer_id = producer.producer().id,
                                             .producer_epoch = producer.producer().epoch,
                                             .base_sequence = sequence,
                                             .transactional = true};
        sequence += static_cast<std::int32_t>(serials.size());
        co_return co_await send(stage_, client_.session, target, serials, options, &producer);
    }

    void set_fate(Fate fate) {
        for (const auto& [target, serial] : written_) {
            Entry& entry = target.partition().entries.at(serial);
            entry.fate = fate;
            if (fate == Fate::committed) entry.committed_at = stage_.now();
        }
    }

    Stage& stage_;
    StageClient client_;
    SimRandom random_ = stage_.simulation.split("transactor");
    std::uint64_t transaction_ = 0;
    std::vector<std::pair<Target, Serial>> written_;
    std::map<std::pair<TopicId, std::int32_t>, std::int32_t> sequences_;
};

/// Returns a broken promise, or an empty text.
std::string add_records(const client::FetchedPartition& fetched, SeenRecords& seen) {
    std::string violation;
    const auto serial_of = [](const protocol::RecordView& record) {
        protocol::HeaderView header;
        return record.headers().next(header) ? std::stoull(std::string(header.key)) : 0;
    };
    const auto add = [&](Offset offset, Timestamp timestamp, const protocol::RecordView& record) {
        SeenRecord copy{offset, std::string(text_of(record.key.value_or(ByteView()))), std::nullopt, timestamp};
        if (record.value) copy.value = text_of(*record.value);
        if (!seen.emplace(serial_of(record), std::move(copy)).second)
            violation = fmt::format("record {} is stored again at offset {}", serial_of(record), offset);
        return true;
    };
    const auto commit = [&](Offset, Timestamp, const protocol::RecordView& record) {
        seen.at(serial_of(record)).is_committed = true;
        return true;
    };
    client::RecordsReader reader;
    if (!reader.read(fetched.records, fetched.from, {}, add) ||
        !reader.read(fetched.records, fetched.from, fetched.aborted, commit))
        return fmt::format("a batch after offset {} is damaged", fetched.from);
    return violation;
}

}  // namespace

Task<> write_records(Stage& stage, runtime::World world) {
    StageClient client(stage, world);
    client::GroupClient groups(client.session, [](const std::string&) {});
    SimRandom random = stage.simulation.split("writer");
    const Duration longest_pause = random.coin() ? 150ms : 500ms;
    while (true) {
        co_await client.sleep(random.duration(1ms, longest_pause));
        const std::optional<Target> target = draw_target(stage, random, false);
        if (!target) continue;
        ++target->topic->requests;
        if (co_await find_leader(client.session, *target)) {
            const std::vector<Serial> serials = draw_records(stage, random, *target, 0);
            const Outcome<> sent = co_await send(stage, client.session, *target, serials, {}, nullptr);
            if (sent && random.chance(300))
                co_await commit_offset(stage, groups, *target,
                                       target->partition().entries.at(serials.back()).offset + 1);
        }
        --target->topic->requests;
    }
}

Task<> write_in_transactions(Stage& stage, runtime::World world) {
    Transactor transactor(stage, world);
    co_await transactor.run();
}

Task<Outcome<>> verify_partition(Stage& stage, client::Session& session, TopicLedger& topic, std::int32_t index,
                                 Timestamp since) {
    const Target target{&topic, index};
    const Timestamp began = stage.now();
    CLI_CO_CHECK(co_await session.refresh(std::vector{topic.name}));
    SeenRecords seen;
    std::string violation;
    Offset next(0);
    while (violation.empty()) {
        const client::FetchOrder order{target.name(), next, 1 << 20, true, 0};
        CLI_CO_TRY(fetched, co_await client::fetch_once(session, order));
        if (fetched.partitions.empty()) {
            client::Outage outage(session.shard());
            const std::vector<std::int32_t> indexes{index};
            CLI_CO_TRY(starts, co_await client::list_offsets(session, topic.name, indexes, client::earliest_offset,
                                                             false, outage));
            if (starts.at(index) <= next) co_return client::failed(client::FailureKind::other, "the log has shrunk");
            next = starts.at(index);
            continue;
        }
        const client::FetchedPartition& page = fetched.partitions.front();
        violation = add_records(page, seen);
        next = client::end_of_batches(page.records, next);
        if (!page.records.empty()) continue;
        if (next >= fetched.answer->responses.front().partitions.front().last_stable_offset) break;
        // The records are remote, or compaction has removed the last ones.
        if (stage.now() - began > 30'000)
            co_return client::failed(client::FailureKind::other, fmt::format("no records at {}", next));
        co_await runtime::sleep_until(session.shard(), session.shard().now() + 50ms);
    }
    topic.age(stage.now());
    if (const Offset end = target.partition().required_end(since); violation.empty() && next < end)
        co_return client::failed(client::FailureKind::other, fmt::format("it ends at {} instead of {}", next, end));
    if (violation.empty()) violation = target.partition().judge(seen, since, stage.now());
    if (!violation.empty()) stage.expect(fmt::format("{}-{}: {}", topic.name, index, violation));
    co_return Outcome<>();
}

}  // namespace moldau::sim
