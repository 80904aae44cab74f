#pragma once
// Collects the values of one record in the shape of its columns. Pure.

#include <array>

#include "columns.h"
#include "records/json_printer.h"

namespace moldau::schema {

/// Requires: the calls follow the types from which the columns were made.
class RowBuilder final : public ValueSink {
 public:
    /// Borrows `root` and `findings`. The limit on values grows with `record_bytes`.
    RowBuilder(const Column& root, std::size_t record_bytes, Findings& findings);

    /// Returns the sink for the whole record. Call it once.
    ValueSink& start() { return enter(*column_, root_); }
    /// Requires: the record is complete.
    parquet::Value finish();

    /// Returns the column of the next value.
    const Column& column() const { return *column_; }
    void mark_inexact() { is_exact_ = false; }
    bool is_exact() const { return is_exact_; }

    void null() override {}
    void boolean(bool value) override { slot_->content = Int128{value}; }
    void integer(std::int64_t value) override;
    void wide_integer(Int128 value) override { slot_->content = value; }
    void real(float value) override { slot_->content = double{value}; }
    void real(double value) override { slot_->content = value; }
    void text(std::string_view value) override;
    void bytes(ByteView value) override { text(text_of(value)); }
    bool decimal(ByteView unscaled, int scale, const Path& path) override;
    bool time(std::int64_t ticks, TimeType type, const Path& path) override;
    /// Rounds down to microseconds. Requires: the year has at most four digits.
    void timestamp(Instant instant);

    void begin_structure() override;
    ValueSink& field(std::size_t index, std::string_view name) override;
    bool end_structure(const Path& path) override;
    void begin_list() override { open(0); }
    ValueSink& item() override;
    void end_list() override { close(); }
    void begin_map() override { open(0); }
    ValueSink& entry(std::string_view key, Int128 number) override;
    void end_map() override;

    Json* json() override { return nullptr; }

 private:
    using Values = std::vector<parquet::Value>;

    /// A structure, list or map that has begun.
    struct Level {
        const Column* column;
        parquet::Value* slot;
        Values* values;  ///< in `slot`
    };

    ValueSink& enter(const Column& column, parquet::Value& slot);
    void open(std::size_t size);
    /// Makes the innermost level the current column and slot again, and returns its values.
    Values& close();
    /// Counts one more item of the innermost list or map, and returns that.
    const Level& grow();
    void count_bytes(std::size_t size);
    /// Moves the printer's text to its slot. Requires: before that slot moves.
    void store_json();
    bool convert_message(const Values& fields, const Path& path);

    Findings& findings_;
    JsonPrinter printer_;
    parquet::Value root_;
    const Column* column_;
    parquet::Value* slot_ = &root_;
    bool is_printing_ = false;                        // the printer has the value for slot_
    std::array<Level, max_column_depth + 1> levels_;  // one more for a message that becomes one value
    std::size_t depth_ = 0;
    std::size_t max_values_;
    std::size_t values_ = 0;  // in lists and maps
    std::size_t bytes_ = 0;
    bool is_exact_ = true;
};

}  // namespace moldau::schema
