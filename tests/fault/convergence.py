"""
convergence.py secure|datacenters: draws writes and faults, and requires that every copy of the
servers' data then equals a consistent read.  convergence.sh starts it.

A round has one fault.  The copies on nodes that can reach a leader must converge while the
fault lasts, and all others after it.  Nothing is written after a fault has ended, so no later
change can bring a copy up to date.  Neither can the timeout of a blocking query: the writes
before the fault renew every query, and a round fails before the first of them can expire.
The servers' logs reveal any query that has a shorter timeout and has reached it.
"""
import functools
import os
import random
import sys
import time

import convergence_copies as copies
import convergence_shared as shared
from convergence_data import OPEN_PORT, Datacenter, rules
from driver import ERRORS, HANGS_S, Failure, Node, awaited, background, shell

SEED = int(os.environ["SEED"])
ADMIN = os.environ["ADMIN"]
BACKUP = os.path.join(os.environ["T"], "backup.snap")
# The blocking queries of agents wait for at least five minutes.
ROUND_MAX_S = 270
LISTS = ["health/service/web", "health/service/small", "health/connect/db", "kv/data/?recurse",
         "health/state/any", "health/state/warning", "catalog/nodes"]
WATCHES = [("health/service/web", "-type=service -service=web"),
           ("kv/data/?recurse", "-type=keyprefix -prefix=data/"),
           ("health/state/any", "-type=checks"), ("catalog/nodes", "-type=nodes")]
REPORTED_MAX = 40
DAEMONS = ["catalogd", "rpcd", "apid", "dnsd", "gossipd", "checkd", "proxyd"]


def difference(actual, expected):
    """Returns a short description of how two values differ."""
    if isinstance(actual, list) and isinstance(expected, list):
        extra = [row for row in actual if row not in expected]
        missing = [row for row in expected if row not in actual]
        return "%d rows are wrong and %d are missing, such as %.80s" % (
            len(extra), len(missing), (missing + extra + ["none; the order differs"])[0])
    return "%.100r instead of %.100r" % (actual, expected)


class Test:
    """The copies, the writes and the verdicts.  A subclass adds the cluster and its faults."""

    def __init__(self):
        self.rng = random.Random(SEED)
        self.copies = []
        self.datacenters = []
        self.round_began = time.monotonic()

    def datacenter(self, name, servers, clients):
        dc = Datacenter(name, list(map(Node, servers)), list(map(Node, clients)), ADMIN, self.rng)
        dc.find_leader()
        dc.fill()
        self.datacenters.append(dc)
        return dc

    def make_tokens(self, dc):
        """Two tokens can share a copy, one sees half of the rows, and one alternates."""
        self.tokens = [(name, dc.new_token(name, rules(groups))) for name, groups in (
            ("all", "ab"), ("all-too", "ab"), ("half", "a"), ("alternating", "ab"))]
        sizes = {len(dc.read(LISTS[0], secret)) for _, secret in self.tokens}
        shell("check", "the tokens see different rows", "test", len(sizes), "-gt", 1)

    def watch(self, node, dc):
        """Starts the readers of a client."""
        add, pick = self.copies.append, self.rng.choice
        for path in LISTS:
            for token in self.tokens:
                add(copies.Watcher(node, dc, path, "stale", token))
            add(copies.Watcher(node, dc, path, "", pick(self.tokens)))
        for path in LISTS[:3]:
            add(copies.Watcher(node, dc, path, "cached", pick(self.tokens)))
            for token in self.rng.sample(self.tokens, 2):
                add(copies.Cached(node, dc, path, token))
        for path, options in WATCHES:
            options += " -datacenter=%s -stale=%s" % (dc.name, pick(["true", "false"]))
            add(copies.WatchCommand(node, dc, path, options, pick(self.tokens)))
        add(copies.Dns(node, dc, "web"))
        add(copies.Dns(node, dc, "small"))

    def watch_server(self, node, dc):
        """A few readers are enough, because a server has the data itself."""
        add, pick = self.copies.append, self.rng.choice
        for mode in ("stale", ""):
            add(copies.Watcher(node, dc, pick(LISTS), mode, pick(self.tokens)))
        add(copies.Cached(node, dc, LISTS[0], pick(self.tokens)))
        add(copies.Dns(node, dc, "web"))

    def keep_names_in_use(self):
        """dnsd drops a view that is idle for a minute, and would then fetch a current one."""
        def query(copy):
            while True:
                try:
                    copy.actual()
                except ERRORS:
                    pass
                time.sleep(10)

        for copy in self.copies:
            if isinstance(copy, copies.Dns):
                background(query, copy)

    def differences(self, chosen):
        """Returns a description for each of these copies that is not current."""
        read = functools.cache(lambda dc, path, token=None: dc.read(path, token))
        found = {}
        for copy in chosen:
            try:
                actual = copy.actual()
            except ERRORS as error:
                found[copy] = functools.partial(str, error)
                continue
            expected = copy.expected(read)
            if actual != expected:
                found[copy] = functools.partial(difference, actual, expected)
        return found

    def converge(self, when, counts=lambda copy: True, refresh=lambda: None):
        """Waits until each copy that counts has equalled a consistent read."""
        began = time.monotonic()
        end = min(began + HANGS_S, self.round_began + ROUND_MAX_S)
        chosen = last = behind = list(filter(counts, self.copies))
        pause = 0.2
        while behind and time.monotonic() < end:
            time.sleep(pause)
            pause = min(pause * 1.3, 1)
            refresh()
            last, behind = behind, self.differences(filter(counts, behind))
        shell("fail" if behind else "pass", "%s, %d copies converge" % (when, len(chosen)))
        for copy, describe in list((behind or {}).items())[:REPORTED_MAX]:
            shell("say", "  %s%s: %s" % (copy.name, copy.detail, describe()))
        if behind:
            raise Failure("%d copies are not current" % len(behind))
        if time.monotonic() - began > 5:
            shell("say", "that took %.0f s, for %s" % (
                time.monotonic() - began, "; ".join(copy.name for copy in list(last)[:3])))

    def check_order(self):
        late = [copy for copy in self.copies if copy.regression]
        shell("fail" if late else "pass", "no watcher has gone back in time")
        for copy in late:
            shell("say", "  %s: %s" % (copy.name, copy.regression))
            copy.regression = None

    def fault(self, *command):
        shell("say", " ".join(map(str, command)))
        shell(*command)

    def save(self, dc, lost_writes=0):
        """Takes a backup, and then makes changes that every copy must lose with a restore."""
        shell("save_backup", BACKUP, dc.leader)
        self.saved_stamp = dc.timeline[-1]
        for number in range(lost_writes):
            dc.write("kv/lost", number)
        self.change()
        self.converge("after the backup")

    def restore(self, dc, command="restore_backup"):
        dc.history_start = len(dc.timeline)
        dc.timeline.append(self.saved_stamp)
        self.fault(command, BACKUP, dc.leader)
        dc.find_leader()

    def run(self):
        """Each kind of fault comes once, in a random order, before any comes again."""
        kinds = [name for name in dir(type(self)) if name.startswith("round_")]
        wanted = ["round_" + name for name in os.environ.get("FAULTS", "").split()] or kinds
        self.keep_names_in_use()
        self.converge("at the start")
        self.check_streams()
        schedule = []
        for number in range(int(os.environ.get("ROUNDS") or len(wanted))):
            schedule = schedule or self.rng.sample(wanted, len(wanted))
            kind = schedule.pop()
            shell("say", "round %d of seed %d: %s" % (number + 1, SEED, kind[len("round_"):]))
            self.round_began = time.monotonic()
            self.prepare()
            self.change()
            self.converge("before the fault")
            getattr(self, kind)()
            self.converge("after the fault")
            self.check_order()
            shell("check", "no copy has waited for a timeout", "none_rescued")
        self.check_recovery()

    def check_recovery(self):
        for dc in self.datacenters:
            shell("check_recovery", *(" ".join(map(str, nodes))
                                      for nodes in (dc.servers, dc.clients)))

    def check_streams(self):
        """The lists must be large enough for the code that this test is about."""
        self.change()
        for client in self.streaming:
            shell("eventually", "%s has mirrors" % client, "has_mirrors", client)


class Secure(Test):
    """The cluster of tests/cluster.sh.  node6 has no agent, and runs the other services."""

    def __init__(self):
        super().__init__()
        dc = self.dc = self.datacenter("dc1", os.environ["SERVERS"].split(),
                                       os.environ["CLIENTS"].split())
        self.streaming = dc.clients
        self.target = Node("node6")
        self.make_tokens(dc)
        dc.change_intentions()
        dc.change_externals(self.target.address)
        self.copies.append(copies.Externals(self.target, dc))
        self.app = shared.Application(self.target, dc)
        self.copies.append(shared.Catalog(self.app))
        self.copies += [copies.Dns(node, dc, shared.SERVICE) for node in dc.nodes]
        for node in dc.servers:
            self.watch_server(node, dc)
            self.copies.append(shared.Ids(node, self.app))
        for node in dc.clients:
            self.watch(node, dc)
            self.copies += [kind(node, dc) for kind in (
                copies.Alias, copies.Upstream, copies.Inbound, copies.Authorize)]

    def prepare(self):
        """Autopilot may have removed a server.  Without it, another fault would end the quorum."""
        shell("eventually", "all servers vote", "has_voters", self.dc.leader, *self.dc.servers)

    def change(self):
        dc = self.dc
        dc.find_leader()
        dc.change_policy("alternating")
        dc.change_intentions()
        dc.change_externals(self.target.address)
        self.app.change()
        dc.change()

    def save(self, dc, lost_writes=0):
        self.app.save()
        super().save(dc, lost_writes)

    def restore(self, dc, command="restore_backup"):
        super().restore(dc, command)
        self.app.restore(rebuilt=command == "rebuild_servers")

    def during(self, cut_off, doubtful=()):
        """Writes during a fault.  If one doubtful server is the leader, the other has none."""
        dc = self.dc
        dc.suspects = [*cut_off, *doubtful]
        self.change()
        self.converge("during the fault", lambda copy: copy.node is dc.leader or copy.node not in (
            dc.suspects if dc.leader in doubtful else cut_off), dc.find_leader)
        dc.suspects = []

    def heal(self):
        self.fault("heal_all")
        self.dc.find_leader()

    def busy_server(self):
        """Returns a client and the server that it uses."""
        client = self.rng.choice(self.dc.clients)
        return client, awaited(self.dc.server_of, client)

    def round_stranded_server(self):
        """A server loses the other servers.  Its clients reach it, and gossip notices nothing."""
        _, server = self.busy_server()
        for other in self.dc.servers:
            if other is not server:
                self.fault("cut_link", server, other, 8300)
        self.during([server])
        self.heal()

    def round_unreachable_applications(self):
        """A server that runs checks cannot reach their targets.  The others must take over."""
        outputs = [check["Output"] for check in self.dc.read("health/checks/" + shared.SERVICE)]
        server = self.rng.choice([s for s in self.dc.servers
                                  if any("checked by %s)" % s in text for text in outputs)])
        self.fault("cut_link", server, self.target, OPEN_PORT)
        # Each change reverses the checks, so every one of them has to pass once.
        self.during([])
        self.during([])
        self.heal()

    def cut(self, command, one, other):
        self.fault(command, *self.rng.sample([one, other], 2))
        self.during([], [one, other] if {one, other} <= set(self.dc.servers) else [])
        self.heal()

    def round_cut_link(self):
        self.cut("cut_link", *self.rng.sample(self.dc.nodes, 2))

    def round_one_way(self):
        self.cut("cut_one_way", *self.busy_server())

    def round_isolation(self):
        """The fault lasts until gossip has declared the node failed."""
        node = self.rng.choice(self.dc.nodes)
        self.fault("isolate", node)
        self.dc.suspects = [node]
        shell("eventually", "it has failed", "has_failed", self.dc.find_leader(), node)
        self.during([node])
        self.heal()

    def round_pause(self):
        node = self.rng.choice(self.busy_server())
        self.fault("pause_host", node)
        self.during([node])
        self.fault("resume_host", node)
        self.dc.find_leader()

    def round_kills(self):
        """Each daemon of a client dies, and then the two that serve it on a server."""
        for program in self.rng.sample(DAEMONS, len(DAEMONS)):
            self.dc.stamp()
            self.fault("kill_daemon", self.rng.choice(self.dc.clients), program)
        self.change()
        self.converge("after the kills on clients")
        for program in self.rng.sample(DAEMONS[:2], 2):
            self.fault("kill_daemon", self.busy_server()[1], program)
            self.change()
            self.converge("after the kill on a server")

    def round_slow_server(self):
        """A server has a slow link and little processor time."""
        _, server = self.busy_server()
        self.fault("slow_link", server)
        self.fault("slow_cpu", server)
        self.change()
        self.fault("fast_link", server)
        self.fault("fast_cpu", server)
        self.dc.find_leader()

    def crash(self, server):
        """The writes without this server make both others current."""
        self.fault("crash_agent", server)
        self.during([server])

    def round_disk_put_back(self):
        server = self.rng.choice([s for s in self.dc.servers if s is not self.dc.leader])
        self.fault("pause_host", server)
        self.fault("copy_disk", server)
        self.fault("resume_host", server)
        self.change()
        self.converge("after the copy")
        self.crash(server)
        self.fault("put_disk_back", server)
        self.fault("start_host", server)

    def round_damaged_file(self):
        _, server = self.busy_server()
        self.fault("damage_file", server, self.rng.randrange(1000))
        self.change()
        self.crash(server)
        self.fault("start_damaged", server, "-secure")

    def round_restore(self):
        """One client is cut off, and a restart ends its queries, so that it sees no restore."""
        self.save(self.dc)
        client, server = self.busy_server()
        self.fault("isolate", client)
        self.restore(self.dc)
        self.fault("kill_daemon", server, "rpcd")
        self.converge("during the fault", lambda copy: copy.node is not client)
        self.heal()

    def round_rebuild(self):
        """
        New servers start from a backup, so that the indexes go back.  They must go back far
        enough: no server can recognize an HTTP watcher's index once its list has that one again.
        """
        self.save(self.dc, lost_writes=200)
        self.restore(self.dc, "rebuild_servers")


class Datacenters(Test):
    """node1 is the primary.  node2 is the secondary's server, and node3 is its client."""

    def __init__(self):
        super().__init__()
        self.primary = self.datacenter("dc1", ["node1"], [])
        self.make_tokens(self.primary)
        self.primary.new_token("unused", rules("ab"))
        self.primary.change_intentions()
        self.secondary = self.datacenter("dc2", ["node2"], ["node3"])
        server, client = self.secondary.nodes
        self.streaming = [client]
        for _, secret in self.tokens:
            awaited(client.get, "acl/token/self", secret)
        self.copies += [copies.Replica(server, self.primary, path, fields) for path, fields in (
            ("acl/tokens", ["AccessorID", "Hash"]), ("acl/policies", ["ID", "Hash"]),
            ("connect/intentions", ["SourceName", "DestinationName", "Action"]))]
        self.watch_server(self.primary.leader, self.primary)
        self.watch_server(server, self.secondary)
        self.watch(client, self.secondary)
        self.watch(client, self.primary)
        self.copies += [copies.Alias(client, self.secondary),
                        copies.Authorize(client, self.primary)]

    def prepare(self):
        """
        Changes what a token can read.  An index says nothing about permissions, so a watcher
        misses that between two requests.  The lists must change after the secondary has it.
        """
        self.primary.change_policy("alternating")
        self.converge("after a policy has changed", lambda copy: isinstance(copy, copies.Replica))

    def change_primary(self):
        self.primary.change_policy("unused")
        self.primary.change_tokens()
        self.primary.change_intentions()
        self.primary.change()

    def change(self):
        self.change_primary()
        self.secondary.change()

    def is_local(self, copy):
        """Does the copy have data of the datacenter that its node is in?"""
        return copy.node in copy.dc.nodes

    def separate(self):
        self.fault(self.rng.choice(["cut_link", "cut_one_way"]),
                   *self.rng.sample(["node1", "node2"], 2))

    def round_partition(self):
        self.separate()
        self.change()
        self.converge("during the fault", self.is_local)
        self.fault("heal_all")

    def round_pause(self):
        self.fault("pause_host", "node2")
        self.change_primary()
        self.converge("during the fault", lambda copy: copy.node is self.primary.leader)
        self.fault("resume_host", "node2")

    def round_kills(self):
        for node in self.rng.sample(["node1", "node2"], 2):
            self.fault("kill_daemon", node, self.rng.choice(DAEMONS[:2]))
            self.change()

    def round_restore_primary(self):
        self.save(self.primary)
        self.restore(self.primary)

    def round_restore_primary_unseen(self):
        """The secondary is cut off, and the restart ends the queries that it had there."""
        self.save(self.primary)
        self.separate()
        self.restore(self.primary)
        self.fault("kill_daemon", "node1", "rpcd")
        self.converge("during the fault", self.is_local)
        self.fault("heal_all")

    def round_restore_secondary(self):
        self.save(self.secondary)
        self.restore(self.secondary)


def main():
    try:
        {"secure": Secure, "datacenters": Datacenters}[sys.argv[1]]().run()
    except Failure as failure:
        shell("fail", "the test runs to its end: %s" % failure)
    print("finish", flush=True)


if __name__ == "__main__":
    main()
