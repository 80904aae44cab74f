#!/usr/bin/env python3
"""Whether Prometheus accepts /metrics and the example configuration."""

import shutil
import subprocess
import unittest
import urllib.request

import integration
import processes


@unittest.skipUnless(shutil.which("promtool"), "promtool of Debian's package prometheus is not installed")
class Promtool(unittest.TestCase):
    def test_promtool_accepts_metrics_and_rules(self):
        port = processes.free_ports(1)[0]
        with integration.broker(**{"moldau.http.listener": f"127.0.0.1:{port}"}) as under_test:
            integration.create_topic(under_test, "events")
            integration.kcat(under_test, "-P", "-t", "events", stdin=b"1\n")
            integration.kcat(under_test, "-G", "readers", "-q", "-c", "1", "-X", "auto.offset.reset=earliest", "events")
            with urllib.request.urlopen(f"http://127.0.0.1:{port}/metrics", timeout=processes.DEADLINE_S) as answer:
                text = answer.read()
        checked = subprocess.run(["promtool", "check", "metrics"], input=text, capture_output=True)
        self.assertEqual((checked.returncode, checked.stdout, checked.stderr), (0, b"", b""))
        config = integration.ROOT / "config" / "prometheus.yml"
        checked = subprocess.run(["promtool", "check", "config", config], capture_output=True, text=True)
        self.assertEqual(checked.returncode, 0, checked.stdout + checked.stderr)


if __name__ == "__main__":
    unittest.main()
