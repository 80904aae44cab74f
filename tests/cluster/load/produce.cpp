#include <algorithm>
#include <charconv>
#include <fstream>

#include <fmt/format.h>

#include "client.h"
#include "commands.h"
#include "ledger.h"
#include "report.h"

namespace moldau::load {
namespace {

constexpr int flush_limit_ms = 60'000;
constexpr std::chrono::seconds reading_limit{30};  ///< without any record

/// Sends at a steady rate, whether the cluster answers or not: the client queues what it cannot deliver yet.
class Producer {
 public:
    explicit Producer(const ProduceOptions& options)
        : options_(options),
          ledgers_(static_cast<std::size_t>(options.partitions)),
          pauses_(ledgers_.size()),
          progress_(ledgers_.size()),
          client_(connect()) {}

    void run();
    void read_back();
    void print() const;

 private:
    Client connect();
    bool send(std::int32_t partition);
    void replace_after_fatal_error();
    void take_report(const rd_kafka_message_t& message);
    void take_record(const rd_kafka_message_t& message);

    const ProduceOptions options_;
    std::vector<Ledger> ledgers_;
    std::vector<Pauses> pauses_;
    std::map<std::string, std::int64_t> errors_;  ///< those that an application would see
    Clock::duration longest_stall_{};             ///< of this program: a pause that is not the cluster's
    Progress progress_;
    std::ofstream latencies_{options_.latencies_file};
    Client client_;
};

Client Producer::connect() {
    auto settings = client_settings(options_.brokers);
    settings.merge(std::map<std::string, std::string>{{"acks", "all"},
                                                      {"enable.idempotence", "true"},
                                                      {"linger.ms", "1"},
                                                      {"retry.backoff.ms", "20"},
                                                      {"request.timeout.ms", "5000"},
                                                      // After this time, Java's producer reports an error too.
                                                      {"message.timeout.ms", "120000"}});
    const auto delivered = [](rd_kafka_t*, const rd_kafka_message_t* message, void* producer) {
        static_cast<Producer*>(producer)->take_report(*message);
    };
    return make_client(RD_KAFKA_PRODUCER, settings, {.opaque = this, .delivered = delivered});
}

void Producer::take_report(const rd_kafka_message_t& message) {
    if (message.err != RD_KAFKA_RESP_ERR_NO_ERROR) {
        ++errors_[rd_kafka_err2str(message.err)];
        return;
    }
    const auto partition = static_cast<std::size_t>(message.partition);
    const Clock::time_point now = Clock::now();
    ledgers_[partition].acknowledge(reinterpret_cast<std::intptr_t>(message._private), message.offset);
    pauses_[partition].add_event(now);
    if (latencies_.is_open())
        latencies_ << now.time_since_epoch().count() << ' ' << rd_kafka_message_latency(&message) << '\n';
    // Records sent before a fault may be acknowledged after it. Only one that was sent later shows progress.
    progress_.advance(message.partition, now - std::chrono::microseconds(rd_kafka_message_latency(&message)));
}

/// Returns whether the client has taken a further record for the partition.
bool Producer::send(std::int32_t partition) {
    Ledger& ledger = ledgers_[static_cast<std::size_t>(partition)];
    const std::int64_t number = ledger.size();
    const std::string key = fmt::format("{}-{}", partition, number % options_.keys);
    std::string value = fmt::format("{} ", number);
    value.resize(std::max(value.size(), options_.value_bytes), '.');
    void* const tag = reinterpret_cast<void*>(number);  // NOLINT(performance-no-int-to-ptr)
    const rd_kafka_resp_err_t error =
        rd_kafka_producev(client_.get(), RD_KAFKA_V_TOPIC(options_.topic.c_str()), RD_KAFKA_V_PARTITION(partition),
                          RD_KAFKA_V_KEY(key.data(), key.size()), RD_KAFKA_V_VALUE(value.data(), value.size()),
                          RD_KAFKA_V_MSGFLAGS(RD_KAFKA_MSG_F_COPY), RD_KAFKA_V_OPAQUE(tag), RD_KAFKA_V_END);
    if (error == RD_KAFKA_RESP_ERR_NO_ERROR) {
        ledger.add();
        return true;
    }
    if (error != RD_KAFKA_RESP_ERR__QUEUE_FULL && error != RD_KAFKA_RESP_ERR__FATAL) fail(rd_kafka_err2str(error));
    return false;
}

void Producer::replace_after_fatal_error() {
    char reason[512];
    if (rd_kafka_fatal_error(client_.get(), reason, sizeof(reason)) == RD_KAFKA_RESP_ERR_NO_ERROR) return;
    ++errors_[fmt::format("fatal: {}", reason)];
    client_ = connect();
}

void Producer::run() {
    const Clock::time_point start = Clock::now();
    Clock::time_point last = start;
    std::int64_t sent = 0;
    while (!is_stopping() && last - start < std::chrono::seconds(options_.limit_s)) {
        const double due = std::chrono::duration<double>(last - start).count() * options_.rate;
        while (static_cast<double>(sent) < due && send(static_cast<std::int32_t>(sent % options_.partitions))) ++sent;
        rd_kafka_poll(client_.get(), 5);
        replace_after_fatal_error();
        progress_.print_if_due();
        const Clock::time_point now = Clock::now();
        longest_stall_ = std::max(longest_stall_, now - last);
        last = now;
    }
    if (rd_kafka_flush(client_.get(), flush_limit_ms) != RD_KAFKA_RESP_ERR_NO_ERROR)
        errors_["not acknowledged a minute after the last record was sent"] = rd_kafka_outq_len(client_.get());
}

void Producer::take_record(const rd_kafka_message_t& message) {
    const std::string_view value(static_cast<const char*>(message.payload), message.len);
    Ledger& ledger = ledgers_[static_cast<std::size_t>(message.partition)];
    std::int64_t number = -1;
    std::from_chars(value.data(), value.data() + value.size(), number);
    if (number < 0 || number >= ledger.size())
        fail(fmt::format("partition {} has a record at offset {} that was never sent", message.partition,
                         message.offset));
    ledger.find(number, message.offset);
}

void Producer::read_back() {
    auto settings = client_settings(options_.brokers);
    settings.merge(std::map<std::string, std::string>{{"group.id", "unused"},
                                                      {"enable.auto.commit", "false"},
                                                      {"enable.partition.eof", "true"},
                                                      {"check.crcs", "true"},
                                                      {"auto.offset.reset", "earliest"}});
    const Client consumer = make_client(RD_KAFKA_CONSUMER, settings);
    const PartitionList all = make_partition_list();
    for (std::int32_t partition = 0; partition < options_.partitions; ++partition)
        rd_kafka_topic_partition_list_add(all.get(), options_.topic.c_str(), partition)->offset =
            RD_KAFKA_OFFSET_BEGINNING;
    rd_kafka_assign(consumer.get(), all.get());
    std::vector<bool> is_at_end(ledgers_.size());
    Clock::time_point last_record = Clock::now();
    while (std::ranges::count(is_at_end, true) < options_.partitions) {
        const Message message(rd_kafka_consumer_poll(consumer.get(), 100), &rd_kafka_message_destroy);
        if (Clock::now() - last_record > reading_limit) {
            ++errors_["reading back: no record for 30 seconds"];
            break;
        }
        if (!message) continue;
        const auto partition = static_cast<std::size_t>(message->partition);
        if (message->err == RD_KAFKA_RESP_ERR_NO_ERROR) {
            take_record(*message);
            is_at_end[partition] = false;
            last_record = Clock::now();
        } else if (message->err == RD_KAFKA_RESP_ERR__PARTITION_EOF) {
            // Just after a failover, the new leader's high watermark may lie below acknowledged records.
            is_at_end[partition] = message->offset > ledgers_[partition].last_acknowledged_offset();
        } else {
            ++errors_[fmt::format("reading back: {}", rd_kafka_message_errstr(message.get()))];
        }
    }
    rd_kafka_consumer_close(consumer.get());
}

void Producer::print() const {
    Findings all;
    for (std::size_t partition = 0; partition < ledgers_.size(); ++partition) {
        const Findings found = ledgers_[partition].findings();
        all.acknowledged += found.acknowledged;
        all.missing += found.missing;
        all.doubled += found.doubled;
        all.disordered += found.disordered;
        all.moved += found.moved;
        for (const std::string& example : found.examples)
            all.examples.push_back(fmt::format("partition {}: {}", partition, example));
    }
    fmt::print(
        R"({{"acknowledged": {}, "missing": {}, "doubled": {}, "disordered": {}, "moved": {}, "examples": {}, "errors": {}, )"
        R"("pauses": {}, "longest_stall_ms": {}}})"
        "\n",
        all.acknowledged, all.missing, all.doubled, all.disordered, all.moved, json(all.examples), json(errors_),
        json(pauses_), std::chrono::duration_cast<std::chrono::milliseconds>(longest_stall_).count());
}

}  // namespace

void produce(const ProduceOptions& options) {
    Producer producer(options);
    producer.run();
    producer.read_back();
    producer.print();
}

}  // namespace moldau::load
