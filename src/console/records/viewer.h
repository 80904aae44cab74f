#pragma once
// Decodes fetched records, filters them and writes them as JSON. Owned by one request; on the console's shard.

#include <functional>

#include <moldau/client/consumer.h>
#include <moldau/client/record_filter.h>

#include "records/field.h"
#include "records/schemas.h"

namespace moldau::console {

struct ViewOptions {
    std::string topic{};
    Decoder key_decoder = Decoder::automatic;
    Decoder value_decoder = Decoder::automatic;
    std::unique_ptr<client::RecordFilter> filter{};  ///< null: all records match
    std::size_t max_text_bytes = 8 << 10;            ///< of a value; a key and the headers get a quarter each
};

/// Valid during the visit.
struct ViewedRecord {
    std::int32_t partition;
    Offset offset;
    Timestamp time;
    const protocol::RecordView& raw;
    Field key;
    Field value;
};

class Viewer {
 public:
    Viewer(ViewOptions options, RegistryAccess registry);

    /// Returns false to stop.
    using Visit = std::function<bool(const ViewedRecord& record)>;
    /// Visits the records before `end`. Looks up the schemas that they name.
    runtime::Task<client::Outcome<>> read(const client::FetchedPartition& fetched, Offset end, Visit visit);

    bool matches(const ViewedRecord& record) const;
    /// Returns `{"record": …}` with a line feed.
    std::string line_of(const ViewedRecord& record) const;

 private:
    /// Returns the id of a schema that has to be loaded first.
    std::optional<schema::SchemaId> decode(Field& field, Decoder decoder, const protocol::RecordView& record,
                                           bool is_key) const;

    ViewOptions options_;
    Schemas schemas_;
    client::RecordsReader reader_;
};

}  // namespace moldau::console
