// The plan of mirror attach and rejoin: the settings, offsets and records that change, and the way back.

#include <algorithm>
#include <set>
#include <span>

#include <fmt/ranges.h>

#include "../output/shell_word.h"
#include "../output/table.h"
#include "commands.h"

namespace moldau::cli {
namespace {

using client::AttachmentPreview;

std::string previewed_offset_text(Offset offset) {
    return offset == no_offset ? "none" : fmt::to_string(offset);
}

/// Topics that an earlier run has attached know their diverged records themselves.
void add_diverged_records(const std::vector<std::string>& topics, const MirrorOverview& overview,
                          AttachmentPreview& preview) {
    for (const std::string& name : topics) {
        const auto topic = overview.topics.find(name);
        for (std::int32_t index = 0;
             topic != overview.topics.end() && std::cmp_less(index, topic->second.partitions.size()); ++index)
            if (const MirrorPartition* log = topic->second.find(index);
                log != nullptr && log->phase == protocol::MirrorPhase::diverged)
                preview.own_records[{name, index}] = {log->common_end, log->log_end};
    }
}

void print_changes(const Context& context, const AttachmentPreview& preview, bool removes_records, Json& json) {
    Table table({{"TOPIC"}, {"CHANGE"}, {"FROM", Align::right}, {"TO", Align::right}});
    json.key("settings").begin_array();
    for (const AttachmentPreview::Setting& each : preview.settings) {
        table.add({each.topic, visible(each.name), visible(each.before), visible(each.after)});
        json.begin_object().field("topic", each.topic).field("name", each.name);
        json.field("before", each.before).field("after", each.after).end_object();
    }
    json.end_array().key("offsets").begin_array();
    for (const AttachmentPreview::GroupOffset& each : preview.offsets) {
        table.add({each.partition.topic,
                   visible(fmt::format("group '{}' in partition {}", each.group, each.partition.partition)),
                   previewed_offset_text(each.before), previewed_offset_text(each.after)});
        json.begin_object()
            .field("group", each.group)
            .field("topic", each.partition.topic)
            .field("partition", each.partition.partition);
        json.field("before", each.before.value()).field("after", each.after.value()).end_object();
    }
    json.end_array().key("tails").begin_array();
    for (const auto& [name, range] : preview.own_records) {
        const auto [first, end] = range;
        table.add({name.topic,
                   fmt::format("end of partition {}{}", name.partition, removes_records ? "" : ", by a later restore"),
                   end == no_offset ? "unknown" : fmt::to_string(end),
                   first == no_offset ? "unknown" : fmt::to_string(first)});
        json.begin_object().field("topic", name.topic).field("partition", name.partition);
        json.field("first", first.value()).field("end", end.value()).end_object();
    }
    json.end_array().key("other_changes").begin_array();
    for (const AttachmentPreview::Other& each : preview.others) {
        table.add({each.topic.empty() ? "-" : each.topic, visible(each.text), each.before, each.after});
        json.begin_object().field("topic", each.topic).field("change", each.text);
        json.field("before", each.before).field("after", each.after).end_object();
    }
    json.end_array();
    if (!context.json() && !table.empty()) context.print("\n" + table.text());
}

std::vector<std::string> undo_commands(const MirrorCommand& asked, const AttachmentPreview& preview) {
    std::vector<std::string> commands{fmt::format(
        "moldau mirror failover {}{} --execute", asked.name,
        asked.topics.empty() ? "" : " --topics " + shell_word(fmt::format("{}", fmt::join(asked.topics, ","))))};
    for (const AttachmentPreview::Setting& each : preview.settings)
        commands.push_back(
            fmt::format("moldau config alter --topic={} {}", each.topic,
                        each.was_own ? "--add " + shell_word(each.name + "=" + each.before) : "--delete " + each.name));
    for (const AttachmentPreview::GroupOffset& each : preview.offsets) {
        const auto& [topic, index] = each.partition;
        const std::string group = "--group=" + shell_word(each.group);
        // Other records get the offsets of the removed ones, and the group must not skip them.
        const auto removed = preview.own_records.find(each.partition);
        const bool is_cut = asked.verb == MirrorCommand::Verb::rejoin && removed != preview.own_records.end() &&
                            removed->second.first != no_offset;
        const Offset offset = is_cut ? std::min(each.before, removed->second.first) : each.before;
        if (offset == each.after) continue;
        const std::string command =
            offset != no_offset ? fmt::format("moldau group reset-offsets {} --topic={}:{} --to-offset {} --execute",
                                              group, topic, index, offset)
            : each.is_share     ? fmt::format("moldau group delete-offsets {} --topic={}", group, topic)
                                : fmt::format("moldau group delete-offsets {} --topic={}:{}", group, topic, index);
        if (command != commands.back()) commands.push_back(command);
    }
    return commands;
}

}  // namespace

runtime::Task<void> show_attachment(const Context& context, const MirrorCommand& asked, const MirrorChanges& changes,
                                    const std::vector<std::string>& topics, const MirrorOverview& overview,
                                    Json& json) {
    const bool removes_records = asked.verb == MirrorCommand::Verb::rejoin;
    context.note(
        "These topics will become read-only here, in cluster {}, so their producers must use the other cluster.",
        context.session.cluster().id);
    Outcome<AttachmentPreview> preview = co_await preview_attachment(context.session, asked.name, changes);
    if (!preview) {
        context.note(
            "moldau: the topics will get the source's settings and group offsets, which cannot be listed now: {}",
            preview.error().message);
        co_return;
    }
    const std::set<std::string> selected(topics.begin(), topics.end());
    std::erase_if(preview->settings, [&](const auto& each) { return !selected.contains(each.topic); });
    std::erase_if(preview->offsets, [&](const auto& each) { return !selected.contains(each.partition.topic); });
    std::erase_if(preview->own_records, [&](const auto& each) { return !selected.contains(each.first.topic); });
    std::erase_if(preview->others,
                  [&](const auto& each) { return !each.topic.empty() && !selected.contains(each.topic); });
    add_diverged_records(topics, overview, *preview);
    print_changes(context, *preview, removes_records, json);
    if (removes_records && !preview->own_records.empty())
        context.note(
            "The brokers will save in files the records that only this cluster has, and then remove them from the "
            "topics; see 'moldau cluster tails --help'. If clients still use this cluster, you are running the "
            "command against the wrong cluster.");
    if (std::ranges::count(preview->others, "", &AttachmentPreview::Other::topic) > 0)
        context.note("The commands below do not restore ACLs. Save them first with 'moldau export'.");
    const auto is_attached = [&overview](const std::string& name) {
        return overview.topics.contains(name) && metadata::is_copy(overview.topics.at(name).state);
    };
    if (std::ranges::any_of(topics, is_attached))
        context.note(
            "Some topics are attached already. Only the first run has printed their former settings and offsets.");
    const std::vector<std::string> commands = undo_commands(asked, *preview);
    json.key("undo").begin_array();
    for (const std::string& command : commands) json.value(command);
    json.end_array();
    constexpr std::size_t max_shown_commands = 20;
    const std::size_t shown = asked.executes ? commands.size() : std::min(commands.size(), max_shown_commands);
    context.note(
        "To undo this change later, these commands make the topics writable again, with their settings and offsets. "
        "They do not restore records that {} has removed meanwhile, and they do not remove records that were copied.",
        removes_records ? "this command or the source's retention" : "the source's retention");
    for (const std::string& command : std::span(commands).first(shown)) context.note("  {}", command);
    if (shown < commands.size())
        context.note("  and {} more; -o json and --execute print all", commands.size() - shown);
}

}  // namespace moldau::cli
