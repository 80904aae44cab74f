#!/usr/bin/env python3
"""The commands that show, find and delete what topics hold."""

import calendar
import json
import re
import time
import unittest

from integration import broker, cli, create_topic, told  # It adds tests/lib to the path.

import processes  # isort: skip

READ_AS = r"moldau: the time is read as \d{4}-\d\d-\d\dT\d\d:\d\d:\d\d(\.\d{3})?Z\n"


def fill(under_test, topic, records, partitions=1):
    create_topic(under_test, topic, partitions)
    for partition in range(partitions):
        lines = "".join(f"{number}\n" for number in range(records))
        cli(under_test, "produce", topic, "--partition", str(partition), stdin=lines)


def seconds_of(stamp):
    """Seconds since 1970 of 2026-12-18T10:00:00.123Z."""
    return calendar.timegm(time.strptime(stamp.split(".")[0], "%Y-%m-%dT%H:%M:%S"))


class TopicCommands(unittest.TestCase):
    def test_times_may_be_seconds_dates_and_spans(self):
        with broker() as under_test:
            create_topic(under_test, "t")
            cli(under_test, "produce", "t", stdin="old\n")
            time.sleep(2.1)  # times in seconds must fall between the records
            between = time.time() - 1
            cli(under_test, "produce", "t", stdin="new\n")
            utc = time.strftime("%Y-%m-%d %H:%M:%S", time.gmtime(between))
            for form in (
                str(int(between)),
                f"{between:.3f}",
                str(int(between * 1000)),
                str(int(between * 1_000_000)),
                utc,
                utc.replace(" ", "T") + "Z",
            ):
                with self.subTest(form):
                    read = cli(under_test, "consume", "t", "--since", form, "--exit-at-end")
                    self.assertEqual((read.returncode, read.stdout), (0, "new\n"), read.stderr)
                    self.assertRegex(read.stderr, f"^{READ_AS}$")
                    plan = cli(
                        under_test, "group", "reset-offsets", "g", "--topic", "t", "--to-datetime", form, "--export"
                    )
                    self.assertEqual(plan.stdout, "t,0,1\n", plan.stderr)
                    self.assertRegex(plan.stderr, READ_AS)
            self.assertEqual(cli(under_test, "consume", "t", "--since", "7d", "--exit-at-end").stdout, "old\nnew\n")
            refused = cli(under_test, "consume", "t", "--since", "01/02/2026")
            self.assertEqual(refused.returncode, 2)
            self.assertIn("write 2026-02-01 or 2026-01-02", refused.stderr)

    def test_the_log_has_times_that_since_takes(self):
        with broker() as under_test:
            before = int(time.time())
            create_topic(under_test, "t")
            (line,) = processes.wait_until(
                lambda: [each for each in under_test.server.lines() if "topic t created" in each], "the line of the log"
            )
            stamp = line.split()[0]
            self.assertTrue(before <= seconds_of(stamp) <= time.time(), stamp)
            read = cli(under_test, "consume", "t", "--since", stamp, "--exit-at-end")
            self.assertEqual(read.stderr, f"moldau: the time is read as {re.sub('[.]000Z', 'Z', stamp)}\n")

    def test_produce_takes_text_as_windows_saves_it(self):
        with broker() as under_test:
            create_topic(under_test, "t")
            text = "\ufeffone\r\ntwo\r\n"
            self.assertEqual(cli(under_test, "produce", "t", stdin=text).stderr, "")
            self.assertEqual(cli(under_test, "produce", "t", "--raw", stdin=text).stderr, "")
            read = cli(under_test, "consume", "t", "--from-beginning", "--exit-at-end", "--json").stdout
            self.assertEqual(
                [json.loads(line)["value"] for line in read.splitlines()], ["one", "two", "\ufeffone\r", "two\r"]
            )

    def test_topics_from_a_list_of_windows(self):
        with broker() as under_test:
            for action in ("create", "delete"):
                done = cli(under_test, "topic", action, "a\r", "b\r")
                self.assertEqual((done.returncode, done.stderr), (0, ""))
                self.assertNotIn("\r", done.stdout)

    def test_offsets_of_patterns_and_partitions(self):
        with broker() as under_test:
            fill(under_test, "logs-app", 5)
            fill(under_test, "logs-web", 3, partitions=2)
            fill(under_test, "orders", 7)
            shown = told(under_test, "topic", "offsets", "logs-.*:0,orders")
            self.assertEqual(
                [(row["topic"], row["partition"], row["log_start_offset"], row["log_end_offset"]) for row in shown],
                [("logs-app", 0, 0, 5), ("logs-web", 0, 0, 3), ("orders", 0, 0, 7)],
            )
            self.assertEqual(
                told(under_test, "topic", "offsets", "orders", "--time", "1h"),
                [{"topic": "orders", "partition": 0, "offset": 0}],
            )
            self.assertEqual(
                told(under_test, "topic", "offsets", "orders", "--time", "2999-01-01"),
                [{"topic": "orders", "partition": 0, "offset": None}],
            )
            self.assertEqual(
                told(under_test, "topic", "offsets", "orders", "--time", "latest"),
                [{"topic": "orders", "partition": 0, "offset": 7}],
            )
            self.assertEqual(
                [each["name"] for each in told(under_test, "topic", "delete", "logs-.*")], ["logs-app", "logs-web"]
            )
            self.assertEqual(
                [each["name"] for each in told(under_test, "topic", "list", "--exclude-internal")], ["orders"]
            )

    def test_trim_leaves_partitions_alone_that_end_earlier(self):
        with broker() as under_test:
            create_topic(under_test, "t", partitions=2)
            for partition, records in enumerate((3, 9)):
                cli(under_test, "produce", "t", "--partition", str(partition), stdin="x\n" * records)
            for more in ((), ("--execute",)):
                with self.subTest(more=more):
                    trimmed = cli(under_test, "topic", "trim", "t", "--before", "5", *more)
                    self.assertEqual(trimmed.returncode, 1)
                    self.assertIn("partition 0 of topic 't': offset 5 is beyond its end, 3", trimmed.stderr)
                    self.assertIn("(OFFSET_OUT_OF_RANGE)", trimmed.stderr)
            starts = [row["log_start_offset"] for row in told(under_test, "topic", "offsets", "t")]
            self.assertEqual(starts, [0, 5])

    def test_a_file_of_all_groups_brings_them_back(self):
        with broker() as under_test:
            fill(under_test, "t", 9)
            for group, offset in (("=sum(1)", "4"), ("b", "6")):
                done = cli(
                    under_test, "group", "reset-offsets", group, "--topic", "t", "--to-offset", offset, "--execute"
                )
                self.assertEqual(done.returncode, 0, done.stderr)
            saved = cli(
                under_test, "group", "reset-offsets", "--all-groups", "--all-topics", "--to-current", "--export"
            ).stdout
            self.assertEqual(saved, "'=sum(1),t,0,4\nb,t,0,6\n")
            self.assertEqual(cli(under_test, "group", "delete", "--all-groups").returncode, 0)
            self.assertEqual(told(under_test, "group", "list"), [])
            path = under_test.directory / "offsets.csv"
            path.write_text(
                saved.replace(",", ";").replace("\n", "\r\n"), encoding="utf-16"
            )  # as a spreadsheet saves it
            done = cli(under_test, "group", "reset-offsets", "--all-groups", "--from-file", str(path), "--execute")
            self.assertEqual(done.returncode, 0, done.stderr)
            offsets = {
                each["group"]: each["partitions"][0]["committed_offset"]
                for each in told(under_test, "group", "describe", "--all")
            }
            self.assertEqual(offsets, {"=sum(1)": 4, "b": 6})


if __name__ == "__main__":
    unittest.main()
