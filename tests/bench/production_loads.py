"""The loads that production has: compressed batches of many producers, TLS, idle consumers, commits and Metadata."""

from dataclasses import dataclass, field
from typing import Any

LISTED_TOPICS, LISTED_PARTITIONS = 31, 100
RATE_UNITS = {"s/GB": "MB/s", "us/batch": "batches/s", "us/request": "requests/s", "us/transaction": "transactions/s"}
AT_FIXED_RATE = "ms/s"


@dataclass(frozen=True)
class Load:
    """`unit` is that of the CPU: for a gigabyte before compression, a batch, a request, a transaction or a second."""

    name: str
    command: str
    unit: str
    options: dict[str, Any] = field(default_factory=dict)
    has_tls: bool = False
    partitions: int = 48
    config: str = ""  # of the topic
    seconds: float = 3.0
    bystander: Load | None = None  # runs beside it, on a topic of its own

    @property
    def is_bulk(self) -> bool:
        return self.command == "crowd-produce" and self.unit != AT_FIXED_RATE


def medium_batches(name: str, codec: str) -> Load:
    return Load(name, "crowd-produce", "s/GB", {"clients": 50, "batches": 4, "size": 16_384, "codec": codec})


def steady(name: str, config: str = "") -> Load:
    """100 MB/s before compression, beside 500 records a second with acks=1."""
    bystander = Load(
        "", "crowd-produce", AT_FIXED_RATE, {"clients": 20, "size": 1, "acks": 1, "rate": 500}, partitions=1
    )
    options = {**medium_batches(name, "lz4").options, "rate": 1500}
    return Load(name, "crowd-produce", AT_FIXED_RATE, options, False, 16, config, 5.0, bystander)


SMALL = {"clients": 60, "batches": 8, "size": 1024, "codec": "lz4"}
FOLLOWED = {"clients": 16, "batches": 1, "size": 16_384, "codec": "lz4", "groups": 5}
IDLE = {"clients": 1, "size": 1, "rate": 100, "groups": 30, "members": 100, "wait": 500}
LOADS = (
    medium_batches("uncompressed", "none"),
    medium_batches("lz4", "lz4"),
    medium_batches("gzip", "gzip"),
    Load("small batches with TLS", "crowd-produce", "us/batch", SMALL, has_tls=True),
    Load("five groups with TLS", "crowd-produce", "us/batch", FOLLOWED, has_tls=True),
    Load("commits", "crowd-commit", "us/request", {"clients": 100}),
)
STEADY, ROLLING = steady("steady"), steady("steady with rolls", f"segment.bytes={4 << 20} retention.bytes=1")
LOADS_OF_ONE_NODE = (
    Load("aborts", "prepared-transactions", "us/transaction", {"producers": 32, "aborts": 5}, partitions=8),
    STEADY,
    ROLLING,
    Load("idle consumers", "crowd-produce", AT_FIXED_RATE, IDLE, partitions=1000, seconds=5.0),
)
METADATA = Load("Metadata", "crowd-metadata", "us/request", {"clients": 8, "listed": LISTED_TOPICS * LISTED_PARTITIONS})
