#!/usr/bin/env python3
"""A real control plane accepts the Helm chart, and its pods form clusters in real containers.

No kubelet runs: tests/lib/kubelet.py starts the pods. Needs what tests/lib/containers.py needs, and micromamba, nft
and kcat.
"""

import base64
import concurrent.futures
import json
import pathlib
import shutil
import ssl
import subprocess
import tempfile
import unittest

from charts import CHART, CONFIGURATIONS, former_chart

# isort: split
import containers
import control_plane
import kubelet
import processes
import secured
from apache_kafka import Unavailable

RELEASE = "events"
IMAGE = ("--set", "image.repository=localhost/moldau,image.tag=latest")
# As people type and save them. The password is the first line, without a byte order mark.
PASSWORDS = {
    "admin": " Adm1n \"a\" 'b' \\n $HOME ${dir:/etc:passwd} $(id) `id` ü; ",
    "node": 'N0de\\"${x:y}%s\\',
    "alice": "Al1ce \"a\" 'b' \\ $HOME",
    "stranger": "Str4nger",
}


def setUpModule():
    global engine, api
    try:
        programs = control_plane.install()
        engine = containers.Engine()
    except Unavailable as reason:
        raise unittest.SkipTest(str(reason)) from None
    kubelet.create_network(engine)
    folder = tempfile.TemporaryDirectory(prefix="moldau-kubernetes-")
    unittest.addModuleCleanup(folder.cleanup)
    api = control_plane.ControlPlane(programs, pathlib.Path(folder.name))
    unittest.addModuleCleanup(api.close)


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
                api.run("helm", "install", *release, CHART, "--values", values, "--no-hooks")
                objects = "".join(api.run("helm", "get", part, *release).stdout for part in ("manifest", "hooks"))
                strictly = ("--dry-run=server", "--validate=strict", "--namespace", namespace)
                checked = api.run("kubectl", "apply", *strictly, "--filename=-", stdin=objects)
                self.assertNotIn("PodSecurity", checked.stderr)

                def count_scheduled(path=f"/api/v1/namespaces/{namespace}/pods"):
                    return sum("nodeName" in pod["spec"] for pod in api.call("GET", path)["items"])

                processes.wait_until(lambda count=pods[name]: count_scheduled() == count, "the pods", poll_s=0.5)
                api.run("helm", "uninstall", *release)


class RunningRelease(unittest.TestCase):
    NAMESPACE = None

    def setUp(self):
        api.add_namespace(self.NAMESPACE)
        self.files = pathlib.Path(self.enterContext(tempfile.TemporaryDirectory()))
        self.authority = secured.Authority(self.files)
        self.kubelet = kubelet.Kubelet(engine, api, self.NAMESPACE)
        self.addCleanup(self.kubelet.close)
        self.issue_certificate()
        logins = {"admin-password": f"\ufeff{PASSWORDS['admin']}\r\n", "node-password": f"{PASSWORDS['node']}\n"}
        self.set_secret("logins", logins)

    def set_secret(self, name, texts):
        data = {key: base64.b64encode(text.encode()).decode() for key, text in texts.items()}
        path, secret = f"{self.kubelet.path}/secrets", {"metadata": {"name": name}, "data": data}
        api.call("PATCH", f"{path}/{name}", secret) or api.call("POST", path, secret)

    def issue_certificate(self):
        """Returns the new certificate, which the secret now has."""
        hosts = [f"DNS:*.{RELEASE}-{pool}.{self.NAMESPACE}.svc.cluster.local" for pool in ("nodes", "controllers")]
        hosts += [f"DNS:{RELEASE}{service}" for service in ("", "-registry", "-console")]
        hosts += [f"IP:{control_plane.MACHINE_SUBNET}.{number}" for number in (1, 2, 3)]
        self.authority.issue("tls", hosts=",".join(hosts))
        self.set_secret("tls", {name: (self.files / name).read_text() for name in ("tls.crt", "tls.key", "ca.crt")})
        return (self.files / "tls.crt").read_text()

    def helm(self, verb, *flags, chart=CHART, check=True):
        """Waits for the hooks, and shows the logs of the pods if that takes too long."""
        words = (verb, RELEASE, chart, "--namespace", self.NAMESPACE, *IMAGE, *flags)
        running = concurrent.futures.ThreadPoolExecutor(1).submit(api.run, "helm", *words, check=False)
        self.kubelet.wait_until(running.done, f"helm {verb}")
        if check and running.result().returncode != 0:
            self.fail(f"{running.result().stderr}\n{self.kubelet.log_ends()}")
        return running.result()

    def kubectl(self, *words):
        return api.run("kubectl", "--namespace", self.NAMESPACE, *words).stdout

    def wait_for_rollout(self):
        def is_complete(stored):
            status, count = stored["status"], stored["spec"]["replicas"]
            is_current = status.get("observedGeneration") == stored["metadata"]["generation"]
            return is_current and status.get("updatedReplicas") == status.get("readyReplicas") == count

        path = f"/apis/apps/v1/namespaces/{self.NAMESPACE}/statefulsets"
        self.kubelet.wait_until(lambda: all(map(is_complete, api.call("GET", path)["items"])), "the rollout")

    def moldau(self, *words, pod=f"{RELEASE}-0", **options):
        """Runs a command as `kubectl exec` would."""
        return self.kubelet.pods[pod].container.run("moldau", *words, **options).stdout

    def assert_rolled_one_at_a_time(self):
        self.assertEqual(self.kubelet.stops, [(f"{RELEASE}-{number}", []) for number in (2, 1, 0)])
        self.kubelet.stops.clear()


class SecuredTest(RunningRelease):
    NAMESPACE = "secured"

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
        self.set_secret("users", {"alice": PASSWORDS["alice"] + "\n", "password": PASSWORDS["stranger"]})
        self.helm("install", "--values", CONFIGURATIONS["secured"])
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
            pod = self.kubelet.pods[f"{RELEASE}-{number}"]
            zone = control_plane.ZONES[int(pod.host_address[-1]) - 1]
            self.assertIn(f"(id: {number} rack: {zone} ", brokers)
            self.assertTrue(list(pod.directories["disk2"].glob("data/orders-*")))
            self.assertEqual((pod.directories["data"] / "data/meta.properties").stat().st_uid, 4711)
        self.assertTrue(all(zone in brokers for zone in control_plane.ZONES))
        self.assertIn("86400000000", self.moldau("config", "describe", "--topic", "orders", "retention.ms"))
        self.assertIn("alice", self.moldau("quota", "list"))
        self.assertIn("orders-value", self.moldau("schema", "list"))
        self.assertIn("orders-value", self.moldau("export"))
        self.kubelet.pods[f"{RELEASE}-0"].container.run("nc", "-z", f"{RELEASE}-console", "8080")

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
        nodes = {name: pod for name, pod in self.kubelet.pods.items() if not pod.has_ended}
        certificate = self.issue_certificate()
        for name, pod in nodes.items():
            # The other listeners require a client's certificate, but TLS 1.3 shows the server's first.
            for port in (9093,) if "controller" in name else (9092, 9094, 9095, 8081, 8080):
                target = (pod.address, port)
                self.kubelet.wait_until(lambda at=target: ssl.get_server_certificate(at) == certificate, f"{target}")
        self.assertEqual((len(nodes), self.kubelet.stops), (6, []))
        # The others must connect to the new process, with their renewed certificates.
        self.kubectl("delete", "pod", f"{RELEASE}-1")
        self.wait_for_rollout()
        self.moldau("cluster", "health", "--wait")

    def check_later_changes(self):
        self.kubelet.stops.clear()
        self.set_secret("users", {"alice": "Al1ce's second"})
        self.helm("upgrade", "--reuse-values")
        self.assertEqual(self.kcat("alice", "-P", "-t", "orders", password="Al1ce's second", stdin="x\n").returncode, 0)
        self.assertIn("Authentication failed", self.kcat("alice", "-L", "-m", "3").stderr)
        self.helm("upgrade", "--reuse-values", "--set", r"apply.config.min\.insync\.replicas=3")
        self.assertIn("min.insync.replicas: 3", self.moldau("export"))
        mistake = ("--set-json", 'apply.topics=[{"name": "t", "config": {"retension.ms": 1}}]')
        self.assertNotEqual(self.helm("upgrade", "--reuse-values", *mistake, check=False).returncode, 0)
        self.assertIn("retension.ms", self.kubelet.history[-1].log)
        self.assertEqual(self.kubelet.stops, [])

    def check_passwords_stay_secret(self):
        kinds = "all,configmaps,controllerrevisions,networkpolicies,events"
        release = api.run("helm", "get", "all", RELEASE, "--namespace", self.NAMESPACE).stdout
        texts = [self.kubectl("get", kinds, "--output=json"), release, *self.kubelet.logs().values()]
        process = pathlib.Path("/proc", self.kubelet.pods[f"{RELEASE}-0"].process_id)
        texts += [(process / name).read_text() for name in ("cmdline", "environ", "root/tmp/server.properties")]
        for word in ("Adm1n", "N0de", "Al1ce", "Str4nger"):
            self.assertEqual([text for text in texts if word in text], [])


class UpgradeTest(RunningRelease):
    NAMESPACE = "upgrade"
    RECORDS = "".join(f"{number}\n" for number in range(1000))

    def identities(self):
        """Returns the ids of cluster, node and directory that each volume has."""
        volumes = (self.kubelet.pods[f"{RELEASE}-{number}"].directories["data"] for number in range(3))
        return [(volume / "data/meta.properties").read_text() for volume in volumes]

    def assert_records_remain(self):
        self.assertEqual(self.moldau("consume", "orders", "--from-beginning", "--exit-at-end"), self.RECORDS)

    def test_release_of_the_former_chart_upgrades(self):
        try:
            former = former_chart(self.files / "former")
        except Unavailable as reason:
            self.skipTest(str(reason))
        self.helm("install", "--set", r"tls.secretName=tls,config.moldau\.shards=1", chart=former)
        self.wait_for_rollout()
        client = "security.protocol=SSL\nssl.truststore.location=/etc/moldau/tls/ca.crt\n"
        self.kubelet.pods[f"{RELEASE}-0"].container.run("tee", "/tmp/client", stdin=client)
        flags = ("--bootstrap", f"{RELEASE}:9092", "--command-config", "/tmp/client")
        self.moldau("topic", "create", "orders", "--partitions", "1", *flags)
        self.moldau("produce", "orders", *flags, stdin=self.RECORDS)
        identities = self.identities()

        self.helm("upgrade", "--reuse-values")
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
        self.kubelet.after_stop = lambda pod: pod.name.endswith("2") and shutil.rmtree(pod.directories["data"] / "data")
        self.helm("upgrade", "--reuse-values", "--set", "podLabels.rollout=second")
        self.wait_for_rollout()
        self.kubelet.after_stop = None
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
        self.assertEqual(self.kubelet.stops, [])

    def check_volume_can_be_added(self):
        """Kubernetes does not roll pods that lack a volume, and recreates a pod only once the lower ones have it."""
        self.change_claims("storage.additional[0].name=disk2")
        names = [f"{RELEASE}-{number}" for number in range(3)]
        for name in names:
            self.kubectl("delete", "pod", name)
            self.kubectl("wait", "--for=create", f"pod/{name}", f"--timeout={processes.DEADLINE_S}s")
            self.kubectl("wait", "--for=condition=Ready", f"pod/{name}", f"--timeout={processes.DEADLINE_S}s")
            self.assertTrue((self.kubelet.pods[name].directories["disk2"] / "data/meta.properties").exists())
        self.wait_for_rollout()
        self.assertEqual(self.kubelet.stops, [(name, []) for name in names])
        self.assert_records_remain()

    def check_logins_can_be_turned_on(self):
        self.helm("upgrade", "--reuse-values", "--set", "auth.secretName=logins")
        self.kubectl("delete", "pods", f"--selector=app.kubernetes.io/instance={RELEASE}")
        self.wait_for_rollout()
        self.assertIn("admin", self.moldau("security", "check"))
        self.assert_records_remain()


if __name__ == "__main__":
    unittest.main()
