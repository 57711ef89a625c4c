"""Tests the manager and the runner with kubectl, kube-apiserver and PostgreSQL.

One run of a sandbox (try/sandbox/sandbox.proto) executes acceptance_steps.py.
"""

import datetime
import json
import os
import re
import subprocess
import sys
import types

import pytest

import example
from support import TREE
from support.programs import running

pytestmark = [pytest.mark.installs("ptah", "kubectl"), pytest.mark.xdist_group("acceptance")]

FAMILIES = ("PtahMigration", "PtahSchema")
STUBS_HOME = "/var/run/secrets/stopgap/commands-home"  # It has the socket of PostgreSQL.


def ask(sandbox, request, awaited, writes):
    """Sends a request and returns the response of the awaited type. Appends to `writes`."""
    print(json.dumps(request, default=str), file=sandbox.stdin, flush=True)
    for response in map(json.loads, sandbox.stdout):
        assert "failed" not in response, response
        if "write" in response:
            writes.append(response["write"])
        if "question" in response:  # Whether to wait for further progress.
            print(json.dumps({"answer": {"has_work_left": False}}), file=sandbox.stdin, flush=True)
        if awaited in response:
            return response[awaited]
    raise AssertionError("the sandbox exited")


@pytest.fixture(scope="module")
def steps(sandbox, module_directory, tracer, ptah_manager, ptah_runner):
    """The observations of acceptance_steps.py in `seen`, and all `writes`."""
    directory, writes = module_directory, []
    settings = example.campaign(ptah_manager, ptah_runner, directory)
    command = [sys.executable, "-B", example.HERE / "acceptance_steps.py",
               TREE / ".stopgap/kubectl/bin/kubectl", directory / "seen",
               *example.manager_command(ptah_manager)]
    with running([os.environ["STOPGAP_SANDBOX"], "--directory", directory], text=True,
                 stdin=subprocess.PIPE, stdout=subprocess.PIPE) as process:
        ask(process, {"open": {
            "assets": os.environ.get("KUBEBUILDER_ASSETS", os.environ["STOPGAP_KUBERNETES"]),
            "tracer": tracer, "campaign": {
                "processes": [{"files": [f"{directory}:rw", f"{STUBS_HOME}:/database:rw"]}],
                "crds": settings["crds"], "invariant": settings["invariant"], "horizon": "2m",
                "apply": [example.CONFIG / "rbac", example.CONFIG / "webhook",
                          example.HERE / "namespace.yaml"],
                "dependency": settings["dependency"],
                "dependency_dump": settings["dependency-dump"],
                "pod_stub": f"export PTAH_REGISTRY_DIR=$HOME/registry; {settings['pod-stub']}"},
        }}, "opened", writes)
        ended = ask(process, {"run": {"command": command, "timeout_ms": 1_200_000}}, "ended",
                    writes)
    assert ended["reason"] == "FINISHED", ended
    seen = json.loads((directory / "seen").read_text())
    assert "error" not in seen, (seen["error"], ended["output"])
    return types.SimpleNamespace(seen=seen, writes=writes)


def statuses(steps, step):
    return [steps.seen[step][kind]["status"] for kind in FAMILIES]


def is_ready(status):
    return any(one["type"] == "Ready" and one["status"] == "True" for one in status["conditions"])


def assert_waits_and_resolves_again(history, error):
    """Expects a status that shows `error` and waits, and a Resolve once that wait has ended."""
    wait = next(one for one in history if re.search(error, str(one.get("conditions")))
                and "nextReconciliationTime" in one
                and not {"activeOperation", "pendingObservation"} & set(one))
    claim = next(one["activeOperation"] for one in history[history.index(wait):]
                 if "activeOperation" in one)
    started, due = map(datetime.datetime.fromisoformat,
                       (claim["startedAt"], wait["nextReconciliationTime"]))
    assert claim["type"] == "Resolve"
    assert started >= due


@pytest.mark.parametrize("kind", FAMILIES)
@pytest.mark.nightly(stage="operator")
def test_an_unreachable_database_is_reported_and_tried_again(steps, kind):
    assert_waits_and_resolves_again(steps.seen["statuses while unreachable"][kind],
                                    "database is unreachable: .*not currently accepting")


@pytest.mark.nightly(stage="operator")
def test_nothing_changes_without_an_approval(steps):
    assert {one["phase"] for one in statuses(steps, "planned")} == {"AwaitingApproval"}
    assert steps.seen["planned"]["columns"] == []


@pytest.mark.nightly(stage="operator")
def test_each_approved_family_changes_the_database(steps):
    assert {one["phase"] for one in statuses(steps, "approved")} == {"InSync"}
    assert steps.seen["approved"]["columns"] == [
        "customers.id", "customers.name", "orders.id", "orders.total"]


@pytest.mark.parametrize("kind, error", [
    ("PtahMigration", "SQLSTATE 42P01"),  # undefined_table
    ("PtahSchema", "SQLSTATE 42701")])  # duplicate_column
@pytest.mark.nightly(stage="operator")
def test_a_failing_release_shows_its_error_and_is_never_ready(steps, kind, error):
    before, *history = steps.seen["statuses while failing"][kind]
    assert (before["observedGeneration"], is_ready(before)) == (1, True)
    assert {is_ready(one) for one in history if one["observedGeneration"] == 2} == {False}
    waits = [one for one in history if one["observedGeneration"] == 2
             and "activeOperation" not in one and "nextReconciliationTime" in one]
    messages = {condition.get("message", "") for one in waits for condition in one["conditions"]}
    assert any(error in message for message in messages), messages
    assert steps.seen["failing"]["columns"] == steps.seen["approved"]["columns"]


@pytest.mark.parametrize("kind", FAMILIES)
@pytest.mark.nightly(stage="operator")
def test_a_failing_release_waits_and_is_then_resolved_again(steps, kind):
    assert_waits_and_resolves_again(steps.seen["statuses while failing"][kind], "SQLSTATE")


@pytest.mark.nightly(stage="operator")
def test_a_dirty_row_blocks_the_correction(steps):
    conditions = steps.seen["dirty"]["PtahMigration"]["status"]["conditions"]
    blocked = next(one for one in conditions if one["type"] == "Blocked")
    assert (blocked["status"], blocked["reason"]) == ("True", "HistoryDirty")


@pytest.mark.nightly(stage="operator")
def test_a_correction_under_the_same_tag_ends_ready(steps):
    assert [is_ready(one) for one in statuses(steps, "corrected")] == [True, True]
    assert steps.seen["corrected"]["columns"] == [
        "customers.id", "customers.name", "customers.x_min",
        "orders.id", "orders.note", "orders.total"]


@pytest.mark.nightly(stage="operator")
def test_a_half_applied_file_needs_a_person_before_its_correction_runs(steps):
    waiting, done = steps.seen["half applied"], steps.seen["acknowledged"]
    status = waiting["PtahMigration"]["status"]
    assert (status["unresolvedRun"]["outcome"], is_ready(status)) == ("Unknown", False)
    assert waiting["rows"] == ["1"]
    assert is_ready(done["PtahMigration"]["status"])
    assert done["rows"] == ["1", "2"]


@pytest.mark.nightly(stage="operator")
def test_an_apply_without_effect_runs_once(steps):
    history = steps.seen["statuses without effect"]
    claims = {one["activeOperation"]["id"]: one["activeOperation"]["type"]
              for one in history if "activeOperation" in one}
    types = list(claims.values())
    assert steps.seen["applies without effect"] == 1
    assert "Resolve" in types[types.index("Apply"):], types  # The readings go on.
    assert "ApplyHadNoEffect" in str(history)
    assert is_ready(steps.seen["repaired"]["PtahSchema"]["status"])


@pytest.mark.nightly(stage="operator")
def test_a_missing_secret_is_named_until_it_exists(steps):
    for status in statuses(steps, "secret missing"):
        messages = [one.get("message", "") for one in status["conditions"]]
        assert any('secret "renamed" not found' in one for one in messages), messages
        assert not is_ready(status)
    assert [is_ready(one) for one in statuses(steps, "secret created")] == [True, True]


@pytest.mark.nightly(stage="operator")
def test_each_invariant_holds_for_the_operator_and_can_fail(steps):
    start = [write.get("name") for write in steps.writes].index("violations-follow")
    own, planted = ({one["invariant"] for write in part for one in write.get("violations", [])}
                    for part in (steps.writes[:start], steps.writes[start:]))
    assert own == set()
    checks = example.yaml.safe_load((example.HERE / "checks.yaml").read_text())
    assert planted == set(checks["invariant"])


def test_every_row_of_the_table_has_a_workload():
    table = (TREE / "docs/gate/durable-writes.md").read_text()
    # Rows such as schema-outcome and migration-outcome are about the same write.
    writes = re.findall(r"(\w+)`", re.search("ROW is .*", table)[0])
    assert list(dict.fromkeys(writes)) == list(example.ROWS)
