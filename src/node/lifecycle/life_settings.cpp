// What the settings of the node and of its topics mean for its parts.

#include <algorithm>
#include <chrono>

#include <moldau/base/log.h>
#include <moldau/config/supported.h>
#include <moldau/metadata/mirrors.h>
#include <moldau/metadata/tables.h>
#include <moldau/metadata/tiered_topics.h>
#include <moldau/metadata/topic_name.h>

#include "coordinators/group_options.h"
#include "life.h"

namespace moldau::node {
namespace {

/// Apache Kafka also takes 0 and less, and sends without pause.
constexpr runtime::Duration shortest_heartbeat_interval = std::chrono::milliseconds(10);

void set_tiering(const metadata::TopicConfig& config, storage::LogConfig& log) {
    using enum storage::Tiering;
    constexpr std::int64_t as_retention = -2;
    constexpr std::int64_t as_local_retention = -1;
    if (config.is_tiered) {
        log.tiering = config.is_copy_disabled ? frozen : copying;
        log.cleanup_compact = false;
    } else {
        log.tiering = config.deletes_copies_on_disable ? ended : none;
    }
    log.local_retention_ms =
        config.local_retention_ms == as_retention ? config.retention_ms : config.local_retention_ms;
    log.local_retention_bytes =
        config.local_retention_bytes == as_retention ? config.retention_bytes : config.local_retention_bytes;
    log.copy_lag_ms = config.copy_lag_ms == as_local_retention ? log.local_retention_ms : config.copy_lag_ms;
    log.copy_lag_bytes =
        config.copy_lag_bytes == as_local_retention ? log.local_retention_bytes : config.copy_lag_bytes;
}

}  // namespace

runtime::Duration Node::Life::heartbeat_interval() const {
    return std::max(shortest_heartbeat_interval, runtime::duration_of_ms(broker_config().heartbeat_interval_ms));
}

runtime::Duration Node::Life::checkpoint_interval() const {
    constexpr std::int64_t shortest_ms = 100;
    return runtime::duration_of_ms(std::max(shortest_ms, broker_config().high_watermark_checkpoint_interval_ms));
}

UpkeepTimes Node::Life::upkeep_times() const {
    const metadata::BrokerConfig config = broker_config();
    return {.checkpoint_interval = checkpoint_interval(),
            .retention_interval = runtime::duration_of_ms(config.retention_check_interval_ms),
            .retention_delay = runtime::duration_of_ms(config.initial_task_delay_ms)};
}

ReplicationSettings Node::Life::replication_settings() const {
    const metadata::BrokerConfig config = broker_config();
    const std::int64_t max_idle_wait_ms = options_.file.contains("replica.fetch.wait.max.ms")
                                              ? config.replica_fetch_wait_max_ms
                                              : config.replica_lag_time_max_ms / 4;
    const metadata::Image no_image;
    const metadata::ConfigView settings(no_image, options_.id, options_.file);
    FetchAhead ahead = FetchAhead::on_slow_disk;
    if (const auto mode = settings.broker_value("moldau.replica.fetch.ahead"); mode != "auto")
        ahead = mode == "always" ? FetchAhead::always : FetchAhead::never;
    return {.listener = options_.inter_broker_listener,
            .fetcher = {.max_partition_bytes = config.replica_fetch_max_bytes,
                        .max_response_bytes = config.replica_fetch_response_max_bytes,
                        .max_wait = runtime::duration_of_ms(config.replica_fetch_wait_max_ms),
                        .max_idle_wait = runtime::duration_of_ms(max_idle_wait_ms),
                        .failure_backoff = runtime::duration_of_ms(config.replica_fetch_backoff_ms),
                        .ahead = ahead,
                        .has_remote_storage = metadata::has_remote_storage(options_.file),
                        .nodes = control_.remote_nodes()},
            .away_since = control_.newest_record_at()};
}

CleanerSettings Node::Life::cleaner_settings() const {
    const metadata::BrokerConfig config = broker_config();
    const auto threads = std::clamp<std::size_t>(config.cleaner_threads, 1, LogCleaner::max_threads);
    return {.enabled = config.cleaner_enabled,
            .backoff = runtime::duration_of_ms(config.cleaner_backoff_ms),
            .threads = threads,
            .map_bytes = static_cast<std::size_t>(std::max<std::int64_t>(config.cleaner_map_bytes, 0)) / threads,
            .map_load = config.cleaner_map_load,
            .bytes_per_second = config.cleaner_max_bytes_per_second / static_cast<double>(threads)};
}

void Node::Life::set_throttle_rates(const metadata::Image& image) {
    const metadata::BrokerConfig config = metadata::ConfigView(image, options_.id, options_.file).broker();
    throttles_->as_leader.set_rate(config.leader_throttled_rate);
    throttles_->as_follower.set_rate(config.follower_throttled_rate);
}

void Node::Life::apply_settings(const metadata::Delta& delta, const metadata::Image& image) {
    if (delta.configs.empty()) return;
    set_throttle_rates(image);
    for (const std::string& warning : setting_warnings_.update(image, delta.configs)) log::warn("{}", warning);
}

metadata::BrokerConfig Node::Life::broker_config() const {
    return metadata::ConfigView(*views_[shard_.index()].image, options_.id, options_.file).broker();
}

coordinator::GroupOptions Node::Life::group_options() const {
    const metadata::BrokerConfig config = broker_config();
    return {.max_size = config.group_max_size,
            .initial_rebalance_delay_ms = config.group_initial_rebalance_delay_ms,
            .min_session_timeout_ms = config.group_min_session_timeout_ms,
            .max_session_timeout_ms = config.group_max_session_timeout_ms,
            .max_offset_metadata_bytes = config.offset_metadata_max_bytes,
            .offsets_retention_ms =
                std::chrono::milliseconds(std::chrono::minutes(config.offsets_retention_minutes)).count(),
            .retention_check_interval_ms = config.offsets_retention_check_interval_ms,
            .commit_timeout_ms = config.offsets_commit_timeout_ms,
            .share = share_group_options({*views_[shard_.index()].image, options_.id, options_.file}),
            .consumer = consumer_group_options({*views_[shard_.index()].image, options_.id, options_.file}),
            .streams = streams_group_options({*views_[shard_.index()].image, options_.id, options_.file})};
}

coordinator::TransactionOptions Node::Life::transaction_options() const {
    const metadata::BrokerConfig config = broker_config();
    return {.max_timeout_ms = config.transaction_max_timeout_ms,
            .timeout_check_interval_ms = config.transaction_timeout_check_interval_ms,
            .id_expiration_ms = config.transactional_id_expiration_ms,
            .expiry_check_interval_ms = config.transactional_id_check_interval_ms};
}

TopicSettings Node::Life::topic_settings(const metadata::Image& image, std::string_view topic) const {
    const metadata::ConfigView view(image, options_.id, options_.file);
    const metadata::TopicConfig config = view.topic(topic);
    TopicSettings settings;
    protocol::ValidatorConfig& validator = settings.partition.validator;
    validator.max_message_bytes = static_cast<std::size_t>(config.max_message_bytes);
    validator.max_decompressed_message_bytes = static_cast<std::size_t>(config.max_decompressed_message_bytes);
    validator.timestamp_type = config.timestamp_type == metadata::TimestampType::log_append_time
                                   ? protocol::TimestampType::log_append_time
                                   : protocol::TimestampType::create_time;
    validator.timestamp_before_max_ms = config.timestamp_before_max_ms;
    validator.timestamp_after_max_ms = config.timestamp_after_max_ms;
    validator.compacted = config.cleanup_compact;
    if (config.compression_type != "producer") {
        validator.compression = config.compression_type == "uncompressed"
                                    ? protocol::Codec::none
                                    : protocol::codec_named(config.compression_type);
        if (validator.compression == protocol::Codec::gzip) validator.compression_level = config.gzip_level;
        if (validator.compression == protocol::Codec::lz4) validator.compression_level = config.lz4_level;
        if (validator.compression == protocol::Codec::zstd) validator.compression_level = config.zstd_level;
    }
    settings.partition.min_insync_replicas = config.min_insync_replicas;
    settings.partition.throttled_as_leader =
        replication::throttled_partitions(config.leader_throttled_replicas, options_.id);
    settings.partition.throttled_as_follower =
        replication::throttled_partitions(config.follower_throttled_replicas, options_.id);
    settings.partition.flush_before_commit =
        config.durability == metadata::Durability::disk || metadata::is_broker_state(topic);
    storage::LogConfig& log = settings.log;
    log.segment_bytes = config.segment_bytes;
    // So that what is appended is closed in time to be compacted.
    log.segment_ms =
        config.cleanup_compact ? std::min(config.segment_ms, config.max_compaction_lag_ms) : config.segment_ms;
    log.segment_jitter_ms = config.segment_jitter_ms;
    log.segment_index_bytes = config.segment_index_bytes;
    log.index_interval_bytes = config.index_interval_bytes;
    log.retention_ms = config.retention_ms;
    log.retention_bytes = config.retention_bytes;
    log.file_delete_delay_ms = config.file_delete_delay_ms;
    log.cleanup_delete = config.cleanup_delete;
    log.cleanup_compact = config.cleanup_compact;
    log.min_cleanable_dirty_ratio = config.min_cleanable_dirty_ratio;
    log.min_compaction_lag_ms = config.min_compaction_lag_ms;
    log.max_compaction_lag_ms = config.max_compaction_lag_ms;
    log.delete_retention_ms = config.delete_retention_ms;
    log.has_table = config.has_table;
    set_tiering(config, log);
    log.has_remote_storage = metadata::has_remote_storage(options_.file);
    const metadata::MirrorTopic mirror = metadata::mirror_topic_of(image, topic);
    settings.partition.access = replication::access_of(mirror.state);
    settings.partition.mirror = mirror.mirror;
    settings.partition.awaits_deletion = !metadata::closure_of(image, std::string(topic)).empty();
    log.foreign_end = mirror.foreign_end();
    const metadata::BrokerConfig broker = view.broker();
    log.producer_id_expiration_ms = broker.producer_id_expiration_ms;
    settings.partition.verifies_transactions = broker.transaction_verification_enabled;
    return settings;
}

}  // namespace moldau::node
