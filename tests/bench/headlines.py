"""Derives the README's figures from the tables of docs/reference/benchmarks.md."""

import re

import chart
from table import KAFKA, KAFKA_CPU, MOLDAU, MOLDAU_CPU, RATIO, read_rows

BEGIN, END = (f"<!-- {which} of the table written by ./dev bench -->\n" for which in ("begin", "end"))
# Table, the rows of the rate and of its CPU, and label. Keep the worst rate among them.
ROWS = (
    (
        "keyed",
        "300 partitions: 1,000 in flight",
        "300 partitions: CPU",
        "3 nodes on the two cores, Java's producer, 300 partitions",
    ),
    ("production", "small batches with TLS: rate", "small batches with TLS: CPU", "60 producers, 1 KiB batches, TLS"),
    ("production", "commits: rate", "commits: CPU", "100 clients commit offsets"),
    ("production", "lz4: rate", "lz4: CPU", "50 producers, 16 KiB batches, lz4"),
    ("production", "uncompressed: rate", "uncompressed: CPU", "the same, uncompressed"),
    ("pinned", "acks=all, 4 producers with one each", None, "4 producers wait for each record"),
)
SINGLE_RECORD = "acks=all, one in flight"
# The rows of one node that the README needs, by the names that ./dev bench takes.
PINNED_ROWS = ["start", SINGLE_RECORD, *(row for section, row, _, _ in ROWS if section == "pinned")]
PRODUCTION_LOADS = [row.partition(":")[0] for section, row, _, _ in ROWS if section == "production"]


def numbers_in(cell):
    return [float(number.replace(",", "")) for number in re.findall(r"\d[\d,.]*", cell)]


def replace_once(pattern, replacement, text):
    text, count = re.subn(pattern, lambda _: replacement, text)
    if count != 1:
        raise ValueError(f"the page has {count} matches of '{pattern}', and needs one for a generated figure")
    return text


def format_row(results, section, row, cpu_row, label):
    """Without `cpu_row`, the row has its CPU in columns of its own."""
    cells = read_rows(results, section)[row]
    own_cpu = None if cpu_row else float(cells[MOLDAU_CPU]) / float(cells[KAFKA_CPU])
    cpu = own_cpu or chart.read_ratio(results, section, cpu_row)
    lows, highs = zip(*(numbers_in(cells[column])[1:] or [0, 0] for column in (KAFKA, MOLDAU)), strict=True)
    overlap = "\N{DAGGER}" if 0 < max(lows) <= min(highs) else ""
    verdict = ", **worse**" if numbers_in(cells[RATIO])[0] < 1 else ""
    rate = f"{cells[RATIO]}{overlap}{verdict}"
    kafka, moldau = (cells[column].partition(" (")[0] for column in (KAFKA, MOLDAU))
    return f"| {label} | {kafka} | {moldau} | {rate} | {cpu:.2f}{chart.TIMES} |\n"


def update(readme, results):
    """Returns the README's text with the figures of `results`, which is the text of benchmarks.md."""

    def figure(section, row, column):
        return numbers_in(read_rows(results, section)[row][column])[0]

    table = "| load | Apache Kafka 4.4.0 | Moldau | rate | CPU |\n|---|---|---|---|---|\n"
    table += "".join(format_row(results, *row) for row in ROWS)
    readme = replace_once(f"(?s){BEGIN}.*{END}", BEGIN + table + END, readme)
    memory, start = ("pinned", "resident, idle"), ("pinned", "start to the first answer")
    phrases = {
        "idles in {:.0f} MB and starts in {:.0f} ms": (figure(*memory, MOLDAU), 1000 * figure(*start, MOLDAU)),
        "Kafka needs {:.0f} MB and {:.1f} s": (figure(*memory, KAFKA), figure(*start, KAFKA)),
        "{:.0f} times Kafka's syncs": (figure("keyed", "steady: syncs", RATIO),),
        "takes {:.2f} times as long": (figure("pinned", SINGLE_RECORD, RATIO),),
    }
    for phrase, values in phrases.items():
        readme = replace_once(re.sub("{.*?}", "[0-9.]+", phrase), phrase.format(*values), readme)
    return readme
