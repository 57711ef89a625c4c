#!/usr/bin/python3
"""Tests `stopgap gate --swarm`: swarm_test.py GATE."""

import json
import os
import pathlib
import re
import shutil
import subprocess
import sys
import tempfile
import unittest

sys.dont_write_bytecode = True
sys.path.insert(0, str(pathlib.Path.cwd() / "tools"))
import cases  # noqa: E402

STOPGAP = os.path.abspath(sys.argv.pop(1))
TREE = pathlib.Path.cwd()


class SwarmTest(unittest.TestCase):
    def setUp(self):
        self.directory = pathlib.Path(self.enterContext(tempfile.TemporaryDirectory()))

    def stopgap(self, code, command):
        done = subprocess.run([STOPGAP, *command.split()], cwd=self.directory, text=True,
                              env={**os.environ, "STOPGAP_ROOT": TREE}, capture_output=True,
                              check=False)
        self.assertEqual(done.returncode, code, done.stdout + done.stderr)
        return done.stderr if code == 2 else done.stdout

    def test_the_result_depends_on_neither_workers_nor_shards(self):
        whole = self.stopgap(0, "gate --swarm 105 --parallel 2")
        self.assertIn("105 walks: ", whole)
        self.assertIn("excused: ", whole)
        for shard in (1, 2):
            self.stopgap(0, f"gate --swarm 105 --parallel 1 --shard {shard}/2 --json {shard}.json")
        self.assertEqual(self.stopgap(0, "merge 1.json 2.json"), whole)

    def test_merged_files_equal_those_of_one_run(self):
        def files_of(code, command):
            shutil.rmtree(self.directory / "schedules", ignore_errors=True)
            self.stopgap(code, command + " --json r.json --junit r.xml --sarif r.sarif")
            return [path.read_text() for path in sorted(self.directory.glob("r.*"))]

        for code, command in (0, "gate --swarm 20"), (1, "gate --swarm 10 --exchange mark,create"):
            for shard in (1, 2):
                self.stopgap(code, f"{command} --shard {shard}/2 --json {shard}.json")
            for merged, whole in zip(files_of(code, "merge 2.json 1.json"),
                                     files_of(code, command), strict=True):
                self.assertEqual(merged, whole)

    def test_the_seed_selects_the_walks(self):
        self.assertNotEqual(self.stopgap(0, "gate --swarm 3"),
                            self.stopgap(0, "gate --swarm 3 --seed 2"))

    def test_a_failure_is_shrunk_to_a_schedule_that_contains_its_scenario(self):
        output = self.stopgap(1, "gate --swarm 10 --exchange mark,create --json r.json "
                                 "--junit r.xml --sarif r.sarif --html r.html")
        self.assertRegex(output, r"verdict: unreadable in \d+ of 10 walks")
        schedule = (self.directory / "schedules/latest/1.schedule").read_text()
        self.assertIn('scenario_line: "family: ', schedule)
        self.assertLess(int(re.search(r"step_count: (\d+)", schedule)[1]), 10)
        violated = re.search(r'violates: "([\w-]+)', schedule)[1]
        self.assertIn(violated, self.stopgap(1, "replay schedules/latest/1.schedule"))
        for report in ("r.xml", "r.sarif", "r.html"):
            self.assertIn(violated, (self.directory / report).read_text())

        result = json.loads((self.directory / "r.json").read_text())
        failure = result["gate"]["scenarios"][0]["walks"]["failures"][-1]
        self.assertIn(failure["property"], self.stopgap(
            1, f"gate --swarm 1 --seed {failure['seed']} --exchange mark,create"))

    def test_a_time_limit_ends_the_swarm_and_is_reported(self):
        self.assertRegex(self.stopgap(0, "gate --swarm 100000 --timeout 2s"),
                         r"only \d+ of 100000 walks were made")
        self.assertIn("no walk ended", self.stopgap(3, "gate --swarm 10 --timeout 0s"))

    def test_options_of_the_search_are_refused(self):
        self.assertIn("no scenario names", self.stopgap(2, "gate --swarm 1 schema-always"))
        self.assertIn("--faults-max", self.stopgap(2, "gate --swarm 1 --faults-max 1"))
        self.assertIn("requires --swarm", self.stopgap(2, "gate --seed 3"))


if __name__ == "__main__":
    cases.main()
