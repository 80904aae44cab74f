"""Stores for `moldau remote`: their settings, and a strict S3 in this process that can be made to fail."""

import base64
import collections
import hashlib
import hmac
import http.server
import json
import os
import re
import subprocess
import threading
import time
import urllib.parse
from xml.sax.saxutils import escape

import moldau_broker
import processes

PLUGIN = "io.aiven.kafka.tieredstorage"
BUCKET, REGION, KEY_ID, SECRET = "events", "eu-west-1", "KEYID", "s3cr3t/+key"
PAGE_KEYS = 2


def directory_settings(root):
    return {
        "rsm.config.storage.backend.class": f"{PLUGIN}.storage.filesystem.FileSystemStorage",
        "rsm.config.storage.root": root,
    }


def s3_settings(url, **changes):
    """`changes` have underscores for dots."""
    settings = {
        "backend.class": f"{PLUGIN}.storage.s3.S3Storage",
        "s3.bucket.name": BUCKET,
        "s3.region": REGION,
        "s3.endpoint.url": url,
        "aws.access.key.id": KEY_ID,
        "aws.secret.access.key": SECRET,
    }
    settings |= {key.replace("_", "."): value for key, value in changes.items()}
    return {f"rsm.config.storage.{key}": value for key, value in settings.items()}


def remote(directory, settings, *words, variables=None):
    """Runs `moldau remote` without this machine's credentials and proxies."""
    config = directory / "store.properties"
    config.write_text("".join(f"{key}={value}\n" for key, value in settings.items()))
    environment = {name: value for name, value in os.environ.items() if not re.match("(?i)AWS_|.*_proxy$", name)}
    environment |= {"AWS_EC2_METADATA_DISABLED": "true", **(variables or {})}
    command = [moldau_broker.binary(), "remote", *words, "--config", config]
    return subprocess.run(command, env=environment, capture_output=True, text=True, timeout=processes.DEADLINE_S)


def find_orphans(directory, settings, address):
    """Returns the problems that `moldau remote orphans` reports, by key."""
    done = remote(directory, settings, "orphans", "-b", address, "-o", "json")
    assert done.stdout, done.stderr
    found = {each["key"]: each["problem"] for each in json.loads(done.stdout)}
    assert done.returncode == (1 if found else 0), done.stderr
    return found


def without_temporary_files(problems):
    """A node that is killed while it writes a backup leaves such a file, and removes it a day later."""
    return {key: problem for key, problem in problems.items() if problem != "temporary"}


class StrictS3(http.server.ThreadingHTTPServer):
    """Checks signatures and digests, and also gives temporary credentials as STS, a pod's agent and an instance do.

    `faults[method]` holds the faults of the next requests: a status, a status with a code and a message, or "cut",
    "whole", "hang" or "expire". All requests fail while `is_down`, and wait while `is_open` is cleared. Those for
    credentials wait while `gives_credentials` is cleared.
    """

    request_queue_size = 128

    def __init__(self, tls=None, page_keys=PAGE_KEYS):
        super().__init__(("127.0.0.1", 0), _Handler)
        self.page_keys = page_keys
        if tls:
            self.socket = tls.wrap_socket(self.socket, server_side=True)
        self.url = f"http://127.0.0.1:{self.server_port}"
        self.objects, self.faults = {}, collections.defaultdict(list)
        self.token, self.issued, self.clock_lead_s, self.connections = None, 0, 0, 0
        self.has_ended, self.is_open, self.is_down = threading.Event(), threading.Event(), False
        self.is_open.set()
        self.gives_credentials, self.lifetime_s = threading.Event(), 3600
        self.gives_credentials.set()
        self.capacity_bytes = None  # It takes no object while it holds more.
        self.closed_folder = None  # It takes no object whose key has this part.
        self.written_with = {}  # the headers of each write or copy, by key

    def __enter__(self):
        threading.Thread(target=self.serve_forever, args=(0.01,), daemon=True).start()
        return self

    def __exit__(self, *_):
        self.has_ended.set()
        self.is_open.set()
        self.gives_credentials.set()
        self.shutdown()
        self.server_close()

    def handle_error(self, *_):
        """Clients close a connection once they have enough bytes."""

    def issue_credentials(self):
        self.issued += 1
        self.token = f"t0ken+{self.issued}"
        expiration = time.strftime("%Y-%m-%dT%H:%M:%SZ", time.gmtime(time.time() + self.lifetime_s))
        return {"AccessKeyId": KEY_ID, "SecretAccessKey": SECRET, "Token": self.token, "Expiration": expiration}


class _Handler(http.server.BaseHTTPRequestHandler):
    protocol_version = "HTTP/1.1"
    disable_nagle_algorithm = True

    def setup(self):
        super().setup()
        self.server.connections += 1

    def log_message(self, *_):
        pass

    def date_time_string(self, _=None):
        return super().date_time_string(time.time() + self.server.clock_lead_s)

    def reply(self, status, body=b"", headers=(), is_cut=False):
        body = body.encode() if isinstance(body, str) else body
        self.send_response(status)
        for name, value in (*headers, ("Content-Length", len(body))):
            self.send_header(name, value)
        self.end_headers()
        self.wfile.write(body[: len(body) // 2] if is_cut else body)
        self.close_connection = is_cut

    def reject(self, status, code, more="", message=""):
        quoted = escape(f"{message} {self.headers}")
        self.reply(status, f"<Error><Code>{code}</Code><Message>{quoted}</Message>{more}</Error>")

    def serve(self):
        self.body = self.rfile.read(int(self.headers.get("Content-Length", 0)))
        path, _, query = self.path.partition("?")
        if path.startswith(("/sts", "/pod", "/latest/")):
            return self.serve_credentials(path)
        self.server.is_open.wait()
        if self.server.is_down:
            return self.reject(503, "ServiceUnavailable")
        faults = self.server.faults[self.command]
        fault = faults.pop(0) if faults else None
        if fault == "hang":
            return self.server.has_ended.wait()
        if fault == "expire":
            self.server.token = "another"
        if isinstance(fault, int):
            return self.reject(fault, {403: "AccessDenied", 503: "SlowDown"}.get(fault, "InternalError"))
        if isinstance(fault, tuple):
            return self.reject(*fault[:2], message=fault[2])
        if rejection := self.check_signature(path, query):
            return self.reject(*rejection)
        subdomain, is_in_host, _ = self.headers["Host"].partition(".s3.localhost")
        bucket, _, key = urllib.parse.unquote(subdomain + path if is_in_host else path[1:]).partition("/")
        if bucket != BUCKET:
            return self.reject(404, "NoSuchBucket")
        return self.serve_object(key, fault) if key else self.serve_list(dict(urllib.parse.parse_qsl(query)))

    do_GET = do_PUT = do_POST = do_DELETE = serve

    def check_signature(self, path, query):
        fields = dict(each.split("=", 1) for each in self.headers["Authorization"].replace(",", "").split()[1:])
        key_id, scope = fields["Credential"].split("/", 1)
        pairs = sorted(urllib.parse.parse_qsl(query, keep_blank_values=True))
        parts = [self.command, urllib.parse.quote(urllib.parse.unquote(path))]
        parts += [urllib.parse.urlencode(pairs, quote_via=urllib.parse.quote)]
        parts += [f"{name}:{self.headers[name]}" for name in fields["SignedHeaders"].split(";")]
        parts += ["", fields["SignedHeaders"], hashlib.sha256(self.body).hexdigest()]
        digest = hashlib.sha256("\n".join(parts).encode()).hexdigest()
        key = f"AWS4{SECRET}".encode()
        for part in (*scope.split("/"), f"AWS4-HMAC-SHA256\n{self.headers['x-amz-date']}\n{scope}\n{digest}"):
            key = hmac.digest(key, part.encode(), "sha256")
        for is_wrong, *rejection in (
            (key_id != KEY_ID, 403, "InvalidAccessKeyId"),
            (scope.split("/")[1] != REGION, 400, "AuthorizationHeaderMalformed", f"<Region>{REGION}</Region>"),
            (abs(self.server.clock_lead_s) > 900, 403, "RequestTimeTooSkewed"),
            (
                any(name.startswith("x-amz-") and name not in fields["SignedHeaders"] for name in self.headers),
                403,
                "Unsigned",
            ),
            (key.hex() != fields["Signature"], 403, "SignatureDoesNotMatch"),
            (self.headers["x-amz-security-token"] != self.server.token, 400, "ExpiredToken"),
        ):
            if is_wrong:
                return rejection
        return None

    def serve_object(self, key, fault):
        objects = self.server.objects
        if self.command == "DELETE":
            objects.pop(key, None)
            return self.reply(204)
        if self.command == "PUT":
            if self.server.capacity_bytes and sum(map(len, list(objects.values()))) > self.server.capacity_bytes:
                return self.reject(403, "QuotaExceeded")
            if self.server.closed_folder in key.split("/"):
                return self.reject(403, "AccessDenied")
            self.server.written_with[key] = self.headers
        if source := self.headers["x-amz-copy-source"]:
            objects[key] = objects[urllib.parse.unquote(source).removeprefix(f"/{BUCKET}/")]
            return self.reply(200, "<CopyObjectResult></CopyObjectResult>")
        if self.command == "PUT":
            if self.headers["Content-MD5"] != base64.b64encode(hashlib.md5(self.body).digest()).decode():
                return self.reject(400, "InvalidDigest")
            objects[key] = self.body
            return self.reply(200)
        if key not in objects:
            return self.reject(404, "NoSuchKey")
        if fault == "whole":
            return self.reply(200, objects[key])
        first, last = map(int, self.headers["Range"].removeprefix("bytes=").split("-"))
        part = objects[key][first : last + 1]
        sent = ("Content-Range", f"bytes {first}-{first + len(part) - 1}/{len(objects[key])}")
        return self.reply(206, part, [sent], is_cut=fault == "cut")

    def serve_list(self, query):
        after, objects = query.get("continuation-token", ""), self.server.objects
        objects = dict(objects)  # Other requests change it.
        keys = sorted(key for key in objects if key.startswith(query.get("prefix", "")) and key > after)
        page = keys[: self.server.page_keys]
        text = "".join(f"<Contents><Key>{escape(key)}</Key><Size>{len(objects[key])}</Size></Contents>" for key in page)
        if len(keys) > len(page):
            text += f"<IsTruncated>true</IsTruncated><NextContinuationToken>{escape(page[-1])}</NextContinuationToken>"
        self.reply(200, f'<?xml version="1.0"?><ListBucketResult>{text}</ListBucketResult>')

    def serve_credentials(self, path):
        self.server.gives_credentials.wait()
        if path == "/latest/api/token" and self.command == "PUT":
            return self.reply(200, "id/token")
        presented = self.headers["Authorization"] or self.headers["x-aws-ec2-metadata-token"]
        if (presented or dict(urllib.parse.parse_qsl(self.body.decode())).get("WebIdentityToken")) != "id/token":
            return self.reject(403, "AccessDenied")
        if path.endswith("/security-credentials/"):
            return self.reply(200, "role")
        issued = self.server.issue_credentials()
        if path != "/sts":
            return self.reply(200, json.dumps(issued))
        issued["SessionToken"] = issued.pop("Token")
        fields = "".join(f"<{name}>{value}</{name}>" for name, value in issued.items())
        return self.reply(200, f"<Response><Result><Credentials>{fields}</Credentials></Result></Response>")
