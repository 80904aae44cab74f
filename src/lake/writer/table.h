#pragma once
// One table as a writer last saw it in the catalog. Owned by a TableWriter.

#include <memory>
#include <string>
#include <vector>

#include <moldau/iceberg/manifest.h>
#include <moldau/iceberg/schema_union.h>
#include <moldau/lake/table_writer.h>

namespace moldau::lake {

/// Attempts of one commit, at once after each other.
inline constexpr int max_commit_attempts = 4;

/// Returns whether another attempt may succeed at once.
bool is_transient(const Error& error);

/// Returns the columns that every row has.
std::vector<parquet::Field> kafka_fields();

class Table {
 public:
    /// Is replaced whenever the schema changes.
    using Fields = std::shared_ptr<const std::vector<parquet::Field>>;

    Table(Catalog& catalog, std::string name, std::string topic_id, Surroundings surroundings);

    Result<> load_or_create(bool must_exist);
    /// Loads the table again if it is stale.
    Result<> refresh();
    /// After an error the table is stale.
    Result<> commit(const std::string& request);
    /// Commits a new schema if needed.
    Result<iceberg::SchemaUnion> add_columns(const std::vector<parquet::Field>& fields,
                                             const iceberg::UnionOptions& options = {});
    /// Commits its partitioning and properties if the table has others. Requires: no rows wait for a commit.
    Result<> apply_shape(const TableShape& shape);
    /// Makes it stale, and frees the memory of its history.
    void forget_history();

    /// Returns whether files written so far may not fit the table: it was dropped or replaced, it has another spec, or
    /// a column was dropped or renamed. Once true it stays so, and only progress() is kept up to date.
    bool is_altered() const { return is_altered_; }
    const iceberg::TableMetadata& metadata() const { return metadata_; }
    const Progress& progress() const { return progress_; }
    iceberg::Transform transform() const { return transform_; }
    const Fields& fields() const { return fields_; }
    Files& files() const { return *files_; }
    Timestamp now() const { return surroundings_.now(); }
    const std::shared_ptr<MemoryBudget>& memory() const { return surroundings_.memory; }
    bool is_abandoned() const { return surroundings_.is_stopped && surroundings_.is_stopped(); }

    iceberg::SnapshotId new_snapshot_id() const;
    /// These return a location that no file has had.
    std::string new_data_location() const;
    std::string new_metadata_location(std::string_view kind) const;

    /// Returns the manifests of the current snapshot that have live files.
    Result<std::vector<iceberg::ManifestFile>> read_manifests() const;
    /// Returns the location.
    Result<std::string> upload_list(const iceberg::Snapshot& snapshot,
                                    std::span<const iceberg::ManifestFile> manifests) const;

 private:
    Result<> adopt(LoadedTable loaded);
    Result<> adopt(std::string_view metadata);
    std::optional<std::string> request_for(const TableShape& shape) const;
    void count_memory();
    std::string new_file_name() const;
    std::string folder(std::string_view property, std::string_view fallback) const;

    Catalog& catalog_;
    std::string name_;
    std::string topic_id_;
    Surroundings surroundings_;

    std::shared_ptr<Files> files_;
    iceberg::TableMetadata metadata_;
    Progress progress_;
    iceberg::Transform transform_ = iceberg::Transform::none;
    Fields fields_;  ///< null until the first load
    bool is_stale_ = true;
    bool is_altered_ = false;
    bool accepts_other_spec_ = false;
    MemoryBudget::Share share_{surroundings_.memory};
};

}  // namespace moldau::lake
