#include "records.h"

#include <algorithm>
#include <functional>

#include <moldau/base/assert.h>
#include <moldau/client/offsets.h>
#include <moldau/client/single_partition.h>
#include <moldau/runtime/all.h>

#include "source_offsets.h"

namespace moldau::mirror {

using runtime::Task;
namespace round_problems = client::round_problems;

namespace {

constexpr std::size_t partitions_at_once = 4;
constexpr std::int32_t page_bytes = 1 << 20;
constexpr runtime::Duration empty_page_pause = std::chrono::milliseconds(20);
/// Bounds the memory for one batch after decompression.
constexpr std::size_t max_compared_batch_bytes = 256 << 20;

std::uint64_t hash_of(ByteView bytes) {
    return std::hash<std::string_view>()(text_of(bytes));
}

RecordDigest digest_of(Offset offset, Timestamp timestamp, const protocol::RecordView& record) {
    constexpr std::uint64_t odd_factor = 0x9e3779b97f4a7c15;
    std::uint64_t content = record.value ? hash_of(*record.value) : 0;
    for (const std::uint64_t part : {hash_of(record.header_bytes), static_cast<std::uint64_t>(timestamp.value())})
        content = (content * odd_factor) + part;
    return {offset, record.key ? std::optional(hash_of(*record.key)) : std::nullopt, content, !record.value};
}

client::RoundProblem problem_of(const client::TopicPartition& name, const RecordDifference& difference) {
    const std::string text = fmt::format("in partition {}, {}", name.partition, difference.text);
    switch (difference.kind) {
        case RecordDifference::Kind::deletions:
            return {std::string(round_problems::deletions), name.topic,
                    fmt::format("it has missed deletions: {}; 'moldau mirror restore' copies the topic again", text)};
        case RecordDifference::Kind::gaps:
            return {std::string(round_problems::deletions), name.topic,
                    fmt::format("it lacks records: {}; 'moldau mirror restore' copies the topic again", text)};
        case RecordDifference::Kind::unknown:
            return {std::string(round_problems::undecided), name.topic,
                    fmt::format("its records cannot be compared: {}; repeat this after the next compaction", text)};
        case RecordDifference::Kind::records:
            break;
    }
    return {std::string(round_problems::records), name.topic,
            text + "; save the records that you need, and delete the topic here to copy it again"};
}

}  // namespace

RecordCheck::RecordCheck(SessionPtr source, SessionPtr local)
    : source_(std::move(source)),
      local_(std::move(local)),
      begun_at_(local_->shard().clock().wall_time()),
      used_at_(local_->shard().now()),
      reader_(max_compared_batch_bytes) {}

Task<Outcome<>> RecordCheck::begin(std::shared_ptr<const metadata::Image> image, std::string source_cluster_id,
                                   std::vector<std::string> topics) {
    MOLDAU_CO_CHECK(co_await refresh_source(*source_, std::move(source_cluster_id), topics));
    MOLDAU_CO_CHECK(co_await local_->refresh(topics));
    MOLDAU_CO_TRY(their_settings, co_await ask_settings(*source_, topics));
    MOLDAU_CO_TRY(own_settings, co_await ask_settings(*local_, topics));
    std::vector<client::TopicPartition> partitions;
    std::set<std::string> compacted;
    for (const std::string& name : topics) {
        const metadata::MirrorTopic mirrored = metadata::mirror_topic_of(*image, name);
        const std::string obstacle = obstacle_at_source(source_->topic(name), mirrored);
        if (!is_copy(mirrored.state) || !obstacle.empty())
            co_return client::failed(
                client::FailureKind::invalid,
                fmt::format("topic '{}': {}", name, obstacle.empty() ? "it is no copy" : obstacle));
        MOLDAU_CO_CHECK(their_settings.at(name));
        MOLDAU_CO_CHECK(own_settings.at(name));
        const bool has_own_policy = !metadata::settings_owned_by_mirror(*image, name).contains("cleanup.policy");
        if (retention_in(*their_settings.at(name)).compacts ||
            (has_own_policy && retention_in(*own_settings.at(name)).compacts))
            compacted.insert(name);
        const metadata::TopicPtr own = image->find_topic(std::string_view(name));
        topics_[name] = own->id;
        for (const auto& [index, partition] : own->partitions) partitions.push_back({name, index.value()});
    }
    MOLDAU_CO_TRY(starts, co_await ask_common_starts(std::move(partitions)));
    for (const auto& [name, start] : starts) {
        const bool is_compacted = compacted.contains(name.topic);
        if (is_compacted || !metadata::mirror_topic_of(*image, name.topic).current_at) {
            queue_.push_back({name, RecordComparison(start, is_compacted)});
        } else {
            const metadata::TopicPtr own = image->find_topic(std::string_view(name.topic));
            queue_each_replica(name, start, *own->partitions.find(PartitionIndex(name.partition)));
        }
    }
    co_return Outcome<>();
}

void RecordCheck::queue_each_replica(const client::TopicPartition& name, Offset start,
                                     const metadata::Partition& partition) {
    for (const NodeId replica : partition.replicas) {
        queue_.push_back({name, RecordComparison(start, false), replica});
        if (std::ranges::count(partition.isr, replica) > 0) continue;
        differences_[name.topic] = {
            std::string(round_problems::uncompared), name.topic,
            fmt::format("partition {} is not compared, because its replica on broker {} is out of sync", name.partition,
                        replica)};
    }
}

Task<Outcome<client::PartitionOffsets>> RecordCheck::ask_common_starts(std::vector<client::TopicPartition> partitions) {
    std::map<TopicPartition, Timestamp> queries;
    for (TopicPartition& name : partitions) queries.emplace(std::move(name), client::earliest_offset);
    client::PartitionOffsets starts;
    for (client::Session* session : {source_.get(), local_.get()}) {
        MOLDAU_CO_TRY(responses, co_await ask_leaders_for_offsets(*session, queries));
        for (const auto& [name, response] : responses) {
            if (response.error != protocol::ErrorCode::none)
                co_return std::unexpected(client::failure_of(response.error, to_text(name)));
            Offset& start = starts.try_emplace(name, response.offset).first->second;
            start = std::max(start, response.offset);
        }
    }
    co_return starts;
}

Task<Outcome<>> RecordCheck::work(runtime::TimePoint deadline) {
    std::vector<Task<Outcome<>>> workers;
    workers.reserve(partitions_at_once);
    for (std::size_t i = 0; i < partitions_at_once; ++i) workers.push_back(work_on_queue(deadline));
    const std::vector<Outcome<>> outcomes = co_await runtime::all(local_->shard(), std::move(workers));
    used_at_ = local_->shard().now();
    for (const Outcome<>& outcome : outcomes) MOLDAU_CO_CHECK(outcome);
    co_return Outcome<>();
}

Task<Outcome<>> RecordCheck::work_on_queue(runtime::TimePoint deadline) {
    while (!queue_.empty() && local_->shard().now() < deadline) {
        Job job = std::move(queue_.front());
        queue_.pop_front();
        if (const auto side = job.comparison.wanted(); side && !differences_.contains(job.name.topic)) {
            const Offset before = job.comparison.position();
            const Outcome<> read = co_await read_page(job, *side);
            compared_offsets_ += job.comparison.position() - before;
            queue_.push_front(std::move(job));
            MOLDAU_CO_CHECK(read);
        } else if (const auto& difference = job.comparison.difference()) {
            differences_.try_emplace(job.name.topic, problem_of(job.name, *difference));
        }
    }
    co_return Outcome<>();
}

Task<Outcome<>> RecordCheck::read_page(Job& job, RecordComparison::Side side) {
    const Offset from = job.comparison.next(side);
    const bool is_own = side == RecordComparison::Side::own;
    client::Session& session = is_own ? *local_ : *source_;
    const client::FetchOrder order{job.name, from, page_bytes, true, 0, is_own ? job.replica : no_node};
    MOLDAU_CO_TRY(fetched, co_await client::fetch_once(session, order));
    const auto& state = fetched.answer->responses.front().partitions.front();
    if (fetched.partitions.empty()) {
        MOLDAU_CO_TRY(starts, co_await ask_common_starts({job.name}));
        job.comparison.skip_to(std::max(starts.at(job.name), state.log_start_offset));
    } else {
        const client::FetchedPartition& partition = fetched.partitions.front();
        RecordPage page{.next = client::end_of_batches(partition.records, from),
                        .log_start = state.log_start_offset,
                        .stable_end = state.last_stable_offset,
                        .high_watermark = state.high_watermark};
        const auto take = [&page](Offset offset, Timestamp timestamp, const protocol::RecordView& record) {
            page.records.push_back(digest_of(offset, timestamp, record));
            return true;
        };
        if (const Result<> read = reader_.read(partition.records, from, partition.aborted, take); !read)
            co_return client::failed(client::FailureKind::invalid,
                                     fmt::format("{}: {}", to_text(job.name), read.error().message));
        page.next = std::max(page.next, from);
        job.comparison.add(side, std::move(page));
    }
    if (job.comparison.wanted() && job.comparison.next(side) == from)
        co_await runtime::sleep_until(session.shard(), session.shard().now() + empty_page_pause);
    co_return Outcome<>();
}

std::vector<client::RoundProblem> RecordCheck::conclude(RecordVerdicts& verdicts) const {
    MOLDAU_ASSERT(has_ended());
    std::vector<client::RoundProblem> problems;
    for (const auto& [name, id] : topics_) {
        const auto found = differences_.find(name);
        if (found == differences_.end()) {
            verdicts.equal_at[id] = begun_at_;
            verdicts.differences.erase(id);
            continue;
        }
        problems.push_back(found->second);
        const std::string& kind = found->second.kind;
        if (kind != round_problems::undecided && kind != round_problems::uncompared)
            verdicts.differences[id] = found->second;
    }
    return problems;
}

}  // namespace moldau::mirror
