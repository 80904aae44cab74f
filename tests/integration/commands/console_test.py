#!/usr/bin/env python3
"""The web console's API on one secured broker. tests/interop/console_test.py drives its pages in a browser."""

import contextlib
import json
import re
import unittest
import urllib.parse

import integration

# isort: split
import console_api
import moldau_broker
import processes
import secured
from mirrors import ANY_LOOPBACK_PORT, Site

SCHEMA = '{"type":"record","name":"Order","fields":[{"name":"id","type":"long"}]}'


class ConsoleTest(unittest.TestCase):
    @classmethod
    def setUpClass(cls):
        settings = {
            "sasl.enabled.mechanisms": "PLAIN,SCRAM-SHA-256",
            "sasl.mechanism.inter.broker.protocol": "PLAIN",
            "listener.name.plaintext.plain.sasl.jaas.config": secured.plain_users(admin="secret"),
            "authorizer.class.name": secured.AUTHORIZER,
            "super.users": "User:admin;User:ANONYMOUS",
            "transaction.state.log.num.partitions": 1,
            "log.initial.task.delay.ms": 0,
            "log.retention.check.interval.ms": 500,
            "offsets.topic.num.partitions": 1,
            "moldau.console.listener": console_api.ANY_PORT,
            "moldau.registry.listener": console_api.ANY_PORT,
        }
        cls.broker = cls.enterClassContext(integration.secured_broker("SASL_PLAINTEXT", **settings))
        cls.url = console_api.url_of(cls.broker.server)
        cls.admin = cls.log_in("admin")
        login = {"sasl.mechanism": "PLAIN", "sasl.username": "admin", "sasl.password": "secret"}
        cls.config = secured.write_properties(
            cls.broker.directory / "admin.properties", {"security.protocol": "SASL_PLAINTEXT", **login}
        )

    @classmethod
    def tearDownClass(cls):
        cls.admin.post("topic/create", name="last")
        tail = cls.admin.lines("tail", topic="last")
        next(tail)
        cls.broker.stop()  # a running tail must not hold it up
        tail.close()

    @classmethod
    def log_in(cls, user):
        console = console_api.Console(cls.url)
        console.post("login", user=user, password="secret")
        return console

    def cli(self, *arguments, stdin=None):
        return moldau_broker.run(*arguments, "-b", self.broker.address, "--command-config", self.config, stdin=stdin)

    @contextlib.contextmanager
    def rejected(self, status, text=""):
        with self.assertRaises(console_api.RejectedError) as caught:
            yield
        self.assertEqual(caught.exception.status, status, caught.exception)
        self.assertIn(text, caught.exception.message)

    def test_only_pages_need_no_login(self):
        visitor = console_api.Console(self.url)
        with visitor.send("/") as page:
            self.assertIn(b"main.js", page.read())
            self.assertIn("default-src 'self'; frame-ancestors 'none'", page.getheader("Content-Security-Policy"))
        with self.rejected(401):
            visitor.get("topics")
        with self.rejected(401):
            visitor.post("login", user="admin", password="wrong")
        visitor.post("login", user="admin", password="secret")
        self.assertNotIn("'admin' by SCRAM", self.broker.server.tail(1000))
        cookie = visitor.cookie
        self.assertIn("; HttpOnly; SameSite=Strict", cookie)
        for headers, status in (({"Origin": "http://other.test"}, 403), ({"Content-Type": "text/plain"}, 400)):
            with visitor.send("/api/topic/create", {"name": "foreign"}, headers) as response:
                self.assertEqual(response.status, status)
        visitor.post("logout")
        visitor.cookie = cookie
        with self.rejected(401):
            visitor.get("topics")

    def test_wrong_arguments_are_rejected(self):
        routes = re.findall(r'\{(\w+), "/api/([\w/]+)"', (integration.ROOT / "src/console/api/routes.cpp").read_text())
        self.admin.post("topic/create", name="edge")
        names = (
            "name",
            "topic",
            "partition",
            "offset",
            "key",
            "value",
            "path",
            "subject",
            "password",
            "span_ms",
            "cursor",
        )
        for kind, path in routes:
            for wrong in ("", "-1", str(2**63 - 1), "\0", "x" * 40_000, [{}]):
                arguments = {**dict.fromkeys(names, wrong), "topic": "edge" if wrong == "-1" else wrong}
                query = urllib.parse.urlencode({name: str(value)[:500] for name, value in arguments.items()})
                request = (f"/api/{path}?{query}",) if kind == "get" else (f"/api/{path}", arguments)
                if kind != "change" or wrong not in ("-1", str(2**63 - 1), "\0"):  # these are names
                    with self.admin.send(*request) as response:
                        self.assertLess(response.status, 500, (path, wrong))

    def test_regular_expression_in_an_acl_gets_a_warning(self):
        acl = {"resource": "Topic", "principal": "User:eve", "host": "*", "operation": "Read", "pattern": "prefixed"}
        self.assertEqual(self.admin.post("acls/add", acls=[{**acl, "name": "logs-"}]), {"warnings": []})
        self.assertIn("write 'logs-*'", self.admin.post("acls/add", acls=[{**acl, "name": "logs-."}])["warnings"][0])

    def test_brokers_enforce_the_rights_of_the_user(self):
        for name in ("shared", "private"):
            self.admin.post("topic/create", name=name)
        self.admin.post("user/set", name="bob", password="secret", is_new=True)
        read = {"resource": "Topic", "name": "shared", "principal": "User:bob", "host": "*", "operation": "Read"}
        self.admin.post("acls/add", acls=[read])
        bob = self.log_in("bob")
        self.assertEqual([topic["name"] for topic in bob.get("topics")["topics"]], ["shared"])
        with self.rejected(403, "TOPIC_AUTHORIZATION_FAILED"):
            bob.search(topic="private")
        with self.rejected(403):
            bob.post("record/produce", topic="shared", value={"text": "x"})
        with self.rejected(403):
            bob.post("registry/change", path="/subjects/shared-value/versions", body='{"schema":"\\"int\\""}')

        tail = bob.lines("tail", topic="shared")
        next(line for line in tail if line["progress"]["is_live"])
        self.admin.post("record/produce", topic="shared", value={"text": "new"})
        self.assertEqual(next(line for line in tail if "record" in line)["record"]["value"]["text"], "new")
        self.admin.post("acls/delete", acls=[read])
        self.assertIn("TOPIC_AUTHORIZATION_FAILED", list(tail)[-1]["error"])

        self.admin.post("user/delete", name="bob")
        with self.rejected(401):
            bob.post("registry/change", method="DELETE", path="/subjects/shared-value")
        self.assertIsNone(bob.get("session")["principal"])

    def test_a_user_gets_the_history_only_of_own_topics(self):
        for name in ("calm", "hidden"):
            self.admin.post("topic/create", name=name)
        self.cli("group", "reset-offsets", "slow", "--topic=calm", "--topic=hidden", "--to-earliest", "--execute")
        self.addCleanup(self.cli, "group", "delete", "slow")
        self.admin.post("user/set", name="carol", password="secret", is_new=True)
        self.cli("acl", "grant", "carol", "--consumer", "--topic", "calm", "--group", "slow")
        flags = {"with_past": "true", "with_bytes": "true"}

        def rising_lags(console):
            past = console.get("group", name="slow", with_past="true")["past"]
            return {each["topic"]: any(point["y"] for point in each["lags"]) for each in past}

        def has_history():
            self.admin.post("record/produce", topic="hidden", value={"text": "x"})
            totals = self.admin.get("totals", topic="hidden", **flags)
            has_rates = all(any(point["y"] for point in totals[name]) for name in ("past_records", "past_bytes"))
            return has_rates and rising_lags(self.admin) == {"calm": False, "hidden": True}

        processes.wait_until(has_history, "samples", poll_s=0.3)
        carol = self.log_in("carol")
        totals = carol.get("totals", **flags)
        self.assertFalse(any(point["y"] for point in totals["past_records"]))
        self.assertNotIn("past_bytes", totals)
        self.assertEqual(rising_lags(carol), {"calm": False})
        with self.rejected(403):
            carol.get("totals", topic="hidden", **flags)

    def test_written_bytes_do_not_fall_with_the_size_of_a_log(self):
        self.cli("topic", "create", "small", "--config", "internal.segment.bytes=2000")
        for _ in range(3):
            self.cli("produce", "small", stdin="x" * 1500 + "\n")
        self.admin.post("topic/empty", name="small")
        processes.wait_until(
            lambda: self.admin.get("topic", name="small", with_bytes="true")["bytes"] < 3000, "the deletion"
        )
        self.assertGreater(self.admin.get("totals", topic="small", with_bytes="true")["bytes"], 4500)

    def test_pages_show_each_committed_record_once(self):
        self.admin.post("topic/create", name="paged", partitions=3)
        values = [f"value {number}" for number in range(200)]
        lines = "".join(f"{number}:{value}\n" for number, value in enumerate(values))
        self.cli(
            "produce", "paged", "-k", ":", "-z", "zstd", "--transactional", "--transaction-records", "40", stdin=lines
        )

        def texts(**query):
            return sorted(record["value"]["text"] for record in self.admin.search(topic="paged", limit=70, **query))

        processes.wait_until(lambda: len(texts()) == len(values), "the last commit")
        for order in ("newest", "oldest"):
            self.assertEqual(texts(order=order), sorted(values))
        self.assertEqual(texts(filter=r"e 19\d$", filter_kind="regex"), values[190:])
        with self.rejected(400, "expected key, value"):
            texts(filter="total > 1", filter_kind="fields")

    def test_records_are_encoded_and_decoded_exactly(self):
        self.admin.post("topic/create", name="typed")
        body = json.dumps({"schema": SCHEMA})
        self.admin.post("registry/change", path="/subjects/typed-value/versions", body=body)
        order = '{"id":9223372036854775807}'
        key = "00 00 00 00 01 00 00 02"  # an integer that begins like the prefix of schema 1
        value = {"format": "schema", "subject": "typed-value", "text": order}
        self.admin.post("record/produce", topic="typed", key={"format": "hex", "text": key}, value=value)
        self.assertEqual(
            len(self.admin.search(topic="typed", filter="value.* > 9223372036854775806", filter_kind="fields")), 1
        )
        with self.assertRaisesRegex(console_api.RejectedError, "an index"):
            self.admin.search(topic="typed", filter="value.id[] = 1", filter_kind="fields")
        (record,) = self.admin.search(topic="typed", filter="value.id > 9223372036854775806", filter_kind="fields")
        self.assertEqual((record["key"]["text"], record["value"]["text"]), (key, order))

    def test_records_are_decoded_in_the_context_of_their_topic(self):
        self.admin.post("topic/create", name="linked")
        outer = {"type": "record", "name": "Outer", "fields": [{"name": "order", "type": "Order"}]}
        uses_order = [{"name": "Order", "subject": "order", "version": 1}]
        for subject, schema in (
            ("order", {"schema": SCHEMA}),
            ("linked-value", {"schema": json.dumps(outer), "references": uses_order}),
        ):
            self.admin.post("registry/change", path=f"/subjects/:.shop:{subject}/versions", body=json.dumps(schema))
        value = {"format": "schema", "subject": ":.shop:linked-value", "text": '{"order":{"id":1}}'}
        self.admin.post("record/produce", topic="linked", value=value)
        (record,) = self.admin.search(topic="linked")
        self.assertEqual(record["value"]["text"], value["text"])

    def test_edited_record_keeps_its_schema_and_message(self):
        self.admin.post("topic/create", name="events")
        proto = 'syntax = "proto3"; message Created { int64 id = 1; } message Cancelled { int32 id = 1; }'
        body = json.dumps({"schema": proto, "schemaType": "PROTOBUF"})
        schema_id = self.admin.post("registry/change", path="/subjects/shared/versions", body=body)["id"]
        value = {"format": "schema", "id": str(schema_id), "message": "Cancelled", "text": '{"id":5}'}
        self.admin.post("record/produce", topic="events", value=value)
        (record,) = self.admin.search(topic="events")
        self.assertEqual((record["value"]["schema"], record["value"]["message"]), (value["id"], "Cancelled"))

    def test_acl_that_cannot_match_is_rejected(self):
        acl = {"resource": "Topic", "name": "t", "principal": "User:bob", "host": "*", "operation": "Read"}
        for mistake in ({"host": "app.example"}, {"name": "a,b"}):
            with self.rejected(400, *mistake.values()):
                self.admin.post("acls/add", acls=[{**acl, **mistake}])

    def test_compacted_topic_is_not_emptied(self):
        self.admin.post("topic/create", name="table", configs=[{"key": "cleanup.policy", "value": "compact"}])
        with self.assertRaisesRegex(console_api.RejectedError, "cleanup.policy"):
            self.admin.post("topic/empty", name="table")

    def test_reset_applies_its_preview(self):
        self.admin.post("topic/create", name="lagging")
        self.cli("produce", "lagging", stdin="a\nb\nc\n")
        self.cli("group", "reset-offsets", "a/../<b>", "--topic", "lagging", "--to-latest", "--execute")
        plan = self.admin.post("group/plan", name="a/../<b>", to="shift", value=-2)
        self.admin.post("group/reset", name="a/../<b>", steps=plan["steps"])
        (group,) = self.admin.get("groups")
        self.assertEqual((group["name"], group["topics"]), ("a/../<b>", [{"name": "lagging", "lag": 2}]))
        self.assertEqual(self.admin.get("health"), [])

    def test_lag_leaves_out_deleted_records(self):
        self.admin.post("topic/create", name="trimmed")
        self.cli("produce", "trimmed", stdin="a\nb\nc\n")
        self.cli("group", "reset-offsets", "late", "--topic", "trimmed", "--to-earliest", "--execute")
        self.addCleanup(self.cli, "group", "delete", "late")
        self.admin.post("topic/empty", name="trimmed")
        self.cli("produce", "trimmed", stdin="d\n")
        (listed,) = (group for group in self.admin.get("groups") if group["name"] == "late")
        (shown,) = self.admin.get("group", name="late")["partitions"]
        (described,) = json.loads(self.cli("group", "describe", "late", "-o", "json").stdout)
        self.assertEqual([listed["topics"][0]["lag"], shown["lag"], described["partitions"][0]["lag"]], [1, 1, 1])

    def test_internal_topics_and_their_partitions_are_counted_apart(self):
        self.admin.post("topic/create", name="counted", partitions=2)
        self.admin.post("registry/change", path="/subjects/counted-value/versions", body=json.dumps({"schema": SCHEMA}))
        topics, cluster = self.admin.get("topics")["topics"], self.admin.get("cluster")
        for prefix in ("", "internal_"):
            counts = [topic["partition_count"] for topic in topics if topic["is_internal"] == bool(prefix)]
            self.assertEqual((cluster[f"{prefix}topics"], cluster[f"{prefix}partitions"]), (len(counts), sum(counts)))

    def test_read_only_console_without_logins_changes_nothing(self):
        settings = {"moldau.console.listener": console_api.ANY_PORT, "moldau.console.read.only": "true"}
        with integration.broker(**settings) as broker:
            console = console_api.Console(console_api.url_of(broker.server))
            self.assertEqual(console.get("session")["principal"], "User:ANONYMOUS")
            with self.rejected(403, "read-only"):
                console.post("topic/create", name="orders")
            self.assertEqual(console.get("topics")["topics"], [])
            broker.stop()


class MirrorPagesTest(unittest.TestCase):
    def test_mirrored_topic_is_read_only_and_not_healthy_without_its_source(self):
        source = self.enterContext(integration.broker())
        settings = {"moldau.console.listener": console_api.ANY_PORT, **ANY_LOOPBACK_PORT}
        node = self.enterContext(integration.broker(**settings))
        site, console = Site(node.address), console_api.Console(console_api.url_of(node.server))
        Site(source.address).run("topic", "create", "t")
        site.run("topic", "create", "own")
        site.run("mirror", "create", "dr", "--source", source.address, "--topics", "t", "--execute")

        def lag():
            return console.get("mirrors")["topics"][0]["lag_records"]

        def state(name):
            topic = console.get("topic", name=name, with_bytes="true")
            return topic["is_read_only"], {each["kind"] for each in topic["problems"]}

        def health():
            report = json.loads(site.attempt("cluster", "health", "-o", "json").stdout)
            return {each["kind"] for each in report["problems"]}

        processes.wait_until(lambda: lag() == 0, "a known lag")
        source.kill()
        processes.wait_until(lambda: lag() is None, "an unknown lag", 20)
        processes.wait_until(lambda: state("t")[1] and state("t") == (True, health()), lambda: (state("t"), health()))
        self.assertEqual(state("own"), (False, set()))
        site.run("mirror", "failover", "dr", "--execute")
        self.assertFalse(state("t")[0])


if __name__ == "__main__":
    unittest.main()
