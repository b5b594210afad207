"""Background requests to the agent of this host, for tests/docs/traffic.sh.

    traffic.py KIND LOG STOP TOKEN

KIND is dns, lookup or write.  The program sends two requests per second until
the file STOP exists.  It appends a line to LOG.seen for each good response and
to LOG.missed for each bad one.  A request to the API carries the token in the
file TOKEN once that exists.

A host gets no response while its own agent restarts, which is not a failure.
"""

import http.client
import socket
import sys
import time
from pathlib import Path

QUERY = (b"\0\1\1\0\0\1\0\0\0\0\0\0"
         b"\3web\7service\6consul\0" b"\0\1\0\1")
# The end of an A record: the length of the address, and the address.
ADDRESS = b"\0\4" + socket.inet_aton("10.0.0.5")


def query_dns():
    """Return whether the answer is good, and a description of it."""
    with socket.socket(type=socket.SOCK_DGRAM) as s:
        s.settimeout(10)
        s.connect(("127.0.0.1", 8600))
        s.send(QUERY)
        answer = s.recv(4096)
    rcode = answer[3] & 15
    return rcode == 0 and ADDRESS in answer, f"rcode {rcode}: {answer.hex()}"


def query_api(token, wanted, method, path, body=None):
    """Return the same for the API, or None if the result is unknown."""
    secret = token.read_text().strip() if token.exists() else ""
    api = http.client.HTTPConnection("127.0.0.1", 8500, timeout=60)
    try:
        api.request(method, path, body,
                    {"X-Consul-Token": secret} if secret else {})
        response = api.getresponse()
        text = response.read().decode()
    finally:
        api.close()
    # If the server of a request stops, the result is unknown.
    if response.status == 500 and text.endswith(": EOF"):
        return None
    return (response.status == 200 and wanted in text,
            f"{text} {response.status}")


def main(kind, log, stop, token):
    query = {
        "dns": query_dns,
        "lookup": lambda: query_api(Path(token), '"web"', "GET",
                                    "/v1/health/service/web?passing"),
        "write": lambda: query_api(Path(token), "true", "PUT",
                                   "/v1/kv/app/x", "1"),
    }[kind]
    while Path(stop).parent.exists() and not Path(stop).exists():
        try:
            result = query()
        except (OSError, http.client.HTTPException):
            result = None
        if result is not None:
            good, text = result
            with open(log + (".seen" if good else ".missed"), "a") as file:
                print("yes" if good else text, file=file)
        time.sleep(0.5)


if __name__ == "__main__":
    main(*sys.argv[1:])
