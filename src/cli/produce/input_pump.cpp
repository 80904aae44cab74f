#include "produce/input_pump.h"

#include <moldau/base/number.h>
#include <moldau/base/plural.h>
#include <moldau/base/text.h>
#include <moldau/base/text_encoding.h>
#include <moldau/base/utf8.h>

namespace moldau::cli {

using runtime::Task;

namespace {

constexpr std::size_t read_bytes = std::size_t{256} << 10;
/// No broker takes a larger request by default; a longer line is not text.
constexpr std::size_t max_line_bytes = std::size_t{100} << 20;

/// Returns the size of the first `count` lines in `text`, or of all if it has fewer.
std::size_t size_of_lines(std::string_view text, std::int64_t count) {
    std::size_t size = 0;
    for (; count > 0 && size < text.size(); --count) {
        const std::size_t line_feed = text.find('\n', size);
        if (line_feed == std::string_view::npos) return text.size();
        size = line_feed + 1;
    }
    return size;
}

}  // namespace

InputPump::InputPump(const Context& context, const Produce& asked, Producer& producer, Transactions* transactions,
                     std::vector<std::int32_t> partitions, RecordEncoder encoder)
    : context_(context),
      asked_(asked),
      producer_(producer),
      transactions_(transactions),
      partitions_(std::move(partitions)),
      parser_(asked),
      encoder_(std::move(encoder)),
      sticky_(context.world.shard.random().next() >> 1) {
    producer_.on_batch_closed([this](std::int32_t partition) {
        if (partition == sticky_.current(partitions_)) sticky_.move_on();
    });
}

Task<void> InputPump::run() {
    runtime::Shard& shard = context_.world.shard;
    Terminal& terminal = context_.world.terminal;
    if (asked_.json) co_await read_retention();
    Bytes chunk(read_bytes);
    while (!at_end_ && !producer_.stopped()) {
        const MutableBytes into(chunk);
        const Result<std::size_t> got = co_await runtime::run_blocking(
            context_.world.disk, shard, [&terminal, into] { return terminal.read_input(into); });
        if (!got) {
            interrupted_ = got.error().code == Errc::closed && !producer_.stopped();
            if (got.error().code != Errc::closed) input_failure_ = got.error().message;
            break;
        }
        at_end_ = *got == 0;
        timestamp_ = shard.clock().wall_time();
        co_await take_text(moldau::text_of(ByteView(chunk).first(*got)));
        if (!input_failure_.empty()) break;
        if (splitter_.kept_bytes() > max_line_bytes) {
            input_failure_ = fmt::format("line {} is longer than {} bytes", lines_ + 1, max_line_bytes);
            break;
        }
        producer_.dispatch();
        co_await producer_.wait_for_room();
    }
    if (!at_end_) co_return;
    if (transactions_ != nullptr) co_await transactions_->ready();
    splitter_.finish([this](std::string_view line) { take_last(line); });
}

Task<void> InputPump::take_text(std::string_view text) {
    while (!text.empty() && input_failure_.empty() && !producer_.stopped()) {
        std::size_t size = text.size();
        if (transactions_ != nullptr) {
            co_await transactions_->ready();
            if (transactions_->room() < static_cast<std::int64_t>(size))
                size = size_of_lines(text, transactions_->room());
        }
        splitter_.feed(text.substr(0, size), [this](std::string_view line) { take(line); });
        text.remove_prefix(size);
        if (transactions_ != nullptr) co_await transactions_->on_added();
    }
}

void InputPump::take(std::string_view line) {
    if (!input_failure_.empty()) return;
    if (!asked_.raw && !check_text(line)) return;
    if (!asked_.raw) line = without_utf8_mark(line);
    ++lines_;
    Result<> parsed = asked_.json ? json_parser_.parse(line, timestamp_, record_) : parser_.parse(line, record_);
    if (parsed && encoder_.is_used()) parsed = encoder_.encode(record_);
    if (!parsed) {
        // Blank lines between records with separators, or behind them.
        if (!asked_.raw && line.find_first_not_of(" \t\r") == std::string_view::npos) return;
        refuse(parsed.error().message);
        return;
    }
    const protocol::RecordToWrite record{Timestamp(record_.timestamp_ms.value_or(timestamp_.value())), record_.key,
                                         record_.value, record_.headers};
    const std::int32_t partition = partition_of(record_);
    if (asked_.json) check_copy(record, partition);
    producer_.add(partition, record);
}

Task<void> InputPump::read_retention() {
    const std::vector<std::string> keys{"cleanup.policy", "message.timestamp.type", "retention.ms"};
    const auto configs = co_await fetch_configs(context_.session, {ConfigEntity::Kind::topic, asked_.topic}, keys);
    if (!configs || configs->size() != keys.size()) co_return;
    const auto ms = parse_number<std::int64_t>(shown(configs->at(2)));
    if (shown(configs->at(0)).contains("delete") && shown(configs->at(1)) == "CreateTime" && ms >= 0)
        expired_before_ = context_.world.shard.clock().wall_time() - *ms;
}

void InputPump::check_copy(const protocol::RecordToWrite& record, std::int32_t partition) {
    if (record_.timestamp_ms >= 0 && expired_before_ && record.timestamp < *expired_before_) {
        expired_before_.reset();
        context_.note(
            "moldau: warning: line {} is older than the retention of the topic, which will soon delete such records; "
            "'moldau topic alter {} --add retention.ms=-1' keeps them",
            lines_, asked_.topic);
    }
    if (!are_keys_in_place_ || !record.key || asked_.partition) return;
    are_keys_in_place_ = partition == partition_of_key(*record.key, static_cast<std::int32_t>(partitions_.size()));
    if (!are_keys_in_place_)
        context_.note(
            "moldau: line {} goes to the partition that it names, but Java's producers would send its key to another "
            "partition; --repartition would place records by their keys",
            lines_);
}

void InputPump::refuse(const std::string& reason) {
    // Kafka's tool stops at such a line too.
    if (transactions_ != nullptr || asked_.tool_reader) {
        input_failure_ = fmt::format("line {} is not a valid record: {}", lines_, reason);
        return;
    }
    // The first few tell what is wrong with the rest. With a schema, each line may have another mistake.
    if (++refused_ <= 5 || encoder_.is_used()) context_.note("moldau: line {} is not sent: {}", lines_, reason);
    // Other tools take the key itself with -k.
    if (refused_ == 1 && asked_.key_separator && std::ranges::any_of(*asked_.key_separator, is_letter_or_digit))
        context_.note(
            "moldau: -k names a separator, and the key is part of the line: echo 'user-1:hello' | moldau produce {} -k "
            ":",
            asked_.topic);
}

void InputPump::take_last(std::string_view line) {
    const std::size_t carriage_return = line.find('\r');
    if (!asked_.raw && lines_ == 0 && carriage_return < line.size() - 1)
        input_failure_ =
            "its lines end with a carriage return and no line feed: convert them, such as with tr '\\r' '\\n', or send "
            "it as one record with --raw";
    else
        take(line);
}

bool InputPump::check_text(std::string_view line) {
    if (lines_ == 0 && has_utf16_mark(line))
        input_failure_ =
            "it is UTF-16 or UTF-32, which cannot be split into lines correctly: convert it to UTF-8, such as with "
            "iconv -f UTF-16 -t UTF-8, or send its bytes with --raw";
    if (!input_failure_.empty()) return false;
    if (asked_.json) return true;
    if (lines_ == 0 && line.starts_with(R"({"topic":")") && line.contains(R"(,"offset":)"))
        context_.note(
            "moldau: each line is sent as a value; --json would read the records that 'consume --json' prints");
    if (is_utf8_so_far_ && !asked_.value_schema && (!is_utf8(line) || line.contains('\0'))) {
        is_utf8_so_far_ = false;
        const bool has_zero = line.contains('\0');
        context_.note(
            "moldau: line {} {}, and is sent as it is. Convert text first, such as with iconv -f {} -t UTF-8; --raw is "
            "for binary data",
            lines_ + 1, has_zero ? "has a zero byte" : "is not UTF-8", has_zero ? "UTF-16LE" : "WINDOWS-1252");
    }
    return true;
}

std::int32_t InputPump::partition_of(const LineRecord& record) {
    if (asked_.partition) return *asked_.partition;
    if (record.partition) {
        const std::int64_t count = std::ssize(partitions_);
        // The records of a partition stay together and in order.
        if (*record.partition >= count && std::exchange(has_all_partitions_, false))
            context_.note(
                "moldau: the topic has only {}, so the records of partition {} go to partition {}, and so on; "
                "--repartition would place them by their keys",
                counted(count, "partition"), *record.partition, *record.partition % count);
        return static_cast<std::int32_t>(*record.partition % count);
    }
    if (record.key) return partition_of_key(*record.key, static_cast<std::int32_t>(partitions_.size()));
    return sticky_.current(partitions_);
}

}  // namespace moldau::cli
