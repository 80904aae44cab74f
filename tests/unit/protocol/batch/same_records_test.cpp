#include <gtest/gtest.h>

#include <moldau/protocol/batch_builder.h>
#include <moldau/protocol/same_records.h>

namespace moldau::protocol {
namespace {

Bytes batch_ending_with(const RecordToWrite& last, Codec codec) {
    BatchBuilder builder({.codec = codec});
    builder.append({.value = bytes_of("first")});
    builder.append(last);
    Compressor compressor;
    return builder.finish(compressor);
}

TEST(SameRecords, KeysValuesAndHeadersCountButTimestampsDoNot) {
    Decompressor decompressor;
    for (const Codec codec : {Codec::none, Codec::zstd}) {
        const Bytes original = batch_ending_with({.value = bytes_of("v")}, codec);
        const auto is_same = [&](const RecordToWrite& last) {
            const Bytes other = batch_ending_with(last, codec);
            return has_records_of(BatchView(other), BatchView(original), decompressor);
        };
        const HeaderView headers[] = {{.key = "h", .value = std::nullopt}};
        EXPECT_TRUE(is_same({.value = bytes_of("v")}));
        EXPECT_TRUE(is_same({.timestamp = Timestamp(5000), .value = bytes_of("v")}));
        EXPECT_FALSE(is_same({.value = bytes_of("w")}));
        EXPECT_FALSE(is_same({}));
        EXPECT_FALSE(is_same({.key = bytes_of(""), .value = bytes_of("v")}));
        EXPECT_FALSE(is_same({.value = bytes_of("v"), .headers = headers}));
    }
}

TEST(SameRecords, TheChecksumFollowsTheRecordsAndIgnoresTheHeader) {
    for (const Codec codec : {Codec::none, Codec::zstd}) {
        const Bytes sent = batch_ending_with({.value = bytes_of("v")}, codec);
        Bytes stored = sent;
        set_max_timestamp(stored, TimestampType::log_append_time, Timestamp(9000));
        const RecordsChecksum checksum =
            records_checksum(BatchView(ByteView(stored).first(batch_layout::header_bytes)));
        EXPECT_TRUE(has_checksum(BatchView(sent), checksum));
        EXPECT_FALSE(has_checksum(BatchView(batch_ending_with({.value = bytes_of("w")}, codec)), checksum));
        EXPECT_FALSE(has_checksum(BatchView(sent), RecordsChecksum::unknown));
    }
}

TEST(SameRecords, TheHeaderCountsWithoutTheTimeOfTheAppend) {
    const auto appended = [](std::int64_t client_ms, std::int64_t broker_ms) {
        BatchBuilder builder({});
        builder.append({.timestamp = Timestamp(client_ms), .value = bytes_of("v")});
        Compressor compressor;
        Bytes batch = builder.finish(compressor);
        set_max_timestamp(batch, TimestampType::log_append_time, Timestamp(broker_ms));
        return batch;
    };
    const RecordsChecksum checksum = records_checksum(BatchView(appended(1, 9000)));
    EXPECT_TRUE(has_header(BatchView(appended(1, 9500)), checksum, Timestamp(9000)));
    EXPECT_FALSE(has_header(BatchView(appended(2, 9500)), checksum, Timestamp(9000)));
}

TEST(SameRecords, ACompactedBatchHasNoChecksum) {
    Bytes batch = batch_ending_with({.value = bytes_of("v")}, Codec::none);
    store_big_endian(batch.data() + batch_layout::count, std::int32_t{1});
    EXPECT_EQ(records_checksum(BatchView(batch)), RecordsChecksum::unknown);
}

}  // namespace
}  // namespace moldau::protocol
