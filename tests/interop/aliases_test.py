#!/usr/bin/env python3
"""Under the names of Kafka's tools, `moldau` prints what these tools print."""

import re
import subprocess
import tempfile

import interop
from interop import apache_kafka, processes

# isort: split
import aliases

TOOLS = {
    "topics": apache_kafka.TOPICS,
    "configs": apache_kafka.CONFIGS,
    "console-consumer": apache_kafka.CONSOLE_CONSUMER,
    "consumer-groups": apache_kafka.CONSUMER_GROUPS,
    "broker-api-versions": apache_kafka.API_VERSIONS,
}


def comparable(text):
    """Returns the words of each line, without eligible leaders, synonyms and APIs that only one side knows."""
    text = re.sub(r"\tElr:.*|synonyms=.*|.*UNSUPPORTED.*|.*\(200\d\d\): .*", "", text)
    return [line.rstrip(",").split() for line in text.splitlines() if line.strip()]


class AliasesTest(interop.BrokerTest):
    def setUp(self):
        self.path = aliases.install(self.enterContext(tempfile.TemporaryDirectory()))

    def alias(self, line, stdin=None):
        name, *words = line.split()
        command = [f"kafka-{name}.sh", "--bootstrap-server", self.broker.address, *words]
        options = {"capture_output": True, "text": True, "timeout": processes.DEADLINE_S}
        return subprocess.run(command, env={"PATH": self.path}, input=stdin, check=True, **options).stdout

    def test_outputs_are_those_of_the_tools(self):
        self.alias("topics --create --topic orders --partitions 1 --config retention.ms=500000000")
        self.alias("console-producer --topic orders --property parse.key=true", stdin="a\t1\nb\t2\n")
        self.alias("console-consumer --topic orders --group readers --from-beginning --max-messages 1")
        printing = " ".join(f"--formatter-property print.{each}=true" for each in ("key", "timestamp", "offset"))
        for line in (
            "topics --list",
            "topics --describe --topic orders",
            "topics --describe --topics-with-overrides --topic orders",
            "topics --create --topic orders --if-not-exists",
            "configs --alter --entity-type topics --entity-name orders --add-config cleanup.policy=[delete]",
            "configs --describe --entity-type topics --entity-name orders",
            "configs --describe --entity-type brokers --entity-default",
            f"console-consumer --topic orders --partition 0 --offset 0 --max-messages 2 {printing}",
            "topics --describe --topic absent --if-exists",
            "topics --alter --topic absent --partitions 2 --if-exists",
            "configs --describe --entity-type brokers",
            "consumer-groups --list",
            "consumer-groups --list --state",
            "consumer-groups --list --state Empty --type",
            "consumer-groups --describe --group readers --verbose",
            "consumer-groups --describe --group readers --state --verbose",
            "consumer-groups --describe --group readers",
            "consumer-groups --describe --group readers --state",
            "consumer-groups --reset-offsets --group readers --topic orders --to-earliest --dry-run",
            "broker-api-versions",
        ):
            with self.subTest(line):
                name, *words = line.split()
                self.assertEqual(comparable(self.alias(line)), comparable(self.tool(TOOLS[name], *words).stdout))


if __name__ == "__main__":
    interop.main()
