#include <utility>

#include <fmt/format.h>

#include <moldau/iceberg/requests.h>
#include <moldau/lake/hand_over.h>

#include "progress.h"

namespace moldau::lake {

Result<> hand_over(Catalog& catalog, const std::string& table, const NewOwner& owner) {
    Result<LoadedTable> loaded = catalog.load(table);
    if (!loaded) return loaded.error().code == Errc::not_found ? Result<>() : std::unexpected(loaded.error());
    MOLDAU_TRY(metadata, iceberg::parse_metadata(loaded->metadata));
    const std::string former_id = std::exchange(metadata.properties[topic_id_property], owner.topic_id);
    if (former_id == owner.topic_id) return {};
    if (owner.existing_topics.contains(former_id))
        return fail(Errc::unsupported, "the table's own topic still exists; set moldau.table.name to another name");
    MOLDAU_TRY(progress, read_progress(metadata, owner.topic_id));
    for (const auto& [partition, next] : progress.offsets)
        if (const auto end = owner.ends.find(partition); end == owner.ends.end() || end->second < next)
            return fail(Errc::unsupported,
                        fmt::format("the table has partition {} up to offset {}, and this topic has less of it; set "
                                    "moldau.table.name to another name",
                                    partition, next));
    const iceberg::SchemaUnion change{
        metadata.schema, metadata.last_column_id, {}, {{topic_id_property, owner.topic_id}}};
    MOLDAU_CHECK(catalog.commit(table, iceberg::schema_request(metadata, change)));
    return {};
}

}  // namespace moldau::lake
