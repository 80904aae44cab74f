#!/usr/bin/env python3
"""`moldau sandbox`: its start, its command, its node commands and its end."""

import json
import os
import pathlib
import pty
import re
import signal
import socket
import struct
import subprocess
import unittest

import integration  # noqa: F401

# isort: split
import processes
import wire
from moldau_broker import ROOT
from sandboxes import SandboxCase, is_alive


class Command(SandboxCase):
    def test_real_client_finds_topics_and_registry_by_the_variables(self):
        declared = self.home / "cluster.yaml"
        declared.write_text("topics:\n  - name: invoices\n    partitions: 2\n")
        script = """
            echo tea | kcat -b "$KAFKA_BOOTSTRAP_SERVERS" -P -t orders -X transactional.id=shop 2>/dev/null
            kcat -b "$KAFKA_BOOTSTRAP_SERVERS" -G billing orders -o beginning -c 1 -q
            moldau topic list -o json
            moldau schema list --registry "$SCHEMA_REGISTRY_URL" -o json"""
        done = self.run_script(script, "--topic", "orders:6", "--apply", declared)
        record, topics, subjects = done.stdout.splitlines()
        self.assertEqual((record, subjects), ("tea", "[]"))
        partitions = {each["name"]: each["partitions"] for each in json.loads(topics)}
        self.assertEqual((partitions["invoices"], partitions["orders"]), (2, 6))
        self.assertEqual(self.directories(), [])

    def test_only_a_topic_with_its_own_retention_deletes_old_records(self):
        script = """
            moldau topic create own --config retention.ms=1000 >/dev/null
            for topic in plain own; do echo '{"value":"tea","timestamp":1000}' | moldau produce $topic --json; done
            while [ -n "$(moldau consume own --from-beginning --exit-at-end)" ]; do sleep 0.1; done
            moldau consume plain --from-beginning --exit-at-end"""
        self.assertEqual(self.run_script(script, "--topic", "plain").stdout, "tea\n")

    def test_exit_code_is_the_commands(self):
        for words, code in ((["sh", "-c", "exit 42"], 42), (["sh", "-c", "kill $$"], 143), (["no-such-program"], 127)):
            self.assertEqual(self.moldau("sandbox", "--", *words, check=False).returncode, code, words)
        self.assertEqual(self.moldau("sandbox", "--", "echo", "--nodes", "kill", "-vx").stdout, "--nodes kill -vx\n")

    def test_profile_of_another_cluster_does_not_reach_the_command(self):
        self.environment["MOLDAU_PROFILE"] = "production"
        self.assertIn("orders", self.run_script("moldau topic list", "--topic", "orders").stdout)

    def test_command_gets_a_signal_while_its_cluster_still_runs(self):
        script = "trap 'moldau topic create last; exit 3' TERM; echo started; while :; do sleep 0.05; done"
        sandbox = self.spawn("sandbox", "--", "sh", "-c", script)
        self.assertEqual(sandbox.stdout.readline(), "started\n")
        sandbox.terminate()
        self.assertIn("Created topic last", sandbox.stdout.read())
        self.assertEqual(sandbox.wait(), 3)

    def test_ctrl_c_reaches_the_command_once_and_no_node(self):
        script = "trap 'echo caught; go=1' INT; echo started; until [ $go ]; do sleep 0.05; done; moldau topic create x"
        child, terminal = pty.fork()
        if child == 0:
            os.execvpe("moldau", ["moldau", "sandbox", "--", "sh", "-c", script], self.environment)
        with os.fdopen(terminal, "r+b", buffering=0) as screen:
            lines = [screen.readline()]
            screen.write(b"\x03")
            while b"Created topic" not in lines[-1]:
                lines.append(screen.readline())
            self.assertEqual(os.waitpid(child, 0)[1], 0)
        self.assertEqual(b"".join(lines).count(b"caught"), 1)

    def test_ctrl_c_ends_a_loop_of_sandboxes(self):
        script = "for lap in 1 2; do moldau sandbox -- sh -c 'echo started; read line'; done"
        child, terminal = pty.fork()
        if child == 0:
            os.execvpe("bash", ["bash", "-c", script], self.environment)
        with os.fdopen(terminal, "r+b", buffering=0) as screen:
            screen.readline()
            screen.write(b"\x03")
            processes.wait_until(lambda: not is_alive(child), "the end of the loop")
            self.assertEqual(os.waitstatus_to_exitcode(os.waitpid(child, 0)[1]), -signal.SIGINT)

    def test_children_of_a_cancelled_command_end(self):
        sandbox = self.spawn("sandbox", "--", "sh", "-c", "sh -c 'echo $$; exec sleep 600'; true")
        child = int(sandbox.stdout.readline())
        sandbox.terminate()
        processes.wait_until(lambda: not is_alive(child), "the end of the command's child")

    def test_printed_variables_are_enough_for_commands(self):
        sandbox = self.spawn("sandbox", "--secure", "--data-dir", self.home / "ann's data")
        line = next(line for line in sandbox.stdout if line.startswith("For commands: "))
        script = line.removeprefix("For commands: ") + "moldau topic list; moldau schema list"
        subprocess.run(["sh", "-ec", script], env=self.environment, check=True, capture_output=True)


class Readiness(SandboxCase):
    def test_write_join_and_transaction_succeed_at_the_first_attempt(self):
        init_producer_id, member_id_required = 22, 79
        nodes = {node["id"]: node for node in self.start("--nodes", 3, "--topic", "orders")["nodes"]}
        links = {
            number: self.enterContext(wire.Connection(int(node["address"].rpartition(":")[2])))
            for number, node in nodes.items()
        }

        def coordinator(kind):
            body = links[1].call(wire.FIND_COORDINATOR, 1, wire.text("shop") + bytes([kind]))
            _, error, message_size = struct.unpack_from(">ihh", body)
            self.assertEqual(error, 0)
            return links[struct.unpack_from(">i", body, 8 + max(message_size, 0))[0]]

        def error_of(body):
            return struct.unpack_from(">h", body, 4)[0]

        protocols = wire.text("consumer") + wire.array([wire.text("range") + struct.pack(">i", 0)])
        join = wire.text("shop") + struct.pack(">ii", 10_000, 10_000) + wire.text("") + protocols
        self.assertEqual(error_of(coordinator(0).call(wire.JOIN_GROUP, 4, join)), member_id_required)
        begin = wire.text("shop") + struct.pack(">i", 10_000)
        self.assertEqual(error_of(coordinator(1).call(init_producer_id, 1, begin)), 0)
        (topic,) = self.query("topic", "describe", "orders", "-b", nodes[1]["address"])
        self.assertEqual(links[topic["partitions"][0]["leader"]].produce("orders", wire.record_batch([b"tea"])), 0)


class Mistakes(SandboxCase):
    def assert_rejected(self, words, code, text):
        done = self.moldau("sandbox", *words, check=False)
        self.assertEqual(done.returncode, code, done.stderr)
        self.assertIn(text, done.stderr)
        self.assertEqual(self.directories(), [])

    def test_failed_start_names_its_cause_and_leaves_nothing(self):
        wrong = self.home / "wrong.yaml"
        wrong.write_text("topcs: {}\n")
        self.assert_rejected(["--override", "num.partitions=many"], 2, "num.partitions")
        self.assert_rejected(["--override", "log.dirs=/tmp"], 2, "--data-dir")
        self.assert_rejected(["--override", "group.consumer.assignors=my.Assignor"], 1, "my.Assignor")
        self.assert_rejected(["--override", "offsets.topic.replication.factor=3"], 2, "--nodes")
        authorizer = "authorizer.class.name=org.apache.kafka.metadata.authorizer.StandardAuthorizer"
        self.assert_rejected(["--override", authorizer], 2, "__consumer_offsets")
        self.assert_rejected(["--topic", "orders:0"], 2, "orders:6")
        self.assert_rejected(["--apply", wrong], 2, "topcs")
        self.assert_rejected(["npm", "test"], 2, "moldau sandbox -- npm")
        self.assert_rejected(["--"], 2, "a command must follow")
        self.assert_rejected(["kill", "1"], 4, "no sandbox is running")

    def test_misspelled_setting_gives_a_warning(self):
        self.assertIn("num.partitions", self.run_script("true", "--override", "num.partition=3").stderr)
        self.assertEqual(self.run_script("true", "--nodes", 2).stderr, "")

    def test_taken_port_is_left_alone(self):
        with socket.create_server(("127.0.0.1", 0)) as other:
            port = other.getsockname()[1]
            self.assert_rejected(["--port", port, "--topic", "orders"], 1, f"port {port}, which is taken")


class Nodes(SandboxCase):
    def test_each_command_returns_once_the_cluster_has_reacted(self):
        sandbox = self.start("--nodes", 3, "--topic", "orders:3")
        written = []
        for down, up in (("kill", "start"), ("stop", "start"), ("pause", "resume")):
            victim = self.query("cluster", "quorum", "-b", sandbox["bootstrap_servers"])["leader"]
            address = sandbox["nodes"][victim % 3]["address"]
            for verb, in_sync in ((down, 2), (up, 3)):
                self.moldau("sandbox", verb, victim)
                (topic,) = self.query("topic", "describe", "orders", "-b", address)
                self.assertEqual([len(each["in_sync_replicas"]) for each in topic["partitions"]], [in_sync] * 3, verb)
                written.append(f"{down}-{verb}")
                self.moldau("produce", "orders", "-b", address, input=written[-1])
        read = self.moldau("consume", "orders", "--from-beginning", "-e", "-b", sandbox["bootstrap_servers"])
        self.assertEqual(sorted(read.stdout.split()), sorted(written))

    def test_started_node_leads_its_partitions_again_unless_rebalancing_is_off(self):
        for flags, leads_again in (([], True), (["--override", "auto.leader.rebalance.enable=False"], False)):
            sandbox = self.start("--nodes", 3, "--topic", "orders:3", *flags)
            self.environment["MOLDAU_SANDBOX"] = sandbox["variables"]["MOLDAU_SANDBOX"]
            self.moldau("sandbox", "kill", 2)
            self.moldau("sandbox", "start", 2)
            for node in sandbox["nodes"]:
                for name in ("orders", "__consumer_offsets"):
                    (topic,) = self.query("topic", "describe", name, "-b", node["address"])
                    leaders = [each["leader"] for each in topic["partitions"]]
                    self.assertEqual(2 in leaders, leads_again, f"{name} on node {node['id']} with {flags}")

    def test_start_of_a_drained_node_does_not_wait_for_it_to_lead(self):
        servers = self.start("--nodes", 3, "--topic", "orders:3")["bootstrap_servers"]
        self.moldau("cluster", "drain", 2, "-b", servers)
        self.moldau("sandbox", "kill", 2)
        self.moldau("sandbox", "start", 2)
        (topic,) = self.query("topic", "describe", "orders", "-b", servers)
        self.assertNotIn(2, [each["leader"] for each in topic["partitions"]])

    def test_commands_at_the_same_time_all_succeed(self):
        self.start("--nodes", 5)
        for commands in ((("kill", 1), ("stop", 4), ("kill", 5)), (("start", 1), ("start", 4), ("start", 5))):
            running = [self.spawn("sandbox", *words) for words in commands]
            self.assertEqual([each.wait() for each in running], [0, 0, 0], commands)

    def test_killed_cluster_keeps_its_ports_and_records(self):
        sandbox = self.start("--nodes", 3, "--topic", "orders")
        servers = sandbox["bootstrap_servers"]
        self.moldau("produce", "orders", "-b", servers, input="tea")
        self.assertIn("A majority of controllers is down", self.moldau("sandbox", "kill", 1, 2, 3).stdout)
        with self.assertRaises(ConnectionRefusedError):
            wire.Connection(int(servers.rpartition(":")[2]))
        self.assertIn("start 1", self.moldau("sandbox", "pause", 1, check=False).stderr)
        self.assertEqual(self.moldau("sandbox", "kill", 4, check=False).returncode, 4)
        self.moldau("sandbox", "start")
        self.assertEqual(self.moldau("consume", "orders", "--from-beginning", "-e", "-b", servers).stdout, "tea\n")

    def test_variable_chooses_among_several_sandboxes(self):
        first, second = self.start(), self.start()
        self.assertIn("several sandboxes", self.moldau("sandbox", "kill", 1, check=False).stderr)
        self.environment["MOLDAU_SANDBOX"] = second["variables"]["MOLDAU_SANDBOX"]
        self.moldau("sandbox", "kill", 1)
        self.assertEqual([is_alive(each["nodes"][0]["pid"]) for each in (first, second)], [True, False])
        self.assertEqual(pathlib.Path(second["directory"]).stat().st_mode & 0o077, 0, "others cannot reach the socket")

    def test_node_that_ends_by_itself_is_reported(self):
        done = self.run_script('kill -9 "$(cat "$MOLDAU_SANDBOX/node1.pid")"; until moldau sandbox start; do :; done')
        self.assertRegex(done.stderr, "(?s)node 1 has ended with code 137.*moldau ready")


class Security(SandboxCase):
    def test_guest_is_denied_until_an_acl_grants(self):
        script = """
            guest="--command-config $(dirname "$MOLDAU_COMMAND_CONFIG")/guest.properties"
            echo tea | moldau produce orders $guest || echo "denied with $?"
            moldau acl grant guest --producer --topic orders > /dev/null
            echo milk | moldau produce orders $guest
            moldau schema list -o json
            moldau consume orders --from-beginning -e"""
        done = self.run_script(script, "--secure", "--topic", "orders")
        self.assertEqual(done.stdout, "denied with 6\n[]\nmilk\n")


class DataDirectory(SandboxCase):
    def test_cluster_starts_again_from_its_data_on_other_ports(self):
        for flags in (["--nodes", 3], ["--secure"]):
            kept = ["--data-dir", self.home / f"data{flags[0]}", "--topic", "orders"]
            self.run_script("echo tea | moldau produce orders", *flags, *kept)
            self.assertIn(flags[0], self.moldau("sandbox", *kept, check=False).stderr)
            self.assertEqual(
                self.run_script("moldau consume orders --from-beginning -e", *flags, *kept).stdout, "tea\n"
            )

    def test_directory_in_use_or_of_other_nodes_is_left_alone(self):
        self.start("--data-dir", self.home / "data")
        self.assertIn("another sandbox", self.moldau("sandbox", "--data-dir", self.home / "data", check=False).stderr)
        (self.home / "node1.properties").write_text("mine")
        self.assertEqual(self.moldau("sandbox", "--data-dir", self.home, check=False).returncode, 2)
        self.assertEqual((self.home / "node1.properties").read_text(), "mine")


class End(SandboxCase):
    def test_no_node_outlives_a_killed_sandbox_and_the_next_one_cleans_up(self):
        nodes = [node["pid"] for node in self.start("--nodes", 3)["nodes"]]
        os.kill(nodes[0], signal.SIGSTOP)
        others = [self.home / "moldau-sandbox-mine", self.home / "moldau-sandbox-0123456789abcdef0123"]
        others[0].mkdir()
        others[1].symlink_to(others[0])
        self.spawned[0].kill()
        processes.wait_until(lambda: not any(map(is_alive, nodes)), "the end of the nodes")
        self.assertEqual(len(self.directories()), 3)
        self.run_script("true")
        self.assertEqual(self.directories(), sorted(others))

    def test_sandbox_ends_with_its_parent(self):
        runner = self.enterContext(
            subprocess.Popen(["sh", "-c", "moldau sandbox --json; :"], stdout=subprocess.PIPE, env=self.environment)
        )
        node = json.loads(runner.stdout.readline())["nodes"][0]["pid"]
        runner.kill()
        processes.wait_until(lambda: not is_alive(node) and not self.directories(), "the end of the sandbox")


class Manual(SandboxCase):
    def test_reference_lists_each_setting(self):
        settings = pathlib.Path(self.start("--nodes", 3)["directory"], "node1.properties").read_text()
        keys = set(re.findall(r"(?m)^([\w.]+)=", settings))
        addresses = {key for key in keys if re.search(r"listener|voters|^node\.id|^process\.roles|^log\.dirs", key)}
        table = (ROOT / "docs/reference/sandbox.md").read_text().partition("## Settings")[2]
        listed = {key for cell in re.findall(r"(?m)^\| (`.*?) \|", table) for key in re.findall(r"`(.*?)`", cell)}
        self.assertEqual(listed, keys - addresses)


if __name__ == "__main__":
    unittest.main()
