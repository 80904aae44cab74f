"""`clickhouse.py DIRECTORY STATEMENT… QUERY` runs the statements in chdb, then prints the query's rows every second."""

import sys
import time

from chdb.session import Session

directory, *statements, query = sys.argv[1:]
session = Session(directory)
for statement in statements:
    session.query(statement)
while True:
    print(session.query(query), flush=True)
    time.sleep(1)
