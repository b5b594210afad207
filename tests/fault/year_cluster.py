"""
The hosts and datacenters of the year test, and the clock that they share.  Datacenters are
joined by hand, with a copy of the primary's root, and have the default lifetimes.
"""
import ctypes
import json
import mmap
import os
import shutil
import signal
import subprocess
import time

from driver import ERRORS, HANGS_S, Failure, Node, shell

T = os.environ["T"]
DAY_S = 86400
# This outlasts the usual pause before a retry.
NUDGE_S = 31
SERVER_CONFIG = {
    # A new server would otherwise wait ten seconds for its vote.
    "autopilot": {"server_stabilization_time": "1s"},
    # The journal of removed rows gets 1/128 of this.  By default, it fills up with 2,700 jobs.
    "limits": {"stream_memory": 16 << 20},
}


class NotYet(OSError):
    """A condition does not hold, but may do so later."""


def require(condition, problem):
    if not condition:
        raise NotYet(problem)


def read_file(*path):
    with open(os.path.join(*path)) as file:
        return file.read()


class Host(Node):
    """A host with an agent.  It is on while that agent runs."""

    def __init__(self, name, dc, is_server):
        super().__init__(name)
        self.dc, self.is_server = dc, is_server
        self.number = int(name[len("node"):])
        self.data = os.path.join(T, name, "data")
        self.config = {}
        self.on = False

    def boot(self, *options, **more_config):
        with open(os.path.join(T, self.name, "consul.json"), "w") as file:
            json.dump(dict(self.config, **more_config), file)
        shell("boot", self, *options)
        self.on = True

    def stop(self, how="stop_agent"):
        shell(how, self)
        self.api.close()
        self.on = False

    def processes(self):
        """Returns the process IDs of discod and its children."""
        parent = read_file(T, self.name, "run/discod.pid").strip()
        children = read_file("/proc", parent, "task", parent, "children").split()
        return [int(pid) for pid in [parent] + children]

    def discoctl(self, *arguments):
        """Runs discoctl as root on the Unix socket, and returns its output."""
        done = subprocess.run(
            [os.environ["BIN"] + "/discoctl", *arguments], capture_output=True, text=True,
            stdin=subprocess.DEVNULL, env={
                "CONSUL_HTTP_ADDR": "unix://%s/%s/run/disco.sock" % (T, self),
                "LD_PRELOAD": T + "/machine.so", "MACHINE": T + "/machine"})
        require(done.returncode == 0, "%s: discoctl %s: %s" % (self, arguments[0], done.stderr))
        return done.stdout.strip()


class Clock:
    """Advances the wall clock and the monotonic clock of all hosts at once; see machine.c."""

    def __init__(self, hosts):
        self.hosts = hosts
        with open(T + "/machine", "r+b") as file:
            self.skipped_s = ctypes.c_int64.from_buffer(mmap.mmap(file.fileno(), 0), 16)

    def day(self):
        return self.skipped_s.value // DAY_S

    def skip(self, seconds):
        """The signals interrupt epoll_wait(2), so that each daemon notices its expired timers."""
        self.skipped_s.value += seconds
        for host in self.hosts:
            host.api.close()
            for pid in host.processes() if host.on else []:
                try:
                    os.kill(pid, signal.SIGSTOP)
                    os.kill(pid, signal.SIGCONT)
                except ProcessLookupError:
                    pass

    def until(self, attempt, *arguments):
        """
        Returns the attempt's result as soon as it raises no error.  Meanwhile the clocks get
        nudges, which shorten the daemons' pauses.  A nudge also makes calls time out, so the
        nudges become rarer until even a busy machine can finish its work between two of them.
        """
        began = time.monotonic()
        nudge_at = 2
        while True:
            try:
                return attempt(*arguments)
            except ERRORS as error:
                waited = time.monotonic() - began
                if waited > HANGS_S:
                    raise Failure("day %d: %s: %s" % (self.day(), attempt.__name__, error))
            if waited > nudge_at:
                self.skip(NUDGE_S)
                nudge_at = waited * 1.5 + 1
            time.sleep(min(0.05 + waited / 5, 1))


class Datacenter:
    """Some servers and one client.  The first server takes the administrator's requests."""

    def __init__(self, cluster, name, numbers):
        self.cluster, self.name = cluster, name
        self.hosts = [Host("node%d" % n, self, n != numbers[-1]) for n in numbers]
        *self.servers, self.client = self.hosts
        self.first = self.servers[0]

    def __repr__(self):
        return self.name

    def get(self, path):
        return self.first.get(path, self.cluster.admin)

    def read(self, path):
        return self.cluster.until(self.get, path)

    def write(self, path, body=None, method="PUT"):
        """Repeats the request until it succeeds."""
        return self.cluster.until(self.first.put, path, self.cluster.admin, body, method)

    def active_root(self):
        return self.get("connect/ca/roots")["ActiveRootID"]

    def enroll(self, host):
        role = ["-server"] if host.is_server else []
        ticket = self.cluster.until(self.first.discoctl, "ticket", "-node=" + host.name, *role)
        host.boot("-ticket", ticket, *role)

    def is_complete(self):
        """Requires that all servers vote, and that all hosts are alive in the catalog."""
        voters = [s for s in self.get("operator/raft/configuration")["Servers"] if s["Voter"]]
        require(len(voters) == len(self.servers), "%s has %d voters" % (self, len(voters)))
        alive = {check["Node"] for check in self.get("health/state/passing")
                 if check["CheckID"] == "serfHealth"}
        require(alive == {host.name for host in self.hosts}, "%s has only %s" % (self, alive))

    def has_lost(self, host):
        """Requires that gossip has noticed the host's failure, so that its days begin to count."""
        for viewer in filter(lambda viewer: viewer.on, self.hosts):
            require(all(member["Status"] != 1 or member["Name"] != host.name
                        for member in viewer.get("agent/members", self.cluster.admin)),
                    "%s is alive for %s" % (host, viewer))
        # The WAN pool takes longer to notice, and a key rotation includes it.
        for dc in self.cluster.datacenters if host.is_server else ():
            require(all(member["Status"] != 1 or member["Name"].split(".")[0] != host.name
                        for member in dc.get("agent/members?wan=1")),
                    "%s is alive in the WAN pool of %s" % (host, dc))

    def root_and_key(self):
        """Returns the active root certificate and its key, from the files of a server."""
        end = "-----END CERTIFICATE-----\n"
        return (read_file(self.first.data, "secure/ca.pem").split(end)[0] + end,
                read_file(self.first.data, "secure/ca-key.pem"))

    def destroy(self):
        for host in self.hosts:
            host.stop("crash_host")
            shutil.rmtree(host.data)


class Cluster:
    """The two datacenters.  The secondary is None between a promotion and its rebuilding."""

    def __init__(self, voters):
        size = voters + 1
        self.datacenters = [Datacenter(self, "dc1", range(1, size + 1)),
                            Datacenter(self, "dc2", range(size + 1, 2 * size + 1))]
        self.hosts = [host for dc in self.datacenters for host in dc.hosts]
        self.clock = Clock(self.hosts)
        self.until = self.clock.until
        self.primary, self.secondary = self.datacenters[0], None
        self.partitioned = False
        self.configure(self.primary)
        self.primary.first.boot("-server", "-bootstrap-expect=1")
        self.admin = json.loads(read_file(self.primary.first.data, "secure/state.json"))["master"]
        self.primary.write("acl/policy", {
            "Name": "replication", "Rules": 'acl = "write" operator = "write"'})
        self.complete(self.primary)
        self.add_secondary()

    def other(self, dc):
        return next(other for other in self.datacenters if other is not dc)

    def running(self):
        return [host for host in self.hosts if host.on]

    def connected(self, dc, other):
        return dc is other or not self.partitioned

    def configure(self, dc, **server_config):
        for host in dc.hosts:
            host.config = {"datacenter": dc.name, "primary_datacenter": self.primary.name,
                           "retry_join": [server.name for server in dc.servers],
                           "connect": {"proxyd": True}}
        for host in dc.servers:
            host.config.update(SERVER_CONFIG, **server_config,
                               retry_join_wan=[server.name for server in self.other(dc).servers])

    def complete(self, dc):
        for host in dc.hosts[1:]:
            dc.enroll(host)
        self.until(dc.is_complete)

    def add_secondary(self):
        def has_replicated():
            status = dc.first.get("acl/replication", "")
            require(status["ReplicatedIndex"] and status["ReplicatedTokenIndex"], status)

        dc, source = self.other(self.primary), self.primary.first.data
        token = self.primary.write("acl/token", {"Policies": [{"Name": "replication"}]})
        self.configure(dc, acl={"enable_token_replication": True,
                                "tokens": {"replication": token["SecretID"]}})
        root, key = self.primary.root_and_key()
        dc.first.boot(
            server=True, bootstrap_expect=1,
            encrypt=json.loads(read_file(source, "serf/remote.keyring"))[0],
            connect={"proxyd": True, "ca_config": {"root_cert": root, "private_key": key}})
        self.until(has_replicated)
        token = dc.write("acl/token", {"Local": True, "NodeIdentities": [
            {"NodeName": dc.first.name, "Datacenter": dc.name}]})
        self.until(dc.first.discoctl, "acl", "set-agent-token", "agent", token["SecretID"])
        self.until(dc.first.discoctl, "tls", "join-primary")
        dc.first.stop()
        dc.first.boot()
        self.complete(dc)
        self.secondary = dc

    def promote(self):
        """Destroys the primary, and restarts the secondary's hosts as the new primary."""
        self.primary.destroy()
        self.primary, self.secondary = self.secondary, None
        for host in self.primary.hosts:
            host.config["primary_datacenter"] = self.primary.name
            host.stop()
            host.boot()
            self.until(self.primary.is_complete)

    def readmit_secondary(self):
        """Gives the primary's root to a secondary that has missed the removal of its own."""
        def has_moved():
            require("has no certificate" not in dc.first.discoctl("tls", "list"),
                    "a host of %s still uses the old root" % dc)

        dc = self.secondary
        root, key = self.primary.root_and_key()
        dc.write("connect/ca/configuration", {
            "Provider": "consul", "Config": {"RootCert": root, "PrivateKey": key}})
        self.until(has_moved)
        self.until(dc.first.discoctl, "tls", "join-primary")

    def partition(self):
        for host in self.primary.hosts:
            for other in self.secondary.hosts:
                shell("cut_link", host, other)
        self.partitioned = True

    def heal(self):
        shell("heal_all")
        self.partitioned = False
