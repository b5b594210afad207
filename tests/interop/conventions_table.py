"""The commands and signals of tests/interop/conventions, and how disco differs from Consul 1.8.7.

Scripts may rely on what a release of disco does, so a difference is corrected only if it
loses data or hides a failure.  Every other one is listed here with its reason.
"""
from collections import namedtuple

FILES = {
    "service.json": '{ "service": { "name": "web", "port": 80 } }',
    "agent.json": '{ "data_dir": "/tmp/unused", "bind_addr": "127.0.0.1" }',
    "entry.json": '{ "Kind": "service-defaults", "Name": "db", "Protocol": "tcp" }',
    "ca.json": '{ "Provider": "consul", "Config": { "LeafCertTTL": "72h",'
               ' "RotationPeriod": "2160h", "IntermediateCertTTL": "8760h" } }',
    "keys.json": '[ { "key": "imported", "value": "eA==" } ]',
    "old.hcl": 'key "" { policy = "read" }',
    "broken.json": "{",
}

GROUPS = ("acl", "acl auth-method", "acl binding-rule", "acl policy", "acl role", "acl token",
          "catalog", "config", "connect", "connect ca", "intention", "kv", "operator",
          "operator autopilot", "operator raft", "services", "snapshot", "tls", "tls ca",
          "tls cert")

TOKEN = "7d1c9e52-0b6a-4f38-a4c7-2e5f8d3b6a19"
OTHER_TOKEN = "3f6b2d80-91ac-4e57-b0d3-6c4a7e15f928"


def id_in(file):
    return "$(sed -n 's/^ID: *//p' %s 2>/dev/null | grep . || echo %s)" % (file, TOKEN)


# Each command with arguments that succeed, in an order that provides what it needs.
COMMANDS = {
    "version": "",
    "keygen": "",
    "validate": "agent.json",
    "tls ca create": "",
    "tls cert create": "-server",
    "info": "",
    "members": "",
    "rtt": "node1",
    "keyring": "-list",
    "event": "-name=deploy",
    "exec": "-wait=100ms true",
    "maint": "-disable",
    "reload": "",
    "join": "10.0.0.2:$((${CONSUL_HTTP_ADDR#*:} - 199))",
    "catalog datacenters": "",
    "catalog nodes": "",
    "catalog services": "",
    "services register": "service.json",
    "services deregister": "service.json",
    "kv put": "key value",
    "kv get": "key",
    "kv export": "",
    "kv import": "@keys.json",
    "kv delete": "imported",
    "lock": "once true",
    "watch": "-type=nodes",
    "config write": "entry.json",
    "config read": "-kind=service-defaults -name=db",
    "config list": "-kind=service-defaults",
    "config delete": "-kind=service-defaults -name=db",
    "intention create": "web db",
    "intention get": "web db",
    "intention check": "web db",
    "intention match": "db",
    "intention delete": "web db",
    "connect ca get-config": "",
    "connect ca set-config": "-config-file=ca.json",
    "connect expose": "-service=db -ingress-gateway=gateway -port=8080",
    "operator raft list-peers": "",
    "operator autopilot get-config": "",
    "operator autopilot set-config": "-max-trailing-logs=300",
    "acl translate-rules": "@old.hcl",
    "acl set-agent-token": "replication $CONSUL_HTTP_TOKEN",
    "acl policy create": "-name=policy",
    "acl policy read": "-name=policy",
    "acl policy update": "-name=policy -description=new",
    "acl policy list": "",
    "acl role create": "-name=role -policy-name=policy | tee role",
    "acl role read": "-name=role",
    "acl role update": "-id=%s -description=new" % id_in("role"),
    "acl role list": "",
    "acl token create": "-accessor=%s -policy-name=policy" % TOKEN,
    "acl token read": "-id=" + TOKEN,
    "acl token update": "-id=%s -description=new" % TOKEN,
    "acl token clone": "-id=" + TOKEN,
    "acl token list": "",
    "acl auth-method create": "-name=method -type=jwt -config=@method.json",
    "acl auth-method read": "-name=method",
    "acl auth-method update": "-name=method -description=new",
    "acl auth-method list": "",
    "acl binding-rule create": "-method=method -bind-type=service -bind-name=web | tee rule",
    "acl binding-rule read": "-id=" + id_in("rule"),
    "acl binding-rule update": "-id=%s -description=new" % id_in("rule"),
    "acl binding-rule list": "",
    "login": "-token= -method=method -bearer-token-file=jwt -token-sink-file=sink",
    "logout": "-token=$(cat sink)",
    "acl binding-rule delete": "-id=" + id_in("rule"),
    "acl auth-method delete": "-name=method",
    "acl token delete": "-id=" + TOKEN,
    "acl role delete": "-name=role",
    "acl policy delete": "-name=policy",
    "snapshot save": "backup.snap",
    "snapshot inspect": "backup.snap",
    "snapshot restore": "backup.snap",
    "leave": "",
}
# These could succeed only in another cluster, or after a long time.
REFUSED = {"force-leave": "missing", "operator raft remove-peer": "-address=10.0.0.9:8300",
           "acl bootstrap": "", "debug": "-duration=1s"}
# These do not end by themselves while there is an agent.  SUBJECTS has their other rows.
LONG_RUNNING = {"agent": "", "monitor": "", "connect proxy": "-sidecar-for=web",
                "connect envoy": "-sidecar-for=web"}
WITHOUT_AGENT = ("agent", "version", "keygen", "validate", "tls ca create", "tls cert create",
                 "snapshot inspect", "acl translate-rules")

NO_KEYS = ("""consul acl policy create -name=none -rules='key_prefix "" { policy = "deny" }' """
           ">/dev/null && consul acl token create -policy-name=none | "
           "sed -n 's/^SecretID: *//p' >none && ")

# More situations: a name, the command, and a line for bash.
SITUATIONS = [
    ("no command", "consul", "consul"),
    ("unknown command", "consul", "consul nonsense"),
    ("help", "consul", "consul -h"),
    ("help", "kv", "consul kv -h"),
    ("help", "kv get", "consul kv get -h"),
    ("help", "agent", "consul agent -h"),
    ("no argument", "kv put", "consul kv put"),
    ("no argument", "lock", "consul lock"),
    ("no argument", "join", "consul join"),
    ("no argument", "agent", "consul agent"),
    ("not found", "kv get", "consul kv get missing"),
    ("not found", "kv delete", "consul kv delete missing"),
    ("not found", "members", "consul members -status=left"),
    ("not found", "catalog nodes", "consul catalog nodes -service=missing"),
    ("not found", "services deregister", "consul services deregister -id=missing"),
    ("not found", "config read", "consul config read -kind=service-defaults -name=missing"),
    ("not found", "rtt", "consul rtt missing"),
    ("not found", "join", "consul join 127.0.0.1:1"),
    ("conflict", "kv put", "consul kv put -cas -modify-index=1 key other"),
    ("conflict", "tls ca create", "consul tls ca create"),
    ("unknown token", "kv get", "consul kv get -token=%s key" % TOKEN),
    ("invalid file", "validate", "consul validate broken.json"),
    ("invalid file", "agent", "consul agent -config-file=broken.json"),
    ("invalid file", "snapshot restore", "consul snapshot restore broken.json"),
    ("port in use", "agent", "consul agent -dev -bind=10.0.0.2 -client=127.0.2.$LAST"),
    ("failed join", "agent",
     "consul agent -data-dir=lonely -bind=127.0.2.$LAST -client=127.0.2.$LAST"
     " -hcl='disable_update_check = true' -join=127.0.0.1:1"),
    ("failed job", "lock", "consul lock once false"),
    ("failed job", "lock -child-exit-code", "consul lock -child-exit-code once false"),
    ("failed job", "watch", "consul watch -type=nodes false"),
    ("missing program", "lock", "consul lock -shell=false once /missing"),
    ("missing program", "watch", "consul watch -type=nodes -shell=false /missing"),
    ("the name -", "snapshot save", "consul snapshot save - | gzip -t 2>/dev/null"),
    ("full disk", "kv export", "consul kv export >/dev/full"),
    ("full disk", "keygen", "consul keygen >/dev/full"),
    ("full disk", "consul -version", "consul -version >/dev/full"),
    ("closed output", "kv export", "consul kv export >&-"),
    ("closed pipe", "kv export", "exec > >(:); wait $!; consul kv export; exit"),
    ("all hidden", "kv export", NO_KEYS + "consul kv export -token-file=none"),
    ("all hidden", "watch", "consul watch -token-file=none -type=keyprefix -prefix=app/"),
    ("an argument", "maint", "consul maint -disable missing"),
    ("-- before the job", "lock", "consul lock once -- echo ran"),
    ("late option", "lock", "consul lock once -n=2 true"),
    ("only a description", "acl token update",
     "consul acl token create -accessor=%s -service-identity=web >/dev/null && "
     "consul acl token update -id=%s -description=new | grep web" % (OTHER_TOKEN, OTHER_TOKEN)),
]

# An outcome is the exit status, followed by the streams that were not empty.
Difference = namedtuple("Difference", "situation commands consul disco reason")
ERRORS = "disco reports a failed start on standard error, and Consul only in its log."
NO_DEBUG = "disco has no such command, because it has no Go profiles to collect."
DIFFERENCES = [
    Difference("unknown flag", ("debug",), "1 err", "127 err", NO_DEBUG),
    Difference("no agent", ("debug",), "1 err", "127 err", NO_DEBUG),
    Difference("refusal", ("debug",), "1 err", "127 err", NO_DEBUG),
    Difference("success", ("connect expose",), "0 out", "1 err",
               "disco lacks this command, whose entry and intention other commands write."),
    Difference("unknown flag", ("intention match",), "2 err", "1 err",
               "disco uses the same status as for its other commands."),
    Difference("no agent", ("connect proxy",), "1 out err", "1 err",
               "disco prints no banner before it has started."),
    Difference("port in use", ("agent",), "1 out", "1 err", ERRORS),
    Difference("failed join", ("agent",), "1 out", "1 out err", ERRORS),
    Difference("the name -", ("snapshot save",), "1", "0 err",
               "Consul writes a file of that name, so the pipe's reader fails."),
    Difference("full disk", ("kv export", "keygen", "consul -version"), "0", "1 err",
               "Consul hides that its output was lost."),
    Difference("all hidden", ("kv export", "watch"), "0 out", "1 err",
               "Consul prints an empty list, as if there were no keys."),
    Difference("an argument", ("maint",), "0 out", "1 err",
               "The argument names a service.  Consul ignores it, and changes the whole node."),
    Difference("-- before the job", ("lock",), "0 err", "0 out", "Consul runs nothing."),
    Difference("late option", ("lock",), "0 err", "1 err",
               "Consul runs nothing, and reports success."),
    Difference("only a description", ("acl token update",), "1", "0 out",
               "Consul removes the token's grants."),
]

# A signal's effect is that the command "runs" on, "exits" with a status, or "dies" of it.
# The command's job "runs" on, "ends", or runs on after it "gets" the signal.
Effect = namedtuple("Effect", "consul disco reason")
Subject = namedtuple("Subject", "name line ready effects")
JOB = """trap "echo >$BASE.got" HUP USR1; echo $$ >$BASE.pid; echo started
while :; do sleep 600 & wait; done"""


def both(effect):
    return Effect(effect, effect, "")


def subject(name, line, ready, job="", **effects):
    """The command is ready when it has printed that text, or for None when it reads."""
    left = ", job runs" if job else ""
    ended = ", job ends" if job else ""
    usual = {
        "HUP": both("dies"),
        "INT": both("exits 0" + ended),
        "TERM": both("exits 0" + ended),
        "QUIT": Effect("exits 2" + left, "dies" + ended, "Go prints its stacks and exits."),
        "USR1": Effect("runs" + left, "dies", GO_IGNORES),
        "USR2": Effect("runs" + left, "dies" + ended, GO_IGNORES),
        "PIPE": Effect("runs" + left, "dies" + ended, GO_IGNORES),
    }
    return Subject(name, line, ready, usual | effects)


GO_IGNORES = "Go ignores the signal.  disco keeps the default action, as other Unix commands do."
AGENT = "agent -node=n$N -bind=127.0.1.$N -client=127.0.1.$N -hcl='disable_update_check = true' "
RUNNING = "Consul agent running!"
AGENT_EFFECTS = dict(HUP=both("runs"), USR1=both("runs"), PIPE=both("runs"), QUIT=both("exits 2"))
GIVES_UP = "There is no job to pass it on to, so disco destroys its session and gives up."
HANDLER = Effect("exits 0, job *", "exits 0, job ends",
                 "Consul may exit before it has signalled the handler.")
PASSED_ON = "disco passes the signal on to the job."

# This holds the lock that others wait for.
HOLDER = subject("a holder", 'lock -shell=false held sh -c "$JOB"', "started")
SUBJECTS = [
    subject("a server", AGENT + "-dev", RUNNING, INT=both("exits 1"), TERM=both("exits 1"),
            **AGENT_EFFECTS),
    # A client differs from a server only in that it leaves the cluster.
    Subject("a client", AGENT + "-data-dir=$BASE.data", RUNNING,
            {"INT": both("exits 0"), "TERM": both("exits 0")}),
    subject("lock with a job", 'lock -shell=false job$N sh -c "$JOB"', "started", job=True,
            HUP=Effect("dies, job runs", "runs, job gets it", PASSED_ON),
            USR1=Effect("runs, job runs", "runs, job gets it", PASSED_ON)),
    subject("lock that waits", "lock -verbose held true", "Attempting",
            INT=both("exits 1"), TERM=both("exits 1"),
            HUP=Effect("dies", "exits 1", GIVES_UP), USR1=Effect("runs", "exits 1", GIVES_UP)),
    subject("watch with a handler", 'watch -type=key -key=idle -shell=false sh -c "$JOB"',
            "started", job=True, INT=HANDLER, TERM=HANDLER, PIPE=both("runs, job runs"),
            HUP=Effect("dies, job runs", "runs, job gets it", PASSED_ON),
            USR1=Effect("runs, job runs", "runs, job gets it", PASSED_ON)),
    subject("watch that waits", "watch -type=key -key=idle echo started", "started",
            PIPE=both("runs")),
    # Debian's build of Consul's agent ends every monitor at once, so both use disco's agent.
    subject("monitor", "monitor -log-level=debug -http-addr=127.0.0.1:8500", "DEBUG"),
    subject("connect proxy", "connect proxy -service=web -upstream=db:$((20000 + N))", "INFO",
            PIPE=both("runs")),
    subject("a command that ends by itself", "kv put key -", None,
            INT=both("dies"), TERM=both("dies")),
]
