"""Apache Kafka as reference: its jars by Maven's client, its broker as a process, its tools as commands."""

import base64
import hashlib
import os
import pathlib
import re
import shutil
import subprocess
import tempfile
import uuid

import processes
from cache_lock import locked

INTEROP = pathlib.Path(__file__).resolve().parents[1] / "interop"
VERSION = re.search(r"<kafka.version>(.*)</kafka.version>", (INTEROP / "pom.xml").read_text()).group(1)
CACHE = pathlib.Path(os.environ.get("XDG_CACHE_HOME") or pathlib.Path.home() / ".cache") / "moldau" / f"kafka-{VERSION}"
# With 10,000 partitions on one core it takes minutes after a kill.
START_TIMEOUT_S = 300

# The feature levels that our own directories finalise; a directory that we are to open must not finalise more.
FEATURES = {"metadata.version": 33, "kraft.version": 1, "transaction.version": 2, "group.version": 1,
            "eligible.leader.replicas.version": 1, "share.version": 2, "streams.version": 1}

ACLS = "org.apache.kafka.tools.AclCommand"
FEATURES_TOOL = "org.apache.kafka.tools.FeatureCommand"
TOPICS = "org.apache.kafka.tools.TopicCommand"
CONFIGS = "org.apache.kafka.tools.ConfigCommand"
CONSOLE_PRODUCER = "org.apache.kafka.tools.ConsoleProducer"
CONSOLE_CONSUMER = "org.apache.kafka.tools.consumer.ConsoleConsumer"
CONSUMER_GROUPS = "org.apache.kafka.tools.consumer.group.ConsumerGroupCommand"
VERIFIABLE_CONSUMER = "org.apache.kafka.tools.VerifiableConsumer"
VERIFIABLE_PRODUCER = "org.apache.kafka.tools.VerifiableProducer"
CONSOLE_SHARE_CONSUMER = "org.apache.kafka.tools.consumer.ConsoleShareConsumer"
SHARE_GROUPS = "org.apache.kafka.tools.consumer.group.ShareGroupCommand"
STREAMS_GROUPS = "org.apache.kafka.tools.streams.StreamsGroupCommand"
GET_OFFSETS = "org.apache.kafka.tools.GetOffsetShell"
API_VERSIONS = "org.apache.kafka.tools.BrokerApiVersionsCommand"
CLIENT_COMPATIBILITY = "org.apache.kafka.tools.ClientCompatibilityTest"
LEADER_ELECTION = "org.apache.kafka.tools.LeaderElectionCommand"
METADATA_QUORUM = "org.apache.kafka.tools.MetadataQuorumCommand"
REASSIGN_PARTITIONS = "org.apache.kafka.tools.reassign.ReassignPartitionsCommand"
CLUSTER = "org.apache.kafka.tools.ClusterTool"
LOG_DIRS = "org.apache.kafka.tools.LogDirsCommand"
DELETE_RECORDS = "org.apache.kafka.tools.DeleteRecordsCommand"
DUMP_LOG = "org.apache.kafka.tools.DumpLogSegments"
PRODUCER_PERFORMANCE = "org.apache.kafka.tools.ProducerPerformance"
STORAGE = "kafka.tools.StorageTool"


class Unavailable(Exception):
    """Something that a registry or this machine should give is not there: the tests that need it are skipped."""


def class_path(sources=INTEROP / "java", pom=INTEROP / "pom.xml"):
    """The jars that `pom` names and the classes of the folder `sources`, by default Apache Kafka and our test clients.

    They are fetched and compiled at first use and kept in the user's cache.
    """
    for tool in ("java", "javac", "mvn"):
        if not shutil.which(tool):
            raise Unavailable(f"{tool} is not installed; Apache Kafka {VERSION} needs a JDK of 25 or later and Maven")
    libraries = f"{jars(pom)}/*"
    return f"{_classes(sources, libraries)}:{libraries}"


def jars(pom=INTEROP / "pom.xml"):
    """Returns the folder of the jars that `pom` names. Its name contains a hash of that file."""
    folder = CACHE / f"libs-{hashlib.sha256(pom.read_bytes()).hexdigest()[:16]}"
    with locked(folder):
        if not folder.is_dir():
            _fetch_jars(pom, folder)
    return folder


def _fetch_jars(pom, folder):
    with tempfile.TemporaryDirectory(dir=CACHE) as scratch:
        command = ["mvn", "-q", "-B", "-gs", str(INTEROP / "maven.xml"), "-f", str(pom), "dependency:copy-dependencies",
                   f"-DoutputDirectory={scratch}/libs", "-DincludeScope=runtime"]
        try:
            done = subprocess.run(command, capture_output=True, text=True, timeout=900)
        except subprocess.TimeoutExpired as e:
            raise Unavailable("Maven brought no jars within 15 minutes") from e
        if done.returncode != 0:
            reason = (done.stdout + done.stderr).strip().partition("\n")[0]
            raise Unavailable(f"Maven cannot resolve what {pom} names: {reason[:400]}")
        os.rename(f"{scratch}/libs", folder)


def jars_of_release(version):
    """Returns the class path of another release of Apache Kafka."""
    CACHE.mkdir(parents=True, exist_ok=True)
    pom = CACHE / f"pom-{version}.xml"
    pom.write_text((INTEROP / "pom.xml").read_text().replace(f">{VERSION}<", f">{version}<"))
    return f"{jars(pom)}/*"


def _classes(folder_of_sources, libraries):
    """The jar of the compiled classes, named by a hash of the sources."""
    sources = sorted(folder_of_sources.rglob("*.java"))
    digest = hashlib.sha256(b"".join(source.read_bytes() for source in sources)).hexdigest()[:16]
    jar = CACHE / f"classes-{digest}.jar"
    if jar.exists():
        return jar
    with tempfile.TemporaryDirectory(dir=CACHE) as scratch:
        command = ["javac", "-nowarn", "-d", f"{scratch}/classes", "-cp", libraries, *map(str, sources)]
        done = subprocess.run(command, timeout=300, capture_output=True, text=True)
        if done.returncode != 0:
            raise RuntimeError(f"javac: {done.stderr[-3000:]}")
        subprocess.run(["jar", "--create", "--file", f"{scratch}/jar", "-C", f"{scratch}/classes", "."], timeout=300, check=True)
        os.rename(f"{scratch}/jar", jar)
    return jar


def java_command(main_class, *arguments, classes=None):
    """The command of one of Kafka's tools or of our test clients, for a program that lives shortly.

    `classes`: a class path for a program with jars of its own.
    """
    shared = []
    if classes is None:
        classes = class_path()
        archive = _archive_of("tools", classes)
        shared = [f"-XX:SharedArchiveFile={archive}"] if archive.exists() else []
    return ["java", "-Xmx256m", "-XX:TieredStopAtLevel=1", "-XX:+UseSerialGC", *shared,
            f"-Dlog4j2.configurationFile={INTEROP / 'log4j2.xml'}", "-cp", classes, main_class,
            *map(str, arguments)]


def java(main_class, *arguments, timeout_s=processes.DEADLINE_S, stdin=None, check=True, classes=None):
    """Runs one of Kafka's tools or our test clients to its end; returns the process with its output as text.

    The first tool for topics leaves its classes for later tools, which start in half the time.
    """
    command = java_command(main_class, *arguments, classes=classes)
    own_archive = None
    if main_class == TOPICS and not (archive := _archive_of("tools", class_path())).exists():
        own_archive = archive.with_suffix(f".{os.getpid()}")
        command[1:1] = [f"-XX:ArchiveClassesAtExit={own_archive}", "-Xlog:disable"]
    done = subprocess.run(command, input=stdin, capture_output=True, text=True, timeout=timeout_s)
    if own_archive and own_archive.exists():
        os.rename(own_archive, archive)
    done.stdout = _without_noise(done.stdout)
    done.stderr = _without_noise(done.stderr)
    if check and done.returncode != 0:
        raise RuntimeError(f"{main_class} {' '.join(map(str, arguments))} ended with status {done.returncode}:\n{done.stdout}{done.stderr}")
    return done


def _without_noise(text):
    return "".join(line for line in text.splitlines(keepends=True) if not line.startswith("SLF4J"))


def dump_log(path, *options):
    return java(DUMP_LOG, *options, "--files", path).stdout


def random_uuid():
    """As Kafka prints it; not with a leading '-', which its tools take for a flag."""
    while (text := base64.urlsafe_b64encode(uuid.uuid4().bytes).decode().rstrip("=")).startswith("-"):
        pass
    return text


def _archive_of(programs, libraries):
    """The file with the classes of `programs` as the JVM has them in memory; the JVM ignores one that does not fit."""
    jvm = os.path.realpath(shutil.which("java"))
    return CACHE / f"{programs}-{hashlib.sha256(f'{jvm} {os.stat(jvm).st_mtime} {libraries}'.encode()).hexdigest()[:16]}.jsa"


class KafkaBroker:
    """An Apache Kafka broker and controller in one process, used like MoldauBroker.

    `is_quick`: it starts in half the time and works more slowly, which benchmarks must not use. The first one that stops
    leaves its classes for others.
    """

    def __init__(self, directory=None, ports=None, overrides=None, prefix=(), heap="512m", features=None,
                 is_quick=True):
        self._own = None if directory else tempfile.TemporaryDirectory(prefix="kafka-")
        self.directory = pathlib.Path(directory or self._own.name)
        self.data = self.directory / "data"
        self.log_path = self.directory / "kafka.log"
        self.port, self.controller_port = ports or processes.free_ports(2)
        self.address = f"127.0.0.1:{self.port}"
        self._overrides = dict(overrides or {})
        self._prefix = list(prefix)
        self._heap = heap
        self._features = FEATURES if features is None else features
        self._is_quick = is_quick
        self._new_classes = None
        self.server = None

    def configuration(self):
        return {
            "node.id": "1",
            "process.roles": "broker,controller",
            "listeners": f"PLAINTEXT://127.0.0.1:{self.port},CONTROLLER://127.0.0.1:{self.controller_port}",
            "advertised.listeners": f"PLAINTEXT://127.0.0.1:{self.port}",
            "controller.listener.names": "CONTROLLER",
            "controller.quorum.bootstrap.servers": f"127.0.0.1:{self.controller_port}",
            "inter.broker.listener.name": "PLAINTEXT",
            "log.dirs": str(self.data),
            "offsets.topic.replication.factor": "1",
            "transaction.state.log.replication.factor": "1",
            "transaction.state.log.min.isr": "1",
            **self._overrides,
        }

    def write_properties(self, **more):
        path = self.directory / "server.properties"
        path.write_text("".join(f"{key}={value}\n" for key, value in {**self.configuration(), **more}.items()))
        return path

    def format(self, properties):
        features = [word for name, level in self._features.items() for word in ("-f", f"{name}={level}")]
        java(STORAGE, "format", "-t", random_uuid(), "-c", properties, "--standalone", *features)

    def _jvm_options(self):
        if not self._is_quick:
            return ["-XX:+UseG1GC"]
        classes = _archive_of("broker", jars())
        if classes.exists():
            return ["-XX:TieredStopAtLevel=1", "-XX:+UseSerialGC", f"-XX:SharedArchiveFile={classes}"]
        self._new_classes = self.directory / classes.name
        return ["-XX:TieredStopAtLevel=1", "-XX:+UseSerialGC", f"-XX:ArchiveClassesAtExit={self._new_classes}"]

    def start(self, **more):
        """Formats an empty directory, starts the broker and waits until it answers."""
        self.directory.mkdir(parents=True, exist_ok=True)
        properties = self.write_properties(**more)
        if not (self.data / "meta.properties").exists():
            self.format(properties)
        classes = class_path()  # Says what is missing.
        if "metric.reporters" not in self._overrides:
            classes = f"{jars()}/*"
        command = [*self._prefix, "java", f"-Xmx{self._heap}", *self._jvm_options(),
                   f"-Dlog4j2.configurationFile={INTEROP / 'log4j2.xml'}", "-Dmoldau.level=INFO",
                   "-cp", classes, "kafka.Kafka", str(properties)]
        self.server = processes.Server(f"Apache Kafka {VERSION}", command, self.log_path)
        self.server.wait_until_it_answers(self.port, START_TIMEOUT_S)
        return self

    def stop(self):
        self.server.stop(START_TIMEOUT_S)
        if self._new_classes and self._new_classes.exists():
            moved = _archive_of("broker", jars()).with_suffix(f".{os.getpid()}")
            shutil.move(self._new_classes, moved)
            os.rename(moved, _archive_of("broker", jars()))

    def kill(self):
        self.server.kill()

    def close(self):
        if self.server:
            self.server.kill()
        if self._own:
            self._own.cleanup()

    def __enter__(self):
        return self.start()

    def __exit__(self, *_):
        self.close()
