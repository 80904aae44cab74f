"""What the tests of mirrors share: a cluster as its operator sees it."""

import json
import subprocess

import moldau_broker
import processes

ANY_LOOPBACK_PORT = {"moldau.mirror.allowed.hosts": "127.0.0.1"}


class Site:
    """Commands against one cluster. `flags` are added to each, such as --command-config."""

    def __init__(self, bootstrap, *flags):
        self.bootstrap = bootstrap
        self.flags = flags

    def attempt(self, *words, stdin=None, timeout_s=processes.DEADLINE_S):
        arguments = [*map(str, words), "--bootstrap", self.bootstrap, *self.flags]
        return moldau_broker.run(*arguments, stdin=stdin, check=False, timeout_s=timeout_s)

    def run(self, *words, **options):
        done = self.attempt(*words, **options)
        if done.returncode != 0:
            raise AssertionError(f"{words} ended with status {done.returncode}:\n{done.stdout}{done.stderr}")
        return done.stdout

    def rejects(self, *words, **options):
        """Returns the message of a command that must fail."""
        done = self.attempt(*words, **options)
        if done.returncode == 0:
            raise AssertionError(f"{words} succeeded:\n{done.stdout}{done.stderr}")
        return done.stderr

    def json(self, *words):
        return json.loads(self.run(*words, "-o", "json"))

    def notices(self):
        """Returns the notes of `cluster health`, except for the one that depends on this machine's disk."""
        return [each for each in self.json("cluster", "health")["notices"] if each["kind"] != "disk-almost-full"]

    def write(self, topic, values, *flags):
        self.run("produce", topic, *flags, stdin="".join(f"{value}\n" for value in values))

    def read(self, topic, *flags):
        """Returns the committed values that librdkafka reads."""
        command = ["kcat", "-b", self.bootstrap, "-C", "-t", topic, "-e", "-q", *flags]
        done = subprocess.run(command, capture_output=True, text=True, timeout=processes.DEADLINE_S, check=False)
        if done.returncode != 0:
            raise subprocess.CalledProcessError(done.returncode, [*command, done.stderr], done.stdout, done.stderr)
        return done.stdout.split()

    def partitions(self, mirror):
        """Returns what `mirror describe` says of each partition, by topic and index."""
        topics = self.json("mirror", "describe", mirror)["topics"]
        return {(topic["name"], each["partition"]): each for topic in topics for each in topic["partitions"]}

    def states(self, mirror):
        return {topic["name"]: topic["state"] for topic in self.json("mirror", "describe", mirror)["topics"]}

    def wait_for(self, mirror, topic, partition=0, **expected):
        """Waits until a partition has the expected fields, and returns all of them."""
        last = {}

        def find():
            last.update(self.partitions(mirror).get((topic, partition), {}))
            return expected.items() <= last.items() and last

        return processes.wait_until(find, lambda: f"{expected} of {topic}-{partition}, which is {last}")
