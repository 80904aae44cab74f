"""The limits of the machine, measured without a broker."""

import concurrent.futures
import contextlib
import itertools
import mmap
import os
import pathlib
import socket
import statistics
import time

import contestants

FILES, PIECE_BYTES, BLOCK_BYTES = 4, 4 << 20, 4096
JOURNAL_BYTES = 128 << 20


class KernelThreads:
    """Counts the processor time of the kernel's threads from now on. They write dirty pages, for example."""

    def __init__(self):
        self._before = self._read()

    def cpu_seconds(self):
        return sum(ns - self._before.get(pid, 0) for pid, ns in self._read().items()) / 1e9

    @staticmethod
    def _read():
        """They are the children of process 2. A container does not see them."""
        times = {}
        for process in pathlib.Path("/proc").glob("[0-9]*"):
            with contextlib.suppress(OSError):
                if (process / "stat").read_text().rsplit(")", 1)[1].split()[1] == "2":
                    times[process.name] = int((process / "schedstat").read_text().split()[0])
        return times


def move_to(core):
    if contestants.pinned:
        os.sched_setaffinity(0, {core})


def random_buffer(size):
    buffer = mmap.mmap(-1, size, mmap.MAP_PRIVATE)  # aligned, as O_DIRECT requires
    buffer.madvise(mmap.MADV_HUGEPAGE)  # scattered pages slow a virtual disk down
    buffer.write(os.urandom(size))
    return buffer


def on_broker_core(work, arguments):
    """Runs a thread for each argument; `work` returns bytes. Returns MB/s and the threads' CPU seconds a gigabyte."""

    def timed(argument):
        move_to(contestants.BROKER_CORE)
        before = time.thread_time()
        return work(argument), time.thread_time() - before

    start = time.monotonic()
    with concurrent.futures.ThreadPoolExecutor(len(arguments)) as threads:
        moved, cpu = map(sum, zip(*threads.map(timed, arguments), strict=True))
    return moved / 1e6 / (time.monotonic() - start), cpu / (moved / 1e9)


def durable_write(directory, size):
    """Appends to four files directly, and syncs after each piece. Without the syncs a cache would be measured."""
    piece = random_buffer(PIECE_BYTES)

    def append(descriptor):
        return sum(os.write(descriptor, piece) for _ in range(max(size // FILES // PIECE_BYTES, 1)))

    flags = os.O_WRONLY | os.O_TMPFILE | os.O_DIRECT | os.O_DSYNC
    descriptors = [os.open(directory, flags) for _ in range(FILES)]
    try:
        return on_broker_core(append, descriptors)
    finally:
        for descriptor in descriptors:
            os.close(descriptor)


def journaled_appends(directory, seconds, files, size):
    """Appends to each file in turn, and makes each pass durable by one sync of a journal. Returns MB/s.

    The time ends when the disk also has the files. The journal is overwritten in a circle, as the broker's is.
    """
    pieces, group = [os.urandom(size) for _ in range(files)], random_buffer(files * size)
    with contextlib.ExitStack() as stack:
        flags = [os.O_DIRECT, *[0] * files]
        journal, *logs = descriptors = [os.open(directory, os.O_WRONLY | os.O_TMPFILE | each) for each in flags]
        for descriptor in descriptors:
            stack.callback(os.close, descriptor)
        positions = range(0, JOURNAL_BYTES, files * size)
        for position in positions:
            os.pwrite(journal, group, position)
        os.sync()
        start, written = time.monotonic(), 0
        for position in itertools.cycle(positions):
            written += sum(map(os.write, logs, pieces, strict=True))
            os.pwrite(journal, group, position)
            os.fdatasync(journal)
            if time.monotonic() - start > seconds:
                break
        os.sync()
        return written / 1e6 / (time.monotonic() - start)


def one_sync(directory, size):
    """Returns the median microseconds of overwriting a block durably."""
    block, times = random_buffer(BLOCK_BYTES), []
    with open(os.open(directory, os.O_WRONLY | os.O_TMPFILE | os.O_DIRECT | os.O_DSYNC), "wb") as file:
        for _ in range(max(size // BLOCK_BYTES, 1)):
            start = time.monotonic()
            os.pwrite(file.fileno(), block, 0)
            times.append(time.monotonic() - start)
    return statistics.median(times) * 1e6, None


def send_file(directory, size):
    """Sends a cached file over loopback, from the broker's core to that of the load."""
    with (
        open(os.open(directory, os.O_RDWR | os.O_TMPFILE), "w+b", buffering=0) as file,
        socket.create_server(("127.0.0.1", 0)) as listener,
        socket.create_connection(listener.getsockname()) as receiver,
        concurrent.futures.ThreadPoolExecutor(1) as thread,
    ):
        piece = random_buffer(PIECE_BYTES)
        for _ in range(max(size // PIECE_BYTES, 1)):
            file.write(piece)
        file.seek(0)

        def receive():
            while receiver.recv_into(piece):
                pass

        thread.submit(receive)
        with listener.accept()[0] as sender:
            return on_broker_core(sender.sendfile, [file])
