#!/usr/bin/env python3
"""Tests `stopgap table`: the checked-in pages, the examples and the other designs.

    table_test.py STOPGAP [--nightly]

Each derivation takes about a minute, so the tables of the other designs need --nightly.
"""

import json
import os
import pathlib
import re
import shlex
import subprocess
import sys
import tempfile
import unittest

TREE = pathlib.Path(os.path.realpath(__file__)).parent.parent
sys.dont_write_bytecode = True
sys.path.insert(0, str(TREE / "tools"))
import cases  # noqa: E402

STOPGAP = os.path.abspath(sys.argv.pop(1))
PAGE = (TREE / "docs/gate/durable-writes.md").read_text()
# The rows of the page "Mutation lifecycle".
ROWS = ["finalizer", "claim", "epoch", "projection", "snapshot", "approval", "mark", "uid", "ttl",
        "outcome", "release", "retirement"]


def cell(row):
    return " ".join(sentence["text"] for sentence in row["if_stopped"])


class TableTestCase(unittest.TestCase):
    def setUp(self):
        self.directory = pathlib.Path(self.enterContext(tempfile.TemporaryDirectory()))

    def stopgap(self, *command, code=0, root=TREE):
        """Runs `command`, checks its exit code and returns its standard output."""
        done = subprocess.run([STOPGAP, *command], cwd=self.directory, text=True, check=False,
                              env=dict(os.environ, STOPGAP_ROOT=str(root)), capture_output=True)
        self.assertEqual(done.returncode, code, done.stdout + done.stderr)
        return done.stdout

    def rows(self, *flags, code=0):
        table = json.loads(self.stopgap("table", "--format", "json", *flags, code=code))
        return {row["id"]: row for row in table["sections"][0]["rows"]}


class TableTest(TableTestCase):
    def test_check_names_only_the_row_that_was_edited(self):
        (self.directory / "scenarios").symlink_to(TREE / "scenarios")
        pages = self.directory / "docs/gate"
        pages.mkdir(parents=True)
        (pages / "all-writes.md").write_text((TREE / "docs/gate/all-writes.md").read_text())
        (pages / "durable-writes.md").write_text(PAGE.replace("a late create", "a while"))
        stale = self.stopgap("table", "--check", code=4, root=self.directory).splitlines()
        self.assertEqual(len(stale), 2, "\n".join(["run ./stopgap table --write", *stale]))
        self.assertIn("durable-writes.md is out of date", stale[0])
        self.assertIn("now: | `dispatchStarted`", stale[1])

    def test_the_readme_quotes_the_table(self):
        quoted = [line for line in (TREE / "README.md").read_text().splitlines()
                  if line.startswith("| `dispatchStarted`")]
        self.assertEqual(len(quoted), 1)
        self.assertIn(quoted[0], re.sub("<br><sub>.*?</sub>", "", PAGE))

    def test_every_row_has_examples_that_stop_and_recover(self):
        rows = self.rows()
        self.assertEqual(list(rows), ROWS)
        for name, row in rows.items():
            self.assertIn(cell(row), PAGE.replace("<br>", " "))
            examples = [one for sentence in row["if_stopped"] for one in sentence["examples"]]
            self.assertTrue(examples, name)
            for example in examples:
                self.assertRegex(example["timeline"], r"(?s)the process stops.*manager", name)

    def test_the_command_of_a_row_saves_schedules_that_replay(self):
        command = re.search("`stopgap (table --example ROW)`", PAGE)[1].replace("ROW", "mark")
        printed = self.stopgap(*command.split())
        adopts, gives_up = (self.stopgap(*shlex.split(line)[1:])
                            for line in re.findall("^  replay  (.*)", printed, re.M))
        self.assertRegex(adopts, r"(?s)stops right after it creates.*adopts")
        self.assertRegex(gives_up, r"(?s)stops right after it marks.*55s.*unknown")


@unittest.skipUnless(sys.argv[1:] == ["--nightly"], "runs in tools/nightly")
class OtherDesignsTest(TableTestCase):
    def test_an_admitted_window_has_its_own_row(self):
        rows = self.rows("--design", "execution")
        self.assertEqual([name for name in rows if name not in ROWS],
                         ["missing-job-is-unknown", "unclear-create-is-unknown",
                          "uncertain-release-is-unrecorded",
                          "unresolved-run-does-not-hold-deletion",
                          "foreground-deletion-stops-the-executor",
                          "lost-status-does-not-hold-deletion",
                          "lease-is-taken-for-a-retired-claim"])
        self.assertRegex(cell(rows["unresolved-run-does-not-hold-deletion"]),
                         "^Harm: Running SQL is killed")
        self.assertRegex(cell(rows["uncertain-release-is-unrecorded"]),
                         "Lease is held and no release is pending.*never releases the Lease")
        self.assertNotIn("waits", cell(rows["mark"]))

    def test_a_violation_is_named_and_fails(self):
        printed = self.stopgap("table", "--design", "older", code=1)
        self.assertRegex(printed, "Explored runs violate .*`recorded-job-was-read-back`")
        self.assertIn("row `ordinary-release-is-unrecorded`", printed)


if __name__ == "__main__":
    cases.main()
