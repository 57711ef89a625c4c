#!/usr/bin/python3
"""Tests the manager and the runner with kubectl, kube-apiserver and PostgreSQL.

    acceptance_test.py TRACER MANAGER RUNNER

One run of a sandbox (try/sandbox/sandbox.proto) executes acceptance_steps.py.
"""

import json
import os
import pathlib
import re
import subprocess
import sys
import tempfile
import unittest

sys.dont_write_bytecode = True
import example  # noqa: E402

sys.path.insert(0, str(example.TREE / "tools"))
import cases  # noqa: E402
import try_setup  # noqa: E402

FAMILIES = ("PtahMigration", "PtahSchema")
STUBS_HOME = "/var/run/secrets/stopgap/commands-home"  # It has the socket of PostgreSQL.


def ask(sandbox, request, awaited, writes):
    """Sends a request and returns the response of the awaited type. Appends to `writes`."""
    print(json.dumps(request, default=str), file=sandbox.stdin, flush=True)
    for response in map(json.loads, sandbox.stdout):
        assert "failed" not in response, response
        if "write" in response:
            writes.append(response["write"])
        if awaited in response:
            return response[awaited]
    raise AssertionError("the sandbox exited")


def run_steps(directory, tracer, manager, runner):
    """Returns the observations of acceptance_steps.py, and all writes."""
    writes = []
    try_setup.prepare(tracer)
    subprocess.run([example.TREE / "tools/install", "kubectl"], check=True)
    settings = example.campaign(manager, runner, directory)
    command = [sys.executable, "-B", example.HERE / "acceptance_steps.py",
               example.TREE / ".stopgap/kubectl/bin/kubectl", directory / "seen",
               *example.manager_command(manager)]
    with subprocess.Popen([os.environ["STOPGAP_SANDBOX"], "--directory", directory], text=True,
                          stdin=subprocess.PIPE, stdout=subprocess.PIPE) as sandbox:
        opened = ask(sandbox, {"open": {
            "assets": os.environ.get("KUBEBUILDER_ASSETS", os.environ["STOPGAP_KUBERNETES"]),
            "tracer": tracer, "campaign": {
                "processes": [{"files": [f"{directory}:rw", f"{STUBS_HOME}:/database:rw"]}],
                "crds": settings["crds"], "invariant": settings["invariant"], "horizon": "2m",
                "apply": [example.CONFIG / "rbac", example.CONFIG / "webhook",
                          example.HERE / "namespace.yaml"],
                "dependency": settings["dependency"],
                "dependency_dump": settings["dependency-dump"], "pod_stub": settings["pod-stub"]},
        }}, "opened", writes)
        ended = ask(sandbox, {"run": {"snapshot": opened["snapshot"], "command": command,
                                      "timeout_ms": 600_000}}, "ended", writes)
    assert ended["reason"] == "FINISHED", ended
    seen = json.loads((directory / "seen").read_text())
    assert "error" not in seen, (seen["error"], ended["output"])
    return seen, writes


class AcceptanceTest(unittest.TestCase):
    """Checks the observations."""

    @classmethod
    def setUpClass(cls):
        with tempfile.TemporaryDirectory(dir="/tmp") as directory:
            cls.seen, cls.writes = run_steps(
                pathlib.Path(directory), *map(os.path.abspath, sys.argv[1:]))

    def statuses(self, step):
        return [self.seen[step][kind]["status"] for kind in FAMILIES]

    def test_an_unreachable_database_is_reported_and_the_claim_is_retried(self):
        error = "database is unreachable: .*not currently accepting"
        self.assertRegex("\n".join(self.seen["warnings"]), f"PtahMigration: .*{error}")
        self.assertRegex(str(self.seen["unreachable"]["PtahSchema"]["status"]["conditions"]), error)
        for first, later in zip(self.statuses("unreachable"), self.statuses("still unreachable")):
            first, later = first["activeOperation"], later["activeOperation"]
            self.assertEqual(first["id"], later["id"])
            self.assertLess(first["attempt"], later["attempt"])

    def test_nothing_changes_without_an_approval(self):
        self.assertEqual({one["phase"] for one in self.statuses("planned")}, {"AwaitingApproval"})
        self.assertEqual(self.seen["planned"]["columns"], [])

    def test_each_approved_family_changes_the_database(self):
        self.assertEqual({one["phase"] for one in self.statuses("approved")}, {"InSync"})
        self.assertEqual(self.seen["approved"]["columns"],
                         ["customers.id", "customers.name", "orders.id", "orders.total"])

    def test_each_invariant_holds_for_the_operator_and_can_fail(self):
        start = [write.get("name") for write in self.writes].index("violations-follow")
        own, planted = ({one["invariant"] for write in part for one in write.get("violations", [])}
                        for part in (self.writes[:start], self.writes[start:]))
        self.assertEqual(own, set())
        checks = example.yaml.safe_load((example.HERE / "checks.yaml").read_text())
        self.assertEqual(planted, set(checks["invariant"]))

    def test_every_row_of_the_table_has_a_workload(self):
        table = (example.TREE / "docs/gate/durable-writes.md").read_text()
        self.assertEqual(re.findall(r"<sub>row `(\w+)`", table), list(example.ROWS))


if __name__ == "__main__":
    cases.main()
