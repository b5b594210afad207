"""Runs a command under a seccomp filter that imitates a kernel or a systemd unit.

usage: host_filter.py old-kernel|no-sock-diag COMMAND...
       host_filter.py kill|errno|ENOSYS|EPERM CALL[,CALL...] COMMAND...

old-kernel gives the answers of Linux 3.17, and no-sock-diag refuses NETLINK_SOCK_DIAG.
The others forbid the named system calls; errno means ENOSYS.  Every filter kills
programs of another architecture.
"""
import ctypes
import errno
import os
import sys

ALLOW, KILL, FAIL = 0x7fff0000, 0x80000000, 0x50000
EQUAL, GREATER = 4, 6
NO_NEW_PRIVS_ATTRIBUTE = 3
PR_CAP_AMBIENT, GET_ACTION_AVAIL, SET_MODE_FILTER = 47, 2, 1
AF_NETLINK, NETLINK_SOCK_DIAG = 16, 4
# All architectures number the calls from Linux 5.1 on alike.
SINCE_5_1 = range(424, 470)
AFTER_3_17 = """bpf execveat userfaultfd membarrier mlock2 copy_file_range preadv2 pwritev2
    pkey_mprotect pkey_alloc pkey_free statx io_pgetevents rseq""".split()


class Comparison(ctypes.Structure):
    _fields_ = [("argument", ctypes.c_uint), ("operator", ctypes.c_int),
                ("a", ctypes.c_uint64), ("b", ctypes.c_uint64)]


lib = ctypes.CDLL("libseccomp.so.2")
lib.seccomp_init.restype = ctypes.c_void_p
rules = ctypes.c_void_p(lib.seccomp_init(ALLOW))


def rule(action, call, *conditions):
    if isinstance(call, str):
        call = lib.seccomp_syscall_resolve_name(call.encode())
    array = (Comparison * len(conditions))(*conditions)
    assert lib.seccomp_rule_add_array(rules, ctypes.c_uint(action), call, len(array), array) == 0


mode, command = sys.argv[1], sys.argv[2:]
if mode == "old-kernel":
    for number in [*AFTER_3_17, *SINCE_5_1]:
        rule(FAIL | errno.ENOSYS, number)
    rule(FAIL | errno.EINVAL, "prctl", (0, EQUAL, PR_CAP_AMBIENT, 0))
    rule(FAIL | errno.EINVAL, "seccomp", (0, EQUAL, GET_ACTION_AVAIL, 0))
    rule(FAIL | errno.EINVAL, "seccomp", (0, EQUAL, SET_MODE_FILTER, 0), (1, GREATER, 1, 0))
elif mode == "no-sock-diag":
    rule(FAIL | errno.EPROTONOSUPPORT, "socket",
         (0, EQUAL, AF_NETLINK, 0), (2, EQUAL, NETLINK_SOCK_DIAG, 0))
else:
    for name in command.pop(0).split(","):
        rule(KILL if mode == "kill" else FAIL | getattr(errno, mode, errno.ENOSYS), name)
assert lib.seccomp_attr_set(rules, NO_NEW_PRIVS_ATTRIBUTE, 0) == 0
assert lib.seccomp_load(rules) == 0
os.execvp(command[0], command)
