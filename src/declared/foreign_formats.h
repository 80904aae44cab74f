#pragma once
// Recognizes the files of other tools that declare topics. Some resemble Strimzi's, but mean something else. Pure.

#include "yaml_value.h"

namespace moldau::declared {

/// Records a mistake that names the tool, if the document is one of theirs.
void reject_foreign_format(const YamlValue& document);

}  // namespace moldau::declared
