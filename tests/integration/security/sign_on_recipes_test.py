#!/usr/bin/env python3
"""The manual's recipes for single sign-on, each with a mock of its provider's tokens."""

import re
import tempfile
import time
import unittest
import urllib.parse

import integration
from sign_on_test import OpenIdProvider

# isort: split
import secured
from console_api import ANY_PORT, Console, RejectedError, url_of


class Vendor(OpenIdProvider):
    """`rules` maps the query of a login to the claims of both tokens, and to whether there is a refresh token."""

    renews_id_token = True

    def grant(self, form, authorization):
        fields = dict(urllib.parse.parse_qsl(form))
        is_renewal = "refresh_token" in fields
        if not is_renewal:
            self.asked = self.codes.pop(fields["code"])
        access, identity, has_refresh_token = self.rules(self.asked)
        common = {"sub": "u-1", "exp": time.time() + self.lifetime_s}
        tokens = {"access_token": "opaque" if access is None else self.token(**common | access)}
        if not is_renewal or self.renews_id_token:
            tokens["id_token"] = self.token(**common | {"aud": "app", "nonce": self.asked["nonce"]} | identity)
        self.has_given_refresh_token = has_refresh_token
        return 200, tokens | ({"refresh_token": "again"} if has_refresh_token and not is_renewal else {})


def cognito(_asked):
    groups = {"cognito:groups": ["admins"]}
    return groups | {"aud": None, "client_id": "app"}, groups, True


def entra(asked):
    graph = {"aud": "00000003-0000-0000-c000-000000000000", "iss": "https://sts.windows.test/tenant/"}
    profile = {"oid": "o-1"} if "profile" in asked["scope"] else {}
    return graph, {"roles": ["admins"]} | profile, "offline_access" in asked["scope"]


def google(asked):
    email = {"email": "alice@example.test"} if "email" in asked["scope"] else {}
    return (
        None,
        email | {"hd": "example.test"},
        (asked.get("access_type"), asked.get("prompt")) == ("offline", "consent"),
    )


def auth0(asked):
    access = {"aud": [asked["audience"], "userinfo"], "permissions": ["admins"]} if "audience" in asked else None
    return access, {}, "offline_access" in asked["scope"]


def okta(asked):
    return {"aud": "api://default", "groups": ["admins"]}, {}, "offline_access" in asked["scope"]


def recipe_of(name):
    manual = (integration.ROOT / "docs/operating/teams.md").read_text()
    lines = re.search(rf"(?m)^# {name}.*\n(?:#.*\n)*((?:[a-z].*\n)+)", manual)[1]
    return dict(line.split("=", 1) for line in lines.replace("CLIENT_ID", "app").splitlines())


class RecipesTest(unittest.TestCase):
    def setUp(self):
        self.provider = Vendor(self.enterContext(tempfile.TemporaryDirectory()))
        self.addCleanup(self.provider.close)

    def log_in(self, rules, recipe):
        self.provider.rules = rules
        settings = {
            "moldau.console.listener": ANY_PORT,
            "moldau.console.oidc.issuer": self.provider.url,
            "moldau.console.oidc.client.id": "app",
            "moldau.console.oidc.redirect.url": "https://console.test/",
        }
        settings |= secured.RIGHTS_BY_GROUP | self.provider.broker_settings() | recipe
        settings["super.users"] += ";Group:example.test"
        self.node = self.enterContext(integration.broker(**settings))
        browser = Console(url_of(self.node.server))
        browser.post("sso-finish", **self.provider.authorize(browser.post("sso-start")["url"]))
        return browser

    def test_each_recipe_gives_rights_and_a_refresh_token(self):
        vendors = {"Amazon Cognito": cognito, "Microsoft Entra": entra, "Google": google, "Auth0": auth0, "Okta": okta}
        for name, rules in vendors.items():
            with self.subTest(name):
                self.assertEqual(self.log_in(rules, recipe_of(name)).get("rules")["broken"], [])
                self.assertTrue(self.provider.has_given_refresh_token)

    def test_cognito_is_asked_only_for_scopes_of_its_default_client(self):
        self.log_in(cognito, recipe_of("Amazon Cognito"))
        self.assertLessEqual(set(self.provider.asked["scope"].split()), {"openid", "email", "phone"})

    def test_google_account_outside_the_domain_has_no_rights(self):
        browser = self.log_in(lambda _: (None, {"email": "robot@elsewhere.test"}, False), recipe_of("Google"))
        with self.assertRaisesRegex(RejectedError, "403"):
            browser.get("rules")

    def test_access_token_for_another_service_gets_a_hint(self):
        for rules, hint in ((cognito, "no audience"), (entra, "audience '00000003")):
            with self.assertRaisesRegex(RejectedError, f"{hint}.*oidc.token=id"):
                self.log_in(rules, {})

    def test_login_outlasts_renewal_without_id_token(self):
        self.provider.lifetime_s, self.provider.renews_id_token = 14, False
        browser = self.log_in(cognito, recipe_of("Amazon Cognito"))
        integration.wait_for_log(self.node, "the login of User:u-1 ")
        self.assertEqual(browser.get("session")["principal"], "User:u-1")


if __name__ == "__main__":
    unittest.main()
