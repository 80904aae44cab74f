"""The fixtures `moldau` and `moldau_cluster`. Nothing starts until a test uses one; each xdist worker has its own."""

from __future__ import annotations

import collections
from collections.abc import Generator, Iterator
from typing import Any

import pytest

from moldau import Sandbox

LOG_LINES = 40


@pytest.fixture(scope="session")
def moldau() -> Iterator[Sandbox]:
    """A Kafka-compatible broker with a schema registry, shared by all tests."""
    with Sandbox() as sandbox:
        yield sandbox


@pytest.fixture(scope="session")
def moldau_cluster() -> Iterator[Sandbox]:
    """Three nodes, shared by all tests. Nodes that a test has killed, stopped or paused run again after it."""
    with Sandbox(nodes=3) as sandbox:
        yield sandbox


def _sandboxes_of(item: pytest.Item) -> list[Sandbox]:
    """Includes those of the user's own fixtures."""
    values = (getattr(item, "funcargs", None) or {}).values()
    return list({id(each): each for each in values if isinstance(each, Sandbox) and each.is_running}.values())


@pytest.hookimpl(hookwrapper=True)
def pytest_runtest_teardown(item: pytest.Item) -> Iterator[None]:
    # The last finalizer runs first, so the test's other fixtures can close their clients on a whole cluster.
    for sandbox in _sandboxes_of(item):
        item.addfinalizer(sandbox.recover)
    yield


@pytest.hookimpl(hookwrapper=True)
def pytest_runtest_makereport(item: pytest.Item) -> Generator[None, Any, None]:
    report = (yield).get_result()
    if not report.failed:
        return
    for sandbox in _sandboxes_of(item):
        for node in sandbox.nodes:
            try:
                with open(node.log_file, errors="replace") as log:
                    text = "".join(collections.deque(log, LOG_LINES))
            except OSError as error:
                text = str(error)
            report.sections.append((f"Captured log of Moldau's node {node.id} at {node.address}", text))
