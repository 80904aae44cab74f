#pragma once
// Turns keys and values that name a schema into JSON, with a cache of the schemas and of the ids that have none. One
// thread uses it at a time.

#include <set>

#include <moldau/client/registry_client.h>
#include <moldau/protocol/record.h>

namespace moldau::client {

enum class RecordPart { key, value };

/// Returns `nullopt` if the part is null, or neither it nor its header has a prefix.
std::optional<schema::Framed> framed_part(const protocol::RecordView& record, RecordPart part);

struct DecodedData {
    schema::SchemaId id;
    std::string json;
};

class SchemaDecoder {
 public:
    using Warn = std::function<void(const std::string& message)>;

    /// `warn` is called once for each cause for which a record is not decoded.
    SchemaDecoder(RegistryClient registry, std::string topic, Warn warn)
        : registry_(std::move(registry)), topic_(std::move(topic)), warn_(std::move(warn)) {}

    /// Whether fetch() would have work.
    bool lacks(const std::set<schema::SchemaId>& ids) const;
    /// Blocks until decode() can be called for these ids, and perhaps no longer for others. Fails if the registry is
    /// unavailable or rejects the login, but not for a schema that is missing, hidden or invalid.
    Outcome<> fetch(const std::set<schema::SchemaId>& ids);

    /// Returns `nullopt` if the part has no prefix or does not fit its schema. The numbers are for the warning.
    std::optional<DecodedData> decode(const protocol::RecordView& record, RecordPart part, std::int32_t partition,
                                      std::int64_t offset);

 private:
    RegistryClient registry_;
    std::string topic_;
    std::optional<std::string> context_;  ///< of the topic's ids, once it is known
    Warn warn_;
    std::map<schema::SchemaId, Outcome<schema::SchemaPtr>> schemas_;
    std::set<std::string> causes_;
};

}  // namespace moldau::client
