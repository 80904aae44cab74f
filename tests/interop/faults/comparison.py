"""Runs cases, and decides whether a broker fares worse in them than Apache Kafka. README.md explains the rule."""

import collections
import pathlib
import sys
import tempfile

import apache_kafka

from faults import drivers, expectations, waves
from faults.proxied_cluster import ProxiedCluster

REPETITIONS = 5
RECORD_HARM = {"lost", "repeated", "reordered", "leaked"}
SKIPPED = 77


def new_cluster(target, chosen, session_s):
    """Ends the program as skipped if a client cannot be installed."""
    try:
        for client in sorted({case.client for case in chosen}):
            drivers.command(client)
    except apache_kafka.Unavailable as missing:
        print(f"skipped: {missing}")
        sys.exit(SKIPPED)
    return ProxiedCluster(target, session_s)


def run_once(cluster, chosen, timeouts):
    """Returns the finished scenarios, and prints their harm."""
    plays = waves.run(cluster, chosen, timeouts)
    for play in sorted(plays, key=lambda play: play.case.name):
        if +play.harm or not play.trap.has_fired:
            print(describe(play))
    counts = collections.Counter(kind for play in plays for kind in +play.harm)
    print(f"{len(plays)} cases, {sum(not +play.harm for play in plays)} clean; cases by harm: {dict(counts)}")
    return plays


def describe(play):
    counts = [f"{kind}={play.harm[kind]}" for kind in expectations.KINDS if play.harm[kind]]
    return " ".join([play.case.name, *counts, *([] if play.trap.has_fired else ["(the fault has not fired)"])])


def find_worse(cluster, chosen, timeouts):
    """Runs the cases, repeats the doubtful ones, and returns a line for each case that fails."""
    on_kafka = expectations.read()

    def excess(play):
        return set(+play.harm) - on_kafka[play.case.name]

    suspects = [play for play in run_once(cluster, chosen, timeouts) if excess(play) or not play.trap.has_fired]
    repeated = waves.run(cluster, [play.case for play in suspects] * REPETITIONS, timeouts)
    directory = pathlib.Path(tempfile.mkdtemp(prefix="fault-traces-")) if suspects else None
    failures = []
    for first in suspects:
        plays = [first, *(play for play in repeated if play.case == first.case)]
        counts = collections.Counter(kind for play in plays for kind in excess(play))
        fired = sum(play.trap.has_fired for play in plays)
        known = expectations.of_mode(on_kafka, first.case)
        line = f"{describe(first)}; {len(plays)} runs, {fired} with the fault, worse than Kafka: {dict(counts)}"
        if not fired or all(map(excess, plays)) or has_new_harm(counts, known):
            failures.append(line)
        else:
            print(f"by chance: {line}")
        for play in plays:
            (directory / play.name).write_text("\n".join([describe(play), *play.trap.trace, ""]))
    if directory:
        print(f"The calls and requests of the repeated cases are in {directory}.")
    return failures


def has_new_harm(counts, known):
    """Returns whether runs have shown harm that no race in the client explains.

    `counts`: the number of runs for each kind of harm that Kafka has not shown in this case.
    `known`: the harm that the client has shown on Kafka in the same mode. A race can cause that in any case.
    """
    return any(kind in RECORD_HARM or count > 1 for kind, count in counts.items() if kind not in known)


def check(target, chosen, timeouts, session_s):
    """Ends the program with status 1 if a case is worse than on Kafka."""
    with new_cluster(target, chosen, session_s) as cluster:
        waves.add_source_topic(cluster)
        failures = find_worse(cluster, chosen, timeouts)
        cluster.check()
    for line in failures:
        print(f"WORSE: {line}")
    print(f"{len(failures)} of {len(chosen)} cases are worse than on Apache Kafka")
    sys.exit(1 if failures else 0)
