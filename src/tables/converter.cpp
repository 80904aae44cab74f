#include "converter.h"

#include <moldau/base/assert.h>
#include <moldau/base/utf8.h>
#include <moldau/validation/subjects.h>

namespace moldau::tables {
namespace {

// A small compressed batch can hold a record that would take gigabytes as a row.
constexpr std::size_t max_record_bytes = 32 << 20;
constexpr std::int32_t max_headers = 10'000;
constexpr std::size_t max_ids_in_lookup = 10'000;
// A layout holds about four copies of its fields.
constexpr std::size_t max_layouts_bytes = 8 << 20;
// It names no schema and no subject, because they may be another team's.
constexpr std::string_view foreign_schema =
    "the value's schema is not in the topic's subject; see its confluent.value.subject.name.strategy";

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

Error column_error(Error error, std::string_view remedy) {
    if (error.code == Errc::unsupported) error.message += fmt::format(". {}", remedy);
    // Otherwise the catalog's error would make a bad row.
    if (error.code == Errc::corrupt || error.code == Errc::not_found) error.code = Errc::io;
    return error;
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
Result<> Converter::check_continuity(const client::FetchedPartition& fetched) {
    skip_deleted(progress_, fetched.index, fetched.from);
    const Offset next = progress_.offsets.at(fetched.index);
    const auto last = progress_.batches.find(fetched.index);
    if (last == progress_.batches.end()) return {};
    protocol::BatchIterator batches(fetched.records);
    for (protocol::BatchView batch; batches.next(batch);) {
        if (batch.next_offset() < next) continue;
        const lake::BatchMark found = mark_of(batch);
        if (batch.base_offset() < next ? may_be_same(found, last->second) : found.epoch >= last->second.epoch) break;
        has_diverged_ = true;
        return divergence_of(fetched.index, next);
    }
    return {};
}

Result<std::set<schema::SchemaId>> Converter::add(const client::FetchedPartition& fetched,
                                                  const registry::Listing& listing) {
    if (is_out_of_time_) return {};
    MOLDAU_CHECK(check_continuity(fetched));
    Offset& next = progress_.offsets.at(fetched.index);
    const Offset first = next;
    const bool has_schemas = table_.mode == "schema";
    std::set<schema::SchemaId> unknown;
    Result<> added;
    const auto take = [&](Offset offset, Timestamp timestamp, const protocol::RecordView& view) {
        is_out_of_time_ = !has_time_() || writer_.is_full();
        if (is_out_of_time_) return false;
        std::optional<schema::Framed> framed;
        if (has_schemas && view.value)
            framed = schema::read_prefix(*view.value, validation::find_id_header(view, false));
        if (framed && (!unknown.empty() || !listing.schemas.contains(framed->id)) && find_layout(*framed) == nullptr)
            unknown.insert(framed->id);
        // The walk goes on, so that one look-up covers many ids.
        if (!unknown.empty()) return unknown.size() < max_ids_in_lookup;
        added = add_record({fetched.index, offset, timestamp}, view, framed, listing);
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

Result<> Converter::add_record(lake::Record record, const protocol::RecordView& view,
                               const std::optional<schema::Framed>& framed, const registry::Listing& listing) {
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
    for (protocol::HeaderView header; headers.next(header);) headers_.push_back({header.key, header.value});
    record.headers = headers_;
    return framed ? add_framed(record, *framed, listing) : add_unframed(record);
}

Converter::Layout* Converter::find_layout(const schema::Framed& framed) {
    const auto accepted = accepted_.find(framed.id);
    if (accepted == accepted_.end()) return nullptr;
    const auto layout = accepted->second.layouts.find(accepted->second.schema->message_of(framed));
    return layout != accepted->second.layouts.end() ? &layout->second : nullptr;
}

Result<Converter::Layout*> Converter::make_layout(const schema::Framed& framed, const registry::ListedSchema& listed) {
    const std::string id = schema::id_text(framed.id);
    const std::string subject =
        listed.schema || table_.strategy == metadata::SubjectStrategy::topic
            ? validation::subject_of(table_.strategy, table_.topic, false, listed.schema.get(), framed)
            : "";
    if (!listed.subjects.contains(subject) && !listed.former_subjects.contains(subject))
        return fail(Errc::not_found, std::string(foreign_schema));
    if (!listed.schema) return fail(Errc::corrupt, fmt::format("the broker cannot parse schema {}", id));
    auto reader = schema::make_row_reader(listed.schema, framed);
    if (!reader && reader.error().code != Errc::unsupported) return fail(Errc::corrupt, reader.error().message);
    constexpr std::string_view remedy = "Another moldau.table.name with moldau.table.mode=bytes takes all records";
    if (!reader) return std::unexpected(column_error(std::move(reader).error().within("schema " + id), remedy));
    auto columns = writer_.add_columns((*reader)->columns());
    if (!columns) return std::unexpected(column_error(std::move(columns).error().within("schema " + id), remedy));
    if (layouts_bytes_ > max_layouts_bytes) {
        accepted_.clear();
        layouts_bytes_ = 0;
    }
    layouts_bytes_ += parquet::memory_bytes((*reader)->columns());
    Accepted& accepted = accepted_[framed.id];
    accepted.schema = listed.schema;
    return &(accepted.layouts[listed.schema->message_of(framed)] = {std::move(*reader), std::move(*columns)});
}

Result<> Converter::add_framed(const lake::Record& record, const schema::Framed& framed,
                               const registry::Listing& listing) {
    Result<Layout*> layout = find_layout(framed);
    if (*layout == nullptr) layout = make_layout(framed, listing.schemas.at(framed.id));
    if (!layout && layout.error().code == Errc::not_found) {
        const auto waited = waited_for_.find(record.partition);
        if (table_.schema_wait.count() == 0 || (waited != waited_for_.end() && record.offset < waited->second))
            return add_bad(record, foreign_schema, "its id is " + schema::id_text(framed.id));
        return fail(
            Errc::would_block,
            fmt::format("offset {} of partition {} waits for its schema to appear in the topic's subject. After "
                        "{}={} it becomes a bad row",
                        record.offset, record.partition, metadata::table_schema_wait_key, table_.schema_wait.count()));
    }
    if (!layout && layout.error().code == Errc::corrupt) return add_bad(record, layout.error().message);
    if (!layout) return std::unexpected(std::move(layout).error());
    Result<schema::Row> row = (*layout)->reader->read(framed);
    if (row) return add_values(record, *(*layout)->columns, std::move(*row));
    return add_bad(record, fmt::format("the value does not fit schema {}", schema::id_text(framed.id)),
                   row.error().message);
}

Result<> Converter::add_unframed(const lake::Record& record) {
    if (!record.value) return writer_.add_tombstone(record);
    if (table_.mode == "schema") return add_bad(record, "the value has no schema id");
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
    MOLDAU_TRY(is_inexact, writer_.add_row(record, columns, std::move(row.values), !row.is_exact));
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
