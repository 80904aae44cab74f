// Transactional producers without a client library, for one broker. They send the requests that librdkafka sends.
//
// --producers N --count N (of each) or --ms N --aborts N (each Nth transaction is aborted)

#include <atomic>
#include <latch>
#include <thread>

#include <moldau/protocol/batch_builder.h>
#include <moldau/protocol/messages/add_partitions_to_txn.h>
#include <moldau/protocol/messages/end_txn.h>
#include <moldau/protocol/messages/find_coordinator.h>
#include <moldau/protocol/messages/init_producer_id.h>

#include "crowd.h"

namespace moldau::bench {
namespace {

class BareProducer {
 public:
    BareProducer(const Options& options, const std::string& broker, std::int64_t number)
        : options_(options),
          broker_(broker),
          partition_(static_cast<std::int32_t>(number % options.number("partitions", 1))) {
        const protocol::Text id(fmt::format("bare-{}", number));
        protocol::FindCoordinatorRequest find;
        find.key = id;
        find.key_type = 1;
        call_coordinator(broker_, find);
        protocol::InitProducerIdRequest init;
        init.transactional_id = add_.v3_and_below_transactional_id = end_.transactional_id = id;
        init.transaction_timeout_ms = timeout_ms;
        const auto producer = call_coordinator(broker_, init);
        add_.v3_and_below_producer_id = end_.producer_id = producer.producer_id;
        add_.v3_and_below_producer_epoch = end_.producer_epoch = producer.producer_epoch;
        add_.v3_and_below_topics.push_back({protocol::Text(options.text("topic", "bench")), {partition_}});
    }

    void transact(std::string_view value, bool commits) {
        call_coordinator(broker_, add_, [](const protocol::AddPartitionsToTxnResponse& response) {
            return response.results_by_topic_v3_and_below.at(0).results_by_partition.at(0).partition_error_code;
        });
        protocol::BatchBuilder builder({.producer_id = end_.producer_id,
                                        .producer_epoch = end_.producer_epoch,
                                        .base_sequence = sequence_++,
                                        .transactional = true});
        builder.append({.timestamp = Timestamp(std::time(nullptr) * 1000), .value = bytes_of(value)});
        const Bytes batch = builder.finish();
        protocol::ProduceRequest produce = produce_request(options_, batch, partition_.value());
        produce.transactional_id = end_.transactional_id;
        broker_.send(frame_of(produce));
        await_acknowledgement(broker_);
        end_.committed = commits;
        call_coordinator(broker_, end_);
    }

 private:
    const Options& options_;
    BrokerSocket broker_;
    PartitionIndex partition_;
    protocol::AddPartitionsToTxnRequest add_;
    protocol::EndTxnRequest end_;
    std::int32_t sequence_ = 0;
};

}  // namespace

void transactions_prepared(const Options& options) {
    const std::chrono::milliseconds time(options.number("ms", 0));
    const std::int64_t count = options.number("count", time.count() > 0 ? 0 : 100);
    const std::int64_t aborts = options.number("aborts", 0);
    const std::int64_t size_bytes = options.number("size", 100);
    const std::int64_t producers = options.number("producers", 1);
    const std::string broker = find_leaders(options).front();
    const Payloads payloads(static_cast<std::size_t>(size_bytes));
    std::latch ready(producers);
    std::latch gate(1);
    std::atomic<std::int64_t> ended = 0;
    const auto run = [&](std::int64_t number) {
        BareProducer producer(options, broker, number);
        ready.count_down();
        gate.wait();
        const auto end = Clock::now() + time;
        for (std::int64_t i = 0; i < count || Clock::now() < end; ++i, ++ended)
            producer.transact(payloads.at(i), aborts == 0 || (number + i) % aborts != 0);
    };
    std::vector<std::jthread> threads;
    threads.reserve(static_cast<std::size_t>(producers));
    for (std::int64_t number = 0; number < producers; ++number) threads.emplace_back(run, number);
    ready.wait();
    wait_at_gate(options);
    const auto start = Clock::now();
    gate.count_down();
    threads.clear();
    print({.records = ended, .bytes = ended * size_bytes, .seconds = seconds_since(start)});
}

}  // namespace moldau::bench
