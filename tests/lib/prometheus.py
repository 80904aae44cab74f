"""A node's /metrics, read directly or through a real Prometheus."""

import base64
import json
import re
import ssl
import urllib.parse
import urllib.request

import moldau_broker
import processes

CONFIG = moldau_broker.ROOT / "config"
SAMPLE = re.compile(r"([a-z_]+(?:\{.*\})?) (\S+)")


def read_page(address, authority=None, login=None):
    """`authority`: the file of a certificate, for HTTPS. `login`: as user:password."""
    headers = {"Authorization": "Basic " + base64.b64encode(login.encode()).decode()} if login else {}
    request = urllib.request.Request(f"{'https' if authority else 'http'}://{address}/metrics", headers=headers)
    context = authority and ssl.create_default_context(cafile=authority)
    with urllib.request.urlopen(request, timeout=processes.DEADLINE_S, context=context) as response:
        return response.read().decode()


def samples(text):
    """Returns the values by name and labels, such as moldau_connections{shard="0"}. Fails if a series repeats."""
    found = {}
    for line in text.splitlines():
        if not line.startswith("#"):
            series, value = SAMPLE.fullmatch(line).groups()
            if series in found:
                raise AssertionError(f"{series} appears twice")
            found[series] = float(value)
    return found


def scrape(address):
    return samples(read_page(address))


class Prometheus:
    """Scrapes every second. The shipped alerts fire after two seconds, not minutes.

    `targets`: the labels that relabeling would add, by address. `job`: further settings of the job.
    """

    def __init__(self, directory, targets, **job):
        rules = (CONFIG / "prometheus-alerts.yml").read_text()
        (directory / "rules.yml").write_text(re.sub(r"for: \w+", "for: 2s", rules))
        groups = [{"targets": [address], "labels": labels} for address, labels in targets.items()]
        config = {
            "global": {"scrape_interval": "1s", "evaluation_interval": "1s"},
            "rule_files": ["rules.yml"],
            "scrape_configs": [{"job_name": "moldau", "static_configs": groups, **job}],
        }
        (directory / "config.yml").write_text(json.dumps(config))
        self.address = f"127.0.0.1:{processes.free_ports(1)[0]}"
        command = ["prometheus", f"--config.file={directory}/config.yml", f"--storage.tsdb.path={directory}/series"]
        command.append(f"--web.listen-address={self.address}")
        self.server = processes.Server("prometheus", command, directory / "prometheus.log")
        processes.wait_until(lambda: "ready to receive" in "".join(self.server.lines()), "Prometheus")

    def query(self, expression):
        """Returns the value of each series. Fails if the expression is invalid."""
        url = f"http://{self.address}/api/v1/query?query={urllib.parse.quote(expression)}"
        with urllib.request.urlopen(url, timeout=processes.DEADLINE_S) as response:
            return [float(series["value"][1]) for series in json.load(response)["data"]["result"]]

    def wait_for(self, expression, is_right, wanted):
        """Waits until `is_right(values)`, and returns those values."""
        values = []

        def is_reached():
            values[:] = self.query(expression)
            return is_right(values)

        processes.wait_until(is_reached, lambda: f"{expression}: {wanted}, not {values}", poll_s=0.2)
        return values

    def expect(self, expression, *values):
        """Waits until the expression has exactly these values, in any order."""
        self.wait_for(expression, lambda found: sorted(found) == sorted(values), values)


def count_firing(names):
    """Returns a query for the number of firing alerts among `names`, a pattern without the prefix."""
    return f'count(ALERTS{{alertstate="firing", alertname=~"Moldau({names})"}})'
