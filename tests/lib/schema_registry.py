"""A client of a schema registry's REST API, by plain HTTP."""

import base64
import http.client
import json
import urllib.parse

import processes


def avro_record(name, *fields):
    """Returns the text of an Avro record whose fields are optional integers."""
    listed = [{"name": field, "type": "int", "default": 0} for field in fields]
    return json.dumps({"type": "record", "name": name, "fields": listed}, separators=(",", ":"))


def framed(schema_id, data=b""):
    """Returns a key or value with the prefix of Confluent's serializers."""
    return b"\0" + schema_id.to_bytes(4, "big") + data


class Rejected(Exception):
    def __init__(self, status, body):
        super().__init__(f"{status}: {body}")
        self.status, self.code, self.message = status, body["error_code"], body["message"]


class Registry:
    def __init__(self, port, host="127.0.0.1", tls=None, login=None, timeout_s=processes.DEADLINE_S, headers=None):
        """`tls`: an SSLContext; `login`: user and password."""
        self.host, self.port, self._tls, self._timeout_s = host, port, tls, timeout_s
        self.address = f"{host}:{port}"
        self.url = f"http{'s' if tls else ''}://{self.address}"
        self._headers = {"Content-Type": "application/vnd.schemaregistry.v1+json"} | (headers or {})
        if login:
            self._headers["Authorization"] = "Basic " + base64.b64encode(":".join(login).encode()).decode()

    def call(self, method, path, body=None, headers=None):
        """Returns the response's JSON. Raises Rejected, or OSError if there is no response."""
        if self._tls:
            connection = http.client.HTTPSConnection(self.host, self.port, timeout=self._timeout_s, context=self._tls)
        else:
            connection = http.client.HTTPConnection(self.host, self.port, timeout=self._timeout_s)
        try:
            connection.request(method, path, body and json.dumps(body), {**self._headers, **(headers or {})})
            response = connection.getresponse()
            content = json.loads(response.read())
        except http.client.HTTPException as error:
            raise ConnectionError(error) from error
        finally:
            connection.close()
        if response.status != 200:
            raise Rejected(response.status, content)
        return content

    def get(self, path):
        return self.call("GET", path)

    def register(self, subject, schema, **fields):
        """Returns the id."""
        path = f"/subjects/{urllib.parse.quote(subject, safe='')}/versions"
        return self.call("POST", path, {"schema": schema, **fields})["id"]

    def schema(self, schema_id):
        return self.get(f"/schemas/ids/{schema_id}")["schema"]
