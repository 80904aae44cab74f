#!/usr/bin/env python3
"""Writes the figures that other pages derive from the tables of docs/reference/benchmarks.md. It measures nothing."""

import argparse
import pathlib
import sys

import headlines
import sizing

ROOT = pathlib.Path(__file__).resolve().parents[2]
PAGES = {ROOT / "README.md": headlines.update, ROOT / "docs/operating/sizing.md": sizing.update}


def derive():
    """Returns the up-to-date text of each page."""
    results = (ROOT / "docs/reference/benchmarks.md").read_text()
    return {page: update(page.read_text(), results) for page, update in PAGES.items()}


def write():
    for page, text in derive().items():
        page.write_text(text)


def main():
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("--check", action="store_true", help="change nothing, and fail if a page is out of date")
    if not parser.parse_args().check:
        write()
    elif outdated := [page.name for page, text in derive().items() if text != page.read_text()]:
        sys.exit(f"the figures in {' and '.join(outdated)} differ from benchmarks.md; run tests/bench/figures.py")


if __name__ == "__main__":
    main()
