"""Writes Avro records in transactions for tables_test.py: `table_writer.py BOOTSTRAP TOPIC PARTITIONS LEDGER`.

A line "ID VERSION BYTES" on standard input writes that many bytes with the schema, and prints "done". The ledger gets
the row that a table must have for each committed record, as a line of JSON.
"""

import hashlib
import itertools
import json
import random
import sys

import confluent_kafka

RECORDS_IN_TRANSACTION = 50
TEXT_BYTES = 10_000


def zigzag(number):
    number, encoded = number << 1, b""
    while number > 127:
        number, encoded = number >> 7, encoded + bytes([number & 127 | 128])
    return encoded + bytes([number])


def make_record(serial, schema_id, version, draw):
    """Returns the value, and the row without its place: serial, digest of the text, extra, digest of the raw bytes."""
    text = draw.randbytes(TEXT_BYTES // 2).hex().encode()
    # Version 2 adds a field. Version 3 widens it.
    extra = {1: None, 2: serial, 3: serial << 32}[version]
    value = b"\0" + schema_id.to_bytes(4, "big") + zigzag(serial) + zigzag(len(text)) + text
    value += b"" if extra is None else zigzag(extra)
    if serial % 101 == 0:
        return None, [None] * 4
    if serial % 97 == 0:
        bad = draw.choice([value[:-1], b"no prefix", b"\0\0\0\x27\x0f" + value[5:]])
        return bad, [None, None, None, hashlib.md5(bad).hexdigest()]
    return value, [serial, hashlib.md5(text).hexdigest(), extra, None]


def end(producer, commits):
    """Returns whether the transaction was committed."""
    while True:
        try:
            (producer.commit_transaction if commits else producer.abort_transaction)(60)
            return commits
        except confluent_kafka.KafkaException as failure:
            if failure.args[0].txn_requires_abort():
                commits = False
            elif not failure.args[0].retriable():
                raise


def write_transaction(producer, topic, partitions, records, commits):
    """Returns the rows if it was committed."""
    rows = []

    def on_delivery(row):
        return lambda error, message: error or rows.append([message.partition(), message.offset(), *row])

    producer.begin_transaction()
    for index, (value, row) in enumerate(records):
        producer.produce(topic, value, partition=index % partitions, on_delivery=on_delivery(row))
    producer.flush()
    if not end(producer, commits):
        return []
    assert len(rows) == len(records)
    return rows


def main(bootstrap, topic, partitions, ledger_path):
    settings = {"transactional.id": "table-writer", "reconnect.backoff.max.ms": 200, "log_level": 2}
    producer = confluent_kafka.Producer({"bootstrap.servers": bootstrap, **settings})
    producer.init_transactions()
    serials, draw = itertools.count(1), random.Random(1)
    with open(ledger_path, "w") as ledger:
        for line in sys.stdin:
            schema_id, version, size = map(int, line.split())
            while size > 0:
                records = [make_record(next(serials), schema_id, version, draw) for _ in range(RECORDS_IN_TRANSACTION)]
                rows = write_transaction(producer, topic, int(partitions), records, draw.random() < 0.9)
                ledger.writelines(json.dumps(row) + "\n" for row in rows)
                size -= len(rows) * TEXT_BYTES
            ledger.flush()
            print("done", flush=True)


if __name__ == "__main__":
    main(*sys.argv[1:])
