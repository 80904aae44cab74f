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
    if (former_id != owner.topic_id && owner.existing_topics.contains(former_id))
        return fail(Errc::unsupported, "the table's own topic still exists; set moldau.table.name to another name");
    iceberg::Properties changes{{topic_id_property, owner.topic_id}};
    if (const Result<Progress> own = read_progress(metadata, owner.topic_id); !own && !owner.offsets.empty()) {
        changes.merge(properties_of({owner.offsets}));
        for (const auto& [name, value] : changes) metadata.properties[name] = value;
    } else if (own && former_id == owner.topic_id) {
        return {};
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
    MOLDAU_CHECK(catalog.commit(table, iceberg::properties_request(metadata, changes)));
    return {};
}

}  // namespace moldau::lake
