// How partitions come to this node: those that the metadata names and that are not open yet.

#include <algorithm>
#include <chrono>
#include <map>
#include <optional>
#include <utility>

#include <moldau/base/assert.h>
#include <moldau/base/log.h>
#include <moldau/storage/new_partitions.h>
#include <moldau/storage/partition_metadata.h>

#include "at_once.h"
#include "partition_manager.h"

namespace moldau::node {
namespace {

using replication::Partition;
using runtime::Task;

/// Batches that are opened at once. A recovery takes a thread of the disk for as long as it reads: cold reads and
/// checkpoints need the others.
constexpr std::size_t opened_at_once = 4;
/// Logs that are opened in one turn of a thread, where there are many: to wake one costs as much as to open a log.
constexpr std::size_t most_in_a_batch = 16;
/// At least so many for each thread, where there are enough: some logs take far longer than others.
constexpr std::size_t batches_a_thread = 8;
/// After which a partition is tried again that found no room, or whose files could not be read.
constexpr runtime::Duration space_interval = std::chrono::seconds(1);
constexpr runtime::Duration retry_interval = std::chrono::seconds(30);
constexpr runtime::Duration telling_interval = std::chrono::seconds(5);
/// A restart does not copy a topic again, however short its delete.retention.ms is.
constexpr std::chrono::milliseconds shortest_absence = std::chrono::hours(1);

}  // namespace

/// Tells how far it is where it takes long: a recovery reads all that was written since the last checkpoint.
class PartitionManager::Progress {
 public:
    Progress(runtime::Shard& shard, std::size_t wanted) : shard_(shard), wanted_(wanted), told_(shard.now()) {}

    void add(std::size_t count) {
        tried_ += count;
        if (shard_.now() - told_ < telling_interval) return;
        told_ = shard_.now();
        log::info("opening partitions: {} of {} done", tried_, wanted_);
    }

 private:
    runtime::Shard& shard_;
    std::size_t wanted_;
    std::size_t tried_ = 0;
    runtime::TimePoint told_;
};

struct PartitionManager::Opening {
    Wanted wanted;
    const TopicSettings& settings;
    std::optional<storage::LogOptions> options;
    bool needs_room = false;  ///< something else is, or may be, in its place
    bool was_aside = false;   ///< the replica was elsewhere meanwhile, nobody knows for how long
    bool sync_failed = false;
    Offset high_watermark{0};
    Result<std::unique_ptr<storage::Log>> log = fail(Errc::invalid, "a directory of another topic is in its place");
};

Task<void> PartitionManager::open_all(std::vector<Wanted> wanted, const metadata::Image& image) {
    SettingsByTopic settings;
    for (const Wanted& each : wanted) {
        if (settings.contains(each.topic)) continue;
        if (shard_.charge(resolving_settings)) co_await runtime::next_slice(shard_);
        settings.emplace(each.topic, settings_(image, each.topic));
    }
    if (kept_journal_.is_replay_due(directory_.has_room(false, 0)) && !directory_.is_offline()) {
        const Result<> replayed =
            co_await runtime::run_blocking(world_.disk, shard_, [this] { return kept_journal_.replay(); });
        if (!replayed && !is_shortage(replayed.error())) directory_.set_offline(replayed.error());
    }
    if (wanted.empty()) co_return;
    Progress progress(shard_, wanted.size());
    co_await create_directories(wanted, image);
    const std::size_t size =
        std::clamp(wanted.size() / (opened_at_once * batches_a_thread), std::size_t{1}, most_in_a_batch);
    std::vector<std::vector<Wanted>> batches;
    for (Wanted& each : wanted) {
        if (batches.empty() || batches.back().size() == size) batches.emplace_back();
        batches.back().push_back(std::move(each));
    }
    co_await at_once(shard_, opened_at_once, std::move(batches), [this, &image, &settings, &progress](auto next) {
        return open_batch(std::move(next), image, settings, progress);
    });
    // The error may be that of one file or of the whole device. An idle directory has no other write that would tell,
    // and would get further replicas.
    const auto is_unreadable = [](const auto& each) { return each.second.why == Errc::io; };
    if (directory_.is_offline() || std::ranges::none_of(offline_, is_unreadable)) co_return;
    static_cast<void>(co_await runtime::run_blocking(world_.disk, shard_, [this] { return directory_.try_writing(); }));
}

Task<void> PartitionManager::create_directories(std::vector<Wanted>& wanted, const metadata::Image& image) {
    std::vector<storage::NewPartition> partitions;
    std::vector<Wanted*> owners;
    const bool has_journal = tools_.front()->flusher.has_journal();
    for (Wanted& each : wanted) {
        if (shard_.charge(following_metadata)) co_await runtime::next_slice(shard_);
        const storage::TopicPartition name{each.topic, each.index};
        storage::LogOptions options = directory_.options_for(name, {}, Timestamp(0));
        const bool had_records =
            std::max({options.recovery_point, options.high_watermark, options.log_start}) > Offset(0);
        if (had_records || leaving_.contains(name) || aside_.contains({each.topic_id, each.index}) ||
            !check_tiering(image, each.topic))
            continue;
        const auto token = has_journal ? storage::JournalToken{shard_.random().next()} : storage::JournalToken::none;
        partitions.push_back({std::move(options.directory), each.topic_id, token});
        owners.push_back(&each);
    }
    if (partitions.size() < 2 || directory_.is_offline()) co_return;
    const Result<> prepared = co_await runtime::run_blocking(world_.disk, shard_, [this, &partitions] {
        return storage::prepare_partitions(world_.disk, directory_.path(), partitions);
    });
    if (!prepared && !is_shortage(prepared.error())) directory_.set_offline(prepared.error());
    for (std::size_t i = 0; i < partitions.size(); ++i)
        if (partitions[i].is_prepared) owners[i]->prepared_token = partitions[i].token;
}

Task<void> PartitionManager::open_batch(std::vector<Wanted> wanted, const metadata::Image& image,
                                        const SettingsByTopic& settings, Progress& progress) {
    std::vector<Opening> openings;
    openings.reserve(wanted.size());
    for (Wanted& each : wanted) {
        const storage::TopicPartition name{each.topic, each.index};
        while (leaving_.contains(name)) co_await changed_.wait();
        const TopicSettings& its = settings.at(each.topic);
        const bool is_aside = aside_.contains({each.topic_id, each.index});
        auto options = options_for(each, its);
        openings.push_back({std::move(each), its, std::move(options), is_aside});
        if (const Result<> supported = check_tiering(image, name.topic); !supported) {
            openings.back().log = std::unexpected(supported.error());
            note_offline(openings.back());
            openings.pop_back();
        }
    }
    co_await runtime::run_blocking(world_.disk, shard_, [this, &openings] {
        for (Opening& each : openings)
            if (!each.needs_room) open_log(each);
    });
    for (Opening& each : openings) {
        if (each.needs_room) co_await open_beside(each, image);
        const bool is_useless = each.log ? may_lack_deletions(each) : each.log.error().code == Errc::corrupt;
        if (is_useless && is_dispensable(each.wanted, image)) co_await begin_empty(each);
        if (each.sync_failed) directory_.set_offline(each.log.error());
        each.log ? note_opened(each, image) : note_offline(each);
    }
    co_await make_partitions(std::move(openings));
    progress.add(wanted.size());
}

void PartitionManager::open_log(Opening& opening) const {
    if (opening.options->prepared_token) {
        opening.log = storage::Log::open(*opening.options);
        return;
    }
    const auto id = storage::read_partition_metadata(world_.disk, opening.options->directory);
    opening.needs_room = id && *id && **id != opening.wanted.topic_id;
    if (opening.needs_room) return;
    if (const Result<> restored = kept_journal_.check_restored(opening.options->directory); !restored) {
        opening.log = std::unexpected(restored.error());
        return;
    }
    storage::LogOptions options = *opening.options;
    options.sync_failed = &opening.sync_failed;
    opening.log = id ? storage::Log::open(options) : std::unexpected(id.error());
}

storage::LogOptions PartitionManager::options_for(const Wanted& wanted, const TopicSettings& settings) const {
    storage::LogOptions options =
        directory_.options_for({wanted.topic, wanted.index}, settings.log, shard_.clock().wall_time());
    options.topic_id = wanted.topic_id;
    options.prepared_token = wanted.prepared_token;
    return options;
}

Task<void> PartitionManager::open_beside(Opening& opening, const metadata::Image& image) {
    const Result<bool> place = co_await make_room(opening.wanted, image);
    if (!place) {
        opening.log = std::unexpected(place.error());
        co_return;
    }
    // What was moved is not in the checkpoints any more.
    opening.options.emplace(options_for(opening.wanted, opening.settings));
    opening.was_aside = *place;
    if (*place) {  // nothing is noted of it, not even who wrote it: all that is there counts
        opening.options->clean_shutdown = false;
        opening.options->written_by_kafka = true;
    }
    co_await runtime::run_blocking(world_.disk, shard_, [this, &opening] { open_log(opening); });
}

// A replica in sync must not lose its records: it may lead next. If others are in sync, their leader takes this one out
// of the set in a while. That changes the metadata, and the partition is opened again.
bool PartitionManager::is_dispensable(const Wanted& wanted, const metadata::Image& image) const {
    const metadata::Partition* partition = image.find_partition(wanted.topic_id, wanted.index);
    MOLDAU_ASSERT(partition != nullptr);
    const auto has_this_node = [this](const std::vector<NodeId>& ids) {
        return std::ranges::find(ids, self_) != ids.end();
    };
    const bool is_led_elsewhere = partition->leader != no_node && partition->leader != self_;
    return is_led_elsewhere && !has_this_node(partition->isr) && !has_this_node(partition->elr);
}

bool PartitionManager::may_lack_deletions(const Opening& opening) const {
    const storage::LogConfig& config = opening.settings.log;
    if (!config.cleanup_compact || (*opening.log)->log_end() == Offset(0)) return false;
    if (opening.was_aside) return true;
    const std::int64_t absence_ms = shard_.clock().wall_time().value() - replication_.away_since.value();
    return replication_.away_since != no_timestamp &&
           absence_ms >= std::max<std::int64_t>(config.delete_retention_ms, shortest_absence.count());
}

Task<void> PartitionManager::begin_empty(Opening& opening) {
    const Wanted& wanted = opening.wanted;
    const std::optional<Error> damage = opening.log ? std::nullopt : std::optional(opening.log.error());
    const storage::Departure aside =
        departure({wanted.topic, wanted.index},
                  damage ? storage::PartitionDirectoryKind::stray : storage::PartitionDirectoryKind::removed);
    opening.log = fail(Errc::closed, "another log takes its place");
    if (const Result<> moved = co_await take_away({aside}); !moved) {
        opening.log = std::unexpected(moved.error());
        co_return;
    }
    if (damage) {
        log::error(
            "partition {}-{} is damaged and is copied again from broker {}. The damaged files are kept as {}: {}",
            wanted.topic, wanted.index, wanted.assignment.leader, aside.to, damage->message);
    } else {
        log::info(
            "partition {}-{} is copied again from broker {}: its copy here may lack deletions, since it was away for "
            "too "
            "long",
            wanted.topic, wanted.index, wanted.assignment.leader);
        runtime::spawn(shard_, remove_directories({aside.to}, {}, tasks_.enter()));
    }
    opening.options.emplace(options_for(wanted, opening.settings));
    co_await runtime::run_blocking(world_.disk, shard_, [this, &opening] { open_log(opening); });
}

void PartitionManager::note_offline(const Opening& opening) {
    const auto& [topic_id, topic, index, assignment, prepared_token] = opening.wanted;
    const Error& error = opening.log.error();
    // It stays unopened: clients are told that the partition is not here, and nothing of it is touched.
    const runtime::Duration pause = is_shortage(error) ? space_interval : retry_interval;
    const Offline offline{topic_id, error.code, runtime::after(shard_.now(), pause)};
    const auto [there, is_new] = offline_.try_emplace({topic, index}, offline);
    if (is_new || there->second.why != offline.why)
        log::error("partition {}-{} is offline: {}", topic, index, error.message);
    there->second = offline;
}

void PartitionManager::note_opened(const Opening& opening, const metadata::Image& image) {
    const auto& producers = (*opening.log)->producers().producers();
    for (auto each = producers.lower_bound(image.next_producer_id); each != producers.end(); ++each)
        taken_producer_ids_.insert(each->first);
    checkpoints_.on_opened(opening.options->name, std::min(opening.options->log_start, (*opening.log)->log_start()));
    const Wanted& wanted = opening.wanted;
    if (offline_.erase({wanted.topic, wanted.index}) > 0)
        log::info("partition {}-{} is back", wanted.topic, wanted.index);
}

Task<void> PartitionManager::make_partitions(std::vector<Opening> openings) {
    std::map<unsigned, std::vector<Opening*>> by_shard;
    for (Opening& each : openings) {
        if (!each.log) continue;
        // Apache Kafka's checkpoint does not prove that records are on disk, but tells a follower which are committed.
        const bool may_follow = each.wanted.assignment.replicas.size() > 1;
        each.high_watermark =
            may_follow ? directory_.high_watermark_at_start(each.options->name) : each.options->high_watermark;
        by_shard[place(each.wanted)].push_back(&each);
    }
    for (const auto& [index, of_shard] : by_shard) {
        // Made where they live, since they join what their shard keeps.
        const auto make = [this, &tools = *tools_[index], &fetchers = *fetchers_[index], &of_shard] {
            std::vector<std::shared_ptr<Partition>> made;
            for (Opening* each : of_shard) {
                made.push_back(std::make_shared<Partition>(tools, std::move(*each->log), each->settings.partition,
                                                           each->high_watermark));
                const Wanted& wanted = each->wanted;
                fetchers.assign({wanted.topic_id, wanted.index}, made.back(), wanted.assignment, directory_ports_);
            }
            return made;
        };
        runtime::Shard& there = world_.shard(index);
        std::vector<std::shared_ptr<Partition>> made = co_await runtime::call_on(shard_, there, make);
        for (std::size_t i = 0; i < made.size(); ++i)
            add_to_table({of_shard[i]->wanted.topic_id, of_shard[i]->wanted.index}, std::move(made[i]));
    }
}

Task<Result<bool>> PartitionManager::make_room(const Wanted& wanted, const metadata::Image& image) {
    const storage::TopicPartition name{wanted.topic, wanted.index};
    const std::string path = runtime::join_path(directory_.path(), storage::partition_directory_name(name));
    const auto there = co_await runtime::run_blocking(
        world_.disk, shard_, [this, &path] { return storage::read_partition_metadata(world_.disk, path); });
    if (!there) co_return std::unexpected(there.error());
    if (*there && **there != wanted.topic_id) {
        if (const metadata::TopicPtr owner = image.find_topic(**there))
            co_return fail(Errc::invalid,
                           fmt::format("{} is a directory of topic '{}', according to its partition.metadata: put the "
                                       "right directory in its place, and start again",
                                       path, owner->name));
        const bool was_deleted = deleted_at_start_.contains(**there);
        const storage::Departure aside = departure(
            name, was_deleted ? storage::PartitionDirectoryKind::removed : storage::PartitionDirectoryKind::stray);
        MOLDAU_CO_CHECK(co_await take_away({aside}));
        if (was_deleted) {
            runtime::spawn(shard_, remove_directories({aside.to}, {}, tasks_.enter()));
        } else {
            log::warn("{} has topic id {}, but the topic's id is {}: it is kept as {}, and the partition begins empty",
                      path, **there, wanted.topic_id, aside.to);
        }
    }
    co_return co_await bring_back(wanted, path);
}

Task<Result<bool>> PartitionManager::bring_back(const Wanted& wanted, std::string path) {
    const auto aside = aside_.find({wanted.topic_id, wanted.index});
    if (aside == aside_.end()) co_return false;
    std::string& from = aside->second;
    if (from.empty()) co_return true;
    co_await checkpoints_.take_turn();
    const Result<bool> brought = co_await runtime::run_blocking(
        world_.disk, shard_, [&directory = directory_, &from, &path] { return directory.bring_back(from, path); });
    checkpoints_.end_turn();
    if (brought && *brought)
        log::warn("{} belongs to a replica of this node again, and is renamed to {}", std::exchange(from, {}), path);
    co_return brought;
}

unsigned PartitionManager::place(const Wanted& wanted) {
    const auto& replicas = wanted.assignment.replicas;
    const bool is_preferred = !replicas.empty() && replicas.front() == self_ && load_.size() > 1;
    const auto least = std::ranges::min_element(load_, {}, [is_preferred](const ShardLoad& load) {
        return std::pair(is_preferred ? load.preferred_leaders : 0, load.replicas);
    });
    ++least->replicas;
    if (is_preferred && preferred_.insert({wanted.topic_id, wanted.index}).second) ++least->preferred_leaders;
    return static_cast<unsigned>(least - load_.begin());
}

}  // namespace moldau::node
