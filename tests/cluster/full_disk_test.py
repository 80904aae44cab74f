#!/usr/bin/env python3
"""One node's disk fills up under load: the other two take the records, and the node returns once it has room."""

import pathlib
import shutil
import subprocess
import tempfile

import rig

# isort: split
import soak

SIZE_MIB = 200
# Five seconds with a full disk, and some heartbeats.
HAND_OVER_LIMIT_S = soak.speed_limit_s(10)
# It leads again once it has had room for half a minute.
RETURN_LIMIT_S = soak.speed_limit_s(40)


def fill(path):
    with path.open("wb", buffering=0) as file:
        try:
            while file.write(bytes(1 << 12)) == 1 << 12:
                pass
        except OSError:
            pass


class FullDiskTest(rig.FaultTest):
    def make_small_disk(self):
        mount = pathlib.Path(tempfile.mkdtemp(prefix="small-disk-"))
        self.addCleanup(mount.rmdir)
        command = ["mount", "-t", "tmpfs", "-o", f"size={SIZE_MIB}m", "tmpfs", mount]
        done = subprocess.run(command, capture_output=True, text=True)
        if done.returncode != 0:
            self.skipTest(f"a tmpfs cannot be mounted here: {done.stderr.strip()}")
        self.addCleanup(subprocess.run, ["umount", "-l", mount], check=True)
        return mount

    def test_others_take_the_records(self):
        disk = self.make_small_disk()

        def fill_disk(cluster, producer):
            node = rig.random_from_seed().choice(cluster.nodes)
            node.stop()
            shutil.move(node.data, disk / "data")
            node.data.symlink_to(disk / "data")
            node.start()
            cluster.wait_until_in_sync()
            fill(disk / "core.dump")

            def has_handed_over():
                partitions = cluster.partitions(rig.TOPIC).values()
                return all(node.id not in (each.leader, *each.in_sync) for each in partitions)

            rig.processes.wait_until(has_handed_over, "the others to lead alone", HAND_OVER_LIMIT_S)
            producer.wait_for_progress()
            (disk / "core.dump").unlink()
            cluster.wait_until_in_sync(timeout_s=RETURN_LIMIT_S)

        # The node stays a follower. As leader it would give late metadata to a producer that keeps asking, and
        # librdkafka 2.0 can then stay with the former leader for good, because it knows no leader epochs.
        self.run_faults(fill_disk, overrides={"auto.leader.rebalance.enable": "false"})


if __name__ == "__main__":
    rig.main()
