#pragma once
// Compares declared schemas with a registry, and registers the missing ones. Its calls block.

#include <map>
#include <set>

#include <moldau/client/registry_client.h>
#include <moldau/declared/report.h>
#include <moldau/declared/state.h>

namespace moldau::declared {

class SchemaDifference {
 public:
    /// Requires: the arguments outlive this object.
    SchemaDifference(client::RegistryClient& registry, const Declaration& declaration, DifferenceReport& report)
        : registry_(registry), declaration_(declaration), report_(report) {}

    /// Reports changes and problems, and changes nothing. It checks validity and compatibility itself, because the
    /// registry cannot check a schema whose references or predecessors are not registered yet.
    client::Outcome<> compare();

    /// Sets levels and registers versions. Requires: compare() has found no problem.
    client::Outcome<> register_schemas();
    /// Deletes subjects softly, so that their records stay readable, and resets levels.
    client::Outcome<> prune();

 private:
    /// A version in the registry, or one that is still to be registered.
    struct Version {
        client::SchemaText schema;  // its references are resolved through `targets`
        std::string subject;
        Place place{};
        std::optional<std::int32_t> number{};
        std::vector<Version*> targets{};  // one for each reference
        Version* previous = nullptr;      // in the file
        schema::SchemaPtr parsed{};
        bool is_looked_up = false;
        bool is_planned = false;
        bool is_forced = false;
        bool is_in_progress = false;  // its references are being visited
    };

    struct Subject {
        std::map<std::int32_t, Version> registered;
        std::vector<Version> declared;
        std::vector<Version*> planned;  // in the order of their registration
        client::RegistryConfig config;  // that will be in force
    };

    client::Outcome<> load();
    client::Outcome<> compare_levels();
    void link_references();
    Version* find_target(const Version& version, const client::SchemaReference& reference);
    client::Outcome<> look_up(Version& version);
    void plan(Version& version);
    void check_compatibility(Version& version);
    /// Returns null if the schema or one of its references is invalid.
    schema::SchemaPtr parse(Version& version, std::size_t depth = 0);
    void find_undeclared_subjects();

    client::RegistryClient& registry_;
    const Declaration& declaration_;
    DifferenceReport& report_;
    std::map<std::string, Subject> subjects_;
    std::map<std::string, std::string> new_levels_;  // by subject; "" is the whole registry
    std::vector<std::string> reset_levels_;
    std::vector<Version*> new_versions_;  // references first
    std::set<std::string> deleted_subjects_;
};

/// Reads all live versions. A reference gets the position of its target in that subject, because another registry will
/// number the versions from 1 without gaps. `notes` receives the parts that a file cannot hold.
client::Outcome<SchemaStates> fetch_schema_states(client::RegistryClient& registry, std::vector<std::string>& notes);

}  // namespace moldau::declared
