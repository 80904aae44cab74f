// Copies the log of a leader, as a voter or as an observer. It fetches from its durable end, because the leader counts
// what lies before as being on disk. While the disk is slow it goes on asking, so that neither side takes the other for
// dead, but takes nothing from those answers.

#include <algorithm>
#include <limits>
#include <utility>

#include <fmt/format.h>

#include "roles.h"
#include "rpc.h"

namespace moldau::raft {
namespace {

/// After the port of a leader refuses: until the first follower stands for election, and between it and the next.
constexpr std::int64_t first_stand_ms = 50;
constexpr std::int64_t next_stand_ms = 150;

class Follower final : public Role {
 public:
    Follower(const ElectionState& election, Member leader) : election_(election), leader_(std::move(leader)) {}

    RoleKind kind() const override { return RoleKind::follower; }
    ElectionState election() const override { return election_; }
    const Member* known_leader() const override { return &leader_; }
    bool has_caught_up(const Context& context) const override {
        return recovery_target_ != no_offset &&
               std::min(matching_end_, context.log().durable_end()) >= recovery_target_;
    }

    void enter(Context& context, Now now) override {
        wait_for_leader(context, now);
        update_due_ = now.monotonic + context.timing().fetch_timeout_ms;
    }

    RolePtr tick(Context& context, Now now) override {
        context.log().commit_to(std::min(leaders_high_watermark_, matching_end_));
        if (context.installing()) return nullptr;
        if (context.is_eligible() && context.may_stand()) {
            if (now.monotonic >= deadline_) {
                report_loss(context);
                return prospective(election_, leader_);
            }
            context.wake_at(deadline_);
        }
        ask(context, now);
        ask_for_epochs(context, now);
        return nullptr;
    }

    RolePtr take_answer(Context& context, const Message& answer, Now now) override {
        if (answer.peer != leader_.id) return nullptr;  // another member was asked for news of a new leader
        const auto& response = std::get<Response>(answer.body);
        bool is_good = true;
        if (const auto* fetch = std::get_if<protocol::FetchResponse>(&response)) {
            const auto& partition = *rpc::partition_of(*fetch);
            is_good = context.unverified() ? verify(context, partition) : take(context, partition);
        } else if (const auto* snapshot = std::get_if<protocol::FetchSnapshotResponse>(&response)) {
            is_good = take(context, *rpc::partition_of(*snapshot));
        } else if (const auto* update = std::get_if<protocol::UpdateRaftVoterResponse>(&response)) {
            // A leader that does not know the request never will.
            is_good = update->error_code == protocol::ErrorCode::none ||
                      update->error_code == protocol::ErrorCode::unsupported_version;
            has_told_leader_ |= is_good;
        }
        if (!is_good) {
            context.back_off(answer.peer, now);
            return nullptr;
        }
        has_fetched_ = true;
        loss_ = Loss::silent;
        context.note_leader_seen(now);
        wait_for_leader(context, now);
        return nullptr;
    }

    bool grants(const VoteQuestion& question) const override {
        return question.is_pre_vote && question.is_up_to_date && !has_fetched_;
    }

    // The others notice it, too. One after another stands for election, so that no two of them split the votes.
    void on_leader_refuses(const Context& context, Now now) override {
        std::int64_t delay_ms = first_stand_ms;
        for (const NodeId id : context.voters().ids())
            if (id < context.self().id && id != leader_.id) delay_ms += next_stand_ms;
        deadline_ = std::min(deadline_, now.monotonic + delay_ms);
        if (loss_ == Loss::silent) loss_ = Loss::refuses;
        has_fetched_ = false;
    }

    void on_leader_resigned(std::int64_t delay_ms, Now now) override {
        deadline_ = now.monotonic + delay_ms;
        loss_ = Loss::resigned;
        has_fetched_ = false;  // another voter may ask first
    }

 private:
    /// The reason to report if the leader is given up. `unseen`: it has not responded in this role, so the loss is old.
    enum class Loss : std::uint8_t { unseen, silent, refuses, resigned };

    void report_loss(Context& context) const {
        if (loss_ == Loss::unseen) return;
        std::string reason = fmt::format("has not responded for {} ms", context.timing().fetch_timeout_ms);
        if (loss_ == Loss::refuses) reason = "refuses connections";
        if (loss_ == Loss::resigned) reason = "has resigned";
        context.report(loss_ == Loss::resigned ? log::Level::info : log::Level::warn,
                       fmt::format("controller {} asks for an election, because the leader, controller {}, {}",
                                   context.self().id, leader_.id, reason));
    }

    // Any response reports the epoch of its sender.
    void ask_for_epochs(Context& context, Now now) {
        const std::vector<NodeId> unheard = context.unheard_voters();
        if (unheard.empty()) return;
        if (now.monotonic >= next_probe_) {
            next_probe_ = now.monotonic + context.timing().fetch_timeout_ms / 4;
            for (const NodeId id : unheard)
                if (id != leader_.id && context.connections().is_ready(id, now.monotonic))
                    context.ask({.id = id, .endpoints = context.voters().find(id)->endpoints},
                                rpc::fetch_request(context, election_.epoch, no_offset), now);
        }
        context.wake_at(next_probe_);
    }

    void wait_for_leader(const Context& context, Now now) {
        heard_at_ = now.monotonic;
        deadline_ = now.monotonic + context.timing().fetch_timeout_ms;
    }

    void ask(Context& context, Now now) {
        const LocalLog& log = context.log();
        const bool is_synced = log.durable_end() == log.end();
        if (!is_synced && !fetching_) {
            // The sync ends within milliseconds, or the leader hears that this replica lives.
            const MonotonicMs due = heard_at_ + context.timing().fetch_timeout_ms / 4;
            if (now.monotonic < due) return context.wake_at(due);
        }
        // Others may know a new leader. This one is asked again all the same: they may take long to answer, or be dead.
        if (context.connections().is_troubled(leader_.id, now.monotonic) && !std::exchange(asked_others_, true))
            context.ask_anyone(next_fetch(context), now);
        if (context.connections().is_ready(leader_.id, now.monotonic)) {
            asked_others_ = false;
            asked_from_ = log.durable_end();
            was_counted_ = context.may_acknowledge();
            context.ask(leader_, next_request(context, now), now);
        }
        context.wake_at(context.connections().ready_at(leader_.id));
    }

    Request next_request(Context& context, Now now) {
        if (now.monotonic >= update_due_ && context.is_voter()) {
            update_due_ = now.monotonic + context.timing().fetch_timeout_ms;
            if (has_news_of_itself(context)) return update_request(context);
        }
        if (fetching_) return snapshot_request(context);
        return asks_for_end_ ? fetch_beyond_end(context) : next_fetch(context);
    }

    // Moves a fetch to another offset. It then carries no id, because the leader must not count it as progress.
    static Request uncounted(protocol::FetchRequest request, Offset offset, LeaderEpoch last_fetched_epoch) {
        request.replica_state.replica_id = no_node;
        auto& partition = request.topics.front().partitions.front();
        partition.fetch_offset = offset;
        partition.last_fetched_epoch = last_fetched_epoch;
        return request;
    }

    // The leader responds that the logs diverge at its own end.
    Request fetch_beyond_end(const Context& context) const {
        return uncounted(rpc::fetch_request(context, election_.epoch, no_offset),
                         Offset(std::numeric_limits<std::int64_t>::max()), election_.epoch);
    }

    // The first fetch after a start repeats a committed batch, because voters on old volumes may have used the same
    // epochs and offsets for other records.
    Request next_fetch(const Context& context) const {
        // A high watermark in a counted fetch tells the leader that this replica can vote.
        const bool hides = context.recovery() != RecoveryState::none && context.may_acknowledge();
        auto request = rpc::fetch_request(context, election_.epoch, hides ? no_offset : leaders_high_watermark_);
        if (!context.unverified()) return request;
        const Offset offset = context.unverified()->base_offset;
        return uncounted(std::move(request), offset, context.log().epochs().before(offset));
    }

    bool verify(Context& context, const protocol::FetchResponse::PartitionData& response) const {
        if (response.error_code != protocol::ErrorCode::none) return refused(context, response.error_code);
        const BatchMark own = *context.unverified();
        const bool diverges = response.diverging_epoch.epoch >= LeaderEpoch(0);
        // A snapshot leaves nothing to compare.
        if (!diverges && response.snapshot_id.end_offset >= Offset(0)) {
            context.note_verified();
            return true;
        }
        protocol::BatchIterator batches(response.records.view());
        protocol::BatchView batch;
        if (!diverges && !batches.next(batch)) return false;  // it asks again
        if (diverges || batch.base_offset() != own.base_offset || batch.crc() != own.crc)
            return lacks_committed(context, fmt::format("has other records at offset {}", own.base_offset));
        context.note_verified();
        return true;
    }

    // With kraft.version 0 no record tells the leader, so each one is told anew.
    bool has_news_of_itself(const Context& context) const {
        if (context.options().endpoints.empty()) return false;
        if (context.log().control().kraft_version() == 0) return !has_told_leader_;
        return *context.voters().find(context.self().id) != context.own_voter();
    }

    Request update_request(const Context& context) const {
        auto request = rpc::request_of<protocol::UpdateRaftVoterRequest>(context);
        const Voter self = context.own_voter();
        request.current_leader_epoch = election_.epoch;
        request.voter_id = self.key.id;
        request.voter_directory_id = self.key.directory_id;
        using Listener = std::remove_cvref_t<decltype(request.listeners.front())>;
        request.listeners = rpc::listeners_of<Listener>(self.endpoints);
        request.kraft_version_feature = {self.min_kraft_version, self.max_kraft_version};
        return request;
    }

    Request snapshot_request(const Context& context) const {
        auto request = rpc::request_of<protocol::FetchSnapshotRequest>(context);
        request.replica_id = context.self().id;
        request.max_bytes = context.options().fetch_snapshot_max_bytes;
        auto& partition = rpc::add_partition(request);
        partition.current_leader_epoch = election_.epoch;
        partition.snapshot_id = {fetching_->id.end_offset, fetching_->id.epoch};
        partition.position = fetching_->position;
        partition.replica_directory_id = context.self().directory_id;
        return request;
    }

    /// False: the leader's answer makes no sense.
    bool take(Context& context, const protocol::FetchResponse::PartitionData& answer) {
        LocalLog& log = context.log();
        if (answer.error_code != protocol::ErrorCode::none) return refused(context, answer.error_code);
        if (std::exchange(asks_for_end_, false) && answer.diverging_epoch.epoch == election_.epoch) {
            recovery_target_ = answer.diverging_epoch.end_offset;
            return true;
        }
        if (answer.diverging_epoch.epoch >= LeaderEpoch(0))
            return truncate(context, {answer.diverging_epoch.epoch, answer.diverging_epoch.end_offset});
        const bool was_at_end = asked_from_ == log.end();
        if (answer.snapshot_id.end_offset >= Offset(0)) {
            if (was_at_end) return begin_snapshot(context, {answer.snapshot_id.end_offset, answer.snapshot_id.epoch});
            return true;
        }
        matching_end_ = std::max(matching_end_, asked_from_);
        bool is_good = true;
        if (was_at_end) {
            is_good = accept(context, log.append_fetched(answer.records.view(), election_.epoch));
            matching_end_ = log.end();
        }
        leaders_high_watermark_ = std::max(leaders_high_watermark_, answer.high_watermark);
        const bool lacks_target = context.recovery() != RecoveryState::none && recovery_target_ == no_offset;
        asks_for_end_ = lacks_target && was_counted_ && answer.high_watermark != no_offset;
        return is_good;
    }

    bool truncate(Context& context, EpochEnd leaders) const {
        LocalLog& log = context.log();
        const Offset end = log.find_divergence(leaders);
        if (end >= log.end()) {
            context.warn(fmt::format("leader {} asks for a truncation to offset {} of a log that ends at {}",
                                     leader_.id, end, log.end()));
            return false;
        }
        if (end < log.committed_end()) return lacks_committed(context, fmt::format("diverges at offset {}", end));
        context.report(log::Level::info,
                       fmt::format("the metadata log is truncated from offset {} to {}, because the leader, controller "
                                   "{}, does not have these uncommitted records",
                                   log.end(), end, leader_.id));
        log.truncate(end);
        return true;
    }

    bool lacks_committed(Context& context, std::string_view evidence) const {
        context.report_conflict(fmt::format(
            "controller {} leads epoch {} without committed metadata: its log {}, but this node has committed up to {}",
            leader_.id, election_.epoch, evidence, context.log().committed_end()));
        return false;
    }

    bool begin_snapshot(Context& context, SnapshotId id) {
        const LocalLog& log = context.log();
        if (id.epoch < LeaderEpoch(0) || id.end_offset == Offset(0)) {
            context.warn(fmt::format("leader {} offers a snapshot that ends at {} with epoch {}", leader_.id,
                                     id.end_offset, id.epoch));
            return false;
        }
        if (id.end_offset <= log.committed_end() || id.epoch < log.epochs().before(log.committed_end()))
            return lacks_committed(
                context, fmt::format("has another history up to offset {} of epoch {}", id.end_offset, id.epoch));
        fetching_ = {.id = id};
        return true;
    }

    bool take(Context& context, const protocol::FetchSnapshotResponse::PartitionSnapshot& answer) {
        const SnapshotId id{answer.snapshot_id.end_offset, answer.snapshot_id.epoch};
        if (answer.error_code == protocol::ErrorCode::snapshot_not_found) {
            fetching_.reset();  // the leader has a newer one
            return true;
        }
        if (answer.error_code != protocol::ErrorCode::none) return refused(context, answer.error_code);
        const auto size = static_cast<std::int64_t>(answer.unaligned_records.size_bytes());
        const std::int64_t end = answer.position + size;
        if (!fetching_ || id != fetching_->id || answer.position != fetching_->position || size == 0 ||
            end > answer.size) {
            context.warn(fmt::format("leader {} sends bytes {} to {} of {} of snapshot {}-{}, which do not follow",
                                     leader_.id, answer.position, end, answer.size, id.end_offset, id.epoch));
            fetching_.reset();
            return false;
        }
        const ByteView bytes = answer.unaligned_records.view();
        fetching_->position = end;
        const bool is_last = end == answer.size;
        context.add_piece(
            {.id = id, .position = answer.position, .bytes = Bytes(bytes.begin(), bytes.end()), .last = is_last});
        if (is_last) {
            fetching_.reset();
            context.set_installing(id);
        }
        return true;
    }

    bool accept(Context& context, const Result<>& outcome) const {
        if (!outcome) context.warn(fmt::format("leader {} sends {}", leader_.id, outcome.error().message));
        return outcome.has_value();
    }

    bool refused(Context& context, protocol::ErrorCode error) const {
        context.warn(fmt::format("leader {} refuses to send the log: {}", leader_.id, error));
        return false;
    }

    struct Fetching {
        SnapshotId id;
        std::int64_t position = 0;
    };

    ElectionState election_;
    Member leader_;
    MonotonicMs heard_at_{0};    ///< from the leader
    MonotonicMs deadline_{0};    ///< without news from the leader by then it stands for election
    MonotonicMs update_due_{0};  ///< when to look whether the leader knows this voter as it is
    bool has_told_leader_ = false;
    bool has_fetched_ = false;
    Loss loss_ = Loss::unseen;

    MonotonicMs next_probe_{0};
    bool was_counted_ = false;  ///< the last request carried this replica's id
    /// The end of the leader's log when this replica asked for it. The high watermark is not enough: a fetch from
    /// before a loss can reach the leader late, and make it commit any record that it had sent by then.
    Offset recovery_target_ = no_offset;
    bool asks_for_end_ = false;  ///< the next fetch is for recovery_target_

    Offset asked_from_ = no_offset;
    bool asked_others_ = false;

    std::optional<Fetching> fetching_;
    Offset matching_end_{0};  ///< up to here the log is known to be the leader's
    Offset leaders_high_watermark_ = no_offset;
};

}  // namespace

RolePtr follower(const ElectionState& election, Member leader) {
    return std::make_unique<Follower>(election, std::move(leader));
}

}  // namespace moldau::raft
