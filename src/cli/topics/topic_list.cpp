#include <moldau/base/json.h>
#include <moldau/client/admin/retention.h>

#include "../commands.h"
#include "output/table.h"
#include "topics/selection.h"

namespace moldau::cli {

CommandTask run_command(const Context& context, const TopicList& asked) {
    CLI_CO_CHECK(co_await context.session.refresh(std::nullopt));
    CLI_CO_TRY(names, co_await find_topics(context.session, asked.names, InternalTopics::included));
    const std::set<std::string> chosen(names.begin(), names.end());
    ExitCode code = ExitCode::ok;
    for (const std::string& name : chosen)
        if (context.session.topic(name) == nullptr && !context.is_kafka_tool())
            code = first_failure(code, context.report(failure_of(protocol::ErrorCode::unknown_topic_or_partition,
                                                                 fmt::format("topic '{}'", name))));
    std::vector<std::string> listed;
    for (const auto& [name, topic] : context.session.cluster().topics)
        if (!(topic.internal && asked.exclude_internal) && (asked.names.empty() || chosen.contains(name)))
            listed.push_back(name);
    std::map<std::string, std::string> retentions;
    if (context.output == OutputFormat::table) retentions = co_await fetch_retentions(context.session, listed);
    Table table({{"NAME"}, {"PARTITIONS", Align::right}, {"REPLICAS", Align::right}, {"ID"}, {"RETENTION"}});
    Json json;
    json.begin_array();
    for (const std::string& name : listed) {
        const TopicInfo& topic = *context.session.topic(name);
        if (context.is_kafka_tool()) context.print(name + "\n");
        const std::size_t replicas = topic.partitions.empty() ? 0 : topic.partitions.begin()->second.replicas.size();
        table.add({name, std::to_string(topic.partitions.size()), std::to_string(replicas), topic.id.to_string(),
                   retentions.contains(name) ? retentions[name] : "-"});
        json.begin_object()
            .field("name", name)
            .field("id", topic.id.to_string())
            .field("internal", topic.internal)
            .field("partitions", topic.partitions.size())
            .field("replication_factor", replicas)
            .end_object();
    }
    if (context.is_kafka_tool()) co_return code;
    if (table.empty() && code == ExitCode::ok) context.note("moldau: there are no topics");
    context.print(context.json() ? json.end_array().take() + "\n" : table.text());
    co_return code;
}

}  // namespace moldau::cli
