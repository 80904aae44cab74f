// The steps of a restore that bring the records back.

#include <algorithm>

#include <moldau/client/partitioner.h>
#include <moldau/client/retry.h>
#include <moldau/client/single_partition.h>
#include <moldau/metadata/topic_name.h>
#include <moldau/protocol/batch_builder.h>
#include <moldau/protocol/messages/restore_records.h>
#include <moldau/runtime/all.h>

#include "restore/steps.h"

namespace moldau::backup {

using client::Outcome;
using client::Session;
using client::TopicPartition;
using runtime::Task;
using tiering::IndexKind;
using tiering::Manifest;
using tiering::ObjectKind;
using tiering::SegmentState;
using Waiting = Outcome<std::optional<client::WaitReason>>;

namespace {

constexpr std::size_t restored_batch_bytes = 256 << 10;
constexpr std::size_t restored_request_bytes = 4 << 20;
/// Extents of several partitions are read and sent together.
constexpr std::size_t max_extents_at_once = 64;
constexpr std::uint64_t max_extent_bytes_at_once = 256 << 20;

struct SegmentCopy {
    const Manifest* source;
    const Restoration* partition;
    Manifest target;
};

Task<Waiting> try_to_produce(Session& session, const TopicPartition& name, const Bytes& batch) {
    const Outcome<Offset> produced = co_await client::produce_batch(session, name, batch);
    if (produced) co_return std::nullopt;
    if (produced.error().code == client::FailureKind::not_found) co_return produced.error().message;
    co_return std::unexpected(produced.error());
}

/// Returns why these topics cannot be used yet.
Task<Waiting> find_topics(Session& session, const std::vector<std::string>& names) {
    MOLDAU_CO_CHECK(co_await session.refresh(names));
    for (const std::string& name : names) {
        const client::TopicInfo* topic = session.topic(name);
        if (topic != nullptr && topic->error == protocol::ErrorCode::topic_authorization_failed)
            co_return std::unexpected(client::failure_of(topic->error, "topic " + name));
        if (topic == nullptr || topic->partitions.empty())
            co_return fmt::format("topic {} does not exist; see whether the brokers log that tiered storage is off",
                                  name);
    }
    co_return std::nullopt;
}

Task<Outcome<>> record_copies(Session& session, const std::vector<SegmentCopy>& copies, std::size_t partitions,
                              SegmentState state) {
    std::map<std::int32_t, std::vector<Bytes>> values;
    for (const SegmentCopy& copy : copies) {
        const tiering::RemoteSegment segment = copy.target.as_segment();
        const std::int32_t index = client::partition_of_key(tiering::partitioning_key(segment.partition()),
                                                            static_cast<std::int32_t>(partitions));
        values[index].push_back(tiering::encode_change(segment, state, no_node, session.shard().clock().wall_time()));
    }
    for (const auto& [index, of_partition] : values) {
        std::vector<RawRecord> records;
        for (const Bytes& value : of_partition) records.push_back({std::nullopt, value});
        const TopicPartition name{std::string(metadata::remote_metadata_topic), index};
        MOLDAU_CO_CHECK(co_await write_in_order(session, name, std::move(records)));
    }
    co_return Outcome<>();
}

/// A replica takes its log start from the epochs in the indexes, so they must reach back to the restored start.
/// Returns the manifest of the new indexes.
Result<Manifest> write_indexes_with_history(const Store& store, const SegmentCopy& copy) {
    const std::string key = store.key_of(copy.source->segment, ObjectKind::indexes);
    MOLDAU_TRY(indexes, store.objects->get(key, {0, copy.source->indexes_bytes}));
    if (indexes.size() != copy.source->indexes_bytes)
        return fail(Errc::corrupt, fmt::format("the object '{}' is too short, so it is damaged", key));
    storage::LeaderEpochCache history = copy.partition->history.epochs;
    static_cast<void>(history.truncate_from_end(copy.target.end));
    static_cast<void>(history.truncate_from_start(copy.partition->offsets.start));
    const std::string epochs = history.encode();
    Bytes written;
    std::array<std::uint64_t, tiering::index_kinds> sizes{};
    for (std::size_t i = 0; i < sizes.size(); ++i) {
        const auto kind = static_cast<IndexKind>(i);
        const ByteView part = kind == IndexKind::epochs ? bytes_of(epochs) : copy.source->part_of(indexes, kind);
        written.insert(written.end(), part.begin(), part.end());
        sizes.at(i) = part.size();
    }
    MOLDAU_CHECK(
        store.objects->put(store.key_of(copy.target.segment, ObjectKind::indexes), objects::Content::of(written)));
    return tiering::manifest_of(copy.target.as_segment(), sizes);
}

Result<> copy_objects(const Store& store, const SegmentCopy& copy, Timestamp now) {
    const auto copy_object = [&](ObjectKind kind) {
        return store.objects->copy(store.key_of(copy.source->segment, kind), store.key_of(copy.target.segment, kind));
    };
    MOLDAU_CHECK(copy_object(ObjectKind::log));
    const bool is_pieced = copy.partition->history.is_pieced;
    if (!is_pieced) MOLDAU_CHECK(copy_object(ObjectKind::indexes));
    MOLDAU_TRY(manifest, is_pieced ? write_indexes_with_history(store, copy) : Result<Manifest>(copy.target));
    const std::string text = tiering::write_manifest(manifest, no_node, now);
    return store.objects->put(store.key_of(copy.target.segment, ObjectKind::manifest),
                              objects::Content::of(bytes_of(text)));
}

/// The extents of one partition that are still to be appended.
struct ExtentQueue {
    TopicPartition name;
    TopicId id;
    Offset log_start;
    Offset end;  ///< of the log
    std::span<const Extent> rest;
    Bytes batches{};                 ///< of the first extent, or of the tail's next piece
    const Manifest* tail = nullptr;  ///< until its last piece is read
    std::uint64_t tail_position = 0;
    Offset tail_end{};

    bool is_done() const { return rest.empty() && tail == nullptr; }
};

/// Reads the next piece of the tail, and keeps the batches that are to be restored.
Result<> read_tail(const Store& store, ExtentQueue& queue) {
    MOLDAU_TRY(piece, read_batches(store, *queue.tail, queue.tail_position));
    queue.tail_position += piece.size();
    bool is_last = queue.tail_position >= queue.tail->log_bytes;
    protocol::BatchIterator batches(piece);
    for (protocol::BatchView batch; batches.next(batch);) {
        is_last = is_last || batch.next_offset() >= queue.tail_end;
        if (batch.next_offset() > queue.end && batch.base_offset() < queue.tail_end)
            queue.batches.insert(queue.batches.end(), batch.bytes().begin(), batch.bytes().end());
    }
    if (is_last) queue.tail = nullptr;
    return {};
}

Task<Waiting> try_to_append(Session& session, const ExtentQueue& queue, ByteView batches) {
    if (session.leader_of(queue.name.topic, queue.name.partition) == no_node)
        MOLDAU_CO_CHECK(co_await session.refresh(std::vector{queue.name.topic}));
    const client::CallOptions options{.node = session.leader_of(queue.name.topic, queue.name.partition)};
    if (options.node == no_node) co_return fmt::format("{} has no leader", to_text(queue.name));
    protocol::RestoreRecordsRequest request;
    request.timeout_ms = static_cast<std::int32_t>(session.timeout() / std::chrono::milliseconds(2));
    request.topic_id = queue.id;
    request.partition_index = PartitionIndex(queue.name.partition);
    request.log_start = queue.log_start;
    request.from = queue.end;
    request.records = protocol::Records::borrow(batches);
    const auto answer = co_await session.call(request, options);
    if (answer && answer->message.error_code == protocol::ErrorCode::none) co_return std::nullopt;
    const client::Failure failure =
        answer ? client::failure_of(answer->message.error_code, to_text(queue.name), answer->message.error_message)
               : answer.error();
    if (failure.retriable) MOLDAU_CO_CHECK(co_await session.refresh(std::vector{queue.name.topic}));
    co_return std::unexpected(failure);
}

/// Returns the first whole batches of `rest` that make up one request.
ByteView next_request(ByteView rest) {
    std::size_t size_bytes = 0;
    while (size_bytes < std::min(rest.size(), restored_request_bytes)) {
        const protocol::ParsedBatch parsed = protocol::parse_batch(rest.subspan(size_bytes));
        if (parsed.status == protocol::BatchStatus::corrupt || parsed.size_bytes > rest.size() - size_bytes)
            return rest;
        if (size_bytes > 0 && size_bytes + parsed.size_bytes > restored_request_bytes) break;
        size_bytes += parsed.size_bytes;
    }
    return rest.first(size_bytes);
}

/// Without batches it only sets the log start.
Task<Outcome<>> append_first_extent(Session& session, runtime::Duration wait, ExtentQueue& queue,
                                    RestoreProgress& progress) {
    constexpr runtime::Duration retry_interval = std::chrono::milliseconds(50);
    ByteView rest = queue.batches;
    do {
        const ByteView batches = next_request(rest);
        MOLDAU_CO_CHECK(co_await client::retry_until(
            session, runtime::after(session.shard().now(), wait),
            [&] { return try_to_append(session, queue, batches); }, retry_interval));
        rest = rest.subspan(batches.size());
        progress.done_bytes += batches.size();
    } while (!rest.empty());
    Bytes().swap(queue.batches);
    if (queue.rest.empty()) co_return Outcome<>();
    queue.end = queue.rest.front().end;
    queue.rest = queue.rest.subspan(1);
    co_return Outcome<>();
}

/// Leaves out the extents that an earlier run has appended.
Outcome<std::vector<ExtentQueue>> list_queues(const RestorePlan& plan, const client::MirrorOverview& overview,
                                              RestoreProgress& progress) {
    std::vector<ExtentQueue> queues;
    for (const auto& [name, topic] : plan.topics) {
        if (!topic.adopts()) continue;
        if (!overview.topics.contains(name))
            return client::failed(client::FailureKind::other,
                                  fmt::format("topic '{}' has been deleted meanwhile", name));
        const client::MirroredTopic& present = overview.topics.at(name);
        for (const auto& [index, partition] : topic.partitions) {
            ExtentQueue queue{
                {name, index}, present.id, partition.offsets.start, partition.segments_end(), partition.extents};
            if (partition.tail) queue.tail = &*partition.tail;
            queue.tail_end = partition.offsets.end;
            const client::MirrorPartition* log = present.find(index);
            while (log != nullptr && queue.rest.size() > 1 && queue.rest.front().end <= log->high_watermark) {
                progress.done_bytes += queue.rest.front().size_bytes;
                queue.rest = queue.rest.subspan(1);
            }
            // An earlier run may have taken older segments, which a gap separates from these.
            const bool begins_earlier = log == nullptr || log->log_start < partition.offsets.start;
            if (!queue.is_done() || partition.segments.empty() || begins_earlier) queues.push_back(std::move(queue));
        }
    }
    return queues;
}

}  // namespace

Task<Outcome<>> write_in_order(Session& session, TopicPartition partition, std::vector<RawRecord> records) {
    for (auto next = records.begin(); next != records.end();) {
        protocol::BatchBuilder builder({});
        for (; next != records.end(); ++next) {
            const protocol::RecordToWrite record{session.shard().clock().wall_time(), next->key, next->value};
            if (!builder.empty() &&
                builder.size_bytes() + protocol::BatchBuilder::record_size_bound(record) > restored_batch_bytes)
                break;
            builder.append(record);
        }
        const Bytes batch = builder.finish();
        MOLDAU_CO_CHECK(co_await client::retry_until(session, session.deadline(),
                                                     [&] { return try_to_produce(session, partition, batch); }));
    }
    co_return Outcome<>();
}

Task<Outcome<>> copy_restored_segments(const RestoreContext& context, const RestorePlan& plan,
                                       RestoreProgress& progress) {
    Session& session = context.session;
    std::vector<std::string> names{std::string(metadata::remote_metadata_topic)};
    const auto has_segments = [](const auto& each) { return !each.second.segments.empty(); };
    for (const auto& [name, topic] : plan.topics)
        if (topic.adopts() && std::ranges::any_of(topic.partitions, has_segments)) names.push_back(name);
    if (names.size() == 1) co_return Outcome<>();
    MOLDAU_CO_CHECK(
        co_await client::retry_until(session, session.deadline(), [&] { return find_topics(session, names); }));
    const std::size_t partitions = session.topic(names.front())->partitions.size();
    std::vector<SegmentCopy> copies;
    for (const std::string& name : std::span(names).subspan(1))
        for (const auto& [index, partition] : plan.topics.at(name).partitions)
            for (const Manifest& source : partition.segments)
                copies.push_back({&source, &partition, restored_segment(source, name, session.topic(name)->id)});
    MOLDAU_CO_CHECK(co_await record_copies(session, copies, partitions, SegmentState::copy_started));
    const auto copy_unless_stored = [&, now = session.shard().clock().wall_time()](std::size_t index) -> Result<> {
        const auto stored = plan.stored.find(copies[index].target.segment);
        if (stored == plan.stored.end() || !stored->second.size_of(ObjectKind::manifest))
            MOLDAU_CHECK(copy_objects(context.store, copies[index], now));
        progress.done_bytes += copies[index].target.log_bytes;
        return {};
    };
    MOLDAU_CO_CHECK(
        co_await with_store(context, [&] { return context.store.for_each(copies.size(), copy_unless_stored); }));
    co_return co_await record_copies(session, copies, partitions, SegmentState::copy_finished);
}

Task<Outcome<>> append_extents(const RestoreContext& context, const RestoreOptions& options, RestorePlan& plan,
                               RestoreProgress& progress) {
    MOLDAU_CO_TRY(overview, co_await client::fetch_mirrors(context.session));
    MOLDAU_CO_TRY(queues, list_queues(plan, overview, progress));
    while (!queues.empty()) {
        std::size_t count = 0;
        for (std::uint64_t bytes = 0;
             count < std::min(queues.size(), max_extents_at_once) && bytes < max_extent_bytes_at_once; ++count)
            bytes += queues[count].rest.empty() ? 0 : queues[count].rest.front().size_bytes;
        std::atomic<bool> has_met_damage = false;
        const auto read = [&](std::size_t index) -> Result<> {
            if (queues[index].tail != nullptr) return read_tail(context.store, queues[index]);
            if (queues[index].rest.empty()) return {};
            Result<Bytes> batches = read_extent(context.store, plan.name.owner, queues[index].rest.front());
            if (!batches && is_of_one_object(batches.error())) has_met_damage = true;
            if (!batches) return std::unexpected(batches.error());
            queues[index].batches = std::move(*batches);
            return {};
        };
        const Outcome<> outcome_of_reading =
            co_await with_store(context, [&] { return context.store.for_each(count, read); });
        plan.has_met_damage = has_met_damage;
        MOLDAU_CO_CHECK(outcome_of_reading);
        std::vector<Task<Outcome<>>> appends;
        for (ExtentQueue& queue : std::span(queues).first(count))
            appends.push_back(append_first_extent(context.session, options.wait, queue, progress));
        const std::vector<Outcome<>> outcomes = co_await runtime::all(context.session.shard(), std::move(appends));
        for (const Outcome<>& outcome : outcomes) MOLDAU_CO_CHECK(outcome);
        const auto sent_end = queues.begin() + static_cast<std::ptrdiff_t>(count);
        queues.erase(std::remove_if(queues.begin(), sent_end, [](const ExtentQueue& each) { return each.is_done(); }),
                     sent_end);
    }
    co_return Outcome<>();
}

}  // namespace moldau::backup
