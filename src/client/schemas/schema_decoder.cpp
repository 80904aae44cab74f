#include <moldau/client/schema_decoder.h>

namespace moldau::client {
namespace {

constexpr std::size_t max_cached_schemas = 10'000;
constexpr std::size_t max_warnings = 20;

}  // namespace

std::optional<schema::Framed> framed_part(const protocol::RecordView& record, RecordPart part) {
    const std::optional<ByteView>& bytes = part == RecordPart::key ? record.key : record.value;
    if (!bytes) return std::nullopt;
    const std::string_view name = part == RecordPart::key ? schema::key_schema_header : schema::value_schema_header;
    std::optional<ByteView> prefix;
    protocol::HeaderView header;
    for (auto headers = record.headers(); headers.next(header);)
        if (header.key == name) prefix = header.value;
    return schema::read_prefix(*bytes, prefix);
}

bool SchemaDecoder::lacks(const std::set<schema::SchemaId>& ids) const {
    return !std::ranges::all_of(ids, [this](const schema::SchemaId& id) { return schemas_.contains(id); });
}

Outcome<> SchemaDecoder::fetch(const std::set<schema::SchemaId>& ids) {
    if (schemas_.size() > max_cached_schemas) schemas_.clear();
    if (!context_) {
        MOLDAU_TRY(context, registry_.find_context(topic_));
        context_ = std::move(context);
    }
    for (const schema::SchemaId& id : ids) {
        if (schemas_.contains(id)) continue;
        const Outcome<SchemaVersion> found = registry_.get(id, *context_);
        Outcome<schema::SchemaPtr> parsed = found ? registry_.parse(found->schema) : std::unexpected(found.error());
        const FailureKind code = parsed ? FailureKind::none : parsed.error().code;
        // A key can look like an id by chance, so a denial is fatal only if it is for all ids.
        if (code == FailureKind::denied) MOLDAU_CHECK(registry_.check_login());
        if (code != FailureKind::none && code != FailureKind::not_found && code != FailureKind::denied &&
            code != FailureKind::invalid)
            return std::unexpected(parsed.error());
        schemas_.emplace(id, std::move(parsed));
    }
    return {};
}

std::optional<DecodedData> SchemaDecoder::decode(const protocol::RecordView& record, RecordPart part,
                                                 std::int32_t partition, std::int64_t offset) {
    const std::optional<schema::Framed> framed = framed_part(record, part);
    if (!framed) return std::nullopt;
    const Outcome<schema::SchemaPtr>& schema = schemas_.at(framed->id);
    Result<std::string> json = schema ? (*schema)->decode(*framed) : fail(Errc::not_found, schema.error().message);
    if (json) return DecodedData{framed->id, std::move(*json)};

    const std::string_view noun = part == RecordPart::key ? "key" : "value";
    const std::string id = schema::id_text(framed->id);
    const bool is_unknown = !schema && schema.error().code == FailureKind::not_found;
    if (causes_.size() < max_warnings && causes_.insert(fmt::format("{} {}", noun, is_unknown ? "unknown" : id)).second)
        warn_(fmt::format(
            "the {} at offset {} of partition {} is printed without decoding, and so are others like it: schema {}: {}",
            noun, offset, partition, id, json.error().message));
    return std::nullopt;
}

}  // namespace moldau::client
