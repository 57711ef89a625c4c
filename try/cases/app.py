"""An application for app-stub. Its state is the files in $STUB_DIR.

Port 3000 speaks HTTP. POST /folders adds a folder and GET lists them; PUT /NAME replaces a file;
other calls change nothing. Port 6379 greets its client, adds each line but "LIST" to the members of
the addressed Pod, and responds with those members.
"""

import http.server
import json
import os
import pathlib
import socket
import socketserver
import threading

STATE = pathlib.Path(os.environ["STUB_DIR"])


def load(name):
    return json.loads((STATE / name).read_text()) if (STATE / name).exists() else []


class Web(http.server.BaseHTTPRequestHandler):
    def respond(self):
        body = self.rfile.read(int(self.headers.get("Content-Length", 0)))
        name = self.path[1:]
        if self.command == "PUT":
            (STATE / name).write_bytes(body)
        elif (self.command, name) == ("POST", "folders"):
            (STATE / name).write_text(json.dumps([*load(name), json.loads(body)]))
        self.send_response(200)
        self.end_headers()
        self.wfile.write(json.dumps(load(name)).encode())

    do_GET = do_POST = do_PUT = respond


class Members(socketserver.StreamRequestHandler):
    def handle(self):
        pod = socket.gethostbyaddr(self.client_address[0])[0].split(".")[0]
        self.wfile.write(b"hello\n")
        for line in self.rfile:
            if line != b"LIST\n":
                (STATE / pod).write_text(json.dumps([*load(pod), line.decode().strip()]))
            self.wfile.write(json.dumps(load(pod)).encode() + b"\n")


members = socketserver.ThreadingTCPServer(("127.0.0.1", 6379), Members, bind_and_activate=False)
members.allow_reuse_address = True
members.server_bind()
members.server_activate()
threading.Thread(target=members.serve_forever, args=[None]).start()
http.server.HTTPServer(("127.0.0.1", 3000), Web).serve_forever(None)
