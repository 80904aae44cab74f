"""A real control plane of Kubernetes on loopback: etcd, API server, controller manager and scheduler, from conda-forge.

Its volumes are directories that every machine reaches. kubelet.py adds the machines.
"""

import json
import os
import secrets
import ssl
import subprocess
import urllib.error
import urllib.request

import containers
import processes
import secured

ZONES = ("zone-a", "zone-b", "zone-c")
ZONE_LABEL = "topology.kubernetes.io/zone"
MACHINE_SUBNET = "10.87.1"
VOLUMES = 80
CONTROLLERS = (
    "statefulset,job,endpointslice,disruption,serviceaccount,garbagecollector,persistentvolume-binder,pvc-protection"
)


def helm_program():
    """Installs Helm. MOLDAU_HELM_VERSION chooses another version. Raises Unavailable."""
    return containers.conda_programs(f"kubernetes-helm={os.environ.get('MOLDAU_HELM_VERSION', '4')}") / "helm"


def install():
    """Returns the programs by their names. Raises Unavailable."""
    folder = containers.conda_programs(
        "kubernetes-server=1.34", "kubernetes-node=1.34", "kubernetes-client=1.34", "etcd"
    )
    return {"helm": helm_program()} | {program.name: program for program in folder.iterdir()}


class ControlPlane:
    """Requires: a network namespace of the test's own."""

    def __init__(self, programs, folder):
        self._programs, self.folder, self._servers = programs, folder, []
        self._token = secrets.token_hex()
        self.config = folder / "kubeconfig"
        # Helm and kubectl see nothing of the user's own clusters.
        self._environment = {"PATH": os.environ["PATH"], "HOME": str(folder), "KUBECONFIG": str(self.config)}
        self._start_api_server()
        common = (f"--kubeconfig={self.config}", "--leader-elect=false", "--secure-port=0", "--kube-api-qps=200")
        self._add_volumes()
        self.start("kube-controller-manager", *common, f"--controllers={CONTROLLERS}")
        self.start("kube-scheduler", *common)

    def start(self, program, *flags, prefix=(), name=None):
        """Starts a server that close() ends."""
        name = name or program
        command = [*prefix, self._programs[program], *flags]
        self._servers.append(processes.Server(name, command, self.folder / f"{name}.log", keeps_lines=False))
        return self._servers[-1]

    def _start_api_server(self):
        ports = processes.free_ports(3)
        store, peers = (f"http://127.0.0.1:{port}" for port in ports[:2])
        self._url = f"https://127.0.0.1:{ports[2]}"
        authority = secured.Authority(self.folder)
        identity = authority.issue("api")
        secured.openssl("genrsa", "-out", self.folder / "signing.key", 2048)
        (self.folder / "tokens").write_text(f"{self._token},test,1,system:masters\n")
        cluster = {"server": self._url, "certificate-authority": str(authority.certificate)}
        config = {
            "clusters": [{"name": "test", "cluster": cluster}],
            "users": [{"name": "test", "user": {"token": self._token}}],
            "contexts": [{"name": "test", "context": {"cluster": "test", "user": "test"}}],
            "current-context": "test",
        }
        self.config.write_text(json.dumps(config))
        self.config.chmod(0o600)
        context = ssl.create_default_context(cafile=authority.certificate)
        context.verify_flags &= ~ssl.VERIFY_X509_STRICT
        handlers = (urllib.request.ProxyHandler({}), urllib.request.HTTPSHandler(context=context))
        self._opener = urllib.request.build_opener(*handlers)
        self.start(
            "etcd",
            f"--data-dir={self.folder}/etcd",
            f"--listen-client-urls={store}",
            f"--advertise-client-urls={store}",
            f"--listen-peer-urls={peers}",
            "--unsafe-no-fsync",
        )
        server = self.start(
            "kube-apiserver",
            f"--etcd-servers={store}",
            "--bind-address=127.0.0.1",
            f"--advertise-address={MACHINE_SUBNET}.1",
            f"--secure-port={ports[2]}",
            f"--tls-cert-file={identity}",
            f"--tls-private-key-file={identity}",
            f"--token-auth-file={self.folder}/tokens",
            "--kubelet-preferred-address-types=InternalIP",
            "--authorization-mode=RBAC",
            "--service-account-issuer=https://kubernetes.default.svc",
            f"--service-account-key-file={self.folder}/signing.key",
            f"--service-account-signing-key-file={self.folder}/signing.key",
            "--service-cluster-ip-range=10.96.0.0/24",
            "--disable-admission-plugins=TaintNodesByCondition",
            "--feature-gates=PodTopologyLabelsAdmission=true",  # the default from 1.35 on
        )
        processes.wait_until(self._is_ready, "the API server", 3 * processes.DEADLINE_S, 0.5, server)

    def _is_ready(self):
        try:
            return self.call("GET", "/api/v1/namespaces/default") and self.call("GET", "/readyz") == "ok"
        except OSError:
            return False

    def _add_volumes(self):
        for number in range(VOLUMES):
            spec = {"capacity": {"storage": "1Ti"}, "accessModes": ["ReadWriteOnce"]}
            directory = self.folder / f"volumes/volume-{number}"
            directory.mkdir(parents=True)
            spec["local"] = {"path": str(directory)}
            anywhere = {"matchExpressions": [{"key": ZONE_LABEL, "operator": "Exists"}]}
            spec["nodeAffinity"] = {"required": {"nodeSelectorTerms": [anywhere]}}
            self.call("POST", "/api/v1/persistentvolumes", {"metadata": {"name": f"volume-{number}"}, "spec": spec})

    def add_namespace(self, name):
        """The namespace admits only pods that meet the standard "restricted"."""
        labels = {"pod-security.kubernetes.io/enforce": "restricted"}
        self.call("POST", "/api/v1/namespaces", {"metadata": {"name": name, "labels": labels}})

    def open(self, method, path, body=None, timeout_s=processes.DEADLINE_S):
        form = "application/merge-patch+json" if method == "PATCH" else "application/json"
        headers = {"Authorization": f"Bearer {self._token}", "Content-Type": form}
        request = urllib.request.Request(self._url + path, body and json.dumps(body).encode(), headers, method=method)
        return self._opener.open(request, timeout=timeout_s)

    def call(self, method, path, body=None):
        """Returns the response, or None if there is no such object."""
        try:
            with self.open(method, path, body) as response:
                return json.load(response) if "json" in response.headers["Content-Type"] else response.read().decode()
        except urllib.error.HTTPError as error:
            if error.code == 404:
                return None
            raise OSError(f"{method} {path}: {error.read().decode()}") from error

    def run(self, program, *words, stdin=None, check=True):
        """Runs helm or kubectl."""
        done = subprocess.run(
            [self._programs[program], *map(str, words)],
            env=self._environment,
            input=stdin,
            capture_output=True,
            text=True,
            timeout=4 * processes.DEADLINE_S,
        )
        if check and done.returncode != 0:
            raise RuntimeError(f"{program} {words} ended with status {done.returncode}:\n{done.stderr}")
        return done

    def close(self):
        for server in reversed(self._servers):
            server.kill()
