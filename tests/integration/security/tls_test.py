#!/usr/bin/env python3
"""TLS on the listeners: stores as people save them, principals, failures that name their cause, and renewal."""

import base64
import json
import os
import pathlib
import re
import ssl
import tempfile
import time
import unittest
import urllib.error
import urllib.request

from integration import cli, kcat, processes, secured_broker, wait_for_log

# isort: split
import prometheus
import secured
from secured import openssl

DENIED = 6


class TlsTest(unittest.TestCase):
    def setUp(self):
        self.directory = pathlib.Path(self.enterContext(tempfile.TemporaryDirectory()))
        self.authority = secured.Authority(self.directory)
        self.node = self.authority.issue("node")

    def new_broker(self, protocol="SSL", **settings):
        stores = {"ssl.keystore.location": self.node, "ssl.truststore.location": self.authority.certificate}
        broker = secured_broker(protocol, **{**stores, "moldau.ssl.reload.interval.ms": 100, **settings})
        self.addCleanup(broker.close)
        return broker

    def client(self, **settings):
        base = {"security.protocol": "SSL", "ssl.truststore.location": self.authority.certificate}
        return "--command-config", secured.write_properties(self.directory / "client", {**base, **settings})

    def test_large_records_pass_both_ways(self):
        broker = self.new_broker(**{"socket.send.buffer.bytes": 4096}).start()
        options = ("-X", "security.protocol=ssl", "-X", f"ssl.ca.location={self.authority.certificate}")
        lines = b"".join(
            base64.b64encode(os.urandom(size)) + b"\n" for size in (1, 500_000, 12_287, 12_288, 70_000) * 4
        )
        cli(broker, "topic", "create", "large", *self.client())
        kcat(broker, *options, "-P", "-t", "large", stdin=lines)
        self.assertEqual(cli(broker, "produce", "large", *self.client(), stdin=lines.decode()).returncode, 0)
        self.assertTrue(kcat(broker, *options, "-C", "-t", "large", "-e").stdout == 2 * lines)
        read = cli(broker, "consume", "large", "--from-beginning", "--exit-at-end", *self.client())
        self.assertTrue(read.stdout == 2 * lines.decode(), read.stderr)
        broker.stop()

    def test_failures_name_their_cause(self):
        broker = self.new_broker(**{"ssl.client.auth": "required"}).start()
        other = secured.Authority(self.directory, "other")
        good = {"ssl.keystore.location": self.authority.issue("good")}
        cases = (  # the client's settings, its message, and the broker's line
            ({"security.protocol": "PLAINTEXT"}, "--command-config", "speaks no TLS"),
            ({}, "needs ssl.keystore.location", "ssl.client.auth=required"),
            ({"ssl.keystore.location": self.authority.issue("old", days=-1)}, "renew", "certificate has expired"),
            ({"ssl.keystore.location": other.issue("stranger")}, "trust store lacks", "add its authority"),
            ({**good, "ssl.truststore.location": other.certificate}, "is not trusted", "trust store lacks"),
        )
        for settings, message, line in cases:
            with self.subTest(line):
                done = cli(broker, "topic", "list", *self.client(**settings))
                self.assertNotEqual(done.returncode, 0)
                self.assertIn(message, done.stderr)
                wait_for_log(broker, line)
        self.assertIn("this client is User:CN=good", cli(broker, "security", "check", *self.client(**good)).stdout)
        broker.stop()

    def test_issuer_of_a_key_in_the_trust_store_is_not_trusted(self):
        store = self.directory / "both.p12"
        openssl(
            "pkcs12",
            "-export",
            "-in",
            self.node,
            "-certfile",
            self.authority.certificate,
            "-out",
            store,
            "-passout",
            "pass:p",
        )
        broker = self.new_broker(
            **{"ssl.client.auth": "required", "ssl.truststore.location": store, "ssl.truststore.password": "p"}
        ).start()
        cli(broker, "topic", "list", *self.client(**{"ssl.keystore.location": self.authority.issue("sibling")}))
        wait_for_log(broker, "add its authority")
        self.assertEqual(
            cli(broker, "topic", "list", *self.client(**{"ssl.keystore.location": self.node})).returncode, 0
        )
        broker.stop()

    def test_host_name_is_verified(self):
        broker = self.new_broker(**{"ssl.keystore.location": self.authority.issue("far", hosts="DNS:far.test")}).start()
        done = cli(broker, "topic", "list", *self.client())
        self.assertEqual(done.returncode, DENIED)
        self.assertIn("is not for the host 127.0.0.1", done.stderr)
        unverified = self.client(**{"ssl.endpoint.identification.algorithm": ""})
        self.assertEqual(cli(broker, "topic", "list", *unverified).returncode, 0)

    def test_stores_open_as_people_save_them(self):
        broker = self.new_broker(**{"ssl.client.auth": "required"}).start()
        pem = self.authority.issue("alice").read_text()
        key, certificate = self.directory / "alice.key", self.directory / "alice.crt"
        export = ("pkcs12", "-export", "-inkey", key, "-in", certificate, "-passout", "pass:sécret")
        locked = ("-in", key, "-aes256", "-passout", "pass:sécret")
        stores = {
            "Windows": b"\xef\xbb\xbf" + f"Bag Attributes\n{pem}trailing text\n".replace("\n", "\r\n").encode(),
            "UTF-16": pem.encode("utf-16"),
            "indented": pem.replace("\n", "\n    ").encode(),
            "encrypted": certificate.read_bytes() + openssl("pkey", *locked),
            "encrypted, old": openssl("ec", *locked) + certificate.read_bytes(),
            "PKCS12": openssl(*export),
            "PKCS12 with RC2": openssl(*export, "-legacy"),
        }
        path = self.directory / "store"
        for name, content in stores.items():
            with self.subTest(name):
                path.write_bytes(content)
                settings = {"ssl.keystore.location": path, "ssl.keystore.password": "sécret"}
                done = cli(broker, "topic", "list", *self.client(**settings))
                self.assertEqual(done.returncode, 0, done.stderr)
        wrong = cli(
            broker, "topic", "list", *self.client(**{"ssl.keystore.location": path, "ssl.keystore.password": "x"})
        )
        self.assertIn("password is wrong", wrong.stderr)
        inline = {"ssl.keystore.key": key.read_text().replace("\n", " "), "ssl.certificate.location": certificate}
        self.assertEqual(cli(broker, "topic", "list", *self.client(**inline)).returncode, 0)

    def test_rules_map_certificates_to_principals(self):
        broker = self.new_broker(
            **{
                "ssl.client.auth": "requested",
                "authorizer.class.name": secured.AUTHORIZER,
                "super.users": "User:alice",
                "ssl.principal.mapping.rules": "RULE:^CN=(.*?),OU=staff$/$1/L, RULE:^.*O=a.*$/$0/",
            }
        ).start()

        def list_acls(subject):
            return cli(
                broker, "acl", "list", *self.client(**{"ssl.keystore.location": self.authority.issue("c", subject)})
            )

        self.assertEqual(list_acls("/OU=staff/CN=Alice").returncode, 0)
        self.assertEqual(list_acls("/OU=staff/CN=JÜRGEN").returncode, DENIED)
        wait_for_log(broker, "User:jürgen at 127.0.0.1 is denied")
        self.assertEqual(list_acls("/O=a, b/CN=Jürgen/emailAddress=j@x").returncode, DENIED)
        wait_for_log(broker, r"User:1.2.840.113549.1.9.1=#16036a4078,CN=Jürgen,O=a\, b at 127.0.0.1 is denied Describe")
        self.assertNotEqual(list_acls("/CN=unmapped").returncode, 0)
        wait_for_log(broker, "no rule of ssl.principal.mapping.rules matches the certificate of 'CN=unmapped'")
        self.assertEqual(cli(broker, "acl", "list", *self.client()).returncode, DENIED)
        wait_for_log(broker, "User:ANONYMOUS at 127.0.0.1 is denied")

    def test_renewed_certificate_applies_and_a_bad_one_does_not(self):
        broker = self.new_broker().start()

        def serves(path):
            return ssl.get_server_certificate(("127.0.0.1", broker.port)).strip() in path.read_text()

        renewed = self.authority.issue("renewed", "/CN=node")
        for content, line in (
            (renewed.read_bytes(), "has reloaded its stores"),
            (b"rubbish", "neither PEM nor"),
            (self.authority.issue("other").read_bytes(), "ssl.allow.dn.changes"),
            (self.authority.issue("few", "/CN=node", "DNS:localhost").read_bytes(), "lacks the host"),
        ):
            self.node.write_bytes(content)
            wait_for_log(broker, line)
            self.assertTrue(serves(renewed), line)
        moved = self.authority.issue("moved", "/CN=node")
        change = ("config", "alter", "--broker", "1", "--add", f"listener.name.plaintext.ssl.keystore.location={moved}")
        self.assertEqual(cli(broker, *change, *self.client()).returncode, 0)
        processes.wait_until(lambda: serves(moved), "the store that the metadata names")
        broker.stop()

    def test_stores_from_config_providers_are_renewed_and_bad_ones_are_not(self):
        mount, port = self.directory / "mount", processes.free_ports(1)[0]

        def publish(name, **changes):
            self.authority.issue(name, "/CN=node")
            files = {"key": f"{name}.key", "crt": f"{name}.crt", "ca": "ca.crt"}
            contents = {key: (self.directory / file).read_bytes() for key, file in files.items()}
            secured.publish_files(mount, {key: data for key, data in (contents | changes).items() if data is not None})

        def shows(name):
            return ssl.get_server_certificate(("127.0.0.1", broker.port)) == (self.directory / name).read_text()

        def has_failed():
            text = prometheus.read_page(f"127.0.0.1:{port}", self.authority.certificate)
            return re.search(r'certificate_reload_failed{listener="PLAINTEXT"} (\d)', text)[1] == "1"

        publish("first")
        broker = self.new_broker(
            **{
                "config.providers": "dir",
                "config.providers.dir.class": "org.apache.kafka.common.config.provider.DirectoryConfigProvider",
                "ssl.keystore.location": "",
                "ssl.truststore.location": "",
                "ssl.keystore.key": f"${{dir:{mount}:key}}",
                "listener.name.plaintext.ssl.keystore.certificate.chain": f"${{dir:{mount}:crt}}",
                "ssl.truststore.certificates": f"${{dir:{mount}:ca}}",
                "moldau.http.listener": f"127.0.0.1:{port}",
            }
        ).start()
        self.assertFalse(has_failed())
        key, certificate = ((self.directory / f"first.{end}").read_bytes() for end in ("key", "crt"))
        for changes, line in (
            ({"key": key}, "no certificate belongs to the private key"),
            ({"key": key, "crt": certificate[:200]}, "a certificate is damaged"),
            ({"key": key, "crt": certificate, "ca": b""}, "ssl.truststore.certificates: its provider returns an empty"),
            ({"key": None, "crt": certificate}, "keeps its former value: ssl.keystore.key: "),
        ):
            publish("bad", **changes)
            wait_for_log(broker, line)
            processes.wait_until(has_failed, "the metric of the failure")
            self.assertTrue(shows("first.crt"), line)
        self.assertNotIn("has reloaded", broker.log_path.read_text())
        publish("second")
        wait_for_log(broker, "listener PLAINTEXT has reloaded its stores; its certificate is valid until")
        self.assertTrue(shows("second.crt"))
        processes.wait_until(lambda: not has_failed(), "the end of the failure")
        self.assertNotIn(key.splitlines()[1].decode(), broker.log_path.read_text())
        broker.stop()

    def shown_by(self, port, *options):
        """Returns what `openssl s_client` prints of a handshake."""
        return openssl("s_client", "-connect", f"127.0.0.1:{port}", *options, stdin=b"").decode()

    def test_certificate_of_a_new_authority_waits_for_the_trust_store(self):
        trusted = self.directory / "trusted.pem"
        trusted.write_bytes(self.authority.certificate.read_bytes())
        broker = self.new_broker(**{"ssl.truststore.location": trusted}).start()
        other = secured.Authority(self.directory, "other")
        former, foreign = self.node.read_bytes(), other.issue("foreign", "/CN=node").read_bytes()

        def is_served(content):
            return ssl.get_server_certificate(("127.0.0.1", broker.port)).strip().encode() in content

        self.node.write_bytes(foreign)
        log = broker.log_path
        processes.wait_until(lambda: re.search("has reloaded|keeps its former", log.read_text()), "the verdict")
        self.assertTrue(is_served(former))
        self.assertRegex(log.read_text(), "a trial handshake .* fails: .*moldau.ssl.reload.handshake=false")
        self.node.write_bytes(former)
        trusted.write_bytes(trusted.read_bytes() + other.certificate.read_bytes())
        wait_for_log(broker, "has reloaded its stores")
        self.node.write_bytes(foreign)
        processes.wait_until(lambda: is_served(foreign), "the certificate of the new authority")
        broker.stop()

        trusted.write_bytes(other.certificate.read_bytes())
        broker.start(**{"moldau.ssl.reload.handshake": "false"})
        self.node.write_bytes(former)
        processes.wait_until(lambda: is_served(former), "a certificate without a trial")

    def test_expired_issuer_shows_in_log_metrics_and_health(self):
        middle = secured.Authority(self.directory, "middle")
        extension = ("-addext", "basicConstraints=critical,CA:TRUE")
        request = openssl("req", "-new", "-key", self.directory / "middle.key", "-subj", "/CN=middle", *extension)
        signer = ("-CA", self.authority.certificate, "-CAkey", self.directory / "ca.key", "-copy_extensions", "copy")
        middle.certificate.write_bytes(openssl("x509", "-req", *signer, *secured.validity(-1), stdin=request))
        store = middle.issue("outer", "/CN=node")
        store.write_bytes(store.read_bytes() + middle.certificate.read_bytes())
        broker = self.new_broker()
        outer, metrics = processes.free_ports(2)
        settings = {
            key: f"{broker.configuration()[key]},OUTER://127.0.0.1:{outer}"
            for key in ("listeners", "advertised.listeners")
        }
        settings["listener.security.protocol.map"] = "PLAINTEXT:SSL,OUTER:SSL,CONTROLLER:PLAINTEXT"
        settings["listener.name.outer.ssl.keystore.location"] = store
        settings |= {"moldau.http.listener": f"127.0.0.1:{metrics}", "moldau.http.security": "PLAINTEXT"}
        broker.start(**settings)

        health = cli(broker, "cluster", "health", "-o", "json", *self.client())
        self.assertEqual([each["kind"] for each in json.loads(health.stdout)["problems"]], ["certificate-expired"])
        self.assertIn("'CN=middle' in the chain of listener OUTER of broker 1", health.stdout)
        wait_for_log(broker, "'CN=middle' in the chain of listener OUTER expired")
        page = prometheus.read_page(f"127.0.0.1:{metrics}", self.authority.certificate)
        expiry = re.search(r'expiry_timestamp_seconds{listener="OUTER"} (\d+)', page)[1]
        self.assertLess(int(expiry), time.time())
        # A short life is no problem by itself.
        store.write_bytes(self.authority.issue("brief", "/CN=node", days=1).read_bytes())
        wait_for_log(broker, "listener OUTER has reloaded")
        self.assertEqual(cli(broker, "cluster", "health", *self.client()).returncode, 0)

    def test_handshake_chooses_among_the_keys_of_a_store(self):
        rsa_authority = secured.Authority(self.directory, "rsa-ca")
        rsa_authority.NEW_KEY = ("-newkey", "rsa:2048", "-nodes")
        self.node.write_bytes(self.node.read_bytes() + rsa_authority.issue("rsa").read_bytes())
        broker = self.new_broker(**{"ssl.client.auth": "requested"}).start()
        for algorithm, name in (("rsa_pss_rsae_sha256", "rsa"), ("ecdsa_secp256r1_sha256", "node")):
            self.assertRegex(self.shown_by(broker.port, "-sigalgs", algorithm), f"subject=CN ?= ?{name}\n")

    def test_client_finds_its_key_by_the_authorities_that_the_server_names(self):
        broker = self.new_broker(**{"ssl.client.auth": "required"}).start()
        good = self.authority.issue("good")
        self.assertRegex(self.shown_by(broker.port, "-cert", good), "client certificate CA names\nCN ?= ?ca\n")
        both = secured.Authority(self.directory, "other").issue("stranger")
        both.write_bytes(both.read_bytes() + good.read_bytes())
        done = cli(broker, "topic", "list", *self.client(**{"ssl.keystore.location": both}))
        self.assertEqual(done.returncode, 0, done.stderr)

    def test_settings_that_cannot_be_honoured_stop_the_start(self):
        for settings, message in (
            ({"ssl.keystore.location": "/nowhere"}, "ssl.keystore.location=/nowhere"),
            ({"ssl.keystore.location": self.authority.certificate}, "holds no private key"),
            ({"ssl.engine.factory.class": "my.Engine"}, "ssl.engine.factory.class=my.Engine"),
            ({"principal.builder.class": "my.Builder"}, "principal.builder.class=my.Builder"),
            ({"ssl.principal.mapping.rules": "RULE:(?=a)/b/"}, "lookaround"),
            ({"ssl.cipher.suites": "TLS_NONE"}, "leave no cipher suite"),
        ):
            with self.subTest(message), self.assertRaisesRegex(RuntimeError, f"(?s)status 2.*{message}"):
                self.new_broker(**settings).start()

    def test_metrics_need_a_login_and_probes_do_not(self):
        port = processes.free_ports(1)[0]
        broker = self.new_broker(
            "SASL_SSL",
            **{
                "sasl.enabled.mechanisms": "PLAIN,SCRAM-SHA-256",
                "sasl.mechanism.inter.broker.protocol": "PLAIN",
                "listener.name.plaintext.plain.sasl.jaas.config": secured.plain_users(admin="a"),
                "authorizer.class.name": secured.AUTHORIZER,
                "super.users": "User:admin",
                "moldau.http.listener": f"127.0.0.1:{port}",
            },
        ).start()
        admin = self.client(
            **{
                "security.protocol": "SASL_SSL",
                "sasl.mechanism": "PLAIN",
                "sasl.username": "admin",
                "sasl.password": "a",
            }
        )
        context = ssl.create_default_context(cafile=self.authority.certificate)
        context.verify_flags &= ~ssl.VERIFY_X509_STRICT

        def get(path, login=None):
            headers = {"Authorization": "Basic " + base64.b64encode(login).decode()} if login else {}
            request = urllib.request.Request(f"https://127.0.0.1:{port}{path}", headers=headers)
            try:
                with urllib.request.urlopen(request, context=context, timeout=processes.DEADLINE_S) as response:
                    return response.read().decode()
            except urllib.error.HTTPError as error:
                return error.code

        cli(broker, "user", "create", "scraper", "--password-file", "/dev/stdin", *admin, stdin="s\r\n")
        self.assertEqual(
            [get("/readyz"), get("/metrics"), get("/metrics", b"admin:x"), get("/metrics", b"scraper:s")],
            ["ready\n", 401, 401, 403],
        )
        cli(broker, "acl", "grant", "scraper", "--cluster", "--operation", "Describe", *admin)
        self.assertIn(
            'moldau_certificate_expiry_timestamp_seconds{listener="PLAINTEXT"}', get("/metrics", b"scraper:s")
        )
        broker.stop()


if __name__ == "__main__":
    unittest.main()
