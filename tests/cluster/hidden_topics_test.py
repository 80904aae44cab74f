#!/usr/bin/env python3
"""No verdict on the whole cluster comes from the topics that one user may describe."""

import json
import re
import tempfile
import unittest

from teams_test import SaslCluster  # It makes the modules of tests/lib known.

# isort: split
import console_api
import prometheus
import secured
from mirrors import Site
from processes import wait_until

DENIED = 6


def problems(site):
    return [each["kind"] for each in json.loads(site.attempt("cluster", "health", "-o", "json").stdout)["problems"]]


class HiddenTopicsTest(unittest.TestCase):
    def start(self, roles, **overrides):
        self.provider = secured.Provider(self.enterContext(tempfile.TemporaryDirectory()))
        self.addCleanup(self.provider.close)
        settings = secured.RIGHTS_BY_GROUP | self.provider.broker_settings() | overrides
        self.cluster = self.enterContext(SaslCluster(roles, overrides=settings))
        self.admin = self.member_of("admins")

    def member_of(self, group):
        login = self.provider.client_file(group, sub="alice", groups=[group])
        first = self.cluster.brokers[0]
        return Site(f"{first.host}:{first.port}", "--command-config", login)

    def grant(self, group, operations, *resource):
        self.admin.run("acl", "grant", f"Group:{group}", "--operation", operations, *resource)

    def test_offline_partitions_behind_missing_rights_are_unknown(self):
        self.start(["broker,controller", "broker"], **{"moldau.console.listener": console_api.ANY_PORT})
        self.admin.run("topic", "create", "hidden", "--replica-assignment", "2,2")
        self.grant("ops", "All", "--cluster")
        ops = self.member_of("ops")
        self.assertEqual(problems(ops), ["check-failed"])
        console = console_api.Console(console_api.url_of(self.cluster.node(1).server))
        console.post("login", token=self.provider.token(sub="alice", groups=["ops"]))
        self.assertIn("check-failed", [each["kind"] for each in console.get("health")])
        with self.assertRaisesRegex(console_api.RejectedError, "may not describe"):
            console.post("moves/plan", goal="drain", broker=2)

        self.cluster.node(2).kill()
        wait_until(lambda: "partition-offline" in problems(self.admin), "offline partitions")
        for command in ("cluster drain 2", "cluster decommission 2 --execute", "migrate status", "migrate check"):
            with self.subTest(command):
                done = ops.attempt(*command.split())
                self.assertEqual((done.returncode, done.stdout), (DENIED, ""))
                self.assertIn("may not describe", done.stderr)
        self.assertIn("'hidden' and 1 more, which no broker leads", self.admin.rejects("cluster", "drain", 2))
        self.assertIn("could not check", ops.attempt("cluster", "unregister", 2).stderr)

    def test_controller_without_a_login_shows_no_names_in_its_metrics(self):
        settings = {"moldau.http.listener": "127.0.0.1:0", "moldau.metrics.kafka.names": "true"}
        self.start(["controller", "broker"], **settings)
        self.admin.run("topic", "create", "salaries")
        address = re.search(r"metrics on http://(.*)/metrics", self.cluster.node(1).log_path.read_text())[1]
        wait_until(lambda: "\nmoldau_topics 1\n" in prometheus.read_page(address), "the topic at the controller")
        self.assertNotIn("salaries", prometheus.read_page(address))

    def test_rights_must_cover_the_topics_that_exist(self):
        self.start(["broker,controller"])
        self.admin.run("topic", "create", "shop-a", "shop-secret-b")
        self.grant("watchers", "Describe", "--cluster")
        self.grant("watchers", "Describe", "--topic", "*")
        self.assertIn("needs DescribeConfigs on all topics", self.member_of("watchers").rejects("cluster", "health"))
        self.grant("watchers", "DescribeConfigs,Read", "--topic", "*")
        self.grant("shop", "All", "--cluster")
        self.grant("shop", "All", "--topic", "shop-*")
        users = [self.member_of("watchers"), self.member_of("shop")]
        self.assertEqual([problems(each) for each in users], [[], []])
        for group in ("watchers", "shop"):
            self.admin.run("acl", "deny", f"Group:{group}", "--operation", "All", "--topic", "shop-secret-*")
        self.assertEqual([problems(each) for each in users], [["check-failed"]] * 2)


if __name__ == "__main__":
    unittest.main()
