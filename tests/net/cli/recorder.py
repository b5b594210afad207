"""A mock agent on 127.0.0.1:8500 that prints each request and responds with {}."""
import http.server


class Recorder(http.server.BaseHTTPRequestHandler):
    def do_GET(self):
        body = self.rfile.read(int(self.headers.get("Content-Length", 0))).decode()
        print(self.command, self.path, "token=" + self.headers.get("X-Consul-Token", ""), body,
              self.headers.get("Authorization", ""), flush=True)
        self.send_response(200)
        self.send_header("X-Disco-ACLs", "none")
        self.end_headers()
        self.wfile.write(b"{}")

    do_PUT = do_POST = do_DELETE = do_GET

    def log_message(self, *args):
        pass


http.server.HTTPServer(("127.0.0.1", 8500), Recorder).serve_forever()
