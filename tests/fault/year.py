"""
The year test draws events and lets days pass between them.  tests/fault/year starts it.

No agent restarts unless an event asks for it, so whatever a daemon fails to renew or to free
stays visible.  After each step of the clocks, allowed traffic must flow between all hosts that
can reach each other, and denied traffic must not.  At the end, equal bursts of jobs run.  After
each, the Raft logs must become quiet, and no level of memory or storage may rise every time.
A step looks like a suspended machine, so the test waits for traffic to resume.  It does not
notice a short outage.
"""
import os
import random
import time

import year_levels as levels
from driver import Failure, shell
from year_cluster import DAY_S, Cluster, require
from year_mesh import Jobs, Residents

SEED = int(os.environ["SEED"])
DAYS = int(os.environ.get("DAYS") or 0)
# After a week, an old root, a failed member and a service's certificate are all gone.
WEEK = 7
STEP_DAYS = [1, 2, 3, 5, WEEK]
# A burst fills the cache of certificates, which has room for 256 and one for each service.
BURST_JOBS = int(os.environ.get("BURST") or 330)
BURSTS_MAX = 5
WAVE_JOBS = 30
WAVE_S = 900


class Year:
    """Each method whose name begins with event_ is one kind of event."""

    def __init__(self):
        self.rng = random.Random(SEED)
        self.cluster = Cluster(int(os.environ["VOTERS"]))
        self.until, self.clock = self.cluster.until, self.cluster.clock
        self.residents = Residents(self.cluster)
        self.jobs = Jobs(self.cluster, self.rng)
        self.began = time.monotonic()

    def say(self, text):
        shell("say", "day %d, after %d s: %s" % (
            self.clock.day(), time.monotonic() - self.began, text))

    def has_one_active_root(self):
        cluster = self.cluster
        if cluster.secondary and not cluster.partitioned:
            require(cluster.secondary.active_root() == cluster.primary.active_root(),
                    "the secondary does not use the primary's root")

    def check(self):
        self.until(self.has_one_active_root)
        paths = self.residents.check()
        self.jobs.check()
        shell("pass", "day %d: traffic flows and denies hold on %d paths, and %d jobs work" % (
            self.clock.day(), paths, len(self.jobs.running)))

    def step(self, days):
        """Lets the days pass, and then changes the intentions and the jobs."""
        self.clock.skip(days * DAY_S)
        self.jobs.check_ended()
        self.residents.swap_intentions()
        self.jobs.churn()
        self.check()

    def live(self, days):
        while days > 0:
            step = min(days, self.rng.choice(STEP_DAYS))
            self.step(step)
            days -= step

    def rotate_root(self):
        def rotate():
            if primary.active_root() == old:
                primary.first.put("disco/ca/rotate", self.cluster.admin)

        primary = self.cluster.primary
        self.say("%s rotates the root" % primary)
        old = self.until(primary.active_root)
        self.until(rotate)
        self.check()

    def rotate_key(self):
        """The rotation is refused while a member of either datacenter has failed."""
        dc = self.rng.choice(self.cluster.datacenters)
        self.say("%s rotates the gossip key" % dc)
        dc.write("disco/keyring/rotate")

    def event_root(self):
        self.rotate_root()
        self.live(self.rng.randint(1, WEEK))

    def event_key(self):
        self.rotate_key()
        self.live(self.rng.randint(1, WEEK))

    def restore(self, dc):
        """The backup is usually from before a rotation, and its root may be gone by now."""
        cluster = self.cluster
        self.say("%s saves a backup" % dc)
        backup, _ = self.until(dc.first.api.send_request, "GET", "snapshot", cluster.admin)
        allowed = self.residents.allowed[dc]
        if self.rng.random() < 0.8:
            self.rotate_root()
        self.live(self.rng.choice([1, 2, WEEK]))
        self.say("%s restores the backup" % dc)
        dc.write("snapshot", backup)
        self.residents.allowed[dc] = allowed
        self.jobs.sweep()
        self.check()
        self.live(WEEK)

    def event_restore_primary(self):
        self.restore(self.cluster.primary)

    def event_restore_secondary(self):
        self.restore(self.cluster.secondary)

    def event_partition(self):
        """The secondary misses up to two rotations."""
        self.say("the datacenters are cut off from each other")
        self.cluster.partition()
        rotations, days = self.rng.randint(0, 2), self.rng.choice([1, 5, 2 * WEEK])
        for _ in range(rotations):
            self.rotate_root()
        self.live(days)
        self.say("the partition ends")
        self.cluster.heal()
        if rotations > 0 and days >= WEEK:
            self.say("the secondary is locked out, and gets the root again")
            self.cluster.readmit_secondary()
        self.check()
        self.live(WEEK)

    def event_absence(self):
        """
        A host is off for weeks.  The manual says when it needs a new ticket: if it has missed a
        gossip key, or if it is a server and its root has been removed.
        """
        dc = self.rng.choice(self.cluster.datacenters)
        host = self.rng.choice(dc.hosts[1:])
        missed = self.rng.choice([None, self.rotate_root, self.rotate_root, self.rotate_key])
        self.say("%s is switched off" % host)
        host.stop("crash_host")
        self.until(dc.has_lost, host)
        self.live(WEEK)
        if missed:
            missed()
        self.live(self.rng.randint(WEEK, 2 * WEEK))
        if missed == self.rotate_key or (missed and host.is_server):
            self.say("%s is enrolled again" % host)
            dc.enroll(host)
        else:
            self.say("%s is switched on" % host)
            host.boot()
        self.until(dc.is_complete)
        self.jobs.sweep()
        self.check()

    def event_promotion(self):
        """The primary is lost for good.  Its hosts later become the new secondary."""
        cluster = self.cluster
        self.say("%s is lost, and %s is promoted" % (cluster.primary, cluster.secondary))
        cluster.promote()
        self.jobs.sweep()
        self.rotate_root()
        self.live(WEEK + 1)
        self.say("%s is built again" % cluster.other(cluster.primary))
        cluster.add_secondary()
        self.residents.install(cluster.secondary)
        self.check()

    def run_events(self):
        """
        Each kind comes once, in a random order, before any comes again.  Then more than half of
        the time is calm, because only an intermediate certificate that stays is ever renewed.
        """
        kinds = (os.environ.get("EVENTS", "").split() or
                 [name[len("event_"):] for name in dir(self) if name.startswith("event_")])
        while True:
            for kind in self.rng.sample(kinds, len(kinds)):
                getattr(self, "event_" + kind)()
            if self.clock.day() >= DAYS / 3:
                break
        self.live(max(DAYS - self.clock.day(), DAYS * 3 // 5))

    def burst(self, host):
        """Runs many short jobs on a host, and returns the levels two weeks later."""
        self.say("%d jobs run on %s" % (BURST_JOBS, host))
        for _ in range(BURST_JOBS // WAVE_JOBS):
            self.clock.skip(WAVE_S)
            self.jobs.start([host] * WAVE_JOBS)
            self.jobs.check()
            for job in list(self.jobs.running):
                self.jobs.end(job)
        self.jobs.sweep()
        self.say("the jobs have ended")
        shell("pass", "the Raft logs are quiet, with %s new entries" % self.until(
            levels.is_quiet, self.cluster))
        for _ in range(2):
            self.clock.skip(WEEK * DAY_S)
            self.check()
        at_rest = self.until(levels.measure, self.cluster)
        self.say("all hosts together have " + levels.totals(at_rest))
        return at_rest

    def run_bursts(self):
        """A leak raises a level with every burst.  A cache or an allocator soon stops."""
        host = self.rng.choice(self.cluster.hosts)
        after = self.burst(host)
        rising = None
        for _ in range(BURSTS_MAX - 1):
            before, after = after, self.burst(host)
            rising = {key: text for key, text in levels.risen(before, after).items()
                      if rising is None or key in rising}
            if not rising:
                shell("pass", "no level rises with every %d jobs" % BURST_JOBS)
                return
            self.say("; ".join(rising.values()))
        raise Failure("these levels have risen with each of %d bursts" % BURSTS_MAX)

    def run(self):
        self.check()
        self.run_events()
        for dc in self.cluster.datacenters:
            shell("check_recovery", " ".join(map(str, dc.servers)), dc.client, self.cluster.admin)
        self.jobs.sweep()
        self.run_bursts()


def main():
    try:
        Year().run()
    except Failure as failure:
        shell("fail", "with seed %d, %s" % (SEED, " ".join(str(failure).split())))
    print("finish", flush=True)


if __name__ == "__main__":
    main()
