"""Tests the edits that `try` derives, and the steps that break a working controller."""

import json
import re
import subprocess

import pytest

import table
from support import TREE, try_setup

pytestmark = [
    pytest.mark.usefixtures("shared_sandbox", "compiled_cases"),
    pytest.mark.installs("kubernetes")]

EDITS = table.only("derived-edit")
nightly = pytest.mark.nightly(stage="try")


class Project:
    def __init__(self, program, directory):
        self.program, self.directory = program, directory

    def write(self, controller, *settings, variant="faulty"):
        processes = table.campaign(controller, variant=variant)[0]
        try_setup.write_config(self.directory, {**processes, "crds": ["objects/typed_crd.yaml"]},
                               *settings)

    def run(self, code, *words):
        done = subprocess.run(
            [self.program, *words, f"--config={self.directory}/stopgap.yaml"], text=True,
            cwd=TREE / "tests/controllers", check=False, stdout=subprocess.PIPE,
            stderr=subprocess.STDOUT)
        assert done.returncode == code, done.stdout
        return done.stdout

    def test(self, code, *flags, name="result.json"):
        output = self.run(code, "try", "--parallel=1", "--schedule-dir", self.directory,
                          "--json", self.directory / name, *flags)
        return output, json.loads((self.directory / name).read_text())

    @property
    def schedule(self):
        return self.directory / "latest/1.schedule"


@pytest.fixture
def project(try_program, tmp_path):
    return Project(try_program, tmp_path)


def test_an_ignored_edit_is_a_bug_that_replays_and_becomes_a_regression(project):
    project.write("sets-once", EDITS, {"env": ["FIELD=size"]})
    output, result = project.test(1, "--max-runs=2")
    bug, = result["causes"]
    assert bug["title"].startswith("ConfigMap shop/settings data.size differs from a direct")
    assert bug["seen_in"] == [
        "App shop/main is created with spec.size: 3, and the user takes that back",
        "the user sets spec.size of App shop/main to 3"]
    assert "derived edits: 1 field tried, 0 skipped, 5 left" in output
    assert "reproduced exactly" in project.run(1, "replay", project.schedule)
    assert "BUG 1" in project.run(1, "replay", project.schedule, "--env=UNUSED=1")
    project.write("sets-once", EDITS, {"env": ["FIELD=size"]}, variant="fixed")
    project.run(0, "replay", project.schedule, "--save-regression=size")
    project.write("sets-once", table.only("crash"), {"env": ["FIELD=size"]})
    assert "size.schedule fails with 2 of 2 triggers" in project.test(1, "--max-runs=1")[0]


@pytest.mark.parametrize(("settings", "warnings"), [
    ({"env": ["FIELD=seed"]}, 1),
    ({"env": ["FIELD=size", "REFUSES=1"]}, 0),
    pytest.param({"env": ["FIELD=size"], **table.rule(check=["edits"], when=["ignored-edit"])}, 0,
                 marks=nightly)], ids=["only-at-creation", "refused-in-status", "accepted"])
def test_an_edit_need_not_take_effect(project, settings, warnings):
    project.write("sets-once", EDITS, settings)
    assert len(project.test(0)[1]["warnings"]) == warnings


@pytest.mark.parametrize("variant", ["faulty", "fixed"])
def test_a_child_goes_with_its_option(project, variant):
    project.write("keeps-monitor", EDITS, variant=variant)
    _, result = project.test(int(variant == "faulty"))
    titles = [one["title"] for one in result["causes"] + result["warnings"]]
    assert titles == ["ConfigMap shop/monitor exists only after an edit"] * (variant == "faulty")


def test_an_edit_that_needs_the_application_is_skipped(project):
    project.write("drains-first", EDITS)
    _, result = project.test(0, "--max-runs=2")
    assert not result["warnings"]
    assert [check["message"] for check in result["checks"] if check["status"] == "skipped"] == [
        "the edit needs a server that the sandbox lacks"]


def test_a_digest_of_the_owner_is_no_difference(project):
    project.write("hashes-owner", EDITS, table.RECREATE)
    output, result = project.test(0, "--max-runs=2")
    assert "1 field tried" in output and not result["warnings"], output


def test_failing_random_and_immutable_variants_are_no_findings_in_any_shard(project):
    project.write("has-odd-variants", EDITS)
    counts = "derived edits: 4 fields tried, 2 skipped, 0 left"
    output, result = project.test(0)
    assert counts in output and not result["warnings"], output
    reasons = {check["message"].partition(":")[0] for check in result["checks"]
               if check["status"] == "skipped"}
    assert reasons == {"the variant does not work when it is created directly",
                       "the edit was refused"}
    for shard in "12":
        project.test(3, f"--shard={shard}/2", name=f"{shard}.json")
    merged = subprocess.run([project.program, "merge", "1.json", "2.json"], text=True,
                            cwd=project.directory, check=True, capture_output=True)
    assert counts in merged.stdout


@pytest.mark.parametrize("variant", ["faulty", "fixed"])
def test_faults_follow_a_variant_that_writes_a_new_kind(project, variant):
    project.write("monitors-twice", table.only("crash", "derived-edit"), {"thorough": True},
                  variant=variant)
    _, result = project.test(int(variant == "faulty"))
    combined = r'spec.monitor: true.*; then the controller crashes after "create ServiceAccount'
    assert any(re.search(combined, check["name"]) for check in result["checks"])
    if variant == "faulty":
        bug, = result["causes"]
        assert bug["title"].startswith("Extra ServiceAccount shop/monitor-")
        assert "BUG 1" in project.run(1, "replay", project.schedule, "--env=UNUSED=1")


@nightly
def test_the_edits_add_at_most_a_half_to_a_default_campaign(project):
    project.write("monitors-twice", variant="fixed")
    names = [check["name"] for check in project.test(0)[1]["checks"]]
    derived = [name for name in names if "App shop/main" in name and "spec." in name]
    assert 2 <= len(derived) <= (len(names) - len(derived)) / 2


@pytest.mark.parametrize(("how", "title"), [
    ("recovered", "the controller panics"),
    ("fatal", "the controller panics"),
    ("invalid", "the controller cannot patch ConfigMap shop/settings")])
def test_a_step_that_breaks_the_controller_is_a_bug_and_the_others_get_faults(project, how, title):
    grow = {"patch": {"object": "App/shop/main", "merge": {"spec": {"size": 3}}}}
    settings = ({"steps": [grow, *table.CHANGE["steps"]], "env": [f"BREAKS={how}"]},
                table.only("crash"))
    project.write("breaks-on-edit", *settings)
    output, result = project.test(1)
    bug, = result["causes"]
    assert bug["title"].lower().startswith(title.lower()) and "step 2" in bug["actual"], output
    assert ("example.dev/operator/members.go:42: the panic" in output) == (how != "invalid")
    assert "index out of range" not in output + json.dumps(result)
    assert "the faults end before step 2" in output
    assert any("of step 1" in one["name"] or "after step 1" in one["name"]
               for one in result["checks"]), result["checks"]
    project.run(1, "replay", project.schedule)
    if how == "recovered":
        project.run(1, "check", "--schedule-dir", project.directory / "checked")
        project.write("breaks-on-edit", *settings, variant="fixed")
        project.run(0, "replay", project.schedule)


def test_a_derived_edit_that_breaks_the_controller_is_a_bug(project):
    project.write("breaks-on-edit", EDITS, {"env": ["BREAKS=recovered"]})
    bug, = project.test(1, "--max-runs=2")[1]["causes"]
    assert bug["seen_in"] == [
        "App shop/main is created with spec.size: 3, and the user takes that back"]


@pytest.mark.parametrize("variant", ["faulty", "fixed"])
def test_success_during_a_rollout_is_a_warning(project, variant):
    project.write("ready-in-rollout", table.CHANGE, variant=variant)
    output = project.run(0, "check", "--schedule-dir", project.directory)
    is_reported = "App shop/main reports success before its rollout has ended" in output
    assert (is_reported, "WARNING" in output) == (variant == "faulty",) * 2, output


@pytest.mark.parametrize("variant", ["faulty", "fixed"])
def test_a_missing_child_must_not_hold_up_a_later_step(project, variant):
    project.write("needs-its-service", table.CHANGE, table.only("deleted-child"), variant=variant)
    _, result = project.test(int(variant == "faulty"))
    for bug in result["causes"]:
        assert "data.image does not follow the step" in bug["title"]
        assert "once the controller is idle" in bug["seen_in"][0]
