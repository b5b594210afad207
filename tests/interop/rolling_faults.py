"""
The seeded schedule of interop/rolling-faults.  rolling_site.py has the rules.

Each step begins two faults, may replace a Consul server, and then repairs everything.
Every kind of fault comes at least once.  The pauses are part of the schedule, and decide
no verdict.
"""
import os
import random
import time

from rolling_site import ERRORS, TOKEN, VOTERS, Site, awaited, require, run, shell, until

DICE = random.Random(int(os.environ["SEED"]))


def pick(hosts):
    """Returns one of these hosts that runs, in a list that is empty if none does."""
    hosts = [host for host in hosts if host.runs]
    return DICE.sample(hosts, min(1, len(hosts)))


def known_leader(site):
    """Returns a list with the leader, or an empty one."""
    try:
        address = site.reader.get("status/leader", "")
    except ERRORS:
        return []
    return [host for host in site.servers if host.runs and host.raft_address == address]


def start_consul(host):
    """An operator starts Consul, and goes back to disco if that is refused."""
    if host.fence() is None:
        host.start("consul")
    else:
        host.refuses_consul()
        host.start("disco")


# Each fault returns the hosts that it has affected.

def kill(site):
    hosts = pick(DICE.choice([site.servers, known_leader(site)]))
    for host in hosts:
        host.stop("KILL")
    return hosts


def partition(site):
    hosts = pick(site.servers)
    for host in hosts:
        shell("isolate", host.name)
    return hosts


def lag(site):
    """A Consul follower falls behind, and then the leader dies."""
    leaders = known_leader(site)
    hosts = pick([host for host in site.running("consul") if host not in leaders])
    for leader, host in zip(leaders, hosts):
        shell("cut_link", leader.name, host.name, 8300)
        time.sleep(1)
        leader.stop("KILL")
    return hosts


def power_cut(site):
    """A disco server loses power while the majority depends on it, and the leader dies."""
    def voters():
        votes = site.votes()
        hosts = [host for host in site.servers if votes.get(host.raft_address)]
        with_disks = [host for host in site.running("disco") if host in site.hosts[:VOTERS]]
        require(set(with_disks) & set(hosts), "no disco server has a vote yet")
        return hosts, [host for host in with_disks if host in hosts]

    hosts, candidates = awaited(voters)
    leader, host = site.leader(), DICE.choice(candidates)
    others = [other for other in hosts if other not in (leader, host)]
    for other in others[:(len(hosts) - 1) // 2]:
        shell("cut_link", leader.name, other.name, 8300)
    time.sleep(1)
    host.stop("power")
    if leader.runs:
        leader.stop("KILL")
    host.start("disco")
    # The old leader has the entries too, so it must stay away from the election.
    time.sleep(12)
    return [host]


def put_back(site):
    hosts = pick(site.running("disco"))
    for host in hosts:
        host.stop(DICE.choice(["TERM", "leave"]))
        start_consul(host)
    return hosts


def wrong_program(site):
    """A server crashes, and the other program starts on its data directory."""
    hosts = pick(site.servers)
    for host in hosts:
        host.stop("KILL")
        if host.ran == "consul":
            host.start("disco")
            time.sleep(DICE.uniform(0, 2))
            host.stop("KILL")
        start_consul(host)
    return hosts


def empty_servers(site):
    hosts = site.spares[:DICE.choice([1, VOTERS])]
    for host in hosts:
        host.start("disco")
        site.spares.remove(host)
        site.servers.append(host)
    return hosts


def remove(site):
    """Removes a server from Consul's configuration.  Consul adds it again while it lives."""
    hosts = [] if site.founders() else pick(site.servers)
    for host in hosts:
        try:
            site.reader.put("operator/raft/peer?address=" + host.raft_address, TOKEN,
                            method="DELETE")
        except ERRORS as error:
            shell("say", "Consul has not removed it: %s" % error)
    return hosts


def replace(site):
    for host in pick(site.running("consul")):
        site.replace(host, DICE.choice(["KILL", "TERM", "leave"]))


def step(site, faults, replaces):
    while not any(host.runs == "disco" for host in site.hosts[:VOTERS]):
        replace(site)
        site.await_writes(site.running("disco"))
    for fault in faults:
        shell("say", "%s: %s" % (fault.__name__, fault(site)))
        time.sleep(DICE.uniform(0, 3))
    if replaces:
        replace(site)
    time.sleep(DICE.choice([0.2, 1, 4, 12]))
    shell("heal_all")
    for host in site.servers:
        if not host.runs:
            host.start(host.ran)
    now = time.monotonic()
    until("writes resume", lambda: any(host.has_written_since(now) for host in site.hosts))


def main():
    shell("say", "seed %s" % os.environ["SEED"])
    site = Site(session_checks=(), timeout=2)
    # Consul does not sync its node ID.
    shell("sync", "-f", *[host.data for host in site.servers])
    # The first fault of a step finds a working cluster.
    first = DICE.sample([lag, power_cut, put_back, remove], 4)
    second = DICE.sample([kill, partition, wrong_program, empty_servers], 4)
    while first:
        step(site, [first.pop(), second.pop()], len(site.running("consul")) > len(first))
    while site.running("consul"):
        step(site, [DICE.choice([kill, partition, lag, power_cut])], True)
    site.verify_upgrade()

    shell("say", "Consul is started on every data directory that has had its log")
    for host in site.servers:
        host.stop("KILL")
    # A new server has no fence if the last Consul server stopped before they could meet.
    for host in site.servers:
        if host in site.hosts[:VOTERS] or os.path.exists(host.data + "/catalog/consul"):
            host.refuses_consul()
    for host in site.servers:
        host.start("disco")
    site.verify_data()


run(main)
