// The numbers of the fields are their ids in Iceberg's specification.

#include <array>

#include <fmt/format.h>

#include <moldau/iceberg/avro_writer.h>
#include <moldau/iceberg/manifest_list.h>

#include "avro_reader.h"
#include "avro_schema.h"

namespace moldau::iceberg {
namespace {

std::string list_schema() {
    static constexpr std::array<AvroField, 4> summary{{{509, "contains_null", "boolean"},
                                                       {518, "contains_nan", "boolean", true},
                                                       {510, "lower_bound", "bytes", true},
                                                       {511, "upper_bound", "bytes", true}}};
    const std::string summaries = avro_list(508, avro_record("r508", summary));
    return avro_record("manifest_file", std::to_array<AvroField>({{500, "manifest_path", "string"},
                                                                  {501, "manifest_length", "long"},
                                                                  {502, "partition_spec_id", "int"},
                                                                  {517, "content", "int"},
                                                                  {515, "sequence_number", "long"},
                                                                  {516, "min_sequence_number", "long"},
                                                                  {503, "added_snapshot_id", "long"},
                                                                  {504, "added_files_count", "int"},
                                                                  {505, "existing_files_count", "int"},
                                                                  {506, "deleted_files_count", "int"},
                                                                  {512, "added_rows_count", "long"},
                                                                  {513, "existing_rows_count", "long"},
                                                                  {514, "deleted_rows_count", "long"},
                                                                  {507, "partitions", summaries, true},
                                                                  {519, "key_metadata", "bytes", true}}));
}

AvroEncoder encode_list_entry(const ManifestFile& manifest, std::int64_t sequence_number) {
    AvroEncoder record;
    record.text(manifest.location).number(manifest.size_bytes).number(manifest.spec_id).number(manifest.content);
    record.number(manifest.sequence_number.value_or(sequence_number));
    record.number(manifest.min_sequence_number.value_or(sequence_number)).number(manifest.added_by.value());
    record.number(manifest.added.files).number(manifest.existing.files).number(manifest.deleted.files);
    record.number(manifest.added.rows).number(manifest.existing.rows).number(manifest.deleted.rows);
    if (manifest.partitions) {
        record.present();
        if (!manifest.partitions->empty()) record.number(std::ssize(*manifest.partitions));
        for (const PartitionSummary& summary : *manifest.partitions) {
            record.boolean(summary.has_null);
            summary.has_nan ? record.present().boolean(*summary.has_nan) : record.null();
            record.optional_text(summary.lower_bound).optional_text(summary.upper_bound);
        }
        record.number(0);
    } else {
        record.null();
    }
    return record.optional_text(manifest.key_metadata);
}

Result<ManifestFile> decode_list_entry(const Datum& record) {
    const auto number = [&record](std::int32_t id) { return record.field(id).number.value_or(0); };
    if (!record.field(500).bytes || !record.field(501).number || !record.field(502).number)
        return fail(Errc::corrupt, "an entry lacks the path, length or spec of its manifest");
    for (const std::int32_t id : {503, 504, 505, 506, 512, 513, 514})
        if (!record.field(id).number)
            return fail(Errc::unsupported, "an entry lacks the counts of format version 2; rewrite the manifests");
    // Lists of format version 1 have no content and no sequence numbers, which means 0.
    ManifestFile manifest{.location = *record.field(500).bytes,
                          .size_bytes = number(501),
                          .spec_id = number(502),
                          .content = number(517),
                          .sequence_number = number(515),
                          .min_sequence_number = number(516),
                          .added_by = SnapshotId(number(503)),
                          .added = {number(504), number(512)},
                          .existing = {number(505), number(513)},
                          .deleted = {number(506), number(514)},
                          .key_metadata = record.field(519).bytes};
    if (!record.field(507).is_null) manifest.partitions.emplace();
    for (const Datum& summary : record.field(507).parts) {
        const std::optional<std::int64_t> has_nan = summary.field(518).number;
        manifest.partitions->push_back({summary.field(509).number != 0,
                                        has_nan ? std::optional(*has_nan != 0) : std::nullopt, summary.field(510).bytes,
                                        summary.field(511).bytes});
    }
    return manifest;
}

}  // namespace

Result<std::vector<ManifestFile>> read_manifest_list(ByteView content) {
    std::vector<ManifestFile> manifests;
    MOLDAU_CHECK(read_avro(content, [&manifests](const Datum& record) -> Result<> {
        MOLDAU_TRY(manifest, decode_list_entry(record));
        manifests.push_back(std::move(manifest));
        return {};
    }));
    return manifests;
}

Bytes write_manifest_list(const Snapshot& snapshot, std::span<const ManifestFile> manifests) {
    AvroContainer container;
    for (const ManifestFile& manifest : manifests) container.add(encode_list_entry(manifest, snapshot.sequence_number));
    return std::move(container).finish(
        {{"avro.schema", list_schema()},
         {"format-version", "2"},
         {"snapshot-id", fmt::to_string(snapshot.id.value())},
         {"parent-snapshot-id", snapshot.parent ? fmt::to_string(snapshot.parent->value()) : "null"},
         {"sequence-number", fmt::to_string(snapshot.sequence_number)}});
}

}  // namespace moldau::iceberg
