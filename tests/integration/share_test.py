#!/usr/bin/env python3
"""Share groups on one node, with `moldau consume --share-group` as their member."""

import contextlib
import os
import pathlib
import struct
import subprocess
import tempfile
import unittest
import urllib.request

from integration import broker, cli, create_topic, told

# isort: split
import processes
from moldau_broker import ROOT, MoldauBroker, binary
from processes import wait_until

SHIFTED_CLOCK = os.environ.get("SHIFTED_CLOCK", str(ROOT / "build/release/tests/integration/libshifted_clock.so"))
QUICK = {
    "offsets.topic.num.partitions": "2",
    "share.coordinator.state.topic.num.partitions": "2",
    "group.share.min.heartbeat.interval.ms": "50",
    "group.share.heartbeat.interval.ms": "50",
    "group.share.assignment.interval.ms": "0",
    "group.share.min.record.lock.duration.ms": "1000",
}


class ShareTest(unittest.TestCase):
    def start(self, partitions=1, *settings, **overrides):
        self.broker = self.enterContext(broker(**QUICK, **overrides))
        create_topic(self.broker, "jobs", partitions)
        if settings:
            self.run_cli("config", "alter", "--group", "g", "--add", ",".join(settings))

    def run_cli(self, *arguments, stdin=None):
        done = cli(self.broker, *arguments, stdin=stdin)
        self.assertEqual(done.returncode, 0, done.stderr)
        return done.stdout

    def produce(self, values, *more):
        self.run_cli("produce", "jobs", *more, stdin="".join(f"{value}\n" for value in values))

    def take(self, count):
        lines = self.run_cli("consume", "jobs", "--share-group", "g", "--max-count", str(count))
        return [int(line) for line in lines.split()]

    def rows(self):
        """Returns the start offset and lag of each partition; nothing while the group does not exist."""
        if cli(self.broker, "group", "describe", "g", "--state").returncode != 0:
            return []
        partitions = told(self.broker, "group", "describe", "g")[0]["partitions"]
        return list({row["partition"]: (row["committed_offset"], row["lag"]) for row in partitions}.values())

    @contextlib.contextmanager
    def member(self):
        command = [binary(), "consume", "jobs", "--share-group", "g", "--bootstrap", self.broker.address]
        with subprocess.Popen(command, stdout=subprocess.PIPE, text=True) as process:
            try:
                yield process
            finally:
                process.kill()

    def test_older_cluster_names_the_upgrade_that_turns_share_groups_on(self):
        with MoldauBroker(features={"share.version": 0}, overrides=QUICK) as self.broker:
            create_topic(self.broker, "jobs")
            refused = cli(self.broker, "consume", "jobs", "--share-group", "g")
            self.assertNotEqual(refused.returncode, 0)
            self.assertIn("moldau cluster features upgrade share.version=2", refused.stderr)
            self.run_cli("cluster", "features", "upgrade", "share.version=2")
            self.run_cli("config", "alter", "--group", "g", "--add", "share.auto.offset.reset=earliest")
            self.produce([7])
            self.assertEqual(self.take(1), [7])

    def test_accepted_records_do_not_return_after_a_kill(self):
        self.start(5, "share.auto.offset.reset=earliest")
        self.produce((f"{number}:{number}" for number in range(3000)), "--key-separator", ":", "--batch-size", "1KiB")
        first = self.take(1234)
        self.broker.kill()
        self.broker.start()
        self.assertEqual(sorted(first + self.take(3000 - 1234)), list(range(3000)))
        self.assertEqual([lag for _, lag in self.rows()], [0] * 5)

    def test_latest_is_stored_before_the_first_record(self):
        self.start()
        self.produce(range(5))
        with self.member() as member:
            wait_until(lambda: self.rows() == [(5, 0)], "the start offset")
            member.terminate()
            member.wait(processes.DEADLINE_S)
        self.produce(range(5, 8))
        self.broker.kill()
        self.broker.start()
        self.assertEqual(self.take(3), [5, 6, 7])

    def test_offsets_are_reset_and_deleted(self):
        self.start(1, "share.auto.offset.reset=earliest")
        self.produce(range(20))
        self.assertEqual(self.take(10), list(range(10)))
        self.run_cli("group", "reset-offsets", "g", "--all-topics", "--to-offset", "4", "--execute")
        self.assertEqual(self.rows(), [(4, 16)])
        self.assertEqual(self.take(2), [4, 5])
        self.run_cli("group", "delete-offsets", "g", "--topic", "jobs")
        self.assertEqual(self.take(2), [0, 1])
        self.run_cli("group", "delete", "g")
        self.assertEqual(told(self.broker, "group", "list"), [])
        self.run_cli("topic", "trim", "jobs", "--before", "15", "--execute")
        self.assertEqual(self.take(1), [15])

    def test_aborted_records_and_markers_are_skipped(self):
        self.start(1, "share.auto.offset.reset=earliest", "share.isolation.level=read_committed")
        self.produce(range(3), "--transactional")
        command = [binary(), "produce", "jobs", "--transactional", "id", "--transaction-duration", "60s"]
        with subprocess.Popen([*command, "--bootstrap", self.broker.address], stdin=subprocess.PIPE) as writer:
            writer.stdin.write(b"aborted\n" * 3000)  # more than a partition has locks
            writer.stdin.flush()
            wait_until(
                lambda: self.run_cli("consume", "jobs", "--from-beginning", "-e").count("aborted") == 3000,
                "its records",
            )
            writer.kill()
        self.produce(range(3, 6), "--transactional", "id")  # aborts the open transaction
        with self.member() as member:
            self.assertEqual([int(member.stdout.readline()) for _ in range(6)], list(range(6)))
            wait_until(lambda: self.rows() == [(3009, 0)], "lag 0")

    def test_compacted_hole_above_the_lock_limit_is_skipped(self):
        self.start(
            1,
            "share.auto.offset.reset=earliest",
            **{
                "log.cleanup.policy": "compact",
                "log.roll.ms": "1",
                "log.cleaner.min.cleanable.ratio": "0.0001",
                "log.cleaner.backoff.ms": "20",
                "replica.high.watermark.checkpoint.interval.ms": "100",
            },
        )
        for lines in (["first:1"], ["same:0"] * 3000, ["same:2"], ["last:3"]):
            self.produce(lines, "--key-separator", ":")
        wait_until(
            lambda: self.run_cli("consume", "jobs", "--from-beginning", "-e").split() == ["1", "2", "3"], "compaction"
        )
        self.assertEqual(self.take(3), [1, 2, 3])
        self.assertEqual(self.rows(), [(3003, 0)])

    def test_records_of_a_stuck_member_expire_into_dead_letters(self):
        port = processes.free_ports(1)[0]
        self.start(
            1,
            "share.auto.offset.reset=earliest",
            "share.record.lock.duration.ms=1000",
            "share.delivery.count.limit=2",
            "errors.deadletterqueue.topic.name=dlq.jobs",
            "errors.deadletterqueue.copy.record.enable=true",
            **{"errors.deadletterqueue.auto.create.topics.enable": "true", "moldau.http.listener": f"127.0.0.1:{port}"},
        )
        value = "x" * 200_000  # more than a pipe takes, so that a member that nobody reads from is stuck
        self.produce([value])
        with self.member(), self.member():
            wait_until(lambda: self.rows() == [(1, 0)], "the record is given up")
        letter = self.run_cli("consume", "dlq.jobs", "--from-beginning", "--exit-at-end", "--format", "%h %v")
        self.assertTrue(letter.endswith(value))
        self.assertIn("__dlq.errors.delivery.count=2", letter)
        with urllib.request.urlopen(f"http://127.0.0.1:{port}/metrics", timeout=processes.DEADLINE_S) as response:
            page = response.read().decode().splitlines()
        for line in (
            "moldau_share_expired_locks_total 2",
            "moldau_share_dead_letters_total 1",
            'moldau_share_group_lag{group="g",topic="jobs",partition="0"} 0',
        ):
            self.assertIn(line, page)

    def test_redrive_sends_each_letter_of_the_group_back_once(self):
        self.start(1, "errors.deadletterqueue.topic.name=dlq.jobs")
        create_topic(self.broker, "dlq.jobs")
        self.produce(("k:deleted", "k:deleted too", "k:original"), "--key-separator", ":", "--header", "trace=1")
        self.run_cli("topic", "trim", "jobs", "--before", "2", "--execute")

        def add_letter(group, offset, value):
            source = {"topic": "jobs", "partition": 0, "offset": offset, "group": group}
            headers = [f"--header=__dlq.errors.{key}={text}" for key, text in source.items()]
            self.run_cli("produce", "dlq.jobs", *headers, "--null", "null", stdin=f"{value}\n")

        def redrive(*more):
            return [(row["records"], row["gone"]) for row in told(self.broker, "group", "redrive", "g", *more)]

        for letter in (("g", 0, "copy"), ("g", 1, "null"), ("g", 2, "null"), ("g", 2, "null"), ("other", 2, "null")):
            add_letter(*letter)
        self.assertEqual(redrive(), [(2, 1)])
        self.assertEqual(redrive("--execute"), [(2, 1)])
        self.assertEqual(redrive("--execute"), [])
        sent = self.run_cli("consume", "jobs", "--offset", "3", "--exit-at-end", "--format", "%k,%v,%h\\n")
        self.assertEqual(sent.splitlines(), [",copy,", "k,original,trace=1"])
        self.assertEqual(cli(self.broker, "group", "redrive", "typo", "--from", "dlq.jobs").returncode, 4)

        add_letter("g", 2, "waits")
        self.run_cli("topic", "delete", "jobs")
        self.assertEqual(cli(self.broker, "group", "redrive", "g", "--execute").returncode, 4)
        create_topic(self.broker, "jobs")
        self.assertEqual(redrive("--execute"), [(1, 0)])

    def test_redrive_repeats_no_letter_after_a_failure_or_the_retention_of_offsets(self):
        lead = pathlib.Path(self.enterContext(tempfile.TemporaryDirectory())) / "lead"
        lead.write_bytes(bytes(8))
        environment = {"LD_PRELOAD": SHIFTED_CLOCK, "CLOCK_LEAD": str(lead)}
        settings = {"offsets.retention.minutes": 1, "offsets.retention.check.interval.ms": 50}
        self.start(1, "errors.deadletterqueue.topic.name=dlq.jobs", environment=environment, **settings)
        create_topic(self.broker, "dlq.jobs")
        for topic in ("jobs", "later"):
            source = {"topic": topic, "partition": 0, "offset": 5, "group": "g"}
            headers = [f"--header=__dlq.errors.{key}={text}" for key, text in source.items()]
            self.run_cli("produce", "dlq.jobs", *headers, stdin="letter\n")
        self.assertEqual(cli(self.broker, "group", "redrive", "g", "--execute").returncode, 4)
        create_topic(self.broker, "later")
        self.run_cli("group", "redrive", "g", "--execute")

        # The expiry of two groups shows that both partitions of the offsets were searched.
        for group in ("witness-1", "witness-2"):
            self.run_cli("group", "reset-offsets", group, "--topic", "jobs", "--to-earliest", "--execute")
        self.broker.stop()
        lead.write_bytes(struct.pack("q", 120))
        self.broker.start()
        wait_until(lambda: "witness" not in self.run_cli("group", "list"), "the expiry of offsets")
        self.assertEqual(told(self.broker, "group", "redrive", "g", "--execute"), [])
        self.assertEqual(self.run_cli("consume", "jobs", "--from-beginning", "--exit-at-end"), "letter\n")

    def test_dead_letter_topic_that_cannot_work_gets_a_warning(self):
        self.start()

        def warning(topic):
            setting = f"errors.deadletterqueue.topic.name={topic}"
            return cli(self.broker, "config", "alter", "--group", "g", "--add", setting).stderr

        self.assertIn("exists with", warning("dlq.jobs"))
        self.assertRegex(warning("jobs"), "(?s)group.enable=true.*name.prefix")
        self.run_cli("topic", "create", "dlq.jobs", "--config", "errors.deadletterqueue.group.enable=true")
        self.assertEqual(warning("dlq.jobs"), "")

    def test_state_log_is_pruned(self):
        self.start(
            1,
            "share.auto.offset.reset=earliest",
            **{
                "share.coordinator.state.topic.prune.interval.ms": "50",
                "share.coordinator.cold.partition.snapshot.interval.ms": "50",
            },
        )
        self.produce(range(10))
        self.assertEqual(self.take(4), [0, 1, 2, 3])
        wait_until(
            lambda: self.run_cli("consume", "__share_group_state", "--from-beginning", "--exit-at-end", "-f", ".")
            == ".",
            "one snapshot in the state log",
        )
        self.broker.stop()
        self.broker.start()
        self.assertEqual(self.take(2), [4, 5])


if os.environ.get("MOLDAU_SANITIZE"):  # Sanitizers take no preloaded library.
    del ShareTest.test_redrive_repeats_no_letter_after_a_failure_or_the_retention_of_offsets


if __name__ == "__main__":
    unittest.main()
