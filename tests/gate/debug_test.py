"""Drives gdb through `stopgap replay --debug`."""

import os
import re
import subprocess

import pytest

from support import TREE

# They need a second, unoptimized build of lifecycle/.
pytestmark = [pytest.mark.nightly, pytest.mark.installs("gdb")]


@pytest.fixture
def debug(stopgap_program, debug_gate, directory):
    """A function that types `commands` into the debugger, and returns the CompletedProcess."""
    def run(arguments, *commands):
        variables = {"STOPGAP_ROOT": TREE, "STOPGAP_DEBUG": debug_gate}
        return subprocess.run([stopgap_program, "replay", "--debug", *arguments.split()],
                              input="".join(f"{line}\n" for line in commands), cwd=directory,
                              env=os.environ | variables, text=True, check=False,
                              stdout=subprocess.PIPE, stderr=subprocess.STDOUT)

    return run


@pytest.fixture
def schedule(gate):
    """The README's bug. Step 3 creates the Job before it marks the claim, and step 6 again."""
    gate.report(1, "gate schema-job-deleted --exchange mark,create --fail-fast")
    return "schedules/latest/1.schedule"


# Prints the status that the pass has read.
PRINT_THE_STATUS = ["tbreak FencePass<lifecycle::api::PtahSchema>", "continue",
                    "message resource.status()"]


def test_it_stops_at_the_first_sign_and_shows_variables(debug, schedule):
    printed = debug(schedule, "break WorkOnClaim", "continue", "message pass.status()").stdout
    assert "stopping at step 3: pass schema/a of manager" in printed, printed
    assert re.search(r"schema::Reconcile \(\s*context=", printed), printed
    assert 'context.client.Journal("read-the-resource");' in printed, printed
    assert 'phase: "Applying"' in printed, printed


def test_it_prints_a_local_variable(debug, schedule):
    printed = debug(schedule, "tbreak schema_reconciler.cc:RunPass", "continue", "up",
                    "print supported.ok()").stdout
    assert "$1 = true" in printed, printed


@pytest.mark.parametrize("step, stops_at, claim", [(0, 0, None), (4, 3, "Apply"), (-1, -1, "Plan")])
def test_it_stops_in_the_chosen_step(debug, schedule, step, stops_at, claim):
    printed = debug(f"{schedule} --step {step}", *PRINT_THE_STATUS).stdout
    assert f"stopping at step {stops_at}: pass schema/a" in printed, printed
    assert 'phase: "' in printed, printed
    assert re.findall(r'active_operation {\s+type: "(\w+)"', printed) == [claim] * bool(claim)


def test_it_stops_in_the_restarted_manager_that_would_go_wrong(debug, schedule, directory):
    header, *steps = (directory / schedule).read_text().split("\nstep ")
    (directory / "short").write_text("\nstep ".join([header, *steps[:3]]) + "\nstep_count: 3\n")
    printed = debug("short", "backtrace 1").stdout
    assert "stopping in a manager that restarts after step 2: pass schema/a" in printed, printed
    assert "#0  lifecycle::schema::Reconcile" in printed, printed


def test_it_reaches_the_set_up_of_a_schedule_without_steps(debug, schedule, directory):
    header = (directory / schedule).read_text().partition("\nstep ")[0]
    # With the bug, the replay would go on to its first sign.
    header = re.sub(r'(?m)^design: .*', 'design: "current"', header)
    (directory / "empty").write_text(header + "\nstep_count: 0\n")
    printed = debug("empty").stdout
    assert "stopping at step -1: pass schema/a" in printed, printed


def test_it_stops_in_a_hang(debug, gate):
    gate.report(1, "gate --design older migration-elsewhere-killed --fail-fast")
    printed = debug("schedules/latest/1.schedule", "backtrace 1").stdout
    step = re.search(r"stopping at step (\d+): pass migration/a", printed)
    assert step and "#0  lifecycle::migration::Reconcile" in printed, printed
    for flag in ("--all", f"--step {step[1]}"):
        shown = gate.report(1, "replay schedules/latest/1.schedule " + flag)
        assert re.search(rf"^ *{step[1]}  \S+  pass migration/a", shown, re.MULTILINE), shown


def test_a_step_that_does_not_exist_ends_the_debugger(debug, schedule):
    done = debug(f"{schedule} --step 999")
    assert done.returncode == 2, done.stdout
    assert "--step: expected -" in done.stdout
