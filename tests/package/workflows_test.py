#!/usr/bin/env python3
"""The workflows pass actionlint, and a push builds all that a release needs. Needs micromamba and Node.js."""

import fnmatch
import http.server
import itertools
import json
import os
import pathlib
import re
import subprocess
import sys
import tempfile
import threading
import unittest
import urllib.parse

sys.path.insert(0, str(pathlib.Path(__file__).resolve().parents[1] / "lib"))

import client_packages
import containers
from apache_kafka import Unavailable
from moldau_broker import ROOT

yaml = client_packages.module("yaml")

WORKFLOWS = ROOT / ".github/workflows"
FIRST_ON_NODE_24 = {
    "checkout": 5,
    "cache": 5,
    "upload-artifact": 6,
    "download-artifact": 7,
    "upload-pages-artifact": 5,
    "deploy-pages": 5,
    "setup-node": 5,
    "setup-micromamba": 3,
}


def artifacts_of(job, key):
    """Returns the name or pattern of the job's artifact, for each entry of its matrix."""
    (text,) = [step["with"][key] for step in job["steps"] if "-artifact@" in step.get("uses", "")]
    matrix = job.get("strategy", {}).get("matrix", {})
    entries = matrix.get("include") or [
        dict(zip(matrix, row, strict=True)) for row in itertools.product(*matrix.values())
    ]
    return [re.sub(r"\$\{\{ matrix\.(\w+) \}\}", lambda name, e=entry: str(e[name[1]]), text) for entry in entries]


class WorkflowsTest(unittest.TestCase):
    def test_actionlint_accepts_them(self):
        try:
            program = containers.conda_programs("actionlint") / "actionlint"
        except Unavailable as reason:
            self.skipTest(str(reason))
        done = subprocess.run([program], cwd=ROOT, capture_output=True, text=True)
        self.assertEqual(done.returncode, 0, done.stdout + done.stderr)

    def test_no_action_needs_node_20(self):
        text = "".join(path.read_text() for path in WORKFLOWS.iterdir())
        used = re.findall(r"uses: [\w-]+/([\w-]+)\S*@v(\d+)", text)
        self.assertEqual(dict(used).keys(), FIRST_ON_NODE_24.keys())
        self.assertEqual([name for name, version in used if int(version) < FIRST_ON_NODE_24[name]], [])

    def test_registries_get_no_stored_secret(self):
        text = (WORKFLOWS / "release.yml").read_text()
        self.assertNotIn("secrets.", text)
        for name in ("pypi", "npm"):
            job = yaml.safe_load(text)["jobs"][name]
            self.assertEqual((job["environment"], job["permissions"]["id-token"]), (name, "write"))

    def test_sanitizers_have_a_job_in_which_a_skip_fails(self):
        job = yaml.safe_load((WORKFLOWS / "ci.yml").read_text())["jobs"]["test"]
        self.assertIn("./dev test asan", [each["command"] for each in job["strategy"]["matrix"]["include"]])
        self.assertTrue(job["env"]["MOLDAU_NO_SKIPS"])

    def test_push_builds_for_debian_13_and_arm64(self):
        jobs = yaml.safe_load((WORKFLOWS / "ci.yml").read_text())["jobs"]
        self.assertIn(13, jobs["packages"]["strategy"]["matrix"]["debian"])
        self.assertIn("ubuntu-24.04-arm", [each["runner"] for each in jobs["image"]["strategy"]["matrix"]["include"]])
        self.assertIn("ubuntu-24.04-arm", jobs["packages"]["strategy"]["matrix"]["runner"])

    def test_each_program_is_tried_on_one_runner_and_published(self):
        jobs = yaml.safe_load((WORKFLOWS / "ci.yml").read_text())["jobs"]
        publish = yaml.safe_load((WORKFLOWS / "release.yml").read_text())["jobs"]["publish"]
        tried = artifacts_of(jobs["try"], "pattern")
        uploads = artifacts_of(jobs["packages"], "name") + artifacts_of(jobs["image"], "name")
        self.assertEqual(len(set(uploads)), 6)
        for name in uploads:
            self.assertEqual(sum(fnmatch.fnmatch(name, pattern) for pattern in tried), 1, name)
        (published,) = artifacts_of(publish, "pattern")
        for name in uploads + artifacts_of(jobs["chart"], "name"):
            self.assertTrue(fnmatch.fnmatch(name, published), name)


class TagTest(unittest.TestCase):
    def check(self, tag, *other_tags):
        """Returns the script's output in a repository with the versions of this checkout."""
        repository = pathlib.Path(self.enterContext(tempfile.TemporaryDirectory()))
        for name in ("include", "packaging"):
            (repository / name).symlink_to(ROOT / name)
        git = ["git", "-C", repository, "-c", "user.name=a", "-c", "user.email=a@example.com"]
        for words in (["init"], ["commit", "--allow-empty", "-m", "a"], *(["tag", each] for each in other_tags)):
            subprocess.run([*git, *words], check=True, capture_output=True)
        done = subprocess.run(
            [ROOT / "packaging/release/check-tag", tag], cwd=repository, capture_output=True, text=True
        )
        return done.stdout if done.returncode == 0 else f"rejected: {done.stderr}"

    def test_only_the_highest_release_is_the_latest(self):
        tag = "v" + yaml.safe_load((ROOT / "packaging/helm/moldau/Chart.yaml").read_text())["version"]
        self.assertEqual(self.check(tag, "v0.4.9", "v99.0.0-rc1", tag), "is_latest=true\n")
        self.assertEqual(self.check(tag, "v99.0.0"), "is_latest=false\n")
        self.assertRegex(self.check(f"{tag}-rc1"), "^rejected: .* form")
        self.assertRegex(self.check("v99.0.0"), "^rejected: .* another version")


class NotesTest(unittest.TestCase):
    def print_notes(self, tag):
        command = [ROOT / "packaging/release/notes", tag, "https://example.com/moldau"]
        return subprocess.run(command, capture_output=True, text=True)

    def test_notes_are_one_section_with_absolute_links(self):
        notes = self.print_notes("v0.5.0").stdout
        self.assertEqual(re.findall(r"(?m)^#+ .*", notes), ["### New"])
        self.assertIn("](https://example.com/moldau/blob/v0.5.0/docs/operating/runbook.md)", notes)
        self.assertNotRegex(notes, r"\]\((?!https://)")

    def test_present_version_has_notes(self):
        version = yaml.safe_load((ROOT / "packaging/helm/moldau/Chart.yaml").read_text())["version"]
        self.assertEqual(self.print_notes(f"v{version}").returncode, 0)

    def test_version_without_a_section_is_rejected(self):
        done = self.print_notes("v99.0.0")
        self.assertEqual((done.returncode, done.stdout), (1, ""))
        self.assertIn("## 99.0.0", done.stderr)


class NpmRegistry(http.server.BaseHTTPRequestHandler):
    """Stands in for the registry, and for GitHub's service that identifies a workflow."""

    def log_message(self, *_):
        pass

    def respond(self):
        path = urllib.parse.unquote(urllib.parse.urlsplit(self.path).path)
        body = json.loads(self.rfile.read(int(self.headers.get("Content-Length", 0))) or "null")
        status, answer = self.handle_call(path, body, self.headers.get("Authorization", "").removeprefix("Bearer "))
        content = json.dumps(answer).encode()
        self.send_response(status)
        self.send_header("Content-Type", "application/json")
        self.send_header("Content-Length", str(len(content)))
        self.end_headers()
        self.wfile.write(content)

    do_GET = do_POST = do_PUT = respond

    def handle_call(self, path, body, token):
        packages, trusted = self.server.packages, self.server.trusted
        if path == "/identity":
            return 200, {"value": "workflow"}
        if name := re.fullmatch(r"/-/npm/v1/oidc/token/exchange/package/(.+)", path):
            return (201, {"token": f"for {name[1]}"}) if token == "workflow" and name[1] in trusted else (404, {})
        if (name := re.fullmatch(r"/-/package/(.+)/trust", path)) and token == "owner" and name[1] in packages:
            (trusted[name[1]],) = body
            return 201, body
        if self.command == "PUT" and token in ("owner", f"for {path[1:]}"):
            package = packages.setdefault(path[1:], {"name": path[1:], "versions": {}, "dist-tags": {}})
            if body["versions"].keys() & package["versions"].keys():
                return 403, {}
            for key in ("versions", "dist-tags"):
                package[key] |= body[key]
            return 201, {}
        return (200, packages[path[1:]]) if self.command == "GET" and path[1:] in packages else (404, {})


class NpmTest(unittest.TestCase):
    def setUp(self):
        self.folder = pathlib.Path(self.enterContext(tempfile.TemporaryDirectory()))
        self.registry = self.enterContext(http.server.ThreadingHTTPServer(("127.0.0.1", 0), NpmRegistry))
        self.registry.packages, self.registry.trusted = {}, {}
        threading.Thread(target=self.registry.serve_forever).start()
        self.addCleanup(self.registry.shutdown)
        self.address = f"//127.0.0.1:{self.registry.server_port}/"

    def run_script(self, name, *arguments, is_owner=False):
        (self.folder / ".npmrc").write_text(f"{self.address}:_authToken=owner\n" if is_owner else "")
        variables = {"PATH": os.environ["PATH"], "HOME": self.folder, "NPM_CONFIG_REGISTRY": f"http:{self.address}"}
        if not is_owner:
            variables |= {
                "GITHUB_ACTIONS": "true",
                "GITHUB_SERVER_URL": "https://github.example",
                "GITHUB_REPOSITORY": "Owner/moldau",
                "ACTIONS_ID_TOKEN_REQUEST_URL": f"http:{self.address}identity",
                "ACTIONS_ID_TOKEN_REQUEST_TOKEN": "request",
            }
        subprocess.run([ROOT / "packaging/npm" / name, *arguments], env=variables, check=True, capture_output=True)

    def test_workflow_publishes_without_a_token_once_the_owner_has_claimed_the_names(self):
        (self.folder / "release").mkdir()
        (self.folder / "release/moldau").touch()
        for machine in ("x86_64", "aarch64"):
            archive = self.folder / f"moldau-1.2.3-linux-{machine}.tar.gz"
            subprocess.run(["tar", "-C", self.folder, "-czf", archive, "release"], check=True)
            self.run_script("pack", archive, self.folder)
        with self.assertRaises(subprocess.CalledProcessError):
            self.run_script("publish", self.folder, "true")
        self.run_script("claim", "Owner/moldau", is_owner=True)
        for _ in range(2):
            self.run_script("publish", self.folder, "true")
        self.assertEqual(self.registry.packages.keys(), {"moldau", "@moldau/linux-x64", "@moldau/linux-arm64"})
        claims = {"repository": "Owner/moldau", "workflow_ref": {"file": "release.yml"}, "environment": "npm"}
        for name, package in self.registry.packages.items():
            self.assertEqual(self.registry.trusted[name]["claims"], claims)
            self.assertEqual(package["dist-tags"], {"latest": "1.2.3"})
            repository = package["versions"]["1.2.3"]["repository"]
            self.assertEqual(repository["url"], "git+https://github.example/Owner/moldau.git")


if __name__ == "__main__":
    unittest.main()
