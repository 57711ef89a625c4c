"""A webhook server that admits every request."""

import os

import threads


def serve():
    """Listens on port 9443 in the background, with the certificate that the sandbox provides."""
    import http.server  # See wire.py.
    import json
    import ssl

    class Admit(http.server.BaseHTTPRequestHandler):
        def do_POST(self):
            review = json.loads(self.rfile.read(int(self.headers["Content-Length"])))
            review["response"] = {"uid": review.pop("request")["uid"], "allowed": True}
            self.send_response(200)
            self.send_header("Content-Type", "application/json")
            self.end_headers()
            self.wfile.write(json.dumps(review).encode())

    directory = os.path.join(os.environ["TMPDIR"], "k8s-webhook-server/serving-certs")
    context = ssl.SSLContext(ssl.PROTOCOL_TLS_SERVER)
    context.load_cert_chain(f"{directory}/tls.crt", f"{directory}/tls.key")
    server = http.server.HTTPServer(("127.0.0.1", 9443), Admit)
    server.socket = context.wrap_socket(server.socket, server_side=True)
    threads.start(server.serve_forever, None)
