#include "container/logins.h"

#include <algorithm>
#include <utility>

#include <fmt/format.h>

#include <moldau/config/listeners.h>
#include <moldau/security/jaas.h>

#include "container/values.h"

namespace moldau::cli::container {
namespace {

/// Returns the value of `name`, or the first line of the file that `name`_FILE names.
Result<std::string> take_secret(ContainerInput& input, const std::string& name) {
    std::string value = take_variable(input.variables, name);
    const std::string path = take_variable(input.variables, name + "_FILE");
    if (path.empty()) return value;
    Result<std::string> line = input.read_secret(path);
    if (!line) return std::unexpected(std::move(line).error().within(name + "_FILE"));
    return std::string(trimmed(*line));
}

/// Splits at commas, semicolons and blanks, as Bitnami does.
std::vector<std::string> split_bitnami_list(std::string text) {
    std::ranges::replace_if(text, [](char each) { return each == ';' || each == ' ' || each == '\t'; }, ',');
    std::vector<std::string> items = metadata::parse_list(text);
    std::erase(items, "");
    return items;
}

Result<Login> take_login(ContainerInput& input, const std::string& prefix, const std::string& default_name) {
    MOLDAU_TRY(name, take_secret(input, prefix + "_USER"));
    MOLDAU_TRY(password, take_secret(input, prefix + "_PASSWORD"));
    return Login{name.empty() ? default_name : name, std::move(password)};
}

/// Quotes for JAAS, and hides `${` from config providers. They would replace it, or quote it in a warning.
std::string jaas_text(std::string_view value) {
    std::string text = security::quote_for_jaas(value);
    for (std::size_t at = text.find("${"); at != std::string::npos; at = text.find("${", at)) text.insert(at + 1, "\\");
    return text;
}

/// `own`: the user as which this node connects to the listener, if it does. `accepted`: the users of PLAIN.
std::string jaas_entry(std::string_view mechanism, const Login* own, const std::vector<Login>& accepted) {
    std::string entry = fmt::format("org.apache.kafka.common.security.{} required",
                                    mechanism == "PLAIN" ? "plain.PlainLoginModule" : "scram.ScramLoginModule");
    if (own != nullptr)
        entry += fmt::format(" username={} password={}", jaas_text(own->name), jaas_text(own->password));
    for (const Login& user : accepted)
        entry += fmt::format(" {}={}", jaas_text("user_" + user.name), jaas_text(user.password));
    return entry + ";";
}

Result<> add_unique(std::vector<Login>& users, const Login& user) {
    const auto same = std::ranges::find(users, user.name, &Login::name);
    if (same == users.end()) {
        users.push_back(user);
    } else if (same->password != user.password) {
        return fail(Errc::invalid,
                    fmt::format("the user {} has two passwords; KAFKA_CLIENT_USERS, KAFKA_INTER_BROKER_USER and "
                                "KAFKA_CONTROLLER_USER must name different users, or give them the same password",
                                user.name));
    }
    return {};
}

std::unexpected<Error> missing_password(std::string_view listener, std::string_view variable) {
    return fail(Errc::invalid, fmt::format("the listener {} uses SASL and needs {}; this image has no default password",
                                           listener, variable));
}

class BitnamiListeners {
 public:
    BitnamiListeners(const BitnamiUsers& users, ContainerSettings& settings)
        : users_(users), settings_(settings), properties_(settings.properties) {}

    Result<> configure(const ContainerInput& input) {
        MOLDAU_TRY(listeners, metadata::parse_listeners(properties_));
        MOLDAU_TRY(with_sasl, sasl_listeners(listeners));
        if (std::ranges::all_of(with_sasl, [&](const auto& name) { return listeners.is_controller(name); }) &&
            !users_.clients.empty() && setting(properties_, "process.roles").contains("broker"))
            settings_.warnings.emplace_back(
                "KAFKA_CLIENT_USERS has no effect, and clients need no password: no listener for them uses SASL");
        if (with_sasl.empty()) return {};
        set_default(properties_, "sasl.enabled.mechanisms", "PLAIN,SCRAM-SHA-256,SCRAM-SHA-512");
        has_jaas_file_ = find_jaas_file(input);
        if (has_jaas_file_)
            settings_.warnings.emplace_back(
                "the JAAS file defines the PLAIN users and the nodes' logins; the environment variables add only SCRAM "
                "users");
        const std::string between_brokers = inter_broker_listener(listeners);
        for (const std::string& name : with_sasl)
            MOLDAU_CHECK(listeners.is_controller(name) ? add_controller_listener(name)
                                                       : add_broker_listener(name, name == between_brokers));
        // The active controller stores the first SCRAM users, and it may not have the brokers' listeners.
        for (const std::string& mechanism : metadata::parse_list(setting(properties_, "sasl.enabled.mechanisms")))
            MOLDAU_CHECK(add_scram_users(mechanism, users_.clients));
        MOLDAU_CHECK(add_scram_users(setting(properties_, "sasl.mechanism.inter.broker.protocol"), {users_.broker}));
        return add_scram_users(setting(properties_, "sasl.mechanism.controller.protocol"), {users_.controller});
    }

 private:
    Result<std::vector<std::string>> sasl_listeners(const metadata::ListenerSettings& listeners) const {
        std::vector<std::string> names = listeners.controllers;
        for (const metadata::ListenerAddress& each : listeners.bound)
            if (!listeners.is_controller(each.name)) names.push_back(each.name);
        std::vector<std::string> with_sasl;
        for (const std::string& name : names) {
            MOLDAU_TRY(protocol, metadata::protocol_of(properties_, listeners, name));
            if (metadata::has_sasl(protocol)) with_sasl.push_back(name);
        }
        return with_sasl;
    }

    std::string inter_broker_listener(const metadata::ListenerSettings& listeners) const {
        for (const char* key : {"inter.broker.listener.name", "security.inter.broker.protocol"})
            if (const std::string name = setting(properties_, key); !name.empty()) return upper_case(name);
        std::string first;
        for (const metadata::ListenerAddress& each : listeners.bound) {
            if (each.name == "PLAINTEXT") return each.name;
            if (first.empty() && !listeners.is_controller(each.name)) first = each.name;
        }
        return first;
    }

    /// Returns whether a JAAS file is in use, and names Bitnami's in the settings if that is mounted.
    bool find_jaas_file(const ContainerInput& input) {
        const auto options = input.variables.find("KAFKA_OPTS");
        if (options != input.variables.end() && options->second.contains("-Djava.security.auth.login.config="))
            return true;
        for (const char* path : {"/bitnami/kafka/config/kafka_jaas.conf", "/opt/bitnami/kafka/config/kafka_jaas.conf"})
            if (input.has_file(path)) set_default(properties_, "moldau.jaas.file", path);
        return !setting(properties_, "moldau.jaas.file").empty();
    }

    bool has_entry(const std::string& key) const { return has_jaas_file_ || !setting(properties_, key).empty(); }

    static bool has_passwords(std::string_view mechanism) {
        return mechanism == "PLAIN" || mechanism.starts_with("SCRAM-");
    }

    Result<> add_controller_listener(const std::string& name) {
        const std::string mechanism = setting(properties_, "sasl.mechanism.controller.protocol");
        const std::string key = listener_key(name, mechanism + ".sasl.jaas.config");
        if (mechanism.empty())
            return fail(Errc::invalid, fmt::format("the listener {} uses SASL and needs "
                                                   "KAFKA_CFG_SASL_MECHANISM_CONTROLLER_PROTOCOL, such as PLAIN",
                                                   name));
        set_default(properties_, listener_key(name, "sasl.enabled.mechanisms"), mechanism);
        if (!has_passwords(mechanism) || has_entry(key)) return {};
        if (users_.controller.password.empty()) return missing_password(name, "KAFKA_CONTROLLER_PASSWORD");
        properties_[key] = jaas_entry(mechanism, &users_.controller,
                                      mechanism == "PLAIN" ? std::vector{users_.controller} : std::vector<Login>());
        return {};
    }

    Result<> add_broker_listener(const std::string& name, bool is_between_brokers) {
        std::string enabled = setting(properties_, listener_key(name, "sasl.enabled.mechanisms"));
        if (enabled.empty()) enabled = setting(properties_, "sasl.enabled.mechanisms");
        for (const std::string& mechanism : metadata::parse_list(enabled)) {
            MOLDAU_CHECK(add_scram_users(mechanism, users_.clients));
            const std::string key = listener_key(name, mechanism + ".sasl.jaas.config");
            if (!has_passwords(mechanism) || has_entry(key)) continue;
            const bool has_own = is_between_brokers && !users_.broker.password.empty();
            if (is_between_brokers && !has_own &&
                mechanism == setting(properties_, "sasl.mechanism.inter.broker.protocol"))
                return missing_password(name, "KAFKA_INTER_BROKER_PASSWORD");
            std::vector<Login> accepted;
            if (mechanism == "PLAIN") {
                accepted = users_.clients;
                if (has_own) MOLDAU_CHECK(add_unique(accepted, users_.broker));
                if (accepted.empty()) return missing_password(name, "KAFKA_CLIENT_PASSWORDS");
            }
            properties_[key] = jaas_entry(mechanism, has_own ? &users_.broker : nullptr, accepted);
        }
        return {};
    }

    Result<> add_scram_users(const std::string& mechanism, const std::vector<Login>& users) {
        if (!mechanism.starts_with("SCRAM-")) return {};
        for (const Login& user : users)
            if (!user.password.empty()) MOLDAU_CHECK(add_unique(settings_.scram_users[mechanism], user));
        return {};
    }

    const BitnamiUsers& users_;
    ContainerSettings& settings_;
    Properties& properties_;
    bool has_jaas_file_ = false;
};

}  // namespace

Result<BitnamiUsers> take_bitnami_users(ContainerInput& input) {
    MOLDAU_TRY(broker, take_login(input, "KAFKA_INTER_BROKER", "user"));
    MOLDAU_TRY(controller, take_login(input, "KAFKA_CONTROLLER", "controller_user"));
    MOLDAU_TRY(name_list, take_secret(input, "KAFKA_CLIENT_USERS"));
    MOLDAU_TRY(password_list, take_secret(input, "KAFKA_CLIENT_PASSWORDS"));
    BitnamiUsers users{.clients = {}, .broker = std::move(broker), .controller = std::move(controller)};
    if (name_list.empty() && password_list.empty()) return users;
    const std::vector<std::string> names = split_bitnami_list(name_list.empty() ? "user" : name_list);
    const std::vector<std::string> passwords = split_bitnami_list(password_list);
    if (names.size() != passwords.size())
        return fail(Errc::invalid,
                    fmt::format("KAFKA_CLIENT_USERS and KAFKA_CLIENT_PASSWORDS differ in length ({} and {}); commas, "
                                "semicolons and spaces separate the entries, and this image has no default password",
                                names.size(), passwords.size()));
    for (std::size_t i = 0; i < names.size(); ++i) MOLDAU_CHECK(add_unique(users.clients, {names[i], passwords[i]}));
    return users;
}

Result<> add_bitnami_users(const BitnamiUsers& users, const ContainerInput& input, ContainerSettings& settings) {
    if (users.clients.empty() && users.broker.password.empty() && users.controller.password.empty()) return {};
    return BitnamiListeners(users, settings).configure(input);
}

void require_controller_login(const std::string& listener, const Login& login, Properties& properties) {
    properties["sasl.mechanism.controller.protocol"] = "PLAIN";
    properties[listener_key(listener, "sasl.enabled.mechanisms")] = "PLAIN";
    properties[listener_key(listener, "plain.sasl.jaas.config")] = jaas_entry("PLAIN", &login, {login});
    if (setting(properties, "authorizer.class.name").empty()) return;
    const std::string others = setting(properties, "super.users");
    properties["super.users"] = fmt::format("{}{}User:{}", others, others.empty() ? "" : ";", login.name);
}

}  // namespace moldau::cli::container
