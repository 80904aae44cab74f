#!/usr/bin/env python3
"""Recovery saves the intact batches after damage that no checkpoint covers yet."""

import json
import unittest

import integration
from integration import processes

# isort: split
import moldau_broker
import repairs
from mirrors import Site

NO_CHECKPOINT = {"replica.high.watermark.checkpoint.interval.ms": 3_600_000}


class VanishedSegmentTest(unittest.TestCase):
    def setUp(self):
        (self.metrics_port,) = processes.free_ports(1)
        listener = {"moldau.http.listener": f"127.0.0.1:{self.metrics_port}"}
        self.node = self.enterContext(integration.broker(**NO_CHECKPOINT | listener))
        self.site = Site(self.node.address)
        self.site.run("topic", "create", "t", "--config", repairs.SMALL_SEGMENTS)
        self.site.write("t", repairs.VALUES, "--batch-size", 500)
        self.node.kill()
        self.segments = repairs.segments(self.node.data / "t-0")

    def check(self):
        properties = repairs.write_properties(self.node.directory / "server.properties", self.node.configuration())
        return moldau_broker.run("storage", "check", str(properties), check=False)

    def problems(self):
        health = json.loads(self.site.attempt("cluster", "health", "-o", "json").stdout)
        return [each["kind"] for each in health["problems"]]

    def await_records(self, values):
        processes.wait_until(lambda: self.site.read("t") == values, f"{len(values)} records")

    def test_later_segments_are_saved_reported_and_produced_again(self):
        lost, later = (int(each.stem) for each in self.segments[1:3])
        for path in self.segments[1].parent.glob(f"{self.segments[1].stem}.*"):
            path.unlink()
        predicted = self.check()
        self.assertEqual(list(self.node.data.glob("moldau-tail*")), [])
        self.node.start()
        self.await_records(repairs.VALUES[:lost])
        self.assertEqual(self.problems(), ["saved-tails"])
        self.assertEqual(integration.metric(self.metrics_port, "moldau_saved_tails"), 1)
        integration.wait_for_log(self.node, f"the offsets {later} to 199 are saved as tail")
        self.assertIn(f"t-0 would lose the offsets {lost} to 199", predicted.stdout)
        self.assertEqual(predicted.returncode, 1)
        self.site.run("topic", "alter", "t", "--add", "internal.segment.bytes=1048576")
        self.site.run("cluster", "tails", "--topics", "t", "--to", "t", "--discard", "--execute")
        self.assertEqual(self.site.read("t"), repairs.VALUES[:lost] + repairs.VALUES[later:])
        self.assertEqual(self.problems(), [])

    def test_log_without_its_first_segment_does_not_begin_later(self):
        for path in self.segments[0].parent.glob(f"{self.segments[0].stem}.*"):
            path.unlink()
        self.assertIn("t-0 would lose the offsets 0 to 199", self.check().stdout)
        self.node.start()
        processes.wait_until(lambda: self.problems() == ["saved-tails"], "the report")
        self.site.run("topic", "alter", "t", "--add", "internal.segment.bytes=1048576")
        self.site.run("cluster", "tails", "--topics", "t", "--to", "t", "--discard", "--execute")
        self.assertEqual(self.site.read("t"), repairs.VALUES[int(self.segments[1].stem) :])

    def test_hole_of_a_power_cut_is_no_problem_but_the_later_batches_stay(self):
        for path in self.node.data.glob(".moldau-journal-*"):
            path.unlink()
        # All but the first two segments have not reached the disk, and neither has a sector of the second.
        for path in self.segments[2:]:
            path.unlink()
        with self.segments[1].open("r+b") as segment:
            segment.write(bytes(512))
        self.assertEqual(self.check().returncode, 0)
        self.node.start()
        self.await_records(repairs.VALUES[: int(self.segments[1].stem)])
        self.assertEqual(self.problems(), [])
        self.site.run("topic", "create", "rescued")
        self.site.run("cluster", "tails", "--to", "rescued", "--execute")
        self.assertEqual(self.site.read("rescued")[-1], repairs.VALUES[int(self.segments[2].stem) - 1])


if __name__ == "__main__":
    unittest.main()
