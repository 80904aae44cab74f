#!/usr/bin/env python3
"""`moldau` under the names of Kafka's tools for administrators, and of cub. The interop tests compare with Kafka's."""

import contextlib
import json
import os
import pathlib
import re
import signal
import tempfile
import unittest

import integration
from integration import processes

# isort: split
import aliases
import moldau_broker


class Case(unittest.TestCase):
    def run_line(self, line, status=0, stdin=""):
        """Returns the output, or after a failure the error."""
        done = aliases.run(line, stdin)
        self.assertEqual(done.returncode, status, done.stderr)
        return done.stderr if status else done.stdout


class ClusterTest(Case):
    @classmethod
    def setUpClass(cls):
        cls.cluster = cls.enterClassContext(aliases.make_cluster(2))
        cls.address = f"127.0.0.1:{cls.cluster.node(1).port}"

    def tool(self, name, arguments, **options):
        return self.run_line(f"kafka-{name} --bootstrap-server PLAINTEXT://{self.address} {arguments}", **options)

    def reassign(self, arguments, content, **options):
        return self.tool("reassign-partitions", f"{arguments} /dev/stdin", stdin=content, **options)

    def acls(self):
        rows = json.loads(moldau_broker.run("acl", "list", "-o", "json", "-b", self.address).stdout)
        return {f"{row['operation']} {row['pattern']} {row['name']}" for row in rows}

    def test_brokers_are_counted_as_in_the_examples_of_testcontainers(self):
        self.assertEqual(self.tool("log-dirs.sh", "--describe").count('"broker"'), 2)
        self.assertIn("no broker 7", self.tool("log-dirs", "--describe --broker-list 1,7", status=1))
        segment = next(self.cluster.node(1).directory.glob("*/__cluster_metadata-0/*.log"))
        self.assertEqual(self.run_line(f"kafka-metadata-shell --snapshot {segment} ls /brokers"), "1\n2\n")
        self.assertIn("log dump", self.run_line(f"kafka-metadata-shell --snapshot {segment} ls /topics", status=1))
        missing = self.run_line(f"kafka-metadata-shell --snapshot /missing{segment} ls /brokers", status=1)
        self.assertIn("not a log directory", missing)

    def test_acls_of_roles_are_added_once_and_removed_after_consent(self):
        roles = "--allow-principal User:a --producer --idempotent --consumer --topic t- --group g"
        self.tool("acls", f"--add {roles} --resource-pattern-type prefixed")
        topic = {f"{operation} prefixed t-" for operation in ("Read", "Write", "Describe", "Create")}
        added = topic | {"Read prefixed g", "IdempotentWrite literal kafka-cluster"}
        self.assertEqual(self.acls(), added)
        again = self.tool("acls.sh", f"--add {roles} --resource-pattern-type PREFIXED")
        self.assertEqual(again.count(" already exists.\n"), len(again.splitlines()))
        self.assertEqual(
            self.tool("acls", "--list --group group --resource-pattern-type match"),
            "Current ACLs for resource `ResourcePattern(resourceType=GROUP, name=g, patternType=PREFIXED)`:\n"
            "\t(principal=User:a, host=*, operation=READ, permissionType=ALLOW)\n\n",
        )
        removal = "--remove --topic t-1 --group g --resource-pattern-type match"
        self.assertIn("--force", self.tool("acls", removal, status=1))
        self.assertEqual(self.acls(), added)
        self.assertEqual(self.tool("acls", removal, stdin="Y\r\nn\r\n").count("(y/n)\n"), 2)
        self.assertEqual(self.acls(), added - topic)
        controller = f"127.0.0.1:{self.cluster.node(2).controller_port}"
        self.assertEqual(
            self.run_line(f"kafka-acls --bootstrap-controller {controller} --remove --force --cluster"), ""
        )
        processes.wait_until(lambda: self.acls() == {"Read prefixed g"}, "the removal at the broker")

    def test_wrong_command_lines_name_the_cause(self):
        for name, arguments, cause in (
            ("acls", "--list --colour red", "--colour is not supported"),
            ("acls", "--remove --force --topic --cluster", "--topic needs a value"),
            ("acls", "--list --authorizer-properties zookeeper.connect=z:2181", "--authorizer-properties is not"),
            ("acls", "--add --allow-principal User:a --group g --operation Write", "has no operation Write"),
            ("get-offsets", "--topic a --topic b", "--topic may be given only once"),
            ("get-offsets", "--topic " + "x" * 40_000, "longer than"),
            ("metadata-quorum", "--status", "describe"),
            ("reassign-partitions", "--list --throttle 1", "--throttle is not supported"),
            ("reassign-partitions", "--verify --reassignment-json-file /missing.json", "/missing.json"),
        ):
            with self.subTest(cause):
                self.assertIn(cause, self.tool(name, arguments, status=1))

    def test_help_lists_the_flags_of_the_tool(self):
        for name, flag in (
            ("acls", "--producer"),
            ("broker-api-versions", "--bootstrap-server"),
            ("cluster", "cluster-id"),
            ("configs", "--entity-type"),
            ("console-consumer", "--formatter"),
            ("console-producer", "--reader-property"),
            ("consumer-groups", "--reset-offsets"),
            ("storage", "--cluster-id"),
            ("topics", "--create"),
        ):
            with self.subTest(name):
                text = self.run_line(f"kafka-{name}.sh --help")
                self.assertTrue(text.startswith(f"Usage: kafka-{name}"), text)
                self.assertIn(flag, text)

    def test_offsets_skip_missing_topics_and_sort_as_text(self):
        self.tool("topics", "--create --topic wide --partitions 11")
        moldau_broker.run("produce", "wide", "--partition", "10", "-b", self.address, stdin="a\nb\n")
        self.assertEqual(self.tool("get-offsets", "--topic wide,missing --partitions 2,10"), "wide:10:2\nwide:2:0\n")
        self.assertEqual(self.tool("get-offsets", "--topic-partitions wide:10 --time -2"), "wide:10:0\n")
        self.assertEqual(self.tool("get-offsets", "--topic wide --time 4000000000"), "wide:10:0\n")
        self.tool("get-offsets", "--topic missing", status=1)

    def test_quorum_is_described_through_broker_and_controller(self):
        port = self.cluster.node(1).controller_port
        status = self.run_line(f"kafka-metadata-quorum --bootstrap-controller 127.0.0.1:{port} describe --status")
        fields = dict(re.findall(r"(\w+): +(.*)", status))
        self.assertEqual((fields["ClusterId"], fields["LeaderId"]), (self.cluster.id, "1"))
        self.assertEqual(json.loads(fields["CurrentVoters"])[0]["endpoints"], [f"CONTROLLER://127.0.0.1:{port}"])
        rows = [line.split() for line in self.tool("metadata-quorum", "describe --replication").splitlines()]
        self.assertEqual([row[-1] for row in rows], ["Status", "Leader", "Observer"])

    def test_throttled_move_is_listed_cancelled_and_completed(self):
        def throttles():
            return self.tool("configs", "--describe --topic large") + self.tool("configs", "--describe --broker 1")

        def verify():
            return self.reassign("--verify --reassignment-json-file", file)

        aliases.create_large_topic(self.address, "large")
        file = "\ufeff" + aliases.reassignment("large", [2]).replace(", ", ",\r\n")
        rollback = self.reassign("--execute --throttle 1 --reassignment-json-file", file).splitlines()[2]
        self.assertIn("large-0: replicas: 2,1. adding: 2. removing: 1.", self.tool("reassign-partitions", "--list"))
        self.assertIn("--additional", self.reassign("--execute --reassignment-json-file", file, status=1))
        self.assertIn("is still in progress", verify())
        self.reassign("--cancel --preserve-throttles --reassignment-json-file", file)
        self.assertIn("leader.replication.throttled.rate=1 ", throttles())
        self.assertIn("replica set is 1 rather than 2", verify())
        self.assertNotIn("throttled", throttles())
        self.reassign("--execute --reassignment-json-file", file)
        processes.wait_until(lambda: "large-0 is completed" in verify(), "the move")
        self.reassign(f"--execute --timeout {processes.DEADLINE_S}000 --reassignment-json-file", rollback)
        file = rollback
        processes.wait_until(lambda: "large-0-1 completed successfully.\nClearing" in verify(), "the rollback")

    def test_generated_assignment_uses_the_listed_brokers_evenly(self):
        self.tool("topics", "--create --topic uneven --replica-assignment 1,1,1,1")
        path = self.cluster.directory / "topics.json"
        path.write_text('{"version": 1,\r\n"topics": [{"topic": "uneven"}]}\r\n', encoding="utf-16")
        for brokers, expected in (("1,2", [[1], [1], [2], [2]]), ("2", [[2]] * 4)):
            arguments = f"--generate --topics-to-move-json-file {path} --broker-list {brokers}"
            proposed = json.loads(self.tool("reassign-partitions", arguments).splitlines()[-1])
            self.assertEqual(sorted(each["replicas"] for each in proposed["partitions"]), expected)

    def test_quota_is_set_shown_and_deleted(self):
        self.tool("configs", "--alter --client c --add-config producer_byte_rate=10485760,request_percentage=5")
        self.tool("configs", "--alter --entity-type clients --entity-name c --delete-config request_percentage")
        shown = self.tool("configs", "--describe --entity-type clients")
        self.assertEqual(shown, "Quota configs for client-id 'c' are producer_byte_rate=1.048576E7\n")

    def test_cub_counts_the_brokers(self):
        self.run_line(f"cub kafka-ready -b {self.address} 2 60 -c /dev/null")
        self.assertIn("found only 2", self.run_line(f"cub kafka-ready 3 0 -b {self.address}", status=1))
        self.assertIn("-b", self.run_line("cub kafka-ready 1 1 -z zookeeper:2181", status=2))
        self.assertIn("-c FILE", self.run_line(f"cub kafka-ready 1 1 -b {self.address} -s SSL", status=2))
        self.run_line("cub zk-ready zookeeper:2181 60")


class StartTest(Case):
    def setUp(self):
        self.directory = pathlib.Path(self.enterContext(tempfile.TemporaryDirectory()))
        self.registry_port, self.login_port = processes.free_ports(2)
        self.broker = moldau_broker.MoldauBroker(self.directory, overrides={"moldau.shards": integration.SHARDS})
        self.broker.format()
        self.file = self.directory / "server.properties"

    def start(self, name, *words, environment=None):
        link = self.directory / name
        if not link.exists():
            link.symlink_to(os.path.realpath(moldau_broker.binary()))
        server = processes.Server(name, [link, *map(str, words)], self.directory / f"{name}.log", environment)
        self.addCleanup(server.kill)
        return server

    def test_cub_waits_for_the_server_and_for_a_user_of_kafka_configs(self):
        login = f"127.0.0.1:{self.login_port}"
        client = self.directory / "client.properties"
        client.write_text(
            "security.protocol=SASL_PLAINTEXT\nsasl.mechanism=SCRAM-SHA-512\nsasl.username=alice\nsasl.password=a=b,c\n"
        )
        self.run_line(f"cub kafka-ready 1 0 -b {login}", status=1)
        self.run_line(f"cub sr-ready 127.0.0.1 {self.registry_port} 0", status=1)
        waiting = self.start("cub", "kafka-ready", 1, processes.DEADLINE_S, "-b", login, "-c", client)
        settings = self.broker.configuration()
        overrides = (
            f"listeners={settings['listeners']},SASL_PLAINTEXT://{login}",
            f"advertised.listeners={settings['advertised.listeners']},SASL_PLAINTEXT://{login}",
            "listener.security.protocol.map=PLAINTEXT:PLAINTEXT,CONTROLLER:PLAINTEXT,SASL_PLAINTEXT:SASL_PLAINTEXT",
            "sasl.enabled.mechanisms=SCRAM-SHA-512",
            f"moldau.registry.listener=127.0.0.1:{self.registry_port}",
        )
        server = self.start("kafka-server-start.sh", self.file, *(f"--override={each}" for each in overrides))
        alter = (
            f"kafka-configs --bootstrap-server {self.broker.address} --alter --entity-type users --entity-name alice"
        )
        for wrong in ("[password=hidden", "[pasword=hidden]", "password=a,hidden", "[password=a] hidden"):
            self.assertNotIn("hidden", self.run_line(f"{alter} --add-config SCRAM-SHA-512={wrong}", status=1))
        added = self.run_line(f"{alter} --add-config SCRAM-SHA-256=[password=x],SCRAM-SHA-512=[password=a=b,c]")
        self.assertEqual(added, "Completed updating config for user alice.\n")
        self.assertEqual(waiting.process.wait(processes.DEADLINE_S), 0)
        registry = f"cub sr-ready 127.0.0.1 {self.registry_port}"
        self.run_line(f"{registry} {processes.DEADLINE_S} --username alice --password a=b,c")
        self.assertIn("401", self.run_line(f"{registry} 0", status=1))
        self.assertEqual(server.stop(), 0)

    def test_daemon_logs_to_its_file_and_outlives_the_command(self):
        self.assertIn("Usage", self.run_line("kafka-server-start", status=1))
        self.assertIn("missing", self.run_line(f"kafka-server-start {self.directory}/missing", status=1))
        logs = self.directory / "logs"
        command = self.start("kafka-server-start", "-daemon", self.file, environment={"LOG_DIR": str(logs)})
        self.assertEqual(command.process.wait(processes.DEADLINE_S), 0)
        pid = process_with_argument(self.file)
        self.addCleanup(os.kill, pid, signal.SIGKILL)
        self.run_line(f"cub kafka-ready 1 {processes.DEADLINE_S} -b {self.broker.address}")
        processes.wait_until(lambda: moldau_broker.START_LINE in (logs / "kafkaServer.out").read_text(), "the log")


def process_with_argument(path):
    """Returns the id of the one process that was started with this file."""
    found = []
    for file in pathlib.Path("/proc").glob("[0-9]*/cmdline"):
        with contextlib.suppress(OSError):
            if os.fsencode(path) in file.read_bytes().split(b"\0"):
                found.append(int(file.parent.name))
    (pid,) = found
    return pid


if __name__ == "__main__":
    unittest.main()
