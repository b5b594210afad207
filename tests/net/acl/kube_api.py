"""
The two routes of a Kubernetes API server that a login needs, with the faults that a real one
does not show on demand.  The subject of the reviewed JWT selects the response.

    kube_api.py CERTIFICATE KEY REVIEWER-JWT DIRECTORY

The review of "slow" creates DIRECTORY/asked, and waits for DIRECTORY/go.
"""
import base64
import http.server
import json
import pathlib
import ssl
import sys
import time

CERT, KEY, REVIEWER, DIRECTORY = sys.argv[1:]
STATUSES = {
    "expired": {"error": "the token has expired"},
    "unknown": {"authenticated": False, "user": {"username": "system:serviceaccount:prod:web"}},
    "person": {"authenticated": True, "user": {"username": "alice"}},
    "dots": {"authenticated": True, "user": {"username": "system:serviceaccount:..:web"}},
    "colons": {"authenticated": True, "user": {"username": "system:serviceaccount:prod:web:a"}},
    "empty": None,
}


class Handler(http.server.BaseHTTPRequestHandler):
    def reply(self, status, value):
        if self.headers["Authorization"] != "Bearer " + REVIEWER:
            status, value = 401, {"message": "Unauthorized"}
        body = json.dumps(value).encode()
        self.send_response(status)
        self.send_header("Content-Length", str(len(body)))
        self.end_headers()
        self.wfile.write(body)

    def do_POST(self):
        token = json.loads(self.rfile.read(int(self.headers["Content-Length"])))["spec"]["token"]
        subject = json.loads(base64.urlsafe_b64decode(token.split(".")[1] + "=="))["sub"]
        if subject == "prod:slow":
            pathlib.Path(DIRECTORY, "asked").touch()
            while not pathlib.Path(DIRECTORY, "go").exists():
                time.sleep(.05)
        self.reply(201, {"status": STATUSES.get(subject, {"authenticated": True, "user": {
            "username": "system:serviceaccount:" + subject, "uid": "uid-1"}})})

    def do_GET(self):
        name = self.path.split("/")[-1]
        if name == "deleted":
            self.reply(404, {"message": "serviceaccounts not found"})
        else:
            self.reply(200, {"metadata": {"annotations": {
                "consul.hashicorp.com/service-name": "shop"}} if name == "annotated" else {}})


class Server(http.server.ThreadingHTTPServer):
    request_queue_size = 128


server = Server(("127.0.0.1", 6443), Handler)
context = ssl.SSLContext(ssl.PROTOCOL_TLS_SERVER)
context.load_cert_chain(CERT, KEY)
server.socket = context.wrap_socket(server.socket, server_side=True, do_handshake_on_connect=False)
server.serve_forever()
