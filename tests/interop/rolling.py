"""
The rolling upgrade from Consul's servers to disco's; see rolling.sh for the hosts.

Every host writes all the time, and each client holds a lock.  The rules are:

- Every acknowledged write, session and lock is there in the end.
- Exactly one standby takes over.

A Consul server can still acknowledge writes for some seconds after that, because it
forwards them to its last leader's address, where disco now runs.  The first rule would
notice a write that Consul had committed itself.
"""
import itertools
import json
import os
import random
import sys
import time

sys.path.insert(0, "tests/fault")
from driver import (ERRORS, Connection, Failure, Node, Refused, awaited, background,  # noqa: E402
                    shell)

T = os.environ["T"]
VOTERS = int(os.environ["VOTERS"])
TAKEOVER = "standby: taking over with Consul's log"
ROUTER = {"Kind": "service-router", "Name": "web"}


def verdict(ok, what, details=""):
    shell("pass" if ok else "fail", what if ok else "%s: %s" % (what, details))


def until(what, condition):
    def attempt():
        if not condition():
            raise Refused(what)

    awaited(attempt)
    shell("pass", what)


class Host(Node):
    def __init__(self, number):
        super().__init__("node%d" % number)
        self.api = Connection(self, 20)
        self.data = "%s/%s/data" % (T, self.name)
        self.runs = None        # "consul" or "disco"
        self.acknowledged = []  # key, start time, end time

    def start(self, product):
        self.runs = product
        self.started = time.monotonic()
        shell("start_as", self.name, product)

    def stop(self, signal):
        shell("stop_with", self.name, signal)
        self.runs = None

    def log(self):
        with open("%s/%s/consul.log" % (T, self.name), errors="replace") as file:
            return file.read()

    def is_fenced(self):
        return os.path.exists(self.data + "/mdb")

    def write_forever(self, token):
        api = Connection(self, 2)
        for number in itertools.count():
            key = "w/%s/%d" % (self, number)
            began = time.monotonic()
            try:
                if api.send_request("PUT", "kv/" + key, token, b"1")[0].strip() == b"true":
                    self.acknowledged.append((key, began, time.monotonic()))
            except ERRORS:
                pass
            time.sleep(0.3)

    def first_write_after(self, moment):
        return next((end for _, began, end in self.acknowledged if began > moment), None)


class Site:
    def __init__(self, session_checks):
        self.hosts = [Host(n + 1) for n in range(VOTERS + 2)]
        self.servers, self.clients = self.hosts[:VOTERS], self.hosts[VOTERS:]
        self.locks = {}
        self.takeovers = 0      # in earlier upgrades
        for host in self.hosts:
            host.start("disco" if host is self.clients[1] else "consul")
        first = self.servers[0]
        self.token = awaited(self.bootstrap, first)
        awaited(first.put, "acl/policy", self.token,
                {"Name": "agent", "Rules": 'node_prefix "" { policy = "write" }'})
        awaited(first.put, "acl/token", self.token,
                {"SecretID": os.environ["AGENT_TOKEN"], "Policies": [{"Name": "agent"}]})
        self.await_voters(VOTERS)
        for host in self.clients:
            self.lock(host, session_checks)
        for host in self.hosts:
            background(host.write_forever, self.token)
        self.await_writes(self.hosts)

    @staticmethod
    def bootstrap(host):
        # A bootstrap that times out cannot be repeated.
        if not host.get("status/leader", ""):
            raise Refused("no leader")
        return host.put("acl/bootstrap", "")["SecretID"]

    def lock(self, host, checks):
        session = awaited(host.put, "session/create", self.token, {"Checks": checks})["ID"]
        key = "lock/%s" % host
        locked = awaited(host.put, "kv/%s?acquire=%s" % (key, session), self.token)
        verdict(locked, "%s has a lock" % host)
        self.locks[key] = session

    def running(self, product):
        return [host for host in self.servers if host.runs == product]

    def configuration(self):
        return self.clients[1].get("operator/raft/configuration", self.token)["Servers"]

    def await_voters(self, count):
        until("there are %d servers, and all vote" % count,
              lambda: [server["Voter"] for server in self.configuration()] == [True] * count)

    def await_writes(self, hosts):
        now = time.monotonic()
        until("%s acknowledge writes" % hosts,
              lambda: all(host.first_write_after(now) for host in hosts))

    def count_takeovers(self):
        return sum(host.log().count(TAKEOVER) for host in self.servers) - self.takeovers

    def replace(self, host, signal):
        shell("say", "%s is stopped with %s and replaced" % (host, signal))
        host.stop(signal)
        host.start("disco")

    def verify_data(self):
        self.await_writes(self.hosts)
        wanted = {write[0] for host in self.hosts for write in list(host.acknowledged)}
        reader = self.clients[1]
        lost = wanted - set(awaited(reader.get, "kv/w/?keys&consistent", self.token))
        verdict(not lost, "all %d acknowledged writes are there" % len(wanted), sorted(lost)[:10])
        for key, session in self.locks.items():
            holder = awaited(reader.get, "kv/%s?consistent" % key, self.token)[0].get("Session")
            verdict(holder == session, "%s is still held" % key, holder)

    def verify_upgrade(self):
        until("a standby has taken over", self.count_takeovers)
        until("all servers are fenced", lambda: all(host.is_fenced() for host in self.servers))
        self.await_voters(VOTERS)
        self.verify_data()
        verdict(self.count_takeovers() == 1, "only one standby has taken over")
        self.takeovers += 1


def refuses_consul(host):
    shell("check", "Consul refuses to start on %s" % host,
          "fails_with", "mdb", "run_as", host.name, "consul")


def stop_for_features(site):
    host, other = site.servers[:2]
    awaited(other.put, "config", site.token,
            {"Kind": "service-defaults", "Name": "web", "Protocol": "http"})
    awaited(other.put, "config", site.token, ROUTER)
    awaited(host.get, "config/service-router/web?stale", site.token)
    host.stop("TERM")
    shell("check", "the first server lists a feature that disco lacks", "fails_with",
          "HTTP routing (1)", "run_as", host.name, "disco")
    with open(T + "/accept.json", "w") as file:
        json.dump({"accept_feature_loss": True}, file)
    shell("start_as", host.name, "disco", "-config-file", T + "/accept.json")
    shell("eventually", "with the key, it waits as a standby",
          "doctor_says", host.name, "standby", site.token)
    host.stop("KILL")
    awaited(other.put, "config/service-router/web", site.token, method="DELETE")
    host.start("consul")
    site.await_writes([host])
    until("Consul is put back, and catches up",
          lambda: not host.get("config/service-router?stale", site.token))
    site.await_voters(VOTERS)


def replace_in_order(site):
    """Autopilot removes each standby, so the last one finds exactly half of the votes."""
    while len(site.running("consul")) > 1:
        leader = awaited(site.clients[1].get, "status/leader", "")
        host = next(host for host in site.running("consul") if host.address + ":8300" != leader)
        site.replace(host, "TERM")
        site.await_writes([host])
        if len(site.running("consul")) > 1:
            verdict(not host.is_fenced(), "%s serves its host, and can be put back" % host)
            site.await_voters(len(site.running("consul")))
    verdict(site.count_takeovers() == 1, "disco leads before the last server is replaced")
    site.await_writes(site.running("disco") + site.clients)
    for other in site.running("disco") + site.clients:
        shell("say", "%s: writes resume %.1f s after the deciding standby's start"
              % (other, other.first_write_after(host.started) - host.started))
    last = site.running("consul")[0]
    health = awaited(host.get, "health/node/%s" % last, site.token)
    verdict([check["Status"] for check in health] == ["passing"],
            "the last Consul server's node is healthy", health)
    site.replace(last, "TERM")
    site.verify_upgrade()


def lose_a_log(site):
    host = next(host for host in site.servers if TAKEOVER in host.log())
    host.stop("TERM")
    refuses_consul(host)
    os.rename(host.data + "/catalog/raft", host.data + "/catalog/lost")
    host.start("disco")
    site.await_writes([host])
    until("the founder has lost its log, and joins again",
          lambda: os.path.exists(host.data + "/catalog/raft/meta"))
    site.await_voters(VOTERS)
    verdict(site.count_takeovers() == 0, "it has not imported Consul's log again")


def orderly():
    site = Site(["serfHealth"])
    stop_for_features(site)
    replace_in_order(site)
    lose_a_log(site)

    shell("say", "the way back")
    for host in site.servers:
        host.stop("TERM")
    shell("way_back", *site.servers)
    for host in site.servers:
        host.start("consul")
    site.await_voters(VOTERS)
    site.verify_data()

    shell("say", "all servers are stopped at once")
    for host in site.servers:
        host.stop("KILL")
    first = site.servers[0]
    first.start("disco")
    until("a standby logs what it waits for",
          lambda: "have 1 of Consul's %d votes" % VOTERS in first.log())
    verdict(not first.is_fenced(), "it has set no fence")
    for host in site.servers[1:]:
        host.start("disco")
    site.verify_upgrade()


class Faults:
    """Each fault begins before a replacement, and returns a function that ends it."""

    def __init__(self, site, dice):
        self.site, self.dice = site, dice

    def pick(self, product=None):
        hosts = [host for host in self.site.servers if host.runs and product in (None, host.runs)]
        return self.dice.choice(hosts) if hosts else None

    def heal(self, host):
        for other in self.site.hosts:
            if other is not host:
                shell("heal_link", host.name, other.name)

    def kill(self, host):
        product = host.runs
        host.stop("KILL")
        return lambda: host.runs or host.start(product)

    def partition(self, host):
        shell("isolate", host.name)
        return lambda: self.heal(host)

    def lag(self, host):
        shell("isolate", host.name, 8300)
        return lambda: self.heal(host)

    def put_back(self, _):
        host = self.pick("disco")
        if host is not None:
            host.stop(self.dice.choice(["KILL", "TERM"]))
            if host.is_fenced():
                refuses_consul(host)
            host.start("disco" if host.is_fenced() else "consul")
        return lambda: None

    def remove(self, host):
        """Removes a server from Consul's configuration.  Consul adds it again while it lives."""
        try:
            if not self.site.count_takeovers():
                self.site.clients[1].put("operator/raft/peer?address=%s:8300" % host.address,
                                         self.site.token, method="DELETE")
        except ERRORS as error:
            shell("say", "Consul has not removed it: %s" % error)
        return lambda: None


def faults():
    shell("say", "seed %s" % os.environ["SEED"])
    dice = random.Random(int(os.environ["SEED"]))
    site = Site([])
    maker = Faults(site, dice)
    kinds = [maker.kill, maker.partition, maker.lag, maker.put_back, maker.remove]
    dice.shuffle(kinds)
    # Every kind of fault comes at least once: two of them in each step.  The pauses are part
    # of the random schedule, and decide no verdict.
    schedule = itertools.cycle(kinds)
    for step in itertools.count():
        if step >= len(kinds) // 2 + 1 and not site.running("consul"):
            break
        endings = []
        for fault in itertools.islice(schedule, 2 if step < 2 * VOTERS else 0):
            host = maker.pick()
            shell("say", "%s: %s" % (fault.__name__, host))
            endings.append(fault(host))
            time.sleep(dice.uniform(0, 3))
        host = maker.pick("consul")
        if host is not None:
            site.replace(host, dice.choice(["KILL", "TERM", "INT"]))
        time.sleep(dice.choice([0.2, 1, 4, 12]))
        for end in endings:
            end()
        time.sleep(dice.choice([0, 4, 12]))
    site.verify_upgrade()


try:
    {"orderly": orderly, "faults": faults}[sys.argv[1]]()
except Failure as failure:
    shell("fail", failure)
shell("finish")
