#pragma once
// The checks that a topic applies to the schemas of its records (docs/operating/teams.md). Pure.

#include <optional>
#include <string>

#include <moldau/metadata/image.h>

namespace moldau::metadata {

enum class SubjectStrategy : std::uint8_t { topic, record, topic_and_record };

struct RecordChecks {
    std::optional<SubjectStrategy> key{};  ///< `nullopt`: keys are not checked
    std::optional<SubjectStrategy> value{};
    bool checks_contents = false;
    std::string context{};  ///< such as ".name"; empty for the default context

    bool is_on() const { return key || value; }
};

/// Returns an empty text if the key is not set.
std::string_view trimmed_setting(const ConfigMap& settings, std::string_view key);

/// `settings`: the topic's own.
RecordChecks record_checks_of(const ConfigMap& settings);
/// These return the strategy also if the keys or values are not checked.
SubjectStrategy key_strategy_of(const ConfigMap& settings);
SubjectStrategy value_strategy_of(const ConfigMap& settings);

}  // namespace moldau::metadata
