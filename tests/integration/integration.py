"""What the integration tests share: the broker under test at the wanted count of shards, kcat, the test client."""

import json
import os
import pathlib
import subprocess
import sys
import urllib.request

# Each folder has a link to this file, so that its scripts run directly and may import those of the others.
HERE = pathlib.Path(__file__).resolve().parent
sys.path.insert(0, str(HERE.parent / "lib"))
sys.path += [str(link.parent) for link in sorted(HERE.glob("**/integration.py"))]

import processes  # noqa: E402
from moldau_broker import ROOT, MoldauBroker, run  # noqa: E402

# A sanitizer keeps freed memory and its own books: resident memory tells nothing there.
RESIDENT_MEMORY_COUNTS = not os.environ.get("MOLDAU_SANITIZE")
SHARDS = os.environ.get("MOLDAU_SHARDS", "1")
CLIENT = os.environ.get("INTEGRATION_CLIENT", str(ROOT / "build/release/tests/integration/integration_client"))


def broker(environment=None, prefix=(), **overrides):
    return MoldauBroker(prefix=prefix, overrides={"moldau.shards": SHARDS, "group.initial.rebalance.delay.ms": "0", **overrides}, environment=environment)


def kcat(broker_under_test, *arguments, stdin=None, check=True):
    """kcat's finished run; its output is bytes."""
    done = subprocess.run(["kcat", "-b", broker_under_test.address, *arguments], input=stdin, capture_output=True,
                          timeout=processes.DEADLINE_S)
    if check and done.returncode != 0:
        raise RuntimeError(f"kcat {' '.join(arguments)} ended with status {done.returncode}:\n{done.stderr.decode()}")
    return done


def secured_broker(protocol, environment=None, **overrides):
    """A broker whose listener for clients, named PLAINTEXT as always, has that protocol."""
    protocols = {"listener.security.protocol.map": f"PLAINTEXT:{protocol},CONTROLLER:PLAINTEXT"}
    return broker(environment, **{"offsets.topic.replication.factor": 1, **protocols, **overrides})


def wait_for_log(broker_under_test, text):
    server = broker_under_test.server
    processes.wait_until(lambda: any(text in line for line in server.lines()), f"'{text}' in the log", server=server)


def metric(port, beginning):
    """Returns the sum of the samples that begin so."""
    with urllib.request.urlopen(f"http://127.0.0.1:{port}/metrics") as response:
        lines = response.read().decode().splitlines()
    return sum(float(line.split()[-1]) for line in lines if line.startswith(beginning))


def start_client(*arguments):
    return subprocess.Popen([CLIENT, *arguments], stdin=subprocess.PIPE, stdout=subprocess.PIPE, stderr=subprocess.PIPE)


def run_client(*arguments):
    return subprocess.run([CLIENT, *arguments], capture_output=True, timeout=processes.DEADLINE_S, check=True, text=True).stdout


def create_topic(broker_under_test, topic, partitions=1):
    run("topic", "create", topic, "--partitions", str(partitions), "--bootstrap", broker_under_test.address)


def cli(broker_under_test, *arguments, stdin=None):
    """Runs a command of moldau against the broker, whatever its exit code."""
    return run(*arguments, "--bootstrap", broker_under_test.address, stdin=stdin, check=False)


def told(broker_under_test, *arguments):
    """Returns what a command that succeeds prints, as JSON."""
    done = cli(broker_under_test, *arguments, "-o", "json")
    if done.returncode != 0:
        raise AssertionError(f"{arguments}: {done.stderr}")
    return json.loads(done.stdout)
