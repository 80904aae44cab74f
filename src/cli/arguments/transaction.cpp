#include "arguments/definitions.h"
#include "arguments/group_values.h"
#include "topics/topic_pattern.h"

namespace moldau::cli {

namespace {

/// The transactional ids that a command is for: by place, or as kafka-transactions takes one.
CLI::Option* add_transactional_ids(CLI::App& command, std::vector<std::string>& target) {
    return command
        .add_option("ID,--transactional-id,--transactionalId", target,
                    "The transactional ids, as arguments or with --transactional-id")
        ->option_text(" ");
}

CLI::Option* add_partition(CLI::App& command, std::int32_t& target, const char* help) {
    return command.add_option("-p,--partition", target, help)->check(whole_number(0));
}

CLI::Option* add_broker(CLI::App& command, std::optional<NodeId>& target, const char* help) {
    return add_node_id(command, "--broker,--broker-id", target, help);
}

void define_txn_list(CLI::App& txn, Plan& plan) {
    auto asked = std::make_shared<TransactionList>();
    CLI::App& command = *txn.add_subcommand("list", "List transactional ids and the states of their transactions");
    add_parsed<std::vector<std::string>>(
        command, "--state", asked->states, parse_transaction_states,
        "Only transactions in these states, separated by commas, such as ongoing,prepareCommit");
    command.add_option("--producer-id", asked->producer_ids, "Only the transaction of this producer; may be repeated")
        ->check(whole_number(0, std::numeric_limits<std::int64_t>::max()))
        ->allow_extra_args(false);
    add_parsed<runtime::Duration>(command, "--duration,--duration-filter", asked->open_for, parse_milliseconds,
                                  "Only transactions that have been open for longer, such as 5m; a number alone is in "
                                  "ms")
        ->type_name("N(ms|s|m|h|d)");
    command.add_option_function<std::string>(
        "--pattern,--transactional-id-pattern", [asked](const std::string& text) { asked->pattern = text; },
        "Only ids that match this regular expression as a whole");
    finish_online(
        command, plan, asked,
        "STATE is Empty before the first transaction, Ongoing while one is open, and CompleteCommit or CompleteAbort\n"
        "after it.\n"
        "\nExamples, after 'moldau topic create orders' and 'seq 1000 | moldau produce orders --transactional pay':\n"
        "  moldau txn list\n  moldau txn list --state ongoing --duration 5m\n"
        "  moldau txn list --pattern 'pay.*' -o json");
}

void define_txn_describe(CLI::App& txn, Plan& plan) {
    auto asked = std::make_shared<TransactionDescribe>();
    CLI::App& command = *txn.add_subcommand("describe", "Show the transactions of transactional ids");
    add_transactional_ids(command, asked->ids)->required();
    finish_online(
        command, plan, asked,
        "PARTITIONS lists the partitions that the open transaction has written to, or that still lack its end marker.\n"
        "\nExamples, after 'moldau topic create orders' and 'seq 1000 | moldau produce orders --transactional pay':\n"
        "  moldau txn describe pay\n  moldau txn describe pay -o json");
}

void define_txn_producers(CLI::App& txn, Plan& plan) {
    auto asked = std::make_shared<TransactionProducers>();
    CLI::App& command = *txn.add_subcommand("describe-producers", "Show the producers whose state a partition keeps");
    add_topic(command, "TOPIC", asked->topic, "The topic")->required();
    add_partition(command, asked->partition, "The partition")->required();
    add_broker(command, asked->broker, "Ask this broker's replica (default: the leader)");
    finish_online(command, plan, asked,
                  "TRANSACTION START is the first offset of the producer's open transaction.\n"
                  "\nExamples, after 'moldau topic create orders' and 'seq 1000 | moldau produce orders':\n"
                  "  moldau txn describe-producers orders --partition 0");
}

void define_txn_find_hanging(CLI::App& txn, Plan& plan) {
    auto asked = std::make_shared<TransactionFindHanging>();
    CLI::App& command =
        *txn.add_subcommand("find-hanging", "Find open transactions that no coordinator will ever commit or abort");
    add_topics(command, "TOPIC,--topic", asked->filters, parse_partition_filters, "The topics (default: all)");
    auto* partition =
        command.add_option("-p,--partition", asked->partitions, "Only this partition of each topic; may be repeated")
            ->check(whole_number(0))
            ->allow_extra_args(false);
    add_broker(command, asked->broker, "Search this broker's replicas (default: the leader of each partition)");
    add_parsed<runtime::Duration>(command, "--max-transaction-timeout", asked->max_transaction_timeout, parse_minutes,
                                  "The brokers' transaction.max.timeout.ms: younger transactions are left out "
                                  "(default 15m); a number alone is in minutes")
        ->type_name("N(ms|s|m|h|d)");
    add_connect_options(command, plan);
    command.footer(
        "A transaction hangs if no coordinator knows that the partition takes part in it. Such a transaction blocks\n"
        "read_committed consumers and compaction. End it with 'moldau txn abort'.\n"
        "\nExamples:\n  moldau txn find-hanging\n  moldau txn find-hanging --broker 1 --max-transaction-timeout 30m\n"
        "  moldau txn find-hanging orders:0,2 -o json");
    command.callback([asked, partition, &plan] {
        if (!partition->empty() && asked->filters.empty())
            throw_wrong_value("--partition", "it needs a topic: TOPIC or --topic");
        plan.command = *asked;
    });
}

/// The three flags that name a transaction for old brokers.
struct ProducerFlags {
    TransactionOwner owner;
    CLI::Option* id;
    CLI::Option* epoch;
    CLI::Option* coordinator_epoch;

    void add_to(CLI::App& command) {
        auto* group = command.add_option_group(
            "Brokers before Apache Kafka 3.0",
            "These brokers need all three options instead of --start-offset; the partition's log has the values");
        id = group->add_option("--producer-id", owner.producer_id, "Id of the producer")
                 ->check(whole_number(0, std::numeric_limits<std::int64_t>::max()));
        epoch = group->add_option("--producer-epoch", owner.producer_epoch, "Epoch of the producer")
                    ->check(whole_number(0, std::numeric_limits<std::int16_t>::max()));
        coordinator_epoch = group
                                ->add_option("--coordinator-epoch", owner.coordinator_epoch,
                                             "Epoch of its coordinator; -1 if it has written no marker")
                                ->check(whole_number(-1));
        for (CLI::Option* each : {id, epoch, coordinator_epoch})
            for (CLI::Option* other : {id, epoch, coordinator_epoch})
                if (each != other) each->needs(other);
    }
};

void define_txn_abort(CLI::App& txn, Plan& plan) {
    auto asked = std::make_shared<TransactionAbort>();
    auto flags = std::make_shared<ProducerFlags>();
    CLI::App& command = *txn.add_subcommand("abort", "Abort a hanging transaction in one partition");
    add_topic(command, "TOPIC", asked->topic, "The topic")->required();
    add_partition(command, asked->partition, "The partition")->required();
    auto* start = command
                      .add_option_function<std::int64_t>(
                          "--start-offset", [asked](std::int64_t offset) { asked->transaction = offset; },
                          "Offset of the transaction's first record, as 'moldau txn find-hanging' shows it")
                      ->check(whole_number(0, std::numeric_limits<std::int64_t>::max()));
    command.add_flag(
        "--force", asked->force,
        "Abort even if the transaction is not hanging. Its producer may then believe that the commit succeeded");
    flags->add_to(command);
    add_connect_options(command, plan);
    command.footer(
        "The partition's leader writes the abort marker at once. The command rejects a transaction that is\n"
        "not hanging; use 'moldau txn force-terminate' to abort that.\n"
        "\nExamples:\n  moldau txn abort orders --partition 0 --start-offset 1200");
    command.callback([asked, flags, start, &plan] {
        if (start->empty() == flags->id->empty())
            throw CLI::ValidationError(
                "--start-offset",
                "give either this option, or --producer-id with --producer-epoch and --coordinator-epoch");
        if (start->empty()) asked->transaction = flags->owner;
        plan.command = *asked;
    });
}

void define_txn_fence(CLI::App& txn, Plan& plan) {
    auto asked = std::make_shared<TransactionFence>();
    CLI::App& command = *txn.add_subcommand(
        "force-terminate", "Abort the open transactions of transactional ids, and fence their producers");
    add_transactional_ids(command, asked->ids)->required();
    finish_online(
        command, plan, asked,
        "A producer that still runs fails with PRODUCER_FENCED or INVALID_PRODUCER_EPOCH.\n"
        "\nExamples, after 'moldau topic create orders' and 'seq 1000 | moldau produce orders --transactional pay':\n"
        "  moldau txn force-terminate pay");
}

}  // namespace

void define_transactions(CLI::App& root, Plan& plan) {
    CLI::App& txn = add_command_group(root, "txn", "List, describe and abort transactions");
    define_txn_list(txn, plan);
    define_txn_describe(txn, plan);
    define_txn_producers(txn, plan);
    define_txn_find_hanging(txn, plan);
    define_txn_abort(txn, plan);
    define_txn_fence(txn, plan);
}

}  // namespace moldau::cli
