#pragma once
// Checks and splits URLs and the locations of files, from settings and from a catalog's responses. Pure.

#include <optional>
#include <string>
#include <string_view>

#include <moldau/base/text.h>

namespace moldau::lake {

struct HttpUrl {
    std::string origin;  ///< scheme, host and port, in lower case
    std::string path;    ///< encoded, without a trailing slash

    std::string host() const { return origin.substr(origin.find("://") + 3); }
};

/// Returns `nullopt` unless the text is http[s]://HOST[:PORT][/PATH], without a user or a query.
std::optional<HttpUrl> parse_http_url(std::string_view text);

/// Encodes the characters that a path cannot hold. Keeps slashes, and those that are encoded already.
std::string safe_path(std::string_view path);

struct BucketKey {
    std::string bucket;
    std::string key;
};

/// Returns `nullopt` unless the location is s3://BUCKET[/KEY], or the same with s3a or s3n.
std::optional<BucketKey> parse_s3_location(std::string_view location);

}  // namespace moldau::lake
