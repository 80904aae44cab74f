#!/usr/bin/env python3
"""A node writes a table into SeaweedFS's own catalog, over HTTPS and with SigV4."""

import contextlib
import pathlib
import select
import socket
import socketserver
import ssl
import tempfile
import threading
import unittest

import interop

# isort: split
import iceberg_readers
import iceberg_tables as tables
import moldau_broker
import processes
import s3_servers
import secured
from mirrors import Site
from object_stores import KEY_ID, REGION, SECRET


class _Relay(socketserver.BaseRequestHandler):
    def handle(self):
        with contextlib.suppress(OSError), contextlib.ExitStack() as stack:
            client = stack.enter_context(self.server.tls.wrap_socket(self.request, server_side=True))
            target = stack.enter_context(socket.create_connection(("127.0.0.1", self.server.target)))
            while True:
                source = client if client.pending() else select.select([client, target], [], [])[0][0]
                data = source.recv(1 << 16)
                if not data:
                    return
                (target if source is client else client).sendall(data)


@contextlib.contextmanager
def https_for(port, key_and_certificate):
    """Yields the URL. SeaweedFS 4.18 serves its catalog only without TLS."""
    with socketserver.ThreadingTCPServer(("127.0.0.1", 0), _Relay) as server:
        server.daemon_threads, server.target = True, port
        server.tls = ssl.SSLContext(ssl.PROTOCOL_TLS_SERVER)
        server.tls.load_cert_chain(key_and_certificate)
        threading.Thread(target=server.serve_forever, args=(0.01,), daemon=True).start()
        try:
            yield f"https://127.0.0.1:{server.server_address[1]}"
        finally:
            server.shutdown()


class SeaweedCatalogTest(unittest.TestCase):
    def test_table_is_written_changed_and_read(self):
        directory = pathlib.Path(self.enterContext(tempfile.TemporaryDirectory()))
        authority, (port,) = secured.Authority(directory), processes.free_ports(1)
        s3_url = self.enterContext(s3_servers.seaweedfs(directory, port))
        s3_servers.create_table_bucket(directory, "warehouse")
        identity = authority.issue("server")
        storage = {"s3.region": REGION, "s3.path-style-access": "true"}
        storage |= {"s3.access-key-id": KEY_ID, "s3.secret-access-key": SECRET}
        settings = storage | {"uri": self.enterContext(https_for(port, identity))}
        settings |= {"s3.endpoint": self.enterContext(https_for(int(s3_url.rpartition(":")[2]), identity))}
        settings |= {"rest.signing-name": "s3", "rest.signing-region": REGION}
        settings |= {"warehouse": "s3://warehouse", "prefix": "warehouse"}
        overrides = {f"moldau.tables.catalog.{name}": value for name, value in settings.items()}
        trusted = {"AWS_CA_BUNDLE": str(authority.certificate)}
        site = Site(self.enterContext(moldau_broker.MoldauBroker(overrides=overrides, environment=trusted)).address)

        tables.create(site, "t", "text")
        site.write("t", range(3))
        tables.catch_up(site, "t")
        for setting in ("partitioning=hour", "key.mode=text", "properties=history.expire.max-snapshot-age-ms=1"):
            site.run("topic", "alter", "t", "--add", f"moldau.table.{setting}")
            site.write("t", ["key:value"], "--key-separator", ":")
            status = tables.catch_up(site, "t")

        engines = self.enterContext(iceberg_readers.Engines(directory))
        table = iceberg_readers.Table("t", uri=f"http://127.0.0.1:{port}", storage=storage | {"prefix": "warehouse"})
        table.storage["s3.endpoint"] = s3_url
        rows = engines.rows("pyiceberg", table, columns=["_kafka_offset", "_kafka_decoded_key"])
        expected = [(offset, "key" if offset > 3 else None) for offset in range(6)]
        self.assertEqual(sorted((row["_kafka_offset"], row["_kafka_decoded_key"]) for row in rows), expected, status)


if __name__ == "__main__":
    interop.main()
