"""completion.py SHELL SETUP KEYS: prints the command line that results from typing KEYS.

The shell is interactive and runs on a terminal.  It first runs the command SETUP.
Nothing that is typed after that is run: a key binding writes the line to a pipe.
"""
import os
import pty
import select
import signal
import sys

HANG_S = 120
# Command line, and a binding for Ctrl-T.  Descriptor 9 is the pipe.
SHELLS = {
    "bash": (["bash", "--norc", "--noprofile", "-i"],
             "bind -x '\"\\C-t\": echo \"$READLINE_LINE\" >&9'"),
    "zsh": (["zsh", "-f", "-i"],
            "report() { print -r -- \"$BUFFER\" >&9 }; zle -N report; bindkey '^T' report"),
}
PROMPT = b"ready> "


def read_until(source, terminal, end):
    """Reads from source until end, and keeps the terminal from filling up."""
    data = b""
    while end not in data:
        ready = select.select({source, terminal}, [], [], HANG_S)[0]
        if not ready:
            sys.exit(f"the shell hangs after {data!r}")
        for fd in ready:
            chunk = os.read(fd, 4096)
            if fd == source:
                data += chunk
    return data


def main():
    shell, setup, keys = sys.argv[1:]
    argv, binding = SHELLS[shell]
    report, write_end = os.pipe()
    pid, terminal = pty.fork()
    if pid == 0:
        os.dup2(write_end, 9)
        os.execvpe(argv[0], argv, {**os.environ, "TERM": "xterm", "INPUTRC": "/dev/null"})
    try:
        # The quotes keep the echo of this line from looking like the prompt.
        os.write(terminal, f"{setup}; {binding}; PS1='rea''dy> '\n".encode())
        read_until(terminal, terminal, PROMPT)
        os.write(terminal, keys.encode() + b"\x14")
        print(read_until(report, terminal, b"\n").decode().rstrip())
    finally:
        os.kill(pid, signal.SIGKILL)
        os.waitpid(pid, 0)


main()
