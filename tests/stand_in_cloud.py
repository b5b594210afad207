"""
stand_in_cloud.py DIR: simulates the clouds of discocloud on 127.0.0.1, at the URLs that
tests/lib.sh sets.  Port 8169 has HTTP, port 53 has SRV records, and port 8443 has HTTPS if
DIR has server.pem and ca.pem.

DIR/state has a mode and the addresses of the machines that match, and is read for each request:

    ok          two machines to a page, each beside machines that do not match
    throttle    the same, but every page is throttled twice first
    expired     the credentials have expired, and the error quotes them
    denied      a permission is missing
    malformed   the response ends in the middle
    endless     there is always another page
    silent      no response comes until the mode changes
    stalled     the same, but only after the first page
    no-tags     as ok, but Google refuses a filter on tags

Every secret contains "s3cr3t".  The stand-in writes the credential of each request for a list
to DIR/requests, and Google's last filter to DIR/filter.
"""
import base64
import collections
import hashlib
import hmac
import http.server
import json
import os
import re
import socketserver
import ssl
import struct
import subprocess
import sys
import threading
import time
import urllib.parse

DIR = sys.argv[1]
DECOY = "10.9.9.9"
tries = collections.Counter()


def state():
    with open(DIR + "/state") as f:
        mode, *addresses = f.read().split()
    return mode, addresses


def throttled(key):
    tries[key] += 1
    return tries[key] % 3 != 0


class Refusal(Exception):
    """Its arguments are a status and a body."""


def require(condition, what):
    if not condition:
        raise Refusal(400, {"id": "stand-in", "message": "wrong " + what})


def ec2_error(code, text):
    return ("<Response><Errors><Error><Code>%s</Code><Message>%s</Message></Error></Errors>"
            "</Response>" % (code, text))


def gce_error(reason, text):
    return {"error": {"message": text, "errors": [{"reason": reason}]}}


# For each API: how it words an error, and its status and code in each mode.
ERRORS = {
    "AWS_EC2": (ec2_error, {
        "throttle": (400, "RequestLimitExceeded"), "expired": (400, "RequestExpired"),
        "denied": (403, "UnauthorizedOperation")}),
    "GCE_API": (gce_error, {
        "throttle": (403, "rateLimitExceeded"), "expired": (401, "authError"),
        "denied": (403, "forbidden")}),
    "AZURE_API": (lambda code, text: {"error": {"code": code, "message": text}}, {
        "throttle": (429, "TooManyRequests"), "expired": (401, "ExpiredAuthenticationToken"),
        "denied": (403, "AuthorizationFailed")}),
    "K8S": (lambda code, text: {"kind": "Status", "reason": code, "message": text}, {
        "throttle": (429, "TooManyRequests"), "expired": (401, "Unauthorized"),
        "denied": (403, "Forbidden")}),
    "DIGITALOCEAN": (lambda code, text: {"id": code, "message": text}, {
        "throttle": (429, "too_many_requests"), "expired": (401, "unauthorized"),
        "denied": (403, "forbidden")}),
    "LINODE": (lambda code, text: {"errors": [{"reason": code + ": " + text}]}, {
        "throttle": (429, "Too many requests"), "expired": (401, "Invalid Token"),
        "denied": (403, "Unauthorized")}),
}


def aws_keys(source):
    return {"AccessKeyId": source.upper(), "SecretAccessKey": "s3cr3t/" + source,
            "Token": "s3cr3t-" + source}


def oauth_token(source):
    return {"access_token": "s3cr3t-" + source, "expires_in": 3599}


def unbase64(text):
    return base64.urlsafe_b64decode(text + "==")


class Handler(http.server.BaseHTTPRequestHandler):
    """The method for an endpoint has its name in small letters, and returns the body."""

    def log_message(self, *args):
        pass

    def serve(self):
        url = urllib.parse.urlsplit(self.path)
        self.body = self.rfile.read(int(self.headers.get("Content-Length", 0))).decode()
        self.args = dict(urllib.parse.parse_qsl(url.query + "&" + self.body))
        self.api, _, self.rest = url.path[1:].partition("/")
        self.mode, self.addresses = state()
        try:
            status, body = 200, getattr(self, self.api.lower())()
        except Refusal as refusal:
            status, body = refusal.args
        data = (body if isinstance(body, str) else json.dumps(body)).encode()
        if self.mode == "malformed" and self.api in ERRORS:
            data = data[:len(data) // 2]
        self.send_response(status)
        self.send_header("Content-Length", str(len(data)))
        self.end_headers()
        self.wfile.write(data)

    do_GET = do_POST = do_PUT = serve

    def page(self, number, credential=None):
        """Returns the addresses on a page, counted from 0, and whether another follows."""
        if credential is None:
            credential = self.headers.get("Authorization", "").removeprefix("Bearer ")
            require(credential.startswith("s3cr3t-"), "token")
        with open(DIR + "/requests", "a") as f:
            print(credential, file=f)
        while state()[0] == "silent" or (state()[0] == "stalled" and number > 0):
            time.sleep(0.5)
        words, errors = ERRORS[self.api]
        if self.mode in errors and (self.mode != "throttle" or throttled(self.path + self.body)):
            status, code = errors[self.mode]
            raise Refusal(status, words(code, "%s is %s" % (credential, self.mode)))
        rest = self.addresses[2 * int(number):]
        return rest[:2], len(rest) > 2 or self.mode == "endless"

    def aws_metadata(self):
        if self.rest == "latest/api/token":
            require(self.command == "PUT" and
                    "X-aws-ec2-metadata-token-ttl-seconds" in self.headers, "token request")
            return "s3cr3t-metadata"
        require(self.headers["X-aws-ec2-metadata-token"] == "s3cr3t-metadata", "session")
        return {"latest/dynamic/instance-identity/document": {"region": "eu-west-1"},
                "latest/meta-data/iam/security-credentials/": "disco",
                "latest/meta-data/iam/security-credentials/disco": aws_keys("role")}[self.rest]

    def aws_container(self):
        if self.rest == "v4/task":
            return {"TaskARN": "arn:aws:ecs:eu-west-1:123456789012:task/a/b"}
        if self.rest == "pod":
            require(self.headers["Authorization"] == "s3cr3t-file", "authorization")
        return aws_keys(self.rest)

    def aws_sts(self):
        require(self.args["RoleArn"] == "arn:aws:iam::1:role/disco", "role")
        if self.args["Action"] == "AssumeRole":
            self.aws_signer("sts")
            caller = re.search(r"Credential=(\w+)", self.headers["Authorization"])[1]
            source = "via" + caller.lower() + self.args.get("ExternalId", "")
        else:
            require(self.args["WebIdentityToken"] == "s3cr3t-file", "web identity")
            source = "web"
        return ("<%(Action)sResponse><%(Action)sResult><Credentials>"
                "<AccessKeyId>%(AccessKeyId)s</AccessKeyId><SessionToken>%(Token)s</SessionToken>"
                "<SecretAccessKey>%(SecretAccessKey)s</SecretAccessKey></Credentials>"
                "</%(Action)sResult></%(Action)sResponse>" % {**self.args, **aws_keys(source)})

    def aws_signer(self, service="ec2"):
        """Verifies a signature of version 4, and returns the source of its keys."""
        name, scope, signed, signature = re.fullmatch(
            r"AWS4-HMAC-SHA256 Credential=(\w+)/(.*), SignedHeaders=(.*), Signature=(.*)",
            self.headers["Authorization"]).groups()
        keys = aws_keys(name.lower())
        request = "\n".join(
            ["POST", self.path, ""] + ["%s:%s" % (h, self.headers[h]) for h in signed.split(";")] +
            ["", signed, hashlib.sha256(self.body.encode()).hexdigest()])
        text = "\n".join(["AWS4-HMAC-SHA256", self.headers["X-Amz-Date"], scope,
                          hashlib.sha256(request.encode()).hexdigest()])
        key = ("AWS4" + keys["SecretAccessKey"]).encode()
        for part in scope.split("/") + [text]:
            key = hmac.digest(key, part.encode(), "sha256")
        session = None if name == "STRING" else keys["Token"]
        if (key.hex() != signature or not scope.endswith(f"/eu-west-1/{service}/aws4_request") or
                self.headers["X-Amz-Security-Token"] != session):
            raise Refusal(401, ec2_error("AuthFailure", "the signature is wrong"))
        return session or keys["SecretAccessKey"]

    def aws_ec2(self):
        number = int(self.args.get("NextToken", "a+/=0")[4:])
        found, more = self.page(number, self.aws_signer())
        require([self.args["Filter.%d.%s" % (n, k)] for n in (1, 2) for k in ("Name", "Value.1")]
                == ["tag:role", "disco server", "instance-state-name", "running"], "filter")
        items = "".join(
            "<item><instancesSet><item><networkInterfaceSet><item>"
            "<privateIpAddress>%s</privateIpAddress><ipv6AddressesSet><item>"
            "<ipv6Address>2001:db8::%s</ipv6Address></item></ipv6AddressesSet></item>"
            "</networkInterfaceSet><privateIpAddress>%s</privateIpAddress>"
            "<ipAddress>192.0.2.%s</ipAddress></item></instancesSet></item>"
            % (DECOY, a.split(".")[3], a, a.split(".")[3]) for a in found)
        return ('<?xml version="1.0"?>\n<DescribeInstancesResponse xmlns="urn:ec2">\n'
                "<reservationSet>%s</reservationSet>%s</DescribeInstancesResponse>"
                % (items, "<nextToken>a+/=%d</nextToken>" % (number + 1) if more else ""))

    def gce_metadata(self):
        require(self.headers["Metadata-Flavor"] == "Google", "flavor")
        return {"project/project-id": "shop", "instance/service-accounts/default/token":
                oauth_token("role")}[self.rest.removeprefix("computeMetadata/v1/")]

    def gce_token(self):
        if self.args["grant_type"] == "refresh_token":
            require(self.args["refresh_token"] == "s3cr3t/refresh" and
                    self.args["client_secret"] == "s3cr3t-gcloud", "refresh token")
            return oauth_token("user")
        signed, _, signature = self.args["assertion"].rpartition(".")
        with open(DIR + "/signature", "wb") as f:
            f.write(unbase64(signature))
        verify = ["openssl", "dgst", "-sha256", "-prverify", DIR + "/gce.key",
                  "-signature", DIR + "/signature"]
        require(subprocess.run(verify, input=signed.encode()).returncode == 0, "signature")
        claims = json.loads(unbase64(signed.split(".")[1]))
        require(claims["iss"] == "disco@shop.test" and claims["aud"].endswith(self.path) and
                0 < claims["exp"] - claims["iat"] <= 3600, "claims")
        return oauth_token("key")

    def gce_api(self):
        require(self.rest == "compute/v1/projects/shop/aggregated/instances", "path")
        with open(DIR + "/filter", "w") as f:
            print(self.args["filter"], file=f)
        require(self.mode != "no-tags" or "tags" not in self.args["filter"], "filter")
        number = int(self.args.get("pageToken", 0))
        found, more = self.page(number)

        def instance(address, status="RUNNING", role="disco"):
            return {"status": status, "tags": {"items": ["web", role]}, "labels": {"role": role},
                    "networkInterfaces": [{"networkIP": address}, {"networkIP": DECOY}]}
        zones = {"zones/us-east1-" + "bc"[i]: {"instances": [
            instance(DECOY, "TERMINATED"), instance(DECOY, role="db"), instance(a)]}
            for i, a in enumerate(found)}
        return {"items": zones, **({"nextPageToken": str(number + 1)} if more else {})}

    def azure_metadata(self):
        require(self.headers["Metadata"] == "true", "header")
        require(self.args.get("client_id") != "unused", "identity")
        return oauth_token("role" + self.args.get("client_id", ""))

    def azure_login(self):
        require(self.rest == "tenant/oauth2/v2.0/token" and self.args["client_id"] == "app", "app")
        proof = self.args.get("client_secret") or self.args["client_assertion"]
        return oauth_token("app-" + proof.removeprefix("s3cr3t-"))

    def azure_api(self):
        require(re.fullmatch(
            "subscriptions/sub/(providers/Microsoft.Network|resourceGroups/group/providers/"
            "Microsoft.Compute/virtualMachineScaleSets/set)/networkInterfaces", self.rest), "path")
        number = int(self.args.get("$skiptoken", 0))
        found, more = self.page(number)
        roles = [(a, "disco") for a in found] + ([] if "/set/" in self.rest else [(DECOY, "db")])
        link = "http://127.0.0.1:8169/AZURE_API/%s?$skiptoken=%d" % (self.rest, number + 1)
        return {"nextLink": link if more else None, "value": [
            {"tags": {"role": role},
             "properties": {"ipConfigurations": [{"properties": {"privateIPAddress": a}}]}}
            for a, role in roles]}

    def k8s(self):
        require(self.rest == "api/v1/namespaces/default/pods" and
                self.args["labelSelector"] == "app=disco", "selection")
        number = int(self.args.get("continue", 0))
        has_cert = isinstance(self.connection, ssl.SSLSocket) and self.connection.getpeercert()
        found, more = self.page(number, "certificate" if has_cert else None)

        def pod(address, phase="Running", ready="True"):
            last = address.split(".")[3]
            port = {"7": "serf", "8": "8311", "9": "unknown"}.get(last) if address != DECOY else ""
            return {"metadata": {"annotations": {"consul.hashicorp.com/auto-join-port": port}},
                    "spec": {"containers": [{"ports": [
                        {"name": "serf", "containerPort": 8321, "hostPort": 8331}]}]},
                    "status": {"phase": phase, "podIP": address, "hostIP": "192.0.2." + last,
                               "conditions": [{"type": "Ready", "status": ready}]}}
        return {"metadata": {"continue": str(number + 1) if more else ""},
                "items": [pod(DECOY, "Pending"), pod(DECOY, ready="False"), *map(pod, found)]}

    def digitalocean(self):
        require(self.rest == "v2/droplets" and self.args["tag_name"] == "disco", "selection")
        found, more = self.page(int(self.args["page"]) - 1)
        return {"links": {"pages": {"next": "http://127.0.0.1/"}} if more else {}, "droplets": [
            {"region": {"slug": region}, "networks": {"v4": [
                {"type": "public", "ip_address": DECOY}, {"type": "private", "ip_address": a}]}}
            for a, region in [(DECOY, "nyc1")] + [(a, "ams3") for a in found]]}

    def linode(self):
        if self.rest.endswith("/ips"):
            last = self.rest.split("/")[3]
            return {"ipv4": {"private": [{"address": "10.0.0." + last}],
                             "public": [{"address": "192.0.2." + last}]}}
        number = int(self.args["page"])
        found, more = self.page(number - 1)
        return {"pages": number + more, "data": [{"id": 99, "tags": ["db"]}] + [
            {"id": int(a.split(".")[3]), "tags": ["disco"]} for a in found]}


def dns_response(query, tcp):
    """More than two records do not fit into a datagram."""
    mode, addresses = state()
    question = query[12:query.index(b"\0", 12) + 5]
    code = 0 if addresses and question.startswith(b"\6_disco\4_tcp\4shop\4test\0") else 3
    if code == 0 and mode in ("expired", "denied"):
        code = 5
    if code == 0 and mode == "throttle" and not tcp and throttled(question):
        code = 2
    truncated = code == 0 and len(addresses) > 2 and not tcp
    records = [] if code != 0 or truncated else [
        b"\xc0\x0c" + struct.pack("!HHIH3HB", 33, 1, 0, 13 + len(a), 1, 1, 8301, len(a)) +
        a.replace(".", "-").encode() + b"\4test" + (b"\xff" if mode == "malformed" else b"\0")
        for a in addresses]
    return (query[:2] + struct.pack("!5H", 0x8580 | truncated << 9 | code, 1, len(records), 0, 0) +
            question + b"".join(records))


class Datagram(socketserver.DatagramRequestHandler):
    def handle(self):
        self.wfile.write(dns_response(self.packet, False))


class Stream(socketserver.StreamRequestHandler):
    def handle(self):
        response = dns_response(self.rfile.read(int.from_bytes(self.rfile.read(2), "big")), True)
        self.wfile.write(struct.pack("!H", len(response)) + response)


def listen(port, handler):
    return socketserver.ThreadingTCPServer(("127.0.0.1", port), handler)


servers = [socketserver.UDPServer(("127.0.0.1", 53), Datagram), listen(53, Stream)]
if os.path.exists(DIR + "/server.pem"):
    context = ssl.create_default_context(ssl.Purpose.CLIENT_AUTH, cafile=DIR + "/ca.pem")
    context.load_cert_chain(DIR + "/server.pem")
    context.verify_mode = ssl.CERT_OPTIONAL
    servers.append(listen(8443, Handler))
    servers[-1].socket = context.wrap_socket(servers[-1].socket, server_side=True)
for server in servers + [listen(8169, Handler)]:
    threading.Thread(target=server.serve_forever, args=[60]).start()
threading.Event().wait()
