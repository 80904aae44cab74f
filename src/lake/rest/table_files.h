#pragma once
// The files of a table of a REST catalog: in S3, or local below moldau.tables.location. Thread-safe.
//
// A property of the storage comes from the first of these that has it: the storage credential with the longest prefix
// of the location, the table's configuration, the catalog's overrides, the node's settings, the catalog's defaults.
// The endpoint is the exception: the node's setting always wins, and the node's own credentials go only there or to
// Amazon.

#include <map>

#include "connections.h"

namespace moldau::lake {

/// Only manifests and their lists are read.
inline constexpr std::size_t max_read_object_bytes = 256 << 20;

/// The properties that the catalog has sent.
struct SentProperties {
    std::map<std::string, Properties> by_prefix{};
    Properties table{};
    Properties overrides{};
    Properties defaults{};
};

class TableFiles final : public Files {
 public:
    /// `local`: null if the settings allow no local files.
    TableFiles(std::shared_ptr<Connections> connections, std::shared_ptr<Files> local, SentProperties sent)
        : connections_(std::move(connections)), local_(std::move(local)), sent_(std::move(sent)) {}

    Result<> put(const std::string& location, ByteView content) override;
    Result<Bytes> get(const std::string& location) override;
    Result<> remove(const std::string& location) override;

 private:
    using Use = std::function<Result<>(objects::Store& store, const std::string& key)>;

    bool is_local(std::string_view location) const;
    Result<> with_object(const std::string& location, std::size_t sent_bytes, const Use& use) const;
    /// Returns null if no storage credential covers the location.
    const Properties* find_credential(std::string_view location) const;

    const std::shared_ptr<Connections> connections_;
    const std::shared_ptr<Files> local_;
    const SentProperties sent_;
};

}  // namespace moldau::lake
