"""Stores keys and instances for tests/net/large.  Each list of them has 150 to 400 kB."""
import http.client
import json
import sys

ROWS = 40
api = http.client.HTTPConnection("127.0.0.1", 8500)


def put(path, body):
    api.request("PUT", "/v1/" + path, body)
    response = api.getresponse()
    text = response.read()
    if response.status != 200:
        sys.exit(text.decode())


for n in range(ROWS):
    put(f"kv/k{n}/" + "x" * 7000, "value")
    put("catalog/register", json.dumps({
        "Node": f"host{n}", "Address": f"192.0.2.{n + 1}",
        "Service": {"Service": "web", "Tags": ["ab"[n % 2]],
                    "Meta": {f"m{k}": "y" * 500 for k in range(9)}},
        "Check": {"Name": "alive", "ServiceID": "web", "Status": "passing" if n % 4 else "critical",
                  "Output": 'a "quoted"\nline', "Notes": "z" * 4800},
    }))
