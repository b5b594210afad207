"""
What the year test measures on a cluster at rest: the rate of Raft entries, and the levels of
memory, descriptors, files and stored state.
"""
import io
import os
import tarfile
import time

from year_cluster import read_file, require

QUIET_S = 8
# Coordinates and the leader's own duties cause an entry every few seconds.
ENTRIES_PER_S = 0.5
# A snapshot replaces the log after this many entries; see docs/internals/storage.md.
SNAPSHOT_ENTRIES = 16384
# By how much a level may rise without any cause in the jobs.
SLACK = {"kB of memory": 256, "descriptors": 8, "kB of files": 8, "files": 1, "kB of state": 4,
         "rows of history": 20}


def raft_index(server, name):
    return int(server.get("agent/self", server.dc.cluster.admin)["Stats"]["raft"][name])


def is_quiet(cluster):
    """Requires that both Raft logs hardly grow, and returns their new entries."""
    def indexes():
        return [raft_index(dc.first, "last_log_index") for dc in cluster.datacenters]

    began, before = time.monotonic(), indexes()
    time.sleep(QUIET_S)
    entries = [now - then for now, then in zip(indexes(), before)]
    took_s = time.monotonic() - began
    require(max(entries) <= took_s * ENTRIES_PER_S, "%s Raft entries in %d s" % (entries, took_s))
    return entries


def file_sizes(directory):
    paths = [os.path.join(top, name) for top, _, names in os.walk(directory) for name in names]
    return {path: os.lstat(path).st_size for path in paths}


def host_levels(host):
    """
    The Raft log grows until the next snapshot, so it is only required to be that short.  If there
    are several servers, each also has up to 16 MiB of its log in memory.  That is subtracted, at
    twice the size on disk to allow for the overhead of small entries.
    """
    sizes = file_sizes(host.data)
    log_kb = sum(sizes.pop(path) for path in list(sizes) if "/catalog/raft/" in path) // 1024
    levels = {(host.name, "kB of files"): sum(sizes.values()) // 1024,
              (host.name, "files"): len(sizes)}
    if host.is_server:
        entries = raft_index(host, "last_log_index") - raft_index(host, "last_snapshot_index")
        require(entries <= SNAPSHOT_ENTRIES and log_kb <= 16 << 10,
                "the log of %s has %d entries and %d kB" % (host, entries, log_kb))
    for pid in map(str, host.processes()):
        program = read_file("/proc", pid, "comm").strip()
        kb = int(read_file("/proc", pid, "smaps_rollup").split("Anonymous:")[1].split()[0])
        if program == "catalogd" and host.is_server and len(host.dc.servers) > 1:
            kb -= 2 * log_kb
        name = "%s of %s" % (program, host)
        require((name, "descriptors") not in levels, "%s runs twice" % name)
        levels[name, "kB of memory"] = kb
        levels[name, "descriptors"] = len(os.listdir("/proc/%s/fd" % pid))
    return levels


def datacenter_levels(dc):
    archive, _ = dc.first.api.send_request("GET", "snapshot", dc.cluster.admin)
    with tarfile.open(fileobj=io.BytesIO(archive)) as tar:
        return {(dc.name, "kB of state"): tar.getmember("state.bin").size // 1024,
                (dc.name, "rows of history"): len(dc.get("disco/history"))}


def measure(cluster):
    """Returns the levels, by owner and unit."""
    levels = {}
    for dc in cluster.datacenters:
        levels.update(datacenter_levels(dc))
    for host in cluster.hosts:
        levels.update(host_levels(host))
    return levels


def risen(before, after):
    """Returns the levels that have risen by more than their slack, each with a description."""
    return {(owner, unit): "%s has %d %s instead of %d" % (owner, level, unit, was)
            for (owner, unit), level in after.items()
            if level > (was := before.get((owner, unit), 0)) + SLACK[unit]}


def totals(levels):
    return ", ".join("%d %s" % (sum(levels[key] for key in levels if key[1] == unit), unit)
                     for unit in SLACK)
