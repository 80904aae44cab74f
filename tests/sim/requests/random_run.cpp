// Single requests of any API alternate with scripts that lead to states which single requests seldom reach.

#include "rules.h"
#include "runs.h"

namespace moldau::sim::requests {
namespace {

constexpr int process_runs = 3;
constexpr int turns_per_process_run = 100;

// NOLINTBEGIN(bugprone-suspicious-missing-comma): long scripts span lines
constexpr std::string_view scripts[] = {
    // Records
    "Metadata Topics[]=~;Produce;Produce;Produce;ListOffsets;Fetch port=broker;DeleteRecords",
    "Fetch port=broker SessionEpoch=0;Produce;Fetch port=broker SessionId=$session SessionEpoch=1;"
    "Fetch port=broker SessionId=$session SessionEpoch=2",
    "IncrementalAlterConfigs;IncrementalAlterConfigs;DescribeConfigs;Produce",
    "IncrementalAlterConfigs resource_type=2 Name=cleanup.policy Value=compact;Produce;Produce;Produce;Produce",
    "DeleteTopics;CreateTopics;Metadata AllowAutoTopicCreation=1;CreatePartitions;Metadata Topics[]=~",
    "UpdateFeatures",
    // Transactions
    "InitProducerId ProducerId=-1 ProducerEpoch=-1;AddPartitionsToTxn;Produce;Produce;DescribeProducers",
    "InitProducerId;AddPartitionsToTxn;Produce;AddOffsetsToTxn;"
    "TxnOffsetCommit member= generation=-1 GroupInstanceId=~;EndTxn;DescribeTransactions",
    "AddOffsetsToTxn;TxnOffsetCommit;OffsetFetch;WriteTxnMarkers;EndTxn",
    // Groups
    "JoinGroup member=;JoinGroup;SyncGroup;Heartbeat;OffsetCommit;DescribeGroups",
    "JoinGroup;SyncGroup;OffsetCommit;LeaveGroup;OffsetDelete;DeleteGroups",
    "ConsumerGroupHeartbeat MemberId=$new_member MemberEpoch=0 TopicPartitions[]=0;ConsumerGroupHeartbeat;"
    "ConsumerGroupHeartbeat;OffsetCommit;ConsumerGroupDescribe",
    "ConsumerGroupHeartbeat;ConsumerGroupHeartbeat MemberEpoch=-1|-2",
    "StreamsGroupHeartbeat MemberId=$new_member MemberEpoch=0 ActiveTasks[]=0 StandbyTasks[]=0;"
    "StreamsGroupHeartbeat;StreamsGroupHeartbeat;OffsetCommit;StreamsGroupDescribe",
    "StreamsGroupHeartbeat;StreamsGroupHeartbeat MemberEpoch=-1|-2",
    // Other brokers
    "BrokerRegistration;BrokerHeartbeat;AlterPartitionReassignments;Metadata Topics[]=~;"
    "Fetch port=broker ReplicaId=$broker;AssignReplicasToDirs;AlterPartitionReassignments;ElectLeaders",
    "BrokerRegistration;BrokerHeartbeat;DeleteTopics topic=remote Topics[]=1 TopicNames[]=1;"
    "CreateTopics topic=remote partition=0 NumPartitions=-1 ReplicationFactor=-1 Assignments[]=1 BrokerIds[]=2 "
    "Configs[]=0;Metadata Topics[]=~;AlterPartition topic=remote partition=0 PartitionEpoch=0;"
    "AlterPartitionReassignments topic=remote;AlterPartition topic=remote PartitionEpoch=1|2;"
    "AssignReplicasToDirs topic=remote;BrokerHeartbeat WantShutDown=0|1;ElectLeaders topic=remote",
};
// NOLINTEND(bugprone-suspicious-missing-comma)

constexpr std::string_view quorum_scripts[] = {
    "DescribeQuorum;Fetch FetchOffset=0 LastFetchedEpoch=0;FetchSnapshot;Fetch",
    "DescribeQuorum;UpdateRaftVoter;RemoveRaftVoter;Vote",
    "DescribeQuorum;BeginQuorumEpoch;EndQuorumEpoch",
};

constexpr std::string_view voter_script =
    "DescribeQuorum;Fetch FetchOffset=$offset;AddRaftVoter Name=CONTROLLER AckWhenCommitted=0;DescribeQuorum;"
    "Fetch FetchOffset=$offset;UpdateRaftVoter Name=CONTROLLER;RemoveRaftVoter;AddRaftVoter port=broker";

Subject quorum_subject(SimRandom& random) {
    Subject subject{{"topic", "__cluster_metadata"},
                    {"partition", "0"},
                    {"port", "controller"},
                    {"Topics[]", "1"},
                    {"Partitions[]", "1"},
                    {"ReplicaId", "$broker"},
                    {"LastFetchedEpoch", "$leader_epoch"}};
    subject.merge(draw_subject(random));
    return subject;
}

Style draw_style(SimRandom& random) {
    constexpr unsigned extreme_per_mille[] = {0, 0, 10, 30, 100, 300};
    return {.extreme_per_mille = extreme_per_mille[random.below(std::size(extreme_per_mille))],
            .uses_latest_version = random.chance(300),
            .wait = std::chrono::milliseconds(random.chance(150) ? 0 : 600)};
}

/// Plays one of `selection`, a script for the quorum, or a single request.
void take_turn(Client& client, SimRandom& random, std::span<const std::string_view> selection) {
    const Style style = draw_style(random);
    const bool is_for_quorum = random.chance(50);
    const Subject subject = is_for_quorum ? quorum_subject(random) : draw_subject(random);
    if (is_for_quorum) selection = quorum_scripts;
    const std::string_view script = random.coin() ? selection[random.below(selection.size())] : client.draw_api();
    if (script != "AddRaftVoter") client.play(script, subject, style);
    if (script.starts_with("DeleteTopics") && random.chance(800)) client.refresh();
    if (random.chance(20)) client.pause(random.duration({}, std::chrono::seconds(15)));
}

}  // namespace

void run_random_requests(std::uint64_t seed, Outcomes& outcomes) {
    Target target(seed, {});
    Client client(target, outcomes);
    SimRandom random = target.simulation().split("turns");
    // A run with few scripts goes deeper into their part of the broker.
    const std::size_t first = random.below(std::size(scripts));
    std::vector<std::string_view> selection(random.coin() ? 4 : std::size(scripts));
    for (std::size_t i = 0; i < selection.size(); ++i) selection[i] = scripts[(first + i) % std::size(scripts)];

    for (int run = 0; run < process_runs; ++run) {
        for (int turn = 0; turn < turns_per_process_run; ++turn) take_turn(client, random, selection);
        if (random.coin()) client.drain();
        client.restart();
    }
    // Last, because the quorum is lost once it has a voter that does not exist.
    const Subject voter = quorum_subject(random);
    client.play(voter_script, voter, draw_style(random));
    const Subject subject = draw_subject(random);
    client.play(selection.front(), subject, draw_style(random));
    client.drain();
    target.stop();
}

}  // namespace moldau::sim::requests
