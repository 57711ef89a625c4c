#!/usr/bin/env python3
"""Tries to get a wrong pass from `--accept`, `replay` and the rule of evidence.

    proof_test.py STOPGAP TRACER
"""

import hashlib
import json
import os
import pathlib
import subprocess
import sys
import tempfile
import unittest

import yaml

HERE = pathlib.Path(__file__).resolve().parent
sys.dont_write_bytecode = True
sys.path.insert(0, str(HERE.parent.parent / "tools"))
import cases  # noqa: E402
import shared_sandboxes  # noqa: E402
import table  # noqa: E402
import try_setup  # noqa: E402

STOPGAP, TRACER = [os.path.abspath(sys.argv.pop(1)) for _ in range(2)]
APP = "objects/app.yaml"
APPLICATION = {**table.APP, "apply": [APP, *table.APP["apply"]]}
LOGIN = """{apiVersion: v1, kind: Secret, metadata: {name: login, namespace: shop},
            stringData: {hook: CANARYhook, password: CANARY/password}}"""


class ProofTestCase(unittest.TestCase):
    def setUp(self):
        temporary = tempfile.TemporaryDirectory()
        self.addCleanup(temporary.cleanup)
        self.root = pathlib.Path(temporary.name)
        self.project = self.root / "stopgap.yaml"
        self.project.write_text(f"crds: [objects/crd.yaml]\napply: [{APP}]\nfaults: [crash]\n")
        self.found = self.root / "schedules/1/1.schedule"

    def write(self, name, text):
        (self.root / name).write_text(text)
        return str(self.root / name)

    def configure(self, **settings):
        self.project.write_text(yaml.safe_dump(yaml.safe_load(self.project.read_text()) | settings))

    def use(self, controller, **settings):
        command = f"{table.PYTHON} proof_controllers.py {controller}"
        self.configure(processes=[{"command": command.split()}], **settings)

    def stopgap(self, code, command, *arguments):
        """Checks the exit code and returns the output."""
        flags = [f"--config={self.project}"]
        if command != "replay":
            flags.append(f"--schedule-dir={self.root}/schedules")
        if command == "try":
            flags += ["--parallel=1", f"--json={self.root}/result.json"]
        run = subprocess.run([STOPGAP, command, *flags, *arguments], cwd=HERE, text=True,
                             check=False, stdout=subprocess.PIPE, stderr=subprocess.STDOUT)
        self.assertEqual(run.returncode, code, run.stdout)
        return run.stdout

    def bugs(self, count, *arguments):
        """Runs a campaign, and returns its `count` bugs."""
        output = self.stopgap(1, "try", *arguments)
        bugs = json.loads((self.root / "result.json").read_text())["causes"]
        self.assertEqual(len(bugs), count, output)
        return bugs


class AcceptTest(ProofTestCase):
    def assert_hides_only_itself(self, accepted, other):
        self.use(accepted)
        self.bugs(1, "--accept=later")
        self.stopgap(0, "try")
        self.use(other)
        self.stopgap(1, "try")

    def test_a_crash_loop_hides_no_other(self):
        self.assert_hides_only_itself("two_exceptions first", "two_exceptions second")

    def test_a_harmless_field_hides_no_lost_readiness(self):
        self.assert_hides_only_itself("resumes", "resumes unready")

    def test_a_failed_verification_hides_no_other(self):
        duplicates = "curl -s web.shop/folders | grep -oE '[a-z]+' | uniq -d"
        self.configure(**APPLICATION, faults=["crash", "lost-response"],
                       verify={"command": f"! {duplicates} | grep ."})
        self.assert_hides_only_itself("adds_folders mail", "adds_folders bills")


class CausesTest(ProofTestCase):
    def use_go(self, function, **settings):
        subprocess.run([HERE.parent.parent / "tools/go", "build", "-o", self.root / "manager"],
                       cwd=HERE / "stacks", check=True)
        self.configure(processes=[{"command": [str(self.root / "manager"), function]}], **settings)

    def test_three_ways_to_drop_an_event_are_three_causes(self):
        has_reloaded = "objects.exists(o, has(o.data) && has(o.data.image))"
        self.use("reloads", **table.CHANGE, expect=[has_reloaded],
                 faults=["crash", "failed-read", "lost-request"])
        for bug in self.bugs(3):
            self.assertEqual(len({"reads of" in faults for faults in bug["seen_in"]}), 1, bug["id"])

    def test_a_cause_is_the_same_in_two_namespaces(self):
        other = self.write("other.yaml", (HERE / APP).read_text().replace("shop", "other"))
        self.use("backup", apply=[], workloads={
            "one": {"apply": [APP]}, "two": {"apply": [other], "env": ["NAMESPACE=other"]}})
        self.assertEqual(self.bugs(1)[0]["workloads"], ["one", "two"])

    def test_a_write_that_builds_on_a_wrong_value_is_not_blamed(self):
        self.use_go("appends")
        self.assertIn("main.guilty", " ".join(self.bugs(1)[0]["where"][0]["callers"]))

    def test_an_invariant_merges_no_callers(self):
        self.use_go("creates", invariant=[
            "!objects.exists(a, objects.exists(b, a != b && has(a.metadata.generateName) && "
            "b.metadata.name.startsWith(a.metadata.generateName)))"])
        self.bugs(2)


class ReplayTest(ProofTestCase):
    def test_a_fix_must_hold_for_each_sample(self):
        self.use("backup", apply=[], workloads={"large": {"apply": [APP]},
                                                "small": {"apply": ["objects/changed.yaml"]}})
        self.bugs(1)
        self.use("backup fixed-if-large")
        self.assertNotIn("gone", self.stopgap(1, "replay", self.found))

    def test_a_fault_does_not_move_to_an_unrelated_object(self):
        self.use("backup", faults=["lost-response"])
        self.bugs(1)
        self.use("backup applies")
        self.stopgap(125, "replay", self.found)

    def test_a_fix_must_keep_an_invariant_that_is_newer_than_the_schedule(self):
        self.use("backup")
        self.bugs(1)
        self.use("backup fixed")
        self.stopgap(0, "replay", self.found)
        self.configure(invariant=['App: !has(object.status) || object.status.phase != "Adopted"'])
        self.stopgap(1, "replay", self.found)

    def test_an_edited_schedule_neither_reads_a_variable_nor_excuses_its_bug(self):
        self.use("backup", env=["TOKEN"])
        self.bugs(1)
        original = self.found.read_text()
        for setting in ('date: "${TOKEN}"', 'horizon: "${TOKEN}"',
                        '''invariant: "{'a': true}['${TOKEN}'.substring(0, 6)]"''',
                        'rules { match { object: "*" check: ["state", "effects"] } '
                        'action: "ignore" reason: "x" }'):
            edited = self.write("edited", original.replace("campaign {", "campaign { " + setting))
            self.assertNotIn("CANARY", self.stopgap(1, "replay", edited))
        lines = original.replace("severity: error", "severity: warning").splitlines(True)[:-1]
        digest = hashlib.sha256("".join(lines[2:]).encode()).hexdigest()
        self.stopgap(1, "replay", self.write("edited", "".join(lines) + f'sha256: "{digest}"\n'))

    def test_the_exact_replay_of_a_warning_needs_evidence(self):
        self.use("always_fails")
        self.stopgap(3, "try")
        self.stopgap(3, "replay", self.root / "schedules/latest/warning-1.schedule")

    def test_no_file_has_a_secret_from_the_path_of_a_call(self):
        self.use("calls_hook", **APPLICATION, **{"at-most-once": ["POST /hooks"]})
        self.configure(apply=[*APPLICATION["apply"], self.write("login.yaml", LOGIN)])
        self.bugs(1)
        self.stopgap(1, "replay", self.found)
        self.use("calls_hook fixed")
        self.stopgap(0, "replay", self.found, "--save-regression=hook")
        for file in (*self.found.parent.iterdir(), *self.root.glob("stopgap-regressions/*")):
            self.assertFalse("CANARY" in file.read_text(), file)


class EvidenceTest(ProofTestCase):
    def test_a_confirmation_speaks_only_for_the_sample_that_it_describes(self):
        self.use("serves_main", apply=[APP, "objects/another.yaml"])
        self.assertIn("App shop/another ended", self.stopgap(3, "check", "--confirm"))

    def test_a_copy_in_another_namespace_can_be_confirmed(self):
        self.use("idles copies", apply=[self.write("login.yaml", LOGIN)])
        self.assertIn('== "default"', self.stopgap(0, "check", "--confirm"))

    def test_an_expectation_must_outlast_the_deletion_of_another_object(self):
        self.use("serves_main", apply=[APP, self.write("login.yaml", LOGIN)],
                 **table.status('status.phase == "Running"'))
        self.stopgap(0, "check")
        deletion = {"delete": "Secret/shop/login"}
        self.configure(steps=[deletion])
        self.assertIn("add an `expect` step", self.stopgap(3, "check"))
        self.configure(steps=[deletion, {"expect": 'App: object.status.phase == "Failed"'}])
        self.stopgap(0, "check")

    def test_a_condition_that_the_sample_brings_is_no_evidence(self):
        crd = yaml.safe_load((HERE / "objects/crd.yaml").read_text())
        del crd["spec"]["versions"][0]["subresources"]
        sample = (HERE / APP).read_text() + 'status: {conditions: [{type: Ready, status: "True"}]}'
        self.use("idles", crds=[self.write("crd.yaml", yaml.safe_dump(crd))],
                 apply=[self.write("app.yaml", sample)])
        self.assertIn("did not write that condition", self.stopgap(3, "check"))


if __name__ == "__main__":
    os.environ["TOKEN"] = "CANARY-of-the-user"
    try_setup.prepare(TRACER)
    shared_sandboxes.start()
    cases.main()
