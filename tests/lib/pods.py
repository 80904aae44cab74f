"""Watches the pods of one namespace of Kubernetes, and keeps their logs, which the kubelet deletes with them."""

import contextlib
import json
import threading

import processes


def is_ready(pod):
    conditions = {each["type"]: each["status"] for each in pod["status"].get("conditions", [])}
    return conditions.get("Ready") == "True" and "deletionTimestamp" not in pod["metadata"]


def count_restarts(pod):
    return sum(each["restartCount"] for each in pod["status"].get("containerStatuses", []))


class Pods:
    def __init__(self, api, namespace):
        self._api, self._namespace = api, namespace
        self._logs = api.folder / "logs" / namespace
        self._logs.mkdir(parents=True)
        self.latest = {}  # by name; also deleted ones
        self.stops = []  # the name of each stopped node, with the others of its StatefulSet that were not ready
        self._restarted = set()
        events = api.open("GET", f"/api/v1/namespaces/{namespace}/pods?watch=true&resourceVersion=0", timeout_s=None)
        threading.Thread(target=self._watch, args=(events,), daemon=True).start()

    def _watch(self, events):
        stopped = set()
        with events, contextlib.suppress(OSError):
            for line in events:
                pod = json.loads(line)["object"]
                name, uid = pod["metadata"]["name"], pod["metadata"]["uid"]
                self.latest[name] = pod
                self._keep_logs(pod["metadata"])
                if count_restarts(pod):
                    self._restarted.add(name)
                is_node = pod["spec"]["restartPolicy"] == "Always"
                if is_node and "deletionTimestamp" in pod["metadata"] and uid not in stopped:
                    stopped.add(uid)
                    self.stops.append((name, self._unready_siblings(name)))

    def _unready_siblings(self, name):
        siblings = (
            other for other in self.latest if other != name and other.rpartition("-")[0] == name.rpartition("-")[0]
        )
        return [other for other in siblings if not is_ready(self.latest[other])]

    def _keep_logs(self, metadata):
        with contextlib.suppress(FileNotFoundError):
            for log in self._api.folder.glob(f"machine-*/pods/*_{metadata['uid']}/*/*.log"):
                kept = self._logs / f"{metadata['creationTimestamp']}-{metadata['name']}-{log.name}"
                if not kept.exists():
                    kept.hardlink_to(log)

    def logs(self):
        return {log.name: log.read_text() for log in sorted(self._logs.iterdir())}

    def describe(self):
        events = self._api.run("kubectl", "events", "--namespace", self._namespace, "--types=Warning").stdout
        return events[-3000:] + "".join(f"\n--- {name}\n{log[-1500:]}" for name, log in self.logs().items())

    def wait_until(self, reached, what):
        """Fails at once if a container is restarted. A rollout of all pods is one wait, so its deadline is longer."""

        def checked():
            assert not self._restarted, f"restarted: {self._restarted}\n{self.describe()}"
            return reached()

        return processes.wait_until(checked, lambda: f"{what}\n{self.describe()}", 5 * processes.DEADLINE_S, 1)
