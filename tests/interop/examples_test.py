#!/usr/bin/env python3
"""The programs of examples/ bill and mail each order once, also when the languages are mixed."""

import json
import os
import shutil
import subprocess
import unittest

import interop
from interop import apache_kafka

# isort: split
import client_packages
import moldau_broker
import processes
from schema_registry import Registry

RUN = apache_kafka.INTEROP.parents[1] / "examples" / "run"
ORDERS = 6


class Examples(unittest.TestCase):
    def setUp(self):
        if interop.target != "moldau":
            self.skipTest("Apache Kafka has no schema registry")
        if not shutil.which("go"):
            self.skipTest("go is not installed")
        self.registry = Registry(*processes.free_ports(1))
        self.broker = self.enterContext(
            interop.new_broker(overrides={"moldau.registry.listener": self.registry.address})
        )

    def run_example(self, language, program):
        """Returns the sorted ids of the orders that the program has handled."""
        environment = os.environ | {"MOLDAU_BOOTSTRAP": self.broker.address, "MOLDAU_REGISTRY": self.registry.url}
        output = subprocess.check_output(
            [RUN, language, program, str(ORDERS)], env=environment, text=True, timeout=client_packages.INSTALL_TIMEOUT_S
        )
        return sorted(line.split()[1] for line in output.splitlines())

    def read(self, topic, *flags):
        flags += ("--from-beginning", "--exit-at-end", "--bootstrap", self.broker.address)
        return moldau_broker.run("consume", topic, *flags).stdout.splitlines()

    def test_all_programs_run_in_a_sandbox_if_no_broker_is_named(self):
        output = subprocess.check_output([RUN, "python"], text=True, timeout=client_packages.INSTALL_TIMEOUT_S)
        self.assertEqual(len(output.splitlines()), 3 * ORDERS)

    def test_each_language_handles_the_orders_of_the_others(self):
        all_orders = []
        for shop, billing, mail in (("python", "java", "go"), ("java", "go", "python"), ("go", "python", "java")):
            orders = self.run_example(shop, "shop")
            self.assertEqual(len(set(orders)), ORDERS)
            self.assertEqual(self.run_example(billing, "billing"), orders)
            self.assertEqual(self.run_example(mail, "mail"), orders)
            all_orders += orders
        self.assertCountEqual([line.split()[0] for line in self.read("shop-invoices")], all_orders)
        decoded = self.read("shop-orders", "--decode", "--registry", self.registry.url)
        self.assertCountEqual([json.loads(line)["id"] for line in decoded], all_orders)


if __name__ == "__main__":
    interop.main()
