#!/usr/bin/env python3
"""End-to-end tests of the gate's assumptions and of --drop-assumption."""

import json
import os
import pathlib
import subprocess
import sys
import tempfile
import unittest

sys.dont_write_bytecode = True
sys.path.insert(0, str(pathlib.Path.cwd() / "tools"))
import cases  # noqa: E402

STOPGAP = os.path.abspath(sys.argv.pop(1))
TREE = pathlib.Path.cwd()

# Without the assumption, each of its scenarios violates one of these properties.
VIOLATES = {
    "executor-stops-on-time": {"proof-waits-for-the-executor", "one-executor-per-realm"},
    "statement-ends-with-client": {"proof-waits-for-the-executor", "release-only-when-owed"},
    "lost-commit-is-reported": {"every-verdict-is-sound"},
    "namespace-outlives-its-runs": {"operator-stops-no-executor"},
    "deletion-is-not-forced": {"operator-stops-no-executor", "no-run-is-forgotten"},
    "status-is-not-lost": {"no-run-is-forgotten"},
    "lease-is-not-removed": {"one-executor-per-realm"},
    "job-runs-once": {"sql-runs-once"},
    "job-is-stored-once": {"nothing-is-left-in-silence"},
    "one-realm-per-database": {"one-executor-per-realm"},
    "clocks-agree": {"proof-waits-for-the-executor"},
    "rejections-end": {"recovery-ends"},
    "crds-keep-the-records": {"claim-or-record"},
    "warnings-are-delivered": {"no-run-is-forgotten"},
}

# A scenario that breaks the assumption on purpose. The simulator keeps the other assumptions.
BROKEN_IN = {
    "namespace-outlives-its-runs": "migration-namespace-deleted",
    "deletion-is-not-forced": "migration-deletion-forced-rival",
    "status-is-not-lost": "migration-status-lost-deleted",
    "lease-is-not-removed": "migration-lease-taken",
    "job-runs-once": "schema-second-pod",
    "job-is-stored-once": "schema-create-late",
    "rejections-end": "migration-forbidden",
}


class AssumptionsTest(unittest.TestCase):
    def setUp(self):
        self.directory = pathlib.Path(self.enterContext(tempfile.TemporaryDirectory()))

    def stopgap(self, code, *arguments):
        """Runs the program, expects the exit code and returns all output."""
        run = subprocess.run([STOPGAP, *arguments], cwd=self.directory, text=True, check=False,
                             env=dict(os.environ, STOPGAP_ROOT=str(TREE)), capture_output=True)
        self.assertEqual(run.returncode, code, run.stdout + run.stderr)
        return run.stdout + run.stderr

    def result(self):
        return json.loads((self.directory / "json").read_text())

    def test_every_report_lists_them(self):
        formats = ("json", "junit", "sarif", "summary", "html")
        printed = self.stopgap(0, "gate", "schema-always", "--faults-max=1",
                               *(f"--{name}={name}" for name in formats))
        assumptions = self.result()["assumptions"]
        self.assertEqual([one["name"] for one in assumptions], list(VIOLATES))
        for one in assumptions:
            self.assertIn(one["name"], printed)
            for name in formats:
                self.assertIn(one["name"], (self.directory / name).read_text(), name)

    def test_a_run_that_keeps_them_has_no_excuse(self):
        printed = self.stopgap(0, "gate", "schema-always", "migration-always", "--faults-max=2")
        self.assertNotIn("excused", printed)
        self.assertNotIn("*", printed)

    def test_what_is_excused_is_violated_without_the_assumption(self):
        for name, scenario in BROKEN_IN.items():
            with self.subTest(name):
                printed = self.stopgap(0, "gate", scenario, "--json=json")
                excused = self.result()["gate"]["excused"]
                self.assertIn(name, {one["assumption"] for one in excused})
                cases = sum(int(one["cases"]) for one in excused)
                self.assertRegex(printed, rf"excused: +\* {cases} violations")
                self.assertIn(name + "*", printed)
                properties = {one["property"] for one in excused}
                self.assertTrue(properties & VIOLATES[name], properties)
                for guarantee in self.result()["gate"]["guarantees"]:
                    is_marked = "holds*     " + guarantee["promise"] in printed
                    self.assertEqual(is_marked, guarantee["name"] in properties, guarantee)

                self.stopgap(1, "gate", scenario, "--drop-assumption", name, "--json=json",
                             "--stop-at", min(properties & VIOLATES[name]))
                excused = self.result()["gate"].get("excused", [])
                self.assertNotIn(name, {one["assumption"] for one in excused})

    def test_every_report_lists_what_is_excused(self):
        formats = ("junit", "sarif", "summary")
        printed = self.stopgap(0, "gate", "schema-namespace-deleted", "--verbose", "--html=html",
                               *(f"--{name}={name}" for name in formats))
        for text in (printed, *((self.directory / name).read_text() for name in formats)):
            self.assertRegex(text, r"operator-stops-no-executor in \d+ cases, by namespace-out")
        self.assertIn("holds*     neither the operator nor a deletion stops running SQL",
                      (self.directory / "summary").read_text())
        self.assertIn('"excused":', (self.directory / "html").read_text())

    def test_a_replay_names_what_is_excused(self):
        printed = self.stopgap(0, "replay",
                               str(TREE / "scenarios/regressions/held-lease-is-shortened.schedule"))
        self.assertRegex(printed, r"EXCUSED  every-verdict-is-sound at step \d+, by the assumption")
        self.assertIn("excused: the run breaks the assumption lease-is-not-removed", printed)

    def test_a_removed_lease_can_repeat_sql(self):
        for name in ("removed-lease-repeats-a-statement", "removed-lease-repeats-a-file"):
            printed = self.stopgap(0, "replay", f"{TREE}/scenarios/regressions/{name}.schedule")
            self.assertRegex(printed, "EXCUSED  sql-runs-once at .* lease-is-not-removed")

    def test_a_witness_shows_an_excused_harm(self):
        self.stopgap(0, "witness", "schema-second-pod", "excuse sql-runs-once by job-runs-once")

    def test_a_lost_status_excuses_neither_claim_nor_record(self):
        self.stopgap(0, "witness", "migration-restored", "step start",
                     "excuse claim-or-record by status-is-not-lost")

    def test_a_terminating_namespace_hides_a_request_for_help(self):
        original = TREE / "scenarios/migration/migration-unknown-claim-dispatched.textproto"
        (self.directory / "own.textproto").write_text(
            original.read_text() + 'person { what: "delete-namespace" }')
        self.stopgap(0, "witness", "own.textproto",
                     "excuse recovery-ends by namespace-outlives-its-runs")

    def test_a_forced_deletion_counts_although_another_finalizer_delays_it(self):
        self.stopgap(0, "witness", "migration-deletion-forced", "act remove-finalizers",
                     "act delete-foreground",
                     "excuse no-run-is-forgotten by deletion-is-not-forced", "outcome Unknown")

    def test_a_restore_and_a_deletion_do_not_count_as_a_forced_deletion(self):
        (self.directory / "own.textproto").write_text("""
            about: "A replaced migration is deleted (operator-stops-no-executor)."
            family: MIGRATION
            policy: "Always"
            files { version: 1 }
            world { slow_runs: true }
            person { what: "restore-without-status" }
            person { what: "delete" }
            dropped_assumptions: "deletion-is-not-forced"
            faults_max: 3""")
        self.assertRegex(self.stopgap(0, "gate", "own.textproto"), "dropped: +deletion-is-not")

    def test_each_has_a_replayable_counterexample(self):
        for name, properties in VIOLATES.items():
            with self.subTest(name):
                printed = self.stopgap(1, "gate", "--drop-assumption", name, "--json=json",
                                       "--stop-at", min(properties))
                self.assertRegex(printed, f"dropped: +{name}")
                result = self.result()
                for scenario in result["gate"]["scenarios"]:
                    violated = {one["property"] for one in scenario.get("violations", [])}
                    self.assertTrue(violated & properties, (scenario["scenario"], violated))
                cause = result["causes"][0]
                self.assertIn(cause["property"], self.stopgap(1, "replay", cause["schedule_file"]))

    def test_a_counterexample_of_a_users_own_file_replays(self):
        own = self.directory / "own.textproto"
        original = TREE / "scenarios/migration/migration-deletion-forced.textproto"
        own.write_text(original.read_text())
        self.stopgap(1, "gate", own.name, "--drop-assumption=deletion-is-not-forced", "--json=json",
                     "--stop-at=no-run-is-forgotten")
        schedule = self.result()["causes"][0]["schedule_file"]
        self.assertIn("no-run-is-forgotten", self.stopgap(1, "replay", schedule))

    def test_endless_rejections_violate_no_guarantee(self):
        self.stopgap(1, "gate", "--drop-assumption=rejections-end", "--faults-max=1", "--json=json")
        violated = {one["property"] for scenario in self.result()["gate"]["scenarios"]
                    for one in scenario["violations"]}
        self.assertLessEqual(violated, VIOLATES["rejections-end"])

    def test_a_migration_also_needs_its_status(self):
        self.assertIn("was forgotten", self.stopgap(
            1, "gate", "migration-always", "--drop-assumption=status-is-not-lost",
            "--faults-max=1"))

    def test_the_other_family_does_not_need_them(self):
        for scenario, name in (("schema-commit-lost", "lost-commit-is-reported"),
                               ("migration-second-pod", "job-runs-once")):
            self.stopgap(0, "gate", scenario, "--drop-assumption", name, "--faults-max=1")

    def test_an_unknown_name_lists_the_valid_ones(self):
        self.assertIn("clocks-agree", self.stopgap(2, "gate", "--drop-assumption", "nope"))


if __name__ == "__main__":
    cases.main()
