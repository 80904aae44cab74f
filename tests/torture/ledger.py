"""What clients have seen of one partition, and the checks for loss, duplicates and order."""

import collections
import threading
from typing import NamedTuple

KEYS = 50  # as in the clients


class Record(NamedTuple):
    """Each process of a producer is a run, which numbers its records of a partition from 0."""

    run: int
    number: int

    @property
    def key(self):
        return self.number % KEYS

    def __str__(self):
        return f"record {self.number} of run {self.run}"


class Ledger:
    """Compares every acknowledgement and every read with all earlier ones. Any thread may call it."""

    def __init__(self, topic, index, journal):
        self.topic, self.index, self.name = topic, index, f"{topic}-{index}"
        self.is_compacted = topic.endswith("-table")
        self.read_offset = -1  # the highest that the group of readers has seen
        self.copied_offset = -1  # the highest that a committed transaction has copied
        self.trimmed = (0, -1)  # the last acknowledged log start, and a leader epoch that is not after that trim
        self.sent_ms = collections.Counter()  # by role: when the newest record that it has handled was sent
        self._journal = journal
        self._lock = threading.Lock()
        self._offsets = {}  # by record, for all time
        self._stored = {}  # by offset: the records that must still be in the log
        self._acknowledged = collections.Counter()  # by run: the number after the highest one
        self._read = collections.Counter()  # the same for the readers

    def acknowledge(self, record, offset):
        """`offset` is negative if the producer does not know it."""
        with self._lock:
            self._acknowledged[record.run] = max(self._acknowledged[record.run], record.number + 1)
            if offset >= 0:
                self._place(record, offset, "acknowledged")

    def read(self, record, offset):
        """Takes a record from the group of readers, which may read records again, but must not skip any."""
        with self._lock:
            is_new = self._place(record, offset, "read")
            if offset > self.read_offset:
                self.read_offset = offset
                self._check_sequence(self._read, record, offset, is_new)

    def stored(self):
        """Returns the records that an audit must find if it starts now, by offset."""
        with self._lock:
            return dict(self._stored)

    def audit(self, expected, found):
        """Compares an earlier result of `stored` with the (offset, record) pairs that a new consumer has read since."""
        with self._lock:
            if found and found[0][0] < self.trimmed[0]:
                self._find("trimmed records returned", f"begins at {found[0][0]}, not at {self.trimmed[0]}")
            following, last_of_key = {}, {}
            for offset, record in found:
                is_new = self._place(record, offset, "audited")
                following.setdefault(record.run, record.number)
                self._check_sequence(following, record, offset, is_new)
                last_of_key[record.key] = offset
            for offset in sorted(expected.keys() - {offset for offset, _ in found}):
                if self.is_compacted and last_of_key.get(expected[offset].key, -1) > offset:
                    self._journal.count("records compacted")
                else:
                    self._find("loss", f"lacks {expected[offset]} at offset {offset}")
                self._stored.pop(offset, None)

    def release(self, before):
        """Stops expecting the records before an offset, because they are about to be trimmed."""
        with self._lock:
            self._stored = {offset: record for offset, record in self._stored.items() if offset >= before}

    def is_read_as_far_as(self, source):
        """Returns whether the readers have seen all records here that were acknowledged in the ledger `source`."""
        return all(self._read[run] >= end for run, end in list(source._acknowledged.items()))

    def _place(self, record, offset, verb):
        """Returns false if the record was seen at another offset before."""
        if (other := self._stored.get(offset, record)) != record:
            self._find("loss", f"had {other} at offset {offset}, where {record} is {verb} now")
        if record not in self._offsets:
            self._offsets[record] = offset
            self._stored[offset] = record
        elif self._offsets[record] != offset:
            self._find("duplicate", f"has {record} at offset {self._offsets[record]}, and it is {verb} at {offset}")
            return False
        return True

    def _check_sequence(self, following, record, offset, is_new):
        """Checks a record against the numbers that should follow, by run, and advances them."""
        number = following[record.run]
        if record.number > number and not self.is_compacted:
            self._find("loss", f"skips from record {number - 1} to {record} at offset {offset}")
        elif record.number < number and is_new:
            self._find("disorder", f"has {record} at offset {offset}, after record {number - 1}")
        following[record.run] = max(number, record.number + 1)

    def _find(self, kind, text):
        self._journal.find(kind, f"{self.name} {text}")
