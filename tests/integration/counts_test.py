#!/usr/bin/env python3
"""System calls on the hot path, counted from outside: bounds that do not depend on how fast the machine is."""

import os
import pathlib
import ssl
import subprocess
import unittest

from integration import broker, create_topic  # first: it says where the others are

import processes
import secured
import wire
from system_calls import NotPermitted, SystemCalls

REQUESTS = 200
TOPIC = "counted"
LOG = f"/{TOPIC}-0/00000000000000000000.log"
JOURNAL = "/.moldau-journal-"
GATHERING = ("ext2/ext3", "xfs", "tmpfs")  # as stat names the file systems that can reserve room
SOCKET_CALLS = ("recvfrom", "recvmsg", "sendto", "sendmsg", "sendfile", "read", "write", "readv", "writev")
WRITES = ("pwrite64", "pwritev", "pwritev2")
READS = ("pread64", "preadv", "preadv2")
SYNCS = ("fdatasync", "fsync")
WAITS = ("epoll_wait", "epoll_pwait", "epoll_ctl")


class Counts(unittest.TestCase):
    def setUp(self):
        # Checkpoints and what is flushed behind would be counted too.
        self.broker = broker(**{"replica.high.watermark.checkpoint.interval.ms": "600000"})
        self.broker.start()
        self.addCleanup(self.broker.close)
        create_topic(self.broker, TOPIC)
        self.connection = wire.Connection(self.broker.port)
        self.addCleanup(self.connection.close)
        self.batch = wire.record_batch([b"counted"])
        for _ in range(2):  # the second creates the journal
            self.connection.produce(TOPIC, self.batch)

    def counted(self, work):
        try:
            with SystemCalls(self.broker.server.process.pid, SOCKET_CALLS + WRITES + READS + SYNCS + WAITS) as seen:
                work()
        except NotPermitted as reason:
            self.skipTest(f"strace may not attach here: {reason}")
        own = f":{self.connection.socket.getsockname()[1]}]"
        found = {"socket calls": len(seen.about(SOCKET_CALLS, own)), "appends": len(seen.about(WRITES, LOG)),
                 "reads": len(seen.about(READS, f"/{TOPIC}-0/")), "syncs": len(seen.about(SYNCS, LOG) + seen.about(SYNCS, JOURNAL)),
                 "journal writes": len(seen.about(WRITES, JOURNAL)), "waits": len(seen.about(WAITS))}
        print(f"{self.id().rpartition('.')[2]}: {found}")
        return found

    def file_system(self):
        return subprocess.check_output(["stat", "-f", "-c", "%T", self.broker.data], text=True).strip()

    def test_the_journal_bypasses_the_page_cache(self):
        process = pathlib.Path(f"/proc/{self.broker.server.process.pid}")
        (journal,) = (link.name for link in (process / "fd").iterdir() if JOURNAL in str(link.resolve()))
        flags = int((process / "fdinfo" / journal).read_text().split()[3], 8)
        self.assertEqual(flags & os.O_DIRECT == 0, "rejects direct writes" in self.broker.log_path.read_text())
        self.assertTrue(flags & os.O_DIRECT or self.file_system() not in ("ext2/ext3", "xfs"))

    def produce_all(self, acks):
        for _ in range(REQUESTS):
            self.connection.produce(TOPIC, self.batch, acks=acks)

    def test_a_produce_is_one_read_one_append_one_write(self):
        found = self.counted(lambda: self.produce_all(acks=1))
        self.assertEqual(found["appends"], REQUESTS)
        self.assertEqual(found["socket calls"], 2 * REQUESTS)
        self.assertLessEqual(found["reads"], 5)  # one for each timed flush, if the machine is slow

    def test_a_produce_with_acks_all_is_one_sync_more(self):
        found = self.counted(lambda: self.produce_all(acks=-1))
        self.assertEqual(found["appends"], REQUESTS)
        self.assertEqual(found["socket calls"], 2 * REQUESTS)
        self.assertIn(found["syncs"], range(REQUESTS, REQUESTS + 6))  # a few are checkpoints
        self.assertLessEqual(found["reads"], 5)  # a few follow a checkpoint

    def test_produces_that_come_together_share_their_calls(self):
        body = wire.produce_body(TOPIC, [(0, self.batch)])
        self.connection.produce(TOPIC, wire.record_batch([bytes(500_000)]))  # a tiny segment reserves no room to gather

        def work():
            numbers = [self.connection.next_id() for _ in range(REQUESTS)]
            self.connection.socket.sendall(
                b"".join(wire.request(wire.PRODUCE, wire.PRODUCE_VERSION, number, body) for number in numbers))
            for number in numbers:
                wire.produced(self.connection.answer(number))

        bursts = [self.counted(work) for _ in range(3)]
        self.assertLessEqual(bursts[0]["reads"], 5)
        self.assertLessEqual(bursts[0]["syncs"], REQUESTS // 4)
        # These two depend on scheduling: a log reserves room only while a sync is running, and responses may be ready one by one.
        best = min(bursts, key=lambda burst: burst["appends"] + burst["socket calls"])
        self.assertLessEqual(best["appends"], REQUESTS // 2 if self.file_system() in GATHERING else REQUESTS)
        self.assertLessEqual(best["socket calls"], REQUESTS // 2)

    def test_gathered_batch_does_not_keep_large_requests_in_memory_while_the_disk_is_slow(self):
        create_topic(self.broker, "wide", 9)
        for size in (20_000,) * 20 + (100,) * 3:
            self.connection.produce("wide", wire.record_batch([bytes(size)]))
        large = wire.record_batch([bytes(900_000)])
        body = wire.produce_body("wide", [(0, self.batch), *((partition, large) for partition in range(1, 9))])
        pid = self.broker.server.process.pid
        numbers = [self.connection.next_id() for _ in range(20)]
        with SystemCalls(pid, SYNCS, delay_s=processes.DEADLINE_S):
            for number in numbers:
                self.connection.socket.sendall(wire.request(wire.PRODUCE, wire.PRODUCE_VERSION, number, body))
            resident_bytes = self.broker.server.resident_bytes()
        for number in numbers:
            wire.produced(self.connection.answer(number))
        if not os.environ.get("MOLDAU_SANITIZE"):
            self.assertLess(resident_bytes, 110 << 20)

    def test_a_medium_produce_enters_the_journal_without_being_read_back(self):
        self.batch = wire.record_batch([bytes(16 << 10)])
        found = self.counted(lambda: self.produce_all(acks=-1))
        self.assertEqual(found["appends"], REQUESTS)
        self.assertLessEqual(found["reads"], 5)  # a few follow a checkpoint
        self.assertGreater(found["journal writes"], REQUESTS - 10)

    def test_a_large_produce_is_written_once(self):
        self.batch = wire.record_batch([bytes(256 << 10)])
        found = self.counted(lambda: self.produce_all(acks=-1))
        self.assertEqual((found["appends"], found["journal writes"], found["reads"]), (REQUESTS, 0, 0))
        self.assertLessEqual(found["syncs"], REQUESTS + 5)  # a few are checkpoints

    def test_a_fetch_of_what_is_cached_is_one_read(self):
        for _ in range(10):
            self.connection.produce(TOPIC, self.batch)

        def work():
            for number in range(REQUESTS):
                self.connection.fetch(TOPIC, 0, number % 10)

        found = self.counted(work)
        self.assertEqual(found["socket calls"], 2 * REQUESTS)
        self.assertLessEqual(found["reads"], REQUESTS)

    def test_a_fetch_over_tls_reads_no_byte_twice_while_the_socket_is_full(self):
        offset = self.connection.produce(TOPIC, wire.record_batch([bytes(900_000)]))
        authority = secured.Authority(self.broker.directory)
        self.broker.stop()
        self.broker.start(**{"listener.security.protocol.map": "PLAINTEXT:SSL,CONTROLLER:PLAINTEXT",
                             "ssl.keystore.type": "PEM", "ssl.keystore.location": authority.issue("node"),
                             "socket.send.buffer.bytes": 16384})
        connection = self.enterContext(wire.Connection(self.broker.port))
        context = ssl.create_default_context(cafile=authority.certificate)
        connection.socket = context.wrap_socket(connection.socket, server_hostname="localhost")

        def read_bytes():
            return int(pathlib.Path(f"/proc/{self.broker.server.process.pid}/io").read_text().split()[1])

        connection.fetch(TOPIC, 0, offset)
        before = read_bytes()
        sent = sum(len(connection.fetch(TOPIC, 0, offset)) for _ in range(20))
        self.assertLess(read_bytes() - before, 1.1 * sent)


if __name__ == "__main__":
    unittest.main()
