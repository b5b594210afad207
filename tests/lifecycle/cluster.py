"""What the administrator knows about the cluster, and the commands that show its state."""
import collections

from waiting import eventually, require

# A snapshot file, the server that saved it, the writes that it must contain, the hosts that
# it knows, and whether it has the data of features.py.
Backup = collections.namedtuple("Backup", "path server writes admissions features")
MEMBER_STATUS = ["none", "alive", "leaving", "left", "failed"]


class Cluster:
    def __init__(self, kind, hosts, new_package, old_package, application, tmp, kills):
        self.kind = kind        # "open", "acl" or "secure"
        self.new_package = new_package
        self.old_package = old_package      # None if the history lacks it
        self.package = new_package          # the one that a new host gets
        self.has_features = False           # whether it must have the data of features.py
        self.application = application
        self.tmp = tmp
        self.kills = kills      # the random numbers for Host.run_interrupted()
        self.spare = list(hosts)
        self.servers = []
        self.clients = []
        self.backups = []
        self.gossip_key = None  # only if it is configured by hand
        self.web_token = None
        self.tokens_set_by_hand = set()     # the hosts that have had one
        # Each time that a host gets its identity or its token, it gets a new number here.
        self.admissions = {}
        self.ever_admitted = []

    @property
    def hosts(self):
        return self.servers + self.clients

    @property
    def old(self):
        return self.package is self.old_package

    def admin(self, but=None):
        """Returns the server on which the administrator works."""
        return next(server for server in self.servers if server is not but)

    def new_host(self, role):
        """Installs a spare machine, and adds it to the servers or the clients."""
        host = self.spare.pop(0)
        host.install(self.package)
        role.append(host)
        return host

    def admitted(self, host):
        self.ever_admitted.append(host)
        self.admissions[host] = len(self.ever_admitted)

    def retire(self, host):
        """Switches a host off for good.  Its name is the last to be used again."""
        host.power_off()
        (self.servers if host in self.servers else self.clients).remove(host)
        del self.admissions[host]
        self.spare.append(host)

    def deregister(self, host):
        self.admin().run(
            "curl -sf --unix-socket /run/disco/disco.sock -X PUT -d '{ \"Node\": \"%s\" }' "
            "localhost/v1/catalog/deregister" % host)

    def unused_tickets(self, server):
        """Returns their hashes."""
        tickets = server.read("/v1/disco/ticket")["Tickets"] if self.kind == "secure" else []
        return {ticket["Hash"] for ticket in tickets or [] if ticket["Used"] < ticket["Uses"]}

    def wait_for_voters(self, servers=None):
        servers = servers or self.servers
        eventually(require_voters, servers[0], servers)

    def wait_until_down(self, host):
        def down():
            status = members(self.admin(but=host)).get(host.name)
            require(status != "alive", "%s is still alive" % host)
        eventually(down)


def members(host):
    """Returns the status of each member by name."""
    return {member["Name"]: MEMBER_STATUS[member["Status"]]
            for member in host.read("/v1/agent/members")}


def _raft_peers(server):
    return server.read("/v1/operator/raft/configuration")["Servers"]


def leader(server):
    """Returns the name of the leader."""
    names = [peer["Node"] for peer in _raft_peers(server) if peer["Leader"]]
    require(names, "%s knows no leader" % server)
    return names[0]


def require_leader(host):
    """A server or a client reaches a leader."""
    require(host.read("/v1/status/leader"), "%s knows no leader" % host)


def require_voters(viewer, servers):
    """The Raft configuration has exactly these servers, with their present IDs, as voters."""
    got = sorted((peer["Node"], peer["ID"], peer["Voter"]) for peer in _raft_peers(viewer))
    want = sorted((server.name, node_id(server), True) for server in servers)
    require(got == want, "%s: the Raft peers are %s, not %s" % (viewer, got, want))


def require_healthy(server):
    """Autopilot finds every server healthy, so that the next one may be stopped."""
    health = server.read("/v1/operator/autopilot/health")
    require(health["Healthy"], "%s: %s" % (server, health))


def node_id(host):
    with open(host.path("/var/lib/disco/node-id")) as f:
        return f.read().strip()
