"""Lets the `stopgap` commands of one test share sandboxes, as the workloads of one command do.

Starting an API server takes longer than most campaigns of the tests. After start(),
$STOPGAP_SANDBOX is a small program that hands its standard input and output to this process, which
connects them to an idle sandbox. A test of the start or the end of a sandbox must use unshared().
"""

import atexit
import json
import os
import pathlib
import select
import socket
import subprocess
import tempfile
import threading

# It runs in place of the sandbox, and ends when the connection does.
CLIENT = """#!/usr/bin/python3 -SE
import json, os, socket, sys
if "--forward" in sys.argv or "--image" in sys.argv:
    os.execv({sandbox!r}, sys.argv)
with socket.socket(socket.AF_UNIX, socket.SOCK_SEQPACKET) as connection:
    connection.connect({address!r})
    socket.send_fds(connection, [json.dumps(dict(os.environ)).encode()], [0, 1])
    connection.recv(1)
"""

# The requests after which a sandbox cannot serve another campaign, and the responses that end any
# other; see try/sandbox/sandbox.proto.
LAST_REQUESTS = {"interrupt", "pause"}
FINAL_RESPONSES = {"opened", "ended", "failed"}
REFUSAL = b'"USED"'  # The sandbox exits after this failure.

_original = {}


class _Lines:
    """Splits the data of a descriptor into messages."""

    def __init__(self):
        self.rest = b""

    def kinds(self, data):
        """Returns the name of the only field of each message that `data` completes."""
        *lines, self.rest = (self.rest + data).split(b"\n")
        return [line.split(b'"')[1].decode() for line in lines if line.startswith(b"{")]


def _write(descriptor, data):
    while data:
        data = data[os.write(descriptor, data):]


def _relay(requests, responses, sandbox):
    """Relays until either side ends. Returns whether the sandbox is idle and can be used again."""
    sent, received = _Lines(), _Lines()
    is_busy = is_spent = False
    while True:
        ready, _, _ = select.select([requests, sandbox.stdout], [], [])
        if sandbox.stdout in ready:
            if not (data := sandbox.stdout.read(1 << 16)):
                return False
            if FINAL_RESPONSES.intersection(received.kinds(data)):
                is_busy = False
            if REFUSAL in data:
                is_spent = True
            _write(responses, data)
        else:
            if not (data := os.read(requests, 1 << 16)):
                return not is_busy and not is_spent
            if LAST_REQUESTS.intersection(sent.kinds(data)):
                is_spent = True
            is_busy = True
            _write(sandbox.stdin.fileno(), data)


class _Pool:
    """Holds the idle sandboxes, by the environment in which they were started."""

    def __init__(self, program, directory):
        self.command = [program, "--directory", directory]
        self.lock = threading.Lock()
        self.idle = {}

    def take(self, environment):
        with self.lock:
            if self.idle.get(environment):
                return self.idle[environment].pop()
        return subprocess.Popen(self.command, env=json.loads(environment), cwd="/", bufsize=0,
                                stdin=subprocess.PIPE, stdout=subprocess.PIPE)

    def serve(self, connection):
        with connection:
            environment, (requests, responses), _, _ = socket.recv_fds(connection, 1 << 20, 2)
            sandbox = self.take(environment)
            try:
                is_reusable = _relay(requests, responses, sandbox)
            except BrokenPipeError:
                is_reusable = False
            if is_reusable:
                with self.lock:
                    self.idle.setdefault(environment, []).append(sandbox)
            else:
                sandbox.communicate()
            os.close(requests)
            os.close(responses)

    def accept(self, listener):
        while True:
            threading.Thread(target=self.serve, args=[listener.accept()[0]], daemon=True).start()

    def close(self):
        for sandboxes in self.idle.values():
            for sandbox in sandboxes:
                sandbox.communicate()


def start():
    """Replaces $STOPGAP_SANDBOX. The sandboxes end with this process."""
    program = _original["STOPGAP_SANDBOX"] = os.environ["STOPGAP_SANDBOX"]
    directory = tempfile.TemporaryDirectory(dir="/dev/shm")
    programs = tempfile.TemporaryDirectory()  # /dev/shm may forbid them.
    atexit.register(directory.cleanup)
    atexit.register(programs.cleanup)
    address, client = f"{directory.name}/socket", pathlib.Path(programs.name, "sandbox")
    client.write_text(CLIENT.format(sandbox=program, address=address), "utf-8")
    client.chmod(0o755)
    listener = socket.socket(socket.AF_UNIX, socket.SOCK_SEQPACKET)
    listener.bind(address)
    listener.listen()
    pool = _Pool(program, directory.name)
    atexit.register(pool.close)
    threading.Thread(target=pool.accept, args=[listener], daemon=True).start()
    os.environ["STOPGAP_SANDBOX"] = str(client)


def unshared():
    """Returns the environment for a command that must start its own sandboxes."""
    return {**os.environ, **_original}
