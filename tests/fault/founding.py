"""
The driver of tests/fault/founding: founding.py FIRST ROUNDS OLD_PROGRAMS.

The oracle reads only files: when each server began a log, which members gossipd
listed at that time, and the cluster ID in raft/meta.
"""
import datetime
import itertools
import json
import os
import pathlib
import random
import re
import shutil
import signal
import subprocess
import sys
import time
import uuid

from driver import ERRORS, HANGS_S, Connection, Failure, Node, awaited, shell

TOP = pathlib.Path(os.environ["T"])
NEW, OLD = os.environ["BIN"], sys.argv[3]
LAG_S = 0.3     # for news to get from gossipd to catalogd
STALE_S = 5     # for which a server may rely on another's response
WATCH_S = 6     # how long servers that need not elect a leader are watched
TOKEN, MANAGEMENT = str(uuid.UUID(int=1)), str(uuid.UUID(int=2))
BACKUP = TOP / "backup.snap"
SECURE = {
    "ca_file": str(TOP / "certs/ca.pem"), "cert_file": str(TOP / "certs/server.pem"),
    "key_file": str(TOP / "certs/server.key"), "verify_incoming": True, "verify_outgoing": True,
    "verify_server_hostname": True, "encrypt": "A" * 43 + "=",
    "acl": {"enabled": True, "default_policy": "deny",
            "tokens": {"master": MANAGEMENT, "agent": MANAGEMENT, "agent_master": TOKEN}}}


class Server(Node):
    def __init__(self, name):
        super().__init__(name)
        self.dir = TOP / name
        self.api = Connection(self, 5)
        self.programs, self.expect, self.node_id, self.security = NEW, 0, "", {}
        self.restores = False

    def start(self, join):
        (self.dir / "consul.json").write_text(json.dumps({
            "bootstrap_expect": self.expect, "node_id": self.node_id,
            "retry_join": [other.address for other in join if other is not self],
            "retry_interval": "1s", "autopilot": {"server_stabilization_time": "1s"},
            **({"restore": str(BACKUP)} if self.restores else {}), **self.security}))
        shell("launch", self.name, self.programs)

    def kill(self):
        shell("crash_host", self.name)
        self.api.close()

    def erase(self):
        self.kill()
        for name in "data", "log", "run":
            shutil.rmtree(self.dir / name, ignore_errors=True)

    def signal(self, number):
        for pid in subprocess.check_output(["ip", "netns", "pids", self.namespace]).split():
            try:
                os.kill(int(pid), number)
            except ProcessLookupError:
                pass

    def describe(self):
        return "%s expects %d%s%s" % (
            self, self.expect, " and restores" if self.restores else "",
            "" if self.programs == NEW else " (old)")

    def ask(self, path, token=TOKEN):
        """Returns None if the agent does not respond."""
        try:
            return self.get(path, token)
        except ERRORS:
            return None

    def events(self, daemon, pattern):
        """Returns the time and the first group of each matching line of a log."""
        file = self.dir / "log" / (daemon + ".log")
        lines = re.findall(r"(?m)^(\S+)Z .*?" + pattern, file.read_text() if file.exists() else "")
        return [(datetime.datetime.fromisoformat(at + "+00:00").timestamp(), what)
                for at, what in lines]

    def began(self):
        """Returns the time at which it decided to write a first entry and did so, or None."""
        found = self.events("catalogd", "raft: (bootstrapping a cluster|bootstrapped a single)")
        decided = self.events("catalogd", "raft: this server (will restore)")
        return (decided or found)[-1][0] if found else None

    def cluster(self):
        return (self.dir / "data/catalog/raft/meta").read_bytes()[32:40].strip(b"\0")

    def listed(self, other, at):
        """Returns true if it had listed the other server as alive at that time."""
        # The existing server is in the first list of members that a new one gets.
        lag = 0 if other is EXISTING else LAG_S
        started = max((t for t, _ in self.events("discod", "(starting): ") if t <= at), default=0)
        news = self.events("gossipd", "gossipd: member %s: (joined|failed)" % other)
        news = [(t, what) for t, what in news if started <= t <= at]
        return bool(news) and news[-1][1] == "joined" and news[-1][0] <= at - lag


HOSTS = [Server("node%d" % i) for i in range(1, 8)]
EXISTING = Server("node8")


def firewall(table, side, match):
    """Drops these packets between the servers of the side and all other hosts."""
    names = "{ %s }" % ", ".join(server.address for server in side)
    rules = "".join("ip %s %s ip %s != %s %s drop; " % (a, names, b, names, match)
                    for a, b in itertools.permutations(("saddr", "daddr")))
    nft("add table bridge %s { chain c { type filter hook forward priority 0; %s}; }"
        % (table, rules))


def nft(command):
    subprocess.run(["nft", command], check=True)


class Round:
    def __init__(self, number):
        self.rng = rng = random.Random("%s/%d" % (os.environ["SEED"], number))
        self.name = "round %d" % number
        self.new = HOSTS[:rng.randint(2, 7)]
        self.existing = [EXISTING] if rng.random() < 0.3 else []
        self.all = self.new + self.existing
        self.plan = []
        self.draw_servers()
        self.draw_backups(random.Random("%s/%d/backups" % (os.environ["SEED"], number)))
        for i in range(rng.randint(2, 6)):
            rng.choice((self.draw_pause, self.draw_kill, self.draw_firewall, self.draw_firewall))(i)
        if self.existing:
            self.draw_firewall("late", self.existing, "tcp dport 8300")
        secure = not self.existing and rng.random() < 0.5
        self.name += " (secure)" if secure else ""
        for server in self.new:
            server.security = SECURE if secure else {}

    def draw_servers(self):
        rng = self.rng
        numbers = [rng.randint(2, min(5, len(self.new)))]
        if rng.random() < 0.3:
            numbers += [numbers[0], rng.randint(0, len(self.new))]
        mixed = OLD and rng.random() < 0.3
        EXISTING.programs = rng.choice((NEW, OLD or NEW))
        delays = sorted(rng.choice((0, rng.uniform(0, 4))) for _ in self.new)
        self.starts = dict(zip(self.new, delays))
        for i, server in enumerate(self.new):
            server.expect = rng.choice(numbers)
            server.node_id = str(uuid.UUID(int=rng.getrandbits(128)))
            server.programs = OLD if mixed and i > 0 and rng.random() < 0.4 else NEW
            join = self.existing or rng.sample(self.new[:i], min(i, 1))
            self.at(self.starts[server], "start %s" % server, server.start, join)

    def draw_backups(self, rng):
        """Only a server of this version reports its backup, so one of them has it."""
        for server in self.new:
            server.restores = False
        if rng.random() < (0.7 if self.existing else 0.4):
            return
        rng.choice([s for s in self.new if s.programs == NEW]).restores = True
        shared, lone = rng.choice((0, 0.5, 1)), rng.choice((0, 0.5))
        for server in self.new:
            server.restores |= rng.random() < shared
            server.expect = 1 if rng.random() < lone else server.expect
        # All join one that is up, because a server that finds no other does not ask.
        first = self.new[0]
        first.restores, first.expect = False, 0 if first.expect == 1 else first.expect
        if not any(s.restores and s.programs == NEW for s in self.new):
            self.new[-1].restores, self.new[-1].programs = True, NEW
        self.starts[first] = -2
        self.plan.clear()
        self.at(-2, "start %s" % first, first.start, self.existing)
        for server in self.new[1:]:
            self.at(self.starts[server], "start %s" % server, server.start, [first])
        self.at(-2, "wait for %s" % first, awaited, first.get, "status/leader", TOKEN)
        if rng.random() < 0.7:
            # All servers meet before any of them gets a response.
            for i in range(1, len(self.new)):
                self.draw_firewall("meet%d" % i, [self.new[i]], "tcp dport 8300")

    def at(self, when, what, function, *arguments):
        self.plan.append((when, what, function, arguments))

    def draw_pause(self, _):
        server = self.rng.choice(self.new)
        when = self.starts[server] + self.rng.uniform(0.2, 2)
        self.at(when, "pause %s" % server, server.signal, signal.SIGSTOP)
        self.at(when + self.rng.uniform(0.5, 4), "resume %s" % server,
                server.signal, signal.SIGCONT)

    def draw_kill(self, _):
        """The previous release is spared, because a restart may change its Raft ID."""
        server = self.rng.choice([s for s in self.new if s.programs == NEW])
        self.at(self.starts[server] + self.rng.uniform(0.2, 5), "kill and start %s" % server,
                self.restart, server)

    def draw_firewall(self, name, side=None, match=None):
        rng = self.rng
        when = -1 if side else rng.choice((-1, rng.uniform(0, 3)))
        side = side or rng.sample(self.new, rng.randint(1, len(self.new) - 1))
        match = match or rng.choice(("tcp dport 8300", "udp dport 8301"))
        table = "fault_%s" % name
        self.at(when, "drop %s of %s" % (match, side), firewall, table, side, match)
        self.at(when + rng.uniform(4, 9), "open " + table, nft, "delete table bridge " + table)

    def restart(self, server):
        server.kill()
        server.start(self.all)

    def play(self):
        shell("say", "%s: %s" % (self.name, ", ".join(s.describe() for s in self.all)))
        if self.existing:
            shutil.rmtree(EXISTING.dir / "data", ignore_errors=True)
            subprocess.run(["cp", "-a", TOP / "existing", EXISTING.dir / "data"], check=True)
            EXISTING.start([])
            awaited(EXISTING.get, "kv/old", "")
        self.plan.sort(key=lambda step: step[0])
        shell("say", "; ".join("%.1f %s" % step[:2] for step in self.plan))
        began = time.monotonic()
        for when, _, function, arguments in self.plan:
            time.sleep(max(0, began + when - time.monotonic()))
            function(*arguments)
        for server in self.all[1:]:
            awaited(server.put, "agent/join/" + self.all[0].address, TOKEN)

    def second_logs(self):
        """Returns each server that began a log, with each that has an earlier, other one."""
        began = {s: s.began() for s in self.new if s.began() and s.cluster()}
        began.update({s: 0 for s in self.existing})
        return [(s, at, other, before)
                for (s, at), (other, before) in itertools.permutations(began.items(), 2)
                if before <= at and s.cluster() != other.cluster()]

    def reporters(self):
        """Returns the servers that tell the others of their backup."""
        return [s for s in self.new if s.restores and s.programs == NEW]

    def violations(self):
        second = ["%s began a log beside that of %s" % (s, other)
                  for s, at, other, before in self.second_logs()
                  if s.programs == NEW and s.listed(other, at) and
                  (at - before > STALE_S or (other.programs == NEW and other.listed(s, before)))]
        # A server that found no other at its start logs another line, some time later.
        empty = ["%s began an empty log beside the backup of %s" % (s, other)
                 for s in self.new for at, _ in s.events("catalogd", "raft: (bootstrapping) a")
                 for other in self.reporters() if s.listed(other, at)]
        return second + empty

    def expected_key(self):
        """Returns the key that all servers must get, or None if the cluster may be empty."""
        if self.existing:
            return "old"
        began = [s for s in self.new if s.began()]
        return "saved" if self.reporters() and all(s.restores for s in began) else None

    def must_elect(self):
        numbers = [s.expect for s in self.new if s.expect > 0]
        return self.expected_key() or (len(set(numbers)) == 1 and
                                       (len(numbers) == 1 or len(numbers) >= numbers[0]))

    def has_leader(self):
        leaders = {s.ask("status/leader") for s in self.all}
        key = self.expected_key()
        return len(leaders) == 1 and all(leaders) and (
            not key or all(s.ask("kv/%s?stale" % key, MANAGEMENT) for s in self.all))

    def settle(self):
        """Returns true as soon as all servers have one leader."""
        end = time.monotonic() + (HANGS_S if self.must_elect() else WATCH_S)
        while not self.has_leader():
            if time.monotonic() > end or self.second_logs():
                return False
            time.sleep(1)
        return True

    def judge(self):
        """Returns true if the round has passed."""
        elected, violations = self.settle(), self.violations()
        shell("fail" if violations else "pass", "%s: %s" % (
            self.name, "; ".join(violations) or "no server ignored another's log"))
        if self.second_logs():
            shell("say", "there are two logs, so no common leader is expected")
        elif self.must_elect():
            shell("pass" if elected else "fail", self.name + ": all servers have one leader")
            return elected and not violations
        return not violations


def save_existing_cluster():
    """Its server later runs without bootstrap_expect, so gossip does not reveal its log."""
    EXISTING.programs, EXISTING.expect = OLD or NEW, 1
    EXISTING.node_id = str(uuid.UUID(int=2 ** 127))
    EXISTING.start([])
    awaited(EXISTING.put, "kv/saved", "", b"data")
    shell("check", "a backup is saved", "ctl", EXISTING.name, "snapshot", "save", BACKUP)
    awaited(EXISTING.put, "kv/old", "", b"data")
    EXISTING.kill()
    (EXISTING.dir / "data").rename(TOP / "existing")
    EXISTING.expect = 0


def main():
    first, rounds = int(sys.argv[1]), int(sys.argv[2])
    save_existing_cluster()
    for number in range(first, first + rounds):
        for server in HOSTS + [EXISTING]:
            server.erase()
        current = Round(number)
        current.play()
        if not current.judge():
            return


try:
    main()
except Failure as error:
    shell("fail", error)
print("finish")
