// Writes one record: a new one, or the copy of another.

#include <moldau/client/partitioner.h>
#include <moldau/client/schemas_topic.h>
#include <moldau/client/single_partition.h>
#include <moldau/protocol/batch_builder.h>

#include "api/routes.h"
#include "api/single_record.h"
#include "responses.h"

namespace moldau::console {
namespace {

using OptionalBytes = std::optional<std::string>;

struct NewRecord {
    OptionalBytes key;
    OptionalBytes value;
    std::vector<std::pair<std::string, OptionalBytes>> headers;
};

struct Destination {
    std::string topic;
    std::optional<std::int32_t> partition;  ///< `nullopt`: by the key, as Java's producer chooses
};

Destination destination_of(Input input) {
    return {input.text("topic"), input.optional_integer("partition", 0, Input::max_int32)};
}

std::optional<ByteView> view_of(const OptionalBytes& bytes) {
    return bytes ? std::optional(bytes_of(*bytes)) : std::nullopt;
}

OptionalBytes copy_of(std::optional<ByteView> bytes) {
    return bytes ? OptionalBytes(text_of(*bytes)) : std::nullopt;
}

runtime::Task<Result<Schemas::Registered>> load_by_id(Schemas& schemas, std::int32_t id, std::string topic) {
    co_await schemas.load(id, std::move(topic));
    const Result<schema::SchemaPtr>& found = *schemas.find(id);
    if (!found) co_return std::unexpected(found.error());
    co_return Schemas::Registered{id, *found};
}

/// Reads `{format, text, subject, id, message}`. A subject takes precedence over an id. Without a text, the result is
/// null.
runtime::Task<client::Outcome<OptionalBytes>> encode_field(Call& call, Input field, std::string name) {
    enum Format : std::uint8_t { as_text, as_hex, by_schema };
    const auto format = static_cast<Format>(field.choice("format", {"text", "hex", "schema"}));
    const OptionalBytes text = field.optional_text("text", std::string::npos);
    const auto id = field.optional_text("subject") ? std::nullopt : field.optional_integer("id", 0, Input::max_int32);
    const std::string subject = format == by_schema && !id ? field.text("subject") : "";
    const std::string message = field.optional_text("message").value_or("");
    MOLDAU_CO_CHECK(field.check());
    if (!text || format == as_text) co_return text;
    if (format == as_hex) {
        if (OptionalBytes bytes = parse_hex(*text)) co_return bytes;
        co_return client::failed(client::FailureKind::invalid, fmt::format("the {} must be pairs of hex digits", name));
    }
    Schemas schemas(call.registry);
    auto loading = id ? load_by_id(schemas, static_cast<std::int32_t>(*id), call.input.text("topic"))
                      : schemas.load_latest(subject);
    const auto found = co_await std::move(loading);
    Result<std::string> encoded =
        found ? found->schema->encode(found->id, *text, message) : std::unexpected(found.error());
    if (!encoded)
        co_return client::failed(client::FailureKind::invalid,
                                 fmt::format("the {}: {}", name, encoded.error().message));
    co_return std::move(*encoded);
}

Bytes batch_of(const NewRecord& record, Timestamp now) {
    std::vector<protocol::HeaderView> headers;
    for (const auto& [name, value] : record.headers) headers.push_back({name, view_of(value)});
    protocol::BatchBuilder builder({});
    builder.append({now, view_of(record.key), view_of(record.value), headers});
    return builder.finish();
}

/// Does not try again, because the user can see whether the record has arrived, and a second try may duplicate it.
Reply send_record(client::Session& session, Destination destination, const NewRecord& record) {
    MOLDAU_CO_CHECK(client::check_target_of_copies(destination.topic));
    MOLDAU_CO_TRY(indexes, co_await client::find_partition_indexes(session, destination.topic, destination.partition));
    client::TopicPartition partition{destination.topic, indexes[session.shard().random().below(indexes.size())]};
    if (record.key && !destination.partition)
        partition.partition =
            client::partition_of_key(bytes_of(*record.key), static_cast<std::int32_t>(indexes.size()));
    const Bytes batch = batch_of(record, session.shard().clock().wall_time());
    MOLDAU_CO_TRY(offset,
                  co_await client::produce_batch(session, partition, batch, {.timeout = std::chrono::seconds(8)}));
    Json json;
    write_partition(json.begin_object(), partition).field("offset", offset_text(offset));
    co_return json_response(json.end_object());
}

}  // namespace

Reply produce_record(Call& call) {
    const Destination destination = destination_of(call.input);
    NewRecord record;
    for (Input& header : call.input.objects("headers"))
        record.headers.emplace_back(header.text("name"), header.optional_text("value", std::string::npos));
    MOLDAU_CO_TRY(key, co_await encode_field(call, call.input.object("key"), "key"));
    MOLDAU_CO_TRY(value, co_await encode_field(call, call.input.object("value"), "value"));
    record.key = std::move(key);
    record.value = std::move(value);
    co_return co_await send_record(call.session, destination, record);
}

/// Copies the bytes of key, value and headers. The copy has the present time.
Reply copy_record(Call& call) {
    const Destination destination = destination_of(call.input.object("to"));
    Viewer viewer(undecoded(), call.registry);
    NewRecord record;
    const auto take = [&record](const ViewedRecord& found) {
        record.key = copy_of(found.raw.key);
        record.value = copy_of(found.raw.value);
        protocol::HeaderIterator headers = found.raw.headers();
        for (protocol::HeaderView header; headers.next(header);)
            record.headers.emplace_back(header.key, copy_of(header.value));
    };
    MOLDAU_CO_CHECK(co_await visit_record(call, viewer, take));
    co_return co_await send_record(call.session, destination, record);
}

}  // namespace moldau::console
