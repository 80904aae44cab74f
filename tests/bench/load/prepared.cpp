// Loads without a client library, which cost little beside the broker.

#include <arpa/inet.h>
#include <deque>
#include <netinet/tcp.h>
#include <poll.h>
#include <thread>
#include <unistd.h>

#include <fmt/format.h>

#include <moldau/protocol/batch_builder.h>
#include <moldau/protocol/messages/fetch.h>
#include <moldau/protocol/messages/produce.h>
#include <moldau/protocol/reader.h>
#include <moldau/protocol/writer.h>

#include "common.h"

namespace moldau::bench {
namespace {

/// Both Produce and Fetch have this version, with a header without tags.
constexpr std::int16_t prepared_version = 8;
constexpr std::int64_t prepared_batch_bytes = 256 << 10;
/// As many as an idempotent producer may have.
constexpr std::int64_t requests_in_flight = 5;

template <class Request>
Bytes frame_of(const Request& request) {
    protocol::Writer writer;
    const auto frame = writer.begin_frame();
    writer.integer(Request::api_key);
    writer.integer(prepared_version);
    writer.integer(std::int32_t{0});
    writer.text_length(0, false);
    request.encode(writer, prepared_version);
    writer.end_frame(frame);
    return writer.take();
}

class BrokerSocket {
 public:
    explicit BrokerSocket(const Options& options) {
        const std::string broker = options.text("brokers", "127.0.0.1:9092");
        sockaddr_in address{};
        address.sin_family = AF_INET;
        address.sin_addr.s_addr = htonl(INADDR_LOOPBACK);
        address.sin_port = htons(std::stoi(broker.substr(broker.rfind(':') + 1)));
        if (::connect(socket_, reinterpret_cast<sockaddr*>(&address), sizeof address) != 0) fail("cannot connect");
        const int on = 1;
        ::setsockopt(socket_, IPPROTO_TCP, TCP_NODELAY, &on, sizeof on);
    }
    BrokerSocket(const BrokerSocket&) = delete;
    BrokerSocket& operator=(const BrokerSocket&) = delete;
    ~BrokerSocket() { ::close(socket_); }

    int descriptor() const { return socket_; }

    void send(ByteView frame) const {
        if (::send(socket_, frame.data(), frame.size(), MSG_NOSIGNAL) != std::ssize(frame)) fail("cannot send");
    }

    /// The response is valid until the next call.
    template <class Response>
    Response receive() {
        const auto size = load_big_endian<std::uint32_t>(read(4).data());
        protocol::Reader reader(read(size).subspan(4));
        Response response = Response::decode(reader, prepared_version);
        if (!reader.ok()) fail("a response is malformed");
        return response;
    }

 private:
    ByteView read(std::size_t size) {
        if (buffer_.size() < size) buffer_.resize(size);
        if (::recv(socket_, buffer_.data(), size, MSG_WAITALL) != static_cast<ssize_t>(size)) fail("cannot receive");
        return {buffer_.data(), size};
    }

    const int socket_ = ::socket(AF_INET, SOCK_STREAM, 0);
    Bytes buffer_;
};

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

void require_success(protocol::ErrorCode error) {
    if (error != protocol::ErrorCode::none) fail(fmt::format("the broker responds with {}", error));
}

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

Bytes produce_frame(const Options& options, PartitionIndex index, ByteView batch) {
    protocol::ProduceRequest request;
    request.acks = options.text("acks", "all") == "all" ? -1 : 1;
    request.timeout_ms = timeout_ms;
    auto& topic = request.topic_data.emplace_back();
    topic.name = protocol::Text(options.text("topic", "bench"));
    auto& partition = topic.partition_data.emplace_back();
    partition.index = index;
    partition.records = protocol::Records::borrow(batch);
    return frame_of(request);
}

Bytes batch_of(const Payloads& payloads, std::int64_t records) {
    const Timestamp now(std::time(nullptr) * 1000);
    protocol::BatchBuilder builder({});
    for (std::int64_t i = 0; i < records; ++i) builder.append({.timestamp = now, .value = bytes_of(payloads.at(i))});
    return builder.finish();
}

void await_acknowledgement(BrokerSocket& broker) {
    require_success(broker.receive<protocol::ProduceResponse>().responses.at(0).partition_responses.at(0).error_code);
}

/// Apache Kafka confirms a new topic before it serves the partitions.
void await_partitions(const Options& options, const PreparedShape& shape) {
    BrokerSocket broker(options);
    const auto start = Clock::now();
    for (std::int32_t i = 0; i < shape.partitions;) {
        broker.send(frame_of(first_fetch(shape, PartitionIndex(i))));
        const auto error = broker.receive<protocol::FetchResponse>().responses.at(0).partitions.at(0).error_code;
        if (error == protocol::ErrorCode::none) ++i;
        if (seconds_since(start) * 1000 > timeout_ms) require_success(error);
    }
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

void produce_prepared(const Options& options) {
    const PreparedShape shape(options);
    await_partitions(options, shape);
    const Payloads payloads(static_cast<std::size_t>(shape.size_bytes));
    const Bytes batch = batch_of(payloads, shape.batch_records);

    Report report = run_for_each_partition(shape, [&](PartitionIndex index) {
        const Bytes frame = produce_frame(options, index, batch);
        BrokerSocket broker(options);
        for (std::int64_t sent = 0, done = 0; done < shape.batches; ++done) {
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
    await_partitions(options, shape);
    const Bytes batch = batch_of(Payloads(static_cast<std::size_t>(shape.size_bytes)), 1);
    struct Producer {
        Producer(const Options& options, Bytes request) : broker(options), frame(std::move(request)) {}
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
        producers.emplace_back(options, produce_frame(options, index, batch));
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
    await_partitions(options, shape);
    print(run_for_each_partition(shape, [&](PartitionIndex index) {
        protocol::FetchRequest request = first_fetch(shape, index);
        request.max_wait_ms = 500;
        auto& partition = request.topics.front().partitions.front();
        BrokerSocket broker(options);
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
