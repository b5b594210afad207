"""The driver of interop/differential-cluster.

A case is a method of Cluster that returns named responses.  It runs on both clusters, and the
responses are compared.  Replication, caches and anti-entropy make either cluster lag now and then,
so a case fails only if it differs in several attempts.
"""
import concurrent.futures
import hashlib
import http.client
import itertools
import json
import os
import re
import sys
import threading
import time

HERE = os.path.dirname(os.path.abspath(__file__))
sys.path += [HERE + "/../fault", HERE + "/../golden"]
import driver  # noqa: E402
from differential import Table  # noqa: E402
from differential_cluster_compare import CHOSEN, Response, differences, masked_headers  # noqa: E402
import differential_cluster_table as table  # noqa: E402
from differential_cluster_table import ADMIN, KINDS, NAMES, PARTIAL, TOKENS  # noqa: E402

HOSTS = ("leader", "follower", "third", "client", "remote")
AGENTS = ("leader", "follower", "client")
MODES = ("", "stale", "consistent", "cached", "index=1&wait=20ms", "dc=dc1", "dc=nowhere")
WATCH_MODES = ("", "stale", "cached")
# Each agent has its own objects of these kinds.
LOCAL_KINDS = ("service", "check")

SEED = os.environ["SEED"]
SAMPLE = float(os.environ.get("SAMPLE", 2))
ONLY = os.environ.get("ONLY", "")
POLICY = os.environ.get("POLICY", "deny")
# The pauses before the attempts at a case, in seconds.
PAUSES = (0, 0.2, 1, 3)
IDLE_S = 0.5
WAKE_S = 3


def chosen_uuid(name):
    """Returns a UUID that is the same in both clusters."""
    h = hashlib.sha256(name.encode()).hexdigest()
    return f"{CHOSEN}-{h[:4]}-{h[4:8]}-{h[8:12]}-{h[12:24]}"


def short_hash(*words):
    return chosen_uuid(repr(words))[-12:]


def policy_rules(permissions):
    def rule(resource, name, level=None):
        if level is None:
            return f'{resource} = "{name}"'
        if resource == "intention":
            return f'service_prefix "{name}" {{ policy = "read" intentions = "{level}" }}'
        block = f'{resource} "{name[1:]}"' if name[:1] == "=" else f'{resource}_prefix "{name}"'
        return f'{block} {{ policy = "{level}" }}'

    return "\n".join(rule(*word.split(":")) for word in permissions.split())


def secret(who, needs=""):
    """Returns the secret of a token.  needs has the permissions of the token "exact"."""
    fixed = {"admin": ADMIN, "anonymous": "", "recovery": "recovery"}
    permissions = {**PARTIAL, "exact": needs, "reader": table.READER}.get(who)
    return fixed.get(who, chosen_uuid(permissions if isinstance(permissions, str) else who))


def fill(template, values):
    if template is None:
        return None
    if not isinstance(template, str):
        template = json.dumps(template).replace('"$index"', "$index")
    return re.sub(r"\$(n|index|id|uuid|secret|jwt|third)", lambda m: str(values[m[1]]), template)


def with_query(request, *parameters):
    query = "&".join(filter(None, parameters))
    return request + (query and ("&" if "?" in request else "?") + query)


def title(route):
    """Returns the name of a write, which differs from others with the same path."""
    if route.request == "PUT txn":
        (what, operation), = route.body[0].items()
        return f"PUT txn {what} {operation['Verb']}"
    if sum(other.request == route.request for other in table.WRITES) > 1:
        return f"{route.request} ({route.kind}: {' '.join(route.body)})"
    return route.request


def verdict(text):
    return Response(200, {}, text)


class Cluster:
    def __init__(self, name, first_node):
        self.name = name
        self.nodes = {host: driver.Node(f"node{first_node + i}") for i, host in enumerate(HOSTS)}
        self.hosts = {node.address: host for host, node in self.nodes.items()}
        self.connections = threading.local()
        self.objects = {}
        with open(os.environ["T"] + "/jwt") as file:
            self.jwt = file.read().strip()

    # ---- requests ----

    def begin(self, connection, request, body, token):
        method, path = request.split(" ")
        connection.request(method, "/v1/" + path, body, {"X-Consul-Token": token} if token else {})

    def exchange(self, host, request, body=None, token=ADMIN):
        """Returns the response and its body, on a connection that belongs to this thread."""
        pool = vars(self.connections)
        if host not in pool:
            pool[host] = driver.Connection(self.nodes[host], driver.HANGS_S)
        try:
            self.begin(pool[host], request, body, token)
            response = pool[host].getresponse()
            return response, response.read()
        except driver.ERRORS:
            pool.pop(host).close()
            raise

    def send(self, host, request, body=None, token=ADMIN):
        """Returns a Response that has the names of the hosts instead of their addresses."""
        try:
            response, data = self.exchange(host, request, body, token)
        except http.client.RemoteDisconnected:
            return Response(0, {}, "the agent has closed the connection")
        text = "<archive>" if data[:2] == b"\x1f\x8b" else data.decode(errors="replace")
        text = re.sub(r"10\.0\.0\.\d+", lambda m: self.hosts.get(m[0], m[0]), text)
        return Response(response.status, masked_headers(response), text)

    def admin(self, host, request, body=None):
        """Returns the decoded body, or raises driver.Refused."""
        if isinstance(body, dict):
            body = json.dumps(body)
        response, data = self.exchange(host, request, body)
        if response.status != 200:
            raise driver.Refused(f"{self.name}: {request}: {response.status} {data[:200]}")
        return json.loads(data.strip() or "null")

    def wait(self, what, condition):
        def holds():
            if not condition():
                raise driver.Refused(f"{self.name}: {what}")
        driver.awaited(holds)

    def count(self, host, path):
        return len(self.admin(host, "GET " + path) or [])

    # ---- objects ----

    def values(self, kind, name):
        return {"n": name, "id": chosen_uuid("id" + name), "uuid": chosen_uuid(kind + name),
                "secret": chosen_uuid("secret" + kind + name), "index": 7, "jwt": self.jwt,
                "third": self.nodes["third"].address}

    def remove(self, kind, values, host):
        how = KINDS[kind]
        return self.send(host, fill(how.remove, values), fill(how.remove_body, values))

    def make(self, kind, name, state, host):
        """Puts an object into a state, and returns the values for its templates."""
        if state == "expired":
            return {**self.objects[kind, state], "n": name}
        values = self.values(kind, name)
        if state in ("exists", "deleted"):
            how = KINDS[kind]
            made = self.admin(host, fill(how.make, values), fill(how.body, values))
            if isinstance(made, dict) and "ID" in made:
                values["id"] = made["ID"]
            if kind in ("key", "entry", "node"):
                row = self.admin(host, "GET " + fill(how.reads, values))
                row = row if kind == "entry" else row[0].get("Service", row[0])
                values["index"] = row["ModifyIndex"]
        if state == "deleted" and self.remove(kind, values, host).status != 200:
            raise driver.Refused(f"{self.name}: cannot remove the {kind} {name}")
        return values

    def add_token(self, name, **fields):
        self.admin("leader", "PUT acl/token", {"AccessorID": chosen_uuid("token" + name),
                                               "SecretID": chosen_uuid(name), **fields})

    def add_tokens(self):
        everything = [{"Name": "global-management"}]
        self.add_token("expired", Policies=everything, ExpirationTTL="61s")
        self.objects["token", "expired"] = self.values("token", "expired")
        self.add_token("deleted", Policies=everything)
        self.admin("leader", "DELETE acl/token/" + chosen_uuid("tokendeleted"))
        needs = {table.READER, *(p for p in PARTIAL.values() if isinstance(p, str))}
        needs |= {f"node:={host}:write service::read" for host in HOSTS}
        needs |= {route.needs.replace("$n", name) for name in NAMES.values()
                  for route in table.READS + table.WRITES + table.ADMINISTRATION}
        for permissions in sorted(needs):
            policy = {"Name": "p" + short_hash(permissions)}
            self.admin("leader", "PUT acl/policy", {**policy, "Rules": policy_rules(permissions)})
            self.add_token(permissions, Policies=[policy])
        self.admin("leader", "PUT acl/role",
                   {"Name": "readers", "Policies": [{"Name": "p" + short_hash(table.READER)}]})
        for who, fields in PARTIAL.items():
            if isinstance(fields, dict):
                self.add_token(who, **fields)
        self.admin("leader", "PUT acl/create", {
            "ID": secret("legacy"), "Name": "old", "Type": "client", "Rules": "\n".join(
                resource + ' "w" { policy = "write" }'
                for resource in ("key", "service", "node", "query", "event"))})

    def add_objects(self):
        ended = self.admin("leader", "PUT session/create", {"TTL": "1s"})["ID"]
        self.objects["session", "expired"] = {**self.values("session", "never"), "id": ended}
        self.admin("leader", "PUT acl/auth-method", {**table.METHOD, "Name": "rules"})
        for kind, (state, name) in itertools.product(KINDS, NAMES.items()):
            for host in (*AGENTS, "remote") if kind in LOCAL_KINDS else ["leader"]:
                self.objects[kind, state] = self.make(kind, name, state, host)
        self.admin("client", "PUT agent/service/register", {
            "Name": "web-proxy", "Kind": "connect-proxy", "Port": 21000,
            "Proxy": {"DestinationServiceName": "web"}})
        self.admin("follower", "PUT agent/service/register",
                   {"Name": "gate", "Kind": "ingress-gateway", "Port": 8080})
        for request, body in (
                ("PUT event/fire/web", "x"),
                ("PUT kv/web/below?acquire=" + self.objects["session", "exists"]["id"], "v"),
                ("PUT config", {"Kind": "ingress-gateway", "Name": "gate",
                                "Listeners": [{"Port": 8080, "Services": [{"Name": "web"}]}]}),
                ("POST query", {"Name": "with-token", "Token": ADMIN,
                                "Service": {"Service": "web", "OnlyPassing": True}}),
                ("POST query", {"Name": "by-", "Template": {"Type": "name_prefix_match"},
                                "Service": {"Service": "${name.suffix}"}}),
                ("PUT acl/binding-rule", {**table.RULE, "AuthMethod": "web", "BindName": "web"})):
            self.admin("leader", request, body)
        self.wait("a session expires", lambda: not self.count("leader", "session/info/" + ended))

    def await_replication(self):
        for path in "acl/policies", "acl/roles", "acl/tokens":
            self.wait("dc2 has " + path,
                      lambda: self.count("remote", path) == self.count("leader", path))

    def set_up(self):
        self.wait("ACLs work", lambda: self.admin("leader", "GET acl/token/self"))
        self.add_tokens()
        self.wait("three servers vote", lambda: 3 == sum(server["Voter"] for server in self.admin(
            "leader", "GET operator/autopilot/health")["Servers"]))
        self.await_replication()
        for host in HOSTS:
            self.wait(host + " has ACLs", lambda: self.admin(host, "GET acl/token/self"))
            # A new token also makes the agent synchronize at once.
            self.admin(host, "PUT agent/token/agent",
                       {"Token": secret("exact", f"node:={host}:write service::read")})
            self.wait(host + " has registered", lambda: (
                self.admin(host, "GET catalog/node/" + host) or {"Node": {}}
            )["Node"].get("TaggedAddresses"))
        self.add_objects()
        self.await_replication()
        self.wait("dc2 has a CA", lambda: self.admin("remote", "GET agent/connect/ca/leaf/first"))
        self.set_health(True)

    def set_health(self, healthy):
        """Changes the client's maintenance mode, and a check on each of two servers."""
        self.admin("client", "PUT agent/maintenance?enable=" + json.dumps(not healthy))
        self.admin("follower", f"PUT agent/check/{'pass' if healthy else 'fail'}/web")
        self.admin("leader", f"PUT agent/check/{'pass' if healthy else 'warn'}/service:web")
        self.wait("the catalog has the checks", lambda: (
            self.count("leader", "health/service/web?passing"),
            self.count("leader", "health/state/any")) == ((4, 11) if healthy else (1, 12)))

    def await_expiry(self):
        for host in AGENTS:
            self.wait("a token expires", lambda: self.send(
                host, "GET acl/token/self", None, secret("expired")).status == 403)

    # ---- cases: each returns pairs of a suffix for its name, and a Response ----

    def read_request(self, route, state, who, mode):
        values = self.objects.get((route.kind, "exists" if state == "sick" else state))
        values = values or self.values(route.kind, "web")
        name = values["n"] if values["n"] in NAMES.values() else "never"
        return (with_query("GET " + fill(route.request, values), mode),
                secret(who, route.needs.replace("$n", name)))

    def read(self, route, state, who, host, mode, attempt):
        request, token = self.read_request(route, state, who, mode)
        return [("", self.send(host, request, None, token))]

    def idle(self, route, state, who, host, mode, attempt):
        """A blocking query must not return while nothing changes."""
        request, token = self.read_request(route, state, who, mode)
        index = self.exchange(host, request, None, token)[0].getheader("X-Consul-Index", "0")
        if index == "0":
            return [("", verdict("has no index"))]
        began = time.monotonic()
        self.send(host, with_query(request, f"index={index}&wait={IDLE_S}s"), None, token)
        return [("", verdict("blocks" if time.monotonic() - began >= IDLE_S else "returns"))]

    def wake(self, route, state, who, host, mode, attempt):
        """A blocking query must return when a deletion changes its result."""
        values = self.make(route.kind, "w" + short_hash(route, host, mode, attempt), "exists", host)
        plain = "GET " + fill(route.request, values)
        request = with_query(plain, mode)
        stale = with_query(fill(KINDS[route.kind].reads.split()[-1], values), "stale")
        for server in "follower", "third":
            self.wait("a follower has " + stale, lambda: self.count(server, stale))
        response, body = self.exchange(host, request)
        # The bytes are sorted because Consul shuffles some lists.
        before = sorted(body)
        watcher = driver.Connection(self.nodes[host], WAKE_S)
        end, removed = time.monotonic() + WAKE_S, False
        try:
            while sorted(body) == before:
                if removed and time.monotonic() > end:
                    return [("", verdict("keeps returning the old result"))]
                index = response.getheader("X-Consul-Index", "0")
                self.begin(watcher, with_query(request, "index=" + index), None, ADMIN)
                if not removed:
                    removed = self.remove(route.kind, values, host)
                    if index == "0" or sorted(self.exchange(host, plain)[1]) == before:
                        return [("", verdict("has nothing to wait for"))]
                response = watcher.getresponse()
                body = response.read()
        except TimeoutError:
            return [("", verdict("sleeps"))]
        finally:
            watcher.close()
        return [("", verdict("wakes"))]

    def identity_token(self, service, host):
        token = self.admin("leader", "PUT acl/token",
                           {"ServiceIdentities": [{"ServiceName": service}]})["SecretID"]
        for other in "follower", "third", host:
            self.wait("a token arrives", lambda: self.send(
                other, "GET acl/token/self?stale", None, token).status == 200)
        return token

    def write(self, route, state, who, host, mode, attempt):
        """Sends a write twice, and then reads its object."""
        kind, name = route.kind, "w" + short_hash(route, state, who, host, mode, attempt)
        home = "leader" if host == "remote" and kind not in LOCAL_KINDS else host
        values = self.make(kind, name, state, home)
        token = self.identity_token(name, host) if who == "own" else secret(who, route.needs)
        request, body = with_query(fill(route.request, values), mode), fill(route.body, values)
        results = [(turn, self.send(host, request, body, token)) for turn in ("", " again")]
        for path in KINDS[kind].reads.split() if kind in KINDS else []:
            results.append((" > " + path, self.send(home, "GET " + fill(path, values))))
        if kind in (*LOCAL_KINDS, "node", "entry"):
            self.remove(kind, values, home)
        return results

    def log_out(self, route, state, who, host, mode, attempt):
        login = {"AuthMethod": "web", "BearerToken": self.jwt}
        response, body = self.exchange(host, "POST acl/login", json.dumps(login), "")
        token = json.loads(body)["SecretID"]
        return [(turn, self.send(host, route.request, None, token)) for turn in ("", " again")]

    def once(self, route, state, who, host, mode, attempt):
        body = self.exchange("leader", "GET snapshot")[1] if "snapshot" in route.request else None
        return [("", self.send(host, route.request, body, secret(who, route.needs)))]


class Comparison:
    def __init__(self):
        self.clusters = Cluster("Consul", 6), Cluster("disco", 1)
        self.accepted = Table(HERE + "/differential-cluster.except")
        self.lock = threading.Lock()
        self.failures = {}
        self.responses = self.repeated = 0

    def on_both(self, method, *arguments):
        with concurrent.futures.ThreadPoolExecutor() as pool:
            list(pool.map(lambda cluster: method(cluster, *arguments), self.clusters))

    def attempt(self, name, method, case, number):
        """Returns the unexplained differences.  The key of each leaves out what varies."""
        try:
            theirs, ours = (method(cluster, *case, number) for cluster in self.clusters)
        except driver.ERRORS as error:
            return {(name, "error"): f"{name} {case[1:]}: {error!r}"}
        found = {}
        for (suffix, a), (_, b) in zip(theirs, ours):
            full = f"{name}{suffix} {POLICY} [{' '.join(word or 'plain' for word in case[1:])}]"
            lines = differences(name + suffix, a, b)
            with self.lock:
                self.responses += 1
                for line in self.accepted.unexpected(full, lines):
                    found[name + suffix, line.split(":")[0]] = f"{full} | {line}"
        return found

    def compare(self, name, method, case, pauses):
        for number, pause in enumerate(pauses):
            time.sleep(pause)
            found = self.attempt(name, method, case, number)
            if found.keys() <= self.failures.keys():
                return
            self.repeated += number == 0
        with self.lock:
            self.failures = {**found, **self.failures}

    def phase(self, what, method, cases, threads=8, pauses=PAUSES):
        """Compares the sample of the cases.  Each is a route, a state, a token, a host, a mode."""
        prefix = {Cluster.read: "GET ", Cluster.idle: "IDLE ", Cluster.wake: "WAKE "}.get(method)
        began, self.failures, self.responses, self.repeated = time.monotonic(), {}, 0, 0
        with concurrent.futures.ThreadPoolExecutor(threads) as pool:
            jobs = []
            for case in cases:
                route = case[0]
                if int(short_hash(SEED, route.request, route.needs, *case[1:]), 16) % 10000 < \
                        SAMPLE * 100 and re.search(ONLY, route.request):
                    name = prefix + route.request if prefix else title(route)
                    jobs.append(pool.submit(self.compare, name, method, case, pauses))
            for job in jobs:
                job.result()
        if jobs:
            driver.shell("fail" if self.failures else "pass",
                         f"{what}: {self.responses} responses, {self.repeated} repeated cases, "
                         f"{time.monotonic() - began:.0f} s")
        for line in sorted(self.failures.values()):
            driver.shell("say", " ".join(line.split()))


def combine(routes, tokens, hosts, modes, states=None):
    for route in routes:
        yield from itertools.product(
            [route], states or (NAMES if route.kind != "-" else ["-"]), tokens, hosts, modes)


def reads():
    # Consul 1.8.7 would mix up this route and /v1/health/service in its cache.
    def cacheable(case):
        return "/ingress/" not in case[0].request or "cached" not in case[4]

    return filter(cacheable, itertools.chain(
        combine(table.READS, TOKENS, AGENTS, MODES),
        combine(table.READS, PARTIAL, AGENTS, ["", "stale"]),
        combine(table.READS, TOKENS, ["remote"], ["", "stale", "cached", "dc=dc1", "dc=dc1&stale"]),
        combine(table.READS, TOKENS, ["client"], ["dc=dc2", "dc=dc2&cached"])))


def writes(routes, remote):
    for route in routes:
        own = ["own"] if route.kind == "service" else []
        yield from combine([route], [*TOKENS, "legacy", "recovery", *own], AGENTS, [""])
        yield from combine([route], ["exact"], AGENTS, ["dc=dc1", "dc=nowhere"])
        if remote:
            # ACLs, intentions and configuration entries go to the primary datacenter anyway.
            named = route.kind in ("key", "node", "session", "query") or "session/" in route.request
            yield from combine([route], [*TOKENS, *own], ["remote"], ["dc=dc1" if named else ""])


def expired(run, kind):
    routes = [route for route in table.READS if route.kind == kind]
    run.phase(f"reads of an expired {kind}", Cluster.read,
              combine(routes, TOKENS, AGENTS, MODES, ["expired"]))
    routes = [r for r in table.WRITES if r.kind == kind and r.request != "PUT acl/token"]
    run.phase(f"writes to an expired {kind}", Cluster.write,
              combine(routes, TOKENS, AGENTS, [""], ["expired"]), 1)


def departures(run):
    """A second attempt at one of these would meet another state, so there is none."""
    def phase(needs, request, hosts, tokens=("anonymous", "deleted", "reader", "exact")):
        route = table.Route("-", needs, request)
        run.phase(request, Cluster.once, combine([route], tokens, hosts, [""]), 1, [0])

    phase(table.ACL, "PUT snapshot", AGENTS)
    phase("agent::write", "PUT agent/leave", ["client"])
    for cluster in run.clusters:
        driver.shell("crash_host", cluster.nodes["third"].name)
    phase("operator:write", f"DELETE operator/raft/peer?id={CHOSEN}-0000-4000-8000-000000000003",
          ["follower"])
    for node, query in itertools.product(("client", "third"), ("", "?prune=1")):
        phase("agent::write operator:write", f"PUT agent/force-leave/{node}{query}",
              ["follower", "leader"])


def main():
    run = Comparison()
    driver.shell("say", f"SEED={SEED} SAMPLE={SAMPLE:g}")
    run.on_both(Cluster.set_up)
    driver.shell("pass", "both clusters have their objects")
    run.phase("reads", Cluster.read, reads())
    watched = [r for r in table.READS if not re.search("/ingress/|snapshot", r.request)]
    run.phase("idle blocking queries", Cluster.idle,
              combine(watched, ["exact"], AGENTS, WATCH_MODES), 48)
    run.on_both(Cluster.set_health, False)
    health = [r for r in table.READS if re.search("health|execute|ui/|agent/checks", r.request)]
    run.phase("reads with failed checks", Cluster.read,
              combine(health, [*TOKENS, *PARTIAL], AGENTS, [""], ["sick"]))
    run.on_both(Cluster.set_health, True)
    # The other routes do not show the object, or show those of other cases too.
    watched = [r for r in watched
               if r.kind != "-" and not re.search("execute|near=|query/by-", r.request)]
    run.phase("blocking queries that a deletion ends", Cluster.wake,
              combine(watched, ["admin"], AGENTS, WATCH_MODES, ["exists"]), 16)
    run.phase("writes", Cluster.write, writes(table.WRITES, True), 16)
    expired(run, "session")
    run.phase("logouts", Cluster.log_out,
              combine([table.Route("-", "", "POST acl/logout")], ["login"], AGENTS, [""]))
    # A token lasts at least a minute, which is too long for a sample.
    if SAMPLE == 100:
        run.on_both(Cluster.await_expiry)
        expired(run, "token")
        run.phase("reads with an expired token", Cluster.read,
                  combine(table.READS, ["expired"], AGENTS, ["", "stale"]))
    run.phase("writes to agents and the cluster", Cluster.write,
              writes(table.ADMINISTRATION, False), 1)
    driver.shell("no_daemon_ended")
    # If the default policy allows them, the first token already causes each departure.
    if SAMPLE == 100 and POLICY == "deny" and not ONLY:
        departures(run)
        for row in run.accepted.rows:
            if row[3] == 0:
                driver.shell("say", "this run did not need: " + row[2])


try:
    main()
except driver.Failure as failure:
    driver.shell("fail", failure)
driver.shell("finish")
