// Transactional ids: who is told what, in both versions of the protocol.

#include <gtest/gtest.h>

#include <moldau/coordinator/transaction_machine.h>
#include <moldau/metadata/feature_levels.h>

namespace moldau::coordinator {
namespace {

using protocol::ErrorCode;

const std::vector<std::pair<std::string, PartitionIndex>> one_partition{{"out", PartitionIndex(0)}};

class TransactionMachineTest : public testing::Test {
 protected:
    template <class Response, class Request>
    Response call(const Request& request) {
        TransactionOutput out;
        machine->handle(Ticket(1), request, {}, context(), out);
        write(out);
        return std::get<Response>(std::move(out.answers.front().response));
    }
    void write(const TransactionOutput& out) {
        for (const Record& record : out.records) {
            log.push_back(record);
            replay(log.size() - 1);
        }
    }
    void replay(std::size_t place) {
        protocol::RecordView view;
        view.key = log[place].key;
        if (log[place].value) view.value = *log[place].value;
        ASSERT_TRUE(machine->replay({.offset = Offset(static_cast<std::int64_t>(place))}, view));
    }
    /// A new coordinator takes over, which knows the log alone.
    void restart() {
        machine = std::make_unique<TransactionMachine>(options);
        for (std::size_t i = 0; i < log.size(); ++i) replay(i);
        TransactionOutput out;
        machine->on_loaded(context(), out);
    }
    void set_version(std::int16_t version) {
        auto changed = std::make_shared<metadata::Image>();
        changed->features.set(std::string(metadata::transaction_version_feature), version);
        image = changed;
    }
    void advance(std::int64_t ms) {
        const std::int64_t until = now_ms + ms;
        while (machine->next_deadline_ms() <= until) {
            now_ms = std::max(now_ms, machine->next_deadline_ms());
            TransactionOutput out;
            machine->tick(context(), out);
            write(out);
        }
        now_ms = until;
    }
    Context context() {
        return {.now_ms = now_ms, .wall_time = Timestamp(1'700'000'000'000 + now_ms), .random = {}, .image = image};
    }

    ProducerAnswer init(std::optional<Producer> known = std::nullopt) {
        InitTransactions request{.transactional_id = "t", .timeout_ms = 60'000, .known = known};
        auto answer = call<ProducerAnswer>(request);
        if (answer.needs_new_id) {
            request.new_id = ++last_id;
            answer = call<ProducerAnswer>(request);
        }
        return answer;
    }
    ErrorCode add(const Producer& producer, std::int16_t version = 0) {
        return call<PartitionErrors>(AddPartitions{.transactional_id = "t",
                                                   .producer = producer,
                                                   .partitions = one_partition,
                                                   .client_version = version,
                                                   .connection = connection})
            .front();
    }
    ProducerAnswer end(const Producer& producer, bool commit, std::int16_t version = 0) {
        EndTransaction request{
            .transactional_id = "t", .producer = producer, .commit = commit, .client_version = version};
        request.connection = connection;
        auto answer = call<ProducerAnswer>(request);
        if (answer.needs_new_id) {
            request.new_id = ++last_id;
            answer = call<ProducerAnswer>(request);
        }
        return answer;
    }
    /// Writes the markers of all ended transactions. Returns them.
    std::vector<EndedTransaction> finish() {
        auto ended = machine->ended(Offset(0), Offset(static_cast<std::int64_t>(log.size())));
        for (const auto& each : ended)
            call<Finished>(FinishTransaction{.transactional_id = each.transactional_id, .producer = each.producer});
        return ended;
    }

    TransactionOptions options;
    std::uint64_t connection = 1;
    std::int64_t now_ms = 0;
    std::shared_ptr<const metadata::Image> image = std::make_shared<metadata::Image>();
    std::vector<Record> log;
    ProducerId last_id{100};
    std::unique_ptr<TransactionMachine> machine = std::make_unique<TransactionMachine>(options);
};

TEST_F(TransactionMachineTest, LateEndsLeaveTheNextTransactionOpen) {
    const Producer producer = init().producer;
    for (const bool commit : {true, false}) {
        connection = 1;
        add(producer);
        connection = 3;
        EXPECT_EQ(end(producer, commit).error, ErrorCode::none);
        finish();
        add(producer);
        for (connection = 1; connection < 3; ++connection)
            EXPECT_EQ(end(producer, commit).error, ErrorCode::coordinator_load_in_progress);
        EXPECT_TRUE(finish().empty());
        EXPECT_EQ(end(producer, !commit).error, ErrorCode::none);
        EXPECT_EQ(finish().at(0).commit, !commit);
    }
}

TEST_F(TransactionMachineTest, RepeatedEndOnAnOlderConnectionSucceeds) {
    const Producer producer = init().producer;
    connection = 2;
    add(producer);
    connection = 1;
    EXPECT_EQ(end(producer, true).error, ErrorCode::coordinator_load_in_progress);
    EXPECT_EQ(end(producer, true).error, ErrorCode::none);
}

TEST_F(TransactionMachineTest, NewCoordinatorWantsOnlyAnAmbiguousEndRepeated) {
    const Producer producer = init().producer;
    add(producer);
    restart();
    EXPECT_EQ(end(producer, true).error, ErrorCode::coordinator_load_in_progress);
    ++connection;
    EXPECT_EQ(end(producer, true).error, ErrorCode::none);
    finish();
    add(producer, epoch_bumping_version);
    restart();
    EXPECT_EQ(end(producer, true, epoch_bumping_version).error, ErrorCode::none);
}

TEST_F(TransactionMachineTest, NewCoordinatorTrustsAClientThatNeverRetries) {
    const Producer producer = init().producer;
    add(producer);
    restart();
    const EndTransaction request{.transactional_id = "t", .producer = producer, .client_retries = false};
    EXPECT_EQ(call<ProducerAnswer>(request).error, ErrorCode::none);
}

TEST_F(TransactionMachineTest, CommitReachesThePartitionsOfTheTransaction) {
    const Producer producer = init().producer;
    EXPECT_EQ(add(producer), ErrorCode::none);
    EXPECT_EQ(end(producer, true).error, ErrorCode::none);
    EXPECT_EQ(add(producer), ErrorCode::concurrent_transactions);
    const auto ended = finish();
    ASSERT_EQ(ended.size(), 1U);
    EXPECT_TRUE(ended.front().commit);
    EXPECT_EQ(ended.front().producer.epoch, producer.epoch);
    EXPECT_TRUE(ended.front().partitions.at("out").contains(PartitionIndex(0)));
    EXPECT_EQ(add(producer), ErrorCode::none);
}

TEST_F(TransactionMachineTest, NewProducerFencesTheFormerOne) {
    const Producer former = init().producer;
    const Producer next = init().producer;
    EXPECT_EQ(next.id, former.id);
    EXPECT_EQ(next.epoch, former.epoch + std::int16_t{1});
    EXPECT_EQ(add(former), ErrorCode::producer_fenced);
    EXPECT_EQ(end(former, true).error, ErrorCode::producer_fenced);
}

TEST_F(TransactionMachineTest, NewProducerAbortsTheOpenTransaction) {
    const Producer former = init().producer;
    add(former);
    EXPECT_EQ(init().error, ErrorCode::concurrent_transactions);
    const auto ended = finish();
    ASSERT_EQ(ended.size(), 1U);
    EXPECT_FALSE(ended.front().commit);
    EXPECT_GT(ended.front().producer.epoch, former.epoch);
    EXPECT_GT(init().producer.epoch, ended.front().producer.epoch);
}

TEST_F(TransactionMachineTest, RepeatedInitializationOfTheSameProducerGetsTheSameEpoch) {
    const Producer first = init().producer;
    const Producer next = init(first).producer;
    EXPECT_EQ(next.epoch, first.epoch + std::int16_t{1});
    EXPECT_EQ(init(first).producer.epoch, next.epoch) << "the answer was lost";
    init();
    EXPECT_EQ(init(first).error, ErrorCode::producer_fenced);
}

// redpanda PR 7996
TEST_F(TransactionMachineTest, EndWithoutTransactionIsRefused) {
    const Producer producer = init().producer;
    EXPECT_EQ(end(producer, true).error, ErrorCode::invalid_txn_state);
    EXPECT_EQ(end({producer.id + 1, producer.epoch}, true).error, ErrorCode::invalid_producer_id_mapping);
}

// redpanda 8236
TEST_F(TransactionMachineTest, LateTransactionIsAbortedAfterChangeOfCoordinator) {
    const Producer producer = init().producer;
    add(producer);
    restart();
    advance(60'000 + options.timeout_check_interval_ms);
    const auto ended = finish();
    ASSERT_EQ(ended.size(), 1U);
    EXPECT_FALSE(ended.front().commit);
    EXPECT_EQ(add(producer), ErrorCode::producer_fenced);
}

TEST_F(TransactionMachineTest, EndedTransactionIsFinishedByTheNextCoordinator) {
    const Producer producer = init().producer;
    add(producer);
    end(producer, true);
    restart();
    EXPECT_EQ(finish().size(), 1U);
    EXPECT_TRUE(finish().empty());
}

TEST_F(TransactionMachineTest, UnusedIdExpires) {
    init();
    restart();
    advance(options.id_expiration_ms + 2 * options.expiry_check_interval_ms);
    EXPECT_FALSE(log.back().value);
    EXPECT_EQ(call<DescribedTransaction>(DescribeTransaction{"t"}).error_code, ErrorCode::transactional_id_not_found);
}

TEST_F(TransactionMachineTest, VerificationNamesPartitionsOutsideOfTheTransaction) {
    const Producer producer = init().producer;
    add(producer);
    const std::vector<std::pair<std::string, PartitionIndex>> asked{{"out", PartitionIndex(0)},
                                                                    {"out", PartitionIndex(1)}};
    const auto errors = call<PartitionErrors>(
        AddPartitions{.transactional_id = "t", .producer = producer, .partitions = asked, .verify_only = true});
    EXPECT_EQ(errors, (PartitionErrors{ErrorCode::none, ErrorCode::transaction_abortable}));
}

class TransactionVersion2 : public TransactionMachineTest {
 protected:
    void SetUp() override {
        set_version(2);
        producer = init().producer;
    }
    /// One transaction; the producer goes on as it is told.
    void run(bool commit) {
        ASSERT_EQ(add(producer, 2), ErrorCode::none);
        const ProducerAnswer ended = end(producer, commit, 2);
        ASSERT_EQ(ended.error, ErrorCode::none);
        finish();
        producer = ended.producer;
    }
    Producer producer;
};

TEST_F(TransactionVersion2, EpochRisesWithEachTransaction) {
    const Producer first = producer;
    run(true);
    EXPECT_EQ(producer.epoch, first.epoch + std::int16_t{1});
    EXPECT_EQ(add(first, 2), ErrorCode::producer_fenced);
}

// Jepsen, Bufstream 0.1.0
TEST_F(TransactionVersion2, LateEndDoesNotEndTheNextTransaction) {
    const Producer first = producer;
    run(true);
    ASSERT_EQ(add(producer, 2), ErrorCode::none);
    EXPECT_EQ(end(first, true, 2).error, ErrorCode::producer_fenced);
    EXPECT_TRUE(finish().empty());
}

TEST_F(TransactionVersion2, RepeatedEndGetsTheSameAnswer) {
    const Producer first = producer;
    run(true);
    const ProducerAnswer again = end(first, true, 2);
    EXPECT_EQ(again.error, ErrorCode::none);
    EXPECT_EQ(again.producer.epoch, producer.epoch);
    EXPECT_EQ(end(first, false, 2).error, ErrorCode::invalid_txn_state);
}

TEST_F(TransactionVersion2, CommitAfterTheTimeoutIsFenced) {
    ASSERT_EQ(add(producer, 2), ErrorCode::none);
    restart();
    advance(60'000 + options.timeout_check_interval_ms);
    ASSERT_EQ(finish().size(), 1U);
    EXPECT_EQ(end(producer, true, 2).error, ErrorCode::producer_fenced);
}

// KAFKA-18464
TEST_F(TransactionVersion2, AbortWithoutRecordsAfterACommit) {
    for (int i = 0; i < 1000; ++i) {
        run(true);
        const ProducerAnswer aborted = end(producer, false, 2);
        ASSERT_EQ(aborted.error, ErrorCode::none);
        finish();
        producer = aborted.producer;
    }
}

TEST_F(TransactionVersion2, NextTransactionWaitsForTheEndOfTheLast) {
    ASSERT_EQ(add(producer, 2), ErrorCode::none);
    const ProducerAnswer ended = end(producer, true, 2);
    EXPECT_EQ(add(ended.producer, 2), ErrorCode::concurrent_transactions);
    EXPECT_EQ(end(ended.producer, false, 2).error, ErrorCode::concurrent_transactions);
    EXPECT_EQ(init(ended.producer).error, ErrorCode::concurrent_transactions);
    finish();
    EXPECT_EQ(end(ended.producer, false, 2).error, ErrorCode::none);
}

// KAFKA-18660
TEST_F(TransactionVersion2, NewIdFollowsTheLastEpoch) {
    const ProducerId first_id = producer.id;
    while (producer.epoch < ProducerEpoch(INT16_MAX - 1)) run(true);
    EXPECT_EQ(producer.id, first_id);
    const Producer last = producer;
    run(true);
    EXPECT_NE(producer.id, first_id);
    EXPECT_EQ(producer.epoch, ProducerEpoch(0));
    EXPECT_EQ(end(last, true, 2).producer.id, producer.id) << "the answer was lost";
    run(true);
    restart();
    EXPECT_EQ(add(producer, 2), ErrorCode::none);
}

}  // namespace
}  // namespace moldau::coordinator
