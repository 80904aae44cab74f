#include "manifests.h"

#include <algorithm>
#include <atomic>
#include <thread>

#include <moldau/runtime/guarded.h>

namespace moldau::cli {

using tiering::Manifest;
using tiering::ObjectKind;
using tiering::SegmentName;

namespace {

/// Hides the distance to the store.
constexpr std::size_t requests_at_once = 32;

Result<Manifest> read_manifest(const RemoteStore& store, const SegmentName& name, const SegmentObjects& objects) {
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

bool is_of_one_segment(const Error& error) {
    return error.code == Errc::corrupt || error.code == Errc::unsupported || error.code == Errc::not_found;
}

}  // namespace

Result<> for_each_at_once(std::size_t count, const std::function<Result<>(std::size_t)>& work) {
    std::atomic<std::size_t> next = 0;
    runtime::Guarded<Result<>> outcome;
    const auto take_turns = [&] {
        for (std::size_t index = next++; index < count; index = next++) {
            Result<> done = work(index);
            if (done) continue;
            next = count;
            outcome.with([&done](Result<>& failure) { failure = std::move(done); });
        }
    };
    std::vector<std::jthread> threads;
    while (threads.size() < std::min(requests_at_once, count)) threads.emplace_back(take_turns);
    threads.clear();
    return outcome.with([](Result<>& result) { return std::move(result); });
}

Result<std::vector<Result<Manifest>>> read_manifests(const RemoteStore& store, const StoredSegments& segments) {
    std::vector<const StoredSegments::value_type*> wanted;
    for (const auto& each : segments) wanted.push_back(&each);
    std::vector<Result<Manifest>> manifests(wanted.size());
    MOLDAU_CHECK(for_each_at_once(wanted.size(), [&](std::size_t index) -> Result<> {
        const Result<Manifest>& read = manifests[index] =
            read_manifest(store, wanted[index]->first, wanted[index]->second);
        if (read || is_of_one_segment(read.error())) return {};
        return std::unexpected(read.error());
    }));
    return manifests;
}

Result<std::vector<tiering::BackupName>> list_backups(const RemoteStore& store) {
    std::vector<tiering::BackupName> names;
    const std::string folder = store.prefix + std::string(tiering::own_objects_folder);
    MOLDAU_CHECK(store.objects->list(folder, [&](const objects::ObjectEntry& entry) {
        if (!entry.key.starts_with(folder)) return;
        if (const auto name = tiering::parse_backup_name(std::string_view(entry.key).substr(store.prefix.size())))
            names.push_back(*name);
    }));
    std::ranges::sort(names);
    return names;
}

Result<tiering::Backup> read_backup(const RemoteStore& store, const tiering::BackupName& name) {
    const std::string key = store.prefix + name.key();
    MOLDAU_TRY(text, store.objects->get(key, {0, tiering::max_backup_bytes}));
    Result<tiering::Backup> backup = tiering::parse_backup(text_of(text));
    if (!backup)
        return fail(backup.error().code,
                    fmt::format("{}: {}; --backup names an earlier one", key, backup.error().message));
    return backup;
}

std::string backup_text(const tiering::BackupName& name) {
    return fmt::format("{}/{}", name.owner, name.time.value());
}

}  // namespace moldau::cli
