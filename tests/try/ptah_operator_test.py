"""Tests examples/ptah-operator: with a stand-in for the operator, and nightly with the real one."""

import json
import pathlib
import re
import shutil
import subprocess

import pytest
import yaml

from support import TREE
from support.programs import Program

EXAMPLE = TREE / "examples/ptah-operator"
SETTINGS = yaml.safe_load((EXAMPLE / "stopgap.yaml").read_text())
FINDINGS = yaml.safe_load((EXAMPLE / "findings.yaml").read_text())

KINDS = ("PtahMigration", "PtahSchema", "PtahMigrationApproval", "PtahSchemaApproval")
OPERATOR = """
apiVersion: rbac.authorization.k8s.io/v1
kind: ClusterRoleBinding
metadata: {name: operator}
roleRef: {apiGroup: rbac.authorization.k8s.io, kind: ClusterRole, name: cluster-admin}
subjects: [{kind: ServiceAccount, name: default, namespace: ptah}]
---
apiVersion: apps/v1
kind: Deployment
metadata: {name: "{{ .Release.Name }}-ptah-operator"}
spec:
  selector: {matchLabels: {app: operator}}
  template:
    metadata: {labels: {app: operator}}
    spec:
      containers:
        - {name: manager, image: "{{ .Values.image.repository }}@{{ .Values.image.digest }}"}
"""

# It makes the writes of an Apply whose outcome is unknown. With $BUGS, it breaks each guarantee.
MANAGER = """#!/bin/bash
put() {
  curl -s -X PATCH -H 'Content-Type: application/apply-patch+yaml' -d "$2" \\
    "127.0.0.1:16443/apis/$1?fieldManager=manager&force=true"
}
status() {
  put operator.ptah.run/v1alpha1/namespaces/app/${1,,}s/a \\
    "{apiVersion: operator.ptah.run/v1alpha1, kind: $1, metadata: {name: a}, status: {$2}}"
}
lease() {
  put coordination.k8s.io/v1/namespaces/ptah/leases/ptah-t-a "{kind: Lease,
    apiVersion: coordination.k8s.io/v1, spec: {holderIdentity: '$1'},
    metadata: {name: ptah-t-a, annotations: {operator.ptah.run/lease-epoch: e}}}"
}
job() {
  id='operator.ptah.run/operation-id: a'
  labels="labels: {operator.ptah.run/operation: apply, $id}"
  put batch/v1/namespaces/app/jobs/$1 "{apiVersion: batch/v1, kind: Job, metadata: {name: $1,
    $labels, ownerReferences: [{apiVersion: operator.ptah.run/v1alpha1, kind: PtahMigration,
    name: a, uid: '$uid'}]}, spec: {template: {metadata: {$labels, annotations: {$id}},
    spec: {restartPolicy: Never, containers: [{name: a, image: simulated}]}}}}"
}
claim='type: Apply, id: a, jobName: first'
uid=$(status PtahMigration "activeOperation: {$claim, leaseEpoch: old}" |
  grep -oP '"uid": ?"\\K[^"]*')
lease holder
claim="activeOperation: {$claim, leaseEpoch: e, admissionSnapshot: {}}"
record='{operationID: a, jobName: first}'
status PtahMigration "$claim"
job first
status PtahMigration "$claim, lastRun: $record, unresolvedRun: $record"
status PtahSchema 'pendingObservation: {applyOperationID: b}'
sleep 50
status PtahMigration "lastRun: $record, pendingLockRelease: {leaseEpoch: e}"
lease ''
status PtahMigration "lastRun: $record"
if [[ $BUGS ]]; then
  status PtahMigration "$claim, lastRun: $record"
  status PtahMigration "lastRun: $record"
  status PtahSchema 'activeOperation: {type: Apply, id: c}, pendingObservation: {}'
  status PtahSchema ''
  job second
  lease holder
fi
exec sleep infinity
"""


def definition(kind):
    return yaml.safe_dump({
        "apiVersion": "apiextensions.k8s.io/v1", "kind": "CustomResourceDefinition",
        "metadata": {"name": f"{kind.lower()}s.operator.ptah.run"},
        "spec": {"group": "operator.ptah.run", "scope": "Namespaced",
                 "names": {"kind": kind, "plural": f"{kind.lower()}s"},
                 "versions": [{"name": "v1alpha1", "served": True, "storage": True, "schema": {
                     "openAPIV3Schema": {"type": "object",
                                         "x-kubernetes-preserve-unknown-fields": True}}}]}})


@pytest.fixture
def stand_in(shared_sandbox, try_program, directory):
    shutil.copytree(EXAMPLE, directory, dirs_exist_ok=True)
    subprocess.run([TREE / "tools/make_image", directory / "images/operator",
                    "bash", "curl", "grep", "sleep"], check=True)
    files = {"chart/Chart.yaml": "{apiVersion: v2, name: ptah-operator, version: 1.0.0}",
             "chart/crds/all.yaml": "---\n".join(map(definition, KINDS)),
             "chart/templates/operator.yaml": OPERATOR,
             "images/operator/manager": MANAGER, "images/ptah/unused": ""}
    for name, text in files.items():
        (directory / name).parent.mkdir(parents=True, exist_ok=True)
        (directory / name).write_text(text)
    (directory / "images/operator/manager").chmod(0o755)
    return Program(try_program, directory,
                   KUBEBUILDER_ASSETS=str(TREE / ".stopgap/kubernetes/bin"))


def violated(program, *flags):
    """Returns the invariants that the reference runs violate, and the output."""
    done = program.call("try", "--parallel=1", "--max-runs=4", "--json=result.json", *flags)
    assert done.returncode in (1, 3), done.stdout + done.stderr
    result = json.loads((program.directory / "result.json").read_text())
    findings = json.dumps(result.get("causes", []))
    return [one for one in SETTINGS["invariant"] if json.dumps(one)[1:-1] in findings], done.stdout


@pytest.mark.installs("full-test")
def test_each_workload_loads_and_a_correct_apply_breaks_no_invariant(stand_in):
    invariants, output = violated(stand_in)
    assert invariants == []
    assert "vacuous" not in output
    assert all(name in output for name in SETTINGS["workloads"])


@pytest.mark.installs("full-test")
def test_each_invariant_can_fail(stand_in):
    twice = SETTINGS["postgres"]["setup"] + "; INSERT INTO credits VALUES (100), (100)"
    (stand_in.directory / "stopgap.yaml").write_text(yaml.safe_dump(
        SETTINGS | {"postgres": SETTINGS["postgres"] | {"setup": twice}}))
    assert violated(stand_in, "--workload=shared", "--env=BUGS=1")[0] == SETTINGS["invariant"]


@pytest.mark.installs("full-test")
def test_the_findings_load_and_the_page_has_a_command_for_each(stand_in):
    # The error comes after the file and its paths are checked, and before any run.
    output = stand_in.run(2, "check", "--config=findings.yaml", "--workload=none")
    assert f"the workloads are {', '.join(FINDINGS['workloads'])}" in output
    page = (TREE / "docs/ptah.md").read_text("utf-8")
    shown = re.findall(r"--config findings\.yaml --workload ([a-z-]+)", page)
    assert sorted(shown) == sorted(FINDINGS["workloads"])
    for key in FINDINGS.keys() & SETTINGS.keys() - {"workloads"}:
        assert FINDINGS[key] == SETTINGS[key]


@pytest.fixture
def real(callers_environment, sandbox, network, try_program, directory, monkeypatch):
    """The example, with the directories chart/ and images/ of $PTAH_OPERATOR."""
    if "PTAH_OPERATOR" not in callers_environment:
        pytest.skip("set PTAH_OPERATOR; see examples/ptah-operator/README.md")
    monkeypatch.delenv("KUBEBUILDER_ASSETS", raising=False)
    shutil.copytree(EXAMPLE, directory, dirs_exist_ok=True,
                    ignore=shutil.ignore_patterns("chart", "images", "schedules"))
    for name in ("chart", "images"):
        shutil.copytree(pathlib.Path(callers_environment["PTAH_OPERATOR"], name), directory / name)
    return Program(try_program, directory)


@pytest.mark.nightly(stage="try")
@pytest.mark.installs("full-test")
def test_the_real_operator_is_ready_in_each_workload(real):
    output = real.run(0, "check")
    assert "vacuous" not in output
    assert "skipped" not in output


@pytest.mark.nightly(stage="try")
@pytest.mark.installs("full-test")
def test_the_real_operator_survives_a_crash_from_the_claim_to_the_release(real):
    output = real.run(
        0, "try", "--workload=migration", "--faults=crash,lost-response",
        '--focus=objects.exists(o, o.?status.activeOperation.type.orValue("") == "Apply"'
        " || o.?status.pendingLockRelease.hasValue())",
        "--focus=PtahMigration: oldObject != null"
        " && oldObject.?status.pendingLockRelease.hasValue()")
    assert "verdict: no bugs" in output
