"""The procedures of recovery.md."""
import re
import shutil

import joining
from cluster import Backup, members
from procedures import procedure
from waiting import eventually


@procedure(old_too=True)
def save_backup(cluster, rng):
    server = rng.choice(cluster.servers)
    backup = Backup("%s/backup%d.snap" % (cluster.tmp, len(cluster.backups)), server,
                    cluster.application.acknowledged(), dict(cluster.admissions),
                    cluster.has_features)
    server.run("discoctl snapshot save /root/backup.snap")
    shutil.copy(server.path("/root/backup.snap"), backup.path)
    if cluster.kind == "secure":
        server.run("tar -C /var/lib/disco -czf /root/keys.tar.gz "
                   "secure serf/local.keyring serf/remote.keyring")
        shutil.copy(server.path("/root/keys.tar.gz"), backup.path + ".keys")
    cluster.backups.append(backup)


@procedure()
def restore_running(cluster, rng):
    """Restores any earlier backup, as in "Restore a running cluster"."""
    backup, server = rng.choice(cluster.backups), rng.choice(cluster.servers)
    shutil.copy(backup.path, server.path("/root/backup.snap"))
    server.run("discoctl snapshot restore /root/backup.snap")
    cluster.application.roll_back(backup.writes)
    cluster.has_features = backup.features
    _readmit(cluster, backup, cluster.hosts)
    _remove_absent_nodes(cluster, backup)
    # The CA may have gone back, which is a rotation.
    save_backup(cluster, rng)


@procedure()
def restore_at_same_addresses(cluster, rng):
    """All servers are lost, and new machines get their names.  The clients are left alone."""
    _restore_on_new_hosts(cluster, rng, cluster.backups[-1], same_addresses=True)


@procedure()
def restore_at_new_addresses(cluster, rng):
    """All servers are lost, and machines with other names replace them."""
    _restore_on_new_hosts(cluster, rng, cluster.backups[-1], same_addresses=False)


@procedure(when=lambda c: c.kind == "secure" and c.backups[-1].server in c.servers)
def restore_with_keys(cluster, rng):
    """Like restore_at_same_addresses(), but "Restore the snapshot and the keys"."""
    _restore_on_new_hosts(cluster, rng, cluster.backups[-1], same_addresses=True, with_keys=True)


@procedure()
def restore_from_disks(cluster, rng):
    """All servers crash, and "Save the state of a stopped server" loses no write."""
    for server in cluster.servers:
        server.power_off()
    writes, indexes = cluster.application.acknowledged(), {}
    for server in cluster.servers:
        server.power_on()
        server.run("discod -save /root/last.snap -data-dir /var/lib/disco")
        output = server.run("discoctl snapshot inspect /root/last.snap")
        indexes[server] = int(re.search(r"^Index +(\d+)", output, re.M)[1])
    best = max(indexes, key=indexes.get)
    backup = Backup(cluster.tmp + "/last.snap", best, writes, dict(cluster.admissions),
                    cluster.has_features)
    shutil.copy(best.path("/root/last.snap"), backup.path)
    _restore_on_new_hosts(cluster, rng, backup, same_addresses=rng.choice([True, False]))


def _restore_on_new_hosts(cluster, rng, backup, same_addresses, with_keys=False):
    """As in "Recover from the loss of all servers", and its variant for other clusters."""
    lost = rng.sample(cluster.servers, len(cluster.servers))
    if with_keys:
        lost.sort(key=lambda server: server is not backup.server)
    for server in lost:
        cluster.retire(server)
    cluster.application.roll_back(backup.writes)
    cluster.has_features = backup.features
    if same_addresses:
        cluster.spare = lost + [host for host in cluster.spare if host not in lost]

    first = _start_first_server(cluster, backup, with_keys)
    for _ in lost[1:]:
        joining.add(cluster, cluster.servers)
    joining.list_servers(cluster)
    if not same_addresses:
        for client in cluster.clients:
            joining.write_retry_join(cluster, client)
            client.systemctl("restart")
    _readmit(cluster, backup, cluster.clients)
    _remove_absent_nodes(cluster, backup)
    for server in lost:
        if server not in cluster.servers and server.name in eventually(members, first):
            first.run("discoctl force-leave -prune " + server.name)
    # The earlier backups do not know any of the servers.
    cluster.backups.clear()
    save_backup(cluster, rng)


def _start_first_server(cluster, backup, with_keys):
    first = cluster.new_host(cluster.servers)
    joining.configure(cluster, first)
    shutil.copy(backup.path, first.path("/root/backup.snap"))
    if cluster.kind == "secure" and not with_keys and not cluster.old:
        first.systemctl("start")
        first.run_interrupted("discoctl cluster create -restore /root/backup.snap", cluster.kills)
    else:
        _restore_with_options(cluster, first, backup, with_keys)
    cluster.wait_for_voters()
    joining.give_token(cluster, first)
    if with_keys and first in cluster.tokens_set_by_hand:
        joining.set_agent_token(cluster, first)
    return first


def _restore_with_options(cluster, first, backup, with_keys):
    if with_keys:
        shutil.copy(backup.path + ".keys", first.path("/root/keys.tar.gz"))
        first.run("tar -C /var/lib/disco -xzf /root/keys.tar.gz")
        options = "-secure"
    elif cluster.kind == "secure":
        options = "-secure -server -bootstrap-expect=1"
    else:
        options = "-server -bootstrap-expect=3"
    first.set_options(options + " -restore /root/backup.snap")
    first.systemctl("restart")
    first.set_options("-secure" if cluster.kind == "secure" else options)


def _readmit(cluster, backup, hosts):
    """Brings back those hosts whose tokens and services are newer than the backup."""
    for host in hosts:
        if backup.admissions.get(host) == cluster.admissions[host]:
            continue
        if cluster.kind == "secure" and host in cluster.clients:
            joining.enroll_again(cluster, host)
            continue
        if cluster.kind != "open":
            joining.set_agent_token(cluster, host)
        cluster.admitted(host)
        if host in cluster.clients:
            host.systemctl("restart")   # instead of waiting for it to synchronize


def _remove_absent_nodes(cluster, backup):
    for host in backup.admissions:
        if host not in cluster.hosts:
            cluster.deregister(host)
