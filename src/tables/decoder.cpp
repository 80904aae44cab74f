#include "decoder.h"

#include <algorithm>

#include <moldau/validation/subjects.h>

#include "same_row.h"

namespace moldau::tables {
namespace {

// A layout holds about four copies of its fields, and its schema twenty times its text.
constexpr std::size_t max_layouts_bytes = 8 << 20;
constexpr std::string_view first_message{"\0", 1};

Error column_error(Error error, const std::string& id, bool is_key) {
    error = std::move(error).within("schema " + id);
    if (error.code == Errc::unsupported)
        error.message += is_key ? ". Without moldau.table.key.mode the keys stay bytes"
                                : ". To copy all records, set another moldau.table.name with moldau.table.mode=bytes";
    // Otherwise the catalog's error would make a bad row.
    if (error.code == Errc::corrupt || error.code == Errc::not_found) error.code = Errc::io;
    return error;
}

}  // namespace

std::optional<schema::Framed> Decoder::frame(const protocol::RecordView& record) const {
    const std::optional<ByteView>& bytes = is_key_ ? record.key : record.value;
    if (!has_schemas_ || !bytes) return std::nullopt;
    std::optional<schema::Framed> framed = schema::read_prefix(*bytes, validation::find_id_header(record, is_key_));
    if (newest_.empty() || (framed && framed->header_rest)) return framed;
    const auto& [id, schema, is_deleted] = newest_.front();
    if (schema && schema->format() == schema::Format::avro) return frame_avro(*bytes, framed);
    return framed ? framed : schema::Framed{id, *bytes, bytes_of(first_message)};
}

// Unlike JSON and Protobuf, plain Avro can begin like a prefix, and only the version that wrote it can read it.
schema::Framed Decoder::frame_avro(ByteView bytes, const std::optional<schema::Framed>& prefixed) const {
    if (prefixed) {
        const auto named = std::ranges::find(newest_, prefixed->id, &registry::VersionOfSubject::id);
        if (named != newest_.end() && (!named->schema || named->schema->check(*prefixed))) return *prefixed;
    }
    const auto plain = [bytes](const schema::SchemaId& id) {
        return schema::Framed{id, bytes, bytes_of(first_message)};
    };
    if (prefixed || newest_.size() > 1)
        for (const registry::VersionOfSubject& each : newest_)
            if (each.schema && each.schema->check(plain(each.id))) return plain(each.id);
    return prefixed.value_or(plain(newest_.front().id));
}

Result<schema::Row> Decoder::read(Layout& layout, const schema::Framed& framed) {
    MOLDAU_TRY(row, layout.reader->read(framed));
    const bool lacks_id = framed.header_rest && framed.header_rest->data() == bytes_of(first_message).data();
    if (row.is_exact && lacks_id && has_other_reading(layout, framed, row)) row.is_exact = false;
    return row;
}

bool Decoder::has_other_reading(const Layout& layout, const schema::Framed& framed, const schema::Row& row) {
    const schema::Format format = accepted_.at(framed.id).schema->format();
    // JSON names its fields, so every version finds the same values.
    if (format == schema::Format::json) return false;
    for (std::size_t i = 0; i < newest_.size(); ++i) {
        const registry::VersionOfSubject& version = newest_[i];
        if (version.id == framed.id) continue;
        const auto [rival, is_new] = rivals_.try_emplace(i);
        if (is_new && version.schema)
            if (auto reader = schema::make_row_reader(version.schema, framed)) rival->second = std::move(*reader);
        if (!rival->second) return true;
        const Result<schema::Row> other = rival->second->read(framed);
        // A Protobuf version has not written a record with fields that it lacks.
        if (!other || (!other->is_exact && format == schema::Format::protobuf)) continue;
        if (!is_same_row({layout.reader->columns(), row.values}, {rival->second->columns(), other->values}, format))
            return true;
    }
    return false;
}

bool Decoder::needs_lookup(const schema::Framed& framed, const registry::Listing& listing) {
    return !listing.schemas.contains(framed.id) && find_layout(framed) == nullptr;
}

Decoder::Layout* Decoder::find_layout(const schema::Framed& framed) {
    const auto accepted = accepted_.find(framed.id);
    if (accepted == accepted_.end()) return nullptr;
    const auto layout = accepted->second.layouts.find(accepted->second.schema->message_of(framed));
    return layout != accepted->second.layouts.end() ? &layout->second : nullptr;
}

Result<std::shared_ptr<const lake::Columns>> Decoder::add_columns(const schema::RowReader& reader) {
    const std::optional<parquet::Source> root = reader.root();
    if (!is_key_) return writer_.add_columns(reader.columns(), root ? root->type : "");
    if (!root) return writer_.add_key_column(reader.columns().front());
    return writer_.add_key_column({"", 0, parquet::Kind::structure, 0, 0, reader.columns(), *root});
}

Result<Decoder::Layout*> Decoder::layout_of(const schema::Framed& framed, const registry::Listing& listing) {
    if (Layout* known = find_layout(framed)) return known;
    const registry::ListedSchema& listed = listing.schemas.at(framed.id);
    const std::string id = schema::id_text(framed.id);
    const metadata::SubjectStrategy strategy = is_key_ ? table_.key_strategy : table_.strategy;
    const auto is_in_subject_of = [&](const std::string& topic) {
        if (topic.empty() || (!listed.schema && strategy != metadata::SubjectStrategy::topic)) return false;
        const std::string subject = validation::subject_of(strategy, topic, is_key_, listed.schema.get(), framed);
        return listed.subjects.contains(subject) || listed.former_subjects.contains(subject);
    };
    if (!is_in_subject_of(table_.topic) && !is_in_subject_of(table_.former_topic))
        return fail(Errc::not_found, "its id is " + id);
    if (!listed.schema) return fail(Errc::corrupt, fmt::format("the broker cannot parse schema {}", id));
    auto reader = schema::make_row_reader(listed.schema, framed);
    if (!reader && reader.error().code != Errc::unsupported) return fail(Errc::corrupt, reader.error().message);
    if (!reader) return std::unexpected(column_error(std::move(reader).error(), id, is_key_));
    auto columns = add_columns(**reader);
    if (!columns) return std::unexpected(column_error(std::move(columns).error(), id, is_key_));
    if (layouts_bytes_ > max_layouts_bytes) {
        accepted_.clear();
        layouts_bytes_ = 0;
    }
    layouts_bytes_ += parquet::memory_bytes((*reader)->columns()) + 4 * schema::total_text_bytes(*listed.schema);
    Accepted& accepted = accepted_[framed.id];
    accepted.schema = listed.schema;
    const bool has_fields = (*reader)->root().has_value();
    return &(
        accepted.layouts[listed.schema->message_of(framed)] = {std::move(*reader), std::move(*columns), has_fields});
}

}  // namespace moldau::tables
