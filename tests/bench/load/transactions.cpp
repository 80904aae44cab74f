// Producers that run one transaction after the other, each with one record.

#include <atomic>
#include <thread>

#include <fmt/core.h>

#include "common.h"

namespace moldau::bench {
namespace {

void check(rd_kafka_error_t* error, std::string_view what) {
    if (error == nullptr) return;
    fail(fmt::format("{}: {}", what, rd_kafka_error_string(error)));
}

/// Without a delivery callback, librdkafka's commit polls for the record's delivery every 10 ms.
Handle make_transactional_producer(const Options& options, std::int64_t number, Deliveries& deliveries) {
    Handle client =
        make_client(RD_KAFKA_PRODUCER, options,
                    {{"transactional.id", fmt::format("bench-{}", number)}, {"linger.ms", "0"}}, &deliveries);
    check(rd_kafka_init_transactions(client.get(), timeout_ms), "init_transactions");
    return client;
}

}  // namespace

void transactions(const Options& options) {
    const std::int64_t count = options.number("count", 100);
    const std::int64_t size_bytes = options.number("size", 100);
    const std::int64_t producers = options.number("producers", 1);
    const auto partitions = static_cast<std::int32_t>(options.number("partitions", 1));
    const Payloads payloads(static_cast<std::size_t>(size_bytes));
    std::atomic<std::int64_t> warm{0};
    const auto run = [&](std::int64_t number) {
        Deliveries deliveries;
        const Handle client = make_transactional_producer(options, number, deliveries);
        const Topic topic = open_topic(client.get(), options);
        const auto one = [&](std::int64_t i) {
            check(rd_kafka_begin_transaction(client.get()), "begin_transaction");
            send(client.get(), topic.get(), static_cast<std::int32_t>(number % partitions), payloads.at(i));
            check(rd_kafka_commit_transaction(client.get(), timeout_ms), "commit_transaction");
        };
        // The first transaction connects and looks the topic up; the clock starts when all are through.
        one(0);
        warm.fetch_add(1);
        for (std::int64_t seen = warm.load(); seen < producers; seen = warm.load()) std::this_thread::yield();
        for (std::int64_t i = 1; i <= count; ++i) one(i);
    };
    std::vector<std::jthread> threads;
    threads.reserve(static_cast<std::size_t>(producers));
    for (std::int64_t number = 0; number < producers; ++number) threads.emplace_back(run, number);
    while (warm.load() < producers) std::this_thread::sleep_for(std::chrono::milliseconds(1));
    const auto start = Clock::now();
    threads.clear();
    print({.records = count * producers, .bytes = count * producers * size_bytes, .seconds = seconds_since(start)});
}

}  // namespace moldau::bench
