"""A stub for an HTTP API. Copy it into your project, and make `answer` behave like the real API.

    hosts: [api.example.com]
    app-stub: python3 stub.py 8000

Stopgap saves, restores and compares the files in $STUB_DIR, so all state must be there.
"""

import json
import os
import sys
import uuid
from http.server import BaseHTTPRequestHandler, HTTPServer
from pathlib import Path
from urllib.parse import parse_qsl, urlsplit

STATE = Path(os.environ["STUB_DIR"], "users.json")


def answer(method, path, query, body, users):
    """Returns the status and the JSON body for one call. It may change `users`, a dict by ID."""
    match method, path:
        case "GET", ["health"]:
            return 200, {"status": "ok"}
        case "GET", ["users"]:
            return 200, [user for user in users.values() if query.items() <= user.items()]
        case "POST", ["users"]:
            # A controller repeats calls after a fault, so this answer matters most.
            if any(user["name"] == body["name"] for user in users.values()):
                return 409, {"error": "the name is taken"}
            # Make IDs random. Stopgap would compare the values of a counter.
            user = {**body, "id": str(uuid.uuid4())}
            users[user["id"]] = user
            return 201, user
        case "DELETE", ["users", key]:
            # Some APIs answer a repeated deletion with 404 instead.
            users.pop(key, None)
            return 200, {}
    return 404, {"error": "the stub does not know this call"}


class Handler(BaseHTTPRequestHandler):
    def serve(self):
        url = urlsplit(self.path)
        request = self.rfile.read(int(self.headers.get("Content-Length", 0)))
        users = json.loads(STATE.read_text()) if STATE.exists() else {}
        status, value = answer(self.command, url.path.strip("/").split("/"),
                               dict(parse_qsl(url.query)), json.loads(request or "{}"), users)
        STATE.write_text(json.dumps(users))
        response = json.dumps(value).encode()
        self.send_response(status)
        self.send_header("Content-Type", "application/json")
        self.send_header("Content-Length", str(len(response)))
        self.end_headers()
        self.wfile.write(response)

    do_GET = do_POST = do_PUT = do_PATCH = do_DELETE = serve


HTTPServer(("127.0.0.1", int(sys.argv[1])), Handler).serve_forever()
