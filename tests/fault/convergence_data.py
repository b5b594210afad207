"""
The data of the convergence test: large lists in one datacenter, and random writes to them.

Half of the rows of each list belong to group "a", and half to group "b", so that tokens can
see different rows.  One row of each list has a stamp, which tells how old a response is.
The service "small" has only that row, and is not streamed.
"""
import base64
import itertools

from driver import awaited

HOSTS = ["host-%s-%02d" % (group, i) for group in "ab" for i in range(24)]
STAMPED, ALIASED = HOSTS[:2]
ORDINARY = HOSTS[2:]
EXTERNALS = ["ext-%d" % i for i in range(4)]
CALLERS = ["caller-0", "caller-1", "caller-2"]
# The test listens on the first three ports of a host.  Nothing listens on CLOSED_PORT.
INSTANCE_PORT, APP_PORT, OPEN_PORT, CLOSED_PORT = 9001, 9002, 9003, 9004
PADDING = "p" * 200     # makes each list large enough to be streamed
STAMPS = itertools.count(1)


def rules(groups):
    """Returns a policy that can read everything, or with "a" only that group."""
    nodes, keys = ("host-a", "data/host-a") if groups == "a" else ("", "")
    return ('service_prefix "" { policy = "read" } node_prefix "%s" { policy = "read" } '
            'key_prefix "%s" { policy = "read" } agent_prefix "" { policy = "read" }'
            % (nodes, keys))


def node_op(host, meta):
    """A sidecar connects to loopback only if the instance's node is on its own host."""
    return {"Node": {"Verb": "set", "Node": {
        "Node": host, "Address": "127.0.0.1", "Meta": dict(meta, padding=PADDING)}}}


def check_op(host, service, status, output=""):
    return {"Check": {"Verb": "set", "Check": {
        "Node": host, "CheckID": service, "Name": service, "ServiceID": service,
        "Status": status, "Output": output, "Notes": PADDING}}}


def key_op(verb, key, value=""):
    return {"KV": {"Verb": verb, "Key": "data/" + key,
                   "Value": base64.b64encode((value + PADDING).encode()).decode()}}


def removal_op(host, service):
    return {"Service": {"Verb": "delete", "Node": host,
                        "Service": {"ID": service, "Service": service}}}


class Datacenter:
    """
    The timeline has the stamps in the order in which the datacenter has had them.  A restore
    appends an old one again.
    """

    def __init__(self, name, servers, clients, admin, rng):
        self.name, self.servers, self.clients = name, servers, clients
        self.admin, self.rng = admin, rng
        self.nodes = servers + clients
        self.leader = servers[0]
        self.suspects = []      # servers that may be cut off or paused
        self.timeline = []
        self.history_start = 0  # the position of the last restore in the timeline
        self.serial = itertools.count(1)

    def option_for(self, node):
        """Returns the parameter with which a request to that node reaches this datacenter."""
        return "" if node in self.nodes else "dc=" + self.name

    def find_leader(self):
        """Returns the leader, once it has a quorum.  It can be one of the suspects."""
        def ask():
            witness = next(s for s in self.servers if s not in self.suspects)
            address = witness.get("status/leader", self.admin).split(":")[0]
            witness.get("catalog/node/none?consistent", self.admin)
            if witness.get("status/leader", self.admin) != address + ":8300":
                raise OSError("the leader of %s is changing" % self.name)
            return next(s for s in self.servers if s.address == address)

        self.leader = awaited(ask)
        return self.leader

    def read(self, path, token=None):
        """The oracle: a consistent read, which no copy takes part in."""
        return awaited(self.leader.get, path + ("&" if "?" in path else "?") + "consistent",
                       token or self.admin)

    def write(self, path, body=None, method="PUT"):
        """Repeats the request until it succeeds, so it must be idempotent."""
        return awaited(self.leader.put, path, self.admin, body, method)

    def transact(self, operations):
        for at in range(0, len(operations), 60):
            self.write("txn", operations[at:at + 60])

    def address(self, prefix):
        """Returns an address that no instance has had before."""
        return "%s.%d.%d" % ((prefix,) + divmod(next(self.serial) + 256, 250))

    def service_op(self, host, name):
        return {"Service": {"Verb": "set", "Node": host, "Service": {
            "ID": name, "Service": name, "Address": self.address("10.1"), "Port": 80}}}

    def web_ops(self, host, status):
        return [self.service_op(host, "web"), check_op(host, "web", status)]

    def proxy_ops(self, host, status):
        """The address is on the loopback interface of whichever sidecar connects to it."""
        return [{"Service": {"Verb": "set", "Node": host, "Service": {
            "ID": "db-proxy", "Service": "db-proxy", "Kind": "connect-proxy",
            "Address": self.address("127.1"), "Port": INSTANCE_PORT,
            "Proxy": {"DestinationServiceName": "db"}}}}, check_op(host, "db-proxy", status)]

    def host_ops(self, host):
        return ([node_op(host, {}), key_op("set", host)] + self.web_ops(host, "warning") +
                self.proxy_ops(host, "critical"))

    def fill(self):
        self.transact([op for host in HOSTS for op in self.host_ops(host)])
        self.change()

    def stamp(self):
        """Changes every list.  Instances have the stamp in the metadata of their node."""
        self.timeline.append(next(STAMPS))
        text = "stamp-%d" % self.timeline[-1]
        self.transact([node_op(STAMPED, {"stamp": text}), check_op(STAMPED, "web", "warning", text),
                       key_op("delete-tree", STAMPED + "/"), key_op("set", STAMPED + "/" + text),
                       self.service_op(STAMPED, "small")])

    def change(self):
        """Changes every list several times.  The last change has no stamp to give it away."""
        rng = self.rng
        self.stamp()
        present = {node["Node"] for node in self.read("catalog/nodes")}
        self.transact([op for host in HOSTS if host not in present for op in self.host_ops(host)])
        # A sidecar tries five instances for a connection, so it must have fewer.
        live = [row["Node"]["Node"] for row in self.read("health/connect/db?passing")]
        alias = self.read("health/node/" + ALIASED + '?filter=CheckID=="web"')[0]["Status"]
        hosts = rng.sample(ORDINARY, 5)
        self.transact([check_op(host, "db-proxy", "critical") for host in live] +
                      [op for host in hosts[:3] for op in self.proxy_ops(host, "passing")] +
                      self.web_ops(ALIASED, "critical" if alias == "passing" else "passing") +
                      self.web_ops(hosts[3], rng.choice(["passing", "warning", "critical"])))
        self.stamp()
        self.transact(rng.choice([
            [removal_op(hosts[0], "db-proxy"), removal_op(hosts[0], "web"),
             key_op("delete", hosts[0])],
            [{"Node": {"Verb": "delete", "Node": {"Node": hosts[0]}}}, key_op("delete", hosts[0])],
            [key_op("set", hosts[4], "new")] + self.proxy_ops(hosts[0], "passing") +
            self.web_ops(hosts[4], "warning")]))

    def change_externals(self, target):
        """Gives each check the other port, and the wrong status, which its agent must correct."""
        was = {check["Node"]: check["Definition"].get("TCP", "")
               for check in self.read("health/checks/ext")}
        for i, host in enumerate(EXTERNALS):
            opens = was[host].endswith(str(CLOSED_PORT)) if host in was else i % 2 == 0
            self.write("catalog/register", {
                "Node": host, "Address": target,
                "NodeMeta": {"external-node": "true", "serial": str(next(self.serial))},
                "Service": {"Service": "ext"},
                "Check": {"CheckID": "ext", "Name": "ext", "ServiceID": "ext",
                          "Status": "critical" if opens else "passing",
                          "Definition": {"Interval": "2s", "TCP": "%s:%d" % (
                              target, OPEN_PORT if opens else CLOSED_PORT)}}})

    def change_intentions(self):
        """Allows the next caller, denies the one after it, and has no intention for the third."""
        entries = self.read("config/service-intentions")
        allowed = [s["Name"] for e in entries for s in e["Sources"] if s["Action"] == "allow"]
        at = CALLERS.index(allowed[0]) + 1 if allowed else 0
        self.write("config", {"Kind": "service-intentions", "Name": "api", "Sources": [
            {"Name": CALLERS[at % 3], "Action": "allow"},
            {"Name": CALLERS[(at + 1) % 3], "Action": "deny"}]})

    def new_token(self, name, text):
        self.write("acl/policy", {"Name": name, "Rules": text})
        return self.write("acl/token", {"Policies": [{"Name": name}]})["SecretID"]

    def change_policy(self, name):
        """Switches a policy between all rows and those of group "a"."""
        policy = self.read("acl/policy/name/" + name)
        self.write("acl/policy/" + policy["ID"], {
            "Name": name, "Rules": rules("a" if policy["Rules"] == rules("ab") else "ab")})

    def change_tokens(self):
        """Replaces a token that nothing uses."""
        for token in self.read("acl/tokens"):
            if token["Description"] == "passing by":
                self.write("acl/token/" + token["AccessorID"], method="DELETE")
        self.write("acl/token", {"Description": "passing by"})

    def server_of(self, client):
        """Returns a server to which the client is connected."""
        peers = client.rpc_peers()
        for server in self.servers:
            if server.address in peers:
                return server
        raise OSError("%s has no connection to a server" % client)
