"""The same requests to two agents in the same state, the answers compared.

    differential.py CONSUL DISCO SEED N OUT

First every group of the table, then N requests as SEED has it, in episodes that
begin with the same state.  Differences that differential.except does not
explain go to OUT, and so do its rows that no difference of the first part
needs any more."""
import http.client
import json
import os
import random
import re
import sys
import time

HERE = os.path.dirname(os.path.abspath(__file__))
sys.path[:0] = [HERE, HERE + "/../golden"]
import compare      # noqa: E402
import differential_table as table     # noqa: E402

IGNORED = {"Date", "Content-Length", "Transfer-Encoding", "Connection", "Age"}
GIVEN = ("5ba1ab1e-d15c-0000-0000-00000000d1ff", "40e4a748-2192-161a-0510-9bf59fe950b5",
         "00000000-0000-0000-0000-000000000000")   # ids that are not made up by an agent
SETTLE_S = 30           # after a change of an agent's, until the servers have it
FULL_SYNC_S = 180       # Consul's full sync runs every one to two minutes
SLOW_S = 1
EPISODE = 40
MAX_SHOWN = 160
# Consul refuses these.  disco must treat them as Consul treats null.
EMPTY_DURATION = re.compile(r'("(?:interval|timeout|deregister_?critical_?service_?after)"): ""', re.I)


class Peer:
    """One of the two: its connection, and what it called things."""

    def __init__(self, address):
        self.address, self.names, self.conn = address, {}, None

    def filled(self, text):
        return re.sub(r"\{(\$\w+)\}", lambda m: self.names.get(m[1], m[1]), text)

    def once(self, method, path, body, headers):
        if self.conn is None:
            self.conn = http.client.HTTPConnection(self.address, 8500, timeout=15)
        c = self.conn
        c.putrequest(method, path, skip_accept_encoding=True)
        for k, v in headers.items():
            c.putheader(k, v)
        if body is not None:
            c.putheader("Content-Length", str(len(body)))
        c.endheaders(body)
        r = c.getresponse()
        text = r.read()
        if r.will_close:
            self.close()
        return r.status, dict(r.getheaders()), text.decode("utf-8", "surrogateescape")

    def close(self):
        if self.conn is not None:
            self.conn.close()
        self.conn = None

    def send(self, method, path, body=None, headers=None):
        path = self.filled(path)
        if isinstance(body, str):
            body = self.filled(body).encode("utf-8", "surrogateescape")
        for _ in range(2):
            try:
                return self.once(method, path, body, headers or {})
            except (http.client.HTTPException, OSError) as e:
                self.close()
                error = e
        return 0, {}, f"{type(error).__name__}"

    def get(self, path):
        return json.loads(self.send("GET", path)[2])

    def put(self, path, body=None):
        return self.send("PUT", path, body)

    def await_node_meta(self):
        """Waits until the catalog has the metadata of the agent's node.

        Consul drops the metadata when a reload begins, and loads it again only
        if the reload succeeds.  A full sync in between removes it from the
        catalog, and only the next full sync puts it back."""
        deadline = time.monotonic() + FULL_SYNC_S
        while not self.get("/v1/catalog/node/node1")["Node"]["Meta"]:
            if time.monotonic() > deadline:
                sys.exit(f"the catalog of {self.address} has no node metadata {FULL_SYNC_S} s after a reload")
            time.sleep(0.5)

    def clear(self):
        self.names = {}
        self.put("/v1/agent/maintenance?enable=false")
        for what in "service", "check":
            # Only disco can deregister the others, and both must keep the same state.
            for name in filter(str.isprintable, self.get(f"/v1/agent/{what}s")):
                self.put(f"/v1/agent/{what}/deregister/{table.quoted(name)}")
        for s in self.get("/v1/session/list"):
            self.put("/v1/session/destroy/" + s["ID"])
        for q in self.get("/v1/query"):
            self.send("DELETE", "/v1/query/" + q["ID"])
        self.send("DELETE", "/v1/kv/?recurse")
        for n in self.get("/v1/catalog/nodes"):
            if n["Node"] != "node1":
                self.put("/v1/catalog/deregister", json.dumps({"Node": n["Node"]}))
        # What the agent still has, for no path can say its id, it would bring
        # back within a minute, each at a time of its own.
        kept = {"consul", "serfHealth", *self.get("/v1/agent/services"), *self.get("/v1/agent/checks")}
        for what, key in (("service", "ServiceID"), ("check", "CheckID")):
            rows = self.get("/v1/catalog/node/node1")["Services"].values() \
                if what == "service" else self.get("/v1/health/node/node1")
            for row in rows:
                name = row.get("ID", row.get("CheckID"))
                if name not in kept:
                    self.put("/v1/catalog/deregister", json.dumps({"Node": "node1", key: name}))


def masked_text(text, peer):
    text = text.replace("10.0.0.3", "10.0.0.2").replace("[http2 http]", "[http http2]")  # of a map
    known = {v: k for k, v in peer.names.items()}
    text = compare.UUID.sub(
        lambda m: known.get(m[0], m[0] if m[0] in GIVEN else "<uuid>"), text)
    text = re.sub(r"(index|Index is stale|last contact) \d+", r"\1 <n>", text)
    return text


def masked(value, key=""):
    if isinstance(value, dict):
        out = {k: masked(v, k) for k, v in value.items()}
        # When the agent's own node is written again is a race of its own.
        if "CreateIndex" in value and "ModifyIndex" in value and value.get("Node") != "node1":
            out["ModifyIndex"] = "as created" if value["CreateIndex"] == value["ModifyIndex"] else "later"
        return out
    if isinstance(value, list):
        return [masked(v) for v in value]
    if key.endswith("Index") and isinstance(value, int) and key != "LockIndex":
        return min(value, 1)
    if key in ("Coord", "Vec", "Adjustment", "Error", "Height"):
        return "<measured>"
    if key in ("StableSince", "LastContact", "LTime", "LastTerm"):
        return "<varies>"
    if isinstance(value, str):
        if key in ("ContentHash", "Hash") and value:
            return "<hash>"
        return value
    return value


def in_order(path, value):
    """What comes in no order, in one."""
    if re.match("/v1/(session|query)", path):
        if isinstance(value, list) and value and isinstance(value[0], dict) and "CreateIndex" in value[0]:
            value.sort(key=lambda row: row["CreateIndex"])
        if isinstance(value, dict) and isinstance(value.get("Nodes"), list):
            value["Nodes"].sort(key=lambda n: (n["Node"]["Node"], n["Service"]["ID"]))
    if path.startswith("/v1/agent/health/"):
        rows = value if isinstance(value, list) else [value]
        for row in rows:
            if isinstance(row, dict) and row.get("Checks"):
                row["Checks"].sort(key=lambda c: c["CheckID"])
        rows.sort(key=lambda row: row["Service"]["ID"] if row.get("Service") else "")
    if path == "/v1/catalog/node/node1" and isinstance(value, dict):
        for row in value["Services"].values():      # Consul may write one again with its checks
            row["ModifyIndex"] = row["CreateIndex"]
    if path.startswith("/v1/catalog/services") and isinstance(value, dict):
        value = {k: sorted(v) for k, v in value.items()}
    if path.startswith("/v1/internal/ui/services") and isinstance(value, list):
        for row in value:
            for k in "Tags", "Nodes", "ExternalSources":
                if row.get(k):
                    row[k].sort()
    return value


def headers_of(headers):
    out = {k: v for k, v in headers.items() if k not in IGNORED}
    if out.get("X-Consul-Index", "0") not in ("0", "1"):
        out["X-Consul-Index"] = "<n>"
    if out.get("X-Consul-Contenthash"):
        out["X-Consul-Contenthash"] = "<hash>"
    return out


class Answer:
    def __init__(self, peer, path, status, headers, text):
        self.status, self.raw = status, text
        self.headers = headers_of(headers)
        self.text = masked_text(text, peer)
        self.json = None
        if headers.get("Content-Type") == "application/json":
            try:
                self.json = [masked(in_order(path, json.loads(self.text)))]
            except ValueError:
                pass


def differences(path, a, b):
    found = compare.compare(a.status, b.status, "status")
    found += compare.compare(a.headers, b.headers, "headers")
    if a.json is not None and b.json is not None:
        found += compare.compare(a.json[0], b.json[0], "json")
        if not found:
            a, b = (re.sub(r'(Index":\s*)\d+', r"\1n", x.text) for x in (a, b))
            if a != b and sorted(a) == sorted(b) and not (path.startswith(table.UNORDERED)):
                found.append("json: keys in another order")
    else:
        found += compare.compare(a.text, b.text, "text")
    return [f.replace("recorded", "Consul").replace("ours", "disco") for f in found]


class Table(compare.Differences):
    """A name is a request, which has braces of its own: either is "A || B"."""

    def __init__(self, path):
        self.rows, self.failed, self.checked = [], 0, 0
        with open(path) as f:
            for line in f:
                if line.strip() and not line.startswith("#"):
                    names, what, _ = line.rstrip("\n").split(" | ")
                    names = "|".join(map(re.escape, names.split(" || ")))
                    self.rows.append([self.pattern(names), self.pattern(re.escape(what)), line.strip(), 0])


class Run:
    def __init__(self, consul, disco, out):
        self.consul = Peer(consul)
        self.peers = [self.consul, Peer(disco)]
        self.table = Table(HERE + "/differential.except")
        self.out = open(out, "w")
        self.files = os.path.dirname(out) + "/files"
        self.asked = self.failed = 0
        self.written = 0        # when, by the monotonic clock

    def both(self, method, path, body, headers):
        bodies = [body, body]
        if path.endswith("/register") and isinstance(body, str):
            bodies[0] = EMPTY_DURATION.sub(r"\1: null", body)
            # disco accepts this key too, as later versions do.
            bodies[0] = bodies[0].replace('"mesh_gateway"', '"MeshGateway"')
        return [Answer(p, path, *p.send(method, path, b, headers)) for p, b in zip(self.peers, bodies)]

    def save(self, name, answers):
        for peer, answer in zip(self.peers, answers):
            try:
                peer.names["$" + name] = json.loads(answer.raw)["ID"]
            except (ValueError, KeyError, TypeError):
                pass

    def ask(self, method, path, body=None, headers=None, save=None):
        """False: they answered otherwise, in a way that nothing explains."""
        if isinstance(body, (dict, list)):
            body = json.dumps(body)
        self.asked += 1
        start = time.monotonic()
        answers = self.both(method, path, body, headers)
        self.status = answers[0].status
        if time.monotonic() > start + SLOW_S:
            print(f"{time.monotonic() - start:.1f} s: {method} {path} {body}"[:200])
        if save:
            self.save(save, answers)
        found = differences(path, *answers)
        shown = (body if isinstance(body, str) else repr(body)[:60] if body else "").encode("unicode_escape").decode()
        name = f"{method} {path} {' '.join(f'{k}: {v}' for k, v in (headers or {}).items())} {shown}".rstrip()
        if method != "GET" and path.startswith("/v1/agent/") and answers[0].status == 200:
            self.written = time.monotonic()
        while method == "GET" and self.table.unexpected(name, found) and \
                time.monotonic() < self.written + SETTLE_S:
            time.sleep(0.1)
            found = differences(path, *self.both(method, path, body, headers))
        left = self.table.unexpected(name, found)
        if left and method != "GET":
            self.written = 0        # what follows from that need not settle
        if left:
            self.failed += 1
            print(f"{self.group}: {name[:600]}", file=self.out)
            for what in left[:6]:
                print(f"    {what}", file=self.out)
            self.out.flush()
        return not left

    def clear(self):
        for p in self.peers:
            p.clear()

    def fixed(self):
        only = os.environ.get("ONLY", "").split()
        for name, steps in table.GROUPS:
            if only and name not in only:
                continue
            start, before = time.monotonic(), self.asked
            self.group = name
            self.clear()
            for _ in self.steps(steps()):
                pass
            print(f"{name}: {self.asked - before} requests, {time.monotonic() - start:.1f} s")
        if not only:
            for row in self.table.rows:
                if row[3] == 0:
                    self.failed += 1
                    print(f"no longer differs: {row[2]}", file=self.out)

    def define(self, name, text):
        """The one file of definitions that both agents read."""
        for old in os.listdir(self.files):
            os.unlink(f"{self.files}/{old}")
        with open(f"{self.files}/{name}", "w") as f:
            f.write(text)

    def steps(self, steps):
        half = False
        for method, path, *rest in steps:
            body, headers, save = (rest + [None] * 3)[:3]
            if method == "FILE":
                self.define(path, body)
                self.ask("PUT", "/v1/agent/reload")
                # Of a file that both refuse, Consul keeps a half.
                half = self.status != 200
                if not half:
                    self.consul.await_node_meta()
                continue
            if half and method == "GET":
                continue
            yield method, self.ask(method, path, body, headers, save)

    def episode(self, number):
        """Ends early once a write was answered otherwise: their states differ."""
        self.group = f"EPISODE={number}"
        self.clear()
        for method, alike in self.steps(table.episode(random.Random(number), EPISODE)):
            if not alike and method != "GET":
                break

    def chance(self, seed, n):
        rng, end = random.Random(seed), self.asked + n
        while self.asked < end:
            self.episode(rng.getrandbits(32))


def main():
    consul, disco, seed, n, out = sys.argv[1:]
    run = Run(consul, disco, out)
    if "EPISODE" in os.environ:
        run.episode(int(os.environ["EPISODE"]))
    else:
        run.fixed()
        if "ONLY" not in os.environ:
            run.chance(seed, int(n))
    print(f"{run.asked} requests, {run.failed} answered otherwise")
    return run.failed != 0


if __name__ == "__main__":
    sys.exit(main())
