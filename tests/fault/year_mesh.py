"""
The workloads of the year test: services that stay on every host, and jobs that come and go.

Each host has a service api-HOST, which responds with the host's name.  It also has three
callers, each with an upstream for every host.  Intentions allow blue and green in turn, so a
caller that is denied has worked a step earlier.  No intention ever allows the intruder.
"""
import itertools

from driver import Failure, Refused
from year_cluster import NotYet, require

CALLERS = ["blue", "green", "intruder"]
API_PORT = 7001
CALL_S = 10


def upstream(target, port):
    return {"DestinationName": "api-" + target.name, "Datacenter": target.dc.name,
            "LocalBindPort": port}


def with_sidecar(name, upstreams=(), port=0):
    return {"Name": name, "Port": port,
            "Connect": {"SidecarService": {"Proxy": {"Upstreams": list(upstreams)}}}}


def port_of(caller, target):
    return 9000 + 100 * CALLERS.index(caller) + target.number


def call(host, port):
    """Returns the name of the host that responds, or "" if the sidecar closes the connection."""
    try:
        with host.connect(port, CALL_S) as sock:
            return sock.recv(64).decode()
    except ConnectionResetError:
        return ""


def is_refused(host, token):
    """Requires that the agent rejects the token, or the lack of one."""
    try:
        host.get("agent/connect/ca/leaf/intruder" if token == "" else "acl/token/self", token)
    except Refused as error:
        if str(error).startswith("status 403"):
            return
        raise
    raise NotYet("%s accepts the token '%s'" % (host, token))


class Residents:
    """The services that stay.  Those of one host share a token."""

    def __init__(self, cluster):
        self.cluster = cluster
        self.allowed = {}       # for each datacenter, the caller that its intentions allow
        for host in cluster.hosts:
            host.serve(API_PORT, lambda conn, name=host.name: conn.sendall(name.encode()))
        for dc in cluster.datacenters:
            self.install(dc)
        self.swap_intentions()

    def install(self, dc):
        cluster = self.cluster
        for host in dc.hosts:
            services = [with_sidecar("api-" + host.name, port=API_PORT)] + [
                with_sidecar(caller, [upstream(target, port_of(caller, target))
                                      for target in cluster.hosts]) for caller in CALLERS]
            token = cluster.primary.write("acl/token", {"ServiceIdentities": [
                {"ServiceName": service["Name"]} for service in services]})["SecretID"]
            for service in services:
                cluster.until(host.put, "agent/service/register", token, service)

    def swap_intentions(self):
        primary = self.cluster.primary
        allowed, denied = CALLERS[:2] if self.allowed.get(primary) != "blue" else CALLERS[1::-1]
        primary.write("config", {"Kind": "service-intentions", "Name": "*", "Sources": [
            {"Name": allowed, "Action": "allow"}, {"Name": denied, "Action": "deny"}]})
        self.allowed[primary] = allowed

    def check_path(self, host, target):
        if call(host, port_of("intruder", target)) != "":
            raise Failure("the intruder on %s has reached %s" % (host, target))
        for caller in CALLERS[:2]:
            got = call(host, port_of(caller, target))
            require(got == (target.name if caller == self.allowed[target.dc] else ""),
                    "%s on %s calls %s, and gets '%s'" % (caller, host, target, got))

    def check(self):
        """Waits until each path has the right outcomes, and returns the number of paths."""
        cluster = self.cluster
        if not cluster.partitioned:
            self.allowed[cluster.secondary] = self.allowed[cluster.primary]
        paths = [(host, target) for host in cluster.running() for target in cluster.running()
                 if cluster.connected(host.dc, target.dc)]
        for host, target in paths:
            cluster.until(self.check_path, host, target)
        for host in cluster.running():
            cluster.until(is_refused, host, "")
        return len(paths)


class Job:
    """A service with a name, a token, an intention and a sidecar of its own."""

    def __init__(self, number, host, target):
        self.name, self.host, self.target = "job-%d" % number, host, target
        self.port = 10000 + number % 10000
        self.intention = "connect/intentions/exact?source=%s&destination=api-%s" % (
            self.name, target)
        self.issuer = self.accessor = self.secret = None

    def works(self):
        """The cached read leaves an entry with the job's token in apid."""
        require(call(self.host, self.port) == self.target.name,
                "%s on %s does not reach %s" % (self.name, self.host, self.target))
        self.host.get("health/service/%s?cached" % self.name, self.secret)


class Jobs:
    """A scheduler.  It starts jobs on the hosts that can reach the primary."""

    def __init__(self, cluster, rng):
        self.cluster, self.rng = cluster, rng
        self.numbers = itertools.count(1)
        self.running, self.ended = [], []

    def hosts(self):
        cluster = self.cluster
        return [host for host in cluster.running() if cluster.connected(host.dc, cluster.primary)]

    def grant(self, job):
        """A job that calls only its own datacenter can get a local token."""
        local = self.rng.random() < 0.5 and job.target.dc is job.host.dc
        job.issuer = job.host.dc if local else self.cluster.primary
        token = job.issuer.write("acl/token", {
            "Description": job.name, "ServiceIdentities": [{"ServiceName": job.name}],
            "Local": local})
        job.accessor, job.secret = token["AccessorID"], token["SecretID"]
        self.cluster.primary.write(job.intention, {"Action": "allow"})

    def start(self, hosts):
        """Starts a job on each host.  The tokens come first, so that they replicate together."""
        jobs = [Job(next(self.numbers), host, self.rng.choice(self.hosts())) for host in hosts]
        for job in jobs:
            self.grant(job)
        for job in jobs:
            job.host.dc.read("acl/token/" + job.accessor)
            self.cluster.until(job.host.put, "agent/service/register", job.secret,
                               with_sidecar(job.name, [upstream(job.target, job.port)]))
        self.running += jobs

    def deregister(self, host, name):
        try:
            host.put("agent/service/deregister/" + name, self.cluster.admin)
        except Refused as error:
            if not str(error).startswith("status 404"):
                raise

    def end(self, job):
        """A host that is off keeps the job's sidecar, until sweep() finds it."""
        if job.host.on:
            self.cluster.until(self.deregister, job.host, job.name)
        job.issuer.write("acl/token/" + job.accessor, method="DELETE")
        self.cluster.primary.write(job.intention, method="DELETE")
        self.running.remove(job)
        self.ended.append(job)

    def churn(self):
        """Ends about half of the jobs, and starts a few."""
        for job in list(self.running):
            if self.cluster.connected(job.host.dc, self.cluster.primary) and self.rng.random() < .5:
                self.end(job)
        self.start(self.rng.choices(self.hosts(), k=self.rng.randint(1, 4)))

    def check(self):
        """Waits until the running jobs work."""
        cluster = self.cluster
        for job in self.running:
            if job.host.on and job.target.on and cluster.connected(job.host.dc, job.target.dc):
                cluster.until(job.works)

    def check_ended(self):
        """Call this after a step, when no agent may have the token in its cache any more."""
        for job in self.ended:
            if job.host in self.hosts():
                self.cluster.until(is_refused, job.host, job.secret)
        self.ended = []

    def sweep(self):
        """Ends all jobs, including those that a restore or a returning host has brought back."""
        def sweep_once():
            left = []
            for host in cluster.running():
                for name, service in host.get("agent/services", cluster.admin).items():
                    if name.startswith("job-") and not service.get("Kind"):
                        self.deregister(host, name)
            for dc in filter(None, (cluster.primary, cluster.secondary)):
                left += [name for name in dc.get("catalog/services") if name.startswith("job-")]
                for token in dc.get("acl/tokens"):
                    if token["Description"].startswith("job-"):
                        left.append("the token of " + token["Description"])
                        if token["Local"] or dc is cluster.primary:
                            dc.first.put("acl/token/" + token["AccessorID"], cluster.admin,
                                         method="DELETE")
                for row in dc.get("connect/intentions"):
                    if row["SourceName"].startswith("job-"):
                        left.append("the intention of " + row["SourceName"])
                        if dc is cluster.primary:
                            dc.first.put("connect/intentions/exact?source=%s&destination=%s" % (
                                row["SourceName"], row["DestinationName"]), cluster.admin,
                                method="DELETE")
            require(not left, "%d things are left, such as %s" % (len(left), left[:3]))

        cluster = self.cluster
        cluster.until(sweep_once)
        self.ended += self.running
        self.running = []
