"""
The rounds of fault/procedures.  Each saves a backup, copies the disks, and draws faults that
leave a minority stopped with an outdated log.  It then follows one procedure of
docs/guides/recovery.md, sometimes repeating a step, and compares the servers' backups.
"""
import concurrent.futures
import json
import os
import random
import shutil

from alter_log import alter
from driver import Failure, Refused, awaited, shell
from procedures_cluster import TMP, Backup, Cluster, require, verdict


def error_of(function, *arguments):
    try:
        function(*arguments)
    except Refused as error:
        return str(error)
    return ""


class Round:
    def __init__(self, cluster, rng):
        self.cluster, self.rng = cluster, rng
        self.write()
        awaited(cluster.servers[0].ctl, "snapshot", "save", TMP / "backup.snap")
        self.backup = Backup(TMP / "backup.snap")
        verdict(self.backup.keys == cluster.required, "the backup has every key")
        cluster.settle()
        for server in cluster.servers:
            server.copy_disk()
            self.write()

    def write(self, server=None):
        self.cluster.write(self.rng.randint(2, 8), server)

    def sometimes(self, what):
        chosen = self.rng.random() < 0.4
        if chosen:
            shell("say", "  " + what)
        return chosen

    def repeats(self):
        return range(1 + self.sometimes("a step is repeated"))

    def survivors(self, count):
        """Loses the other servers.  An outdated server is the more likely to survive."""
        order = sorted(self.cluster.servers, key=lambda s: self.rng.random() + 0.4 * s.running)
        kept = order[:count]
        shell("say", "  %s remain, and %s were running" % (kept, self.cluster.running()))
        for server in self.cluster.others(*kept):
            server.crash()
        return kept

    def keep_only_writes_of(self, survivors):
        self.cluster.may_lose_all_but(set().union(*(s.keys_on_disk() for s in survivors)))

    def add_others_to(self, *survivors):
        self.write(survivors[0])
        for server in self.cluster.others(*survivors):
            server.start_without_log()

    def import_keys(self, backup):
        spare = self.cluster.spare
        spare.erase()
        shell("run_on", spare, "dev.out", os.environ["BIN"] + "/discod", "-dev",
              "-restore", backup.path, "-run-dir", spare.dir / "run")
        exported = awaited(spare.ctl, "kv", "export", "app/")
        spare.crash()
        for _ in self.repeats():
            awaited(self.cluster.running()[0].ctl, "kv", "import", "-", text=exported)

    # ---- faults ----

    def allow_a_failure(self):
        if len(self.cluster.running()) == self.cluster.quorum:
            self.cluster.settle()

    def fault_unanswered_writes(self):
        self.allow_a_failure()
        leader = awaited(self.cluster.leader)
        keys = [self.cluster.new_key() for _ in range(self.rng.randint(1, 30))]
        shell("cut_off", leader)
        with concurrent.futures.ThreadPoolExecutor(len(keys)) as pool:
            list(pool.map(lambda key: self.cluster.try_write(leader, key), keys))
        leader.crash()
        shell("unsever")

    def fault_lagging_server(self):
        self.allow_a_failure()
        server = self.rng.choice(self.cluster.running())
        self.rng.choice([server.crash, server.stop])()

    def fault_earlier_disk(self):
        self.cluster.settle()
        self.rng.choice(self.cluster.servers).put_disk_back()

    def fault_restart_without_quorum(self):
        running, first = self.cluster.running(), self.rng.choice(self.cluster.servers)
        for server in running:
            server.crash()
        first.start()
        error = error_of(first.save)
        verdict("discod -save" in error, "a server that is not current refuses a backup", error)
        if first not in running:
            first.crash()
        for server in running:
            if not server.running:
                server.start()

    # ---- procedures ----

    def procedure_restore_individual_keys(self):
        for key in self.rng.sample(sorted(self.backup.keys), 2):
            awaited(self.cluster.running()[0].ctl, "kv", "delete", key)
        self.import_keys(self.backup)

    def procedure_rehearse(self):
        spare = self.cluster.spare
        spare.erase()
        spare.start()
        for _ in self.repeats():
            error = error_of(spare.change, "create", "-restore", self.backup.path)
            verdict("to rehearse" in error, "a rehearsal with join addresses is refused", error)
        spare.crash()
        members = self.cluster.running()[0].ctl("members")
        verdict(spare.name not in members, "the host has not joined")

    def procedure_restore_running_cluster(self):
        for _ in self.repeats():
            server = self.rng.choice(self.cluster.running())
            awaited(server.ctl, "snapshot", "restore", self.backup.path)
            self.cluster.return_to(self.backup)
            self.write()

    def procedure_repair_one_server(self):
        stopped = self.cluster.others(*self.cluster.running())
        server = self.rng.choice(stopped or self.cluster.servers)
        for _ in self.repeats():
            server.start_without_log()
            self.write(self.cluster.running()[-1])

    def procedure_servers_differ(self):
        cluster = self.cluster
        cluster.settle()
        cluster.settle()    # The newest key is now in each log, and not in a received snapshot.
        good, *bad = self.rng.sample(cluster.servers, self.rng.randint(2, 3))
        key = max(cluster.required)

        def make_leader():
            if cluster.leader() is not good:
                good.ctl("operator", "raft", "transfer-leader", "-id", good.node_id())
                require(cluster.leader() is good, "another server leads")

        def is_repaired(server):
            require(key in server.keys_on_disk(), "%s lacks the key" % server)
            peers = cluster.request(good, "GET", "operator/raft/configuration")["Servers"]
            require(sum(peer["Voter"] for peer in peers) == len(cluster.servers), peers)

        for server in bad:
            server.stop()
            alter(key, key.replace("app", "bad"), *server.raft.glob("log-*"))
            server.start()
        shell("eventually", "doctor reports the difference", "reports", good, "servers-differ")
        for server in bad:
            awaited(make_leader)
            server.start_without_log()
            awaited(is_repaired, server)

    def procedure_lost_writes(self):
        cluster = self.cluster
        keeper = awaited(cluster.leader)
        # The guide does not promise the last writes before a restart.
        cluster.write(2, keeper)
        last = max(cluster.required)
        awaited(lambda: require(last in keeper.keys_on_disk(), "the last key is not stored"))
        shell("cut_off", keeper)
        if self.sometimes("the server with the writes restarts"):
            keeper.crash()
            cluster.may_lose_all_but(cluster.required - {last})
        for server in cluster.others(keeper):
            server.put_disk_back()
        for server in cluster.others(keeper):
            server.start()
        self.write(cluster.others(keeper)[0])
        shell("unsever")
        cluster.start_all()
        shell("eventually", "doctor reports the loss", "reports", keeper, "writes-lost")
        awaited(cluster.backups_at_one_index)
        cluster.settle()
        for path in sorted(TMP.glob("*/data/catalog/lost-writes/*.snap")):
            self.import_keys(Backup(shutil.move(path, TMP / "lost.snap")))

    def procedure_failed_servers_return(self):
        survivor = self.rng.choice(self.cluster.running())
        awaited(lambda: require(self.cluster.required <= survivor.save().keys, "it lags"))
        self.write(survivor)
        awaited(self.cluster.request, survivor, "GET", "kv/%s?stale" % max(self.cluster.required))
        for server in self.cluster.others(survivor):
            server.crash()
        for _ in self.repeats():
            verdict(self.cluster.required <= survivor.save().keys, "the survivor saves every key")

    def procedure_continue_with_one_server(self):
        survivor, = self.survivors(1)
        self.keep_only_writes_of([survivor])
        if not survivor.running:
            survivor.start()
        awaited(survivor.ctl, "operator", "raft", "recover", "-yes")
        if self.sometimes("the command is repeated, which may be refused"):
            error_of(survivor.ctl, "operator", "raft", "recover", "-yes")
        self.add_others_to(survivor)

    def procedure_continue_with_several_servers(self):
        survivors = self.survivors(2)

        def attempt(with_file):
            for server in survivors:
                server.stop()
            for server in with_file:
                peers = [{"id": s.node_id(), "address": s.address + ":8300"} for s in survivors]
                (server.raft / "peers.json").write_text(json.dumps(self.rng.sample(peers, 2)))
            for server in self.rng.sample(survivors, 2):
                server.start()

        self.keep_only_writes_of(survivors)
        if self.sometimes("at first, only one server gets the file"):
            attempt([self.rng.choice(survivors)])
        for _ in self.repeats():
            attempt(survivors)
            self.write(survivors[1])
        self.add_others_to(*survivors)

    def procedure_save_stopped_server(self):
        survivors = self.survivors(2)
        for server in survivors:
            server.crash()
        self.keep_only_writes_of(survivors)
        backups = {server: server.save_stopped() for server in survivors}
        best = max(survivors, key=lambda server: backups[server].position)
        self.continue_from(best, backups[best])

    def procedure_salvage(self):
        server = awaited(self.cluster.leader)
        awaited(lambda: require(self.cluster.required <= server.keys_on_disk(), "it lags"))
        before = set(self.cluster.required)
        self.write(server)
        damaged = min(self.cluster.required - before).encode()
        awaited(lambda: require(self.cluster.required <= server.keys_on_disk(), "it lags"))
        server.stop()
        for other in self.cluster.others(server):
            other.crash()
        for segment in server.raft.glob("log-*"):
            segment.write_bytes(segment.read_bytes().replace(damaged, damaged.upper()))
        error = error_of(server.save_stopped)
        verdict("-salvage" in error, "a damaged log is not saved silently", error)
        self.cluster.may_lose_all_but(before)
        self.continue_from(server, server.save_stopped("-salvage"))

    def continue_from(self, server, backup):
        server.start_without_log("-restore", backup.path)
        self.write(server)
        if self.sometimes("the option -restore is left on"):
            server.stop()
            server.start("-restore", backup.path)
        self.add_others_to(server)

    def procedure_lose_all_servers(self):
        for server in self.cluster.servers:
            server.erase()
        self.cluster.create("-restore", self.backup.path, times=len(self.repeats()))
        self.cluster.return_to(self.backup)


def names_with(prefix):
    return [name[len(prefix):] for name in vars(Round) if name.startswith(prefix)]


def run(seed):
    cluster = Cluster(int(os.environ["VOTERS"]))
    cluster.create()
    procedures = os.environ.get("PROCEDURES", ",".join(names_with("procedure_"))).split(",")
    random.Random(seed).shuffle(procedures)
    for number in range(int(os.environ.get("ROUNDS", len(procedures)))):
        rng = random.Random("%s/%d" % (seed, number))
        procedure = procedures[number % len(procedures)]
        faults = rng.sample(names_with("fault_"), rng.randint(1, 2))
        shell("say", "SEED=%s, round %d: %s after %s" % (
            seed, number + 1, procedure, " and ".join(faults)))
        mismatches = cluster.count_mismatches()
        current = Round(cluster, rng)
        for fault in faults:
            getattr(current, "fault_" + fault)()
            current.write()
        getattr(current, "procedure_" + procedure)()
        cluster.verify()
        verdict((cluster.count_mismatches() > mismatches) == (procedure == "servers_differ"),
                "the servers' own comparison is right")


def main():
    try:
        run(os.environ["SEED"])
    except (Failure, Refused) as failure:
        shell("fail", failure)
    print("finish", flush=True)


if __name__ == "__main__":
    main()
