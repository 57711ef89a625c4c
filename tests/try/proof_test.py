"""Tries to get a wrong pass from `--accept`, `replay` and the rule of evidence."""

import hashlib
import json
import subprocess

import pytest
import yaml

import table
from support import TREE

pytestmark = pytest.mark.usefixtures("shared_sandbox", "compiled_cases")

CASES = TREE / "tests/controllers"

APP = "objects/app.yaml"
APPLICATION = {**table.APP, "apply": [APP, *table.APP["apply"]]}
LOGIN = """{apiVersion: v1, kind: Secret, metadata: {name: login, namespace: shop},
            stringData: {hook: CANARYhook, password: CANARY/password}}"""


class Project:
    """A project file for the controllers of proof_controllers.py."""

    def __init__(self, program, root):
        self.program, self.root = program, root
        self.file = self.root / "stopgap.yaml"
        self.file.write_text(f"crds: [objects/crd.yaml]\napply: [{APP}]\nfaults: [crash]\n")
        self.found = self.root / "schedules/1/1.schedule"

    def write(self, name, text):
        (self.root / name).write_text(text)
        return str(self.root / name)

    def configure(self, **settings):
        self.file.write_text(yaml.safe_dump(yaml.safe_load(self.file.read_text()) | settings))

    def use(self, controller, **settings):
        command = f"{table.PYTHON} proof_controllers.py {controller}"
        self.configure(processes=[{"command": command.split()}], **settings)

    def stopgap(self, code, command, *arguments):
        """Checks the exit code and returns the output."""
        flags = [f"--config={self.file}"]
        if command != "replay":
            flags.append(f"--schedule-dir={self.root}/schedules")
        if command == "try":
            flags += ["--parallel=1", f"--json={self.root}/result.json"]
        run = subprocess.run([self.program, command, *flags, *arguments], cwd=CASES, text=True,
                             check=False, stdout=subprocess.PIPE, stderr=subprocess.STDOUT)
        assert run.returncode == code, run.stdout
        return run.stdout

    def bugs(self, count, *arguments):
        """Runs a campaign, and returns its `count` bugs."""
        output = self.stopgap(1, "try", *arguments)
        bugs = json.loads((self.root / "result.json").read_text())["causes"]
        assert len(bugs) == count, output
        return bugs


@pytest.fixture
def project(try_program, directory):
    return Project(try_program, directory)


def test_a_replay_shows_the_end_of_the_log_only_for_a_run_that_is_stuck(project):
    for controller, is_stuck in (("two_exceptions first", True), ("greets", False)):
        command = f"echo started; exec {table.PYTHON} proof_controllers.py {controller}"
        project.configure(processes=[{"command": ["sh", "-c", command]}])
        bug, = project.bugs(1)
        assert ("\n     | " in project.stopgap(1, "replay", bug["schedule_file"])) == is_stuck


class TestAccept:
    def assert_hides_only_itself(self, project, accepted, other):
        project.use(accepted)
        project.bugs(1, "--accept=later")
        project.stopgap(0, "try")
        project.use(other)
        project.stopgap(1, "try")

    def test_a_crash_loop_hides_no_other(self, project):
        self.assert_hides_only_itself(project, "two_exceptions first", "two_exceptions second")

    def test_a_harmless_field_hides_no_lost_readiness(self, project):
        self.assert_hides_only_itself(project, "resumes", "resumes unready")

    def test_a_wrong_field_hides_no_other_of_its_object(self, project):
        self.assert_hides_only_itself(project, "greets", "greets insecure")
        assert "data.tls" in project.bugs(1)[0]["title"]

    def test_a_rule_of_an_earlier_version_still_matches(self, project):
        match = {"check": ["progress", "state"], "object": ["ConfigMap shop/settings"],
                 "id": ["configmap-cb9ca59a"]}
        project.use("greets", rules=[{"match": match, "action": "ignore", "reason": "later"}])
        project.stopgap(0, "try")

    def test_a_failed_verification_hides_no_other(self, project):
        duplicates = "curl -s web.shop/folders | grep -oE '[a-z]+' | uniq -d"
        project.configure(**APPLICATION, faults=["crash", "lost-response"],
                          verify={"command": f"! {duplicates} | grep ."})
        self.assert_hides_only_itself(project, "adds_folders mail", "adds_folders bills")


class TestCauses:
    def use_go(self, project, function, **settings):
        subprocess.run([TREE / "tools/go", "build", "-o", project.root / "manager"],
                       cwd=CASES / "stacks", check=True)
        project.configure(
            processes=[{"command": [str(project.root / "manager"), function]}], **settings)

    def test_three_ways_to_drop_an_event_are_three_causes(self, project):
        has_reloaded = "objects.exists(o, has(o.data) && has(o.data.image))"
        project.use("reloads", **table.CHANGE, expect=[has_reloaded],
                    faults=["crash", "failed-read", "lost-request"])
        for bug in project.bugs(3):
            assert len({"reads of" in faults for faults in bug["seen_in"]}) == 1, bug["id"]

    @pytest.mark.nightly(stage="try")
    def test_a_cause_is_the_same_in_two_namespaces(self, project):
        other = project.write("other.yaml", (CASES / APP).read_text().replace("shop", "other"))
        project.use("backup", apply=[], workloads={
            "one": {"apply": [APP]}, "two": {"apply": [other], "env": ["NAMESPACE=other"]}})
        assert project.bugs(1)[0]["workloads"] == ["one", "two"]

    def test_a_write_that_builds_on_a_wrong_value_is_not_blamed(self, project):
        self.use_go(project, "appends")
        assert project.bugs(1)[0]["where"][0]["function"] == "main.guilty"

    def test_an_invariant_merges_no_callers(self, project):
        self.use_go(project, "creates", invariant=[
            "!objects.exists(a, objects.exists(b, a != b && has(a.metadata.generateName) && "
            "b.metadata.name.startsWith(a.metadata.generateName)))"])
        project.bugs(2)


class TestReplay:
    @pytest.mark.nightly(stage="try")
    def test_a_fix_must_hold_for_each_sample(self, project):
        project.use("backup", apply=[], workloads={"large": {"apply": [APP]},
                                                   "small": {"apply": ["objects/changed.yaml"]}})
        project.bugs(1)
        project.use("backup fixed-if-large")
        assert "gone" not in project.stopgap(1, "replay", project.found)

    def test_a_fault_does_not_move_to_an_unrelated_object(self, project):
        project.use("backup", faults=["lost-response"])
        project.bugs(1)
        project.use("backup applies")
        project.stopgap(125, "replay", project.found)

    @pytest.mark.nightly(stage="try")
    def test_a_fix_must_keep_an_invariant_that_is_newer_than_the_schedule(self, project):
        project.use("backup")
        project.bugs(1)
        project.use("backup fixed")
        project.stopgap(0, "replay", project.found)
        project.configure(
            invariant=['App: !has(object.status) || object.status.phase != "Adopted"'])
        project.stopgap(1, "replay", project.found)

    def test_an_edited_schedule_neither_reads_a_variable_nor_excuses_its_bug(
            self, project, monkeypatch):
        monkeypatch.setenv("TOKEN", "CANARY-of-the-user")
        project.use("backup", env=["TOKEN"])
        project.bugs(1)
        original = project.found.read_text()
        for setting in ('date: "${TOKEN}"', 'horizon: "${TOKEN}"',
                        '''invariant: "{'a': true}['${TOKEN}'.substring(0, 6)]"''',
                        'rules { match { object: "*" check: ["state", "effects"] } '
                        'action: "ignore" reason: "x" }'):
            edited = project.write(
                "edited", original.replace("campaign {", "campaign { " + setting))
            assert "CANARY" not in project.stopgap(1, "replay", edited)
        lines = original.replace("severity: error", "severity: warning").splitlines(True)[:-1]
        digest = hashlib.sha256("".join(lines[2:]).encode()).hexdigest()
        project.stopgap(
            1, "replay", project.write("edited", "".join(lines) + f'sha256: "{digest}"\n'))

    def test_the_exact_replay_of_a_warning_needs_evidence(self, project):
        project.use("always_fails")
        project.stopgap(3, "try")
        project.stopgap(3, "replay", project.root / "schedules/latest/warning-1.schedule")

    def test_no_file_has_a_secret_from_the_path_of_a_call(self, project):
        project.use("calls_hook", **APPLICATION, **{"at-most-once": ["POST /hooks"]})
        project.configure(apply=[*APPLICATION["apply"], project.write("login.yaml", LOGIN)])
        project.bugs(1)
        project.stopgap(1, "replay", project.found)
        project.use("calls_hook fixed")
        project.stopgap(0, "replay", project.found, "--save-regression=hook")
        for file in (*project.found.parent.iterdir(), *project.root.glob("stopgap-regressions/*")):
            assert "CANARY" not in file.read_text(), file


class TestEvidence:
    def test_a_confirmation_speaks_only_for_the_sample_that_it_describes(self, project):
        project.use("serves_main", apply=[APP, "objects/another.yaml"])
        assert "App shop/another ended" in project.stopgap(3, "check", "--confirm")

    def test_a_copy_in_another_namespace_can_be_confirmed(self, project):
        project.use("idles copies", apply=[project.write("login.yaml", LOGIN)])
        assert '== "default"' in project.stopgap(0, "check", "--confirm")

    def test_an_expectation_must_outlast_the_deletion_of_another_object(self, project):
        project.use("serves_main", apply=[APP, project.write("login.yaml", LOGIN)],
                    **table.status('status.phase == "Running"'))
        project.stopgap(0, "check")
        deletion = {"delete": "Secret/shop/login"}
        project.configure(steps=[deletion])
        assert "add an `expect` step" in project.stopgap(3, "check")
        project.configure(steps=[deletion, {"expect": 'App: object.status.phase == "Failed"'}])
        project.stopgap(0, "check")

    def test_a_condition_that_the_sample_brings_is_no_evidence(self, project):
        crd = yaml.safe_load((CASES / "objects/crd.yaml").read_text())
        del crd["spec"]["versions"][0]["subresources"]
        sample = (CASES / APP).read_text() + 'status: {conditions: [{type: Ready, status: "True"}]}'
        project.use("idles", crds=[project.write("crd.yaml", yaml.safe_dump(crd))],
                    apply=[project.write("app.yaml", sample)])
        assert "did not write that condition" in project.stopgap(3, "check")
