#include <algorithm>

#include <moldau/base/crc32c.h>
#include <moldau/base/plural.h>
#include <moldau/protocol/reader.h>
#include <moldau/protocol/records/aborted_txn.h>
#include <moldau/protocol/records/producer_snapshot.h>
#include <moldau/storage/log_names.h>

#include "logs/batch_file.h"
#include "logs/dump.h"

namespace moldau::cli {

namespace {

/// An index with what its name says.
struct Index {
    Bytes content;
    Offset base;
    std::string log_path;  ///< of the segment that it is for
};

Result<Index> read_index(runtime::Disk& disk, const std::string& path, std::string_view suffix) {
    const std::string name = path.substr(path.rfind('/') + 1);
    const auto base = storage::offset_in_name(name, suffix);
    if (!base)
        return fail(Errc::invalid,
                    fmt::format("cannot dump {}: the name is not 20 digits and {}. The digits are the segment's first "
                                "offset, which is needed to read the index; give the file its original name",
                                path, suffix));
    MOLDAU_TRY(content, runtime::read_whole(disk, path));
    return Index{
        std::move(content), *base,
        runtime::join_path(runtime::parent_path(path), storage::offset_file_name(*base, storage::suffix::log))};
}

/// What a start asks of an index before it is used.
void check_sanity(const std::string& path, const Index& index, std::size_t entry_bytes, Offset last,
                  DumpWriter& writer) {
    const bool is_whole = index.content.size() % entry_bytes == 0;
    const bool is_sane = is_whole && last >= index.base;
    if (!is_whole)
        writer.problem(fmt::format("{}: its size is not a multiple of {}", path, entry_bytes));
    else if (!is_sane)
        writer.problem(fmt::format("{}: its last offset {} is before its first, {}", path, last, index.base));
    if (is_sane) writer.line(fmt::format("{} passed sanity check.", path));
    writer.fact("is_sane", is_sane);
}

/// The entries of a sparse file: those behind the first that is all zeros are none.
template <class Entry>
std::vector<Entry> entries_of(const Index& index, std::size_t entry_bytes,
                              Entry (*parse)(const std::uint8_t*, Offset)) {
    std::vector<Entry> entries;
    for (std::size_t at = 0; at + entry_bytes <= index.content.size(); at += entry_bytes) {
        const Entry entry = parse(index.content.data() + at, index.base);
        if (entry.offset == index.base && at > 0) break;
        entries.push_back(entry);
    }
    return entries;
}

struct OffsetEntry {
    Offset offset;  ///< last of the batch
    std::int32_t position = 0;
};
OffsetEntry parse_offset_entry(const std::uint8_t* from, Offset base) {
    return {base + load_big_endian<std::int32_t>(from), load_big_endian<std::int32_t>(from + 4)};
}

struct TimeEntry {
    Timestamp timestamp;  ///< the largest so far
    Offset offset;        ///< last of the batch that has it
};
TimeEntry parse_time_entry(const std::uint8_t* from, Offset base) {
    return {Timestamp(load_big_endian<std::int64_t>(from)), base + load_big_endian<std::int32_t>(from + 8)};
}

/// The last offset of the batch that begins at `position`; nothing where none begins.
Result<std::optional<Offset>> last_offset_at(const runtime::File& log, std::uint64_t position) {
    Bytes header(protocol::batch_layout::header_bytes);
    MOLDAU_TRY(size, log.read_at(header, position));
    if (size <= protocol::batch_layout::magic) return std::nullopt;
    const protocol::BatchView batch(header);
    // A message of an older format names its last offset alone.
    if (batch.magic() < protocol::current_magic) return batch.base_offset();
    if (size < header.size() || batch.magic() != protocol::current_magic) return std::nullopt;
    return batch.last_offset();
}

/// Compares the time index with the headers of the batches, which both ascend.
Result<> check_entries(runtime::Disk& disk, const std::string& path, const Index& index,
                       const std::vector<TimeEntry>& entries, DumpWriter& writer) {
    MOLDAU_TRY(log, BatchFile::open(disk, index.log_path, std::numeric_limits<std::uint64_t>::max()));
    Result<bool> has_batch = log.next();
    Timestamp before = no_timestamp;
    for (const TimeEntry& entry : entries) {
        if (entry.timestamp <= before)
            writer.problem(fmt::format("{}: timestamp {} follows {}", path, entry.timestamp, before));
        before = entry.timestamp;
        while (has_batch && *has_batch && !log.is_old() &&
               protocol::BatchView(log.bytes()).last_offset() < entry.offset)
            has_batch = log.next();
        if (!has_batch) return std::unexpected(has_batch.error());
        if (!*has_batch) {
            writer.problem(fmt::format("{}: the segment has no batch that ends at offset {}", path, entry.offset));
            continue;
        }
        if (log.is_old()) return {};
        const protocol::BatchView batch(log.bytes());
        if (batch.last_offset() != entry.offset)
            writer.problem(fmt::format("{}: offset {} is in the index, and the batch there ends at {}", path,
                                       entry.offset, batch.last_offset()));
        else if (batch.max_timestamp() != entry.timestamp)
            writer.problem(fmt::format("{}: offset {} has timestamp {} in the index and {} in the segment", path,
                                       entry.offset, entry.timestamp, batch.max_timestamp()));
    }
    return {};
}

Result<> check_entries(runtime::Disk& disk, const std::string& path, const Index& index,
                       const std::vector<OffsetEntry>& entries, DumpWriter& writer) {
    MOLDAU_TRY(log, disk.open(index.log_path, runtime::OpenMode::read));
    for (const OffsetEntry& entry : entries) {
        MOLDAU_TRY(last, last_offset_at(*log, static_cast<std::uint32_t>(entry.position)));
        if (!last || *last != entry.offset)
            writer.problem(fmt::format("{}: offset {} is in the index, and the batch at position {} ends at {}", path,
                                       entry.offset, entry.position, last ? fmt::format("{}", *last) : "none"));
    }
    return {};
}

template <class Entry>
Result<> dump_index(runtime::Disk& disk, const std::string& path, const LogDump& asked, DumpWriter& writer,
                    Entry (*parse)(const std::uint8_t*, Offset)) {
    constexpr bool is_of_times = std::is_same_v<Entry, TimeEntry>;
    constexpr std::size_t entry_bytes = is_of_times ? 12 : 8;
    MOLDAU_TRY(index, read_index(disk, path, is_of_times ? storage::suffix::time_index : storage::suffix::index));
    const auto entries = entries_of(index, entry_bytes, parse);
    if (asked.sanity_only) {
        check_sanity(path, index, entry_bytes, entries.empty() ? index.base : entries.back().offset, writer);
        return {};
    }
    writer.begin_rows("entries");
    for (const Entry& entry : entries) {
        if (asked.verify_only || !writer.is_read()) break;
        writer.begin_row();
        if constexpr (is_of_times) writer.field("timestamp", entry.timestamp.value());
        writer.field("offset", entry.offset.value());
        if constexpr (!is_of_times) writer.field("position", entry.position);
        writer.end_row();
    }
    writer.end_rows();
    Result<> checked = check_entries(disk, path, index, entries, writer);
    if (checked || checked.error().code != Errc::not_found) return checked;
    writer.note(fmt::format("{} is not there to compare the index with", index.log_path));
    return {};
}

}  // namespace

Result<> dump_offset_index(runtime::Disk& disk, const std::string& path, const LogDump& asked, DumpWriter& writer) {
    return dump_index(disk, path, asked, writer, parse_offset_entry);
}

Result<> dump_time_index(runtime::Disk& disk, const std::string& path, const LogDump& asked, DumpWriter& writer) {
    return dump_index(disk, path, asked, writer, parse_time_entry);
}

Result<> dump_aborted_transactions(runtime::Disk& disk, const std::string& path, DumpWriter& writer) {
    constexpr std::size_t entry_bytes = 34;
    MOLDAU_TRY(content, runtime::read_whole(disk, path));
    writer.begin_rows("entries");
    Result<> done;
    for (std::size_t at = 0; at + entry_bytes <= content.size() && writer.is_read(); at += entry_bytes) {
        protocol::Reader reader(ByteView(content).subspan(at, entry_bytes));
        const auto version = reader.integer<std::int16_t>();
        if (version != 0) {
            done = fail(Errc::corrupt,
                        fmt::format("{}: version {} at position {}; only version 0 is supported", path, version, at));
            break;
        }
        const auto aborted = protocol::AbortedTxn::decode(reader, version);
        writer.begin_row();
        writer.field("version", version);
        writer.field("producerId", aborted.producer_id.value());
        writer.field("firstOffset", aborted.first_offset.value());
        writer.field("lastOffset", aborted.last_offset.value());
        writer.field("lastStableOffset", aborted.last_stable_offset.value());
        writer.end_row();
    }
    writer.end_rows();
    if (done && content.size() % entry_bytes != 0)
        writer.problem(fmt::format("{}: the file ends with an incomplete entry of {}", path,
                                   counted(content.size() % entry_bytes, "byte")));
    return done;
}

Result<> dump_producer_snapshot(runtime::Disk& disk, const std::string& path, DumpWriter& writer) {
    constexpr std::size_t checked_from = 6;  // behind version and CRC
    MOLDAU_TRY(content, runtime::read_whole(disk, path));
    protocol::Reader reader(content);
    const auto version = reader.integer<std::int16_t>();
    if (reader.ok() && version != protocol::ProducerSnapshot::max_version)
        return fail(Errc::unsupported, fmt::format("{}: version {}; only version 1 is supported", path, version));
    const auto snapshot = protocol::ProducerSnapshot::decode(reader, protocol::ProducerSnapshot::max_version);
    if (const Result<> whole = reader.finish("the snapshot"); !whole)
        return fail(Errc::corrupt, fmt::format("{}: {}", path, whole.error().message));
    if (snapshot.crc != crc32c(ByteView(content).subspan(checked_from)))
        return fail(Errc::corrupt, fmt::format("{}: its CRC is wrong, so the snapshot is damaged", path));
    writer.begin_rows("producers");
    for (const auto& entry : snapshot.producer_entries) {
        const std::int64_t transaction = entry.current_txn_first_offset.value();
        writer.begin_row();
        writer.field("producerId", entry.producer_id.value());
        writer.field("producerEpoch", entry.epoch.value());
        writer.field("coordinatorEpoch", entry.coordinator_epoch);
        writer.optional_field("currentTxnFirstOffset", transaction < 0 ? std::nullopt : std::optional(transaction));
        writer.field("lastTimestamp", entry.timestamp.value());
        if (entry.last_offset.value() >= 0) {
            const auto first_sequence = static_cast<std::int32_t>(
                (static_cast<std::uint32_t>(entry.last_sequence) - static_cast<std::uint32_t>(entry.offset_delta)) &
                0x7fffffffU);
            writer.field("firstSequence", first_sequence);
            writer.field("lastSequence", entry.last_sequence);
            writer.field("lastOffset", entry.last_offset.value());
            writer.field("offsetDelta", entry.offset_delta);
            writer.field("timestamp", entry.timestamp.value());
        }
        writer.end_row();
    }
    writer.end_rows();
    return {};
}

}  // namespace moldau::cli
