#!/usr/bin/env python3
"""Kubernetes accepts the Helm chart, and its pods form clusters. Needs what releases.py needs, and kcat."""

import datetime
import json
import ssl
import subprocess
import unittest

from charts import CHART, CONFIGURATIONS, former_chart
from releases import IMAGE, PASSWORDS, RELEASE, RunningRelease, start_kubernetes

# isort: split
import control_plane
import processes
from apache_kafka import Unavailable
from pods import is_ready

# The name server caches for a second here; rollout_test.py has the usual times.
QUICKLY = ("--set", "addressCacheSeconds=1")


def setUpModule():
    global api
    api = start_kubernetes()


def define_resource(kind):
    """Adds a resource of the Prometheus operator. Its content is not validated."""
    plural, group = f"{kind.lower()}s", "monitoring.coreos.com"
    schema = {"openAPIV3Schema": {"type": "object", "x-kubernetes-preserve-unknown-fields": True}}
    versions = [{"name": "v1", "served": True, "storage": True, "schema": schema}]
    spec = {"group": group, "scope": "Namespaced", "names": {"kind": kind, "plural": plural}, "versions": versions}
    definition = {"metadata": {"name": f"{plural}.{group}"}, "spec": spec}
    api.call("POST", "/apis/apiextensions.k8s.io/v1/customresourcedefinitions", definition)
    api.run("kubectl", "wait", "--for=condition=Established", f"crd/{plural}.{group}")


class AcceptanceTest(unittest.TestCase):
    def test_configurations_are_accepted_and_their_pods_are_scheduled(self):
        define_resource("PodMonitor")
        define_resource("PrometheusRule")
        pods = {"default": 3, "single": 1, "load-balancer": 4, "monitored": 6, "secured": 6}
        self.assertEqual(pods.keys(), CONFIGURATIONS.keys())
        for name, values in CONFIGURATIONS.items():
            with self.subTest(name):
                namespace = f"accept-{name}"
                api.add_namespace(namespace)
                release = (RELEASE, "--namespace", namespace)
                api.run("helm", "install", *release, CHART, "--values", values, "--no-hooks", *IMAGE)
                objects = "".join(api.run("helm", "get", part, *release).stdout for part in ("manifest", "hooks"))
                strictly = ("--dry-run=server", "--validate=strict", "--namespace", namespace)
                checked = api.run("kubectl", "apply", *strictly, "--filename=-", stdin=objects)
                self.assertNotIn("PodSecurity", checked.stderr)

                def count_scheduled(path=f"/api/v1/namespaces/{namespace}/pods"):
                    return sum("nodeName" in pod["spec"] for pod in api.call("GET", path)["items"])

                processes.wait_until(lambda count=pods[name]: count_scheduled() == count, "the pods", poll_s=0.5)
                api.run("helm", "uninstall", *release)


class SecuredTest(RunningRelease):
    def kcat(self, user, *words, password=None, stdin=""):
        """Runs a client outside Kubernetes, which reaches the node ports."""
        settings = {
            "bootstrap.servers": f"{control_plane.MACHINE_SUBNET}.1:30095",
            "security.protocol": "SASL_SSL",
            "ssl.ca.location": self.authority.certificate,
            "sasl.mechanism": "SCRAM-SHA-512",
            "sasl.username": user,
            "sasl.password": password or PASSWORDS[user],
        }
        command = ["kcat", *(word for key, value in settings.items() for word in ("-X", f"{key}={value}")), *words]
        return subprocess.run(command, input=stdin, capture_output=True, text=True, timeout=processes.DEADLINE_S)

    def test_cluster_serves_its_users_and_renews_its_certificate(self):
        self.begin("secured")
        self.helm("install", "--values", CONFIGURATIONS["secured"], *QUICKLY)
        self.wait_for_rollout()
        self.check_layout()
        self.check_rights()
        self.check_renewal()
        self.check_later_changes()
        self.check_passwords_stay_secret()

    def check_layout(self):
        self.moldau("cluster", "health", "--wait", pod=f"{RELEASE}-controller-0")
        self.assertRegex(self.moldau("cluster", "quorum"), "Leader: 100[012] ")
        brokers = self.moldau("cluster", "api-versions")
        for number in range(3):
            pod = f"{RELEASE}-{number}"
            zone = control_plane.ZONES[int(self.pods.latest[pod]["status"]["hostIP"][-1]) - 1]
            self.assertIn(f"(id: {number} rack: {zone} ", brokers)
            self.assertTrue(list(self.data_of(pod, "disk2").glob("orders-*")))
            self.assertEqual((self.data_of(pod) / "meta.properties").stat().st_uid, 4711)
        self.assertTrue(all(zone in brokers for zone in control_plane.ZONES))
        self.assertIn("86400000000", self.moldau("config", "describe", "--topic", "orders", "retention.ms"))
        self.assertIn("alice", self.moldau("quota", "list"))
        self.assertIn("orders-value", self.moldau("schema", "list"))
        self.assertIn("orders-value", self.moldau("export"))
        for service, port in (("console", 8080), ("registry", 8081)):
            self.execute("nc", "-z", f"{RELEASE}-{service}", port)

    def check_rights(self):
        for partition in range(6):
            done = self.kcat("alice", "-P", "-t", "orders", "-p", str(partition), stdin=f"{partition}\n")
            self.assertEqual(done.returncode, 0, done.stderr)
        for user, topic in (("alice", "salaries"), ("stranger", "orders")):
            self.assertIn("Topic authorization failed", self.kcat(user, "-P", "-t", topic, stdin="x\n").stderr)
        self.assertIn("Topic authorization failed", self.kcat("stranger", "-C", "-t", "orders", "-e").stderr)
        self.assertIn("Authentication failed", self.kcat("alice", "-L", "-m", "3", password="wrong").stderr)
        self.assertEqual(sorted(self.kcat("alice", "-C", "-t", "orders", "-e").stdout.split()), list("012345"))

    def check_renewal(self):
        nodes = {name: pod for name, pod in self.pods.latest.items() if is_ready(pod)}
        certificate = self.issue_certificate()
        for name, pod in nodes.items():
            # The other listeners require a client's certificate, but TLS 1.3 shows the server's first.
            for port in (9093,) if "controller" in name else (9092, 9094, 9095, 8081, 8080):
                target = (pod["status"]["podIP"], port)
                self.pods.wait_until(lambda at=target: ssl.get_server_certificate(at) == certificate, f"{target}")
        self.assertEqual((len(nodes), self.pods.stops), (6, []))
        # The others must connect to the new process, with their renewed certificates.
        self.kubectl("delete", "pod", f"{RELEASE}-1")
        self.wait_for_rollout()
        self.moldau("cluster", "health", "--wait")

    def check_later_changes(self):
        self.pods.stops.clear()
        self.set_secret("users", {"alice": "Al1ce's second"})
        self.helm("upgrade", "--reuse-values")
        self.assertEqual(self.kcat("alice", "-P", "-t", "orders", password="Al1ce's second", stdin="x\n").returncode, 0)
        self.assertIn("Authentication failed", self.kcat("alice", "-L", "-m", "3").stderr)
        self.helm("upgrade", "--reuse-values", "--set", r"apply.config.min\.insync\.replicas=3")
        self.assertIn("min.insync.replicas: 3", self.moldau("export"))
        mistake = ("--set-json", 'apply.topics=[{"name": "t", "config": {"retension.ms": 1}}]')
        self.assertNotEqual(self.helm("upgrade", "--reuse-values", *mistake, check=False).returncode, 0)
        self.assertIn("retension.ms", self.kubectl("logs", f"job/{RELEASE}-apply"))
        self.assertEqual(self.pods.stops, [])

    def check_passwords_stay_secret(self):
        kinds = "all,configmaps,controllerrevisions,networkpolicies,events"
        release = api.run("helm", "get", "all", RELEASE, "--namespace", self.namespace).stdout
        texts = [self.kubectl("get", kinds, "--output=json"), release, *self.pods.logs().values()]
        texts.append(self.execute("cat", "/proc/1/cmdline", "/proc/1/environ", "/tmp/server.properties"))
        for word in ("Adm1n", "N0de", "Al1ce", "Str4nger"):
            self.assertEqual([text for text in texts if word in text], [])


class StartTest(RunningRelease):
    def test_pods_outlast_their_liveness_probe_while_they_wait_for_the_first(self):
        self.begin("late")
        spec = {
            "storageClassName": "missing",
            "accessModes": ["ReadWriteOnce"],
            "resources": {"requests": {"storage": "1Gi"}},
        }
        claim = {"metadata": {"name": f"data-{RELEASE}-0"}, "spec": spec}
        api.call("POST", "/api/v1/namespaces/late/persistentvolumeclaims", claim)
        # Without a user in the pod, the kubelet must tell from the image that it is not root.
        self.helm("install", "--set", "userId=auto,podSecurityContext.fsGroup=999", *QUICKLY)

        def longest_wait_s():
            lines = (line for log in self.pods.logs().values() for line in log.splitlines() if "the pod waits" in line)
            times = [datetime.datetime.fromisoformat(line.split()[0]) for line in lines]
            return (max(times) - min(times)).total_seconds() if times else 0

        self.pods.wait_until(lambda: longest_wait_s() > 75, "a longer wait than the liveness probe allows")
        self.kubectl("delete", f"pvc/data-{RELEASE}-0")
        self.kubectl("delete", f"pod/{RELEASE}-0")
        self.wait_for_rollout()
        self.assertEqual({pod["status"]["qosClass"] for pod in self.pods.latest.values()}, {"Burstable"})


class UpgradeTest(RunningRelease):
    RECORDS = "".join(f"{number}\n" for number in range(1000))

    def identities(self):
        """Returns the ids of cluster, node and directory that each volume has."""
        return [(self.data_of(f"{RELEASE}-{number}") / "meta.properties").read_text() for number in range(3)]

    def assert_records_remain(self):
        self.assertEqual(self.moldau("consume", "orders", "--from-beginning", "--exit-at-end"), self.RECORDS)

    def test_release_of_the_former_chart_upgrades(self):
        self.begin("upgrade")
        try:
            former = former_chart(self.files / "former")
        except Unavailable as reason:
            self.skipTest(str(reason))
        self.helm("install", "--set", r"tls.secretName=tls,config.moldau\.shards=1", *QUICKLY, chart=former)
        self.wait_for_rollout()
        self.moldau("topic", "create", "orders", "--partitions", "1")
        self.moldau("produce", "orders", stdin=self.RECORDS)
        identities = self.identities()

        self.helm("upgrade", "--reuse-values", "--set", "podLabels.rollout=first")
        self.wait_for_rollout()
        self.assert_rolled_one_at_a_time()
        self.assertEqual(self.identities(), identities)
        self.assert_records_remain()
        for value in ("separateControllers.enabled=true", "controllers=1"):
            rejected = self.helm("upgrade", "--reuse-values", "--set", value, check=False)
            self.assertIn("the controllers are the nodes 0,1,2", rejected.stderr)
        self.check_rollout_passes_a_partition_without_leader()
        self.check_size_of_volumes_changes_without_restart()
        self.check_volume_can_be_added()
        self.check_logins_can_be_turned_on()

    def check_rollout_passes_a_partition_without_leader(self):
        self.moldau("topic", "create", "lost", "--partitions", "1", "--replication-factor", "1")
        self.moldau("partition", "move", "lost:0", "--replicas", "2", "--execute")
        # The claim ends with its pod, and the next pod gets an empty volume.
        self.kubectl("delete", "pvc", f"data-{RELEASE}-2", "--wait=false")
        self.helm("upgrade", "--reuse-values", "--set", "podLabels.rollout=second")
        self.wait_for_rollout()
        self.assert_rolled_one_at_a_time()
        described = json.dumps(json.loads(self.moldau("topic", "describe", "lost", "-o", "json")))
        self.assertIn('"leader": -1', described)
        self.assert_records_remain()

    def change_claims(self, value):
        self.kubectl("delete", "statefulset", RELEASE, "--cascade=orphan")
        self.helm("upgrade", "--reuse-values", "--set", value)

    def check_size_of_volumes_changes_without_restart(self):
        """Leaves out the manual's first step, because directories cannot be expanded."""
        self.change_claims("storage.size=30Gi")
        self.wait_for_rollout()
        self.assertEqual(self.pods.stops, [])

    def check_volume_can_be_added(self):
        """Kubernetes does not roll pods that lack a volume, and recreates a pod only once the lower ones have it."""
        self.change_claims("storage.additional[0].name=disk2")
        names = [f"{RELEASE}-{number}" for number in range(3)]
        for name in names:
            self.kubectl("delete", "pod", name)
            self.kubectl("wait", "--for=create", f"pod/{name}", f"--timeout={processes.DEADLINE_S}s")
            self.kubectl("wait", "--for=condition=Ready", f"pod/{name}", f"--timeout={processes.DEADLINE_S}s")
            self.assertTrue((self.data_of(name, "disk2") / "meta.properties").exists())
        self.wait_for_rollout()
        self.assertEqual(self.pods.stops, [(name, []) for name in names])
        self.assert_records_remain()

    def check_logins_can_be_turned_on(self):
        self.helm("upgrade", "--reuse-values", "--set", "auth.secretName=logins")
        self.kubectl("delete", "pods", f"--selector=app.kubernetes.io/instance={RELEASE}")
        self.wait_for_rollout()
        self.assertIn("admin", self.moldau("security", "check"))
        self.assert_records_remain()


if __name__ == "__main__":
    unittest.main()
