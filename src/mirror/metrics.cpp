#include "metrics.h"

#include <algorithm>

#include <moldau/client/admin/mirrors.h>
#include <moldau/metrics/text_format.h>

namespace moldau::mirror {
namespace {

using Report = protocol::DescribeMirrorsResponse;
constexpr double ms_per_second = 1000;

struct TopicFigures {
    std::string labels;
    std::int64_t lag_records = 0;
    std::int64_t lag_ms = 0;
    std::int64_t stopped = 0;
};

std::vector<TopicFigures> figures_of_topics(const Report& report) {
    std::vector<TopicFigures> all;
    for (const auto& topic : report.topics) {
        TopicFigures figures{metrics::label("mirror", topic.mirror) + "," + metrics::label("topic", topic.name)};
        bool is_copied = false;
        for (const auto& partition : topic.partitions) {
            const auto phase = static_cast<MirrorPhase>(partition.phase);
            is_copied = is_copied || phase != MirrorPhase::idle;
            figures.lag_records += std::max<std::int64_t>(partition.source_end - partition.high_watermark, 0);
            figures.lag_ms = std::max(figures.lag_ms, partition.lag_ms);
            figures.stopped += phase == MirrorPhase::diverged || phase == MirrorPhase::stopped ? 1 : 0;
        }
        if (is_copied) all.push_back(std::move(figures));
    }
    return all;
}

}  // namespace

std::string mirror_metrics(const Report& report, const TrafficByMirror& traffic) {
    using enum metrics::Type;
    std::string out;
    const std::vector<TopicFigures> topics = figures_of_topics(report);
    const auto by_topic = [&](std::string_view name, std::string_view help, auto value_of) {
        metrics::write_header(out, name, gauge, help);
        for (const TopicFigures& each : topics) metrics::write_sample(out, name, each.labels, value_of(each));
    };
    by_topic("moldau_mirror_lag_records",
             "Offsets that the source has committed and this broker's mirrored partitions have not.",
             [](const TopicFigures& each) { return each.lag_records; });
    by_topic("moldau_mirror_lag_seconds", "How far this broker's mirrored partitions lag behind the source, in time.",
             [](const TopicFigures& each) { return static_cast<double>(each.lag_ms) / ms_per_second; });
    by_topic("moldau_mirror_stopped_partitions",
             "Mirrored partitions that have diverged, or stopped for another reason.",
             [](const TopicFigures& each) { return each.stopped; });

    const auto by_mirror = [&](std::string_view name, std::string_view help, auto counter_of) {
        metrics::write_header(out, name, counter, help);
        for (const auto& [mirror, each] : traffic)
            metrics::write_sample(out, name, metrics::label("mirror", mirror), ((*each).*counter_of).load());
    };
    by_mirror("moldau_mirror_bytes_total", "Bytes of records that were fetched from the source.",
              &MirrorTraffic::bytes);
    by_mirror("moldau_mirror_skipped_offsets_total", "Offsets that the source deleted before they were copied.",
              &MirrorTraffic::skipped_offsets);

    const auto by_round = [&](std::string_view name, std::string_view help, auto value_of) {
        metrics::write_header(out, name, gauge, help);
        for (const auto& each : report.mirrors)
            if (each.round_age_ms >= 0)
                metrics::write_sample(out, name, metrics::label("mirror", each.name), value_of(each));
    };
    by_round("moldau_mirror_sync_age_seconds", "Time since topics and group offsets were last synchronised.",
             [](const Report::MirrorReport& each) { return static_cast<double>(each.round_age_ms) / ms_per_second; });
    by_round("moldau_mirror_sync_problems", "Topics, groups and ACLs that the last round could not synchronise.",
             [](const Report::MirrorReport& each) {
                 return std::ranges::count_if(each.problems, [](const auto& problem) {
                     return client::RoundProblem{problem.kind.str(), {}, {}}.needs_operator();
                 });
             });
    return out;
}

}  // namespace moldau::mirror
