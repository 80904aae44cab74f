"""A secured cluster of three nodes with the topics, groups and schemas of a small shop, for tests of the console."""

import contextlib
import json
import random
import re
import ssl
import struct
import subprocess
import threading

import interop  # noqa: F401

# isort: split
import console_api
import moldau_broker
import processes
import secured
import wire

MARKUP = "<marquee>\"'&amp;</marquee>"
PASSWORD = "correct horse"
ORDER_FIELDS = [
    {"name": "id", "type": "long"},
    {"name": "customer", "type": "string"},
    {"name": "total", "type": "double"},
]
CURRENCY_FIELD = {"name": "currency", "type": "string", "default": "EUR"}
STREAMS_GROUP_HEARTBEAT = 88


def order_schema(*more_fields):
    return json.dumps({"type": "record", "name": "Order", "namespace": "shop", "fields": [*ORDER_FIELDS, *more_fields]})


def order_line(number):
    chosen = random.Random(number)
    order = {
        "id": number,
        "customer": chosen.choice(["Ada", "Bohumil", "Chiara", "Dagny", "Emeka"]),
        "status": "refunded" if number % 100 == 7 else chosen.choice(["paid", "packed", "shipped"]),
        "total": chosen.randrange(500, 25_000) / 100,
        "items": [{"sku": f"A-{chosen.randrange(1000, 9999)}", "count": chosen.randrange(1, 4)}],
    }
    return f"order-{number}|{json.dumps(order, separators=(',', ':'))}\n"


def streams_join_body(group, topic):
    """StreamsGroupHeartbeat of version 0, after the empty tags of its header."""
    null, empty, no_struct = b"\0", wire.compact_array([]), b"\xff"
    subtopology = wire.compact_text("0") + wire.compact_array([wire.compact_text(topic)]) + empty * 5 + null
    topology = b"\x01" + struct.pack(">i", 0) + wire.compact_array([subtopology]) + null
    member = wire.compact_text(group) + wire.compact_text("member") + struct.pack(">ii", 0, 0) + null * 2
    rest = empty * 3 + wire.compact_text("process") + no_struct + null * 5
    return null + member + struct.pack(">i", 60_000) + topology + rest


class Shop(contextlib.ExitStack):
    def __enter__(self):
        settings = {
            "moldau.cluster.name": "production",
            "moldau.console.listener": console_api.ANY_PORT,
            "moldau.registry.listener": console_api.ANY_PORT,
            "offsets.topic.num.partitions": 3,
            "transaction.state.log.num.partitions": 3,
            "share.coordinator.state.topic.num.partitions": 3,
            "group.initial.rebalance.delay.ms": 0,
            "log.cleaner.backoff.ms": 200,
            # The members that join by hand send no heartbeats.
            **{
                f"group.{kind}.{limit}session.timeout.ms": 900_000
                for kind in ("consumer", "streams")
                for limit in ("", "max.")
            },
        }
        try:
            self.cluster = self.enter_context(secured.InitCluster(3, settings))
            self.run = self.cluster.run
            self.url = console_api.url_of(self.cluster.servers[1])
            password = re.search(r'password="(\w+)"', (self.cluster.files / "admin.properties").read_text())[1]
            self.admin = {"User": "admin", "Password": password}
            self.api = console_api.Console(self.url, self.cluster.files / "ca.pem")
            self.api.post("login", user="admin", password=password)
            self._stock()
        except BaseException:
            self.close()
            raise
        return self

    def _stock(self):
        self.cluster.wait_until_healthy()
        self.run("cluster", "features", "upgrade", "share.version=2")
        for name, partitions in (("orders", 6), ("payments", 3), ("shipments", 3), ("page-views", 12), ("invoices", 1)):
            self.run("topic", "create", name, "--partitions", partitions)
        self.produce("orders", map(order_line, range(2000)), "-H", "source=web")
        self.produce("payments", map(order_line, range(700)))
        self.produce("shipments", map(order_line, range(300)))
        self.run(
            "group",
            "reset-offsets",
            "billing",
            "--topic",
            "orders",
            "--topic",
            "payments",
            "--to-offset",
            100,
            "--execute",
        )
        self.run("group", "reset-offsets", MARKUP, "--topic", "shipments", "--to-earliest", "--execute")
        self.add_user("services")
        self.run("acl", "grant", "services", "--consumer", "--topic", "*", "--group", "*")
        self.add_user("alice")
        self.run("acl", "grant", "alice", "--consumer", "--topic", "orders", "--group", "billing")
        self.run("acl", "grant", MARKUP, "--producer", "--topic", "page-*")
        self.register("invoices-value", order_schema())
        self.register("invoices-value", order_schema(CURRENCY_FIELD))
        self.register("money.proto", 'syntax = "proto3"; message Money { int64 cents = 1; }', "PROTOBUF")
        payment = 'syntax = "proto3"; import "money.proto"; message Payment { string order = 1; Money amount = 2; }'
        self.register(
            "payments-value", payment, "PROTOBUF", [{"name": "money.proto", "subject": "money.proto", "version": 1}]
        )
        self.register(MARKUP, json.dumps({"type": "object", "title": MARKUP}), "JSON")

    def produce(self, topic, lines, *options):
        self.run("produce", topic, "-k", "|", *options, stdin="".join(lines))

    def add_user(self, name):
        self.api.post("user/set", name=name, password=PASSWORD, is_new=True)

    def register(self, subject, schema, kind="AVRO", references=()):
        body = json.dumps({"schema": schema, "schemaType": kind, "references": references})
        self.api.post("registry/change", path=f"/subjects/{console_api.quote(subject)}/versions", body=body)

    def json(self, *arguments):
        return json.loads(self.run(*arguments, "-o", "json").stdout)

    @contextlib.contextmanager
    def running(self, *arguments, **options):
        """Runs a command of moldau for the duration of the block."""
        command = [moldau_broker.binary(), *arguments, "--command-config", self.cluster.admin]
        with subprocess.Popen(command, stdout=subprocess.DEVNULL, text=True, **options) as process:
            try:
                yield process
            finally:
                process.terminate()
                process.wait(processes.DEADLINE_S)  # before the end of its input, at which a producer commits

    @contextlib.contextmanager
    def traffic(self, topic):
        """Writes orders at a changing rate for the duration of the block."""
        stop = threading.Event()

        def write(process):
            number, burst = 10_000, 30
            while not stop.wait(0.1):
                burst = min(max(burst + random.randint(-3, 3), 10), 60)
                process.stdin.write("".join(map(order_line, range(number, number := number + burst))))
                process.stdin.flush()

        with self.running("produce", topic, "-k", "|", stdin=subprocess.PIPE) as process:
            writer = threading.Thread(target=write, args=(process,))
            writer.start()
            try:
                yield
            finally:
                stop.set()
                writer.join()

    def join_by_hand(self, key, version, body):
        """Sends a member's first heartbeat to each broker, until the coordinator has accepted it."""
        tls = ssl.create_default_context(cafile=self.cluster.files / "ca.pem")

        def is_accepted(port):
            with wire.Connection(port) as connection:
                connection.socket = tls.wrap_socket(connection.socket, server_hostname="127.0.0.1")
                secured.log_in_by_scram(connection, "services", PASSWORD)
                return struct.unpack_from(">xih", connection.call(key, version, body))[1] == 0

        processes.wait_until(lambda: any(map(is_accepted, self.cluster.ports)), "a member to join")

    def join_consumer_group(self, group, topic):
        body = wire.consumer_group_heartbeat_body(group, MARKUP, 0, [topic], {})
        self.join_by_hand(wire.CONSUMER_GROUP_HEARTBEAT, 1, body)

    def join_streams_group(self, group, topic):
        self.join_by_hand(STREAMS_GROUP_HEARTBEAT, 0, streams_join_body(group, topic))
