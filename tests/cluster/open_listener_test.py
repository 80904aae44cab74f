#!/usr/bin/env python3
"""A cluster whose clients log in does not silently let strangers in at its controllers."""

import rig

# isort: split
import secured
from moldau_broker import MoldauBroker

LOGINS = {
    "listener.security.protocol.map": "PLAINTEXT:SASL_PLAINTEXT,CONTROLLER:PLAINTEXT",
    "sasl.enabled.mechanisms": "PLAIN",
    "sasl.mechanism.inter.broker.protocol": "PLAIN",
    "listener.name.plaintext.plain.sasl.jaas.config": secured.plain_users(node="secret"),
}
ACLS = {"authorizer.class.name": secured.AUTHORIZER, "super.users": "User:node"}
CONTROLLER_LOGIN = {
    "listener.security.protocol.map": "PLAINTEXT:SASL_PLAINTEXT,CONTROLLER:SASL_PLAINTEXT",
    "sasl.mechanism.controller.protocol": "PLAIN",
    "listener.name.controller.plain.sasl.jaas.config": secured.plain_users(node="secret"),
}


class OpenListenerTest(rig.FaultTest):
    def test_start_warns_of_a_controller_without_login(self):
        self.make_hosts(1)  # for a network namespace, because the node listens on all addresses
        for host, settings, warns in (
            ("", LOGINS, True),
            ("", LOGINS | ACLS | {"super.users": "User:node;User:ANONYMOUS"}, True),
            ("", LOGINS | ACLS, False),
            ("", LOGINS | CONTROLLER_LOGIN, False),
            ("127.0.0.1", LOGINS, False),
            ("", {}, False),
        ):
            ports = rig.processes.free_ports(2)
            addresses = {
                "listeners": f"PLAINTEXT://127.0.0.1:{ports[0]},CONTROLLER://{host}:{ports[1]}",
                "advertised.listeners": f"PLAINTEXT://127.0.0.1:{ports[0]},CONTROLLER://127.0.0.1:{ports[1]}",
            }
            with self.subTest(settings), MoldauBroker(ports=ports, overrides=settings | addresses) as node:
                self.assertEqual("listener CONTROLLER needs no login" in "".join(node.server.lines()), warns)

    def test_denied_node_gets_no_advice_to_make_everybody_a_super_user(self):
        with rig.Cluster() as cluster:
            cluster.close()
            for node in cluster.nodes:
                node.write_properties({**cluster.settings(), **node.program.settings, **ACLS})
                node.start()

            def log():
                return "".join(line for node in cluster.nodes for line in node.server.lines())

            rig.processes.wait_until(lambda: "if that is a node" in log(), "a denial")
            self.assertIn("listener CONTROLLER needs a login", log())
            self.assertNotIn("add User:ANONYMOUS", log())


if __name__ == "__main__":
    rig.main()
