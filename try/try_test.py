#!/usr/bin/env python3
"""Runs `stopgap try` on the example controllers, with and without their bugs.

    try_test.py STOPGAP TRACER [--nightly]

With the bug, the report must have the title below and list the expected fault among its triggers.
Without the bug, the controller must pass with all faults. An interpreted controller takes seconds
to start, so unless --nightly is set, it gets only the kind of fault that exposes its bug.
"""

import json
import os
import pathlib
import subprocess
import sys
import tempfile
import unittest

TREE = os.path.dirname(os.path.dirname(os.path.realpath(__file__)))
EXAMPLES = os.path.join(TREE, "examples/controllers")
BUILT = os.path.join(TREE, ".stopgap")
CONTROLLERS = os.path.join(BUILT, "example-controllers")
sys.dont_write_bytecode = True
sys.path.insert(0, os.path.join(TREE, "tools"))
import cases  # noqa: E402
import shared_sandboxes  # noqa: E402
import try_setup  # noqa: E402

STOPGAP, TRACER = [os.path.abspath(sys.argv.pop(1)) for _ in range(2)]
NIGHTLY = sys.argv[1:] == ["--nightly"]

CHANGED = {"steps": [{"apply": "task-changed.yaml"}]}
DELETED = {"steps": [{"delete": "Task/default/backup"}]}
TWICE = "Job default/backup-* was run more than once"
CRASH = "crashes after"
# Most examples set no condition, so the Task's script, Job or Pod shows their success.
HAS_CHILD = {"expect": ["objects.exists(o, o.kind in ['ConfigMap', 'Job', 'Pod'] && "
                        "o.metadata.name.startsWith('backup'))"]}
# Loading the system's certificates takes a fifth of each start of kopf.
NO_CERTIFICATES = {"env": ["SSL_CERT_FILE=/dev/null"]}
KOPF_BUG = {"rules": [{
    "match": {"check": ["state"], "fault": [
        {"kind": ["lost-response"], "verb": "patch", "object": "Task default/backup"}]},
    "action": "ignore",
    "reason": "kopf 1.45 runs no handlers if it repeats a stored patch that adds its finalizer."}]}

# Controller, settings, expected bug title and the fault that exposes it.
IN_GO = (
    ("random-name", {}, TWICE, CRASH),
    ("forgotten-error", {}, "Missing ConfigMap default/backup", "the request"),
    ("retried-create", {}, TWICE, "the response to"),
    ("stale-cache", {}, "Task default/backup: status.phase is Cancelled instead of Done",
     "are delayed"),
    ("stale-start", {}, TWICE, "on a cluster without streaming lists"),
    ("exists-is-enough", CHANGED, "ConfigMap default/backup: data.command is ",
     "while the controller is down"),
    ("unreported", CHANGED, "Task default/backup: ", CRASH),
    ("early-release", DELETED, "Extra ConfigMap scripts/backup", CRASH),
    ("noted-too-early", {}, "sh -c save --all", CRASH),
    ("left-to-others", {}, "Missing ConfigMap default/backup", "; then "),
)
# The same, plus the command, the variable that enables the bug and the kind of that fault.
OTHERS = (
    ("left-behind", {**DELETED, **KOPF_BUG, **NO_CERTIFICATES}, "Extra ConfigMap scripts/backup",
     CRASH, ["/usr/bin/python3", "left_behind.py"], "NO_FINALIZER", "crash"),
    ("missed-events", {}, "Task default/backup: ", "watch on Job is disconnected",
     ["/usr/bin/node", "missed_events.js"], "LISTS_ONCE", "disconnected-watch"),
)


def try_controller(command, workload, **variables):
    """Returns the exit code of `stopgap try`, its JSON result and its output.

    Other tests use the remaining cores, so a second sandbox would only add its start.
    """
    environment = dict(os.environ, PYTHONPATH=os.path.join(BUILT, "kopf"), **variables)
    with tempfile.TemporaryDirectory() as directory:
        report = os.path.join(directory, "report.json")
        run = subprocess.run(
            [STOPGAP, "try", "--parallel=1", "--crds", "crds.yaml", "--apply", "scripts.yaml",
             "--apply", "task.yaml", *[f"--env={name}" for name in variables],
             try_setup.write_config(directory, HAS_CHILD, workload),
             "--schedule-dir", directory, "--verbose", "--json", report, "--", *command],
            cwd=EXAMPLES, env=environment, text=True, check=False,
            stdout=subprocess.PIPE, stderr=subprocess.STDOUT)
        try:
            with open(report, encoding="utf-8") as file:
                return run.returncode, json.load(file), run.stdout
        except FileNotFoundError:
            return run.returncode, {"causes": []}, run.stdout


class ExamplesTest(unittest.TestCase):
    def is_clean(self, command, workload):
        code, _, output = try_controller(command, workload)
        self.assertEqual(code, 0, output)

    def is_found(self, command, workload, title, trigger, **variables):
        if trigger == CRASH:
            workload = {**workload, "faults": ["crash"]}
        code, report, output = try_controller(command, workload, **variables)
        self.assertEqual(code, 1, output)
        traces = [trace for bug in report["causes"] if title in bug["title"]
                  for trace in bug["seen_in"]]
        self.assertTrue(any(trigger in trace for trace in traces),
                        f"no '{title}' when '{trigger}' in\n{output}")


class ClusterFaultTest(unittest.TestCase):
    def test_recovers_from_a_failed_pod(self):
        code, report, output = try_controller([CONTROLLERS, "random-name"], {"faults": ["all"]})
        self.assertEqual(code, 0, output)
        self.assertIn("busy-cluster (1)", output)
        difference = "Job default/backup status.failed"
        self.assertNotIn(difference, output)
        self.assertIn(f"healthy, but different in {difference}", str(report["checks"]))


class InconclusiveTest(unittest.TestCase):
    def test_expectations_apply_before_a_final_deletion(self):
        code, report, output = try_controller(
            [CONTROLLERS, "early-release"],
            {**DELETED, "expect": ["Task: object.metadata.name == 'backup'", "Job: true",
                                   "objects.all(o, o.kind != 'Task')"]})
        self.assertEqual(code, 3, output)
        self.assertEqual(report["inconclusive"],
                         ["expect 'Job: true' does not hold: there is no Job",
                          "expect 'objects.all(o, o.kind != 'Task')' does not hold"])

    def test_random_binary_state_cannot_be_compared(self):
        stub = """(printf '\\0'; head -c 9 /dev/urandom) >"$STUB_DIR/state.db" """
        rule = {"match": {"field": [r"pod/state\.db"]}, "action": "ignore", "reason": "A log."}
        for ignore, expected in (([], 3), ([rule], 0)):
            code, _, output = try_controller(
                [CONTROLLERS, "random-name"],
                {"pod-stub": stub, "focus": ["Job: oldObject == null"], "rules": ignore})
            self.assertEqual(code, expected, output)
            self.assertEqual(r"file pod/state\.db differs" in output, not ignore, output)

    def test_fatal_panic_differs_from_invalid_input(self):
        for line, expected in (("panic: nil map", (3, "inconclusive")), ("usage", (2, None))):
            code, report, output = try_controller(["sh", "-c", f"echo {line}; exit 2"], {})
            self.assertEqual((code, report.get("verdict")), expected, output)


class EnvironmentTest(unittest.TestCase):
    def test_inherited_value_is_passed_but_not_saved(self):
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
                run = subprocess.run([STOPGAP, *arguments], cwd=directory, env=environment,
                                     text=True, check=False, capture_output=True)
                self.assertIn("Job default/${KEY}-* was run", run.stdout, run.stderr)
                self.assertNotIn(secret, run.stdout + run.stderr)
            for name in ("1/1.schedule", "1.json"):
                self.assertNotIn(secret, pathlib.Path(directory, name).read_text("utf-8"))


def add_tests():
    """Adds two named tests for each example controller."""
    for name, workload, title, trigger in IN_GO:
        command = [CONTROLLERS, name]
        add(name, workload, command, command + ["--with-bug"], title, trigger)
    for name, workload, title, trigger, command, bug, fault in OTHERS:
        settings = workload if NIGHTLY else {**workload, "faults": [fault]}
        add(name, settings, command, command, title, trigger, **{bug: "1"})


def add(name, workload, fixed, buggy, title, trigger, **variables):
    name = name.replace("-", "_")
    setattr(ExamplesTest, f"test_{name}_is_found",
            lambda self: self.is_found(buggy, workload, title, trigger, **variables))
    setattr(ExamplesTest, f"test_{name}_fixed_is_clean",
            lambda self: self.is_clean(fixed, workload))


if __name__ == "__main__":
    try_setup.prepare(TRACER, "example-controllers")
    shared_sandboxes.start()
    add_tests()
    cases.main()
