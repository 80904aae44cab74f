#pragma once
// Checks a document against a JSON Schema. Pure.
//
// Some checks are skipped, such as `format` and patterns that RE2 does not support. A document is rejected only if it
// is invalid whatever their results would be, also under "not", "oneOf" and "if".

#include "json/rules.h"

namespace moldau::schema::json {

/// Errc::invalid names the first field that does not fit.
Result<> validate(const Rule& rule, const JsonNode& document);

}  // namespace moldau::schema::json
