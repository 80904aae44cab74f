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
};

inline constexpr std::size_t max_filter_bytes = 2000;

/// Returns null for an empty text, which selects all records. Errc::invalid says what is wrong.
Result<std::unique_ptr<RecordFilter>> parse_filter(FilterKind kind, std::string_view text);

}  // namespace moldau::client
