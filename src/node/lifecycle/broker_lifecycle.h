#pragma once
// A broker's side of its membership: when to repeat a registration, what heartbeats ask for, and whether the session
// may have ended. Pure: the node sends the requests and passes the time in. Owned by the node, on the first shard.

#include <atomic>
#include <cstdint>
#include <optional>

#include <moldau/base/result.h>
#include <moldau/metadata/image.h>
#include <moldau/protocol/messages/broker_heartbeat.h>
#include <moldau/protocol/messages/broker_registration.h>
#include <moldau/runtime/time.h>

namespace moldau::node {

class BrokerLifecycle {
 public:
    enum class Registration : std::uint8_t {
        done,
        awaits_features,    ///< retry: the request must announce finalised features that the node has yet to read
        awaits_session,     ///< retry: the session of the last process run has not ended
        awaits_controller,  ///< retry: there was no response
    };

    /// `session_time`: broker.session.timeout.ms.
    BrokerLifecycle(NodeId id, runtime::Duration session_time) : id_(id), session_time_(session_time) {}

    /// Returns what follows from a response, or why the broker cannot start. `knows_features`: the node has read a
    /// metadata.version from the log.
    Result<Registration> on_registration(const Result<protocol::BrokerRegistrationResponse>& response,
                                         bool knows_features, runtime::TimePoint now);
    /// A new controller gives every broker a new session, so the wait for its end begins again.
    void on_new_controller() { duplicate_since_.reset(); }
    /// Returns no_broker_epoch before the registration.
    BrokerEpoch epoch() const { return epoch_; }

    /// Lets heartbeats ask for the end of the fencing.
    void begin_serving(runtime::TimePoint now);
    /// Lets heartbeats ask for a controlled shutdown. Returns false if they do already, or the broker is not
    /// registered.
    bool begin_shutdown();
    /// `published_end`: of the metadata log, in the views.
    protocol::BrokerHeartbeatRequest heartbeat(Offset published_end) const;
    /// The controller has responded to a heartbeat that was sent at `sent`.
    void on_heartbeat_response(runtime::TimePoint sent, runtime::TimePoint now, bool is_fenced);
    /// Returns when the last heartbeat was sent that has renewed the lease.
    runtime::TimePoint renewed_at() const { return heard_at_; }

    /// Decides whether heartbeats ask for fencing because of a full disk. Returns true if that has changed.
    bool on_disk_space(bool is_full, const metadata::Image& image, runtime::TimePoint now);
    /// Whether the lease has ended: the session may end, or have ended, without the views showing it, as after a pause
    /// or a cut link. On every shard.
    bool may_be_fenced(runtime::TimePoint now) const;
    runtime::Duration session_time() const { return session_time_; }

 private:
    /// Shorter than the session, because a controller that was just replaced still answers for a moment.
    runtime::Duration lease_time() const { return session_time_ / 4 * 3; }

    const NodeId id_;
    const runtime::Duration session_time_;
    BrokerEpoch epoch_ = no_broker_epoch;
    std::optional<runtime::TimePoint> unsupported_since_;
    std::optional<runtime::TimePoint> duplicate_since_;

    bool want_fence_ = true;  ///< until the clients' listeners are open
    bool want_shut_down_ = false;
    bool has_stepped_aside_ = false;                         ///< the disk is full, and other brokers lead
    std::optional<runtime::TimePoint> space_differs_since_;  ///< from has_stepped_aside_

    std::atomic<bool> is_fenced_ = false;                 ///< by the last response
    std::atomic<runtime::TimePoint> heard_at_{};          ///< when the last heartbeat without a fencing was sent
    std::atomic<runtime::TimePoint> catches_up_until_{};  ///< the views may lag after a silence
};

}  // namespace moldau::node
