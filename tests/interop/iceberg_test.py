#!/usr/bin/env python3
"""pyiceberg and DuckDB read the tables that Moldau writes into a directory. No broker takes part."""

import subprocess
import sys

import interop

# isort: split
import client_packages
import soak
from apache_kafka import INTEROP, Unavailable

WRITER = INTEROP.parents[1] / "build/release/tests/unit/lake/write_table"

if __name__ == "__main__":
    try:
        python = client_packages.python("table-readers")
    except Unavailable as reason:
        print(f"skipped: {reason}")
        sys.exit(interop.SKIPPED)
    checks = client_packages.CLIENTS / "table-readers" / "iceberg_checks.py"
    sys.exit(subprocess.call([python, checks, WRITER, str(soak.choose_seed())]))
