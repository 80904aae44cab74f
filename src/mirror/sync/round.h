#pragma once
// One round of a mirror: as a client of both clusters it brings topics, settings, group offsets and ACLs up to date.
// Every step may be repeated. An error is never taken for an empty list. On the first shard.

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

/// What the source's groups had committed in the last round.
struct GroupMemory {
    client::PartitionOffsets offsets;
    bool is_settled = false;  ///< these offsets need no more work
};

struct Round {
    std::string mirror;
    metadata::MirrorSettings settings;
    Selection selection;
    std::shared_ptr<const metadata::Image> image;
    client::Session& source;  ///< with the metadata of all topics
    client::Session& local;
    bool is_full = false;     ///< it also compares settings and ACLs
    bool is_awaited = false;  ///< a command waits for it, and may promote next

    client::MirrorOverview overview{};  ///< of this cluster
    std::vector<client::RoundProblem> problems{};
    std::vector<std::string> active_groups{};  ///< at the source, with offsets in the mirror's topics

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
runtime::Task<Outcome<>> synchronize_offsets(Round& round, LocalGroups& local,
                                             std::map<std::string, GroupMemory>& memory);
runtime::Task<Outcome<>> synchronize_acls(Round& round);

}  // namespace moldau::mirror
