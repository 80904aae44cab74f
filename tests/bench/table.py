"""What the rounds gave: printed row by row, and written as a table into docs/reference/benchmarks.md."""

import statistics
from dataclasses import dataclass

WIDTHS = (40, 19, 14, 9, 24, 10)
PAGE_CACHE = "-page-cache"  # after a contestant's name: its topic has moldau.durability=page-cache
WORK, KAFKA, MOLDAU, RATIO, MACHINE = "work", "Kafka", "Moldau", "ratio", "machine"
UNSYNCED, UNSYNCED_RATIO = "Moldau with page-cache", "ratio with page-cache"
SYNCED, SYNCED_RATIO = "Kafka with fsync", "ratio with fsync"
KAFKA_CPU, MOLDAU_CPU = "CPU s/GB, Kafka", "CPU s/GB, Moldau"
COLUMNS = (WORK, KAFKA, MOLDAU, RATIO, UNSYNCED, UNSYNCED_RATIO, SYNCED, SYNCED_RATIO, KAFKA_CPU, MOLDAU_CPU, MACHINE)


@dataclass
class Figure:
    """Of one contestant's rounds of a row.

    `spread` is the lowest and the highest value, None for one round; `cpu` in seconds per GB, or None.
    """

    median: float
    spread: tuple
    cpu: float

    @classmethod
    def of(cls, rounds):
        """`rounds`: a list of (value, CPU seconds per GB or None)."""
        values = [value for value, _ in rounds]
        cpus = [cpu for _, cpu in rounds if cpu is not None]
        median = statistics.median(values)
        spread = min(values), max(values)
        return cls(median, spread if len(values) > 1 else None, statistics.median(cpus) if cpus else None)

    def spread_text(self):
        return "" if self.spread is None else " to ".join(map(self.number, self.spread))

    def number(self, value):
        digits = 0 if self.median >= 100 else 2 if self.median >= 1 else 3
        return f"{value:,.{digits}f}"

    def told(self, unit):
        return f"{self.number(self.median)} {unit.split()[-1]}"

    def with_spread(self, unit):
        return self.told(unit) + (f" ({self.spread_text()})" if self.spread else "")

    def told_cpu(self):
        return "" if self.cpu is None else f"{self.cpu:.2f}"


class Table:
    def __init__(self):
        self.rows = []
        self._line("", "", "median", "ratio", "range", "CPU s/GB")

    def _line(self, *cells):
        print("  ".join(str(cell).ljust(width) if i < 2 else str(cell).rjust(width)
                        for i, (cell, width) in enumerate(zip(cells, WIDTHS, strict=True))).rstrip(), flush=True)

    def row(self, name, unit, results):
        """`results`: contestant's name to the rounds of Figure.of."""
        figures = {contestant: Figure.of(rounds) for contestant, rounds in results.items()}
        self.rows.append((name, unit, figures))
        for contestant, figure in figures.items():
            to_kafka = ratio(figure, figures.get("kafka"))
            self._line(name, contestant, figure.told(unit), to_kafka, figure.spread_text(), figure.told_cpu())
            name = ""

    def write(self, document, section):
        """Puts its rows between the section's two comments in the document. They replace those of the same name."""
        text = document.read_text()
        before, _, after = split_page(text, section)
        rows = read_rows(text, section) | {row[0]: format_cells(*row) for row in self.rows}
        document.write_text(before + markdown(rows.values()) + after)


def ratio(figure, reference):
    if not figure or not reference or not reference.median:
        return ""
    of = figure.median / reference.median
    return f"{of:.{3 if of < 0.1 else 2}f}\N{MULTIPLICATION SIGN}"


def format_cells(name, unit, figures):
    """Returns the cells of a row by their columns. A cell without a figure is empty or None."""
    kafka, synced, ours, unsynced, machine = map(
        figures.get, ("kafka", "kafka-fsync", "moldau", f"moldau{PAGE_CACHE}", "machine")
    )
    return {
        WORK: name,
        KAFKA: kafka and kafka.with_spread(unit),
        MOLDAU: ours and ours.with_spread(unit),
        RATIO: ratio(ours, kafka),
        UNSYNCED: unsynced and unsynced.with_spread(unit),
        UNSYNCED_RATIO: ratio(unsynced, kafka),
        SYNCED: synced and synced.told(unit),
        SYNCED_RATIO: ratio(ours, synced),
        KAFKA_CPU: kafka and kafka.told_cpu(),
        MOLDAU_CPU: ours and ours.told_cpu(),
        MACHINE: machine and machine.told(unit),
    }


def markdown(rows):
    """Returns the table, without the columns that are empty in all rows."""
    columns = [column for column in COLUMNS if any(row.get(column) for row in rows)]
    lines = [f"| {' | '.join(columns)} |", "|---" * len(columns) + "|"]
    lines += [f"| {' | '.join(row.get(column) or '' for column in columns)} |" for row in rows]
    return "\n".join(lines) + "\n"


def split_page(text, section):
    """Returns the text before the section's table, the table, and the text after it."""
    begin, end = (f"<!-- {which} of the {section} table, written by ./dev bench -->\n" for which in ("begin", "end"))
    before, _, rest = text.partition(begin)
    table, found, after = rest.partition(end)
    if not found:
        raise ValueError(f"the page has no place for the {section} table: {begin.strip()}")
    return before + begin, table, end + after


def read_rows(text, section):
    """Returns the rows of the section's table by their names. Each has its cells by their columns."""
    lines = [[cell.strip() for cell in line.split("|")[1:-1]] for line in split_page(text, section)[1].splitlines()]
    return {cells[0]: dict(zip(lines[0], cells, strict=True)) for cells in lines[2:]}
