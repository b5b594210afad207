"""Delays Ethernet frames between two TAP devices, for kernels without netem.

delay.py DEVICE DEVICE MILLISECONDS

The devices must exist.  The delay applies to each direction.
"""
import fcntl
import os
import select
import struct
import sys
import time
from collections import deque

TUNSETIFF, IFF_TAP, IFF_NO_PI = 0x400454CA, 0x2, 0x1000
FRAME_MAX = 65536


def attach(name: str) -> int:
    fd = os.open("/dev/net/tun", os.O_RDWR)
    fcntl.ioctl(fd, TUNSETIFF, struct.pack("16sH22x", name.encode(), IFF_TAP | IFF_NO_PI))
    return fd


def main() -> None:
    first, second = attach(sys.argv[1]), attach(sys.argv[2])
    delay_s = float(sys.argv[3]) / 1000
    frames: deque[tuple[float, int, bytes]] = deque()
    while True:
        timeout = max(0, frames[0][0] - time.monotonic()) if frames else None
        for fd in select.select([first, second], [], [], timeout)[0]:
            frames.append((time.monotonic() + delay_s, second if fd == first else first,
                           os.read(fd, FRAME_MAX)))
        while frames and frames[0][0] <= time.monotonic():
            os.write(*frames.popleft()[1:])


main()
