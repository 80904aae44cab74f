"""Aborts a transaction while a batch is held in the network, then commits new records: `bootstrap topic count`."""

import logging
import sys

from abort_after_timeout import begin, commit_after_abort, produce_until_timeout


def main(bootstrap, topic, count):
    log = logging.getLogger("producer")
    producer = begin(bootstrap, topic, log)
    produce_until_timeout(producer, log, topic, "held back")
    commit_after_abort(producer, topic, int(count))


if __name__ == "__main__":
    main(*sys.argv[1:])
