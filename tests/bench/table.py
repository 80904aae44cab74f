"""What the rounds gave: printed row by row, and written as a table into docs/reference/benchmarks.md."""

import statistics
from dataclasses import dataclass

WIDTHS = (40, 12, 14, 9, 24, 10)


@dataclass
class Figure:
    """Of one contestant's rounds of a row. `spread` is the lowest and the highest value, None for one round; `cpu` in seconds per GB, or None."""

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

    def told_cpu(self):
        return "" if self.cpu is None else f"{self.cpu:.2f}"


class Table:
    def __init__(self):
        self.rows = []
        self._line("", "", "median", "ratio", "range", "CPU s/GB")

    def _line(self, *cells):
        print("  ".join(str(cell).ljust(width) if i < 2 else str(cell).rjust(width)
                        for i, (cell, width) in enumerate(zip(cells, WIDTHS))).rstrip(), flush=True)

    def row(self, name, unit, results):
        """`results`: contestant's name to the rounds of Figure.of."""
        figures = {contestant: Figure.of(rounds) for contestant, rounds in results.items()}
        self.rows.append((name, unit, figures))
        for contestant, figure in figures.items():
            self._line(name, contestant, figure.told(unit), ratio(figure, figures.get("kafka")), figure.spread_text(), figure.told_cpu())
            name = ""

    def write(self, document, section):
        """Puts its rows between the section's two comments in the document. They replace those of the same name."""
        begin, end = (f"<!-- {which} of the {section} table, written by ./dev bench -->\n" for which in ("begin", "end"))
        text = document.read_text()
        before, _, rest = text.partition(begin)
        old, found, after = rest.partition(end)
        if not found:
            raise ValueError(f"{document} has no place for the {section} table: {begin.strip()}")
        lines = {line.split("|")[1]: line for line in (old + markdown(self.rows)).splitlines(keepends=True)}
        document.write_text(before + begin + "".join(lines.values()) + end + after)


def ratio(figure, reference):
    if not figure or not reference or not reference.median:
        return ""
    of = figure.median / reference.median
    return f"{of:.{3 if of < 0.1 else 2}f}×"


def markdown(rows):
    lines = ["| work | Kafka | with fsync | Moldau | to Kafka | to Kafka with fsync | "
             "range, Kafka | range, Moldau | CPU s/GB, Kafka | CPU s/GB, Moldau | machine |",
             "|---|---|---|---|---|---|---|---|---|---|---|"]
    for name, unit, figures in rows:
        kafka, synced, ours = (figures.get(contestant) for contestant in ("kafka", "kafka-fsync", "moldau"))
        cells = [name, *(figure.told(unit) if figure else "" for figure in (kafka, synced, ours)), ratio(ours, kafka), ratio(ours, synced),
                 *(figure.spread_text() if figure else "" for figure in (kafka, ours)),
                 *(figure.told_cpu() if figure else "" for figure in (kafka, ours)),
                 figures["machine"].told(unit) if "machine" in figures else ""]
        lines.append(f"| {' | '.join(cells)} |")
    return "\n".join(lines) + "\n"
