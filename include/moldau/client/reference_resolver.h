#pragma once
// Parses a schema after those that it references, depth first. Pure: the caller fetches each reference.

#include <map>
#include <optional>
#include <string>
#include <vector>

#include <moldau/client/registry_client.h>

namespace moldau::client {

class ReferenceResolver {
 public:
    /// Parsed references by their targets. Resolvers for one registry and user may share it.
    using Cache = std::map<std::string, schema::SchemaPtr>;

    struct Request {
        std::string target;  ///< for a GET
        std::string subject;
    };

    /// Requires: `cache` outlives the resolver.
    ReferenceResolver(SchemaText schema, Cache& cache) : cache_(cache) { supply(std::move(schema)); }

    /// Returns the request whose schema must be passed to supply() next, or `nullopt` once result() is ready.
    std::optional<Request> advance();
    void supply(SchemaText schema);

    /// Fails with FailureKind::invalid for a cycle, too many references, or a schema that does not parse.
    const Outcome<schema::SchemaPtr>& result() const { return result_; }

 private:
    struct Pending {
        std::string target;  // empty for the first schema
        SchemaText schema;
        std::vector<schema::Reference> resolved{};
    };

    void parse_last();
    void reject(std::string message);

    Cache& cache_;
    std::vector<Pending> pending_;  // each references the next
    std::string requested_target_;
    std::size_t request_count_ = 0;
    Outcome<schema::SchemaPtr> result_;
};

}  // namespace moldau::client
