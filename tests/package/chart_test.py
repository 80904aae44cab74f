#!/usr/bin/env python3
"""The Helm chart passes `helm lint`, and its rendered commands and variables form a cluster.

Each pod is a process in a network namespace, with its own /etc/hosts and volumes. Needs root, helm and PyYAML.
"""

import json
import pathlib
import shutil
import subprocess
import sys
import tempfile
import unittest
import urllib.error
import urllib.request

sys.path.insert(0, str(pathlib.Path(__file__).resolve().parents[1] / "lib"))

import aliases
import hosts
import moldau_broker
import processes
import secured
import yaml

CHART = moldau_broker.ROOT / "packaging/helm/moldau"
NODES = 4
DOMAIN = "events-nodes.default.svc.cluster.local"
# Runs in a mount namespace. The overlay lets it add files below /etc and /var/lib without touching the machine's.
POD = """
for each in etc var/lib; do
    mkdir -p "$0/upper/$each" "$0/work/$each"
    mount -t overlay overlay -o "lowerdir=/$each,upperdir=$0/upper/$each,workdir=$0/work/$each" "/$each"
done
exec "$@"
"""


def is_ready(address, path):
    try:
        opener = urllib.request.build_opener(urllib.request.ProxyHandler({}))
        return opener.open(f"http://{address}:9644{path}", timeout=10).status == 200
    except (OSError, urllib.error.HTTPError):
        return False


@unittest.skipUnless(shutil.which("helm"), "helm is not installed")
class ChartTest(unittest.TestCase):
    def render(self, *values):
        flags = [word for value in (f"nodes={NODES}", *values) for word in ("--set", value)]
        subprocess.run(["helm", "lint", "--strict", "--quiet", CHART, *flags], check=True)
        text = subprocess.check_output(["helm", "template", "events", CHART, "--namespace", "default", *flags])
        objects = {each["kind"]: each for each in yaml.safe_load_all(text)}
        return objects["StatefulSet"]["spec"]["template"]["spec"]["containers"][0]

    def start_pod(self, container, number):
        pod = self.root / f"pod-{number}"
        shutil.copytree(self.root / "etc", pod / "upper/etc")
        variables = {each["name"]: each.get("value", f"events-{number}") for each in container["env"]}
        variables |= {"PATH": self.path, "MOLDAU_CONFIG": str(pod / "server.properties")}
        command = [*self.hosts.prefix(number + 1), "unshare", "--mount", "sh", "-ec", POD, pod, *container["command"]]
        server = processes.Server(f"pod {number}", command, pod / "log", variables)
        self.addCleanup(server.kill)
        return server

    def check_cluster(self, container, *flags):
        names = [f"{self.hosts.address(number + 1)} events-{number}.{DOMAIN}\n" for number in range(NODES)]
        (self.root / "etc/hosts").write_text("".join(["127.0.0.1 localhost\n", *names]))
        pods = [self.start_pod(container, number) for number in range(NODES)]
        for number, pod in enumerate(pods, 1):
            for probe in ("livenessProbe", "readinessProbe"):
                target = (self.hosts.address(number), container[probe]["httpGet"]["path"])
                processes.wait_until(lambda target=target: is_ready(*target), probe, server=pod)

        def run(*words):
            inside = ["nsenter", "-t", str(pods[0].process.pid), "-n", "-m", "env", f"PATH={self.path}", "moldau"]
            return subprocess.check_output([*inside, *words, "-b", f"events-0.{DOMAIN}:9092", "-o", "json", *flags])

        run("cluster", "health", "--wait")
        measured = json.loads(run("perf", "--records", "1000"))
        self.assertEqual((measured["replication_factor"], measured["consume"]["records"]), (3, 1000))
        return run

    def setUp(self):
        self.root = pathlib.Path(self.enterContext(tempfile.TemporaryDirectory()))
        (self.root / "etc").mkdir()
        self.path = aliases.install(self.root / "image")
        try:
            self.hosts = hosts.Hosts(NODES)
        except hosts.NotPermitted as reason:
            self.skipTest(str(reason))

    def test_nodes_form_a_cluster_with_further_settings(self):
        run = self.check_cluster(self.render(r"config.log\.retention\.bytes=10000000000"))
        setting = json.loads(run("config", "describe", "--broker", "3", "log.retention.bytes"))
        self.assertEqual(setting[0]["value"], "10000000000")

    def test_nodes_form_a_cluster_with_tls_from_a_secret(self):
        secret = self.root / "etc/moldau/tls"
        secret.mkdir(parents=True)
        authority = secured.Authority(self.root)
        authority.issue("node", hosts=f"DNS:*.{DOMAIN}")
        for source, name in (("node.crt", "tls.crt"), ("node.key", "tls.key"), ("ca.crt", "ca.crt")):
            shutil.copy(self.root / source, secret / name)
        client = {"security.protocol": "SSL", "ssl.ca.location": authority.certificate}
        secured.write_properties(self.root / "client", client)
        self.check_cluster(self.render("tls.secretName=tls"), "--command-config", self.root / "client")


if __name__ == "__main__":
    unittest.main()
