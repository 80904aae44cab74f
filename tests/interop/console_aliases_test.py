#!/usr/bin/env python3
"""Under the names of Kafka's console tools, `moldau` reads and prints records as these tools do, byte for byte."""

import concurrent.futures
import shlex
import struct
import subprocess
import time

import interop
from interop import apache_kafka

# isort: split
import moldau_broker
import processes
import wire
from mirrors import Site

CLASSES = {"console-producer": apache_kafka.CONSOLE_PRODUCER, "console-consumer": apache_kafka.CONSOLE_CONSUMER}
SERIALIZATION = "org.apache.kafka.common.serialization"
FORMATTERS = "org.apache.kafka.tools.consumer"
# The reader's properties, and lines for them.
INPUTS = {
    "parse.headers=true parse.key=true": "h1:v1,h2:v2\tk\tv\nh:\t\t\nh:a:b,\tk\tv\tw\n",
    "parse.headers=true headers.delimiter=| headers.separator=; headers.key.separator==": "a=1;b=2|v|w\n",
    "parse.headers=true parse.key=true ignore.error=true": "plain\nh\tv\nh:1,i\tk\tv\n",
    "parse.headers=true parse.key=true null.marker=NULL key.separator=::": "NULL\tNULL::NULL\nh:NULL\tk::v\n",
    "parse.key=false": "a\r\n\n b \n",
}
COLUMNS = [f"print.{each}=true" for each in ("timestamp", "partition", "offset", "delivery", "epoch", "headers", "key")]
FORMATS = (
    COLUMNS,
    ["print.headers=true", "print.key=true", "headers.separator=;", "key.separator=|", "line.separator=#"],
    ["print.key=true", "print.value=false", "null.literal=none"],
    ["print.headers=true", f"headers.deserializer={SERIALIZATION}.BytesDeserializer"],
)
VALUES = {
    "Long": [struct.pack(">q", each) for each in (0, -1, 2**63 - 1)],
    "Integer": [struct.pack(">i", -(2**31))],
    "Short": [b"\x80\0"],
    "Double": [struct.pack(">d", each) for each in (0.1, 1e7, 1e-4, -0.0, 100, 1.5e300, float("nan"), float("-inf"))],
    "Float": [struct.pack(">f", each) for each in (0.1, 1e7, 1234.5)],
    "Boolean": [b"\0", b"\1"],
    "String": ["é€".encode(), b"a\xffb\xe2\x82", b"\xf0\x9f"],
    "Bytes": [b"a\\\0\xff~"],
    "ByteBuffer": [b"abc"],
    "UUID": [b"123E4567-e89b-12d3-a456-426614174000"],
}


def properties(flag, entries):
    return [word for each in entries for word in (flag, each)]


class ConsoleAliasesTest(interop.BrokerTest):
    broker_options = {  # noqa: RUF012
        "overrides": {"offsets.topic.num.partitions": 1, "transaction.state.log.num.partitions": 1}
    }

    def setUp(self):
        self.site = Site(self.broker.address)

    def run_tool(self, is_real, name, words, stdin=b""):
        words = ["--bootstrap-server", self.broker.address, *map(str, words)]
        command = apache_kafka.java_command(CLASSES[name], *words) if is_real else [f"kafka-{name}.sh", *words]
        command[1:1] = ["-Dfile.encoding=UTF-8", "-Dstdout.encoding=UTF-8"] if is_real else []
        executable = None if is_real else moldau_broker.binary()
        options = {"capture_output": True, "timeout": processes.DEADLINE_S}
        done = subprocess.run(command, executable=executable, input=stdin, check=False, **options)
        self.assertEqual(done.returncode, 0, f"{shlex.join(words)}: {done.stderr}")
        return done.stdout

    def assert_same_outputs(self, cases):
        """`cases` have a topic, the number of its records, and further words."""

        def print_both(case):
            topic, count, words = case
            words = ["--topic", topic, "--partition", 0, "--offset", 0, "--max-messages", count, *words]
            return [self.run_tool(is_real, "console-consumer", words) for is_real in (True, False)]

        with concurrent.futures.ThreadPoolExecutor(2) as threads:
            for case, (real, ours) in zip(cases, threads.map(print_both, cases), strict=True):
                with self.subTest(case):
                    self.assertEqual(ours, real)
                    self.assertTrue(real or "NoOp" in str(case))

    def produce(self, topic, values, keys=None):
        self.site.run("topic", "create", topic)
        with wire.Connection(self.broker.port) as connection:
            connection.produce(topic, wire.record_batch(values, int(time.time() * 1000), keys=keys))

    def test_lines_become_the_same_records_and_print_alike(self):
        self.site.run("topic", "create", "real", "ours")
        for entries, lines in INPUTS.items():
            for topic in ("real", "ours"):
                words = ["--topic", topic, *properties("--reader-property", entries.split())]
                self.run_tool(topic == "real", "console-producer", words, lines.encode())
        real, ours = (self.site.read(topic, "-Z", "-f", "%K:%k|%S:%s|%h;\n") for topic in ("real", "ours"))
        self.assertEqual(ours, real)
        count = sum(lines.count("\n") for lines in INPUTS.values())
        self.assert_same_outputs([("real", count, properties("--formatter-property", each)) for each in FORMATS])

    def test_deserializers(self):
        cases = []
        for name, values in VALUES.items():
            self.produce(name, values)
            cases.append((name, len(values), ["--value-deserializer", f"{SERIALIZATION}.{name}Deserializer"]))
        self.produce("windows", [struct.pack(">q", 7)], [b"word" + struct.pack(">qq", 70_000, 60_000)])
        for kind in ("Time", "Session"):
            entries = [
                "print.key=true",
                f"key.deserializer=org.apache.kafka.streams.kstream.{kind}WindowedDeserializer",
                f"key.deserializer.windowed.inner.deserializer.class={SERIALIZATION}.Serdes$BytesSerde",
                "key.deserializer.window.size.ms=5000",
                f"value.deserializer={SERIALIZATION}.LongDeserializer",
            ]
            cases.append(("windows", 1, properties("--formatter-property", entries)))
        self.assert_same_outputs(cases)

    def test_formatters(self):
        self.site.run("topic", "create", "t")
        self.site.write("t", ["a", "b"], "--transactional", "writer")
        self.site.run("consume", "t", "--group", "g", "--from-beginning", "-e")
        self.site.run("group", "delete", "g")
        cases = [("t", 2, ["--formatter", f"{FORMATTERS}.{each}MessageFormatter"]) for each in ("Default", "NoOp")]
        for topic, kind in (
            ("__consumer_offsets", "Offsets"),
            ("__consumer_offsets", "GroupMetadata"),
            ("__transaction_state", "TransactionLog"),
        ):
            count = len(self.site.read(topic, "-f", "%o\n"))
            cases.append((topic, count, ["--formatter", f"{FORMATTERS}.{kind}MessageFormatter"]))
        self.assert_same_outputs(cases)


if __name__ == "__main__":
    interop.main()
