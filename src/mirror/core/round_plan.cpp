#include "round_plan.h"

#include <algorithm>

#include <moldau/config/config_def.h>
#include <moldau/config/effective_settings.h>

namespace moldau::mirror {

SettingChanges changes_of_settings(const SourceSettings& source, const metadata::ConfigMap& own,
                                   const Selection& selection) {
    SettingChanges changes;
    // A source that lacks a setting of Moldau's own may be Apache Kafka, and has no say in it.
    const bool is_of_moldau = source.contains("moldau.durability");
    for (const auto& [key, value] : own)
        if (selection.has_setting(key) && (is_of_moldau || !key.starts_with("moldau."))) changes[key] = std::nullopt;
    for (const auto& [key, setting] : source) {
        const bool is_copied = setting.is_override || std::ranges::contains(metadata::effective_topic_keys, key);
        if (!selection.has_setting(key) || !is_copied) continue;
        // Older brokers show a negative retention in hours as a negative number of milliseconds.
        const std::string value = key == "retention.ms" && setting.value.starts_with('-') ? "-1" : setting.value;
        if (!metadata::check_value(*metadata::find_config(metadata::topic_configs(), key), value)) continue;
        const std::string* present = own.find(key);
        if (present != nullptr && *present == value) {
            changes.erase(key);
        } else {
            changes[key] = value;
        }
    }
    return changes;
}

std::vector<std::string> inherited_settings(std::vector<std::string> before, const SettingChanges& changes,
                                            const metadata::ConfigMap& own, const Defaults& defaults) {
    std::erase_if(before, [&](const std::string& key) { return changes.contains(key) || own.find(key) == nullptr; });
    for (const auto& [key, value] : changes)
        if (defaults && own.find(key) == nullptr && value == defaults(key)) before.push_back(key);
    return before;
}

Retention retention_in(const SourceSettings& settings) {
    return Retention::of([&settings](std::string_view key) {
        const auto found = settings.find(std::string(key));
        return found == settings.end() ? std::nullopt : std::optional(found->second.value);
    });
}

metadata::MirrorTopic mirror_topic_in(const SourceSettings& source) {
    metadata::ConfigMap settings;
    for (const auto& [key, setting] : source)
        if (metadata::is_mirror_key(key)) settings.set(key, setting.value);
    return metadata::mirror_topic_of(settings);
}

std::string obstacle_to_attachment(const TopicHistory& own, const TopicHistory& source) {
    if (own.mirror.source_id != source.id && source.mirror.source_id != own.id)
        return "this topic and the source's topic are not mirrored from each other";
    const LeaderEpoch own_first = own.mirror.first_own_epoch.value_or(LeaderEpoch(0));
    const LeaderEpoch source_first = source.mirror.first_own_epoch.value_or(LeaderEpoch(0));
    if (own_first <= source.last_epoch && source_first <= own.last_epoch)
        return "both clusters have used the same leader epochs, so the origin of their records is unknown";
    return {};
}

std::optional<Offset> offset_to_commit(const GroupOffsets& offsets, LogRange committed) {
    if (committed.end < committed.start) return std::nullopt;  // the followers have yet to restart their logs
    const Offset wanted = std::clamp(offsets.source, committed.start, committed.end);
    const bool has_moved = offsets.source_before && offsets.source != *offsets.source_before;
    if (!offsets.own || wanted > *offsets.own || (has_moved && wanted < *offsets.own)) return wanted;
    return std::nullopt;
}

std::weak_ordering compare_group_offset(Offset own, Offset source, LogRange committed) {
    const std::optional<Offset> wanted = offset_to_commit({source, std::nullopt, std::nullopt}, committed);
    if (!wanted) return std::weak_ordering::equivalent;
    if (own < *wanted) return std::weak_ordering::less;
    return own > std::max(*wanted, source) ? std::weak_ordering::greater : std::weak_ordering::equivalent;
}

}  // namespace moldau::mirror
