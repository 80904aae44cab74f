"""Derives the README's figures from the tables of docs/BENCHMARKS.md."""

import re

import chart

BEGIN, END = (f"<!-- {which} of the table written by ./dev bench -->\n" for which in ("begin", "end"))
KAFKA, MOLDAU, RATIO, KAFKA_RANGE, MOLDAU_RANGE = 1, 3, 4, 6, 7
# Table, row and label. All are rates, so that higher is always better. Keep one that Moldau loses.
ROWS = (
    ("keyed", "300 partitions: 1,000 in flight", "3 nodes: Java's producer, 1,000 records in flight"),
    ("cluster", "3 nodes: produce 1 KiB, acks=all", "3 nodes: produce 1 KiB, acks=all"),
    ("pinned", "produce 1 KiB, acks=1", "produce 1 KiB, acks=1"),
    ("pinned", "Java's consumer, 1 KiB, hot", "Java's consumer"),
    ("pinned", "acks=all, 4 producers with one each", "single records of 4 producers, acks=all"),
)
SINGLE_RECORD = "acks=all, one in flight"
# The rows of one node that the README needs, by the names that ./dev bench takes.
PINNED_ROWS = ["start", SINGLE_RECORD, *(row for section, row, _ in ROWS if section == "pinned")]


def numbers_in(cell):
    return [float(number.replace(",", "")) for number in re.findall(r"\d[\d,.]*", cell)]


def replace_once(pattern, replacement, text):
    text, count = re.subn(pattern, lambda _: replacement, text)
    if count != 1:
        raise ValueError(f"the page has {count} matches of '{pattern}', and needs one for a generated figure")
    return text


def format_row(label, cells):
    lows, highs = zip(*(numbers_in(cells[column]) or [0, 0] for column in (KAFKA_RANGE, MOLDAU_RANGE)), strict=True)
    overlap = "\N{DAGGER}" if 0 < max(lows) <= min(highs) else ""
    verdict = ", **worse**" if numbers_in(cells[RATIO])[0] < 1 else ""
    return f"| {label} | {cells[KAFKA]} | {cells[MOLDAU]} | {cells[RATIO]}{overlap}{verdict} |\n"


def update(readme, results):
    """Returns the README's text with the figures of `results`, which is the text of BENCHMARKS.md."""

    def figure(section, row, column):
        return numbers_in(chart.read_cells(results, section, row)[column])[0]

    table = "| work | Apache Kafka 4.4.0 | Moldau | ratio |\n|---|---|---|---|\n"
    table += "".join(format_row(label, chart.read_cells(results, section, row)) for section, row, label in ROWS)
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
