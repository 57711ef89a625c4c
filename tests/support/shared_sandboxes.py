"""Lets the `stopgap` commands of many tests share sandboxes, as the workloads of one command do.

Starting an API server takes longer than most campaigns of the tests. With the fixture
`shared_sandbox`, $STOPGAP_SANDBOX is a small program that hands its standard input and output to
this process, which connects them to an idle sandbox.

A test of the start or the end of a sandbox must use unshared().
"""

import contextlib
import json
import os
import pathlib
import select
import socket
import subprocess
import tempfile
import threading

from support import TREE

SANDBOX = str(TREE / ".stopgap/sandbox")
# It runs in place of the sandbox, and ends when the connection does.
CLIENT = """#!/usr/bin/python3 -SE
import json, os, socket, sys
if "--forward" in sys.argv or "--image" in sys.argv:
    os.execv({sandbox!r}, sys.argv)
# Python may add LC_CTYPE to os.environ (PEP 538), and the controller would inherit that.
with open("/proc/self/environ") as file:
    environment = dict(entry.split("=", 1) for entry in file.read().split(chr(0)) if entry)
environment.pop("PYTEST_CURRENT_TEST", None)
with socket.socket(socket.AF_UNIX, socket.SOCK_SEQPACKET) as connection:
    connection.connect({address!r})
    socket.send_fds(connection, [json.dumps(environment, sort_keys=True).encode()], [0, 1])
    connection.recv(1)
"""

# The requests after which a sandbox cannot serve another campaign, and the responses that end any
# other; see try/sandbox/sandbox.proto.
LAST_REQUESTS = {"interrupt", "pause"}
FINAL_RESPONSES = {"opened", "ended", "failed"}
REFUSAL = b'"USED"'  # The sandbox exits after this failure.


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
        self.close_idle()  # Their tests have probably ended, and each takes much memory.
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

    def close_idle(self):
        with self.lock:
            idle, self.idle = self.idle, {}
        for sandboxes in idle.values():
            for sandbox in sandboxes:
                sandbox.communicate()


@contextlib.contextmanager
def pool():
    """Yields a value for $STOPGAP_SANDBOX. The idle sandboxes end with the context."""
    # /dev/shm may forbid programs.
    with (tempfile.TemporaryDirectory(dir="/dev/shm") as directory,
          tempfile.TemporaryDirectory() as programs):
        address, client = f"{directory}/socket", pathlib.Path(programs, "sandbox")
        client.write_text(CLIENT.format(sandbox=SANDBOX, address=address), "utf-8")
        client.chmod(0o755)
        listener = socket.socket(socket.AF_UNIX, socket.SOCK_SEQPACKET)
        listener.bind(address)
        listener.listen()
        sandboxes = _Pool(SANDBOX, directory)
        threading.Thread(target=sandboxes.accept, args=[listener], daemon=True).start()
        yield str(client)
        sandboxes.close_idle()


def unshared():
    """Returns the environment for a command that must start its own sandboxes."""
    return dict(os.environ, STOPGAP_SANDBOX=SANDBOX)
