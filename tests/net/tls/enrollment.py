"""
Calls Ticket.Join on a test server, and prints what the response contains.

enrollment.py SERVER NODE CSR [FIELD=FILE...]
"""
import socket
import ssl
import struct
import sys


def packed(value):
    if isinstance(value, dict):
        fields = b"".join(packed(x) for pair in value.items() for x in pair)
        return bytes([0x80 | len(value)]) + fields
    if isinstance(value, int):
        return bytes([value])
    data = value.encode() if isinstance(value, str) else value
    return b"\xda" + struct.pack(">H", len(data)) + data


def read(path):
    with open(path, "rb") as f:
        return f.read()


server, node, csr = sys.argv[1:4]
request = {"Node": node, "CSR": read(csr)}
request.update((name, read(path)) for name, path in (a.split("=") for a in sys.argv[4:]))
context = ssl.SSLContext(ssl.PROTOCOL_TLS_CLIENT)
context.check_hostname = False
context.verify_mode = ssl.CERT_NONE
plain = socket.create_connection((server, 8300), 60)
plain.sendall(b"\7")
with context.wrap_socket(plain) as s:
    s.sendall(packed({"ServiceMethod": "Ticket.Join", "Seq": 1}) + packed(request))
    response = s.recv(65536)
if b"\xa5Error\xa0" not in response:
    sys.exit(response.decode("ascii", "replace"))
got = [name for name, there in (
    ("certificate", b"BEGIN CERTIFICATE" in response),
    ("gossip-key", b"\xa7encrypt\xa0" not in response),
    ("token", b"\xa5agent\xa0" not in response)) if there]
print(" ".join(got) or "nothing")
