"""A fake cloud API that assigns sequential or random ids.

    cloud.py sequential|random

POST /TAG creates a resource and returns its id. GET returns all resources, and PUT replaces them.
"""

import http.server
import json
import os
import sys

resources = {}


class Cloud(http.server.BaseHTTPRequestHandler):
    def respond(self, value):
        self.send_response(200)
        self.end_headers()
        self.wfile.write(json.dumps(value, indent=0).encode())

    def do_GET(self):
        self.respond(resources)

    def do_POST(self):
        key = f"net-{os.urandom(8).hex() if sys.argv[1] == 'random' else len(resources)}"
        resources[key] = self.path[1:]
        self.respond(key)

    def do_PUT(self):
        resources.clear()
        resources.update(json.loads(self.rfile.read(int(self.headers["Content-Length"]))))
        self.respond(None)


http.server.HTTPServer(("127.0.0.1", 18099), Cloud).serve_forever()
