"""The application ("serve") and the caller ("call") of tests/docs/restart."""
import http.client
import http.server
import re
import socket
import sys
import time
import uuid

DRAIN_S = 4  # The recipe covers only requests that are shorter than its sleep.
READY_AT = time.monotonic() + 3
IDENTITY = uuid.uuid4().hex.encode()
QUERY = b"\0\1\0\0\0\1\0\0\0\0\0\0\3web\7service\6consul\0\0\1\0\1"


class Application(http.server.BaseHTTPRequestHandler):
    def do_GET(self):
        self.send_response_only(200 if time.monotonic() > READY_AT else 503)
        self.end_headers()
        self.wfile.write(IDENTITY)


def resolve():
    with socket.socket(type=socket.SOCK_DGRAM) as dns:
        dns.sendto(QUERY, ("127.0.0.1", 8600))
        return [socket.inet_ntoa(ip) for ip in re.findall(b"\0\4(\n\0\0.)", dns.recv(512))]


def call(address, resolved_at):
    conn = http.client.HTTPConnection(address, 8080)
    try:
        conn.request("GET", "/")
        response = conn.getresponse()
        if response.status == 200:
            return "served by " + response.read().decode()
        failure = response.status
    except (OSError, http.client.HTTPException) as error:
        failure = error
    finally:
        conn.close()
    verdict = "slow" if time.monotonic() - resolved_at > DRAIN_S else "failed"
    return f"{verdict}: {address}: {failure}"


if sys.argv[1] == "serve":
    http.server.HTTPServer(("", 8080), Application).serve_forever()
while True:
    began = time.monotonic()
    print("\n".join(call(address, began) for address in resolve()) or "failed: no address")
    time.sleep(0.02)
