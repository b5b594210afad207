"""
handover.py STOP-FILE ADDRESS...: writes keys through the agents at these
addresses, two clients each, until the file exists.  It prints a line for each
write: the key and the response.
"""
import http.client
import os
import sys
import threading


def write(address, client):
    conn = http.client.HTTPConnection(address, 8500, timeout=60)
    count = 0
    while not os.path.exists(sys.argv[1]):
        count += 1
        key = "load/%s-%d-%d" % (address, client, count)
        try:
            conn.request("PUT", "/v1/kv/" + key)
            result = conn.getresponse().read().decode().strip()
        except (OSError, http.client.HTTPException) as error:
            conn.close()
            result = repr(error)
        os.write(1, ("%s %s\n" % (key, result)).encode())
        threading.Event().wait(0.002)


for address in sys.argv[2:]:
    for client in (1, 2):
        threading.Thread(target=write, args=(address, client)).start()
