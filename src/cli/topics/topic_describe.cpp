#include <moldau/base/json.h>
#include <moldau/client/admin/configs.h>
#include <moldau/client/admin/replication.h>
#include <moldau/client/admin/retention.h>

#include "../commands.h"
#include "kafka_tools/kafka_text.h"
#include "output/table.h"
#include "topics/selection.h"

namespace moldau::cli {

namespace {

std::string leader_text(NodeId leader) {
    return leader == no_node ? "none" : std::to_string(leader.value());
}

std::string offline_text(const PartitionInfo& partition) {
    return partition.offline.empty() ? "-" : joined(partition.offline);
}

bool matches(const ReplicationFilters& filters, const ReplicationState& state) {
    return (filters.under_replicated && state.is_under_replicated) || (filters.unavailable && state.is_unavailable) ||
           (filters.under_min_isr && state.is_under_min_isr) || (filters.at_min_isr && state.is_at_min_isr);
}

struct DescribedPartition {
    std::int32_t index;
    const PartitionInfo& info;
    ReplicationState state;
};

/// Prints topics one after the other.
class Output {
 public:
    Output(const Context& context, const ReplicationTargets& targets, const ReplicationFilters& filters)
        : context_(context), targets_(targets), filters_(filters) {
        json_.begin_array();
    }

    void add(const std::string& name, const TopicInfo& topic, std::vector<ConfigEntry> configs) {
        const std::string retention = retention_text(configs);
        std::erase_if(configs, [this](const ConfigEntry& config) {
            return context_.is_kafka_tool() ? config.is_default : config.source != "topic";
        });
        std::vector<DescribedPartition> partitions;
        for (const auto& [index, info] : topic.partitions) {
            const auto state = replication_state(context_.session.cluster(), targets_, {name, index}, info);
            if (!filters_.any() || matches(filters_, state)) partitions.push_back({index, info, state});
        }
        if (filters_.any() && partitions.empty()) return;
        if (context_.json()) {
            write(name, topic, configs, partitions);
        } else if (context_.is_kafka_tool()) {
            std::string text = filters_.any() ? "" : kafka_topic_line(name, topic, configs);
            for (const DescribedPartition& each : partitions) text += kafka_partition_line({name, each.index}, each.info);
            context_.print(text);
        } else if (filters_.any()) {
            for (const DescribedPartition& each : partitions)
                list_.add({name, std::to_string(each.index), leader_text(each.info.leader), joined(each.info.replicas),
                           joined(each.info.isr), offline_text(each.info), std::string(each.state.name())});
        } else {
            print(name, topic, configs, partitions, retention);
        }
        is_first_ = false;
    }

    void finish() {
        if (context_.json()) context_.print(json_.end_array().take() + "\n");
        if (!list_.empty()) context_.print(list_.text());
    }

 private:
    void print(const std::string& name, const TopicInfo& topic, const std::vector<ConfigEntry>& configs,
               const std::vector<DescribedPartition>& partitions, std::string_view retention) {
        std::string text = fmt::format("{}Topic:       {}\nId:          {}\nPartitions:  {}\n", is_first_ ? "" : "\n",
                                       name, topic.id.to_string(), topic.partitions.size());
        if (!retention.empty()) text += fmt::format("Retention:   {}\n", retention);
        for (const ConfigEntry& config : configs)
            text += fmt::format("{}{}={}\n", &config == configs.data() ? "Configs:     " : "             ", config.name,
                                shown(config));
        Table table({{"PARTITION", Align::right},
                     {"LEADER", Align::right},
                     {"EPOCH", Align::right},
                     {"REPLICAS"},
                     {"IN SYNC"},
                     {"OFFLINE"},
                     {"STATE"}});
        for (const auto& [index, info, state] : partitions)
            table.add({std::to_string(index), leader_text(info.leader), std::to_string(info.leader_epoch.value()),
                       joined(info.replicas), joined(info.isr), offline_text(info), std::string(state.name())});
        context_.print(text + "\n" + table.text());
    }

    void write(const std::string& name, const TopicInfo& topic, const std::vector<ConfigEntry>& configs,
               const std::vector<DescribedPartition>& partitions) {
        json_.begin_object().field("name", name).field("id", topic.id.to_string()).field("internal", topic.internal);
        if (!filters_.any()) {
            json_.key("configs").begin_object();
            for (const ConfigEntry& config : configs) json_.field(config.name, config.value);
            json_.end_object();
        }
        json_.key("partitions").begin_array();
        for (const auto& [index, info, state] : partitions) {
            json_.begin_object()
                .field("partition", index)
                .field("leader", info.leader.value())
                .field("leader_epoch", info.leader_epoch.value());
            json_.array_field("replicas", info.replicas);
            json_.array_field("in_sync_replicas", info.isr);
            json_.array_field("offline_replicas", info.offline);
            json_.field("state", state.name()).end_object();
        }
        json_.end_array().end_object();
    }

    const Context& context_;
    const ReplicationTargets& targets_;
    const ReplicationFilters& filters_;
    Json json_;
    Table list_{{{"TOPIC"},
                 {"PARTITION", Align::right},
                 {"LEADER", Align::right},
                 {"REPLICAS"},
                 {"IN SYNC"},
                 {"OFFLINE"},
                 {"STATE"}}};  // of partitions that the filters choose
    bool is_first_ = true;
};

}  // namespace

CommandTask run_command(const Context& context, const TopicDescribe& asked) {
    const auto names = co_await find_topics(context.session, asked.names, InternalTopics::included);
    if (!names && asked.if_exists && names.error().code == FailureKind::not_found) co_return ExitCode::ok;
    if (!names) co_return context.report(names.error());
    const auto wanted = asked.names.empty() ? std::nullopt : std::optional(*names);
    CLI_CO_CHECK(co_await context.session.refresh(wanted));
    const std::set<std::string> chosen(names->begin(), names->end());

    ExitCode code = ExitCode::ok;
    std::vector<std::string> described;
    for (const auto& [name, topic] : context.session.cluster().topics) {
        if (topic.internal && asked.exclude_internal) continue;
        if (!chosen.empty() && !chosen.contains(name)) continue;
        if (topic.error == protocol::ErrorCode::none) {
            described.push_back(name);
        } else if (!asked.if_exists || topic.error != protocol::ErrorCode::unknown_topic_or_partition) {
            code = first_failure(code, context.report(failure_of(topic.error, fmt::format("topic '{}'", name))));
        }
    }
    CLI_CO_TRY(targets, co_await fetch_replication_targets(context.session, described));

    Output output(context, targets, asked.only);
    for (const std::string& name : described) {
        std::vector<ConfigEntry> configs;
        if (!asked.only.any()) {
            auto fetched = co_await fetch_configs(context.session, {ConfigEntity::Kind::topic, name}, {});
            if (!fetched) {
                code = first_failure(code, context.report(fetched.error()));
                continue;
            }
            configs = std::move(*fetched);
        }
        if (asked.only_overrides) {
            std::erase_if(configs, [](const ConfigEntry& config) { return config.is_default; });
            if (!configs.empty()) context.print(kafka_topic_line(name, *context.session.topic(name), configs));
            continue;
        }
        output.add(name, *context.session.topic(name), std::move(configs));
    }
    output.finish();
    co_return code;
}

}  // namespace moldau::cli
