#!/usr/bin/env python3
"""An unclean election drops records that Kafka's consumer has read; it must not begin anew."""

import rig
import verifiable

# isort: split
import apache_kafka
import moldau_broker
import processes
from cluster import Cluster

TOPIC = "truncated"
# The controller lives apart, because both brokers are down for a moment.
NODES = ["controller", "broker", "broker"]
SETTINGS = {**rig.SHORT_SESSIONS, "min.insync.replicas": 1}


class LoyalConsumer(verifiable.Consumer):
    """Keeps its metadata while no broker is up. By default it would drop it, rejoin its group, and go on from its
    committed offset. The tool commits no leader epoch, without which no broker can tell where the logs part."""

    def __init__(self, cluster):
        self.records = []
        settings = cluster.directory / "consumer.properties"
        settings.write_text("metadata.recovery.strategy=none\n")
        arguments = ("--topic", TOPIC, "--group-id", "loyal", "--verbose", "--group-protocol", "classic")
        main_class = apache_kafka.VERIFIABLE_CONSUMER
        verifiable.Tool.__init__(self, cluster, "consumer", main_class, *arguments, "--command-config", settings)


def elect_uncleanly(cluster):
    setting = ("--add", "unclean.leader.election.enable=true")
    moldau_broker.run("config", "alter", "--topic", TOPIC, *setting, "--bootstrap", cluster.bootstrap)
    which = ("--election-type", "unclean", "--topic", TOPIC, "--partition", 0)
    # The controller may have elected by itself meanwhile, which the tool calls an error.
    apache_kafka.java(apache_kafka.LEADER_ELECTION, "--bootstrap-server", cluster.bootstrap, *which, check=False)


class TruncationTest(verifiable.VerifiableTest):
    def test_consumer_goes_on_behind_the_records_that_are_left(self):
        with Cluster(NODES, rig.target, SETTINGS) as cluster:
            cluster.create_topic(TOPIC, 1)
            producer, consumer = verifiable.Producer(cluster, TOPIC), LoyalConsumer(cluster)
            producer.wait_for_more()
            ahead = cluster.wait_for_leader(TOPIC)
            (behind,) = (node for node in cluster.brokers if node is not ahead)
            behind.kill()
            producer.wait_for_more()
            consumer.wait_for(dict(producer.acknowledged))
            ahead.kill()
            behind.start()
            processes.wait_until(lambda: processes.answers(behind.port), "the broker that was behind")
            elect_uncleanly(cluster)
            self.assertIs(cluster.wait_for_leader(TOPIC), behind)
            ahead.start()
            cluster.wait_until_in_sync()
            producer.wait_for_more()
            producer.stop()
            newest = max(producer.acknowledged)
            consumer.wait_for({newest: producer.acknowledged[newest]})
            consumer.stop()
            numbers = [number for number, _, _ in consumer.records]
            self.assertEqual(len(numbers), len(set(numbers)), "no record was read again")
            offsets = [offset for _, _, offset in consumer.records]
            self.assertLess(len(set(offsets)), len(offsets), "some records were dropped, and others took their offsets")


if __name__ == "__main__":
    rig.main()
