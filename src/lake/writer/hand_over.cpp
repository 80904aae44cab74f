#include <algorithm>
#include <optional>
#include <utility>

#include <fmt/format.h>

#include <moldau/iceberg/requests.h>
#include <moldau/lake/hand_over.h>

#include "progress.h"

namespace moldau::lake {
namespace {

struct HandOver {
    Progress progress{};
    std::optional<std::string> request{};  ///< `nullopt` if nothing changes
};

/// Offsets that are too low would repeat rows. A record gives at most one row.
Result<> check_given_offsets(const iceberg::TableMetadata& table, const NewOwner& owner) {
    std::int64_t records = 0;
    for (const auto& [partition, end] : owner.ends) {
        if (!owner.offsets.contains(partition))
            return fail(
                Errc::unsupported,
                fmt::format("--offsets lacks partition {0}; give {0}:0 if the table has no row of it", partition));
        records += std::min(owner.offsets.at(partition), end).value();
    }
    const auto rows = table.totals.find("total-records");
    if (rows == table.totals.end() || rows->second <= records) return {};
    return fail(Errc::unsupported,
                fmt::format("the table has {} rows, but at most {} records are before --offsets; give "
                            "each _kafka_partition's highest _kafka_offset plus 1",
                            rows->second, records));
}

Result<HandOver> plan_hand_over(Catalog& catalog, const std::string& table, const NewOwner& owner) {
    Result<LoadedTable> loaded = catalog.load(table);
    if (!loaded && loaded.error().code == Errc::not_found) return HandOver();
    if (!loaded) return std::unexpected(loaded.error());
    MOLDAU_TRY(metadata, iceberg::parse_metadata(loaded->metadata));
    const std::string former_id = std::exchange(metadata.properties[topic_id_property], owner.topic_id);
    if (former_id != owner.topic_id && owner.existing_topics.contains(former_id))
        return fail(Errc::unsupported, "the table's own topic still exists; set moldau.table.name to another name");
    iceberg::Properties changes{{topic_id_property, owner.topic_id}};
    if (const Result<Progress> own = read_progress(metadata, owner.topic_id); !own && !owner.offsets.empty()) {
        MOLDAU_CHECK(check_given_offsets(metadata, owner));
        changes.merge(properties_of({owner.offsets}));
        for (const auto& [name, value] : changes) metadata.properties[name] = value;
    } else if (own && former_id == owner.topic_id) {
        return HandOver();
    } else if (own && !owner.offsets.empty() && own->offsets != owner.offsets) {
        return fail(Errc::unsupported, "the table has other offsets of its own; run 'moldau table resume' without any");
    }
    MOLDAU_TRY(progress, read_progress(metadata, owner.topic_id));
    for (const auto& [partition, next] : progress.offsets)
        if (const auto end = owner.ends.find(partition); end == owner.ends.end() || end->second < next)
            return fail(Errc::unsupported,
                        fmt::format("the table has partition {} up to offset {}, and this topic has less of it; set "
                                    "moldau.table.name to another name",
                                    partition, next));
    return HandOver{std::move(progress), iceberg::properties_request(metadata, changes)};
}

}  // namespace

Result<Progress> check_hand_over(Catalog& catalog, const std::string& table, const NewOwner& owner) {
    MOLDAU_TRY(plan, plan_hand_over(catalog, table, owner));
    return std::move(plan.progress);
}

Result<> hand_over(Catalog& catalog, const std::string& table, const NewOwner& owner) {
    MOLDAU_TRY(plan, plan_hand_over(catalog, table, owner));
    if (plan.request) MOLDAU_CHECK(catalog.commit(table, *plan.request));
    return {};
}

}  // namespace moldau::lake
