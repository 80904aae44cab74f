#include <moldau/base/json.h>
#include <moldau/base/plural.h>
#include <moldau/client/admin/topics.h>

#include "../commands.h"

namespace moldau::cli {

using protocol::ErrorCode;

CommandTask run_command(const Context& context, const TopicCreate& asked) {
    std::vector<NewTopic> topics;
    for (const std::string& name : asked.names)
        topics.push_back({name, asked.partitions, asked.replication_factor, asked.configs, asked.assignment});
    CLI_CO_TRY(results, co_await create_topics(context.session, std::move(topics), {.dry_run = asked.dry_run}));

    ExitCode code = ExitCode::ok;
    Json json;
    json.begin_array();
    std::vector<std::string> created;
    for (const TopicResult& topic : results) {
        const bool existed = topic.error == ErrorCode::topic_already_exists && asked.if_not_exists;
        if (!topic.is_done() && !existed) {
            code = first_failure(code, context.report(topic.failure(flag_advice)));
            continue;
        }
        if (!existed && !asked.dry_run) created.push_back(topic.name);
        if (context.json()) {
            json.begin_object().field("name", topic.name).field("created", !existed && !asked.dry_run);
            if (!existed) {
                if (!asked.dry_run) json.field("id", topic.id.to_string());
                json.field("partitions", topic.partitions).field("replication_factor", topic.replicas);
            }
            json.end_object();
        } else if (context.is_kafka_tool()) {
            if (!existed) context.print(fmt::format("Created topic {}.\n", topic.name));
        } else if (existed) {
            context.print(fmt::format("Topic {} exists already.\n", topic.name));
        } else {
            context.print(fmt::format("{} topic {}: {}, replication factor {}.\n",
                                      asked.dry_run ? "Would create" : "Created", topic.name,
                                      counted(topic.partitions, "partition"), topic.replicas));
        }
    }
    if (context.json()) context.print(json.end_array().take() + "\n");
    if (!created.empty()) co_await wait_until_known(context.session, std::move(created));
    co_return code;
}

}  // namespace moldau::cli
