"""
scale_change.py READER ROWS SIDECARS SERVER: measures what one change of a list costs.

bench/scale runs it on the host of a client.  It fills the list through the HTTP API at SERVER,
starts the reader, and prints the bytes from the server and the microseconds of CPU in the server
and in each of CLIENT_DAEMONS.  SERVER_PIDS and CLIENT_PIDS name the agents' processes.
"""
from __future__ import annotations

import base64
import http.client
import json
import os
import re
import socket
import statistics
import subprocess
import sys
import threading
import time
from pathlib import Path
from typing import Any, Callable

Operation = dict[str, Any]

CLIENT_DAEMONS = ["catalogd", "dnsd", "proxyd", "apid"]
PATHS = {"service": "health/service/web?stale", "keys": "kv/data/?recurse&stale",
         "checks": "health/state/any?stale", "nodes": "catalog/nodes?stale"}
ROUNDS, CHANGES = 5, 4
DEADLINE_S = 180


class Agent:
    def __init__(self, address: str, pids: str) -> None:
        self.api = http.client.HTTPConnection(address, 8500, DEADLINE_S)
        self.processes = {Path("/proc", pid, "comm").read_text().strip(): Path("/proc", pid)
                          for pid in pids.split()}

    def put(self, path: str, body: object) -> None:
        self.api.request("PUT", "/v1/" + path, json.dumps(body))
        response = self.api.getresponse()
        text = response.read()
        if response.status != 200:
            sys.exit("%s: status %d: %r" % (path, response.status, text[:200]))

    def cpu_us(self, name: str) -> float:
        return sum(int(path.read_text().split()[0])
                   for path in self.processes[name].glob("task/*/schedstat")) / 1000

    def is_busy(self) -> bool:
        return any(re.search(r"\) [RD] ", path.read_text()) for process in self.processes.values()
                   for path in process.glob("task/*/stat"))


class Watcher(threading.Thread):
    """Repeats a blocking query on the client."""

    def __init__(self, path: str) -> None:
        super().__init__(daemon=True)
        self.path = path
        self.responses = threading.Semaphore(0)
        self.start()

    def run(self) -> None:
        api, index = http.client.HTTPConnection("127.0.0.1", 8500), "0"
        while True:
            api.request("GET", "/v1/%s&index=%s" % (self.path, index))
            response = api.getresponse()
            response.read()
            index = response.headers["X-Consul-Index"]
            self.responses.release()

    def wait(self) -> None:
        if not self.responses.acquire(timeout=DEADLINE_S):
            sys.exit("the watcher gets no response")


def row(reader: str, number: int, version: int) -> list[Operation]:
    """Returns the operations that write a row.  The last one makes it another version."""
    name = "host-%06d" % number
    if reader == "keys":
        value = base64.b64encode(b"%100d" % version).decode()
        return [{"KV": {"Verb": "set", "Key": "data/" + name, "Value": value}}]
    node: Operation = {"Node": name, "Meta": {"version": str(version)},
                       "Address": socket.inet_ntoa((0x0a400001 + number).to_bytes(4, "big"))}
    if reader == "nodes":
        return [{"Node": {"Verb": "set", "Node": node}}]
    service: Operation = {"ID": "web", "Service": "web", "Port": 8080, "Tags": ["http", "v1"]}
    if reader == "sidecars":
        service.update(Service="web-proxy", Kind="connect-proxy",
                       Proxy={"DestinationServiceName": "web"})
    return [{"Node": {"Verb": "set", "Node": node}},
            {"Service": {"Verb": "set", "Node": name, "Service": service}},
            {"Check": {"Verb": "set", "Check": {
                "Node": name, "CheckID": "alive", "Name": "alive", "ServiceID": "web",
                "Status": "critical" if version % 2 else "passing"}}}]


def wait_for(condition: Callable[[], bool], what: str) -> None:
    end = time.monotonic() + DEADLINE_S
    while not condition():
        if time.monotonic() > end:
            sys.exit("timed out while waiting until " + what)
        time.sleep(0.1)


def sockets(*options: str) -> str:
    return subprocess.check_output(["ss", "-Htn", *options], text=True)


def received_bytes() -> int:
    return sum(map(int, re.findall(r"bytes_received:(\d+)", sockets("-i", "dport", "=", ":8300"))))


def start_sidecars(client: Agent, count: int) -> None:
    for i in range(count):
        client.put("agent/service/register", {
            "Name": "app%d-proxy" % i, "Kind": "connect-proxy", "Port": 22000 + i,
            "Proxy": {"DestinationServiceName": "app%d" % i, "LocalServicePort": 8080,
                      "Upstreams": [{"DestinationName": "web", "LocalBindPort": 30000 + i}]}})
    wait_for(lambda: sockets("-l", "sport", ">=", ":22000").count("\n") >= 2 * count,
             "the sidecars listen")


def resolves() -> bool:
    return bool(subprocess.run(["dig", "+short", "@127.0.0.1", "-p8600", "web.service.consul"],
                               capture_output=True).stdout.startswith(b"10."))


def main(reader: str, rows: int, sidecars: int, address: str) -> None:
    server = Agent(address, os.environ["SERVER_PIDS"])
    client = Agent("127.0.0.1", os.environ["CLIENT_PIDS"])

    def totals() -> list[float]:
        return [received_bytes(), sum(map(server.cpu_us, server.processes)),
                *map(client.cpu_us, CLIENT_DAEMONS)]

    def change(version: int) -> None:
        """Waits until the agents are idle again, so that they cannot combine two changes."""
        server.put("txn", row(reader, rows // 2, version)[-1:])
        if watcher:
            watcher.wait()
        time.sleep(0.25)
        wait_for(lambda: not server.is_busy() and not client.is_busy(), "the agents are idle")

    operations = [operation for number in range(rows) for operation in row(reader, number, 0)]
    for at in range(0, len(operations), 63):
        server.put("txn", operations[at:at + 63])
    watcher = Watcher(PATHS[reader]) if reader in PATHS else None
    if watcher:
        watcher.wait()
    elif reader == "sidecars":
        start_sidecars(client, sidecars)
    elif reader == "dns":
        wait_for(resolves, "DNS has the service")
    # The first round lets the client start its streams.  The median leaves out periodic work.
    costs = []
    for first in range(1, (ROUNDS + 1) * CHANGES, CHANGES):
        before = totals()
        for version in range(first, first + CHANGES):
            change(version)
        costs.append([(b - a) / CHANGES for a, b in zip(before, totals())])
    print(*(round(statistics.median(column)) for column in zip(*costs[1:])))


if __name__ == "__main__":
    main(sys.argv[1], int(sys.argv[2]), int(sys.argv[3]), sys.argv[4])
