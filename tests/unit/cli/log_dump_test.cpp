// What `log dump` shows of files that Apache Kafka's formats describe.

#include <gtest/gtest.h>

#include <moldau/protocol/batch_builder.h>
#include <moldau/protocol/records/metadata_record.h>
#include <moldau/protocol/records/offset_commit_key.h>
#include <moldau/protocol/records/offset_commit_value.h>
#include <moldau/protocol/records/transaction_log_key.h>
#include <moldau/protocol/records/transaction_log_value.h>
#include <moldau/protocol/writer.h>
#include <moldau/storage/producer_state.h>

#include "fake_environment.h"

namespace moldau::cli {
namespace {

constexpr const char* segment = "00000000000000000000.log";

struct LogDumpTest : testing::Test {
    void write(const std::string& directory, const std::string& name, const Bytes& content) {
        ASSERT_TRUE(environment.disk().create_directories(directory));
        ASSERT_TRUE(runtime::write_atomically(environment.disk(), directory + "/" + name, content));
    }
    ExitCode dump(std::vector<const char*> words) {
        words.insert(words.begin(), {"log", "dump"});
        return environment.execute("", std::move(words));
    }
    const std::string& output() { return environment.terminal().output; }
    const std::string& error() { return environment.terminal().error; }

    /// "a" and k=b, at the offsets 0 and 1.
    static Bytes two_records(protocol::Codec codec = protocol::Codec::none) {
        protocol::BatchOptions options;
        options.leader_epoch = LeaderEpoch(2);
        options.producer_id = ProducerId(7);
        options.producer_epoch = ProducerEpoch(1);
        options.base_sequence = 4;
        options.transactional = true;
        options.codec = codec;
        protocol::BatchBuilder builder(options);
        builder.append({.timestamp = Timestamp(1000), .value = bytes_of("a")});
        const protocol::HeaderView header{"h", std::nullopt};
        builder.append(
            {.timestamp = Timestamp(1001), .key = bytes_of("k"), .value = bytes_of("b"), .headers = {&header, 1}});
        protocol::Compressor compressor;
        return builder.finish(compressor);
    }

    FakeEnvironment environment;
};

template <class Key, class Value>
Bytes coordinator_record(const Key& key, const Value& value, std::int16_t version) {
    protocol::Writer key_writer;
    key_writer.integer(Key::record_key);
    key.encode(key_writer, 0);
    protocol::Writer value_writer;
    value_writer.integer(version);
    value.encode(value_writer, version);
    protocol::BatchBuilder builder({});
    const Bytes key_bytes = key_writer.take();
    const Bytes value_bytes = value_writer.take();
    builder.append({.timestamp = Timestamp(1), .key = ByteView(key_bytes), .value = ByteView(value_bytes)});
    builder.append({.timestamp = Timestamp(1), .key = ByteView(key_bytes)});
    return builder.finish();
}

TEST_F(LogDumpTest, PrintsTheLinesOfKafkaDumpLog) {
    const Bytes batch = two_records();
    write("/d/orders-0", segment, batch);
    EXPECT_EQ(dump({"--print-data-log", "/d/orders-0/00000000000000000000.log"}), ExitCode::ok) << error();
    EXPECT_EQ(output(), fmt::format("Dumping /d/orders-0/{}\n"
                                    "Log starting offset: 0\n"
                                    "baseOffset: 0 lastOffset: 1 count: 2 baseSequence: 4 lastSequence: 5 "
                                    "producerId: 7 producerEpoch: 1 partitionLeaderEpoch: 2 isTransactional: true "
                                    "isControl: false deleteHorizonMs: OptionalLong.empty position: 0 "
                                    "CreateTime: 1001 size: {} magic: 2 compresscodec: none crc: {} isvalid: true\n"
                                    "| offset: 0 CreateTime: 1000 keySize: -1 valueSize: 1 sequence: 4 "
                                    "headerKeys: [] payload: a\n"
                                    "| offset: 1 CreateTime: 1001 keySize: 1 valueSize: 1 sequence: 5 "
                                    "headerKeys: [h] key: k payload: b\n",
                                    segment, batch.size(), protocol::BatchView(batch).crc()));
}

TEST_F(LogDumpTest, PrintsOneJsonDocument) {
    write("/d/orders-0", segment, two_records(protocol::Codec::zstd));
    EXPECT_EQ(dump({"--records", "/d/orders-0", "-o", "json"}), ExitCode::ok) << error();
    EXPECT_TRUE(output().starts_with(
        R"([{"file":"/d/orders-0/00000000000000000000.log","start_offset":0,"batches":[{"base_offset":0,)"))
        << output();
    EXPECT_TRUE(output().contains(R"("timestamp_type":"CreateTime","max_timestamp":1001,)")) << output();
    EXPECT_TRUE(output().ends_with(R"("header_keys":["h"],"key":"k","value":"b"}]}]}])"
                                   "\n"))
        << output();
}

TEST_F(LogDumpTest, ShowsMarkersOfTransactions) {
    const protocol::BatchOptions options{.producer_id = ProducerId(7), .producer_epoch = ProducerEpoch(1)};
    write("/d/orders-0", segment,
          protocol::end_transaction_batch(options, {.commit = false, .coordinator_epoch = 3}, Timestamp(5)));
    EXPECT_EQ(dump({"--deep-iteration", "/d/orders-0"}), ExitCode::ok) << error();
    EXPECT_TRUE(output().ends_with("headerKeys: [] endTxnMarker: ABORT coordinatorEpoch: 3\n")) << output();
}

TEST_F(LogDumpTest, DecodesInternalTopicsByTheirDirectory) {
    protocol::OffsetCommitKey key;
    key.group = "readers";
    key.topic = "orders";
    key.partition = PartitionIndex(2);
    protocol::OffsetCommitValue value;
    value.offset = Offset(42);
    write("/d/__consumer_offsets-12", segment, coordinator_record(key, value, 3));
    EXPECT_EQ(dump({"--records", "--skip-record-metadata", "/d/__consumer_offsets-12"}), ExitCode::ok) << error();
    EXPECT_TRUE(output().contains(
        R"(| key: {"type":"1","data":{"group":"readers","topic":"orders","partition":2}} payload: {"version":"3","data":{"offset":42,)"))
        << output();
    EXPECT_TRUE(output().ends_with("payload: <DELETE>\n")) << output();
}

TEST_F(LogDumpTest, NamesTheStatesOfTransactions) {
    protocol::TransactionLogKey key;
    key.transactional_id = "pay";
    protocol::TransactionLogValue value;
    value.transaction_status = 4;
    write("/d/__transaction_state-3", segment, coordinator_record(key, value, 1));
    EXPECT_EQ(dump({"--records", "/d/__transaction_state-3"}), ExitCode::ok) << error();
    EXPECT_TRUE(output().contains(R"("transactionStatus":"CompleteCommit",)")) << output();
}

TEST_F(LogDumpTest, DecodesMetadataRecords) {
    protocol::TopicRecord topic;
    topic.name = "orders";
    protocol::Writer writer;
    protocol::encode_metadata_record(topic, 0, writer);
    const Bytes value = writer.take();
    protocol::BatchBuilder builder({});
    builder.append({.timestamp = Timestamp(1), .value = ByteView(value)});
    write("/d/other", segment, builder.finish());
    EXPECT_EQ(dump({"--cluster-metadata-decoder", "/d/other"}), ExitCode::ok) << error();
    EXPECT_TRUE(output().contains(R"(payload: {"type":"TOPIC_RECORD","version":0,"data":{"name":"orders",)"))
        << output();
}

TEST_F(LogDumpTest, ReportsWhatIsDamaged) {
    Bytes content = two_records();
    content.back() ^= 1;
    content.push_back(0);
    write("/d/orders-0", segment, content);
    EXPECT_EQ(dump({"--records", "/d/orders-0"}), ExitCode::failed);
    EXPECT_TRUE(output().contains("isvalid: false\n")) << output();
    EXPECT_TRUE(error().contains("the CRC of the batch at position 0 is wrong\n")) << error();
    EXPECT_TRUE(error().contains("the file ends with an incomplete batch of 1 byte\n")) << error();
}

TEST_F(LogDumpTest, ComparesIndexesWithTheSegment) {
    write("/d/orders-0", segment, two_records());
    // Relative offset and position; timestamp and relative offset.
    write("/d/orders-0", "00000000000000000000.index", {0, 0, 0, 1, 0, 0, 0, 0});
    write("/d/orders-0", "00000000000000000000.timeindex", {0, 0, 0, 0, 0, 0, 3, 0xe9, 0, 0, 0, 1});
    EXPECT_EQ(dump({"/d/orders-0/00000000000000000000.index", "/d/orders-0/00000000000000000000.timeindex"}),
              ExitCode::ok)
        << error();
    EXPECT_TRUE(output().contains("offset: 1 position: 0\n")) << output();
    EXPECT_TRUE(output().ends_with("timestamp: 1001 offset: 1\n")) << output();

    write("/d/orders-0", "00000000000000000000.index", {0, 0, 0, 9, 0, 0, 0, 0});
    write("/d/orders-0", "00000000000000000000.timeindex", {0, 0, 0, 0, 0, 0, 3, 0, 0, 0, 0, 1});
    environment.terminal().output.clear();
    EXPECT_EQ(dump({"--verify-index-only", "--files",
                    "/d/orders-0/00000000000000000000.index,/d/orders-0/00000000000000000000.timeindex"}),
              ExitCode::failed);
    EXPECT_TRUE(error().contains("offset 9 is in the index, and the batch at position 0 ends at 1\n")) << error();
    EXPECT_TRUE(error().contains("offset 1 has timestamp 768 in the index and 1001 in the segment\n")) << error();
    EXPECT_FALSE(output().contains("timestamp:"));
}

TEST_F(LogDumpTest, ShowsProducerSnapshots) {
    storage::ProducerState state;
    state.apply(protocol::BatchView(two_records()), Timestamp(1001));
    write("/d/orders-0", "00000000000000000002.snapshot", state.encode_snapshot());
    EXPECT_EQ(dump({"/d/orders-0/00000000000000000002.snapshot"}), ExitCode::ok) << error();
    EXPECT_TRUE(output().ends_with(
        "producerId: 7 producerEpoch: 1 coordinatorEpoch: -1 currentTxnFirstOffset: OptionalLong[0] "
        "lastTimestamp: 1001 firstSequence: 4 lastSequence: 5 lastOffset: 1 offsetDelta: 1 timestamp: 1001\n"))
        << output();
}

TEST_F(LogDumpTest, RefusesOtherFiles) {
    write("/d", "x.txt", {});
    EXPECT_EQ(dump({"/d/x.txt"}), ExitCode::failed);
    EXPECT_TRUE(error().contains("/d/x.txt is not a file of a log")) << error();
}

TEST_F(LogDumpTest, NamesThePathThatDoesNotExist) {
    write("/d/orders-0", segment, two_records());
    for (const char* path : {"/d/nosuch-0", "/d/orders-0/1.log", "/d/gone.index"}) {
        environment.terminal().error.clear();
        environment.terminal().output.clear();
        EXPECT_EQ(dump({path, "/d/orders-0"}), ExitCode::not_found);
        EXPECT_EQ(error(), fmt::format("moldau: there is no file or directory {}\n", path));
        EXPECT_TRUE(output().starts_with("Dumping /d/orders-0/")) << "the others are shown";
    }
}

}  // namespace
}  // namespace moldau::cli
