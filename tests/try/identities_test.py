"""Runs a controller that trusts only the Pods of the Job controller, and only with their tokens."""

import json
import shutil
import subprocess

import pytest

from support import TREE, try_setup

CONTROLLER = """
import os

import kube

POD = {"restartPolicy": "Never",
       "containers": [{"name": "main", "image": "runner",
                       "volumeMounts": [{"name": "token", "mountPath": "/results"}]}],
       "volumes": [{"name": "token", "projected": {"sources": [
           {"serviceAccountToken": {"path": "token", "audience": "results"}}]}}]}


def reconcile(app):
    if os.environ.get("OWN_POD"):
        kube.ensure("Pod", "run", spec=POD)
    else:
        kube.ensure("Job", "run", spec={"template": {"spec": POD}})
    for name, pod in kube.cache["Pod"].items():
        if pod["status"]["phase"] != "Succeeded":
            continue
        token = kube.send("GET", kube.path("Pod", name) + "/log").read().decode()
        review = kube.call("POST", "/apis/authentication.k8s.io/v1/tokenreviews",
                           {"spec": {"token": token, "audiences": ["results"]}})
        if review["status"]["user"]["extra"]["authentication.kubernetes.io/pod-name"] == [name]:
            if not app["status"]:
                kube.ensure("ConfigMap", os.environ.get("RECEIPT", "receipt"), data={"by": token})
            kube.set_status(app, conditions=[{"type": "Ready", "status": "True"}])


kube.run(reconcile, ["Pod"], 1)
"""

POLICY = """
apiVersion: admissionregistration.k8s.io/v1
kind: ValidatingAdmissionPolicy
metadata: {name: senders}
spec:
  matchConstraints:
    resourceRules:
      - apiGroups: [""]
        apiVersions: [v1]
        operations: [CREATE, UPDATE]
        resources: [pods, pods/binding, pods/status]
  variables:
    - name: sender
      expression: "[request.userInfo.username] + request.userInfo.groups"
  validations:
    - messageExpression: "'sent by ' + variables.sender.join(', ')"
      expression: >-
        variables.sender == (!has(request.subResource) ?
            ['system:serviceaccount:kube-system:job-controller', 'system:serviceaccounts',
             'system:serviceaccounts:kube-system'] :
          request.subResource == 'binding' ? ['system:kube-scheduler'] :
          ['system:node:' + string(object.spec.nodeName), 'system:nodes']
        ) + ['system:authenticated']
---
apiVersion: admissionregistration.k8s.io/v1
kind: ValidatingAdmissionPolicyBinding
metadata: {name: senders}
spec: {policyName: senders, validationActions: [Deny]}
"""


@pytest.fixture
def stopgap(sandbox, try_program, directory):
    """Returns a function that runs a command, checks its exit code and returns its output."""
    shutil.copytree(TREE / "tests/controllers", directory, dirs_exist_ok=True)
    (directory / "runner.py").write_text(CONTROLLER)
    (directory / "policy.yaml").write_text(POLICY)

    def run(code, *arguments, settings=None):
        try_setup.write_config(directory, {
            "processes": [{"command": ["python3", "-S", "runner.py"]}],
            "crds": ["objects/crd.yaml"], "apply": ["objects/app.yaml"],
            "pod-stub": 'cat "$POD_ROOT/results/token"'}, settings or {})
        result = subprocess.run([try_program, *arguments], cwd=directory, text=True, check=False,
                                stdout=subprocess.PIPE, stderr=subprocess.STDOUT)
        assert result.returncode == code, result.stdout
        return result.stdout

    return run


@pytest.mark.nightly(stage="try")
@pytest.mark.parametrize("controllers", [{}, {"cluster-controllers": ["real"]}],
                         ids=["imitated", "real"])
def test_admission_sees_the_usual_users_and_groups(stopgap, controllers):
    stopgap(0, "check", settings={"apply": ["policy.yaml"], **controllers})


def test_admission_tells_the_controller_from_the_job_controller(stopgap):
    settings = {"apply": ["policy.yaml"], "env": ["OWN_POD=1"], "horizon": "30s"}
    output = stopgap(3, "check", "--verbose", settings=settings)
    assert "sent by admin" in output
    assert "expiry" not in output, "without a Pod, the controller reviews no token"


@pytest.mark.nightly(stage="try")
def test_a_token_review_adds_the_limits_of_tokens_to_the_report(stopgap, directory):
    output = stopgap(0, "try", "--max-runs=1", "--parallel=1", "--json=report.json")
    assert "not imitated: 2 features, such as the expiry and renewal of a Pod's token" in output
    assert "UID and extra fields in admission" in (directory / "report.json").read_text()


@pytest.mark.nightly(stage="try")
def test_the_token_of_another_pod_is_no_finding(stopgap):
    output = stopgap(0, "try", "--faults=crash,downtime,lost-request,failed-job", "--parallel=1")
    assert "warning" not in output.lower(), output


@pytest.mark.nightly(stage="try")
def test_two_campaigns_with_tokens_give_equal_reports(stopgap, directory):
    reports = []
    for _ in range(2):
        stopgap(1, "try", "--faults=crash", "--parallel=1", "--json=report.json",
                settings={"env": ["RECEIPT=receipt-"]})
        reports.append(json.loads((directory / "report.json").read_text()))
        shutil.rmtree(directory / "schedules")
    assert reports[0] == reports[1]


@pytest.mark.parametrize("version", ["1.36", "1.24", "1.38"],
                         ids=["unknown", "without a checkout", "unbuilt"])
def test_the_error_for_a_missing_version_says_how_to_supply_it(stopgap, monkeypatch, version):
    monkeypatch.delenv("STOPGAP_ROOT", raising=False)
    monkeypatch.delenv("KUBEBUILDER_ASSETS", raising=False)
    output = " ".join(stopgap(2, "check", settings={"kubernetes": version}).split())
    assert "set KUBEBUILDER_ASSETS to a directory with" in output
