#include "desk.h"

#include <moldau/base/log.h>
#include <moldau/client/admin/topics.h>

namespace moldau::sim {

using namespace std::chrono_literals;
using client::Outcome;
using runtime::Task;

namespace {

Task<Outcome<>> try_to_delete(client::Session& session, const std::string& name) {
    CLI_CO_TRY(results, co_await client::delete_topics(session, std::vector{name}, 3s));
    const client::TopicResult& result = results.at(0);
    if (result.is_done() || result.error == protocol::ErrorCode::unknown_topic_or_partition) co_return Outcome<>();
    co_return std::unexpected(result.failure());
}

}  // namespace

void Desk::begin_step(std::string step) {
    stage_.activity = step_ = std::move(step);
    stage_.step_began = stage_.simulation.now();
    log::info("operator: {}", step_);
    stage_.simulation.count("operator: " + step_.substr(0, step_.find(':')));
}

Task<> Desk::insist(std::function<Task<Outcome<>>()> attempt) {
    for (Outcome<> outcome = co_await attempt(); !outcome; outcome = co_await attempt()) {
        stage_.activity = fmt::format("{} ({})", step_, outcome.error().message);
        log::debug("operator: {}", stage_.activity);
        co_await sleep(250ms);
    }
    stage_.activity = step_;
}

Task<> Desk::await(std::function<std::string()> obstacle) {
    for (std::string reason = obstacle(); !reason.empty(); reason = obstacle()) {
        stage_.activity = fmt::format("{} ({})", step_, reason);
        co_await sleep(100ms);
    }
    stage_.activity = step_;
}

void Desk::strike(Duration wait, std::function<void()> fault) {
    ++pending_faults_;
    stage_.simulation.schedule_after(wait, EventKind::world, {}, [this, fault = std::move(fault)] {
        fault();
        --pending_faults_;
    });
}

// The controller responds before the brokers have applied a change.
Task<> Desk::settle() {
    co_await sleep(100ms);
    co_await await([this] { return pending_faults_ > 0 ? "a fault is due" : stage_.deployment->find_problem(); });
}

std::shared_ptr<const metadata::Image> Desk::image() const {
    std::shared_ptr<const metadata::Image> newest;
    for (const SimNode* node : stage_.deployment->nodes())
        if (const auto status = stage_.deployment->status(*node))
            if (!newest || status->image->provenance.last_offset > newest->provenance.last_offset)
                newest = status->image;
    return newest;
}

Task<Outcome<>> Desk::try_to_create(const client::NewTopic& topic) {
    CLI_CO_TRY(results, co_await client::create_topics(session(), std::vector{topic}, {.timeout = 3s}));
    if (results.at(0).is_done() || results.at(0).error == protocol::ErrorCode::topic_already_exists)
        co_return Outcome<>();
    co_return std::unexpected(results.at(0).failure());
}

TopicLedger& Desk::enter(const std::string& name, Timestamp since) {
    const metadata::TopicPtr found = image()->find_topic(name);
    MOLDAU_ASSERT(found != nullptr && !stage_.ledger.topics.contains(found->id));
    TopicLedger& topic = stage_.ledger.topics[found->id] = {.name = name, .id = found->id, .aged_at = since};
    topic.partitions.resize(found->partitions.size());
    log::info("operator: topic {} has the id {}", name, found->id);
    return topic;
}

void Desk::take_changes(TopicLedger& topic) {
    const std::shared_ptr<const metadata::Image> present = image();
    if (topic.wanted) topic.age(stage_.now());
    topic.wanted.reset();
    topic.settings.clear();
    for (const auto& [key, value] : present->configs_of({metadata::ResourceType::topic, topic.name}))
        topic.settings[key] = value;
    topic.was_tiered = topic.was_tiered || topic.has("remote.storage.enable", "true");
    topic.partitions.resize(present->find_topic(topic.id)->partitions.size());
    topic.changed_at = stage_.now();
}

Task<> Desk::delete_topic(std::string name) {
    co_await await([this] { return image() ? "" : "no node serves"; });
    if (const metadata::TopicPtr found = image()->find_topic(name)) deletions_[found->id] = stage_.now();
    if (TopicLedger* topic = stage_.ledger.find(name)) {
        // A request names the topic, and must not reach a later one of that name.
        const Timestamp changed_at = std::exchange(topic->changed_at, not_yet);
        co_await await([topic] { return topic->requests > 0 ? "a writer waits" : ""; });
        topic->age(stage_.now());
        topic->changed_at = changed_at;
        topic->deleted_at = deletions_[topic->id] = stage_.now();
        for (PartitionLedger& partition : topic->partitions) partition.doom_below(Offset(INT64_MAX), stage_.now());
    }
    co_await insist([&] { return try_to_delete(session(), name); });
    co_await settle();
}

Task<> Desk::verify(TopicLedger& topic) {
    const Timestamp since = stage_.now();
    for (std::int32_t index = 0; index < std::ssize(topic.partitions); ++index)
        co_await insist([&] { return verify_partition(stage_, session(), topic, index, since); });
}

Task<> Desk::check_promises() {
    co_await settle();
    stage_.ledger.age(stage_.now());
    for (const auto& [name, backup] : stage_.store.backups())
        if (checked_.insert(name).second) stage_.expect(check_backup(stage_.ledger, backup));
    stage_.expect(check_restorable(stage_.ledger, stage_.store, stage_.now()));
    for (auto& [id, topic] : stage_.ledger.topics)
        if (topic.exists()) co_await verify(topic);
}

}  // namespace moldau::sim
