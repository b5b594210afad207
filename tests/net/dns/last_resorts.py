"""
Random changes to the instances of one service, and a model of what DNS must return for them.
tests/net/dns/last-resorts-random runs this program.
"""
import collections
import os
import random
import re
import subprocess
import sys
import time

from driver import HANGS_S, Node, awaited, shell

ADMIN = os.environ["ADMIN"]
SERVER, READER = Node("node1"), Node("node4")
AGENTS = {name: Node(name) for name in ("node5", "node6")}
HOSTS = [*AGENTS, "outside1", "outside2"]
STATES = ["passing", "warning", "critical", "critical", "critical"]
TTL, NEGATIVE_TTL = 30, 5
SIDECAR = "web-sidecar-proxy"
# Each name with its tags and its named port.  A zone has only the first three.
NAMES = [("web.service", (), False), ("v1.web.service", ("v1",), False),
         ("v2.web.service", ("v2",), False),
         ("v1.v2.web.service", ("v1", "v2"), False), ("web.service.admin.port", (), True)]
TYPES = ("A", "AAAA", "SRV")
# The rules of the token of DNS, and the services and hosts that they hide.
READ_ALL = 'service_prefix "" { policy = "read" } node_prefix "" { policy = "read" } '
TOKENS = {None: READ_ALL, "web": READ_ALL + 'service "web" { policy = "deny" }',
          "node5": READ_ALL + 'node "node5" { policy = "deny" }',
          "outside1": READ_ALL + 'node "outside1" { policy = "deny" }'}

rng = random.Random(int(os.environ["SEED"]))
instances = {}
hosts = {name: {"check": "passing", "maintenance": False, "failed": False} for name in HOSTS}
reader = {"only_passing": False, "hidden": None, "servers": True, "zone": True}
secrets = {}
ranks_seen = collections.Counter()


# ---- the model ----

def worst(*states):
    return max(states, key=["passing", "warning", "critical"].index)


def state_of(i, own):
    host = hosts[i["host"]]
    is_out = host["maintenance"] or host["failed"]
    return worst(own, host["check"], "critical" if is_out else "passing")


def is_healthy(state):
    return state == "passing" or (state == "warning" and not reader["only_passing"])


def rank_of(i):
    """Returns 0 for a healthy instance, 1 to 3 for a last resort, or None."""
    host, state = hosts[i["host"]], state_of(i, i["state"])
    if i["maintenance"] or host["maintenance"] or reader["hidden"] in ("web", i["host"]):
        return None
    if is_healthy(state):
        return 0
    if i["meta"] != "true":
        return None
    return 3 if host["failed"] else 2 if state == "critical" else 1


def expected(tags, named):
    """Returns the records of a name, as (type, TTL, data)."""
    matching = [i for i in instances.values()
                if set(tags) <= set(i["tags"]) and (i["named"] or not named)
                and rank_of(i) is not None]
    best = min(map(rank_of, matching), default=None)
    ranks_seen[best, reader["servers"]] += 1
    records = set()
    for i in matching:
        if rank_of(i) == best:
            ttl = TTL if best == 0 else NEGATIVE_TTL
            weight = i["weights"]["Warning" if state_of(i, i["state"]) == "warning" else "Passing"]
            records.add(("AAAA" if ":" in i["address"] else "A", ttl, i["address"]))
            records.add(("SRV", ttl, "%d %d" % (weight, i["port"] + (1000 if named else 0))))
    return records


def expected_sidecars():
    """Sidecars inherit the metadata, but are never last resorts."""
    return {("SRV", TTL, "%d" % (i["port"] + 2000)) for i in instances.values()
            if i["sidecar"] and is_healthy(state_of(i, i["sidecar"]))
            and reader["hidden"] != i["host"]}


# ---- what DNS says ----

def dig(node, port, *words):
    return subprocess.run(["ip", "netns", "exec", node.namespace,
                           "dig", "@127.0.0.1", "-p", str(port), "+tcp",
                           "+tries=1", "+time=20", "+noall", "+comments", "+answer", *words],
                          capture_output=True, text=True).stdout


def records_in(text, name):
    rows = [line.split() for line in text.splitlines() if line.startswith(name + ".consul.")]
    return {(row[3], int(row[1]), " ".join(row[5:7]) if row[3] == "SRV" else row[4])
            for row in rows if row[3] in TYPES}


def query(node, port, names):
    """Returns the records of each name, and the status of each of its queries."""
    words = [word for name in names for kind in TYPES for word in (name + ".consul", kind)]
    text = dig(node, port, *words)
    statuses = re.findall(r"status: (\w+)", text)
    return {name: (records_in(text, name), statuses[3 * n:3 * n + 3])
            for n, name in enumerate(names)}


def difference_in_queries(node, want):
    sidecars = [SIDECAR + ".service"]
    if reader["servers"] and reader["hidden"] != "web":
        sidecars.append("web.connect")
    answers = query(node, 8600, [*want, *sidecars])
    for name in sidecars:
        got = {(kind, ttl, data.split()[-1])
               for kind, ttl, data in answers[name][0] if kind == "SRV"}
        if got != expected_sidecars():
            return "%s on %s: %r instead of %r" % (name, node, got, expected_sidecars())
    for name, records in want.items():
        if answers[name] != (records, ["NOERROR" if records else "NXDOMAIN"] * 3):
            return "%s on %s: %r instead of %r" % (name, node, answers[name], records)
    return None


def difference_in_zone(want):
    names = [name for name, _, _ in NAMES[:3]]
    zone, secondary = dig(SERVER, 8600, "consul", "AXFR"), query(SERVER, 5353, names)
    if "\tSOA\t" not in zone:
        return "there is no zone"
    for name in names:
        for source, got in ("the zone", records_in(zone, name)), ("Knot", secondary[name][0]):
            if got != want[name]:
                return "%s in %s: %r instead of %r" % (name, source, got, want[name])
    return None


def difference():
    """Returns the first difference between DNS and the model, or None."""
    want = {name: expected(tags, named) for name, tags, named in NAMES}
    found = difference_in_queries(READER, want)
    if found is None and reader["zone"]:
        return difference_in_zone(want) or difference_in_queries(SERVER, want)
    return found


def settle(what):
    end = time.monotonic() + HANGS_S
    while (found := difference()) is not None and time.monotonic() < end:
        time.sleep(0.4)
    if found is not None:
        shell("fail", "%s: %s" % (what, found))
        shell("say", instances, hosts, reader)
        shell("finish")
    shell("pass", what)


# ---- changes ----

def put(host, path, body=None):
    return awaited(AGENTS.get(host, READER).put, path, ADMIN, body)


def catalog_check(host, check_id, state, service_id=""):
    check = {"CheckID": check_id, "Name": check_id, "ServiceID": service_id, "Status": state}
    put(host, "catalog/register",
        {"Node": host, "SkipNodeUpdate": True, "Address": "192.0.2.1", "Check": check})


def set_check(host, check_id, state, service_id=""):
    if host in AGENTS:
        put(host, "agent/check/update/" + check_id, {"Status": state})
    else:
        catalog_check(host, check_id, state, service_id)


def register(i):
    service = {"ID": i["id"], "Address": i["address"], "Tags": i["tags"], "Weights": i["weights"],
               "Meta": {} if i["meta"] is None else {"disco-last-resort": i["meta"]}}
    if i["named"]:
        service["Ports"] = [{"Name": "http", "Port": i["port"], "Default": True},
                            {"Name": "admin", "Port": i["port"] + 1000}]
    else:
        service["Port"] = i["port"]
    if i["sidecar"]:
        service["Connect"] = {"SidecarService": {"Port": i["port"] + 2000,
                                                 "Checks": [{"TTL": "1h", "Status": i["sidecar"]}]}}
    if i["host"] in AGENTS:
        put(i["host"], "agent/service/register", {"Name": "web", **service})
    else:
        put(i["host"], "catalog/register", {"Node": i["host"], "Address": "192.0.2.1",
                                            "Service": {"Service": "web", **service}})


def draw_settings(i):
    i["meta"] = rng.choice(["true"] * 6 + ["TRUE", None])
    i["weights"] = {"Passing": rng.randint(5, 9), "Warning": rng.randint(0, 4)}


def add(number):
    host = HOSTS[number % len(HOSTS)]
    i = instances[number] = {
        "id": "web%d" % number, "host": host, "port": 8000 + number, "state": rng.choice(STATES),
        "address": ("fd00::%d" if rng.random() < 0.25 else "10.9.0.%d") % (number + 1),
        "maintenance": False,
        "tags": [tag for tag in ("v1", "v2") if rng.random() < 0.5], "named": rng.random() < 0.4,
        "sidecar": rng.choice([None, "passing", "critical"]) if host in AGENTS else None}
    draw_settings(i)
    register(i)
    if host in AGENTS:
        put(host, "agent/check/register", {"Name": i["id"], "ServiceID": i["id"], "TTL": "1h"})
    set_check(host, i["id"], i["state"], i["id"])
    return "%s is registered" % i["id"]


def remove(number):
    i = instances.pop(number)
    if i["host"] in AGENTS:
        put(i["host"], "agent/service/deregister/" + i["id"])
    else:
        put(i["host"], "catalog/deregister", {"Node": i["host"], "ServiceID": i["id"]})
    return "%s is deregistered" % i["id"]


def change_state(number):
    i = instances[number]
    i["state"] = rng.choice([state for state in STATES if state != i["state"]])
    set_check(i["host"], i["id"], i["state"], i["id"])
    return "%s is %s" % (i["id"], i["state"])


def change_settings(number):
    i = instances[number]
    draw_settings(i)
    register(i)
    return "%s has the metadata %s and the weights %s" % (i["id"], i["meta"], i["weights"])


def toggle_maintenance(number):
    i = instances[number]
    if i["host"] not in AGENTS:
        return change_state(number)
    i["maintenance"] = not i["maintenance"]
    put(i["host"], "agent/service/maintenance/%s?enable=%s" % (i["id"], i["maintenance"]))
    return "maintenance of %s is %s" % (i["id"], i["maintenance"])


def change_host(number):
    name = instances[number]["host"]
    host = hosts[name]
    if rng.random() < 0.5 and not host["maintenance"]:
        host["check"] = rng.choice(STATES) if host["check"] == "passing" else "passing"
        set_check(name, "disk", host["check"])
    elif name in AGENTS:
        host["maintenance"] = not host["maintenance"]
        put(name, "agent/maintenance?enable=%s" % host["maintenance"])
    else:
        host["failed"] = not host["failed"]
        catalog_check(name, "externalNodeHealth", "critical" if host["failed"] else "passing")
    return "%s is %s" % (name, host)


def change_reader():
    if rng.random() < 0.5 and reader["hidden"] is None:
        reader["only_passing"] = not reader["only_passing"]
        shell("set_only_passing", str(reader["only_passing"]).lower())
    else:
        use_token(rng.choice(list(TOKENS)[1:]) if reader["hidden"] is None else None)
    return "the reader is %s" % reader


def use_token(hidden):
    reader["hidden"] = hidden
    for node in SERVER, READER:
        awaited(node.put, "agent/token/dns", ADMIN, {"Token": secrets[hidden]})


def can_change(number):
    """Without servers, only the changes that gossip carries are drawn."""
    host = HOSTS[number % len(HOSTS)]
    if host not in AGENTS:
        return reader["servers"]
    return not hosts[host]["failed"] and (reader["servers"] or number in instances)


def step():
    if reader["servers"] and rng.random() < (0.1 if reader["hidden"] is None else 0.4):
        return change_reader()
    number = rng.choice(list(filter(can_change, range(8))))
    if number not in instances:
        return add(number)
    changes = [change_state] * 4 + [change_settings, toggle_maintenance, change_host, change_host]
    return rng.choice(changes + [remove] * reader["servers"])(number)


def run(count):
    for _ in range(count):
        settle(step())


def set_agent(name, running):
    hosts[name]["failed"] = not running
    shell("start_host" if running else "crash_agent", name)
    settle("%s is %s" % (name, hosts[name]))


def leave_only_node6(state):
    """Random changes seldom reach every rank, so this leaves only last resorts in this state."""
    for number, i in instances.items():
        i["meta"], i["state"] = ("true", state) if i["host"] == "node6" else (None, "critical")
        register(i)
        set_check(i["host"], i["id"], i["state"], i["id"])
        if i["maintenance"]:
            toggle_maintenance(number)
    hosts["node6"].update(check="passing", maintenance=False)
    set_check("node6", "disk", "passing")
    put("node6", "agent/maintenance?enable=false")
    settle("only node6 has last resorts, which are " + state)


def main(count):
    for hidden, rules in TOKENS.items():
        policy = put(READER.name, "acl/policy", {"Name": "hides-%s" % hidden, "Rules": rules})
        token = put(READER.name, "acl/token", {"Policies": [{"ID": policy["ID"]}]})
        secrets[hidden] = token["SecretID"]
    use_token(None)
    for name in HOSTS:
        if name in AGENTS:
            put(name, "agent/check/register", {"Name": "disk", "TTL": "1h", "Status": "passing"})
        else:
            catalog_check(name, "disk", "passing")
    for number in range(8):
        add(number)
    settle("eight instances are registered")
    run(count // 2)
    set_agent("node6", False)
    run(count // 8)
    set_agent("node6", True)

    use_token(None)
    for number in range(8):
        if HOSTS[number % len(HOSTS)] not in AGENTS and number in instances:
            remove(number)
        elif HOSTS[number % len(HOSTS)] in AGENTS and number not in instances:
            add(number)
    reader["only_passing"] = True
    shell("set_only_passing", "true")
    leave_only_node6("warning")
    reader["servers"] = False
    shell("crash_servers", "node2", "node3")
    run(count // 4)
    reader["zone"] = False
    shell("crash_servers", "node1")
    for state in "warning", "critical", "passing":
        leave_only_node6(state)
    run(count // 8)
    leave_only_node6("passing")
    set_agent("node6", False)
    run(count // 8)
    reader["servers"] = reader["zone"] = True
    shell("start_servers")
    set_agent("node6", True)

    for servers in True, False:
        for rank in range(4):
            shell("pass" if ranks_seen[rank, servers] else "fail",
                  "the rank %d occurs, servers=%s" % (rank, servers))
    shell("check", "the secondary has followed by IXFR",
          "grep", "-q", "zone: sending serial .*: incremental",
          os.environ["T"] + "/node1/log/dnsd.log")
    shell("finish")


main(int(sys.argv[1]))
