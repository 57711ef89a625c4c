"""An application stub. It responds with the addressed object and its own file names.

POST /NAME creates a file. The paths /slow, /object, /denied and /broken behave as they are named.
Port 6379 greets a client, and then creates a file for each line.
"""

import http.server
import os
import socket
import subprocess
import threading
import time

os.chdir(os.environ["STUB_DIR"])


class Handler(http.server.BaseHTTPRequestHandler):
    def do_GET(self):
        if self.path == "/slow":
            time.sleep(0.1)
        self.send_response(403 if self.path == "/denied" else 200)
        self.end_headers()
        self.wfile.write(f"{self.headers['Stopgap-Target']} {sorted(os.listdir())}\n".encode())

    def do_POST(self):
        if self.path == "/broken":
            raise KeyError("no such folder")
        if self.path == "/object":
            subprocess.run(["sh", "-c", os.environ["CREATE"], "sh", "by-app"], check=True)
        elif self.path != "/denied":
            open(self.path[1:], "w").close()
        self.do_GET()


def serve_lines(listener):
    while True:
        with listener.accept()[0] as client:
            client.sendall(b"hello\n")
            for line in client.makefile():
                open(line.strip(), "w").close()
                client.sendall(b"done\n")
                sum(range(100_000))  # The sandbox waits in real time until the stub is asleep.


threading.Thread(target=serve_lines, args=[socket.create_server(("127.0.0.1", 6379))]).start()
http.server.HTTPServer(("127.0.0.1", 3000), Handler).serve_forever(None)
