#!/usr/bin/env python3
"""Keycloak logs a user into the console in headless Chromium. Her groups decide there and for her Java client."""

import json
import pathlib
import subprocess
import tempfile
import unittest
import urllib.parse
import urllib.request

import interop
from interop import apache_kafka, moldau_broker, processes

# isort: split
import browser
import secured
from mirrors import Site

KEYCLOAK = apache_kafka.INTEROP / "keycloak"
GROUPS_OF = {"root": ["/admins"], "alice": ["/shop", "/sandbox/admins"], "ian": ["/shop", "/interns/2026"]}
SUBGROUPS = {"admins": [], "shop": [], "interns": ["2026"], "sandbox": ["admins"]}
PASSWORD, SECRET = "user-secret", "client-secret"


def realm(name, console_url):
    def mapper(kind, config):
        config |= {"access.token.claim": "true"}
        return {"name": kind, "protocol": "openid-connect", "protocolMapper": f"oidc-{kind}-mapper", "config": config}

    def client(client_id, audience):
        return {
            "clientId": client_id,
            "secret": SECRET,
            "redirectUris": [f"{console_url}/"],
            "directAccessGrantsEnabled": True,
            "attributes": {"pkce.code.challenge.method": "S256"},
            "protocolMappers": [
                mapper("group-membership", {"claim.name": "groups", "full.path": "true"}),
                mapper("audience", {"included.custom.audience": audience}),
            ],
        }

    def user(login, groups):
        names = {"username": login, "firstName": login, "lastName": login, "email": f"{login}@example.test"}
        return names | {"enabled": True, "groups": groups, "credentials": [{"type": "password", "value": PASSWORD}]}

    return {
        "realm": name,
        "enabled": True,
        "groups": [{"name": top, "subGroups": [{"name": each} for each in SUBGROUPS[top]]} for top in SUBGROUPS],
        "users": [user(*each) for each in GROUPS_OF.items()],
        "clients": [client("console", "kafka"), client("wiki", "wiki")],
    }


def start_keycloak(directory, port, realms):
    archive = next(apache_kafka.jars(KEYCLOAK / "pom.xml").glob("*.tar.gz"))
    subprocess.run(["tar", "-xf", archive, "-C", directory, "--strip-components=1"], check=True)
    (imports := directory / "data/import").mkdir(parents=True)
    for each in realms:
        (imports / f"{each['realm']}-realm.json").write_text(json.dumps(each))
    command = ["env", "JAVA_OPTS_APPEND=-XX:TieredStopAtLevel=1", directory / "bin/kc.sh", "start-dev"]
    command += ["--import-realm", "--http-host=127.0.0.1", f"--http-port={port}"]
    return processes.Server("Keycloak", command, directory / "keycloak.log")


class KeycloakTest(unittest.TestCase):
    @classmethod
    def setUpClass(cls):
        if interop.target != "moldau":
            raise unittest.SkipTest("the console is Moldau's own")
        try:
            browser.install()
        except apache_kafka.Unavailable as missing:
            raise unittest.SkipTest(str(missing)) from missing
        cls.directory = pathlib.Path(cls.enterClassContext(tempfile.TemporaryDirectory()))
        port, console_port = processes.free_ports(2)
        cls.realms, url = f"http://127.0.0.1:{port}/realms", f"http://127.0.0.1:{console_port}"
        keycloak = start_keycloak(cls.directory, port, [realm("firm", url), realm("other", url)])
        cls.addClassCleanup(keycloak.stop)
        processes.wait_until(cls.grants_tokens, "Keycloak", apache_kafka.START_TIMEOUT_S, poll_s=1, server=keycloak)
        settings = secured.RIGHTS_BY_GROUP | {
            "super.users": "User:node;User:ANONYMOUS;Group:/admins",
            "sasl.oauthbearer.jwks.endpoint.url": f"{cls.realms}/firm/protocol/openid-connect/certs",
            "sasl.oauthbearer.expected.issuer": f"{cls.realms}/firm",
            "sasl.oauthbearer.expected.audience": "kafka",
            "sasl.oauthbearer.sub.claim.name": "preferred_username",
            "moldau.console.listener": f"127.0.0.1:{console_port}",
            "moldau.console.oidc.issuer": f"{cls.realms}/firm",
            "moldau.console.oidc.client.id": "console",
            "moldau.console.oidc.client.secret": SECRET,
            "moldau.console.oidc.redirect.url": f"{url}/",
        }
        cls.node = cls.enterClassContext(moldau_broker.MoldauBroker(overrides=settings))
        cls.admin = Site(cls.node.address, "--command-config", cls.client_file("root"))
        for topic in ("shop-orders", "salaries"):
            cls.admin.run("topic", "create", topic)
        cls.admin.run("acl", "grant", "Group:/shop", "--operation", "All", "--topic", "shop-*")
        cls.admin.run("acl", "deny", "Group:/interns", "--operation", "Write", "--topic", "*")
        cls.page = browser.Browser(url)
        cls.addClassCleanup(cls.page.close)

    @classmethod
    def client_file(cls, user, realm_name="firm", client="console"):
        form = {"grant_type": "password", "username": user, "password": PASSWORD}
        body = urllib.parse.urlencode(form | {"client_id": client, "client_secret": SECRET}).encode()
        opener = urllib.request.build_opener(urllib.request.ProxyHandler({}))
        with opener.open(f"{cls.realms}/{realm_name}/protocol/openid-connect/token", body, 60) as response:
            (cls.directory / user).write_text(json.load(response)["access_token"])
        return secured.write_properties(cls.directory / f"{user}.properties", secured.token_login(cls.directory / user))

    @classmethod
    def grants_tokens(cls):
        try:
            return cls.client_file("root")
        except OSError:
            return False

    def java_produce(self, topic, user, **token):
        """Returns the producer's errors."""
        options = ("--bootstrap-server", self.node.address, "--command-config", self.client_file(user, **token))
        command = apache_kafka.java_command(apache_kafka.CONSOLE_PRODUCER, *options, "--topic", topic, "--sync")
        command.insert(1, f"-Dorg.apache.kafka.sasl.oauthbearer.allowed.urls=file://{self.directory / user}")
        return subprocess.run(command, input=f"{user}\n", capture_output=True, text=True, timeout=120).stderr

    def sign_on(self, **forged):
        """`forged` replaces parameters of the request to the provider."""
        page, driver = self.page, self.page.driver
        driver.execute_cdp_cmd("Network.clearBrowserCookies", {})
        page.open("topics")
        page.click("Log in")
        page.wait(lambda: driver.find_elements("id", "kc-login"), "Keycloak's form")
        if forged:
            base, _, query = driver.current_url.partition("?")
            base = base.replace("/firm/", f"/{forged.pop('realm', 'firm')}/")
            driver.get(f"{base}?{urllib.parse.urlencode(dict(urllib.parse.parse_qsl(query)) | forged)}")
        driver.find_element("id", "username").send_keys("alice")
        driver.find_element("id", "password").send_keys(PASSWORD)
        driver.find_element("id", "kc-login").click()

    def test_groups_decide_in_the_console(self):
        self.sign_on()
        self.page.see("alice", "shop-orders")
        self.assertNotIn("salaries", self.page.text())
        self.assertEqual(self.page.driver.current_url, f"{self.page.url}/#/topics")
        self.page.click("Create a topic")
        self.page.fill({"Name": "bank-loans"})
        self.page.click("Create")
        self.page.see("TOPIC_AUTHORIZATION_FAILED")
        self.page.submit("Create", {"Name": "shop-returns"})
        self.assertIn("shop-returns", self.admin.run("topic", "list"))

    def test_groups_decide_for_the_java_client(self):
        self.assertNotIn("Exception", self.java_produce("shop-orders", "alice"))
        self.assertIn("TopicAuthorizationException", self.java_produce("salaries", "alice"))
        self.assertIn("AuthorizationException", self.java_produce("shop-orders", "ian"))
        for foreign in ({"client": "wiki"}, {"realm_name": "other"}):
            self.assertIn("SaslAuthenticationException", self.java_produce("shop-orders", "alice", **foreign))
        self.assertEqual(self.admin.run("consume", "shop-orders", "--from-beginning", "-e"), "alice\n")

    def test_forged_request_logs_nobody_in(self):
        for reason, forged in (
            ("state", {"state": "other"}),
            ("nonce", {"nonce": "other"}),
            ("issuer", {"realm": "other"}),
            ("the code", {"client_id": "wiki"}),
            ("the code", {"code_challenge": "a" * 43}),
        ):
            self.sign_on(**forged)
            self.page.see(reason, "Your ACLs apply")


if __name__ == "__main__":
    interop.main(KEYCLOAK)
