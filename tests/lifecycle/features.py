"""
Data beyond plain keys: key history, the service mesh's rules,
leases and keys with a TTL.  Some of it must stay, and some must expire within seconds.
"""
import base64
import json

from waiting import require


def use(cluster):
    """Writes the short-lived data, and the lasting data unless the cluster has it."""
    admin = cluster.admin()
    if not cluster.has_features:
        admin.write("/run/db.hcl", 'Kind = "service-defaults"\nName = "db"\nProtocol = "http"\n')
        for command in ("kv retention set kept/", "kv retention set -max-age=1s brief/",
                        "kv put kept/key first", "kv delete kept/key",
                        "intention create -deny web db", "config write /run/db.hcl"):
            admin.run("discoctl " + command)
        _write_with_ttl(admin, "24h")
        cluster.has_features = True
    write_short_lived(admin)
    for server in cluster.servers:
        _lease(server, "renew/leased/24h")


def write_short_lived(server):
    _write_with_ttl(server, "1s")
    server.run("discoctl kv put brief/key 1 && discoctl kv put brief/key 2")


def are_kept(cluster):
    """Every server has the lasting data in its own copy."""
    want = {"history": [None, "first"], "intentions": ["deny"], "defaults": ["http"],
            "lease": "passing", "key": ["24h0m0s"]}
    for server in cluster.servers:
        def column(name, path):
            return [row.get(name) for row in server.read(path + "?stale")]

        got = {"history": history(server, "kept/key"),
               "intentions": column("Action", "/v1/connect/intentions"),
               "defaults": column("Protocol", "/v1/config/service-defaults"),
               "lease": _leases(server).get("24h"),
               "key": column("TTL", "/v1/kv/ttl/24h")}
        require(got == want, "%s has %s, not %s" % (server, got, want))


def expire(cluster):
    """No server has the short-lived data any more."""
    for server in cluster.servers:
        got = (server.read("/v1/kv/ttl/?keys&stale"), list(_leases(server)),
               history(server, "brief/key"))
        require(got == (["ttl/24h"], ["24h"], []),
                "%s has these keys, leases and versions: %s" % (server, got))


def history(server, key):
    """Returns the values of a key, newest first, with None for a deletion."""
    return [None if version["Deleted"] else base64.b64decode(version["Value"]).decode()
            for version in server.read("/v1/disco/kv/history/%s?stale" % key)]


def _leases(server):
    return {check["ServiceID"]: check["Status"]
            for check in server.read("/v1/health/checks/leased?stale")}


def _write_with_ttl(server, ttl):
    server.run("discoctl kv put -ttl=%s ttl/%s" % (ttl, ttl))
    _lease(server, "register", {"Name": "leased", "ID": ttl, "Address": "192.0.2.1",
                                "TTL": ttl, "DeregisterCriticalServiceAfter": ttl})


def _lease(server, path, body=None):
    server.run("curl -sS --fail-with-body --unix-socket /run/disco/disco.sock -X PUT "
               "-d '%s' localhost/v1/disco/lease/%s" % (json.dumps(body), path))
