// A transactional producer: writes a record to some partitions and commits an offset of a group in each transaction,
// then commits or aborts. After any failure it initialises itself again, as a restarted program does, which aborts what
// is open.

#include <deque>
#include <limits>

#include <fmt/format.h>

#include <moldau/protocol/batch_builder.h>
#include <moldau/protocol/messages/add_offsets_to_txn.h>
#include <moldau/protocol/messages/add_partitions_to_txn.h>
#include <moldau/protocol/messages/end_txn.h>
#include <moldau/protocol/messages/find_coordinator.h>
#include <moldau/protocol/messages/init_producer_id.h>
#include <moldau/protocol/messages/offset_fetch.h>
#include <moldau/protocol/messages/produce.h>
#include <moldau/protocol/messages/txn_offset_commit.h>

#include "clients.h"

namespace moldau::sim {
namespace {

using protocol::ErrorCode;
using protocol::Text;
using runtime::Task;
using std::chrono::milliseconds;

constexpr std::int8_t group_type = 0;
constexpr std::int8_t transaction_type = 1;
/// Later ones are for brokers.
constexpr std::int16_t last_addition_of_clients = 3;
/// Versions in which the epoch rises with each transaction need transaction.version=2.
constexpr std::int16_t last_end_of_version_1 = 4;
constexpr std::int16_t last_produce_of_version_1 = 11;
constexpr std::int16_t last_offset_commit_of_version_1 = 4;
constexpr unsigned most_attempts = 30;
constexpr auto longest_wait = std::chrono::seconds(5);

class Transactor {
 public:
    Transactor(Workload& workload, const runtime::World& world, TransactorPlan plan)
        : name_(fmt::format("transactor{}", plan.id)),
          plan_(std::move(plan)),
          coordinator_(workload, world, name_, workload.simulation.split(name_)),
          group_(workload, world, name_, workload.simulation.split(name_ + " group")) {
        for (const Model::Partition& partition : plan_.partitions) {
            const std::string part = fmt::format("{} {}", name_, partition.index);
            leaders_.emplace_back(workload, world, name_, workload.simulation.split(part));
        }
        sequences_.resize(plan_.partitions.size());
    }

    Task<> run() {
        for (std::uint64_t number = 0; number < plan_.transactions; ++number) {
            while (!is_ready_) co_await init();
            if (!co_await transact({plan_.id, number})) is_ready_ = false;
            co_await coordinator_.pause(milliseconds(0), plan_.longest_pause);
        }
        // What is open would hold up readers until its time-out.
        is_ready_ = false;
        while (!is_ready_) co_await init();
    }

    /// The group's offset is that of the last committed transaction.
    Task<> check_offset() {
        for (;;) {
            co_await find(group_, group_type, plan_.group());
            protocol::OffsetFetchRequest request;
            request.require_stable = true;
            auto& asked = request.groups.emplace_back();
            asked.group_id = Text(plan_.group());
            auto& topic = asked.topics.emplace().emplace_back();
            topic.name = Text(plan_.partitions.front().topic);
            topic.topic_id = group_.topic_id();
            topic.partition_indexes = {PartitionIndex(0)};
            const auto answer = co_await ask(group_, std::move(request), last_version);
            if (answer && answer->message.groups.front().error_code == ErrorCode::none) {
                const auto& told = answer->message.groups.front().topics.front().partitions.front();
                if (told.error_code == ErrorCode::none) co_return judge_offset(told.committed_offset.value());
            }
            co_await group_.pause(milliseconds(1), milliseconds(100));
        }
    }

 private:
    static constexpr std::int16_t last_version = std::numeric_limits<std::int16_t>::max();

    TransactionModel& model() { return coordinator_.workload().transactions; }
    void count(std::string_view what) { coordinator_.workload().simulation.count(what); }

    void judge_offset(std::int64_t offset) {
        const std::int64_t least = model().last_committed(plan_.id);
        const std::int64_t most = model().last_attempted(plan_.id);
        if (offset < least || offset > most)
            coordinator_.model().broken(fmt::format("{} has committed offsets up to {}, at most {}, and is told {}",
                                                    name_, least, most, offset));
    }

    template <class Request>
    Task<Result<Answer<typename Request::Response>>> ask(Session& session, Request request, std::int16_t most) {
        const auto rpc = co_await session.connect(plan_.partitions.front());
        auto answer =
            co_await rpc->ask(std::move(request), std::min(session.version_of<Request>(), most), session.deadline());
        if (answer) {
            ++session.workload().operations;
        } else {
            session.forget();
        }
        co_return std::move(answer);
    }

    /// Has `session` talk to the coordinator of `key`.
    Task<> find(Session& session, std::int8_t type, std::string key) {
        for (;;) {
            session.forget();
            protocol::FindCoordinatorRequest request;
            request.key = Text(key);
            request.key_type = type;
            request.coordinator_keys.emplace_back(key);
            const auto answer = co_await ask(session, std::move(request), last_version);
            if (answer && !answer->message.coordinators.empty() &&
                answer->message.coordinators.front().error_code == ErrorCode::none) {
                const auto& told = answer->message.coordinators.front();
                session.prefer({told.host.str(), static_cast<std::uint16_t>(told.port)});
                co_return;
            }
            co_await session.pause(milliseconds(1), milliseconds(100));
        }
    }

    Task<> init() {
        co_await find(coordinator_, transaction_type, name_);
        protocol::InitProducerIdRequest request;
        request.transactional_id = Text(name_);
        request.transaction_timeout_ms = plan_.timeout_ms;
        const auto answer = co_await ask(coordinator_, std::move(request), last_version);
        const ErrorCode error = answer ? answer->message.error_code : ErrorCode::network_exception;
        count(fmt::format("init transactions {}", protocol::name_of(error)));
        if (error == ErrorCode::none) {
            producer_id_ = answer->message.producer_id;
            epoch_ = answer->message.producer_epoch;
            std::ranges::fill(sequences_, 0);
            is_ready_ = true;
            co_return;
        }
        const bool is_bearable = error == ErrorCode::concurrent_transactions || is_of_moves(error);
        if (!is_bearable)
            coordinator_.model().broken(fmt::format("{} cannot begin: {}", name_, protocol::name_of(error)));
        co_await coordinator_.pause(milliseconds(1), milliseconds(100));
    }

    /// What passes by itself while coordinators and leaders move.
    static bool is_of_moves(ErrorCode error) {
        switch (error) {
            case ErrorCode::network_exception:
            case ErrorCode::coordinator_not_available:
            case ErrorCode::coordinator_load_in_progress:
            case ErrorCode::not_coordinator:
            case ErrorCode::not_leader_or_follower:
            case ErrorCode::leader_not_available:
            case ErrorCode::request_timed_out:
            case ErrorCode::not_enough_replicas:
            case ErrorCode::not_enough_replicas_after_append:
            case ErrorCode::unknown_topic_or_partition:
            case ErrorCode::unknown_topic_id:
            case ErrorCode::kafka_storage_error:
            case ErrorCode::concurrent_transactions:
                return true;
            default:
                return false;
        }
    }

    /// False if the producer must initialise itself again.
    Task<bool> transact(RecordId id) {
        std::set<Model::Partition> partitions;
        for (const Model::Partition& partition : plan_.partitions)
            if (partitions.empty() || coordinator_.random().coin()) partitions.insert(partition);
        model().begun(id, partitions);
        if (!co_await add(partitions)) co_return false;
        for (std::size_t i = 0; i < plan_.partitions.size(); ++i)
            if (partitions.contains(plan_.partitions[i]))
                if (!co_await write(i, id)) co_return false;
        const bool commits_offset = coordinator_.random().coin() || plan_.always_commits_offsets;
        if (commits_offset)
            if (!co_await commit_offset(id)) co_return false;
        // Leaders and coordinators move meanwhile.
        if (coordinator_.random().chance(100)) co_await coordinator_.pause(milliseconds(0), longest_wait);
        // A program that ends in the midst of a transaction.
        if (coordinator_.random().chance(50)) co_return false;
        co_return co_await end(id, !coordinator_.random().chance(250));
    }

    template <class Act>
    Task<bool> repeat(std::string_view what, Act act) {
        for (unsigned attempt = 0; attempt < most_attempts; ++attempt) {
            const ErrorCode error = co_await act();
            count(fmt::format("{} {}", what, protocol::name_of(error)));
            if (error == ErrorCode::none) co_return true;
            if (!is_of_moves(error)) co_return false;
            co_await coordinator_.pause(milliseconds(1), milliseconds(100));
        }
        co_return false;
    }

    Task<bool> add(std::set<Model::Partition> partitions) {
        co_return co_await repeat("add partitions", [&] { return add_once(partitions); });
    }
    Task<ErrorCode> add_once(const std::set<Model::Partition>& partitions) {
        protocol::AddPartitionsToTxnRequest request;
        request.v3_and_below_transactional_id = Text(name_);
        request.v3_and_below_producer_id = producer_id_;
        request.v3_and_below_producer_epoch = epoch_;
        auto& topic = request.v3_and_below_topics.emplace_back();
        topic.name = Text(partitions.begin()->topic);
        for (const Model::Partition& partition : partitions) topic.partitions.emplace_back(partition.index);
        const auto answer = co_await ask(coordinator_, std::move(request), last_addition_of_clients);
        if (!answer) co_return co_await find_again(ErrorCode::network_exception);
        const auto& results = answer->message.results_by_topic_v3_and_below;
        co_return co_await find_again(results.front().results_by_partition.front().partition_error_code);
    }

    /// Finds the coordinator again if `error` may say that it has moved. Returns the error.
    Task<ErrorCode> find_again(ErrorCode error) {
        if (error == ErrorCode::network_exception || error == ErrorCode::not_coordinator ||
            error == ErrorCode::coordinator_not_available)
            co_await find(coordinator_, transaction_type, name_);
        co_return error;
    }

    Task<bool> write(std::size_t index, RecordId id) {
        const Bytes payload =
            encode_payload({.id = id, .acks = Acks::all, .idempotent = true}, coordinator_.random().below(500));
        protocol::BatchBuilder builder({.producer_id = producer_id_,
                                        .producer_epoch = epoch_,
                                        .base_sequence = sequences_[index],
                                        .transactional = true});
        builder.append({.timestamp = coordinator_.shard().clock().wall_time(), .value = payload});
        Bytes batch = builder.finish();
        const bool is_written = co_await repeat("transactional produce", [&] {
            stamp_again(batch, coordinator_.shard().clock().wall_time());
            return write_once(index, ByteView(batch));
        });
        if (is_written) ++sequences_[index];
        co_return is_written;
    }
    Task<ErrorCode> write_once(std::size_t index, ByteView batch) {
        Session& leader = leaders_[index];
        const Model::Partition& partition = plan_.partitions[index];
        const auto rpc = co_await leader.connect(partition);
        protocol::ProduceRequest request;
        request.transactional_id = Text(name_);
        request.acks = -1;
        request.timeout_ms = 4000;
        auto& topic = request.topic_data.emplace_back();
        topic.name = Text(partition.topic);
        topic.topic_id = leader.topic_id();
        auto& part = topic.partition_data.emplace_back();
        part.index = PartitionIndex(partition.index);
        part.records = protocol::Records::borrow(batch);
        const auto answer = co_await rpc->ask(
            std::move(request), std::min(leader.version_of<protocol::ProduceRequest>(), last_produce_of_version_1),
            leader.deadline());
        const auto* told = answer ? &answer->message.responses.front().partition_responses.front() : nullptr;
        const ErrorCode error = told ? told->error_code : ErrorCode::network_exception;
        if (error == ErrorCode::none)
            model().written(partition, told->base_offset + 1);
        else
            leader.forget();
        co_return error;
    }

    Task<bool> commit_offset(RecordId id) {
        if (!co_await repeat("add offsets", [&] { return add_offsets_once(); })) co_return false;
        co_await find(group_, group_type, plan_.group());
        co_return co_await repeat("transactional offset commit", [&] { return commit_offset_once(id); });
    }
    Task<ErrorCode> add_offsets_once() {
        protocol::AddOffsetsToTxnRequest request;
        request.transactional_id = Text(name_);
        request.producer_id = producer_id_;
        request.producer_epoch = epoch_;
        request.group_id = Text(plan_.group());
        const auto answer = co_await ask(coordinator_, std::move(request), last_version);
        const ErrorCode error = answer ? answer->message.error_code : ErrorCode::network_exception;
        co_return co_await find_again(error);
    }
    Task<ErrorCode> commit_offset_once(RecordId id) {
        protocol::TxnOffsetCommitRequest request;
        request.transactional_id = Text(name_);
        request.group_id = Text(plan_.group());
        request.producer_id = producer_id_;
        request.producer_epoch = epoch_;
        auto& topic = request.topics.emplace_back();
        topic.name = Text(plan_.partitions.front().topic);
        auto& part = topic.partitions.emplace_back();
        part.committed_offset = Offset(static_cast<std::int64_t>(id.number));
        part.committed_metadata = Text("");
        const auto answer = co_await ask(group_, std::move(request), last_offset_commit_of_version_1);
        const ErrorCode error =
            answer ? answer->message.topics.front().partitions.front().error_code : ErrorCode::network_exception;
        if (is_of_moves(error)) co_await find(group_, group_type, plan_.group());
        co_return error;
    }

    Task<bool> end(RecordId id, bool commit) {
        if (commit) model().commit_attempted(id);
        const std::string_view what = commit ? "commit transaction" : "abort transaction";
        const bool is_ended = co_await repeat(what, [&] { return end_once(commit); });
        if (commit && is_ended) model().committed(id);
        co_return is_ended;
    }
    Task<ErrorCode> end_once(bool commit) {
        protocol::EndTxnRequest request;
        request.transactional_id = Text(name_);
        request.producer_id = producer_id_;
        request.producer_epoch = epoch_;
        request.committed = commit;
        const auto answer = co_await ask(coordinator_, std::move(request), last_end_of_version_1);
        const ErrorCode error = answer ? answer->message.error_code : ErrorCode::network_exception;
        co_return co_await find_again(error);
    }

    const std::string name_;
    const TransactorPlan plan_;
    Session coordinator_;
    Session group_;
    std::deque<Session> leaders_;  ///< of each partition
    std::vector<std::int32_t> sequences_;
    bool is_ready_ = false;
    ProducerId producer_id_ = no_producer_id;
    ProducerEpoch epoch_ = no_producer_epoch;
};

}  // namespace

Task<> transact(Workload& workload, runtime::World world, TransactorPlan plan, unsigned& done) {
    Transactor transactor(workload, world, std::move(plan));
    co_await transactor.run();
    ++done;
}

Task<> check_transactional_offset(Workload& workload, runtime::World world, TransactorPlan plan, unsigned& done) {
    Transactor transactor(workload, world, std::move(plan));
    co_await transactor.check_offset();
    ++done;
}

}  // namespace moldau::sim
