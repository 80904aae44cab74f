#!/usr/bin/env python3
"""`./dev schema` gives each API the schema that it has, so the schemas follow Apache Kafka's definitions."""

import sys
import unittest

import interop
from interop import apache_kafka

sys.path.insert(0, str(apache_kafka.INTEROP.parent / "golden"))

import import_schema


class SchemasTest(unittest.TestCase):
    maxDiff = None

    def test_import_changes_no_schema(self):
        definitions = import_schema.read_definitions()
        requests = [each for each in definitions.values() if each["type"] == "request"]
        self.assertGreater(len(requests), 80)
        for request in (each for each in requests if each["validVersions"] != "none"):
            api = request["name"].removesuffix("Request")
            with self.subTest(api):
                present = import_schema.schema_path(api).read_text()
                self.assertEqual(import_schema.convert(request, definitions[f"{api}Response"], present), present)


if __name__ == "__main__":
    interop.main()
