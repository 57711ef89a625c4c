"""Opens the files that `try` of earlier releases has stored."""

import json
import re
import shutil

import pytest

from support import TREE, releases
from support.programs import Program

pytestmark = releases.each_of_try


@pytest.fixture
def stopgap(shared_sandbox, try_program, directory, release):
    """The project of the release, after the changelog's steps."""
    for name in ("crds.yaml", "task.yaml"):
        shutil.copy(TREE / "examples/controllers" / name, directory)
    shutil.copy(TREE / ".stopgap/example-controllers", directory / "manager")
    accepted = re.sub(r".*when: \[exchanged\].*\n", "", (release / "accepted.yaml").read_text())
    (directory / "accepted.yaml").write_text(accepted)
    bug = accepted.partition("rules:")[0]
    (directory / "stopgap.yaml").write_text(bug)
    (directory / "fixed.yaml").write_text(bug.replace(", --with-bug", ""))
    return Program(try_program, directory)


def test_a_stored_schedule_shows_its_bug(stopgap, release):
    output = stopgap.run(1, "replay", release / "try.schedule", "--trust")
    assert "BUG 1  Job default/backup-* was run more than once" in output
    assert "has been edited" not in output


def test_a_stored_regression_tells_the_bug_from_its_fix(stopgap, release):
    regression = release / "try-regression.schedule"
    assert " fails with " in stopgap.run(1, "replay", regression)
    assert "1 saved finding is gone" in stopgap.run(0, "replay", regression, "--config=fixed.yaml")


def test_an_accepted_bug_stays_accepted(stopgap):
    output = stopgap.run(0, "try", "--config=accepted.yaml", "--max-runs=2", "--parallel=1",
                         "--verbose")
    assert re.search(r"rule used in \d+ runs?: Known\.", output)


def test_a_stored_report_is_merged(try_program, directory, release):
    stored = release / "try-shard.json"
    output = Program(try_program, directory).run(1, "merge", stored)
    assert json.loads(stored.read_text())["causes"][0]["id"] in output
