#!/usr/bin/env python3
"""How a broker and `moldau remote` use their store: credentials, settings, errors and the amount of downloads."""

import json
import os
import pathlib
import tempfile
import time
import unittest

import integration
from integration import processes

# isort: split
import backups
import paced_readers
import tiers
import wire
from mirrors import Site
from object_stores import KEY_ID, SECRET, StrictS3, directory_settings, remote, s3_settings

RECORDS = tiers.values(0, 2000)
WITHOUT_KEYS = {"aws_access_key_id": "", "aws_secret_access_key": ""}
KMS_KEY = "arn:aws:kms:eu-west-1:1:key/a-b"


class StoreTest(unittest.TestCase):
    def setUp(self):
        self.directory = pathlib.Path(self.enterContext(tempfile.TemporaryDirectory()))
        self.s3 = self.enterContext(StrictS3())

    def start(self, settings, variables=None):
        """The broker gets none of this machine's credentials."""
        environment = {name: "" for name in os.environ if name.startswith("AWS_")} | (variables or {})
        (self.metrics_port,) = processes.free_ports(1)
        own = {"moldau.http.listener": f"127.0.0.1:{self.metrics_port}", "offsets.topic.num.partitions": 1}
        self.node = self.enterContext(integration.broker(environment, **tiers.NODE | own | settings))
        self.site = Site(self.node.address)

    def fill(self):
        tiers.create(self.site, "t")
        self.site.write("t", RECORDS, *tiers.SMALL_BATCHES)
        tiers.wait_until_released(self.node.data / "t-0")

    def log_lines(self, text):
        return [line for line in self.node.server.lines() if text in line]

    def check(self, exit_code=0, variables=None, **changes):
        """Returns the standard error."""
        done = remote(self.directory, s3_settings(self.s3.url, **changes), "check", variables=variables)
        self.assertEqual(done.returncode, exit_code, done.stderr)
        self.assertNotRegex(done.stderr, "s3cr3t|t0ken|Signature=")
        return done.stderr


class CredentialsTest(StoreTest):
    def test_hanging_token_service_delays_no_read_and_is_reported_before_the_expiry(self):
        self.s3.lifetime_s = 24
        agent = {
            "AWS_CONTAINER_CREDENTIALS_FULL_URI": f"{self.s3.url}/pod",
            "AWS_CONTAINER_AUTHORIZATION_TOKEN": "id/token",
        }
        self.start(s3_settings(self.s3.url, **WITHOUT_KEYS), agent)
        self.fill()
        self.s3.gives_credentials.clear()

        def health():
            return self.site.attempt("cluster", "health").stdout

        processes.wait_until(lambda: "cannot be renewed, and expire in" in health(), "the problem", poll_s=0.3)
        self.assertEqual(self.site.read("t"), RECORDS)
        self.assertIn("and expire in", health())
        integration.wait_for_log(self.node, "cannot be renewed")
        self.s3.lifetime_s = 4
        self.s3.gives_credentials.set()
        integration.wait_for_log(self.node, "the credentials for S3 are renewed")
        self.assertEqual(len(self.log_lines("cannot be renewed")), 1)
        self.assertNotIn("credentials", health())
        self.s3.gives_credentials.clear()
        processes.wait_until(lambda: "credentials" in health(), "the next renewal")
        begun = time.monotonic()
        self.node.stop()
        self.assertLess(time.monotonic() - begun, 3, "the renewal is cancelled before its timeout")

    def test_session_token_and_file_are_applied(self):
        self.s3.token = "t0ken"
        self.assertEqual(self.check(aws_session_token="t0ken"), "")
        keys = self.directory / "keys"
        keys.write_text(f"aws.access.key.id={KEY_ID}\naws.secret.access.key={SECRET}\naws.session.token=t0ken\n")
        self.assertEqual(self.check(aws_credentials_file=keys, **WITHOUT_KEYS), "")
        self.start(s3_settings(self.s3.url, aws_credentials_file=keys, **WITHOUT_KEYS))
        self.fill()
        self.s3.token = "t0ken2"
        keys.write_text(keys.read_text().replace("t0ken", "t0ken2"))
        self.assertEqual(self.site.read("t"), RECORDS)
        self.assertEqual(self.log_lines("t0ken"), [])


class SettingsTest(StoreTest):
    def test_class_and_encryption_apply_to_writes_and_copies(self):
        self.assertEqual(self.check(s3_storage_class="STANDARD_IA", s3_sse_kms_key_id=KMS_KEY), "")
        names = ("storage-class", "server-side-encryption", "server-side-encryption-aws-kms-key-id")
        sent = [[headers[f"x-amz-{name}"] for name in names] for headers in self.s3.written_with.values()]
        self.assertEqual(sent, [["STANDARD_IA", "aws:kms", KMS_KEY]] * 2)
        self.assertIn("cannot be read at once", self.check(1, s3_storage_class="GLACIER"))

    def test_setting_without_effect_is_a_warning(self):
        unused = {"s3_api_call_timeout": 1000, "aws_sesion_token": "t0ken"}
        errors = self.check(**unused)
        self.start(s3_settings(self.s3.url, **unused))
        self.fill()
        for text in (errors, "\n".join(self.log_lines("has no effect"))):
            self.assertIn("rsm.config.storage.s3.api.call.timeout has no effect", text)
            self.assertIn("did you mean rsm.config.storage.aws.session.token?", text)
            self.assertNotIn("t0ken", text)


class ErrorsTest(StoreTest):
    def test_rejection_shows_its_remedy_and_the_message_of_the_server(self):
        self.s3.token = "t0ken"
        keys = {"AWS_ACCESS_KEY_ID": KEY_ID, "AWS_SECRET_ACCESS_KEY": SECRET, "AWS_SESSION_TOKEN": "t0ken"}
        for method, rejection, remedy in (
            ("PUT", (403, "AccessDenied", f"No right to kms:GenerateDataKey on {KMS_KEY}"), "the KMS key"),
            ("PUT", (400, "KMS.DisabledException", "It is disabled."), "the KMS key"),
            ("PUT", (403, "AccessDenied", "with an explicit deny"), "storage.s3.sse.algorithm"),
            ("PUT", (400, "InvalidStorageClass", "No such class."), "storage.s3.storage.class"),
            ("GET", (403, "InvalidObjectState", "Not for this class."), "is archived"),
        ):
            with self.subTest(rejection[1]):
                self.s3.faults[method] = [None, rejection] if method == "GET" else [rejection]  # The first GET lists.
                (line,) = self.check(1, keys, **WITHOUT_KEYS).splitlines()
                self.assertIn(remedy, line)
                self.assertIn(rejection[2], line)

    def test_slow_down_gets_more_tries(self):
        self.s3.faults["PUT"] = [503] * 4
        self.check()

    def test_lost_object_is_logged_once_a_minute(self):
        self.start(directory_settings(self.directory))
        self.fill()
        lost = min(self.directory.glob("t-*/0/*.log"))
        lost.unlink()
        with wire.Connection(self.node.port) as connection:
            for _ in range(200):
                with self.assertRaisesRegex(RuntimeError, "answered by error"):
                    processes.wait_until(lambda: connection.fetch("t", 0, 0), "the error")
        self.node.stop()
        self.assertEqual(len(self.log_lines("cannot read t-0")), 1)
        self.assertIn(lost.name, self.log_lines("cannot read t-0")[0])


class FailingPacksTest(StoreTest):
    def await_backup(self, condition):
        def find():
            key = max((key for key in list(self.s3.objects) if "/backups/" in key), default="")
            backup = json.loads(self.s3.objects.get(key, "null"))
            return backup and condition(backup) and f"{key.split('/')[1]}/{int(pathlib.Path(key).stem)}"

        return processes.wait_until(find, "the backup")

    def test_backup_keeps_its_records_until_it_lists_their_segments(self):
        self.start(s3_settings(self.s3.url) | {backups.RECORDS_KEY: "true", backups.DELAY_KEY: 3_600_000})
        tiers.create(self.site, "t")
        self.site.write("t", RECORDS[:100])
        self.await_backup(lambda each: backups.end(each, "t") == 100)
        self.s3.closed_folder = "packs"
        self.site.write("t", RECORDS[100:], *tiers.SMALL_BATCHES)
        tiers.wait_until_released(self.node.data / "t-0")
        self.site.run("topic", "create", "later")
        name = self.await_backup(lambda each: "later" in [topic["name"] for topic in each["topics"]])
        words = ("restore", "-b", self.node.address, f"--backup={name}", "--topics=t", "--as=restored", "--execute")
        remote(self.directory, s3_settings(self.s3.url), *words, "--accept-loss")
        self.assertEqual(self.site.read("restored")[:100], RECORDS[:100])
        self.s3.closed_folder = None
        self.await_backup(lambda each: backups.end(each, "t") == len(RECORDS) and not backups.lagging(each))


class DownloadsTest(StoreTest):
    def test_paced_readers_download_little_more_than_they_get(self):
        """The cache, the fetches and the records are an eighth of the usual sizes."""
        readers, records_each = 120, 1000
        self.start(directory_settings(self.directory) | {"moldau.remote.cache.bytes": 32 << 20})
        tiers.create(self.site, "t", internal_segment_bytes=16 << 20, segment_ms=1000)
        self.site.write("t", ["x" * 1000] * (readers * records_each), *tiers.SMALL_BATCHES)
        tiers.wait_until_released(self.node.data / "t-0")
        offsets = range(0, readers * records_each, records_each)
        got_bytes = paced_readers.read(self.node.port, "t", offsets, fetches=6, pause_s=1.1, max_bytes=144 << 10)
        self.assertLess(integration.metric(self.metrics_port, "moldau_remote_downloaded_bytes_total") / got_bytes, 1.5)


if __name__ == "__main__":
    unittest.main()
