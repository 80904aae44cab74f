#include <algorithm>

#include <moldau/base/assert.h>
#include <moldau/base/text.h>
#include <moldau/iceberg/partitioning.h>
#include <moldau/lake/table_writer.h>

#include "data_files.h"
#include "progress.h"
#include "rows.h"
#include "upkeep.h"

namespace moldau::lake {
namespace {

// A cleaner of orphans may remove older files.
constexpr std::int64_t max_file_age_ms = 3'600'000;

class RoundWriter final : public TableWriter {
 public:
    RoundWriter(Table table, TableShape shape, iceberg::SchemaUnion kafka_columns)
        : table_(std::move(table)),
          shape_(std::move(shape)),
          rows_(table_, Columns(std::move(kafka_columns))),
          files_(std::in_place, table_),
          start_(table_.progress()) {}

    const Progress& progress() const override { return table_.progress(); }
    const std::string& location() const override { return table_.metadata().location; }
    const std::string& uuid() const override { return table_.metadata().uuid; }
    bool lacks_partition_column() const override {
        return !shape_.partition_transform.empty() &&
               !iceberg::spec_for(table_.metadata(), shape_.partition_transform, shape_.partition_column);
    }
    std::uint64_t written_bytes() const override {
        return static_cast<std::uint64_t>(committed_bytes_ + files_->uploaded().size_bytes);
    }

    Result<std::shared_ptr<const Columns>> add_columns(const std::vector<parquet::Field>& fields,
                                                       const std::string& record_type) override {
        std::vector<parquet::Field> allowed = fields;
        std::vector<parquet::Field> reserved = kafka_fields();
        if (shape_.has_key_column) reserved.push_back({std::string(decoded_key_name)});
        const auto is_reserved = [&reserved](const std::string& name) {
            return std::ranges::find(reserved, lower_case(name), &parquet::Field::name) != reserved.end();
        };
        for (parquet::Field& field : allowed) {
            if (field.source.name && is_reserved(*field.source.name)) field.source.name.reset();
            // A field without a name gets no column.
            if (is_reserved(field.name)) field.name.clear();
        }
        MOLDAU_TRY(united, table_.add_columns(allowed, {record_type, shape_.has_lower_case_names}));
        // The column to partition by may be new. After the first row that waits for the next round.
        if (!files_->has_rows()) MOLDAU_CHECK(table_.apply_shape(shape_));
        return std::make_shared<const Columns>(std::move(united));
    }

    Result<std::shared_ptr<const Columns>> add_key_column(parquet::Field field) override {
        field.name = decoded_key_name;
        field.source.name.reset();
        MOLDAU_TRY(united, table_.add_columns({std::move(field)}, {{}, shape_.has_lower_case_names}));
        return std::make_shared<const Columns>(std::move(united));
    }

    Result<bool> add_row(const Record& record, const Columns& columns, std::vector<parquet::Value> values,
                         bool keeps_raw) override {
        rows_.begin();
        if (columns.is_wrapped()) {
            parquet::Value whole{std::move(values)};
            values.clear();
            values.push_back(std::move(whole));
        }
        const bool is_inexact = !rows_.place(columns, values) || keeps_raw;
        MOLDAU_CHECK(finish_row(record, is_inexact, std::nullopt));
        return is_inexact;
    }

    Result<> add_tombstone(const Record& record) override {
        rows_.begin();
        return finish_row(record, false, std::nullopt);
    }

    Result<> add_bad_row(const Record& record, std::string_view reason) override {
        rows_.begin();
        return finish_row(record, true, reason);
    }

    bool is_full() const override { return files_->is_full(); }

    Result<Commit> commit(Progress next) override {
        rows_.release();
        if (files_->has_lost_rows()) return Commit{Commit::Outcome::expired};
        MOLDAU_ASSERT(!files_->has_rows() || next.offsets != start_.offsets);
        MOLDAU_ASSERT(!pending_ || *pending_ == next);
        if (next == start_) return Commit{is_overtaken() ? Commit::Outcome::overtaken : Commit::Outcome::committed};
        pending_ = std::move(next);
        const Result<Commit::Outcome> outcome = send_until_decided();
        if (!outcome) {
            table_.forget_history();
            return std::unexpected(outcome.error());
        }
        if (outcome != Commit::Outcome::committed) return Commit{*outcome};

        committed_bytes_ += files_->uploaded().size_bytes;
        files_.emplace(table_);
        start_ = *std::exchange(pending_, std::nullopt);
        listed_.reset();
        Result<> upkeep = run_upkeep(table_, listed_manifests_);
        // The upkeep may have loaded the commit of another writer.
        Commit result{is_overtaken() ? Commit::Outcome::overtaken : Commit::Outcome::committed};
        if (!upkeep) result.upkeep_failure = std::move(upkeep).error();
        return result;
    }

 private:
    Result<> finish_row(const Record& record, bool keeps_raw, std::optional<std::string_view> error) {
        MOLDAU_ASSERT(!pending_);
        return files_->add(rows_.finish(record, keeps_raw, error));
    }

    bool is_overtaken() const { return table_.progress().offsets != start_.offsets; }
    bool has_expired() const {
        const std::optional<Timestamp> oldest = files_->oldest_upload();
        return table_.is_altered() || (oldest && table_.now() - *oldest > max_file_age_ms);
    }

    /// Returns `nullopt` if the rows are still to be committed.
    std::optional<Commit::Outcome> decide() const {
        const bool has_our_snapshot = table_.metadata().snapshots.contains(files_->snapshot_id());
        if (has_our_snapshot && table_.progress().offsets == pending_->offsets) return Commit::Outcome::committed;
        if (is_overtaken()) return Commit::Outcome::overtaken;
        // With our snapshot and the old offsets, a user has reset them.
        if (has_our_snapshot || has_expired()) return Commit::Outcome::expired;
        return std::nullopt;
    }

    Result<Commit::Outcome> send_until_decided() {
        // This comes first, so that no rows stay in memory while the catalog is down. The manifest waits for
        // the next load, which may bring a new key for the storage.
        if (!has_expired()) MOLDAU_CHECK(files_->close_files());
        Result<> sent;
        for (int attempt = 0;; ++attempt) {
            if (Result<> loaded = table_.refresh(); !loaded) {
                if (has_expired()) return Commit::Outcome::expired;
                return std::unexpected(std::move(loaded).error());
            }
            if (const std::optional<Commit::Outcome> outcome = decide()) return *outcome;
            if (attempt == max_commit_attempts) break;
            sent = send();
            if (!sent && !is_transient(sent.error())) break;
        }
        if (sent) return fail(Errc::io, "the catalog accepts commits but does not keep them");
        return std::unexpected(std::move(sent).error());
    }

    Result<> send() {
        if (Result<> finished = files_->finish(); !finished) {
            table_.forget_history();
            return finished;
        }
        iceberg::Snapshot snapshot = iceberg::next_snapshot(table_.metadata(), files_->snapshot_id(), table_.now());
        if (listed_ && listed_->parent == snapshot.parent && listed_->sequence_number == snapshot.sequence_number) {
            snapshot.manifest_list = listed_->manifest_list;
        } else if (Result<> uploaded = upload_list(snapshot); !uploaded) {
            table_.forget_history();  // the parent may have expired
            return uploaded;
        }
        if (has_expired()) return fail(Errc::timed_out, "the uploads took more than an hour");
        return table_.commit(
            iceberg::append_request(table_.metadata(), snapshot, files_->uploaded(), properties_of(*pending_)));
    }

    Result<> upload_list(iceberg::Snapshot& snapshot) {
        MOLDAU_TRY(manifests, table_.read_manifests());
        manifests.insert(manifests.end(), files_->manifests().begin(), files_->manifests().end());
        MOLDAU_TRY(location, table_.upload_list(snapshot, manifests));
        snapshot.manifest_list = std::move(location);
        listed_ = snapshot;
        listed_manifests_ = manifests.size();
        return {};
    }

    Table table_;
    const TableShape shape_;
    RowBuilder rows_;
    std::optional<DataFiles> files_;           ///< never empty
    Progress start_;                           ///< at which the rows begin
    std::optional<Progress> pending_;          ///< of a commit that has begun
    std::optional<iceberg::Snapshot> listed_;  ///< the last attempt, whose list serves while the parent is the same
    std::size_t listed_manifests_ = 0;
    std::int64_t committed_bytes_ = 0;
};

}  // namespace

Result<std::unique_ptr<TableWriter>> TableWriter::open(Catalog& catalog, std::string table, std::string topic_id,
                                                       Surroundings surroundings, bool must_exist, TableShape shape) {
    Table loaded(catalog, std::move(table), std::move(topic_id), std::move(surroundings));
    MOLDAU_CHECK(loaded.load_or_create(must_exist));
    MOLDAU_TRY(kafka_columns, loaded.add_columns(kafka_fields()));
    MOLDAU_CHECK(loaded.apply_shape(shape));
    return std::make_unique<RoundWriter>(std::move(loaded), std::move(shape), std::move(kafka_columns));
}

}  // namespace moldau::lake
