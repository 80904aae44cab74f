#include <algorithm>
#include <array>
#include <span>

#include <fmt/ranges.h>

#include <moldau/backup/format.h>
#include <moldau/base/base64.h>
#include <moldau/base/json.h>
#include <moldau/base/json_reader.h>
#include <moldau/base/plural.h>

namespace moldau::backup {
namespace {

constexpr std::int64_t backup_version = 2;

using PackIndexes = std::map<PackName, std::size_t>;

std::unexpected<Error> invalid_member(std::string_view name) {
    return fail(Errc::corrupt, fmt::format("the backup is damaged: it has no valid '{}'", name));
}

void write_offsets(Json& json, const Backup::Offsets& offsets) {
    json.begin_array();
    for (const auto& [index, offset] : offsets) json.begin_array().value(index).value(offset.value()).end_array();
    json.end_array();
}

Result<const boost::json::array*> array_in(const boost::json::value& object, std::string_view name) {
    const boost::json::value* found = find_member(object, name);
    if (found == nullptr || !found->is_array()) return invalid_member(name);
    return &found->get_array();
}

/// Returns no elements if the member is absent.
std::span<const boost::json::value> elements_in(const boost::json::value& object, std::string_view name) {
    const Result<const boost::json::array*> found = array_in(object, name);
    return found ? std::span((*found)->data(), (*found)->size()) : std::span<const boost::json::value>();
}

/// The reverse of Json::bytes_field().
Result<std::optional<std::string>> optional_bytes_in(const boost::json::value& object, std::string_view name) {
    if (const auto text = string_member(object, name)) return std::string(*text);
    const auto encoded = string_member(object, fmt::format("{}_base64", name));
    if (!encoded) return std::nullopt;
    std::optional<std::string> bytes = decode_base64(*encoded);
    if (!bytes) return invalid_member(name);
    return bytes;
}

Result<std::string> bytes_in(const boost::json::value& object, std::string_view name) {
    MOLDAU_TRY(bytes, optional_bytes_in(object, name));
    if (!bytes) return invalid_member(name);
    return std::move(*bytes);
}

/// Reads an array whose elements are arrays of `Size` integers.
template <std::size_t Size>
Result<std::vector<std::array<std::int64_t, Size>>> rows_in(const boost::json::value& object, std::string_view name) {
    MOLDAU_TRY(elements, array_in(object, name));
    std::vector<std::array<std::int64_t, Size>> rows;
    for (const boost::json::value& element : *elements) {
        const boost::json::array* row = element.if_array();
        if (row == nullptr || row->size() != Size || !std::ranges::all_of(*row, &boost::json::value::is_int64))
            return invalid_member(name);
        std::ranges::transform(*row, rows.emplace_back().begin(), [](const auto& each) { return each.get_int64(); });
    }
    return rows;
}

template <class Integer>
Result<Integer> integer_in(const boost::json::value& object, std::string_view name) {
    const std::optional<std::int64_t> number = integer_member(object, name);
    if (!number || !std::in_range<Integer>(*number)) return invalid_member(name);
    return static_cast<Integer>(*number);
}

Result<TopicId> id_in(const boost::json::value& object) {
    const std::optional<Uuid> id = Uuid::parse(string_member(object, "id").value_or(""));
    if (!id) return invalid_member("id");
    return *id;
}

/// Requires: `object` is an object.
bool is_true_in(const boost::json::value& object, std::string_view name) {
    const boost::json::value* found = object.get_object().if_contains(name);
    return found != nullptr && found->is_bool() && found->get_bool();
}

Result<Backup::Offsets> offsets_in(const boost::json::value& object, std::string_view name) {
    MOLDAU_TRY(pairs, rows_in<2>(object, name));
    Backup::Offsets offsets;
    for (const auto& [index, offset] : pairs) {
        if (!std::in_range<std::int32_t>(index)) return invalid_member(name);
        offsets[static_cast<std::int32_t>(index)] = Offset(offset);
    }
    return offsets;
}

void write_partition(Json& json, std::int32_t index, const PartitionBackup& partition, const PackIndexes& packs) {
    json.begin_object().field("index", index).field("start", partition.start.value());
    json.field("copied_end", partition.copied_end.value()).field("copied_epoch", partition.copied_epoch.value());
    json.field("truncations", partition.truncations);
    if (partition.is_lagging) json.field("lagging", true);
    if (!partition.later_epochs.empty()) {
        json.key("later_epochs").begin_array();
        for (const auto& [epoch, start] : partition.later_epochs)
            json.begin_array().value(epoch.value()).value(start.value()).end_array();
        json.end_array();
    }
    if (partition.seen_end) json.field("seen_end", partition.seen_end->value());
    if (partition.last_batch)
        json.field("last_end", partition.last_batch->end.value()).field("last_crc", partition.last_batch->crc);
    json.key("extents").begin_array();
    for (const Extent& each : partition.extents) {
        json.begin_array().value(each.start.value()).value(each.end.value()).value(each.last_epoch.value());
        json.value(each.max_timestamp.value()).value(packs.at(each.pack)).value(each.position).value(each.size_bytes);
        json.value(each.crc).end_array();
    }
    json.end_array().end_object();
}

Result<PartitionBackup> read_partition(const boost::json::value& object, std::span<const PackName> packs) {
    MOLDAU_TRY(log_start, integer_in<std::int64_t>(object, "start"));
    MOLDAU_TRY(copied_end, integer_in<std::int64_t>(object, "copied_end"));
    MOLDAU_TRY(copied_epoch, integer_in<std::int32_t>(object, "copied_epoch"));
    MOLDAU_TRY(truncations, integer_in<std::int32_t>(object, "truncations"));
    MOLDAU_TRY(rows, rows_in<8>(object, "extents"));
    if (log_start < 0 || copied_end < log_start) return invalid_member("start");
    PartitionBackup partition{Offset(log_start), Offset(copied_end),           LeaderEpoch(copied_epoch), {},
                              truncations,       is_true_in(object, "lagging")};
    for (const auto& [start, end, epoch, max_timestamp, pack, position, size_bytes, crc] : rows) {
        const bool continues = partition.extents.empty() ? start <= copied_end : Offset(start) == partition.end();
        if (!continues || Offset(end) <= partition.end() || pack < 0 || pack >= std::ssize(packs) || position < 0 ||
            size_bytes <= 0 || !std::in_range<std::int32_t>(size_bytes) || !std::in_range<std::int32_t>(epoch))
            return invalid_member("extents");
        partition.extents.push_back({Offset(start), Offset(end), LeaderEpoch(static_cast<std::int32_t>(epoch)),
                                     Timestamp(max_timestamp), packs[static_cast<std::size_t>(pack)],
                                     static_cast<std::uint64_t>(position), static_cast<std::uint64_t>(size_bytes),
                                     static_cast<std::uint32_t>(crc)});
    }
    if (const auto seen_end = integer_member(object, "seen_end")) partition.seen_end = Offset(*seen_end);
    if (const auto crc = integer_member(object, "last_crc"))
        partition.last_batch = {Offset(integer_member(object, "last_end").value_or(0)),
                                static_cast<std::uint32_t>(*crc)};
    if (!object.get_object().contains("later_epochs")) return partition;
    MOLDAU_TRY(epochs, rows_in<2>(object, "later_epochs"));
    for (const auto& [epoch, start] : epochs) {
        if (!std::in_range<std::int32_t>(epoch) || start < copied_end) return invalid_member("later_epochs");
        partition.later_epochs.push_back({LeaderEpoch(static_cast<std::int32_t>(epoch)), Offset(start)});
    }
    return partition;
}

Result<> read_partitions(const boost::json::value& object, std::string_view name, std::span<const PackName> packs,
                         Backup::Partitions& partitions) {
    MOLDAU_TRY(elements, array_in(object, name));
    for (const boost::json::value& each : *elements) {
        MOLDAU_TRY(index, integer_in<std::int32_t>(each, "index"));
        MOLDAU_TRY(partition, read_partition(each, packs));
        partitions[index] = std::move(partition);
    }
    return {};
}

Result<> read_topics_of_version_1(const boost::json::value& root, Backup& backup) {
    backup.names_ends = false;
    MOLDAU_TRY(topics, array_in(root, "topics"));
    for (const boost::json::value& topic : *topics) {
        MOLDAU_TRY(name, bytes_in(topic, "name"));
        MOLDAU_TRY(id, id_in(topic));
        MOLDAU_TRY(starts, offsets_in(topic, "log_starts"));
        backup.topics[name].id = id;
        for (const auto& [index, start] : starts) backup.topics[name].partitions[index] = {start, start};
    }
    return {};
}

Result<> read_backup_topics(const boost::json::value& root, Backup& backup) {
    MOLDAU_TRY(rows, rows_in<3>(root, "packs"));
    std::vector<PackName> packs;
    for (const auto& [time, nonce, size_bytes] : rows) {
        packs.push_back({Timestamp(time), static_cast<std::int32_t>(nonce)});
        backup.packs[packs.back()] = static_cast<std::uint64_t>(size_bytes);
    }
    MOLDAU_TRY(topics, array_in(root, "topics"));
    for (const boost::json::value& topic : *topics) {
        MOLDAU_TRY(name, bytes_in(topic, "name"));
        MOLDAU_TRY(id, id_in(topic));
        Backup::Topic& entry = backup.topics[name] = {id, is_true_in(topic, "holds_records")};
        for (const boost::json::value& segment : elements_in(topic, "foreign_segments")) {
            MOLDAU_TRY(segment_id, id_in(segment));
            backup.replaced.segments[segment_id] = Timestamp(integer_member(segment, "forked_at").value_or(-1));
        }
        if (const boost::json::value* source = find_member(topic, "source")) {
            MOLDAU_TRY(origin, bytes_in(*source, "backup"));
            MOLDAU_TRY(source_id, id_in(*source));
            entry.origin = std::move(origin);
            entry.source_id = source_id;
        }
        MOLDAU_CHECK(read_partitions(topic, "partitions", packs, entry.partitions));
    }
    if (find_member(root, "catalogue") == nullptr) return {};
    backup.catalogue = Backup::Partitions();
    return read_partitions(root, "catalogue", packs, *backup.catalogue);
}

Result<> read_deletions_and_defects(const boost::json::value& root, Backup& backup) {
    MOLDAU_TRY(deletions, array_in(root, "deletions"));
    for (const boost::json::value& deletion : *deletions) {
        MOLDAU_TRY(name, bytes_in(deletion, "name"));
        MOLDAU_TRY(id, id_in(deletion));
        MOLDAU_TRY(until, integer_in<std::int64_t>(deletion, "until"));
        backup.deletions[id] = {std::move(name), Timestamp(until)};
    }
    MOLDAU_TRY(defects, array_in(root, "defects"));
    for (const boost::json::value& defect : *defects) {
        MOLDAU_TRY(text, bytes_in(defect, "text"));
        backup.defects.push_back(std::move(text));
    }
    return {};
}

void write_topics(Json& json, const Backup& backup) {
    PackIndexes indexes;
    json.key("packs").begin_array();
    for (const auto& [name, size_bytes] : backup.packs) {
        indexes.emplace(name, indexes.size());
        json.begin_array().value(name.time.value()).value(name.nonce).value(size_bytes).end_array();
    }
    json.end_array().key("topics").begin_array();
    for (const auto& [name, topic] : backup.topics) {
        json.begin_object().field("name", name).field("id", topic.id.to_string());
        json.field("holds_records", topic.holds_records);
        if (!topic.origin.empty()) {
            json.key("source").begin_object().bytes_field("backup", bytes_of(topic.origin));
            json.field("id", topic.source_id.to_string()).end_object();
        }
        json.key("partitions").begin_array();
        for (const auto& [index, partition] : topic.partitions) write_partition(json, index, partition, indexes);
        json.end_array().end_object();
    }
    if (backup.catalogue) {
        json.end_array().key("catalogue").begin_array();
        for (const auto& [index, partition] : *backup.catalogue) write_partition(json, index, partition, indexes);
    }
    json.end_array().key("deletions").begin_array();
    for (const auto& [id, deletion] : backup.deletions) {
        json.begin_object().field("name", deletion.topic).field("id", id.to_string());
        json.field("until", deletion.until.value()).end_object();
    }
    json.end_array();
}

Result<> read_backup_groups(const boost::json::value& root, Backup& backup) {
    MOLDAU_TRY(groups, array_in(root, "groups"));
    for (const boost::json::value& group : *groups) {
        MOLDAU_TRY(id, bytes_in(group, "id"));
        backup.groups[id].is_share = string_member(group, "type") == "share";
        MOLDAU_TRY(topics, array_in(group, "topics"));
        for (const boost::json::value& topic : *topics) {
            MOLDAU_TRY(name, bytes_in(topic, "name"));
            MOLDAU_TRY(offsets, offsets_in(topic, "offsets"));
            backup.groups[id].offsets[name] = std::move(offsets);
        }
        for (const boost::json::value& each : elements_in(group, "metadata")) {
            MOLDAU_TRY(topic, bytes_in(each, "topic"));
            MOLDAU_TRY(index, integer_in<std::int32_t>(each, "index"));
            MOLDAU_TRY(text, bytes_in(each, "text"));
            backup.groups[id].metadata[{std::move(topic), index}] = std::move(text);
        }
    }
    return {};
}

void write_group(Json& json, const std::string& id, const Backup::Group& group) {
    json.begin_object().bytes_field("id", bytes_of(id)).field("type", group.is_share ? "share" : "consumer");
    json.key("topics").begin_array();
    for (const auto& [name, offsets] : group.offsets) {
        write_offsets(json.begin_object().bytes_field("name", bytes_of(name)).key("offsets"), offsets);
        json.end_object();
    }
    if (!group.metadata.empty()) json.end_array().key("metadata").begin_array();
    for (const auto& [partition, text] : group.metadata) {
        json.begin_object().bytes_field("topic", bytes_of(partition.first)).field("index", partition.second);
        json.bytes_field("text", bytes_of(text)).end_object();
    }
    json.end_array().end_object();
}

void write_schema(Json& json, const Backup::SchemaRecord& record) {
    json.begin_object().bytes_field("key", bytes_of(record.key));
    json.bytes_field("value", record.value ? std::optional(bytes_of(*record.value)) : std::nullopt).end_object();
}

/// Writes the members that a backup may lack.
void write_circumstances(Json& json, const Backup& backup) {
    if (const std::optional<WriterStamp>& writer = backup.writer) {
        json.key("writer").begin_object().field("broker", writer->broker.value());
        json.field("id", writer->incarnation.to_string()).field("metadata_offset", writer->metadata_offset.value());
        if (writer->renewal_ms > 0) json.field("renewal_ms", writer->renewal_ms);
        if (writer->sequence > 0) json.field("sequence", writer->sequence);
        json.bytes_field("address", bytes_of(writer->address)).end_object();
    }
    if (!backup.lost_records.empty()) {
        json.key("lost_records").begin_array();
        for (const LostRecords& lost : backup.lost_records) {
            json.begin_object().field("name", lost.topic).field("id", lost.id.to_string());
            json.field("backup_time", lost.backup.value()).end_object();
        }
        json.end_array();
    }
    if (!backup.topic_defaults.empty()) {
        json.key("topic_defaults").begin_array();
        for (const auto& [name, value] : backup.topic_defaults)
            json.begin_object().field("name", name).field("value", value).end_object();
        json.end_array();
    }
    if (!backup.unfinished.empty()) {
        json.key("unfinished").begin_array();
        for (const auto& [name, origin] : backup.unfinished)
            json.begin_object().field("name", name).bytes_field("backup", bytes_of(origin)).end_object();
        json.end_array();
    }
    if (backup.left_out_count == 0) return;
    json.field("left_out_count", backup.left_out_count).key("left_out").begin_array();
    for (const std::string& entry : backup.left_out)
        json.begin_object().bytes_field("text", bytes_of(entry)).end_object();
    json.end_array();
}

Result<> read_circumstances(const boost::json::value& root, Backup& backup) {
    if (const boost::json::value* writer = find_member(root, "writer")) {
        MOLDAU_TRY(broker, integer_in<std::int32_t>(*writer, "broker"));
        MOLDAU_TRY(incarnation, id_in(*writer));
        MOLDAU_TRY(offset, integer_in<std::int64_t>(*writer, "metadata_offset"));
        MOLDAU_TRY(address, bytes_in(*writer, "address"));
        backup.writer = {NodeId(broker), incarnation, Offset(offset), std::move(address)};
        backup.writer->renewal_ms = integer_member(*writer, "renewal_ms").value_or(0);
        backup.writer->sequence = integer_member(*writer, "sequence").value_or(0);
    }
    backup.replaced.until = Timestamp(integer_member(root, "forked_at").value_or(no_timestamp.value()));
    for (const boost::json::value& topic : elements_in(root, "lost_records")) {
        MOLDAU_TRY(name, bytes_in(topic, "name"));
        MOLDAU_TRY(id, id_in(topic));
        MOLDAU_TRY(time, integer_in<std::int64_t>(topic, "backup_time"));
        backup.lost_records.insert({std::move(name), id, Timestamp(time)});
    }
    for (const boost::json::value& topic : elements_in(root, "unfinished")) {
        MOLDAU_TRY(name, bytes_in(topic, "name"));
        MOLDAU_TRY(origin, bytes_in(topic, "backup"));
        backup.unfinished[name] = std::move(origin);
    }
    for (const boost::json::value& setting : elements_in(root, "topic_defaults")) {
        MOLDAU_TRY(name, bytes_in(setting, "name"));
        MOLDAU_TRY(value, bytes_in(setting, "value"));
        backup.topic_defaults[name] = std::move(value);
    }
    backup.left_out_count = integer_member(root, "left_out_count").value_or(0);
    for (const boost::json::value& entry : elements_in(root, "left_out")) {
        MOLDAU_TRY(text, bytes_in(entry, "text"));
        backup.left_out.push_back(std::move(text));
    }
    return {};
}

Result<> read_backup_schemas(const boost::json::value& root, Backup& backup) {
    MOLDAU_TRY(records, array_in(root, "schemas"));
    for (const boost::json::value& record : *records) {
        MOLDAU_TRY(key, bytes_in(record, "key"));
        MOLDAU_TRY(value, optional_bytes_in(record, "value"));
        backup.schemas.push_back({std::move(key), std::move(value)});
    }
    return {};
}

}  // namespace

std::vector<std::string> Backup::lagging_partitions() const {
    std::vector<std::string> names;
    for_each_partition([&names](std::string_view name, std::int32_t index, const PartitionBackup& partition) {
        if (partition.is_lagging) names.push_back(fmt::format("{}-{}", name, index));
    });
    return names;
}

std::string Backup::describe_lack() const {
    constexpr std::size_t max_named = 5;
    std::vector<std::string> reasons = defects;
    const std::vector<std::string> lagging = lagging_partitions();
    if (!lagging.empty())
        reasons.push_back(
            fmt::format("it lacks the newest records of {}{}",
                        fmt::join(std::span(lagging).first(std::min(lagging.size(), max_named)), ", "),
                        lagging.size() > max_named ? fmt::format(" and {} more", lagging.size() - max_named) : ""));
    if (!unfinished.empty()) {
        const auto& [name, origin] = *unfinished.begin();
        reasons.push_back(fmt::format("it lacks {} being restored, such as '{}'{}",
                                      counted(unfinished.size(), "topic that was", "topics that were"), name,
                                      origin.empty() ? "" : " from the backup " + origin));
    }
    return fmt::format("{}", fmt::join(reasons, "; "));
}

std::string Backup::describe_left_out() const {
    if (left_out_count == 0) return "";
    return fmt::format("it leaves out its {}, such as {}", counted(left_out_count, "largest entry", "largest entries"),
                       fmt::join(left_out, ", "));
}

std::size_t written_bytes_of(const std::string& id, const Backup::Group& group) {
    Json json;
    write_group(json, id, group);
    return json.text().size();
}

std::size_t written_bytes_of(const Backup::SchemaRecord& record) {
    Json json;
    write_schema(json, record);
    return json.text().size();
}

std::string write_backup(const Backup& backup) {
    Json json;
    json.begin_object().field("version", backup_version).bytes_field("cluster_id", bytes_of(backup.cluster_id));
    json.key("defects").begin_array();
    for (const std::string& defect : backup.defects)
        json.begin_object().bytes_field("text", bytes_of(defect)).end_object();
    json.end_array().bytes_field("declaration", bytes_of(backup.declaration));
    write_topics(json, backup);
    json.key("groups").begin_array();
    for (const auto& [id, group] : backup.groups) write_group(json, id, group);
    json.end_array().key("schemas").begin_array();
    for (const Backup::SchemaRecord& record : backup.schemas) write_schema(json, record);
    write_circumstances(json.end_array(), backup);
    return json.end_object().take() + "\n";
}

Result<Backup> parse_backup(std::string_view text) {
    const Result<boost::json::value> root = parse_json(text);
    if (!root) return fail(Errc::corrupt, "the backup is not JSON: " + root.error().message);
    const std::optional<std::int64_t> version = integer_member(*root, "version");
    if (version < 1) return invalid_member("version");
    if (version > backup_version) return fail(Errc::unsupported, "a later release of Moldau has written the backup");
    MOLDAU_TRY(cluster_id, bytes_in(*root, "cluster_id"));
    MOLDAU_TRY(declaration, bytes_in(*root, "declaration"));
    Backup backup{std::move(cluster_id), std::move(declaration)};
    MOLDAU_CHECK(version == 1 ? read_topics_of_version_1(*root, backup) : read_backup_topics(*root, backup));
    if (version > 1) MOLDAU_CHECK(read_deletions_and_defects(*root, backup));
    MOLDAU_CHECK(read_backup_groups(*root, backup));
    MOLDAU_CHECK(read_backup_schemas(*root, backup));
    MOLDAU_CHECK(read_circumstances(*root, backup));
    return backup;
}

}  // namespace moldau::backup
