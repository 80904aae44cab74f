"""A client of the web console's API, with a cookie of its own."""

import http.client
import json
import re
import ssl
import urllib.parse

import processes

ANY_PORT = "127.0.0.1:0"


def url_of(server):
    """Returns the console's address from the log of a node's last start."""

    def find():
        return re.findall(r"console on (https?://[\d.:]+)", "\n".join(server.lines()))

    return processes.wait_until(find, "the console's address", server=server)[-1]


def quote(name):
    return urllib.parse.quote(name, safe="")


class RejectedError(RuntimeError):
    def __init__(self, status, message):
        super().__init__(f"{status}: {message}")
        self.status, self.message = status, message


class Console:
    def __init__(self, url, authority=None):
        """`authority`: the file of the certificate that signed the node's."""
        self._address = urllib.parse.urlsplit(url).netloc
        self._tls = ssl.create_default_context(cafile=authority) if url.startswith("https") else None
        self.cookie = ""

    def send(self, path, body=None, headers=None):
        """Returns the response, whatever its status. With a body, the request is a POST."""
        options = {"timeout": processes.DEADLINE_S, **({"context": self._tls} if self._tls else {})}
        connection = (http.client.HTTPSConnection if self._tls else http.client.HTTPConnection)(
            self._address, **options
        )
        common = {"Content-Type": "application/json", "Cookie": self.cookie.partition(";")[0], "Connection": "close"}
        method, content = ("GET", None) if body is None else ("POST", json.dumps(body))
        connection.request(method, path, content, {**common, **(headers or {})})
        response = connection.getresponse()
        self.cookie = response.headers.get("Set-Cookie", self.cookie)  # the first
        return response

    def _open(self, path, body=None):
        response = self.send(f"/api/{path}", body)
        if response.status != 200:
            with response:
                raise RejectedError(response.status, json.load(response)["message"])
        return response

    def get(self, path, /, **query):
        with self._open(f"{path}?{urllib.parse.urlencode(query, quote_via=urllib.parse.quote)}") as response:
            return json.load(response)

    def post(self, path, /, **body):
        with self._open(path, body) as response:
            return json.load(response)

    def lines(self, kind, **query):
        """Yields the lines of a search or a tail."""
        with self._open(f"records/{kind}", query) as response:
            for line in response:
                yield json.loads(line)

    def page(self, **query):
        """Returns the records and the last line of one search."""
        *lines, last = self.lines("search", **query)
        if "error" in last:
            raise RejectedError(last["status"], last["error"])
        return [line["record"] for line in lines if "record" in line], last["end"]

    def search(self, **query):
        """Returns the records of all pages."""
        records, end = self.page(**query)
        while "cursor" in end:
            more, end = self.page(**query, cursor=end["cursor"])
            records += more
        return records
