#pragma once
// How a broker reports certificates that expire soon to `cluster health`. Kafka's protocol has no request for that, so
// DescribeConfigs of the broker carries them, if the request names the key below. Apache Kafka ignores unknown keys.

#include <optional>
#include <string>
#include <string_view>

#include <fmt/format.h>

#include <moldau/base/ids.h>
#include <moldau/base/number.h>

namespace moldau::security {

/// The response has one entry of this name for each listener.
inline constexpr std::string_view expiring_certificates_key = "moldau.expiring.certificates";

struct ExpiringCertificate {
    std::string listener;
    std::string subject;
    Timestamp expires_at;

    /// Returns the value of an entry: the time in milliseconds, the listener and the subject, with blanks between.
    std::string to_text() const { return fmt::format("{} {} {}", expires_at.value(), listener, subject); }

    static std::optional<ExpiringCertificate> parse(std::string_view text) {
        const std::size_t first = text.find(' ');
        const std::size_t second = text.find(' ', first + 1);
        const auto time_ms = parse_number<std::int64_t>(text.substr(0, first));
        if (!time_ms || second == std::string_view::npos) return std::nullopt;
        return ExpiringCertificate{std::string(text.substr(first + 1, second - first - 1)),
                                   std::string(text.substr(second + 1)), Timestamp(*time_ms)};
    }
};

}  // namespace moldau::security
