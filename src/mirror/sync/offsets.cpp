// The part of a round that copies the offsets of groups, and the start offsets of share groups.

#include <algorithm>
#include <ranges>
#include <span>

#include <moldau/client/offsets.h>
#include <moldau/protocol/messages/offset_commit.h>
#include <moldau/protocol/messages/offset_fetch.h>
#include <moldau/runtime/all.h>

#include "source_offsets.h"
#include "sync/round.h"

namespace moldau::mirror {

using client::PartitionOffsets;
using client::TopicPartition;
using protocol::ErrorCode;
using runtime::Task;
namespace round_problems = client::round_problems;

namespace {

/// Groups synchronised in parallel, so that their round trips overlap.
constexpr std::size_t groups_at_once = 64;
constexpr std::int16_t last_offsets_by_name = 9;

struct SourceGroup {
    PartitionOffsets offsets;
    std::map<TopicPartition, std::string> metadata{};
    client::TopicPartitionSet unknown{};  ///< the source has responded with an error
};

bool has_members(const client::ListedGroup& group) {
    return !group.state.empty() && group.state != "Empty" && group.state != "Dead";
}

/// The group reads here already, or its name is taken by a group of another kind.
bool is_in_local_use(ErrorCode error) {
    return error == ErrorCode::unknown_member_id || error == ErrorCode::illegal_generation ||
           error == ErrorCode::rebalance_in_progress || error == ErrorCode::stale_member_epoch ||
           error == ErrorCode::group_id_not_found;
}

std::optional<Offset> find_offset(const PartitionOffsets& offsets, const TopicPartition& name) {
    const auto found = offsets.find(name);
    return found == offsets.end() ? std::nullopt : std::optional(found->second);
}

class OffsetRound {
 public:
    OffsetRound(Round& round, LocalGroups& local, OffsetMemory& memory)
        : round_(round),
          local_(local),
          whole_memory_(memory),
          memory_(memory.groups),
          attached_(memory.attached_topics),
          source_groups_(round.source, [](const std::string&) {}) {
        source_groups_.set_patience(std::chrono::seconds(2));
    }

    Task<void> run() {
        for (const auto& [name, topic] : metadata::mirror_topics_of(*round_.image))
            if (topic.resets_groups && find_copy(name) != nullptr && !attached_.contains(name))
                whole_memory_.on_attachment(name);
        std::erase_if(attached_, [this](const std::string& name) {
            const auto topic = round_.overview.topics.find(name);
            return topic == round_.overview.topics.end() || !is_copy(topic->second.state);
        });
        if (const Outcome<> done = co_await synchronize_all(); !done)
            round_.report(round_problems::offsets, "", done.error().message);
        co_await end_resets();
    }

 private:
    Task<Outcome<>> synchronize_all() {
        if (!attached_.empty()) {
            MOLDAU_CO_TRY(own_groups, co_await local_.groups.list({}, {}));
            for (const client::ListedGroup& group : own_groups)
                if (has_members(group)) busy_groups_.insert(group.id);
        }
        MOLDAU_CO_TRY(listed, co_await list_source_groups());
        MOLDAU_CO_TRY(unlisted, co_await find_unlisted_groups(listed));
        for (const std::string& id : unlisted)
            if (!co_await check_unlisted_group(id)) break;
        for (const auto part : std::views::chunk(std::span<const client::ListedGroup>(listed), groups_at_once)) {
            std::vector<Task<Outcome<>>> tasks;
            for (const client::ListedGroup& group : part) tasks.push_back(synchronize(group));
            const std::vector<Outcome<>> outcomes = co_await runtime::all(round_.local.shard(), std::move(tasks));
            for (const auto& [group, outcome] : std::views::zip(part, outcomes))
                if (!outcome) round_.report(round_problems::offsets, group.id, outcome.error().message);
        }
        for (const std::string& topic : incomplete_)
            round_.report(round_problems::incomplete, topic, "the offsets of its groups are not all copied yet");
        co_return Outcome<>();
    }

    /// The metadata names the attached topics until all their groups are reset, so a restart repeats the reset.
    Task<void> end_resets() {
        const bool has_failed =
            std::ranges::count(round_.problems, round_problems::offsets, &client::RoundProblem::kind) > 0;
        std::vector<client::MirrorTopicChange> changes;
        for (const std::string& name : attached_) {
            const client::MirroredTopic& topic = round_.overview.topics.at(name);
            const bool is_copying = find_copy(name) != nullptr && topic.lag_records().has_value();
            if (has_failed || !is_copying || unreset_.contains(name) || groups_in_use_.contains(name)) continue;
            changes.push_back({name, topic.state, {}, 0, topic.epoch_sum});
            changes.back().settings[std::string(metadata::mirror_keys::resets_groups)] = std::nullopt;
        }
        const auto failures = co_await client::change_mirror_topics(round_.local, changes);
        for (const client::MirrorTopicChange& change : changes)
            if (failures && !failures->contains(change.topic)) attached_.erase(change.topic);
        for (const std::string& name : attached_)
            round_.report(round_problems::resetting, name, "its groups do not all have the source's offsets yet");
        for (const auto& [name, group] : groups_in_use_)
            round_.report(round_problems::in_use, name,
                          fmt::format("group '{}' has members here, so it cannot be set to the source's offsets. Stop "
                                      "them; a static member or a Streams application leaves only after its session "
                                      "timeout. 'moldau mirror alter --exclude-groups' leaves the group out",
                                      group));
    }

    /// Null unless the partition's log agrees with the source's. Otherwise its offsets mean other records.
    const client::MirrorPartition* find_copying(const TopicPartition& name) const {
        const client::MirroredTopic* topic = find_copy(name.topic);
        const client::MirrorPartition* partition = topic == nullptr ? nullptr : topic->find(name.partition);
        return partition != nullptr && partition->phase == protocol::MirrorPhase::copying ? partition : nullptr;
    }

    void note_unknown_offsets(const std::string& topic) {
        incomplete_.insert(topic);
        unreset_.insert(topic);
    }

    /// Null unless the mirror copies that topic now.
    const client::MirroredTopic* find_copy(const std::string& name) const {
        const auto found = round_.overview.topics.find(name);
        const bool is_copied = found != round_.overview.topics.end() && found->second.mirror == round_.mirror &&
                               found->second.state == metadata::MirrorState::mirroring;
        return is_copied ? &found->second : nullptr;
    }

    /// Asks the leaders themselves, because one that the metadata names may not know of it. Passes if the user may not
    /// describe the topic.
    Task<Outcome<>> check_source_coordinators() {
        const std::string name = "__consumer_offsets";
        std::map<TopicPartition, Timestamp> queries;
        if (const client::TopicInfo* topic = round_.source.topic(name))
            for (const auto& [index, partition] : topic->partitions) queries[{name, index}] = client::earliest_offset;
        MOLDAU_CO_TRY(responses, co_await ask_leaders_for_offsets(round_.source, std::move(queries)));
        for (const auto& [partition, response] : responses)
            if (protocol::is_retriable(response.error))
                co_return client::failed(client::FailureKind::other,
                                         "a group coordinator of the source is unavailable");
        co_return Outcome<>();
    }

    /// A list has no group whose coordinator is away, or moves to a broker that was asked already.
    Task<Outcome<std::vector<client::ListedGroup>>> list_source_groups() {
        MOLDAU_CO_TRY(listed, co_await source_groups_.list({}, {}));
        if (needs_all_groups()) {
            MOLDAU_CO_CHECK(co_await check_source_coordinators());
            MOLDAU_CO_TRY(again, co_await source_groups_.list({}, {}));
            std::vector<client::ListedGroup> both;
            std::ranges::set_union(again, listed, std::back_inserter(both), {}, &client::ListedGroup::id,
                                   &client::ListedGroup::id);
            listed = std::move(both);
        }
        std::erase_if(listed, [this](const auto& group) { return !round_.selection.has_group(group.id); });
        co_return listed;
    }

    /// Returns the groups that had offsets in the copies. Before a promotion all local ones count, because the memory
    /// begins empty after a restart.
    Task<Outcome<std::set<std::string>>> find_unlisted_groups(const std::vector<client::ListedGroup>& listed) {
        const auto is_unlisted = [&](const std::string& id) {
            return !std::ranges::binary_search(listed, id, {}, &client::ListedGroup::id);
        };
        std::erase_if(memory_, [this](const auto& each) { return !round_.selection.has_group(each.first); });
        std::set<std::string> unlisted;
        for (const auto& [id, group] : memory_)
            if (is_unlisted(id)) unlisted.insert(id);
        if (!needs_all_groups()) co_return unlisted;
        MOLDAU_CO_TRY(own_groups, co_await local_.groups.list({}, {}));
        for (const client::ListedGroup& group : own_groups) {
            if (!is_unlisted(group.id) || !round_.selection.has_group(group.id)) continue;
            MOLDAU_CO_TRY(offsets, co_await ask_local(group));
            if (std::ranges::any_of(offsets, [this](const auto& each) { return find_copy(each.first.topic); }))
                unlisted.insert(group.id);
        }
        co_return unlisted;
    }

    /// The source also leaves a group out if the user may not describe it. Its offsets here would stay behind
    /// unnoticed, so only the source's word that it has none counts. Returns false if the coordinator is away, because
    /// each further group would wait as long.
    Task<bool> check_unlisted_group(const std::string& id) {
        const Outcome<PartitionOffsets> offsets = co_await source_groups_.committed(id);
        const bool is_denied = !offsets && offsets.error().code == client::FailureKind::denied;
        if (offsets) {
            // The next round tries again.
            static_cast<void>(co_await remove_surplus(id, {*offsets}, false));
            if (offsets->empty() && memory_[id].vanished.empty()) memory_.erase(id);
            for (const auto& [name, offset] : *offsets)
                if (find_copy(name.topic) != nullptr) note_unknown_offsets(name.topic);
        } else if (is_denied || needs_all_groups()) {
            round_.report(round_problems::offsets, id,
                          fmt::format("{}; 'moldau mirror alter --exclude-groups' leaves the group out",
                                      is_denied ? "the mirror's user may not describe it at the source"
                                                : offsets.error().message));
        }
        co_return offsets || is_denied;
    }

    bool is_before_promotion() const { return round_.kind.is_awaited && !round_.kind.is_defining; }
    bool needs_all_groups() const { return is_before_promotion() || !attached_.empty(); }

    Task<Outcome<SourceGroup>> ask_source(const client::ListedGroup& group) {
        if (group.type == "share") {
            MOLDAU_CO_TRY(shared, co_await source_groups_.share_offsets(group.id));
            std::erase_if(shared.starts, [this](const auto& each) { return find_copy(each.first.topic) == nullptr; });
            co_return SourceGroup{std::move(shared.starts)};
        }
        protocol::OffsetFetchRequest request;
        request.group_id = protocol::Text::borrow(group.id);
        request.topics = std::nullopt;
        request.groups.emplace_back().group_id = request.group_id;
        request.groups.back().topics = std::nullopt;
        // Otherwise the last round before a promotion could miss the offsets of a transaction that is just committing.
        request.require_stable = round_.kind.is_awaited;
        const client::CallOptions options{.node = group.coordinator, .max_version = last_offsets_by_name};
        MOLDAU_CO_TRY(answer, co_await round_.source.call(request, options));
        const ErrorCode error = answer->groups.empty() ? answer->error_code : answer->groups.front().error_code;
        if (error != ErrorCode::none && error != ErrorCode::group_id_not_found)
            co_return std::unexpected(client::failure_of(error, "its offsets at the source"));
        co_return answer->groups.empty() ? offsets_in(answer->topics) : offsets_in(answer->groups.front().topics);
    }

    SourceGroup offsets_in(const auto& topics) {
        SourceGroup group;
        for (const auto& topic : topics) {
            if (find_copy(topic.name.str()) == nullptr) continue;
            for (const auto& partition : topic.partitions) {
                const TopicPartition name{topic.name.str(), partition.partition_index.value()};
                if (partition.error_code != ErrorCode::none) {
                    incomplete_.insert(name.topic);
                    group.unknown.insert(name);
                }
                if (partition.error_code != ErrorCode::none || partition.committed_offset < Offset(0)) continue;
                group.offsets[name] = partition.committed_offset;
                if (partition.metadata) group.metadata[name] = partition.metadata->str();
            }
        }
        return group;
    }

    Task<Outcome<PartitionOffsets>> ask_local(const client::ListedGroup& group) {
        return local_.groups.offsets_of(group.id, group.type == "share");
    }

    /// Removes the offsets that the source lacks: those that came from there and have not moved, and with `resets` all
    /// in attached topics.
    Task<Outcome<>> remove_surplus(const std::string& id, const SourceGroup& theirs, bool resets) {
        const auto is_absent = [&](const TopicPartition& name) {
            return !theirs.offsets.contains(name) && !theirs.unknown.contains(name) && find_copying(name) != nullptr;
        };
        // The source also drops offsets with their topic. By the second round that partition is not copying any more.
        PartitionOffsets confirmed;
        if (const auto known = memory_.find(id); known != memory_.end()) {
            const client::TopicPartitionSet before = std::exchange(known->second.vanished, {});
            for (const auto& [name, offset] : known->second.copied) {
                if (is_absent(name)) known->second.vanished.insert(name);
                if (is_absent(name) && before.contains(name)) confirmed[name] = offset;
            }
        }
        if (confirmed.empty() && !resets) co_return Outcome<>();
        MOLDAU_CO_TRY(own, co_await local_.groups.committed(id));
        client::TopicPartitionSet surplus;
        for (const auto& [name, offset] : own)
            if (find_offset(confirmed, name) == offset || (resets && attached_.contains(name.topic) && is_absent(name)))
                surplus.insert(name);
        if (!surplus.empty()) {
            MOLDAU_CO_TRY(errors, co_await local_.groups.delete_offsets(id, std::move(surplus)));
            for (const auto& [name, error] : errors)
                if (error != ErrorCode::none && attached_.contains(name.topic)) groups_in_use_[name.topic] = id;
        }
        for (const auto& [name, offset] : confirmed) {
            GroupMemory& group = memory_[id];
            group.offsets.erase(name);
            group.copied.erase(name);
            group.vanished.erase(name);
        }
        co_return Outcome<>();
    }

    Task<Outcome<>> synchronize(const client::ListedGroup& group) {
        MOLDAU_CO_TRY(theirs, co_await ask_source(group));
        if (group.type != "share") MOLDAU_CO_CHECK(co_await remove_surplus(group.id, theirs, !attached_.empty()));
        for (const TopicPartition& name : theirs.unknown)
            if (!memory_[group.id].offsets.contains(name)) unreset_.insert(name.topic);
        if (theirs.offsets.empty()) co_return Outcome<>();
        if (has_members(group)) round_.active_groups.push_back(group.id);
        const GroupMemory& before = memory_[group.id];
        if (before.is_settled && before.offsets == theirs.offsets && !round_.kind.is_full) co_return Outcome<>();
        MOLDAU_CO_CHECK(co_await copy_offsets(group, theirs));
        if (is_before_promotion()) co_return co_await compare_offsets(group, theirs.offsets);
        co_return Outcome<>();
    }

    Task<Outcome<>> copy_offsets(const client::ListedGroup& group, const SourceGroup& theirs) {
        MOLDAU_CO_TRY(own, co_await ask_local(group));
        GroupMemory after = memory_[group.id];
        after.is_settled = true;
        PartitionOffsets commits;
        std::vector<TopicPartition> resets;
        for (const auto& [name, offset] : theirs.offsets) {
            const client::MirrorPartition* copy = find_copying(name);
            if (copy == nullptr || copy->high_watermark < offset) after.is_settled = false;
            if (copy == nullptr || copy->high_watermark < std::min(offset, copy->source_end))
                incomplete_.insert(name.topic);
            if (copy == nullptr) continue;
            if (copy->high_watermark < copy->log_start) {  // no offset is valid yet
                after.is_settled = false;
                unreset_.insert(name.topic);
                continue;
            }
            std::optional<Offset> former = find_offset(after.offsets, name);
            // A drill may have moved the group here. It counts as a move of the source's offset.
            if (!former && attached_.contains(name.topic)) {
                former = no_offset;
                resets.push_back(name);
            }
            after.offsets[name] = offset;
            const std::optional<Offset> here = find_offset(own, name);
            if (here == offset && group.type != "share") after.copied[name] = offset;
            if (const auto wanted = offset_to_commit({offset, former, here}, {copy->log_start, copy->high_watermark}))
                commits[name] = *wanted;
        }
        MOLDAU_CO_TRY(is_accepted, co_await commit(group, commits, theirs));
        for (const auto& [name, offset] : commits)
            if (is_accepted && group.type != "share") after.copied[name] = offset;
        // A member may have read further than it has committed.
        if (!is_accepted || busy_groups_.contains(group.id)) {
            for (const TopicPartition& name : resets) {
                groups_in_use_[name.topic] = group.id;
                after.offsets.erase(name);
                after.is_settled = false;
            }
        }
        memory_[group.id] = std::move(after);
        co_return Outcome<>();
    }

    /// Holds a promotion back if the group would repeat or skip records. Only the operator knows where it has read.
    Task<Outcome<>> compare_offsets(const client::ListedGroup& group, const PartitionOffsets& theirs) {
        MOLDAU_CO_TRY(own, co_await ask_local(group));
        for (const auto& [name, offset] : theirs) {
            const client::MirrorPartition* copy = find_copying(name);
            if (copy == nullptr) continue;
            const Offset here = find_offset(own, name).value_or(no_offset);
            const auto order = compare_group_offset(here, offset, {copy->log_start, copy->high_watermark});
            if (std::is_lt(order)) {
                round_.report(
                    round_problems::group, name.topic,
                    fmt::format("group '{}' has members here, so its offsets cannot be copied; stop them", group.id));
            } else if (std::is_gt(order) && !find_copy(name.topic)->was_writable) {
                round_.report(
                    round_problems::group, name.topic,
                    fmt::format(
                        "group '{}' is at offset {} of partition {} here, and at {} at the source. If it has read "
                        "these records, leave it out with 'moldau mirror alter --exclude-groups'; otherwise run "
                        "'moldau group delete-offsets' here",
                        group.id, here, name.partition, offset));
            }
        }
        co_return Outcome<>();
    }

    /// Returns false if the group is in use here.
    Task<Outcome<bool>> commit(const client::ListedGroup& group, PartitionOffsets offsets, const SourceGroup& theirs) {
        if (offsets.empty()) co_return true;
        if (group.type == "share") co_return co_await set_share_starts(group.id, std::move(offsets));
        // Without a leader epoch, because the source's may be above this cluster's last one.
        protocol::OffsetCommitRequest request;
        request.group_id = protocol::Text::borrow(group.id);
        for (const auto& [name, offset] : offsets) {
            if (request.topics.empty() || request.topics.back().name != name.topic)
                request.topics.emplace_back().name = protocol::Text::borrow(name.topic);
            auto& partition = request.topics.back().partitions.emplace_back();
            partition.partition_index = PartitionIndex(name.partition);
            partition.committed_offset = offset;
            if (const auto text = theirs.metadata.find(name); text != theirs.metadata.end())
                partition.committed_metadata = protocol::Text::borrow(text->second);
        }
        const auto error_of = [](const protocol::OffsetCommitResponse& response) {
            for (const auto& topic : response.topics)
                for (const auto& partition : topic.partitions)
                    if (partition.error_code != ErrorCode::none && partition.error_code != ErrorCode::policy_violation)
                        return partition.error_code;
            return ErrorCode::none;
        };
        MOLDAU_CO_TRY(answer, co_await local_.coordinators.ask(group.id, request, error_of,
                                                               {.max_version = last_offsets_by_name}));
        const ErrorCode error = error_of(answer.message);
        if (error == ErrorCode::none || is_in_local_use(error)) co_return error == ErrorCode::none;
        co_return std::unexpected(client::failure_of(error, "committing its offsets here"));
    }

    Task<Outcome<bool>> set_share_starts(std::string group, PartitionOffsets offsets) {
        MOLDAU_CO_TRY(info, co_await local_.groups.describe_share_group(group));
        if (info && !info->members.empty()) co_return false;
        MOLDAU_CO_CHECK(co_await local_.groups.set_offsets(group, true, std::move(offsets)));
        co_return true;
    }

    Round& round_;
    LocalGroups& local_;
    OffsetMemory& whole_memory_;
    std::map<std::string, GroupMemory>& memory_;
    std::set<std::string>& attached_;
    client::GroupClient source_groups_;
    std::set<std::string> incomplete_;                  ///< topics
    std::set<std::string> unreset_;                     ///< topics with a group whose offsets at the source are unknown
    std::set<std::string> busy_groups_;                 ///< with members here; known only while topics are attached
    std::map<std::string, std::string> groups_in_use_;  ///< by attached topic, one that cannot be reset
};

}  // namespace

void OffsetMemory::on_attachment(const std::string& topic) {
    attached_topics.insert(topic);
    for (auto& [id, group] : groups) {
        const auto of_topic = [&topic](const auto& each) { return each.first.topic == topic; };
        if (std::erase_if(group.offsets, of_topic) > 0) group.is_settled = false;
    }
}

Task<void> synchronize_offsets(Round& round, LocalGroups& local, OffsetMemory& memory) {
    OffsetRound offsets(round, local, memory);
    co_await offsets.run();
}

}  // namespace moldau::mirror
