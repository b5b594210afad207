"""Procedures that secure a cluster and rotate its keys."""
import re

import joining
from proc_backups import save_backup
from procedures import procedure
from waiting import eventually, require


@procedure(when=lambda c: c.kind == "open")
def secure_cluster(cluster, rng):
    """upgrade.md, "Secure a running cluster"."""
    admin = cluster.admin()
    admin.run("discoctl secure -to=tokens")
    joining.grant_permissions(cluster)
    for client in cluster.clients:
        joining.define_service(cluster, client)
        client.run("discoctl reload")
    admin.run("discoctl secure -to=closed")
    for host in cluster.hosts:
        host.set_options("-secure")
    cluster.kind = "secure"
    # The earlier backups have none of the tokens.
    cluster.backups.clear()
    save_backup(cluster, rng)


@procedure(when=lambda c: c.kind != "open", old_too=True)
def rotate_gossip_key(cluster, rng):
    """operate.md, "Rotate the gossip key"."""
    admin = cluster.admin()
    before = _only_key(admin.run("discoctl keyring -list"))
    key = _only_key(admin.run("discoctl keyring -rotate"))
    require(key != before, "the gossip key has not changed")
    if cluster.kind == "acl":
        cluster.gossip_key = key
        for host in cluster.hosts:
            joining.write_gossip_key(cluster, host)
    else:
        save_backup(cluster, rng)


def _only_key(output):
    keys = set(re.findall(r"^  (\S+) \[\d+/\d+\]$", output, re.M))
    require(len(keys) == 1, "there is not exactly one gossip key:\n" + output)
    return keys.pop()


@procedure(when=lambda c: c.kind == "secure", old_too=True)
def rotate_ca(cluster, rng):
    """operate.md, "Rotate the CA"."""
    _rotate_ca(cluster, cluster.hosts)
    save_backup(cluster, rng)


@procedure(when=lambda c: c.kind == "secure" and len(c.clients) > 1)
def rotate_ca_without_client(cluster, rng):
    """A client is down while the CA is rotated, and recovers automatically."""
    client = rng.choice(cluster.clients)
    client.power_off()
    cluster.wait_until_down(client)
    _rotate_ca(cluster, [host for host in cluster.hosts if host is not client])
    client.power_on()
    client.systemctl("start")
    eventually(_active_root, cluster, cluster.hosts)
    save_backup(cluster, rng)


def _rotate_ca(cluster, running):
    before = eventually(_active_root, cluster, running)
    cluster.admin().run("discoctl tls rotate")
    eventually(lambda: require(_active_root(cluster, running) != before, "the root is the same"))


def _active_root(cluster, hosts):
    """Returns the ID of the active root, once it covers this many hosts."""
    lines = cluster.admin().quietly("discoctl tls list").splitlines()
    rows = [row for row in map(str.split, lines) if row[1:2] == ["yes"]]
    require(rows and int(rows[0][3]) >= len(hosts),
            "the active root does not cover %s: %s" % (hosts, rows))
    return rows[0][0]
