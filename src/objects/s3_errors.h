#pragma once
// Turns the failures of S3 into a line with cause and remedy. Pure. The server's own message is left out, because it
// may quote the request with its token.

#include <string>

#include "credentials.h"

namespace moldau::objects {

/// Returns the code in the body, such as "NoSuchKey"; an empty text if there is none.
std::string error_code_in(const Response& response);
/// Returns "status 403, AccessDenied".
std::string status_text(const Response& response);
/// Returns the address of one of Amazon's services.
std::string amazon_endpoint(std::string_view service, std::string_view region);

struct FailedCall {
    std::string_view permission;  ///< such as "s3:GetObject"
    std::string_view key;
    const S3Settings& settings;
    const Credentials& credentials;
    Timestamp now;
};

/// Errc::io stands for a failure that may pass.
Error explain(const Response& response, const FailedCall& call);

}  // namespace moldau::objects
