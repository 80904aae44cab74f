"""Karapace's schema registry as a process. It is not on PyPI, so KARAPACE_PYTHON names a Python that has it."""

import os

import processes
from schema_registry import Registry

PYTHON = os.environ.get("KARAPACE_PYTHON")
MISSING = "KARAPACE_PYTHON does not name an interpreter with Karapace"


def start(broker, prefix=()):
    """Returns the process and a client, once Karapace takes writes."""
    registry = Registry(*processes.free_ports(1))
    settings = {
        "HOST": registry.host,
        "PORT": registry.port,
        "ADVERTISED_HOSTNAME": registry.host,
        "BOOTSTRAP_URI": broker.address,
        "KARAPACE_REGISTRY": "true",
        "LOG_LEVEL": "WARNING",
        "WAITING_TIME_BEFORE_ACTING_AS_MASTER_MS": 100,
    }
    environment = {**os.environ, **{f"KARAPACE_{key}": str(value) for key, value in settings.items()}}
    server = processes.Server(
        "karapace", [*prefix, PYTHON, "-m", "karapace"], broker.directory / "karapace.log", environment
    )
    server.wait_until_it_answers(registry.port)
    processes.wait_until(
        lambda: registry.get("/master_available")["master_available"], "Karapace's election", server=server
    )
    return server, registry
