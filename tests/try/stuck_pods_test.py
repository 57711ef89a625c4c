"""Tests that a stuck run names its Pod and the cause, and gives no unrelated advice."""

import re
import subprocess

import pytest

from support import TREE
from support.shell_project import ShellProject, exists

pytestmark = [pytest.mark.usefixtures("shared_sandbox"), pytest.mark.installs("full-test")]

MARK = "post $maps '{metadata: {name: done}}'"
NEVER = {"expect": [exists("never")], "postgres": {}}
PASSWORD = "correct-horse-battery"
TRUST = f"""{{apiVersion: v1, kind: Secret, metadata: {{name: trust}},
    stringData: {{other: {PASSWORD}}}}}"""
NEEDS_KEY = """containers: [{name: manager, image: a, volumeMounts: [{name: a, mountPath: /a}]}],
    volumes: [{name: a, secret: {secretName: trust, items: [{key: KEY, path: a}]}}]"""
FAILING_INIT = """containers: [{name: manager, image: a}], initContainers: [{name: fetch,
    image: shell, command: [sh, -c, 'echo starting; echo no such bucket; exit 3']}]"""


@pytest.fixture
def project(try_program, directory):
    return ShellProject(try_program, directory)


def bundle(project, pod):
    """Returns the settings that make the controller stand for a Pod with these fields."""
    deployment = f"""{{apiVersion: apps/v1, kind: Deployment, metadata: {{name: operator}}, spec: {{
      selector: {{matchLabels: {{a: b}}}},
      template: {{metadata: {{labels: {{a: b}}}}, spec: {{{pod}}}}}}}}}"""
    return {"install": {"manifests": [project.write("bundle.yaml", f"{deployment}\n---\n{TRUST}")]},
            "service_account": "none"}


def shell_image(project):
    subprocess.run([TREE / "tools/make_image", project.directory / "image", "sh"], check=True)
    return {"shell": {"directory": "image"}}


def test_the_key_that_the_controllers_pod_lacks_is_named(project):
    cause = r"the controller's Pod/default/operator-\S+ cannot start: the Secret trust has no key a"
    settings = bundle(project, NEEDS_KEY.replace("KEY", "a"))
    project.configure(MARK, expect=[exists("done")], **settings)
    assert re.search("pending: " + cause, project.run(0, "check"))
    project.configure(MARK, **NEVER, **settings)
    output = project.run(3, "try")
    assert re.search("does not hold; " + cause, output)
    assert "PGHOST" not in output


def test_a_controller_whose_pod_runs_gets_the_advice_on_its_database(project):
    project.configure(MARK, **NEVER, **bundle(project, NEEDS_KEY.replace("KEY", "other")))
    output = project.run(3, "check")
    assert "PGHOST" in output
    assert "Pod/" not in output


def test_an_init_container_of_the_controller_is_named(project):
    project.configure(MARK, images=shell_image(project), **NEVER, **bundle(project, FAILING_INIT))
    output = project.run(2, "check")
    assert re.search(r"the controller's Pod/default/operator-\S+ fails: its init container fetch "
                     "exited with code 3; its last line: no such bucket", output)
    assert "PGHOST" not in output


def test_an_init_container_of_the_workload_is_named(project):
    pod = f"""{{apiVersion: v1, kind: Pod, metadata: {{name: app}},
        spec: {{restartPolicy: Never, {FAILING_INIT}}}}}"""
    project.configure(MARK, images=shell_image(project), apply=[project.write("pod.yaml", pod)],
                      **NEVER)
    assert ("Pod/default/app fails: its init container fetch exited with code 3; "
            "its last line: no such bucket") in project.run(3, "check")


def test_a_failed_pod_is_named_after_its_deletion_and_no_report_quotes_it(project):
    project.configure(
        "job work 'ttlSecondsAfterFinished: 0,'", apply=[project.write("trust.yaml", TRUST)],
        pod_stub=f"echo starting; echo unwelcome {PASSWORD}; exit 7", **NEVER)
    output = project.run(3, "try", "--json=result.json")
    assert re.search(r"Pod/default/work-\S+ fails: its container main exited with code 7", output)
    assert "PGHOST" not in output and "unwelcome" not in output
    report = (project.directory / "result.json").read_text()
    assert "exited with code 7" in report
    for file in [project.directory / "result.json", *project.directory.glob("schedules/1/*")]:
        assert "unwelcome" not in file.read_text(), file
        assert PASSWORD not in file.read_text(), file
    assert "its last line: unwelcome <redacted>" in project.run(3, "check")
