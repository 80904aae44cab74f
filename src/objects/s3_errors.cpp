#include "s3_errors.h"

#include <algorithm>
#include <cctype>
#include <ctime>

#include <fmt/format.h>

#include "xml.h"

namespace moldau::objects {
namespace {

constexpr std::int64_t max_skew_s = 15 * 60;

/// Returns `text` if it is a short word, and otherwise nothing of it.
std::string only_word(std::string text) {
    constexpr std::size_t max_size = 64;
    const auto is_plain = [](unsigned char c) { return std::isalnum(c) != 0 || c == '-' || c == '.'; };
    return text.size() <= max_size && std::ranges::all_of(text, is_plain) ? text : "";
}

std::string word_in(const Response& response, std::string_view element) {
    return only_word(parse_xml(response.body).value_or(XmlElement()).find(element));
}

/// Returns by how many seconds this machine's clock is ahead of the server's; 0 if the server does not show its time.
std::int64_t skew_s(const Response& response, Timestamp now) {
    std::tm time{};
    if (::strptime(response.header("date").c_str(), "%a, %d %b %Y %H:%M:%S", &time) == nullptr) return 0;
    return now.value() / 1000 - ::timegm(&time);
}

std::string explain_rejection(const Response& response, const std::string& code, const FailedCall& call) {
    std::string region = only_word(response.header("x-amz-bucket-region"));
    if (region.empty()) region = word_in(response, "Region");
    const std::int64_t skew = skew_s(response, call.now);
    const std::string& origin = call.credentials.origin;
    if (code == "NoSuchBucket")
        return fmt::format("there is no bucket '{}'; create it, or correct storage.s3.bucket.name",
                           call.settings.bucket);
    if (!region.empty() && region != call.settings.region)
        return fmt::format("the bucket is in region {}, not in {}; correct storage.s3.region", region,
                           call.settings.region);
    if (code == "RequestTimeTooSkewed" || std::abs(skew) > max_skew_s)
        return fmt::format("the clocks of this machine and the store differ{}; synchronise them",
                           skew == 0 ? "" : fmt::format(" by {} s", std::abs(skew)));
    if (code == "AuthorizationHeaderMalformed" || (response.status >= 300 && response.status < 400))
        return "the bucket is elsewhere; correct storage.s3.region or storage.s3.endpoint.url";
    if (code == "InvalidAccessKeyId") return fmt::format("it does not know the key id from {}; correct it", origin);
    if (code == "SignatureDoesNotMatch")
        return fmt::format("the secret key is wrong for the key id from {}; correct it", origin);
    if (code == "ExpiredToken" || code == "InvalidToken")
        return fmt::format("the session token from {} is wrong or has expired; renew it", origin);
    if (response.status == 401 || response.status == 403)
        return fmt::format("the key from {} is wrong, or lacks {} for '{}'; correct the key or the bucket's policy",
                           origin, call.permission, call.key);
    return "check storage.s3.endpoint.url and storage.s3.path.style.access.enabled";
}

}  // namespace

std::string error_code_in(const Response& response) {
    return word_in(response, "Code");
}

std::string status_text(const Response& response) {
    const std::string code = error_code_in(response);
    return fmt::format("status {}{}{}", response.status, code.empty() ? "" : ", ", code);
}

std::string amazon_endpoint(std::string_view service, std::string_view region) {
    return fmt::format("https://{}.{}.amazonaws.com{}", service, region, region.starts_with("cn-") ? ".cn" : "");
}

Error explain(const Response& response, const FailedCall& call) {
    const std::string code = error_code_in(response);
    if (code == "NoSuchKey") return {Errc::not_found, fmt::format("there is no object '{}'", call.key)};
    const bool may_pass = response.status >= 500 || response.status == 408 || response.status == 429 ||
                          response.is_success() || code == "RequestTimeout" || code == "BadDigest" ||
                          code == "IncompleteBody" || code == "XAmzContentSHA256Mismatch";
    if (may_pass) return {Errc::io, fmt::format("it responds with {}; try again later", status_text(response))};
    return {Errc::invalid, fmt::format("{} ({})", explain_rejection(response, code, call), status_text(response))};
}

}  // namespace moldau::objects
