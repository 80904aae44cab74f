#!/usr/bin/env python3
"""`moldau remote` reads what Apache Kafka tiers with Aiven's plugin, in a directory and on SeaweedFS and rclone."""

import json
import pathlib
import subprocess
import tempfile
import unittest

import interop

# isort: split
import apache_kafka
import containers
import processes
import s3_servers
from mirrors import Site
from object_stores import BUCKET, KEY_ID, SECRET, StrictS3, directory_settings, find_orphans, remote, s3_settings
from tiered_kafka import TieredKafka

PREFIX = {"rsm.config.key.prefix": "one/"}
RECORDS = 3000


class RemoteTest(unittest.TestCase):
    @classmethod
    def setUpClass(cls):
        try:
            cls.rclone = s3_servers.rclone_program()
            containers.conda_programs("seaweedfs")
        except apache_kafka.Unavailable as reason:
            raise unittest.SkipTest(str(reason)) from None
        cls.directory = pathlib.Path(cls.enterClassContext(tempfile.TemporaryDirectory(prefix="remote-")))
        cls.root = cls.directory / "buckets" / BUCKET
        cls.root.mkdir(parents=True)
        cls.settings = directory_settings(cls.root) | PREFIX
        recorded = {"rsm.config.custom.metadata.fields.include": "REMOTE_SIZE,OBJECT_PREFIX,OBJECT_KEY"}
        cls.kafka = cls.enterClassContext(TieredKafka(overrides=cls.settings | recorded))
        cls.site = Site(cls.kafka.address)
        settings = ("remote.storage.enable=true", "segment.bytes=1048576", "local.retention.ms=100")
        for topic in ("kept-a", "trimmed"):
            cls.site.run("topic", "create", topic, *(f"--config={each}" for each in settings))
            values = [f"{number:01000}" for number in range(RECORDS)]
            cls.site.write(topic, values, "--transactional", "--batch-size", "64KiB")
        processes.wait_until(lambda: cls.offsets(cls.settings) == [[(0, RECORDS + 1)]] * 2, "the copies", poll_s=0.5)
        cls.deleted = {path: path.read_bytes() for path in cls.root.glob("one/trimmed-*/0/*")}
        cls.site.run("topic", "trim", "trimmed:0", "--before", RECORDS + 1, "--execute")
        processes.wait_until(lambda: not any(path.exists() for path in cls.deleted), "the deletion")

    @classmethod
    def offsets(cls, settings):
        done = remote(cls.directory, settings, "list", "--partitions", "-o", "json")
        assert done.returncode == 0, done.stderr
        return [[(each["start"], each["end"]) for each in row["offsets"]] for row in json.loads(done.stdout)]

    def problems(self, settings):
        return find_orphans(self.directory, settings, self.kafka.address)

    def test_orphans_and_missing_objects_are_found(self):
        self.assertEqual(self.problems(self.settings), {})
        orphan, content = next(iter(self.deleted.items()))
        foreign = self.root / "one" / f"other-{'A' * 22}" / "0" / orphan.name
        lost = next(self.root.glob("one/kept-a-*/0/*.indexes"))
        self.addCleanup(lost.write_bytes, lost.read_bytes())
        lost.unlink()
        for path in (orphan, foreign):
            path.parent.mkdir(parents=True, exist_ok=True)
            path.write_bytes(content)
            self.addCleanup(path.unlink)
        expected = {str(orphan.relative_to(self.root)): "orphan", str(lost.relative_to(self.root)): "missing"}
        processes.wait_until(lambda: self.problems(self.settings) == expected, lambda: self.problems(self.settings))
        # The catalogue records where each copy is.
        moved = self.problems(self.settings | {"rsm.config.key.prefix": "two/"})
        self.assertEqual(moved, {str(lost.relative_to(self.root)): "missing"})

    def check_server(self, url):
        settings = s3_settings(url) | PREFIX
        done = remote(self.directory, settings, "check")
        self.assertEqual(done.returncode, 0, done.stderr)
        self.assertEqual(self.offsets(settings), [[(0, RECORDS + 1)]])
        self.assertEqual(self.problems(settings), {})
        for changes, cause in (
            ({"s3_bucket_name": "other"}, "there is no bucket 'other'"),
            ({"aws_access_key_id": "OTHER"}, "key"),
            ({"aws_secret_access_key": "wrong"}, "the secret key is wrong"),
        ):
            self.assertIn(cause, remote(self.directory, s3_settings(url, **changes), "check").stderr)

    def test_rclone(self):
        self.check_server(self.enterContext(s3_servers.rclone(self.directory)))

    def test_seaweedfs(self):
        url = self.enterContext(s3_servers.seaweedfs(self.directory))
        target = f":s3,provider=Other,endpoint='{url}',access_key_id={KEY_ID},secret_access_key='{SECRET}':{BUCKET}"
        copy = [self.rclone, "copy", "--quiet", self.root, target]
        environment = {"AWS_EC2_METADATA_DISABLED": "true", "HOME": self.directory}
        subprocess.run(copy, env=environment, check=True, timeout=processes.DEADLINE_S)
        self.check_server(url)

    def test_hung_write_is_sent_again(self):
        with StrictS3() as s3:
            s3.faults["PUT"] = ["hang"]
            done = remote(self.directory, s3_settings(s3.url), "check")
            self.assertEqual((done.returncode, s3.faults["PUT"]), (0, []), done.stderr)


if __name__ == "__main__":
    interop.main(apache_kafka.INTEROP / "tiered")
