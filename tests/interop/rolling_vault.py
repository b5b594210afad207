"""
The driver of interop/rolling-vault.  Both clients run Vault.  The arguments say how a
server is stopped, and whether the leader is replaced first or last.
"""
import itertools
import json
import sys
import time

from rolling_site import (ERRORS, TOKEN, Connection, Site, awaited, background, longest_pause,
                          require, run, shell, until, verdict)


class Vault:
    def __init__(self, host, token=""):
        self.api, self.token = Connection(host, 30), token
        self.api.port = 8200

    def call(self, method, path, body=None):
        try:
            self.api.request(method, "/v1/" + path, body and json.dumps(body),
                             {"X-Vault-Token": self.token})
            response = self.api.getresponse()
            text = response.read()
        except ERRORS:
            self.api.close()
            raise
        require(response.status < 300, "status %d: %s" % (response.status, text[:200]))
        return json.loads(text or "null")


def write_forever(vault, secrets):
    """Notes when each secret was acknowledged."""
    for number in itertools.count():
        try:
            vault.call("PUT", "kv/%d" % number, {"number": number})
            secrets[number] = time.monotonic()
        except ERRORS:
            pass
        time.sleep(0.3)


def main():
    site = Site()
    for host in site.clients:
        shell("start_vault", host.name)
    first = Vault(site.reader)
    awaited(first.call, "GET", "sys/init")
    keys = first.call("PUT", "sys/init", {"secret_shares": 1, "secret_threshold": 1})
    active, standby = (Vault(host, keys["root_token"]) for host in reversed(site.clients))
    for vault in active, standby:
        awaited(vault.call, "PUT", "sys/unseal", {"key": keys["keys"][0]})
        until("Vault is unsealed, and has an active node",
              lambda: vault.call("GET", "sys/leader")["leader_address"])
    awaited(active.call, "POST", "sys/mounts/kv", {"type": "kv"})
    secrets = {}
    background(write_forever, Vault(site.reader, active.token), secrets)

    def lock():
        entry = awaited(site.reader.get, "kv/vault/core/lock?consistent", TOKEN)[0]
        return entry.get("Session"), entry["LockIndex"]

    for product in "consul", "disco":
        began, before = time.monotonic(), lock()
        site.roll(*sys.argv[1:], product)
        ended = time.monotonic()
        until("Vault stores secrets", lambda: max(list(secrets.values()), default=0) > ended)
        shell("say", "to %s: the longest pause of Vault was %.1f s"
              % (product, longest_pause(list(secrets.values()), began)))
        verdict(lock() == before, "Vault has kept its active node", (before, lock()))
    site.verify_upgrade()

    # The other node has none of the secrets in its cache.
    numbers = list(secrets)
    awaited(active.call, "PUT", "sys/seal")
    until("the other node becomes active", lambda: standby.call("GET", "sys/leader").get("is_self"))
    wrong = [number for number in numbers
             if awaited(standby.call, "GET", "kv/%d" % number)["data"] != {"number": number}]
    verdict(not wrong, "it reads all %d secrets" % len(numbers), wrong[:5])


run(main)
