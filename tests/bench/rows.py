"""The command line of a benchmark whose rows are generators of (contestant, figures by name)."""

import argparse
import contextlib
import statistics


def describe(values):
    return f"{statistics.median(values):,.2f} ({min(values):,.2f} to {max(values):,.2f})"


def run_rows(description, *generators):
    """Each generator takes an ExitStack and the number of rounds."""
    rows = {row.__name__: row for row in generators}
    parser = argparse.ArgumentParser(description=description, formatter_class=argparse.RawDescriptionHelpFormatter)
    parser.add_argument("--rounds", type=int, default=3)
    parser.add_argument("rows", nargs="*", help=f"of {', '.join(rows)}; by default all")
    chosen = parser.parse_args()
    for row in chosen.rows or rows:
        results = {}
        with contextlib.ExitStack() as stack:
            for name, figures in rows[row](stack, chosen.rounds):
                for work, value in figures.items():
                    results.setdefault(work, {}).setdefault(name, []).append(value)
        for work, by_name in results.items():
            cells = [f"{name} {describe(values)}" for name, values in by_name.items()]
            print(f"{work}: {'; '.join(cells)}", flush=True)
