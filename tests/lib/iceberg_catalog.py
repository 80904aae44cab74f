"""Iceberg's reference REST catalog on the loopback address, and a proxy that makes it fail or demand a login.

A missing package raises apache_kafka.Unavailable.
"""

import collections
import contextlib
import http.client
import http.server
import json
import pathlib
import re
import threading
import urllib.parse

import apache_kafka
import processes
import s3_servers
from iceberg_readers import NO_AMAZON, Table
from object_stores import BUCKET, KEY_ID, REGION, SECRET

SOURCES = apache_kafka.INTEROP / "iceberg/catalog"
# What happens to a commit:
#   drop-request   the connection closes, and the catalog sees nothing
#   drop-response  the catalog applies it, and the connection closes
#   unknown        the catalog applies it, and the client gets status 500
#   late           the client gets status 504, and the catalog sees it at release()
#   hold           the client waits, and the catalog sees it at release(), even if the client has died
FAULTS = ("drop-request", "drop-response", "unknown", "late", "hold")


def _exchange(url, method, path, body=None):
    """Returns the status and the body."""
    address = urllib.parse.urlsplit(url).netloc
    with contextlib.closing(http.client.HTTPConnection(address, timeout=processes.DEADLINE_S)) as connection:
        connection.request(method, path, body, {"Content-Type": "application/json"})
        response = connection.getresponse()
        return response.status, response.read()


class ReferenceCatalog:
    """Keeps its database and log in `directory`, and its tables there too unless it gets the URL of an S3 server."""

    def __init__(self, directory, s3_url=None):
        self.directory, self.s3_url, self.server = pathlib.Path(directory), s3_url, None
        (self.port,) = processes.free_ports(1)
        self.url = f"http://127.0.0.1:{self.port}"
        self.location = f"s3://{BUCKET}/warehouse" if s3_url else f"file://{self.directory}/warehouse"
        # By Iceberg's names.
        self.storage = {}
        if s3_url:
            self.storage = {"s3.endpoint": s3_url, "s3.region": REGION, "s3.path-style-access": "true"}
            self.storage |= {"s3.access-key-id": KEY_ID, "s3.secret-access-key": SECRET}

    def __enter__(self):
        if self.s3_url:
            s3_servers.create_bucket(self.s3_url, self.directory)
        else:
            (self.directory / "warehouse").mkdir(parents=True, exist_ok=True)
        self.start()
        return self

    def __exit__(self, *_):
        self.kill()

    def start(self):
        """Starts it, also again after kill()."""
        properties = {
            "uri": f"jdbc:sqlite:{self.directory}/catalog.db",
            "clients": 1,  # SQLite has one writer.
            "jdbc.strict-mode": "true",  # A table needs its namespace.
            "warehouse": self.location,
            "io-impl": "org.apache.iceberg.aws.s3.S3FileIO" if self.s3_url else "ReferenceCatalog$LocalFiles",
            "client.region": REGION,
            **self.storage,
        }
        classes = apache_kafka.class_path(SOURCES, SOURCES / "pom.xml")
        arguments = [f"{name}={value}" for name, value in properties.items()]
        command = apache_kafka.java_command("ReferenceCatalog", self.port, *arguments, classes=classes)
        environment = {**NO_AMAZON, "JAVA_TOOL_OPTIONS": "-Dorg.slf4j.simpleLogger.defaultLogLevel=warn"}
        self.server = processes.Server("catalog", command, self.directory / "catalog.log", environment)
        self.server.wait_for_line("ready")

    def kill(self):
        self.server.kill()

    def node_settings(self, url=None):
        """Returns the settings of a node that writes here, through the proxy at `url` if there is one."""
        settings = {f"moldau.tables.catalog.{name}": value for name, value in self.storage.items()}
        return {"moldau.tables.catalog.uri": url or self.url, "moldau.tables.location": self.location, **settings}

    def table(self, name, namespace="moldau"):
        """Returns the table for iceberg_readers."""
        return Table(name, namespace, uri=self.url, storage=self.storage)

    def metadata(self, name, namespace="moldau"):
        """Returns the table's metadata, or None if it is missing."""
        status, body = _exchange(self.url, "GET", self._path(name, namespace))
        assert status in (200, 404), body
        return json.loads(body).get("metadata")

    def update(self, name, *updates, namespace="moldau"):
        """Commits updates of the REST protocol, such as {"action": "set-properties", "updates": {…}}."""
        request = json.dumps({"requirements": [], "updates": updates})
        status, body = _exchange(self.url, "POST", self._path(name, namespace), request)
        assert status == 200, body

    def files(self, name, namespace="moldau"):
        """Returns the paths of all files below the table's location, relative to it."""
        folder = "/".join(["warehouse", *namespace.split("."), name])
        if self.s3_url:
            return s3_servers.list_keys(self.s3_url, self.directory, folder)
        root = self.directory / folder
        return sorted(str(path.relative_to(root)) for path in root.rglob("*") if path.is_file())

    @staticmethod
    def _path(name, namespace):
        levels = urllib.parse.quote(namespace.replace(".", "\x1f"), safe="")
        return f"/v1/namespaces/{levels}/tables/{urllib.parse.quote(name, safe='')}"


@contextlib.contextmanager
def catalog_with_seaweedfs(directory):
    """Yields a running ReferenceCatalog whose tables are in SeaweedFS."""
    with s3_servers.seaweedfs(directory) as s3_url, ReferenceCatalog(directory, s3_url) as catalog:
        yield catalog


class CatalogProxy(http.server.ThreadingHTTPServer):
    """Passes requests on to the catalog at `url`.

    A commit gets the next of `faults`, or else the result of `choose(request)`: one of FAULTS, or None. `injected`
    counts them, and `held` has the commits that wait for release(). All requests get status 503 while `is_down`.
    With `credential`, as ID:SECRET, it issues tokens and demands the last one, `token`; that may also be set alone.
    With `vended`, it sends these properties as a storage credential to clients that ask for one.
    """

    request_queue_size = 128

    def __init__(self, url, choose=lambda _: None, credential=None, vended=None):
        super().__init__(("127.0.0.1", 0), _Forwarder)
        self.url, self.target = f"http://127.0.0.1:{self.server_port}", url
        self.choose, self.faults, self.injected = choose, collections.deque(), collections.Counter()
        self.credential, self.token, self.issued, self.vended = credential, None, 0, vended
        self.is_down, self.held = False, collections.deque()

    def __enter__(self):
        threading.Thread(target=self.serve_forever, args=(0.01,), daemon=True).start()
        return self

    def __exit__(self, *_):
        self.shutdown()
        while self.held:
            self.held.popleft().is_over.set()
        self.server_close()

    def handle_error(self, *_):
        """Killed nodes leave their requests."""

    def release(self):
        """Sends the held commits to the catalog. Returns their statuses."""
        statuses = []
        for _ in range(len(self.held)):
            commit = self.held.popleft()
            try:
                commit.response = _exchange(self.target, "POST", commit.path, commit.body)
                statuses.append(commit.response[0])
            finally:
                commit.is_over.set()
        return statuses


class _HeldCommit:
    def __init__(self, path, body):
        self.path, self.body, self.response, self.is_over = path, body, (503, b""), threading.Event()


class _Forwarder(http.server.BaseHTTPRequestHandler):
    protocol_version = "HTTP/1.1"
    disable_nagle_algorithm = True

    def log_message(self, *_):
        pass

    def reply(self, status, body):
        self.send_response(status)
        self.send_header("Content-Type", "application/json")
        self.send_header("Content-Length", len(body))
        self.end_headers()
        self.wfile.write(body)

    def reject(self, status, kind):
        """Quotes the client's token, as a careless server may."""
        error = {"code": status, "type": kind, "message": f"request of {self.headers.get('Authorization', 'nobody')}"}
        self.reply(status, json.dumps({"error": error}).encode())

    def serve(self):
        proxy, body = self.server, self.rfile.read(int(self.headers.get("Content-Length", 0)))
        if proxy.is_down:
            return self.reject(503, "ServiceUnavailableException")
        if proxy.credential and self.path == "/v1/oauth/tokens":
            return self.issue_token(dict(urllib.parse.parse_qsl(body.decode())))
        if (proxy.credential or proxy.token) and self.headers["Authorization"] != f"Bearer {proxy.token}":
            return self.reject(401, "NotAuthorizedException")
        if self.command == "POST" and re.search("/tables/[^/]+$", self.path):
            return self.serve_commit(body)
        status, response = _exchange(proxy.target, self.command, self.path, body)
        if proxy.vended and status == 200 and "vended" in self.headers.get("X-Iceberg-Access-Delegation", ""):
            credentials = [{"prefix": "s3://", "config": proxy.vended}]
            response = json.dumps({**json.loads(response), "storage-credentials": credentials}).encode()
        return self.reply(status, response)

    do_GET = do_HEAD = do_POST = do_DELETE = serve

    def issue_token(self, form):
        if f"{form.get('client_id')}:{form.get('client_secret')}" != self.server.credential:
            return self.reply(401, b'{"error": "invalid_client"}')
        self.server.issued += 1
        self.server.token = f"t0ken-{self.server.issued}"
        response = {"access_token": self.server.token, "token_type": "bearer", "expires_in": 3600}
        return self.reply(200, json.dumps(response).encode())

    def serve_commit(self, body):
        proxy = self.server
        try:
            fault = proxy.faults.popleft()
        except IndexError:
            fault = proxy.choose(json.loads(body))
        assert fault is None or fault in FAULTS, fault
        proxy.injected[fault] += 1
        if fault in ("late", "hold"):
            commit = _HeldCommit(self.path, body)
            proxy.held.append(commit)
            if fault == "late":
                return self.reject(504, "CommitStateUnknownException")
            commit.is_over.wait()
            return self.reply(*commit.response)
        response = None if fault == "drop-request" else _exchange(proxy.target, "POST", self.path, body)
        if fault == "unknown":
            return self.reject(500, "CommitStateUnknownException")
        self.close_connection = fault is not None
        return None if fault else self.reply(*response)
