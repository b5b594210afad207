"""The procedures of upgrade.md, and two mistakes that an administrator can make."""
import shutil

import invariants
import joining
from cluster import leader, require_healthy
from proc_backups import save_backup
from procedures import procedure
from waiting import Failure, eventually, note, require


def _name(package):
    return "%d.%d" % package.version


def _leader_last(cluster):
    last = eventually(leader, cluster.admin())
    return sorted(cluster.servers, key=lambda server: server.name == last)


def _install(cluster, package, hosts):
    for host in hosts:
        host.replace_package(package)
        if host in cluster.servers:
            eventually(require_healthy, host)


def _install_everywhere(cluster, package):
    _install(cluster, package, cluster.clients + _leader_last(cluster))
    cluster.package = package


def _wait_for_level(cluster):
    """The leader raises the level shortly after the last server has been upgraded."""
    def raised():
        state = cluster.admin().read("/v1/disco/downgrade")
        require(state and state["Level"] == _name(cluster.package), "the level is %s" % state)
    eventually(raised)


@procedure(when=lambda c: c.old, old_too=True, two_versions=True)
def upgrade(cluster, rng):
    _install_everywhere(cluster, cluster.new_package)
    _wait_for_level(cluster)


@procedure(when=lambda c: c.old, old_too=True, two_versions=True)
def revert_upgrade(cluster, rng):
    """An upgrade alone needs no preparation to be reversed."""
    _issue_ticket(cluster)
    upgrade(cluster, rng)
    _go_back(cluster)


@procedure(two_versions=True)
def downgrade(cluster, rng):
    _issue_ticket(cluster)
    _prepare_downgrade(cluster, rng)
    _go_back(cluster)


def _issue_ticket(cluster):
    if cluster.kind == "secure":
        cluster.admin().run("discoctl ticket")


def _go_back(cluster):
    """Installs the old programs, which must have the same tickets."""
    before = cluster.unused_tickets(cluster.admin())
    _install_everywhere(cluster, cluster.old_package)
    joining.list_servers(cluster)
    for server in cluster.servers:
        after = cluster.unused_tickets(server)
        require(after == before, "%s has the tickets %s, not %s" % (server, after, before))


def _prune_former_servers(cluster):
    """Gossip lists a removed server for a while, and that prevents a downgrade."""
    current = {server.name for server in cluster.servers}

    def former(server):
        return {member["Name"] for member in server.read("/v1/agent/members")
                if member["Tags"].get("role") == "consul"} - current

    for server in cluster.servers:
        for name in sorted(eventually(former, server)):
            # The command on another server can have removed it meanwhile.
            server.run("discoctl force-leave -prune %s || ! discoctl members | grep '^%s '"
                       % (name, name))
        eventually(lambda: require(not former(server), "%s lists a former server" % server))


def _prepare_downgrade(cluster, rng):
    # This holds after each release, until the next version is begun.
    if cluster.old_package.version == cluster.new_package.version:
        note("both builds have the same feature level, so there is nothing to prepare")
        return
    _prune_former_servers(cluster)
    server = rng.choice(cluster.servers)
    command = "discoctl operator downgrade -to=" + _name(cluster.old_package)
    server.run(command)
    server.run(command + " -apply")


@procedure(two_versions=True)
def downgrade_unprepared(cluster, rng):
    """The old programs either work with all the data, or refuse it without changing it."""
    servers = _leader_last(cluster)
    for done, server in enumerate(servers):
        server.systemctl("stop")
        before = _checksums(server)
        try:
            server.replace_package(cluster.old_package)
        except Failure as refusal:
            note("refused: %s" % refusal)
            changed = before ^ _checksums(server)
            require(not changed, "%s refused to start, but changed %s" % (server, sorted(changed)))
            _install(cluster, cluster.new_package, [server] + servers[:done])
            _wait_for_level(cluster)
            return "refused"
        eventually(require_healthy, server)
    _install(cluster, cluster.old_package, cluster.clients)
    cluster.package = cluster.old_package
    joining.list_servers(cluster)
    return "accepted"


def _checksums(host):
    """Leaves out the caches of dnsd and gossipd, which start before catalogd refuses."""
    return set(host.quietly("find /var/lib/disco -type f ! -path '*/dns/views' "
                            "! -path '*/serf/*.snapshot' -exec cksum {} +").splitlines())


@procedure(when=lambda c: len(c.servers) >= 3, two_versions=True)
def restore_beside_old_server(cluster, rng):
    """A downgrade has reached one follower when a backup from before it is restored."""
    save_backup(cluster, rng)
    backup, server = cluster.backups[-1], rng.choice(cluster.servers)
    _prepare_downgrade(cluster, rng)
    follower = _leader_last(cluster)[0]
    _install(cluster, cluster.old_package, [follower])
    cluster.application.write(server)
    shutil.copy(backup.path, server.path("/root/backup.snap"))
    try:
        server.run("discoctl snapshot restore /root/backup.snap")
    except Failure as refusal:
        require("requires disco" in str(refusal), "it does not give the reason: %s" % refusal)
        outcome = "refused"
    else:
        cluster.application.roll_back(backup.writes)
        cluster.has_features = backup.features
        outcome = "accepted"
    invariants.check(cluster)
    _install(cluster, cluster.new_package, [follower])
    _wait_for_level(cluster)
    return outcome
