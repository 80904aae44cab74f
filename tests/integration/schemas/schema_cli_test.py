#!/usr/bin/env python3
"""`moldau schema`, `produce --schema` and `consume --decode` with the registry of a real node."""

import json
import unittest

import integration
from integration import SHARDS, cli, create_topic, kcat, processes, run

# isort: split
import secured
import wire
from schema_registry import avro_record

MONEY = 'syntax = "proto3"; package m; message Money { int32 cents = 1; }'
ORDER = 'syntax = "proto3"; import "m/money.proto"; message Other {} message Order { m.Money price = 1; }'
REQUIRED_FIELD = '{"type":"record","name":"R","fields":[{"name":"z","type":"int"}]}'


class SchemaCommands(unittest.TestCase):
    def setUp(self):
        self.address = f"127.0.0.1:{processes.free_ports(1)[0]}"
        settings = {"moldau.registry.listener": self.address, "offsets.topic.num.partitions": 1}
        self.broker = self.enterContext(integration.broker(**settings))
        self.addCleanup(self.broker.stop)
        create_topic(self.broker, "t")

    def schema(self, *arguments, stdin=None, status=0):
        done = run("schema", *arguments, "--registry", self.address, stdin=stdin, check=False)
        self.assertEqual(done.returncode, status, done.stderr)
        return done.stdout + done.stderr

    def produce(self, lines, *flags):
        return cli(self.broker, "produce", "t", "--registry", self.address, *flags, stdin=lines)

    def consume(self, *flags, registry=None):
        return cli(
            self.broker,
            "consume",
            "t",
            "--from-beginning",
            "-e",
            "--decode",
            "--registry",
            registry or self.address,
            *flags,
        )

    def test_decimal_with_a_quoted_scale_is_refused_but_a_stored_one_is_served(self):
        decimal = json.dumps({"type": "bytes", "logicalType": "decimal", "precision": 9, "scale": "2"})
        key = {"keytype": "SCHEMA", "subject": "t-value", "version": 1, "magic": 1}
        value = {"subject": "t-value", "version": 1, "id": 7, "schema": decimal, "deleted": False}
        cli(self.broker, "topic", "create", "_schemas", "--config", "cleanup.policy=compact")
        with wire.Connection(self.broker.port) as connection:
            batch = wire.record_batch([json.dumps(value).encode()], keys=[json.dumps(key).encode()])
            connection.produce("_schemas", batch)
        self.broker.kill()
        self.broker.start()
        integration.wait_for_log(self.broker, "schema registry on")
        self.assertIn('"scale"', self.schema("register", "new", "-", "--type", "avro", stdin=decimal, status=1))
        self.assertEqual(json.loads(self.schema("get", "t-value")), json.loads(decimal))
        self.assertEqual(self.produce("12\n", "--schema").returncode, 1)
        self.assertEqual(self.produce('"BOI="\n', "--schema").returncode, 0)
        self.assertEqual(self.consume().stdout, '"BOI="\n')

    def test_subject_is_registered_checked_listed_and_deleted(self):
        subject, file = "a/b c", self.broker.directory / "r.json"
        file.write_bytes((avro_record("R", "a") + "\r\n").encode("utf-16"))
        self.assertIn("has no versions", self.schema("check", subject, str(file), status=4))
        self.assertIn("is compatible", self.schema("check", subject, str(file), "--allow-new"))
        for _ in range(2):
            self.assertEqual(
                self.schema("register", subject, str(file)), "The schema is version 1 of 'a/b c', with id 1.\n"
            )
        self.schema("register", subject, "-", stdin=avro_record("R", "a", "b"))
        self.assertIn("is compatible", self.schema("check", subject, str(file)))
        for command in ("check", "register"):
            self.assertRegex(self.schema(command, subject, "-", stdin=REQUIRED_FIELD, status=1), "field 'z'.*give it a")
        self.assertIn("line 2, column", self.schema("register", "s", "-", stdin='{"fields":\n[}', status=1))
        self.assertIn("--type", self.schema("register", "s", "-", stdin='{"type":"string"}', status=2))

        self.assertRegex(self.schema("list"), r"\ASUBJECT +VERSION +ID +TYPE +REFERENCES\na/b c +2 +2 +AVRO\n\Z")
        self.assertEqual([each["version"] for each in json.loads(self.schema("list", subject, "-o", "json"))], [1, 2])
        self.assertEqual(self.schema("get", subject, "--version", "1"), avro_record("R", "a") + "\n")
        self.assertIn("Deleted version 2", self.schema("delete", subject, "--version", "latest"))
        self.assertEqual(
            json.loads(self.schema("get", "--id", "2", "-o", "json"))["schema"], avro_record("R", "a", "b")
        )
        self.schema("delete", subject, "--permanent")
        for arguments in (
            ("get", "--id", "1"),
            ("list", subject),
            ("delete", subject),
            ("register", "s", "missing.avsc"),
        ):
            self.schema(*arguments, status=4)

    def test_lines_are_encoded_and_misfits_are_named(self):
        self.assertIn("moldau schema register t-value", self.produce("{}\n", "--schema").stderr)
        self.schema("register", "t-key", "-", stdin='"string"')
        self.schema("register", "money", "-", stdin=MONEY)
        self.schema("register", "t-value", "-", "--reference", "m/money.proto=money:latest", stdin=ORDER)
        self.assertEqual(self.produce("{}\n", "--schema", "--message", "Absent").returncode, 4)
        lines = '\ufeff"a"\t{"price":{"cents":5}}\r\n\r\n"b"\t{"price":{"cents":"x"}}\n7\t{}\n"c"\tNULL\n'
        flags = ("--key-schema", "--schema", "--message", "Order", "-k", r"\t", "--null", "NULL")
        produced = self.produce(lines, *flags)
        self.assertEqual(produced.returncode, 1)
        self.assertRegex(
            produced.stderr, r"\A.*line 3 is not sent: field 'price.cents'.*\n.*line 4 is not sent: the key: .*\n\Z"
        )
        self.assertEqual(self.consume("-f", r"%k=%v\n", "--null", "-").stdout, '"a"={"price":{"cents":5}}\n"c"=-\n')
        record = json.loads(self.consume("--json", "-n", "1").stdout)
        self.assertEqual((record["key"], record["value"], record["value_schema_id"]), ("a", {"price": {"cents": 5}}, 3))
        self.assertTrue(cli(self.broker, "consume", "t", "--from-beginning", "-n", "1").stdout.startswith("\0\0\0\0\3"))

    def test_json_schema_with_two_contains_is_compatible_with_itself(self):
        text = json.dumps({"allOf": [{"contains": {"type": "string"}}, {"contains": {"type": "integer"}}]})
        self.schema("register", "s", "-", "--type", "json", stdin=text)
        self.assertIn("is compatible", self.schema("check", "s", "-", "--type", "json", stdin=text))

    def test_skipped_checks_reject_no_valid_line(self):
        address = {"oneOf": [{"type": "string", "format": name} for name in ("ipv4", "ipv6")]}
        schema = {"properties": {"to": address}, "patternProperties": {"^(?=x-)": {}}, "additionalProperties": False}
        self.schema("register", "t-value", "-", "--type", "json", stdin=json.dumps(schema))
        lines = '{"to":"::1"}\n{"x-hops":2}\n'
        self.assertEqual(self.produce(lines, "--schema").stderr, "")
        self.assertEqual(self.consume().stdout, lines)

    def test_each_misfit_is_named(self):
        self.schema("register", "t-value", "-", stdin='"int"')
        self.assertEqual(self.produce('"x"\n' * 8, "--schema").stderr.count("is not sent"), 8)

    def test_ids_and_references_are_those_of_the_topics_context(self):
        for number, text in enumerate(('"int"', '"long"')):
            self.schema("register", f"other-{number}", "-", stdin=text)
        self.schema("register", ":.shop:money", "-", stdin=MONEY)
        self.schema("register", ":.shop:t-value", "-", "--reference", "m/money.proto=money:1", stdin=ORDER)
        line = '{"price":{"cents":5}}\n'
        self.assertEqual(self.produce(line, "--schema", ":.shop:t-value", "--message", "Order").stderr, "")
        self.assertEqual(self.consume().stdout, line)

    def test_other_records_stay_raw_with_one_warning_for_each_cause(self):
        self.schema("register", "t-value", "-", stdin='"int"')
        records = [
            b"text",
            b"\0\0\0\0\1\x02",
            b"\0\0\0\0\1\0\0\7",
            b"\0\0\0\0\1\0\0\x08",
            b"\0\0\0\0\x08x",
            b"\0\0\0\0\x09x",
        ]
        kcat(self.broker, "-P", "-t", "t", stdin=b"\n".join(records))
        consumed = self.consume()
        self.assertEqual(consumed.stdout.encode().split(b"\n")[:-1], [b"text", b"1", *records[2:]])
        self.assertRegex(consumed.stderr, r"\A.*offset 2 .*2 bytes follow.*\n.*offset 4 .*schema 8.*\n\Z")

    def test_unreachable_registry_commits_nothing(self):
        self.schema("register", "t-value", "-", stdin='"int"')
        self.assertEqual(self.produce("7\n", "--schema").returncode, 0)
        closed = f"127.0.0.1:{processes.free_ports(1)[0]}"
        failed = self.consume("--group", "g", registry=closed)
        self.assertEqual((failed.returncode, failed.stdout), (3, ""), failed.stderr)
        self.assertEqual(self.consume("--group", "g", registry=f"{closed},{self.address}").stdout, "7\n")


class SecuredRegistry(unittest.TestCase):
    def test_command_config_gives_trust_and_login(self):
        (port,) = processes.free_ports(1)
        cluster = self.enterContext(
            secured.InitCluster(1, {"moldau.shards": SHARDS, "moldau.registry.listener": f"127.0.0.1:{port}"})
        )
        admin = (cluster.files / "admin.properties").read_text() + f"schema.registry.url=https://127.0.0.1:{port}\n"

        def moldau(settings, *arguments, stdin=None):
            (cluster.directory / "client.properties").write_text(settings)
            return run(
                *arguments, "--command-config", str(cluster.directory / "client.properties"), stdin=stdin, check=False
            )

        cluster.run("topic", "create", "t")
        for arguments, stdin in (
            (("schema", "register", "t-value", "-"), '"int"'),
            (("produce", "t", "--schema"), "7"),
        ):
            done = moldau(admin, *arguments, stdin=stdin)
            self.assertEqual(done.returncode, 0, done.stderr)
        consume = ("consume", "t", "--decode", "--from-beginning", "-e")
        self.assertEqual(moldau(admin, *consume).stdout, "7\n")
        self.assertEqual(moldau(admin + "basic.auth.user.info=admin:wrong\n", *consume).returncode, 6)
        self.assertIn("certificate", moldau(f"schema.registry.url=https://127.0.0.1:{port}\n", "schema", "list").stderr)
        self.assertEqual(cluster.servers[1].stop(), 0)


if __name__ == "__main__":
    unittest.main()
