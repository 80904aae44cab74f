#!/usr/bin/env python3
"""As Kafka's tools for ACLs, users, offsets, moves and the quorum, `moldau` has their output, status and effect."""

import base64
import itertools
import json
import re
import shlex
import unittest

import interop
from interop import apache_kafka, moldau_broker, processes

# isort: split
import aliases

TOOLS = {
    "acls": apache_kafka.ACLS,
    "configs": apache_kafka.CONFIGS,
    "get-offsets": apache_kafka.GET_OFFSETS,
    "log-dirs": apache_kafka.LOG_DIRS,
    "metadata-quorum": apache_kafka.METADATA_QUORUM,
    "reassign-partitions": apache_kafka.REASSIGN_PARTITIONS,
}
ALICE = "--allow-principal User:alice"
PRESENT_ACLS = (
    f"{ALICE} --allow-principal User:bob --producer --consumer --idempotent --topic logs-a --group g",
    f"{ALICE} --allow-host 10.0.0.1 --operation Read --topic logs-a --topic *",
    f"{ALICE} --deny-principal User:bob --operation Read --topic logs- --resource-pattern-type prefixed",
)
ACL_LINES = (
    "--list",
    "--list --topic logs-a --group g",
    "--list --topic logs-a --resource-pattern-type match",
    "--list --topic logs- --resource-pattern-type ANY",
    "--list --cluster --principal User:bob --principal User:nobody",
    "--list --topic missing",
    f"--add {ALICE} --topic t",
    f"--add {ALICE} --producer --topic t --topic u --transactional-id x --cluster --group ignored",
    f"--add {ALICE} --producer --idempotent --topic t --transactional-id x --resource-pattern-type prefixed",
    f"--add {ALICE} --consumer --topic logs-a --topic t --group h",
    f"--add {ALICE} --consumer --producer --topic t --group h --transactional-id x --allow-host ::1",
    f"--add {ALICE} --operation read --operation DescribeConfigs --topic logs-a --group g",
    f"--add {ALICE} --operation Read Write --topic t",
    f"--add {ALICE} --cluster kafka-cluster --operation ClusterAction --operation IdempotentWrite",
    f"--add {ALICE} --cluster --topic t --operation Create --resource-pattern-type=PREFIXED",
    f"--add {ALICE} --deny-principal User:bob --deny-host 10.0.0.2 --deny-host 10.0.0.3 --group *",
    f"--add {ALICE} --deny-host 10.0.0.2 --operation Describe --delegation-token token",
    f"--add {ALICE} --operation CreateTokens --operation DescribeTokens --user-principal User:bob",
    f"--add {ALICE} --operation TwoPhaseCommit --transactional-id ' x '",
    "-add -allow-principal ' User:CN=a b,O=ü ' --topic ' t ' --operation ' Read'",
    "--remove --force --topic logs-a",
    "--remove --force --topic logs-a --operation Write",
    "--remove --force --topic logs-a --resource-pattern-type match",
    "--remove --force --topic logs-",
    "--remove --force --topic logs- --resource-pattern-type any",
    "--remove --force --producer --idempotent --topic missing",
    f"--remove --force {ALICE} --topic logs-a",
    f"--remove --force {ALICE} --operation Read --topic logs-a",
    f"--remove --force {ALICE} --operation Read --topic logs-a --resource-pattern-type match",
    f"--remove --force {ALICE} --allow-host 10.0.0.1 --operation Read --topic logs-a --resource-pattern-type match",
    f"--remove --force {ALICE} --producer --idempotent --topic logs-a",
    f"--remove --force {ALICE} --consumer --topic logs-a --group g",
    "--remove --force --deny-principal User:bob --operation Read --topic logs- --resource-pattern-type prefixed",
)
WRONG_ACL_LINES = (
    "--topic t",
    "--add --topic t",
    f"--add {ALICE}",
    f"--add {ALICE} --topic",
    f"--add {ALICE} --topic t --group g --operation Write",
    f"--add {ALICE} --topic t --operation Read,Write",
    f"--add {ALICE} --topic t --resource-pattern-type match",
    f"--add {ALICE} --cluster --resource-pattern-type prefixed",
    f"--add {ALICE} --topic t --idempotent",
    f"--add {ALICE} --topic t --consumer",
    f"--add {ALICE} --topic t --group g --consumer --cluster",
    f"--add {ALICE} --topic t --producer --operation Read",
    "--add --deny-principal User:bob --topic t --producer",
    "--add --allow-principal alice --topic t",
    "--remove --force --topic logs-a --principal User:alice",
    f"--list {ALICE}",
)


def unordered(text):
    """Returns the lines, sorted as far as Java's tools print them in the order of a hash table."""
    blocks = [block.split("\n") for block in re.split(r"\n(?! ?\t)", text)]
    indents = sorted([line.partition("\t")[0] for line in block] for block in blocks)
    return indents, sorted([block[0], *sorted(line.lstrip() for line in block[1:])] for block in blocks)


class Comparison(unittest.TestCase):
    nodes = 1
    maxDiff = None

    @classmethod
    def setUpClass(cls):
        cls.cluster = cls.enterClassContext(aliases.make_cluster(cls.nodes))
        cls.server = f"--bootstrap-server 127.0.0.1:{cls.cluster.node(1).port}"
        command = apache_kafka.java_command("moldau.interop.ToolShell")
        cls.shell = processes.Server("tools", command, cls.cluster.directory / "tools.log", has_input=True)
        cls.addClassCleanup(cls.shell.kill)

    def kafka(self, name, arguments):
        """Returns the status and the output of Kafka's tool."""
        words = [TOOLS[name], *shlex.split(f"{self.server} {arguments}")]
        _, status, output = self.shell.ask("\t".join(words), "ended ").split(" ")
        return int(status), base64.b64decode(output).decode()

    def alias(self, name, arguments, stdin=""):
        done = aliases.run(f"kafka-{name} {self.server} {arguments}", stdin)
        return done.returncode, done.stdout

    def moldau(self, *words, **options):
        return moldau_broker.run(*words, *self.server.split(), **options).stdout

    def settle(self):
        """Waits until all nodes know the latest change, because Kafka's tools ask any of them."""

    def assert_same(self, name, arguments, comparable=str, reset=None, state=None, status=0):
        """Runs both tools, each after `reset`. Compares their outputs, unless they fail, and what `state` returns."""
        with self.subTest(f"{name} {arguments}"):
            results = []
            for tool in (self.kafka, self.alias):
                if reset:
                    reset()
                self.settle()
                ended, output = tool(name, arguments)
                self.settle()
                self.assertEqual(ended, status, f"{tool.__name__}: {output}")
                results.append((None if status else comparable(output), state and state()))
            self.assertEqual(*results)


class SingleNodeTest(Comparison):
    def acls(self):
        return json.loads(self.moldau("acl", "list", "-o", "json"))

    def reset_acls(self):
        for principal in {acl["principal"] for acl in self.acls()}:
            self.moldau("acl", "revoke", principal, "--all")
        for line in PRESENT_ACLS:
            self.assertEqual(self.alias("acls", f"--add {line}")[0], 0)

    def test_acls(self):
        for line in ACL_LINES:
            self.assert_same("acls", line, unordered, self.reset_acls, self.acls)
        self.reset_acls()
        present = self.acls()
        for line in WRONG_ACL_LINES:
            self.assert_same("acls", line, status=1)
        # Without a terminal, Kafka's tool fails after its question.
        for line in ("--remove --topic logs-a", f"--remove {ALICE} --topic logs-a --operation Read"):
            question = self.kafka("acls", line)[1].partition("Error while")[0]
            self.assertEqual(self.alias("acls", line), (1, question))
        self.assertEqual(self.acls(), present)

    def test_users_and_quotas(self):
        def state():
            return self.moldau("user", "list"), self.moldau("quota", "list")

        def settings(text):
            return sorted(
                (line.partition(" are ")[0], sorted(re.findall(r"(\S+=\S+?)(?:, |$)", line)))
                for line in text.split("\n")
            )

        changes = (
            ("--entity-type users --entity-name alice", "SCRAM-SHA-256", "[iterations=8192,password=a=b,c]"),
            ("--user alice", "SCRAM-SHA-512", "[password=secret]"),
            ("--user alice", "producer_byte_rate", "10485760"),
            ("--user alice", "request_percentage", "12.5"),
            ("--entity-type users --entity-default", "consumer_byte_rate", "1024"),
            ("--entity-type clients --entity-name c --entity-type users --entity-default", "consumer_byte_rate", "1e9"),
            ("--user bob --client c", "producer_byte_rate", "9999999"),
            ("--client-defaults --user bob", "producer_byte_rate", "1"),
            ("--client-defaults", "controller_mutation_rate", "0.0005"),
            ("--entity-type ips --entity-name 10.0.0.1", "connection_creation_rate", "10"),
        )
        for entity, key, value in changes:
            add, delete = f"--alter {entity} --add-config {key}={value}", f"--alter {entity} --delete-config {key}"
            self.assert_same("configs", add, reset=lambda line=delete: self.alias("configs", line), state=state)
            self.assert_same("configs", delete, reset=lambda line=add: self.alias("configs", line), state=state)
            self.assert_same("configs", delete, status=1)
            self.alias("configs", add)
        for entity in (
            *(entity for entity, _, _ in changes),
            "--entity-type users",
            "--entity-type clients",
            "--entity-type ips",
            "--entity-type users --entity-type clients",
            "--entity-type users --entity-name bob --entity-type clients",
            "--user nobody",
        ):
            self.assert_same("configs", f"--describe {entity}", settings)
        for line in (
            "--user a --add-config SCRAM-SHA-256=[password=x],producer_byte_rate=1",
            "--user a --add-config SCRAM-SHA-256=[iterations=10,password=x]",
            "--user a --add-config unknown=1",
            "--user-defaults --add-config SCRAM-SHA-256=[password=x]",
            "--entity-type users --add-config producer_byte_rate=1",
        ):
            self.assert_same("configs", f"--alter {line}", state=state, status=1)

    def test_offsets(self):
        self.moldau("topic", "create", "wide", "wide-2", "--partitions", "12")
        self.moldau("produce", "wide", "--partition", "10", stdin="a\nb\nc\n")
        self.moldau("consume", "wide", "--group", "readers", "--from-beginning", "--exit-at-end")
        self.moldau("topic", "trim", "wide:10", "--before", "1", "--execute")
        self.cluster.wait_until_in_sync()
        times = ("-1", "-2", "-3", "-4", "-5", "-6", "earliest", "max-timestamp", "0", "4000000000", "4000000000000")
        for line in (
            "",
            "--exclude-internal-topics",
            "--topic wide.*,missing --partitions 2,10,77",
            "--topic-partitions wide:10,wide:77,wide-2:9-,:0,missing,w.*:1-3",
            *(f"--topic wide --time {time}" for time in times),
        ):
            self.assert_same("get-offsets", line)
        for line in (
            "--topic missing",
            "--topic wide --partitions 77",
            "--topic wide --time yesterday",
            "--topic wide --topic-partitions wide:0",
            "--topic __consumer_offsets --exclude-internal-topics",
        ):
            self.assert_same("get-offsets", line, status=1)


class ClusterTest(Comparison):
    nodes = 3
    rates = itertools.count(1)

    def settle(self):
        # A node confirms a change once its own metadata has it.
        for node in self.cluster.nodes:
            change = f"quota set --user barrier --produce {next(self.rates)} -b 127.0.0.1:{node.port}"
            moldau_broker.run(*change.split())

    def test_log_dirs(self):
        def ordered(text):
            *lines, described = text.splitlines()
            described = json.loads(described)
            for broker in described["brokers"]:
                broker["logDirs"].sort(key=lambda directory: directory["logDir"])
            return lines, json.dumps(described)

        self.moldau("topic", "create", "sized", "--replica-assignment", "2:3")
        self.moldau("produce", "sized", stdin="a\n")
        for line in ("--topic-list sized,missing", "--topic-list sized --broker-list 3,1"):
            self.assert_same("log-dirs", f"--describe {line}", ordered)
        for line in ("", "--describe --broker-list 7"):
            self.assert_same("log-dirs", line, status=1)

    def test_quorum(self):
        def steady(text):
            """Replaces the figures that advance, but for the first digits of times."""
            text = re.sub(r"(?m)^(HighWatermark|MaxFollowerLag\w*)(: +)-?\d+$", r"\1\2N", text)
            text = re.sub(r"(?m)^(\d +\t\S+\t)\d+ *\t\d+ *\t", r"\1N\tN\t", text)
            return re.sub(r"\b\d{13}\b|\d+ ms ago *", lambda found: "AGE" if "ago" in found[0] else found[0][:4], text)

        def voters():
            replicas = json.loads(self.moldau("cluster", "quorum", "-o", "json"))["replicas"]
            return {each["node"]: each["directory_id"] for each in replicas if each["role"] != "observer"}

        def make_voter():
            processes.wait_until(lambda: 2 in voters() or self.alias("metadata-quorum", add)[0] == 0, "a new voter")

        def make_observer():
            processes.wait_until(
                lambda: 2 not in voters() or self.alias("metadata-quorum", remove)[0] == 0, "one voter"
            )

        add = f"--command-config {self.cluster.node(2).properties} add-controller"
        make_voter()
        remove = f"remove-controller -i 2 --controller-directory-id={voters()[2]}"
        for line in ("describe --status", "describe --replication", "describe --replication --human-readable"):
            self.assert_same("metadata-quorum", line, steady)
        for line in (f"{add} --dry-run", f"{remove} --dry-run", f"{remove} --dry-run --unregister"):
            self.assert_same("metadata-quorum", line, state=voters)
        for line in ("describe", "describe --status --replication", "describe --status --human-readable", add):
            self.assert_same("metadata-quorum", line, status=1)
        self.assert_same("metadata-quorum", add, reset=make_observer, state=voters)
        self.assert_same("metadata-quorum", remove, reset=make_voter, state=voters)

    def file(self, content):
        path = self.cluster.directory / f"{len(list(self.cluster.directory.iterdir()))}.json"
        path.write_text(content)
        return path

    def throttles(self, topic):
        """Returns those of the topic, and of the brokers between which it moves."""
        entities = (("--topic", topic), ("--broker", "1"), ("--broker", "2"))
        outputs = [self.alias("configs", f"--describe {' '.join(each)}")[1] for each in entities]
        return [re.findall(r"(?m)^  (\S*(?:throttled|io\.max)\S*)", output) for output in outputs]

    def test_reassignment(self):
        name = "reassign-partitions"
        aliases.create_large_topic(self.cluster.bootstrap, "large")
        away = f"--reassignment-json-file {self.file(aliases.reassignment('large', [2]))}"

        def state():
            return self.alias(name, "--list"), self.throttles("large")

        def cancel():
            self.assertEqual(self.alias(name, f"--cancel {away}")[0], 0)
            processes.wait_until(lambda: self.throttles("large") == [[], [], []], "no throttles")
            processes.wait_until(lambda: not list(self.cluster.node(2).directory.glob("*/large-0")), "no copy")

        def execute():
            self.assertEqual(self.alias(name, f"--execute {away} --throttle 1 --additional")[0], 0)

        for line in ("--list", f"--verify {away}", f"--cancel {away}", f"--verify {away} --preserve-throttles"):
            self.assert_same(name, line)
        self.assert_same(name, f"--execute {away} --throttle 1", reset=cancel, state=state)
        for line in ("--list", f"--verify {away}", f"--execute {away} --additional --throttle 2"):
            self.assert_same(name, line, reset=execute, state=state)
        self.assert_same(name, f"--execute {away}", status=1, state=state)
        self.assert_same(name, f"--cancel {away}", reset=execute, state=state)
        self.assert_same(name, f"--cancel {away} --preserve-throttles", reset=execute, state=state)
        cancel()
        for content in (
            "{",
            '{"partitions":[]}',
            aliases.reassignment("large", [9]),
            aliases.reassignment("large", [2, 2]),
            aliases.reassignment("large", []),
            aliases.reassignment("missing", [1]),
            aliases.reassignment("large", [1, 2], log_dirs=["any"]),
            aliases.reassignment("large", [1], log_dirs=["/missing"]),
        ):
            self.assert_same(name, f"--execute --reassignment-json-file {self.file(content)}", status=1, state=state)
        larger = f"--reassignment-json-file {self.file(aliases.reassignment('large', [1, 2]))}"
        self.assert_same(name, f"--execute {larger} --disallow-replication-factor-change", status=1, state=state)

    def test_reassignment_to_log_directories(self):
        name = "reassign-partitions"
        self.moldau("topic", "create", "small", "--replica-assignment", "1")
        timeout = f"--timeout {processes.DEADLINE_S}000"
        paths = ((1, self.cluster.node(1).data), (2, self.cluster.node(2).further_log_dirs[0]))
        home, away = (
            f"--reassignment-json-file {self.file(aliases.reassignment('small', [node], log_dirs=[str(path)]))}"
            for node, path in paths
        )

        def wait_for(file):
            processes.wait_until(lambda: "Clearing" in self.alias(name, f"--verify {file}")[1], "the end of the move")

        def go_home():
            self.assertEqual(self.alias(name, f"--execute {home} --additional {timeout}")[0], 0)
            wait_for(home)

        line = f"--execute {away} --replica-alter-log-dirs-throttle 1000000 {timeout}"
        self.assert_same(name, line, reset=go_home, state=lambda: (self.throttles("small"), wait_for(away)))
        elsewhere = aliases.reassignment("small", [2], log_dirs=[str(self.cluster.node(2).data)])
        for file in (away, home, f"--reassignment-json-file {self.file(elsewhere)}"):
            self.assert_same(name, f"--verify {file}")

        topics = self.file('{"topics":[{"topic":"small"}],"version":1}')
        self.assert_same(name, f"--generate --topics-to-move-json-file {topics} --broker-list 3")
        self.assert_same(name, f"--generate --topics-to-move-json-file {topics} --broker-list 3,3", status=1)
        missing = self.file('{"topics":[{"topic":"missing"}]}')
        self.assert_same(name, f"--generate --topics-to-move-json-file {missing} --broker-list 3", status=1)


if __name__ == "__main__":
    interop.main()
