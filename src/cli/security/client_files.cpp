// Reads and writes the settings of clients, and finds passwords.

#include <moldau/base/base64.h>
#include <moldau/base/number.h>
#include <moldau/base/text_encoding.h>
#include <moldau/base/utf8.h>
#include <moldau/cli/security_host.h>
#include <moldau/config/config_def.h>
#include <moldau/posix/private_files.h>
#include <moldau/protocol/records/metadata_record.h>
#include <moldau/runtime/endpoint_text.h>
#include <moldau/security/crypto.h>
#include <moldau/security/jaas.h>

#include "../arguments/values.h"
#include "commands.h"

namespace moldau::cli {
namespace {

Outcome<std::string> read_password_variable(Environment& environment, const std::string& name) {
    std::string password = environment.variable(name).value_or("");
    if (password.empty())
        return failed(FailureKind::invalid, "the environment variable for the password is empty or not set");
    return password;
}

Outcome<std::string> ask_for_password(Environment& environment) {
    if (!environment.terminal().input_is_terminal())
        return failed(
            FailureKind::invalid,
            "a password is needed: --password-file FILE, --password-env NAME, or --write-config FILE for a random one");
    const auto password = posix::ask_secret("Password: ");
    if (!password || password->empty()) return failed(FailureKind::invalid, "the password is empty");
    if (posix::ask_secret("Again: ") != password) return failed(FailureKind::invalid, "the passwords differ");
    return *password;
}

/// Reads `key=value,key="value"`.
std::map<std::string, std::string> parse_scram_options(std::string_view text) {
    std::map<std::string, std::string> options;
    std::string entry;
    bool is_quoted = false;
    for (const char character : std::string(text) + ",") {
        if (character == '"') {
            is_quoted = !is_quoted;
        } else if (character != ',' || is_quoted) {
            entry += character;
        } else {
            const std::size_t equals = std::min(entry.find('='), entry.size());
            options[std::string(trimmed(entry.substr(0, equals)))] = entry.substr(std::min(equals + 1, entry.size()));
            entry.clear();
        }
    }
    return options;
}

}  // namespace

Outcome<ClientSecurity> load_client_security(ConnectOptions& connect) {
    if (connect.command_config.empty() && connect.further_settings.empty()) return ClientSecurity();
    const security::Host host = make_security_host();
    const auto wrong = [&connect](const Error& error) {
        return failed(FailureKind::invalid, connect.command_config.empty()
                                                ? error.message
                                                : fmt::format("{}: {}", connect.command_config, error.message));
    };
    const Result<std::string> content = connect.command_config.empty() ? "" : host.read_file(connect.command_config);
    if (!content && !connect.profile.empty())
        return failed(
            failure_of(content.error()).code,
            fmt::format("profile '{}': {}. A profile is a file with at least the line bootstrap.servers=HOST:PORT",
                        connect.profile, content.error().message));
    if (!content) return std::unexpected(failure_of(Error(content.error()).within("--command-config")));
    auto settings = security::read_client_settings(
        connect.further_settings.empty() ? *content : *content + "\n" + connect.further_settings, host);
    if (!settings) return wrong(settings.error());
    if (!connect.profile.empty() && settings->bootstrap_servers.empty())
        return wrong({Errc::invalid, "a profile needs the line bootstrap.servers=HOST:PORT"});
    ClientSecurity client{.settings = std::move(*settings)};
    if (client.settings.tls) {
        auto context = tls::Context::open(*client.settings.tls, host);
        if (!context) return wrong(context.error());
        client.tls = std::move(*context);
    }
    if (connect.is_bootstrap_default && !client.settings.bootstrap_servers.empty()) {
        auto endpoints = parse_endpoints(client.settings.bootstrap_servers);
        if (!endpoints) return wrong(std::move(endpoints).error().within("bootstrap.servers"));
        connect.bootstrap = std::move(*endpoints);
    }
    return client;
}

Outcome<std::string> read_password_file(const std::string& path) {
    constexpr std::size_t max_bytes = 64 * 1024;
    const auto bytes = posix::read_small_file(path, max_bytes);
    if (!bytes) return std::unexpected(failure_of(bytes.error()));
    auto text = decode_text(*bytes, Charset::utf_8);
    if (!text) return failed(FailureKind::invalid, std::move(text).error().within(path).message);
    std::string password = text->substr(0, text->find_first_of("\r\n"));
    if (password.empty()) return failed(FailureKind::invalid, fmt::format("the first line of {} is empty", path));
    return password;
}

Outcome<> find_password(Environment& environment, UserSet& asked) {
    MOLDAU_TRY(password, !asked.password_file.empty() ? read_password_file(asked.password_file)
                         : !asked.password_variable.empty()
                             ? read_password_variable(environment, asked.password_variable)
                         : !asked.client_file.empty() ? Outcome<std::string>(security::random_text())
                                                      : ask_for_password(environment));
    asked.password = password;
    return {};
}

Outcome<Bytes> scram_record_of(Environment& environment, std::string_view argument) {
    const auto wrong = [](std::string_view problem) {
        return failed(FailureKind::invalid,
                      fmt::format("--add-scram: {}; write 'SCRAM-SHA-512=[name=alice,password=secret]'", problem));
    };
    const std::size_t open = argument.find("=[");
    const auto mechanism = security::parse_scram_mechanism(argument.substr(0, open));
    if (!mechanism || open == std::string_view::npos || !argument.ends_with(']'))
        return wrong("the mechanism or a bracket is wrong");
    auto options = parse_scram_options(argument.substr(open + 2, argument.size() - open - 3));
    const auto take = [&options](const std::string& key) {
        auto entry = options.extract(key);
        return entry ? std::move(entry.mapped()) : std::string();
    };
    const std::string name = take("name");
    Outcome<std::string> password = take("password");
    if (const std::string path = take("password.file"); !path.empty()) password = read_password_file(path);
    if (const std::string variable = take("password.env"); !variable.empty())
        password = read_password_variable(environment, variable);
    if (!password) return std::unexpected(password.error());
    const std::string rounds = take("iterations");
    const std::int32_t iterations =
        rounds.empty() ? security::min_scram_iterations : parse_number<std::int32_t>(rounds).value_or(0);
    auto salt = decode_base64(take("salt"));
    auto salted = decode_base64(take("saltedpassword"));
    if (!options.empty()) return wrong("an option is unknown");
    if (iterations < security::min_scram_iterations || iterations > security::max_scram_iterations)
        return wrong("iterations must be from 4096 to 16384");
    if (!salt || !salted) return wrong("salt and saltedpassword must be Base64");
    if (name.empty() || (password->empty() && (salted->empty() || salt->empty())))
        return wrong("the name or the password is missing");
    if (salt->empty()) salt = security::random_text();
    if (!password->empty()) salted = salt_password(*mechanism, *password, *salt, iterations);
    protocol::Writer writer;
    protocol::encode_metadata_record(
        to_record(name, *mechanism, make_credential(*mechanism, *salted, *salt, iterations)), 0, writer);
    return writer.take();
}

std::string property_line(std::string_view key, std::string_view value) {
    std::string line = fmt::format("{}=", key);
    for (const char16_t unit : to_utf16(is_utf8(value) ? std::string(value) : from_latin_1(value))) {
        if (unit == '\\') line += '\\';
        line += unit >= ' ' && unit <= '~' ? std::string(1, static_cast<char>(unit))
                                           : fmt::format("\\u{:04x}", unsigned{unit});
    }
    return line + "\n";
}

std::string client_file(const std::vector<runtime::Endpoint>& bootstrap, metadata::SecurityProtocol protocol,
                        std::string_view trusted_pem, std::string_view mechanism, std::string_view user,
                        std::string_view password) {
    std::vector<std::string> servers;
    for (const runtime::Endpoint& endpoint : bootstrap) servers.push_back(to_text(endpoint));
    const std::string_view module = mechanism == "PLAIN" ? "plain.PlainLoginModule" : "scram.ScramLoginModule";
    std::string text = "# For 'moldau --command-config', Kafka's tools and Java clients. This file holds a password.\n";
    text += property_line("bootstrap.servers", joined(servers));
    text += property_line("security.protocol", name_of(protocol));
    text += property_line("sasl.mechanism", mechanism);
    text += property_line("sasl.jaas.config",
                          fmt::format("org.apache.kafka.common.security.{} required username={} password={};", module,
                                      security::quote_for_jaas(user), security::quote_for_jaas(password)));
    if (trusted_pem.empty()) return text;
    // The certificates are in the file itself, so that it works wherever it is copied to.
    text += "ssl.truststore.type=PEM\nssl.truststore.certificates=";
    for (const char character : trimmed(trusted_pem)) text += character == '\n' ? " \\\n  " : std::string(1, character);
    return text + "\n";
}

}  // namespace moldau::cli
