#pragma once
// The schemas that one request has looked up in the registry, with its user's rights. On the console's shard.

#include <map>
#include <string>

#include <moldau/client/reference_resolver.h>
#include <moldau/schema/schema.h>

#include "call.h"

namespace moldau::console {

class Schemas {
 public:
    explicit Schemas(RegistryAccess registry) : registry_(std::move(registry)) {}

    /// Returns the schema or the reason why there is none; null if load() has to be called first.
    const Result<schema::SchemaPtr>* find(const schema::SchemaId& id) const;
    /// `topic` selects the context.
    runtime::Task<void> load(schema::SchemaId id, std::string topic);

    struct Registered {
        std::int32_t id = 0;
        schema::SchemaPtr schema;
    };
    runtime::Task<Result<Registered>> load_latest(std::string subject);

 private:
    /// Fetches and parses a schema and those that it references. `context`: a subject in the schema's context.
    runtime::Task<Result<Registered>> fetch(std::string target, std::string context);

    RegistryAccess registry_;
    std::optional<std::string> context_;  // of the topic's ids, once it is known
    std::map<schema::SchemaId, Result<schema::SchemaPtr>> by_id_;
    client::ReferenceResolver::Cache referenced_;
};

}  // namespace moldau::console
