"""`moldau` under the names of Kafka's tools: the image's layout in a directory, and a cluster to try them on."""

import json
import os
import pathlib
import shlex
import shutil
import subprocess

import cluster
import moldau_broker
import processes

DOCKER = moldau_broker.ROOT / "docker"


def install(root):
    """Returns a PATH that finds them all."""
    programs = pathlib.Path(root, "usr/local/bin")
    programs.mkdir(parents=True)
    (programs / "moldau").symlink_to(os.path.realpath(moldau_broker.binary()))
    (programs / "moldau-entrypoint").symlink_to(DOCKER / "entrypoint")
    shutil.copytree(DOCKER / "confluent", pathlib.Path(root, "etc/confluent/docker"))
    subprocess.run([DOCKER / "install-aliases", root], check=True)
    return f"{programs}:{os.environ['PATH']}"


def run(line, stdin=""):
    """Runs `moldau` under the name that is the first word of `line`, and returns the finished process."""
    options = {"capture_output": True, "text": True, "timeout": processes.DEADLINE_S}
    return subprocess.run(shlex.split(line), executable=moldau_broker.binary(), input=stdin, **options)


def make_cluster(nodes):
    """Returns a cluster with ACLs and two log directories on each node. Only node 1 is a voter."""
    settings = {
        "authorizer.class.name": "org.apache.kafka.metadata.authorizer.StandardAuthorizer",
        "super.users": "User:ANONYMOUS",
        "default.replication.factor": 1,
        "min.insync.replicas": 1,
    }
    made = cluster.Cluster(nodes, overrides=settings, is_quorum_dynamic=True)
    for node in made.nodes:
        node.further_log_dirs = [node.directory / "second"]
    return made


def create_large_topic(bootstrap, topic):
    """Creates one partition on broker 1. Its move with a throttle of 1 byte a second takes minutes."""
    moldau_broker.run("topic", "create", topic, "--replica-assignment", "1", "-b", bootstrap)
    moldau_broker.run("produce", topic, "-b", bootstrap, stdin=("x" * 9999 + "\n") * 1200)


def reassignment(topic, replicas, **more):
    """Returns the file of kafka-reassign-partitions for partition 0."""
    return json.dumps({"version": 1, "partitions": [{"topic": topic, "partition": 0, "replicas": replicas, **more}]})
