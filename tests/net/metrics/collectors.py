"""
The collectors and the name server of tests/net/metrics/collectors.

collectors.py ADDRESS FILE [SOCKET]

It appends whole lines to the files udp, tcp and unix, and to the file spare if they
reach statsite's port over UDP.  With NO_TCP in the environment, that port accepts only
UDP.  The name server returns the address that is in FILE for every name, or NXDOMAIN if
FILE is empty.
"""
import os
import selectors
import socket
import sys


def listen(family, kind, address, name):
    s = socket.socket(family, kind)
    s.setsockopt(socket.SOL_SOCKET, socket.SO_REUSEADDR, 1)
    s.bind(address)
    if kind == socket.SOCK_STREAM:
        s.listen()
    sockets.register(s, selectors.EVENT_READ, name)


def answer(s):
    query, peer = s.recvfrom(4096)
    question = query[12:query.index(0, 12) + 5]
    with open(sys.argv[2]) as f:
        address = f.read().strip()
    record = b""
    if address and question[-3] == 1:
        record = b"\xc0\x0c\0\1\0\1\0\0\0\0\0\4" + socket.inet_aton(address)
    header = bytes([0x81, 0x80 if address else 0x83, 0, 1, 0, bool(record), 0, 0, 0, 0])
    s.sendto(query[:2] + header + question + record, peer)


def collect(s, name):
    data = s.recv(65536)
    if not data:
        sockets.unregister(s)
    lines, newline, partial[s] = (partial.get(s, b"") + data).rpartition(b"\n")
    with open(name, "ab") as f:
        f.write(lines + newline)


sockets, partial = selectors.DefaultSelector(), {}
for output in "udp", "tcp", "unix", "spare":
    open(output, "ab").close()
listen(socket.AF_INET, socket.SOCK_DGRAM, (sys.argv[1], 53), "dns")
listen(socket.AF_INET, socket.SOCK_DGRAM, (sys.argv[1], 8125), "udp")
listen(socket.AF_INET, socket.SOCK_DGRAM, (sys.argv[1], 8126), "spare")
if "NO_TCP" not in os.environ:
    listen(socket.AF_INET, socket.SOCK_STREAM, (sys.argv[1], 8126), "accept")
if len(sys.argv) > 3:
    listen(socket.AF_UNIX, socket.SOCK_DGRAM, sys.argv[3], "unix")
while True:
    for key, _ in sockets.select():
        if key.data == "dns":
            answer(key.fileobj)
        elif key.data == "accept":
            sockets.register(key.fileobj.accept()[0], selectors.EVENT_READ, "tcp")
        else:
            collect(key.fileobj, key.data)
