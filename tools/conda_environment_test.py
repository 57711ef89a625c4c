#!/usr/bin/env python3
"""Tests conda_environment.py with the real Rattler, against a channel on this machine."""

import hashlib
import http.server
import io
import json
import pathlib
import subprocess
import sys
import tarfile
import tempfile
import threading
import unittest

TOOLS = pathlib.Path(__file__).resolve().parent
sys.dont_write_bytecode = True
sys.path.insert(0, str(TOOLS))
import cases  # noqa: E402

INSTALL = """
import pathlib, sys, conda_environment as script
script.CHANNEL = script.rattler.Channel(sys.argv.pop(1))
script.STATE = pathlib.Path(sys.argv.pop(1))
script.LOCK = script.STATE / "lock"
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


class EnvironmentTest(unittest.TestCase):
    def setUp(self):
        self.state = pathlib.Path(self.enterContext(tempfile.TemporaryDirectory()))
        self.server = self.enterContext(http.server.HTTPServer(("127.0.0.1", 0), Channel))
        self.server.packages = {BUILD: package("compiler"), TEST: package("linter")}
        (self.state / "lock").write_text("".join(
            f"{group} {path} {hashlib.sha256(self.server.packages[path]).hexdigest()}\n"
            for group, path in (("build", BUILD), ("test", TEST))))
        threading.Thread(target=self.server.serve_forever).start()
        self.addCleanup(self.server.shutdown)

    def install(self, group, code, programs):
        channel = f"http://127.0.0.1:{self.server.server_port}/channel"
        run = subprocess.run(
            [sys.executable, "-Bc", INSTALL, channel, self.state, "install", group],
            cwd=TOOLS, text=True, capture_output=True, check=False)
        self.assertEqual(run.returncode, code, run.stderr)
        self.assertEqual({file.name: file.read_text() for file in self.state.glob("env/bin/*")},
                         dict.fromkeys(programs, "genuine"))
        return run.stderr

    def test_a_bad_download_is_rejected_and_the_good_ones_are_kept(self):
        self.install("build", 0, ["compiler"])
        for served, error in ((package("linter", "forged"), "hash mismatch"),
                              (package("linter")[:100], "failed to fetch linter")):
            self.server.packages = {TEST: served}
            self.assertIn(error, self.install("test", 1, ["compiler"]))
        self.server.packages = {TEST: package("linter")}
        (self.state / "env").rename(self.state / "discarded")
        self.install("test", 0, ["compiler", "linter"])


if __name__ == "__main__":
    subprocess.run([TOOLS / "install", "rattler"], check=True)
    cases.main()
