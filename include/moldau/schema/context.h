#pragma once
// For clients of a registry: the subject ":.name:S" lies in the context ".name", which has its own ids. Pure.

#include <string>
#include <string_view>

namespace moldau::schema {

/// Returns ":.name:" for a subject in that context, else "".
std::string_view context_prefix(std::string_view subject);

/// Returns the full name of a subject that a schema of `referrer` references.
std::string referenced_subject(std::string_view subject, std::string_view referrer);

/// Returns the prefix of the one context that has the subject TOPIC-key or TOPIC-value; "" if several or none have it.
/// `listing`: the JSON of GET /subjects.
std::string context_of_topic(std::string_view topic, std::string_view listing);

}  // namespace moldau::schema
