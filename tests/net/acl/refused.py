"""
Asks all routes of apid/routes.c without a token, under default deny: the answer is
a refusal, or has nothing of what is there.

refused.py SOCKET       root needs no token there
"""
import http.client
import json
import re
import socket
import sys

sys.path.append("tests")
import told

ROW = re.compile(r'\t\{ (PATH_KV|"[^"]+"),\s+([A-Z_ |\s]+?),\s+([A-Z_]+),\s+(ep_\w+),\s+(?:[A-Z_]+|"[^"]+") \},')
WORD = re.compile("hidden")
SESSION = "hidden-session"
# What all may know: who leads, which datacenters there are; and what nobody has here.
OPEN = {"/v1/status/leader", "/v1/status/peers", "/v1/catalog/datacenters", "/v1/coordinate/datacenters",
        "/v1/disco/caller"}
# Ends of paths that lead to what is there.
ENDS = {"/v1/agent/service/": "hidden-id", "/v1/agent/service/deregister/": "hidden-id",
        "/v1/agent/service/maintenance/": "hidden-id?enable=true", "/v1/agent/health/service/id/": "hidden-id",
        "/v1/agent/check/": "service:hidden-id", "/v1/kv/": "hidden/key", "/v1/catalog/node": "node1",
        "/v1/health/node/": "node1", "/v1/health/state/": "any", "/v1/internal/ui/node/": "node1",
        "/v1/session/node/": "node1", "/v1/coordinate/node/": "node1", "/v1/agent/join/": "10.0.0.9",
        "/v1/agent/force-leave/": "node1", "/v1/agent/token/": "default", "/v1/event/fire/": "x",
        "/v1/disco/checks/": "service:hidden-id"}
BODIES = {"/v1/agent/service/register": {"Name": "x"}, "/v1/agent/check/register": {"Name": "x", "TTL": "1h"},
          "/v1/catalog/register": {"Node": "x", "Address": "10.0.0.9"}, "/v1/catalog/deregister": {"Node": "node1"},
          "/v1/txn": [{"KV": {"Verb": "get", "Key": "hidden/key"}}], "/v1/acl/policy": {"Name": "x"},
          "/v1/query": {"Name": "x", "Service": {"Service": "x"}}, "/v1/agent/token/": {"Token": "x"},
          "/v1/coordinate/update": {"Node": "node1", "Coord": {"Vec": [0] * 8, "Error": 1, "Height": 1}},
          "/v1/operator/autopilot/configuration": {}, "/v1/operator/keyring": {"Key": "x"}}


def routes():
    with open("apid/routes.c") as f:
        text = f.read()
    table = text[text.index("routes[] = {"):]
    table = table[:table.index("\n};")]
    rows = ROW.findall(table)
    told.told(len(rows) > 100 and len(rows) == len(re.findall(r"\bep_\w+", table)), "the table is read whole", len(rows))
    for path, flags, right, handler in rows:
        path = "/v1/kv/" if path == "PATH_KV" else path.strip('"')
        yield path, re.findall(r"\bM_(\w+)", flags) or ["GET", "PUT", "DELETE", "POST"], right


def request(method, path, body=None, unix=None):
    c = http.client.HTTPConnection("127.0.0.1", 8500, timeout=30)
    if unix:
        c.sock = socket.socket(socket.AF_UNIX)
        c.sock.connect(unix)
    c.request(method, path, None if body is None else json.dumps(body))
    r = c.getresponse()
    text = r.read().decode("utf-8", "replace")
    c.close()
    return r.status, text


def prepare(unix):
    """Returns whole paths to what has an id."""
    def make(method, path, body=None):
        status, text = request(method, path, body, unix)
        if status != 200:
            raise OSError(f"{method} {path}: {status} {text}")
        return json.loads(text) if text else None

    make("PUT", "/v1/acl/bootstrap")
    make("PUT", "/v1/kv/hidden/key", "hidden")
    session = make("PUT", "/v1/session/create", {"Name": SESSION})["ID"]
    query = make("POST", "/v1/query", {"Name": "hidden-query", "Service": {"Service": "hidden-web"}})["ID"]
    make("PUT", "/v1/event/fire/hidden-event", "hidden")
    make("PUT", "/v1/acl/policy", {"Name": "hidden-policy", "Rules": 'key "hidden" { policy = "read" }'})
    make("PUT", "/v1/acl/role", {"Name": "hidden-role"})
    token = make("PUT", "/v1/acl/token", {"Description": "hidden", "Policies": [{"Name": "hidden-policy"}]})
    return {"/v1/session/info/": session, "/v1/session/destroy/": session, "/v1/session/renew/": session,
            "/v1/query/": query, "/v1/acl/token/": token["AccessorID"], "/v1/acl/info/": "hidden",
            "/v1/acl/policy/name/": "hidden-policy", "/v1/acl/role/name/": "hidden-role"}


def end_of(path, ends):
    fits = [p for p in ends if path.startswith(p)]
    return ends[max(fits, key=len)] if fits else "hidden-web"


def state(unix):
    """What nobody without a token may change."""
    return [request("GET", p, unix=unix)[1] for p in (
        "/v1/agent/services", "/v1/agent/checks", "/v1/kv/?recurse", "/v1/session/list", "/v1/query",
        "/v1/acl/tokens", "/v1/acl/policies", "/v1/acl/roles", "/v1/operator/autopilot/configuration")]


def main():
    unix = sys.argv[1]
    ends = {**ENDS, **prepare(unix)}
    before = state(unix)
    told.told(WORD.search("".join(before)) is not None, "root sees what is there, without a token")
    asked = 0
    for path, methods, right in routes():
        whole = path + end_of(path, ends) if path.endswith("/") else path
        for method in methods:
            for more in ("", "?recurse", "?cached", "?stale") if method == "GET" else ("",):
                status, text = request(method, whole + (more if "?" not in whole else ""), BODIES.get(path))
                asked += 1
                said = text.replace(end_of(path, ends).split("?")[0], "").replace("hidden-web", "")
                if WORD.search(said) or (status == 200 and "10.0.0.2" in text and path not in OPEN):
                    told.told(False, f"{method} {whole}{more} shows nothing", (status, text[:200]))
                if right not in ("JUDGED", "ANYBODY") and status != 403:
                    told.told(False, f"{method} {whole} is refused", (status, text[:200]))
    told.told(asked > 250, "every route was asked", asked)
    after = state(unix)
    for a, b in zip(before, after):
        told.told(a == b, "nothing has changed", (a[:300], b[:300]))


main()
