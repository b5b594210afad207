"""Procedures of the service mesh."""
import re

from procedures import procedure
from waiting import eventually, require

# The agent's own HTTP port stands in for the application of "back".
BACK = "-port=8500 -sidecar"
FRONT = "-upstream=back:9191"
CALL = "curl -sSf http://127.0.0.1:9191/v1/status/leader"


@procedure(when=lambda c: c.kind == "secure" and len(c.clients) > 1)
def use_service_mesh(cluster, rng):
    """service-mesh.md, and then the token of the destination is deleted."""
    admin = cluster.admin()
    caller, callee = cluster.clients[:2]
    _add_sidecar(cluster, caller, "front", FRONT)
    token = _add_sidecar(cluster, callee, "back", BACK)
    eventually(_is_refused, caller, callee, "denied front at .* by the default policy")

    admin.run("discoctl intention create -allow front back")
    caller.wait_for(CALL)
    callee.systemctl("restart")
    caller.wait_for(CALL)

    read = "discoctl acl token read -self -token=" + token
    accessor = re.search(r"^AccessorID: +(\S+)", admin.run(read), re.M)[1]
    admin.run("discoctl acl token delete -id=" + accessor)
    eventually(_is_refused, caller, callee, "the intentions of back: .*ACL not found")

    # The procedure can be drawn again, and then begins without an intention.
    admin.run("discoctl intention delete front back")
    for host in caller, callee:
        host.run("rm /etc/disco/service-*.json && rm -f /etc/disco/services-mesh.json")
        host.systemctl("restart")


def _add_sidecar(cluster, host, name, options):
    """Returns the service's token."""
    token = cluster.admin().run("discoctl acl service-token " + name).strip()
    host.write("/root/token", token)
    host.run("discoctl services install %s %s < /root/token" % (options, name))
    return token


def _is_refused(caller, callee, reason):
    caller.quietly("! " + CALL)
    require(re.search(reason, callee.quietly("cat /var/log/disco/{proxyd,catalogd}.log")),
            "%s has not logged: %s" % (callee, reason))
