"""An application for app-stub. Its state is the files in $STUB_DIR.

Port 3000 speaks HTTP. POST /folders adds a folder and GET lists them; PUT /NAME replaces a file,
DELETE /NAME removes it, and GET / lists the files; other calls change nothing.

Port 6379 greets its client, adds each line but "LIST" to the members of the addressed Pod, and
responds with those members.
"""

import os

import threads
import wire

os.chdir(os.environ["STUB_DIR"])


def load(name):
    if not os.path.exists(name):
        return []
    with open(name, "rb") as file:
        return wire.from_json(file.read())


def store(name, content):
    with open(name, "wb") as file:
        file.write(content)


def append(name, item):
    store(name, wire.to_json([*load(name), item]).encode())


def respond(method, path, body):
    name = path[1:]
    if not name:
        return wire.to_json(sorted(os.listdir()))
    if method == "DELETE" and os.path.exists(name):
        os.remove(name)
    elif method == "PUT":
        store(name, body)
    elif (method, name) == ("POST", "folders"):
        append(name, wire.from_json(body))
    return wire.to_json(load(name))


def serve_members(connection, address):
    pod = wire.host_name(address).split(".")[0]
    with connection:
        connection.send("hello\n")
        for line in connection.input:
            if line != b"LIST\n":
                append(pod, line.decode().strip())
            connection.send(wire.to_json(load(pod)) + "\n")


def accept_members(connections):
    for accepted in connections:
        threads.start(serve_members, *accepted)


threads.start(accept_members, wire.listen(6379))
wire.serve_http(3000, respond)
