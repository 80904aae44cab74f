"""The output of a run: events, counts and findings. Any thread may add to it."""

import collections
import threading
import time

SHOWN_PER_ROUND = 2  # findings of one kind; a single fault can repeat thousands of records


class Journal:
    def __init__(self):
        self.findings = collections.Counter()  # by kind and fault
        self.counts = collections.Counter()
        self._fault = "start"
        self._shown = collections.Counter()
        self._lock = threading.RLock()

    def say(self, text):
        """Prints a line with the time in UTC, as the nodes log it."""
        with self._lock:
            print(f"{time.strftime('%H:%M:%S', time.gmtime())} {text}", flush=True)

    def begin_round(self, fault):
        with self._lock:
            self._fault = fault
            self._shown.clear()

    def count(self, what, number=1):
        with self._lock:
            self.counts[what] += number

    def find(self, kind, text):
        """Records that a guarantee is broken."""
        with self._lock:
            self.findings[f"{kind}, during or after {self._fault}"] += 1
            self._shown[kind] += 1
            if self._shown[kind] <= SHOWN_PER_ROUND:
                self.say(f"FOUND {kind}: {text}")

    def summarize(self):
        for what, number in sorted(self.counts.items()):
            print(f"{number:10} {what}")
        for what, number in sorted(self.findings.items()):
            print(f"{number:10} FOUND {what}")
