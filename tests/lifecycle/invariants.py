"""What must be true after every step, without further help from the administrator."""
import base64
import itertools
import json

from cluster import members, node_id, require_healthy, require_voters
from waiting import Failure, eventually, note, require

_marks = itertools.count()


def check(cluster):
    """Waits until every invariant holds."""
    for invariant in (servers_vote, members_are_alive, hosts_can_write, ttls_are_accepted,
                      writes_are_kept, access_is_unchanged, dns_is_right, key_history_is_kept,
                      mesh_rules_are_kept, only_short_ttls_expire):
        note("invariant: " + invariant.__name__)
        eventually(invariant, cluster)
    # This comes last, because a reload could repair what the other invariants look for.
    mark = str(next(_marks))
    for host in cluster.hosts:
        host.write("/etc/disco/mark.json", json.dumps({"node_meta": {"mark": mark}}))
        host.insist("discoctl reload")
    eventually(agents_are_registered, cluster, mark)
    application = cluster.application
    require(not application.leaks, "a read without a token was allowed: %s" % application.leaks)
    application.closed = cluster.kind != "open"


def servers_vote(cluster):
    for server in cluster.servers:
        require_voters(server, cluster.servers)
    require_healthy(cluster.admin())


def members_are_alive(cluster):
    want = sorted(host.name for host in cluster.hosts)
    for host in cluster.hosts:
        status = members(host)
        got = sorted(name for name in status if status[name] == "alive")
        require(got == want, "%s sees %s, but exactly %s are running" % (host, status, want))


def hosts_can_write(cluster):
    for host in cluster.hosts:
        cluster.application.write(host)


def writes_are_kept(cluster):
    """Each server has every acknowledged write in its own copy of the data."""
    want = cluster.application.acknowledged()
    for server in cluster.servers:
        status, body = server.http("GET", "/v1/kv/app/?recurse&stale", cluster.application.token)
        require(status == 200, "%s: a read returns %d %s" % (server, status, body))
        got = {entry["Key"] for entry in json.loads(body)
               if base64.b64decode(entry["Value"]).decode() == entry["Key"]}
        require(want <= got, "%s lacks %d of %d acknowledged writes, such as %s" % (
            server, len(want - got), len(want), sorted(want - got)[:5]))


def access_is_unchanged(cluster):
    """
    A caller without credentials can do exactly what this kind of cluster allows.  The open
    cluster shows that each probe can succeed.
    """
    def expect(host, what, got, want):
        require(got == want, "%s: %s: %s, not %s" % (host, what, got, want))

    status = 200 if cluster.kind == "open" else 403
    for host in cluster.hosts:
        for method, path in ("PUT", "/v1/kv/anonymous"), ("GET", "/v1/kv/anonymous"):
            expect(host, method + " without a token", host.http(method, path)[0], status)
        expect(host, "plaintext gossip", _answers_gossip(host), cluster.kind == "open")
    for server in cluster.servers:
        expect(server, "plaintext RPC", _answers_rpc(server), cluster.kind != "secure")


def dns_is_right(cluster):
    """Every host resolves each node, the servers, and the service that each client runs."""
    want = {(host.name + ".node.consul.", host.address) for host in cluster.hosts}
    want |= {("consul.service.consul.", host.address) for host in cluster.servers}
    want |= {("web.service.consul.", host.address) for host in cluster.clients}
    names = " ".join(sorted({name for name, _ in want}))
    for host in cluster.hosts:
        lines = host.quietly("dig +noall +answer +tries=1 @127.0.0.1 -p 8600 " + names).splitlines()
        got = {(row[0], row[4]) for row in map(str.split, lines) if row[3:4] == ["A"]}
        require(got == want, "%s: DNS lacks %s, and has too many: %s" % (
            host, sorted(want - got), sorted(got - want)))


def key_history_is_kept(cluster):
    """Every server has the value of a key that was deleted before the first step."""
    if cluster.old:
        return      # Version 0.4 has no key history.
    if not cluster.application.history_written:
        for command in "retention set kept/", "put kept/key first", "delete kept/key":
            cluster.admin().quietly("discoctl kv " + command)
        cluster.application.history_written = True
    for server in cluster.servers:
        got = server.quietly("discoctl kv history -stale kept/key")
        require("deleted (current)" in got and '"first"' in got,
                "%s: the key's history is %r" % (server, got))


def mesh_rules_are_kept(cluster):
    """The deny intention and the defaults from before the first step are on every server."""
    if cluster.old:
        return      # Version 0.4 cannot store them.
    if not cluster.application.mesh_written:
        admin = cluster.admin()
        admin.quietly("discoctl intention create -replace -deny web db")
        admin.write("/run/db.hcl", 'Kind = "service-defaults"\nName = "db"\nProtocol = "http"\n')
        admin.quietly("discoctl config write /run/db.hcl")
        cluster.application.mesh_written = True
    for server in cluster.servers:
        for command, want in (
                ("intention match -stale db", "web => db (deny)"),
                ("config read -stale -kind=service-defaults -name=db", '"Protocol": "http"')):
            got = server.quietly("discoctl " + command)
            require(want in got, "%s: discoctl %s prints %r" % (server, command, got))


def _lease(server, path, body=None):
    server.quietly("curl -sS --fail-with-body --unix-socket /run/disco/disco.sock -X PUT "
                   "-d '%s' localhost/v1/disco/lease/%s" % (json.dumps(body), path))


def ttls_are_accepted(cluster):
    """Writes a lease and a key that last one second, and only once two that last a day."""
    if cluster.old:
        return      # Version 0.4 cannot store them.
    admin = cluster.admin()
    for ttl in ["1s"] if cluster.application.lease_written else ["1s", "24h"]:
        admin.quietly("discoctl kv put -ttl=%s ttl/%s" % (ttl, ttl))
        _lease(admin, "register", {"Name": "leased", "ID": ttl, "Address": "192.0.2.1",
                                   "TTL": ttl, "DeregisterCriticalServiceAfter": ttl})
    cluster.application.lease_written = True


def only_short_ttls_expire(cluster):
    if cluster.old:
        return
    for server in cluster.servers:
        _lease(server, "renew/leased/24h")
        keys = json.loads(server.quietly("discoctl kv export -stale ttl/"))
        checks = json.loads(server.quietly("curl -sSf --unix-socket /run/disco/disco.sock "
                                           "localhost/v1/health/checks/leased?stale"))
        got = ([(key["key"], key.get("ttl")) for key in keys] +
               [(check["ServiceID"], check["Status"]) for check in checks])
        require(got == [("ttl/24h", "24h0m0s"), ("24h", "passing")], "%s has %s" % (server, got))


def agents_are_registered(cluster, mark):
    """The catalog has each node's present ID and metadata, so its agent's token works."""
    status, body = cluster.admin().http("GET", "/v1/catalog/nodes")
    require(status == 200, "the list of nodes returns %d %s" % (status, body))
    got = {(node["Node"], node["ID"], (node["Meta"] or {}).get("mark", ""))
           for node in json.loads(body)}
    want = {(host.name, node_id(host), mark) for host in cluster.hosts}
    require(want <= got, "the catalog lacks %s; it has %s" % (sorted(want - got), sorted(got)))


def _string(text):
    """Encodes a short string in MessagePack."""
    return bytes([0xa0 + len(text)]) + text.encode()


def _reply(host, port, request):
    with host.connect(host.address, port) as connection:
        try:
            connection.sendall(request)
            return connection.recv(4096)
        except ConnectionError:
            return b""
        except OSError as error:
            raise Failure("%s: port %d: %s" % (host, port, error))


def _answers_gossip(host):
    """Is a ping acknowledged, plainly (type 2) or compressed (type 9)?"""
    ping = b"\x00\x82" + _string("SeqNo") + b"\x01" + _string("Node") + _string(host.name)
    return _reply(host, 8301, ping)[:1] in (b"\x02", b"\x09")


def _answers_rpc(host):
    header = b"\x82" + _string("ServiceMethod") + _string("Status.Ping") + _string("Seq") + b"\x01"
    return b"Status.Ping" in _reply(host, 8300, b"\x00" + header + b"\x80")
