"""
Agents that ask the servers for more than anybody needs, by the network's own
calls: costs.py HOST CASE.  A call is a header and a body of msgpack, one after
the other on a connection that began with a zero byte (docs/internals/protocol/rpc.md).
"""
import gzip
import hashlib
import http.client
import io
import json
import socket
import struct
import sys
import tarfile
import threading

sys.path.append("tests")
from told import told

HOST, HANGS_S, MB = sys.argv[1], 180, 1 << 20


def pack(v):
    if v is None:
        return b"\xc0"
    if isinstance(v, bool):
        return b"\xc3" if v else b"\xc2"
    if isinstance(v, int):
        return b"\xcf" + struct.pack(">Q", v)
    if isinstance(v, (str, bytes)):
        v = v.encode() if isinstance(v, str) else v
        return b"\xdb" + struct.pack(">I", len(v)) + v
    if isinstance(v, dict):
        return b"\xdf" + struct.pack(">I", len(v)) + b"".join(pack(k) + pack(x) for k, x in v.items())
    return b"\xdd" + struct.pack(">I", len(v)) + b"".join(map(pack, v))


class Call:
    """One call, whose answer is read when the caller likes."""
    def __init__(self, method, body, buffer=None):
        message = b"\0" + pack({"ServiceMethod": method, "Seq": 1}) + pack(body)
        self.s = socket.socket()
        if buffer:
            self.s.setsockopt(socket.SOL_SOCKET, socket.SO_RCVBUF, buffer)
        self.s.settimeout(HANGS_S)
        self.s.connect((HOST, 8300))
        try:
            self.s.sendall(message)
        except OSError:
            pass                        # refused before it was all there

    def read(self, least=1):
        got = b""
        try:
            while len(got) < least and (piece := self.s.recv(MB)):
                got += piece
        except OSError:
            pass
        return got

    def error(self):
        """The text behind "Error" in the header; "" if it succeeded."""
        got = self.read()
        at = got.find(b"\xa5Error") + 6
        if at < 6:
            return "no answer"
        c = got[at]
        if c & 0xe0 == 0xa0:
            return got[at + 1:at + 1 + (c & 31)].decode()
        size = {0xd9: 1, 0xda: 2, 0xdb: 4}[c]
        n = int.from_bytes(got[at + 1:at + 1 + size], "big")
        return got[at + 1 + size:at + 1 + size + n].decode()


def http_ask(method, path, body=None):
    c = http.client.HTTPConnection(HOST, 8500, timeout=HANGS_S)
    c.request(method, path, body)
    r = c.getresponse()
    return r.status, r.read().decode(errors="replace")


def alive(what):
    told(http_ask("GET", "/v1/catalog/nodes")[0] == 200, "others are served after " + what)


def refused(what, method, body, words):
    error = Call(method, body).error()
    told(words in error, "refused: %s: %s" % (what, error[:90]), error[:300])


def names():
    refused("a datacenter of 30 MB", "Catalog.Register", {"Datacenter": "x" * 30 * MB, "Node": "a", "Address": "b"}, "(limit: 255)")
    refused("one that there is not", "Catalog.ListNodes", {"Datacenter": "nowhere"}, "No path to datacenter")
    refused("a node of 5 MB", "Catalog.Register", {"Datacenter": "dc1", "Node": "x" * 5 * MB, "Address": "b"}, "(limit: 1024)")
    refused("a key of 5 MB", "KVS.Apply", {"Datacenter": "dc1", "Op": "set", "DirEnt": {"Key": "x" * 5 * MB}}, "(limit: 65536)")
    refused("an entry of 9 MB", "KVS.Apply", {"Datacenter": "dc1", "Op": "set", "DirEnt": {"Key": "a", "Value": b"x" * 9 * MB}}, "too large")
    alive("names that are too long")


def lists():
    op = {"KV": {"Verb": "set", "DirEnt": {"Key": "a", "Value": b"x"}}}
    refused("a transaction of 20,000", "Txn.Apply", {"Datacenter": "dc1", "Ops": [op] * 20000}, "(limit: 128)")
    refused("4 MB of short tags", "Catalog.Register", {"Datacenter": "dc1", "Node": "a", "Address": "b",
            "Service": {"Service": "web", "Tags": ["x"] * 700000}}, "too large")
    refused("10,000 checks", "Catalog.Register", {"Datacenter": "dc1", "Node": "a", "Address": "b",
            "Checks": [{"CheckID": str(i)} for i in range(10000)]}, "(limit: 1024)")
    refused("a thousand tags to look for", "Health.ServiceNodes", {"Datacenter": "dc1", "ServiceName": "web", "TagFilter": True,
            "ServiceTags": ["x"] * 1000}, "(limit: 64)")
    alive("lists that are too long")


def trees():
    """A tree of 12 MB, of which each of thirty wants a copy of its own, slowly."""
    told(all([http_ask("PUT", "/v1/kv/t/%d" % i, b"x" * 500000)[0] == 200 for i in range(24)]), "12 MB are written")
    get = {"KV": {"Verb": "get-tree", "DirEnt": {"Key": "t/"}}}
    for method in ("Txn.Read", "Txn.Apply"):
        refused("the tree 64 times in " + method, method, {"Datacenter": "dc1", "Ops": [get] * 64}, "too large")
    readers = [Call("KVS.List", {"Datacenter": "dc1", "Key": "t/", "Token": str(i)}, 65536) for i in range(30)]
    alive("thirty who read nothing yet")
    whole = []

    def one(c):
        whole.append(len(c.read(12000000)) >= 12000000)
    threads = [threading.Thread(target=one, args=(c,)) for c in readers]
    for t in threads:
        t.start()
    for t in threads:
        t.join()
    told(all(whole), "all of them have it in the end", whole.count(False))


def archive(state):
    meta = json.dumps({"Version": 1, "ID": "1-2-3", "Index": 2, "Term": 1, "Size": len(state)}).encode()
    sums = "".join("%s  %s\n" % (hashlib.sha256(b).hexdigest(), n) for n, b in (("meta.json", meta), ("state.bin", state))).encode()
    out = io.BytesIO()
    with tarfile.open(fileobj=out, mode="w", format=tarfile.USTAR_FORMAT) as tar:
        for name, b in (("meta.json", meta), ("state.bin", state), ("SHA256SUMS", sums)):
            info = tarfile.TarInfo(name)
            info.size = len(b)
            tar.addfile(info, io.BytesIO(b))
    return gzip.compress(out.getvalue(), 9)


def oversized():
    """The start of an archive that announces more state than the limit."""
    info = tarfile.TarInfo("state.bin")
    info.size = 2**30 + 1
    return gzip.compress(info.tobuf(tarfile.USTAR_FORMAT) + bytes(50 * MB), 9)


def restores():
    header = b"\x81\xa9LastIndex\x01"
    short = b"".join(b"\x02\x81\xa3Key\xa6%06x" % i for i in range(3000000))
    for what, b, words in (
            ("more than 1 GiB of state", oversized(), "larger than"),
            ("records of a few bytes", archive(header + short), "too many records")):
        status, text = http_ask("PUT", "/v1/snapshot", b)
        told(status == 500 and words in text, "refused: %s in %d kB" % (what, len(b) // 1024), (status, text[:200]))
    told(http_ask("GET", "/v1/kv/t/1?raw")[0] == 200, "what was there is there")


{"names": names, "lists": lists, "trees": trees, "restores": restores}[sys.argv[2]]()
