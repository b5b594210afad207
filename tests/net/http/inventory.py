"""The checks of tests/net/http/inventory.  A function returns true if its row is right."""
import json
import os
import re
import subprocess
import sys

from inventory_changes import observations
from inventory_data import NAMED, ROOT, get, load, request
from inventory_table import ROWS, TYPES, rows_of
from model_wire import Client
from told import told, within

DISCOD, KEYS_FILE = sys.argv[1:]
SAMPLES = {"string": "1s", "int": 1, "bool": True, "list": ["x"], "map": {"Mode": "x"}}
REASON = re.compile("disco|Enterprise")
NO_METHOD = re.compile("can't find|do not support")
BY_VERSION = {"connect.enabled": "ConnectEnabled",
              "enable_central_service_config": "EnableCentralServiceConfig"}
# The fields without which an entry of that kind is invalid.
ENTRIES = {"service-intentions": {"Sources": [{"Name": "s", "Action": "allow"}]},
           "service-splitter": {"Splits": [{"Weight": 100}]}}
client = Client("10.0.0.2")
responses = {}      # of the sections of the kind "field", by path


def read(path):
    with open(path) as f:
        return f.read()


def nested(name, value):
    for part in reversed(re.split(r"\.(?!9$)", name)):      # one key ends in "1.9"
        value = [value] if part == "0" else {part: value}
    return value


def merged(a, b):
    if isinstance(a, dict) and isinstance(b, dict):
        return {**a, **{key: merged(a.get(key), b[key]) for key in b}}
    if isinstance(a, list) and isinstance(b, list) and a and b:
        return [merged(a[0], b[0])]
    return b


def values_at(value, parts):
    """Returns all values with that name.  A list stands for its elements."""
    if not parts:
        return [value]
    if isinstance(value, list):
        return [v for item in value for v in values_at(item, parts[parts[0] == "0":])]
    if not isinstance(value, dict):
        return []
    return [v for key in value if parts[0] in (key, "*") for v in values_at(value[key], parts[1:])]


def route(row):
    path, methods = row.name + "x" * row.name.endswith("/"), row.section[1:]
    if row.verdict in ("refused", "absent"):
        return all((r := request(method, path)).status == 404 and
                   bool(REASON.search(r.text)) == (row.verdict == "refused") for method in methods)
    if row.verdict == "ignored" and get(path):
        return False
    return set(methods) <= set(request("OPTIONS", path).headers.get("allow", "").split(","))


def parameter(row):
    probe, _, then = row.name.partition(">")
    method, path = re.match("(?:([A-Z]+):)?(.*)", probe).groups("GET")

    def outcome(path):
        r = request(method, path)
        return (r.status, r.headers.get("x-consul-effective-consistency"), "x-cache" in r.headers,
                request("GET", then).text if then else r.text)

    without, given = outcome(re.sub("[?&][^?&]*$", "", path)), outcome(path)
    if row.verdict == "refused":
        return given[0] == 400 and REASON.search(given[-1])
    return (given == without) == (row.verdict == "ignored")


def header(row):
    name, path = row.name.split("@")
    return (name.lower() in request("GET", path).headers) == (row.verdict == "served")


def field(row):
    path = row.section[1]
    if path not in responses:
        responses[path] = request("GET", path)
    found = values_at(responses[path].value, [*row.section[2:], *row.name.split(".")])
    if row.verdict == "absent":
        return responses[path].status == 200 and not found
    return found and all(isinstance(v, TYPES[row.type]) or
                         (v is None and row.type in ("list", "map")) for v in found)


def status(row):
    method, path, code = re.match(r"(?:([A-Z]+):)?(.*)=(\d+)", row.name).groups("GET")
    return (request(method, path).status == int(code)) == (row.verdict == "served")


def default(row):
    """The agent shows the defaults that depend on its version.  keys.def has the others."""
    name, value = row.name.split("=")
    if name in BY_VERSION:
        found = [json.dumps(get("agent/self")["DebugConfig"][BY_VERSION[name]])]
    else:
        found = re.findall(rf'^K\(\w+, "{name}", \w+, "(.*)"', read("discod/config/keys.def"), re.M)
    return (found == [value]) == (row.verdict == "served")


def method(row):
    if row.verdict == "served":     # the anonymous token may change nothing
        return not NO_METHOD.search(client.rpc("", row.name, {}).error)
    r = client.rpc(ROOT, row.name, {"ServiceName": "web"})
    if row.verdict == "refused":
        return NO_METHOD.search(r.error)
    values = (r.body or {}).values()
    return not r.error and not any(v for v in values if isinstance(v, (list, dict)))


def complaints(rows):
    """Returns what discod says about the names and types of these keys."""
    config = {}
    for row in rows:
        empty = row.type in ("list", "map") and row.verdict != "refused"
        config = merged(config, nested(row.name, TYPES[row.type]() if empty else SAMPLES[row.type]))
    with open(KEYS_FILE, "w") as f:
        json.dump(config, f)
    text = subprocess.run([DISCOD, "-n", "-config-file", KEYS_FILE], stdout=subprocess.PIPE,
                          stderr=subprocess.STDOUT, text=True).stdout
    return re.findall(".*(?:invalid config key|: expected .*, got|not support).*", text)


def keys_without_effect():
    keys = read("discod/config/keys.def")
    keys = keys.replace('JWT_PATH "', '"auto_config.authorization.static.')
    idle = dict(re.findall(r'^K\((\w+), "([^"]+)",[^)]*KF_(?:IDLE|WARN)', keys, re.M))
    aliases = read("discod/config/aliases.c")
    return {*idle.values(),
            *(name for name, to in re.findall(r'\("([^"]+)", (\w+)', aliases) if to in idle),
            *re.findall(r'\t(?:NOTHING|WARN)\("([^"]+)"', aliases)}


def key(row, idle=keys_without_effect()):
    if row.verdict == "refused":
        return any(row.name.split(".")[-1] in line for line in complaints([row]))
    return (row.name in idle) == (row.reason == "keys")


def entry(row):
    """A sample value is often invalid.  Status 500 then shows that its field is known."""
    kind, name = (*row.section[1:], "e")[:2]
    body = merged({"Kind": kind, "Name": name, **ENTRIES.get(kind, {})},
                  nested(row.name, SAMPLES[row.type]))
    r = request("PUT", "config", body)
    if row.verdict == "refused":
        return r.status >= 400
    if r.status != 200:
        return r.status == 500
    stored = values_at(get(f"config/{kind}/{name}"), row.name.split("."))
    request("DELETE", f"config/{kind}/{name}")
    return any(stored)


def kind(row):
    r = request("PUT", "config", {"Kind": row.name, "Name": "e"})
    return (r.status == 200) == (row.verdict == "ignored")


def change(row, known=observations(os.path.dirname(DISCOD), os.path.dirname(KEYS_FILE))):
    if known[row.name] is None:
        return row.verdict == "absent"
    observe, earlier = known[row.name]
    text = observe()
    if not re.search(earlier, text):
        print(f"{row.name}: {text[:300]!r}")
        return False
    return row.verdict == "absent"


def page_table(heading):
    text = read("docs/reference/compatibility.md").split(f"\n## {heading}\n")[1].split("\n## ")[0]
    return [line[2:-2].split(" | ") for line in text.splitlines() if line.startswith("| ")][2:]


def check_page():
    lacking = " ".join(cells[0] for cells in page_table("Features that disco lacks")).lower()
    wrong = {row.reason or row.name for row in ROWS if row.verdict != "served" and
             not re.search(rf"\b{row.reason.lower() or '-'}\b", lacking)}
    told(not wrong, "the page has each reason", wrong)
    versions = page_table("What each version added")
    wrong = {row.since for row in ROWS} - {cells[0] for cells in versions}
    told(not wrong, "the page has each version", wrong)
    named = [(row, since) for since, served in versions
             for name in re.findall("`(?:/v1/)?([^`]+)`", served)
             for row in rows_of("route") + rows_of("key") + rows_of("kind") if row.name == name
             if name not in ("version", "connect.enabled")]     # named for their effect
    wrong = [row for row, since in named if row.since != since or row.verdict != "served"]
    told(named and not wrong, "the page's routes and keys have the table's versions and verdicts",
         wrong)


def load_newer():
    """Writes what version 0.5 cannot hold, and gets the responses that need more than a GET."""
    def metrics():
        responses["agent/metrics"] = r = request("GET", "agent/metrics")
        return r.value["Counters"] and r.value["Samples"]

    named = {"AccessorID": NAMED, "Name": "n", "ServiceIdentities": [{"ServiceName": "web"}]}
    within("a token gets a name", lambda: request("PUT", "acl/token", named).status == 200)
    request("PUT", "acl/auth-method", {"Name": "named", "Type": "jwt", "TokenNameFormat": "n",
                                       "Config": get("acl/auth-method/m")["Config"]})
    request("PUT", "catalog/register", {"Node": "worker", "Address": "10.1.0.3", "Check": {
        "Name": "c", "Type": "session", "Definition": {"SessionName": "s"}}})
    responses["txn"] = request("PUT", "txn", [
        {"KV": {"Verb": "get", "Key": "k"}}, {"Node": {"Verb": "get", "Node": {"Node": "far"}}},
        {"Service": {"Verb": "get", "Node": "far", "Service": {"ID": "db"}}},
        {"Check": {"Verb": "get", "Check": {"Node": "far", "CheckID": "c"}}}])
    responses["txn?failing"] = request("PUT", "txn", [{"KV": {"Verb": "get", "Key": "none"}}])
    within("an interval of the metrics has ended", metrics)
    request("PUT", "agent/service/register",
            {"Name": "ports", "Ports": [{"Name": "a", "Port": 1, "Default": True}]})
    within("the catalog has a service with Ports", lambda: get("catalog/service/ports"))
    request("PUT", "config", {"Kind": "service-resolver", "Name": "web",
                              "Failover": {"*": {"Service": "db"}}})


def main():
    load()
    load_newer()
    days = get("connect/ca/roots")["Roots"][0]["DaysRemaining"]
    told(3645 <= days <= 3653, "a new root has ten years left", days)
    checks = field, header, status, route, method, key, default, kind, entry, parameter, change
    told({row.section[0] for row in ROWS} == {"grpc", *(check.__name__ for check in checks)} and
         {row.verdict for row in ROWS} == {"served", "ignored", "refused", "absent"},
         "each row has a known section and a verdict")
    for check in checks:
        rows = [row for row in rows_of(check.__name__) if check != parameter or "?" in row.name]
        wrong = [" ".join((*row.section[1:], row.name)) for row in rows if not check(row)]
        told(not wrong, f"{len(rows)} rows of the kind {check.__name__} are right", wrong)
    wrong = complaints(row for row in rows_of("key") if row.verdict != "refused")
    told(not wrong, "discod knows the keys and their types", wrong)
    check_page()


main()
