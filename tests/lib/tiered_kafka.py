"""Apache Kafka 4.3.1, which tiers into a directory by Aiven's plugin."""

import apache_kafka
import processes
from object_stores import PLUGIN


class TieredKafka(apache_kafka.KafkaBroker):
    """Requires: the overrides name the store."""

    def configuration(self):
        return {
            "remote.log.storage.system.enable": "true",
            "remote.log.storage.manager.class.name": f"{PLUGIN}.RemoteStorageManager",
            "remote.log.metadata.manager.listener.name": "PLAINTEXT",
            "remote.log.manager.task.interval.ms": 200,
            "rlmm.config.remote.log.metadata.topic.num.partitions": 3,
            "rlmm.config.remote.log.metadata.topic.replication.factor": 1,
            "rlmm.config.remote.log.metadata.topic.min.isr": 1,
            "rsm.config.chunk.size": 4194304,
            "log.initial.task.delay.ms": 0,
            "log.retention.check.interval.ms": 500,
            "transaction.state.log.num.partitions": 1,
            **super().configuration(),
        }

    def start(self):
        classes = f"{apache_kafka.jars(apache_kafka.INTEROP / 'tiered/pom.xml')}/*"
        self.properties = self.write_properties()
        if not (self.data / "meta.properties").exists():
            words = ("format", "-t", apache_kafka.random_uuid(), "-c", self.properties, "--standalone")
            apache_kafka.java(apache_kafka.STORAGE, *words, classes=classes)
        command = apache_kafka.java_command("kafka.Kafka", self.properties, classes=classes)
        if self._is_quick:
            command[1:2] = ["-Xmx768m"]
        else:
            command = [*self._prefix, "java", f"-Xmx{self._heap}", *command[command.index("-cp") - 1 :]]
        self.server = processes.Server("Apache Kafka with tiering", command, self.log_path)
        self.server.wait_until_it_answers(self.port, apache_kafka.START_TIMEOUT_S)
        return self
