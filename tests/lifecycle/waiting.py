"""Failures, waiting for a condition, and the transcript of what the test did."""
import time

hang_s = 180
transcript = []
_began = time.monotonic()


class Failure(Exception):
    """A command failed, or a condition does not hold."""


def note(text):
    transcript.append("%s %s" % (time.strftime("%H:%M:%S"), text))


def elapsed_s():
    return time.monotonic() - _began


def require(condition, problem):
    if not condition:
        raise Failure(problem)


def eventually(attempt, *args):
    """Returns attempt(*args) as soon as it does not fail.  The limit only detects a hang."""
    began = time.monotonic()
    while True:
        try:
            return attempt(*args)
        except Failure as failure:
            waited = time.monotonic() - began
            require(waited < hang_s, "after %d s: %s" % (waited, failure))
            time.sleep(min(0.05 + waited / 2, 0.5))
