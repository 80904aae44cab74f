// Loads without a client library, which cost little beside the broker.

#include <deque>
#include <poll.h>
#include <sstream>
#include <thread>

#include <moldau/protocol/batch_builder.h>
#include <moldau/protocol/messages/fetch.h>

#include "bare_client.h"

namespace moldau::bench {
namespace {

constexpr std::int64_t prepared_batch_bytes = 256 << 10;
/// As many as an idempotent producer may have.
constexpr std::int64_t requests_in_flight = 5;

/// The work of a command. The count of records is rounded up to whole batches.
struct PreparedShape {
    explicit PreparedShape(const Options& options)
        : topic(options.text("topic", "bench")),
          partitions(options.number("partitions", 1)),
          size_bytes(options.number("size", 1024)),
          batch_records(prepared_batch_bytes / size_bytes),
          batches((options.number("count", 1000) - 1) / (partitions * batch_records) + 1) {}

    std::string topic;
    std::int64_t partitions;
    std::int64_t size_bytes;
    std::int64_t batch_records;
    std::int64_t batches;  ///< of each partition
};

protocol::FetchRequest first_fetch(const PreparedShape& shape, PartitionIndex index) {
    protocol::FetchRequest request;
    request.min_bytes = 1;
    auto& topic = request.topics.emplace_back();
    topic.topic = protocol::Text(shape.topic);
    auto& partition = topic.partitions.emplace_back();
    partition.partition = index;
    partition.partition_max_bytes = 1 << 20;
    return request;
}

Bytes batch_of(const Payloads& payloads, std::int64_t records) {
    const Timestamp now(std::time(nullptr) * 1000);
    protocol::BatchBuilder builder({});
    for (std::int64_t i = 0; i < records; ++i) builder.append({.timestamp = now, .value = bytes_of(payloads.at(i))});
    return builder.finish();
}

/// Waits until `bytes` are due at the option `rate`, in bytes a second. Without the option they are due at once.
void keep_pace(const Options& options, Clock::time_point start, std::int64_t bytes) {
    if (const std::int64_t rate = options.number("rate", 0); rate > 0)
        std::this_thread::sleep_until(start + std::chrono::microseconds(bytes * 1'000'000 / rate));
}

Report run_for_each_partition(const PreparedShape& shape, const std::function<void(PartitionIndex)>& work) {
    const auto start = Clock::now();
    std::vector<std::jthread> threads;
    for (std::int32_t i = 0; i < shape.partitions; ++i) threads.emplace_back(work, PartitionIndex(i));
    threads.clear();
    const std::int64_t records = shape.partitions * shape.batches * shape.batch_records;
    return {.records = records, .bytes = records * shape.size_bytes, .seconds = seconds_since(start)};
}

}  // namespace

std::vector<std::string> find_leaders(const Options& options) {
    const PreparedShape shape(options);
    std::vector<std::string> addresses;
    std::istringstream list(options.text("brokers", "127.0.0.1:9092"));
    for (std::string address; std::getline(list, address, ',');) addresses.push_back(address);
    std::deque<BrokerSocket> brokers(addresses.begin(), addresses.end());
    std::vector<std::string> leaders;
    const auto start = Clock::now();
    for (std::size_t i = 0; std::ssize(leaders) < shape.partitions; i = (i + 1) % brokers.size()) {
        brokers[i].send(frame_of(first_fetch(shape, PartitionIndex(static_cast<std::int32_t>(leaders.size())))));
        const auto error = brokers[i].receive<protocol::FetchResponse>().responses.at(0).partitions.at(0).error_code;
        if (error == protocol::ErrorCode::none) leaders.push_back(addresses[i]);
        if (seconds_since(start) * 1000 > timeout_ms) require_success(error);
    }
    return leaders;
}

void spread_prepared(const Options& options) {
    constexpr std::int64_t partitions_in_request = 100;
    constexpr std::int64_t producers = 6;
    const PreparedShape shape(options);
    const std::string leader = find_leaders(options).front();
    const Bytes batch = batch_of(Payloads(static_cast<std::size_t>(shape.size_bytes)), 1);
    const std::int64_t count = options.number("count", 1000);
    const auto start = Clock::now();
    const auto run = [&](std::int64_t number) {
        BrokerSocket broker(leader);
        for (std::int64_t i = number * partitions_in_request; i < count; i += producers * partitions_in_request) {
            keep_pace(options, start, i * shape.size_bytes);
            broker.send(frame_of(produce_request(options, batch, i % shape.partitions, partitions_in_request)));
            await_acknowledgement(broker);
        }
    };
    std::vector<std::jthread> threads;
    threads.reserve(producers);
    for (std::int64_t number = 0; number < producers; ++number) threads.emplace_back(run, number);
    threads.clear();
    print({.records = count, .bytes = count * shape.size_bytes, .seconds = seconds_since(start)});
}

void produce_prepared(const Options& options) {
    const PreparedShape shape(options);
    const std::vector<std::string> leaders = find_leaders(options);
    const Payloads payloads(static_cast<std::size_t>(shape.size_bytes));
    const Bytes batch = batch_of(payloads, shape.batch_records);

    Report report = run_for_each_partition(shape, [&](PartitionIndex index) {
        const Bytes frame = frame_of(produce_request(options, batch, index.value()));
        BrokerSocket broker(leaders.at(index.value()));
        const auto start = Clock::now();
        for (std::int64_t sent = 0, done = 0; done < shape.batches; ++done) {
            keep_pace(options, start, done * shape.partitions * prepared_batch_bytes);
            for (; sent < std::min(shape.batches, done + requests_in_flight); ++sent) broker.send(frame);
            await_acknowledgement(broker);
        }
    });
    report.checksum = shape.partitions * shape.batches * payloads.checksum(shape.batch_records);
    print(std::move(report));
}

// One thread serves all producers, because switching between threads would cost more than their work.
void lone_prepared(const Options& options) {
    const PreparedShape shape(options);
    const std::vector<std::string> leaders = find_leaders(options);
    const Bytes batch = batch_of(Payloads(static_cast<std::size_t>(shape.size_bytes)), 1);
    struct Producer {
        Producer(const std::string& leader, Bytes request) : broker(leader), frame(std::move(request)) {}
        void send() {
            sent_at = Clock::now();
            ++sent;
            broker.send(frame);
        }
        BrokerSocket broker;
        Bytes frame;
        Clock::time_point sent_at;
        std::int64_t sent = 0;
    };
    std::deque<Producer> producers;
    std::vector<pollfd> sockets;
    for (std::int64_t i = 0; i < options.number("producers", 1); ++i) {
        const PartitionIndex index(static_cast<std::int32_t>(i % shape.partitions));
        producers.emplace_back(leaders.at(index.value()), frame_of(produce_request(options, batch, index.value())));
        sockets.push_back({producers.back().broker.descriptor(), POLLIN, 0});
    }
    const std::int64_t count = options.number("count", 1000);
    Report report{.records = count * std::ssize(producers)};
    const auto start = Clock::now();
    for (Producer& producer : producers) producer.send();
    while (std::ssize(report.latencies_us) < report.records) {
        if (::poll(sockets.data(), sockets.size(), timeout_ms) <= 0) fail("the broker does not respond");
        for (std::size_t i = 0; i < sockets.size(); ++i) {
            if (sockets[i].revents == 0) continue;
            await_acknowledgement(producers[i].broker);
            report.latencies_us.push_back(seconds_since(producers[i].sent_at) * 1e6);
            if (producers[i].sent < count) producers[i].send();
        }
    }
    report.seconds = seconds_since(start);
    report.bytes = report.records * shape.size_bytes;
    print(std::move(report));
}

void fetch_prepared(const Options& options) {
    const PreparedShape shape(options);
    const std::vector<std::string> leaders = find_leaders(options);
    print(run_for_each_partition(shape, [&](PartitionIndex index) {
        protocol::FetchRequest request = first_fetch(shape, index);
        request.max_wait_ms = 500;
        auto& partition = request.topics.front().partitions.front();
        BrokerSocket broker(leaders.at(index.value()));
        while (partition.fetch_offset < Offset(shape.batches * shape.batch_records)) {
            broker.send(frame_of(request));
            const auto response = broker.receive<protocol::FetchResponse>();
            const auto& fetched = response.responses.at(0).partitions.at(0);
            require_success(fetched.error_code);
            ByteView rest = fetched.records.view();
            for (auto next = protocol::parse_batch(rest); next.status == protocol::BatchStatus::whole;
                 next = protocol::parse_batch(rest)) {
                if (next.batch.base_offset() != partition.fetch_offset) fail("a batch has a wrong offset");
                partition.fetch_offset = next.batch.next_offset();
                rest = rest.subspan(next.size_bytes);
            }
        }
    }));
}

}  // namespace moldau::bench
