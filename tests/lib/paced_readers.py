"""Consumers that pause between their fetches, as those of a slow application do."""

import concurrent.futures
import threading
import time

import wire


def read(port, topic, offsets, fetches, pause_s, max_bytes=1 << 20):
    """One reader begins at each of `offsets` in partition 0. Returns the bytes that they have got together."""
    connecting = threading.Lock()

    def run(offset):
        with connecting:
            connection = wire.Connection(port)
        size_bytes = 0
        with connection:
            for number in range(fetches):
                time.sleep(pause_s if number else 0)
                while not (batches := connection.fetch(topic, 0, offset, max_bytes=max_bytes)):
                    pass
                offset = wire.end_offset(batches, offset)
                size_bytes += len(batches)
        return size_bytes

    with concurrent.futures.ThreadPoolExecutor(len(offsets)) as pool:
        return sum(pool.map(run, offsets))
