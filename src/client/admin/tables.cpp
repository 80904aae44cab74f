#include <algorithm>
#include <ranges>

#include <moldau/base/number.h>
#include <moldau/base/plural.h>
#include <moldau/base/utc.h>
#include <moldau/client/admin/configs.h>
#include <moldau/client/admin/tables.h>
#include <moldau/client/offsets.h>

namespace moldau::client {

using runtime::Task;

namespace {

/// With these limits a report fits into the default of offset.metadata.max.bytes.
constexpr std::size_t max_report_text_bytes = 800;
/// For the rounds of the writer's other tables, and for a change of the writer.
constexpr std::int64_t report_grace_ms = 10 * 60'000;
/// So many bad rows in a row are no accident of a single record.
constexpr std::int64_t alarming_bad_records = 10;

std::string group_of(const metadata::Table& table) {
    return std::string(metadata::table_group_prefix) + table.topic;
}

/// Offsets without it belong to a former table or topic, or an operator has reset them.
std::string tag_of(const metadata::Table& table) {
    return fmt::format("{} {}\n", table.topic_id, table.name);
}

std::string report_line(std::string_view key, std::string text) {
    if (text.size() > max_report_text_bytes) {
        std::size_t end = max_report_text_bytes;
        while (end > 0 && (static_cast<unsigned char>(text[end]) & 0xc0U) == 0x80) --end;
        text.resize(end);
    }
    std::ranges::replace(text, '\n', ' ');
    return fmt::format("{}={}\n", key, text);
}

std::string encode_report(const metadata::Table& table, const TableReport& report) {
    return fmt::format("mode={}\ninterval={}\nunpartitioned={:d}\nresumed={:d}\n", table.mode, table.interval.count(),
                       report.lacks_partition_column, report.has_tried_resuming) +
           fmt::format("writer={}\ntime={}\nstate={}\nbad={}\nlast.bad={}\ninexact={}\nskipped={}\ndiverged={:d}\n",
                       report.writer, report.time.value(), report.state, report.bad_records, report.last_bad_records,
                       report.inexact_records, report.skipped_offsets, report.has_diverged) +
           report_line("location", report.location) + report_line("gap", report.last_gap) +
           report_line("uuid", report.uuid) + report_line("error", report.last_bad_record) +
           report_line("reason", report.reason);
}

/// Calls `take` with the key of each line, its value, and that as a number.
void read_report_lines(std::string_view text, auto take) {
    for (const auto part : std::views::split(text, '\n')) {
        const std::string_view line(part);
        const std::string_view key = line.substr(0, line.find('='));
        const std::string_view value = line.substr(std::min(line.size(), key.size() + 1));
        take(key, value, parse_number<std::int64_t>(value).value_or(0));
    }
}

void decode_report(std::string_view text, TableReport& report) {
    read_report_lines(text, [&report](std::string_view key, std::string_view value, std::int64_t number) {
        if (key == "unpartitioned") report.lacks_partition_column = number != 0;
        if (key == "resumed") report.has_tried_resuming = number != 0;
        if (key == "writer") report.writer = NodeId(static_cast<std::int32_t>(number));
        if (key == "time") report.time = Timestamp(std::max<std::int64_t>(number, 0));
        if (key == "state") report.state = value;
        if (key == "bad") report.bad_records = number;
        if (key == "last.bad") report.last_bad_records = number;
        if (key == "inexact") report.inexact_records = number;
        if (key == "skipped") report.skipped_offsets = number;
        if (key == "location") report.location = value;
        if (key == "diverged") report.has_diverged = number != 0;
        if (key == "uuid") report.uuid = value;
        if (key == "error") report.last_bad_record = value;
        if (key == "gap") report.last_gap = value;
        if (key == "reason") report.reason = value;
    });
}

/// Adds the table that the topic's group names, for a user who may not see the topic's settings.
Task<void> add_reported_table(Session& session, std::string topic, std::vector<metadata::Table>& tables) {
    const TopicInfo* info = session.topic(topic);
    metadata::Table table{.topic = topic, .topic_id = info != nullptr ? info->id : TopicId(), .name = "", .mode = ""};
    GroupClient groups(session, [](const std::string&) {});
    OffsetMetadata texts;
    if (const auto offsets = co_await groups.committed(group_of(table), &texts); !offsets) {
        // The topic may have a table, whose state is then unknown.
        if (offsets.error().code != FailureKind::denied) tables.push_back(std::move(table));
        co_return;
    }
    const std::string text = texts[{topic, 0}];
    const std::string start = fmt::format("{} ", table.topic_id);
    if (!text.starts_with(start)) co_return;
    table.name = text.substr(start.size(), text.find('\n') - start.size());
    read_report_lines(text, [&table](std::string_view key, std::string_view value, std::int64_t number) {
        if (key == "mode") table.mode = value;
        if (key == "interval") table.interval = std::chrono::milliseconds(number);
    });
    tables.push_back(std::move(table));
}

Task<Outcome<std::vector<metadata::Table>>> fetch_table_settings(Session& session, std::set<std::string> wanted,
                                                                 bool finds_hidden) {
    std::vector<std::string> names;
    for (const auto& [name, topic] : session.cluster().topics)
        if (topic.error == protocol::ErrorCode::none && wanted.contains(name)) names.push_back(name);
    const std::vector keys{metadata::table_mode_key, metadata::table_name_key, metadata::table_interval_key};
    CLI_CO_TRY(settings, co_await fetch_topic_settings(session, names, keys));
    std::vector<metadata::Table> tables;
    for (const std::string& name : names) {
        if (finds_hidden && !settings.contains(name)) co_await add_reported_table(session, name, tables);
        const TopicInfo* topic = session.topic(name);
        if (auto table = metadata::table_of(name, topic != nullptr ? topic->id : TopicId(), settings[name]))
            tables.push_back(std::move(*table));
    }
    co_return tables;
}

Task<void> add_lags(Session& session, std::vector<TableStatus>& tables) {
    TopicPartitionSet partitions;
    for (const TableStatus& status : tables) {
        const TopicInfo* topic = session.topic(status.table.topic);
        const auto has_leader = [](const auto& each) { return each.second.leader != no_node; };
        if (status.report.state == table_state::unknown) continue;
        if (topic == nullptr || !std::ranges::all_of(topic->partitions, has_leader)) continue;
        for (const auto& [index, partition] : topic->partitions) partitions.insert({status.table.topic, index});
    }
    Outage outage(session.shard());
    const auto starts = co_await list_offsets(session, partitions, earliest_offset, false, outage);
    if (!starts) co_return;
    const auto ends = co_await list_offsets(session, partitions, latest_offset, false, outage);
    if (!ends) co_return;
    for (TableStatus& status : tables) {
        const std::string& topic = status.table.topic;
        for (auto end = ends->lower_bound({topic, 0}); end != ends->end() && end->first.topic == topic; ++end) {
            const auto copied = status.report.offsets.find(end->first.partition);
            const Offset next =
                std::max(starts->at(end->first), copied != status.report.offsets.end() ? copied->second : Offset(0));
            status.lacking.insert({end->first.partition, {next, std::max(next, end->second)}});
        }
    }
}

TopicPartitionSet partitions_of_table(const TableStatus& status) {
    TopicPartitionSet partitions;
    for (const auto& [index, offset] : status.report.offsets) partitions.insert({status.table.topic, index});
    return partitions;
}

}  // namespace

Task<Outcome<TableReport>> fetch_table_report(GroupClient& groups, metadata::Table table) {
    OffsetMetadata texts;
    CLI_CO_TRY(offsets, co_await groups.committed(group_of(table), &texts));
    const std::string tag = tag_of(table);
    TableReport report;
    for (const auto& [name, offset] : offsets) {
        const std::string_view text = texts[name];
        if (name.topic != table.topic || !text.starts_with(tag)) continue;
        report.offsets[name.partition] = offset;
        decode_report(text.substr(tag.size()), report);
    }
    co_return report;
}

Task<Outcome<>> store_table_report(GroupClient& groups, metadata::Table table, TableReport report) {
    MOLDAU_ASSERT(report.offsets.contains(0));
    PartitionOffsets offsets;
    OffsetMetadata texts;
    for (const auto& [index, offset] : report.offsets) {
        offsets[{table.topic, index}] = offset;
        texts[{table.topic, index}] = tag_of(table) + (index == 0 ? encode_report(table, report) : "");
    }
    CLI_CO_TRY(errors, co_await groups.commit(group_of(table), {}, std::move(offsets), std::move(texts)));
    for (const auto& [name, error] : errors)
        CLI_CO_CHECK(check_error(error, fmt::format("group '{}'", group_of(table))));
    co_return Outcome<>();
}

std::optional<std::int64_t> TableStatus::lag() const {
    if (lacking.empty()) return std::nullopt;
    std::int64_t sum = 0;
    for (const auto& [index, offsets] : lacking) sum += offsets.count();
    return sum;
}

Task<Outcome<std::vector<TableStatus>>> fetch_tables(Session& session, std::optional<std::string> topic) {
    std::set<std::string> topics;
    for (const auto& [name, info] : session.cluster().topics)
        if (!topic || name == *topic) topics.insert(name);
    return fetch_tables_of(session, std::move(topics), false);
}

Task<Outcome<std::vector<TableStatus>>> fetch_tables_of(Session& session, std::set<std::string> topics,
                                                        bool finds_hidden) {
    CLI_CO_TRY(settings, co_await fetch_table_settings(session, std::move(topics), finds_hidden));
    co_return co_await fetch_table_statuses(session, std::move(settings));
}

Task<std::vector<TableStatus>> fetch_table_statuses(Session& session, std::vector<metadata::Table> settings) {
    std::vector<TableStatus> tables;
    GroupClient groups(session, [](const std::string&) {});
    for (metadata::Table& table : settings) {
        Outcome<TableReport> report = co_await fetch_table_report(groups, table);
        if (!report) {
            report = TableReport{.state = std::string(table_state::unknown), .reason = report.error().message};
            groups.set_patience({});  // further groups of that coordinator would wait as long
        }
        TableStatus& status = tables.emplace_back(std::move(table), std::move(*report));
        const std::int64_t age_ms = session.shard().clock().wall_time() - status.report.time;
        if (status.report.time == no_timestamp || age_ms <= status.table.interval.count() + report_grace_ms) continue;
        status.report.state = table_state::stalled;
        status.report.reason = fmt::format("its writer has not reported since {}; see the log of broker {}",
                                           utc(status.report.time), status.report.writer);
    }
    if (!tables.empty()) co_await add_lags(session, tables);
    co_return tables;
}

std::vector<Problem> find_table_problems(const std::vector<TableStatus>& tables) {
    std::vector<Problem> problems;
    for (const TableStatus& status : tables) {
        const std::string& state = status.report.state;
        const TopicPartitionSet partitions = partitions_of_table(status);
        if (status.report.last_bad_records >= alarming_bad_records)
            problems.push_back(
                {.kind = "table-bad-records",
                 .message = fmt::format("The last {} records of topic '{}' gave rows without values in its table: {}.",
                                        status.report.last_bad_records, status.table.topic,
                                        visible(status.report.last_bad_record)),
                 .remedy = "Correct the producer or moldau.table.mode. The column _kafka_raw holds the original bytes. "
                           "This problem disappears with the next good record, or when you remove the table's property "
                           "moldau.last.bad.records.",
                 .partitions = {partitions.begin(), partitions.end()}});
        if (state == table_state::running || state == table_state::starting || state == table_state::unknown) continue;
        problems.push_back({.kind = state == table_state::paused ? "table-paused" : "table-failing",
                            .message = fmt::format("The table of topic '{}' is {}: {}.", status.table.topic,
                                                   visible(state), visible(status.report.reason)),
                            .remedy = "The table continues by itself once the cause is removed. Until then "
                                      "retention.ms and compaction keep the records that it lacks, so the topic grows.",
                            .partitions = {partitions.begin(), partitions.end()}});
    }
    return problems;
}

std::vector<Problem> find_table_notices(const std::vector<TableStatus>& tables) {
    std::vector<Problem> notices;
    for (const auto& [table, report, lacking] : tables) {
        if (report.state == table_state::unknown)
            notices.push_back(
                {.kind = "unknown",
                 .message = fmt::format("Could not check the table of topic '{}', so its status is unknown: {}.",
                                        table.topic, report.reason),
                 .remedy = "Run the command again, with Describe on the topic."});
        if (report.state == table_state::starting)
            notices.push_back(
                {.kind = "table-starting",
                 .message = fmt::format("No writer has reported on the table of topic '{}' yet.", table.topic),
                 .remedy = "If that lasts, see the brokers' logs. The user that the brokers connect as needs Read on "
                           "the topic."});
        if (report.last_bad_records < alarming_bad_records && report.bad_records + report.inexact_records > 0)
            notices.push_back({.kind = "table-incomplete-rows",
                               .message = fmt::format("The table of topic '{}' has {} bad and {} inexact rows.",
                                                      table.topic, report.bad_records, report.inexact_records),
                               .remedy = "See 'moldau table describe', and select the rows with a _kafka_raw or a "
                                         "_kafka_error. To clear this note, remove the table's properties "
                                         "moldau.bad.records and moldau.inexact.records with a query engine."});
        if (report.lacks_partition_column)
            notices.push_back(
                {.kind = "table-partitioning",
                 .message = fmt::format("The table of topic '{}' keeps its former partitioning, because "
                                        "moldau.table.partitioning names no top-level timestamp column of the table.",
                                        table.topic),
                 .remedy = "Name a column of the type timestamp or timestamptz, or wait for a record that has it."});
        if (report.skipped_offsets > 0)
            notices.push_back(
                {.kind = "table-gap",
                 .message = fmt::format(
                     "The table of topic '{}' lacks {} deleted before the table's writer got there; the last gap: {}.",
                     table.topic, counted(report.skipped_offsets, "offset that was", "offsets that were"),
                     visible(report.last_gap)),
                 .remedy = "Trims and retention.bytes do not wait for a table, nor does retention.ms while "
                           "moldau.table.mode is off. To clear this note, remove the table's property "
                           "moldau.skipped.offsets with a query engine."});
    }
    return notices;
}

Json& write_table_status(Json& json, const TableStatus& status) {
    const TableReport& report = status.report;
    const bool has_report = report.time != no_timestamp;
    json.begin_object()
        .field("topic", status.table.topic)
        .field("table", status.table.name)
        .field("mode", status.table.mode)
        .field("interval_ms", status.table.interval.count())
        .field("writer", has_report ? std::optional(report.writer.value()) : std::nullopt)
        .field("reported_at", has_report ? std::optional(report.time.value()) : std::nullopt)
        .field("state", report.state)
        .field("reason", report.reason)
        .field("location", report.location)
        .field("lag", status.lag())
        .field("bad_records", report.bad_records)
        .field("last_bad_record", report.last_bad_record)
        .field("inexact_records", report.inexact_records)
        .field("skipped_offsets", report.skipped_offsets)
        .field("last_gap", report.last_gap)
        .field("lacks_partition_column", report.lacks_partition_column);
    json.key("partitions").begin_array();
    for (const auto& [index, offset] : report.offsets) {
        const auto lacking = status.lacking.find(index);
        json.begin_object()
            .field("partition", index)
            .field("next_offset", offset.value())
            .field("lag", lacking != status.lacking.end() ? std::optional(lacking->second.count()) : std::nullopt)
            .end_object();
    }
    return json.end_array().end_object();
}

}  // namespace moldau::client
