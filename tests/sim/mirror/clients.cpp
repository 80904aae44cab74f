#include "clients.h"

#include <moldau/client/group_client.h>
#include <moldau/client/offsets.h>
#include <moldau/client/records_reader.h>
#include <moldau/client/transactional_id.h>
#include <moldau/protocol/batch_builder.h>
#include <moldau/protocol/messages/fetch.h>
#include <moldau/protocol/messages/produce.h>

namespace moldau::sim {

using namespace std::chrono_literals;
using client::Outcome;
using protocol::ErrorCode;
using runtime::Task;

namespace {

constexpr Duration client_timeout = 5s;

Task<Outcome<NodeId>> find_leader(client::Session& session, std::int32_t partition) {
    CLI_CO_CHECK(co_await session.refresh(std::vector<std::string>{mirrored_topic_name}));
    const NodeId leader = session.leader_of(mirrored_topic_name, partition);
    if (leader == no_node)
        co_return std::unexpected(client::failure_of(ErrorCode::leader_not_available, "the partition"));
    co_return leader;
}

struct Write {
    std::int32_t partition = 0;
    std::vector<std::string> values{};
    protocol::BatchOptions batch{};
    std::optional<std::string> transactional_id{};
    std::int16_t max_version = 12;
    std::optional<Timestamp> timestamp{};  ///< the same in each try; by default the time of sending
};

Write draw_write(MirrorWorld& mirror, SimRandom& random) {
    Write write{static_cast<std::int32_t>(random.below(static_cast<std::uint64_t>(mirror.partitions)))};
    for (std::uint64_t count = random.between(1, 4); count > 0; --count)
        write.values.push_back(fmt::format("<{}>{}", ++mirror.next_value, std::string(random.below(40), '.')));
    return write;
}

/// Makes one attempt.
Task<Outcome<std::vector<Acknowledgement>>> send(MirrorWorld& mirror, Sites& sites, unsigned site, const Write& write) {
    const std::size_t tenure = mirror.tenures.at(site);
    CLI_CO_TRY(leader, co_await find_leader(sites[site], write.partition));
    protocol::BatchBuilder builder(write.batch);
    const Timestamp time = write.timestamp.value_or(sites[site].shard().clock().wall_time());
    for (const std::string& value : write.values) builder.append({.timestamp = time, .value = bytes_of(value)});
    const Bytes batch = builder.finish();
    protocol::ProduceRequest request;
    request.transactional_id = write.transactional_id;
    request.acks = -1;
    request.timeout_ms = 3000;
    request.topic_data.emplace_back().name = protocol::Text::borrow(mirrored_topic_name);
    auto& data = request.topic_data.back().partition_data.emplace_back();
    data.index = PartitionIndex(write.partition);
    data.records = protocol::Records::borrow(batch);
    ++mirror.operations;
    CLI_CO_TRY(answer, co_await sites[site].call(request, {.node = leader, .max_version = write.max_version}));
    const auto& result = answer->responses.at(0).partition_responses.at(0);
    if (result.error_code != ErrorCode::none)
        co_return std::unexpected(
            client::failure_of(result.error_code, fmt::format("partition {} on broker {}: {}", write.partition, leader,
                                                              result.error_message.value_or(protocol::Text()))));
    // It was stored in one of the two tenures.
    const std::size_t later = mirror.tenures.at(site);
    const std::size_t weaker = mirror.history.tenures.at(tenure).may_lose_tail ? tenure : later;
    std::vector<Acknowledgement> records;
    for (const std::string& value : write.values)
        records.push_back({weaker, write.partition, result.base_offset.value() + std::ssize(records), value});
    co_return records;
}

/// Repeats the batch as a producer does, while the site's tenure lasts.
Task<Outcome<std::vector<Acknowledgement>>> deliver(MirrorWorld& mirror, Sites& sites, unsigned site, SimRandom& random,
                                                    Write write) {
    // A first batch with another timestamp is no retry.
    write.timestamp = sites[site].shard().clock().wall_time();
    const std::size_t tenure = mirror.tenures.at(site);
    for (int tries = 1;; ++tries) {
        auto sent = co_await send(mirror, sites, site, write);
        if (sent || !sent.error().retriable || tries == 20 || mirror.tenures.at(site) != tenure) co_return sent;
        co_await rest(sites[site].shard(), random, 300ms);
        if (mirror.tenures.at(site) != tenure) co_return sent;
    }
}

/// Returns once there is work. After the writers' end it never does.
Task<> await_turn(MirrorWorld& mirror, runtime::Shard& shard, SimRandom& random, Duration longest_pause) {
    --mirror.busy_writers;
    co_await rest(shard, random, longest_pause);
    while (mirror.partitions == 0 || mirror.are_writers_stopped) co_await rest(shard, random, 1s);
    ++mirror.busy_writers;
}

Task<Outcome<>> run_transaction(MirrorWorld& mirror, Sites& sites, unsigned site, SimRandom& random,
                                client::TransactionalId& producer, std::map<std::int32_t, std::int32_t>& sequences) {
    const std::size_t index = mirror.history.transactions.size();
    mirror.history.transactions.emplace_back();
    const client::ProducerIdentity identity = producer.producer();
    for (std::uint64_t count = random.between(1, 3); count > 0; --count) {
        Write write = draw_write(mirror, random);
        write.batch = {.producer_id = identity.id,
                       .producer_epoch = identity.epoch,
                       .base_sequence = sequences[write.partition],
                       .transactional = true};
        write.transactional_id = producer.id();
        write.max_version = producer.max_produce_version();
        if (producer.adds_partitions())
            CLI_CO_CHECK(co_await producer.add_partitions(mirrored_topic_name, {write.partition}));
        CLI_CO_TRY(records, co_await deliver(mirror, sites, site, random, write));
        sequences[write.partition] += static_cast<std::int32_t>(records.size());
        std::ranges::move(records, std::back_inserter(mirror.history.transactions.at(index).records));
        co_await rest(sites[site].shard(), random, 600ms);
    }
    const bool commits = random.chance(700);
    if (!commits) mirror.history.transactions.at(index).end = MirroredTransaction::End::aborted;
    CLI_CO_CHECK(co_await producer.end(commits));
    if (commits) mirror.history.transactions.at(index).end = MirroredTransaction::End::committed;
    if (producer.producer() != identity) sequences.clear();
    mirror.simulation.count("mirror: transactions");
    co_return Outcome<>();
}

Task<Outcome<>> read_and_commit(MirrorWorld& mirror, client::Session& session, client::GroupClient& groups,
                                std::int32_t partition) {
    CLI_CO_TRY(offsets, co_await groups.committed(mirrored_group));
    const client::TopicPartition name{mirrored_topic_name, partition};
    const Offset from = offsets.contains(name) ? offsets.at(name) : Offset(0);
    CLI_CO_TRY(page, co_await read_page(session, partition, from, false));
    for (const auto& [offset, value] : page.values) mirror.history.processed.insert(value);
    if (page.next == from) co_return Outcome<>();
    if (!co_await groups.commit(mirrored_group, {}, {{name, page.next}}))
        mirror.unanswered_commits.at(mirror.source).emplace(partition, page.next.value());
    co_return Outcome<>();
}

}  // namespace

Sites::Sites(const MirrorWorld& mirror, const runtime::World& world) : connector_(world.shard(0), world.transport) {
    for (std::size_t site = 0; site < sessions_.size(); ++site)
        sessions_.at(site) = std::make_unique<client::Session>(
            world.shard(0), connector_, client::SessionOptions{mirror.brokers.at(site), client_timeout});
}

Task<> rest(runtime::Shard& shard, SimRandom& random, Duration longest) {
    co_await runtime::sleep_until(shard, shard.now() + random.duration(1ms, longest));
}

Task<Outcome<Page>> read_page(client::Session& session, std::int32_t partition, Offset from, bool reads_committed) {
    CLI_CO_TRY(leader, co_await find_leader(session, partition));
    protocol::FetchRequest request;
    request.isolation_level = reads_committed ? 1 : 0;
    request.topics.emplace_back().topic = protocol::Text::borrow(mirrored_topic_name);
    auto& asked = request.topics.back().partitions.emplace_back();
    asked.partition = PartitionIndex(partition);
    asked.fetch_offset = from;
    asked.partition_max_bytes = 1 << 20;
    CLI_CO_TRY(answer, co_await session.call(request, {.node = leader, .max_version = 12}));
    const auto& fetched = answer->responses.at(0).partitions.at(0);
    if (fetched.error_code == ErrorCode::offset_out_of_range) {
        client::Outage outage(session.shard());
        CLI_CO_TRY(starts, co_await client::list_offsets(session, mirrored_topic_name, {partition},
                                                         client::earliest_offset, false, outage));
        co_return Page{{}, starts.at(partition), no_offset};
    }
    if (fetched.error_code != ErrorCode::none)
        co_return std::unexpected(client::failure_of(fetched.error_code, "the fetch"));
    std::vector<client::AbortedTransaction> aborted;
    if (reads_committed && fetched.aborted_transactions)
        for (const auto& each : *fetched.aborted_transactions) aborted.push_back({each.producer_id, each.first_offset});
    Page page{{}, client::end_of_batches(fetched.records.view(), from), fetched.high_watermark};
    const auto add = [&page](Offset offset, Timestamp, const protocol::RecordView& record) {
        page.values[offset.value()] = text_of(record.value.value_or(ByteView()));
        return true;
    };
    MOLDAU_ASSERT(client::RecordsReader().read(fetched.records.view(), from, aborted, add).has_value());
    co_return page;
}

Task<> write_idempotently(MirrorWorld& mirror, runtime::World world, unsigned number) {
    Sites sites(mirror, world);
    SimRandom random = mirror.simulation.split(fmt::format("mirror writer {}", number));
    const Duration longest_pause = random.coin() ? 100ms : 1s;
    std::array<std::int64_t, 2> used_ids{};
    std::map<std::int32_t, std::int32_t> sequences;
    std::optional<std::size_t> tenure;
    for (++mirror.busy_writers;;) {
        co_await await_turn(mirror, world.shard(0), random, longest_pause);
        const unsigned site = mirror.source;
        if (std::exchange(tenure, mirror.tenures.at(site)) != mirror.tenures.at(site)) {
            // Often the id that the other site has seen last.
            used_ids.at(site) = std::max(used_ids.at(site) + 1, used_ids.at(1 - site));
            sequences.clear();
        }
        Write write = draw_write(mirror, random);
        write.batch = {.producer_id = ProducerId(number * 1'000'000LL + used_ids.at(site)),
                       .producer_epoch = ProducerEpoch(0),
                       .base_sequence = sequences[write.partition]};
        const auto records = co_await deliver(mirror, sites, site, random, write);
        if (records) {
            sequences[write.partition] += static_cast<std::int32_t>(records->size());
            std::ranges::copy(*records, std::back_inserter(mirror.history.acknowledged));
            continue;
        }
        if (records.error().message.contains("OUT_OF_ORDER_SEQUENCE_NUMBER") && tenure == mirror.tenures.at(site))
            mirror.model.broken(fmt::format("site {} mistakes producer {} for another: {}", site,
                                            write.batch.producer_id, records.error().message));
        tenure.reset();
    }
}

Task<> write_transactions(MirrorWorld& mirror, runtime::World world, unsigned number) {
    Sites sites(mirror, world);
    SimRandom random = mirror.simulation.split(fmt::format("mirror transactor {}", number));
    for (++mirror.busy_writers;;) {
        co_await await_turn(mirror, world.shard(0), random, 1s);
        const unsigned site = mirror.source;
        client::TransactionalId producer(sites[site], fmt::format("transactor{}", number), 8s,
                                         [](const std::string&) {});
        std::map<std::int32_t, std::int32_t> sequences;
        Outcome<> outcome = co_await producer.begin();
        while (outcome && site == mirror.source && !mirror.are_writers_stopped)
            outcome = co_await run_transaction(mirror, sites, site, random, producer, sequences);
    }
}

Task<> write_to_copy(MirrorWorld& mirror, runtime::World world) {
    Sites sites(mirror, world);
    SimRandom random = mirror.simulation.split("mirror intruder");
    for (++mirror.busy_writers;;) {
        co_await await_turn(mirror, world.shard(0), random, 500ms);
        const unsigned site = 1 - mirror.source;
        const std::uint64_t changes = mirror.changes;
        const Write write = draw_write(mirror, random);
        const auto records = co_await send(mirror, sites, site, write);
        if (!records) continue;
        if (mirror.is_copy_read_only && changes == mirror.changes)
            mirror.model.broken(
                fmt::format("site {} is read-only, and has stored record {}", site, write.values.front()));
        std::ranges::copy(*records, std::back_inserter(mirror.history.acknowledged));
        mirror.simulation.count("mirror: writes at the other site");
    }
}

Task<> read_as_group(MirrorWorld& mirror, runtime::World world) {
    Sites sites(mirror, world);
    SimRandom random = mirror.simulation.split("mirror reader");
    std::array<client::GroupClient, 2> groups{client::GroupClient(sites[0], [](const std::string&) {}),
                                              client::GroupClient(sites[1], [](const std::string&) {})};
    while (true) {
        co_await rest(world.shard(0), random, 400ms);
        if (mirror.partitions == 0 || mirror.is_reader_stopped) continue;
        mirror.is_reading = true;
        const auto partition = static_cast<std::int32_t>(random.below(static_cast<std::uint64_t>(mirror.partitions)));
        static_cast<void>(co_await read_and_commit(mirror, sites[mirror.source], groups.at(mirror.source), partition));
        mirror.is_reading = false;
    }
}

Task<> watch_copied_offsets(MirrorWorld& mirror, runtime::World world) {
    Sites sites(mirror, world);
    SimRandom random = mirror.simulation.split("mirror watcher");
    while (true) {
        co_await rest(world.shard(0), random, 500ms);
        if (!mirror.is_copy_read_only) continue;
        client::Session& copy = sites[1 - mirror.source];
        const std::uint64_t changes = mirror.changes;
        client::GroupClient groups(copy, [](const std::string&) {});
        const auto offsets = co_await groups.committed(mirrored_group);
        for (const auto& [name, offset] : offsets.value_or(client::PartitionOffsets())) {
            client::Outage outage(world.shard(0));
            const auto ends = co_await client::list_offsets(copy, {name}, client::latest_offset, false, outage);
            if (ends && changes == mirror.changes && ends->at(name) < offset)
                mirror.model.broken(fmt::format("the copy of partition {} ends at {}, and its group is at {}",
                                                name.partition, ends->at(name), offset));
        }
    }
}

}  // namespace moldau::sim
