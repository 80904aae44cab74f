#pragma once
// Turns the failures of S3 into a line with cause and remedy. Pure.

#include <initializer_list>
#include <string>

#include <moldau/objects/credentials.h>

namespace moldau::objects {

/// Returns the code in the body, such as "NoSuchKey"; an empty text if there is none.
std::string error_code_in(const Response& response);
/// Returns "status 403, AccessDenied: " and the server's message, as one short line. That may quote the request, so
/// words with a signature or with a part of `secrets` are hidden.
std::string status_text(const Response& response, std::initializer_list<std::string_view> secrets);

struct FailedCall {
    std::string_view permission;  ///< such as "s3:GetObject"
    std::string_view key;
    std::string_view source;  ///< of a copy; otherwise `key`
    const S3Settings& settings;
    const Credentials& credentials;
    Timestamp now;
};

/// Returns whether the server asks for fewer requests.
bool is_throttling(const Response& response);
/// Errc::io stands for a failure that may pass.
Error explain(const Response& response, const FailedCall& call);

}  // namespace moldau::objects
