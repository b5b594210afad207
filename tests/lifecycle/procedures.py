"""
The table of procedures.  The modules proc_*.py fill it.

A procedure takes the cluster and a random generator.  So that a seed reproduces its
sequence, what it draws must not depend on anything that it observes, such as the leader.
"""
import collections

Procedure = collections.namedtuple("Procedure", "name run possible old_too two_versions")
ALL = {}


def procedure(when=lambda cluster: True, old_too=False, two_versions=False):
    """
    Registers a procedure.  It is drawn only if when(cluster) is true, and in a cluster
    of the old release only if old_too is set.  With two_versions, it needs the programs of
    both releases.  It may return a word for its outcome.
    """
    def register(run):
        ALL[run.__name__] = Procedure(run.__name__, run, when, old_too, two_versions)
        return run
    return register


def available(cluster, name):
    return cluster.old_package is not None or not ALL[name].two_versions


def possible(cluster):
    """Returns the names of the procedures that can come next, in a fixed order."""
    return sorted(p.name for p in ALL.values()
                  if (p.old_too or not cluster.old) and available(cluster, p.name)
                  and p.possible(cluster))
