"""The image's layout in a directory: `moldau`, its entry point and the names of Kafka's tools."""

import os
import pathlib
import shutil
import subprocess

import moldau_broker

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
