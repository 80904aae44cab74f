// A member of a consumer group (KIP-848), as clients of Apache Kafka are: it tells in heartbeats what it owns, and
// learns there what it is given and has to give up. Some are killed, leave, fall silent, or give up partitions too
// late. Each commit raises a partition's offset by one, from the last committed offset on.

#include <fmt/format.h>

#include <moldau/protocol/messages/consumer_group_describe.h>
#include <moldau/protocol/messages/consumer_group_heartbeat.h>
#include <moldau/protocol/messages/offset_commit.h>
#include <moldau/protocol/messages/offset_fetch.h>

#include "clients.h"
#include "coordinator_client.h"
#include "streams_dialect.h"

namespace moldau::sim {
namespace {

using protocol::ConsumerGroupHeartbeatRequest;
using protocol::ConsumerGroupHeartbeatResponse;
using protocol::ErrorCode;
using protocol::Text;
using runtime::Task;
using std::chrono::milliseconds;

constexpr std::int32_t joining_epoch = 0;
constexpr std::int32_t leaving_epoch = -1;
constexpr std::int32_t static_leaving_epoch = -2;

bool is_about_membership(ErrorCode error) {
    return error == ErrorCode::unknown_member_id || error == ErrorCode::fenced_member_epoch ||
           error == ErrorCode::stale_member_epoch || error == ErrorCode::fenced_instance_id ||
           error == ErrorCode::group_id_not_found;
}

class ConsumerMember {
 public:
    ConsumerMember(Workload& workload, const runtime::World& world, ConsumerMemberPlan plan, const std::string& name)
        : client_(workload, world, name, plan.group, plan.topic),
          plan_(std::move(plan)),
          offsets_(workload.groups[plan_.group]),
          ownership_(workload.ownerships[plan_.group]) {}

    /// One process after the other, until the workload converges and the group has come to rest.
    Task<> run() {
        while (!ownership_.is_settled()) {
            begin();
            const bool was_killed = !co_await live();
            if (was_killed || session_.random().coin()) {
                ownership_.killed(identity());
                count("a consumer group's member was killed");
            } else {
                co_await leave();
            }
            co_await session_.pause(milliseconds(0), plan_.session_timeout);
        }
    }

 private:
    void count(std::string_view what) { session_.workload().simulation.count(what); }
    void check(std::string broken) {
        if (!broken.empty()) session_.model().broken(fmt::format("group {}: {}", plan_.group, broken));
    }
    bool converges() const { return session_.workload().converging; }
    /// A static member that comes again has the place of its former self.
    const std::string& identity() const { return plan_.instance ? *plan_.instance : id_; }

    /// Starts as a new process, which has an id of its own.
    void begin() {
        const std::uint64_t high = session_.random().next();
        id_ = Uuid::from_halves(high, session_.random().next()).to_string();
        epoch_ = joining_epoch;
        highest_epoch_ = 0;
        abandoned_joins_ = 0;
        asked_since_.reset();
        certain_until_ = {};
        forget_partitions();
    }
    void forget_partitions() {
        assigned_.clear();
        owned_.clear();
        next_.clear();
        gives_up_at_.reset();
    }

    /// Returns false if it is killed.
    Task<bool> live() {
        const std::uint64_t steps = session_.random().between(5, 60);
        bool was_silent = false;
        for (std::uint64_t i = 0; (converges() || i < steps) && !ownership_.is_settled(); ++i) {
            co_await client_.find();
            // After a long pause a process first goes on with what it was about to do.
            if (!was_silent || session_.random().coin()) co_await beat();
            if (epoch_ != joining_epoch) {
                co_await learn_offsets();
                if (session_.random().coin())
                    if (!co_await commit()) co_return false;
                if (converges() || session_.random().chance(100)) co_await look_at_group();
            }
            was_silent = !converges() && session_.random().chance(20);
            const auto longest = was_silent ? 3 * plan_.session_timeout : interval_;
            co_await session_.pause(milliseconds(1), longest);
        }
        co_return true;
    }

    /// Whether no coordinator can have removed it: the group changed its state a short while ago, and the same
    /// coordinator has answered everything since.
    bool is_certain() const { return session_now() < certain_until_ && certain_since_ == client_.times_lost(); }
    TimePoint session_now() const { return session_.world().shard(0).now(); }

    // Heartbeats

    /// Sends the heartbeat in the protocol of the plan.
    Task<std::optional<ConsumerGroupHeartbeatResponse>> send(ConsumerGroupHeartbeatRequest request,
                                                             std::string_view what,
                                                             std::initializer_list<ErrorCode> bearable) {
        if (!plan_.is_streams_member)
            co_return co_await client_.ask(
                std::move(request), what,
                +[](const ConsumerGroupHeartbeatResponse& response) { return response.error_code; }, bearable);
        const auto answer = co_await client_.ask(
            as_streams(request, plan_), what,
            +[](const protocol::StreamsGroupHeartbeatResponse& response) { return response.error_code; }, bearable);
        if (!answer) co_return std::nullopt;
        if (answer->active_tasks && !answer->active_tasks->empty()) count("a streams group's member was given tasks");
        co_return as_consumer(*answer, session_.topic_id());
    }

    Task<> beat() {
        give_up_partitions();
        ConsumerGroupHeartbeatRequest request = next_heartbeat();
        if (request.topic_partitions) ownership_.keeps(identity(), owned_);
        if (!asked_since_) asked_since_ = session_now();
        const auto answer =
            co_await send(std::move(request), "consumer group heartbeat",
                          {ErrorCode::unknown_member_id, ErrorCode::fenced_member_epoch, ErrorCode::group_id_not_found,
                           ErrorCode::unreleased_instance_id, ErrorCode::fenced_instance_id});
        const ErrorCode error = answer ? answer->error_code : ErrorCode::network_exception;
        tells_all_ = error != ErrorCode::none;
        if (!answer && epoch_ == joining_epoch) ++abandoned_joins_;
        if (error == ErrorCode::none) {
            take(*answer);
        } else if (is_about_membership(error)) {
            join_again(error);
        } else if (error == ErrorCode::unreleased_instance_id) {
            asked_since_.reset();
        }
    }

    ConsumerGroupHeartbeatRequest next_heartbeat() {
        ConsumerGroupHeartbeatRequest request;
        request.group_id = Text(plan_.group);
        request.member_id = Text(id_);
        request.member_epoch = epoch_;
        if (plan_.instance) request.instance_id = Text(*plan_.instance);
        if (epoch_ == joining_epoch) joins_lasting_group_ = offsets_.lasts();
        tells_all_ |= epoch_ == joining_epoch || session_.random().chance(50);
        if (tells_all_) {
            request.rebalance_timeout_ms = static_cast<std::int32_t>(plan_.rebalance_timeout.count());
            if (plan_.uses_expression) {
                request.subscribed_topic_regex = Text(plan_.topic + ".*");
            } else {
                request.subscribed_topic_names.emplace().emplace_back(plan_.topic);
            }
        }
        if (tells_all_ || tells_owned_) {
            auto& told = request.topic_partitions.emplace();
            if (!owned_.empty()) {
                auto& topic = told.emplace_back();
                topic.topic_id = session_.topic_id();
                for (const std::int32_t partition : owned_) topic.partitions.emplace_back(partition);
            }
        }
        tells_owned_ = false;
        return request;
    }

    /// Partitions that are no longer assigned, once their work is done.
    void give_up_partitions() {
        if (!gives_up_at_ || session_now() < *gives_up_at_) return;
        gives_up_at_.reset();
        std::erase_if(owned_, [this](std::int32_t partition) { return !assigned_.contains(partition); });
        tells_owned_ = true;
    }

    void join_again(ErrorCode error) {
        // A join that arrives after it was given up can advance the epoch without the member's knowledge.
        if (error == ErrorCode::fenced_member_epoch && abandoned_joins_ > 0) {
            --abandoned_joins_;
            certain_until_ = {};
        }
        if (is_certain())
            check(fmt::format("{} is told {} before its time was over", identity(), protocol::name_of(error)));
        count("a consumer group's member was left behind");
        epoch_ = joining_epoch;
        forget_partitions();
    }

    void take(const ConsumerGroupHeartbeatResponse& answer) {
        const TimePoint asked = *std::exchange(asked_since_, std::nullopt);
        const bool joins = epoch_ == joining_epoch;
        if (joins) joined_at_ = client_.times_lost();
        interval_ = milliseconds(answer.heartbeat_interval_ms);
        std::set<std::int32_t> assigned = assigned_;
        if (answer.assignment) assigned = partitions_of(answer.assignment->topic_partitions);
        // The coordinator has written something: it was none that others had replaced.
        const bool has_changed = answer.member_epoch > highest_epoch_ ||
                                 (!joins && assigned != assigned_ && joined_at_ == client_.times_lost());
        const TimePoint may_be_removed_at = asked + std::min(plan_.session_timeout, plan_.rebalance_timeout);
        if (has_changed) {
            certain_until_ = may_be_removed_at;
            certain_since_ = client_.times_lost();
        }
        highest_epoch_ = std::max(highest_epoch_, answer.member_epoch);
        epoch_ = answer.member_epoch;
        assigned_ = std::move(assigned);
        // An answer waits for replicas. After one that came too late, the next heartbeat tells whether it is a member.
        if (session_now() < may_be_removed_at)
            check(ownership_.told(identity(), {epoch_, assigned_, certain_until_}, session_now()));
        for (const std::int32_t partition : assigned_) {
            if (joins_lasting_group_) check(offsets_.assigned({epoch_, ""}, partition, identity()));
            if (!owned_.insert(partition).second) continue;
            next_.erase(partition);
            tells_owned_ = true;
        }
        const bool has_too_many = owned_.size() > assigned_.size();
        if (has_too_many && !gives_up_at_) gives_up_at_ = session_now() + draw_time_to_give_up();
        if (has_too_many || tells_owned_) interval_ = std::min<Duration>(interval_, milliseconds(50));
    }

    Duration draw_time_to_give_up() {
        const bool is_late = !converges() && session_.random().chance(50);
        return is_late ? plan_.rebalance_timeout * 2 : session_.random().duration(milliseconds(0), milliseconds(300));
    }

    template <class Topics>
    std::set<std::int32_t> partitions_of(const Topics& topics) {
        std::set<std::int32_t> partitions;
        for (const auto& topic : topics) {
            if (topic.topic_id != session_.topic_id())
                check(fmt::format("{} is given a topic to which it does not subscribe", identity()));
            for (const PartitionIndex partition : topic.partitions) partitions.insert(partition.value());
        }
        return partitions;
    }

    Task<> leave() {
        ConsumerGroupHeartbeatRequest request;
        request.group_id = Text(plan_.group);
        request.member_id = Text(id_);
        request.member_epoch = leaving_epoch;
        if (plan_.instance) {
            request.instance_id = Text(*plan_.instance);
            if (session_.random().coin()) request.member_epoch = static_leaving_epoch;
        }
        ownership_.left(identity());
        co_await send(std::move(request), "leave consumer group",
                      {ErrorCode::unknown_member_id, ErrorCode::group_id_not_found, ErrorCode::fenced_instance_id});
    }

    // Offsets

    /// How far the partitions have come that it was given.
    Task<> learn_offsets() {
        protocol::OffsetFetchRequest request;
        auto& group = request.groups.emplace_back();
        group.group_id = Text(plan_.group);
        group.member_id = Text(id_);
        group.member_epoch = epoch_;
        auto& topic = group.topics.emplace().emplace_back();
        topic.name = Text(plan_.topic);
        topic.topic_id = session_.topic_id();
        std::map<std::int32_t, std::int64_t> floors;
        for (const std::int32_t partition : assigned_) {
            if (next_.contains(partition)) continue;
            topic.partition_indexes.emplace_back(partition);
            floors.emplace(partition, offsets_.floor(partition));
        }
        if (floors.empty()) co_return;
        const bool is_owner = is_certain();
        const auto answer = co_await client_.ask(
            std::move(request), "fetch offsets of a member",
            +[](const protocol::OffsetFetchResponse& response) { return response.groups.front().error_code; },
            {ErrorCode::unknown_member_id, ErrorCode::stale_member_epoch});
        if (!answer || !is_accepted(answer->groups.front().error_code)) co_return;
        for (const auto& told : answer->groups.front().topics)
            for (const auto& part : told.partitions) {
                const std::int32_t partition = part.partition_index.value();
                const std::int64_t offset = part.committed_offset.value();
                if (part.error_code != ErrorCode::none)
                    check(fmt::format("the offset of partition {} is told with {}", partition,
                                      protocol::name_of(part.error_code)));
                // A coordinator that others have replaced does not know what they were told.
                if (!is_owner && offset < floors.at(partition)) continue;
                check(offsets_.fetched(partition, offset, floors.at(partition)));
                next_[partition] = offset + 1;
            }
    }

    /// False if no answer comes. The request may arrive after the next commit, unless that is another member's.
    Task<bool> commit() {
        protocol::OffsetCommitRequest request;
        request.group_id = Text(plan_.group);
        request.member_id = Text(id_);
        request.generation_id_or_member_epoch = epoch_;
        if (plan_.instance) request.group_instance_id = Text(*plan_.instance);
        auto& topic = request.topics.emplace_back();
        topic.name = Text(plan_.topic);
        topic.topic_id = session_.topic_id();
        for (const auto& [partition, offset] : next_) {
            if (!owned_.contains(partition) || session_.random().coin()) continue;
            auto& part = topic.partitions.emplace_back();
            part.partition_index = PartitionIndex(partition);
            part.committed_offset = Offset(offset);
            offsets_.attempted(partition, offset);
        }
        if (topic.partitions.empty()) co_return true;
        const auto answer = co_await client_.ask(
            std::move(request), "commit of a member",
            +[](const protocol::OffsetCommitResponse& response) {
                return response.topics.front().partitions.front().error_code;
            },
            {ErrorCode::unknown_member_id, ErrorCode::stale_member_epoch, ErrorCode::group_id_not_found});
        if (!answer) co_return false;
        for (const auto& part : answer->topics.front().partitions) {
            if (!is_accepted(part.error_code)) break;
            std::int64_t& next = next_.at(part.partition_index.value());
            offsets_.acknowledged(part.partition_index.value(), next++);
        }
        co_return true;
    }

    bool is_accepted(ErrorCode error) {
        if (is_about_membership(error) && is_certain())
            check(fmt::format("{} may not use its offsets in epoch {}: {}", identity(), epoch_,
                              protocol::name_of(error)));
        return error == ErrorCode::none;
    }

    template <class Request>
    Task<std::optional<typename Request::Response>> describe() {
        Request request;
        request.group_ids.emplace_back(plan_.group);
        co_return co_await client_.ask(
            std::move(request), "describe consumer group",
            +[](const typename Request::Response& response) { return response.groups.front().error_code; },
            {ErrorCode::group_id_not_found});
    }

    /// At no time two members have the same partition. The group may come to rest once the workload converges.
    Task<> look_at_group() {
        std::optional<protocol::ConsumerGroupDescribeResponse> answer;
        if (!plan_.is_streams_member) {
            answer = co_await describe<protocol::ConsumerGroupDescribeRequest>();
        } else if (const auto described = co_await describe<protocol::StreamsGroupDescribeRequest>()) {
            answer = as_consumer(*described, session_.topic_id());
        }
        if (!answer || answer->groups.front().error_code != ErrorCode::none) co_return;
        const auto& group = answer->groups.front();
        std::set<std::int32_t> held;
        for (const auto& member : group.members)
            for (const std::int32_t partition : partitions_of(member.assignment.topic_partitions))
                if (!held.insert(partition).second)
                    check(fmt::format("partition {} belongs to {} and to another member in epoch {}", partition,
                                      member.member_id.view(), group.group_epoch));
        if (converges() && group.group_state.view() == "Stable" && ownership_.is_whole(plan_.partitions))
            ownership_.settle();
    }

    CoordinatorClient client_;
    Session& session_ = client_.session();
    const ConsumerMemberPlan plan_;
    GroupModel& offsets_;
    Ownership& ownership_;

    std::string id_;
    std::int32_t epoch_ = joining_epoch;
    std::int32_t highest_epoch_ = 0;   ///< that this id was told
    std::set<std::int32_t> assigned_;  ///< as it was told last
    std::set<std::int32_t> owned_;     ///< assigned, and what it has to give up
    std::optional<TimePoint> gives_up_at_;
    bool tells_all_ = true;    ///< with the next heartbeat: an earlier one may not have arrived
    bool tells_owned_ = true;  ///< it has changed
    Duration interval_ = milliseconds(100);
    std::optional<TimePoint> asked_since_;  ///< the first heartbeat since the last answer

    TimePoint certain_until_{};
    unsigned certain_since_ = 0;  ///< the coordinator then, by CoordinatorClient::times_lost()
    unsigned joined_at_ = 0;      ///< the same
    unsigned abandoned_joins_ = 0;
    bool joins_lasting_group_ = false;
    std::map<std::int32_t, std::int64_t> next_;  ///< to be committed, by partition
};

}  // namespace

Task<> be_consumer_member(Workload& workload, runtime::World world, ConsumerMemberPlan plan, unsigned& done) {
    ConsumerMember member(workload, world, plan, fmt::format("consumer member{}", plan.id));
    co_await member.run();
    ++done;
}

}  // namespace moldau::sim
