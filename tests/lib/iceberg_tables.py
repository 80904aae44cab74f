"""What the tests of Iceberg tables share: their settings, and their state as the commands and the metadata show it."""

import json

import processes

OFTEN = "moldau.table.interval.ms=100"
QUICK_RETENTION = {"log.retention.check.interval.ms": 100, "log.initial.task.delay.ms": 0}


def create(site, topic, mode, *settings, partitions=1):
    flags = (f"--config={each}" for each in (f"moldau.table.mode={mode}", OFTEN, *settings))
    site.run("topic", "create", topic, "--partitions", partitions, *flags)


def wait_for(site, topic, timeout_s=processes.DEADLINE_S, **expected):
    """Waits until `table describe` has the expected fields, and returns all of them."""
    last = {}

    def find():
        done = site.attempt("table", "describe", topic, "-o", "json")
        last.update(json.loads(done.stdout) if done.returncode == 0 else {"error": done.stderr})
        return done.returncode == 0 and expected.items() <= last.items() and last

    return processes.wait_until(find, lambda: f"{expected} of {last}", timeout_s=timeout_s, poll_s=0.1)


def catch_up(site, topic, **options):
    return wait_for(site, topic, state="running", lag=0, **options)


def metadata_file(directory, table):
    """Returns the newest one of a table in a directory."""
    folder = directory / "moldau" / table / "metadata"
    return folder / f"v{(folder / 'version-hint.text').read_text().strip()}.metadata.json"


def metadata(directory, table):
    return json.loads(metadata_file(directory, table).read_text())


def row_count(directory, table):
    return total_records(metadata(directory, table))


def total_records(content):
    """Returns the number of rows by a table's metadata."""
    if not content.get("snapshots"):
        return 0
    (current,) = (each for each in content["snapshots"] if each["snapshot-id"] == content["current-snapshot-id"])
    return int(current["summary"]["total-records"])


def columns(directory, table):
    """Returns the types of the columns that come from the records."""
    content = metadata(directory, table)
    (schema,) = (each for each in content["schemas"] if each["schema-id"] == content["current-schema-id"])
    return {each["name"]: each["type"] for each in schema["fields"] if not each["name"].startswith("_kafka_")}
