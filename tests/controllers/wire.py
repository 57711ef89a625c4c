"""JSON, TCP and an HTTP server for the test programs, which start thousands of times.

Importing json, socket and http.server takes several times as long as the rest of such a program,
mostly for re and enum. These functions use the C modules below them. For the same reason, a
function that needs another large module imports it itself.
"""

import _json
import _socket
import os


class _Decoding:
    """The defaults of json.JSONDecoder."""

    strict = True
    array_hook = object_hook = object_pairs_hook = None
    parse_int = int
    parse_float = parse_constant = float


_scan = _json.make_scanner(_Decoding)
_encode = _json.make_encoder(
    markers=None, default=None, encoder=_json.encode_basestring_ascii, indent=None,
    key_separator=": ", item_separator=", ", sort_keys=False, skipkeys=False, allow_nan=False)


def to_json(value):
    return "".join(_encode(value, 0))


def from_json(text):
    """Decodes a string or bytes. Raises ValueError unless they start with JSON."""
    try:
        return _scan((text if isinstance(text, str) else text.decode()).lstrip(), 0)[0]
    except StopIteration:
        raise ValueError(f"expected JSON, got {text!r}") from None


class Connection:
    """A TCP connection. `input` is a binary file, and closing it closes the connection."""

    def __init__(self, descriptor):
        self.input = open(descriptor, "rb", buffering=8192)

    def __enter__(self):
        return self

    def __exit__(self, *_):
        self.input.close()

    def send(self, text):
        data = text.encode()
        while data:
            data = data[os.write(self.input.fileno(), data):]

    def read_head(self):
        """Returns the lines of an HTTP message before its body, or none at the end of the input."""
        return list(iter(lambda: self.input.readline().strip().decode(), ""))


def connect(host, port):
    client = _socket.socket()
    client.connect((host.encode(), port))  # A string would import the codec idna.
    return Connection(client.detach())


def listen(port):
    """Listens on loopback. Returns an iterator of the connections and their peers' addresses."""
    listener = _socket.socket()
    listener.setsockopt(_socket.SOL_SOCKET, _socket.SO_REUSEADDR, 1)
    listener.bind((b"127.0.0.1", port))
    listener.listen()
    return ((Connection(descriptor), address)
            for descriptor, (address, _) in iter(listener._accept, None))


def host_name(address):
    return _socket.gethostbyaddr(address)[0]


def serve_http(port, respond):
    """Serves one request at a time. `respond(method, path, body)` returns the response's text."""
    for connection, _ in listen(port):
        with connection:
            try:
                _serve_request(connection, respond)
            except ConnectionError:
                pass  # The client has crashed.


def _serve_request(connection, respond):
    head = connection.read_head()
    if not head:
        return
    method, path, _ = head[0].split()
    headers = dict(line.lower().split(":", 1) for line in head[1:])
    length = int(headers.get("content-length", 0))
    body = connection.input.read(length)
    if len(body) == length:
        connection.send("HTTP/1.0 200 OK\r\n\r\n" + respond(method, path, body))
