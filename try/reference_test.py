#!/usr/bin/python3
"""Tests `stopgap check`, the evidence of a failing reference run, and `stopgap record`.

    reference_test.py STOPGAP TRACER [--nightly]

--nightly builds chainsaw and kuttl, and records their tests.
"""

import json
import os
import pathlib
import re
import signal
import subprocess
import sys
import tempfile
import time
import unittest

import yaml

TREE = pathlib.Path(__file__).resolve().parents[1]
EXAMPLES = TREE / "examples/controllers"
sys.dont_write_bytecode = True
sys.path.insert(0, str(TREE / "tools"))
import browser  # noqa: E402
import cases  # noqa: E402
import shared_sandboxes  # noqa: E402
import try_setup  # noqa: E402

STOPGAP, TRACER = [os.path.abspath(sys.argv.pop(1)) for _ in range(2)]
NIGHTLY = "--nightly" in sys.argv
CONTROLLERS = str(TREE / ".stopgap/example-controllers")
HAS_SCRIPT = ["objects.exists(o, o.kind == 'ConfigMap' && o.metadata.name == 'backup')"]
TASK = {"apiVersion": "example.dev/v1", "kind": "Task", "metadata": {"name": "backup"},
        "spec": {"command": "save"}}
PASSWORD = "correct-horse-battery"
LOGIN = {"apiVersion": "v1", "kind": "Secret", "metadata": {"name": "login"},
         "stringData": {"key": PASSWORD}}

# Creates a Deployment with the Pod in $POD, and gives its Task the status STATUS.
DEPLOYING = """
task=$(kubectl get task backup -o 'jsonpath={.metadata.uid}')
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
kubectl patch task backup --subresource=status --type=merge -p '{"status": STATUS}'
exec sleep infinity
""".replace("PASSWORD", PASSWORD)
WAITING = DEPLOYING.replace(
    "STATUS", '{"phase": "Pending", "conditions": [{"type": "Ready", "status": "False"}]}')

# Counts for longer than a periodic change would be followed, and only then ends its Task.
COUNTING = """
report() { kubectl patch task backup --subresource=status --type=merge -p "{\\"status\\": $1}"; }
for count in $(seq 40); do
  report '{"phase": "Pending", "job": "'$count'"}'
  sleep 60
done
report '{"phase": "Done"}'
exec sleep infinity
"""


class ReferenceTestCase(unittest.TestCase):
    def setUp(self):
        self.root = pathlib.Path(self.enterContext(tempfile.TemporaryDirectory()))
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
        run = subprocess.run([STOPGAP, *arguments], cwd=self.root, text=True, check=False,
                             stdout=subprocess.PIPE, stderr=subprocess.STDOUT)
        self.assertEqual(run.returncode, code, run.stdout)
        return run.stdout


class CheckTest(ReferenceTestCase):
    def test_prints_the_writes_and_the_cost_and_pauses(self):
        self.configure(CONTROLLERS, "random-name", "--with-bug", apply=["task.yaml"])
        with subprocess.Popen([STOPGAP, "check", "--pause"], cwd=self.root, text=True,
                              stdout=subprocess.PIPE) as check:
            try:
                output = ""
                while "Ctrl-C" not in output and (line := check.stdout.readline()):
                    output += line
                self.assertIn("create Job default/backup-", output)
                self.assertEqual(subprocess.check_output(
                    ["kubectl", "--kubeconfig", re.search("KUBECONFIG=(.*)", output)[1],
                     "--cache-dir", self.root, "get", "jobs", "-o=jsonpath={..status.succeeded}"],
                    text=True), "1")
            finally:
                check.send_signal(signal.SIGINT)
            self.assertRegex(check.stdout.read(), r"verdict: ready for \d+ runs")
        self.assertEqual(check.returncode, 0)

    def test_an_unready_resource_leads_to_the_object_that_is_stuck(self):
        container = "{name: a, image: b, envFrom: [secretRef: {name: login}]}"
        for key, cause in (
                ("serviceAccountName", "which cannot create a Pod: the ServiceAccount absent does"),
                ("priorityClassName", "which cannot create a Pod: .*no PriorityClass with name"),
                ("hostname", r"which owns Pod/\S+, which cannot start: the Secret login does not")):
            self.configure("sh", "-c", WAITING, apply=["task.yaml"],
                           env=[f"POD={{{key}: absent, containers: [{container}]}}"])
            output = self.stopgap(3, "check")
            self.assertRegex(output, "problem: Task/default/backup did not become ready: .*; it "
                             r"owns Deployment/default/web, which owns ReplicaSet/\S+, " + cause)
            self.assertNotIn("add a rule", output)
        self.assertIn("saved schedules/3/reference.{html,log,objects.json,events.json}", output)
        self.assertIn("using <redacted>", self.read("schedules/3/reference.log"))
        self.assertIn('"Pending"', self.read("schedules/3/reference.objects.json"))
        event, = json.loads(self.read("schedules/3/reference.events.json"))["items"]
        self.assertEqual(event["message"], "waiting")
        for file in self.root.glob("schedules/3/*"):
            self.assertNotIn(PASSWORD, file.read_text(), file)
        page = browser.start()
        self.addCleanup(page.quit)
        page.get(f"file://{self.root}/schedules/3/reference.html")
        self.assertIn("create Deployment default/web", page.find_element("id", "cause").text)
        self.assertEqual(page.get_log("browser"), [])

    def test_a_counter_of_an_unready_resource_reaches_its_limit(self):
        self.configure("sh", "-c", COUNTING, apply=["task.yaml"], horizon="2m", timeout="10m",
                       expect=["Task: object.status.phase == 'Done'"])
        self.stopgap(0, "check")

    def test_a_status_or_the_children_are_confirmed(self):
        for status, shown, expected in (
                ('{"phase": "Up", "conditions": [{"type": "Synced", "status": "True"}]}',
                 "status.phase: Up, Synced=True", 'object.status.phase == "Up"'),
                ("null", "no status, child Deployment (Available)", 'o.kind == "Deployment"')):
            self.configure("sh", "-c", DEPLOYING.replace("STATUS", status), apply=["task.yaml"],
                           env=["POD={containers: [{name: a, image: b}]}"], expect=["Task: true"])
            self.assertIn(f"Task default/backup ended with  {shown}\n",
                          self.stopgap(0, "check", "--confirm"))
            self.assertIn(expected, self.read())
            self.stopgap(0, "check")

    def test_only_the_controllers_own_result_is_confirmed(self):
        self.write("web.yaml", """
            apiVersion: apps/v1
            kind: Deployment
            metadata: {name: web}
            spec:
              selector: {matchLabels: {a: b}}
              template: {metadata: {labels: {a: b}}, spec: {containers: [{name: a, image: b}]}}""")
        self.configure("sh", "-c", "kubectl set env deployment/web A=1; exec sleep infinity",
                       apply=["web.yaml"])
        self.stopgap(0, "check", "--confirm")
        expected, = yaml.safe_load(self.read())["expect"]
        self.assertIn("object.metadata.generation > 1", expected)
        self.stopgap(0, "check")
        self.configure("sh", "-c", "kubectl create configmap a; exec sleep infinity",
                       steps=[{"apply": "web.yaml"}], expect=["Pod: true"])
        self.assertIn("also holds without a controller", self.stopgap(3, "check"))

    def test_names_what_the_controller_could_not_reach(self):
        calls = """
            getent hosts kubernetes.default.svc
            curl -s example.org
            curl -s absolute.example.
            kubectl create service clusterip web --tcp=80
            curl -s "$(kubectl get service web -o 'jsonpath={.spec.clusterIP}')"
            """
        self.configure("sh", "-c", calls + WAITING, apply=["task.yaml"],
                       env=["POD={containers: [{name: a, image: b}]}"])
        for command in ["check"], ["try", "--max-runs=1"]:
            self.assertIn("reach absolute.example, example.org, port 80 of Service default/web; ",
                          self.stopgap(3, *command))

    def test_a_field_without_a_value_is_omitted(self):
        crd = yaml.safe_load((EXAMPLES / "crds.yaml").read_text())
        fields = crd["spec"]["versions"][0]["schema"]["openAPIV3Schema"]["properties"]
        fields["spec"]["properties"]["tls"] = {
            "type": "object", "properties": {"issuer": {"type": "string"}}}
        self.write("crd.yaml", crd)
        self.write("task.yaml", {**TASK, "spec": {"command": "save", "tls": None}})
        self.configure(CONTROLLERS, "random-name", apply=["task.yaml"], crds=["crd.yaml"])
        self.stopgap(0, "check")

    def test_try_saves_the_whole_log_of_a_controller_that_exits(self):
        self.configure("sh", "-c",
                       "seq 100; echo skipTLSVerify must be set; seq -f '  at %g' 30; exit 1")
        output = self.stopgap(2, "try")
        self.assertIn("the controller exited with code 1\n", output)
        self.assertIn("skipTLSVerify must be set\n", output)
        self.assertIn("1\n2\n3\n", self.read("schedules/1/reference.log"))

    def test_try_saves_an_interrupted_reference_run(self):
        marker = "touch started; while :; do kubectl get tasks; done"
        self.configure("sh", "-c", WAITING.replace("exec sleep infinity", marker), files=[".:rw"],
                       apply=["task.yaml"], env=["POD={containers: [{name: a, image: b}]}"])
        with subprocess.Popen([STOPGAP, "try"], cwd=self.root, text=True, stdout=subprocess.PIPE,
                              stderr=subprocess.STDOUT) as run:
            while run.poll() is None and not (self.root / "started").exists():
                time.sleep(0.05)
            run.send_signal(signal.SIGINT)
            output = run.stdout.read()
        self.assertEqual(run.returncode, 3, output)
        self.assertIn("saved schedules/1/reference.", output)
        self.assertIn("using <redacted>", self.read("schedules/1/reference.log"))
        self.assertIn('"Pending"', self.read("schedules/1/reference.objects.json"))
        self.assertRegex(output, r"when it was interrupted, it had made \d+ writes")

    def test_try_saves_the_log_of_a_webhook_that_does_not_start(self):
        self.write("login.yaml", LOGIN)
        self.configure("sh", "-c", f"seq 100; echo using {PASSWORD}; exit 1",
                       apply=[str(EXAMPLES / "webhook.yaml"), "login.yaml", "task.yaml"])
        self.assertRegex(self.stopgap(2, "try"), "(?s)no webhook at port 9443.*using <redacted>")
        self.assertRegex(self.read("schedules/1/set-up.log"), "(?s)1\n2\n3\n.*using <redacted>")

    def test_a_sample_that_the_controller_never_touches_is_a_problem(self):
        self.configure("sh", "-c", "kubectl create configmap backup; exec sleep infinity",
                       apply=["task.yaml"], expect=HAS_SCRIPT)
        self.assertIn("the controller never touches Task default/backup", self.stopgap(3, "try"))

    def test_a_write_to_a_namespace_gets_a_conflict(self):
        self.configure("sh", "-c", """kubectl get namespace default -o yaml |
            sed 's/^  labels:/&\\n    a: b/' | kubectl replace --validate=false -f -
            exec sleep infinity""")
        self.assertIn('"update Namespace default"', self.stopgap(1, "try", "--faults=conflict"))

    def test_the_files_of_the_image_are_read_only(self):
        self.write("source/kept", "")
        self.write("stopgap.yaml", {"processes": [{
            "command": ["sh", "-c", "ls /image; touch /image/marker"],
            "files": ["source:/image"]}]})
        self.assertRegex(self.stopgap(2, "check"), "(?s)kept.*Read-only file system")
        self.assertFalse((self.root / "source/marker").exists())


class RecordTest(ReferenceTestCase):
    def setUp(self):
        super().setUp()
        self.configure(CONTROLLERS, "early-release", "--with-bug", expect=HAS_SCRIPT,
                       apply=[str(EXAMPLES / "scripts.yaml")])

    def test_a_script_becomes_a_workload_that_finds_a_bug(self):
        output = self.stopgap(0, "record", "e2e", "--", "sh", "-ec", """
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
        self.assertIn("the top level is no longer a workload", output)
        task = "Task.example.dev/default/backup"
        self.assertEqual(yaml.safe_load(self.read())["workloads"], {"e2e": {
            "apply": ["stopgap-workloads/e2e/1.yaml"],
            "steps": [
                {"apply": "stopgap-workloads/e2e/2.yaml"},
                {"patch": {"object": task, "merge": {"spec": {"command": "x"}}}},
                {"patch": {"object": task, "merge": {"status": {"phase": "A"}}}},
                {"patch": {"object": "ConfigMap/default/notes",
                           "merge": {"data": {"a": None, "c": "d"}}}},
                {"delete": task}]}})
        self.assertIn("# Kept.", self.read())
        first = list(yaml.safe_load_all(self.read("stopgap-workloads/e2e/1.yaml")))
        self.assertEqual(first[1], {**TASK, "metadata": {"name": "backup", "namespace": "default"}})
        self.assertIn("Extra ConfigMap scripts/backup", self.stopgap(1, "try", "--faults=crash"))
        self.assertIn("exists", self.stopgap(2, "record", "e2e", "--", "true"))

    def test_an_owner_reference_holds_in_other_runs(self):
        self.stopgap(0, "record", "e2e", "--", "sh", "-ec", """
            kubectl create -f task.yaml
            uid=$(kubectl create configmap owner -o 'jsonpath={.metadata.uid}')
            owners='"ownerReferences": [{"apiVersion": "v1", "kind": "ConfigMap", "name": "owner",
                "uid": "'$uid'"}]'
            echo '{"apiVersion": "v1", "kind": "Secret", "metadata": {"name": "a", '$owners'}}' |
                kubectl create -f -
            kubectl patch task backup --type=merge -p '{"metadata": {'"$owners"'}}'
            echo '{"orphanDependents": true}' |
                kubectl delete --raw /api/v1/namespaces/default/configmaps/owner -f - && exit 1
            ! kubectl delete configmap owner --cascade=orphan""")
        self.expect("Secret: true", "Task: true")
        self.stopgap(0, "check", "--seed=2")

    def test_a_value_that_looks_like_an_expression_is_kept(self):
        self.stopgap(0, "record", "e2e", "--", "sh", "-ec", """
            kubectl create configmap text --from-literal='a=${cel: "<}'
            kubectl patch configmap text -p '{"data": {"b": "${cel: 1}"}}'
            kubectl create -f task.yaml""")
        data = '{"a": "${cel: \\"<}", "b": "${cel: 1}"}'
        self.expect(f"objects.exists(o, has(o.data) && o.data == {data})")
        self.stopgap(0, "check")

    def test_keeps_secrets_out_of_the_file_and_can_remove_a_finalizer(self):
        self.write("login.yaml", {**LOGIN, "metadata": {"name": "login", "finalizers": ["a.b/c"]}})
        self.write("job.yaml", {"apiVersion": "batch/v1", "kind": "Job", "metadata": {"name": "a"},
                                "spec": {"activeDeadlineSeconds": 2**53 + 1, "suspend": True,
                                         "template": {"spec": {
                                             "restartPolicy": "Never",
                                             "containers": [{"name": "a", "image": "b"}]}}}})
        self.stopgap(0, "record", "e2e", "--", "sh", "-ec", """
            kubectl create -f login.yaml -f task.yaml -f job.yaml
            kubectl patch secret login -p '{"data": {"key": "bmV3"}}'
            kubectl delete secret login --wait=false
            kubectl patch secret login --type=merge -p '{"metadata": {"finalizers": null}}'""")
        self.assertNotIn("bmV3", self.read())
        self.assertIn("bmV3", self.read("stopgap-workloads/e2e/2.yaml"))
        self.assertIn(str(2**53 + 1), self.read("stopgap-workloads/e2e/1.yaml"))

    def test_saves_only_the_clients_changes_to_the_controllers_secret(self):
        self.configure("sh", "-c", """kubectl create secret generic made --from-literal=user=a \\
            --from-literal=removed=b --from-literal=generated=c; exec sleep infinity""",
                       expect=["Secret: has(object.data.generated)"])
        merge = {"data": {"removed": None, "user": "bmV3"}}
        self.stopgap(0, "record", "e2e", "--", "kubectl", "patch", "secret", "made", "-p",
                     json.dumps(merge))
        self.expect("Secret: !has(object.data.removed)")
        self.stopgap(0, "check")
        self.assertEqual(yaml.safe_load(self.read("stopgap-workloads/e2e/1.yaml")), merge)
        self.write("stopgap-workloads/e2e/1.yaml", "")
        self.assertIn("1.yaml: expected a mapping", self.stopgap(2, "check"))

    def test_a_workload_that_cannot_run_again_is_reported(self):
        self.configure(CONTROLLERS, "retried-create")  # Its Job has a generateName.
        output = self.stopgap(3, "record", "e2e", "--", "sh", "-ec", """
            kubectl create -f task.yaml
            until kubectl get jobs | grep backup; do :; done
            kubectl delete jobs --all""")
        self.assertRegex(output, "(?s)there is no Job default/backup-.*The workload is saved")

    def test_a_failure_changes_no_file(self):
        self.configure("true", workloads={"b": {"apply": ["task.yaml"]}})
        self.assertIn("exists; remove it", self.stopgap(2, "record", "b", "--", "true"))
        self.configure(CONTROLLERS, "random-name")
        before = self.read()
        self.assertIn("lowercase", self.stopgap(2, "record", "A", "--", "true"))
        self.assertIn("expected a client", self.stopgap(2, "record", "a"))
        self.stopgap(1, "record", "a", "--", "sh", "-c", "kubectl apply -f task.yaml; false")
        self.assertEqual(self.read(), before)
        self.assertFalse((self.root / "stopgap-workloads").exists())

    def test_a_client_waits_for_a_long_timer_in_little_real_time(self):
        self.configure("sh", "-c", """kubectl wait --for=create task/backup --timeout=24h
            sleep 600; kubectl create configmap late; exec sleep infinity""",
                       expect=["objects.exists(o, o.metadata.name == 'late')"],
                       rules=[{"match": {"check": ["unready"]}, "action": "ignore",
                               "reason": "It only waits for the Task."}])
        self.stopgap(0, "record", "a", "--", "sh", "-ec", """kubectl create -f task.yaml
            kubectl wait --for=create configmap/late --timeout=120s""")


class TestRunnersTest(ReferenceTestCase):
    def record(self, *command):
        self.configure(CONTROLLERS, "early-release", "--with-bug", expect=HAS_SCRIPT,
                       apply=[str(EXAMPLES / "scripts.yaml")])
        self.stopgap(0, "record", "e2e", "--", *command)
        self.assertIn('merge: {"spec":{"command":"new"}}', self.read())
        self.assertIn("Extra ConfigMap scripts/backup", self.stopgap(1, "try", "--faults=crash"))

    def build(self, module, package):
        subprocess.run([TREE / "tools/install", "go"], check=True)
        source = json.loads(subprocess.check_output(
            [TREE / "tools/go", "mod", "download", "-json", module], cwd=self.root))["Dir"]
        subprocess.run([TREE / "tools/go", "-C", source, "build", "-o", self.root / "runner",
                        package], check=True)
        return "./runner"

    @staticmethod
    def script(command):
        return {"apiVersion": "v1", "kind": "ConfigMap", "data": {"command": command},
                "metadata": {"name": "backup", "namespace": "scripts"}}

    def test_chainsaw(self):
        self.write("e2e/chainsaw-test.yaml", {
            "apiVersion": "chainsaw.kyverno.io/v1alpha1", "kind": "Test",
            "metadata": {"name": "update"}, "spec": {"steps": [{"try": [
                {"apply": {"resource": TASK}}, {"assert": {"resource": self.script("save")}},
                {"apply": {"resource": {**TASK, "spec": {"command": "new"}}}}]}]}})
        self.record(self.build("github.com/kyverno/chainsaw@v0.2.15", "."), "test", "e2e")

    def test_kuttl(self):
        self.write("e2e/update/0-create.yaml", TASK)
        self.write("e2e/update/0-assert.yaml", self.script("save"))
        self.write("e2e/update/1-update.yaml", {**TASK, "spec": {"command": "new"}})
        self.record(self.build("github.com/kudobuilder/kuttl@v0.26.0", "./cmd/kubectl-kuttl"),
                    "test", "e2e")


def load_tests(loader, tests, _):
    """Selects either the nightly cases or the others, or those named in the remaining arguments."""
    if names := [name for name in sys.argv[1:] if name != "--nightly"]:
        return loader.loadTestsFromNames(names, sys.modules[__name__])
    return unittest.TestSuite(test for suite in tests for test in suite
                              if isinstance(test, TestRunnersTest) == NIGHTLY)


if __name__ == "__main__":
    try_setup.prepare(TRACER, "example-controllers")
    shared_sandboxes.start()
    subprocess.run([TREE / "tools/install", "kubectl"], check=True)
    os.environ["PATH"] = f"{TREE}/.stopgap/kubectl/bin:{os.environ['PATH']}"
    cases.main()
