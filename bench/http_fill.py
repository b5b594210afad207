"""http_fill.py COUNT: what bench/http reads, written to the agent on this host.

COUNT keys, and COUNT services of three instances with all that agents register:
the health of one is 5.6 kB.  And `big`, of a thousand bare instances."""
import http.client
import json
import sys
from concurrent.futures import ThreadPoolExecutor

WRITERS = 32
writes = []


def put(path, body):
    writes.append((path, body))


def send(share):
    agent = http.client.HTTPConnection("127.0.0.1", 8500, timeout=60)
    for path, body in writes[share::WRITERS]:
        agent.request("PUT", path, body.encode())
        answer = agent.getresponse()
        text = answer.read()
        if answer.status != 200:
            raise SystemExit(f"{path}: {answer.status} {text}")


def as_agents_do(name, host):
    address = f"10.2.0.{host + 1}"
    at = {"Address": address, "Port": 8080}
    checks = [{"CheckID": f"service:{name}:{path}", "Name": f"Service '{name}' check",
               "ServiceID": name, "Type": "http", "Status": "passing",
               "Notes": "Asks the application itself, which asks its database",
               "Output": f"HTTP GET http://{address}:8080/{path}: 200 OK Output: " + json.dumps(
                   {"status": "up", "version": "2.1.3", "database": "connected", "cache": "warm",
                    "queue": "empty"})}
              for path in ("health", "ready")]
    return {"ID": f"00000000-0000-4000-8000-{host:012}", "Node": f"host{host}", "Address": address,
            "TaggedAddresses": dict.fromkeys(("lan", "lan_ipv4", "wan", "wan_ipv4"), address),
            "NodeMeta": {"consul-network-segment": ""},
            "Service": {"Service": name, "Tags": ["v1", "primary"], "Meta": {"version": "2.1.3"},
                        "TaggedAddresses": {"lan_ipv4": at, "wan_ipv4": at}, **at},
            # The leader would remove a node that has serfHealth and is no member.
            "Checks": checks + [{"CheckID": "hostHealth", "Name": "Host Health Status",
                                 "Status": "passing", "Output": "Agent alive and reachable"}]}


for i in range(int(sys.argv[1])):
    put(f"/v1/kv/key{i}", "x" * 64)
    for k in range(3):
        put("/v1/catalog/register", json.dumps(as_agents_do(f"web{i}", (3 * i + k) % 240)))
for i in range(1000):
    put("/v1/catalog/register", json.dumps({
        "Node": f"big{i}", "Address": f"10.1.{i // 250}.{i % 250 + 1}",
        "Service": {"Service": "big", "Port": 80, "Tags": ["v1", "primary"]},
        "Check": {"Name": "c", "Status": "passing", "ServiceID": "big"}}))
with ThreadPoolExecutor(WRITERS) as pool:
    list(pool.map(send, range(WRITERS)))
