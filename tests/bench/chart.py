#!/usr/bin/env python3
"""Draws the chart at the top of docs/reference/benchmarks.md from the ratios in its tables."""

import math
import pathlib
from xml.sax.saxutils import escape

from table import RATIO, read_rows

# Table, row, label, and whether a higher figure is better.
BARS = (
    ("keyed", "300 partitions: 1,000 in flight", "3 nodes: Java's default producer, 300 partitions", True),
    ("production", "3 nodes: lz4: rate", "3 nodes with TLS: lz4 batches of 16 KiB", True),
    ("production", "3 nodes: five groups with TLS: rate", "3 nodes with TLS: five groups at the tail", True),
    ("cluster", "3 nodes: others lead after a broker fell silent", "3 nodes: failover from a silent broker", False),
    ("cluster", "3 nodes: others lead after kill -9", "3 nodes: failover after kill -9", False),
    ("keyed", "steady: syncs", "3 nodes: syncs at 2,000 records/s", False),
    ("production", "uncompressed: rate", "uncompressed batches of 16 KiB", True),
    ("production", "lz4: rate", "lz4 batches of 16 KiB", True),
    ("production", "gzip: rate", "gzip batches of 16 KiB", True),
    ("production", "small batches with TLS: rate", "batches of 1 KiB with TLS", True),
    ("production", "five groups with TLS: rate", "five groups at the tail with TLS", True),
    ("production", "commits: rate", "commits of offsets", True),
    ("production", "aborts: rate", "transactions, a fifth of them aborted", True),
    ("production", "idle consumers: CPU", "processor time for 3,000 idle consumers", False),
    ("production", "steady: p99", "acks=all, p99 at 100 MB/s", False),
    ("production", "Metadata: rate", "Metadata of 3,100 partitions", True),
    ("pinned", "prepared fetch, hot", "fetch from memory", True),
    ("pinned", "acks=all, 4 producers with one each", "acks=all, single records of 4 producers", True),
    ("pinned", "acks=all, one in flight", "acks=all, latency of a single record", False),
    ("pinned", "resident, idle", "idle memory", False),
)
WIDTH, AXIS_X, TOP, ROW_HEIGHT, PIXELS_PER_DOUBLING = 860, 580, 56, 24, 40
TIMES = "\N{MULTIPLICATION SIGN}"
BETTER, WORSE = "#1b7f5c", "#c2571a"


def read_ratio(text, section, row):
    """Returns Moldau's figure divided by Kafka's, or None if the table lacks the row."""
    cells = read_rows(text, section).get(row)
    return cells and float(cells[RATIO].removesuffix(TIMES))


def draw_bar(index, label, advantage):
    y = TOP + index * ROW_HEIGHT
    length = abs(math.log2(advantage)) * PIXELS_PER_DOUBLING
    is_better = advantage >= 1
    factor = advantage if is_better else 1 / advantage
    value = f"{factor:.{1 if factor < 10 else 0}f} {TIMES}" + ("" if is_better else " worse")
    return (
        f'<text x="12" y="{y + 13}">{escape(label)}</text>\n'
        f'<rect x="{AXIS_X if is_better else AXIS_X - length:.0f}" y="{y}" width="{length:.0f}" height="17" '
        f'fill="{BETTER if is_better else WORSE}"/>\n'
        f'<text x="{AXIS_X + 6 + (length if is_better else 0):.0f}" y="{y + 13}">{value}</text>\n'
    )


def write(document):
    text = document.read_text()
    ratios = [(label, read_ratio(text, section, row), is_higher) for section, row, label, is_higher in BARS]
    bars = [(label, ratio if is_higher else 1 / ratio) for label, ratio, is_higher in ratios if ratio]
    height = TOP + len(bars) * ROW_HEIGHT + 8
    document.with_name("benchmarks.svg").write_text(
        f'<svg xmlns="http://www.w3.org/2000/svg" width="{WIDTH}" height="{height}" font-family="sans-serif" '
        f'font-size="13">\n<rect width="100%" height="100%" fill="white"/>\n'
        '<text x="12" y="24" font-size="15" font-weight="bold">'
        "Moldau with fsync, compared with Apache Kafka without (logarithmic scale)</text>\n"
        f'<text x="{AXIS_X - 8}" y="46" text-anchor="end" fill="{WORSE}">Kafka is better</text>\n'
        f'<text x="{AXIS_X + 8}" y="46" fill="{BETTER}">Moldau is better</text>\n'
        + "".join(draw_bar(index, *bar) for index, bar in enumerate(bars))
        + f'<line x1="{AXIS_X}" y1="34" x2="{AXIS_X}" y2="{height - 8}" stroke="black"/>\n</svg>\n'
    )


if __name__ == "__main__":
    write(pathlib.Path(__file__).resolve().parents[2] / "docs/reference/benchmarks.md")
