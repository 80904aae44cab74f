#include "records/viewer.h"

#include <moldau/client/schema_decoder.h>

namespace moldau::console {
namespace {

constexpr std::size_t max_decompressed_batch_bytes = 64 << 20;

void write_headers(Json& json, const protocol::RecordView& record, std::size_t max_bytes) {
    const std::size_t end = json.text().size() + max_bytes;
    json.field("header_count", record.header_count).key("headers").begin_array();
    protocol::HeaderIterator headers = record.headers();
    for (protocol::HeaderView header; json.text().size() < end && headers.next(header);) {
        json.begin_object().key("name");
        Field(bytes_of(header.key), Decoder::text).write(json, max_bytes);
        json.key("value");
        Field(header.value, Decoder::automatic).write(json, max_bytes);
        json.end_object();
    }
    json.end_array();
}

}  // namespace

Viewer::Viewer(ViewOptions options, RegistryAccess registry)
    : options_(std::move(options)), schemas_(std::move(registry)), reader_(max_decompressed_batch_bytes) {}

std::optional<schema::SchemaId> Viewer::decode(Field& field, Decoder decoder, const protocol::RecordView& record,
                                               bool is_key) const {
    if (decoder != Decoder::automatic && decoder != Decoder::schema) return std::nullopt;
    const auto framed = client::framed_part(record, is_key ? client::RecordPart::key : client::RecordPart::value);
    if (!framed) return std::nullopt;
    const Result<schema::SchemaPtr>* schema = schemas_.find(framed->id);
    if (schema == nullptr) return framed->id;
    field.decode(*framed, *schema);
    return std::nullopt;
}

runtime::Task<client::Outcome<>> Viewer::read(const client::FetchedPartition& fetched, Offset end, Visit visit) {
    Offset from = fetched.from;
    while (true) {
        std::optional<schema::SchemaId> missing;
        const auto on_record = [&](Offset offset, Timestamp time, const protocol::RecordView& raw) {
            if (offset >= end) return false;
            ViewedRecord record{
                fetched.index, offset, time, raw, {raw.key, options_.key_decoder}, {raw.value, options_.value_decoder}};
            missing = decode(record.key, options_.key_decoder, raw, true);
            if (!missing) missing = decode(record.value, options_.value_decoder, raw, false);
            from = offset;
            return !missing && visit(record);
        };
        if (Result<> read = reader_.read(fetched.records, from, fetched.aborted, on_record); !read)
            co_return client::failed(client::FailureKind::other,
                                     fmt::format("partition {}: {}", fetched.index, read.error().message));
        if (!missing) co_return client::Outcome<>();
        co_await schemas_.load(*missing, options_.topic);
    }
}

bool Viewer::matches(const ViewedRecord& record) const {
    return !options_.filter || options_.filter->matches(
                                   {record.key.text(), record.value.text(), record.raw.headers(), record.time.value()});
}

std::string Viewer::line_of(const ViewedRecord& record) const {
    Json json;
    json.begin_object().key("record").begin_object();
    json.field("partition", record.partition)
        .field("offset", fmt::to_string(record.offset))
        .field("time", fmt::to_string(record.time));
    record.key.write(json.key("key"), options_.max_text_bytes / 4);
    record.value.write(json.key("value"), options_.max_text_bytes);
    write_headers(json, record.raw, options_.max_text_bytes / 4);
    return json.end_object().end_object().take() + "\n";
}

}  // namespace moldau::console
