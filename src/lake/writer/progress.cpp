#include "progress.h"

#include <algorithm>

#include <fmt/format.h>

#include <moldau/base/json.h>
#include <moldau/base/json_reader.h>
#include <moldau/base/number.h>

namespace moldau::lake {
namespace {

constexpr const char* offsets_property = "moldau.offsets";
constexpr const char* batches_property = "moldau.batches";
constexpr const char* bad_records_property = "moldau.bad.records";
constexpr const char* last_bad_records_property = "moldau.last.bad.records";
constexpr const char* inexact_records_property = "moldau.inexact.records";
constexpr const char* skipped_offsets_property = "moldau.skipped.offsets";
constexpr const char* last_gap_property = "moldau.last.gap";

std::optional<std::map<std::int32_t, Offset>> parse_offsets(std::string_view text) {
    const Result<boost::json::value> json = parse_json(text);
    if (!json || !json->is_object()) return std::nullopt;
    std::map<std::int32_t, Offset> offsets;
    for (const auto& [name, offset] : json->get_object()) {
        const auto partition = parse_number<std::int32_t>(name);
        if (!partition || *partition < 0 || !offset.is_int64() || offset.get_int64() < 0) return std::nullopt;
        offsets[*partition] = Offset(offset.get_int64());
    }
    return offsets;
}

/// The key has the offset, so a mark no longer counts once a user has changed that.
std::string batch_key(std::int32_t partition, Offset offset) {
    return fmt::format("{}:{}", partition, offset);
}

std::map<std::int32_t, BatchMark> parse_batches(std::string_view text, const std::map<std::int32_t, Offset>& offsets) {
    std::map<std::int32_t, BatchMark> batches;
    const Result<boost::json::value> json = parse_json(text);
    if (!json || !json->is_object()) return batches;
    for (const auto& [partition, offset] : offsets) {
        const boost::json::value* entry = json->get_object().if_contains(batch_key(partition, offset));
        const boost::json::array* pair = entry != nullptr ? entry->if_array() : nullptr;
        if (pair == nullptr || pair->size() != 2 || !pair->front().is_int64() || !pair->back().is_int64()) continue;
        batches[partition] = {LeaderEpoch(static_cast<std::int32_t>(pair->front().get_int64())),
                              Timestamp(pair->back().get_int64())};
    }
    return batches;
}

/// A user may create the table without offsets. With rows, as in a copy of a table, that would repeat them all.
bool may_have_rows(const iceberg::TableMetadata& table) {
    if (table.current_snapshot() == nullptr) return false;
    const auto total = table.totals.find("total-records");
    return total == table.totals.end() || total->second > 0;
}

Result<> check_topic(const iceberg::TableMetadata& table, std::string_view topic_id) {
    const auto owner = table.properties.find(topic_id_property);
    if (owner == table.properties.end())
        return fail(Errc::unsupported,
                    "the table belongs to no topic; set moldau.table.name to another name, or run 'moldau table "
                    "resume' to append to it");
    if (owner->second != topic_id)
        return fail(Errc::unsupported,
                    fmt::format("the table belongs to the topic with the id {:?}: another topic, or an earlier one of "
                                "this name; set moldau.table.name to another name. If that topic is gone and this one "
                                "was restored from its backup, run 'moldau table resume' instead",
                                owner->second));
    return {};
}

}  // namespace

iceberg::Properties properties_of(const Progress& progress) {
    Json offsets;
    offsets.begin_object();
    for (const auto& [partition, offset] : progress.offsets) offsets.field(fmt::to_string(partition), offset.value());
    Json batches;
    batches.begin_object();
    for (const auto& [partition, batch] : progress.batches) {
        batches.key(batch_key(partition, progress.offsets.at(partition)));
        batches.begin_array().value(batch.epoch.value()).value(batch.max_timestamp.value()).end_array();
    }
    return {{offsets_property, offsets.end_object().take()},
            {batches_property, batches.end_object().take()},
            {bad_records_property, fmt::to_string(progress.bad_records)},
            {last_bad_records_property, fmt::to_string(progress.last_bad_records)},
            {inexact_records_property, fmt::to_string(progress.inexact_records)},
            {skipped_offsets_property, fmt::to_string(progress.skipped_offsets)},
            {last_gap_property, progress.last_gap}};
}

Result<Progress> read_progress(const iceberg::TableMetadata& table, std::string_view topic_id) {
    MOLDAU_CHECK(check_topic(table, topic_id));
    const auto text_or = [&table](const char* name, const char* fallback) {
        const auto found = table.properties.find(name);
        return found == table.properties.end() ? std::string(fallback) : found->second;
    };
    auto offsets = parse_offsets(text_or(offsets_property, "{}"));
    if (!offsets || (offsets->empty() && may_have_rows(table)))
        return fail(Errc::unsupported,
                    fmt::format("the table has rows, but its property {} is missing or malformed. Query each "
                                "_kafka_partition's highest _kafka_offset, add 1, and pass the results as in 'moldau "
                                "table resume TOPIC --offsets 0:42,1:7'",
                                offsets_property));
    auto batches = parse_batches(text_or(batches_property, ""), *offsets);
    return Progress{std::move(*offsets),
                    table.number_property(bad_records_property, 0),
                    table.number_property(skipped_offsets_property, 0),
                    text_or(last_gap_property, ""),
                    std::move(batches),
                    table.number_property(inexact_records_property, 0),
                    table.number_property(last_bad_records_property, 0)};
}

}  // namespace moldau::lake
