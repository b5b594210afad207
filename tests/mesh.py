"""Applications for the tests of the service mesh.

serve PORT NAME   sends NAME, echoes, and after EOF sends the number of bytes
call PORT         prints the name of the application behind a port
calls PORT COUNT  connects so many times
tally PORT COUNT  does so, and prints the count of each name or "failed" as JSON
crowd PORT COUNT  does the same, but keeps all connections open until the end
reset PORT        reads a byte from each connection, and resets it
sink PORT         does the same, but closes it in order
knocks PORT COUNT sends a byte to such a server so many times
pump PORT BYTES   has so many bytes echoed
echo PORT BYTES   sends random bytes, half-closes, and verifies the echo
hold PORT FILE    keeps a connection, and appends a line for each echo to FILE
flood PORT        sends without reading until that blocks, and prints the count

A PORT is on 127.0.0.1, unless it has the form HOST:PORT.
"""
import collections
import contextlib
import json
import os
import socket
import struct
import sys
import threading
import time

HANGS_S = int(os.environ.get("HANGS_S", "180"))


def address(port):
    host, _, number = port.rpartition(":")
    return host or "127.0.0.1", int(number)


def session(conn, name):
    with conn:
        try:
            conn.sendall(name.encode() + b"\n")
            total = 0
            while data := conn.recv(65536):
                total += len(data)
                conn.sendall(data)
            conn.sendall(b"%d" % total)
        except OSError:
            pass


def serve(port, name):
    family = socket.AF_INET6 if ":" in address(port)[0] else socket.AF_INET
    listener = socket.create_server(address(port), family=family)
    while True:
        conn, _ = listener.accept()
        print("accepted", flush=True)
        threading.Thread(target=session, args=(conn, name)).start()


def connect(port):
    try:
        conn = socket.create_connection(address(port), HANGS_S)
    except ConnectionRefusedError:
        sys.exit("the connection was refused")
    except ConnectionResetError:
        # The proxy can accept and reset a connection before connect() has returned.
        sys.exit("the connection was closed")
    reader = conn.makefile("rb")
    try:
        name = reader.readline()
    except ConnectionResetError:
        name = b""
    if not name:
        sys.exit("the connection was closed")
    return conn, reader, name.decode().strip()


def call(port):
    print(connect(port)[2])


def calls(port, count):
    for _ in range(int(count)):
        connect(port)


def tally(port: str, count: str, keep: bool = False) -> None:
    names: collections.Counter[str] = collections.Counter()
    kept = []
    for _ in range(int(count)):
        try:
            conn, reader, name = connect(port)
        except SystemExit:
            names["failed"] += 1
            continue
        names[name] += 1
        if keep:
            kept.append((conn, reader))
    print(json.dumps(names))


def crowd(port: str, count: str) -> None:
    tally(port, count, keep=True)


def reset(port):
    listener = socket.create_server(address(port))
    while True:
        conn, _ = listener.accept()
        with conn, contextlib.suppress(ConnectionError):
            conn.setsockopt(socket.SOL_SOCKET, socket.SO_LINGER,
                            struct.pack("ii", 1, 0))
            if conn.recv(1):
                print("received", flush=True)


def sink(port: str) -> None:
    listener = socket.create_server(address(port))
    while True:
        with listener.accept()[0] as conn:
            if conn.recv(1):
                print("received", flush=True)


def knocks(port, count):
    for _ in range(int(count)):
        with socket.create_connection(address(port), HANGS_S) as c:
            c.send(b"x")
            with contextlib.suppress(ConnectionResetError):
                c.recv(1)


def pump(port, size):
    conn, reader, _ = connect(port)
    block = bytes(1000000)
    count = int(size) // len(block)

    def send():
        for _ in range(count):
            conn.sendall(block)

    threading.Thread(target=send, daemon=True).start()
    for _ in range(count):
        if reader.read(len(block)) != block:
            sys.exit("the response differs")


def echo(port, size):
    conn, reader, _ = connect(port)
    data = os.urandom(int(size))

    def send():
        conn.sendall(data)
        conn.shutdown(socket.SHUT_WR)

    threading.Thread(target=send, daemon=True).start()
    if reader.read() != data + size.encode():
        sys.exit("the response differs")


def hold(port, path):
    conn, reader, _ = connect(port)
    with open(path, "a", buffering=1) as out:
        try:
            while conn.send(b"x") and reader.read(1):
                out.write("open\n")
                time.sleep(0.1)
        except ConnectionError:
            pass
        out.write("closed\n")


def flood(port):
    conn, _, _ = connect(port)
    conn.settimeout(2)
    sent = 0
    try:
        while sent < 1 << 30:
            sent += conn.send(bytes(1 << 20))
    except TimeoutError:
        pass
    print(sent)


if __name__ == "__main__":
    COMMANDS = (serve, call, calls, tally, crowd, reset, sink, knocks, pump,
                echo, hold, flood)
    {f.__name__: f for f in COMMANDS}[sys.argv[1]](*sys.argv[2:])
