"""Clients for tests/net/http/http-limits.

idle | head | body | response   stalls in that phase, and fails unless the agent closes the
                                connection long before its built-in timeouts would
curve PORT NAME                 prints whether a handshake with only that curve succeeds
"""
import socket
import ssl
import sys

DEADLINE_S = 60
RPC_PORT, RPC_TLS = 8300, b"\3"
GET = b"GET /v1/status/leader HTTP/1.1\r\nHost: localhost\r\n"
STALLS = {
    "idle": GET + b"\r\n",
    "head": GET + b"\r\n" + GET,
    "body": b"PUT /v1/kv/b HTTP/1.1\r\nHost: localhost\r\nContent-Length: 9\r\n\r\n1",
    "response": b"GET /v1/agent/monitor?loglevel=err HTTP/1.1\r\nHost: localhost\r\n\r\n",
}


def stall(phase):
    s = socket.create_connection(("127.0.0.1", 8500), timeout=DEADLINE_S)
    s.sendall(STALLS[phase])
    reply = s.makefile("rb").read()
    assert reply.startswith(b"HTTP/1.1 200") == (phase != "body"), reply


def handshake(port, curve):
    context = ssl.SSLContext(ssl.PROTOCOL_TLS_CLIENT)
    context.check_hostname = False
    context.verify_mode = ssl.CERT_NONE
    context.set_ecdh_curve(curve)
    s = socket.create_connection(("127.0.0.1", port), timeout=DEADLINE_S)
    if port == RPC_PORT:
        s.sendall(RPC_TLS)
    try:
        context.wrap_socket(s)
    except (ssl.SSLError, ConnectionResetError):
        return "refused"
    return "accepted"


if sys.argv[1] == "curve":
    print(handshake(int(sys.argv[2]), sys.argv[3]))
else:
    stall(sys.argv[1])
