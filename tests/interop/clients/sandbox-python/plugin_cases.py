"""Tests that use the wheel as an application's do. ../../sandbox_packages_test.py runs them with pytest."""

import urllib.request

import pytest
from confluent_kafka import KafkaError, Producer
from moldau import Sandbox, SandboxError


class TestDegraded:
    @pytest.fixture(scope="class")
    def degraded(self, moldau_cluster):
        moldau_cluster.nodes[0].kill()
        return moldau_cluster

    @pytest.mark.parametrize("lap", [1, 2])
    def test_node_stays_down_as_long_as_its_fixture(self, degraded, lap):
        assert "stopped" in degraded.run("sandbox", "status")
        with urllib.request.urlopen(degraded.schema_registry_url + "/subjects") as response:
            assert response.read() == b"[]"


def test_killed_and_paused_nodes(request):
    cluster = request.getfixturevalue("moldau_cluster")
    cluster.nodes[0].kill()
    cluster.nodes[1].pause()


def test_run_again_in_the_next_test(moldau_cluster):
    assert "3 of 3 active" in moldau_cluster.run("cluster", "health")


def test_roles_name_nodes(moldau):
    topic = moldau.create_topic(partitions=2, config={"cleanup.policy": ["compact", "delete"], "preallocate": False})
    moldau.run("produce", topic, "--key-separator=:", input="ann:tea")
    assert moldau.run("consume", topic, "--group=billing", "--from-beginning", "--exit-at-end") == "tea\n"
    assert [moldau.leader(topic, 1), moldau.coordinator("billing"), moldau.controller()] == moldau.nodes * 3
    with pytest.raises(SandboxError, match="no partition 2"):
        moldau.leader(topic, 2)


def test_failed_start_raises_its_cause():
    with pytest.raises(SandboxError, match=r"num\.partitions"):
        Sandbox(overrides={"num.partitions": "many"}).start()
    with pytest.warns(UserWarning, match=r"num\.partitions"):
        Sandbox(overrides={"num.partition": 3}).start().stop()


def test_user_without_rights_is_denied():
    def write_as(user):
        errors = []
        login = {"sasl.mechanism": user.mechanism, "sasl.username": user.username, "sasl.password": user.password}
        tls = {"security.protocol": sandbox.security.protocol, "ssl.ca.location": sandbox.security.ca_file}
        producer = Producer({"bootstrap.servers": sandbox.bootstrap_servers, **tls, **login})
        producer.produce("orders", b"tea", on_delivery=lambda error, _: errors.append(error and error.code()))
        producer.flush()
        return errors

    with Sandbox(secure=True, topics=["orders"]) as sandbox:
        assert write_as(sandbox.security.guest) == [KafkaError.TOPIC_AUTHORIZATION_FAILED]
        assert write_as(sandbox.security.admin) == [None]


@pytest.mark.xfail(reason="shows the report of a failure", strict=True)
def test_failure(moldau):
    raise AssertionError
