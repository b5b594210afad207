"""A web server on port 8080 that responds with its argument, and closes each connection."""
import contextlib
import socket
import sys

BODY = sys.argv[1].encode()
RESPONSE = b"HTTP/1.0 200 OK\r\nContent-Length: %d\r\n\r\n%s" % (len(BODY), BODY)

listener = socket.create_server(("", 8080))
while True:
    with listener.accept()[0] as conn, contextlib.suppress(OSError):
        if conn.recv(4096):
            conn.sendall(RESPONSE)
