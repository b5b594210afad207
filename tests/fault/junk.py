"""junk.py PROGRAM PID KIND: writes junk into every link that process PID has, as
if it had gone wrong.  The descriptors are taken from it while it runs.

bytes     what is no message
order     a message that it may not send
body      one that it may send to somebody, with a body that cannot be read
refusal   that the suite must stop"""
import ctypes
import errno
import os
import re
import socket
import stat
import struct
import sys

PIDFD_OPEN, PIDFD_GETFD = 434, 438      # the same on every architecture
# What each may say to one of the others, and with a body.
SAYS = {"gossipd": "MEMBER", "rpcd": "CALL", "catalogd": "CHECK_SET", "checkd": "CHECK_RESULT",
        "dnsd": "RESOLVED", "apid": "CALL", "execd": "EXITED", "proxyd": "PROXY_STATUS",
        "dockd": "CONTAINERS"}

libc = ctypes.CDLL(None, use_errno=True)


def links(pid):
    """Copies of its connected Unix sockets."""
    process = libc.syscall(PIDFD_OPEN, pid, 0)
    for name in os.listdir(f"/proc/{pid}/fd"):
        fd = libc.syscall(PIDFD_GETFD, process, int(name), 0)
        if fd == -1 and ctypes.get_errno() == errno.EBADF:
            continue    # the process has closed it meanwhile
        if fd == -1:
            sys.exit(f"junk.py: pidfd_getfd: {os.strerror(ctypes.get_errno())}")
        if not stat.S_ISSOCK(os.fstat(fd).st_mode):
            os.close(fd)
            continue
        s = socket.socket(fileno=fd)
        if s.family == socket.AF_UNIX and s.type == socket.SOCK_STREAM and \
                not s.getsockopt(socket.SOL_SOCKET, socket.SO_ACCEPTCONN):
            yield s


def number(name):
    with open("common/privsep/imsg.def") as f:
        return int(re.search(rf"^IMSG\({name},\s*(\d+),", f.read(), re.M)[1])


def frame(name, body):
    return struct.pack("=IIII", number(name), 1, len(body), 0) + body


program, pid, kind = sys.argv[1], int(sys.argv[2]), sys.argv[3]
junk = {"bytes": os.urandom(60) + b"\xff" * 4,
        "order": frame("STOP", b""),
        "body": frame(SAYS[program], b"\xc1" * 40),
        "refusal": frame("REFUSE", b"all is lost")}[kind]
sent = 0
for s in list(links(pid)):      # all first: it may not live long
    try:
        s.send(junk, socket.MSG_DONTWAIT | socket.MSG_NOSIGNAL)
        sent += 1
    except OSError:
        pass        # discod was quicker, and has ended the process
print(f"{sent} links")
sys.exit(sent == 0)
