"""
A host that speaks to port 8300 as a server would.

strangers.py CERTS ids HOST FILE                who the server says that it is
strangers.py CERTS depose HOST TO FROM TERMS    asks HOST, whose ids are in TO,
                                                for its vote, as the one of FROM
strangers.py CERTS call HOST METHOD REQUEST     prints the error of a call; REQUEST
                                                is JSON
strangers.py CERTS hold HOST COUNT TYPE HELD END  opens connections that say
                                                nothing, until the file END exists

CERTS is "" or a directory with ca.pem and a client's certificate.
"""
import json
import os
import socket
import ssl
import struct
import sys
import time

certs, case, host = sys.argv[1:4]
PORT, DEADLINE_S = 8300, 30
VOTE, DISRUPT = 3, 2


def connect(kind):
    """A connection that has said its type."""
    s = socket.create_connection((host, PORT), timeout=DEADLINE_S)
    if certs:
        c = ssl.create_default_context(cafile=certs + "/ca.pem")
        c.check_hostname = False
        c.load_cert_chain(certs + "/client.pem", certs + "/client.key")
        s.sendall(b"\3")
        s = c.wrap_socket(s)
    s.sendall(bytes([kind]))
    return s


def text(t):
    if len(t) > 255:
        return b"\xda" + struct.pack(">H", len(t)) + t
    return (bytes([0xa0 | len(t)]) if len(t) < 32 else bytes([0xd9, len(t)])) + t


def packed(value):
    """Small things in msgpack."""
    if isinstance(value, dict):
        return bytes([0x80 | len(value)]) + b"".join(packed(x) for pair in value.items() for x in pair)
    return text(value.encode()) if isinstance(value, str) else bytes([value])


def call(method, request):
    s = connect(0)
    s.sendall(packed({"Seq": 1, "ServiceMethod": method}) + packed(json.loads(request)))
    answer = s.recv(4096)
    at = answer.index(text(b"Error")) + 6
    wide = {0xd9: 1, 0xda: 2}.get(answer[at], 0)
    n = int.from_bytes(answer[at + 1:at + 1 + wide], "big") if wide else answer[at] & 0x1f
    print(answer[at + 1 + wide:at + 1 + wide + n].decode())


def number(answer, key):
    """The unsigned integer behind a key of an answer in msgpack."""
    at = answer.index(text(key)) + 1 + len(key)
    width = {0xcc: 1, 0xcd: 2, 0xce: 4, 0xcf: 8}.get(answer[at], 0)
    return int.from_bytes(answer[at + 1:at + 1 + width], "big") if width else answer[at]


def ids(path):
    s = connect(0)
    s.sendall(b"\x82" + text(b"Seq") + b"\1" + text(b"ServiceMethod") + text(b"Status.DiscoServer") + b"\x80")
    answer = b""
    while b"RaftID" not in answer or b"Cluster" not in answer or len(answer) < 150:
        piece = s.recv(4096)
        if not piece:
            break
        answer += piece
    with open(path, "w") as f:
        f.write("%d %d" % (number(answer, b"RaftID"), number(answer, b"Cluster")))


def depose(to, sender, terms):
    to, cluster = map(int, open(to).read().split())
    sender = int(open(sender).read().split()[0])
    if sender == to:
        sender += 1
    dc, address = b"dc1", b"10.0.0.5:8300"
    hello = b"DISCORFT" + bytes([1, len(dc), len(address)]) + struct.pack(">QQQ", sender, to, cluster) + dc + address
    body = bytes([VOTE]) + struct.pack(">QQQQB", int(terms), sender, 1 << 40, 1 << 40, DISRUPT)
    try:
        s = connect(1)
        s.sendall(hello + struct.pack(">I", len(body)) + body)
        got = s.recv(1)
    except TimeoutError:
        sys.exit("the connection stays: somebody listens")
    except OSError:
        return                          # closed while we spoke
    assert got == b"", got


def hold(count, kind, held, end):
    conns = []
    for _ in range(int(count)):
        try:
            conns.append(connect(int(kind)))
        except OSError:
            pass                        # refused
    with open(held, "w") as f:
        f.write(str(len(conns)))
    deadline = time.monotonic() + 170
    while not os.path.exists(end) and time.monotonic() < deadline:
        time.sleep(0.1)


{"ids": ids, "call": call, "depose": depose, "hold": hold}[case](*sys.argv[4:])
