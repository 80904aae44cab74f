#pragma once
// Turns fetched records into the rows of a table, and moves its progress past them. Owned by a round; one worker uses
// it at a time.

#include <functional>
#include <map>
#include <memory>
#include <string>
#include <vector>

#include <moldau/client/consumer.h>

#include "decoder.h"

namespace moldau::tables {

using Offsets = std::map<std::int32_t, Offset>;

/// Moves a partition to `start` if its records before that are deleted, and counts the gap.
void skip_deleted(lake::Progress& progress, std::int32_t partition, Offset start);

/// Returns the error that pauses a table which has other records of a partition than the topic has now.
std::unexpected<Error> divergence_of(std::int32_t partition, Offset table_end);

/// Returns whether the records, which were fetched from before the table's end, show that the log has other ones there.
bool shows_divergence(const lake::Progress& progress, const client::FetchedPartition& fetched);

class Converter {
 public:
    /// The references must outlive it. `progress` has an offset for each partition that is fetched. It adds no more
    /// records once `has_time` has returned false, or the writer is full. Records before the offsets in `waited_for`
    /// no longer wait for their schemas.
    Converter(const metadata::Table& table, lake::TableWriter& writer, lake::Progress& progress,
              const Offsets& waited_for, const NewestSchemas& newest, std::function<bool()> has_time)
        : table_(table),
          writer_(writer),
          progress_(progress),
          waited_for_(waited_for),
          has_time_(std::move(has_time)),
          keys_(table, writer, true, newest.key),
          values_(table, writer, false, newest.value) {}

    /// Returns whether an error was that of divergence_of().
    bool has_diverged() const { return has_diverged_; }
    bool is_out_of_time() const { return is_out_of_time_; }
    /// Returns its reason without anything of its content; an empty text if there was none.
    const std::string& last_bad_record() const { return last_bad_record_; }

    /// Adds the records from the progress on, up to the first one whose schema must be looked up. Returns the ids for
    /// `listing` in the next call, that record's first, or none if no record needs them. `listing` must be more recent
    /// than the records. After an error, too, the progress covers exactly the rows that were added. Errc::would_block
    /// if a record waits for its schema.
    Result<std::vector<schema::SchemaId>> add(const client::FetchedPartition& fetched,
                                              const registry::Listing& listing);

 private:
    struct Frames {
        std::optional<schema::Framed> key;
        std::optional<schema::Framed> value;
    };

    Result<> check_continuity(const client::FetchedPartition& fetched);
    /// Fails with Errc::would_block unless the record has waited long enough.
    Result<> wait_for_schema(const lake::Record& record) const;
    Result<> add_record(lake::Record record, const protocol::RecordView& view, const Frames& frames,
                        const registry::Listing& listing);
    /// Sets the record's decoded key, and `is_key_exact_`.
    Result<> decode_key(lake::Record& record, const std::optional<schema::Framed>& framed,
                        const registry::Listing& listing);
    Result<> skip_key(std::string_view reason);
    Result<> add_framed(const lake::Record& record, const schema::Framed& framed, const registry::Listing& listing);
    Result<> add_unframed(const lake::Record& record);
    Result<> add_values(const lake::Record& record, const lake::Columns& columns, schema::Row row);
    Result<> add_bad(const lake::Record& record, std::string_view reason, std::string_view detail = {});

    const metadata::Table& table_;
    lake::TableWriter& writer_;
    lake::Progress& progress_;
    const Offsets& waited_for_;
    std::function<bool()> has_time_;
    bool has_diverged_ = false;
    bool is_out_of_time_ = false;
    std::string last_bad_record_;
    std::vector<lake::Header> headers_;
    client::RecordsReader records_;
    Decoder keys_;
    Decoder values_;
    std::shared_ptr<const lake::Columns> value_column_;  ///< of the modes text and bytes
    std::shared_ptr<const lake::Columns> key_column_;    ///< of the mode text
    parquet::Value key_;                                 ///< of the current record
    bool is_key_exact_ = true;                           ///< likewise
};

}  // namespace moldau::tables
