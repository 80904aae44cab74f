#pragma once
// The remote segments that the records of `__remote_log_metadata` describe (docs/formats/remote-segments.md). Pure.
//
//   state          may become
//   (unknown)      copy_started
//   copy_started   copy_finished, delete_started
//   copy_finished  delete_started
//   delete_started delete_finished, which forgets the segment
//
// Any other record is ignored, as in Apache Kafka: a former leader may write late.

#include <cstdint>
#include <map>
#include <optional>
#include <set>
#include <string>

#include <moldau/base/bytes.h>
#include <moldau/base/result.h>
#include <moldau/tiering/object_names.h>

namespace moldau::tiering {

inline constexpr std::string_view remote_metadata_topic = "__remote_log_metadata";

enum class SegmentState : std::int8_t { copy_started, copy_finished, delete_started, delete_finished };

struct RemoteSegment {
    SegmentName name;
    SegmentState state = SegmentState::copy_started;
    std::uint64_t size_bytes = 0;
    // The plugin may record where it has put the objects, so that its settings can change.
    std::optional<std::string> recorded_prefix{};
    std::optional<std::string> recorded_stem{};

    /// `prefix`: the one of the settings.
    std::string key_of(ObjectKind kind, const std::string& prefix) const;
};

class Catalogue {
 public:
    /// Takes the value of the next record. The order matters only within a partition of the topic. Errors: corrupt;
    /// unsupported for a type or version that Kafka 4.4 does not have. Nothing changes then.
    Result<> replay(ByteView value);

    /// By the segments' ids.
    const std::map<Uuid, RemoteSegment>& segments() const { return segments_; }
    /// Returns whether a segment of the topic has ever been recorded.
    bool knows_topic(TopicId id) const { return topics_.contains(id); }

 private:
    Result<> add(RemoteSegment segment, std::optional<ByteView> custom_metadata);
    Result<> change(Uuid id, SegmentState state, std::optional<ByteView> custom_metadata);

    std::map<Uuid, RemoteSegment> segments_;
    std::set<TopicId> topics_;
};

}  // namespace moldau::tiering
