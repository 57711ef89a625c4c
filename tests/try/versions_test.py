"""Checks `stopgap try` with the oldest version of Kubernetes, and with those built from source."""

import json
import re
import shutil
import subprocess

import pytest
import yaml

from support import TREE, go, try_setup

pytestmark = pytest.mark.nightly(stage="versions")

EXAMPLES = TREE / "examples/controllers"

SUPPORTED = sorted(set(re.findall(r'"(1\.\d+)"', (TREE / "try/config/campaign.proto").read_text())))
VERSIONS = [SUPPORTED[0], *sorted(path.name for path in TREE.glob("third_party/kubernetes/*"))]
GO = [str(TREE / ".stopgap/example-controllers"), "random-name"]

WORKLOADS = """
apiVersion: apps/v1
kind: StatefulSet
metadata: {name: db}
spec:
  serviceName: db
  replicas: 2
  selector: {matchLabels: {app: db}}
  template: {metadata: {labels: {app: db}}, spec: {containers: [{name: main, image: db}]}}
  volumeClaimTemplates:
    - metadata: {name: data}
      spec: {accessModes: [ReadWriteOnce], resources: {requests: {storage: 1Gi}}}
---
apiVersion: apps/v1
kind: Deployment
metadata: {name: web}
spec:
  selector: {matchLabels: {app: web}}
  template: {metadata: {labels: {app: web}}, spec: {containers: [{name: main, image: web}]}}
---
apiVersion: apps/v1
kind: DaemonSet
metadata: {name: agent}
spec:
  selector: {matchLabels: {app: agent}}
  template: {metadata: {labels: {app: agent}}, spec: {containers: [{name: main, image: agent}]}}
---
apiVersion: v1
kind: Service
metadata: {name: db}
spec: {type: LoadBalancer, selector: {app: db}, ports: [{port: 80}]}
---
apiVersion: policy/v1
kind: PodDisruptionBudget
metadata: {name: db}
spec: {minAvailable: 1, selector: {matchLabels: {app: db}}}
"""
STATUSES = {
    "StatefulSet": "o.status.readyReplicas == 2 && o.status.updatedReplicas == 2",
    "Deployment": "o.status.availableReplicas == 1",
    "DaemonSet": "o.status.numberReady == 3",
    "Job": "o.status.succeeded == 1 && o.status.conditions.exists(c, c.type == 'Complete')",
    "Service": "size(o.status.loadBalancer.ingress) == 1",
    "EndpointSlice": "size(o.endpoints) == 2",
    "PodDisruptionBudget": "o.status.disruptionsAllowed == 1",
}


class Project:
    """A project of the example controller."""

    def __init__(self, program, directory):
        self.program, self.directory = program, directory

    def write(self, name, text):
        (self.directory / name).write_text(text)
        return name

    def stopgap(self, command, version, code, *settings, flags=(), crds=EXAMPLES / "crds.yaml"):
        """Runs `check` or a campaign of crashes, checks the exit code and returns the output."""
        config = try_setup.write_config(self.directory, {
            "kubernetes": version, "processes": [{"command": [*GO, *flags]}], "crds": [str(crds)],
            "apply": [str(EXAMPLES / "scripts.yaml"), str(EXAMPLES / "task.yaml")]}, *settings)
        options = ["--faults=crash", "--parallel=1"] if command == "try" else []
        run = subprocess.run(
            [self.program, command, config, *options], cwd=self.directory, text=True,
            check=False, stdout=subprocess.PIPE, stderr=subprocess.STDOUT)
        assert run.returncode == code, run.stdout
        return run.stdout


@pytest.fixture
def project(sandbox, network, try_program, directory, monkeypatch):
    monkeypatch.setenv("STOPGAP_ROOT", str(TREE))
    monkeypatch.delenv("KUBEBUILDER_ASSETS", raising=False)
    return Project(try_program, directory)


@pytest.mark.parametrize("version", VERSIONS)
def test_the_buggy_controller_fails_and_the_fixed_one_passes(project, version):
    project.stopgap("try", version, 1, flags=["--with-bug"])
    project.stopgap("try", version, 0)


@pytest.mark.parametrize("version", VERSIONS)
def test_two_campaigns_give_the_same_output(project, version):
    def output():
        shutil.rmtree(project.directory / "schedules", ignore_errors=True)
        printed = project.stopgap("try", version, 1, flags=["--with-bug"])
        schedule = (project.directory / "schedules/1/1.schedule").read_text()
        return printed[printed.index("BUG 1"):], schedule

    assert output() == output()


@pytest.mark.parametrize("version", VERSIONS)
def test_the_server_reaches_a_webhook(project, version):
    project.stopgap("check", version, 0,
                    {"env": ["PRODUCTION=1"], "apply": [str(EXAMPLES / "webhook.yaml")]})


@pytest.mark.parametrize("version", VERSIONS[1:])
def test_the_real_controllers_are_built_and_run(project, version):
    project.stopgap("try", version, 1, {"cluster-controllers": ["real"]}, flags=["--with-bug"])


@pytest.mark.parametrize("version", VERSIONS[1:])
@pytest.mark.parametrize("package", ["internal/run/chart", "internal/cluster/upstream",
                                     "internal/cluster/snapshot"])
def test_the_sandbox_knows_what_a_new_server_does(sandbox, network, monkeypatch, version, package):
    monkeypatch.setenv("KUBEBUILDER_ASSETS", subprocess.check_output(
        [TREE / "tools/setup/component", f"kubernetes-{version}"], text=True))
    code, _, output = go.run_tests(go.MODULE / package, [])
    assert code == 0, output


@pytest.mark.parametrize("version", VERSIONS)
def test_built_in_kinds_get_their_status(project, version):
    expected = [{"expect": f"objects.exists(o, o.kind == '{kind}' && {status})"}
                for kind, status in STATUSES.items()]
    update = {"object": "StatefulSet/db",
              "merge": {"spec": {"template": {"metadata": {"labels": {"new": "yes"}}}}}}
    steps = [{"apply": project.write("workloads.yaml", WORKLOADS)}, {"patch": update}, *expected]
    assert "not imitated" not in project.stopgap("check", version, 0, {"steps": steps})


def test_a_write_that_the_server_discards_is_inconclusive(project, monkeypatch):
    """The built-in controllers take the oldest server for the newest."""
    assets = subprocess.check_output([TREE / "tools/setup/component", f"kubernetes-{SUPPORTED[0]}"],
                                     text=True)
    project.write("kube-apiserver", f"""#!/bin/sh
            [ "$1" = --version ] && exec echo Kubernetes v{SUPPORTED[-1]}.0
            exec '{assets}/kube-apiserver' "$@"\n""")
    (project.directory / "kube-apiserver").chmod(0o755)
    initial = {"apply": [project.write("workloads.yaml", WORKLOADS)]}
    monkeypatch.setenv("KUBEBUILDER_ASSETS", str(project.directory))
    assert "has no effect, so" in project.stopgap("check", SUPPORTED[-1], 3, initial)


@pytest.mark.parametrize("version", VERSIONS)
def test_a_v1beta1_crd_works_where_it_is_served(project, version):
    crd = yaml.safe_load((EXAMPLES / "crds.yaml").read_text())
    [only] = crd["spec"].pop("versions")
    crd["apiVersion"] += "beta1"
    crd["spec"].update(version=only["name"], subresources=only["subresources"],
                       validation=only["schema"])
    crds = project.write("crds.yaml", json.dumps(crd))
    if version == "1.21":
        project.stopgap("try", version, 0, crds=crds)
    else:
        assert 'kubernetes: "1.21"' in project.stopgap("try", version, 2, crds=crds)
