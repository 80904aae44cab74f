// The numbers of the fields are their ids in Iceberg's specification.

#include <algorithm>
#include <array>
#include <bit>

#include <fmt/format.h>

#include <moldau/base/assert.h>
#include <moldau/iceberg/manifest.h>

#include "avro_reader.h"
#include "avro_schema.h"

namespace moldau::iceberg {
namespace {

constexpr std::int64_t existing_status = 0;
constexpr std::int64_t added_status = 1;

std::string little_endian(std::uint64_t number, std::size_t size_bytes) {
    std::string bytes;
    for (std::size_t i = 0; i < size_bytes; ++i) bytes += static_cast<char>(number >> (8 * i));
    return bytes;
}

/// Follows the specification's binary serialization of single values.
std::string encode_bound(parquet::Kind kind, const parquet::Value& value) {
    using parquet::Kind;
    if (const auto* bytes = std::get_if<std::string>(&value.content)) return *bytes;
    if (const auto* number = std::get_if<double>(&value.content))
        return kind == Kind::float32 ? little_endian(std::bit_cast<std::uint32_t>(static_cast<float>(*number)), 4)
                                     : little_endian(std::bit_cast<std::uint64_t>(*number), 8);
    parquet::Int128 integer = std::get<parquet::Int128>(value.content);
    if (kind != Kind::decimal) {
        const std::size_t size = kind == Kind::boolean ? 1 : kind == Kind::int32 || kind == Kind::date ? 4 : 8;
        return little_endian(static_cast<std::uint64_t>(integer), size);
    }
    std::string bytes(1, static_cast<char>(integer));
    while (integer < -128 || integer > 127) {
        integer >>= 8;
        bytes.insert(bytes.begin(), static_cast<char>(integer));
    }
    return bytes;
}

void add_statistics(DataFile& to, std::span<const parquet::Field> fields, const parquet::WrittenFile& file) {
    for (const parquet::Field& field : fields) {
        if (field.kind == parquet::Kind::structure) add_statistics(to, field.children, file);
        if (!field.children.empty() || to.value_counts.size() >= max_columns_with_statistics) continue;
        const parquet::Statistics& statistics = file.statistics.at(field.id);
        to.value_counts[field.id] = statistics.values();
        to.null_counts[field.id] = statistics.nulls();
        if (field.kind == parquet::Kind::float32 || field.kind == parquet::Kind::float64)
            to.nan_counts[field.id] = statistics.nans();
        // Engines that order NaN after all numbers would skip its rows.
        const parquet::Value upper = statistics.upper_bound();
        if (upper.is_null() || statistics.nans() > 0) continue;
        to.lower_bounds[field.id] = encode_bound(field.kind, statistics.lower_bound());
        to.upper_bounds[field.id] = encode_bound(field.kind, upper);
    }
}

std::string partition_schema(const PartitionSpec& spec) {
    if (spec.fields.empty()) return avro_record("r102", {});
    const PartitionField& field = spec.fields.front();
    // Avro allows fewer names than Iceberg. Readers find the field by its id.
    const bool is_valid =
        !field.name.empty() && field.name.front() > '9' && std::ranges::all_of(field.name, [](char c) {
            return (c >= 'a' && c <= 'z') || (c >= 'A' && c <= 'Z') || (c >= '0' && c <= '9') || c == '_';
        });
    const std::string_view name = is_valid ? field.name : field.transform;
    const std::string_view type = field.transform == "day" ? R"({"type":"int","logicalType":"date"})" : "int";
    return avro_record("r102", std::array{AvroField{field.id, name, type, true}});
}

std::string manifest_schema(const PartitionSpec& spec) {
    const std::string file =
        avro_record("r2", std::to_array<AvroField>({{134, "content", "int"},
                                                    {100, "file_path", "string"},
                                                    {101, "file_format", "string"},
                                                    {102, "partition", partition_schema(spec)},
                                                    {103, "record_count", "long"},
                                                    {104, "file_size_in_bytes", "long"},
                                                    {108, "column_sizes", avro_map(117, "long"), true},
                                                    {109, "value_counts", avro_map(119, "long"), true},
                                                    {110, "null_value_counts", avro_map(121, "long"), true},
                                                    {137, "nan_value_counts", avro_map(138, "long"), true},
                                                    {125, "lower_bounds", avro_map(126, "bytes"), true},
                                                    {128, "upper_bounds", avro_map(129, "bytes"), true},
                                                    {131, "key_metadata", "bytes", true},
                                                    {132, "split_offsets", avro_list(133, "long"), true},
                                                    {135, "equality_ids", avro_list(136, "int"), true},
                                                    {140, "sort_order_id", "int", true}}));
    return avro_record("manifest_entry", std::to_array<AvroField>({{0, "status", "int"},
                                                                   {1, "snapshot_id", "long", true},
                                                                   {3, "sequence_number", "long", true},
                                                                   {4, "file_sequence_number", "long", true},
                                                                   {2, "data_file", file}}));
}

template <class T>
void encode_map(AvroEncoder& record, const std::map<std::int32_t, T>& values) {
    record.present();
    if (!values.empty()) record.number(std::ssize(values));
    for (const auto& [id, value] : values) {
        record.number(id);
        if constexpr (std::is_integral_v<T>) {
            record.number(value);
        } else {
            record.text(value);
        }
    }
    record.number(0);
}

template <class T>
std::map<std::int32_t, T> decode_map(const Datum& pairs, std::optional<T> Datum::* content) {
    std::map<std::int32_t, T> values;
    for (const Datum& pair : pairs.parts)
        if (pair.parts.size() == 2 && pair.parts[0].number && pair.parts[1].*content)
            values[static_cast<std::int32_t>(*pair.parts[0].number)] = *(pair.parts[1].*content);
    return values;
}

Result<DataFile> decode_data_file(const Datum& record) {
    if (record.field(134).number != 0 || record.field(101).bytes != "PARQUET" || !record.field(100).bytes ||
        !record.field(103).number || !record.field(104).number)
        return fail(Errc::corrupt, "an entry describes no Parquet data file");
    DataFile file{.location = *record.field(100).bytes,
                  .rows = *record.field(103).number,
                  .size_bytes = *record.field(104).number,
                  .value_counts = decode_map(record.field(109), &Datum::number),
                  .null_counts = decode_map(record.field(110), &Datum::number),
                  .nan_counts = decode_map(record.field(137), &Datum::number),
                  .lower_bounds = decode_map(record.field(125), &Datum::bytes),
                  .upper_bounds = decode_map(record.field(128), &Datum::bytes)};
    for (const Datum& partition : record.field(102).parts)
        if (partition.number) file.partition = static_cast<std::int32_t>(*partition.number);
    return file;
}

}  // namespace

DataFile describe_file(std::string location, Partition partition, std::span<const parquet::Field> fields,
                       const parquet::WrittenFile& file) {
    DataFile described{std::move(location), partition, file.rows, std::ssize(file.content)};
    add_statistics(described, fields, file);
    return described;
}

ManifestWriter::ManifestWriter(PartitionSpec spec, SnapshotId snapshot)
    : spec_(std::move(spec)), entry_{.location = {}, .spec_id = spec_.id, .added_by = snapshot} {
    MOLDAU_ASSERT(spec_.fields.size() <= 1);
}

void ManifestWriter::add(const DataFile& file, const std::optional<Origin>& origin) {
    AvroEncoder record;
    if (origin) {
        record.number(existing_status).optional_number(origin->snapshot.value());
        record.optional_number(origin->sequence_number).optional_number(origin->file_sequence_number);
        entry_.min_sequence_number = std::min(origin->sequence_number, entry_.min_sequence_number.value_or(INT64_MAX));
    } else {
        record.number(added_status).optional_number(entry_.added_by.value()).null().null();
    }
    record.number(0).text(file.location).text("PARQUET");
    if (!spec_.fields.empty()) record.optional_number(file.partition);
    // The sizes of the columns are empty, because pyiceberg cannot list entries in which they are null.
    record.number(file.rows).number(file.size_bytes).present().number(0);
    for (const auto* counts : {&file.value_counts, &file.null_counts, &file.nan_counts}) encode_map(record, *counts);
    for (const auto* bounds : {&file.lower_bounds, &file.upper_bounds}) encode_map(record, *bounds);
    container_.add(record.null().null().null().null());

    FileCounts& counts = origin ? entry_.existing : entry_.added;
    counts = {counts.files + 1, counts.rows + file.rows};
    if (file.partition) {
        lowest_ = std::min(*file.partition, lowest_.value_or(INT32_MAX));
        highest_ = std::max(*file.partition, highest_.value_or(INT32_MIN));
    } else {
        has_null_partition_ = true;
    }
}

WrittenManifest ManifestWriter::finish(std::string location, const Schema& schema) && {
    Bytes content = std::move(container_)
                        .finish({{"avro.schema", manifest_schema(spec_)},
                                 {"format-version", "2"},
                                 {"content", "data"},
                                 {"schema", to_json(schema)},
                                 {"schema-id", fmt::to_string(schema.id)},
                                 {"partition-spec", to_json(spec_)},
                                 {"partition-spec-id", fmt::to_string(spec_.id)}});
    entry_.location = std::move(location);
    entry_.size_bytes = std::ssize(content);
    PartitionSummary summary{has_null_partition_, false};
    if (lowest_) {
        summary.lower_bound = little_endian(static_cast<std::uint32_t>(*lowest_), 4);
        summary.upper_bound = little_endian(static_cast<std::uint32_t>(*highest_), 4);
    }
    entry_.partitions.emplace(spec_.fields.size(), summary);
    return {std::move(entry_), std::move(content)};
}

Result<> read_manifest(const ManifestFile& entry, ByteView content,
                       FunctionRef<void(const DataFile&, const Origin&)> visit) {
    MOLDAU_ASSERT(entry.sequence_number.has_value());
    FileCounts added;
    FileCounts existing;
    MOLDAU_CHECK(read_avro(content, [&](const Datum& record) -> Result<> {
        const std::optional<std::int64_t> status = record.field(0).number;
        if (status != added_status && status != existing_status) return {};
        MOLDAU_TRY(file, decode_data_file(record.field(2)));
        visit(file, {SnapshotId(record.field(1).number.value_or(entry.added_by.value())),
                     record.field(3).number.value_or(*entry.sequence_number),
                     record.field(4).number.value_or(*entry.sequence_number)});
        FileCounts& counts = status == added_status ? added : existing;
        counts = {counts.files + 1, counts.rows + file.rows};
        return {};
    }));
    if (added != entry.added || existing != entry.existing)
        return fail(Errc::corrupt, "its files differ from the counts in the manifest list");
    return {};
}

}  // namespace moldau::iceberg
