// A quick measurement on a temporary topic.

#include <algorithm>

#include <moldau/base/json.h>
#include <moldau/base/plural.h>
#include <moldau/client/admin/topics.h>
#include <moldau/client/consumer.h>
#include <moldau/client/offsets.h>
#include <moldau/client/producer.h>

#include "../commands.h"
#include "output/progress.h"

namespace moldau::cli {
namespace {

using runtime::Task;

class Measurement {
 public:
    Measurement(const Context& context, const Perf& asked)
        : context_(context),
          session_(context.session),
          shard_(context.world.shard),
          asked_(asked),
          topic_(fmt::format("moldau-perf-{:016x}", shard_.random().next())),
          value_(asked.record_bytes) {
        for (std::uint8_t& byte : value_) byte = static_cast<std::uint8_t>(shard_.random().next());
        json_.begin_object();
    }

    Task<Outcome<>> run() {
        CLI_CO_CHECK(co_await create_topic());
        context_.world.on_interrupt([this] { is_interrupted_ = true; });
        Outcome<> measured = co_await produce_in_bulk();
        if (measured) measured = co_await consume_all();
        if (measured) measured = co_await produce_singly();
        context_.world.on_interrupt({});
        const Outcome<> deleted = co_await delete_topic();
        if (measured && context_.json()) context_.print(json_.end_object().take() + "\n");
        if (!measured && !deleted) context_.report(deleted.error());
        co_return measured ? deleted : measured;
    }

 private:
    static constexpr std::size_t max_single_records = 1000;
    static constexpr runtime::Duration max_single_time = std::chrono::seconds(5);
    static constexpr std::int64_t records_per_dispatch = 64;

    Task<Outcome<>> create_topic() {
        const NewTopic topic{topic_, asked_.partitions, asked_.replication_factor};
        CLI_CO_TRY(results, co_await create_topics(session_, std::vector{topic}));
        for (const TopicResult& each : results) {
            if (!each.is_done())
                co_return std::unexpected(failure_of(each.error, "the temporary topic", each.message, flag_advice));
            json_.field("partitions", each.partitions).field("replication_factor", each.replicas);
            show(fmt::format("Topic {}: {}, replication factor {}; acks={}, records of {}", topic_,
                             counted(each.partitions, "partition"), each.replicas, asked_.acks < 0 ? "all" : "1",
                             counted(asked_.record_bytes, "byte")));
        }
        co_await wait_until_known(session_, {topic_});
        co_return Outcome<>();
    }

    Task<Outcome<>> delete_topic() {
        CLI_CO_TRY(results, co_await delete_topics(session_, std::vector{topic_}));
        for (const TopicResult& each : results)
            if (!each.is_done())
                co_return std::unexpected(failure_of(each.error, fmt::format("the deletion of topic {}", topic_)));
        co_return Outcome<>();
    }

    ProducerOptions producer_options() const { return {.topic = topic_, .acks = asked_.acks}; }

    void add_record(Producer& producer, std::int64_t number) {
        producer.add(static_cast<std::int32_t>(number % asked_.partitions),
                     {.timestamp = shard_.clock().wall_time(), .value = ByteView(value_)});
    }

    Outcome<> check(const Producer& producer) const {
        if (producer.stopped()) return std::unexpected(producer.failure());
        if (is_interrupted_) return failed(FailureKind::other, "interrupted");
        return {};
    }

    /// Leaders of a new topic need a moment. That must not count as time of the measurement.
    Task<Outcome<std::map<std::int32_t, Offset>>> list_ends(Timestamp which) {
        std::vector<std::int32_t> partitions;
        for (std::int32_t i = 0; i < asked_.partitions; ++i) partitions.push_back(i);
        Outage outage(shard_, context_.notices());
        co_return co_await list_offsets(session_, topic_, std::move(partitions), which, false, outage);
    }

    Task<Outcome<>> produce_in_bulk() {
        CLI_CO_CHECK(co_await list_ends(latest_offset));
        Producer producer(session_, producer_options(), {.linger = std::chrono::milliseconds(5)});
        producer.on_notice(context_.notices());
        const runtime::TimePoint begin = shard_.now();
        for (std::int64_t i = 0; i < asked_.records && check(producer); ++i) {
            add_record(producer, i);
            if (i % records_per_dispatch != 0) continue;
            producer.dispatch();
            co_await runtime::yield(shard_);
            co_await producer.wait_for_room();
        }
        co_await producer.finish();
        CLI_CO_CHECK(check(producer));
        report_rate("Produced", "produce", producer.acknowledged(), shard_.now() - begin);
        co_return Outcome<>();
    }

    Task<Outcome<>> consume_all() {
        CLI_CO_TRY(starts, co_await list_ends(earliest_offset));
        CLI_CO_TRY(ends, co_await list_ends(latest_offset));
        const auto session = session_.another();  // the consumer closes it
        CLI_CO_CHECK(co_await session->refresh(std::vector{topic_}));
        Consumer consumer(*session, {.topic = topic_}, starts, ends);
        consumer.on_notice(context_.notices());
        const runtime::TimePoint begin = shard_.now();
        const Outcome<std::int64_t> records = co_await count_records(consumer);
        const runtime::Duration elapsed = shard_.now() - begin;
        co_await consumer.finish();
        if (!records) co_return std::unexpected(records.error());
        report_rate("Consumed", "consume", *records, elapsed);
        co_return Outcome<>();
    }

    Task<Outcome<std::int64_t>> count_records(Consumer& consumer) {
        std::int64_t records = 0;
        while (!is_interrupted_) {
            CLI_CO_TRY(fetched, co_await consumer.next());
            if (!fetched) co_return records;
            for (const FetchedPartition& part : fetched->partitions)
                records += end_of_batches(part.records, part.from) - part.from;
        }
        co_return failed(FailureKind::other, "interrupted");
    }

    Task<Outcome<>> produce_singly() {
        Producer producer(session_, producer_options(), {});
        producer.on_notice(context_.notices());
        std::vector<std::int64_t> times_us;
        const runtime::TimePoint deadline = runtime::after(shard_.now(), max_single_time);
        do {
            const runtime::TimePoint begin = shard_.now();
            add_record(producer, std::ssize(times_us));
            co_await producer.flush();
            times_us.push_back((shard_.now() - begin) / std::chrono::microseconds(1));
        } while (times_us.size() < max_single_records && shard_.now() < deadline && check(producer));
        co_await producer.finish();
        CLI_CO_CHECK(check(producer));
        std::ranges::sort(times_us);
        const std::int64_t median_us = times_us[times_us.size() / 2];
        const std::int64_t p99_us = times_us[times_us.size() * 99 / 100];
        json_.key("latency").begin_object().field("p50_us", median_us).field("p99_us", p99_us).end_object();
        show(fmt::format("One record at a time is acknowledged after {:.2f} ms (median), {:.2f} ms (p99)",
                         static_cast<double>(median_us) / 1000, static_cast<double>(p99_us) / 1000));
        co_return Outcome<>();
    }

    void report_rate(std::string_view verb, std::string_view key, std::int64_t records, runtime::Duration elapsed) {
        const std::int64_t bytes = records * std::ssize(value_);
        json_.key(key).begin_object().field("records", records).field("bytes", bytes);
        json_.field("elapsed_us", elapsed / std::chrono::microseconds(1)).end_object();
        show(summary_line(verb, records, bytes, elapsed));
    }

    void show(const std::string& line) const {
        if (!context_.json()) context_.print(line + "\n");
    }

    const Context& context_;
    Session& session_;
    runtime::Shard& shard_;
    const Perf& asked_;
    const std::string topic_;
    Bytes value_;
    Json json_;
    bool is_interrupted_ = false;
};

}  // namespace

CommandTask run_command(const Context& context, const Perf& asked) {
    Measurement measurement(context, asked);
    const Outcome<> done = co_await measurement.run();
    co_return done ? ExitCode::ok : context.report(done.error());
}

}  // namespace moldau::cli
