"""Spins until the server at $URL responds, and prints the time.

    spin.py memory    reads a list that another thread fills
    spin.py calls     reads a socket that does not block
"""

import contextlib
import os
import socket
import sys
import threading
import time

server = socket.create_connection(os.environ["URL"].removeprefix("http://").split(":"))
server.send(b"GET / HTTP/1.1\r\nHost: a\r\n\r\n")
responses = []
if sys.argv[1] == "memory":
    threading.Thread(target=lambda: responses.append(server.recv(1))).start()
    while not responses:
        pass
while not responses:
    with contextlib.suppress(BlockingIOError):
        responses.append(server.recv(1, socket.MSG_DONTWAIT))
print(time.time_ns())
