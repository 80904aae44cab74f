#pragma once
// The decisions of a round about settings, group offsets and attached topics. Pure.

#include <compare>
#include <functional>
#include <map>
#include <optional>
#include <string>

#include <moldau/metadata/mirrors.h>

#include "core/comparison.h"
#include "core/patterns.h"
#include "core/retention.h"

namespace moldau::mirror {

struct SourceSetting {
    std::string value;
    bool is_override = false;  ///< set for the topic itself
};
using SourceSettings = std::map<std::string, SourceSetting>;
/// By key; `nullopt` removes the setting.
using SettingChanges = std::map<std::string, std::optional<std::string>>;

/// Returns the changes that give a copy with the settings `own` those of its source. A value that Moldau rejects is
/// left out.
SettingChanges changes_of_settings(const SourceSettings& source, const metadata::ConfigMap& own,
                                   const Selection& selection);

/// Returns the value that a topic without the setting has in this cluster.
using Defaults = std::function<std::optional<std::string>(std::string_view key)>;
/// Returns the settings that a topic is to inherit again after its promotion: those that it inherited before its
/// attachment, while the source has the same value. `defaults`: null except at the attachment.
std::vector<std::string> inherited_settings(std::vector<std::string> before, const SettingChanges& changes,
                                            const metadata::ConfigMap& own, const Defaults& defaults);

Retention retention_in(const SourceSettings& settings);

/// Returns the mirror's keys among the source's settings. Only Moldau has any.
metadata::MirrorTopic mirror_topic_in(const SourceSettings& source);

/// One side of an attachment.
struct TopicHistory {
    TopicId id;
    metadata::MirrorTopic mirror;
    LeaderEpoch last_epoch;  ///< the highest leader epoch of its partitions
};

/// Returns why the logs of an attached topic and its source cannot be compared; an empty text if they can.
std::string obstacle_to_attachment(const TopicHistory& own, const TopicHistory& source);

struct GroupOffsets {
    Offset source;
    std::optional<Offset> source_before;  ///< in the last round
    std::optional<Offset> own;
};

/// Returns the offset to commit here, if any. `committed`: the copy's log start and high watermark. An offset moves
/// back only if the source's has moved, because otherwise the group may already read here.
std::optional<Offset> offset_to_commit(const GroupOffsets& offsets, LogRange committed);

/// Compares a group's offset here with the source's. Less: the group would repeat records after a promotion. Greater:
/// it would skip some. `own`: no_offset if it has none.
std::weak_ordering compare_group_offset(Offset own, Offset source, LogRange committed);

}  // namespace moldau::mirror
