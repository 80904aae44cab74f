#pragma once

#include <string>
#include <vector>

#include "records.h"

namespace moldau::registry {

/// The decision on a request. The response is valid once the records have been appended directly after the state on
/// which it was made.
struct Change {
    std::string response;           ///< the body
    std::vector<Record> records{};  ///< one batch; may be empty
    std::string summary{};          ///< for the log, such as "deleted subject 's'"
};

}  // namespace moldau::registry
