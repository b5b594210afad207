"""
loopback_relay.py PORT NAMESPACE...: listens on 127.0.0.1:PORT in each of the network
namespaces, which are paths, and relays the connections to that address in its own.
"""
import contextlib
import ctypes
import select
import socket
import sys
import threading

ADDRESS = ("127.0.0.1", int(sys.argv[1]))


def listen_in(path, listeners):
    """A namespace belongs to a thread, so this runs in one of its own."""
    with open(path) as f:
        if ctypes.CDLL(None).setns(f.fileno(), 0) != 0:
            raise OSError("cannot enter " + path)
    listeners.append(socket.create_server(ADDRESS))


def relay(client):
    with contextlib.suppress(OSError), client, socket.create_connection(ADDRESS) as server:
        while True:
            source = select.select([client, server], [], [])[0][0]
            data = source.recv(65536)
            if not data:
                return
            (server if source is client else client).sendall(data)


listeners = []
for path in sys.argv[2:]:
    thread = threading.Thread(target=listen_in, args=[path, listeners])
    thread.start()
    thread.join()
while True:
    for listener in select.select(listeners, [], [])[0]:
        threading.Thread(target=relay, args=[listener.accept()[0]]).start()
