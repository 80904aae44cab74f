// Groups as monitoring sees them: their offsets, the members that read them, and their rebalances.

#include <algorithm>

#include <moldau/base/utf8.h>

#include "consumer/consumer_group.h"
#include "consumer/embedded_protocol.h"
#include "machine_state.h"
#include "streams/streams_group.h"

namespace moldau::coordinator {
namespace {

constexpr std::size_t max_departed_hosts = 16;
constexpr std::int64_t departure_memory_ms = 3'600'000;
/// The threads of one process leave together, and count once.
constexpr std::int64_t one_departure_ms = 1000;

constexpr std::size_t max_client_text_bytes = 255;

GroupClient group_client(std::string_view client_id, std::string_view host) {
    return {std::string(utf8_prefix(client_id, max_client_text_bytes)),
            std::string(host.substr(host.starts_with('/') ? 1 : 0))};
}

/// Adds the members and their partitions to a status that has the offsets.
class ReaderList {
 public:
    ReaderList(GroupStatus& status, const metadata::Image& image) : status_(status), image_(image) {}

    void add_classic(const Group& group) {
        const ClassicGroup& classic = group.classic;
        status_.changed_at = classic.state_since();
        if (!classic.is_of_consumers()) return;
        for (const auto& [id, member] : classic.members()) {
            const bool is_awaited = classic.is(GroupState::preparing_rebalance)
                                        ? !member.joining
                                        : classic.is(GroupState::completing_rebalance) && classic.leads(id);
            add_member(member, is_awaited);
            if (const StoredMember* stored = group.stored_member(id))
                for (const AssignedTopic& topic : consumer::read_assigned_partitions(stored->assignment, image_))
                    for (const PartitionIndex index : topic.partitions)
                        assign(image_.find_topic(topic.topic_id), index);
        }
    }

    void add_consumers(const ConsumerGroup& group) {
        for (const auto& [id, member] : group.members()) {
            add_member(member.subscription, member.progress.state == MemberState::unrevoked_partitions);
            for (const AssignedTopic& topic : held_partitions(member.progress))
                for (const PartitionIndex index : topic.partitions) assign(image_.find_topic(topic.topic_id), index);
        }
    }

    void add_streams(const streams::StreamsGroup& group) {
        if (group.topology() == nullptr) return;
        for (const auto& [id, member] : group.members()) {
            add_member(member.metadata, member.progress.state == streams::TaskState::unrevoked_tasks);
            for (const auto& [name, tasks] : member.progress.assigned[streams::Role::active]) {
                const auto subtopology = group.topology()->by_id().find(name);
                if (subtopology == group.topology()->by_id().end()) continue;
                for (const std::string_view topic : streams::inputs_of(*subtopology->second))
                    for (const auto& [index, epoch] : tasks) assign(image_.find_topic(topic), index);
            }
        }
    }

 private:
    void add_member(const auto& member, bool is_awaited) {
        status_.readers.push_back(group_client(member.client_id, member.client_host));
        if (is_awaited) status_.awaited = status_.readers.back();
    }

    /// To the last member.
    void assign(const metadata::TopicPtr& topic, PartitionIndex index) {
        if (!topic || topic->partitions.find(index) == nullptr) return;
        const auto reader = static_cast<std::int32_t>(status_.readers.size() - 1);
        const auto key_of = [](const GroupStatus::Committed& each) {
            return std::pair(std::string_view(each.topic), each.partition);
        };
        const std::pair key(std::string_view(topic->name), index);
        const auto found = std::ranges::lower_bound(status_.offsets, key, {}, key_of);
        if (found != status_.offsets.end() && key_of(*found) == key) {
            found->reader = reader;
        } else if (uncommitted_.insert(key).second) {
            status_.uncommitted.push_back(
                {.topic = topic->name, .partition = index, .offset = no_offset, .reader = reader});
        }
    }

    GroupStatus& status_;
    const metadata::Image& image_;
    std::set<std::pair<std::string_view, PartitionIndex>> uncommitted_;
};

}  // namespace

void CommitRhythm::add(std::int64_t gap_ms) {
    gaps_ms = {static_cast<std::int32_t>(std::clamp<std::int64_t>(gap_ms, 0, INT32_MAX)), gaps_ms[0], gaps_ms[1]};
}

int CommitRhythm::known_gaps() const {
    return static_cast<int>(std::ranges::count_if(gaps_ms, [](std::int32_t each) { return each >= 0; }));
}

std::int64_t CommitRhythm::usual_gap_ms() const {
    const auto [shorter, longer] = std::minmax(gaps_ms[0], gaps_ms[1]);
    return gaps_ms[2] < 0 ? longer : std::clamp(gaps_ms[2], shorter, longer);
}

void replace_offset(CommittedOffset& present, CommittedOffset next) {
    const bool is_known = present.moved_at != no_timestamp;
    next.moved_at = next.committed_at;
    next.rhythm = present.rhythm;
    if (is_known && next.offset > present.offset) next.rhythm.add(next.moved_at - present.moved_at);
    if (is_known && next.offset == present.offset) {
        next.moved_at = present.moved_at;
        next.offsets_per_second = present.offsets_per_second;
    } else if (is_known && next.offset > present.offset && present.offset >= Offset(0) &&
               next.moved_at > present.moved_at && present.moved_at >= Timestamp(0)) {
        next.offsets_per_second = 1000 * static_cast<float>(next.offset - present.offset) /
                                  static_cast<float>(next.moved_at - present.moved_at);
    }
    present = std::move(next);
}

void DepartureLog::add(std::string_view client_id, std::string_view host, std::string_view reason, Timestamp now) {
    Departures entry{group_client(client_id, host), std::string(utf8_prefix(reason, max_client_text_bytes))};
    const auto known =
        std::ranges::find_if(by_host_, [&](const Departures& each) { return each.last.host == entry.last.host; });
    if (known != by_host_.end()) {
        entry.times = known->times;
        by_host_.erase(known);
    }
    if (now - entry.times.front() >= one_departure_ms) {
        std::ranges::rotate(entry.times, entry.times.end() - 1);
        entry.times.front() = now;
    }
    if (by_host_.size() == max_departed_hosts) by_host_.erase(by_host_.begin());
    by_host_.push_back(std::move(entry));
}

void DepartureLog::forget_old(Timestamp now) {
    std::erase_if(by_host_, [now](const Departures& each) { return now - each.times.front() > departure_memory_ms; });
    by_host_.shrink_to_fit();
}

std::vector<GroupStatus> GroupMachine::statuses(std::string_view from, std::size_t most,
                                                const metadata::Image* image) const {
    std::vector<GroupStatus> statuses;
    std::size_t count = 0;
    for (auto at = state_->groups.lower_bound(from); at != state_->groups.end() && count < most; ++at) {
        const auto& [id, group] = *at;
        GroupStatus& status = statuses.emplace_back();
        status.id = id;
        status.state = group.kind().state_name();
        status.members = group.kind().member_count();
        for (const auto& [topic, partitions] : group.offsets)
            for (const auto& [partition, committed] : partitions)
                status.offsets.push_back({topic, partition, committed.offset, committed.moved_at,
                                          committed.offsets_per_second, committed.committed_at, committed.rhythm});
        if (image != nullptr) {
            status.departures = group.kind().departures.by_host();
            if (group.managed) status.changed_at = group.managed->epoch_raised_at;
            ReaderList readers(status, *image);
            if (!group.managed) readers.add_classic(group);
            if (const auto* consumers = group.as<ConsumerGroup>()) readers.add_consumers(*consumers);
            if (const auto* tasks = group.as<streams::StreamsGroup>()) readers.add_streams(*tasks);
        }
        count += 1 + status.offsets.size() + status.uncommitted.size();
    }
    return statuses;
}

}  // namespace moldau::coordinator
