"""A cluster of bench/operations: its CPU time, and the requests that it receives."""
import http.client
import json
import os
import re
import select
import socket
import struct
import sys
import time
from collections.abc import Callable
from concurrent.futures import ThreadPoolExecutor
from dataclasses import dataclass
from pathlib import Path
from typing import Any

WRITERS = 32
PATIENCE_S = 120
RECURSOR_PORT = 5353
DNS_HEADER = 12


class RequestError(Exception):
    pass


@dataclass
class Operation:
    """In a request, @ stands for a new number, and <NAME> in its path for an ID.

    The request "DNS N" is a query for a new outside name, with N queries in flight.
    """
    name: str
    request: str
    body: Any = None
    admin: bool = False
    to_server: bool = False
    count: int = 50  # in each round
    limit: float = 1.0  # times Consul's CPU
    prepare: Callable[["Cluster"], None] | None = None
    after: Callable[["Cluster"], None] | None = None


def question_of(packet: bytes) -> bytes:
    return packet[DNS_HEADER:packet.index(b"\0", DNS_HEADER) + 5]


def answer_as_recursor(recursor: socket.socket) -> None:
    query, peer = recursor.recvfrom(4096)
    record = struct.pack(">3HIH4B", 0xc000 + DNS_HEADER, 1, 1, 60, 4, 10, 9, 0, 1)
    recursor.sendto(query[:2] + struct.pack(">5H", 0x8180, 1, 1, 0, 0) + question_of(query) +
                    record, peer)


class Cluster:
    def __init__(self, argument: str, management: str) -> None:
        self.name, self.server, self.client, *self.agents = argument.split(",")
        self.management = management
        self.ids: dict[str, str] = {}
        self.serial = 0
        self.idle_us_per_s = 0.0
        self.keys = 0  # these two count what prepare functions have added
        self.services = 0
        self.watchers: list[socket.socket] = []
        self.dns_waits_us: list[float] = []

    def pids(self) -> list[str]:
        return self.agents + [pid for agent in self.agents
                              for children in Path("/proc", agent).glob("task/*/children")
                              for pid in children.read_text().split()]

    def cpu_us(self) -> float:
        """Includes the children that have ended, such as the writer of a snapshot."""
        total = 0.0
        for pid in self.pids():
            stat = Path("/proc", pid, "stat").read_text().rpartition(") ")[2].split()
            total += (int(stat[13]) + int(stat[14])) * 1e6 / os.sysconf("SC_CLK_TCK")
            for thread in Path("/proc", pid).glob("task/*/schedstat"):
                total += int(thread.read_text().split()[0]) / 1000
        return total

    def send(self, op: Operation, numbers: range) -> bytes:
        """Sends a request for each number, and returns the last response."""
        if op.request.startswith("DNS "):
            return self.resolve(int(op.request.split()[1]), numbers)
        text = op.request + " " + ("" if op.body is None else
                                   op.body if isinstance(op.body, str) else json.dumps(op.body))
        connection = http.client.HTTPConnection(self.server if op.to_server else self.client,
                                                8500, timeout=PATIENCE_S)
        result = b""
        for number in numbers:
            method, path, body = text.replace("@", str(number)).split(" ", 2)
            path = re.sub("<(.*)>", lambda match: self.ids[match[1]], path)
            connection.request(method, "/v1/" + path, body.encode() or None,
                               {"X-Consul-Token": self.management} if op.admin else {})
            response = connection.getresponse()
            result = response.read()
            if response.status != 200 or result.strip() == b"false":
                raise RequestError(
                    f"{self.name}: {method} {path}: {response.status} {result[:300]!r}")
        connection.close()
        return result

    def resolve(self, callers: int, numbers: range) -> bytes:
        """Plays both the callers and the client's recursor, and records each latency."""
        unsent, result = list(numbers), b""
        sent_at: dict[bytes, float] = {}
        with (socket.socket(type=socket.SOCK_DGRAM) as caller,
              socket.socket(type=socket.SOCK_DGRAM) as recursor):
            recursor.bind(("", RECURSOR_PORT))
            caller.connect((self.client, 8600))
            while unsent or sent_at:
                while unsent and len(sent_at) < callers:
                    number = unsent.pop()
                    question = b"\x09n%08d\7example\4test\0\0\1\0\1" % number
                    sent_at[question] = time.monotonic()
                    caller.send(struct.pack(">6H", number & 0xffff, 0x100, 1, 0, 0, 0) + question)
                ready = select.select([caller, recursor], [], [], PATIENCE_S)[0]
                if not ready:
                    sys.exit(f"{self.name}: a DNS query has no answer")
                if recursor in ready:
                    answer_as_recursor(recursor)
                if caller in ready:
                    result = caller.recv(4096)
                    if result[3] & 15 != 0 or result[7] != 1:
                        sys.exit(f"{self.name}: a DNS answer has no address: {result!r}")
                    began = sent_at.pop(question_of(result))
                    self.dns_waits_us.append((time.monotonic() - began) * 1e6)
        return result

    def numbers(self, count: int) -> range:
        self.serial += count
        return range(self.serial - count, self.serial)

    def create(self, request: str, body: Any, name: str = "") -> None:
        result = self.send(Operation("", request, body, admin=True), self.numbers(1))
        if name:
            self.ids[name] = json.loads(result)["ID"]

    def fill(self, count: int | range, request: str, body: Any) -> None:
        op = Operation("", request, body, admin=True)
        numbers = self.numbers(count) if isinstance(count, int) else count
        with ThreadPoolExecutor(WRITERS) as pool:
            list(pool.map(lambda i: self.send(op, numbers[i::WRITERS]), range(WRITERS)))

    def watch(self, service: str) -> None:
        """Leaves a blocking query for one of the client's services, as its proxy would."""
        connection = http.client.HTTPConnection(self.client, 8500, timeout=PATIENCE_S)
        connection.request("GET", f"/v1/agent/service/{service}")
        response = connection.getresponse()
        response.read()
        seen = response.getheader("X-Consul-ContentHash")
        connection.request("GET", f"/v1/agent/service/{service}?hash={seen}&wait=9m")
        self.watchers.append(connection.sock)

    def check_watches(self) -> None:
        """Fails if a watcher has not waited all the time."""
        poll = select.poll()
        for watcher in self.watchers:
            poll.register(watcher, select.POLLIN)
        if poll.poll(0):
            sys.exit(f"{self.name}: a watcher has received a response")

    def end_watches(self) -> None:
        while self.watchers:
            self.watchers.pop().close()
