// Leads an epoch: writes the log, sends it to those who fetch, and knows how far it is committed.

#include <algorithm>
#include <limits>
#include <map>
#include <utility>

#include <fmt/ranges.h>

#include <moldau/base/assert.h>

#include "followers.h"
#include "roles.h"
#include "rpc.h"
#include "voter_changes.h"

namespace moldau::raft {
namespace {

class Leader final : public Role {
 public:
    Leader(LeaderEpoch epoch, const ReplicaKey& self, std::vector<NodeId> granting_voters)
        : epoch_(epoch), self_{.id = self.id}, granting_voters_(std::move(granting_voters)) {}

    RoleKind kind() const override { return RoleKind::leader; }
    ElectionState election() const override { return {.epoch = epoch_, .leader_id = self_.id, .voted = std::nullopt}; }
    const Member* known_leader() const override { return &self_; }
    Leadership leadership() const override {
        if (!is_active_) return {.epoch = epoch_, .leader_id = no_node, .epoch_start = no_offset};
        return {.epoch = epoch_, .leader_id = self_.id, .epoch_start = epoch_start_};
    }

    void enter(Context& context, Now now) override {
        self_.endpoints = context.own_endpoints();
        epoch_start_ = context.log().end();
        followers_.emplace(now);
        context.note_verified();  // this log is the reference now
        append_start_of_epoch(context, now.wall);
        context.report(log::Level::info,
                       fmt::format("controller {} leads the metadata quorum in epoch {}, elected by [{}]", self_.id,
                                   epoch_, fmt::join(granting_voters_, ",")));
    }

    RolePtr tick(Context& context, Now now) override {
        advance(context);
        changes_.answer(context, high_watermark_, now);  // before it resigns: its own removal may be among them
        const bool is_removed = !context.is_voter() && changes_.is_committed(context, high_watermark_);
        if (is_removed) return resign_because(context, log::Level::info, "it is no longer a voter");
        if (has_lost_majority(context, now))
            return resign_because(context, log::Level::warn, "a majority of the voters has stopped fetching from it");
        if (has_lost_disk(context, now))
            return resign_because(context, log::Level::warn, "its disk does not keep up with the other voters");
        if (is_active_) context.note_leader_seen(now);
        answer_fetches(context, now);
        begin_epoch(context, now);
        return nullptr;
    }

    bool grants(const VoteQuestion&) const override { return false; }

    void serve(Context& context, const Message& message, Now now) override {
        const auto& request = std::get<Request>(message.body);
        if (const auto* fetch = std::get_if<protocol::FetchRequest>(&request)) {
            serve(context, message, *fetch, now);
        } else if (const auto* snapshot = std::get_if<protocol::FetchSnapshotRequest>(&request)) {
            serve(context, message, *snapshot, now);
        } else {
            // Changes of the voter set need a committed record of this epoch: else two leaders could each have a
            // majority of a set that the other does not know.
            const Offset committed = high_watermark_ > epoch_start_ ? high_watermark_ : no_offset;
            changes_.serve(context, *this, message, {.high_watermark = committed, .followers = *followers_}, now);
        }
    }

    std::vector<Message> take_waiting() override {
        std::vector<Message> waiting = changes_.take_waiting();
        for (Waiting& fetch : fetches_) waiting.push_back(std::move(fetch.request));
        fetches_.clear();
        return waiting;
    }

    RolePtr resign(Context& context, Standing standing) override {
        if (standing == Standing::again) return resign_because(context, log::Level::warn, "it cannot write");
        return resign_because(context, log::Level::info, "it is shutting down", standing);
    }

    Result<> upgrade_kraft_version(Context& context, bool validate_only, Now now) override {
        MOLDAU_TRY(voters, changes_.identify_static_voters(context));
        if (validate_only) return {};
        followers_->identify(voters);
        protocol::KRaftVersionRecord version;
        version.kraft_version = 1;
        const ControlRecord records[] = {version, voters.to_record()};
        context.log().append_control(epoch_, records, now.wall);
        context.report(log::Level::info, "kraft.version is raised to 1: the metadata log names the voters from now on");
        return {};
    }

    void describe(const Context& context, protocol::DescribeQuorumResponse::PartitionData& partition,
                  Now now) const override {
        partition.high_watermark = high_watermark_;
        followers_->describe(context, partition, now);
    }

 private:
    /// A fetch that waits for records or for a higher high watermark.
    struct Waiting {
        Message request;  ///< without its content
        Offset from;
        std::int32_t max_bytes;
        Offset known_high_watermark;
        MonotonicMs deadline;
    };

    RolePtr resign_because(Context& context, log::Level level, std::string_view reason,
                           Standing standing = Standing::again) const {
        context.report(
            level, fmt::format("controller {} resigns as leader of epoch {}, because {}", self_.id, epoch_, reason));
        return resigned(election(), standing, followers_->successors(context));
    }

    static std::int32_t within_limit(const Context& context, std::int32_t max_bytes) {
        return std::clamp(max_bytes, 1, context.options().fetch_max_bytes);
    }

    void append_start_of_epoch(Context& context, Timestamp timestamp) {
        const ControlHistory& control = context.log().control();
        protocol::LeaderChangeMessage change;
        change.leader_id = self_.id;
        for (const NodeId id : control.voters().ids()) change.voters.push_back({.voter_id = id});
        for (const NodeId id : granting_voters_) change.granting_voters.push_back({.voter_id = id});

        std::vector<ControlRecord> records{change};
        const Voter* self = control.voters().find(self_.id);
        const bool has_moved = self != nullptr && !context.options().endpoints.empty() && *self != context.own_voter();
        const VoterSet voters = has_moved ? control.voters().with(context.own_voter()) : control.voters();
        if (control.kraft_version() >= 1 && (epoch_start_ == Offset(0) || has_moved)) {
            // What the formatting wrote into the snapshot 0-0 becomes part of the log.
            protocol::KRaftVersionRecord version;
            version.kraft_version = control.kraft_version();
            records.emplace_back(version);
            records.emplace_back(voters.to_record());
        }
        context.log().append_control(epoch_, records, timestamp);
    }

    // What an only voter has on disk is committed, also what earlier epochs left: nobody else can be elected who lacks
    // it. With others, a record of this epoch must be on a majority first: what older ones left could still be
    // replaced by a voter that has a later epoch (Raft, section 5.4.2). Until then no high watermark is told, because
    // the last leader's may have been higher.
    void advance(Context& context) {
        LocalLog& log = context.log();
        // Records of this epoch wait for the epoch itself to be on disk, or it could be used twice.
        const Offset own_end = context.is_bound() ? log.durable_end() : std::min(log.durable_end(), epoch_start_);
        const bool is_alone = context.is_only_voter();
        const Offset end = is_alone ? own_end : followers_->majority_end(context, own_end);
        if (is_alone || end > epoch_start_) high_watermark_ = std::max(high_watermark_, end);
        log.commit_to(high_watermark_);
        is_active_ |= log.high_watermark() > epoch_start_ || (is_alone && log.high_watermark() == epoch_start_);
    }

    bool has_lost_majority(Context& context, Now now) const {
        if (context.is_only_voter()) return false;
        const MonotonicMs due = followers_->majority_contact(context, now) + context.timing().fetch_timeout_ms * 3 / 2;
        context.wake_at(due);
        return now.monotonic >= due;
    }

    // The others go on to commit, but this leader cannot act on it before it has written the same: one of them does
    // better. Where their disks are as slow, or where they are too few without this one, it stays.
    bool has_lost_disk(Context& context, Now now) {
        const Offset durable_end = context.log().durable_end();
        if (durable_end >= awaited_end_) {
            awaited_end_ = high_watermark_;
            awaited_since_ = now.monotonic;
        }
        if (durable_end >= awaited_end_) return false;
        const MonotonicMs due = awaited_since_ + context.timing().fetch_timeout_ms * 3 / 2;
        context.wake_at(due);
        return now.monotonic >= due;
    }

    void begin_epoch(Context& context, Now now) {
        const std::int64_t interval = context.timing().fetch_timeout_ms / 2;
        for (const auto& [id, voter] : context.voters().voters()) {
            if (id == self_.id) continue;
            const auto fetched = followers_->last_contact(voter);
            const auto begun = begun_.find(id);
            MonotonicMs due = context.connections().ready_at(id);
            if (fetched) due = std::max(due, *fetched + interval);
            if (begun != begun_.end()) due = std::max(due, begun->second + interval);
            if (due <= now.monotonic) {
                auto request = rpc::request_of<protocol::BeginQuorumEpochRequest>(context);
                request.voter_id = id;
                auto& partition = rpc::add_partition(request);
                partition.voter_directory_id = voter.key.directory_id;
                partition.leader_id = self_.id;
                partition.leader_epoch = epoch_;
                using Listener = std::remove_cvref_t<decltype(request.leader_endpoints.front())>;
                request.leader_endpoints = rpc::listeners_of<Listener>(self_.endpoints);
                context.ask({.id = id, .endpoints = voter.endpoints}, std::move(request), now);
                begun_[id] = now.monotonic;
                due = now.monotonic + interval;
            }
            context.wake_at(due);
        }
    }

    void serve(Context& context, const Message& message, const protocol::FetchRequest& request, Now now) {
        const auto& asked = *rpc::partition_of(request);
        const ReplicaKey replica{.id = std::max(request.replica_id, request.replica_state.replica_id),
                                 .directory_id = asked.replica_directory_id};
        followers_->note_contact(context, replica, now);
        const Comparison comparison = context.log().compare(asked.fetch_offset, asked.last_fetched_epoch);
        if (!std::holds_alternative<Matches>(comparison)) {
            auto response = fetch_response(context);
            auto& partition = response.responses.front().partitions.front();
            if (const auto* diverging = std::get_if<EpochEnd>(&comparison)) {
                partition.diverging_epoch = {diverging->epoch, diverging->offset};
            } else if (const auto* snapshot = std::get_if<SnapshotId>(&comparison)) {
                partition.snapshot_id = {snapshot->end_offset, snapshot->epoch};
            }
            return rpc::reply(context, *this, message, std::move(response));
        }
        // Before version 18 a request does not tell what its sender knows.
        const bool tells = asked.high_watermark != Offset(std::numeric_limits<std::int64_t>::max());
        followers_->note_fetch(context, replica, asked.fetch_offset, tells ? asked.high_watermark : Offset(0), now);
        fetches_.push_back({.request = {.peer = message.peer,
                                        .correlation = message.correlation,
                                        .body = Request(protocol::FetchRequest{}),
                                        .address = message.address},
                            .from = asked.fetch_offset,
                            .max_bytes = within_limit(context, request.max_bytes),
                            .known_high_watermark = tells ? asked.high_watermark : high_watermark_,
                            .deadline = now.monotonic + request.max_wait_ms});
    }

    void answer_fetches(Context& context, Now now) {
        if (!context.is_bound()) return;  // nobody can know this leader yet
        const Offset end = context.log().end();
        std::erase_if(fetches_, [&](const Waiting& fetch) {
            const bool has_news = fetch.from < end || fetch.known_high_watermark < high_watermark_;
            if (!has_news && now.monotonic < fetch.deadline) {
                context.wake_at(fetch.deadline);
                return false;
            }
            if (fetch.from < end) {
                rpc::reply(context, *this, fetch.request, fetch_response(context),
                           LogRead{.from = fetch.from, .max_bytes = fetch.max_bytes});
            } else {
                rpc::reply(context, *this, fetch.request, fetch_response(context));
            }
            return true;
        });
    }

    protocol::FetchResponse fetch_response(const Context& context) const {
        protocol::FetchResponse response;
        auto& partition = rpc::add_partition(response);
        partition.high_watermark = high_watermark_;
        partition.log_start_offset = context.log().snapshots().log_start;
        partition.records = protocol::Records::own({});
        return response;
    }

    void serve(Context& context, const Message& message, const protocol::FetchSnapshotRequest& request, Now now) {
        const auto& asked = *rpc::partition_of(request);
        const SnapshotId id{asked.snapshot_id.end_offset, asked.snapshot_id.epoch};
        const auto& stored = context.log().snapshots().size_bytes;
        const auto found = stored.find(id);
        protocol::FetchSnapshotResponse response;
        auto& partition = rpc::add_partition(response);
        partition.snapshot_id = {id.end_offset, id.epoch};
        partition.unaligned_records = protocol::Records::own({});
        if (found == stored.end()) {
            partition.error_code = protocol::ErrorCode::snapshot_not_found;
        } else if (asked.position < 0 || asked.position >= found->second) {
            partition.error_code = protocol::ErrorCode::position_out_of_range;
        } else {
            followers_->note_contact(context, {request.replica_id, asked.replica_directory_id}, now);
            partition.size = found->second;
            partition.position = asked.position;
            // The driver allocates that much, and the setting may be 2 GiB.
            const auto limit = static_cast<std::int32_t>(
                std::min<std::int64_t>(context.options().fetch_snapshot_max_bytes, found->second - asked.position));
            return rpc::reply(
                context, *this, message, std::move(response),
                SnapshotRead{.id = id, .position = asked.position, .max_bytes = std::clamp(request.max_bytes, 1, limit)});
        }
        rpc::reply(context, *this, message, std::move(response));
    }

    LeaderEpoch epoch_;
    Member self_;
    std::vector<NodeId> granting_voters_;
    Offset epoch_start_ = no_offset;
    Offset high_watermark_ = no_offset;  ///< that others are told
    bool is_active_ = false;             ///< all that earlier leaders left is committed here
    Offset awaited_end_ = no_offset;     ///< high watermark that this replica's disk has yet to reach, or has reached
    MonotonicMs awaited_since_{0};
    std::optional<Followers> followers_;
    VoterChanges changes_;
    std::map<NodeId, MonotonicMs> begun_;  ///< when each voter was told of the epoch last
    std::vector<Waiting> fetches_;
};

}  // namespace

RolePtr leader(LeaderEpoch epoch, const ReplicaKey& self, std::vector<NodeId> granting_voters) {
    return std::make_unique<Leader>(epoch, self, std::move(granting_voters));
}

}  // namespace moldau::raft
