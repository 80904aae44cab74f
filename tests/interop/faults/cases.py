"""The table of cases: each client, at each step of each mode that it has, under each fault."""

from dataclasses import dataclass

PRODUCE, OFFSET_COMMIT, JOIN_GROUP, SYNC_GROUP, INIT_PRODUCER_ID = 0, 8, 11, 14, 22
ADD_PARTITIONS_TO_TXN, ADD_OFFSETS_TO_TXN, END_TXN, TXN_OFFSET_COMMIT, CONSUMER_GROUP_HEARTBEAT = 24, 25, 26, 28, 68

CONNECTION_FAULTS = ("hold-request", "hold-response", "lose-request", "lose-response")
NODE_FAULTS = ("move", "pause", "kill")  # With the kill last, a run seldom needs a restart.
GROUP_MODES = ("classic", "consumer")


@dataclass(frozen=True)
class Step:
    """The fault hits request `number` of the API that the victim node gets from the scenario's `phase` on."""

    mode: str
    name: str
    api: int
    phase: str = "start"
    number: int = 1
    has_keys: bool = True
    batches: int = 1  # how many the producer sends without waiting


def _batch_steps(mode):
    return [
        Step(mode, f"{phase}-batch{suffix}", PRODUCE, phase, has_keys=not suffix)
        for phase in ("first", "later")
        for suffix in ("", "-no-keys")
    ]


STEPS = (
    *_batch_steps("plain"),
    *_batch_steps("idempotent"),
    Step("idempotent", "first-batches", PRODUCE, "first", batches=3),
    Step("idempotent", "later-batches", PRODUCE, "later", batches=3),
    *_batch_steps("transactional"),
    Step("transactional", "first-batches", PRODUCE, "first", batches=3),
    Step("transactional", "init", INIT_PRODUCER_ID),
    Step("transactional", "add-partitions", ADD_PARTITIONS_TO_TXN),
    Step("transactional", "add-offsets", ADD_OFFSETS_TO_TXN),
    Step("transactional", "commit-offsets", TXN_OFFSET_COMMIT),
    Step("transactional", "commit", END_TXN),
    Step("transactional", "abort", END_TXN, "abort"),
    Step("classic", "first-join", JOIN_GROUP),  # Its response only assigns the member id.
    Step("classic", "join", JOIN_GROUP, number=2),
    Step("classic", "sync", SYNC_GROUP),
    Step("classic", "commit", OFFSET_COMMIT),
    Step("consumer", "join", CONSUMER_GROUP_HEARTBEAT),
    Step("consumer", "sync", CONSUMER_GROUP_HEARTBEAT, number=2),
    Step("consumer", "commit", OFFSET_COMMIT),
)

# The modes and steps that each client lacks. With version 2 of transactions, the broker adds partitions and offsets.
_ADDITIONS = {"add-partitions", "add-offsets"}
CLIENTS = {
    "java": _ADDITIONS,
    "librdkafka": set(),
    "franz-go": _ADDITIONS,
    "sarama": {"consumer"},
    "sarama-1.47": {"consumer"},
    "kafkajs": {"consumer"},
    "kafka-python": {"consumer"},
    "aiokafka": {"consumer"},
}


@dataclass(frozen=True)
class Case:
    client: str
    step: Step
    fault: str

    @property
    def name(self):
        return f"{self.client}:{self.step.mode}:{self.step.name}:{self.fault}"


CASES = [
    Case(client, step, fault)
    for fault in (*CONNECTION_FAULTS, *NODE_FAULTS)
    for step in STEPS
    for client, missing in CLIENTS.items()
    if not {step.mode, step.name} & missing
]
