#include "consume/printer.h"

#include <fmt/format.h>

#include <moldau/base/text.h>
#include <moldau/runtime/disk.h>

namespace moldau::cli {

using runtime::Task;

namespace {

constexpr std::size_t write_at_bytes = std::size_t{1} << 20;

Failure end_of(const Result<>& written) {
    Failure failure = failure_of(written.error());
    // Whoever read has seen enough, as `head` does.
    if (written.error().code == Errc::closed) failure.code = FailureKind::none;
    return failure;
}

/// Succeeds only if the reader has taken all records. A reader such as `head` empties the pipe at once, and then drops
/// most of it. So the last record is written by itself: a reader that returns for it has used the others.
Result<> hand_over(Terminal& terminal, ByteView records, std::size_t last_record_at) {
    for (const ByteView part : {records.first(last_record_at), records.subspan(last_record_at)}) {
        if (part.empty()) continue;
        MOLDAU_CHECK(terminal.write_data(part));
        MOLDAU_CHECK(terminal.wait_until_output_is_read());
    }
    return {};
}

}  // namespace

Task<Outcome<>> Printer::run(Consumer& consumer, const RecordSource* source) {
    while (!is_full()) {
        CLI_CO_TRY(fetched, co_await consumer.next());
        if (!fetched) break;
        for (const FetchedPartition& part : fetched->partitions) {
            while (is_printing_) co_await printed_.wait();
            is_printing_ = true;
            source_ = source != nullptr ? source : &own_source_;
            Filter filter;
            if (const auto last = source_->ends.find(part.index); last != source_->ends.end())
                filter = [last](Offset offset) { return offset < last->second; };
            const Outcome<Offset> end = co_await print_part(part, std::move(filter));
            is_printing_ = false;
            printed_.notify_all();
            if (!end) co_return std::unexpected(end.error());
            positions_[part.index] = *end;
            if (is_full()) break;
        }
    }
    co_return Outcome<>();
}

Task<Outcome<Offset>> Printer::print_part(const FetchedPartition& part, Filter filter) {
    world_.shard.timers().cancel(idle_timer_);
    if (source_->decoder != nullptr) CLI_CO_CHECK(co_await fetch_schemas(part, filter));
    const Result<Offset> printed = print(part, filter);
    if (const Result<> written = co_await write(); !written) co_return std::unexpected(end_of(written));
    if (!printed) co_return std::unexpected(failure_of(printed.error()));
    restart_idle_timer();
    co_return *printed;
}

void Printer::on_idle(std::function<void()> end) {
    on_idle_ = std::move(end);
    restart_idle_timer();
}

void Printer::restart_idle_timer() {
    runtime::Shard& shard = world_.shard;
    shard.timers().cancel(idle_timer_);
    if (on_idle_ && asked_.idle_timeout)
        idle_timer_ = shard.timers().add(runtime::after(shard.now(), *asked_.idle_timeout), on_idle_);
}

Task<Outcome<>> Printer::fetch_schemas(const FetchedPartition& part, const Filter& filter) {
    std::set<schema::SchemaId> ids;
    std::int64_t count = count_;
    const auto collect = [&](Offset offset, Timestamp, const protocol::RecordView& record) {
        if (filter && !filter(offset)) return true;
        if (!asked_.filter && asked_.max_count && count++ >= *asked_.max_count) return false;
        for (const RecordPart each : {RecordPart::key, RecordPart::value})
            if (const auto framed = needs_text(each) ? framed_part(record, each) : std::nullopt) ids.insert(framed->id);
        return true;
    };
    (void)reader_.read(part.records, part.from, part.aborted, collect);  // print() reports a damaged batch
    if (!source_->decoder->lacks(ids)) co_return Outcome<>();
    co_return co_await runtime::run_blocking(world_.disk, world_.shard,
                                             [this, &ids] { return source_->decoder->fetch(ids); });
}

void Printer::decode(PrintedRecord& printed) {
    const auto decoded = [&](RecordPart part) {
        return needs_text(part) ? source_->decoder->decode(*printed.record, part, printed.partition, printed.offset)
                                : std::nullopt;
    };
    printed.decoded_key = decoded(RecordPart::key);
    printed.decoded_value = decoded(RecordPart::value);
}

bool Printer::is_selected(const PrintedRecord& printed) const {
    if (!asked_.filter) return true;
    const auto text = [](const std::optional<DecodedData>& decoded,
                         const std::optional<ByteView>& bytes) -> std::optional<std::string_view> {
        if (decoded) return decoded->json;
        return bytes ? std::optional(moldau::text_of(*bytes)) : std::nullopt;
    };
    const protocol::RecordView& record = *printed.record;
    return asked_.filter->matches({text(printed.decoded_key, record.key), text(printed.decoded_value, record.value),
                                   record.headers(), printed.timestamp_ms});
}

void Printer::explain_mismatch(const PrintedRecord& printed) {
    for (const RecordPart part : {RecordPart::key, RecordPart::value}) {
        const bool is_key = part == RecordPart::key;
        const std::optional<ByteView>& bytes = is_key ? printed.record->key : printed.record->value;
        if (!(is_key ? asked_.filter->reads_fields_of_key() : asked_.filter->reads_fields_of_value()) || !bytes ||
            (is_key ? printed.decoded_key : printed.decoded_value))
            continue;
        const std::string_view text = trimmed(moldau::text_of(*bytes));
        if (text.starts_with('{') || text.starts_with('[') || std::exchange(has_explained_mismatch_, true)) return;
        const bool needs_decoder = source_->decoder == nullptr && framed_part(*printed.record, part);
        world_.terminal.write_error(
            fmt::format("moldau: --where finds no fields in the {} at offset {} of partition {}, because it {}\n",
                        is_key ? "key" : "value", printed.offset, printed.partition,
                        needs_decoder ? "has a schema id; add --decode" : "is not a JSON object"));
    }
}

Result<> Printer::print_selected(PrintedRecord& printed, protocol::BatchIterator& batches) {
    if (source_->decoder != nullptr) decode(printed);
    if (!is_selected(printed)) {
        if (!has_explained_mismatch_) explain_mismatch(printed);
        return {};
    }
    ++count_;
    last_record_at_ = buffer_.size();
    if (!asked_.tool_formatter) {
        format_.print(printed, buffer_);
        return {};
    }
    while ((printed.batch.size_bytes() == 0 || printed.batch.next_offset() <= Offset(printed.offset)) &&
           batches.next(printed.batch)) {
    }
    Result<> formatted = asked_.tool_formatter->print(printed, buffer_);
    if (formatted) return formatted;
    Error error = std::move(formatted).error().within(fmt::format("offset {}", printed.offset));
    if (!asked_.skips_unprintable) return std::unexpected(std::move(error));
    world_.terminal.write_error(fmt::format("moldau: a record is skipped: {}\n", error.message));
    return {};
}

Result<Offset> Printer::print(const FetchedPartition& part, const Filter& filter) {
    PrintedRecord printed{source_->topic, part.index, 0, -1, nullptr};
    Offset behind = end_of_batches(part.records, part.from);
    protocol::BatchIterator batches(part.records);
    Result<> formatted;
    const auto take = [&](Offset offset, Timestamp timestamp, const protocol::RecordView& record) {
        if (filter && !filter(offset)) return true;
        if (is_full()) {
            behind = offset;
            return false;
        }
        printed.offset = offset.value();
        printed.timestamp_ms = timestamp.value();
        printed.record = &record;
        formatted = print_selected(printed, batches);
        return formatted.has_value();
    };
    Result<> read = reader_.read(part.records, part.from, part.aborted, take);
    if (read) read = formatted;
    if (read) return behind;
    return std::unexpected(
        Error(read.error()).within(fmt::format("partition {} of topic '{}'", part.index, source_->topic)));
}

Task<Result<>> Printer::write() {
    Terminal& terminal = world_.terminal;
    const ByteView bytes = bytes_of(buffer_);
    const std::size_t last_record_at = std::exchange(last_record_at_, 0);
    const bool commits = !asked_.share_group.empty() || (!asked_.group.empty() && asked_.commits);
    Result<> written = co_await runtime::run_blocking(world_.disk, world_.shard, [&] {
        return commits ? hand_over(terminal, bytes, last_record_at) : terminal.write_data(bytes);
    });
    if (!written && written.error().code == Errc::closed) is_output_closed_ = true;
    progress_.add(count_ - reported_, static_cast<std::int64_t>(buffer_.size()));
    reported_ = count_;
    buffer_.clear();
    if (buffer_.capacity() > 16 * write_at_bytes) std::string().swap(buffer_);
    co_return written;
}

}  // namespace moldau::cli
