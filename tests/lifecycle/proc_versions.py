"""The procedures of upgrade.md."""
from cluster import leader, require_healthy
from procedures import procedure
from waiting import eventually


def _in_order(cluster):
    """Returns the clients, then the followers, and the leader last."""
    last = eventually(leader, cluster.admin())
    return cluster.clients + sorted(cluster.servers, key=lambda server: server.name == last)


def _install(cluster, package, hosts):
    for host in hosts:
        host.replace_package(package)
        if host in cluster.servers:
            eventually(require_healthy, host)


def _install_everywhere(cluster, package):
    _install(cluster, package, _in_order(cluster))
    cluster.package = package


@procedure(when=lambda c: c.old, old_too=True)
def upgrade(cluster, rng):
    _install_everywhere(cluster, cluster.new_package)
