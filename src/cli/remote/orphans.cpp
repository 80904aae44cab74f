// remote orphans: compares the objects in a store with the cluster's catalogue. It changes nothing.

#include <algorithm>
#include <set>

#include <moldau/base/json.h>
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
                             fmt::format("the cluster has no topic {}, so it has never tiered", topic_));
        if (topic->error != protocol::ErrorCode::none)
            co_return std::unexpected(failure_of(topic->error, "topic " + topic_));
        for (const auto& [index, partition] : topic->partitions) partitions_.push_back(index);
        CLI_CO_TRY(starts,
                   co_await list_offsets(context_.session, topic_, partitions_, earliest_offset, false, outage_));
        if (std::ranges::any_of(starts, [](const auto& each) { return each.second > Offset(0); }))
            co_return failed(FailureKind::other,
                             fmt::format("records of {} were deleted, so no object can be judged", topic_));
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

/// Topics that the catalogue does not know may be another cluster's. Lists the store again, because retention may have
/// deleted an object since. Waits for the store.
Result<std::vector<Finding>> find_orphans(const RemoteStore& store, const StoredSegments& stored,
                                          const Catalogue& catalogue) {
    std::set<std::string> keys;
    for (const auto& [name, objects] : stored) {
        if (!catalogue.knows_topic(name.topic_id) || catalogue.segments().contains(name.id)) continue;
        for (const ObjectKind kind : tiering::object_kinds)
            if (objects.size_of(kind)) keys.insert(store.key_of(name, kind));
    }
    std::vector<Finding> orphans;
    if (keys.empty()) return orphans;
    MOLDAU_CHECK(store.objects->list(store.prefix, [&](objects::ObjectEntry entry) {
        if (keys.contains(entry.key)) orphans.push_back({std::move(entry.key), "orphan", entry.size_bytes});
    }));
    return orphans;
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
    auto findings = co_await beside([&] { return find_orphans(store, *stored, catalogue); });
    if (!findings) co_return failed(FailureKind::other, findings.error().message);
    const auto missing = co_await beside([&] { return find_missing(store, *stored, catalogue); });
    if (!missing) co_return failed(FailureKind::other, missing.error().message);
    // Retention may have begun to delete these segments meanwhile.
    if (!missing->empty()) CLI_CO_CHECK(co_await reader.read_to_end());
    for (const auto& [id, finding] : *missing)
        if (const auto segment = catalogue.segments().find(id);
            segment != catalogue.segments().end() && segment->second->state == SegmentState::copy_finished)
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
