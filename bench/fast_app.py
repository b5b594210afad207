"""The application of bench/fast.  It prints a line when it listens.

usage: fast_app.py PORT SECONDS-OF-503
"""
import socket
import sys
import time

listener = socket.create_server(("", int(sys.argv[1])), backlog=4096)
ready_at = time.monotonic() + float(sys.argv[2])
print(flush=True)
while True:
    with listener.accept()[0] as conn:
        try:
            conn.settimeout(0.5)
            if conn.recv(4096):
                ready = time.monotonic() > ready_at
                conn.sendall(b"HTTP/1.0 %s\r\n\r\n" % (b"200 OK" if ready else b"503 Starting"))
        except OSError:
            pass
