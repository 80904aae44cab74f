#pragma once
// HTTP for stores and catalogs. Thread-safe; each call waits.

#include <initializer_list>
#include <string>

#include <moldau/objects/store.h>
#include <moldau/security/http_client.h>

namespace moldau::objects {

using Headers = security::HttpHeaders;
using Request = security::HttpCall;
using Response = security::HttpResponse;
/// Errors: io, timed_out; invalid for a certificate that is not trusted; those of the body.
using Exchange = security::HttpClient;

/// `authorities_file`: empty for those of the system. Fails if libcurl is missing.
Result<Exchange> make_exchange(std::string authorities_file);

/// Returns a server's message as one short line. It may quote the request, so words with a signature or with a part of
/// `secrets` are hidden.
std::string without_secrets(std::string_view message, std::initializer_list<std::string_view> secrets);

}  // namespace moldau::objects
