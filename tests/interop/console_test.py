#!/usr/bin/python3
"""Every page and action of the web console in headless Chromium, on a secured cluster of three nodes.

Screenshots of the pages, light and dark, are saved in build/interop/console. Names on the command line select tests.
"""

import json
import pathlib
import subprocess
import sys
import tempfile
import unittest

import interop

# isort: split
import browser
import console_api
import moldau_broker
import processes
import secured
from apache_kafka import Unavailable
from console_api import quote
from console_shop import CURRENCY_FIELD, MARKUP, PASSWORD, Shop, order_line, order_schema

SCREENSHOTS = moldau_broker.ROOT / "build" / "interop" / "console"
DENIED = "You have no permission for this"


class ConsoleTest(unittest.TestCase):
    @classmethod
    def setUpClass(cls):
        SCREENSHOTS.mkdir(parents=True, exist_ok=True)
        cls.shop = cls.enterClassContext(Shop())
        cls.page = browser.Browser(cls.shop.url, SCREENSHOTS)
        cls.addClassCleanup(cls.page.close)
        cls.downloads = pathlib.Path(cls.enterClassContext(tempfile.TemporaryDirectory()))
        behavior = {"behavior": "allow", "downloadPath": str(cls.downloads)}
        cls.page.driver.execute_cdp_cmd("Browser.setDownloadBehavior", behavior)

    def setUp(self):
        self.page.url = self.shop.url
        self.log_in(self.shop.admin)

    def tearDown(self):
        self.assertEqual(self.page.faults(), [])

    def log_in(self, credentials):
        self.page.driver.execute_cdp_cmd("Network.clearBrowserCookies", {})
        self.page.open("moves")
        self.page.fill(credentials)
        self.page.click("Log in")
        self.page.see("Replicas on their way")

    def downloaded(self, name):
        self.page.wait((self.downloads / name).exists, name)
        return (self.downloads / name).read_bytes()

    def records(self, count):
        """Waits until a search has ended with so many rows."""
        page = self.page
        page.wait(lambda: len(page.rows(".record")) == count and not page.has_control("Stop"), f"{count} records")
        return page.rows(".record")

    def open_first_record(self):
        self.page.driver.find_element("css selector", ".record button").click()

    def test_login_and_keyboard(self):
        page = self.page
        page.click("Log out")
        page.see("Use your Kafka credentials")
        page.press("admin", "TAB", "wrong", "ENTER")
        page.see("The user or the password is wrong.")
        page.inspect("login")
        page.fill({"Password": self.shop.admin["Password"]})
        page.press("ENTER")
        page.see("No replica is moving")

        page.open("topics")
        page.see_row("orders")
        page.press("/", "invo")
        page.wait(lambda: len(page.rows()) == 1, "one topic")
        for _ in range(20):
            if page.focused() != "invoices":
                page.press("TAB")
        page.press("ENTER")
        page.see("Records written")
        self.assertEqual(page.focused(), "invoices")
        page.press("TAB", "TAB", "ENTER")
        page.see("Delete topic invoices?")
        page.press("ENTER", "ESCAPE")
        page.see_no("Delete topic invoices?")
        self.assertEqual(page.focused(), "Delete")
        self.assertIn("invoices", self.shop.run("topic", "list").stdout)

        background = "return getComputedStyle(document.body).backgroundColor"
        light = page.run(background)
        page.click("Switch between light and dark")
        page.open("nowhere")
        page.see("There is no such page")
        self.assertNotEqual(page.run(background), light)
        page.click("Switch between light and dark")
        page.resize(420, 800)
        self.addCleanup(page.resize, 1360, 860)
        page.open("topics/orders/records")
        self.records(50)
        page.inspect("narrow")

    def test_cluster_shows_traffic_and_a_stopped_node(self):
        page, cluster = self.page, self.shop.cluster
        with self.shop.traffic("page-views"):
            page.open()
            page.see("The cluster is healthy.", "3 of 3", "Active controller")
            page.wait(lambda: len(page.charts().get("Records", [])) > 14, "half a minute of throughput")
            self.assertTrue(all(max(filter(None, values)) > 50 for values in page.charts().values()))
            page.inspect("cluster")
        self.shop.run("topic", "create", "lone", "--replica-assignment", "1,3")
        self.addCleanup(self.shop.run, "topic", "delete", "lone")
        self.shop.run("group", "reset-offsets", "lone", "--topic", "lone", "--to-earliest", "--execute")
        self.addCleanup(self.shop.run, "group", "delete", "lone")
        self.shop.produce("lone", map(order_line, range(7)), "-p", "0")
        cluster.servers[3].stop()
        try:
            page.see("2 of 3", "Fenced: broker 3", "not in sync")
            page.inspect("cluster-degraded")
            page.click("Groups")
            page.see_row("lone", "Incomplete 7")
            page.open("groups/lone")
            page.see("it leaves out 1 offline partition")
            page.inspect("group-degraded")
            with self.assertRaisesRegex(console_api.RejectedError, "nothing was deleted"):
                self.shop.api.post("topic/empty", name="lone")
            page.click("Cluster")
        finally:
            cluster.start(3)
            cluster.wait_until_healthy()
        page.see("The cluster is healthy.")

        page.click("Broker 2")
        page.see("Log directories")
        page.fill({"Filter settings": "log.retention.bytes"})
        page.click("Edit log.retention.bytes")
        page.submit("Save", {"Value": 1 << 40})
        page.see_row("log.retention.bytes", "Broker")
        page.fill({"Filter settings": ""})
        page.inspect("broker")
        page.click("Remove log.retention.bytes")
        page.submit("Remove")
        page.see_no("1099511627776")
        page.click("Move replicas away")
        page.wait(lambda: page.run("return document.querySelector('dialog [role=alert]')"), "the planner's obstacle")
        page.submit("Cancel")

    def test_moves_start_cancel_and_finish(self):
        page, shop = self.page, self.shop
        shop.run("topic", "create", "bulk", "--replica-assignment", "1,1,1")
        self.addCleanup(shop.run, "topic", "delete", "bulk")
        shop.produce("bulk", ["k|" + "x" * 100_000 + "\n"] * 300, "-p", "0")

        def replicas():
            return [each["replicas"] for each in shop.api.get("topic", name="bulk")["partitions"]]

        for cancel in ("Cancel the move of bulk-0", "Cancel all"):
            page.open("topics/bulk/partitions")
            page.click("Move partition 0")
            page.fill({"Brokers": "2"})
            page.click("Preview")
            page.submit("Start 1 move", {"Throttle in MiB/s": "0.1"})
            page.see("Copying is throttled to 102 KiB/s")
            page.see_row("bulk", "1", "2")
            page.inspect("moves")
            page.click(cancel)
            page.submit("Cancel the moves" if cancel == "Cancel all" else "Cancel the move")
            page.see("No replica is moving")
            page.see_no("throttled")
            page.wait(lambda: replicas() == [[1], [1], [1]], "the old replicas")

        page.open("topics/bulk/partitions")
        page.click("Change replicas")
        page.fill({"Replicas of each partition": 2})
        page.click("Preview")
        page.submit("Start 3 moves", {"Throttle in MiB/s": 500})
        page.click("Finish")
        page.submit("Finish")
        page.see_no("throttled")
        self.assertEqual([len(each) for each in replicas()], [2, 2, 2])

        page.click("Balance the cluster")
        page.see("The plan has")
        page.inspect("move-plan")
        page.submit(page.run("return document.querySelector('dialog .primary').innerText"))
        page.wait(lambda: not shop.api.get("moves")["moves"], "the end of the moves")
        self.assertEqual(shop.api.post("moves/plan", goal="balance")["moves"], [])

    def test_topics_are_created_changed_and_deleted(self):
        page, shop = self.page, self.shop
        page.open("topics")
        self.assertEqual(page.see_row("payments")[1:5], ["Healthy", "3", "3", "700"])
        page.see_row("payments", "400")
        page.inspect("topics")
        page.click("Partitions")
        self.assertEqual(page.rows()[0][0], "page-views")
        page.fill({"Show internal topics": True})
        page.driver.refresh()
        page.see("__consumer_offsets")
        self.assertEqual(page.rows()[0][0], "page-views")

        page.click("Create a topic")
        page.fill({"Name": "returns", "Partitions": 2, "Replicas": 5, "Retention": "1 day"})
        page.click("Create")
        page.see("INVALID_REPLICATION_FACTOR")
        page.inspect("topic-create")
        page.submit("Create", {"Replicas": 2, "Other settings": "segment.bytes=2MiB"})
        page.see("No group reads this topic")
        page.click("Records")
        page.see("No records")
        page.inspect("records-empty")
        page.click("Partitions")
        page.click("Add partitions")
        page.submit("Add", {"Partitions in all": 60})
        page.click("Next page")
        page.see("Page 2 of 2")
        page.click("Settings")
        page.see_row("retention.ms", "86400000 (1 d)", "Topic")
        page.see_row("segment.bytes", "2097152 (2.0 MiB)")
        page.click("Edit retention.ms")
        page.submit("Save", {"Value": "7d"})
        page.see_row("retention.ms", "604800000 (7 d)", "Topic")
        page.click("Edit segment.bytes")
        page.submit("Save", {"Value": 3000000})
        page.click("Remove retention.ms")
        page.submit("Remove")
        page.see_row("retention.ms", "Default")
        page.inspect("topic-settings")
        self.assertIn("3000000", shop.run("config", "describe", "--topic", "returns").stdout)

        shop.produce("returns", map(order_line, range(5)))
        page.click("Empty")
        self.assertFalse(page.has_control("Delete the records"))
        page.submit("Delete the records", {"Type “returns” to confirm": "returns"})
        self.assertEqual(shop.run("consume", "returns", "--from-beginning", "-e").stdout, "")
        page.click("Delete")
        page.submit("Delete the topic", {"Type “returns” to confirm": "returns"})
        page.see_row("orders")
        page.open("topics/returns")
        page.see("Not found", "it does not exist")

        page.open("topics/payments/partitions")
        page.see_row("2", "Healthy")
        page.inspect("topic-partitions")
        page.open("topics/payments?span=hour")
        page.wait(lambda: round(sum(page.charts().get("Records", [])) * 75 / 60) == 700, "the records of the last hour")
        page.see_row("billing", "400")
        page.wait(lambda: "Bytes" in page.charts(), "the live chart")
        page.inspect("topic")

    def test_records_are_searched_and_followed(self):
        page, shop = self.page, self.shop
        page.open("topics/orders/records")
        times = [row[0] for row in self.records(50)]
        self.assertEqual(times, sorted(times, reverse=True))
        *others, value = page.run("return [...document.querySelectorAll('.records th')].map((th) => th.offsetWidth)")
        self.assertLess(others[-1], 130, "the column of keys such as order-1407")
        self.assertGreater(value, sum(others))
        page.click("Load more")
        self.assertEqual(len({row[3] for row in self.records(100)}), 100)
        for kind, text, count in (
            ("Text", "REFUNDED", 20),
            ("Regex", r"^order-19\d$", 10),
            ("Fields", "value.id < 3", 3),
        ):
            page.fill({"Kind of filter": kind, "Filter": text})
            page.click("Search")
            self.records(count)
        page.driver.back()
        self.records(10)
        page.driver.forward()
        self.records(3)
        page.driver.refresh()
        self.records(3)
        page.click("Download these records")
        self.assertEqual(len([json.loads(line) for line in self.downloaded("orders.jsonl").splitlines()]), 3)
        page.fill({"Filter": "value.status = refunded and value.total > 100"})
        page.click("Search")
        page.see("searched 2,000 records")
        page.wait(lambda: len(page.rows(".record")) > 3, "the matches")
        self.open_first_record()
        page.see("source: web")
        page.inspect("records")
        page.fill({"Filter": "total > 1"})
        page.click("Search")
        page.see("expected key, value or header.NAME")

        page.open("topics/orders/records")
        page.fill({"Start": "From an offset", "Offset": 7, "Partition": 2})
        page.click("Search")
        page.wait(lambda: [row[1:3] for row in page.rows(".record")[:2]] == [["2", "7"], ["2", "8"]], "offset 7")
        page.open("topics/orders/records?time=1000")
        page.see("No records")
        page.fill({"Order": "Oldest first"})
        self.records(50)

        page.open("topics/page-views/records?filter=refunded")
        page.click("Live tail")
        page.see("Live: 0 new records", "Waiting for new records")
        shop.produce("page-views", map(order_line, range(300)))
        page.see("Live: 300 new records, 3 matching")
        self.assertEqual(len(page.rows(".record")), 3)
        page.inspect("tail")
        page.click("Stop")
        page.see("Stopped with 3 records")

    def test_records_are_produced_and_decoded(self):
        page, shop = self.page, self.shop
        invoice = json.dumps({"id": 2**63 - 1, "customer": MARKUP, "total": 1.5})
        page.open("topics/invoices/records")
        page.click("Produce a record")
        page.fill({"Key format": "Hex", "Key": "7fffffffffffffff", "Value format": "JSON, encoded by a schema"})
        page.fill({"Value": '{"id": "x"}', "Headers": f"{MARKUP}={MARKUP}"})
        page.click("Produce")
        page.see("The value: ")
        page.inspect("produce")
        page.submit("Produce", {"Value": invoice})
        self.records(1)
        page.fill({"Key as": "Integer"})
        page.see_row("9223372036854775807")
        self.open_first_record()
        page.see('"id": 9223372036854775807', '"currency": "EUR"', "Avro", f"{MARKUP}: {MARKUP}")
        page.inspect("record-avro")
        page.click("Download the key")
        self.assertEqual(self.downloaded("invoices-0-0.key"), b"\x7f" + b"\xff" * 7)
        page.click("Resend")
        page.submit("Resend")
        first, second = self.records(2)
        self.assertEqual(first[3:], second[3:])
        self.open_first_record()
        page.click("Edit and send")
        payment = '{"order":"o-1","amount":{"cents":"250"}}'
        page.submit("Produce", {"Subject, in its latest version": "payments-value", "Value": payment})
        self.assertEqual(self.records(3)[0][4], payment)
        self.open_first_record()
        page.see("Schema 4 · Payment")
        page.click("Edit and send")
        page.submit("Produce")
        self.assertEqual(self.records(4)[0][4], payment)

        shop.produce("invoices", [f"{MARKUP}|{MARKUP}{'x ' * 20_000}the end\n"])
        page.open("topics/invoices/records")
        self.assertEqual(self.records(5)[0][3], MARKUP)
        self.open_first_record()
        page.click("Show the whole record")
        page.see("the end")
        page.click("Read on from here")
        self.records(1)

    def test_paging_shows_each_record_of_a_compacted_transactional_topic_once(self):
        shop = self.shop
        settings = ("cleanup.policy=compact", "segment.ms=100", "min.cleanable.dirty.ratio=0")
        shop.run(
            "topic", "create", "stock", "--partitions", 2, *(word for each in settings for word in ("--config", each))
        )
        self.addCleanup(shop.run, "topic", "delete", "stock")
        with shop.running("produce", "stock", "-k", "|", "--transactional", stdin=subprocess.PIPE) as aborting:
            aborting.stdin.write("aborted|x\n")
            aborting.stdin.flush()
            processes.wait_until(lambda: shop.api.search(topic="stock", uncommitted=True), "the open transaction")
            self.page.open("topics/stock/records")
            self.page.see("an open transaction hides")
        lines = [f"{number if number % 40 == 0 else 'hot'}|{number}\n" for number in range(5000)]
        shop.produce("stock", lines, "--transactional", "--transaction-records", 500)

        def consume():
            options = ("--from-beginning", "-e", "--read-committed", "-f", "%p %o\\n")
            return sorted(line.split() for line in shop.run("consume", "stock", *options).stdout.splitlines())

        def is_compacted():
            shop.produce("stock", ["hot|last\n"])
            return len(consume()) < 200

        processes.wait_until(is_compacted, "compaction", poll_s=1)
        shop.run("config", "alter", "--topic", "stock", "--add", "cleanup.policy=delete")
        for order in ("", "oldest"):

            def is_equal(order=order):
                self.page.open(f"topics/stock/records?order={order}")
                self.records(50)
                self.page.click("Load more")
                self.records(100)
                self.page.click("Load more")
                self.page.wait(lambda: len(self.page.rows(".record")) > 100, "the last page")
                return sorted(row[1:3] for row in self.page.rows(".record")) == consume()

            # A compaction that had begun may remove a record between the two readings.
            self.assertTrue(is_equal() or is_equal())

    def test_groups_of_every_kind(self):
        page, shop = self.page, self.shop
        shop.join_consumer_group("fraud-check", "payments")
        shop.join_streams_group("revenue-by-hour", "orders")
        shop.run("config", "alter", "--group", "packers", "--add", "share.auto.offset.reset=earliest")
        with (
            shop.running("consume", "shipments", "--group", "tracking", "--from-beginning"),
            shop.running("consume", "shipments", "--share-group", "packers"),
        ):
            page.open("groups")
            page.see_row("tracking", "Classic", "Stable", "1", "0")
            page.see_row("packers", "Share", "Stable", "1", "0")
            page.see_row("fraud-check", "Consumer", "1")
            page.see_row("revenue-by-hour", "Streams", "1")
            page.see_row(MARKUP, "Empty", "300")
            page.inspect("groups")
            for name, member in (("fraud-check", MARKUP), ("revenue-by-hour", "wire"), ("packers", "shipments:0,1,2")):
                page.open(f"groups/{name}/members")
                page.see(member)
            page.inspect("group-members")
            page.open("groups/tracking")
            page.click("Reset offsets")
            page.click("Preview")
            page.see("The group has 1 member. Stop them before the reset.")
            page.submit("Cancel")

        page.open("groups/packers")
        page.see("Empty")
        page.click("Reset offsets")
        page.click("Preview")
        page.submit("Reset 3 offsets")
        page.wait(lambda: page.charts().get("shipments", [0])[-1] == 300, "the share group's lag")
        page.click("Settings")
        page.see_row("share.auto.offset.reset", "earliest", "Group")
        page.click("Delete offsets")
        page.submit("Delete the offsets")
        page.wait(lambda: not shop.api.get("group", name="packers")["partitions"], "the deletion")

    def test_group_is_reset_after_a_preview(self):
        page, shop = self.page, self.shop
        name = f"a/../{MARKUP}?#%"
        shop.run(
            "group", "reset-offsets", name, "--topic", "orders", "--topic", "payments", "--to-offset", 100, "--execute"
        )

        def offsets(topic):
            return [
                row["committed_offset"]
                for row in shop.json("group", "describe", name)[0]["partitions"]
                if row["topic"] == topic
            ]

        page.open("groups")
        page.click(name)
        page.click("Reset offsets")
        page.fill({"Reset to": "A shift", "Records": -30, "Topic": "payments", "Partitions": "0, 2"})
        page.click("Preview")
        page.see_row("payments", "2", "100", "70")
        page.inspect("reset")
        self.assertEqual(offsets("payments"), [100] * 3)
        page.submit("Reset 2 offsets")
        self.assertEqual((offsets("payments"), offsets("orders")), ([70, 100, 70], [100] * 6))
        page.wait(lambda: page.charts().get("payments", [0])[-1] == 460, "the new lag")
        for values, total in (
            ({"Reset to": "A time"}, 0),
            ({"Reset to": "An offset", "Offset": 5}, 15),
            ({"Reset to": "The end"}, 700),
        ):
            page.click("Reset offsets")
            page.fill({"Topic": "payments", **values})
            page.click("Preview")
            page.submit("Reset 3 offsets")
            self.assertEqual(sum(offsets("payments")), total)
        page.wait(lambda: page.charts()["payments"][-3:] == [0] * 3, "the lag at the end")
        page.inspect("group")
        page.click("Delete offsets")
        page.submit("Delete the offsets", {"Topic": "payments"})
        self.assertEqual(offsets("payments"), [])
        page.click("Delete")
        page.submit("Delete the group")
        page.see_row("billing")
        self.assertNotIn(name, shop.run("group", "list").stdout)

    def test_schemas(self):
        page = self.page
        page.open("schemas")
        page.see_row("invoices-value", "Avro", "2")
        page.see_row(MARKUP, "JSON Schema")
        page.inspect("schemas")
        page.click("Default compatibility")
        page.submit("Save", {"For subjects without a level of their own": "FULL"})
        page.click("money.proto")
        page.see("Referenced by", "Full")
        page.click("payments-value")
        page.see("References", "Money amount = 2;")
        page.inspect("schema")
        page.open(f"schemas/{quote(MARKUP)}")
        page.see(json.dumps(MARKUP))
        page.open("schemas/invoices-value")
        page.fill({"Comparison": "Compare with version 1"})
        page.see_row("+", '"name": "currency",')
        self.assertEqual(page.rows(".removed"), [])
        page.inspect("schema-diff")

        page.open("schemas")
        page.click("Register a schema")
        page.fill({"Subject": "a/b", "Schema": order_schema()})
        page.click("Check")
        page.see("The subject is new")
        page.submit("Register")
        page.click("New version")
        page.fill({"Schema": order_schema({"name": "tax", "type": "int"})})
        page.click("Check")
        page.see("The schema is not compatible.", "tax")
        page.inspect("schema-check")
        page.fill({"Schema": order_schema(CURRENCY_FIELD)})
        page.click("Check")
        page.see("The schema is compatible.")
        page.submit("Register")
        page.see('"currency"')
        page.click("Compatibility")
        page.submit("Save", {"Level": "FORWARD_TRANSITIVE"})
        page.see("Forward transitive")
        page.click("Delete this version")
        page.submit("Delete the version")
        page.see_no('"currency"')
        page.click("Delete")
        page.submit("Delete the subject")
        page.see_row("invoices-value")
        self.assertNotIn("a/b", self.shop.api.get("registry", path="/subjects"))

    def test_users_and_acls(self):
        page, shop = self.page, self.shop
        page.open("users")
        page.click("Create a user")
        page.submit("Create", {"Name": MARKUP, "Password": "first", "The password again": "first"})
        page.click(f"Change the password of {MARKUP}")
        page.submit("Change", {"Password": "zweites Paßwort", "The password again": "zweites Paßwort"})
        page.inspect("users")
        page.click("ACLs")
        for values in (
            {"Resource": "Cluster", "Describe": True},
            {"Resource": "Group", "Name": f"{MARKUP}* ", "Principal": "user:carol ", "Read": True, "Delete": True},
            {"Resource": "TransactionalId", "Permission": "Deny", "Name": "*", "All": True, "From host": "192.0.2.7"},
            {"Resource": "DelegationToken", "Name": "token", "Describe": True},
            {"Resource": "User", "Name": "User:alice", "CreateTokens": True},
        ):
            page.click("Add ACLs")
            page.fill({"Principal": "carol", **values})
            if values["Resource"] == "Group":
                page.inspect("acl-add")
            page.submit("Add")
            page.see_row("User:carol", values["Resource"])
        page.inspect("acls")
        page.click(f"Delete: Allow User:carol to Read Group beginning with {MARKUP}")
        page.submit("Delete the ACL")
        page.wait(
            lambda: len([acl for acl in shop.json("acl", "list") if acl["principal"] == "User:carol"]) == 5, "five ACLs"
        )
        page.click("Add ACLs")
        page.submit("Add", {"Principal": "eve", "Permission": "Deny", "Name": "logs-.*", "Read": True})
        page.see("remove this ACL and write 'logs-*'")
        page.open("topics/page-views/acls")
        page.see_row(f"User:{MARKUP}", "Write", "page- Prefix")
        page.inspect("topic-acls")

        self.log_in({"User": MARKUP, "Password": "zweites Paßwort"})
        page.see(MARKUP)
        self.log_in(shop.admin)
        page.click("Users")
        page.click(f"Delete {MARKUP}")
        page.submit("Delete the user")
        page.wait(lambda: MARKUP not in shop.run("user", "list").stdout, "the deletion")

    def test_user_with_few_rights(self):
        page, shop = self.page, self.shop
        self.log_in({"User": "alice", "Password": PASSWORD})
        for view in (
            "moves",
            "mirrors",
            "users",
            "acls",
            "topics/payments",
            "topics/orders/settings",
            "groups/tracking",
            "schemas/invoices-value",
        ):
            page.open(view)
            page.see(DENIED)
        page.inspect("denied")
        page.open()
        page.see("You see only your own topics", "Broker 3")
        page.wait(lambda: "Records" in page.charts(), "the chart")
        page.inspect("cluster-limited")
        page.click("Schemas")
        page.see("No schemas")
        page.click("Groups")
        page.see_row("billing", "orders", "1,400")
        self.assertEqual(len(page.rows()), 1)
        page.click("Topics")
        page.see_row("orders", "2,000", "1,400")
        self.assertEqual(len(page.rows()), 1)
        page.click("orders")
        page.click("Delete")
        page.fill({"Type “orders” to confirm": "orders"})
        page.click("Delete the topic")
        page.see("TOPIC_AUTHORIZATION_FAILED")
        page.submit("Cancel")
        page.open("topics/payments/records")
        page.see(DENIED)

        page.open("topics/orders/records")
        self.records(50)
        page.click("Live tail")
        page.see("Live: 0 new records")
        shop.run("acl", "revoke", "alice", "--topic", "orders", "--operation", "Read")
        page.see("The tail has ended.", DENIED)
        shop.run("user", "delete", "alice")
        page.click("Search")
        page.see("Your login has ended.")

    def test_token_login_read_only_and_a_lost_node(self):
        page = self.page
        provider = secured.Provider(self.enterContext(tempfile.TemporaryDirectory()))
        self.addCleanup(provider.close)
        settings = {
            "listener.security.protocol.map": "PLAINTEXT:SASL_PLAINTEXT,CONTROLLER:PLAINTEXT",
            "sasl.enabled.mechanisms": "PLAIN,OAUTHBEARER",
            "sasl.mechanism.inter.broker.protocol": "PLAIN",
            "listener.name.plaintext.plain.sasl.jaas.config": secured.plain_users(node="secret"),
            **provider.broker_settings(),
            "moldau.console.listener": f"127.0.0.1:{processes.free_ports(1)[0]}",
            "moldau.console.read.only": "true",
            "moldau.registry.listener": "",
        }
        broker = self.enterContext(moldau_broker.MoldauBroker(overrides=settings))
        page.url = console_api.url_of(broker.server)
        self.log_in({"Method": "Token", "OAuth token": provider.token(sub="dana")})
        page.see("dana", "Read-only")
        for view, text in (
            ("Schemas", "registry is off"),
            ("Groups", "No groups"),
            ("ACLs", "ACLs are off"),
            ("Topics", "No topics"),
        ):
            page.click(view)
            page.see(text)
        self.assertFalse(page.has_control("Create a topic"))
        page.inspect("topics-empty")
        page.click("Cluster")
        page.see("1 of 1")
        broker.stop()
        page.see("This is out of date. The node does not respond.")
        page.click("Groups")
        page.see("This could not be loaded")
        page.inspect("error")
        broker.start()
        page.see("Your login has ended.")


def main():
    arguments = sys.argv[1:]
    if arguments[:1] == ["--target"]:
        target, arguments = arguments[1], arguments[2:]
    else:
        target = "moldau"
    try:
        if target != "moldau":
            raise Unavailable("the console is Moldau's own")
        browser.install()
    except Unavailable as missing:
        print(f"skipped: {missing}")
        sys.exit(interop.SKIPPED)
    unittest.main(argv=[sys.argv[0], "-v", *(word for name in arguments for word in ("-k", name))])


if __name__ == "__main__":
    main()
