"""Stores the data of tests/net/http/large, and writes a token to the file that is its argument.

Each list of the keys and of the service web has 150 to 400 kB.  The health of the service
wide has 70 MB, although little is stored: each instance repeats the check of its node.
"""
import http.client
import json
import sys
import uuid

ROWS = 40
api = http.client.HTTPConnection("127.0.0.1", 8500)


def put(path, body):
    api.request("PUT", "/v1/" + path, body, {"X-Consul-Token": "root"})
    response = api.getresponse()
    text = response.read()
    if response.status != 200:
        sys.exit(text.decode())
    return json.loads(text)


for n in range(ROWS):
    put(f"kv/k{n}/" + "x" * 7000, "value")
    put("catalog/register", json.dumps({
        "Node": f"host{n}", "Address": f"192.0.2.{n + 1}",
        "Service": {"Service": "web", "Tags": ["ab"[n % 2]],
                    "Meta": {f"m{k}": "y" * 500 for k in range(9)}},
        "Check": {"Name": "alive", "ServiceID": "web", "Status": "passing" if n % 4 else "critical",
                  "Output": 'a "quoted"\nline', "Notes": "z" * 4800},
    }))

put("catalog/register", json.dumps({
    "Node": "wide", "Address": "192.0.2.100",
    "Check": {"Name": "alive", "Status": "critical", "Notes": "z" * 500000},
}))
for first in (0, 70):
    put("txn", json.dumps([
        {"Service": {"Verb": "set", "Node": "wide", "Service": {"ID": f"w{n}", "Service": "wide"}}}
        for n in range(first, first + 70)]))
put("catalog/register", json.dumps({
    "Node": "wide", "SkipNodeUpdate": True,
    "Check": {"Name": "hidden", "ServiceID": "w0", "Status": "critical"},
}))

# A server builds the list of these keys in a worker process.
for first in range(0, 6000, 60):
    put("txn", json.dumps([{"KV": {"Verb": "set", "Key": f"many/{n % 2}/{n}"}}
                           for n in range(first, first + 60)]))

# The test repeats this program after an error, so the policy needs a new name each time.
policy = put("acl/policy", json.dumps({
    "Name": str(uuid.uuid4()),
    "Rules": 'node "host0" { policy = "deny" } service "wide" { policy = "deny" } '
             'key_prefix "many/0/" { policy = "deny" }',
}))
with open(sys.argv[1], "w") as out:
    out.write(put("acl/token", json.dumps({"Policies": [{"ID": policy["ID"]}]}))["SecretID"])
