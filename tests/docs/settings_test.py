#!/usr/bin/env python3
"""configuration.md lists a setting as effective if and only if code reads it.

Code reads a setting if it has the setting's name as a string literal, outside of the tables and the validation. A copy
into a field of BrokerConfig or TopicConfig counts only if other code uses the field.
"""

import pathlib
import re
import unittest

ROOT = pathlib.Path(__file__).resolve().parents[2]
CONFIG = ROOT / "src/config"
# These name settings to define, validate or report them.
NOT_READERS = re.compile(
    r"src/cli|config/(\w+_configs|config_def|config_rules|setting_warnings)\.cpp|(config_checks|tiered_topics)\.cpp"
    r"|mirror/sync/check\.cpp|config/java_classes\.cpp"
)
NAME = r"[a-z][a-z0-9.-]*"


def read_code(path):
    """Returns the source without comment lines, and without pairs of name and value, which write a setting."""
    return re.sub(rf'(?m)^\s*//.*$|\{{"{NAME}", "\w*"\}}', "", path.read_text())


def names_in(code):
    return set(re.findall(rf'"({NAME})"', code))


def settings_that_code_reads():
    views = ROOT / "src/metadata/config/configs.cpp"
    paths = [path for top in ("src", "include") for path in (ROOT / top).rglob("*") if path.suffix in (".cpp", ".h")]
    code = "".join(
        read_code(path) for path in paths if path != views and not NOT_READERS.search(str(path.relative_to(ROOT)))
    )
    names = names_in(code)
    for kind, name in re.findall(rf'group_interval\(config, "(\w+)", "({NAME})"', code):
        names |= {f"group.{kind}.{bound}{name}" for bound in ("", "min.", "max.")}
    used_fields = set(re.findall(r"(?:\.|->)(\w+)", code))
    for statement in read_code(views).split(";"):
        field = re.match(r"\s*(?:set\()?config\.(\w+)", statement)
        if not field or field[1] in used_fields:
            names |= names_in(statement)
    # The default of a topic's or group's setting is read with that setting, and so are its synonyms in other units.
    defaults = re.findall(rf'\{{"({NAME})",\s+"({NAME})"\}}', (CONFIG / "resource_configs.cpp").read_text())
    names |= {broker_key for key, broker_key in defaults if key in names}
    for family in re.findall(r'\{\{".*\}\}', (CONFIG / "config_def.cpp").read_text()):
        if names_in(family) & names:
            names |= names_in(family)
    return names


class SettingsTest(unittest.TestCase):
    maxDiff = None

    @classmethod
    def setUpClass(cls):
        page = (ROOT / "docs/reference/configuration.md").read_text().split("<!-- begin of the generated tables")[1]
        tables, lists = page.split("## Settings without effect yet")
        cls.effective = set(re.findall(rf"(?m)^\| `({NAME})`", tables))
        # Names without a dot, such as "metrics", are common words in code.
        cls.without_effect = set(re.findall(rf"`({NAME}\.{NAME})`", lists))
        cls.read = settings_that_code_reads()

    def test_effective_settings_are_read(self):
        self.assertIn("num.partitions", self.effective)
        # Their effect may be that the node does not start.
        unread = self.effective - self.read - names_in(read_code(CONFIG / "java_classes.cpp"))
        self.assertEqual(sorted(unread), [], "mark these as `later` or `ignored` in their table")

    def test_settings_without_effect_are_not_read(self):
        self.assertIn("num.io.threads", self.without_effect)
        self.assertEqual(sorted(self.without_effect & self.read), [], "mark these as `works` in their table")


if __name__ == "__main__":
    unittest.main()
