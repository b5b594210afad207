"""Registers or queries many services: dns_names.py register|query COUNT.

The service sN has the address 10.9.0.0 + N.  A query run prints how many names
had that address, and how many had another response or none.
"""
import http.client
import ipaddress
import json
import socket
import struct
import sys
from concurrent.futures import ThreadPoolExecutor

BATCH = 50


def address(n):
    return ipaddress.ip_address("10.9.0.0") + n


def register(count):
    api = http.client.HTTPConnection("127.0.0.1", 8500)
    for first in range(0, count, BATCH):
        node = f"host{first}"
        ops = [{"Node": {"Verb": "set", "Node": {"Node": node, "Address": "192.0.2.1"}}}]
        for n in range(first, min(first + BATCH, count)):
            service = {"ID": f"s{n}", "Service": f"s{n}", "Address": str(address(n))}
            ops.append({"Service": {"Verb": "set", "Node": node, "Service": service}})
        api.request("PUT", "/v1/txn", json.dumps(ops))
        response = api.getresponse()
        body = response.read()
        if response.status != 200:
            sys.exit(body.decode())


def is_answered(n):
    labels = [f"s{n}".encode(), b"service", b"consul", b""]
    name = b"".join(bytes([len(label)]) + label for label in labels)
    query = struct.pack("!6H", 1, 0, 1, 0, 0, 0) + name + struct.pack("!2H", 1, 1)
    with socket.socket(socket.AF_INET, socket.SOCK_DGRAM) as s:
        s.settimeout(20)
        try:
            s.sendto(query, ("127.0.0.1", 8600))
            response = s.recv(512)
        except OSError:
            return False
    return response[3] & 15 == 0 and b"\0\4" + address(n).packed in response


def main(verb, count):
    if verb == "register":
        register(count)
        return
    with ThreadPoolExecutor(BATCH) as pool:
        good = sum(pool.map(is_answered, range(count)))
    print(f"{good} answered, {count - good} failed")


main(sys.argv[1], int(sys.argv[2]))
