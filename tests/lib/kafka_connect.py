"""Kafka Connect's programs as processes, and a client of a worker's REST API."""

import json
import urllib.error
import urllib.request

import apache_kafka
import processes

SOURCES = apache_kafka.INTEROP / "connect"
WORKER = "org.apache.kafka.connect.cli.ConnectDistributed"
STRINGS = "org.apache.kafka.connect.storage.StringConverter"
WAIT_S = 300


def java_command(main_class):
    """Returns the command of a program in Kafka Connect's jars, for a short test."""
    return apache_kafka.java_command(main_class, classes=f"{apache_kafka.jars(SOURCES / 'pom.xml')}/*")


def start(command, settings, directory, on_line=None):
    """Starts `command` with a file of `settings` as its last argument. Its log is in `directory`."""
    properties = directory / "connect.properties"
    properties.write_text("".join(f"{key}={value}\n" for key, value in settings.items()))
    return processes.Server("Kafka Connect", [*command, properties], directory / "connect.log", on_line=on_line)


class Worker:
    """A worker in distributed mode. `kill` and `start` may follow each other."""

    def __init__(self, broker, directory, overrides):
        [self._port] = processes.free_ports(1)
        self._directory = directory
        self.server = None
        self._settings = {
            "bootstrap.servers": broker.address,
            "group.id": "connect",
            "listeners": f"http://127.0.0.1:{self._port}",
            "key.converter": STRINGS,
            "value.converter": STRINGS,
            "plugin.discovery": "service_load",
            **overrides,
        }
        for kind in ("config", "offset", "status"):
            self._settings |= {f"{kind}.storage.topic": f"connect-{kind}", f"{kind}.storage.replication.factor": 1}

    def start(self, command=None, on_line=None):
        """`command` runs the class WORKER with other jars or options. `on_line` is that of processes.Server."""
        self.server = start(command or java_command(WORKER), self._settings, self._directory, on_line)

    def kill(self):
        if self.server:
            self.server.kill()

    def ask(self, method, path, body=None):
        """Returns the response, or None if it is empty, the worker starts or its group rebalances."""
        if self.server.process.poll() is not None:
            raise RuntimeError(f"the worker ended:\n{self.server.tail()}")
        data = json.dumps(body).encode() if body else None
        headers = {"Content-Type": "application/json"}
        request = urllib.request.Request(f"http://127.0.0.1:{self._port}{path}", data, headers, method=method)
        try:
            with urllib.request.urlopen(request, timeout=WAIT_S) as response:
                return json.loads(response.read() or "null")
        except urllib.error.HTTPError as e:
            if e.code in (404, 409, 503):
                return None
            raise RuntimeError(f"{method} {path}: {e.code} {e.read().decode()}") from e
        except OSError:
            return None

    def create(self, connector, settings):
        processes.wait_until(lambda: self.ask("PUT", f"/connectors/{connector}/config", settings), connector, WAIT_S)

    def stop_connector(self, connector):
        """Stops it and waits until it has no tasks."""

        def is_stopped():
            status = self.ask("GET", f"/connectors/{connector}/status")
            if status and status["connector"]["state"] == "STOPPED":
                return not status["tasks"]
            self.ask("PUT", f"/connectors/{connector}/stop")
            return False

        processes.wait_until(is_stopped, f"the stop of {connector}", WAIT_S, poll_s=0.2)
