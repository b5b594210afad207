"""Compares what enters a TLS connection of disco with what leaves it.

usage: exact_bytes.py mesh|gateway|transparent|https|outages PEM-FILE PEER...

exact_bytes.sh sets up the host that this runs on.  SEED selects the data, the
sizes, and when keys are renewed.  No verdict depends on time: a direction is
stalled by not reading it until it holds more than the kernel can buffer.
"""
import fcntl
import itertools
import os
import random
import select
import signal
import socket
import struct
import sys
import termios
import time
import urllib.request

from tls_peers import PEERS, RECORD, TlsError
from told import told

HANGS_S = int(os.environ.get("HANGS_S", "180"))
SEED = os.environ.get("SEED", "1")
APPLICATION, SIDECAR, UPSTREAM, NO_INSTANCE, PEER, HTTPS = 5432, 21000, 9191, 9192, 7000, 8501
if sys.argv[1] == "gateway":
    UPSTREAM = 9194     # its listener
# For a transparent sidecar, these are the peer's virtual address and one outside the mesh.
UPSTREAM_HOST, OUTSIDE = os.environ.get("VIRTUAL", "127.0.0.1"), ("10.0.0.2", 7001)
# proxyd accepts this much for a side that does not read, and the kernel far less.
STALL = 250000
ORDERLY, RESET, CUT = "an orderly end", "a reset", "a FIN without close_notify"


class Mismatch(Exception):
    pass


def expect(wanted, got):
    if wanted != got:
        raise Mismatch(f"expected {wanted}, but got {got}")


class End:
    """The application's end of a connection."""

    def __init__(self, sock):
        self.sock = sock
        self.sent, self.received, self.unsent = bytearray(), bytearray(), bytearray()
        self.reading, self.finishing, self.was_reset = True, False, False
        self.ending = None
        sock.setblocking(False)
        sock.setsockopt(socket.IPPROTO_TCP, socket.TCP_NODELAY, 1)

    def write(self, data):
        self.sent += data
        self.unsent += data

    def finish(self):
        self.finishing = True

    def close(self, reset=False):
        if self.sock.fileno() != -1:
            self.sock.setsockopt(socket.SOL_SOCKET, socket.SO_LINGER, struct.pack("ii", reset, 0))
        self.sock.close()
        self.reading = self.finishing = False
        self.unsent.clear()

    def acknowledged(self):
        return not self.unsent and not self.finishing and \
            fcntl.ioctl(self.sock, termios.TIOCOUTQ, bytes(4)) == bytes(4)

    def fileno(self):
        return self.sock.fileno()

    def on_writable(self):
        try:
            del self.unsent[:self.sock.send(self.unsent)]
            if self.finishing and not self.unsent:
                self.finishing = False
                self.sock.shutdown(socket.SHUT_WR)
        except BlockingIOError:
            pass
        except ConnectionError as error:
            # The kernel reports a reset once, and a later read then finds EOF.
            self.was_reset |= isinstance(error, ConnectionResetError)
            self.unsent.clear()
            self.finishing = False

    def on_readable(self):
        try:
            data = self.sock.recv(1 << 16)
        except ConnectionResetError:
            data, self.was_reset = b"", True
        if data or not self.was_reset:
            self.on_data(data)
        else:
            self.ending = RESET

    def on_data(self, data):
        self.received += data
        if not data:
            self.ending = ORDERLY


class SecureEnd(End):
    """The peer's end of a connection."""

    def __init__(self, sock, tls):
        super().__init__(sock)
        self.tls, self.unsent = tls, tls.outgoing
        self.established = tls.handshake()
        run([self], lambda: self.established and not self.unsent or self.ending)

    def write(self, data):
        self.sent += data
        for at in range(0, len(data), RECORD):
            self.tls.write(data[at:at + RECORD])

    def finish(self):
        self.tls.finish()

    def on_data(self, data):
        if not data:
            self.ending = CUT
            return
        self.tls.incoming += data
        self.established = self.established or self.tls.handshake()
        while self.established and not self.ending and (data := self.tls.read()) is not None:
            super().on_data(data)


def run(ends, done):
    """Moves data until done() is true."""
    deadline = time.monotonic() + HANGS_S
    while not done():
        if time.monotonic() > deadline:
            raise Mismatch("it hangs")
        readable, writable, _ = select.select(
            [end for end in ends if end.reading and not end.ending],
            [end for end in ends if end.unsent or end.finishing], [], 0.02)
        for end in writable:
            end.on_writable()
        for end in readable:
            end.on_readable()


def dial(port, host="127.0.0.1"):
    return socket.create_connection((host, port), HANGS_S)


def accept(port, connect, host="127.0.0.1"):
    """Returns connect()'s result, and the connection that it causes at the port."""
    with socket.create_server((host, port)) as listener:
        listener.settimeout(HANGS_S)
        return connect(), listener.accept()[0]


class Link:
    """A connection through proxyd, between the application and a TLS peer."""

    def __init__(self, peer, version, inbound, seed):
        self.random = random.Random(seed)
        tls = peer(not inbound, version, PEM)
        self.can_rekey = tls.can_rekey and version == "1.3"
        if inbound:
            self.peer, sock = accept(APPLICATION, lambda: SecureEnd(dial(SIDECAR), tls))
            self.app = End(sock)
        else:
            self.app, sock = accept(PEER, lambda: End(dial(UPSTREAM, UPSTREAM_HOST)))
            self.peer = SecureEnd(sock, tls)
        self.ends = [self.app, self.peer]

    def other(self, end):
        return self.peer if end is self.app else self.app

    def run(self, done):
        run(self.ends, done)

    def write(self, end, size=None):
        size = size or self.random.choice([1, RECORD, RECORD + 1, self.random.randint(1, 99999)])
        end.write(self.random.randbytes(size))

    def rekey(self, ask):
        if self.can_rekey:
            self.peer.tls.rekey(ask)

    def stall(self, writer):
        """Returns when proxyd is blocked in writing what the writer has sent."""
        self.other(writer).reading = False
        self.write(writer, STALL - self.random.randrange(RECORD))
        self.run(writer.acknowledged)

    def compare(self, writer, whole=True):
        sent, received = writer.sent, self.other(writer).received
        if received != (sent if whole else sent[:len(received)]):
            at = len(os.path.commonprefix([bytes(sent), bytes(received)]))
            raise Mismatch(f"{len(sent)} bytes were sent and {len(received)} received; "
                           f"they differ from byte {at}")

    def deliver(self, writer):
        reader = self.other(writer)
        reader.reading = True
        self.run(lambda: len(reader.received) >= len(writer.sent) or reader.ending)
        self.compare(writer)
        expect(None, reader.ending)

    def expect_end(self, writer, ending, whole=True):
        reader = self.other(writer)
        reader.reading = True
        self.run(lambda: reader.ending)
        self.compare(writer, whole)
        expect(ending, reader.ending)

    def exchange(self):
        """Stalls each direction once, and renews the keys meanwhile."""
        for writer in self.random.sample(self.ends, 2):
            self.stall(writer)
            self.rekey(ask=writer is self.app or self.random.random() < 0.5)
            self.write(self.other(writer))
            self.deliver(self.other(writer))
            for end in self.ends:
                self.write(end)
            self.deliver(writer)
            self.deliver(self.other(writer))

    def last_words(self, writer):
        if self.random.random() < 0.5:
            self.stall(writer)
        else:
            self.write(writer)
            self.run(writer.acknowledged)


class PlainLink(Link):
    """A connection that a transparent sidecar passes through."""

    def __init__(self, seed):
        self.random, self.can_rekey = random.Random(seed), False
        host, port = OUTSIDE
        self.app, sock = accept(port, lambda: End(dial(port, host)), host)
        self.peer = End(sock)
        self.ends = [self.app, self.peer]


# ---- ways in which either end can end a connection ----

def half_closes(link, end):
    link.last_words(end)
    end.finish()
    link.expect_end(end, ORDERLY)
    if end is link.app:
        link.rekey(ask=True)
    link.last_words(link.other(end))
    link.other(end).finish()
    link.expect_end(link.other(end), ORDERLY)


def finishes_together_with_the_other(link, end):
    for writer in end, link.other(end):
        link.last_words(writer)
        writer.finish()
    for writer in link.ends:
        link.expect_end(writer, ORDERLY)


def closes(link, end):
    link.last_words(end)
    end.finish()
    link.run(end.acknowledged)
    end.close()
    link.expect_end(end, ORDERLY)


def finishes_without_reading_all(link, end):
    link.stall(link.other(end))
    closes(link, end)


def resets(link, end):
    link.last_words(end)
    end.close(reset=True)
    link.expect_end(end, RESET)


def resets_while_both_directions_are_blocked(link, end):
    for writer in link.ends:
        link.stall(writer)
    # proxyd stops reading, so that it learns of the reset from a write.
    link.write(end, 2 * STALL)
    link.run(lambda: not select.select([], [end], [], 0.1)[1])
    end.close(reset=True)
    link.expect_end(end, RESET, whole=False)


# ---- ways in which only TLS can break ----

def omits_close_notify(link, end):
    link.last_words(end)
    end.finishing = True
    link.expect_end(end, RESET)


def stops_within_a_record(link, end):
    link.last_words(end)
    end.tls.write(bytes(100))
    del end.unsent[link.random.randrange(1, len(end.unsent)):]
    end.finishing = True
    link.expect_end(end, RESET)


def damages_a_record(link, end):
    link.last_words(end)
    end.tls.write(bytes(100))
    end.unsent[link.random.randrange(5, len(end.unsent))] ^= 1
    end.finish()
    link.expect_end(end, RESET)


def sends_a_fatal_alert(link, end):
    link.last_words(end)
    try:
        end.on_data(b"\x17\x03\x03\x00\x40" + bytes(64))
    except TlsError:
        end.reading = False
    expect(True, len(end.unsent) > 0)
    link.expect_end(end, RESET)


EITHER = [half_closes, finishes_together_with_the_other, closes, finishes_without_reading_all,
          resets, resets_while_both_directions_are_blocked]
ENDINGS = [("app", ending) for ending in EITHER] + [("peer", ending) for ending in EITHER + [
    omits_close_notify, stops_within_a_record, damages_a_record, sends_a_fatal_alert]]


def attempt(what, function, *args):
    try:
        function(*args)
        told(True, what)
    except (Mismatch, TlsError, OSError) as error:
        told(False, what, f"{error} (SEED={SEED})")


def connection(peer, version, inbound, side, ending):
    use(Link(peer, version, inbound,
             f"{SEED} {peer.__name__} {version} {inbound} {side} {ending.__name__}"), side, ending)


def use(link, side, ending):
    try:
        link.exchange()
        ending(link, getattr(link, side))
    finally:
        for end in link.ends:
            end.close()


def mesh(peer):
    for version, inbound, (side, ending) in itertools.product(
            ["1.2", "1.3"], [True, False], ENDINGS):
        attempt(f"{peer.__name__} as {'caller' if inbound else 'upstream'}, TLS {version}: "
                f"the {side} {ending.__name__.replace('_', ' ')}",
                connection, peer, version, inbound, side, ending)


def gateway(peer):
    for side, ending in ENDINGS:
        attempt(f"through a gateway: the {side} {ending.__name__.replace('_', ' ')}",
                connection, peer, "1.3", False, side, ending)


def passed_through(side, ending):
    use(PlainLink(f"{SEED} {side} {ending.__name__}"), side, ending)


def transparent(peer):
    for side, ending in ENDINGS:
        what = f"the {side} {ending.__name__.replace('_', ' ')}"
        attempt(f"to a virtual address: {what}", connection, peer, "1.3", False, side, ending)
        if ending in EITHER:
            attempt(f"to another address: {what}", passed_through, side, ending)


# ---- failures that neither end causes ----

def api(method, path, body=None):
    request = urllib.request.Request("http://127.0.0.1:8500/v1/" + path, body, method=method)
    urllib.request.build_opener(urllib.request.ProxyHandler({})).open(request, None, HANGS_S)


def is_reset(*ends):
    run(ends, lambda: all(end.ending for end in ends))
    expect([RESET] * len(ends), [end.ending for end in ends])


def interrupted(peer, directions, fault):
    links = [Link(peer, "1.3", inbound, SEED) for inbound in directions]
    for link in links:
        link.exchange()
    fault()
    is_reset(*(end for link in links for end in link.ends))


def refused(port):
    """A reset can arrive before connect() returns."""
    try:
        is_reset(End(dial(port)))
    except ConnectionResetError:
        pass


def outages(peer):
    """Leaves proxyd dead, and its callers denied."""
    deny = b'{"Action": "deny"}'
    attempt("a caller is reset if the application does not listen",
            lambda: is_reset(SecureEnd(dial(SIDECAR), peer(False, "1.3", PEM))))
    attempt("the application is reset if the upstream does not listen", refused, UPSTREAM)
    attempt("or has no instance", refused, NO_INSTANCE)
    attempt("a new deny resets both ends", interrupted, peer, [True],
            lambda: api("PUT", "connect/intentions/exact?source=peer&destination=db", deny))
    attempt("the death of proxyd resets both ends", interrupted, peer, [False],
            lambda: os.kill(int(os.environ["PROXYD"]), signal.SIGKILL))


# ---- HTTPS ----

def responses(peer, value, between):
    end = SecureEnd(dial(HTTPS), peer(False, "1.3", PEM))
    for ask in True, False, True:
        end.received.clear()
        if between:
            end.tls.rekey(ask)
        end.write(b"GET /v1/kv/large?raw HTTP/1.1\r\nHost: 127.0.0.1\r\n\r\n")
        run([end], lambda: b"\r\n\r\n" in end.received or end.ending)
        if not between:     # while the rest of the response is blocked
            end.tls.rekey(ask)
            end.on_writable()
        start = end.received.find(b"\r\n\r\n") + 4
        run([end], lambda: len(end.received) >= start + len(value) or end.ending)
        expect(True, end.received[start:] == value)
    end.close()


def https(peer):
    value = random.Random(SEED).randbytes(500000)
    api("PUT", "kv/large", value)
    for when in "during", "between":
        attempt(f"{peer.__name__} renews its keys {when} HTTPS responses",
                responses, peer, value, when == "between")


if __name__ == "__main__":
    PEM = sys.argv[2]
    for name in sys.argv[3:]:
        {f.__name__: f for f in (mesh, gateway, transparent, https, outages)}[sys.argv[1]](
            PEERS[name])
