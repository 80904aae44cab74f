#!/usr/bin/env python3
"""The release command with small parts in a repository of its own."""

import contextlib
import io
import os
import pathlib
import signal
import subprocess
import tempfile
import unittest
from unittest import mock

import release
from schedule import Kind, Part, Runner

VERSION_FILE = "include/moldau/base/version.h"


def part(name, kind=Kind.COMPUTES, command="true"):
    return Part(name, kind, f"echo {name} >> build/ran; {command}")


class ReleaseTest(unittest.TestCase):
    def setUp(self):
        self.root = pathlib.Path(self.enterContext(tempfile.TemporaryDirectory()))
        self.git("init")
        (self.root / VERSION_FILE).parent.mkdir(parents=True)
        self.commit(VERSION_FILE, '"1.0.0"')
        self.first = self.commit(".gitignore", "build\n")

    def git(self, *arguments):
        command = ["git", "-C", self.root, "-c", "user.name=a", "-c", "user.email=a@example.org", *arguments]
        return subprocess.run(command, check=True, capture_output=True, text=True).stdout.strip()

    def commit(self, name, text):
        (self.root / name).write_text(text)
        self.git("add", name)
        self.git("commit", "--no-gpg-sign", "-m", name)
        return self.git("rev-parse", "HEAD")[:8]

    def release(self, parts, *arguments):
        """Returns the exit code and the parts that ran, and keeps the output."""
        ran = self.root / "build/ran"
        ran.unlink(missing_ok=True)
        with contextlib.redirect_stdout(io.StringIO()) as output:
            code = release.main(arguments, parts, self.root)
        self.output = output.getvalue()
        return code, ran.read_text().split() if ran.exists() else []

    def test_second_call_repeats_only_the_failed_part(self):
        parts = [part("first", Kind.PREPARES), part("flaky", command="test -e build/fixed")]
        self.assertEqual(self.release(parts), (1, ["first", "flaky"]))
        self.assertRegex(self.output, f"flaky +failed on {self.first} .*build/parts/1.0.0/flaky.log")
        (self.root / "build/fixed").touch()
        self.assertEqual(self.release(parts), (0, ["flaky"]))
        self.assertEqual(self.release(parts), (0, []))
        self.assertEqual(self.release(parts, "first"), (0, ["first"]))

    def test_result_outlasts_a_fix_but_not_the_version(self):
        parts = [part("one")]
        self.release(parts)
        self.commit("code", "fixed")
        self.assertEqual(self.release(parts), (0, []))
        self.assertRegex(self.output, f"one +passed on {self.first} ")
        self.commit(VERSION_FILE, '"1.1.0"')
        self.assertEqual(self.release(parts, "--status"), (1, []))
        self.assertEqual(self.release(parts), (0, ["one"]))

    def test_suite_repeats_only_its_failed_scripts(self):
        passes = release.ROOT / "tests/lib/passes.py"
        step = f"{passes} has $s || {{ basename $s _test.sh >> build/ran; bash $s && {passes} add $s || status=1; }}"
        command = f"status=0; for s in tests/interop/*; do {step}; done; exit $status"
        parts = [Part("interop", Kind.WAITS, command)]
        (self.root / "tests/interop").mkdir(parents=True)
        for name, text in {"a": "true", "b": "false", "c": "true"}.items():
            self.commit(f"tests/interop/{name}_test.sh", text)
        self.assertEqual(self.release(parts), (1, ["a", "b", "c"]))
        self.assertEqual(self.release(parts), (1, ["b"]))
        self.commit("tests/interop/b_test.sh", "true")
        self.assertEqual(self.release(parts), (0, ["b"]))
        self.assertEqual(self.release(parts, "interop"), (0, ["a", "b", "c"]))

    def test_uncommitted_file_is_refused(self):
        (self.root / "code").touch()
        with contextlib.redirect_stderr(io.StringIO()) as errors, self.assertRaises(SystemExit):
            self.release([part("one")])
        self.assertIn("commit or remove", errors.getvalue())

    def test_repeated_part_has_the_same_seed_and_none_of_the_callers_variables(self):
        parts = [part("one", command='echo "$MOLDAU_SEED,$MOLDAU_NO_SKIPS,${MOLDAU-}" >> build/ran; false')]
        with mock.patch.dict(os.environ, MOLDAU="another binary"):
            first = self.release(parts)
        self.assertRegex(first[1][1], r"^\d+,1,$")
        self.assertEqual(self.release(parts), first)
        self.commit("code", "new")
        self.assertNotEqual(self.release(parts), first)

    def test_run_holds_the_lock_against_a_second_one(self):
        self.assertEqual(self.release([part("one", command="! flock --nonblock build/parts/1.0.0/lock true")])[0], 0)

    def test_failed_preparation_ends_the_run(self):
        self.assertEqual(self.release([part("one"), part("build", Kind.PREPARES, "false")]), (1, ["build"]))

    def test_waiting_and_computing_parts_run_at_once(self):
        parts = [
            part("build", Kind.PREPARES, "mkfifo build/meeting"),
            part("waits", Kind.WAITS, "timeout 90 cat build/meeting"),
            part("computes", Kind.COMPUTES, "timeout 90 tee build/meeting"),
        ]
        self.assertEqual(self.release(parts)[0], 0)

    @mock.patch.object(Runner, "cleanup_timeout_s", 0.2)
    def test_interruption_ends_even_a_stubborn_part_and_keeps_earlier_results(self):
        self.addCleanup(signal.signal, signal.SIGINT, signal.signal(signal.SIGINT, signal.default_int_handler))
        hangs = f"test -e build/fixed || {{ trap '' TERM; kill -INT {os.getpid()}; sleep 600; }}"
        parts = [part("first", Kind.PREPARES), part("hangs", Kind.PREPARES, hangs), part("last")]
        self.assertEqual(self.release(parts), (1, ["first", "hangs"]))
        (self.root / "build/fixed").touch()
        self.assertEqual(self.release(parts), (0, ["hangs", "last"]))

    @mock.patch.object(Runner, "cleanup_timeout_s", 0.2)
    def test_interruption_ends_a_child_in_a_process_group_of_its_own(self):
        self.addCleanup(signal.signal, signal.SIGINT, signal.signal(signal.SIGINT, signal.default_int_handler))
        child = f"trap '' TERM; flock 9; kill -INT {os.getpid()}; sleep 60"
        self.release([part("hangs", command=f'timeout 60 sh -c "{child}" 9> build/held; true')])
        self.assertEqual(subprocess.run(["flock", "--wait", "30", self.root / "build/held", "true"]).returncode, 0)

    def test_interrupted_part_names_the_scripts_that_failed_in_its_last_run(self):
        self.addCleanup(signal.signal, signal.SIGINT, signal.signal(signal.SIGINT, signal.default_int_handler))
        self.release([part("suite", command="echo 'FAILED   earlier (1.0 s)'; false")])
        parts = [part("suite", command=f"echo 'FAILED   groups (1.0 s)'; kill -INT {os.getpid()}; sleep 600")]
        self.release(parts)
        self.release(parts, "--status")
        self.assertRegex(self.output, "suite +interrupted on .*; failures: groups; see")


if __name__ == "__main__":
    unittest.main()
