"""The fixtures `moldau` and `moldau_cluster`. Nothing starts until a test uses one; each xdist worker has its own."""

import collections
import functools
from collections.abc import Generator, Iterator
from typing import Any

import pytest

from moldau._sandbox import RUNNING, Sandbox

LOG_LINES = 40

_uses_before_test: dict[Sandbox, int] = {}


@pytest.fixture(scope="session")
def moldau() -> Iterator[Sandbox]:
    """A Kafka-compatible broker with a schema registry, shared by all tests."""
    with Sandbox() as sandbox:
        yield sandbox


@pytest.fixture(scope="session")
def moldau_cluster() -> Iterator[Sandbox]:
    """Three nodes, shared by all tests. Nodes that a test or a fixture has taken down run again after it."""
    with Sandbox(nodes=3) as sandbox:
        yield sandbox


def _sandboxes_of(item: pytest.Item) -> list[Sandbox]:
    """Includes those of the user's own fixtures, and those that the test has reached in another way."""
    arguments = (getattr(item, "funcargs", None) or {}).values()
    return [
        sandbox
        for sandbox in RUNNING
        if sandbox._uses != _uses_before_test.get(sandbox) or any(sandbox is each for each in arguments)
    ]


def _start_nodes(sandbox: Sandbox, nodes: set[int]) -> None:
    if sandbox.is_running:
        sandbox._control("start", *nodes)


def _undo_node_commands(owner: pytest.Item | pytest.FixtureRequest) -> Iterator[None]:
    """Nodes that go down during the `yield` run again when its owner, a test or a fixture, ends."""
    before = {sandbox: sandbox._nodes_down() for sandbox in RUNNING}
    yield
    for sandbox in RUNNING:
        # The last finalizer runs first, so other fixtures can close their clients on a whole cluster.
        if nodes := sandbox._nodes_down() - before.get(sandbox, set()):
            owner.addfinalizer(functools.partial(_start_nodes, sandbox, nodes))


@pytest.hookimpl(tryfirst=True)
def pytest_runtest_setup() -> None:
    _uses_before_test.clear()
    _uses_before_test.update({sandbox: sandbox._uses for sandbox in RUNNING})


@pytest.hookimpl(hookwrapper=True)
def pytest_fixture_setup(request: pytest.FixtureRequest) -> Iterator[None]:
    yield from _undo_node_commands(request)


@pytest.hookimpl(hookwrapper=True)
def pytest_runtest_call(item: pytest.Item) -> Iterator[None]:
    yield from _undo_node_commands(item)


@pytest.hookimpl(hookwrapper=True)
def pytest_runtest_makereport(item: pytest.Item) -> Generator[None, Any]:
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
