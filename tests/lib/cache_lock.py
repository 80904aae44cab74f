"""Lets tests that run at the same time take turns to fill the user's cache."""

import contextlib
import fcntl


@contextlib.contextmanager
def locked(entry):
    """Waits until no other test holds the path `entry`. Check whether the entry is complete only inside this lock."""
    entry.parent.mkdir(parents=True, exist_ok=True)
    with open(f"{entry}.lock", "w", encoding="ascii") as lock:
        fcntl.flock(lock, fcntl.LOCK_EX)
        yield
