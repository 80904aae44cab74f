"""Three real controllers, many stand-ins in three racks, and one real broker that has none of their replicas.

That broker, the witness, shows when a change has reached the brokers. All timeouts have their defaults.
"""

import collections
import contextlib
import itertools
import struct
import time
from collections.abc import Callable, Iterator, Sequence

import cluster_state
import processes
import stand_ins
import wire
from cluster import LOOPBACK, Cluster, KafkaProgram, MoldauProgram
from cluster_state import NO_TAGS
from metadata_tail import MetadataTail, PartitionState
from stand_ins import ControllerLink, StandIn

CREATE_TOPICS, ELECT_LEADERS, ALTER_PARTITION = 19, 43, 56
RACKS, PARTITIONS_OF_TOPIC, TOPICS_OF_REQUEST, CHANGES_OF_REQUEST = 3, 100, 50, 2000
SESSION_S, LIMIT_S = 9, 240


def numbers(values: Sequence[int]) -> bytes:
    return wire.uvarint(len(values) + 1) + struct.pack(f">{len(values)}i", *values)


class LargeCluster:
    def __init__(self, cluster: Cluster, brokers: list[StandIn]) -> None:
        self.cluster, self.brokers = cluster, brokers
        self.witness = cluster.brokers[0]
        self.tail = MetadataTail(self.witness.data / f"{cluster_state.METADATA_TOPIC}-0")
        self.link = ControllerLink(cluster, LIMIT_S)
        self._names: dict[bytes, str] = {}
        self._racks = [brokers[rack::RACKS] for rack in range(RACKS)]

    def wait(self, reached: Callable[[], object], what: str, poll_s: float = 0.02) -> None:
        def is_reached() -> object:
            self.cluster.check()
            self.tail.hold_segments()
            return reached()

        processes.wait_until(is_reached, what, LIMIT_S, poll_s)

    def unfenced(self) -> frozenset[int] | None:
        """In the view of the witness; None if it does not answer in time."""
        try:
            return cluster_state.ask_metadata(self.witness.address).brokers
        except OSError:
            return None

    def quorum_epoch(self) -> int:
        with wire.Connection(self.cluster.wait_for_controller().controller_port) as connection:
            return cluster_state.ask_quorum(connection)[1]

    def create(self, partitions: int) -> None:
        """Each partition has one replica in each rack."""
        for first in range(0, partitions // PARTITIONS_OF_TOPIC, TOPICS_OF_REQUEST):
            last = min(first + TOPICS_OF_REQUEST, partitions // PARTITIONS_OF_TOPIC)
            self._create({f"topic-{number}": self._place(number) for number in range(first, last)})
        name = f"topic-{partitions // PARTITIONS_OF_TOPIC - 1}"
        self.wait(lambda: (view := self.cluster.views([name])) and view[self.witness.id].partitions, "the last topic")

    def create_on_witness(self, name: str) -> None:
        self._create({name: [(self.witness.id,)]})
        self.cluster.wait_for_leader(name)

    def _place(self, topic: int) -> list[tuple[int, ...]]:
        placed = []
        for number in range(topic * PARTITIONS_OF_TOPIC, (topic + 1) * PARTITIONS_OF_TOPIC):
            racks = [self._racks[(number + step) % RACKS] for step in range(RACKS)]
            placed.append(
                tuple(rack[(number // RACKS + step * topic) % len(rack)].id for step, rack in enumerate(racks))
            )
        return placed

    def _create(self, topics: dict[str, list[tuple[int, ...]]]) -> None:
        encoded = []
        for name, placed in topics.items():
            assignments = [struct.pack(">i", index) + numbers(ids) + NO_TAGS for index, ids in enumerate(placed)]
            counts = struct.pack(">ih", -1, -1)
            encoded.append(wire.compact_text(name) + counts + wire.compact_array(assignments) + b"\1" + NO_TAGS)
        body = NO_TAGS + wire.compact_array(encoded) + struct.pack(">i?", LIMIT_S * 1000, False) + NO_TAGS
        with wire.Connection(self.cluster.wait_for_controller().controller_port, LIMIT_S) as connection:
            response = connection.call(CREATE_TOPICS, 7, body)
        for name, placed in topics.items():
            at = response.index(wire.compact_text(name)) + len(wire.compact_text(name))
            topic, error = struct.unpack_from(">16sh", response, at)
            if error:
                raise wire.Refused("CreateTopics", error)
            self._names[topic] = name
            self.tail.partitions |= {
                (topic, index): PartitionState(ids, ids, ids[0]) for index, ids in enumerate(placed)
            }

    def silence_rack(self) -> list[StandIn]:
        for broker in self._racks[0]:
            broker.fall_silent()
        return self._racks[0]

    def await_fencing(self, lost: list[StandIn]) -> None:
        """A broker is fenced after its partitions have new leaders."""
        ids = {broker.id for broker in lost}
        self.wait(lambda: (seen := self.unfenced()) is not None and not ids & seen, "the fencing of the lost brokers")

    def stop(self, broker: StandIn) -> float:
        """Returns the seconds of its hand-over."""
        begin = time.monotonic()
        broker.begin_stop()
        self.wait(broker.has_stopped, f"the hand-over of broker {broker.id}")
        seconds = time.monotonic() - begin
        self.await_fencing([broker])
        return seconds

    def bring_back(self, returning: list[StandIn]) -> None:
        """Starts the brokers, and has the leaders take them into the in-sync replicas."""
        for broker in returning:
            broker.start()
        ids = {broker.id for broker in returning}
        self.wait(lambda: ids <= (self.unfenced() or set()), "the return of the brokers")
        self.wait(self._expand_in_sync_replicas, "all replicas in sync", poll_s=1)

    def _expand_in_sync_replicas(self) -> bool:
        """Returns True if nothing was left to do."""
        self.tail.advance()
        by_leader = collections.defaultdict(list)
        for key, state in self.tail.partitions.items():
            if len(state.isr) < len(state.replicas):
                by_leader[state.leader].append(key)
        for leader in self.brokers:
            keys = by_leader.get(leader.id, [])
            for first in range(0, len(keys), CHANGES_OF_REQUEST):
                self._propose_all_in_sync(leader, keys[first : first + CHANGES_OF_REQUEST])
        return not by_leader

    def _propose_all_in_sync(self, leader: StandIn, keys: list[tuple[bytes, int]]) -> None:
        topics = []
        for topic, group in itertools.groupby(keys, lambda key: key[0]):
            changes = []
            for key in group:
                state = self.tail.partitions[key]
                head = struct.pack(">ii", key[1], state.leader_epoch)
                changes.append(head + numbers(state.replicas) + struct.pack(">bi", 0, state.epoch) + NO_TAGS)
            topics.append(topic + wire.compact_array(changes) + NO_TAGS)
        body = struct.pack(">iq", leader.id, leader.epoch) + wire.compact_array(topics)
        self.link.ask(ALTER_PARTITION, 2, body)
        self.tail.hold_segments()

    def elect_preferred_leaders(self) -> None:
        def are_elected() -> bool:
            self.tail.advance()
            keys = [key for key, state in self.tail.partitions.items() if state.leader != state.replicas[0]]
            for first in range(0, len(keys), CHANGES_OF_REQUEST):
                topics = [
                    wire.compact_text(self._names[topic]) + numbers([key[1] for key in group]) + NO_TAGS
                    for topic, group in itertools.groupby(keys[first : first + CHANGES_OF_REQUEST], lambda key: key[0])
                ]
                self.link.ask(ELECT_LEADERS, 2, b"\0" + wire.compact_array(topics) + struct.pack(">i", LIMIT_S * 1000))
            return not keys

        self.wait(are_elected, "the preferred leaders", poll_s=1)

    def count_led_by(self, brokers: list[StandIn]) -> int:
        self.tail.advance()
        ids = {broker.id for broker in brokers}
        return sum(state.leader in ids for state in self.tail.partitions.values())

    def count_leaderless(self) -> int:
        self.tail.advance()
        return sum(state.leader < 0 for state in self.tail.partitions.values())

    def fenced_but(self, expected: list[StandIn]) -> list[int]:
        """Returns the brokers that were fenced since the last call, without one fencing of each expected one."""
        self.tail.advance()
        others = collections.Counter(self.tail.fenced) - collections.Counter(broker.id for broker in expected)
        self.tail.fenced.clear()
        return sorted(others)


@contextlib.contextmanager
def large_cluster(
    brokers: int,
    programs: Sequence[MoldauProgram | KafkaProgram] = (),
    settings: dict[int, dict[str, object]] | None = None,
) -> Iterator[LargeCluster]:
    """`programs`: of the controllers and the witness; `settings`: by node id. Moldau's nodes get `metrics_address`."""
    cluster = Cluster(["controller"] * 3 + ["broker"])
    ports = processes.free_ports(len(cluster.nodes))
    for node, program in zip(cluster.nodes, programs, strict=False):
        node.program = program
    for node in cluster.nodes:
        node.own_settings |= (settings or {}).get(node.id, {})
        if isinstance(node.program, MoldauProgram):
            node.metrics_address = node.own_settings["moldau.http.listener"] = f"{LOOPBACK}:{ports.pop()}"
    with cluster, stand_ins.running(cluster, brokers, RACKS) as running:
        large = LargeCluster(cluster, running)
        with contextlib.closing(large.link), contextlib.closing(large.tail):
            yield large
