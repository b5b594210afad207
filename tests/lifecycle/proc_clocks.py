"""Hosts boot with a wrong clock, which must destroy nothing; see docs/concepts.md."""
import json
import time

import features
import invariants
from cluster import leader, node_id, require_healthy
from procedures import procedure
from waiting import eventually, require

# This is longer than anything here is meant to last.
FAR_S = 60 * 86400
# The leader's periodic deletions have all had a turn after this time.
WRONG_FOR_S = 7


@procedure()
def leader_boots_ahead(cluster, rng):
    _boot_with_wrong_clock(cluster, rng, "leader", FAR_S)


@procedure()
def leader_boots_behind(cluster, rng):
    _boot_with_wrong_clock(cluster, rng, "leader", -FAR_S)


@procedure(when=lambda c: len(c.servers) >= 3)
def follower_boots_ahead(cluster, rng):
    _boot_with_wrong_clock(cluster, rng, "follower", FAR_S)


@procedure(when=lambda c: len(c.servers) >= 3)
def follower_boots_behind(cluster, rng):
    _boot_with_wrong_clock(cluster, rng, "follower", -FAR_S)


@procedure()
def all_boot_ahead(cluster, rng):
    _boot_with_wrong_clock(cluster, rng, "all", FAR_S)


@procedure()
def all_boot_behind(cluster, rng):
    _boot_with_wrong_clock(cluster, rng, "all", -FAR_S)


def _boot_with_wrong_clock(cluster, rng, who, shift_s):
    admin = cluster.admin()
    token = _create_credentials(cluster)
    # Newer events can displace the earlier ones, but not the last.
    before = {max(_events(admin))} | _roots_and_tickets(cluster, admin)
    first = eventually(leader, admin)
    hosts = {"leader": [server for server in cluster.servers if server.name == first],
             "follower": [server for server in cluster.servers if server.name != first][:1],
             "all": cluster.hosts}[who]
    _reboot(hosts, shift_s)
    writer = hosts[0]
    eventually(require_healthy, writer)
    if who == "leader" and leader(writer) != writer.name:
        writer.run("discoctl operator raft transfer-leader -id=" + node_id(writer))
        eventually(lambda: require(leader(writer) == writer.name, "%s does not lead" % writer))

    features.write_short_lived(writer)
    writer.run("discoctl kv put kept/clock old && discoctl kv put kept/clock new")
    # A follower forwards the read, so the leader's clock decides.
    if token and shift_s > 0 and who != "follower":
        response = writer.http("GET", "/v1/kv/app/0", token)
        require(response[0] == 403, "%s accepts an expired token: %s" % (writer, response))
    time.sleep(WRONG_FOR_S)

    if rng.choice(["reboot", "time server"]) == "reboot":
        _reboot(hosts, 0)
    else:
        for host in hosts:
            host.set_clock(0)
    # This also waits until short-lived data has expired, so late deletions are over.
    invariants.check(cluster)
    for server in cluster.servers:
        eventually(_require_kept, cluster, server, before, token)


def _reboot(hosts, shift_s):
    for host in hosts:
        host.power_off()
    for host in hosts:
        host.power_on()
        if shift_s != 0:
            host.set_clock(shift_s)
        host.systemctl("start")


def _create_credentials(cluster):
    """Creates a ticket and a token that expire within a day, and returns the token."""
    admin = cluster.admin()
    if cluster.kind == "secure":
        admin.run("discoctl ticket -for=12h")
    if cluster.kind == "open":
        return None
    return json.loads(admin.run(
        "discoctl acl token create -policy-name=app -expires-ttl=12h -format=json"))["SecretID"]


def _events(server):
    """Returns the history of the lease that features.py registers after every step."""
    return {("event", event["Index"]) for event in server.read("/v1/disco/history?stale")
            if event["ServiceID"] == "1s"}


def _roots_and_tickets(cluster, server):
    if cluster.kind != "secure":
        return set()
    return ({("root", root["ID"]) for root in server.read("/v1/connect/ca/roots")["Roots"]} |
            {("ticket", ticket) for ticket in cluster.unused_tickets(server)})


def _require_kept(cluster, server, before, token):
    lost = before - _events(server) - _roots_and_tickets(cluster, server)
    require(not lost, "%s has lost %s" % (server, sorted(lost)))
    values = features.history(server, "kept/clock")
    require(values[:2] == ["new", "old"], "%s: the key's history is %s" % (server, values))
    if token:
        response = server.http("GET", "/v1/kv/app/0", token)
        require(response[0] in (200, 404), "%s refuses the token: %s" % (server, response))
