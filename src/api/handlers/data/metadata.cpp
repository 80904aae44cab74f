// Metadata: brokers and topics as clients need them to find leaders; creates topics that are asked for, where allowed.

#include <algorithm>
#include <set>

#include <moldau/metadata/topic_name.h>
#include <moldau/node/brokers.h>
#include <moldau/protocol/messages/create_topics.h>
#include <moldau/protocol/messages/metadata.h>

#include "../admin/mutation_quota.h"
#include "authorized_operations.h"
#include "change_log.h"
#include "handlers.h"
#include "internal_topics.h"
#include "topic_listing.h"

namespace moldau::api {
namespace {

using protocol::ErrorCode;
using protocol::MetadataRequest;
using protocol::MetadataResponse;
using Topic = MetadataResponse::MetadataResponseTopic;

/// Since then null, not empty, stands for all topics.
constexpr std::int16_t first_version_with_null_for_all = 1;
constexpr std::int16_t first_version_with_epochs = 7;
constexpr std::int16_t first_version_by_id = 12;
/// Clients of earlier versions, such as librdkafka before 2.10, keep asking a broker that the response leaves out.
constexpr std::int16_t first_version_with_rebootstrap = 13;
/// A request that names topics with more partitions is answered from the listing of all topics.
constexpr std::size_t max_partitions_described_alone = 5000;

/// All brokers that serve clients, as this listener tells them.
void add_brokers(const Call& call, const metadata::Image& image, MetadataResponse& response) {
    for (const auto& broker : node::brokers_at(image, call.peer().listener, node::Fenced::left_out)) {
        auto& told = response.brokers.emplace_back();
        told.node_id = broker.id;
        told.host = protocol::Text(broker.host);
        told.port = broker.port;
        if (broker.rack) told.rack = protocol::Text(*broker.rack);
    }
}

/// Clients keep asking the broker that they are connected to. One that is cut off or stalled therefore leaves itself out,
/// unless it still serves one of the requested partitions or knows no other broker. Returns whether it did.
bool send_elsewhere(const Call& call, MetadataResponse& response) {
    const node::Node& node = call.shell.node;
    if (response.brokers.size() < 2 || (node.count_cut_off() == 0 && node.stall().empty())) return false;
    const NodeId self = node.options().id;
    for (const Topic& topic : response.topics)
        if (std::ranges::any_of(topic.partitions, [self](const auto& each) { return each.leader_id == self; }))
            return false;
    if (response.topics.empty()) return false;
    return std::erase_if(response.brokers, [self](const auto& broker) { return broker.node_id == self; }) > 0;
}

/// A client without leader epochs cannot tell that a leader is outdated. Sent to that one and back a moment later,
/// librdkafka keeps the partition at the wrong broker for ever.
void withhold_leaders(MetadataResponse& response) {
    for (Topic& topic : response.topics) {
        for (auto& partition : topic.partitions) {
            partition.leader_id = no_node;
            partition.error_code = ErrorCode::leader_not_available;
        }
    }
}

Topic refused(ErrorCode error, std::optional<protocol::Text> name, const TopicId& id = {}) {
    Topic told;
    told.error_code = error;
    told.name = std::move(name);
    told.topic_id = id;
    return told;
}

bool may_describe(const Call& call, std::string_view name) {
    return call.allows(Operation::describe, ResourceType::topic, name);
}

/// Asks the controller for the topics; tells, by name, what the client is answered until they are there.
runtime::Task<std::map<std::string, ErrorCode>> create_missing(Call& call, const std::set<std::string>& names) {
    std::map<std::string, ErrorCode> answers;
    protocol::CreateTopicsRequest creation;
    const metadata::Properties& file = call.shell.node.options().file;
    const metadata::BrokerConfig config = call.shell.node.config(call.image()).broker();
    for (const std::string& name : names) {
        if (!call.allows_quietly(Operation::create, ResourceType::cluster, cluster_resource) &&
            !call.allows(Operation::create, ResourceType::topic, name)) {
            answers[name] = ErrorCode::topic_authorization_failed;
            continue;
        }
        if (!metadata::check_topic_name(name)) {
            answers[name] = ErrorCode::invalid_topic_exception;
            continue;
        }
        if (name == metadata::remote_metadata_topic) {
            answers[name] = ErrorCode::unknown_topic_or_partition;
            continue;
        }
        if (metadata::is_internal_topic(name)) {
            // With the partitions and settings that its coordinator needs, once there is one.
            if (auto internal = creatable_internal_topic(call, name)) {
                creation.topics.push_back(std::move(*internal));
            } else {
                answers[name] = ErrorCode::unknown_topic_or_partition;
            }
            continue;
        }
        auto& topic = creation.topics.emplace_back();
        topic.name = protocol::Text(name);
        // As in Apache Kafka, the controller's defaults (-1) apply only if this broker's file has no value.
        topic.num_partitions = file.contains("num.partitions") ? config.num_partitions : -1;
        topic.replication_factor =
            file.contains("default.replication.factor") ? config.default_replication_factor : std::int16_t{-1};
    }
    if (creation.topics.empty()) co_return answers;
    creation.timeout_ms = 0;
    const auto created = co_await create_for_client(call, creation);
    log_creation(call, creation, created, "asked for its metadata");
    if (!created) {
        // Of the codes that say "ask again", the one that every client takes for that here.
        for (const auto& topic : creation.topics) answers[topic.name.str()] = ErrorCode::leader_not_available;
        co_return answers;
    }
    // Clients would give up at the error for a factor that nobody has set.
    const bool awaits_brokers = !file.contains("default.replication.factor");
    for (const auto& topic : created->topics) {
        // Once created it is told with its partitions; a rival may have been faster.
        const bool there = topic.error_code == ErrorCode::none || topic.error_code == ErrorCode::topic_already_exists;
        const bool is_retriable = there || topic.error_code == ErrorCode::throttling_quota_exceeded ||
                                  (topic.error_code == ErrorCode::invalid_replication_factor && awaits_brokers);
        answers[topic.name.str()] = is_retriable ? ErrorCode::unknown_topic_or_partition : topic.error_code;
        if (!there) log_refused_creation(call, topic.name, reason_of(call, topic));
    }
    co_return answers;
}

/// `wanted`: null for all topics that the client may see. `response`: without brokers; its topics are sent too.
runtime::Task<net::Response> respond_from_listing(Call& call, const std::vector<metadata::TopicPtr>* wanted,
                                                  bool operations, MetadataResponse response) {
    auto& listings = call.shell.topic_listings;
    if (!listings) listings = std::make_shared<TopicListings>(call.shard());
    const std::shared_ptr<const TopicListing> listing = co_await listings->get(call.shell, call.version());
    response.controller_id = node::told_controller(listing->cluster);
    add_brokers(call, listing->cluster, response);
    ListedResponse listed(call.request, listing);
    for (std::size_t i = 0; i < (wanted != nullptr ? wanted->size() : listing->entries.size()); ++i) {
        if (call.shard().charge(choosing_topics)) co_await runtime::next_slice(call.shard());
        const TopicListing::Entry* entry = wanted != nullptr ? listing->find(*(*wanted)[i]) : &listing->entries[i];
        if (entry == nullptr) {
            const metadata::Topic& deleted = *(*wanted)[i];
            response.topics.push_back(
                refused(ErrorCode::unknown_topic_or_partition, protocol::Text(deleted.name), deleted.id));
        } else if (wanted != nullptr || call.allows_quietly(Operation::describe, ResourceType::topic, entry->name)) {
            listed.add(*entry, operations ? std::optional(authorized_operations(call, ResourceType::topic, entry->name))
                                          : std::nullopt);
        }
    }
    co_return listed.finish(std::move(response));
}

}  // namespace

Answer<net::Response> metadata(Call& call, MetadataRequest& request) {
    // A fenced follower ends the wait of a Produce, and the requests after it begin. They must not name that broker as a
    // leader, because the client may already have the new one from another broker; see withhold_leaders().
    co_await call.shell.node.await_view(call.shard());
    MetadataResponse response;
    const node::View first = call.shell.node.view(call.shard());
    response.cluster_id = protocol::Text(call.shell.node.cluster_id());
    if (request.include_cluster_authorized_operations)
        response.cluster_authorized_operations = authorized_operations(call, ResourceType::cluster, cluster_resource);

    const bool operations = request.include_topic_authorized_operations;
    const bool all = !request.topics || (call.version() < first_version_with_null_for_all && request.topics->empty());
    if (all) co_return co_await respond_from_listing(call, nullptr, operations, std::move(response));
    response.controller_id = node::told_controller(*first.image);
    add_brokers(call, *first.image, response);

    // These versions have fields for ids, which no broker takes there.
    const auto is_by_id = [](const auto& topic) { return !topic.name || !topic.topic_id.is_zero(); };
    if (call.version() < first_version_by_id && std::ranges::any_of(*request.topics, is_by_id)) {
        for (const auto& topic : *request.topics)
            response.topics.push_back(
                refused(ErrorCode::invalid_request, topic.name.value_or(protocol::Text()), topic.topic_id));
        co_return encode_response(call.request, response);
    }

    // Asked by id or by name; each once, as in Kafka.
    std::set<TopicId> ids;
    std::set<std::string> names;
    runtime::Shard& shard = call.shard();
    for (const auto& topic : *request.topics) {
        if (shard.charge(choosing_topics)) co_await runtime::next_slice(shard);
        if (!topic.topic_id.is_zero()) {
            ids.insert(topic.topic_id);
        } else if (topic.name) {
            names.insert(topic.name->str());
        }
    }
    // Their places in the response stay without an error until they are described.
    std::vector<metadata::TopicPtr> wanted;
    std::size_t partitions = 0;
    const auto want = [&](const metadata::TopicPtr& topic) {
        partitions += topic->partitions.size();
        wanted.push_back(topic);
        response.topics.emplace_back();
    };
    for (const TopicId& id : ids) {
        if (shard.charge(choosing_topics)) co_await runtime::next_slice(shard);
        const metadata::TopicPtr known = first.image->find_topic(id);
        if (known == nullptr) {
            response.topics.push_back(refused(ErrorCode::unknown_topic_id, std::nullopt, id));
        } else if (!may_describe(call, known->name)) {
            response.topics.push_back(refused(ErrorCode::topic_authorization_failed, std::nullopt, id));
        } else {
            want(known);
        }
    }
    std::set<std::string> missing;
    for (const std::string& name : names)
        if (!first.image->find_topic(std::string_view(name)) &&
            call.allows_quietly(Operation::describe, ResourceType::topic, name))
            missing.insert(name);
    std::map<std::string, ErrorCode> answers;
    const bool create =
        request.allow_auto_topic_creation && call.shell.node.config(*first.image).broker().auto_create_topics;
    if (create && !missing.empty()) {
        answers = co_await create_missing(call, missing);
    } else {
        for (const std::string& name : missing)
            answers[name] = metadata::check_topic_name(name) ? ErrorCode::unknown_topic_or_partition
                                                             : ErrorCode::invalid_topic_exception;
    }
    const node::View now = call.shell.node.view(call.shard());  // with what was created meanwhile
    for (const std::string& name : names) {
        if (shard.charge(choosing_topics)) co_await runtime::next_slice(shard);
        if (!may_describe(call, name)) {
            response.topics.push_back(refused(ErrorCode::topic_authorization_failed, protocol::Text(name)));
        } else if (const metadata::TopicPtr known = now.image->find_topic(std::string_view(name))) {
            want(known);
        } else {
            // It may have been there, and was deleted while others were made.
            const auto answer = answers.try_emplace(name, ErrorCode::unknown_topic_or_partition).first;
            response.topics.push_back(refused(answer->second, protocol::Text(name)));
            if (operations && answer->second != ErrorCode::topic_authorization_failed)
                response.topics.back().topic_authorized_operations =
                    authorized_operations(call, ResourceType::topic, name);
        }
    }
    const auto is_wanted = [](const Topic& topic) { return topic.error_code == ErrorCode::none; };
    if (partitions > max_partitions_described_alone && !doubts_its_view(call.shell)) {
        response.brokers.clear();
        std::erase_if(response.topics, is_wanted);
        co_return co_await respond_from_listing(call, &wanted, operations, std::move(response));
    }
    auto next = wanted.begin();
    for (Topic& topic : response.topics) {
        if (!is_wanted(topic)) continue;
        co_await describe_topic(call.shell, now, **next++, topic);
        if (operations)
            topic.topic_authorized_operations = authorized_operations(call, ResourceType::topic, *topic.name);
    }
    const bool is_sent_elsewhere = send_elsewhere(call, response);
    if (is_sent_elsewhere && call.version() < first_version_with_epochs) withhold_leaders(response);
    net::Response frame = encode_response(call.request, response);
    if (is_sent_elsewhere && call.version() < first_version_with_rebootstrap) {
        frame.close = true;
        frame.close_reason = "this broker is cut off or stalled, and the client must ask another one";
    }
    co_return frame;
}

}  // namespace moldau::api
