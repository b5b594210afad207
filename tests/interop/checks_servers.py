"""Scripted servers for tests/interop/checks, which bend or break their protocols.

    checks_servers.py CERT KEY

9000    HTTP/1.  The path selects one of RESPONSES, or a redirect, or an echo of the request.
9001    gRPC without TLS.  The name of the service selects the frames of the response.
9002    HTTP/2 with TLS.  The path selects the frames.  It also speaks HTTP/1.1.
9003    gRPC with TLS, but without ALPN.
"""
import socket
import ssl
import struct
import sys
import threading
import urllib.parse

import hpack

OK = b"HTTP/1.1 200 OK\r\n"
RESPONSES = {
    "/until-close": b"HTTP/1.0 200 OK\r\n\r\nup",
    "/bare-lf": b"HTTP/1.1 200 OK\nContent-Length: 2\n\nup",
    "/no-reason": b"HTTP/1.1 200\r\n\r\n",
    "/spaces": b"HTTP/1.1   200 OK\r\nContent-Length:\t2\t\r\n\r\nup",
    "/version-2": b"HTTP/2.0 200 OK\r\n\r\nup",
    "/early-hints": b"HTTP/1.1 103 Early Hints\r\nLink: </a>\r\n\r\n" + OK + b"\r\nup",
    "/folded": OK + b"X-Long: a\r\n b\r\n\r\nup",
    "/chunked": OK + b"Transfer-Encoding: chunked\r\n\r\n2;a=b\r\nup\r\n0\r\nX: y\r\n\r\n",
    "/chunked-bad-length":
        OK + b"Content-Length: x\r\nTransfer-Encoding: chunked\r\n\r\n2\r\nup\r\n0\r\n\r\n",
    "/bad-chunk": OK + b"Transfer-Encoding: chunked\r\n\r\nup\r\n",
    "/old-coding": b"HTTP/1.0 200 OK\r\nTransfer-Encoding: 8bit\r\n\r\nup",
    "/new-coding": OK + b"Transfer-Encoding: 8bit\r\n\r\nup",
    "/short-body": OK + b"Content-Length: 100\r\n\r\nup",
    "/two-lengths": OK + b"Content-Length: 2\r\nContent-Length: 3\r\n\r\nup",
    "/no-colon": OK + b"up\r\n\r\n",
    "/half-head": OK + b"Server: x\r\n",
    "/large-head": OK + b"X-Filler: %s\r\n\r\n" % (b"x" * 300000),
    "/no-location": b"HTTP/1.1 302 Found\r\n\r\n",
    "/not-http": b"SSH-2.0-OpenSSH_9.2\r\n",
    "/silent": b"",
}


def read_head(stream):
    method, target, _ = stream.readline().decode("latin-1").split(" ", 2)
    fields = {}
    while line := stream.readline().strip():
        name, _, value = line.decode("latin-1").partition(":")
        fields[name.lower()] = value.strip()
    return method, target, fields


def http1(sock):
    stream = sock.makefile("rb")
    method, target, fields = read_head(stream)
    body = stream.read(int(fields.get("content-length", 0)))
    path, _, query = target.partition("?")
    if path == "/hang":
        stream.read()
    elif path in RESPONSES:
        sock.sendall(RESPONSES[path])
    elif path == "/loop":
        sock.sendall(b"HTTP/1.1 302 Found\r\nLocation: /loop\r\n\r\n")
    elif path.startswith("/go/"):       # /go/STATUS?LOCATION
        sock.sendall(b"HTTP/1.1 %s Go\r\nLocation: %s\r\n\r\n" % (
            path[4:].encode(), urllib.parse.unquote_to_bytes(query)))
    else:
        shown = [fields.get(name) for name in ("host", "authorization", "content-length")]
        sock.sendall(OK + b"\r\n" + ascii([method, target, *shown, body[-20:]]).encode())


DATA, HEADERS, RST_STREAM, SETTINGS, PING, GOAWAY = 0, 1, 3, 4, 6, 7
END_STREAM, END_HEADERS = 1, 4


def frame(kind, flags, stream, payload=b""):
    return struct.pack(">I", len(payload))[1:] + struct.pack(">BBI", kind, flags, stream) + payload


def headers(*fields, end=False):
    """The encoder is new each time, so the block does not refer to an earlier one."""
    return frame(HEADERS, END_HEADERS | end, 1, hpack.Encoder().encode(fields))


def data(payload, end=False):
    return frame(DATA, int(end), 1, payload)


def goaway(last_stream):
    return frame(GOAWAY, 0, 0, struct.pack(">II", last_stream, 0))


def reset(code):
    return frame(RST_STREAM, 0, 1, struct.pack(">I", code))


def message(payload):
    return struct.pack(">BI", 0, len(payload)) + payload


STATUS_200 = (":status", "200")
GRPC_TYPE = ("content-type", "application/grpc")
HEAD = headers(STATUS_200, GRPC_TYPE)
SERVING = message(b"\x08\x01")
TRAILERS = headers(("grpc-status", "0"), end=True)
FRAMES = {
    "up": [HEAD, data(SERVING), TRAILERS],
    "goaway-first": [goaway(2**31 - 1), HEAD, data(SERVING), TRAILERS],
    "goaway-before-trailers": [HEAD, data(SERVING), goaway(1), TRAILERS],
    "reset-after-trailers": [HEAD, data(SERVING), TRAILERS, reset(0)],
    "split": [HEAD, data(SERVING[:3]), frame(PING, 0, 0, b"8 bytes."), data(SERVING[3:]), TRAILERS],
    "reset": [HEAD, reset(2)],
    "no-trailers": [HEAD, data(SERVING)],
    "no-message": [HEAD, TRAILERS],
    "trailers-only": [headers(STATUS_200, GRPC_TYPE, ("grpc-status", "14"),
                              ("grpc-message", "not%20now"), end=True)],
    "no-type": [headers(STATUS_200), data(SERVING), TRAILERS],
    "large": [HEAD, data(message(b"\x08\x01\x12\x80\x40" + b"x" * 8192)), TRAILERS],
    "/goaway": [headers(STATUS_200), goaway(1), data(b"up", end=True)],
    "/early-hints": [headers((":status", "103")), headers(STATUS_200), data(b"up", end=True)],
    "/connection": [headers(STATUS_200, ("connection", "close")), data(b"up", end=True)],
    "/short-body": [headers(STATUS_200, ("content-length", "9")), data(b"up", end=True)],
    "/http1-required": [reset(13)],
    "/internal-error": [reset(2)],
    "/silent": [],
}


def http2(sock):
    """Reads one request, sends the frames that it selects, and closes at once."""
    stream = sock.makefile("rb")
    stream.read(24)
    sock.sendall(frame(SETTINGS, 0, 0) + frame(SETTINGS, 1, 0))
    path, body, ended = "", b"", False
    while not ended:
        length, kind, flags, _ = struct.unpack(">IBBI", b"\0" + stream.read(9))
        payload = stream.read(length)
        if kind == HEADERS:
            path = dict(hpack.Decoder().decode(payload))[":path"]
        elif kind == DATA:
            body += payload
        ended = kind in (HEADERS, DATA) and flags & END_STREAM
    for piece in FRAMES[body[7:].decode() or path]:
        sock.sendall(piece)


def serve(sock, handler, tls):
    try:
        sock.setsockopt(socket.IPPROTO_TCP, socket.TCP_NODELAY, 1)
        if tls:
            sock = tls.wrap_socket(sock, server_side=True)
        handler(sock)
        # Closing with unread input would reset the connection and could lose the response.
        sock.shutdown(socket.SHUT_WR)
        while sock.recv(4096):
            pass
    except (OSError, ValueError, struct.error):
        pass    # The client has gone away.
    sock.close()


def listen(port, handler, tls=None):
    listener = socket.create_server(("::", port), family=socket.AF_INET6, dualstack_ipv6=True,
                                    backlog=256)
    while True:
        threading.Thread(target=serve, args=(listener.accept()[0], handler, tls)).start()


def context(*protocols):
    tls = ssl.SSLContext(ssl.PROTOCOL_TLS_SERVER)
    tls.load_cert_chain(*sys.argv[1:])
    if protocols:
        tls.set_alpn_protocols(protocols)
    return tls


def by_alpn(sock):
    (http2 if sock.selected_alpn_protocol() == "h2" else http1)(sock)


for server in ((9000, http1), (9001, http2), (9002, by_alpn, context("h2", "http/1.1")),
               (9003, http2, context())):
    threading.Thread(target=listen, args=server).start()
threading.Event().wait()
