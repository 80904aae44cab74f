"""What the nodes of a cluster say about it: brokers, partitions and leaders, asked over plain connections.

An address is a pair of host and port. All questions fail with OSError when a node does not answer in time.
"""

import struct
from dataclasses import dataclass

import wire

METADATA_VERSION, DESCRIBE_QUORUM_VERSION, LIST_OFFSETS_VERSION = 7, 0, 4
STABLE_OFFSET_FETCH_VERSION, DELETE_RECORDS_VERSION = 7, 1
DELETE_RECORDS, DESCRIBE_QUORUM = 21, 55
METADATA_TOPIC = "__cluster_metadata"
LATEST, EARLIEST = -1, -2
NO_TAGS = b"\0"
NULL_ARRAY, NO_TOPIC_CREATION = struct.pack(">i", -1), b"\0"
ANSWER_TIMEOUT_S = 2


@dataclass(frozen=True)
class Partition:
    topic: str
    index: int
    leader: int  # -1: none
    epoch: int
    replicas: frozenset[int]
    in_sync: frozenset[int]


@dataclass(frozen=True)
class Metadata:
    """One node's view of the cluster; `brokers` are those that are not fenced."""

    brokers: frozenset[int]
    partitions: tuple[Partition, ...]


class Answer:
    """Reads the fields of an answer one after the other."""

    def __init__(self, data):
        self._data, self._position = data, 0

    def number(self, form):
        (value,) = struct.unpack_from(f">{form}", self._data, self._position)
        self._position += struct.calcsize(f">{form}")
        return value

    def text(self):
        return self._take(self.number("h"))

    def compact_text(self):
        return self._take(self._uvarint() - 1)

    def numbers(self):
        return frozenset(self.number("i") for _ in range(self.number("i")))

    def compact_count(self):
        return self._uvarint() - 1

    def skip_tags(self):
        for _ in range(self._uvarint()):
            self._uvarint()
            self._position += self._uvarint()

    def _take(self, size):
        begin = self._position
        self._position += max(size, 0)
        return self._data[begin : self._position].decode()

    def _uvarint(self):
        value = shift = 0
        while (byte := self.number("B")) > 0x7F:
            value |= (byte & 0x7F) << shift
            shift += 7
        return value | byte << shift


def connect(address):
    host, port = address
    return wire.Connection(port, ANSWER_TIMEOUT_S, host)


def ask_metadata(address, topics=(), with_epochs=True):
    """Returns this broker's view, with the partitions of those `topics` that it knows. None: of all topics."""
    body = NULL_ARRAY + NO_TOPIC_CREATION if topics is None else wire.metadata_body(topics)
    with connect(address) as connection:
        answer = Answer(connection.call(wire.METADATA, METADATA_VERSION if with_epochs else 6, body))
    answer.number("i")  # throttle time
    brokers = set()
    for _ in range(answer.number("i")):
        brokers.add(answer.number("i"))
        answer.text()  # host
        answer.number("i")
        answer.text()  # rack
    answer.text()  # cluster id
    answer.number("i")  # a controller, which is not the active one
    partitions = []
    for _ in range(answer.number("i")):
        answer.number("h")
        topic = answer.text()
        answer.number("?")
        for _ in range(answer.number("i")):
            answer.number("h")
            index, leader = answer.number("i"), answer.number("i")
            epoch = answer.number("i") if with_epochs else None
            replicas, in_sync = answer.numbers(), answer.numbers()
            answer.numbers()  # offline replicas
            partitions.append(Partition(topic, index, leader, epoch, replicas, in_sync))
    return Metadata(frozenset(brokers), tuple(partitions))


def ask_quorum(connection):
    """Returns (node id, epoch) if the controller at the other end leads the metadata quorum, else None."""
    partition = struct.pack(">i", 0) + NO_TAGS
    topic = wire.compact_text(METADATA_TOPIC) + wire.compact_array([partition]) + NO_TAGS
    body = NO_TAGS + wire.compact_array([topic]) + NO_TAGS  # the first tags end the request's header
    answer = Answer(connection.call(DESCRIBE_QUORUM, DESCRIBE_QUORUM_VERSION, body))
    answer.skip_tags()
    if answer.number("h") != 0 or answer.compact_count() != 1:
        return None
    answer.compact_text()
    if answer.compact_count() != 1:
        return None
    answer.number("i")
    if answer.number("h") != 0:
        return None
    return answer.number("i"), answer.number("i")


def ask_latest_offsets(connection, topic, count):
    """Returns {partition: (end offset, leader epoch)} for what this broker leads of the first `count` partitions."""
    return ask_offsets(connection, topic, count, LATEST)


def ask_offsets(connection, topic, count, timestamp):
    """As ask_latest_offsets, for a time, LATEST or EARLIEST."""
    wanted = [struct.pack(">iiq", index, -1, timestamp) for index in range(count)]
    body = struct.pack(">ib", -1, 0) + wire.array([wire.text(topic) + wire.array(wanted)])
    answer = Answer(connection.call(wire.LIST_OFFSETS, LIST_OFFSETS_VERSION, body))
    answer.number("i")  # throttle time
    found = {}
    for _ in range(answer.number("i")):
        answer.text()
        for _ in range(answer.number("i")):
            index, error = answer.number("i"), answer.number("h")
            answer.number("q")  # timestamp
            offset, epoch = answer.number("q"), answer.number("i")
            if error == 0:
                found[index] = (offset, epoch)
    return found


def ask_stable_offsets(connection, group, topic, count):
    """Returns {partition: committed offset}, without errors and offsets that a transaction is about to change."""
    indexes = wire.compact_array([struct.pack(">i", index) for index in range(count)])
    topics = wire.compact_array([wire.compact_text(topic) + indexes + NO_TAGS])
    body = NO_TAGS + wire.compact_text(group) + topics + struct.pack("?", True) + NO_TAGS
    answer = Answer(connection.call(wire.OFFSET_FETCH, STABLE_OFFSET_FETCH_VERSION, body))
    answer.skip_tags()
    answer.number("i")  # throttle time
    found = {}
    for _ in range(answer.compact_count()):
        answer.compact_text()
        for _ in range(answer.compact_count()):
            index, offset = answer.number("i"), answer.number("q")
            answer.number("i")  # leader epoch
            answer.compact_text()
            if answer.number("h") == 0:
                found[index] = offset
            answer.skip_tags()
        answer.skip_tags()
    return found if answer.number("h") == 0 else {}


def delete_records(connection, topic, index, before):
    """Deletes the records of a partition before an offset. Returns whether its leader has acknowledged that."""
    topics = wire.array([wire.text(topic) + wire.array([struct.pack(">iq", index, before)])])
    timeout_ms = ANSWER_TIMEOUT_S * 1000
    response = connection.call(DELETE_RECORDS, DELETE_RECORDS_VERSION, topics + struct.pack(">i", timeout_ms))
    return response.endswith(struct.pack(">h", 0))  # the error of the only partition
