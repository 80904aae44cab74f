#include "groups/offset_json.h"

#include <algorithm>
#include <limits>

#include <boost/json/serialize.hpp>
#include <fmt/format.h>

#include <moldau/base/json_reader.h>
#include <moldau/protocol/text.h>

namespace moldau::cli {

namespace {

namespace json = boost::json;

std::string shown_json(const json::value* value) {
    return value == nullptr ? "missing" : json::serialize(*value);
}

Result<std::int64_t> number_of(const json::object& entry, std::string_view name) {
    const json::value* const value = entry.if_contains(name);
    if (value != nullptr && value->is_int64()) return value->get_int64();
    return fail(Errc::invalid, fmt::format("{} must be a whole number, but it is {}", name, shown_json(value)));
}

Result<> add_entry(const json::value& value, PartitionOffsets& offsets) {
    const json::object* const entry = value.if_object();
    if (entry == nullptr)
        return fail(Errc::invalid,
                    fmt::format("{} is not an object with topic, partition and offset", json::serialize(value)));
    const json::value* const topic = entry->if_contains("topic");
    if (topic == nullptr || !topic->is_string() || topic->get_string().empty() ||
        topic->get_string().size() > protocol::max_text_bytes)
        return fail(Errc::invalid, fmt::format("topic must be the name of a topic, but it is {}", shown_json(topic)));
    MOLDAU_TRY(index, number_of(*entry, "partition"));
    MOLDAU_TRY(offset, number_of(*entry, "offset"));
    if (index < 0 || index > std::numeric_limits<std::int32_t>::max())
        return fail(Errc::invalid, fmt::format("there is no partition {}", index));
    const TopicPartition partition{std::string(topic->get_string()), static_cast<std::int32_t>(index)};
    if (!offsets.emplace(partition, offset).second)
        return fail(Errc::invalid, fmt::format("{} is listed twice", to_text(partition)));
    return {};
}

}  // namespace

Result<PartitionOffsets> parse_offset_json(std::string_view text) {
    MOLDAU_TRY(document, parse_json(text));
    const json::object* const root = document.if_object();
    const json::value* const version = root == nullptr ? nullptr : root->if_contains("version");
    if (version != nullptr && *version != 1)
        return fail(Errc::invalid, fmt::format("version must be 1, but it is {}", shown_json(version)));
    const json::value* const partitions = root == nullptr ? nullptr : root->if_contains("partitions");
    if (partitions == nullptr || !partitions->is_array())
        return fail(Errc::invalid, fmt::format("partitions must be a list, but it is {}", shown_json(partitions)));
    PartitionOffsets offsets;
    std::size_t number = 0;
    for (const json::value& entry : partitions->get_array()) {
        ++number;
        if (Result<> added = add_entry(entry, offsets); !added)
            return std::unexpected(std::move(added).error().within(fmt::format("entry {} of partitions", number)));
    }
    return offsets;
}

}  // namespace moldau::cli
