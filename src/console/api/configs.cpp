// The settings of a topic, a broker or a group.

#include <moldau/client/admin/configs.h>
#include <moldau/config/config_def.h>

#include "api/routes.h"
#include "responses.h"

namespace moldau::console {
namespace {

client::ConfigEntity entity_of(Input& input) {
    using Kind = client::ConfigEntity::Kind;
    constexpr Kind kinds[] = {Kind::topic, Kind::broker, Kind::group};
    const Kind kind = kinds[input.choice("kind", {"topic", "broker", "group"})];
    return {kind, kind == Kind::broker ? std::to_string(input.index("name")) : input.text("name")};
}

}  // namespace

Reply get_configs(Call& call) {
    const client::ConfigEntity entity = entity_of(call.input);
    MOLDAU_CO_CHECK(call.input.check());
    MOLDAU_CO_TRY(entries, co_await client::fetch_configs(call.session, entity, {}));
    const auto table = metadata::config_table(static_cast<metadata::ResourceType>(entity.kind));
    // Brokers hide these until they are set, because tools copy a topic's settings to Apache Kafka.
    for (const metadata::ConfigDef& def : table) {
        const bool checks_records = def.name.starts_with("confluent.") || def.name.starts_with("moldau.schema.");
        if (checks_records && std::ranges::count(entries, def.name, &client::ConfigEntry::name) == 0)
            entries.push_back({std::string(def.name), def.default_value, "default"});
    }
    std::ranges::sort(entries, {}, &client::ConfigEntry::name);
    Json json;
    json.begin_array();
    for (const client::ConfigEntry& entry : entries) {
        const auto def = std::ranges::find(table, std::string_view(entry.name), &metadata::ConfigDef::name);
        json.begin_object()
            .field("name", entry.name)
            .field("value", entry.value)
            .field("source", entry.source)
            .field("is_read_only", entry.read_only)
            .field("is_sensitive", entry.is_sensitive)
            .field("help", def == table.end() ? std::string_view() : def->help)
            .end_object();
    }
    co_return json_response(json.end_array());
}

/// Without a value, the setting returns to its default.
Reply change_config(Call& call) {
    const client::ConfigEntity entity = entity_of(call.input);
    const std::string key = call.input.text("key");
    const std::optional<std::string> value = call.input.optional_text("value");
    MOLDAU_CO_CHECK(call.input.check());
    client::KeyValues added;
    std::vector<std::string> removed;
    if (value) added.emplace_back(key, *value);
    if (!value) removed.push_back(key);
    MOLDAU_CO_CHECK(co_await client::change_configs(call.session, entity, added, removed, false));
    co_return done_response();
}

}  // namespace moldau::console
