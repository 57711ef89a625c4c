"""Checks that a campaign gives the same reports, however it is executed.

Each campaign runs with one worker in a new sandbox. In sandboxes that earlier campaigns may have
used, it then runs with two workers on a loaded machine and in two shards, and its first finding is
replayed. The nightly tier does so ten times, and with all runs.
"""

import contextlib
import difflib
import re
import subprocess
import sys

import pytest

from support import TREE, shared_sandboxes, try_setup
from support.programs import running

pytestmark = [
    pytest.mark.usefixtures("shared_sandbox", "compiled_kopf"), pytest.mark.installs("full-test")]

EXAMPLES = TREE / "examples/controllers"
STANDALONE = TREE / "tests/controllers/standalone"

WHOLE = pytest.param("whole", marks=pytest.mark.nightly(stage="try"))
GO = [str(TREE / ".stopgap/example-controllers"), "random-name"]


@contextlib.contextmanager
def load():
    """Wakes a process thousands of times a second, which preempts the others."""
    script = "import time\nwhile True: time.sleep(0.0002)"
    with running([sys.executable, "-c", script]) as process:
        try:
            yield
        finally:
            process.kill()


def assert_same_files(actual, expected):
    """Both map names to texts. pytest would cut off the lines that differ."""
    assert actual.keys() == expected.keys()
    diffs = ["".join(list(difflib.unified_diff(
        text.splitlines(True), actual[name].splitlines(True), f"expected {name}", "actual"))[:40])
             for name, text in expected.items()]
    assert not any(diffs), "".join(diffs)


class Campaign:
    """Runs a campaign in several ways. Unless it `is_whole`, it has only a few runs."""

    def __init__(self, program, directory, is_whole):
        self.program, self.directory, self.is_whole = program, directory, is_whole

    def stopgap(self, *arguments, env=None):
        return subprocess.run(
            [self.program, *arguments], cwd=self.directory, env=env, text=True, check=False,
            capture_output=True)

    def reports(self, *command, env=None):
        """Runs a command in an empty directory, and returns its output and its files."""
        subprocess.run(["rm", "-rf", self.directory / "schedules"], check=True)
        run = self.stopgap(*command, "--junit=junit.xml", "--html=report.html", env=env)
        assert run.returncode == 1, run.stdout + run.stderr
        assert "not deterministic" not in run.stdout
        files = [self.directory / "junit.xml", *self.directory.glob("schedules/1/*")]
        return {"output": run.stdout, **{file.name: file.read_text() for file in files}}

    def check(self, command, shortcut, *settings):
        config = try_setup.write_config(self.directory, {
            "processes": [{"command": [str(word) for word in command], "files": GO[:1]}],
            "crds": [str(EXAMPLES / "crds.yaml")],
            "apply": [str(EXAMPLES / "scripts.yaml"), str(EXAMPLES / "task.yaml")]}, *settings)
        campaign = ["try", config, *([] if self.is_whole else [shortcut])]
        first = self.reports(*campaign, "--parallel=1", env=shared_sandboxes.unshared())
        for _ in range(5 if self.is_whole else 1):
            with load():
                assert_same_files(self.reports(*campaign, "--parallel=2"), first)
            for number in (1, 2):
                self.stopgap(*campaign, f"--shard={number}/2", f"--json={number}.json")
            assert_same_files(self.reports("merge", "1.json", "2.json"), first)
        replay = self.stopgap("replay", "schedules/1/1.schedule")
        assert "verdict: 1 bug; reproduced exactly" in replay.stdout, replay.stderr
        return first["junit.xml"]


@pytest.fixture(params=["short", WHOLE])
def campaign(request, try_program, directory):
    return Campaign(try_program, directory, is_whole=request.param == "whole")


def test_controller_runtime_with_a_webhook_and_leader_election(campaign):
    program = campaign.directory / "manager"
    program.write_text(f'#!/bin/sh\nexec {" ".join(GO)} --with-bug')
    program.chmod(0o755)
    output = campaign.check([program], "--max-runs=11",
                            {"env": ["PRODUCTION=1"], "apply": [str(EXAMPLES / "webhook.yaml")]})
    assert "the leader is paused" in output
    program.write_text(f'#!/bin/sh\nexec {" ".join(GO)}')
    replay = campaign.stopgap("replay", "schedules/1/1.schedule")
    assert re.search(r"differs from the recording at request \d+, ", replay.stderr)


@pytest.mark.parametrize("campaign", [WHOLE], indirect=True)  # kopf takes seconds to start.
def test_kopf(campaign):
    campaign.check(["/usr/bin/python3", STANDALONE / "left_behind.py"], "--faults=crash", {
        # Loading the system's certificates takes a fifth of each start.
        "env": ["NO_FINALIZER=1", f"PYTHONPATH={TREE}/.stopgap/kopf",
                "SSL_CERT_FILE=/dev/null"],
        "steps": [{"delete": "Task/default/backup"}]})


@pytest.mark.nightly(stage="try")
def test_node(campaign):
    campaign.check(["/usr/bin/node", STANDALONE / "missed_events.js"],
                   "--faults=disconnected-watch", {"env": ["LISTS_ONCE=1"]})
