"""Derives the measured rows of docs/operating/sizing.md from the tables of docs/reference/benchmarks.md."""

import decimal
import math
import re

from headlines import numbers_in, replace_once
from table import MOLDAU, MOLDAU_CPU, read_rows

# The loads of the benchmark's rows.
STEADY_RECORDS_PER_S, RESIDENT_REPLICAS, STARTED_PARTITIONS = 2_000, 9_000, 3_000
# The loads of the page's examples. Small records stay near the measured rate, because batches grow with the rate.
GROUPS, SMALL_RECORDS_PER_S, SINGLE_RECORDS_PER_S = 2, 20_000, 100_000


def round_up(value):
    """Returns the value as text, rounded up to two significant digits."""
    context = decimal.Context(prec=2, rounding=decimal.ROUND_CEILING)
    return f"{context.create_decimal(f'{value:.6g}').normalize():,f}"


def update(page, results):
    """Returns the page's text with the figures of `results`, which is the text of benchmarks.md."""

    def figure(section, row, column=MOLDAU):
        return numbers_in(read_rows(results, section)[row][column])[0]

    def record_cost(cpu_us, writes):
        return f"{round_up(cpu_us)} CPU us and {round_up(writes)} disk writes a record"

    def on_three_nodes(load):
        return figure("production", f"3 nodes: {load}: CPU")

    write_s_per_gb = on_three_nodes("uncompressed")
    read_s_per_gb = figure("pinned", "prepared fetch, hot", MOLDAU_CPU)
    small_us, small_writes = figure("keyed", "300 partitions: CPU"), figure("keyed", "300 partitions: disk")
    single_us, single_writes = figure("keyed", "steady: CPU"), figure("keyed", "steady: disk") / STEADY_RECORDS_PER_S
    replica_kb = 1000 * figure("cluster", "3 nodes: resident") / RESIDENT_REPLICAS
    replica_ms = 1000 * figure("pinned", "many partitions: start after a clean stop") / STARTED_PARTITIONS

    # Each example's brokers, its GB/s, and the cores that its writes keep busy in the whole cluster.
    examples = (
        (3, 0.1, 0.1 * write_s_per_gb),
        (3, 0.004, SMALL_RECORDS_PER_S * small_us / 1e6),
        (30, 0.1, SINGLE_RECORDS_PER_S * single_us / 1e6),
    )
    busy_cores = [(cores + GROUPS * gb_per_s * read_s_per_gb) / brokers for brokers, gb_per_s, cores in examples]
    rows = {
        **{
            f"write {codec} batches of 16 KiB": [f"{round_up(on_three_nodes(codec))} CPU s/GB"]
            for codec in ("uncompressed", "lz4", "gzip")
        },
        "write lz4 batches of 1 KiB with TLS": [f"{round_up(on_three_nodes('small batches with TLS'))} CPU us a batch"],
        "write from Java's default producer, in tiny batches": [record_cost(small_us, small_writes)],
        "write single records at a low rate": [record_cost(single_us, single_writes)],
        "read from memory without TLS, for each group": [f"{round_up(read_s_per_gb)} CPU s/GB"],
        "write lz4 batches of 16 KiB, and five groups read them, all with TLS": [
            f"{round_up(on_three_nodes('five groups with TLS'))} CPU us a batch"
        ],
        "commit eight offsets": [f"{round_up(on_three_nodes('commits'))} CPU us"],
        "a replica": [f"{round_up(replica_kb)} kB of memory, and {round_up(replica_ms)} ms at a start"],
        "busy cores": [round_up(cores) for cores in busy_cores],
        "cores to provide": [str(2 * math.ceil((2 * cores + 1) / 2)) for cores in busy_cores],
        "disk writes a second": [
            "800 of 256 KiB, and the journal's syncs",
            round_up(SMALL_RECORDS_PER_S * small_writes / 3),
            f"{round_up(SINGLE_RECORDS_PER_S * single_writes / 30)} of at least 4 KiB",
        ],
    }
    for label, cells in rows.items():
        first_cells = rf"(?m)^\| {re.escape(label)} \|" + r"[^|\n]*\|" * len(cells)
        page = replace_once(first_cells, f"| {' | '.join([label, *cells])} |", page)
    return page
