"""Name servers with different habits, on port 53 of loopback addresses.

usage: name_server.py DIR

DIR/ready appears once all of them listen.  Every query is appended to
DIR/queries as "SERVER NAME TYPE".
"""
import socket
import struct
import sys
import threading
from pathlib import Path

A, CNAME, SOA, AAAA, RRSIG = 1, 5, 6, 28, 46
SERVFAIL, NXDOMAIN, REFUSED = 2, 3, 5
DIR = Path(sys.argv[1])
INTERNAL = {
    "db.corp.example": ["10.1.0.1"],
    "db.lab.example": ["10.1.0.2"],
    "app.lab.example": ["10.1.0.3"],
    "db.eu": ["10.1.0.4"],
    "db.eu.corp.example": ["10.1.0.5"],
    "top": ["10.1.0.6"],
    "top.lab.example": ["10.1.0.7"],
    "both.corp.example": ["10.1.0.8", "10.1.0.9", "fd01::8"],
    "six.corp.example": ["fd01::9"],
    "empty.corp.example": [],
    "empty.lab.example": ["10.1.0.10"],
    "many.corp.example": [f"10.1.1.{i}" for i in range(1, 9)],
}
PUBLIC = {"www.example": ["10.2.0.1"], "db.corp.example": ["10.2.0.2"]}
# Nothing listens on 127.0.0.19.
SERVERS = {
    "127.0.0.11": "internal", "127.0.0.12": "public", "127.0.0.13": "silent",
    "127.0.0.14": "failing", "127.0.0.15": "refusing", "127.0.0.16": "slow",
    "127.0.0.17": "lossy", "127.0.0.18": "looping", "127.0.0.20": "old",
    "127.0.0.21": "router",
}
# A router is slower still, and sends no SOA record.
DELAY_S = {"slow": 1.3, "router": 3.1}


def wire(name):
    return b"".join(bytes([len(x)]) + x.encode() for x in name.split(".")) + b"\0"


def record(owner, kind, data):
    return owner + struct.pack(">HHIH", kind, 1, 0, len(data)) + data


def question(query):
    """Return the name, the type and the offset behind the question."""
    at, labels = 12, []
    while query[at]:
        labels.append(query[at + 1:at + 1 + query[at]].decode().lower())
        at += 1 + query[at]
    return ".".join(labels), struct.unpack_from(">H", query, at + 1)[0], at + 5


def records(habit, name, kind):
    """Return the answer section, or None if the name does not exist."""
    zone = PUBLIC if habit == "public" else INTERNAL
    owner, found = b"\xc0\x0c", []
    if name == "alias.corp.example" and zone is INTERNAL:
        name = "db.corp.example"
        found.append(record(owner, CNAME, wire(name)))
        owner = wire(name)
    if name.endswith(".any.example") and zone is INTERNAL:
        zone = {name: ["127.0.0.1"]}
    if name not in zone:
        return None
    for address in zone[name]:
        family = socket.AF_INET6 if ":" in address else socket.AF_INET
        if kind == (AAAA if ":" in address else A):
            found.append(record(owner, kind, socket.inet_pton(family, address)))
    return found


def response(habit, query):
    name, kind, end = question(query)
    found = records(habit, name, kind)
    rcode = {"failing": SERVFAIL, "refusing": REFUSED}.get(habit, 0)
    if habit == "old" and name == "db.corp.example":
        found = None                    # it is known only as the target of a CNAME
    if name.endswith(".broken.example"):
        rcode = SERVFAIL
    if rcode or found is None:
        rcode, found = rcode or NXDOMAIN, []
    if found and name.startswith("signed.") and query[11] and query[end + 7] & 0x80:
        data = struct.pack(">HBBIIIH", kind, 13, 3, 0, 2**31 - 1, 1, 1)
        found.append(record(b"\xc0\x0c", RRSIG, data + wire("example") + bytes(64)))
    authority = []
    if not found and rcode in (0, NXDOMAIN) and habit != "router":
        authority.append(record(b"\0", SOA, wire("ns") + wire("root") + bytes(20)))
    return (query[:2] + struct.pack(">5H", 0x8180 | rcode, 1, len(found), len(authority), 0) +
            query[12:end] + b"".join(found + authority))


def serve(sock, habit):
    seen = set()
    while True:
        query, peer = sock.recvfrom(4096)
        if query[2] & 0x80:
            continue
        name, kind, _ = question(query)
        with open(DIR / "queries", "a") as log:
            print(habit, name, kind, file=log)
        lost = name, kind, query[11] or query[:2]   # a stub resolver keeps its ID
        if habit == "lossy":
            seen ^= {lost}
        if habit == "old" and query[11]:
            continue                    # it drops queries with EDNS
        if habit == "router" and name.startswith("lost"):
            continue
        if habit == "old" and name.startswith("many."):
            sock.sendto(query[:2] + b"\x83\x80" + query[4:], peer)     # truncated
        elif habit == "looping":
            sock.sendto(query, ("127.0.0.1", 8600))
        elif habit in DELAY_S:
            threading.Timer(DELAY_S[habit], sock.sendto, (response(habit, query), peer)).start()
        elif habit != "silent" and lost not in seen:
            sock.sendto(response(habit, query), peer)


def serve_tcp(listener, habit):
    while True:
        with listener.accept()[0] as conn, conn.makefile("rb") as stream:
            while length := stream.read(2):
                packet = response(habit, stream.read(int.from_bytes(length, "big")))
                conn.sendall(len(packet).to_bytes(2, "big") + packet)


threading.Thread(target=serve_tcp, args=(socket.create_server(("127.0.0.20", 53)), "old")).start()
for ip, its_habit in SERVERS.items():
    its_socket = socket.socket(socket.AF_INET, socket.SOCK_DGRAM)
    its_socket.bind((ip, 53))
    threading.Thread(target=serve, args=(its_socket, its_habit)).start()
(DIR / "ready").touch()
threading.Event().wait()
