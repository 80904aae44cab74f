#!/usr/bin/env python3
"""The entry point starts brokers from the variables of other images, and their health checks and set-up lines work."""

import json
import os
import pathlib
import subprocess
import sys
import tempfile
import unittest

sys.path.insert(0, str(pathlib.Path(__file__).resolve().parents[1] / "lib"))

import aliases
import hosts
import moldau_broker
import processes
import secured

DENIED = 6
KAFKA_PHRASES = r"Transitioning from RECOVERY to RUNNING.*\[KafkaServer id=1\] started.*Kafka Server started"


class ContainerTest(unittest.TestCase):
    def setUp(self):
        self.root = pathlib.Path(self.enterContext(tempfile.TemporaryDirectory()))
        self.port, self.controller_port = processes.free_ports(2)
        self.environment = {
            "PATH": aliases.install(self.root),
            "MOLDAU_CONFIG": str(self.root / "server.properties"),
            "BROKER": f"127.0.0.1:{self.port}",
        }

    def variables(self, prefix):
        settings = {
            "NODE_ID": "1",
            "PROCESS_ROLES": "broker,controller",
            "LISTENERS": f"PLAINTEXT://127.0.0.1:{self.port},CONTROLLER://127.0.0.1:{self.controller_port}",
            "CONTROLLER_QUORUM_VOTERS": f"1@127.0.0.1:{self.controller_port}",
            "GROUP_INITIAL_REBALANCE_DELAY_MS": "0",
            "LOG_DIRS": str(self.root / "data"),
            "MOLDAU_HTTP_LISTENER": "",
        }
        return {prefix + name: value for name, value in settings.items()}

    def start(self, variables, script="etc/kafka/docker/run"):
        noise = {"KAFKA_HEAP_OPTS": "-Xmx1g", "KAFKA_PORT": "tcp://10.0.0.1:9092"}
        environment = self.environment | variables | noise
        command = [self.root / script]
        server = processes.Server("container", command, self.root / "log", environment)
        self.addCleanup(server.kill)
        return server

    def shell(self, line, status=0):
        done = subprocess.run(
            ["sh", "-c", line],
            env=os.environ | self.environment,
            capture_output=True,
            text=True,
            timeout=processes.DEADLINE_S,
        )
        self.assertEqual(done.returncode, status, done.stderr)
        return done.stderr if status else done.stdout

    def tool(self, name, arguments, status=0):
        return self.shell(f"kafka-{name} --bootstrap-server $BROKER {arguments}", status)

    def as_user(self, mechanism, name, password, line, status=0):
        settings = {"security.protocol": "SASL_PLAINTEXT", "sasl.mechanism": mechanism, "sasl.username": name}
        file = secured.write_properties(self.root / "client", settings | {"sasl.password": password})
        return self.shell(f"moldau {line} -b $BROKER --command-config {file}", status)

    def zookeeper_variables(self):
        variables = {
            name: value for name, value in self.variables("KAFKA_").items() if "_LOG_" in name or "HTTP" in name
        }
        return variables | {
            "KAFKA_ZOOKEEPER_CONNECT": "zookeeper:2181",
            "KAFKA_BROKER_ID": "1",
            "KAFKA_AUTHORIZER_CLASS_NAME": "kafka.security.authorizer.AclAuthorizer",
        }

    def test_former_single_node_does_not_become_a_voter_beside_new_volumes(self):
        self.environment |= self.zookeeper_variables() | {"KAFKA_AUTHORIZER_CLASS_NAME": ""}
        configure = "moldau storage configure --config $MOLDAU_CONFIG --default-log-dir $KAFKA_LOG_DIRS"
        self.shell(configure)
        self.environment["KAFKA_PROCESS_ROLES"] = "broker,controller"
        self.environment["KAFKA_CONTROLLER_QUORUM_VOTERS"] = "1@127.0.0.1:9190,2@127.0.0.2:9190"
        self.assertIn("ran as a single node", self.shell(configure, 2))
        self.environment["KAFKA_LOG_DIRS"] += "-new"
        self.shell(f"{configure} && {configure}")

    def test_kafka_phrases_come_once_the_broker_serves(self):
        [port] = processes.free_ports(1)
        common = self.variables("KAFKA_") | {"KAFKA_CONTROLLER_QUORUM_VOTERS": f"2@127.0.0.1:{self.controller_port}"}
        broker = self.start(
            common
            | {
                "KAFKA_PROCESS_ROLES": "broker",
                "KAFKA_LISTENERS": f"PLAINTEXT://127.0.0.1:{self.port}",
                "KAFKA_MOLDAU_HTTP_LISTENER": f"127.0.0.1:{port}",
            }
        )
        processes.wait_until(lambda: "metrics on" in broker.tail(), "the start of the broker", server=broker)
        self.assertNotIn("Kafka Server started", broker.tail())
        self.start(
            common
            | {
                "KAFKA_NODE_ID": "2",
                "KAFKA_PROCESS_ROLES": "controller",
                "KAFKA_LISTENERS": f"CONTROLLER://127.0.0.1:{self.controller_port}",
                "KAFKA_LOG_DIRS": str(self.root / "controller"),
                "MOLDAU_CONFIG": str(self.root / "controller.properties"),
            }
        )
        self.assertRegex(broker.wait_for_line("in Apache Kafka's words"), KAFKA_PHRASES)
        self.assertRegex(broker.tail(), "moldau ready .*\nin Apache Kafka's words")
        self.assertIn("(id: 1 ", self.tool("broker-api-versions", ""))

    def test_line_appended_to_confluent_script_formats_the_directory(self):
        with open(self.root / "etc/confluent/docker/configure", "a", encoding="ascii") as script:
            script.write("kafka-storage format --ignore-formatted -t MkU3OEVBNTcwNTJENDM2Qk -c $MOLDAU_CONFIG\n")
        variables = self.variables("KAFKA_") | {"KAFKA_LISTENER_NAME_A-B_SSL_CLIENT_AUTH": "required"}
        self.start(variables, "etc/confluent/docker/run").wait_for_line(moldau_broker.START_LINE)
        self.assertIn("cluster.id=MkU3OEVBNTcwNTJENDM2Qk", (self.root / "data/meta.properties").read_text())
        self.assertIn("listener.name.a-b.ssl.client.auth=required", (self.root / "server.properties").read_text())

    def test_bitnami_users_log_in_and_nobody_else(self):
        odd = 'q"u,o;te ${a:b}] ü'
        (self.root / "secret").write_bytes(b"\xef\xbb\xbf" + odd.encode() + b"\r\n")
        variables = self.variables("KAFKA_CFG_") | {
            "KAFKA_CFG_LISTENER_SECURITY_PROTOCOL_MAP": "PLAINTEXT:SASL_PLAINTEXT,CONTROLLER:SASL_PLAINTEXT",
            "KAFKA_CFG_SASL_MECHANISM_INTER_BROKER_PROTOCOL": "SCRAM-SHA-256",
            "KAFKA_CFG_SASL_MECHANISM_CONTROLLER_PROTOCOL": "PLAIN",
            "KAFKA_CLIENT_USERS": "alice,bob",
            "KAFKA_CLIENT_PASSWORDS": "first-secret,second-secret",
            "KAFKA_INTER_BROKER_USER": "broker",
            "KAFKA_INTER_BROKER_PASSWORD_FILE": str(self.root / "secret"),
            "KAFKA_CONTROLLER_PASSWORD": "third-secret",
        }
        server = self.start(variables)
        server.wait_for_line(moldau_broker.START_LINE)
        self.as_user("SCRAM-SHA-512", "alice", "first-secret", "topic create a")
        self.assertIn("a", self.as_user("PLAIN", "bob", "second-secret", "topic list").split())
        for mechanism in ("PLAIN", "SCRAM-SHA-256"):
            self.as_user(mechanism, "broker", odd.replace("ü", "\\u00fc"), "topic list")
            for name, password in (
                ("user", "bitnami"),
                ("alice", "second-secret"),
                ("controller_user", "third-secret"),
            ):
                self.as_user(mechanism, name, password, "topic list", status=DENIED)
        self.assertNotRegex(server.tail(1000), r"-secret|o;te|a:b|KAFKA_")
        server.stop()
        server = self.start(variables)
        server.wait_for_line("moldau: warning: variables set SCRAM users only on an empty volume")

    def test_zookeeper_authorizer_is_enforced_on_an_empty_volume(self):
        [open_port] = processes.free_ports(1)
        variables = self.zookeeper_variables() | {
            "KAFKA_LISTENERS": f"SASL_PLAINTEXT://127.0.0.1:{self.port},PLAINTEXT://127.0.0.1:{open_port}",
            "KAFKA_SASL_ENABLED_MECHANISMS": "PLAIN",
            "KAFKA_CFG_LISTENER_NAME_SASL_PLAINTEXT_PLAIN_SASL_JAAS_CONFIG": secured.plain_users(admin="a", bob="b"),
            "KAFKA_SUPER_USERS": "User:admin",
        }
        try:
            hosts.Hosts(0)  # The node's own controller takes port 9093.
        except hosts.NotPermitted as reason:
            self.skipTest(str(reason))
        server = self.start(variables)
        server.wait_for_line(moldau_broker.START_LINE)
        self.as_user("PLAIN", "bob", "b", "topic create b", status=DENIED)
        self.as_user("PLAIN", "admin", "a", "acl grant bob --operation Create --topic b")
        server.stop()
        self.start(variables).wait_for_line(moldau_broker.START_LINE)
        self.as_user("PLAIN", "bob", "b", "topic create b")
        self.shell(f"moldau topic create c -b 127.0.0.1:{open_port}", status=DENIED)
        self.assertIn("a login", self.shell("moldau cluster quorum -b 127.0.0.1:9093", status=1))

    def test_volume_of_a_zookeeper_broker_is_not_opened(self):
        (self.root / "data").mkdir()
        (self.root / "data/meta.properties").write_text("version=0\nbroker.id=1\ncluster.id=MkU3OEVBNTcwNTJENDM2Qk\n")
        server = self.start(self.zookeeper_variables())
        self.assertNotEqual(server.process.wait(processes.DEADLINE_S), 0)
        self.assertIn("ZooKeeper", server.tail().splitlines()[-1])

    def test_node_keeps_its_data_and_rejects_another_cluster_id(self):
        variables = self.variables("KAFKA_") | {"CLUSTER_ID": "MkU3OEVBNTcwNTJENDM2Qk"}
        self.tool("broker-api-versions", "", status=1)
        server = self.start(variables)
        self.assertEqual(self.tool("topics.sh", "--create --if-not-exists --topic a"), "Created topic a.\n")
        self.assertEqual(server.stop(), 0)
        server = self.start(variables)
        self.assertEqual(self.tool("topics", "--create --if-not-exists --topic a"), "")
        shown = self.shell("kafka-cluster.sh cluster-id --bootstrap-server PLAINTEXT://$BROKER")
        self.assertEqual(shown, "Cluster ID: MkU3OEVBNTcwNTJENDM2Qk\n")
        self.assertNotIn("KAFKA_", server.tail())
        server.stop()
        server = self.start(variables | {"CLUSTER_ID": "5L6g3nShT-eMCtK--X86sw"})
        self.assertNotEqual(server.process.wait(processes.DEADLINE_S), 0)
        self.assertIn("Invalid cluster.id", server.tail())

    def test_tools_do_the_usual_work(self):
        self.start(self.variables("KAFKA_CFG_"))
        keyed = "--property parse.key=true --property key.separator=:"
        acks = "--producer-property acks=all --request-required-acks 1"
        self.shell(f"printf 'k:1\\nk:2\\n' | kafka-console-producer --broker-list $BROKER --topic new {keyed} {acks}")
        self.assertEqual(self.tool("topics", "--list"), "new\n")
        self.assertRegex(self.tool("broker-api-versions.sh", ""), r"\(id: 1 rack: null.*\n\tProduce\(0\): ")
        reading = "--topic new --from-beginning --property print.key=true"
        self.assertEqual(self.tool("console-consumer", f"{reading} --group g --max-messages 1"), "k\t1\n")
        self.assertRegex(self.tool("consumer-groups", "--describe --group g"), r"\ng +new +0 +1 +2 +1 +-")
        self.assertEqual(self.tool("console-consumer", "--topic new --timeout-ms 100"), "")
        (self.root / "settings").write_bytes(b"\xef\xbb\xbfretention.ms = 5000\r\n\r\n")
        self.tool("configs", f"--alter --entity-type topics --entity-name new --add-config-file {self.root}/settings")
        self.assertIn("  retention.ms=5000 sensitive=false", self.tool("configs", "--describe --topic new"))
        self.assertEqual(len(self.shell("kafka-storage.sh random-uuid").strip()), 22)
        self.assertIn("--delete-config is not supported", self.tool("topics", "--alter --delete-config a", status=1))
        self.assertIn("missing", self.tool("topics", "--describe --topic missing", status=1))

        words = ("perf", "-n", "1000", "-o", "json", "-b", self.environment["BROKER"])
        self.assertEqual(json.loads(moldau_broker.run(*words).stdout)["consume"]["records"], 1000)
        self.assertEqual(self.tool("topics", "--list --exclude-internal"), "new\n")


if __name__ == "__main__":
    unittest.main()
