#!/usr/bin/env python3
"""A node whose file lacks the authorizer is no way around the ACLs of its cluster."""

import unittest

import rig

# isort: split
import processes
import secured
from cluster import Cluster
from mirrors import Site

KEY = "authorizer.class.name"


class MissingAuthorizerTest(unittest.TestCase):
    def test_node_starts_without_acls_only_if_its_file_says_so(self):
        settings = {KEY: secured.AUTHORIZER, "super.users": "User:ANONYMOUS"}
        cluster = self.enterContext(Cluster(["broker,controller", "broker"], overrides=settings))
        Site(cluster.bootstrap).run("acl", "deny", "bob", "--topic", "t", "--operation", "Read")
        node = cluster.node(2)
        node.stop()
        node.write_properties(cluster.settings() | node.program.settings)
        node.start()
        self.assertNotEqual(node.server.process.wait(processes.DEADLINE_S), 0)
        node.wait_for_log(f"lacks {KEY}")
        node.kill()
        node.write_properties(cluster.settings() | node.program.settings | {KEY: ""})
        node.start()
        cluster.wait_until_complete()


if __name__ == "__main__":
    rig.main()
