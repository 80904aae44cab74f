#!/usr/bin/env python3
"""`moldau remote` against a directory and a strict S3 on loopback. interop/remote_test.py uses real servers."""

import json
import pathlib
import ssl
import tempfile
import unittest

import integration  # noqa: F401

# isort: split
import secured
from object_stores import KEY_ID, SECRET, StrictS3, directory_settings, remote, s3_settings

TOPIC_ID = "lr7z_0A1T7-rB_TesGAw1g"
PREFIX = "a b+&<ü>/"
WITHOUT_KEYS = {"aws_access_key_id": "", "aws_secret_access_key": ""}


def segment(start, last):
    """Returns the objects of a segment of orders-0 by their keys."""
    segment_id = f"{start:021}A"
    place = {"topicId": TOPIC_ID, "topicPartition": {"topic": "orders", "partition": 0}}
    indexes = ("offset", "timestamp", "producerSnapshot", "leaderEpoch")
    manifest = {
        "version": "1",
        "chunkIndex": {"originalFileSize": 3},
        "segmentIndexes": {name: {"position": at, "size": 1} for at, name in enumerate(indexes)},
        "remoteLogSegmentMetadata": {
            "remoteLogSegmentId": {"topicIdPartition": place, "id": segment_id},
            **{"startOffset": start, "endOffset": last, "maxTimestampMs": last},
            "segmentLeaderEpochs": {"0": start},
        },
    }
    stem = f"{PREFIX}orders-{TOPIC_ID}/0/{start:020}-{segment_id}"
    return {f"{stem}.log": b"log", f"{stem}.indexes": b"1234", f"{stem}.rsm-manifest": json.dumps(manifest).encode()}


class RemoteTest(unittest.TestCase):
    def setUp(self):
        self.directory = pathlib.Path(self.enterContext(tempfile.TemporaryDirectory()))
        self.s3 = self.enterContext(StrictS3())

    def attempt(self, *words, settings=None, variables=None, **changes):
        prefix = "".join(each if each.isascii() else f"\\u{ord(each):04x}" for each in PREFIX)
        settings = {**s3_settings(self.s3.url, **changes), "rsm.config.key.prefix": prefix, **(settings or {})}
        return remote(self.directory, settings, *words, variables=variables)

    def passes(self, *words, **options):
        done = self.attempt(*words, **options)
        self.assertEqual(done.returncode, 0, done.stderr)
        return done.stdout

    def assert_check_names(self, cause, **options):
        done = self.attempt("check", **options)
        self.assertEqual((done.returncode, done.stderr.count("\n")), (1, 1), done.stderr)
        self.assertIn(cause, done.stderr)
        self.assertNotRegex(done.stderr, "s3cr3t|t0ken")

    def test_check_uses_one_connection_and_leaves_nothing(self):
        self.assertIn("works", self.passes("check"))
        self.assertEqual((self.s3.objects, self.s3.connections), ({}, 1))
        root = self.directory / "store"
        done = remote(self.directory, directory_settings(root), "check")
        self.assertEqual((done.returncode, done.stderr.count("\n")), (1, 1), done.stderr)
        self.assertIn("does not exist", done.stderr)
        root.mkdir()
        self.passes("check", settings=directory_settings(root))
        self.assertEqual(list(root.iterdir()), [])

    def test_wrong_bucket_region_key_or_clock_gives_one_line(self):
        self.assert_check_names("there is no bucket 'other'", s3_bucket_name="other")
        self.assert_check_names("in region eu-west-1, not in us-east-1", s3_region="us-east-1")
        self.assert_check_names("does not know the key id", aws_access_key_id="OTHER")
        self.assert_check_names("the secret key is wrong", aws_secret_access_key="s3cr3t")
        self.assert_check_names("there are no credentials", **WITHOUT_KEYS)
        self.s3.faults["PUT"] = [403]
        self.assert_check_names("lacks s3:PutObject")
        self.s3.clock_lead_s = 3600
        self.assert_check_names("clocks of this machine and the store differ by")

    def test_bucket_in_the_host_name_needs_a_trusted_certificate(self):
        authority = secured.Authority(self.directory)
        authority.issue("s3", hosts="DNS:*.s3.localhost")
        tls = ssl.SSLContext(ssl.PROTOCOL_TLS_SERVER)
        tls.load_cert_chain(self.directory / "s3.crt", self.directory / "s3.key")
        # libcurl takes every name below localhost for loopback.
        url = f"https://s3.localhost:{self.enterContext(StrictS3(tls)).server_port}"
        self.assert_check_names("AWS_CA_BUNDLE", s3_endpoint_url=url)
        self.passes("check", s3_endpoint_url=url, variables={"AWS_CA_BUNDLE": authority.certificate})

    def test_check_outlasts_passing_faults(self):
        self.s3.faults.update(GET=[503, None, "cut", None, "whole"], PUT=[500, None, 200], DELETE=[429])
        self.passes("check")
        self.assertEqual((self.s3.objects, any(self.s3.faults.values())), ({}, False))
        self.s3.faults["GET"] = [500] * 4
        self.assert_check_names("status 500, InternalError")

    def test_credentials_come_from_the_environment_and_are_renewed(self):
        token = self.directory / "token"
        token.write_text("\ufeffid/token\r\n")
        keys = {"AWS_ACCESS_KEY_ID": KEY_ID, "AWS_SECRET_ACCESS_KEY": SECRET}
        self.passes("check", variables=keys, **WITHOUT_KEYS)
        self.assert_check_names("has expired", variables=keys | {"AWS_SESSION_TOKEN": "t0ken"}, **WITHOUT_KEYS)
        url = self.s3.url
        endpoints = {"AWS_ENDPOINT_URL_STS": f"{url}/sts", "AWS_EC2_METADATA_SERVICE_ENDPOINT": url}
        for variables in (
            {"AWS_WEB_IDENTITY_TOKEN_FILE": token, "AWS_ROLE_ARN": "arn:aws:iam::1:role/a"},
            {"AWS_CONTAINER_CREDENTIALS_FULL_URI": f"{url}/pod", "AWS_CONTAINER_AUTHORIZATION_TOKEN_FILE": token},
            {"AWS_EC2_METADATA_DISABLED": "false"},
        ):
            self.s3.issued, self.s3.faults["PUT"] = 0, ["expire"]
            settings = {"moldau.remote.instance.role": "true"}
            self.passes("check", settings=settings, variables=endpoints | variables, **WITHOUT_KEYS)
            self.assertEqual(self.s3.issued, 2)

    def test_list_shows_gaps_and_names_damaged_segments(self):
        unfinished = {key: value for key, value in segment(90, 99).items() if key.endswith(".log")}
        self.s3.objects = segment(0, 9) | segment(5, 19) | segment(30, 39) | unfinished | {f"{PREFIX}notes": b"x"}
        (topic,) = json.loads(self.passes("list", "-o", "json"))
        self.assertEqual((topic["topic"], topic["id"], topic["segments"]), ("orders", TOPIC_ID, 3))
        self.assertIn("0 to 19, 30 to 39", self.passes("list", "--partitions", "--topics", "ord.*"))
        self.assertEqual(self.attempt("list", "--topics", "other").returncode, 4)
        self.s3.objects[next(iter(segment(5, 19)))] = b"lo"
        done = self.attempt("list", "--partitions")
        self.assertEqual(done.returncode, 1)
        self.assertIn("0 to 9, 30 to 39", done.stdout)
        self.assertIn(".log has 2 bytes instead of 3", done.stderr)


if __name__ == "__main__":
    unittest.main()
