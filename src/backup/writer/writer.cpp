#include <algorithm>
#include <ranges>
#include <set>

#include <moldau/backup/extents.h>
#include <moldau/backup/size_limit.h>
#include <moldau/backup/writer.h>
#include <moldau/base/log.h>
#include <moldau/declared/exported_state.h>
#include <moldau/metadata/topic_name.h>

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

/// Returns an id above `recorded`. Its upper half counts the stored backups, so that no number of failed attempts
/// overtakes the backups of another copy of the cluster. Its lower half is random, so that two copies choose different
/// ids.
std::int64_t next_backup_id(std::int64_t stored, std::int64_t recorded, runtime::Random& random) {
    constexpr std::int64_t lower_half = UINT32_MAX;
    const auto step = static_cast<std::int64_t>(1 + random.below(1 << 16));
    return std::min(std::max(stored | lower_half, recorded), INT64_MAX - step) + step;
}

/// Drops the extents whose packs the store lacks, and the packs without extents. Returns whether a pack was lost.
bool compare_packs(Backup& backup, const PackSizes& stored) {
    bool has_lost = false;
    std::set<PackName> used;
    backup.for_each_partition([&](std::string_view, std::int32_t, PartitionBackup& partition) {
        if (drop_lost_extents(partition, backup.packs, stored)) has_lost = partition.is_lagging = true;
        for (const Extent& extent : partition.extents) used.insert(extent.pack);
    });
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

Task<bool> Writer::watch(RoundOptions options) {
    RoundReport report;
    static_cast<void>(co_await check_store(options, report));
    co_return report.is_locked_out;
}

Task<Outcome<>> Writer::check_store(const RoundOptions& options, RoundReport& report) {
    MOLDAU_CO_CHECK(co_await with_store(report, [this] { return read_additions(); }));
    const std::int64_t recorded = std::max(options.read_id(), recorded_id_);
    if (stored_id_ <= recorded) co_return Outcome<>();
    // This fails if the metadata of this broker merely lags.
    MOLDAU_CO_CHECK(co_await options.record_id(recorded));
    report.is_locked_out = true;
    log::warn("the store has a backup with the id {}, but this cluster's last id is {}", stored_id_, recorded);
    co_return client::failed(client::FailureKind::other, "this cluster is locked out");
}

Task<Outcome<>> Writer::try_round(const RoundOptions& options, RoundReport& report) {
    const GuardedClock::Reading began = options.read_clock();
    const Timestamp round_start = began.earliest;
    MOLDAU_CO_CHECK(co_await check_store(options, report));
    if (!trial_names_.empty()) {
        const runtime::TimePoint steady_now = session_.shard().now();
        const Timestamp now = options.read_clock().earliest;
        MOLDAU_CO_CHECK(co_await with_store(report, [&] { return correct_names(now, steady_now); }));
        if (began.is_trusted) trial_names_.clear();
    }
    busy_since_ = std::min(busy_since_.value_or(round_start), round_start);
    MOLDAU_CO_TRY(next, co_await collect(options, report));
    if (!options.is_still_writer()) co_return Outcome<>();
    // Once more, because the packs may have taken long. The listing also confirms them.
    MOLDAU_CO_CHECK(co_await check_store(options, report));
    const std::optional<DeletedSegmentsByTopic> deleted = options.deleted_segments();
    const GuardedClock::Reading time = options.read_clock();
    const runtime::TimePoint steady_now = session_.shard().now();
    const Timestamp now = time.earliest;
    const std::int64_t delay_ms = options.delete_delay_ms;
    next.writer = options.own_stamp();
    next.writer->renewal_ms = options.renewal_ms;
    next.writer->sequence =
        next_backup_id(stored_id_, std::max(options.read_id(), recorded_id_), session_.shard().random());
    std::string text;
    MOLDAU_CO_CHECK(co_await with_store(report, [&]() -> Result<> {
        MOLDAU_TRY(encoded, finish_backup(std::move(next), deleted, delay_ms, now, report));
        text = std::move(encoded);
        return {};
    }));
    Outcome<> stored;
    if (!text.empty()) stored = co_await store_backup(options, std::move(text), now, report);
    if (last_name_ && !time.is_trusted) trial_names_.try_emplace(*last_name_, steady_now);
    // A restore in progress is no fault of the backups.
    if (stored && (!last_->defects.empty() || !last_->lagging_partitions().empty()))
        report.problem = fmt::format("the newest backup is incomplete: {}{}", last_->describe_lack(),
                                     report.problem.empty() ? "" : " (" + report.problem + ")");
    if (!options.is_still_writer() || !time.is_trusted) co_return stored;
    // A full store takes no backup until something is removed.
    const Outcome<> removed = co_await with_store(report, [&] { return remove_obsolete(delay_ms, round_start, now); });
    co_return stored ? removed : stored;
}

// The id is recorded after the records were read and before their backup, so disks that have the id have the records.
Task<Outcome<>> Writer::store_backup(const RoundOptions& options, std::string text, Timestamp now,
                                     RoundReport& report) {
    std::int64_t& id = last_->writer->sequence;
    MOLDAU_CO_TRY(is_recorded, co_await options.record_id(id));
    if (is_recorded) recorded_id_ = id;
    if (!is_recorded) id = stored_id_;
    if (!options.is_still_writer()) co_return Outcome<>();
    co_return co_await with_store(report, [&]() -> Result<> {
        if (!is_recorded) text = write_backup(*last_);
        // The clock of the former writer may be ahead.
        const BackupName name{owner_, std::max(now, series_.newest().value_or(no_timestamp) + 1)};
        MOLDAU_CHECK(put_and_read_back(text, name, report));
        series_.add(name.time, &*last_);
        last_name_ = name.time;
        stored_id_ = std::max(stored_id_, id);
        return {};
    });
}

// The order makes the backup consistent. A record is deleted after its group has committed, and is committed before.
// So the starts of the logs are read before the offsets of the groups, and their ends afterwards.
Task<Outcome<Backup>> Writer::collect(const RoundOptions& options, RoundReport& report) {
    Backup next{.cluster_id = cluster_id_, .packs = last_->packs, .topic_defaults = options.topic_defaults};
    MOLDAU_CO_TRY(cluster, co_await reader_->read_topics(options, next));
    const auto deadline = [&] { return runtime::after(session_.shard().now(), options.time_for_packs); };
    RecordRound records(session_, owner_, options, next);
    records.add_topics(cluster, *last_);
    const bool has_surveyed_topics = co_await records.survey(!has_compared_);
    co_await reader_->read_groups(cluster, *last_, next);
    if (records.holds_records()) co_await reader_->await_commits(cluster, next);
    // After the survey, so that it names each segment that the backup counts on.
    RecordRound catalogue(session_, owner_, options, next);
    if (options.lists_segments) catalogue.add_catalogue(cluster, *last_);
    const bool has_surveyed_catalogue = co_await catalogue.survey(!has_compared_);
    co_await catalogue.write_packs(deadline(), *busy_since_);
    if (catalogue.is_lagging()) records.keep_extents(*last_);
    if (records.holds_records()) co_await records.write_packs(deadline(), *busy_since_);
    // Last, so that it has the schema of each record.
    co_await reader_->read_schemas(*last_, next);
    co_await reader_->drop_deleted_topics(*last_, next);
    if (!next.topics.contains(std::string(metadata::registry_topic))) next.schemas.clear();
    has_compared_ = has_compared_ || (has_surveyed_topics && has_surveyed_catalogue && last_name_);
    report.has_more = records.has_more() || catalogue.has_more();
    report.problem = records.problem().empty() ? catalogue.problem() : records.problem();
    if (report.problem.empty()) report.problem = reader_->problem();
    co_return next;
}

Result<OwnObjects> Writer::list_objects() const {
    MOLDAU_TRY(listed, list_own_objects(store_, owner_));
    if (expects_backups_ && listed.backups.empty()) return std::unexpected(lacks_backups(store_));
    return listed;
}

Result<std::optional<Backup>> Writer::add_to_series(Timestamp time) {
    Result<Backup> backup = read_backup(store_, {owner_, time});
    if (!backup && !is_of_one_object(backup.error())) return std::unexpected(backup.error());
    series_.add(time, backup ? &*backup : nullptr);
    if (!backup) return std::nullopt;
    if (backup->writer) stored_id_ = std::max(stored_id_, backup->writer->sequence);
    return std::optional(std::move(*backup));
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
    // A backup stays after its predecessors, which may be those of a writer whose clock is ahead.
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
    for (auto time = listed.backups.rbegin(); !last_ && time != listed.backups.rend(); ++time) {
        MOLDAU_TRY(newest, add_to_series(*time));
        last_ = std::move(newest);
    }
    if (!last_) last_.emplace();
    // An older unknown backup may be one that this writer has failed to remove.
    const Timestamp known_until = series_.newest().value_or(no_timestamp);
    for (const Timestamp time : listed.backups)
        if (!series_.contains(time) && (time > known_until || time == *listed.backups.rbegin()))
            MOLDAU_CHECK(add_to_series(time));
    series_.take_listing(listed.backups);
    return {};
}

Result<std::string> Writer::finish_backup(Backup next, const std::optional<DeletedSegmentsByTopic>& deleted,
                                          std::int64_t delay_ms, Timestamp now, RoundReport& report) {
    while (const auto time = series_.next_to_read(now, delay_ms)) MOLDAU_CHECK(add_to_series(*time));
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
    // The stamp alone is no reason for another backup.
    last_->writer = next.writer;
    const std::int64_t renewal_ms = next.writer->renewal_ms;
    const bool is_recent = last_name_ && (renewal_ms == 0 || now - *last_name_ < renewal_ms);
    if (is_recent && last_name_ == series_.newest() && next == *last_) return std::string();
    last_ = std::move(next);
    last_name_.reset();
    return text;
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
