#include "check.h"

#include <algorithm>

#include <moldau/client/admin/acls.h>
#include <moldau/client/offsets.h>
#include <moldau/metadata/topic_name.h>
#include <moldau/protocol/messages/metadata.h>

#include "source_offsets.h"
#include "sync/preview.h"

namespace moldau::mirror {

using client::FailureKind;
using runtime::Task;

namespace {

constexpr std::int16_t first_metadata_with_rights = 8;

Result<metadata::MirrorSettings> settings_to_check(const metadata::Image& image,
                                                   const protocol::DescribeMirrorsRequest& request) {
    MOLDAU_CHECK(metadata::check_mirror_name(request.mirror));
    metadata::MirrorSettings settings = metadata::mirrors_of(image)[request.mirror.str()];
    for (const auto& setting : request.settings) MOLDAU_CHECK(settings.set(setting.name, setting.value));
    return settings;
}

/// The source hides the topics that a user may not describe.
Task<Outcome<>> check_right_to_read(client::Session& source, const std::vector<std::string>& topics) {
    protocol::MetadataRequest request;
    request.allow_auto_topic_creation = false;
    request.include_topic_authorized_operations = true;
    for (const std::string& name : topics) request.topics->emplace_back().name = protocol::Text::borrow(name);
    MOLDAU_CO_TRY(answer, co_await source.call(request, {.min_version = first_metadata_with_rights}));
    constexpr std::uint32_t read_bit = 1U << static_cast<unsigned>(metadata::AclOperation::read);
    for (const auto& topic : answer->topics) {
        const bool is_known = topic.name && topic.topic_authorized_operations != INT32_MIN;
        if (is_known && (static_cast<std::uint32_t>(topic.topic_authorized_operations) & read_bit) == 0)
            co_return client::failed(FailureKind::denied,
                                     fmt::format("the mirror's user lacks Read on topic '{}'", *topic.name));
    }
    co_return Outcome<>();
}

std::string note_about(const metadata::Image& image, const std::string& mirror, const std::string& name,
                       const SourceSettings& settings, bool is_attachable) {
    const metadata::MirrorTopic own = metadata::mirror_topic_of(image, name);
    if (is_copy(mirror_topic_in(settings).state)) return "skipped: it is a copy at the source";
    if (own.mirror == mirror && own.state != metadata::MirrorState::none) return std::string(name_of(own.state));
    if (is_attachable) return "this cluster has it too; see 'moldau mirror attach'";
    if (name == metadata::registry_topic && image.find_topic(std::string_view(name)))
        return "its schemas are added to this cluster's";
    if (image.find_topic(std::string_view(name))) return "skipped: this cluster has a topic of that name";
    const auto tiering = settings.find("remote.storage.enable");
    if (tiering != settings.end() && tiering->second.value == "true") return "tiered: its whole history is copied";
    return {};
}

/// Attaching any other topic would only make it read-only.
bool is_attachable(const metadata::Image& image, const std::string& name, const TopicId& source_id,
                   const SourceSettings& settings) {
    const metadata::TopicPtr own = image.find_topic(std::string_view(name));
    const metadata::MirrorTopic theirs = mirror_topic_in(settings);
    return own && !is_copy(theirs.state) &&
           (theirs.source_id == own->id || metadata::mirror_topic_of(image, name).source_id == source_id);
}

}  // namespace

Task<Outcome<>> check_source(Sessions& sessions, std::shared_ptr<const metadata::Image> image,
                             const protocol::DescribeMirrorsRequest& request,
                             protocol::DescribeMirrorsResponse& response, const PreviewSite* previewed) {
    const Result<metadata::MirrorSettings> settings = settings_to_check(*image, request);
    const Result<Selection> selection = settings ? Selection::compile(*settings) : std::unexpected(settings.error());
    if (!selection) co_return client::failed(FailureKind::invalid, selection.error().message);
    const std::string mirror = request.mirror.str();
    MOLDAU_CO_TRY(source, co_await sessions.open_source(mirror, *settings));
    MOLDAU_CO_CHECK(co_await refresh_source(*source, settings->source_cluster_id, std::nullopt));
    // Containers often share the id of their cluster, but not those of their topics.
    for (const auto& [name, topic] : source->cluster().topics)
        if (const metadata::TopicPtr own = image->find_topic(std::string_view(name)); own && own->id == topic.id)
            co_return client::failed(FailureKind::invalid, "the address leads to this cluster itself");
    std::vector<std::string> topics;
    for (const auto& [name, topic] : source->cluster().topics)
        if (topic.error == protocol::ErrorCode::none && selection->has_topic(name)) topics.push_back(name);
    if (!topics.empty()) MOLDAU_CO_CHECK(co_await check_right_to_read(*source, topics));
    MOLDAU_CO_TRY(topic_settings, co_await ask_settings(*source, topics));
    // This also reaches every broker at its advertised address.
    client::GroupClient groups(*source, [](const std::string&) {});
    groups.set_patience({});
    MOLDAU_CO_TRY(listed, co_await groups.list({}, {}));
    MOLDAU_CO_TRY(ends, co_await ask_log_ends(*source, topics));

    response.source_cluster_id = source->cluster().id;
    std::erase_if(listed, [&](const auto& group) { return !selection->has_group(group.id); });
    response.source_groups = static_cast<std::int32_t>(listed.size());
    std::map<std::string, SourceSettings> attached;
    for (const std::string& name : topics) {
        const Outcome<SourceSettings>& of_topic = topic_settings.at(name);
        if (!of_topic)
            co_return client::failed(of_topic.error().code,
                                     fmt::format("topic '{}': {}", name, of_topic.error().message));
        const bool is_related = is_attachable(*image, name, source->topic(name)->id, *of_topic);
        response.source_topics.push_back(
            {name, ends[name], note_about(*image, mirror, name, *of_topic, is_related), is_related});
        if (is_related && !is_copy(metadata::mirror_topic_of(*image, name).state)) attached[name] = *of_topic;
    }
    if (previewed != nullptr)
        MOLDAU_CO_CHECK(co_await list_changes(*source, *previewed, *image, *selection, attached, listed, response));
    if (selection->principals.empty()) co_return Outcome<>();
    const auto acls = co_await client::fetch_acls(*source, std::vector<metadata::AclFilter>(1));
    if (!acls && acls.error().code == FailureKind::denied)
        co_return client::failed(FailureKind::denied, "the mirror's user lacks Describe on the cluster, to read ACLs");
    MOLDAU_CO_CHECK(acls);
    co_return Outcome<>();
}

Task<Outcome<>> list_source_ends(Sessions& sessions, std::shared_ptr<const metadata::Image> image, std::string mirror,
                                 protocol::DescribeMirrorsResponse& response) {
    const auto mirrors = metadata::mirrors_of(*image);
    if (!mirrors.contains(mirror)) co_return client::failed(FailureKind::not_found, "this broker knows no such mirror");
    std::map<std::string, metadata::MirrorTopic> copies = metadata::mirror_topics_of(*image);
    std::erase_if(copies,
                  [&](const auto& each) { return each.second.mirror != mirror || !is_copy(each.second.state); });
    std::vector<std::string> topics;
    for (const auto& [name, copy] : copies) topics.push_back(name);
    MOLDAU_CO_TRY(source, co_await sessions.open_source(mirror, mirrors.at(mirror)));
    MOLDAU_CO_CHECK(co_await refresh_source(*source, mirrors.at(mirror).source_cluster_id, topics));
    std::erase_if(topics, [&](const std::string& name) {
        return !obstacle_at_source(source->topic(name), copies.at(name)).empty();
    });
    // A replaced leader still names the end of its epoch. Only ListOffsets makes it confirm that it leads (ADR 0017).
    std::map<TopicPartition, Timestamp> queries;
    for (const std::string& name : topics)
        for (const auto& [index, partition] : source->topic(name)->partitions)
            queries[{name, index}] = client::latest_offset;
    MOLDAU_CO_TRY(confirmations, co_await ask_leaders_for_offsets(*source, std::move(queries)));
    MOLDAU_CO_TRY(ends, co_await ask_log_ends(*source, std::move(topics)));
    for (const auto& [name, confirmation] : confirmations) {
        std::vector<Offset>& of_topic = ends[name.topic];
        if (confirmation.error != protocol::ErrorCode::none && std::cmp_less(name.partition, of_topic.size()) &&
            name.partition >= 0)
            of_topic[static_cast<std::size_t>(name.partition)] = no_offset;
    }
    for (auto& [name, offsets] : ends) response.source_topics.push_back({name, std::move(offsets), {}, false});
    co_return Outcome<>();
}

}  // namespace moldau::mirror
