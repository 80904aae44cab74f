#pragma once
// One round of one table: loads it, turns records into Parquet files, and commits them together with the offsets.
// One thread uses it at a time. Calls wait for the catalog and the storage.
//
// Errc::unsupported from any call pauses the table. Its message names the cause, and a remedy that loses nothing.

#include <cstdint>
#include <map>
#include <memory>
#include <optional>
#include <span>
#include <string>
#include <string_view>
#include <vector>

#include <moldau/base/ids.h>
#include <moldau/lake/catalog.h>
#include <moldau/lake/surroundings.h>
#include <moldau/parquet/schema.h>

namespace moldau::lake {

/// Shows whether a log still has a batch.
struct BatchMark {
    LeaderEpoch epoch = no_leader_epoch;
    Timestamp max_timestamp = no_timestamp;  ///< none if compaction has removed records of it

    friend bool operator==(const BatchMark&, const BatchMark&) = default;
};

/// The table's properties that a commit sets.
struct Progress {
    std::map<std::int32_t, Offset> offsets;       ///< moldau.offsets: the next of each partition; empty in a new table
    std::int64_t bad_records = 0;                 ///< moldau.bad.records, cumulative
    std::int64_t skipped_offsets = 0;             ///< moldau.skipped.offsets, cumulative
    std::string last_gap{};                       ///< moldau.last.gap
    std::map<std::int32_t, BatchMark> batches{};  ///< moldau.batches: the one before each offset, if it is known
    std::int64_t inexact_records = 0;             ///< moldau.inexact.records, cumulative
    std::int64_t last_bad_records = 0;            ///< moldau.last.bad.records: those since the last row with values

    friend bool operator==(const Progress&, const Progress&) = default;
};

struct Header {
    std::string_view name;  ///< may be invalid UTF-8
    std::optional<ByteView> value;
};

/// How the values of one schema map to the table's columns.
struct Columns;

/// The column of decoded keys.
inline constexpr std::string_view decoded_key_name = "_kafka_decoded_key";

struct Record {
    std::int32_t partition = 0;
    Offset offset;
    Timestamp timestamp = no_timestamp;
    std::optional<ByteView> key{};
    std::optional<ByteView> value{};
    std::span<const Header> headers{};
    const Columns* key_column = nullptr;    ///< from add_key_column(); null if the key is not decoded
    parquet::Value* decoded_key = nullptr;  ///< the row takes it
};

/// The choices of the topic's settings.
struct TableShape {
    bool has_key_column = false;
    bool has_lower_case_names = false;
    std::string partition_transform{};  ///< none, hour, day or month; empty leaves the partitioning as it is
    std::string partition_column{};
    std::map<std::string, std::string, std::less<>> properties{};
};

struct Commit {
    enum class Outcome : std::uint8_t {
        committed,  ///< progress() is `next`. The writer may take more rows
        overtaken,  ///< another writer has moved the offsets, and progress() has them. Discard the writer
        /// The files can no longer be committed: they are older than an hour, an upload of rows has failed, or the
        /// table was replaced or partitioned differently. Discard the writer and start again.
        expired,
    };

    Outcome outcome = Outcome::committed;
    std::optional<Error> upkeep_failure{};  ///< for the log; the next commit tries again
};

class TableWriter {
 public:
    /// Loads the table, or creates it unless it `must_exist`: then Errc::not_found. `catalog` must outlive the writer.
    static Result<std::unique_ptr<TableWriter>> open(Catalog& catalog, std::string table, std::string topic_id,
                                                     Surroundings surroundings, bool must_exist = false,
                                                     TableShape shape = {});
    virtual ~TableWriter() = default;

    /// Returns it as last loaded from the catalog or confirmed by it. Rows must begin at the offsets that it has after
    /// open() or after Outcome::committed; add_columns() may load later ones.
    virtual const Progress& progress() const = 0;

    virtual const std::string& location() const = 0;
    virtual const std::string& uuid() const = 0;
    /// Returns whether the table has no timestamp by which its shape could partition it.
    virtual bool lacks_partition_column() const = 0;

    /// Commits a new schema if `fields` need one. Their ids are ignored. The result stays valid for this writer. After
    /// an error the earlier rows can still be committed. `record_type`: as in iceberg::UnionOptions.
    virtual Result<std::shared_ptr<const Columns>> add_columns(const std::vector<parquet::Field>& fields,
                                                               const std::string& record_type = {}) = 0;
    /// The same for a key. The field's name is ignored.
    virtual Result<std::shared_ptr<const Columns>> add_key_column(parquet::Field field) = 0;

    /// These three may upload full files. After an error all rows are dropped, and commit() returns Outcome::expired.
    /// `values` are those of the fields that `columns` was made for; the last may be missing. The record's value is
    /// kept in _kafka_raw if `keeps_raw`, or if a field without a column has a value. Returns whether it is.
    virtual Result<bool> add_row(const Record& record, const Columns& columns, std::vector<parquet::Value> values,
                                 bool keeps_raw) = 0;
    virtual Result<> add_tombstone(const Record& record) = 0;
    virtual Result<> add_bad_row(const Record& record, std::string_view reason) = 0;

    /// Returns whether the round has as many files as one commit should add.
    virtual bool is_full() const = 0;

    /// Commits the rows and `next` at once, then merges manifests and expires snapshots. Sends nothing if nothing has
    /// changed. Tries a few times after conflicts and unknown outcomes.
    /// After an error the writer holds no rows in memory. Add none, and call again later with the same `next`: that
    /// uploads no data file again.
    /// Requires: the offsets have changed if rows were added without an error.
    virtual Result<Commit> commit(Progress next) = 0;

    /// Returns the size of all data files that this writer has uploaded.
    virtual std::uint64_t written_bytes() const = 0;
};

}  // namespace moldau::lake
