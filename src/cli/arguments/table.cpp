// The commands for the tables of topics.

#include <moldau/metadata/tables.h>

#include "arguments/definitions.h"

namespace moldau::cli {

void define_tables(CLI::App& root, Plan& plan) {
    CLI::App& group = add_command_group(root, "table", "Show, flush and resume the Apache Iceberg tables of topics");

    CLI::App& list = *group.add_subcommand("list", "List the tables with their writers, states and lags");
    finish_online(list, plan, std::make_shared<TableCommand>(),
                  "To give a topic a table, set its moldau.table.mode.\n\nExamples:\n"
                  "  moldau topic alter orders --add moldau.table.mode=schema\n  moldau table list");

    CLI::App& describe =
        *group.add_subcommand("describe", "Show a topic's Iceberg table and, if writing to it is stuck, the reason");
    const auto topic = std::make_shared<std::string>();
    describe.add_option("TOPIC", *topic, "The table's topic")->required()->option_text(" ");
    add_connect_options(describe, plan);
    describe.footer("Examples:\n  moldau table describe orders");
    describe.callback([topic, &plan] { plan.command = TableCommand{*topic}; });

    CLI::App& flush =
        *group.add_subcommand("flush", "Commit a topic's pending records to its table now, and wait for the commit");
    flush.add_option("TOPIC", *topic, "The table's topic")->required()->option_text(" ");
    add_connect_options(flush, plan);
    flush.footer("You need the AlterConfigs permission on the topic.\n\nExamples:\n  moldau table flush orders");
    flush.callback([topic, &plan] { plan.command = TableCommand{*topic, TableCommand::Action::flush}; });

    CLI::App& resume = *group.add_subcommand(
        "resume", "Let a topic that was restored from a backup continue writing the original topic's Iceberg table");
    resume.add_option("TOPIC", *topic, "The restored topic")->required()->option_text(" ");
    const auto offsets = std::make_shared<std::string>();
    resume
        .add_option(
            "--offsets", *offsets,
            "Each partition's next offset, such as 0:42,1:7; needed for a copied table, which has no stored offsets")
        ->option_text("0:42,1:7")
        ->check([](const std::string& text) {
            return metadata::parse_table_offsets(text) ? "" : "name each partition once, as in 0:42,1:7";
        });
    add_connect_options(resume, plan);
    resume.footer(
        "You need the Alter permission on the cluster. The command fails if the original topic still exists in this\n"
        "cluster, or if the restored topic lacks records that the table has. A partition that --offsets omits begins\n"
        "at its oldest record.\n\n"
        "Examples:\n  moldau table resume orders");
    resume.callback(
        [topic, offsets, &plan] { plan.command = TableCommand{*topic, TableCommand::Action::resume, *offsets}; });
}

}  // namespace moldau::cli
