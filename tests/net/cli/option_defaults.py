"""Runs commands with options and variables against a mock agent, and checks what arrives.

usage: option_defaults.py FLAVOR PROGRAM

FLAVOR is consul or discoctl, and has the suffix -1.15 for that version.  The program
writes its files into the current directory.
"""
import http.server
import pathlib
import ssl
import subprocess
import sys
import threading
import time
import urllib.parse

from told import DEADLINE_S, told

FLAVOR, PROGRAM = sys.argv[1:]
LATER, OWN = FLAVOR.endswith("-1.15"), FLAVOR.startswith("discoctl")
seen, paths = {}, []


class Agent(http.server.BaseHTTPRequestHandler):
    """Records and rejects each request."""

    def do_GET(self):
        url = urllib.parse.urlsplit(self.path)
        if not url.path.startswith("/v1/disco/"):
            paths.append(url.path)
            seen.update(port=self.server.server_port,
                        token=self.headers["X-Consul-Token"],
                        namespace=dict(urllib.parse.parse_qsl(url.query)).get("ns"))
        self.send_error(400)

    def log_message(self, *_):
        pass


def serve(port, context=None):
    server = http.server.ThreadingHTTPServer(("127.0.0.1", port), Agent)
    if context:
        server.socket = context.wrap_socket(server.socket, server_side=True)
    threading.Thread(target=server.serve_forever, daemon=True).start()


def run(words, environment):
    """Returns the error output."""
    seen.clear()
    return subprocess.run([PROGRAM, "kv", "get", *words, "key"], env=environment, text=True,
                          capture_output=True, timeout=DEADLINE_S).stderr


def expect(field, value, *words, **environment):
    errors = run(words, environment)
    variables = " ".join(environment) or "no variable"
    told(seen.get(field, "no request") == value,
         f"{FLAVOR}: {field} is {value} for {' '.join(words)} with {variables}", (seen, errors))
    return errors


def addresses():
    expect("port", 8502, "-http-addr=127.0.0.1:8502", CONSUL_HTTP_ADDR="127.0.0.1:8501")
    expect("port", 8501, "-http-addr=", CONSUL_HTTP_ADDR="127.0.0.1:8501")
    expect("port", 8501, "-http-addr=127.0.0.1:8502", "-http-addr", "",
           CONSUL_HTTP_ADDR="127.0.0.1:8501")
    expect("port", 8500, "-http-addr=")
    expect("port", 8500, "-http-addr=", CONSUL_HTTP_ADDR="")
    expect("namespace", "variable", "-stale", CONSUL_NAMESPACE="variable")
    expect("namespace", None, "-namespace=", CONSUL_NAMESPACE="variable")


def tokens():
    token, file = {"CONSUL_HTTP_TOKEN": "variable"}, {"CONSUL_HTTP_TOKEN_FILE": "variable-file"}
    for name in "variable-file", "option-file":
        pathlib.Path(name).write_text(name + "\n")
    expect("token", "option", "-token=option", **token)
    expect("token", None if OWN else "variable", "-token=", **token)
    expect("token", None, "-token=")
    expect("token", "option-file", "-token=option", "-token-file=option-file", **token, **file)
    expect("token", "variable-file" if LATER else "variable", "-token-file=", **token, **file)
    expect("token", "option", "-token=option", "-token-file=", **file)
    expect("token", None if OWN and LATER else "variable-file", "-token=", **token, **file)
    errors = expect("token", "variable-file", "-stale", **token, **file)
    told("Warning" not in errors, f"{FLAVOR}: the two variables cause no warning", errors)
    errors = expect("token", "option" if LATER else "variable-file", "-token=option", **file)
    told(("CONSUL_HTTP_TOKEN_FILE overrides -token" in errors) == (OWN and not LATER),
         f"{FLAVOR}: only discoctl warns, and only of an ignored -token", errors)
    errors = subprocess.run([PROGRAM, "connect", "envoy", "-bootstrap", "-proxy-id=web",
                             "-token=option"], env=file, text=True, capture_output=True,
                            timeout=DEADLINE_S).stderr
    told("overrides" not in errors, f"{FLAVOR}: connect envoy does not warn", errors)


def certificates():
    """The handshake needs each of the variables."""
    base = {"CONSUL_HTTP_ADDR": "https://127.0.0.1:8503", "CONSUL_TLS_SERVER_NAME": "agent.test",
            "CONSUL_CLIENT_CERT": "ca/cert.pem", "CONSUL_CLIENT_KEY": "key.pem"}
    for option in "-ca-file", "-client-cert", "-client-key", "-tls-server-name":
        expect("port", 8503, option + "=", **base, CONSUL_CACERT="ca/cert.pem")
        expect("port", "no request", option + "=wrong", **base, CONSUL_CACERT="ca/cert.pem")
    expect("port", 8503, "-ca-path=", **base, CONSUL_CAPATH="ca")
    expect("port", "no request", "-ca-path=wrong", **base, CONSUL_CAPATH="ca")


def proxies():
    """A command that has no proxy to serve ends without a request."""
    for option, variable, path in (("-proxy-id=", "CONNECT_PROXY_ID", "/v1/agent/service/web"),
                                   ("-sidecar-for=", "CONNECT_SIDECAR_FOR", "/v1/agent/services")):
        for command, used in ("proxy", True), ("envoy -bootstrap", False):
            paths.clear()
            with subprocess.Popen([PROGRAM, "connect", *command.split(), option],
                                  env={variable: "web"}, stdout=subprocess.DEVNULL,
                                  stderr=subprocess.DEVNULL) as child:
                deadline = time.monotonic() + DEADLINE_S
                while path not in paths and child.poll() is None and time.monotonic() < deadline:
                    time.sleep(0.05)
                child.kill()
            verb = "uses" if used else "ignores"
            told((path in paths) == used,
                 f"{FLAVOR}: connect {command} {option} {verb} {variable}", paths)


pathlib.Path("ca").mkdir(exist_ok=True)
subprocess.run("openssl req -x509 -newkey ec -pkeyopt ec_paramgen_curve:P-256 -nodes "
               "-subj /CN=agent.test -addext subjectAltName=DNS:agent.test "
               "-keyout key.pem -out ca/cert.pem".split(),
               check=True, capture_output=True)
tls = ssl.create_default_context(ssl.Purpose.CLIENT_AUTH, cafile="ca/cert.pem")
tls.load_cert_chain("ca/cert.pem", "key.pem")
tls.verify_mode = ssl.CERT_REQUIRED
for number in 8500, 8501, 8502:
    serve(number)
serve(8503, tls)
addresses()
tokens()
certificates()
proxies()
