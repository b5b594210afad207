"""
A Python test's access to its hosts: sockets in their network namespaces, HTTP, DNS,
and the shell functions of the script that started the test.
"""
import ctypes
import http.client
import json
import os
import socket
import struct
import sys
import threading
import time

CLONE_NEWNET = 0x40000000
HANGS_S = int(os.environ["HANGS_S"])
LIBC = ctypes.CDLL(None, use_errno=True)
ERRORS = (OSError, http.client.HTTPException)


class Refused(OSError):
    """An agent has responded with an error."""


class Failure(Exception):
    """The test cannot go on."""


def shell(*words):
    """Runs a command in the test's script, and waits for it; see driver.sh."""
    print("\t".join(map(str, words)), flush=True)
    if not sys.stdin.readline():
        raise Failure("the script has ended")


def background(function, *arguments):
    threading.Thread(target=function, args=arguments, daemon=True).start()


def awaited(function, *arguments, **options):
    """Returns the function's result as soon as it raises no error."""
    end = time.monotonic() + HANGS_S
    while True:
        try:
            return function(*arguments, **options)
        except ERRORS as error:
            if time.monotonic() > end:
                raise Failure("%s%r: %s" % (function.__name__, arguments[:2], error))
            time.sleep(0.3)


class Connection(http.client.HTTPConnection):
    """A persistent connection to the HTTP API of a host."""

    def __init__(self, node, timeout):
        super().__init__("127.0.0.1", 8500, timeout)
        self.node = node

    def connect(self):
        self.sock = self.node.connect(self.port, self.timeout)

    def send_request(self, method, path, token, body=None):
        """Returns the body and the index of the response."""
        if body is not None and not isinstance(body, bytes):
            body = json.dumps(body).encode()
        try:
            self.request(method, "/v1/" + path, body, {"X-Consul-Token": token})
            response = self.getresponse()
            text = response.read()
        except ERRORS:
            self.close()
            raise
        if response.status != 200:
            raise Refused("status %d: %s" % (response.status, text[:200].decode().strip()))
        return text, int(response.getheader("X-Consul-Index", 0))


class Node:
    """A host.  Only the main thread may use get() and put()."""

    def __init__(self, name):
        self.name = name
        self.namespace = os.environ["TAG"] + name
        self.address = "10.0.0.%d" % (int(name[len("node"):]) + 1)
        self.api = Connection(self, HANGS_S)

    def __repr__(self):
        return self.name

    def inside(self, function, *arguments):
        """Calls the function while this thread is in the host's network namespace."""
        def enter(file):
            if LIBC.setns(file.fileno(), CLONE_NEWNET) != 0:
                raise Failure("setns: " + os.strerror(ctypes.get_errno()))

        with open("/proc/thread-self/ns/net") as home, open("/run/netns/" + self.namespace) as host:
            enter(host)
            try:
                return function(*arguments)
            finally:
                enter(home)

    def connect(self, port, timeout=HANGS_S):
        sock = self.inside(socket.create_connection, ("127.0.0.1", port), timeout)
        sock.setsockopt(socket.IPPROTO_TCP, socket.TCP_NODELAY, 1)
        return sock

    def serve(self, port, handle):
        """Listens on all addresses.  Each connection is passed to handle(), and then closed."""
        def accept(listener):
            while True:
                with listener.accept()[0] as conn:
                    try:
                        handle(conn)
                    except OSError:
                        pass

        background(accept, self.inside(socket.create_server, ("", port)))

    def get(self, path, token):
        return json.loads(self.api.send_request("GET", path, token)[0])

    def put(self, path, token, body=None, method="PUT"):
        return json.loads(self.api.send_request(method, path, token, body)[0] or "null")

    def rpc_peers(self):
        """Returns the addresses of the servers to which this host has connections."""
        with self.inside(open, "/proc/thread-self/net/tcp") as file:
            peers = [row[2].split(":") for row in map(str.split, file) if row[3] == "01"]
        return {socket.inet_ntoa(struct.pack("=I", int(address, 16)))
                for address, port in peers if int(port, 16) == 8300}

    def resolve(self, name):
        """Returns the sorted IPv4 addresses of a name.  It uses TCP, so none is left out."""
        labels = b"".join(bytes([len(label)]) + label.encode() for label in name.split("."))
        query = struct.pack("!6H", 1, 0, 1, 0, 0, 0) + labels + struct.pack("!BHH", 0, 1, 1)
        with self.connect(8600) as sock, sock.makefile("rb") as reader:
            sock.sendall(struct.pack("!H", len(query)) + query)
            reply = reader.read(int.from_bytes(reader.read(2), "big"))
        if len(reply) < len(query) or reply[3] & 15 not in (0, 3):
            raise Refused("the DNS response begins with %s" % reply[:12].hex())
        addresses, at = [], len(query)
        for _ in range(int.from_bytes(reply[6:8], "big")):
            while 0 < reply[at] < 0xc0:
                at += 1 + reply[at]
            at += 2 if reply[at] else 1
            addresses.append(socket.inet_ntoa(reply[at + 10:at + 14]))
            at += 14
        return sorted(addresses)
