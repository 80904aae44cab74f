#!/usr/bin/env python3
"""The data disk of a broker is frozen under load."""

import pathlib
import subprocess
import tempfile
import time

import rig

# isort: split
import moldau_broker
import soak
from ext4_disk import Ext4Disk


class HungDiskTest(rig.FaultTest):
    def test_others_lead_until_the_disk_works_again(self):
        self.check_freeze(holds_metadata=False)

    def test_only_disk_is_named_although_it_blocks_all_threads_of_the_node(self):
        self.check_freeze(holds_metadata=True)

    def check_freeze(self, holds_metadata):
        disk = Ext4Disk(pathlib.Path(self.enterContext(tempfile.TemporaryDirectory(prefix="hung-disk-"))))
        self.addCleanup(disk.remove)
        try:
            disk.insert_new()
        except (OSError, subprocess.CalledProcessError) as error:
            self.skipTest(f"no file system can be mounted here: {error}")
        directory = disk.mount / "data"

        def prepare(cluster):
            node = cluster.node(1)
            # So many shards that the first one, which sends heartbeats, is not the only one.
            node.own_settings = {"log.dirs": directory, "metadata.log.dir": node.data, "moldau.shards": 4}
            if holds_metadata:
                node.own_settings = {"log.dirs": directory, "moldau.shards": 1}
            node.further_log_dirs = [directory]

        def freeze(cluster, producer):
            node, witness = cluster.node(1), cluster.node(2)

            def is_replaced():
                return node.id not in rig.cluster_state.ask_metadata(witness.address).brokers

            disk.freeze()
            try:
                begin = time.monotonic()
                rig.processes.wait_until(is_replaced, "other leaders", soak.speed_limit_s(17 if holds_metadata else 10))
                print(f"others lead after {time.monotonic() - begin:.1f} s", flush=True)
                node.wait_for_log(f"the disk of {directory} hangs")
                words = ("cluster", "health", "--bootstrap", f"{witness.host}:{witness.port}")
                if not holds_metadata:
                    self.assertIn("a disk that hangs", moldau_broker.run(*words, check=False).stdout)
            finally:
                disk.thaw()
            node.wait_for_log("work again")
            cluster.wait_until_complete()
            producer.wait_for_progress()

        self.run_faults(freeze, prepare=prepare)


if __name__ == "__main__":
    rig.main()
