// Sends the dead letters of a share group back to their partitions. Its progress is stored as the offsets of a consumer
// group, so that the next run begins with the new letters.

#include <memory>

#include <moldau/base/json.h>
#include <moldau/client/admin/configs.h>
#include <moldau/client/group_client.h>
#include <moldau/client/offsets.h>
#include <moldau/client/producer.h>
#include <moldau/client/schemas_topic.h>
#include <moldau/protocol/redrive_group.h>

#include "../commands.h"
#include "groups/letters.h"
#include "output/table.h"

namespace moldau::cli {
namespace {

using protocol::ErrorCode;
using runtime::Task;

struct RedriveCount {
    std::int64_t records = 0;
    std::int64_t gone = 0;  ///< letters without a copy whose records are deleted
};

class Redrive {
 public:
    Redrive(const Context& context, const GroupRedrive& asked)
        : session_(context.session),
          asked_(asked),
          groups_(session_, context.notices()),
          progress_group_(asked.group + std::string(protocol::redrive_group_suffix)) {}

    Task<Outcome<>> run() {
        // A deleted group may have left letters, so only a missing group without any is an error.
        const auto described = co_await groups_.describe_share_group(asked_.group);
        const bool is_missing = described && !*described;
        CLI_CO_TRY(topic, co_await find_letter_topic());
        CLI_CO_TRY(count, co_await count_partitions(topic));
        TopicPartitionSet partitions;
        for (std::int32_t index = 0; index < count; ++index) partitions.insert({topic, index});
        CLI_CO_TRY(starts, co_await list_offsets(session_, partitions, earliest_offset, false, groups_.outage()));
        CLI_CO_TRY(ends, co_await list_offsets(session_, partitions, latest_offset, false, groups_.outage()));
        CLI_CO_TRY(done, co_await groups_.committed(progress_group_));
        for (const TopicPartition& partition : partitions) {
            Offset next = starts.at(partition);
            if (const auto found = done.find(partition); found != done.end()) next = std::max(next, found->second);
            while (next < ends.at(partition)) {
                CLI_CO_TRY(letters, co_await read_letters(session_, partition, next, ends.at(partition), asked_.group));
                // These letters share one commit, so a failure after some were sent would repeat them in each run.
                for (const auto& [source, of_source] : letters.by_source) {
                    CLI_CO_CHECK(co_await check_target(source));
                }
                for (auto& [source, of_source] : letters.by_source) {
                    CLI_CO_CHECK(co_await send_back(source, of_source));
                }
                next = letters.next;
                if (!asked_.execute || (is_missing && counts_.empty())) continue;
                CLI_CO_CHECK(co_await commit(partition, next));
            }
        }
        if (is_missing && counts_.empty() && done.empty())
            co_return failed(FailureKind::not_found,
                             fmt::format("there is no share group '{}', and topic '{}' has no dead letters from it",
                                         asked_.group, topic));
        co_return Outcome<>();
    }

    Task<void> finish() {
        for (auto& [topic, producer] : producers_) co_await producer->finish();
    }

    const std::map<TopicPartition, RedriveCount>& counts() const { return counts_; }

 private:
    Task<Outcome<std::string>> find_letter_topic() {
        if (!asked_.from.empty()) co_return asked_.from;
        const std::vector<std::string> keys{"errors.deadletterqueue.topic.name"};
        const ConfigEntity group{ConfigEntity::Kind::group, asked_.group};
        CLI_CO_TRY(settings, co_await fetch_configs(session_, group, keys));
        const std::string topic = settings.empty() ? "" : settings.front().value.value_or("");
        if (!topic.empty()) co_return topic;
        co_return failed(FailureKind::not_found,
                         fmt::format("group '{}' has no {}; name the topic with --from", asked_.group, keys.front()));
    }

    Task<Outcome<std::int32_t>> count_partitions(std::string name) {
        std::vector<std::string> topics{name};
        CLI_CO_CHECK(co_await session_.refresh(std::move(topics)));
        const TopicInfo* topic = session_.topic(name);
        const ErrorCode error = topic == nullptr ? ErrorCode::unknown_topic_or_partition : topic->error;
        if (error != ErrorCode::none) co_return std::unexpected(failure_of(error, fmt::format("topic '{}'", name)));
        co_return static_cast<std::int32_t>(topic->partitions.size());
    }

    Task<Outcome<>> check_target(const TopicPartition& source) {
        if (Outcome<> allowed = client::check_target_of_copies(source.topic); !allowed)
            co_return failed(FailureKind::other, fmt::format("dead letters of the internal topic '{}' are not sent "
                                                             "back; skip them with 'moldau group reset-offsets {}'",
                                                             source.topic, progress_group_));
        const Outcome<std::int32_t> partitions = co_await count_partitions(source.topic);
        if (!partitions && partitions.error().code != FailureKind::not_found)
            co_return std::unexpected(partitions.error());
        if (source.partition < 0 || source.partition >= partitions.value_or(0))
            co_return failed(
                FailureKind::not_found,
                fmt::format(
                    "{} does not exist. Create it, or skip its dead letters with 'moldau group reset-offsets {}'",
                    to_text(source), progress_group_));
        co_return Outcome<>();
    }

    Task<Outcome<>> send_back(const TopicPartition& source, PartitionLetters& letters) {
        RedriveCount& count = counts_[source];
        Producer& producer = producer_of(source.topic);
        std::int64_t added = 0;
        while (!letters.empty() && !producer.stopped()) {
            CLI_CO_TRY(contents, co_await take_originals(session_, source, letters));
            for (const std::optional<RecordContent>& content : contents) {
                ++(content ? added : count.gone);
                if (content && asked_.execute) add(producer, source.partition, *content);
            }
            producer.dispatch();
            co_await producer.wait_for_room();
        }
        co_await producer.flush();
        if (producer.stopped()) co_return std::unexpected(producer.failure());
        count.records += added;
        co_return Outcome<>();
    }

    Producer& producer_of(const std::string& topic) {
        std::unique_ptr<Producer>& producer = producers_[topic];
        if (!producer)
            producer = std::make_unique<Producer>(
                session_, ProducerOptions{.topic = topic, .max_batches_per_partition = 1},
                AccumulatorOptions{.codec = protocol::Codec::lz4, .batch_size_bytes = std::size_t{64} << 10});
        return *producer;
    }

    void add(Producer& producer, std::int32_t partition, const RecordContent& content) {
        const auto view = [](const std::optional<Bytes>& bytes) {
            return bytes ? std::optional<ByteView>(*bytes) : std::nullopt;
        };
        std::vector<protocol::HeaderView> headers;
        headers.reserve(content.headers.size());
        for (const auto& [key, value] : content.headers) headers.push_back({key, view(value)});
        producer.add(partition,
                     {session_.shard().clock().wall_time(), view(content.key), view(content.value), headers});
    }

    Task<Outcome<>> commit(const TopicPartition& partition, Offset next) {
        const PartitionOffsets offsets{{partition, next}};
        const Committer nobody;
        CLI_CO_TRY(errors, co_await groups_.commit(progress_group_, nobody, offsets));
        for (const auto& [name, error] : errors)
            if (error != ErrorCode::none)
                co_return std::unexpected(failure_of(error, fmt::format("the offsets of group '{}'", progress_group_)));
        co_return Outcome<>();
    }

    Session& session_;
    const GroupRedrive& asked_;
    GroupClient groups_;
    const std::string progress_group_;
    std::map<std::string, std::unique_ptr<Producer>> producers_;
    std::map<TopicPartition, RedriveCount> counts_;
};

void print_redriven(const Context& context, const GroupRedrive& asked,
                    const std::map<TopicPartition, RedriveCount>& counts) {
    Json json;
    json.begin_array();
    Table table({{"TOPIC"}, {"PARTITION", Align::right}, {"RECORDS", Align::right}, {"GONE", Align::right}});
    for (const auto& [source, count] : counts) {
        json.begin_object().field("topic", source.topic).field("partition", source.partition);
        json.field("records", count.records).field("gone", count.gone).field("executed", asked.execute).end_object();
        table.add({source.topic, std::to_string(source.partition), std::to_string(count.records),
                   std::to_string(count.gone)});
    }
    if (context.json()) return context.print(json.end_array().take() + "\n");
    if (table.empty()) return context.note("Group '{}' has no new dead letters.", asked.group);
    context.print(table.text());
    if (!asked.execute)
        context.note("Nothing was sent; add --execute to send these records back to their original topics.");
}

}  // namespace

CommandTask run_command(const Context& context, const GroupRedrive& asked) {
    Redrive redrive(context, asked);
    const Outcome<> done = co_await redrive.run();
    co_await redrive.finish();
    if (done || !redrive.counts().empty()) print_redriven(context, asked, redrive.counts());
    co_return done ? ExitCode::ok : context.report(done.error());
}

}  // namespace moldau::cli
