#include <algorithm>
#include <set>

#include <moldau/backup/extents.h>
#include <moldau/backup/writer.h>
#include <moldau/declared/exported_state.h>

#include "writer/cluster_reader.h"
#include "writer/record_round.h"

namespace moldau::backup {

using client::Outcome;
using runtime::Task;

namespace {

/// The next backup must not wait for a long list of them.
constexpr std::size_t max_pack_removals_in_round = 256;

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
    if (const Outcome<> done = co_await try_round(options, report); !done) {
        report.problem = done.error().message;
        report.has_more = false;
    }
    if (!report.has_more) busy_since_.reset();
    if (!last_) co_return report;
    report.lagging_partitions = last_->lagging_partitions().size();
    for (const auto& [name, size_bytes] : last_->packs) report.pack_bytes += size_bytes;
    co_return report;
}

Task<Outcome<>> Writer::try_round(const RoundOptions& options, RoundReport& report) {
    runtime::Clock& clock = session_.shard().clock();
    const Timestamp round_start = clock.wall_time();
    busy_since_ = busy_since_.value_or(round_start);
    if (!last_) MOLDAU_CO_CHECK(co_await with_store(report, [this] { return load_newest(); }));
    MOLDAU_CO_TRY(next, co_await collect(options, report));
    if (!options.is_still_writer()) co_return Outcome<>();
    const std::optional<DeletedSegmentsByTopic> deleted = options.deleted_segments();
    const Timestamp now = clock.wall_time();
    MOLDAU_CO_CHECK(
        co_await with_store(report, [&] { return store_backup(std::move(next), deleted, options, now, report); }));
    if (!last_->is_complete())
        report.problem = fmt::format("the newest backup is incomplete: {}{}", last_->describe_lack(),
                                     report.problem.empty() ? "" : " (" + report.problem + ")");
    if (!options.is_still_writer()) co_return Outcome<>();
    co_return co_await with_store(report, [&] { return remove_obsolete(options.delete_delay_ms, round_start, now); });
}

// The order makes the backup consistent. A record is deleted after its group has committed, and is committed before.
// So the starts of the logs are read before the offsets of the groups, and their ends afterwards.
Task<Outcome<Backup>> Writer::collect(const RoundOptions& options, RoundReport& report) {
    Backup next{.cluster_id = cluster_id_};
    MOLDAU_CO_TRY(cluster, co_await reader_->read_topics(options, next));
    RecordRound records(session_, owner_, cluster, options, *last_, next);
    co_await records.survey();
    co_await reader_->read_groups(cluster, *last_, next);
    if (records.holds_records()) {
        co_await reader_->await_commits(cluster, next);
        co_await records.write_packs(runtime::after(session_.shard().now(), options.time_for_packs), *busy_since_);
    }
    // Last, so that it has the schema of each record.
    co_await reader_->read_schemas(*last_, next);
    co_await reader_->drop_deleted_topics(*last_, next);
    report.has_more = records.has_more();
    report.problem = records.problem().empty() ? reader_->problem() : records.problem();
    co_return next;
}

Result<> Writer::load_newest() {
    MOLDAU_TRY(listed, list_own_objects(store_, owner_));
    for (auto time = listed.backups.rbegin(); time != listed.backups.rend() && !last_; ++time) {
        Result<Backup> backup = read_backup(store_, {owner_, *time});
        if (!backup && !is_of_one_object(backup.error())) return std::unexpected(backup.error());
        series_.add(*time, backup ? &*backup : nullptr);
        if (backup) last_ = std::move(*backup);
    }
    if (!last_) last_.emplace();
    return {};
}

Result<> Writer::store_backup(Backup next, const std::optional<DeletedSegmentsByTopic>& deleted,
                              const RoundOptions& options, Timestamp now, RoundReport& report) {
    MOLDAU_TRY(listed, list_own_objects(store_, owner_));
    stored_packs_ = listed.packs;
    if (!last_name_ || !last_->defects.empty() || next.declaration != last_->declaration) check_declaration(next);
    if (compare_packs(next, stored_packs_))
        report.problem =
            "the store lacks packs that brokers have written. They are written again; if this lasts, give "
            "all brokers the same bucket and prefix, or the same shared mount";
    series_.take_listing(listed.backups);
    while (const auto time = series_.next_to_read(now, options.delete_delay_ms)) {
        const Result<Backup> earlier = read_backup(store_, {owner_, *time});
        if (!earlier && !is_of_one_object(earlier.error())) return std::unexpected(earlier.error());
        series_.add(*time, earlier ? &*earlier : nullptr);
    }
    next.deletions = series_.name_deletions(next, deleted, last_->deletions, now, options.delete_delay_ms);
    if (last_name_ && last_name_ == series_.newest() && next == *last_) return {};
    last_ = std::move(next);
    last_name_.reset();
    // The clock of the former writer may be ahead.
    const BackupName name{owner_, std::max(now, series_.newest().value_or(no_timestamp) + 1)};
    MOLDAU_CHECK(put_and_read_back(*last_, name, report));
    series_.add(name.time, &*last_);
    last_name_ = name.time;
    return {};
}

Result<> Writer::put_and_read_back(const Backup& backup, const BackupName& name, RoundReport& report) {
    const std::string key = store_.prefix + name.key();
    const std::string text = write_backup(backup);
    if (text.size() > max_backup_bytes)
        return fail(Errc::invalid, fmt::format("it has more than {} MiB", max_backup_bytes >> 20));
    MOLDAU_CHECK(store_.objects->put(key, objects::Content::of(bytes_of(text))));
    report.uploaded_bytes += text.size();
    const Result<Backup> read = read_backup(store_, name);
    if (read && *read == backup) return {};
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
        if (needed->contains(pack)) continue;
        MOLDAU_ASSERT(!last_->packs.contains(pack));
        MOLDAU_CHECK(store_.objects->remove(store_.prefix + pack.key(owner_)));
        ++removed;
    }
    return {};
}

}  // namespace moldau::backup
