#!/usr/bin/env python3
"""Tests --design in gate, replay and witness on a few scenarios.

    designs_test.py STOPGAP

`tools/nightly designs` runs all scenarios.
"""

import json
import os
import pathlib
import subprocess
import sys
import tempfile
import unittest

TREE = os.path.dirname(os.path.dirname(os.path.realpath(__file__)))
sys.dont_write_bytecode = True
sys.path.insert(0, os.path.join(TREE, "tools"))
import cases  # noqa: E402

STOPGAP = os.path.abspath(sys.argv.pop(1))
NEWER = {"missing-job-is-unknown", "unclear-create-is-unknown",
         "unresolved-run-does-not-hold-deletion"}
EXECUTION = NEWER | {"uncertain-release-is-unrecorded"}
OLDER = EXECUTION | {"refused-create-is-unknown", "ordinary-release-is-unrecorded"}


class DesignFlagTest(unittest.TestCase):
    def setUp(self):
        self.directory = pathlib.Path(self.enterContext(tempfile.TemporaryDirectory()))

    def stopgap(self, command, code=0):
        """Runs `command`, checks its exit code and returns its output."""
        done = subprocess.run([STOPGAP, *command], cwd=self.directory, text=True, check=False,
                              env=dict(os.environ, STOPGAP_ROOT=TREE), stdout=subprocess.PIPE,
                              stderr=subprocess.STDOUT)
        self.assertEqual(done.returncode, code, done.stdout)
        return done.stdout

    def gate(self, design, *scenarios, faults=1, code=0):
        """Returns the gate's report, which is also in gate.json."""
        self.stopgap(["gate", "--design", design, "--faults-max", str(faults), "--parallel", "1",
                      "--json", "gate.json", *scenarios], code)
        return json.loads((self.directory / "gate.json").read_text())["gate"]

    def test_the_holes_of_the_pages_stay_in_their_designs(self):
        for name, window in [("foreground-deletion", "foreground-deletion-stops-the-executor"),
                             ("status-lost-then-deleted", "lost-status-does-not-hold-deletion"),
                             ("lease-for-a-retired-claim", "lease-is-taken-for-a-retired-claim")]:
            schedule = f"{TREE}/scenarios/regressions/{name}.schedule"
            self.assertIn(window, self.stopgap(["replay", "--design", "newer", schedule]))
            printed = self.stopgap(["replay", schedule])
            self.assertNotIn("EXCUSED  operator-stops-no-executor", printed)
            # A lost status still loses the run's outcome.
            self.assertIn("excused: " if "status-lost" in name else "holds now", printed)

    def test_each_design_shows_exactly_its_windows(self):
        for design, windows in [("newer", NEWER), ("execution", EXECUTION), ("older", OLDER)]:
            report = self.gate(design, "schema-always", "migration-always", "migration-pod-killed")
            self.assertEqual({one["name"] for one in report["admitted"]}, windows)
            for window in windows:
                replayed = self.stopgap(["replay", f"schedules/latest/{window}.schedule"])
                self.assertIn(f"admitted by the {design} design: {window}", replayed)
            stored = {write["name"] for one in report["scenarios"] for write in one["writes"]}
            for write in ["mark-withdrawn", "copy-written"]:
                self.assertEqual(write in stored, design != "older")

    def test_the_current_design_closes_the_release_window(self):
        self.gate("older", "migration-always")
        schedule = "schedules/latest/ordinary-release-is-unrecorded.schedule"
        self.assertIn("stop after run-accounted", (self.directory / schedule).read_text())
        self.assertIn("holds now", self.stopgap(["replay", schedule, "--design", "current"]))

    def test_the_older_design_reads_no_summary(self):
        for design in ["execution", "older"]:
            report = self.gate(design, "migration-half-done-log-lost")
            rules = {rule["name"] for rule in report["scenarios"][0]["rules"]}
            self.assertEqual("fall-back-to-the-summary" in rules, design != "older")

    def test_stop_at_ends_the_search_only_at_its_property(self):
        def states(*flags):
            self.stopgap(["gate", "schema-always", "--exchange", "mark,create", "--faults-max", "1",
                          "--json", "gate.json", *flags], code=1)
            report = json.loads((self.directory / "gate.json").read_text())
            return int(report["gate"]["scenarios"][0]["states"])

        complete = states()
        self.assertLess(states("--stop-at", "unmarked-apply-has-no-job"), complete)
        self.assertEqual(states("--stop-at", "settlement-names-its-proof"), complete)
        self.assertIn("unknown property", self.stopgap(["gate", "--stop-at", "nothing"], code=2))

    def rules_of(self, design, scenario):
        return {rule["name"] for rule in self.gate(design, scenario)["scenarios"][0]["rules"]}

    def test_only_the_current_design_finishes_a_run_across_a_new_binding(self):
        for scenario in ["schema-upgraded-meanwhile", "migration-upgraded-meanwhile"]:
            rules = self.rules_of("newer", scenario)
            self.assertIn("unknown-if-binding-changed", rules)
            self.assertNotIn("finish-a-run-before-the-upgrade", rules)

    def test_only_the_current_design_pauses_a_suspended_proof(self):
        self.assertNotIn("pause-a-suspended-proof", self.rules_of("newer", "schema-suspended"))

    def test_only_the_current_design_takes_these_shortcuts(self):
        for scenario, rule in [("schema-tag-pushed", "end-a-proof-without-its-artifact"),
                               ("schema-approval-withdrawn", "ask-for-another-approval")]:
            self.assertIn(rule, self.rules_of("current", scenario))
            self.assertNotIn(rule, self.rules_of("newer", scenario))
        self.assertIn("snapshot-dropped", self.writes_of("current", "migration-reimaged"))
        self.assertNotIn("snapshot-dropped", self.writes_of("newer", "migration-reimaged"))

    def writes_of(self, design, scenario):
        return {write["name"] for write in self.gate(design, scenario)["scenarios"][0]["writes"]}

    def test_the_execution_design_ignores_a_settlement(self):
        self.assertIn("proof-waived", self.writes_of("newer", "schema-proof-settled"))
        self.assertNotIn("proof-waived", self.writes_of("execution", "schema-proof-settled"))

    def test_the_execution_design_takes_the_census_before_each_job(self):
        self.gate("execution", "schema-grant", "migration-grant", faults=2)

    def test_the_older_design_loses_a_retired_job_with_its_reason(self):
        report = self.gate("older", "schema-upgraded-reason-rewritten", faults=3)
        self.assertIn("rewritten-reason-loses-the-job", [one["name"] for one in report["admitted"]])
        writes = {write["name"] for write in report["scenarios"][0]["writes"]}
        self.assertLessEqual({"retired-apply-found", "retirement-reason-cleared"}, writes)
        self.assertFalse(writes & {"retired-plan-cleared", "retired-apply-ended"})

    def test_a_paused_pass_may_leave_the_lease_to_expire(self):
        self.gate("newer", "migration-stands-for-a-day", faults=2)

    def test_a_listed_window_must_be_found(self):
        report = self.gate("newer", "schema-always", faults=0, code=1)
        self.assertIn("window missing-job-is-unknown", report["scenarios"][0]["unreached"])

    def test_a_window_that_the_page_does_not_admit_fails(self):
        report = self.gate("older", "migration-job-annotated", code=1)
        self.assertTrue(report["admitted"])
        report = self.gate("older", "migration-elsewhere-killed", code=1)
        self.assertEqual([one["property"] for one in report["scenarios"][0]["violations"]],
                         ["recovery-ends"])
        self.gate("older-patched", "migration-job-annotated", "migration-elsewhere-killed")

    def test_a_release_that_fails_to_read_the_lease_is_recorded(self):
        self.gate("older", "migration-reads-fail")

    def test_witness_explores_the_design(self):
        witness = ["witness", "migration-always", "window refused-create-is-unknown",
                   "--faults-max", "1"]
        self.stopgap([*witness, "--design", "older"])
        self.stopgap(witness, code=1)

    def test_invalid_uses_of_the_flag_are_refused(self):
        self.assertIn("execution", self.stopgap(["gate", "--design", "oldest"], code=2))
        self.stopgap(["gate", "--design", "older", "--exchange", "mark,create"], code=2)
        self.stopgap(["table", "--design", "older", "--write"], code=2)


if __name__ == "__main__":
    cases.main()
