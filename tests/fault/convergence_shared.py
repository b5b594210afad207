"""
The shared registrations of the convergence test.  An application without an agent sends each
request to a random server.  Its own record of what it has registered is the oracle.
"""
import collections
import contextlib
import json
import socket

from convergence_copies import Copy
from convergence_data import CLOSED_PORT, OPEN_PORT
from driver import HANGS_S, Connection, Refused, awaited

SERVICE = "shared"
PROBED = ["probed-%d" % i for i in range(6)]
Instance = collections.namedtuple("Instance", "address status")


class Application:
    def __init__(self, host, dc):
        self.host, self.dc = host, dc
        self.token = dc.new_token(SERVICE, 'service "%s" { policy = "write" }' % SERVICE)
        self.instances, self.saved = {}, {}
        self.beating = []       # every ID that has ever had heartbeats
        self.register("silent", "critical", TTL="3s")

    def request(self, server, method, path, body=None):
        with contextlib.closing(Connection(self.host, HANGS_S)) as connection:
            connection.sock = self.host.inside(
                socket.create_connection, (server.address, connection.port), HANGS_S)
            text, _ = connection.send_request(method, "agent/" + path, self.token, body)
        return json.loads(text or "null")

    def put(self, server, path, body=None):
        """Returns False if the server does not know the ID."""
        try:
            self.request(server, "PUT", path, body)
        except Refused as error:
            if "Unknown " not in str(error):
                raise
            return False
        return True

    def write(self, path, body=None):
        servers = [server for server in self.dc.servers if server not in self.dc.suspects]
        awaited(self.put, self.dc.rng.choice(servers), path, body)

    def register(self, key, status, **check):
        """The status is the one that the check must reach."""
        self.instances[key] = Instance(self.dc.address("10.2"), status)
        self.write("service/register", {"Name": SERVICE, "ID": key, "Check": check,
                                        "Address": self.instances[key].address})

    def change(self):
        """Replaces an instance that sends heartbeats, and reverses every network check."""
        self.beating.append("beating-%d" % len(self.beating))
        self.register(self.beating[-1], "critical", TTL="24h")
        live = [key for key in self.beating if key in self.instances]
        for key in live[:-3]:
            self.write("service/deregister/" + key)
            del self.instances[key]
        for key in live[-3:]:
            status = self.dc.rng.choice(["passing", "warning", "critical"])
            self.write("check/update/service:" + key, {"Status": status})
            self.instances[key] = self.instances[key]._replace(status=status)
        for i, key in enumerate(PROBED):
            opens = self.instances[key].status == "critical" if key in self.instances else i % 2
            self.register(key, "passing" if opens else "critical", Interval="2s", Timeout="2s",
                          TCP="%s:%d" % (self.host.address, OPEN_PORT if opens else CLOSED_PORT))

    def save(self):
        """The backup gets a TTL that is running, and that must expire again after a restore."""
        self.saved = dict(self.instances)
        self.write("check/pass/service:silent")

    def restore(self, rebuilt):
        """The backup's instances return, and a running cluster also keeps its own."""
        self.instances = {**self.saved, **({} if rebuilt else self.instances)}


class Catalog(Copy):
    """The servers' timers and their copies of the definitions show in the statuses."""

    def __init__(self, app):
        super().__init__(app.host, app.dc, "the shared instances in the catalog")
        self.app = app

    def expected(self, read):
        return sorted((key, *instance) for key, instance in self.app.instances.items())

    def actual(self):
        return sorted((row["Service"]["ID"], row["Service"]["Address"],
                       *(check["Status"] for check in row["Checks"]))
                      for row in self.dc.read("health/service/" + SERVICE))


class Ids(Copy):
    """The instances that a server lists, and the IDs for which it accepts a heartbeat."""

    def __init__(self, server, app):
        super().__init__(server, app.dc, "the IDs of shared instances")
        self.app = app

    def expected(self, read):
        return sorted((key, *instance) for key, instance in self.app.instances.items())

    def actual(self):
        app = self.app
        services, checks = (app.request(self.node, "GET", path) for path in ("services", "checks"))
        rows = sorted((key, service["Address"], checks.get("service:" + key, {}).get("Status"))
                      for key, service in services.items())
        # A heartbeat would correct a wrong status, and so hide it.
        if rows != self.expected(None):
            return rows
        for key in app.beating[-6:]:
            exists = key in app.instances
            body = {"Status": app.instances[key].status if exists else "passing"}
            if app.put(self.node, "check/update/service:" + key, body) != exists:
                rows.append((key, "the heartbeat was " + ("refused" if exists else "accepted")))
        return rows
