#pragma once
// The arguments of an API request: its query, or the JSON object in its body. A getter that meets a missing or wrong
// argument returns a default and remembers the first mistake, which check() reports. Pure.

#include <cstdint>
#include <limits>
#include <memory>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include <moldau/client/failure.h>
#include <moldau/http/message.h>

namespace boost::json {
class value;
}  // namespace boost::json

namespace moldau::console {

class Input {
 public:
    static constexpr std::int64_t max_int32 = std::numeric_limits<std::int32_t>::max();
    static constexpr std::int64_t max_int64 = std::numeric_limits<std::int64_t>::max();

    static Input of_query(const http::Fields& query);
    static Input of_json(std::string_view body);
    static Input of_mistake(std::string mistake);

    /// Returns `nullopt` for an absent argument or null. The default limit is that of a string in Kafka's requests.
    std::optional<std::string> optional_text(std::string_view name, std::size_t max_bytes = protocol::max_text_bytes);
    /// Rejects an empty text.
    std::string text(std::string_view name);
    /// Returns the index of the argument among `choices`; 0 if it is absent.
    std::size_t choice(std::string_view name, std::initializer_list<std::string_view> choices);

    /// Also accepts digits in a string, because JavaScript's numbers have only 53 bits.
    std::optional<std::int64_t> optional_integer(std::string_view name, std::int64_t min, std::int64_t max);
    std::int64_t integer(std::string_view name, std::int64_t min, std::int64_t max);
    /// Returns a partition's index or a node's id.
    std::int32_t index(std::string_view name) { return static_cast<std::int32_t>(integer(name, 0, max_int32)); }
    bool flag(std::string_view name);

    /// An absent list is empty, and so is an absent object.
    std::vector<std::int32_t> indexes(std::string_view name);
    std::vector<Input> objects(std::string_view name);
    Input object(std::string_view name);

    /// Also reports the mistakes of the inputs that object() and objects() have returned.
    client::Outcome<> check() const;

 private:
    struct Document;
    Input(std::shared_ptr<Document> document, const boost::json::value* value)
        : document_(std::move(document)), value_(value) {}

    const boost::json::value* find(std::string_view name) const;
    void reject(std::string_view name, std::string_view expectation);

    std::shared_ptr<Document> document_;
    const boost::json::value* value_;  // may be null
};

}  // namespace moldau::console
