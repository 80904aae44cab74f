#!/usr/bin/env python3
"""Records and secrets reach neither other local users, deleted users, the log nor a proxy."""

import base64
import http.client
import http.server
import itertools
import os
import pathlib
import stat
import subprocess
import tempfile
import threading
import unittest

import integration
from integration import cli, processes

# isort: split
import backups
import console_api
import moldau_broker
import object_stores
import secured
import wire

SECRET = "hush-7c1d"
# Its first label is too long for DNS, so a direct call fails without sending anything.
OTHER_HOST = "x" * 64 + ".invalid"


class WithDirectory(unittest.TestCase):
    def setUp(self):
        self.directory = pathlib.Path(self.enterContext(tempfile.TemporaryDirectory()))


class FileModesTest(WithDirectory):
    def test_new_and_existing_data_is_closed_to_other_users(self):
        self.addCleanup(os.umask, os.umask(0o022))
        store, lake = self.directory / "store", self.directory / "lake"
        store.mkdir()
        settings = {
            "remote.log.storage.system.enable": "true",
            **object_stores.directory_settings(store),
            backups.RECORDS_KEY: "true",
            "rlmm.config.remote.log.metadata.topic.num.partitions": 1,
            "moldau.remote.backup.interval.ms": 200,
            "moldau.tables.directory": lake,
        }
        broker = self.enterContext(integration.broker(**settings))
        table = ("--config=moldau.table.mode=bytes", "--config=moldau.table.interval.ms=100")
        created = cli(broker, "topic", "create", "salaries", *table)
        self.assertEqual(created.returncode, 0, created.stderr)
        cli(broker, "produce", "salaries", stdin="1000\n")
        backups.wait_for_end(store, "salaries", 1)
        processes.wait_until(lambda: list(lake.rglob("*.parquet")), "a file of the table", server=broker.server)
        broker.stop()
        paths = [broker.data, *broker.data.rglob("*"), *store.rglob("*"), *lake.rglob("*")]
        modes = {stat.filemode(path.stat().st_mode) for path in paths}
        self.assertEqual(modes - {"-rw-------"}, {"-rw-r-----", "drwxr-x---"})

        roots = [broker.data, store, *(path for path in lake.iterdir() if path.is_dir())]
        for root in roots:
            root.chmod(0o755)
        broker.start()
        processes.wait_until(lambda: {root.stat().st_mode & 0o777 for root in roots} == {0o750}, "closed directories")

    def test_shared_directory_stays_open_and_its_data_is_closed(self):
        broker = self.enterContext(integration.broker())
        integration.create_topic(broker, "salaries")
        broker.stop()
        broker.data.chmod(0o1777)
        (broker.data / "salaries-0").chmod(0o755)
        broker.start()
        modes = [stat.S_IMODE(path.stat().st_mode) for path in (broker.data, broker.data / "salaries-0")]
        self.assertEqual(modes, [0o1777, 0o750])


class DeletedUserTest(WithDirectory):
    def setUp(self):
        super().setUp()
        self.registry_port = processes.free_ports(1)[0]
        settings = {
            "sasl.enabled.mechanisms": "PLAIN,SCRAM-SHA-256",
            "sasl.mechanism.inter.broker.protocol": "PLAIN",
            "listener.name.plaintext.plain.sasl.jaas.config": secured.plain_users(admin="a"),
            "moldau.console.listener": console_api.ANY_PORT,
            "moldau.registry.listener": f"127.0.0.1:{self.registry_port}",
        }
        self.broker = self.enterContext(integration.secured_broker("SASL_PLAINTEXT", **settings))
        self.admin("topic", "create", "orders")
        self.set_password("create", "bob", "b")

    def login_file(self, user, password, mechanism):
        login = {"sasl.mechanism": mechanism, "sasl.username": user, "sasl.password": password}
        return secured.write_properties(self.directory / user, {"security.protocol": "SASL_PLAINTEXT", **login})

    def admin(self, *words, stdin=None):
        file = self.login_file("admin", "a", "PLAIN")
        moldau_broker.run(*words, "-b", self.broker.address, "--command-config", file, stdin=stdin)

    def set_password(self, verb, user, password):
        self.admin("user", verb, user, "--mechanism", "SCRAM-SHA-256", "--password-file", "/dev/stdin", stdin=password)

    def connect(self, user="bob", password="b"):
        connection = self.enterContext(wire.Connection(self.broker.port))
        secured.log_in_by_scram(connection, user, password)
        return connection

    def test_busy_waiting_and_idle_connections_end(self):
        self.set_password("create", "carol", "c")
        busy, waiting, idle, other = self.connect(), self.connect(), self.connect(), self.connect("carol", "c")
        fetch = wire.fetch_body("orders", 0, 0, max_wait_ms=600_000)
        waiting.socket.sendall(wire.request(wire.FETCH, wire.FETCH_VERSION, 99, fetch))
        self.set_password("alter", "carol", "new")
        self.admin("user", "delete", "bob")
        self.admin("produce", "orders", stdin="later\n")
        self.assertRaises(ConnectionError, busy.fetch, "orders", 0, 0)
        self.assertRaises(ConnectionError, waiting.receive, 1)
        self.assertRaises(ConnectionError, idle.receive, 1)
        self.assertIn(b"later", other.fetch("orders", 0, 0))
        integration.wait_for_log(self.broker, "User:bob has been deleted")

    def test_recreated_user_does_not_inherit_connections(self):
        for former, password in itertools.pairwise(("b", "new", "newer")):
            old = self.connect(password=former)
            self.admin("user", "delete", "bob")
            self.set_password("create", "bob", password)
            self.assertRaises(ConnectionError, old.fetch, "orders", 0, 0)

    def test_user_learns_that_the_own_deletion_has_worked(self):
        file = self.login_file("bob", "b", "SCRAM-SHA-256")
        self.assertEqual(cli(self.broker, "user", "delete", "bob", "--command-config", file).returncode, 0)

    def test_console_and_registry_end_their_logins(self):
        def registry_status():
            connection = http.client.HTTPConnection("127.0.0.1", self.registry_port, timeout=processes.DEADLINE_S)
            self.addCleanup(connection.close)
            login = {"Authorization": "Basic " + base64.b64encode(b"bob:b").decode()}
            connection.request("GET", "/subjects", headers=login)
            return connection.getresponse().status

        tailing, reading, browsing = (console_api.Console(console_api.url_of(self.broker.server)) for _ in range(3))
        for console in (tailing, reading, browsing):
            console.post("login", user="bob", password="b")
        tail = tailing.lines("tail", topic="orders")
        next(line for line in tail if line["progress"]["is_live"])
        self.assertEqual(registry_status(), 200)
        self.admin("user", "delete", "bob")
        self.assertRaisesRegex(console_api.RejectedError, "^401", browsing.get, "registry", path="/subjects")
        self.assertRaisesRegex(console_api.RejectedError, "^401", reading.get, "topics")
        self.assertEqual(registry_status(), 401)
        self.admin("produce", "orders", stdin="later\n")
        for line in tail:
            self.assertNotIn("record", line)


class SecretsTest(WithDirectory):
    def setUp(self):
        super().setUp()
        secured.Authority(self.directory).issue("node")
        self.key = (self.directory / "node.key").read_text()
        self.broker = integration.broker()
        self.addCleanup(self.broker.close)
        self.file = self.directory / "server.properties"

    def write_settings(self, more):
        secured.write_properties(self.file, self.broker.configuration())
        self.file.write_text(self.file.read_text() + more + "\n")

    def format(self):
        words = ("storage", "format", "-s", "-t", "AAAAAAAAAAAAAAAAAAAAAw", "--ignore-formatted", "-c", str(self.file))
        return moldau_broker.run(*words, check=False).stderr

    def assert_no_secret(self, text):
        for secret in (SECRET, *(line.rstrip("=") for line in self.key.splitlines()[1:-1])):
            self.assertNotIn(secret, text)

    def test_running_node_shows_neither_a_pasted_key_nor_the_login_of_a_url(self):
        url = f"sasl.oauthbearer.token.endpoint.url=https://app:{SECRET}@127.0.0.1/token"
        url += f"\nsasl.oauthbearer.jwks.endpoint.url=https://127.0.0.1/keys?token={SECRET}"
        url += f"\nmoldau.tables.catalog.s3.endpoint=app:{SECRET}@127.0.0.1"
        self.write_settings(f"ssl.keystore.key={self.key}# {self.key}{url}\nnum.partitions=7")
        shown = self.format()
        command = [moldau_broker.binary(), "broker", "--verbose", "--config", str(self.file)]
        self.broker.server = processes.Server("moldau", command, self.broker.log_path)
        self.broker.server.wait_for_line(moldau_broker.START_LINE)
        described = cli(self.broker, "config", "describe", "--broker", "1", "--all").stdout
        self.assert_no_secret(shown + described + self.broker.log_path.read_text())
        self.assertIn("https://(hidden)@127.0.0.1/token", described)
        self.assertRegex(described, r"num.partitions +7")
        self.assertRegex(self.broker.log_path.read_text(), r"line \d+: a pasted key")

    def test_errors_quote_no_secret(self):
        self.write_settings("")
        self.format()
        provider = {
            "listener.security.protocol.map": "PLAINTEXT:SASL_PLAINTEXT,CONTROLLER:PLAINTEXT",
            "sasl.enabled.mechanisms": "OAUTHBEARER",
            "sasl.oauthbearer.expected.issuer": "a",
            "sasl.oauthbearer.expected.audience": "a",
            "sasl.oauthbearer.jwks.endpoint.url": f"http://app:{SECRET}@127.0.0.1:{processes.free_ports(1)[0]}/keys",
        }
        for mistake in (
            f"ssl.key.password={SECRET}\\user",
            "num.partitions=" + self.key.replace("\n", "\\\n") + "\n",
            f"num.partitions=https://app:a/{SECRET}@127.0.0.1/",
            "\n".join(f"{key}={value}" for key, value in provider.items()),
            "\n".join(f"{key}={value}".replace("http://", "") for key, value in provider.items()),
        ):
            with self.subTest(mistake[:30]):
                self.write_settings(mistake)
                done = moldau_broker.run("broker", "--config", str(self.file), check=False)
                self.assertNotEqual(done.returncode, 0)
                self.assert_no_secret(done.stderr + self.format())


class ProxyTest(WithDirectory):
    def setUp(self):
        super().setUp()
        self.requests = requests = []

        class Handler(http.server.BaseHTTPRequestHandler):
            def do_GET(self):
                requests.append(self.command)
                self.send_error(502)

            def do_CONNECT(self):
                self.do_GET()

            def log_message(self, *_):
                pass

        proxy = self.enterContext(http.server.ThreadingHTTPServer(("127.0.0.1", 0), Handler))
        threading.Thread(target=proxy.serve_forever, daemon=True).start()
        self.addCleanup(proxy.shutdown)
        self.proxy = f"127.0.0.1:{proxy.server_port}"

    def run_with_proxy(self, *words, **variables):
        url = f"http://me:{SECRET}@{self.proxy}"
        environment = {name: value for name, value in os.environ.items() if not name.lower().endswith("_proxy")}
        environment |= {"http_proxy": url, "https_proxy": url, **variables}
        command = [moldau_broker.binary(), *words]
        done = subprocess.run(command, env=environment, capture_output=True, text=True, timeout=processes.DEADLINE_S)
        self.assertNotIn(SECRET, done.stderr)
        return done

    def list_schemas(self, url, **options):
        """Returns the error. `options`: `login`, and variables."""
        login = {"basic.auth.user.info": "alice:a"} if options.pop("login", False) else {}
        file = secured.write_properties(self.directory / "client", login)
        return self.run_with_proxy("schema", "list", "--registry", url, "--command-config", file, **options).stderr

    def test_calls_for_this_machine_go_directly(self):
        state = self.directory / "state.yaml"
        state.write_text("schemas: [{subject: orders-value, type: AVRO, schema: '\"string\"'}]\n")
        done = self.run_with_proxy("sandbox", "--apply", state, "--", "true", no_proxy="localhost")
        self.assertEqual(done.returncode, 0, done.stderr)
        port = processes.free_ports(1)[0]
        for url in (f"http://localhost:{port}", f"http://[::1]:{port}", f"https://127.1:{port}"):
            self.assertNotIn("proxy", self.list_schemas(url))
        self.assertEqual(self.requests, [])

    def test_login_takes_the_proxy_only_inside_tls(self):
        error = self.list_schemas(f"http://{OTHER_HOST}", login=True)
        self.assertEqual(self.requests, [])
        self.assertIn(f"not through the proxy {self.proxy}", error)
        self.assertIn(f"(through the proxy {self.proxy})", self.list_schemas(f"https://{OTHER_HOST}", login=True))
        self.assertEqual(self.requests, ["CONNECT"])

    def test_other_calls_obey_the_environment(self):
        self.assertNotIn("proxy", self.list_schemas(f"http://{OTHER_HOST}", no_proxy="example.com, .invalid"))
        self.assertEqual(self.requests, [])
        self.assertIn(f"status 502 (through the proxy {self.proxy})", self.list_schemas(f"http://{OTHER_HOST}"))


if __name__ == "__main__":
    unittest.main()
