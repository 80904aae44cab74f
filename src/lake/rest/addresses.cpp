#include "addresses.h"

#include <algorithm>

#include <moldau/base/percent_encoding.h>
#include <moldau/http/message.h>

namespace moldau::lake {

std::string safe_path(std::string_view path) {
    std::string encoded;
    for (const char c : path) {
        const std::string_view character(&c, 1);
        encoded += is_plain_name(character, "/%.:@$=,+") ? std::string(character) : percent_encoded(character);
    }
    return encoded;
}

std::optional<BucketKey> parse_s3_location(std::string_view location) {
    if (!location.starts_with("s3://") && !location.starts_with("s3a://") && !location.starts_with("s3n://"))
        return std::nullopt;
    location.remove_prefix(location.find("://") + 3);
    const std::string_view bucket = location.substr(0, location.find('/'));
    // The name becomes a part of a host name or of a path.
    if (bucket.empty() || bucket.starts_with('.') || !is_plain_name(bucket, "-_.")) return std::nullopt;
    return BucketKey{std::string(bucket), std::string(location.substr(std::min(bucket.size() + 1, location.size())))};
}

}  // namespace moldau::lake
