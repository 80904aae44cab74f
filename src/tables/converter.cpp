#include "converter.h"

#include <moldau/base/assert.h>
#include <moldau/base/utf8.h>

namespace moldau::tables {
namespace {

// A small compressed batch can hold a record that would take gigabytes as a row.
constexpr std::size_t max_record_bytes = 32 << 20;
constexpr std::int32_t max_headers = 10'000;
constexpr std::size_t max_header_names_bytes = 1 << 20;
constexpr std::size_t max_decoded_key_bytes = 1 << 20;
constexpr std::string_view too_large_key = "takes more than 1 MiB";
constexpr std::size_t max_ids_in_lookup = 10'000;
// It names no schema and no subject, because they may be another team's.
constexpr std::string_view foreign_schema =
    "the value's schema is not in the topic's subject; see its confluent.value.subject.name.strategy";

std::size_t held_bytes(const parquet::Value& value) {
    std::size_t bytes = sizeof(value);
    if (const auto* text = std::get_if<std::string>(&value.content)) bytes += text->size();
    if (const auto* children = std::get_if<std::vector<parquet::Value>>(&value.content))
        for (const parquet::Value& child : *children) bytes += held_bytes(child);
    return bytes;
}

lake::BatchMark mark_of(const protocol::BatchView& batch) {
    const bool is_whole = batch.count() == batch.next_offset() - batch.base_offset();
    return {batch.partition_leader_epoch(), is_whole ? batch.max_timestamp() : no_timestamp};
}

/// A log that was restored from a copy may use an epoch again, so the time counts too.
bool may_be_same(const lake::BatchMark& one, const lake::BatchMark& other) {
    const bool has_times = one.max_timestamp != no_timestamp && other.max_timestamp != no_timestamp;
    return one.epoch == other.epoch && (!has_times || one.max_timestamp == other.max_timestamp);
}

/// Returns the mark of the last batch that begins before `end`.
lake::BatchMark mark_before(ByteView records, Offset end) {
    lake::BatchMark mark;
    protocol::BatchIterator batches(records);
    for (protocol::BatchView batch; batches.next(batch) && batch.base_offset() < end;) mark = mark_of(batch);
    return mark;
}

}  // namespace

void skip_deleted(lake::Progress& progress, std::int32_t partition, Offset start) {
    Offset& next = progress.offsets.at(partition);
    if (next >= start) return;
    progress.skipped_offsets += start - next;
    progress.last_gap = fmt::format("offsets {} to {} of partition {}", next, start - 1, partition);
    progress.batches.erase(partition);
    next = start;
}

std::unexpected<Error> divergence_of(std::int32_t partition, Offset table_end) {
    return fail(Errc::unsupported,
                fmt::format("partition {} no longer has the records that the table has before offset {}, as after an "
                            "unclean election or a restore. Set another moldau.table.name, which begins a "
                            "new table and leaves this one",
                            partition, table_end));
}

// A log that was truncated and has grown again has another batch there.
bool shows_divergence(const lake::Progress& progress, const client::FetchedPartition& fetched) {
    const Offset next = progress.offsets.at(fetched.index);
    const auto last = progress.batches.find(fetched.index);
    if (last == progress.batches.end()) return false;
    protocol::BatchIterator batches(fetched.records);
    for (protocol::BatchView batch; batches.next(batch);) {
        if (batch.next_offset() < next) continue;
        const lake::BatchMark found = mark_of(batch);
        return batch.base_offset() < next ? !may_be_same(found, last->second) : found.epoch < last->second.epoch;
    }
    return false;
}

Result<> Converter::check_continuity(const client::FetchedPartition& fetched) {
    skip_deleted(progress_, fetched.index, fetched.from);
    if (!shows_divergence(progress_, fetched)) return {};
    has_diverged_ = true;
    return divergence_of(fetched.index, progress_.offsets.at(fetched.index));
}

Result<std::vector<schema::SchemaId>> Converter::add(const client::FetchedPartition& fetched,
                                                     const registry::Listing& listing) {
    if (is_out_of_time_) return {};
    MOLDAU_CHECK(check_continuity(fetched));
    Offset& next = progress_.offsets.at(fetched.index);
    const Offset first = next;
    std::vector<schema::SchemaId> unknown;
    Result<> added;
    const auto take = [&](Offset offset, Timestamp timestamp, const protocol::RecordView& view) {
        is_out_of_time_ = !has_time_() || writer_.is_full();
        if (is_out_of_time_) return false;
        const Frames frames{keys_.frame(view), values_.frame(view)};
        const bool needs_lookup = !unknown.empty() || (frames.key && keys_.needs_lookup(*frames.key, listing)) ||
                                  (frames.value && values_.needs_lookup(*frames.value, listing));
        // The next listing replaces this one, so it must have both ids.
        if (needs_lookup && frames.key) unknown.push_back(frames.key->id);
        if (needs_lookup && frames.value) unknown.push_back(frames.value->id);
        // The walk goes on, so that one look-up covers many ids.
        if (!unknown.empty()) return unknown.size() < max_ids_in_lookup;
        added = add_record({fetched.index, offset, timestamp}, view, frames, listing);
        if (added) next = offset + 1;
        return added.has_value();
    };
    const Result<> read = records_.read(fetched.records, first, fetched.aborted, take);
    if (read && added && unknown.empty() && !is_out_of_time_)
        next = std::max(next, client::end_of_batches(fetched.records, next));
    if (next > first) progress_.batches[fetched.index] = mark_before(fetched.records, next);
    MOLDAU_CHECK(added);
    if (!read) return fail(Errc::io, fmt::format("partition {}: {}", fetched.index, read.error().message));
    if (is_out_of_time_) unknown.clear();
    return unknown;
}

Result<> Converter::add_record(lake::Record record, const protocol::RecordView& view, const Frames& frames,
                               const registry::Listing& listing) {
    const std::size_t size =
        view.key.value_or(ByteView()).size() + view.value.value_or(ByteView()).size() + view.header_bytes.size();
    if (size > max_record_bytes)
        return add_bad(record,
                       fmt::format("the record has more than {} MiB, so none of it is kept", max_record_bytes >> 20));
    record.key = view.key;
    record.value = view.value;
    if (view.header_count > max_headers)
        return add_bad(record, fmt::format("the record has more than {} headers, which are not kept", max_headers));
    headers_.clear();
    protocol::HeaderIterator headers = view.headers();
    std::size_t names_bytes = 0;
    for (protocol::HeaderView header; headers.next(header); names_bytes += header.key.size())
        headers_.push_back({header.key, header.value});
    if (names_bytes > max_header_names_bytes)
        return add_bad(record, "the names of the record's headers have more than 1 MiB, so no header is kept");
    record.headers = headers_;
    MOLDAU_CHECK(decode_key(record, frames.key, listing));
    return frames.value ? add_framed(record, *frames.value, listing) : add_unframed(record);
}

Result<> Converter::wait_for_schema(const lake::Record& record) const {
    const auto waited = waited_for_.find(record.partition);
    if (table_.schema_wait.count() == 0 || (waited != waited_for_.end() && record.offset < waited->second)) return {};
    return fail(
        Errc::would_block,
        fmt::format("offset {} of partition {} waits for its schema to appear in the topic's subject. After "
                    "{}={} it becomes a bad row",
                    record.offset, record.partition, metadata::table_schema_wait_key, table_.schema_wait.count()));
}

// A key that does not decode stays in _kafka_key, and the row keeps its values.
Result<> Converter::skip_key(std::string_view reason) {
    last_bad_record_ = fmt::format("the key {}, so _kafka_decoded_key is null", reason);
    return {};
}

Result<> Converter::decode_key(lake::Record& record, const std::optional<schema::Framed>& framed,
                               const registry::Listing& listing) {
    is_key_exact_ = !record.key || table_.options.key_mode == "bytes";
    if (is_key_exact_) return {};
    record.decoded_key = &key_;
    if (record.key->size() > max_decoded_key_bytes) return skip_key(too_large_key);
    if (table_.options.key_mode == "text") {
        if (!is_utf8(text_of(*record.key))) return skip_key("is not UTF-8");
        if (!key_column_) {
            MOLDAU_TRY(column, writer_.add_key_column({"", 0, parquet::Kind::string}));
            key_column_ = std::move(column);
        }
        key_ = {std::string(text_of(*record.key))};
        record.key_column = key_column_.get();
        is_key_exact_ = true;
        return {};
    }
    if (!framed) {
        if (!table_.options.uses_latest_schema) return skip_key("has no schema id");
        MOLDAU_CHECK(wait_for_schema(record));
        return skip_key("has no schema id, and the topic's subject for keys has no schema");
    }
    const Result<Decoder::Layout*> layout = keys_.layout_of(*framed, listing);
    if (!layout && layout.error().code == Errc::not_found) {
        MOLDAU_CHECK(wait_for_schema(record));
        return skip_key("has a schema that is not in the topic's subject for keys");
    }
    if (!layout && layout.error().code != Errc::corrupt) return std::unexpected(layout.error());
    if (!layout) return skip_key("has a schema that cannot be read");
    Result<schema::Row> row = keys_.read(**layout, *framed);
    if (!row) return skip_key(fmt::format("does not fit schema {}", schema::id_text(framed->id)));
    key_ = (*layout)->has_fields ? parquet::Value{std::move(row->values)} : std::move(row->values.front());
    if (held_bytes(key_) > max_decoded_key_bytes) {
        key_ = {};
        return skip_key(too_large_key);
    }
    record.key_column = (*layout)->columns.get();
    is_key_exact_ = row->is_exact;
    return {};
}

Result<> Converter::add_framed(const lake::Record& record, const schema::Framed& framed,
                               const registry::Listing& listing) {
    Result<Decoder::Layout*> layout = values_.layout_of(framed, listing);
    if (!layout && layout.error().code == Errc::not_found) {
        MOLDAU_CHECK(wait_for_schema(record));
        return add_bad(record, foreign_schema, layout.error().message);
    }
    if (!layout && layout.error().code == Errc::corrupt) return add_bad(record, layout.error().message);
    if (!layout) return std::unexpected(std::move(layout).error());
    Result<schema::Row> row = values_.read(**layout, framed);
    if (row) return add_values(record, *(*layout)->columns, std::move(*row));
    return add_bad(record, fmt::format("the value does not fit schema {}", schema::id_text(framed.id)),
                   row.error().message);
}

Result<> Converter::add_unframed(const lake::Record& record) {
    if (!record.value) {
        MOLDAU_CHECK(writer_.add_tombstone(record));
        if (!is_key_exact_) ++progress_.inexact_records;
        return {};
    }
    if (table_.mode == "schema") {
        if (!table_.options.uses_latest_schema)
            return add_bad(record, "the value has no schema id; see moldau.table.schema.latest");
        MOLDAU_CHECK(wait_for_schema(record));
        return add_bad(record, "the value has no schema id, and the topic's subject has no schema");
    }
    const bool is_text = table_.mode == "text";
    if (!value_column_) {
        auto columns = writer_.add_columns({{"value", 0, is_text ? parquet::Kind::string : parquet::Kind::binary}});
        if (!columns) return std::unexpected(std::move(columns).error());
        value_column_ = std::move(*columns);
    }
    const std::string_view value = text_of(*record.value);
    if (is_text && !is_utf8(value)) return add_bad(record, "the value is not UTF-8");
    std::vector<parquet::Value> values;
    values.push_back({std::string(value)});
    return add_values(record, *value_column_, {std::move(values)});
}

Result<> Converter::add_values(const lake::Record& record, const lake::Columns& columns, schema::Row row) {
    MOLDAU_TRY(is_inexact, writer_.add_row(record, columns, std::move(row.values), !row.is_exact || !is_key_exact_));
    if (is_inexact) ++progress_.inexact_records;
    progress_.last_bad_records = 0;
    return {};
}

Result<> Converter::add_bad(const lake::Record& record, std::string_view reason, std::string_view detail) {
    MOLDAU_CHECK(writer_.add_bad_row(record, fmt::format("{}{}{:.300}", reason, detail.empty() ? "" : ": ", detail)));
    last_bad_record_ = reason;
    ++progress_.bad_records;
    ++progress_.last_bad_records;
    return {};
}

}  // namespace moldau::tables
