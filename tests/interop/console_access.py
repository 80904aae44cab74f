"""The console's pages for logins and rights. console_test.py runs these tests, and has their cluster and browser."""

import tempfile

import console_api
import moldau_broker
import processes
import secured
from console_shop import MARKUP, PASSWORD

DENIED = "You have no permission for this"


class AccessPages:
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
