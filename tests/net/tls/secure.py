"""
Looks at what goes over the ports 8300 to 8302 of this host.

secure.py COUNT WORD...     reads so many packets that have a body, and prints
                            how many of them have one of the words in clear
"""
import socket
import sys

PORTS, IPV4, TCP, UDP, ALL = (8300, 8301, 8302), 0x0800, 6, 17, 3
count, words = int(sys.argv[1]), [w.encode() for w in sys.argv[2:]]


def body(ip):
    """What a packet brings to one of the ports, or from there."""
    at = (ip[0] & 15) * 4
    if ip[9] not in (TCP, UDP) or not {int.from_bytes(ip[at + i:at + i + 2], "big") for i in (0, 2)} & set(PORTS):
        return b""
    return ip[at + (8 if ip[9] == UDP else (ip[at + 12] >> 4) * 4):int.from_bytes(ip[2:4], "big")]


s = socket.socket(socket.AF_PACKET, socket.SOCK_DGRAM, socket.htons(ALL))
s.settimeout(60)
clear = 0
while count > 0:
    packet, where = s.recvfrom(65536)
    text = body(packet) if where[1] == IPV4 else b""
    count -= text != b""
    clear += any(w in text for w in words)
print(clear)
