"""Tests conda_environment.py with the real Rattler, against a channel on this machine."""

import hashlib
import http.server
import io
import json
import os
import subprocess
import sys
import tarfile
import threading

import pytest

from support import TREE

pytestmark = pytest.mark.installs("rattler")

INSTALL = """
import pathlib, conda_environment as script
script.CHANNEL = script.rattler.Channel("{channel}")
script.LOCK = pathlib.Path("{state}/lock")
script.main()
"""
BUILD, TEST = "linux-64/compiler-1-0.tar.bz2", "linux-64/linter-1-0.tar.bz2"


def package(name, text="genuine"):
    """Returns a conda package with the one file bin/NAME."""
    index = {"name": name, "version": "1", "build": "0", "build_number": 0}
    files = {"info/index.json": json.dumps(index), "info/files": f"bin/{name}", f"bin/{name}": text}
    packed = io.BytesIO()
    with tarfile.open(fileobj=packed, mode="w:bz2") as archive:
        for path, contents in files.items():
            member = tarfile.TarInfo(path)
            member.size = len(contents)
            archive.addfile(member, io.BytesIO(contents.encode()))
    return packed.getvalue()


class Channel(http.server.BaseHTTPRequestHandler):
    def do_GET(self):
        self.send_response(200)
        self.end_headers()
        self.wfile.write(self.server.packages[self.path.removeprefix("/channel/")])


@pytest.fixture
def server(directory):
    """Serves its `packages`, which the lock in the directory pins."""
    with http.server.HTTPServer(("127.0.0.1", 0), Channel) as server:
        server.packages = {BUILD: package("compiler"), TEST: package("linter")}
        (directory / "lock").write_text("".join(
            f"{group} {path} {hashlib.sha256(server.packages[path]).hexdigest()}\n"
            for group, path in (("build", BUILD), ("test", TEST))))
        threading.Thread(target=server.serve_forever).start()
        yield server
        server.shutdown()


def install(server, directory, group, code, programs):
    channel = f"http://127.0.0.1:{server.server_port}/channel"
    run = subprocess.run(
        [sys.executable, "-Bc", INSTALL.format(channel=channel, state=directory), "install", group,
         directory],
        cwd=TREE / "tools/setup", env=dict(os.environ, PYTHONPATH=TREE / ".stopgap/rattler"),
        text=True, capture_output=True, check=False)
    assert run.returncode == code, run.stderr
    assert {file.name: file.read_text() for file in directory.glob("env/bin/*")} == dict.fromkeys(
        programs, "genuine")
    return run.stderr


def test_a_bad_download_is_rejected_and_the_good_ones_are_kept(server, directory):
    install(server, directory, "build", 0, ["compiler"])
    for served, error in ((package("linter", "forged"), "hash mismatch"),
                          (package("linter")[:100], "failed to fetch linter")):
        server.packages = {TEST: served}
        assert error in install(server, directory, "test", 1, ["compiler"])
    server.packages = {TEST: package("linter")}
    (directory / "env").rename(directory / "discarded")
    install(server, directory, "test", 0, ["compiler", "linter"])
