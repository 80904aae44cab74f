#!/usr/bin/env python3
"""A cluster that balances itself, and the drain of a broker."""

import pathlib
import subprocess
import tempfile

import rig  # It makes the modules of tests/lib known.

# isort: split
import processes
import self_balancing
from cluster import Cluster
from mirrors import Site

PARTITIONS = 20
DISK_RATE = "replica.alter.log.dirs.io.max.bytes.per.second"


class BalancerTest(rig.FaultTest):
    def test_three_nodes_grow_to_five_and_lose_one(self):
        with self_balancing.make_cluster({"moldau.balance.max.moves": 8}) as cluster:
            site = Site(cluster.bootstrap)
            site.run("topic", "create", rig.TOPIC, "--partitions", PARTITIONS)
            producer = rig.Load(cluster, "produce", partitions=PARTITIONS)
            producer.wait_for_progress()
            self_balancing.grow(cluster)
            self_balancing.lose_balancer(cluster)
            producer.wait_for_progress()
            self.check_records(producer.finish())
            self.assertIn("because broker 1 is lost", site.run("balancer", "status"))
            for entity in (("--topic", rig.TOPIC), ("--broker", 3)):
                processes.wait_until(lambda e=entity: "throttled" not in site.run("config", "describe", *e), "no limit")

    def test_filling_disk_is_relieved_and_its_moves_can_be_cancelled(self):
        disks = [pathlib.Path(self.enterContext(tempfile.TemporaryDirectory())) for _ in range(2)]
        for disk, size in zip(disks, ("100m", "400m"), strict=True):
            if subprocess.run(["mount", "-t", "tmpfs", "-o", f"size={size}", "tmpfs", disk]).returncode:
                self.skipTest("a tmpfs cannot be mounted here")
            self.addCleanup(subprocess.run, ["umount", "-l", disk], check=True)
        settings = {"moldau.balance.disk.percent": 30, "moldau.balance.enable": "false", "moldau.journal.bytes": 0}
        settings |= {"moldau.balance.bytes.per.second": 100_000, "log.dirs": f"{disks[1]},{disks[0]}"}
        settings |= {"log.segment.delete.delay.ms": 100}
        site = Site(self.enterContext(Cluster(1, overrides=self_balancing.SETTINGS | settings)).bootstrap)
        site.run("topic", "create", "t")
        site.rejects("config", "alter", "--broker", 1, "--add", "moldau.balance.enable=true")
        site.run("partition", "move", "t", "--broker", 1, "--log-dir", disks[0], "--execute")
        records = [f"{number:01000}" for number in range(35_000)]
        site.write("t", records)
        site.run("balancer", "enable")
        processes.wait_until(lambda: f"1:{disks[1]}" in site.run("partition", "moves"), "a move between the disks")
        site.run("balancer", "disable")
        self.assertIn("Moves cancelled: 1.", site.run("partition", "cancel", "t"))
        processes.wait_until(lambda: not site.run("partition", "moves"), "the end of the move")
        self.assertTrue((disks[0] / "t-0").exists())
        site.run("config", "alter", "--brokers", "--add", "moldau.balance.bytes.per.second=100000000")
        site.run("balancer", "enable")
        processes.wait_until((disks[1] / "t-0").exists, lambda: site.run("balancer", "status"))
        self.assertEqual(site.read("t"), records)
        processes.wait_until(lambda: DISK_RATE not in site.run("config", "describe", "--broker", 1), "no limit")

    def test_drained_broker_leads_only_where_no_other_can(self):
        with Cluster(["broker,controller", "broker", "broker"]) as cluster:
            site = Site(cluster.bootstrap)
            site.run("topic", "create", "t", "--replica-assignment", "2:3,3:2")
            cluster.wait_until_in_sync("t")
            self.assertEqual(site.json("cluster", "drain", 2)["leaders"], 0)
            site.run("topic", "create", "new", "--replica-assignment", "2:1")
            cluster.node(2).stop()
            cluster.node(2).start()
            cluster.wait_until_in_sync("new")
            self.assertIn("Leaders elected: 0.", site.run("partition", "elect"))
            self.assertEqual(self_balancing.count(cluster)[1], {1: 1, 3: 2})
            self.assertNotIn("drained", site.run("export"))
            cluster.node(3).stop()
            self.assertEqual(cluster.wait_for_leader("t").id, 2)
            self.assertIn("it still leads", site.rejects("cluster", "drain", 2))
            self.assertEqual(site.json("cluster", "drain", 2, "--undo")["leaders"], 3)


if __name__ == "__main__":
    rig.main()
