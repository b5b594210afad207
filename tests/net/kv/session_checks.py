"""Random operations for tests/net/kv/session-checks.

usage: session_checks.py ADDRESS-OF-THE-OTHER-SERVER SEED
"""
import http.client
import json
import random
import sys
import time

from told import DEADLINE_S, told

ROUNDS = 40
NODES, NAMES, CHECKS = ("a", "b"), ("x", "X", "y", ""), [f"c{i}" for i in range(6)]
READS = ("health/node/a", "health/node/b", "session/list", "catalog/node/a", "catalog/node/b",
         "health/service/web")
servers = [http.client.HTTPConnection(a, 8500, timeout=DEADLINE_S)
           for a in ("127.0.0.1", sys.argv[1])]
rng = random.Random(int(sys.argv[2]))


def send(method, path, body=None, server=servers[0]):
    server.request(method, "/v1/" + path, None if body is None else json.dumps(body))
    response = server.getresponse()
    return response.status, response.getheader("X-Consul-Index"), response.read()


def check(node, name, status):
    row = {"Node": node, "CheckID": name, "Name": name, "Status": status}
    if followed := rng.choice(NAMES):
        row.update(Type="session", Definition={"SessionName": followed})
    return row


def fill(node):
    """Sessions can depend on checks that follow other sessions, and so end in a chain."""
    send("PUT", "catalog/register", {
        "Node": node, "Address": "192.0.2.1", "Service": {"Service": "web"},
        "Checks": [check(node, name, "passing") for name in CHECKS]})
    for _ in range(12):
        send("PUT", "session/create", {"Node": node, "Name": rng.choice(NAMES), "Checks": [],
                                       "NodeChecks": rng.sample(CHECKS, rng.randrange(3))})


def operation():
    node, name = rng.choice(NODES), rng.choice(CHECKS)
    return rng.choice([
        {"Check": {"Verb": "set", "Check": check(node, name, "critical")}},
        {"Check": {"Verb": "delete", "Check": {"Node": node, "CheckID": name}}},
        {"Node": {"Verb": "set", "Node": {"Node": node,
                                          "Address": f"192.0.2.{rng.randrange(1, 4)}"}}}])


def rows(server):
    return [send("GET", path + "?stale", server=server) for path in READS]


def agree():
    deadline = time.monotonic() + DEADLINE_S
    while rows(servers[0]) != rows(servers[1]):
        if time.monotonic() > deadline:
            return False
        time.sleep(0.02)
    return True


def main():
    ended = 0
    for number in range(ROUNDS):
        for node in NODES:
            fill(node)
        status, _, body = send("PUT", "txn", [operation() for _ in range(rng.randrange(1, 8))])
        if status != 200 or not agree():
            told(False, f"round {number} has the same rows on both servers",
                 (status, body, rows(servers[0]), rows(servers[1])))
            return
        ended += send("GET", "health/state/critical")[2].count(b"has ended")
        if rng.randrange(4) == 0:
            send("PUT", "catalog/deregister", {"Node": rng.choice(NODES)})
    told(True, "each round has the same rows on both servers")
    told(ended > ROUNDS, "the end of sessions has made many checks critical", ended)


main()
