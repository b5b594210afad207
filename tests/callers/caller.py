"""The caller in Python; see tests/callers.sh."""
import sys
import urllib.request


def request(url):
    try:
        with urllib.request.urlopen(url) as response:
            return response.read().decode()
    except OSError:
        return "failed"


for count in sys.stdin:
    print(*(request(sys.argv[1]) for _ in range(int(count))), flush=True)
