#include "rules.h"

#include <cmath>
#include <unordered_map>

#include <moldau/base/number.h>
#include <moldau/protocol/text.h>

namespace moldau::sim::requests {
namespace {

/// Keys, separated by spaces, and their rule.
constexpr std::pair<std::string_view, std::string_view> field_rules[] = {
    // Types
    {"bool int8 int16 uint16 uint32 float64", "0|1"},
    {"int32 int64", "0|1|100"},
    {"string bytes", "a|b"},
    {"uuid", "$directory"},
    {"records", "$batch"},
    {"BrokerEpoch", "$broker_epoch"},
    {"LeaderEpoch", "$leader_epoch"},
    {"NodeId", "$broker"},
    {"Offset", "$offset|$offset|0"},
    {"PartitionIndex", "$partition"},
    {"ProducerEpoch", "$producer_epoch"},
    {"ProducerId", "$producer_id"},
    {"Timestamp", "-1|-2|-3|-4|-5|-6|0|$now"},
    // Topics and records
    {"Name Topic TopicName TopicNames SubscribedTopicNames ConsumerProtocolSubscription.Topics", "$topic"},
    {"TopicId", "$topic_id"},
    {"DeleteTopics.Name", "~"},
    {"TimeoutMs RebalanceTimeoutMs", "100|1000|5000"},
    {"ValidateOnly VerifyOnly WantFence WantShutDown AllowAutoTopicCreation", "0|0|0|0|1"},
    {"NumPartitions Count", "2|3|4"},
    {"ReplicationFactor", "1|1|-1|2"},
    {"CreateTopics.Assignments[] ForgottenTopicsData[] OfflineLogDirs[] CordonedLogDirs[]", "0|0|0|0|0|1"},
    {"CreatePartitions.Assignments[]", "~|~|1"},
    {"Acks", "-1|-1|-1|-1|1|1|1|0"},
    {"MaxBytes PartitionMaxBytes ResponsePartitionLimit", "1|300|1000000"},
    {"AlterReplicaLogDirs.Path", "/data"},
    {"ReplicaId", "-1|-1|-1|$broker"},
    {"LastFetchedEpoch", "-1|$leader_epoch"},
    {"SessionId", "0"},
    {"SessionEpoch", "-1|0"},
    // Settings
    {"ResourceType ResourceTypes", "$resource_type"},
    {"ResourceName", "$resource_name"},
    {"Configs.Name ConfigurationKeys", "$setting"},
    {"Configs.Value", "$setting_value"},
    {"Configs[]", "0|1|1|2"},
    {"ConfigOperation", "0|0|0|0|0|1|2|3"},
    {"EntityType", "user|client-id|ip"},
    {"Feature", "metadata.version|kraft.version|transaction.version|group.version|eligible.leader.replicas.version"},
    {"MaxVersionLevel", "0|1|2"},
    {"UpgradeType EndpointType", "1|2"},
    // Groups
    {"GroupId GroupIds Groups GroupsNames Key CoordinatorKeys", "$group"},
    {"MemberId", "$member"},
    {"GroupInstanceId InstanceId", "$instance"},
    {"GenerationId GenerationIdOrMemberEpoch MemberEpoch", "$generation"},
    {"SessionTimeoutMs TransactionTimeoutMs", "500|10000|60000"},
    {"ProtocolType", "consumer"},
    {"ProtocolName Protocols.Name", "range"},
    {"Protocols.Metadata", "$subscription"},
    {"Assignments.Assignment", "$assignment"},
    {"UserData", "~"},
    {"SubscribedTopicRegex TransactionalIdPattern", "~|~|~||t.*|.*1"},
    {"ServerAssignor", "~|uniform|range"},
    {"ConsumerGroupHeartbeat.TopicPartitions[]", "~|0|1"},
    {"SubtopologyId", "0"},
    {"Subtopologies.SourceTopics", "$topic"},
    {"StateChangelogTopics.Name", "changelog"},
    {"StateChangelogTopics.Partitions", "0"},
    {"SourceTopicRegex[] WarmupTasks[] TopicConfigs[]", "0"},
    {"RepartitionSinkTopics[] RepartitionSourceTopics[] CopartitionGroups[]", "0|0|0|1"},
    {"RetentionTimeMs DurationFilter", "-1|1000"},
    {"StatesFilter StateFilters", "Empty|Stable|Ongoing"},
    {"TypesFilter", "classic|consumer"},
    // Transactions
    {"TransactionalId TransactionalIds V3AndBelowTransactionalId", "$transactional_id"},
    {"TransactionVersion CoordinatorEpoch", "0|1|2"},
    // Nodes
    {"ClusterId", "$cluster_id"},
    {"Listeners.Name LeaderEndpoints.Name", "PLAINTEXT|CONTROLLER"},
    {"Host", "broker1|absent"},
    {"Port", "9092|9093"},
    {"Features[]", "$feature_count"},
    {"Features.Name", "$feature"},
    {"MinSupportedVersion IsMigratingZkBroker SecurityProtocol LeaderRecoveryState Enable2Pc KeepPreparedTxn", "0"},
    {"MaxSupportedVersion", "100"},
    {"LogDirs[] ApiVersions.NodeId Vote.VoterId BeginQuorumEpoch.VoterId", "1"},
    {"Vote.VoterDirectoryId BeginQuorumEpoch.VoterDirectoryId", "AAAAAAAAAAAAAAAAAAAAAA"},
    {"CurrentMetadataOffset", "1000000"},
    {"Replicas BrokerIds NewIsr", "$replica"},
    {"Replicas[]", "~|1|1|2|2|3"},
    {"PartitionEpoch", "$partition_epoch"},
    {"Vote.ReplicaEpoch BeginQuorumEpoch.LeaderEpoch EndQuorumEpoch.LeaderEpoch", "$next_leader_epoch"},
    {"SnapshotId.EndOffset", "$snapshot_end"},
    {"SnapshotId.Epoch", "$snapshot_epoch"},
    {"RequestData", "$request"},
    {"RequestPrincipal", "$principal"},
    {"ClientHostAddress", "four|sixteen-bytes-ip"},
};

std::string extreme_integer(SimRandom& random, int size_bytes, std::int64_t ordinary) {
    const std::int64_t max = INT64_MAX >> (64 - 8 * size_bytes);
    const auto near = static_cast<std::int64_t>(static_cast<std::uint64_t>(ordinary) + random.below(5) - 2);
    const auto small = static_cast<std::int64_t>(random.below(33));
    const std::int64_t values[] = {-max - 1, -max, -2, -1, 0, 1, near, near, small, INT16_MAX, max / 2, max - 1, max};
    return std::to_string(values[random.below(std::size(values))]);
}

std::string extreme_text(SimRandom& random) {
    // The longest topic name, the longest text, and texts that a suffix makes too long.
    constexpr std::size_t sizes[] = {249, 250, protocol::max_text_bytes - 37, protocol::max_text_bytes};
    const std::size_t size = sizes[random.below(std::size(sizes))];
    std::string text(size, random.coin() ? 'x' : '\xff');
    if (random.chance(250)) return text;
    if (random.chance(50)) return {"a\0b", 3};
    return choose(random,
                  "~|~||| |.|..|a/b|t_2|t0|g0|1|-1|99999999999999999999|{}|(|*|,|\n|\xc3|\xf0\x9f\x98\x80|member0|"
                  "instance|txn0|__consumer_offsets|__transaction_state|__cluster_metadata");
}

}  // namespace

std::vector<std::string_view> split(std::string_view text, char separator) {
    std::vector<std::string_view> parts;
    while (true) {
        const std::size_t end = text.find(separator);
        parts.push_back(text.substr(0, end));
        if (end == std::string_view::npos) return parts;
        text.remove_prefix(end + 1);
    }
}

std::string choose(SimRandom& random, std::string_view rule) {
    const std::vector<std::string_view> choices = split(rule, '|');
    return std::string(choices[random.below(choices.size())]);
}

std::optional<std::string_view> find_rule(std::string_view key) {
    static const auto rules = [] {
        std::unordered_map<std::string_view, std::string_view> by_key;
        for (const auto& [keys, rule] : field_rules)
            for (const std::string_view each : split(keys, ' ')) by_key.emplace(each, rule);
        return by_key;
    }();
    const auto rule = rules.find(key);
    return rule == rules.end() ? std::nullopt : std::optional(rule->second);
}

Subject draw_subject(SimRandom& random) {
    return {{"topic", choose(random, random.chance(30) ? "__consumer_offsets|__transaction_state" : "t0|t0|t1|t.2")},
            {"partition", choose(random, "0|0|1")},
            {"group", choose(random, "g0|g0|g1|g2")},
            {"client", choose(random, "0|0|1|1|2|3")},
            {"broker", choose(random, "2|3")},  // they exist only in requests; the real one is 1
            {"resource_type", choose(random, "2|2|2|4|4|16|32")}};
}

std::string extreme_value(SimRandom& random, Wire wire, int size_bytes, std::string ordinary) {
    switch (wire) {
        case Wire::integer:
            return extreme_integer(random, size_bytes, parse_number<std::int64_t>(ordinary).value_or(0));
        case Wire::uuid:
            return (random.coin() ? Uuid::from_halves(0, random.below(3)) : random.uuid()).to_string();
        case Wire::bytes:
            if (ordinary.empty() || random.chance(300)) return extreme_text(random);
            return random.coin() ? ordinary + ordinary : ordinary.substr(0, random.below(ordinary.size()));
        default:
            return extreme_text(random);
    }
}

std::vector<std::string> setting_values(const metadata::ConfigDef& setting) {
    using enum metadata::ConfigType;
    std::string_view by_type = "sticky|*|0:1|a,b|,";
    if (setting.type == boolean) by_type = "true| FALSE ";
    if (setting.type == real) by_type = "0|0.5|-1|4.9e-324|1e308|NaN|Infinity|-Infinity";
    if (setting.type == short_integer) by_type = "32767|-32768|-1|0|1";
    if (setting.type == integer) by_type = "2147483647|-2147483648|-1|0|1| +100 ";
    if (setting.type == long_integer) by_type = "9223372036854775807|-9223372036854775808|-1|0|1|9223372036854";
    std::vector<std::string> values;
    for (const std::string_view value : split(by_type, '|')) values.emplace_back(value);
    for (const std::string_view choice : split(setting.valid.choices, ',')) values.emplace_back(choice);
    for (const double bound : {setting.valid.min, setting.valid.max})
        if (std::isfinite(bound) && std::abs(bound) > 1) values.push_back(fmt::format("{:.0f}", bound));
    values.emplace_back(protocol::max_text_bytes, '9');
    if (setting.default_value != nullptr) values.emplace_back(setting.default_value);
    return values;
}

}  // namespace moldau::sim::requests
