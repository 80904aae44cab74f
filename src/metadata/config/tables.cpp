#include <algorithm>
#include <ranges>
#include <tuple>

#include <fmt/format.h>

#include <moldau/base/bytes.h>
#include <moldau/base/number.h>
#include <moldau/base/text.h>
#include <moldau/config/config_def.h>
#include <moldau/metadata/mirrors.h>
#include <moldau/metadata/node_kind.h>
#include <moldau/metadata/tables.h>
#include <moldau/metadata/topic_name.h>

#include "table_options.h"

namespace moldau::metadata {
namespace {

constexpr std::size_t max_table_name_bytes = 255;
// A mirror copies records and schemas independently.
constexpr std::chrono::minutes mirrored_schema_wait{10};

std::string default_table_name(std::string topic) {
    for (char& each : topic) {
        each = lower_letter(each);
        if (each == '.' || each == '-') each = '_';
    }
    return topic;
}

/// All nodes must compute the same, in every release.
std::uint64_t writer_rank(const TopicId& topic, NodeId broker) {
    std::uint64_t rank = load_big_endian<std::uint64_t>(topic.bytes.data() + 8) +
                         (static_cast<std::uint64_t>(broker.value()) * 0x9e3779b97f4a7c15);
    for (const std::uint64_t factor : {0xbf58476d1ce4e5b9, 0x94d049bb133111eb}) rank = (rank ^ (rank >> 31)) * factor;
    return rank;
}

std::string_view table_place_of(const std::vector<SupportedFeature>& features) {
    for (const SupportedFeature& feature : features)
        if (feature.name.starts_with(table_place_prefix)) return feature.name;
    return {};
}

Result<> check_new_table(const Image& image, const std::string& topic) {
    if (is_broker_state(topic) || topic == registry_topic)
        return fail(Errc::invalid, "an internal topic cannot have a table");
    if (const std::optional<NodeId> node = find_kafka_node(image))
        return fail(Errc::unsupported, fmt::format("node {} runs Apache Kafka, whose retention would not wait for the "
                                                   "table. Migrate or unregister that node first",
                                                   *node));
    return check_table_catalogs(image);
}

Result<> check_options(const Table& table) {
    const bool has_record_subjects =
        (table.mode == "schema" && table.strategy != SubjectStrategy::topic) ||
        (table.options.key_mode == "schema" && table.key_strategy != SubjectStrategy::topic);
    if (table.options.uses_latest_schema && has_record_subjects)
        return fail(Errc::invalid, fmt::format("{} needs the TopicNameStrategy, because a record without a schema id "
                                               "names no subject",
                                               table_latest_schema_key));
    return {};
}

}  // namespace

std::optional<std::map<std::int32_t, Offset>> parse_table_offsets(std::string_view text) {
    std::map<std::int32_t, Offset> offsets;
    for (const auto part : std::views::split(text, ',')) {
        const std::string_view entry(part);
        const std::size_t colon = entry.find(':');
        if (colon == std::string_view::npos) return std::nullopt;
        const std::int32_t partition = parse_number<std::int32_t>(trimmed(entry.substr(0, colon))).value_or(-1);
        const std::int64_t offset = parse_number<std::int64_t>(trimmed(entry.substr(colon + 1))).value_or(-1);
        if (partition < 0 || offset < 0 || !offsets.emplace(partition, Offset(offset)).second) return std::nullopt;
    }
    return offsets;
}

std::optional<Table> table_of(const std::string& topic, const TopicId& id, const ConfigMap& settings) {
    const auto text = [&settings](std::string_view key) { return trimmed_setting(settings, key); };
    const std::string_view mode = text(table_mode_key);
    if (mode.empty() || mode == "off") return std::nullopt;
    Table table{.topic = topic,
                .topic_id = id,
                .name = text(table_name_key).empty() ? default_table_name(topic) : std::string(text(table_name_key)),
                .mode = std::string(mode),
                .strategy = value_strategy_of(settings),
                .context = record_checks_of(settings).context};
    table.former_topic = text(mirror_keys::source_topic);
    if (const auto interval_ms = parse_number<std::int64_t>(text(table_interval_key)))
        table.interval = std::chrono::milliseconds(*interval_ms);
    if (const auto state = parse_mirror_state(text(mirror_keys::state)); state && is_copy(*state))
        table.schema_wait = mirrored_schema_wait;
    if (const auto wait_ms = parse_number<std::int64_t>(text(table_schema_wait_key)))
        table.schema_wait = std::chrono::milliseconds(*wait_ms);
    const std::string_view request = text(table_resume_key);
    table.resumes = request.substr(0, request.find(' ')) == table.name;
    if (table.resumes)
        table.resumed_offsets =
            parse_table_offsets(trimmed(request.substr(table.name.size()))).value_or(table.resumed_offsets);
    table.key_strategy = key_strategy_of(settings);
    table.options = parse_table_options(settings).value_or(TableOptions());
    return table;
}

std::string_view closure_of(const Image& image, const std::string& topic) {
    const ConfigMap& settings = image.configs_of({ResourceType::topic, topic});
    return table_of(topic, {}, settings) ? trimmed_setting(settings, table_closure_key) : "";
}

std::vector<Table> list_tables(const Image& image) {
    std::vector<Table> tables;
    for (const auto& [resource, settings] : image.configs) {
        if (resource.type != ResourceType::topic || settings.find(table_mode_key) == nullptr) continue;
        const TopicPtr topic = image.find_topic(std::string_view(resource.name));
        if (!topic) continue;
        if (auto table = table_of(resource.name, topic->id, settings)) tables.push_back(std::move(*table));
    }
    return tables;
}

NodeId table_writer_of(const Image& image, const TopicId& topic) {
    std::tuple<bool, std::uint64_t, NodeId> best{false, 0, no_node};
    for (const auto& [id, broker] : image.brokers)
        if (broker.active() && !runs_kafka(broker))
            best = std::max(best, {announces(broker.features, tables_feature), writer_rank(topic, id), id});
    return std::get<NodeId>(best);
}

Result<> check_table_catalogs(const Image& image) {
    bool has_catalog = false;
    std::optional<std::pair<NodeId, std::string_view>> first;
    for (const auto& [id, broker] : image.brokers) {
        if (!announces(broker.features, tables_feature)) continue;
        has_catalog = true;
        if (broker.fenced) continue;
        const std::string_view place = table_place_of(broker.features);
        if (!first) first.emplace(id, place);
        if (first->second != place)
            return fail(
                Errc::unsupported,
                fmt::format(
                    "brokers {} and {} do not share their moldau.tables.directory, or have different "
                    "values of moldau.tables.namespace. Correct that, and restart them (docs/concepts/tables.md)",
                    first->first, id));
    }
    if (has_catalog) return {};
    return fail(Errc::unsupported,
                "no broker has a catalog. Set moldau.tables.catalog.uri or moldau.tables.directory on one, and restart "
                "it (docs/concepts/tables.md)");
}

Result<> check_table_change(const Image& before, const Image& after, const std::string& topic) {
    const ConfigResource resource{ResourceType::topic, topic};
    MOLDAU_CHECK(parse_table_options(after.configs_of(resource)));
    const std::optional<Table> table = table_of(topic, {}, after.configs_of(resource));
    if (!table) return {};
    constexpr std::string_view allowed = "abcdefghijklmnopqrstuvwxyzABCDEFGHIJKLMNOPQRSTUVWXYZ0123456789_";
    if (table->name.size() > max_table_name_bytes || table->name.find_first_not_of(allowed) != std::string::npos)
        return fail(Errc::invalid, fmt::format("{}: '{:.300}' must consist of at most {} letters, digits and '_'",
                                               table_name_key, table->name, max_table_name_bytes));
    const std::optional<Table> former = table_of(topic, {}, before.configs_of(resource));
    if (former != table) MOLDAU_CHECK(check_options(*table));
    if (former) return {};
    Result<> allowed_now = check_new_table(after, topic);
    if (allowed_now) return {};
    return std::unexpected(std::move(allowed_now).error().within(table_mode_key));
}

}  // namespace moldau::metadata
