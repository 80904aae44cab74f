#include "converter.h"

#include <moldau/base/assert.h>
#include <moldau/base/utf8.h>
#include <moldau/validation/subjects.h>

namespace moldau::tables {
namespace {

/// Returns the epoch of the last batch that begins before `end`.
LeaderEpoch epoch_before(ByteView records, Offset end) {
    LeaderEpoch epoch = no_leader_epoch;
    protocol::BatchIterator batches(records);
    for (protocol::BatchView batch; batches.next(batch) && batch.base_offset() < end;)
        epoch = batch.partition_leader_epoch();
    return epoch;
}

}  // namespace

void skip_deleted(lake::Progress& progress, std::int32_t partition, Offset start) {
    Offset& next = progress.offsets.at(partition);
    if (next >= start) return;
    progress.skipped_offsets += start - next;
    progress.last_gap = fmt::format("offsets {} to {} of partition {}", next, start - 1, partition);
    progress.epochs.erase(partition);
    next = start;
}

std::unexpected<Error> divergence_of(std::int32_t partition, Offset table_end) {
    return fail(Errc::unsupported,
                fmt::format("partition {} no longer has the records that the table has before offset {}, as after an "
                            "unclean election or a mirror's restore. Set another moldau.table.name, which begins a "
                            "new table and leaves this one",
                            partition, table_end));
}

// A log that was truncated and has grown again has a batch of another epoch there.
Result<> Converter::check_continuity(const client::FetchedPartition& fetched) {
    skip_deleted(progress_, fetched.index, fetched.from);
    const Offset next = progress_.offsets.at(fetched.index);
    const auto epoch = progress_.epochs.find(fetched.index);
    if (epoch == progress_.epochs.end()) return {};
    protocol::BatchIterator batches(fetched.records);
    for (protocol::BatchView batch; batches.next(batch);) {
        if (batch.next_offset() < next) continue;
        const LeaderEpoch found = batch.partition_leader_epoch();
        if (batch.base_offset() < next ? found == epoch->second : found >= epoch->second) break;
        return divergence_of(fetched.index, next);
    }
    return {};
}

Result<std::set<schema::SchemaId>> Converter::add(const client::FetchedPartition& fetched,
                                                  const registry::Listing& listing) {
    MOLDAU_CHECK(check_continuity(fetched));
    Offset& next = progress_.offsets.at(fetched.index);
    const Offset first = next;
    const bool has_schemas = table_.mode == "schema";
    std::set<schema::SchemaId> unknown;
    std::vector<lake::Header> headers;
    Result<> added;
    const auto take = [&](Offset offset, Timestamp timestamp, const protocol::RecordView& view) {
        std::optional<schema::Framed> framed;
        if (has_schemas && view.value)
            framed = schema::read_prefix(*view.value, validation::find_id_header(view, false));
        if (framed && !listing.schemas.contains(framed->id) && find_layout(*framed) == nullptr)
            unknown.insert(framed->id);
        // The walk goes on, so that one look-up covers all ids.
        if (!unknown.empty()) return true;
        headers.clear();
        protocol::HeaderIterator each = view.headers();
        for (protocol::HeaderView header; each.next(header);) headers.push_back({header.key, header.value});
        const lake::Record record{fetched.index, offset, timestamp, view.key, view.value, headers};
        added = framed ? add_framed(record, *framed, listing) : add_unframed(record);
        if (added) next = offset + 1;
        return added.has_value();
    };
    const Result<> read = records_.read(fetched.records, first, fetched.aborted, take);
    if (read && added && unknown.empty()) next = std::max(next, client::end_of_batches(fetched.records, next));
    if (next > first) progress_.epochs[fetched.index] = epoch_before(fetched.records, next);
    MOLDAU_CHECK(added);
    if (!read) return fail(Errc::io, fmt::format("partition {}: {}", fetched.index, read.error().message));
    return unknown;
}

Converter::Layout* Converter::find_layout(const schema::Framed& framed) {
    const auto accepted = accepted_.find(framed.id);
    if (accepted == accepted_.end()) return nullptr;
    const auto layout = accepted->second.layouts.find(accepted->second.schema->message_of(framed));
    return layout != accepted->second.layouts.end() ? &layout->second : nullptr;
}

Result<Converter::Layout*> Converter::make_layout(const schema::Framed& framed, const registry::ListedSchema& listed) {
    const std::string id = schema::id_text(framed.id);
    if (listed.subjects.empty() && listed.former_subjects.empty())
        return fail(Errc::corrupt, fmt::format("schema {} is not registered in this cluster", id));
    if (!listed.schema) return fail(Errc::corrupt, fmt::format("the broker cannot parse schema {}", id));
    const std::string subject =
        validation::subject_of(table_.strategy, table_.topic, false, listed.schema.get(), framed);
    if (!listed.subjects.contains(subject) && !listed.former_subjects.contains(subject))
        return fail(Errc::corrupt, fmt::format("schema {} is not in subject '{}'", id, subject));
    auto reader = schema::make_row_reader(listed.schema, framed);
    if (!reader && reader.error().code != Errc::unsupported) return fail(Errc::corrupt, reader.error().message);
    if (!reader)
        return fail(Errc::unsupported, fmt::format("schema {}: {}; moldau.table.mode=bytes copies such records", id,
                                                   reader.error().message));
    auto columns = writer_.add_columns((*reader)->columns());
    // The catalog's errors must not make a bad row.
    if (!columns)
        return fail(columns.error().code == Errc::corrupt ? Errc::io : columns.error().code,
                    fmt::format("schema {}: {}", id, columns.error().message));
    Accepted& accepted = accepted_[framed.id];
    accepted.schema = listed.schema;
    return &(accepted.layouts[listed.schema->message_of(framed)] = {std::move(*reader), std::move(*columns)});
}

Result<> Converter::add_framed(const lake::Record& record, const schema::Framed& framed,
                               const registry::Listing& listing) {
    Result<Layout*> layout = find_layout(framed);
    if (*layout == nullptr) layout = make_layout(framed, listing.schemas.at(framed.id));
    if (!layout && layout.error().code == Errc::corrupt) return add_bad(record, layout.error().message);
    if (!layout) return std::unexpected(std::move(layout).error());
    Result<schema::Row> row = (*layout)->reader->read(framed);
    if (row) return writer_.add_row(record, *(*layout)->columns, std::move(row->values), !row->is_exact);
    return add_bad(record, fmt::format("the value does not fit schema {}: {:.300}", schema::id_text(framed.id),
                                       row.error().message));
}

Result<> Converter::add_unframed(const lake::Record& record) {
    if (!record.value) return writer_.add_tombstone(record);
    if (table_.mode == "schema") return add_bad(record, "the value has no schema id");
    const bool is_text = table_.mode == "text";
    if (!value_column_) {
        MOLDAU_TRY(columns,
                   writer_.add_columns({{"value", 0, is_text ? parquet::Kind::string : parquet::Kind::binary}}));
        value_column_ = std::move(columns);
    }
    const std::string_view value = text_of(*record.value);
    if (is_text && !is_utf8(value)) return add_bad(record, "the value is not UTF-8");
    std::vector<parquet::Value> values;
    values.push_back({std::string(value)});
    return writer_.add_row(record, *value_column_, std::move(values), false);
}

Result<> Converter::add_bad(const lake::Record& record, std::string_view reason) {
    MOLDAU_CHECK(writer_.add_bad_row(record, reason));
    ++progress_.bad_records;
    return {};
}

}  // namespace moldau::tables
