#!/usr/bin/env python3
"""Share consumers of Java, franz-go and confluent-kafka work off a queue while nodes and members are killed.

Every record is accepted or has a dead letter, and none returns after a confirmed accept. SHARE_KILLS sets the number of
kills, SHARE_SEED their order.
"""

import os
import random
import unittest

import interop

import cluster  # isort: skip
from share_queue import PARTITIONS, SETTINGS, TOPIC, Queue, worker_commands_or_skip  # isort: skip


class ShareCluster(unittest.TestCase):
    def test_no_record_is_lost_under_kills(self):
        kills = int(os.environ.get("SHARE_KILLS", "10"))
        chosen = random.Random(int(os.environ.get("SHARE_SEED", "1")))
        commands = worker_commands_or_skip(self)
        with cluster.Cluster(3, interop.target, SETTINGS) as nodes:
            queue = Queue(nodes, commands)
            self.addCleanup(queue.close)
            for kill in range(kills):
                queue.add_records()
                if kill % 5 == 4:
                    client = chosen.choice(list(commands))
                    queue.workers[client].kill()
                    queue.workers[client] = queue.start_worker(client)
                    continue
                node = chosen.choice(nodes.nodes)
                node.kill()
                # A new producer must not meet a change of leader with its first batches.
                for index in range(PARTITIONS):
                    nodes.wait_for_leader(TOPIC, index)
                queue.add_records()
                node.start()
                nodes.wait_until_complete()
                nodes.wait_until_in_sync()
            queue.check_outcome(self)


if __name__ == "__main__":
    interop.main()
