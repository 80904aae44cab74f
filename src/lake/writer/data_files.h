#pragma once
// The Parquet files and manifests of one snapshot. Owned by a TableWriter.

#include <map>
#include <optional>
#include <vector>

#include <moldau/iceberg/requests.h>

#include "table.h"

namespace moldau::lake {

class DataFiles {
 public:
    /// Of a round. It covers ten years of days, so that a backfill with scattered times gives one file for each.
    static constexpr std::size_t max_files = 4000;

    /// The files get the table's fields of the moment.
    explicit DataFiles(const Table& table)
        : table_(table), snapshot_id_(table.new_snapshot_id()), share_(table.memory()) {}

    /// Takes a value for each of the table's fields.
    Result<> add(std::span<const parquet::Value> row);
    /// Uploads the open data files, so that no rows stay in memory.
    Result<> close_files();
    /// Uploads all that is left. After an error it may be called again.
    Result<> finish();

    /// Returns whether an error has dropped rows. Later ones are then dropped too.
    bool has_lost_rows() const { return has_lost_rows_; }
    bool has_rows() const { return has_rows_; }
    bool is_full() const { return static_cast<std::size_t>(uploaded_.files) + open_.size() >= max_files; }
    iceberg::SnapshotId snapshot_id() const { return snapshot_id_; }
    const iceberg::AddedData& uploaded() const { return uploaded_; }
    const std::vector<iceberg::ManifestFile>& manifests() const { return manifests_; }
    /// Returns the time of the first close_files().
    std::optional<Timestamp> oldest_upload() const { return oldest_upload_; }

 private:
    struct OpenFile {
        explicit OpenFile(const std::vector<parquet::Field>& fields) : writer(fields) {}

        parquet::FileWriter writer;
        std::size_t measured_bytes = 0;
        std::size_t estimated_bytes = 0;  ///< of the rows since then
        std::size_t unmeasured_rows = 0;
    };

    void adopt_fields();
    bool must_close(std::size_t own_bytes) const;
    iceberg::Partition partition_of(std::span<const parquet::Value> row) const;
    Result<> upload_file(iceberg::Partition partition, parquet::FileWriter& writer);
    Result<> upload_manifest();

    const Table& table_;
    iceberg::SnapshotId snapshot_id_;
    Table::Fields fields_;              ///< of the open files
    std::size_t partition_source_ = 0;  ///< a position in `fields_`
    std::map<iceberg::Partition, OpenFile> open_;
    std::size_t open_bytes_ = 0;
    MemoryBudget::Share share_;
    std::optional<iceberg::ManifestWriter> open_manifest_;
    std::optional<iceberg::WrittenManifest> unsent_manifest_;
    std::vector<iceberg::ManifestFile> manifests_;
    iceberg::AddedData uploaded_;
    std::optional<Timestamp> oldest_upload_;
    bool has_rows_ = false;
    bool has_lost_rows_ = false;
};

}  // namespace moldau::lake
