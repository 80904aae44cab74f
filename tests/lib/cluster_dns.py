"""The name server of a Kubernetes cluster for tests. Like CoreDNS, it caches addresses and also their absence."""

import socket
import socketserver
import struct
import threading
import time

DOMAIN = ".svc.cluster.local"
HEADER_BYTES = 12
TYPE_A, CLASS_IN = 1, 1
RESPONSE, NO_SUCH_NAME = 0x8580, 3
NAME_OF_QUESTION = 0xC000 + HEADER_BYTES


class ClusterDns(socketserver.ThreadingUDPServer):
    daemon_threads = True

    def __init__(self, api, address):
        super().__init__((address, 53), None)
        self.cache_s = 1
        self._api, self._cache = api, {}
        threading.Thread(target=self.serve_forever, daemon=True).start()

    def _look_up(self, name):
        labels = name.removesuffix(DOMAIN).split(".")
        if not name.endswith(DOMAIN) or len(labels) not in (2, 3):
            return []
        *pod, service, namespace = labels
        stored = self._api.call("GET", f"/api/v1/namespaces/{namespace}/services/{service}")
        if stored and not pod and stored["spec"]["clusterIP"] != "None":
            return [stored["spec"]["clusterIP"]]
        path = f"/apis/discovery.k8s.io/v1/namespaces/{namespace}/endpointslices"
        return [
            endpoint["addresses"][0]
            for each in self._api.call("GET", f"{path}?labelSelector=kubernetes.io/service-name={service}")["items"]
            for endpoint in each["endpoints"] or []
            if endpoint["conditions"]["ready"] and pod in ([], [endpoint.get("hostname")])
        ]

    def _addresses_of(self, name):
        if name not in self._cache or time.monotonic() - self._cache[name][0] >= self.cache_s:
            self._cache[name] = (time.monotonic(), self._look_up(name))
        return self._cache[name][1]

    def finish_request(self, request, client):
        query, labels, end = request[0], [], HEADER_BYTES
        while size := query[end]:
            labels.append(query[end + 1 : end + 1 + size].decode().lower())
            end += 1 + size
        (kind,) = struct.unpack_from(">H", query, end + 1)
        addresses = self._addresses_of(".".join(labels))
        prefix = struct.pack(">HHHIH", NAME_OF_QUESTION, TYPE_A, CLASS_IN, self.cache_s, 4)
        records = [prefix + socket.inet_aton(address) for address in addresses if kind == TYPE_A]
        header = struct.pack(">5H", RESPONSE if addresses else RESPONSE | NO_SUCH_NAME, 1, len(records), 0, 0)
        self.socket.sendto(query[:2] + header + query[HEADER_BYTES : end + 5] + b"".join(records), client)
