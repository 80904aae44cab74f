"""Real containers for tests: the image of docker/Dockerfile, run by podman in namespaces that the test makes.

No image is pulled. The base is a Debian 12 from debootstrap, which stays in the user's cache with the built layers.
Needs root and Debian's podman, runc, netavark, aardvark-dns, iptables and debootstrap.
"""

import atexit
import ctypes
import os
import pathlib
import platform
import resource
import shutil
import signal
import subprocess
import sys
import tempfile
import unittest

import apache_kafka
import moldau_broker
import processes
from apache_kafka import Unavailable
from cache_lock import locked

IMAGE = "localhost/moldau:latest"
BASES = {"amd64": "localhost/debian:bookworm", "arm64": "localhost/debian:bookworm-arm64"}
NATIVE = "arm64" if platform.machine() == "aarch64" else "amd64"
CACHE = apache_kafka.CACHE.parent / "containers"
MICROMAMBA_IMAGE = "docker.io/mambaorg/micromamba:2"
BUILD_TIMEOUT_S = 3600
CLONE_NEWNS = 0x00020000
CLONE_NEWNET = 0x40000000
# An address of the test's namespace, because podman replaces a loopback address by public servers.
NAME_SERVER = "10.87.0.1"
PROGRAMS = (
    "podman",
    "runc",
    "debootstrap",
    "iptables",
    "ip",
    "/usr/lib/podman/netavark",
    "/usr/lib/podman/aardvark-dns",
)


def _run(*command, environment=None, timeout_s=processes.DEADLINE_S, check=True, stdin=None):
    done = subprocess.run(
        [*map(str, command)],
        env=os.environ | (environment or {}),
        input=stdin,
        capture_output=True,
        text=True,
        timeout=timeout_s,
    )
    if check and done.returncode != 0:
        raise RuntimeError(
            f"{command} ended with status {done.returncode}:\n{done.stdout[-3000:]}{done.stderr[-3000:]}"
        )
    return done


def _ulimits():
    """Returns limits within this machine's. Podman's defaults may exceed them, and a container then fails to start."""
    files = resource.getrlimit(resource.RLIMIT_NOFILE)[1]
    return [f"nofile={files}:{files}", "nproc=4096:4096"]


def _configure(folder):
    """Writes the settings of a podman that keeps all its state in `folder`. Returns the variables that select them."""
    folder.mkdir(parents=True, exist_ok=True)
    (folder / "containers.conf").write_text(f"""
[containers]
default_ulimits = {_ulimits()}
log_driver = "k8s-file"
[engine]
runtime = "runc"
cgroup_manager = "cgroupfs"
events_logger = "file"
lock_type = "file"
pull_policy = "never"
tmp_dir = "{folder}/tmp"
[network]
network_backend = "netavark"
network_config_dir = "{folder}/networks"
""")
    (folder / "storage.conf").write_text(f"""
[storage]
driver = "overlay"
graphroot = "{folder}/storage"
runroot = "{folder}/run"
""")
    # A name without a registry means a local image, and no registry is asked for any name.
    (folder / "registries.conf").write_text("""
unqualified-search-registries = []
[[registry]]
location = "docker.io"
blocked = true
[[registry]]
location = "localhost"
blocked = true
""")
    return {
        "CONTAINERS_CONF": str(folder / "containers.conf"),
        "CONTAINERS_STORAGE_CONF": str(folder / "storage.conf"),
        "CONTAINERS_REGISTRIES_CONF": str(folder / "registries.conf"),
    }


def _base_archive(architecture):
    """Returns the archive of a bare Debian 12. The first call creates it."""
    archive = CACHE / f"base-{architecture}.tar"
    CACHE.mkdir(parents=True, exist_ok=True)
    with locked(archive), tempfile.TemporaryDirectory(dir=CACHE) as scratch:
        if not archive.exists():
            root = pathlib.Path(scratch, "root")
            flags = ("--variant=minbase", f"--arch={architecture}")
            _run("debootstrap", *flags, "bookworm", root, timeout_s=BUILD_TIMEOUT_S)
            _run("tar", "-C", root, "--exclude=./var/cache/apt/archives/*.deb", "-cf", f"{scratch}/base.tar", ".")
            os.rename(f"{scratch}/base.tar", archive)
    return archive


def unpack_base(root, architecture):
    """Fills the directory with a bare Debian 12 that resolves names as this machine does."""
    _run("tar", "-C", root, "-xf", _base_archive(architecture))
    for name in ("etc/resolv.conf", "etc/hosts"):
        shutil.copy(f"/{name}", f"{root}/{name}")


def _import_base(builder, architecture):
    base = BASES[architecture]
    if _run("podman", "image", "exists", base, environment=builder, check=False).returncode != 0:
        _run("podman", "import", f"--arch={architecture}", _base_archive(architecture), base, environment=builder)


def build_image(archive, name=IMAGE, sources=moldau_broker.ROOT, program=None, architecture=NATIVE):
    """Builds the image and saves it as `archive`. Needs this machine's network, for Debian's packages.

    `program` is a binary to use instead of the present build. On x86-64, one for arm64 runs under QEMU.
    Raises Unavailable.
    """
    if os.geteuid() != 0:
        raise Unavailable("containers need root")
    if missing := [program for program in PROGRAMS if not shutil.which(program)]:
        raise Unavailable(f"not installed: {', '.join(missing)}; './dev soak containers' installs them")
    builder = _configure(CACHE / "builder")
    is_debian_12 = platform.freedesktop_os_release().get("VERSION_CODENAME") == "bookworm"
    with locked(CACHE / "builder"), tempfile.TemporaryDirectory() as binary:
        _import_base(builder, architecture)
        if program or (is_debian_12 and not os.environ.get("MOLDAU_IMAGE_FROM_SOURCES")):
            strip = "strip" if architecture == NATIVE else "aarch64-linux-gnu-strip"
            _run(strip, "-o", f"{binary}/moldau", program or moldau_broker.binary())
            flags = ["--build-context", f"binary={binary}"]
        else:
            ccache = _run("ccache", "--get-config", "cache_dir").stdout.strip()
            flags = ["--volume", f"{ccache}:/root/.cache/ccache", "--build-context", f"{MICROMAMBA_IMAGE}={binary}"]
            os.mkdir(f"{binary}/bin")
            shutil.copy(shutil.which("micromamba"), f"{binary}/bin")
        flags += [f"--ulimit={limit}" for limit in _ulimits()]
        _run(
            "podman",
            "build",
            "--pull=never",
            "--network=host",
            "--format=docker",
            "--build-arg",
            f"BASE={BASES[architecture]}",
            f"--arch={architecture}",
            *flags,
            "--tag",
            name,
            "--file",
            sources / "docker/Dockerfile",
            sources,
            environment=builder,
            timeout_s=BUILD_TIMEOUT_S,
        )
        _run("podman", "save", "--output", archive, name, environment=builder)
        _run("podman", "image", "prune", "--force", environment=builder)


def enter_namespaces(folder):
    """Moves the calling thread into a network namespace without a way out. Raises Unavailable."""
    if ctypes.CDLL(None, use_errno=True).unshare(CLONE_NEWNET | CLONE_NEWNS) != 0:
        raise Unavailable(f"namespaces for network and mounts: {os.strerror(ctypes.get_errno())}")
    _run("mount", "--make-rprivate", "/")
    (folder / "resolv.conf").write_text(f"nameserver {NAME_SERVER}\n")
    _run("mount", "--bind", folder / "resolv.conf", "/etc/resolv.conf")
    # Hides the state and the socket of any other engine.
    _run("mount", "-t", "tmpfs", "tmpfs", "/run")
    _run("ip", "link", "set", "lo", "up")
    _run("ip", "address", "add", f"{NAME_SERVER}/32", "dev", "lo")


def conda_programs(*packages):
    """Returns the folder of programs of these packages of conda-forge, which stay in the user's cache."""
    if not shutil.which("micromamba"):
        raise Unavailable(f"micromamba is not installed; it installs {', '.join(packages)} from conda-forge")
    prefix = CACHE / "-".join(packages).replace("=", "-")
    with locked(prefix):
        if not (prefix / "complete").exists():
            command = ["micromamba", "create", "--yes", "--quiet", "--prefix", prefix, "--channel", "conda-forge"]
            done = _run(*command, *packages, timeout_s=BUILD_TIMEOUT_S, check=False)
            if done.returncode != 0:
                raise Unavailable(f"micromamba cannot install {', '.join(packages)}: {done.stderr.strip()[-400:]}")
            (prefix / "complete").touch()
    return prefix / "bin"


class Engine:
    """A podman with storage of its own, which holds IMAGE. Its containers end with this process.

    The process moves into a network namespace without a way out, where published ports are on 127.0.0.1. So a process
    has one engine, and installs its other tools first. Raises Unavailable.
    Requires: no other thread has been started, because only the calling thread and those that it starts move.
    """

    def __init__(self):
        self.folder = pathlib.Path(tempfile.mkdtemp(prefix="moldau-engine-"))
        atexit.register(shutil.rmtree, self.folder, ignore_errors=True)
        self.environment = _configure(self.folder)
        self._service = None
        signal.signal(signal.SIGTERM, lambda number, _: sys.exit(128 + number))
        archive = self.folder / "image.tar"
        build_image(archive)
        atexit.register(self._close)
        enter_namespaces(self.folder)
        self.podman("load", "--input", archive)
        archive.unlink()

    def podman(self, *words, check=True, stdin=None):
        """Runs a command of podman to its end. Returns the process, with its output as text."""
        return _run("podman", *words, environment=self.environment, check=check, stdin=stdin)

    def start(self, *flags, variables=None, command=()):
        """Starts a container of IMAGE with flags of `podman run`."""
        settings = [f"--env={name}={value}" for name, value in (variables or {}).items()]
        return Container(self, self.podman("run", "--detach", *flags, *settings, IMAGE, *command).stdout.strip())

    def serve(self):
        """Serves Docker's API on a socket. Returns the variables that lead Compose and Testcontainers to it."""
        socket = self.folder / "api.sock"
        if not self._service:
            command = ["podman", "system", "service", "--time=0", f"unix://{socket}"]
            self._service = processes.Server("podman", command, self.folder / "service.log", self.environment)
            processes.wait_until(socket.exists, "the socket of the API", server=self._service)
        return {"DOCKER_HOST": f"unix://{socket}", "DOCKER_CONFIG": str(self.folder / "docker")}

    def remove_containers(self):
        """Removes all containers of this engine, with their volumes."""
        self.podman("rm", "--all", "--force", "--time=0", "--volumes")
        self.podman("volume", "prune", "--force")

    def _close(self):
        self.podman("pod", "rm", "--all", "--force", "--time=0", check=False)
        self.remove_containers()
        if self._service:
            self._service.kill()
        _run("umount", "--recursive", self.folder / "storage/overlay", check=False)


def engine_or_skip():
    """Returns a new Engine, or skips the calling test or class."""
    try:
        return Engine()
    except Unavailable as reason:
        raise unittest.SkipTest(str(reason)) from reason


class Container:
    def __init__(self, engine, name):
        self.engine = engine
        self.name = name

    def run(self, *command, check=True, stdin=None):
        """Runs a command in the container. Returns the process, with its output as text."""
        interactive = [] if stdin is None else ["--interactive"]
        return self.engine.podman("exec", *interactive, self.name, *command, check=check, stdin=stdin)

    def inspect(self, template):
        return self.engine.podman("inspect", "--format", template, self.name).stdout.strip()

    def log(self):
        done = self.engine.podman("logs", self.name)
        return done.stdout + done.stderr

    def wait_for_log(self, text=moldau_broker.START_LINE, count=1):
        """Returns the log once it has `text` so many times. Fails at once if the container ends before."""

        def log_with_text():
            is_running = self.inspect("{{.State.Running}}") == "true"
            log = self.log()
            if log.count(text) < count and not is_running:
                raise RuntimeError(f"the container ended before it printed '{text}':\n{log[-3000:]}")
            return log.count(text) >= count and log

        return processes.wait_until(log_with_text, lambda: f"'{text}' in this log:\n{self.log()[-3000:]}", poll_s=0.2)

    def wait_for_exit(self):
        """Returns the exit status."""
        return int(self.engine.podman("wait", self.name).stdout)
