#!/usr/bin/env python3
"""Clients register schemas through all nodes while nodes are killed and links are cut.

No id is given twice, and an acknowledged id is never unknown on any node. MOLDAU_ROUNDS sets the number of faults.
"""

import concurrent.futures
import itertools
import os
import threading

import rig

# isort: split
import processes
from cluster import Cluster
from schema_registry import Registry, Rejected, avro_record

ROUNDS = int(os.environ.get("MOLDAU_ROUNDS", "2"))
WRITES_PER_PHASE = 20


class Writers:
    """One client for each node. After each registration it reads the id from all nodes."""

    def __init__(self, registries):
        self.registries = registries
        self.acknowledged = []  # pairs of id and schema
        self.counts = dict.fromkeys(registries, 0)
        self._stop = threading.Event()
        self._threads = concurrent.futures.ThreadPoolExecutor(64)
        self._readers = {node_id: threading.Semaphore(10) for node_id in registries}
        self._wrong, self._reads = [], []
        self._writes = [self._threads.submit(self._write, node_id) for node_id in registries]

    def _write(self, node_id):
        for number in itertools.count():
            if self._stop.is_set():
                return
            schema = avro_record("R", f"field_{node_id}_{number}")
            try:
                schema_id = self.registries[node_id].register(f"subject-{number % 50}", schema)
            except Rejected as rejected:
                if rejected.status != 500:
                    raise
            except OSError:
                self._stop.wait(0.05)
            else:
                self.acknowledged.append((schema_id, schema))
                self.counts[node_id] += 1
                # A node that is cut off responds slowly, and must not hold up the writers.
                for reader, slots in self._readers.items():
                    if slots.acquire(blocking=False):
                        self._reads.append(self._threads.submit(self._read, reader, schema_id, schema))

    def _read(self, node_id, schema_id, schema):
        try:
            if (found := self.registries[node_id].schema(schema_id)) != schema:
                self._wrong.append(f"node {node_id} has {found} for id {schema_id}")
        except Rejected as rejected:
            if rejected.status != 500:
                self._wrong.append(f"node {node_id}, id {schema_id}: {rejected}")
        except OSError:
            pass
        finally:
            self._readers[node_id].release()

    def wait_for_progress(self, node_ids):
        goals = {node_id: self.counts[node_id] + WRITES_PER_PHASE for node_id in node_ids}

        def has_advanced():
            for writer in self._writes:
                if writer.done():
                    writer.result()
            return all(self.counts[node_id] >= goal for node_id, goal in goals.items())

        processes.wait_until(has_advanced, f"registrations through the nodes {list(node_ids)}")

    def finish(self):
        """Returns the wrong responses."""
        self._stop.set()
        for task in itertools.chain(self._writes, self._reads):
            task.result()
        self._threads.shutdown()
        return self._wrong


class RegistryTest(rig.FaultTest):
    def run_writers(self, begin_fault, end_fault, hosts=None):
        draw = rig.random_from_seed()
        cluster = Cluster(overrides=rig.SHORT_SESSIONS, hosts=hosts)
        registries = {}
        for node, port in zip(cluster.nodes, processes.free_ports(3), strict=True):
            registries[node.id] = Registry(port, node.host)
            node.own_settings["moldau.registry.listener"] = registries[node.id].address
        with cluster:
            writers = Writers(registries)
            try:
                writers.wait_for_progress(registries)
                for number in range(ROUNDS):
                    victim = draw.choice(cluster.nodes) if number % 2 else cluster.wait_for_leader("_schemas")
                    begin_fault(victim)
                    writers.wait_for_progress(set(registries) - {victim.id})
                    end_fault(victim)
                    cluster.wait_until_in_sync()
                    writers.wait_for_progress(registries)
            finally:
                wrong = writers.finish()
            self.assertEqual(wrong, [])
            schemas = dict(writers.acknowledged)
            self.assertEqual(len(schemas), len(writers.acknowledged), "an id was given twice")
            for registry in registries.values():
                stored = {each["id"]: each["schema"] for each in registry.get("/schemas")}
                self.assertEqual({schema_id: stored.get(schema_id) for schema_id in schemas}, schemas)
            print(f"{len(schemas)} ids through {ROUNDS} faults, by node: {writers.counts}")

    def test_kills(self):
        self.run_writers(lambda node: node.kill(), lambda node: node.start())

    def test_links_are_cut(self):
        network = self.make_hosts(3)

        def isolate(node):
            for other in {1, 2, 3} - {node.id}:
                network.cut(node.id, other)
                network.cut(other, node.id)

        self.run_writers(isolate, lambda _: network.heal(), network)


if __name__ == "__main__":
    rig.main()
