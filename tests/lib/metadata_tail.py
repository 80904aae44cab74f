"""Follows a metadata log on disk, for the changes of partitions and the fencing of brokers."""

import os
import pathlib
import struct
from dataclasses import dataclass
from typing import BinaryIO

import wire

PARTITION_CHANGE, REGISTRATION_CHANGE = 5, 17
ISR_TAG, LEADER_TAG = 0, 1
FENCED = bytes([0, 1, 1])  # tag, size and value
BATCH_HEADER_BYTES, CONTROL_FLAG = 61, 0x20


@dataclass(slots=True)
class PartitionState:
    replicas: tuple[int, ...]
    isr: tuple[int, ...]
    leader: int
    leader_epoch: int = 0
    epoch: int = 0


class MetadataTail:
    """Read a broker's copy, and only while its controller stays: no truncation is noticed."""

    def __init__(self, directory: pathlib.Path) -> None:
        self.partitions: dict[tuple[bytes, int], PartitionState] = {}  # by topic id and index; the caller adds them
        self.fenced: list[int] = []  # once for each fencing
        self.largest_batch = 0  # in records
        self._directory = directory
        self._segments: dict[pathlib.Path, BinaryIO] = {}

    def hold_segments(self) -> None:
        """Call it often: a broker deletes its segments after a snapshot."""
        for segment in sorted(set(self._directory.glob("*.log")) - set(self._segments)):
            self._segments[segment] = segment.open("rb")

    def close(self) -> None:
        for file in self._segments.values():
            file.close()

    def advance(self) -> None:
        self.hold_segments()
        for file in self._segments.values():
            data = file.read()
            file.seek(self._take_batches(data) - len(data), os.SEEK_CUR)

    def _take_batches(self, data: bytes) -> int:
        position = 0
        while position + BATCH_HEADER_BYTES <= len(data):
            end = position + 12 + struct.unpack_from(">i", data, position + 8)[0]
            if not position + BATCH_HEADER_BYTES <= end <= len(data):
                break
            if not data[position + 22] & CONTROL_FLAG:
                self.largest_batch = max(self.largest_batch, struct.unpack_from(">i", data, position + 57)[0])
                self._take_records(data, position + BATCH_HEADER_BYTES, end)
            position = end
        return position

    def _take_records(self, data: bytes, position: int, end: int) -> None:
        while position < end:
            size, start = wire.read_uvarint(data, position)
            position, at = start + size // 2, start + 1
            for _ in range(4):  # timestamp, offset, and the sizes of key and value
                while data[at] > 0x7F:
                    at += 1
                at += 1
            if data[at + 1] == PARTITION_CHANGE:
                self._change_partition(data, at + 3)
            elif data[at + 1] == REGISTRATION_CHANGE and data[at + 15] > 0 and data[at + 16 : at + 19] == FENCED:
                self.fenced.append(struct.unpack_from(">i", data, at + 3)[0])

    def _change_partition(self, data: bytes, at: int) -> None:
        index, topic, tags = struct.unpack_from(">i16sB", data, at)
        state = self.partitions.get((topic, index))
        if state is None:
            return
        state.epoch += 1
        at += 21
        for _ in range(tags):
            if data[at] == ISR_TAG:
                state.isr = struct.unpack_from(f">{data[at + 2] - 1}i", data, at + 3)
            elif data[at] == LEADER_TAG:
                state.leader = struct.unpack_from(">i", data, at + 2)[0]
                state.leader_epoch += 1
            at += 2 + data[at + 1]
