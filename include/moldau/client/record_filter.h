#pragma once
// Selects records by a text, a regular expression or comparisons of fields. It runs no scripts, and its time is linear
// in the size of a record. Pure.

#include <memory>
#include <optional>
#include <string_view>

#include <moldau/base/result.h>
#include <moldau/client/namespaces.h>
#include <moldau/protocol/record.h>

namespace moldau::client {

/// A record after decoding. Borrows.
struct RecordText {
    std::optional<std::string_view> key{};
    std::optional<std::string_view> value{};
    protocol::HeaderIterator headers{};
    std::int64_t timestamp_ms = -1;
};

enum class FilterKind : std::uint8_t {
    text,    ///< occurs in the key, the value or a header, in any case
    regex,   ///< the same for an expression of RE2
    fields,  ///< `value.total >= 10 and header.origin = web`
};

class RecordFilter {
 public:
    virtual ~RecordFilter() = default;
    virtual bool matches(const RecordText& record) const = 0;
    /// Returns whether it looks at fields of the key or the value, which only JSON has.
    virtual bool reads_fields_of_key() const { return false; }
    virtual bool reads_fields_of_value() const { return false; }
};

inline constexpr std::size_t max_filter_bytes = 2000;

/// Reads a time as milliseconds since 1970.
using TimeParser = Result<std::int64_t> (*)(std::string_view text);

/// Returns null for an empty text, which selects all records. Errc::invalid says what is wrong. Without `parse_time`, a
/// timestamp is compared only with a number of milliseconds.
Result<std::unique_ptr<RecordFilter>> parse_filter(FilterKind kind, std::string_view text,
                                                   TimeParser parse_time = nullptr);

}  // namespace moldau::client
