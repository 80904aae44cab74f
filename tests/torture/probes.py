"""Asks each node directly, all the time, for answers that must never be older than an acknowledgement."""

import contextlib
import threading

import cluster_state
from workload import LIBRARIES, PARTITIONS

INTERVAL_S = 1


class Probes:
    """Has a thread for each node, so that a node that hangs does not hide the others."""

    def __init__(self, nodes, ledgers, journal):
        self._ledgers, self._journal = ledgers, journal
        self._is_closed = threading.Event()
        self._threads = [threading.Thread(target=self._run, args=(node,), daemon=True) for node in nodes]
        for thread in self._threads:
            thread.start()

    def close(self):
        self._is_closed.set()
        for thread in self._threads:
            thread.join()

    def _run(self, node):
        while not self._is_closed.wait(INTERVAL_S):
            with contextlib.suppress(OSError), cluster_state.connect(node.address) as connection:
                self._check_committed_offsets(node, connection)
                self._check_log_starts(node, connection)

    def _check_committed_offsets(self, node, connection):
        for library in LIBRARIES:
            group, topic = f"{library}-copiers", f"{library}-source"
            copied = [self._ledgers[topic, index].copied_offset for index in range(PARTITIONS)]
            for index, offset in cluster_state.ask_stable_offsets(connection, group, topic, PARTITIONS).items():
                self._journal.count("committed offsets probed")
                if offset <= copied[index] >= 0:
                    text = f"node {node.id} has {offset} for {group} in {topic}-{index}, after {copied[index] + 1}"
                    self._journal.find("stale committed offset", text)

    def _check_log_starts(self, node, connection):
        """Ignores leaders that were replaced before the trim."""
        trims = {key: ledger.trimmed for key, ledger in self._ledgers.items() if ledger.trimmed[0] > 0}
        topics = sorted({topic for topic, _ in trims})
        view = cluster_state.ask_metadata(node.address, topics)
        epochs = {(each.topic, each.index): each.epoch for each in view.partitions if each.leader == node.id}
        for topic in topics:
            starts = cluster_state.ask_offsets(connection, topic, PARTITIONS, cluster_state.EARLIEST)
            for index, (start, _) in starts.items():
                self._journal.count("log starts probed")
                trimmed, epoch = trims.get((topic, index), (0, -1))
                if start < trimmed and epochs.get((topic, index), -1) >= epoch:
                    text = f"{topic}-{index} begins at {start} on node {node.id}, not at {trimmed}"
                    self._journal.find("trimmed records returned", text)
