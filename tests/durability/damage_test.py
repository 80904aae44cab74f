#!/usr/bin/env python3
"""Damage at rest: of a directory that was left in good order, or by a kill after all was durable, one file changes.

Whatever it is, the broker does not die of it: it serves what it served before, bit by bit, or says of a partition that it
cannot, or does not start, naming what is damaged. And it makes nothing worse: with the file as it was, everything is there
again. `storage check` predicts each start, and changes nothing.

MOLDAU_DAMAGES: how many (40). MOLDAU_SEED: the first's seed.
"""

import contextlib
import os
import pathlib
import random
import re
import shutil
import struct
import sys
import tempfile
import unittest

sys.path.insert(0, str(pathlib.Path(__file__).resolve().parents[1] / "lib"))

import processes  # noqa: E402
import soak  # noqa: E402
import wire  # noqa: E402
from moldau_broker import START_LINE, MoldauBroker, run  # noqa: E402

DAMAGES = int(os.environ.get("MOLDAU_DAMAGES", "40"))
SEED = soak.choose_seed()
PARTITIONS = [("single", 0), ("double", 0), ("double", 1)]
BATCHES = 40
CHECKPOINT = "recovery-point-offset-checkpoint"
LOG_STARTS = "log-start-offset-checkpoint"
NOT_FORMATTED = "is not formatted"
# Of a directory that bears another topic's id.
MOVES_ASIDE = "-stray"
OFFLINE = re.compile(r"partition (\S+) is offline")


def batch_with_wrong_checksum(data):
    """Whether some batch in `data` is not what its checksum says, so that a client would refuse it."""
    while len(data) >= 61:
        size, checksum = struct.unpack_from(">i", data, 8)[0], struct.unpack_from(">I", data, 17)[0]
        if size < 49 or len(data) < 12 + size or wire.crc32c(data[21:12 + size]) != checksum:
            return True
        data = data[12 + size:]
    return bool(data)


def read_all(connection, topic, partition):
    """All bytes of a partition; what a client would refuse ends it, as None."""
    data, offset = b"", 0
    while found := connection.fetch(topic, partition, offset, max_wait_ms=0, min_bytes=0):
        if batch_with_wrong_checksum(found):
            return None
        data += found
        offset = wire.end_offset(found, offset)
    return data


def damaged(content, draw):
    """What becomes of a file, and how that is called; None: it is gone."""
    size = len(content)
    at, length = draw.randrange(size + 1), draw.choice([1, 8, 40])
    kinds = {"is gone": lambda: None, "is all zeros": lambda: bytes(size), "is cut": lambda: content[:at],
             "has a wrong bit": lambda: flipped(content, draw),
             "has wrong bytes": lambda: content[:at] + draw.randbytes(len(content[at:at + length])) + content[at + length:],
             "has bytes twice": lambda: content + content[-length:]}
    what = draw.choice(sorted(kinds))
    return what, kinds[what]()


def flipped(content, draw):
    if not content:
        return content
    changed = bytearray(content)
    changed[draw.randrange(len(changed))] ^= 1 << draw.randrange(8)
    return bytes(changed)


def entries(checkpoint):
    """Numbers of a checkpoint by partition; nothing when it is none."""
    try:
        version, count, *lines = checkpoint.decode().splitlines()
        words = [line.split(" ") for line in lines]
        found = {(topic, int(partition)): int(number) for topic, partition, number in words}
        return found if version == "0" and int(count) == len(lines) else {}
    except ValueError:
        return {}


def tells_other_starts(path, before, after):
    """Apache Kafka's checkpoints have no checksum: where a log begins is taken at its word."""
    if path.name != LOG_STARTS or after is None:
        return False
    return bool(entries(after)) and entries(after).keys() == entries(before).keys()


class Damage(unittest.TestCase):
    def setUp(self):
        scratch = tempfile.TemporaryDirectory(prefix="moldau-damage-")
        self.addCleanup(scratch.cleanup)
        self.whole = pathlib.Path(scratch.name) / "whole"
        self.broker = MoldauBroker(overrides={"log.index.interval.bytes": "100",
                                              "replica.high.watermark.checkpoint.interval.ms": "200"})
        self.addCleanup(self.broker.close)

    def fill(self):
        self.broker.start()
        for topic, count in (("single", 1), ("double", 2)):
            run("topic", "create", topic, "--partitions", str(count), "--config", "internal.segment.bytes=3000",
                "--bootstrap", self.broker.address)
        with wire.Connection(self.broker.port) as connection:
            for number in range(BATCHES):
                for topic, partition in PARTITIONS:
                    values = [b"%s-%d %d" % (topic.encode(), partition, number)] * (1 + number % 7)
                    connection.produce(topic, wire.record_batch(values, 1_700_000_000_000 + number, 1), partition)
            self.expected = {each: read_all(connection, *each) for each in PARTITIONS}
        self.assertTrue(all(self.expected.values()))

    def wait_until_durable(self):
        """Until the checkpoint holds the end of every partition."""
        ends = {each: wire.end_offset(data, 0) for each, data in self.expected.items()}

        def points():
            lines = (self.broker.data / CHECKPOINT).read_text().splitlines() if (self.broker.data / CHECKPOINT).exists() else []
            return {(words[0], int(words[1])): int(words[2]) for words in map(str.split, lines[2:])}

        processes.wait_until(lambda: ends.items() <= points().items(), lambda: f"{ends} in the checkpoint {points()}")

    def keep_whole(self):
        shutil.copytree(self.broker.data, self.whole)
        self.files = sorted(path.relative_to(self.whole) for path in self.whole.rglob("*") if path.is_file())

    def start_on_damage(self, path):
        """Starts the broker; returns what is wrong, or nothing."""
        self.broker.log_path.write_bytes(b"")
        room = path.parts[0]  # the partition's directory, or the file itself
        try:
            self.broker.start()
        except Exception:
            status = self.broker.server.process.wait(timeout=processes.DEADLINE_S)
            if status < 0 or "assert" in self.log():
                return f"the broker died, status {status}:\n{self.log()[-2000:]}"
            named = room in self.log() or NOT_FORMATTED in self.log()
            return "" if named else f"it did not start and does not name {room}:\n{self.log()[-2000:]}"
        wrong = self.look_at_all(room)
        if self.broker.server.process.poll() is not None:
            wrong.append(f"the broker died:\n{self.log()[-2000:]}")
        self.broker.kill()
        return "; ".join(wrong)

    def predict(self):
        def contents():
            return {path: path.read_bytes() for path in self.broker.data.rglob("*") if path.is_file()}

        properties = self.broker.directory / "check.properties"
        properties.write_text("".join(f"{key}={value}\n" for key, value in self.broker.configuration().items()))
        before = contents()
        checked = run("storage", "check", str(properties), check=False)
        self.assertEqual(contents(), before)
        return checked

    def compare_with(self, prediction):
        """Returns what is wrong with the result of `storage check`, after the start."""
        is_whole = START_LINE in self.log() and not OFFLINE.search(self.log())
        same_partitions = set(OFFLINE.findall(prediction.stdout)) == set(OFFLINE.findall(self.log()))
        if prediction.returncode == (0 if is_whole else 1) and same_partitions:
            return ""
        return f"storage check said\n{prediction.stdout}{prediction.stderr}and the start\n{self.log()[-2000:]}"

    def look_at_all(self, room):
        """Returns what is wrong with the partitions. After a kill it takes a moment until all records count as durable."""
        wrong = dict.fromkeys(PARTITIONS)

        def is_right():
            for each in list(wrong):
                if found := self.look_once(each, room):
                    wrong[each] = found
                else:
                    del wrong[each]
            return not wrong or self.broker.server.process.poll() is not None

        with contextlib.suppress(TimeoutError):
            processes.wait_until(is_right, "right responses")
        return list(wrong.values())

    def look_once(self, partition, room):
        """`room`: where the damage is; it is no excuse for another partition."""
        others = {f"{topic}-{index}" for topic, index in PARTITIONS} - {f"{partition[0]}-{partition[1]}"}
        excused = room not in others and room in self.log()
        try:
            with wire.Connection(self.broker.port) as connection:
                found = read_all(connection, *partition)
        except (RuntimeError, OSError) as failure:
            return "" if excused else f"{failure}, and {room} is no reason, or the log does not name it"
        if found is None:
            return f"{partition} sends what its checksum refuses"
        if found == self.expected[partition]:
            return ""
        if MOVES_ASIDE in self.log() and excused:
            return ""
        return f"{partition} serves {len(found)} of {len(self.expected[partition])} bytes in silence:\n{self.log()[-1500:]}"

    def log(self):
        return self.broker.log_path.read_text(errors="replace")

    def one(self, seed):
        draw = random.Random(seed)
        shutil.rmtree(self.broker.data)
        shutil.copytree(self.whole, self.broker.data)
        path = draw.choice(self.files)
        content = (self.whole / path).read_bytes()
        what, changed = damaged(content, draw)
        while tells_other_starts(path, content, changed):
            what, changed = damaged(content, draw)
        target = self.broker.data / path
        target.unlink()
        if changed is not None:
            target.write_bytes(changed)
        prediction = self.predict()
        found = self.start_on_damage(path) or self.compare_with(prediction)
        if not found:
            self.take_back(path.parts[0])
            target.parent.mkdir(exist_ok=True)
            target.write_bytes(content)
            found = self.everything_is_there()
        return f"seed {seed}: {path} {what}: {found}" if found else ""

    def take_back(self, room):
        """A directory that bore another topic's id was moved aside, and stands there whole."""
        for aside in self.broker.data.glob(f"{room}.*{MOVES_ASIDE}"):
            shutil.rmtree(self.broker.data / room)
            aside.rename(self.broker.data / room)

    def everything_is_there(self):
        self.broker.log_path.write_bytes(b"")
        try:
            self.broker.start()
            with wire.Connection(self.broker.port) as connection:
                for each in PARTITIONS:
                    self.wait_until_whole(connection, each)
        except Exception as failure:
            return f"mended, {failure}:\n{self.log()[-2000:]}"
        finally:
            self.broker.kill()
        return ""

    def wait_until_whole(self, connection, partition):
        expected = self.expected[partition]
        processes.wait_until(lambda: read_all(connection, *partition) == expected,
                             lambda: f"{len(expected)} bytes of {partition}, not {len(read_all(connection, *partition) or b'')}")

    def damage_all(self, seed):
        print(f"seeds {seed} to {seed + DAMAGES // 2 - 1}")
        # The first failure ends the test, because each one may take the whole deadline.
        for number in range(DAMAGES // 2):
            if found := self.one(seed + number):
                self.fail(found)

    def test_of_a_directory_that_was_closed_in_good_order(self):
        self.fill()
        self.broker.stop()
        self.keep_whole()
        self.damage_all(SEED)

    def test_of_a_directory_whose_broker_was_killed_after_all_was_durable(self):
        self.fill()
        self.wait_until_durable()
        self.broker.kill()
        self.keep_whole()
        self.damage_all(SEED + DAMAGES)

    def test_only_controller_with_another_directory_id_names_both_ids(self):
        self.fill()
        self.broker.stop()
        path = pathlib.Path("meta.properties")
        content = (self.broker.data / path).read_text()
        known, other = re.search(r"directory\.id=(\S+)", content)[1], "KiFbcsTPTd64uFg-HHIubw"
        (self.broker.data / path).write_text(content.replace(known, other))
        self.assertEqual(self.start_on_damage(path), "")
        self.assertIn(f"directory.id={known}, but {self.broker.data / path} has {other}", self.log())
        (self.broker.data / path).write_text(content)
        self.assertEqual(self.everything_is_there(), "")


if __name__ == "__main__":
    unittest.main()
