"""What must be true after every step, without further help from the administrator."""
import base64
import itertools
import json
import re

import features
from cluster import members, node_id, require_healthy, require_voters
from waiting import Failure, eventually, note, require

_marks = itertools.count()


def check(cluster):
    """Waits with reads until every invariant holds.  No write is repeated."""
    def wait_for(*invariants):
        for invariant in invariants:
            note("invariant: " + invariant.__name__)
            eventually(invariant, cluster)

    wait_for(servers_vote, members_are_alive, hosts_can_read)
    note("invariant: every host accepts a write")
    for host in cluster.hosts:
        cluster.application.write(host)
        _expect_anonymous(cluster, host, "PUT")
    if cluster.has_features:
        wait_for(features.are_kept)
    features.use(cluster)
    wait_for(features.are_kept, features.expire)
    wait_for(writes_are_kept, access_is_unchanged, dns_is_right, servers_are_compared)
    # This comes last, because a reload could repair what the other invariants look for.
    mark = str(next(_marks))
    for host in cluster.hosts:
        host.write("/etc/disco/mark.json", json.dumps({"node_meta": {"mark": mark}}))
        host.run("discoctl reload")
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


def hosts_can_read(cluster):
    for host in cluster.hosts:
        response = host.http("GET", "/v1/kv/app/0?consistent", cluster.application.token)
        require(response[0] in (200, 404), "%s: a read returns %s" % (host, response))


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


def servers_are_compared(cluster):
    """The leader has found equal hashes, and no further round is due."""
    if len(cluster.servers) < 2 or any(s.package is cluster.old_package for s in cluster.servers):
        return
    status, address = cluster.admin().http("GET", "/v1/status/leader")
    leaders = [s for s in cluster.servers
               if status == 200 and json.loads(address) == s.address + ":8300"]
    require(leaders, "there is no leader")
    with open(leaders[0].dir + "/log/catalogd.log", errors="replace") as log:
        last = "".join([line for line in log if " compare: " in line][-1:])
    # The removal of a server starts no round, so the last one may have included it.
    equal = re.search(r"(\d+) servers hold the same data", last)
    require(equal and int(equal[1]) >= len(cluster.servers),
            "%s has last logged: %s" % (leaders[0], last))


def access_is_unchanged(cluster):
    """
    A caller without credentials can do exactly what this kind of cluster allows.  The open
    cluster shows that each probe can succeed.
    """
    for host in cluster.hosts:
        _expect_anonymous(cluster, host, "GET")
        _expect(host, "plaintext gossip", _answers_gossip(host), cluster.kind == "open")
    for server in cluster.servers:
        _expect(server, "plaintext RPC", _answers_rpc(server), cluster.kind != "secure")


def _expect(host, what, got, want):
    require(got == want, "%s: %s: %s, not %s" % (host, what, got, want))


def _expect_anonymous(cluster, host, method):
    _expect(host, method + " without a token", host.http(method, "/v1/kv/anonymous")[0],
            200 if cluster.kind == "open" else 403)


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
