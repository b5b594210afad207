"""An application on a host, which a test can stop and start."""
import contextlib
import socket
import threading

from driver import Node, background


class Application:
    """An HTTP server.  It holds its responses back while `released` is clear."""

    def __init__(self, node: Node, port: int, bind: str = "0.0.0.0", status: str = "200 OK",
                 held: bool = False) -> None:
        family = socket.AF_INET6 if ":" in bind else socket.AF_INET
        self.listener = node.inside(
            lambda: socket.create_server((bind, port), family=family, backlog=1024))
        self.status, self.requests, self.released = status, 0, threading.Event()
        if not held:
            self.released.set()
        background(self.serve)

    def serve(self) -> None:
        while True:
            try:
                conn = self.listener.accept()[0]
            except OSError:
                return
            with conn, contextlib.suppress(OSError):
                if conn.recv(4096):
                    self.requests += 1
                    self.released.wait()
                    conn.sendall(f"HTTP/1.0 {self.status}\r\n\r\n".encode())

    def close(self) -> None:
        self.listener.shutdown(socket.SHUT_RDWR)
