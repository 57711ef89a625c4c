#!/usr/bin/python3
"""Tests what `gate` and `replay` tell their reader, and `gate --quick`: output_test.py GATE."""

import json
import os
import pathlib
import re
import shutil
import subprocess
import sys
import tempfile
import textwrap
import unittest

sys.dont_write_bytecode = True
sys.path.insert(0, str(pathlib.Path.cwd() / "tools"))
import cases  # noqa: E402

STOPGAP = os.path.abspath(sys.argv.pop(1))
TREE = pathlib.Path.cwd()


class OutputTest(unittest.TestCase):
    def setUp(self):
        """Makes a small checkout with one regression, so that a whole gate is quick."""
        self.root = pathlib.Path(self.enterContext(tempfile.TemporaryDirectory()))
        (self.root / "docs").symlink_to(TREE / "docs")
        for name in ("schema/schema-always.textproto", "migration/migration-always.textproto",
                     "regressions/lease-for-a-retired-claim.schedule"):
            (self.root / "scenarios" / name).parent.mkdir(parents=True)
            shutil.copy(TREE / "scenarios" / name, self.root / "scenarios" / name)

    def stopgap(self, code, command, root=TREE):
        done = subprocess.run([STOPGAP, *command.split()], cwd=self.root, text=True, check=False,
                              env={**os.environ, "STOPGAP_ROOT": root}, capture_output=True)
        self.assertEqual(done.returncode, code, done.stdout + done.stderr)
        return done.stdout

    def test_the_quick_gate_prints_what_the_readme_says_and_counts_what_it_left_out(self):
        printed = self.stopgap(0, "gate --quick")
        quoted = re.search(r"\$ \./stopgap gate --quick\n(.*?)    \.\.\.",
                           (TREE / "README.md").read_text(), re.S)[1]
        self.assertTrue(printed.startswith(textwrap.dedent(quoted)), printed)
        self.assertNotRegex(printed, "not reached: .* writes")
        self.assertLessEqual(len(printed.splitlines()), 20, printed)
        self.assertLessEqual(max(map(len, printed.splitlines())), 100, printed)
        for line in (r"searched: +\d+ scenarios",
                     r"skipped: +the faults at [1-9]\d* steps; \d+ regressions; [1-9]\d table sent",
                     r"cut: +\d+ runs", r"not reached: \d+ of \d+ rules",
                     "assumes: +executor-stops-on-time"):
            self.assertRegex(printed, line)

    def test_a_quick_result_never_passes_for_a_complete_one(self):
        formats = ("json", "junit", "sarif", "summary", "html")
        self.stopgap(0, "gate --quick schema-always " + " ".join(f"--{f} {f}" for f in formats))
        for name in formats:
            self.assertIn("quick search", (self.root / name).read_text(), name)
        self.stopgap(2, "report promises --from json")
        self.stopgap(2, "gate --quick --drop-assumption job-runs-once")
        self.assertIn("only one shard", self.stopgap(0, "gate schema-always --shard 2/2 --json s"))

    def test_only_a_checked_guarantee_holds(self):
        self.assertRegex(self.stopgap(0, "gate schema-always --quick"),
                         "untested +two executors")
        self.assertNotIn("hold", self.stopgap(3, "gate schema-always --states-max 5"))
        printed = self.stopgap(0, "gate --quick --design newer migration-deleted-foreground")
        self.assertRegex(printed, "admitted +neither the operator nor a deletion")

    def test_quick_stops_before_and_after_each_write_in_fewer_states(self):
        def search(flags):
            self.stopgap(0, f"gate schema-edited --json r.json {flags}")
            return json.loads((self.root / "r.json").read_text())["gate"]["scenarios"][0]

        quick = search("--quick")
        self.assertLess(int(quick["states"]), int(search("")["states"]))
        stopped_at = {write["name"] for write in quick["writes"]
                      if int(write["stops_before"]) and int(write["stops_after"])}
        self.assertLessEqual({"claim-written", "dispatch-mark", "job-created", "lease-released"},
                             stopped_at)

    def plant_regression(self):
        self.stopgap(1, "gate --quick schema-always --exchange mark,create")
        shutil.copy(self.root / "schedules/latest/1.schedule",
                    self.root / "scenarios/regressions/planted.schedule")

    def run_shard(self, number, code):
        """Returns the names of the regressions that one of two shards replays."""
        self.stopgap(code, f"gate --faults-max 2 --shard {number}/2 --json {number}", self.root)
        report = json.loads((self.root / str(number)).read_text())["gate"]
        return [pathlib.Path(one["file"]).stem for one in report["regressions"]]

    def test_shards_divide_the_regressions(self):
        self.plant_regression()
        self.assertEqual(self.run_shard(1, code=0), ["lease-for-a-retired-claim"])
        self.assertEqual(self.run_shard(2, code=1), ["planted"])
        self.assertIn("unreadable in 1 of 2 regressions", self.stopgap(1, "merge 1 2", self.root))

    def test_a_merge_that_lacks_a_regression_is_incomplete(self):
        self.run_shard(1, code=0)
        self.run_shard(2, code=0)
        self.assertIn("and 1 saved regression", self.stopgap(0, "merge 1 2", self.root))
        self.plant_regression()
        self.assertIn("planted.schedule: no shard has replayed",
                      self.stopgap(3, "merge 1 2", self.root))
        self.run_shard(2, code=1)
        self.stopgap(2, "merge 1 2", self.root)  # The shards now had different regressions.

    def test_no_work_starts_after_the_time_limit(self):
        self.assertIn("verdict: undecided; 2 of 2 scenarios not started within the time limit; "
                      "1 regression not replayed", self.stopgap(3, "gate --timeout 0s", self.root))

    def test_an_exhaustive_search_that_times_out_is_no_pass(self):
        self.assertIn("verdict: undecided",
                      self.stopgap(3, "gate schema-edited --exhaustive --timeout 1s"))

    def test_a_time_limit_that_is_not_reached_turns_no_check_off(self):
        # The two scenarios of the small checkout do not reach every rule.
        self.assertEqual(self.stopgap(1, "gate --timeout 1h", self.root),
                         self.stopgap(1, "gate", self.root))

    def test_quick_counts_the_regressions_that_it_leaves_out(self):
        self.plant_regression()
        self.assertRegex(self.stopgap(0, "gate --quick", self.root), "skipped: .*; 2 regressions;")

    def test_a_failed_regression_is_reported_like_any_violation(self):
        self.plant_regression()
        printed = self.stopgap(1, "gate --fail-fast --sarif r.sarif --junit r.xml", self.root)
        message = "a Job exists for a claim without the dispatch mark"
        for part in (f"VIOLATION 1  schema/a: {message}", "regressions/planted.schedule",
                     "FAULT  the process stops", "verdict: unreadable in 1 of 2 regressions"):
            self.assertIn(part, printed)
        self.assertNotIn("0 scenarios", printed)
        self.stopgap(1, re.search(r"^  replay +\S+ (.*)", printed, re.M)[1])
        for report in ("r.sarif", "r.xml"):
            self.assertIn(message, (self.root / report).read_text())

    def add_script(self, script):
        """Adds a what-if script to the scenario schema-always of the small checkout."""
        scenario = self.root / "scenarios/schema/schema-always.textproto"
        scenario.chmod(0o644)
        with scenario.open("a") as file:
            file.write('what_if { rule: "create-the-job" before: "job-created Apply" '
                       f'script: "{script}" }}\n')

    def test_a_changed_convention_is_no_violation_and_ends_nothing(self):
        self.add_script("pass; requeue == 7")
        printed = self.stopgap(4, "gate --fail-fast --faults-max 2 --junit r.xml --sarif r.sarif",
                               self.root)
        self.assertEqual(printed.count("CHANGED"), 1, printed)
        self.assertNotIn("VIOLAT", printed)
        for line in ("was +7", "now +2", "edit scenarios/schema/schema-always.textproto",
                     "verdict: changed", "holds +no SQL is applied twice", "1 saved regression",
                     "searched: +2 scenarios.* up to 2 faults"):
            self.assertRegex(printed, line)
        self.assertEqual(re.findall('<failure type="(.*?)"', (self.root / "r.xml").read_text()),
                         ["changed"])
        results = json.loads((self.root / "r.sarif").read_text())["runs"][0]["results"]
        self.assertEqual([result["level"] for result in results], ["warning"])

    def test_a_broken_invariant_says_that_no_harm_was_found(self):
        self.add_script("pass; no job")
        printed = self.stopgap(1, "gate --fail-fast --faults-max 1 schema-always", self.root)
        self.assertRegex(printed, "VIOLATED +1 invariant; no harm was found within the search")

    def test_the_search_goes_on_from_an_invariant_to_the_harm(self):
        printed = self.stopgap(1, "gate --fail-fast --exchange mark,create schema-job-deleted")
        self.assertRegex(printed, "^VIOLATION 1 .*\n  harm +breaks the guarantee")
        self.assertIn("  first sign  ", printed)

    def test_a_hang_names_the_resource_and_where_it_is_stuck(self):
        stuck = "migration/a never recovers: it stays in phase "
        printed = self.stopgap(1, "gate --design older --faults-max 1 migration-elsewhere-killed")
        self.assertIn(f"VIOLATION 1  {stuck}", printed)
        self.assertRegex(printed, "VIOLATED +once faults stop")
        self.assertIn(stuck, self.stopgap(1, "replay schedules/latest/1.schedule"))

    def test_a_replay_shows_warnings_and_the_end_state(self):
        printed = self.stopgap(0, f"replay {TREE}/docs/gate/killed-migration.schedule")
        self.assertIn("EVENT  Warning ", printed)
        self.assertIn("HARM  A migration whose run was recorded as unknown", printed)
        self.assertRegex(printed, r"\n  database +file 1: 1 of 2 .*\n  Lease +held .*\n"
                                  r"  migration/a +gone\n")


if __name__ == "__main__":
    cases.main()
