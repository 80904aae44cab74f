#!/usr/bin/env python3
"""Every command that takes `--output json` prints JSON and nothing else. The commands are found in the help."""

import json
import pathlib
import re
import shlex
import subprocess
import tempfile
import unittest
import unittest.mock

import integration
from integration import processes

# isort: split
import aliases
import backups
import moldau_broker
import object_stores
import tiers
from mirrors import ANY_LOOPBACK_PORT, Site

# Each line runs after those before it. One with --execute runs without that flag first. One with "?" may fail.
ON_ONE_NODE = """
topic create t doomed --partitions 1
topic list
topic describe t
topic alter t --partitions 2
topic offsets t
topic sizes t
topic trim doomed --before 0 --execute
topic delete doomed
config alter --topic t --add retention.ms=3600000
config describe --topic t
cluster id
cluster describe
cluster health --wait 1m
cluster features
cluster features upgrade transaction.version=2
cluster api-versions
cluster tails
balancer enable
balancer pause
balancer resume
balancer disable
balancer status
schema register t-value {folder}/t.avsc
schema check t-value {folder}/t.avsc
schema list
schema get t-value
schema delete t-value
schema set-highest-id 100
perf --records 10
group reset-offsets g h --topic t --to-earliest --execute
client list
group list
group describe g
group delete-offsets g --topic t
group delete h
config alter --group workers --add errors.deadletterqueue.topic.name=dlq.work
topic create dlq.work
group redrive workers --execute
txn force-terminate payments
txn list
txn describe payments
txn describe-producers t --partition 0
txn find-hanging t
txn abort t --partition 0 --producer-id 1 --producer-epoch 0 --coordinator-epoch 0
user list
token list ?
acl list
quota list
topic create copied -c moldau.table.mode=text
table list
table describe copied
table flush copied
table resume copied
rule set narrow --prefix t --partitions ..100
rule list
rule check
rule delete narrow
log dump {segment}
migrate check ?
migrate status ?
apply --file {folder}/cluster.yaml --execute
mirror create dr --source {source} --topics m.* --execute
mirror alter dr --topics '(?i)M.*' --execute
mirror list
mirror describe dr
mirror alter dr --connections 2 --execute
mirror pause dr --execute
mirror resume dr --execute
mirror promote dr --execute
mirror attach dr --execute
mirror restore dr --execute
mirror rejoin dr --execute
mirror verify dr
mirror switch dr --execute ?
mirror failover dr --execute
mirror delete dr --execute
remote check --config {folder}/store.properties
remote list --config {folder}/store.properties
remote verify --config {folder}/store.properties
remote forget lr7z_0A1T7-rB_TesGAw1g --config {folder}/store.properties ?
remote new-generation ?
remote orphans --config {folder}/store.properties
remote restore --config {folder}/store.properties --topics tiered --as restored --execute
"""
ON_TWO_NODES = """
topic create t --partitions 2
partition move t:0 --replicas 2,1 --execute
partition move t:0 --replicas 1,2
partition moves
partition cancel t
partition elect
cluster quorum
cluster quorum add-controller --config {second}
cluster quorum remove-controller 2
cluster balance --execute
cluster drain 2 --undo
topic alter t --add min.insync.replicas=1
partition move t --replicas 1 --fewer-replicas --execute
cluster drain 2
cluster decommission 2 --execute
"""
AFTER_STOP = "cluster unregister 2"
IN_SANDBOX = """
sandbox status
sandbox pause 1
sandbox resume 1
sandbox stop 1
sandbox kill 1
sandbox start 1
"""


def commands_with_json(*words):
    text = moldau_broker.run(*words, "--help").stdout
    if re.search(r"(?m)^  (-o,)?--output", text):
        yield " ".join(words)
    for name in re.findall(r"(?m)^  ([\w-]+)", text.partition("Subcommands:\n")[2].partition("\n\n")[0]):
        yield from commands_with_json(*words, name)


class JsonOutputTest(unittest.TestCase):
    def check(self, lines, variables, **names):
        for line in lines.format(**names).strip().splitlines():
            for variant in dict.fromkeys((line.replace(" --execute", ""), line)):
                with self.subTest(variant), unittest.mock.patch.dict("os.environ", variables):
                    done = moldau_broker.run(*shlex.split(variant.rstrip("?")), "--output", "json", check=False)
                    if line.endswith("?") and done.returncode != 0 and not done.stdout:
                        continue
                    self.assertTrue(done.returncode == 0 or line.endswith("?"), done.stderr)
                    try:
                        for text in done.stdout.splitlines() if line.startswith("log dump") else [done.stdout]:
                            json.loads(text)
                    except ValueError:
                        self.fail(f"no JSON: {done.stdout[:300]!r}")

    def test_each_command_has_a_line(self):
        commands = list(commands_with_json())
        self.assertIn("cluster quorum add-controller", commands)
        lines = ON_ONE_NODE + ON_TWO_NODES + AFTER_STOP + IN_SANDBOX
        self.assertEqual([each for each in commands if not re.search(f"(?m)^{each}( |$)", lines)], [])

    def test_commands_in_a_sandbox(self):
        command = [moldau_broker.binary(), "sandbox", "--output", "json"]
        sandbox = self.enterContext(subprocess.Popen(command, stdout=subprocess.PIPE))
        self.addCleanup(sandbox.terminate)
        self.check(IN_SANDBOX, {"MOLDAU_SANDBOX": json.loads(sandbox.stdout.readline())["directory"]})

    def test_commands_on_one_node(self):
        folder = pathlib.Path(self.enterContext(tempfile.TemporaryDirectory()))
        (folder / "store").mkdir()
        store = object_stores.directory_settings(folder / "store")
        (folder / "store.properties").write_text("".join(f"{key}={value}\n" for key, value in store.items()))
        (folder / "t.avsc").write_text('"string"')
        (folder / "cluster.yaml").write_text("topics: [{name: declared, partitions: 1}]")
        registry = f"127.0.0.1:{processes.free_ports(1)[0]}"
        settings = ANY_LOOPBACK_PORT | tiers.NODE | store | {"moldau.registry.listener": registry}
        settings["moldau.tables.directory"] = folder / "tables"
        settings["authorizer.class.name"] = "org.apache.kafka.metadata.authorizer.StandardAuthorizer"
        node = self.enterContext(integration.broker(**settings, **{"super.users": "User:ANONYMOUS"}))
        source = self.enterContext(integration.broker(**ANY_LOOPBACK_PORT))
        Site(source.address).run("topic", "create", "mirrored")
        site = Site(node.address)
        tiers.create(site, "tiered")
        site.write("tiered", tiers.values(0, 1000), *tiers.SMALL_BATCHES)
        backups.wait_for_end(folder / "store", "tiered", 1)
        site.run("config", "alter", "--group", "workers", "--add", "share.auto.offset.reset=earliest")
        site.run("consume", "tiered", "--share-group", "workers", "-n", 1)
        transaction = ["kcat", "-b", node.address, "-P", "-t", "tiered", "-X", "transactional.id=payments"]
        subprocess.run(transaction, input=b"a\n", capture_output=True, check=True, timeout=processes.DEADLINE_S)
        variables = {"MOLDAU_BOOTSTRAP": node.address, "MOLDAU_REGISTRY": f"http://{registry}"}
        segment = next(node.data.glob("tiered-0/*.log"))
        self.check(ON_ONE_NODE, variables, folder=folder, source=source.address, segment=segment)

    def test_commands_on_two_nodes(self):
        with aliases.make_cluster(2) as cluster:
            variables = {"MOLDAU_BOOTSTRAP": f"127.0.0.1:{cluster.node(1).port}"}
            self.check(ON_TWO_NODES, variables, second=cluster.node(2).properties)
            cluster.node(2).stop()
            self.check(AFTER_STOP, variables)


if __name__ == "__main__":
    unittest.main()
