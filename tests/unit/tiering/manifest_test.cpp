#include <gtest/gtest.h>

#include <moldau/tiering/manifest.h>

namespace moldau::tiering {
namespace {

/// Both are from Aiven's plugin 1.0.0 in Apache Kafka 4.3.1.
constexpr std::string_view plugin_key =
    "a-b-lr7z_0A1T7-rB_TesGAw1g/1/00000000000000001032-HgutON0wRk2MKom9P-rsew.indexes";
constexpr std::string_view plugin_manifest =
    R"({"version":"1","chunkIndex":{"type":"fixed","originalChunkSize":4194304,"originalFileSize":1034192,)"
    R"("transformedChunkSize":4194304,"finalTransformedChunkSize":1034192},"segmentIndexes":{"offset":{"position":0,)"
    R"("size":120},"timestamp":{"position":120,"size":108},"producerSnapshot":{"position":228,"size":56},)"
    R"("leaderEpoch":{"position":284,"size":8},"transaction":null},"compression":false,"remoteLogSegmentMetadata":{)"
    R"("remoteLogSegmentId":{"topicIdPartition":{"topicId":"lr7z_0A1T7-rB_TesGAw1g","topicPartition":{"topic":"a-b",)"
    R"("partition":1}},"id":"HgutON0wRk2MKom9P-rsew"},"startOffset":1032,"endOffset":2055,"maxTimestampMs":1798444988492,)"
    R"("brokerId":1,"eventTimestampMs":1798444991742,"segmentLeaderEpochs":{"0":1032},"txnIdxEmpty":true}})";

std::string replaced(std::string_view text, std::string_view from, std::string_view to) {
    return std::string(text).replace(text.find(from), from.size(), to);
}

TEST(Manifest, OfThePluginDescribesTheSegmentOfItsKey) {
    const Manifest manifest = parse_manifest(plugin_manifest).value();
    const ObjectName name = parse_object_name(plugin_key).value();
    EXPECT_EQ(name.segment.topic, "a-b");
    EXPECT_EQ(name.kind, ObjectKind::indexes);
    EXPECT_EQ(manifest.segment, name.segment);
    EXPECT_EQ(manifest.end, Offset(2056));
    EXPECT_EQ(manifest.copied_at, Timestamp(1798444991742));
    EXPECT_EQ(manifest.log_bytes, 1'034'192U);
    EXPECT_EQ(manifest.indexes_bytes, 292U);
}

TEST(Manifest, IsWrittenAsThePluginWritesIt) {
    EXPECT_EQ(write_manifest(parse_manifest(plugin_manifest).value(), NodeId(1), Timestamp(1798444991742)),
              plugin_manifest);
}

TEST(Manifest, DamagedOrTransformedOneIsRejected) {
    for (std::size_t size = 0; size < plugin_manifest.size(); ++size)
        EXPECT_EQ(parse_manifest(plugin_manifest.substr(0, size)).error().code, Errc::corrupt);
    EXPECT_EQ(parse_manifest(replaced(plugin_manifest, "2055", "1031")).error().code, Errc::corrupt);
    for (const std::string_view transformed : {R"("compression":true)", R"("encryption":{})"})
        EXPECT_EQ(parse_manifest(replaced(plugin_manifest, R"("compression":false)", transformed)).error().code,
                  Errc::unsupported);
}

TEST(ObjectName, OtherKeysAreNoSegments) {
    for (const std::string& key :
         {"other/" + std::string(plugin_key), replaced(plugin_key, "/1/", "/01/"), replaced(plugin_key, "/1/", "/-1/"),
          replaced(plugin_key, "/000", "/"), replaced(plugin_key, "a-b", ""), replaced(plugin_key, ".indexes", ".txt")})
        EXPECT_FALSE(parse_object_name(key)) << key;
}

TEST(OffsetRanges, OverlappingCopiesJoinAndGapsRemain) {
    const auto range = [](int start, int end) { return OffsetRange{Offset(start), Offset(end)}; };
    EXPECT_EQ(join_ranges({range(10, 20), range(21, 30), range(0, 15), range(2, 5), range(30, 31)}),
              (std::vector{range(0, 20), range(21, 31)}));
}

}  // namespace
}  // namespace moldau::tiering
