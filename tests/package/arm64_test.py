#!/usr/bin/env python3
"""The program for arm64 under QEMU: as a cluster, and on data of x86-64. `./dev soak arm64` builds it and runs this."""

import pathlib
import sys
import tempfile
import unittest

sys.path.insert(0, str(pathlib.Path(__file__).resolve().parents[1] / "lib"))

import moldau_broker
import processes
import tiers
from cluster import Cluster, MoldauProgram
from mirrors import Site
from schema_registry import Registry, avro_record

ARM = str(moldau_broker.ROOT / "build/arm64/src/app/moldau")
X86 = moldau_broker.binary()
CODECS = ("none", "gzip", "snappy", "lz4", "zstd")


def records_of(name):
    return [f"{name}-žluť-{number}" for number in range(1000)]


class Arm64Test(unittest.TestCase):
    def test_programs_are_of_both_architectures(self):
        machines = [pathlib.Path(program).read_bytes()[18] for program in (ARM, X86)]
        self.assertEqual(machines, [183, 62], "e_machine of the ELF headers")

    def test_cluster_keeps_its_records_while_nodes_die_and_change_their_architecture(self):
        cluster = self.enterContext(Cluster(program=MoldauProgram(ARM)))
        site, written = Site(cluster.bootstrap), []
        cluster.create_topic("t", 1)
        for program in (ARM, X86):
            for node in cluster.nodes:
                node.kill()
                written += (values := records_of(len(written)))
                words = ("produce", "t", "--bootstrap", cluster.bootstrap)
                moldau_broker.run(*words, stdin="\n".join(values), executable=ARM)
                node.program = MoldauProgram(program)
                node.start()
                cluster.wait_until_in_sync()
            self.assertEqual(site.read("t"), written)

    def hand_over(self, writer, reader, end):
        home = pathlib.Path(self.enterContext(tempfile.TemporaryDirectory()))
        *ports, registry_port = processes.free_ports(3)
        registry = Registry(registry_port)
        settings = {"moldau.registry.listener": registry.address, "offsets.topic.num.partitions": 3}
        node = self.enterContext(moldau_broker.MoldauBroker(home, ports, settings, executable=writer))
        site = Site(node.address)
        # The broker compresses. The group's name has bytes above 127, and its hash chooses the coordinator.
        for codec in CODECS:
            stored = f"compression.type={codec.replace('none', 'uncompressed')},internal.segment.bytes=10000"
            site.run("topic", "create", codec, "--partitions", 1, "-c", stored)
            site.write(codec, records_of(codec), "--transactional", *tiers.SMALL_BATCHES)
        site.run("consume", "lz4", "--group", "čtenáři", "--from-beginning", "--max-messages", 100)
        site.run("user", "create", "alice", "--password-file", "/dev/stdin", stdin="a password\n")
        registry.register("t-value", avro_record("r"))

        def describe():
            return site.run("export", "--registry", f"http://{registry.address}") + site.run("user", "list")

        before = describe()
        end(node)
        self.enterContext(moldau_broker.MoldauBroker(home, ports, settings, executable=reader))
        self.assertEqual(describe(), before)
        self.assertEqual(site.run("consume", "lz4", "--group", "čtenáři", "-e").split(), records_of("lz4")[100:])
        for codec in CODECS:
            site.write(codec, ["new"])
            self.assertEqual(site.read(codec), [*records_of(codec), "new"])

    def test_each_architecture_opens_the_directory_of_the_other(self):
        for writer, reader in ((X86, ARM), (ARM, X86)):
            for end in (moldau_broker.MoldauBroker.stop, moldau_broker.MoldauBroker.kill):
                with self.subTest(writer=writer, end=end.__name__):
                    self.hand_over(writer, reader, end)


if __name__ == "__main__":
    unittest.main()
