#!/usr/bin/env python3
"""The same scripted calls leave the same records in the broker's metadata log as in Apache Kafka's.

What no two runs share is given a name at its first appearance: ids, epochs, ports. NoOps are dropped, and records
whose order Kafka leaves open are brought into one.
"""

import json
import re
import unittest

import interop
from interop import apache_kafka

UUID = re.compile(r"^[A-Za-z0-9_-]{22}$")
# Levels of features that are not finalised differ with what a broker offers; these two every node has.
COMPARED_FEATURES = ("kraft.version", "metadata.version")


class Normaliser:
    def __init__(self, broker):
        self._ports = {broker.port: "broker port", broker.controller_port: "controller port"}
        self._names = {}

    def _name(self, kind, value):
        return self._names.setdefault((kind, value), f"{kind} {sum(1 for known, _ in self._names if known == kind) + 1}")

    def value(self, key, value):
        if isinstance(value, dict):
            return {inner: self.value(inner, of) for inner, of in value.items()}
        if isinstance(value, list):
            values = [self.value(key, each) for each in value]
            if key == "features":
                values = sorted((each for each in values if each["name"] in COMPARED_FEATURES), key=lambda each: each["name"])
            return values
        if key == "brokerEpoch":
            return self._name("epoch", value)
        if key == "port":
            return self._ports.get(value, value)
        if isinstance(value, str) and UUID.match(value):
            return self._name("id", value)
        return value


def records(broker):
    """The records of the metadata log, as JSON in the order of the log, normalised."""
    dump = apache_kafka.dump_log(broker.data / "__cluster_metadata-0" / "00000000000000000000.log", "--cluster-metadata-decoder")
    normaliser = Normaliser(broker)
    found = []
    for line in dump.splitlines():
        if not line.startswith("|"):
            continue
        text = line.split("headerKeys: [] ", 1)[1]
        name, _, body = text.partition(" ")
        record = json.loads(body)
        if name == "payload:":
            name = record.pop("type")
        if name == "REGISTER_CONTROLLER_RECORD":
            # Kafka's controller and broker register in either order.
            found.insert(max(i for i, (each, _) in enumerate(found) if each == "LeaderChange") + 1, (name, record))
        elif name != "NO_OP_RECORD":
            found.append((name.rstrip(":"), record))
    found = [(name, normaliser.value("", record)) for name, record in found]
    return in_one_order(without_repeated_fencing(found))


def without_repeated_fencing(found):
    """Kafka fences a broker that has shut down once more when its session ends."""
    kept, fenced = [], set()
    for name, record in found:
        change = record.get("data", {})
        if name == "BROKER_REGISTRATION_CHANGE_RECORD" and "fenced" in change:
            epoch = change["brokerEpoch"]
            if change["fenced"] == 1 and epoch in fenced:
                continue
            (fenced.add if change["fenced"] == 1 else fenced.discard)(epoch)
        kept.append((name, record))
    return kept


def in_one_order(found):
    """Two freedoms that Kafka has: when a broker's log directories are said not to be cordoned, between its registration
    and its first change, and in which order the partitions of a broker change that comes or goes."""
    ordered, run = [], []
    for record in found:
        if run and record[0] != "PARTITION_CHANGE_RECORD":
            ordered += sorted(run, key=json.dumps)
            run = []
        if record[0] == "PARTITION_CHANGE_RECORD":
            run.append(record)
        elif "cordonedLogDirs" in record[1].get("data", {}):
            registration = max(i for i, (name, _) in enumerate(ordered) if name == "REGISTER_BROKER_RECORD")
            ordered.insert(registration + 1, record)
        else:
            ordered.append(record)
    return ordered + sorted(run, key=json.dumps)


def without_crashed_replicas(log):
    """Drops `lastKnownElr` of a partition from the first crash of an eligible replica on, since Moldau records that
    replica there (docs/reference/deviations.md). Such a crash empties the eligible replicas and changes nothing else."""
    affected = set()
    for name, record in log:
        if name == "PARTITION_CHANGE_RECORD":
            change = record["data"]
            partition = (change["topicId"], change["partitionId"])
            if change.get("eligibleLeaderReplicas") == [] and "isr" not in change:
                affected.add(partition)
            if partition in affected:
                change.pop("lastKnownElr", None)
    return log


def scripted(broker, script, *arguments):
    """Runs the script, stops the broker, starts and stops it once more, and reads its log."""
    broker.start()
    apache_kafka.java(f"moldau.interop.{script}", broker.address, *arguments, timeout_s=180)
    broker.stop()
    broker.start()
    broker.stop()
    return records(broker)


class MetadataLog(unittest.TestCase):
    maxDiff = None

    def compare(self, reference, ours, least):
        self.assertGreater(len(reference), least)
        self.assertEqual(*([json.dumps(record, indent=1) for record in log] for log in (ours, reference)))

    def brokers(self, **arguments):
        for broker in (apache_kafka.KafkaBroker(**arguments), interop.new_broker(**arguments)):
            self.addCleanup(broker.close)
            yield broker

    def test_the_script_leaves_the_records_that_apache_kafka_writes(self):
        self.compare(*(scripted(broker, "ScriptedMetadata") for broker in self.brokers()), least=60)

    def test_failures_of_brokers_leave_the_records_that_apache_kafka_writes(self):
        # Brokers that crash are fenced soon.
        settings = {"broker.session.timeout.ms": 6000, "broker.heartbeat.interval.ms": 500}
        settings["auto.leader.rebalance.enable"] = "false"  # Moldau would return leaders sooner
        logs = [scripted(broker, "ScriptedFailures", f"127.0.0.1:{broker.controller_port}")
                for broker in self.brokers(overrides=settings)]
        self.compare(*(without_crashed_replicas(log) for log in logs), least=60)


if __name__ == "__main__":
    interop.main()
