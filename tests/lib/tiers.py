"""What the tests of tiered storage share."""

import processes

NODE = {
    "remote.log.storage.system.enable": "true",
    "remote.log.manager.task.interval.ms": 100,
    "replica.high.watermark.checkpoint.interval.ms": 200,  # A segment is copied once it is checkpointed.
    "rlmm.config.remote.log.metadata.topic.num.partitions": 3,
    "moldau.remote.backup.interval.ms": 200,
    "moldau.remote.delete.delay.ms": 0,
}
TOPIC = {"remote.storage.enable": "true", "internal.segment.bytes": 50_000, "local.retention.bytes": 0}
SMALL_BATCHES = ("--batch-size", "8KiB")


def values(first, end, width=200):
    return [f"{number:0{width}}" for number in range(first, end)]


def create(site, topic, *flags, **settings):
    """`settings` have underscores for dots."""
    merged = TOPIC | {key.replace("_", "."): value for key, value in settings.items()}
    site.run("topic", "create", topic, *flags, *(f"--config={key}={value}" for key, value in merged.items()))


def enable(site, topic):
    site.run("config", "alter", "--topic", topic, "--add", "remote.storage.enable=true")


def end(site, topic):
    changes = ("--add=remote.storage.enable=false", "--add=remote.log.delete.on.disable=true")
    site.run("config", "alter", "--topic", topic, *changes)


def damage_first_batch(replica):
    with min(replica.glob("*.log")).open("r+b") as segment:
        segment.seek(100)
        segment.write(b"damage")


def segment_bases(replica):
    return sorted(int(path.stem) for path in replica.glob("*.log"))


def wait_until_released(*replicas):
    """Waits until only their active segments are left."""

    def is_released():
        return all(len(bases) == 1 and bases[0] > 0 for bases in map(segment_bases, replicas))

    processes.wait_until(is_released, lambda: f"released segments, of {list(map(segment_bases, replicas))}")


def sizes(site, topic):
    return site.json("topic", "sizes", topic)[0]
