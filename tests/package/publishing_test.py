#!/usr/bin/env python3
"""Runs the scripts of packaging/release as the workflows do, for both architectures, against a registry on loopback.

Needs root, Debian's docker-registry, and what containers.py needs. `./dev soak arm64` builds the files and runs this.
"""

import json
import os
import pathlib
import shutil
import subprocess
import sys
import tempfile
import unittest
import urllib.request

sys.path.insert(0, str(pathlib.Path(__file__).resolve().parents[1] / "lib"))

import client_packages
import containers
import control_plane
import moldau_broker
import processes
import secured
from moldau_broker import ROOT

yaml = client_packages.module("yaml")

SCRIPTS = ROOT / "packaging/release"
VERSION = moldau_broker.run("version").stdout.split()[1]
SITE = "https://owner.example/moldau"


def run(*command, **variables):
    done = subprocess.run(list(map(str, command)), env=os.environ | variables, capture_output=True, text=True)
    if done.returncode != 0:
        raise AssertionError(
            f"{command} ended with status {done.returncode}:\n{done.stdout[-3000:]}{done.stderr[-3000:]}"
        )
    return done.stdout


def try_in_bare_system(file):
    """Returns the last line of the script."""
    with tempfile.TemporaryDirectory() as root:
        containers.unpack_base(root, "arm64")
        for path in (file, SCRIPTS / "try"):
            shutil.copy(path, root)
        # Only apt needs this machine's network.
        if file.suffix == ".deb":
            run(
                "chroot",
                root,
                "sh",
                "-c",
                f"apt-get update && apt-get install -dy --no-install-recommends /{file.name}",
            )
        enter = 'ip link set lo up; mount -t proc proc "$1/proc"; exec chroot "$1" /try "/$2"'
        alone = ("unshare", "--net", "--mount", "--pid", "--fork", "--kill-child")
        return run(*alone, "sh", "-ec", enter, "-", root, file.name, HOME="/root").splitlines()[-1]


class FilesTest(unittest.TestCase):
    def test_package_and_archive_for_arm64_work_in_a_bare_system(self):
        for name in (f"moldau_{VERSION}_arm64.deb", f"moldau-{VERSION}-linux-aarch64.tar.gz"):
            self.assertRegex(
                try_in_bare_system(ROOT / "build/arm64/files" / name), f"works: moldau {VERSION}.* aarch64$"
            )


class RegistryTest(unittest.TestCase):
    """Comes last, because the engine leaves this machine's network."""

    @classmethod
    def setUpClass(cls):
        cls.files = pathlib.Path(cls.enterClassContext(tempfile.TemporaryDirectory()))
        helm = pathlib.Path(shutil.which("helm") or control_plane.helm_program())
        for suffix, architecture, build in (("", "amd64", "release"), ("-arm64", "arm64", "arm64")):
            archive = cls.files / f"moldau-image-{VERSION}{suffix}.tar"
            program = ROOT / "build" / build / "src/app/moldau"
            containers.build_image(archive, f"localhost/{architecture}", program=program, architecture=architecture)
            run("gzip", "--fast", archive)
        cls.engine = containers.engine_or_skip()
        os.environ.update(cls.engine.environment, PATH=f"{helm.parent}:{os.environ['PATH']}", CONTAINER_ENGINE="podman")

    def start_registry(self):
        folder = pathlib.Path(self.enterContext(tempfile.TemporaryDirectory()))
        (port,) = processes.free_ports(1)
        tls = {"certificate": str(folder / "certificate.pem"), "key": str(folder / "key.pem")}
        subject = ("-subj", "/CN=registry", "-addext", "subjectAltName=IP:127.0.0.1")
        secured.openssl("req", "-x509", "-nodes", *subject, "-out", tls["certificate"], "-keyout", tls["key"])
        os.environ["SSL_CERT_FILE"] = tls["certificate"]
        storage = {"filesystem": {"rootdirectory": str(folder / "data")}}
        settings = {"version": "0.1", "storage": storage, "http": {"addr": f"127.0.0.1:{port}", "tls": tls}}
        (folder / "settings.yml").write_text(json.dumps(settings))
        server = processes.Server("registry", ["docker-registry", "serve", folder / "settings.yml"], folder / "log")
        self.addCleanup(server.kill)
        processes.wait_until(lambda: any("listening on" in line for line in server.lines()), "a start", server=server)
        return f"127.0.0.1:{port}"

    def test_saved_images_work(self):
        for suffix, machine in (("", "x86_64"), ("-arm64", "aarch64")):
            report = run(SCRIPTS / "try", self.files / f"moldau-image-{VERSION}{suffix}.tar.gz")
            self.assertRegex(report, f"works: moldau {VERSION}.* {machine}\n$")

    def test_pushed_chart_names_an_image_that_runs_on_both_architectures(self):
        registry = self.start_registry()
        run(SCRIPTS / "chart", f"{registry}/Owner", SITE, self.files)
        for is_latest in (False, True):
            run(SCRIPTS / "push", f"{registry}/Owner", self.files, json.dumps(is_latest))
            with urllib.request.urlopen(f"https://{registry}/v2/owner/moldau/tags/list") as response:
                tags = json.load(response)["tags"]
            self.assertEqual(set(tags), {VERSION, "latest"} if is_latest else {VERSION})
        chart = (f"oci://{registry}/owner/charts/moldau", "--version", VERSION, "--set", "monitoring.rules=true")
        rendered = run("helm", "template", "a", *chart)
        objects = {each["kind"]: each for each in yaml.safe_load_all(rendered[rendered.index("---") :]) if each}
        image = objects["StatefulSet"]["spec"]["template"]["spec"]["containers"][0]["image"]
        self.assertEqual(image, f"{registry}/owner/moldau:{VERSION}")
        for architecture, machine in (("amd64", "x86_64"), ("arm64", "aarch64")):
            flags = ("--rm", "--network=none", "--pull=always", f"--arch={architecture}", "--entrypoint=uname")
            self.assertEqual(run("podman", "run", *flags, image, "-m"), f"{machine}\n")
        groups = objects["PrometheusRule"]["spec"]["groups"]
        self.assertEqual(groups, yaml.safe_load((self.files / "moldau-alerts.yml").read_text())["groups"])
        pages = {rule["annotations"]["runbook_url"].split("#")[0] for rule in groups[0]["rules"]}
        self.assertEqual(pages, {f"{SITE}/docs/operating/runbook.html"})


if __name__ == "__main__":
    unittest.main()
