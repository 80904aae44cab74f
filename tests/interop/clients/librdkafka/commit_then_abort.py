"""Commits one transaction and aborts the next: `bootstrap topic`. Before the abort it prints a line and reads one."""

import sys

from confluent_kafka import Producer


def main(bootstrap, topic):
    producer = Producer({"bootstrap.servers": bootstrap, "transactional.id": topic})
    producer.init_transactions()
    producer.begin_transaction()
    producer.produce(topic, "first")
    producer.commit_transaction()

    producer.begin_transaction()
    producer.produce(topic, "aborted")
    producer.flush()
    input("open\n")
    producer.abort_transaction()

    producer.begin_transaction()
    producer.produce(topic, "last")
    producer.commit_transaction()


if __name__ == "__main__":
    main(*sys.argv[1:])
