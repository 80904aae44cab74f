#include "kafka_tools/kafka_text.h"

#include <moldau/runtime/endpoint_text.h>

#include "output/table.h"

namespace moldau::cli {
namespace {

std::string_view entity_type_of(const ConfigEntity& entity) {
    using Kind = ConfigEntity::Kind;
    if (entity.kind == Kind::topic) return "topic";
    if (entity.kind == Kind::group) return "group";
    return entity.kind == Kind::broker ? "broker" : "broker-logger";
}

std::string_view kafka_source_of(std::string_view source) {
    if (source == "topic") return "DYNAMIC_TOPIC_CONFIG";
    if (source == "group") return "DYNAMIC_GROUP_CONFIG";
    if (source == "broker") return "DYNAMIC_BROKER_CONFIG";
    if (source == "brokers") return "DYNAMIC_DEFAULT_BROKER_CONFIG";
    if (source == "logger") return "DYNAMIC_BROKER_LOGGER_CONFIG";
    return source == "startup" ? "STATIC_BROKER_CONFIG" : "DEFAULT_CONFIG";
}

std::string cell_of(const std::string& text) {
    return text.empty() ? "-" : text;
}

template <class T>
std::string cell_of(const std::optional<T>& value) {
    return value ? fmt::format("{}", *value) : "-";
}

/// A table with some columns that only --verbose shows.
class GroupTable {
 public:
    /// The names of those columns begin with a plus.
    GroupTable(std::vector<std::string_view> names, bool is_verbose)
        : names_(std::move(names)), is_verbose_(is_verbose) {}

    void add(std::vector<std::string> cells) { rows_.push_back(std::move(cells)); }

    Table table() const {
        const auto is_shown = [this](std::size_t index) { return is_verbose_ || !names_[index].starts_with('+'); };
        std::vector<Column> columns;
        for (std::size_t i = 0; i < names_.size(); ++i)
            if (is_shown(i)) columns.push_back({std::string(names_[i].substr(names_[i].starts_with('+') ? 1 : 0))});
        Table table(std::move(columns));
        for (const std::vector<std::string>& row : rows_) {
            std::vector<std::string> cells;
            for (std::size_t i = 0; i < row.size(); ++i)
                if (is_shown(i)) cells.push_back(row[i]);
            table.add(std::move(cells));
        }
        return table;
    }

 private:
    std::vector<std::string_view> names_;
    bool is_verbose_;
    std::vector<std::vector<std::string>> rows_;
};

Table offsets_table_of(const GroupInfo& group, const std::vector<LagRow>& rows, bool is_verbose) {
    GroupTable table({"GROUP", "TOPIC", "PARTITION", "+LEADER-EPOCH", "CURRENT-OFFSET", "LOG-END-OFFSET", "LAG",
                      "CONSUMER-ID", "HOST", "CLIENT-ID"},
                     is_verbose);
    const MemberInfo nobody{};
    for (const LagRow& row : rows) {
        const MemberInfo& member = row.member == nullptr ? nobody : *row.member;
        table.add({group.id, row.partition.topic, std::to_string(row.partition.partition), cell_of(row.leader_epoch),
                   cell_of(row.committed), cell_of(row.log_end), cell_of(row.offset_lag()), cell_of(member.id),
                   cell_of(member.host), cell_of(member.client_id)});
    }
    return table.table();
}

/// "a:0,1;b:0"
std::string assignment_text(const TopicPartitionSet& partitions) {
    std::string text;
    std::string_view topic;
    for (const TopicPartition& each : partitions) {
        text += std::exchange(topic, each.topic) == each.topic ? "," : (text.empty() ? "" : ";") + each.topic + ":";
        text += std::to_string(each.partition);
    }
    return cell_of(text);
}

Table members_table_of(const GroupInfo& group, bool is_verbose) {
    GroupTable table({"GROUP", "CONSUMER-ID", "HOST", "CLIENT-ID", "#PARTITIONS", "+CURRENT-EPOCH",
                      "+CURRENT-ASSIGNMENT", "+TARGET-EPOCH", "+TARGET-ASSIGNMENT"},
                     is_verbose);
    for (const MemberInfo& member : group.members)
        table.add({group.id, member.id, cell_of(member.host), cell_of(member.client_id),
                   std::to_string(member.partitions.size()),
                   member.consumer ? std::to_string(member.consumer->epoch) : "-", assignment_text(member.partitions),
                   cell_of(group.target_epoch), member.consumer ? assignment_text(member.consumer->target) : "-"});
    return table.table();
}

Table state_table_of(const GroupInfo& group, std::string_view coordinator, bool is_verbose) {
    std::string_view address = coordinator.substr(coordinator.find('(') + 1);
    if (address.ends_with(')')) address.remove_suffix(1);
    GroupTable table({"GROUP", "COORDINATOR (ID)", "ASSIGNMENT-STRATEGY", "STATE", "+GROUP-EPOCH",
                      "+TARGET-ASSIGNMENT-EPOCH", "#MEMBERS"},
                     is_verbose);
    table.add({group.id, fmt::format("{} ({})", address, group.coordinator), cell_of(group.protocol), group.state,
               cell_of(group.epoch), cell_of(group.target_epoch), std::to_string(group.members.size())});
    return table.table();
}

}  // namespace

std::string kafka_name_of(const TopicPartition& name) {
    return fmt::format("{}-{}", name.topic, name.partition);
}

std::string kafka_endpoints_text(const std::vector<raft::Endpoint>& listeners, std::string_view separator) {
    std::vector<std::string> texts;
    for (const raft::Endpoint& each : listeners)
        texts.push_back(fmt::format("{}://{}", each.listener, to_text(runtime::Endpoint{each.host, each.port})));
    return fmt::to_string(fmt::join(texts, separator));
}

std::string kafka_topic_line(const std::string& name, const TopicInfo& topic, const std::vector<ConfigEntry>& configs) {
    std::vector<std::string> settings;
    for (const ConfigEntry& each : configs) settings.push_back(each.name + "=" + each.value.value_or("null"));
    const std::size_t factor = topic.partitions.empty() ? 0 : topic.partitions.begin()->second.replicas.size();
    return fmt::format("Topic: {}\tTopicId: {}\tPartitionCount: {}\tReplicationFactor: {}\tConfigs: {}\n", name,
                       topic.id.to_string(), topic.partitions.size(), factor, joined(settings));
}

// Metadata does not tell the eligible leaders. Kafka's tool prints N/A then too.
std::string kafka_partition_line(const TopicPartition& name, const PartitionInfo& partition) {
    return fmt::format("\tTopic: {}\tPartition: {}\tLeader: {}\tReplicas: {}\tIsr: {}\tElr: N/A\tLastKnownElr: N/A\n",
                       name.topic, name.partition,
                       partition.leader == no_node ? "none" : fmt::to_string(partition.leader),
                       joined(partition.replicas), joined(partition.isr));
}

std::string kafka_configs_text(const ConfigDescribe& asked, const std::vector<ConfigEntry>& configs) {
    const std::string_view type = entity_type_of(asked.entity);
    const bool is_default = asked.entity.name.empty();
    std::string text =
        is_default ? "Default configs for brokers in the cluster are:\n"
                   : fmt::format("{} configs for {} {} are:\n", asked.all ? "All" : "Dynamic", type, asked.entity.name);
    for (const ConfigEntry& each : configs) {
        if (!asked.all && !is_default && each.source != type && each.source != "logger") continue;
        text += fmt::format("  {0}={1} sensitive={2} synonyms={{{3}:{0}={1}}}\n", each.name,
                            each.value.value_or("null"), each.is_sensitive, kafka_source_of(each.source));
    }
    return text;
}

std::string kafka_altered_text(const ConfigEntity& entity) {
    if (entity.name.empty()) return "Completed updating default config for brokers in the cluster.\n";
    return fmt::format("Completed updating config for {} {}.\n", entity_type_of(entity), entity.name);
}

std::string kafka_group_text(const GroupInfo& group, std::string_view coordinator, const std::vector<LagRow>& rows,
                             const GroupDescribe& asked) {
    using View = GroupDescribe::View;
    const Table table = asked.view == View::offsets   ? offsets_table_of(group, rows, asked.verbose)
                        : asked.view == View::members ? members_table_of(group, asked.verbose)
                                                      : state_table_of(group, coordinator, asked.verbose);
    return table.empty() ? "" : "\n" + table.text();
}

std::string kafka_groups_text(const std::vector<ListedGroup>& groups, const GroupList& asked) {
    const auto line = [&asked](std::string_view group, std::string_view type, std::string_view state) {
        if (!asked.shows_state && !asked.shows_type) return fmt::format("{}\n", group);
        return fmt::format("{:25}{}{}\n", group, asked.shows_type ? fmt::format(" {:20}", type) : "",
                           asked.shows_state ? fmt::format(" {:20}", state) : "");
    };
    std::string text = asked.shows_state || asked.shows_type ? line("GROUP", "TYPE", "STATE") : "";
    for (const ListedGroup& group : groups) {
        if (!group.protocol_type.empty() && group.protocol_type != "consumer") continue;
        std::string type = group.type;
        if (!type.empty()) type.front() = static_cast<char>(std::toupper(static_cast<unsigned char>(type.front())));
        text += line(group.id, type, group.state);
    }
    return text;
}

std::string kafka_reset_text(const std::string& group, const std::vector<ResetStep>& steps) {
    Table table({{"GROUP"}, {"TOPIC"}, {"PARTITION"}, {"NEW-OFFSET"}});
    for (const ResetStep& step : steps)
        table.add({group, step.partition.topic, std::to_string(step.partition.partition), fmt::to_string(step.offset)});
    return "\n" + table.text();
}

}  // namespace moldau::cli
