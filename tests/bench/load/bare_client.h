#pragma once
// A blocking connection to a broker on loopback, for request versions whose header has no tags.

#include <arpa/inet.h>
#include <netinet/tcp.h>
#include <unistd.h>

#include <fmt/format.h>

#include <moldau/protocol/messages/produce.h>
#include <moldau/protocol/reader.h>
#include <moldau/protocol/writer.h>

#include "common.h"

namespace moldau::bench {

/// Of Produce and Fetch.
inline constexpr std::int16_t prepared_version = 8;

template <class Request>
Bytes frame_of(const Request& request, std::int16_t version = prepared_version) {
    protocol::Writer writer;
    const auto frame = writer.begin_frame();
    writer.integer(Request::api_key);
    writer.integer(version);
    writer.integer(std::int32_t{0});
    writer.text_length(0, false);
    request.encode(writer, version);
    writer.end_frame(frame);
    return writer.take();
}

class BrokerSocket {
 public:
    explicit BrokerSocket(const std::string& broker) {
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
    Response receive(std::int16_t version = prepared_version) {
        const auto size = load_big_endian<std::uint32_t>(read(4).data());
        protocol::Reader reader(read(size).subspan(4));
        Response response = Response::decode(reader, version);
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

inline void require_success(protocol::ErrorCode error) {
    if (error != protocol::ErrorCode::none) fail(fmt::format("the broker responds with {}", error));
}

/// Borrows `batch`, which goes to each of the partitions.
inline protocol::ProduceRequest produce_request(const Options& options, ByteView batch, std::int64_t first_partition,
                                                std::int64_t partitions = 1) {
    protocol::ProduceRequest request;
    request.acks = options.text("acks", "all") == "all" ? -1 : 1;
    request.timeout_ms = timeout_ms;
    auto& topic = request.topic_data.emplace_back();
    topic.name = protocol::Text(options.text("topic", "bench"));
    for (std::int64_t i = 0; i < partitions; ++i) {
        auto& partition = topic.partition_data.emplace_back();
        partition.index = PartitionIndex(static_cast<std::int32_t>(first_partition + i));
        partition.records = protocol::Records::borrow(batch);
    }
    return request;
}

inline void await_acknowledgement(BrokerSocket& broker) {
    const auto response = broker.receive<protocol::ProduceResponse>();
    for (const auto& partition : response.responses.at(0).partition_responses) require_success(partition.error_code);
}

/// Returns the leader of each partition, out of the option `brokers`. Waits until all have one, because Apache Kafka
/// confirms a new topic before it serves the partitions.
std::vector<std::string> find_leaders(const Options& options);

}  // namespace moldau::bench
