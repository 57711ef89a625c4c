#!/usr/bin/env python3
"""Tests `stopgap table`: the README's row and the other designs. table_test.cc has the rest.

    table_test.py STOPGAP [--nightly]

Each derivation takes about a minute, so the tables of the other designs need --nightly.
"""

import json
import os
import pathlib
import re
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

    def stopgap(self, *command, code=0):
        """Runs `command`, checks its exit code and returns its standard output."""
        done = subprocess.run([STOPGAP, *command], cwd=self.directory, text=True, check=False,
                              env=dict(os.environ, STOPGAP_ROOT=str(TREE)), capture_output=True)
        self.assertEqual(done.returncode, code, done.stdout + done.stderr)
        return done.stdout

    def rows(self, *flags, code=0):
        table = json.loads(self.stopgap("table", "--format", "json", *flags, code=code))
        return {row["id"]: row for row in table["sections"][0]["rows"]}


class TableTest(TableTestCase):
    def test_the_readme_quotes_the_table(self):
        quoted = [line for line in (TREE / "README.md").read_text().splitlines()
                  if line.startswith("| `dispatchStarted`")]
        self.assertEqual(len(quoted), 1)
        self.assertIn(quoted[0], re.sub("<br><sub>.*?</sub>", "", PAGE))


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
