#!/usr/bin/env python3
"""A broker without a configuration file opens the registry and the console, unless their ports are taken.

It runs in a network namespace of its own, so that it meets no other program's ports.
"""

import socket

import rig

# isort: split
from moldau_broker import MoldauBroker
from schema_registry import Registry

SERVICES = {"schema registry": 8081, "console": 8080}


class WithDefaultServices(MoldauBroker):
    def configuration(self):
        own = ("moldau.registry.listener", "moldau.console.listener")
        return {key: value for key, value in super().configuration().items() if key not in own}


class DefaultPortsTest(rig.FaultTest):
    def test_services_are_on_loopback_and_optional(self):
        self.make_hosts(0)
        with WithDefaultServices() as broker:
            for name, port in SERVICES.items():
                self.assertIn(f"{name} on http://127.0.0.1:{port}", broker.server.tail())
            self.assertEqual(Registry(8081).get("/subjects"), [])
            broker.stop()
            for port in SERVICES.values():
                self.enterContext(socket.create_server(("127.0.0.1", port)))
            broker.start()
            for name, port in SERVICES.items():
                self.assertIn(f"no {name}: cannot listen on 127.0.0.1:{port}", broker.server.tail())
            broker.stop()


if __name__ == "__main__":
    rig.main()
