#!/usr/bin/env python3
"""Drills and failbacks with an operator's mistakes: no command succeeds while the clusters differ."""

import itertools
import struct
import subprocess
import time
import unittest

import integration
from integration import processes
from mirror_test import TwoNodes, numbers

# isort: split
import moldau_broker
import wire
from cutting_proxy import CuttingProxy

COMPACTS_AT_ONCE = {"log.cleaner.backoff.ms": 50, "log.cleaner.min.cleanable.ratio": 0.01, "log.roll.ms": 100}
# The last marker of a known producer stays.
FORGETS_PRODUCERS = {"producer.id.expiration.ms": 500, "log.retention.check.interval.ms": 100}
SHORT_SESSIONS = {
    "group.consumer.session.timeout.ms": 4000,
    "group.consumer.min.session.timeout.ms": 4000,
    "group.consumer.heartbeat.interval.ms": 1000,
    "group.consumer.min.heartbeat.interval.ms": 1000,
}


class Drill(TwoNodes):
    def differences(self, site, mirror, *flags):
        done = site.attempt("mirror", "verify", mirror, *flags)
        self.assertEqual(done.returncode, 1 if done.stdout else 0, done.stderr)
        return done.stdout

    def setting(self, site, key):
        """Returns the value of a setting of topic t, and its origin."""
        (entry,) = site.json("config", "describe", "--topic", "t", key)
        return entry["value"], entry["source"]


class CompactionTest(Drill):
    def start_compacted(self):
        self.start(COMPACTS_AT_ONCE | FORGETS_PRODUCERS, COMPACTS_AT_ONCE)
        settings = ("--config", "cleanup.policy=compact", "--config", "delete.retention.ms=100")
        self.a.run("topic", "create", "t", *settings)
        self.put(self.node_a, {"kept": "1", "deleted": "1"})
        self.mirror()
        self.b.wait_for("dr", "t", high_watermark=2)

    def put(self, node, values):
        keys = [key.encode() for key in values]
        encoded = [value and value.encode() for value in values.values()]
        batch = wire.record_batch(encoded, int(time.time() * 1000), keys=keys)
        with wire.Connection(node.port) as connection:
            connection.produce("t", batch)

    def keys(self, site):
        return set(site.read("t", "-f", "%k\n"))

    def compact_until(self, node, is_done):
        """Writes further records, because only closed segments are compacted."""

        def has_compacted():
            self.put(node, {"filler": "1"})
            return is_done()

        processes.wait_until(has_compacted, "the compaction", 30)

    def test_failback_after_long_absence_serves_no_deleted_key(self):
        self.start_compacted()
        self.commit(self.node_a, "only-at-a", 1)
        self.b.run("mirror", "alter", "dr", "--exclude-groups", "only-at-a", "--execute")
        self.node_a.stop()
        self.b.run("mirror", "failover", "dr", "--execute")
        self.put(self.node_b, {"deleted": None})
        self.compact_until(self.node_b, lambda: "deleted" not in self.keys(self.b))
        self.node_a.start()
        create = ("mirror", "create", "back", "--source", self.b.bootstrap, "--topics", ".*", "--execute")
        self.a.run(*create, "--exclude-groups", "only-at-a")
        self.a.run("mirror", "attach", "back", "--execute")
        self.a.run("mirror", "restore", "back", "--execute")
        self.a.run("mirror", "switch", "back", "--execute")
        self.assertEqual(self.keys(self.a), {"kept", "filler"})
        self.assertEqual(self.committed(self.node_a, "only-at-a"), 1)

    def test_progress_of_compaction_is_no_difference_but_missed_deletion_is(self):
        self.start_compacted()
        self.b.run("mirror", "alter", "dr", "--exclude-settings", "min.compaction.lag.ms", "--execute")
        self.b.run("config", "alter", "--topic", "t", "--add", "min.compaction.lag.ms=86400000")
        self.put(self.node_a, {"kept": "2"})
        self.b.wait_for("dr", "t", high_watermark=3)
        self.compact_until(self.node_a, lambda: "kept=1" not in self.a.read("t", "-f", "%k=%s\n"))
        self.assertEqual(self.differences(self.b, "dr", "--records"), "")

        self.b.run("mirror", "pause", "dr", "--execute")
        self.put(self.node_a, {"deleted": None})
        self.compact_until(self.node_a, lambda: "deleted" not in self.keys(self.a))
        self.b.run("mirror", "resume", "dr", "--execute")
        self.assertIn("missed deletions", self.differences(self.b, "dr"))
        self.assertIn("missed deletions", self.b.rejects("mirror", "promote", "dr", "--execute"))
        self.assertIn("missed deletions", self.b.attempt("cluster", "health").stdout)
        self.b.run("mirror", "restore", "dr", "--execute")
        self.assertEqual(self.keys(self.b), {"kept", "filler"})
        self.assertEqual(self.setting(self.b, "min.compaction.lag.ms"), ("86400000", "topic"))
        self.assertEqual(self.differences(self.b, "dr", "--records"), "")

    def test_compaction_in_drill_costs_no_record(self):
        self.start(None, COMPACTS_AT_ONCE)
        self.a.run("topic", "create", "t")
        for value in "12":
            self.put(self.node_a, {"key": value})
        self.mirror()
        self.b.wait_for("dr", "t", high_watermark=2)
        self.b.run("mirror", "failover", "dr", "--execute")
        self.b.run("config", "alter", "--topic", "t", "--add", "cleanup.policy=compact")
        self.compact_until(self.node_b, lambda: "key=1" not in self.b.read("t", "-f", "%k=%s\n"))
        self.b.run("config", "alter", "--topic", "t", "--add", "cleanup.policy=delete")
        self.b.run("mirror", "attach", "dr", "--execute")
        self.b.run("mirror", "restore", "dr", "--execute")
        self.assertEqual(self.b.read("t"), ["1", "2"])
        self.assertEqual(self.differences(self.b, "dr"), "")

    def test_tail_of_compacted_topic_is_produced_after_drill(self):
        self.start_compacted()
        self.b.run("mirror", "failover", "dr", "--execute")
        self.put(self.node_b, {"drill": "drilled"})
        self.b.run("mirror", "attach", "dr", "--execute")
        self.b.run("mirror", "restore", "dr", "--execute")
        self.b.run("topic", "create", "rescued")
        self.b.run("cluster", "tails", "--to", "rescued", "--execute")
        self.assertEqual(self.b.read("rescued"), ["drilled"])

    def save_tail(self, tail, newer):
        """Leaves node b with a saved tail and a writable topic, which got the `newer` values in its place."""
        self.b.run("mirror", "failover", "dr", "--execute")
        self.put(self.node_b, tail)
        self.put(self.node_a, newer)
        self.b.run("mirror", "rejoin", "dr", "--execute")
        self.b.run("mirror", "failover", "dr", "--execute")

    def test_tail_skips_and_lists_keys_that_have_newer_records(self):
        self.start()
        self.a.run("topic", "create", "t", "--config", "cleanup.policy=compact")
        self.put(self.node_a, {"changed": "1", "deleted": "1", "lost": "1"})
        self.mirror()
        self.b.wait_for("dr", "t", high_watermark=3)
        self.save_tail({"changed": "old", "deleted": "old", "lost": "old"}, {"changed": "new", "deleted": None})
        produce = ("cluster", "tails", "--to", "t")
        self.assertEqual(self.b.json(*produce)["tails"][0].get("skipped_keys"), ["changed", "deleted"])

        def values():
            return dict(each.split("=") for each in self.b.read("t", "-f", "%k=%s\n"))

        self.assertIn("skipped key 'deleted'", self.b.run(*produce, "--execute"))
        self.assertEqual(values(), {"changed": "new", "deleted": "", "lost": "old"})
        self.assertIn("only copy", self.b.rejects(*produce, "--discard", "--execute"))
        self.assertEqual(len(self.b.read("t", "-f", "%o\n")), 6, "a second run repeats nothing")

    def test_tail_revives_no_key_whose_tombstone_is_gone(self):
        self.start_compacted()
        self.save_tail({"deleted": "old"}, {"deleted": None})
        self.compact_until(self.node_b, lambda: "deleted" not in self.keys(self.b))
        produce = ("cluster", "tails", "--to", "t", "--execute")
        self.assertIn("deleted since", self.b.rejects(*produce))
        self.assertNotIn("deleted", self.keys(self.b))
        self.b.run(*produce, "--accept-loss")
        self.assertIn("deleted", self.keys(self.b))

    def test_transaction_whose_marker_is_compacted_away_does_not_stay_open(self):
        self.start_compacted()
        self.mirror_back()
        writer = self.open_transaction("-k", "open")
        self.b.run("mirror", "pause", "dr", "--execute")
        writer.stdin.close()
        writer.wait(processes.DEADLINE_S)
        self.put(self.node_a, {"open": "later"})

        def has_no_marker():
            logs = (self.node_a.data / "t-0").glob("*.log")
            dumps = [integration.run("log", "dump", str(path), check=False).stdout for path in logs]
            return not any("isControl: true" in dump for dump in dumps) and all(dumps)

        self.compact_until(self.node_a, has_no_marker)
        self.b.run("mirror", "resume", "dr", "--execute")
        self.b.wait_for("dr", "t", phase="copying", lag_records=0, open_transactions=1)
        abort = ("txn", "abort", "t", "--partition", 0, "--start-offset", 2, "--force")
        self.assertIn("still open", self.b.rejects(*abort))
        self.assertIn("transaction", self.b.rejects("mirror", "switch", "dr", "--wait", "5s", "--execute"))
        self.put(self.node_a, {"still": "writable"})
        self.b.run("mirror", "restore", "dr", "--execute")
        self.b.run("mirror", "switch", "dr", "--execute")
        self.assertEqual(self.keys(self.b), {"kept", "deleted", "open", "filler", "still"})


class OlderRecordsTest(Drill):
    def test_trim_in_drill_costs_no_record(self):
        self.start_with_copy(1000)
        self.mirror_back()
        self.commit(self.node_a, "readers", 400)
        self.b.run("mirror", "failover", "dr", "--execute")
        self.b.run("topic", "trim", "t:0", "--before", 900, "--execute")
        self.b.run("mirror", "attach", "dr", "--execute")
        self.assertIn("offsets 0 to 899", self.b.rejects("mirror", "switch", "dr", "--execute"))
        self.assertIn("offsets 0 to 899", self.b.attempt("cluster", "health").stdout)
        self.b.run("mirror", "restore", "dr", "--execute")
        self.b.run("mirror", "switch", "dr", "--execute")
        self.assertEqual((self.a.read("t"), self.b.read("t")), (numbers(0, 1000), numbers(0, 1000)))
        self.assertEqual(self.committed(self.node_b, "readers"), 400)

    def test_restore_waits_while_the_source_fails_the_comparison_of_first_offsets(self):
        (port,) = processes.free_ports(1)
        self.start({"advertised.listeners": f"PLAINTEXT://127.0.0.1:{port}"})
        proxy = CuttingProxy(port, self.node_a.port, 0)
        self.addCleanup(proxy.close)
        proxy.is_cutting = False
        self.a.run("topic", "create", "t", "--config", "retention.ms=-1")
        self.a.write("t", numbers(0, 10))
        self.mirror()
        self.b.wait_for("dr", "t", high_watermark=10)
        self.b.run("mirror", "failover", "dr", "--execute")
        self.b.run("topic", "trim", "t:0", "--before", 9, "--execute")
        self.b.run("mirror", "attach", "dr", "--execute")
        # A search by time gets a leader epoch that the source does not know.
        search, failing = (b"t\2" + struct.pack(">iiq", 0, epoch, 0) for epoch in (-1, 99))
        proxy.rewrite = lambda frame: frame.replace(search, failing) if frame[5] == wire.LIST_OFFSETS else frame
        self.b.rejects("mirror", "restore", "dr", "--wait", "5s", "--execute")
        self.assertIn("is not compared", self.differences(self.b, "dr"))
        proxy.rewrite = bytes
        self.b.run("mirror", "restore", "dr", "--execute")
        self.assertEqual(self.b.read("t"), numbers(0, 10))

    def test_unfinished_restore_is_named_with_its_remedy(self):
        self.start_with_copy()
        first_step = ("--add=moldau.mirror.expected.state=mirroring", "--add=moldau.mirror.state=restoring")
        self.b.run("config", "alter", "--topic", "t", *first_step)
        self.assertIn("repeat 'moldau mirror restore'", self.b.rejects("mirror", "promote", "dr", "--execute"))
        self.b.run("mirror", "restore", "dr", "--execute")
        self.b.run("mirror", "promote", "dr", "--execute")

    def test_restore_prints_offsets_that_can_be_set_again(self):
        self.start_with_copy(1000)
        self.b.run("mirror", "failover", "dr", "--execute")
        self.b.run("topic", "trim", "t:0", "--before", 900, "--execute")
        self.b.run("mirror", "attach", "dr", "--execute")
        self.commit(self.node_b, "only, here", 950)
        printed = self.b.attempt("mirror", "restore", "dr", "--execute").stderr
        self.assertEqual(self.committed(self.node_b, "only, here"), 950)
        rows = self.node_b.data.parent / "offsets.csv"
        rows.write_text("".join(line for line in printed.splitlines(keepends=True) if ",t,0," in line))
        self.b.run("group", "delete", "only, here")
        self.b.run("group", "reset-offsets", "only, here", "--from-file", rows, "--execute")
        self.assertEqual(self.committed(self.node_b, "only, here"), 950)

    def test_own_retention_is_no_difference_but_switch_does_not_pass_it_on(self):
        self.start(of_b={"log.retention.check.interval.ms": 100})
        self.a.run("topic", "create", "t")
        self.a.write("t", numbers(0, 10))
        create = ("mirror", "create", "dr", "--source", self.a.bootstrap, "--topics", "t", "--execute")
        created = self.b.attempt(*create, "--exclude-settings", "retention.ms")
        self.assertIn("deletions still apply", created.stderr)
        self.b.run("config", "alter", "--topic", "t", "--add", "retention.ms=1")
        self.b.wait_for("dr", "t", log_start=10)
        self.assertEqual(self.differences(self.b, "dr"), "")
        self.mirror_back()
        self.assertIn("would delete", self.b.rejects("mirror", "switch", "dr", "--execute"))
        self.assertEqual(self.a.read("t"), numbers(0, 10))
        self.b.run("mirror", "switch", "dr", "--accept-loss", "--execute")


class GroupsTest(Drill):
    def drill(self):
        self.a.run("topic", "create", "t")
        self.a.write("t", numbers(0, 500))
        self.commit(self.node_a, "readers", 100)
        self.mirror()
        processes.wait_until(lambda: self.committed(self.node_b, "readers") == 100, "the copied offset")
        self.b.run("mirror", "failover", "dr", "--execute")
        self.commit(self.node_b, "readers", 500)
        with wire.Connection(self.node_b.port) as connection:
            connection.join_consumer_group("readers", "stopped", ["t"])
        self.b.run("mirror", "attach", "dr", "--execute")

    def test_restore_waits_for_member_that_has_not_left(self):
        self.start(of_b=SHORT_SESSIONS)
        self.drill()
        self.assertIn("'readers' has members", self.b.rejects("mirror", "restore", "dr", "--wait", "1s", "--execute"))
        self.b.run("mirror", "restore", "dr", "--execute")
        self.assertEqual(self.committed(self.node_b, "readers"), 100)

    def test_reset_outlasts_restart(self):
        self.start(of_b=SHORT_SESSIONS)
        self.drill()
        self.node_b.kill()
        self.node_b.start()
        self.b.run("mirror", "restore", "dr", "--execute")
        self.assertEqual(self.committed(self.node_b, "readers"), 100)

    def test_offset_that_only_drill_has_committed_is_removed(self):
        self.start_with_copy()
        self.a.run("topic", "create", "u")
        with wire.Connection(self.node_a.port) as connection:
            connection.call(10, 0, wire.text("readers"))
            processes.wait_until(lambda: connection.commit("readers", "u", [0]) == 0, "the commit")
        self.mirror()
        self.b.run("mirror", "failover", "dr", "--execute")
        self.commit(self.node_b, "readers", 7)
        self.b.run("mirror", "attach", "dr", "--execute")
        self.b.run("mirror", "restore", "dr", "--execute")
        self.assertEqual(self.committed(self.node_b, "readers"), -1)

    def test_deleted_group_loses_copied_offsets_unless_it_has_read_here(self):
        self.start_with_copy()
        for group in ("idle", "moved"):
            self.commit(self.node_a, group, 2)
        self.mirror()
        self.commit(self.node_b, "moved", 5)
        for group in ("idle", "moved"):
            self.a.run("group", "delete", group)
        for _ in range(2):
            self.mirror()
        self.assertEqual([self.committed(self.node_b, group) for group in ("idle", "moved")], [-1, 5])


class LeftBehindTest(Drill):
    def test_switch_leaves_no_topic_behind(self):
        self.start_with_copy()
        self.mirror_back()
        self.b.run("rule", "set", "no-wide", "--prefix", "wide", "--partitions", "..1")
        self.a.run("topic", "create", "wide", "--partitions", 2)
        self.assertIn("'wide'", self.b.rejects("mirror", "switch", "dr", "--execute"))
        self.b.run("rule", "delete", "no-wide")
        self.a.run("topic", "create", "new")
        self.b.run("mirror", "switch", "dr", "--execute")
        self.assertEqual(self.a.states("back"), dict.fromkeys(("t", "wide", "new"), "mirroring"))

    def test_recreated_topic_stops_switch_and_is_unknown_to_failover(self):
        self.start_with_copy()
        self.mirror_back()
        self.a.run("topic", "delete", "t")
        self.a.run("topic", "create", "t")
        self.a.write("t", numbers(0, 400))
        self.assertIn("created", self.b.rejects("mirror", "switch", "dr", "--execute"))
        self.b.wait_for("dr", "t", phase="stopped")
        failover = self.b.json("mirror", "failover", "dr", "--execute")
        self.assertIsNone(failover["topics"][0]["lag_records"])
        self.assertEqual([each["kind"] for each in failover["differences"]], ["stopped"])

    def test_failed_switch_makes_source_writable_again(self):
        self.start_with_copy()
        self.mirror_back()
        self.open_transaction()
        self.assertIn("writable again", self.b.rejects("mirror", "switch", "dr", "--wait", "2s", "--execute"))
        self.a.write("t", ["later"])

    def test_failover_ends_freeze_if_other_cluster_is_lost(self):
        self.start_with_copy()
        self.mirror_back()
        self.open_transaction()
        command = [moldau_broker.binary(), "mirror", "switch", "dr", "--execute", "-b", self.b.bootstrap]
        with subprocess.Popen(command, stdout=subprocess.DEVNULL, stderr=subprocess.DEVNULL) as switch:
            processes.wait_until(lambda: self.a.states("back") == {"t": "frozen"}, "the freeze")
            switch.kill()
        self.node_b.stop()
        self.assertIn("mirror failover", self.a.attempt("cluster", "health").stdout)
        self.a.run("mirror", "failover", "back", "--execute")
        self.a.write("t", ["later"])

    def test_switch_in_drill_leaves_source_writable(self):
        self.start_with_copy()
        self.mirror_back()
        self.b.run("mirror", "failover", "dr", "--execute")
        self.assertIn("writable in both", self.b.rejects("mirror", "switch", "dr", "--execute"))
        self.a.write("t", ["later"])

    def test_topic_that_source_has_recreated_in_drill_is_named(self):
        self.start_with_copy()
        self.a.run("topic", "create", "other")
        self.b.run("mirror", "verify", "dr")
        self.b.run("mirror", "failover", "dr", "--execute")
        self.a.run("topic", "delete", "t")
        self.a.run("topic", "create", "t")
        self.assertIn("'t' will stay writable", self.b.attempt("mirror", "attach", "dr", "--execute").stderr)
        self.assertIn("'t'", self.b.rejects("mirror", "restore", "dr", "--execute"))
        self.assertIn("another topic", self.differences(self.b, "dr"))

    def test_pause_shows_lag_and_delete_names_stranded_records(self):
        self.start_with_copy()
        self.b.run("mirror", "pause", "dr", "--execute")
        self.a.write("t", numbers(10, 17))
        self.assertIn("7 records behind", self.differences(self.b, "dr"))
        self.assertIn("7 records behind", self.b.run("mirror", "describe", "dr"))
        self.assertIn("7 records behind", self.b.attempt("cluster", "health").stdout)
        self.assertIsNone(self.b.json("mirror", "list")[0]["lag_records"])
        self.assertIn("7 records behind", self.b.attempt("mirror", "failover", "dr", "--execute").stderr)
        self.a.write("t", numbers(17, 20))
        self.assertRegex(self.b.attempt("mirror", "delete", "dr", "--execute").stderr, "has (3|10) records")

    def test_verify_finds_changed_record_only_by_reading(self):
        self.start_with_copy()
        self.a.write("t", ["last"])
        self.b.wait_for("dr", "t", high_watermark=11)
        self.node_b.stop()
        (segment,) = (self.node_b.data / "t-0").glob("*.log")
        log = bytearray(segment.read_bytes())
        size = 12 + struct.unpack_from(">i", log, 8)[0]
        log[size - 2] ^= 1  # the last value of the first batch
        struct.pack_into(">I", log, 17, wire.crc32c(log[21:size]))
        segment.write_bytes(log)
        self.node_b.start()
        self.assertEqual(self.differences(self.b, "dr"), "")
        self.assertIn("differ", self.differences(self.b, "dr", "--records"))


class SettingsTest(Drill):
    def test_apply_leaves_mirrored_topics_alone(self):
        self.start()
        for name in ("t", "undeclared"):
            self.a.run("topic", "create", name, "--config", "retention.ms=-1")
        self.mirror()
        self.assertIn("Mirror 'dr'", self.b.rejects("config", "alter", "--topic", "t", "--delete", "retention.ms"))
        declared = "topics:\n  - name: t\n    config:\n      min.insync.replicas: 1\n      retention.bytes: 5\n"
        applied = self.b.attempt("apply", "-f", "-", "--prune", "--execute", stdin=declared)
        self.assertEqual(applied.returncode, 0, applied.stderr)
        self.assertIn("retention.bytes", applied.stderr)
        self.assertEqual(self.b.states("dr"), {"t": "mirroring", "undeclared": "mirroring"})
        keys = ("retention.ms", "retention.bytes", "min.insync.replicas")
        self.assertEqual([self.setting(self.b, key) for key in keys], [(value, "topic") for value in ("-1", "-1", "1")])
        exported = self.b.attempt("export")
        self.assertIn(" to a mirror, such as", exported.stderr)
        self.assertEqual(self.b.attempt("apply", "-f", "-", "--prune", stdin=exported.stdout).returncode, 0)

    def test_topic_inherits_again_after_switch_and_back(self):
        self.start_with_copy()
        checks = ("--add", "confluent.value.schema.validation=true", "--add", "moldau.schema.content.validation=true")
        self.a.run("config", "alter", "--topic", "t", *checks)
        self.mirror_back()
        self.b.run("mirror", "switch", "dr", "--execute")
        self.assertEqual(self.setting(self.b, "moldau.schema.content.validation"), ("true", "topic"))
        self.assertEqual(self.setting(self.a, "retention.ms")[1], "topic")
        self.b.run("config", "alter", "--topic", "t", "--add", "retention.bytes=1000000000")
        self.a.run("mirror", "switch", "back", "--execute")
        self.assertEqual(self.setting(self.a, "retention.ms")[1], "default")
        self.assertEqual(self.setting(self.a, "retention.bytes"), ("1000000000", "topic"))


class TailsTest(Drill):
    def go_back(self):
        self.mirror_back()
        for command in ("attach", "restore", "switch"):
            self.a.run("mirror", command, "back", "--execute")

    def test_retention_of_other_cluster_waits_for_restore(self):
        self.start_with_copy()
        self.b.run("mirror", "failover", "dr", "--execute")
        self.a.write("t", ["stranded"])
        self.b.run("config", "alter", "--topic", "t", "--add", "retention.ms=3600000")
        self.mirror_back()
        self.a.run("mirror", "attach", "back", "--execute")
        self.a.wait_for("back", "t", phase="diverged")
        self.assertIn("diverged", self.differences(self.a, "back"))
        self.assertEqual(self.setting(self.a, "retention.ms")[1], "default")
        self.a.run("mirror", "restore", "back", "--execute")
        self.assertEqual(self.setting(self.a, "retention.ms"), ("3600000", "topic"))

    def test_transaction_that_was_open_at_failover_is_produced_whole(self):
        self.start_with_copy()
        command = [moldau_broker.binary(), "produce", "t", "--transactional", "-b", self.a.bootstrap]
        with subprocess.Popen(command, stdin=subprocess.PIPE, bufsize=0) as writer:
            writer.stdin.write(b"early\n")
            self.b.wait_for("dr", "t", open_transactions=1)
            self.b.run("mirror", "failover", "dr", "--execute")
            writer.stdin.write(b"late\n")
        self.go_back()
        self.a.run("cluster", "tails", "--to", "t", "--execute")
        self.assertEqual(self.a.read("t"), [*numbers(0, 10), "early", "late"])

    def test_tail_that_may_repeat_records_needs_flag(self):
        self.start_with_copy()
        self.b.run("mirror", "failover", "dr", "--execute")
        self.a.write("t", ["stranded"])
        self.b.write("t", numbers(10, 30))
        self.b.run("topic", "trim", "t", "--before", 20, "--execute")
        self.go_back()
        self.assertIn("--accept-repeats", self.a.rejects("cluster", "tails", "--to", "t", "--execute"))
        self.a.run("cluster", "tails", "--to", "t", "--accept-repeats", "--execute")
        self.assertEqual(self.a.read("t")[-1], "stranded")

    def save_tail(self, values, *flags):
        self.b.run("mirror", "failover", "dr", "--execute")
        self.b.write("t", values, *flags)
        self.b.run("mirror", "attach", "dr", "--execute")
        self.b.run("mirror", "restore", "dr", "--execute")

    def test_run_after_failed_one_repeats_no_record(self):
        self.start(of_b=FORGETS_PRODUCERS)
        self.a.run("topic", "create", "t")
        self.mirror()
        self.b.wait_for("dr", "t", phase="copying")
        values = [*["same" * 250] * 1000, "large" * 100_000, "last"]
        self.save_tail(values)
        self.b.run("topic", "create", "rescued", "--config", "max.message.bytes=400000")
        produce = ("cluster", "tails", "--to", "rescued", "--execute")
        self.assertIn("The next run goes on", self.b.rejects(*produce))
        self.assertEqual(len(self.b.read("rescued")), 1000)
        self.b.write("rescued", ["foreign"])
        self.b.run("config", "alter", "--topic", "rescued", "--delete", "max.message.bytes")
        self.save_tail(["second"])
        self.assertIn("has produced 1000 records", self.b.attempt(*produce).stderr)
        self.b.run(*produce, "--discard")
        runs = [(value[:5], len(list(run))) for value, run in itertools.groupby(self.b.read("rescued"))]
        self.assertEqual(runs, [("sames", 1000), ("forei", 1), ("large", 1), ("last", 1), ("secon", 1)])

    def test_run_after_growth_of_target_repeats_no_record(self):
        self.start()
        self.a.run("topic", "create", "t", "--partitions", 4)
        self.mirror()
        self.b.wait_for("dr", "t", phase="copying")
        self.save_tail(["small", "large" * 100_000], "--partition", 3)
        self.b.run("topic", "create", "rescued", "--partitions", 2, "--config", "max.message.bytes=400000")
        produce = ("cluster", "tails", "--to", "rescued", "--execute")
        self.b.rejects(*produce)
        self.assertEqual(self.b.read("rescued"), ["small"])
        self.b.run("config", "alter", "--topic", "rescued", "--delete", "max.message.bytes")
        for partitions in (3, 4):
            self.b.run("topic", "alter", "rescued", "--partitions", partitions)
            self.b.run(*produce)
            self.assertEqual(sorted(value[:5] for value in self.b.read("rescued")), ["large", "small"])

    def test_tail_stays_if_target_has_deleted_its_records(self):
        self.start_with_copy()
        self.save_tail(["drilled"])
        self.b.run("topic", "create", "rescued")
        produce = ("cluster", "tails", "--to", "rescued", "--execute")
        self.b.run(*produce)
        self.b.run("topic", "trim", "rescued", "--before", 1, "--execute")
        self.assertIn("choose another topic", self.b.rejects(*produce, "--discard"))
        self.assertEqual(len(self.b.json("cluster", "tails")["tails"]), 1)

    def test_tail_stays_if_retention_of_target_has_passed(self):
        self.start_with_copy()
        self.save_tail(["drilled"])
        self.b.run("topic", "create", "short", "--config", "retention.ms=1")
        self.assertIn("were not deleted", self.b.rejects("cluster", "tails", "--to", "short", "--discard", "--execute"))

    def test_tails_of_recreated_topic_are_not_taken_for_replicas(self):
        self.start_with_copy()
        self.save_tail(["first"])
        for site in (self.a, self.b):
            site.run("topic", "delete", "t")
        self.a.run("topic", "create", "t")
        self.a.write("t", numbers(0, 10))
        self.b.wait_for("dr", "t", high_watermark=10)
        self.save_tail(["second"])
        self.b.run("topic", "create", "rescued")
        produce = ("cluster", "tails", "--to", "rescued", "--discard", "--execute")
        self.assertIn("was recreated", self.b.rejects(*produce))
        self.b.run(*produce, "--since", self.b.json("cluster", "tails")["tails"][0]["saved_at"])
        self.b.run(*produce)
        self.assertEqual(self.b.read("rescued"), ["second", "first"])

    def test_records_of_two_drills_are_produced_once_without_open_transaction(self):
        self.start_with_copy()
        for name in ("first", "second"):
            self.b.run("mirror", "failover", "dr", "--execute")
            self.b.write("t", [f"{name}-plain"])
            self.b.write("t", [f"{name}-committed"], "--transactional")
            command = [moldau_broker.binary(), "produce", "t", "--transactional", "-b", self.b.bootstrap]
            with subprocess.Popen(command, stdin=subprocess.PIPE, bufsize=0) as writer:
                writer.stdin.write(b"open\n")
                self.b.wait_for("dr", "t", open_transactions=1, high_watermark=14)
                writer.kill()
            self.b.run("mirror", "attach", "dr", "--execute")
            self.b.run("mirror", "restore", "dr", "--execute")
        self.b.run("topic", "create", "rescued")
        (tail,) = self.b.json("cluster", "tails", "--to", "rescued")["tails"]
        self.assertEqual([tail[key] for key in ("first", "files", "records", "uncommitted")], [10, 2, 4, 2])
        self.assertEqual(self.b.read("rescued"), [])
        into_itself = ("cluster", "tails", "--to", "t", "--discard", "--execute")
        self.assertIn("come from a failover test", self.b.rejects(*into_itself))
        self.assertIn("read-only", self.b.rejects(*into_itself, "--since", "1h"))
        self.b.run("cluster", "tails", "--to", "rescued", "--discard", "--execute")
        self.assertEqual(self.b.read("rescued"), ["first-plain", "first-committed", "second-plain", "second-committed"])
        self.assertEqual(self.b.json("cluster", "tails")["tails"], [])


if __name__ == "__main__":
    unittest.main()
