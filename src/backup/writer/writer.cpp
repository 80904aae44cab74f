#include <algorithm>
#include <ranges>
#include <set>

#include <moldau/backup/extents.h>
#include <moldau/backup/size_limit.h>
#include <moldau/backup/writer.h>
#include <moldau/base/log.h>
#include <moldau/declared/exported_state.h>

#include "writer/cluster_reader.h"
#include "writer/record_round.h"

namespace moldau::backup {

using client::Outcome;
using runtime::Task;

namespace {

/// The next backup must not wait for a long list of them.
constexpr std::size_t max_pack_removals_in_round = 256;
/// A backup whose name is further from the time of its writing has come from a wrong clock.
constexpr std::int64_t max_name_error_ms = 60'000;
/// For the last writer's broker, whose address tells a clone from disks that were put back.
constexpr runtime::Duration max_wait_for_last_writer = std::chrono::minutes(5);
/// The metadata of a replaced history may be ahead of its last backup, by one for each backup that has failed since.
constexpr std::int64_t sequence_step_of_fork = 1'000'000'000;

std::unexpected<client::Failure> found_original(const WriterStamp& writer, RoundReport& report) {
    report.is_clone = true;
    return client::failed(client::FailureKind::other,
                          fmt::format("the cluster at {} writes backups under the same owner", writer.address));
}

/// The logs may have other records at the offsets of these extents, and the registry may have other schemas.
void forget_records(Backup& backup) {
    backup.packs.clear();
    backup.schemas.clear();
    for (auto& [name, topic] : backup.topics)
        for (auto& [index, partition] : topic.partitions) partition = {.truncations = partition.truncations + 1};
}

/// Drops the extents whose packs the store lacks, and the packs without extents. Returns whether a pack was lost.
bool compare_packs(Backup& backup, const PackSizes& stored) {
    bool has_lost = false;
    std::set<PackName> used;
    for (auto& [name, topic] : backup.topics) {
        for (auto& [index, partition] : topic.partitions) {
            if (drop_lost_extents(partition, backup.packs, stored)) has_lost = partition.is_lagging = true;
            for (const Extent& extent : partition.extents) used.insert(extent.pack);
        }
    }
    std::erase_if(backup.packs, [&used](const auto& each) { return !used.contains(each.first); });
    return has_lost;
}

/// Reads the declaration as a restore does.
void check_declaration(Backup& backup) {
    const Outcome<declared::ExportedState> read = declared::read_exported_state("its declaration", backup.declaration);
    if (read && read->skipped.empty()) return;
    backup.defects.push_back("a restore cannot read " + (read ? read->skipped.front() : read.error().message));
}

}  // namespace

Writer::Writer(client::Session& session, Store store, runtime::Workers& workers, TopicId owner, std::string cluster_id)
    : session_(session),
      store_(std::move(store)),
      workers_(workers),
      owner_(owner),
      cluster_id_(std::move(cluster_id)),
      reader_(std::make_unique<ClusterReader>(session)) {}

Writer::~Writer() = default;

void Writer::close() {
    reader_->close();
}

Task<Outcome<>> Writer::with_store(RoundReport& report, std::function<Result<>()> work) {
    const Result<> done = co_await runtime::run_on_worker(&workers_, session_.shard(), std::move(work));
    if (done) co_return Outcome<>();
    report.has_store_failed = true;
    co_return client::failed(client::FailureKind::other, done.error().message);
}

Task<RoundReport> Writer::run_round(RoundOptions options) {
    RoundReport report;
    expects_backups_ = options.expects_backups;
    if (const Outcome<> done = co_await try_round(options, report); !done) {
        report.problem = done.error().message;
        report.has_more = false;
    }
    if (!report.has_more) busy_since_.reset();
    has_completed_ = has_completed_ || report.problem.empty();
    if (const auto complete = series_.newest_complete(); complete && !has_completed_)
        report.overdue_ms = std::max<std::int64_t>(options.read_clock().earliest - *complete - options.renewal_ms, 0);
    // A store that has failed may be another one by now.
    report.has_stored = last_name_.has_value() && !report.has_store_failed;
    if (!last_) co_return report;
    report.left_out_count = last_->left_out_count;
    report.omission = last_->describe_left_out();
    report.lagging_partitions = last_->lagging_partitions().size();
    for (const auto& [name, size_bytes] : last_->packs) report.pack_bytes += size_bytes;
    co_return report;
}

Task<std::optional<std::string>> Writer::watch_for_original(RoundOptions options) {
    RoundReport report;
    const Outcome<> done = co_await try_watch(options, report);
    if (!report.is_clone) co_return std::nullopt;
    co_return done.error().message;
}

Task<Outcome<>> Writer::try_watch(const RoundOptions& options, RoundReport& report) {
    if (!last_) MOLDAU_CO_CHECK(co_await begin(options, report));
    MOLDAU_CO_CHECK(co_await with_store(report, [this] { return read_additions(); }));
    MOLDAU_CO_CHECK(judge_other_writers(options, report));
    co_return Outcome<>();
}

Task<Outcome<>> Writer::try_round(const RoundOptions& options, RoundReport& report) {
    const GuardedClock::Reading began = options.read_clock();
    const Timestamp round_start = began.earliest;
    if (!last_) {
        MOLDAU_CO_TRY(is_other_history, co_await begin(options, report));
        if (is_other_history) begin_new_history();
    }
    if (!trial_names_.empty()) {
        const runtime::TimePoint steady_now = session_.shard().now();
        const Timestamp now = options.read_clock().earliest;
        MOLDAU_CO_CHECK(co_await with_store(report, [&] { return correct_names(now, steady_now); }));
        if (began.is_trusted) trial_names_.clear();
    }
    busy_since_ = std::min(busy_since_.value_or(round_start), round_start);
    MOLDAU_CO_TRY(next, co_await collect(options, report));
    if (lists_segments_) MOLDAU_CO_CHECK(co_await find_foreign_segments(options, next, report));
    if (!options.is_still_writer()) co_return Outcome<>();
    const std::int64_t sequence = co_await advance_sequence(options, next);
    if (!options.is_still_writer()) co_return Outcome<>();
    const std::optional<DeletedSegmentsByTopic> deleted = options.deleted_segments();
    const GuardedClock::Reading time = options.read_clock();
    const runtime::TimePoint steady_now = session_.shard().now();
    const Timestamp now = time.earliest;
    const std::int64_t delay_ms = options.delete_delay_ms;
    next.writer = options.own_stamp();
    next.writer->moved_at = moved_at_;
    next.writer->started_at = started_at_;
    next.writer->renewal_ms = options.renewal_ms;
    next.writer->sequence = sequence;
    MOLDAU_CO_CHECK(co_await with_store(report, [&] { return read_series(delay_ms, now); }));
    MOLDAU_CO_TRY(clones, judge_other_writers(options, report));
    for (const WriterStamp& clone : clones) {
        log::warn(
            "a clone of this cluster at {} has written a backup; the clone stops writing once it sees this cluster's "
            "next backup",
            clone.address);
        clone_writers_.insert(clone.incarnation);
    }
    name_own_history(options, next);
    const Outcome<> stored =
        co_await with_store(report, [&] { return store_backup(std::move(next), deleted, delay_ms, now, report); });
    if (last_name_ && !time.is_trusted) trial_names_.try_emplace(*last_name_, steady_now);
    if (last_name_ && std::exchange(is_fork_unstored_, false)) {
        static_cast<void>(co_await advance_sequence(options, *last_));
        // Until the metadata has followed, another writer takes that backup for one of another history.
        report.has_more = report.has_more || owes_sequence_;
    }
    // A restore in progress is no fault of the backups.
    if (stored && (!last_->defects.empty() || !last_->lagging_partitions().empty()))
        report.problem = fmt::format("the newest backup is incomplete: {}{}", last_->describe_lack(),
                                     report.problem.empty() ? "" : " (" + report.problem + ")");
    if (!options.is_still_writer() || !time.is_trusted) co_return stored;
    // A full store takes no backup until something is removed.
    const Outcome<> removed = co_await with_store(report, [&] { return remove_obsolete(delay_ms, round_start, now); });
    co_return stored ? removed : stored;
}

Task<Outcome<bool>> Writer::begin(const RoundOptions& options, RoundReport& report) {
    MOLDAU_CO_CHECK(co_await with_store(report, [this] { return load_newest(); }));
    const std::optional<WriterStamp> writer = last_->writer;
    std::optional<Kinship> kinship = writer ? options.kinship_of(*writer) : Kinship::own;
    if (kinship == Kinship::undecided) {
        const runtime::TimePoint now = session_.shard().now();
        undecided_since_ = undecided_since_.value_or(now);
        if (!options.replaces_others && now - *undecided_since_ < max_wait_for_last_writer) {
            last_.reset();
            co_return client::failed(
                client::FailureKind::other,
                fmt::format("the newest backup is later than this cluster's metadata, as after a "
                            "start from a copy of its disks; start broker {}, which has written it",
                            writer->broker));
        }
        kinship = Kinship::other;
    }
    if (!kinship || (kinship == Kinship::other && !options.replaces_others)) {
        last_.reset();
        if (kinship) co_return found_original(*writer, report);
        co_return client::failed(client::FailureKind::other, "this broker does not reach the controller");
    }
    clone_writers_ = last_->clone_writers;
    sequence_ = options.read_sequence();
    loaded_sequence_ = writer ? writer->sequence : 0;
    started_at_ = options.read_clock().earliest;
    const bool has_moved = kinship != Kinship::own && kinship != Kinship::ended;
    moved_at_ = has_moved ? started_at_ : writer ? writer->moved_at : Timestamp(0);
    co_return kinship == Kinship::replaced || kinship == Kinship::other;
}

void Writer::begin_new_history() {
    log::warn(
        "the newest backup is of another history of this cluster, as after its disks were put back from a copy. "
        "All records are backed up again; earlier backups keep theirs for moldau.remote.delete.delay.ms");
    forget_records(*last_);
    other_history_ = std::exchange(last_->forked_at, series_.newest().value() + 1);
    loaded_sequence_ = std::min(loaded_sequence_, INT64_MAX - sequence_step_of_fork) + sequence_step_of_fork;
    lists_segments_ = is_fork_unstored_ = owes_sequence_ = true;
}

// It is written after the records were read and before their backup, so disks that have the sequence have the records.
// A failure must not stop the backups: a controller of an earlier release rejects the setting.
Task<std::int64_t> Writer::advance_sequence(const RoundOptions& options, const Backup& next) {
    const auto has_new_content = [&] {
        return next.topics != last_->topics || next.schemas != last_->schemas || next.declaration != last_->declaration;
    };
    if (!owes_sequence_) owes_sequence_ = co_await runtime::run_on_worker(&workers_, session_.shard(), has_new_content);
    const std::int64_t known = options.read_sequence();
    if (!owes_sequence_ && known >= sequence_) co_return sequence_;
    const std::int64_t higher = std::min(std::max({known, sequence_, loaded_sequence_}), INT64_MAX - 1) + 1;
    // Until the store has a backup of the new history, the low value in the metadata is the only evidence of the fork.
    // That backup has the high one, so that the disks of the replaced history count as old from then on.
    if (is_fork_unstored_) co_return higher;
    owes_sequence_ = !co_await options.write_sequence(higher);
    if (!owes_sequence_) sequence_ = higher;
    co_return sequence_;
}

Outcome<std::vector<WriterStamp>> Writer::judge_other_writers(const RoundOptions& options, RoundReport& report) {
    std::vector<WriterStamp> clones;
    for (const auto& [incarnation, writer] : std::exchange(other_writers_, {})) {
        const std::optional<Kinship> kinship = options.kinship_of(writer);
        const bool is_judged = kinship && kinship != Kinship::undecided;
        if (!is_judged) other_writers_.emplace(incarnation, writer);
        if (!is_judged || kinship == Kinship::own) continue;
        // An ended process may have had one backup under way.
        const bool has_ended = kinship == Kinship::ended || kinship == Kinship::readdressed;
        if (has_ended && late_writers_.insert(incarnation).second) continue;
        if (std::pair(moved_at_, started_at_) > std::pair(writer.moved_at, writer.started_at))
            return found_original(writer, report);
        clones.push_back(writer);
    }
    return clones;
}

// The copiers are inherited only while the catalogue cannot list them, because the last backup may be a clone's.
void Writer::name_own_history(const RoundOptions& options, Backup& next) const {
    next.own_copies = options.list_own_copies();
    if (!next.own_copies->is_complete && last_->own_copies) next.own_copies->copiers.add(last_->own_copies->copiers);
    next.clone_writers = clone_writers_;
    // A clone may have been declared the original.
    next.clone_writers.erase(next.writer->incarnation);
}

// A copy is recorded before its upload, so the listing comes first.
Task<Outcome<>> Writer::find_foreign_segments(const RoundOptions& options, Backup& next, RoundReport& report) {
    StoredSegments stored;
    MOLDAU_CO_CHECK(co_await with_store(report, [&]() -> Result<> {
        MOLDAU_TRY(listed, list_segments(store_));
        stored = std::move(listed);
        return {};
    }));
    if (!options.deleted_segments())
        co_return client::failed(client::FailureKind::other, "the catalogue is not read yet");
    bool has_changed = false;
    for (const auto& [name, objects] : stored) {
        const auto topic = next.topics.find(name.topic);
        if (topic == next.topics.end() || topic->second.id != name.topic_id) continue;
        std::map<Uuid, Timestamp>& foreign = topic->second.foreign_segments;
        if (options.may_be_own(name) ? foreign.erase(name.id) > 0 : foreign.emplace(name.id, other_history_).second)
            has_changed = true;
    }
    // This broker's catalogue may lag, so the next round checks what this one has found.
    lists_segments_ = has_changed;
    co_return Outcome<>();
}

// The order makes the backup consistent. A record is deleted after its group has committed, and is committed before.
// So the starts of the logs are read before the offsets of the groups, and their ends afterwards.
Task<Outcome<Backup>> Writer::collect(const RoundOptions& options, RoundReport& report) {
    Backup next{.cluster_id = cluster_id_, .forked_at = last_->forked_at, .topic_defaults = options.topic_defaults};
    MOLDAU_CO_TRY(cluster, co_await reader_->read_topics(options, next));
    RecordRound records(session_, owner_, cluster, options, *last_, next);
    const bool has_surveyed_all = co_await records.survey(!has_compared_);
    co_await reader_->read_groups(cluster, *last_, next);
    if (records.holds_records()) {
        co_await reader_->await_commits(cluster, next);
        co_await records.write_packs(runtime::after(session_.shard().now(), options.time_for_packs), *busy_since_);
    }
    // Last, so that it has the schema of each record.
    co_await reader_->read_schemas(*last_, next);
    co_await reader_->drop_deleted_topics(*last_, next);
    has_compared_ = has_compared_ || (has_surveyed_all && last_name_);
    report.has_more = records.has_more();
    report.problem = records.problem().empty() ? reader_->problem() : records.problem();
    co_return next;
}

Result<OwnObjects> Writer::list_objects() const {
    MOLDAU_TRY(listed, list_own_objects(store_, owner_));
    if (expects_backups_ && listed.backups.empty()) return std::unexpected(lacks_backups(store_));
    return listed;
}

Result<> Writer::load_newest() {
    MOLDAU_TRY(listed, list_objects());
    series_.take_listing(listed.backups);
    for (auto time = listed.backups.rbegin(); time != listed.backups.rend() && !last_; ++time) {
        Result<Backup> backup = read_backup(store_, {owner_, *time});
        if (!backup && !is_of_one_object(backup.error())) return std::unexpected(backup.error());
        series_.add(*time, backup ? &*backup : nullptr);
        if (backup) last_ = std::move(*backup);
    }
    if (!last_) last_.emplace();
    return {};
}

Result<> Writer::correct_names(Timestamp now, runtime::TimePoint steady_now) {
    const auto right_time = [&](Timestamp name) {
        return now - (steady_now - trial_names_.at(name)) / std::chrono::milliseconds(1);
    };
    const auto is_wrong = [&](Timestamp name) {
        return series_.contains(name) && std::abs(right_time(name) - name) > max_name_error_ms;
    };
    if (std::ranges::none_of(trial_names_ | std::views::keys, is_wrong)) return {};
    MOLDAU_TRY(listed, list_objects());
    std::map<Timestamp, Timestamp> corrections;
    // A backup stays after its predecessors, which may be those of a clone or of a writer whose clock is ahead.
    Timestamp previous = no_timestamp;
    for (const Timestamp time : listed.backups) {
        Timestamp right = trial_names_.contains(time) ? std::max(right_time(time), previous + 1) : time;
        while (right != time && listed.backups.contains(right)) right = right + 1;
        const bool moves = std::abs(right - time) > max_name_error_ms;
        if (moves) corrections[time] = right;
        previous = std::max(previous, moves ? right : time);
    }
    if (corrections.empty()) return {};
    for (const auto& [wrong, right] : corrections) {
        const std::string key = store_.prefix + BackupName{owner_, wrong}.key();
        const Result<> copied = store_.objects->copy(key, store_.prefix + BackupName{owner_, right}.key());
        if (!copied && copied.error().code != Errc::not_found) return copied;
        MOLDAU_CHECK(store_.objects->remove(key));
        trial_names_.emplace(right, trial_names_.extract(wrong).mapped());
    }
    // The ages of packs decide on rewrites.
    std::erase_if(listed.packs, [now](const auto& each) { return each.first.time > now + max_name_error_ms; });
    compare_packs(*last_, listed.packs);
    last_name_.reset();
    return {};
}

Result<> Writer::read_additions() {
    MOLDAU_TRY(listed, list_objects());
    stored_packs_ = listed.packs;
    // An older unknown backup may be one that this writer has failed to remove.
    const Timestamp known_until = series_.newest().value_or(no_timestamp);
    for (const Timestamp time : listed.backups) {
        if (series_.contains(time) || (time < known_until && time != *listed.backups.rbegin())) continue;
        const Result<Backup> added = read_backup(store_, {owner_, time});
        if (!added && !is_of_one_object(added.error())) return std::unexpected(added.error());
        if (added && added->writer) other_writers_.insert_or_assign(added->writer->incarnation, *added->writer);
        series_.add(time, added ? &*added : nullptr);
    }
    series_.take_listing(listed.backups);
    return {};
}

Result<> Writer::read_series(std::int64_t delay_ms, Timestamp now) {
    MOLDAU_CHECK(read_additions());
    while (const auto time = series_.next_to_read(now, delay_ms)) {
        const Result<Backup> earlier = read_backup(store_, {owner_, *time});
        if (!earlier && !is_of_one_object(earlier.error())) return std::unexpected(earlier.error());
        series_.add(*time, earlier ? &*earlier : nullptr);
    }
    return {};
}

Result<> Writer::store_backup(Backup next, const std::optional<DeletedSegmentsByTopic>& deleted, std::int64_t delay_ms,
                              Timestamp now, RoundReport& report) {
    if (!last_name_ || !last_->defects.empty() || next.declaration != last_->declaration) check_declaration(next);
    if (compare_packs(next, stored_packs_))
        report.problem =
            "the store lacks packs that brokers have written. They are written again; if this lasts, give "
            "all brokers the same bucket and prefix, or the same shared mount";
    next.lost_records = series_.find_lost_records(next, now, delay_ms);
    next.deletions = series_.name_deletions(next, deleted, last_->deletions, now, delay_ms);
    std::string text = write_backup(next);
    if (text.size() > max_backup_bytes) {
        leave_out_largest(next, text.size() - max_backup_bytes);
        text = write_backup(next);
    }
    // The stamp alone is no reason for another backup, unless its sequence has risen.
    const bool has_same_sequence = last_->writer && last_->writer->sequence == next.writer->sequence;
    last_->writer = next.writer;
    const std::int64_t renewal_ms = next.writer->renewal_ms;
    const bool is_recent = last_name_ && (renewal_ms == 0 || now - *last_name_ < renewal_ms);
    if (is_recent && has_same_sequence && last_name_ == series_.newest() && next == *last_) return {};
    last_ = std::move(next);
    last_name_.reset();
    // The clock of the former writer may be ahead.
    const BackupName name{owner_, std::max(now, series_.newest().value_or(no_timestamp) + 1)};
    MOLDAU_CHECK(put_and_read_back(text, name, report));
    series_.add(name.time, &*last_);
    last_name_ = name.time;
    return {};
}

Result<> Writer::put_and_read_back(const std::string& text, const BackupName& name, RoundReport& report) {
    const std::string key = store_.prefix + name.key();
    if (text.size() > max_backup_bytes)
        return fail(Errc::invalid,
                    fmt::format("its topics, settings and ACLs take more than {} MiB; enable tiered storage for the "
                                "largest topics, so that the backup need not list their records",
                                max_backup_bytes >> 20));
    MOLDAU_CHECK(store_.objects->put_short_lived(key, objects::Content::of(bytes_of(text))));
    report.uploaded_bytes += text.size();
    const Result<Backup> read = read_backup(store_, name);
    if (read && *read == *last_) return {};
    if (!read && !is_of_one_object(read.error())) return std::unexpected(read.error());
    MOLDAU_CHECK(store_.objects->remove(key));
    return fail(Errc::corrupt, "the backup that was written cannot be read back: " +
                                   (read ? key + " has other contents" : read.error().message));
}

// Backups go first, so that none is left without its packs. Packs of this round may be those of another writer.
Result<> Writer::remove_obsolete(std::int64_t delay_ms, Timestamp round_start, Timestamp now) {
    for (const Timestamp time : series_.thin(now, delay_ms))
        MOLDAU_CHECK(store_.objects->remove(store_.prefix + BackupName{owner_, time}.key()));
    const std::optional<std::set<PackName>> needed = series_.needed_packs(now, delay_ms);
    std::size_t removed = 0;
    for (const auto& [pack, size_bytes] : stored_packs_) {
        if (!needed || pack.time >= round_start || removed == max_pack_removals_in_round) break;
        if (needed->contains(pack) || last_->packs.contains(pack)) continue;
        MOLDAU_CHECK(store_.objects->remove(store_.prefix + pack.key(owner_)));
        ++removed;
    }
    return {};
}

}  // namespace moldau::backup
