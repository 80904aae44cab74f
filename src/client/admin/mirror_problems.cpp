#include <algorithm>

#include <moldau/base/plural.h>
#include <moldau/client/admin/mirror_problems.h>

namespace moldau::client {
namespace {

constexpr std::int64_t max_healthy_mirror_lag_ms = 60'000;

/// The partitions of one mirror that share a kind of problem, with the reason of the first.
struct TroubledCopies {
    std::vector<TopicPartition> partitions;
    std::string reason;

    void add(TopicPartition name, const std::string& problem) {
        if (reason.empty()) reason = problem;
        partitions.push_back(std::move(name));
    }
};

void add_copy_problems(const MirrorOverview& overview, const std::string& mirror, std::vector<Problem>& problems) {
    TroubledCopies diverged;
    TroubledCopies stopped;
    TroubledCopies lagging;
    for (const auto& [name, topic] : overview.topics) {
        for (std::int32_t index = 0; topic.mirror == mirror && std::cmp_less(index, topic.partitions.size()); ++index) {
            const MirrorPartition* partition = topic.find(index);
            if (partition == nullptr) continue;
            if (partition->needs_operator()) {
                (partition->phase == protocol::MirrorPhase::diverged ? diverged : stopped)
                    .add({name, index}, partition->problem);
            } else if (partition->lag_ms > max_healthy_mirror_lag_ms) {
                lagging.add({name, index}, partition->problem);
            }
        }
    }
    const auto report = [&](const TroubledCopies& copies, std::string_view kind, std::string_view what,
                            std::string remedy) {
        if (copies.partitions.empty()) return;
        problems.push_back({.kind = kind,
                            .message = fmt::format("Partitions of mirror '{}' {}{}{}.", mirror, what,
                                                   copies.reason.empty() ? "" : ": ", copies.reason),
                            .remedy = std::move(remedy),
                            .partitions = copies.partitions});
    };
    report(diverged, "mirror-diverged", "have diverged",
           fmt::format("'moldau mirror restore {}' shows the records that it would save in files and remove from "
                       "the topics.",
                       mirror));
    report(stopped, "mirror-stopped", "have stopped",
           "They keep their records, and continue once the cause is removed. If you cannot remove it, fail over, or "
           "delete the topics here.");
    report(lagging, "mirror-lag", "are more than a minute behind the source",
           fmt::format("They catch up by themselves. If the source is lost, run 'moldau mirror failover {}'.", mirror));
}

std::string remedy_for_rounds(const MirrorOverview& overview, const std::string& mirror) {
    const bool has_copy = std::ranges::any_of(overview.topics, [&mirror](const auto& each) {
        return each.second.mirror == mirror && is_copy(each.second.state);
    });
    return fmt::format(
        "'moldau mirror describe {0}' lists the problems. {1}, keep the mirror so that you can fail back later "
        "(docs/operating/mirroring.md). If you have left the source for good, run 'moldau mirror delete {0}'.",
        mirror,
        has_copy ? fmt::format("If the source is lost, run 'moldau mirror failover {}'. After a failover", mirror)
                 : "This cluster has no read-only topic of the mirror. After a failover");
}

}  // namespace

std::vector<Problem> find_mirror_problems(const MirrorOverview& overview) {
    std::vector<Problem> problems;
    for (const auto& [name, mirror] : overview.mirrors) {
        add_copy_problems(overview, name, problems);
        const auto count = std::ranges::count_if(mirror.problems, &RoundProblem::needs_operator);
        if (count > 0)
            problems.push_back(
                {.kind = "mirror-sync",
                 .message = fmt::format("Mirror '{}': {}{}.", name,
                                        std::ranges::find_if(mirror.problems, &RoundProblem::needs_operator)->to_text(),
                                        count > 1 ? fmt::format("; {}", counted(count - 1, "more problem")) : ""),
                 .remedy = remedy_for_rounds(overview, name)});
        const auto is_frozen = [&name](const auto& each) {
            return each.second.mirror == name && each.second.state == metadata::MirrorState::frozen;
        };
        if (const auto frozen = std::ranges::find_if(overview.topics, is_frozen); frozen != overview.topics.end())
            problems.push_back(
                {.kind = "mirror-frozen",
                 .message = fmt::format(
                     "'moldau mirror switch' has frozen {}, such as '{}'. Nobody can write to a frozen topic.",
                     counted(std::ranges::count_if(overview.topics, is_frozen), "topic"), frozen->first),
                 .remedy = "Repeat 'moldau mirror switch' on the other cluster, or cancel it with --cancel. If that "
                           "cluster is lost, run 'moldau mirror failover' here."});
    }
    return problems;
}

}  // namespace moldau::client
