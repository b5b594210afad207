"""
The load of fault/churn and bench/churn: objects that come and go under names that never repeat.

Each kind of churn is a generator.  It creates its objects and yields, uses them and yields,
and then removes them.  A wave runs many generators in step, as a scheduler runs its jobs.
"""
import json
import os
import uuid

from driver import Node, Refused, awaited

T = os.environ["T"]
ADMIN = os.environ["ADMIN"]
SERVERS = [Node(name) for name in os.environ["SERVERS"].split()]
CLIENTS = [Node(name) for name in os.environ["CLIENTS"].split()]
HOSTS = SERVERS + CLIENTS
CLOSED_PORT = 9


class NotYet(OSError):
    """A condition does not hold, but may do so later."""


def require(condition, problem):
    if not condition:
        raise NotYet(problem)


def read_file(*path):
    with open(os.path.join(*path)) as file:
        return file.read()


def daemons(host):
    """Returns the process IDs of the host's agent, by the name of the program."""
    parent = read_file(T, host.name, "run/discod.pid").strip()
    pids = [parent] + read_file("/proc", parent, "task", parent, "children").split()
    return {read_file("/proc", pid, "comm").strip(): int(pid) for pid in pids}


def write(host, path, body=None, token=ADMIN, method="PUT"):
    return awaited(host.put, path, token, body, method)


def remove(host, path, method="DELETE", body=None):
    def attempt():
        try:
            host.put(path, ADMIN, body, method)
        except Refused as error:
            if "status 404" not in str(error):
                raise

    awaited(attempt)


def port(name, first):
    return first + int(name.split("-")[-1]) % 5000


def new_token(host, **grants):
    return write(host, "acl/token", grants)


def block(host, path, token=ADMIN):
    """Waits for a list that has rows, and then blocks on it for a moment."""
    def attempt():
        text, index = host.api.send_request("GET", path, token)
        require(json.loads(text), "%s is empty on %s" % (path, host))
        host.api.send_request("GET", "%s&index=%d&wait=1ms" % (path, index), token)

    awaited(attempt)


def resolve(host, name):
    def attempt():
        require(host.resolve(name), "%s does not resolve on %s" % (name, host))

    awaited(attempt)


def service(name, host, reader):
    """A service with a token and a check.  Another host looks for it, also after its end."""
    token = new_token(host, ServiceIdentities=[{"ServiceName": name}])
    write(host, "agent/service/register", {
        "Name": name, "ID": "task-" + name, "Port": port(name, 10000), "Tags": ["tag-" + name],
        "Meta": {"job": name}, "Check": {"TTL": "10m", "Status": "passing"}}, token["SecretID"])
    yield
    block(reader, "health/service/%s?stale" % name, token["SecretID"])
    awaited(reader.get, "health/service/%s?cached" % name, token["SecretID"])
    resolve(reader, name + ".service.consul")
    yield
    remove(host, "agent/service/deregister/task-" + name, "PUT")
    remove(host, "acl/token/" + token["AccessorID"])
    awaited(reader.resolve, "gone-%s.service.consul" % name)


def sidecar(name, host, reader):
    """A service of the mesh with a token, a certificate, an upstream and an intention."""
    intention = "connect/intentions/exact?source=%s&destination=to-%s" % (name, name)
    token = new_token(host, ServiceIdentities=[{"ServiceName": name}])
    write(host, intention, {"Action": "allow"})
    write(host, "agent/service/register", {
        "Name": name, "Port": port(name, 15000), "Connect": {"SidecarService": {"Proxy": {
            "Upstreams": [{"DestinationName": "to-" + name, "LocalBindPort": port(name, 25000)}]
        }}}}, token["SecretID"])
    yield
    awaited(host.get, "agent/connect/ca/leaf/" + name, token["SecretID"])
    block(reader, "health/connect/%s?stale" % name)
    yield
    remove(host, "agent/service/deregister/" + name, "PUT")
    remove(host, intention)
    remove(host, "acl/token/" + token["AccessorID"])


def lease(name, host, reader):
    write(host, "disco/lease/register",
          {"Name": name, "ID": name, "Address": "10.0.1.1", "TTL": "10m"})
    yield
    write(host, "disco/lease/renew/%s/%s" % (name, name))
    resolve(reader, name + ".service.consul")
    yield
    remove(host, "disco/lease/deregister/%s/%s" % (name, name), "PUT")


def session(name, host, reader):
    """A session that ends while it holds a lock, which starts a lock delay."""
    holder = write(host, "session/create", {
        "Name": name, "TTL": "10m", "Behavior": "delete", "Checks": []})["ID"]
    write(host, "kv/locks/%s?acquire=%s" % (name, holder), b"held")
    yield
    block(reader, "kv/locks/%s?stale" % name)
    yield
    remove(host, "session/destroy/" + holder, "PUT")


def key(name, host, reader):
    """A key that is deleted, and one that expires."""
    write(host, "kv/%s/state" % name, b"running")
    write(host, "disco/kv/expiring/%s/alive?ttl=1s" % name, b"yes")
    yield
    block(reader, "kv/%s/?recurse&stale" % name)
    yield
    remove(host, "kv/%s/state" % name)


def external(name, host, reader):
    """A node without an agent, whose check the clients run."""
    write(host, "catalog/register", {
        "Node": "ext-" + name, "Address": "127.0.0.1", "NodeMeta": {"external-node": "true"},
        "Service": {"Service": name, "Port": CLOSED_PORT},
        "Check": {"Name": name, "ServiceID": name, "Status": "passing", "Definition": {
            "TCP": "127.0.0.1:%d" % CLOSED_PORT, "Interval": "5s"}}})
    yield
    block(reader, "health/node/ext-%s?stale" % name)
    resolve(reader, "ext-%s.node.consul" % name)
    yield
    remove(host, "catalog/deregister", "PUT", {"Node": "ext-" + name})


def policy(name, host, reader):
    """A token with a policy of its own, which is still used after its deletion."""
    def is_refused(secret):
        try:
            host.get("agent/services", secret)
        except Refused as error:
            require("status 403" in str(error), error)

    rules = write(host, "acl/policy", {
        "Name": name, "Rules": 'key_prefix "%s" { policy = "write" }' % name})
    token = new_token(host, Policies=[{"ID": rules["ID"]}])
    yield
    awaited(reader.get, "agent/services", token["SecretID"])
    yield
    remove(host, "acl/token/" + token["AccessorID"])
    remove(host, "acl/policy/" + rules["ID"])
    awaited(is_refused, token["SecretID"])
    awaited(is_refused, str(uuid.uuid4()))


def container(name, host, reader):
    path = os.path.join(T, host.name, "containers", name)
    with open(path, "w") as file:
        json.dump({"disco.service": name, "ip": "10.88.%d.%d" % divmod(port(name, 256), 256)}, file)
    os.rename(path, path + ".json")
    yield
    block(reader, "catalog/service/%s?stale" % name)
    yield
    os.remove(path + ".json")


def query(name, host, reader):
    """A prepared query for a service that has only a configuration entry."""
    write(host, "config", {"Kind": "service-defaults", "Name": name, "Protocol": "http"})
    prepared = write(host, "query", {"Name": name, "Service": {"Service": name}}, method="POST")
    yield
    awaited(reader.resolve, name + ".query.consul")
    awaited(reader.get, "discovery-chain/" + name, ADMIN)
    yield
    remove(host, "query/" + prepared["ID"])
    remove(host, "config/service-defaults/" + name)


KINDS = [service, sidecar, lease, session, key, external, policy, container, query]
# One of each kind makes this many registrations, with the sidecar's proxy.
ROUND_REGISTRATIONS = 6


def run_wave(kinds, numbers):
    """Runs each kind once for each number.  The number selects the name and the hosts."""
    running = []
    for kind in kinds:
        hosts = CLIENTS if kind in (sidecar, container) else HOSTS
        running += [kind("%s-%07d" % (kind.__name__, number), hosts[number % len(hosts)],
                         HOSTS[number // len(hosts) % len(HOSTS)]) for number in numbers]
    for _ in range(3):
        for job in running:
            next(job, None)
