#include "arguments/definitions.h"

namespace moldau::cli {

void define_perf(CLI::App& root, Plan& plan) {
    auto asked = std::make_shared<Perf>();
    CLI::App& command = *root.add_subcommand("perf", "Measure throughput and latency on a temporary topic");
    command.add_option("-n,--records", asked->records, "Records to write and read (default 500000)")
        ->check(whole_number(1));
    const auto parse_record_size = [](std::string_view text) -> Result<std::size_t> {
        MOLDAU_TRY(size, parse_size(text));
        if (size > 1'000'000) return fail(Errc::invalid, fmt::format("'{}' is more than 1000000 bytes", text));
        return size;
    };
    add_parsed<std::size_t>(command, "-s,--record-size", asked->record_bytes, parse_record_size,
                            "Size of each record (default 1KiB)")
        ->type_name("N(B|KiB)");
    command.add_option("-p,--partitions", asked->partitions, "Partitions of the topic (default 6)")
        ->check(whole_number(1));
    command
        .add_option("-r,--replication-factor", asked->replication_factor,
                    "Replication factor of the topic (default: the cluster's)")
        ->check(whole_number(1, std::numeric_limits<std::int16_t>::max()));
    command
        .add_option_function<std::string>(
            "-a,--acks", [asked](const std::string& text) { asked->acks = text == "1" ? 1 : -1; }, "all (default) or 1")
        ->check(CLI::IsMember({"all", "-1", "1"}));
    finish_online(
        command, plan, asked,
        "One client writes as fast as it can, which slows other clients down. The topic is deleted at the end.\n"
        "\nExamples:\n  moldau perf --records 10000 --record-size 100");
}

}  // namespace moldau::cli
