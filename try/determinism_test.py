#!/usr/bin/env python3
"""Checks that a campaign gives the same reports, however it is executed.

    determinism_test.py STOPGAP TRACER [--nightly]

Each campaign runs with one worker, with two workers on a loaded machine, and in two shards. Its
first finding is then replayed. --nightly does so ten times, and with all runs instead of a few.
"""

import contextlib
import os
import pathlib
import subprocess
import sys
import tempfile
import unittest

TREE = pathlib.Path(__file__).resolve().parents[1]
EXAMPLES = TREE / "examples/controllers"
sys.dont_write_bytecode = True
sys.path.insert(0, str(TREE / "tools"))
import cases  # noqa: E402
import try_setup  # noqa: E402

STOPGAP, TRACER = [os.path.abspath(sys.argv.pop(1)) for _ in range(2)]
NIGHTLY = sys.argv[1:] == ["--nightly"]
GO = [str(TREE / ".stopgap/example-controllers"), "random-name"]


@contextlib.contextmanager
def load():
    """Wakes a process thousands of times a second, which preempts the others."""
    script = "import time\nwhile True: time.sleep(0.0002)"
    with subprocess.Popen([sys.executable, "-c", script]) as process:
        try:
            yield
        finally:
            process.kill()


class DeterminismTest(unittest.TestCase):
    def setUp(self):
        self.directory = pathlib.Path(self.enterContext(tempfile.TemporaryDirectory()))

    def stopgap(self, *arguments):
        return subprocess.run([STOPGAP, *arguments], cwd=self.directory, text=True, check=False,
                              capture_output=True)

    def reports(self, *command):
        """Runs a command in an empty directory, and returns its output and its files."""
        subprocess.run(["rm", "-rf", self.directory / "schedules"], check=True)
        run = self.stopgap(*command, "--junit=junit.xml", "--html=report.html")
        self.assertEqual(run.returncode, 1, run.stdout + run.stderr)
        self.assertNotIn("not deterministic", run.stdout)
        files = [self.directory / "junit.xml", *self.directory.glob("schedules/1/*")]
        return {"output": run.stdout, **{file.name: file.read_text() for file in files}}

    def check(self, command, shortcut, *settings):
        config = try_setup.write_config(self.directory, {
            "processes": [{"command": [str(word) for word in command], "files": GO[:1]}],
            "crds": [str(EXAMPLES / "crds.yaml")],
            "apply": [str(EXAMPLES / "scripts.yaml"), str(EXAMPLES / "task.yaml")]}, *settings)
        campaign = ["try", config, *([] if NIGHTLY else [shortcut])]
        first = self.reports(*campaign, "--parallel=1")
        for _ in range(5 if NIGHTLY else 1):
            with load():
                self.assertEqual(self.reports(*campaign, "--parallel=2"), first)
            for number in (1, 2):
                self.stopgap(*campaign, f"--shard={number}/2", f"--json={number}.json")
            self.assertEqual(self.reports("merge", "1.json", "2.json"), first)
        replay = self.stopgap("replay", "schedules/1/1.schedule")
        self.assertIn("verdict: 1 bug; reproduced exactly", replay.stdout, replay.stderr)
        return first["junit.xml"]

    def test_controller_runtime_with_a_webhook_and_leader_election(self):
        program = self.directory / "manager"
        program.write_text(f'#!/bin/sh\nexec {" ".join(GO)} --with-bug')
        program.chmod(0o755)
        output = self.check([program], "--max-runs=11",
                            {"env": ["PRODUCTION=1"], "apply": [str(EXAMPLES / "webhook.yaml")]})
        self.assertIn("the leader is paused", output)
        program.write_text(f'#!/bin/sh\nexec {" ".join(GO)}')
        replay = self.stopgap("replay", "schedules/1/1.schedule")
        self.assertRegex(replay.stderr, r"differs from the recording at request \d+, ")

    @unittest.skipUnless(NIGHTLY, "runs in tools/nightly, because kopf takes seconds to start")
    def test_kopf(self):
        self.check(["/usr/bin/python3", EXAMPLES / "left_behind.py"], "--faults=crash", {
            # Loading the system's certificates takes a fifth of each start.
            "env": ["NO_FINALIZER=1", f"PYTHONPATH={TREE}/.stopgap/kopf",
                    "SSL_CERT_FILE=/dev/null"],
            "steps": [{"delete": "Task/default/backup"}]})

    def test_node(self):
        self.check(["/usr/bin/node", EXAMPLES / "missed_events.js"], "--faults=disconnected-watch",
                   {"env": ["LISTS_ONCE=1"]})


if __name__ == "__main__":
    try_setup.prepare(TRACER, "example-controllers")
    cases.main()
