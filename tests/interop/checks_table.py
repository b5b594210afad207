"""The check definitions of tests/interop/checks, and the result that each must have.

A row that has a reason is an intended difference from Consul 1.8.7.
tests/interop/checks starts the servers; checks_servers.py has those on ports 9000 to 9003.
"""
from urllib.parse import quote


class Row:
    def __init__(self, name, consul, disco, text="", reason="", same_output=True, **definition):
        """disco's output must contain text.  same_output is false if the server's varies."""
        assert consul == disco or reason, name + ": a difference needs a reason"
        self.name, self.text, self.reason = name, text, reason
        self.status = {"Consul": consul, "disco": disco}
        self.same_output, self.definition = same_output, definition

    def describe(self):
        if self.status["Consul"] == self.status["disco"]:
            return "%s: both %s" % (self.name, self.status["disco"])
        return "%s: Consul %s, disco %s" % (self.name, *self.status.values())


def passes(name, **more):
    return Row(name, "passing", "passing", **more)


def fails(name, text, **more):
    return Row(name, "critical", "critical", text, **more)


def only_disco_passes(name, reason, **more):
    return Row(name, "critical", "passing", reason=reason, **more)


def only_consul_passes(name, text, reason, **more):
    return Row(name, "passing", "critical", text, reason, **more)


ECHO = "http://127.0.0.1:9000"
H2 = "https://good.test:9002"
RELEASED = "Earlier versions of disco accept it."
UNTRUSTED = "signed by unknown authority"


def redirect(location, status=302, server=ECHO):
    return "%s/go/%d?%s" % (server, status, quote(location, safe=""))


def site(name):
    return "https://%s.test:8443/" % name


def tls_server(port):
    """These servers describe the connection in their response."""
    return {"http": "https://127.0.0.1:%d/" % port, "same_output": False}


urls = [
    passes("url-no-path", http=ECHO),
    passes("url-query-only", http=ECHO + "?a=b"),
    passes("url-fragment", http=ECHO + "/a#b?c d"),
    passes("url-escapes", http=ECHO + "/a%2Fb%20c?d=%26+e&f=[1]|{2}"),
    passes("url-space", http=ECHO + "/a b"),
    passes("url-unsafe", http=ECHO + '/a"b|c{d}'),
    passes("url-utf8", http=ECHO + "/größe"),
    passes("url-slashes", http=ECHO + "//a//b;c=d:@"),
    passes("url-upper-case", http="HTTP://LOCALHOST:9000/A"),
    passes("url-no-host", http="http://:9000/until-close"),
    passes("url-no-port", http="http://localhost/"),
    passes("url-empty-port", http="http://localhost:/"),
    passes("url-zero-in-port", http="http://localhost:08080/none"),
    passes("url-any-address", http="http://0.0.0.0:9000/"),
    passes("url-ipv6", http="http://[::1]:9000/"),
    passes("url-mapped", http="http://[::ffff:127.0.0.1]:9000/"),
    passes("url-zone", http="http://[fe80::1%25eth0]:9000/"),
    passes("url-final-dot", http="https://good.test.:8443/"),
    passes("url-international", http="https://bücher.test/none"),
    passes("url-user", http="http://me@127.0.0.1:9000/"),
    passes("url-password", http="http://me:a%2Fb:c@127.0.0.1:9000/"),
    passes("url-at-in-password", http="http://me@home:p@ss@127.0.0.1:9000/"),
    passes("url-empty-user", http="http://:secret@127.0.0.1:9000/"),
    passes("url-password-no-host", http="http://me:secret@:9000/", header={"Host": ["web"]}),
    passes("url-dot-segments", http=ECHO + "/a/../b", text="'/b'",
           reason="disco removes dot segments, as its earlier versions did."),
    only_disco_passes("url-bad-escape", RELEASED, http=ECHO + "/100%"),
    only_disco_passes("url-space-in-query", "Go sends the space as it is, which is invalid.",
                      http="http://127.0.0.1:8080/echo?a=b c", text="/echo?a=b+c"),
    fails("url-no-scheme", "parse", http="127.0.0.1:9000"),
    fails("url-other-scheme", "unsupported protocol scheme", http="ftp://127.0.0.1:9000/"),
    fails("url-line-break", "invalid URL", http=ECHO + "/a\r\nb"),
    fails("url-unknown-zone", "dial tcp", http="http://[fe80::1%25none]:9000/"),
]

requests = [
    passes("http-204", http="http://127.0.0.1:8080/none"),
    Row("http-429", "warning", "warning", http="http://127.0.0.1:8080/busy"),
    fails("http-503", "503", http="http://127.0.0.1:8080/gone"),
    fails("http-refused", "connection refused", http="http://127.0.0.1:9/"),
    fails("http-timeout", "deadline exceeded", http=ECHO + "/hang", timeout="1s"),
    passes("http-head", http="http://127.0.0.1:8080/", method="HEAD"),
    passes("http-post", http=ECHO, method="POST", body="ping"),
    passes("http-empty-patch", http=ECHO, method="PATCH", text="'0'",
           reason="disco sends a Content-Length of 0, as later versions of Go do."),
    passes("http-host", http=ECHO, header={"Host": ["web.example"]}),
    passes("http-empty-host", http=ECHO, header={"Host": [""]}),
    passes("http-headers", http="http://127.0.0.1:8080/headers", header={"X-Token": ["a"]}),
    passes("redirect-relative", http=redirect("../a/./b?c")),
    passes("redirect-no-scheme", http=redirect("//localhost:9000/a")),
    passes("redirect-space", http=redirect("/a b/ü#c")),
    passes("redirect-zone", http=redirect("http://[fe80::1%25eth0]:9000/")),
    passes("redirect-in-zone", http=redirect("/a", server="http://[fe80::1%25eth0]:9000")),
    passes("redirect-303", http=redirect("/a", 303), method="POST", body="ping"),
    passes("redirect-307", http=redirect("/a", 307), method="POST", body="ping"),
    passes("redirect-credentials", http=redirect("http://localhost:9000/"),
           header={"Authorization": ["secret"]}),
    passes("redirect-to-https", http="http://127.0.0.1:8080/moved"),
    passes("redirect-to-http", http="https://127.0.0.1/plain"),
    fails("redirect-loop", "stopped after 10", http=ECHO + "/loop"),
    fails("redirect-to-file", "unsupported protocol", http=redirect("file:///none")),
]

responses = [
    *(passes("response-" + name, http=ECHO + "/" + name) for name in (
        "until-close", "bare-lf", "no-reason", "spaces", "version-2", "early-hints", "folded",
        "chunked", "chunked-bad-length", "bad-chunk", "old-coding", "short-body")),
    *(fails("response-" + name, text, http=ECHO + "/" + name) for name, text in (
        ("new-coding", "transfer encoding"), ("two-lengths", "Content-Length"),
        ("no-colon", "malformed"), ("half-head", "EOF"), ("no-location", "missing Location"),
        ("not-http", "malformed"), ("silent", "EOF"))),
    only_consul_passes("response-large-head", "too long", "disco reads 256 KiB of headers.",
                       http=ECHO + "/large-head"),
]

http2 = [
    passes("h2-nginx", http="https://good.test/", text="HTTP/2.0"),
    passes("h2-not-offered", http="https://good.test:8444/", text="HTTP/1.1"),
    passes("h2-host", http="https://good.test/", header={"Host": ["web.example"]}),
    passes("h2-head", http="https://good.test/", method="HEAD"),
    passes("h2-headers", http="https://good.test/headers",
           header={"X-Token": ["a"], "Connection": ["close"], "Keep-Alive": ["5"]}),
    passes("h2-post", http="https://good.test/echo", method="POST", body="x" * 9000, text="9000"),
    fails("h2-503", "503 Service Unavailable", http="https://good.test/gone"),
    passes("h2-only", http="https://good.test:8450/"),
    passes("h2-only-large", http="https://good.test:8450/large"),
    passes("h2-only-small-window", http="https://good.test:8451/", method="PUT", body="y" * 3000),
    *(passes("h2-" + name, http=H2 + "/" + name)
      for name in ("goaway", "early-hints", "connection", "short-body")),
    only_disco_passes("h2-http1-required", "disco repeats the request with HTTP/1.1.",
                      http=H2 + "/http1-required"),
    only_disco_passes("h2-post-http1-required", "The server has not processed the request.",
                      http=H2 + "/http1-required", method="POST", body="ping"),
    only_disco_passes("h2-get-reset", "disco repeats an idempotent request with HTTP/1.1.",
                      http=H2 + "/internal-error"),
    # The server may have acted on it.  A second request, with HTTP/1.1, would pass.
    fails("h2-post-reset", "INTERNAL_ERROR", http=H2 + "/internal-error", method="POST",
          body="ping"),
    fails("h2-silent", "EOF; with HTTP/1.1: EOF", http=H2 + "/silent"),
    fails("h2-without-tls", "Get ", http="http://127.0.0.1:8081/"),
]

tls = [
    passes("tls-1.0", **tls_server(8460)),
    passes("tls-1.1", **tls_server(8461)),
    passes("tls-rsa-key-exchange", **tls_server(8462)),
    passes("tls-cbc-p521", **tls_server(8463)),
    passes("tls-1.3-retry", **tls_server(8464)),
    fails("tls-needs-client", "Get ", **tls_server(8465)),
    passes("tls-asks-for-client", **tls_server(8466)),
    passes("tls-gnutls", **tls_server(8470)),
    passes("tls-no-renegotiation-extension", **tls_server(8471)),
    passes("tls-sha1-handshake", **tls_server(8472)),
    only_consul_passes("tls-3des", "tls: ", "OpenSSL does not offer 3DES.", **tls_server(8473)),
    only_disco_passes("tls-other-alpn", "disco connects again without ALPN.", **tls_server(8474)),
    fails("tls-plain-server", "does not look like a TLS", http="https://127.0.0.1:8080/"),
]

certificates = [
    *(passes("cert-" + name, http=site(name)) for name in (
        "good", "chained", "wildcard", "self-signed", "any-usage", "key-usage", "sha1", "rsa1024",
        "ed25519", "in-dir", "in-dir2", "twin1", "twin2")),
    *(fails("cert-" + name, text, http=site(name)) for name, text in (
        ("unchained", UNTRUSTED), ("stranger", UNTRUSTED), ("expired", "expired"),
        ("other-name", "not valid for"), ("client-usage", "purpose"), ("md5", "too weak"))),
    passes("cert-address", http="https://127.0.0.1:8443/"),
    fails("cert-other-address", "not valid for", http="https://127.0.0.2:8443/"),
    passes("cert-not-verified", http=site("expired"), tls_skip_verify=True),
    passes("cert-weak-not-verified", http=site("md5"), tls_skip_verify=True),
    only_disco_passes("cert-common-name", RELEASED, http=site("common-name")),
    only_consul_passes("cert-rsa768", "too weak", "A key of this size can be broken.",
                       http=site("rsa768")),
]


def scripted(service):
    return {"grpc": "127.0.0.1:9001/" + service}


grpc = [
    passes("grpc-server", grpc="127.0.0.1:50051"),
    passes("grpc-service", grpc="localhost:50051/up"),
    passes("grpc-no-host", grpc=":50051/"),
    fails("grpc-down", "didn't report service healthy", grpc="127.0.0.1:50051/down"),
    fails("grpc-unknown", "NotFound", grpc="127.0.0.1:50051/a/b"),
    fails("grpc-closed-port", "connection refused", grpc="127.0.0.1:9"),
    fails("grpc-http1", "Unavailable", grpc="127.0.0.1:8080"),
    fails("grpc-web-server", "rpc error", grpc="127.0.0.1:8081"),
    passes("grpc-tls", grpc="good.test:50052/up", grpc_use_tls=True),
    fails("grpc-tls-name", "not valid for", grpc="md5.test:50052", grpc_use_tls=True),
    passes("grpc-tls-not-verified", grpc="md5.test:50052", grpc_use_tls=True,
           tls_skip_verify=True),
    passes("grpc-tls-no-alpn", grpc="good.test:9003/up", grpc_use_tls=True),
    passes("grpc-zone", grpc="[fe80::1%eth0]:9001/up"),
    *(passes("grpc-" + name, **scripted(name)) for name in (
        "goaway-first", "goaway-before-trailers", "reset-after-trailers", "split")),
    *(fails("grpc-" + name, text, **scripted(name)) for name, text in (
        ("reset", "without sending trailers"),
        ("no-trailers", "without sending trailers"), ("no-message", "not a HealthCheckResponse"),
        ("trailers-only", "Unavailable desc = not now"))),
    only_disco_passes("grpc-no-type", RELEASED, **scripted("no-type")),
    only_consul_passes("grpc-large", "ResourceExhausted", "disco reads 4 KiB of a response.",
                       **scripted("large")),
]

others = [
    passes("tcp-address", tcp="127.0.0.1:8080"),
    passes("tcp-no-host", tcp=":8080"),
    passes("tcp-brackets", tcp="[localhost]:8080"),
    passes("tcp-ipv6", tcp="[::1]:8080"),
    passes("tcp-zone", tcp="[fe80::1%eth0]:8080"),
    passes("tcp-service-name", tcp="localhost:http"),
    fails("tcp-unknown-service", "unknown port", tcp="localhost:none"),
    fails("tcp-no-port", "missing port", tcp="localhost"),
    fails("tcp-refused", "connection refused", tcp="127.0.0.1:9"),
    passes("script-0", args=["echo", "up"]),
    Row("script-1", "warning", "warning", args=["sh", "-c", "echo slow; exit 1"]),
    fails("script-2", "down", args=["sh", "-c", "echo down >&2; exit 2"]),
]

# SSL_CERT_FILE and SSL_CERT_DIR name the trusted CAs.
plain = urls + requests + responses + http2 + tls + certificates + grpc + others

# enable_agent_tls_for_checks, with ca_file and a certificate from an intermediate CA.
agent_tls = [
    passes("agent-node-name", http="https://127.0.0.1:8446/"),
    passes("agent-client-chain", http="https://127.0.0.1:8445/", text="CN=client.test"),
    fails("agent-other-ca", UNTRUSTED, http="https://127.0.0.1:8447/"),
    passes("agent-not-verified", tls_skip_verify=True, **tls_server(8465)),
    fails("agent-tls-1.0", "tls: ", tls_skip_verify=True, **tls_server(8460)),
    fails("agent-neither-name", "not valid for", http="https://127.0.0.2:8444/"),
    only_disco_passes("agent-host-name", "Consul accepts only the node name. " + RELEASED,
                      http="https://good.test:8444/"),
]

# The same with the host's CAs, server_name, tls_min_version, one file for the certificate
# and its key, and HTTP_PROXY.
host_store = [
    passes("store-bundle", http="https://127.0.0.1:8446/"),
    passes("store-directory", http="https://127.0.0.1:8447/"),
    passes("store-client", http="https://127.0.0.1:8445/", text="CN=rsa-client.test"),
    passes("store-tls-1.0", **tls_server(8460)),
    only_consul_passes("store-server-name-sent", "not valid for",
                       "disco sends the host in SNI, as its earlier versions did. "
                       "Set tls_server_name to send another name.",
                       http="https://127.0.0.2:8443/"),
    only_consul_passes("store-proxy", "connection refused",
                       "disco uses no proxy, which could reach beyond check_allow_targets.",
                       http="http://proxied.test:9/"),
]
