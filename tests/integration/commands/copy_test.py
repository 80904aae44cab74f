#!/usr/bin/env python3
"""`consume` searches several topics, and `produce --json` reads what it prints."""

import base64
import json
import random
import unittest

import integration
from integration import kcat, processes

# isort: split
from mirrors import Site
from schema_registry import Registry

ALL = ("--from-beginning", "--exit-at-end")


def random_record(source):
    def part(name, may_be_null=True):
        choice = source.randrange(4)
        if choice == 0 and may_be_null:
            return {name: None}
        if choice == 1:
            return {name: source.choice(["", "a\r\n\0", "K\u00f6ln \U0001f600", '"\\'])}
        return {f"{name}_base64": base64.b64encode(b"\xff" + source.randbytes(source.randrange(200))).decode()}

    headers = [part("key", may_be_null=False) | part("value") for _ in range(source.randrange(3))]
    place = {"partition": source.randrange(3), "timestamp": source.randrange(1_600_000_000_000, 1_700_000_000_000)}
    return place | part("key") | part("value") | ({"headers": headers} if headers else {})


class CopyTest(unittest.TestCase):
    def setUp(self):
        self.registry = Registry(processes.free_ports(1)[0])
        self.node = self.enterContext(integration.broker(**{"moldau.registry.listener": self.registry.address}))
        self.site = Site(self.node.address)
        self.site.run("topic", "create", "a", "b", "-p", 3, "-c", "retention.ms=-1")

    def write(self, topic, records):
        self.site.write(topic, map(json.dumps, records), "--json")

    def copy(self, source, target, *flags):
        lines = self.site.run("consume", source, *ALL, "--json", *flags)
        return self.site.attempt("produce", target, "--json", stdin=lines)

    def dump(self, topic):
        """Returns each partition as librdkafka reads it."""
        form = "%o %T %K %k %S %s %h\n"
        return [kcat(self.node, "-C", "-t", topic, "-p", str(p), "-eqZ", "-f", form).stdout for p in range(3)]

    def test_random_records_are_equal_after_the_pipe(self):
        source = random.Random(7)
        records = [random_record(source) for _ in range(1500)]
        self.write("a", records)
        self.assertEqual(self.copy("a", "b").returncode, 0)
        self.assertEqual(self.dump("b"), self.dump("a"))
        printed = [json.loads(line) for line in self.site.run("consume", "b", *ALL, "--json").split("\n") if line]
        for record in printed:
            del record["topic"], record["offset"]
        self.assertEqual(*(sorted(each, key=lambda record: record["partition"]) for each in (printed, records)))

    def test_fewer_partitions_keep_the_order(self):
        self.write("a", [{"partition": 2, "value": str(n)} for n in range(50)])
        self.site.run("topic", "create", "one", "-p", 1)
        self.assertIn("--repartition", self.copy("a", "one").stderr)
        self.assertEqual(self.site.read("one"), [str(n) for n in range(50)])

    def test_record_that_retention_will_delete_is_warned_of(self):
        self.write("a", [{"timestamp": 1000, "value": "old"}])
        self.site.run("topic", "create", "short")
        self.assertIn("older than the retention", self.copy("a", "short").stderr)
        self.assertEqual(self.copy("a", "b").stderr, "")

    def test_timestamps_are_read_as_since_reads_them(self):
        forms = (1_700_000_000, 1_700_000_000_000, 1_700_000_000_000_000, 1_700_000_000.0, "2023-11-14T22:13:20Z")
        self.write("a", [{"partition": 0, "timestamp": each, "value": "v"} for each in forms])
        self.write("a", [{"partition": 0, "offset": 7, "timestamp": 1_700_000_000, "value": "copied"}])
        self.copy("a", "b")
        times = self.site.run("consume", "b", *ALL, "--format", "%T ").split()
        self.assertEqual(times, ["1700000000000"] * len(forms) + ["1700000000"])

    def test_where_has_wildcards_and_refuses_other_syntax(self):
        orders = [json.dumps({"items": [{"sku": "cup"}, {"sku": sku}]}) for sku in ("tea", "jam")]
        self.site.write("a", orders)
        self.assertEqual(self.site.run("consume", "a", *ALL, "--where", "value.items[*].sku = tea"), orders[0] + "\n")
        self.assertIn("an index", self.site.rejects("consume", "a", *ALL, "--where", "value.items[-1].sku = tea"))

    def test_lines_as_people_save_them(self):
        self.site.run("produce", "a", "-p", 0, "--json", stdin='\ufeff{"value":"a"}\r\n\r\n \n{ "value" : {"n":1.10} }')
        self.assertEqual(self.site.read("a"), ["a", '{"n":1.10}'])

    def test_line_that_would_garble_a_record_is_refused(self):
        for line, cause in (
            ('{"key":"k"}', "tombstone"),
            ('{"key":"k","valeu":"v"}', "valeu"),
            ('{"value_base64":"!"}', "Base64"),
            ('{"value":"v","timestamp":"today"}', "timestamp"),
            ('{"value":"v","headers":{"a":"b"}}', "headers"),
            ('[{"value":"v"}]', "jq -c"),
        ):
            self.assertIn(cause, self.site.rejects("produce", "a", "--json", stdin=line + "\n"))
        self.assertEqual(self.site.read("a"), [])

    def test_decoded_lines_need_a_schema(self):
        for topic in "ab":
            self.registry.register(f"{topic}-value", '"long"')
        registry = ("--registry", self.registry.address)
        self.site.write("a", [2**63 - 1], "--schema", *registry)
        self.assertIn("--schema", self.copy("a", "b", "--decode", *registry).stderr)
        lines = self.site.run("consume", "a", *ALL, "--json", "--decode", *registry)
        self.site.run("produce", "b", "--json", "--schema", *registry, stdin=lines)
        self.assertEqual(self.dump("b"), self.dump("a"))

    def test_several_topics_with_times_and_filters(self):
        for topic in "ab":
            values = (json.dumps({"n": n, "in": topic * 3}, separators=(",", ":")) for n in range(10))
            times = range(1_700_000_000_000, 1_700_000_010_000, 1000)
            self.write(
                topic, [{"partition": 0, "timestamp": t, "value": v} for t, v in zip(times, values, strict=True)]
            )

        def found(*flags):
            return sorted(self.site.run("consume", "a", "b", "--format", "%t%o ", *flags).split())

        self.assertEqual(len(found(*ALL)), 20)
        self.assertEqual(len(found("--from-beginning", "--max-count", 13)), 13)
        self.assertEqual(found("--until", 1_700_000_002_000), ["a0", "a1", "b0", "b1"])
        self.assertEqual(found("--since", 1_700_000_009_000, "--until", 1_800_000_000_000), ["a9", "b9"])
        self.assertEqual(found(*ALL, "--grep", "BBB", "--max-count", 2), ["b0", "b1"])
        self.assertEqual(found(*ALL, "--regex", '"n":[35],"in":"a'), ["a3", "a5"])
        self.assertEqual(found(*ALL, "--where", "value.n > 8"), ["a9", "b9"])
        self.assertIn("missing", self.site.rejects("consume", "a", "missing", *ALL))


if __name__ == "__main__":
    unittest.main()
