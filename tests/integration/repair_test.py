#!/usr/bin/env python3
"""`storage repair` loses only the offsets that it names. tests/interop/repair_test.py kills it at each step."""

import unittest

import integration

# isort: split
import repairs
from mirrors import Site


class RepairTest(unittest.TestCase):
    def setUp(self):
        self.node = self.enterContext(integration.broker(**{"transaction.state.log.num.partitions": 1}))
        self.site = Site(self.node.address)
        self.properties = repairs.write_properties(self.node.directory / "server.properties", self.node.configuration())
        self.replica = self.node.data / "t-0"
        self.site.run("topic", "create", "t", "--config", repairs.SMALL_SEGMENTS)

    def fill(self, *flags):
        self.site.write("t", repairs.VALUES, "--batch-size", 500, *flags)

    def records(self):
        return dict(line.split(":") for line in self.site.read("t", "-f", "%o:%s\n", "-X", "check.crcs=true"))

    def files(self):
        return {path: path.read_bytes() for path in self.node.data.rglob("*") if path.is_file()}

    def assert_repair_loses_only_the_named(self, before):
        files = self.files()
        plan = repairs.repair(self.properties)
        self.assertEqual((plan.returncode, self.files() == files), (0, True), plan.stderr)
        lost = repairs.lost_offsets(plan.stdout, "t-0")
        self.assertTrue(0 < len(lost) < 50, plan.stdout)
        done = repairs.repair(self.properties, "--execute")
        self.assertEqual((done.returncode, repairs.lost_offsets(done.stdout, "t-0")), (0, lost), done.stderr)
        self.assertIn("0 are damaged", repairs.repair(self.properties).stdout)
        self.node.start()
        self.assertEqual(self.records(), {offset: value for offset, value in before.items() if int(offset) not in lost})
        self.site.write("t", ["key:next"], "-k", ":")
        self.assertGreater(int(list(self.records())[-1]), int(list(before)[-1]))

    def test_first_middle_and_last_segment(self):
        self.fill()
        before = self.records()
        self.node.stop()
        repairs.damage_first_middle_and_last(self.replica)
        self.assert_repair_loses_only_the_named(before)
        self.assertEqual(sum(b"\xa5" in path.read_bytes() for path in self.replica.glob("damaged-*")), 3)

    def test_transactions_stay_readable(self):
        self.fill("--transaction-records", 10)
        before = self.records()
        self.node.stop()
        repairs.damage_first_middle_and_last(self.replica)
        self.assert_repair_loses_only_the_named(before)

    def test_lost_marker_after_the_last_checkpoint_is_not_taken_for_a_commit(self):
        self.fill("--transaction-records", 10)
        self.node.stop()
        for name in (".kafka_cleanshutdown", "recovery-point-offset-checkpoint"):
            (self.node.data / name).unlink()
        path, position = repairs.find_markers(self.replica)[2]
        repairs.overwrite(path, position + 62, 4)
        self.assertIn("will count as aborted", repairs.repair(self.properties).stdout)

    def test_missing_and_shortened_segments(self):
        self.fill()
        before = self.records()
        self.node.stop()
        files = repairs.segments(self.replica)
        files[1].unlink()
        files[3].write_bytes(files[3].read_bytes()[:-700])
        self.assert_repair_loses_only_the_named(before)

    def test_lost_segment_of_a_compacted_topic_is_noticed(self):
        self.site.run("topic", "alter", "t", "--add", "cleanup.policy=compact,min.compaction.lag.ms=3600000")
        self.site.write("t", (f"{value}:{value}" for value in repairs.VALUES), "--batch-size", 500, "-k", ":")
        before = self.records()
        self.node.stop()
        repairs.segments(self.replica)[2].unlink()
        for _ in range(2):
            self.node.start()
            integration.wait_for_log(self.node, "is missing or empty")
            self.node.server.stop()
        self.assert_repair_loses_only_the_named(before)

    def test_running_node_and_wrong_partition_are_refused(self):
        self.assertIn("stop it first", repairs.repair(self.properties, "--execute").stderr)
        self.node.kill()
        self.assertIn("no partition 't'", repairs.repair(self.properties, "--partition", "t").stderr)


if __name__ == "__main__":
    unittest.main()
