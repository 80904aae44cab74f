// Writes the tables of docs/reference/configuration.md from the definitions of settings, or checks that they are up to
// date.
//
//   configuration_reference [--check] docs/reference/configuration.md

#include <algorithm>
#include <cmath>
#include <cstdio>
#include <fstream>
#include <iterator>
#include <string>
#include <string_view>

#include <fmt/format.h>

#include <moldau/config/config_def.h>

namespace moldau::metadata {
namespace {

constexpr std::string_view begin_mark = "<!-- begin of the generated tables: ./dev docs writes them -->\n";
constexpr std::string_view end_mark = "<!-- end of the generated tables -->\n";

std::string in_table(std::string_view text) {
    std::string result;
    for (const char letter : text) {
        if (letter == '|') result += '\\';
        result += letter;
    }
    return result;
}

std::string default_of(const ConfigDef& def) {
    if (def.default_value == nullptr) return "";
    const std::string_view value = def.default_value;
    return value.empty() ? "(empty)" : fmt::format("`{}`", in_table(value));
}

std::string bound(double value) {
    return fmt::format("{}", static_cast<std::int64_t>(value));
}

/// The values that are allowed beside what the type says.
std::string values_of(const ConfigDef& def) {
    using Rule = ValidValues::Rule;
    const ValidValues& valid = def.valid;
    switch (valid.rule) {
        case Rule::range:
            if (def.type == ConfigType::real) return fmt::format("{} to {}", valid.min, valid.max);
            if (std::isinf(valid.max)) return fmt::format("≥ {}", bound(valid.min));
            return fmt::format("{} to {}", bound(valid.min), bound(valid.max));
        case Rule::not_zero:
            return "≥ 1, or -1 for no limit";
        case Rule::gzip_level:
            return "1 to 9, or -1";
        case Rule::one_of:
        case Rule::one_of_any_case:
        case Rule::elements:
        case Rule::non_empty_elements:
            return std::string(valid.choices);
        case Rule::throttled_replicas:
            return "partition:broker, …, or *";
        case Rule::offset_reset:
            return "latest, earliest, by_duration:<ISO 8601>";
        case Rule::non_empty:
        case Rule::any:
            return "";
    }
    return "";
}

std::string_view changed_by(const ConfigDef& def) {
    if (is_altered_per_listener(def)) return "listener";
    if (is_read_at_start(def.name) || has_no_dynamic_effect(ResourceType::broker, def.name)) return "restart";
    switch (def.dynamic) {
        case Dynamic::read_only:
            return "restart";
        case Dynamic::per_broker:
            return "broker";
        case Dynamic::cluster_wide:
            return "cluster";
    }
    return "";
}

bool has_effect(const ConfigDef& def) {
    return def.standing == Standing::works;
}

/// `change`: only the settings that are changed in this way, if it is not empty.
void add_table(std::string& text, std::span<const ConfigDef> table, std::string_view change = {}) {
    text += "\n| setting | default | meaning |\n|---|---|---|\n";
    for (const ConfigDef& def : table) {
        if (!has_effect(def) || (!change.empty() && changed_by(def) != change)) continue;
        const std::string values = values_of(def);
        text += fmt::format("| `{}` | {} | {}{} |\n", def.name, default_of(def), in_table(def.help),
                            values.empty() ? "" : fmt::format(" ({})", in_table(values)));
    }
}

void add_broker_tables(std::string& text) {
    text +=
        "\n## Broker settings\n\nEach can be set in `server.properties`. Some can also be changed while the broker "
        "runs.\n";
    text += "\n### Changeable for all brokers\n\nUse `moldau config alter --brokers`, or `--broker ID` for one.\n";
    add_table(text, broker_configs(), "cluster");
    text += "\n### Changeable for one broker\n\nUse `moldau config alter --broker ID`.\n";
    add_table(text, broker_configs(), "broker");
    text +=
        "\n### Changeable for one listener\n\nUse `moldau config alter --broker ID`, with the prefix "
        "`listener.name.<name>.`.\n";
    add_table(text, broker_configs(), "listener");
    text += "\n### Read at the start\n\nChange the file, and restart the node.\n";
    add_table(text, broker_configs(), "restart");
}

void add_without_effect(std::string& text, std::string_view kind, std::span<const ConfigDef> table, Standing standing) {
    std::string names;
    for (const ConfigDef& def : table) {
        if (def.standing != standing) continue;
        names += fmt::format("{}`{}`", names.empty() ? "" : ", ", def.name);
    }
    if (!names.empty()) text += fmt::format("\n**{}:** {}\n", kind, names);
}

std::string tables() {
    std::string text;
    text += "\n## Topic settings\n\nChange them at any time with `moldau config alter --topic NAME`.\n";
    add_table(text, topic_configs());
    add_broker_tables(text);
    text +=
        "\n## Group settings\n\nChange them with `moldau config alter --group NAME`, also before the group exists.\n";
    add_table(text, group_configs());
    text +=
        "\n## Settings without effect yet\n\nMoldau lacks their feature, or its behaviour is fixed. It stores and "
        "describes them, and [reports](#overridden-and-unused-values) those that are set.\n";
    add_without_effect(text, "Brokers", broker_configs(), Standing::later);
    add_without_effect(text, "Topics", topic_configs(), Standing::later);
    add_without_effect(text, "Groups", group_configs(), Standing::later);
    add_without_effect(text, "Client metrics", client_metrics_configs(), Standing::later);
    text +=
        "\n## Ignored settings\n\nThey tune parts of Apache Kafka that Moldau does not have, such as its thread "
        "pools.\n";
    add_without_effect(text, "Brokers", broker_configs(), Standing::ignored);
    add_without_effect(text, "Topics", topic_configs(), Standing::ignored);
    add_without_effect(text, "Groups", group_configs(), Standing::ignored);
    return text + "\n";
}

int run(bool check, const char* path) {
    std::ifstream file(path, std::ios::binary);
    const std::string page((std::istreambuf_iterator<char>(file)), {});
    const std::size_t begin = page.find(begin_mark);
    const std::size_t end = page.find(end_mark);
    if (begin == std::string::npos || end == std::string::npos || end < begin) {
        fmt::print(stderr, "{}: the marks around the generated tables are missing\n", path);
        return 2;
    }
    const std::string written = page.substr(0, begin + begin_mark.size()) + tables() + page.substr(end);
    if (written == page) return 0;
    if (check) {
        fmt::print(stderr, "{} differs from the definitions of the settings; './dev docs' writes it\n", path);
        return 1;
    }
    std::ofstream(path, std::ios::binary) << written;
    return 0;
}

}  // namespace
}  // namespace moldau::metadata

int main(int argc, char** argv) {
    const bool check = argc == 3 && std::string_view(argv[1]) == "--check";
    if (argc != 2 && !check) {
        fmt::print(stderr, "usage: {} [--check] docs/reference/configuration.md\n", argv[0]);
        return 2;
    }
    return moldau::metadata::run(check, argv[argc - 1]);
}
