#!/usr/bin/env python3
"""Runs the README's examples of both programs through the `stopgap` command.

    end_to_end_test.py STOPGAP GATE TRY TRACER

`try` uses the real API server.
"""

import os
import pathlib
import re
import shlex
import subprocess
import sys
import tempfile
import unittest

TREE = pathlib.Path(__file__).resolve().parents[1]
sys.dont_write_bytecode = True
sys.path.insert(0, str(TREE / "tools"))
import cases  # noqa: E402
import try_setup  # noqa: E402

STOPGAP, GATE, TRY, TRACER = [os.path.abspath(sys.argv.pop(1)) for _ in range(4)]


def quoted_output(command):
    """Returns the lines that the README shows after `$ ./stopgap COMMAND`, without ellipses."""
    pattern = rf"^    \$ \./stopgap {re.escape(command)}\n((?:    [^$].*\n)+)"
    block = re.search(pattern, (TREE / "README.md").read_text("utf-8"), re.MULTILINE)[1]
    return [line[4:] for line in block.splitlines() if line.strip() != "..."]


class EndToEndTestCase(unittest.TestCase):
    def setUp(self):
        self.directory = self.enterContext(tempfile.TemporaryDirectory())

    def stopgap(self, command, code):
        """Returns the standard output of a command that must exit with `code`."""
        environment = dict(os.environ, STOPGAP_ROOT=str(TREE), STOPGAP_GATE=GATE, STOPGAP_TRY=TRY)
        run = subprocess.run([STOPGAP, *shlex.split(command)], cwd=self.directory, env=environment,
                             text=True, check=False, capture_output=True)
        self.assertEqual(run.returncode, code, run.stdout + run.stderr)
        return run.stdout

    def assert_as_in_readme(self, command, code):
        output = self.stopgap(command, code)
        lines = iter(output.splitlines())
        for quoted in quoted_output(command):
            self.assertTrue(any(line == quoted for line in lines), f"no '{quoted}' in\n{output}")
        return output


class GateTest(EndToEndTestCase):
    def test_a_planted_bug_is_found_and_replayed(self):
        self.assert_as_in_readme("gate schema-always --exchange mark,create --html report.html", 1)
        self.assert_as_in_readme("replay schedules/latest/1.schedule", 1)

    def test_the_first_hole_kills_a_migration_halfway(self):
        self.assertRegex(self.stopgap(f"replay {TREE}/docs/gate/killed-migration.schedule", 0),
                         r"(?s)half done.*removes its finalizer.*collect garbage, stop.*admitted")

    def test_the_lifecycle_passes_in_shards(self):
        for shard in (1, 2):
            self.stopgap(f"gate schema-always migration-always --exhaustive --shard {shard}/2 "
                         f"--json {shard}.json", 0)
        self.assertIn("verdict: readable", self.stopgap("merge 1.json 2.json", 0))


@cases.needs_namespaces
class TryTest(EndToEndTestCase):
    @classmethod
    def setUpClass(cls):
        try_setup.prepare(TRACER, "example-controllers")

    def test_the_buggy_example_fails_and_is_replayed(self):
        self.assertLessEqual(self.assert_as_in_readme("try --example", 1).count("\n"), 20)
        self.assertIn("verdict: 1 bug; reproduced exactly",
                      self.stopgap("replay schedules/latest/1.schedule --example=buggy", 1))
        self.assertIn("1 saved finding is gone",
                      self.stopgap("replay schedules/latest/1.schedule --example=fixed", 0))

    def test_denied_namespaces_are_reported_with_the_remedies(self):
        # A user without a mapped ID can create no further namespaces.
        run = subprocess.run(["unshare", "--user", TRY, "try", "--example"], cwd=self.directory,
                             env=dict(os.environ, STOPGAP_ROOT=str(TREE)), text=True, check=False,
                             capture_output=True)
        self.assertEqual(run.returncode, 2, run.stdout + run.stderr)
        self.assertRegex(run.stderr, r"(?s)restrict_unprivileged_userns=0.*--allow-host-network")

    def test_the_fixed_example_passes_as_a_shard(self):
        self.stopgap("try --example fixed --shard 1/1 --json 1.json", 3)  # No verdict yet.
        self.assertIn("verdict: no bugs", self.stopgap("merge 1.json", 0))


if __name__ == "__main__":
    cases.main()
