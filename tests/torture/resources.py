"""Checks that the memory and the descriptors of the nodes level off."""

import collections
import pathlib
import statistics

LEAST_SAMPLES = 9
ALLOWED_FACTOR = 1.2
ALLOWED_ADDITION = {"MiB": 8, "descriptors": 20}


def measure(pid):
    """Counts anonymous memory only, because pages of files come and go with the page cache."""
    process = pathlib.Path(f"/proc/{pid}")
    line = next(line for line in (process / "status").read_text().splitlines() if line.startswith("RssAnon:"))
    return {"MiB": int(line.split()[1]) >> 10, "descriptors": len(list((process / "fd").iterdir()))}


class Resources:
    def __init__(self, nodes, journal):
        self._nodes, self._journal = nodes, journal
        self._samples = collections.defaultdict(list)  # by process

    def sample(self):
        """Call it when no fault is going on. Returns the values as text."""
        running = [node for node in self._nodes if node.server]
        for node in running:
            self._samples[node.server.process].append(measure(node.server.process.pid))
        last = [self._samples[node.server.process][-1] for node in running]
        return ", ".join(f"{'/'.join(str(each[unit]) for each in last)} {unit}" for unit in ALLOWED_ADDITION)

    def check(self):
        """Compares the last third of each running process's samples with the middle third."""
        for node in self._nodes:
            samples = self._samples[node.server.process] if node.server else []
            if len(samples) < LEAST_SAMPLES:
                self._journal.say(f"node {node.id}: NOT CHECKED for growth, after only {len(samples)} rounds")
                continue
            third = len(samples) // 3
            for unit, addition in ALLOWED_ADDITION.items():
                values = [sample[unit] for sample in samples]
                middle, last = statistics.median(values[-2 * third : -third]), statistics.median(values[-third:])
                text = f"node {node.id}: {middle:.0f}, then {last:.0f} {unit}, over {len(samples)} rounds"
                if last > middle * ALLOWED_FACTOR + addition:
                    self._journal.find("growth", text)
                else:
                    self._journal.say(text)
