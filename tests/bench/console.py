#!/usr/bin/env python3
"""Measures the web console on one broker: long lists in Chromium, searches, and the memory that they take.

Fails if a list takes more than 1 s, or a search reads less than 100 MB/s.
A page is timed from the start of the navigation. Chromium shares the cores with the broker.
"""

import argparse
import contextlib
import json
import pathlib
import random
import statistics
import sys
import time

sys.path.insert(0, str(pathlib.Path(__file__).resolve().parents[1] / "lib"))

import browser
import console_api
import moldau_broker
import processes
import wire

ROUNDS = 5
PARTITIONS, GROUPS = 10_000, 1_000
MAX_LIST_S, MIN_SEARCH_MB_S = 1.0, 100
SEARCHES = {
    "text, newest first": {"filter": "Needle"},
    "text, oldest first": {"filter": "Needle", "order": "oldest"},
    "regex": {"filter": r"ne+dle-\d+", "filter_kind": "regex"},
    "fields": {"filter": "value.note = needle-1", "filter_kind": "fields"},
}
# Runs before the page's scripts, and notes when the text is in the page.
WATCH = """new MutationObserver(() => {
    if (%s.test(document.querySelector('main')?.innerText ?? '')) window.shownAt ??= performance.now();
}).observe(document, { childList: true, subtree: true });"""


def start_broker():
    settings = {"moldau.console.listener": console_api.ANY_PORT, "moldau.registry.listener": console_api.ANY_PORT}
    return moldau_broker.MoldauBroker(overrides={**settings, "moldau.durability": "page-cache"})


def page_load_s(page, view, pattern):
    """Returns the time from the start of the navigation until the page has a text."""
    script = page.driver.execute_cdp_cmd("Page.addScriptToEvaluateOnNewDocument", {"source": WATCH % pattern})
    page.open(view)
    shown_at_ms = page.wait(lambda: page.run("return window.shownAt"), pattern)
    page.driver.execute_cdp_cmd("Page.removeScriptToEvaluateOnNewDocument", script)
    return shown_at_ms / 1000


def measure_lists(topic_count):
    """Returns the slowest list's time. Each group has offsets in ten partitions, or in all of its topic."""
    width = PARTITIONS // topic_count
    names = [f"topic-{number:05}" for number in range(topic_count)]
    with start_broker() as broker, wire.Connection(broker.port) as connection:
        for first in range(0, topic_count, 500):
            moldau_broker.run("topic", "create", *names[first : first + 500], "-p", str(width), "-b", broker.address)
        moldau_broker.run(
            "group",
            "reset-offsets",
            "group-0000",
            "--topic",
            names[0],
            "--to-latest",
            "--execute",
            "-b",
            broker.address,
        )
        for number in range(GROUPS):
            commit = (f"group-{number:04}", names[number % topic_count], [0] * min(width, 10))
            processes.wait_until(lambda commit=commit: connection.commit(*commit) == 0, "a commit")
        views = {
            "topics": r"/topic-00000\s+Healthy(\s+[\d,]+){4} \S+\s+[\d,]+\s+0/",  # with its groups and their lag
            "groups": r"/Page 1 of 20\b/",
            f"topics/{names[0]}/partitions": r"/Broker 1/",
            "cluster": r"/Metadata quorum/",
        }
        slowest = 0.0
        with contextlib.closing(browser.Browser(console_api.url_of(broker.server))) as page:
            for view, pattern in views.items():
                cpu_before = broker.server.cpu_seconds()
                seconds = statistics.median(page_load_s(page, view, pattern) for _ in range(ROUNDS))
                cpu_ms = (broker.server.cpu_seconds() - cpu_before) / ROUNDS * 1000
                print(
                    f"{topic_count:>6} topics of {width:>6} partitions, {view:<30}",
                    f"{seconds * 1000:5.0f} ms, node's CPU {cpu_ms:4.0f} ms",
                )
                slowest = max(slowest, seconds)
        return slowest


def order_lines(count):
    """Returns JSON records of about 200 bytes, with keys."""
    words = ["".join(random.choices("abcdefghijklmnopqrstuvwxyz", k=7)) for _ in range(2000)]
    orders = (
        {
            "id": number,
            "total": random.randrange(10_000) / 100,
            "tags": random.sample(words, 4),
            "note": " ".join(random.sample(words, 13)),
        }
        for number in range(count)
    )
    return "".join(f"order-{order['id']}|{json.dumps(order, separators=(',', ':'))}\n" for order in orders)


def peak_growth_mb(server, action):
    """Returns the result of `action`, and by how much the resident memory has grown at most meanwhile."""
    process = pathlib.Path(f"/proc/{server.process.pid}")
    (process / "clear_refs").write_text("5")
    before = server.resident_bytes()
    result = action()
    peak_kib = next(line for line in (process / "status").read_text().splitlines() if line.startswith("VmHWM")).split()[
        1
    ]
    return result, (int(peak_kib) * 1024 - before) / 1e6


def measure_searches(megabytes):
    """Returns the slowest search's rate. Each one reads the whole topic and finds one record."""
    with start_broker() as broker:
        api = console_api.Console(console_api.url_of(broker.server))
        api.post("topic/create", name="orders", partitions=6)
        lines = order_lines(100_000)

        def produce(text):
            moldau_broker.run("produce", "orders", "-k", "|", "-b", broker.address, stdin=text)

        produce('order-x|{"note":"needle-1"}\n')
        for _ in range(megabytes * 1_000_000 // len(lines) + 1):
            produce(lines)
        size_mb = api.get("topic", name="orders", with_bytes="true")["bytes"] / 1e6
        rates = []
        for name, query in SEARCHES.items():
            began, cpu_before = time.monotonic(), broker.server.cpu_seconds()
            found, growth = peak_growth_mb(broker.server, lambda query=query: api.search(topic="orders", **query))
            assert len(found) == 1, found
            rates.append(size_mb / (time.monotonic() - began))
            per_cpu = size_mb / (broker.server.cpu_seconds() - cpu_before)
            print(
                f"search of {size_mb:.0f} MB by {name:<20} {rates[-1]:5.0f} MB/s,",
                f"{per_cpu:5.0f} MB per CPU second, memory +{growth:.0f} MB",
            )

        with contextlib.closing(api.lines("tail", topic="orders")) as tail:
            next(line for line in tail if line["progress"]["is_live"])
            _, growth = peak_growth_mb(broker.server, lambda: [produce(lines) for _ in range(10)])
            print(
                f"a tail that nobody reads, while {10 * len(lines) / 1e6:.0f} MB are produced: memory +{growth:.0f} MB"
            )
        return min(rates)


def main():
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("--only", choices=("lists", "searches"))
    parser.add_argument("--megabytes", type=int, default=1000, help="of the topic that is searched")
    arguments = parser.parse_args()
    misses = []
    if arguments.only != "searches":
        browser.install()
        if max(measure_lists(count) for count in (2, 1000, 10_000)) > MAX_LIST_S:
            misses.append(f"a list takes more than {MAX_LIST_S} s")
    if arguments.only != "lists" and measure_searches(arguments.megabytes) < MIN_SEARCH_MB_S:
        misses.append(f"a search reads less than {MIN_SEARCH_MB_S} MB/s")
    sys.exit("; ".join(misses) or None)


if __name__ == "__main__":
    main()
