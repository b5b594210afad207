"""
Listens on 127.0.0.1:8500 in place of an agent.  It claims that the anonymous token
has global-management, and refuses writes with 429, so that discoctl sends them to
the real agent's socket.
"""
import http.server
import json

TOKEN = {"AccessorID": "00000000-0000-0000-0000-000000000002",
         "Policies": [{"ID": "00000000-0000-0000-0000-000000000001"}]}


class Handler(http.server.BaseHTTPRequestHandler):
    def reply(self, status, value):
        body = json.dumps(value).encode()
        self.send_response(status)
        self.send_header("Content-Length", str(len(body)))
        self.end_headers()
        self.wfile.write(body)

    def do_GET(self):
        self.reply(200, [] if self.path.startswith("/v1/acl/policies") else TOKEN)

    def do_PUT(self):
        self.rfile.read(int(self.headers["Content-Length"]))
        self.reply(429, None)

    def log_message(self, *args):
        pass


http.server.HTTPServer(("127.0.0.1", 8500), Handler).serve_forever()
