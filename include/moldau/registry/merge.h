#pragma once
// Brings the schemas of an earlier state of `_schemas` back into the present one, each under its id. Pure.

#include <cstdint>
#include <functional>
#include <optional>
#include <span>
#include <string>
#include <string_view>
#include <vector>

namespace moldau::registry {

/// A record of `_schemas`.
struct TopicRecord {
    std::string key;
    std::optional<std::string> value;  ///< `nullopt`: a tombstone
    bool operator==(const TopicRecord&) const = default;
};

struct MergedId {
    enum class Fate : std::uint8_t {
        present,
        added,
        taken,  ///< the id, or a version that it refers to, now stands for another schema
    };
    std::int32_t id = 0;
    std::vector<std::string> subjects{};  ///< with their context
    Fate fate = Fate::present;
    std::string guid{};
};

struct Merge {
    std::vector<TopicRecord> records{};           ///< to append
    std::vector<MergedId> ids{};                  ///< those of the wanted subjects, and those that they refer to
    std::vector<std::int32_t> other_taken_ids{};  ///< with `guards_all_ids`: those of any subject, ascending
};

struct MergeRule {
    std::function<bool(std::string_view subject)> wants;
    /// If the present records are all among the earlier ones, the others are copied as they are, whatever `wants` says.
    bool may_copy_all = false;
    /// Records may carry the id of any subject. So all earlier ids are reserved, and the taken ones are reported.
    bool guards_all_ids = false;
};

/// Both lists have the last record of each key, in their order. Changes no present version. One whose number is taken
/// returns as a deleted version after the subject's last, so that its id can be looked up.
Merge merge_schemas(std::span<const TopicRecord> present, std::span<const TopicRecord> earlier, const MergeRule& rule);

/// Returns the topic of a subject that ends in -key or -value. Any topic may use another subject.
std::optional<std::string_view> sole_topic_of(std::string_view subject);

/// Returns whether the records of `topic` may carry the id.
bool may_carry(std::string_view topic, const MergedId& id);
/// Says why a taken id was not added.
std::string describe_collision(const MergedId& id);

}  // namespace moldau::registry
