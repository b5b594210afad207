"""
mirrors.py SERVER TOKEN STEP...: runs steps on the host of a client.  They change
the catalog through the HTTP API at SERVER, and compare what the client returns.
"""
import concurrent.futures
import contextlib
import json
import os
import re
import socket
import statistics
import subprocess
import sys
import time
import urllib.error
import urllib.request

sys.path.insert(0, os.path.join(os.path.dirname(__file__), "../.."))
from told import DEADLINE_S, told, within  # noqa: E402

SERVER, TOKEN = sys.argv[1:3]
CLIENT = "127.0.0.1"
ETH_P_IP = 0x0800
SIZES = {"small": 200, "large": 2000}
PATHS = ["health/service/small?" + options for options in (
    "", "stale", "passing", "tag=canary", "node-meta=zone:a", "filter=Service.Port!=3")]
HEADERS = ("X-Consul-Index", "X-Consul-Knownleader", "X-Consul-Lastcontact")
OPENER = urllib.request.build_opener(urllib.request.ProxyHandler({}))
POOL = concurrent.futures.ThreadPoolExecutor(16)


def http(host, path, body=None, method=None, token=TOKEN):
    """Returns the status, the headers and the body."""
    data = body if body is None or isinstance(body, bytes) else json.dumps(body).encode()
    request = urllib.request.Request("http://%s:8500/v1/%s" % (host, path), data,
                                     {"X-Consul-Token": token},
                                     method=method or ("GET" if data is None else "PUT"))
    try:
        response = OPENER.open(request, timeout=DEADLINE_S)
    except urllib.error.HTTPError as error:
        response = error
    with response:
        return response.status, response.headers, response.read()


def write(path, body=None, method=None):
    """Retries requests for the catalog, which are idempotent, during an election."""
    end = time.monotonic() + DEADLINE_S
    status, _, text = http(SERVER, path, body, method)
    while status == 500 and path.startswith(("catalog/", "txn")) and time.monotonic() < end:
        time.sleep(0.1)
        status, _, text = http(SERVER, path, body, method)
    assert status == 200, (path, status, text)
    return text


def result(response):
    status, headers, body = response
    return status, [headers[name] for name in HEADERS], body


def metric(name):
    report = json.loads(http(CLIENT, "agent/metrics")[2])
    return next(m.get("Value", m.get("Count")) for m in report["Gauges"] + report["Counters"]
                if m["Name"].endswith("stream." + name))


def received():
    """Returns the bytes that this host has received on its connections to servers."""
    text = subprocess.check_output(["ss", "-Htin", "dport", "=", ":8300"], text=True)
    return sum(map(int, re.findall(r"bytes_received:(\d+)", text)))


def change(service):
    """Gives the one instance with the tag "canary" another port, and returns it."""
    old = json.loads(write("catalog/node/canary")) or {"Services": {}}
    port = old["Services"].get(service, {"Port": 1000})["Port"] + 1
    write("catalog/register", {
        "Node": "canary", "Address": "10.1.0.1", "NodeMeta": {"zone": "a"},
        "Service": {"Service": service, "Port": port, "Tags": ["canary"]},
        "Check": {"CheckID": service, "Name": "c", "ServiceID": service, "Status": "passing"}})
    return port


def change_seen_by_dns(service):
    want = " %d " % change(service)
    end = time.monotonic() + DEADLINE_S
    while want not in subprocess.run(
            ["dig", "@" + CLIENT, "-p", "8600", "+short", "SRV",
             "canary.%s.service.consul" % service], capture_output=True, text=True).stdout:
        assert time.monotonic() < end, "DNS does not show the change"
        time.sleep(0.05)


def bytes_of_changes(service):
    """Returns the costs of several changes, because other calls add to some of them."""
    costs = []
    for _ in range(9):
        before = received()
        change_seen_by_dns(service)
        costs.append(received() - before)
    return [cost for cost in costs if cost > 0]


def await_mirror(service):
    """Changes the service until a mirror has served its view."""
    def served():
        before = metric("mirror_responses")
        change_seen_by_dns(service)
        return metric("mirror_responses") > before
    within("the DNS view of %s comes from a mirror" % service, served)


def fill(service):
    for first in range(0, SIZES[service], 50):
        node = "%s%d" % (service, first)
        write("txn", [{"Node": {"Verb": "set", "Node": {"Node": node, "Address": "10.1.0.2"}}}] + [
            {"Service": {"Verb": "set", "Node": node, "Service": {
                "ID": "%s%d" % (service, i), "Service": service, "Port": i + 1,
                "Tags": ["v%d" % (i % 2)], "Meta": {} if i % 3 else None}}}
            for i in range(first, first + 50)])
    change(service)


def step_fill():
    fill("small")


def step_dns():
    await_mirror("small")


def step_bytes():
    fill("large")
    cost = {}
    for service in SIZES:
        await_mirror(service)
        cost[service] = bytes_of_changes(service)
    told(min(cost["large"]) <= 2 * min(cost["small"]),
         "a change among 2,000 instances costs at most twice as much as among 200", cost)
    told(statistics.median(cost["large"]) < 10000, "most changes cost less than 10 kB", cost)
    print("bytes of a change:", {service: min(costs) for service, costs in cost.items()})


def step_blocking():
    """Without streams, the client stays current, and receives every instance."""
    change_seen_by_dns("small")
    cost = statistics.median(bytes_of_changes("small"))
    told(cost > 50000, "each change sends all instances", cost)
    told(metric("mirrors") == 0, "the client has no mirror")


def sees_a_change_in_clear():
    """Watches the packets from the RPC port while a mirror receives a change."""
    with socket.socket(socket.AF_PACKET, socket.SOCK_DGRAM, socket.htons(ETH_P_IP)) as tap:
        tap.bind(("eth0", ETH_P_IP))
        await_mirror("small")
        tap.setblocking(False)
        with contextlib.suppress(BlockingIOError):
            while True:
                packet = tap.recv(65536)
                source_port = packet[(packet[0] & 15) * 4:][:2]
                if int.from_bytes(source_port, "big") == 8300 and b"canary" in packet:
                    return True
    return False


def step_clear():
    within("changes arrive in clear text", sees_a_change_in_clear)


def step_encrypted():
    within("changes are encrypted", lambda: not sees_a_change_in_clear())


def step_never():
    told(metric("mirror_failures") == 0, "the client has not tried to subscribe")


def step_paths():
    for path in PATHS:
        follow(path, TOKEN)


def step_http():
    index = current_index()
    waiting = [POOL.submit(http, CLIENT, "%s&index=%s" % (path, index)) for path in PATHS]
    change("small")
    for path, response in zip(PATHS, waiting):
        told(result(response.result()) == result(http(SERVER, path)),
             "%s wakes with the server's response" % path)
    index = current_index()
    told(result(http(CLIENT, "%s&index=%s&wait=10ms" % (PATHS[0], index))) ==
         result(http(SERVER, PATHS[0])), "so does a query whose wait ends")
    http(CLIENT, PATHS[0] + "cached")
    change("small")
    within("a cached query follows the change",
           lambda: http(CLIENT, PATHS[0] + "cached")[2] == write(PATHS[0]))
    for options in ("", "consistent", "index=" + index):
        change("small")
        told(http(CLIENT, PATHS[0] + options)[2] == write(PATHS[0]),
             "a read with '%s' has the write before it" % options.split("=")[0])


def step_lists():
    """The other kinds of lists, each with a change that concerns it."""
    def put_key():
        write("kv/conf/1", b"%d" % time.monotonic_ns())

    def put_node():
        write("catalog/register", {
            "Node": "mesh", "Address": "10.1.0.3", "NodeMeta": {"n": str(time.monotonic_ns())},
            "Service": {"Service": "db", "Connect": {"Native": True}, "Meta": padding},
            "Check": {"CheckID": "c", "Name": "c", "Output": str(time.monotonic_ns()),
                      "Notes": "x" * 9000}})

    padding = {"k%d" % i: "x" * 500 for i in range(20)}
    write("catalog/register", {"Node": "wide", "Address": "10.1.0.4", "NodeMeta": padding})
    for key, value in (("empty", b""), ("Large?flags=7", bytes(range(256)) * 40)):
        write("kv/conf/" + key, value)
    for path, touch in (("kv/conf/?recurse", put_key), ("catalog/nodes?", put_node),
                        ("health/state/any?", put_node), ("health/connect/db?", put_node)):
        for mode in (path, path + "&stale"):
            touch()
            follow(mode, TOKEN)
            index = http(SERVER, mode)[1]["X-Consul-Index"]
            waiting = POOL.submit(http, CLIENT, "%s&index=%s" % (mode, index))
            touch()
            told(result(waiting.result()) == result(http(SERVER, mode)),
                 "%s wakes with the server's response" % mode)
    waiting = POOL.submit(http, CLIENT, "kv/conf/?recurse&index=" +
                          http(SERVER, "kv/conf/?recurse")[1]["X-Consul-Index"])
    write("kv/conf/?recurse", method="DELETE")
    told(result(waiting.result()) == result(http(SERVER, "kv/conf/?recurse")),
         "so does the removal of a whole prefix")


def current_index():
    return http(SERVER, PATHS[0])[1]["X-Consul-Index"]


def follow(path, token):
    """Reads until a mirror has responded."""
    def served():
        before = metric("mirror_responses")
        status = http(CLIENT, path + "&index=1", token=token)[0]
        return status == 200 and metric("mirror_responses") > before
    within("a mirror serves " + path, served)


def step_token():
    def rules(prefix):
        return {"Name": "p", "Rules": 'node_prefix "%s" { policy = "read" } '
                'service "small" { policy = "read" }' % prefix}

    policy = json.loads(write("acl/policy", rules("")))["ID"]
    token = json.loads(write("acl/token", {"Policies": [{"ID": policy}]}))
    path, secret = PATHS[0], token["SecretID"]
    follow(path, secret)
    write("acl/policy/" + policy, rules("small0"))
    rows = json.loads(http(CLIENT, path + "&index=1", token=secret)[2])
    told(len(rows) == 50, "a narrower policy applies to the next query", len(rows))
    follow(path, secret)
    waiting = POOL.submit(http, CLIENT, "%s&index=%s" % (path, current_index()), token=secret)
    write("acl/token/" + token["AccessorID"], method="DELETE")
    status, _, body = waiting.result()
    told(status == 403 and b"ACL not found" in body, "a deleted token ends its query", body)


def step_restore():
    path = PATHS[0]
    backup, before = write("snapshot"), write(path)
    change_seen_by_dns("small")
    follow(path, TOKEN)
    write("snapshot", backup)
    told(http(CLIENT, path + "&index=1")[2] == before, "a query returns the restored instances")
    change("small")
    await_mirror("small")


for step in sys.argv[3:]:
    globals()["step_" + step]()
