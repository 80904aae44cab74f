#pragma once
// Checks and splits URLs and the locations of files, from settings and from a catalog's responses. Pure.

#include <optional>
#include <string>
#include <string_view>

#include <moldau/base/http_url.h>
#include <moldau/base/text.h>

namespace moldau::lake {

/// Encodes the characters that a path cannot hold. Keeps slashes, and those that are encoded already.
std::string safe_path(std::string_view path);

struct BucketKey {
    std::string bucket;
    std::string key;
};

/// Returns `nullopt` unless the location is s3://BUCKET[/KEY], or the same with s3a or s3n.
std::optional<BucketKey> parse_s3_location(std::string_view location);

}  // namespace moldau::lake
