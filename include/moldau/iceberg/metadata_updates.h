#pragma once
// Does a catalog's work: turns the requests of Iceberg's REST protocol into a new TableMetadata. It knows the
// requirements and updates of requests.h, and preserves all else in the metadata. Pure.
//
// Errc::invalid for a request that is malformed or asks for anything else.

#include <cstdint>
#include <optional>
#include <string>
#include <string_view>

#include <moldau/base/ids.h>
#include <moldau/base/result.h>

namespace moldau::iceberg {

/// Keeps the request's field ids. `random` becomes a UUID of version 4.
Result<std::string> apply_create(std::string_view request, std::string_view location, Uuid random, Timestamp now);

struct UpdatedMetadata {
    std::string text;
    /// The number of earlier metadata files to keep; `nullopt` if the table keeps all.
    std::optional<std::int64_t> earlier_files;
};

/// `file` is the location of `metadata`. Errc::exists if a requirement does not hold.
Result<UpdatedMetadata> apply_commit(std::string_view metadata, std::string_view file, std::string_view request,
                                     Timestamp now);

}  // namespace moldau::iceberg
