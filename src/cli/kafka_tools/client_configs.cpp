// kafka-configs for users, clients and addresses: SCRAM passwords and quotas.

#include <algorithm>
#include <ranges>

#include <moldau/base/number.h>
#include <moldau/base/properties.h>
#include <moldau/client/admin/brokers.h>
#include <moldau/client/admin/users.h>
#include <moldau/config/config_def.h>

#include "arguments/setting_values.h"
#include "kafka_tools/java_numbers.h"
#include "kafka_tools/tools.h"
#include "security/commands.h"

namespace moldau::cli {
namespace {

struct ClientEntityType {
    std::string_view singular;  ///< as in --user; --entity-type takes the plural
    std::string_view key;       ///< in QuotaEntity
    std::string_view label;     ///< in the output
};
constexpr ClientEntityType client_entity_types[] = {
    {"user", "user", "user-principal"}, {"client", "client-id", "client-id"}, {"ip", "ip", "ip"}};

/// A part of an entity as it was given. An empty name is the default; `nullopt` stands for all.
using EntityPart = std::pair<const ClientEntityType*, std::optional<std::string>>;

const ClientEntityType* find_entity_type(std::string_view plural) {
    for (const ClientEntityType& type : client_entity_types)
        if (plural == fmt::format("{}s", type.singular)) return &type;
    return nullptr;
}

/// The n-th name belongs to the n-th type.
Result<std::vector<EntityPart>> take_entity_parts(ToolFlags& flags) {
    std::vector<EntityPart> parts;
    for (const std::string& plural : flags.take({"--entity-type"})) {
        parts.emplace_back(find_entity_type(plural), std::nullopt);
        if (parts.back().first == nullptr)
            return fail(Errc::invalid, fmt::format("--entity-type {} excludes users, clients and ips", plural));
    }
    const Words names = flags.take({"--entity-name", "--entity-default"});
    if (names.size() > parts.size()) return fail(Errc::invalid, "each --entity-name needs its --entity-type");
    for (std::size_t i = 0; i < names.size(); ++i) parts[i].second = names[i];
    // The confirmation names the first part, so the order is that of Kafka's tool.
    for (const std::string_view ending : {"", "-defaults"})
        for (const ClientEntityType& type : std::views::reverse(client_entity_types))
            for (const std::string& name : flags.take({fmt::format("--{}{}", type.singular, ending)}))
                parts.emplace_back(&type, name);
    for (const EntityPart& part : parts)
        if (std::ranges::count(parts, part.first, &EntityPart::first) > 1)
            return fail(Errc::invalid, fmt::format("only one {} may be named", part.first->singular));
    return parts;
}

QuotaEntity named_parts(const std::vector<EntityPart>& parts) {
    QuotaEntity entity;
    for (const auto& [type, name] : parts)
        if (name) entity[std::string(type->key)] = name->empty() ? std::nullopt : name;
    return entity;
}

/// Reads "iterations=8192,password=secret". Errors do not quote the text.
Result<ScramPassword> parse_scram_password(const std::string& mechanism, std::string_view text) {
    constexpr std::string_view iterations_key = "iterations=";
    constexpr std::string_view password_key = "password=";
    std::optional<std::int32_t> iterations = -1;
    if (const std::size_t comma = text.find(','); text.starts_with(iterations_key) && comma != std::string_view::npos) {
        iterations = parse_number<std::int32_t>(text.substr(iterations_key.size(), comma - iterations_key.size()));
        text.remove_prefix(comma + 1);
    }
    if (!text.starts_with(password_key) || text == password_key)
        return fail(Errc::invalid,
                    fmt::format("write {}=[password=secret] or [iterations=8192,password=secret]", mechanism));
    if (iterations == -1) iterations = security::min_scram_iterations;
    if (!iterations || *iterations < security::min_scram_iterations || *iterations > security::max_scram_iterations)
        return fail(Errc::invalid, fmt::format("{}: iterations must be from {} to {}", mechanism,
                                               security::min_scram_iterations, security::max_scram_iterations));
    return ScramPassword{std::string(text.substr(password_key.size())), *iterations};
}

Result<KeyValues> take_additions(ToolFlags& flags) {
    if (flags.has({"--add-config-file"})) {
        if (flags.has({"--add-config"})) return fail(Errc::invalid, "--add-config excludes --add-config-file");
        MOLDAU_TRY(content, flags.take_file("--add-config-file"));
        auto settings = parse_client_properties(content);
        if (!settings) return std::unexpected(std::move(settings).error().within("--add-config-file"));
        return KeyValues(settings->begin(), settings->end());
    }
    auto settings = parse_setting_list(flags.take_one({"--add-config"}).value_or(""));
    // The parser's message would show a password.
    if (!settings) return fail(Errc::invalid, "--add-config takes key=value or key=[value,value], with commas between");
    return settings;
}

Result<> take_client_changes(ToolFlags& flags, ClientConfigsAlter& asked) {
    MOLDAU_TRY(additions, take_additions(flags));
    KeyValues quotas;
    for (const auto& [key, value] : additions) {
        if (!security::parse_scram_mechanism(key)) {
            quotas.emplace_back(key, value);
            continue;
        }
        MOLDAU_TRY(password, parse_scram_password(key, value));
        asked.passwords[key] = std::move(password);
    }
    for (const std::string& list : flags.take({"--delete-config"})) {
        MOLDAU_TRY(keys, parse_setting_names(list));
        for (const std::string& key : keys)
            security::parse_scram_mechanism(key) ? asked.passwords[key].reset() : asked.quotas[key].reset();
    }
    if (!asked.passwords.empty() && !(quotas.empty() && asked.quotas.empty()))
        return fail(Errc::invalid, "change SCRAM passwords and quotas in separate commands");
    for (const auto& [key, value] : quotas) {
        asked.quotas[key] = parse_number<double>(trimmed(value));
        if (!asked.quotas[key])
            return fail(Errc::invalid,
                        fmt::format("{} must be SCRAM-SHA-256, SCRAM-SHA-512 or a quota with a number", key));
    }
    if (asked.passwords.empty() && asked.quotas.empty())
        return fail(Errc::invalid, "--alter needs --add-config, --add-config-file or --delete-config");
    return {};
}

Result<Plan> parse_client_alter(ToolFlags& flags, const std::vector<EntityPart>& parts) {
    ClientConfigsAlter asked;
    asked.entity = named_parts(parts);
    if (asked.entity.size() < parts.size())
        return fail(Errc::invalid, "--alter needs --entity-name or --entity-default");
    MOLDAU_CHECK(take_client_changes(flags, asked));
    const auto& [type, name] = parts.front();
    if (!asked.passwords.empty() && (parts.size() > 1 || type->key != "user" || name->empty()))
        return fail(Errc::invalid, "a SCRAM password needs exactly one named user");
    asked.confirmation =
        name->empty() ? fmt::format("Completed updating default config for {}s in the cluster.\n", type->singular)
                      : fmt::format("Completed updating config for {} {}.\n", type->singular, *name);
    return flags.finish_plan(ToolCommand(std::move(asked)));
}

bool is_described(const ClientConfigsDescribe& asked, const QuotaEntity& entity) {
    return std::ranges::equal(std::views::keys(entity), asked.types) && std::ranges::includes(entity, asked.named);
}

std::string quota_line(const QuotaEntity& entity, const std::map<std::string, double>& values) {
    Words parts;
    for (const ClientEntityType& type : client_entity_types)
        if (const auto part = entity.find(std::string(type.key)); part != entity.end())
            parts.push_back(part->second ? fmt::format("{} '{}'", type.label, *part->second)
                                         : fmt::format("the default {}", type.label));
    Words settings;
    for (const auto& [key, value] : values) settings.push_back(key + "=" + java_number_text(value));
    return visible(fmt::format("Quota configs for {} are {}\n", fmt::join(parts, ", "), fmt::join(settings, ", ")));
}

ToolTask change_tool_quotas(Session& session, const ClientConfigsAlter& asked) {
    for (const auto& [key, value] : asked.quotas) {
        if (value) continue;
        CLI_CO_TRY(present, co_await fetch_quotas(session, asked.entity));
        if (!present[asked.entity].contains(key))
            co_return failed(FailureKind::not_found, fmt::format("{} is not set, so it cannot be deleted", key));
    }
    co_return co_await change_quotas(session, {asked.entity, asked.quotas});
}

}  // namespace

bool names_client_entity(const Words& arguments) {
    ToolFlags flags(arguments);
    return flags.has({"--user", "--client", "--ip", "--user-defaults", "--client-defaults", "--ip-defaults"}) ||
           std::ranges::any_of(flags.take({"--entity-type"}),
                               [](const std::string& type) { return find_entity_type(type) != nullptr; });
}

Result<Plan> parse_client_configs(const Words& arguments) {
    ToolFlags flags(arguments, {"--describe", "--alter", "--all", "--entity-default", "--user-defaults",
                                "--client-defaults", "--ip-defaults"});
    if (!flags.take_operands().empty())
        return fail(Errc::invalid,
                    "an argument is not a flag or a flag's value; put quotes around a value with spaces");
    MOLDAU_TRY(action, flags.take_action({"--describe", "--alter"}));
    MOLDAU_TRY(parts, take_entity_parts(flags));
    if (parts.empty()) return fail(Errc::invalid, "--entity-type is required");
    if (action == "alter") return parse_client_alter(flags, parts);
    flags.take({"--all"});  // quotas have no defaults to show
    ClientConfigsDescribe asked{.types = {}, .named = named_parts(parts)};
    for (const auto& [type, name] : parts) asked.types.emplace(type->key);
    return flags.finish_plan(ToolCommand(std::move(asked)));
}

ToolTask run_tool(const Context& context, const ClientConfigsDescribe& asked) {
    CLI_CO_TRY(quotas, co_await fetch_quotas(context.session, asked.named));
    for (const auto& [entity, values] : quotas)
        if (is_described(asked, entity)) context.print(quota_line(entity, values));
    const auto named = asked.named.find("user");
    const std::optional<std::string> only = named == asked.named.end() ? std::nullopt : named->second;
    if (asked.types != std::set<std::string>{"user"} || (!asked.named.empty() && !only)) co_return Outcome<>();
    CLI_CO_TRY(users, co_await fetch_users(context.session, only));
    for (const auto& [user, credentials] : users) {
        Words settings;
        for (const auto& [mechanism, iterations] : credentials)
            settings.push_back(fmt::format("{}=iterations={}", name_of(mechanism), iterations));
        context.print(visible(
            fmt::format("SCRAM credential configs for user-principal '{}' are {}\n", user, fmt::join(settings, ", "))));
    }
    co_return Outcome<>();
}

ToolTask run_tool(const Context& context, const ClientConfigsAlter& asked) {
    Session& session = context.session;
    CLI_CO_CHECK(co_await connect_to_active_controller(session));
    if (!asked.quotas.empty()) CLI_CO_CHECK(co_await change_tool_quotas(session, asked));
    // Additions go first, because a user without any password loses the delegation tokens.
    for (const auto& [mechanism, password] : asked.passwords) {
        if (!password) continue;
        const Password next{password->text, {mechanism}, password->iterations};
        CLI_CO_CHECK(co_await set_password(session, *asked.entity.at("user"), next, {}));
    }
    for (const auto& [mechanism, password] : asked.passwords)
        if (!password)
            CLI_CO_CHECK(co_await delete_password(session, *asked.entity.at("user"),
                                                  *security::parse_scram_mechanism(mechanism)));
    context.print(visible(asked.confirmation));
    co_return Outcome<>();
}

}  // namespace moldau::cli
