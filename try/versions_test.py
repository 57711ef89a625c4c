#!/usr/bin/env python3
"""Checks `stopgap try` with the oldest and the newest supported version of Kubernetes.

    versions_test.py STOPGAP TRACER [VERSION...]

Each VERSION, such as 1.24, is tested instead of those two.
"""

import json
import os
import pathlib
import re
import subprocess
import sys
import tempfile
import unittest
import unittest.mock

import yaml

TREE = pathlib.Path(__file__).resolve().parents[1]
EXAMPLES = TREE / "examples/controllers"
sys.dont_write_bytecode = True
sys.path.insert(0, str(TREE / "tools"))
import cases  # noqa: E402
import try_setup  # noqa: E402

STOPGAP, TRACER = [os.path.abspath(sys.argv.pop(1)) for _ in range(2)]
SUPPORTED = sorted(set(re.findall(r'"(1\.\d+)"', (TREE / "try/config/campaign.proto").read_text())))
VERSIONS = sys.argv[1:] or [SUPPORTED[0], SUPPORTED[-1]]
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


class VersionsTest(unittest.TestCase):
    def setUp(self):
        self.directory = pathlib.Path(self.enterContext(tempfile.TemporaryDirectory()))

    def write(self, name, text):
        (self.directory / name).write_text(text)
        return name

    def stopgap(self, command, version, code, *settings, flags=(), crds=EXAMPLES / "crds.yaml"):
        """Runs `check` or a campaign of crashes, checks the exit code and returns the output."""
        config = try_setup.write_config(self.directory, {
            "kubernetes": version, "processes": [{"command": [*GO, *flags]}], "crds": [str(crds)],
            "apply": [str(EXAMPLES / "scripts.yaml"), str(EXAMPLES / "task.yaml")]}, *settings)
        options = ["--faults=crash", "--parallel=1"] if command == "try" else []
        run = subprocess.run([STOPGAP, command, config, *options], cwd=self.directory, text=True,
                             check=False, stdout=subprocess.PIPE, stderr=subprocess.STDOUT)
        self.assertEqual(run.returncode, code, run.stdout)
        return run.stdout

    def test_the_buggy_controller_fails_and_the_fixed_one_passes(self):
        for version in VERSIONS:
            with self.subTest(version):
                self.stopgap("try", version, 1, flags=["--with-bug"])
                self.stopgap("try", version, 0)

    def test_built_in_kinds_get_their_status(self):
        expected = [{"expect": f"objects.exists(o, o.kind == '{kind}' && {status})"}
                    for kind, status in STATUSES.items()]
        update = {"object": "StatefulSet/db",
                  "merge": {"spec": {"template": {"metadata": {"labels": {"new": "yes"}}}}}}
        steps = [{"apply": self.write("workloads.yaml", WORKLOADS)}, {"patch": update}, *expected]
        for version in VERSIONS:
            with self.subTest(version):
                self.stopgap("check", version, 0, {"steps": steps})

    def test_a_write_that_the_server_discards_is_inconclusive(self):
        """The built-in controllers take the oldest server for the newest."""
        assets = subprocess.check_output([TREE / "tools/component", f"kubernetes-{SUPPORTED[0]}"],
                                         text=True)
        self.write("kube-apiserver", f"""#!/bin/sh
            [ "$1" = --version ] && exec echo Kubernetes v{SUPPORTED[-1]}.0
            exec '{assets}/kube-apiserver' "$@"\n""")
        (self.directory / "kube-apiserver").chmod(0o755)
        initial = {"apply": [self.write("workloads.yaml", WORKLOADS)]}
        with unittest.mock.patch.dict(os.environ, KUBEBUILDER_ASSETS=str(self.directory)):
            self.assertIn("has no effect, so", self.stopgap("check", SUPPORTED[-1], 3, initial))

    def test_a_v1beta1_crd_works_where_it_is_served(self):
        crd = yaml.safe_load((EXAMPLES / "crds.yaml").read_text())
        [only] = crd["spec"].pop("versions")
        crd["apiVersion"] += "beta1"
        crd["spec"].update(version=only["name"], subresources=only["subresources"],
                           validation=only["schema"])
        crds = self.write("crds.yaml", json.dumps(crd))
        for version in VERSIONS:
            with self.subTest(version):
                if version == "1.21":
                    self.stopgap("try", version, 0, crds=crds)
                else:
                    self.assertIn('kubernetes: "1.21"', self.stopgap("try", version, 2, crds=crds))


if __name__ == "__main__":
    try_setup.prepare(TRACER, "example-controllers")
    os.environ["STOPGAP_ROOT"] = str(TREE)
    os.environ.pop("KUBEBUILDER_ASSETS", None)
    cases.main()
