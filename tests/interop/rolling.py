"""
The parts of interop/rolling, which the argument names.  rolling_site.py has the rules
that all of them check.  The datacenter returns to Consul between two parts.
"""
import filecmp
import os
import shutil
import sys

from rolling_site import T, TOKEN, VOTERS, Site, awaited, run, shell, until, verdict

ACCEPT = ("-config-file", T + "/accept.json")
ROUTER = "config/service-router/web"


def add_router(site):
    """disco lacks HTTP routing."""
    router = {"Kind": "service-router", "Routes": [{"Match": {"HTTP": {"PathPrefix": "/new"}}}]}
    for entry in {"Kind": "service-defaults", "Protocol": "http"}, router:
        awaited(site.reader.put, "config", TOKEN, {"Name": "web", **entry})


def remove_router(site):
    awaited(site.reader.put, ROUTER, TOKEN, method="DELETE")


def add_follower(site):
    host = site.consul_followers()[0]
    site.replace(host, "TERM")
    site.await_health(host)
    site.await_writes([host])
    return host


def undo(site, host):
    host.stop("TERM")
    host.await_log("mdb; Consul can start on this data directory again")
    verdict(host.fence() is None, "a clean stop removes the fence")
    host.start("consul")
    site.await_health(host)


def return_to_consul(site):
    if site.founders():
        shell("say", "the way back")
        for host in site.servers:
            host.stop("TERM")
        shell("way_back", *site.servers)
        site.forget_takeovers()
        for host in site.servers:
            host.start("consul")
        site.await_health(site.servers[0])
    for host in site.running("disco"):
        undo(site, host)
    site.verify_consul_leads()


# ---- one follower beside Consul ----

def refusal(site):
    """The first start refuses a feature that disco lacks."""
    host = site.consul_followers()[0]
    add_router(site)
    awaited(host.get, ROUTER + "?stale", TOKEN)
    host.stop("TERM")
    shell("check", "the first server lists a feature that disco lacks", "fails_with",
          "HTTP routing (1)", "run_as", host.name, "disco")
    verdict(host.fence() is None, "and sets no fence")
    remove_router(site)
    host.start("consul")
    until("Consul is put back, and catches up",
          lambda: not host.get("config/service-router?stale", TOKEN))
    site.await_health(host)


def canary(site):
    """Any one server can fail beside a follower, and Consul can be put back."""
    refusal(site)
    host = site.consul_followers()[0]
    host.stop("TERM")
    log = shutil.copy(host.data + "/raft/raft.db", T)
    host.start("disco")
    site.await_health(host)
    host.await_finding("standby-waiting")
    verdict((host.fence() or {}).get("Following"), "it keeps Consul out", host.fence())
    for victim in site.consul_followers()[0], site.leader(), host:
        shell("say", "%s is killed" % victim)
        victim.stop("KILL")
        site.await_writes([other for other in site.servers + site.clients if other.runs])
        if victim is host:
            host.refuses_consul()
        victim.start(victim.ran)
        site.await_health(victim)
    verdict(filecmp.cmp(log, host.data + "/raft/raft.db", False), "Consul's log is untouched")
    undo(site, host)


def kept_fence(site):
    """The fence stays while another voter may lack what the follower has acknowledged."""
    host = add_follower(site)
    other = site.consul_followers()[0]
    shell("isolate", other.name, 8300)
    site.await_writes([site.leader()])
    host.stop("TERM")
    host.await_log("follower: keeping")
    host.refuses_consul()
    os.rename(host.data + "/catalog/consul", host.data + "/catalog/aside")
    shell("check", "disco does not start without its copy of the log", "fails_with",
          "catalog/consul", "run_as", host.name, "disco")
    os.rename(host.data + "/catalog/aside", host.data + "/catalog/consul")
    shell("heal_all")
    host.start("disco")
    site.await_writes(site.servers)
    site.await_health(host)


def caretaker(site):
    """The leader dies while only the follower has its last entries."""
    host = add_follower(site)
    leader, (lagging,) = site.leader(), site.consul_followers()
    shell("cut_link", leader.name, lagging.name, 8300)
    site.await_writes([leader])
    leader.stop("KILL")
    host.await_log("follower: handing the leadership to " + lagging.raft_address)
    site.await_writes([host, lagging])
    shell("heal_all")
    leader.start("consul")
    site.await_health(leader)


def lone_voter(site):
    """Both Consul servers leave and return so quickly that only the follower has a vote."""
    path = "operator/autopilot/configuration"
    host = add_follower(site)
    leader, (other,) = site.leader(), site.consul_followers()
    autopilot = awaited(site.reader.get, path, TOKEN)
    awaited(site.reader.put, path, TOKEN, {**autopilot, "ServerStabilizationTime": "1h"})
    site.replace(other, "leave", "consul")
    until("it is back without a vote", lambda: site.votes().get(other.raft_address) is False)
    site.replace(leader, "leave", "consul")
    host.await_log("follower: handing the leadership to " + other.raft_address)
    awaited(site.reader.put, path, TOKEN, autopilot)
    site.await_health(leader)
    host.stop("TERM")
    host.await_log("so many voters have left")
    host.refuses_consul()
    host.start("disco")
    site.await_health(host)
    # Only a takeover leads back to Consul from here.
    site.roll("TERM", "last")
    site.verify_upgrade()


def bounded_log(site):
    """The follower replaces its log by the leader's snapshot, and tries to import that."""
    def megabytes():
        return sum(os.stat(os.path.join(folder, name)).st_size >> 10 for folder, _, names
                   in os.walk(host.data + "/catalog/consul") for name in names) >> 10

    def write(count, size):
        for _ in range(count):
            awaited(leader.put, "kv/filler", TOKEN, b"x" * size)

    host, leader = add_follower(site), site.leader()
    add_router(site)
    # The leader sends a snapshot only if it has dropped its first entry.
    write(600, 1)
    until("Consul has compacted its log",
          lambda: int(leader.raft_stats()["last_snapshot_index"]) > 300)
    write(120, 500000)
    verdict(megabytes() > 50, "the follower's log grows", megabytes())
    index = int(awaited(leader.raft_stats)["last_log_index"])
    write(300, 1)
    until("Consul has a newer snapshot",
          lambda: int(leader.raft_stats()["last_snapshot_index"]) > index)
    write(20, 500000)
    host.await_log("follower: stored the leader's snapshot at index")
    until("its log shrinks", lambda: megabytes() < 32)
    host.await_finding("takeover-loss", "HTTP routing")
    remove_router(site)
    site.await_health(host)
    site.roll("TERM", "last")
    site.verify_upgrade()


# ---- whole rollouts ----

def in_place(how, leader):
    def part(site):
        site.roll(how, leader, keep=1)
        verdict(not site.founders(), "Consul leads as long as one of its servers runs")
        site.roll(how, leader)
        site.verify_upgrade()

    return part


def new_servers(site):
    """Servers with empty disks join, and the old ones leave."""
    old, new = list(site.servers), site.spares
    for host in new:
        shutil.rmtree(host.data, ignore_errors=True)
        host.start("disco")
    site.servers, site.spares = old + new, old
    for host in new:
        site.await_health(host)
    site.verify_consul_leads()
    for host in old:
        shell("say", "%s leaves" % host)
        host.stop("leave")
        site.servers.remove(host)
        site.await_health(new[0])
    site.verify_upgrade()


def at_once(site):
    """All of Consul's servers are killed before the first one is replaced."""
    for host in site.servers:
        host.stop("KILL")
    first = site.servers[0]
    first.start("disco")
    first.await_log("disco's servers have 1 of Consul's %d votes" % VOTERS)
    for host in site.servers[1:]:
        host.start("disco")
    site.verify_upgrade()


def block_takeover(site, how):
    """Stops the last Consul server after it has stored a feature that disco lacks."""
    site.roll("TERM", "last", keep=1)
    add_router(site)
    last = site.leader()
    last.stop(how)
    for host in site.running("disco"):
        host.await_log("Consul's data uses features that disco lacks")
    site.running("disco")[0].await_finding("takeover-blocked", "HTTP routing")
    return last


def late_feature(site):
    """The followers wait for Consul's return, although it has left the configuration."""
    last = block_takeover(site, "leave")
    last.start("consul")
    site.verify_consul_leads()
    site.await_unhealthy(last, site.running("disco"))
    votes = awaited(site.votes, last)
    verdict(list(votes.values()) == [True] * VOTERS, "they keep their votes", votes)
    remove_router(site)
    site.await_health(last)
    site.roll("TERM", "last")
    site.verify_upgrade()


def accepted_loss(site):
    """With accept_feature_loss, the followers take over after all."""
    block_takeover(site, "TERM")
    for host in site.servers:
        if host.runs:
            host.stop("TERM")
        host.start("disco", *ACCEPT)
    site.verify_upgrade()
    return_to_consul(site)
    remove_router(site)


def left_behind(site):
    """The last Consul server is cut off, and returns after the takeover."""
    site.roll("TERM", "last", keep=1)
    last, followers = site.leader(), site.running("disco")
    shell("isolate", last.name, 8300)
    until("the followers take over", site.founders)
    site.await_writes(followers)
    shell("heal_all")
    followers[0].await_finding("consul-left-behind", last.name)
    site.await_unhealthy(followers[0], [])
    health = awaited(followers[0].get, "health/node/%s" % last, TOKEN)
    verdict([check["Status"] for check in health] == ["passing"],
            "the last Consul server's node is healthy", health)
    site.replace(last, "TERM")
    site.verify_upgrade()


def lost_log(site):
    """The founder loses disco's log, and must not import Consul's a second time."""
    if not site.founders():
        at_once(site)
    host = site.founders()[0]
    host.stop("TERM")
    host.refuses_consul()
    shutil.rmtree(host.data + "/catalog/raft")
    imports = host.log().count("taking over")
    host.start("disco")
    site.await_writes([host])
    until("it joins again", lambda: os.path.exists(host.data + "/catalog/raft/meta"))
    site.verify_upgrade()
    verdict(host.log().count("taking over") == imports, "it has not imported Consul's log again")


PARTS = {
    "canary": canary,
    "kept-fence": kept_fence,
    **({"caretaker": caretaker, "lone-voter": lone_voter} if VOTERS == 3 else {}),
    "stop-leader-first": in_place("TERM", "first"),
    "stop-leader-last": in_place("TERM", "last"),
    "leave-leader-first": in_place("leave", "first"),
    "leave-leader-last": in_place("leave", "last"),
    "lost-log": lost_log,
    "at-once": at_once,
    "late-feature": late_feature,
    "accepted-loss": accepted_loss,
    "left-behind": left_behind,
    "bounded-log": bounded_log,
    "new-servers": new_servers,
}


def main():
    names = PARTS if sys.argv[1] == "all" else sys.argv[1].split(",")
    parts = {name: PARTS[name] for name in names}
    site = Site()
    for name, part in parts.items():
        if part is not lost_log or not site.founders():
            return_to_consul(site)
        shell("say", "==== %s" % name)
        part(site)
    site.verify_data()


run(main)
