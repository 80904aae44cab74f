#!/usr/bin/env python3
"""An unlisted skip fails in each runner: ctest, the interop tests and a single script."""

import os
import pathlib
import subprocess
import sys
import tempfile
import unittest

import skips

TESTS = pathlib.Path(__file__).resolve().parents[1]
LISTED = "a sanitizer allocates by itself"
SCRIPT = """
import sys, unittest
reason = sys.argv.pop(1)
class Test(unittest.TestCase):
    def test_passes(self): pass
    def test_is_skipped(self):
        if reason: self.skipTest(reason)
unittest.main()
"""


def run(*command, strict=True, **variables):
    environment = {**os.environ, "MOLDAU_NO_SKIPS": "1" if strict else "", **variables}
    return subprocess.run([sys.executable, *command], env=environment, capture_output=True, text=True)


class SkipsTest(unittest.TestCase):
    def setUp(self):
        self.folder = pathlib.Path(self.enterContext(tempfile.TemporaryDirectory()))
        self.script = self.folder / "some_test.py"
        self.script.write_text(SCRIPT)

    def run_script(self, name, *arguments, strict=True):
        return run(skips.__file__, "run", name, sys.executable, self.script, *arguments, strict=strict)

    def test_one_unlisted_skip_among_passed_tests_fails(self):
        done = self.run_script("some", "there's no tool", "-v")
        self.assertEqual(done.returncode, 1)
        self.assertIn("some was skipped, which tests/allowed_skips.txt does not allow: there's no tool", done.stdout)

    def test_run_without_a_skip_passes(self):
        self.assertEqual(self.run_script("some", "", "-v").returncode, 0)

    def test_listed_skip_passes_only_with_its_name_and_reason(self):
        name = "integration.allocations_test.2_shards"
        self.assertEqual(self.run_script(name, LISTED, "-v").returncode, 0)
        self.assertEqual(self.run_script(name, "no tool", "-v").returncode, 1)
        self.assertEqual(self.run_script("some", LISTED, "-v").returncode, 1)

    def test_skip_that_shows_no_reason_fails(self):
        self.assertEqual(self.run_script("integration.allocations_test.2_shards", LISTED).returncode, 1)

    def test_script_without_tests_fails(self):
        self.assertEqual(self.run_script("some", "", "-k", "misspelt").returncode, 1)

    def test_failure_stays_a_failure(self):
        self.assertEqual(run(skips.__file__, "run", "some", "false", strict=False).returncode, 1)

    def test_skip_outside_of_ci_is_named_and_passes(self):
        done = self.run_script("some", "no tool", "-v", strict=False)
        self.assertEqual(done.returncode, 0)
        self.assertIn("skipped  some: no tool", done.stdout)

    def test_reason_of_googletest_is_found(self):
        output = "[ RUN      ] A.B\n../a_test.cpp:91: Skipped\nno /dev/full here\n[  SKIPPED ] A.B (0 ms)\n"
        self.assertEqual(skips.find_reasons(output, is_skipped=True), ["no /dev/full here"])

    def test_skips_that_ctest_accepts_fail(self):
        (self.folder / "CTestTestfile.cmake").write_text(
            f'add_test(partly {sys.executable} {self.script} "no tool" -v)\n'
            'add_test(wholly sh -c "exit 77")\n'
            "set_tests_properties(wholly PROPERTIES SKIP_RETURN_CODE 77)\n"
        )
        report = self.folder / "report.xml"
        subprocess.run(["ctest", "--test-dir", self.folder, "--output-junit", report], check=True, capture_output=True)
        done = run(skips.__file__, "report", report)
        self.assertEqual(done.returncode, 1)
        self.assertRegex(done.stdout, "FAILED +partly .*: no tool\nFAILED +wholly .*: it gave no reason")

    def test_interop_tests_fail_without_java(self):
        (self.folder / "python3").symlink_to(os.path.realpath(sys.executable))
        for strict, status in ((True, 1), (False, 0)):
            arguments = ("--logs", self.folder, "java_client")
            done = run(TESTS / "interop/run", *arguments, strict=strict, PATH=self.folder, MOLDAU=self.script)
            self.assertEqual(done.returncode, status, done.stdout + done.stderr)
            self.assertIn("java is not installed", done.stdout)


if __name__ == "__main__":
    unittest.main()
