#include <algorithm>
#include <array>
#include <set>

#include <fmt/format.h>

#include <moldau/storage/journal_format.h>
#include <moldau/storage/log_names.h>
#include <moldau/storage/replica_copy.h>

namespace moldau::storage {
namespace {

constexpr std::uint64_t copy_buffer_bytes = 1 << 20;

/// Returns the base of the first segment whose indexes may still change.
Offset first_unsealed_base(const std::vector<runtime::DirectoryEntry>& files, Offset recovery_point) {
    Offset unsealed{0};
    for (const runtime::DirectoryEntry& file : files)
        if (const auto base = offset_in_name(file.name, suffix::log); base && *base <= recovery_point)
            unsealed = std::max(unsealed, *base);
    return unsealed;
}

bool is_index_below(std::string_view name, Offset end) {
    return std::ranges::any_of(std::array{suffix::index, suffix::time_index, suffix::txn_index},
                               [&](std::string_view each) { return offset_in_name(name, each).value_or(end) < end; });
}

/// A marker refers to the journal of the old directory. The copy is synced and needs none.
bool belongs_to_copy(const runtime::DirectoryEntry& file) {
    return !file.is_directory && !file.name.ends_with(suffix::deleted) &&
           token_of_marker(file.name) == JournalToken::none;
}

}  // namespace

Result<std::uint64_t> ReplicaCopy::advance(const CopyBounds& bounds, std::uint64_t max_bytes) {
    MOLDAU_CHECK(disk_.create_directories(to_));
    MOLDAU_TRY(files, disk_.list(from_));
    const Offset unsealed = first_unsealed_base(files, bounds.recovery_point);
    std::uint64_t total = 0;
    for (const runtime::DirectoryEntry& file : files) {
        if (total >= max_bytes) break;
        std::uint64_t end = file.size;
        const auto copied = copied_bytes_.find(file.name);
        if (const auto base = offset_in_name(file.name, suffix::log)) {
            if (*base > bounds.active_base) continue;
            if (*base == bounds.active_base) end = std::min(end, bounds.active_bytes);
            end = std::min(end, (copied == copied_bytes_.end() ? 0 : copied->second) + max_bytes - total);
            reached_ = std::max(reached_, *base);
        } else if (copied != copied_bytes_.end() || !is_index_below(file.name, unsealed)) {
            continue;
        }
        MOLDAU_TRY(count, extend(file.name, end));
        total += count;
    }
    return total;
}

Result<> ReplicaCopy::finish() {
    MOLDAU_TRY(files, disk_.list(from_));
    std::erase_if(files, [](const runtime::DirectoryEntry& file) { return !belongs_to_copy(file); });
    // Segments only grow. Other files with another size were rewritten.
    std::set<std::string> valid;
    for (const runtime::DirectoryEntry& file : files) {
        const auto copied = copied_bytes_.find(file.name);
        if (copied == copied_bytes_.end()) continue;
        if (file.name.ends_with(suffix::log) ? copied->second <= file.size : copied->second == file.size)
            valid.insert(file.name);
    }
    for (auto each = copied_bytes_.begin(); each != copied_bytes_.end();) {
        if (valid.contains(each->first)) {
            ++each;
            continue;
        }
        MOLDAU_CHECK(disk_.remove(runtime::join_path(to_, each->first)));
        each = copied_bytes_.erase(each);
    }
    for (const runtime::DirectoryEntry& file : files) MOLDAU_CHECK(extend(file.name, file.size));
    return disk_.sync_directory(to_);
}

Result<std::uint64_t> ReplicaCopy::extend(const std::string& name, std::uint64_t end) {
    if (const auto copied = copied_bytes_.find(name); copied != copied_bytes_.end() && copied->second >= end) return 0;
    const std::string path = runtime::join_path(from_, name);
    const auto source = disk_.open(path, runtime::OpenMode::read);
    if (!source && source.error().code == Errc::not_found) return 0;  // retention has removed it
    if (!source) return std::unexpected(source.error());
    MOLDAU_TRY(target, disk_.open(runtime::join_path(to_, name), runtime::OpenMode::create));
    std::uint64_t& position = copied_bytes_[name];
    const std::uint64_t start = position;
    Bytes buffer(std::min(copy_buffer_bytes, end - start));
    while (position < end) {
        const MutableBytes part = MutableBytes(buffer).first(std::min<std::uint64_t>(buffer.size(), end - position));
        MOLDAU_TRY(count, (*source)->read_at(part, position));
        if (count < part.size()) return fail(Errc::invalid, fmt::format("{} has shrunk while it was copied", path));
        const ByteView parts[] = {part};
        MOLDAU_CHECK(target->write_at(parts, position));
        position += count;
    }
    MOLDAU_CHECK(target->sync());
    return position - start;
}

}  // namespace moldau::storage
