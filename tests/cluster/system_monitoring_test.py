#!/usr/bin/env python3
"""A real Prometheus scrapes two clusters, and evaluates the shipped alerts and the dashboard's queries. Needs root."""

import json
import pathlib
import re
import tempfile

import rig

# isort: split
import moldau_broker
import object_stores
import processes
import tiers
from cluster import Cluster
from ext4_disk import Ext4Disk
from mirrors import ANY_LOOPBACK_PORT, Site
from prometheus import CONFIG, Prometheus, count_firing


def read_panels(cluster):
    """Returns the queries of each panel by its title."""
    cluster_id = re.search("cluster.id=(.*)", (cluster.node(2).data / "meta.properties").read_text())[1]
    known = {"$cluster": cluster_id, "$__rate_interval": "10s"}
    text = (CONFIG / "grafana-dashboard.json").read_text()
    panels = json.loads(re.sub(r"\$\w+", lambda variable: known.get(variable[0], ".*"), text))["panels"]
    return {panel["title"]: [target["expr"] for target in panel.get("targets", [])] for panel in panels}


class MonitoringTest(rig.FaultTest):
    def setUp(self):
        directory = pathlib.Path(self.enterContext(tempfile.TemporaryDirectory()))
        self.disk = Ext4Disk(directory)
        self.addCleanup(self.disk.remove)
        self.disk.insert_new()
        self.cluster = Cluster(overrides=rig.SHORT_SESSIONS | {"share.coordinator.state.topic.num.partitions": 3})
        targets = [f"127.0.0.1:{port}" for port in processes.free_ports(4)]
        for node in self.cluster.nodes:
            node.own_settings = {"moldau.http.listener": targets[node.id]}
        first = self.cluster.node(1)
        first.own_settings |= {"log.dirs": self.disk.mount / "data", "metadata.log.dir": first.data}
        self.enterContext(self.cluster)
        self.enterContext(moldau_broker.MoldauBroker(overrides={"moldau.http.listener": targets[0]}))
        self.cluster.create_topic(rig.TOPIC, rig.PARTITIONS)
        self.addCleanup(rig.Load(self.cluster, "produce").kill)
        self.prometheus = Prometheus(directory, {target: {} for target in targets})
        self.addCleanup(self.prometheus.server.kill)
        self.prometheus.expect("sum(moldau_ready)", 4)
        self.panels = read_panels(self.cluster)

    def expect_panels(self, values):
        for title, value in values.items():
            self.prometheus.expect(self.panels[title][0], value)

    def test_lost_nodes_show_in_dashboard_and_alerts(self):
        expect = self.prometheus.expect
        shape = ("--partitions", "3", "--replication-factor", "1")
        moldau_broker.run("topic", "create", "single", *shape, "--bootstrap", self.cluster.bootstrap)
        expect("sum(moldau_partition_in_sync_replicas)", 12)
        expect("count(moldau_partition_size_bytes and moldau_partition_replicas)", 6)
        expect("sum(moldau_at_min_isr_partitions)", 3)
        expect("sum(moldau_quorum_voters)", 4)
        self.expect_panels({"Ready": 1, "Active brokers": 3, "Active controllers": 1, "Leaderless partitions": 0})
        for query in self.panels["Partitions at risk"]:
            expect(query, 0)
        expect('ALERTS{alertname=~"Moldau(BrokersMissing|VotersMissing|ClusterVanished)"}')
        self.addCleanup(rig.Load(self.cluster, "consume", group="readers").kill)
        moldau_broker.run("consume", rig.TOPIC, "--share-group", "workers", "-n", "1", "-b", self.cluster.bootstrap)
        for title, queries in self.panels.items():
            for query in queries:
                self.prometheus.wait_for(query, lambda values, title=title: values or title == "Errors", "any value")

        self.cluster.node(3).kill()
        self.expect_panels({"Ready": 0, "Missing brokers": 1, "Leaderless partitions": 1, "Under-replicated": 9})
        expect("sum(moldau_not_preferred_led_partitions)", 3)
        expect(count_firing("Down|LeaderlessPartitions|BrokersMissing|VotersMissing"), 4)
        self.prometheus.wait_for('moldau_quorum_lag_records{node="3"} > 4', bool, "a lag without any change")
        expect('ALERTS{alertname="MoldauNoActiveController"}')

        self.cluster.node(2).kill()
        expect(count_firing("NoActiveController|PartitionsCutOff"), 2)
        self.expect_panels({"Active controllers": 0})
        self.prometheus.wait_for(self.panels["Cut-off partitions"][0], any, "more than 0")
        for unknown in ("Leaderless partitions", "Below minimum"):
            expect(self.panels[unknown][0])

        self.cluster.node(1).kill()
        expect(count_firing("ClusterVanished"), 1)

    def test_frozen_disk_raises_an_alert(self):
        self.disk.freeze()
        try:
            self.prometheus.expect(count_firing("Stalled|Down"), 1)
        finally:
            self.disk.thaw()
        self.prometheus.expect(count_firing("Stalled|Down"))


class OptionalFeaturesTest(rig.FaultTest):
    def test_rows_of_mirrors_tiering_and_balancer_have_data(self):
        directory = pathlib.Path(self.enterContext(tempfile.TemporaryDirectory()))
        (directory / "store").mkdir()
        target = f"127.0.0.1:{processes.free_ports(1)[0]}"
        settings = ANY_LOOPBACK_PORT | tiers.NODE | object_stores.directory_settings(directory / "store")
        settings |= {"moldau.http.listener": target, "moldau.balance.enable": "true"}
        source = Site(self.enterContext(moldau_broker.MoldauBroker()).address)
        site = Site(self.enterContext(moldau_broker.MoldauBroker(overrides=settings)).address)
        source.run("topic", "create", "mirrored")
        source.write("mirrored", ["a"])
        site.run("mirror", "create", "dr", "--source", source.bootstrap, "--topics", ".*", "--execute")
        tiers.create(site, "tiered")
        site.write("tiered", tiers.values(0, 1000), *tiers.SMALL_BATCHES)
        prometheus = Prometheus(directory, {target: {}})
        self.addCleanup(prometheus.server.kill)
        text = (CONFIG / "grafana-dashboard.json").read_text().replace("$__rate_interval", "10s")
        rows = {each["title"]: each for each in json.loads(re.sub(r"\$\w+", ".*", text))["panels"]}
        for title in ("Mirrors", "Tiered storage", "Balancer"):
            for query in (each["expr"] for panel in rows[title]["panels"] for each in panel["targets"]):
                prometheus.wait_for(query, bool, "any value")


if __name__ == "__main__":
    rig.main()
