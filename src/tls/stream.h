#pragma once
// A stream under TLS. OpenSSL reads from the inner stream and writes into a buffer, which is sent by one system call.
// Owned by its connection, on that one's shard.
//
// The caller closes a stream as soon as all its bytes were taken. So the last byte of a write counts as taken only once
// all ciphertext has left, and the caller has to wait and offer that byte again.

#include <memory>
#include <optional>
#include <string>

#include <moldau/runtime/tls.h>

#include "material.h"

namespace moldau::tls {

class Stream final : public runtime::TlsStream {
 public:
    /// `server_name`: `nullopt` on the server's side.
    Stream(runtime::Shard& shard, std::unique_ptr<runtime::Stream> inner, std::shared_ptr<const Material> material,
           std::optional<std::string> server_name)
        : shard_(&shard),
          inner_(std::move(inner)),
          material_(std::move(material)),
          server_name_(std::move(server_name)) {}

    runtime::Task<Result<>> handshake() override;
    std::optional<std::string> peer_subject() const override;

    Result<std::size_t> try_read_some(MutableBytes into) override;
    void async_wait_readable(runtime::Handler<Result<>> handler) override;
    Result<std::size_t> try_write(std::span<const ByteView> parts) override;
    Result<bool> try_flush() override { return failure_ ? std::unexpected(*failure_) : flush(); }
    void async_wait_writable(runtime::Handler<Result<>> handler) override {
        inner_->async_wait_writable(std::move(handler));
    }
    Result<std::size_t> try_send_file(const runtime::File& /*file*/, std::uint64_t /*position*/,
                                      std::size_t /*size*/) override {
        return fail(Errc::unsupported, "files pass through the process under TLS");
    }
    void use_client_buffers() override { inner_->use_client_buffers(); }
    Result<> move_to(runtime::Shard& owner) override {
        shard_ = &owner;
        return inner_->move_to(owner);
    }
    void close() override;
    const runtime::Endpoint& peer() const override { return inner_->peer(); }
    const runtime::Endpoint& local() const override { return inner_->local(); }

 private:
    static const BIO_METHOD* transport();
    int read_ciphertext(BIO* bio, MutableBytes into);
    Result<> begin();
    /// Returns the number of bytes taken, after the first `skipped`.
    Result<std::size_t> encrypt(std::span<const ByteView> parts, std::size_t skipped);
    /// Returns whether all ciphertext has left.
    Result<bool> flush();
    /// Explains why OpenSSL's last call has failed. The stream is of no use afterwards.
    Error fail_for_good();

    runtime::Shard* shard_;
    const std::unique_ptr<runtime::Stream> inner_;
    const std::shared_ptr<const Material> material_;
    const std::optional<std::string> server_name_;
    security::Owned<SSL, SSL_free> ssl_;

    Bytes output_;
    std::size_t output_sent_ = 0;
    bool owes_last_byte_ = false;  ///< it is encrypted, but the caller does not know

    bool has_input_ = false;      ///< the first byte has arrived
    bool is_drained_ = false;     ///< the inner stream has nothing more in this call
    bool may_hold_input_ = true;  ///< OpenSSL may have bytes that the inner stream does not signal
    bool has_ended_ = false;      ///< the peer sends no more
    std::optional<Error> failure_;
};

}  // namespace moldau::tls
