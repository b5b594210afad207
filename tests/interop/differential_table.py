"""What is asked: endpoints, methods, parameters, bodies.

A step is (METHOD, PATH, BODY, HEADERS, NAME): the last three may be left out;
NAME is under which the answer's ID is known afterwards, as {$NAME}."""
import json
import random
import urllib.parse


def quoted(text):
    return urllib.parse.quote(text, safe="")


# Whose answers have keys, or lists, in no order.
UNORDERED = ("/v1/agent/health/", "/v1/catalog/services", "/v1/session", "/v1/query", "/v1/internal/ui/services")

# ---- endpoints ----

A = "/v1/acl/"
ENDPOINTS = {
    **{A + p: ["PUT"] for p in ("bootstrap", "create", "update", "destroy/x", "clone/x", "policy",
                                "role", "binding-rule", "auth-method", "token")},
    **{A + p: ["GET"] for p in ("info/x", "list", "replication", "policies", "policy/name/x", "roles",
                                "role/name/x", "binding-rules", "auth-methods",
                                "rules/translate/x", "tokens", "token/self")},
    **{A + p: ["POST"] for p in ("login", "logout", "rules/translate")},
    **{A + p: ["GET", "PUT", "DELETE"] for p in ("policy/x", "role/x", "binding-rule/x",
                                                 "auth-method/x", "token/x")},
    "/v1/agent/token/x": ["PUT"],
    "/v1/agent/self": ["GET"], "/v1/agent/host": ["GET"], "/v1/agent/maintenance": ["PUT"],
    "/v1/agent/reload": ["PUT"], "/v1/agent/monitor": ["GET"], "/v1/agent/metrics": ["GET"],
    "/v1/agent/services": ["GET"], "/v1/agent/service/web": ["GET"], "/v1/agent/checks": ["GET"],
    "/v1/agent/members": ["GET"], "/v1/agent/join/x": ["PUT"], "/v1/agent/leave": ["PUT"],
    "/v1/agent/force-leave/x": ["PUT"], "/v1/agent/health/service/id/web": ["GET"],
    "/v1/agent/health/service/name/web": ["GET"], "/v1/agent/check/register": ["PUT"],
    "/v1/agent/check/deregister/x": ["PUT"], "/v1/agent/check/pass/x": ["PUT"],
    "/v1/agent/check/warn/x": ["PUT"], "/v1/agent/check/fail/x": ["PUT"],
    "/v1/agent/check/update/x": ["PUT"], "/v1/agent/connect/authorize": ["POST"],
    "/v1/agent/connect/ca/roots": ["GET"], "/v1/agent/connect/ca/leaf/x": ["GET"],
    "/v1/agent/service/register": ["PUT"], "/v1/agent/service/deregister/x": ["PUT"],
    "/v1/agent/service/maintenance/x": ["PUT"],
    "/v1/catalog/register": ["PUT"], "/v1/catalog/connect/web": ["GET"],
    "/v1/catalog/deregister": ["PUT"], "/v1/catalog/datacenters": ["GET"],
    "/v1/catalog/nodes": ["GET"], "/v1/catalog/services": ["GET"],
    "/v1/catalog/service/web": ["GET"], "/v1/catalog/node/foo": ["GET"],
    "/v1/catalog/node-services/foo": ["GET"], "/v1/catalog/gateway-services/x": ["GET"],
    "/v1/config/service-defaults": ["GET", "DELETE"], "/v1/config": ["PUT"],
    "/v1/connect/ca/configuration": ["GET", "PUT"], "/v1/connect/ca/roots": ["GET"],
    "/v1/connect/intentions": ["GET", "POST"], "/v1/connect/intentions/match": ["GET"],
    "/v1/connect/intentions/check": ["GET"], "/v1/connect/intentions/x": ["GET", "PUT", "DELETE"],
    "/v1/coordinate/datacenters": ["GET"], "/v1/coordinate/nodes": ["GET"],
    "/v1/coordinate/node/foo": ["GET"], "/v1/coordinate/update": ["PUT"],
    "/v1/internal/federation-states": ["GET"],
    "/v1/internal/federation-states/mesh-gateways": ["GET"],
    "/v1/internal/federation-state/x": ["GET"], "/v1/discovery-chain/x": ["GET", "POST"],
    "/v1/event/fire/x": ["PUT"], "/v1/event/list": ["GET"],
    "/v1/health/node/foo": ["GET"], "/v1/health/checks/web": ["GET"],
    "/v1/health/state/any": ["GET"], "/v1/health/service/web": ["GET"],
    "/v1/health/connect/web": ["GET"], "/v1/health/ingress/web": ["GET"],
    "/v1/internal/ui/nodes": ["GET"], "/v1/internal/ui/node/foo": ["GET"],
    "/v1/internal/ui/services": ["GET"], "/v1/internal/ui/gateway-services-nodes/x": ["GET"],
    "/v1/internal/acl/authorize": ["POST"], "/v1/kv/one": ["GET", "PUT", "DELETE"],
    "/v1/operator/raft/configuration": ["GET"], "/v1/operator/raft/peer": ["DELETE"],
    "/v1/operator/keyring": ["GET", "POST", "PUT", "DELETE"],
    "/v1/operator/autopilot/configuration": ["GET", "PUT"],
    "/v1/operator/autopilot/health": ["GET"], "/v1/query": ["GET", "POST"],
    "/v1/query/x": [], "/v1/query/x/execute": [], "/v1/query/x/explain": [],
    "/v1/session/create": ["PUT"], "/v1/session/destroy/x": ["PUT"],
    "/v1/session/renew/x": ["PUT"], "/v1/session/info/x": ["GET"],
    "/v1/session/node/foo": ["GET"], "/v1/session/list": ["GET"],
    "/v1/status/leader": ["GET"], "/v1/status/peers": ["GET"],
    "/v1/snapshot": ["GET", "PUT"], "/v1/txn": ["PUT"],
    "/": [], "/v1": [], "/v1/": [], "/v2/x": [], "/v1/agent": [], "/v1/agent/": [], "/v1/none": [],
    "/v1/kv": [], "/v1/session": [], "/v1/session/": [], "/v1/health": [], "/v1/catalog": [],
    "/v1/agent/service": [], "/v1/agent/check": [], "/v1/status": [], "/v1/acl": [],
    "/v1/event": [], "/v1/operator": [], "/v1/coordinate": [], "/robots.txt": [],
    "/debug/pprof/": [], "/favicon.ico": [],
}
# What would end the agent, or differs with the program: never with the right method.
NEVER = ("/v1/agent/leave", "/v1/agent/monitor", "/v1/agent/self", "/v1/agent/host",
         "/v1/agent/metrics", "/v1/agent/reload", "/v1/snapshot", "/v1/agent/members",
         "/v1/operator/keyring")
METHODS = ("GET", "HEAD", "POST", "PUT", "DELETE", "OPTIONS", "PATCH", "TRACE", "get", "FOO")


def methods():
    for path, right in ENDPOINTS.items():
        for m in METHODS:
            if m not in right or path not in NEVER and not path.startswith("/v1/agent/join"):
                yield m, path
            if m in right and path not in NEVER and not path.startswith("/v1/agent/join"):
                yield m, path + "?dc=unknown"


def paths():
    for path, right in ENDPOINTS.items():
        for m in "GET", "PUT":
            if path not in NEVER or m not in right:
                yield m, path + "/"
                yield m, path.rsplit("/", 1)[0] + "/"
            if path in NEVER and m in right:
                continue
            yield m, path.replace("/v1/", "/V1/", 1)
            if m == "GET":              # no write is redirected here
                yield m, path.replace("/v1/", "/v1//", 1)
                yield m, path.replace("/v1/", "/v1/x/../", 1)
                yield m, path.replace("/v1/", "/v1/./", 1)
        yield "GET", path.replace("/v1/", "/%76%31/", 1) if path not in NEVER else path + "x"
    for odd in ("a/b", "a//b", "a%2Fb", "a%2fb/", "%20", "a%20b", "a+b", "a%00b", "%c3%a4", "%ff", "a%0ab",
                "a%7fb", "%e2%80%8b", "a%3fb", "a%23b", "a;b", "a%25b", "..", "%2e%2e", "../x", "a%5cb",
                "%zz", "%", "a%2", "a'b", "a%22b", "%3Cb%3E", "a&b", "a=b", "a:b", "@", "~", "*"):
        for base in ("/v1/kv/", "/v1/catalog/node/", "/v1/catalog/service/", "/v1/health/service/",
                     "/v1/health/state/", "/v1/agent/service/", "/v1/session/info/",
                     "/v1/agent/health/service/id/", "/v1/query/", "/v1/coordinate/node/",
                     "/v1/internal/ui/node/", "/v1/config/"):
            yield "GET", base + odd
        for base in ("/v1/agent/service/deregister/", "/v1/agent/check/deregister/",
                     "/v1/session/destroy/", "/v1/agent/check/pass/",
                     "/v1/agent/service/maintenance/"):
            yield "PUT", base + odd + "?enable=true"


# ---- parameters ----

COMMON = (
    "", "dc=dc1", "dc=", "dc=unknown", "dc=DC1", "dc=dc1&dc=unknown", "stale", "stale=true", "consistent",
    "stale&consistent", "cached", "cached&consistent", "cached&stale", "pretty", "pretty=true",
    "leader", "index=0", "index=1&wait=1ms", "index=abc", "index=-1", "index=1.5", "index=+1",
    "index=0x1", "index=18446744073709551615&wait=1ms", "index=18446744073709551616&wait=1ms",
    "index=%201&wait=1ms", "index=", "index=abc&wait=1x", "index=1&index=abc&wait=1ms",
    "wait=1x", "wait=", "wait=10", "wait=-1s", "wait=1ms", "wait=1h1m1.5s", "wait=.5s", "wait=1s%20",
    "wait=99999999999h", "wait=1us", "wait=1%c2%b5s", "wait=0", "wait=+1s", "wait=s", "wait=.s",
    "max_stale=1s", "max_stale=x", "max_stale=0s&consistent", "max_stale=1s&consistent",
    "near=_agent", "near=node1", "near=nobody", "near=", "near=foo", "node-meta=rack:r1",
    "node-meta=rack", "node-meta=", "node-meta=rack:r1&node-meta=os:linux", "node-meta=rack:r2",
    "node-meta=a:b:c", "node-meta=:", "token=x", "token=", "ns=default", "ns=x", "x=y", "=v", "&&&",
    "a=%zz", "%zz", "a;b=c", "pretty;x", "passing", "passing=0", "passing=1", "passing=false",
    "passing=true", "passing=nonsense", "passing=", "tag=a", "tag=a&tag=b", "tag=", "tag=nope", "tag=A",
    "hash=x", "merge-central-config", "limit=1", "stale=&stale", "STALE&consistent",
    "index=1&wait=1ms&stale&pretty", "node-meta=rack:r1&near=foo&stale",
    "a=1&" * 20 + "index=abc")
HEADERS = (
    {"Cache-Control": "max-age=1"}, {"Cache-Control": "max-age=x"}, {"Cache-Control": "max-age="},
    {"Cache-Control": "must-revalidate"}, {"Cache-Control": "no-cache, stale-if-error=5"},
    {"Cache-Control": "stale-if-error=-5"}, {"Cache-Control": "MAX-AGE=1"},
    {"Cache-Control": "max-age=+1"}, {"Cache-Control": "max-age=99999999999999999999"},
    {"X-Consul-Token": "x"}, {"Authorization": "Bearer x"}, {"Authorization": "Basic x"},
    {"Accept-Encoding": "gzip;q=0"}, {"Accept": "text/html"}, {"X-Forwarded-For": "10.0.0.9"},
    {"Content-Type": "text/plain"}, {"If-None-Match": "*"}, {"Range": "bytes=0-1"},
    {"X-HTTP-Method-Override": "DELETE"})
READS = [p for p, m in ENDPOINTS.items() if "GET" in m and p not in NEVER] + [
    "/v1/catalog/node/node1", "/v1/catalog/node-services/node1", "/v1/health/node/node1",
    "/v1/health/state/passing", "/v1/health/state/critical", "/v1/health/state/nonsense",
    "/v1/catalog/service/none", "/v1/health/service/none", "/v1/catalog/node/none",
    "/v1/session/node/node1", "/v1/internal/ui/node/node1", "/v1/health/node/none",
    "/v1/coordinate/node/node1", "/v1/query/{$q1}", "/v1/query/{$q1}/execute",
    "/v1/query/q1/execute", "/v1/query/q1/explain", "/v1/query/none/execute",
    "/v1/query/none/explain", "/v1/query/{$none}", "/v1/session/info/{$s1}",
    "/v1/agent/service/none", "/v1/agent/health/service/id/none",
    "/v1/agent/health/service/name/none", "/v1/kv/", "/v1/kv/none", "/v1/config/service-defaults/x",
    "/v1/catalog/service/db", "/v1/health/service/db", "/v1/health/checks/db",
    "/v1/health/service/web2", "/v1/catalog/service/consul"]


def start():
    """The state that reads, and each episode, begin with."""
    yield "PUT", "/v1/agent/service/register", {
        "ID": "web", "Name": "web", "Port": 80, "Tags": ["a", "B"], "Address": "10.1.1.1",
        "Meta": {"v": "1"}, "Check": {"CheckID": "webttl", "TTL": "1h", "Status": "passing"}}
    yield "PUT", "/v1/agent/service/register", {
        "ID": "web2", "Name": "web", "Tags": ["b"], "Weights": {"Passing": 5, "Warning": 2},
        "TaggedAddresses": {"lan": {"Address": "10.1.1.2", "Port": 81}},
        "Checks": [{"TTL": "1h", "Notes": "n"}, {"Name": "two", "TTL": "1h", "Status": "warning"}]}
    yield "PUT", "/v1/agent/check/register", {"Name": "node check", "ID": "nc", "TTL": "1h",
                                              "Status": "passing", "Notes": "n"}
    yield "PUT", "/v1/catalog/register", {
        "Node": "foo", "Address": "10.2.2.2", "NodeMeta": {"rack": "r1", "k": "v"},
        "TaggedAddresses": {"lan": "10.2.2.2", "wan": "1.2.3.4"},
        "Service": {"Service": "db", "ID": "db1", "Port": 5432, "Tags": ["a", "primary"],
                    "Meta": {"v": "2"}},
        "Checks": [{"CheckID": "c1", "Name": "c1", "Status": "passing", "ServiceID": "db1"},
                   {"CheckID": "c2", "Name": "c2", "Status": "warning", "Output": "hm"}]}
    yield "PUT", "/v1/catalog/register", {
        "Node": "bar", "Address": "10.2.2.3", "Service": {"Service": "db", "Tags": []},
        "Check": {"Name": "dead", "Status": "critical", "ServiceID": "db"}}
    yield "PUT", "/v1/catalog/register", {"Node": "empty", "Address": "10.2.2.4"}
    yield "PUT", "/v1/kv/one", "1"
    yield "PUT", "/v1/kv/dir/a?flags=42", "x"
    yield "PUT", "/v1/kv/dir/b/c", ""
    yield "PUT", "/v1/kv/dir%2F%C3%A4%20%3F", "\u00e4"
    yield "PUT", "/v1/session/create", {"Name": "s1", "LockDelay": "0s", "TTL": "3600s"}, None, "s1"
    yield "PUT", "/v1/session/create", {"Name": "s2", "LockDelay": "0s", "NodeChecks": [],
                                        "Behavior": "delete"}, None, "s2"
    yield "PUT", "/v1/kv/locked?acquire={$s1}", "mine"
    yield "POST", "/v1/query", {"Name": "q1", "Service": {"Service": "db"}}, None, "q1"
    yield "POST", "/v1/query", {
        "Name": "t", "Template": {"Type": "name_prefix_match", "Regexp": "^t-(.*)$"},
        "Service": {"Service": "${match(1)}", "OnlyPassing": True, "Tags": ["!x"]}}, None, "q2"
    for p in ("/v1/catalog/service/web", "/v1/health/node/node1", "/v1/agent/services",
              "/v1/agent/checks"):
        yield "GET", p


def parameters():
    yield from start()
    for path in READS:
        for p in COMMON:
            yield "GET", path + ("?" + p if p else "")
        for h in HEADERS:
            yield "GET", path, None, h


# ---- filters ----

SELECTORS = ("ID", "Node", "Address", "Datacenter", "TaggedAddresses", "Meta", "Service", "ServiceName",
             "ServiceID", "ServiceTags", "Tags", "Port", "ServicePort", "Status", "CheckID", "Name", "Notes",
             "Output", "Node.Meta", "Node.Node", "Service.Tags", "Service.Port", "Service.Meta.v", "Checks",
             "Checks.Status", "NodeMeta", "NodeMeta.rack", "Meta.v", "Weights.Passing", "Definition",
             "Definition.Interval", "Kind", "Service.Kind", "EnableTagOverride", "Proxy.DestinationServiceName",
             "Connect.Native", "CreateIndex", "Nope", "Nope.x", "meta", "Meta[v]", "Service.Weights.Passing",
             "TaggedAddresses.lan", "TaggedAddresses.lan.Port", "ServiceTaggedAddresses.lan.Address",
             "Namespace", "Type", "Service.Connect.Native", "ServiceConnect.Native", "ServiceWeights.Passing",
             "ServiceEnableTagOverride", "ServiceProxy.Upstreams", "NodeTaggedAddresses", "ExposeConfig")
OPERATORS = ('{} == "a"', '{} != "a"', "{} is empty", "{} is not empty", '"a" in {}', '"a" not in {}',
             '{} contains "a"', '{} not contains "a"', '{} matches "a"', '{} not matches "("', "{} == 1",
             "{} == 1.5", "{} == true", "{} == passing", "{}", "{}.x == y", '{} in "a"')
EXPRESSIONS = (
    "", " ", "(", ")", "()", "a", '"a"', '""', "not", "a ==", "== a", "a == b ==", "a = b", "a <> b", 'Node == "foo',
    "Node == foo and", "Node == foo and Status", "not Node == foo", "not not Node == foo",
    "(Node == foo)", "((Node == foo))", "( Node == foo", "Node == foo)", "Node == foo or Node == bar",
    "Node == foo and Node == bar or Node == bar", "Node==foo", "Node == `foo`", 'Node == "f\\u006fo"',
    'Node == "f\\qo"', "Node == 'foo'", "Node == foo # c", "NODE == foo", "Node is", "Node is full",
    "Node is not", "in Node", "foo in", "Node == foo AND Node == foo", "Node == foo && Node == foo",
    "Node == \u00e4", "Node == 1e5", "Node == -1", "Node == 01", "Node == 0x1", "Node == foo\n", "\tNode == foo",
    'Node["x"] == foo', "Node.x", 'Meta["v"] == 1', 'Meta.v == "1"', "Meta.v == 1", "Meta.`v` == 1", "Meta. v == 1",
    "Service.Meta.v == 2", "NodeMeta.rack == r1", "Node.Meta.rack == r1", "v in Meta", "Tags contains a",
    "Status == passing", 'Node == "foo" and not (Status == passing or Output is not empty)',
    "Node matches `^f`", "Node matches `(`", "Port == 80", "Port == eighty", "Port == 99999999999999999999",
    "Port matches `8`", "Port in 80", "Node.Node == foo", "Service.Port == 5432", "Checks is not empty",
    'Name == "dead"', "ID == x", "consul in Services", "not(Node == foo)", "(Node == foo)and(Node == foo)",
    "Node==foo==bar", "Node  ==  foo", "Node ==foo", "Node!= foo", "Node == foo or", "or", "and", "matches",
    "Node contains", "Node not in", "not in Node", "x not contains", "\x01", "Node == \x7f")
FILTERED = ("/v1/catalog/nodes", "/v1/catalog/service/db", "/v1/catalog/service/web", "/v1/catalog/node/foo",
            "/v1/catalog/node-services/foo", "/v1/health/node/foo", "/v1/health/checks/db",
            "/v1/health/state/any", "/v1/health/service/db", "/v1/health/service/web",
            "/v1/health/connect/db", "/v1/agent/services", "/v1/agent/checks", "/v1/internal/ui/nodes",
            "/v1/internal/ui/services", "/v1/agent/members", "/v1/catalog/services", "/v1/kv/one",
            "/v1/session/list", "/v1/query", "/v1/coordinate/nodes", "/v1/internal/ui/node/foo",
            "/v1/catalog/gateway-services/x", "/v1/config/service-defaults", "/v1/catalog/service/none",
            "/v1/query/q1/execute")


def filters():
    yield from start()
    for path in FILTERED:
        for e in EXPRESSIONS:
            yield "GET", path + "?filter=" + quoted(e)
    for path in FILTERED[:14]:      # half of them: which, is by chance
        for s in SELECTORS:
            for o in OPERATORS[len(path + s) % 2::2]:
                yield "GET", path + "?filter=" + quoted(o.format(s))
    yield "GET", "/v1/catalog/nodes?filter=Node==foo&filter=Node==bar"
    yield "GET", "/v1/health/service/db?passing&filter=" + quoted("Node.Node == foo")


# ---- regular expressions ----

SUBJECTS = ("", "a", "A", "ab", "aB", "web-1", "web_1", "a\n", "a\nb", "\t", "\v", "\r", "\u00e9", "\u00c9", "\u03b1\u03b2",
            "\u042f", "\u017f", "k", "K", "12", "\u0663", "\u4e2d", "a.b", "a+b", "a{2}", "aaa", "]", "^", "\\", "\x07", "=")
ATOMS = ("a", "b", "A", ".", "^", "$", "\\b", "\\B", "\\A", "\\z", "\\d", "\\D", "\\w", "\\W", "\\s", "\\S", "[a-c]", "[^a]",
         "[[:alpha:]]", "[[:^alpha:]]", "[[:upper:]]", "[[:punct:]]", "[[:space:]]", "[[:none:]]", "\\pL", "\\PL", "\\p{Lu}",
         "\\p{Greek}", "\\p{^Greek}", "\\pN", "\\p{greek}", "(a|b)", "(?:ab)", "(?i:a)", "(?s:.)", "(?m:^)", "(?m:$)",
         "(?P<n>a)", "(?i:\\p{Lu})", "\\x61", "\\x{e9}", "\\141", "\\07", "\\n", "\\v", "\\Qa+b\\E", "[k-s]", "[\\W]", "[\\S\\s]",
         "[\\pL-]", "[]a]", "\\.", "-", "1", "web", "(", "|", ")", "[", "\\C", "\\1", "\\_", "(?=a)", "(?i:k)", "(?i:\u017f)", "\\")
REPEATED = ("",) * 8 + ("*", "+", "?", "*?", "{2}", "{1,2}", "{2,}", "{,2}", "{0}", "{02}", "**", "{1001}", "{2}{2}", "++")


def regexps():
    for i, s in enumerate(SUBJECTS):
        yield "PUT", "/v1/agent/service/register", {"Name": f"s{i}", "Meta": {"k": s}}
    rng = random.Random(1)
    made = ["".join(rng.choice(ATOMS) + rng.choice(REPEATED) for _ in range(rng.randint(2, 5))) for _ in range(400)]
    for e in [a + r for a in ATOMS for r in ("", "+")] + made:
        yield "GET", "/v1/agent/services?filter=" + quoted(f"Meta.k matches `{e}`")


# ---- definitions, over the API and in files ----

def maybe(rng, most, **members):
    """Each as chance has it: a value, or a function that makes one."""
    keys = rng.sample(sorted(members), min(len(members), rng.randrange(most + 1)))
    return {k: v() if callable(v) else v for k, v in ((k, rng.choice(members[k])) for k in keys)}


# A check first runs at a random time within its interval.  If it ran on one
# agent during the test, the two would report different outputs.
RARELY = {"interval": "8760h"}


def a_check(rng):
    kind = rng.choice(({"ttl": "1h"}, {"http": "http://127.0.0.1:1/", **RARELY}, {"tcp": "127.0.0.1:1", **RARELY},
                       {"grpc": "127.0.0.1:1/x", **RARELY}, {"args": ["true", "a b"], **RARELY},
                       {"alias_service": "none"}, {"ttl": "1h", **RARELY}, {"http": "http://a/"}, {}))
    return {**kind, **maybe(rng, 4, id=("c1", "c 2", ""), name=("n", "\u00e4"), notes=("some", "a\nb", 'q"q'),
                            status=("passing", "warning", "critical", ""), timeout=("1s", "10s"),
                            deregister_critical_service_after=("10m", "1h"), success_before_passing=(0, 2),
                            failures_before_critical=(0, 3), output_max_size=(1, 4096), method=("PUT",),
                            header=({"X-A": ["b", "c"]},), tls_skip_verify=(True, False))}


def a_proxy(rng):
    def upstreams():
        return [{**{"destination_name": rng.choice(("db", "cache", "")), "local_bind_port": rng.choice((9191, 9192, 9193, 0))},
                 **maybe(rng, 3, destination_type=("service", "prepared_query", "x"), datacenter=("dc1", "dc2", ""),
                         local_bind_address=("127.0.0.1", "127.0.0.2"), config=({"a": 1, "b": "c"}, {}),
                         mesh_gateway=({"mode": "local"}, {}))} for _ in range(rng.randrange(4))]

    def paths():
        drawn = [{"path": rng.choice(("/a", "/b", "")), "listener_port": rng.choice((21500, 21501, 0)),
                  "local_path_port": 80, "protocol": rng.choice(("http", "http2", "x"))} for _ in range(rng.randrange(3))]
        # Consul 1.8.7 refuses a repeated path.  disco accepts it, which net/http/consul-version checks.
        return {"paths": list({p["path"]: p for p in drawn}.values())}
    return maybe(rng, 6, destination_service_name=("web", "web", "web", ""), destination_service_id=("web1",),
                 local_service_address=("127.0.0.1",), local_service_port=(80, 0), upstreams=(upstreams,), expose=(paths,),
                 config=({"x": 1, "y": {"z": [1, "two", True]}}, {}), mesh_gateway=({"mode": "remote"},))


def a_service(rng):
    s = {"name": rng.choice(("web", "api", "a b", "x-1")), **maybe(
        rng, 7, id=("s1", "s2", "\u00e4"), tags=(["a"], ["b", "a", "b"], [], [""]), address=("10.1.1.1", "host.example", "::1"), port=(80, 0, 65535),
        meta=({"k": "v", "version": "1"}, {}), enable_tag_override=(True, False), weights=({"passing": 3, "warning": 2}, {"passing": 1}),
        check=(lambda: a_check(rng),), checks=(lambda: [a_check(rng) for _ in range(rng.randrange(3))],),
        tagged_addresses=({"lan": {"address": "10.2.2.2", "port": 81}},), connect=({"native": True}, {"native": False}))}
    if rng.random() < 0.4:
        s["kind"] = rng.choice(("connect-proxy", "connect-proxy", "connect-proxy", "mesh-gateway", "ingress-gateway"))
        s["port"] = rng.choice((21000, 21001, 0))
    if "kind" in s or rng.random() < 0.1:
        s["proxy"] = a_proxy(rng)
    return s


def hcl(value, indent=""):
    """A file's text; objects are blocks where that is how people write them."""
    if not isinstance(value, dict):
        return json.dumps(value, ensure_ascii=False)
    lines = []
    for k, v in value.items():
        for one in v if isinstance(v, list) and v and isinstance(v[0], dict) else [v]:
            if isinstance(one, dict):
                lines.append(f"{indent}{json.dumps(k, ensure_ascii=False)} {{\n{hcl(one, indent + '  ')}{indent}}}\n")
            else:
                lines.append(f"{indent}{json.dumps(k, ensure_ascii=False)} = {hcl(one)}\n")
    return "".join(lines)


SEEN = ("/v1/agent/services", "/v1/agent/checks", "/v1/catalog/node/node1", "/v1/health/node/node1")


def definitions():
    """What people register: over the API, and in files of both syntaxes."""
    rng = random.Random(7)
    for _ in range(150):
        service = a_service(rng)
        if rng.random() < 0.9:      # most clients spell it so
            service = json.loads(json.dumps(service).replace("mesh_gateway", "MeshGateway"))
        yield "PUT", "/v1/agent/service/register", service
        yield "GET", SEEN[0]
        yield "GET", SEEN[1]
        yield "PUT", "/v1/agent/service/deregister/" + quoted(service.get("id") or service["name"])
    for i in range(24):
        found = [a_service(rng) for _ in range(rng.randrange(1, 4))]
        for n, service in enumerate(found):     # of two with one ID, the order decides
            service["id"] = f"{service['name']}{n}"
        yield ("FILE", "d.json", json.dumps({"services": found})) if i % 2 else ("FILE", "d.hcl", hcl({"services": found}))
        for path in SEEN:
            yield "GET", path
    yield "FILE", "d.json", "{}"


# ---- bodies ----

VALUES = (None, True, False, 0, 1, -1, 1.5, 65536, 2**31, 2**64, "", "x", "1", "true", "10s", "-1s", "1x",
          "\u00e4\u2028<&>", "a b/c", [], [None], [1], ["a"], ["a", 1], [[]], [{}], {}, {"a": None}, {"a": 1},
          {"a": "b"}, {"a": []}, {"a": {}}, {"": ""})
TEXTS = ("", " ", "\n", "null", "[]", "{}", "1", "-", '"x"', "true", "{", "}", "[", "{]", '{"', '{"a', '{"a"', '{"a":', '{"a":1',
         '{"a":1,', '{"a":1,}', "{,}", "nul", "nullx", "{}{}", "{} x", "{}}", "[1,2", "'a'", '{"a":1 "b":2}', "{a:1}", "\x00",
         '"\\x"', '"\\u12"', '"\n"', "01", "1.", ".5", "1e", "1e400", "+1", "NaN", "// c\n{}", '{"Nope": 1}', '{"": 1}',
         "\ufeff{}", '{"Nope": {}, "Nope": []}', "[{}]", "[null]", "[[]]", "[1]", "\xff", '{"\xff": 1}')


# What Consul's handlers fail on, and leave half done; an empty token, which is
# none for us.
FATAL = (("Checks", [None]), ("Check.Definition", None), ("Check.Token", ""))


def too_short(key, value):
    """A TTL of nanoseconds: it may end before Consul has the check, and then
    it never expires."""
    return key.endswith("TTL") and isinstance(value, (int, float)) and \
        not isinstance(value, bool) and 0 < value < 1e6


def matrix(method, path, base, keys, after=(), undo=()):
    """Each key of a body with each kind of value; what is seen after those taken."""
    for t in TEXTS:
        yield method, path, t
    yield method, path
    yield from after
    for key in keys:
        for v in VALUES:
            if (key, v) in FATAL:
                continue
            body = json.loads(json.dumps(base))
            at = body
            *way, last = key.split(".")
            for k in way:
                k = int(k) if isinstance(at, list) else k
                if isinstance(at, dict):
                    at = at.setdefault(k, {})
                else:
                    at = at[k]
            at[last] = v
            yield method, path, body
            if not too_short(key, v):
                yield from after
            yield from undo


SERVICE_KEYS = ("ID", "Name", "Tags", "Address", "TaggedAddresses", "tagged_addresses", "TaggedAddresses.lan",
                "TaggedAddresses.lan.Address", "TaggedAddresses.lan.Port", "Meta", "Port", "Check", "Checks",
                "Weights", "Weights.Passing", "Weights.Warning", "Token", "EnableTagOverride",
                "enable_tag_override", "Kind", "Service", "name", "NAME", "id", "tags", "Namespace", "service_id",
                "Nope")
CHECK_KEYS = ("ID", "id", "CheckID", "check_id", "Name", "Notes", "ServiceID", "service_id", "Token", "Status", "Script",
              "Args", "ScriptArgs", "script_args", "HTTP", "Header", "Header.x", "Method", "Body", "TCP", "Interval",
              "DockerContainerID", "docker_container_id", "Shell", "GRPC", "GRPCUseTLS", "TLSSkipVerify",
              "tls_skip_verify", "AliasNode", "AliasService", "Timeout", "TTL", "DeregisterCriticalServiceAfter",
              "deregister_critical_service_after", "SuccessBeforePassing", "FailuresBeforeCritical",
              "OutputMaxSize", "ProxyHTTP", "ProxyGRPC", "Type", "Nope")


def agent_service():
    after = [("GET", "/v1/agent/services"), ("GET", "/v1/agent/checks")]
    undo = [("PUT", "/v1/agent/service/deregister/" + s) for s in ("m", "x", "1", "true")]
    yield from matrix("PUT", "/v1/agent/service/register", {"ID": "m", "Name": "m"}, SERVICE_KEYS, after, undo)
    yield from matrix("PUT", "/v1/agent/service/register",
                      {"ID": "m", "Name": "m", "Check": {"TTL": "1h"}},
                      ["Check." + k for k in CHECK_KEYS], after[1:], undo[:1])


def agent_check():
    after = [("GET", "/v1/agent/checks")]
    undo = [("PUT", "/v1/agent/check/deregister/" + s) for s in ("m", "x", "1", "true")]
    yield from matrix("PUT", "/v1/agent/check/register", {"Name": "m", "TTL": "1h"}, CHECK_KEYS, after, undo)
    yield from matrix("PUT", "/v1/agent/check/register", {"Name": "m", "HTTP": "http://127.0.0.1:1/", "Interval": "1h"},
                      ("HTTP", "Interval", "Timeout", "TTL", "Method", "TCP", "GRPC", "AliasNode", "Header"),
                      (), undo)


def checks_and_maintenance():
    """Updates of a TTL check, and the two kinds of maintenance."""
    yield from start()
    after = [("GET", "/v1/agent/checks"), ("GET", "/v1/agent/health/service/id/web"),
             ("GET", "/v1/agent/health/service/name/web")]
    for verb in "pass", "warn", "fail":
        for check in "webttl", "nc", "none", "service:web2:1", "WEBTTL", "":
            for p in "", "?note=x", "?note=", "?note=%C3%A4%0A%22", "?note=a&note=b", "?dc=unknown":
                yield "PUT", f"/v1/agent/check/{verb}/{check}{p}"
        yield from after
        for f in "", "?format=text", "?format=json", "?format=x":
            yield "GET", "/v1/agent/health/service/id/web" + f
            yield "GET", "/v1/agent/health/service/name/web" + f
            yield "GET", "/v1/agent/health/service/name/none" + f
    yield from matrix("PUT", "/v1/agent/check/update/webttl", {"Status": "passing", "Output": "o"},
                      ("Status", "Output", "CheckID", "Nope", "status"), after[:1])
    for status in "passing", "warning", "critical", "maintenance", "PASSING", "pass", "":
        for check in "webttl", "none":
            yield "PUT", "/v1/agent/check/update/" + check, {"Status": status, "Output": "x" * 5000}
    yield from after
    for where in "/v1/agent/maintenance", "/v1/agent/service/maintenance/web", "/v1/agent/service/maintenance/none":
        for p in ("", "?enable=true", "?enable=1", "?enable=T", "?enable=yes", "?enable=", "?enable=TRUE&reason=a%20b",
                  "?enable=true&reason=", "?reason=x", "?enable=true&enable=false", "?enable=false", "?enable=0", "?enable=F"):
            yield "PUT", where + p
            yield from after[:2]
    for check in "webttl", "nc", "none", "_node_maintenance", "_service_maintenance:web":
        yield "PUT", "/v1/agent/check/deregister/" + check
        yield from after[:1]
    for p in "?replace-existing-checks", "?replace-existing-checks=false", "?replace-existing-checks=0", "":
        yield "PUT", "/v1/agent/service/register" + p, {"Name": "web", "Check": {"TTL": "2h", "Name": "new"}}
        yield from after[:1]
    # Both agents ignore the parameter "case", which differential.except matches.
    yield "PUT", "/v1/agent/service/maintenance/web?enable=true"
    yield "PUT", "/v1/agent/service/register?replace-existing-checks", {"Name": "web"}
    yield "GET", "/v1/agent/checks?case=maintenance"
    yield "PUT", "/v1/agent/service/deregister/web"
    for name in "blue", "green":
        yield "PUT", "/v1/agent/service/register", {"Name": name, "Check": {"CheckID": "t", "TTL": "1h"}}
    yield "PUT", "/v1/agent/check/pass/t"
    yield "GET", "/v1/agent/checks?case=two-services"
    yield "PUT", "/v1/agent/service/deregister/blue"
    yield from after[:1]
    yield "PUT", "/v1/agent/service/register", {"Name": "red", "Check": {"CheckID": "t", "TTL": "2h"}}
    yield "GET", "/v1/agent/checks?case=two-tests"
    for name in "green", "red":
        yield "PUT", "/v1/agent/service/deregister/" + name
    yield "PUT", "/v1/agent/service/register", {
        "Name": "both", "Checks": [{"CheckID": "t", "TTL": "1h"}, {"CheckID": "t", "TTL": "2h"}]}
    yield "GET", "/v1/agent/checks?case=one-request"


CATALOG_KEYS = ("Node", "Address", "Datacenter", "ID", "TaggedAddresses", "TaggedAddresses.lan", "NodeMeta",
                "NodeMeta.k", "SkipNodeUpdate", "Service", "Service.ID", "Service.Service", "Service.Name",
                "Service.Tags", "Service.Address", "Service.Port", "Service.Meta", "Service.Weights",
                "Service.Weights.Passing", "Service.EnableTagOverride", "Service.Kind", "Service.TaggedAddresses.lan",
                "Service.Namespace", "Check", "Check.CheckID", "Check.Name", "Check.Status", "Check.Notes", "Check.Output",
                "Check.ServiceID", "Check.ServiceName", "Check.ServiceTags", "Check.Node", "Check.Type",
                "Check.Definition", "Check.Definition.Interval", "Check.Definition.IntervalDuration",
                "Check.Definition.Header", "Checks", "Token", "WriteRequest", "node", "Nope",
                "CreateIndex", "RaftIndex")


def catalog():
    yield from start()
    after = [("GET", "/v1/health/node/m"), ("GET", "/v1/catalog/node/m")]
    undo = [("PUT", "/v1/catalog/deregister", {"Node": "m"})]
    base = {"Node": "m", "Address": "10.9.9.9"}
    yield from matrix("PUT", "/v1/catalog/register", base, [k for k in CATALOG_KEYS if "." not in k], after, undo)
    yield from matrix("PUT", "/v1/catalog/register", {**base, "Service": {"Service": "s"}},
                      [k for k in CATALOG_KEYS if k.startswith("Service.")], after, undo)
    yield from matrix("PUT", "/v1/catalog/register", {**base, "Check": {"Name": "c", "Status": "passing"}},
                      [k for k in CATALOG_KEYS if k.startswith("Check.")], after, undo)
    for body in ({"Node": "", "Address": "x"}, {"Node": "m"}, {"Address": "x"}, {"Node": "a b", "Address": "x"},
                 {"Node": "m" * 600, "Address": "x"}, {**base, "ID": "40e4a748-2192-161a-0510-9bf59fe950b5"},
                 {**base, "Node": "other", "ID": "40e4a748-2192-161a-0510-9bf59fe950b5"},
                 {**base, "Datacenter": "dc9"},
                 {**base, "Service": {"ID": "only"}}, {**base, "Service": {"Service": "consul"}},
                 {**base, "Check": {"CheckID": "only"}}, {**base, "Check": {"Status": "nope", "Name": "x"}},
                 {**base, "Check": {"ServiceID": "none", "Name": "x"}},
                 {**base, "Checks": [{"Name": "a"}, {"Name": "b", "Status": "warning"}]},
                 {**base, "Check": {"Name": "a"}, "Checks": [{"Name": "b"}]},
                 {**base, "SkipNodeUpdate": True, "Service": {"Service": "s", "Tags": ["z", "a"]}},
                 {**base, "Address": "10.9.9.10"}, {**base, "NodeMeta": {"x-y": "z"}},
                 {**base, "Service": {"Service": "gone"}}):
        yield "PUT", "/v1/catalog/register", body
        yield from after
        for p in "/v1/catalog/nodes", "/v1/catalog/services", "/v1/health/state/any", "/v1/catalog/service/s":
            yield "GET", p
    yield from matrix("PUT", "/v1/catalog/deregister", {"Node": "m"},
                      ("Node", "Datacenter", "ServiceID", "CheckID", "Address", "Token", "Namespace", "Nope", "node",
                       "WriteRequest"), after, [("PUT", "/v1/catalog/register", base)])
    for body in ({"Node": "foo", "ServiceID": "none"}, {"Node": "foo", "CheckID": "c2"}, {"Node": "foo", "ServiceID": "db1"},
                 {"Node": "none"}, {"Node": "bar", "ServiceID": "db", "CheckID": "x"}, {"Node": "bar"}):
        yield "PUT", "/v1/catalog/deregister", body
        yield "GET", "/v1/health/state/any"
        yield "GET", "/v1/catalog/services"
    for t in TEXTS[:6]:
        yield "PUT", "/v1/coordinate/update", t
    for body in ({"Node": "foo"}, {"Node": "foo", "Coord": {"Vec": [0] * 8, "Error": 1, "Height": 0.1, "Adjustment": 0}},
                 {"Node": "foo", "Coord": {"Vec": [0]}}, {"Nope": 1}, {"Coord": None}, {"Node": 1}):
        yield "PUT", "/v1/coordinate/update", body


KEYS = ("one", "new", "dir/a", "dir/", "dir", "none", "locked", "", "a%2Fb", "%20", "%C3%A4", "x?y", "a%3Fb")
KV_PUT = ("", "flags=1", "flags=0", "flags=x", "flags=-1", "flags=18446744073709551615", "flags=18446744073709551616",
          "flags=", "cas=0", "cas=1", "cas=x", "cas=", "cas=-1", "cas=18446744073709551616", "cas=0&flags=3",
          "acquire={$s1}", "acquire={$s2}", "acquire=x", "acquire=", "release={$s1}", "release=x", "release=",
          "acquire={$s1}&release={$s1}", "cas=0&acquire={$s1}", "acquire={$gone}", "dc=unknown", "recurse", "ns=x",
          "keys", "raw", "acquire=00000000-0000-0000-0000-000000000000", "release={$s2}&flags=9", "token=x")
KV_GET = ("", "raw", "keys", "recurse", "keys&separator=/", "keys&separator=", "separator=/", "keys&separator=d", "recurse&keys",
          "recurse=true", "keys=1", "raw&recurse", "raw&keys", "pretty", "recurse&separator=/", "keys&separator=%2F",
          "stale", "consistent", "recurse&pretty", "keys&separator=%C3%A4", "index=1&wait=1ms", "dc=unknown", "raw=1&pretty")
KV_DELETE = ("", "recurse", "cas=0", "cas=1", "cas=x", "cas=", "recurse&cas=1", "dc=unknown", "recurse=false", "cas=-1")


def kv():
    for key in KEYS:
        yield from start()
        sep = "&" if "?" in key else "?"
        for p in KV_GET:
            yield "GET", "/v1/kv/" + key + sep + p
        for p in KV_PUT:
            yield "PUT", "/v1/kv/" + key + sep + p, "v" + p.split("=")[0]
            yield "GET", "/v1/kv/?recurse"
        for p in KV_DELETE:
            yield "DELETE", "/v1/kv/" + key + sep + p
            yield "GET", "/v1/kv/?recurse"
    yield "PUT", "/v1/kv/big", "x" * 524288
    yield "PUT", "/v1/kv/big", "x" * 524289
    yield "GET", "/v1/kv/big"
    for n in 511, 512, 513, 2000:
        yield "PUT", "/v1/kv/" + "k" * n, "x"
    yield "PUT", "/v1/kv/binary", "\x00\x01\udcff"
    yield "GET", "/v1/kv/binary"
    yield "GET", "/v1/kv/binary?raw"
    yield "PUT", "/v1/kv/empty"
    yield "GET", "/v1/kv/empty"
    yield "GET", "/v1/kv/empty?raw"


def session():
    yield from start()
    undo = [("PUT", "/v1/session/destroy/{$m}"), ("GET", "/v1/session/list")]
    for t in TEXTS:
        yield "PUT", "/v1/session/create", t, None, "m"
        yield from undo
    for key in ("Name", "Node", "LockDelay", "Behavior", "TTL", "NodeChecks", "ServiceChecks", "Checks", "ID", "Nope",
                "lockdelay", "Namespace", "CreateIndex", "NodeID", "lock_delay", "Datacenter"):
        for v in VALUES + ("release", "delete", "15", "9s", "10s", "86400s", "86401s", "0", ["serfHealth"], ["none"],
                           [{"ID": "webttl"}], [{"ID": "none"}], "foo", "node1", "61s", 15, 1000, 15000000000, "1m", "1.5s"):
            if key in ("Checks", "NodeChecks") and v in (None, [None]):
                continue        # by us: one without a name, the default
            yield "PUT", "/v1/session/create", {key: v}, None, "m"
            yield "GET", "/v1/session/info/{$m}"
            yield from undo[:1]
    for body in ({"Node": "foo", "NodeChecks": []}, {"Node": "foo", "Checks": []}, {"Node": "foo", "Checks": ["c2"]},
                 {"Node": "bar", "Checks": ["dead"]}, {"Node": "none", "Checks": []},
                 {"NodeChecks": ["serfHealth"], "ServiceChecks": [{"ID": "webttl", "Namespace": ""}]},
                 {"Node": "foo", "ServiceChecks": []}):
        yield "PUT", "/v1/session/create", body, None, "m"
        yield "GET", "/v1/session/info/{$m}"
        yield "GET", "/v1/session/node/foo"
        yield "GET", "/v1/session/list"
        yield "PUT", "/v1/session/renew/{$m}"
        yield from undo
    for s in "{$s1}", "{$s2}", "{$m}", "x", "", "00000000-0000-0000-0000-000000000000":
        for p in "", "?dc=unknown", "?dc=dc1", "?x=y":
            yield "PUT", "/v1/session/renew/" + s + p
            yield "GET", "/v1/session/info/" + s + p
    yield "PUT", "/v1/session/destroy/{$s1}?dc=unknown"
    for s in "{$s1}", "{$s1}", "x", "", "{$s2}":
        yield "PUT", "/v1/session/destroy/" + s
        yield "GET", "/v1/kv/?recurse"
        yield "GET", "/v1/session/list"


KV_VERBS = ("set", "cas", "lock", "unlock", "get", "get-tree", "check-index", "check-session", "check-not-exists",
            "delete", "delete-tree", "delete-cas", "nope", "", "SET")


def txn():
    yield from start()
    yield "PUT", "/v1/txn", [{"KV": {"Verb": "get", "Key": "nope"}},
                             {"KV": {"Verb": "lock", "Key": "locked", "Session": "{$s2}"}}]
    for t in TEXTS + ("[{}]", "[null]", "[[]]", "[1]", '[{"KV":null}]', '[{"KV":{}}]', '[{"Nope":{}}]', '[{"KV":{"Nope":1}}]',
                      '[{"KV":{"Verb":"get"}},{"KV":{"Verb":"get","Key":"one"}}]'):
        yield "PUT", "/v1/txn", t
    for key in "one", "new", "dir/", "", "locked":
        for verb in KV_VERBS:
            for more in ({}, {"Value": "aGk="}, {"Index": 1}, {"Session": "{$s1}"}, {"Session": "{$s2}", "Value": ""},
                         {"Index": 0, "Value": "aGk="}, {"Flags": 5, "Value": None}, {"Session": "x"}):
                yield "PUT", "/v1/txn", [{"KV": {"Verb": verb, "Key": key, **more}}]
                yield "GET", "/v1/kv/?recurse"
    for v in VALUES:
        for k in "Verb", "Key", "Value", "Flags", "Index", "Session", "Namespace", "verb":
            yield "PUT", "/v1/txn", [{"KV": {"Verb": "get", "Key": "one", k: v}}]
        yield "PUT", "/v1/txn", [{"Node": {"Verb": "get", "Node": v}}]
        yield "PUT", "/v1/txn", [{"Service": {"Verb": "get", "Node": "foo", "Service": v}}]
        yield "PUT", "/v1/txn", [{"Check": {"Verb": "get", "Check": v}}]
    for verb in "set", "cas", "get", "delete", "delete-cas", "nope", "":
        for node in ({"Node": "foo"}, {"Node": "foo", "Address": "10.2.2.2"}, {"Node": "none"}, {}, {"Node": "t", "Address": "1.1.1.1", "ModifyIndex": 0},
                     {"Node": "foo", "ModifyIndex": 1}, {"ID": "40e4a748-2192-161a-0510-9bf59fe950b5"}):
            yield "PUT", "/v1/txn", [{"Node": {"Verb": verb, "Node": node}}]
            yield "GET", "/v1/catalog/nodes"
    yield from start()
    for verb in "set", "cas", "get", "delete", "delete-cas", "nope", "":
        for node in "foo", "none", "":
            for service in ({"ID": "db1"}, {"Service": "db", "ID": "db1"}, {"Service": "new"}, {"ID": "none"}, {},
                            {"Service": "db", "ID": "db1", "ModifyIndex": 1}):
                yield "PUT", "/v1/txn", [{"Service": {"Verb": verb, "Node": node, "Service": service}}]
                yield "GET", "/v1/catalog/node-services/foo"
            for check in ({"CheckID": "c1"}, {"Name": "x", "Status": "passing"}, {"CheckID": "c1", "Status": "critical"},
                          {"CheckID": "y", "Name": "y", "ServiceID": "none"}, {}, {"CheckID": "c2", "ModifyIndex": 1}):
                yield "PUT", "/v1/txn", [{"Check": {"Verb": verb, "Check": {"Node": node, **check}}}]
                yield "GET", "/v1/health/node/foo"
    get = {"KV": {"Verb": "get", "Key": "one"}}
    for n in 0, 1, 64, 129:
        yield "PUT", "/v1/txn", [get] * n
    yield "PUT", "/v1/txn", [{"KV": {"Verb": "set", "Key": "a", "Value": "aQ=="}}, {"KV": {"Verb": "get", "Key": "nope"}},
                             {"KV": {"Verb": "check-index", "Key": "one", "Index": 9}}]
    yield "GET", "/v1/kv/?recurse"
    yield "PUT", "/v1/txn", [{"KV": {"Verb": "set", "Key": "a", "Value": "aQ=="}, "Node": {"Verb": "get", "Node": {"Node": "foo"}}}]
    for p in "?dc=unknown", "?stale", "?consistent", "?stale&consistent", "?pretty", "?index=x", "?token=x":
        yield "PUT", "/v1/txn" + p, [get]
        yield "PUT", "/v1/txn" + p, [{"KV": {"Verb": "set", "Key": "a", "Value": "aQ=="}}]
    yield "PUT", "/v1/txn", [{"KV": {"Verb": "set", "Key": "big", "Value": "A" * 600000}}]


def events():
    yield from start()
    for name in "x", "", "a%20b", "a/b", "%C3%A4", "n" * 300:
        for p in ("", "?node=node1", "?service=web", "?tag=a", "?service=web&tag=a", "?node=(", "?service=(", "?tag=(",
                  "?tag=a&service=(", "?dc=unknown", "?dc=dc1", "?node=none", "?service=&tag="):
            yield "PUT", "/v1/event/fire/" + name + p, "payload" if p else None
    yield "PUT", "/v1/event/fire/big", "x" * 600
    for p in "", "?name=x", "?name=none", "?name=", "?node=node1", "?service=web", "?tag=a", "?pretty", "?name=X", "?index=0":
        yield "GET", "/v1/event/list" + p


QUERY_KEYS = ("ID", "Name", "Session", "Token", "Template", "Template.Type", "Template.Regexp", "Template.RemoveEmptyTags",
              "Service", "Service.Service", "Service.Failover", "Service.Failover.NearestN", "Service.Failover.Datacenters",
              "Service.OnlyPassing", "Service.IgnoreCheckIDs", "Service.Near", "Service.Tags", "Service.NodeMeta",
              "Service.ServiceMeta", "Service.Connect", "DNS", "DNS.TTL", "Nope", "Service.Nope", "name", "CreateIndex",
              "Service.Namespace")


def query():
    yield from start()
    undo = [("GET", "/v1/query/{$m}"), ("DELETE", "/v1/query/{$m}")]
    for t in TEXTS:
        if t.strip() != "null" and t != "nullx":
            yield "POST", "/v1/query", t, None, "m"
            yield from undo
    for key in QUERY_KEYS:
        for v in VALUES + ("10s", "name_prefix_match", "(", "^x-(.*)$", "${match(1)}", "${", "_agent") + (
                ("{$s1}", "{$s2}") if key == "Session" else ()):
            body = {"Name": "m", "Service": {"Service": "db"}}
            at = body
            *way, last = key.split(".")
            for k in way:
                at = at.setdefault(k, {})
            at[last] = v
            yield "POST", "/v1/query", body, None, "m"
            yield "GET", "/v1/query/m/execute"
            yield from undo
    for q in "{$q1}", "q1", "x", "", "{$none}", "00000000-0000-0000-0000-000000000000":
        for body in ({"Name": "q1", "Service": {"Service": "web"}}, {}, {"Name": "t2", "Service": {"Service": "web", "Tags": ["a"]}},
                     {"Service": {"Service": "db", "OnlyPassing": True}}, None, "{"):
            yield "PUT", "/v1/query/" + q, body
            yield "GET", "/v1/query"
            yield "GET", "/v1/query/q1/execute"
            yield "GET", "/v1/query/{$q1}/execute"
    for name in "t-db", "t-", "t", "none", "t-web", "T-db":
        for p in ("", "?limit=1", "?limit=0", "?limit=-1", "?limit=x", "?limit=", "?near=_agent", "?near=foo", "?near=_ip",
                  "?connect=true", "?connect=x", "?connect=0", "?dc=unknown", "?stale", "?pretty", "?limit=99999999999999999999"):
            yield "GET", f"/v1/query/{name}/execute{p}"
            yield "GET", f"/v1/query/{name}/explain{p}"
    for q in "{$q2}", "{$q1}", "x", "{$q1}":
        yield "DELETE", "/v1/query/" + q
        yield "GET", "/v1/query"


def operators():
    for p in "", "?cas=0", "?cas=1", "?cas=x", "?cas=", "?dc=unknown", "?cas=-1", "?cas=18446744073709551616":
        yield "PUT", "/v1/operator/autopilot/configuration" + p, {"CleanupDeadServers": True}
        yield "GET", "/v1/operator/autopilot/configuration"
    for t in TEXTS:
        yield "PUT", "/v1/operator/autopilot/configuration", t
    for key in ("CleanupDeadServers", "LastContactThreshold", "MaxTrailingLogs", "MinQuorum", "ServerStabilizationTime",
                "RedundancyZoneTag", "DisableUpgradeMigration", "UpgradeVersionTag", "Nope", "CreateIndex", "ModifyIndex"):
        for v in VALUES:
            if isinstance(v, (int, float)) and key in ("LastContactThreshold", "ServerStabilizationTime"):
                continue
            yield "PUT", "/v1/operator/autopilot/configuration", {"LastContactThreshold": "200ms", "MaxTrailingLogs": 250,
                                                                  "ServerStabilizationTime": "10s", key: v}
            yield "GET", "/v1/operator/autopilot/configuration"
    for p in "", "?id=x", "?address=x", "?id=x&address=y", "?address=", "?address=10.9.9.9:8300", "?id=x&dc=unknown":
        yield "DELETE", "/v1/operator/raft/peer" + p
    for p in "", "?stale", "?dc=unknown", "?pretty", "?index=abc", "?stale&consistent":
        for e in "raft/configuration", "autopilot/configuration", "keyring":
            yield "GET", f"/v1/operator/{e}{p}"
    for p in "", "?relay-factor=6", "?relay-factor=x", "?relay-factor=-1", "?relay-factor=2":
        for m in "POST", "PUT", "DELETE", "GET":
            for body in None, "{", {}, {"Key": "x"}, {"Key": 1}:
                yield m, "/v1/operator/keyring" + p, body
    for body in "", "x", "\x1f\x8b":
        yield "PUT", "/v1/snapshot", body
    yield "GET", "/v1/snapshot?dc=unknown"
    for p in "", "?wan=1", "?wan=x", "?prune", "?prune=x":
        yield "PUT", "/v1/agent/force-leave/none" + p
    yield "PUT", "/v1/operator/autopilot/configuration", {"CleanupDeadServers": True, "LastContactThreshold": "200ms",
                                                          "MaxTrailingLogs": 250, "ServerStabilizationTime": "10s"}


GROUPS = (("methods", methods), ("paths", paths), ("parameters", parameters), ("filters", filters), ("regexps", regexps),
          ("definitions", definitions),
          ("catalog", catalog), ("kv", kv), ("session", session), ("txn", txn), ("events", events), ("query", query),
          ("operator", operators),
          ("agent-service", agent_service), ("agent-check", agent_check), ("agent-updates", checks_and_maintenance))


def some(rng, keys, values):
    return {k: rng.choice(values) for k in rng.sample(keys, rng.randrange(1, len(keys) + 1))}


# Those that change something, each made as chance has it.
WRITES = (
    lambda r: ("PUT", "/v1/kv/" + r.choice(KEYS[:5]) + "?" + r.choice(KV_PUT), r.choice(("a", "", "\u00e4"))),
    lambda r: ("DELETE", "/v1/kv/" + r.choice(KEYS[:5]) + "?" + r.choice(KV_DELETE).replace("=false", "=true")),
    lambda r: ("GET", "/v1/kv/" + r.choice(KEYS[:8]) + "?" + r.choice(KV_GET)),
    lambda r: ("PUT", "/v1/agent/check/" + r.choice(("pass/", "warn/", "fail/")) + r.choice(("webttl", "nc", "none"))),
    lambda r: ("PUT", "/v1/catalog/register", {"Node": r.choice(("foo", "bar", "n")), "Address": r.choice(("10.2.2.2", "10.9.9.9")),
               "Service": {"Service": r.choice(("db", "s")), "Port": r.choice((0, 80)), "Tags": r.sample(("a", "b", "c"), r.randrange(3))}}),
    lambda r: ("PUT", "/v1/catalog/register", {"Node": r.choice(("foo", "bar")), "SkipNodeUpdate": True,
               "Check": {"CheckID": r.choice(("c1", "x")), "Name": "n", "Status": r.choice(("passing", "warning", "critical"))}}),
    lambda r: ("PUT", "/v1/catalog/deregister", {"Node": r.choice(("foo", "bar", "n", "none")), **some(r, ("ServiceID", "CheckID"), ("db", "db1", "c1", "x"))}),
    lambda r: ("PUT", "/v1/session/create", {"LockDelay": "0s", "Node": r.choice(("foo", "node1")), "Checks": [],
               "Behavior": r.choice(("release", "delete"))}, None, r.choice(("s1", "s2"))),
    lambda r: ("PUT", "/v1/session/" + r.choice(("renew", "destroy")) + "/" + r.choice(("{$s1}", "{$s2}"))),
    lambda r: ("PUT", "/v1/txn", [{"KV": {"Verb": r.choice(KV_VERBS), "Key": r.choice(("one", "dir/a", "locked", "new")), "Value": "aGk=",
               **some(r, ("Session", "Flags"), (None,)), **r.choice(({}, {"Session": "{$s1}"}, {"Session": "{$s2}"}))}}
               for _ in range(r.randrange(1, 5))]),
)


def outlives(path, parameter):
    """An answer kept under a query's name, from an episode before: by Consul for days, by disco for a minute."""
    return "cached" in parameter and path.endswith("/execute") and "{" not in path


def episode(rng, n):
    yield from start()
    for _ in range(n):
        if rng.random() < 0.4:
            step = rng.choice(WRITES)(rng)
        else:
            path = rng.choice(READS)
            step = "GET", path + "?" + "&".join(p for p in rng.sample(COMMON, rng.randrange(3))
                                                if "%zz" not in p and not outlives(path, p))
        if "index=" in step[1]:         # of two the first counts
            step = (step[0], step[1].replace("?", "?wait=1ms&", 1), *step[2:])
        yield step
