#!/usr/bin/env python3
"""Runs the README's examples of one program through the `stopgap` command.

    end_to_end_test.py STOPGAP GATE
    end_to_end_test.py STOPGAP TRY TRACER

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

STOPGAP, PROGRAM = map(os.path.abspath, sys.argv[1:3])
IS_TRY = PROGRAM.endswith("stopgap-try")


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
        environment = dict(os.environ, STOPGAP_ROOT=str(TREE))
        environment["STOPGAP_TRY" if IS_TRY else "STOPGAP_GATE"] = PROGRAM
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
    maxDiff = None

    def test_a_planted_bug_is_found_and_replayed(self):
        self.assert_as_in_readme("gate schema-always --exchange mark,create --html report.html", 1)
        self.assert_as_in_readme("replay schedules/latest/1.schedule", 1)

    def test_the_first_hole_kills_a_migration_halfway(self):
        self.assertRegex(self.stopgap(f"replay {TREE}/docs/gate/killed-migration.schedule", 0),
                         r"(?s)half done.*removes its finalizer.*collect garbage, stop.*admitted")

    def test_the_table_is_the_checked_in_one(self):
        self.assertEqual(self.stopgap("table", 0),
                         (TREE / "docs/gate/durable-writes.md").read_text("utf-8"),
                         "if the change is intended, run ./stopgap table --write")

    def test_bazel_runs_the_gate_in_the_callers_directory(self):
        subprocess.run(["cli/gate/bazel_run.sh", "schema-always", "--quick", "--json=result"],
                       env={"BUILD_WORKSPACE_DIRECTORY": TREE,
                            "BUILD_WORKING_DIRECTORY": self.directory},
                       stdout=subprocess.DEVNULL, check=True)
        self.assertIn("result", os.listdir(self.directory))

    def test_the_lifecycle_passes_in_shards(self):
        for shard in (1, 2):
            self.stopgap(f"gate schema-always migration-always --exhaustive --shard {shard}/2 "
                         f"--json {shard}.json", 0)
        self.assertIn("verdict: readable", self.stopgap("merge 1.json 2.json", 0))


@cases.needs_namespaces
class TryTest(EndToEndTestCase):
    @classmethod
    def setUpClass(cls):
        try_setup.prepare(sys.argv[3], "example-controllers")

    def test_the_buggy_example_fails_and_is_replayed(self):
        self.assertLessEqual(self.assert_as_in_readme("try --example", 1).count("\n"), 20)
        self.assertIn("verdict: 1 bug; reproduced exactly",
                      self.stopgap("replay schedules/latest/1.schedule --example=buggy", 1))
        self.assertIn("1 saved finding is gone",
                      self.stopgap("replay schedules/latest/1.schedule --example=fixed", 0))

    def test_denied_namespaces_are_reported_with_the_remedies(self):
        # A user without a mapped ID can create no further namespaces.
        run = subprocess.run(["unshare", "--user", PROGRAM, "try", "--example"], cwd=self.directory,
                             env=dict(os.environ, STOPGAP_ROOT=str(TREE)), text=True, check=False,
                             capture_output=True)
        self.assertEqual(run.returncode, 2, run.stdout + run.stderr)
        self.assertRegex(run.stderr, r"(?s)restrict_unprivileged_userns=0.*--allow-host-network")

    def test_the_fixed_example_passes_as_a_shard(self):
        self.stopgap("try --example fixed --shard 1/1 --json 1.json", 3)  # No verdict yet.
        self.assertIn("verdict: no bugs", self.stopgap("merge 1.json", 0))


def load_tests(loader, *_):
    return loader.loadTestsFromTestCase(TryTest if IS_TRY else GateTest)


if __name__ == "__main__":
    cases.main()
