"""Single gossip messages for tests/net/gossip/public-addresses.

look HOST PORT                  sends an empty state, and prints the reply
first-ack HOST PORT ADDRESS...  sends a ping for each address that the sender claims to
                                advertise, and prints the first one that is answered
alive HOST PORT NAME            reports a new member in a datagram
"""
import socket
import sys

PING, ALIVE, PUSH_PULL, COMPRESS = 0, 4, 6, 9
DEADLINE_S = 30
command, peer, rest = sys.argv[1], (sys.argv[2], int(sys.argv[3])), sys.argv[4:]


def pack(value):
    if isinstance(value, dict):
        return bytes([0x80 | len(value)]) + b"".join(pack(k) + pack(v) for k, v in value.items())
    if isinstance(value, int):
        return bytes([value]) if value < 128 else b"\xcd" + value.to_bytes(2, "big")
    raw = value.encode() if isinstance(value, str) else value
    return b"\xda" + len(raw).to_bytes(2, "big") + raw


def expand(message):
    """Returns the content of a compressed message, which is LZW with the low bits first."""
    at = message.index(b"Buf") + 3
    at += {0xc4: 2, 0xc5: 3, 0xd9: 2, 0xda: 3}.get(message[at], 1)
    bits, out = int.from_bytes(message[at:], "little"), b""
    table, last = [], b""
    while bits:
        width = max(9, (len(table) + bool(last) - 1).bit_length())
        code, bits = bits & ((1 << width) - 1), bits >> width
        if code == 257:
            break
        if code == 256 or not table:
            table, last = [bytes([i]) for i in range(256)] + [b"", b""], b""
        if code == 256:
            continue
        word = table[code] if code < len(table) else last + last[:1]
        if last:
            table.append(last + word[:1])
        out, last = out + word, word
    return out


def datagram_socket():
    s = socket.socket(socket.AF_INET6 if ":" in peer[0] else socket.AF_INET, socket.SOCK_DGRAM)
    s.settimeout(DEADLINE_S)
    return s


def look():
    s = socket.create_connection(peer, timeout=DEADLINE_S)
    s.sendall(bytes([PUSH_PULL]) + pack({"Nodes": 0, "UserStateLen": 0}))
    state = expand(s.makefile("rb").read())
    assert state[0] == PUSH_PULL, state
    print(state)


def first_ack(*addresses):
    s = datagram_socket()
    for number, address in enumerate(addresses):
        s.sendto(bytes([PING]) + pack({"SeqNo": number + 1, "SourceNode": "probe",
                                       "SourceAddr": socket.inet_aton(address)}), peer)
    reply = s.recv(2048)
    if reply[0] == COMPRESS:
        reply = expand(reply)
    print(addresses[reply[reply.index(b"SeqNo") + 5] - 1])


def alive(name):
    tags = {"role": "node", "dc": "dc1", "vsn": "2", "vsn_min": "2", "vsn_max": "3",
            "id": "00000000-0000-4000-8000-%012d" % len(name), "build": "1.8.7:"}
    datagram_socket().sendto(bytes([ALIVE]) + pack({
        "Incarnation": 1, "Node": name, "Addr": socket.inet_aton("10.0.0.78"), "Port": len(name),
        "Meta": b"\xff" + pack(tags), "Vsn": bytes([1, 5, 2, 2, 5, 4])}), peer)


{"look": look, "first-ack": first_ack, "alive": alive}[command](*rest)
