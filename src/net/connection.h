#pragma once
// A connection of the server: obeys its ConnectionCore by two coroutines, one that reads and begins requests, one that
// writes. Lives on one shard, as long as a coroutine or an unanswered request needs it. Idle it holds no buffers.

#include <functional>
#include <memory>

#include <moldau/runtime/transport.h>

#include "connection_core.h"
#include "shard_connections.h"

namespace moldau::net {

/// The terms on which the server has accepted a connection. The functions are called on the connection's shard.
struct Admission {
    std::shared_ptr<runtime::Tls> tls{};  ///< null: the listener has none
    /// The limit of clients that the connection exceeds, in words; empty if none. If there is one, the connection is on
    /// trial: it is closed unless its first request is a node's.
    std::string exceeded_limit;
    std::move_only_function<void()> on_node;  ///< the first request is a node's
    std::move_only_function<void()> on_end;   ///< the connection is gone
    runtime::Shard* accepted_by = nullptr;  ///< set by its first move; that shard also counts its end

    /// Whether it comes from another shard, which has done the handshake and the login.
    bool has_moved() const { return accepted_by != nullptr; }
};

class Connection : public std::enable_shared_from_this<Connection> {
 public:
    /// Starts to serve `stream`.
    static void start(std::shared_ptr<ShardConnections> shared, std::unique_ptr<runtime::Stream> stream, Peer peer,
                      Admission admission);

    Connection(std::shared_ptr<ShardConnections> shared, std::unique_ptr<runtime::Stream> stream, Peer peer,
               runtime::Gate::Hold hold, Admission admission);
    ~Connection();

    /// Reads no more; closes when what was read is answered.
    void drain();
    void close(std::string_view reason);
    /// Closes the connection because of the limit that it exceeds.
    void reject();
    bool is_node() const { return is_node_; }
    const Peer& peer() const { return peer_; }
    /// The shard's budget has changed.
    void on_budget_change();
    bool waits_for_budget() const {
        return reader_paused_ && core_.framing() == Framing::requests && core_.waits_for_budget();
    }

 private:
    enum class Sent { some, nothing_fits, first_slice_is_cold };

    /// In which enough of the frame that is arriving must come, should others wait for budget at its end.
    struct FrameWindow {
        ConnectionCore::Arriving at_begin;
        runtime::TimePoint end = runtime::never;
    };

    // Their argument keeps this alive.
    runtime::Task<void> read_loop(std::shared_ptr<Connection> self);
    runtime::Task<void> write_loop(std::shared_ptr<Connection> self);

    /// Does all that precedes the first request: waits for a quota, shakes hands, and has the service identify the
    /// peer.
    runtime::Task<void> open();
    void refuse(std::string_view reason);
    /// Obeys the framing and the pause that the service has set in `peer_`.
    void follow_service(runtime::TimePoint now);
    /// Returns why the peer's login is no longer valid; else an empty text.
    std::string revocation();
    void choose_budget();
    void resume();
    /// Treats the peer as a node or as a client, once its first header has arrived.
    void classify_peer();
    void count_received(std::size_t bytes);
    void begin_requests();
    /// A request that is being served.
    struct Begun {
        std::uint64_t sequence;
        runtime::TimePoint at;
        std::int16_t api_key;
    };
    void on_answer(const Begun& request, Response answer);
    void wake_reader();
    /// Tells who serves, once, that the input has ended.
    void tell_input_end();

    // connection_move.cpp
    void stay_a_while();
    void count_end();
    bool is_movable() const;
    /// Counts it as active. Returns whether it is to move at the end of the frame that is arriving, if any.
    bool is_chosen_to_move();
    /// Waits briefly until all is answered, and hands the stream to a new Connection on the other shard. This one is
    /// closed then.
    runtime::Task<void> move_away();
    /// Ends its part in this shard, but leaves the stream and the peer alone.
    void leave_shard(std::string_view reason);

    Result<Sent> send_output();
    Result<Sent> send_gathered();
    Result<Sent> send_from_file(const FileSlice& slice);
    bool wants_send_file(const FileSlice& slice) const;
    Result<Sent> sent(std::size_t bytes);

    /// Begins a window where a frame has begun, or enough of it has come.
    void watch_frame();
    /// Why it is to be closed now; empty when nothing is overdue.
    std::string_view overdue() const;
    runtime::TimePoint deadline() const;
    void arm_timer();
    void on_timer();

    std::shared_ptr<ShardConnections> shared_;
    std::unique_ptr<runtime::Stream> stream_;
    Peer peer_;
    ConnectionCore core_;
    runtime::Gate::Hold hold_;
    Admission admission_;
    bool is_node_ = false;
    std::size_t uncounted_bytes_ = 0;  // received before the first header was complete
    runtime::TimePoint trial_end_ = runtime::never;
    runtime::TimePoint login_end_ = runtime::never;
    runtime::TimePoint login_check_at_ = runtime::never;  // when the timer next asks for a revocation
    bool is_throttled_ = false;
    bool is_draining_ = false;
    runtime::TimerQueue::Id resume_timer_;

    runtime::Signal reader_wake_;
    runtime::Signal writer_wake_;
    bool reader_paused_ = false;  // waits for the core to want bytes again
    bool beginning_ = false;      // begin_requests() is on the stack
    bool begins_later_ = false;   // begin_requests() is posted
    bool closed_ = false;
    bool can_send_file_;
    std::uint64_t active_round_ = 0;  // the shard's last round in which it has read
    runtime::TimePoint stays_until_;
    std::size_t loaded_bytes_ = 0;  // of the first slice of the output: the page cache has them

    runtime::TimePoint last_read_;   // or when reading was resumed
    runtime::TimePoint last_write_;  // or when there began to be something to write
    FrameWindow window_;
    runtime::TimerQueue::Id timer_;  // fires at or before deadline(), unless that is never
};

}  // namespace moldau::net
