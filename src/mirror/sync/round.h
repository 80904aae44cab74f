#pragma once
// One round of a mirror: as a client of both clusters it brings topics, settings, group offsets and ACLs up to date.
// Every step may be repeated. An error is never taken for an empty list. On the first shard.

#include <algorithm>
#include <map>
#include <memory>
#include <set>
#include <string>
#include <vector>

#include <moldau/client/admin/mirrors.h>
#include <moldau/client/group_client.h>

#include "core/round_plan.h"
#include "source.h"

namespace moldau::mirror {

/// The offsets that a group had committed at the source in the last round.
struct GroupMemory {
    client::PartitionOffsets offsets;
    bool is_settled = false;  ///< these offsets need no more work
};

struct OffsetMemory {
    std::map<std::string, GroupMemory> groups;
    std::set<std::string> attached_topics;  ///< their offsets here date from the time when they were writable

    void on_attachment(const std::string& topic);
};

struct Round {
    std::string mirror;
    metadata::MirrorSettings settings;
    Selection selection;
    std::shared_ptr<const metadata::Image> image;
    client::Session& source;  ///< with the metadata of all topics
    client::Session& local;
    bool is_full = false;      ///< it also compares settings and ACLs
    bool is_awaited = false;   ///< a command waits for it, and may promote next
    bool is_defining = false;  ///< 'mirror create' or 'mirror alter' waits for it

    std::vector<std::string> attached_topics{};
    client::MirrorOverview overview{};  ///< of this cluster
    std::vector<client::RoundProblem> problems{};
    std::vector<std::string> active_groups{};  ///< at the source, with offsets in the mirror's topics

    bool has_topic_in(bool (*is_state)(metadata::MirrorState)) const {
        return std::ranges::any_of(overview.topics, [&](const auto& each) {
            return each.second.mirror == mirror && is_state(each.second.state);
        });
    }
    /// Returns whether this cluster has taken over some topics, or was their source.
    bool has_own_topic() const {
        return has_topic_in([](metadata::MirrorState state) { return !is_copy(state); });
    }
    void report(std::string_view kind, std::string subject, std::string message) {
        problems.push_back({std::string(kind), std::move(subject), std::move(message)});
    }
};

/// The clients of this cluster's groups, which remember the coordinators from round to round.
struct LocalGroups {
    explicit LocalGroups(client::Session& session)
        : groups(session, [](const std::string&) {}),
          coordinators(session, client::CoordinatorKind::group, [](const std::string&) {}) {}
    client::GroupClient groups;
    client::Coordinators coordinators;
};

/// Returns the settings of the source's topics, or why one has none.
runtime::Task<Outcome<std::map<std::string, Outcome<SourceSettings>>>> ask_settings(client::Session& source,
                                                                                    std::vector<std::string> topics);

runtime::Task<Outcome<>> synchronize_topics(Round& round);
runtime::Task<Outcome<>> synchronize_offsets(Round& round, LocalGroups& local, OffsetMemory& memory);
runtime::Task<Outcome<>> synchronize_acls(Round& round);

}  // namespace moldau::mirror
