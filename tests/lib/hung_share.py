"""A directory in which every call hangs, as on a hard NFS mount whose server is down. Needs root."""

import contextlib
import os
import pathlib
import subprocess
import unittest
from collections.abc import Iterator

import processes


@contextlib.contextmanager
def hang(directory: pathlib.Path) -> Iterator[None]:
    """Covers the directory with a FUSE file system that never responds. As on NFS, a waiting process can be killed."""
    with contextlib.ExitStack() as stack:
        try:
            device = stack.enter_context(open("/dev/fuse", "r+b", buffering=0)).fileno()
            options = f"fd={device},rootmode=40000,user_id={os.getuid()},group_id={os.getgid()}"
            mount = ["mount", "--internal-only", "--no-mtab", "-t", "fuse", "-o", options, "hung", str(directory)]
            subprocess.run(mount, pass_fds=[device], check=True, capture_output=True, timeout=processes.DEADLINE_S)
        except (OSError, subprocess.CalledProcessError) as error:
            raise unittest.SkipTest(f"FUSE cannot be mounted here: {error}") from error
        try:
            yield
        finally:
            stack.close()  # fails the waiting calls
            subprocess.run(["umount", "--lazy", str(directory)], check=True, timeout=processes.DEADLINE_S)


def waiting_threads(process_id: int) -> set[str]:
    """Returns the names of the process's threads that wait for such a directory."""
    names = set()
    for thread in pathlib.Path(f"/proc/{process_id}/task").iterdir():
        with contextlib.suppress(FileNotFoundError, ProcessLookupError):
            # Only the first lookup of a name waits in FUSE; the others wait for that one.
            if (thread / "wchan").read_text().startswith(("fuse_", "d_alloc_parallel")):
                names.add((thread / "comm").read_text().strip())
    return names
