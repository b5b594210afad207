"""
The datacenter that the tests of the rolling upgrade share; see rolling.sh for its hosts.

Every host writes and reads all the time, and each client holds a lock.  The rules are:

- Every acknowledged write, session and lock is there in the end.
- There is one log.  A write has a higher Raft index than every write that was acknowledged
  before it began, which cannot hold if two clusters acknowledge writes.
- A consistent read on a host finds the last write that this host has acknowledged.
- Exactly one server takes over.
"""
import collections
import itertools
import json
import os
import re
import sys
import time

sys.path.insert(0, "tests/fault")
from driver import (ERRORS, Connection, Failure, Node, Refused, awaited, background,  # noqa: E402
                    shell)

T = os.environ["T"]
TOKEN = os.environ["TOKEN"]
VOTERS = int(os.environ["VOTERS"])
TAKEOVER = "standby: taking over with Consul's log"

Write = collections.namedtuple("Write", "key index began ended")


def verdict(ok, what, details=""):
    shell("pass" if ok else "fail", what if ok else "%s: %s" % (what, details))


def require(ok, details):
    if not ok:
        raise Refused(details)


def until(what, condition):
    def attempt():
        require(condition(), "it does not happen")

    try:
        awaited(attempt)
    except Failure as failure:
        raise Failure("%s: %s" % (what, failure)) from None
    shell("pass", what)


def longest_pause(times, since):
    """Returns the longest time since then without one of these moments."""
    moments = [since] + [moment for moment in times if moment > since] + [time.monotonic()]
    return max(later - earlier for earlier, later in zip(moments, moments[1:]))


def run(test):
    try:
        test()
    except Failure as failure:
        shell("fail", failure)
    shell("finish")


class Host(Node):
    def __init__(self, number):
        super().__init__("node%d" % number)
        self.api = Connection(self, 20)
        self.raft_address = self.address + ":8300"
        self.data = "%s/%s/data" % (T, self.name)
        self.runs = None        # the running program, as start_as names it
        self.ran = None         # the program that was started last
        self.log_start = 0      # where the log of that program begins
        self.writes = []        # those that it has acknowledged
        self.missed = []        # the keys of those that a later read did not find

    def start(self, product, *options):
        self.log_start = len(self.log())
        shell("start_as", self.name, product, *options)
        self.runs = self.ran = product

    def stop(self, how):
        # An agent that is still starting has no API.
        if how == "leave":
            self.await_log("Consul agent running!")
        shell("stop_with", self.name, how)
        self.runs = None

    def log(self):
        with open("%s/%s/consul.log" % (T, self.name), "a+", errors="replace") as file:
            file.seek(0)
            return file.read()

    def await_log(self, text):
        until("%s logs \"%s\"" % (self, text), lambda: text in self.log()[self.log_start:])

    def await_finding(self, kind, text=""):
        shell("eventually", "doctor on %s reports %s" % (self, kind),
              "reports", self.name, kind, *([text] if text else []))

    def fence(self):
        """Returns the content of the file that keeps Consul out, or None."""
        try:
            # This program's mount namespace lacks a disk that was mounted again.
            with open("/proc/%d/root%s/mdb" % (os.getppid(), self.data)) as file:
                return json.load(file)
        except FileNotFoundError:
            return None

    def refuses_consul(self):
        shell("check", "Consul refuses to start on %s" % self,
              "fails_with", "mdb", "run_as", self.name, "consul")

    def raft_stats(self):
        stats = self.get("agent/self", TOKEN)["Stats"]
        require("raft" in stats, "it is no server")
        return stats["raft"]

    def write(self, api, key):
        began = time.monotonic()
        text, _ = api.send_request("PUT", "txn", TOKEN, [{"KV": {"Verb": "set", "Key": key}}])
        index = json.loads(text)["Results"][0]["KV"]["ModifyIndex"]
        self.writes.append(Write(key, index, began, time.monotonic()))

    def read_back(self, api, key):
        try:
            api.send_request("GET", "kv/%s?consistent" % key, TOKEN)
        except Refused as error:
            if str(error).startswith("status 404"):
                self.missed.append(key)

    def work_forever(self, timeout):
        api = Connection(self, timeout)
        failed = False
        for number in itertools.count():
            try:
                # After a failure, another program or another leader may respond.
                if failed and self.writes:
                    self.read_back(api, self.writes[-1].key)
                self.write(api, "w/%s/%d" % (self, number))
                failed = False
            except ERRORS:
                failed = True
            time.sleep(0.3)

    def has_written_since(self, moment):
        return bool(self.writes) and self.writes[-1].began > moment


class Site:
    def __init__(self, session_checks=("serfHealth",), timeout=30):
        self.hosts = [Host(n + 1) for n in range(2 * VOTERS + 2)]
        self.servers, self.spares = self.hosts[:VOTERS], self.hosts[VOTERS:-2]
        self.clients = self.hosts[-2:]
        self.reader = self.clients[1]
        self.locks = {}
        self.forget_takeovers()
        for host in self.servers + self.clients:
            host.start("disco" if host is self.reader else "consul")
        self.await_health(self.servers[0])
        for host in self.clients:
            self.lock(host, session_checks)
        for host in self.hosts:
            background(host.work_forever, timeout)
        self.await_writes(self.servers + self.clients)

    def lock(self, host, checks):
        session = awaited(host.put, "session/create", TOKEN, {"Checks": checks})["ID"]
        key = "lock/%s" % host
        verdict(awaited(host.put, "kv/%s?acquire=%s" % (key, session), TOKEN),
                "%s has a lock" % host)
        self.locks[key] = session

    def running(self, product):
        return [host for host in self.servers if host.runs == product]

    def leader(self):
        def ask():
            address = self.reader.get("status/leader", "")
            for host in self.servers:
                if host.runs and host.raft_address == address:
                    return host
            raise Refused("the leader is %r" % address)

        return awaited(ask)

    def consul_followers(self):
        leader = self.leader()
        return [host for host in self.running("consul") if host is not leader]

    def votes(self, viewer=None):
        """Returns whether each address in Raft's configuration has a vote."""
        servers = (viewer or self.reader).get("operator/raft/configuration", TOKEN)["Servers"]
        return {server["Address"]: server["Voter"] for server in servers}

    def await_health(self, host):
        """Waits for the signs by which automation knows that it can stop the next server."""
        def healthy():
            stats = host.raft_stats()
            require(stats["commit_index"] == stats["last_log_index"] != "0", stats)
            roles = {member["Name"]: member["Tags"]["role"]
                     for member in host.get("agent/members", TOKEN) if member["Status"] == 1}
            require(roles.get(host.name) == "consul", roles)
            votes = self.votes(host)
            require(votes == {server.raft_address: True for server in self.servers}, votes)
            health = host.get("operator/autopilot/health", TOKEN)
            require(health["FailureTolerance"] >= (len(self.servers) - 1) // 2, health)
            return health["Healthy"]

        until("%s is healthy, as one of %d voters" % (host, len(self.servers)), healthy)

    def await_unhealthy(self, host, culprits):
        shell("eventually", "autopilot is unhealthy, and blames %s" % culprits,
              "autopilot_blames", host.name, *sorted(map(str, culprits)))

    def await_writes(self, hosts):
        now = time.monotonic()
        until("%s acknowledge writes" % hosts,
              lambda: all(host.has_written_since(now) for host in hosts))

    def replace(self, host, how, product="disco"):
        shell("say", "%s is stopped with %s, and starts as %s" % (host, how, product))
        host.stop(how)
        host.start(product)

    def roll(self, how, leader, product="disco", keep=0):
        """Replaces all but some of Consul's servers.  The leader is "first" or "last"."""
        began = time.monotonic()
        waiting = self.running("consul")
        while len(waiting) > keep:
            leading = self.leader()
            host = min(waiting, key=lambda host: (host is leading) != (leader == "first"))
            waiting.remove(host)
            self.replace(host, how, product)
            self.await_health(host)
        self.await_writes(self.clients)
        for host in self.clients:
            shell("say", "to %s: the longest pause of %s's client was %.1f s" % (
                product, host.runs, longest_pause([write.ended for write in host.writes], began)))

    def forget_takeovers(self):
        self.log_starts = {host: len(host.log()) for host in self.hosts}

    def founders(self):
        return [host for host in self.hosts if TAKEOVER in host.log()[self.log_starts[host]:]]

    def verify_order(self, writes):
        ended = collections.deque(sorted(writes, key=lambda write: write.ended))
        newest, wrong = Write("", 0, 0, 0), []
        for write in sorted(writes, key=lambda write: write.began):
            while ended[0].ended < write.began:
                newest = max(newest, ended.popleft(), key=lambda write: write.index)
            if write.index <= newest.index:
                wrong.append((newest, write))
        verdict(not wrong, "they are in one log", wrong[:3])

    def verify_data(self):
        self.await_writes(self.servers + self.clients)
        writes = [write for host in self.hosts for write in list(host.writes)]
        stored = set(awaited(self.reader.get, "kv/w/?keys&consistent", TOKEN))
        lost = [write for write in writes if write.key not in stored]
        verdict(not lost, "all %d acknowledged writes are there" % len(writes), lost[:5])
        self.verify_order(writes)
        missed = [key for host in self.hosts for key in host.missed]
        verdict(not missed, "no host has served older data than it had acknowledged", missed[:5])
        for key, session in self.locks.items():
            holder = awaited(self.reader.get, "kv/%s?consistent" % key, TOKEN)[0].get("Session")
            alive = awaited(self.reader.get, "session/info/%s?consistent" % session, TOKEN)
            verdict(alive and holder == session, "%s is still held" % key, holder)
        crashed = [host for host in self.hosts if re.search(
            r"killed by signal (6|11|31) |AddressSanitizer|runtime error:|panic:", host.log())]
        verdict(not crashed, "no program has crashed", crashed)

    def verify_consul_leads(self):
        self.verify_data()
        verdict(self.leader().runs == "consul" and not self.founders(), "Consul still leads")

    def verify_upgrade(self):
        until("a server has taken over", self.founders)
        for host in self.servers:
            self.await_health(host)
        self.verify_data()
        verdict(len(self.founders()) == 1, "no other server has taken over", self.founders())
