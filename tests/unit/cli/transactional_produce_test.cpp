// What `produce` sends in transactions, over a coordinator that a test scripts.

#include <fmt/ranges.h>
#include <gtest/gtest.h>

#include <moldau/protocol/messages/add_partitions_to_txn.h>
#include <moldau/protocol/messages/end_txn.h>
#include <moldau/protocol/messages/find_coordinator.h>
#include <moldau/protocol/messages/init_producer_id.h>
#include <moldau/protocol/messages/produce.h>
#include <moldau/protocol/record.h>
#include <moldau/protocol/record_batch.h>

#include "commands_fixture.h"

namespace moldau::cli {
namespace {

using protocol::ErrorCode;
using Events = std::vector<std::string>;

struct TransactionalProduceTest : CommandsTest {
    TransactionalProduceTest() {
        using protocol::FindCoordinatorRequest;
        cluster.answer<FindCoordinatorRequest>([](const FindCoordinatorRequest& request, const Asked&) {
            EXPECT_EQ(request.key_type, 1);
            protocol::FindCoordinatorResponse response;
            auto& found = response.coordinators.emplace_back();
            found.key = request.coordinator_keys.front();
            found.node_id = NodeId(1);
            return response;
        });
        answer_coordinator();
        answer_partitions();
        use_version(2);
        asked.topic = "one";
        asked.idempotent = true;
        asked.linger = std::chrono::seconds(10);  // so that only the ends of transactions close batches
        asked.transactions.emplace().id = "pay";
    }

    void use_version(std::int16_t level) {
        using protocol::ApiVersionsRequest;
        cluster.answer<ApiVersionsRequest>([level](const ApiVersionsRequest&, const Asked&) {
            protocol::ApiVersionsResponse response;
            for (const protocol::ApiInfo& api : protocol::all_apis())
                response.api_keys.emplace_back() = {api.key, api.min_version, api.stable_version};
            auto& feature = response.finalized_features.emplace_back();
            feature.name = "transaction.version";
            feature.max_version_level = level;
            return response;
        });
    }

    void answer_coordinator() {
        using protocol::AddPartitionsToTxnRequest;
        using protocol::EndTxnRequest;
        using protocol::InitProducerIdRequest;
        cluster.answer<InitProducerIdRequest>([this](const InitProducerIdRequest& request, const Asked&) {
            events.push_back("begin " + request.transactional_id->str());
            protocol::InitProducerIdResponse response;
            response.producer_id = ProducerId(7);
            response.producer_epoch = ProducerEpoch(epoch);
            return response;
        });
        cluster.answer<AddPartitionsToTxnRequest>([this](const AddPartitionsToTxnRequest& request, const Asked&) {
            protocol::AddPartitionsToTxnResponse response;
            for (const auto& topic : request.v3_and_below_topics) {
                auto& result = response.results_by_topic_v3_and_below.emplace_back();
                result.name = topic.name;
                for (const PartitionIndex index : topic.partitions) {
                    events.push_back(fmt::format("add {}:{}", topic.name.view(), index));
                    result.results_by_partition.emplace_back() = {index, ErrorCode::none};
                }
            }
            return response;
        });
        cluster.answer<EndTxnRequest>([this](const EndTxnRequest& request, const Asked& call) {
            EXPECT_EQ(request.producer_epoch, ProducerEpoch(epoch));
            events.emplace_back(request.committed ? "commit" : "abort");
            protocol::EndTxnResponse response;
            response.error_code = request.committed ? commit_error : ErrorCode::none;
            if (call.call.api_version >= 5 && response.error_code == ErrorCode::none) {
                response.producer_id = ProducerId(7);
                response.producer_epoch = ProducerEpoch(++epoch);
            }
            return response;
        });
    }

    void answer_partitions() {
        using protocol::ProduceRequest;
        cluster.answer<ProduceRequest>([this](const ProduceRequest& request, const Asked&) {
            EXPECT_EQ(request.transactional_id, asked.transactions->id);
            protocol::ProduceResponse response;
            auto& topic = response.responses.emplace_back();
            topic.name = request.topic_data.front().name;
            for (const auto& partition : request.topic_data.front().partition_data) {
                auto& result = topic.partition_responses.emplace_back();
                result.index = partition.index;
                result.error_code = produce_error;
                if (produce_error == ErrorCode::none) note_batch(partition.records.view());
            }
            return response;
        });
    }

    void note_batch(ByteView bytes) {
        const protocol::BatchView batch = protocol::parse_batch(bytes).batch;
        EXPECT_TRUE(batch.is_transactional());
        std::vector<std::string> values;
        protocol::RecordIterator records(batch.records(), batch.count());
        for (protocol::RecordView record; records.next(record);) values.emplace_back(text_of(*record.value));
        events.push_back(
            fmt::format("{} as {}/{}", fmt::join(values, " "), batch.producer_epoch(), batch.base_sequence()));
    }

    Produce asked;
    Events events;
    std::int16_t epoch = 0;
    ErrorCode produce_error = ErrorCode::none;
    ErrorCode commit_error = ErrorCode::none;
};

TEST_F(TransactionalProduceTest, SendsTheWholeInputInOneTransaction) {
    terminal.input = {"a\nb\n", "c"};
    EXPECT_EQ(execute(asked), ExitCode::ok);
    EXPECT_EQ(events, (Events{"begin pay", "a b c as 0/0", "commit"}));
    EXPECT_EQ(terminal.error, "");
}

TEST_F(TransactionalProduceTest, Version1AddsPartitionsAndKeepsItsEpoch) {
    use_version(1);
    terminal.input = {"a\nb\nc\n"};
    asked.transactions->max_records = 2;
    EXPECT_EQ(execute(asked), ExitCode::ok);
    EXPECT_EQ(events, (Events{"begin pay", "add one:0", "a b as 0/0", "commit", "add one:0", "c as 0/2", "commit"}));
    EXPECT_EQ(cluster.asked_of(protocol::ProduceRequest::api_key).front()->call.api_version, 11);
    EXPECT_EQ(cluster.asked_of(protocol::EndTxnRequest::api_key).front()->call.api_version, 4);
}

TEST_F(TransactionalProduceTest, CommitsAfterTheGivenNumberOfRecords) {
    terminal.input = {"a\nb\nc\nd", "\ne\n"};
    asked.transactions->max_records = 2;
    EXPECT_EQ(execute(asked), ExitCode::ok);
    EXPECT_EQ(events, (Events{"begin pay", "a b as 0/0", "commit", "c d as 1/0", "commit", "e as 2/0", "commit"}));
}

TEST_F(TransactionalProduceTest, CommitsOnceATransactionIsOldEnough) {
    for (int i = 0; i < 60; ++i) terminal.input.emplace_back("x\n");  // one every 50 ms
    asked.transactions->max_age = std::chrono::seconds(1);
    EXPECT_EQ(execute(asked), ExitCode::ok);
    const auto commits = std::ranges::count(events, "commit");
    EXPECT_GE(commits, 2);
    EXPECT_LE(commits, 8);
}

TEST_F(TransactionalProduceTest, EmptyInputCommitsNothing) {
    EXPECT_EQ(execute(asked), ExitCode::ok);
    EXPECT_EQ(events, (Events{"begin pay"}));
}

TEST_F(TransactionalProduceTest, InterruptAbortsTheOpenTransaction) {
    terminal.input = {"a\nb\nc\n", FakeTerminal::interrupt};
    asked.transactions->max_records = 2;
    asked.linger = std::chrono::milliseconds(0);
    EXPECT_EQ(execute(asked), ExitCode::failed);
    EXPECT_EQ(events.back(), "abort");
    EXPECT_EQ(std::ranges::count(events, "commit"), 1);
    EXPECT_TRUE(told("interrupted; the open transaction will be aborted. Ctrl-C again ends at once\n"))
        << terminal.error;
    EXPECT_TRUE(told("2 records were committed, counted from the start of the input\n")) << terminal.error;
}

TEST_F(TransactionalProduceTest, RefusedRecordAbortsTheTransaction) {
    produce_error = ErrorCode::message_too_large;
    terminal.input = {"a\n"};
    EXPECT_EQ(execute(asked), ExitCode::failed);
    EXPECT_EQ(events, (Events{"begin pay", "abort"}));
    EXPECT_TRUE(told("MESSAGE_TOO_LARGE")) << terminal.error;
    EXPECT_TRUE(told("moldau: no record was committed\n")) << terminal.error;
}

TEST_F(TransactionalProduceTest, LineThatIsNoRecordAbortsTheTransaction) {
    asked.key_separator = ":";
    terminal.input = {"k:a\nb\nk:c\n"};
    EXPECT_EQ(execute(asked), ExitCode::failed);
    EXPECT_EQ(std::ranges::count(events, "commit"), 0);
    EXPECT_TRUE(told("standard input: line 2 is not a valid record: ")) << terminal.error;
}

TEST_F(TransactionalProduceTest, ExplainsAFencedCommit) {
    commit_error = ErrorCode::producer_fenced;
    terminal.input = {"a\n"};
    EXPECT_EQ(execute(asked), ExitCode::failed);
    EXPECT_TRUE(told("open for longer than 1m (--transaction-timeout)\n")) << terminal.error;
}

TEST_F(TransactionalProduceTest, WaitsForACoordinatorThatEndsAnotherTransaction) {
    using protocol::InitProducerIdRequest;
    int refusals = 3;
    cluster.answer<InitProducerIdRequest>([&](const InitProducerIdRequest&, const Asked&) {
        protocol::InitProducerIdResponse response;
        response.producer_id = ProducerId(7);
        if (refusals-- > 0) response.error_code = ErrorCode::concurrent_transactions;
        return response;
    });
    terminal.input = {"a\n"};
    EXPECT_EQ(execute(asked), ExitCode::ok);
    EXPECT_EQ(events, (Events{"a as 0/0", "commit"}));
    EXPECT_EQ(cluster.asked_of(protocol::FindCoordinatorRequest::api_key).size(), 1U);
}

TEST_F(TransactionalProduceTest, SaysThatACommitWithoutAnswerIsInDoubt) {
    cluster.remove(protocol::EndTxnRequest::api_key);
    terminal.input = {"a\n"};
    EXPECT_EQ(execute(asked), ExitCode::failed);
    EXPECT_TRUE(told("may have been committed: 'moldau txn describe pay' shows it\n")) << terminal.error;
}

}  // namespace
}  // namespace moldau::cli
