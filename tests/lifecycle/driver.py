"""
Draws a sequence of procedures, checks the invariants after each, and reports a failure.

    driver.py KIND DIRECTORY NAMESPACE-PREFIX PROGRAMS OLD-PROGRAMS HANG-SECONDS HOST...

OLD-PROGRAMS may be empty.  README describes the environment variables.
"""
import glob
import os
import random
import sys
import traceback

import invariants
import joining
import proc_backups
import proc_clocks      # noqa: F401
import proc_hosts       # noqa: F401
import proc_mesh        # noqa: F401
import proc_quorum      # noqa: F401
import proc_security    # noqa: F401
import proc_versions    # noqa: F401
import procedures
import waiting
from application import Application
from cluster import Cluster
from hosts import Host, find_package

# Without SEED, each kind of cluster runs these steps, and the seed only picks the hosts.
FIXED_SEED = 1
FIXED = {
    "open": ["add_client", "promote_client", "restore_running", "continue_with_several_servers",
             "remove_server", "leader_boots_behind", "restore_from_disks", "secure_cluster",
             "rotate_ca_without_client", "restore_with_keys", "follower_boots_ahead",
             "downgrade_unprepared"],
    "acl": ["recreate_server", "start_stopped_servers", "save_backup", "remove_client",
            "add_client", "leader_boots_ahead", "restore_beside_old_server",
            "restore_at_new_addresses", "continue_with_one_server", "all_boot_behind",
            "add_server", "discard_raft_log", "follower_boots_behind", "reboot_host"],
    "secure": ["revert_upgrade", "upgrade", "replace_server", "rotate_gossip_key",
               "recreate_client", "rotate_ca", "all_boot_ahead", "use_service_mesh",
               "restore_at_same_addresses", "enroll_again", "reboot_all", "lose_client",
               "boot_before_network", "downgrade"],
}
assert set(sum(FIXED.values(), [])) == set(procedures.ALL), "a procedure is not in FIXED"
# Other steps become possible only after these.
WEIGHTS = {"upgrade": 3, "secure_cluster": 3}


def say(text):
    for line in text.splitlines():
        print("# " + line[:400], flush=True)


def draw(cluster, rng, count):
    """Yields the name of each step when the one before it is done."""
    for _ in range(count):
        choices = procedures.possible(cluster)
        yield rng.choices(choices, [WEIGHTS.get(name, 1) for name in choices])[0]


class Run:
    """The steps so far, and where the transcript and the logs of the last one begin."""

    def __init__(self, cluster):
        self.cluster = cluster
        self.steps = []
        self.log_sizes = {}
        self.transcript_start = 0

    def logs(self):
        return sorted(glob.glob(self.cluster.tmp + "/*/log/*.log"))

    def step(self, name, action, *args):
        self.steps.append(name)
        self.log_sizes = {log: os.path.getsize(log) for log in self.logs()}
        self.transcript_start = len(waiting.transcript)
        waiting.note("step %d: %s" % (len(self.steps) - 1, name))
        began = waiting.elapsed_s()
        outcome = action(self.cluster, *args)
        invariants.check(self.cluster)
        say("step %d: %s%s, %d s; servers %s, clients %s" % (
            len(self.steps) - 1, name, " (%s)" % outcome if outcome else "",
            waiting.elapsed_s() - began, self.cluster.servers, self.cluster.clients))

    def show_last_step(self):
        say("--- the commands of the last step")
        say("\n".join(waiting.transcript[self.transcript_start:]))
        for log in self.logs():
            with open(log, errors="replace") as f:
                f.seek(self.log_sizes.get(log, 0))
                lines = f.readlines()[-int(os.environ.get("LOGLINES", 15)):]
            if lines:
                say("--- %s\n%s" % (os.path.relpath(log, self.cluster.tmp), "".join(lines)))


def create(cluster, rng, servers):
    joining.create(cluster, servers, clients=2)
    cluster.application.start(cluster)
    invariants.check(cluster)
    proc_backups.save_backup(cluster, rng)


def main(kind, tmp, tag, programs, old_programs, hang_s, *names):
    waiting.hang_s = int(hang_s)
    seed, steps = os.environ.get("SEED"), os.environ.get("STEPS", "8")
    rng = random.Random("%s %s" % (kind, seed or FIXED_SEED))
    if seed:
        servers, old = rng.choice([1, 3, 3]), rng.random() < 0.4
    else:
        first = FIXED[kind][0] if steps.isdigit() else steps.split(",")[0]
        servers, old = 3, first in ("upgrade", "revert_upgrade")
    new_package = find_package("new", programs)
    old_package = find_package("old", old_programs) if old_programs else None

    hosts = [Host(name, tmp, tag, list(filter(None, (new_package, old_package))))
             for name in names]
    cluster = Cluster(kind, hosts, new_package, old_package, Application(), tmp,
                      random.Random("kills %s %s" % (kind, seed or FIXED_SEED)))
    if old and old_package:
        cluster.package = old_package
    if not steps.isdigit():
        sequence = steps.split(",")
    elif seed:
        sequence = draw(cluster, rng, int(steps))
    else:
        sequence = [name for name in FIXED[kind] if procedures.available(cluster, name)]
    command = " ".join(["%s=%s" % (name, os.environ[name]) for name in ("SEED", "STEPS")
                        if os.environ.get(name)] + ["tests/lifecycle/" + kind])
    say("seed %s: %s" % (seed or FIXED_SEED, command))

    run = Run(cluster)
    try:
        run.step("create_old" if cluster.old else "create", create, rng, servers)
        for name in sequence:
            run.step(name, procedures.ALL[name].run, rng)
    except Exception as error:
        print("not ok - step %d, %s" % (len(run.steps) - 1, run.steps[-1]))
        say("  " + (str(error) if isinstance(error, waiting.Failure) else traceback.format_exc()))
        say("  seed %s, steps: %s" % (seed or FIXED_SEED, " ".join(run.steps)))
        say("  to repeat it: " + command)
        run.show_last_step()
        return 1
    finally:
        with open(tmp + "/transcript", "w") as f:
            f.write("\n".join(waiting.transcript) + "\n")
        for host in hosts:
            host.power_off()
    say("%d writes were acknowledged" % cluster.application.total)
    return 0


if __name__ == "__main__":
    sys.exit(main(*sys.argv[1:]))
