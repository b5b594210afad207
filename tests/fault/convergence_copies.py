"""
The copies that the convergence test compares with the servers' data.

Each class has actual(), which returns what the copy holds, and expected(), which derives the
same from consistent reads.  None of them makes the agent fetch its copy again.
"""
import json
import os
import re
import ssl
import subprocess
import time

from convergence_data import ALIASED, APP_PORT, CALLERS, INSTANCE_PORT, OPEN_PORT
from driver import ERRORS, Connection, awaited, background

SIDECAR_PORT, UPSTREAM_PORT = 21000, 9191
STAMP = re.compile(rb"stamp-(\d+)")


def with_options(path, *options):
    return path + ("&" if "?" in path else "?") + "&".join(filter(None, options))


def healthy_addresses(rows):
    return sorted(row["Service"]["Address"] for row in rows
                  if all(check["Status"] != "critical" for check in row["Checks"]))


def versions(rows):
    """Reduces rows to their indexes, because discoctl watch prints other fields than the API."""
    return [sorted(re.findall(r"ModifyIndex.: (\d+)", json.dumps(row))) for row in rows]


class Copy:
    """A copy on a node of data in the datacenter dc."""
    regression, detail = None, ""

    def __init__(self, node, dc, what):
        self.node, self.dc, self.name = node, dc, "%s: %s" % (node, what)


class ListCopy(Copy):
    """A copy of the response to a path.  The token is a pair of a name and a secret."""

    def __init__(self, node, dc, what, path, token):
        super().__init__(node, dc, "%s with the token %s" % (what, token[0]))
        self.path, self.secret = path, token[1]
        self.body, self.position, self.error = b"null", 0, None

    def expected(self, read):
        return read(self.dc, self.path, self.secret)

    def actual(self):
        if self.error:
            raise self.error
        return json.loads(self.body)

    def receive(self, body):
        """Stores a watcher's result.  Its stamps must follow the datacenter's timeline."""
        stamp = STAMP.search(body)
        if stamp:
            try:
                self.position = self.dc.timeline.index(int(stamp[1]), self.position)
            except ValueError:
                self.regression = "stamp %d after stamp %d" % (
                    int(stamp[1]), self.dc.timeline[self.position])
        self.body = body


class Cached(ListCopy):
    """A request with ?cached that does not block."""

    def __init__(self, node, dc, path, token):
        self.request = with_options(path, "cached", dc.option_for(node))
        super().__init__(node, dc, self.request, path, token)

    def actual(self):
        return self.node.get(self.request, self.secret)


class Watcher(ListCopy):
    """A blocking query that is repeated, as a library would."""

    def __init__(self, node, dc, path, mode, token):
        self.request = with_options(path, mode, dc.option_for(node), "wait=10m")
        super().__init__(node, dc, self.request, path, token)
        background(self.follow)

    def follow(self):
        connection, index = Connection(self.node, None), 0
        while True:
            try:
                # A current copy gets no response, so a plain read shows that the error is over.
                if self.error:
                    connection.send_request("GET", self.request, self.secret)
                    self.error = None
                body, index = connection.send_request(
                    "GET", "%s&index=%d" % (self.request, index), self.secret)
            except ERRORS as error:
                self.error = error
                time.sleep(1)
                # A request cannot say which history its index is from.  Libraries drop the
                # index after every error, but that would hide responses that go back in time.
                if self.position < self.dc.history_start:
                    index = 0
                continue
            self.receive(body)
            self.detail = " at index %d" % index


class WatchCommand(ListCopy):
    """discoctl watch, with a handler that passes each result on."""

    def __init__(self, node, dc, path, options, token):
        super().__init__(node, dc, "discoctl watch " + options, path, token)
        self.options = options.split()
        background(self.follow)

    def follow(self):
        with open(os.path.join(os.environ["T"], self.node.name, "log/watch.log"), "a") as log:
            process = subprocess.Popen(
                ["ip", "netns", "exec", self.node.namespace, os.environ["BIN"] + "/discoctl",
                 "watch", "-token=" + self.secret, "-shell=false", *self.options, "cat"],
                stdin=subprocess.DEVNULL, stdout=subprocess.PIPE, stderr=log)
        for line in process.stdout:
            if line.strip():
                self.receive(line)
        self.error = OSError("the command has ended with status %d" % process.wait())

    def expected(self, read):
        return versions(super().expected(read))

    def actual(self):
        return versions(super().actual() or [])


class Dns(Copy):
    def __init__(self, node, dc, service):
        self.service, self.domain = service, "%s.service.%s.consul" % (service, dc.name)
        super().__init__(node, dc, "DNS for " + self.domain)

    def expected(self, read):
        return healthy_addresses(read(self.dc, "health/service/" + self.service))

    def actual(self):
        return self.node.resolve(self.domain)


class Alias(Copy):
    def __init__(self, node, dc):
        super().__init__(node, dc, "the alias check")
        awaited(node.put, "agent/check/register", dc.admin,
                {"Name": "alias", "AliasNode": ALIASED, "AliasService": "web"})

    def expected(self, read):
        return next(check["Status"] for check in read(self.dc, "health/node/" + ALIASED)
                    if check["CheckID"] == "web")

    def actual(self):
        return self.node.get("agent/checks", self.dc.admin)["alias"]["Status"]


class Externals(Copy):
    """The agents' copies of the definitions show in the results that they write."""

    def __init__(self, target, dc):
        super().__init__(target, dc, "the external checks of this host")
        target.serve(OPEN_PORT, lambda conn: None)

    def expected(self, read):
        return ["passing" if check["Definition"]["TCP"].endswith(str(OPEN_PORT)) else "critical"
                for check in read(self.dc, "health/checks/ext")]

    def actual(self):
        return [check["Status"] for check in self.dc.read("health/checks/ext")]


class Upstream(Copy):
    """
    The instances that a sidecar has.  Each of them is this test, which closes the connection,
    so the sidecar tries them all.
    """

    def __init__(self, node, dc):
        super().__init__(node, dc, "the sidecar's instances")
        self.tried = set()
        node.serve(INSTANCE_PORT, lambda conn: self.tried.add(conn.getsockname()[0]))
        awaited(node.put, "agent/service/register", dc.admin, {
            "Name": "api-proxy", "Kind": "connect-proxy", "Port": SIDECAR_PORT,
            "Proxy": {"DestinationServiceName": "api", "LocalServicePort": APP_PORT, "Upstreams": [
                {"DestinationName": "db", "LocalBindPort": UPSTREAM_PORT}]}})

    def expected(self, read):
        return healthy_addresses(read(self.dc, "health/connect/db"))

    def actual(self):
        self.tried.clear()
        with self.node.connect(UPSTREAM_PORT) as sock:
            try:
                sock.recv(1)
            except ConnectionResetError:
                pass
        return sorted(self.tried.copy())


class Intentions(Copy):
    """The callers that a copy of the intentions allows."""

    def expected(self, read):
        return [caller for caller in CALLERS if read(
            self.dc, "connect/intentions/check?destination=api&source=" + caller)["Allowed"]]

    def actual(self):
        return list(filter(self.allows, CALLERS))


class Authorize(Intentions):
    def __init__(self, node, dc):
        super().__init__(node, dc, "agent/connect/authorize")
        self.domain = awaited(node.get, "connect/ca/roots", dc.admin)["TrustDomain"]

    def allows(self, caller):
        uri = "spiffe://%s/ns/default/dc/%s/svc/%s" % (self.domain, self.dc.name, caller)
        return self.node.put("agent/connect/authorize", self.dc.admin,
                             {"Target": "api", "ClientCertURI": uri}, "POST")["Authorized"]


class Inbound(Intentions):
    """The callers that can connect to the sidecar that Upstream has registered."""

    def __init__(self, node, dc):
        super().__init__(node, dc, "the sidecar's intentions")
        node.serve(APP_PORT, lambda conn: conn.sendall(b"x"))
        self.contexts = {caller: self.context(caller) for caller in CALLERS}

    def context(self, caller):
        leaf = awaited(self.node.get, "agent/connect/ca/leaf/" + caller, self.dc.admin)
        path = os.path.join(os.environ["T"], "leaf.pem")
        with open(path, "w") as file:
            file.write(leaf["CertPEM"] + "\n" + leaf["PrivateKeyPEM"])
        context = ssl.SSLContext(ssl.PROTOCOL_TLS_CLIENT)
        context.check_hostname, context.verify_mode = False, ssl.CERT_NONE
        context.load_cert_chain(path)
        return context

    def allows(self, caller):
        with self.node.connect(SIDECAR_PORT) as sock:
            try:
                with self.contexts[caller].wrap_socket(sock) as tls:
                    return tls.recv(1) == b"x"
            except (ssl.SSLError, ConnectionError):
                return False


class Replica(Copy):
    """A list that a secondary datacenter replicates.  Its indexes are the secondary's own."""

    def __init__(self, node, primary, path, fields):
        super().__init__(node, primary, "the replica of " + path)
        self.path, self.fields = path, fields

    def project(self, rows):
        return sorted([row.get(field) for field in self.fields] for row in rows)

    def expected(self, read):
        return self.project(read(self.dc, self.path))

    def actual(self):
        return self.project(self.node.get(self.path, self.dc.admin))
