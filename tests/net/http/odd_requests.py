"""The driver of tests/net/http/odd-requests."""
import contextlib
import http.client
import json
import os
import re
import socket
import struct
from urllib.parse import quote

from driver import ERRORS, Failure, HANGS_S, Node, Refused, awaited, shell
from odd_routes import BY_NODE, BY_SERVICE, GENERATORS, LISTS, SERVICES, VIEWS, ids
from odd_values import Pairs, RANDOM, one, spoil, to_bytes, to_json

ADMIN = os.environ["ADMIN"]
REQUESTS = 1000     # in a round
LONG_PATH = 12000   # With the other fields, it may exceed the limit of a head.
NODES = SERVER, CLIENT = Node("node1"), Node("node2")
# No timer or check changes these lists.
STABLE = [path for path in LISTS if re.match(
    "config/|connect/intentions|acl/(pol|rol|auth|bind)|operator/|disco/kv/retention", path)]
STREAMS = ["snapshot", "agent/monitor?loglevel=debug", "agent/metrics/stream"]
JOURNAL = open(os.environ["T"] + "/requests", "w", buffering=1)


def escape(value):
    return quote(to_bytes(value)[:70000])


def draw(generator):
    """Returns the method, the route, the whole path and the body of a request."""
    method, route, *parts = generator()
    rest, query, body = spoil(parts)
    pairs = query.items() if isinstance(query, dict) else query if isinstance(query, Pairs) else []
    path = route + escape(rest) + "?" + "&".join(escape(k) + "=" + escape(v) for k, v in pairs)
    return method, route, path, b"" if body is None else to_bytes(to_json(body))


def start(node, method, path, body=b"", token=ADMIN, source=None):
    """Sends a request from the source host, and returns its connection."""
    print(ascii((node, source, token == ADMIN, method, path, body)), file=JOURNAL)
    connection = http.client.HTTPConnection(node.address if source else "127.0.0.1", 8500, HANGS_S)
    # An agent that refuses the head responds and closes without reading the body.
    refused = len(path) > LONG_PATH or "%00" in path
    with contextlib.suppress(*(BrokenPipeError, ConnectionResetError) if refused else ()):
        (source or node).inside(connection.request, method, "/v1/" + path, body,
                                {"X-Consul-Token": token})
    return connection


def call(*arguments):
    """Takes the arguments of start(), and returns the status and the body."""
    with contextlib.closing(start(*arguments)) as connection:
        response = connection.getresponse()
        return response.status, response.read()


def send(generator, writer):
    """Returns whether the request was accepted."""
    method, route, path, body = draw(generator)
    token = "" if "login" in route else ADMIN if "acl/" in route else one(ADMIN, ADMIN, writer)
    try:
        status, reply = call(one(*NODES), method, path, body, token, one(None, *NODES))
    except ERRORS as error:
        # An agent may cut off an oversized request.
        if len(path) > LONG_PATH or len(body) > 500000:
            return False
        raise Failure("%s %.200s gets a response: %r" % (method, path, error))
    if status == 200 and (found := re.search(rb'"(?:AccessorID|ID|Name)": ?"([\w-]+)"', reply)):
        ids[route].append(found[1].decode())
    if found := re.search(rb'"ModifyIndex": ?(\d+)', reply):
        ids["index"].append(int(found[1]))
    return status == 200


def hang_up():
    """Starts a burst of requests, and closes or resets them without reading."""
    held = []
    for _ in range(10):
        method, _, path, body = one(draw(one(*GENERATORS)), ("GET", "", one(*STREAMS), b""), (
            "GET", "", one(*BY_SERVICE) + "web?index=1000000&wait=" + one("1ms", "1m"), b""))
        node, linger = one(*NODES), struct.pack("ii", one(0, 1), 0)
        with contextlib.suppress(*ERRORS):
            held.append(start(node, method, path, body))
            held[-1].sock.setsockopt(socket.SOL_SOCKET, socket.SO_LINGER, linger)
    for connection in held:
        connection.close()


def read(node, path):
    status, body = call(node, "GET", path)
    if status not in (200, 301, 400, 404):
        raise Refused("status %d: %.200r" % (status, body))
    try:
        return json.loads(body.decode()) if status == 200 and "prometheus" not in path else []
    except ValueError as error:
        raise Failure("%.200s returns JSON: %s" % (path, error))


def read_everything(node):
    lists = {path: awaited(read, node, path) for path in LISTS + VIEWS}
    for routes, names in ((BY_SERVICE, list(lists["catalog/services"])),
                          (BY_NODE, [row["Node"] for row in lists["catalog/nodes"]]),
                          (["agent/service/"], list(lists["agent/services"]))):
        for path in [route + escape(name) for route in routes for name in names[-20:]]:
            awaited(read, node, path)
    names = [s + kind for s in set(SERVICES) for kind in (".service", ".connect", ".ingress")]
    for name in names + ["web.virtual", "q1.query", "qweb.query", "n1.node", "n2.node"]:
        for record_type in 1, 33, 255:
            awaited(query_dns, node, name + ".consul", record_type)
    shell("pass", "%s can read everything" % node)


def query_dns(node, name, record_type):
    labels = b"".join(bytes([len(label)]) + label.encode() for label in name.split("."))
    query = struct.pack("!6H", 1, 0, 1, 0, 0, 0) + labels + struct.pack("!BHH", 0, record_type, 1)
    with node.connect(8600) as sock:
        sock.sendall(struct.pack("!H", len(query)) + query)
        if not sock.recv(65536):
            raise Refused("there is no DNS response")


def stable_state():
    return {path: awaited(read, SERVER, path + "?consistent") for path in STABLE}


def check_unchanged(event, before):
    changed = [path for path, rows in stable_state().items() if rows != before[path]]
    shell("fail" if changed else "pass", event, "changes nothing", *changed)


def restore():
    status, reply = call(SERVER, "GET", "snapshot")
    if status == 200:
        status, reply = call(SERVER, "PUT", "snapshot", reply)
    if status != 200:
        raise Refused("status %d: %.200r" % (status, reply))


def run_round(writer):
    accepted = 0
    for generator in RANDOM.choices(list(GENERATORS), GENERATORS.values(), k=REQUESTS):
        accepted += send(generator, writer)
        if RANDOM.random() < 0.02:
            hang_up()
    shell("pass" if accepted > REQUESTS / 5 else "fail", "%d requests are accepted" % accepted)
    for node in NODES:
        read_everything(node)
    shell("check", "the commands can show it", "commands_survive")
    before = stable_state()
    shell("pair_restart")
    check_unchanged("a restart", before)
    awaited(restore)
    check_unchanged("a restore", before)


def writer_token():
    """Returns a token that may write nearly everything, but to which the quotas apply."""
    rules = 'operator = "write"\nservice_prefix "" { policy = "write" intentions = "write" }\n'
    for kind in "node key session query event agent".split():
        rules += '%s_prefix "" { policy = "write" }\n' % kind
    SERVER.put("acl/policy", ADMIN, {"Name": "writer", "Rules": rules})
    return SERVER.put("acl/token", ADMIN, {"Policies": [{"Name": "writer"}]})["SecretID"]


def answer_check(connection):
    connection.settimeout(0.05)
    connection.recv(4096)
    connection.sendall(b"HTTP/1.0 200 OK\r\n\r\n\0\xff" + b"\xc3\xa9" * 3000)


try:
    SERVER.serve(9, answer_check)
    WRITER = writer_token()
    for _ in range(int(os.environ.get("ROUNDS", 1))):
        run_round(WRITER)
except Failure as failure:
    shell("fail", failure)
shell("check", "no daemon has died", "pair_survived")
shell("finish")
