#pragma once
// What the tests of the three formats share.

#include <stdexcept>

#include <fmt/ranges.h>
#include <gtest/gtest.h>

#include <moldau/schema/schema.h>

namespace moldau::schema {

/// Also checks that the canonical texts are stable.
inline SchemaPtr parsed(Format format, std::string_view text, const std::vector<Reference>& references = {}) {
    const Result<SchemaPtr> schema = parse(format, text, references);
    if (!schema) throw std::runtime_error(fmt::format("{}: {}", text, schema.error().message));
    for (const std::string& canonical : {(*schema)->text(), (*schema)->normalized_text()}) {
        const Result<SchemaPtr> again = parse(format, canonical, references);
        EXPECT_EQ(again ? (*again)->text() : again.error().message, canonical);
    }
    return *schema;
}

template <class T>
std::string error_of(const Result<T>& result) {
    return result ? "no error" : result.error().message;
}

/// Returns "" if the reader can read the writer's data.
inline std::string problems(Format format, std::string_view reader, std::string_view writer,
                            Direction direction = Direction::backward) {
    return fmt::format("{}", fmt::join(can_read(*parsed(format, reader), *parsed(format, writer), direction), "\n"));
}

/// Returns the JSON or the error. `data` has no prefix.
inline std::string decoded(const Schema& schema, std::string_view data) {
    const Result<std::string> json = schema.decode({1, bytes_of(data)});
    return json ? *json : json.error().message;
}

/// Encodes and decodes. Returns the JSON or the error.
inline std::string round_trip(const Schema& schema, std::string_view json, std::string_view message = "") {
    const Result<std::string> record = schema.encode(1, json, message);
    return record ? decoded(schema, record->substr(5)) : record.error().message;
}

inline std::string repeated(std::string_view text, std::size_t count) {
    std::string result;
    while (count-- > 0) result += text;
    return result;
}

inline testing::AssertionResult has(const std::string& text, std::string_view part) {
    if (text.contains(part)) return testing::AssertionSuccess();
    return testing::AssertionFailure() << "'" << part << "' is not in: " << text.substr(0, 500);
}

/// A change of a schema. `problem` is a part of the message; empty if the reader can read the writer's data.
struct Change {
    std::string_view writer;
    std::string_view reader;
    std::string_view problem{};
};

inline void expect_verdicts(Format format, const std::function<std::string(std::string_view)>& complete,
                            std::initializer_list<Change> changes) {
    for (const Change& change : changes) {
        const std::string found = problems(format, complete(change.reader), complete(change.writer));
        EXPECT_TRUE(change.problem.empty() ? found.empty() : found.contains(change.problem))
            << change.writer << " -> " << change.reader << ": " << found;
    }
}

}  // namespace moldau::schema
