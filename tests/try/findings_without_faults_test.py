"""Tests the findings about deletions and shared lists, which need no fault."""

import json
import subprocess

import pytest
import yaml

import table
from support import TREE, try_setup

pytestmark = [
    pytest.mark.usefixtures("shared_sandbox", "compiled_cases"),
    pytest.mark.installs("kubernetes")]

SHARED = {"apply": ["objects/shared.yaml"]}
NO_NAMESPACE = {"steps": [{"delete": "Namespace/shop"}]}


@pytest.fixture
def stopgap(try_program, directory):
    """Returns a function that checks the exit code of a command and returns its output."""
    def run(code, command, *flags):
        done = subprocess.run(
            [try_program, command, *flags, f"--schedule-dir={directory}",
             f"--config={directory}/stopgap.yaml"],
            cwd=TREE / "tests/controllers", text=True, check=False, stdout=subprocess.PIPE,
            stderr=subprocess.STDOUT)
        assert done.returncode == code, done.stdout
        return done.stdout
    return run


@pytest.fixture
def use(directory):
    return lambda *settings, **form: try_setup.write_config(
        directory, *table.campaign(*settings, **form))


@pytest.mark.nightly(stage="try")
def test_the_gravest_leftover_leads(stopgap, use):
    use("leaves-child", table.DELETE)
    output = stopgap(0, "check")
    assert "WARNING 1  Deployment shop/main remains after the deletion" in output
    assert "also        ConfigMap shop/main remains" in output
    assert output.count("remains") == 2, "a Lease may stay, and Pods follow their Deployment"


@pytest.mark.parametrize("variant", ["faulty", "fixed"])
def test_a_resource_that_remains_keeps_its_own(stopgap, use, variant):
    use("leaves-taint", SHARED, table.DELETE, {"apply": ["objects/another.yaml"]}, variant=variant)
    output = stopgap(0, "check")
    assert ('key: "main"' in output, "WARNING" in output) == (variant == "faulty",) * 2, output
    assert 'key: "another"' not in output


def test_an_edit_of_a_child_does_not_hide_a_leftover(stopgap, use):
    edit = {"patch": {"object": "ConfigMap/shop/main", "merge": {"data": {"a": "b"}}}}
    use("leaves-child", {"steps": [edit]}, table.DELETE)
    assert "ConfigMap shop/main remains after the deletion" in stopgap(0, "check")


@pytest.mark.nightly(stage="try")
def test_a_stuck_deletion_can_be_accepted(stopgap, use, directory):
    use("blocks-namespace", NO_NAMESPACE, table.only("crash"))
    output = stopgap(1, "check")
    assert "BUG 1  App shop/main is stuck in deletion" in output and "cannot create" in output
    file = directory / "stopgap.yaml"
    file.write_text(yaml.safe_dump(json.loads(file.read_text())))
    stopgap(1, "try", "--parallel=1", "--accept=later")
    stopgap(0, "try", "--parallel=1")


def test_a_stuck_deletion_is_a_bug_although_it_blocks_a_step(stopgap, use):
    use("never-releases", table.RECREATE)
    output = stopgap(1, "check")
    assert "is stuck in deletion" in output and "step 2 cannot be applied" in output


def test_a_slow_deletion_is_no_bug(stopgap, use):
    use("blocks-namespace", NO_NAMESPACE, {"env": ["KEEP=2400"]}, variant="fixed")
    assert "is still terminating" in stopgap(3, "check")


def test_the_finalizer_of_another_actor_is_no_bug(stopgap, use):
    hold = {"patch": {"object": "App/shop/main", "merge": {"metadata": {"finalizers": ["a.b/c"]}}}}
    use("never-releases", {"steps": [hold]}, table.DELETE)
    assert "is still terminating" in stopgap(3, "check")


def test_a_controller_without_its_account_cannot_finish_a_deletion(stopgap, use):
    use("never-releases", {"apply": ["objects/role.yaml"]}, NO_NAMESPACE)
    assert "stuck in deletion" not in stopgap(3, "check")


def test_a_rule_for_an_unready_resource_accepts_its_deletion(stopgap, use):
    use("never-releases", table.DELETE, table.rule(check=["unready"], object=["App"]))
    stopgap(0, "check")


def test_each_list_without_a_lock_is_a_warning_with_its_own_id(stopgap, use, directory):
    use("overwrites-lists", SHARED, table.only("lost-request"))
    output = stopgap(0, "try", "--parallel=1", "--max-runs=1", f"--json={directory}/result.json")
    warnings = json.loads((directory / "result.json").read_text())["warnings"]
    assert [one["title"] for one in warnings] == [
        "App shop/main metadata.finalizers is replaced without a lock",
        "ServiceAccount shop/shared imagePullSecrets is replaced without a lock"], output
    use("overwrites-lists", SHARED, table.rule(id=[warnings[1]["id"]]))
    output = stopgap(0, "check")
    assert "finalizers" in output and "imagePullSecrets" not in output
