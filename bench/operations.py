"""The caller of bench/operations, with the operations and their limits.

operations.py DIRECTORY MANAGEMENT-TOKEN REGEX NAME,ADDRESS,PID...

The clusters take turns in short rounds, so that other load affects them equally.
The CPU time that a cluster uses while it is idle is subtracted.  A read repeats one
request, as a program that polls does.
"""
import base64
import http.client
import json
import os
import re
import signal
import subprocess
import sys
import time
from collections.abc import Callable
from concurrent.futures import ThreadPoolExecutor
from dataclasses import dataclass
from pathlib import Path
from typing import Any

ROUNDS = 4
IDLE_S = 5
WRITERS = 32
DIRECTORY, MANAGEMENT = Path(sys.argv[1]), sys.argv[2]


@dataclass
class Operation:
    """In a request, @ stands for a new number, and <NAME> in its path for an ID."""
    name: str
    request: str
    body: Any = None
    admin: bool = False
    count: int = 100  # in each round
    limit: float = 1.0  # times Consul's CPU
    prepare: Callable[["Cluster"], None] | None = None


class Cluster:
    def __init__(self, argument: str) -> None:
        self.name, self.address, *self.agents = argument.split(",")
        self.ids: dict[str, str] = {}
        self.serial = 0
        self.idle_us_per_s = 0.0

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
        text = op.request + " " + ("" if op.body is None else
                                   op.body if isinstance(op.body, str) else json.dumps(op.body))
        connection = http.client.HTTPConnection(self.address, 8500, timeout=120)
        result = b""
        for number in numbers:
            method, path, body = text.replace("@", str(number)).split(" ", 2)
            path = re.sub("<(.*)>", lambda match: self.ids[match[1]], path)
            connection.request(method, "/v1/" + path, body.encode() or None,
                               {"X-Consul-Token": MANAGEMENT} if op.admin else {})
            response = connection.getresponse()
            result = response.read()
            if response.status != 200 or result.strip() == b"false":
                sys.exit(f"{self.name}: {method} {path}: {response.status} {result[:300]!r}")
        connection.close()
        return result

    def numbers(self, count: int) -> range:
        self.serial += count
        return range(self.serial - count, self.serial)

    def create(self, request: str, body: Any, name: str = "") -> None:
        result = self.send(Operation("", request, body, admin=True), self.numbers(1))
        if name:
            self.ids[name] = json.loads(result)["ID"]

    def fill(self, count: int, request: str, body: Any) -> None:
        op, numbers = Operation("", request, body, admin=True), self.numbers(count)
        with ThreadPoolExecutor(WRITERS) as pool:
            list(pool.map(lambda i: self.send(op, numbers[i::WRITERS]), range(WRITERS)))


INSTANCE = {"Node": "host@", "Address": "10.1.0.1",
            "Service": {"Service": "db", "Port": 5432, "Tags": ["v1"]},
            "Check": {"Name": "ready", "Status": "passing", "ServiceID": "db"}}
LARGE = "x" * (256 << 10)
SESSION = {"Name": "job-@", "TTL": "1h"}
TOKEN = {"Policies": [{"Name": "common"}]}
RULES = 'key_prefix "app/" { policy = "read" }'


def set_up(c: Cluster) -> None:
    c.fill(100, "PUT kv/tree/@", "x" * 64)
    c.fill(100, "PUT catalog/register", INSTANCE)
    c.fill(10, "PUT agent/service/register", {"Name": "app@", "Port": 80})
    c.create("PUT kv/large", LARGE)
    c.create("PUT agent/check/register", {"Name": "beat", "TTL": "1h", "Status": "passing"})
    c.create("PUT session/create", SESSION, "SESSION")
    c.create("POST query", {"Name": "db", "Service": {"Service": "db"}})
    c.create("PUT config", {"Kind": "service-defaults", "Name": "db", "Protocol": "http"})
    c.create("POST connect/intentions",
             {"SourceName": "web", "DestinationName": "db", "Action": "allow"})
    c.create("PUT acl/policy", {"Name": "common", "Rules": RULES})
    c.create("PUT acl/auth-method", {"Name": "jwt", "Type": "jwt", "Config": {
        "JWTValidationPubKeys": [(DIRECTORY / "jwt.pem").read_text()]}})
    c.create("PUT acl/binding-rule",
             {"AuthMethod": "jwt", "BindType": "service", "BindName": "web"})


def write_next_keys(c: Cluster) -> None:
    c.fill(500, "PUT kv/old/@", "x" * 64)
    c.serial -= 500


def create_tokens(c: Cluster) -> None:
    """Gives each of the next requests its own policy, so that no cache has the result."""
    c.fill(10000, "PUT acl/token", TOKEN)
    first = c.serial
    for number in range(first, first + 120):
        c.create("PUT acl/policy", {"Name": f"rare{number}", "Rules": RULES}, f"POLICY{number}")
        c.create("PUT acl/token", {"Policies": [{"Name": f"rare{number}"}]})
    c.serial = first


LOGIN = {"AuthMethod": "jwt", "BearerToken": (DIRECTORY / "jwt").read_text().strip()}
VALUE = base64.b64encode(b"x" * 64).decode()
CALLER = "spiffe://11111111-2222-3333-4444-555555555555.consul/ns/default/dc/dc1/svc/web"
OPERATIONS = [
    # disco collects current figures from three daemons, and Consul returns its last interval.
    Operation("Read the metrics", "GET agent/metrics", limit=6),
    Operation("Read the metrics for Prometheus", "GET agent/metrics?format=prometheus", limit=1.5),
    # Three processes take part, and the cluster is too small to make up for that.
    Operation("List the members", "GET agent/members", count=400, limit=2),
    # Each daemon on the way has a copy, and returns its memory to the kernel at once.
    Operation("Read 256 kB", "GET kv/large", count=25, limit=1.5),
    Operation("Write 256 kB", "PUT kv/large", "@" + LARGE, count=25, limit=1.5),
    Operation("List the agent's services", "GET agent/services"),
    Operation("List the agent's checks", "GET agent/checks"),
    Operation("Pass a TTL check", "PUT agent/check/pass/beat"),
    Operation("Read the leader", "GET status/leader"),
    Operation("Read the Raft configuration", "GET operator/raft/configuration"),
    Operation("Read the coordinates", "GET coordinate/nodes"),
    Operation("List 100 keys", "GET kv/tree/?keys"),
    Operation("Read 100 keys", "GET kv/tree/?recurse"),
    Operation("List the services", "GET catalog/services"),
    Operation("List 100 nodes", "GET catalog/nodes"),
    Operation("Filter 100 instances", "GET catalog/service/db?filter=Node+==+host150", count=25),
    Operation("List 100 checks", "GET health/state/any"),
    Operation("Execute a prepared query", "GET query/db/execute?limit=3", count=25),
    Operation("Read a configuration entry", "GET config/service-defaults/db"),
    Operation("Read the CA roots", "GET connect/ca/roots"),
    Operation("Check an intention", "GET connect/intentions/check?source=web&destination=db"),
    Operation("Authorize a connection", "POST agent/connect/authorize",
              {"Target": "db", "ClientCertURI": CALLER}),
    Operation("Read the caller's token", "GET acl/token/self", admin=True),
    Operation("Save a snapshot", "GET snapshot", admin=True, count=10),
    Operation("Create a key with `?cas`", "PUT kv/cas/@?cas=0", "x" * 64),
    Operation("Delete a key", "DELETE kv/old/@", prepare=write_next_keys),
    Operation("Write 10 keys in a transaction", "PUT txn",
              [{"KV": {"Verb": "set", "Key": f"txn/@/{i}", "Value": VALUE}}
               for i in range(10)], count=50),
    Operation("Create a session", "PUT session/create", SESSION),
    Operation("Renew a session", "PUT session/renew/<SESSION>"),
    Operation("Acquire a lock", "PUT kv/lock/@?acquire=<SESSION>", "x"),
    Operation("Register in the catalog", "PUT catalog/register", INSTANCE),
    Operation("Write a configuration entry", "PUT config",
              {"Kind": "service-defaults", "Name": "app@", "Protocol": "http"}, count=25),
    Operation("Create a policy", "PUT acl/policy", {"Name": "p@", "Rules": RULES}, admin=True),
    Operation("Create a token", "PUT acl/token", TOKEN, admin=True),
    Operation("Log in with a JWT", "POST acl/login", LOGIN, count=50),
    Operation("Get a leaf certificate", "GET agent/connect/ca/leaf/app@", count=40),
    Operation("Fire an event", "PUT event/fire/deploy", "@", admin=True, count=25),
    # These come last, because their data would affect the others.
    Operation("Create a session beside 5,000", "PUT session/create", SESSION,
              prepare=lambda c: c.fill(5000, "PUT session/create", SESSION)),
    Operation("List one policy's tokens among 10,000", "GET acl/tokens?policy=<POLICY@>",
              admin=True, count=25, prepare=create_tokens),
    Operation("Register a service beside 1,000", "PUT agent/service/register",
              {"Name": "new@", "Port": 80}, count=25, prepare=lambda c: c.fill(
                  1000, "PUT agent/service/register", {"Name": "app@", "Port": 80})),
]


def measure_idle(clusters: list[Cluster]) -> None:
    """Takes the quietest second, so that work left from the set-up does not count."""
    rates: dict[str, list[float]] = {c.name: [] for c in clusters}
    for _ in range(IDLE_S):
        began, before = time.monotonic(), [c.cpu_us() for c in clusters]
        time.sleep(1)
        for c, cpu in zip(clusters, before):
            rates[c.name].append((c.cpu_us() - cpu) / (time.monotonic() - began))
    for c in clusters:
        c.idle_us_per_s = min(rates[c.name])


def measure(op: Operation, clusters: list[Cluster]) -> dict[str, float]:
    """Returns each cluster's microseconds of CPU for one request."""
    spent = {c.name: 0.0 for c in clusters}
    for c in clusters:
        if op.prepare is not None:
            op.prepare(c)
        c.send(op, c.numbers(3))
    for _ in range(ROUNDS):
        for c in clusters:
            began, before = time.monotonic(), c.cpu_us()
            c.send(op, c.numbers(op.count))
            spent[c.name] += c.cpu_us() - before - c.idle_us_per_s * (time.monotonic() - began)
    return {name: us / ROUNDS / op.count for name, us in spent.items()}


def profile(op: Operation, c: Cluster, directory: str) -> None:
    path = Path(directory, re.sub("[^A-Za-z0-9]+", "-", op.name))
    with subprocess.Popen(["perf", "record", "-q", "-g", "-o", path,
                           "-p", ",".join(c.pids())]) as perf:
        time.sleep(1)
        c.send(op, c.numbers(op.count * ROUNDS))
        perf.send_signal(signal.SIGINT)


def main() -> None:
    clusters = [Cluster(argument) for argument in sys.argv[4:]]
    compared = [c.name for c in clusters if c.name != "Consul"]
    ratios, exceeded = [], []
    for c in clusters:
        set_up(c)
    measure_idle(clusters)
    print("\n| CPU time per request |", *(f"{c.name} |" for c in clusters),
          *(f"{name} / Consul |" for name in compared))
    print("| --- |" + " ---: |" * (len(clusters) + len(compared)))
    for op in OPERATIONS:
        if not re.search(sys.argv[3], op.name):
            continue
        us = measure(op, clusters)
        print(f"| {op.name} |", *(f"{value:,.0f} µs |" for value in us.values()),
              *(f"{us[name] / us['Consul']:.2f} |" for name in compared), flush=True)
        ratios.append(us["disco"] / us["Consul"])
        if ratios[-1] > op.limit:
            exceeded.append(f"{op.name}: more than {op.limit} times Consul's CPU")
        if "PROFILE" in os.environ:
            profile(op, clusters[-2], os.environ["PROFILE"])
    if not ratios:
        sys.exit("no operation has such a name")
    ratios.sort()
    print(f"\n{len(ratios)} operations cost from {ratios[0]:.2f} to {ratios[-1]:.2f} of Consul's "
          f"CPU, and the median is {ratios[len(ratios) // 2]:.2f}.\n")
    sys.exit("\n".join(exceeded) or None)


main()
