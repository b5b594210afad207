"""The caller of bench/entries, with its scenarios.

entries.py MANAGEMENT-TOKEN REGEX ADDRESS,PID...

The first server is the leader, and each PID is that of a catalogd.  A scenario
gets its rows by restoring a backup, which is much faster than writing them.
"""
import hashlib
import http.client
import io
import json
import re
import struct
import sys
import tarfile
import threading
import time
from collections.abc import Callable, Iterator
from dataclasses import dataclass
from pathlib import Path
from typing import Any

MANAGEMENT = sys.argv[1]
SERVERS = [argument.split(",") for argument in sys.argv[3:]]
LEADER, FOLLOWER = SERVERS[0][0], SERVERS[1][0]
# The types of a backup's records.
CATALOG, KEY, SESSION, TOMBSTONE, CONFIG = 0, 2, 3, 5, 22
ACL_TOKEN, ACL_POLICY, ACL_ROLE, ACL_METHOD = 17, 19, 23, 27
BIG = {"Node": "big", "Address": "192.0.2.1"}
POLICY, ROLE = "00000000-0000-0000-0001-000000000001", "00000000-0000-0000-0001-000000000002"
# These kinds write one row, or at most the 128 of a batch.  A note can also do
# the work of VIRTUAL in reverse.
SMALL = {"COORDINATES", "QUERY", "AUTOPILOT", "CA", "SECURITY", "NOTE", "ACL_OLD",
         "ACL_BOOTSTRAP", "ACL_TOKENS", "ACL_TOKENS_DELETE", "ACL_BINDING_RULES",
         "ACL_BINDING_RULES_DELETE", "ACL_AUTH_METHODS"}


def request(line: str, body: Any = None, address: str = LEADER) -> tuple[bytes, str]:
    """Returns the body and the index of a response with the status 200."""
    method, path = line.split()
    connection = http.client.HTTPConnection(address, 8500, timeout=600)
    if body is not None and not isinstance(body, bytes):
        body = json.dumps(body)
    connection.request(method, "/v1/" + path, body, {"X-Consul-Token": MANAGEMENT})
    response = connection.getresponse()
    result = response.read()
    connection.close()
    if response.status != 200:
        raise OSError(f"{line}: {response.status} {result[:300]!r}")
    return result, response.getheader("X-Consul-Index", "")


def get(path: str, address: str = LEADER) -> Any:
    return json.loads(request("GET " + path, address=address)[0])


# ---- backups ----

def pack(value: Any) -> bytes:
    """Returns the value as msgpack."""
    if isinstance(value, bool):
        return b"\xc3" if value else b"\xc2"
    if isinstance(value, int):
        return b"\xcf" + value.to_bytes(8, "big")
    if isinstance(value, (str, bytes)):
        text = value.encode() if isinstance(value, str) else value
        return struct.pack(">BH", 0xda, len(text)) + text
    items = value if isinstance(value, list) else [x for pair in value.items() for x in pair]
    return (struct.pack(">BH", 0xdc if isinstance(value, list) else 0xde, len(value))
            + b"".join(map(pack, items)))


def records(kind: int, count: int, row: Any) -> bytes:
    """In the row, twelve at signs stand for the number of each record."""
    if isinstance(row, dict):
        row = {"CreateIndex": 1, "ModifyIndex": 1, **row}
    record = bytes([kind]) + pack(row)
    return b"".join(record.replace(b"@" * 12, b"%012d" % i) for i in range(count))


def with_records(backup: bytes, more: bytes) -> bytes:
    with tarfile.open(fileobj=io.BytesIO(backup)) as old:
        files = {member.name: file.read() for member in old
                 if (file := old.extractfile(member)) is not None}
    files["state.bin"] += more
    meta = {**json.loads(files["meta.json"]), "Size": len(files["state.bin"])}
    files["meta.json"] = json.dumps(meta).encode()
    files["SHA256SUMS"] = "".join(f"{hashlib.sha256(files[name]).hexdigest()}  {name}\n"
                                  for name in ("meta.json", "state.bin")).encode()
    result = io.BytesIO()
    with tarfile.open(fileobj=result, mode="w:gz", compresslevel=1) as new:
        for name, content in files.items():
            info = tarfile.TarInfo(name)
            info.size = len(content)
            new.addfile(info, io.BytesIO(content))
    return result.getvalue()


# ---- scenarios ----

N = "@" * 12
ID = "00000000-0000-0000-0002-" + N
FIRST_ID = ID.replace("@", "0")


@dataclass
class Step:
    """One entry.  done waits for an entry that the request does not wait for."""
    kind: str
    what: str
    line: str
    body: Any = None
    done: Callable[[], bool] = lambda: True


# A scenario gets the divisor of its size, and yields its records and then its steps.
Scenario = Iterator[bytes | Step]


def check(name: str, **fields: Any) -> dict[str, Any]:
    return {"Node": "big", "CheckID": name, "Name": "c", "Status": "passing", **fields}


def follower_check(name: str) -> dict[str, Any]:
    return check(name, Type="session", Definition={"SessionName": "job"})


def sessions(count: int, node: str, check_id: str) -> bytes:
    """Each of these sessions holds a key."""
    return (records(SESSION, count, {"ID": ID, "Name": "job", "Node": node, "TTL": "1h",
                                     "NodeChecks": [check_id], "LockDelay": 15 * 10**9})
            + records(KEY, count, {"Key": "lock/" + N, "Session": ID}))


def node(part: int) -> Scenario:
    yield (records(CATALOG, 50000 // part, {**BIG, "Service": {"ID": N, "Service": "s" + N}})
           + records(CATALOG, 50000 // part, {**BIG, "Check": check("s" + N, ServiceID=N)})
           + records(CATALOG, 49000 // part, {**BIG, "Check": check("n" + N)})
           + records(CATALOG, 1, {**BIG, "Check": check("alive")})
           + records(CATALOG, 1, {**BIG, "Check": follower_check("job")})
           + sessions(25000 // part, "big", "alive"))
    yield Step("REGISTER", "A node with 50,000 services and 100,000 checks moves",
               "PUT catalog/register", {**BIG, "Address": "192.0.2.2"})
    yield Step("TXN", "It moves 128 times", "PUT txn", [{"Node": {"Verb": "set", "Node": {
        "Node": "big", "Address": f"198.51.100.{i}",
        "Meta": {"external-node": "true" if i % 2 == 0 else "false"}}}} for i in range(128)])
    yield Step("REGISTER", "A check ends its 25,000 sessions", "PUT catalog/register",
               {**BIG, "SkipNodeUpdate": True, "Check": check("alive", Status="critical")})
    yield Step("DEREGISTER", "It is removed", "PUT catalog/deregister", {"Node": "big"})


def keys(part: int) -> Scenario:
    yield (records(CATALOG, 100000 // part, {**BIG, "Check": follower_check(N)})
           + records(SESSION, 1, {"ID": ID, "Name": "holder", "Node": "big", "LockDelay": 10**9})
           + records(KEY, 100000 // part, {"Key": "kept/" + N, "Session": FIRST_ID}))
    yield Step("SESSION", "A session makes 100,000 checks pass", "PUT session/create",
               {"Node": "big", "Name": "job", "Checks": [], "NodeChecks": []})
    yield Step("SESSION", "A session releases 100,000 keys", "PUT session/destroy/" + FIRST_ID)
    request("PUT disco/kv/retention?prefix=kept/&max-bytes=100000000")
    yield Step("KV", "100,000 keys with history are deleted", "DELETE kv/kept/?recurse")
    yield Step("KEY_HISTORY", "Their history is deleted", "DELETE disco/kv/retention?prefix=kept/")


def instances(part: int) -> Scenario:
    yield sessions(25000 // part, "_lease.leased", "lease:1")
    yield Step("LEASE", "A lease ends 25,000 sessions", "PUT disco/lease/deregister/leased/1")
    yield sessions(25000 // part, "_lease.shared", "service:shared")
    yield Step("SHARED", "A shared instance ends 25,000 sessions",
               "PUT agent/service/deregister/shared")


def tokens(part: int) -> Scenario:
    yield (records(ACL_POLICY, 1, {"ID": POLICY, "Name": "p"})
           + records(ACL_ROLE, 1, {"ID": ROLE, "Name": "r"})
           + records(ACL_METHOD, 1, {"Name": "m", "Type": "jwt"})
           + records(ACL_TOKEN, 100000 // part, {
               "AccessorID": ID, "SecretID": ID.replace("2", "3"), "AuthMethod": "m",
               "Local": True, "Policies": [{"ID": POLICY}], "Roles": [{"ID": ROLE}]}))
    rules = "".join(f'key "{i:08}" {{ policy = "read" }}\n' for i in range(12000 // part))
    yield Step("ACL_POLICIES", "The policy of 100,000 tokens gets 12,000 rules",
               "PUT acl/policy/" + POLICY, {"Name": "p", "Rules": rules})
    yield Step("ACL_ROLES", "Their role changes", "PUT acl/role/" + ROLE,
               {"Name": "r", "Policies": [{"ID": POLICY}]})
    yield Step("ACL_POLICIES_DELETE", "Their policy is deleted", "DELETE acl/policy/" + POLICY)
    yield Step("ACL_ROLES_DELETE", "Their role is deleted", "DELETE acl/role/" + ROLE)
    yield Step("ACL_AUTH_METHODS_DELETE", "Their auth method is deleted with them",
               "DELETE acl/auth-method/m")


def mesh(part: int) -> Scenario:
    resolver = {"Kind": "service-resolver", "Name": "s" + N, "CreateIndex": 1, "ModifyIndex": 1}
    yield (records(CONFIG, 100000 // part, pack("service-resolver") + pack({"Entry": resolver}))
           + records(CATALOG, 100000 // part, {**BIG, "Service": {
               "ID": N, "Service": "s" + N, "Connect": {"Native": True}}}))
    yield Step("CONFIG", "Defaults change for 100,000 resolvers", "PUT config",
               {"Kind": "proxy-defaults", "Name": "global", "Config": {"protocol": "http"}})
    request("PUT config", {"Kind": "service-intentions", "Name": "web", "Sources": [
        {"Name": f"s{i}", "Action": "allow"} for i in range(4095 // part)]})
    yield Step("INTENTION", "A destination gets its 4,096th intention",
               "PUT connect/intentions/exact?source=last&destination=web", {"Action": "deny"})
    yield Step("VIRTUAL", "100,000 services get virtual addresses", "PUT catalog/register",
               {**BIG, "Service": {"Service": "proxy", "Kind": "connect-proxy", "Port": 1,
                "Proxy": {"DestinationServiceName": "web", "Mode": "transparent"}}},
               lambda: b"consul-virtual" in request("GET catalog/service/s" + "0" * 12)[0])


def restore(part: int) -> Scenario:
    yield records(SESSION, 300000 // part, {"ID": ID, "Node": "n" + N, "TTL": "1h"})


def tombstones(part: int) -> Scenario:
    yield (records(TOMBSTONE, 100000 // part, {"Key": "gone/" + N})
           + records(TOMBSTONE, 1, {"Key": "later", "ModifyIndex": 2}))

    def reaped() -> bool:
        time.sleep(1)
        return request("GET kv/gone/?keys")[1] != "1"
    request("PUT kv/gone/key")
    yield Step("TOMBSTONE", "100,000 tombstones are deleted", "GET status/leader", done=reaped)


SCENARIOS = [node, keys, instances, tokens, mesh, restore, tombstones]


# ---- measuring ----

def raft(address: str) -> Any:
    return get("agent/self", address)["Stats"]["raft"]


def cpu_ms() -> list[float]:
    """Fails if a catalogd has been restarted."""
    return [int(Path(f"/proc/{pid}/schedstat").read_text().split()[0]) / 1e6 for _, pid in SERVERS]


def lease_index() -> int:
    return int(get("health/checks/renewed")[0]["ModifyIndex"])


def keep_renewing() -> None:
    while True:
        try:
            request("PUT disco/lease/renew/renewed/1", address=FOLLOWER)
        except OSError as error:
            print("#", error)
        time.sleep(0.3)


def measure(step: Step, problems: list[str]) -> float:
    """Returns the most CPU time that the event loop of one catalogd has used."""
    term, lease, before = raft(LEADER)["term"], lease_index(), cpu_ms()
    request(step.line, step.body)
    while not step.done():
        time.sleep(0.1)
    # A server that has applied a later entry has also read what was waiting.
    mark = str(time.time()).encode()
    request("PUT kv/mark", mark)
    for address, _ in SERVERS:
        while request("GET kv/mark?raw&stale", address=address)[0] != mark:
            time.sleep(0.05)
    used = max(now - then for now, then in zip(cpu_ms(), before))
    if raft(LEADER)["term"] != term:
        problems.append(f"{step.kind}: there was an election")
    if step.kind != "RESTORE" and lease_index() != lease:
        problems.append(f"{step.kind}: the lease has lapsed")
    return used


def run(scenario: Callable[[int], Scenario], backup: bytes, problems: list[str]) -> None:
    costs: dict[tuple[str, str], list[float]] = {}
    for part in 10, 1:
        for step in scenario(part):
            if isinstance(step, Step):
                costs.setdefault((step.kind, step.what), []).append(measure(step, problems))
                continue
            used = measure(Step("RESTORE", "", "PUT snapshot", with_records(backup, step)),
                           problems)
            if scenario is restore:
                costs.setdefault(("RESTORE", "300,000 sessions are restored"), []).append(used)
    for (kind, what), (tenth, whole) in costs.items():
        print(f"| `{kind}` | {what} | {tenth:,.0f} ms | {whole:,.0f} ms |")


def unmeasured_kinds() -> set[str]:
    table = Path("catalogd/server/store/entry.def").read_text()
    return (set(re.findall(r"^\w*ENTRY\((\w+),", table, re.M)) - SMALL
            - set(re.findall(r'Step\("(\w+)"', Path(__file__).read_text())))


def main() -> None:
    problems = [f"{kind}: no scenario has this kind" for kind in unmeasured_kinds()]
    request("PUT kv/mark", b"first")
    for name, ttl in ("leased", "1h"), ("renewed", "1s"):
        request("PUT disco/lease/register", {"Name": name, "ID": "1", "Address": "192.0.2.1",
                                             "TTL": ttl})
    threading.Thread(target=keep_renewing, daemon=True).start()
    shared = {"Name": "shared", "Address": "192.0.2.1", "Check": {"TTL": "1h", "Status": "passing"}}
    request("PUT agent/service/register", shared, FOLLOWER)
    backup, term = request("GET snapshot")[0], raft(LEADER)["term"]
    print("| Kind | Entry | CPU at a tenth | CPU |\n| --- | --- | ---: | ---: |")
    for scenario in SCENARIOS:
        if re.search(sys.argv[2], scenario.__name__):
            run(scenario, backup, problems)
    if raft(LEADER)["term"] != term:
        problems.append("the term has changed")
    sys.exit("\n".join(problems) or None)


main()
