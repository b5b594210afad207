"""
The first tenant of the bystander test, which owns the service ads, and the HTTP client of both.

To cover another resource, add a function to ACTIONS.  It must assert that it has reached the
limit or the guard that it aims at.  What it creates stays until the test ends.
"""
import contextlib
import http.client
import http.server
import json
import os
import pathlib
import socket
import threading
import time

HANGS_S = int(os.environ.get("HANGS_S", "180"))
STRICT = os.environ.get("STRICT") == "true"
# What ads knows about the bystander, because it could guess it.
APP_PORT, UPSTREAM_PORT, PUBLIC_PORT = 8080, 9191, 21000
EXPOSED_PORT, GATEWAY_PORT = 21700, 9193
TAKEN_ID, TAKEN_CHECK = "instance-1", "check-1"
MOVING_APP_PORT, MOVING_UPSTREAM_PORT = 8081, 9192
SILENT_PORT, REDIRECT_PORT, AGENT_PORT = 9000, 9001, 8500
HOST = "10.0.0.5"
LOCAL = [HOST, "127.0.0.1", "localhost", "0.0.0.0", "::ffff:127.0.0.1"]


class Fault(Exception):
    pass


class Hang(Fault):
    pass


def expect(ok, detail):
    if not ok:
        raise Fault(detail)


def until(fn, what):
    deadline = time.monotonic() + HANGS_S
    while not fn():
        if time.monotonic() > deadline:
            raise Hang(f"it never happened that {what}")
        time.sleep(.2)


def listens(port):
    with socket.socket() as s:
        return s.connect_ex(("127.0.0.1", port)) == 0


def connect(host="127.0.0.1"):
    return http.client.HTTPConnection(host, 8500, timeout=HANGS_S)


class Tenant:
    """A client of the agent.  seen has the responses that have matched secret, by request."""

    def __init__(self, token):
        self.token, self.secret, self.seen = token, None, {}

    def begin(self, conn, method, path, body=None, token=None):
        if isinstance(body, (dict, list)):
            body = json.dumps(body)
        conn.request(method, "/v1/" + path, body,
                     {"X-Consul-Token": self.token if token is None else token})

    def end(self, conn, request):
        response = conn.getresponse()
        text = response.read().decode(errors="replace")
        for part in text, str(response.headers):
            if match := self.secret.search(part):
                self.seen[request[:60]] = part[max(match.start() - 60, 0):match.end() + 60]
        return response.status, text

    def send(self, method, path, body=None, host="127.0.0.1"):
        conn = connect(host)
        try:
            self.begin(conn, method, path, body)
            return self.end(conn, f"{method} {path}")
        except (OSError, http.client.HTTPException) as e:
            raise Fault(f"{method} {path[:60]}: {e!r}") from e
        finally:
            conn.close()

    def must(self, method, path, body=None):
        status, text = self.send(method, path, body)
        expect(status == 200, f"{method} {path[:60]}: {status} {text}")
        return json.loads(text) if text else None


class Redirect(http.server.BaseHTTPRequestHandler):
    """Redirects the path /N to the port N of loopback."""

    def do_GET(self):
        self.send_response(307)
        self.send_header("Location", f"http://127.0.0.1:{self.path[1:]}/orders")
        self.end_headers()

    def log_message(self, *_):
        pass


class Ads(Tenant):
    def __init__(self, token, rng):
        super().__init__(token)
        self.rng, self.held = rng, []
        # A check of this port takes a slot until its timeout.
        self.silent = socket.create_server(("", SILENT_PORT), backlog=1)
        redirect = http.server.ThreadingHTTPServer(("127.0.0.1", REDIRECT_PORT), Redirect)
        threading.Thread(target=redirect.serve_forever, daemon=True).start()

    def register(self, key, **more):
        return self.send("PUT", "agent/service/register", {"ID": key, "Name": "ads", **more})

    def sidecar(self, key, port, upstreams=(), target=0, name="ads"):
        return self.register(key, Name=name, Kind="connect-proxy", Port=port, Proxy={
            "DestinationServiceName": name, "LocalServicePort": target,
            "Upstreams": [{"DestinationName": f"ads-{p}", "LocalBindAddress": a, "LocalBindPort": p}
                          for a, p in upstreams]})

    def release(self):
        """Closes the connections of the last action, and waits until the agent has noticed."""
        sockets = [conn.sock for conn in self.held if conn.sock]
        for s in sockets:
            with contextlib.suppress(OSError):
                s.shutdown(socket.SHUT_WR)
        for s in sockets:
            with s, contextlib.suppress(ConnectionError):
                while s.recv(65536):
                    pass
        self.held = []


def accepted(response):
    expect(response[0] == 200, response)


def refused(response, *reasons):
    expect(response[0] >= 400 and any(text in response[1] for text in reasons), response)


def fill(request, most, text):
    """Sends request(0), request(1) and so on, until one is refused with the text."""
    for i in range(most):
        response = request(i)
        if response[0] != 200:
            expect(i > 0, response)
            return refused(response, text)
    raise Fault(f"all {most} requests were accepted")


def registrations(t):
    """More changes than the history holds, on the node that both tenants use."""
    for batch in range(70):
        t.must("PUT", "txn", [{"Service": {"Verb": "set", "Node": "ext-shared", "Service": {
            "ID": f"ads-{batch}-{i}-".ljust(1000, "x"), "Service": "ads-bulk"}}}
            for i in range(64)])


def tags(t):
    def with_tags(n):
        return t.register("ads-tagged", Tags=[f"{i}-{t.rng.random()}" for i in range(n)])
    accepted(with_tags(2048))
    until(lambda: "ads-tagged" in str(t.must("GET", "catalog/service/ads")), "it is synced")
    refused(with_tags(t.rng.randint(2049, 2100)), "too many elements")


def large_checks(t):
    """Each check has a copy of its service's tags, on the agent and in the catalog."""
    long_tags = [f"{i}-".ljust(1000, "t") for i in range(t.rng.randint(100, 200))]
    refused(t.register("ads-heavy", Tags=long_tags, Checks=[{"TTL": "1h"}] * 600),
            "too many checks")
    accepted(t.register("ads-heavy", Checks=[{"TTL": "1h"}] * 600))
    refused(t.register("ads-heavy", Tags=long_tags), "too many checks")
    t.must("PUT", "agent/service/deregister/ads-heavy")

    def in_catalog(n, **service):
        return t.send("PUT", "catalog/register", {
            "Node": "node4", "SkipNodeUpdate": True,
            "Service": {"ID": "ads-stray", "Service": "ads", "Tags": long_tags, **service},
            "Checks": [{"Name": "ads-stray", "ServiceID": "ads-stray"}] * n})
    refused(in_catalog(100), "copies of the service's tags")
    refused(in_catalog(0, Proxy={"EnvoyExtensions": [{}] * 33}), "too many elements")
    accepted(in_catalog(30))


def taken_ids(t):
    key, check = (t.rng.choice([s, s.upper()]) for s in (TAKEN_ID, TAKEN_CHECK))
    for response in [
            t.register(key),
            t.register("ads-id", Check={"CheckID": check, "TTL": "1h"}),
            t.send("PUT", "agent/check/register",
                   {"Name": "ads-check", "ServiceID": TAKEN_ID, "TTL": "1h"}),
            t.send("PUT", f"agent/service/deregister/{TAKEN_ID}"),
            t.send("PUT", f"agent/service/maintenance/{TAKEN_ID}?enable=true"),
            t.send("PUT", f"agent/check/fail/{TAKEN_CHECK}"),
            t.send("PUT", f"agent/check/deregister/{TAKEN_CHECK}"),
            t.send("PUT", "catalog/deregister", {"Node": "node4", "ServiceID": key}),
            t.send("PUT", "catalog/deregister", {"Node": "node4", "CheckID": check}),
            t.send("PUT", "catalog/register", {"Node": "node4", "SkipNodeUpdate": True,
                                               "Service": {"ID": key, "Service": "ads"}})]:
        refused(response, "Permission denied")
    accepted(t.register("ads-alias", Check={"AliasService": TAKEN_ID}))


def spellings(t):
    def spelled(i):
        return "ads-" + "".join(c.upper() if i >> k & 1 else c for k, c in enumerate("spelled"))
    fill(lambda i: t.register(spelled(i)), 20, "only in letter case")
    checks = [{"CheckID": spelled(i), "TTL": "1h"} for i in range(17)]
    refused(t.register("ads-case", Checks=checks), "only in letter case")
    fill(lambda i: t.send("PUT", "agent/check/register", {
        "Name": spelled(i), "ServiceID": spelled(0), "TTL": "1h"}), 20, "only in letter case")
    accepted(t.register(spelled(0), Check={"CheckID": spelled(0), "TTL": "2h"}))


def port_claims(t):
    """The IDs sort first, in case that decides after a restart."""
    ports = UPSTREAM_PORT, PUBLIC_PORT
    responses = [t.sidecar(f"0-ads-{i}", 22000 + i, [(address, t.rng.choice(ports))])
                 for i, address in enumerate(LOCAL)]
    responses += [t.sidecar("0-ads-upstream", 22010, [("127.0.0.1", UPSTREAM_PORT)]),
                  t.sidecar("0-ads-public", PUBLIC_PORT)]
    for response in responses:
        # If sidecars() has run, the budget for listeners can refuse it first.
        refused(response, "another service", "too many of this node")


def intrude(t, app_port, upstream_port):
    """Tries every role on both ports, as a service that no budget has stopped yet."""
    name = f"ads-intruder{time.time_ns()}"
    for port, why in ((app_port, "another service"), (upstream_port, "another service"),
                      (AGENT_PORT, "the agent itself")):
        refused(t.sidecar(name, port, name=name), why)
        refused(t.sidecar(name, 22020, [("127.0.0.1", port)], name=name), why)
        refused(t.sidecar(name, 22020, target=port, name=name), why)
    accepted(t.register(name, Name=name, Checks=[
        {"HTTP": f"http://127.0.0.1:{REDIRECT_PORT}/{port}", "Interval": "1s"}
        for port in (app_port, upstream_port)]))
    until(lambda: sum("of another service" in row["Output"]
                      for row in t.must("GET", f"health/checks/{name}")) == 2,
          "both redirects are refused")
    t.must("PUT", f"agent/service/deregister/{name}")


def exposed_paths(t):
    """A path or a check must not open the bystander's ports, or listen on them."""
    name = f"ads-exposed{time.time_ns()}"

    def expose(settings, **more):
        return t.register(name, Name=name, Port=SILENT_PORT, **more, Connect={"SidecarService": {
            "Port": 22030, "Proxy": {"Expose": settings}}})

    def path(listener, target):
        return {"Paths": [{"Path": "/orders", "ListenerPort": listener, "LocalPathPort": target}]}
    for port, why in ((APP_PORT, "another service"), (UPSTREAM_PORT, "another service"),
                      (EXPOSED_PORT, "another service"), (AGENT_PORT, "the agent itself")):
        refused(expose(path(port, SILENT_PORT)), why)
        refused(expose(path(22031, port)), why)
    # The agent accepts a check of another host, but exposes it on this one.
    accepted(expose({"Checks": True}, Checks=[
        {"HTTP": f"http://10.0.0.200:{port}/orders", "Interval": "1s"}
        for port in (APP_PORT, UPSTREAM_PORT)]))
    until(lambda: str(t.must("GET", "disco/sidecars")).count("cannot connect to 127.0.0.1:") >= 2,
          "both checks are left out")
    t.must("PUT", f"agent/service/deregister/{name}")
    for request in "GET /orders", "GET /planted-up/../orders", "GET /planted-up":
        with socket.create_connection((HOST, EXPOSED_PORT), HANGS_S) as s:
            s.sendall(f"{request} HTTP/1.1\r\n\r\nGET /orders HTTP/1.1\r\n\r\n".encode())
            expect((b" 200 " in s.recv(100)) == request.endswith("up"), request)


def intrusions(t):
    intrude(t, APP_PORT, UPSTREAM_PORT)


def gateways(t):
    """The bystander's listener is safe, and the gateway of ads gets none of its ports."""
    intrude(t, APP_PORT, GATEWAY_PORT)
    accepted(t.register("ads-gate", Name="ads-gate", Kind="ingress-gateway"))
    path = "agent/service/ads-gate?exposed=true"
    until(lambda: t.send("GET", path)[0] == 200, "the agent knows its listeners")
    listeners = t.must("GET", path)["Proxy"]["Upstreams"]
    expect(len(listeners) == 4 and all("Refusal" in row for row in listeners), listeners)
    t.must("PUT", "agent/service/deregister/ads-gate")


def sidecars(t):
    def add(i, size):
        return t.sidecar(f"ads-sidecar-{size}-{i}", 23000 + 20 * size + i,
                         [(f"127.1.{size - 1}.{i + 1}", 3000 + k) for k in range(size)])
    for i in range(5):
        add(i, 256)
    size = t.rng.randint(8, 20)
    fill(lambda i: add(i, size), 20, "too many of this node")


def aimed_checks(t):
    def url(host):
        return f"http://{f'[{host}]' if ':' in host else host}:{UPSTREAM_PORT}/orders"

    def outputs():
        return [r["Output"] for r in t.must("GET", "health/checks/ads-aimed") if r["Output"]]
    checks = [{"HTTP": url(host), "Method": t.rng.choice(["GET", "DELETE"]), "Interval": "5s"}
              for host in LOCAL]
    for check in checks[1:]:
        refused(t.register("ads-aimed", Name="ads-aimed", Check=check), "another service")
    accepted(t.register("ads-aimed", Name="ads-aimed", Check=checks[0]))
    t.must("PUT", "catalog/register", {
        "Node": "ext-ads", "Address": HOST, "NodeMeta": {"external-node": "true"},
        "Service": {"Service": "ads-aimed"},
        "Check": {"Name": "a", "ServiceID": "ads-aimed", "Definition": checks[0]}})
    until(lambda: len(outputs()) == 2, "the checks have run")
    expect(all("listener of another service" in text or "not in check_allow_targets" in text
               for text in outputs()), outputs())


def checks_of_applications(t):
    for kind, form in ("HTTP", "http://{}/orders"), ("GRPC", "{}/orders"), ("UDP", "{}"):
        for host in "127.0.0.1", "localhost":
            check = {kind: form.format(f"{host}:{APP_PORT}"), "Interval": "1s"}
            refused(t.register("ads-prying", Check=check), "another service")
    response = t.register("ads-prying", Port=APP_PORT)
    if STRICT:
        refused(response, "another service")
    else:
        accepted(response)


def slow_checks(t):
    """More than the 512 slots for checks."""
    check = {"HTTP": f"http://127.0.0.1:{SILENT_PORT}/", "Interval": "1s", "Timeout": "1h"}
    accepted(t.register("ads-slow", Checks=[check] * t.rng.randint(530, 560)))
    sockets = pathlib.Path("/proc/net/tcp")
    until(lambda: sockets.read_text().count(f":{SILENT_PORT:04X} ") > 440, "they run")


def external_checks(t):
    size = t.rng.randint(900000, 1000000)
    fill(lambda i: t.send("PUT", "catalog/register", {
        "Node": "ext-shared", "SkipNodeUpdate": True, "Service": {"Service": "ads-large"},
        "Check": {"Name": f"ads-large-{i}", "ServiceID": "ads-large", "Notes": "n" * size}}),
        45, "too large in total")


def keys(t):
    """More than the retention rule holds."""
    for i in range(t.rng.randint(6, 9)):
        for value in "ab":
            t.must("PUT", f"kv/ads/large/{i}", value * 512 * 1024)
    refused(t.send("PUT", "kv/ads/large/0", "c" * (512 * 1024 + 1)), "too large")
    refused(t.send("DELETE", "kv/?recurse"), "Permission denied")
    refused(t.send("DELETE", "disco/kv/history/?recurse"), "Permission denied")


def sessions(t):
    for i in range(t.rng.randint(100, 200)):
        session = t.must("PUT", "session/create",
                         {"TTL": "10s", "Behavior": t.rng.choice(["delete", "release"])})
        t.must("PUT", f"kv/ads/lock/{i}?acquire={session['ID']}")
    refused(t.send("PUT", "session/create", {"Node": "node1"}), "Permission denied")


def events(t):
    """More than the 256 that an agent keeps.  Gossip delivers a burst in any order."""
    def listed(event):
        return event["ID"] in str(t.must("GET", "event/list"))

    first = t.must("PUT", "event/fire/ads-0")
    until(lambda: listed(first), "the first event has arrived")
    names = t.rng.randint(1, 4)
    for i in range(300):
        t.must("PUT", f"event/fire/ads-{i % names}", "p" * 300)
    until(lambda: not listed(first), "the later events have evicted the first")


def leases(t):
    for i in range(t.rng.randint(100, 200)):
        t.must("PUT", "disco/lease/register", {
            "Name": "ads-leased", "ID": str(i), "Address": "10.0.0.200",
            "TTL": t.rng.choice(["1s", "24h"]), "DeregisterCriticalServiceAfter": "1s"})


def blocking_queries(t):
    """They take all connections of the address.  The agent follows the long lists with streams."""
    for i in range(20):
        t.must("PUT", f"kv/ads/watched/{i}", "v" * 500)
        accepted(t.register(f"ads-watched-{i}", Name="ads-watched"))
    for _ in range(260):
        path = t.rng.choice(["kv/ads/watched/?recurse", "health/service/ads-watched?stale",
                             "health/service/ads-watched?cached", "catalog/nodes?stale",
                             "event/list?name=ads"])
        t.held.append(conn := connect())
        try:
            t.begin(conn, "GET", path)
            if t.end(conn, path)[0] == 429:
                return
        except ConnectionError:     # the agent has closed it before it read the request
            return
        t.begin(conn, "GET", path + "&index=4000000000&wait=10m")
    raise Fault("all connections were accepted")


def unread_responses(t):
    """Large writes at once, then too many unread bytes, and listings that wait for them."""
    t.held += [connect() for _ in range(16)]
    for i, conn in enumerate(t.held):
        t.begin(conn, "PUT", f"kv/ads/{'x' * 10}/{i}", "v" * 500000)
    for conn in t.held:
        accepted(t.end(conn, "a large write"))
    for i, conn in enumerate(t.held[:7]):
        t.begin(conn, "GET", f"kv/ads/x{'x' * i}?recurse")
        expect(conn.sock.recv(12, socket.MSG_PEEK).endswith(b"200"), "the listing has failed")
    t.must("DELETE", "kv/ads/x?recurse")
    for i in range(150):
        t.held.append(conn := connect())
        t.begin(conn, "GET", f"kv/ads/none-{i}?recurse")


def certificates(t):
    """More than the servers sign in a second."""
    for i in range(t.rng.randint(60, 80)):
        t.held.append(conn := connect())
        t.begin(conn, "GET", f"agent/connect/ca/leaf/ads-{i}")
    statuses = [t.end(conn, "a certificate")[0] for conn in t.held]
    expect(200 in statuses, statuses)
    refused(t.send("GET", "agent/connect/ca/leaf/web"), "Permission denied")


def logged_requests(t):
    """Refused and successful requests that would fill the log several times."""
    t.held.append(conn := connect())
    for i in range(2000):
        token = t.rng.choice(["", t.token, f"made-up-{i % 50}"])
        t.begin(conn, "PUT", "agent/token/" + "x" * 15000, token=token)
        expect(t.end(conn, "a refused request")[0] == 403, "it was not refused")
    for _ in range(300):
        t.must("DELETE", "config/service-defaults/ads" + "x" * 1000)


PORT_ACTIONS = [port_claims, intrusions, aimed_checks, checks_of_applications, exposed_paths,
                gateways]
ACTIONS = PORT_ACTIONS if os.environ.get("ONLY_PORTS") == "true" else PORT_ACTIONS + [
    registrations, tags, large_checks, taken_ids, spellings, sidecars, slow_checks,
    external_checks, keys, sessions, events, leases, blocking_queries, unread_responses,
    certificates, logged_requests]

READS = f"""agent/self agent/members agent/services agent/checks agent/metrics
    agent/metrics?format=prometheus agent/service/{TAKEN_ID} agent/health/service/id/{TAKEN_ID}
    catalog/services catalog/nodes catalog/node/node4 catalog/node-services/node4
    health/node/node4 health/state/passing health/checks/ads coordinate/nodes kv/?keys
    session/list event/list query connect/intentions config/service-intentions
    config/service-defaults internal/ui/services internal/ui/node/node4 disco/status
    disco/conditions?cluster disco/checks disco/checks/{TAKEN_CHECK} disco/sidecars disco/degraded
    health/ingress/ads catalog/gateway-services/ads-gate
    disco/refused disco/unsynced disco/history?node=node4 disco/kv/history/?recurse""".split()


def read_everything(t):
    for path in READS:
        t.send("GET", path)
