"""
The second tenant of the bystander test, and the driver.  It runs on node4.

A thread watches the tenant's DNS answers and mesh traffic, and any wrong one is a failure.
After each action of the first tenant, this one also uses every feature once more.
"""
import base64
import http.client
import http.server
import pathlib
import random
import re
import socket
import struct
import sys
import threading
import time

sys.path.insert(0, str(pathlib.Path(__file__).parents[2]))
import bystander_ads as ads  # noqa: E402
import bystander_shared as shared  # noqa: E402
from told import told  # noqa: E402

# Every name and address of the bystander matches this, and ads never sends one.
PLANTED = re.compile(r"planted|10\.99\.99\.", re.I)
ADDRESSES = {"planted-front": "10.99.99.1", "planted-job": "10.99.99.2",
             shared.SERVICE: shared.ADDRESS}
PATIENT = {k + "_timeout_ms": ads.HANGS_S * 1000 for k in ("connect", "local_connect", "handshake")}
PASSING = {"TTL": "24h", "Status": "passing"}


class App(http.server.BaseHTTPRequestHandler):
    """The application planted-back, and the target of the bystander's checks."""
    healthy = False
    intrusions = []

    def do_GET(self):
        if not self.path.startswith("/planted"):
            App.intrusions.append(self.requestline)
        self.send_response(200 if App.healthy or self.path != "/planted-health" else 500)
        self.end_headers()
        self.wfile.write(b"planted-back")

    do_DELETE = do_GET

    def log_message(self, *args):
        pass


def resolve(service):
    """Returns the addresses of a service, or None if the agent does not know them yet."""
    name = b"".join(bytes([len(p)]) + p.encode() for p in (service, "service", "consul", ""))
    query = struct.pack("!6H", 1, 0, 1, 0, 0, 0) + name + struct.pack("!2H", 1, 1)
    with socket.socket(type=socket.SOCK_DGRAM) as s:
        s.settimeout(5)
        s.sendto(query, ("127.0.0.1", 8600))
        try:
            reply = s.recv(4096)
        except TimeoutError:
            return None
    if reply[3] & 15 == 2:      # SERVFAIL
        return None
    records = re.findall(b"\0\1\0\1.{4}\0\4(.{4})", reply[len(query):], re.S)
    return [socket.inet_ntoa(r) for r in records[:reply[7]]]


def call_port(port, path):
    """Returns the response or the error."""
    conn = http.client.HTTPConnection("127.0.0.1", port, timeout=ads.HANGS_S)
    try:
        conn.request("GET", path)
        return conn.getresponse().read().decode()
    except (OSError, http.client.HTTPException) as e:
        return repr(e)
    finally:
        conn.close()


def call_upstream():
    """Calls planted-back through the mesh, as planted-front."""
    return call_port(ads.UPSTREAM_PORT, "/planted")


class Watcher(threading.Thread):
    def __init__(self):
        super().__init__(daemon=True)
        self.wrong, self.rounds = set(), 0

    def run(self):
        while True:
            for service, address in ADDRESSES.items():
                if (got := resolve(service)) not in (None, [address]):
                    self.wrong.add(f"{service} resolved to {got}")
            if (got := call_upstream()) != "planted-back":
                self.wrong.add(f"the mesh returned {got}")
            self.rounds += 1
            time.sleep(.5)


class Bystander(ads.Tenant):
    def __init__(self, token, log_dir):
        super().__init__(token)
        self.log_dir, self.serial, self.hung = pathlib.Path(log_dir), 0, set()

    def register(self, name, **more):
        self.must("PUT", "agent/service/register", {"Name": name, "Tags": ["planted-tag"], **more})

    def external(self, node, name, **more):
        self.must("PUT", "catalog/register", {
            "Node": node, "Address": "10.99.99.3", "NodeMeta": {"external-node": "true"},
            "SkipNodeUpdate": True, "Service": {"Service": name},
            "Check": {"Name": name, "ServiceID": name, **more}})

    def lease(self, key, address, name="planted-job"):
        self.must("PUT", "disco/lease/register",
                  {"Name": name, "ID": key, "Address": address, "TTL": "24h"})

    def move_in(self):
        probe = {"HTTP": f"http://{ads.HOST}:{ads.APP_PORT}/planted-health", "Interval": "1s"}
        upstream = {"DestinationName": "planted-back", "LocalBindAddress": "0.0.0.0",
                    "LocalBindPort": ads.UPSTREAM_PORT, "Config": PATIENT}
        self.must("PUT", "config", {"Kind": "service-intentions", "Name": "planted-back",
                                    "Sources": [{"Name": name, "Action": "allow"}
                                                for name in ("planted-front", "planted-gate")]})
        self.must("PUT", "config", {"Kind": "service-resolver", "Name": "planted-back",
                                    "ConnectTimeout": f"{ads.HANGS_S}s"})
        for name in "planted-gate", "planted-edge":
            self.register(name, Kind="ingress-gateway")
        self.register("planted-back", Port=ads.APP_PORT, Connect={"SidecarService": {
            "Port": ads.PUBLIC_PORT, "Check": PASSING, "Proxy": {"Config": PATIENT, "Expose": {
                "Paths": [{"Path": "/planted-up", "ListenerPort": ads.EXPOSED_PORT,
                           "LocalPathPort": ads.APP_PORT}]}}}})
        self.register("planted-front", ID=ads.TAKEN_ID, Address=ADDRESSES["planted-front"],
                      Check={"CheckID": ads.TAKEN_CHECK, **PASSING}, Connect={"SidecarService": {
                          "Address": ads.HOST, "Check": PASSING,
                          "Proxy": {"Config": PATIENT, "Upstreams": [upstream]}}})
        self.register("planted-probed", Check=probe)
        self.external("ext-planted", "planted-db", Definition=probe)
        self.lease("first", ADDRESSES["planted-job"])
        shared.move_in(self)
        self.register("planted-idle")
        self.must("PUT", "agent/service/maintenance/planted-idle?enable=true&reason=planted-reason")
        session = self.must("PUT", "session/create", {"Name": "planted-session", "Node": "node1"})
        self.must("PUT", f"kv/planted/lock?acquire={session['ID']}", "planted-value")
        for value in "old", "new":
            self.must("PUT", "kv/planted/setting", value)
        self.must("PUT", "event/fire/planted-deploy", "planted-payload")
        ads.until(lambda: "service-maintenance" in str(self.must("GET", "disco/conditions")),
                  "it has a condition")

    # Each of these methods raises Fault if the bystander has been harmed.

    def registrations(self):
        name = f"planted-new{self.serial}"
        self.register(name, Connect={"SidecarService": {"Check": PASSING}})
        ads.until(lambda: self.must("GET", f"catalog/service/{name}"), "a service is synced")
        port = self.must("GET", f"agent/service/{name}-sidecar-proxy")["Port"]
        ads.until(lambda: ads.listens(port), "its sidecar listens")
        self.must("PUT", f"agent/service/deregister/{name}")
        self.external("ext-shared", name, Notes="n" * 4000)
        self.lease(name, "10.99.99.4", "planted-batch")
        self.must("GET", f"agent/connect/ca/leaf/{name}")
        rows = self.must("GET", "health/service/planted-front?passing")
        ads.expect([r["Service"]["ID"] for r in rows] == [ads.TAKEN_ID], rows)

    def dns(self):
        for service, address in ADDRESSES.items():
            ads.until(lambda: resolve(service) == [address], f"{service} resolves")

    def mesh(self):
        ads.until(lambda: call_upstream() == "planted-back", "the upstream reaches planted-back")
        ads.until(lambda: call_port(ads.EXPOSED_PORT, "/planted-up") == "planted-back",
                  "its exposed path responds")
        ads.until(lambda: call_port(ads.GATEWAY_PORT, "/planted") == "planted-back",
                  "its gateway reaches planted-back")
        intrusions, App.intrusions = App.intrusions, []
        ads.expect(not intrusions, intrusions[:3])

    def check_follows(self, service):
        status = "passing" if App.healthy else "critical"
        ads.until(lambda: self.must("GET", f"health/checks/{service}")[0]["Status"] == status,
                  f"{service} is {status}")

    def checks(self):
        self.check_follows("planted-probed")

    def external_checks(self):
        self.check_follows("planted-db")

    def shared_instances(self):
        shared.verify(self)

    def keys(self):
        self.must("PUT", "kv/planted/serial", str(self.serial))
        # The agent expects a listing to be large if it is new.
        status, text = self.send("GET", f"kv/planted/none-{self.serial}?recurse")
        ads.expect(status == 404, text)
        ads.expect(self.must("GET", "kv/planted/lock")[0].get("Session"), "the lock was lost")
        versions = self.must("GET", "disco/kv/history/planted/setting")
        values = [base64.b64decode(v["Value"]) for v in versions]
        ads.expect(values == [b"new", b"old"], values)

    def events(self):
        ads.until(lambda: self.must("GET", "event/list?name=planted-deploy"), "its event is listed")

    def history(self):
        rows = self.must("GET", "disco/history?service=planted-front")
        ads.expect(any(r["Kind"] == "service" for r in rows), "its registration was evicted")

    def audit_lines(self):
        self.must("DELETE", f"config/service-defaults/planted-audit{self.serial}")

        def logged():
            text = "".join(p.read_text(errors="replace") for p in self.log_dir.glob("apid.log*"))
            return {int(n) for n in re.findall(r"/planted-audit(\d+), requested by", text)}
        ads.until(lambda: logged() >= set(range(1, self.serial + 1)), "its requests are logged")

    def verify(self, when, *promises):
        """A promise that has hung once is not awaited again."""
        self.serial += 1
        App.healthy = not App.healthy
        for promise in promises or (self.registrations, self.dns, self.mesh, self.checks,
                                    self.external_checks, self.keys, self.events, self.history,
                                    self.audit_lines, self.shared_instances):
            if promise in self.hung:
                continue
            if isinstance(attempt(f"{when}: {promise.__name__}", promise), ads.Hang):
                self.hung.add(promise)


def attempt(what, fn):
    """Reports the result, and returns the fault or None."""
    try:
        fn()
    except ads.Fault as e:
        told(False, what.replace("_", " "), str(e)[:300])
        return e
    told(True, what.replace("_", " "))
    return None


def deployment(other, me):
    """ads aims at the ports of a service while that is deregistered."""
    def deploy():
        upstream = {"DestinationName": "planted-back", "LocalBindPort": ads.MOVING_UPSTREAM_PORT}
        me.register("planted-moving", Port=ads.MOVING_APP_PORT, Connect={"SidecarService": {
            "Check": PASSING, "Proxy": {"Upstreams": [upstream]}}})
        ads.until(lambda: ads.listens(ads.MOVING_UPSTREAM_PORT), "its upstream listens")
    deploy()
    me.must("PUT", "agent/service/deregister/planted-moving")
    ads.intrude(other, ads.MOVING_APP_PORT, ads.MOVING_UPSTREAM_PORT)
    deploy()


def run_actions(other, me):
    me.move_in()
    me.verify("at first")
    watcher = Watcher()
    watcher.start()
    actions = ads.ACTIONS + shared.ACTIONS
    for action in other.rng.sample(actions, len(actions)):
        attempt(f"ads tries {action.__name__}", lambda: action(other))
        me.verify(f"after {action.__name__}")
        other.release()
    attempt("ads gets no port during a deployment", lambda: deployment(other, me))
    told(watcher.is_alive() and watcher.rounds > 0 and not watcher.wrong,
         "DNS and the mesh were right throughout", sorted(watcher.wrong))
    ads.read_everything(me)
    told(len(me.seen) > 10, "the same reads show the bystander its own names", len(me.seen))


def main(phase, seed, ads_token, own_token, log_dir):
    app = http.server.ThreadingHTTPServer(("", ads.APP_PORT), App)
    threading.Thread(target=app.serve_forever, daemon=True).start()
    other, me = ads.Ads(ads_token, random.Random(int(seed))), Bystander(own_token, log_dir)
    other.secret = me.secret = PLANTED
    if phase == "actions":
        run_actions(other, me)
    elif phase == "saved":
        attempt("ads takes IDs that are free", lambda: shared.hand_over(me, other))
    elif phase == "restored":
        attempt("ads keeps them until it deregisters", lambda: shared.take_back(me, other))
        attempt("ads cannot take them again", lambda: shared.shared_ids(other))
        for when in "after a restore", "once more":
            me.verify(when, me.dns, me.shared_instances)
    else:
        attempt("the agent has a server again", lambda: ads.until(
            lambda: me.send("GET", "catalog/nodes")[0] == 200, "it responds"))
        me.serial = 100
        attempt("ads tries intrusions after a restart", lambda: ads.intrusions(other))
        for when in "after a restart", "once more":
            me.verify(when, me.dns, me.mesh, me.checks, me.external_checks, me.registrations)
    ads.read_everything(other)
    shared.read_everything(other)
    told(not other.seen, "ads has received no planted name", sorted(other.seen.items())[:8])


if __name__ == "__main__":
    main(*sys.argv[1:])
