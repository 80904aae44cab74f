#include <algorithm>

#include <moldau/base/plural.h>
#include <moldau/protocol/batch_builder.h>
#include <moldau/protocol/message_set.h>
#include <moldau/raft/control_records.h>
#include <moldau/raft/format.h>
#include <moldau/raft/snapshot.h>
#include <moldau/storage/log_names.h>

#include "logs/batch_file.h"
#include "logs/dump.h"
#include "logs/record_decoder.h"

namespace moldau::cli {

namespace {

using protocol::BatchView;
using protocol::RecordView;

constexpr std::size_t max_section_bytes = std::size_t{1} << 30;

std::string_view timestamp_name(const BatchView& batch) {
    return batch.timestamp_type() == protocol::TimestampType::log_append_time ? "LogAppendTime" : "CreateTime";
}

/// Field names of raft's control records; kafka-dump-log puts a colon behind the first alone.
struct ControlName {
    std::string_view name;
    std::string_view separator;
};
ControlName name_of(const raft::ControlRecord& record) {
    static constexpr ControlName names[] = {{"LeaderChange", ": "},
                                            {"SnapshotHeader", " "},
                                            {"SnapshotFooter", " "},
                                            {"KRaftVersion", " "},
                                            {"KRaftVoters", " "}};
    return names[record.index()];
}

class LogDumper {
 public:
    LogDumper(const LogDump& asked, RecordDecoder decoder, const std::string& path, DumpWriter& writer)
        : asked_(asked), decoder_(decoder), path_(path), writer_(writer) {}

    void dump(const BatchFile& file) {
        if (file.is_old()) {
            dump_old(file);
        } else {
            dump_current(BatchView(file.bytes()), file.position());
        }
    }

    /// Says where offsets are missing between records, as compaction leaves them.
    void report_gaps() const {
        if (gaps_ > 0)
            writer_.note(fmt::format(
                "{}: offsets are missing in {}, which is normal after compaction; the first gap is between {} and {}",
                path_, counted(gaps_, "place"), first_gap_.first, first_gap_.second));
    }

 private:
    void dump_current(const BatchView& batch, std::uint64_t position) {
        writer_.begin_row();
        writer_.field("baseOffset", batch.base_offset().value());
        writer_.field("lastOffset", batch.last_offset().value());
        writer_.field("count", batch.count());
        writer_.field("baseSequence", batch.base_sequence());
        writer_.field("lastSequence", batch.last_sequence());
        writer_.field("producerId", batch.producer_id().value());
        writer_.field("producerEpoch", batch.producer_epoch().value());
        writer_.field("partitionLeaderEpoch", batch.partition_leader_epoch().value());
        writer_.field("isTransactional", batch.is_transactional());
        writer_.field("isControl", batch.is_control());
        const auto horizon = batch.delete_horizon();
        writer_.optional_field("deleteHorizonMs", horizon ? std::optional(horizon->value()) : std::nullopt);
        const bool is_valid = batch.crc_ok();
        dump_rest_of_batch(batch, position, batch.size_bytes(), is_valid);
        if (!is_valid) {
            writer_.problem(fmt::format("{}: the CRC of the batch at position {} is wrong", path_, position));
        } else if (asked_.records) {
            dump_records(batch);
        }
        writer_.end_row();
    }

    void dump_rest_of_batch(const BatchView& header, std::uint64_t position, std::size_t size, bool is_valid) {
        writer_.field("position", position);
        if (writer_.is_json()) writer_.field("timestampType", timestamp_name(header));
        writer_.field(timestamp_name(header), header.max_timestamp().value(), "max_timestamp");
        writer_.field("size", size);
        writer_.field("magic", static_cast<int>(header.magic()));
        const auto codec = header.codec();
        writer_.field("compresscodec", codec ? protocol::to_string(*codec) : "unknown", "codec");
        writer_.field("crc", header.crc());
        writer_.field("isvalid", is_valid, "is_valid");
    }

    void dump_old(const BatchFile& file) {
        Bytes header(protocol::batch_layout::header_bytes);
        protocol::describe_message(file.bytes(), protocol::HeaderBytes(header.data(), header.size()));
        const BatchView described(header);
        const bool is_valid = protocol::message_crc_ok(file.bytes());
        writer_.begin_row();
        writer_.field("offset", described.last_offset().value(), "last_offset");
        dump_rest_of_batch(described, file.position(), file.bytes().size(), is_valid);
        if (!is_valid) {
            writer_.problem(fmt::format("{}: the CRC of the message at position {} is wrong", path_, file.position()));
        } else if (asked_.records) {
            const Result<Bytes> upgraded = protocol::upgrade_message(file.bytes(), decompressor_, max_section_bytes);
            if (upgraded) {
                dump_records(BatchView(*upgraded));
            } else {
                writer_.problem(fmt::format("{}: position {}: {}", path_, file.position(), upgraded.error().message));
            }
        }
        writer_.end_row();
    }

    void dump_records(const BatchView& batch) {
        writer_.begin_rows("records");
        if (const Result<> done = walk_records(batch); !done)
            writer_.problem(
                fmt::format("{}: the batch at offset {}: {}", path_, batch.base_offset(), done.error().message));
        writer_.end_rows();
    }

    Result<> walk_records(const BatchView& batch) {
        const auto codec = batch.codec();
        if (!codec) return fail(Errc::unsupported, "it is compressed with a codec that does not exist");
        MOLDAU_TRY(section, decompressor_.decompress(*codec, batch.records(), max_section_bytes));
        std::vector<raft::ControlRecordAt> control;
        if (batch.is_control()) MOLDAU_CHECK(read_control(batch, control));
        protocol::RecordIterator records(section, batch.count());
        for (RecordView record; records.next(record);) {
            const Offset offset = batch.base_offset() + record.offset_delta;
            note_offset(offset);
            dump_record(batch, record, offset, control);
        }
        if (!records.damage().empty()) return fail(Errc::corrupt, std::string(records.damage()));
        return {};
    }

    /// Only batches of raft have such records; others hold markers of transactions.
    static Result<> read_control(const BatchView& batch, std::vector<raft::ControlRecordAt>& control) {
        protocol::RecordIterator records(batch.records(), batch.count());
        RecordView first;
        if (!records.next(first) || protocol::end_transaction_marker_of(first)) return {};
        MOLDAU_TRY(read, raft::read_control_records(batch));
        control = std::move(read);
        return {};
    }

    void note_offset(Offset offset) {
        if (last_offset_ && offset != *last_offset_ + 1 && ++gaps_ == 1) first_gap_ = {*last_offset_, offset};
        last_offset_ = offset;
    }

    void dump_record(const BatchView& batch, const RecordView& record, Offset offset,
                     const std::vector<raft::ControlRecordAt>& control) {
        writer_.begin_row("|");
        if (asked_.metadata) {
            dump_numbers(batch, record, offset);
            if (batch.is_control()) dump_control(record, offset, control);
        }
        if (asked_.contents && !batch.is_control()) dump_contents(record);
        writer_.end_row();
    }

    void dump_numbers(const BatchView& batch, const RecordView& record, Offset offset) {
        const auto size_of = [](const std::optional<ByteView>& bytes) {
            return bytes ? static_cast<std::int64_t>(bytes->size()) : -1;
        };
        writer_.field("offset", offset.value());
        writer_.field(timestamp_name(batch), protocol::timestamp_of(batch, record).value(), "timestamp");
        writer_.field("keySize", size_of(record.key));
        writer_.field("valueSize", size_of(record.value));
        writer_.field("sequence", batch.base_sequence() == protocol::no_sequence
                                      ? protocol::no_sequence
                                      : protocol::sequence_after(batch.base_sequence(), record.offset_delta));
        std::vector<std::string_view> keys;
        protocol::HeaderIterator headers = record.headers();
        for (protocol::HeaderView header; headers.next(header);) keys.push_back(header.key);
        writer_.list_field("headerKeys", keys);
    }

    void dump_control(const RecordView& record, Offset offset, const std::vector<raft::ControlRecordAt>& control) {
        if (const auto marker = protocol::end_transaction_marker_of(record)) {
            writer_.field("endTxnMarker", marker->commit ? "COMMIT" : "ABORT");
            writer_.field("coordinatorEpoch", marker->coordinator_epoch);
            return;
        }
        const auto found = std::ranges::find(control, offset, &raft::ControlRecordAt::offset);
        if (found == control.end()) {
            writer_.field("controlType", "UNKNOWN");
            return;
        }
        const ControlName name = name_of(found->record);
        const std::string json =
            std::visit([](const auto& message) { return to_json(message, message.version); }, found->record);
        writer_.json_field(name.name, json, name.separator);
    }

    void dump_contents(const RecordView& record) {
        if (decoder_ == RecordDecoder::text) {
            if (record.key) writer_.bytes_field("key", *record.key, "key");
            if (record.value) writer_.bytes_field("payload", *record.value, "value");
            return;
        }
        const Result<DecodedRecord> decoded = decode_record(decoder_, record);
        if (!decoded) {
            writer_.field("key", fmt::format("not decoded: {}", decoded.error().message), "problem");
            return;
        }
        if (decoded->key) writer_.json_field("key", *decoded->key);
        if (decoded->value) {
            writer_.json_field("payload", *decoded->value);
        } else {
            writer_.json_field("payload", writer_.is_json() ? "null" : "<DELETE>");
        }
    }

    const LogDump& asked_;
    RecordDecoder decoder_;
    const std::string& path_;
    DumpWriter& writer_;
    protocol::Decompressor decompressor_;
    std::optional<Offset> last_offset_;
    std::int64_t gaps_ = 0;
    std::pair<Offset, Offset> first_gap_;
};

/// What the file's name says of its content.
void write_start(const std::string& name, DumpWriter& writer) {
    if (const auto base = storage::offset_in_name(name, storage::suffix::log)) {
        writer.line(fmt::format("Log starting offset: {}", *base));
        writer.fact("start_offset", base->value());
    }
    if (const auto id = raft::parse_snapshot_file_name(name)) {
        writer.line(fmt::format("Snapshot end offset: {}, epoch: {}", id->end_offset, id->epoch));
        writer.fact("end_offset", id->end_offset.value());
        writer.fact("epoch", id->epoch.value());
    }
    if (name == raft::bootstrap_file_name) writer.line("KRaft bootstrap snapshot");
}

}  // namespace

Result<> dump_batches(runtime::Disk& disk, const std::string& path, const LogDump& asked, DumpWriter& writer) {
    const std::string name = path.substr(path.rfind('/') + 1);
    write_start(name, writer);
    MOLDAU_TRY(file, BatchFile::open(disk, path, asked.max_bytes.value_or(std::numeric_limits<std::size_t>::max())));
    RecordDecoder decoder = asked.decoder;
    if (decoder == RecordDecoder::automatic)
        decoder = name.ends_with(raft::snapshot_suffix) ? RecordDecoder::metadata : decoder_for(path);
    LogDumper dumper(asked, decoder, path, writer);
    writer.begin_rows("batches");
    Result<bool> read = file.next();
    for (; read && *read && writer.is_read(); read = file.next()) dumper.dump(file);
    writer.end_rows();
    if (!read) return std::unexpected(read.error());
    dumper.report_gaps();
    if (writer.is_read() && file.trailing_bytes() > 0 && !asked.max_bytes)
        writer.problem(fmt::format("{}: the file ends with an incomplete batch of {}", path,
                                   counted(file.trailing_bytes(), "byte")));
    return {};
}

}  // namespace moldau::cli
