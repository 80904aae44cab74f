#include <fmt/format.h>

#include <moldau/backup/names.h>
#include <moldau/base/bytes.h>
#include <moldau/base/number.h>

namespace moldau::backup {
namespace {

/// Returns the key without its folders and its suffix.
std::string_view stem_of(std::string_view key) {
    key.remove_prefix(key.rfind('/') + 1);
    return key.substr(0, key.find('.'));
}

}  // namespace

TopicId owner_of(TopicId catalogue, std::int64_t generation) {
    if (generation == 0) return catalogue;
    return Uuid::from_halves(load_big_endian<std::uint64_t>(catalogue.bytes.data()),
                             static_cast<std::uint64_t>(generation));
}

std::string owner_folder(TopicId owner) {
    return fmt::format("{}{}/", own_objects_folder, owner);
}

std::string generations_prefix(TopicId owner) {
    constexpr std::size_t characters_of_first_half = 10;
    return owner_folder(owner).substr(0, own_objects_folder.size() + characters_of_first_half);
}

bool are_generations(TopicId owner, TopicId other) {
    return generations_prefix(owner) == generations_prefix(other);
}

std::string BackupName::key() const {
    return fmt::format("{}backups/{:020}.json", owner_folder(owner), time.value());
}

std::string BackupName::text() const {
    return fmt::format("{}/{}", owner, time.value());
}

std::string PackName::key(TopicId owner) const {
    return fmt::format("{}packs/{:020}-{}.pack", owner_folder(owner), time.value(), nonce);
}

std::optional<BackupName> BackupName::parse(std::string_view text) {
    const std::size_t slash = text.find('/');
    const std::optional<Uuid> owner = Uuid::parse(text.substr(0, slash));
    const auto time = parse_number<std::int64_t>(text.substr(slash + 1));
    return owner && time ? std::optional(BackupName{*owner, Timestamp(*time)}) : std::nullopt;
}

std::optional<TopicId> parse_owner(std::string_view key) {
    if (!key.starts_with(own_objects_folder)) return std::nullopt;
    key.remove_prefix(own_objects_folder.size());
    return Uuid::parse(key.substr(0, key.find('/')));
}

std::optional<BackupName> parse_backup_name(std::string_view key) {
    const std::optional<TopicId> owner = parse_owner(key);
    const auto time = parse_number<std::int64_t>(stem_of(key));
    if (!owner || !time) return std::nullopt;
    const BackupName name{*owner, Timestamp(*time)};
    return name.key() == key ? std::optional(name) : std::nullopt;
}

std::optional<PackName> parse_pack_name(std::string_view key, TopicId owner) {
    const std::string_view stem = stem_of(key);
    const auto time = parse_number<std::int64_t>(stem.substr(0, stem.find('-')));
    const auto nonce = parse_number<std::int32_t>(stem.substr(stem.find('-') + 1));
    if (!time || !nonce) return std::nullopt;
    const PackName name{Timestamp(*time), *nonce};
    return name.key(owner) == key ? std::optional(name) : std::nullopt;
}

}  // namespace moldau::backup
