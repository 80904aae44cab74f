#include "stream.h"

#include <algorithm>

#include <fmt/format.h>
#include <openssl/x509v3.h>

#include <moldau/base/assert.h>
#include <moldau/base/ip_address.h>

namespace moldau::tls {
namespace {

constexpr std::size_t record_bytes = 16 * 1024;
/// Bounds the ciphertext that a connection holds while its peer does not read.
constexpr std::size_t max_write_bytes = 8 * record_bytes;
constexpr std::size_t read_ahead_bytes = 4 * record_bytes + 2048;
constexpr std::uint8_t handshake_record = 0x16;
constexpr std::uint8_t alert_record = 0x15;

/// Idle connections hold no buffer. This one passes from each write to the next.
Bytes& spare_output() {
    thread_local Bytes spare;
    return spare;
}

std::string explain_verification(long result, const std::optional<std::string>& server_name) {
    switch (result) {
        case X509_V_ERR_CERT_HAS_EXPIRED:
            return "its certificate has expired; renew it";
        case X509_V_ERR_CERT_NOT_YET_VALID:
            return "its certificate is not valid yet; compare the clocks";
        case X509_V_ERR_HOSTNAME_MISMATCH:
        case X509_V_ERR_IP_ADDRESS_MISMATCH:
            return fmt::format("its certificate is not for the host {}; connect by a name that it has, or add this one",
                               server_name.value_or(""));
        case X509_V_ERR_INVALID_PURPOSE:
            return "its certificate lacks the extended key usage for this side; nodes need serverAuth and clientAuth";
        default:
            return fmt::format("its certificate is not trusted ({}); add its authority to ssl.truststore.location",
                               X509_verify_cert_error_string(result));
    }
}

std::string_view remedy_for(int reason) {
    switch (reason) {
        case SSL_R_PEER_DID_NOT_RETURN_A_CERTIFICATE:
        case SSL_R_TLSV13_ALERT_CERTIFICATE_REQUIRED:
            return "; the listener has ssl.client.auth=required, so the client needs ssl.keystore.location";
        case SSL_R_TLSV1_ALERT_UNKNOWN_CA:
            return "; the peer's trust store lacks the authority of this side's certificate";
        case SSL_R_SSLV3_ALERT_CERTIFICATE_EXPIRED:
            return "; renew this side's certificate";
        case SSL_R_SSLV3_ALERT_CERTIFICATE_UNKNOWN:
        case SSL_R_SSLV3_ALERT_BAD_CERTIFICATE:
            return "; the peer rejects this side's certificate: check the peer's trust store, and the certificate's "
                   "host names and expiry";
        default:
            return "; compare ssl.enabled.protocols and ssl.cipher.suites of both sides";
    }
}

}  // namespace

const BIO_METHOD* Stream::transport() {
    static const BIO_METHOD* const method = [] {
        BIO_METHOD* created = BIO_meth_new(BIO_get_new_index() | BIO_TYPE_SOURCE_SINK, "stream");
        BIO_meth_set_read(created, [](BIO* bio, char* data, int size) {
            const MutableBytes into(reinterpret_cast<std::uint8_t*>(data), static_cast<std::size_t>(size));
            return static_cast<Stream*>(BIO_get_data(bio))->read_ciphertext(bio, into);
        });
        BIO_meth_set_write(created, [](BIO* bio, const char* data, int size) {
            Stream& stream = *static_cast<Stream*>(BIO_get_data(bio));
            Bytes& output = stream.output_;
            // Reading also writes: OpenSSL answers each attempt to renegotiate with an alert.
            if (output.size() > 2 * max_write_bytes) {
                stream.failure_ = Error{Errc::invalid, "the peer sends messages of TLS without reading the responses"};
                return -1;
            }
            if (output.capacity() == 0) output.swap(spare_output());
            const ByteView bytes = bytes_of({data, static_cast<std::size_t>(size)});
            output.insert(output.end(), bytes.begin(), bytes.end());
            return size;
        });
        BIO_meth_set_ctrl(created, [](BIO* /*bio*/, int command, long /*number*/, void* /*pointer*/) {
            return command == BIO_CTRL_FLUSH ? 1L : 0L;
        });
        return created;
    }();
    return method;
}

int Stream::read_ciphertext(BIO* bio, MutableBytes into) {
    BIO_clear_retry_flags(bio);
    const Result<std::size_t> count = is_drained_ ? fail(Errc::would_block, {}) : inner_->try_read_some(into);
    if (!count) {
        if (count.error().code == Errc::would_block) {
            BIO_set_retry_read(bio);
        } else {
            failure_ = count.error();
        }
        return -1;
    }
    has_ended_ = *count == 0;
    is_drained_ = *count < into.size();
    // A client without TLS would take an alert for the size of a huge response, so it gets none.
    if (*count > 0 && !std::exchange(has_input_, true) && into[0] != handshake_record && into[0] != alert_record) {
        failure_ = Error{Errc::invalid,
                         server_name_ ? "the listener has no TLS; use security.protocol=PLAINTEXT or SASL_PLAINTEXT"
                                      : "the client speaks no TLS; it needs security.protocol=SSL or SASL_SSL"};
        return -1;
    }
    return static_cast<int>(*count);
}

Result<> Stream::begin() {
    MOLDAU_ASSERT(!ssl_);
    ssl_.reset(SSL_new(material_->context.get()));
    BIO* bio = ssl_ ? BIO_new(transport()) : nullptr;
    if (bio == nullptr) return fail(Errc::io, "OpenSSL: " + security::take_openssl_error());
    BIO_set_data(bio, this);
    BIO_set_init(bio, 1);
    SSL_set_bio(ssl_.get(), bio, bio);
    const security::TlsSettings& settings = material_->settings;
    if (!server_name_) {
        SSL_set_verify(ssl_.get(), material_->client_verification(), nullptr);
        SSL_set_accept_state(ssl_.get());
        return {};
    }
    SSL_set_verify(ssl_.get(), SSL_VERIFY_PEER, nullptr);
    SSL_set_connect_state(ssl_.get());
    const auto address = IpAddress::parse(*server_name_);
    if (!address) SSL_set_tlsext_host_name(ssl_.get(), server_name_->c_str());
    if (!settings.verifies_host) return {};
    X509_VERIFY_PARAM* checks = SSL_get0_param(ssl_.get());
    const int status = address ? X509_VERIFY_PARAM_set1_ip(checks, address->bytes().data(), address->bytes().size())
                               : X509_VERIFY_PARAM_set1_host(checks, server_name_->data(), server_name_->size());
    if (status == 1 && !server_name_->empty()) return {};
    return fail(Errc::invalid, fmt::format("'{}' is no host name that a certificate can have", *server_name_));
}

runtime::Task<Result<>> Stream::handshake() {
    // A client that sends nothing costs no state of OpenSSL.
    if (!server_name_)
        if (Result<> readable = co_await inner_->wait_readable(); !readable) co_return readable;
    if (Result<> begun = begin(); !begun) co_return begun;
    while (!failure_) {
        is_drained_ = false;
        ERR_clear_error();
        const int status = SSL_do_handshake(ssl_.get());
        if (status != 1 && SSL_get_error(ssl_.get(), status) != SSL_ERROR_WANT_READ) break;
        const Result<bool> flushed = flush();
        if (!flushed) co_return std::unexpected(flushed.error());
        if (*flushed && status == 1) {
            SSL_set_default_read_buffer_len(ssl_.get(), read_ahead_bytes);
            co_return Result<>{};
        }
        Result<> ready;
        if (*flushed) {
            ready = co_await inner_->wait_readable();
        } else {
            ready = co_await inner_->wait_writable();
        }
        if (!ready) co_return ready;
    }
    co_return std::unexpected(fail_for_good());
}

Error Stream::fail_for_good() {
    const int reason = ERR_GET_REASON(ERR_peek_error());
    const std::string text = security::take_openssl_error();
    if (failure_) return *failure_;
    if (const long result = SSL_get_verify_result(ssl_.get()); result != X509_V_OK) {
        failure_ = Error{Errc::invalid, explain_verification(result, server_name_)};
    } else if (has_ended_) {
        failure_ = Error{Errc::io, "the peer ended the connection; does it have TLS?"};
    } else {
        failure_ = Error{Errc::invalid, text + std::string(remedy_for(reason))};
    }
    (void)flush();  // the alert
    return *failure_;
}

std::optional<std::string> Stream::peer_subject() const {
    const X509* certificate = SSL_get0_peer_certificate(ssl_.get());
    if (certificate == nullptr || SSL_get_verify_result(ssl_.get()) != X509_V_OK) return std::nullopt;
    return security::subject_of(certificate);
}

Result<std::size_t> Stream::try_read_some(MutableBytes into) {
    MOLDAU_ASSERT(ssl_ || failure_);
    std::size_t total = 0;
    is_drained_ = false;
    may_hold_input_ = true;
    ERR_clear_error();
    while (total < into.size() && !failure_ && !has_ended_) {
        std::size_t count = 0;
        const int status = SSL_read_ex(ssl_.get(), into.data() + total, into.size() - total, &count);
        total += count;
        if (status == 1) continue;
        const int error = SSL_get_error(ssl_.get(), status);
        if (error == SSL_ERROR_WANT_READ) {
            may_hold_input_ = false;
            break;
        }
        // Many clients close without saying so. Frames have sizes, so a cut-off request is noticed anyway.
        has_ended_ = has_ended_ || error == SSL_ERROR_ZERO_RETURN;
        if (!has_ended_) fail_for_good();
        ERR_clear_error();
    }
    if (total > 0 || has_ended_) return total;
    if (failure_) return std::unexpected(*failure_);
    return fail(Errc::would_block, {});
}

void Stream::async_wait_readable(runtime::Handler<Result<>> handler) {
    if (!may_hold_input_) return inner_->async_wait_readable(std::move(handler));
    shard_->post([handler = std::move(handler)]() mutable { std::move(handler)(Result<>{}); });
}

Result<std::size_t> Stream::encrypt(std::span<const ByteView> parts, std::size_t skipped) {
    MOLDAU_ASSERT(ssl_ && output_.empty());
    // Small parts share a record, because each record costs bytes and time on both sides.
    std::array<std::uint8_t, record_bytes> joined;
    std::size_t joined_size = 0;
    std::size_t total = 0;
    const auto write = [this](ByteView bytes) {
        std::size_t count = 0;
        return bytes.empty() || SSL_write_ex(ssl_.get(), bytes.data(), bytes.size(), &count) == 1;
    };
    ERR_clear_error();
    for (ByteView part : parts) {
        const std::size_t skip = std::min(skipped, part.size());
        skipped -= skip;
        part = part.subspan(skip, std::min(part.size() - skip, max_write_bytes - total));
        total += part.size();
        while (!part.empty()) {
            const bool is_direct = joined_size == 0 && part.size() >= record_bytes;
            const ByteView piece = part.first(std::min(part.size(), record_bytes - joined_size));
            part = part.subspan(piece.size());
            if (!is_direct) std::ranges::copy(piece, joined.begin() + joined_size);
            joined_size += piece.size();
            if (joined_size < record_bytes) continue;
            joined_size = 0;
            if (!write(is_direct ? piece : ByteView(joined))) return std::unexpected(fail_for_good());
        }
    }
    if (!write(ByteView(joined).first(joined_size))) return std::unexpected(fail_for_good());
    return total;
}

Result<std::size_t> Stream::try_write(std::span<const ByteView> parts) {
    if (failure_) return std::unexpected(*failure_);
    MOLDAU_TRY(was_flushed, flush());
    if (!was_flushed) return 0;
    const std::size_t owed = std::exchange(owes_last_byte_, false) ? 1 : 0;
    MOLDAU_TRY(taken, encrypt(parts, owed));
    MOLDAU_TRY(is_flushed, flush());
    owes_last_byte_ = !is_flushed && taken > 0;
    return owed + taken - (owes_last_byte_ ? 1 : 0);
}

Result<bool> Stream::flush() {
    if (output_.empty()) return true;
    MOLDAU_ASSERT(output_sent_ < output_.size());
    const ByteView parts[] = {ByteView(output_).subspan(output_sent_)};
    MOLDAU_TRY(count, inner_->try_write(parts));
    output_sent_ += count;
    if (output_sent_ < output_.size()) return false;
    output_sent_ = 0;
    output_.clear();
    if (output_.capacity() > spare_output().capacity()) output_.swap(spare_output());
    output_ = Bytes();
    return true;
}

void Stream::close() {
    if (ssl_ && !failure_ && !has_ended_ && SSL_is_init_finished(ssl_.get()) == 1) {
        SSL_shutdown(ssl_.get());
        ERR_clear_error();
        (void)flush();
    }
    failure_ = Error{Errc::closed, "the connection was closed here"};
    inner_->close();
}

}  // namespace moldau::tls
