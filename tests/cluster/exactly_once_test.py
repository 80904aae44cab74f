#!/usr/bin/env python3
"""Programs copy a topic in transactions while they and the nodes are killed. MOLDAU_ROUNDS sets the number of kills."""

import os
import time

import rig  # It makes the modules of tests/lib known.

# isort: split
import processes

ROUNDS = int(os.environ.get("MOLDAU_ROUNDS", "4"))
COPY = "copy"
COPIERS = 3
SETTINGS = {**rig.SHORT_SESSIONS, "group.min.session.timeout.ms": 1000}


class Copiers:
    """A group of programs. Each keeps its transactional id when it is started again."""

    def __init__(self, cluster):
        self._cluster = cluster
        self._running = [self._start(number) for number in range(COPIERS)]

    def _start(self, number):
        options = {"target": COPY, "group": "copiers", "transactional_id": f"copier-{number}"}
        return rig.Load(self._cluster, "copy", **options)

    def kill(self, number):
        self._running[number].kill()
        self._running[number] = self._start(number)

    def wait_for_progress(self):
        """Waits until copies of all partitions are committed after this call. Each partition has one of the copiers."""
        since = time.monotonic_ns()

        def has_advanced():
            for each in self._running:
                each.check()
            times = [each.times for each in self._running if each.times]
            return times and min(map(max, zip(*times, strict=True))) > since

        processes.wait_until(has_advanced, "copies of all partitions")

    def finish(self):
        for each in self._running:
            each.finish()


class ExactlyOnceTest(rig.FaultTest):
    def kill_something(self, cluster, copiers, draw):
        time.sleep(draw.uniform(0, 0.5))
        begin = time.monotonic()
        if draw.random() < 0.5:
            number = draw.randrange(COPIERS)
            what = f"copier {number}"
            copiers.kill(number)
        else:
            node = draw.choice(cluster.nodes)
            what = f"node {node.id}"
            node.kill()
            time.sleep(draw.choice([0, 1]))
            node.start()
        copiers.wait_for_progress()
        print(f"killed {what}: copies of all partitions after {time.monotonic() - begin:.1f} s", flush=True)
        if what.startswith("node"):
            cluster.wait_until_in_sync()

    def cause_faults(self, cluster, _):
        draw = rig.random_from_seed()
        cluster.create_topic(COPY, rig.PARTITIONS)
        copiers = Copiers(cluster)
        copiers.wait_for_progress()
        for _ in range(ROUNDS):
            self.kill_something(cluster, copiers, draw)
        return cluster, copiers

    def check_copies(self, _, read, faults):
        cluster, copiers = faults

        def copied():
            report = rig.Load(cluster, "check-copy", COPY).wait()
            self.assertFalse(report["wrong"], "\n".join(report["examples"]))
            return report["copied"]

        # The readers have consumed the whole topic. After a long run the copiers may be far behind, but must advance.
        while (before := copied()) != read["consumed"]:
            processes.wait_until(lambda: copied() != before, "copies of all records", poll_s=1)
        copiers.finish()
        self.assertEqual(copied(), read["consumed"])

    def test_copies_are_exact_in_spite_of_kills(self):
        self.run_faults(self.cause_faults, self.check_copies, overrides=SETTINGS)


if __name__ == "__main__":
    rig.main()
