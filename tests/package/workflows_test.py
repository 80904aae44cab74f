#!/usr/bin/env python3
"""The workflows pass actionlint, and a push builds all that a release needs. Needs micromamba."""

import fnmatch
import itertools
import pathlib
import re
import subprocess
import sys
import tempfile
import unittest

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
        used = re.findall(r"uses: actions/([\w-]+)\S*@v(\d+)", text)
        self.assertEqual(dict(used).keys(), FIRST_ON_NODE_24.keys())
        self.assertEqual([name for name, version in used if int(version) < FIRST_ON_NODE_24[name]], [])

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
        self.assertEqual(re.findall(r"Upgrade from \S+", notes), ["Upgrade from 0.4"])
        self.assertIn("](https://example.com/moldau/blob/v0.5.0/docs/operating/runbook.md)", notes)
        self.assertNotRegex(notes, r"\]\((?!https://)")

    def test_present_version_has_notes(self):
        version = yaml.safe_load((ROOT / "packaging/helm/moldau/Chart.yaml").read_text())["version"]
        self.assertEqual(self.print_notes(f"v{version}").returncode, 0)

    def test_version_without_a_section_is_rejected(self):
        done = self.print_notes("v99.0.0")
        self.assertEqual((done.returncode, done.stdout), (1, ""))
        self.assertIn("## 99.0.0", done.stderr)


if __name__ == "__main__":
    unittest.main()
