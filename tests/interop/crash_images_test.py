#!/usr/bin/env python3
"""Apache Kafka opens what a power cut leaves of our directory, and serves every record that we acknowledged.

As the manual asks, Moldau starts and stops once before. Apache Kafka does not read the journal, and has two defects here, with
directories of its own too: without a segment's index it ends at the first hole in an earlier segment; and it keeps the segments
after one that lost its end at a boundary of batches, so that readers wait at the hole until somebody appends.

Only in a soak run or with MOLDAU_KAFKA_IMAGES=<count>: an image takes some twelve seconds. MOLDAU_SEED: the first image's seed.
"""

import os
import pathlib
import shutil
import sys
import tempfile
import unittest

import interop
import soak
from interop import apache_kafka
from moldau_broker import MoldauBroker

sys.path.insert(0, str(pathlib.Path(__file__).resolve().parents[1] / "durability"))

import crash_images  # noqa: E402

IMAGES = int(os.environ.get("MOLDAU_KAFKA_IMAGES", 10 if soak.IS_SOAK else 0))
SEED = soak.choose_seed()


class CrashImages(unittest.TestCase):
    def test_apache_kafka_serves_what_was_acknowledged_before_a_power_cut(self):
        if IMAGES == 0:
            self.skipTest("MOLDAU_KAFKA_IMAGES is not set")
        print(f"seed {SEED}, {IMAGES} images")
        scratch = pathlib.Path(tempfile.mkdtemp(prefix="moldau-kafka-images-"))
        (scratch / "recording").mkdir()
        recording = crash_images.record(scratch / "recording", SEED)
        for number in range(IMAGES):
            self.open_one(recording, scratch / f"image-{number}", SEED + number)
        shutil.rmtree(scratch)  # kept by a failure

    def open_one(self, recording, folder, seed):
        folder.mkdir()
        created_ns = max(recording.created_ns.values())  # before that there may be nothing to open
        cut = recording.trace, recording.directory, folder / "data", seed, "--from", created_ns
        line, at_ns = crash_images.make_image(*cut)
        with MoldauBroker(directory=folder, ports=recording.ports) as broker:
            broker.stop()
        kafka = apache_kafka.KafkaBroker(directory=folder, ports=recording.ports)
        there, _ = recording.topics_before(at_ns)
        try:
            kafka.start()
            stored = crash_images.read(kafka, sorted(there))
            found = list(crash_images.problems(recording, at_ns, there, stored))
        finally:
            kafka.close()
        self.assertFalse(found, f"seed {seed}, {line}, {folder}:\n" + "\n".join(found))
        print(f"seed {seed}: {line}: {len(recording.acked_before(at_ns))} acknowledged records are there", flush=True)
        shutil.rmtree(folder)


if __name__ == "__main__":
    interop.main()
