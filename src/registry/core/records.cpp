#include "records.h"

#include <algorithm>
#include <array>

#include <moldau/base/json_reader.h>

#include "definition.h"
#include "subject.h"

namespace moldau::registry {
namespace {

/// In the order of KeyType.
constexpr std::array<std::string_view, 6> key_type_names = {"SCHEMA",         "CONFIG",        "MODE",
                                                            "DELETE_SUBJECT", "CLEAR_SUBJECT", "NOOP"};

}  // namespace

std::optional<Key> Key::parse(std::string_view text) {
    const auto json = parse_json(text);
    if (!json || !json->is_object()) return std::nullopt;
    const boost::json::object& fields = json->get_object();
    const auto* const name = std::ranges::find(key_type_names, string_of(fields, "keytype").value_or(""));
    if (name == key_type_names.end()) return std::nullopt;
    Key key{.type = static_cast<KeyType>(name - key_type_names.begin()),
            .subject = std::string(string_of(fields, "subject").value_or("")),
            .version = number_of(fields, "version").value_or(0)};
    if (key.type == KeyType::schema && (key.subject.empty() || key.version < 1)) return std::nullopt;
    return key;
}

Record highest_id_record(std::string_view context, std::int32_t id, std::int32_t floor) {
    return {Key{KeyType::noop, join_subject({context, highest_id_subject})}.text(),
            Json().begin_object().field("id", id).field("floor", floor).end_object().take()};
}

std::string Key::text() const {
    Json json;
    json.begin_object().field("keytype", key_type_names[static_cast<std::size_t>(type)]).key("subject");
    if (subject.empty()) {
        json.null();
    } else {
        json.value(subject);
    }
    if (type == KeyType::schema) json.field("version", version);
    return json.field("magic", type == KeyType::schema ? 1 : 0).end_object().take();
}

}  // namespace moldau::registry
