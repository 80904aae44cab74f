#include <algorithm>

#include <moldau/base/log.h>
#include <moldau/base/plural.h>
#include <moldau/base/version.h>
#include <moldau/client/admin/configs.h>
#include <moldau/protocol/batch_builder.h>
#include <moldau/protocol/conditional_append.h>
#include <moldau/protocol/messages/api_versions.h>
#include <moldau/protocol/messages/describe_configs.h>
#include <moldau/protocol/messages/describe_groups.h>
#include <moldau/protocol/messages/find_coordinator.h>
#include <moldau/protocol/produce_batch.h>

#include "kafka_topic.h"

namespace moldau::registry {

using protocol::ErrorCode;
using runtime::Task;

namespace {

/// In this group Confluent's registry and Karapace elect their writer.
constexpr const char* election_group = "schema-registry";
constexpr const char* offsets_topic = "__consumer_offsets";
constexpr std::int32_t request_timeout_ms = 2000;
constexpr runtime::Duration writer_timeout = std::chrono::seconds(4);
constexpr std::int16_t api_versions_with_features = 3;
constexpr std::int16_t produce_with_topic_ids = 13;
constexpr std::int16_t single_coordinator_version = 3;

template <class Request>
Task<Result<net::Reply<typename Request::Response>>> call_over(client::Connection& connection, const Request& request,
                                                               std::int16_t version, runtime::TimePoint deadline) {
    protocol::Writer writer;
    request.encode(writer, version);
    MOLDAU_CO_TRY(answer, co_await connection.call({Request::api_key, version, writer.take(), deadline}));
    co_return net::decode_reply<typename Request::Response>(std::move(answer), version);
}

Bytes batch_of(std::span<const Record> records, Timestamp now) {
    protocol::BatchBuilder batch({});
    for (const Record& record : records)
        batch.append({.timestamp = now,
                      .key = bytes_of(record.key),
                      .value = record.value ? std::optional(bytes_of(*record.value)) : std::nullopt});
    return batch.finish();
}

Outcome<Appended> outcome_of(const protocol::ProduceResponse& response) {
    if (response.responses.empty() || response.responses[0].partition_responses.empty())
        return retry_after(ErrorCode::unknown_server_error);
    const auto& partition = response.responses[0].partition_responses[0];
    const ErrorCode error = partition.error_code;
    if (error == ErrorCode::none) return Appended::committed;
    if (error == protocol::unexpected_log_end) return Appended::conflict;
    const client::Failure failure = client::failure_of(error, "Writing to _schemas", partition.error_message);
    if (error == ErrorCode::policy_violation) return problem(Code::not_permitted, failure.message);
    if (error == ErrorCode::message_too_large)
        return problem(Code::too_large, failure.message + ". Raise max.message.bytes of the topic.");
    return problem(failure.retriable ? Code::no_leader : Code::store_failed, failure.message);
}

}  // namespace

Task<Outcome<>> KafkaTopic::create() {
    const client::SchemasTopicOptions options{.timeout = create_timeout, .on_created = [](std::int16_t count) {
                                                  log::info("schema registry: created _schemas with {}",
                                                            counted(count, "replica"));
                                              }};
    const client::Outcome<> created = co_await client::create_schemas_topic(admin_, options);
    if (created) co_return Outcome<>();
    if (created.error().retriable || created.error().code == client::FailureKind::unreachable)
        co_return retry_after(created.error());
    co_return problem(Code::store_failed, created.error().message);
}

Task<Outcome<>> KafkaTopic::prepare_writes() {
    const auto refreshed = co_await admin_.refresh(std::vector<std::string>{std::string(schemas_topic), offsets_topic});
    if (!refreshed) co_return retry_after(refreshed.error());
    const auto is_missing = [this](std::string_view name) {
        const client::TopicInfo* topic = admin_.topic(std::string(name));
        return topic != nullptr && topic->error == ErrorCode::unknown_topic_or_partition;
    };
    // Without that topic there are no groups, and asking for one would create it.
    if (!is_missing(offsets_topic)) MOLDAU_CO_CHECK(co_await check_other_registry());
    if (is_missing(schemas_topic)) MOLDAU_CO_CHECK(co_await create());
    co_return co_await check_cleanup_policy();
}

Task<Outcome<>> KafkaTopic::check_cleanup_policy() {
    const auto request =
        client::configs_request(client::ConfigEntity::Kind::topic, {std::string(schemas_topic)}, {"cleanup.policy"});
    const auto response = co_await admin_.call(request);
    if (!response) co_return retry_after(response.error());
    for (const auto& result : response->message.results) {
        if (result.error_code != ErrorCode::none) co_return retry_after(result.error_code);
        for (const auto& config : result.configs)
            if (config.value && config.value->view().contains("delete"))
                co_return problem(Code::store_failed,
                                  fmt::format("The topic _schemas has cleanup.policy={}, so retention would delete "
                                              "schemas. Run: moldau topic alter _schemas --add cleanup.policy=compact",
                                              config.value->view()));
    }
    co_return Outcome<>();
}

Task<Outcome<>> KafkaTopic::check_other_registry() {
    protocol::FindCoordinatorRequest find;
    find.key = protocol::Text::borrow(election_group);
    const auto found = co_await admin_.call(find, {.max_version = single_coordinator_version});
    if (!found) co_return retry_after(found.error());
    if (found->message.error_code != ErrorCode::none) co_return retry_after(found->message.error_code);
    protocol::DescribeGroupsRequest describe;
    describe.groups.push_back(protocol::Text::borrow(election_group));
    const auto described = co_await admin_.call(describe, {.node = found->message.node_id});
    if (!described) co_return retry_after(described.error());
    for (const auto& group : described->message.groups) {
        if (group.error_code != ErrorCode::none && group.error_code != ErrorCode::group_id_not_found)
            co_return retry_after(group.error_code);
        if (!group.members.empty())
            co_return problem(Code::not_permitted,
                              fmt::format("Another schema registry writes to _schemas: the group '{}' has a member at "
                                          "{}. Send changes there, or stop it.",
                                          election_group, group.members[0].client_host.view()));
    }
    co_return Outcome<>();
}

Task<Outcome<>> KafkaTopic::connect_writer(NodeId leader) {
    if (writer_ && writer_node_ == leader) co_return Outcome<>();
    const auto broker = session_.cluster().brokers.find(leader);
    if (broker == session_.cluster().brokers.end()) co_return retry_after(ErrorCode::leader_not_available);
    const auto connection = co_await connector_.connect(broker->second.endpoint, shard_.now() + writer_timeout);
    if (!connection) co_return problem(Code::no_leader, connection.error().message);
    if (is_closed_) co_return retry_after(ErrorCode::broker_not_available);
    writer_ = *connection;
    writer_node_ = no_node;
    protocol::ApiVersionsRequest request;
    request.client_software_name = protocol::Text::borrow(protocol::registry_software_name);
    request.client_software_version = protocol::Text::borrow(program_version);
    const auto reply = co_await call_over(*writer_, request, api_versions_with_features, shard_.now() + writer_timeout);
    if (!reply) co_return problem(Code::no_leader, reply.error().message);
    if (std::ranges::none_of(reply->message.supported_features,
                             [](const auto& feature) { return feature.name.view() == protocol::registry_feature; }))
        co_return problem(Code::not_permitted,
                          fmt::format("Broker {} leads _schemas, but runs Apache Kafka, so schemas can "
                                      "only be read. Move the leadership to a current Moldau broker.",
                                      leader));
    writer_node_ = leader;
    co_return Outcome<>();
}

Task<Outcome<Appended>> KafkaTopic::append(Offset expected_end, std::span<const Record> records) {
    if (!leader_) co_return retry_after(ErrorCode::unknown_topic_or_partition);
    const Leader leader = *leader_;
    MOLDAU_CO_CHECK(co_await connect_writer(leader.node));
    const Bytes batch = batch_of(records, shard_.clock().wall_time());
    auto request = protocol::produce_request_for("", leader.topic_id, PartitionIndex(0), batch, request_timeout_ms);
    request.topic_data[0].partition_data[0].expected_log_end = expected_end;
    const auto reply = co_await call_over(*writer_, request, produce_with_topic_ids, shard_.now() + writer_timeout);
    if (reply) co_return outcome_of(reply->message);
    writer_.reset();
    co_return problem(Code::no_leader, reply.error().message);
}

}  // namespace moldau::registry
