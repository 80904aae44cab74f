#pragma once
// The brokers that the sources of the mirrors have named, so that a mirror goes on when its bootstrap servers are down.
// Each broker keeps them in a file of its own, and not in the cluster's metadata. Otherwise a request could add an
// address, and receive the login of a mirror's file. Shared by all shards.

#include <map>
#include <string>
#include <string_view>
#include <vector>

#include <moldau/runtime/guarded.h>
#include <moldau/runtime/transport.h>

namespace moldau::mirror {

class KnownBrokers {
 public:
    using Endpoints = std::vector<runtime::Endpoint>;

    /// Returns none if the brokers were learned from other bootstrap servers.
    Endpoints find(const std::string& mirror, const Endpoints& bootstrap) const;
    void set(const std::string& mirror, const Endpoints& bootstrap, const Endpoints& brokers);
    /// Forgets all other mirrors.
    void keep_only(const std::vector<std::string>& mirrors);

    /// Returns the content of the file (docs/internals/formats/checkpoints.md).
    std::string encode() const;
    /// Skips the lines that it cannot read.
    void decode(std::string_view text);

 private:
    /// Both are lists of host:port.
    struct Source {
        std::string bootstrap;
        std::string brokers;
    };
    runtime::Guarded<std::map<std::string, Source>> sources_;
};

}  // namespace moldau::mirror
