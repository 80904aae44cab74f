#include <algorithm>

#include <fmt/format.h>

#include <moldau/base/number.h>
#include <moldau/tiering/object_names.h>

namespace moldau::tiering {
namespace {

/// Splits "<text>-<id>". Both may hold hyphens, but an id has a fixed length.
std::optional<std::pair<std::string_view, Uuid>> split_id(std::string_view text) {
    constexpr std::size_t id_size = 22;
    if (text.size() <= id_size + 1) return std::nullopt;
    const std::optional<Uuid> id = Uuid::parse(text.substr(text.size() - id_size));
    if (!id) return std::nullopt;
    return std::pair(text.substr(0, text.size() - id_size - 1), *id);
}

}  // namespace

std::string SegmentName::stem() const {
    return fmt::format("{}-{}/{}/{:020}-{}", topic, topic_id, partition.value(), start.value(), id);
}

std::string_view suffix_of(ObjectKind kind) {
    return kind == ObjectKind::log ? ".log" : kind == ObjectKind::indexes ? ".indexes" : ".rsm-manifest";
}

std::optional<ObjectName> parse_object_name(std::string_view key) {
    const auto kind =
        std::ranges::find_if(object_kinds, [key](ObjectKind each) { return key.ends_with(suffix_of(each)); });
    if (kind == object_kinds.end() || std::ranges::count(key, '/') != 2) return std::nullopt;
    key.remove_suffix(suffix_of(*kind).size());
    const std::size_t first = key.find('/');
    const std::size_t last = key.rfind('/');
    const auto topic = split_id(key.substr(0, first));
    const auto partition = parse_number<std::int32_t>(key.substr(first + 1, last - first - 1));
    const auto file = split_id(key.substr(last + 1));
    const auto start = file ? parse_number<std::int64_t>(file->first) : std::nullopt;
    if (!topic || partition < 0 || start < 0) return std::nullopt;
    SegmentName segment{std::string(topic->first), topic->second, PartitionIndex(*partition), Offset(*start),
                        file->second};
    if (segment.stem() != key) return std::nullopt;
    return ObjectName{std::move(segment), *kind};
}

}  // namespace moldau::tiering
