#!/usr/bin/env python3
"""A cluster that balances itself, and the drain of a broker."""

import json
import pathlib
import shutil
import subprocess
import tempfile

import rig  # It makes the modules of tests/lib known.

# isort: split
import console_api
import processes
import self_balancing
from cluster import Cluster
from mirrors import Site

PARTITIONS = 20
DISK_RATE = "replica.alter.log.dirs.io.max.bytes.per.second"
SMALL_DISKS = {"moldau.journal.bytes": 0, "log.segment.delete.delay.ms": 100, "moldau.balance.disk.percent": 80}
CONSOLE = {"moldau.console.listener": console_api.ANY_PORT}
WAIT_S = 30


def fill(disk, percent):
    """Lets a foreign file fill the disk so far."""
    usage = shutil.disk_usage(disk)
    with (disk / "foreign").open("ab") as file:
        file.write(bytes(usage.total * percent // 100 - usage.used))


def wait_for_state(site, state, reason=""):
    def status():
        return site.attempt("balancer", "status", "-o", "json").stdout

    def is_reached():
        found = json.loads(status() or "{}")
        return found.get("state") == state and reason in found["reason"]

    processes.wait_until(is_reached, lambda: f"{state}, {reason}:\n{status()}", WAIT_S)


class BalancerTest(rig.FaultTest):
    def mount(self, size):
        disk = pathlib.Path(self.enterContext(tempfile.TemporaryDirectory()))
        if subprocess.run(["mount", "-t", "tmpfs", "-o", f"size={size}", "tmpfs", disk]).returncode:
            self.skipTest("a tmpfs cannot be mounted here")
        self.addCleanup(subprocess.run, ["umount", "-l", disk], check=True)
        return disk

    def health(self, cluster):
        """Returns the kinds of problems and of notices, in which the command and the console must agree."""
        done = Site(cluster.bootstrap).attempt("cluster", "health", "-o", "json")
        report = json.loads(done.stdout)
        self.assertEqual(done.returncode, 1 if report["problems"] else 0)
        problems, notices = ([each["kind"] for each in report[key]] for key in ("problems", "notices"))
        shown = console_api.Console(console_api.url_of(cluster.node(1).server)).get("health")
        self.assertEqual([each["kind"] for each in shown], problems + notices)
        return problems, [kind for kind in notices if kind != "disk-almost-full"]

    def test_broker_without_room_blocks_the_balance(self):
        disk = self.mount("100m")
        settings = self_balancing.SETTINGS | SMALL_DISKS | CONSOLE | {"moldau.balance.enable": "false"}
        with Cluster(["broker,controller", "broker"], overrides=settings, directory=disk) as cluster:
            site = Site(cluster.bootstrap)
            site.run("topic", "create", "t", "--replica-assignment", ",".join("1" * 8))
            fill(disk, 75)
            site.run("balancer", "enable")
            wait_for_state(site, "blocked", "a disk of broker 2 has no room")
            self.assertEqual(self.health(cluster), (["topic-unreplicated", "balancer-blocked"], []))
            site.run("topic", "alter", "t", "--add", "min.insync.replicas=1")
            site.run("balancer", "pause")
            wait_for_state(site, "paused")
            self.assertEqual(self.health(cluster), ([], ["topic-unreplicated", "balancer-paused"]))
            (disk / "foreign").unlink()
            site.run("balancer", "resume")
            self_balancing.wait_until_balanced(cluster)

    def test_partitions_in_one_rack_are_spread(self):
        cluster = Cluster(["broker,controller", "broker", "broker"], overrides=self_balancing.SETTINGS)
        for node, rack in zip(cluster.nodes, "aab", strict=True):
            node.own_settings = {"broker.rack": rack}
        with cluster:
            site = Site(cluster.bootstrap)
            site.run("topic", "create", "t", "--replica-assignment", "1:2,2:3,3:1")
            processes.wait_until(lambda: self_balancing.count(cluster)[0].get(3) == 3, "a replica in each rack", WAIT_S)
            wait_for_state(site, "balanced")

    def test_broker_that_a_full_disk_has_fenced_is_relieved_at_once(self):
        disk = self.mount("100m")
        slow = {"moldau.balance.settle.ms": 3_600_000, "moldau.balance.lost.broker.ms": 3_600_000}
        settings = self_balancing.SETTINGS | SMALL_DISKS | rig.SHORT_SESSIONS | slow
        # The other disks may be fuller than the limit, so they are small file systems too.
        cluster = Cluster(["broker", "broker,controller", "broker"], overrides=settings, directory=self.mount("400m"))
        (disk / "data").mkdir()
        cluster.node(1).data.symlink_to(disk / "data")
        with cluster:
            site = Site(f"{cluster.node(2).host}:{cluster.node(2).port}")
            site.run("balancer", "pause")
            for topic, assignment in (("movable", "1:2"), ("everywhere", "1:2:3")):
                site.run("topic", "create", topic, "--replica-assignment", assignment)
                site.write(topic, ["x" * 9999] * 500)
            fill(disk, 96)
            processes.wait_until(lambda: 1 not in cluster.views()[2].brokers, "the fencing of broker 1", WAIT_S)
            site.run("balancer", "resume")
            wait_for_state(site, "blocked", "of broker 1 is more than 80 % full")
            self.assertEqual(set(cluster.partitions("movable")[0].replicas), {2, 3})
            processes.wait_until(lambda: not list(disk.glob("data/movable-*")), "the removal of the replica", WAIT_S)

    def test_health_shows_a_drain_and_passes(self):
        with Cluster(["broker,controller", "broker"], overrides=CONSOLE) as cluster:
            site = Site(cluster.bootstrap)
            site.run("cluster", "drain", 2)
            for node in cluster.nodes:
                command = Site(f"{node.host}:{node.port}")
                processes.wait_until(lambda c=command: "Drained: broker 2" in c.run("cluster", "health"), "a note", 10)
            self.assertEqual(self.health(cluster), ([], ["broker-drained"]))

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
        disks = [self.mount("100m"), self.mount("400m")]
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
            self.assertRegex(site.rejects("cluster", "drain", 2), r"still leads partition \d of topic '\w+' and 1 more")
            self.assertEqual(site.json("cluster", "drain", 2, "--undo")["leaders"], 3)


if __name__ == "__main__":
    rig.main()
