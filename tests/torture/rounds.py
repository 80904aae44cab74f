"""The part `faults`: rounds of an audit, a move, a trim, a fault and the recovery from it."""

import contextlib
import random
import time

import cluster_state
import moldau_broker
import processes
import replicas
from faults import FAULTS
from machines import Machines
from probes import Probes
from resources import Resources
from workload import Workload

STALL_S = 60  # several times the sessions and timeouts of nodes and clients
FRESH_CLIENT_S = 25  # its start, and the session of the member that it replaces
POLL_S = 0.5
# In this last share of the run no node is ended, so that leaks can show.
STEADY_SHARE = 0.35
KEPT_RECORDS = 20


class Rounds:
    def __init__(self, options, commands, directory, journal):
        self._options, self._journal = options, journal
        self._machines = Machines(directory, journal)
        self._cluster = self._machines.cluster
        self._workload = Workload(self._cluster, commands, journal)
        self._resources = Resources(self._machines.nodes, journal)

    def run(self):
        with contextlib.ExitStack() as stack:
            stack.callback(self._machines.close)
            stack.callback(self._workload.close)
            self._machines.start()
            self._workload.start()
            stack.callback(Probes(self._machines.nodes, self._workload.ledgers, self._journal).close)
            self._require_progress()
            for number, name in enumerate(self._draw_faults(), 1):
                self._run_round(number, name)
                if self._journal.findings and not self._options.keep_going:
                    return
            self._finish()

    def _draw_faults(self):
        """Yields names until the time is over. Each fault comes once before any comes again."""
        draw = random.Random(self._options.seed)
        begin, seconds = time.monotonic(), self._options.minutes * 60
        names = self._options.only or sorted(FAULTS)
        while True:
            for name in draw.sample(names, len(names)):
                share = (time.monotonic() - begin) / seconds
                if share >= 1:
                    return
                if self._options.only or share < 1 - STEADY_SHARE or not FAULTS[name].ends_nodes:
                    yield name

    def _run_round(self, number, name):
        draw = random.Random(f"{self._options.seed} {number}")
        fault = FAULTS[name]
        audited = self._workload.audit()
        if self._journal.findings and not self._options.keep_going:
            return
        self._journal.begin_round(name)
        move, has_all_replicas = self._begin_move(draw)
        self._trim(audited)
        steps = fault.cause(self._machines, self._workload, draw.choice(self._machines.nodes), draw)
        self._journal.say(f"round {number}: {name}: {next(steps)}")
        self._journal.count(f"faults: {name}")
        begin = time.monotonic()
        # A short fault ends in the middle of the failover.
        is_short, hold_s = draw.random() < 0.3, draw.uniform(0, 6)
        if not is_short and fault.is_tolerated and has_all_replicas:
            self._require_progress()
        elif not is_short:
            hold_s += 6
        self._wait(lambda: False, hold_s)
        next(steps, None)
        end = time.monotonic()
        self._recover(move)
        times = f"lasted {end - begin:.0f} s, recovered in {time.monotonic() - end:.0f} s"
        self._journal.say(f"    {times}; {self._resources.sample()}")

    def _begin_move(self, draw):
        """Starts a move that the fault will hit, or none. Returns its flags and whether three replicas are in sync."""
        kind = draw.choice(("brokers", "directories", None))
        if kind == "directories":
            node = draw.choice(self._machines.nodes)
            topic = draw.choice([*self._workload.topics, "__consumer_offsets", "__transaction_state"])
            directory = draw.choice([node.data, *node.further_log_dirs])
            move = (topic, "--broker", str(node.id), "--log-dir", str(directory))
        elif kind == "brokers":
            # With three nodes, a replica must leave before it can be copied again.
            topic, order = draw.choice(self._workload.topics), draw.sample("123", 3)
            self._move(topic, "--replicas", ",".join(order[:2]), "--fewer-replicas")
            move = (topic, "--replicas", ",".join(order))
        else:
            return None, True
        self._journal.say(f"moving {' '.join(move)}")
        self._journal.count(f"moves between {kind}")
        self._move(*move, "--no-wait")
        return move, kind != "brokers"

    def _move(self, *flags):
        words = ("partition", "move", *flags, "--execute", "--bootstrap", self._cluster.bootstrap)
        if (done := moldau_broker.run(*words, check=False)).returncode != 0:
            self._journal.find("move failed", f"moldau {' '.join(words)}: {done.stderr.strip()}")

    def _trim(self, audited):
        """Deletes the records that were audited, read and copied."""
        for topic in self._workload.topics:
            for index, partition in self._cluster.partitions(topic).items():
                ledger = self._workload.ledgers[topic, index]
                copied = ledger.copied_offset if topic.endswith("-source") else ledger.read_offset
                before = min(audited[ledger], ledger.read_offset, copied) - KEPT_RECORDS
                if ledger.is_compacted or before <= ledger.trimmed[0] or partition.leader < 0:
                    continue
                ledger.release(before)
                leader = self._cluster.node(partition.leader)
                with contextlib.suppress(OSError), cluster_state.connect(leader.address) as connection:
                    if cluster_state.delete_records(connection, topic, index, before):
                        ledger.trimmed = (before, partition.epoch)
                        self._journal.count("trims")

    def _recover(self, move):
        self._machines.supervise()
        self._machines.start_stopped_nodes()
        self._require_replicas_in_sync()
        self._require_progress()
        # The node may have been fenced just as the fault ended.
        self._require_replicas_in_sync()
        if move:
            self._move(*move)
            self._require_replicas_in_sync()
            self._require_progress()

    def _require_replicas_in_sync(self):
        if self._wait(self._machines.is_in_sync, processes.DEADLINE_S):
            return
        self._journal.find("stall", f"replicas are not in sync: {self._machines.describe_replicas()}")
        if self._options.keep_going:
            self._machines.kill(self._machines.nodes)
            self._machines.start_stopped_nodes()
        if not self._options.keep_going or not self._wait(self._machines.is_in_sync, processes.DEADLINE_S):
            raise RuntimeError("the cluster does not recover")

    def _require_progress(self):
        """Waits until all clients have handled new records of all their partitions."""
        since_ms = time.time() * 1000
        while not self._wait(lambda: not self._workload.stalled(since_ms), STALL_S):
            if not all(self._is_cured_by_fresh_client(each, since_ms) for each in self._workload.stalled(since_ms)):
                return

    def _is_cured_by_fresh_client(self, client, since_ms):
        """Replaces a stalled client, and reports whose fault the stall was. Only librdkafka is known to hang."""
        text = f"{client.name} for {STALL_S} s in {' '.join(client.lagging(since_ms))} ({client.describe()})"
        is_known = client.shows_known_hang(FRESH_CLIENT_S)
        client.dump_stacks()
        self._wait(lambda: False, POLL_S)
        client.replace()
        is_cured = self._wait(lambda: not client.lagging(since_ms), FRESH_CLIENT_S)
        if is_cured and is_known:
            self._journal.say(f"the client's own hang: {text}")
            self._journal.count(f"own hangs of {client.name}")
        else:
            self._journal.find("stall", f"{text}; a fresh client {'gets through' if is_cured else 'stalls too'}")
        return is_cured

    def _wait(self, reached, seconds):
        """Returns whether `reached()` became true in time. Supervises the processes meanwhile."""
        deadline = time.monotonic() + seconds
        while True:
            self._machines.supervise()
            for client in self._workload.clients:
                client.supervise()
            if reached():
                return True
            if (left_s := deadline - time.monotonic()) <= 0:
                return False
            time.sleep(min(left_s, POLL_S))

    def _finish(self):
        self._resources.check()
        self._workload.stop_producers()
        if not self._wait(lambda: not self._workload.unread(), STALL_S):
            self._journal.find("loss", f"the last acknowledged records do not arrive in {self._workload.unread()}")
        self._workload.audit()
        for ledger in self._workload.ledgers.values():
            if not ledger.is_compacted:
                try:
                    replicas.wait_until_equal([node.find_replica(ledger.name) for node in self._machines.nodes])
                except TimeoutError as difference:
                    self._journal.find("replicas differ", difference)
