"""Stands in for kubelet, cluster DNS and kube-proxy: runs the pods of one namespace in containers.

It knows the fields that Moldau's chart uses. Names and node ports follow the EndpointSlices; a service's name leads
directly to its pods. Resource limits and network policies are not enforced.
"""

import base64
import itertools
import os
import pathlib
import re
import subprocess
import threading
import time
import urllib.request

import processes
import secured
from control_plane import MACHINE_SUBNET

NETWORK, POD_SUBNET = "pods", "10.87.2"
SYNC_S = 0.5
HOSTS_BYTES = 16384
_addresses = (f"{POD_SUBNET}.{number}" for number in itertools.count(2))


def create_network(engine):
    engine.podman("network", "create", "--disable-dns", f"--subnet={POD_SUBNET}.0/24", NETWORK)
    subprocess.run(["ip", "address", "add", f"{MACHINE_SUBNET}.1/24", "dev", "lo"], check=True)


def expand(text, variables):
    """Replaces $(NAME) and $$, as Kubernetes does in commands and variables."""
    return re.sub(r"\$\$|\$\(([^)]*)\)", lambda found: variables.get(found[1], found[0]) if found[1] else "$", text)


class Pod:
    def __init__(self, kubelet, stored):
        self._kubelet, self._api, self._stored = kubelet, kubelet.api, stored
        self.name, self.uid = stored["metadata"]["name"], stored["metadata"]["uid"]
        self.owner = stored["metadata"]["generateName"]
        self._path = f"{kubelet.path}/pods/{self.name}"
        (self._spec,) = stored["spec"]["containers"]
        assert "initContainers" not in stored["spec"] and "args" not in self._spec
        self.address = next(_addresses)
        self.host_address = self._api.call("GET", f"/api/v1/nodes/{stored['spec']['nodeName']}")["status"]["addresses"][
            0
        ]["address"]
        self.container, self.log, self.has_ended = None, "", False
        self.directories = {}  # by the volume's name
        self._published = {}

    def _files_of(self, kind, source):
        name = source.get("secretName") or source["name"]
        data = self._api.call("GET", f"{self._kubelet.path}/{kind.lower()}s/{name}")["data"]
        decode = base64.b64decode if kind == "secret" else str.encode
        items = source.get("items") or [{"key": key, "path": key} for key in data]
        return {item["path"]: decode(data[item["key"]]) for item in items}

    def _sync_volumes(self):
        for volume in self._stored["spec"]["volumes"]:
            name = volume["name"]
            if "persistentVolumeClaim" in volume or "emptyDir" in volume:
                self.directories[name] = self.directories.get(name) or self._make_writable(volume)
                continue
            files = {}
            for source in volume["projected"]["sources"] if "projected" in volume else [volume]:
                (kind,) = source.keys() - {"name"}
                files |= self._files_of(kind, source[kind])
            self.directories[name] = self._api.folder / self.uid / name
            if files != self._published.get(name):
                secured.publish_files(self.directories[name], files)
                self._published[name] = files

    def _make_writable(self, volume):
        directory = self._api.folder / self.uid / volume["name"]
        if claim := volume.get("persistentVolumeClaim"):
            bound = self._api.call("GET", f"{self._kubelet.path}/persistentvolumeclaims/{claim['claimName']}")
            stored = self._api.call("GET", f"/api/v1/persistentvolumes/{bound['spec']['volumeName']}")
            directory = pathlib.Path(stored["spec"]["hostPath"]["path"])
        directory.mkdir(parents=True, exist_ok=True)
        os.chown(directory, 0, self._stored["spec"]["securityContext"]["fsGroup"])
        directory.chmod(0o2770)
        return directory

    def _variables(self):
        labels = {f"metadata.labels['{key}']": value for key, value in self._stored["metadata"]["labels"].items()}
        fields = labels | {"metadata.name": self.name, "status.hostIP": self.host_address}
        variables = {}
        for each in self._spec.get("env", []):
            if "valueFrom" in each:
                variables[each["name"]] = fields.get(each["valueFrom"]["fieldRef"]["fieldPath"], "")
            else:
                variables[each["name"]] = expand(each.get("value", ""), variables)
        return variables

    def _start(self):
        context, limits = self._stored["spec"]["securityContext"], self._spec["securityContext"]
        variables = self._variables()
        program, *arguments = (expand(word, variables) for word in self._spec["command"])
        flags = [f"--network={NETWORK}", f"--ip={self.address}", f"--hostname={self.name}", f"--entrypoint={program}"]
        flags += ["--no-hosts", f"--volume={self._kubelet.hosts_file}:/etc/hosts:ro", "--image-volume=ignore"]
        flags += [f"--user={context['runAsUser']}", f"--group-add={context['fsGroup']}"]
        flags += [f"--cap-drop={name}" for name in limits["capabilities"]["drop"]]
        flags += [] if limits["allowPrivilegeEscalation"] else ["--security-opt=no-new-privileges"]
        flags += ["--read-only", "--read-only-tmpfs=false"] if limits.get("readOnlyRootFilesystem") else []
        for mount in self._spec["volumeMounts"]:
            mode = "ro" if mount.get("readOnly") else "rw"
            flags.append(f"--volume={self.directories[mount['name']]}:{mount['mountPath']}:{mode}")
        self.container = self._kubelet.engine.start(*flags, variables=variables, command=arguments)
        self.process_id = self.container.inspect("{{.State.Pid}}")

    def passes(self, probe):
        target = self._spec[probe]["httpGet"]
        (port,) = (each["containerPort"] for each in self._spec["ports"] if each["name"] == target["port"])
        try:
            opener = urllib.request.build_opener(urllib.request.ProxyHandler({}))
            opener.open(
                f"http://{self.address}:{port}{target['path']}", timeout=self._spec[probe]["timeoutSeconds"]
            ).close()
        except OSError:
            return False
        return True

    def _report(self, phase, is_ready):
        status = {"phase": phase, "hostIP": self.host_address, "podIP": self.address, "podIPs": [{"ip": self.address}]}
        status["conditions"] = [{"type": "Ready", "status": str(is_ready)}]
        self._api.call("PATCH", f"{self._path}/status", {"status": status})

    def _is_deleted(self):
        stored = self._api.call("GET", self._path)
        return not stored or stored["metadata"]["uid"] != self.uid or "deletionTimestamp" in stored["metadata"]

    def run(self):
        """Runs the pod until it is deleted. A container that ends is not restarted: for a node, that fails the test."""
        self._sync_volumes()
        self._start()
        reported = None
        while not self._kubelet.is_closed and not self._is_deleted():
            if not self.has_ended:
                self._sync_volumes()
                state = self._observe()
                if state != reported:
                    self._report(*(reported := state))
            time.sleep(SYNC_S)
        if not self._kubelet.is_closed:
            self._kubelet.note_stop(self)
            grace = self._stored["spec"]["terminationGracePeriodSeconds"]
            self._kubelet.engine.podman("stop", f"--time={grace}", self.container.name)
        self.log, self.has_ended = self.container.log(), True
        self._kubelet.engine.podman("rm", "--force", "--time=0", self.container.name)
        if self._kubelet.after_stop:
            self._kubelet.after_stop(self)
        if not self._kubelet.is_closed:
            self._api.call("DELETE", self._path, {"gracePeriodSeconds": 0})

    def _observe(self):
        if os.path.exists(f"/proc/{self.process_id}"):
            return "Running", "readinessProbe" not in self._spec or self.passes("readinessProbe")
        status, self.log, self.has_ended = self.container.wait_for_exit(), self.container.log(), True
        if self._stored["spec"]["restartPolicy"] == "Always":
            raise RuntimeError(f"{self.name} ended with status {status}:\n{self.log[-3000:]}")
        return "Failed" if status else "Succeeded", False


class Kubelet:
    def __init__(self, engine, api, namespace):
        self.engine, self.api, self._namespace = engine, api, namespace
        self.path = f"/api/v1/namespaces/{namespace}"
        self.hosts_file = api.folder / f"hosts-{namespace}"
        self.hosts_file.touch()
        self.pods = {}  # the latest of each name
        self.history = []  # all pods
        self.stops = []  # the name of each stopped pod, with those of the others that were down or not in sync
        self.after_stop = None  # called with a pod whose container has stopped
        self.is_closed = False
        self._routes, self._threads, self._failures = None, [], []
        self._spawn(self._run)

    def _spawn(self, work):
        def guarded():
            try:
                work()
            except Exception as failure:
                self._failures.append(failure)

        self._threads.append(threading.Thread(target=guarded, daemon=True))
        self._threads[-1].start()

    def _run(self):
        while not self.is_closed:
            self._sync_routes()
            for stored in self.api.call("GET", f"{self.path}/pods")["items"]:
                if "nodeName" in stored["spec"] and all(pod.uid != stored["metadata"]["uid"] for pod in self.history):
                    pod = Pod(self, stored)
                    self.pods[pod.name] = pod
                    self.history.append(pod)
                    self._spawn(pod.run)
            time.sleep(SYNC_S)

    def _sync_routes(self):
        services = {
            each["metadata"]["name"]: each["spec"] for each in self.api.call("GET", f"{self.path}/services")["items"]
        }
        names, rules = ["127.0.0.1 localhost"], []
        for each in self.api.call("GET", f"/apis/discovery.k8s.io/v1/namespaces/{self._namespace}/endpointslices")[
            "items"
        ]:
            service = each["metadata"]["labels"]["kubernetes.io/service-name"]
            domain = f"{service}.{self._namespace}.svc.cluster.local"
            for endpoint in each["endpoints"] or []:
                if not endpoint["conditions"]["ready"]:
                    continue
                address = endpoint["addresses"][0]
                names.append(f"{address} {domain} {service}")
                if "hostname" in endpoint:
                    names.append(f"{address} {endpoint['hostname']}.{domain}")
                if port := services[service]["ports"][0].get("nodePort"):
                    rules.append(
                        f"ip daddr {MACHINE_SUBNET}.0/24 tcp dport {port} dnat to {address}:{each['ports'][0]['port']}"
                    )
        if (names, rules) == self._routes:
            return
        self._routes = names, rules
        # The containers have mounted this very file, and must never find it empty.
        with open(self.hosts_file, "r+", encoding="ascii") as file:
            file.write("\n".join(names).ljust(HOSTS_BYTES, "\n"))
        chain = "\n".join(["type nat hook output priority -100", *rules])
        script = f"table ip ports\nflush table ip ports\ntable ip ports {{ chain output {{\n{chain}\n}}\n}}\n"
        subprocess.run(["nft", "-f", "-"], input=script, text=True, check=True)

    def note_stop(self, stopped):
        """Compares the pods of one StatefulSet."""
        others = [pod for pod in list(self.pods.values()) if pod is not stopped and pod.owner == stopped.owner]
        if not stopped.has_ended:
            self.stops.append((stopped.name, [pod.name for pod in others if not pod.passes("readinessProbe")]))

    def logs(self):
        return {
            f"{pod.name} {pod.uid}": pod.log or (pod.container.log() if pod.container else "") for pod in self.history
        }

    def log_ends(self):
        return "".join(f"\n--- {name}\n{log[-1500:]}" for name, log in self.logs().items())

    def wait_until(self, reached, what):
        """Fails at once if a pod cannot run. A rollout of all pods is one wait, so its deadline is longer."""

        def checked():
            if self._failures:
                raise self._failures[0]
            return reached()

        return processes.wait_until(checked, lambda: what + self.log_ends(), 2 * processes.DEADLINE_S, SYNC_S)

    def close(self):
        self.is_closed = True
        for thread in self._threads:
            thread.join(processes.DEADLINE_S)
