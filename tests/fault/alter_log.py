"""
alter_log.py OLD NEW SEGMENT...: replaces a text in a stopped server's Raft log by one of the
same length.  The checksums stay valid, so the server starts with other data than its peers.
"""
import struct
import sys
import zlib

SEGMENT_HEAD, FRAME_HEAD = 24, 32


def alter(old, new, *segments):
    for path in segments:
        with open(path, "r+b") as file:
            log, at = bytearray(file.read().replace(old.encode(), new.encode())), SEGMENT_HEAD
            while any(log[at:at + 4]):
                end = at + FRAME_HEAD + struct.unpack_from(">I", log, at + 4)[0]
                struct.pack_into(">I", log, at + 20, zlib.crc32(log[at + FRAME_HEAD:end]))
                struct.pack_into(">I", log, at + 28, zlib.crc32(log[at:at + 28]))
                at = end
            file.seek(0)
            file.write(log)


if __name__ == "__main__":
    alter(*sys.argv[1:])
