#!/usr/bin/env python3
"""The files of `./dev sandbox-packages` run the manual's examples in a Debian 12 without compiler, Java or network.

Needs root, debootstrap and micromamba.
"""

import os
import pathlib
import shutil
import subprocess
import sys
import tempfile
import unittest

from debian_test import fresh_debian

# isort: split
import client_packages
import containers
import sandboxes
from moldau_broker import ROOT

PACKAGES = ROOT / "build/sandbox"
PYTHON, NODE = "3.15", "26"
MAX_PACKAGE_BYTES = 12_000_000
WITHOUT_NETWORK = 'ip link set lo up; mount -t proc proc "$1/proc"; exec chroot "$1" env -i -C /home "${@:2}"'


class Files(unittest.TestCase):
    def test_each_is_small(self):
        sizes = {path.name: path.stat().st_size for path in PACKAGES.iterdir()}
        print(sizes)
        self.assertEqual(len(sizes), 4)
        self.assertLessEqual(max(sizes.values()), MAX_PACKAGE_BYTES)

    def test_auditwheel_confirms_the_tag(self):
        (wheel,) = PACKAGES.glob("*.whl")
        shown = subprocess.check_output([client_packages.python("auditwheel"), "-m", "auditwheel", "show", wheel])
        tag = wheel.stem.rpartition("-")[2]
        self.assertIn(f'consistent with the following platform tag: "{tag}"', " ".join(shown.decode().split()))


class BareDebian(unittest.TestCase):
    @classmethod
    def setUpClass(cls):
        if os.geteuid() != 0 or not shutil.which("debootstrap"):
            raise unittest.SkipTest("it needs root and debootstrap")
        cls.root = pathlib.Path(cls.enterClassContext(tempfile.TemporaryDirectory(prefix="moldau-bare-")))
        cls.root.chmod(0o755)
        fresh_debian(cls.root)
        cls.interpreters = containers.conda_programs(f"python={PYTHON}", f"nodejs={NODE}")
        prefix = cls.interpreters.parent
        shutil.copytree(prefix, cls.root / prefix.relative_to("/"), symlinks=True)
        cls.home = cls.root / "home"
        shutil.copytree(PACKAGES, cls.home, dirs_exist_ok=True)
        shutil.copy(ROOT / "packaging/release/try", cls.home)
        cls.other_output = sandboxes.write_page_examples(cls.home)
        requirements = client_packages.CLIENTS / "sandbox-python/requirements.txt"
        download = ["download", "-q", f"--python-version={PYTHON}", "--only-binary=:all:", "-c", requirements]
        pip = [client_packages.python("sandbox-python"), "-m", "pip"]
        subprocess.run([*pip, *download, "-d", cls.home / "wheels", "pytest", "kafka-python"], check=True)
        kafkajs = pathlib.Path(client_packages.command("kafkajs")[1]).parent / "node_modules/kafkajs"
        shutil.copytree(kafkajs, cls.home / "kafkajs")

    def run_inside(self, script, code=0):
        command = ["unshare", "--net", "--mount", "--pid", "--fork", "--kill-child", "bash", "-ec", WITHOUT_NETWORK]
        words = ["-", self.root, f"PATH={self.interpreters}:/usr/bin", "HOME=/root", "bash", "-ec", script]
        done = subprocess.run([*command, *words], capture_output=True, text=True, timeout=600, check=False)
        self.assertEqual(done.returncode, code, done.stdout + done.stderr)
        return done.stdout + done.stderr

    def test_system_has_no_compiler_and_no_java(self):
        self.run_inside("type cc || type gcc || type g++ || type clang || type java", code=1)

    def test_wheel_runs_the_examples(self):
        self.assertIn("works", self.run_inside("rm -rf /var/lib/moldau; ./try moldau-*.whl"))
        tools = "PATH=/opt/moldau/bin:$PATH; pip install -q --no-index --find-links wheels pytest kafka-python"
        self.assertIn("1 passed", self.run_inside(f"{tools}; pytest test_orders.py"))
        self.assertEqual(self.run_inside("PATH=/opt/moldau/bin:$PATH sh -e other.sh"), self.other_output)

    def test_npm_packages_run_the_examples(self):
        self.assertIn("works", self.run_inside("rm -rf /var/lib/moldau; ./try moldau-npm-linux-*.tgz"))
        self.run_inside("npm init -y; npm install --offline --no-audit --save-optional ./moldau-npm-*.tgz ./kafkajs")
        self.assertIn("pass 1", self.run_inside("node --test orders.test.mjs"))
        self.assertEqual(self.run_inside("npx -c 'sh -e other.sh'"), self.other_output)

    def test_installation_from_sources_names_the_remedy(self):
        archive = subprocess.check_output(["git", "-C", ROOT, "archive", "--prefix=sources/", "HEAD"])
        subprocess.run(["tar", "-C", self.home, "-x"], input=archive, check=True)
        install = "python3 -m venv /opt/other; /opt/other/bin/pip install --no-index"
        self.assertIn("./dev setup", self.run_inside(f"{install} ./sources", code=1))
        self.assertIn("container image", self.run_inside(f"{install} ./moldau-*[0-9].tar.gz", code=1))


if __name__ == "__main__":
    sys.exit(unittest.main())
