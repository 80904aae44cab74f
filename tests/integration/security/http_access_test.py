#!/usr/bin/env python3
"""Who reaches the console, the registry and the metrics: host names of browsers, and the listener that guards them."""

import http.client
import json
import pathlib
import ssl
import tempfile
import unittest

import integration
from integration import processes

# isort: split
import secured

BROWSER = {"User-Agent": "Mozilla/5.0 (X11; Linux x86_64)", "Accept-Language": "en"}
SERVICES = {"http": "/metrics", "registry": "/subjects", "console": "/api/topics"}


class HttpAccessTest(unittest.TestCase):
    def start(self, host, **settings):
        self.ports = dict(zip(SERVICES, processes.free_ports(len(SERVICES)), strict=True))
        listeners = {f"moldau.{service}.listener": f"{host}:{port}" for service, port in self.ports.items()}
        return self.enterContext(integration.broker(**listeners, **settings))

    def send(self, service, host, headers, path=None, body=None):
        """Returns the status and the body. The request goes to loopback, whatever `host` says."""
        connection = http.client.HTTPConnection("127.0.0.1", self.ports[service], timeout=processes.DEADLINE_S)
        self.addCleanup(connection.close)
        headers = {"Host": f"{host}:{self.ports[service]}", "Content-Type": "application/json", **headers}
        if body:
            headers["Origin"] = f"http://{headers['Host']}"
        connection.request("POST" if body else "GET", path or SERVICES[service], body and json.dumps(body), headers)
        response = connection.getresponse()
        return response.status, response.read().decode()

    def test_page_of_another_site_neither_reads_nor_deletes(self):
        broker = self.start("", **{"moldau.http.allowed.hosts": "kafka.example,*.corp.example"})
        integration.create_topic(broker, "orders")
        deletion = ("/api/topic/delete", {"name": "orders"})
        self.assertEqual(self.send("console", "site.example", BROWSER, *deletion)[0], 403)
        for service in SERVICES:
            with self.subTest(service):
                status, text = self.send(service, "site.example", BROWSER)
                self.assertEqual(status, 403)
                self.assertIn("moldau.http.allowed.hosts", text)
                for host in ("127.0.0.1", "localhost", "moldau", "kafka.example", "a.corp.example"):
                    self.assertEqual(self.send(service, host, BROWSER)[0], 200, host)
                self.assertEqual(self.send(service, "site.example", {"User-Agent": "Prometheus/3.0"})[0], 200)
        self.assertEqual(self.send("console", "kafka.example", BROWSER, *deletion)[0], 200)
        self.assertRegex(broker.log_path.read_text(), r"the console at \S+ has no login")

    def test_loopback_is_guarded_too_and_needs_no_warning(self):
        broker = self.start("127.0.0.1")
        for service in SERVICES:
            self.assertEqual(self.send(service, "site.example", BROWSER)[0], 403, service)
            self.assertEqual(self.send(service, "localhost", BROWSER)[0], 200, service)
        self.assertNotIn("has no login", broker.log_path.read_text())

    def test_login_makes_every_name_safe_and_a_failed_one_is_audited_by_name(self):
        audit = pathlib.Path(self.enterContext(tempfile.TemporaryDirectory())) / "audit.log"
        settings = {
            "listener.security.protocol.map": "PLAINTEXT:SASL_PLAINTEXT,CONTROLLER:PLAINTEXT",
            "sasl.enabled.mechanisms": "PLAIN",
            "sasl.mechanism.inter.broker.protocol": "PLAIN",
            "listener.name.plaintext.plain.sasl.jaas.config": secured.plain_users(admin="a"),
            "moldau.audit.file": audit,
        }
        broker = self.start("", **settings)
        for service in SERVICES:
            self.assertEqual(self.send(service, "site.example", BROWSER)[0], 401, service)
        self.send("console", "site.example", BROWSER, "/api/login", {"user": "admin", "password": "wrong"})
        self.send("registry", "localhost", {"Authorization": "Basic Ym9iOng="})  # bob:x
        broker.stop()
        self.assertNotIn("has no login", broker.log_path.read_text())
        events = [json.loads(line) for line in audit.read_text().splitlines()]
        failed = [event["principal"] for event in events if event["result"] == "failed"]
        self.assertEqual(failed, ["User:admin", "User:bob"])

    def test_listener_that_requires_certificates_is_the_best_secured(self):
        authority = secured.Authority(self.enterContext(tempfile.TemporaryDirectory()))
        ports = processes.free_ports(3)
        for_clients = f"PLAINTEXT://127.0.0.1:{ports[0]},OPEN://127.0.0.1:{ports[1]}"
        settings = {
            "listeners": f"{for_clients},CONTROLLER://127.0.0.1:{ports[2]}",
            "advertised.listeners": for_clients,
            "controller.quorum.bootstrap.servers": f"127.0.0.1:{ports[2]}",
            "listener.security.protocol.map": "PLAINTEXT:SSL,OPEN:SSL,CONTROLLER:PLAINTEXT",
            "listener.name.plaintext.ssl.client.auth": "required",
            "ssl.keystore.location": authority.issue("node"),
            "ssl.truststore.location": authority.certificate,
        }
        log = self.start("127.0.0.1", **settings).log_path.read_text()
        connection = http.client.HTTPSConnection(
            "127.0.0.1", self.ports["registry"], timeout=processes.DEADLINE_S, context=trusting(authority)
        )
        self.addCleanup(connection.close)
        with self.assertRaises(OSError):
            connection.request("GET", "/subjects")
            connection.getresponse()
        self.assertIn("the registry shares the security of listener PLAINTEXT (TLS with client certificates)", log)
        self.assertIn("the console cannot use listener PLAINTEXT", log)


def trusting(authority):
    context = ssl.create_default_context(cafile=authority.certificate)
    context.verify_flags &= ~ssl.VERIFY_X509_STRICT
    return context


if __name__ == "__main__":
    unittest.main()
