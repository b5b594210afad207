"""
Generators of ordinary API requests for tests/net/http/odd-requests.

Each returns the method, the route, the rest of the path, the parameters and the body.
They use few names, so that the requests meet.
"""

import base64
import collections
import functools
import os
import subprocess

from odd_values import DATES, RANDOM, maybe, odd_text, one, some, spoil, to_bytes, to_json

JWT_KEY = os.environ["T"] + "/jwt.key"
SERVICES = ["web", "web", "WEB", "db", "api", "gw"]
BY_SERVICE = """
    catalog/service/ catalog/connect/ catalog/gateway-services/ health/service/ health/connect/
    health/ingress/ health/checks/
""".split()
BY_NODE = """
    catalog/node/ catalog/node-services/ health/node/ session/node/ internal/ui/node/
""".split()
LISTS = """
    catalog/nodes catalog/services health/state/any kv/?recurse session/list query
    connect/intentions acl/tokens acl/policies acl/roles acl/auth-methods acl/binding-rules
    disco/kv/retention disco/kv/history/?recurse operator/autopilot/configuration
    connect/ca/configuration connect/ca/roots internal/ui/nodes config/service-defaults
    config/proxy-defaults config/service-resolver config/service-router config/service-splitter
    config/ingress-gateway config/terminating-gateway config/service-intentions config/mesh
""".split()
VIEWS = """
    agent/services agent/checks agent/self agent/metrics agent/metrics?format=prometheus
    coordinate/nodes catalog/nodes?near=n1 internal/ui/services event/list operator/usage
    operator/autopilot/state disco/status disco/conditions disco/refused disco/checks
    disco/services disco/sidecars disco/unsynced disco/history disco/writers
    disco/readers disco/hints
""".split()

# The IDs that the agents have returned, by route.
ids = collections.defaultdict(list)


def uuid():
    return one(
        "11111111-1111-4111-8111-111111111111", "aaaaaaaa-2222-4222-8222-222222222222",
        "AAAAAAAA-2222-4222-8222-222222222222", "33333333-3333-4333-8333-333333333333")


def known(kind):
    """Returns a recent ID of that kind.  The draws do not depend on the responses."""
    n, other = RANDOM.randrange(8), uuid()
    return ids[kind][-1 - n % len(ids[kind])] if ids[kind] else other


def service_name():
    return RANDOM.choice(SERVICES)


def service_id():
    return one("web", "WEB", "db", "i1", "I1", "i2", "web-sidecar-proxy")


def check_id():
    return one(
        "c1", "C1", "c2", "service:" + service_id(), "service:" + service_id(), "service:web:1")


def node():
    return one("n1", "n1", "N1", "n2", "n2", "n3", "_lease." + service_name())


def key():
    return one("a", "a/", "a/b", "a/b/c", "A", "b", "ab")


def address():
    return one(
        "10.0.0.2", "10.0.0.2", "10.0.0.3", "::1", "localhost", service_name() + ".service.consul")


def state():
    return one("passing", "passing", "warning", "critical")


def duration():
    return one("1h", "10m")


def meta():
    return {one("k", "K", "v", "rfc1035-x"): one("1", "2")}


def tags():
    return some(lambda: one("t", "T", "u"))


def index():
    return one(0, 1, RANDOM.randint(1, 3000), (ids["index"] or [1])[-1])


def proxy_config():
    return maybe(
        0.3, protocol=one("tcp", "http"), bind_port=RANDOM.randint(22000, 22010),
        bind_address="127.0.0.1", connect_timeout_ms=5, local_connect_timeout_ms=5,
        handshake_timeout_ms=5, max_inbound_connections=3,
        envoy_prometheus_bind_addr="127.0.0.1:9102", limits={"max_connections": 2},
        passive_health_check={"interval": "1s", "max_failures": 1}, x={"y": [1.5, "z"]})


def expose():
    return maybe(
        0.6, Checks=True,
        Paths=[
            dict(
                Path="/h", LocalPathPort=9, ListenerPort=RANDOM.randint(21500, 21510),
                Protocol="http")])


def extensions():
    return [dict(Name="builtin/lua", Arguments={"Script": "x"})]


def probe():
    return {
        **one(
            {"TTL": duration()}, {"TTL": duration()},
            *[
                dict(x, Interval=duration(), **maybe(Timeout="1s"))
                for x in (
                    dict(
                        HTTP="http://10.0.0.2:9/h",
                        **maybe(Header={"A": ["b"]}, Method="POST", Body="x", TLSServerName="x")),
                    dict(TCP="10.0.0.2:9"),
                    one(
                        dict(UDP="10.0.0.2:9"), dict(GRPC="10.0.0.2:9/x"),
                        dict(H2PING="10.0.0.2:9", H2PingUseTLS=False),
                        dict(TCP="localhost:9", TCPUseTLS=True)))],
            dict(AliasService=service_id(), **maybe(0.5, AliasNode=node()))),
        **maybe(
            0.15, DeregisterCriticalServiceAfter=duration(), OutputMaxSize=100,
            SuccessBeforePassing=1, FailuresBeforeCritical=2)}


def check():
    return {**probe(), **maybe(CheckID=check_id(), Name="c", Notes="n", Status=state())}


def upstream():
    return dict(
        DestinationName=service_name(), LocalBindPort=RANDOM.randint(9100, 9140),
        **maybe(
            0.2, DestinationType=one("service", "prepared_query"), Datacenter="dc1",
            LocalBindAddress="127.0.0.1", Config=proxy_config(), MeshGateway={"Mode": "none"}))


def proxy():
    return {
        **maybe(0.6, Upstreams=some(upstream), Config=proxy_config()),
        **maybe(
            0.2, LocalServicePort=9, LocalServiceAddress="127.0.0.1",
            Mode=one("direct", "transparent"), TransparentProxy={"OutboundListenerPort": 15001},
            Expose=expose(), EnvoyExtensions=extensions(), AccessLogs={"Enabled": True})}


def instance():
    return {
        **maybe(0.8, ID=service_id(), Address=address()),
        **one(
            *[{"Port": RANDOM.randint(8000, 8020)}] * 6,
            {"Ports": [dict(Name="a", Port=1, Default=True), dict(Name="b", Port=2)]}),
        **maybe(Tags=tags(), Meta=meta(), Weights=dict(Passing=3, Warning=1))}


def service():
    return {
        **instance(),
        **maybe(
            0.15,
            TaggedAddresses={
                one("lan", "wan", "virtual", "consul-virtual", "lan_ipv6"): dict(
                    Address=address(), Port=1)},
            EnableTagOverride=True, Locality=dict(Region="r", Zone="z")),
        **one(
            {}, {}, {}, {}, {"Connect": {"Native": True}},
            dict(
                Kind="connect-proxy",
                Proxy=dict(
                    proxy(), DestinationServiceName=service_name(),
                    **maybe(DestinationServiceID=service_id()))),
            dict(Kind=one("ingress-gateway", "terminating-gateway", "mesh-gateway")))}


def catalog_check(n):
    return dict(
        Node=n, CheckID=check_id(), Name="c", Status=state(),
        **maybe(
            0.35, ServiceID=service_id(), Output="o",
            Definition={**probe(), **maybe(SessionName="s")}),
        **maybe(
            0.1, Type=one("session", "ttl", "maintenance"), ServiceName=service_name(),
            ServiceTags=tags(), Interval="1s", ExposedPort=1))


def node_meta():
    return one(
        meta(), {"external-node": "true"}, {"external-node": "true", "external-probe": "true"})


def service_request():
    return (
        "PUT", "agent/service/register", "", maybe(**{"replace-existing-checks": "true"}),
        {
            **service(), "Name": service_name(), **maybe(0.4, Check=check(), Checks=some(check)),
            **maybe(
                0.2,
                Connect={
                    "SidecarService": maybe(
                        0.4, Proxy=proxy(), Port=RANDOM.randint(21000, 21010), Tags=tags(),
                        Checks=some(check), Name=service_name())})})


def check_request():
    return (
        "PUT", "agent/check/register", "", {},
        dict(
            probe(), Name="c",
            **maybe(0.7, ID=check_id(), ServiceID=service_id(), Status=state(), Notes="n")))


def service_change_request():
    switch = dict(enable=one("true", "false"), reason="r")
    return (
        "PUT",
        *one(
            ("agent/service/deregister/", service_id(), {}, None),
            ("agent/check/deregister/", check_id(), {}, None),
            ("agent/service/maintenance/", service_id(), switch, None),
            ("agent/maintenance", "", switch, None),
            (f"agent/check/{one('pass', 'warn', 'fail')}/", check_id(), {"note": "n"}, None),
            ("agent/check/update/", check_id(), {}, dict(Status=state(), Output="o"))))


def catalog_request():
    n = node()
    return (
        "PUT", "catalog/register", "", {},
        dict(
            Node=n, Address=address(),
            **maybe(0.7, Service=dict(service(), Service=service_name())),
            **maybe(
                ID=uuid(), NodeMeta=node_meta(), TaggedAddresses={"wan": address()},
                Check=catalog_check(n), Checks=some(lambda: catalog_check(n)),
                SkipNodeUpdate=True)))


def catalog_remove_request():
    return (
        "PUT", "catalog/deregister", "", {},
        dict(Node=node(), **maybe(0.5, ServiceID=service_id(), CheckID=check_id())))


def coordinate_request():
    return (
        "PUT", "coordinate/update", "", {},
        dict(
            Node=node(), Segment="",
            Coord=dict(Vec=[0.1] * 8, Error=1.5, Adjustment=0.1, Height=0.1)))


def kv_request():
    return one(
        *[
            (
                "PUT", "kv/", key(),
                {
                    **maybe(flags=1),
                    **one(
                        {}, {}, {"cas": index()},
                        {one("acquire", "acquire", "release"): known("session/create")})},
                one("v", "w", "x"))]
        * 3, ("DELETE", "kv/", key(), maybe(recurse="", cas=index()), None),
        (
            "PUT", "disco/kv/expiring/", key(),
            dict(ttl=duration(), **maybe(flags=1, cas=index())), "e"))


def kv_history_request():
    return one(
        (
            one("PUT", "PUT", "PUT", "DELETE"), "disco/kv/retention", "",
            {
                "prefix": one("", key()),
                **maybe(0.5, **{"versions": 3, "max-age": "1h", "max-bytes": 100000})},
            None),
        (
            one("PUT", "GET"), "disco/kv/rollback/", key(),
            dict(index=index(), **maybe(0.6, recurse="")), None),
        (one("GET", "GET", "DELETE"), "disco/kv/history/", key(), maybe(recurse=""), None))


def lease_request():
    return one(
        *[
            (
                "PUT", "disco/lease/register", "", {},
                {
                    **instance(),
                    **dict(Name=service_name(), ID=service_id(), Address=address(), TTL=duration()),
                    **maybe(DeregisterCriticalServiceAfter=duration())})]
        * 2,
        (
            "PUT", f"disco/lease/{one('renew', 'deregister')}/",
            service_name() + "/" + service_id(), {}, None))


def session_request():
    return one(
        *[
            (
                "PUT", "session/create", "", {},
                dict(
                    Node=node(), NodeChecks=one([], [], [check_id()]),
                    **maybe(Name="s", TTL=duration(), LockDelay="1s", Behavior="delete"),
                    **maybe(
                        0.1, ID=uuid(), Checks=[check_id()], ServiceChecks=[{"ID": check_id()}])))]
        * 3, ("PUT", f"session/{one('renew', 'destroy')}/", known("session/create"), {}, None))


def txn_request():
    def verb():
        return one(*["set"] * 6, "get", "cas", "delete", "delete", "delete-cas")

    return (
        "PUT", "txn", "", {},
        some(
            lambda: RANDOM.choice(
                [
                    lambda: {
                        "KV": dict(
                            Verb=one(
                                verb(), verb(), "lock", "unlock", "get-tree", "get-or-empty",
                                "delete-tree", "check-session", "check-not-exists"),
                            Key=key(), Value="eA==", Flags=1, Index=index(),
                            **maybe(0.5, Session=known("session/create")))},
                    lambda: {
                        "Node": dict(
                            Verb=verb(),
                            Node=dict(
                                Node=node(), Address=address(),
                                **maybe(
                                    0.4, ID=uuid(), Meta=node_meta(), Datacenter="dc1",
                                    ModifyIndex=index())))},
                    lambda: {
                        "Service": dict(
                            Verb=verb(), Node=node(),
                            Service=dict(service(), Service=service_name()))},
                    lambda: {"Check": dict(Verb=verb(), Check=catalog_check(node()))}]
            )()))


def crud(route, body, create="PUT"):
    return one(
        *[(create, route, "", {}, body)] * 2, ("PUT", route + "/", known(route), {}, body),
        ("DELETE", route + "/", known(route), {}, None))


def query_request():
    return crud(
        "query",
        dict(
            Service=dict(
                Service=one(service_name(), service_name(), "${name.suffix}", "${match(1)}"),
                **maybe(
                    Failover=dict(NearestN=2, Datacenters=["dc2"]), OnlyPassing=True,
                    IgnoreCheckIDs=[check_id()], Near=one("_agent", "_ip", node()), Tags=tags(),
                    NodeMeta=meta(), ServiceMeta=meta(), Connect=True)),
            **maybe(0.8, Name=one("q1", "Q1", "q2", "q")),
            **maybe(
                Session=known("session/create"), DNS={"TTL": "10s"},
                Template=dict(Type="name_prefix_match", Regexp="^q(.*)$", RemoveEmptyTags=True))),
        "POST")


def match():
    return {
        one("PathExact", "PathPrefix", "PathRegex"): "/x",
        **maybe(Header=[dict(Name="h", Exact="v")], Methods=["GET"])}


def action():
    return one(
        {"Action": "allow"}, {"Action": "deny"},
        {"Permissions": [dict(Action="allow", HTTP=match())]})


def name_or_wildcard():
    return one(service_name(), service_name(), "*")


def config_request():
    def up():
        return maybe(
            0.4, Protocol="http", ConnectTimeoutMs=5, Limits={"MaxConnections": 1},
            PassiveHealthCheck=dict(Interval="1s", MaxFailures=1, EnforcingConsecutive5xx=1))

    def to():
        return {**maybe(0.8, Service=service_name()), **maybe(0.2, ServiceSubset="v1")}

    kind, body = one(
        (
            "service-defaults",
            {
                "Protocol": one("http", "http", "tcp"),
                **maybe(
                    0.2, Mode="transparent", Expose=expose(), ExternalSNI="x",
                    UpstreamConfig=dict(Defaults=up(), Overrides=[dict(up(), Name=service_name())]),
                    MaxInboundConnections=1, LocalConnectTimeoutMs=1,
                    EnvoyExtensions=extensions(), MutualTLSMode="strict",
                    Destination=dict(Addresses=["10.0.0.2"], Port=9))}),
        (
            "proxy-defaults",
            dict(
                Name="global", Config=dict(proxy_config(), protocol="http"),
                **maybe(
                    Mode="transparent", Expose=expose(), MeshGateway={"Mode": "local"},
                    AccessLogs={"Enabled": True}))),
        (
            "service-resolver",
            one(
                {"Redirect": dict(to(), **maybe(Datacenter="dc1"))},
                *[
                    dict(
                        Subsets={"v1": dict(Filter="Service.Meta.k == 1", OnlyPassing=True)},
                        **maybe(
                            0.4, DefaultSubset="v1", ConnectTimeout="1s", RequestTimeout="1s",
                            Failover={
                                one("*", "v1"): one(
                                    to(), {"Datacenters": ["dc1", "dc2"]}, {"Targets": some(to)})},
                            LoadBalancer=dict(
                                Policy="ring_hash", RingHashConfig={"MinimumRingSize": 1},
                                HashPolicies=[
                                    dict(Field="cookie", FieldValue="c", CookieConfig={"TTL": "1s"})
                                ])))]
                * 2)),
        (
            "service-router",
            {
                "Routes": some(
                    lambda: dict(
                        Match={"HTTP": match()},
                        Destination=dict(
                            to(),
                            **maybe(
                                RequestTimeout="1s", NumRetries=1, RetryOnStatusCodes=[503],
                                RequestHeaders={"Add": meta()}))))}),
        (
            "service-splitter",
            {
                "Splits": one(
                    [dict(to(), Weight=100.0)], [dict(to(), Weight=33.33), dict(to(), Weight=66.67)]
                )}),
        (
            "ingress-gateway",
            dict(
                Listeners=some(
                    lambda: dict(
                        Port=RANDOM.randint(7000, 7009), Protocol=one("tcp", "http"),
                        Services=[
                            dict(
                                Name=name_or_wildcard(),
                                **maybe(Hosts=["x.example"], MaxConnections=1))]),
                    2),
                **maybe(TLS={"Enabled": True}, Defaults={"MaxConnections": 1}))),
        (
            "terminating-gateway",
            {"Services": some(lambda: dict(Name=name_or_wildcard(), **maybe(SNI="x")), 2)}),
        (
            "service-intentions",
            dict(
                Name=name_or_wildcard(),
                Sources=some(
                    lambda: dict(
                        action(), Name=name_or_wildcard(),
                        **maybe(Description="d", Type="consul", Precedence=1),
                        **maybe(
                            0.05, Peer="p", LegacyID=uuid(), LegacyMeta=meta(),
                            LegacyCreateTime=DATES[6])),
                    2))),
        (
            "mesh",
            dict(
                Name="mesh",
                **maybe(
                    0.5, TransparentProxy={"MeshDestinationsOnly": True},
                    TLS={"Incoming": {"TLSMinVersion": "TLSv1_2"}},
                    HTTP={"SanitizeXForwardedClientCert": True}))))
    body = {"Kind": kind, "Name": service_name(), **body, **maybe(Meta=meta())}
    return one(
        *[("PUT", "config", "", maybe(0.05, cas=index()), body)] * 3,
        ("DELETE", f"config/{kind}/", body["Name"], {}, None))


def intention_request():
    return one(
        crud(
            "connect/intentions",
            dict(
                SourceName=name_or_wildcard(), DestinationName=name_or_wildcard(),
                Action=one("allow", "deny"),
                **maybe(
                    Description="d", Meta=meta(), SourceNS="default", DestinationNS="default",
                    SourceType="consul", CreatedAt=DATES[6], UpdatedAt=DATES[6], DefaultPort=1,
                    Hash="eA==")),
            "POST"),
        (
            one("PUT", "DELETE"), "connect/intentions/exact", "",
            dict(source=name_or_wildcard(), destination=name_or_wildcard()),
            dict(action(), **maybe(Description="d"))))


@functools.cache
def public_key():
    """Creates the key that signs the JWTs."""
    subprocess.run(["openssl", "genrsa", "-out", JWT_KEY, "2048"], check=True, capture_output=True)
    return subprocess.check_output(["openssl", "pkey", "-in", JWT_KEY, "-pubout"], text=True)


def b64(b):
    return base64.urlsafe_b64encode(b).rstrip(b"=")


def jwt():
    public_key()
    head = (
        b64(b'{"alg":"RS256"}')
        + b"."
        + b64(
            to_bytes(
                to_json(
                    spoil(
                        [dict(sub="s", name=service_name(), groups=tags(), exp=2**32, nbf=1, iat=1)]
                    )[0]))))
    return (
        head
        + b"."
        + b64(
            subprocess.run(
                ["openssl", "dgst", "-sha256", "-sign", JWT_KEY], input=head, capture_output=True
            ).stdout)
    ).decode()


def acl_request():
    rules = "".join(
        '%s%s %s { policy = "%s" }\n'
        % (
            one("service", "key", "node", "session", "query"), one("", "_prefix"),
            to_json(one(service_name(), "", "", odd_text("a"))), one("read", "write", "deny"))
        for _ in range(3))
    links = maybe(
        0.3, Description="d", Policies=[{"ID": known("acl/policy")}],
        ServiceIdentities=[dict(ServiceName=service_name().lower(), **maybe(Datacenters=["dc1"]))],
        NodeIdentities=[dict(NodeName="n1", Datacenter="dc1")],
        TemplatedPolicies=[dict(TemplateName="builtin/service", TemplateVariables={"Name": "web"})],
    )
    name, method = one("p", "P") + str(RANDOM.randrange(9)), one("m", "M", "m2")
    if RANDOM.random() < 0.08:
        return "POST", "acl/login", "", {}, dict(AuthMethod=method, BearerToken=jwt(), Meta=meta())
    return one(
        crud(
            "acl/policy",
            dict(Name=name, Rules=rules, **maybe(Description="d", Datacenters=["dc1"]))),
        crud("acl/role", dict(links, Name=name)),
        *[
            crud(
                "acl/token",
                dict(
                    links,
                    **maybe(
                        0.15, AccessorID=uuid(), SecretID=uuid(), Local=True,
                        Roles=[{"ID": known("acl/role")}], ExpirationTTL="1h",
                        ExpirationTime=RANDOM.choice(DATES), CreateTime=DATES[4], Name="n")))]
        * 2,
        one(
            ("PUT", "acl/token/", known("acl/token") + "/clone", {}, {"Description": "d"}),
            (
                "PUT", one("acl/create", "acl/update"), "", {},
                dict(
                    Name="old", Type="client", Rules='key "" { policy = "read" }',
                    **maybe(0.7, ID=one(uuid(), "old")))),
            ("PUT", one("acl/destroy/", "acl/clone/"), one(uuid(), "old"), {}, None)),
        crud(
            "acl/auth-method",
            dict(
                Name=method, Type="jwt",
                Config=dict(
                    JWTValidationPubKeys=[public_key()], ClaimMappings={"name": "name"},
                    ListClaimMappings={"groups": "groups"},
                    **maybe(ExpirationLeeway="1s", NotBeforeLeeway="1s", ClockSkewLeeway="1s")),
                **maybe(
                    MaxTokenTTL="1h", DisplayName="d", TokenLocality="global",
                    TokenNameFormat="${value.name}"))),
        crud(
            "acl/binding-rule",
            dict(
                AuthMethod=method, BindType=one("service", "node", "role", "policy"),
                BindName=one("${value.name}", "p1"),
                **maybe(Selector="t in list.groups", Description="d"))))


def other_request():
    return one(
        ("PUT", "event/fire/", "e", maybe(node="node.*", service="web", tag="t"), "p"),
        (
            "PUT", "operator/autopilot/configuration", "", maybe(0.1, cas=index()),
            dict(
                CleanupDeadServers=False, LastContactThreshold="1s", MaxTrailingLogs=250,
                MinQuorum=0, ServerStabilizationTime="1s", RedundancyZoneTag="")),
        (
            "PUT", "connect/ca/configuration", "", {},
            dict(
                Provider="consul",
                Config=dict(
                    LeafCertTTL="72h", IntermediateCertTTL="8760h",
                    **maybe(
                        RootCertTTL="87600h", RotationPeriod="2160h", CSRMaxPerSecond=50.0,
                        CSRMaxConcurrent=1),
                    **maybe(0.1, PrivateKeyType="ec", PrivateKeyBits=384)))),
        (
            "PUT", "disco/ticket", "", {},
            dict(
                Hash="%064x" % RANDOM.getrandbits(256),
                **maybe(
                    Role="client", Uses=2, Node="n1", Network="10.0.0.0/24", ExpirationTTL="1h"))),
        ("PUT", "disco/dns/log", "", {"every": 100}, None),
        ("PUT", "disco/sidecar-report", "", {}, dict(ID=service_id())),
        ("PUT", "agent/token/replication", "", {}, {"Token": uuid()}),
        ("PUT", "agent/force-leave/", node(), maybe(prune=""), None),
        (
            one("POST", "DELETE"), "operator/keyring", "", {"relay-factor": 0},
            {"Key": base64.b64encode(bytes([RANDOM.randint(1, 4)]) * 16).decode()}),
        ("DELETE", "operator/raft/peer", "", one({"id": uuid()}, {"address": "10.0.0.2:9"}), None),
        (
            "POST", "agent/connect/authorize", "", {},
            dict(
                Target=service_name(),
                ClientCertURI="spiffe://x.consul/ns/default/dc/dc1/svc/web",
                ClientCertSerial="01")),
        (
            "POST", "internal/acl/authorize", "", {},
            [dict(Resource="service", Segment=service_name(), Access="read")]),
        ("POST", "acl/templated-policy/preview/", "builtin/service", {}, {"Name": service_name()}),
        (
            "POST", "discovery-chain/", service_name(), {"compile-dc": "dc1"},
            dict(OverrideProtocol="tcp", OverrideConnectTimeout="1s")))


def read_request():
    route, rest, q = one(
        *[(RANDOM.choice(BY_SERVICE), service_name(), {})] * 3,
        (RANDOM.choice(BY_NODE), node(), {}),
        (RANDOM.choice(LISTS + VIEWS).split("?")[0], "", {}),
        ("kv/", key(), maybe(0.5, recurse="", keys="", separator="/")),
        ("query/", one("q1", "qweb", known("query")) + one("/execute", "/explain"), {}),
        (
            one(
                "discovery-chain/", "agent/connect/ca/leaf/", "agent/health/service/name/",
                "disco/virtual-calls/", "internal/ui/gateway-services-nodes/"),
            service_name(), {}),
        (one("agent/service/", "agent/health/service/id/"), service_id(), {}),
        one(
            (
                "connect/intentions/match", "",
                dict(by=one("source", "destination"), name=service_name())),
            (
                "connect/intentions/check", "",
                dict(source=service_name(), destination=service_name())),
            (
                "disco/virtual-addresses", "",
                one(
                    {"service": service_name()}, {"source": service_name()},
                    {"address": "240.0.0.1"})),
            (
                "disco/dns/explain", "",
                one({"name": "web.service.consul"}, {"service": service_name()}, {"node": node()}),
            ),
            ("disco/checks/", check_id(), {}), ("disco/kv/age/", key(), {}),
            ("disco/history", "", maybe(0.4, since="1h", service=service_name(), node=node()))))
    return (
        "GET", route, rest,
        {
            **q,
            **maybe(
                0.1, stale="", cached="", near=node(), tag="t", passing="", limit=1, dc="dc1",
                filter='Service.Meta.k == "1"',
                **{"node-meta": "k:1", "merge-central-config": ""})},
        None)


# The generators, with their weights.
GENERATORS = {
    service_request: 3, check_request: 1, service_change_request: 2, catalog_request: 2,
    catalog_remove_request: 1, coordinate_request: 1, kv_request: 1, kv_history_request: 1,
    lease_request: 1, session_request: 1, txn_request: 2, query_request: 1, config_request: 3,
    intention_request: 1, acl_request: 3, other_request: 1, read_request: 2,
}
