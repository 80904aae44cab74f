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

std::string message_in(const Response& response) {
    return parse_xml(response.body).value_or(XmlElement()).find("Message");
}

bool concerns_kms(const std::string& code, const std::string& message) {
    // S3 reports a missing right of KMS as its own AccessDenied.
    return code.starts_with("KMS.") || message.contains("kms:Decrypt") || message.contains("kms:GenerateDataKey") ||
           message.contains("KMS");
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
    const S3SettingNames& names = call.settings.names;
    if (code == "NoSuchBucket")
        return fmt::format("there is no bucket '{}'; create it, or correct {}", call.settings.bucket, names.bucket);
    if (!region.empty() && region != call.settings.region)
        return fmt::format("the bucket is in region {}, not in {}; correct {}", region, call.settings.region,
                           names.region);
    if (code == "RequestTimeTooSkewed" || std::abs(skew) > max_skew_s)
        return fmt::format("the clocks of this machine and the store differ{}; synchronise them",
                           skew == 0 ? "" : fmt::format(" by {} s", std::abs(skew)));
    if (code == "AuthorizationHeaderMalformed" || (response.status >= 300 && response.status < 400))
        return fmt::format("the bucket is elsewhere; correct {} or {}", names.region, names.endpoint);
    if (code == "InvalidAccessKeyId") return fmt::format("it does not know the key id from {}; correct it", origin);
    if (code == "SignatureDoesNotMatch")
        return fmt::format("the secret key is wrong for the key id from {}; correct it", origin);
    if (code == "ExpiredToken" || code == "InvalidToken")
        return fmt::format("the session token from {} is wrong or has expired; renew it", origin);
    if (code == "InvalidObjectState" || code == "ObjectNotInActiveTierError")
        return fmt::format(
            "the object '{}' is archived; restore it in the bucket, and remove the rule that archives it", call.source);
    if (code == "InvalidStorageClass") return "it does not offer this class; correct storage.s3.storage.class";
    const std::string message = message_in(response);
    if (concerns_kms(code, message))
        return fmt::format(
            "the KMS key of '{}' cannot be used; enable it, allow kms:GenerateDataKey and kms:Decrypt for the key from "
            "{}, or correct {}",
            call.key, origin, names.kms_key_id);
    if (response.status == 403 && message.contains("explicit deny") && call.permission.contains("PutObject"))
        return fmt::format("a policy denies {} for '{}'; correct it, or set {} if it demands encryption",
                           call.permission, call.key, names.encryption);
    if (response.status == 401 || response.status == 403)
        return fmt::format("the key from {} is wrong, or lacks {} for '{}'; correct the key or the bucket's policy",
                           origin, call.permission, call.key);
    if (message.contains("ncryption")) return fmt::format("it rejects the encryption; correct {}", names.encryption);
    return fmt::format("check {} and {}", names.endpoint, names.path_style);
}

}  // namespace

std::string error_code_in(const Response& response) {
    return word_in(response, "Code");
}

std::string status_text(const Response& response, std::initializer_list<std::string_view> secrets) {
    const std::string code = error_code_in(response);
    const std::string message = without_secrets(message_in(response), secrets);
    return fmt::format("status {}{}{}{}{}", response.status, code.empty() ? "" : ", ", code,
                       message.empty() ? "" : ": ", message);
}

std::string amazon_endpoint(std::string_view service, std::string_view region) {
    return fmt::format("https://{}.{}.amazonaws.com{}", service, region, region.starts_with("cn-") ? ".cn" : "");
}

bool is_throttling(const Response& response) {
    const std::string code = error_code_in(response);
    return response.status == 429 || code == "SlowDown" || code.ends_with("ThrottlingException");
}

Error explain(const Response& response, const FailedCall& call) {
    const std::string code = error_code_in(response);
    if (code == "NoSuchKey") return {Errc::not_found, fmt::format("there is no object '{}'", call.source)};
    const Credentials& keys = call.credentials;
    const std::string status = status_text(response, {keys.access_key_id, keys.secret_access_key, keys.session_token});
    if (is_throttling(response)) return {Errc::io, fmt::format("it asks for fewer requests ({})", status)};
    const bool may_pass = response.status >= 500 || response.status == 408 || response.is_success() ||
                          code == "RequestTimeout" || code == "BadDigest" || code == "IncompleteBody" ||
                          code == "XAmzContentSHA256Mismatch";
    if (may_pass) return {Errc::io, fmt::format("it fails for now; try again later ({})", status)};
    return {Errc::invalid, fmt::format("{} ({})", explain_rejection(response, code, call), status)};
}

}  // namespace moldau::objects
