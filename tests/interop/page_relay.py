"""
A reverse proxy between the browser and the agent at 127.0.0.1:8500, which can hold back a
write or its response, or break the connection.  It keeps connections open, as the agent does.
"""
import http.client
import threading
from http.server import BaseHTTPRequestHandler, ThreadingHTTPServer

import told

BASE = "http://127.0.0.1:8580"
faults = []


class Fault:
    """Applies to the next PUT or DELETE.

    "drop" closes the connection after the agent has responded.  "hold" delays the response
    until release(), and "delay" delays the request.
    """

    def __init__(self, kind):
        self.kind = kind
        self.reached, self.released, self.ended = (threading.Event() for _ in range(3))
        faults.append(self)

    def wait(self):
        if not self.reached.wait(told.DEADLINE_S):
            raise TimeoutError("the page has sent no write")

    def release(self):
        self.released.set()
        self.ended.wait(told.DEADLINE_S)

    def pause(self):
        self.reached.set()
        self.released.wait(told.DEADLINE_S)


class Handler(BaseHTTPRequestHandler):
    protocol_version = "HTTP/1.1"
    disable_nagle_algorithm = True
    writes = 0

    def forward(self):
        body = self.rfile.read(int(self.headers.get("Content-Length", 0)))
        is_write = self.command in ("PUT", "DELETE")
        fault = faults.pop() if is_write and faults else None
        Handler.writes += is_write
        if fault and fault.kind == "delay":
            fault.pause()
        agent = http.client.HTTPConnection("127.0.0.1", 8500, timeout=told.DEADLINE_S)
        agent.request(self.command, self.path, body or None, dict(self.headers))
        response = agent.getresponse()
        content = response.read()
        agent.close()
        if fault and fault.kind == "hold":
            fault.pause()
        if fault and fault.kind == "drop":
            self.close_connection = True
        else:
            self.respond(response, content)
        if fault:
            fault.reached.set()
            fault.ended.set()

    def respond(self, response, content):
        self.send_response_only(response.status)
        for name, value in response.getheaders():
            if name.lower() not in ("content-length", "transfer-encoding", "connection"):
                self.send_header(name, value)
        self.send_header("Content-Length", str(len(content)))
        try:
            self.end_headers()
            self.wfile.write(content)
        except ConnectionError:     # the page has ended a blocking query
            self.close_connection = True

    do_GET = do_PUT = do_POST = do_DELETE = forward


threading.Thread(target=ThreadingHTTPServer(("127.0.0.1", 8580), Handler).serve_forever,
                 daemon=True).start()
