"""Tests random walks, and the steps that do not wait or that replace the controller."""

import json
import subprocess

import pytest

import table
from support import TREE, try_setup

pytestmark = [
    pytest.mark.usefixtures("shared_sandbox", "compiled_cases"),
    pytest.mark.installs("kubernetes")]

OLD = {"upgrade-from": f"RELEASE=old {table.PYTHON} controller.py lists-releases"}
HAS_CHILD = 'objects.exists(o, o.kind == "ConfigMap" && o.metadata.name == "settings")'
EDIT, = table.CHANGE["steps"]
TWO_ERRORS = table.only("lost-request", "crash", "race")
# Their workloads have Jobs, failovers, finalizers, leaders, an external state and counters.
CORRECT = ("job-twice-fixed", "fenced-primary-fixed", "cloud-leak-fixed", "deposed-leader-fixed",
           "rolls-deployment-fixed", "password-emptied-fixed", "claim-idle-fixed",
           "stamps-jobs-fixed", "fine-retries", "fine-apply")


def run(program, *words):
    done = subprocess.run([program, *words], cwd=TREE / "tests/controllers", text=True, check=False,
                          stdout=subprocess.PIPE, stderr=subprocess.STDOUT)
    print(done.stdout)
    return done


@pytest.fixture
def stopgap(try_program, tmp_path):
    """Runs a command on the settings of a case, and returns its exit code, output and result."""
    def command(name, settings, *flags, result="result.json"):
        done = run(try_program, name, try_setup.write_config(tmp_path, *settings), *flags,
                   "--schedule-dir", tmp_path,
                   *(["--parallel=1", "--json", tmp_path / result] if name == "try" else []))
        file = tmp_path / result
        return done.returncode, done.stdout, json.loads(file.read_text()) if file.exists() else {}

    return command


def names_in(result):
    return sorted(check["name"] for check in result["checks"])


def test_a_walk_finds_what_needs_two_faults_and_is_shrunk(stopgap, try_program, tmp_path):
    settings = table.campaign("counts-errors", TWO_ERRORS)
    assert stopgap("try", settings)[0] == 0
    code, _, result = stopgap("try", settings, "--swarm=8")
    bug, = result["causes"]
    assert code == 1 and [" is lost" in fault for fault in bug["injected_faults"]] == [True, True]
    assert all(name.count("; then ") == 1 for name in bug["seen_in"]), bug["seen_in"]
    replay = ("replay", tmp_path / "latest/1.schedule", f"--config={tmp_path}/stopgap.yaml")
    exact = run(try_program, *replay)
    assert exact.returncode == 1 and "reproduced exactly" in exact.stdout
    try_setup.write_config(tmp_path, *table.campaign("counts-errors", TWO_ERRORS, variant="fixed"))
    assert run(try_program, *replay).returncode == 0


@pytest.mark.parametrize("form", ["creates-first", "marks-first"])
def test_a_walk_deletes_a_job_that_a_crashed_controller_has_not_recorded(stopgap, form):
    settings = table.campaign(
        "dispatches", table.only("crash", "lost-job"),
        table.rule(check=["state", "effects", "recovery"]),
        {"env": [f"FORM={form}"], "invariant": ['created.filter(o, o.kind == "Job").size() <= 1']})
    code, _, result = stopgap("try", settings, "--swarm=6")
    assert code == (form == "creates-first")
    for bug in result["causes"]:
        assert bug["injected_faults"] == [
            'the controller crashes after "create Job shop/run"',
            "the newest Job is deleted before the controller restarts"]


@pytest.mark.nightly(stage="try")
def test_the_seed_selects_the_walks_and_shards_divide_them(
        stopgap, stopgap_program, try_program, tmp_path, monkeypatch):
    settings = table.campaign("counts-errors", TWO_ERRORS, variant="fixed")
    code, output, whole = stopgap("try", settings, "--swarm=4")
    assert code == 0 and "default: 4 random walks" in output and "no bugs; only random" in output
    assert sum(name.startswith("walk ") for name in names_in(whole)) == 4
    assert names_in(stopgap("try", settings, "--swarm=4", "--seed=7")[2]) != names_in(whole)
    for shard in (1, 2):
        assert stopgap("try", settings, "--swarm=4", f"--shard={shard}/2",
                       result=f"{shard}.json")[0] == 3
    monkeypatch.setenv("STOPGAP_TRY", try_program)
    merged = run(stopgap_program, "merge", tmp_path / "1.json", tmp_path / "2.json",
                 "--schedule-dir", tmp_path, "--json", tmp_path / "merged.json")
    assert merged.returncode == 0
    assert names_in(json.loads((tmp_path / "merged.json").read_text())) == names_in(whole)


@pytest.mark.nightly(stage="try")
def test_a_time_budget_ends_the_walks(stopgap):
    settings = table.campaign("counts-errors", TWO_ERRORS, variant="fixed")
    code, output, _ = stopgap("try", settings, "--swarm=100000", "--time-budget=30s")
    assert code == 0 and "the time budget has ended them" in output


@pytest.mark.nightly(stage="try")
@pytest.mark.parametrize("name", CORRECT)
def test_walks_pass_a_correct_controller(stopgap, name, pytestconfig):
    case = next(case for case in table.CASES if case.name == name)
    settings = [{key: one[key] for key in one if key != "faults"} for one in case.settings]
    seed = int(pytestconfig.getoption("seed")) % 10**9
    assert stopgap("try", settings, "--swarm=50", f"--seed={seed}")[0] == 0


@pytest.mark.parametrize(("policy", "remains"), [("orphan", True), ("foreground", False)])
def test_a_deletion_has_a_propagation_policy(stopgap, policy, remains):
    steps = [{"expect": HAS_CHILD}, {"delete": "App/shop/main", "propagation": policy},
             {"expect": f"{HAS_CHILD} == {str(remains).lower()}"}]
    assert stopgap("check", table.campaign("lists-releases", {"steps": steps}))[0] == 0


@pytest.mark.nightly(stage="try")
def test_a_step_upgrades_the_controller(stopgap):
    steps = [{"expect": 'App: object.status.releases == ["old"]'}, {"upgrade": True},
             {"expect": 'App: object.status.releases == ["old", "new"]'}]
    settings = table.campaign("lists-releases", OLD, {"steps": steps}, table.only("crash"))
    code, _, result = stopgap("try", settings)
    assert code == 0 and not any("the old version runs" in name for name in names_in(result))
    assert any(name.endswith('after step 1"') for name in names_in(result))


@pytest.mark.parametrize(("steps", "code", "text"), [
    ([{"upgrade": True}], 2, "needs `upgrade-from`"),
    ([{**EDIT, "when": 'App: object.spec.size == 7'}], 3, "never held"),
    ([{**EDIT, "when": "App: object.("}], 2, "when"),
    ([{"expect": HAS_CHILD}, {**EDIT, "when": HAS_CHILD}], 2, "cannot follow `expect`"),
    ([{"delete": "App/shop/main", "when": HAS_CHILD}], 2, "before the final deletions")])
def test_a_step_that_cannot_be_applied_is_named(stopgap, steps, code, text):
    found, output, _ = stopgap("check", table.campaign("lists-releases", {"steps": steps}))
    assert found == code and text in output
