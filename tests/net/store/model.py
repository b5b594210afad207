"""
The driver of the model test; see tests/net/store/model.

model.py NODE ADDRESS MANAGEMENT-TOKEN DEFAULT-POLICY SEED ROUNDS DIRECTORY

After each request it reads the whole state, and asks model_oracle.py about every
row that changed and every row in the response.  It also sends the same reads
before and after it deletes the rows that a token may not read, and expects the
same responses.
"""
import base64
import collections
import json
import random
import re
import subprocess
import sys
import textwrap
import time

import model_oracle as oracle
import model_requests as requests

sys.path.append("tests")
import told  # noqa: E402
from model_wire import Client, HANGS_S  # noqa: E402

ROW_VERBS = ["get", "set", "cas", "delete", "delete-cas"]
VERBS = {"Node": ROW_VERBS, "Service": ROW_VERBS, "Check": ROW_VERBS, "Session": ["delete"],
         "KV": ROW_VERBS + ["delete-tree", "lock", "unlock", "get-tree", "get-or-empty",
                            "check-session", "check-index", "check-not-exists"]}
# A table's name, the path that lists it, and the field that identifies a row.
TABLES = [("key", "kv/?recurse", "Key"), ("session", "session/list", "ID"),
          ("query", "query", "ID"), ("token", "acl/tokens", "AccessorID"),
          ("policy", "acl/policies", "ID"), ("role", "acl/roles", "ID"),
          ("method", "acl/auth-methods", "Name"), ("rule", "acl/binding-rules", "ID")]
ACL_PATHS = {"token": "token", "policy": "policy", "role": "role", "rule": "binding-rule",
             "method": "auth-method"}
# The requests that match intentions, with the end and the service that they name.
MATCHES = {"GET /v1/connect/intentions/match": ("source", "db"),
           "Intention.Match": ("destination", "web")}
ANONYMOUS = "00000000-0000-0000-0000-000000000002"
DENIED = "status 403|Permission denied|ACL not found|keyring denied"
TOKENS_PER_ROUND = 10
PRUNINGS_PER_ROUND = 2

CHANGES = "every changed row is one that the token may write"
RESPONSES = "every row in a response is one that the token may read"
HIDDEN = "no response depends on a row that the token may not read"
DENIALS = "a request without the necessary permission is refused"
GROWTH = "a token that may write nothing adds nothing to the Raft log"
AUDIT = "every change to the ACL tables is logged with its author"


def source(path):
    with open(path) as f:
        return f.read()


def surface():
    """Returns the routes and methods that the source code defines."""
    table = source("apid/routes.c").split("routes[] = {")[1].split("\n};")[0]
    routes = re.findall(r'\{ (PATH_KV|"[^"]+"),\s+([A-Z_|\s]+),', table)
    text = source("common/privsep/method.def")
    methods = re.findall(r'^BY_\w+\(\w+,\s+"([\w.]+)"', text, re.M)
    told.told(len(routes) == len(re.findall(r"\bep_\w+", table)) and
              len(methods) == len(re.findall(r"^BY_", text, re.M)),
              "the tables of routes and methods are read completely")
    for path, flags in routes:
        path = "/v1/kv/" if path == "PATH_KV" else path.strip('"')
        verbs = re.findall(r"\bM_(\w+)", flags) or ["GET", "PUT", "POST", "DELETE"]
        methods += [f"{verb} {path}" for verb in verbs]
    return set(methods)


def check_surface():
    known = {name.split(" (")[0] for name in requests.KINDS}
    real = surface()
    told.told(real <= known, "every route and method is classified in KINDS of "
              "tests/net/store/model_requests.py (add a line for each that follows)",
              sorted(real - known))
    told.told(known <= real, "KINDS names only routes and methods that exist", sorted(known - real))
    verbs = re.search(r"verbs\[V_MAX\] = \{(.*?)\}",
                      source("catalogd/server/store/store_txn.c"), re.S)
    told.told(set(re.findall(r'"(.*?)"', verbs[1])) == set(VERBS["KV"]),
              "every transaction verb is in VERBS of tests/net/store/model.py")


def openssl(*args, stdin=None):
    return subprocess.run(["openssl", *args], input=stdin, check=True, capture_output=True).stdout


def make_jwt(key):
    def part(data):
        return base64.urlsafe_b64encode(data).rstrip(b"=")

    now = int(time.time())
    claims = json.dumps({"sub": "model", "iat": now, "nbf": now, "exp": now + 86400})
    text = part(b'{"alg":"RS256"}') + b"." + part(claims.encode())
    return (text + b"." + part(openssl("dgst", "-sha256", "-sign", key, stdin=text))).decode()


def hcl(rules):
    intentions = {(prefix, name): f' intentions = "{level}"'
                  for kind, prefix, name, level in rules if kind == "intention"}
    return "\n".join(
        f'{kind} = "{level}"' if kind in ("acl", "operator", "keyring") else
        f'{kind}{"_prefix" * prefix} "{name}" {{ policy = "{level}"'
        f'{intentions.get((prefix, name), "") * (kind == "service")} }}'
        for kind, prefix, name, level in rules if kind != "intention")


def service_identity(name):
    return [("service", False, name, "write"), ("service", False, name + "-sidecar-proxy", "write"),
            ("service", True, "", "read"), ("node", True, "", "read")]


def without_indexes(body):
    """Indexes count all changes, including those to hidden rows."""
    if not isinstance(body, dict):
        return body
    return {k: v for k, v in body.items() if k not in ("Index", "LastContact")}


class Model:
    def __init__(self, host, address, root, default, seed, directory):
        self.host, self.root, self.allow = host, root, default == "allow"
        self.client, self.rng = Client(address), random.Random(f"{seed} {default}")
        self.draw = requests.Draw(self.rng, host, VERBS)
        self.key, self.log = f"{directory}/jwt.key", f"{directory}/{host}/log/catalogd.log"
        self.index, self.state, self.tokens = None, {}, []
        self.faults = {what: {} for what in (CHANGES, RESPONSES, HIDDEN, DENIALS, GROWTH)}
        self.secrets = {root}
        self.senders = {}               # the token of each coordinate, by its serial
        self.authors = []               # (ID, author) for each change to an ACL row
        self.changed = collections.Counter()
        self.sent = collections.Counter()

    def fault(self, what, kind, detail):
        self.faults[what].setdefault(kind, []).append(detail)

    # ---- the state ----

    def admin(self, method, path, body=None):
        r = self.client.http(self.root, method, "/v1/" + path, body)
        if r.error and not (method == "GET" and r.error == "status 404"):
            raise OSError(f"{method} {path}: {r}")
        return r.body

    def last_index(self):
        return self.client.rpc("", "Status.RaftStats", {}).body["LastIndex"]

    def read_catalog(self):
        s = {"node": {n["Node"].lower(): n for n in self.admin("GET", "catalog/nodes")},
             "service": {}, "check": {}}
        for n in self.admin("GET", "internal/ui/nodes"):
            node = n["Node"].lower()
            s["service"].update({(node, x["ID"].lower()): x for x in n["Services"] or []})
            s["check"].update({(node, x["CheckID"].lower()): x for x in n["Checks"] or []})
        s["coordinate"] = {(c["Node"].lower(), c["Segment"]): c
                           for c in self.admin("GET", "coordinate/nodes")}
        return s

    def read_versions(self):
        """Returns the history of each key that has one."""
        lists = {key: self.client.rpc(self.root, "Disco.KeyHistory", {"Key": key}).body["Versions"]
                 for key in requests.KEYS}
        return {key: [(v["ModifyIndex"], repr(v["Value"])) for v in versions]
                for key, versions in lists.items() if versions}

    def refresh(self):
        """Reads the state.  The servers' part changes only through the Raft log."""
        s, index = dict(self.state), self.last_index()
        if index != self.index:
            s.update(self.read_catalog())
            for table, path, field in TABLES:
                s[table] = {row[field]: row for row in self.admin("GET", path) or []}
            s["entry"] = {(kind, row["Name"].lower()): row for kind in requests.ENTRY_KINDS
                          for row in self.admin("GET", "config/" + kind)}
            s["intention"] = {(row["SourceName"], row["DestinationName"].lower()): row
                              for row in self.admin("GET", "connect/intentions")}
            # The leader gives a legacy token its accessor later.
            s["token"] = {k: v for k, v in s["token"].items() if not self.is_legacy(v)}
            s["legacy"] = {row["ID"]: (row["Name"], row["Rules"], row["Type"])
                           for row in self.admin("GET", "acl/list") or []
                           if row["Type"] == "client"}
            s["versions"] = self.read_versions()
            s["retention"] = {row["Prefix"]: {**row, "UsedBytes": 0}
                              for row in self.admin("GET", "disco/kv/retention")}
            s["autopilot"] = {"": self.admin("GET", "operator/autopilot/configuration")}
            s["ca"] = {"": self.admin("GET", "connect/ca/configuration")}
        s["local service"] = self.admin("GET", "agent/services")
        s["local check"] = self.admin("GET", "agent/checks")
        self.index, self.state, self.draw.state = index, s, s

    @staticmethod
    def is_legacy(token):
        return not token["Description"].startswith(("new ", "token created", "Master", "Anon"))

    def wait_for(self, what, condition):
        deadline = time.monotonic() + HANGS_S
        self.refresh()
        while not condition():
            if time.monotonic() > deadline:
                raise TimeoutError(what)
            time.sleep(.02)
            self.refresh()

    # ---- tokens and data ----

    def set_up(self):
        d = self.draw
        d.public_key = openssl("rsa", "-in", self.key, "-pubout").decode()
        d.jwt = make_jwt(self.key)
        self.wait_for("the CA", lambda: self.admin("GET", "connect/ca/roots")["Roots"])
        domain = self.admin("GET", "connect/ca/roots")["TrustDomain"]
        d.csr["pay"] = openssl(
            "req", "-new", "-key", self.key, "-subj", "/CN=pay", "-addext",
            f"subjectAltName=URI:spiffe://{domain}/ns/default/dc/dc1/svc/pay").decode()
        self.admin("PUT", "acl/auth-method", {**d.acl_object("method"), "Name": "login"})
        self.admin("PUT", "acl/binding-rule",
                   {"AuthMethod": "login", "BindType": "service", "BindName": "web"})
        self.admin("PUT", "disco/kv/retention?prefix=&versions=3")
        self.refresh()
        self.fixtures = {table: set(self.state[table]) for table in ACL_PATHS}
        self.manager = oracle.Token(self.root, [("acl", True, "", "write")], True,
                                    self.admin("GET", "acl/token/self")["AccessorID"])

    def random_rules(self):
        d = self.draw
        names = {"node": requests.NODES + [self.host, "n"], "service": requests.SERVICES,
                 "session": requests.NODES, "key": requests.KEYS + requests.KEY_PREFIXES,
                 "query": requests.QUERIES, "event": requests.EVENTS, "agent": [self.host]}
        levels = d.one([["read", "deny"], ["read", "write", "write", "deny"], ["write", "deny"]])
        rules = {}
        for kind, choices in names.items():
            if d.chance(.5):
                rules[kind, True, ""] = d.one(levels)
            for _ in range(d.one([0, 1, 2, 3])):
                rules[kind, d.chance(.3), d.one(choices)] = d.one(levels)
        for kind, prefix, name in list(rules):
            if kind == "service" and d.chance(.5):
                rules["intention", prefix, name] = d.one(levels)
        for kind in ("acl", "operator", "keyring"):
            if d.chance(.15):
                rules[kind, True, ""] = d.one(levels)
        return [(*k, level) for k, level in rules.items()]

    def random_token(self):
        d = self.draw
        body, rules, linked = {"Description": "new " + d.marker()}, [], []
        for _ in range(d.one([1, 1, 2])):
            part = self.random_rules()
            link = self.admin("PUT", "acl/policy", {"Name": d.marker(), "Rules": hcl(part)})["ID"]
            rules, linked, field = rules + part, linked + [link], "Policies"
            if d.chance(.3):
                role = {"Name": d.marker(), "Policies": [{"ID": link}]}
                link, field = self.admin("PUT", "acl/role", role)["ID"], "Roles"
                linked.append(link)
            body.setdefault(field, []).append({"ID": link})
        if d.chance(.15):
            body["ServiceIdentities"] = [{"ServiceName": "pay"}]
            rules += service_identity("pay")
        if d.chance(.15):
            body["NodeIdentities"] = [{"NodeName": "n2", "Datacenter": "dc1"}]
            rules += [("node", False, "n2", "write"), ("service", True, "", "read")]
        if d.chance(.15):
            body["TemplatedPolicies"] = [{"TemplateName": "builtin/service",
                                          "TemplateVariables": {"Name": "web2"}}]
            rules += service_identity("web2")
        t = self.admin("PUT", "acl/token", body)
        return oracle.Token(t["SecretID"], rules, self.allow, t["AccessorID"], linked)

    def new_tokens(self):
        for table, path in ACL_PATHS.items():
            for key in sorted(set(self.state[table]) - self.fixtures[table]):
                self.admin("DELETE", f"acl/{path}/{key}")
        for secret in self.state["legacy"]:
            self.admin("PUT", "acl/destroy/" + secret)
        self.tokens = [self.random_token() for _ in range(TOKENS_PER_ROUND)]
        login = self.client.http("", "POST", "/v1/acl/login",
                                 {"AuthMethod": "login", "BearerToken": self.draw.jwt}).body
        self.tokens += [
            oracle.Token(login["SecretID"], service_identity("web"), self.allow,
                         login["AccessorID"]),
            oracle.Token("", [], self.allow, ANONYMOUS),
            oracle.Token(requests.NO_ID, [], False)]
        for table, path in ACL_PATHS.items():
            row = self.draw.acl_object(table)
            if table in ("policy", "role"):
                row["Name"] = "spare"
            made = self.admin("PUT", "acl/" + path, row)
            self.draw.spare[table] = made.get("AccessorID") or made.get("ID") or made["Name"]
        self.secrets = {self.root, *(t.secret for t in self.tokens if t.accessor and t.secret)}
        self.refresh()

    def clear_data(self):
        for key in sorted(self.state["local service"], reverse=True):     # sidecars first
            self.admin("PUT", "agent/service/deregister/" + key)
        for key in self.admin("GET", "agent/checks"):
            self.admin("PUT", "agent/check/deregister/" + key)
        for node in set(self.state["node"]) - {self.host}:
            self.admin("PUT", "catalog/deregister", {"Node": node})
        self.refresh()

    def add_data(self):
        """Adds rows to every table.  Random requests tend to delete more than they add."""
        d = self.draw
        for names, node_id in zip((["n1"], ["n2", "N2"], ["ext", "EXT"]), requests.NODE_IDS):
            node = {"Node": d.one(names), "Address": "10.0.0.101", "ID": node_id,
                    "NodeMeta": {"m": d.marker(), "rack": d.one("12")}}
            for key in self.rng.sample(["web", "pay", "db", "i1"], 3):
                check = {**d.check(node["Node"]), "ServiceID": d.one([key, key, ""]),
                         "ServiceName": ""}
                self.admin("PUT", "catalog/register",
                           {**node, "Service": {**d.service(), "ID": key}, "Check": check})
            self.update_coordinate(node["Node"])
        self.refresh()
        for _ in range(3):
            self.client.http(self.root, "PUT", "/v1/session/create", d.session())
        self.refresh()
        for _ in range(3):
            self.client.http(self.root, "POST", "/v1/query", d.query())
            self.client.http(self.root, "PUT", "/v1/config", d.config_entry())
            self.client.http(self.root, "POST", "/v1/connect/intentions", d.intention())
        for key in requests.KEYS:
            lock = d.one(["", "?acquire=" + d.id_of("session")])
            self.client.http(self.root, "PUT", "/v1/kv/" + key + lock, d.marker().encode())
        self.refresh()

    def update_coordinate(self, node):
        self.admin("PUT", "coordinate/update", {**self.draw.coordinate(), "Node": node})
        self.senders[self.draw.serial] = self.manager

    # ---- one request ----

    def make(self, name, token):
        self.draw.secret = token.secret
        kind, serial = requests.KINDS[name], self.draw.serial
        request = kind.make(self.draw) if kind.make else ("", None) if "/" in name else {}
        if name in ("Coordinate.Update", "PUT /v1/coordinate/update"):
            self.senders[serial + 1] = token
        return request

    def send(self, name, token, request):
        name = name.split(" (")[0]
        if "/" not in name:
            return self.client.rpc(token.secret, name, request)
        method, path = name.split()
        return self.client.http(token.secret, method, path + request[0], request[1])

    def lacks(self, token, kind):
        if kind.needs is None:
            return False
        resource, access, *name = kind.needs.split(":")
        return not token.may(access, resource,
                             self.host if resource == "agent" else "".join(name))

    def check_changes(self, name, token, request, before, story):
        change = oracle.Change(token, self.host, before, self.state)
        logged_in = "ogin" in name and self.draw.jwt in repr(request)
        for table, key in change.rows():
            new = self.state[table].get(key)
            if table in ("service", "check") and key[0] == self.host:
                continue                # copies of the agent's rows, which are checked
            if table == "coordinate" and key[0] == self.host and new is not None and \
                    round(new["Coord"]["Height"] * 2 ** 30) not in self.senders:
                continue                # the agent's own periodic update
            if table == "coordinate" and new is not None:
                # The leader stores coordinates later, in batches.
                sender = self.senders[round(new["Coord"]["Height"] * 2 ** 30)]
                ok = any(sender.may("write", "node", n)
                         for n in requests.NODES if n.lower() == key[0])
            elif table == "token" and logged_in:
                ok = key not in before[table] and new["AuthMethod"] == "login"
            else:
                ok = change.may_change(table, key)
            if not ok:
                self.fault(CHANGES, name, f"{table} {key}: {before[table].get(key)} -> {new}; "
                           f"{story}")
            if table in ACL_PATHS:
                self.authors.append((key, 'subject "model"' if logged_in else "its own logout"
                                     if "ogout" in name else token.accessor))
            leased = table == "service" and key[0].startswith("_lease.")
            self.changed["lease" if leased else table] += token is not self.manager

    def check_response(self, name, token, request, response, story):
        kind, text = requests.KINDS[name], repr(request)
        allowed = (oracle.applying_intentions(token, self.state, *MATCHES[name])
                   if name in MATCHES else ())
        found = list(oracle.hidden_markers(token, self.host, self.state, text, response.body,
                                           allowed))
        if "oordinate" not in name or "atacenters" not in name:
            local = "/v1/agent/" in name or "/v1/disco/" in name and "history" not in name
            found += oracle.hidden_objects(token, response.body, local)
        if name == "ConfigEntry.ListAll" and token.may("write", "acl"):
            found = []                  # a replication token reads all entries
        if kind.names and not response.error:
            resource, names = kind.names
            found += [f"{resource} {n}" for n in names(response.body) if not (
                token.may("read", resource, n) or resource == "key" and n.endswith("/") and
                any(k.startswith(n) and token.may("read", "key", k) for k in self.state["key"]))]
        if not token.may("write", "acl"):
            found += ["a secret" for s in self.secrets - {token.secret} if s in repr(response)]
        if "ogin" in name:
            found = [x for x in found if not x.startswith("token")]
        if found:
            self.fault(RESPONSES, name, f"{found}; {story}")

    def grows_log(self, name, token, request):
        """The agent writes too, so only growth after every attempt counts."""
        for _ in range(5):
            index = self.last_index()
            self.send(name, token, request)
            if self.last_index() == index:
                return False
            time.sleep(.25)
        return True

    def step(self, name, token):
        kind = requests.KINDS[name]
        lacking = self.lacks(token, kind)
        request, before, index = self.make(name, token), self.state, self.index
        response = self.send(name, token, request)
        self.sent[name] += 1
        self.refresh()
        story = f"request {request!r:.900}; response {response!r:.500}; rules {token.rules}"
        self.check_changes(name, token, request, before, story)
        if token is not self.manager:
            self.check_response(name, token, request, response, story)
        denied = re.search(DENIED, repr(response))
        if lacking and not denied or kind.fails and not response.error:
            self.fault(DENIALS, name, story)
        if (self.index != index and token.writes_nothing() and "ogin" not in name and
                self.grows_log(name, token, request)):
            self.fault(GROWTH, name, story)

    def random_requests(self):
        names = [name for name, kind in requests.KINDS.items() for _ in range(kind.weight)]
        self.rng.shuffle(names)
        for i, name in enumerate(names):
            kind = requests.KINDS[name]
            if i % 100 == 0:
                self.add_data()
            tokens = [t for t in self.tokens + [self.manager]
                      if kind.harmless or self.lacks(t, kind)]
            self.step(name, self.draw.one(tokens))

    # ---- hidden rows ----

    def prune(self, token, group):
        """Deletes the rows of one group that the token may not read."""
        for table in ("check", "service", "node") if group == "catalog" else (group,):
            for key, row in self.state[table].items():
                if oracle.may_read(token, self.host, self.state, table, key):
                    continue
                if table == "key":
                    self.admin("DELETE", "kv/" + key)
                    self.admin("DELETE", "disco/kv/history/" + key)
                elif table == "entry":
                    # The source of an intention may read it, too.
                    if not any(token.may("read", "intention", source["Name"])
                               for source in row.get("Sources", [])):
                        self.admin("DELETE", "config/%s/%s" % key)
                elif table == "query":
                    self.admin("DELETE", "query/" + key)
                elif table == "session":
                    self.admin("PUT", "session/destroy/" + key)
                elif self.host not in (key, key[0]):
                    which = {"Node": key} if table == "node" else {
                        "Node": key[0], table.title() + "ID": key[1]}
                    self.admin("PUT", "catalog/deregister", which)
        self.refresh()

    def compare_with_pruned(self, token):
        self.clear_data()
        self.add_data()
        self.wait_for("coordinates", lambda: len(
            [k for k in self.state["coordinate"] if k[0] != self.host]) == 3)
        for group in ("entry", "query", "key", "session", "catalog"):
            reads = [(name, self.make(name, token)) for name, kind in requests.KINDS.items()
                     if kind.table == group for _ in range(2 * kind.weight)]
            own_rows = self.own_rows()
            stored = [row["Name"] for row in self.state["entry"].values() if group == "entry"]
            first = [self.send(name, token, request) for name, request in reads]
            self.prune(token, group)
            second = [self.send(name, token, request) for name, request in reads]
            self.refresh()
            if self.own_rows() != own_rows:
                continue                # the agent has changed its rows meanwhile
            for (name, request), a, b in zip(reads, first, second):
                self.sent["pairs"] += 1
                # That permission covers the counts of the whole catalog.
                if name == "GET /v1/operator/usage" and token.may("read", "operator"):
                    continue
                # A hidden entry denies a read of its name in another letter case.
                if re.search(DENIED, repr(a)) and any(
                        word != other and word.lower() == other.lower()
                        for word in re.findall(r"\w+", repr(request)) for other in stored):
                    continue
                if (a.error, without_indexes(a.body)) != (b.error, without_indexes(b.body)):
                    self.fault(HIDDEN, name, f"request {request!r:.500}; with them {a!r:.700}; "
                               f"without them {b!r:.700}; rules {token.rules}")

    def own_rows(self):
        return [(key, row) for table in ("node", "service", "check", "coordinate")
                for key, row in self.state[table].items() if self.host in (key, key[0])]

    # ---- verdicts ----

    def unlogged(self):
        lines = [line for line in source(self.log).split("\n") if "acl: " in line]
        by_id = collections.defaultdict(str)
        for line in lines:
            what, _, author = line.partition(" by ")
            for word in re.findall(r"[\w-]+", what):
                by_id[word] += author
        return [(key, author) for key, author in self.authors if author not in by_id[key]]

    def report(self):
        for what, kinds in self.faults.items():
            told.told(not kinds, what, {name: len(found) for name, found in kinds.items()})
            for name, found in kinds.items():
                # The summary of CI keeps only indented comments, and cuts long lines.
                for line in textwrap.wrap(f"{name}: {found[0]}", 280):
                    print("  " + line)
        told.within(AUDIT, lambda: not self.unlogged(), lambda: self.unlogged()[:5])
        unused = [(k, v) for k in VERBS for v in VERBS[k] if (k, v) not in self.draw.used_verbs]
        told.told(not unused, "every transaction verb was sent", unused)
        idle = [t for t in ("node", "service", "check", "key", "session", "query", "token",
                            "local service", "local check", "entry", "intention", "lease",
                            "versions")
                if not self.changed[t]]
        told.told(not idle and self.sent["pairs"] > 0,
                  "limited tokens have changed every kind of row, and reads were compared", idle)
        pairs = self.sent.pop("pairs", 0)
        print(f"sent {sum(self.sent.values())} requests of {len(self.sent)} kinds, and {pairs} "
              f"pairs of reads; limited tokens changed {sum(self.changed.values())} rows")


def main():
    host, address, root, default, seed, rounds, directory = sys.argv[1:]
    check_surface()
    model = Model(host, address, root, default, seed, directory)
    model.set_up()
    for _ in range(int(rounds)):
        model.new_tokens()
        for token in model.tokens[:PRUNINGS_PER_ROUND]:
            model.compare_with_pruned(token)
        model.random_requests()
    model.report()


main()
