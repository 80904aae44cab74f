"""The console's pages for groups. console_test.py runs these tests, and has their cluster and browser."""


from console_shop import MARKUP


class GroupPages:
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

    def test_cause_of_lag_leads_to_the_record_and_the_client_is_listed(self):
        page, shop = self.page, self.shop
        shop.run("config", "alter", "--brokers", "--add", "moldau.group.stall.ms=500")
        self.addCleanup(shop.run, "config", "alter", "--brokers", "--delete", "moldau.group.stall.ms")
        shop.run("group", "reset-offsets", "invoices", "--topic", "payments:1", "--to-offset", 7, "--execute")
        shop.join_consumer_group("invoices", "payments")
        page.open("groups")
        page.see_row("invoices", "Stuck")
        page.click("invoices")
        page.see("has been stuck at offset 7 of payments-1", "No commit")
        page.inspect("group-cause")
        page.click("Show the record")
        page.wait(lambda: page.rows() and page.field("Offset").get_attribute("value") == "7", "the record")
        with shop.running("consume", "shipments", "--from-beginning"):
            page.open("clients")
            page.see_row("shipments")
            page.inspect("clients")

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
