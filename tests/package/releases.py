"""Releases of the Helm chart on a real Kubernetes with three machines, in namespaces of the test.

Needs what tests/lib/containers.py needs, and micromamba, containerd and the CNI plugins. MOLDAU_POD_LOGS names a folder
that gets the logs of all pods at the end.
"""

import base64
import concurrent.futures
import os
import pathlib
import shutil
import signal
import tempfile
import unittest

from charts import CHART

# isort: split
import containers
import control_plane
import kubelet
import secured
from apache_kafka import Unavailable
from cluster_dns import ClusterDns
from pods import Pods

RELEASE = "events"
IMAGE = ("--set", "image.repository=localhost/moldau,image.tag=latest,image.pullPolicy=Never")
# As people type and save them. The password is the first line, without a byte order mark.
PASSWORDS = {
    "admin": " Adm1n \"a\" 'b' \\n $HOME ${dir:/etc:passwd} $(id) `id` ü; ",
    "node": 'N0de\\"${x:y}%s\\',
    "alice": "Al1ce \"a\" 'b' \\ $HOME",
    "stranger": "Str4nger",
}


def start_kubernetes(install=None):
    """Sets `api` and `dns` until the end of the module's tests.

    `install` is called with the folder of images while this machine's network is still there.
    """
    global api, dns
    signal.signal(signal.SIGTERM, signal.default_int_handler)
    folder = pathlib.Path(unittest.enterModuleContext(tempfile.TemporaryDirectory(prefix="moldau-kubernetes-")))
    images = folder / "images"
    try:
        programs = control_plane.install()
        kubelet.prepare(images)
        containers.build_image(images / "moldau.tar")
        if install:
            install(images)
        containers.enter_namespaces(folder)
    except Unavailable as reason:
        raise unittest.SkipTest(str(reason)) from None
    (folder / "logs").mkdir()
    if kept := os.environ.get("MOLDAU_POD_LOGS"):
        unittest.addModuleCleanup(shutil.copytree, folder / "logs", kept, dirs_exist_ok=True)
    kubelet.create_network()
    api = control_plane.ControlPlane(programs, folder)
    unittest.addModuleCleanup(api.close)
    dns = unittest.enterModuleContext(ClusterDns(api, containers.NAME_SERVER))
    unittest.addModuleCleanup(dns.shutdown)
    kubelet.start_machines(api, images)
    return api


class RunningRelease(unittest.TestCase):
    def begin(self, namespace):
        """Creates the namespace, with the secrets that the sample configurations name."""
        self.namespace = namespace
        api.add_namespace(self.namespace)
        self.files = pathlib.Path(self.enterContext(tempfile.TemporaryDirectory()))
        self.authority = secured.Authority(self.files)
        self.pods = Pods(api, namespace)
        self.addCleanup(self.kubectl, "delete", "statefulsets,jobs,pods,services", "--all", "--now")
        self.issue_certificate()
        logins = {"admin-password": f"\ufeff{PASSWORDS['admin']}\r\n", "node-password": f"{PASSWORDS['node']}\n"}
        self.set_secret("logins", logins)
        self.set_secret("users", {"alice": PASSWORDS["alice"] + "\n", "password": PASSWORDS["stranger"]})

    def set_secret(self, name, texts):
        data = {key: base64.b64encode(text.encode()).decode() for key, text in texts.items()}
        path, secret = f"/api/v1/namespaces/{self.namespace}/secrets", {"metadata": {"name": name}, "data": data}
        api.call("PATCH", f"{path}/{name}", secret) or api.call("POST", path, secret)

    def issue_certificate(self):
        """Returns the new certificate, which the secret now has."""
        hosts = [f"DNS:*.{RELEASE}-{pool}.{self.namespace}.svc.cluster.local" for pool in ("nodes", "controllers")]
        hosts += [f"DNS:{RELEASE}{service}" for service in ("", "-registry", "-console")]
        hosts.append(f"DNS:{RELEASE}.{self.namespace}.svc.cluster.local")
        hosts += [f"IP:{control_plane.MACHINE_SUBNET}.{number}" for number in (1, 2, 3)]
        self.authority.issue("tls", hosts=",".join(hosts))
        self.set_secret("tls", {name: (self.files / name).read_text() for name in ("tls.crt", "tls.key", "ca.crt")})
        return (self.files / "tls.crt").read_text()

    def helm(self, verb, *flags, chart=CHART, check=True):
        """Waits for the hooks, and shows the logs of the pods if that takes too long."""
        words = (verb, RELEASE, chart, "--namespace", self.namespace, *IMAGE, *flags)
        running = concurrent.futures.ThreadPoolExecutor(1).submit(api.run, "helm", *words, check=False)
        self.pods.wait_until(running.done, f"helm {verb}")
        if check and running.result().returncode != 0:
            self.fail(f"{running.result().stderr}\n{self.pods.describe()}")
        return running.result()

    def kubectl(self, *words, **options):
        return api.run("kubectl", "--namespace", self.namespace, *words, **options).stdout

    def wait_for_rollout(self):
        def is_complete(stored):
            status, count = stored["status"], stored["spec"]["replicas"]
            is_current = status.get("observedGeneration") == stored["metadata"]["generation"]
            return is_current and status.get("updatedReplicas") == status.get("readyReplicas") == count

        path = f"/apis/apps/v1/namespaces/{self.namespace}/statefulsets"
        self.pods.wait_until(lambda: all(map(is_complete, api.call("GET", path)["items"])), "the rollout")

    def execute(self, *words, pod=f"{RELEASE}-0", stdin=None):
        return self.kubectl("exec", f"--stdin={stdin is not None}", pod, "--", *words, stdin=stdin)

    def moldau(self, *words, **options):
        return self.execute("moldau", *words, **options)

    def data_of(self, pod, claim="data"):
        """Returns the log directory on a volume."""
        volume = self.kubectl("get", "pvc", f"{claim}-{pod}", "--output=jsonpath={.spec.volumeName}")
        return api.folder / "volumes" / volume / "data"

    def assert_rolled_one_at_a_time(self):
        self.assertEqual(self.pods.stops, [(f"{RELEASE}-{number}", []) for number in (2, 1, 0)])
        self.pods.stops.clear()
