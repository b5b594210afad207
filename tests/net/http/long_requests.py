"""
Sweeps the length of requests up to and past apid's limit, for net/http/long-requests.

Usage: long_requests.py PORT STEP SEED.  Port 8501 uses TLS.  STEP is the distance in
bytes between two lengths near the limit.
"""
import collections
import random
import socket
import ssl
import sys
import threading

from told import DEADLINE_S, told

PORT, STEP, SEED = map(int, sys.argv[1:])
LIMIT, FIELD_COST = 16384, 64   # as apid(8) states them
REFUSALS = (414, 431)
TLS = ssl.SSLContext(ssl.PROTOCOL_TLS_CLIENT)
TLS.check_hostname, TLS.verify_mode = False, ssl.CERT_NONE
HOST = "Host: localhost"
NODES, KEY = "/v1/catalog/nodes", "/v1/kv/swept"
CHUNKED = "Transfer-Encoding: chunked"
SHORT = f"GET /v1/status/leader HTTP/1.1\r\n{HOST}\r\n\r\n"

# The "@" in a shape is replaced by as many letters as give the wanted length.
Shape = collections.namedtuple("Shape", "name line fields status body trailer behind",
                               defaults=(200, 0, (), 0))
SHAPES = [
    Shape("a path", "GET /v1/kv/@ HTTP/1.1", [HOST], 404),
    Shape("a path without fields", "GET /v1/kv/@ HTTP/1.0", [], 404),
    Shape("a query without fields that ends in a value", f"GET {NODES}?stale&x=@ HTTP/1.0", []),
    Shape("a query without fields that ends in a name", f"GET {NODES}?x=@&stale HTTP/1.0", []),
    Shape("a query without the required Host", f"GET {NODES}?x=@&stale HTTP/1.1", [], 400),
    Shape("a query of 15 parameters", f"GET {NODES}?{'t=1&' * 14}x=@ HTTP/1.1", [HOST]),
    Shape("a query of 64 parameters", f"GET {NODES}?x=@{'&t' * 63} HTTP/1.1", [HOST]),
    Shape("one long field", f"GET {NODES} HTTP/1.1", [HOST, "X-Long: @"]),
    Shape("a field without a value", f"GET {NODES}?x=@&stale HTTP/1.1", [HOST, "X-Empty:"]),
    Shape("50 fields", f"GET {NODES}?x=@ HTTP/1.1", [HOST] + [f"X-{i}: {i}" for i in range(49)]),
    Shape("cookies", f"GET {NODES} HTTP/1.1", [HOST, "Cookie: " + "a=1; " * 100 + "b=@"]),
    Shape("a read with requests behind it", f"GET {NODES}?x=@&stale HTTP/1.1", [HOST], behind=40),
    Shape("a write without fields", f"DELETE {KEY}?x=@&y HTTP/1.0", []),
    Shape("a write with a small body", f"PUT {KEY}?x=@ HTTP/1.1", [HOST], body=20),
    Shape("a write with a large body", f"PUT {KEY} HTTP/1.1", [HOST, "X-Long: @"], body=30000),
    Shape("a write in chunks", f"PUT {KEY}?x=@ HTTP/1.1", [HOST, CHUNKED], body=9000),
    Shape("a write with a trailer", f"PUT {KEY} HTTP/1.1", [HOST, CHUNKED], body=20,
          trailer=["X-Sum: @"]),
    Shape("a write with requests behind it", f"PUT {KEY}?x=@ HTTP/1.1", [HOST], body=20, behind=40),
]
# The response to each of these has the long text in a field, so half the limit is enough.
ECHOES = [
    Shape("a redirect", "GET /v1//catalog/service/@ HTTP/1.1", [HOST], 301),
    Shape("a reason", "GET /v1/agent/health/service/name/@ HTTP/1.1", [HOST], 404),
]


class Connection:
    def __init__(self):
        self.socket = socket.create_connection(("127.0.0.1", PORT), DEADLINE_S)
        self.socket.setsockopt(socket.IPPROTO_TCP, socket.TCP_NODELAY, 1)
        if PORT == 8501:
            self.socket = TLS.wrap_socket(self.socket)
        self.reader = self.socket.makefile("rb")

    def close(self):
        self.reader.close()
        self.socket.close()

    def send(self, text):
        try:
            self.socket.sendall(text.encode())
        except OSError:
            pass                # The refusal can come before the request has been sent.

    def response(self):
        """Returns the status and the body.  The status is None if the connection has ended."""
        try:
            status, length = self.reader.readline().split()[1:2], 0
            while line := self.reader.readline().strip():
                if line.lower().startswith(b"content-length:"):
                    length = int(line.split()[1])
            return int(status[0]) if status else None, self.reader.read(length).decode()
        except (ConnectionError, ssl.SSLError):
            return None, ""

    def request(self, method, target, body=""):
        lines = [f"{method} {target} HTTP/1.1", HOST, f"Content-Length: {len(body)}"]
        self.send(section(lines) + body)
        return self.response()


def section(lines):
    return "".join(line + "\r\n" for line in lines) + "\r\n"


def compose(shape, size, value):
    """Returns a request of this size by apid(8)'s count, or the shortest one of the shape."""
    fields, body = list(shape.fields), value
    if CHUNKED in fields:
        chunks = (value[i:i + 4000] for i in range(0, len(value), 4000))
        body = "".join(f"{len(chunk):x}\r\n{chunk}\r\n" for chunk in chunks)
        body += "0\r\n" + section(shape.trailer)
    elif value:
        fields.append(f"Content-Length: {len(value)}")
    counted = [shape.line, *fields, *shape.trailer]
    letters = size - len(section(counted)) - FIELD_COST * (len(counted) - 1) + 1
    letters -= len("\r\n") if shape.trailer else 0
    return (section([shape.line, *fields]) + body).replace("@", "a" * max(1, letters))


def fault(shape, size, sure_up_to):
    """Sends one request, and returns what is wrong with its outcome, or None."""
    method = shape.line.split()[0]
    value = f"{size} {shape.name}"[:shape.body].ljust(shape.body, ".")
    if method == "DELETE":
        bystander.request("PUT", KEY, "x")
    connection = Connection()
    # Python 3.13 leaves the error of a failed TLS write in its thread, and would raise it
    # in a later read of the bystander.
    sender = threading.Thread(target=connection.send,
                              args=[compose(shape, size, value) + SHORT * shape.behind])
    sender.start()
    sender.join()
    status = connection.response()[0]
    served = status == shape.status
    behind = [connection.response()[0] for _ in range(shape.behind if served else 0)]
    connection.close()
    if not served and (status not in REFUSALS or size <= sure_up_to):
        return f"status {status}"
    # A 32-bit system counts less for a field.
    if status < 400 and size > LIMIT + FIELD_COST * (len(shape.fields) + 2):
        return "served beyond the limit"
    if set(behind) - {200}:
        return f"statuses {behind} behind it"
    if method != "GET" and (bystander.request("GET", KEY + "?raw")[1] == value) != served:
        return f"status {status}, which does not match what is stored"
    return None


def sweep(shape, sure_up_to):
    start = rng.randrange(STEP)
    sizes = [*range(start, 24000, STEP * 40), sure_up_to, sure_up_to + 1,
             *range(sure_up_to - 700 + start, sure_up_to + 2500, STEP)]
    faults = ((size, why) for size in sizes if (why := fault(shape, size, sure_up_to)))
    first = next(faults, None)
    told(first is None, f"port {PORT}: {shape.name}: {len(sizes)} lengths are served or refused",
         first)


rng = random.Random(SEED)
bystander = Connection()
for each in SHAPES + ECHOES:
    sweep(each, LIMIT // 2 if each in ECHOES else LIMIT)
    # After a crash the sweep stops, because each further one delays the restart.
    connected = bystander.request("GET", NODES)[0] == 200
    if not connected:
        break
told(connected, f"port {PORT}: another client stays connected")
