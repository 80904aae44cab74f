#!/usr/bin/env python3
"""pyarrow and DuckDB read the files of Moldau's Parquet writer. No broker takes part."""

import subprocess
import sys

import interop

# isort: split
import client_packages
import soak
from apache_kafka import INTEROP, Unavailable

WRITER = INTEROP.parents[1] / "build/release/tests/unit/parquet/write_parquet"

if __name__ == "__main__":
    try:
        python = client_packages.python("table-readers")
    except Unavailable as reason:
        print(f"skipped: {reason}")
        sys.exit(interop.SKIPPED)
    checks = client_packages.CLIENTS / "table-readers" / "parquet_checks.py"
    sys.exit(subprocess.call([python, checks, WRITER, str(soak.choose_seed())]))
