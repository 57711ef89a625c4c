"""Tests that the experiments on a workload's steps grow with it, and keep to --max-runs."""

import json

import pytest

import table
from support import TREE, try_setup
from support.programs import Program

pytestmark = pytest.mark.installs("kubernetes")


def edits(target, images):
    return {"steps": [{"patch": {"object": target, "merge": {"spec": {"image": image}}}}
                      for image in images]}


@pytest.fixture
def requests_for(sandbox, try_program, fake_sandbox, directory):
    """Returns a function that returns the runs of a scripted campaign, and its output."""
    spy = directory / "spy"
    spy.write_text(f"#!/bin/sh\ntee '{directory}/requests' | '{fake_sandbox}' \"$@\"\n")
    spy.chmod(0o755)

    def run(count, *arguments):
        (directory / "stopgap.yaml").write_text(json.dumps(edits("Task/a", map(str, range(count)))))
        output = Program(try_program, directory, STOPGAP_SANDBOX=spy).run(
            0, *arguments, "--verbose", "--", "good")
        lines = map(json.loads, (directory / "requests").read_text().splitlines())
        return [line["run"] for line in lines if "run" in line], output
    return run


def test_max_runs_bounds_the_runs_of_any_workload(requests_for):
    short, long = (requests_for(count, "try", "--max-runs=2", "--parallel=1")
                   for count in (24, 48))
    assert len(short[0]) == len(long[0])
    assert "edits from step 17 on are not compared" in long[1]
    assert "beyond --max-runs" not in requests_for(24, "check")[1]


def test_a_direct_creation_ends_with_its_step(requests_for):
    ends = {fault["steps"]: run.get("lastStep") for run in requests_for(12, "check")[0]
            for fault in run.get("faults", []) if fault.get("steps")}
    assert ends == {step: step if step <= 7 else None for step in range(1, 13)}


@pytest.mark.usefixtures("shared_sandbox", "compiled_cases")
class TestWithAServer:
    @pytest.fixture
    def stopgap(self, try_program, directory):
        def run(code, settings, *arguments):
            try_setup.write_config(directory, *settings)
            return Program(try_program, TREE / "tests/controllers").run(
                code, *arguments, f"--schedule-dir={directory}",
                f"--config={directory}/stopgap.yaml")
        return run

    def test_an_early_edit_is_still_compared(self, stopgap):
        waits = {"steps": [{"advance": "1s"}] * 5}
        campaign = table.campaign("edit-drops-default", table.CHANGE, waits)
        assert "data.mode differs from a direct creation" in stopgap(0, campaign, "check")

    def test_an_accepted_bug_stays_accepted_beyond_the_limit(self, stopgap):
        campaign = table.campaign(
            "ignores-edit", edits("App/shop/main", "ab"), table.only("crash"),
            table.rule(check=["needs-restart"]), {"judging-runs-max": 1})
        output = stopgap(0, campaign, "try", "--max-runs=1", "--parallel=1", "--verbose")
        assert "edits from step 2 on" in output
