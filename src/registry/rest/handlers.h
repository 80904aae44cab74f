#pragma once
// The handlers of the routes in routes.cpp.

#include "call.h"

namespace moldau::registry::handlers {

using Handler = Outcome<Change>(const Call& call);

// subjects.cpp
Handler list_subjects, list_contexts, list_subject_versions, get_version, get_version_text, get_referrers;
Handler get_by_metadata, look_up, check_version, check_versions, register_version, remove_version, remove_subject;
/// Returns whether the body's schema is a live version of the subject that the caller may read.
bool sends_readable_version(const Call& call);

// ids.cpp
Handler list_types, list_schemas, get_by_id, get_text_by_id, get_subjects_of_id, get_versions_of_id, get_by_guid;
Handler get_ids_of_guid, put_highest_id;

// settings.cpp
Handler get_config, put_config, remove_config, get_mode, put_mode, remove_mode;

}  // namespace moldau::registry::handlers
