// mirror list and mirror describe.

#include <algorithm>

#include <moldau/base/json.h>

#include "../output/table.h"
#include "commands.h"

namespace moldau::cli {
namespace {

struct MirrorSummary {
    std::map<std::string_view, std::int64_t> topics_by_state;
    std::optional<std::int64_t> lag_records = 0;  ///< absent if that of a copy is unknown
    std::optional<std::int64_t> lag_ms;
    std::int64_t problems = 0;
};

MirrorSummary summary_of(const MirrorOverview& overview, const std::string& mirror) {
    MirrorSummary summary;
    summary.problems = std::ranges::count_if(overview.mirrors.at(mirror).problems, &RoundProblem::needs_operator);
    for (const auto& [name, topic] : overview.topics) {
        if (topic.mirror != mirror) continue;
        ++summary.topics_by_state[name_of(topic.state)];
        const std::optional<std::int64_t> lag = is_copy(topic.state) ? topic.lag_records() : 0;
        summary.lag_records = lag && summary.lag_records ? std::optional(*summary.lag_records + *lag) : std::nullopt;
        summary.lag_ms = std::max(summary.lag_ms, topic.lag_ms());
        summary.problems +=
            std::ranges::count_if(topic.partitions, [](const auto& each) { return each && each->needs_operator(); });
    }
    return summary;
}

std::vector<RoundProblem> problems_that(const MirrorInfo& mirror, bool (RoundProblem::*is_wanted)() const) {
    std::vector<RoundProblem> problems;
    std::ranges::copy_if(mirror.problems, std::back_inserter(problems), is_wanted);
    return problems;
}

std::string source_of(const MirrorInfo& mirror) {
    const auto servers = mirror.settings.find("bootstrap.servers");
    return servers == mirror.settings.end() ? "(in the brokers' files)" : servers->second;
}

std::optional<std::int64_t> known_offset(Offset offset) {
    return offset == no_offset ? std::nullopt : std::optional(offset.value());
}

void add_partition_json(Json& json, const MirrorPartition& partition) {
    json.field("leader", partition.leader.value())
        .field("phase", name_of(partition.phase))
        .field("log_start", partition.log_start.value())
        .field("high_watermark", partition.high_watermark.value())
        .field("source_end", known_offset(partition.source_end))
        .field("lag_records", partition.lag_records())
        .field("lag_ms", partition.lag_ms < 0 ? std::nullopt : std::optional(partition.lag_ms))
        .field("open_transactions", partition.open_transactions)
        .field("problem", partition.problem);
}

std::string mirror_json(const std::string& name, const MirrorOverview& overview,
                        const std::vector<std::string>& topics) {
    const MirrorInfo& mirror = overview.mirrors.at(name);
    Json json;
    json.begin_object().field("name", name).key("settings").begin_object();
    for (const auto& [key, value] : mirror.settings) json.field(key, value);
    json.end_object().field("sync_age_ms", mirror.round_age_ms);
    add_differences(json, "problems", problems_that(mirror, &RoundProblem::needs_operator));
    add_differences(json, "warnings", problems_that(mirror, &RoundProblem::is_warning));
    json.key("topics").begin_array();
    for (const std::string& topic_name : topics) {
        const MirroredTopic& topic = overview.topics.at(topic_name);
        json.begin_object().field("name", topic_name).field("state", name_of(topic.state));
        json.field("lag_records", topic.lag_records()).field("lag_ms", topic.lag_ms()).key("partitions").begin_array();
        for (std::int32_t index = 0; std::cmp_less(index, topic.partitions.size()); ++index) {
            json.begin_object().field("partition", index);
            if (const MirrorPartition* partition = topic.find(index)) {
                add_partition_json(json, *partition);
            } else {
                json.field("phase", "unknown");
            }
            json.end_object();
        }
        json.end_array().end_object();
    }
    return json.end_array().end_object().take() + "\n";
}

/// Without `shows_all`, only partitions with a problem.
std::string partitions_table(const MirrorOverview& overview, const std::vector<std::string>& topics, bool shows_all) {
    Table table({{"TOPIC"},
                 {"PARTITION", Align::right},
                 {"PHASE"},
                 {"END", Align::right},
                 {"SOURCE END", Align::right},
                 {"PROBLEM"}});
    for (const std::string& name : topics) {
        const MirroredTopic& topic = overview.topics.at(name);
        for (std::int32_t index = 0; std::cmp_less(index, topic.partitions.size()); ++index) {
            const MirrorPartition* partition = topic.find(index);
            if (partition == nullptr) {
                table.add({name, std::to_string(index), "unknown", "-", "-", "its leader has not responded"});
            } else if (shows_all || !partition->problem.empty()) {
                table.add({name, std::to_string(index), std::string(name_of(partition->phase)),
                           fmt::to_string(partition->high_watermark),
                           partition->source_end == no_offset ? "-" : fmt::to_string(partition->source_end),
                           visible(partition->problem)});
            }
        }
    }
    return table.empty() ? "" : "\n" + table.text();
}

}  // namespace

std::string mirror_lag_text(std::optional<std::int64_t> lag_ms) {
    return lag_ms ? fmt::format("{:.1f} s", static_cast<double>(*lag_ms) / 1000) : "-";
}

std::string lag_records_text(std::optional<std::int64_t> records) {
    return records ? std::to_string(*records) : "-";
}

void add_differences(Json& json, std::string_view key, const std::vector<MirrorDifference>& differences) {
    json.key(key).begin_array();
    for (const auto& [kind, subject, message] : differences)
        json.begin_object().field("kind", kind).field("subject", subject).field("message", message).end_object();
    json.end_array();
}

std::function<void(const std::string&)> waiting_notes(const Context& context) {
    struct Shown {
        std::string reason;
        runtime::TimePoint at;
    };
    const auto last = std::make_shared<Shown>("", context.session.shard().now());
    return [&context, last](const std::string& reason) {
        const runtime::TimePoint now = context.session.shard().now();
        if (now - last->at < std::chrono::seconds(2) || reason == last->reason) return;
        context.note("moldau: waiting: {}", reason);
        *last = {reason, now};
    };
}

void list_mirrors(const Context& context, const MirrorOverview& overview) {
    Table table({{"MIRROR"},
                 {"SOURCE"},
                 {"TOPICS"},
                 {"LAG RECORDS", Align::right},
                 {"LAG", Align::right},
                 {"PROBLEMS", Align::right}});
    Json json;
    json.begin_array();
    for (const auto& [name, mirror] : overview.mirrors) {
        const MirrorSummary summary = summary_of(overview, name);
        json.begin_object().field("name", name).field("source", source_of(mirror)).key("topics").begin_object();
        std::vector<std::string> states;
        for (const auto& [state, count] : summary.topics_by_state) {
            states.push_back(fmt::format("{} {}", count, state));
            json.field(state, count);
        }
        json.end_object().field("lag_records", summary.lag_records).field("lag_ms", summary.lag_ms);
        json.field("problems", summary.problems).end_object();
        table.add(
            {name, visible(source_of(mirror)), states.empty() ? "none" : fmt::format("{}", fmt::join(states, ", ")),
             lag_records_text(summary.lag_records), mirror_lag_text(summary.lag_ms), std::to_string(summary.problems)});
    }
    if (context.json()) return context.print(json.end_array().take() + "\n");
    table.empty() ? context.note("There are no mirrors.") : context.print(table.text());
}

void describe_mirror(const Context& context, const MirrorCommand& asked, const MirrorOverview& overview,
                     const std::vector<std::string>& topics) {
    if (context.json()) return context.print(mirror_json(asked.name, overview, topics));
    const MirrorInfo& mirror = overview.mirrors.at(asked.name);
    std::string text = fmt::format("Mirror:        {}\nSynchronised:  {}\n", asked.name,
                                   mirror.round_age_ms ? mirror_lag_text(mirror.round_age_ms) + " ago" : "unknown");
    for (const auto& [key, value] : mirror.settings) text += visible(fmt::format("  {}={}\n", key, value));
    Table table(
        {{"TOPIC"}, {"STATE"}, {"PARTITIONS", Align::right}, {"LAG RECORDS", Align::right}, {"LAG", Align::right}});
    for (const std::string& name : topics) {
        const MirroredTopic& topic = overview.topics.at(name);
        table.add({name, std::string(name_of(topic.state)), std::to_string(topic.partitions.size()),
                   lag_records_text(topic.lag_records()), mirror_lag_text(topic.lag_ms())});
    }
    text += table.empty() ? "\nIt has no topics.\n" : "\n" + table.text();
    text += partitions_table(overview, topics, asked.shows_partitions);
    std::string_view heading = "\nProblems:\n";
    for (const RoundProblem& problem : mirror.problems)
        if (problem.needs_operator())
            text += fmt::format("{}  {}\n", std::exchange(heading, ""), visible(problem.to_text()));
    for (const RoundProblem& warning : problems_that(mirror, &RoundProblem::is_warning))
        text += fmt::format("\nWarning: {}\n", visible(warning.to_text()));
    context.print(text);
}

}  // namespace moldau::cli
