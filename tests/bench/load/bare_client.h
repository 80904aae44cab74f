#pragma once
// A blocking connection to a broker on loopback, for request versions whose header has no tags. It has TLS if
// MOLDAU_BENCH_CA names an authority's certificate.

#include <arpa/inet.h>
#include <cstdlib>
#include <functional>
#include <netinet/tcp.h>
#include <thread>
#include <unistd.h>

#include <fmt/format.h>
#include <openssl/ssl.h>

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
        if (const char* authority = std::getenv("MOLDAU_BENCH_CA")) begin_tls(authority);
    }
    BrokerSocket(const BrokerSocket&) = delete;
    BrokerSocket& operator=(const BrokerSocket&) = delete;
    ~BrokerSocket() { ::close(socket_); }

    int descriptor() const { return socket_; }

    void send(ByteView frame) const {
        const ssize_t count = tls_ ? SSL_write(tls_.get(), frame.data(), static_cast<int>(frame.size()))
                                   : ::send(socket_, frame.data(), frame.size(), MSG_NOSIGNAL);
        if (count != std::ssize(frame)) fail("cannot send");
    }

    /// Returns a response without its header. It is valid until the next call.
    ByteView receive_bytes() { return read(load_big_endian<std::uint32_t>(read(4).data())).subspan(4); }

    /// The response is valid until the next call.
    template <class Response>
    Response receive(std::int16_t version = prepared_version) {
        protocol::Reader reader(receive_bytes());
        Response response = Response::decode(reader, version);
        if (!reader.ok()) fail("a response is malformed");
        return response;
    }

 private:
    void begin_tls(const char* authority) {
        const std::unique_ptr<SSL_CTX, decltype(&SSL_CTX_free)> context(SSL_CTX_new(TLS_client_method()), SSL_CTX_free);
        SSL_CTX_load_verify_file(context.get(), authority);
        SSL_CTX_set_verify(context.get(), SSL_VERIFY_PEER, nullptr);
        tls_.reset(SSL_new(context.get()));
        SSL_set_fd(tls_.get(), socket_);
        if (SSL_connect(tls_.get()) != 1) fail("the handshake of TLS has failed");
    }

    ByteView read(std::size_t size) {
        if (buffer_.size() < size) buffer_.resize(size);
        for (std::size_t done = 0; done < size;) {
            const ssize_t count = tls_ ? SSL_read(tls_.get(), &buffer_[done], static_cast<int>(size - done))
                                       : ::recv(socket_, &buffer_[done], size - done, MSG_WAITALL);
            if (count <= 0) fail("cannot receive");
            done += static_cast<std::size_t>(count);
        }
        return {buffer_.data(), size};
    }

    const int socket_ = ::socket(AF_INET, SOCK_STREAM, 0);
    std::unique_ptr<SSL, decltype(&SSL_free)> tls_{nullptr, SSL_free};
    Bytes buffer_;
};

inline void require_success(protocol::ErrorCode error) {
    if (error != protocol::ErrorCode::none) fail(fmt::format("the broker responds with {}", error));
}

/// Sends version 1, and repeats it while the coordinator starts, or finishes the last transaction.
template <class Request, class GetError = decltype(&Request::Response::error_code)>
Request::Response call_coordinator(BrokerSocket& broker, const Request& request,
                                   GetError get_error = &Request::Response::error_code) {
    constexpr std::int16_t version = 1;
    for (const auto start = Clock::now();; std::this_thread::sleep_for(std::chrono::milliseconds(2))) {
        broker.send(frame_of(request, version));
        auto response = broker.receive<typename Request::Response>(version);
        const protocol::ErrorCode error = std::invoke(get_error, response);
        if (error == protocol::ErrorCode::none) return response;
        if (seconds_since(start) * 1000 > timeout_ms) require_success(error);
    }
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
