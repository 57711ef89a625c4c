"""Tests how the `stopgap` command chooses a program, and what the programs link."""

import json
import os
import re
import subprocess

import pytest

from support import TREE

GATE_SCHEDULE = (TREE / "scenarios/regressions/lease-lost-before-a-deletion.schedule").read_text()


class Command:
    """By default, each program is a script that prints its name and arguments."""

    def __init__(self, path, directory):
        self.path, self.directory = path, directory
        self.programs = {}
        for name in ("gate", "try", "live", "blame"):
            script = self.directory / f"fake-{name}"
            script.write_text(f'#!/bin/sh\necho "{name}: $*"\nexit 7\n')
            script.chmod(0o755)
            self.programs[f"STOPGAP_{name.upper()}"] = str(script)

    def run(self, *arguments, stdout=subprocess.PIPE, **variables):
        return subprocess.run([self.path, *arguments], cwd=self.directory, text=True, check=False,
                              env=self.programs | variables, stdout=stdout, stderr=subprocess.PIPE)


@pytest.fixture
def stopgap(stopgap_program, directory):
    return Command(stopgap_program, directory)


@pytest.fixture
def real_programs(gate_program, try_program):
    return {"STOPGAP_GATE": gate_program, "STOPGAP_TRY": try_program}


def assert_runs(stopgap, program, *arguments):
    run = stopgap.run(*arguments)
    assert (run.stdout, run.returncode) == (f"{program}: {' '.join(arguments)}\n", 7), run.stderr


def test_the_command_chooses_the_program(stopgap):
    for command in ("init", "check", "record", "try"):
        assert_runs(stopgap, "try", command, "--help")
    for command in ("gate", "table", "witness", "explain"):
        assert_runs(stopgap, "gate", command, "--help")


def test_the_schedule_chooses_the_program_of_replay(stopgap):
    (stopgap.directory / "of-try").write_text("# proto-file: try/schedule.proto\n")
    (stopgap.directory / "of-gate").write_text(GATE_SCHEDULE)
    assert_runs(stopgap, "try", "replay", "--html", "of-gate", "of-try")
    assert_runs(stopgap, "gate", "replay", "--html", "of-try", "of-gate")
    assert_runs(stopgap, "live", "replay", "of-gate", "--live")
    assert_runs(stopgap, "try", "replay", ".", "of-try")
    assert stopgap.run("replay", "of-gate", "--blame", "main").stdout == "blame: -- of-gate main\n"
    assert "together" in stopgap.run("replay", "of-gate", "of-try").stderr


def test_an_unusable_file_starts_no_program(stopgap):
    os.mkfifo(stopgap.directory / "pipe")
    for file, reason in (("absent", "there is no such file"), (".", "this is a directory"),
                         ("pipe", "this is not a regular file")):
        for command, expected in (("replay", "a schedule"), ("merge", "a shard")):
            run = stopgap.run(command, file)
            assert (run.returncode, run.stdout, run.stderr) == (
                2, "", f"stopgap: {file}: expected {expected}, and {reason}\n")


def test_a_file_of_another_kind_starts_no_program(stopgap):
    for text in ("", "a line of a log\n", json.dumps({"name": "other"})):
        (stopgap.directory / "other").write_text(text)
        for command in ("replay", "merge"):
            run = stopgap.run(command, "other")
            assert (run.returncode, run.stdout) == (2, "")
            assert re.search("^stopgap: other:", run.stderr)


def test_a_missing_program_is_an_error_that_bisect_skips(stopgap):
    (stopgap.directory / "schedule").write_text(GATE_SCHEDULE)
    for flags, code in (([], 2), (["--bisect"], 125)):
        run = stopgap.run("replay", "schedule", *flags, STOPGAP_GATE="/absent")
        assert run.returncode == code
        assert "cannot execute /absent: No such file" in run.stderr


def test_help_needs_no_program(stopgap):
    for arguments in (["--help"], ["-h"], ["--version"], ["replay", "-h"], ["merge", "-h"]):
        assert stopgap.run(*arguments).returncode == 0, arguments


def test_every_listed_command_exists(stopgap, real_programs):
    listed = re.findall(r"^  ([a-z]+)  ", stopgap.run("--help").stdout, re.MULTILINE)
    assert listed == [
        "gate", "table", "witness", "explain", "init", "check", "record", "try", "replay",
        "merge"]
    for command in listed:
        run = stopgap.run(command, "--help", **real_programs)
        assert f"Usage: stopgap {command} " in run.stdout, run.stderr


def test_suggests_a_command_of_either_program(stopgap):
    for typed, meant in (("gates", "gate"), ("checks", "check")):
        run = stopgap.run(typed)
        assert run.returncode == 2
        assert f"did you mean {meant}?" in run.stderr


def test_a_full_disk_is_an_error(stopgap, real_programs):
    for arguments in (["--help"], ["gate", "--help"], ["try", "--help"]):
        with open("/dev/full", "w", encoding="utf-8") as full:
            run = stopgap.run(*arguments, stdout=full, **real_programs)
        assert (run.returncode, run.stderr) == (2, "stopgap: standard output cannot be written\n")


def test_try_checks_its_output_paths_first(stopgap, real_programs):
    run = stopgap.run("try", "--json", "/tmp", "--", "/bin/true", **real_programs)
    assert run.returncode == 2
    assert "/tmp" in run.stderr


def test_each_program_links_only_its_own_side(stopgap_program, gate_program, try_program):
    of_gate = {"gate", "lifecycle", "model", "sim"}
    known = of_gate | {"try_", "conformance"}
    for program, expected in ((stopgap_program, set()), (gate_program, of_gate),
                              (try_program, {"try_"})):
        symbols = subprocess.check_output(["nm", "--demangle", program], text=True)
        namespaces = set(re.findall(r"^\w+ \w (\w+)::", symbols, re.MULTILINE))
        assert namespaces & known == expected, program
