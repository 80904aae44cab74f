"""The driver processes of the clients. ../clients/README.md describes their calls."""

import queue
from dataclasses import dataclass

import apache_kafka
import client_packages
import processes

GO_FOLDERS = {"franz-go": "franz-go-faults", "sarama": "sarama-faults", "sarama-1.47": "sarama-faults-1.47"}


@dataclass(frozen=True)
class Timeouts:
    """The timeouts of a driver's clients. Their rebalance timeout is one and a half session timeouts."""

    request_s: int
    session_s: int

    @property
    def stall_s(self):
        """A call that takes longer after its fault has stalled. It may have to wait for a failover and a rebalance."""
        return self.session_s * 3 // 2 + 14


def command(client):
    """Returns the words that start the client's driver. Installs it at first use."""
    if client == "java":
        return apache_kafka.java_command("moldau.interop.FaultDriver")
    return client_packages.command(GO_FOLDERS.get(client, client), "faults")


class Driver:
    """One process that runs many sessions of one client. A session has at most one call at a time."""

    def __init__(self, client, bootstrap, timeouts, directory):
        self._responses = {}
        words = [*command(client), bootstrap, str(1000 * timeouts.request_s), str(1000 * timeouts.session_s)]
        log_path = directory / f"{client}.log"
        self.server = processes.Server(client, words, log_path, on_line=self._on_line, has_input=True)

    def _on_line(self, line):
        session, _, response = line.partition(" ")
        if session in self._responses:
            self._responses[session].put(response)

    def start_call(self, session, *words):
        """Returns a queue that gets the response: "ok" or "failed", and further words."""
        responses = self._responses[session] = queue.SimpleQueue()
        self.server.write_line(" ".join(map(str, [session, *words])))
        return responses

    def check(self):
        if self.server.process.poll() is not None:
            raise RuntimeError(f"the driver of {self.server.name} has ended:\n{self.server.tail()}")
