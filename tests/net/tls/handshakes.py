"""TLS clients for net/tls/handshakes.  Usage: handshakes.py PID SCENARIO [PEM]"""
import os
import signal
import socket
import ssl
import struct
import sys
import time

DAEMON = int(sys.argv[1])
CROWD = 100
SO_TIMESTAMPNS = 35
# apid replies to this without calling another daemon.
REQUEST = b"GET /v1/unknown HTTP/1.1\r\nHost: localhost\r\n\r\n"
CONTEXT = ssl.SSLContext(ssl.PROTOCOL_TLS_CLIENT)
CONTEXT.check_hostname = False
CONTEXT.verify_mode = ssl.CERT_NONE
CONTEXT.set_ecdh_curve("prime256v1")


def until(what, condition):
    deadline = time.monotonic() + int(os.environ.get("HANGS_S", 180))
    while not condition():
        assert time.monotonic() < deadline, what
        time.sleep(0.02)


def state():
    with open(f"/proc/{DAEMON}/stat") as f:
        return f.read().rsplit(")", 1)[1].split()[0]


def descriptors():
    return set(os.listdir(f"/proc/{DAEMON}/fd"))


def stamped(sock):
    data, control, _, _ = sock.recvmsg(65536, 64)
    assert data, "the connection was closed"
    return data, struct.unpack("ll", control[0][2]) if control else None


class Client:
    """Has connected, and has prepared its ClientHello without sending it."""

    def __init__(self, port=8501):
        self.sock = socket.create_connection(("127.0.0.1", port), 180)
        self.sock.setsockopt(socket.SOL_SOCKET, SO_TIMESTAMPNS, 1)
        self.sock.setsockopt(socket.IPPROTO_TCP, socket.TCP_NODELAY, 1)
        self.input, self.output = ssl.MemoryBIO(), ssl.MemoryBIO()
        self.tls = CONTEXT.wrap_bio(self.input, self.output)
        try:
            self.tls.do_handshake()
        except ssl.SSLWantReadError:
            pass

    def send(self):
        self.sock.sendall(self.output.read())

    def receive(self):
        """Returns the time at which the kernel received the bytes."""
        data, arrival = stamped(self.sock)
        self.input.write(data)
        return arrival

    def complete(self, operation):
        while True:
            try:
                return operation()
            except ssl.SSLWantReadError:
                self.send()
                self.receive()

    def request(self):
        self.complete(self.tls.do_handshake)
        self.tls.write(REQUEST)
        self.send()

    def response(self):
        assert self.complete(self.tls.read).startswith(b"HTTP/1.1 404")


def served():
    """Returns a client.  apid has accepted all that connected before it."""
    client = Client()
    client.request()
    client.response()
    return client


def race(new, old, arrival):
    """Makes all input arrive in one turn, with that of the old client last."""
    until("the daemon sleeps", lambda: state() == "S")
    os.kill(DAEMON, signal.SIGSTOP)
    try:
        until("the daemon stops", lambda: state() == "T")
        for client in new:
            client.send()
        old.request()
    finally:
        os.kill(DAEMON, signal.SIGCONT)
    served_at = arrival()
    ahead = sum(client.receive() < served_at for client in new)
    assert ahead <= CROWD // 4, f"{ahead} of {CROWD} handshakes went first"


def crowd():
    new = [Client() for _ in range(CROWD)]
    old = served()
    race(new, old, old.receive)
    for client in new:
        client.request()
        client.response()


def mesh(pem):
    CONTEXT.load_cert_chain(pem)
    listener = socket.create_server(("127.0.0.1", 5432))
    listener.settimeout(180)
    new = [Client(21000) for _ in range(CROWD)]
    old = Client(21000)
    old.request()
    application, _ = listener.accept()
    application.settimeout(180)
    application.setsockopt(socket.SOL_SOCKET, SO_TIMESTAMPNS, 1)
    assert stamped(application)[0] == REQUEST
    race(new, old, lambda: stamped(application)[1])


def silent():
    clients = [Client(), Client()]
    clients[0].send()
    clients[0].receive()
    served()
    until("apid sleeps", lambda: all(
        time.sleep(0.01) or state() == "S" for _ in range(5)))
    for client in clients:
        client.request()
        client.response()


def cut():
    kept = served()
    before = len(descriptors())
    clients = [Client() for _ in range(30)]
    for client in clients[10:20]:
        client.sock.sendall(client.output.read()[:20])
    for client in clients[20:]:
        client.send()
    served()
    for client in clients:
        client.sock.close()
    until("the sockets are closed", lambda: len(descriptors()) <= before)
    kept.sock.close()


SCENARIOS = {"crowd": crowd, "silent": silent, "cut": cut, "mesh": mesh}
SCENARIOS[sys.argv[2]](*sys.argv[3:])
