#include <algorithm>
#include <filesystem>
#include <regex>
#include <set>

#include <fmt/ranges.h>

#include <moldau/config/config_def.h>
#include <moldau/config/config_providers.h>

namespace moldau::metadata {

namespace {

constexpr std::string_view providers_key = "config.providers";

/// `${provider:path:key}`; the path may be missing.
struct Variable {
    std::string_view provider;
    std::string_view path;
    std::string_view key;
};

/// Of the text between "${" and "}".
std::optional<Variable> parse_variable(std::string_view text) {
    const std::size_t first = text.find(':');
    if (first == std::string_view::npos) return std::nullopt;
    const std::string_view rest = text.substr(first + 1);
    const std::size_t second = rest.find(':');
    if (second == std::string_view::npos) return Variable{text.substr(0, first), {}, rest};
    return Variable{text.substr(0, first), rest.substr(0, second), rest.substr(second + 1)};
}

/// Paths are compared by their names alone, as in Kafka: links are not followed.
bool is_below(const std::filesystem::path& path, const std::filesystem::path& directory) {
    const auto [directory_end, _] = std::ranges::mismatch(directory, path);
    return directory_end == directory.end() || directory_end->empty();
}

class Resolver {
 public:
    Resolver(const Properties& properties, const ProviderSources& sources)
        : properties_(properties), sources_(sources) {
        const std::vector<std::string> names = parse_list(setting(std::string(providers_key)).value_or(""));
        providers_.insert(names.begin(), names.end());
    }

    /// The value of `key` with what its variables stand for. Adds a warning for a variable that stays.
    Result<std::string> resolve(std::string_view key, std::string_view value,
                                std::vector<std::string>& warnings) const {
        std::string result;
        for (;;) {
            const std::size_t begin = value.find("${");
            const std::size_t end = value.find('}', begin);
            if (begin == std::string_view::npos || end == std::string_view::npos) break;
            result += value.substr(0, begin);
            const std::string_view text = value.substr(begin, end + 1 - begin);
            const auto variable = parse_variable(text.substr(2, text.size() - 3));
            value.remove_prefix(end + 1);
            if (!variable || !providers_.contains(variable->provider)) {
                // Anybody who guesses the variable's name would know the password.
                const ConfigDef* def = find_broker_config(key);
                if (variable && def != nullptr && def->sensitive())
                    return fail(Errc::invalid, fmt::format("this secret has a variable whose provider {} does not name",
                                                           providers_key));
                result += text;
                if (variable)
                    warnings.push_back(fmt::format("{}: {} is not replaced: {} names no provider '{}'", key, text,
                                                   providers_key, variable->provider));
                continue;
            }
            auto provided = provide(*variable);
            if (!provided) return std::unexpected(std::move(provided).error().within(text));
            result += *provided;
        }
        return result.append(value);
    }

 private:
    std::optional<std::string> setting(const std::string& key) const {
        const auto found = properties_.find(key);
        if (found == properties_.end()) return std::nullopt;
        return std::string(trimmed(found->second));
    }
    std::optional<std::string> parameter(std::string_view provider, std::string_view name) const {
        return setting(fmt::format("{}.{}.param.{}", providers_key, provider, name));
    }

    Result<std::string> provide(const Variable& variable) const {
        const std::string key = fmt::format("{}.{}.class", providers_key, variable.provider);
        const auto type = setting(key);
        if (!type) return fail(Errc::invalid, fmt::format("{} is not set", key));
        if (*type == "org.apache.kafka.common.config.provider.EnvVarConfigProvider") return from_environment(variable);
        if (*type == "org.apache.kafka.common.config.provider.FileConfigProvider") return from_file(variable);
        if (*type == "org.apache.kafka.common.config.provider.DirectoryConfigProvider") return from_directory(variable);
        return fail(Errc::invalid,
                    fmt::format("{}={} is a Java class, which does not run here; Kafka's EnvVarConfigProvider, "
                                "FileConfigProvider and DirectoryConfigProvider work",
                                key, *type));
    }

    Result<std::string> from_environment(const Variable& variable) const {
        const std::string name(variable.key);
        if (!variable.path.empty())
            return fail(Errc::invalid,
                        fmt::format("an environment variable has no path; write ${{{}:{}}}", variable.provider, name));
        if (const auto pattern = parameter(variable.provider, "allowlist.pattern")) {
            MOLDAU_TRY(allowed, matches(name, *pattern));
            if (!allowed) return fail(Errc::invalid, fmt::format("allowlist.pattern={} does not allow it", *pattern));
        }
        if (auto value = sources_.variable(name)) return *value;
        return fail(Errc::invalid, fmt::format("the environment has no variable {}", name));
    }

    static Result<bool> matches(const std::string& name, const std::string& pattern) {
        try {
            return std::regex_match(name, std::regex(pattern));
        } catch (const std::regex_error&) {
            return fail(Errc::invalid,
                        fmt::format("allowlist.pattern={} is not understood; use simple expressions such as KAFKA_.*",
                                    pattern));
        }
    }

    Result<> check_path(const Variable& variable) const {
        if (variable.path.empty())
            return fail(Errc::invalid, fmt::format("the path is missing: ${{{}:/path:key}}", variable.provider));
        const auto allowed = parameter(variable.provider, "allowed.paths");
        if (!allowed || allowed->empty()) return {};
        const auto path = std::filesystem::path(variable.path).lexically_normal();
        const auto allows = [&path](const std::string& each) {
            return is_below(path, std::filesystem::path(each).lexically_normal());
        };
        if (std::ranges::any_of(parse_list(*allowed), allows)) return {};
        return fail(Errc::invalid, fmt::format("allowed.paths={} does not allow it", *allowed));
    }

    Result<std::string> from_file(const Variable& variable) const {
        MOLDAU_CHECK(check_path(variable));
        MOLDAU_TRY(content, sources_.file(std::string(variable.path)));
        auto file = parse_properties(content, Charset::utf_8);
        if (!file) return std::unexpected(std::move(file).error().within(variable.path));
        const auto found = file->find(variable.key);
        if (found != file->end()) return found->second;
        return fail(Errc::invalid, fmt::format("the file has no key {}", variable.key));
    }

    Result<std::string> from_directory(const Variable& variable) const {
        MOLDAU_CHECK(check_path(variable));
        if (variable.key.empty() || variable.key == "." || variable.key == ".." || variable.key.contains('/'))
            return fail(Errc::invalid, fmt::format("'{}' is not the name of a file in that directory", variable.key));
        const std::string path = fmt::format("{}/{}", variable.path, variable.key);
        MOLDAU_TRY(content, sources_.file(path));
        auto text = decode_text(content, Charset::utf_8);
        if (!text) return std::unexpected(std::move(text).error().within(path));
        return text;
    }

    const Properties& properties_;
    const ProviderSources& sources_;
    std::set<std::string, std::less<>> providers_;
};

}  // namespace

Result<std::vector<std::string>> resolve_variables(Properties& properties, const ProviderSources& sources) {
    const Resolver resolver(properties, sources);
    Properties resolved = properties;
    std::vector<std::string> warnings;
    std::vector<std::string> problems;
    for (auto& [key, value] : resolved) {
        auto result = resolver.resolve(key, value, warnings);
        if (result) {
            value = std::move(*result);
        } else {
            problems.push_back(fmt::format("{}: {}", key, result.error().message));
        }
    }
    if (!problems.empty()) return fail(Errc::invalid, fmt::format("{}", fmt::join(problems, "\n")));
    properties = std::move(resolved);
    return warnings;
}

}  // namespace moldau::metadata
