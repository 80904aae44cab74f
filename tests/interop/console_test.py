#!/usr/bin/env python3
"""Every page and action of the web console in headless Chromium, on a secured cluster of three nodes.

Screenshots of the pages, light and dark, are saved in build/interop/console. Names on the command line select tests.
"""

import pathlib
import signal
import sys
import tempfile
import unittest

import interop

# isort: split
import browser
import console_api
import moldau_broker
from apache_kafka import Unavailable
from console_access import AccessPages
from console_groups import GroupPages
from console_records import RecordPages
from console_shop import Shop, order_line
from mirrors import ANY_LOOPBACK_PORT, Site

SCREENSHOTS = moldau_broker.ROOT / "build" / "interop" / "console"


class ConsoleTest(AccessPages, GroupPages, RecordPages, unittest.TestCase):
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

    def test_mirrored_topic_offers_no_writes_and_shows_a_lost_source(self):
        page = self.page
        source = self.enterContext(moldau_broker.MoldauBroker())
        settings = {"moldau.console.listener": console_api.ANY_PORT, **ANY_LOOPBACK_PORT}
        node = self.enterContext(moldau_broker.MoldauBroker(overrides=settings))
        site, page.url = Site(node.address), console_api.url_of(node.server)
        Site(source.address).run("topic", "create", "t")
        Site(source.address).write("t", ["first"])
        site.run("mirror", "create", "dr", "--source", source.address, "--topics", "t", "--execute")
        site.wait_for("dr", "t", high_watermark=1)
        page.open("topics/t")
        page.see("Healthy", "This topic is read-only")
        self.assertFalse(page.has_control("Produce a record"))
        source.kill()
        page.see("Mirror problem")
        page.inspect("topic-mirrored")
        page.click("Mirrors")
        page.see_row("t", "unknown")
        site.run("mirror", "failover", "dr", "--execute")
        page.open("topics/t")
        page.wait(lambda: page.has_control("Produce a record"), "the button")
        site.attempt("cluster", "drain", 1)
        page.open()
        page.see("Drained: broker 1")

    def test_cluster_shows_traffic_and_a_stopped_node(self):
        page, cluster = self.page, self.shop.cluster
        with self.shop.traffic("page-views"):
            page.open()
            page.see("The cluster is healthy.", "3 of 3", "Active controller")
            past = len(page.wait(lambda: page.charts().get("Records"), "the chart"))
            page.wait(lambda: len(page.charts()["Records"]) > past + 13, "half a minute of throughput")
            written = [page.charts()[name] for name in ("Records", "Bytes")]
            self.assertTrue(all(max(filter(None, values)) > 50 for values in written))
            self.assertTrue(any(page.charts()["Latency"]))
            page.inspect("cluster")
            page.open()
            first_points = page.wait(lambda: page.charts().get("Records"), "the chart after a reload")
            self.assertGreater(len(first_points), 2)
        self.shop.run("topic", "create", "lone", "--replica-assignment", "1,3", "--config", "min.insync.replicas=1")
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

    def test_long_names_leave_all_columns_visible(self):
        page, shop, name = self.page, self.shop, "com.example." * 20 + "changelog"
        shop.run("topic", "create", name)
        self.addCleanup(shop.run, "topic", "delete", name)
        shop.run("group", "reset-offsets", name, "--topic", name, "--to-earliest", "--execute")
        self.addCleanup(shop.run, "group", "delete", name)
        hidden_width = "const table = document.querySelector('.scroll'); return table.scrollWidth - table.clientWidth"
        for view in ("topics", "groups"):
            page.open(view)
            page.see_row(name)
            self.assertEqual(page.run(hidden_width), 0, view)

    def test_frozen_node_is_not_shown_as_healthy(self):
        page = self.page
        settings = {"moldau.console.listener": console_api.ANY_PORT}
        node = self.enterContext(moldau_broker.MoldauBroker(overrides=settings))
        page.url = console_api.url_of(node.server)
        page.open()
        page.see("The cluster is healthy.")
        node.server.process.send_signal(signal.SIGSTOP)
        try:
            page.see("This is out of date.")
            self.assertNotIn("The cluster is healthy.", page.text())
        finally:
            node.server.process.send_signal(signal.SIGCONT)
        page.see("The cluster is healthy.")
        page.see_no("This is out of date.")

    def test_lost_quorum_shows_dead_brokers_and_their_topics(self):
        page, shop, cluster = self.page, self.shop, self.shop.cluster
        shop.run("topic", "create", "stranded", "--replica-assignment", "2", "--config", "min.insync.replicas=1")
        self.addCleanup(shop.run, "topic", "delete", "stranded")
        page.open()
        page.see("The cluster is healthy.")
        try:
            for node in (3, 2):
                cluster.servers[node].kill()
            page.see("1 of 3")
            self.assertNotIn("The cluster is healthy.", page.text())
            page.see_row("Broker 2", "Unreachable")
            page.wait(lambda: page.charts().get("Bytes", [])[-3:] == [None] * 3, "a gap in the chart")
            page.inspect("cluster-without-quorum")
            page.click("Topics")
            page.see_row("stranded", "1 offline")
        finally:
            for node in (2, 3):
                cluster.start(node)
            cluster.wait_until_healthy()
        page.see_row("stranded", "Healthy")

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

    def test_rules_and_the_balancer_are_shown(self):
        page, shop = self.page, self.shop
        shop.run("rule", "set", "money", "--prefix", "pay", "--partitions", "6..12", "--config", "retention.ms=1000..")
        self.addCleanup(shop.run, "rule", "delete", "money")
        page.click("Rules")
        page.see_row("money", "pay*")
        page.see_row("payments", "money")
        page.inspect("rules")
        shop.run("balancer", "enable")
        self.addCleanup(shop.run, "balancer", "disable")
        page.click("Moves")
        page.click("Pause")
        page.wait(lambda: page.has_control("Resume"), "the pause")
        page.inspect("balancer")
        page.click("Resume")
        page.wait(lambda: page.has_control("Pause"), "the end of the pause")

    def test_topics_are_created_changed_and_deleted(self):
        page, shop = self.page, self.shop
        page.open("topics")
        self.assertEqual(page.see_row("payments")[1:5], ["Healthy", "3", "3", "700"])
        lags = [each for group in shop.api.get("groups") for each in group["topics"] if each["name"] == "payments"]
        self.assertIn(400, [each["lag"] for each in lags])
        page.see_row("payments", f"{sum(each['lag'] for each in lags):,}")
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
