#!/usr/bin/env python3
"""/metrics is as secure as the most secure listener, and the probes stay open."""

import pathlib
import shutil
import ssl
import tempfile
import unittest
import urllib.error
import urllib.request

import integration
from integration import processes

# isort: split
import prometheus
import secured


def get(url, context=None):
    with urllib.request.urlopen(url, timeout=processes.DEADLINE_S, context=context) as response:
        return response.read().decode()


class MetricsAccessTest(unittest.TestCase):
    def setUp(self):
        self.directory = pathlib.Path(self.enterContext(tempfile.TemporaryDirectory()))
        self.address = f"127.0.0.1:{processes.free_ports(1)[0]}"
        self.listener = {"moldau.http.listener": self.address}

    def status(self, **options):
        try:
            prometheus.read_page(self.address, **options)
        except urllib.error.HTTPError as error:
            with error:
                return error.code
        return 200

    def test_cluster_of_security_init_shows_names_only_to_its_scraper(self):
        cluster = self.enterContext(secured.InitCluster(1, self.listener))
        cluster.run("topic", "create", "salaries")
        self.assertEqual(self.status(), 403)
        authority, password_file = cluster.files / "ca.pem", cluster.files / "metrics.password"
        login = "metrics:" + password_file.read_text()
        for wrong in (None, "metrics:", "metrics:wrong", login.replace("metrics", "admin", 1)):
            self.assertEqual(self.status(authority=authority, login=wrong), 401, wrong)
        self.assertIn('topic="salaries"', prometheus.read_page(self.address, authority, login))
        self.assertEqual(get(f"http://{self.address}/readyz"), "ready\n")
        self.assertEqual(get(f"https://{self.address}/readyz", ssl.create_default_context(cafile=authority)), "ready\n")

        client = {"security.protocol": "SASL_SSL", "ssl.ca.location": authority, "sasl.mechanism": "PLAIN"}
        client |= {"sasl.username": "metrics", "sasl.password": password_file.read_text().strip()}
        file = secured.write_properties(self.directory / "client", {"bootstrap.servers": cluster.bootstrap, **client})
        self.assertIn("is rejected", cluster.run("topic", "list", config=file, check=False).stderr)

        if shutil.which("prometheus"):
            job = {"scheme": "https", "tls_config": {"ca_file": str(authority)}}
            job["basic_auth"] = {"username": "metrics", "password_file": str(password_file)}
            scraper = prometheus.Prometheus(self.directory, {self.address: {}}, **job)
            self.addCleanup(scraper.server.kill)
            scraper.expect("moldau_ready", 1)

    def test_node_without_a_quorum_is_scraped(self):
        cluster = secured.InitCluster(3, self.listener)
        self.addCleanup(cluster.__exit__, None)
        cluster.start(1)
        server = cluster.servers[1]
        processes.wait_until(lambda: "metrics on" in server.tail(), "the HTTP listener", server=server)
        login = "metrics:" + (cluster.files / "metrics.password").read_text()
        self.assertIn("\nmoldau_ready 0\n", prometheus.read_page(self.address, cluster.files / "ca.pem", login))

    def test_probes_need_no_certificate(self):
        authority = secured.Authority(self.directory)
        node = authority.issue("node")
        tls = {"ssl.keystore.location": node, "ssl.truststore.location": authority.certificate}
        self.enterContext(integration.secured_broker("SSL", **self.listener, **tls, **{"ssl.client.auth": "required"}))
        self.assertEqual(get(f"http://{self.address}/healthz"), "alive\n")
        self.assertEqual(self.status(), 403)
        self.assertRaises(OSError, self.status, authority=authority.certificate)
        context = ssl.create_default_context(cafile=authority.certificate)
        context.load_cert_chain(node)
        self.assertIn("moldau_ready", get(f"https://{self.address}/metrics", context))

    def test_password_guards_the_metrics_of_an_open_cluster(self):
        self.enterContext(integration.broker(**self.listener, **{"moldau.metrics.password": "right"}))
        statuses = [self.status(login=login) for login in (None, "metrics:wrong", "metrics:right")]
        self.assertEqual(statuses, [401, 401, 200])

    def test_acls_apply_without_a_login_too(self):
        acls = {"authorizer.class.name": secured.AUTHORIZER, "super.users": "User:node"}
        logins = {
            "listener.security.protocol.map": "PLAINTEXT:PLAINTEXT,CONTROLLER:SASL_PLAINTEXT",
            "sasl.enabled.mechanisms": "PLAIN",
            "sasl.mechanism.controller.protocol": "PLAIN",
            "listener.name.controller.plain.sasl.jaas.config": secured.plain_users(node="n"),
        }
        self.enterContext(integration.broker(**self.listener, **acls, **logins))
        self.assertEqual(self.status(), 403)

    def test_operator_may_name_an_open_listener(self):
        authority = secured.Authority(self.directory)
        tls = {"ssl.keystore.location": authority.issue("node"), "ssl.truststore.location": authority.certificate}
        self.enterContext(
            integration.secured_broker("SSL", **self.listener, **tls, **{"moldau.http.security": "CONTROLLER"})
        )
        self.assertEqual(self.status(), 200)


if __name__ == "__main__":
    unittest.main()
