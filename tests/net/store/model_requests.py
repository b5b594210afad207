"""
The requests of the model test, one kind for each HTTP route and RPC method.

To classify a new route or method, add one line to KINDS at the end of this file.
"""
import collections
import urllib.parse

# Few names, so that they collide, and some that differ only in case.
NODES = ["n1", "n2", "N2", "ext", "EXT"]
NODE_IDS = ["aa%d11111-2222-4333-8444-555555555555" % i for i in range(3)]
SERVICES = ["web", "WEB", "web2", "pay", "db", "DB"]
IDS = ["web", "pay", "PAY", "db", "i1", "I1"]
CHECKS = ["c1", "C1", "c2", "service:web", "service:pay"]
KEYS = ["a", "a/1", "a/b/1", "a/b/2", "A/1", "b/1", "b/c/1"]
KEY_PREFIXES = ["", "a", "a/", "a/b/", "b/"]
QUERIES = ["q1", "Q1", "q2", "find"]
EVENTS = ["deploy", "reboot"]
STATES = ["passing", "passing", "warning", "critical"]
NO_ID = "dddddddd-dddd-4ddd-8ddd-dddddddddddd"
ENTRY_KINDS = ["service-defaults", "service-intentions", "proxy-defaults", "terminating-gateway",
               "exported-services"]
DAY_NS = 86400 * 10 ** 9
BAD_VERBS = ["getx", "check-x", "", "SET"]

# make(draw) returns an RPC's body, or the rest of a path and a body.
# needs:    without this permission, the request must be denied.
# harmless: it is also sent with tokens that have the permission.
# table:    the response must not depend on hidden rows of this table.
# names:    the resource and a function, for a response that lists bare names.
Kind = collections.namedtuple("Kind", "make needs harmless table names weight fails",
                              defaults=(None, True, None, None, 1, False))


class Draw:
    """Random parts of requests.  The driver keeps state up to date."""

    def __init__(self, rng, host, verbs):
        self.rng, self.host, self.verbs = rng, host, verbs
        self.state, self.serial, self.jwt, self.csr = None, 0, "", {}
        self.public_key, self.secret = "", ""
        self.spare = {}                 # the ACL rows that requests may change
        self.used_verbs = set()

    def one(self, choices):
        return self.rng.choice(choices)

    def chance(self, p):
        return self.rng.random() < p

    def some(self, **fields):
        return {k: v for k, v in fields.items() if self.chance(.4)}

    def marker(self):
        self.serial += 1
        return f"mark{self.serial}x"

    def id_of(self, table):
        rows = sorted(self.state[table].items(), key=lambda kv: kv[1]["CreateIndex"])
        return self.one([k for k, _ in rows] * 4 + [NO_ID])

    def index_of(self, table, key):
        return self.state[table].get(key, {}).get("ModifyIndex", 0) + self.chance(.1)

    def any_node(self):
        return self.one(NODES + [self.host, "aa", "aa1", NODE_IDS[0]])

    def node(self):
        return {"Node": self.one(NODES), "ID": self.one(NODE_IDS + [""] * 3),
                "Address": self.one(["10.0.0.101", "10.0.0.102"])}

    def service(self):
        s = {"ID": self.one(IDS + [""]), "Service": self.one(SERVICES), "Port": 80,
             "Tags": [self.one("xy")], "Meta": {"m": self.marker()}}
        if self.chance(.15):
            s.update(Kind="connect-proxy", Proxy={"DestinationServiceName": self.one(SERVICES)})
        return s

    def check(self, node):
        here = sorted(k[1] for k in self.state["service"] if k[0] == node.lower())
        return {"Node": node, "CheckID": self.one(CHECKS + [""]), "Name": self.one(CHECKS),
                "Status": self.one(STATES), "ServiceID": self.one(here * 2 + ["", self.one(IDS)]),
                "ServiceName": self.one(SERVICES), "Notes": self.marker()}

    def registration(self):
        r = {**self.node(), "SkipNodeUpdate": self.chance(.6),
             "NodeMeta": {"m": self.marker(), "rack": self.one("12")}}
        return {**r, **self.some(Service=self.service(), Check=self.check(r["Node"]),
                                 Checks=[self.check(r["Node"])])}

    def deregistration(self):
        return {"Node": self.one(NODES), **self.one([
            {}, {"ServiceID": self.one(IDS)}, {"CheckID": self.one(CHECKS)},
            {"ServiceID": self.one(IDS), "CheckID": self.one(CHECKS)}])}

    def lease(self):
        """The TTL outlasts the test.  Most requests name a lease that exists."""
        held = [(row["Service"], row["ID"]) for key, row in sorted(self.state["service"].items())
                if key[0].startswith("_lease.")]
        name, key = self.one(held[:3] + [(self.one(SERVICES), self.one(IDS))])
        return {"Name": self.one([name, name, name.swapcase()]), "ID": key,
                "Address": "10.0.0.103", "Meta": {"m": self.marker()}}

    def lease_write(self):
        return {"Op": self.one(["register", "register", "revive", "deregister", "get"]),
                "Lease": {**self.lease(), "TTL": DAY_NS}}

    def coordinate(self):
        """The height tells the driver which request stored the coordinate."""
        self.serial += 1
        return {"Node": self.one(NODES), "Coord": {
            "Vec": [self.rng.random() for _ in range(8)], "Error": 1.0, "Adjustment": 0.0,
            "Height": self.serial / 2 ** 30}}

    def entry(self, verb):
        key = self.one(KEY_PREFIXES if verb.endswith("tree") else KEYS)
        return {"Key": key, "Value": self.marker().encode(), "Session": self.id_of("session"),
                "ModifyIndex": self.index_of("key", key)}

    def verb(self, kind, among):
        verb = self.one(BAD_VERBS if self.chance(.03) else among)
        self.used_verbs.add((kind, verb))
        return verb

    def operation(self, rpc, kinds, only_reads):
        kind, node = self.one(kinds), self.one(NODES)
        verbs = self.verbs[kind]
        reads = [v for v in verbs if v.startswith("get")]
        verb = self.one(reads) if only_reads else self.verb(kind, verbs)
        if kind == "KV":
            e = self.entry(verb)
            if not rpc:
                e["Index"] = e.pop("ModifyIndex")
            op = {"DirEnt": e} if rpc else e
        elif kind == "Node":
            op = {"Node": {**self.node(), "Node": node, "Meta": {"m": self.marker()},
                           "ModifyIndex": self.index_of("node", node.lower())}}
        elif kind == "Service":
            s = self.service()
            s["ModifyIndex"] = self.index_of("service", (node.lower(), s["ID"].lower()))
            op = {"Node": node, "Service": s}
        elif kind == "Check":
            c = self.check(node)
            c["ModifyIndex"] = self.index_of("check", (node.lower(), c["CheckID"].lower()))
            op = {"Check": c}
        else:
            op = {"Session": {"ID": self.id_of("session"), "Node": node}}
        return {kind: {"Verb": verb, **op}}

    def transaction(self, rpc, kinds=None, only_reads=False):
        kinds = kinds or ["KV", "Node", "Service", "Check"] * 3 + ["Session"] * rpc
        ops = [self.operation(rpc, kinds, only_reads) for _ in range(self.one([1, 1, 1, 2, 3]))]
        return {"Ops": ops} if rpc else ("", ops)

    def key_write(self):
        verb = self.verb("KV", self.verbs["KV"])
        return {"Op": verb, "DirEnt": self.entry(verb)}

    def version(self):
        """Returns a key and the index of one of its versions, which may be missing."""
        key = self.one(KEYS)
        return key, self.one([index for index, _ in self.state["versions"].get(key, [])] + [1])

    def session(self):
        node = self.one(NODES)
        checks = sorted(k[1] for k in self.state["check"] if k[0] == node.lower())
        # A lock delay would make later locks, and so the random sequence, depend on time.
        return {"Node": node, "Name": self.marker(), "LockDelay": 0,
                "Behavior": self.one(["release", "delete"]),
                "NodeChecks": [self.one(checks)] if checks and self.chance(.5) else []}

    def query(self):
        q = {"Name": self.one(QUERIES + ["", ""]),
             "Service": {"Service": self.one(SERVICES), "IgnoreCheckIDs": [self.marker()]}}
        if q["Name"] == "" or self.chance(.2):
            q["Session"] = self.id_of("session")
        if self.chance(.15):
            q["Template"] = {"Type": "name_prefix_match"}
        return q

    def query_write(self):
        op = self.one(["create", "create", "update", "delete", "get"])
        query = {} if op == "delete" and self.chance(.7) else self.query()
        return {"Op": op, "Query": {**query, "ID": "" if op == "create" else self.id_of("query")}}

    def config_entry(self):
        entry = {"Kind": self.one(ENTRY_KINDS), "Name": self.one(SERVICES),
                 "Meta": {"m": self.marker()}}
        if entry["Kind"] == "service-intentions":
            entry.update(Meta={}, Name=self.one(SERVICES + ["*"]), Sources=[
                {"Name": self.one(SERVICES), "Action": "deny", "Description": self.marker()}])
        return entry

    def config_write(self):
        entry = self.config_entry()
        return {"Kind": entry["Kind"], "Op": self.one(["upsert", "delete", "replicate"]),
                "Entry": entry}

    def intention(self):
        return {"SourceName": self.one(SERVICES + ["*"]), "SourceType": "consul",
                "DestinationName": self.one(SERVICES + ["*"]),
                "Action": self.one(["allow", "deny"]), "Description": self.marker()}

    def intention_id(self):
        rows = sorted(self.state["intention"].items())
        return self.one([row["ID"] for _, row in rows if "ID" in row] * 4 + [NO_ID])

    def intention_write(self):
        op = self.one(["create", "update", "upsert", "delete", "delete-all"])
        by_id = op == "update" or op == "delete" and self.chance(.5)
        return {"Op": op, "Intention": {**self.intention(),
                                        "ID": self.intention_id() if by_id else ""}}

    def pair(self):
        return f"?source={self.one(SERVICES)}&destination={self.one(SERVICES + ['*'])}"

    def local_service(self):
        s = self.service()
        s["Name"] = s.pop("Service")
        if self.chance(.2):
            s["Connect"] = {"SidecarService": {"Check": {"TTL": "24h"}, **self.some(
                Name=self.one(SERVICES), Proxy={"DestinationServiceName": self.one(SERVICES)})}}
        return {**s, **self.some(Check={"CheckID": self.one(CHECKS + [""]), "TTL": "24h",
                                        "Notes": self.marker()})}

    def local_check(self):
        return {"ID": self.one(CHECKS + [""]), "Name": self.one(CHECKS), "TTL": "24h",
                "Notes": self.marker(), "ServiceID": self.one([""] + self.local("service"))}

    def local(self, what):
        return sorted(self.state["local " + what]) * 3 + IDS[:1]

    def selection(self, filters=()):
        """The fields of an RPC that select or sort rows."""
        return self.some(
            NodeMetaFilters={"rack": self.one("12")}, AllowStale=True,
            Source={"Datacenter": "dc1", "Node": self.one(NODES)}, TagFilter=True,
            ServiceTags=[self.one("xy")], Filter=self.one(filters or [""]))

    def parameters(self, filters=()):
        """The same as query parameters."""
        chosen = self.some(near=self.one(NODES), tag=self.one("xy"), stale="",
                           filter=self.one(filters or [""]),
                           **{"node-meta": "rack:" + self.one("12")})
        return "?" + urllib.parse.urlencode(chosen)

    def acl_object(self, what, update=False):
        name = self.marker()
        row = {"token": {}, "policy": {"Name": name}, "role": {"Name": name},
               "rule": {"AuthMethod": "login", "BindType": "role", "BindName": "none"},
               "method": {"Name": name, "Type": "jwt",
                          "Config": {"JWTValidationPubKeys": [self.public_key]}}}[what]
        if update:
            row[{"token": "AccessorID", "method": "Name"}.get(what, "ID")] = self.spare[what]
        return {**row, "Description": "new " + name}

    def login(self):
        return {"AuthMethod": "login", "BearerToken": self.one([self.jwt, self.jwt[:-8] + "A" * 8])}


def rows(make=None, **more):
    """The oracle checks the rows that it changes or returns.  That is the default."""
    return Kind(make, **more)


def needs(permission, make=None):
    """It must also be denied without the permission, such as "operator:read"."""
    return Kind(make, needs=permission)


def dangerous(permission, make=None):
    """The same, but it would disturb the test, so only tokens without it send it."""
    return Kind(make, needs=permission, harmless=False)


def fails(make=None):
    """It fails for every caller of the test: it is local to a node, or unsupported."""
    return Kind(make, fails=True)


def tail(text, body=None):
    return lambda d: (text, body)


def of(names, filters=()):
    return lambda d: (d.one(names) + d.parameters(filters), None)


def of_node(filters=()):
    return lambda d: (d.any_node() + d.parameters(filters), None)


def by_service(filters=()):
    return lambda d: {"ServiceName": d.one(SERVICES), "Connect": d.chance(.2),
                      **d.selection(filters)}


def by_node(d):
    return {"Node": d.any_node()}


def by_id(table, rest=""):
    return lambda d: (d.id_of(table) + rest, None)


def local(what, rest="", body=None):
    return lambda d: (d.one(d.local(what)) + rest, body)


def catalog(make, **more):
    return rows(make, table="catalog", weight=3, **more)


def key_read(d):
    if d.chance(.3):
        return d.one(KEYS) + d.one(["", "?raw"]), None
    return d.one(KEY_PREFIXES) + d.one(["?recurse", "?keys", "?keys&separator=/"]), None


def key_put(d):
    key, session = d.one(KEYS), d.id_of("session")
    how = d.one(["", f"?cas={d.index_of('key', key)}", f"?acquire={session}",
                 f"?acquire={session}", f"?release={session}"])
    return key + how, d.marker().encode()


def key_write_with_ttl(d):
    write = d.key_write()
    return {"Op": d.one(["set", write["Op"]]), "DirEnt": {**write["DirEnt"], "TTL": DAY_NS}}


def lease_path(d):
    return "{Name}/{ID}".format(**d.lease()), None


def key_delete(d):
    key = d.one(KEYS)
    return d.one([key, f"{key}?cas={d.index_of('key', key)}",
                  d.one(KEY_PREFIXES) + "?recurse"]), None


def query_read(d):
    name = d.one(QUERIES + [d.id_of("query")])
    return d.one([d.id_of("query"), name + "/explain", name + "/execute" + d.parameters()]), None


def acl_kinds(what, path, plural, rpc, field, id_field):
    """The routes and methods of one ACL table."""
    def spare(body):
        return lambda d: (d.spare[what], d.acl_object(what, True) if body else None)

    def named(d):
        return {id_field: d.spare[what], "TokenIDType": "accessor"}

    return {
        f"GET /v1/acl/{plural}": needs("acl:read"),
        f"GET /v1/acl/{path}/": needs("acl:read", spare(False)),
        f"PUT /v1/acl/{path}": needs("acl:write", lambda d: ("", d.acl_object(what))),
        f"PUT /v1/acl/{path}/": needs("acl:write", spare(True)),
        f"DELETE /v1/acl/{path}/": needs("acl:write", spare(False)),
        f"ACL.{rpc}List": needs("acl:read"),
        f"ACL.{rpc}Read": needs("acl:read", named),
        f"ACL.{rpc}Set": needs("acl:write", lambda d: {field: d.acl_object(what, d.chance(.5))}),
        f"ACL.{rpc}Delete": needs("acl:write", named),
    }


def each(kind, names):
    return dict.fromkeys((n.strip() for n in names.split(",")), kind)


def ids(what, field):
    return lambda d: {field: sorted(d.state[what])}


def listed(field):
    return lambda body: (body.get(field) if field else body) or []


def recorded_keys(body):
    return [row["Key"] for row in body or []]


def planned_keys(body):
    return recorded_keys(body["Keys"])


def bare(body):
    return [x for x in body if isinstance(x, str)] if isinstance(body, list) else []


NODE_FILTERS = ['Meta.rack == "1"', 'Node != "n1"']
INSTANCE_FILTERS = ['NodeMeta.rack == "1"', "x in ServiceTags"]
HEALTH_FILTERS = ['Node.Meta.rack == "1"', 'Checks.Status == "passing"']
CHECK_FILTERS = ['Status == "passing"', 'ServiceName != "web"']
GOSSIP_KEY = {"Key": "MDEyMzQ1Njc4OWFiY2RlZg=="}
AUTOPILOT = {"MaxTrailingLogs": 300, "LastContactThreshold": 10 ** 9}
ASKED = [{"Resource": "key", "Segment": "a", "Access": "read"}]

KINDS = {
    # The catalog.
    "PUT /v1/catalog/register": rows(lambda d: ("", d.registration()), weight=25),
    "Catalog.Register": rows(Draw.registration, weight=25),
    "PUT /v1/catalog/deregister": rows(lambda d: ("", d.deregistration()), weight=8),
    "Catalog.Deregister": rows(Draw.deregistration, weight=8),
    "PUT /v1/txn": rows(lambda d: d.transaction(False), weight=60),
    "Txn.Apply": rows(lambda d: d.transaction(True), weight=60),
    "Txn.Read": rows(lambda d: d.transaction(True), weight=5),
    "PUT /v1/txn (catalog)": catalog(
        lambda d: d.transaction(False, ["Node", "Service", "Check"], True)),
    "Txn.Apply (catalog)": catalog(
        lambda d: d.transaction(True, ["Node", "Service", "Check"], True)),
    "PUT /v1/txn (keys)": rows(lambda d: d.transaction(False, ["KV"], True), table="key"),
    "Txn.Read (keys)": rows(lambda d: d.transaction(True, ["KV"], True), table="key"),
    "GET /v1/catalog/nodes": catalog(of([""], NODE_FILTERS)),
    "Catalog.ListNodes": catalog(lambda d: d.selection(NODE_FILTERS)),
    "GET /v1/catalog/services": rows(of([""], INSTANCE_FILTERS), names=("service", listed(None))),
    "Catalog.ListServices": rows(Draw.selection, names=("service", listed("Services"))),
    "Catalog.ServiceList": rows(
        names=("service", lambda body: [s["Name"] for s in body["Services"] or []])),
    **each(catalog(of(SERVICES, INSTANCE_FILTERS)),
           "GET /v1/catalog/service/, GET /v1/catalog/connect/"),
    "Catalog.ServiceNodes": catalog(by_service(INSTANCE_FILTERS)),
    **each(catalog(of(SERVICES, HEALTH_FILTERS)),
           "GET /v1/health/service/, GET /v1/health/connect/"),
    "Health.ServiceNodes": catalog(by_service(HEALTH_FILTERS)),
    "GET /v1/health/checks/": catalog(of(SERVICES, CHECK_FILTERS)),
    "Health.ServiceChecks": catalog(by_service(CHECK_FILTERS)),
    "GET /v1/health/state/": catalog(of(STATES + ["any"], CHECK_FILTERS)),
    "Health.ChecksInState": catalog(lambda d: {"State": "any", **d.selection(CHECK_FILTERS)}),
    **each(catalog(of_node()), """GET /v1/catalog/node/, GET /v1/catalog/node-services/,
           GET /v1/health/node/, GET /v1/internal/ui/node/, GET /v1/coordinate/node/"""),
    **each(catalog(by_node), """Catalog.NodeServices, Catalog.NodeServiceList, Health.NodeChecks,
           Internal.NodeInfo, Coordinate.Node"""),
    **each(catalog(None), """GET /v1/internal/ui/nodes, GET /v1/internal/ui/services,
           GET /v1/coordinate/nodes, Internal.NodeDump, Internal.ServiceDump,
           Coordinate.ListNodes, GET /v1/operator/usage"""),
    "PUT /v1/coordinate/update": rows(lambda d: ("", d.coordinate()), weight=3),
    "Coordinate.Update": rows(Draw.coordinate, weight=3),
    "GET /v1/disco/history": rows(lambda d: ("?service=" + d.one(SERVICES + [""]), None)),
    "Disco.History": rows(lambda d: {"Service": d.one(SERVICES), "Since": 10 ** 9}),
    "GET /v1/disco/hints": rows(lambda d: ("?service=" + d.one(SERVICES + [""]), None)),
    "Disco.Hints": rows(lambda d: {"ServiceName": d.one(SERVICES + [""])}),
    "Disco.Departure": dangerous("node:write:n1", lambda d: {
        "Node": "n1", "Kind": d.one(["stop", "leave"])}),
    "Disco.Departure (forced)": needs("operator:write", lambda d: {
        "Node": "n1", "Kind": "force-leave"}),
    "Disco.ListIndex": rows(lambda d: {"Topic": 1001, "Key": d.one(SERVICES)}),
    "Disco.Report": needs("node:write:n1", lambda d: {"Node": "n1"}),
    "PUT /v1/disco/maintenance/": needs("node:write:n1", tail("n1?enable=true")),
    "Disco.Maintenance": needs("node:write:n1", lambda d: {
        "Node": "n1", "Maintenance": {"Enable": True, "ServiceID": d.one(IDS)}}),

    # Leases.
    "PUT /v1/disco/lease/register": rows(lambda d: ("", {**d.lease(), "TTL": "24h"}), weight=8),
    **each(rows(lease_path, weight=3),
           "PUT /v1/disco/lease/renew/, PUT /v1/disco/lease/deregister/"),
    "Lease.Apply": rows(Draw.lease_write, weight=8),
    "Lease.Renew": needs("service:write:web", lambda d: {"Lease": {"Name": "web", "ID": "web"}}),
    "Catalog.Register (node of leases)": fails(lambda d: {
        "Node": "_lease." + d.lease()["Name"], "SkipNodeUpdate": True, "Service": d.service()}),

    # Shared instances.  net/catalog/shared-registrations has the rules for their IDs.  A
    # service without an address is authorized, and then left to its agent.
    "Shared.Apply": needs("service:write:web", lambda d: {
        "Op": "register", "Register": {"Service": {"Name": "web"}}}),
    "Shared.Renew": rows(lambda d: {
        "Op": "update", "ID": "lease:" + d.lease()["ID"], "Status": "critical"}),
    "Shared.List": rows(lambda d: {
        "Name": d.one(SERVICES + [""]), "WithServices": True, "WithChecks": True}),
    "Shared.Report": rows(lambda d: {
        "Ops": [{"CheckID": "lease:" + d.lease()["ID"], "Status": "critical"}]}),

    # Keys, sessions, prepared queries and events.
    "GET /v1/kv/": rows(key_read, table="key", weight=6, names=("key", bare)),
    "PUT /v1/kv/": rows(key_put, weight=12),
    "DELETE /v1/kv/": rows(key_delete, weight=5),
    "KVS.Apply": rows(Draw.key_write, weight=15),
    "PUT /v1/disco/kv/expiring/": rows(lambda d: (d.one(KEYS) + "?ttl=24h", d.marker().encode()),
                                       weight=3),
    "KVS.ApplyTTL": rows(key_write_with_ttl, weight=3),
    "KVS.Get": rows(lambda d: {"Key": d.one(KEYS)}, table="key"),
    "KVS.List": rows(lambda d: {"Key": d.one(KEY_PREFIXES)}, table="key"),
    "KVS.ListKeys": rows(lambda d: {"Prefix": d.one(KEY_PREFIXES), "Seperator": d.one(["", "/"])},
                         table="key", weight=3, names=("key", listed("Keys"))),
    "GET /v1/disco/kv/history/": rows(lambda d: (d.one(KEYS), None), table="key", weight=2),
    "GET /v1/disco/kv/history/ (keys)": rows(lambda d: (d.one(KEY_PREFIXES) + "?recurse", None),
                                             table="key", names=("key", recorded_keys)),
    "Disco.KeyHistoryList": rows(lambda d: {"Key": d.one(KEY_PREFIXES)}, table="key",
                                 names=("key", lambda body: recorded_keys(body["Keys"]))),
    "GET /v1/disco/kv/age/": rows(lambda d: (d.one(KEYS), None)),
    "Disco.KeyAge": rows(lambda d: {"Key": d.one(KEYS)}),
    **each(needs("operator:read"), "GET /v1/disco/writers, Disco.Writers"),
    **each(needs("operator:read"), "GET /v1/disco/readers, Disco.Readers"),
    "Disco.KeyHistory": rows(lambda d: {"Key": d.one(KEYS)}, table="key", weight=2),
    "PUT /v1/disco/kv/rollback/": rows(lambda d: ("%s?index=%d" % d.version(), None), weight=3),
    "Disco.RollBackKey": rows(lambda d: dict(zip(("Key", "Version"), d.version())), weight=3),
    "GET /v1/disco/kv/rollback/": rows(lambda d: (d.one(KEY_PREFIXES) + "?recurse", None),
                                       table="key", names=("key", planned_keys)),
    "Disco.KeyRollbackPlan": rows(lambda d: {"Key": d.one(KEY_PREFIXES), "Version": d.version()[1]},
                                  table="key", names=("key", planned_keys)),
    "PUT /v1/disco/kv/rollback/ (tree)": rows(lambda d: (
        "%s?recurse&index=%d" % (d.one(KEY_PREFIXES), d.version()[1]), None), weight=2),
    "Disco.RollBackKeys": rows(lambda d: {"Key": d.one(KEY_PREFIXES), "Version": d.version()[1]},
                               weight=2),
    "DELETE /v1/disco/kv/history/": rows(lambda d: (
        d.one([d.one(KEYS), d.one(KEY_PREFIXES) + "?recurse"]), None), weight=2),
    "Disco.PurgeKeyHistory": rows(lambda d: {"Key": d.one(KEYS + KEY_PREFIXES),
                                             "Recurse": d.chance(.5)}, weight=2),
    **each(needs("operator:read"), "GET /v1/disco/kv/retention, Disco.KeyRetention"),
    **each(needs("operator:write", tail("?prefix=other/")),
           "PUT /v1/disco/kv/retention, DELETE /v1/disco/kv/retention"),
    "Disco.SetKeyRetention": needs("operator:write", lambda d: {
        "Rule": {"Prefix": "other/"}, "Remove": True}),
    "PUT /v1/session/create": rows(lambda d: ("", d.session()), weight=5),
    **each(rows(by_id("session"), weight=2), "PUT /v1/session/destroy/, PUT /v1/session/renew/"),
    "Session.Apply": rows(lambda d: {"Op": d.one(["create", "destroy", "get"]), "Session": {
        **d.session(), "ID": d.id_of("session")}}, weight=8),
    "GET /v1/session/info/": rows(by_id("session"), table="session"),
    "Session.Get": rows(lambda d: {"SessionID": d.id_of("session")}, table="session"),
    "Session.Renew": rows(lambda d: {"SessionID": d.id_of("session")}),
    "GET /v1/session/node/": rows(of_node(), table="session"),
    "Session.NodeSessions": rows(by_node, table="session"),
    **each(rows(table="session"), "GET /v1/session/list, Session.List"),
    "POST /v1/query": rows(lambda d: ("", d.query()), weight=5),
    "PUT /v1/query/": rows(lambda d: (d.id_of("query"), d.query()), weight=4),
    "DELETE /v1/query/": rows(by_id("query"), weight=2),
    "POST /v1/query/": fails(by_id("query")),
    "GET /v1/query/": rows(query_read, weight=4),
    "PreparedQuery.Apply": rows(Draw.query_write, weight=8),
    **each(rows(table="query"), "GET /v1/query, PreparedQuery.List"),
    "PreparedQuery.Get": rows(lambda d: {"QueryID": d.id_of("query")}),
    **each(rows(lambda d: {"QueryIDOrName": d.one(QUERIES), **d.selection()}),
           "PreparedQuery.Execute, PreparedQuery.Explain"),
    "PreparedQuery.ExecuteRemote": rows(lambda d: {"Query": d.query()}),
    "PUT /v1/event/fire/": needs("event:write:deploy", tail("deploy", b"x")),
    "Internal.EventFire": needs("event:write:reboot", lambda d: {"Name": "reboot"}),
    "GET /v1/event/list": rows(lambda d: ("?name=" + d.one(EVENTS + [""]), None)),

    # Intentions and configuration entries.
    **each(rows(table="entry"), "GET /v1/connect/intentions, Intention.List"),
    "GET /v1/connect/intentions/": rows(lambda d: (d.intention_id(), None)),
    "GET /v1/connect/intentions/exact": rows(lambda d: (d.pair(), None)),
    "Intention.Get": rows(lambda d: d.one([{"IntentionID": d.intention_id()},
                                           {"Exact": d.intention()}])),
    "GET /v1/connect/intentions/match": needs("intention:read:db", tail("?by=source&name=db")),
    "Intention.Match": needs("intention:read:web", lambda d: {"Match": {
        "Type": "destination", "Entries": [{"Name": "web"}]}}),
    "GET /v1/connect/intentions/check": needs("service:read:db",
                                              tail("?source=web&destination=db")),
    "Intention.Check": needs("service:read:db", lambda d: {"Check": {
        **d.intention(), "DestinationName": "db"}}),
    "POST /v1/connect/intentions": rows(lambda d: ("", d.intention()), weight=3),
    "PUT /v1/connect/intentions/": rows(lambda d: (d.intention_id(), d.intention()), weight=3),
    "DELETE /v1/connect/intentions/": rows(lambda d: (d.intention_id(), None), weight=2),
    "PUT /v1/connect/intentions/exact": rows(lambda d: (d.pair(), d.intention()), weight=3),
    "DELETE /v1/connect/intentions/exact": rows(lambda d: (d.pair(), None), weight=2),
    "Intention.Apply": rows(Draw.intention_write, weight=6),
    "GET /v1/config/": rows(lambda d: (d.one(ENTRY_KINDS) + d.one(["", "/" + d.one(SERVICES)]),
                                       None), table="entry", weight=3),
    **each(rows(lambda d: {"Kind": d.one(ENTRY_KINDS), "Name": d.one(SERVICES)}, weight=2),
           "ConfigEntry.Get, ConfigEntry.List"),
    "ConfigEntry.ListAll": rows(lambda d: {"Kinds": ENTRY_KINDS}),
    "ConfigEntry.ResolveServiceConfig": needs("service:read:web", lambda d: {"Name": "web"}),
    "Catalog.VirtualIPForService": needs("service:read:web", lambda d: {"ServiceName": "web"}),
    "GET /v1/disco/virtual-addresses": needs("intention:read:db", tail("?source=db")),
    "Disco.VirtualAddresses": needs("service:write:web", lambda d: {"Caller": "web"}),
    "GET /v1/disco/virtual-calls/": rows(of(SERVICES)),
    "Disco.VirtualCalls": rows(lambda d: {"Service": d.one(SERVICES)}),
    "PUT /v1/config": rows(lambda d: ("", d.config_entry()), weight=6),
    "DELETE /v1/config/": rows(lambda d: (d.one(ENTRY_KINDS) + "/" + d.one(SERVICES), None),
                               weight=3),
    **each(rows(Draw.config_write, weight=4), "ConfigEntry.Apply, ConfigEntry.Delete"),

    # The agent's own services and checks.
    "PUT /v1/agent/service/register": rows(lambda d: (
        d.one(["", "?replace-existing-checks=true"]), d.local_service()), weight=12),
    "PUT /v1/agent/service/deregister/": rows(local("service"), weight=2),
    "PUT /v1/agent/service/maintenance/": rows(lambda d: (
        d.one(d.local("service")) + "?enable=" + d.one(["true", "false"]), None), weight=2),
    "PUT /v1/agent/check/register": rows(lambda d: ("", d.local_check()), weight=10),
    **each(rows(local("check"), weight=2), """PUT /v1/agent/check/deregister/,
           PUT /v1/agent/check/pass/, PUT /v1/agent/check/warn/, PUT /v1/agent/check/fail/"""),
    "PUT /v1/agent/check/update/": rows(local("check", body={"Status": "warning"}), weight=2),
    "PUT /v1/agent/maintenance": rows(lambda d: ("?enable=" + d.one(["true", "false"]), None)),
    **each(rows(local("service")), "GET /v1/agent/service/, GET /v1/agent/health/service/id/"),
    "GET /v1/agent/health/service/name/": rows(of(SERVICES)),
    "PUT /v1/disco/sidecar-report": rows(lambda d: (
        "", {"ID": d.one(d.local("service")), "Service": d.one(SERVICES)})),
    "GET /v1/disco/checks/": rows(local("check")),
    "GET /v1/disco/dns/explain": rows(lambda d: ("?service=" + d.one(SERVICES), None)),
    **each(rows(), """GET /v1/agent/services, GET /v1/agent/checks, GET /v1/agent/members,
           GET /v1/disco/checks, GET /v1/disco/degraded, GET /v1/disco/alone,
           GET /v1/disco/unsynced, GET /v1/disco/untold, GET /v1/disco/sidecars,
           GET /v1/disco/refused,
           GET /v1/disco/services"""),

    # Operating the agent and the cluster.
    **each(needs("agent:read"), "GET /v1/agent/version"),
    **each(dangerous("agent:read"), """GET /v1/agent/self, GET /v1/agent/metrics,
           GET /v1/agent/monitor, GET /v1/agent/metrics/stream, GET /v1/disco/status,
           GET /v1/disco/conditions, Disco.Conditions"""),
    **each(dangerous("agent:write"), "PUT /v1/agent/leave, PUT /v1/agent/reload"),
    "PUT /v1/agent/join/": dangerous("agent:write", tail("127.0.0.1")),
    "PUT /v1/agent/token/": dangerous("agent:write", tail("default", {"Token": ""})),
    "PUT /v1/disco/dns/log": dangerous("agent:write", tail("?every=0")),
    "PUT /v1/agent/force-leave/": dangerous("operator:write", tail("n1")),
    **each(dangerous("operator:read"), """GET /v1/agent/host, GET /v1/operator/raft/configuration,
           GET /v1/operator/autopilot/health, GET /v1/operator/autopilot/state,
           Operator.RaftGetConfiguration, Operator.ServerHealth,
           Operator.AutopilotState, Operator.Usage,
           GET /debug/pprof/, PUT /debug/pprof/, POST /debug/pprof/, DELETE /debug/pprof/"""),
    **each(needs("operator:read"), """GET /v1/operator/autopilot/configuration,
           Operator.AutopilotGetConfiguration, GET /v1/connect/ca/configuration,
           ConnectCA.ConfigurationGet, FederationState.List, FederationState.Get,
           GET /v1/internal/federation-states"""),
    "GET /v1/internal/federation-state/": needs("operator:read", tail("dc1")),
    "PUT /v1/operator/autopilot/configuration": needs(
        "operator:write", tail("", {"MaxTrailingLogs": 200})),
    "Operator.AutopilotSetConfiguration": needs("operator:write", lambda d: {"Config": AUTOPILOT}),
    **each(needs("operator:read"), "GET /v1/disco/downgrade, Disco.DowngradePlan"),
    **each(dangerous("operator:write"),
           "PUT /v1/disco/downgrade, DELETE /v1/disco/downgrade, Disco.Downgrade"),
    "DELETE /v1/operator/raft/peer": dangerous("operator:write", tail("?id=" + NO_ID)),
    **each(dangerous("operator:write"), """POST /v1/operator/raft/transfer-leader,
           PUT /v1/operator/raft/transfer-leader, Operator.TransferLeader,
           Operator.RaftRemovePeerByID, Operator.RaftRemovePeerByAddress,
           GET /v1/disco/raft/recover, PUT /v1/disco/raft/recover, PUT /v1/disco/ca/rotate,
           PUT /v1/disco/ca/join-primary, ConnectCA.JoinPrimary, ConnectCA.SignIntermediate,
           ConnectCA.Rotate, ConnectCA.ConfigurationSet"""),
    "PUT /v1/connect/ca/configuration": dangerous(
        "operator:write", tail("", {"Provider": "consul", "Config": {}})),
    "PUT /v1/disco/secure": dangerous("operator:write", tail("?order=1", {})),
    "GET /v1/operator/keyring": needs("keyring:read"),
    **each(dangerous("keyring:write", tail("", GOSSIP_KEY)), """POST /v1/operator/keyring,
           PUT /v1/operator/keyring, DELETE /v1/operator/keyring, PUT /v1/disco/keyring/rotate"""),
    **each(rows(), "GET /v1/disco/secure, Disco.Phase"),
    "Internal.KeyringOperation": needs("keyring:read", lambda d: {"Operation": "list"}),
    # Only other servers may call these.
    "Disco.SetPhase": fails(),
    **each(fails(), "Internal.KeyringRotate, Ticket.Use"),
    "GET /v1/snapshot": dangerous("acl:write"),
    "PUT /v1/snapshot": dangerous("acl:write", tail("", b"x")),
    **each(needs("acl:write"), "GET /v1/disco/ticket, Ticket.List, Ticket.Set"),
    "PUT /v1/disco/ticket": needs("acl:write", tail("", {})),
    "DELETE /v1/disco/ticket/": needs("acl:write", tail("0123456789abcdef")),
    "GET /v1/agent/connect/ca/leaf/": needs("service:write:web", tail("web")),
    "POST /v1/agent/connect/authorize": needs("service:write:web", tail("", {
        "Target": "web", "ClientCertURI": "spiffe://x.consul/ns/default/dc/dc1/svc/pay"})),
    "GET /v1/discovery-chain/": needs("service:read:web", tail("web")),
    "POST /v1/discovery-chain/": needs("service:read:web", tail("web", {"OverrideProtocol": "x"})),
    "DiscoveryChain.Get": needs("service:read:web", lambda d: {"Name": "web"}),
    "ConnectCA.Sign": needs("service:write:pay", lambda d: {"CSR": d.csr["pay"]}),
    **each(fails(), """Ticket.Join, AutoEncrypt.Sign, AutoConfig.InitialConfiguration,
           AutoConfig.Authorize"""),

    # Access control.
    **acl_kinds("token", "token", "tokens", "Token", "ACLToken", "TokenID"),
    **acl_kinds("policy", "policy", "policies", "Policy", "Policy", "PolicyID"),
    **acl_kinds("role", "role", "roles", "Role", "Role", "RoleID"),
    **acl_kinds("rule", "binding-rule", "binding-rules", "BindingRule", "BindingRule",
                "BindingRuleID"),
    **acl_kinds("method", "auth-method", "auth-methods", "AuthMethod", "AuthMethod",
                "AuthMethodName"),
    **each(needs("acl:read", tail("spare")), "GET /v1/acl/policy/name/, GET /v1/acl/role/name/"),
    "PUT /v1/acl/token/ (clone)": needs("acl:write", lambda d: (d.spare["token"] + "/clone", {})),
    "ACL.TokenClone": needs("acl:write", lambda d: {"ACLToken": {"AccessorID": d.spare["token"]}}),
    "ACL.TokenRead (secret)": rows(lambda d: {"TokenID": d.secret, "TokenIDType": "secret"}),
    "ACL.TokenBatchRead": needs("acl:read", ids("token", "AccessorIDs")),
    "ACL.PolicyBatchRead": needs("acl:read", ids("policy", "PolicyIDs")),
    "ACL.RoleBatchRead": needs("acl:read", ids("role", "RoleIDs")),
    "ACL.PolicyResolve": rows(ids("policy", "PolicyIDs")),
    "ACL.RoleResolve": rows(ids("role", "RoleIDs")),
    "POST /v1/acl/login": rows(lambda d: ("", d.login()), weight=2),
    "ACL.Login": rows(lambda d: {"Auth": d.login()}, weight=2),
    **each(rows(), "POST /v1/acl/logout, ACL.Logout, GET /v1/acl/token/self"),
    **each(fails(), "PUT /v1/acl/bootstrap, ACL.Bootstrap, ACL.BootstrapTokens"),
    "POST /v1/internal/acl/authorize": rows(tail("", ASKED)),
    "ACL.Authorize": rows(lambda d: {"Requests": ASKED}),
    "GET /v1/disco/acl/explain/": needs(
        "acl:read", lambda d: (d.spare["token"] + "?permission=key:read", None)),
    "GET /v1/acl/templated-policies": needs("acl:read"),
    "GET /v1/acl/templated-policy/name/": needs("acl:read", tail("builtin/dns")),
    "POST /v1/acl/templated-policy/preview/": needs("acl:read", tail("builtin/dns", {})),
    "POST /v1/acl/rules/translate": needs("acl:read", tail("", b'key "" { policy = "read" }')),
    "GET /v1/acl/rules/translate/": needs("acl:read", lambda d: (d.spare["token"], None)),
    "PUT /v1/acl/create": needs("acl:write", lambda d: ("", {"Name": d.marker()})),
    "PUT /v1/acl/update": needs("acl:write", lambda d: ("", {"ID": "old", "Name": d.marker()})),
    "PUT /v1/acl/destroy/": needs("acl:write", tail("old")),
    "PUT /v1/acl/clone/": rows(tail("old")),
    "ACL.Apply": needs("acl:write", lambda d: {"Op": d.one(["set", "delete"]), "ACL": {
        "ID": "old", "Name": d.marker(), "Type": "client"}}),
    "GET /v1/acl/info/": rows(lambda d: (d.one([d.secret or "none", d.spare["token"]]), None)),
    **each(rows(lambda d: {"ACL": d.one([d.secret, d.spare["token"]])}), "ACL.Get, ACL.GetPolicy"),
    **each(needs("acl:read"), "GET /v1/acl/list, ACL.List"),

    # Open to everybody.  The servers' names and addresses are no secret.
    **each(rows(), """GET /v1/status/leader, GET /v1/status/peers, GET /v1/catalog/datacenters,
           Status.Ping, Status.Leader, Status.Peers, Status.RaftStats, Status.DiscoServer,
           Catalog.ListDatacenters, GET /v1/acl/replication, ACL.ReplicationStatus,
           GET /v1/connect/ca/roots, GET /v1/agent/connect/ca/roots, ConnectCA.Roots,
           GET /v1/coordinate/datacenters, Coordinate.ListDatacenters"""),

    # Gateways, of which the test has no ingress, and features that disco does not have.
    **each(rows(of(SERVICES)), """GET /v1/catalog/gateway-services/, GET /v1/health/ingress/,
           GET /v1/internal/ui/gateway-services-nodes/"""),
    **each(rows(by_service()), "Catalog.GatewayServices, Internal.GatewayServiceDump"),
    **each(rows(), """GET /v1/disco/caller, GET /v1/peerings, GET /v1/partitions,
           GET /v1/exported-services,
           GET /v1/imported-services, GET /v1/internal/federation-states/mesh-gateways,
           FederationState.ListMeshGateways, Internal.GatewayIntentions, Internal.ServiceGateways,
           Internal.IntentionUpstreams, Internal.IntentionUpstreamsDestination,
           Internal.PeeredUpstreams, Internal.ExportedPeeredServices,
           Internal.ExportedServicesForPeer, Internal.ServiceTopology, Internal.CatalogOverview"""),
    **each(fails(), "FederationState.Apply, Internal.AssignManualServiceVIPs"),

    # Methods inside a node, which the routes above use.  The RPC port must refuse them.
    **each(fails(), """Parent.Conditions,
           Parent.Status, Parent.Host, Parent.Reload, Parent.Leave, Parent.DNSLog,
           Parent.Secure, Gossip.Members, Gossip.Join, Gossip.ForceLeave, Gossip.Keyring,
           Gossip.ListKeys,
           Gossip.Coordinates, Agent.Services, Agent.Service, Agent.Checks, Agent.RegisterService,
           Agent.DeregisterService, Agent.RegisterCheck, Agent.DeregisterCheck, Agent.UpdateCheck,
           Agent.Maintenance, Agent.CheckRuns, Agent.Untold, Agent.Alone, Agent.Stats,
           Agent.EventFire, Agent.EventList, Agent.Authorize, Agent.Token, Agent.Leaf,
           Agent.Health, Agent.DNSName, Agent.Sidecars, Agent.ReportSidecar, Agent.Origins,
           Agent.RaftRecover"""),
}
