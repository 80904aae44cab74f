#!/usr/bin/env python3
"""The wheel and the npm packages, made from the binary under test, run the manual's examples."""

import json
import os
import pathlib
import subprocess
import tempfile
import unittest

import interop

# isort: split
import client_packages
import processes
import sandbox_packages
import sandboxes

COMMON_JS = """
const assert = require('node:assert/strict');
const { Sandbox, SandboxError } = require('moldau');
(async () => {
  await assert.rejects(Sandbox.start({ overrides: { 'num.partitions': 'many' } }), SandboxError);
  const sandbox = await Sandbox.start({ nodes: 3 });
  await assert.rejects(sandbox.createTopic({ numPartitions: 3 }), SandboxError);
  const topic = await sandbox.createTopic();
  const first = await sandbox.leader(topic);
  await first.kill();
  assert.notEqual(await sandbox.leader(topic), first);
  assert.notEqual(await sandbox.controller(), first);
  await sandbox.recover();
  await sandbox.run(['produce', topic], 'tea');
  assert.equal(await sandbox.run(['consume', topic, '--group=billing', '--from-beginning', '-e']), 'tea\\n');
  assert.ok(sandbox.nodes.includes(await sandbox.coordinator('billing')));
  console.log('done, without stop()');
})();
"""


class Packages(unittest.TestCase):
    @classmethod
    def setUpClass(cls):
        if interop.target != "moldau":
            raise unittest.SkipTest("the sandbox is Moldau's own")
        cls.home = pathlib.Path(cls.enterClassContext(tempfile.TemporaryDirectory()))
        sandbox_packages.make(cls.home)
        cls.other_output = sandboxes.write_page_examples(cls.home)
        (cls.home / "tmp").mkdir()
        tarballs = cls.home.glob("moldau-npm-*.tgz")
        flags = ["--prefix", cls.home, "--offline", "--no-audit", "--save-optional"]
        subprocess.run(["npm", "install", *flags, *tarballs], check=True)
        kafkajs = pathlib.Path(client_packages.command("kafkajs")[1]).parent / "node_modules/kafkajs"
        (cls.home / "node_modules/kafkajs").symlink_to(kafkajs)

    def tearDown(self):
        processes.wait_until(lambda: not list(self.home.glob("tmp/moldau-sandbox-*")), "the end of all sandboxes")

    def run_here(self, *command, path=""):
        variables = {
            "TMPDIR": str(self.home / "tmp"),
            "PYTHONPATH": str(self.home / "site"),
            "PATH": f"{self.home / path}:{os.environ['PATH']}",
        }
        done = subprocess.run(
            command, cwd=self.home, env=os.environ | variables, capture_output=True, text=True, timeout=300, check=False
        )
        self.assertEqual(done.returncode, 0, done.stdout + done.stderr)
        return done.stdout

    def test_example_for_pytest_passes_in_two_workers(self):
        done = sandbox_packages.run_pytest(self.home, "-n2", "--dist=each", "test_orders.py")
        self.assertIn(" 2 passed", done.stdout, done.stdout + done.stderr)

    def test_plugin_recovers_nodes_and_shows_their_logs(self):
        done = sandbox_packages.run_pytest(self.home, "--runxfail", sandbox_packages.CASES / "plugin_cases.py")
        self.assertIn(" 1 failed, 7 passed", done.stdout, done.stdout + done.stderr)
        self.assertRegex(done.stdout, "(?s)_ test_failure _.*Captured log of Moldau's node 1.*moldau ready")

    def test_example_for_node_passes(self):
        self.assertIn("pass 1", self.run_here("node", "--test", "orders.test.mjs"))

    def test_commonjs_controls_nodes_and_needs_no_stop(self):
        self.assertEqual(self.run_here("node", "-e", COMMON_JS), "done, without stop()\n")

    def test_sandbox_of_the_npm_command_ends_with_its_runner(self):
        command = ["sh", "-c", "node_modules/.bin/moldau sandbox --json; :"]
        variables = os.environ | {"TMPDIR": str(self.home / "tmp")}
        with subprocess.Popen(command, cwd=self.home, env=variables, stdout=subprocess.PIPE) as runner:
            node = json.loads(runner.stdout.readline())["nodes"][0]["pid"]
            runner.kill()
        processes.wait_until(lambda: not sandboxes.is_alive(node), "the end of the node")

    def test_example_for_other_languages_passes_with_the_command_of_each_package(self):
        for path in ("site/bin", "node_modules/.bin"):
            self.assertEqual(self.run_here("sh", "-e", "other.sh", path=path), self.other_output, path)


if __name__ == "__main__":
    interop.main()
