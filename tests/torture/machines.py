"""Three nodes, each on a host of its own with two disks for data and one for the metadata log."""

import ctypes
import os
import subprocess

import cluster
import cluster_state
import hosts
import rig
from ext4_disk import Ext4Disk
from workload import ENDS_WITH_PARENT

CLONE_NEWNS = 0x00020000
DISK_BYTES = 320 << 20  # XFS needs 300 MiB
# Segments, snapshots, compaction and deletion all happen within minutes.
SETTINGS = {
    **rig.SHORT_SESSIONS,
    "moldau.journal.bytes": 8 << 20,
    "log.cleaner.backoff.ms": 3000,
    "log.retention.check.interval.ms": 10_000,
    "log.segment.delete.delay.ms": 1000,
    "offsets.topic.segment.bytes": 1 << 20,
    "transaction.state.log.segment.bytes": 1 << 20,
    "transaction.abort.timed.out.transaction.cleanup.interval.ms": 2000,
    "metadata.log.max.record.bytes.between.snapshots": 1 << 16,
    "group.consumer.heartbeat.interval.ms": 1000,
    "group.consumer.min.heartbeat.interval.ms": 1000,
    "group.consumer.session.timeout.ms": 10_000,
    "group.consumer.min.session.timeout.ms": 10_000,
}


def enter_private_mounts():
    """Makes later mounts disappear with the last process. Requires: no other thread has been started."""
    if ctypes.CDLL(None, use_errno=True).unshare(CLONE_NEWNS) != 0:
        raise hosts.NotPermitted(f"a mount namespace: {os.strerror(ctypes.get_errno())}")
    hosts.run("mount", "--make-rprivate", "/")


class Machines:
    """Owns the hosts, the disks and the cluster. Call `close` in any case."""

    def __init__(self, directory, journal):
        enter_private_mounts()
        self.hosts = hosts.Hosts(3)
        self.cluster = cluster.Cluster(
            overrides=SETTINGS,
            hosts=self.hosts,
            directory=directory,
            prefix=ENDS_WITH_PARENT,
            has_initial_controllers=True,
        )
        self.nodes = self.cluster.nodes
        for node, shards, ahead in zip(self.nodes, (1, 4, 4), ("always", "always", "auto"), strict=True):
            node.program = cluster.MoldauProgram()
            node.program.settings |= {"moldau.shards": shards, "moldau.replica.fetch.ahead": ahead}
        self._journal = journal
        self.data_disks = {node: [Ext4Disk(node.directory / f"data-{n}") for n in (1, 2)] for node in self.nodes}
        self.metadata_disk = {node: Ext4Disk(node.directory / "metadata") for node in self.nodes}
        self._all_disks = [disk for node in self.nodes for disk in self.disks(node)]
        # Thaws the disks once its input ends, which is also the case if this process is killed.
        script = 'read -r _; for mount; do mountpoint -q "$mount" && fsfreeze --unfreeze "$mount"; done'
        command = ["sh", "-c", script, "sh", *(disk.mount for disk in self._all_disks)]
        self._thawer = subprocess.Popen(
            command, stdin=subprocess.PIPE, stderr=subprocess.DEVNULL, start_new_session=True
        )

    def disks(self, node):
        return [*self.data_disks[node], self.metadata_disk[node]]

    def start(self):
        for disk in self._all_disks:
            disk.insert_new(DISK_BYTES)
        for node in self.nodes:
            node.data, *node.further_log_dirs = (disk.mount / "log" for disk in self.data_disks[node])
            node.own_settings["metadata.log.dir"] = self.metadata_disk[node].mount / "log"
        self.cluster.start()

    def start_stopped_nodes(self):
        for node in self.nodes:
            if node.server is None:
                node.start()

    def kill(self, nodes):
        """Kills the nodes at the same moment."""
        running = [node for node in nodes if node.server]
        for node in running:
            node.server.process.kill()
        for node in running:
            node.kill()

    def cut_power(self, nodes):
        """Ends the nodes and drops all that they have not synced."""
        for node in nodes:
            if node.server:
                node.server.process.kill()
        disks = [disk for node in nodes for disk in self.disks(node)]
        for disk in disks:
            disk.fail()
        self.kill(nodes)
        for disk in disks:
            disk.mount_again()

    def supervise(self):
        """Reports nodes that have ended by themselves. They stay stopped."""
        for node in self.nodes:
            if node.server and (status := node.server.process.poll()) is not None:
                self._journal.find("node ended", f"node {node.id} with status {status}: {node.server.tail(3)}")
                node.kill()

    def is_in_sync(self):
        try:
            self.cluster.wait_until_in_sync(timeout_s=0)
        except (TimeoutError, RuntimeError):  # `supervise` reports a node that has ended
            return False
        return True

    def describe_replicas(self):
        """Returns the partitions that lack a leader or a replica in the view of any node."""
        lines = []
        for node in self.nodes:
            try:
                partitions = cluster_state.ask_metadata(node.address, None).partitions
            except OSError as error:
                lines.append(f"node {node.id}: {error}")
                continue
            names = [f"{p.topic}-{p.index}" for p in partitions if p.leader < 0 or p.in_sync != p.replicas]
            lines.append(f"node {node.id}: {' '.join(sorted(names)) or 'none'}")
        return "; ".join(lines)

    def close(self):
        self._thawer.communicate()
        self.cluster.close()
        for disk in self._all_disks:
            disk.remove()
