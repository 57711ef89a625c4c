"""Runs the README's examples of `gate` through the `stopgap` command."""

import os
import pathlib
import re
import subprocess

import pytest

from support import TREE
from support.programs import Program

pytestmark = pytest.mark.quick


@pytest.fixture
def stopgap(stopgap_program, gate_program, directory):
    return Program(stopgap_program, directory, STOPGAP_GATE=gate_program)


# It takes the longest, so it starts first.
def test_the_table_is_the_checked_in_one(stopgap):
    assert stopgap.report(0, "table") == (TREE / "docs/gate/durable-writes.md").read_text(
        "utf-8"), "if the change is intended, run ./stopgap table --write"


def test_a_planted_bug_is_found_and_replayed(stopgap):
    printed = stopgap.assert_as_in_readme(
        1, "gate schema-job-deleted --exchange mark,create --html report.html")
    assert 'breaks the guarantee "no SQL is applied twice"' in printed
    assert "sql-runs-once" in stopgap.report(1, "replay schedules/latest/1.schedule")


def test_the_first_hole_kills_a_migration_halfway(stopgap):
    run = stopgap.call("replay", f"{TREE}/docs/gate/killed-migration.schedule")
    assert (run.returncode, run.stderr) == (1, "")
    story = r"(?s)half done.*removes its finalizer.*garbage collector.*known hole"
    assert re.search(story, run.stdout), run.stdout


def test_bazel_runs_the_gate_in_the_callers_directory(gate_program, directory):
    subprocess.run([TREE / "gate/cli/bazel_run.sh", "schema-always", "--quick", "--json=result"],
                   env={"BUILD_WORKSPACE_DIRECTORY": TREE,
                        "BUILD_WORKING_DIRECTORY": directory},
                   cwd=pathlib.Path(gate_program).parents[2], stdout=subprocess.DEVNULL, check=True)
    assert "result" in os.listdir(directory)


def test_the_lifecycle_passes_in_shards(stopgap):
    for shard in (1, 2):
        stopgap.report(0, f"gate schema-always migration-always --exhaustive --shard {shard}/2 "
                       f"--json {shard}.json")
    assert "passed: every crash window is readable" in stopgap.report(0, "merge 1.json 2.json")
