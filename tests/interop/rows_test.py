#!/usr/bin/env python3
"""Records of independent encoders pass the row readers and the Parquet writer, and pyarrow and DuckDB read them.

No broker takes part. MOLDAU_SCHEMAS names a directory of further schemas: *.avsc, *.json and *.proto. Imports of the
latter are looked up below it.
"""

import os
import sys

import interop

# isort: split
import client_packages
import soak
from apache_kafka import INTEROP, Unavailable

WRITER = INTEROP.parents[1] / "build/release/tests/unit/schema/write_rows"

if __name__ == "__main__":
    try:
        python = client_packages.python("table-readers")
    except Unavailable as reason:
        print(f"skipped: {reason}")
        sys.exit(interop.SKIPPED)
    checks = client_packages.CLIENTS / "table-readers" / "rows_checks.py"
    arguments = [python, checks, WRITER, str(soak.choose_seed())]
    sys.stdout.flush()
    os.execv(python, arguments)
