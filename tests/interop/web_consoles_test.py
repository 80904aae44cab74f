#!/usr/bin/env python3
"""The calls of the Java client that the web consoles kafka-ui and AKHQ make."""

import interop
from interop import apache_kafka

ANSWERS = """\
describeCluster: 1 node, controller 1, 7 operations, id of 22
describeConfigs of a broker: true
describeFeatures: true
describeAcls: SecurityDisabledException
describeClientQuotas: {}
describeMetadataQuorum: 1
createTopics
listTopics: true
describeTopics: [0 led by 1 of [1], 1 led by 1 of [1]]
describeConfigs of a topic: -1, DYNAMIC_TOPIC_CONFIG, documented: true
listOffsets earliest: 0
listOffsets latest: 10
listOffsets by time: 4
offsetsForTimes: 0
endOffsets: 10
describeLogDirs: [true]
describeProducers: 1
listConsumerGroups: [readers Empty]
describeConsumerGroups: Empty at 1, members: 0
listConsumerGroupOffsets: {seen-0=7}
alterConsumerGroupOffsets
listConsumerGroupOffsets: {seen-0=3}
deleteConsumerGroupOffsets
listConsumerGroupOffsets: {}
deleteConsumerGroups
deleteConsumerGroups: GroupIdNotFoundException
incrementalAlterConfigs of a topic
describeConfigs of a topic: 5000
incrementalAlterConfigs of a broker
describeConfigs of a broker: 1
createPartitions
alterPartitionReassignments
deleteRecords: 4
alterReplicaLogDirs
alterClientQuotas
deleteTopics
""".splitlines()


class WebConsoles(interop.BrokerTest):
    def test_calls_get_the_answers_of_apache_kafka(self):
        answers = apache_kafka.java("moldau.interop.AdminCalls", self.broker.address).stdout.splitlines()
        self.assertEqual(answers, ANSWERS)


if __name__ == "__main__":
    interop.main()
