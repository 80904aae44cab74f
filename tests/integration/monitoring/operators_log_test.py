#!/usr/bin/env python3
"""What operators read in the log, and groups whose coordinator is out of order."""

import json
import re
import subprocess
import unittest

from integration import broker, kcat
from moldau_broker import run

PARTITIONS = 2


def coordinator_partition(group: str) -> int:
    """As Java's String.hashCode chooses it; for ASCII."""
    code = 0
    for character in group:
        code = (31 * code + ord(character)) & 0xFFFFFFFF
    return abs(code - 2**32 if code >= 2**31 else code) % PARTITIONS


class OperatorsLog(unittest.TestCase):
    def cli(self, *arguments: str) -> subprocess.CompletedProcess[str]:
        return run(*arguments, "--bootstrap", self.broker.address)

    def test_each_change_of_a_topic_is_one_line(self) -> None:
        changes = {
            "topic create many --partitions 1000 --config retention.ms=60000":
                "topic many created with 1000 partitions, 1 replica, retention.ms=60000",
            "topic alter many --partitions 1002": "partitions added to topics: many to 1002",
            "topic alter many --add retention.ms=70000 --delete segment.bytes":
                "settings of topic many changed: retention.ms=70000, segment.bytes unset",
            "topic delete many": "topic many deleted"}
        with broker() as self.broker:
            for command in changes:
                self.cli(*command.split())
            self.broker.stop()
            lines = self.broker.log_path.read_text().splitlines()
        told = [re.split(" info +", line)[1] for line in lines if "client '" in line]
        asked_for_it = r": client 'moldau' at 127\.0\.0\.1:\d+ asked for it$"
        self.assertEqual([re.sub(asked_for_it, "", line) for line in told], list(changes.values()))
        self.assertEqual([line for line in lines if "many" in line], [line for line in lines if "client '" in line],
                         "a topic of 1,000 partitions is no reason for more lines")

    def test_groups_are_listed_while_one_coordinator_cannot_load(self) -> None:
        groups = {coordinator_partition(name): name for name in ("a", "b")}
        self.assertEqual(len(groups), PARTITIONS)
        with broker(**{"offsets.topic.num.partitions": str(PARTITIONS)}) as self.broker:
            self.cli("topic", "create", "events")
            for group in groups.values():
                kcat(self.broker, "-P", "-t", "events", stdin=b"record\n")
                self.cli("consume", "events", "--group", group, "--from-beginning", "--max-count", "1")
            self.broker.stop()
            segment = self.broker.data / "__consumer_offsets-0" / f"{0:020}.log"
            damaged = bytearray(segment.read_bytes())
            damaged[len(damaged) // 2] ^= 0xFF
            segment.write_bytes(damaged)
            self.broker.start()
            listed = json.loads(self.cli("group", "list", "-o", "json").stdout)
            self.assertEqual([group["group"] for group in listed], [groups[1]])


if __name__ == "__main__":
    unittest.main()
