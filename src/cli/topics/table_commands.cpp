// `moldau table`.

#include <moldau/base/utc.h>
#include <moldau/client/admin/table_requests.h>
#include <moldau/client/single_partition.h>

#include "commands.h"
#include "output/table.h"

namespace moldau::cli {
namespace {

std::string writer_text(const client::TableReport& report) {
    return report.writer == no_node ? "-" : fmt::to_string(report.writer);
}

std::string lag_text(const client::TableStatus& status) {
    return status.lag() ? fmt::to_string(*status.lag()) : "unknown";
}

std::string table_list_text(const std::vector<client::TableStatus>& tables) {
    Table list({{"TOPIC"},
                {"TABLE"},
                {"MODE"},
                {"WRITER", Align::right},
                {"STATE"},
                {"LAG", Align::right},
                {"BAD RECORDS", Align::right}});
    for (const client::TableStatus& status : tables)
        list.add({status.table.topic, status.table.name, status.table.mode, writer_text(status.report),
                  visible(status.report.state), lag_text(status), fmt::to_string(status.report.bad_records)});
    return list.empty() ? "" : list.text();
}

std::string table_description(const client::TableStatus& status) {
    const client::TableReport& report = status.report;
    std::string text;
    const auto add = [&text](std::string_view name, std::string_view value) {
        if (!value.empty()) text += fmt::format("{:<13}{}\n", name, visible(value));
    };
    add("Topic", status.table.topic);
    add("Table", status.table.name);
    add("Location", report.location);
    add("Mode", fmt::format("{}, every {} ms", status.table.mode, status.table.interval.count()));
    add("State", report.reason.empty() ? report.state : report.state + ": " + report.reason);
    if (report.writer != no_node) add("Writer", fmt::format("broker {}, as of {}", report.writer, utc(report.time)));
    if (report.lacks_partition_column)
        add("Partitions", "unchanged; moldau.table.partitioning names no timestamp column of the table");
    add("Lag", lag_text(status));
    add("Bad records", fmt::to_string(report.bad_records));
    add("Last bad one", report.last_bad_record);
    if (report.inexact_records > 0) add("Inexact", fmt::to_string(report.inexact_records));
    if (report.skipped_offsets > 0)
        add("Skipped", fmt::format("{} deleted offsets; the last gap: {}", report.skipped_offsets, report.last_gap));
    Table partitions({{"PARTITION", Align::right}, {"NEXT OFFSET", Align::right}, {"LAG", Align::right}});
    for (const auto& [index, offset] : report.offsets)
        partitions.add({fmt::to_string(index), fmt::to_string(offset),
                        status.lacking.contains(index) ? fmt::to_string(status.lacking.at(index).count()) : "-"});
    return partitions.empty() ? text : text + "\n" + partitions.text();
}

runtime::Task<Outcome<>> describe_table(const Context& context, std::string topic, TableCommand asked) {
    CLI_CO_CHECK(co_await client::find_partition_indexes(context.session, topic, std::nullopt));
    const std::set<std::string> wanted{topic};
    CLI_CO_TRY(tables, co_await client::fetch_tables_of(context.session, wanted, true));
    if (tables.empty())
        co_return failed(FailureKind::not_found, fmt::format("topic '{0}' has no table; 'moldau topic alter {0} --add "
                                                             "moldau.table.mode=schema' gives it one",
                                                             topic));
    using enum TableCommand::Action;
    if (asked.action == flush)
        CLI_CO_CHECK(co_await client::flush_tables(context.session, tables, client::table_flush_timeout));
    if (asked.action == resume && tables.front().report.state == client::table_state::running)
        context.note(
            "moldau: the topic already writes the table '{}'. To continue another one, set moldau.table.name to "
            "its name first",
            tables.front().table.name);
    if (asked.action == resume)
        CLI_CO_CHECK(co_await client::resume_table(context.session, tables.front(), asked.offsets));
    if (asked.action != none) co_return co_await describe_table(context, topic, {});
    Json json;
    context.print(context.json() ? write_table_status(json, tables.front()).take() + "\n"
                                 : table_description(tables.front()));
    co_return Outcome<>();
}

runtime::Task<Outcome<>> list_all_tables(const Context& context) {
    CLI_CO_CHECK(co_await context.session.refresh(std::nullopt));
    CLI_CO_TRY(tables, co_await client::fetch_tables(context.session));
    Json json;
    json.begin_array();
    for (const client::TableStatus& status : tables) write_table_status(json, status);
    context.print(context.json() ? json.end_array().take() + "\n" : table_list_text(tables));
    if (tables.empty()) context.note("moldau: no topic has a table");
    for (const client::Problem& problem : find_table_problems(tables)) context.note("moldau: {}", problem.message);
    for (const client::Problem& notice : find_table_notices(tables)) context.note("moldau: {}", notice.message);
    co_return Outcome<>();
}

}  // namespace

CommandTask run_command(const Context& context, const TableCommand& asked) {
    if (asked.topic)
        CLI_CO_CHECK(co_await describe_table(context, *asked.topic, asked));
    else
        CLI_CO_CHECK(co_await list_all_tables(context));
    co_return ExitCode::ok;
}

}  // namespace moldau::cli
