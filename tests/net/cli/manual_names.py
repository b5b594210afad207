"""Finds the keys, options and commands in the manual that do not exist, for help.py.

The entries of disco.conf(5) say which keys exist; unit/discod_names compares them
with discod's tables.  A key without a dot looks like a field or a parameter, so any
name with an underscore only has to occur in a string or table of the source.
"""
import functools
import re
from pathlib import Path

# Names that belong to other programs, or only look like a key or an option.
FOREIGN = {
    "disco.service", "disco.ticket",  # systemd
    "bridge_network_subnet", "check_restart", "cni_path", "connect.gateway_image",
    "connect.sidecar_image",
    "grpc_address", "nomad_job", "raw_exec", "shutdown_delay", "sidecar_task",  # Nomad
    "-templated-policy-file",  # Consul
    "proxy_pass",  # nginx
    "limits.max_connections",  # the config of an upstream
    "dns_zone_check_period",  # PgBouncer
    "-flto", "-o", "-internal", "-proxy", "-sidecar-proxy",
    "accepted_payload_size", "close_notify", "ft_fs", "root_squash",
}
# The options that the help of discoctl does not list; -t belongs to discocloud.
UNLISTED = {"-h", "-help", "-t", "-autocomplete-install", "-autocomplete-uninstall"}
OPTION = r"-[a-z][\w-]*"


def fold(name):
    """Makes root_pki_path and RootPKIPath equal."""
    return name.lower().replace("_", "")


@functools.cache
def source_words():
    texts = [Path("rc.d/disco-move").read_text()]
    for file in Path("ansible").glob("*.yml"):
        texts += re.findall(r"\bdisco_\w+", file.read_text())
    for folder in ["common", *(page.stem for page in Path("man").glob("*.8"))]:
        texts += [file.read_text() for file in Path(folder).rglob("*.def")]
        for file in Path(folder).rglob("*.[ch]"):
            texts += re.findall(r'"(?:[^"\\\n]|\\.)*"', file.read_text())
    return set(re.findall(r"\w+", fold(" ".join(texts))))


@functools.cache
def keys():
    """Returns all keys and aliases, and the objects that contain them."""
    page = Path("man/disco.conf.5").read_text()
    names = " ".join(re.findall(r"^\.It Cm (.*) Pq ", page, re.MULTILINE)).split()
    names += re.findall(r'\("([\w.]+)"', Path("discod/config/aliases.c").read_text())
    return {name.rsplit(".", n)[0] for name in names for n in range(name.count(".") + 1)}


def is_unknown_key(name):
    if name in keys() or not re.fullmatch(r"[a-z][a-z0-9_]*(\.[a-z0-9_]+)*", name):
        return False
    first = name.split(".")[0]
    if any(key.startswith(first + ".") for key in keys()):
        return True
    # The names of metrics and archives are put together from parts.
    return ("_" in first and not name.startswith(("consul_", "envoy_"))
            and not name.endswith(".zip") and fold(first) not in source_words())


def literals(text):
    """Returns what a Markdown or man page marks as code, and its shell commands."""
    text = re.sub(r"\\e?\n", " ", text)
    found = re.findall(r"^ *\w+[$#] (.*)", text, re.MULTILINE)
    if not text.startswith(".Dd"):
        return (found + re.findall(r"^ *\$ (.*)", text, re.MULTILINE)
                + re.findall(r"`([^`\n]+)`", text))
    found += re.findall(r"^(?:\.Dl )?(?:[$#]|\.Ql) (.*)", text, re.MULTILINE)
    for names in re.findall(r"\b(?:Cm|Li) (\S+(?: , \S+)*)", text):
        found += names.split(" , ")
    return found + ["-" + name for name in re.findall(r"\bFl (\S+)", text)]


def command_faults(line, options):
    """Checks each call of discoctl, consul or discod in a line of shell."""
    line = re.sub(r"'[^']*'", "''", line)
    for program, rest in re.findall(
            r"(?:^|[|;&(] *|sudo |\w=\S* )(discoctl|consul|discod) ([^|;&)]*)", line):
        words = tuple((["agent"] if program == "discod" else []) + rest.split())
        command = max((c for c in options if words[:len(c)] == c), key=len, default=None)
        if command is None:
            group = tuple(re.match(r"(?:help )?((?:[a-z][\w-]* )*)", rest + " ")[1].split())
            if group != ("help",) and not any(c[:len(group)] == group for c in options):
                yield f"there is no command {' '.join(group)}"
            continue
        for name in re.findall(rf" -?({OPTION})", " " + rest):
            if name not in options[command] | UNLISTED:
                yield f"{' '.join(command)} has no option {name}"


def faults(text, options):
    """Yields a page's faults.  The options are a set for each command's tuple of words."""
    known = UNLISTED.union(*options.values())
    for literal in sorted(set(literals(text))):
        yield from command_faults(literal, options)
        name = re.split(r"[ =:]", literal)[0]
        # The labels of containers begin like the keys under "disco".
        if name in FOREIGN or (name.startswith("disco.") and ".Dt DOCKD" in text):
            continue
        if re.fullmatch(OPTION, name) and name not in known:
            yield f"there is no option {name}"
        elif is_unknown_key(name):
            yield f"there is no key {name}"


def pages():
    docs = [page for page in Path("docs").rglob("*.md") if "internals" not in page.parts]
    return sorted([Path("README.md"), *docs, *Path("man").iterdir()])
