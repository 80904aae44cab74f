#include <ranges>

#include <moldau/base/plural.h>
#include <moldau/client/producer.h>

#include "../commands.h"
#include "output/progress.h"
#include "produce/input_pump.h"
#include "produce/transactions.h"
#include "schemas/connection.h"

namespace moldau::cli {

using protocol::ErrorCode;
using runtime::Task;

namespace {

/// Waits for a topic that is being made; gives the indexes of its partitions.
Task<Outcome<std::vector<std::int32_t>>> find_partitions(Session& session, const Produce& asked) {
    CLI_CO_CHECK(co_await session.refresh(std::vector<std::string>{asked.topic}));
    const TopicInfo* topic = session.topic(asked.topic);
    if (topic == nullptr || topic->error == ErrorCode::unknown_topic_or_partition)
        co_return failed(FailureKind::not_found,
                         fmt::format("topic '{0}' does not exist; 'moldau topic create {0}' creates it", asked.topic));
    CLI_CO_CHECK(check_error(topic->error, fmt::format("topic '{}'", asked.topic)));
    if (asked.partition && !topic->partitions.contains(*asked.partition))
        co_return no_such_partition(asked.topic, *asked.partition, topic->partitions.size());
    co_return keys_of(topic->partitions);
}

ExitCode report_end(const Context& context, const Producer& producer, const InputPump& pump) {
    if (!pump.input_failure().empty()) context.note("moldau: standard input: {}", pump.input_failure());
    if (pump.interrupted() && pump.unsent_bytes() > 0)
        context.note("moldau: the last line was incomplete, and was not sent");
    if (pump.refused() > 5) context.note("moldau: {} lines were not sent", pump.refused());
    if (producer.stopped()) context.report(producer.failure());
    const std::int64_t lost = producer.added() - producer.acknowledged();
    if (lost > 0) {
        // What was refused is not there; what was sent and never answered may be.
        const bool unknown = producer.stopped() && producer.failure().code == FailureKind::timed_out;
        context.note("moldau: {} of {} not acknowledged{}", lost,
                     counted(producer.added(), "record was", "records were"),
                     unknown ? "; they may have been written anyway" : "");
    }
    if (!pump.at_end())
        context.note("moldau: standard input was not read to its end: nothing{} was sent",
                     pump.lines() == 0 ? "" : fmt::format(" after line {}", pump.lines()));
    const bool done =
        lost == 0 && pump.refused() == 0 && pump.input_failure().empty() && !pump.interrupted() && !producer.stopped();
    return done ? ExitCode::ok : ExitCode::failed;
}

/// What is common to both ways of sending.
ProducerOptions options_of(const Produce& asked) {
    ProducerOptions options;
    options.topic = asked.topic;
    options.acks = asked.acks;
    return options;
}

AccumulatorOptions batches_of(const Produce& asked) {
    return {.codec = asked.codec,
            .batch_size_bytes = asked.batch_size_bytes,
            .linger = asked.linger,
            .delivery_timeout = asked.delivery_timeout};
}

/// Tells of an interrupt once, whoever hears of it first.
std::function<void()> interrupt_notice(Terminal& terminal, std::string_view consequence) {
    return [&terminal, consequence, told = std::make_shared<bool>(false)] {
        if (std::exchange(*told, true)) return;
        terminal.write_error(fmt::format("moldau: interrupted; {}. Ctrl-C again ends at once\n", consequence));
    };
}

bool shows_progress(Terminal& terminal) {
    return terminal.error_is_terminal() && !terminal.input_is_terminal();
}

CommandTask produce_plainly(const Context& context, const Produce& asked, std::vector<std::int32_t> partitions,
                            RecordEncoder encoder) {
    AccumulatorOptions batches = batches_of(asked);
    if (asked.idempotent) {
        CLI_CO_TRY(taken,
                   co_await take_producer_id(context.session, "a producer id (not needed with --no-idempotent)"));
        batches.producer = taken;
    }
    // An interrupt ends the input; the whole lines that were read are delivered.
    Terminal& terminal = context.world.terminal;
    const auto tell_of_interrupt = interrupt_notice(terminal, "the records that were already read will still be sent");
    context.world.on_interrupt(tell_of_interrupt);
    Progress progress(context.world.shard, terminal, "Sent", shows_progress(terminal));
    Producer producer(context.session, options_of(asked), batches, std::bind_front(&Progress::add, &progress));
    producer.on_stopped([&terminal] { terminal.end_input(); });
    producer.on_notice(context.notices());
    InputPump pump(context, asked, producer, nullptr, std::move(partitions), std::move(encoder));
    co_await pump.run();
    if (pump.interrupted()) tell_of_interrupt();  // the shard may not have come to it yet
    co_await producer.finish();
    progress.finish();
    if (asked.acks == 0) {
        CLI_CO_CHECK(co_await context.session.settle());
    }
    co_return report_end(context, producer, pump);
}

std::string id_of(const TransactionOptions& options, runtime::Random& random) {
    return options.id.empty() ? fmt::format("moldau-produce-{:016x}", random.next()) : options.id;
}

/// Says what became of the records when not all of them were committed.
void report_uncommitted(const Context& context, const Transactions& transactions, const std::string& id) {
    if (transactions.is_in_doubt()) {
        context.note("moldau: the last transaction may have been committed: 'moldau txn describe {}' shows it", id);
    } else if (transactions.abort_failure()) {
        context.note("moldau: the cluster will abort the open transaction after its timeout: {}",
                     transactions.abort_failure()->message);
    } else if (transactions.open_records() > 0) {
        context.note("moldau: the open transaction was aborted");
    }
    if (transactions.committed() > 0) {
        context.note("moldau: {} committed, counted from the start of the input",
                     counted(transactions.committed(), "record was", "records were"));
    } else if (!transactions.is_in_doubt()) {
        context.note("moldau: no record was committed");
    }
}

CommandTask produce_in_transactions(const Context& context, const Produce& asked, std::vector<std::int32_t> partitions,
                                    RecordEncoder encoder) {
    const TransactionOptions& options = *asked.transactions;
    TransactionalId id(context.session, id_of(options, context.world.shard.random()), options.timeout,
                       context.notices());
    CLI_CO_CHECK(co_await id.begin());

    Terminal& terminal = context.world.terminal;
    const auto tell_of_interrupt = interrupt_notice(terminal, "the open transaction will be aborted");
    Progress progress(context.world.shard, terminal, "Sent", shows_progress(terminal));
    AccumulatorOptions batches = batches_of(asked);
    batches.producer = id.producer();
    batches.transactional = true;
    ProducerOptions sending = options_of(asked);
    sending.transactional_id = id.id();
    sending.max_produce_version = id.max_produce_version();
    if (id.adds_partitions())
        sending.add_partitions = [&id, &asked](std::vector<std::int32_t> added) {
            return id.add_partitions(asked.topic, std::move(added));
        };
    Producer producer(context.session, std::move(sending), batches, std::bind_front(&Progress::add, &progress));
    producer.on_stopped([&terminal] { terminal.end_input(); });
    producer.on_notice(context.notices());
    context.world.on_interrupt([tell_of_interrupt, &producer] {
        tell_of_interrupt();
        producer.abandon({});
    });
    Transactions transactions(options, id, producer);
    InputPump pump(context, asked, producer, &transactions, std::move(partitions), std::move(encoder));
    co_await pump.run();

    Failure failure;
    if (pump.interrupted()) tell_of_interrupt();
    if (!pump.input_failure().empty()) failure.message = "standard input: " + pump.input_failure();
    if (pump.at_end() && pump.input_failure().empty()) {
        co_await transactions.finish();
    } else {
        co_await transactions.abort(failure);
    }
    context.world.on_interrupt(tell_of_interrupt);  // the producer goes
    progress.finish();
    if (!producer.stopped()) co_return ExitCode::ok;
    if (!producer.failure().message.empty()) context.report(producer.failure());
    report_uncommitted(context, transactions, id.id());
    co_return ExitCode::failed;
}

}  // namespace

CommandTask run_command(const Context& context, const Produce& asked) {
    if (asked.key_schema || asked.value_schema) CLI_CO_CHECK(co_await check_registry_of_cluster(context));
    CLI_CO_TRY(partitions, co_await find_partitions(context.session, asked));
    Outcome<RecordEncoder> encoder;
    if (asked.key_schema || asked.value_schema)
        encoder = co_await runtime::run_blocking(context.world.disk, context.world.shard, [&] {
            return RecordEncoder::load(asked, *context.connect, context.security);
        });
    if (!encoder) co_return context.report(encoder.error());
    auto* send = asked.transactions ? &produce_in_transactions : &produce_plainly;
    co_return co_await send(context, asked, std::move(partitions), std::move(*encoder));
}

}  // namespace moldau::cli
