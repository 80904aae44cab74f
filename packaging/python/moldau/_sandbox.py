"""Runs `moldau sandbox` and its node commands. The logic is in those commands."""

import json
import os
import subprocess
import tempfile
import uuid
import warnings
from collections.abc import Iterable, Mapping
from dataclasses import dataclass
from typing import Any

from moldau.__main__ import PROGRAM

RUNNING: list[Sandbox] = []
"""The sandboxes of this process, for the plug-in."""


class SandboxError(RuntimeError):
    """The sandbox did not start, or a command failed. The message is the program's."""


@dataclass(frozen=True)
class User:
    username: str
    password: str
    mechanism: str
    config_file: str
    """The user's settings for Java clients, Kafka's tools and `moldau --command-config`."""


@dataclass(frozen=True)
class Security:
    protocol: str
    ca_file: str
    admin: User
    """May do everything."""
    guest: User
    """Has no rights until an ACL grants some."""


class Node:
    """A node of a sandbox. Each method returns once the cluster has reacted."""

    def __init__(self, sandbox: Sandbox, described: Mapping[str, Any]) -> None:
        self._sandbox = sandbox
        self.id: int = described["id"]
        self.address: str = described["address"]
        self.log_file: str = described["log_file"]

    def __repr__(self) -> str:
        return f"<Node {self.id} at {self.address}>"

    def kill(self) -> None:
        """Ends the process at once, as in a crash."""
        self._sandbox._control("kill", self.id)

    def stop(self) -> None:
        """Stops the node, which first hands its partitions to the others."""
        self._sandbox._control("stop", self.id)

    def start(self) -> None:
        """Starts the node again, and waits until its replicas are in sync."""
        self._sandbox._control("start", self.id)

    def pause(self) -> None:
        """Freezes the process. Its connections stay open, but get no response."""
        self._sandbox._control("pause", self.id)

    def resume(self) -> None:
        self._sandbox._control("resume", self.id)


class Sandbox:
    """A cluster on free ports of 127.0.0.1. It ends with the `with` block, and at the latest with this process.

    The arguments are the flags of `moldau sandbox`. A topic is "name" or "name:partitions".
    """

    def __init__(
        self,
        *,
        nodes: int = 1,
        topics: Iterable[str] = (),
        apply: Iterable[str | os.PathLike[str]] = (),
        overrides: Mapping[str, object] | None = None,
        secure: bool = False,
        port: int | None = None,
        data_dir: str | os.PathLike[str] | None = None,
    ) -> None:
        if isinstance(topics, Mapping):
            topics = [f"{name}:{partitions}" for name, partitions in topics.items()]
        self._flags = [f"--nodes={nodes}"]
        self._flags += [f"--topic={topic}" for topic in _as_list(topics)]
        self._flags += [f"--apply={os.fspath(path)}" for path in _as_list(apply)]
        self._flags += [f"--override={setting}" for setting in _settings(overrides)]
        self._flags += ["--secure"] if secure else []
        self._flags += [] if port is None else [f"--port={port}"]
        self._flags += [] if data_dir is None else [f"--data-dir={os.fspath(data_dir)}"]
        self._process: subprocess.Popen[bytes] | None = None
        self._status: dict[str, Any] | None = None
        self._nodes: list[Node] = []
        self._uses = 0

    def start(self) -> Sandbox:
        """Returns once the cluster is ready for records, groups and transactions."""
        if self._process is not None:
            raise SandboxError("the sandbox is already running")
        with tempfile.TemporaryFile() as errors:
            # In a session of its own it gets no Ctrl-C, so the clean-up of a test can still use it.
            self._process = subprocess.Popen(
                [PROGRAM, "sandbox", "--json", *self._flags],
                stdin=subprocess.DEVNULL,
                stdout=subprocess.PIPE,
                stderr=errors,
                start_new_session=True,
            )
            assert self._process.stdout is not None
            try:
                with self._process.stdout as output:
                    line = output.readline()
                errors.seek(0)
                message = errors.read().decode(errors="replace").strip()
                if not line:
                    raise SandboxError(message or "the sandbox was killed")
                if message:
                    warnings.warn(message, stacklevel=2)
            except BaseException:
                self.stop()
                raise
        self._status = json.loads(line)
        self._nodes = [Node(self, described) for described in self._current()["nodes"]]
        RUNNING.append(self)
        return self

    def stop(self) -> None:
        """Ends all nodes, and removes their data unless `data_dir` was given."""
        process, self._process, self._status = self._process, None, None
        if self in RUNNING:
            RUNNING.remove(self)
        if process is not None:
            process.terminate()
            process.wait()

    def __enter__(self) -> Sandbox:
        return self.start()

    def __exit__(self, *_: object) -> None:
        self.stop()

    @property
    def is_running(self) -> bool:
        return self._status is not None

    @property
    def bootstrap_servers(self) -> str:
        return str(self._current()["bootstrap_servers"])

    @property
    def schema_registry_url(self) -> str:
        """The registry of the first node that is running."""
        return str(self._current()["schema_registry_url"])

    @property
    def console_url(self) -> str:
        return str(self._current()["console_url"])

    @property
    def security(self) -> Security:
        described = self._current()["security"]
        if described is None:
            raise SandboxError("the sandbox has no security; start it with secure=True")
        users = (User(**described[name]) for name in ("admin", "guest"))
        return Security(described["protocol"], described["ca_file"], *users)

    @property
    def nodes(self) -> list[Node]:
        self._current()
        return list(self._nodes)

    def create_topic(
        self, name: str | None = None, *, partitions: int = 1, config: Mapping[str, object] | None = None
    ) -> str:
        """Returns the topic's name. By default it is a new one, so that tests do not share records."""
        name = name or f"topic-{uuid.uuid4().hex[:12]}"
        settings = [f"--config={setting}" for setting in _settings(config)]
        self.run("topic", "create", f"--topic={name}", f"--partitions={partitions}", *settings)
        return name

    def leader(self, topic: str, partition: int = 0) -> Node:
        for described in self._query("topic", "describe", f"--topic={topic}"):
            for each in described["partitions"]:
                if each["partition"] == partition:
                    return self._node(each["leader"], f"{topic}-{partition} has no leader")
        raise SandboxError(f"topic '{topic}' has no partition {partition}")

    def coordinator(self, group: str) -> Node:
        """Requires that the group exists."""
        (described,) = self._query("group", "describe", f"--group={group}")
        return self._node(described["coordinator"], f"group '{group}' has no coordinator")

    def controller(self) -> Node:
        """Returns the active controller."""
        return self._node(self._query("cluster", "quorum")["leader"], "no controller is active")

    def recover(self) -> None:
        """Starts all nodes again that were killed, stopped or paused."""
        self._control("start")

    def run(self, *arguments: str, input: str = "") -> str:
        """Runs a command of `moldau` against the sandbox as its administrator, and returns the output."""
        status = self._current()
        running = [node["address"] for node in status["nodes"] if node["state"] == "running"]
        variables = {**os.environ, **status["variables"]}
        variables["MOLDAU_BOOTSTRAP"] = ",".join(running) or self.bootstrap_servers
        done = subprocess.run(
            [PROGRAM, *arguments],
            input=input,
            env={name: value for name, value in variables.items() if value is not None},
            capture_output=True,
            encoding="utf-8",
            errors="replace",
        )
        if done.returncode != 0:
            raise SandboxError((done.stderr or done.stdout).strip())
        if arguments[0] == "sandbox" and "--json" not in arguments:
            self._control("status")
        return done.stdout

    def _current(self) -> dict[str, Any]:
        if self._status is None:
            raise SandboxError("the sandbox is not running; use it in a `with` block, or call start()")
        self._uses += 1
        return self._status

    def _nodes_down(self) -> set[int]:
        """As of the last node command."""
        return {node["id"] for node in self._status["nodes"] if node["state"] != "running"} if self._status else set()

    def _control(self, verb: str, *nodes: int) -> None:
        try:
            self._status = json.loads(self.run("sandbox", verb, "--json", *map(str, nodes)))
        except BaseException:
            # The node may have changed all the same, also if a test's timeout has interrupted the command.
            self._status = json.loads(self.run("sandbox", "status", "--json"))
            raise

    def _query(self, *arguments: str) -> Any:
        return json.loads(self.run(*arguments, "--output=json"))

    def _node(self, node_id: int | None, problem: str) -> Node:
        for node in self._nodes:
            if node.id == node_id:
                return node
        raise SandboxError(problem)


def _as_list(values: Iterable[Any]) -> list[Any]:
    """A single name is an easy mistake, and would count as a list of letters."""
    return [values] if isinstance(values, (str, os.PathLike)) else list(values)


def _settings(settings: Mapping[str, object] | None) -> list[str]:
    return [f"{key}={_setting_text(value)}" for key, value in (settings or {}).items()]


def _setting_text(value: object) -> str:
    if isinstance(value, (list, tuple)):
        return ",".join(map(str, value))
    return str(value).lower() if isinstance(value, bool) else str(value)
