#pragma once
// The names of subjects. The subject ":.name:S" lies in the context ".name", which has its own ids. Pure.

#include <string>
#include <string_view>

#include "problem.h"

namespace moldau::registry {

inline constexpr std::size_t max_subject_bytes = 1024;

struct SubjectName {
    std::string_view context;  ///< such as ".name"; empty for the default context
    std::string_view name;     ///< empty if the text names only a context
};

SubjectName split_subject(std::string_view subject);
std::string join_subject(SubjectName subject);

/// Returns the one spelling under which a subject is stored. A subject that names no context lies in `context`.
std::string qualified_subject(std::string_view subject, std::string_view context = {});

/// Applies `subjectPrefix`: it selects within one context, or with ":*:" at its start in all.
bool has_subject_prefix(std::string_view subject, std::string_view prefix);

/// Returns the topic whose ACLs govern a subject: T for T-key and T-value, else the subject without its context.
std::string_view topic_of_subject(std::string_view subject);

/// Checks a subject that is about to be stored.
Outcome<> check_subject(std::string_view subject);

}  // namespace moldau::registry
