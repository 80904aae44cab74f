#include "definition.h"

#include <map>
#include <utility>

#include <boost/json/serialize.hpp>
#include <boost/json/value.hpp>
#include <fmt/format.h>
#include <fmt/ranges.h>

#include <moldau/base/bytes.h>
#include <moldau/base/result.h>
#include <moldau/security/crypto.h>

namespace moldau::registry {
namespace {

Outcome<std::vector<Reference>> read_references(const boost::json::value* list) {
    const auto invalid = [] {
        return problem(Code::invalid_schema,
                       "Invalid schema: 'references' must be an array of objects with name, subject and version.");
    };
    std::vector<Reference> references;
    if (list == nullptr) return references;
    if (!list->is_array()) return invalid();
    for (const boost::json::value& element : list->get_array()) {
        if (!element.is_object()) return invalid();
        const auto name = string_of(element.get_object(), "name");
        const auto subject = string_of(element.get_object(), "subject");
        const auto version = number_of(element.get_object(), "version");
        if (!name || !subject || !version) return invalid();
        references.push_back({std::string(*name), {std::string(*subject), *version}});
    }
    return references;
}

Outcome<std::string> read_object_member(const boost::json::object& object, std::string_view name) {
    const boost::json::value* member = member_of(object, name);
    if (member == nullptr) return "";
    if (member->is_object()) return canonical_json(*member);
    return problem(Code::invalid_schema, fmt::format("Invalid schema: '{}' must be an object.", name));
}

}  // namespace

const boost::json::value* member_of(const boost::json::object& object, std::string_view name) {
    const boost::json::value* member = object.if_contains(name);
    return member != nullptr && !member->is_null() ? member : nullptr;
}

std::optional<std::int32_t> number_of(const boost::json::object& object, std::string_view name) {
    const boost::json::value* member = object.if_contains(name);
    if (member == nullptr || !member->is_int64() || !std::in_range<std::int32_t>(member->get_int64()))
        return std::nullopt;
    return static_cast<std::int32_t>(member->get_int64());
}

std::optional<std::string_view> string_of(const boost::json::object& object, std::string_view name) {
    const boost::json::value* member = object.if_contains(name);
    if (member == nullptr || !member->is_string()) return std::nullopt;
    return std::string_view(member->get_string());
}

Outcome<Definition> read_definition(const boost::json::object& object) {
    const auto text = string_of(object, "schema");
    if (!text && member_of(object, "schema") != nullptr)
        return problem(Code::invalid_schema, "Invalid schema: 'schema' must be a string that contains the schema.");
    if (!text && member_of(object, "type") != nullptr)
        return problem(Code::invalid_schema, R"(Empty schema. Send the schema as a string: {"schema": "…"}.)");
    if (!text || text->empty()) return problem(Code::invalid_schema, "Empty schema");
    const auto type = string_of(object, "schemaType");
    if (!type && member_of(object, "schemaType") != nullptr)
        return problem(Code::invalid_schema, "Invalid schema: 'schemaType' must be AVRO, PROTOBUF or JSON.");
    MOLDAU_TRY(references, read_references(member_of(object, "references")));
    MOLDAU_TRY(metadata, read_object_member(object, "metadata"));
    MOLDAU_TRY(rule_set, read_object_member(object, "ruleSet"));
    return Definition{.type = std::string(type && !type->empty() ? *type : "AVRO"),
                      .text = std::string(*text),
                      .references = std::move(references),
                      .metadata = std::move(metadata),
                      .rule_set = std::move(rule_set)};
}

void write_definition(Json& json, const Definition& definition, std::string_view text) {
    json.field("schemaType", definition.type);
    if (!definition.references.empty()) {
        json.key("references").begin_array();
        for (const auto& [name, target] : definition.references)
            json.begin_object()
                .field("name", name)
                .field("subject", target.subject)
                .field("version", target.version)
                .end_object();
        json.end_array();
    }
    if (!definition.metadata.empty()) json.key("metadata").json(definition.metadata);
    if (!definition.rule_set.empty()) json.key("ruleSet").json(definition.rule_set);
    json.field("schema", text);
}

std::string derive_guid(const Definition& definition) {
    Json json;
    write_definition(json.begin_object(), definition, definition.text);
    std::string digest = security::hash(security::Digest::sha256, json.end_object().text());
    // Version 8 of RFC 9562: an own derivation.
    digest[6] = static_cast<char>((digest[6] & 0x0f) | 0x80);
    digest[8] = static_cast<char>((digest[8] & 0x3f) | 0x80);
    const auto hex = [&](std::size_t at, std::size_t count) {
        return fmt::format("{:02x}", fmt::join(bytes_of(digest).subspan(at, count), ""));
    };
    return fmt::format("{}-{}-{}-{}-{}", hex(0, 4), hex(4, 2), hex(6, 2), hex(8, 2), hex(10, 6));
}

std::uint64_t word_hash(std::string_view text) {
    std::uint64_t sum = 0;
    std::uint64_t word = 0;
    const auto end_word = [&] {
        sum += (word ^ (word >> 29)) * 0xbf58476d1ce4e5b9U;
        word = 0;
    };
    for (const char c : text) {
        if ((c >= 'a' && c <= 'z') || (c >= 'A' && c <= 'Z') || (c >= '0' && c <= '9')) {
            word = (word ^ static_cast<unsigned char>(c)) * 0x9e3779b97f4a7c15U;
        } else {
            end_word();
        }
    }
    end_word();
    return sum;
}

std::string canonical_json(const boost::json::value& value) {
    if (value.is_null()) return "";
    if (value.is_primitive()) return boost::json::serialize(value);
    Json json;
    if (value.is_array()) {
        if (value.get_array().empty()) return "";
        json.begin_array();
        for (const boost::json::value& element : value.get_array()) {
            const std::string text = canonical_json(element);
            json.json(text.empty() ? boost::json::serialize(element) : text);
        }
        return json.end_array().take();
    }
    std::map<std::string_view, std::string> members;
    for (const auto& member : value.get_object())
        if (std::string text = canonical_json(member.value()); !text.empty())
            members.emplace(member.key(), std::move(text));
    if (members.empty()) return "";
    json.begin_object();
    for (const auto& [name, text] : members) json.key(name).json(text);
    return json.end_object().take();
}

}  // namespace moldau::registry
