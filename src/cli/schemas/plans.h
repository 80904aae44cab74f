#pragma once
// The commands of `moldau schema`, as data.

#include <optional>
#include <string>
#include <variant>
#include <vector>

#include <moldau/client/registry_client.h>

namespace moldau::cli {

/// The schema with which `produce` encodes keys or values.
struct SchemaChoice {
    std::string subject{};  ///< empty: TOPIC-key or TOPIC-value
    std::int32_t version = latest_version;
    std::string message{};  ///< of Protobuf; empty: the first
};

struct SchemaFile {
    std::string path;                      ///< "-": standard input
    std::optional<schema::Format> format;  ///< none: by the name and the content
    std::vector<SchemaReference> references;
    bool normalize = false;

    std::string name() const { return path == "-" ? "standard input" : path; }
};

struct SchemaList {
    std::string subject;  ///< empty: the latest versions of all subjects
    std::string prefix;
};

struct SchemaGet {
    std::string subject;
    std::int32_t version = latest_version;
    std::optional<std::int32_t> id;
};

struct SchemaRegister {
    std::string subject;
    SchemaFile file;
};

struct SchemaCheck {
    std::string subject;
    SchemaFile file;
    bool allows_new = false;
};

struct SchemaDelete {
    std::string subject;
    std::optional<std::int32_t> version;  ///< none: all
    bool is_permanent = false;
};

struct SchemaSetHighestId {
    std::int32_t id = 0;
};

using SchemaCommand =
    std::variant<SchemaList, SchemaGet, SchemaRegister, SchemaCheck, SchemaDelete, SchemaSetHighestId>;

}  // namespace moldau::cli
