"""Reads the backups in a directory store, for the tests of restores."""

import contextlib
import json
import time

import processes

RECORDS_KEY = "moldau.remote.backup.records"
DELAY_KEY = "moldau.remote.delete.delay.ms"


def objects(root, pattern):
    """Omits the temporary file that a node leaves if it is killed while it writes."""
    return [path for path in root.glob(pattern) if path.suffix != ".moldau-tmp"]


def newest(root, owner="*"):
    """Returns the newest backup, by default of any cluster, with its `name`; None if there is none."""
    path = max(root.glob(f"moldau/{owner}/backups/*.json"), key=lambda each: each.name, default=None)
    with contextlib.suppress(FileNotFoundError):
        return path and json.loads(path.read_text()) | {"name": f"{path.parts[-3]}/{int(path.stem)}"}
    return None


def partition(backup, topic, index=0):
    """Returns an empty one if the backup lacks it."""
    found = (each for entry in backup["topics"] if entry["name"] == topic for each in entry.get("partitions", ()))
    return next((each for each in found if each["index"] == index), {"start": 0, "copied_end": 0, "extents": []})


def end(backup, topic, index=0):
    found = partition(backup, topic, index)
    return found["extents"][-1][1] if found["extents"] else found["copied_end"]


def lagging(backup):
    topics = [*backup["topics"], {"name": "__remote_log_metadata", "partitions": backup.get("catalogue", [])}]
    return [topic["name"] for topic in topics for each in topic["partitions"] if each.get("lagging")]


def wait_for(root, condition, what="the backup", owner="*"):
    """Returns the newest backup once it meets the condition."""

    def find():
        backup = newest(root, owner)
        return backup if backup and condition(backup) else None

    return processes.wait_until(find, lambda: f"{what}; the newest is {str(newest(root, owner))[:3000]}")


def wait_for_end(root, topic, offset, index=0, owner="*"):
    def has_reached(backup):
        return end(backup, topic, index) >= offset and not lagging(backup) and not backup["defects"]

    return wait_for(root, has_reached, f"a complete backup with offset {offset - 1} of {topic}", owner)


def pack_bytes(root):
    total = 0
    for path in root.glob("moldau/*/packs/*.pack"):
        with contextlib.suppress(FileNotFoundError):
            total += path.stat().st_size
    return total


def now():
    """Returns a value for --at."""
    return str(int(time.time() * 1000))
