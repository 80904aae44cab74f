// remote orphans: compares the objects in a store with the cluster's catalogue. It changes nothing.

#include <algorithm>
#include <set>

#include <moldau/base/json.h>
#include <moldau/client/admin/all_topics.h>
#include <moldau/client/admin/remote_logs.h>
#include <moldau/client/consumer.h>
#include <moldau/client/offsets.h>
#include <moldau/metadata/topic_name.h>
#include <moldau/tiering/catalogue.h>

#include "../output/progress.h"
#include "../output/table.h"
#include "store.h"

namespace moldau::cli {
namespace {

using runtime::Task;
using tiering::Catalogue;
using tiering::ObjectKind;
using tiering::SegmentState;

/// Each costs a request to the store.
constexpr std::size_t max_missing_objects = 100;
/// A write in progress changes its file within that time, and a broker records the deletion of a topic.
constexpr runtime::Duration time_for_writes = std::chrono::seconds(1);

/// Reads `__remote_log_metadata`, and can go on with the records that have come since.
class CatalogueReader {
 public:
    explicit CatalogueReader(const Context& context) : context_(context), outage_(context.session.shard()) {}

    const Catalogue& catalogue() const { return catalogue_; }

    Task<Outcome<>> read_to_end() {
        if (partitions_.empty()) CLI_CO_CHECK(co_await find_starts());
        CLI_CO_TRY(ends, co_await list_offsets(context_.session, topic_, partitions_, latest_offset, false, outage_));
        const auto session = context_.session.another();  // the consumer closes it
        CLI_CO_CHECK(co_await session->refresh(std::vector{topic_}));
        Consumer consumer(*session, {.topic = topic_}, positions_, ends);
        // A consumer goes on after records that are deleted meanwhile, so its notices matter.
        consumer.on_notice(context_.notices());
        Outcome<> replayed = co_await replay(consumer);
        co_await consumer.finish();
        co_return replayed;
    }

 private:
    Task<Outcome<>> find_starts() {
        CLI_CO_CHECK(co_await context_.session.refresh(std::vector{topic_}));
        const TopicInfo* topic = context_.session.topic(topic_);
        if (topic == nullptr || topic->error == protocol::ErrorCode::unknown_topic_or_partition)
            co_return failed(FailureKind::not_found,
                             fmt::format("the cluster has no topic {}, so it has never used tiered storage", topic_));
        if (topic->error != protocol::ErrorCode::none)
            co_return std::unexpected(failure_of(topic->error, "topic " + topic_));
        for (const auto& [index, partition] : topic->partitions) partitions_.push_back(index);
        CLI_CO_TRY(starts,
                   co_await list_offsets(context_.session, topic_, partitions_, earliest_offset, false, outage_));
        if (std::ranges::any_of(starts, [](const auto& each) { return each.second > Offset(0); }))
            co_return failed(
                FailureKind::other,
                fmt::format("records of {} were deleted, so it is unknown which objects are still in use", topic_));
        positions_ = std::move(starts);
        co_return Outcome<>();
    }

    Task<Outcome<>> replay(Consumer& consumer) {
        while (true) {
            CLI_CO_TRY(fetched, co_await consumer.next());
            if (!fetched) co_return Outcome<>();
            for (const FetchedPartition& part : fetched->partitions)
                if (const Result<> replayed = replay(part); !replayed)
                    co_return std::unexpected(failure_of(replayed.error()));
        }
    }

    Result<> replay(const FetchedPartition& part) {
        Result<> replayed;
        const auto take = [&](Offset offset, Timestamp /*time*/, const protocol::RecordView& record) {
            if (auto changed = record.value ? catalogue_.replay(*record.value) : std::nullopt; !changed)
                replayed = std::unexpected(
                    std::move(changed).error().within(fmt::format("{}-{} at offset {}", topic_, part.index, offset)));
            positions_[part.index] = offset + 1;
            return replayed.has_value();
        };
        MOLDAU_CHECK(records_.read(part.records, part.from, {}, take));
        return replayed;
    }

    const Context& context_;
    const std::string topic_{metadata::remote_metadata_topic};
    Outage outage_;
    RecordsReader records_;
    std::vector<std::int32_t> partitions_;
    std::map<std::int32_t, Offset> positions_;
    Catalogue catalogue_;
};

struct Finding {
    std::string key;
    std::string_view problem;
    std::optional<std::uint64_t> size_bytes;
};

/// Returns the topics that have copies in use, and that the cluster lacks.
Task<Outcome<std::set<TopicId>>> find_absent_topics(Session& session, const Catalogue& catalogue) {
    std::map<TopicId, std::string> recorded;
    for (const auto& [key, copies] : catalogue.partitions())
        if (!copies.segments.empty()) recorded[key.first] = copies.segments.front()->name.topic;
    std::set<std::string> names;
    for (const auto& [id, name] : recorded) names.insert(name);
    if (!names.empty()) CLI_CO_CHECK(co_await session.refresh(std::vector(names.begin(), names.end())));
    std::set<TopicId> absent;
    for (const auto& [id, name] : recorded) {
        const TopicInfo* topic = session.topic(name);
        if (topic == nullptr) continue;
        const bool is_recreated =
            topic->error == protocol::ErrorCode::none && topic->id != TopicId() && topic->id != id;
        if (is_recreated || topic->error == protocol::ErrorCode::unknown_topic_or_partition) absent.insert(id);
    }
    co_return absent;
}

/// Returns the partitions with offsets that are neither local nor in a known copy.
Task<Outcome<std::set<tiering::PartitionKey>>> find_gaps(Session& session) {
    CLI_CO_CHECK(co_await refresh_all_topics(session));
    const RemoteOverview overview = co_await fetch_remote_logs(session);
    std::set<tiering::PartitionKey> gaps;
    for (const auto& [name, replica] : overview.replicas)
        if (const TopicInfo* topic = session.topic(name.topic); topic != nullptr && replica.gap != no_offset)
            gaps.emplace(topic->id, PartitionIndex(name.partition));
    co_return gaps;
}

/// Topics that the catalogue does not know may be another cluster's. Lists the store again, because retention may have
/// deleted an object since. Waits for the store.
Result<std::vector<Finding>> find_orphans(const RemoteStore& store, const StoredSegments& stored,
                                          const Catalogue& catalogue, const std::set<TopicId>& absent,
                                          const std::set<tiering::PartitionKey>& gaps) {
    std::map<std::string, std::string_view> problems;
    for (const auto& [name, objects] : stored) {
        const bool has_gap = gaps.contains({name.topic_id, name.partition});
        if (!catalogue.knows_topic(name.topic_id) && !has_gap) continue;
        const auto recorded = catalogue.segments().find(name.id);
        const bool is_forgotten = recorded == catalogue.segments().end();
        if (!is_forgotten &&
            (recorded->second->state == SegmentState::delete_started || !absent.contains(name.topic_id)))
            continue;
        const std::string_view forgotten = has_gap ? "may fill a gap" : "orphan";
        for (const ObjectKind kind : tiering::object_kinds)
            if (objects.size_of(kind)) problems[store.key_of(name, kind)] = is_forgotten ? forgotten : "deleted topic";
    }
    std::vector<Finding> orphans;
    if (problems.empty()) return orphans;
    MOLDAU_CHECK(store.objects->list(store.prefix, [&](objects::ObjectEntry entry) {
        if (const auto found = problems.find(entry.key); found != problems.end())
            orphans.push_back({std::move(entry.key), found->second, entry.size_bytes});
    }));
    return orphans;
}

/// Waits for the store.
Result<std::set<objects::ObjectEntry>> list_temporary_files(const RemoteStore& store) {
    std::set<objects::ObjectEntry> files;
    MOLDAU_CHECK(store.objects->list_temporary(
        store.prefix,
        [&files](objects::ObjectEntry entry, Timestamp /*modified_at*/) { files.insert(std::move(entry)); }));
    return files;
}

/// Returns the temporary files that nobody is writing.
Task<Result<std::vector<Finding>>> find_temporary_files(const Context& context, const RemoteStore& store) {
    runtime::Shard& shard = context.world.shard;
    const auto list = [&store] { return list_temporary_files(store); };
    CLI_CO_TRY(before, co_await runtime::run_blocking(context.world.disk, shard, list));
    std::vector<Finding> findings;
    if (before.empty()) co_return findings;
    co_await runtime::sleep_until(shard, shard.now() + time_for_writes);
    CLI_CO_TRY(after, co_await runtime::run_blocking(context.world.disk, shard, list));
    for (const objects::ObjectEntry& file : after)
        if (before.contains(file)) findings.push_back({file.key, "temporary", file.size_bytes});
    co_return findings;
}

/// The list is older than the catalogue, so the store is asked again before an object counts. Waits for the store.
Result<bool> is_stored(const RemoteStore& store, const std::string& key) {
    const Result<Bytes> first_byte = store.objects->get(key, {0, 1});
    if (!first_byte && first_byte.error().code != Errc::not_found) return std::unexpected(first_byte.error());
    return first_byte.has_value();
}

/// Returns the objects that finished copies lack, with the ids of their segments.
Result<std::multimap<Uuid, Finding>> find_missing(const RemoteStore& store, const StoredSegments& stored,
                                                  const Catalogue& catalogue) {
    std::multimap<Uuid, Finding> missing;
    for (const auto& [id, recorded] : catalogue.segments()) {
        const tiering::RemoteSegment& segment = *recorded;
        if (segment.state != SegmentState::copy_finished || missing.size() >= max_missing_objects) continue;
        const auto listed = stored.find(segment.name);
        for (const ObjectKind kind : tiering::object_kinds) {
            std::string key = segment.key_of(kind, store.prefix);
            const auto size = listed == stored.end() ? std::nullopt : listed->second.size_of(kind);
            if (size && kind == ObjectKind::log && size != segment.size_bytes)
                missing.insert({id, {key, "wrong size", size}});
            if (size) continue;
            MOLDAU_TRY(is_there, is_stored(store, key));
            if (!is_there) missing.insert({id, {std::move(key), "missing", std::nullopt}});
        }
    }
    return missing;
}

Task<Outcome<std::vector<Finding>>> compare_with_catalogue(const Context& context, const RemoteStore& store) {
    const auto beside = [&context](auto work) {
        return runtime::run_blocking(context.world.disk, context.world.shard, work);
    };
    // The store comes first: a copy is recorded before its upload, so the catalogue knows each listed object in use.
    const Result<StoredSegments> stored = co_await beside([&store] { return list_segments(store); });
    if (!stored) co_return failed(FailureKind::other, stored.error().message);
    CatalogueReader reader(context);
    CLI_CO_CHECK(co_await reader.read_to_end());
    const Catalogue& catalogue = reader.catalogue();
    CLI_CO_TRY(absent, co_await find_absent_topics(context.session, catalogue));
    if (!absent.empty()) {
        co_await runtime::sleep_until(context.world.shard, context.world.shard.now() + time_for_writes);
        CLI_CO_CHECK(co_await reader.read_to_end());
    }
    CLI_CO_TRY(gaps, co_await find_gaps(context.session));
    auto findings = co_await beside([&] { return find_orphans(store, *stored, catalogue, absent, gaps); });
    if (!findings) co_return failed(FailureKind::other, findings.error().message);
    const auto temporary = co_await find_temporary_files(context, store);
    if (!temporary) co_return failed(FailureKind::other, temporary.error().message);
    findings->insert(findings->end(), temporary->begin(), temporary->end());
    const auto missing = co_await beside([&] { return find_missing(store, *stored, catalogue); });
    if (!missing) co_return failed(FailureKind::other, missing.error().message);
    // Retention may have begun to delete these segments meanwhile.
    if (!missing->empty()) CLI_CO_CHECK(co_await reader.read_to_end());
    for (const auto& [id, finding] : *missing)
        if (const auto segment = catalogue.segments().find(id); segment != catalogue.segments().end() &&
                                                                segment->second->state == SegmentState::copy_finished &&
                                                                !absent.contains(segment->second->name.topic_id))
            findings->push_back(finding);
    if (missing->size() >= max_missing_objects) context.note("moldau: more objects may be missing than are shown");
    std::ranges::sort(*findings, {}, &Finding::key);
    co_return std::move(*findings);
}

}  // namespace

CommandTask remote_orphans(const Context& context, const RemoteCommand& asked) {
    const Outcome<std::vector<Finding>> findings = co_await compare_with_catalogue(context, *asked.store);
    if (!findings) co_return context.report(findings.error());
    Table table({{"PROBLEM"}, {"SIZE", Align::right}, {"KEY"}});
    Json json;
    json.begin_array();
    for (const Finding& each : *findings) {
        table.add({std::string(each.problem),
                   each.size_bytes ? size_text(static_cast<std::int64_t>(*each.size_bytes)) : "-", visible(each.key)});
        json.begin_object()
            .field("key", each.key)
            .field("problem", each.problem)
            .field("size_bytes", each.size_bytes)
            .end_object();
    }
    if (context.json()) {
        context.print(json.end_array().take() + "\n");
    } else {
        table.empty() ? context.note("The store and the cluster agree.") : context.print(table.text());
    }
    co_return findings->empty() ? ExitCode::ok : ExitCode::failed;
}

}  // namespace moldau::cli
