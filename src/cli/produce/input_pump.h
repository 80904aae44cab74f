#pragma once
// Standard input into a producer: lines become records, in transactions if there are any. Owned by the produce command;
// on its shard.

#include <cstdint>
#include <string>
#include <string_view>
#include <vector>

#include <moldau/client/partitioner.h>

#include "../commands.h"
#include "produce/json_lines.h"
#include "produce/lines.h"
#include "produce/transactions.h"
#include "schemas/record_encoder.h"

namespace moldau::cli {

class InputPump {
 public:
    /// `transactions`: null if records are sent without them.
    InputPump(const Context& context, const Produce& asked, Producer& producer, Transactions* transactions,
              std::vector<std::int32_t> partitions, RecordEncoder encoder);
    InputPump(const InputPump&) = delete;
    InputPump& operator=(const InputPump&) = delete;

    /// Until the input ends, or the producer stops. An interrupt may come in the midst of a line, which is then no
    /// record: only the end of the input ends the last one.
    runtime::Task<void> run();

    /// Lines that are not records as the flags describe them. In a transaction, the first is an input failure.
    std::int64_t refused() const { return refused_; }
    const std::string& input_failure() const { return input_failure_; }
    bool interrupted() const { return interrupted_; }
    /// Whether all of the input was read. If not, lines() were.
    bool at_end() const { return at_end_; }
    std::int64_t lines() const { return lines_; }
    /// Of a line whose end was not read.
    std::size_t unsent_bytes() const { return splitter_.kept_bytes(); }

 private:
    /// Takes the lines of `text`, as many at a time as the open transaction has room for.
    runtime::Task<void> take_text(std::string_view text);
    void take(std::string_view line);
    runtime::Task<void> read_retention();
    /// Warns once of each way in which the topic treats a copied record differently from its source.
    void check_copy(const protocol::RecordToWrite& record, std::int32_t partition);
    /// The line that no line feed ends.
    void take_last(std::string_view line);
    void refuse(const std::string& reason);
    /// Returns false for input with the byte order mark of UTF-16. Other encodings are sent as they are, and the first
    /// such line is reported.
    bool check_text(std::string_view line);
    std::int32_t partition_of(const LineRecord& record);

    const Context& context_;
    const Produce& asked_;
    Producer& producer_;
    Transactions* transactions_;
    std::vector<std::int32_t> partitions_;
    LineSplitter splitter_;
    LineParser parser_;
    JsonLineParser json_parser_{asked_};
    RecordEncoder encoder_;
    LineRecord record_;
    StickyPartition sticky_;
    Timestamp timestamp_{0};
    std::int64_t lines_ = 0;
    std::int64_t refused_ = 0;
    std::string input_failure_;
    bool is_utf8_so_far_ = true;
    std::optional<Timestamp> expired_before_;  ///< by the topic's retention, until a record was older
    bool are_keys_in_place_ = true;
    bool has_all_partitions_ = true;  ///< that lines have named
    bool at_end_ = false;
    bool interrupted_ = false;
};

}  // namespace moldau::cli
