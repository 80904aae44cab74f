#include <list>

#include <moldau/client/offsets.h>
#include <moldau/client/outage.h>
#include <moldau/runtime/all.h>

#include "../commands.h"
#include "consume/group_reader.h"
#include "consume/printer.h"
#include "consume/share_reader.h"
#include "output/progress.h"
#include "schemas/connection.h"
#include "topics/moments.h"
#include "topics/selection.h"

namespace moldau::cli {

using protocol::ErrorCode;
using runtime::Task;

namespace {

Task<Outcome<std::vector<std::int32_t>>> find_partitions(Session& session, const Consume& asked) {
    CLI_CO_CHECK(co_await session.refresh(std::vector<std::string>{asked.topic}));
    const TopicInfo* topic = session.topic(asked.topic);
    if (topic == nullptr || topic->error == ErrorCode::unknown_topic_or_partition)
        co_return failed(FailureKind::not_found,
                         fmt::format("topic '{}' does not exist; 'moldau topic list' lists the topics", asked.topic));
    CLI_CO_CHECK(check_error(topic->error, fmt::format("topic '{}'", asked.topic)));
    for (const std::int32_t index : asked.partitions)
        if (!topic->partitions.contains(index))
            co_return no_such_partition(asked.topic, index, topic->partitions.size());
    co_return asked.partitions.empty() ? keys_of(topic->partitions) : asked.partitions;
}

Result<RecordFormat> format_of(const Consume& asked) {
    if (asked.json) return RecordFormat::json_lines();
    return RecordFormat::parse(asked.format.empty() ? "%v\\n" : asked.format, asked.null_text);
}

/// What a consumer of the partitions begins and, with --exit-at-end, ends at.
struct Range {
    std::map<std::int32_t, Offset> starts;
    std::map<std::int32_t, Offset> ends;
    bool ends_early = false;  ///< --until ends a partition before its last record
};

/// Requires: the times of `asked` are resolved.
Task<Outcome<Range>> find_range(const Context& context, Session& session, const Consume& asked) {
    CLI_CO_TRY(partitions, co_await find_partitions(session, asked));
    Outage outage(context.world.shard, context.notices());
    CLI_CO_TRY(starts,
               co_await find_start(session, asked.topic, partitions, asked.start, asked.read_committed, outage));
    Range range{std::move(starts), {}};
    if (!asked.exit_at_end && !asked.until) co_return range;
    CLI_CO_TRY(ends,
               co_await list_offsets(session, asked.topic, partitions, latest_offset, asked.read_committed, outage));
    range.ends = std::move(ends);
    if (!asked.until) co_return range;
    CLI_CO_TRY(found, co_await list_offsets(session, asked.topic, partitions, Timestamp(asked.until->ms),
                                            asked.read_committed, outage));
    for (const auto& [index, offset] : found) {
        const Offset end = std::max(offset, range.starts[index]);
        if (offset == no_offset || end >= range.ends[index]) continue;
        range.ends[index] = end;
        range.ends_early = true;
    }
    co_return range;
}

Outcome<Consume> with_times_resolved(const Context& context, Consume asked) {
    using Kind = StartPosition::Kind;
    if (asked.start.kind == Kind::time || asked.start.kind == Kind::ago)
        asked.start = {Kind::time,
                       resolve_and_print(context, {asked.start.value, asked.start.kind == Kind::ago}).value()};
    if (asked.until) asked.until = Moment{resolve_and_print(context, *asked.until).value(), false};
    if (asked.until && asked.start.kind == Kind::time && asked.until->ms < asked.start.value)
        return failed(FailureKind::invalid, "--until is earlier than --since");
    return asked;
}

Outcome<> open_decoder(const Context& context, const Consume& asked, std::optional<SchemaDecoder>& decoder) {
    if (!asked.decode) return {};
    MOLDAU_TRY(registry, connect_to_registry(*context.connect, context.security));
    decoder.emplace(std::move(registry), asked.topic, context.notices());
    return {};
}

/// What ends the command in good order; none: it is over.
void on_end(const Context& context, Printer& printer, const std::function<void()>& end) {
    printer.on_idle(end);
    context.world.on_interrupt(end);
    if (!end) return context.world.on_output_closed({});
    context.world.on_output_closed([&printer, end] {
        printer.on_output_closed();
        end();
    });
}

/// A consumer needs a session of its own, because its requests wait at the brokers.
struct TopicReading {
    std::unique_ptr<Session> session{};  ///< null for the first topic, which uses the command's
    std::optional<SchemaDecoder> decoder{};
    RecordSource source{};
    std::optional<Consumer> consumer{};
    std::optional<Timestamp> early_end{};  ///< the time of --until, if it ends a partition before its last record
};

Task<Outcome<>> prepare_readings(const Context& context, const Consume& asked, std::list<TopicReading>& readings) {
    constexpr std::int32_t max_topics = 100;
    std::vector<std::string> names = asked.more_topics;
    names.insert(names.begin(), asked.topic);
    CLI_CO_TRY(topics, co_await find_topics(context.session, std::move(names), InternalTopics::excluded));
    if (topics.size() > max_topics)
        co_return failed(FailureKind::invalid, fmt::format("{} topics are selected, but one command reads at most {}",
                                                           topics.size(), max_topics));
    CLI_CO_TRY(each, with_times_resolved(context, asked));
    for (const std::string& topic : topics) {
        each.topic = topic;
        TopicReading& reading = readings.emplace_back();
        if (readings.size() > 1) reading.session = context.session.another();
        Session& session = reading.session ? *reading.session : context.session;
        CLI_CO_TRY(range, co_await find_range(context, session, each));
        CLI_CO_CHECK(open_decoder(context, each, reading.decoder));
        reading.source = {topic, reading.decoder ? &*reading.decoder : nullptr};
        if (asked.until) reading.source.ends = range.ends;
        if (range.ends_early) reading.early_end = Timestamp(each.until->ms);
        ConsumerOptions options;
        options.topic = topic;
        options.read_committed = asked.read_committed;
        // The text of such a part about fits into the pipe of `produce --json`, so both commands work at once.
        if (asked.json) options.max_partition_bytes = 512 << 10;
        options.max_bytes /= static_cast<std::int32_t>(topics.size());
        reading.consumer.emplace(session, std::move(options), range.starts, range.ends).on_notice(context.notices());
    }
    co_return Outcome<>();
}

Task<Outcome<>> print_topic(Printer& printer, Consumer& consumer, const RecordSource& source,
                            const std::function<void()>& stop_all) {
    const Outcome<> printed = co_await printer.run(consumer, &source);
    if (!printed || printer.is_full()) stop_all();
    co_await consumer.finish();
    co_return printed;
}

Task<Outcome<>> consume_alone(const Context& context, const Consume& asked, Printer& printer) {
    std::list<TopicReading> readings;
    CLI_CO_CHECK(co_await prepare_readings(context, asked, readings));
    const std::function<void()> stop_all = [&readings] {
        for (TopicReading& each : readings) each.consumer->stop();
    };
    on_end(context, printer, stop_all);
    std::vector<Task<Outcome<>>> tasks;
    for (TopicReading& each : readings) tasks.push_back(print_topic(printer, *each.consumer, each.source, stop_all));
    const std::vector<Outcome<>> results = co_await runtime::all(context.world.shard, std::move(tasks));
    on_end(context, printer, {});
    for (const Outcome<>& printed : results)
        if (!printed && printed.error().code != FailureKind::none) co_return printed;
    const auto cut =
        std::ranges::find_if(readings, [](const TopicReading& each) { return each.early_end.has_value(); });
    if (cut != readings.end() && !printer.is_full())
        context.note(
            "moldau: --until stops reading a partition at its first record of that time or later. If timestamps are "
            "out of order, older records may follow; --exit-at-end --where 'timestamp < {}' finds them all",
            cut->early_end->value());
    co_return Outcome<>();
}

/// `Reader`: GroupReader or ShareReader.
template <class Reader>
Task<Outcome<>> consume_in_group(const Context& context, const Consume& asked, Printer& printer) {
    // A group can wait for a topic, but whoever misspelt one would wait for ever.
    CLI_CO_CHECK(co_await find_partitions(context.session, asked));
    Reader reader(context.session, asked, printer, context.notices());
    on_end(context, printer, [&reader] { reader.stop(); });
    const Outcome<> done = co_await reader.run();
    on_end(context, printer, {});
    co_return done;
}

}  // namespace

CommandTask run_command(const Context& context, const Consume& asked) {
    Result<RecordFormat> format = format_of(asked);
    if (!format) co_return failed(FailureKind::invalid, format.error().message);
    std::optional<SchemaDecoder> decoder;
    if (asked.decode) CLI_CO_CHECK(co_await check_registry_of_cluster(context));
    CLI_CO_CHECK(open_decoder(context, asked, decoder));
    Terminal& terminal = context.world.terminal;
    Progress progress(context.world.shard, terminal, "Read",
                      terminal.error_is_terminal() && !terminal.output_is_terminal());
    Printer printer(context.world, asked, std::move(*format), progress, decoder ? &*decoder : nullptr);
    auto* read = &consume_alone;
    if (!asked.group.empty()) read = &consume_in_group<GroupReader>;
    if (!asked.share_group.empty()) read = &consume_in_group<ShareReader>;
    const Outcome<> done = co_await read(context, asked, printer);
    const ExitCode code = done || done.error().code == FailureKind::none ? ExitCode::ok : context.report(done.error());
    progress.finish();
    if (context.is_kafka_tool()) context.note("Processed a total of {} messages", printer.count());
    co_return code;
}

}  // namespace moldau::cli
