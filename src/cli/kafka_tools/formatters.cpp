#include "kafka_tools/formatters.h"

#include <algorithm>
#include <map>

#include <fmt/format.h>

#include "kafka_tools/deserializers.h"
#include "logs/record_decoder.h"

namespace moldau::cli {
namespace {

class DefaultFormatter final : public ToolFormatter {
 public:
    Result<> configure(ToolProperties& properties) {
        using enum Column;
        for (const auto& [column, name] : {std::pair(timestamp, "timestamp"),
                                           {partition, "partition"},
                                           {offset, "offset"},
                                           {delivery, "delivery"},
                                           {epoch, "epoch"},
                                           {headers, "headers"},
                                           {key, "key"},
                                           {value, "value"}})
            if (properties.take_switch(fmt::format("print.{}", name), column == value)) columns_.push_back(column);
        key_separator_ = properties.take("key.separator").value_or("\t");
        line_separator_ = properties.take("line.separator").value_or("\n");
        headers_separator_ = properties.take("headers.separator").value_or(",");
        null_literal_ = properties.take("null.literal").value_or("null");
        for (const auto& [column, name] : {std::pair(key, "key"), {value, "value"}, {headers, "headers"}}) {
            MOLDAU_TRY(deserializer, take_deserializer(properties, fmt::format("{}.deserializer", name)));
            if (deserializer) deserializers_[column] = std::move(deserializer);
        }
        return {};
    }

    Result<> print(const PrintedRecord& record, std::string& out) const override {
        for (const Column column : columns_) {
            MOLDAU_CHECK(print_column(column, record, out));
            out += column == columns_.back() ? line_separator_ : key_separator_;
        }
        return {};
    }

 private:
    enum class Column : std::uint8_t { timestamp, partition, offset, delivery, epoch, headers, key, value };

    Result<> print_column(Column column, const PrintedRecord& record, std::string& out) const {
        const bool is_append_time = record.batch.timestamp_type() == protocol::TimestampType::log_append_time;
        switch (column) {
            case Column::timestamp:
                out += fmt::format("{}:{}", is_append_time ? "LogAppendTime" : "CreateTime", record.timestamp_ms);
                return {};
            case Column::partition:
                out += fmt::format("Partition:{}", record.partition);
                return {};
            case Column::offset:
                out += fmt::format("Offset:{}", record.offset);
                return {};
            case Column::delivery:
                out += "Delivery:NOT_PRESENT";
                return {};
            case Column::epoch:
                out += "Epoch:NOT_PRESENT";  // Kafka's tool drops the epoch before it calls its formatter.
                return {};
            case Column::headers:
                return print_headers(*record.record, out);
            case Column::key:
                return print_bytes(column, record.record->key, out);
            case Column::value:
                return print_bytes(column, record.record->value, out);
        }
        return {};
    }

    Result<> print_headers(const protocol::RecordView& record, std::string& out) const {
        if (record.header_count == 0) out += "NO_HEADERS";
        std::string_view separator;
        protocol::HeaderIterator headers = record.headers();
        for (protocol::HeaderView header; headers.next(header); separator = headers_separator_) {
            out += fmt::format("{}{}:", separator, header.key);
            MOLDAU_CHECK(print_bytes(Column::headers, header.value, out));
        }
        return {};
    }

    /// As in Kafka's tool, a deserializer gets the null literal in place of a null.
    Result<> print_bytes(Column column, const std::optional<ByteView>& bytes, std::string& out) const {
        const ByteView content = bytes.value_or(bytes_of(null_literal_));
        const auto deserializer = deserializers_.find(column);
        if (deserializer == deserializers_.end()) {
            out += text_of(content);
            return {};
        }
        MOLDAU_TRY(text, deserializer->second(content));
        out += text;
        return {};
    }

    std::vector<Column> columns_;
    std::string key_separator_;
    std::string line_separator_;
    std::string headers_separator_;
    std::string null_literal_;
    std::map<Column, Deserializer> deserializers_;
};

/// Prints some types of the records of an internal topic. Kafka's formatters write no line feed between them.
class CoordinatorFormatter final : public ToolFormatter {
 public:
    CoordinatorFormatter(RecordDecoder decoder, std::vector<std::int16_t> types)
        : decoder_(decoder), types_(std::move(types)) {}

    Result<> print(const PrintedRecord& record, std::string& out) const override {
        const std::optional<ByteView>& key = record.record->key;
        if (!key || (key->size() >= 2 && std::ranges::count(types_, load_big_endian<std::int16_t>(key->data())) == 0))
            return {};
        MOLDAU_TRY(decoded, decode_record(decoder_, *record.record, JsonShape::console_consumer));
        out += fmt::format(R"({{"key":{},"value":{}}})", decoded.key.value_or("null"), decoded.value.value_or("null"));
        return {};
    }

 private:
    RecordDecoder decoder_;
    std::vector<std::int16_t> types_;
};

}  // namespace

Result<std::shared_ptr<const ToolFormatter>> make_formatter(std::string_view name, ToolProperties properties) {
    constexpr std::string_view package = "org.apache.kafka.tools.consumer.";
    // Kafka 3 has the formatters for plain records in that package, and many tutorials still name it.
    constexpr std::string_view former_package = "kafka.tools.";
    static const std::map<std::string_view, std::pair<RecordDecoder, std::vector<std::int16_t>>> coordinators{
        {"OffsetsMessageFormatter", {RecordDecoder::offsets, {0, 1}}},
        {"GroupMetadataMessageFormatter", {RecordDecoder::offsets, {2}}},
        {"ShareGroupMessageFormatter", {RecordDecoder::offsets, {10, 11, 12, 13, 14, 15}}},
        {"TransactionLogMessageFormatter", {RecordDecoder::transactions, {0}}},
        {"group.share.ShareGroupStateMessageFormatter", {RecordDecoder::share_state, {0, 1}}}};
    std::string_view type = name.empty() ? "DefaultMessageFormatter" : "";
    for (const std::string_view each : {package, former_package})
        if (name.starts_with(each)) type = name.substr(each.size());
    if (const auto found = coordinators.find(type); found != coordinators.end())
        return std::make_shared<CoordinatorFormatter>(found->second.first, found->second.second);
    if (type == "NoOpMessageFormatter") {
        properties = {};
        properties.set("print.value", "false");
    } else if (type != "DefaultMessageFormatter" && type != "LoggingMessageFormatter") {
        return fail(Errc::invalid,
                    fmt::format("the formatter {} is not supported, because this program runs no Java classes. It "
                                "supports the formatters of Kafka 4, such as {}OffsetsMessageFormatter",
                                name, package));
    }
    auto formatter = std::make_shared<DefaultFormatter>();
    MOLDAU_CHECK(formatter->configure(properties));
    return formatter;
}

}  // namespace moldau::cli
