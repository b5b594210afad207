"""HTTP and RPC clients for the model test."""
import base64
import collections
import http.client
import json
import socket
import struct

HANGS_S = 180
# error is "" for success.  body is decoded, or is text if it is not JSON.
Response = collections.namedtuple("Response", "error body")

NUMBERS = dict(zip(range(0xca, 0xd4), "fdBHIQbhiq"))
TEXTS = {0xc4: "B", 0xc5: "H", 0xc6: "I", 0xd9: "B", 0xda: "H", 0xdb: "I"}
CONSTANTS = {0xc0: None, 0xc2: False, 0xc3: True}


def pack(v):
    if v is None or isinstance(v, bool):
        return {None: b"\xc0", False: b"\xc2", True: b"\xc3"}[v]
    if isinstance(v, int):
        return struct.pack(">Bq", 0xd3, v)
    if isinstance(v, float):
        return struct.pack(">Bd", 0xcb, v)
    if isinstance(v, (str, bytes)):
        v = v.encode() if isinstance(v, str) else v
        return struct.pack(">BI", 0xdb, len(v)) + v
    if isinstance(v, list):
        return struct.pack(">BI", 0xdd, len(v)) + b"".join(map(pack, v))
    return struct.pack(">BI", 0xdf, len(v)) + b"".join(pack(k) + pack(x) for k, x in v.items())


def unpack(f):
    def number(code):
        return struct.unpack(">" + code, f.read(struct.calcsize(code)))[0]

    first = f.read(1)
    if not first:
        raise EOFError("the server closed the connection")
    b = first[0]
    if b < 0x80 or b >= 0xe0:
        return b if b < 0x80 else b - 256
    if b in CONSTANTS:
        return CONSTANTS[b]
    if b in NUMBERS:
        return number(NUMBERS[b])
    if b in TEXTS or 0xa0 <= b < 0xc0:
        return f.read(number(TEXTS[b]) if b in TEXTS else b & 31).decode("latin-1")
    n = b & 15 if b < 0xa0 else number("I" if b & 1 else "H")
    if b < 0x90 or b >= 0xde:
        return dict((unpack(f), unpack(f)) for _ in range(n))
    return [unpack(f) for _ in range(n)]


class Client:
    """One connection to the HTTP API of this host, and one to its RPC port."""

    def __init__(self, address):
        self.address = address
        self.web = http.client.HTTPConnection("127.0.0.1", 8500, timeout=HANGS_S)
        self.stream = None

    def http(self, secret, method, path, body=None):
        if body is not None and not isinstance(body, bytes):
            body = json.dumps(body, default=lambda b: base64.b64encode(b).decode()).encode()
        self.web.request(method, path, body, {"X-Consul-Token": secret} if secret else {})
        r = self.web.getresponse()
        text = r.read().decode("latin-1")
        try:
            value = json.loads(text) if text else None
        except ValueError:
            value = text
        if r.status >= 400:
            self.web.close()
        return Response(f"status {r.status}" if r.status >= 300 else "", value)

    def rpc(self, secret, method, body):
        if self.stream is None:
            with socket.create_connection((self.address, 8300), HANGS_S) as s:
                self.stream = s.makefile("rwb")
            self.stream.write(b"\0")
        self.stream.write(pack({"ServiceMethod": method, "Seq": 1}) +
                          pack({"Datacenter": "dc1", "Token": secret, **body}))
        self.stream.flush()
        response = Response(unpack(self.stream)["Error"], unpack(self.stream))
        # The server may close the connection after an error.
        if response.error:
            self.stream.close()
            self.stream = None
        return response
