"""What tests of security share: certificates by the openssl command, an OAuth provider, logins by hand, and clusters
from `moldau security init`."""

import base64
import hashlib
import hmac
import http.server
import json
import pathlib
import re
import shlex
import shutil
import struct
import subprocess
import tempfile
import threading
import time

import moldau_broker
import processes
import wire

SASL_HANDSHAKE, SASL_AUTHENTICATE = 17, 36
AUTHORIZER = "org.apache.kafka.metadata.authorizer.StandardAuthorizer"
PLAIN_MODULE = "org.apache.kafka.common.security.plain.PlainLoginModule"
SCRAM_MODULE = "org.apache.kafka.common.security.scram.ScramLoginModule"
OAUTH_MODULE = "org.apache.kafka.common.security.oauthbearer.OAuthBearerLoginModule"


def openssl(*arguments, stdin=None):
    done = subprocess.run(
        ["openssl", *map(str, arguments)], input=stdin, capture_output=True, timeout=processes.DEADLINE_S
    )
    if done.returncode != 0:
        raise RuntimeError(f"openssl {arguments}: {done.stderr.decode()}")
    return done.stdout


def write_properties(path, settings):
    path.write_text("".join(f"{key}={value}\n" for key, value in settings.items()))
    return str(path)


def publish_files(directory, contents):
    """Replaces all files of a directory at once by a swap of the link ..data, as Kubernetes updates a secret."""
    directory.mkdir(parents=True, exist_ok=True)
    version = pathlib.Path(tempfile.mkdtemp(prefix="..", dir=directory))
    version.chmod(0o755)
    for name, content in contents.items():
        (version / name).parent.mkdir(parents=True, exist_ok=True)
        (version / name).write_bytes(content)
    (directory / "..data_tmp").symlink_to(version.name)
    (directory / "..data_tmp").replace(directory / "..data")
    for entry in version.iterdir():
        if not (directory / entry.name).is_symlink():
            (directory / entry.name).symlink_to(f"..data/{entry.name}")


def plain_users(**passwords):
    """Returns a server's JAAS entry. The first user is the node's own."""
    name, password = next(iter(passwords.items()))
    users = " ".join(f'user_{name}="{password}"' for name, password in passwords.items())
    return f'{PLAIN_MODULE} required username="{name}" password="{password}" {users};'


def validity(days):
    """Returns the options for a certificate that ends in so many days. OpenSSL 3.4 rejects a negative number."""
    if days < 0 and b"-not_after" in subprocess.run(["openssl", "x509", "-help"], capture_output=True).stderr:
        return ("-not_before", "20200101000000Z", "-not_after", "20200102000000Z")
    return ("-days", days)


class Authority:
    """Issues certificates into `directory`: <name>.key, <name>.crt, and both in <name>.pem."""

    NEW_KEY = ("-newkey", "ec", "-pkeyopt", "ec_paramgen_curve:P-256", "-nodes")

    def __init__(self, directory, name="ca"):
        self.directory = pathlib.Path(directory)
        self.certificate, self._key = self.directory / f"{name}.crt", self.directory / f"{name}.key"
        # Python rejects an authority without this extension.
        fields = ("-subj", f"/CN={name}", "-addext", "keyUsage=critical,keyCertSign,cRLSign")
        openssl("req", "-x509", *self.NEW_KEY, *fields, "-keyout", self._key, "-out", self.certificate)

    def issue(self, name, subject=None, hosts="IP:127.0.0.1,DNS:localhost", days=30):
        key, certificate, both = (self.directory / f"{name}.{end}" for end in ("key", "crt", "pem"))
        request = openssl(
            "req",
            *self.NEW_KEY,
            "-utf8",
            "-subj",
            subject or f"/CN={name}",
            "-keyout",
            key,
            "-addext",
            f"subjectAltName={hosts}",
        )
        openssl(
            "x509",
            "-req",
            "-CA",
            self.certificate,
            "-CAkey",
            self._key,
            *validity(days),
            "-copy_extensions",
            "copy",
            "-out",
            certificate,
            stdin=request,
        )
        both.write_bytes(key.read_bytes() + certificate.read_bytes())
        return both


def url_base64(data):
    return base64.urlsafe_b64encode(data).rstrip(b"=").decode()


def token_login(token_file):
    """Returns the settings of a client."""
    handler = "org.apache.kafka.common.security.oauthbearer.OAuthBearerLoginCallbackHandler"
    return {
        "security.protocol": "SASL_PLAINTEXT",
        "sasl.mechanism": "OAUTHBEARER",
        "sasl.jaas.config": f"{OAUTH_MODULE} required;",
        "sasl.login.callback.handler.class": handler,
        "sasl.oauthbearer.token.endpoint.url": f"file://{token_file}",
    }


# For a node whose listener PLAINTEXT takes tokens with groups. Nodes log in with a password.
RIGHTS_BY_GROUP = {
    "listener.security.protocol.map": "PLAINTEXT:SASL_PLAINTEXT,CONTROLLER:PLAINTEXT",
    "sasl.enabled.mechanisms": "PLAIN,OAUTHBEARER",
    "sasl.mechanism.inter.broker.protocol": "PLAIN",
    "listener.name.plaintext.plain.sasl.jaas.config": plain_users(node="node-secret"),
    "listener.name.plaintext.oauthbearer.sasl.jaas.config": f"{OAUTH_MODULE} required;",
    "moldau.oauthbearer.groups.claim": "groups",
    "authorizer.class.name": AUTHORIZER,
    "super.users": "User:node;User:ANONYMOUS;Group:admins",
}


class Provider:
    """An OAuth provider on loopback: /keys and, for the client `app` with the secret `app-secret`, /token."""

    ISSUER, AUDIENCE = "https://issuer.test", "kafka"
    BASIC = "Basic " + base64.b64encode(b"app:app-secret").decode()

    def __init__(self, directory):
        self._directory, self.keys, self.key_id = pathlib.Path(directory), [], None
        self.rotate()
        provider = self

        class Handler(http.server.BaseHTTPRequestHandler):
            def do_GET(self):
                self.respond(200, provider.get(self.path))

            def do_POST(self):
                form = self.rfile.read(int(self.headers["Content-Length"])).decode()
                self.respond(*provider.grant(form, self.headers["Authorization"]))

            def respond(self, status, content):
                body = json.dumps(content).encode()
                self.send_response(status)
                self.send_header("Content-Type", "application/json")
                self.send_header("Content-Length", str(len(body)))
                self.end_headers()
                self.wfile.write(body)

            def log_message(self, *_):
                pass

        self._server = http.server.ThreadingHTTPServer(("127.0.0.1", processes.free_ports(1)[0]), Handler)
        threading.Thread(target=self._server.serve_forever, daemon=True).start()
        self.url = f"http://127.0.0.1:{self._server.server_port}"

    def close(self):
        self._server.shutdown()
        self._server.server_close()

    def get(self, _path):
        return {"keys": self.keys}

    def grant(self, form, authorization):
        """Returns the status and the content for a request to /token."""
        is_known = authorization == self.BASIC or "client_secret=app-secret" in form
        if is_known and "grant_type=client_credentials" in form:
            return 200, {"access_token": self.token(), "token_type": "bearer", "expires_in": 600}
        return 401, {"error": "invalid_client"}

    def client_file(self, name, **claims):
        """Returns a file for --command-config that logs in with a token."""
        token = self._directory / f"{name}.token"
        token.write_text(self.token(**{"sub": name} | claims))
        return write_properties(self._directory / f"{name}.properties", token_login(token))

    def broker_settings(self):
        return {
            "sasl.oauthbearer.jwks.endpoint.url": f"{self.url}/keys",
            "sasl.oauthbearer.expected.issuer": self.ISSUER,
            "sasl.oauthbearer.expected.audience": self.AUDIENCE,
        }

    def rotate(self, is_ecdsa=False):
        """Signs with a new key from now on. The old ones stay in the key set."""
        self.key_id = f"key{len(self.keys)}"
        path = self._directory / self.key_id
        if is_ecdsa:
            openssl("ecparam", "-genkey", "-name", "prime256v1", "-out", path)
            point = openssl("pkey", "-in", path, "-pubout", "-outform", "DER")[-64:]
            key = {"kty": "EC", "crv": "P-256", "x": url_base64(point[:32]), "y": url_base64(point[32:])}
        else:
            openssl("genrsa", "-out", path, 2048)
            modulus = openssl("rsa", "-in", path, "-noout", "-modulus").decode().strip().partition("=")[2]
            key = {"kty": "RSA", "n": url_base64(bytes.fromhex(modulus)), "e": "AQAB"}
        self.keys.append({"kid": self.key_id, "use": "sig", **key})

    def token(self, algorithm="RS256", **changes):
        """A claim that `changes` sets to None is left out."""
        now = int(time.time())
        claims = {"sub": "app", "iss": self.ISSUER, "aud": [self.AUDIENCE], "iat": now, "exp": now + 600, **changes}
        parts = (
            {"alg": algorithm, "kid": self.key_id},
            {name: value for name, value in claims.items() if value is not None},
        )
        signed = ".".join(url_base64(json.dumps(part).encode()) for part in parts)
        padding = (
            ("-sigopt", "rsa_padding_mode:pss", "-sigopt", "rsa_pss_saltlen:digest") if algorithm == "PS256" else ()
        )
        signature = openssl("dgst", "-sha256", "-sign", self._directory / self.key_id, *padding, stdin=signed.encode())
        if algorithm == "ES256":
            numbers = re.findall(r"INTEGER +:(\w+)", openssl("asn1parse", "-inform", "DER", stdin=signature).decode())
            signature = b"".join(int(number, 16).to_bytes(32, "big") for number in numbers)
        return f"{signed}.{'' if algorithm == 'none' else url_base64(signature)}"


def shake_hands(connection, mechanism, version=1):
    """Returns the error code."""
    return struct.unpack_from(">h", connection.call(SASL_HANDSHAKE, version, wire.text(mechanism)))[0]


def authenticate(connection, message):
    """Returns the challenge and the session's lifetime in milliseconds; raises wire.Refused."""
    body = connection.call(SASL_AUTHENTICATE, 1, wire.sized(message))
    error, size = struct.unpack_from(">hh", body)
    if error:
        refusal = wire.Refused("SaslAuthenticate", error)
        refusal.text = bytes(body[4 : 4 + size]).decode()
        raise refusal
    return bytes(body[8 + max(size, 0) : -8]), struct.unpack(">q", body[-8:])[0]


def log_in_plainly(connection, user, password, as_user=""):
    assert shake_hands(connection, "PLAIN") == 0
    return authenticate(connection, f"{as_user}\0{user}\0{password}".encode())[1]


def log_in_by_token(connection, token):
    assert shake_hands(connection, "OAUTHBEARER") == 0
    challenge, lifetime_ms = authenticate(connection, f"n,,\x01auth=Bearer {token}\x01\x01".encode())
    if challenge:
        authenticate(connection, b"\x01")
        raise AssertionError("the login has succeeded after a challenge")
    return lifetime_ms


def log_in_by_scram(connection, user, password, final_nonce=None, extensions=""):
    """SCRAM-SHA-256. Returns the whole nonce; `final_nonce` replaces it in the proof."""
    assert shake_hands(connection, "SCRAM-SHA-256") == 0
    first = f"n={user},r=fixed{extensions}"
    challenge = authenticate(connection, f"n,,{first}".encode())[0].decode()
    fields = dict(field.split("=", 1) for field in challenge.split(","))
    salted = hashlib.pbkdf2_hmac("sha256", password.encode(), base64.b64decode(fields["s"]), int(fields["i"]))
    final = f"c=biws,r={final_nonce or fields['r']}"
    key = hmac.digest(salted, b"Client Key", "sha256")
    signature = hmac.digest(hashlib.sha256(key).digest(), f"{first},{challenge},{final}".encode(), "sha256")
    proof = base64.b64encode(bytes(a ^ b for a, b in zip(key, signature, strict=True))).decode()
    authenticate(connection, f"{final},p={proof}".encode())
    return fields["r"]


class InitCluster:
    """The nodes that `moldau security init` has set up, formatted and started as it says."""

    def __init__(self, count, settings=None):
        self.directory = pathlib.Path(tempfile.mkdtemp(prefix="secured-"))
        self.files = self.directory / "secure"
        self.admin = str(self.files / "admin.properties")
        self.started_at = time.monotonic()
        self.servers = {}
        steps = moldau_broker.run(
            "security", "init", str(self.files), "--hosts", ",".join(["127.0.0.1"] * count), "--port", "1000"
        ).stdout
        # It gives consecutive ports, which may not be free.
        ports = processes.free_ports(2 * count)
        self.ports = ports[::2]
        self.bootstrap = ",".join(f"127.0.0.1:{port}" for port in self.ports)

        def with_free_ports(text):
            return re.sub(r"(127\.0\.0\.1):(10\d\d)\b", lambda found: f"{found[1]}:{ports[int(found[2]) - 1000]}", text)

        more = "".join(f"{key}={value}\n" for key, value in (settings or {}).items())
        for path in self.files.rglob("*.properties"):
            path.write_text(with_free_ports(path.read_text()) + (more if path.name == "server.properties" else ""))
        for line in re.findall(r"(?m)^  moldau (storage format .*)", with_free_ports(steps)):
            moldau_broker.run(*shlex.split(line))
        self.ids = range(1, count + 1)

    def start(self, node_id):
        command = [moldau_broker.binary(), "broker", "--config", str(self.files / f"node{node_id}/server.properties")]
        self.servers[node_id] = processes.Server(f"node {node_id}", command, self.log_path(node_id))

    def log_path(self, node_id):
        return self.directory / f"node{node_id}.log"

    def start_all(self):
        for node_id in self.ids:
            self.start(node_id)
        for server in self.servers.values():
            server.wait_for_line(moldau_broker.START_LINE)

    def run(self, *arguments, config=None, **options):
        """Runs a command of moldau, by default as the administrator."""
        return moldau_broker.run(*map(str, arguments), "--command-config", str(config or self.admin), **options)

    def wait_until_healthy(self):
        self.run("cluster", "health", "--wait", "80s")

    def __enter__(self):
        try:
            self.start_all()
        except BaseException:
            self.__exit__(True)
            raise
        return self

    def __exit__(self, failure, *_):
        for node_id, server in self.servers.items():
            server.kill()
            if failure:
                print(f"--- the end of {self.log_path(node_id)}:\n{server.tail(15)}")
        if not failure:
            shutil.rmtree(self.directory)
