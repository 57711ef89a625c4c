"""Replays the schedules that the gate of earlier releases has stored."""

import ast
import hashlib
import json
import re
import subprocess

import pytest

from support import TREE, releases


def steps_of(gate, schedule, code):
    """Replays the schedule, and returns its JSON report's steps."""
    gate.run(code, "replay", schedule, "--json=replay.json")
    return json.loads((gate.directory / "replay.json").read_text())["replay"]["timeline"]["steps"]


@releases.each
@pytest.mark.parametrize("name, code", (
    ("gate", 1), ("gate-regression", 0), ("gate-with-scenario", 0)))
def test_each_step_of_a_stored_schedule_is_replayed(gate, release, name, code):
    schedule = release / f"{name}.schedule"
    count = int(re.search(r"step_count: (\d+)", schedule.read_text())[1])
    assert len(steps_of(gate, schedule, code)) >= count


def test_a_stored_schedule_outlives_its_goals_and_its_property(gate):
    text = (TREE / "tests/releases/d9803e25/gate-with-scenario.schedule").read_text()
    goals = ['reaches: "verdict adopt"', 'rules: "pause-a-suspended-proof"']
    lines = goals + [ast.literal_eval(line) for line in re.findall(r"scenario_line: (.*)", text)]
    text = text.replace("scenario_line:", "".join(
        f"scenario_line: {json.dumps(goal)}\n" for goal in goals) + "scenario_line:", 1)
    text = re.sub(r"[0-9a-f]{64}", hashlib.sha256("\n".join(lines).encode()).hexdigest(), text)
    text = re.sub(r'violates: "[\w-]+', 'violates: "failed-release-waits', text)
    (gate.directory / "old.schedule").write_text(text)
    output = gate.run(0, "replay", "old.schedule")
    assert "holds now: every property" in output
    assert "has changed" not in output


# The steps "In scenarios" of CHANGELOG.md.
RENAMED = {'"verdict ': '"conclusion ', "finish-statement": "commit-statement",
           'rules: "pause-a-suspended-proof"': "",
           "statement-ends-with-client": "sessions-hold-the-database-lock",
           "failed-release-waits": "failed-operation-waits",
           "scripted-details-are-unchanged": "edited-states-follow-the-rules"}


@pytest.mark.nightly
@releases.each
def test_each_scenario_and_regression_of_a_release_opens(gate, release):
    archive = subprocess.run(["git", "-C", TREE, "archive", release.name, "scenarios"], check=True,
                             capture_output=True)
    subprocess.run(["tar", "-xC", gate.directory], input=archive.stdout, check=True)
    for file in gate.directory.glob("scenarios/**/*.textproto"):
        text = file.read_text()
        for old, new in RENAMED.items():
            text = text.replace(old, new)
        file.write_text(text)

    def error_of(*words):
        done = gate.call(*words, root=gate.directory)
        return done.stderr if done.returncode == 2 else ""

    scenarios = sorted(gate.directory.glob("scenarios/**/*.textproto"))
    regressions = sorted(gate.directory.glob("scenarios/regressions/*.schedule"))
    assert len(scenarios) > 100 and len(regressions) > 100
    assert error_of("gate", "--quiet", "--time-budget=1s", *scenarios) == ""
    assert [error for file in regressions if (error := error_of("replay", file))] == []
