#!/usr/bin/env python3
"""The console's single sign-on with a provider that can misbehave. tests/interop/keycloak_test.py has a real one."""

import hashlib
import tempfile
import time
import unittest
import urllib.parse

import integration
from integration import processes

# isort: split
import secured
from console_api import ANY_PORT, Console, RejectedError, url_of
from mirrors import Site


class OpenIdProvider(secured.Provider):
    def __init__(self, directory):
        super().__init__(directory)
        self.ISSUER = self.url
        self.codes = {}
        self.reset()

    def reset(self):
        self.id_claims, self.claims, self.lifetime_s, self.renews = {}, {"groups": ["shop"]}, 600, True

    def get(self, path):
        names = ("authorization_endpoint", "token_endpoint", "jwks_uri")
        endpoints = {"issuer": self.url} | {name: f"{self.url}/{name}" for name in names}
        return endpoints if path == "/.well-known/openid-configuration" else super().get(path)

    def authorize(self, url):
        """Returns the query of the redirect."""
        asked = dict(urllib.parse.parse_qsl(urllib.parse.urlsplit(url).query))
        self.codes[code := f"a+b/{time.monotonic_ns()}"] = asked
        return {"code": code, "state": asked["state"], "iss": self.url}

    def grant(self, form, authorization):
        form = dict(urllib.parse.parse_qsl(form))
        claims = {"sub": "alice", "exp": time.time() + self.lifetime_s} | self.claims
        tokens = {"access_token": self.token(**claims), "refresh_token": "again"}
        if form.get("refresh_token") == "again":
            return (200, tokens) if self.renews else (400, {"error": "invalid_grant"})
        asked = self.codes.pop(form["code"], {})
        challenge = secured.url_base64(hashlib.sha256(form["code_verifier"].encode()).digest())
        if authorization != self.BASIC or asked.get("code_challenge") != challenge:
            return 400, {"error": "invalid_grant"}
        return 200, tokens | {"id_token": self.token(**{"aud": "app", "nonce": asked["nonce"]} | self.id_claims)}


class SignOnTest(unittest.TestCase):
    @classmethod
    def setUpClass(cls):
        cls.provider = OpenIdProvider(cls.enterClassContext(tempfile.TemporaryDirectory()))
        cls.addClassCleanup(cls.provider.close)
        settings = {
            "moldau.console.listener": ANY_PORT,
            "moldau.registry.listener": ANY_PORT,
            "moldau.console.oidc.issuer": cls.provider.url,
            "moldau.console.oidc.client.id": "app",
            "moldau.console.oidc.client.secret": "app-secret",
            "moldau.console.oidc.redirect.url": "https://console.test/",
        }
        settings |= secured.RIGHTS_BY_GROUP | cls.provider.broker_settings()
        cls.node = cls.enterClassContext(integration.broker(**settings))
        admin = Site(cls.node.address, "--command-config", cls.provider.client_file("root", groups=["admins"]))
        for team in ("shop", "bank"):
            admin.run("topic", "create", team)
            admin.run("acl", "grant", f"Group:{team}", "--producer", "--topic", team)

    @classmethod
    def tearDownClass(cls):
        cls.node.stop()

    def setUp(self):
        self.provider.reset()
        self.browser = Console(url_of(self.node.server))

    def begin(self):
        return self.provider.authorize(self.browser.post("sso-start")["url"])

    def topics(self):
        return [topic["name"] for topic in self.browser.get("topics")["topics"]]

    def assert_rejected(self, reason, response):
        with self.assertRaisesRegex(RejectedError, f"401: .*{reason}"):
            self.browser.post("sso-finish", **response)
        self.assertIsNone(self.browser.get("session")["principal"])

    def test_groups_decide_at_brokers_and_registry(self):
        self.browser.post("sso-finish", **self.begin())
        self.assertIn("HttpOnly; SameSite=Strict; Secure", self.browser.cookie)
        self.assertEqual(self.topics(), ["shop"])
        for team, status in (("shop", 404), ("bank", 403)):
            with self.assertRaisesRegex(RejectedError, f"^{status}"):
                self.browser.get("registry", path=f"/subjects/{team}-value/versions")

    def test_response_must_belong_to_this_browser(self):
        foreign = self.begin()
        self.browser.cookie = ""
        self.assert_rejected("state", foreign)
        own = self.begin()
        self.assert_rejected("state", foreign)
        self.assert_rejected("the code", own | {"code": foreign["code"]})
        self.assert_rejected("issuer", own | {"iss": "https://other.test"})
        self.assert_rejected("access_denied", {"state": own["state"], "error": "access_denied"})

    def test_wrong_id_token_is_rejected(self):
        for reason, self.provider.id_claims in (
            ("nonce", {"nonce": "other"}),
            ("nonce", {"nonce": None}),
            ("issuer", {"iss": "https://other.test"}),
            ("audience", {"aud": "other"}),
            ("audience", {"aud": ["app", "other"], "azp": "other"}),
            ("expired", {"exp": 1000}),
            ("signature", {"algorithm": "none"}),
        ):
            self.assert_rejected(reason, self.begin())

    def test_wrong_access_token_is_rejected(self):
        for self.provider.claims in (
            {"aud": "other"},
            {"iss": "https://other.test"},
            {"groups": ["shop", 7]},
            {"groups": [str(number) for number in range(1001)]},
            {"_claim_names": {"groups": "src1"}},
        ):
            self.assert_rejected("brokers reject", self.begin())

    def test_renewal_follows_the_groups_and_ends_with_the_providers_session(self):
        self.provider.lifetime_s = 10
        self.browser.post("sso-finish", **self.begin())
        self.provider.claims = {"groups": "bank"}
        processes.wait_until(lambda: self.topics() == ["bank"], "the new group")
        self.provider.renews = False
        integration.wait_for_log(self.node, "the login of User:alice ends")
        self.assertIsNone(self.browser.get("session")["principal"])


if __name__ == "__main__":
    unittest.main()
