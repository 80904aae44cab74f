#!/usr/bin/env python3
"""The cases of faults_test.py for CI: producers of four clients lose a request or a response.

No timeout expires in these cases, so all timeouts are long, and a busy machine changes no result.
"""

import argparse
import signal

import interop

# isort: split
from faults import cases, comparison, drivers

CLIENTS = ("java", "librdkafka", "sarama-1.47", "kafkajs")
TIMEOUTS = drivers.Timeouts(request_s=45, session_s=45)
BROKER_SESSION_S = 60


def is_chosen(case):
    step = case.step
    is_producer = step.mode in ("idempotent", "transactional") and step.batches == 1
    return case.client in CLIENTS and is_producer and case.fault.startswith("lose")


def main():
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("--target", choices=interop.TARGETS, default="moldau", help="the broker under test")
    signal.signal(signal.SIGTERM, signal.default_int_handler)  # lets the cluster end its nodes
    comparison.check(parser.parse_args().target, list(filter(is_chosen, cases.CASES)), TIMEOUTS, BROKER_SESSION_S)


if __name__ == "__main__":
    main()
