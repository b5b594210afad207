"""The application and the callers of tests/interop/nomad-deploy.

serve VERSION  responds with VERSION after a second, if it can reach db then
call PORT      prints each response, or "failed" and the reason
"""
import http.client
import http.server
import os
import socket
import sys
import threading
import time

CALLERS = 16


class Page(http.server.BaseHTTPRequestHandler):
    def do_GET(self):
        time.sleep(1)
        with socket.create_connection(("127.0.0.1", 9192)) as db:
            body = sys.argv[2] if db.recv(2) == b"db" else "failed: no db"
        self.send_response(200)
        self.send_header("Content-Length", str(len(body)))
        self.end_headers()
        self.wfile.write(body.encode())


def call():
    while True:
        conn = http.client.HTTPConnection("127.0.0.1", int(sys.argv[2]))
        try:
            conn.request("GET", "/")
            line = conn.getresponse().read().decode()
        except (OSError, http.client.HTTPException) as error:
            line = f"failed: {error!r}"
            time.sleep(1)
        conn.close()
        os.write(1, f"{line}\n".encode())


if sys.argv[1] == "serve":
    http.server.ThreadingHTTPServer.request_queue_size = 2 * CALLERS
    http.server.ThreadingHTTPServer(("127.0.0.1", 8080), Page).serve_forever()
for _ in range(CALLERS):
    threading.Thread(target=call).start()
