"""
What a test in Python says, a line for each check: "ok WHAT", or "no WHAT" with
what came instead, or "skip REASON".  said() of tests/lib.sh reads it.
"""
import time

DEADLINE_S = 180


def told(ok, what, got=""):
    print("%s %s%s" % ("ok" if ok else "no", what, "" if ok or got == "" else ": %r" % (got,)), flush=True)


def skip(reason):
    """Reports a check that cannot run here."""
    print("skip %s" % reason, flush=True)


def within(what, fn, besides=lambda: ""):
    """Until fn() is true; besides() is asked for more to say when it stays false."""
    deadline = time.monotonic() + DEADLINE_S
    got = None
    while time.monotonic() < deadline:
        got = fn()
        if got:
            return told(True, what)
        time.sleep(0.1)
    return told(False, what, (got, besides()))
