"""
A client of the gRPC ports, made of the real gRPC and protobuf libraries.

    grpc_client.py features TARGET TOKEN [CA [CERTIFICATE]]   prints the status of one call
    grpc_client.py calls TARGET TOKEN JWT UNBOUND-JWT [CA]    checks all methods
    grpc_client.py crowd TARGET                               checks the limit on connections
    grpc_client.py split TARGET                               checks a first byte that comes alone
"""
import json
import os
import pathlib
import socket
import sys
import time
import urllib.request

import grpc
from google.protobuf import descriptor_pb2, descriptor_pool, message_factory

sys.path.insert(0, str(pathlib.Path(__file__).parents[2]))
from told import told  # noqa: E402

HANGS_S = int(os.environ.get("HANGS_S", "180"))
DATAPLANE = "/hashicorp.consul.dataplane.DataplaneService/"
FEATURES = DATAPLANE + "GetSupportedDataplaneFeatures"
LOGIN = "/hashicorp.consul.acl.ACLService/Login"
LOGOUT = "/hashicorp.consul.acl.ACLService/Logout"
CONNS_PER_HOST = 32
# A field's number is its position.  After the colon comes the type of a nested message.
MESSAGES = {
    "Pair": "key value",
    "LoginRequest": "auth_method bearer_token meta:Pair namespace partition datacenter",
    "LoginToken": "accessor_id secret_id",
    "LoginResponse": "token:LoginToken",
    "LogoutRequest": "token datacenter",
}


def message_classes():
    file = descriptor_pb2.FileDescriptorProto(name="acl.proto", syntax="proto3")
    for name, fields in MESSAGES.items():
        message = file.message_type.add(name=name)
        for number, text in enumerate(fields.split(), 1):
            field_name, _, nested = text.partition(":")
            field = message.field.add(name=field_name, number=number)
            field.label = field.LABEL_REPEATED if nested == "Pair" else field.LABEL_OPTIONAL
            field.type = field.TYPE_MESSAGE if nested else field.TYPE_STRING
            if nested:
                field.type_name = "." + nested
    pool = descriptor_pool.DescriptorPool()
    pool.Add(file)
    make = getattr(message_factory, "GetMessageClass", None) or \
        message_factory.MessageFactory(pool).GetPrototype
    return {name: make(pool.FindMessageTypeByName(name)) for name in MESSAGES}


def connect(target, ca=None, cert=None):
    options = [("grpc.enable_http_proxy", 0)]
    if ca is None:
        return grpc.insecure_channel(target, options)
    paths = [ca] + ([cert + ".key", cert + ".pem"] if cert else [])
    credentials = grpc.ssl_channel_credentials(*(pathlib.Path(p).read_bytes() for p in paths))
    options.append(("grpc.ssl_target_name_override", "server.dc1.consul"))
    return grpc.secure_channel(target, credentials, options)


def call(channel, path, request=b"", token=""):
    """Returns the name of the status, and the response or the error's text."""
    try:
        return "OK", channel.unary_unary(path)(
            request, timeout=HANGS_S, metadata=[("x-consul-token", token)] if token else [])
    except grpc.RpcError as error:
        return error.code().name, error.details()


def same(what, got, wanted):
    told(got == wanted, what, got)


def read_token(secret):
    request = urllib.request.Request("http://127.0.0.1:8500/v1/acl/token/self?consistent",
                                     headers={"X-Consul-Token": secret})
    with urllib.request.urlopen(request, timeout=HANGS_S) as response:
        return json.load(response)


def check_logins(channel, admin, jwt, unbound):
    classes = message_classes()

    def login(**fields):
        return call(channel, LOGIN, classes["LoginRequest"](**fields).SerializeToString())

    def logout(**fields):
        return call(channel, LOGOUT, classes["LogoutRequest"](**fields).SerializeToString())

    status, body = login(auth_method="m", bearer_token=jwt, datacenter="dc1",
                         meta=[{"key": "pod", "value": "default/web-0"}])
    same("a login succeeds", status, "OK")
    token = classes["LoginResponse"].FromString(body).token
    stored = read_token(token.secret_id)
    same("its token has the accessor, the identity and the metadata",
         (stored["AccessorID"], stored["ServiceIdentities"], stored["Description"]),
         (token.accessor_id, [{"ServiceName": "web"}],
          'token created via login: {"pod":"default/web-0"}'))
    same("it may list the features", call(channel, FEATURES, token=token.secret_id), ("OK", b""))
    same("it logs out", logout(token=token.secret_id), ("OK", b""))
    same("and is gone", call(channel, FEATURES, token=token.secret_id)[0], "UNAUTHENTICATED")
    for what, (status, _), wanted in [
            ("a second logout", logout(token=token.secret_id), "OK"),
            ("a logout without a token", logout(), "INVALID_ARGUMENT"),
            ("the logout of another token", logout(token=admin), "PERMISSION_DENIED"),
            ("an unknown method", login(auth_method="x", bearer_token=jwt), "INVALID_ARGUMENT"),
            ("a wrong signature", login(auth_method="m", bearer_token=jwt[:-8] + "A" * 8),
             "UNAUTHENTICATED"),
            ("no rule", login(auth_method="m", bearer_token=unbound), "PERMISSION_DENIED"),
            ("a malformed request", call(channel, LOGIN, b"\x0a\x7f"), "INVALID_ARGUMENT"),
            ("a large request", login(bearer_token="a" * 20000), "RESOURCE_EXHAUSTED")]:
        same(f"{what} gives {wanted}", status, wanted)


def calls(target, admin, jwt, unbound, ca=None):
    channel = connect(target, ca)
    same("the list of features is empty", call(channel, FEATURES, token=admin), ("OK", b""))
    for token in ["", "anonymous", "unknown", admin + "a" * 1000]:
        same(f"the token {token[:9]!r} is refused, whatever the default token",
             call(channel, FEATURES, token=token)[0], "UNAUTHENTICATED")
    waiting = [channel.unary_unary(FEATURES).future(b"", HANGS_S, [("x-consul-token", admin)])
               for _ in range(50)]
    same("many calls share a connection", [f.result() for f in waiting], [b""] * 50)
    check_logins(channel, admin, jwt, unbound)
    for path, reason in [
            ("/envoy.service.discovery.v3.AggregatedDiscoveryService/DeltaAggregatedResources",
             "no xDS"),
            (DATAPLANE + "GetEnvoyBootstrapParams", "no xDS"),
            ("/subscribe.StateChangeSubscription/Subscribe", "serves only")]:
        status, text = call(channel, path, token=admin)
        same(f"{path} is refused", (status, reason in text), ("UNIMPLEMENTED", True))


def crowd(target):
    host, port = target.split(":")
    conns = [socket.create_connection((host, int(port)), HANGS_S)
             for _ in range(2 * CONNS_PER_HOST)]
    served = sum(conn.recv(1) != b"" for conn in conns)
    same("an address has a limited number of connections", 0 < served <= CONNS_PER_HOST, True)


def split(target):
    def response(request):
        host, port = target.split(":")
        with socket.create_connection((host, int(port)), HANGS_S) as conn:
            conn.sendall(request[:1])
            time.sleep(.3)
            conn.sendall(request[1:])
            return conn.recv(5)
    same("a PUT whose first byte comes alone is HTTP",
         response(b"PUT /v1/disco/sidecar-report HTTP/1.1\r\nHost: a\r\n\r\n"), b"HTTP/")
    same("such a preface gets the SETTINGS of HTTP/2",
         response(b"PRI * HTTP/2.0\r\n\r\nSM\r\n\r\n")[3:4], b"\4")


def features(target, token, *tls):
    print(call(connect(target, *tls), FEATURES, token=token)[0])


if __name__ == "__main__":
    {"features": features, "calls": calls, "crowd": crowd,
     "split": split}[sys.argv[1]](*sys.argv[2:])
