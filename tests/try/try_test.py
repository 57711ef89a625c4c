"""Runs `stopgap try` on the example controllers, with and without their bugs.

With the bug, the report must have the title below and list the expected fault among its triggers.
Without the bug, the controller must pass. Outside the nightly tier, both forms get only the kinds
of fault that expose the bug, and one fixed controller gets all faults.
"""

import collections
import json
import os
import pathlib
import subprocess
import tempfile

import pytest

from support import TREE, try_setup

pytestmark = [
    pytest.mark.usefixtures("shared_sandbox", "compiled_kopf"), pytest.mark.installs("full-test")]

EXAMPLES = os.path.join(TREE, "examples/controllers")
STANDALONE = os.path.join(TREE, "tests/controllers/standalone")
BUILT = os.path.join(TREE, ".stopgap")
CONTROLLERS = os.path.join(BUILT, "example-controllers")


CHANGED = {"steps": [{"apply": "task-changed.yaml"}]}
DELETED = {"steps": [{"delete": "Task/default/backup"}]}
TWICE = "Job default/backup-* was run more than once"
CRASH = "crashes after"
# Most examples set no condition, so the Task's script, Job or Pod shows their success.
HAS_CHILD = {"expect": ["objects.exists(o, o.kind in ['ConfigMap', 'Job', 'Pod'] && "
                        "o.metadata.name.startsWith('backup'))"]}
# Loading the system's certificates takes a fifth of each start of kopf.
KOPF = {"env": ["SSL_CERT_FILE=/dev/null", f"PYTHONPATH={BUILT}/kopf"]}
KOPF_BUG = {"rules": [{
    "match": {"check": ["state"], "fault": [
        {"kind": ["lost-response"], "verb": "patch", "object": "Task default/backup"}]},
    "action": "ignore",
    "reason": "kopf 1.45 runs no handlers if it repeats a stored patch that adds its finalizer."}]}

Example = collections.namedtuple(
    "Example", "command workload title trigger bug_arguments bug_variables")

# Controller, settings, expected bug title, the trigger that exposes it and its kinds of fault.
IN_GO = (
    ("random-name", {}, TWICE, CRASH, ["crash"]),
    ("forgotten-error", {}, "Missing ConfigMap default/backup", "the request", ["lost-request"]),
    ("retried-create", {}, TWICE, "the response to", ["lost-response"]),
    ("stale-cache", {}, "Task default/backup: status.phase is Cancelled instead of Done",
     "are delayed", ["delayed-watch"]),
    # No stale state is planned for the fixed form, and a campaign needs some fault.
    ("stale-start", {}, TWICE, "on a cluster without streaming lists", ["crash", "stale-state"]),
    ("exists-is-enough", CHANGED, "ConfigMap default/backup: data.command is ",
     "while the controller is down", ["crash", "early-step"]),
    ("unreported", CHANGED, "Task default/backup: ", CRASH, ["crash"]),
    ("early-release", DELETED, "Extra ConfigMap scripts/backup", CRASH, ["crash"]),
    ("noted-too-early", {}, "sh -c save --all", CRASH, ["crash"]),
    ("left-to-others", {}, "Missing ConfigMap default/backup", "; then ", ["restarts"]),
)
# The same, plus the command and the variable that enables the bug.
OTHERS = (
    ("left-behind", {**DELETED, **KOPF_BUG, **KOPF}, "Extra ConfigMap scripts/backup",
     CRASH, ["crash"], ["/usr/bin/python3", f"{STANDALONE}/left_behind.py"], "NO_FINALIZER"),
    ("missed-events", {}, "Task default/backup: ", "watch on Job is disconnected",
     ["disconnected-watch"], ["/usr/bin/node", f"{STANDALONE}/missed_events.js"], "LISTS_ONCE"),
)


def try_controller(try_program, command, workload, **variables):
    """Returns the exit code of `stopgap try`, its JSON result and its output.

    Other tests use the remaining cores, so a second sandbox would only add its start.
    """
    with tempfile.TemporaryDirectory() as directory:
        report = os.path.join(directory, "report.json")
        run = subprocess.run(
            [try_program, "try", "--parallel=1", "--crds", "crds.yaml", "--apply", "scripts.yaml",
             "--apply", "task.yaml",
             *[f"--env={name}={value}" for name, value in variables.items()],
             try_setup.write_config(directory, HAS_CHILD, workload),
             "--schedule-dir", directory, "--verbose", "--json", report, "--", *command],
            cwd=EXAMPLES, text=True, check=False,
            stdout=subprocess.PIPE, stderr=subprocess.STDOUT)
        try:
            with open(report, encoding="utf-8") as file:
                return run.returncode, json.load(file), run.stdout
        except FileNotFoundError:
            return run.returncode, {"causes": []}, run.stdout


def in_both_tiers(name, example, faults):
    """Both forms of a controller run in one worker, whose sandbox remembers the responses."""
    nightly = pytest.mark.nightly(stage="try")
    starts_slowly = name == "left-behind"
    return [pytest.param(example._replace(workload={**example.workload, "faults": faults}),
                         id=name,
                         marks=nightly if starts_slowly else pytest.mark.xdist_group(name)),
            pytest.param(example, id=f"{name}-all-faults", marks=nightly)]


def examples():
    """Yields an Example for each controller and tier."""
    for name, workload, title, trigger, faults in IN_GO:
        example = Example([CONTROLLERS, name], workload, title, trigger,
                          bug_arguments=["--with-bug"], bug_variables={})
        yield from in_both_tiers(name, example, faults)
    for name, workload, title, trigger, faults, command, variable in OTHERS:
        example = Example(command, workload, title, trigger,
                          bug_arguments=[], bug_variables={variable: "1"})
        yield from in_both_tiers(name, example, faults)


@pytest.mark.parametrize("example", list(examples()))
def test_fixed_is_clean(try_program, example):
    code, _, output = try_controller(try_program, example.command, example.workload)
    assert code == 0, output


@pytest.mark.parametrize("example", list(examples()))
def test_is_found(try_program, example):
    code, report, output = try_controller(try_program, example.command + example.bug_arguments,
                                          example.workload, **example.bug_variables)
    assert code == 1, output
    traces = [trace for bug in report["causes"] if example.title in bug["title"]
              for trace in bug["seen_in"]]
    assert any(example.trigger in trace for trace in traces), output


@pytest.mark.nightly(stage="try")
def test_recovers_from_a_failed_pod(try_program):
    code, report, output = try_controller(
        try_program, [CONTROLLERS, "random-name"], {"faults": ["all"]})
    assert code == 0, output
    assert "busy-cluster (1)" in output
    difference = "Job default/backup status.failed"
    assert difference not in output
    assert f"healthy, but different in {difference}" in str(report["checks"])


def test_expectations_apply_before_a_final_deletion(try_program):
    code, report, output = try_controller(
        try_program, [CONTROLLERS, "early-release"],
        {**DELETED, "expect": ["Task: object.metadata.name == 'backup'", "Job: true",
                               "objects.all(o, o.kind != 'Task')"]})
    assert code == 3, output
    assert report["inconclusive"] == [
        "expect 'Job: true' does not hold: there is no Job",
        "expect 'objects.all(o, o.kind != 'Task')' does not hold"]


def test_random_binary_state_cannot_be_compared(try_program):
    stub = """(printf '\\0'; head -c 9 /dev/urandom) >"$STUB_DIR/state.db" """
    rule = {"match": {"field": [r"pod/state\.db"]}, "action": "ignore", "reason": "A log."}
    for ignore, expected in (([], 3), ([rule], 0)):
        code, _, output = try_controller(
            try_program, [CONTROLLERS, "random-name"],
            {"pod-stub": stub, "focus": ["Job: oldObject == null"], "rules": ignore})
        assert code == expected, output
        assert (r"file pod/state\.db differs" in output) == (not ignore), output


def test_fatal_panic_differs_from_invalid_input(try_program):
    for line, expected in (("panic: nil map", (3, "inconclusive")), ("usage", (2, "undecided"))):
        code, report, output = try_controller(try_program, ["sh", "-c", f"echo {line}; exit 2"], {})
        assert (code, report.get("verdict")) == expected, output


@pytest.mark.nightly(stage="try")
def test_inherited_value_is_passed_but_not_saved(try_program):
    secret = "inherited-secret"
    task = pathlib.Path(EXAMPLES, "task.yaml").read_text("utf-8").replace("backup", secret)
    environment = dict(os.environ, KEY=secret)
    with tempfile.TemporaryDirectory() as directory:
        pathlib.Path(directory, "task.yaml").write_text(task, "utf-8")
        for arguments in (
                ["try", "--crds", f"{EXAMPLES}/crds.yaml", "--apply", "task.yaml", "--env=KEY",
                 "--schedule-dir=.", "--json=1.json", "--",
                 "sh", "-c", 'echo ${KEY:?}; exec "$0" random-name --with-bug', CONTROLLERS],
                ["replay", "1/1.schedule", "--trust"]):
            run = subprocess.run([try_program, *arguments], cwd=directory, env=environment,
                                 text=True, check=False, capture_output=True)
            assert "Job default/${KEY}-* was run" in run.stdout, run.stderr
            assert secret not in run.stdout + run.stderr
        for name in ("1/1.schedule", "1.json"):
            assert secret not in pathlib.Path(directory, name).read_text("utf-8")
