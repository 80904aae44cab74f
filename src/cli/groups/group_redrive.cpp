// Sends the dead letters of a share group back to their partitions, each once. Its progress is stored as the offsets of
// a consumer group, so that the next run begins with the new letters. A run is a member of that group, so that no two
// work on one partition of letters. A transaction would not do, because most consumers read aborted records too.

#include <sstream>

#include <fmt/ranges.h>

#include <moldau/base/json.h>
#include <moldau/client/admin/configs.h>
#include <moldau/client/group_client.h>
#include <moldau/client/membership.h>
#include <moldau/client/offsets.h>
#include <moldau/client/producer.h>
#include <moldau/client/schemas_topic.h>
#include <moldau/client/single_partition.h>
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

/// A run after a killed one waits for so long.
constexpr std::int32_t session_timeout_ms = 10'000;

/// Committed as the metadata of an offset before records are sent, so that the run after an interruption finds them.
/// It covers the letters from that offset on. Those of partitions that sort before `source` have all been sent.
struct Sending {
    Offset letters_end{};
    TopicPartition source{};
    Offset source_end{INT64_MAX};  ///< before the first record was sent
    /// Of `source` when the last producer was added. In a mirrored or restored topic, its id may be another client's.
    std::string topic_id{};
    std::vector<ProducerId> producers{};
};

std::string text_of_sending(const Sending& sending) {
    return fmt::format("{} {} {} {} {} {}", sending.letters_end, sending.source.topic, sending.source.partition,
                       sending.source_end, sending.topic_id, fmt::join(sending.producers, " "));
}

std::optional<Sending> parse_sending(const std::string& text) {
    std::istringstream words(text);
    Sending sending;
    std::int64_t letters_end = 0;
    std::int64_t source_end = 0;
    words >> letters_end >> sending.source.topic >> sending.source.partition >> source_end >> sending.topic_id;
    for (std::int64_t id = 0; words >> id;) sending.producers.emplace_back(id);
    sending.letters_end = Offset(letters_end);
    sending.source_end = Offset(source_end);
    return sending.producers.empty() ? std::nullopt : std::optional(sending);
}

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
        is_unknown_ = described && !*described;
        CLI_CO_TRY(topic, co_await find_letter_topic());
        CLI_CO_TRY(indexes, co_await find_partition_indexes(session_, topic, std::nullopt));
        TopicPartitionSet partitions;
        for (const std::int32_t index : indexes) partitions.insert({topic, index});
        CLI_CO_TRY(ends, co_await list_offsets(session_, partitions, latest_offset, false, groups_.outage()));
        if (asked_.execute)
            member_.emplace(
                session_, groups_,
                MembershipOptions{.group = progress_group_, .topic = topic, .session_timeout_ms = session_timeout_ms});
        while (true) {
            if (member_) {
                CLI_CO_TRY(assigned, co_await member_->join());
                partitions = assigned.value_or(TopicPartitionSet());
                std::erase_if(partitions, [&ends](const TopicPartition& each) { return !ends.contains(each); });
            }
            CLI_CO_CHECK(co_await redrive(partitions, ends));
            if (!must_rejoin()) break;
        }
        if (partitions.size() < ends.size())
            co_return failed(FailureKind::other,
                             "another run is sending letters of this group; repeat the command after it");
        if (is_unknown_)
            co_return failed(FailureKind::not_found,
                             fmt::format("there is no share group '{}', and topic '{}' has no dead letters from it",
                                         asked_.group, topic));
        co_return Outcome<>();
    }

    Task<void> finish() {
        if (member_) co_await member_->leave();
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

    bool must_rejoin() const { return member_ && member_->must_rejoin(); }

    Task<Outcome<>> redrive(const TopicPartitionSet& partitions, const PartitionOffsets& ends) {
        CLI_CO_TRY(starts, co_await list_offsets(session_, partitions, earliest_offset, false, groups_.outage()));
        OffsetMetadata metadata;
        CLI_CO_TRY(done, co_await groups_.committed(progress_group_, &metadata));
        if (!done.empty()) is_unknown_ = false;
        for (const TopicPartition& partition : partitions) {
            Offset next = std::max(starts.at(partition), done[partition]);
            std::optional<Sending> interrupted = parse_sending(metadata[partition]);
            while (next < ends.at(partition) && !must_rejoin()) {
                CLI_CO_TRY(after, co_await redrive_next(partition, next, ends.at(partition), interrupted));
                next = after;
                interrupted.reset();
            }
        }
        co_return Outcome<>();
    }

    /// Sends the letters of one fetch, or else the rest of the interrupted ones. Returns the offset after them.
    Task<Outcome<Offset>> redrive_next(const TopicPartition& partition, Offset from, Offset end,
                                       const std::optional<Sending>& interrupted) {
        Letters letters{.next = from};
        if (!interrupted) CLI_CO_CHECK(co_await read_letters(session_, partition, end, asked_.group, letters));
        while (interrupted && letters.next < interrupted->letters_end)
            CLI_CO_CHECK(co_await read_letters(session_, partition, interrupted->letters_end, asked_.group, letters));
        if (interrupted)
            letters.by_source.erase(letters.by_source.begin(), letters.by_source.lower_bound(interrupted->source));
        if (!letters.by_source.empty()) is_unknown_ = false;
        // The advice is to reset the offset, which would forget that some of these letters were sent.
        for (const auto& [source, of_source] : letters.by_source) CLI_CO_CHECK(co_await check_target(source));
        for (auto& [source, of_source] : letters.by_source) {
            Sending sending{.letters_end = letters.next, .source = source};
            SentRecords sent;
            if (interrupted && interrupted->source == source) {
                sending = *interrupted;
                CLI_CO_TRY(found, co_await find_sent(session_, source, sending.source_end, sending.producers,
                                                     groups_.outage()));
                sent = std::move(found);
            }
            if (!sent.is_complete) {
                co_return failed(FailureKind::other,
                                 fmt::format("an interrupted run may have sent the letters {0} to {1} of {2}, and {3} "
                                             "no longer has the records of that time. "
                                             "Run 'moldau group reset-offsets {4} --topic {5}:{6} --execute' with "
                                             "--to-offset {0} to send them again, or --to-offset {7} to skip them",
                                             from, letters.next - 1, to_text(partition), to_text(source),
                                             progress_group_, partition.topic, partition.partition, letters.next));
            }
            const TopicInfo* topic = session_.topic(source.topic);
            const std::string topic_id = topic == nullptr ? "unknown" : topic->id.to_string();
            if (member_ && std::exchange(sending.topic_id, topic_id) != topic_id) {
                const TopicPartitionSet only{source};
                CLI_CO_TRY(ends, co_await list_offsets(session_, only, latest_offset, false, groups_.outage()));
                CLI_CO_TRY(identity, co_await take_producer_id(session_, "a producer id"));
                sending.source_end = std::min(sending.source_end, ends.at(source));
                sending.producers.push_back(identity.id);
                sent.next_sequence = 0;
                const std::string text = text_of_sending(sending);
                CLI_CO_CHECK(co_await commit(partition, from, text));
            }
            CLI_CO_CHECK(co_await send_back(sending, of_source, sent));
        }
        const std::string nothing;
        if (!is_unknown_) CLI_CO_CHECK(co_await commit(partition, letters.next, nothing));
        co_return letters.next;
    }

    Task<Outcome<>> check_target(const TopicPartition& source) {
        if (Outcome<> allowed = client::check_target_of_copies(source.topic); !allowed)
            co_return failed(FailureKind::other, fmt::format("dead letters of the internal topic '{}' are not sent "
                                                             "back; skip them with 'moldau group reset-offsets {}'",
                                                             source.topic, progress_group_));
        const auto found = co_await find_partition_indexes(session_, source.topic, source.partition);
        if (!found && found.error().code != FailureKind::not_found) co_return std::unexpected(found.error());
        if (!found)
            co_return failed(
                FailureKind::not_found,
                fmt::format(
                    "{} does not exist. Create it, or skip its dead letters with 'moldau group reset-offsets {}'",
                    to_text(source), progress_group_));
        co_return Outcome<>();
    }

    Task<Outcome<>> send_back(const Sending& sending, PartitionLetters& letters, SentRecords& sent) {
        // The sequences go on, so the broker rejects the records if `sent` lacks some that arrived late.
        const AccumulatorOptions batches{
            .codec = protocol::Codec::lz4,
            .batch_size_bytes = std::size_t{64} << 10,
            .linger = std::chrono::milliseconds(100),
            .producer = {member_ ? sending.producers.back() : no_producer_id, ProducerEpoch(0)},
            .first_sequence = sent.next_sequence};
        Producer producer(session_, {.topic = sending.source.topic, .max_batches_per_partition = 1}, batches);
        RedriveCount& count = counts_[sending.source];
        while (!letters.empty() && !producer.stopped()) {
            const auto contents = co_await take_originals(session_, sending.source, letters);
            if (!contents) {
                producer.abandon(contents.error());
                break;
            }
            for (const std::optional<RecordContent>& content : *contents) {
                if (content && sent.hashes.extract(hash_of(*content))) continue;
                if (content && asked_.execute)
                    add(producer, sending.source.partition, *content);
                else
                    ++(content ? count.records : count.gone);
            }
            producer.dispatch();
            co_await producer.wait_for_room();
        }
        co_await producer.finish();
        count.records += producer.acknowledged();
        if (producer.stopped()) co_return std::unexpected(producer.failure());
        co_return Outcome<>();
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

    Task<Outcome<>> commit(const TopicPartition& partition, Offset next, const std::string& text) {
        if (!member_) co_return Outcome<>();
        const PartitionOffsets offsets{{partition, next}};
        const OffsetMetadata metadata{{partition, text}};
        co_return co_await member_->commit(offsets, metadata);
    }

    Session& session_;
    const GroupRedrive& asked_;
    GroupClient groups_;
    const std::string progress_group_;
    std::optional<Membership> member_;  // with --execute
    bool is_unknown_ = false;           // no share group, letter or progress has that name so far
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
