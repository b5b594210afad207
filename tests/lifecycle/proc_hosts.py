"""Procedures that add, replace, remove and reboot hosts."""
import joining
from cluster import members
from procedures import procedure
from waiting import eventually


@procedure(when=lambda c: len(c.clients) < 3, old_too=True)
def add_client(cluster, rng):
    joining.add(cluster, cluster.clients)


@procedure(when=lambda c: len(c.clients) > 1, old_too=True)
def remove_client(cluster, rng):
    """install.md: a client that is stopped leaves the cluster."""
    client = rng.choice(cluster.clients)
    client.systemctl("stop")
    cluster.retire(client)


@procedure(when=lambda c: len(c.clients) > 1)
def lose_client(cluster, rng):
    """troubleshooting.md: a node that is gone for good."""
    client = rng.choice(cluster.clients)
    cluster.retire(client)
    force_leave(cluster, client)


def force_leave(cluster, host):
    cluster.wait_until_down(host)
    if host.name in eventually(members, cluster.admin()):
        cluster.admin().run("discoctl force-leave " + host.name)
    else:
        cluster.deregister(host)


def _recreate(cluster, host):
    host.install(cluster.package)
    joining.join(cluster, host)


@procedure()
def recreate_client(cluster, rng):
    """operate.md: a new machine gets the name and the address of a client."""
    _recreate(cluster, rng.choice(cluster.clients))


@procedure(when=lambda c: len(c.servers) >= 3)
def recreate_server(cluster, rng):
    """recovery.md, "Repair one server"."""
    _recreate(cluster, rng.choice(cluster.servers))


@procedure(when=lambda c: len(c.servers) >= 3)
def discard_raft_log(cluster, rng):
    """recovery.md, "Repair one server", if the disk is still readable."""
    server = rng.choice(cluster.servers)
    server.systemctl("stop")
    start_without_log(server)


def start_without_log(server):
    server.run("rm -rf /root/raft.old; mv /var/lib/disco/catalog/raft /root/raft.old")
    server.systemctl("start")


@procedure(when=lambda c: c.kind == "secure")
def enroll_again(cluster, rng):
    hosts = cluster.hosts if len(cluster.servers) >= 3 else cluster.clients
    joining.enroll_again(cluster, rng.choice(hosts))


@procedure(when=lambda c: len(c.servers) < 5, old_too=True)
def add_server(cluster, rng):
    joining.add(cluster, cluster.servers)
    joining.list_servers(cluster)


@procedure(when=lambda c: c.kind != "secure" and len(c.servers) < 5 and len(c.clients) > 1)
def promote_client(cluster, rng):
    """A client is restarted as a server."""
    host = rng.choice(cluster.clients)
    cluster.clients.remove(host)
    cluster.servers.append(host)
    host.run("rm /etc/disco/web.json")
    joining.list_servers(cluster)
    host.systemctl("restart")
    cluster.admitted(host)


def _leave(cluster, server):
    server.run("discoctl leave")
    cluster.retire(server)
    cluster.wait_for_voters()
    joining.list_servers(cluster)


@procedure(when=lambda c: len(c.servers) > 1)
def remove_server(cluster, rng):
    """install.md, "Remove disco"."""
    _leave(cluster, rng.choice(cluster.servers))


@procedure()
def replace_server(cluster, rng):
    """operate.md, "Replace a server"."""
    old = rng.choice(cluster.servers)
    joining.add(cluster, cluster.servers)
    _leave(cluster, old)


def _reboot(hosts, rng):
    if rng.choice(["shutdown", "power cut"]) == "shutdown":
        for host in hosts:
            host.systemctl("stop")
    for host in hosts:
        host.power_off()
    for host in rng.sample(hosts, len(hosts)):
        host.power_on()
        host.systemctl("start")


@procedure(old_too=True)
def reboot_host(cluster, rng):
    _reboot([rng.choice(cluster.hosts)], rng)


@procedure(old_too=True)
def reboot_all(cluster, rng):
    _reboot(rng.sample(cluster.hosts, len(cluster.hosts)), rng)


@procedure()
def boot_before_network(cluster, rng):
    """A client and a minority of the servers get their uplink after autopilot has acted."""
    room = rng.sample(cluster.servers, (len(cluster.servers) - 1) // 2)
    room += rng.sample(cluster.clients, min(1, len(cluster.clients)))
    for host in room:
        host.power_off()
        host.set_uplink(False)
    for host in room:
        host.power_on()
        host.systemctl("start")
    cluster.wait_for_voters([server for server in cluster.servers if server not in room])
    for host in room:
        host.set_uplink(True)
