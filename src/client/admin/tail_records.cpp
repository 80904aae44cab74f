#include <algorithm>
#include <set>

#include <moldau/client/admin/brokers.h>
#include <moldau/client/admin/configs.h>
#include <moldau/client/admin/tail_records.h>
#include <moldau/client/single_partition.h>
#include <moldau/protocol/batch_builder.h>
#include <moldau/protocol/messages/describe_mirrors.h>
#include <moldau/protocol/messages/offset_for_leader_epoch.h>
#include <moldau/protocol/mirror_codes.h>

#include "newer_keys.h"

namespace moldau::client {

using runtime::Task;

namespace {

using TailAnswer = Answer<protocol::DescribeMirrorsResponse>;

/// Well below the default of max.message.bytes. A larger record travels alone.
constexpr std::size_t max_produced_batch_bytes = 256 << 10;
constexpr std::int32_t fetched_page_bytes = 1 << 20;

Task<Outcome<TailAnswer>> ask_about_tails(Session& session, NodeId broker, protocol::MirrorAction action,
                                          protocol::DescribeMirrorsRequest request = {}) {
    request.action = static_cast<std::int8_t>(action);
    co_return co_await session.ask(request, fmt::format("the saved tails of broker {}", broker), {.node = broker});
}

protocol::DescribeMirrorsRequest tail_request(const std::string& topic, const TailFile& file) {
    protocol::DescribeMirrorsRequest request;
    request.topics.emplace_back(topic);
    request.tail_id = file.id;
    return request;
}

/// Gives the batches of one tail, piece by piece.
class TailReader {
 public:
    TailReader(Session& session, const std::string& topic, const TailFile& file)
        : session_(session), request_(tail_request(topic, file)), file_(file) {}

    /// Returns whole batches, which are valid until the next call; none at the end.
    Task<Outcome<std::vector<protocol::BatchView>>> next() {
        buffer_.erase(buffer_.begin(), buffer_.begin() + static_cast<std::ptrdiff_t>(std::exchange(given_bytes_, 0)));
        std::vector<protocol::BatchView> batches;
        while (batches.empty() && request_.position < file_.size_bytes) {
            CLI_CO_TRY(answer,
                       co_await ask_about_tails(session_, file_.broker, protocol::MirrorAction::read_tail, request_));
            const ByteView piece = answer->tail_bytes.view();
            if (piece.empty()) co_return failed(FailureKind::not_found, fmt::format("tail {} was discarded", file_.id));
            request_.position += std::ssize(piece);
            buffer_.insert(buffer_.end(), piece.begin(), piece.end());
            protocol::BatchIterator whole(buffer_);
            for (protocol::BatchView batch; whole.next(batch); given_bytes_ += batch.size_bytes())
                batches.push_back(batch);
        }
        if (batches.empty() && !buffer_.empty())
            co_return failed(FailureKind::other,
                             fmt::format("tail {} on broker {} is damaged, or older than Kafka 0.11; "
                                         "see 'moldau storage tails export'",
                                         file_.id, file_.broker));
        co_return batches;
    }

 private:
    Session& session_;
    protocol::DescribeMirrorsRequest request_;
    const TailFile& file_;
    Bytes buffer_;
    std::size_t given_bytes_ = 0;
};

/// Equal in all replicas, and different for the batches of two drills at the same offset.
using BatchName = std::pair<LeaderEpoch, Offset>;

BatchName batch_name_of(const protocol::BatchView& batch) {
    return {batch.partition_leader_epoch(), batch.base_offset()};
}

bool commits_transaction(const protocol::BatchView& marker) {
    protocol::RecordIterator records(marker.records(), marker.count());
    protocol::RecordView record;
    return records.next(record) && protocol::control_type_of(record) == protocol::ControlType::commit;
}

/// The records of one partition's tails. It reads them twice, because a marker follows its records.
class TailProduction {
 public:
    TailProduction(Session& session, TopicPartition partition, const TailTarget& target, TailCounts& counts)
        : session_(session), partition_(std::move(partition)), counts_(counts), target_(target) {
        if (target.tombstone_ms)
            newer_.emplace(session, TopicPartition{target.topic, partition_.partition % target.partitions},
                           target.topic == partition_.topic);
    }

    Task<Outcome<>> run(std::vector<TailFile> files) {
        std::ranges::sort(files, {}, &TailFile::id);
        files.erase(std::ranges::unique(files, {}, &TailFile::id).begin(), files.end());
        for (const TailFile& file : files) CLI_CO_CHECK(co_await survey(file));
        CLI_CO_CHECK(co_await drop_common_batches());
        co_await drop_replicated_batches();
        for (const auto& [name, batch] : batches_)
            if (!batch.is_committed) counts_.uncommitted += batch.records;
        std::erase_if(batches_, [](const auto& each) { return !each.second.is_committed; });
        // A shorter tail of the same records comes before the rest of the longer one.
        std::ranges::sort(files, {}, [this](const TailFile& file) { return last_batches_[file.id]; });
        for (const TailFile& file : files) CLI_CO_CHECK(co_await find_beginnings(file));
        if (batches_.empty()) co_return Outcome<>();
        name_producers();
        Timestamp oldest = batches_.begin()->second.oldest;
        for (const auto& [name, batch] : batches_) oldest = std::min(oldest, batch.oldest);
        counts_.oldest = oldest;
        // A target with LogAppendTime has replaced the timestamps by later ones than this.
        oldest = std::min(oldest, std::ranges::min(files, {}, &TailFile::saved_at).saved_at);
        if (newer_) CLI_CO_CHECK(co_await find_newer_keys(files, oldest));
        if (target_.production != nullptr)
            CLI_CO_CHECK(co_await target_.production->begin_partition(partition_.partition, oldest));
        for (const TailFile& file : files) CLI_CO_CHECK(co_await produce(file));
        co_return co_await flush();
    }

 private:
    struct BatchFacts {
        std::int32_t records = 0;
        bool is_committed = false;
        std::uint32_t crc = 0;
        Timestamp oldest{0};
        Offset last{0};
        bool is_compacted = false;

        /// Replicas may have compacted one batch differently.
        bool may_be(const BatchFacts& other) const {
            return crc == other.crc || (last == other.last && (is_compacted || other.is_compacted));
        }
    };

    static BatchFacts facts_of(const protocol::BatchView& batch, bool is_committed) {
        return {batch.count(),       is_committed,
                batch.crc(),         std::min(batch.base_timestamp(), batch.max_timestamp()),
                batch.last_offset(), batch.may_be_compacted()};
    }

    /// Gives the batches of each epoch a producer whose id follows from them, so that the tails of a later drill do not
    /// change it. The digest is FNV-1a; another one would repeat the records that older releases have produced.
    void name_producers() {
        std::map<LeaderEpoch, std::uint64_t> digests;
        for (const auto& [name, batch] : batches_) {
            std::uint64_t& digest = digests.try_emplace(name.first, 0xcbf29ce484222325U).first->second;
            for (const char each : fmt::format("{} {} {} {} {};", partition_.topic, partition_.partition, name.first,
                                               name.second, batch.crc))
                digest = (digest ^ static_cast<unsigned char>(each)) * 0x100000001b3U;
        }
        for (const auto& [epoch, digest] : digests)
            producers_[epoch] = {
                .producer_id = producer_id_of_digest(digest), .producer_epoch = ProducerEpoch(0), .base_sequence = 0};
    }

    Task<Outcome<>> survey(const TailFile& file) {
        std::map<ProducerId, std::vector<BatchName>> open;
        std::set<ProducerId> ended_once;
        TailReader reader(session_, partition_.topic, file);
        for (bool has_more = true; has_more;) {
            CLI_CO_TRY(batches, co_await reader.next());
            has_more = !batches.empty();
            for (const protocol::BatchView& batch : batches) {
                const BatchName name = last_batches_[file.id] = batch_name_of(batch);
                if (batch.is_control()) {
                    if (ended_once.insert(batch.producer_id()).second && commits_transaction(batch))
                        first_commits_[file.id].insert(batch.producer_id());
                    for (const BatchName& ended : std::exchange(open[batch.producer_id()], {}))
                        batches_[ended].is_committed |= commits_transaction(batch);
                    continue;
                }
                const BatchFacts facts = facts_of(batch, !batch.is_transactional());
                if (!batches_.try_emplace(name, facts).first->second.may_be(facts))
                    co_return failed(FailureKind::other,
                                     fmt::format("the tails of {} differ at offset {}, so the topic was recreated "
                                                 "between them. Run the command once for each tail, the newest first, "
                                                 "with the same --to and with --since and --discard",
                                                 to_text(partition_), name.second));
                if (batch.is_transactional()) open[batch.producer_id()].push_back(name);
                epochs_[file.id].insert(name.first);
                if (newer_) watch_keys(batch);
            }
        }
        co_return Outcome<>();
    }

    /// The follower of a compacted mirrored topic may have saved its whole log. The leader knows which batches both
    /// clusters had.
    Task<Outcome<>> drop_common_batches() {
        const auto settings = co_await fetch_configs(session_, {ConfigEntity::Kind::topic, partition_.topic},
                                                     {"cleanup.policy", "moldau.mirror.state"});
        if (!settings && settings.error().code == FailureKind::not_found) co_return Outcome<>();
        CLI_CO_CHECK(settings);
        if (settings->size() < 2 || !settings->front().value.value_or("").contains("compact")) co_return Outcome<>();
        CLI_CO_CHECK(co_await find_partition_indexes(session_, partition_.topic, partition_.partition));
        for (auto next = batches_.begin(); next != batches_.end();) {
            const LeaderEpoch epoch = next->first.first;
            Outcome<Offset> asked = co_await ask_end_of(epoch);
            // The leader of a mirrored topic rejects an epoch above its last one.
            if (!asked)
                if (co_await ask_end_of(no_leader_epoch)) asked = no_offset;
            CLI_CO_TRY(end, std::move(asked));
            for (; next != batches_.end() && next->first < BatchName(epoch, end); next = batches_.erase(next)) {
                counts_.common += next->second.records;
                common_ends_[epoch] = end;
            }
            next = batches_.lower_bound({epoch + 1, Offset(0)});
        }
        co_return Outcome<>();
    }

    /// A replica that has lost a segment saves records that the other replicas may still have. Logs with one batch in
    /// common agree up to the end of its epoch. Batches stay if the leader cannot tell, because a duplicate is no loss.
    Task<void> drop_replicated_batches() {
        if (!co_await find_partition_indexes(session_, partition_.topic, partition_.partition)) co_return;
        for (auto next = batches_.begin(); next != batches_.end();) {
            const LeaderEpoch epoch = next->first.first;
            const Outcome<Offset> end = co_await ask_end_of(epoch);
            const auto last = batches_.lower_bound({epoch, end.value_or(no_offset)});
            if (end && next->first.second < *end) {
                const auto newest = std::prev(last);
                if (co_await is_in_log(newest->first, newest->second)) {
                    for (; next != last; next = batches_.erase(next)) counts_.common += next->second.records;
                    common_ends_[epoch] = *end;
                }
            }
            next = batches_.lower_bound({epoch + 1, Offset(0)});
        }
    }

    Task<bool> is_in_log(BatchName name, BatchFacts facts) {
        const Outcome<Fetched> page = co_await fetch_from_any_tier(session_, {partition_, name.second, 1, false, 0});
        if (!page || page->partitions.empty()) co_return false;
        protocol::BatchIterator batches(page->partitions.front().records);
        protocol::BatchView batch;
        co_return batches.next(batch) && batch_name_of(batch) == name&& batch.crc() == facts.crc;
    }

    /// Returns no_offset if the present log has no batch of that epoch.
    Task<Outcome<Offset>> ask_end_of(LeaderEpoch epoch) {
        protocol::OffsetForLeaderEpochRequest request;
        request.replica_id = no_node;
        request.topics.emplace_back().topic = partition_.topic;
        request.topics.back().partitions.push_back({PartitionIndex(partition_.partition), no_leader_epoch, epoch});
        CLI_CO_TRY(answer, co_await session_.call(
                               request, {.node = session_.leader_of(partition_.topic, partition_.partition)}));
        for (const auto& topic : answer->topics)
            for (const auto& each : topic.partitions)
                if (each.error_code == protocol::ErrorCode::none)
                    co_return each.leader_epoch == epoch ? each.end_offset : no_offset;
        co_return failed(FailureKind::other, to_text(partition_) + " is not available now; finish its restore first");
    }

    /// A damaged batch fails when it is produced.
    void watch_keys(const protocol::BatchView& batch) {
        const auto watch = [this](Offset, Timestamp, const protocol::RecordView& record) {
            if (record.key) newer_->watch(*record.key);
            return true;
        };
        static_cast<void>(records_.read(batch.bytes(), Offset(0), {}, watch));
    }

    /// Returns the offset from which the log has records that the tail's writers have not seen.
    Offset divergence_of(const TailFile& file) {
        Offset divergence = file.first;
        for (const auto& [epoch, end] : common_ends_)
            if (epochs_[file.id].contains(epoch)) divergence = std::max(divergence, end);
        return divergence;
    }

    /// Fails if a key may have been deleted since `oldest`, and its tombstone removed.
    Task<Outcome<>> find_newer_keys(const std::vector<TailFile>& files, Timestamp oldest) {
        Offset first(INT64_MAX);
        for (const TailFile& file : files) {
            first = std::min(first, divergence_of(file));
            for (const Bytes& bytes : beginnings_[file.id]) {
                const protocol::BatchView batch{ByteView(bytes)};
                first = std::min(first, batch.base_offset());
                watch_keys(batch);
            }
        }
        for (const auto& [epoch, producer] : producers_) newer_->ignore(producer.producer_id);
        CLI_CO_CHECK(co_await newer_->begin(first));
        const bool is_old = session_.shard().clock().wall_time() - oldest > *target_.tombstone_ms;
        if (target_.accepts_revived_keys || !(newer_->lacks_start() || (is_old && newer_->has_gaps())))
            co_return Outcome<>();
        co_return failed(FailureKind::other,
                         fmt::format("{} has removed records that followed its tail, so the tail may bring back keys "
                                     "that were deleted since. Send it to another topic with --to and inspect it "
                                     "there, or add --accept-loss",
                                     to_text(partition_)));
    }

    /// A transaction that a tail commits may have begun before it. The log has that part, and has aborted it.
    Task<Outcome<>> find_beginnings(const TailFile& file) {
        if (!first_commits_.contains(file.id)) co_return Outcome<>();
        const Outcome<Fetched> at_tail = co_await fetch_once(session_, {partition_, file.first, 1, true, 0});
        if (at_tail ? at_tail->partitions.empty() : at_tail.error().code == FailureKind::not_found)
            co_return Outcome<>();
        if (!at_tail) co_return std::unexpected(at_tail.error());
        const auto& state = at_tail->answer->responses.front().partitions.front();
        if (state.last_stable_offset <= file.first && state.last_stable_offset < state.high_watermark)
            co_return failed(
                FailureKind::other,
                to_text(partition_) + " has an open transaction; repeat the command after the transaction has ended");
        std::map<ProducerId, Offset> firsts;
        Offset next = file.first;
        for (const AbortedTransaction& each : at_tail->partitions.front().aborted) {
            if (each.first_offset >= file.first || !first_commits_.at(file.id).contains(each.producer)) continue;
            firsts[each.producer] = each.first_offset;
            next = std::min(next, each.first_offset);
        }
        for (next = std::max(next, state.log_start_offset); next < file.first;) {
            CLI_CO_TRY(page, co_await fetch_once(session_, {partition_, next, fetched_page_bytes, false, 0}));
            const ByteView records = page.partitions.empty() ? ByteView() : page.partitions.front().records;
            if (end_of_batches(records, next) <= next)
                co_return failed(FailureKind::other,
                                 fmt::format("{} has lost offset {} meanwhile", to_text(partition_), next));
            next = end_of_batches(records, next);
            keep_beginnings(file, firsts, records);
        }
        co_return Outcome<>();
    }

    void keep_beginnings(const TailFile& file, const std::map<ProducerId, Offset>& firsts, ByteView records) {
        protocol::BatchIterator batches(records);
        for (protocol::BatchView batch; batches.next(batch) && batch.base_offset() < file.first;) {
            const auto first = firsts.find(batch.producer_id());
            if (first == firsts.end() || batch.base_offset() < first->second || batch.is_control()) continue;
            if (batches_.try_emplace(batch_name_of(batch), facts_of(batch, true)).second)
                beginnings_[file.id].emplace_back(batch.bytes().begin(), batch.bytes().end());
        }
    }

    Task<Outcome<>> produce(const TailFile& file) {
        for (const Bytes& batch : beginnings_[file.id])
            CLI_CO_CHECK(co_await produce(file, protocol::BatchView(ByteView(batch))));
        TailReader reader(session_, partition_.topic, file);
        for (bool has_more = true; has_more && !batches_.empty();) {
            CLI_CO_TRY(batches, co_await reader.next());
            has_more = !batches.empty();
            for (const protocol::BatchView& batch : batches) CLI_CO_CHECK(co_await produce(file, batch));
        }
        co_return Outcome<>();
    }

    Task<Outcome<>> produce(const TailFile& file, protocol::BatchView batch) {
        if (batch.is_control() || batches_.erase(batch_name_of(batch)) == 0) co_return Outcome<>();
        if (batch.partition_leader_epoch() != pending_epoch_) CLI_CO_CHECK(co_await flush());
        pending_epoch_ = batch.partition_leader_epoch();
        const Offset divergence = divergence_of(file);
        const auto take = [this, divergence](Offset offset, Timestamp timestamp, const protocol::RecordView& record) {
            add(timestamp, record);
            pending_.back().divergences.push_back(std::min(offset, divergence));
            return true;
        };
        if (const Result<> read = records_.read(batch.bytes(), Offset(0), {}, take); !read)
            co_return failed(FailureKind::other, fmt::format("tail {}: {}", file.id, read.error().message));
        if (pending_.size() > 1) CLI_CO_CHECK(co_await flush());
        co_return Outcome<>();
    }

    struct PendingBatch {
        protocol::BatchBuilder builder;
        std::vector<Offset> divergences{};  ///< for each record
    };

    static std::vector<protocol::HeaderView> headers_of(const protocol::RecordView& record) {
        std::vector<protocol::HeaderView> headers;
        protocol::HeaderIterator iterator = record.headers();
        for (protocol::HeaderView header; iterator.next(header);) headers.push_back(header);
        return headers;
    }

    void add(Timestamp timestamp, const protocol::RecordView& record) {
        const std::vector<protocol::HeaderView> headers = headers_of(record);
        const protocol::RecordToWrite written{timestamp, record.key, record.value, headers};
        protocol::BatchOptions& producer = producers_.at(pending_epoch_);
        if (pending_.empty() ||
            pending_.back().builder.size_bytes() + protocol::BatchBuilder::record_size_bound(written) >
                max_produced_batch_bytes)
            pending_.push_back({protocol::BatchBuilder(producer)});
        pending_.back().builder.append(written);
        ++producer.base_sequence;
    }

    Task<Outcome<>> flush() {
        for (PendingBatch& pending : std::exchange(pending_, {})) {
            const Bytes batch = pending.builder.finish();
            if (newer_) {
                CLI_CO_CHECK(co_await append_without_newer_keys(batch, pending.divergences));
            } else {
                CLI_CO_CHECK(co_await append(batch, no_offset));
            }
        }
        co_return Outcome<>();
    }

    /// Returns false if the log does not end at `expected_end`.
    Task<Outcome<bool>> append(ByteView bytes, Offset expected_end) {
        const protocol::BatchView batch(bytes);
        if (target_.production != nullptr) {
            CLI_CO_TRY(appended, co_await target_.production->append(batch, expected_end));
            if (appended == ResumedProduction::Appended::not_at_end) co_return false;
            if (appended == ResumedProduction::Appended::earlier) counts_.present += batch.count();
        }
        counts_.records += batch.count();
        co_return true;
    }

    /// Appends on the condition that no record has come since the keys were compared. A later run may skip other
    /// records, so sequences cannot number them. Each batch has the next producer epoch instead.
    Task<Outcome<>> append_without_newer_keys(ByteView batch, const std::vector<Offset>& divergences) {
        const std::int32_t number = batch_counts_[pending_epoch_]++;
        if (number >= INT16_MAX) co_return failed(FailureKind::other, "the tail is too long for a compacted topic");
        const protocol::BatchOptions producer{.producer_id = producers_.at(pending_epoch_).producer_id,
                                              .producer_epoch = ProducerEpoch(static_cast<std::int16_t>(number)),
                                              .base_sequence = 0};
        for (const runtime::TimePoint deadline = session_.deadline(); session_.shard().now() < deadline;) {
            CLI_CO_CHECK(co_await newer_->catch_up());
            protocol::BatchBuilder kept(producer);
            std::vector<std::string> skipped;
            auto divergence = divergences.begin();
            const auto sort = [&](Offset, Timestamp timestamp, const protocol::RecordView& record) {
                const Offset since = *divergence++;
                if (record.key && newer_->has_newer(*record.key, since, timestamp)) {
                    skipped.emplace_back(text_of(*record.key));
                } else {
                    kept.append({timestamp, record.key, record.value, headers_of(record)});
                }
                return true;
            };
            if (const Result<> read = records_.read(batch, Offset(0), {}, sort); !read)
                co_return std::unexpected(failure_of(read.error()));
            if (!kept.empty()) {
                const Bytes bytes = kept.finish();
                CLI_CO_TRY(is_done, co_await append(bytes, newer_->end()));
                if (!is_done) continue;
            }
            counts_.skipped += std::ssize(skipped);
            counts_.skipped_keys.insert(skipped.begin(), skipped.end());
            co_return Outcome<>();
        }
        co_return failed(FailureKind::timed_out,
                         fmt::format("topic '{}' gets records faster than their keys can be compared with the tail's; "
                                     "pause its producers",
                                     target_.topic));
    }

    Session& session_;
    const TopicPartition partition_;
    TailCounts& counts_;
    const TailTarget& target_;
    std::optional<NewerKeys> newer_;                       ///< for a compacted target
    std::map<LeaderEpoch, std::int32_t> batch_counts_;     ///< of the batches for such a target
    std::map<std::string, std::set<LeaderEpoch>> epochs_;  ///< by the id of the tail
    std::map<LeaderEpoch, Offset> common_ends_;            ///< of the epochs with batches that the log has too
    std::map<BatchName, BatchFacts> batches_;              ///< that are not produced yet
    std::map<std::string, BatchName> last_batches_;        ///< by the id of the tail
    /// By the id of the tail: the producers whose first marker in it is a commit, and their batches before it.
    std::map<std::string, std::set<ProducerId>> first_commits_;
    std::map<std::string, std::vector<Bytes>> beginnings_;
    RecordsReader records_;
    std::vector<PendingBatch> pending_;
    LeaderEpoch pending_epoch_ = no_leader_epoch;
    std::map<LeaderEpoch, protocol::BatchOptions> producers_;  ///< each with its next sequence
};

}  // namespace

Task<Outcome<ClusterTails>> fetch_saved_tails(Session& session) {
    CLI_CO_CHECK(co_await session.refresh(std::vector<std::string>()));
    if (!session.offers(protocol::DescribeMirrorsRequest::api_key))
        co_return failed(FailureKind::other,
                         "the broker is Apache Kafka, which does not save truncated records (tails)");
    CLI_CO_TRY(registered, co_await fetch_brokers(session));
    ClusterTails tails;
    for (const auto& [id, broker] : registered.by_id) {
        Outcome<TailAnswer> answer = failed(FailureKind::unreachable, "it is fenced");
        if (!broker.is_fenced) answer = co_await ask_about_tails(session, id, protocol::MirrorAction::list_tails);
        if (!answer && answer.error().code == FailureKind::denied) co_return std::unexpected(answer.error());
        if (!answer) {
            tails.failures[id] = answer.error().message;
            continue;
        }
        for (const auto& tail : (*answer)->tails)
            tails.partitions[{tail.topic.str(), tail.partition_index.value()}].push_back(
                {id, tail.id.str(), tail.first, tail.end, tail.size_bytes, Timestamp(tail.saved_at_ms)});
    }
    co_return tails;
}

Task<Outcome<>> produce_tails(Session& session, TopicPartition partition, std::vector<TailFile> files,
                              const TailTarget& target, TailCounts& counts) {
    TailProduction production(session, std::move(partition), target, counts);
    co_return co_await production.run(std::move(files));
}

Task<Outcome<>> discard_tail(Session& session, std::string topic, TailFile file) {
    CLI_CO_CHECK(co_await ask_about_tails(session, file.broker, protocol::MirrorAction::discard_tail,
                                          tail_request(topic, file)));
    co_return Outcome<>();
}

}  // namespace moldau::client
