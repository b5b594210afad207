"""
How a cluster of each kind is created, and how a host joins it.  The commands are those of
operate.md, manual-security.md and secure-cluster.md in docs/guides.
"""
import json
import re

from cluster import node_id, require_leader
from waiting import eventually, require

# These only shorten the waits.  Raft and gossip have their default timeouts.
TIMING = {
    "retry_interval": "2s",
    "autopilot": {"server_stabilization_time": "1s"},
    "performance": {"leave_drain_time": "1s"},
}
ACL = {"acl": {"enabled": True, "default_policy": "deny", "enable_token_persistence": True}}


def create(cluster, servers, clients):
    if cluster.kind == "acl":
        cluster.gossip_key = "pV/vs9wjIdM8FQghCilWGwkBQFbcx8dsJjF61QQu0cA="
    if cluster.kind == "secure":
        _create_secure(cluster, servers)
    else:
        _create_by_hand(cluster, servers)
    if cluster.kind != "open":
        grant_permissions(cluster)
    for _ in range(clients):
        add(cluster, cluster.clients)


def _create_by_hand(cluster, count):
    for _ in range(count):
        cluster.new_host(cluster.servers)
    for server in cluster.servers:
        configure(cluster, server)
        server.set_options("-bootstrap-expect=%d" % count)
        server.systemctl("restart")
    first = cluster.admin()
    if count == 1:
        first.set_options("")
    if cluster.kind == "acl":
        eventually(require_leader, first)
        first.run("discoctl acl bootstrap")
    cluster.wait_for_voters()
    for server in cluster.servers:
        give_token(cluster, server)


def _create_secure(cluster, count):
    first = cluster.new_host(cluster.servers)
    configure(cluster, first)
    if cluster.old:
        _create_with_options(cluster, first, count)
    else:
        first.systemctl("start")
        first.run_interrupted("discoctl cluster create", cluster.kills)
    cluster.admitted(first)
    cluster.wait_for_voters()
    for _ in range(count - 1):
        add(cluster, cluster.servers)
    list_servers(cluster)


def _create_with_options(cluster, first, count):
    names = [host.name for host in [first] + cluster.spare[:count - 1]]
    first.write("/etc/disco/cluster.json", json.dumps({"retry_join": names}))
    first.set_options("-secure -server -bootstrap-expect=%d" % count)
    first.systemctl("restart")
    first.set_options("-secure")


def configure(cluster, host):
    """Writes the files in /etc/disco of a new machine."""
    host.write("/etc/disco/timing.json", json.dumps(TIMING))
    list_servers(cluster, [host])
    if cluster.kind == "acl":
        host.write("/etc/disco/acl.json", json.dumps(ACL))
        write_gossip_key(cluster, host)
    if host in cluster.clients:
        define_service(cluster, host)


def list_servers(cluster, hosts=None):
    """Updates retry_join, by default on every host.  A secure cluster does not need that."""
    if cluster.kind != "secure":
        for host in hosts or cluster.hosts:
            write_retry_join(cluster, host)


def write_retry_join(cluster, host):
    config = {"retry_join": [server.name for server in cluster.servers]}
    if host in cluster.servers and cluster.kind != "secure":
        config["server"] = True
    host.write("/etc/disco/cluster.json", json.dumps(config))


def write_gossip_key(cluster, host):
    host.write("/etc/disco/gossip.json", json.dumps({"encrypt": cluster.gossip_key}))


def define_service(cluster, client):
    service = {"name": "web", "port": 8080}
    if cluster.web_token:
        service["token"] = cluster.web_token
    client.write("/etc/disco/web.json", json.dumps({"service": service}))


def add(cluster, role):
    """Adds a spare machine to the servers or the clients."""
    join(cluster, cluster.new_host(role))


def join(cluster, host):
    """Configures a new machine and starts it.  A server has its vote when this returns."""
    configure(cluster, host)
    if cluster.kind == "secure":
        if not cluster.old:
            host.systemctl("start")     # as the package does
        start_with_ticket(cluster, host)
    else:
        host.systemctl("restart")
    if host in cluster.servers:
        cluster.wait_for_voters()
    give_token(cluster, host)


def start_with_ticket(cluster, host):
    role = " -server" if host in cluster.servers else ""
    # A name that has been in use may still be in the catalog.
    name = " -node=" + host.name if host in cluster.ever_admitted else ""
    ticket = cluster.admin(but=host).run("discoctl ticket" + role + name)
    host.write("/root/ticket", ticket.strip())
    if host.package is cluster.old_package:
        host.set_options("-secure%s -ticket /root/ticket" % role)
        host.systemctl("restart")
        host.set_options("-secure")
    else:
        host.run_interrupted("discoctl cluster join /root/ticket", cluster.kills)
    host.run("rm -f /root/ticket")


def enroll_again(cluster, host):
    """operate.md, "Enroll a host again"."""
    before = node_id(host)
    start_with_ticket(cluster, host)
    # If the ticket fails, the agent starts with its old credentials.
    require(node_id(host) != before, "%s has not used its ticket" % host)
    cluster.wait_for_voters()
    cluster.admitted(host)


def give_token(cluster, host):
    """Gives the agent its token, if tokens are set up by hand."""
    if cluster.kind == "acl":
        set_agent_token(cluster, host)
    cluster.admitted(host)


def set_agent_token(cluster, host):
    """manual-security.md, "Turn on ACLs"."""
    options = '-description="agent of {0}" -node-identity={0}:dc1'.format(host)
    secret = _create_token(cluster, options)
    eventually(require_leader, host)
    host.run("discoctl acl set-agent-token agent - <<< " + secret)
    cluster.tokens_set_by_hand.add(host)


def grant_permissions(cluster):
    """Allows DNS, and creates the tokens of the service and of the application."""
    admin = cluster.admin()
    admin.run("discoctl acl enable-dns")
    cluster.web_token = admin.run("discoctl acl service-token web").strip()
    _create_policy(admin, "app", 'key_prefix "app/" { policy = "write" }')
    cluster.application.token = _create_token(cluster, "-description=app -policy-name=app")


def _create_policy(admin, name, rules):
    admin.run("discoctl acl policy create -name=%s -rules='%s'" % (name, rules))


def _create_token(cluster, options):
    output = cluster.admin().run("discoctl acl token create " + options)
    return re.search(r"^SecretID: +(\S+)", output, re.M)[1]
