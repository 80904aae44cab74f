// ShareGroupHeartbeat: who is a member, and which partitions it has.

#include <algorithm>

#include "../group_settings.h"
#include "../metadata_hash.h"
#include "share_protocol.h"
#include "share_records.h"

namespace moldau::coordinator::share_group {
namespace {

using protocol::ErrorCode;
using protocol::ShareGroupHeartbeatRequest;
using protocol::Text;

constexpr std::int32_t joining_epoch = 0;
constexpr std::int32_t leaving_epoch = -1;
/// A member that waits for partitions asks again soon.
constexpr std::int32_t waiting_interval_ms = 500;

ShareHeartbeat refused(ErrorCode error, std::string_view message) {
    return {.response = {.error_code = error, .error_message = protocol::error_text(message)}};
}

/// Returns why the request is invalid, or an empty text.
std::string_view find_fault(const ShareGroupHeartbeatRequest& request) {
    if (request.member_id.empty()) return "MemberId can't be empty.";
    if (request.group_id.empty()) return "GroupId can't be empty.";
    if (request.rack_id && request.rack_id->empty()) return "RackId can't be empty.";
    if (request.member_epoch < leaving_epoch) return "MemberEpoch is invalid.";
    const bool has_topics = request.subscribed_topic_names && !request.subscribed_topic_names->empty();
    return request.member_epoch == joining_epoch && !has_topics ? "SubscribedTopicNames is needed to join." : "";
}

ShareSubscription updated(ShareSubscription subscription, const ShareGroupHeartbeatRequest& request,
                          const Caller& caller) {
    if (request.rack_id) subscription.rack_id = request.rack_id->str();
    subscription.client_id = caller.client_id;
    subscription.client_host = fmt::format("/{}", caller.host);
    if (request.subscribed_topic_names) {
        const std::set<std::string_view> names(request.subscribed_topic_names->begin(),
                                               request.subscribed_topic_names->end());
        subscription.topics.assign(names.begin(), names.end());
    }
    return subscription;
}

/// The topic names of each member, as they are after this turn.
using Subscriptions = std::map<std::string_view, const std::vector<std::string>*>;

Subscriptions subscriptions_of(const ShareGroup& group) {
    Subscriptions subscriptions;
    for (const auto& [id, member] : group.members()) subscriptions.emplace(id, &member.subscription.topics);
    return subscriptions;
}

std::set<std::string_view> topics_of(const Subscriptions& subscriptions) {
    std::set<std::string_view> names;
    for (const auto& [id, topics] : subscriptions) names.insert(topics->begin(), topics->end());
    return names;
}

std::set<TopicId> ids_of(const metadata::Image& image, const std::vector<std::string>& names) {
    std::set<TopicId> ids;
    for (const std::string_view name : names)
        if (const metadata::TopicPtr topic = image.find_topic(name)) ids.insert(topic->id);
    return ids;
}

SharedPartitions find_assignable(const metadata::Image& image, const ShareGroup& group,
                                 const std::set<std::string_view>& names) {
    SharedPartitions partitions;
    for (const auto& [id, initialized] : group.state_partitions().initialized)
        if (const metadata::TopicPtr topic = image.find_topic(id); topic != nullptr && names.contains(topic->name))
            for (const PartitionIndex index : initialized.partitions) partitions.emplace(id, index);
    return partitions;
}

/// One heartbeat of a member that joins or stays.
class Heartbeat {
 public:
    Heartbeat(Turn& turn, const ShareGroup& group, const ShareGroupHeartbeatRequest& request)
        : turn_(turn),
          image_(*turn.context.image),
          group_(group),
          request_(request),
          settings_(image_, request.group_id),
          target_epoch_(group.target_epoch()) {
        if (const auto found = group.targets().find(request.member_id.view()); found != group.targets().end())
            target_ = found->second;
    }

    ShareHeartbeat run(const ShareMember& before, const Caller& caller) {
        const ShareSubscription subscription = updated(before.subscription, request_, caller);
        if (subscription != before.subscription)
            turn_.out.records.push_back(subscription_record(request_.group_id, request_.member_id, subscription));
        Subscriptions subscriptions = subscriptions_of(group_);
        subscriptions[request_.member_id] = &subscription.topics;
        ShareHeartbeat result{
            .response = {},
            .initialization = update_group(subscriptions, subscription.topics != before.subscription.topics)};

        // The target may be older than the subscription.
        const std::set<TopicId> subscribed = ids_of(image_, subscription.topics);
        std::erase_if(target_, [&subscribed](const auto& each) { return !subscribed.contains(each.first); });
        const ShareProgress& progress = before.progress;
        if (progress.epoch != target_epoch_ || progress.assigned != target_) {
            const std::int32_t previous = progress.epoch == target_epoch_ ? progress.previous_epoch : progress.epoch;
            turn_.out.records.push_back(
                progress_record(request_.group_id, request_.member_id, {target_epoch_, previous, target_}));
        }
        restart_session(turn_, request_.group_id, request_.member_id);

        auto& response = result.response;
        response.member_id = request_.member_id.owned();
        response.member_epoch = target_epoch_;
        response.heartbeat_interval_ms =
            settings_.number("share.heartbeat.interval.ms", turn_.options.share.heartbeat_interval);
        if (is_waiting_) response.heartbeat_interval_ms = std::min(response.heartbeat_interval_ms, waiting_interval_ms);
        // A member with another epoch has not seen the last response.
        if (request_.subscribed_topic_names || request_.member_epoch != progress.epoch || progress.assigned != target_)
            append_partitions(target_, response.assignment.emplace().topic_partitions);
        return result;
    }

 private:
    /// Raises the group epoch if members, topics or initialized partitions have changed, and assigns if it is time.
    ShareWork update_group(const Subscriptions& subscriptions, bool has_new_topics) {
        const std::set<std::string_view> names = topics_of(subscriptions);
        const std::uint64_t hash = hash_of_topics(image_, names);
        const SharedPartitions assignable = find_assignable(image_, group_, names);
        SharedPartitions targeted;
        for (const auto& [id, target] : group_.targets()) targeted.insert(target.begin(), target.end());
        ShareTopics uninitialized = find_uninitialized(turn_, request_.group_id, group_, names);

        std::int32_t epoch = group_.epoch();
        const bool is_target_outdated = target_epoch_ == epoch && targeted != assignable;
        if (has_new_topics || hash != group_.metadata_hash() || is_target_outdated || !uninitialized.empty())
            turn_.out.records.push_back(epoch_record(request_.group_id, ++epoch, hash));
        if (target_epoch_ < epoch && (targeted.empty() || has_assignment_interval_passed()))
            assign(subscriptions, assignable, epoch);
        const auto is_subscribed = [&names](const auto& each) { return names.contains(each.second.name); };
        is_waiting_ = target_epoch_ < epoch || !uninitialized.empty() ||
                      std::ranges::any_of(group_.state_partitions().initializing, is_subscribed);
        if (uninitialized.empty()) return {};
        return begin_initialization(turn_, request_.group_id, group_, std::move(uninitialized), epoch);
    }

    bool has_assignment_interval_passed() const {
        const ShareGroupOptions& options = turn_.options.share;
        const IntervalOptions broker = with_dynamic_default(options.assignment_interval, image_, options.broker,
                                                            "group.share.assignment.interval.ms");
        const std::int64_t age_ms = turn_.context.wall_time - group_.assigned_at();
        return age_ms < 0 || age_ms >= settings_.number("share.assignment.interval.ms", broker);
    }

    void assign(const Subscriptions& subscriptions, const SharedPartitions& assignable, std::int32_t epoch) {
        ShareSubscribers subscribers;
        for (const auto& [id, topics] : subscriptions) subscribers[id] = ids_of(image_, *topics);
        for (const auto& [id, target] : assign_simple(subscribers, assignable, group_.targets())) {
            const auto before = group_.targets().find(id);
            if (before == group_.targets().end() || before->second != target)
                turn_.out.records.push_back(target_record(request_.group_id, id, target));
            if (request_.member_id == id) target_ = target;
        }
        turn_.out.records.push_back(target_epoch_record(request_.group_id, epoch, turn_.context.wall_time));
        target_epoch_ = epoch;
    }

    Turn& turn_;
    const metadata::Image& image_;
    const ShareGroup& group_;
    const ShareGroupHeartbeatRequest& request_;
    const GroupSettings settings_;
    std::int32_t target_epoch_;
    SharedPartitions target_;  ///< of this member
    bool is_waiting_ = false;
};

}  // namespace

ShareHeartbeat heartbeat(Turn& turn, const Group* group, const ShareGroupHeartbeatRequest& request,
                         const Caller& caller) {
    if (const std::string_view fault = find_fault(request); !fault.empty())
        return refused(ErrorCode::invalid_request, fault);
    const bool joins = request.member_epoch == joining_epoch;
    if (group == nullptr ? !joins : !group->is(GroupType::share))
        return refused(ErrorCode::group_id_not_found, fmt::format("Share group {} not found.", request.group_id));
    const ShareGroup new_group;
    const ShareGroup& share = group == nullptr ? new_group : *group->as<ShareGroup>();

    const auto member = share.members().find(request.member_id.view());
    if (member == share.members().end()) {
        if (!joins)
            return refused(ErrorCode::unknown_member_id,
                           fmt::format("{} is not a member of the group.", request.member_id));
        if (std::ssize(share.members()) >= turn.options.share.max_size)
            return refused(ErrorCode::group_max_size_reached,
                           fmt::format("The group has group.share.max.size={} members.", turn.options.share.max_size));
        turn.out.note("share group {}: member {} at {} joins", request.group_id, request.member_id, caller.host);
        return Heartbeat(turn, share, request).run({}, caller);
    }
    if (request.member_epoch == leaving_epoch) {
        turn.out.note("share group {}: member {} leaves", request.group_id, request.member_id);
        remove_member(turn, request.group_id, share, request.member_id);
        return {.response = {.member_id = request.member_id.owned(), .member_epoch = leaving_epoch}};
    }
    const ShareProgress& progress = member->second.progress;
    if (!joins && request.member_epoch != progress.epoch && request.member_epoch != progress.previous_epoch)
        return refused(
            ErrorCode::fenced_member_epoch,
            fmt::format("The member's epoch is {}, not {}. It must join again.", progress.epoch, request.member_epoch));
    return Heartbeat(turn, share, request).run(member->second, caller);
}

void remove_member(Turn& turn, std::string_view group_id, const ShareGroup& group, std::string_view member_id) {
    add_member_tombstones(group_id, member_id, turn.out.records);
    turn.timers.cancel(session_key(group_id, member_id));
    Subscriptions rest = subscriptions_of(group);
    rest.erase(member_id);
    turn.out.records.push_back(
        epoch_record(group_id, group.epoch() + 1, hash_of_topics(*turn.context.image, topics_of(rest))));
    if (rest.empty()) turn.out.records.push_back(target_epoch_record(group_id, group.epoch() + 1, Timestamp(0)));
}

void restart_session(Turn& turn, std::string_view group_id, std::string_view member_id) {
    const GroupSettings settings(*turn.context.image, group_id);
    turn.set_timer(session_key(group_id, member_id),
                   settings.number("share.session.timeout.ms", turn.options.share.session_timeout));
}

DescribedShareGroup describe(const metadata::Image& image, std::string_view group_id, const ShareGroup& group) {
    DescribedShareGroup described{.group_id = Text(std::string(group_id)),
                                  .group_state = Text::borrow(group.state_name()),
                                  .group_epoch = group.epoch(),
                                  .assignment_epoch = group.target_epoch(),
                                  .assignor_name = "simple"};
    for (const auto& [id, member] : group.members()) {
        auto& entry = described.members.emplace_back();
        entry.member_id = Text(id);
        if (member.subscription.rack_id) entry.rack_id = Text(*member.subscription.rack_id);
        entry.member_epoch = member.progress.epoch;
        entry.client_id = Text(member.subscription.client_id);
        entry.client_host = Text(member.subscription.client_host);
        entry.subscribed_topic_names.assign(member.subscription.topics.begin(), member.subscription.topics.end());
        auto& topics = entry.assignment.topic_partitions;
        append_partitions(member.progress.assigned, topics);
        std::erase_if(topics, [&image](const auto& topic) { return image.find_topic(topic.topic_id) == nullptr; });
        for (auto& topic : topics) topic.topic_name = Text(image.find_topic(topic.topic_id)->name);
    }
    return described;
}

}  // namespace moldau::coordinator::share_group
