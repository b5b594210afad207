"""What the administrator knows about the cluster, and the commands that show its state."""
import collections
import json

from waiting import eventually, require

# A snapshot file, the server that saved it, the writes that it must contain, the hosts that
# it knows, and whether the old release wrote it.
Backup = collections.namedtuple("Backup", "path server writes admissions old")


class Cluster:
    def __init__(self, kind, hosts, package, old, application, tmp):
        self.kind = kind        # "open", "acl" or "secure"
        self.package = package  # the programs that a new host gets
        self.old = old          # whether they are those of the previous release
        self.application = application
        self.tmp = tmp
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
        self.admin().insist(
            "curl -sf --unix-socket /run/disco/disco.sock -X PUT -d '{ \"Node\": \"%s\" }' "
            "localhost/v1/catalog/deregister" % host)

    def wait_for_voters(self, servers=None):
        servers = servers or self.servers
        eventually(require_voters, servers[0], servers)

    def wait_until_down(self, host):
        def down():
            status = members(self.admin(but=host)).get(host.name)
            require(status != "alive", "%s is still alive" % host)
        eventually(down)


def table(host, command):
    """Returns the rows that a command prints, without the heading, as lists of words."""
    return [line.split() for line in host.quietly(command).splitlines()[1:] if line]


def members(host):
    """Returns the status of each member by name."""
    return {row[0]: row[2] for row in table(host, "discoctl members")}


def leader(host):
    rows = table(host, "discoctl operator raft list-peers")
    names = [row[0] for row in rows if row[3] == "leader"]
    require(names, "%s knows no leader" % host)
    return names[0]


def require_voters(viewer, servers):
    """The Raft configuration has exactly these servers, with their present IDs, as voters."""
    got = sorted((row[0], row[1], row[4])
                 for row in table(viewer, "discoctl operator raft list-peers"))
    want = sorted((server.name, node_id(server), "true") for server in servers)
    require(got == want, "%s: the Raft peers are %s, not %s" % (viewer, got, want))


def require_healthy(server):
    """Autopilot finds every server healthy, so that the next one may be stopped."""
    health = server.quietly("curl -sS --unix-socket /run/disco/disco.sock "
                            "localhost/v1/operator/autopilot/health")
    require(health.startswith("{") and json.loads(health)["Healthy"], "%s: %s" % (server, health))


def node_id(host):
    with open(host.path("/var/lib/disco/node-id")) as f:
        return f.read().strip()
