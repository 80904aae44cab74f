#include "data_files.h"

#include <algorithm>

#include <moldau/base/assert.h>

namespace moldau::lake {
namespace {

constexpr std::size_t full_manifest_bytes = 4 << 20;
// Measuring a file takes as long as adding a row. In between, the estimates of its rows count.
constexpr std::size_t max_unmeasured_rows = 32;
constexpr std::size_t max_estimated_bytes = 1 << 20;

}  // namespace

Result<> DataFiles::add(std::span<const parquet::Value> row) {
    has_rows_ = true;
    if (has_lost_rows_) return fail(Errc::io, "an earlier upload of this round has failed");
    if (fields_ != table_.fields()) {
        if (!open_.empty()) MOLDAU_CHECK(close_files());
        adopt_fields();
    }
    OpenFile& file = open_.try_emplace(partition_of(row), *fields_).first->second;
    open_bytes_ -= file.measured_bytes + file.estimated_bytes;
    file.estimated_bytes += file.writer.add_row(row);
    if (file.measured_bytes == 0 || ++file.unmeasured_rows == max_unmeasured_rows ||
        file.estimated_bytes >= max_estimated_bytes) {
        file.measured_bytes = file.writer.memory_bytes();
        file.estimated_bytes = file.unmeasured_rows = 0;
    }
    open_bytes_ += file.measured_bytes + file.estimated_bytes;
    // Finishing a file copies it, so it counts twice.
    const std::size_t own_bytes = open_bytes_ + file.measured_bytes;
    // The budget is shared between threads, so small rows are reported together.
    if (file.unmeasured_rows % 16 == 0) share_.resize(own_bytes);
    return must_close(own_bytes) ? close_files() : Result<>();
}

// Rounds whose uploads hang may hold the whole budget. The others then write smaller files, but no tiny ones.
bool DataFiles::must_close(std::size_t own_bytes) const {
    const MemoryBudget& budget = *table_.memory();
    const std::size_t most_bytes = std::min(budget.limit_bytes(), MemoryBudget::bytes_per_round);
    return own_bytes >= (budget.used_bytes() >= budget.limit_bytes() ? most_bytes / 8 : most_bytes);
}

void DataFiles::adopt_fields() {
    fields_ = table_.fields();
    if (table_.transform() == iceberg::Transform::none) return;
    const auto source = std::ranges::find(*fields_, table_.metadata().spec.fields[0].source_id, &parquet::Field::id);
    MOLDAU_ASSERT(source != fields_->end());
    partition_source_ = static_cast<std::size_t>(source - fields_->begin());
}

iceberg::Partition DataFiles::partition_of(std::span<const parquet::Value> row) const {
    if (table_.transform() == iceberg::Transform::none || row[partition_source_].is_null()) return std::nullopt;
    const parquet::Int128 timestamp_us = std::get<parquet::Int128>(row[partition_source_].content);
    return iceberg::apply_transform(table_.transform(), static_cast<std::int64_t>(timestamp_us));
}

Result<> DataFiles::close_files() {
    if (!oldest_upload_) oldest_upload_ = table_.now();
    Result<> uploaded;
    for (; uploaded && !open_.empty(); open_.erase(open_.begin()))
        uploaded = upload_file(open_.begin()->first, open_.begin()->second.writer);
    open_bytes_ = 0;
    share_.resize(0);
    if (uploaded) return {};
    // The log still has the rows. Keeping them for each table while the storage is down would take too much memory.
    has_lost_rows_ = true;
    open_.clear();
    open_manifest_.reset();
    unsent_manifest_.reset();
    return uploaded;
}

Result<> DataFiles::upload_file(iceberg::Partition partition, parquet::FileWriter& writer) {
    if (table_.is_abandoned()) return fail(Errc::closed, "the broker stops");
    const parquet::WrittenFile written = std::move(writer).finish();
    const iceberg::DataFile file = iceberg::describe_file(table_.new_data_location(), partition, *fields_, written);
    MOLDAU_CHECK(table_.files().put(file.location, written.content));
    uploaded_ = {uploaded_.files + 1, uploaded_.rows + file.rows, uploaded_.size_bytes + file.size_bytes};
    if (!open_manifest_) open_manifest_.emplace(table_.metadata().spec, snapshot_id_);
    open_manifest_->add(file);
    return open_manifest_->size_bytes() >= full_manifest_bytes ? upload_manifest() : Result<>();
}

Result<> DataFiles::upload_manifest() {
    if (open_manifest_) {
        MOLDAU_ASSERT(!unsent_manifest_);
        unsent_manifest_ =
            std::move(*open_manifest_).finish(table_.new_metadata_location("manifest"), table_.metadata().schema);
        open_manifest_.reset();
    }
    if (!unsent_manifest_) return {};
    MOLDAU_CHECK(table_.files().put(unsent_manifest_->entry.location, unsent_manifest_->content));
    manifests_.push_back(std::move(unsent_manifest_->entry));
    unsent_manifest_.reset();
    return {};
}

Result<> DataFiles::finish() {
    MOLDAU_CHECK(close_files());
    return upload_manifest();
}

}  // namespace moldau::lake
