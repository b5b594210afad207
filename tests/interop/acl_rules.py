"""Rules as chance makes them, to real Consul servers, common/acl/acl.c and disco.

    acl_rules.py JUDGE SEED N DENY ALLOW DISCO

JUDGE is tests/interop/acl_judge.c, built; DENY and ALLOW are addresses of Consul
servers with these default policies, DISCO that of a disco server that denies; all
have MASTER.  N tokens have up to three policies each, and all that they may do is
asked; N texts are parsed and translated, whole ones and such with something
wrong.  Where Consul denies by default, disco's API answers, too."""
import http.client
import json
import random
import re
import subprocess
import sys

NAMED = ["agent", "event", "key", "node", "query", "service", "session"]
WORDS = ["acl", "keyring", "operator"]
# No two names differ only in case, because disco then denies more than Consul.
NAMES = ["", "a", "ab", "abc", "abcd", "a/", "a/b", "a/b/c", "b", "ba", "*", "Z", "é", "a b"]
IDENTITIES = ["a", "ab", "abc", "b"]
MANAGEMENT = "00000000-0000-0000-0000-000000000001"
ASKED_AT_ONCE = 64      # Consul's limit
SHOWN = 12
MASTER = "6d617374-6572-4000-8000-000000000000"
NO_ANSWER = "no answer"

# What may differ: what was done, and both answers in one line | why
EXCEPT = [
    (r"PARSE .*consul='no answer' \S+='Failed", "Consul's handler fails"),
    (r"""PARSE .*consul='(Invalid [a-z_ ]+ policy: )&acl\.\w+\{\w+:(".*?"), Policy:.* \S+='\1the rule \w+ \2 """,
     "both refuse the same rule; Consul prints a Go struct, and disco describes the rule in words"),
    (r"PARSE .*consul=None disco='Invalid ACL rules: a deny under an unknown name",
     "Consul stores a misspelled deny, which then has no effect"),
    (r"TRANSLATE .*\{\}", "Consul takes comments above an empty block for its own when it aligns it"),
]


class Server:
    def __init__(self, address, allow=False):
        self.conn = http.client.HTTPConnection(address, 8500, timeout=60)
        self.allow = allow

    def call(self, method, path, body=None, token=MASTER):
        """None: the server closed the connection without an answer."""
        if isinstance(body, (dict, list)):
            body = json.dumps(body)
        try:
            self.conn.request(method, path, body and body.encode(), {"X-Consul-Token": token})
            r = self.conn.getresponse()
            return r.status, r.read().decode()
        except http.client.RemoteDisconnected:
            self.conn.close()
            return None

    def made(self, method, path, body, token=MASTER):
        status, text = self.call(method, path, body, token)
        if status != 200:
            raise SystemExit(f"{self.conn.host}: {status} {text}: {method} {path} {body}")
        return json.loads(text)

    def new_token(self, texts, old, beside, n):
        """Its secret.  beside: what it has besides these policies."""
        if old:
            return self.made("PUT", "/v1/acl/create", {"Name": f"t{n}", "Type": "client", "Rules": texts[0]})["ID"]
        links = [{"ID": self.made("PUT", "/v1/acl/policy", {"Name": f"p{n}-{i}", "Rules": t})["ID"]}
                 for i, t in enumerate(texts)]
        return self.made("PUT", "/v1/acl/token", {**beside, "Policies": links})["SecretID"]

    def may(self, secret, asked):
        out = []
        for i in range(0, len(asked), ASKED_AT_ONCE):
            out += [a["Allow"] for a in self.made("POST", "/v1/internal/acl/authorize", [
                {"Resource": r, "Access": a, "Segment": s} for r, a, s in asked[i:i + ASKED_AT_ONCE]], secret)]
        return out

    def parse(self, text, n):
        """The error, or None."""
        answer = self.call("PUT", "/v1/acl/policy", {"Name": f"x{n}", "Rules": text})
        return NO_ANSWER if answer is None else None if answer[0] == 200 else answer[1]

    def translate(self, text):
        status, answer = self.call("POST", "/v1/acl/rules/translate", text)
        return [answer, None] if status == 200 else [None, answer.replace("Bad request: ", "", 1)]


class Judge:
    def __init__(self, program):
        self.program = subprocess.Popen([program], stdin=subprocess.PIPE, stdout=subprocess.PIPE, text=True,
                                        encoding="utf-8")

    def ask(self, question):
        self.program.stdin.write(json.dumps(question) + "\n")
        self.program.stdin.flush()
        return json.loads(self.program.stdout.readline())


# ---- rules ----

def level(rng, kind, odd):
    word = rng.choice(["read", "read", "write", "write", "deny"] + ["list"] * 2 * (kind == "key"))
    # "Deny" is left out, because only Consul lets another rule override it.
    return rng.choice([word] * 12 + [word.upper(), word.title()] * (odd and word != "deny"))


def rules(rng, old, odd=True):
    """Some rules, as (kind, name or None, fields).  odd: also "READ", which has no
    precedence over anything, so that the order of policies would count; Consul's
    has none."""
    out = []
    for _ in range(rng.randrange(1, 9)):
        if rng.random() < .12:
            word = rng.choice(WORDS[old:])
            # Only Consul lets a later value override a deny.
            if (word, None, {"policy": "deny"}) not in out:
                out.append((word, None, {"policy": level(rng, word, odd)}))
            continue
        kind = rng.choice(NAMED + ["key", "service", "service"])
        fields = {"policy": level(rng, kind, odd)}
        if kind == "service" and rng.random() < .4:
            fields["intentions"] = level(rng, "service", odd)
        out.append((kind + ("_prefix" if not old and rng.random() < .6 else ""), rng.choice(NAMES), fields))
    return out


def quoted(text):
    return json.dumps(text, ensure_ascii=False)


def as_hcl(some):
    return "\n".join(f"{kind} = {quoted(fields['policy'])}" if name is None else
                     f"{kind} {quoted(name)} {{\n" + "".join(f"  {k} = {quoted(v)}\n" for k, v in fields.items()) + "}"
                     for kind, name, fields in some)


def as_json(some):
    out = {}
    for kind, name, fields in some:
        if name is None:
            out[kind] = fields["policy"]
        else:
            out.setdefault(kind, {})[name] = fields
    return json.dumps(out, ensure_ascii=False)


def written(rng, old, odd):
    return rng.choice([as_hcl, as_hcl, as_json])(rules(rng, old, odd))


# ---- what tokens may do ----

def questions(rng):
    asked = [[w, a, ""] for w in WORDS for a in ("read", "write")]
    asked += [["intention", a, "*"] for a in ("read", "write")]
    asked += [["key", "write-prefix", n] for n in NAMES]
    while len(asked) < ASKED_AT_ONCE * 3:
        kind = rng.choice(NAMED + ["intention"])
        name = rng.choice(NAMES) + rng.choice(["", "", "c", "/b", "bcd", "/"])
        asked.append([kind, rng.choice(["read", "write"] + ["list"] * (kind == "key")), name])
    return asked


def identities(rng):
    """Identities."""
    out = {}
    if rng.random() < .15:
        out["ServiceIdentities"] = [{"ServiceName": rng.choice(IDENTITIES)}]
    if rng.random() < .15:
        out["NodeIdentities"] = [{"NodeName": rng.choice(IDENTITIES), "Datacenter": "dc1"}]
    return out


def compare_token(rng, consul, judge, disco, n):
    old = rng.random() < .25
    policies = 1 if old else rng.choice([1, 1, 2, 3])   # in capitals if alone: see rules()
    texts = [written(rng, old, policies == 1) for _ in range(policies)]
    asked = questions(rng)
    if not old and rng.random() < .1:
        # Another policy with the rules of the one that there always is: Consul
        # changes that itself when it merges it, for everybody who has it.
        texts.insert(rng.randrange(policies + 1), consul.made("GET", "/v1/acl/policy/" + MANAGEMENT, None)["Rules"])
    beside = {} if old else identities(rng)
    theirs = consul.may(consul.new_token(texts, old, beside, n), asked)
    ours = {"acl.c": judge.ask({
        "policies": texts, "old": [old] * len(texts), "allow": consul.allow, "asked": asked,
        "services": [i["ServiceName"] for i in beside.get("ServiceIdentities", [])],
        "nodes": [i["NodeName"] for i in beside.get("NodeIdentities", [])]})}
    if disco:
        ours["disco"] = disco.may(disco.new_token(texts, old, beside, n), asked)
    for who, answers in ours.items():
        for q, a, b in zip(asked, theirs, answers):
            if a != b:
                yield f"MAY {q} consul={a} {who}={b} allow={consul.allow} old={old} {beside} {texts}"


# ---- texts ----

NOISE = ["{", "}", "[", "]", "=", ",", '"', "\\", "#", "\n", "/*", "*/", "<<E\n", "\nE\n", "1", "-", "true", ":", "x", " "]


def text(rng):
    some = rules(rng, rng.random() < .5)
    if rng.random() < .3:
        return as_json(some)
    out = as_hcl(some)
    for _ in range(rng.randrange(3)):
        at = rng.choice([m.end() for m in re.finditer(r"^|\n", out)])
        out = out[:at] + rng.choice(["# one\n", "// two\n\n", "/* three\n four */\n", "\n"]) + out[at:]
    return out


def broken(rng, out):
    for _ in range(rng.randrange(1, 3)):
        at = rng.randrange(len(out) + 1)
        out = out[:at] + rng.choice(NOISE + [""] * 6) + out[at + rng.randrange(4):]
    return out


def compare_text(rng, consul, judge, disco, n):
    out = text(rng)
    if rng.random() < .6:
        out = broken(rng, out)
    theirs = consul.parse(out, n)
    ours = {"acl.c": judge.ask({"parse": out})}
    if disco:
        ours["disco"] = disco.parse(out, n)
    for who, answer in ours.items():
        if theirs != answer:
            yield f"PARSE {out!r} consul={theirs!r} {who}={answer!r}"
    theirs = consul.translate(out)
    ours = {"acl.c": judge.ask({"translate": out})}
    if disco:
        ours["disco"] = disco.translate(out)
    for who, answer in ours.items():
        if theirs != answer:
            yield f"TRANSLATE {out!r} consul={theirs!r} {who}={answer!r}"


def main():
    program, seed, count, deny, allow, disco = sys.argv[1:]
    rng, judge = random.Random(int(seed)), Judge(program)
    servers = [(Server(deny), Server(disco)), (Server(allow, True), None)]
    found = []
    for n in range(int(count)):
        for compare in compare_token, compare_text:
            found += compare(rng, servers[n % 2][0], judge, servers[n % 2][1], n)
    left = [f for f in found if not any(re.search(e, f, re.S) for e, _ in EXCEPT)]
    for f in left[:SHOWN]:
        print(f)
    print(f"{count} tokens, {count} texts: {len(left)} differences, and {len(found) - len(left)} that have a reason")
    return left != []


if __name__ == "__main__":
    sys.exit(main())
