#include "declared/files.h"

#include <algorithm>
#include <cctype>
#include <filesystem>
#include <set>

#include <moldau/posix/private_files.h>

#include "declared/state_reader.h"
#include "declared/strimzi_reader.h"
#include "input/standard_input.h"
#include "schemas/schema_file.h"
#include "security/commands.h"

namespace moldau::cli {
namespace {

bool is_yaml_name(const std::filesystem::path& path) {
    std::string extension = path.extension();
    std::ranges::transform(extension, extension.begin(), [](unsigned char c) { return std::tolower(c); });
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

DocumentSources sources_beside(const std::string& file, Environment& environment) {
    const std::filesystem::path directory = std::filesystem::path(file).parent_path();
    return {.password_file = [directory](const std::string& path) { return read_password_file(directory / path); },
            .variable = [&environment](const std::string& name) { return environment.variable(name); },
            .schema_file =
                [directory, &environment](const std::string& path, std::optional<schema::Format> format) {
                    return read_schema_file(environment.terminal(),
                                            {.path = directory / path, .format = format, .references = {}});
                }};
}

Outcome<> read_declaring_file(Environment& environment, const std::string& file, StrimziReader& strimzi,
                              Declaration& declaration) {
    YamlReading reading{file == "-" ? "standard input" : file};
    const Result<std::string> bytes = file == "-" ? read_standard_input(environment.terminal(), max_yaml_bytes)
                                                  : posix::read_small_file(file, max_yaml_bytes);
    if (!bytes && bytes.error().code != Errc::invalid) return std::unexpected(failure_of(bytes.error()));
    if (!bytes || bytes->size() > max_yaml_bytes)
        return failed(FailureKind::invalid,
                      fmt::format("{} is larger than {} MiB; split it", reading.file, max_yaml_bytes >> 20));
    const Result<std::vector<YamlPtr>> documents = parse_yaml(reading.file, *bytes);
    if (!documents) return failed(FailureKind::invalid, documents.error().message);
    // A failed command before a pipe or a redirection leaves this, and --prune would delete the missing objects.
    if (bytes->empty()) return failed(FailureKind::invalid, reading.file + " is empty");
    const DocumentSources sources = sources_beside(file, environment);
    for (const YamlPtr& node : *documents) {
        const YamlValue document(*node, reading);
        if (StrimziReader::is_resource(document))
            strimzi.read(document);
        else
            read_state_document(document, sources, declaration);
        if (reading.mistake) return failed(FailureKind::invalid, *reading.mistake);
    }
    std::ranges::move(reading.notes, std::back_inserter(declaration.notes));
    return {};
}

}  // namespace

Outcome<Declaration> read_declaration(Environment& environment, const std::vector<std::string>& paths) {
    Declaration declaration;
    StrimziReader strimzi(declaration);
    for (const std::string& path : paths) {
        MOLDAU_TRY(files, files_at(path));
        for (const std::string& file : files)
            MOLDAU_CHECK(read_declaring_file(environment, file, strimzi, declaration));
    }
    if (const Result<> finished = strimzi.finish(); !finished)
        return failed(FailureKind::invalid, finished.error().message);
    return declaration;
}

Outcome<Declaration> read_declaration_text(const std::string& name, std::string_view text) {
    const Result<std::vector<YamlPtr>> documents = parse_yaml(name, text);
    if (!documents) return failed(FailureKind::invalid, documents.error().message);
    const auto no_file = [] { return failed(FailureKind::invalid, "it may not refer to a file"); };
    const DocumentSources sources{
        .password_file = [&](const std::string&) -> Outcome<std::string> { return no_file(); },
        .variable = [](const std::string&) { return std::optional<std::string>(); },
        .schema_file = [&](const std::string&, std::optional<schema::Format>) -> Outcome<SchemaText> {
            return no_file();
        }};
    Declaration declaration;
    YamlReading reading{name};
    for (const YamlPtr& node : *documents) read_state_document(YamlValue(*node, reading), sources, declaration);
    if (reading.mistake) return failed(FailureKind::invalid, *reading.mistake);
    return declaration;
}

}  // namespace moldau::cli
