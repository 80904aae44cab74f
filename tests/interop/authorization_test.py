#!/usr/bin/env python3
"""Every API denies and hides what Apache Kafka does, for users with one right and for users with all rights but one.

Moldau is asked twice: as one node, and as a broker that forwards to a separate controller.
"""

import collections
import json
import unittest

import interop

# isort: split
import apache_kafka
import moldau_broker
import processes
import secured

OPERATIONS = {
    "TOPIC": "READ WRITE CREATE DELETE ALTER DESCRIBE DESCRIBE_CONFIGS ALTER_CONFIGS",
    "GROUP": "READ DELETE DESCRIBE DESCRIBE_CONFIGS ALTER_CONFIGS",
    "TRANSACTIONAL_ID": "WRITE DESCRIBE",
    "CLUSTER": "CREATE DELETE ALTER DESCRIBE CLUSTER_ACTION DESCRIBE_CONFIGS ALTER_CONFIGS IDEMPOTENT_WRITE",
    "DELEGATION_TOKEN": "DESCRIBE",
    "USER": "CREATE_TOKENS DESCRIBE_TOKENS",
}
USERS = [
    "none",
    "all",
    *(
        f"{kind}-{resource}-{operation}"
        for kind in ("only", "except")
        for resource, operations in OPERATIONS.items()
        for operation in operations.split()
    ),
]
DENIALS = {29: "topic", 30: "group", 31: "cluster", 53: "transactional id", 65: "token"}
NAMES = {"topic", "group", "transaction", "nobody", "User:nobody"}
# Beside the error of a denied request, Kafka repeats its names.
ECHOING = {
    "CreateDelegationToken",
    "ElectLeaders",
    "AlterPartitionReassignments",
    "ListPartitionReassignments",
    "Fetch",
}
# Kafka's controller lists these APIs, but has no handler for them.
NOT_COMPARED = {"controller DescribeDelegationToken usual", "controller DescribeUserScramCredentials usual"}
JAAS = secured.plain_users(**dict.fromkeys(["admin", *USERS], "p"))
SETTINGS = {
    "listener.security.protocol.map": "PLAINTEXT:SASL_PLAINTEXT,CONTROLLER:SASL_PLAINTEXT",
    "sasl.enabled.mechanisms": "PLAIN",
    "sasl.mechanism.inter.broker.protocol": "PLAIN",
    "sasl.mechanism.controller.protocol": "PLAIN",
    "listener.name.plaintext.plain.sasl.jaas.config": JAAS,
    "listener.name.controller.plain.sasl.jaas.config": JAAS,
    "authorizer.class.name": secured.AUTHORIZER,
    "super.users": "User:admin",
    "delegation.token.secret.key": "key",
    "offsets.topic.num.partitions": 1,
    "transaction.state.log.num.partitions": 1,
    "offsets.topic.replication.factor": 1,
    "transaction.state.log.replication.factor": 1,
    "transaction.state.log.min.isr": 1,
    "share.coordinator.state.topic.num.partitions": 1,
    "share.coordinator.state.topic.replication.factor": 1,
    "share.coordinator.state.topic.min.isr": 1,
}


def verdict(value, key=""):
    """Returns the denials, names of resources and authorized operations that a response contains."""
    if isinstance(value, dict):
        return {fact for inner, of in value.items() for fact in verdict(of, inner)}
    if isinstance(value, list):
        return {fact for each in value for fact in verdict(each, key)}
    if key.endswith("rrorCode") and value in DENIALS:
        return {f"{DENIALS[value]} denied"}
    if key.endswith("uthorizedOperations") and value >= 0:
        return {f"{key} {value:b}"}
    return {f"shows {value}"} if value in NAMES else {"closed"} if value == "closed" else set()


def verdicts_of(broker, controller):
    printed = apache_kafka.java(
        "moldau.interop.Rights", broker.address, f"127.0.0.1:{controller.controller_port}", *USERS, timeout_s=600
    )
    verdicts = {
        (line["question"], line["user"]): verdict(line["response"])
        for line in map(json.loads, printed.stdout.splitlines())
    }
    for (question, _), facts in verdicts.items():
        if question.split()[1] in ECHOING and any(fact.endswith("denied") for fact in facts):
            facts -= {f"shows {name}" for name in NAMES}
    return verdicts


class AuthorizationTest(unittest.TestCase):
    @classmethod
    def setUpClass(cls):
        with apache_kafka.KafkaBroker(overrides=SETTINGS) as kafka:
            cls.expected = verdicts_of(kafka, kafka)

    def check(self, given):
        self.assertGreater(len(given), 100 * len(USERS))
        differences = collections.defaultdict(list)
        for (question, user), ours in given.items():
            kafka = self.expected[question, user]
            if ours != kafka and question not in NOT_COMPARED:
                differences[
                    f"{question}: only Kafka {sorted(kafka - ours)}, only Moldau {sorted(ours - kafka)}"
                ].append(user)
        found = [f"{difference}: {len(users)} users, such as {users[:3]}" for difference, users in differences.items()]
        self.assertFalse(bool(found), "\n" + "\n".join(found))

    def test_one_node(self):
        with moldau_broker.MoldauBroker(overrides=SETTINGS) as node:
            self.check(verdicts_of(node, node))

    def test_broker_with_a_separate_controller(self):
        ports, cluster_id = processes.free_ports(2), apache_kafka.random_uuid()
        roles = (
            {
                "node.id": 2,
                "process.roles": "controller",
                "listeners": f"CONTROLLER://127.0.0.1:{ports[1]}",
                "advertised.listeners": f"CONTROLLER://127.0.0.1:{ports[1]}",
            },
            {"process.roles": "broker", "listeners": f"PLAINTEXT://127.0.0.1:{ports[0]}"},
        )
        controller, broker = (moldau_broker.MoldauBroker(ports=ports, overrides=SETTINGS | role) for role in roles)
        for node, flags in ((controller, ["--standalone"]), (broker, [])):
            properties = secured.write_properties(node.directory / "server.properties", node.configuration())
            moldau_broker.run("storage", "format", "--cluster-id", cluster_id, "--config", properties, *flags)
            self.enterContext(node)
        self.check(verdicts_of(broker, controller))


if __name__ == "__main__":
    interop.main()
