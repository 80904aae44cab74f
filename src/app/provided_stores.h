#pragma once
// The settings of key stores and trust stores whose values come from config providers, such as
// `ssl.keystore.key=${dir:/etc/tls:tls.key}`. They are resolved again for each reload of the stores, because a renewal
// changes the provider's files. Owned by NodeSecurity; one thread at a time.

#include <string>
#include <vector>

#include <moldau/config/config_providers.h>

namespace moldau::app {

class ProvidedStores {
 public:
    ProvidedStores() = default;
    /// `written` and `resolved`: the node's settings before and after their variables were replaced at the start.
    ProvidedStores(const metadata::Properties& written, const metadata::Properties& resolved);

    /// Asks the providers again. Returns a message for each setting that keeps its former value.
    std::vector<std::string> refresh(const metadata::ProviderSources& sources);

    const metadata::Properties& values() const { return values_; }

 private:
    metadata::Properties providers_;  ///< config.providers and its parameters
    metadata::Properties written_;
    metadata::Properties values_;  ///< has the keys of `written_`
};

}  // namespace moldau::app
