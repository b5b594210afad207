"""apply_checks.py DISCOCTL FOLDER disco|consul: tests "apply" and "kv import".

It runs beside an agent with ACLs, whose management token is in ADMIN.  It reads
and prepares the state through the HTTP API.  SEED and ROUNDS set the random part.
"""
import base64
import http.server
import json
import os
import random
import re
import shutil
import signal
import subprocess
import sys
import threading
import time
import urllib.error
import urllib.parse
import urllib.request
from pathlib import Path
from typing import Any

sys.path.insert(0, str(Path(__file__).parents[2]))
from told import told  # noqa: E402

PROGRAM, WORK, DISCO = sys.argv[1], Path(sys.argv[2]), sys.argv[3] == "disco"
ADMIN = os.environ["ADMIN"]
SITE = WORK / "site"
LOCK_FLAGS, SEMAPHORE_FLAGS = 3304740253564472344, 16210313421097356768
READ = 'key_prefix "" { policy = "read" }\n'
Files = dict[str, str | bytes]


def api(method: str, path: str, body: Any = None) -> Any:
    data = body if body is None or isinstance(body, bytes) else json.dumps(body).encode()
    request = urllib.request.Request("http://127.0.0.1:8500/v1/" + path, data,
                                     {"X-Consul-Token": ADMIN}, method=method)
    try:
        with urllib.request.urlopen(request) as response:
            return json.loads(response.read() or "null")
    except urllib.error.HTTPError as error:
        if error.code == 404:
            return None
        raise RuntimeError(f"{method} {path}: {error.read()!r}") from None


def put(key: str, value: bytes, query: str = "") -> None:
    assert api("PUT", f"kv/{urllib.parse.quote(key)}?{query}", value)


def rows(prefix: str = "") -> dict[str, Any]:
    return {row["Key"]: row for row in api("GET", f"kv/{prefix}?recurse") or []}


def values(prefix: str = "") -> dict[str, bytes]:
    return {key: base64.b64decode(row["Value"] or "") for key, row in rows(prefix).items()}


def commits(prefix: str) -> int:
    return len({row["ModifyIndex"] for row in rows(prefix).values()})


def objects() -> dict[str, Any]:
    """Returns the ModifyIndex of each object, by the name that a plan gives it."""
    lists = {"policy ": "acl/policies", "role ": "acl/roles", "query ": "query"}
    for kind in "service-defaults", "service-resolver", "service-router", "service-splitter":
        lists[f"entry {kind}/"] = "config/" + kind
    return {label + row["Name"]: row.get("ModifyIndex") or row["RaftIndex"]
            for label, path in lists.items() for row in api("GET", path) or []}


def state() -> tuple[Any, Any]:
    return rows(), objects()


def new_token(name: str, rules: str) -> str:
    api("PUT", "acl/policy", {"Name": name, "Rules": rules})
    return api("PUT", "acl/token", {"Policies": [{"Name": name}]})["SecretID"]


def write(files: Files) -> None:
    shutil.rmtree(SITE, ignore_errors=True)
    for name, content in files.items():
        (SITE / name).parent.mkdir(parents=True, exist_ok=True)
        (SITE / name).write_bytes(content if isinstance(content, bytes) else content.encode())


def ctl(*args: str, token: str = ADMIN, stdin: str = "") -> tuple[int, str]:
    result = subprocess.run([PROGRAM, *args], input=stdin, text=True, cwd=WORK,
                            stdout=subprocess.PIPE, stderr=subprocess.STDOUT,
                            env=os.environ | {"CONSUL_HTTP_TOKEN": token,
                                              "CONSUL_HTTP_ADDR": "127.0.0.1:8500"})
    return result.returncode, result.stdout


def applies(what: str, status: int, text: str, *args: str, token: str = ADMIN) -> str:
    got = ctl("apply", *args, "site", token=token)
    told(got[0] == status and text in got[1], what, (got[0], got[1][-1500:]))
    return got[1]


def refuses(what: str, text: str, *args: str, token: str = ADMIN) -> None:
    before = state()
    got = ctl("apply", "-yes", *args, "site", token=token)
    told(got[0] == 1 and text in got[1] and state() == before, what, got)


def settles(what: str, *args: str) -> None:
    first, after = ctl("apply", "-yes", *args, "site"), state()
    second = ctl("apply", "-yes", "-diff", *args, "site")
    told(first[0] == second[0] == 0 and state() == after and
         re.search("^0 changes", second[1], re.MULTILINE) is not None, what, (first, second))


def check_keys() -> None:
    for key in "shop/beta", "shopping/list", "shop/link", "shop/.hidden", "shop/git/config":
        put(key, b"old")
    put("shop/pool", b"a\nb\nc\n", "flags=18446744073709551615")
    put("shop/free", b"", f"flags={LOCK_FLAGS}")
    put("shop/slot", b"", f"flags={SEMAPHORE_FLAGS}")
    session = api("PUT", "session/create", {"Checks": []})["ID"]
    for key, step in ("held", "acquire"), ("vacant", "acquire"), ("vacant", "release"):
        put("shop/" + key, b"", f"{step}={session}")
    nameless = ["shop//twice", "shop/no\u00a0break"]
    api("PUT", "txn", [{"KV": {"Verb": "set", "Key": key}} for key in nameless])
    api("PUT", "kv/shop/latin%E9", b"")
    write({"keys/shop/pool": "a\nsecret\nc\n", "keys/shop/raw": b"\xef\xbb\xbf\0\r\n",
           "keys/shop/.hidden": "x", ".git/config": "x", "README": "x"})
    (WORK / "outside").write_text("x")
    for name, target in (("link", WORK / "outside"), ("git", "../../.git"), ("loop", "."),
                         ("copy", "raw")):
        (SITE / "keys/shop" / name).symlink_to(target)
    os.mkfifo(SITE / "keys/shop/pipe")
    before = state()
    plan = applies("a plan has status 2", 2, "4 changes, 0 unchanged. To make them, add -yes.",
                   "-prune=keys/shop")
    told(state() == before and "secret" not in plan, "it writes nothing, and hides values", plan)
    applies("-diff shows the changed lines", 2, "~ key     shop/pool\n    - b\n    + secret\n+",
            "-diff")
    for path in "keys", "keys//", "", "keys/shopping/", "keys/shop/../", "queries/", "/":
        refuses(f"-prune={path} is refused", "Cannot prune", "-prune=" + path)
    settles("keys are written once", "-prune=keys/shop")
    after = rows()
    told(set(before[0]) - set(after) == {"shop/beta"} and
         set(after) - set(before[0]) == {"shop/raw", "shop/copy"},
         "locks, skipped files and a similar prefix stay", list(after))
    told(values()["shop/raw"] == b"\xef\xbb\xbf\0\r\n" and
         after["shop/pool"]["Flags"] == 2**64 - 1, "values are exact, and flags stay")
    told(after["shop/pool"]["ModifyIndex"] == after["shop/raw"]["ModifyIndex"],
         "they change in one transaction")
    api("PUT", "txn", [{"KV": {"Verb": "delete", "Key": key}} for key in nameless])
    api("DELETE", "kv/shop/latin%E9")
    write({"keys/shop/a": "1", "keys/shop/b\u200b": "2"})
    refuses("a key that no client could read stops all writes", "not printable")
    write({f"keys/many/{i}": "v" for i in range(130)} | {"keys/many/large": bytes(450000)})
    plan = json.loads(ctl("apply", "-format=json", "site")[1])
    applies("a plan says that the keys do not fit", 2, "do not fit in one transaction")
    settles("they are written in parts")
    told(len(rows("many/")) == 131 and commits("many/") == plan["Transactions"] ==
         (3 if DISCO else 4), "in as many as it said", plan["Transactions"])
    write({"keys/many/0": "new", "keys/many/huge": bytes(600000)})
    refuses("a value beyond the limit stops all writes", "kv_max_value_size")
    api("DELETE", "kv/many/?recurse")


def check_files() -> None:
    stored = {b"true\n": b"true", b"true\r\n": b"true", b"true": b"true", b"true\n\n": b"true\n",
              b"true\r\n\r\n": b"true\r\n", b"\n": b"", b"a\tb \xc3\xa9\n": b"a\tb \xc3\xa9"}
    stored |= {text: text for text in (b"", b"a\nb\n", b"\na\n", b"a\0\n", b"\xff\n", b"a\rb\n")}
    write({f"keys/lines/{i}": text for i, text in enumerate(stored)})
    settles("lines of text are written")
    told(values("lines/") == {f"lines/{i}": value for i, value in enumerate(stored.values())},
         "only a single line of text loses its line end", values("lines/"))
    backups = ["pool~", "#pool#", "pool.orig", "pool.rej", "pool.bak", ".env"]
    others = ["policy/a.hcl", "a.hcl", "shared/a", "README.md", ".git/config", "keys/.gitkeep"]
    write({"keys/left/" + name: "1" for name in ["pool", "db.bak", *backups]} |
          {name: "1" for name in others})
    (SITE / "keys/left/link").symlink_to("../../shared/a")
    output = applies("leftover files are no error", 0, "3 changes made", "-yes")
    told(set(re.findall("skipped site/(.*?):", output)) ==
         {"policy", "a.hcl"} | {"keys/left/" + name for name in backups}, "each is named", output)
    told(set(rows("left/")) == {"left/pool", "left/db.bak", "left/link"}, "and none is a key")
    write({"keys/.gitkeep": "", "policy/a.hcl": READ})
    refuses("a folder with only such files is an error", "nothing to apply")
    write({"keys/.gitkeep": ""})
    applies("but not an empty one", 0, "0 changes")
    for prefix in "lines", "left":
        api("DELETE", f"kv/{prefix}/?recurse")


def check_objects() -> None:
    files: Files = {
        "policies/web.hcl": READ, "policies/README.md": "x",
        "policies/other.json": json.dumps({"Name": "Db", "Rules": READ, "Description": "d",
                                           "Datacenters": ["dc2", "dc1"]}),
        "roles/team.hcl": 'policies = ["web", "db"]\n'
                          'service_identities { service_name = "b", datacenters = ["y", "x"] }\n'
                          'service_identities { service_name = "a" }\n',
        "queries/redis.hcl": 'service { service = "redis", tags = ["b"] }\ndns { ttl = "5s" }\n',
        "entries/a.hcl": 'Kind = "service-splitter"\nName = "web"\nSplits = [{ Weight = 33.33, '
                         'ServiceSubset = "v1" }, { Weight = 66.67, ServiceSubset = "v2" }]\n',
        "entries/b.hcl": 'kind = "service-router"\nname = "web"\nroutes { match { http { '
                         'methods = ["get"] } } destination { request_timeout = "90s" } }\n',
        "entries/c.json": '{ "Kind": "service-resolver", "Name": "web", "Subsets": { "v1": {}, '
                          '"v2": { "OnlyPassing": true } } }',
        "entries/d.hcl": 'Kind = "service-defaults"\nName = "web"\nProtocol = "HTTP"\n',
        "entries/e.hcl": 'Kind = "proxy-defaults"\nName = "global"\nConfig { b = 1, a = "" }\n',
        "entries/f.hcl": 'Kind = "ingress-gateway"\nName = "in"\n'
                         'Listeners { Port = 80, Services { Name = "db" } }\n'}
    for name, text, error in (
            ("policies/x.hcl", 'key "" { policy = "all" }', "site/policies/x.hcl: "),
            ("policies/x.hcl", "", "defines nothing"),
            ("policies/db.hcl", READ, "also defines the policy"),
            ("roles/x.hcl", 'Policies = ["none"]', "the policy none does not exist"),
            ("roles/x.hcl", "Polices = []", 'invalid config key "Polices"'),
            ("queries/x.hcl", 'Token = "t"\nService { Service = "x" }', "must not have a Token"),
            ("roles/x.hcl", 'Name = "a"\nPolicies = ["web"]\nName = "b"\nPolicies = ["db"]',
             'Name "a" in line 1 and "b" in line 3'),
            ("queries/x.json", '[{"Service": {"Service": "x"}}]', "has a list"),
            ("queries/x.json", '// x\n{"Service": {"Service": "x"}}', "cannot have comments"),
            ("queries/x.json", '{\n"Service": "x"}', "line 2: Service is a string, but must be an"),
            ("queries/x.hcl", 'Service { Service = "x", Failover { NearestN = "two" } }',
             "NearestN is a string, but must be a number"),
            ("entries/x.hcl", 'Name = "x"', "needs a Kind"),
            ("entries/x.hcl", 'Kind = "service-resolver"\nName = "x"\nConnectTimeout = "5"',
             "line 3: ConnectTimeout is no duration"),
            ("queries/x.hcl", 'Template { Type = "name_prefix_match", Regexp = "(" }\n'
                              'Service { Service = "x" }', "Bad Regexp"),
            ("queries/x.hcl", 'Template { Type = "name_prefix_match" }\n'
                              'Service { Service = "${nme.full}" }', "unknown variable"),
            ("queries/x.hcl", 'Service { Service = "x", NodeMeta { "a b" = "c" } }', "metadata"),
            ("policies/" + "x" * 129 + ".hcl", READ, "at most 128"),
            ("policies/x.json", '{"Name": "builtin/x", "Rules": ""}', "are reserved"),
            ("entries/x.hcl", 'Kind = "service-splitter"\nName = "x"', "no splits")):
        write(files | {"keys/first/key": "x", name: text})
        refuses(f"{name[:20]} stops all writes: {error}", error)
    write(files)
    settles("objects are written once, in an order that the servers accept")
    write({name: b"\xff\xfe" + str(text).replace("\n", "\r\n").encode("utf-16-le")
           for name, text in files.items()})
    applies("files from Windows are the same objects", 0, "0 changes, 10 unchanged.")

    query = api("GET", "query")[0]
    api("PUT", "query/" + query["ID"], query | {"Token": ADMIN})
    write({"policies/db.hcl": 'node "" { policy = "read" }',
           "queries/redis.json": '{ "Service": { "Service": "cache" } }'})
    output = applies("objects are updated", 0, '+         "Service": "cache"', "-yes", "-diff")
    told(api("GET", "query")[0]["Token"] == ADMIN and ADMIN not in output,
         "a query keeps its token, which is not shown")
    told([sorted(p["Datacenters"]) for p in api("GET", "acl/policies") if p["Name"] == "Db"] ==
         [["dc1", "dc2"]], "a file with only rules keeps the datacenters")
    write({"queries/redis.hcl": 'Service { Service = "other" }'})
    refuses("a hidden token is not removed", "stored query's token",
            token=new_token("queries", 'query_prefix "" { policy = "write" }'))

    api("PUT", "acl/role", {"Name": "used", "Policies": [{"Name": "db"}]})
    api("PUT", "acl/token", {"Roles": [{"Name": "used"}]})
    write({"policies/new.hcl": READ, "roles/new.hcl": 'Policies { Name = "new" }',
           "queries/new.hcl": 'Service { Service = "x" }',
           "entries/d.hcl": 'Kind = "service-defaults"\nName = "web"\nProtocol = "tcp"\n'})
    if DISCO:
        for name, action in ("open", "allow"), ("closed", "deny"):
            api("PUT", "config", {"Kind": "service-intentions", "Name": name,
                                  "Sources": [{"Name": "*", "Action": action}]})
    prune = [f"-prune={folder}/" for folder in ("policies", "roles", "queries", "entries")]
    (SITE / "queries/redis.yaml").write_text("x")
    applies("a skipped file stops pruning", 2, "= query   redis (kept", *prune)
    (SITE / "queries/redis.yaml").unlink()
    unnamed = api("POST", "query", {"Service": {"Service": "x"}, "Session": api(
        "PUT", "session/create", {"Checks": []})["ID"]})["ID"]
    told(unnamed not in ctl("apply", *prune, "site")[1], "a plan hides an unnamed query's ID")
    before = set(objects())
    settles("objects are pruned once", *prune)
    told(api("GET", "query/" + unnamed) is not None, "that query stays")
    told(before - set(objects()) == {
        "policy web", "role team", "query redis", "entry service-splitter/web",
        "entry service-router/web", "entry service-resolver/web"},
        "built-in and linked objects stay", before - set(objects()))
    if DISCO:
        told([e["Name"] for e in api("GET", "config/service-intentions")] == ["closed"],
             "an entry with a deny stays")
    write({"entries/b.hcl": files["entries/b.hcl"]})
    refuses("the servers' objection is reported", "does not permit advanced routing")


def check_switch() -> None:
    def instance(tag: str, status: str) -> None:
        api("PUT", "catalog/register", {
            "Node": tag, "Address": "127.0.0.1", "Service": {"Service": "shop", "Tags": [tag]},
            "Check": {"Name": "c", "ServiceID": "shop", "Status": status}})

    def select(tag: str, service: Any = None, **more: Any) -> None:
        query = {"Service": {"Service": "shop", "Tags": [tag]} | (service or {})} | more
        write({"keys/switch/to": tag, "queries/live.json": json.dumps(query)})

    def is_silent(what: str, *args: str, token: str = ADMIN) -> None:
        got = ctl("apply", "-yes", *args, "site", token=token)
        told(got[0] == 0 and "Warning" not in got[1], what, got)

    rules = 'key_prefix "switch/" { policy = "write" }\nquery "live" { policy = "write" }\n'
    blind = new_token("blind", rules)
    counts = new_token("counts", rules + 'service "shop" { policy = "read" }\n'
                                         'node_prefix "" { policy = "read" }')
    instance("blue", "critical")
    instance("green", "passing")
    select("none")
    is_silent("a new query needs no instances")
    select("blue")
    is_silent("nor does one that has none")
    select("green")
    is_silent("it switches to healthy instances")
    select("green", DNS={"TTL": "5s"})
    is_silent("a token need not count for another change", token=blind)
    select("blue")
    refuses("a switch to no healthy instance stops all writes", "from 1 healthy instance (shop")
    applies("and fails the plan", 1, "add -min=0")
    if DISCO:
        refuses("also for a narrow token", "add -min=0", token=counts)
    applies("a token that cannot count is warned", 2, "may not read all", token=blind)
    select("blue", {"Failover": {"Datacenters": ["dc2"]}})
    applies("so is the user of a failover", 2, "other datacenters")
    select("${name.suffix}", Template={"Type": "name_prefix_match"})
    applies("and of a template", 2, "a template's instances")
    select("blue")
    is_silent("-min=0 switches anyway", "-min=0")
    told([query["Service"]["Tags"] for query in api("GET", "query") if query["Name"] == "live"] ==
         [["blue"]], "and the query has changed")


class Leaderless(http.server.BaseHTTPRequestHandler):
    """An agent that lists one folder, has no values, and has no leader for a write."""
    seen: list[str] = []

    def respond(self, status: int, body: bytes) -> None:
        self.rfile.read(int(self.headers.get("Content-Length", "0")))
        self.seen.append(f"{self.command} {self.path}")
        self.send_response(status)
        self.send_header("X-Disco-ACLs", "none")
        self.end_headers()
        self.wfile.write(body)

    def do_GET(self) -> None:
        if self.path.startswith("/v1/kv/?keys"):
            self.respond(200, b'["vault/"]')
        else:
            self.respond(404, b"")

    def do_PUT(self) -> None:
        self.respond(500, b"No cluster leader")

    def log_message(self, *args: Any) -> None:
        pass


def check_requests() -> None:
    with http.server.HTTPServer(("127.0.0.1", 0), Leaderless) as agent:
        threading.Thread(target=agent.serve_forever, daemon=True).start()
        address = f"-http-addr=127.0.0.1:{agent.server_port}"
        write({f"keys/{i}/{name}": "" for i in range(70) for name in "ab"})
        applies("70 folders are compared", 2, "140 changes", address)
        told({path.split("?")[0] for path in Leaderless.seen} ==
             {f"GET /v1/kv/{i}/" for i in range(70)}, "without other keys", Leaderless.seen[:3])
        Leaderless.seen.clear()
        write({f"keys/{name}{i}": "" for i in range(70) for name in ("port", "var")})
        applies("140 top-level keys are compared", 2, "140 changes", address)
        told([path.split("&")[0] for path in Leaderless.seen] ==
             ["GET /v1/kv/?keys", "GET /v1/kv/p?recurse", "GET /v1/kv/var?recurse"],
             "in few requests, and without that folder", Leaderless.seen[:5])
        write({f"entries/{i}.hcl": f'Kind = "service-defaults"\nName = "s{i}"' for i in range(9)})
        applies("an outage is reported", 1, "No cluster leader", "-yes", address)
        told(Leaderless.seen.count("PUT /v1/config") == 1, "after the first entry")
        agent.shutdown()


def check_tokens() -> None:
    rules = 'key_prefix "team/" { policy = "write" }\nservice "api" { policy = "write" }\n'
    narrow = new_token("narrow", rules)
    partial = new_token("partial", rules + 'key_prefix "team/s" { policy = "deny" }')
    reader = new_token("reader", READ)
    put("team/secret", b"1")
    files: Files = {"keys/team/a": "1", "keys/team/b": "2",
                    "entries/api.hcl": 'Kind = "service-defaults"\nName = "api"'}
    write(files)
    applies("a token that reads part of a folder writes it", 0, "3 changes made", "-yes",
            token=partial)
    refuses("but cannot prune it", "Cannot tell what to prune", "-prune=keys/team/",
            token=partial)
    refuses("nor can it prune entries", "Cannot tell what to prune", "-prune=entries/",
            token=narrow)
    for name, text in (("keys/team/secret", "1"), ("queries/new.hcl", 'Service { Service = "x" }'),
                       ("entries/x.hcl", 'Kind = "service-defaults"\nName = "web"'),
                       ("policies/new.hcl", READ)):
        write(files | {name: text})
        applies(f"a plan fails if {name} is hidden", 1, "Permission denied", token=partial)
    write(files)
    applies("as does one without a token", 1, "Permission denied", token="")
    applies("a narrow token prunes its folder", 0, "- key     team/secret", "-yes",
            "-prune=keys/team/", token=narrow)
    write({"keys/team/a": "3", "keys/team/b": "4"})
    applies("a reader gets a plan", 2, "2 changes", token=reader)
    refuses("and cannot apply it", "Permission denied", token=reader)


def check_conflict() -> None:
    """The plan overfills a pipe, so that the command waits between its reads and writes."""
    for names in ["a"], ["a", "b"]:
        put("race/a", b"old")
        write({"keys/race/" + name: "line\n" * 30000 for name in names})
        with subprocess.Popen([PROGRAM, "apply", "-yes", "-diff", "-token=" + ADMIN, SITE],
                              stdout=subprocess.PIPE, stderr=subprocess.STDOUT) as run:
            assert run.stdout and run.stdout.read(1)
            put("race/a", b"theirs")
            output = run.stdout.read()[-300:]
        told(run.returncode == 1 and values("race/") == {"race/a": b"theirs"},
             f"another client's write stops a change of {len(names)} keys", output)
    api("DELETE", "kv/race/?recurse")


def imports(entries: list[dict[str, Any]]) -> tuple[int, str]:
    return ctl("kv", "import", "-prefix=in", "-", stdin=json.dumps(
        [entry | {"value": base64.b64encode(entry["value"]).decode()} for entry in entries]))


def check_import() -> None:
    def release(count: int, value: bytes) -> list[dict[str, Any]]:
        return [{"key": str(i), "value": value, "flags": 7} for i in range(count)]

    if DISCO:
        ctl("kv", "retention", "set", "in/")
    got = imports(release(60, b"first") + release(60, b"old"))
    told(got[0] == 0 and commits("in/") == 1 and set(values("in/").values()) == {b"old"} and
         rows("in/")["in/0"]["Flags"] == 7 and "split" not in got[1],
         "an import is one transaction, and a key's last entry counts", got)
    got = imports([{"key": "large", "value": bytes(450000)}] + release(200, b"new"))
    told(got[0] == 0 and len(rows("in/")) == 201 and values("in/")["in/large"] == bytes(450000)
         and commits("in/") == (3 if DISCO else 5), "a large import is split", got[1][-300:])
    if DISCO:
        undo = re.search('"discoctl (kv rollback .*)"', got[1])
        got = ctl(*undo[1].split(), "-yes") if undo else got
        told(got[0] == 0 and list(values("in/").values()).count(b"old") == 60,
             "the command that it names undoes it", got[1][-300:])
        imports([{"key": "0", "value": b"2"}, {"key": "t", "value": b"2", "ttl": "1h"},
                 {"key": "1", "value": b"2"}])
        after = rows("in/")
        told(after["in/0"]["ModifyIndex"] == after["in/1"]["ModifyIndex"] and
             "TTL" in after["in/t"], "a key with a TTL does not split the others")
        write({"keys/in/t": "2"})
        applies("a key that has a file must not expire", 2, "it loses its TTL")
    for key in "a\tb", "a\u00a0b":
        got = imports([{"key": key, "value": b""}, {"key": "c", "value": b""}])
        told(got[0] == 1 and "not printable" in got[1] and "in/" + key not in rows("in/"),
             f"{key!a}, which no client could read, is refused", got)
    if DISCO:
        got = imports([{"key": "k" * 40000, "value": b""}, {"key": "c", "value": b""}])
        told(got[0] == 1, "so is a key that fits no URL", got[1][-300:])
    got = ctl("kv", "import", '[{"key": "in/a"}, {"key": "in/b"}]', token="")
    told(got[0] == 1 and "Permission denied" in got[1] and "no token was given" in got[1],
         "a denied import has a hint", got)
    api("DELETE", "kv/in/?recurse")


def check_interruption() -> None:
    """The output overfills a pipe, so that the import cannot end before the signal."""
    put("cut/0", b"old")
    (WORK / "cut.json").write_text(json.dumps(
        [{"key": "cut/0"}] + [{"key": f"cut/{i:0200}"} for i in range(3000)]))
    for number, history in (signal.SIGTERM, DISCO), (signal.SIGINT, False):
        if history:
            ctl("kv", "retention", "set", "cut/")
        with subprocess.Popen([PROGRAM, "kv", "import", "-token=" + ADMIN, "@cut.json"], cwd=WORK,
                              stdout=subprocess.PIPE, stderr=subprocess.PIPE, text=True) as run:
            assert run.stdout and run.stdout.read(1)
            run.send_signal(number)
            error = run.communicate()[1]
        told(run.returncode == -number and f"Stopped after {len(rows('cut/'))} of 3001" in error,
             f"an import reports how far it came before {number.name}", error)
        if history:
            undo = re.search('"discoctl (kv rollback .*)"', error)
            got = ctl(*undo[1].split(), "-yes") if undo else error
            told(values("cut/").get("cut/0") == b"old", "the command that it names undoes it", got)
            ctl("kv", "retention", "delete", "cut/")
        else:
            told("from a backup" in error, "without history, it names the backup", error)
        api("DELETE", "kv/cut/?recurse")


def check_random(seed: int, rounds: int) -> None:
    rng = random.Random(seed)
    folders = ["", "a/", "a/b/", "a/bc/", "ab/", "A/", "é %?#/", "a/.h/"]

    def some_keys() -> dict[str, bytes]:
        return {rng.choice(folders) + rng.choice(["x", "X", "y z", "y+", ".x"]):
                rng.choice([b"", b"1", b"1\n", b"\0" + rng.randbytes(9)])
                for _ in range(rng.randrange(1, 14))}

    def some_objects() -> Files:
        name, word = rng.sample(["p", "q", "r"], 2)
        return {f"queries/{name}.json": json.dumps({"Service": {"Service": word}}),
                f"policies/{name}.hcl": f'key "{word}" {{ policy = "read" }}',
                f"roles/{word}.hcl": f'Policies = ["{name}"]',
                "entries/e.hcl": f'Kind = "service-defaults"\nName = "{name}"'}

    nouns = {"queries/": "query", "policies/": "policy", "roles/": "role", "entries/": "entry"}
    deleted = 0
    for number in range(rounds):
        for key, value in some_keys().items():
            put(key, value, f"flags={rng.choice([0, 0, 5, LOCK_FLAGS])}")
        files = some_keys()
        write({"keys/" + key: value for key, value in files.items()} | some_objects())
        wanted = {key: b"1" if value == b"1\n" else value for key, value in files.items()
                  if "/." not in "/" + key}
        paths = [f for f in folders[1:] if any(k.startswith(f) for k in wanted)
                 and rng.random() < 0.4]
        kinds = [folder for folder in nouns if rng.random() < 0.3]
        args = [f"-prune=keys/{path}" for path in paths] + [f"-prune={k}" for k in kinds]
        (old, old_objects), expected = state(), values() | wanted
        for key in set(old) - set(wanted):
            if key.startswith(tuple(paths)) and "/." not in key and old[key]["Flags"] < 6:
                del expected[key]
                deleted += 1
        first, after = ctl("apply", "-yes", *args, "site"), state()
        second = ctl("apply", "-yes", *args, "site")
        if (first[0] != 0 or second[0] != 0 or state() != after or values() != expected or
                not re.search("^0 changes", second[1], re.MULTILINE) or
                any(row["Flags"] != old[k]["Flags"] for k, row in after[0].items() if k in old) or
                any(name.split()[0] not in [nouns[k] for k in kinds]
                    for name in set(old_objects) - set(after[1]))):
            told(False, f"round {number} of seed {seed}", (args, first, second))
            return
    told(deleted > 0, f"{rounds} random folders are written once, and pruned only as asked")


def check_flat_folder() -> None:
    """The names share their first bytes with each other, and with stored folders."""
    names = [f"f{letter}{i or ''}" for letter in "aé€₤" for i in range(20)] + ["fa1x/a"]
    put("fa5x/other", b"1")
    put("fa1x/old", b"1")
    write({"keys/" + name: name for name in names})
    applies("many top-level keys are written", 0, "81 changes made", "-yes")
    put("fé7", b"edited")
    applies("and compared, beside a path to prune", 0, "2 changes made, 80 unchanged", "-yes",
            "-prune=keys/fa1x/")
    token = new_token("flat", READ + 'key "fé7" { policy = "deny" }')
    applies("a plan fails if one of them is hidden", 1, "Permission denied", token=token)


def check_size() -> None:
    write({f"keys/big/{i // 100}/{i}": f"value {i}" for i in range(10000)})
    applies("10,000 keys are written", 0, "10000 changes made", "-yes")
    start = time.monotonic()
    output = ctl("apply", "-prune=keys/big/", "site")
    told(output == (0, "0 changes, 10000 unchanged.\n"),
         f"and compared, in {time.monotonic() - start:.2f} s", output)


check_keys()
check_files()
check_objects()
check_switch()
check_requests()
check_tokens()
check_conflict()
check_import()
check_interruption()
check_random(int(os.environ.get("SEED", "1")), int(os.environ.get("ROUNDS", "25")))
check_flat_folder()
check_size()
