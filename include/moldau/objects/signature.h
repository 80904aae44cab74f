#pragma once
// Signature Version 4 for the services of Amazon. Pure. libcurl's own signer fails with an unsorted query in Debian
// 12's version.

#include <map>
#include <string>

#include <moldau/objects/credentials.h>

namespace moldau::objects {

using Query = std::map<std::string, std::string>;

/// Returns the key as a part of a URL's path.
std::string encoded_key(std::string_view key);
/// Returns the query as it is signed and sent.
std::string encoded_query(const Query& query);

struct BodyDigests {
    std::string sha256_hex;
    std::string md5_base64;  ///< empty if the system forbids MD5
};
/// Reads the content once.
Result<BodyDigests> digests_of(const Content& content);

struct Signed {
    std::string_view method;
    std::string_view path;  ///< encoded; twice for other services than S3
    const Query& query;
    std::string_view body_sha256_hex;
    std::string_view region;
    Timestamp now;
    std::string_view service = "s3";
};

/// Adds the headers of time, body and token, and a signature over all headers. Requires: "host" is among them.
void sign(const Signed& request, const Credentials& credentials, Headers& headers);

}  // namespace moldau::objects
