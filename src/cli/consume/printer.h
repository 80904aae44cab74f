#pragma once
// From a consumer to standard output. Owned by the consume command; on its shard.

#include <map>
#include <string>

#include <moldau/cli/cli.h>
#include <moldau/client/consumer.h>
#include <moldau/client/records_reader.h>

#include "consume/record_format.h"
#include "output/progress.h"
#include "plans.h"

namespace moldau::cli {

/// The topic that records come from.
struct RecordSource {
    std::string topic;
    SchemaDecoder* decoder = nullptr;       ///< null: bytes are printed as they are
    std::map<std::int32_t, Offset> ends{};  ///< before which printing ends, also within a batch
};

class Printer {
 public:
    /// All outlive the printer. `decoder`: null to print bytes as they are.
    Printer(OnlineWorld& world, const Consume& asked, RecordFormat format, Progress& progress,
            SchemaDecoder* decoder = nullptr)
        : world_(world),
          asked_(asked),
          format_(std::move(format)),
          progress_(progress),
          own_source_{asked.topic, decoder} {}
    ~Printer() { world_.shard.timers().cancel(idle_timer_); }
    Printer(const Printer&) = delete;
    Printer& operator=(const Printer&) = delete;

    /// Has `end` called once no record has come for Consume::idle_timeout. An empty function stops that.
    void on_idle(std::function<void()> end);
    std::int64_t count() const { return count_; }

    /// Prints what the consumer gives until it ends, or enough is printed. ExitCode::ok as a failure: whoever read the
    /// output has seen enough. Several may run at once, each with its `source`, which outlives the printer's use.
    runtime::Task<Outcome<>> run(Consumer& consumer, const RecordSource* source = nullptr);

    /// Accepts the offsets that are to be printed. Null: all.
    using Filter = std::function<bool(Offset)>;
    /// Prints the records of one partition until enough is printed. Returns the offset after them. Fails as run() does.
    runtime::Task<Outcome<Offset>> print_part(const FetchedPartition& part, Filter filter);

    bool is_full() const { return asked_.max_count && count_ >= *asked_.max_count; }

    /// Records that nobody reads the output any more. That does not count once all wanted records were taken.
    void on_output_closed() { is_output_closed_ = is_output_closed_ || !is_full(); }
    bool is_output_closed() const { return is_output_closed_; }

    /// The offsets behind what was written of each partition since they were cleared.
    const std::map<std::int32_t, Offset>& positions() const { return positions_; }
    void clear_positions() { positions_.clear(); }

 private:
    /// Has the decoder fetch the schemas of the records that will be printed.
    runtime::Task<Outcome<>> fetch_schemas(const FetchedPartition& part, const Filter& filter);
    bool needs_text(RecordPart part) const { return asked_.filter || format_.prints(part); }
    void decode(PrintedRecord& printed);
    bool is_selected(const PrintedRecord& printed) const;
    /// Says once why a filter on fields cannot match records like this one.
    void explain_mismatch(const PrintedRecord& printed);
    /// `batches` follow the one that `printed` has.
    Result<> print_selected(PrintedRecord& printed, protocol::BatchIterator& batches);
    /// Into the buffer; gives the offset behind.
    Result<Offset> print(const FetchedPartition& part, const Filter& filter);
    /// On the I/O pool, so that a slow reader does not keep the next fetch from coming. In a group it also waits until
    /// the reader has taken the records, because they are committed next.
    runtime::Task<Result<>> write();
    void restart_idle_timer();

    OnlineWorld& world_;
    const Consume& asked_;
    RecordFormat format_;
    Progress& progress_;
    RecordSource own_source_;
    const RecordSource* source_ = &own_source_;  ///< of the part that is being printed
    bool is_printing_ = false;
    bool has_explained_mismatch_ = false;
    bool is_output_closed_ = false;
    runtime::Signal printed_{world_.shard};
    RecordsReader reader_;
    std::string buffer_;
    std::size_t last_record_at_ = 0;  ///< in the buffer
    std::map<std::int32_t, Offset> positions_;
    std::int64_t count_ = 0;
    std::int64_t reported_ = 0;
    std::function<void()> on_idle_;
    runtime::TimerQueue::Id idle_timer_;
};

}  // namespace moldau::cli
