#pragma once
// Checks a document against a JSON Schema. `format`, and patterns that RE2 does not support, always pass. Pure.

#include "json/rules.h"

namespace moldau::schema::json {

/// Errc::invalid names the first field that does not fit.
Result<> validate(const Rule& rule, const JsonNode& document);

}  // namespace moldau::schema::json
