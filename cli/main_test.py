#!/usr/bin/env python3
"""Tests how the `stopgap` command chooses a program, and what the programs link.

    main_test.py STOPGAP GATE TRY
"""

import json
import os
import pathlib
import re
import subprocess
import sys
import tempfile
import unittest

TREE = pathlib.Path(__file__).resolve().parents[1]
sys.dont_write_bytecode = True
sys.path.insert(0, str(TREE / "tools"))
import cases  # noqa: E402

STOPGAP, GATE, TRY = [os.path.abspath(sys.argv.pop(1)) for _ in range(3)]
GATE_SCHEDULE = (TREE / "scenarios/regressions/lease-lost-before-a-deletion.schedule").read_text()
REAL_PROGRAMS = {"STOPGAP_GATE": GATE, "STOPGAP_TRY": TRY}


class CommandTestCase(unittest.TestCase):
    """By default, each program is a script that prints its name and arguments."""

    def setUp(self):
        self.directory = pathlib.Path(self.enterContext(tempfile.TemporaryDirectory()))
        self.programs = {}
        for name in ("gate", "try", "live"):
            script = self.directory / f"fake-{name}"
            script.write_text(f'#!/bin/sh\necho "{name}: $*"\nexit 7\n')
            script.chmod(0o755)
            self.programs[f"STOPGAP_{name.upper()}"] = str(script)

    def stopgap(self, *arguments, stdout=subprocess.PIPE, **variables):
        return subprocess.run([STOPGAP, *arguments], cwd=self.directory, text=True, check=False,
                              env=self.programs | variables, stdout=stdout, stderr=subprocess.PIPE)


class ChoiceTest(CommandTestCase):
    def assert_runs(self, program, *arguments):
        run = self.stopgap(*arguments)
        self.assertEqual((run.stdout, run.returncode), (f"{program}: {' '.join(arguments)}\n", 7),
                         run.stderr)

    def test_the_command_chooses_the_program(self):
        for command in ("init", "check", "record", "try"):
            self.assert_runs("try", command, "--help")
        for command in ("gate", "table", "witness", "explain", "report"):
            self.assert_runs("gate", command, "--help")

    def test_the_schedule_chooses_the_program_of_replay(self):
        (self.directory / "of-try").write_text("# proto-file: try/schedule.proto\n")
        (self.directory / "of-gate").write_text(GATE_SCHEDULE)
        self.assert_runs("try", "replay", "--html", "of-gate", "of-try")
        self.assert_runs("gate", "replay", "--html", "of-try", "of-gate")
        self.assert_runs("live", "replay", "of-gate", "--live")
        self.assert_runs("try", "replay", ".", "of-try")
        self.assertIn("together", self.stopgap("replay", "of-gate", "of-try").stderr)

    def test_an_unusable_file_starts_no_program(self):
        os.mkfifo(self.directory / "pipe")
        for file, reason in (("absent", "there is no such file"), (".", "this is a directory"),
                             ("pipe", "this is not a regular file")):
            for command, expected in (("replay", "a schedule"), ("merge", "a shard")):
                run = self.stopgap(command, file)
                self.assertEqual((run.returncode, run.stdout, run.stderr),
                                 (2, "", f"stopgap: {file}: expected {expected}, and {reason}\n"))

    def test_a_file_of_another_kind_starts_no_program(self):
        for text in ("", "a line of a log\n", json.dumps({"name": "other"})):
            (self.directory / "other").write_text(text)
            for command in ("replay", "merge"):
                run = self.stopgap(command, "other")
                self.assertEqual((run.returncode, run.stdout), (2, ""))
                self.assertRegex(run.stderr, "^stopgap: other:")

    def test_a_missing_program_is_an_error_that_bisect_skips(self):
        (self.directory / "schedule").write_text(GATE_SCHEDULE)
        for flags, code in (([], 2), (["--bisect"], 125)):
            run = self.stopgap("replay", "schedule", *flags, STOPGAP_GATE="/absent")
            self.assertEqual(run.returncode, code)
            self.assertIn("cannot execute /absent: No such file", run.stderr)


class HelpTest(CommandTestCase):
    def test_help_needs_no_program(self):
        for arguments in (["--help"], ["-h"], ["--version"], ["replay", "-h"], ["merge", "-h"]):
            self.assertEqual(self.stopgap(*arguments).returncode, 0, arguments)

    def test_every_listed_command_exists_and_those_of_maintainers_are_hidden(self):
        listed = re.findall(r"^  ([a-z]+)  ", self.stopgap("--help").stdout, re.MULTILINE)
        self.assertEqual(listed, ["gate", "table", "witness", "explain", "init", "check", "record",
                                  "try", "replay", "merge"])
        for command in (*listed, "report"):
            run = self.stopgap(command, "--help", **REAL_PROGRAMS)
            self.assertIn(f"Usage: stopgap {command} ", run.stdout, run.stderr)

    def test_suggests_a_command_of_either_program(self):
        for typed, meant in (("gates", "gate"), ("checks", "check")):
            run = self.stopgap(typed)
            self.assertEqual(run.returncode, 2)
            self.assertIn(f"did you mean {meant}?", run.stderr)

    def test_a_full_disk_is_an_error(self):
        for arguments in (["--help"], ["gate", "--help"], ["try", "--help"]):
            with open("/dev/full", "w", encoding="utf-8") as full:
                run = self.stopgap(*arguments, stdout=full, **REAL_PROGRAMS)
            self.assertEqual((run.returncode, run.stderr),
                             (2, "stopgap: standard output cannot be written\n"))

    def test_try_checks_its_output_paths_first(self):
        run = self.stopgap("try", "--json", "/tmp", "--", "/bin/true", **REAL_PROGRAMS)
        self.assertEqual(run.returncode, 2)
        self.assertIn("/tmp", run.stderr)


class LinkTest(unittest.TestCase):
    def test_each_program_links_only_its_own_side(self):
        of_gate = {"gate", "lifecycle", "model", "sim"}
        known = of_gate | {"try_", "conformance"}
        for program, expected in ((STOPGAP, set()), (GATE, of_gate), (TRY, {"try_"})):
            symbols = subprocess.check_output(["nm", "--demangle", program], text=True)
            namespaces = set(re.findall(r"^\w+ \w (\w+)::", symbols, re.MULTILINE))
            self.assertEqual(namespaces & known, expected, program)


if __name__ == "__main__":
    cases.main()
