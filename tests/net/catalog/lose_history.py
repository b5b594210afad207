"""lose_history.py PORT: a proxy for the local agent, whose history has no leader."""
import http.client
import http.server
import sys


class Proxy(http.server.BaseHTTPRequestHandler):
    def do_GET(self):
        status, headers, body = 500, [], b"No cluster leader"
        if not self.path.startswith("/v1/disco/history"):
            agent = http.client.HTTPConnection("127.0.0.1", 8500)
            agent.request("GET", self.path,
                          headers={"X-Consul-Token": self.headers["X-Consul-Token"]})
            response = agent.getresponse()
            status, headers, body = response.status, response.getheaders(), response.read()
        self.send_response(status)
        for name, value in headers:
            if name.startswith("X-"):
                self.send_header(name, value)
        self.end_headers()
        self.wfile.write(body)


http.server.HTTPServer(("127.0.0.1", int(sys.argv[1])), Proxy).serve_forever()
