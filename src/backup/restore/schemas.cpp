// The schemas of a restore. A record names its schema by an id, so each must return under its own.

#include <algorithm>

#include <moldau/client/retry.h>
#include <moldau/client/schemas_topic.h>
#include <moldau/registry/transfer.h>

#include "restore/steps.h"

namespace moldau::backup {

using client::Outcome;
using client::Session;
using registry::describe_collision;
using registry::MergedId;
using runtime::Task;

namespace {

/// A topic that was restored under another name has the records of any subject.
bool may_use(const RestorePlan& plan, const std::string& topic, const MergedId& used) {
    if (registry::may_carry(topic, used)) return true;
    const auto is_own = [&topic](const std::string& each) { return registry::sole_topic_of(each) == topic; };
    return !plan.backup.topics.at(topic).origin.empty() && std::ranges::none_of(plan.schemas, [&](const MergedId& id) {
        return std::ranges::any_of(id.subjects, is_own);
    });
}

Task<Outcome<registry::Merge>> merge_at(registry::Position position, Session& session, const RestoreOptions& options,
                                        const RestorePlan& plan) {
    const std::string name(client::schemas_topic);
    const bool is_same_registry =
        position.exists() && plan.backup.topics.contains(name) && plan.backup.topics.at(name).id == position.topic;
    std::vector<registry::TopicRecord> present;
    if (position.exists()) {
        const std::unique_ptr<Session> reading = session.another();
        MOLDAU_CO_TRY(records, co_await registry::read_records(*reading, position));
        present = std::move(records);
    }
    // The backup's own registry has gone on since, and its other subjects may have been deleted on purpose.
    const bool wants_all = !is_same_registry || options.topics.empty() || options.names_schemas();
    std::set<std::string, std::less<>> sources;
    for (const auto& [new_name, restored] : plan.topics) sources.insert(restored.source);
    const auto wants = [&](std::string_view subject) {
        const std::optional<std::string_view> sole = registry::sole_topic_of(subject);
        return wants_all || !sole || sources.contains(*sole);
    };
    co_return registry::merge_schemas(present, plan.backup.schemas, {wants, !is_same_registry});
}

Task<Outcome<registry::Merge>> merge_with_present(Session& session, const RestoreOptions& options,
                                                  const RestorePlan& plan) {
    MOLDAU_CO_TRY(position, co_await registry::find_position(session));
    co_return co_await merge_at(position, session, options, plan);
}

Task<Outcome<std::optional<client::WaitReason>>> add_missing_schemas(Session& session, const RestoreOptions& options,
                                                                     const RestorePlan& plan) {
    MOLDAU_CO_TRY(position, co_await registry::find_position(session));
    MOLDAU_CO_TRY(merge, co_await merge_at(position, session, options, plan));
    MOLDAU_CO_CHECK(co_await registry::append_records(session, position, std::move(merge.records)));
    co_return std::optional<client::WaitReason>();
}

/// Returns null unless the topic is about to open with records that may carry a taken id.
const MergedId* find_collision(const RestorePlan& plan, const RestoredTopic& topic,
                               const std::vector<const MergedId*>& taken) {
    if (topic.step == RestoredTopic::Step::keep || !topic.has_records()) return nullptr;
    for (const MergedId* id : taken)
        if (may_use(plan, topic.source, *id)) return id;
    return nullptr;
}

std::vector<const MergedId*> taken_among(const std::vector<MergedId>& ids) {
    std::vector<const MergedId*> taken;
    for (const MergedId& id : ids)
        if (id.fate == MergedId::Fate::taken) taken.push_back(&id);
    return taken;
}

/// Under another name no client reads the records by accident.
bool accepts_collisions(const RestoreOptions& options) {
    return options.accepts_loss && !options.new_name.empty();
}

}  // namespace

Task<Outcome<>> plan_schemas(Session& session, const RestoreOptions& options, RestorePlan& plan) {
    if (plan.backup.schemas.empty()) co_return Outcome<>();
    MOLDAU_CO_TRY(merge, co_await merge_with_present(session, options, plan));
    plan.schemas = std::move(merge.ids);
    const std::vector<const MergedId*> taken = taken_among(plan.schemas);
    std::set<const MergedId*> named;
    std::erase_if(plan.topics, [&](const auto& each) {
        const MergedId* id = find_collision(plan, each.second, taken);
        if (id == nullptr) return false;
        named.insert(id);
        if (accepts_collisions(options)) {
            plan.notes.push_back(fmt::format("the records of topic '{}' may decode as something else: {}", each.first,
                                             describe_collision(*id)));
            return false;
        }
        plan.problems.push_back(fmt::format(
            "topic '{}' is left out, because its records would decode as something else: {}. Restore into a cluster "
            "without schemas. Only if no record in this cluster has that id, you may instead delete its schema for "
            "good and repeat the command. '--topics {} --as NEW_NAME --accept-loss' restores the records anyway",
            each.first, describe_collision(*id), each.second.source));
        return true;
    });
    const bool is_asked_for = options.topics.empty() || options.names_schemas();
    for (const MergedId* id : taken)
        if (!named.contains(id))
            (is_asked_for ? plan.problems : plan.notes)
                .push_back("a schema is left out, because " + describe_collision(*id));
    co_return Outcome<>();
}

Task<Outcome<>> restore_schemas(const RestoreContext& context, const RestoreOptions& options, RestorePlan& plan) {
    if (plan.backup.schemas.empty()) co_return Outcome<>();
    Session& session = context.session;
    co_return co_await client::retry_until(session, session.deadline(),
                                           [&] { return add_missing_schemas(session, options, plan); });
}

Task<Outcome<>> check_schemas(const RestoreContext& context, const RestoreOptions& options, const RestorePlan& plan) {
    if (plan.backup.schemas.empty() || accepts_collisions(options)) co_return Outcome<>();
    MOLDAU_CO_TRY(merge, co_await merge_with_present(context.session, options, plan));
    const std::vector<const MergedId*> taken = taken_among(merge.ids);
    for (const auto& [name, topic] : plan.topics)
        if (const MergedId* id = find_collision(plan, topic, taken))
            co_return client::failed(
                client::FailureKind::other,
                fmt::format(
                    "topic '{}' stays closed to clients: meanwhile {}. Stop the clients, and repeat the command", name,
                    describe_collision(*id)));
    co_return Outcome<>();
}

}  // namespace moldau::backup
