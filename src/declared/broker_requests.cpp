#include <algorithm>
#include <ranges>
#include <span>

#include <fmt/format.h>

#include <moldau/client/admin/acls.h>
#include <moldau/client/admin/table_requests.h>
#include <moldau/client/admin/topics.h>
#include <moldau/config/rule_keys.h>
#include <moldau/declared/broker_requests.h>
#include <moldau/protocol/messages/alter_client_quotas.h>

namespace moldau::declared {

using namespace client;

namespace {

using protocol::ErrorCode;
using protocol::Text;
using runtime::Task;

/// Splits `items` so that no request needs more than about 2,000 metadata records. The controller rejects one with
/// more than 10,000, and other requests wait while it works.
template <class Item, class RecordsOf>
std::vector<std::span<const Item>> request_batches(const std::vector<Item>& items, RecordsOf records_of) {
    constexpr std::size_t records_per_request = 2'000;
    std::vector<std::span<const Item>> batches;
    std::size_t records = 0;
    for (const Item& item : items) {
        records += records_of(item);
        if (batches.empty() || records > records_per_request) {
            batches.emplace_back(&item, 0);
            records = records_of(item);
        }
        batches.back() = {batches.back().data(), batches.back().size() + 1};
    }
    return batches;
}

/// A record with long texts counts as several, because the bytes of a request and of its records are limited too.
std::size_t record_weight(std::size_t text_bytes) {
    constexpr std::size_t usual_record_bytes = 512;
    return 1 + text_bytes / usual_record_bytes;
}

std::size_t settings_weight(std::string_view owner, const SettingStates& settings) {
    std::size_t weight = 0;
    for (const auto& [name, setting] : settings)
        weight += record_weight(owner.size() + name.size() + setting.value->size());
    return weight;
}

std::size_t acl_weight(const metadata::Acl& acl) {
    return record_weight(acl.name.size() + acl.principal.size() + acl.host.size());
}

std::size_t limits_weight(const LimitsChange& change) {
    return change.limits.size() * record_weight(quota_name(change.entity).size());
}

/// Returns the place of the setting that the broker's message names, otherwise `fallback`.
Place place_of_refusal(std::string_view message, const SettingStates& settings, const Place& fallback) {
    const Place* place = &fallback;
    std::size_t longest = 0;
    for (const auto& [name, setting] : settings) {
        if (name.size() <= longest || !message.contains(name)) continue;
        longest = name.size();
        place = &setting.place;
    }
    return *place;
}

/// Returns the changes of rules for topics, or all others.
std::vector<SettingsChange> select_settings(std::vector<SettingsChange> changes, bool wants_rules) {
    const auto is_unwanted = [wants_rules](std::string_view key) { return metadata::is_rule_key(key) != wants_rules; };
    for (SettingsChange& change : changes) {
        std::erase_if(change.set, [&](const auto& each) { return is_unwanted(each.first); });
        std::erase_if(change.removed, is_unwanted);
    }
    std::erase_if(changes, [](const SettingsChange& each) { return each.set.empty() && each.removed.empty(); });
    return changes;
}

class ChangeSender {
 public:
    ChangeSender(Session& session, const BrokerChanges& changes, bool validates)
        : session_(session), changes_(changes), validates_(validates) {}

    using Step = Task<Outcome<>> (ChangeSender::*)();

    Task<Outcome<std::vector<Failure>>> run(std::vector<Step> steps) {
        for (const Step step : steps) {
            MOLDAU_CO_CHECK(co_await (this->*step)());
            if (!validates_ && !refusals_.empty()) break;
        }
        co_return std::move(refusals_);
    }

    Task<Outcome<>> change_settings() { return alter(select_settings(changes_.settings, false)); }
    Task<Outcome<>> change_rules() { return alter(select_settings(changes_.settings, true)); }

    /// Runs first, because a later step may remove a setting that a table needs.
    Task<Outcome<>> finish_tables() {
        std::set<std::string> ending(changes_.deleted_topics.begin(), changes_.deleted_topics.end());
        for (const SettingsChange& change : changes_.settings)
            if (change.entity.kind == ConfigEntity::Kind::topic &&
                std::ranges::count(change.removed, metadata::table_mode_key) > 0)
                ending.insert(change.entity.name);
        if (ending.empty()) co_return Outcome<>();
        MOLDAU_CO_CHECK(co_await session_.refresh(std::vector(ending.begin(), ending.end())));
        MOLDAU_CO_TRY(tables, co_await fetch_tables_of(session_, std::move(ending), true));
        Outcome<> flushed = co_await flush_tables(session_, std::move(tables), table_flush_timeout);
        if (flushed) co_return flushed;
        flushed.error().message += fmt::format(
            ". To give up these records, first run 'moldau topic delete --accept-loss' or 'moldau topic alter --add "
            "{}=off --accept-loss'",
            metadata::table_mode_key);
        refuse("", flushed.error());
        co_return Outcome<>();
    }

    Task<Outcome<>> alter(std::vector<SettingsChange> settings) {
        const auto records_of = [](const SettingsChange& each) {
            return settings_weight(each.entity.name, each.set) +
                   each.removed.size() * record_weight(each.entity.name.size());
        };
        for (const auto batch : request_batches(settings, records_of)) {
            protocol::IncrementalAlterConfigsRequest request;
            request.validate_only = validates_;
            for (const SettingsChange& change : batch) add_resource(change, request);
            MOLDAU_CO_TRY(response, co_await session_.call(request));
            for (const auto& result : response->responses) {
                if (result.error_code == ErrorCode::none) continue;
                const ConfigEntity entity{static_cast<ConfigEntity::Kind>(result.resource_type),
                                          result.resource_name.str()};
                const Failure failure = failure_of(result.error_code, name_of(entity), result.error_message);
                const auto change = std::ranges::find_if(batch, [&entity](const SettingsChange& each) {
                    return each.entity.kind == entity.kind && each.entity.name == entity.name;
                });
                refuse(change == batch.end() ? "" : place_of_refusal(failure.message, change->set, change->place),
                       failure);
            }
        }
        co_return Outcome<>();
    }

    Task<Outcome<>> create_topics() {
        const auto records_of = [](const TopicChange& each) {
            constexpr std::int32_t assumed_default_partitions = 50;
            return 1 + settings_weight(each.name, each.topic.config) +
                   static_cast<std::size_t>(each.topic.partitions.value_or(assumed_default_partitions));
        };
        std::vector<std::string> created;
        for (const auto batch : request_batches(changes_.new_topics, records_of)) {
            auto topics = batch | std::views::transform(new_topic) | std::ranges::to<std::vector>();
            MOLDAU_CO_TRY(results,
                          co_await client::create_topics(session_, std::move(topics), {.dry_run = validates_}));
            for (const TopicResult& result : results) {
                if (result.is_done()) {
                    created.push_back(result.name);
                    continue;
                }
                const Failure failure = result.failure();
                const auto change = std::ranges::find(batch, result.name, &TopicChange::name);
                refuse(change == batch.end()
                           ? ""
                           : place_of_refusal(failure.message, change->topic.config, change->topic.place),
                       failure);
            }
        }
        if (!validates_ && !created.empty()) co_await wait_until_known(session_, std::move(created));
        co_return Outcome<>();
    }

    Task<Outcome<>> grow_topics() {
        for (const auto& [name, topic] : changes_.grown_topics) {
            const Outcome<> grown = co_await add_partitions(session_, name, *topic.partitions, validates_);
            if (!grown && grown.error().retriable) co_return grown;
            if (!grown) refuse(topic.place, grown.error());
        }
        co_return Outcome<>();
    }

    Task<Outcome<>> change_quotas() {
        for (const auto batch : request_batches(changes_.quotas, limits_weight)) {
            protocol::AlterClientQuotasRequest request;
            request.validate_only = validates_;
            for (const LimitsChange& change : batch) {
                auto& entry = request.entries.emplace_back();
                for (const auto& [type, name] : change.entity)
                    entry.entity.push_back({type, name ? std::optional<Text>(*name) : std::nullopt});
                for (const auto& [key, value] : change.limits) entry.ops.push_back({key, value.value_or(0), !value});
            }
            MOLDAU_CO_TRY(response, co_await session_.call(request));
            for (const auto& result : response->entries) {
                if (result.error_code == ErrorCode::none) continue;
                QuotaEntity entity;
                for (const auto& part : result.entity)
                    entity[part.entity_type.str()] =
                        part.entity_name ? std::optional(part.entity_name->str()) : std::nullopt;
                const auto change = std::ranges::find(batch, entity, &LimitsChange::entity);
                refuse(change == batch.end() ? "" : change->place,
                       failure_of(result.error_code, "the quota of " + quota_name(entity), result.error_message));
            }
        }
        co_return Outcome<>();
    }

    Task<Outcome<>> create_acls() {
        for (const auto batch : request_batches(changes_.new_acls, acl_weight)) {
            const AclChanges added = co_await add_acls(session_, {batch.begin(), batch.end()});
            if (added.failure) co_return std::unexpected(*added.failure);
        }
        co_return Outcome<>();
    }

    Task<Outcome<>> delete_acls() {
        for (const auto batch : request_batches(changes_.deleted_acls, acl_weight)) {
            auto filters = batch | std::views::transform(exact_filter) | std::ranges::to<std::vector>();
            const AclChanges removed = co_await remove_acls(session_, std::move(filters));
            if (removed.failure && removed.failure->code != FailureKind::not_found)
                co_return std::unexpected(*removed.failure);
        }
        co_return Outcome<>();
    }

    Task<Outcome<>> set_passwords() {
        for (const auto& [user, password, present] : changes_.passwords)
            MOLDAU_CO_CHECK(co_await set_password(session_, user, password, present));
        co_return Outcome<>();
    }

    Task<Outcome<>> delete_users() {
        for (const std::string& user : changes_.deleted_users) MOLDAU_CO_CHECK(co_await delete_user(session_, user));
        co_return Outcome<>();
    }

    Task<Outcome<>> delete_topics() {
        const auto one_record = [](const std::string&) { return std::size_t{1}; };
        for (const auto batch : request_batches(changes_.deleted_topics, one_record)) {
            MOLDAU_CO_TRY(results, co_await client::delete_topics(session_, {batch.begin(), batch.end()}));
            for (const TopicResult& result : results)
                if (!result.is_done() && result.error != ErrorCode::unknown_topic_or_partition)
                    refuse("", result.failure());
        }
        co_return Outcome<>();
    }

 private:
    static void add_resource(const SettingsChange& change, protocol::IncrementalAlterConfigsRequest& request) {
        ConfigChanges changes;
        for (const auto& [name, setting] : change.set) changes.emplace_back(name, setting.value);
        for (const std::string& name : change.removed) changes.emplace_back(name, std::nullopt);
        add_changes(request, change.entity, changes);
    }

    static NewTopic new_topic(const TopicChange& change) {
        NewTopic topic{change.name, change.topic.partitions.value_or(-1),
                       static_cast<std::int16_t>(change.topic.replicas.value_or(-1))};
        for (const auto& [name, setting] : change.topic.config) topic.configs.emplace_back(name, *setting.value);
        return topic;
    }

    void refuse(const Place& place, Failure failure) {
        if (!place.empty()) failure.message = at_place(place, failure.message);
        refusals_.push_back(std::move(failure));
    }

    Session& session_;
    const BrokerChanges& changes_;
    bool validates_;
    std::vector<Failure> refusals_;
};

}  // namespace

Task<Outcome<std::vector<Failure>>> validate_changes(Session& session, const BrokerChanges& changes) {
    ChangeSender sender(session, changes, true);
    std::vector steps{&ChangeSender::change_settings, &ChangeSender::create_topics, &ChangeSender::grow_topics,
                      &ChangeSender::change_quotas, &ChangeSender::change_rules};
    co_return co_await sender.run(std::move(steps));
}

Task<Outcome<std::vector<Failure>>> execute_changes(Session& session, const BrokerChanges& changes) {
    ChangeSender sender(session, changes, false);
    // ACLs come before the topics that they protect, and before the users whom they limit. Rules come after
    // the topics, because an export may have topics that are older than a rule and break it.
    std::vector steps{&ChangeSender::finish_tables, &ChangeSender::change_settings, &ChangeSender::create_acls,
                      &ChangeSender::create_topics, &ChangeSender::grow_topics,     &ChangeSender::change_rules,
                      &ChangeSender::change_quotas, &ChangeSender::set_passwords,   &ChangeSender::delete_topics,
                      &ChangeSender::delete_users,  &ChangeSender::delete_acls};
    co_return co_await sender.run(std::move(steps));
}

}  // namespace moldau::declared
