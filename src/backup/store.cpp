#include <algorithm>

#include <fmt/format.h>

#include <moldau/backup/store.h>
#include <moldau/base/crc32c.h>
#include <moldau/client/records_reader.h>
#include <moldau/metadata/tiered_topics.h>
#include <moldau/storage/stored_batch.h>

namespace moldau::backup {

using tiering::Manifest;
using tiering::ObjectKind;
using tiering::SegmentName;

namespace {

Result<Manifest> read_manifest(const Store& store, const SegmentName& name, const SegmentObjects& objects) {
    MOLDAU_TRY(bytes, store.objects->get(store.key_of(name, ObjectKind::manifest), {0, tiering::max_manifest_bytes}));
    MOLDAU_TRY(manifest, tiering::parse_manifest(text_of(bytes)));
    if (manifest.segment != name) return fail(Errc::corrupt, "the manifest describes another segment");
    for (const auto& [kind, size] :
         {std::pair(ObjectKind::log, manifest.log_bytes), {ObjectKind::indexes, manifest.indexes_bytes}}) {
        if (!objects.size_of(kind)) return fail(Errc::corrupt, fmt::format("{} is missing", suffix_of(kind)));
        if (objects.size_of(kind) != size)
            return fail(Errc::corrupt,
                        fmt::format("{} has {} bytes instead of {}", suffix_of(kind), *objects.size_of(kind), size));
    }
    return manifest;
}

/// Calls `visit` with the keys in a folder, without the store's prefix.
Result<> list_folder(const Store& store, std::string_view folder,
                     const std::function<void(std::string_view key, std::uint64_t size_bytes)>& visit) {
    const std::string prefix = store.prefix + std::string(folder);
    return store.objects->list(prefix, [&](const objects::ObjectEntry& entry) {
        if (entry.key.starts_with(prefix))
            visit(std::string_view(entry.key).substr(store.prefix.size()), entry.size_bytes);
    });
}

}  // namespace

bool is_of_one_object(const Error& error) {
    return error.code == Errc::corrupt || error.code == Errc::unsupported || error.code == Errc::not_found;
}

std::uint64_t SegmentObjects::total_bytes() const {
    std::uint64_t total = 0;
    for (const std::optional<std::uint64_t>& size : sizes) total += size.value_or(0);
    return total;
}

Result<StoredSegments> list_segments(const Store& store) {
    StoredSegments segments;
    MOLDAU_CHECK(list_folder(store, "", [&segments](std::string_view key, std::uint64_t size_bytes) {
        if (const auto name = tiering::parse_object_name(key))
            segments[name->segment].sizes.at(std::to_underlying(name->kind)) = size_bytes;
    }));
    return segments;
}

Result<> for_each_in_order(std::size_t count, const IndexedWork& work) {
    for (std::size_t index = 0; index < count; ++index) MOLDAU_CHECK(work(index));
    return {};
}

Result<std::vector<Result<Manifest>>> read_manifests(const Store& store, const StoredSegments& segments) {
    std::vector<const StoredSegments::value_type*> wanted;
    for (const auto& each : segments) wanted.push_back(&each);
    std::vector<Result<Manifest>> manifests(wanted.size());
    MOLDAU_CHECK(store.for_each(wanted.size(), [&](std::size_t index) -> Result<> {
        const Result<Manifest>& read = manifests[index] =
            read_manifest(store, wanted[index]->first, wanted[index]->second);
        if (read || is_of_one_object(read.error())) return {};
        return std::unexpected(read.error());
    }));
    return manifests;
}

Result<std::vector<BackupName>> list_backups(const Store& store) {
    std::vector<BackupName> names;
    MOLDAU_CHECK(list_folder(store, own_objects_folder, [&names](std::string_view key, std::uint64_t /*size_bytes*/) {
        if (const auto name = parse_backup_name(key)) names.push_back(*name);
    }));
    std::ranges::sort(names);
    return names;
}

Result<Backup> read_backup(const Store& store, const BackupName& name) {
    const std::string key = store.prefix + name.key();
    MOLDAU_TRY(text, store.objects->get(key, {0, max_backup_bytes}));
    Result<Backup> backup = parse_backup(text_of(text));
    if (!backup) return std::unexpected(std::move(backup).error().within(key));
    return backup;
}

Result<OwnObjects> list_own_objects(const Store& store, TopicId owner) {
    OwnObjects objects;
    MOLDAU_CHECK(list_folder(store, owner_folder(owner), [&](std::string_view key, std::uint64_t size_bytes) {
        if (const auto name = parse_backup_name(key)) objects.backups.insert(name->time);
        if (const auto name = parse_pack_name(key, owner)) objects.packs[*name] = size_bytes;
    }));
    return objects;
}

Result<std::set<TopicId>> list_other_generations(const Store& store, TopicId owner) {
    std::set<TopicId> others;
    MOLDAU_CHECK(list_folder(store, generations_prefix(owner), [&](std::string_view key, std::uint64_t /*size_bytes*/) {
        if (const auto other = parse_owner(key); other && *other != owner) others.insert(*other);
    }));
    return others;
}

Error lacks_backups(const Store& store) {
    return {Errc::invalid,
            fmt::format("the {} has none of this cluster's backups with the prefix '{}', so nothing is written there. "
                        "Check its mount, bucket and prefix. To move to a new store, copy all objects there, or tiered "
                        "topics lose their remote records. To begin with an empty one, run 'moldau "
                        "config alter --brokers --delete {}'",
                        store.objects->name(), store.prefix, metadata::backup_owner_key)};
}

std::string find_expired(const Backup& backup, const PackSizes& packs, const StoredSegments& segments) {
    std::map<std::pair<TopicId, std::int32_t>, Offset> starts;
    for (const auto& [name, objects] : segments) {
        if (!objects.size_of(ObjectKind::manifest)) continue;
        Offset& start = starts.try_emplace({name.topic_id, name.partition.value()}, name.start).first->second;
        start = std::min(start, name.start);
    }
    const auto is_missing = [&packs](const Extent& extent) {
        const auto pack = packs.find(extent.pack);
        return pack == packs.end() || pack->second < extent.position + extent.size_bytes;
    };
    for (const auto& [name, topic] : backup.topics) {
        for (const auto& [index, partition] : topic.partitions) {
            const auto start = starts.find({topic.id, index});
            const bool lacks_segments =
                partition.copied_end > partition.start && (start == starts.end() || start->second > partition.start);
            if (lacks_segments || std::ranges::any_of(partition.extents, is_missing))
                return fmt::format("{}-{}", name, index);
        }
    }
    return "";
}

Result<Bytes> read_batches(const Store& store, const Manifest& segment, std::uint64_t position) {
    constexpr std::size_t piece_bytes = 4 << 20;
    const std::string key = store.key_of(segment.segment, ObjectKind::log);
    MOLDAU_TRY(bytes, store.objects->get(key, {position, piece_bytes}));
    if (const protocol::ParsedBatch first = protocol::parse_batch(bytes);
        first.status != protocol::BatchStatus::corrupt && first.size_bytes > bytes.size() &&
        position + first.size_bytes <= segment.log_bytes) {
        MOLDAU_TRY(larger, store.objects->get(key, {position, first.size_bytes}));
        bytes = std::move(larger);
    }
    ByteView rest = bytes;
    for (protocol::ParsedBatch parsed = protocol::parse_batch(rest);
         parsed.status == protocol::BatchStatus::whole && storage::StoredBatch(parsed.batch.bytes()).crc_ok();
         parsed = protocol::parse_batch(rest))
        rest = rest.subspan(parsed.size_bytes);
    if (rest.size() == bytes.size())
        return fail(Errc::corrupt, fmt::format("the object '{}' is damaged at position {}", key, position));
    bytes.resize(bytes.size() - rest.size());
    return bytes;
}

Result<Bytes> read_extent(const Store& store, TopicId owner, const Extent& extent) {
    const std::string key = store.prefix + extent.pack.key(owner);
    MOLDAU_TRY(bytes, store.objects->get(key, {extent.position, extent.size_bytes}));
    if (bytes.size() != extent.size_bytes || crc32c(bytes) != extent.crc)
        return fail(Errc::corrupt, fmt::format("the object '{}' is damaged at position {}", key, extent.position));
    return bytes;
}

Result<std::set<Uuid>> read_segment_list(const Store& store, TopicId owner, const Backup::Partitions& catalogue,
                                         const Backup::Partitions& until) {
    const std::vector<std::pair<std::int32_t, PartitionBackup>> partitions(until.begin(), until.end());
    std::vector<std::set<Uuid>> lists(partitions.size());
    MOLDAU_CHECK(store.for_each(partitions.size(), [&](std::size_t position) -> Result<> {
        const std::int32_t index = partitions[position].first;
        const Offset end = partitions[position].second.end();
        const auto add = [&](Offset offset, Timestamp /*time*/, const protocol::RecordView& record) {
            const std::optional<Uuid> id = tiering::finished_segment(record.value.value_or(ByteView()));
            if (id && offset < end) lists[position].insert(*id);
            return true;
        };
        if (!catalogue.contains(index)) return {};
        for (const Extent& extent : catalogue.at(index).extents) {
            MOLDAU_TRY(batches, read_extent(store, owner, extent));
            MOLDAU_CHECK(client::RecordsReader().read(batches, extent.start, {}, add));
        }
        return {};
    }));
    std::set<Uuid> ids;
    for (std::set<Uuid>& list : lists) ids.merge(list);
    return ids;
}

}  // namespace moldau::backup
