// Whose backups a restore takes, if the store has those of several clusters.

#include <algorithm>

#include <moldau/base/utc.h>
#include <moldau/client/admin/configs.h>
#include <moldau/metadata/tiered_topics.h>

#include "restore/steps.h"

namespace moldau::backup {

using client::failed;
using client::FailureKind;
using client::Outcome;

namespace {

using Owners = std::map<TopicId, std::vector<BackupName>>;

/// Returns `nullopt` if none of the last ones can be read.
std::optional<Backup> read_latest(const Store& store, const std::vector<BackupName>& names) {
    constexpr std::size_t max_attempts = 3;
    for (std::size_t age = 0; age < std::min(names.size(), max_attempts); ++age)
        if (Result<Backup> backup = read_backup(store, names[names.size() - 1 - age])) return std::move(*backup);
    return std::nullopt;
}

bool has_only_metadata(const Backup& backup) {
    return backup.unfinished.empty() && backup.deletions.empty() &&
           std::ranges::all_of(backup.topics, [](const auto& each) { return each.second.partitions.empty(); });
}

std::unexpected<client::Failure> ask_for_owner(const Store& store, const Target& target, const Owners& owners) {
    std::string text = "the store has backups of several clusters. Choose one:";
    for (const auto& [owner, names] : owners) {
        text += fmt::format("\n  --backup={}  last written {}", owner, utc(names.back().time));
        if (const std::optional<Backup> latest = read_latest(store, names))
            text += fmt::format(" by cluster {}{}, with {} topics{}", latest->cluster_id,
                                latest->writer ? " at " + latest->writer->address : "", latest->topics.size(),
                                latest->unfinished.empty() ? "" : ", during a restore");
        if (owner == target.owner) text += " (this cluster's own)";
    }
    return failed(FailureKind::invalid, std::move(text));
}

/// Cluster ids repeat, so one may stand for several owners.
void keep_named(const Store& store, const std::string& name, Owners& owners) {
    const std::optional<Uuid> owner = Uuid::parse(name.substr(0, name.find('/')));
    const bool is_owner = owner && owners.contains(*owner);
    std::erase_if(owners, [&](const auto& each) {
        if (is_owner) return each.first != *owner;
        const std::optional<Backup> latest = read_latest(store, each.second);
        return !latest || latest->cluster_id != name;
    });
}

}  // namespace

runtime::Task<Outcome<TopicId>> fetch_owner(client::Session& session) {
    const client::ConfigEntity catalogue{client::ConfigEntity::Kind::topic,
                                         std::string(metadata::remote_metadata_topic)};
    const client::TopicInfo* topic = session.topic(catalogue.name);
    if (topic == nullptr || topic->partitions.empty()) co_return TopicId();
    const TopicId id = topic->id;
    const std::vector keys{std::string(metadata::backup_generation_key)};
    const auto entries = co_await client::fetch_configs(session, catalogue, keys);
    // A broker may not know a new topic yet.
    if (!entries && entries.error().code != FailureKind::not_found) co_return std::unexpected(entries.error());
    if (!entries || entries->empty()) co_return id;
    co_return owner_of(id, metadata::parse_integer(entries->front().value.value_or("0")));
}

Outcome<std::vector<BackupName>> choose_owner(
    const Store& store, const RestoreOptions& options, const Target& target, const std::vector<BackupName>& all,
    const std::function<Outcome<TopicSearch>(const std::vector<BackupName>&)>& search) {
    Owners owners;
    for (const BackupName& name : all) owners[name.owner].push_back(name);
    const bool is_named = !options.backup.empty();
    const bool is_whole = options.topics.empty();
    if (is_named) keep_named(store, options.backup, owners);
    const bool lacks_time =
        options.backup.contains('/') && std::ranges::count(all, options.backup, &BackupName::text) == 0;
    const bool has_only_own = is_whole && !is_named && owners.size() == 1 && owners.contains(target.owner);
    if (lacks_time || has_only_own || (owners.empty() && (is_whole || is_named)))
        return failed(
            FailureKind::not_found,
            fmt::format(
                "the {} has no backup {}with the prefix '{}'; see 'moldau remote list --config FILE --backups'{}",
                store.objects->name(),
                is_named       ? options.backup + " "
                : has_only_own ? "of another cluster "
                               : "",
                store.prefix, has_only_own ? ". --topics restores topics of this one" : ""));
    if (owners.size() <= 1) return owners.empty() ? std::vector<BackupName>() : owners.begin()->second;

    std::map<TopicId, TopicSearch> found;
    for (const auto& [owner, names] : owners) {
        MOLDAU_TRY(result, search(names));
        if (result.has_topics) found[owner] = result;
    }
    // An unfinished restore goes on, and an undo takes the cluster's own records.
    const auto is_begun = [&target](const auto& each) { return each.second.is_begun && each.first != target.owner; };
    const bool has_own_records = !is_whole && found.contains(target.owner) && found.at(target.owner).has_records;
    if (has_own_records) return owners.at(target.owner);
    if (std::ranges::count_if(found, is_begun) == 1) return owners.at(std::ranges::find_if(found, is_begun)->first);
    // A new cluster writes backups as soon as it has an ACL or a schema.
    if (is_whole && !is_named && owners.contains(target.owner)) {
        const std::optional<Backup> own = read_latest(store, owners.at(target.owner));
        if (own && has_only_metadata(*own)) owners.erase(target.owner);
    }
    if (is_whole && owners.size() == 1) return owners.begin()->second;
    if (is_whole) return ask_for_owner(store, target, owners);
    if (found.empty()) return owners.contains(target.owner) ? owners.at(target.owner) : owners.begin()->second;
    std::erase_if(owners, [&found](const auto& each) { return !found.contains(each.first); });
    if (owners.size() > 1) return ask_for_owner(store, target, owners);
    return owners.begin()->second;
}

}  // namespace moldau::backup
