"""Tests benchmark_try.py with a fake `stopgap`."""

import pathlib
import re
import subprocess
import sys
import tempfile

import pytest

import benchmark_try
from support import TREE
from support.programs import running

# The Nth call takes its exit code and number of bugs from the Nth CODE:BUGS argument.
FAKE = """
import json, os, sys
call = len(os.listdir())
os.mkdir(str(call))
code, bugs = sys.argv[6 + call].split(":")
with open(sys.argv[3], "w") as file:
    numbers = list(range(int(bugs)))
    checks = [{"cause": numbers, "position": [run], "group": "g", "name": "f"} for run in (6, 2)]
    causes = [{"number": number, "title": "t"} for number in numbers]
    json.dump({"verdict": code, "checks": checks, "causes": causes}, file)
sys.exit(int(code))
"""


def benchmark(*calls, flags=()):
    script = pathlib.Path(benchmark_try.__file__).resolve()
    with tempfile.TemporaryDirectory() as directory:
        return subprocess.run([script, *flags, sys.executable, "-Sc", FAKE, "try", *calls],
                              cwd=directory, text=True, check=False, capture_output=True)


def test_reports_the_median_and_range_without_the_warmup():
    run = benchmark("1:50", "1:9", "1:1", "1:2")
    assert run.returncode == 0, run.stderr
    assert re.search(r"bugs +2.0 +1.0 +9.0\n", run.stdout)
    assert "  run 3 of g: t, when f\n" in run.stdout


def test_reports_the_ratio_to_a_baseline():
    run = benchmark("1:1", "1:4", flags=["--repeat=1", "--warmup=0", "--baseline=python3"])
    assert re.search(r"bugs +1.0 +1.0 +1.0 +4.0 +0.25\n", run.stdout)


def test_fails_if_the_verdicts_differ():
    run = benchmark("0:1", "0:1", "1:1", "0:1")
    assert (run.returncode, run.stdout.splitlines()[-1]) == (1, "verdicts: 0, 1, 0")


def test_rejects_an_inconclusive_campaign():
    assert "no verdict (exit code 3)" in benchmark("3:1").stderr


def checkout(directory, script):
    """Returns the path of a fake `stopgap`, which runs the shell `script` in its own directory."""
    (directory / "lifecycle/migration").mkdir(parents=True)
    (directory / "lifecycle/migration/settle.cc").write_text("original\n")
    (directory / "stopgap").write_text(f"#!/bin/sh\ncd {directory}; {script}\n")
    (directory / "stopgap").chmod(0o755)
    return directory / "stopgap"


def rows(*arguments):
    return subprocess.run([benchmark_try.__file__, *arguments], text=True, check=False,
                          capture_output=True)


def test_prints_a_row_with_ratios_for_each_input(directory):
    new, old = (checkout(directory / name, 'echo "$*" >>calls') for name in ("new", "old"))
    run = rows("--only=walks", "--baseline", old, new)
    assert run.returncode == 0, run.stderr
    assert re.findall(r"^walks +(\w+)(?: +[-\d.]+){6}$", run.stdout, re.M) == ["small", "large"]
    calls = ["gate --swarm 100", "gate --swarm 100", "gate --swarm 5000"]
    for stopgap in (new, old):
        assert (stopgap.parent / "calls").read_text().splitlines() == calls


def test_a_command_that_fails_gets_no_figures_and_its_edit_is_undone(directory):
    stopgap = checkout(directory, "cat lifecycle/migration/settle.cc; exit 2")
    run = rows("--only=edit*", "--size=small", stopgap)
    assert (run.returncode, run.stdout.split()[-1]) == (1, "failed")
    assert re.search(r"original\nasm\(.*\n.* exits with 2 instead of 0", run.stderr)
    assert (directory / "lifecycle/migration/settle.cc").read_text() == "original\n"


def test_an_unknown_row_is_bad_input():
    run = rows("--only=nothing")
    assert (run.returncode, "walks; table" in run.stderr) == (2, True)


def test_memory_includes_descendants():
    child = "import sys; data = b'x' * (64 << 20); print(flush=True); sys.stdin.read()"
    with running(["sh", "-c", '"$@"; true', "sh", sys.executable, "-c", child],
                 stdin=subprocess.PIPE, stdout=subprocess.PIPE) as shell:
        shell.stdout.readline()
        assert benchmark_try.tree_memory_kib(shell.pid) // 1024 in range(64, 96)


@pytest.mark.usefixtures("shared_sandbox")
@pytest.mark.nightly
def test_a_real_campaign_ends_as_its_row_expects(stopgap_program, try_program, monkeypatch):
    monkeypatch.setenv("STOPGAP_ROOT", str(TREE))
    monkeypatch.setenv("STOPGAP_TRY", try_program)
    run = rows("--only=try, *", "--size=small", "--warmup=0", stopgap_program)
    assert run.returncode == 0, run.stderr
