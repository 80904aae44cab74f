#include <algorithm>
#include <array>
#include <optional>
#include <tuple>
#include <utility>

#include <fmt/format.h>

#include <moldau/base/crc32c.h>
#include <moldau/storage/saved_tail.h>
#include <moldau/storage/tail_files.h>

namespace moldau::storage {
namespace {

constexpr std::string_view tail_prefix = "moldau-tail-";
constexpr std::string_view unfinished_tail_name = "moldau-tail.tmp";
/// The header is a checkpoint with one entry, padded with zeros.
constexpr std::size_t tail_header_bytes = 512;

std::string range_text(const SavedTail& tail) {
    return fmt::format("{} {} {} {}", tail.partition.topic, tail.partition.partition, tail.first, tail.end);
}

std::string encode_tail_header(const SavedTail& tail) {
    const std::vector<std::string> lines{
        fmt::format("{} {} {}", range_text(tail), tail.high_watermark, tail.saved_at.value())};
    std::string header = encode_checkpoint(lines);
    header.resize(tail_header_bytes);
    return header;
}

std::optional<SavedTail> decode_tail_header(std::string_view header) {
    std::array<std::int64_t, 5> numbers{};
    const auto lines = decode_checkpoint(header.substr(0, header.find('\0')));
    if (!lines || lines->size() != 1 || lines->front().size() != 1 + numbers.size()) return std::nullopt;
    for (std::size_t i = 0; i < numbers.size(); ++i) {
        const auto number = parse_integer(lines->front()[i + 1]);
        if (!number || *number < 0) return std::nullopt;
        numbers[i] = *number;
    }
    const auto [index, first, end, high_watermark, saved_at] = numbers;
    return SavedTail{.partition = {std::string(lines->front()[0]), PartitionIndex(static_cast<std::int32_t>(index))},
                     .first = Offset(first),
                     .end = Offset(end),
                     .high_watermark = Offset(high_watermark),
                     .saved_at = Timestamp(saved_at)};
}

/// Returns `crc`, extended by the copied bytes.
Result<std::uint32_t> copy_range(const runtime::File& source, std::uint64_t source_position, runtime::File& target,
                                 std::uint64_t target_position, std::uint64_t size_bytes, std::uint32_t crc = 0) {
    constexpr std::uint64_t chunk_bytes = 1 << 20;
    Bytes chunk;
    for (std::uint64_t copied = 0; copied < size_bytes; copied += chunk.size()) {
        chunk.resize(std::min(chunk_bytes, size_bytes - copied));
        MOLDAU_TRY(count, source.read_at(chunk, source_position + copied));
        if (count != chunk.size()) return fail(Errc::corrupt, "a file became shorter while it was copied");
        const ByteView parts[] = {chunk};
        MOLDAU_CHECK(target.write_at(parts, target_position + copied));
        target.write_back(target_position + copied, chunk.size());
        crc = crc32c(chunk, crc);
    }
    return crc;
}

}  // namespace

std::string tail_path(const std::string& directory, std::string_view id) {
    return runtime::join_path(directory, fmt::format("{}{}", tail_prefix, id));
}

TailWriter::TailWriter(runtime::Disk& disk, std::string directory, const SavedTail& tail)
    : disk_(disk),
      directory_(std::move(directory)),
      header_(encode_tail_header(tail)),
      range_crc_(crc32c(bytes_of(range_text(tail)))) {}

Result<> TailWriter::open() {
    if (file_) return {};
    MOLDAU_TRY(file, disk_.open(runtime::join_path(directory_, unfinished_tail_name), runtime::OpenMode::create));
    file_ = std::move(file);
    MOLDAU_CHECK(file_->truncate(0));
    const ByteView parts[] = {bytes_of(header_)};
    return file_->write_at(parts, 0);
}

Result<> TailWriter::append(const runtime::File& segment, std::uint64_t position, std::uint64_t size_bytes) {
    MOLDAU_CHECK(open());
    MOLDAU_TRY(crc, copy_range(segment, position, *file_, tail_header_bytes + size_bytes_, size_bytes, batches_crc_));
    batches_crc_ = crc;
    size_bytes_ += size_bytes;
    return {};
}

Result<std::string> TailWriter::finish() {
    MOLDAU_CHECK(open());
    MOLDAU_CHECK(file_->sync());
    file_.reset();
    std::string id = fmt::format("{:08x}{:08x}", range_crc_, batches_crc_);
    MOLDAU_CHECK(disk_.rename(runtime::join_path(directory_, unfinished_tail_name), tail_path(directory_, id)));
    MOLDAU_CHECK(disk_.sync_directory(directory_));
    return id;
}

Result<> TailWriter::abandon() {
    file_.reset();
    return remove_unfinished_tail(disk_, directory_);
}

Result<> remove_unfinished_tail(runtime::Disk& disk, const std::string& directory) {
    auto removed = disk.remove(runtime::join_path(directory, unfinished_tail_name));
    return !removed && removed.error().code == Errc::not_found ? Result<>{} : removed;
}

Result<std::vector<SavedTail>> list_saved_tails(runtime::Disk& disk, const std::string& directory) {
    MOLDAU_TRY(entries, disk.list(directory));
    std::vector<SavedTail> tails;
    for (const runtime::DirectoryEntry& entry : entries) {
        if (entry.is_directory || !entry.name.starts_with(tail_prefix)) continue;
        const auto file = disk.open(runtime::join_path(directory, entry.name), runtime::OpenMode::read);
        if (!file && file.error().code == Errc::not_found) continue;  // discarded meanwhile
        if (!file) return std::unexpected(file.error());
        Bytes header(tail_header_bytes);
        MOLDAU_CHECK((*file)->read_at(header, 0));
        SavedTail tail = decode_tail_header(text_of(header)).value_or(SavedTail{.partition = {"?", PartitionIndex(0)}});
        tail.id = entry.name.substr(tail_prefix.size());
        tail.size_bytes = entry.size - std::min<std::uint64_t>(entry.size, tail_header_bytes);
        tails.push_back(std::move(tail));
    }
    std::ranges::sort(tails, {}, [](const SavedTail& tail) { return std::tie(tail.partition, tail.first, tail.id); });
    return tails;
}

Result<Bytes> read_saved_tail(runtime::Disk& disk, const std::string& directory, const SavedTail& tail,
                              std::uint64_t position, std::size_t max_bytes) {
    if (position >= tail.size_bytes) return Bytes();
    MOLDAU_TRY(file, disk.open(tail_path(directory, tail.id), runtime::OpenMode::read));
    Bytes piece(std::min<std::uint64_t>(max_bytes, tail.size_bytes - position));
    MOLDAU_TRY(count, file->read_at(piece, tail_header_bytes + position));
    piece.resize(count);
    return piece;
}

Result<> export_saved_tail(runtime::Disk& disk, const std::string& directory, const SavedTail& tail,
                           const std::string& path) {
    MOLDAU_TRY(source, disk.open(tail_path(directory, tail.id), runtime::OpenMode::read));
    MOLDAU_TRY(target, disk.open(path, runtime::OpenMode::create_new));
    if (auto copied = copy_range(*source, tail_header_bytes, *target, 0, tail.size_bytes); !copied) {
        static_cast<void>(disk.remove(path));  // a part must not be taken for the whole
        return std::unexpected(std::move(copied).error());
    }
    MOLDAU_CHECK(target->sync());
    return disk.sync_directory(runtime::parent_path(path));
}

Result<> discard_saved_tail(runtime::Disk& disk, const std::string& directory, const SavedTail& tail) {
    MOLDAU_CHECK(disk.remove(tail_path(directory, tail.id)));
    return disk.sync_directory(directory);
}

}  // namespace moldau::storage
