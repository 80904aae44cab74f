"""What the application of a case does, and how its harm is counted. There is one scenario for each kind of mode."""

import collections
import contextlib
import itertools
import queue
import time

from faults import cases

SOURCE_TOPIC = "source"
SOURCE_RECORDS = 10
RETRY_PAUSE_S = 0.5


class Failed(Exception):
    """A call of the client has reported an error."""


class Stalled(Exception):
    """The client does not get on."""


def count_reordered(numbers):
    """Returns how many numbers first appear after a higher one."""
    firsts = list(dict.fromkeys(numbers))
    return sum(number < highest for number, highest in zip(firsts, itertools.accumulate(firsts, max), strict=True))


class Scenario:
    """Runs one case in one thread. `name` is its client id, group and transactional id. `harm` counts by kind."""

    def __init__(self, case, name, topic, driver, trap, stall_s):
        self.case, self.name, self.trap = case, name, trap
        self._topic, self._driver, self._stall_s = topic, driver, stall_s
        self.harm = collections.Counter()
        self._deadline = None

    def run(self):
        try:
            self.trap.enter("start")
            self._play()
            # A stalled session stays open, because not all clients can be closed during a call.
            self._driver.start_call(self.name, "close")
        except (Stalled, Failed):
            self.trap.note("stalled")
            self.harm["stalled"] = 1
        self.trap.deliver_late(time.monotonic())

    def _extend_deadline(self):
        self._deadline = time.monotonic() + self._stall_s

    def _call(self, *words, extends_deadline=True):
        """Returns the words of the result. Raises Failed or Stalled."""
        if extends_deadline:
            self._extend_deadline()
        self.trap.note(f"call {words}")
        started_at = time.monotonic()
        responses = self._driver.start_call(self.name, *words)
        response = None
        while response is None:
            with contextlib.suppress(queue.Empty):
                response = responses.get(timeout=1)
            self._driver.check()
            if self.trap.is_holding:
                self._extend_deadline()
            if time.monotonic() > self._deadline:
                raise Stalled
        self.trap.note(response)
        self.trap.deliver_late(started_at)
        status, *results = response.split()
        if status != "ok":
            self.harm["failed"] += 1
            time.sleep(RETRY_PAUSE_S)
            raise Failed
        return results

    def _retry(self, action):
        """Repeats an action until it succeeds. A client that fails for as long as a stall lasts has stalled."""
        deadline = time.monotonic() + self._stall_s
        while True:
            try:
                return action()
            except Failed:
                if self.trap.is_holding:
                    deadline = time.monotonic() + self._stall_s
                if time.monotonic() > deadline:
                    raise


class Producing(Scenario):
    """Sends a first round of records, a later one and two more. It never sends a record twice itself."""

    def __init__(self, *arguments):
        super().__init__(*arguments)
        self._numbers = itertools.count()
        self._acknowledged = set()

    def _play(self):
        self._retry(self._open)
        for phase in ("first", "later", "next"):
            self.trap.enter(phase)
            with contextlib.suppress(Failed):
                self._acknowledged.update(self._send_round())
        self._acknowledged.update(self._retry(self._send_round))

    def _open(self):
        self._call("producer", self.case.step.mode, self._topic, "keys" if self.case.step.has_keys else "no-keys")

    def _send_round(self):
        """Returns the numbers that it has sent.

        Six keys reach both partitions with each client's hash. Without keys, a batch of one record lets a client choose
        another partition for its retry.
        """
        size = 6 if self.case.step.has_keys else 1
        batches = [list(itertools.islice(self._numbers, size)) for _ in range(self.case.step.batches)]
        self._call("send", *(",".join(map(str, batch)) for batch in batches))
        return {number for batch in batches for number in batch}

    def judge(self, stored, _committed_offset):
        """Returns the numbers that readers get."""
        partitions = stored.visible[self.name].values()
        counts = collections.Counter(number for numbers in partitions for number in numbers)
        self.trap.note(f"stored {list(partitions)}")
        self.harm["lost"] += len(self._acknowledged - set(counts))
        self.harm["repeated"] += counts.total() - len(counts)
        self.harm["reordered"] += sum(map(count_reordered, partitions))
        return set(counts)


class Transacting(Producing):
    """Commits a transaction with an offset, aborts one and commits two more.

    After an error it aborts. If that or the next transaction fails too, it takes a new producer.
    """

    def __init__(self, *arguments):
        super().__init__(*arguments)
        self._in_doubt = []  # the numbers of each transaction whose commit has failed
        self._is_offset_committed = False
        self._has_just_failed = False

    def _play(self):
        self._retry(self._open)
        with contextlib.suppress(Failed):
            self._transact("first", "commit")
            self._is_offset_committed = True
        for phase, end in (("abort", "abort"), ("later", "commit")):
            with contextlib.suppress(Failed):
                self._transact(phase, end)
        self._retry(lambda: self._transact("last", "commit"))

    def _transact(self, phase, end):
        self.trap.enter(phase)
        try:
            self._call("begin")
            numbers = self._send_round()
            if phase == "first":
                self._call("send-offset", SOURCE_TOPIC)
            if end == "commit":
                self._in_doubt.append(numbers)
            self._call(end)
            if end == "commit":
                self._acknowledged |= self._in_doubt.pop()
        except Failed:
            self._recover()
            raise
        self._has_just_failed = False

    def _recover(self):
        if not self._has_just_failed:
            self._has_just_failed = True
            with contextlib.suppress(Failed):
                self._call("abort")
                return
        with contextlib.suppress(Failed):
            self._call("close")
        self._retry(self._open)

    def judge(self, stored, committed_offset):
        visible = super().judge(stored, committed_offset)
        self.harm["lost"] += sum(len(numbers - visible) for numbers in self._in_doubt if numbers & visible)
        self.harm["lost"] += self._is_offset_committed and committed_offset() != 1
        self.harm["leaked"] += len(visible - self._acknowledged.union(*self._in_doubt))
        if self.name in stored.undecided:
            self.harm["stalled"] = 1  # Readers of committed records wait.


class Consuming(Scenario):
    """The only member of a group reads the source topic and commits its middle, then its end."""

    def __init__(self, *arguments):
        super().__init__(*arguments)
        self._received = []
        self._is_committed = False

    def _play(self):
        self._retry(lambda: self._call("consumer", self.case.step.mode, SOURCE_TOPIC))
        self._extend_deadline()
        while SOURCE_RECORDS - 1 not in self._received or self._awaits_fault():
            self._poll()
        with contextlib.suppress(Failed):
            self._commit(SOURCE_RECORDS // 2)
        self._retry(lambda: self._commit(SOURCE_RECORDS))
        self._is_committed = True

    def _awaits_fault(self):
        """A member may get its records before the heartbeat that the fault hits."""
        return self.case.step.api != cases.OFFSET_COMMIT and (self.trap.is_due or self.trap.is_holding)

    def _poll(self):
        with contextlib.suppress(Failed):
            self._received += [int(word.split("/")[1]) for word in self._call("poll", extends_deadline=False)]

    def _commit(self, offset):
        try:
            self._call("commit-offset", offset)
        except Failed:
            self._poll()  # Some clients rejoin only there.
            raise

    def judge(self, _stored, committed_offset):
        numbers = set(self._received)
        self.harm["lost"] += max(numbers, default=-1) + 1 - len(numbers)
        self.harm["repeated"] += len(self._received) - len(numbers)
        self.harm["reordered"] += count_reordered(self._received)
        if self._is_committed:
            offset = committed_offset()
            self.trap.note(f"committed offset {offset}")
            self.harm["lost"] += offset < SOURCE_RECORDS // 2
            self.harm["reordered"] += offset == SOURCE_RECORDS // 2


BY_MODE = {
    "plain": Producing,
    "idempotent": Producing,
    "transactional": Transacting,
    "classic": Consuming,
    "consumer": Consuming,
}
