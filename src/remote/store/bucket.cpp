#include "store/bucket.h"

#include <algorithm>
#include <map>
#include <ranges>
#include <set>

#include <moldau/backup/store.h>
#include <moldau/storage/log_names.h>

namespace moldau::remote {

using runtime::Task;
using tiering::IndexKind;
using tiering::ObjectKind;
using tiering::RemoteSegment;

namespace {

/// A damaged size must not exhaust the memory. Kafka's requests have at most 100 MiB.
constexpr std::uint64_t max_download_bytes = 256 << 20;

std::unexpected<Error> damaged_object(const std::string& key, const Error& damage) {
    return fail(damage.code, fmt::format("the object '{}' cannot be used: {}", key, damage.message));
}

}  // namespace

template <class Call>
Task<std::invoke_result_t<Call&>> Bucket::run(runtime::Shard& home, Operation operation, Call call) {
    using Outcome = std::invoke_result_t<Call&>;
    runtime::Workers& workers = operation == Operation::upload ? options_.uploads : options_.requests;
    Outcome outcome = co_await runtime::run_on_worker(&workers, home, [this, &call]() -> Outcome {
        if (is_cancelled_) return fail(Errc::closed, "the broker stops");
        return call();
    });
    if (!outcome) ++traffic_.failures.at(std::to_underlying(operation));
    co_return outcome;
}

void Bucket::cancel() {
    is_cancelled_ = true;
    options_.store.cancel();
}

std::string Bucket::key_of(const RemoteSegment& segment, ObjectKind kind) const {
    return segment.key_of(kind, options_.key_prefix);
}

Result<bool> Bucket::exists(const std::string& key) {
    const Result<Bytes> content = options_.store.get(key, {0, 1});
    if (content || content.error().code == Errc::not_found) return content.has_value();
    return std::unexpected(content.error());
}

Result<Bytes> Bucket::get_exactly(const std::string& key, tiering::ObjectPart part) {
    if (part.size_bytes == 0) return Bytes();
    if (part.size_bytes > max_download_bytes) return damaged_object(key, {Errc::corrupt, "a part is too large"});
    MOLDAU_TRY(bytes, options_.store.get(key, {part.position, part.size_bytes}));
    traffic_.downloaded_bytes += bytes.size();
    if (bytes.size() < part.size_bytes) return damaged_object(key, {Errc::corrupt, "it is too short"});
    return bytes;
}

Result<tiering::Manifest> Bucket::get_manifest(const RemoteSegment& segment) {
    const std::string key = key_of(segment, ObjectKind::manifest);
    MOLDAU_TRY(text, options_.store.get(key, {0, tiering::max_manifest_bytes}));
    Result<tiering::Manifest> manifest = tiering::parse_manifest(text_of(text));
    if (!manifest) return damaged_object(key, manifest.error());
    if (manifest->segment != segment.name || manifest->log_bytes != segment.size_bytes || manifest->end != segment.end)
        return damaged_object(key, {Errc::corrupt, "it describes another segment"});
    return manifest;
}

Result<Bucket::Indexes> Bucket::get_indexes(const RemoteSegment& segment) {
    MOLDAU_TRY(manifest, get_manifest(segment));
    MOLDAU_TRY(bytes, get_exactly(key_of(segment, ObjectKind::indexes), {0, manifest.indexes_bytes}));
    return Indexes{std::move(manifest), std::move(bytes)};
}

Result<Bucket::Indexes> Bucket::read_local_indexes(const RemoteSegment& segment, const storage::SegmentExport& local) {
    const auto read = [&](std::string_view suffix) {
        return runtime::read_whole(disk_, local.stem + std::string(suffix));
    };
    MOLDAU_TRY(offsets, read(storage::suffix::index));
    MOLDAU_TRY(times, read(storage::suffix::time_index));
    MOLDAU_TRY(aborted, local.transaction_index_bytes > 0 ? read(storage::suffix::txn_index) : Bytes());
    if (aborted.size() < local.transaction_index_bytes)
        return fail(Errc::corrupt,
                    fmt::format("{}{} is too short, so it is damaged", local.stem, storage::suffix::txn_index));
    aborted.resize(local.transaction_index_bytes);
    const std::string epochs = local.state.epochs.encode();
    const std::array<ByteView, tiering::index_kinds> parts{offsets, times, local.state.producer_snapshot,
                                                           bytes_of(epochs), aborted};
    std::array<std::uint64_t, tiering::index_kinds> sizes{};
    std::ranges::transform(parts, sizes.begin(), &ByteView::size);
    Indexes indexes{tiering::manifest_of(segment, sizes), {}};
    for (const ByteView part : parts) indexes.bytes.insert(indexes.bytes.end(), part.begin(), part.end());
    // A damaged index of transactions would make the copy unreadable.
    if (auto parsed = tiering::SegmentIndex::parse(segment, indexes.manifest, indexes.bytes, 1 << 20); !parsed)
        return std::unexpected(std::move(parsed).error().within(local.stem));
    return indexes;
}

Result<> Bucket::put(const std::string& key, const objects::Content& content, bool is_short_lived) {
    if (is_locked_out_) return fail(Errc::io, "this cluster is locked out of the store; see 'moldau cluster health'");
    MOLDAU_CHECK(is_short_lived ? options_.store.put_short_lived(key, content) : options_.store.put(key, content));
    traffic_.uploaded_bytes += content.size_bytes;
    return {};
}

Task<Result<>> Bucket::verify(runtime::Shard& home, const storage::SegmentExport& local) const {
    return runtime::run_on_worker(&options_.uploads, home, [this, &local]() -> Result<> {
        if (is_cancelled_) return fail(Errc::closed, "the broker stops");
        return local.verify();
    });
}

Task<Result<>> Bucket::upload(runtime::Shard& home, const RemoteSegment& segment, const storage::SegmentExport& local) {
    const auto read_log = [this, &local](MutableBytes into, std::uint64_t position) -> Result<> {
        if (is_cancelled_) return fail(Errc::closed, "the broker stops");
        MOLDAU_TRY(count, local.file->read_at(into, position));
        if (count < into.size()) return fail(Errc::would_block, "the segment is truncated");
        return {};
    };
    std::string manifest;
    const auto put_indexes = [&, now = home.clock().wall_time()]() -> Result<> {
        MOLDAU_TRY(indexes, read_local_indexes(segment, local));
        manifest = tiering::write_manifest(indexes.manifest, self_, now);
        return put(key_of(segment, ObjectKind::indexes), objects::Content::of(indexes.bytes));
    };
    const auto put_log = [&] { return put(key_of(segment, ObjectKind::log), {local.size_bytes, read_log}); };
    const auto put_manifest = [&] {
        return put(key_of(segment, ObjectKind::manifest), objects::Content::of(bytes_of(manifest)));
    };
    Result<> done = co_await run(home, Operation::upload, put_indexes);
    if (done) done = co_await run(home, Operation::upload, put_log);
    if (done) done = co_await run(home, Operation::upload, put_manifest);
    co_return done;
}

Task<Result<>> Bucket::remove(runtime::Shard& home, const RemoteSegment& segment) {
    for (const ObjectKind kind : tiering::object_kinds | std::views::reverse) {
        Result<> removed =
            co_await run(home, Operation::removal, [&] { return options_.store.remove(key_of(segment, kind)); });
        if (!removed) co_return removed;
    }
    co_return Result<>();
}

Task<Result<>> Bucket::confirm(runtime::Shard& home, const RemoteSegment& segment) {
    return run(home, Operation::download, [this, &segment]() -> Result<> {
        const auto last_byte_of = [](std::uint64_t size) {
            return size == 0 ? tiering::ObjectPart() : tiering::ObjectPart{size - 1, 1};
        };
        MOLDAU_TRY(manifest, get_manifest(segment));
        MOLDAU_CHECK(get_exactly(key_of(segment, ObjectKind::indexes), last_byte_of(manifest.indexes_bytes)));
        MOLDAU_CHECK(get_exactly(key_of(segment, ObjectKind::log), last_byte_of(segment.size_bytes)));
        return {};
    });
}

Task<Result<std::vector<tiering::SegmentPtr>>> Bucket::find_missing(runtime::Shard& home,
                                                                    const std::vector<tiering::SegmentPtr>& segments) {
    return run(home, Operation::download, [this, &segments]() -> Result<std::vector<tiering::SegmentPtr>> {
        std::set<std::string> folders;
        std::map<std::string, std::uint64_t> sizes;
        const auto add = [&sizes](objects::ObjectEntry entry) { sizes[std::move(entry.key)] = entry.size_bytes; };
        std::vector<tiering::SegmentPtr> missing;
        for (const tiering::SegmentPtr& segment : segments) {
            const std::string key = key_of(*segment, ObjectKind::log);
            if (const auto [folder, is_new] = folders.insert(key.substr(0, key.rfind('/') + 1)); is_new)
                MOLDAU_CHECK(options_.store.list(*folder, add));
            const auto is_listed = [&](ObjectKind kind) { return sizes.contains(key_of(*segment, kind)); };
            if (!std::ranges::all_of(tiering::object_kinds, is_listed) || sizes.at(key) < segment->size_bytes)
                missing.push_back(segment);
        }
        return missing;
    });
}

Task<Result<bool>> Bucket::has_any_object(runtime::Shard& home, const RemoteSegment& segment) {
    return run(home, Operation::download, [this, &segment]() -> Result<bool> {
        for (const ObjectKind kind : tiering::object_kinds) {
            MOLDAU_TRY(is_there, exists(key_of(segment, kind)));
            if (is_there) return true;
        }
        return false;
    });
}

Task<Result<tiering::SegmentIndex>> Bucket::load_index(runtime::Shard& home, const RemoteSegment& segment,
                                                       std::size_t piece_bytes) {
    return run(home, Operation::download, [this, &segment, piece_bytes]() -> Result<tiering::SegmentIndex> {
        MOLDAU_TRY(indexes, get_indexes(segment));
        auto index = tiering::SegmentIndex::parse(segment, indexes.manifest, indexes.bytes, piece_bytes);
        if (!index) return damaged_object(key_of(segment, ObjectKind::indexes), index.error());
        return index;
    });
}

Task<Result<tiering::Piece>> Bucket::load_piece(runtime::Shard& home, const RemoteSegment& segment,
                                                tiering::ObjectPart part) {
    return run(home, Operation::download, [this, &segment, part]() -> Result<tiering::Piece> {
        const std::string key = key_of(segment, ObjectKind::log);
        MOLDAU_TRY(bytes, get_exactly(key, part));
        const protocol::ParsedBatch first = protocol::parse_batch(bytes);
        if (first.status != protocol::BatchStatus::corrupt && first.size_bytes > bytes.size() &&
            part.position + first.size_bytes <= segment.size_bytes) {
            MOLDAU_TRY(whole_batch, get_exactly(key, {part.position, first.size_bytes}));
            bytes = std::move(whole_batch);
        }
        Result<tiering::Piece> piece = tiering::verify_piece(segment, part.position, std::move(bytes));
        if (!piece) return damaged_object(key, piece.error());
        return piece;
    });
}

Task<Result<std::optional<tiering::IntactBatch>>> Bucket::find_after_damage(runtime::Shard& home,
                                                                            const RemoteSegment& segment,
                                                                            tiering::ObjectPart damaged) {
    return run(home, Operation::download, [this, &segment, damaged]() -> Result<std::optional<tiering::IntactBatch>> {
        MOLDAU_TRY(indexes, get_indexes(segment));
        // The damage may be in the last batch of the part.
        const std::uint64_t size_bytes = std::min<std::uint64_t>(damaged.size_bytes + options_.max_piece_bytes,
                                                                 segment.size_bytes - damaged.position);
        MOLDAU_TRY(bytes, get_exactly(key_of(segment, ObjectKind::log), {damaged.position, size_bytes}));
        return tiering::find_after_damage(segment, damaged.position, bytes,
                                          indexes.manifest.part_of(indexes.bytes, IndexKind::offsets));
    });
}

Task<Result<storage::LogState>> Bucket::load_state(runtime::Shard& home, const RemoteSegment& segment) {
    return run(home, Operation::download, [this, &segment]() -> Result<storage::LogState> {
        MOLDAU_TRY(indexes, get_indexes(segment));
        const auto epochs =
            storage::LeaderEpochCache::decode(text_of(indexes.manifest.part_of(indexes.bytes, IndexKind::epochs)));
        if (!epochs || epochs->epoch_of(segment.end - 1) != segment.last_epoch())
            return damaged_object(key_of(segment, ObjectKind::indexes), {Errc::corrupt, "its epochs are damaged"});
        const ByteView snapshot = indexes.manifest.part_of(indexes.bytes, IndexKind::producers);
        storage::LogState state{segment.end, *epochs, Bytes(snapshot.begin(), snapshot.end())};
        static_cast<void>(state.epochs.truncate_from_end(segment.end));
        return state;
    });
}

Task<Result<std::size_t>> Bucket::remove_temporary(runtime::Shard& home, Timestamp limit) {
    return run(home, Operation::removal, [this, limit]() -> Result<std::size_t> {
        std::vector<std::string> keys;
        const auto add_if_old = [&keys, limit](objects::ObjectEntry entry, Timestamp modified_at) {
            if (modified_at != no_timestamp && modified_at < limit) keys.push_back(std::move(entry.key));
        };
        MOLDAU_CHECK(options_.store.list_temporary(options_.key_prefix, add_if_old));
        for (const std::string& key : keys) MOLDAU_CHECK(options_.store.remove(key));
        return keys.size();
    });
}

std::string Bucket::marker_key(TopicId owner, NodeId broker) const {
    return fmt::format("{}moldau/{}/brokers/{}", options_.key_prefix, owner, broker);
}

Task<Result<>> Bucket::find_marker(runtime::Shard& home, TopicId owner, NodeId broker) {
    const Result<bool> is_there =
        co_await run(home, Operation::download, [&] { return exists(marker_key(owner, broker)); });
    if (!is_there) co_return std::unexpected(is_there.error());
    co_return *is_there ? Result<>() : fail(Errc::not_found, "there is no marker");
}

Task<Result<>> Bucket::write_marker(runtime::Shard& home, TopicId owner) {
    return run(home, Operation::upload,
               [this, owner] { return put(marker_key(owner, self_), objects::Content::of(bytes_of("1\n"))); });
}

Task<Result<>> Bucket::find_backups(runtime::Shard& home, TopicId owner) {
    return run(home, Operation::backup, [this, owner]() -> Result<> {
        bool has_backup = false;
        const std::string key = options_.key_prefix + backup::BackupName{owner, Timestamp(0)}.key();
        MOLDAU_CHECK(options_.store.list(key.substr(0, key.rfind('/') + 1),
                                         [&has_backup](const objects::ObjectEntry&) { has_backup = true; }));
        if (has_backup) return {};
        return std::unexpected(backup::lacks_backups({&options_.store, options_.key_prefix}));
    });
}

Task<Result<>> Bucket::announce_generation(runtime::Shard& home, TopicId owner) {
    return run(home, Operation::upload, [this, key = options_.key_prefix + backup::owner_folder(owner) + "locked-out"] {
        return options_.store.put(key, objects::Content::of(bytes_of("1\n")));
    });
}

Task<Result<std::optional<TopicId>>> Bucket::find_other_generation(runtime::Shard& home, TopicId owner) {
    return run(home, Operation::removal, [this, owner]() -> Result<std::optional<TopicId>> {
        MOLDAU_TRY(others, backup::list_other_generations({&options_.store, options_.key_prefix}, owner));
        return others.empty() ? std::nullopt : std::optional(*others.begin());
    });
}

Task<Result<>> Bucket::write_pack(runtime::Shard& home, std::string key, ByteView bytes) {
    return run(home, Operation::upload,
               [this, key = options_.key_prefix + key, bytes] { return put(key, objects::Content::of(bytes), true); });
}

}  // namespace moldau::remote
