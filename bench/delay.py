"""Delays Ethernet frames between two TAP devices, for kernels without netem.

delay.py DEVICE DEVICE MILLISECONDS [JITTER]

The devices must exist.  The delay applies to each direction.  With a jitter, it varies
evenly by up to that many milliseconds, and frames can overtake each other.
"""
import fcntl
import heapq
import os
import random
import select
import struct
import sys
import time

TUNSETIFF, IFF_TAP, IFF_NO_PI = 0x400454CA, 0x2, 0x1000
FRAME_MAX = 65536


def attach(name: str) -> int:
    fd = os.open("/dev/net/tun", os.O_RDWR)
    fcntl.ioctl(fd, TUNSETIFF, struct.pack("16sH22x", name.encode(), IFF_TAP | IFF_NO_PI))
    return fd


def main() -> None:
    first, second = attach(sys.argv[1]), attach(sys.argv[2])
    delay_s = float(sys.argv[3]) / 1000
    jitter_s = float(sys.argv[4]) / 1000 if len(sys.argv) > 4 else 0
    frames: list[tuple[float, int, bytes]] = []
    while True:
        timeout = max(0, frames[0][0] - time.monotonic()) if frames else None
        for fd in select.select([first, second], [], [], timeout)[0]:
            due = time.monotonic() + delay_s + random.uniform(-jitter_s, jitter_s)
            heapq.heappush(frames, (due, second if fd == first else first, os.read(fd, FRAME_MAX)))
        while frames and frames[0][0] <= time.monotonic():
            os.write(*heapq.heappop(frames)[1:])


main()
