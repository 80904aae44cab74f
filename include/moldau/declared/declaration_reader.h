#pragma once
// Reads the texts of `moldau apply`, in Moldau's own format or as Strimzi's resources, into one declaration. Pure.

#include <functional>
#include <memory>
#include <optional>
#include <string>
#include <string_view>

#include <moldau/declared/state.h>

namespace moldau::declared {

inline constexpr std::size_t max_yaml_bytes = 1 << 30;

/// The sources that a document refers to. Paths are as the document has them.
struct DocumentSources {
    std::function<client::Outcome<std::string>(const std::string& path)> password_file;
    std::function<std::optional<std::string>(const std::string& name)> variable;
    std::function<client::Outcome<client::SchemaText>(const std::string& path, std::optional<schema::Format> format)>
        schema_file;
};

class StrimziReader;

/// Its failures are FailureKind::invalid, and name the file and line of the first mistake.
class DeclarationReader {
 public:
    /// With `strimzi_cluster`, it skips the resources that have the label of another cluster.
    explicit DeclarationReader(std::string strimzi_cluster = {});
    DeclarationReader(const DeclarationReader&) = delete;
    DeclarationReader& operator=(const DeclarationReader&) = delete;
    ~DeclarationReader();

    /// Adds the documents of a text in UTF-8. `name` stands for it in messages.
    client::Outcome<> read(const std::string& name, std::string_view text, const DocumentSources& sources);

    /// Requires: it is the last call, and no read() has failed.
    client::Outcome<Declaration> finish();

 private:
    Declaration declaration_;
    std::unique_ptr<StrimziReader> strimzi_;
};

}  // namespace moldau::declared
