#!/usr/bin/env python3
"""Mirrors between two nodes: copying, promotion, failover and the way back."""

import concurrent.futures
import shutil
import struct
import subprocess
import unittest

import integration
from integration import processes

# isort: split
import moldau_broker
import replicas
import wire
from mirrors import ANY_LOOPBACK_PORT, Site
from schema_registry import Registry, Rejected, avro_record

POLICY_VIOLATION = 44
SMALL = {"offsets.topic.num.partitions": 1, "transaction.state.log.num.partitions": 1, **ANY_LOOPBACK_PORT}


def numbers(first, end):
    return [str(number) for number in range(first, end)]


class TwoNodes(unittest.TestCase):
    """Node a is the first source. Node b has the mirror 'dr' of it, and a has the mirror 'back' of b."""

    def start(self, of_a=None, of_b=None):
        self.node_a = self.enterContext(integration.broker(**SMALL, **(of_a or {})))
        self.node_b = self.enterContext(integration.broker(**SMALL, **(of_b or {})))
        self.a, self.b = Site(self.node_a.address), Site(self.node_b.address)

    def mirror(self, topics=".*"):
        self.b.run("mirror", "create", "dr", "--source", self.a.bootstrap, "--topics", topics, "--execute")

    def mirror_back(self):
        self.a.run("mirror", "create", "back", "--source", self.b.bootstrap, "--topics", ".*", "--execute")

    def start_with_copy(self, records=10):
        self.start()
        self.a.run("topic", "create", "t")
        self.a.write("t", numbers(0, records))
        self.mirror()
        self.b.wait_for("dr", "t", high_watermark=records)

    def assert_equal_logs(self, replica="t-0"):
        replicas.wait_until_equal([self.node_a.data / replica, self.node_b.data / replica])

    def commit(self, node, group, offset):
        with wire.Connection(node.port) as connection:
            connection.call(10, 0, wire.text(group))  # FindCoordinator creates the topic of offsets.
            processes.wait_until(lambda: connection.commit(group, "t", [offset]) == 0, "the commit")

    def committed(self, node, group, topic="t"):
        with wire.Connection(node.port) as connection:
            return connection.committed(group, topic, 1)[0][1]

    def end_source_at(self, offset, keeps_segments):
        """Gives the source an empty last segment."""
        self.a.read("t")
        self.node_a.stop()
        directory = self.node_a.data / "t-0"
        for path in () if keeps_segments else directory.glob("0*"):
            path.unlink()
        (directory / f"{offset:020}.log").touch()
        self.node_a.start()

    def open_transaction(self, *flags):
        command = ["kcat", "-b", self.a.bootstrap, "-P", "-t", "t", "-X", "transactional.id=w", "-X", "linger.ms=0"]
        writer = subprocess.Popen([*command, *flags], stdin=subprocess.PIPE, stderr=subprocess.DEVNULL)
        writer.stdin.write(b"open\n" * 20000)  # kcat reads large pieces.
        writer.stdin.flush()
        self.addCleanup(writer.__exit__, None, None, None)
        self.addCleanup(writer.kill)
        self.b.wait_for("dr", "t", open_transactions=1)
        return writer


class CopyingTest(TwoNodes):
    def test_copy_has_same_bytes_settings_and_offsets_and_is_writable_after_promotion(self):
        self.start()
        self.a.run("topic", "create", "t", "--config", "retention.ms=123456789")
        self.a.run("topic", "create", "other")
        self.a.write("t", numbers(0, 1000), "--compression", "zstd")
        self.commit(self.node_a, "readers", 400)
        self.b.run("mirror", "create", "dr", "--source", self.a.bootstrap, "--topics", "t")
        self.assertEqual(self.b.json("mirror", "list"), [], "nothing without --execute")
        self.mirror("t")
        self.a.write("t", numbers(1000, 2000), "--transactional")
        self.b.wait_for("dr", "t", high_watermark=2001, lag_records=0)
        self.assert_equal_logs()
        self.assertEqual(self.b.states("dr"), {"t": "mirroring"})
        self.assertIn("123456789", self.b.run("topic", "describe", "t"))
        self.assertIn("dr", self.b.rejects("produce", "t", stdin="x\n"))
        self.assertIn("dr", self.b.rejects("topic", "alter", "t", "--partitions", 2))
        self.assertIn("'t'", self.b.rejects("mirror", "delete", "dr", "--execute"))

        self.commit(self.node_a, "readers", 1500)
        for _ in range(2):
            self.b.run("mirror", "promote", "dr", "--execute")
        self.assertEqual(self.committed(self.node_b, "readers"), 1500)
        self.b.write("t", ["own"])
        self.b.run("mirror", "delete", "dr", "--execute")
        self.b.run("topic", "alter", "t", "--partitions", 2)
        self.b.write("t", ["added"], "--partition", 1)
        self.node_b.kill()
        self.node_b.start()
        self.assertEqual(self.b.read("t", "-p", "0"), [*numbers(0, 2000), "own"])

    def test_copy_follows_new_partitions_and_log_start_and_pauses(self):
        self.start_with_copy()
        self.a.run("topic", "alter", "t", "--partitions", 2)
        self.a.write("t", ["second"], "--partition", 1)
        self.b.wait_for("dr", "t", 1, high_watermark=1)
        self.b.run("mirror", "pause", "dr", "--execute")
        self.a.write("t", numbers(10, 30), "--partition", 0)
        self.a.run("topic", "trim", "t:0", "--before", 20, "--execute")
        self.assertEqual(self.b.read("t", "-p", "0"), numbers(0, 10))
        self.b.run("mirror", "resume", "dr", "--execute")
        self.b.wait_for("dr", "t", log_start=20, high_watermark=30)
        self.assertEqual(self.b.read("t", "-p", "0"), numbers(20, 30))

    def test_empty_source_gives_its_end_to_first_own_record(self):
        self.start()
        self.a.run("topic", "create", "t")
        self.end_source_at(5_000_000_000, keeps_segments=False)
        self.mirror()
        self.b.run("mirror", "promote", "dr", "--execute")
        with wire.Connection(self.node_b.port) as connection:
            self.assertEqual(connection.produce("t", wire.record_batch([b"own"])), 5_000_000_000)

    def test_promotion_names_partition_whose_last_batches_are_compacted_away(self):
        self.start_with_copy()
        self.end_source_at(20, keeps_segments=True)
        self.assertIn("t-0", self.b.rejects("mirror", "promote", "dr", "--wait", "2s", "--execute"))

    def test_promotion_waits_for_group_that_would_skip_or_repeat_records(self):
        self.start_with_copy()
        self.commit(self.node_a, "early", 2)
        self.b.run("mirror", "alter", "dr", "--execute")
        self.commit(self.node_b, "early", 10)
        promote = ("mirror", "promote", "dr", "--wait", "1s", "--execute")
        self.assertIn("group 'early' is at offset 10", self.b.rejects(*promote))
        self.b.run("group", "delete", "early")

        with wire.Connection(self.node_b.port) as connection:
            connection.join_consumer_group("busy", "member", ["other"])
        self.commit(self.node_a, "busy", 5)
        self.assertIn("group 'busy' has members here", self.b.rejects(*promote))

    def test_promotion_takes_new_topic_along_and_fails_for_one_whose_name_is_taken(self):
        self.start_with_copy()
        for site in (self.b, self.a):
            site.run("topic", "create", "taken")
        self.assertIn("'taken'", self.b.rejects("mirror", "promote", "dr", "--execute"))
        self.assertEqual(self.b.states("dr"), {"t": "mirroring"})
        self.b.run("topic", "delete", "taken")
        self.a.write("taken", ["last"])
        self.b.run("mirror", "promote", "dr", "--execute")
        self.assertEqual(self.b.states("dr"), {"t": "promoted", "taken": "promoted"})
        self.assertEqual(self.b.read("taken"), ["last"])

    def test_storage_check_asks_for_promotion(self):
        self.start_with_copy()
        self.node_b.stop()
        config = self.node_b.directory / "checked.properties"
        config.write_text("".join(f"{key}={value}\n" for key, value in self.node_b.configuration().items()))
        checked = moldau_broker.run("storage", "check", "--config", str(config))
        self.assertIn("1 topic is read-only", checked.stdout)

    def test_cluster_does_not_mirror_itself(self):
        self.start_with_copy()
        self.assertIn("itself", self.a.rejects("mirror", "create", "me", "--source", self.a.bootstrap, "--topics", "t"))

    def test_recreated_source_stops_partition_and_deletes_nothing(self):
        self.start_with_copy()
        self.a.run("topic", "delete", "t")
        self.a.run("topic", "create", "t")
        self.a.write("t", numbers(100, 200))
        self.b.wait_for("dr", "t", phase="stopped", problem="the source's topic was deleted and created again")
        self.assertEqual(self.b.read("t"), numbers(0, 10))
        self.assertIn("deleted and created again", self.b.attempt("cluster", "health").stdout)

    def test_batch_across_the_copys_end_before_the_sources_start_is_a_divergence(self):
        self.start_with_copy(records=5)
        backup = self.node_a.directory / "backup"
        self.node_a.stop()
        shutil.copytree(self.node_a.data, backup)
        self.node_a.start()
        self.a.write("t", numbers(5, 10))
        self.b.wait_for("dr", "t", high_watermark=10)
        self.b.run("mirror", "pause", "dr", "--execute")
        self.node_a.stop()
        shutil.rmtree(self.node_a.data)
        backup.rename(self.node_a.data)
        self.node_a.start()
        self.a.read("t")
        with wire.Connection(self.node_a.port) as connection:
            self.assertEqual(connection.produce("t", wire.record_batch([b"other"] * 10)), 5)
        self.a.run("topic", "trim", "t:0", "--before", 10, "--execute")
        self.b.run("mirror", "resume", "dr", "--execute")
        self.b.wait_for("dr", "t", phase="diverged")
        self.assertEqual(self.b.read("t"), numbers(0, 10))

    def test_registry_serves_old_ids_and_takes_schemas_after_promotion(self):
        theirs, ours = (Registry(port) for port in processes.free_ports(2))
        self.start({"moldau.registry.listener": theirs.address}, {"moldau.registry.listener": ours.address})
        theirs.register("first", avro_record("A", "a"))
        second = theirs.register("second", avro_record("B", "b"))
        self.mirror()
        self.b.wait_for("dr", "_schemas", lag_records=0, phase="copying")
        processes.wait_until(lambda: "second" in ours.get("/subjects"), "the copied schemas")
        self.assertEqual(ours.schema(second), theirs.schema(second))
        with self.assertRaises(Rejected) as caught:
            ours.register("third", avro_record("C", "c"))
        self.assertEqual(caught.exception.code, 42205)
        self.b.run("mirror", "promote", "dr", "--execute")
        self.assertEqual(ours.register("third", avro_record("C", "c")), second + 1)


class FailoverTest(TwoNodes):
    def test_failover_aborts_open_transaction_that_holds_promotion_back(self):
        self.start_with_copy()
        self.open_transaction().kill()
        self.assertIn("transaction", self.b.rejects("mirror", "promote", "dr", "--wait", "1s", "--execute"))
        self.node_a.kill()
        self.b.run("mirror", "failover", "dr", "--execute")
        self.b.write("t", ["own"], "--transactional")
        processes.wait_until(lambda: self.b.read("t") == [*numbers(0, 10), "own"], "the committed records")

    def test_producer_with_id_and_sequence_of_source_is_stored(self):
        self.start_with_copy()
        with wire.Connection(self.node_a.port) as connection:
            connection.produce("t", wire.idempotent_batch(b"theirs", 77, 0))
        self.b.run("mirror", "promote", "dr", "--execute")
        self.node_b.kill()
        self.node_b.start()
        self.b.read("t")
        with wire.Connection(self.node_b.port) as connection:
            self.assertEqual(
                [connection.produce("t", wire.idempotent_batch(b"ours", 77, 0)) for _ in range(2)], [11, 11]
            )

    def test_former_source_saves_its_tail_and_takes_its_role_again(self):
        self.start_with_copy()
        self.b.run("mirror", "failover", "dr", "--execute")
        self.a.write("t", ["lost-1", "lost-2"])
        self.commit(self.node_a, "late", 12)
        self.b.write("t", numbers(10, 20))
        self.mirror_back()
        self.a.run("mirror", "attach", "back", "--execute")
        self.a.wait_for("back", "t", phase="diverged")
        self.assertEqual(self.a.read("t"), [*numbers(0, 10), "lost-1", "lost-2"])
        tails = self.a.json("mirror", "restore", "back", "--execute")["tails"]
        self.assertEqual(tails, [{"topic": "t", "partition": 0, "first": 10, "end": 12}])
        self.a.wait_for("back", "t", high_watermark=20)
        self.assertEqual(self.committed(self.node_a, "late"), 10)
        saved = b"".join(path.read_bytes() for path in self.node_a.data.rglob("moldau-tail-*") if path.is_file())
        self.assertIn(b"lost-2", saved)

        for _ in range(2):
            self.a.run("mirror", "switch", "back", "--execute")
        self.assertEqual((self.a.states("back"), self.b.states("dr")), ({"t": "promoted"}, {"t": "mirroring"}))
        with wire.Connection(self.node_b.port) as connection, self.assertRaises(wire.Refused) as caught:
            connection.produce("t", wire.record_batch([b"x"]))
        self.assertEqual(caught.exception.code, POLICY_VIOLATION)
        self.a.write("t", numbers(20, 30))
        self.b.wait_for("dr", "t", high_watermark=30)
        self.assert_equal_logs()

    def test_drill_leaves_equal_logs_and_offsets(self):
        self.start_with_copy()
        self.commit(self.node_a, "readers", 2)
        for own in ([], ["drill"]):
            self.b.run("mirror", "failover", "dr", "--execute")
            self.b.write("t", own)
            self.commit(self.node_b, "readers", 9)
            self.a.write("t", ["source"])
            self.b.run("mirror", "attach", "dr", "--execute")
            self.assertEqual(len(self.b.json("mirror", "restore", "dr", "--execute")["tails"]), len(own))
            self.assert_equal_logs()
            processes.wait_until(lambda: self.committed(self.node_b, "readers") == 2, "the source's offset")

    def test_source_brings_back_no_topic_that_was_deleted_after_failover(self):
        self.start_with_copy()
        self.a.run("topic", "create", "gone")
        self.mirror()
        self.b.run("mirror", "failover", "dr", "--execute")
        self.b.run("topic", "delete", "gone")
        processes.wait_until(lambda: "'gone'" in self.b.run("mirror", "describe", "dr"), "the round's problem")
        self.assertEqual(self.b.states("dr"), {"t": "promoted"})
        self.b.run("mirror", "alter", "dr", "--execute")
        self.b.wait_for("dr", "gone", phase="copying")

    def test_late_round_moves_no_offset_after_promotion(self):
        self.start_with_copy()
        self.b.run("mirror", "promote", "dr", "--execute")
        self.commit(self.node_b, "readers", 8)
        with wire.Connection(self.node_b.port) as connection:
            header = wire.header(wire.OFFSET_COMMIT, wire.OFFSET_COMMIT_VERSION, 1, client_id="moldau-mirror")
            connection.socket.sendall(wire.sized(header + wire.commit_body("readers", "t", [3])))
            self.assertEqual(connection.answer(1)[-2:], struct.pack(">h", POLICY_VIOLATION))
        self.assertEqual(self.committed(self.node_b, "readers"), 8)

    def test_transaction_that_commits_during_freeze_is_whole_after_switch(self):
        self.start_with_copy()
        self.mirror_back()
        command = [moldau_broker.binary(), "produce", "t", "--transactional", "-b", self.a.bootstrap]
        pool = self.enterContext(concurrent.futures.ThreadPoolExecutor())
        with subprocess.Popen(command, stdin=subprocess.PIPE, bufsize=0) as writer:
            writer.stdin.write(b"late\n")
            self.b.wait_for("dr", "t", open_transactions=1)
            switch = pool.submit(self.b.run, "mirror", "switch", "dr", "--execute")
            processes.wait_until(lambda: self.a.states("back") == {"t": "frozen"}, "the freeze")
        self.assertEqual(writer.returncode, 0)
        switch.result()
        self.assertEqual(self.b.read("t"), [*numbers(0, 10), "late"])
        self.assert_equal_logs()

    def test_producer_returns_after_two_switches(self):
        self.start_with_copy()
        self.mirror_back()
        with wire.Connection(self.node_a.port) as connection:
            connection.produce("t", wire.idempotent_batch(b"0", 77, 0))
            self.b.run("mirror", "switch", "dr", "--execute")
            with wire.Connection(self.node_b.port) as other:
                other.produce("t", wire.idempotent_batch(b"1", 77, 1))
            self.a.run("mirror", "switch", "back", "--execute")
            self.assertEqual(connection.produce("t", wire.idempotent_batch(b"2", 77, 2)), 12)


if __name__ == "__main__":
    unittest.main()
