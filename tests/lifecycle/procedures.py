"""
The table of procedures.  The modules proc_*.py fill it.

A procedure takes the cluster and a random generator.  So that a seed reproduces its
sequence, what it draws must not depend on anything that it observes, such as the leader.
"""
import collections

Procedure = collections.namedtuple("Procedure", "name run possible old_too")
ALL = {}


def procedure(when=lambda cluster: True, old_too=False):
    """
    Registers a procedure.  It is drawn only if when(cluster) is true, and in a cluster
    of the old release only if old_too is set.
    """
    def register(run):
        ALL[run.__name__] = Procedure(run.__name__, run, when, old_too)
        return run
    return register


def possible(cluster):
    """Returns the names of the procedures that can come next, in a fixed order."""
    return sorted(p.name for p in ALL.values()
                  if (p.old_too or not cluster.old) and p.possible(cluster))
