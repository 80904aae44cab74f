// The load of the cluster tests, over librdkafka: it runs until SIGTERM, through all failures of nodes, and prints at
// its end what an application would say about the cluster. Until then it prints lines of progress (report.h).

#include <CLI/CLI.hpp>

#include "client.h"
#include "commands.h"

namespace {

void add_target(CLI::App& command, moldau::load::Target& target) {
    command.add_option("--brokers", target.brokers, "Bootstrap servers")->required();
    command.add_option("--topic", target.topic, "A topic that exists")->required();
    command.add_option("--partitions", target.partitions, "The topic's partitions");
    command.add_option("--limit", target.limit_s, "Seconds after which the load ends by itself");
}

}  // namespace

int main(int argc, char** argv) {
    CLI::App app("Puts load on a cluster until SIGTERM, and checks what it did with the records");
    app.require_subcommand(1);

    moldau::load::ProduceOptions production;
    CLI::App& produce =
        *app.add_subcommand("produce", "An idempotent producer with acks=all that reads everything back");
    add_target(produce, production);
    produce.add_option("--rate", production.rate, "Records a second");
    produce.add_option("--keys", production.keys, "Keys in each partition");
    produce.add_option("--value-bytes", production.value_bytes, "Size of a record's value");
    produce.add_option("--latencies", production.latencies_file, "File for each record's time in ns and latency in us");

    moldau::load::ConsumeOptions consumption;
    CLI::App& consume = *app.add_subcommand("consume", "A consumer group that commits its offsets");
    add_target(consume, consumption);
    consume.add_option("--group", consumption.group, "The group's id")->required();
    consume.add_option("--members", consumption.members, "Consumers in the group");

    moldau::load::CopyOptions copying;
    CLI::App& copy = *app.add_subcommand("copy", "A member of a group that copies the topic in transactions");
    add_target(copy, copying);
    copy.add_option("--target", copying.target, "The topic that gets the copies")->required();
    copy.add_option("--group", copying.group, "The group's id")->required();
    copy.add_option("--transactional-id", copying.transactional_id, "The producer's id")->required();

    moldau::load::Target copied;
    CLI::App& check_copy = *app.add_subcommand("check-copy", "Reads the copies to their end and ends");
    add_target(check_copy, copied);

    CLI11_PARSE(app, argc, argv);
    moldau::load::install_signal_handlers();
    if (produce.parsed()) moldau::load::produce(production);
    if (consume.parsed()) moldau::load::consume(consumption);
    if (copy.parsed()) moldau::load::copy(copying);
    if (check_copy.parsed()) moldau::load::check_copy(copied);
    return 0;
}
