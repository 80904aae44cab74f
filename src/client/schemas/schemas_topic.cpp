#include <moldau/client/schemas_topic.h>

namespace moldau::client {
namespace {

constexpr std::int16_t max_schemas_replicas = 3;

}  // namespace

Outcome<> check_target_of_copies(std::string_view topic) {
    if (metadata::is_broker_state(topic))
        return failed(FailureKind::invalid,
                      fmt::format("only the brokers write to the internal topic '{}'; choose another topic", topic));
    if (topic != schemas_topic) return {};
    return failed(
        FailureKind::invalid,
        fmt::format("only the schema registry writes to '{}', because another record there could change what "
                    "a schema's id means. Choose another topic, and add schemas with 'moldau schema register'",
                    topic));
}

runtime::Task<Outcome<protocol::ErrorCode>> request_schemas_topic(Session& session, std::int16_t replicas,
                                                                  CreateOptions options) {
    // JSON's escapes can make a record several times as large as its schema.
    const NewTopic topic{.name = std::string(schemas_topic),
                         .partitions = 1,
                         .replicas = replicas,
                         .configs = {{"cleanup.policy", "compact"},
                                     {"max.message.bytes", "8388608"},
                                     {"min.insync.replicas", replicas == max_schemas_replicas ? "2" : "1"},
                                     {"unclean.leader.election.enable", "false"}}};
    CLI_CO_TRY(results, co_await create_topics(session, std::vector{topic}, options));
    co_return results.empty() ? protocol::ErrorCode::unknown_server_error : results.front().error;
}

runtime::Task<Outcome<>> create_schemas_topic(Session& session, SchemasTopicOptions options) {
    using protocol::ErrorCode;
    constexpr std::int16_t default_replicas = -1;
    // The controller also counts the brokers that are down, but not those of a new cluster that have never started.
    CLI_CO_TRY(by_default, co_await request_schemas_topic(session, default_replicas,
                                                          {.dry_run = true, .timeout = options.timeout}));
    if (by_default == ErrorCode::invalid_replication_factor)
        co_return failed(FailureKind::other,
                         "The topic _schemas cannot be created, because the cluster has fewer brokers than "
                         "default.replication.factor. Start the others.");
    for (std::int16_t replicas = max_schemas_replicas;; --replicas) {
        CLI_CO_TRY(error, co_await request_schemas_topic(session, replicas, {.timeout = options.timeout}));
        if (error == ErrorCode::invalid_replication_factor && replicas > 1) continue;
        if (error == ErrorCode::none && options.on_created) options.on_created(replicas);
        if (error == ErrorCode::none || error == ErrorCode::topic_already_exists) co_return Outcome<>();
        co_return std::unexpected(failure_of(error, "Creating the topic _schemas"));
    }
}

}  // namespace moldau::client
