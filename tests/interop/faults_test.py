#!/usr/bin/env python3
"""No client fares worse than on Apache Kafka when requests, responses or nodes fail. See faults/README.md."""

import argparse
import collections
import re
import signal
import sys

import interop

# isort: split
from faults import cases, comparison, expectations, waves

BROKER_SESSION_S = 6
# If more faults do not fire, Kafka was overloaded, and the run would allow harm that no fault has caused.
MOST_MISSED = 5


def record(chosen, is_replacing):
    with comparison.new_cluster("kafka", chosen, BROKER_SESSION_S) as cluster:
        waves.add_source_topic(cluster)
        plays = comparison.run_once(cluster, chosen, waves.HOLD_TIMEOUTS)
    if (missed := sum(not play.trap.has_fired for play in plays)) > MOST_MISSED:
        sys.exit(f"{missed} faults have not fired, so nothing is recorded; try again when the machine is less busy")
    harm = collections.defaultdict(set) if is_replacing else expectations.read()
    for play in plays:
        if play.trap.has_fired:
            harm[play.case.name] |= set(+play.harm)
    expectations.write(harm)


def main():
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("--target", choices=interop.TARGETS, default="moldau", help="the broker under test")
    parser.add_argument("--record", choices=("replace", "add"), help="write Kafka's results to faults/on_kafka.txt")
    parser.add_argument("--copies", type=int, default=1, help="how many copies of each case --record runs at once")
    parser.add_argument("pattern", nargs="?", default="", help="a regular expression for client:mode:step:fault")
    arguments = parser.parse_args()
    chosen = [case for case in cases.CASES if re.search(arguments.pattern, case.name)]
    if not chosen:
        parser.error(f"no case matches '{arguments.pattern}'")
    if arguments.record and arguments.target != "kafka":
        parser.error("--record needs --target kafka")
    signal.signal(signal.SIGTERM, signal.default_int_handler)  # lets the cluster end its nodes
    if arguments.record:
        record(chosen * arguments.copies, arguments.record == "replace")
    else:
        comparison.check(arguments.target, chosen, waves.HOLD_TIMEOUTS, BROKER_SESSION_S)


if __name__ == "__main__":
    main()
