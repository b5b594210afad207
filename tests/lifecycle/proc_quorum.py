"""The procedures of recovery.md."""
import json

import invariants
import joining
from cluster import members, node_id
from proc_hosts import force_leave, start_without_log
from procedures import procedure
from waiting import eventually, require


def _lose_all_but(cluster, rng, count):
    """Cuts the power of the other servers, and returns the survivors and the lost ones."""
    servers = rng.sample(cluster.servers, len(cluster.servers))
    survivors, lost = servers[:count], servers[count:]
    # All vanish at once, or the others could remove the first while it is switched off.
    for server in lost:
        server.unplug()
    for server in lost:
        server.power_off()

    def confirmed():
        status = members(survivors[0])
        require(all(status[server.name] == "failed" for server in lost), str(status))
        require(survivors[0].http("GET", "/v1/status/leader")[1].strip() == '""',
                "%s still has a leader" % survivors[0])
    eventually(confirmed)
    return survivors, lost


def _lose_for_good(cluster, rng, count):
    """Like _lose_all_but().  The last writes may be lost, but none that every server had."""
    replicated = cluster.application.acknowledged()
    eventually(invariants.writes_are_kept, cluster)
    survivors, lost = _lose_all_but(cluster, rng, count)
    cluster.application.roll_back(replicated)
    return survivors, lost


def _bring_back(cluster, rng, lost):
    """Starts the lost servers without their Raft logs, or adds new hosts instead."""
    if rng.choice(["old hosts", "new hosts"]) == "old hosts":
        for server in lost:
            server.power_on()
            start_without_log(server)
        return
    for server in lost:
        cluster.retire(server)
    for server in lost:
        force_leave(cluster, server)
        joining.add(cluster, cluster.servers)
    joining.list_servers(cluster)


@procedure(when=lambda c: len(c.servers) >= 2)
def start_stopped_servers(cluster, rng):
    survivors, lost = _lose_all_but(cluster, rng, len(cluster.servers) // 2)
    survivors[0].run("discoctl snapshot save -stale /root/lost-quorum.snap")
    for server in lost:
        server.power_on()
        server.systemctl("start")


@procedure(when=lambda c: len(c.servers) >= 2)
def continue_with_one_server(cluster, rng):
    survivors, lost = _lose_for_good(cluster, rng, 1)
    survivors[0].run("discoctl operator raft recover")
    survivors[0].run("discoctl operator raft recover -yes")
    cluster.wait_for_voters(survivors)
    _bring_back(cluster, rng, lost)


@procedure(when=lambda c: len(c.servers) >= 4)
def continue_with_several_servers(cluster, rng):
    survivors, lost = _lose_for_good(cluster, rng, 2)
    for server in survivors:
        server.systemctl("stop")
    peers = [{"id": node_id(server), "address": server.address + ":8300"} for server in survivors]
    for server in survivors:
        server.run("cat > /var/lib/disco/catalog/raft/peers.json <<< '%s'" % json.dumps(peers))
        server.systemctl("start")
    cluster.wait_for_voters(survivors)
    _bring_back(cluster, rng, lost)
