#!/usr/bin/env python3
"""The Helm chart rejects wrong values and renders right ones, and its rendered commands and variables form a cluster.

Each pod is a process in a network namespace, with its own /etc/hosts and volumes; kubernetes_test.py runs real
containers. Needs root, and helm or micromamba.
"""

import base64
import http.client
import json
import os
import pathlib
import re
import shutil
import socket
import ssl
import subprocess
import tempfile
import unittest
import urllib.error
import urllib.request

from charts import CHART, CONFIGURATIONS, former_chart

# isort: split
import aliases
import client_packages
import control_plane
import hosts
import moldau_broker
import processes
import secured
from apache_kafka import Unavailable

yaml = client_packages.module("yaml")

NODES = 4
DOMAIN = "events-nodes.default.svc.cluster.local"
# Runs in a mount namespace. The overlay lets it add files below /etc and /var/lib without touching the machine's.
POD = """
for each in etc var/lib; do
    mkdir -p "$0/upper/$each" "$0/work/$each"
    mount -t overlay overlay -o "lowerdir=/$each,upperdir=$0/upper/$each,workdir=$0/work/$each" "/$each"
done
mount -t tmpfs tmpfs /run
mkdir /run/moldau
exec "$@"
"""


def is_ready(address, path):
    try:
        opener = urllib.request.build_opener(urllib.request.ProxyHandler({}))
        return opener.open(f"http://{address}:9644{path}", timeout=10).status == 200
    except OSError, urllib.error.HTTPError:
        return False


def setUpModule():
    global helm_program
    try:
        helm_program = shutil.which("helm") or control_plane.helm_program()
    except Unavailable as reason:
        raise unittest.SkipTest(str(reason)) from None


def helm(*words):
    environment = os.environ | {"KUBECONFIG": os.devnull}
    return subprocess.run([helm_program, *words], env=environment, capture_output=True, text=True)


def render(*flags, chart=CHART):
    """Returns the objects by kind and name."""
    done = helm("template", "events", chart, "--namespace", "default", *flags)
    assert done.returncode == 0, done.stderr
    return {(each["kind"], each["metadata"]["name"]): each for each in yaml.safe_load_all(done.stdout) if each}


def container_of(objects, name="events"):
    return objects["StatefulSet", name]["spec"]["template"]["spec"]["containers"][0]


def variables_of(container):
    return {each["name"]: each.get("value") for each in container["env"]}


class RenderingTest(unittest.TestCase):
    def setUp(self):
        self.root = pathlib.Path(self.enterContext(tempfile.TemporaryDirectory()))

    def test_configurations_pass_lint(self):
        for values in CONFIGURATIONS.values():
            done = helm("lint", "--strict", CHART, "--values", values)
            self.assertEqual(done.returncode, 0, done.stdout)

    def test_wrong_values_are_rejected_with_their_name(self):
        logins = "auth.secretName=a,"
        for values, message in (
            ("nodes=0", "nodes"),
            ("node=3", "node"),
            ("tables=null", "tables"),
            ("tls.secretname=a", "secretname"),
            ("storage.size=20GB", "size"),
            ("resources.limit.cpu=1", "limit"),
            ("config.num.partitions=6", "escape the dots"),
            ("external.type=NodePort", "allowWithoutLogin"),
            (logins + "external.type=LoadBalancer,external.host=kafka", "{id}"),
            (logins + "external.type=NodePort,external.hosts={a,b}", "each of the 3 brokers"),
            (logins + "external.type=NodePort,external.host=a b", "host"),
            ("rack.enabled=true,rack.names={a,b}", "each of the 3 brokers"),
            ("storage.additional[0].name=data", "'data' is taken"),
            ("apply.users[0].name=a,apply.users[0].secretName=a", "needs auth.secretName"),
            (logins + "apply.users[0].name=node,apply.users[0].secretName=a", "super user"),
            (logins + "apply.users[0].name=a,apply.users[0].secretName=a,apply.users[0].password=p", "password"),
            ("apply.schemas[0].subject=a", "registry.enabled"),
            ("image.digest=latest", "digest"),
            ("tiering.bucket=b", "tiering.region"),
            ("tiering.bucket=s3://b,tiering.region=r", "bucket"),
            (logins + "external.type=NodePort,external.sourceRanges={192.0.2.0/24}", "only to a LoadBalancer"),
            (r"config.log\.dirs={/var/lib/moldau/a,/tmp/b}", "/tmp/b is on no volume"),
            (r"config.log\.dirs=,config.log\.dir=/var/lib/moldau2", "config.log.dir: "),
            (r"config.metadata\.log\.dir=/var/lib/moldau/../a", "is on no volume"),
            ("config.listeners=PLAINTEXT://:9092", "use `external`"),
            (r"config.advertised\.listeners={CLIENTS://a:9092,NODES://a:9094}", "use `external`"),
            (logins + r"config.sasl\.enabled\.mechanisms=SCRAM-SHA-512", "lacks PLAIN"),
        ):
            with self.subTest(values):
                done = helm("template", "events", CHART, "--set", values)
                self.assertNotEqual(done.returncode, 0)
                self.assertIn(message, done.stderr.partition("Error:")[2])

    def test_defaults_of_the_former_chart_give_the_same_objects(self):
        """`helm upgrade --reuse-values` renders the templates with them."""
        try:
            former = former_chart(self.root / "former")
        except Unavailable as reason:
            self.skipTest(str(reason))
        mixed = shutil.copytree(CHART, self.root / "mixed")
        shutil.copy(former / "values.yaml", mixed)
        for values in CONFIGURATIONS.values():
            self.assertEqual(render("--values", values, chart=mixed), render("--values", values))

    def test_tiering_gives_brokers_the_store_and_its_keys(self):
        flags = "tiering.bucket=b,tiering.region=r,tiering.endpoint=http://s3:80,tiering.secretName=keys"
        container = container_of(render("--set", flags))
        variables = variables_of(container)
        self.assertEqual(variables["KAFKA_CFG_REMOTE_LOG_STORAGE_SYSTEM_ENABLE"], "true")
        self.assertEqual(variables["KAFKA_CFG_RSM_CONFIG_STORAGE_S3_ENDPOINT_URL"], "http://s3:80")
        key = {"secretKeyRef": {"name": "keys", "key": "AWS_ACCESS_KEY_ID"}}
        self.assertIn({"name": "AWS_ACCESS_KEY_ID", "valueFrom": key}, container["env"])

    def test_tables_give_brokers_the_catalog_and_its_client(self):
        container = container_of(render("--set", "tables.catalogUri=http://catalog:8181,tables.secretName=lake"))
        self.assertEqual(variables_of(container)["KAFKA_CFG_MOLDAU_TABLES_CATALOG_URI"], "http://catalog:8181")
        client = {"secretKeyRef": {"name": "lake", "key": "credential"}}
        self.assertIn({"name": "KAFKA_CFG_MOLDAU_TABLES_CATALOG_CREDENTIAL", "valueFrom": client}, container["env"])

    def test_packaged_chart_has_the_alerts_of_the_project(self):
        self.assertEqual(helm("package", CHART, "--destination", self.root).returncode, 0)
        objects = render("--set", "monitoring.rules=true", chart=next(self.root.glob("*.tgz")))
        alerts = yaml.safe_load((moldau_broker.ROOT / "config/prometheus-alerts.yml").read_text())
        self.assertEqual(objects["PrometheusRule", "events"]["spec"], alerts)

    def test_config_extends_the_lists_that_nodes_need_and_spares_controllers(self):
        config = {"super.users": "User:ops", "config.providers": "env", "moldau.console.listener": ":80"}
        objects = render("--values", CONFIGURATIONS["secured"], "--set-json", f"config={json.dumps(config)}")
        broker, controller = (variables_of(container_of(objects, name)) for name in ("events", "events-controller"))
        self.assertEqual(controller["KAFKA_CFG_SUPER_USERS"], "User:node;User:admin;User:ops")
        self.assertEqual(controller["KAFKA_CFG_CONFIG_PROVIDERS"], "dir,env")
        self.assertEqual(broker["KAFKA_CFG_MOLDAU_CONSOLE_LISTENER"], ":80")
        self.assertNotIn("KAFKA_CFG_MOLDAU_CONSOLE_LISTENER", controller)

    def test_config_takes_lists_and_the_directories_and_listeners_that_work(self):
        config = {
            "log.cleanup.policy": ["compact", "delete"],
            "super.users": ["User:a", "User:b"],
            "log.dirs": "/var/lib/moldau/a, /var/lib/moldau",
            "log.dir": "/ignored",
            "advertised.listeners": "CLIENTS://localhost:9092,NODES://localhost:9094",
        }
        variables = variables_of(container_of(render("--set", "nodes=1", "--set-json", f"config={json.dumps(config)}")))
        self.assertEqual(variables["KAFKA_CFG_LOG_CLEANUP_POLICY"], "compact,delete")
        self.assertEqual(variables["KAFKA_CFG_SUPER_USERS"], "User:a;User:b")
        self.assertEqual(variables["KAFKA_CFG_LOG_DIRS"], config["log.dirs"])

    def test_pods_request_resources_unless_the_values_name_some(self):
        self.assertEqual(container_of(render())["resources"]["requests"].keys(), {"cpu", "memory"})
        limited = container_of(render("--set", "resources.limits.memory=256Mi"))
        self.assertEqual(limited["resources"], {"limits": {"memory": "256Mi"}})

    def test_readiness_and_leaders_wait_for_the_caches_of_addresses(self):
        for values, delay_s, cache_ms in (
            ("nodes=3", 65, "60000"),
            ("addressCacheSeconds=0", 5, "0"),
            ("nodes=1", None, "60000"),
        ):
            container = container_of(render("--set", values))
            self.assertEqual(container["readinessProbe"].get("initialDelaySeconds"), delay_s)
            self.assertEqual(variables_of(container)["KAFKA_CFG_MOLDAU_ADDRESS_CACHE_MS"], cache_ms)

    def test_container_has_the_name_that_strimzis_panels_select(self):
        objects = render("--values", CONFIGURATIONS["monitored"])
        self.assertEqual({container_of(objects, name)["name"] for name in ("events", "events-controller")}, {"kafka"})
        (endpoint,) = objects["PodMonitor", "events"]["spec"]["podMetricsEndpoints"]
        self.assertIn(
            {"action": "replace", "targetLabel": "container", "replacement": "kafka"}, endpoint["relabelings"]
        )

    def test_digest_pins_the_image(self):
        digest = "sha256:" + "0" * 64
        container = container_of(render("--set", f"image.tag=1,image.digest={digest}"))
        self.assertEqual(container["image"], f"moldau:1@{digest}")

    def test_job_runs_neither_after_a_rollback_nor_long_after_its_timeout(self):
        job = render("--set", "apply.topics[0].name=a,apply.timeoutSeconds=10")["Job", "events-apply"]
        self.assertEqual(job["metadata"]["annotations"]["helm.sh/hook"], "post-install,post-upgrade")
        self.assertEqual(job["spec"]["activeDeadlineSeconds"], 130)

    def test_notes_warn_about_logins_without_tls_and_an_ignored_directory(self):
        external = "auth.secretName=a,external.type=NodePort"
        for values, warnings in (
            (external, ["the external listener has no TLS"]),
            (external + ",external.tlsSecretName=a", []),
            (r"config.log\.dir=/a", ["config.log.dir has no effect"]),
        ):
            done = helm("install", "events", CHART, "--dry-run=client", "--set", values)
            self.assertEqual(done.returncode, 0, done.stderr)
            self.assertEqual(re.findall("WARNING: ([^,]*)", done.stdout), warnings)

    def test_only_declared_sections_can_be_pruned(self):
        objects = render("--set", "apply.prune=true", "--set-json", "apply.acls=[]")
        self.assertEqual(objects["ConfigMap", "events-apply"]["data"]["cluster.yaml"], "acls: []\n")
        self.assertNotIn(("Job", "events-apply"), render("--set", "apply.prune=true"))

    def start_script(self, *flags):
        """Runs the script of broker 2, with an entry point that prints its variables."""
        (self.root / "moldau-entrypoint").symlink_to(shutil.which("env"))
        script = container_of(render("--set", "controllers=1", *flags))["command"][-1].replace(
            "/run/moldau", str(self.root)
        )
        variables = {"PATH": f"{self.root}:/usr/bin:/bin", "POD_NAME": "events-2", "HOST_IP": "fd00::1", "RACK": ""}
        done = subprocess.run(["sh", "-ec", script], env=variables, capture_output=True, text=True)
        (self.root / "moldau-entrypoint").unlink()
        return done.stdout + done.stderr

    def test_broker_finds_its_own_address_and_rack(self):
        external = "external.allowWithoutLogin=true,external.type="
        for values, line in (
            (external + "NodePort", "EXTERNAL://[fd00::1]:30098\n"),
            (external + "LoadBalancer,external.host=k{id}.example.com", "EXTERNAL://k2.example.com:9095\n"),
            (external + "LoadBalancer,external.port=443,external.hosts={a,b,c}", "EXTERNAL://c:443\n"),
            ("rack.enabled=true,rack.names={a,b,c}", "KAFKA_BROKER_RACK=c\n"),
            ("rack.enabled=true", "this pod lacks the label"),
        ):
            self.assertIn(line, self.start_script("--set", values))


class ChartTest(unittest.TestCase):
    def render(self, *values):
        return container_of(render(*(word for value in (f"nodes={NODES}", *values) for word in ("--set", value))))

    def start_pod(self, container, number, volume=None):
        pod = volume or pathlib.Path(tempfile.mkdtemp(dir=self.root))
        shutil.copytree(self.root / "etc", pod / "upper/etc", dirs_exist_ok=True)
        variables = {each["name"]: each.get("value", f"events-{number}") for each in container["env"]}
        variables |= {"PATH": self.path, "MOLDAU_CONFIG": str(pod / "server.properties")}
        command = [*self.hosts.prefix(number + 1), "unshare", "--mount", "sh", "-ec", POD, pod, *container["command"]]
        server = processes.Server(f"pod {number}", command, pod / "log", variables)
        self.addCleanup(server.kill)
        return server

    def name_pods(self):
        names = [f"{self.hosts.address(number + 1)} events-{number}.{DOMAIN}\n" for number in range(NODES)]
        service = f"{self.hosts.address(1)} events\n"
        (self.root / "etc/hosts").write_text("".join(["127.0.0.1 localhost\n", service, *names]))

    def run_in(self, pod, *words):
        inside = ["nsenter", "-t", str(pod.process.pid), "-n", "-m", "env", f"PATH={self.path}", "moldau"]
        return subprocess.check_output([*inside, *words, "-b", f"events-0.{DOMAIN}:9092", "-o", "json"], text=True)

    def check_cluster(self, container, *flags):
        self.name_pods()
        pods = [self.start_pod(container, number) for number in range(NODES)]
        for number, pod in enumerate(pods, 1):
            for probe in ("livenessProbe", "readinessProbe"):
                target = (self.hosts.address(number), container[probe]["httpGet"]["path"])
                processes.wait_until(lambda target=target: is_ready(*target), probe, server=pod)

        def run(*words):
            return self.run_in(pods[0], *words, *flags)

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

    def start_ready_pods(self, container, numbers, volumes=None):
        pods = {number: self.start_pod(container, number, (volumes or {}).get(number)) for number in numbers}
        for number, pod in pods.items():
            address = self.hosts.address(number + 1)
            processes.wait_until(lambda at=address: is_ready(at, "/syncz"), "sync", server=pod)
        return pods

    def test_growth_without_a_check_by_helm_keeps_the_controller(self):
        self.name_pods()
        volume = pathlib.Path(tempfile.mkdtemp(dir=self.root))
        first = self.start_ready_pods(self.render("nodes=1"), [0], {0: volume})[0]
        self.run_in(first, "topic", "create", "orders")
        # Kubernetes starts the new pods, and then replaces the old one.
        grown = self.render("nodes=3")
        added = self.start_ready_pods(grown, [1, 2])
        self.assertIn("the controllers are the nodes 0 and cannot become 0,1,2", added[1].tail(1000))
        first.stop()
        first = self.start_ready_pods(grown, [0], {0: volume})[0]
        self.run_in(first, "cluster", "health", "--wait")
        described = json.loads(self.run_in(first, "cluster", "describe"))
        self.assertEqual([broker["id"] for broker in described["brokers"] if not broker["fenced"]], [0, 1, 2])
        self.assertIn("orders", self.run_in(added[2], "topic", "list"))

    def test_growth_waits_for_a_first_node_that_is_down(self):
        self.name_pods()
        volume = pathlib.Path(tempfile.mkdtemp(dir=self.root))
        first = self.start_ready_pods(self.render("nodes=1"), [0], {0: volume})[0]
        self.run_in(first, "topic", "create", "orders")
        first.stop()
        grown = self.render("nodes=3")
        added = [self.start_pod(grown, number) for number in (1, 2)]
        for pod in added:
            processes.wait_until(lambda pod=pod: "waits for events-0" in pod.tail(), "the message", server=pod)
        first = self.start_ready_pods(grown, [0], {0: volume})[0]
        for number, pod in enumerate(added, 2):
            processes.wait_until(lambda at=number: is_ready(self.hosts.address(at), "/syncz"), "sync", server=pod)
            self.assertIn("the controllers are the nodes 0 and cannot become 0,1,2", pod.tail(1000))
        described = json.loads(self.run_in(first, "cluster", "describe"))
        self.assertEqual([broker["id"] for broker in described["brokers"] if not broker["fenced"]], [0, 1, 2])

    def test_hook_stops_the_removal_of_controllers_and_of_brokers_with_replicas(self):
        def check(nodes):
            job = render("--set", f"nodes={nodes}")["Job", "events-check"]["spec"]["template"]["spec"]["containers"][0]
            pod = self.start_pod(job, 0)
            return pod.process.wait(processes.DEADLINE_S), pod.tail()

        self.name_pods()
        self.assertEqual(check(3)[0], 0)
        first = self.start_ready_pods(self.render(), range(NODES))[0]
        self.run_in(first, "topic", "create", "orders", "--partitions", "4")
        self.assertEqual(check(NODES), (0, ""))
        for nodes, message in ((2, "remove the controllers 2;"), (3, "moldau cluster decommission 3 --execute")):
            status, log = check(nodes)
            self.assertEqual(status, 1, log)
            self.assertIn(message, log)
        self.run_in(first, "cluster", "decommission", "3", "--execute")
        self.assertEqual(check(3), (0, ""))

    def run_job(self, flags):
        """Returns the log of the job, which must succeed."""
        objects = render(*flags)
        (self.root / "etc/moldau/apply/cluster.yaml").write_text(
            objects["ConfigMap", "events-apply"]["data"]["cluster.yaml"]
        )
        job = self.start_pod(objects["Job", "events-apply"]["spec"]["template"]["spec"]["containers"][0], 1)
        self.assertEqual(job.process.wait(processes.DEADLINE_S), 0, job.tail())
        return job.tail()

    def test_job_logs_in_at_the_registry_without_tls_and_prunes_an_empty_section(self):
        for name in ("auth/admin-password", "auth/node-password", "users/0", "apply/cluster.yaml"):
            path = self.root / "etc/moldau" / name
            path.parent.mkdir(parents=True, exist_ok=True)
            path.write_text(f'\ufeff {name} "a" \\ $HOME:%s\r\n')
        (self.root / "etc/hosts").write_text(f"{self.hosts.address(1)} events events-registry events-0.{DOMAIN}\n")
        flags = ["--set", "nodes=1,auth.secretName=a,registry.enabled=true,apply.prune=true,apply.timeoutSeconds=60"]
        self.start_pod(container_of(render(*flags)), 0)
        state = {
            "users": [{"name": "alice", "secretName": "a"}],
            "schemas": [{"subject": "orders-value", "type": "AVRO", "schema": '"string"'}],
        }
        log = self.run_job([*flags, *(f"--set-json=apply.{key}={json.dumps(value)}" for key, value in state.items())])
        self.assertIn("orders-value", log)
        self.assertIn("- user alice", self.run_job([*flags, "--set-json=apply.users=[]"]))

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

    def test_pod_monitor_scrapes_brokers_and_controllers_with_its_login(self):
        flags = "nodes=1,controllers=1,separateControllers.enabled=true,monitoring.podMonitor=true"
        objects = render("--set", flags + ",tls.secretName=tls,auth.secretName=logins")
        names = [f"events-controller-0.{DOMAIN.replace('nodes', 'controllers')}", f"events-0.{DOMAIN}"]
        addresses = [self.hosts.address(1), self.hosts.address(2)]
        (self.root / "etc/hosts").write_text("".join(f"{a} {n}\n" for a, n in zip(addresses, names, strict=True)))
        authority = secured.Authority(self.root)
        authority.issue("node", hosts=",".join(f"DNS:{name}" for name in ("events", *names)))
        files = {"tls.crt": "node.crt", "tls.key": "node.key", "ca.crt": "ca.crt"}
        secrets = {
            "tls": {key: (self.root / name).read_bytes() for key, name in files.items()},
            "logins": {f"{user}-password": f"of {user}\n".encode() for user in ("admin", "node", "metrics")},
            "events-metrics-user": {
                key: base64.b64decode(value) for key, value in objects["Secret", "events-metrics-user"]["data"].items()
            },
        }
        secured.publish_files(self.root / "etc/moldau/tls", secrets["tls"])
        secured.publish_files(self.root / "etc/moldau/auth", secrets["logins"])

        def secret(reference):
            return secrets[reference["name"]][reference["key"]]

        pods = []
        for number, name in enumerate(("events-controller", "events")):
            container = container_of(objects, name)
            for variable in container["env"]:
                if source := variable.get("valueFrom"):
                    reference = source.get("secretKeyRef")
                    variable["value"] = secret(reference).decode() if reference else f"{name}-0"
            pods.append(self.start_pod(container, number))
        (endpoint,) = objects["PodMonitor", "events"]["spec"]["podMetricsEndpoints"]
        tls = ssl.create_default_context(cadata=secret(endpoint["tlsConfig"]["ca"]["secret"]).decode())
        login = b":".join(secret(endpoint["basicAuth"][part]) for part in ("username", "password"))

        def scrape(address, **headers):
            connection = http.client.HTTPConnection(address, 9644)
            self.addCleanup(connection.close)
            plain = socket.create_connection((address, 9644), processes.DEADLINE_S)
            connection.sock = tls.wrap_socket(plain, server_hostname=endpoint["tlsConfig"]["serverName"])
            connection.request("GET", endpoint["path"], headers=headers)
            return connection.getresponse().status

        for address, pod in zip(addresses, pods, strict=True):
            processes.wait_until(lambda at=address: is_ready(at, "/syncz"), "sync", server=pod)
            self.assertEqual(scrape(address, Authorization="Basic " + base64.b64encode(login).decode()), 200)
            self.assertEqual(scrape(address), 401)


if __name__ == "__main__":
    unittest.main()
