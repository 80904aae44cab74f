// Which backup a restore takes.

#include <algorithm>
#include <ranges>
#include <set>

#include <moldau/base/utc.h>
#include <moldau/client/schemas_topic.h>
#include <moldau/declared/state_writer.h>
#include <moldau/metadata/tiered_topics.h>

#include "restore/steps.h"

namespace moldau::backup {

using client::failed;
using client::FailureKind;
using client::Outcome;

namespace {

/// The last backups of a cluster that fails are often incomplete. An older complete one needs the user's choice.
constexpr std::int64_t max_step_back_ms = 5 * 60'000;

struct Candidate {
    BackupName name;
    Backup backup;
};

/// Returns the time of the backup that the topic was restored from; no_timestamp if there is none.
Timestamp origin_time(const Backup& backup, const std::string& topic) {
    const std::optional<BackupName> name = BackupName::parse(backup.topics.at(topic).origin);
    return name ? name->time : no_timestamp;
}

class BackupChoice {
 public:
    BackupChoice(const Store& store, const RestoreOptions& options, const Target& target, RestorePlan& plan)
        : store_(store), options_(options), target_(target), plan_(plan) {
        for (const auto& [name, objects] : plan.stored)
            if (objects.size_of(tiering::ObjectKind::manifest)) ++segment_counts_[{name.topic, name.topic_id}];
    }

    Outcome<> choose() {
        const Result<std::vector<BackupName>> all = list_backups(store_);
        if (!all) return failed(FailureKind::other, all.error().message);
        MOLDAU_TRY(owned, choose_owner(store_, options_, target_, *all,
                                       [this](const std::vector<BackupName>& names) { return search(names); }));
        seen_topics_.clear();
        newest_ends_.clear();
        plan_.notes.clear();
        plan_.problems.clear();
        MOLDAU_CHECK(check_time(owned));
        MOLDAU_CHECK(read_newest(owned));
        const std::vector<BackupName> names = allowed_of(owned);
        MOLDAU_TRY(chosen, find_begun(names));
        const bool is_begun = chosen.has_value();
        if (!chosen) {
            MOLDAU_TRY(newest, find_newest(names));
            chosen = std::move(newest);
        }
        if (!chosen) return take_segments_alone(names);
        plan_.is_own_backup = chosen->name.owner == target_.owner;
        const bool is_free = !options_.at && !is_begun && !options_.backup.contains('/');
        if (is_free) MOLDAU_CHECK(check_earlier_topics(names, *chosen));
        check_later_records(*chosen);
        MOLDAU_CHECK(prefer_complete(is_begun || target_.is_absent ? std::vector{chosen->name} : names, *chosen));
        check_left_out();
        check_generation();
        check_list(*all);
        check_lost_records(is_free && !target_.is_absent);
        compare_with_newest(is_free && options_.topics.empty());
        return name_segments();
    }

 private:
    /// Returns those that the options allow, the newest first.
    std::vector<BackupName> allowed_of(std::vector<BackupName> names) const {
        std::erase_if(names, [this](const BackupName& each) {
            return (options_.at && each.time > *options_.at) ||
                   (options_.backup.contains('/') && options_.backup != each.text());
        });
        std::ranges::reverse(names);
        return names;
    }

    Outcome<TopicSearch> search(const std::vector<BackupName>& owned) {
        MOLDAU_TRY(newest, find_newest(allowed_of(owned)));
        if (!newest) return TopicSearch();
        return TopicSearch{true, has_missed_records(newest->backup), goes_on(*newest)};
    }

    Outcome<> check_time(const std::vector<BackupName>& names) {
        if (!options_.at || names.empty()) return {};
        if (names.back().time > target_.now + max_step_back_ms)
            add_loss(
                plan_, options_.accepts_loss,
                fmt::format("the newest backup is dated {}, so a clock is or was wrong, and --at may choose a backup "
                            "that is too old",
                            utc(names.back().time)),
                "choose one from 'moldau remote list --config FILE --backups' with --backup, or add --accept-loss to "
                "use this one");
        if (names.front().time <= *options_.at) return {};
        return failed(FailureKind::not_found,
                      fmt::format("the oldest backup is from {}, after that time", utc(names.front().time)));
    }

    /// Returns the backup of an unfinished run. Otherwise a cluster that goes on writing backups would let each
    /// repetition begin again.
    Outcome<std::optional<Candidate>> find_begun(const std::vector<BackupName>& names) {
        std::set<std::string> origins;
        for (const auto& [name, origin] : target_.origins)
            if ((options_.new_name.empty() ? options_.selects(name) : name == options_.new_name) &&
                target_.mirrors.topics.at(name).state == metadata::MirrorState::adopting)
                origins.insert(origin);
        if (options_.at || origins.size() != 1) return std::nullopt;
        const auto name = std::ranges::find(names, *origins.begin(), &BackupName::text);
        if (name == names.end() || names.size() == 1) return std::nullopt;
        MOLDAU_TRY(begun, read(*name));
        if (!begun || !has_topics(begun->backup) || !goes_on(*begun)) return std::nullopt;
        if (name != names.begin())
            plan_.notes.push_back(
                fmt::format("the restore continues with the backup that an earlier run used; --backup={} begins again "
                            "with the newest",
                            names.front().text()));
        return begun;
    }

    void check_left_out() {
        if (plan_.backup.left_out_count == 0) return;
        (options_.topics.empty() ? plan_.problems : plan_.notes)
            .push_back("the backup had reached its limit: " + plan_.backup.describe_left_out());
    }

    /// Copies of a cluster's disks have the same topic ids, so their backups pass for the cluster's own.
    void check_generation() {
        const TopicId owner = plan_.name.owner;
        const bool is_locked_out = target_.defaults.contains(std::string(metadata::clone_key));
        if (!are_generations(owner, target_.owner) || (owner == target_.owner && !is_locked_out) ||
            options_.backup.starts_with(owner.to_string()))
            return;
        add_loss(plan_, options_.accepts_loss,
                 "this backup may be from another copy of this cluster's disks, and then has that cluster's records",
                 fmt::format("--backup={} uses it anyway, and --at finds an earlier one", plan_.name.text()));
    }

    /// Generations have the same topic ids and leader epochs, so only a list tells their segments apart.
    void check_list(const std::vector<BackupName>& all) {
        const auto is_other = [this](const BackupName& each) {
            return each.owner != plan_.name.owner && are_generations(each.owner, plan_.name.owner);
        };
        if (!plan_.backup.catalogue && has_selected_segments() && std::ranges::any_of(all, is_other))
            add_loss(plan_, options_.takes_all_segments,
                     "this backup has no list of its remote segments, and another generation of the cluster may have "
                     "stored other records at the same offsets",
                     "choose a backup that Moldau 0.7 has written, or add --all-segments to risk a mix of both");
    }

    bool has_selected_segments() const {
        return std::ranges::any_of(segment_counts_,
                                   [this](const auto& each) { return options_.selects(each.first.first); });
    }

    /// Unless the catalogue has lost records, the newest backup repeats the list of an earlier one whose packs are
    /// gone. An undo takes the whole newest list, because the last records before the mistake may have been copied
    /// after it.
    Outcome<> name_segments() {
        const std::optional<Backup::Partitions>& own = plan_.backup.catalogue;
        if (!own || options_.takes_all_segments || !has_selected_segments()) return {};
        Result<std::set<Uuid>> ids = read_segment_list(store_, plan_.name.owner, *own, *own);
        const bool is_gone = !ids && is_of_one_object(ids.error());
        const bool is_undo = options_.at || (!options_.topics.empty() && !options_.backup.contains('/'));
        if ((is_gone || is_undo) && newest_ && newest_->name > plan_.name && newest_->backup.catalogue) {
            const Backup::Partitions& newest = *newest_->backup.catalogue;
            Result<std::set<Uuid>> later = read_segment_list(store_, plan_.name.owner, newest, is_undo ? newest : *own);
            if (!later && !is_of_one_object(later.error())) return failed(FailureKind::other, later.error().message);
            const bool has_only_grown = std::ranges::all_of(*own, [&newest](const auto& each) {
                return newest.contains(each.first) && newest.at(each.first).truncations == each.second.truncations;
            });
            if (later && (ids ? std::ranges::includes(*later, *ids) : has_only_grown)) ids = std::move(later);
        }
        if (ids) {
            plan_.named_segments = std::move(*ids);
            return {};
        }
        if (!is_gone) return failed(FailureKind::other, ids.error().message);
        add_loss(plan_, options_.accepts_loss,
                 "the backup's list of remote segments cannot be read: " + ids.error().message,
                 "--accept-loss takes the segments in the store, also those that another copy of the cluster's disks "
                 "has written");
        return {};
    }

    /// The store has the last copy of these records, and only for the deletion delay.
    void check_lost_records(bool asks) {
        std::map<BackupName, std::set<std::string>> topics_by_backup;
        for (const LostRecords& lost : plan_.backup.lost_records) {
            if (!options_.selects(lost.topic)) continue;
            const BackupName earlier{plan_.name.owner, lost.backup};
            topics_by_backup[earlier].insert(lost.topic);
            plan_.omissions.push_back({lost.topic, lost.id, std::nullopt, std::nullopt,
                                       fmt::format("records that the cluster may have lost before this backup; "
                                                   "--backup={} has them",
                                                   earlier.text())});
        }
        if (!asks) return;
        for (const auto& [earlier, topics] : topics_by_backup)
            add_loss(
                plan_, options_.accepts_loss,
                fmt::format("{}'{}' may have lost records that the backup of {} has, as in an unclean election",
                            topics.size() == 1 ? "topic " : fmt::format("{} topics such as ", topics.size()),
                            *topics.begin(), utc(earlier.time)),
                fmt::format(
                    "--backup={} restores the state before the loss, and --backup={} the latest state. The former also "
                    "needs --accept-loss if a partition was offline at that time. To keep both, restore one state, and "
                    "then each topic with the other --backup and --topics TOPIC --as NEW_NAME{}. A running cluster "
                    "removes its lost records from the store after moldau.remote.delete.delay.ms, by default 24 hours",
                    earlier.text(), plan_.name.text(),
                    topics.contains(std::string(client::schemas_topic)) ? ", but _schemas without --as" : ""));
    }

    Outcome<> read_newest(const std::vector<BackupName>& owned) {
        for (auto name = owned.rbegin(); !newest_ && name != owned.rend(); ++name) {
            Result<Backup> backup = read_backup(store_, *name);
            if (!backup && !is_of_one_object(backup.error())) return failed(FailureKind::other, backup.error().message);
            if (backup) newest_ = {*name, std::move(*backup)};
        }
        return {};
    }

    /// Names what only later backups have. `wants_all`: the user has asked for the cluster's last state.
    void compare_with_newest(bool wants_all) {
        const bool has_later = newest_ && newest_->name > plan_.name;
        const Backup& newest = has_later ? newest_->backup : plan_.backup;
        plan_.replaced = {newest.replaced.until, plan_.backup.replaced.segments};
        plan_.replaced.segments.insert(newest.replaced.segments.begin(), newest.replaced.segments.end());
        if (has_later) {
            const auto earlier_ends = std::exchange(newest_ends_, {});
            note_ends(newest_->name, newest);
            newest_ends_.insert(earlier_ends.begin(), earlier_ends.end());
            list_later_topics(*newest_, wants_all);
        }
        list_later_records();
    }

    void list_later_topics(const Candidate& later, bool wants_all) {
        for (const auto& [name, topic] : later.backup.topics) {
            const auto earlier = plan_.backup.topics.find(name);
            const auto present = target_.cluster.topics.find(name);
            if (!options_.selects(name) || declared::is_cluster_topic(name) ||
                (earlier != plan_.backup.topics.end() && earlier->second.id == topic.id) ||
                (present != target_.cluster.topics.end() && present->second.id == topic.id))
                continue;
            const std::string remedy = fmt::format("--topics {} --backup={}{}", name, later.name.text(),
                                                   earlier != plan_.backup.topics.end() ? " --as NEW_NAME" : "");
            plan_.omissions.push_back({name, topic.id, std::nullopt, std::nullopt,
                                       fmt::format("created after this backup; {} restores it", remedy)});
            if (wants_all && present == target_.cluster.topics.end())
                plan_.problems.push_back(
                    fmt::format("topic '{}' is left out, because only later backups have it; afterwards {} restores it",
                                name, remedy));
        }
    }

    /// Returns `nullopt` for a backup that cannot be used.
    Outcome<std::optional<Candidate>> read(const BackupName& name) {
        Result<Backup> backup = read_backup(store_, name);
        if (backup) {
            note_ends(name, *backup);
            return Candidate{name, std::move(*backup)};
        }
        if (backup.error().code == Errc::not_found) return std::nullopt;  // thinned since the listing
        if (backup.error().code != Errc::corrupt || options_.backup == name.text())
            return failed(FailureKind::other, backup.error().message + "; --backup or --at names an earlier one");
        (target_.is_absent ? plan_.problems : plan_.notes).push_back(backup.error().message + "; it is skipped");
        return std::nullopt;
    }

    void note_ends(const BackupName& name, const Backup& backup) {
        for (const auto& [topic_name, topic] : backup.topics) {
            if (!options_.selects(topic_name)) continue;
            seen_topics_.insert(topic_name);
            for (const auto& [index, partition] : topic.partitions)
                if (!partition.extents.empty()) newest_ends_.try_emplace({topic.id, index}, partition.end(), name);
        }
    }

    /// Calls `visit` for each selected partition of which a later backup has more records.
    template <class Visit>
    void for_later_records(const Candidate& chosen, Visit visit) const {
        for (const auto& [name, topic] : chosen.backup.topics)
            for (const auto& [index, partition] : topic.partitions)
                if (const auto later = newest_ends_.find({topic.id, index}); later != newest_ends_.end() &&
                                                                             later->second.second > chosen.name &&
                                                                             later->second.first > partition.end())
                    visit(Omission{
                        name, topic.id, index, OffsetRange{partition.end(), later->second.first},
                        fmt::format("written after this backup; --backup={} has them", later->second.second.text())});
    }

    /// Topics that were deleted at different times have different last backups.
    void check_later_records(const Candidate& chosen) {
        std::set<std::string> topics;
        for_later_records(chosen, [&topics](const Omission& each) { topics.insert(each.topic); });
        for (const std::string& topic : topics)
            add_loss(plan_, options_.accepts_loss, fmt::format("a later backup has more records of topic '{}'", topic),
                     "restore it by a command of its own, or add --accept-loss");
    }

    void list_later_records() {
        Candidate chosen{plan_.name, std::move(plan_.backup)};
        for_later_records(chosen, [this](const Omission& each) { plan_.omissions.push_back(each); });
        plan_.backup = std::move(chosen.backup);
    }

    /// The user may mean a deleted topic whose name a later one has taken, unless that one is its whole restoration.
    Outcome<> check_earlier_topics(const std::vector<BackupName>& names, const Candidate& chosen) {
        std::map<std::string, std::set<TopicId>> deleted;
        for (const auto& [id, deletion] : chosen.backup.deletions) {
            const auto topic = chosen.backup.topics.find(deletion.topic);
            if (!options_.topics.empty() && options_.selects(deletion.topic) && topic != chosen.backup.topics.end() &&
                topic->second.id != id)
                deleted[deletion.topic].insert(id);
        }
        for (auto& [topic, ids] : deleted) {
            Timestamp restored_from = origin_time(chosen.backup, topic);
            for (auto name = std::ranges::find(names, chosen.name) + 1; name != names.end() && !ids.empty(); ++name) {
                MOLDAU_TRY(earlier, read(*name));
                if (!earlier || !earlier->backup.topics.contains(topic) ||
                    ids.erase(earlier->backup.topics.at(topic).id) == 0)
                    continue;
                if (std::exchange(restored_from, origin_time(earlier->backup, topic)) == name->time) continue;
                add_loss(
                    plan_, options_.accepts_loss,
                    fmt::format("topic '{}' was deleted after {} and created again, and this backup has the later one",
                                topic, utc(name->time)),
                    fmt::format("--backup={} restores the deleted topic, and --backup={} restores the later one",
                                name->text(), chosen.name.text()));
                break;
            }
        }
        return {};
    }

    bool has_topics(const Backup& backup) const {
        return std::ranges::all_of(options_.topics, [&backup](const TopicPattern& pattern) {
            if (pattern.text == client::schemas_topic) return !backup.schemas.empty();
            return std::ranges::any_of(backup.topics | std::views::keys, [&pattern](const std::string& name) {
                return !declared::is_cluster_topic(name) && pattern.matches(name);
            });
        });
    }

    /// Returns whether it has records that the user may miss. After a deletion a client may have created the topic
    /// again, and later backups then have an empty one.
    bool has_missed_records(const Backup& backup) const {
        return std::ranges::any_of(backup.topics, [&](const auto& each) {
            const auto& [name, topic] = each;
            const auto present = target_.cluster.topics.find(name);
            const bool is_present = present != target_.cluster.topics.end() && present->second.id == topic.id;
            if (!options_.selects(name) || (is_present && options_.new_name.empty())) return false;
            if (name == client::schemas_topic) return options_.names_schemas() && !backup.schemas.empty();
            return segment_counts_.contains({name, topic.id}) ||
                   std::ranges::any_of(topic.partitions, [](const auto& of) { return !of.second.extents.empty(); });
        });
    }

    Outcome<std::optional<Candidate>> find_newest(const std::vector<BackupName>& names) {
        std::optional<Candidate> without_records;
        for (const BackupName& name : names) {
            MOLDAU_TRY(candidate, read(name));
            if (!candidate || !has_topics(candidate->backup)) continue;
            if (options_.topics.empty() || options_.at || has_missed_records(candidate->backup)) return candidate;
            if (!without_records) without_records = std::move(candidate);
        }
        return without_records;
    }

    /// Returns whether the target has an unfinished restore of these topics, or a finished one of them all.
    bool goes_on(const Candidate& candidate) const {
        bool has_begun = false;
        bool lacks_topics = false;
        for (const auto& [name, topic] : candidate.backup.topics) {
            if (!options_.selects(name) || declared::is_cluster_topic(name)) continue;
            const std::string& new_name = options_.new_name.empty() ? name : options_.new_name;
            const auto begun = target_.mirrors.topics.find(new_name);
            const bool is_restored = begun != target_.mirrors.topics.end() && begun->second.source_id == topic.id;
            if (is_restored && begun->second.state == metadata::MirrorState::adopting) return true;
            has_begun = has_begun || is_restored;
            lacks_topics = lacks_topics || !target_.cluster.topics.contains(new_name);
        }
        return has_begun && !lacks_topics;
    }

    /// Returns why the backup is incomplete for the selected topics; an empty text if it is complete.
    std::string lack_of(const Backup& backup) const {
        Backup selected{.defects = backup.defects};
        const auto has_segments = [](const auto& each) { return each.second.copied_end > each.second.start; };
        for (const auto& [name, topic] : backup.topics) {
            if (!options_.selects(name)) continue;
            selected.topics.emplace(name, topic);
            if (!selected.catalogue && std::ranges::any_of(topic.partitions, has_segments))
                selected.catalogue = backup.catalogue;
        }
        for (const auto& [name, origin] : backup.unfinished)
            if (options_.selects(name)) selected.unfinished.emplace(name, origin);
        return selected.describe_lack();
    }

    Outcome<> prefer_complete(const std::vector<BackupName>& names, Candidate& chosen) {
        const std::string lack = lack_of(chosen.backup);
        std::optional<Candidate> complete;
        for (auto name = std::ranges::find(names, chosen.name) + 1; !lack.empty() && !complete && name != names.end();
             ++name) {
            MOLDAU_TRY(candidate, read(*name));
            if (candidate && !has_topics(candidate->backup)) break;
            if (candidate && lack_of(candidate->backup).empty()) complete = std::move(candidate);
        }
        const std::string incomplete = fmt::format("the backup of {} is incomplete: {}", utc(chosen.name.time), lack);
        // An earlier backup lacks the topics of an unfinished restore too.
        const auto unfinished = std::ranges::find_if(chosen.backup.unfinished,
                                                     [this](const auto& each) { return options_.selects(each.first); });
        if (unfinished != chosen.backup.unfinished.end() && !unfinished->second.empty()) {
            add_loss(plan_, options_.accepts_loss, incomplete,
                     fmt::format("--backup={} has them, and --accept-loss goes on without them", unfinished->second));
        } else if (complete && unfinished == chosen.backup.unfinished.end() &&
                   (options_.at || chosen.name.time - complete->name.time <= max_step_back_ms)) {
            plan_.notes.push_back(
                fmt::format("{}. The newest complete one is used; --backup={} --accept-loss uses the incomplete one",
                            incomplete, chosen.name.text()));
            chosen = std::move(*complete);
        } else if (!lack.empty()) {
            add_loss(
                plan_, options_.accepts_loss, incomplete,
                !complete
                    ? "--accept-loss uses it anyway"
                    : fmt::format("--accept-loss uses it anyway, and --backup={} uses the newest complete one, from {}",
                                  complete->name.text(), utc(complete->name.time)));
        }
        plan_.name = chosen.name;
        plan_.backup = std::move(chosen.backup);
        return {};
    }

    /// For topics that no backup has: one that lived only between two backups, or in a cluster without any.
    Outcome<> take_segments_alone(const std::vector<BackupName>& names) {
        if (options_.topics.empty())
            return failed(FailureKind::other,
                          "no backup can be read" + (plan_.notes.empty() ? "" : ": " + plan_.notes.front()));
        Backup& backup = plan_.backup;
        for (const auto& [topic, count] : segment_counts_) {
            const auto& [name, id] = topic;
            const bool is_larger =
                !backup.topics.contains(name) || count > segment_counts_.at({name, backup.topics.at(name).id});
            if (options_.selects(name) && is_larger) backup.topics[name] = {id};
        }
        for (const TopicPattern& pattern : options_.topics)
            if (std::ranges::none_of(backup.topics | std::views::keys, pattern.matches) &&
                std::ranges::none_of(seen_topics_, pattern.matches))
                return failed(FailureKind::not_found,
                              fmt::format("'{}' matches no topic in the backup; see 'moldau remote list --config FILE'",
                                          pattern.text));
        if (!seen_topics_.empty())
            return failed(FailureKind::not_found, "no backup has all these topics; restore them one by one");
        declared::ClusterState state;
        for (const auto& [segment, objects] : plan_.stored) {
            const auto topic = backup.topics.find(segment.topic);
            if (topic == backup.topics.end() || topic->second.id != segment.topic_id) continue;
            topic->second.partitions.try_emplace(segment.partition.value(), segment.start, segment.start);
            declared::declare_section(state.topics)[segment.topic] = {
                segment.partition.value() + 1, 3, {{"retention.ms", {"-1"}}}};
        }
        backup.declaration = declared::write_state(state);
        backup.names_ends = false;
        if (newest_ && newest_->backup.catalogue)
            add_loss(plan_, options_.accepts_loss,
                     "no backup names these topics, so their remote segments may be another cluster's",
                     "--accept-loss restores them anyway");
        plan_.name = {names.empty() ? TopicId() : names.front().owner, no_timestamp};
        plan_.notes.emplace_back(
            "no backup has these topics, so they are rebuilt from their remote segments alone: without their settings "
            "and group offsets, with retention.ms=-1, and only with the partitions up to the last that has segments");
        return {};
    }

    const Store& store_;
    const RestoreOptions& options_;
    const Target& target_;
    RestorePlan& plan_;
    std::optional<Candidate> newest_;  ///< of the chosen owner's readable backups
    std::map<std::pair<std::string, TopicId>, std::size_t> segment_counts_;
    // Of the selected topics in the backups that were read, which come newest first.
    std::set<std::string> seen_topics_;
    std::map<std::pair<TopicId, std::int32_t>, std::pair<Offset, BackupName>> newest_ends_;
};

}  // namespace

Outcome<> choose_backup(const Store& store, const RestoreOptions& options, const Target& target, RestorePlan& plan) {
    return BackupChoice(store, options, target, plan).choose();
}

}  // namespace moldau::backup
