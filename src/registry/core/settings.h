#pragma once
// The config and the mode of subjects. A subject inherits from its context, and that from the global scope "". Pure.

#include <moldau/schema/schema.h>

#include "change.h"
#include "store.h"

namespace moldau::registry {

struct Level {
    std::string_view name;
    bool is_backward;
    bool is_forward;
    bool is_transitive;
};

/// Reads a name in any case.
const Level* find_level(std::string_view name);

/// Returns the config with inherited fields. It always has `compatibilityLevel`.
boost::json::object config_in_force(const Store& store, std::string_view scope);
/// Returns a field that is true or false, or else `fallback`.
bool is_enabled(const boost::json::object& config, std::string_view field, bool fallback);
schema::Policy policy_of(const boost::json::object& config);
std::string mode_in_force(const Store& store, std::string_view scope);

/// Rejects changes in the modes READONLY and READONLY_OVERRIDE.
Outcome<> check_writable(const Store& store, std::string_view scope);

/// Returns the subject for which `subject` is an alias, or else `subject`.
std::string resolve_alias(const Store& store, std::string subject);

/// Sets the fields of `request` and keeps the others. A field that is null is removed.
Outcome<Change> update_config(const Store& store, const std::string& scope, const boost::json::object& request);
Outcome<Change> delete_config(const Store& store, const std::string& scope);

Outcome<Change> update_mode(const Store& store, const std::string& scope, std::string_view mode, bool force);
/// `is_recursive`: for a context, also deletes the modes of its subjects. The scope "" counts as the default context.
Outcome<Change> delete_mode(const Store& store, const std::string& scope, bool is_recursive);
bool is_import_mode(std::string_view mode);

/// Returns the error for a scope that has no config or mode of its own.
std::unexpected<Problem> not_configured(KeyType type, std::string_view scope);

}  // namespace moldau::registry
