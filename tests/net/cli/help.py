"""help.py DISCOCTL MANUAL: checks the help of every command, and its examples.

An example is checked by the command's own option parser: its options are run
with -h after them, which ends the command before it does anything.  The rest of
the manual may name only keys, options and commands that exist.
"""
import functools
import re
import shlex
import subprocess
import sys

import manual_names

PROGRAM, MANUAL = sys.argv[1:]
failures = []


@functools.cache
def run(*args):
    return subprocess.run([PROGRAM, *args], capture_output=True, text=True,
                          stdin=subprocess.DEVNULL)


def listed(*group):
    names = re.findall(r"^    ([a-z -]*[a-z])  ", run(*group, "-h").stdout, re.MULTILINE)
    return [[*group, *name.split()] for name in dict.fromkeys(names)]


def options_of(command):
    lines = re.findall(r"^ ((?: -[\w-]+)+)", run(*command, "-h").stdout, re.MULTILINE)
    return " ".join(lines).split()


def expect(condition, message):
    if not condition:
        failures.append(message)


def accepts(command, options):
    # discod has its own parser, which does not stop at -h.
    if command == ["agent"]:
        return {option.split("=")[0] for option in options} <= set(options_of(command))
    return run(*command, *options, "-h").returncode == 0


def check_example(line, commands):
    words = shlex.split(line)[1:]
    command = next((c for c in commands if words[:len(c)] == c), None)
    expect(command, f"unknown command: {line}")
    if not command:
        return
    args = words[len(command):]
    if "--" in args:
        expect("-- COMMAND" in run(*command, "-h").stdout, f"no command can follow: {line}")
        args = args[:args.index("--")]
    options = [arg for arg in args if arg.startswith("-") and arg != "-"]
    expect(args[:len(options)] == options or accepts(command, args),
           f"an option cannot follow an argument: {line}")
    expect(accepts(command, options), f"an option is rejected: {line}")


def check_command(command, commands, manual):
    name = " ".join(command)
    result = run("help", *command)
    text = result.stdout
    expect(result.returncode == 0 and not result.stderr, f"help {name} failed")
    expect(text.startswith(f"Usage: discoctl {name} "), f"help {name} shows another command")
    examples = re.findall(r"^    (discoctl .*)", text, re.MULTILINE)
    expect(examples, f"help {name} has no example")
    for line in examples:
        expect(f"{line} ".startswith(f"discoctl {name} "), f"help {name} has the example {line}")
        check_example(line, commands)
    expect(text.endswith(run(*command, "-h").stdout), f"help {name} lacks the text of -h")
    if command == ["agent"]:
        return
    expect(max(map(len, text.splitlines())) <= 80, f"help {name} is wider than 80 columns")
    for entry in re.findall(r"^  -.*(?:\n     .*)+", text, re.MULTILINE):
        expect(entry.lower().count("repeat") < 2,
               f"{name} {entry.split()[0]} says twice that it can be repeated")
    expect(re.search(rf"^\.(It )?Cm {name}( |$)", manual, re.MULTILINE),
           f"{name} is not in the manual")
    for option in options_of(command):
        expect(re.search(rf"Fl {option[1:]}( |$)", manual, re.MULTILINE),
               f"{name} {option} is not in the manual")


def check_names(commands):
    options = {tuple(command): set(options_of(command)) for command in commands}
    for text in ["`http_config.allow_write_from`", "`no_such_key = 1`", "`-nosuch`",
                 "`consul kv nosuch`", "node1# discoctl members -recurse", "`discod -stale`",
                 ".Dd\n.Cm ports.dns , ports.nosuch", ".Dd\n.Op Fl nosuch",
                 ".Dd\n.Ql discoctl nosuch ."]:
        expect(list(manual_names.faults(text, options)), f"a wrong name is accepted: {text}")
    for page in manual_names.pages():
        failures.extend(f"{page}: {fault}"
                        for fault in manual_names.faults(page.read_text(), options))


def main():
    commands = [c for c in listed() if c != ["acl"]] + listed("acl")
    expect(len(commands) > 80, f"only {len(commands)} commands are listed")
    expect(not accepts(["why"], ["-nosuch"]), "an unknown option is accepted")
    with open(MANUAL) as f:
        manual = f.read()
    for command in commands:
        check_command(command, commands, manual)
    for line in re.findall(r"^[$#] (discoctl (?!help).*)", manual.replace("\\e\n", ""),
                           re.MULTILINE):
        check_example(line, commands)
    check_names(commands)
    print("\n".join(failures))
    return 1 if failures else 0


sys.exit(main())
