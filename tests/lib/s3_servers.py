"""Real S3 servers from conda-forge on the loopback address, and a proxy that makes them fail."""

import collections
import contextlib
import http.client
import http.server
import json
import subprocess
import threading
import urllib.parse
import urllib.request

import containers
import processes
from object_stores import BUCKET, KEY_ID, SECRET

REJECTIONS = {"busy": (503, "SlowDown"), "skew": (403, "RequestTimeTooSkewed"), "expire": (400, "ExpiredToken")}
FAULTS = (*REJECTIONS, "cut", "whole", "hang")


@contextlib.contextmanager
def _serve(name, command, port, directory):
    server = processes.Server(name, list(map(str, command)), directory / f"{name}.log")
    url = f"http://127.0.0.1:{port}"

    def responds():
        try:
            return urllib.request.build_opener(urllib.request.ProxyHandler({})).open(url, timeout=5)
        except OSError as error:
            return getattr(error, "code", None) in (400, 401, 403)

    try:
        processes.wait_until(responds, name, server=server, poll_s=0.2)
        yield url
    finally:
        server.kill()


def rclone_program():
    return containers.conda_programs("rclone") / "rclone"


def rclone(directory):
    """Serves the folders of `directory`/buckets. Yields the URL."""
    (directory / "buckets" / BUCKET).mkdir(parents=True, exist_ok=True)
    (port,) = processes.free_ports(1)
    command = [rclone_program(), "serve", "s3", directory / "buckets"]
    command += [f"--addr=127.0.0.1:{port}", f"--auth-key={KEY_ID},{SECRET}"]
    return _serve("rclone", command, port, directory)


def seaweedfs(directory, catalog_port=0):
    """Yields the URL. The first write creates the bucket. With a port it also serves its own Iceberg catalog."""
    names = [f"{part}.port{kind}" for part in ("s3", "master", "volume", "filer") for kind in ("", ".grpc")]
    ports = dict(zip(names, processes.free_ports(len(names)), strict=True))
    user = {"name": "a", "credentials": [{"accessKey": KEY_ID, "secretKey": SECRET}], "actions": ["Admin"]}
    users, data = directory / "users.json", directory / "weed"
    users.write_text(json.dumps({"identities": [user]}))
    (directory / "master").write_text(f"127.0.0.1:{ports['master.port']}.{ports['master.port.grpc']}")
    data.mkdir()
    command = [containers.conda_programs("seaweedfs") / "weed", "server", "-ip=127.0.0.1", "-ip.bind=127.0.0.1"]
    command += [f"-dir={data}", "-s3", f"-s3.config={users}", "-master.telemetry=false"]
    command += ["-master.volumeSizeLimitMB=256", f"-s3.port.iceberg={catalog_port}"]
    command += [f"-{name}={port}" for name, port in ports.items()]
    return _serve("seaweedfs", command, ports["s3.port"], directory)


def create_table_bucket(directory, name):
    """Creates one in the SeaweedFS that runs in `directory`."""
    master = (directory / "master").read_text()
    command = [containers.conda_programs("seaweedfs") / "weed", "shell", f"-master={master}"]
    line = f"s3tables.bucket -create -name {name} -account 000000000000\n"
    done = subprocess.run(command, input=line, text=True, capture_output=True, check=True, timeout=processes.DEADLINE_S)
    assert "ARN" in done.stdout, done


def _run_rclone(url, directory, words, folder=""):
    target = f":s3,provider=Other,endpoint='{url}',access_key_id={KEY_ID},secret_access_key='{SECRET}':{BUCKET}"
    environment = {"AWS_EC2_METADATA_DISABLED": "true", "HOME": directory}
    command = [rclone_program(), *words, "--quiet", f"{target}/{folder}" if folder else target]
    options = {"stdout": subprocess.PIPE, "text": True, "timeout": processes.DEADLINE_S}
    return subprocess.run(command, env=environment, check=True, **options).stdout


def create_bucket(url, directory):
    _run_rclone(url, directory, ["mkdir"])


def list_keys(url, directory, folder):
    """Returns the keys below `folder`, relative to it."""
    return sorted(_run_rclone(url, directory, ["lsf", "--recursive", "--files-only"], folder).splitlines())


class FaultyProxy(http.server.ThreadingHTTPServer):
    """Passes requests on to an S3 server. `choose(method)` returns the fault of a request: one of FAULTS, or None."""

    request_queue_size = 128

    def __init__(self, url, choose):
        super().__init__(("127.0.0.1", 0), _Forwarder)
        self.url = f"http://127.0.0.1:{self.server_port}"
        self.target, self.choose = urllib.parse.urlsplit(url).netloc, choose
        self.injected = collections.Counter()
        self.bodies = {}  # of the writes, by path
        self.has_ended = threading.Event()

    def __enter__(self):
        threading.Thread(target=self.serve_forever, args=(0.01,), daemon=True).start()
        return self

    def __exit__(self, *_):
        self.has_ended.set()
        self.shutdown()
        self.server_close()

    def handle_error(self, *_):
        """Killed nodes leave their requests."""


class _Forwarder(http.server.BaseHTTPRequestHandler):
    protocol_version = "HTTP/1.1"
    disable_nagle_algorithm = True

    def log_message(self, *_):
        pass

    def reply(self, status, body, headers=(), is_cut=False):
        self.send_response(status)
        for name, value in (*headers, ("Content-Length", len(body))):
            self.send_header(name, value)
        self.end_headers()
        self.wfile.write(body[: len(body) // 2] if is_cut else body)
        self.close_connection = is_cut

    def serve(self):
        body = self.rfile.read(int(self.headers.get("Content-Length", 0)))
        fault = self.server.choose(self.command)
        if fault == "whole" and (self.command != "GET" or self.path not in self.server.bodies):
            fault = None
        self.server.injected[fault] += 1
        if fault == "hang":
            return self.server.has_ended.wait()
        if fault in REJECTIONS:
            status, code = REJECTIONS[fault]
            return self.reply(status, f"<Error><Code>{code}</Code></Error>".encode())
        if fault == "whole":
            return self.reply(200, self.server.bodies[self.path])
        if self.command == "PUT" and body:
            self.server.bodies[self.path] = body
        with contextlib.closing(http.client.HTTPConnection(self.server.target)) as connection:
            connection.request(self.command, self.path, body, dict(self.headers))
            response = connection.getresponse()
            headers = [each for each in response.getheaders() if each[0].lower() == "content-range"]
            return self.reply(response.status, response.read(), headers, is_cut=fault == "cut")

    do_GET = do_PUT = do_DELETE = serve
