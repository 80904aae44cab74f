#include "produce/json_lines.h"

#include <array>

#include <fmt/format.h>

#include <moldau/base/base64.h>
#include <moldau/base/text.h>
#include <moldau/base/utf8.h>

#include "arguments/times.h"

namespace moldau::cli {
namespace {

/// Returns the text of a member of a valid object as it was written, so that no number is rounded.
std::string_view written_member(std::string_view object, std::string_view name) {
    int depth = 0;
    std::string_view last_string;
    std::string_view found;  // the last one counts, as for the parser
    std::size_t begin = 0;
    for (std::size_t at = 0; at < object.size(); ++at) {
        const char each = object[at];
        if (each == '"') {
            const std::size_t first = ++at;
            while (object[at] != '"') at += object[at] == '\\' ? 2 : 1;
            last_string = object.substr(first, at - first);
        }
        if (depth == 1 && each == ':' && last_string == name) begin = at + 1;
        if (depth == 1 && begin > 0 && (each == ',' || each == '}')) {
            found = trimmed(object.substr(begin, at - begin));
            begin = 0;
        }
        if (each == '{' || each == '[') ++depth;
        if (each == '}' || each == ']') --depth;
    }
    return found;
}

Result<std::optional<std::int64_t>> read_line_number(const boost::json::object& object, const char* name,
                                                     std::int64_t least, std::int64_t most) {
    const boost::json::value* found = object.if_contains(name);
    if (found == nullptr || found->is_null()) return std::nullopt;
    if (found->is_int64() && found->get_int64() >= least && found->get_int64() <= most) return found->get_int64();
    return fail(Errc::invalid, fmt::format("\"{}\" must be a whole number, {} or greater", name, least));
}

/// `line`: the text of the object.
Result<std::optional<std::int64_t>> read_line_time(const boost::json::object& object, std::string_view line,
                                                   Timestamp now) {
    const boost::json::value* found = object.if_contains("timestamp");
    if (found == nullptr || found->is_null()) return std::nullopt;
    // A line with an offset comes from `consume --json`. Its copy must keep any timestamp, also an unlikely one.
    if (found->is_int64() && (found->get_int64() == -1 || object.contains("offset")))
        return read_line_number(object, "timestamp", -1, std::numeric_limits<std::int64_t>::max());
    Result<Moment> moment =
        parse_moment(found->is_string() ? std::string_view(found->get_string()) : written_member(line, "timestamp"));
    if (!moment) return std::unexpected(std::move(moment).error().within(R"("timestamp")"));
    const std::int64_t ms = moment->is_before_now ? now.value() - moment->ms : moment->ms;
    if (ms < 0) return fail(Errc::invalid, R"("timestamp" is before 1970)");
    return ms;
}

boost::json::parse_options deep_json() {
    boost::json::parse_options options;
    options.max_depth = 256;
    return options;
}

}  // namespace

JsonLineParser::JsonLineParser(const Produce& format) : format_(format), parser_({}, deep_json()) {}

Result<> JsonLineParser::parse(std::string_view line, Timestamp now, LineRecord& record) {
    line_.reset();
    parser_.reset();
    memory_.release();
    decoded_.clear();
    parser_.reset(&memory_);
    boost::json::error_code error;
    parser_.write(line.data(), line.size(), error);
    if (!error) line_.emplace(parser_.release());
    if (!line_ || !line_->is_object())
        return fail(
            Errc::invalid,
            is_utf8(line)
                ? R"(it is not a JSON object on one line, such as {"key":"a","value":"b"}; 'jq -c' writes such lines)"
                : "it is not UTF-8; convert it, such as with iconv -f WINDOWS-1252 -t UTF-8");
    const boost::json::object& object = line_->get_object();
    MOLDAU_CHECK(check_names(object));
    MOLDAU_TRY(key, read_part(object, "key", line));
    MOLDAU_TRY(value, read_part(object, "value", line));
    MOLDAU_TRY(partition, read_line_number(object, "partition", 0, std::numeric_limits<std::int32_t>::max()));
    MOLDAU_TRY(timestamp, read_line_time(object, line, now));
    record.key = key;
    record.value = value;
    record.partition = format_.repartitions ? std::nullopt : partition;
    record.timestamp_ms = timestamp;
    record.headers.clear();
    for (const auto& [name, text] : format_.headers) record.headers.push_back({name, bytes_of(text)});
    const boost::json::value* headers = object.if_contains("headers");
    return headers == nullptr || headers->is_null() ? Result<>() : read_headers(*headers, record);
}

Result<> JsonLineParser::check_names(const boost::json::object& object) const {
    static constexpr std::array<std::string_view, 9> names{
        "topic", "partition", "offset", "timestamp", "key", "key_base64", "value", "value_base64", "headers"};
    for (const auto& member : object) {
        const std::string_view name = member.key();
        if (std::ranges::count(names, name) > 0) continue;
        const bool is_key = name == "key_schema_id" || name == "key_schema_guid";
        if (!is_key && name != "value_schema_id" && name != "value_schema_guid")
            return fail(
                Errc::invalid,
                fmt::format("\"{}\" is not a valid field of a record; without --json, the whole line is the value",
                            name));
        if (!(is_key ? format_.key_schema : format_.value_schema))
            return fail(Errc::invalid,
                        fmt::format("it was decoded: consume without --decode for an exact copy, or encode it with {}",
                                    is_key ? "--key-schema" : "--schema"));
    }
    // A forgotten value must not delete the key.
    if (!object.contains("value") && !object.contains("value_base64"))
        return fail(Errc::invalid, R"(it has no "value"; a tombstone has "value":null)");
    return {};
}

Result<JsonLineParser::Part> JsonLineParser::read_part(const boost::json::object& object, const std::string& name,
                                                       std::string_view text) {
    const boost::json::value* plain = object.if_contains(name);
    if (const boost::json::value* encoded = object.if_contains(name + "_base64")) {
        if (plain != nullptr) return fail(Errc::invalid, fmt::format(R"(it has both "{0}" and "{0}_base64")", name));
        auto bytes = encoded->is_string() ? decode_base64(encoded->get_string()) : std::nullopt;
        if (!bytes) return fail(Errc::invalid, fmt::format(R"("{}_base64" is not Base64)", name));
        return bytes_of(decoded_.emplace_back(std::move(*bytes)));
    }
    if (plain == nullptr) return Part();
    const bool was_decoded = object.contains(name + "_schema_id") || object.contains(name + "_schema_guid");
    if (plain->is_null() && !was_decoded) return Part();
    if (plain->is_string() && !was_decoded) return bytes_of(std::string_view(plain->get_string()));
    const std::string_view written = written_member(text, name);
    if (written.empty()) return fail(Errc::invalid, fmt::format(R"("{}" must be a string or null)", name));
    return bytes_of(written);
}

Result<> JsonLineParser::read_headers(const boost::json::value& headers, LineRecord& record) {
    const auto wrong = [] { return fail(Errc::invalid, R"("headers" must look like [{"key":"a","value":"b"}])"); };
    if (!headers.is_array()) return wrong();
    for (const boost::json::value& header : headers.get_array()) {
        if (!header.is_object()) return wrong();
        MOLDAU_TRY(key, read_part(header.get_object(), "key", ""));
        MOLDAU_TRY(value, read_part(header.get_object(), "value", ""));
        if (!key || header.get_object().size() != (value || header.get_object().contains("value") ? 2 : 1))
            return wrong();
        record.headers.push_back({moldau::text_of(*key), value});
    }
    return {};
}

}  // namespace moldau::cli
