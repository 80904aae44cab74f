#include "schemas.h"

#include <algorithm>

#include <moldau/base/log.h>
#include <moldau/base/plural.h>
#include <moldau/metadata/topic_name.h>

#include "sync/round.h"

namespace moldau::mirror {

using registry::MergedId;
using runtime::Task;
namespace round_problems = client::round_problems;

namespace {

/// A consumer would wait for a lost leader for ever.
constexpr runtime::Duration registry_read_timeout = std::chrono::minutes(1);
/// A registration here may come between the read and the append.
constexpr int max_merge_tries = 3;
constexpr std::string_view without_schemas_advice =
    "If its records have no schema ids, name it in 'moldau mirror alter --without-schemas'";

}  // namespace

bool copies_registry_topic(const metadata::Image& image, std::string_view mirror) {
    const metadata::MirrorTopic topic = metadata::mirror_topic_of(image, metadata::registry_topic);
    return topic.mirror == mirror && is_copy(topic.state);
}

SchemaCopier::SchemaCopier(std::string mirror, const node::Node& node, Sessions& sessions, runtime::Transport& local)
    : mirror_(std::move(mirror)),
      node_(node),
      sessions_(sessions),
      local_transport_(local),
      local_(sessions.local(local)),
      turn_ended_(sessions.shard()) {}

void SchemaCopier::close() {
    is_closed_ = true;
    for (const SessionPtr& session : {local_, source_, reading_})
        if (session) session->close();
}

Task<SchemaCopier::Problems> SchemaCopier::copy(metadata::MirrorSettings settings, std::set<std::string> topics,
                                                bool adds) {
    while (is_busy_) co_await turn_ended_.wait();
    if (adds) topics.merge(topics_);
    topics_ = std::move(topics);
    if (topics_.empty() || copies_registry_topic(*node_.view(sessions_.shard()).image, mirror_)) co_return Problems();
    if (std::exchange(settings_, settings) != settings) source_ = nullptr;
    is_busy_ = true;
    Outcome<Problems> problems = co_await try_to_copy();
    for (int tries = 1; tries < max_merge_tries && !problems && problems.error().retriable; ++tries)
        problems = co_await try_to_copy();
    is_busy_ = false;
    turn_ended_.notify_all();
    if (problems) co_return std::move(*problems);
    source_ = nullptr;
    const client::Failure& failure = problems.error();
    const bool lasts = !failure.retriable &&
                       (failure.code == client::FailureKind::other || failure.code == client::FailureKind::denied);
    co_return Problems{{std::string(lasts ? round_problems::schemas : round_problems::schemas_pending), "",
                        "the schemas cannot be copied: " + failure.message}};
}

Task<Outcome<SchemaCopier::Problems>> SchemaCopier::try_to_copy() {
    MOLDAU_CO_TRY(own_position, co_await registry::find_position(*local_));
    if (!source_) {
        MOLDAU_CO_TRY(opened, co_await sessions_.open_source(mirror_, settings_));
        source_ = std::move(opened);
        if (is_closed_) source_->close();
    }
    const Outcome<registry::Position> position = co_await registry::find_position(*source_);
    if (!position && position.error().code == client::FailureKind::denied)
        co_return report_unreadable_source(own_position);
    MOLDAU_CO_CHECK(position);
    if (!settings_.source_cluster_id.empty() && source_->cluster().id != settings_.source_cluster_id)
        co_return client::failed(client::FailureKind::invalid, "the address leads to another cluster than the source");
    if (!position->exists()) {
        taken_ids_.clear();
        co_return Problems();
    }
    if (settled_ && settled_->source == *position && settled_->own == own_position && settled_->topics == topics_)
        co_return settled_->problems;

    Content theirs{*position};
    MOLDAU_CO_TRY(reader, co_await sessions_.open_source(mirror_, settings_));
    const Outcome<> read = co_await read_with(std::move(reader), theirs);
    if (!read && read.error().code == client::FailureKind::denied) co_return report_unreadable_source(own_position);
    MOLDAU_CO_CHECK(read);
    Content own{own_position};
    if (own_position.exists()) MOLDAU_CO_CHECK(co_await read_with(sessions_.local(local_transport_), own));
    // Parsing thousands of schemas would hold up the shard.
    auto merge_both = [own = std::move(own), theirs = std::move(theirs), topics = topics_] {
        const auto wants = [&topics](std::string_view subject) {
            const std::string topic(registry::sole_topic_of(subject).value_or(""));
            return topic.empty() || topics.contains(topic) || topics.contains(std::string(metadata::registry_topic));
        };
        return registry::merge_schemas(own.records, theirs.records, {.wants = wants, .guards_all_ids = true});
    };
    registry::Merge merge = co_await runtime::run_blocking(sessions_.disk(), sessions_.shard(), std::move(merge_both));
    taken_ids_ = std::move(merge.other_taken_ids);

    Problems problems = report_ids(merge, MergedId::Fate::taken, "");
    if (merge.records.empty()) {
        settled_ = Settled{*position, own_position, topics_, problems};
        co_return problems;
    }
    MOLDAU_CO_TRY(obstacle, co_await find_obstacle(own_position));
    if (!obstacle.empty()) {
        // Without a registry here no record is decoded wrongly.
        if (own_position.exists())
            std::ranges::move(report_ids(merge, MergedId::Fate::added, obstacle), std::back_inserter(problems));
        co_return problems;
    }
    MOLDAU_CO_CHECK(co_await registry::append_records(*local_, own_position, std::move(merge.records)));
    if (const auto added = std::ranges::count(merge.ids, MergedId::Fate::added, &MergedId::fate); added > 0)
        log::info("mirror {}: copied {}", mirror_, counted(added, "schema"));
    co_return problems;
}

Task<Outcome<>> SchemaCopier::read_with(SessionPtr session, Content& content) {
    if (is_closed_) session->close();
    reading_ = session;
    runtime::Shard& shard = sessions_.shard();
    const auto timer = shard.timers().add(shard.now() + registry_read_timeout, [&session] { session->close(); });
    auto records = co_await registry::read_records(*session, content.position);
    shard.timers().cancel(timer);
    reading_ = nullptr;
    if (!records) co_return std::unexpected(records.error());
    content.records = std::move(*records);
    co_return Outcome<>();
}

Task<Outcome<std::string>> SchemaCopier::find_obstacle(registry::Position own) {
    const std::string name(metadata::registry_topic);
    const metadata::MirrorTopic here = metadata::mirror_topic_of(*node_.view(sessions_.shard()).image, name);
    if (is_read_only(here.state)) co_return fmt::format("_schemas is read-only here, in mirror '{}'", here.mirror);
    if (!topics_.contains(name)) co_return std::string();
    MOLDAU_CO_TRY(settings, co_await ask_settings(*source_, std::vector{name}));
    if (!settings.at(name)) co_return std::string();
    const metadata::MirrorTopic theirs = mirror_topic_in(*settings.at(name));
    // The mirror copies no topic that is a copy itself.
    if (is_copy(theirs.state) || (own.exists() && theirs.source_id != own.topic)) co_return std::string();
    co_return std::string("_schemas is not yet a copy of the source's; see 'moldau mirror rejoin'");
}

SchemaCopier::Problems SchemaCopier::report_unreadable_source(registry::Position own) const {
    constexpr std::string_view cause = "the mirror's user needs Read on _schemas at the source";
    if (!own.exists())
        return {
            {std::string(round_problems::schemas_hidden), "",
             fmt::format("no schemas are copied, because {}. If there are none, set --without-schemas '.*'", cause)}};
    Problems problems;
    for (const std::string& topic : topics_)
        if (topic != metadata::registry_topic)
            problems.push_back({std::string(round_problems::schemas), topic,
                                fmt::format("its schema ids may mean other schemas here, and to compare them {}. {}",
                                            cause, without_schemas_advice)});
    return problems;
}

SchemaCopier::Problems SchemaCopier::report_ids(const registry::Merge& merge, MergedId::Fate fate,
                                                const std::string& reason) const {
    std::vector<const MergedId*> ids;
    for (const MergedId& id : merge.ids)
        if (id.fate == fate) ids.push_back(&id);
    Problems problems;
    for (const std::string& topic : topics_) {
        const bool is_registry = topic == metadata::registry_topic;
        const auto id = std::ranges::find_if(
            ids, [&](const MergedId* each) { return is_registry || registry::may_carry(topic, *each); });
        if (id == ids.end()) continue;
        std::string message;
        if (!reason.empty()) {
            message = fmt::format("this cluster lacks the schema with id {}, and {}", (*id)->id, reason);
        } else if (is_registry) {
            message = fmt::format("a schema is left out, because {}. Exclude _schemas to copy only those of the topics",
                                  describe_collision(**id));
        } else {
            message = fmt::format(
                "its records would decode as something else: {}. Mirror it into a cluster without schemas. {}",
                describe_collision(**id), without_schemas_advice);
        }
        problems.push_back({std::string(round_problems::schemas), topic, std::move(message)});
    }
    return problems;
}

}  // namespace moldau::mirror
