"""Reads what the brokers have stored, without any of the clients under test."""

import collections
import struct

import wire

TRANSACTIONAL, CONTROL = 0x10, 0x20
COMMIT_MARKER = b"\0\0\0\1"


class Stored:
    """The records of some topics by session. A record's value is "<session>/<number>".

    `visible`: for each session and partition, the numbers that a reader of committed records gets, in their order.
    `undecided`: the sessions that have records in an open transaction.
    """

    def __init__(self, cluster, topics):
        self.visible = collections.defaultdict(lambda: collections.defaultdict(list))
        self.undecided = set()
        for topic in topics:
            for index in cluster.partitions(topic):
                with cluster.connect_to_leader(topic, index) as connection:
                    self._add_partition(index, connection.fetch(topic, index, 0, max_bytes=32 << 20))

    def _add_partition(self, index, data):
        committed, open_transactions = [], collections.defaultdict(list)
        for attributes, producer_id, records in _batches(data):
            if attributes & CONTROL:
                ended = open_transactions.pop(producer_id, [])
                committed += ended if records[0][1] == COMMIT_MARKER else []
            elif attributes & TRANSACTIONAL:
                open_transactions[producer_id] += records
            else:
                committed += records
        for _, _, value in sorted(committed):
            session, number = value.decode().split("/")
            self.visible[session][index].append(int(number))
        for records in open_transactions.values():
            self.undecided.add(records[0][2].decode().split("/")[0])


def _batches(data):
    """Yields the attributes, the producer id and the (offset, key, value) of the records of uncompressed batches."""
    start = 0
    while start < len(data):
        base_offset, size, attributes, producer_id, count = struct.unpack_from(">qi9xh20xq6xi", data, start)
        position, records = start + 61, []
        for offset in range(base_offset, base_offset + count):
            record, position = _read_sized(data, position)
            _, at = wire.read_uvarint(record, 1)  # timestamp
            _, at = wire.read_uvarint(record, at)  # offset
            key, at = _read_sized(record, at)
            records.append((offset, key, _read_sized(record, at)[0]))
        yield attributes, producer_id, records
        start += 12 + size


def _read_sized(data, position):
    """Returns the bytes after a zigzag length, and their end. Null is read as empty."""
    encoded, position = wire.read_uvarint(data, position)
    end = position + (0 if encoded & 1 else encoded >> 1)
    return data[position:end], end
