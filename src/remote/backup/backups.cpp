#include "backup/backups.h"

#include <algorithm>

#include <moldau/base/log.h>
#include <moldau/client/admin/configs.h>
#include <moldau/config/effective_settings.h>
#include <moldau/metadata/mirrors.h>
#include <moldau/metadata/tiered_topics.h>
#include <moldau/metadata/topic_name.h>
#include <moldau/runtime/endpoint_text.h>

namespace moldau::remote {

using runtime::Task;

namespace {

constexpr runtime::Duration cluster_timeout = std::chrono::seconds(10);
/// After a failure, and after a change of the topics.
constexpr runtime::Duration shortest_backup_interval = std::chrono::seconds(5);
constexpr runtime::Duration longest_time_for_packs = std::chrono::seconds(30);
/// An outage that lasts must not multiply the requests to the store.
constexpr int max_early_retries = 3;
/// An idle cluster writes a backup this often, so that the age of the newest one shows whether backups still work.
constexpr int intervals_per_renewal = 10;
constexpr runtime::Duration shortest_renewal = std::chrono::minutes(10);
/// Between the rounds while backups are turned off.
constexpr runtime::Duration watch_interval = std::chrono::minutes(1);

runtime::Duration time_for_packs(runtime::Duration interval) {
    return std::min(interval / 2, longest_time_for_packs);
}

bool holds_records(const metadata::ConfigView& config, const std::string& topic) {
    return metadata::parse_boolean(config.topic_value(topic, "moldau.remote.backup.records").value_or("false"));
}

std::map<std::string, std::string> topic_defaults_in(const metadata::ConfigView& config) {
    std::map<std::string, std::string> defaults;
    for (const std::string_view key : metadata::effective_topic_keys)
        if (const auto value = config.topic_value(metadata::ConfigMap(), key)) defaults.emplace(key, *value);
    return defaults;
}

client::ConfigEntity catalogue_entity() {
    return {client::ConfigEntity::Kind::topic, std::string(metadata::remote_metadata_topic)};
}

client::ConfigEntity cluster_entity() {
    return {client::ConfigEntity::Kind::broker, ""};
}

/// Returns false while a broker without a store, or one of Apache Kafka, leads a partition of the catalogue.
bool can_pack_catalogue(const metadata::Image& image) {
    const metadata::TopicPtr topic = image.find_topic(metadata::remote_metadata_topic);
    return topic && std::ranges::all_of(topic->partitions, [&image](const auto& each) {
               const metadata::BrokerRegistration* leader = image.brokers.find(each.second.leader);
               return leader == nullptr || announces(leader->features, metadata::tiering_feature);
           });
}

std::string address_of(const metadata::BrokerRegistration& broker) {
    return broker.endpoints.empty() ? ""
                                    : to_text(runtime::Endpoint{broker.endpoints[0].host, broker.endpoints[0].port});
}

}  // namespace

bool backs_up_records(const node::Node& node, const metadata::Image& image) {
    const metadata::ConfigView config = node.config(image);
    const auto is_backed_up = [&config](const std::string& name) {
        return !metadata::is_broker_state(name) && name != metadata::registry_topic && holds_records(config, name);
    };
    // No topic has the empty name, so it stands for those without the setting.
    if (holds_records(config, ""))
        return std::ranges::any_of(image.topics_by_name, [&](const auto& each) { return is_backed_up(each.first); });
    return std::ranges::any_of(image.configs, [&](const auto& each) {
        return each.first.type == metadata::ResourceType::topic &&
               each.second.contains("moldau.remote.backup.records") && is_backed_up(each.first.name);
    });
}

bool has_state_to_back_up(const metadata::Image& image) {
    return !image.topics_by_name.empty() || !image.acls.empty() || !image.client_quotas.empty();
}

Backups::Backups(runtime::Shard& shard, const node::Node& node, Feed& feed, Bucket& bucket, runtime::Transport& local,
                 runtime::Duration interval)
    : shard_(shard),
      node_(node),
      feed_(feed),
      bucket_(bucket),
      writes_backups_(interval > runtime::Duration()),
      interval_(writes_backups_ ? interval : watch_interval),
      client_(shard, node.options(), local, std::string(metadata::backup_client_id), cluster_timeout) {
    scheduler_.spawn(run());
}

void Backups::on_topics_changed() {
    has_changes_ = true;
    scheduler_.wake();
}

bool Backups::owes_backups() const {
    const metadata::Image& image = *node_.view(shard_).image;
    if (!background::has_duty(image, node_.options().id, metadata::tiering_feature)) return false;
    return writes_backups_ ? has_state_to_back_up(image) : backs_up_records(node_, image);
}

std::string Backups::obstacle() const {
    return !writes_backups_ && owes_backups() ? "moldau.remote.backup.interval.ms is 0 there" : "";
}

runtime::Duration Backups::failing_for() const {
    if (!obstacle().empty()) return shard_.now() - started_at_;
    return shard_.now() - std::min({shard_.now(), overdue_at_, failing_since_.value_or(runtime::never)});
}

std::string Backups::problem() const {
    if (std::string text = obstacle(); !text.empty()) return text;
    if (failing_for() < std::chrono::milliseconds(1)) return report_.omission;
    return report_.problem.empty() ? "the store or a broker does not respond" : report_.problem;
}

std::optional<TopicId> Backups::find_owner() const {
    const metadata::Image& image = *node_.view(shard_).image;
    const metadata::TopicPtr topic = image.find_topic(metadata::remote_metadata_topic);
    if (!topic || !background::has_duty(image, node_.options().id, metadata::tiering_feature)) return std::nullopt;
    return backup::owner_of(topic->id, metadata::backup_generation(image));
}

Task<void> Backups::run() {
    bool has_lacked_topic = false;
    for (int failures = 0; !scheduler_.is_stopped();) {
        has_changes_ = false;
        const runtime::TimePoint began = shard_.now();
        const std::optional<TopicId> owner = find_owner();
        if (writer_ && writer_->owner() != owner) writer_.reset();
        if (writes_backups_) overdue_at_ = began + time_for_packs(interval_) + shortest_backup_interval;
        backup::RoundReport report;
        if (owner) report = co_await run_round(*owner);
        if (scheduler_.is_stopped()) break;
        // The topic is created within moments, so only a second round without it is a failure.
        if (std::exchange(has_lacked_topic, !owner && owes_backups()) && has_lacked_topic)
            report.problem =
                fmt::format("the topic {} cannot be created; see the broker's log", metadata::remote_metadata_topic);
        take_report(std::move(report));
        overdue_at_ = runtime::never;
        if (report_.has_more) continue;
        failures = report_.problem.empty() ? 0 : std::min(failures + 1, max_early_retries + 1);
        const bool is_early = !owner || (failures > 0 && failures <= max_early_retries);
        const runtime::TimePoint soon = shard_.now() + std::min(interval_, shortest_backup_interval);
        const runtime::TimePoint regular =
            std::max(runtime::after(began, interval_), runtime::after(shard_.now(), interval_ / 10));
        const runtime::TimePoint earliest = std::min(soon, regular);
        const auto next_round = [&] { return has_changes_ || is_early ? earliest : regular; };
        while (co_await scheduler_.wait(next_round())) {
        }
    }
}

void Backups::take_report(backup::RoundReport report) {
    bucket_.traffic().uploaded_bytes += report.uploaded_bytes;
    if (report.has_store_failed) ++bucket_.traffic().failures.at(std::to_underlying(Operation::backup));
    if (report.problem.empty()) {
        if (failing_since_ && writer_ && writes_backups_) log::info("the backup to remote storage is complete again");
        failing_since_.reset();
    } else if (!failing_since_ || (report.is_locked_out && !report_.is_locked_out)) {
        if (!failing_since_)
            failing_since_ = std::min(shard_.now() - runtime::duration_of_ms(report.overdue_ms), overdue_at_);
        log::warn("the backup to remote storage waits: {}", report.problem);
    }
    if (report.left_out_count > 0 && report_.left_out_count == 0)
        log::warn("the backup has reached its limit of {} MiB, so it is incomplete: {}", backup::max_backup_bytes >> 20,
                  report.omission);
    report_ = std::move(report);
}

// The setting lets all brokers stop copying and removing segments, also after a restart.
Task<backup::RoundReport> Backups::run_round(TopicId owner) {
    const auto image = node_.view(shard_).image;
    const std::string* lockout = metadata::find_lockout(*image);
    backup::RoundReport report;
    if (lockout == nullptr) {
        if (!writer_) {
            const RemoteOptions& options = bucket_.options();
            writer_.emplace(client_.session, backup::Store{&options.store, options.key_prefix}, options.requests, owner,
                            node_.cluster_id());
            if (writes_backups_) log::info("this broker writes the backups of the cluster, as {}", owner);
        }
        if (writes_backups_)
            report = co_await writer_->run_round(round_options(owner));
        else if (metadata::has_written_backups(*image, owner))
            report.is_locked_out = co_await writer_->watch(round_options(owner));
        if (report.has_stored) co_await record_owner(owner);
        if (!report.is_locked_out) co_return report;
        // After a failure the next round tries again.
        const client::KeyValues mark{{std::string(metadata::clone_key), "true"},
                                     {std::string(metadata::next_generation_key), draw_generation()}};
        static_cast<void>(co_await client::change_configs(client_.session, cluster_entity(), mark, {}, false));
    }
    writer_.reset();
    const std::string* next = image->find_config({metadata::ResourceType::broker, ""}, metadata::next_generation_key);
    if (lockout != nullptr && !metadata::parse_boolean(*lockout)) {
        const std::string number = next != nullptr ? *next : draw_generation();
        const client::Outcome<> begun = co_await begin_generation(number);
        if (!begun) report.problem = "the new generation cannot begin: " + begun.error().message;
        co_return report;
    }
    if (next != nullptr) {
        const TopicId catalogue = image->find_topic(metadata::remote_metadata_topic)->id;
        const TopicId next_owner = backup::owner_of(catalogue, metadata::parse_integer(*next));
        static_cast<void>(co_await bucket_.announce_generation(shard_, next_owner));  // each round tries again
    }
    co_return backup::RoundReport{
        .problem =
            "another copy of this cluster's disks has written a later backup, so this cluster is locked out of the "
            "store, and changes no segment or backup. 'moldau remote new-generation' lets it continue; see 'Copies "
            "of disks' in docs/operating/backup.md",
        .is_locked_out = true};
}

std::string Backups::draw_generation() {
    return fmt::to_string(1 + shard_.random().below(INT64_MAX));
}

// The generation comes first, so that no broker writes under the former owner.
Task<client::Outcome<>> Backups::begin_generation(const std::string& number) {
    const client::KeyValues generation{{std::string(metadata::backup_generation_key), number}};
    MOLDAU_CO_CHECK(co_await client::change_configs(client_.session, catalogue_entity(), generation, {}, false));
    const std::vector mark{std::string(metadata::clone_key), std::string(metadata::next_generation_key)};
    MOLDAU_CO_CHECK(co_await client::change_configs(client_.session, cluster_entity(), {}, mark, false));
    log::info("the cluster continues in a new generation of backups");
    co_return client::Outcome<>();
}

Task<void> Backups::record_owner(TopicId owner) {
    if (metadata::has_written_backups(*node_.view(shard_).image, owner)) co_return;
    const client::KeyValues setting{{std::string(metadata::backup_owner_key), owner.to_string()}};
    // After a failure the next round tries again.
    static_cast<void>(co_await client::change_configs(client_.session, cluster_entity(), setting, {}, false));
}

Task<client::Outcome<bool>> Backups::record_id(std::int64_t id) {
    const client::KeyValues setting{{std::string(metadata::backup_sequence_key), fmt::to_string(id)}};
    client::Outcome<> done = co_await client::change_configs(client_.session, catalogue_entity(), setting, {}, false);
    if (done || done.error().message.contains("Unknown topic config")) co_return done.has_value();
    done.error().message = "the backup's id cannot be recorded: " + done.error().message;
    co_return std::unexpected(done.error());
}

backup::WriterStamp Backups::own_stamp() const {
    const metadata::Image& image = *node_.view(shard_).image;
    const metadata::BrokerRegistration* broker = image.brokers.find(node_.options().id);
    MOLDAU_ASSERT(broker != nullptr);
    return {broker->id, broker->incarnation_id, image.provenance.last_offset, address_of(*broker)};
}

backup::RoundOptions Backups::round_options(TopicId owner) {
    const std::int64_t delay_ms = metadata::parse_integer(
        node_.config(*node_.view(shard_).image).broker_value("moldau.remote.delete.delay.ms").value_or(""));
    const auto list_topics = [this] {
        std::set<std::string> names;
        for (const auto& [name, topic] : node_.view(shard_).image->topics_by_name) names.insert(name);
        return names;
    };
    return {.list_topics = list_topics,
            .rule_of = [this](const std::string& topic) { return rule_of(topic); },
            .deleted_segments = [this] { return deleted_segments(); },
            .is_still_writer = [this, owner] { return !scheduler_.is_stopped() && find_owner() == owner; },
            .delete_delay_ms = delay_ms,
            .time_for_packs = time_for_packs(interval_),
            .read_clock = [this] { return feed_.read_clock(); },
            .own_stamp = [this] { return own_stamp(); },
            .read_id = [this] { return metadata::backup_sequence(*node_.view(shard_).image); },
            .record_id = [this](std::int64_t id) { return record_id(id); },
            .lists_segments = can_pack_catalogue(*node_.view(shard_).image),
            .expects_backups = metadata::has_written_backups(*node_.view(shard_).image, owner),
            .renewal_ms = std::max(interval_ * intervals_per_renewal, shortest_renewal) / std::chrono::milliseconds(1),
            .topic_defaults = topic_defaults_in(node_.config(*node_.view(shard_).image))};
}

backup::TopicRule Backups::rule_of(const std::string& topic) const {
    const metadata::Image& image = *node_.view(shard_).image;
    const metadata::ConfigView config = node_.config(image);
    const metadata::TopicPtr found = image.find_topic(topic);
    return {
        .may_have_segments =
            metadata::is_tiered(image, topic) || (found && feed_.recorded_topics().contains(found->id)),
        .holds_records = holds_records(config, topic),
        .is_being_restored = metadata::mirror_topic_of(image, topic).state == metadata::MirrorState::adopting,
        .delete_retention_ms = metadata::parse_integer(config.topic_value(topic, "delete.retention.ms").value_or("0")),
        .origin = config.topic_value(topic, backup::origin_key).value_or(""),
        .source_id = metadata::mirror_topic_of(image, topic).source_id.value_or(TopicId())};
}

std::optional<backup::DeletedSegmentsByTopic> Backups::deleted_segments() const {
    if (!feed_.is_loaded()) return std::nullopt;
    backup::DeletedSegmentsByTopic segments;
    for (const tiering::Deletions* part : feed_.deletions(false))
        for (const auto& [id, each] : part->topics())
            segments.try_emplace(id, each.topic)
                .first->second.times.insert(each.deleted_at.begin(), each.deleted_at.end());
    const metadata::Image& image = *node_.view(shard_).image;
    const auto note_start = [&segments](const tiering::SegmentName& name) {
        Offset& start = segments[name.topic_id].starts.try_emplace(name.partition.value(), name.start).first->second;
        start = std::min(start, name.start);
    };
    for (const tiering::Deletions* part : feed_.deletions(false))
        for (const tiering::SegmentPtr& segment : part->segments())
            if (segment->was_finished) note_start(segment->name);
    for (const TopicId id : feed_.recorded_topics())
        if (!image.find_topic(id))
            for (const tiering::SegmentPtr& segment : feed_.segments_of(id, false)) note_start(segment->name);
    return segments;
}

Task<void> Backups::close() {
    scheduler_.stop();
    client_.session.close();
    if (writer_) writer_->close();
    co_await scheduler_.join();
}

}  // namespace moldau::remote
