"""The application of bench/fast.  It prints a line when it listens.

usage: fast_app.py PORT SECONDS-OF-503
"""
import contextlib
import select
import socket
import sys
import time

listener = socket.create_server(("", int(sys.argv[1])), backlog=4096)
ready_at = time.monotonic() + float(sys.argv[2])
poller, connections = select.poll(), {}
poller.register(listener, select.POLLIN)
print(flush=True)
while True:
    for fd, _ in poller.poll():
        if fd == listener.fileno():
            conn = listener.accept()[0]
            connections[conn.fileno()] = conn
            poller.register(conn, select.POLLIN)
            continue
        poller.unregister(fd)
        with connections.pop(fd) as conn, contextlib.suppress(OSError):
            if conn.recv(4096):
                ready = time.monotonic() > ready_at
                conn.sendall(b"HTTP/1.0 %s\r\n\r\n" % (b"200 OK" if ready else b"503 Starting"))
