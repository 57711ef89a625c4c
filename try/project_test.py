#!/usr/bin/python3
"""Tests `stopgap init`, and `stopgap try` with a project file.

    project_test.py STOPGAP TRACER FAKE_SANDBOX
    project_test.py STOPGAP TRACER --nightly

Most cases use the scripted controllers of try/testing/fake_sandbox.cc.
The others need an API server.
"""

import json
import os
import pathlib
import pty
import re
import shlex
import signal
import subprocess
import sys
import tempfile
import time
import unittest

import jsonschema
import junitparser
import yaml

TREE = pathlib.Path(__file__).resolve().parents[1]
sys.dont_write_bytecode = True
sys.path.insert(0, str(TREE / "tools"))
import cases  # noqa: E402
import shared_sandboxes  # noqa: E402
import try_setup  # noqa: E402

NIGHTLY = sys.argv[3] == "--nightly"
STOPGAP, TRACER, FAKE_SANDBOX = [os.path.abspath(sys.argv.pop(1)) for _ in range(3)]
CONTROLLERS = str(TREE / ".stopgap/example-controllers")
SCHEMA = json.loads(subprocess.check_output([STOPGAP, "init", "--schema"]))
CRD = (TREE / "examples/controllers/crds.yaml").read_text("utf-8")
TASK = "{apiVersion: example.dev/v1, kind: Task, metadata: {name: backup}, spec: {command: save}}"
MAIN = "package main\nfunc main() { run() }"
GOOD = "processes: [{command: [good]}]\n"
NEVER = "rules:\n- {match: {check: [state], fault: [%s]}, action: fail, reason: Why not}"

OPERATOR = """\
apiVersion: v1
kind: ServiceAccount
metadata: {name: operator, namespace: system}
---
apiVersion: rbac.authorization.k8s.io/v1
kind: ClusterRole
metadata: {name: operator}
rules: [{apiGroups: ["", batch, example.dev], resources: ["*"], verbs: ["*"]}]
---
apiVersion: rbac.authorization.k8s.io/v1
kind: ClusterRoleBinding
metadata: {name: operator}
roleRef: {apiGroup: rbac.authorization.k8s.io, kind: ClusterRole, name: operator}
subjects: [{kind: ServiceAccount, name: operator, namespace: system}]
---
apiVersion: apps/v1
kind: Deployment
metadata: {name: operator, namespace: system}
spec:
  selector: {matchLabels: {app: operator}}
  template:
    metadata: {labels: {app: operator}}
    spec:
      serviceAccountName: operator
      containers: [{name: manager, image: operator, command: [/manager], args: ARGS}]
"""
KUBEBUILDER = {
    "go.mod": "module example.dev/operator",
    "cmd/main.go": MAIN,
    "Dockerfile": "RUN go build -a -o manager cmd/main.go",
    "config/crd/tasks.yaml": CRD,
    "config/crd/kustomization.yaml": "resources: [tasks.yaml]",
    "config/default/operator.yaml": OPERATOR.replace("ARGS", "[random-name, --with-bug]"),
    "config/default/kustomization.yaml":
        "{namespace: tasks, namePrefix: task-, resources: [../crd, operator.yaml]}",
    "config/samples/a.yaml": TASK.replace("command", "cmd"),
    "config/samples/b.yaml": TASK.replace("v1", "v0").replace("backup", "old"),
    "config/samples/task.yaml": "# A sample.\n" + TASK[:-1] + ", status: {}}",
}
CHART = {
    "chart/Chart.yaml": "{apiVersion: v2, name: tasks, version: 1.0.0, kubeVersion: '>=1.34.0'}",
    "chart/values.yaml": "args: [early-release]",
    "chart/crds/tasks.yaml": CRD,
    "chart/templates/operator.yaml": OPERATOR.replace("ARGS", "{{ toJson .Values.args }}").replace(
        "system", "'{{ .Release.Namespace }}'"),
    "examples/task.yaml":
        "{apiVersion: v1, kind: Namespace, metadata: {name: scripts}}\n---\n" + TASK,
}


class ProjectTestCase(unittest.TestCase):
    fake = True

    def setUp(self):
        temporary = tempfile.TemporaryDirectory()
        self.addCleanup(temporary.cleanup)
        self.root = pathlib.Path(temporary.name)
        self.environment = dict(os.environ, STOPGAP_ROOT=str(TREE))
        if self.fake:
            # Keeps each `open` request, and the rendered bundle.
            self.write({".sandbox": f"""#!/bin/sh
                while IFS= read -r line; do
                  case $line in '{{"open"'*)
                    printf '%s\\n' "$line" >>.opened
                    cat $(printf %s "$line" | grep -o '[^"]*/bundle.yaml') </dev/null >.bundle
                  esac
                  printf '%s\\n' "$line"
                done | '{FAKE_SANDBOX}' "$@"
                """})
            (self.root / ".sandbox").chmod(0o755)
            self.environment["STOPGAP_SANDBOX"] = str(self.root / ".sandbox")

    def write(self, files):
        for name, text in files.items():
            (self.root / name).parent.mkdir(parents=True, exist_ok=True)
            (self.root / name).write_text(text, "utf-8")

    def read(self, name="stopgap.yaml"):
        return (self.root / name).read_text("utf-8")

    def edit(self, old, new):
        self.assertIn(old, self.read())
        self.write({"stopgap.yaml": self.read().replace(old, new)})

    def stopgap(self, code, *arguments):
        """Checks the exit code and returns the output."""
        run = subprocess.run([STOPGAP, *arguments], cwd=self.root, env=self.environment, text=True,
                             check=False, stdin=subprocess.DEVNULL, stdout=subprocess.PIPE,
                             stderr=subprocess.STDOUT)
        self.assertEqual(run.returncode, code, run.stdout)
        return run.stdout

    def assert_printed_replay_is_exact(self, output):
        command = re.findall(re.escape(STOPGAP) + " replay .*", output)[-1]
        run = subprocess.run(["bash", "-c", command], cwd=self.root, env=self.environment,
                             text=True, check=False, capture_output=True)
        self.assertIn("1 bug; reproduced exactly", run.stdout, f"{command}\n{run.stderr}")

    def opened(self, config, *arguments):
        """Returns the Campaign of each workload. The controller exits, which saves the runs."""
        self.write({"stopgap.yaml": config, ".opened": ""})
        self.stopgap(2, "try", *arguments, "--", "exits")
        return [json.loads(line)["open"]["campaign"]
                for line in self.read(".opened").splitlines()]

    def on_terminal(self, answers, *arguments):
        """Types the answers, and returns the exit code."""
        keyboard, terminal = pty.openpty()
        for descriptor in (keyboard, terminal):
            self.addCleanup(os.close, descriptor)
        os.write(keyboard, answers.encode())
        return subprocess.run([STOPGAP, *arguments], cwd=self.root, env=self.environment,
                              stdin=terminal, stderr=terminal, stdout=subprocess.DEVNULL,
                              check=False).returncode

    def init(self, files, *arguments):
        self.write(files)
        output = self.stopgap(0, "init", "--no-check", "--force", *arguments)
        config = yaml.safe_load(self.read())
        jsonschema.validate(config, SCHEMA)
        return config, output


class FileTest(ProjectTestCase):
    def test_schema_errors_have_a_line_and_a_remedy(self):
        for text, message in (
                ("[]", "1: expected a mapping, got a list"),
                ("processes: [{}]", "1: processes[0]: the key command is missing. The program"),
                (GOOD + "invariants: []", "2: invariants: unknown key; did you mean invariant?"),
                (GOOD + "allow-host-network: true", "2: allow-host-network: unknown key"),
                ("processes:\n- command: a", "2: processes[0].command: expected a list, got a str"),
                ("processes: [{command: []}]", "1: processes[0].command: must not be empty"),
                (GOOD + "env: [KUBECONFIG]", '2: env[0]: "KUBECONFIG" is not allowed.'),
                (GOOD + "states-max: 0", "2: states-max: expected an integer from 1 to 1000000"),
                (GOOD + "horizon: 1d", "2: horizon: expected a duration such as 1m30s, from 1s"),
                (GOOD + "horizon: 10", "2: horizon: expected a duration such as 1m30s"),
                (GOOD + "app_stub: a", "2: app_stub: unknown key; did you mean app-stub?"),
                (GOOD + "thorough: 1", "2: thorough: expected a boolean, got an integer"),
                (GOOD + "service-account: a", '2: service-account: "a" is malformed'),
                (GOOD + "install: {}", "2: install: expected exactly one of kustomize, helm"),
                (GOOD + "workloads: {a: {build: b}}", "2: workloads.a.build: is allowed only at"),
                (GOOD + "env:\n- A\n- 1", "4: env[1]: expected a string, got an integer (put it"),
                (GOOD + "workloads:\n  A: {}", '3: workloads.A: "A" is malformed. A workload'),
                (GOOD + "workloads:\n  a:\n    sampel: b", "4: workloads.a.sampel: unknown key"),
                (GOOD + "kubernetes: latest", "2: kubernetes: expected"),
                (GOOD + "workloads: {a: {steps: [{delete: a/b, advance: 1h}]}}",
                 "2: workloads.a.steps[0]: expected exactly one of apply, patch"),
                (GOOD + "rules:\n- match: {}", "3: rules[0]: the key action is missing")):
            with self.subTest(text):
                self.write({"stopgap.yaml": text})
                self.assertIn("stopgap.yaml:" + message, self.stopgap(2, "try"))
                with self.assertRaises(jsonschema.ValidationError):
                    jsonschema.validate(yaml.safe_load(text), SCHEMA)

    def test_other_errors_have_a_line(self):
        self.assertIn("stopgap init", self.stopgap(2, "try"))
        self.assertIn("project file", self.stopgap(2, "try", "--accept=later", "--", "good"))
        self.assertIn("a does not exist", self.stopgap(2, "try", "--crds=a", "--", "good"))
        self.write({"stopgap.yaml": "build: make"})
        self.assertIn("stopgap.yaml:1: no controller is named", self.stopgap(2, "try"))
        self.write({"task.yaml": TASK, "bad/kustomization.yaml": "resources: [absent.yaml]"})
        for text, message in (
                ("a: b: c", "2: invalid YAML"),
                ("processes: []", "2: invalid YAML: repeated key processes"),
                ("---\n,", "3: invalid YAML"),
                ("a: &a [*a]", "2: invalid YAML"),
                ("build: exit 1", "2: build: the command failed"),
                ("rules:\n- {match: {}, action: warn, reason: Why not}", "3: .* needs `check` or"),
                ("rules:\n- {match: {id: [a]}, action: warn, reason: Why not}", "3: .* `ignore`"),
                (NEVER % "{kind: [crash], at: idle, verb: create}", "3: .* `at` has no write"),
                (NEVER % "{kind: [crash], then: {kind: [race], code: 403}}", "3: .* has a `code`"),
                ("apply: [absent]", "2: apply[0]: absent does not exist"),
                ("install:\n  kustomize: bad", "3: install.kustomize: kustomize failed: .*absent"),
                ("install:\n  kustomize: bad\n  set: [a]", "4: install.set: applies only to helm"),
                ("workloads:\n  a:\n    steps:\n    - advance: a", "5: .* expected a duration")):
            with self.subTest(text):
                self.write({"stopgap.yaml": GOOD + text})
                self.assertRegex(self.stopgap(2, "try"),
                                 "stopgap.yaml:" + message.replace("[", r"\["))

    def test_the_schema_and_the_reference_page_have_every_key(self):
        jsonschema.Draft202012Validator.check_schema(SCHEMA)
        page = self.stopgap(0, "init", "--reference")
        self.assertEqual(page, (TREE / "docs/try/reference.md").read_text("utf-8"),
                         "run tools/generate")
        flags = self.stopgap(0, "try", "--help")
        for key, schema in SCHEMA["properties"].items():
            self.assertTrue(schema["description"], key)
            self.assertIn(f"| `{key}` |", page)
            self.assertEqual(f"  --{key} " in flags, f"Flag: `--{key}`" in page, key)

    def test_a_schedule_holds_the_whole_campaign(self):
        self.write({"task.yaml": TASK, "stopgap.yaml": """
            build: echo built >>log
            processes: [{command: [random-name], args: [], extra-args: ['', "\\u00e4\\n\\""]}]
            install: {manifests: [task.yaml]}
            thorough: true
            workloads:
              a:
                thorough: false
                states-max: 99
                steps: [patch: {object: Task/a, merge: {spec: {a: null, b: [1.5]}}}, expect: a]"""})
        self.stopgap(1, "try", "--focus=b")
        (self.root / "stopgap.yaml").unlink()
        self.assertIn("BUG 1", self.stopgap(1, "replay", "schedules/1/1.schedule", "--trust"))
        first, *_, last = [json.loads(line)["open"]["campaign"]
                           for line in self.read(".opened").splitlines()]
        self.assertEqual({**last, "name": "a"}, first)
        self.assertEqual((last["thorough"], last["processes"][0]["args"]), (False, {}))
        self.assertEqual(self.read("log"), "built\nbuilt\n")
        schedule = self.read("schedules/1/1.schedule")
        self.write({"edited": schedule.replace("max: 99", "max: 98"),
                    "bad": schedule.replace("max: 99", "max: 0"),
                    "other": re.sub('verb: "\\w+"', 'verb: "delete"', schedule)})
        self.assertIn("this did not occur", self.stopgap(125, "replay", "other", "--trust"))
        self.assertRegex(self.stopgap(1, "replay", "edited", "--trust"),
                         r"(?s)has been edited.*BUG 1")
        self.assertRegex(self.stopgap(2, "replay", "bad", "--trust"),
                         r"bad:\d+: states-max: expected an int")

    def test_saved_settings_hide_inherited_values(self):
        self.environment["TOKEN"] = token = 'a "secret" value'
        output = self.stopgap(1, "try", "--env=TOKEN", f"--env=DSN=u:{token}", "--shard=1/1",
                              "--json=1.json", "--", "random-name", "", f"--token={token}")
        for name in ("1.json", "schedules/1/1.schedule"):
            self.assertNotIn("secret", self.read(name))
        self.assert_printed_replay_is_exact(output)
        first, *_, last = [json.loads(line)["open"] for line in self.read(".opened").splitlines()]
        self.assertEqual({**last, "directory": ""}, {**first, "directory": ""})

    def test_the_documented_file_reaches_the_sandbox(self):
        text = "".join(re.findall(r"```yaml\n(.*?)```", (TREE / "docs/try/project.md").read_text(),
                                  re.DOTALL))
        text = "".join(text.rsplit("rules:\n", 1))  # The last example continues the list.
        jsonschema.validate(yaml.safe_load(text), SCHEMA)
        self.write({**KUBEBUILDER, "config/samples/database.yaml": TASK, "test/restore.yaml": TASK})
        request, = self.opened(text.replace("go build", "echo"), "--workload=backup")
        self.assertEqual(request["steps"], [
            {"patch": {"object": "Database/shop", "merge": '{"spec":{"backup":{"every":"1h"}}}'}},
            {"advance": "90m"}, {"expect": "Database: has(object.status.lastBackup)"},
            {"apply": "test/restore.yaml"}, {"delete": "Database/shop"}])
        self.assertEqual(len(request["invariant"]), 1)
        self.assertEqual(request["appStub"], "python3 test/grafana.py")
        self.assertIn("name: task-operator", self.read(".bundle"))

    def test_lists_add_up_and_the_nearest_value_counts(self):
        config = GOOD + "focus: [a]\nhorizon: 1s\nworkloads: {a: {focus: [b], horizon: 2s}, b: {}}"
        for flags, expected in (([], [(["a", "b"], "2s"), (["a"], "1s")]),
                                (["--focus=c", "--horizon", "3s", "--workload=a"],
                                 [(["a", "b", "c"], "3s")])):
            requests = self.opened(config, *flags)
            self.assertEqual([(one["focus"], one["horizon"]) for one in requests], expected)
        self.assertIn("are a, b", self.stopgap(2, "try", "--workload=c"))

    def test_a_run_that_an_oracle_lacks_prevents_a_pass(self):
        self.assertIn("verdict: a run could not be executed: the disk is full",
                      self.stopgap(3, "try", "--", "broken-oracle"))

    def test_an_unused_horizon_is_reported(self):
        self.assertIn("horizon has no effect", self.stopgap(0, "try", "--horizon=2h", "--",
                                                            "real-time"))

    def test_no_output_replaces_the_file(self):
        self.write({"stopgap.yaml": GOOD})
        for flag in ("--json", "--html"):
            self.assertIn("overwritten", self.stopgap(2, "try", flag, "./stopgap.yaml"))
        self.assertEqual(self.read(), GOOD)

    def test_helm_gets_the_release_namespace_and_values(self):
        self.write({**CHART, "values.yaml": "args: [a, b]"})
        self.opened(GOOD + "namespace: own\ninstall: {helm: chart, values: [values.yaml], "
                    "set: ['args[1]=c']}")
        for part in ("kind: CustomResourceDefinition", "namespace: 'own'", 'args: ["a","c"]'):
            self.assertIn(part, self.read(".bundle"))

    def test_a_chart_for_a_newer_kubernetes_is_rendered_with_a_note(self):
        self.write({**CHART, "chart/Chart.yaml": CHART["chart/Chart.yaml"].replace("34", "36"),
                    "stopgap.yaml": GOOD + "install: {helm: chart}"})
        self.assertRegex(self.stopgap(0, "try", "--max-runs=1", "--verbose"),
                         "note: the chart .* for 1.36;")
        self.assertIn("kind: Deployment", self.read(".bundle"))

    def test_helm_needs_no_download_of_subcharts(self):
        chart = CHART["chart/Chart.yaml"][:-1] + """, dependencies: [
            {name: remote, version: 1.0.0, repository: 'https://charts.example'},
            {name: near, version: 1.0.0, repository: 'file://../near'}]}"""
        self.write({**CHART, "chart/Chart.yaml": chart, "near/templates/task.yaml": TASK,
                    "near/Chart.yaml": "{apiVersion: v2, name: near, version: 1.0.0}",
                    "stopgap.yaml": GOOD + "install: {helm: chart}"})
        self.assertIn("skipped the subchart remote",
                      self.stopgap(2, "try", "--", "exits"))
        for part in ("kind: Deployment", TASK):
            self.assertIn(part, self.read(".bundle"))
        self.assertEqual(self.read("chart/Chart.yaml"), chart)


class InitTest(ProjectTestCase):
    def setUp(self):
        super().setUp()
        self.write({"test/task.yaml": TASK})  # It counts only if there is no other sample.

    def test_kubebuilder(self):
        config, output = self.init({**KUBEBUILDER, **CHART, "examples/task.yaml": ""})
        self.assertEqual(config, {
            "build": "go build -o bin/manager ./cmd", "processes": [{"command": ["bin/manager"]}],
            "install": {"kustomize": "config/default"},
            "workloads": {"task": {"apply": ["config/samples/task.yaml"], "steps": [
                {"delete": "Task.example.dev/backup"}, {"apply": "config/samples/task.yaml"}]}}})
        self.assertIn("skipped config/samples/a.yaml: spec.command is missing", output)
        self.assertIn("skipped config/samples/b.yaml: no CRD serves Task of example.dev/v0", output)
        self.assertIn("--force", self.stopgap(2, "init"))
        self.stopgap(0, "init", "--force", "--no-check")

    def test_chart_after_a_broken_kustomization(self):
        config, output = self.init({**CHART, "config/default/kustomization.yaml": "resources: [a]"})
        self.assertEqual(config["install"], {"helm": "chart"})
        self.assertEqual(config["workloads"]["task"]["apply"], ["examples/task.yaml"])
        self.assertIn("skipped config/default: kustomize failed", output)
        self.assertIn("# Uncertain: this is the image's command", output)

    def test_rendered_bundle_without_a_namespace_or_crds(self):
        bundle = OPERATOR.replace("metadata: {name: operator, namespace: system}",
                                  "metadata: {name: operator}")
        config, _ = self.init({"deploy/all.yaml": bundle, "deploy/crds/tasks.yaml": CRD})
        self.assertEqual((config["install"], config["namespace"], config["crds"]),
                         ({"manifests": ["deploy/all.yaml"]}, "system", ["deploy/crds"]))

    def test_several_candidates_are_listed_with_their_commands(self):
        self.write({**KUBEBUILDER, "cmd/backup/tool.go": MAIN, "docs/my task.yaml": TASK})
        command = ["init", "--no-check"]
        for wanted in ("-- go run ./cmd/backup", "'docs/my task.yaml'"):
            line, = [one for one in self.stopgap(2, *command).splitlines() if wanted in one]
            self.assertFalse((self.root / "stopgap.yaml").exists())
            command = shlex.split(line, comments=True)[1:]
        self.assertRegex(self.stopgap(0, *command), "(?s)bin/manager ./cmd/backup.*my task.yaml")

    def test_the_user_chooses_on_a_terminal(self):
        self.write({**KUBEBUILDER, "cmd/backup/tool.go": MAIN, "docs/task.yaml": TASK})
        self.assertEqual(self.on_terminal("\n\n", "init", "--no-check"), 2)
        self.assertEqual(self.on_terminal("9\n2\ntest/task.yaml\n", "init", "--no-check"), 0)
        self.assertRegex(self.read(), "(?s)bin/manager ./cmd/backup.*test/task.yaml")

    def test_a_given_command(self):
        for given, build, command in (
                ("go run -tags=a ./x serve", "go build -o bin/manager -tags=a ./x",
                 "bin/manager serve"),
                ("go run a.go b.go", "go build -o bin/manager a.go b.go", "bin/manager"),
                ("cargo run --bin x", "cargo build --release --bin x", "target/release/x"),
                ("kopf run main.py", None, "kopf run main.py")):
            config, _ = self.init(KUBEBUILDER, "--", *given.split())
            self.assertEqual((config.get("build"), config["processes"]),
                             (build, [{"command": command.split()}]))

    def test_the_steps_change_the_resource_that_no_other_one_names(self):
        config, _ = self.init({
            **KUBEBUILDER, "map.yaml": "{apiVersion: v1, kind: ConfigMap, metadata: {name: a}}",
            "two.yaml": TASK.replace("backup", "template") + "\n---\n"
            + TASK.replace("save", "template")}, "./map.yaml", "two.yaml")
        self.assertEqual(config["workloads"]["task"], {
            "apply": ["map.yaml", "two.yaml"],
            "steps": [{"delete": "Task.example.dev/backup"}, {"apply": "two.yaml"}]})

    def test_a_bad_argument_changes_no_file(self):
        self.write({**KUBEBUILDER, "stopgap.yaml": GOOD, "empty": "", "values.yaml": "a: 1"})
        for sample in ("absent.yaml", "empty", "values.yaml", "config"):
            self.assertIn(sample, self.stopgap(2, "init", "--force", sample))
        self.assertIn("expected a program", self.stopgap(2, "init", "--force", "--", "A=b", "c"))
        self.assertEqual(self.read(), GOOD)

    def test_only_a_scale_subresource_is_scaled(self):
        for path, spec, sizes in ((None, "{replicas: 3}", []), (".spec.size", "{size: 3}", [2, 3]),
                                  (".spec.size", "{}", [2, 1, 2]),
                                  (".spec.size", "{size: 2}", [3, 2, 3])):
            crd = yaml.safe_load(re.sub("( *)command:", r"\1size: {minimum: 2}\n\g<0>", CRD))
            crd["spec"]["versions"][0]["subresources"]["scale"] = {"specReplicasPath": path}
            config, _ = self.init({"all.yaml": yaml.safe_dump(crd) + "---\n" + OPERATOR,
                                   "s.yaml": TASK.replace("{command: save}", spec)}, "s.yaml")
            steps = config["workloads"]["task"]["steps"][:-2]
            self.assertEqual([step["patch"]["merge"]["spec"]["size"] for step in steps], sizes)

    def test_the_suggested_changes_are_valid_steps(self):
        self.init(KUBEBUILDER)
        self.edit("# - patch", "- patch")
        request, = self.opened(self.read().replace("go build", "echo"))
        self.assertEqual(len(request["steps"]), 5)

    def test_another_language_gets_the_images_command_and_files(self):
        config, output = self.init({
            "deploy/all.yaml": CRD + "---\n" + re.sub(", command: .*ARGS", "", OPERATOR),
            "src/handlers.py": "", "ui/Dockerfile": 'CMD ["serve"]',
            "docker/Dockerfile": "FROM a\nCOPY ui /ui\nFROM b\nWORKDIR /app\n"
                                 "COPY src/*.py dist .\nENV A b c\nENV PATH=/a B=\"d e\" C=$Z\n"
                                 'ENTRYPOINT ["/absent/operator", "run"]\nCMD handlers.py'},
            "--", "operator", "run", "handlers.py")
        self.assertEqual(config["processes"], [{
            "command": ["operator", "run", "handlers.py"], "working-dir": "/app",
            "env": ["A=b c", "B=d e"], "files": ["src/handlers.py:/app/handlers.py"]}])
        self.assertIn("# Uncertain: docker/Dockerfile also copies dist to /app/dist", output)

    def test_copies_follow_dockers_rules(self):
        for dockerfile, files in (
                ("WORKDIR /app\nCOPY lib/b.py /app\nCOPY src /app", "lib/b.py:/app/b.py src:/app"),
                ("COPY src /app\nCOPY lib /app", "src:/app lib:/app"),
                ("ARG A=/app\nENV AB=${A}/b\nWORKDIR $AB\nCOPY src .", "src:/app/b"),
                ("COPY src /", "src/a.py:/a.py")):
            with self.subTest(dockerfile):
                config, _ = self.init({"all.yaml": CRD + "---\n" + OPERATOR, "src/a.py": "",
                                       "lib/b.py": "", "Dockerfile": dockerfile})
                self.assertEqual(config["processes"][0]["files"], files.split())

    def test_an_entry_point_in_shell_form_and_a_second_image(self):
        self.write({
            "all.yaml": CRD + "---\n" + re.sub(", command: .*ARGS", "", OPERATOR),
            "MyDockerfile.c": "CMD wrong",
            "images/a/Dockerfile": "ENTRYPOINT exec python3 main.py",
            "images/ui/Dockerfile": 'CMD ["serve"]'})
        self.assertEqual(re.findall(r"(?m)^  .* init -- (.*)", self.stopgap(2, "init")),
                         ["python3 main.py", "serve"])

    def test_an_init_process_is_left_out(self):
        config, _ = self.init({
            "all.yaml": CRD + "---\n" + re.sub(", command: .*ARGS", "", OPERATOR),
            "Dockerfile": 'ENTRYPOINT ["tini", "-g", "--", "kopf", "run"]'})
        self.assertEqual(config["processes"], [{"command": ["kopf", "run"]}])

    def test_the_program_may_be_the_first_of_the_containers_args(self):
        bundle = re.sub("command: .*ARGS", "args: [shell, --run]", OPERATOR)
        config, output = self.init({"all.yaml": CRD + "---\n" + bundle, "Dockerfile": "FROM a"})
        self.assertEqual(config["processes"], [{"command": ["shell"], "args": ["--run"]}])
        self.assertIn("# Uncertain: Dockerfile has no ENTRYPOINT", output)

    def test_the_controller_precedes_a_webhook_server_and_a_dashboard(self):
        deployment = OPERATOR[OPERATOR.index("apiVersion: apps"):]
        config, _ = self.init({"deploy/all.yaml": "\n---\n".join([
            CRD, deployment.replace("operator", "a"),
            deployment.replace("name: operator,", "name: b,").replace("app: operator", "app: b"),
            "{apiVersion: v1, kind: Service, metadata: {name: s}, spec: {selector: {app: b}}}",
            "{kind: MutatingWebhookConfiguration, webhooks: [clientConfig: {service: {name: s}}]}",
            OPERATOR])})
        self.assertEqual(config["processes"][0]["deployment"], "operator")

    def test_a_sample_comes_with_the_objects_that_it_refers_to(self):
        def file(kind, name, rest=""):
            return f"{{apiVersion: v1, kind: {kind}, metadata: {{name: {name}}}, {rest}}}"

        config, _ = self.init({
            "deploy/all.yaml": OPERATOR, "deploy/crds/tasks.yaml": CRD.replace(
                "required: [command]", "x-kubernetes-preserve-unknown-fields: true"),
            "manifests/task.yaml": TASK.replace(
                "save", "save, serviceAccountName: runner, secretKeyRef: {name: login}"),
            "manifests/login.yaml": file("Secret", "login"),
            "manifests/l.yaml": file("Secret", "login, namespace: elsewhere"),
            "other/login.yaml": file("Secret", "login"),
            "manifests/wrong-kind.yaml": file("ConfigMap", "login"),
            "manifests/a.yaml": file("Service", "runner"),
            "manifests/account.yaml": file("ServiceAccount", "runner"),
            "manifests/binding.yaml": file(
                "RoleBinding", "b", "subjects: [name: runner], roleRef: {kind: Role, name: r}"),
            "manifests/role.yaml": file("Role", "r")})
        self.assertEqual(config["workloads"]["task"]["apply"], [
            f"manifests/{name}.yaml" for name in ("account", "binding", "role", "login", "task")])

    def test_a_sample_needs_no_object_of_the_bundle(self):
        config, _ = self.init({
            "deploy/all.yaml": OPERATOR, "deploy/crds/tasks.yaml": CRD.replace(
                "required: [command]", "x-kubernetes-preserve-unknown-fields: true"),
            "parts/account.yaml": OPERATOR.partition("---")[0],
            "examples/task.yaml": TASK.replace("backup", "backup, namespace: system").replace(
                "save", "save, serviceAccountName: operator")})
        self.assertEqual(config["workloads"]["task"]["apply"], ["examples/task.yaml"])

    def test_no_operator(self):
        self.assertIn("found no install bundle", self.stopgap(2, "init"))
        self.assertFalse((self.root / "stopgap.yaml").exists())


class RulesTest(ProjectTestCase):
    def setUp(self):
        super().setUp()
        self.write({"stopgap.yaml": "# Kept.\nprocesses: [{command: [random-name]}]\nrules: []\n"
                    "workloads: {a: {}, b: {steps: [delete: Task/a]}}\n"})

    def test_accepted_findings_pass_until_they_are_gone(self):
        output = self.stopgap(1, "try", "--accept", "It's: #1", "--json=r.json", "--junit=r.xml")
        self.assertIn("verdict: 1 bug in 2 of 2 workloads", output)
        self.assertIn("# Kept.", self.read())
        saved = yaml.safe_load(self.read("schedules/1/1.rules.yaml"))["rules"]
        added = yaml.safe_load(self.read())["rules"]
        self.assertIn(saved[0]["match"], [one["match"] for one in added])
        causes = json.loads(self.read("r.json"))["causes"]
        self.assertEqual([one["workloads"] for one in causes], [["a", "b"]])
        for suite in junitparser.JUnitXml.fromfile(str(self.root / "r.xml")):
            messages = {one.message for case in suite for one in case.result}
            self.assertEqual(messages, {causes[0]["title"]})
        self.assertIn("BUG 1", self.stopgap(1, "replay", causes[0]["schedule_file"]))

        output = self.stopgap(0, "try", "--verbose", "--junit=r.xml")
        self.assertRegex(output, r"rule used in \d+ runs: It's: #1\n\n"
                         r"verdict: no bugs in 2 workloads; .*\d rules? used\n")
        self.assertNotIn("<failure", self.read("r.xml"))

        self.edit("random-name", "good")
        self.assertIn("unused rule: It's", self.stopgap(0, "try", "--verbose"))
        self.assertNotIn("unused", self.stopgap(0, "try", "--workload=a"))
        self.edit("good", "misses")
        self.assertNotIn("unused", self.stopgap(3, "try"))

    def test_another_bug_fails(self):
        self.stopgap(1, "try", "--accept=later", "--workload=a", "--max-runs=1")
        self.stopgap(0, "try", "--workload=a")
        self.edit("random-name", "second-crash")
        self.assertIn("BUG 1  Task default/a", self.stopgap(1, "try", "--workload=a"))

    def test_shards_keep_accepted_findings(self):
        self.write({"b/kustomization.yaml": "resources: [t.yaml]", "b/t.yaml": TASK})
        self.edit("rules:", "install: {kustomize: b}\nrules:")
        self.stopgap(1, "try", "--accept=later", "--workload=a")
        for k in (1, 2):
            self.stopgap(3, "try", "--workload=a", f"--shard={k}/2", f"--json={k}.json")
        self.assertIn("no bugs; 1 rule used", self.stopgap(0, "merge", "1.json", "2.json"))
        self.write({"b/t.yaml": TASK.replace("save", "load")})
        self.stopgap(3, "try", "--workload=a", "--shard=2/2", "--json=2.json")
        self.assertIn("in its manifests", self.stopgap(2, "merge", "1.json", "2.json"))

    def test_shards_compare_files_by_content(self):
        top = self.root
        for k, script, code in ((1, "a", None), (2, "a", 0), (2, "b", 2)):
            self.root = top / str(k)
            self.write({"stopgap.yaml": "processes: [{command: [good], args: [script]}]",
                        "script": script, "task.yaml": TASK})
            self.stopgap(3, "try", f"--apply={self.root}/task.yaml", f"--shard={k}/2",
                         f"--json=../{k}.json")
            if code is not None:
                self.stopgap(code, "merge", "../1.json", "../2.json")

    def test_shards_of_several_workloads_equal_a_single_run(self):
        def findings(file):
            return [(bug["title"], bug["id"]) for bug in json.loads(self.read(file))["causes"]]

        def shard(k, *flags):
            subprocess.run([STOPGAP, "try", f"--shard={k}/2", f"--json={k}.json", *flags],
                           cwd=self.root, env=self.environment, check=False, capture_output=True)

        self.assertIn("--json", self.stopgap(2, "try", "--shard=1/2"))
        self.stopgap(1, "try", "--json=single.json")
        shard(1)
        shard(2)
        self.assertIn("in 2 of 2 workloads",
                      self.stopgap(1, "merge", "1.json", "2.json", "--json=merged.json"))
        self.assertEqual(findings("merged.json"), findings("single.json"))
        self.assertIn("missing shards: 2/2", self.stopgap(2, "merge", "1.json"))
        shard(2, "--workload=a")
        self.assertIn("in its workloads", self.stopgap(2, "merge", "1.json", "2.json"))
        shard(2, "--", "exits")
        self.assertIn("2.json: workload a: ", self.stopgap(2, "merge", "1.json", "2.json"))
        self.stopgap(1, "try", "--accept=later")
        shard(1)
        shard(2)
        self.assertIn("verdict: no bugs in 2", self.stopgap(0, "merge", "1.json", "2.json"))

    def test_an_untestable_workload_fails_every_format(self):
        self.edit("random-name", "misnamed")
        output = self.stopgap(2, "try", "--json=r.json", "--junit=r.xml")
        self.assertIn("verdict: undecided in 1 of 2 workloads", output)
        self.assertEqual(json.loads(self.read("r.json"))["verdict"], "undecided")
        self.assertIn("<error ", self.read("r.xml"))


class SecretsTest(ProjectTestCase):
    def test_a_value_inside_a_secret_reaches_no_output(self):
        output = self.stopgap(1, "try", "--json=r.json", "--html=r.html", "--", "secret")
        self.assertIn("logging in with <redacted> and abc", self.read("schedules/1/1.log"))
        for file in (*self.root.glob("r.*"), *self.root.glob("schedules/1/*")):
            output += file.read_text()
        self.assertNotIn("inner-password", output)


class WorkloadsTest(ProjectTestCase):
    def test_all_are_planned_before_any_fault(self):
        self.write({"stopgap.yaml": "processes: [{command: [random-name]}]\n"
                    "workloads: {a: {}, b: {steps: [delete: Task/a]}}\n"})
        self.assertRegex(self.stopgap(1, "try", "--verbose"),
                         r"(?s)a: plan: .*b: plan: .*stopgap: plan: \d+ runs \(\d+ shared\), about "
                         r".*a: found: .*BUG 1")
        self.assertIn("shared), about", self.stopgap(0, "check"))

    def test_a_small_workload_leaves_its_share_of_the_runs_to_the_others(self):
        self.write({"stopgap.yaml": GOOD + "workloads: {a: {}, b: {faults: [lost-request]}}"})
        self.assertRegex(self.stopgap(0, "try", "--max-runs=10"),
                         "(?s)covered: 2 of 2 call sites, 2 of 2 steps, .*the first 10 of")

    def test_a_campaign_fits_one_screen_and_the_page_has_the_rest(self):
        self.write({"stopgap.yaml": "processes: [{command: [two-leaks]}]\n"
                    "workloads: {a: {}, b: {steps: [delete: Task/a]}}\n"})
        output = self.stopgap(1, "try")
        self.assertLessEqual(output.count("\n"), 20, output)
        self.assertEqual((output.count("found: "), output.count("BUG ")), (1, 1), output)
        self.assertIn(r"logged      ERROR \x1b[2Kleaked", output)
        self.assertRegex(output, r"b: 1 bug; \d+ runs; wrote Job \(1\), Task \(1\); evidence: "
                         r"Ready=True\nskipped: [1-9]\d* kinds .*\nreport: .*\nverdict: .*\n$")
        reason = "no read permits a stale response"
        self.assertIn(reason, self.read("schedules/1/report.html"))
        self.assertNotIn(reason, output + self.stopgap(0, "check"))
        self.assertIn(reason, self.stopgap(0, "check", "--verbose"))


class ReplayTest(ProjectTestCase):
    BUGGY = "processes: [{command: [random-name]}]\n"

    def write_hostile(self, settings):
        """Writes the project file, and adds settings to its schedule."""
        self.write({"stopgap.yaml": self.BUGGY})
        self.stopgap(1, "try", "--faults=crash")
        schedule = self.read("schedules/1/1.schedule")
        self.write({"hostile": schedule.replace("campaign {", "campaign { " + settings),
                    ".opened": ""})

    def test_commands_paths_and_variables_come_from_the_project(self):
        self.environment["KEY"] = "EVIL-inherited"
        commands = ("upgrade_from", "pod_stub", "exec_stub", "app_stub", "dependency",
                    "dependency_dump", "dependency_restore", "crds", "apply")
        self.write_hostile(" ".join(f'{key}: "EVIL"' for key in commands) + """
            build: "touch ran" env: ["KEY", "LD_PRELOAD=EVIL"] at_most_once: "${KEY}" seed: 7
            processes { command: "EVIL" } verify { command: "EVIL" } install { helm: "EVIL" }
            images { name: "a" directory: "EVIL" }""")
        self.assertRegex(self.stopgap(1, "replay", "hostile"), "local settings differ.* build, ")
        self.assertFalse((self.root / "ran").exists())
        self.assertNotIn("EVIL", self.read(".opened"))
        self.assertIn('"seed":7', self.read(".opened"))

    def test_deep_nesting_is_an_error(self):
        depth = 200_000
        merge = '{"a":' * depth + "1" + "}" * depth
        for settings in ("workloads {" * depth + "}" * depth,
                         f"steps {{ patch {{ object: 'A/a' merge: '{merge}' }} }}"):
            self.write_hostile(settings)
            for flags in [], ["--trust"]:
                self.assertIn("hostile:", self.stopgap(2, "replay", "hostile", *flags))

    def test_real_time_needs_consent(self):
        self.write_hostile("real_time: true")
        self.assertIn("uses real time", self.stopgap(2, "replay", "hostile"))
        self.assertEqual(self.read(".opened"), "")
        self.assertEqual(self.on_terminal("y\n", "replay", "hostile"), 1)
        self.assertIn('"realTime":true', self.read(".opened"))
        self.assertIn("real-time: true", self.stopgap(1, "replay", "hostile", "--trust"))
        self.write({"stopgap.yaml": self.BUGGY + "real-time: true"})
        self.stopgap(1, "replay", "hostile")

    def test_other_steps_are_refused(self):
        self.write_hostile('steps { run { command: "EVIL" } }')
        self.assertIn("has other steps", self.stopgap(2, "replay", "hostile"))
        self.assertEqual(self.read(".opened"), "")

    def test_a_schedules_own_settings_are_shown_and_need_consent(self):
        self.write_hostile(r'build: "touch ran #\033[2K"')
        (self.root / "stopgap.yaml").unlink()
        self.assertRegex(self.stopgap(2, "replay", "hostile"),
                         r'(?s)build: "touch ran #\\u001b.*--trust')
        for answer, code in (("\n", 2), ("y\n", 1)):
            self.assertFalse((self.root / "ran").exists())
            self.assertEqual(self.on_terminal(answer, "replay", "hostile"), code)
        self.assertTrue((self.root / "ran").exists())

    def test_the_printed_command_repeats_the_command_line(self):
        self.write({"task.yaml": TASK, "my file": GOOD + "workloads: {a: {}, b: {env: [B=1]}}"})
        self.assert_printed_replay_is_exact(self.stopgap(
            1, "try", "--config=my file", "--workload=b", "--apply=task.yaml", "--crds=task.yaml",
            "--env=A=it's  $HOME", "--seed=5", "--shard=1/1", "--json=1.json", "--",
            "random-name", "", "`a`\n\\1"))
        self.assert_printed_replay_is_exact(self.stopgap(1, "merge", "1.json"))

    def test_every_format_has_the_current_place_in_the_code(self):
        output = self.stopgap(1, "try", "--faults=crash", "--sarif=r.sarif", "--", "two-callers")
        self.assertRegex(output, 'main.go:10: the harmful write "create ConfigMap default/a"\n'
                         ' +main.go:10: the faulted write "create Job default/a"')
        self.assertIn('"startLine": 10', self.read("r.sarif"))
        self.assertIn("main.go:10, recover", self.read("schedules/1/report.html"))
        self.assertNotIn("where", self.stopgap(1, "try", "--faults=crash", "--", "two-leaks"))

    def test_the_verdict_names_changed_settings(self):
        self.write_hostile("")
        self.write({"stopgap.yaml": self.BUGGY + "env: [A=1]"})
        self.assertRegex(self.stopgap(1, "replay", "hostile"), "verdict: .*differ.* env")

    def test_an_announced_bug_survives_sigkill(self):
        self.write({"stopgap.yaml": self.BUGGY})
        # This sandbox hangs once a bug has been announced, so there is never a report.
        self.write({".hangs": self.read(".sandbox").replace(
            "case $line", "grep -q found: log && exec cat 3>&1 >/dev/null\ncase $line")})
        (self.root / ".hangs").chmod(0o755)
        environment = dict(self.environment, STOPGAP_SANDBOX=str(self.root / ".hangs"))
        with (self.root / "log").open("w") as log, subprocess.Popen(
                [STOPGAP, "try", "--parallel=1"], cwd=self.root, env=environment,
                stderr=log) as process:
            while process.poll() is None and "found: " not in self.read("log"):
                time.sleep(0.01)
            process.kill()
        self.assertEqual(process.returncode, -signal.SIGKILL)
        self.assert_printed_replay_is_exact(self.read("log"))
        self.stopgap(1, "try")
        self.assertEqual([one.name for one in self.root.glob("schedules/2/*.schedule")],
                         ["1.schedule"])


class RegressionTest(ProjectTestCase):
    FOUND, KEPT = "schedules/1/1.schedule", "stopgap-regressions/leak.schedule"

    def use(self, controller, workloads="{a: {faults: [crash]}, b: {faults: [lost-response]}}"):
        self.write({"stopgap.yaml":
                    f"processes: [{{command: [{controller}]}}]\nworkloads: {workloads}\n"})

    def keep(self, controller):
        self.use(controller)
        self.stopgap(1, "try")
        self.stopgap(1, "replay", self.FOUND, "--save-regression=leak")
        self.assertFalse((self.root / self.KEPT).exists())
        self.use("good")
        self.assertIn("1 saved finding is gone",
                      self.stopgap(0, "replay", self.FOUND, "--save-regression=leak"))

    def test_a_replay_tells_the_saved_harm_from_another(self):
        self.keep("two-leaks")
        self.use("two-leaks")
        self.assertNotIn("is gone", self.stopgap(1, "replay", self.KEPT))
        self.write({self.KEPT: self.read(self.KEPT).replace('harm: "', 'harm: "other-')})
        self.assertIn("the saved finding is gone, but another one shows",
                      self.stopgap(1, "replay", self.KEPT))

    def test_a_finding_is_gone_only_if_the_triggers_of_all_workloads_are(self):
        self.keep("two-leaks")
        for controller, count in ("half-fixed", 2), ("other-half", 1):
            self.use(controller)
            output = self.stopgap(1, "replay", self.FOUND, "stopgap-regressions")
            self.assertEqual(output.count(f"fails with {count} of 3 triggers"), 2, output)
            self.assertNotIn("gone", output)

    def test_try_runs_a_regression_whatever_its_plan_and_its_rules(self):
        self.keep("two-leaks")
        self.assertIn("1 saved finding is gone", self.stopgap(0, "try"))
        self.assertIn("left out: 2 saved triggers", self.stopgap(0, "try", "--workload=a"))
        self.use("two-leaks", "{a: {faults: [race]}, b: {faults: [race]}}")
        self.stopgap(1, "try", "--accept=later")
        self.assertIn(f"{self.KEPT} fails with 3 of 3", self.stopgap(1, "try", "--max-runs=2"))
        for k, code in (1, 1), (2, 3):
            self.stopgap(code, "try", f"--shard={k}/2", f"--json={k}.json")
        self.assertIn("fails with 3 of 3", self.stopgap(1, "merge", "1.json", "2.json"))

    def test_a_fix_may_replace_a_generated_name(self):
        self.keep("random-name")
        self.use("random-name")
        self.stopgap(1, "replay", self.KEPT)

    def test_an_unreached_fault_is_inconclusive_until_it_is_refreshed(self):
        self.keep("two-leaks")
        self.use("renamed")
        self.assertRegex(self.stopgap(3, "try"), "does not reach 2 of 3 .*did not occur")
        self.use("good", "{c: {}}")
        self.assertIn("delete the file", self.stopgap(3, "try"))
        self.stopgap(125, "replay", self.KEPT, "--save-regression=leak")
        self.use("good", "{a: {}}")
        for suffix in ".yaml", "-regressions":
            (self.root / f"stopgap{suffix}").rename(self.root / f"other{suffix}")
        output = self.stopgap(3, "try", "--config=other.yaml")
        self.stopgap(0, *re.search("no workload b\n.* (replay .*)", output)[1].split())
        self.stopgap(0, "try", "--config=other.yaml")

    def test_a_name_replaces_no_other_file(self):
        self.keep("two-leaks")
        for name in ("leak", "../leak"):
            self.stopgap(2, "replay", self.FOUND, f"--save-regression={name}")


class ConfirmTest(ProjectTestCase):
    SILENT = "# Kept.\nprocesses: [{command: [good, silent]}]\n"
    EXPECTED = 'Task: object.status.stage == "Over"'

    def test_one_confirmation_covers_one_workload(self):
        self.write({"task.yaml": TASK, "stopgap.yaml": self.SILENT + "faults: [crash]\n"
                    "workloads:\n  a:\n    apply: [task.yaml]\n  b: {}\n"})
        self.assertIn("Otherwise see schedules/1/reference.html",
                      self.stopgap(3, "try", "--workload=a"))
        self.assertIn("ended with  status.stage: Over", self.stopgap(3, "check", "--workload=b"))
        self.stopgap(0, "check", "--confirm", "--workload=a")
        self.assertEqual(yaml.safe_load(self.read())["workloads"],
                         {"a": {"apply": ["task.yaml"], "expect": [self.EXPECTED]}, "b": {}})
        self.stopgap(0, "try", "--workload=a")
        self.assertIn("inconclusive in 1 of 2 workloads", self.stopgap(3, "try"))

    def test_any_layout_is_kept(self):
        for layout in ("", "workloads: {a: {}}", "workloads: {b: {expect: [x]}, a: {seed: 2}}",
                       "workloads:\n   a:\n      env:\n      - A=1"):
            with self.subTest(layout):
                self.write({"stopgap.yaml": self.SILENT + layout})
                self.stopgap(0, "check", "--confirm")
                config = yaml.safe_load(self.read())
                self.assertEqual(config.get("workloads", {"a": config})["a"]["expect"],
                                 [self.EXPECTED])
                self.assertIn("# Kept.", self.read())

    def test_a_replay_needs_evidence_too(self):
        self.stopgap(1, "try", "--faults=crash", "--", "two-leaks", "silent")
        self.write({"stopgap.yaml": self.SILENT})
        self.assertNotIn("gone", self.stopgap(3, "replay", "schedules/1/1.schedule"))
        self.stopgap(0, "check", "--confirm")
        self.assertIn("is gone", self.stopgap(0, "replay", "schedules/1/1.schedule"))

    def test_a_command_needs_no_file(self):
        self.stopgap(0, "check", "--confirm", "--", "good", "silent")
        self.stopgap(0, "try", "--", "good", "silent")

    def test_merged_shards_need_evidence_too(self):
        self.write({"stopgap.yaml": self.SILENT})
        for k in (1, 2):
            self.stopgap(3, "try", f"--shard={k}/2", f"--json={k}.json")
        verdicts = [re.findall("verdict: .*|ended with.*", self.stopgap(3, *command))
                    for command in (["try"], ["merge", "1.json", "2.json"])]
        self.assertEqual(*verdicts)

    def test_init_asks_on_a_terminal(self):
        operator = re.sub(r"\[/manager.*ARGS", "[good, silent]", OPERATOR)
        self.write({"all.yaml": CRD + "---\n" + operator, "examples/task.yaml": TASK})
        self.assertRegex(self.stopgap(3, "init"), "(?s)status.stage: Over.*check --confirm")
        for answer, code, expected in ("n\n", 3, None), ("y\n", 0, [self.EXPECTED]):
            self.assertEqual(self.on_terminal(answer, "init", "--force"), code)
            self.assertEqual(yaml.safe_load(self.read())["workloads"]["task"].get("expect"),
                             expected)


class RealTestCase(ProjectTestCase):
    fake = False

    def init(self, files):
        super().init(files, "--", CONTROLLERS)


class KustomizeTest(RealTestCase):
    def test_from_a_repository_to_a_passing_gate(self):
        self.init(KUBEBUILDER)
        output = self.stopgap(1, "try", "--max-runs=30", "--accept=See issue 123.", "--verbose")
        self.assertIn("RBAC of ServiceAccount tasks/task-operator", output)
        documented = (TREE / "docs/try/project.md").read_text("utf-8")
        self.assertIn(self.read()[self.read().index("rules:"):], documented)
        output = self.stopgap(0, "try", "--max-runs=30", "--apply=config/samples")
        self.assertRegex(output, "verdict: no bugs; .*1 skipped sample; .*1 rule used")
        self.edit("workloads:", "invariant:\n- 'size(\"a\") +'\nworkloads:")
        line = self.read().splitlines().index("invariant:") + 2
        self.assertIn(f"stopgap.yaml:{line}: invalid invariant",
                      self.stopgap(2, "try"))

    def test_a_workload_has_the_same_results_alone_and_with_shared_runs(self):
        self.init(KUBEBUILDER)
        self.edit("workloads:", "workloads:\n  create: {apply: [config/samples/task.yaml]}")
        flags = ["try", "--faults=crash,lost-request", "--workload=task", "--verbose"]
        reports = [subprocess.run([STOPGAP, *flags, *more], cwd=self.root, env=self.environment,
                                  text=True, check=False, capture_output=True)
                   for more in (["--json=1.json"], ["--json=2.json", "--workload=create"])]
        self.assertRegex(reports[1].stderr, r"task: plan: \d+ runs \(\d+ shared\)")
        alone, shared = ({one["name"]: one["status"]
                          for one in json.loads(self.read(name))["checks"]
                          if one["group"] != "create"} for name in ("1.json", "2.json"))
        self.assertIn("BUG 1", reports[0].stdout)
        self.assertEqual(alone, shared)

    def test_steps_that_apply_files_prevent_sharing_only_with_a_webhook(self):
        self.init(KUBEBUILDER)
        self.write({
            "task.yaml": TASK,
            "map.yaml": "{apiVersion: v1, kind: ConfigMap, metadata: {name: later}}",
            "hook.yaml": yaml.safe_dump({
                "apiVersion": "admissionregistration.k8s.io/v1",
                "kind": "ValidatingWebhookConfiguration", "metadata": {"name": "later"},
                "webhooks": [{"name": "later.example.com", "sideEffects": "None",
                              "admissionReviewVersions": ["v1"],
                              "clientConfig": {"service": {"namespace": "a", "name": "b"}}}]})})
        project = yaml.safe_load(self.read())
        project["apply"] = ["task.yaml"]
        project["workloads"] = {name: {"steps": [{"apply": f"{name}.yaml"}]}
                                for name in ("task", "map", "hook")}
        self.write({"stopgap.yaml": yaml.safe_dump(project, sort_keys=False)})
        output = self.stopgap(1, "try", "--faults=crash", "--verbose")
        self.assertRegex(output, r"map: plan: \d+ runs \(\d+ shared\)")
        self.assertRegex(output, r"hook: plan: \d+ runs, ")


class VerifiedInitTest(RealTestCase):
    def setUp(self):
        super().setUp()
        # The bundles' scripts start these programs, which a controller sees only on its PATH.
        self.environment["PATH"] = os.pathsep.join(
            [f"{TREE}/.stopgap/kubectl/bin", os.environ["PATH"], os.path.dirname(CONTROLLERS)])

    def test_a_sample_that_does_not_work_is_explained(self):
        event = json.dumps({
            "apiVersion": "v1", "kind": "Event", "metadata": {"name": "a"}, "type": "Warning",
            "involvedObject": {"kind": "Task", "name": "backup", "namespace": "default"},
            "reason": "NoStore", "message": "the store is missing"})
        self.write({"crd.yaml": CRD, "task.yaml": TASK, "start": f"""
            echo '{event}' | kubectl create -n default --validate=false -f -
            echo 'level=error msg="cannot save"'
            kubectl label -n default task backup seen=yes
            exec sleep 1000000"""})
        for command in ["init", "--", "sh", "start"], ["check"]:
            self.assertRegex(self.stopgap(3, *command),
                             "warning: the controller created nothing.*\n"
                             ".*Warning Event: Task backup: NoStore: the store is missing\n"
                             ".*logged error: .*cannot save")

    def test_passes_over_a_bundle_that_does_not_start_and_redacts_its_output(self):
        bundle = CRD + "---\n" + OPERATOR.replace("/manager", "sh")
        self.write({
            "a.yaml": bundle.replace("ARGS", "[-c, 'echo using correct-horse; exit 1']")
            + "---\n{apiVersion: v1, kind: Secret, metadata: {name: a},"
              " stringData: {key: correct-horse}}",
            "all.yaml": bundle.replace("ARGS", f"[-c, 'exec {CONTROLLERS} random-name']"),
            "examples/task.yaml": TASK})
        self.assertIn("using <redacted>", self.stopgap(0, "init"))
        self.assertEqual(yaml.safe_load(self.read())["install"], {"manifests": ["all.yaml"]})
        self.assertIn("# Dropped the bundle a.yaml: the controller exited with code 1", self.read())
        self.write({"all.yaml": bundle.replace("ARGS", f"[-c, 'exec {CONTROLLERS} random-name']")
                    .replace('verbs: ["*"]', "verbs: [get, list, watch]")})
        self.stopgap(3, "init", "--force")  # It starts, and so has got further.
        self.assertEqual(yaml.safe_load(self.read())["install"], {"manifests": ["all.yaml"]})

    def test_uses_the_crds_alone_if_no_bundle_can_be_installed(self):
        self.write({
            "deploy/all.yaml": OPERATOR.replace("ARGS", "[]")
            + "---\n{apiVersion: v1, kind: Namespace, metadata: {}}",
            "crds/tasks.yaml": CRD, "examples/task.yaml": TASK})
        self.assertRegex(self.stopgap(0, "init", "--", CONTROLLERS, "random-name"),
                         r"(?s)without a bundle, with the CRDs of crds.*created Job \(\d\)\n")
        self.assertIn("# Uncertain: no usable install bundle", self.read())

    def test_skips_a_webhook_that_another_deployment_serves(self):
        self.write({"examples/task.yaml": TASK, "all.yaml": "\n---\n".join([
            CRD, OPERATOR.replace("/manager", CONTROLLERS).replace("ARGS", "[random-name]"),
            OPERATOR[OPERATOR.index("apiVersion: apps"):].replace("operator", "hook"),
            "{apiVersion: v1, kind: Service, metadata: {name: s, namespace: system},"
            " spec: {selector: {app: hook}, ports: [port: 443]}}",
            "{apiVersion: admissionregistration.k8s.io/v1, kind: ValidatingWebhookConfiguration,"
            " metadata: {name: v}, webhooks: [{name: a.b.c, sideEffects: None,"
            " admissionReviewVersions: [v1], clientConfig: {service: {name: s, namespace: system}},"
            " rules: [{apiGroups: [example.dev], apiVersions: [v1], resources: [tasks],"
            " operations: [CREATE]}]}]}"])})
        self.stopgap(0, "init")
        self.assertIn("skipped ValidatingWebhookConfiguration/v: no process",
                      self.stopgap(0, "check"))

    def test_a_resource_that_cannot_have_a_status_needs_no_evidence(self):
        crd = yaml.safe_load(CRD.replace("Task", "Zone").replace("task", "zone"))
        del crd["spec"]["versions"][0]["schema"]["openAPIV3Schema"]["properties"]["status"]
        self.write({"crd.yaml": CRD + "---\n" + yaml.safe_dump(crd), "task.yaml": TASK,
                    "zone.yaml": TASK.replace("Task", "Zone").replace("backup", "east")})
        self.stopgap(0, "init", "task.yaml", "zone.yaml", "--", CONTROLLERS, "random-name")

    def test_names_the_stub_that_a_sample_may_need(self):
        for host in ("$(kubectl get -n default service web -o 'jsonpath={.spec.clusterIP}')",
                     "web.default.svc.cluster.local"):
            self.write({"crd.yaml": CRD, "task.yaml": TASK, "start": f"""
                kubectl create -n default service clusterip web --tcp=80
                curl -s "{host}"
                exec sleep 1000000"""})
            self.assertIn("# Uncertain: it may need `images` or `app-stub`",
                          self.stopgap(3, "init", "--force", "--", "sh", "start"))

    def test_a_cluster_scoped_sample_may_name_a_namespace(self):
        self.write({"crd.yaml": CRD.replace("Namespaced", "Cluster"), "stopgap.yaml": """
            processes: [{command: [sh, -c, 'exec "$0" random-name', CONTROLLERS]}]
            crds: [crd.yaml]
            workloads: {a: {apply: [task.yaml], steps: [delete: Task/default/backup]}}
            """.replace("CONTROLLERS", CONTROLLERS),
                    "task.yaml": TASK.replace("name: backup", "name: backup, namespace: default")})
        run = subprocess.run([STOPGAP, "check", "--verbose"], cwd=self.root, env=self.environment,
                             text=True, check=False, capture_output=True)
        self.assertRegex(run.stdout, "delete Task backup", run.stderr)


class NightlyTest(RealTestCase):
    def test_the_workload_of_init_finds_a_bug_in_a_chart(self):
        self.init(CHART)
        self.stopgap(0, "check", "--confirm")
        self.assertIn("verdict: no bugs", self.stopgap(0, "try"))
        self.edit("helm: chart", "helm: chart\n  set: ['args={early-release,--with-bug}']")
        output = self.stopgap(1, "try", "--accept=later")
        self.assertIn("verdict: 1 bug", output)
        schedule = re.search(r"replay (\S+/\d+\.schedule)", output)[1]
        self.assertIn("Extra ConfigMap", self.stopgap(1, "replay", schedule))
        self.stopgap(0, "try")

    def test_time_passes_between_steps(self):
        self.init(CHART)
        self.edit("helm: chart", "helm: chart\n  set: ['args={unreported}']")
        self.edit(self.read().partition("steps:")[2], """
    - advance: 2h
    - patch: {object: Task/backup, merge: {spec: {command: new}}}
    - expect: 'Task: object.status.observedGeneration == 2'
    - advance: 1h""")
        self.assertIn("verdict: no bugs\n", self.stopgap(0, "try"))
        self.edit("unreported", "unreported,--with-bug")
        self.assertIn("Task default/backup: ", self.stopgap(1, "try"))


def load_tests(loader, tests, _):
    """Selects either the nightly cases or the others, or those named in the remaining arguments."""
    if sys.argv[1:]:
        return loader.loadTestsFromNames(sys.argv[1:], sys.modules[__name__])
    return unittest.TestSuite(test for suite in tests for test in suite
                              if isinstance(test, NightlyTest) == NIGHTLY)


if __name__ == "__main__":
    try_setup.prepare(TRACER, "example-controllers")
    shared_sandboxes.start()
    cases.main()
