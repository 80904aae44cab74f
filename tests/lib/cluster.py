"""A cluster of real processes on this machine: Moldau's, Apache Kafka's, or both in one cluster.

Each node keeps its id, ports and directory over restarts. Waits have deadlines, and all processes end with the test.
"""

import os
import pathlib
import shutil
import tempfile
import time

import apache_kafka
import cluster_state
import moldau_broker
import processes

LOOPBACK = "127.0.0.1"
BOTH_ROLES = "broker,controller"
# For commands that wait themselves, such as `cluster health --wait`.
# For tests: little work for the compiler, little memory. Benchmarks choose others.
SMALL_JVM = ("-Xmx256m", "-XX:+UseSerialGC", "-XX:TieredStopAtLevel=1")


class MoldauProgram:
    """How Moldau's node is formatted and started."""

    def __init__(self, executable=None):
        """`executable`: another binary than the one under test."""
        self._executable = executable or moldau_broker.binary()
        self.settings = {"moldau.http.listener": ""}  # its default port is for one node of a machine
        if "MOLDAU_SHARDS" in os.environ:
            self.settings["moldau.shards"] = os.environ["MOLDAU_SHARDS"]

    def format(self, cluster_id, nodes, *flags):
        for node in nodes:
            words = ("storage", "format", "--cluster-id", cluster_id, "--config", str(node.properties), *flags)
            moldau_broker.run(*words, executable=self._executable)

    def command(self, properties):
        return [self._executable, "broker", "--config", str(properties)]


class KafkaProgram:
    """How Apache Kafka's node is formatted and started."""

    def __init__(self, jvm_options=SMALL_JVM, features=None, version=None):
        """`features`: levels to finalise; by default Kafka's newest. `version`: another release than the reference."""
        self._classes = version and apache_kafka.jars_of_release(version)
        self._jvm_options = jvm_options
        self._levels = [word for name, level in (features or {}).items() for word in ("-f", f"{name}={level}")]
        # The default, 128 MB, is half of the small heap.
        self.settings = {"log.cleaner.dedupe.buffer.size": 4 << 20}

    def format(self, cluster_id, nodes, *flags):
        """Formats one node by Kafka's tool and copies the result, because the tool takes seconds of processor time."""
        first, *others = nodes
        arguments = ("format", "-t", cluster_id, "-c", first.properties, *self._levels, *flags)
        apache_kafka.java(apache_kafka.STORAGE, *arguments, classes=self._classes)
        for node in others:
            shutil.copytree(first.data, node.data)
            lines = (node.data / "meta.properties").read_text().splitlines()
            shared = [line for line in lines if not line.startswith(("node.id", "directory.id"))]
            for directory in (node.data, *node.further_log_dirs):
                directory.mkdir(exist_ok=True)
                own = [f"node.id={node.id}", f"directory.id={apache_kafka.random_uuid()}"]
                (directory / "meta.properties").write_text("\n".join(shared + own) + "\n")

    def command(self, properties):
        return [
            "java",
            *self._jvm_options,
            f"-Dlog4j2.configurationFile={apache_kafka.INTEROP / 'log4j2.xml'}",
            "-Dmoldau.level=INFO",
            "-cp",
            self._classes or apache_kafka.class_path(),
            "kafka.Kafka",
            str(properties),
        ]


# With controller.quorum.voters, kraft.version is 0 and must not be named.
SHARED_FEATURES = {name: level for name, level in apache_kafka.FEATURES.items() if name != "kraft.version"}
TARGETS = ("moldau", "kafka", "mixed")


def make_programs(target, count):
    """Returns the program of each node; equal ones are shared."""
    if target == "mixed":
        pair = (MoldauProgram(), KafkaProgram(features=SHARED_FEATURES))
        return [pair[number % 2] for number in range(count)]
    return [{"moldau": MoldauProgram, "kafka": KafkaProgram}[target]()] * count


class Node:
    """One node: a directory, its ports, and the process that runs on them, if any."""

    def __init__(self, node_id, roles, program, directory, host, ports, prefix):
        self.id, self.roles, self.program = node_id, roles.split(","), program
        self.directory = directory
        self.data = directory / "data"
        self.further_log_dirs = []
        self.properties = directory / "server.properties"
        self.log_path = directory / "node.log"
        self.is_paused = False
        self.server = None
        self.own_settings = {}  # they override all others
        self.move(host, ports, prefix)

    def move(self, host, ports, prefix):
        """Sets where the node runs from its next start on. Write its properties afterwards."""
        self.host = host
        self.port, self.controller_port = ports
        self.address = (host, self.port)
        self.controller_address = (host, self.controller_port)
        self._prefix = list(prefix)

    @property
    def is_broker(self):
        return "broker" in self.roles

    @property
    def is_controller(self):
        return "controller" in self.roles

    @property
    def is_running(self):
        """Whether the node should answer: it was started, and neither stopped, killed nor paused since."""
        return self.server is not None and not self.is_paused

    def find_replica(self, name):
        """Returns the directory of a replica such as "orders-0"; in the first log directory if none has it."""
        return next((each / name for each in self.further_log_dirs if (each / name).exists()), self.data / name)

    def write_properties(self, settings):
        listeners = []
        if self.is_broker:
            listeners.append(f"PLAINTEXT://{self.host}:{self.port}")
            settings = {"advertised.listeners": listeners[0], "inter.broker.listener.name": "PLAINTEXT", **settings}
        if self.is_controller:
            listeners.append(f"CONTROLLER://{self.host}:{self.controller_port}")
        own = {
            "node.id": self.id,
            "process.roles": ",".join(self.roles),
            "listeners": ",".join(listeners),
            "log.dirs": ",".join(map(str, [self.data, *self.further_log_dirs])),
        }
        merged = {**own, **settings, **self.own_settings}
        self.properties.write_text("".join(f"{key}={value}\n" for key, value in merged.items()))

    def start(self):
        command = [*self._prefix, *self.program.command(self.properties)]
        self.server = processes.Server(f"node {self.id}", command, self.log_path)

    def stop(self):
        """Ends the process orderly and returns its exit status."""
        server, self.server = self.server, None
        return server.stop()

    def kill(self):
        """kill -9."""
        server, self.server = self.server, None
        self.is_paused = False
        server.kill()

    def pause(self):
        """SIGSTOP."""
        self.server.pause()
        self.is_paused = True

    def resume(self):
        self.server.resume()
        self.is_paused = False

    def wait_for_log(self, text):
        """Waits until the running process has logged a line that contains `text`."""
        lines = self.server.lines
        processes.wait_until(lambda: any(text in line for line in lines()), f"'{text}' from node {self.id}")

    def check(self):
        """Fails if the process has ended by itself."""
        if self.server and self.server.process.poll() is not None:
            status = self.server.process.returncode
            raise RuntimeError(f"node {self.id} ended with status {status}:\n{self.server.tail()}")


class Cluster:
    """Starts all nodes on entry. If the block fails, the directories stay, and the ends of the logs are printed.

    With MOLDAU_KEEP in the environment the directories always stay.

    nodes: their number, or a list of their roles ("broker", "controller" or "broker,controller").
    target: "moldau", "kafka", or "mixed": every other node is Kafka's.
    hosts: where the nodes run, see hosts.py; without it all are on the loopback address.
    program: how all nodes are started, in place of a target.
    directory: where the cluster makes a directory for itself; prefix: words before each node's command.
    is_quorum_dynamic: controllers can join and leave the metadata quorum, which begins with node 1 alone.
    has_initial_controllers: the quorum is dynamic and begins with all controllers, as in docker/compose.yaml.
    """

    def __init__(
        self,
        nodes=3,
        target="moldau",
        overrides=None,
        hosts=None,
        program=None,
        directory=None,
        prefix=(),
        is_quorum_dynamic=False,
        has_initial_controllers=False,
    ):
        roles = [BOTH_ROLES] * nodes if isinstance(nodes, int) else nodes
        programs = [program] * len(roles) if program else make_programs(target, len(roles))
        ports = processes.free_ports(2 * len(roles))
        self.id = apache_kafka.random_uuid()
        self.directory = pathlib.Path(tempfile.mkdtemp(prefix="cluster-", dir=directory))
        self.started_at = time.monotonic()
        self.nodes = []
        for node_id, (role, each) in enumerate(zip(roles, programs, strict=True), 1):
            place = self.directory / f"node-{node_id}"
            place.mkdir()
            host, inside = (hosts.address(node_id), hosts.prefix(node_id)) if hosts else (LOOPBACK, ())
            own_ports = (ports.pop(), ports.pop())
            self.nodes.append(Node(node_id, role, each, place, host, own_ports, (*inside, *prefix)))
        self._overrides = {key: str(value) for key, value in (overrides or {}).items()}
        self._is_quorum_dynamic = is_quorum_dynamic or has_initial_controllers
        self.brokers = [node for node in self.nodes if node.is_broker]
        self.controllers = [node for node in self.nodes if node.is_controller]
        self.bootstrap = ",".join(f"{node.host}:{node.port}" for node in self.brokers)
        self.idle = []  # nodes that start() only formats
        self._format_flags = ()
        if has_initial_controllers:
            voters = [f"{n.id}@{n.host}:{n.controller_port}:{apache_kafka.random_uuid()}" for n in self.controllers]
            self._format_flags = ("--initial-controllers", ",".join(voters))

    def settings(self):
        """Returns the configuration that all nodes share."""
        replicas = min(len(self.brokers), 3)
        addresses = {node.id: f"{node.host}:{node.controller_port}" for node in self.controllers}
        if self._is_quorum_dynamic:
            quorum = {"controller.quorum.bootstrap.servers": ",".join(addresses.values())}
        else:
            quorum = {"controller.quorum.voters": ",".join(f"{node_id}@{at}" for node_id, at in addresses.items())}
        return {
            **quorum,
            "controller.listener.names": "CONTROLLER",
            "listener.security.protocol.map": "PLAINTEXT:PLAINTEXT,CONTROLLER:PLAINTEXT",
            "default.replication.factor": replicas,
            "min.insync.replicas": min(replicas, 2),
            "offsets.topic.replication.factor": replicas,
            "offsets.topic.num.partitions": 3,
            "transaction.state.log.replication.factor": replicas,
            "transaction.state.log.min.isr": min(replicas, 2),
            "transaction.state.log.num.partitions": 3,
            "auto.create.topics.enable": "false",
            "group.initial.rebalance.delay.ms": 0,
        }

    def start(self):
        for node in self.nodes:
            node.write_properties({**self.settings(), **node.program.settings, **self._overrides})
        self._format()
        for node in self.nodes:
            if node not in self.idle:
                node.start()
        self.wait_until_complete()
        return self

    def _format(self):
        brokers_only = [node for node in self.nodes if not node.is_controller]
        groups = [(self.nodes, ())]
        if self._format_flags:
            groups = [(self.controllers, self._format_flags), (brokers_only, ())]
        elif self._is_quorum_dynamic:
            groups = [(self.nodes[:1], ("--standalone",)), (self.nodes[1:], ("--no-initial-controllers",))]
        for nodes, flags in groups:
            for program in {node.program for node in nodes}:
                program.format(self.id, [node for node in nodes if node.program is program], *flags)

    def replace_disk(self, node):
        """Gives a node that does not run an empty, formatted directory. An initial controller keeps its id."""
        shutil.rmtree(node.data)
        node.program.format(self.id, [node], *(self._format_flags if node.is_controller else ()))

    def node(self, node_id):
        return self.nodes[node_id - 1]

    def views(self, topics=()):
        """Returns the metadata of each running broker that answers, by node id. `topics` as in cluster_state."""
        self.check()
        found = {}
        for node in self.brokers:
            if node.is_running:
                try:
                    found[node.id] = cluster_state.ask_metadata(node.address, topics)
                except OSError:
                    continue
        return found

    def partitions(self, topic):
        """Returns the topic's partitions by index, each from the view that knows its newest leader epoch."""
        newest = {}
        for view in self.views([topic]).values():
            for partition in view.partitions:
                if partition.index not in newest or partition.epoch > newest[partition.index].epoch:
                    newest[partition.index] = partition
        return newest

    def wait_for_leader(self, topic, index=0):
        """Waits until a running broker knows that it leads the partition, and returns it."""

        def find():
            epochs = {
                partition.epoch: self.node(node_id)
                for node_id, view in self.views([topic]).items()
                for partition in view.partitions
                if partition.index == index and partition.leader == node_id
            }
            return epochs and epochs[max(epochs)]

        return processes.wait_until(find, f"a leader of {topic}-{index}")

    def active_controller(self):
        """Returns the node that leads the metadata quorum in the newest epoch, or None."""
        found = {}
        for node in self.controllers:
            if node.is_running:
                try:
                    with cluster_state.connect(node.controller_address) as connection:
                        leader = cluster_state.ask_quorum(connection)
                except OSError:
                    continue
                if leader:
                    found[leader[1]] = self.node(leader[0])
        return found[max(found)] if found else None

    def wait_for_controller(self):
        return processes.wait_until(self.active_controller, "an active controller")

    def wait_until_complete(self):
        """Waits until every broker's view has all brokers unfenced, but for idle ones that do not run."""
        everyone = {node.id for node in self.brokers if node.is_running or node not in self.idle}

        def is_complete():
            views = self.views()
            return set(views) == everyone and all(view.brokers == everyone for view in views.values())

        processes.wait_until(is_complete, f"brokers {sorted(everyone)} unfenced in all views")

    def wait_until_in_sync(self, new_topic=None, timeout_s=processes.DEADLINE_S):
        """Waits until all brokers agree that every replica is in sync, those of internal topics too.

        `new_topic`: they also know this topic.
        """

        def is_in_sync():
            views = self.views(topics=None)
            states = {frozenset(view.partitions) for view in views.values()}
            if len(views) < len(self.brokers) or len(states) != 1:
                return False
            partitions = states.pop()
            is_known = new_topic is None or any(each.topic == new_topic for each in partitions)
            return is_known and all(each.leader >= 0 and each.in_sync == each.replicas for each in partitions)

        processes.wait_until(is_in_sync, "all replicas in sync", timeout_s)

    def create_topic(self, topic, partitions):
        """Creates a topic with the cluster's default replication, through Moldau's command line."""
        moldau_broker.run("topic", "create", topic, "--partitions", str(partitions), "--bootstrap", self.bootstrap)
        self.wait_until_in_sync(topic)

    def check(self):
        for node in self.nodes:
            node.check()

    def close(self):
        for node in self.nodes:
            if node.server:
                node.kill()

    def __enter__(self):
        try:
            return self.start()
        except BaseException:
            self.__exit__(True)
            raise

    def __exit__(self, failure, *_):
        is_kept = failure or "MOLDAU_KEEP" in os.environ
        if is_kept:
            print(f"The cluster's directories and logs stay in {self.directory}.")
        if failure:
            for node in self.nodes:
                if node.log_path.exists():
                    lines = node.log_path.read_text(errors="replace").splitlines()
                    print(f"--- the end of {node.log_path}:", *lines[-15:], sep="\n")
        self.close()
        if not is_kept:
            shutil.rmtree(self.directory)


class BareCluster(Cluster):
    """A cluster whose nodes have only ids, addresses and directories."""

    def settings(self):
        return {key: value for key, value in super().settings().items() if key.startswith("controller.")}
