#pragma once
// Reads the keys or the values of a topic by their schemas, and gives these schemas columns. Owned by a Converter.

#include <map>
#include <memory>
#include <optional>
#include <string>
#include <vector>

#include <moldau/lake/table_writer.h>
#include <moldau/metadata/tables.h>
#include <moldau/protocol/record.h>
#include <moldau/registry/directory.h>
#include <moldau/schema/rows.h>

namespace moldau::tables {

/// The versions of the topic's subjects, newest first, for records without a schema id. Empty if none is wanted.
struct NewestSchemas {
    std::vector<registry::VersionOfSubject> key{};
    std::vector<registry::VersionOfSubject> value{};
};

class Decoder {
 public:
    /// Of one schema, or of one Protobuf message.
    struct Layout {
        std::unique_ptr<schema::RowReader> reader;
        std::shared_ptr<const lake::Columns> columns;
        bool has_fields = false;  ///< the reader's values are those of a record's fields
    };

    /// The references must outlive it.
    Decoder(const metadata::Table& table, lake::TableWriter& writer, bool is_key,
            std::vector<registry::VersionOfSubject> newest)
        : table_(table), writer_(writer), is_key_(is_key), newest_(std::move(newest)) {}

    /// Returns `nullopt` if the key or value is null, is not read by schemas, or has none.
    std::optional<schema::Framed> frame(const protocol::RecordView& record) const;
    /// Returns whether layout_of() needs the record's id in a new listing.
    bool needs_lookup(const schema::Framed& framed, const registry::Listing& listing);
    /// The result is valid until the next call. Errc::corrupt gives the reason for a bad row. Errc::not_found if the
    /// topic's subject lacks the schema.
    Result<Layout*> layout_of(const schema::Framed& framed, const registry::Listing& listing);
    /// Reads the record by `layout`. The row of a record without a schema id is inexact if another version of the
    /// subject may have written it, and would give other values.
    Result<schema::Row> read(Layout& layout, const schema::Framed& framed);

 private:
    /// A schema of the topic's subject.
    struct Accepted {
        schema::SchemaPtr schema;
        std::map<std::string, Layout> layouts;  ///< by message
    };

    schema::Framed frame_avro(ByteView bytes, const std::optional<schema::Framed>& prefixed) const;
    bool has_other_reading(const Layout& layout, const schema::Framed& framed, const schema::Row& row);
    Layout* find_layout(const schema::Framed& framed);
    Result<std::shared_ptr<const lake::Columns>> add_columns(const schema::RowReader& reader);

    const metadata::Table& table_;
    lake::TableWriter& writer_;
    const bool is_key_;
    const std::vector<registry::VersionOfSubject> newest_;
    const bool has_schemas_ = (is_key_ ? table_.options.key_mode : table_.mode) == "schema";
    std::map<schema::SchemaId, Accepted> accepted_;
    /// Of the entries of `newest_`, once they are needed. Null if there can be none.
    std::map<std::size_t, std::unique_ptr<schema::RowReader>> rivals_;
    std::size_t layouts_bytes_ = 0;  ///< of one copy of their fields, and of their schemas' texts
};

}  // namespace moldau::tables
