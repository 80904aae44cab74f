"""The limits of the machine, measured without a broker."""

import concurrent.futures
import contextlib
import itertools
import mmap
import os
import socket
import statistics
import time

import contestants

FILES, PIECE_BYTES, BLOCK_BYTES = 4, 4 << 20, 4096
JOURNAL_BYTES = 128 << 20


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
    pieces = [os.urandom(size) for _ in range(files)]
    with contextlib.ExitStack() as stack:
        journal, *logs = descriptors = [os.open(directory, os.O_WRONLY | os.O_TMPFILE) for _ in range(files + 1)]
        for descriptor in descriptors:
            stack.callback(os.close, descriptor)
        positions = range(0, JOURNAL_BYTES, files * size)
        for position in positions:
            os.pwritev(journal, pieces, position)
        os.sync()
        start, written = time.monotonic(), 0
        for position in itertools.cycle(positions):
            written += sum(map(os.write, logs, pieces))
            os.pwritev(journal, pieces, position)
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
