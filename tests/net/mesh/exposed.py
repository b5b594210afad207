"""
An application with HTTP/1 and HTTP/2, and a stranger who calls its exposed paths.

    exposed.py serve
    exposed.py call HOST HTTP1-PORT HTTP2-PORT LOG

The application is as lenient as a server can be, and logs every byte and every path that it gets.
"""
import concurrent.futures
import pathlib
import socket
import sys
import threading

import grpc
import h2.config
import h2.connection
import h2.errors
import h2.events

sys.path.insert(0, str(pathlib.Path(__file__).parents[2]))
from told import told  # noqa: E402

LARGE = 3000000
PATIENCE = 180
ONE_BYTE_SETTINGS = bytes.fromhex("000001 04 00 00000000 00")


def body_for(path):
    return b"x" * LARGE if path.endswith("?large") else b"fine"


def serve_http1(conn):
    """It ignores Connection and bodies, so it would take whatever follows as a request."""
    with conn, conn.makefile("rb") as lines:
        while request := lines.readline():
            head = request
            while (line := lines.readline()).strip():
                head += line
            print(head, flush=True)
            body = body_for((request.decode("latin-1").split() + ["", ""])[1])
            conn.sendall(b"HTTP/1.1 200 OK\r\nContent-Length: %d\r\n\r\n" % len(body) + body)


def serve_http2(conn):
    session = h2.connection.H2Connection(h2.config.H2Configuration(client_side=False))
    session.initiate_connection()
    left = {}
    with conn:
        while data := conn.recv(65536):
            for event in session.receive_data(data):
                if isinstance(event, h2.events.RequestReceived):
                    print(event.headers, flush=True)
                    session.send_headers(event.stream_id, [(":status", "200")])
                    left[event.stream_id] = body_for(dict(event.headers)[b":path"].decode())
            for stream, body in list(left.items()):
                while body and (n := min(session.local_flow_control_window(stream), 16384)):
                    session.send_data(stream, body[:n])
                    left[stream] = body = body[n:]
                if not body:
                    session.send_headers(stream, [("x-end", "yes")], end_stream=True)
                    del left[stream]
            conn.sendall(session.data_to_send())


def accept(port, handler):
    listener = socket.create_server(("127.0.0.1", port))
    while True:
        threading.Thread(target=handler, args=(listener.accept()[0],)).start()


def serve():
    serving = grpc.unary_unary_rpc_method_handler(lambda request, context: b"\x08\x01")
    health = grpc.method_handlers_generic_handler("grpc.health.v1.Health", {"Check": serving})
    server = grpc.server(concurrent.futures.ThreadPoolExecutor(2), [health])
    server.add_insecure_port("127.0.0.1:8082")
    server.start()
    threading.Thread(target=accept, args=(8081, serve_http2)).start()
    accept(8080, serve_http1)


def ask(address, data):
    """Returns all that arrives until the proxy closes the connection."""
    with socket.create_connection(address, PATIENCE) as conn, conn.makefile("rb") as response:
        conn.sendall(data)
        return response.read()


def request(target="/up", fields="", method="GET"):
    return f"{method} {target} HTTP/1.1\r\nHost: web\r\n{fields}\r\n".encode()


def call_http1(address):
    secret = request("/secret")
    for what, data in (
            ("the path passes", request()), ("with a query", request("/up?a=/b")),
            ("with a body", request(method="POST", fields="Content-Length: 0\r\n")),
            ("a second request is dropped", request() + secret),
            ("an upgrade is an ordinary request", request(
                fields="Connection: Upgrade\r\nUpgrade: secret\r\n") + secret),
            ("a path in a field is dropped", request(fields="X-Original-URL: /secret\r\n"))):
        got = ask(address, data)
        told(got.endswith(b"fine") and got.count(b"HTTP/1.1") == 1, f"HTTP/1: {what}", got[:200])
    told(ask(address, request("/up?large")).count(b"x") == LARGE, "HTTP/1: a large body is whole")
    for target in ("/secret", "/up/secret", "/up/../secret", "/up;secret", "/up#secret", "/UP",
                   "/up/", "//up", "/./up", "/%75p", "/up%3Fsecret", "/upsecret", "http://web/up"):
        got = ask(address, request(target))
        told(got.startswith(b"HTTP/1.1 404"), f"HTTP/1: {target} is not found", got[:200])
    for what, status, data in (
            ("a GET's body", 400, request(fields=f"Content-Length: {len(secret)}\r\n") + secret),
            ("chunks", 411, request(method="PUT", fields="Transfer-Encoding: chunked\r\n")),
            ("two lengths", 400, request(method="POST", fields="Content-Length: 0\r\n" * 2)),
            ("a bare line feed", 400, request(fields="A: b\n\nGET /secret HTTP/1.1\r\n")),
            ("a folded line", 400, request(fields="A: b\r\n secret: c\r\n")),
            ("a path in Host", 400, request(fields="Host: web/secret?\r\n")),
            ("a tunnel", 400, request(method="CONNECT")),
            ("a long head", 413, request(fields="A: " + "secret" * 3000 + "\r\n")),
            ("a long body", 413, request(method="POST", fields="Content-Length: 70000\r\n")),
            ("HTTP/2", 400, b"PRI * HTTP/2.0\r\n\r\nSM\r\n\r\n")):
        got = ask(address, data)
        told(got.startswith(b"HTTP/1.1 %d" % status), f"HTTP/1: {what} is refused", got[:200])


def ask_http2(address, *paths):
    """Opens a stream for each path, and returns the fields and the data of all responses."""
    session = h2.connection.H2Connection()
    session.initiate_connection()
    for i, path in enumerate(paths):
        session.send_headers(2 * i + 1, [(":method", "GET"), (":scheme", "http"),
                                         (":authority", "web"), (":path", path)], end_stream=True)
    fields, body = [], b""
    with socket.create_connection(address, PATIENCE) as conn:
        conn.sendall(session.data_to_send())
        while data := conn.recv(65536):
            events = session.receive_data(data)
            ended = any(isinstance(e, h2.events.ConnectionTerminated) for e in events)
            for event in events:
                fields += getattr(event, "headers", [])
                if isinstance(event, h2.events.DataReceived):
                    body += event.data
                    if not ended:
                        session.acknowledge_received_data(event.flow_controlled_length, 1)
            conn.sendall(session.data_to_send())
    return fields, body


def send_bad_frame(address):
    """
    Closes the stream of a refused request, and sends a frame of the wrong size in the same packet.
    Returns the error codes of the proxy's GOAWAY frames.
    """
    session = h2.connection.H2Connection()
    session.initiate_connection()
    # The comma in the authority makes the proxy refuse the request before its body arrives.
    session.send_headers(1, [(":method", "POST"), (":scheme", "http"),
                             (":authority", "web,"), (":path", "/two")])
    codes = []
    with socket.create_connection(address, PATIENCE) as conn:
        conn.sendall(session.data_to_send())
        while data := conn.recv(65536):
            for event in session.receive_data(data):
                if isinstance(event, h2.events.StreamEnded):
                    session.send_data(1, b"body", end_stream=True)
                    conn.sendall(session.data_to_send() + ONE_BYTE_SETTINGS)
                elif isinstance(event, h2.events.ConnectionTerminated):
                    codes.append(event.error_code)
    return codes


def call_http2(address):
    got = send_bad_frame(address)
    told(got == [h2.errors.ErrorCodes.FRAME_SIZE_ERROR], "HTTP/2: a bad frame gets an error", got)
    whole = [(b":status", b"200"), (b"x-end", b"yes")]
    got = ask_http2(address, "/two")
    told(got == (whole, b"fine"), "HTTP/2: the path passes, with its trailers", got)
    got = ask_http2(address, "/two?large")
    told(got == (whole, b"x" * LARGE), "HTTP/2: a large response is whole", (got[0], len(got[1])))
    got = ask_http2(address, "/two", "/two?secret")
    told(got == (whole, b"fine"), "HTTP/2: a second stream is refused", got)
    for path in "/secret", "/two/../secret", "/%74wo":
        got = ask_http2(address, path)
        told(got == ([(b":status", b"404")], b""), f"HTTP/2: {path} is not found", got)


def call(host, http1_port, http2_port, log):
    call_http1((host, int(http1_port)))
    call_http2((host, int(http2_port)))
    seen = pathlib.Path(log).read_text()
    told("/up" in seen and "/two" in seen and "secret" not in seen and "PRI" not in seen,
         "the application has seen nothing else", seen[-500:])


if __name__ == "__main__":
    {"serve": serve, "call": call}[sys.argv[1]](*sys.argv[2:])
