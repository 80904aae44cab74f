"""Counts the system calls of running processes. Needs perf and the right to use its tracepoints."""

import contextlib
import signal
import subprocess

CALLS = "raw_syscalls:sys_enter"
SYNCS = [f"syscalls:sys_enter_{name}" for name in ("fdatasync", "fsync", "syncfs")]


@contextlib.contextmanager
def counted(servers, without=None):
    """Yields a dictionary that has "calls" and "syncs" after the block. Counting slows the servers down a little.

    `without` names threads that do not count.
    """
    pids = ",".join(str(server.process.pid) for server in servers)
    command = ["perf", "stat", "-x", ",", "-e", ",".join([CALLS, *SYNCS]), "-p", pids, "--control", "fd:0,1"]
    if without:
        command += ["--filter", f'comm != "{without}"']
    pipes = dict.fromkeys(("stdin", "stdout", "stderr"), subprocess.PIPE)
    counts = {}
    with subprocess.Popen(command, text=True, **pipes) as perf:
        try:
            print("ping", file=perf.stdin, flush=True)
            if not perf.stdout.readline():
                raise RuntimeError(f"perf cannot count system calls here: {perf.stderr.read()}")
            yield counts
        finally:
            perf.send_signal(signal.SIGINT)
        lines = [line.split(",") for line in perf.stderr if "syscalls:" in line]
    by_event = {cells[2]: int(cells[0]) for cells in lines}
    counts.update(calls=by_event[CALLS], syncs=sum(by_event[event] for event in SYNCS))
