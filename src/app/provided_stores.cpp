#include "provided_stores.h"

#include <algorithm>

#include <moldau/config/config_def.h>

namespace moldau::app {
namespace {

/// Accepts the prefix of a listener.
bool is_store_setting(std::string_view key) {
    constexpr std::string_view names[] = {"ssl.key.password",        "ssl.keystore.certificate.chain",
                                          "ssl.keystore.key",        "ssl.keystore.location",
                                          "ssl.keystore.password",   "ssl.truststore.certificates",
                                          "ssl.truststore.location", "ssl.truststore.password"};
    return std::ranges::any_of(names, [key](std::string_view name) { return key.ends_with(name); });
}

}  // namespace

ProvidedStores::ProvidedStores(const metadata::Properties& written, const metadata::Properties& resolved) {
    for (const auto& [key, value] : written) {
        if (key.starts_with("config.providers")) {
            providers_[key] = value;
        } else if (is_store_setting(key) && resolved.at(key) != value) {
            written_[key] = value;
            values_[key] = resolved.at(key);
        }
    }
}

std::vector<std::string> ProvidedStores::refresh(const metadata::ProviderSources& sources) {
    std::vector<std::string> problems;
    for (auto& [key, value] : values_) {
        // One setting at a time, so that a password file that was removed after the start blocks no renewal.
        metadata::Properties properties = providers_;
        properties[key] = written_.at(key);
        if (const auto resolved = metadata::resolve_variables(properties, sources); !resolved) {
            problems.push_back(resolved.error().message);
        } else if (trimmed(properties[key]).empty() && !trimmed(value).empty()) {
            // A file is empty while it is rewritten. An empty trust store would mean the system's authorities.
            problems.push_back(key + ": its provider returns an empty value");
        } else {
            value = std::move(properties[key]);
        }
    }
    return problems;
}

}  // namespace moldau::app
