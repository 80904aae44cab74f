#include "arguments/definitions.h"

namespace moldau::cli {

namespace {

/// A file by place, or a list of them as kafka-dump-log takes it.
void add_files(CLI::App& command, std::vector<std::string>& files) {
    auto* by_place =
        command.add_option("FILE", files, "Log files or partition directories, as arguments or with --files")
            ->option_text(" ");
    command
        .add_option_function<std::string>(
            "--files",
            [&files](const std::string& text) {
                for (std::string& each : CLI::detail::split(text, ',')) files.push_back(CLI::detail::trim(each));
            },
            "Log files or partition directories, separated by commas")
        ->type_name("FILE,FILE")
        ->excludes(by_place);
}

void add_decoders(CLI::App& command, LogDump& asked) {
    auto* group = command.add_option_group(
        "Decoder", "How to show keys and values (default: by the name of the partition's directory); choose one");
    const auto flag = [&](const char* names, RecordDecoder decoder, const char* help) {
        group->add_flag_callback(
            names,
            [&asked, decoder] {
                asked.decoder = decoder;
                asked.records = asked.contents = true;
            },
            help);
    };
    flag("--offsets-decoder", RecordDecoder::offsets, "As records of __consumer_offsets");
    flag("--transaction-log-decoder", RecordDecoder::transactions, "As records of __transaction_state");
    flag("--cluster-metadata-decoder", RecordDecoder::metadata, "As records of __cluster_metadata");
    flag("--share-group-state-decoder", RecordDecoder::share_state, "As records of __share_group_state");
    flag("--text-decoder", RecordDecoder::text, "As text, whatever the topic");
    group->require_option(0, 1);
}

}  // namespace

void define_log(CLI::App& root, Plan& plan) {
    CLI::App& log = add_command_group(root, "log", "Inspect the partitions' log files on this machine");

    auto asked = std::make_shared<LogDump>();
    CLI::App& command = *log.add_subcommand("dump", "Print segments, indexes and snapshots of a partition");
    add_files(command, asked->files);
    command.add_flag("--deep-iteration", asked->records, "Show the records of each batch, too");
    command.add_flag_callback(
        "-r,--records,--print-data-log", [asked] { asked->records = asked->contents = true; },
        "Show the records with their keys and values");
    add_decoders(command, *asked);
    command.add_flag_callback(
        "--skip-record-metadata", [asked] { asked->metadata = false; },
        "Show only the keys and values of records, without their metadata");
    auto* verify = command.add_flag("--verify-index-only", asked->verify_only, "Show only what is wrong with indexes");
    command
        .add_flag("--index-sanity-check", asked->sanity_only,
                  "Show only whether a broker would accept the indexes when it starts")
        ->excludes(verify);
    add_parsed<std::size_t>(command, "--max-bytes", asked->max_bytes, parse_size,
                            "Read at most this many bytes of each segment")
        ->type_name("N(B|KiB|MiB)");
    command
        .add_option_function<std::string>(
            "-o,--output",
            [asked](const std::string& text) {
                asked->output = text == "json" ? OutputFormat::json : OutputFormat::table;
            },
            "text, as kafka-dump-log prints it, or json")
        ->check(CLI::IsMember({"text", "json"}));
    command.footer(
        "Files are .log, .index, .timeindex, .txnindex, .snapshot and .checkpoint; a directory stands for its .log "
        "files.\n"
        "Damage is reported on standard error, and the exit code is then 1. The broker may be running.\n"
        "\nExamples:\n  moldau log dump /var/lib/moldau/data/orders-0/00000000000000000000.log\n"
        "  moldau log dump --records /var/lib/moldau/data/__consumer_offsets-12 -o json\n"
        "  moldau log dump --verify-index-only /var/lib/moldau/data/orders-0/*index");
    command.callback([asked, &plan] {
        if (asked->files.empty()) throw CLI::RequiredError("FILE");
        plan.command = *asked;
    });
}

}  // namespace moldau::cli
