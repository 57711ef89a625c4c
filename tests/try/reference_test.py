"""Tests `stopgap check`, the evidence of a failing reference run, and `stopgap record`."""

import json
import os
import re
import signal
import subprocess
import time

import pytest
import yaml

from support import TREE
from support.programs import running

pytestmark = [pytest.mark.usefixtures("shared_sandbox"), pytest.mark.installs("full-test")]

EXAMPLES = TREE / "examples/controllers"

CONTROLLERS = str(TREE / ".stopgap/example-controllers")
HAS_SCRIPT = ["objects.exists(o, o.kind == 'ConfigMap' && o.metadata.name == 'backup')"]
TASK = {"apiVersion": "example.dev/v1", "kind": "Task", "metadata": {"name": "backup"},
        "spec": {"command": "save"}}
PASSWORD = "correct-horse-battery"
LOGIN = {"apiVersion": "v1", "kind": "Secret", "metadata": {"name": "login"},
         "stringData": {"key": PASSWORD}}

# Defines `report STATUS` for the Task. kubectl takes ten times as long to start as curl.
REPORTING = """
server=$(grep -o 'https://[0-9.:]*' "$KUBECONFIG")
url=http://${server#https://}/apis/example.dev/v1/namespaces/default/tasks/backup
report() {
  curl -sS -o /dev/null -X PATCH -H 'Content-Type: application/merge-patch+json' \\
    -d "{\\"status\\": $1}" "$url/status"
}
"""

# Creates a Deployment with the Pod in $POD, and gives its Task the status STATUS.
DEPLOYING = REPORTING + """
task=$(curl -sS "$url?pretty=false" | grep -o '"uid":"[^"]*"' | cut -d '"' -f 4)
owner="{apiVersion: example.dev/v1, kind: Task, name: backup, uid: $task}"
kubectl create --validate=false -f - <<END
apiVersion: v1
kind: List
items:
- apiVersion: apps/v1
  kind: Deployment
  metadata: {name: web, ownerReferences: [$owner]}
  spec:
    selector: {matchLabels: {a: b}}
    template: {metadata: {labels: {a: b}}, spec: $POD}
- {apiVersion: v1, kind: Event, metadata: {name: e}, message: waiting,
   involvedObject: {namespace: default}}
- {apiVersion: v1, kind: Secret, metadata: {name: made}, stringData: {key: PASSWORD}}
END
echo using PASSWORD
report 'STATUS'
exec sleep infinity
""".replace("PASSWORD", PASSWORD)
WAITING = DEPLOYING.replace(
    "STATUS", '{"phase": "Pending", "conditions": [{"type": "Ready", "status": "False"}]}')

# Counts for longer than a periodic change would be followed, and only then ends its Task.
COUNTING = REPORTING + """
for count in $(seq 40); do
  report '{"phase": "Pending", "job": "'$count'"}'
  sleep 60
done
report '{"phase": "Done"}'
exec sleep infinity
"""


class Project:
    """A directory with a project file and a sample."""

    def __init__(self, program, root):
        self.program, self.root = program, root
        self.write("task.yaml", TASK)

    def write(self, name, content):
        (self.root / name).parent.mkdir(parents=True, exist_ok=True)
        (self.root / name).write_text(content if isinstance(content, str) else yaml.dump(content))

    def read(self, name="stopgap.yaml"):
        return (self.root / name).read_text()

    def expect(self, *expressions):
        config = yaml.safe_load(self.read())
        self.write("stopgap.yaml", {**config, "expect": [*config.get("expect", []), *expressions]})

    def configure(self, *command, files=(), **settings):
        self.write("stopgap.yaml", "# Kept.\n" + yaml.dump({
            "processes": [{"command": list(command), "files": list(files)}],
            "crds": [str(EXAMPLES / "crds.yaml")], **settings}))

    def stopgap(self, code, *arguments):
        run = subprocess.run([self.program, *arguments], cwd=self.root, text=True, check=False,
                             stdout=subprocess.PIPE, stderr=subprocess.STDOUT)
        assert run.returncode == code, run.stdout
        return run.stdout


@pytest.fixture
def project(try_program, directory, monkeypatch):
    monkeypatch.setenv("PATH", f"{TREE}/.stopgap/kubectl/bin", prepend=os.pathsep)
    return Project(try_program, directory)


class TestCheck:
    def test_prints_the_writes_and_the_cost_and_pauses(self, project):
        project.configure(CONTROLLERS, "random-name", "--with-bug", apply=["task.yaml"])
        with running([project.program, "check", "--pause"], cwd=project.root, text=True,
                     stdout=subprocess.PIPE) as check:
            try:
                output = ""
                while "Ctrl-C" not in output and (line := check.stdout.readline()):
                    output += line
                assert "create Job default/backup-" in output
                assert (
                    subprocess.check_output(
                        [
                            "kubectl", "--kubeconfig", re.search("KUBECONFIG=(.*)", output)[1],
                            "--cache-dir", project.root, "get", "jobs",
                            "-o=jsonpath={..status.succeeded}"],
                        text=True)
                    == "1")
            finally:
                check.send_signal(signal.SIGINT)
            assert re.search(r"verdict: ready for \d+ runs", check.stdout.read())
        assert check.returncode == 0

    @pytest.mark.nightly(stage="try")
    def test_an_unready_resource_leads_to_the_object_that_is_stuck(self, project, chromium):
        container = "{name: a, image: b, envFrom: [secretRef: {name: login}]}"
        for key, cause in (
                ("serviceAccountName", "which cannot create a Pod: the ServiceAccount absent does"),
                ("priorityClassName", "which cannot create a Pod: .*no PriorityClass with name"),
                ("hostname", r"which owns Pod/\S+, which cannot start: the Secret login does not")):
            project.configure("sh", "-c", WAITING, apply=["task.yaml"],
                              env=[f"POD={{{key}: absent, containers: [{container}]}}"])
            output = project.stopgap(3, "check")
            assert re.search(
                "problem: Task/default/backup did not become ready: .*; it "
                r"owns Deployment/default/web, which owns ReplicaSet/\S+, " + cause, output)
            assert "add a rule" not in output
        assert "saved schedules/3/reference.{html,log,objects.json,events.json}" in output
        assert "using <redacted>" in project.read("schedules/3/reference.log")
        assert '"Pending"' in project.read("schedules/3/reference.objects.json")
        event, = json.loads(project.read("schedules/3/reference.events.json"))["items"]
        assert event["message"] == "waiting"
        for file in project.root.glob("schedules/3/*"):
            assert PASSWORD not in file.read_text(), file
        chromium.get(f"file://{project.root}/schedules/3/reference.html")
        assert "create Deployment default/web" in chromium.find_element("id", "cause").text
        assert chromium.get_log("browser") == []

    def test_a_counter_of_an_unready_resource_reaches_its_limit(self, project):
        project.configure("sh", "-c", COUNTING, apply=["task.yaml"], horizon="2m", timeout="10m",
                          expect=["Task: object.status.phase == 'Done'"])
        project.stopgap(0, "check")

    def test_a_status_or_the_children_are_confirmed(self, project):
        for status, shown, expected in (
                ('{"phase": "Up", "conditions": [{"type": "Synced", "status": "True"}]}',
                 "status.phase: Up, Synced=True", 'object.status.phase == "Up"'),
                ("null", "no status, child Deployment (Available)", 'o.kind == "Deployment"')):
            project.configure(
                "sh", "-c", DEPLOYING.replace("STATUS", status), apply=["task.yaml"],
                env=["POD={containers: [{name: a, image: b}]}"], expect=["Task: true"])
            assert f"Task default/backup ended with  {shown}\n" in project.stopgap(
                0, "check", "--confirm")
            assert expected in project.read()
            project.stopgap(0, "check")

    def test_only_the_controllers_own_result_is_confirmed(self, project):
        project.write("web.yaml", """
            apiVersion: apps/v1
            kind: Deployment
            metadata: {name: web}
            spec:
              selector: {matchLabels: {a: b}}
              template: {metadata: {labels: {a: b}}, spec: {containers: [{name: a, image: b}]}}""")
        project.configure("sh", "-c", "kubectl set env deployment/web A=1; exec sleep infinity",
                          apply=["web.yaml"])
        project.stopgap(0, "check", "--confirm")
        expected, = yaml.safe_load(project.read())["expect"]
        assert "object.metadata.generation > 1" in expected
        project.stopgap(0, "check")
        project.configure("sh", "-c", "kubectl create configmap a; exec sleep infinity",
                          steps=[{"apply": "web.yaml"}], expect=["Pod: true"])
        assert "also holds without a controller" in project.stopgap(3, "check")

    def test_names_what_the_controller_could_not_reach(self, project):
        calls = """
            getent hosts kubernetes.default.svc
            curl -s example.org
            curl -s absolute.example.
            kubectl create service clusterip web --tcp=80
            curl -s "$(kubectl get service web -o 'jsonpath={.spec.clusterIP}')"
            """
        project.configure("sh", "-c", calls + WAITING, apply=["task.yaml"],
                          env=["POD={containers: [{name: a, image: b}]}"])
        for command in ["check"], ["try", "--max-runs=1"]:
            output = project.stopgap(3, *command)
            for server in ("absolute.example", "example.org", "Service default/web"):
                assert f"could not reach port 80 of {server} (HTTP)" in output
            assert "of kubernetes.default.svc" not in output

    def test_a_field_without_a_value_is_omitted(self, project):
        crd = yaml.safe_load((EXAMPLES / "crds.yaml").read_text())
        fields = crd["spec"]["versions"][0]["schema"]["openAPIV3Schema"]["properties"]
        fields["spec"]["properties"]["tls"] = {
            "type": "object", "properties": {"issuer": {"type": "string"}}}
        project.write("crd.yaml", crd)
        project.write("task.yaml", {**TASK, "spec": {"command": "save", "tls": None}})
        project.configure(CONTROLLERS, "random-name", apply=["task.yaml"], crds=["crd.yaml"])
        project.stopgap(0, "check")

    def test_only_check_saves_the_whole_log_of_a_controller_that_exits(self, project):
        project.configure("sh", "-c",
                          "seq 100; echo skipTLSVerify must be set; seq -f '  at %g' 30; exit 1")
        output = project.stopgap(2, "try")
        assert "the controller exited with code 1\n" in output
        assert "skipTLSVerify" not in output
        assert list(project.root.glob("schedules/1/*.log")) == []
        assert "skipTLSVerify must be set\n" in project.stopgap(2, "check")
        assert "1\n2\n3\n" in project.read("schedules/2/reference.log")

    def test_try_saves_an_interrupted_reference_run(self, project):
        marker = "touch started; while :; do kubectl get tasks; done"
        project.configure(
            "sh", "-c", WAITING.replace("exec sleep infinity", marker), files=[".:rw"],
            apply=["task.yaml"], env=["POD={containers: [{name: a, image: b}]}"])
        with running([project.program, "try"], cwd=project.root, text=True, stdout=subprocess.PIPE,
                     stderr=subprocess.STDOUT) as run:
            while run.poll() is None and not (project.root / "started").exists():
                time.sleep(0.05)
            run.send_signal(signal.SIGINT)
            output = run.stdout.read()
        assert run.returncode == 3, output
        assert "saved schedules/1/reference." in output
        assert "Task" in project.read("schedules/1/reference.html")
        assert re.search(r"when it was interrupted, it had made \d+ writes", output)

    def test_check_saves_the_log_of_a_webhook_that_does_not_start(self, project):
        project.write("login.yaml", LOGIN)
        project.configure("sh", "-c", f"seq 100; echo using {PASSWORD}; exit 1",
                          apply=[str(EXAMPLES / "webhook.yaml"), "login.yaml", "task.yaml"])
        assert re.search("(?s)no webhook at port 9443.*using <redacted>",
                         project.stopgap(2, "check"))
        assert re.search("(?s)1\n2\n3\n.*using <redacted>", project.read("schedules/1/set-up.log"))

    def test_a_sample_that_the_controller_never_touches_is_a_problem(self, project):
        project.configure("sh", "-c", "kubectl create configmap backup; exec sleep infinity",
                          apply=["task.yaml"], expect=HAS_SCRIPT)
        assert "the controller never touches Task default/backup" in project.stopgap(3, "try")

    def test_a_write_to_a_namespace_gets_a_conflict(self, project):
        project.configure("sh", "-c", """kubectl get namespace default -o yaml |
            sed 's/^  labels:/&\\n    a: b/' | kubectl replace --validate=false -f -
            exec sleep infinity""")
        assert '"Namespace sets `' in project.stopgap(1, "try", "--faults=conflict")

    def test_the_files_of_the_image_are_read_only(self, project):
        project.write("source/kept", "")
        project.write("stopgap.yaml", {"processes": [{
            "command": ["sh", "-c", "ls /image; touch /image/marker"],
            "files": ["source:/image"]}]})
        assert re.search("(?s)kept.*Read-only file system", project.stopgap(2, "check"))
        assert not (project.root / "source/marker").exists()


class TestRecord:
    @pytest.fixture(autouse=True)
    def set_up(self, project):
        project.configure(CONTROLLERS, "early-release", "--with-bug", expect=HAS_SCRIPT,
                          apply=[str(EXAMPLES / "scripts.yaml")])

    @pytest.mark.nightly(stage="try")
    def test_a_script_becomes_a_workload_that_finds_a_bug(self, project):
        project.write("stopgap.yaml", project.read() + yaml.dump({"rules": [{
            "match": {"check": ["edits"]}, "action": "ignore", "reason": "A Task runs once."}]}))
        output = project.stopgap(0, "record", "e2e", "--", "sh", "-ec", """
            kubectl create configmap notes --from-literal=a=b
            kubectl get crd,namespaces
            kubectl apply -f task.yaml
            kubectl wait --for=create configmap/backup -n scripts --timeout=20s
            kubectl create configmap later
            kubectl apply --dry-run=server -f task.yaml
            kubectl create configmap later 2>/dev/null && exit 1
            kubectl patch task backup --type=json \\
                -p '[{"op": "add", "path": "/spec/command", "value": "x"}]'
            kubectl patch task backup --subresource=status --type=merge \\
                -p '{"status": {"phase": "A"}}'
            kubectl get configmap notes -o yaml | sed 's/  a: b/  c: d/' | kubectl replace -f -
            kubectl delete task backup --timeout=20s
            kubectl get --token=other tasks 2>/dev/null && exit 1 || true""")
        assert "the top level is no longer a workload" in output
        task = "Task.example.dev/default/backup"
        assert yaml.safe_load(project.read())["workloads"] == {
            "e2e": {
                "apply": ["stopgap-workloads/e2e/1.yaml"],
                "steps": [
                    {"apply": "stopgap-workloads/e2e/2.yaml"},
                    {"patch": {"object": task, "merge": {"spec": {"command": "x"}}}},
                    {"patch": {"object": task, "merge": {"status": {"phase": "A"}}}},
                    {
                        "patch": {
                            "object": "ConfigMap/default/notes",
                            "merge": {"data": {"a": None, "c": "d"}}}},
                    {"delete": task}]}}
        assert "# Kept." in project.read()
        first = list(yaml.safe_load_all(project.read("stopgap-workloads/e2e/1.yaml")))
        assert first[1] == {**TASK, "metadata": {"name": "backup", "namespace": "default"}}
        assert "Extra ConfigMap scripts/backup" in project.stopgap(1, "try", "--faults=crash")
        assert "exists" in project.stopgap(2, "record", "e2e", "--", "true")

    @pytest.mark.nightly(stage="try")
    def test_an_owner_reference_holds_in_other_runs(self, project):
        project.stopgap(0, "record", "e2e", "--", "sh", "-ec", """
            kubectl create -f task.yaml
            uid=$(kubectl create configmap owner -o 'jsonpath={.metadata.uid}')
            owners='"ownerReferences": [{"apiVersion": "v1", "kind": "ConfigMap", "name": "owner",
                "uid": "'$uid'"}]'
            echo '{"apiVersion": "v1", "kind": "Secret", "metadata": {"name": "a", '$owners'}}' |
                kubectl create -f -
            kubectl patch task backup --type=merge -p '{"metadata": {'"$owners"'}}'
            kubectl delete configmap owner --cascade=orphan""")
        project.expect("Secret: true", "Task: true")
        project.stopgap(0, "check", "--seed=2")

    @pytest.mark.nightly(stage="try")
    def test_a_value_that_looks_like_an_expression_is_kept(self, project):
        project.stopgap(0, "record", "e2e", "--", "sh", "-ec", """
            kubectl create configmap text --from-literal='a=${cel: "<}'
            kubectl patch configmap text -p '{"data": {"b": "${cel: 1}"}}'
            kubectl create -f task.yaml""")
        data = '{"a": "${cel: \\"<}", "b": "${cel: 1}"}'
        project.expect(f"objects.exists(o, has(o.data) && o.data == {data})")
        project.stopgap(0, "check")

    def test_keeps_secrets_out_of_the_file_and_can_remove_a_finalizer(self, project):
        project.write(
            "login.yaml", {**LOGIN, "metadata": {"name": "login", "finalizers": ["a.b/c"]}})
        project.write(
            "job.yaml",
            {
                "apiVersion": "batch/v1", "kind": "Job", "metadata": {"name": "a"},
                "spec": {
                    "activeDeadlineSeconds": 2**53 + 1, "suspend": True,
                    "template": {
                        "spec": {
                            "restartPolicy": "Never",
                            "containers": [{"name": "a", "image": "b"}]}}}})
        project.stopgap(0, "record", "e2e", "--", "sh", "-ec", """
            kubectl create -f login.yaml -f task.yaml -f job.yaml
            kubectl patch secret login -p '{"data": {"key": "bmV3"}}'
            kubectl delete secret login --wait=false
            kubectl patch secret login --type=merge -p '{"metadata": {"finalizers": null}}'""")
        assert "bmV3" not in project.read()
        assert "bmV3" in project.read("stopgap-workloads/e2e/2.yaml")
        assert str(2**53 + 1) in project.read("stopgap-workloads/e2e/1.yaml")

    def test_saves_only_the_clients_changes_to_the_controllers_secret(self, project):
        project.configure("sh", "-c", """kubectl create secret generic made --from-literal=user=a \\
            --from-literal=removed=b --from-literal=generated=c; exec sleep infinity""",
                          expect=["Secret: has(object.data.generated)"])
        merge = {"data": {"removed": None, "user": "bmV3"}}
        project.stopgap(0, "record", "e2e", "--", "kubectl", "patch", "secret", "made", "-p",
                        json.dumps(merge))
        project.expect("Secret: !has(object.data.removed)")
        project.stopgap(0, "check")
        assert yaml.safe_load(project.read("stopgap-workloads/e2e/1.yaml")) == merge
        project.write("stopgap-workloads/e2e/1.yaml", "")
        assert "1.yaml: expected a mapping" in project.stopgap(2, "check")

    def test_a_workload_that_cannot_run_again_is_reported(self, project):
        project.configure(CONTROLLERS, "retried-create")  # Its Job has a generateName.
        output = project.stopgap(3, "record", "e2e", "--", "sh", "-ec", """
            kubectl create -f task.yaml
            until kubectl get jobs | grep backup; do :; done
            kubectl delete jobs --all""")
        assert re.search("(?s)there is no Job default/backup-.*The workload is saved", output)

    def test_a_failure_changes_no_file(self, project):
        project.configure("true", workloads={"b": {"apply": ["task.yaml"]}})
        assert "exists; remove it" in project.stopgap(2, "record", "b", "--", "true")
        project.configure(CONTROLLERS, "random-name")
        before = project.read()
        assert "lowercase" in project.stopgap(2, "record", "A", "--", "true")
        assert "expected a client" in project.stopgap(2, "record", "a")
        project.stopgap(1, "record", "a", "--", "sh", "-c", "kubectl apply -f task.yaml; false")
        assert project.read() == before
        assert not (project.root / "stopgap-workloads").exists()

    def test_a_client_waits_for_a_long_timer_in_little_real_time(self, project):
        project.configure("sh", "-c", """kubectl wait --for=create task/backup --timeout=24h
            sleep 600; kubectl create configmap late; exec sleep infinity""",
                          expect=["objects.exists(o, o.metadata.name == 'late')"],
                          rules=[{"match": {"check": ["unready"]}, "action": "ignore",
                                  "reason": "It only waits for the Task."}])
        project.stopgap(0, "record", "a", "--", "sh", "-ec", """kubectl create -f task.yaml
            kubectl wait --for=create configmap/late --timeout=120s""")


@pytest.mark.nightly(stage="try")
@pytest.mark.usefixtures("network")
class TestRunners:
    """Builds chainsaw and kuttl, and records their tests."""

    def record(self, project, *command):
        project.configure(CONTROLLERS, "early-release", "--with-bug", expect=HAS_SCRIPT,
                          apply=[str(EXAMPLES / "scripts.yaml")])
        project.stopgap(0, "record", "e2e", "--", *command)
        assert 'merge: {"spec":{"command":"new"}}' in project.read()
        assert "Extra ConfigMap scripts/backup" in project.stopgap(1, "try", "--faults=crash")

    def build(self, project, module, package):
        source = json.loads(subprocess.check_output(
            [TREE / "tools/go", "mod", "download", "-json", module], cwd=project.root))["Dir"]
        subprocess.run([TREE / "tools/go", "-C", source, "build", "-o", project.root / "runner",
                        package], check=True)
        return "./runner"

    @staticmethod
    def script(command):
        return {"apiVersion": "v1", "kind": "ConfigMap", "data": {"command": command},
                "metadata": {"name": "backup", "namespace": "scripts"}}

    def test_chainsaw(self, project):
        project.write("e2e/chainsaw-test.yaml", {
            "apiVersion": "chainsaw.kyverno.io/v1alpha1", "kind": "Test",
            "metadata": {"name": "update"}, "spec": {"steps": [{"try": [
                {"apply": {"resource": TASK}}, {"assert": {"resource": self.script("save")}},
                {"apply": {"resource": {**TASK, "spec": {"command": "new"}}}}]}]}})
        self.record(
            project, self.build(project, "github.com/kyverno/chainsaw@v0.2.15", "."), "test", "e2e")

    def test_kuttl(self, project):
        project.write("e2e/update/0-create.yaml", TASK)
        project.write("e2e/update/0-assert.yaml", self.script("save"))
        project.write("e2e/update/1-update.yaml", {**TASK, "spec": {"command": "new"}})
        self.record(
            project,
            self.build(project, "github.com/kudobuilder/kuttl@v0.26.0", "./cmd/kubectl-kuttl"),
            "test", "e2e")
