"""Runs the parts of a release on all cores, and remembers on which commit each has passed."""

import concurrent.futures
import contextlib
import dataclasses
import enum
import json
import os
import pathlib
import re
import shutil
import signal
import subprocess
import threading
import time


class Kind(enum.Enum):
    PREPARES = "runs first and alone; nothing runs after it has failed"
    WAITS = "has time limits, which it would exceed on a crowded machine"
    COMPUTES = "takes the processor time that the waiting parts leave"


@dataclasses.dataclass(frozen=True)
class Part:
    name: str
    kind: Kind
    command: str


class Ledger:
    """The last result of each part for the program's version. A later fix keeps it, because continuous integration and
    the fix's own tests judge that. It is written after each part, so an interrupted run loses only the running ones."""

    def __init__(self, root):
        self.root = root
        self.version = re.search(r'"([0-9.]+)"', (root / "include/moldau/base/version.h").read_text())[1]
        self.folder = root / "build/parts" / self.version
        self._path = self.folder / "results.json"
        self._lock = threading.Lock()
        self._results = json.loads(self._path.read_text()) if self._path.exists() else {}

    def _git(self, *arguments):
        return subprocess.run(["git", "-C", self.root, *arguments], capture_output=True, text=True)

    def head(self):
        return self._git("rev-parse", "HEAD").stdout.strip()

    def has_changes(self):
        return bool(self._git("status", "--porcelain").stdout)

    def has_passed(self, part):
        return self._results.get(part.name, {}).get("outcome") == "passed"

    def passes_of(self, part):
        """Returns the folder for tests/lib/passes.py."""
        return self.folder / f"{part.name}.passes"

    def forget_passes(self, part):
        shutil.rmtree(self.passes_of(part), ignore_errors=True)

    def record(self, part, outcome, commit, minutes):
        result = {"outcome": outcome, "commit": commit, "minutes": minutes}
        with self._lock:
            self._results[part.name] = result
            written = self._path.with_suffix(".new")
            written.write_text(json.dumps(self._results, indent=2))
            written.replace(self._path)

    def log_of(self, part):
        return self.folder / f"{part.name}.log"

    def _failed_scripts(self, part):
        """Returns the names that the part's last run has reported as failed, also if that run has not ended."""
        log = self.log_of(part)
        text = log.read_text(errors="replace") if log.exists() else ""
        last_run = re.split(r"(?m)^== .*, commit [0-9a-f]{8}: ", text)[-1]
        return sorted(set(re.findall(r"(?m)^FAILED   ([^\s;]+)", last_run)))

    def describe(self, part):
        result = self._results.get(part.name)
        if not result:
            return f"{part.name:<12}not run"
        line = f"{part.name:<12}{result['outcome']} on {result['commit'][:8]} after {result['minutes']:.0f} min"
        if result["outcome"] != "passed":
            if failed := self._failed_scripts(part):
                line += f"; failures: {', '.join(failed)}"
            return f"{line}; see {self.log_of(part).relative_to(self.root)}"
        return line


def live_processes():
    """Returns the parent and the process group of each process that has not ended, by its id."""
    found = {}
    for path in pathlib.Path("/proc").glob("[0-9]*"):
        with contextlib.suppress(OSError):
            state, parent, group = (path / "stat").read_bytes().rpartition(b")")[2].split()[:3]
            if state != b"Z":
                found[int(path.name)] = int(parent), int(group)
    return found


def groups_below(leaders):
    """Returns the process groups of `leaders` and their descendants. `timeout`, for example, makes its own."""
    processes = live_processes()
    groups, parents = set(leaders), set(leaders)
    while parents := {child for child, (parent, _) in processes.items() if parent in parents}:
        groups |= {processes[child][1] for child in parents}
    return groups


class Runner:
    cleanup_timeout_s = 30  # of an interrupted part, which is then killed

    def __init__(self, ledger, cores, environment):
        self._environment = environment
        self._ledger = ledger
        self._cores = cores
        self._commit = ledger.head()
        self._lock = threading.Lock()
        self._running = set()
        self._is_interrupted = False

    def run(self, parts):
        """Runs all parts, also after one has failed. KeyboardInterrupt ends those that are running."""
        stages = ({Kind.PREPARES: 1}, {Kind.WAITS: max(self._cores // 2, 1), Kind.COMPUTES: 2})
        for at_once in stages:
            pools = {kind: concurrent.futures.ThreadPoolExecutor(count) for kind, count in at_once.items()}
            try:
                runs = [pools[part.kind].submit(self._run_part, part) for part in parts if part.kind in pools]
                # Python misses a signal that arrives just before a wait without a timeout.
                while concurrent.futures.wait(runs, timeout=1).not_done:
                    pass
                has_passed = [run.result() for run in runs].count(False) == 0
            except KeyboardInterrupt:
                self._interrupt()
                raise
            finally:
                for pool in pools.values():
                    pool.shutdown()
            if Kind.PREPARES in pools and not has_passed:
                return

    def _interrupt(self):
        with self._lock:
            self._is_interrupted = True
            groups = groups_below([process.pid for process in self._running])
        for number in (signal.SIGTERM, signal.SIGKILL):
            for group in groups:
                with contextlib.suppress(ProcessLookupError):
                    os.killpg(group, number)
            deadline = time.monotonic() + self.cleanup_timeout_s
            while groups and time.monotonic() < deadline:
                time.sleep(0.05)
                groups &= {group for _, group in live_processes().values()}

    def _run_part(self, part):
        command = ["nice", "-n", "10" if part.kind is Kind.COMPUTES else "0", "bash", "-ec", part.command]
        began = time.monotonic()
        with self._lock:
            if self._is_interrupted:
                return False
            self._ledger.record(part, "unfinished", self._commit, 0)
            with open(self._ledger.log_of(part), "ab") as log:
                log.write(f"\n== {time.strftime('%F %T')}, commit {self._commit[:8]}: {part.command}\n".encode())
                log.flush()
                passes = {"MOLDAU_PASSES": str(self._ledger.passes_of(part))}
                options = {"stdin": subprocess.DEVNULL, "stdout": log, "stderr": log, "env": self._environment | passes}
                process = subprocess.Popen(command, cwd=self._ledger.root, process_group=0, **options)
            self._running.add(process)
            print(f"{part.name:<12}started", flush=True)
        outcome = "passed" if process.wait() == 0 else "failed"
        with self._lock:
            self._running.remove(process)
            if self._is_interrupted:
                outcome = "interrupted"
            self._ledger.record(part, outcome, self._commit, (time.monotonic() - began) / 60)
            print(self._ledger.describe(part), flush=True)
        return outcome == "passed"
