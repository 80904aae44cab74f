#include "declared/files.h"

#include <filesystem>
#include <set>

#include <moldau/base/text_encoding.h>
#include <moldau/declared/declaration_reader.h>
#include <moldau/posix/private_files.h>

#include "input/standard_input.h"
#include "schemas/schema_file.h"
#include "security/commands.h"

namespace moldau::cli {
namespace {

bool is_yaml_name(const std::filesystem::path& path) {
    const std::string extension = lower_case(path.extension().native());
    return extension == ".yaml" || extension == ".yml";
}

/// Adds the YAML files at or below `path`. It follows links, because --prune would delete the objects of a skipped
/// file. `visited` has the canonical paths, so that a cycle ends and no file is read twice.
Outcome<> collect_yaml_files(const std::filesystem::path& path, std::set<std::filesystem::path>& visited,
                             std::vector<std::string>& files) {
    std::error_code error;
    const auto failure = [&] {
        return failed(FailureKind::other, fmt::format("{}: {}", path.string(), error.message()));
    };
    const std::filesystem::path target = std::filesystem::canonical(path, error);
    if (error) return failure();
    if (!std::filesystem::is_directory(target, error)) {
        if (is_yaml_name(path) && visited.insert(target).second) files.push_back(path);
        return {};
    }
    if (!visited.insert(target).second) return {};
    std::set<std::filesystem::path> children;
    using Listing = std::filesystem::directory_iterator;
    for (Listing entry(path, error); !error && entry != Listing(); entry.increment(error)) {
        // Such as .git, and the directories in which Kubernetes keeps the versions of a mounted ConfigMap.
        if (!entry->path().filename().string().starts_with('.')) children.insert(entry->path());
    }
    if (error) return failure();
    for (const std::filesystem::path& child : children) MOLDAU_CHECK(collect_yaml_files(child, visited, files));
    return {};
}

Outcome<std::vector<std::string>> files_at(const std::string& path) {
    std::error_code error;
    if (!std::filesystem::is_directory(path, error)) return std::vector{path};
    std::vector<std::string> files;
    std::set<std::filesystem::path> visited;
    MOLDAU_CHECK(collect_yaml_files(path, visited, files));
    if (files.empty()) return failed(FailureKind::not_found, path + " has no .yaml or .yml file");
    return files;
}

declared::DocumentSources sources_beside(const std::string& file, Environment& environment) {
    const std::filesystem::path directory = std::filesystem::path(file).parent_path();
    return {.password_file = [directory](const std::string& path) { return read_password_file(directory / path); },
            .variable = [&environment](const std::string& name) { return environment.variable(name); },
            .schema_file =
                [directory, &environment](const std::string& path, std::optional<schema::Format> format) {
                    return read_schema_file(environment.terminal(),
                                            {.path = directory / path, .format = format, .references = {}});
                }};
}

Outcome<> read_declaring_file(Environment& environment, const std::string& file, declared::DeclarationReader& reader) {
    using declared::max_yaml_bytes;
    const std::string name = file == "-" ? "standard input" : file;
    const Result<std::string> bytes = file == "-" ? read_standard_input(environment.terminal(), max_yaml_bytes)
                                                  : posix::read_small_file(file, max_yaml_bytes);
    if (!bytes && bytes.error().code != Errc::invalid) return std::unexpected(failure_of(bytes.error()));
    if (!bytes || bytes->size() > max_yaml_bytes)
        return failed(FailureKind::invalid,
                      fmt::format("{} is larger than {} MiB; split it", name, max_yaml_bytes >> 20));
    // A failed command before a pipe or a redirection leaves this, and --prune would delete the missing objects.
    if (bytes->empty()) return failed(FailureKind::invalid, name + " is empty");
    Result<std::string> text = decode_text(*bytes, Charset::unchecked);
    if (!text) return failed(FailureKind::invalid, std::move(text).error().within(name).message);
    return reader.read(name, *text, sources_beside(file, environment));
}

/// Accepts no other file, which may be in version control.
Outcome<> read_generated_secrets(Environment& environment, const std::string& file,
                                 declared::DeclarationReader& reader) {
    const auto wrong =
        failed(FailureKind::invalid,
               fmt::format("--new-passwords needs a new file, or one that it has written; not '{}'", file));
    std::error_code error;
    if (file.starts_with('-')) return wrong;
    if (!std::filesystem::exists(file, error)) return {};
    if (!std::filesystem::is_regular_file(file, error)) return wrong;
    const Result<std::string> text = posix::read_small_file(file, declared::max_yaml_bytes);
    if (!text) return std::unexpected(failure_of(text.error()));
    if (text->empty()) return {};
    if (!text->contains("kind: Secret") || text->contains("kind: Kafka")) return wrong;
    return reader.read(file, *text, sources_beside(file, environment));
}

}  // namespace

Outcome<declared::Declaration> read_declaration(Environment& environment, const Apply& asked) {
    declared::DeclarationReader reader(asked.strimzi_cluster);
    for (const std::string& path : asked.paths) {
        MOLDAU_TRY(files, files_at(path));
        for (const std::string& file : files) MOLDAU_CHECK(read_declaring_file(environment, file, reader));
    }
    // A run that has failed after it saved a password must give the user that one.
    if (!asked.password_file.empty()) MOLDAU_CHECK(read_generated_secrets(environment, asked.password_file, reader));
    return reader.finish();
}

}  // namespace moldau::cli
