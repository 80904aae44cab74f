#pragma once
// What connections hand requests to: net frames and orders, the service (api, wired by app) decodes and answers.

#include <cstdint>
#include <functional>
#include <memory>
#include <optional>
#include <string>
#include <variant>
#include <vector>

#include <moldau/base/buffer.h>
#include <moldau/base/bytes.h>
#include <moldau/net/activity.h>
#include <moldau/net/request_budget.h>
#include <moldau/runtime/disk.h>
#include <moldau/runtime/shard.h>
#include <moldau/runtime/transport.h>

namespace moldau::net {

/// The kind of frames that a connection expects next.
enum class Framing : std::uint8_t {
    requests,
    login_requests,  ///< before a login: small ones, from a budget of their own
    login_tokens,    ///< the same without a header, after SaslHandshake v0
};

/// State that a service keeps for a connection.
struct PeerState {
    virtual ~PeerState() = default;
};

/// What a service may know of the connection that a request came on. Outlives its requests.
struct Peer {
    std::string listener;  ///< name of the listener, e.g. PLAINTEXT or CONTROLLER
    runtime::Endpoint address;
    std::string principal = "User:ANONYMOUS";
    bool has_token_login = false;  ///< a delegation token has proven the principal
    bool is_forwarded = false;     ///< the client of another node, in an Envelope
    std::int16_t api_key = -1;     ///< of the request that began last; for the audit log
    /// The principals of the groups in its OAuth token, such as "Group:admins".
    std::vector<std::string> groups;

    // Set by the service, and obeyed by the connection.
    Framing framing = Framing::requests;
    bool has_revocable_login = false;                             ///< Service::revocation() applies
    runtime::TimePoint paused_until = runtime::TimePoint::min();  ///< no request begins before

    /// When the last Fetch was answered. A follower has built its next one later.
    runtime::TimePoint fetch_answered_at = runtime::TimePoint::min();
    std::uint64_t fetches = 0;  ///< that have begun

    Activity activity;

    std::unique_ptr<PeerState> login;
    std::unique_ptr<PeerState> quotas;

    std::string client_software_name;     ///< as told by ApiVersions
    std::string client_software_version;  ///< as told by ApiVersions
    std::uint64_t id = 0;                 ///< unique in the server
    runtime::Shard* shard = nullptr;      ///< that owns the connection; requests are served from here

    /// The peer sends no more, and may be gone: what merely waits for something to happen is answered with what there
    /// is.
    bool input_has_ended = false;
    /// Called once, on the connection's shard, when that becomes true. Set and taken back by a request that waits so
    /// and is a barrier: there is one at a time.
    std::move_only_function<void()> on_input_end;
    /// The same for somebody who watches the peer beyond its requests.
    std::move_only_function<void()> on_lost;

    /// A further request has arrived, and waits for the one that is being served.
    bool has_next_request = false;
    /// As on_input_end, for that.
    std::move_only_function<void()> on_next_request;
};

/// A request's bytes, header included, without the size before it. Uniquely owned; may be written to until appended.
/// Stays on the shard of its connection.
struct Request {
    Buffer frame;
    std::size_t body_at = 0;  ///< where the body begins behind the header
    std::int16_t api_key = 0;
    std::int16_t api_version = 0;
    std::int32_t correlation_id = 0;
    std::string client_id;
    Peer* peer = nullptr;
    std::int32_t throttle_ms = 0;  ///< for the response
    /// The frame's bytes in the shard's budget. A Produce releases it after the write, before the ack, a Fetch and a
    /// JoinGroup before they wait; else it goes with the request.
    RequestBudget::Charge budget;

    MutableBytes body() { return frame.bytes().subspan(body_at); }
};

/// A range of a file, sent without a copy where the stream can.
struct FileSlice {
    std::shared_ptr<const runtime::File> file;
    std::uint64_t position = 0;
    std::uint64_t size = 0;  ///< bytes; the file must hold them until they are sent
    bool holds_memory = false;  ///< it counts towards the responses that a connection may keep in memory
};

/// An answer: pieces in order, size and header included.
struct Response {
    std::vector<std::variant<Bytes, FileSlice>> pieces;  ///< empty: nothing is sent (Produce with acks=0)
    bool close = false;                                  ///< the connection is closed after it
    std::string close_reason;                            ///< for the log
    std::int16_t error_code = 0;                         ///< the first one in it that is no success; for metrics
};

enum class ListenerKind : std::uint8_t { clients_only, inter_broker, controller };

/// One a shard. Lives as long as its connections.
class Service {
 public:
    virtual ~Service() = default;

    /// Begins to serve `request`; what must keep the order of arrival (a Produce's appends) is begun before it returns.
    /// `done` is called once, on this shard, possibly before serve() returns; it keeps the request's peer alive.
    virtual void serve(Request request, runtime::Handler<Response> done) = 0;

    /// True when a request may begin before the one before it, of the same kind, is answered: a Produce behind a
    /// Produce. All others are barriers both ways.
    virtual bool may_overlap(std::int16_t api_key) const = 0;

    /// Returns who connects to the listener. Other nodes are exempt from the limits of clients only where they belong.
    virtual ListenerKind kind_of(const std::string& /*listener*/) const { return ListenerKind::clients_only; }

    struct Holdup {
        runtime::Duration time{};
        std::string refusal{};  ///< if there is one, the connection is closed after that time
    };
    /// Returns how long a new connection has to wait because of a quota.
    virtual Holdup on_connection(const Peer& /*peer*/) { return {}; }

    /// Returns why the login of `peer` is no longer valid; else an empty text. The connection asks before each request,
    /// before each response and once a second, and then closes. Requires: Peer::has_revocable_login.
    virtual std::string revocation(Peer& /*peer*/) { return {}; }

    /// Called before the first request, after the handshake of TLS. `subject`: of the client's verified certificate, or
    /// why the handshake has failed. An error closes the connection.
    virtual Result<> identify(Peer& /*peer*/, const Result<std::optional<std::string>>& subject) {
        if (!subject) return std::unexpected(subject.error());
        return {};
    }
};

}  // namespace moldau::net
