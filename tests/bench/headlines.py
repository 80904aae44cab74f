"""Writes the README's table of speed from the rows of the chart."""

import re

import chart

BEGIN, END = (f"<!-- {which} of the table written by ./dev bench -->\n" for which in ("begin", "end"))


def write(document, readme):
    text = document.read_text()
    lines = ["| work | Apache Kafka 4.4.0 | Moldau | ratio |\n", "|---|---|---|---|\n"]
    for section, row, label, is_higher_better in chart.BARS:
        if cells := chart.read_cells(text, section, row):
            ratio = chart.read_ratio(text, section, row)
            verdict = ", **worse**" if (ratio < 1 if is_higher_better else ratio > 1) else ""
            lines.append(f"| {label} | {cells[1]} | {cells[3]} | {cells[4]}{verdict} |\n")
    readme.write_text(re.sub(f"{BEGIN}.*{END}", BEGIN + "".join(lines) + END, readme.read_text(), flags=re.DOTALL))
