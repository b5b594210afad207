"""The evidence for the section [change] of tests/inventory.

Each of these changes of later Consul versions has an observation, and an expression
that matches it for as long as disco keeps the earlier behavior.
"""
import json
import os
import subprocess

from inventory_data import ROOT, get, request
from told import DEADLINE_S

VAULT_SECONDARY = {
    "server": True, "datacenter": "dc2", "primary_datacenter": "dc1",
    "connect": {"enabled": True, "ca_provider": "vault", "ca_config": {
        "address": "http://127.0.0.1:8200", "token": "t", "intermediate_pki_path": "i"}}}


def output(*argv, cwd=None):
    return subprocess.run(argv, cwd=cwd, env={**os.environ, "CONSUL_HTTP_TOKEN": ROOT}, text=True,
                          stdout=subprocess.PIPE, stderr=subprocess.STDOUT, timeout=DEADLINE_S,
                          check=False).stdout


def dig(*words):
    return output("dig", "@127.0.0.1", "-p", "8600", *words)


def response(*args):
    r = request(*args)
    return f"{r.status} {r.text}"


def rewritten_entry():
    def write():
        request("PUT", "config", {"Kind": "service-defaults", "Name": "same"})
        return get("config/service-defaults/same")["ModifyIndex"]
    return "new index" if write() < write() else "same index"


def observations(bin_dir, folder):
    """Returns {name: (function, expression)}.  It is None where one server cannot show it."""
    def ctl(*words):
        return output(bin_dir + "/discoctl", *words, cwd=folder)

    def write(name, text):
        with open(f"{folder}/{name}", "w") as f:
            f.write(text)

    def validate(*files, **config):
        write("change.json", json.dumps({"data_dir": folder, "bind_addr": "10.0.0.2", **config}))
        return ctl("validate", "change.json", *files)

    def other_extension():
        write("change.conf", "{}")
        return validate("change.conf")

    def https_on_socket():
        ctl("tls", "ca", "create")
        ctl("tls", "cert", "create", "-server")
        return validate(addresses={"https": "unix:///https.sock"}, ports={"https": 8501},
                        cert_file="dc1-server-consul-0.pem",
                        key_file="dc1-server-consul-0-key.pem")

    def inspect():
        ctl("snapshot", "save", "change.snap")
        return ctl("snapshot", "inspect", "change.snap")

    def inspect_state():
        write("state.bin", "\0" * 64)
        return ctl("snapshot", "inspect", "state.bin")

    return {
        "inspect-counts-records": (inspect, r"(?s)^(?!.*Count).*\bTerm\b"),
        "inspect-reads-state.bin": (inspect_state, "gzip"),
        "snapshot-decode": (lambda: ctl("snapshot", "decode"), "unknown command"),
        "members-lists-servers-first": None,
        "version-has-build-date": (lambda: ctl("version"), r"(?s)^(?!.*Build Date).*Protocol"),
        "token-list-omits-legacy": (lambda: ctl("acl", "token", "list"), "Legacy:"),
        "failed-deregistration-is-named": (
            lambda: ctl("services", "deregister", "-id=none"), "Error registering"),
        "start-reports-acls": None,
        "grpc-check-names-status": None,
        "login-names-method": (
            lambda: response("POST", "acl/login", {"AuthMethod": "none", "BearerToken": "t"}),
            "^403 ACL not found$"),
        "denial-names-anonymous": (
            lambda: response("GET", "agent/self?token=anonymous"),
            "^403 .*00000000-0000-0000-0000-000000000002"),
        "unknown-path-is-explained": (lambda: response("GET", "/none"), "^404 $"),
        "root-page-explains-ui": (lambda: response("GET", "/"), "^200 Consul Agent"),
        "dev-newline-needs-pretty": None,
        "empty-client_addr-warns": (lambda: validate(client_addr=""), "^Configuration is valid"),
        "unchanged-entry-keeps-index": (rewritten_entry, "new index"),
        "consul-service-has-grpc-ports": (
            lambda: json.dumps(get("catalog/service/consul")[0]["ServiceMeta"]),
            "^(?!.*(grpc|read_replica)).*raft_version"),
        "soa-names-alt_domain": (lambda: dig("+short", "other", "SOA"), r"^ns\.consul\. "),
        "unknown-address-is-nxdomain": (lambda: dig("-x", "10.9.9.9"), "status: REFUSED"),
        "https-on-unix-socket": (https_on_socket, "addresses.https: cannot be a unix"),
        "auto_encrypt-without-ca": (lambda: validate(auto_encrypt={"tls": True}), "requires a CA"),
        "other-extension-is-an-error": (other_extension, "Configuration is valid"),
        "vault-secondary-without-root": (lambda: validate(**VAULT_SECONDARY), "root PKI backend"),
    }
