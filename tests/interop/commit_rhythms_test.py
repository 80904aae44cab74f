#!/usr/bin/env python3
"""Ten healthy consumers are never blamed for their lag. When they hang, each is named soon.

The broker has its default settings. HEALTHY_MINUTES sets the time before they hang.
"""

import json
import os
import pathlib
import subprocess
import tempfile
import threading
import time
import unittest

import interop
from interop import apache_kafka

# isort: split
import client_packages
import processes
from kafka_connect import Worker
from mirrors import Site

MEMBER = pathlib.Path(__file__).with_name("rhythmic_member.py")
TOPIC = "ticks"
# The rarest committer needs three commits to have a rhythm.
HEALTHY_S = 60 * float(os.environ.get("HEALTHY_MINUTES", "7"))
COMMIT_INTERVALS_S = {
    "connect-sink": 60,
    "streams": 30,
    "streams-new-protocol": 30,
    "java": 5,
    "java-new-protocol": 5,
    "java-rare": 120,
    "java-assigning": 5,
    "librdkafka": 5,
    "librdkafka-rare": 120,
    "librdkafka-assigning": 90,
}
HARMLESS = {"unknown", "no-commit"}


class CommitRhythmsTest(unittest.TestCase):
    def setUp(self):
        if interop.target != "moldau":
            self.skipTest("only Moldau names causes")
        try:
            self.python = client_packages.python("librdkafka")
        except apache_kafka.Unavailable as missing:
            self.skipTest(str(missing))
        self.scratch = pathlib.Path(self.enterContext(tempfile.TemporaryDirectory()))
        self.broker = self.enterContext(interop.new_broker())
        self.site = Site(self.broker.address)
        self.site.run("topic", "create", TOPIC, "-p", 2)
        self.hangs = threading.Event()

    def start(self, *command):
        process = self.enterContext(subprocess.Popen(command, stdin=subprocess.PIPE, text=True))
        self.addCleanup(process.kill)
        return process

    def start_sink(self):
        """The sink writes into a pipe, and hangs when nobody reads it any more."""
        pipe = self.scratch / "pipe"
        os.mkfifo(pipe)
        descriptor = os.open(pipe, os.O_RDWR)
        self.addCleanup(os.close, descriptor)

        def drain():
            while not self.hangs.is_set():
                os.read(descriptor, 1000)

        threading.Thread(target=drain, daemon=True).start()
        worker = Worker(self.broker, self.scratch, {})
        self.addCleanup(worker.kill)
        worker.start()
        connector = "org.apache.kafka.connect.file.FileStreamSinkConnector"
        worker.create("sink", {"connector.class": connector, "file": str(pipe), "topics": TOPIC})

    def start_consumers(self):
        self.start(*apache_kafka.java_command("moldau.interop.RhythmicConsumers", self.broker.address, TOPIC))
        for group, interval_s in COMMIT_INTERVALS_S.items():
            if group.startswith("librdkafka"):
                settings = {"bootstrap.servers": self.broker.address, "group.id": group}
                settings["auto.commit.interval.ms"] = interval_s * 1000
                flags = ["assign"] if "assigning" in group else []
                self.start(self.python, MEMBER, json.dumps(settings), TOPIC, *flags)
        self.start_sink()

    def tick(self, value="tick"):
        """Writes a record to each partition, and returns the kinds of the causes by group."""
        for partition in (0, 1):
            self.site.write(TOPIC, [value], "--partition", partition)
        groups = self.site.json("group", "describe", "--all")
        return {each["group"]: {cause["kind"] for cause in each.get("causes", [])} for each in groups}

    def test_healthy_consumers_are_not_blamed_and_hung_ones_are_named(self):
        self.start_consumers()
        healthy_until = time.monotonic() + HEALTHY_S
        causes, looks = {}, 0
        while time.monotonic() < healthy_until:
            causes = self.tick()
            looks += 1
            self.assertEqual({group: kinds for group, kinds in causes.items() if kinds - HARMLESS}, {})
            time.sleep(1)
        self.assertEqual({group: causes.get(group) for group in COMMIT_INTERVALS_S if causes.get(group) != set()}, {})
        print(f"no consumer was blamed in {looks} looks over {HEALTHY_S / 60:.0f} minutes")

        self.hangs.set()
        self.tick("hang" + "." * 200_000)
        hung_at = time.monotonic()
        limits_s = {group: max(3 * interval_s, 60) for group, interval_s in COMMIT_INTERVALS_S.items()}

        def are_all_named():
            elapsed_s = time.monotonic() - hung_at
            for group, kinds in self.tick().items():
                if group in limits_s and kinds & {"stuck", "no-member"}:
                    print(f"{group}: {kinds} after {elapsed_s:.0f} s, limit {limits_s.pop(group)} s")
            self.assertEqual([group for group, limit_s in limits_s.items() if elapsed_s > limit_s], [])
            return not limits_s

        processes.wait_until(are_all_named, "the causes", max(limits_s.values()) + 10, 1)


if __name__ == "__main__":
    interop.main(interop.CONNECT)
