#include "table.h"

#include <algorithm>

#include <fmt/format.h>

#include <moldau/iceberg/partitioning.h>
#include <moldau/iceberg/requests.h>
#include <moldau/iceberg/upkeep.h>

#include "progress.h"

namespace moldau::lake {
namespace {

constexpr std::size_t timestamp_position = 2;
// A table keeps all its former schemas, and each round parses them.
constexpr std::size_t max_schemas_bytes = 32 << 20;

Result<std::string> new_table_request(const std::string& name, const std::string& topic_id) {
    MOLDAU_TRY(united, iceberg::unite({}, kafka_fields()));
    const parquet::Field& time = united.fields[timestamp_position];
    iceberg::Properties properties = properties_of({});
    properties[topic_id_property] = topic_id;
    properties["history.expire.max-snapshot-age-ms"] = "86400000";
    properties["write.metadata.delete-after-commit.enabled"] = "true";
    return iceberg::create_request(
        name, united.schema, {0, {{time.name + "_day", "day", time.id, iceberg::no_partition_id + 1}}}, properties);
}

}  // namespace

bool is_transient(const Error& error) {
    return error.code != Errc::denied && error.code != Errc::closed && error.code != Errc::unsupported;
}

std::vector<parquet::Field> kafka_fields() {
    using parquet::Field;
    using enum parquet::Kind;
    const Field header{"element", 0, structure, 0, 0, {{"key", 0, string}, {"value", 0, binary}}};
    return {{"_kafka_partition", 0, int32},
            {"_kafka_offset", 0, int64},
            {"_kafka_timestamp", 0, utc_timestamp},
            {"_kafka_key", 0, binary},
            {"_kafka_headers", 0, list, 0, 0, {header}},
            {"_kafka_raw", 0, binary},
            {"_kafka_error", 0, string}};
}

Table::Table(Catalog& catalog, std::string name, std::string topic_id, Surroundings surroundings)
    : catalog_(catalog),
      name_(std::move(name)),
      topic_id_(std::move(topic_id)),
      surroundings_(std::move(surroundings)) {}

Result<> Table::load_or_create(bool must_exist) {
    Result<LoadedTable> loaded = catalog_.load(name_);
    if (!loaded && loaded.error().code == Errc::not_found && !must_exist) {
        MOLDAU_TRY(request, new_table_request(name_, topic_id_));
        loaded = catalog_.create(name_, request);
        if (!loaded && loaded.error().code == Errc::exists) loaded = catalog_.load(name_);
    }
    if (!loaded) return std::unexpected(std::move(loaded).error());
    return adopt(std::move(*loaded));
}

Result<> Table::refresh() {
    if (!is_stale_) return {};
    Result<LoadedTable> loaded = catalog_.load(name_);
    if (loaded) return adopt(std::move(*loaded));
    if (loaded.error().code != Errc::not_found) return std::unexpected(std::move(loaded).error());
    is_altered_ = true;
    return {};
}

Result<> Table::commit(const std::string& request) {
    is_stale_ = true;
    MOLDAU_TRY(metadata, catalog_.commit(name_, request));
    return adopt(metadata);
}

Result<> Table::adopt(LoadedTable loaded) {
    files_ = std::move(loaded.files);
    return adopt(loaded.metadata);
}

Result<> Table::adopt(std::string_view metadata) {
    MOLDAU_TRY(table, iceberg::parse_metadata(metadata));
    if (fields_ != nullptr && table.uuid != metadata_.uuid) {
        is_altered_ = true;
        return {};
    }
    MOLDAU_TRY(progress, read_progress(table, topic_id_));
    MOLDAU_TRY(transform, iceberg::transform_of(table));
    Fields fields = fields_;
    if (fields == nullptr || table.schema.columns != metadata_.schema.columns) {
        MOLDAU_CHECK(iceberg::unite(table, {}));  // fails for columns that no row could satisfy
        fields = std::make_shared<const std::vector<parquet::Field>>(iceberg::writable_fields(table.schema.columns));
    }
    if (fields_ != nullptr &&
        ((table.spec != metadata_.spec && !accepts_other_spec_) || !iceberg::extends(*fields, *fields_)))
        is_altered_ = true;
    if (!is_altered_) {
        transform_ = transform;
        fields_ = std::move(fields);
    } else {
        table.spec = metadata_.spec;
        table.schema = metadata_.schema;
    }
    metadata_ = std::move(table);
    progress_ = std::move(progress);
    is_stale_ = false;
    count_memory();
    return {};
}

void Table::count_memory() {
    constexpr std::size_t entry_bytes = 300;
    // The schema, our fields, and those of the last record.
    std::size_t bytes = 3 * parquet::memory_bytes(*fields_) + entry_bytes * metadata_.snapshots.size();
    for (const auto& [name, value] : metadata_.properties) bytes += entry_bytes + name.size() + value.size();
    share_.resize(bytes);
}

std::optional<std::string> Table::request_for(const TableShape& shape) const {
    if (!std::ranges::includes(metadata_.properties, shape.properties))
        return iceberg::properties_request(metadata_, shape.properties);
    if (shape.partition_transform.empty()) return std::nullopt;
    const auto spec = iceberg::spec_for(metadata_, shape.partition_transform, shape.partition_column);
    if (!spec || *spec == metadata_.spec) return std::nullopt;
    return iceberg::spec_request(metadata_, *spec);
}

Result<> Table::apply_shape(const TableShape& shape) {
    // The properties and the partitioning have a commit each.
    for (int commits = 0; !is_altered_; ++commits) {
        const std::optional<std::string> request = request_for(shape);
        if (!request) break;
        if (commits == 2)
            return fail(Errc::io, fmt::format("{} does not keep the partitioning or the properties; remove "
                                              "moldau.table.partitioning or moldau.table.properties",
                                              catalog_.name()));
        accepts_other_spec_ = true;
        const Result<> committed = commit(*request);
        accepts_other_spec_ = false;
        MOLDAU_CHECK(committed);
    }
    return {};
}

Result<iceberg::SchemaUnion> Table::add_columns(const std::vector<parquet::Field>& fields,
                                                const iceberg::UnionOptions& options) {
    Result<> committed;
    for (int attempt = 0;; ++attempt) {
        MOLDAU_CHECK(refresh());
        if (is_altered_) return fail(Errc::exists, "the table was altered during the round; the next one follows it");
        // After a commit this finds the ids that the catalog has assigned.
        MOLDAU_TRY(united, iceberg::unite(metadata_, fields, options));
        if (united.schema.columns == metadata_.schema.columns && united.properties.empty()) {
            // A catalog that accepts both of two racing commits may lose the schema, and assign its ids again.
            if (attempt > 0) is_stale_ = true;
            return united;
        }
        if (attempt == max_commit_attempts) break;
        const std::string request = iceberg::schema_request(metadata_, united);
        if (metadata_.schemas_bytes + request.size() > max_schemas_bytes)
            return fail(Errc::unsupported,
                        fmt::format("the table's former schemas would have more than the limit of {} "
                                    "MiB; set moldau.table.name to start a new table",
                                    max_schemas_bytes >> 20));
        committed = commit(request);
        if (!committed && !is_transient(committed.error())) break;
    }
    if (committed) return fail(Errc::io, fmt::format("{} accepts new columns but does not keep them", catalog_.name()));
    return std::unexpected(std::move(committed).error());
}

void Table::forget_history() {
    is_stale_ = true;
    metadata_.references.clear();
    metadata_.snapshots.clear();
    count_memory();
}

iceberg::SnapshotId Table::new_snapshot_id() const {
    return iceberg::SnapshotId(static_cast<std::int64_t>(surroundings_.random() >> 1 | 1));
}

std::string Table::new_file_name() const {
    const std::uint64_t first = surroundings_.random();
    return fmt::format("{}-{:016x}{:016x}", iceberg::engine_name, first, surroundings_.random());
}

std::string Table::folder(std::string_view property, std::string_view fallback) const {
    const auto chosen = metadata_.properties.find(property);
    if (chosen == metadata_.properties.end()) return fmt::format("{}/{}", metadata_.location, fallback);
    return chosen->second.substr(0, chosen->second.find_last_not_of('/') + 1);
}

std::string Table::new_data_location() const {
    return fmt::format("{}/{}.parquet", folder("write.data.path", "data"), new_file_name());
}

std::string Table::new_metadata_location(std::string_view kind) const {
    const std::string parent = folder("write.metadata.path", "metadata");
    // A directory of tables lists that folder at each commit.
    if (metadata_.location.starts_with('/')) return fmt::format("{}/moldau/{}-{}.avro", parent, new_file_name(), kind);
    // SeaweedFS's catalog allows only the names that Iceberg's own writer gives.
    const std::string digits = new_file_name().substr(iceberg::engine_name.size() + 1);
    const std::string uuid = fmt::format("{}{}-{}-{}-{}", iceberg::own_uuid_prefix, digits.substr(0, 4),
                                         digits.substr(4, 4), digits.substr(8, 4), digits.substr(12, 12));
    return parent + "/" + (kind == "list" ? "snap-0-1-" + uuid : uuid + "-m0") + ".avro";
}

Result<std::vector<iceberg::ManifestFile>> Table::read_manifests() const {
    const iceberg::Snapshot* snapshot = metadata_.current_snapshot();
    if (snapshot == nullptr) return {};
    if (snapshot->manifest_list.empty())
        return fail(Errc::unsupported, "the table's current snapshot has no manifest list; rewrite its manifests");
    MOLDAU_TRY(content, files_->get(snapshot->manifest_list));
    auto manifests = iceberg::read_manifest_list(content);
    if (!manifests) return std::unexpected(std::move(manifests).error().within(snapshot->manifest_list));
    std::erase_if(*manifests, [](const auto& each) { return each.added.files == 0 && each.existing.files == 0; });
    return manifests;
}

Result<std::string> Table::upload_list(const iceberg::Snapshot& snapshot,
                                       std::span<const iceberg::ManifestFile> manifests) const {
    std::string location = new_metadata_location("list");
    MOLDAU_CHECK(files_->put(location, iceberg::write_manifest_list(snapshot, manifests)));
    return location;
}

}  // namespace moldau::lake
