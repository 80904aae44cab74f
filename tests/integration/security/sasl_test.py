#!/usr/bin/env python3
"""Logins by PLAIN, SCRAM and OAUTHBEARER: who gets in, what precedes a login, and when a session ends."""

import contextlib
import http.server
import json
import pathlib
import socket
import struct
import tempfile
import threading
import time
import unittest

from integration import RESIDENT_MEMORY_COUNTS, cli, kcat, processes, run, secured_broker, wait_for_log

# isort: split
import secured
import wire

DENIED = 6
UNSUPPORTED_SASL_MECHANISM, SASL_AUTHENTICATION_FAILED = 33, 58
SECRET = "hush-7c1d"


class SaslTest(unittest.TestCase):
    def setUp(self):
        self.directory = pathlib.Path(self.enterContext(tempfile.TemporaryDirectory()))
        self.admin = self.client("PLAIN", **{"sasl.username": "admin", "sasl.password": SECRET})

    def new_broker(self, environment=None, **settings):
        self.broker = secured_broker(
            "SASL_PLAINTEXT",
            environment,
            **{
                "sasl.enabled.mechanisms": "PLAIN,SCRAM-SHA-256,SCRAM-SHA-512",
                "sasl.mechanism.inter.broker.protocol": "PLAIN",
                "listener.name.plaintext.plain.sasl.jaas.config": secured.plain_users(admin=SECRET, alice="a"),
                **settings,
            },
        )
        self.addCleanup(self.broker.close)
        return self.broker

    def client(self, mechanism, **settings):
        base = {"security.protocol": "sasl_plaintext", "sasl.mechanisms": mechanism}
        return "--command-config", secured.write_properties(self.directory / mechanism, {**base, **settings})

    def connect(self):
        return self.enterContext(wire.Connection(self.broker.port))

    def create_user(self, name, password):
        done = cli(self.broker, "user", "create", name, "--password-file", "/dev/stdin", *self.admin, stdin=password)
        self.assertEqual(done.returncode, 0, done.stderr)

    def refusal(self, log_in, *arguments):
        """Returns the message with which the login fails."""
        with wire.Connection(self.broker.port) as connection, self.assertRaises(wire.Refused) as raised:
            log_in(connection, *arguments)
        self.assertEqual(raised.exception.code, SASL_AUTHENTICATION_FAILED)
        return raised.exception.text

    def is_served(self, connection):
        try:
            return bool(connection.call(wire.METADATA, wire.METADATA_VERSION, wire.metadata_body([])))
        except OSError:
            return False

    def test_kcat_and_the_cli_log_in_by_each_password_mechanism(self):
        broker = self.new_broker().start()
        self.create_user("a=b,c", 'pä"ss')
        for mechanism, user, password in (
            ("PLAIN", "alice", "a"),
            ("SCRAM-SHA-256", "a=b,c", 'pä"ss'),
            ("SCRAM-SHA-512", "a=b,c", 'pä"ss'),
        ):
            with self.subTest(mechanism):
                client = self.client(mechanism, **{"sasl.username": user, "sasl.password": password})
                kcat(broker, "-F", client[1], "-P", "-t", "t", stdin=mechanism.encode())
                self.assertIn(
                    mechanism, cli(broker, "consume", "t", "--from-beginning", "--exit-at-end", *client).stdout
                )
                wrong = self.client(mechanism, **{"sasl.username": user, "sasl.password": "wrong"})
                self.assertEqual(cli(broker, "topic", "list", *wrong).returncode, DENIED)
                wait_for_log(broker, f"the login of '{user}' by {mechanism} has failed: wrong password")
        broker.stop()

    def test_nobody_gets_in_as_another_or_by_a_replay(self):
        self.new_broker().start()
        self.create_user("bob", "b")
        self.refusal(secured.log_in_plainly, "alice", "a", "admin")
        for log_in, user in ((secured.log_in_plainly, "alice"), (secured.log_in_by_scram, "bob")):
            self.assertEqual(self.refusal(log_in, user, "wrong"), self.refusal(log_in, "nobody", "wrong"))
        self.refusal(secured.log_in_by_scram, "bob", "b", secured.log_in_by_scram(self.connect(), "bob", "b"))
        self.assertEqual(cli(self.broker, "user", "delete", "bob", *self.admin).returncode, 0)
        self.refusal(secured.log_in_by_scram, "bob", "b")
        self.assertEqual(secured.shake_hands(self.connect(), "GSSAPI"), UNSUPPORTED_SASL_MECHANISM)

    def test_nothing_but_api_versions_precedes_the_login(self):
        broker = self.new_broker().start()
        cli(broker, "topic", "create", "t", *self.admin)
        self.assertFalse(self.is_served(self.connect()))
        wait_for_log(broker, "it sent Metadata without a login; the client needs security.protocol=SASL_PLAINTEXT")
        connection = self.connect()
        secured.shake_hands(connection, "PLAIN")
        produce = wire.produce_body("t", [(0, wire.record_batch([b"smuggled"]))])
        connection.socket.sendall(
            wire.request(secured.SASL_AUTHENTICATE, 1, 7, wire.sized(b"\0alice\0wrong"))
            + wire.request(wire.PRODUCE, wire.PRODUCE_VERSION, 8, produce)
        )
        connection.answer(7)
        self.assertRaises(OSError, connection.answer, 8)
        self.assertEqual(cli(broker, "consume", "t", "--from-beginning", "--exit-at-end", *self.admin).stdout, "")
        self.connect().socket.sendall(struct.pack(">i", 600_000))
        wait_for_log(broker, "sasl.server.max.receive.size is 524288")

    def test_first_version_of_the_handshake_is_followed_by_bare_tokens(self):
        self.new_broker().start()
        connection = self.connect()
        self.assertEqual(secured.shake_hands(connection, "PLAIN", version=0), 0)
        connection.socket.sendall(wire.sized(b"\0alice\0a"))
        self.assertEqual(bytes(connection.receive(4)), b"\0\0\0\0")
        self.assertTrue(self.is_served(connection))

    def test_request_right_behind_a_bare_token_is_served_only_after_a_login(self):
        self.new_broker().start()
        metadata = wire.request(wire.METADATA, 1, 7, wire.array([]))
        accepted, refused = self.connect(), self.connect()
        for connection, token in ((accepted, b"\0alice\0a"), (refused, b"\0alice\0wrong")):
            self.assertEqual(secured.shake_hands(connection, "PLAIN", version=0), 0)
            connection.socket.sendall(wire.sized(token) + metadata)
        self.assertEqual(bytes(accepted.receive(4)), b"\0\0\0\0")
        self.assertIn(struct.pack(">i", self.broker.port), bytes(accepted.answer(7)))
        self.assertRaises(OSError, refused.receive, 1)

    def test_session_ends_unless_the_same_user_logs_in_again(self):
        self.new_broker(**{"connections.max.reauth.ms": 1500}).start()
        connection, idle = self.connect(), self.connect()
        for each in (connection, idle):
            self.assertEqual(secured.log_in_plainly(each, "alice", "a"), 1500)
        processes.wait_until(lambda: not self.is_served(idle), "the end of the session")
        secured.log_in_plainly(connection, "alice", "a")
        self.assertTrue(self.is_served(connection))
        self.assertRaises(wire.Refused, secured.log_in_plainly, connection, "admin", SECRET)

    def test_strangers_cost_bounded_memory_and_do_not_hold_up_users(self):
        broker = self.new_broker(**{"moldau.login.timeout.ms": 4000}).start()
        cli(broker, "topic", "create", "t", *self.admin)
        user = self.connect()
        secured.log_in_plainly(user, "alice", "a")
        before = broker.server.resident_bytes()
        strangers = [self.enterContext(socket.create_connection(("127.0.0.1", broker.port))) for _ in range(400)]
        for stranger in strangers:
            with contextlib.suppress(OSError):
                stranger.send(struct.pack(">i", 500_000) + bytes(400_000), socket.MSG_DONTWAIT)
        self.assertEqual(user.produce("t", wire.record_batch([bytes(200_000)])), 0)
        if RESIDENT_MEMORY_COUNTS:
            self.assertLess(broker.server.resident_bytes() - before, 50 << 20)
        wait_for_log(broker, "within moldau.login.timeout.ms")
        self.assertTrue(self.is_served(user))

    def test_jaas_comes_from_the_setting_then_the_listener_s_section_then_the_general_one(self):
        jaas = self.directory / "jaas.conf"
        sections = {
            "KafkaServer": secured.plain_users(general="g"),
            "plaintext.KafkaServer": secured.plain_users(own="o"),
        }
        key = "listener.name.plaintext.plain.sasl.jaas.config"
        broker = self.new_broker({"KAFKA_OPTS": f"-Xmx1g -Djava.security.auth.login.config={jaas}"})
        for user, password, stranger in (("alice", "a", "own"), ("own", "o", "general"), ("general", "g", "own")):
            text = "".join(f"// users\n{name} {{\n  {entry}\n}};\n" for name, entry in sections.items())
            jaas.write_bytes(b"\xef\xbb\xbf" + text.replace("\n", "\r\n").encode())
            broker.start()
            with wire.Connection(broker.port) as connection:
                secured.log_in_plainly(connection, user, password)
            self.refusal(secured.log_in_plainly, stranger, stranger[0])
            broker.stop()
            if not broker._overrides.pop(key, None):
                sections.pop("plaintext.KafkaServer", None)

    def test_no_secret_reaches_a_log_a_description_or_a_readable_file(self):
        audit = self.directory / "audit.log"
        broker = self.new_broker(**{"moldau.audit.file": audit, "delegation.token.secret.key": SECRET}).start()
        cli(broker, "config", "alter", "--broker-logger", "1", "--add", "root=DEBUG", *self.admin)
        self.create_user("bob", SECRET)
        for _ in range(3):
            self.refusal(secured.log_in_plainly, "alice", SECRET)
        described = cli(broker, "config", "describe", "--broker", "1", "--all", *self.admin).stdout
        self.assertIn("sasl.jaas.config", described)
        broker.stop()
        self.assertNotIn(SECRET, described + broker.log_path.read_text() + audit.read_text())
        events = [json.loads(line) for line in audit.read_text().splitlines()]
        self.assertEqual(
            [(each["principal"], each["count"]) for each in events if each["result"] == "failed"],
            [("User:alice", 1), ("User:alice", 2)],
        )
        self.assertIn("passwords changed: SCRAM-SHA-256 of 'bob' set", [each.get("reason") for each in events])
        self.assertEqual(
            [path.stat().st_mode & 0o007 for path in (audit, broker.data / "__cluster_metadata-0")], [0, 0]
        )

    def test_format_adds_the_first_user(self):
        broker = self.new_broker()
        properties = secured.write_properties(self.directory / "server.properties", broker.configuration())
        run(
            "storage",
            "format",
            "-s",
            "-t",
            "AAAAAAAAAAAAAAAAAAAAAw",
            "-c",
            properties,
            "--add-scram",
            'SCRAM-SHA-256=[name=first,password="a,b"]',
        )
        self.assertEqual((broker.data / "bootstrap.checkpoint").stat().st_mode & 0o077, 0)
        broker.start()
        connection = self.connect()
        secured.log_in_by_scram(connection, "first", "a,b")
        self.assertTrue(self.is_served(connection))

    def test_tokens_need_a_signature_and_valid_claims(self):
        provider = secured.Provider(self.directory)
        self.addCleanup(provider.close)
        mechanisms = {"sasl.enabled.mechanisms": "PLAIN,OAUTHBEARER"}
        with self.assertRaisesRegex(RuntimeError, "needs sasl.oauthbearer.jwks.endpoint.url"):
            self.new_broker(**mechanisms).start()
        broker = self.new_broker(**mechanisms, **provider.broker_settings()).start()
        for algorithm in ("RS256", "PS256"):
            self.assertGreater(secured.log_in_by_token(self.connect(), provider.token(algorithm)), 400_000)
        forged = provider.token(sub="admin").rpartition(".")[0] + "." + provider.token().rpartition(".")[2]
        now = time.time()
        for token in (
            forged,
            "rubbish",
            provider.token("none"),
            provider.token("HS256"),
            provider.token(exp=now - 60),
            provider.token(exp=None),
            provider.token(iat=None),
            provider.token(sub=None),
            provider.token(nbf=now + 600),
            provider.token(iss="other"),
            provider.token(aud="other"),
            provider.token(aud=None),
        ):
            self.refusal(secured.log_in_by_token, token)
        client = {"sasl.oauthbearer.token.endpoint.url": f"{provider.url}/token", "sasl.oauthbearer.client.id": "app"}
        for secret, code in (("app-secret", 0), ("wrong", DENIED)):
            settings = self.client("OAUTHBEARER", **client, **{"sasl.oauthbearer.client.secret": secret})
            self.assertEqual(cli(broker, "topic", "list", *settings).returncode, code)

        def is_accepted(token):
            with wire.Connection(broker.port) as connection, contextlib.suppress(wire.Refused):
                return secured.log_in_by_token(connection, token)
            return False

        provider.rotate(is_ecdsa=True)
        rotated = provider.token("ES256")
        processes.wait_until(lambda: is_accepted(rotated), "the provider's new key")
        provider.close()
        self.assertTrue(is_accepted(rotated))
        broker.stop()

    def start_with_provider(self, provider, **settings):
        self.addCleanup(provider.close)
        mechanisms = {"sasl.enabled.mechanisms": "PLAIN,OAUTHBEARER"}
        return self.new_broker(**{**mechanisms, **provider.broker_settings(), **settings}).start()

    def test_key_set_is_fetched_through_a_redirect(self):
        provider = secured.Provider(self.directory)

        class Redirect(http.server.BaseHTTPRequestHandler):
            def do_GET(self):
                self.send_response(302)
                self.send_header("Location", f"{provider.url}/keys")
                self.end_headers()

            def log_message(self, *_):
                pass

        server = self.enterContext(http.server.HTTPServer(("127.0.0.1", 0), Redirect))
        threading.Thread(target=server.handle_request, daemon=True).start()
        url = f"http://127.0.0.1:{server.server_port}/moved"
        self.start_with_provider(provider, **{"sasl.oauthbearer.jwks.endpoint.url": url})
        secured.log_in_by_token(self.connect(), provider.token())

    def test_scheme_of_a_token_may_be_in_lower_case(self):
        provider = secured.Provider(self.directory)
        self.start_with_provider(provider)
        connection = self.connect()
        secured.shake_hands(connection, "OAUTHBEARER")
        secured.authenticate(connection, f"n,,\x01auth=bearer {provider.token()}\x01\x01".encode())
        self.assertTrue(self.is_served(connection))

    def test_eddsa_tokens_are_verified(self):
        provider, tokens = secured.Provider(self.directory), []
        claims, message = provider.token().split(".")[1], self.directory / "message"
        for curve in ("Ed25519", "Ed448"):
            key = self.directory / curve
            secured.openssl("genpkey", "-algorithm", curve, "-out", key)
            point = secured.openssl("pkey", "-in", key, "-pubout", "-outform", "DER")[12:]
            provider.keys.append({"kid": curve, "kty": "OKP", "crv": curve, "x": secured.url_base64(point)})
            message.write_text(secured.url_base64(json.dumps({"alg": "EdDSA", "kid": curve}).encode()) + "." + claims)
            signature = secured.openssl("pkeyutl", "-sign", "-rawin", "-inkey", key, "-in", message)
            tokens.append(f"{message.read_text()}.{secured.url_base64(signature)}")
        broker = self.start_with_provider(provider)
        for token in tokens:
            secured.log_in_by_token(self.connect(), token)
            self.refusal(secured.log_in_by_token, token.replace(claims, provider.token(sub="admin").split(".")[1]))
        wait_for_log(broker, "the login of 'admin' by OAUTHBEARER has failed: the token's signature is wrong")


if __name__ == "__main__":
    unittest.main()
