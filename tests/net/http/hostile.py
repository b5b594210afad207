"""
Clients of the HTTP API that mean no good.  hostile.py HOST CASE prints
"ok WHAT" and "no WHAT" lines; PORT is 8500.
"""
import ctypes
import json
import multiprocessing
import os
import socket
import sys
import threading
import time

sys.path.append("tests")
from told import told

HOST, PORT = sys.argv[1], 8500
DEADLINE_S = 40


def connect(source=None):
    return socket.create_connection((HOST, PORT), timeout=DEADLINE_S, source_address=source and (source, 0))


def talk(data, *more):
    """Sends; all that comes until the other end closes, or the first answer."""
    s = connect()
    got = b""
    try:
        for d in (data,) + more:
            s.sendall(d)
    except OSError:
        pass                        # refused already: what was said is there
    try:
        while b"\r\n\r\n" not in got:
            piece = s.recv(65536)
            if not piece:
                break
            got += piece
        head, _, body = got.partition(b"\r\n\r\n")
        n = [h for h in head.lower().split(b"\r\n") if h.startswith(b"content-length:")]
        while n and len(body) < int(n[0][15:]):
            piece = s.recv(65536)
            if not piece:
                break
            body += piece
            got += piece
    except OSError:
        pass
    s.close()
    return got


def status(answer):
    return int(answer.split()[1]) if answer.startswith(b"HTTP/") else 0


def alive(what):
    a = talk(b"GET /v1/status/leader HTTP/1.1\r\nHost: x\r\nConnection: close\r\n\r\n")
    told(status(a) == 200 and b":8300" in a, "others are served after %s" % what, a)


def refused(what, data, *more, codes=(0, 400, 411, 413, 414, 431, 501)):
    """An error, or an end without a word; never a success, never silence."""
    begin = time.monotonic()
    a = talk(data, *more)
    told(status(a) in codes and time.monotonic() - begin < DEADLINE_S, "refused: %s" % what, a[:200])


def put(path, *lines):
    return ("PUT %s HTTP/1.1\r\nHost: x\r\n%s\r\n" % (path, "".join(x + "\r\n" for x in lines))).encode()


def lengths():
    refused("a length that is none", put("/v1/kv/a", "Content-Length: -1"), b"x")
    refused("one of twenty digits", put("/v1/kv/a", "Content-Length: 99999999999999999999"), b"x")
    refused("one that is a word", put("/v1/kv/a", "Content-Length: ten"), b"x")
    refused("a length of 100 MB", put("/v1/kv/a", "Content-Length: 104857600"), b"x" * 104857600)
    refused("a length of 300 MB", put("/v1/kv/a", "Content-Length: 314572800"), b"x" * 104857600)
    refused("a chunk that has no size", put("/v1/kv/a", "Transfer-Encoding: chunked"), b"zz\r\nx\r\n0\r\n\r\n")
    refused("one of too large a size", put("/v1/kv/a", "Transfer-Encoding: chunked"), b"ffffffffffffffffff\r\n")
    refused("100 MB in chunks", put("/v1/kv/a", "Transfer-Encoding: chunked"), (b"100000\r\n" + b"x" * 1048576 + b"\r\n") * 100)
    # Clients that hear why go on with less, so all of them have to hear it.
    got = {status(talk(put("/v1/txn", "Content-Length: 6291456"), b"x" * 6291456)) for i in range(10)}
    told(got == {413}, "6 MB: each time the answer says why", got)
    a = talk(put("/v1/txn", "Content-Length: 6291456", "Expect: 100-continue"))
    told(status(a) == 413, "who asks before sends nothing", a[:200])
    refused("a header of 1 MB", b"GET /v1/status/leader HTTP/1.1\r\nHost: x\r\n" + b"X-Long: " + b"x" * 1048576 + b"\r\n\r\n")
    refused("ten thousand headers", b"GET /v1/status/leader HTTP/1.1\r\n" + b"A: b\r\n" * 10000 + b"\r\n")
    refused("a path of 1 MB", b"GET /v1/kv/" + b"x" * 1048576 + b" HTTP/1.1\r\nHost: x\r\n\r\n")
    s = connect()
    s.sendall(put("/v1/kv/half", "Content-Length: 1000") + b"x" * 10)
    s.close()
    a = talk(b"GET /v1/kv/half HTTP/1.1\r\nHost: x\r\n\r\n")
    told(status(a) == 404, "half of a value is not written", a)
    a = talk(put("/v1/kv/twice", "Content-Length: 1", "Transfer-Encoding: chunked"), b"1\r\ny\r\n0\r\n\r\n",
             b"PUT /v1/kv/smuggled HTTP/1.1\r\nHost: x\r\nContent-Length: 1\r\n\r\nz")
    a = talk(b"GET /v1/kv/twice?raw HTTP/1.1\r\nHost: x\r\n\r\n")
    told(status(a) == 404 or a.endswith(b"\r\n\r\ny"), "a length beside chunks does not cut a value", a)
    alive("lengths that lie")


def words():
    refused("no HTTP", b"\x16\x03\x01\x02\x00\x01\x00\x01\xfc\x03\x03" * 50 + b"\r\n\r\n")
    refused("a line of nothing", b"\r\n" * 10000 + b"\0\0\0\r\n\r\n")
    for p in ("/v1/../../etc/passwd", "/v1/%2e%2e/%2e%2e/etc/passwd", "//etc/passwd"):
        a = talk(("GET %s HTTP/1.1\r\nHost: x\r\nConnection: close\r\n\r\n" % p).encode())
        told(status(a) in (301, 400, 404) and b"root:" not in a, "no way out by %s" % p, a)
    for what, body in (("deep JSON", b"[" * 1000000), ("deep objects", b'{"a":' * 200000),
                       ("half a text", b'{"Name":"x'),
                       ("a number without end", b'{"Name":"x","Port":' + b"9" * 100000 + b"}"),
                       ("a port of 2^70", b'{"Name":"x","Port":1180591620717411303424}'),
                       ("a text for a list", b'{"Name":"x","Tags":"y"}')):
        refused(what, put("/v1/agent/service/register", "Content-Length: %d" % len(body)), body)
    body = b'{"Name":"\xff\xfe"}'
    talk(put("/v1/agent/service/register", "Content-Length: %d" % len(body)), body)
    a = talk(b"GET /v1/agent/services HTTP/1.1\r\nHost: x\r\nConnection: close\r\n\r\n")
    told(list(json.loads(a.partition(b"\r\n\r\n")[2].decode())) == ["\ufffd\ufffd"], "what is no UTF-8 does not come back", a)
    body = json.dumps([{"KV": {"Verb": "get", "Key": "a"}}] * 5000).encode()
    refused("a transaction of 5,000", put("/v1/txn", "Content-Length: %d" % len(body)), body)
    for f in ("(" * 14000, "Node==" + "x" * 14000, "not " * 3500, "Node matches `" + "(a*)*" * 1000 + "`"):
        a = talk(("GET /v1/catalog/nodes?filter=%s HTTP/1.1\r\nHost: x\r\nConnection: close\r\n\r\n" %
                  f.replace(" ", "%20").replace("`", "%60")).encode())
        told(status(a) in (200, 400, 500, 414, 431), "a filter of %s…" % f[:12], a[:200])
    alive("words that mean no good")


def refusal_of(line):
    """The status for a malformed request line.  libmicrohttpd 1.0 handles two kinds before apid sees them."""
    version = ctypes.CDLL("libmicrohttpd.so.12").MHD_get_version
    version.restype = ctypes.c_char_p
    if version().startswith(b"0."):
        return 400
    if b"\0" in line:
        return 0                    # It closes the connection.
    return 301 if line.split(b"\r")[0].count(b" ") > 2 else 400


def heads():
    """Heads that a proxy in front could read in another way, and what comes behind them."""
    behind = b"PUT /v1/kv/behind HTTP/1.1\r\nHost: x\r\nContent-Length: 1\r\n\r\nz"
    chunk = b"1\r\ny\r\n0\r\n\r\n"
    for what, lines, body in (
            ("two lengths", ("Content-Length: 1", "Content-Length: %d" % (1 + len(behind))), b"y"),
            ("a space before the colon", ("Content-Length : %d" % len(behind),), b""),
            ("a length on a folded line", ("Content-Length:\r\n %d" % len(behind),), b""),
            ("chunked on a folded line", ("Transfer-Encoding:\r\n chunked",), chunk),
            ("another encoding", ("Transfer-Encoding: xchunked",), chunk),
            ("two encodings", ("Transfer-Encoding: gzip, chunked",), chunk),
            ("one encoding after the other", ("Transfer-Encoding: chunked", "Transfer-Encoding: identity"), chunk),
            ("a carriage return in a value", ("X-A: b\rContent-Length: 1",), b"")):
        refused(what, put("/v1/kv/fooled", *lines) + body + behind, codes=(400, 501))
    for what, line in (("a target with a NUL", b"GET /v1/kv/a\0b HTTP/1.1"), ("with a version behind it", b"GET /v1/kv/a\0HTTP/1.1 HTTP/1.1"),
                       ("a query with a NUL", b"GET /v1/kv/a?raw\0b HTTP/1.1"), ("a target with a space", b"GET /v1/kv/a b HTTP/1.1"),
                       ("half a quoted byte", b"GET /v1/kv/a%2 HTTP/1.1"), ("a quoted byte that is none", b"GET /v1/kv/a%zz HTTP/1.1"),
                       ("two hosts", b"GET /v1/status/leader HTTP/1.1\r\nHost: y"), ("no host", b"GET /v1/status/leader HTTP/1.1\r\nX-Host: y")):
        host = b"" if what == "no host" else b"Host: x\r\n"
        refused(what, line + b"\r\n" + host + b"\r\n", codes=(refusal_of(line),))
    for key in ("behind", "fooled"):
        a = talk(("GET /v1/kv/%s HTTP/1.1\r\nHost: x\r\n\r\n" % key).encode())
        told(status(a) == 404, "nothing is written as %s" % key, a)
    # Either the request is refused, or it has an unknown field and no body.
    for line, body in (("Content-: 1\r\n Length", b"y"), ("Transfer-: chunked\r\n Encoding", chunk)):
        talk(put("/v1/kv/joined", line) + body)
        a = talk(b"GET /v1/kv/joined?raw HTTP/1.1\r\nHost: x\r\n\r\n")
        told(status(a) in (200, 404) and a.endswith(b"\r\n\r\n"), "a folded line does not complete %r" % line, a)
    a = talk(b"GET /v1/status/leader HTTP/1.0\n\n")
    told(status(a) == 200, "lines that end without a carriage return are served", a)
    a = talk(b"GET http://disco:8500/v1/status/leader HTTP/1.1\r\nHost: x\r\n\r\n")
    told(status(a) == 200, "a proxy's form of a target is served", a)
    for target, code in (("*", 200), ("/", 200)):
        a = talk(("OPTIONS %s HTTP/1.1\r\nHost: x\r\n\r\n" % target).encode())
        told(status(a) == code, "OPTIONS %s of a load balancer is answered %d" % (target, code), a)
    alive("heads with two meanings")


def params():
    """However many parameters a query has, there is an answer, or an end."""
    silent, answered, asked = [], 0, 0
    for n in (1, 16, 17, 60, 100, 150, 190, 200, 204, 210, 250, 300, 900, 3000):
        for size in (1, 20, 50):
            for fields in (0, 5, 20, 40):
                query = b"&".join(b"k%d=%s" % (i, b"v" * size) for i in range(n))
                more = b"".join(b"X-%d: %s\r\n" % (i, b"v" * size) for i in range(fields))
                begin = time.monotonic()
                got = status(talk(b"GET /v1/status/leader?" + query + b" HTTP/1.1\r\nHost: x\r\n" + more + b"\r\n"))
                if got not in (200, 414, 431, 0) or time.monotonic() - begin > DEADLINE_S:
                    silent.append((n, size, fields, got))
                answered += got != 0
                asked += 1
    told(not silent, "no number of parameters is met with silence", silent[:5])
    told(answered > asked * 0.98, "nor ends without a word, where it fits", (answered, asked))
    alive("parameters")


def pipeline():
    s = connect()
    s.sendall(b"GET /v1/status/leader HTTP/1.1\r\nHost: x\r\n\r\n" * 500)
    got = b""
    while got.count(b"HTTP/1.1 200") < 500:
        piece = s.recv(65536)
        if not piece:
            break
        got += piece
    told(got.count(b"HTTP/1.1 200") == 500, "500 requests at once are 500 answers", got.count(b"HTTP/1.1 200"))
    s.close()


def haste():
    """Some ask without a pause what apid answers by itself: who needs another process is answered meanwhile."""
    in_flow = multiprocessing.Semaphore(0)

    def ask():
        s = connect()
        threading.Thread(target=lambda: [s.sendall(b"GET /none HTTP/1.1\r\nHost: x\r\n\r\n" * 1000) for _ in range(10**9)],
                         daemon=True).start()
        got = 0
        while piece := s.recv(65536):
            if got < 1048576 <= got + len(piece):
                in_flow.release()
            got += len(piece)
    asking = [multiprocessing.Process(target=ask, daemon=True) for _ in range(3)]
    for p in asking:
        p.start()
    told(all([in_flow.acquire(timeout=DEADLINE_S) for _ in asking]), "three hurry")
    begin = time.monotonic()
    a = talk(b"GET /v1/catalog/nodes?index=1 HTTP/1.1\r\nHost: x\r\nConnection: close\r\n\r\n")
    told(status(a) == 200 and time.monotonic() - begin < 10, "a read is answered while others hurry", time.monotonic() - begin)
    for p in asking:
        p.kill()
        p.join()


def hold(sources, each, data, file):
    """Connections from many addresses that send a little and wait."""
    open_ones = []
    for a in sources:
        for _ in range(each):
            try:
                s = connect(a)
                s.sendall(data)
                s.setblocking(False)
                open_ones.append(s)
            except OSError:
                pass
    with open(file, "w") as f:
        f.write("%d\n" % len(open_ones))
    while not os.path.exists(file + ".end"):
        for s in open_ones[:300]:
            try:
                s.send(b"x")        # a byte of a header now and then
            except OSError:
                pass
        time.sleep(0.5)


def still_open(s):
    try:
        return s.recv(1) != b""
    except BlockingIOError:
        return True
    except OSError:
        return False


def bodies():
    """Many that send nearly all of a body: no more than some of them are kept."""
    held = []
    for i in range(120):
        try:
            s = connect()
            s.sendall(put("/v1/kv/held%d" % i, "Content-Length: 4194304") + b"x" * 4000000)
            held.append(s)
        except OSError:
            pass                    # cut off
    for s in held:
        s.setblocking(False)
    end = time.monotonic() + DEADLINE_S
    while len(held) > 40 and time.monotonic() < end:
        held = [s for s in held if still_open(s)]
        time.sleep(0.1)
    told(len(held) <= 40, "of 120 bodies of 4 MB few are kept", len(held))
    told(len(held) >= 10, "and some are", len(held))
    for s in held:
        s.close()
    held = []
    for _ in range(120):
        s = connect()
        s.sendall(b"GET /v1/kv/never?index=99999&wait=60s HTTP/1.1\r\nHost: x\r\nContent-Length: 4000000\r\n\r\n" + b"x" * 4000000)
        held.append(s)
    a = talk(put("/v1/kv/among", "Content-Length: 500000"), b"x" * 500000)
    told(status(a) == 200, "a value is written meanwhile", a[:200])
    alive("bodies that do not end")
    for s in held:
        s.close()


def answers():
    """Many that ask for a long list, each for another one, and read nothing."""
    for i in range(8):
        told(status(talk(put("/v1/kv/long/%d" % i, "Content-Length: 500000"), b"x" * 500000)) == 200, "long value %d" % i)
    held = []
    for i in range(100):
        s = connect()
        s.sendall(b"GET /v1/kv/long?recurse&other=%d HTTP/1.1\r\nHost: x\r\n\r\n" % i)
        held.append(s)
    end = time.monotonic() + DEADLINE_S
    for s in held:
        s.settimeout(max(0.1, end - time.monotonic()))
        try:
            s.recv(1)               # its answer has begun, or it was cut off
        except OSError:
            pass
    alive("answers that nobody reads")
    for s in held:
        s.close()


def ends():
    """Clients whose end comes in one packet with their last bytes."""
    whole = b"GET /v1/status/leader HTTP/1.1\r\nHost: x\r\n\r\n"

    def last(s, data):
        s.sendall(whole)
        first = s.recv(65536)
        s.setsockopt(socket.IPPROTO_TCP, socket.TCP_CORK, 1)
        s.sendall(data)
        return status(first)

    for _ in range(100):
        s = connect()
        last(s, whole[:40])
        s.close()
    s = connect()
    while last(s, whole) == 429:        # not all have been seen to leave
        s.close()
        s = connect()
    s.shutdown(socket.SHUT_WR)
    begin, got = time.monotonic(), b""
    while piece := s.recv(65536):
        got += piece
    told(status(got) == 200, "the last request of a client that closed its half is answered", got)
    told(time.monotonic() - begin < 20, "and then the other half is closed", time.monotonic() - begin)
    s.close()
    alive("a hundred that left with half a request")


def watchers():
    """Clients that leave a blocking query leave nothing behind."""
    def one():
        for _ in range(25):
            s = connect()
            s.sendall(b"GET /v1/kv/never?index=1&wait=600s HTTP/1.1\r\nHost: x\r\n\r\n"
                      b"GET /v1/health/service/web?index=99999&wait=600s HTTP/1.1\r\nHost: x\r\n\r\n")
            s.close()
    threads = [threading.Thread(target=one) for _ in range(4)]
    for t in threads:
        t.start()
    for t in threads:
        t.join()
    alive("a hundred that left while they waited")


case = sys.argv[2]
if case == "hold":
    hold(["10.9.%d.%d" % (i // 250, i % 250 + 1) for i in range(int(sys.argv[3]))], int(sys.argv[4]),
         b"GET /v1/status/leader HTTP/1.1\r\nX-Slow: ", sys.argv[5])
else:
    {"lengths": lengths, "words": words, "heads": heads, "params": params, "pipeline": pipeline, "bodies": bodies, "answers": answers, "watchers": watchers, "ends": ends, "haste": haste}[case]()
