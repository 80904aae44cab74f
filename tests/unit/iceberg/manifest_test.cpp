#include <cmath>
#include <random>

#include <gtest/gtest.h>
#include <snappy.h>
#include <zlib.h>
#include <zstd.h>

#include <moldau/iceberg/manifest.h>

#include "avro_codecs.h"
#include "avro_reader.h"

namespace moldau::iceberg {
namespace {

using namespace std::string_literals;

const PartitionSpec by_day{3, {{"my day", "day", 1, 1000}}};

std::string compress_block(const std::string& codec, const Bytes& block) {
    std::string output(text_of(block));
    if (codec == "deflate") output = text_of(deflate_block(block));
    if (codec == "zstandard") {
        output.resize(ZSTD_compressBound(block.size()));
        output.resize(ZSTD_compress(output.data(), output.size(), block.data(), block.size(), 1));
    }
    if (codec == "snappy") {
        const std::string input(text_of(block));
        snappy::Compress(input.data(), input.size(), &output);
        const auto checksum = static_cast<std::uint32_t>(crc32_z(0, block.data(), block.size()));
        for (const int shift : {24, 16, 8, 0}) output += static_cast<char>(checksum >> shift);
    }
    return output;
}

Bytes container_of(std::string_view schema, const std::string& codec, const Bytes& block, std::int64_t count = 1) {
    const ByteView marker = bytes_of("0123456789abcdef");
    AvroEncoder file;
    file.raw(bytes_of(avro_magic)).number(2).text("avro.schema").text(schema).text("avro.codec").text(codec).number(0);
    return file.raw(marker).number(count).text(compress_block(codec, block)).raw(marker).bytes();
}

/// A list as of format version 1, with other names, another order and unknown fields.
Bytes foreign_list(const std::string& codec) {
    std::string schema = R"({"type":"record","name":"x.entry","fields":[
        {"name":"digest","type":{"type":"fixed","name":"x.four","size":4}},
        {"name":"notes","type":{"type":"map","values":["double","x.four"]}},
        {"name":"path","type":"string","field-id":500})";
    AvroEncoder record;
    record.raw(bytes_of("abcd")).number(-1).number(7).text("k").number(1).raw(bytes_of("efgh")).number(0).text("/m");
    for (const int id : {514, 513, 512, 506, 505, 504, 503, 502, 501}) {
        schema += fmt::format(R"(,{{"name":"f{0}","type":["long","null"],"field-id":{0}}})", id);
        record.number(0).number(id);
    }
    return container_of(schema + "]}", codec, record.bytes());
}

TEST(ManifestList, ForeignFieldsAndCodecsAreRead) {
    const ManifestFile expected{"/m", 501, 502, 0, 0, 0, SnapshotId(503), {504, 512}, {505, 513}, {506, 514}};
    for (const char* codec : {"null", "deflate", "snappy", "zstandard"})
        EXPECT_EQ(read_manifest_list(foreign_list(codec)).value(), std::vector{expected}) << codec;
    EXPECT_EQ(read_manifest_list(foreign_list("xz")).error().code, Errc::unsupported);
}

TEST(ManifestList, EntriesOfOthersAreWrittenUnchanged) {
    const std::vector<PartitionSummary> summaries{{true, std::nullopt, "a", "z"}, {false, true}};
    std::vector<ManifestFile> manifests{
        {"/deletes", 9, 2, 1, 7, 5, SnapshotId(-4), {1, 2}, {3, 4}, {5, 6}, summaries, "key"}, {"/new", 1}};
    manifests.resize(9000, manifests[0]);  // several blocks
    const Bytes list = write_manifest_list({.id = SnapshotId(1), .sequence_number = 8}, manifests);
    manifests[1].sequence_number = manifests[1].min_sequence_number = 8;
    EXPECT_TRUE(read_manifest_list(list).value() == manifests);
}

TEST(ManifestList, DamagedFileFailsOrReadsWithoutCrash) {
    std::mt19937 dice(1);
    for (const char* codec : {"null", "deflate", "snappy", "zstandard"}) {
        const Bytes whole = foreign_list(codec);
        for (std::size_t cut = 1; cut < 40; ++cut)
            EXPECT_FALSE(read_manifest_list(ByteView(whole).first(whole.size() - cut))) << codec << cut;
        for (int round = 0; round < 2000; ++round) {
            Bytes damaged = whole;
            damaged[whole.size() - 1 - dice() % (round % 2 == 0 ? 80 : whole.size())] = dice() % 256;
            const auto manifests = read_manifest_list(damaged);
            EXPECT_TRUE(!manifests || manifests->size() == 1);
        }
    }
}

TEST(AvroReader, ValuesWithoutBytesAndHugeBlocksAreRejected) {
    const auto read = [](const Bytes& file) { return read_avro(file, [](const Datum&) { return Result<>(); }); };
    EXPECT_FALSE(
        read(container_of(R"({"type":"array","items":"null"})", "null", AvroEncoder().number(INT64_MAX).bytes())));
    EXPECT_FALSE(read(container_of(R"("null")", "null", {}, INT64_MAX)));
    EXPECT_FALSE(read(container_of(R"({"type":"record","name":"r","fields":[{"name":"f","type":"r"}]})", "null", {})));
    const std::string bomb = compress_block("zstandard", Bytes(max_block_bytes + 1));
    EXPECT_FALSE(decompress_block("zstandard", bytes_of(bomb)));
}

TEST(Manifest, RewriteKeepsFilesAndTheirSequenceNumbers) {
    const std::vector<DataFile> files{{"/a", -3, 10, 99, {{1, 10}}, {{1, 2}}, {{1, 0}}, {{1, "lo"}}, {{1, "hi"}}},
                                      {"/b", std::nullopt, 5, 50}};
    ManifestWriter writer(by_day, SnapshotId(11));
    for (const DataFile& file : files) writer.add(file);
    WrittenManifest manifest = std::move(writer).finish("/m", {});
    manifest.entry.sequence_number = 4;
    for (const std::int64_t sequence_number : {9, 12}) {
        ManifestWriter merger(by_day, SnapshotId(sequence_number));
        std::vector<DataFile> read;
        ASSERT_TRUE(read_manifest(manifest.entry, manifest.content, [&](const DataFile& file, const Origin& origin) {
            EXPECT_EQ(origin, (Origin{SnapshotId(11), 4, 4}));
            read.push_back(file);
            merger.add(file, origin);
        }));
        EXPECT_EQ(read, files);
        manifest = std::move(merger).finish("/merged", {});
        manifest.entry.sequence_number = sequence_number;
        EXPECT_EQ(manifest.entry.min_sequence_number, 4);
        EXPECT_EQ(manifest.entry.existing, (FileCounts{2, 15}));
        EXPECT_EQ(manifest.entry.partitions->at(0),
                  (PartitionSummary{true, false, "\xfd\xff\xff\xff", "\xfd\xff\xff\xff"}));
    }
    ++manifest.entry.existing.files;
    EXPECT_FALSE(read_manifest(manifest.entry, manifest.content, [](const DataFile&, const Origin&) {}));
}

TEST(Manifest, BoundsFollowTheSpecification) {
    using enum parquet::Kind;
    using parquet::Int128;
    using Values = std::vector<parquet::Value>;
    const std::vector<parquet::Field> fields{{"d", 1, decimal, 30, 2},
                                             {"f", 2, float32},
                                             {"nan", 3, float64},
                                             {"l", 4, list, 0, 0, {{"element", 5, int32}}}};
    parquet::FileWriter writer(fields);
    writer.add_row(Values{{Int128{-129}}, {1.0}, {std::nan("")}, {Values{{Int128{1}}}}});
    writer.add_row(Values{{Int128{128}}, {}, {2.0}});
    const DataFile file = describe_file("/f", 0, fields, std::move(writer).finish());
    using Bounds = std::map<std::int32_t, std::string>;
    using Counts = std::map<std::int32_t, std::int64_t>;
    EXPECT_EQ(file.lower_bounds, (Bounds{{1, "\xff\x7f"}, {2, "\0\0\x80\x3f"s}}));
    EXPECT_EQ(file.upper_bounds, (Bounds{{1, "\0\x80"s}, {2, "\0\0\x80\x3f"s}}));
    EXPECT_EQ(file.null_counts, (Counts{{1, 0}, {2, 1}, {3, 0}}));
    EXPECT_EQ(file.nan_counts, (Counts{{2, 0}, {3, 1}}));
}

TEST(Transform, TimesBefore1970AndFarAwayRoundDown) {
    constexpr std::int64_t leap_day_2024_us = 1'709'164'800'000'000;
    EXPECT_EQ(apply_transform(Transform::hour, leap_day_2024_us), 474'768);
    EXPECT_EQ(apply_transform(Transform::day, leap_day_2024_us - 1), 19'781);
    EXPECT_EQ(apply_transform(Transform::month, leap_day_2024_us), 54 * 12 + 1);
    for (const Transform transform : {Transform::hour, Transform::day, Transform::month}) {
        EXPECT_EQ(apply_transform(transform, 0), 0);
        EXPECT_EQ(apply_transform(transform, -1), -1);
    }
    EXPECT_EQ(apply_transform(Transform::month, INT64_MAX), (294'247 - 1970) * 12);
    EXPECT_EQ(apply_transform(Transform::hour, INT64_MIN), INT32_MIN);
}

}  // namespace
}  // namespace moldau::iceberg
