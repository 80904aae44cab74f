"""The console's pages for records and schemas. console_test.py runs these tests, and has their cluster and browser."""

import json
import subprocess

import processes
from console_api import quote
from console_shop import CURRENCY_FIELD, MARKUP, order_line, order_schema


class RecordPages:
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
        page.see("expected key, value, header.NAME or timestamp")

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
