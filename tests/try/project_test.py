"""Tests `stopgap init`, and `stopgap try` with a project file.

Most cases use the scripted controllers of try/testing/fake_sandbox.cc.
The others need an API server.
"""

import functools
import itertools
import json
import os
import pty
import re
import shlex
import signal
import subprocess
import time

import pytest
import yaml

from support import TREE
from support.programs import running

pytestmark = pytest.mark.installs("full-test")

CONTROLLERS = str(TREE / ".stopgap/example-controllers")
CRD = (TREE / "examples/controllers/crds.yaml").read_text("utf-8")
TASK = "{apiVersion: example.dev/v1, kind: Task, metadata: {name: backup}, spec: {command: save}}"
MAIN = "package main\nfunc main() { run() }"
GOOD = "processes: [{command: [good]}]\n"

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
BUNDLE = CRD + "---\n" + OPERATOR.replace("/manager", CONTROLLERS).replace("ARGS", "[random-name]")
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


def chart_for(versions):
    return {**CHART, "chart/Chart.yaml": CHART["chart/Chart.yaml"].replace(">=1.34.0", versions)}


@functools.cache
def schema_of(program):
    return json.loads(subprocess.check_output([program, "init", "--schema"]))


class Project:
    """The directory of a user's project."""

    def __init__(self, program, root):
        self.program, self.root, self.schema = program, root, schema_of(program)
        self.environment = dict(os.environ, STOPGAP_ROOT=str(TREE))

    def use_fake(self, sandbox):
        """Replaces the sandbox, and keeps each `open` request and the rendered bundle."""
        self.write({".sandbox": f"""#!/bin/sh
            while IFS= read -r line; do
              case $line in '{{"open"'*)
                printf '%s\\n' "$line" >>.opened
                cat $(printf %s "$line" | grep -o '[^"]*/bundle.yaml') </dev/null >.bundle
              esac
              printf '%s\\n' "$line"
            done | '{sandbox}' "$@"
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
        assert old in self.read()
        self.write({"stopgap.yaml": self.read().replace(old, new)})

    def stopgap(self, code, *arguments):
        """Checks the exit code and returns the output."""
        run = subprocess.run(
            [self.program, *arguments], cwd=self.root, env=self.environment, text=True,
            check=False, stdin=subprocess.DEVNULL, stdout=subprocess.PIPE,
            stderr=subprocess.STDOUT)
        assert run.returncode == code, run.stdout
        return run.stdout

    def assert_printed_replay_is_exact(self, output):
        command = re.findall(re.escape(self.program) + " replay .*", output)[-1]
        run = subprocess.run(["bash", "-c", command], cwd=self.root, env=self.environment,
                             text=True, check=False, capture_output=True)
        assert "1 bug; reproduced exactly" in run.stdout, f"{command}\n{run.stderr}"

    def opened(self, config, *arguments):
        """Returns the Campaign of each workload. The controller exits, which saves the runs."""
        self.write({"stopgap.yaml": config, ".opened": ""})
        self.stopgap(2, "try", *arguments, "--", "exits")
        return [json.loads(line)["open"]["campaign"]
                for line in self.read(".opened").splitlines()]

    def on_terminal(self, answers, *arguments):
        """Types the answers, and returns the exit code."""
        keyboard, terminal = pty.openpty()
        with open(keyboard), open(terminal):  # Closes them.
            os.write(keyboard, answers.encode())
            return subprocess.run([self.program, *arguments], cwd=self.root, env=self.environment,
                                  stdin=terminal, stderr=terminal, stdout=subprocess.DEVNULL,
                                  check=False).returncode

    def init(self, files, *arguments):
        import jsonschema

        self.write(files)
        output = self.stopgap(0, "init", "--no-check", "--force", *arguments)
        config = yaml.safe_load(self.read())
        jsonschema.validate(config, self.schema)
        return config, output


@pytest.fixture
def real(shared_sandbox, try_program, directory):
    """A project with a real API server."""
    return Project(try_program, directory)


@pytest.fixture
def project(sandbox, try_program, fake_sandbox, directory):
    """A project with scripted controllers."""
    project = Project(try_program, directory)
    project.use_fake(fake_sandbox)
    return project


class TestFile:
    @pytest.mark.parametrize("text, message", (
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
        (GOOD + "rules:\n- match: {}", "3: rules[0]: the key action is missing")),
        ids=itertools.count())
    def test_schema_errors_have_a_line_and_a_remedy(self, project, text, message):
        import jsonschema

        project.write({"stopgap.yaml": text})
        assert "stopgap.yaml:" + message in project.stopgap(2, "try")
        with pytest.raises(jsonschema.ValidationError):
            jsonschema.validate(yaml.safe_load(text), project.schema)

    def test_other_errors_have_a_line(self, project):
        assert "stopgap init" in project.stopgap(2, "try")
        assert "project file" in project.stopgap(2, "try", "--accept=later", "--", "good")
        assert "a does not exist" in project.stopgap(2, "try", "--crds=a", "--", "good")
        project.write({"stopgap.yaml": "build: make"})
        assert "stopgap.yaml:1: no controller is named" in project.stopgap(2, "try")
        project.write({"task.yaml": TASK, "bad/kustomization.yaml": "resources: [absent.yaml]"})
        for text, message in (
                ("a: b: c", "2: invalid YAML"),
                ("processes: []", "2: invalid YAML: repeated key processes"),
                ("---\n,", "3: invalid YAML"),
                ("a: &a [*a]", "2: invalid YAML"),
                ("build: exit 1", "2: build: the command failed"),
                ("rules:\n- {match: {}, action: warn, reason: Why not}", "3: .* needs `check` or"),
                ("rules:\n- {match: {id: [a]}, action: warn, reason: Why not}", "3: .* `ignore`"),
                ("apply: [absent]", "2: apply[0]: absent does not exist"),
                ("install:\n  kustomize: bad", "3: install.kustomize: kustomize failed: .*absent"),
                ("install:\n  kustomize: bad\n  set: [a]", "4: install.set: applies only to helm"),
                ("workloads:\n  a:\n    steps:\n    - advance: a", "5: .* expected a duration")):
            project.write({"stopgap.yaml": GOOD + text})
            assert re.search(
                "stopgap.yaml:" + message.replace("[", r"\["), project.stopgap(2, "try"))

    def test_the_schema_and_the_reference_page_have_every_key(self, project):
        import jsonschema

        jsonschema.Draft202012Validator.check_schema(project.schema)
        page = project.stopgap(0, "init", "--reference")
        assert page == (TREE / "docs/try/reference.md").read_text("utf-8"), "run tools/generate"
        flags = project.stopgap(0, "try", "--help")
        for key, schema in project.schema["properties"].items():
            assert schema["description"], key
            assert f"| `{key}` |" in page
            has_flag = f"  --{key} " in flags and key != "table"  # That flag writes the file.
            assert has_flag == (f"Flag: `--{key}`" in page), key

    def test_a_schedule_holds_the_whole_campaign(self, project):
        project.write({"task.yaml": TASK, "stopgap.yaml": """
            build: echo built >>log
            processes: [{command: [random-name], args: [], extra-args: ['', "\\u00e4\\n\\""]}]
            install: {manifests: [task.yaml]}
            thorough: true
            workloads:
              a:
                thorough: false
                states-max: 99
                steps: [patch: {object: Task/a, merge: {spec: {a: null, b: [1.5]}}}, expect: a]"""})
        project.stopgap(1, "try", "--focus=b")
        (project.root / "stopgap.yaml").unlink()
        assert "BUG 1" in project.stopgap(1, "replay", "schedules/1/1.schedule", "--trust")
        first, *_, last = [json.loads(line)["open"]["campaign"]
                           for line in project.read(".opened").splitlines()]
        assert {**last, "name": "a"} == first
        assert (last["thorough"], last["processes"][0]["args"]) == (False, {})
        assert project.read("log") == "built\nbuilt\n"
        schedule = project.read("schedules/1/1.schedule")
        project.write({"edited": schedule.replace("max: 99", "max: 98"),
                       "bad": schedule.replace("max: 99", "max: 0"),
                       "other": re.sub('verb: "\\w+"', 'verb: "delete"', schedule)})
        assert "this did not occur" in project.stopgap(125, "replay", "other", "--trust")
        assert re.search(
            r"(?s)has been edited.*BUG 1", project.stopgap(1, "replay", "edited", "--trust"))
        assert re.search(
            r"bad:\d+: states-max: expected an int", project.stopgap(2, "replay", "bad", "--trust"))

    def test_saved_settings_hide_inherited_values(self, project):
        project.environment["TOKEN"] = token = 'a "secret" value'
        output = project.stopgap(1, "try", "--env=TOKEN", f"--env=DSN=u:{token}", "--shard=1/1",
                                 "--json=1.json", "--", "random-name", "", f"--token={token}")
        for name in ("1.json", "schedules/1/1.schedule"):
            assert "secret" not in project.read(name)
        project.assert_printed_replay_is_exact(output)
        first, *_, last = [
            json.loads(line)["open"] for line in project.read(".opened").splitlines()]
        assert {**last, "directory": ""} == {**first, "directory": ""}

    def test_the_documented_file_reaches_the_sandbox(self, project):
        import jsonschema

        text = "".join(re.findall(r"```yaml\n(.*?)```", (TREE / "docs/try/project.md").read_text(),
                                  re.DOTALL))
        jsonschema.validate(yaml.safe_load(text), project.schema)
        project.write(
            {**KUBEBUILDER, "config/samples/database.yaml": TASK, "test/restore.yaml": TASK})
        request, = project.opened(text.replace("go build", "echo"), "--workload=backup")
        assert request["steps"] == [
            {"patch": {"object": "Database/shop", "merge": '{"spec":{"backup":{"every":"1h"}}}'}},
            {"advance": "90m"}, {"expect": "Database: has(object.status.lastBackup)"},
            {"apply": "test/restore.yaml"}, {"delete": "Database/shop"}]
        assert len(request["invariant"]) == 1
        assert request["appStub"] == "python3 test/grafana.py"
        assert "name: task-operator" in project.read(".bundle")

    def test_lists_add_up_and_the_nearest_value_counts(self, project):
        config = GOOD + "focus: [a]\nhorizon: 1s\nworkloads: {a: {focus: [b], horizon: 2s}, b: {}}"
        for flags, expected in (([], [(["a", "b"], "2s"), (["a"], "1s")]),
                                (["--focus=c", "--horizon", "3s", "--workload=a"],
                                 [(["a", "b", "c"], "3s")])):
            requests = project.opened(config, *flags)
            assert [(one["focus"], one["horizon"]) for one in requests] == expected
        assert "are a, b" in project.stopgap(2, "try", "--workload=c")

    def test_a_run_that_an_oracle_lacks_prevents_a_pass(self, project):
        assert "verdict: a run could not be executed: the disk is full" in project.stopgap(
            3, "try", "--", "broken-oracle")

    def test_an_unused_horizon_is_reported(self, project):
        assert "horizon has no effect" in project.stopgap(
            0, "try", "--horizon=2h", "--", "real-time")

    def test_no_output_replaces_the_file(self, project):
        project.write({"stopgap.yaml": GOOD})
        for flag in ("--json", "--html"):
            assert "refusing to overwrite" in project.stopgap(2, "try", flag, "./stopgap.yaml")
        assert project.read() == GOOD

    def test_helm_gets_the_release_namespace_and_values(self, project):
        project.write({**CHART, "values.yaml": "args: [a, b]"})
        project.opened(GOOD + "namespace: own\ninstall: {helm: chart, values: [values.yaml], "
                       "set: ['args[1]=c']}")
        for part in ("kind: CustomResourceDefinition", "namespace: 'own'", 'args: ["a","c"]'):
            assert part in project.read(".bundle")

    def test_a_chart_that_excludes_the_version_gets_one_that_works(self, project):
        project.environment.pop("KUBEBUILDER_ASSETS", None)
        project.write({**chart_for(">=1.24.0 <1.26.0"),
                       "stopgap.yaml": GOOD + "install: {helm: chart}\nkubernetes: '1.30'\n"})
        assert ("stopgap.yaml:3: kubernetes: the chart's kubeVersion is >=1.24.0 <1.26.0, which "
                "excludes 1.30.3; set `kubernetes: '1.25'`"
                ) in " ".join(project.stopgap(2, "try").split())
        project.environment["STOPGAP_KUBERNETES_1.25"] = str(project.root)  # The fake needs none.
        project.opened(project.read().replace("1.30", "1.25"))
        assert "kind: Deployment" in project.read(".bundle")

    def test_a_chart_sees_the_version_of_the_users_own_server(self, project):
        project.write({**chart_for("1.36.x"),
                       "kube-apiserver": "#!/bin/sh\necho Kubernetes v1.36.2",
                       "chart/templates/a.yaml": "a: {{ .Capabilities.KubeVersion.Version }}",
                       "stopgap.yaml": GOOD + "install: {helm: chart}"})
        (project.root / "kube-apiserver").chmod(0o755)
        project.environment.pop("KUBEBUILDER_ASSETS", None)
        assert "; set KUBEBUILDER_ASSETS to" in " ".join(project.stopgap(2, "try").split())
        project.environment["KUBEBUILDER_ASSETS"] = str(project.root)
        project.opened(project.read())
        assert "a: v1.36.2" in project.read(".bundle")

    @pytest.mark.parametrize("controllers, components", [
        ("", ["kubernetes-1.38"]),
        ("-job", ["kubernetes-1.38"]),
        ("real", ["kubernetes-1.38", "controller-manager-1.38"])])
    def test_only_the_programs_that_run_are_built(self, project, controllers, components):
        project.write({"clone/tools/setup/component": '#!/bin/sh\necho "$1" >>.asked; printf .'})
        (project.root / "clone/tools/setup/component").chmod(0o755)
        project.environment.pop("KUBEBUILDER_ASSETS", None)
        project.environment.update(STOPGAP_ROOT=str(project.root / "clone"),
                                   STOPGAP_READER=str(TREE / ".stopgap/sandbox"))
        project.opened(GOOD + "kubernetes: '1.38'\n"
                       f"workloads: {{a: {{}}, b: {{cluster-controllers: [{controllers}]}}}}")
        assert [one for one in project.read(".asked").split() if "1.38" in one] == components

    def test_helm_needs_no_download_of_subcharts(self, project):
        chart = CHART["chart/Chart.yaml"][:-1] + """, dependencies: [
            {name: remote, version: 1.0.0, repository: 'https://charts.example'},
            {name: near, version: 1.0.0, repository: 'file://../near'}]}"""
        project.write({**CHART, "chart/Chart.yaml": chart, "near/templates/task.yaml": TASK,
                       "near/Chart.yaml": "{apiVersion: v2, name: near, version: 1.0.0}",
                       "stopgap.yaml": GOOD + "install: {helm: chart}"})
        assert "skipped the subchart remote" in project.stopgap(2, "try", "--", "exits")
        for part in ("kind: Deployment", TASK):
            assert part in project.read(".bundle")
        assert project.read("chart/Chart.yaml") == chart


class TestInit:
    @pytest.fixture(autouse=True)
    def set_up(self, project):
        project.write({"test/task.yaml": TASK})  # It counts only if there is no other sample.

    def test_kubebuilder(self, project):
        config, output = project.init({**KUBEBUILDER, **CHART, "examples/task.yaml": ""})
        assert config == {
            "build": "go build -o bin/manager ./cmd",
            "processes": [{"command": ["bin/manager"]}],
            "install": {"kustomize": "config/default"},
            "workloads": {
                "task": {
                    "apply": ["config/samples/task.yaml"],
                    "steps": [
                        {"delete": "Task.example.dev/backup"},
                        {"apply": "config/samples/task.yaml"}]}}}
        assert "skipped config/samples/a.yaml: spec.command is missing" in output
        assert "skipped config/samples/b.yaml: no CRD serves Task of example.dev/v0" in output
        assert "--force" in project.stopgap(2, "init")
        project.stopgap(0, "init", "--force", "--no-check")

    def test_chart_after_a_broken_kustomization(self, project):
        config, output = project.init(
            {**CHART, "config/default/kustomization.yaml": "resources: [a]"})
        assert config["install"] == {"helm": "chart"}
        assert config["workloads"]["task"]["apply"] == ["examples/task.yaml"]
        assert "skipped config/default: kustomize failed" in output
        assert "# Uncertain: this is the image's command" in output

    def test_rendered_bundle_without_a_namespace_or_crds(self, project):
        bundle = OPERATOR.replace("metadata: {name: operator, namespace: system}",
                                  "metadata: {name: operator}")
        config, _ = project.init({"deploy/all.yaml": bundle, "deploy/crds/tasks.yaml": CRD})
        assert (config["install"], config["namespace"], config["crds"]) == (
            {"manifests": ["deploy/all.yaml"]}, "system", ["deploy/crds"])

    def test_several_candidates_are_listed_with_their_commands(self, project):
        project.write({**KUBEBUILDER, "cmd/backup/tool.go": MAIN, "docs/my task.yaml": TASK})
        command = ["init", "--no-check"]
        for wanted in ("-- go run ./cmd/backup", "'docs/my task.yaml'"):
            line, = [one for one in project.stopgap(2, *command).splitlines() if wanted in one]
            assert not (project.root / "stopgap.yaml").exists()
            command = shlex.split(line, comments=True)[1:]
        assert re.search("(?s)bin/manager ./cmd/backup.*my task.yaml", project.stopgap(0, *command))

    def test_the_user_chooses_on_a_terminal(self, project):
        project.write({**KUBEBUILDER, "cmd/backup/tool.go": MAIN, "docs/task.yaml": TASK})
        assert project.on_terminal("\n\n", "init", "--no-check") == 2
        assert project.on_terminal("9\n2\ntest/task.yaml\n", "init", "--no-check") == 0
        assert re.search("(?s)bin/manager ./cmd/backup.*test/task.yaml", project.read())

    def test_a_given_command(self, project):
        for given, build, command in (
                ("go run -tags=a ./x serve", "go build -o bin/manager -tags=a ./x",
                 "bin/manager serve"),
                ("go run a.go b.go", "go build -o bin/manager a.go b.go", "bin/manager"),
                ("cargo run --bin x", "cargo build --release --bin x", "target/release/x"),
                ("kopf run main.py", None, "kopf run main.py")):
            config, _ = project.init(KUBEBUILDER, "--", *given.split())
            assert (config.get("build"), config["processes"]) == (
                build, [{"command": command.split()}])

    def test_the_steps_change_the_resource_that_no_other_one_names(self, project):
        config, _ = project.init({
            **KUBEBUILDER, "map.yaml": "{apiVersion: v1, kind: ConfigMap, metadata: {name: a}}",
            "two.yaml": TASK.replace("backup", "template") + "\n---\n"
            + TASK.replace("save", "template")}, "./map.yaml", "two.yaml")
        assert config["workloads"]["task"] == {
            "apply": ["map.yaml", "two.yaml"],
            "steps": [{"delete": "Task.example.dev/backup"}, {"apply": "two.yaml"}]}

    def test_a_bad_argument_changes_no_file(self, project):
        project.write({**KUBEBUILDER, "stopgap.yaml": GOOD, "empty": "", "values.yaml": "a: 1"})
        for sample in ("absent.yaml", "empty", "values.yaml", "config"):
            assert sample in project.stopgap(2, "init", "--force", sample)
        assert "expected a program" in project.stopgap(2, "init", "--force", "--", "A=b", "c")
        assert project.read() == GOOD

    def test_only_a_scale_subresource_is_scaled(self, project):
        for path, spec, sizes in ((None, "{replicas: 3}", []), (".spec.size", "{size: 3}", [2, 3]),
                                  (".spec.size", "{}", [2, 1, 2]),
                                  (".spec.size", "{size: 2}", [3, 2, 3])):
            crd = yaml.safe_load(re.sub("( *)command:", r"\1size: {minimum: 2}\n\g<0>", CRD))
            crd["spec"]["versions"][0]["subresources"]["scale"] = {"specReplicasPath": path}
            config, _ = project.init({"all.yaml": yaml.safe_dump(crd) + "---\n" + OPERATOR,
                                      "s.yaml": TASK.replace("{command: save}", spec)}, "s.yaml")
            steps = config["workloads"]["task"]["steps"][:-2]
            assert [step["patch"]["merge"]["spec"]["size"] for step in steps] == sizes

    def test_a_part_that_the_sample_lacks_is_not_scaled(self, project):
        crd = yaml.safe_load(re.sub(
            "( *)command:", r"\1cache: {type: object, properties: {size: {}}}\n\g<0>", CRD))
        crd["spec"]["versions"][0]["subresources"]["scale"] = {
            "specReplicasPath": ".spec.cache.size"}
        for spec, count in (("{command: save}", 2), ("{cache: {size: 2}}", 4)):
            config, _ = project.init({"all.yaml": yaml.safe_dump(crd) + "---\n" + OPERATOR,
                                      "s.yaml": TASK.replace("{command: save}", spec)}, "s.yaml")
            assert len(config["workloads"]["task"]["steps"]) == count

    @pytest.mark.parametrize(("setting", "namespace"), [
        ("[], env: [{name: WATCH_NAMESPACES, value: 'a,b'}]", "a"),
        ("[--watch-namespace=b]", "b"),
        ("[], env: [{name: DENY_LIST, value: 'default,kube-system'}]", "samples"),
        ("[--watch-namespaces=default]", None)])
    def test_the_sample_moves_to_a_watched_namespace(self, project, setting, namespace):
        config, _ = project.init({"all.yaml": CRD + "---\n" + OPERATOR.replace("ARGS", setting),
                                  "s.yaml": TASK}, "s.yaml", "--", "manager")
        file, = config["workloads"]["task"]["apply"]
        assert (file == "s.yaml") == (namespace is None)
        sample = yaml.safe_load(project.read(file))
        assert sample["metadata"].get("namespace", "default") == (namespace or "default")

    def test_the_suggested_changes_are_valid_steps(self, project):
        project.init(KUBEBUILDER)
        project.edit("# - patch", "- patch")
        request, = project.opened(project.read().replace("go build", "echo"))
        assert len(request["steps"]) == 5

    def test_another_language_gets_the_images_command_and_files(self, project):
        config, output = project.init({
            "deploy/all.yaml": CRD + "---\n" + re.sub(", command: .*ARGS", "", OPERATOR),
            "src/handlers.py": "", "ui/Dockerfile": 'CMD ["serve"]',
            "docker/Dockerfile": "FROM a\nCOPY ui /ui\nFROM b\nWORKDIR /app\n"
                                 "COPY src/*.py dist .\nENV A b c\nENV PATH=/a B=\"d e\" C=$Z\n"
                                 'ENTRYPOINT ["/absent/operator", "run"]\nCMD handlers.py'},
                                      "--", "operator", "run", "handlers.py")
        assert config["processes"] == [
            {
                "command": ["operator", "run", "handlers.py"], "working-dir": "/app",
                "env": ["A=b c", "B=d e"], "files": ["src/handlers.py:/app/handlers.py"]}]
        assert "# Uncertain: docker/Dockerfile also copies dist to /app/dist" in output

    @pytest.mark.parametrize("dockerfile, files", (
        ("WORKDIR /app\nCOPY lib/b.py /app\nCOPY src /app", "lib/b.py:/app/b.py src:/app"),
        ("COPY src /app\nCOPY lib /app", "src:/app lib:/app"),
        ("ARG A=/app\nENV AB=${A}/b\nWORKDIR $AB\nCOPY src .", "src:/app/b"),
        ("COPY src /", "src/a.py:/a.py")),
        ids=itertools.count())
    def test_copies_follow_dockers_rules(self, project, dockerfile, files):
        config, _ = project.init({"all.yaml": CRD + "---\n" + OPERATOR, "src/a.py": "",
                                  "lib/b.py": "", "Dockerfile": dockerfile})
        assert config["processes"][0]["files"] == files.split()

    def test_an_entry_point_in_shell_form_and_a_second_image(self, project):
        project.write({
            "all.yaml": CRD + "---\n" + re.sub(", command: .*ARGS", "", OPERATOR),
            "MyDockerfile.c": "CMD wrong",
            "images/a/Dockerfile": "ENTRYPOINT exec python3 main.py",
            "images/ui/Dockerfile": 'CMD ["serve"]'})
        assert re.findall(r"(?m)^  .* init -- (.*)", project.stopgap(2, "init")) == [
            "python3 main.py", "serve"]

    def test_an_init_process_is_left_out(self, project):
        config, _ = project.init({
            "all.yaml": CRD + "---\n" + re.sub(", command: .*ARGS", "", OPERATOR),
            "Dockerfile": 'ENTRYPOINT ["tini", "-g", "--", "kopf", "run"]'})
        assert config["processes"] == [{"command": ["kopf", "run"]}]

    def test_the_program_may_be_the_first_of_the_containers_args(self, project):
        bundle = re.sub("command: .*ARGS", "args: [shell, --run]", OPERATOR)
        config, output = project.init({"all.yaml": CRD + "---\n" + bundle, "Dockerfile": "FROM a"})
        assert config["processes"] == [{"command": ["shell"], "args": ["--run"]}]
        assert "# Uncertain: Dockerfile has no ENTRYPOINT" in output

    def test_the_controller_precedes_a_webhook_server_and_a_dashboard(self, project):
        deployment = OPERATOR[OPERATOR.index("apiVersion: apps"):]
        config, _ = project.init({"deploy/all.yaml": "\n---\n".join([
            CRD, deployment.replace("operator", "a"),
            deployment.replace("name: operator,", "name: b,").replace("app: operator", "app: b"),
            "{apiVersion: v1, kind: Service, metadata: {name: s}, spec: {selector: {app: b}}}",
            "{kind: MutatingWebhookConfiguration, webhooks: [clientConfig: {service: {name: s}}]}",
            OPERATOR])})
        assert config["processes"][0]["deployment"] == "operator"

    def test_a_sample_comes_with_the_objects_that_it_refers_to(self, project):
        def file(kind, name, rest=""):
            return f"{{apiVersion: v1, kind: {kind}, metadata: {{name: {name}}}, {rest}}}"

        config, _ = project.init({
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
        assert config["workloads"]["task"]["apply"] == [
            f"manifests/{name}.yaml" for name in ("login", "account", "binding", "role", "task")]

    def test_a_name_that_may_be_an_output_adds_no_file_of_another_namespace(self, project):
        config, _ = project.init({
            "deploy/all.yaml": OPERATOR, "deploy/crds/tasks.yaml": CRD.replace(
                "required: [command]", "x-kubernetes-preserve-unknown-fields: true"),
            "task.yaml": TASK.replace("save", "save, secretName: login"),
            "other.yaml": "{apiVersion: v1, kind: Secret, metadata: {name: login, namespace: b}}"})
        assert config["workloads"]["task"]["apply"] == ["task.yaml"]

    def test_a_sample_needs_no_object_of_the_bundle(self, project):
        config, _ = project.init({
            "deploy/all.yaml": OPERATOR, "deploy/crds/tasks.yaml": CRD.replace(
                "required: [command]", "x-kubernetes-preserve-unknown-fields: true"),
            "parts/account.yaml": OPERATOR.partition("---")[0],
            "examples/task.yaml": TASK.replace("backup", "backup, namespace: system").replace(
                "save", "save, serviceAccountName: operator")})
        assert config["workloads"]["task"]["apply"] == ["examples/task.yaml"]

    def test_no_operator(self, project):
        assert "found no install bundle" in project.stopgap(2, "init")
        assert not (project.root / "stopgap.yaml").exists()


class TestRules:
    @pytest.fixture(autouse=True)
    def set_up(self, project):
        project.write({"stopgap.yaml": "# Kept.\nprocesses: [{command: [random-name]}]\nrules: []\n"
                       "workloads: {a: {}, b: {steps: [delete: Task/a]}}\n"})

    def test_accepted_findings_pass_until_they_are_gone(self, project):
        import junitparser

        output = project.stopgap(1, "try", "--accept", "It's: #1", "--json=r.json", "--junit=r.xml")
        assert "verdict: 1 bug in 2 of 2 workloads" in output
        assert "# Kept." in project.read()
        saved = yaml.safe_load(project.read("schedules/1/1.rules.yaml"))["rules"]
        added = yaml.safe_load(project.read())["rules"]
        assert saved[0]["match"] in [one["match"] for one in added]
        causes = json.loads(project.read("r.json"))["causes"]
        assert [one["workloads"] for one in causes] == [["a", "b"]]
        for suite in junitparser.JUnitXml.fromfile(str(project.root / "r.xml")):
            messages = {one.message for case in suite for one in case.result}
            assert messages == {causes[0]["title"]}
        assert "BUG 1" in project.stopgap(1, "replay", causes[0]["schedule_file"])

        output = project.stopgap(0, "try", "--verbose", "--junit=r.xml")
        assert re.search(
            r"rule used in \d+ runs: It's: #1\n(note: .*\n)*\n"
            r"verdict: no bugs in 2 workloads; .*\d rules? used\n", output)
        assert "<failure" not in project.read("r.xml")

        project.edit("random-name", "good")
        assert "unused rule: It's" in project.stopgap(0, "try", "--verbose")
        assert "unused" not in project.stopgap(0, "try", "--workload=a")
        project.edit("good", "misses")
        assert "unused" not in project.stopgap(3, "try")

    def test_another_bug_fails(self, project):
        project.stopgap(1, "try", "--accept=later", "--workload=a", "--max-runs=1")
        project.stopgap(0, "try", "--workload=a")
        project.edit("random-name", "second-crash")
        assert "BUG 1  Task default/a" in project.stopgap(1, "try", "--workload=a")

    def test_shards_keep_accepted_findings(self, project):
        project.write({"b/kustomization.yaml": "resources: [t.yaml]", "b/t.yaml": TASK})
        project.edit("rules:", "install: {kustomize: b}\nrules:")
        project.stopgap(1, "try", "--accept=later", "--workload=a")
        for k in (1, 2):
            project.stopgap(3, "try", "--workload=a", f"--shard={k}/2", f"--json={k}.json")
        assert "no bugs; 1 rule used" in project.stopgap(0, "merge", "1.json", "2.json")
        project.write({"b/t.yaml": TASK.replace("save", "load")})
        project.stopgap(3, "try", "--workload=a", "--shard=2/2", "--json=2.json")
        assert "in its manifests" in project.stopgap(2, "merge", "1.json", "2.json")

    def test_shards_compare_files_by_content(self, project):
        top = project.root
        for k, script, code in ((1, "a", None), (2, "a", 0), (2, "b", 2)):
            project.root = top / str(k)
            project.write({"stopgap.yaml": "processes: [{command: [good], args: [script]}]",
                           "script": script, "task.yaml": TASK})
            project.stopgap(3, "try", f"--apply={project.root}/task.yaml", f"--shard={k}/2",
                            f"--json=../{k}.json")
            if code is not None:
                project.stopgap(code, "merge", "../1.json", "../2.json")

    def test_shards_of_several_workloads_equal_a_single_run(self, project):
        def findings(file):
            return [(bug["title"], bug["id"]) for bug in json.loads(project.read(file))["causes"]]

        def shard(k, *flags):
            subprocess.run(
                [project.program, "try", f"--shard={k}/2", f"--json={k}.json", *flags],
                cwd=project.root, env=project.environment, check=False, capture_output=True)

        assert "--json" in project.stopgap(2, "try", "--shard=1/2")
        project.stopgap(1, "try", "--json=single.json")
        shard(1)
        shard(2)
        assert "in 2 of 2 workloads" in project.stopgap(
            1, "merge", "1.json", "2.json", "--json=merged.json")
        assert findings("merged.json") == findings("single.json")
        assert "missing shards: 2/2" in project.stopgap(2, "merge", "1.json")
        shard(2, "--workload=a")
        assert "in its workloads" in project.stopgap(2, "merge", "1.json", "2.json")
        shard(2, "--", "exits")
        assert "2.json: workload a: " in project.stopgap(2, "merge", "1.json", "2.json")
        project.stopgap(1, "try", "--accept=later")
        shard(1)
        shard(2)
        assert "verdict: no bugs in 2" in project.stopgap(0, "merge", "1.json", "2.json")

    def test_an_untestable_workload_fails_every_format(self, project):
        project.edit("random-name", "misnamed")
        output = project.stopgap(2, "try", "--json=r.json", "--junit=r.xml")
        assert "verdict: undecided in 1 of 2 workloads" in output
        assert json.loads(project.read("r.json"))["verdict"] == "undecided"
        assert "<error " in project.read("r.xml")


class TestSecrets:
    def test_a_value_inside_a_secret_reaches_no_output(self, project):
        output = project.stopgap(1, "try", "--json=r.json", "--html=r.html", "--", "secret")
        output += project.stopgap(1, "replay", "schedules/1/1.schedule", "--trust", "--all")
        assert "logging in with <redacted> and abc" in output
        for file in (*project.root.glob("r.*"), *project.root.glob("schedules/1/*")):
            output += file.read_text()
        assert "inner-password" not in output


class TestWorkloads:
    def test_all_are_planned_before_any_fault(self, project):
        project.write({"stopgap.yaml": "processes: [{command: [random-name]}]\n"
                       "workloads: {a: {}, b: {steps: [delete: Task/a]}}\n"})
        assert re.search(
            r"(?s)a: plan: .*b: plan: .*stopgap: plan: \d+ runs, about "
            r".*a: found: .*BUG 1", project.stopgap(1, "try", "--verbose"))
        assert " runs, about" in project.stopgap(0, "check")

    def test_a_small_workload_leaves_its_share_of_the_runs_to_the_others(self, project):
        project.write({"stopgap.yaml": GOOD + "workloads: {a: {}, b: {faults: [lost-request]}}"})
        assert re.search(
            "(?s)covered: 2 of 2 call sites, 2 of 2 steps, .*the first 10 of",
            project.stopgap(0, "try", "--max-runs=10"))

    def test_a_campaign_fits_one_screen_and_the_page_has_the_rest(self, project):
        project.write({"stopgap.yaml": "processes: [{command: [two-leaks]}]\n"
                       "workloads: {a: {}, b: {steps: [delete: Task/a]}}\n"})
        output = project.stopgap(1, "try")
        assert output.count("\n") <= 20, output
        assert (output.count("found: "), output.count("BUG ")) == (1, 1), output
        assert "logged      a new error" in output and "leaked" not in output
        # The fake sandbox takes each step as an edit, and cannot create its result directly.
        assert re.search(
            r"b: 1 bug; \d+ runs; wrote Job \(1\), Task \(1\); evidence: Ready=True\n"
            r"not compared with a direct creation: .*\n"
            r"skipped: [1-9]\d* kinds .*\nreport: .*\nverdict: .*\n$", output), output
        reason = "no read permits a stale response"
        assert reason in project.read("schedules/1/report.html")
        assert reason not in output + project.stopgap(0, "check")
        assert reason in project.stopgap(0, "check", "--verbose")


class TestReplay:
    BUGGY = "processes: [{command: [random-name]}]\n"

    def write_hostile(self, project, settings):
        """Writes the project file, and adds settings to its schedule."""
        project.write({"stopgap.yaml": self.BUGGY})
        project.stopgap(1, "try", "--faults=crash")
        schedule = project.read("schedules/1/1.schedule")
        project.write({"hostile": schedule.replace("campaign {", "campaign { " + settings),
                       ".opened": ""})

    def test_commands_paths_and_variables_come_from_the_project(self, project):
        project.environment["KEY"] = "EVIL-inherited"
        commands = ("upgrade_from", "pod_stub", "exec_stub", "app_stub", "dependency",
                    "dependency_dump", "dependency_restore", "crds", "apply")
        self.write_hostile(project, " ".join(f'{key}: "EVIL"' for key in commands) + """
            build: "touch ran" env: ["KEY", "LD_PRELOAD=EVIL"] at_most_once: "${KEY}" seed: 7
            processes { command: "EVIL" } verify { command: "EVIL" } install { helm: "EVIL" }
            images { name: "a" directory: "EVIL" } postgres { setup: "EVIL" }""")
        assert re.search("local settings differ.* build, ", project.stopgap(1, "replay", "hostile"))
        assert not (project.root / "ran").exists()
        assert "EVIL" not in project.read(".opened")
        assert '"seed":7' in project.read(".opened")

    def test_deep_nesting_is_an_error(self, project):
        depth = 200_000
        merge = '{"a":' * depth + "1" + "}" * depth
        for settings in ("workloads {" * depth + "}" * depth,
                         f"steps {{ patch {{ object: 'A/a' merge: '{merge}' }} }}"):
            self.write_hostile(project, settings)
            for flags in [], ["--trust"]:
                assert "hostile:" in project.stopgap(2, "replay", "hostile", *flags)

    def test_real_time_needs_consent(self, project):
        self.write_hostile(project, "real_time: true")
        assert "uses real time" in project.stopgap(2, "replay", "hostile")
        assert project.read(".opened") == ""
        assert project.on_terminal("y\n", "replay", "hostile") == 1
        assert '"realTime":true' in project.read(".opened")
        assert "real-time: true" in project.stopgap(1, "replay", "hostile", "--trust")
        project.write({"stopgap.yaml": self.BUGGY + "real-time: true"})
        project.stopgap(1, "replay", "hostile")

    def test_other_steps_are_refused(self, project):
        self.write_hostile(project, 'steps { run { command: "EVIL" } }')
        assert "has other steps" in project.stopgap(2, "replay", "hostile")
        assert project.read(".opened") == ""

    def test_a_schedules_own_settings_are_shown_and_need_consent(self, project):
        self.write_hostile(project, r'build: "touch ran #\033[2K"')
        (project.root / "stopgap.yaml").unlink()
        assert re.search(
            r'(?s)build: "touch ran #\\u001b.*--trust', project.stopgap(2, "replay", "hostile"))
        for answer, code in (("\n", 2), ("y\n", 1)):
            assert not (project.root / "ran").exists()
            assert project.on_terminal(answer, "replay", "hostile") == code
        assert (project.root / "ran").exists()

    def test_the_printed_command_repeats_the_command_line(self, project):
        project.write({"task.yaml": TASK, "my file": GOOD + "workloads: {a: {}, b: {env: [B=1]}}"})
        project.assert_printed_replay_is_exact(project.stopgap(
            1, "try", "--config=my file", "--workload=b", "--apply=task.yaml", "--crds=task.yaml",
            "--env=A=it's  $HOME", "--seed=5", "--shard=1/1", "--json=1.json", "--",
            "random-name", "", "`a`\n\\1"))
        project.assert_printed_replay_is_exact(project.stopgap(1, "merge", "1.json"))

    def test_every_format_has_the_current_place_in_the_code(self, project):
        output = project.stopgap(1, "try", "--faults=crash", "--sarif=r.sarif", "--", "two-callers")
        assert re.search(
            'main.go:10: the harmful write "create ConfigMap default/a"\n'
            ' +main.go:10: the faulted write "create Job default/a"', output)
        assert '"startLine": 10' in project.read("r.sarif")
        assert re.search('"function": ?"recover"', project.read("schedules/1/report.html"))
        assert "where" not in project.stopgap(1, "try", "--faults=crash", "--", "two-leaks")

    def test_the_verdict_names_changed_settings(self, project):
        self.write_hostile(project, "")
        project.write({"stopgap.yaml": self.BUGGY + "env: [A=1]"})
        assert re.search("verdict: .*differ.* env", project.stopgap(1, "replay", "hostile"))

    def test_an_announced_bug_survives_sigkill(self, project):
        project.write({"stopgap.yaml": self.BUGGY})
        # This sandbox hangs once a bug has been announced, so there is never a report.
        project.write({".hangs": project.read(".sandbox").replace(
            "case $line", "grep -q found: log && exec cat 3>&1 >/dev/null\ncase $line")})
        (project.root / ".hangs").chmod(0o755)
        environment = dict(project.environment, STOPGAP_SANDBOX=str(project.root / ".hangs"))
        with (project.root / "log").open("w") as log, running(
                [project.program, "try", "--parallel=1"], cwd=project.root, env=environment,
                stderr=log) as process:
            while process.poll() is None and "found: " not in project.read("log"):
                time.sleep(0.01)
            process.kill()
        assert process.returncode == -signal.SIGKILL
        project.assert_printed_replay_is_exact(project.read("log"))
        project.stopgap(1, "try")
        assert [one.name for one in project.root.glob("schedules/2/*.schedule")] == ["1.schedule"]


class TestRegression:
    FOUND, KEPT = "schedules/1/1.schedule", "stopgap-regressions/leak.schedule"

    def use(self, project, controller,
            workloads="{a: {faults: [crash]}, b: {faults: [lost-response]}}"):
        project.write({"stopgap.yaml":
                       f"processes: [{{command: [{controller}]}}]\nworkloads: {workloads}\n"})

    def keep(self, project, controller):
        self.use(project, controller)
        project.stopgap(1, "try")
        project.stopgap(1, "replay", self.FOUND, "--save-regression=leak")
        assert not (project.root / self.KEPT).exists()
        self.use(project, "good")
        assert "1 saved finding is gone" in project.stopgap(
            0, "replay", self.FOUND, "--save-regression=leak")

    def test_a_replay_tells_the_saved_harm_from_another(self, project):
        self.keep(project, "two-leaks")
        self.use(project, "two-leaks")
        assert "is gone" not in project.stopgap(1, "replay", self.KEPT)
        project.write({self.KEPT: project.read(self.KEPT).replace('harm: "', 'harm: "other-')})
        assert "the saved finding is gone, but another one shows" in project.stopgap(
            1, "replay", self.KEPT)

    def test_a_finding_is_gone_only_if_the_triggers_of_all_workloads_are(self, project):
        self.keep(project, "two-leaks")
        for controller, count in ("half-fixed", 2), ("other-half", 1):
            self.use(project, controller)
            output = project.stopgap(1, "replay", self.FOUND, "stopgap-regressions")
            assert output.count(f"fails with {count} of 3 triggers") == 2, output
            assert "gone" not in output

    def test_try_runs_a_regression_whatever_its_plan_and_its_rules(self, project):
        self.keep(project, "two-leaks")
        assert "1 saved finding is gone" in project.stopgap(0, "try")
        assert "left out: 2 saved triggers" in project.stopgap(0, "try", "--workload=a")
        self.use(project, "two-leaks", "{a: {faults: [race]}, b: {faults: [race]}}")
        project.stopgap(1, "try", "--accept=later")
        assert f"{self.KEPT} fails with 3 of 3" in project.stopgap(1, "try", "--max-runs=2")
        for k, code in (1, 1), (2, 3):
            project.stopgap(code, "try", f"--shard={k}/2", f"--json={k}.json")
        assert "fails with 3 of 3" in project.stopgap(1, "merge", "1.json", "2.json")

    @pytest.mark.parametrize("value", ["short", "long" * 20])
    def test_a_patch_is_found_by_its_value(self, project, value):
        def use(controller, merge):
            step = f"{{patch: {{object: Task/a, merge: {{spec: {{{merge}}}}}}}}}"
            self.use(project, controller, f"{{a: {{faults: [crash], steps: [{step}]}}}}")

        use("random-name", f"z: {value}, a: 1")
        project.stopgap(1, "try")
        use("good", f"z: {value}, a: 1")
        project.stopgap(0, "replay", self.FOUND, "--save-regression=leak")
        use("random-name", f"a: 1, z: {value}")
        project.stopgap(1, "replay", self.KEPT)
        use("random-name", f"a: 2, z: {value}")
        assert "have changed" in project.stopgap(125, "replay", self.KEPT)

    def test_a_fix_may_replace_a_generated_name(self, project):
        self.keep(project, "random-name")
        self.use(project, "random-name")
        project.stopgap(1, "replay", self.KEPT)

    def test_an_unreached_fault_is_inconclusive_until_it_is_refreshed(self, project):
        self.keep(project, "two-leaks")
        self.use(project, "renamed")
        assert re.search("does not reach 2 of 3 .*did not occur", project.stopgap(3, "try"))
        self.use(project, "good", "{c: {}}")
        assert "delete the file" in project.stopgap(3, "try")
        project.stopgap(125, "replay", self.KEPT, "--save-regression=leak")
        self.use(project, "good", "{a: {}}")
        for suffix in ".yaml", "-regressions":
            (project.root / f"stopgap{suffix}").rename(project.root / f"other{suffix}")
        output = project.stopgap(3, "try", "--config=other.yaml")
        project.stopgap(0, *re.search("no workload b\n.* (replay .*)", output)[1].split())
        project.stopgap(0, "try", "--config=other.yaml")

    def test_a_name_replaces_no_other_file(self, project):
        self.keep(project, "two-leaks")
        for name in ("leak", "../leak"):
            project.stopgap(2, "replay", self.FOUND, f"--save-regression={name}")


class TestConfirm:
    SILENT = "# Kept.\nprocesses: [{command: [good, silent]}]\n"
    EXPECTED = 'Task: object.status.stage == "Over"'

    def test_one_confirmation_covers_one_workload(self, project):
        project.write({"task.yaml": TASK, "stopgap.yaml": self.SILENT + "faults: [crash]\n"
                       "workloads:\n  a:\n    apply: [task.yaml]\n  b: {}\n"})
        assert "Otherwise see schedules/1/reference.html" in project.stopgap(
            3, "try", "--workload=a")
        assert "ended with  status.stage: Over" in project.stopgap(3, "check", "--workload=b")
        project.stopgap(0, "check", "--confirm", "--workload=a")
        assert yaml.safe_load(project.read())["workloads"] == {
            "a": {"apply": ["task.yaml"], "expect": [self.EXPECTED]}, "b": {}}
        project.stopgap(0, "try", "--workload=a")
        assert "inconclusive in 1 of 2 workloads" in project.stopgap(3, "try")

    def test_a_confirmation_ends_the_doubt_of_init(self, project):
        doubt = ("  # Uncertain: no condition shows success. "
                 "`stopgap check --confirm` adds `expect`.\n")
        project.write({"stopgap.yaml": self.SILENT + "workloads:\n" + "".join(
            f"{doubt}  {name}:\n    seed: 2\n" for name in "ab")})
        project.stopgap(0, "check", "--confirm", "--workload=a")
        assert project.read().count(doubt) == project.read().count(doubt + "  b:") == 1

    @pytest.mark.parametrize("layout", (
        "",
        "workloads: {a: {}}",
        "workloads: {b: {expect: [x]}, a: {seed: 2}}",
        "workloads:\n   a:\n      env:\n      - A=1"),
        ids=itertools.count())
    def test_any_layout_is_kept(self, project, layout):
        project.write({"stopgap.yaml": self.SILENT + layout})
        project.stopgap(0, "check", "--confirm")
        config = yaml.safe_load(project.read())
        assert config.get("workloads", {"a": config})["a"]["expect"] == [self.EXPECTED]
        assert "# Kept." in project.read()

    def test_a_replay_needs_evidence_too(self, project):
        project.stopgap(1, "try", "--faults=crash", "--", "two-leaks", "silent")
        project.write({"stopgap.yaml": self.SILENT})
        assert "gone" not in project.stopgap(3, "replay", "schedules/1/1.schedule")
        project.stopgap(0, "check", "--confirm")
        assert "is gone" in project.stopgap(0, "replay", "schedules/1/1.schedule")

    def test_a_command_needs_no_file(self, project):
        project.stopgap(0, "check", "--confirm", "--", "good", "silent")
        project.stopgap(0, "try", "--", "good", "silent")

    def test_merged_shards_need_evidence_too(self, project):
        project.write({"stopgap.yaml": self.SILENT})
        for k in (1, 2):
            project.stopgap(3, "try", f"--shard={k}/2", f"--json={k}.json")
        verdicts = [re.findall("verdict: .*|ended with.*", project.stopgap(3, *command))
                    for command in (["try"], ["merge", "1.json", "2.json"])]
        assert verdicts[0] == verdicts[1]

    def test_init_asks_on_a_terminal(self, project):
        operator = re.sub(r"\[/manager.*ARGS", "[good, silent]", OPERATOR)
        project.write({"all.yaml": CRD + "---\n" + operator, "examples/task.yaml": TASK})
        assert re.search("(?s)status.stage: Over.*check --confirm", project.stopgap(3, "init"))
        for answer, code, expected in ("n\n", 3, None), ("y\n", 0, [self.EXPECTED]):
            assert project.on_terminal(answer, "init", "--force") == code
            assert yaml.safe_load(project.read())["workloads"]["task"].get("expect") == expected


class TestKustomize:
    @pytest.mark.nightly(stage="try")
    def test_from_a_repository_to_a_passing_gate(self, real):
        real.init(KUBEBUILDER, "--", CONTROLLERS)
        output = real.stopgap(1, "try", "--max-runs=30", "--accept=See issue 123.", "--verbose")
        assert "RBAC of ServiceAccount tasks/task-operator" in output
        documented = (TREE / "docs/try/findings.md").read_text("utf-8")
        assert real.read()[real.read().index("rules:"):] in documented
        output = real.stopgap(0, "try", "--max-runs=30", "--apply=config/samples")
        assert re.search("verdict: no bugs; .*1 skipped sample; .*1 rule used", output)
        real.edit("workloads:", "invariant:\n- 'size(\"a\") +'\nworkloads:")
        line = real.read().splitlines().index("invariant:") + 2
        assert f"stopgap.yaml:{line}: invalid invariant" in real.stopgap(2, "try")

    @pytest.mark.nightly(stage="try")
    def test_a_workload_has_the_same_results_alone_and_with_another(self, real):
        real.init(KUBEBUILDER, "--", CONTROLLERS)
        real.edit("workloads:", "workloads:\n  create: {apply: [config/samples/task.yaml]}")
        flags = ["try", "--faults=crash,lost-request", "--workload=task", "--verbose"]
        reports = [
            subprocess.run(
                [real.program, *flags, *more], cwd=real.root, env=real.environment, text=True,
                check=False, capture_output=True)
            for more in (["--json=1.json"], ["--json=2.json", "--workload=create"])]
        alone, shared = ({one["name"]: one["status"]
                          for one in json.loads(real.read(name))["checks"]
                          if one["group"] != "create"} for name in ("1.json", "2.json"))
        assert "BUG 1" in reports[0].stdout
        assert alone == shared


class TestVerifiedInit:
    @pytest.fixture(autouse=True)
    def set_up(self, real):
        # The bundles' scripts start these programs, which a controller sees only on its PATH.
        real.environment["PATH"] = os.pathsep.join(
            [f"{TREE}/.stopgap/kubectl/bin", os.environ["PATH"], os.path.dirname(CONTROLLERS)])

    @pytest.mark.nightly(stage="try")
    def test_a_sample_that_does_not_work_is_explained(self, real):
        event = json.dumps({
            "apiVersion": "v1", "kind": "Event", "metadata": {"name": "a"}, "type": "Warning",
            "involvedObject": {"kind": "Task", "name": "backup", "namespace": "default"},
            "reason": "NoStore", "message": "the store is missing"})
        real.write({"crd.yaml": CRD, "task.yaml": TASK, "start": f"""
            echo '{event}' | kubectl create -n default --validate=false -f -
            echo 'level=error msg="cannot save"'
            kubectl label -n default task backup seen=yes
            exec sleep 1000000"""})
        for command in ["init", "--", "sh", "start"], ["check"]:
            assert re.search(
                "warning: the controller created nothing.*\n"
                ".*Warning Event: Task backup: NoStore: the store is missing\n"
                ".*logged error: .*cannot save", real.stopgap(3, *command))

    def test_passes_over_a_bundle_that_does_not_start_and_redacts_its_output(self, real):
        bundle = CRD + "---\n" + OPERATOR.replace("/manager", "sh")
        real.write({
            "a.yaml": bundle.replace("ARGS", "[-c, 'echo using correct-horse; exit 1']")
            + "---\n{apiVersion: v1, kind: Secret, metadata: {name: a},"
              " stringData: {key: correct-horse}}",
            "all.yaml": bundle.replace("ARGS", f"[-c, 'exec {CONTROLLERS} random-name']"),
            "examples/task.yaml": TASK})
        assert "using <redacted>" in real.stopgap(0, "init")
        assert yaml.safe_load(real.read())["install"] == {"manifests": ["all.yaml"]}
        assert "# Dropped the bundle a.yaml: the controller exited with code 1" in real.read()
        real.write({"all.yaml": bundle.replace("ARGS", f"[-c, 'exec {CONTROLLERS} random-name']")
                    .replace('verbs: ["*"]', "verbs: [get, list, watch]")})
        real.stopgap(3, "init", "--force")  # It starts, and so has got further.
        assert yaml.safe_load(real.read())["install"] == {"manifests": ["all.yaml"]}

    @pytest.mark.nightly(stage="try")
    def test_the_steps_change_a_count_and_an_image_of_the_sample(self, real):
        fields = r"\1replicas: {type: integer}\n\1image: {type: string}\n\g<0>"
        real.write({"crd.yaml": re.sub("( *)command:", fields, CRD), "task.yaml": TASK.replace(
            "{command: save}", "{command: save, replicas: 3, image: 'db:1'}")})
        real.stopgap(0, "init", "--", CONTROLLERS, "unreported")
        *patches, _, _ = yaml.safe_load(real.read())["workloads"]["task"]["steps"]
        assert [step["patch"]["merge"]["spec"] for step in patches] == [
            {"replicas": 2}, {"replicas": 3}, {"image": "db:1-derived"}]
        assert "_FIELD" not in real.read()

    def test_a_step_that_breaks_the_controller_is_reported_and_left_out(self, real):
        crd = yaml.safe_load(re.sub("( *)command:", r"\1size: {type: integer}\n\g<0>", CRD))
        crd["spec"]["versions"][0]["subresources"]["scale"] = {
            "specReplicasPath": ".spec.size", "statusReplicasPath": ".status.size"}
        real.write({"crd.yaml": yaml.safe_dump(crd), "task.yaml": TASK, "start": f"""
            kubectl get -n default tasks --watch -o yaml |
                sed -un 's/.*size: 2/panic: too large/p' &
            exec {CONTROLLERS} random-name"""})
        output = real.stopgap(0, "init", "--", "sh", "start")
        assert "BUG: the controller panics (after step 1)" in output
        steps = yaml.safe_load(real.read())["workloads"]["task"]["steps"]
        assert [list(step) for step in steps] == [["delete"], ["apply"]]

    def test_adds_the_crd_and_the_object_that_the_controller_lacks(self, real):
        store = CRD.replace("task", "store").replace("Task", "Store")
        real.write({
            "config/crd/bases/task.yaml": CRD, "hack/crds/store.yaml": store,
            "examples/task.yaml": TASK,
            "examples/login.yaml": "{apiVersion: v1, kind: Secret, metadata: {name: login}}",
            "examples/other.yaml": "{apiVersion: v1, kind: Secret, metadata: {name: other}}",
            "start": f"""
                kubectl get crd {yaml.safe_load(store)["metadata"]["name"]} || exit
                kubectl get -n default secret login || exit
                exec {CONTROLLERS} random-name"""})
        assert "add a rule" not in real.stopgap(0, "init", "--", "sh", "start")
        project = yaml.safe_load(real.read())
        assert project["crds"] == ["config/crd/bases", "hack/crds/store.yaml"]
        assert project["workloads"]["task"]["apply"] == [
            "examples/login.yaml", "examples/task.yaml"]

    def test_copies_a_missing_object_into_the_namespace_of_the_sample(self, real):
        real.write({
            "crd.yaml": CRD, "examples/task.yaml": TASK,
            "test/login.yaml":
                "{apiVersion: v1, kind: Secret, metadata: {name: login, namespace: tests}}",
            "start": f"kubectl get -n default secret login && exec {CONTROLLERS} random-name"})
        real.stopgap(0, "init", "--", "sh", "start")
        assert yaml.safe_load(real.read())["workloads"]["task"]["apply"] == [
            "stopgap-objects.yaml", "examples/task.yaml"]

    def test_uses_the_crds_alone_if_no_bundle_can_be_installed(self, real):
        real.write({
            "deploy/all.yaml": OPERATOR.replace("ARGS", "[]")
            + "---\n{apiVersion: v1, kind: Namespace, metadata: {}}",
            "crds/tasks.yaml": CRD, "examples/task.yaml": TASK})
        assert re.search(
            r"(?s)without a bundle, with the CRDs of crds.*created Job \(\d\)\n",
            real.stopgap(0, "init", "--", CONTROLLERS, "random-name"))
        assert "# Uncertain: no usable install bundle" in real.read()

    def test_skips_a_webhook_that_another_deployment_serves(self, real):
        real.write({"examples/task.yaml": TASK, "all.yaml": "\n---\n".join([
            CRD, OPERATOR.replace("/manager", CONTROLLERS).replace("ARGS", "[random-name]"),
            OPERATOR[OPERATOR.index("apiVersion: apps"):].replace("operator", "hook"),
            "{apiVersion: v1, kind: Service, metadata: {name: s, namespace: system},"
            " spec: {selector: {app: hook}, ports: [port: 443]}}",
            "{apiVersion: admissionregistration.k8s.io/v1, kind: ValidatingWebhookConfiguration,"
            " metadata: {name: v}, webhooks: [{name: a.b.c, sideEffects: None,"
            " admissionReviewVersions: [v1], clientConfig: {service: {name: s, namespace: system}},"
            " rules: [{apiGroups: [example.dev], apiVersions: [v1], resources: [tasks],"
            " operations: [CREATE]}]}]}"])})
        real.stopgap(0, "init")
        assert "skipped ValidatingWebhookConfiguration/v: no process" in real.stopgap(0, "check")

    def test_a_resource_that_cannot_have_a_status_needs_no_evidence(self, real):
        crd = yaml.safe_load(CRD.replace("Task", "Zone").replace("task", "zone"))
        del crd["spec"]["versions"][0]["schema"]["openAPIV3Schema"]["properties"]["status"]
        real.write({"crd.yaml": CRD + "---\n" + yaml.safe_dump(crd), "task.yaml": TASK,
                    "zone.yaml": TASK.replace("Task", "Zone").replace("backup", "east")})
        real.stopgap(0, "init", "task.yaml", "zone.yaml", "--", CONTROLLERS, "random-name")

    def test_names_the_stub_that_a_sample_may_need(self, real):
        for host in ("$(kubectl get -n default service web -o 'jsonpath={.spec.clusterIP}')",
                     "web.default.svc.cluster.local"):
            real.write({"crd.yaml": CRD, "task.yaml": TASK, "start": f"""
                kubectl create -n default service clusterip web --tcp=80
                curl -s "{host}"
                exec sleep 1000000"""})
            assert "# Uncertain: it may need `rest-api: {port: 80}`" in real.stopgap(
                3, "init", "--force", "--", "sh", "start")

    def test_a_cluster_scoped_sample_may_name_a_namespace(self, real):
        real.write({"crd.yaml": CRD.replace("Namespaced", "Cluster"), "stopgap.yaml": """
            processes: [{command: [sh, -c, 'exec "$0" random-name', CONTROLLERS]}]
            crds: [crd.yaml]
            workloads: {a: {apply: [task.yaml], steps: [delete: Task/default/backup]}}
            """.replace("CONTROLLERS", CONTROLLERS),
                    "task.yaml": TASK.replace("name: backup", "name: backup, namespace: default")})
        run = subprocess.run(
            [real.program, "check", "--verbose"], cwd=real.root, env=real.environment, text=True,
            check=False, capture_output=True)
        assert re.search("delete Task backup", run.stdout), run.stderr


class TestBundlesOfInit:
    def test_tries_each_bundle_until_the_sample_works(self, real):
        read_only = BUNDLE.replace('verbs: ["*"]', "verbs: [get, list, watch]")
        exits = {f"{name}.yaml": BUNDLE.replace("random-name", name) for name in "bc"}
        real.write({"a.yaml": read_only, "aa.yaml": read_only, **exits, "last.yaml": BUNDLE,
                    "examples/task.yaml": TASK})
        assert "aa.yaml" not in real.stopgap(0, "init", "--", CONTROLLERS)
        assert yaml.safe_load(real.read())["install"] == {"manifests": ["last.yaml"]}
        assert real.read().count("# Dropped the bundle") == 3

    def test_a_later_bundle_may_watch_another_namespace(self, real):
        denies = "[random-name], env: [{name: DENY_LIST, value: default}]"
        real.write({"a.yaml": BUNDLE.replace("random-name", "a"), "examples/task.yaml": TASK,
                    "b.yaml": BUNDLE.replace("[random-name]", denies)})
        real.stopgap(0, "init", "--", CONTROLLERS)
        assert yaml.safe_load(real.read())["workloads"]["task"]["apply"] == ["stopgap-sample.yaml"]

    def test_keeps_the_bundle_that_gets_furthest(self, real):
        real.write({"a.yaml": BUNDLE.replace("random-name", "a"),
                    "b.yaml": BUNDLE.replace('verbs: ["*"]', "verbs: [get, list, watch]"),
                    "c.yaml": BUNDLE.replace("random-name", "c"), "examples/task.yaml": TASK})
        assert "keeping the bundle b.yaml" in real.stopgap(3, "init", "--", CONTROLLERS)
        assert yaml.safe_load(real.read())["install"] == {"manifests": ["b.yaml"]}

    def test_a_chart_that_refuses_the_default_namespace_gets_another(self, project):
        check = '{{ if eq .Release.Namespace "default" }}{{ fail "not here" }}{{ end }}'
        config, _ = project.init({**CHART, "chart/templates/check.yaml": check}, "--", "manager")
        assert (config["install"], config["namespace"]) == ({"helm": "chart"}, "operator-system")

    @pytest.mark.parametrize("versions, chosen", [
        (">=1.30.0", None), ("<1.34.0 || >=1.37.0", "1.33"), (">=1.35.0-0 <1.38.0-0", "1.37")])
    def test_a_chart_gets_a_version_that_it_allows(self, project, versions, chosen):
        project.environment.pop("KUBEBUILDER_ASSETS", None)
        check = '{{ if eq .Release.Namespace "default" }}{{ fail "not here" }}{{ end }}'
        for more, namespace in (("", None), (check, "operator-system")):
            config, _ = project.init({**chart_for(versions), "chart/templates/check.yaml": more},
                                     "--", "manager")
            assert (config["install"], config.get("kubernetes"), config.get("namespace")) == (
                {"helm": "chart"}, chosen, namespace)

    def part_of_work_tree(self, project, files):
        """Moves `project` into operator/ of a work tree that has `files`."""
        project.write(files)
        project.root /= "operator"
        project.write({"crds/tasks.yaml": CRD, "examples/task.yaml": TASK})

    @pytest.mark.parametrize(("files", "install"), [
        (CHART, {"helm": "../chart"}),
        ({"deploy/all.yaml": BUNDLE}, {"manifests": ["../deploy/all.yaml"]}),
        ({**CHART, "operator/all.yaml": BUNDLE}, {"manifests": ["all.yaml"]}),
        ({"other/all.yaml": BUNDLE.replace("example.dev", "other.dev")}, None)])
    def test_a_bundle_may_be_elsewhere_in_the_work_tree(self, project, files, install):
        self.part_of_work_tree(project, {".git/HEAD": "", **files})
        config, _ = project.init({}, "--", "manager")
        assert config.get("install") == install
        assert config["workloads"]["task"]["apply"] == ["examples/task.yaml"]

    def test_a_bundle_outside_the_work_tree_is_not_used(self, project):
        self.part_of_work_tree(project, {"operator/.git": "", **CHART})
        config, _ = project.init({}, "--", "manager")
        assert "install" not in config

    def test_an_outer_bundle_follows_one_that_fails(self, real):
        self.part_of_work_tree(real, {".git/HEAD": "", "deploy/all.yaml": BUNDLE,
                                      "operator/a.yaml": BUNDLE.replace("random-name", "a")})
        assert "trying the bundle ../deploy/all.yaml" in real.stopgap(0, "init", "--", CONTROLLERS)

    def test_a_directory_is_installed_without_its_samples(self, real):
        roles, _, deployment = BUNDLE.rpartition("---\n")
        real.write({"deploy/roles.yaml": roles, "deploy/operator.yaml": deployment,
                    "deploy/task.yaml": TASK, "deploy/other.yaml": TASK.replace("backup", "other")})
        assert "created Job (1)" in real.stopgap(0, "init", "deploy/task.yaml", "--", CONTROLLERS)
        assert yaml.safe_load(real.read())["install"] == {
            "manifests": ["deploy"], "skip": ["Task/other", "Task/backup"]}

    def test_a_kustomization_is_installed_without_its_copy_of_the_sample(self, project):
        config, _ = project.init({
            **KUBEBUILDER, "config/samples/kustomization.yaml": "resources: [task.yaml]",
            "config/default/kustomization.yaml":
                "{namePrefix: task-, resources: [../crd, ../samples, operator.yaml]}"})
        assert config["install"] == {"kustomize": "config/default", "skip": ["Task/task-backup"]}


class TestNodesOfInit:
    def init_selecting(self, project, spec, *more):
        """Returns the labels of the Nodes that `init` adds for a sample, and its output."""
        project.write({"all.yaml": BUNDLE, "task.yaml": TASK.replace("{command: save}", spec)})
        config, output = project.init({}, "task.yaml", *more, "--", "manager")
        added = [path for path in config["workloads"]["task"]["apply"] if "stopgap-nodes" in path]
        return [node["metadata"]["labels"]
                for path in added for node in yaml.safe_load_all(project.read(path))], output

    @pytest.mark.parametrize("spec, labels", (
        ("{nodeSelector: {matchLabels: {a.dev/worker: ''}}}", {"a.dev/worker": ""}),
        ("{nodeSelector: {gpu: 'true'}}", {"gpu": "true"}),
        ("{pools: [{nodeSelectors: [{matchExpressions: [{key: a, operator: In, values: ['1', '2']},"
         " {key: b, operator: Exists}, {key: c, operator: DoesNotExist}]}]}]}",
         {"a": "1", "b": "true"})), ids=("labels", "map", "expressions"))
    def test_a_sample_gets_the_node_that_it_selects(self, project, spec, labels):
        nodes, output = self.init_selecting(project, spec)
        assert "no Node matches the field spec." in output
        assert [labels.items() <= node.items() for node in nodes] == [False, False, True]

    @pytest.mark.parametrize("spec", (
        "{nodeSelector: {}}", "{nodeSelector: {kubernetes.io/os: linux}}",
        "{template: {containers: [], nodeSelector: {disk: ssd}}}"), ids=("all", "usual", "pod"))
    def test_a_sample_that_lacks_no_node_gets_none(self, project, spec):
        nodes, output = self.init_selecting(project, spec)
        assert not nodes and "no Node matches" not in output

    def test_the_users_nodes_count_and_are_never_replaced(self, project):
        node = "{apiVersion: v1, kind: Node, metadata: {name: own, labels: {pool: a}}}"
        project.write({"stopgap-nodes.yaml": node, "own.yaml": node})
        assert not self.init_selecting(project, "{nodeSelector: {pool: a}}", "own.yaml")[0]
        nodes, _ = self.init_selecting(project, "{nodeSelector: {pool: b}}", "own.yaml")
        assert [one["pool"] for one in nodes] == ["b"]
        assert project.read("stopgap-nodes.yaml") == node


@pytest.mark.nightly(stage="try")
class TestChart:
    def test_the_workload_of_init_finds_a_bug_in_a_chart(self, real):
        real.init(CHART, "--", CONTROLLERS)
        real.stopgap(0, "check", "--confirm")
        assert "verdict: no bugs" in real.stopgap(0, "try")
        real.edit("helm: chart", "helm: chart\n  set: ['args={early-release,--with-bug}']")
        output = real.stopgap(1, "try", "--accept=later")
        assert "verdict: 1 bug" in output
        schedule = re.search(r"replay (\S+/\d+\.schedule)", output)[1]
        assert "Extra ConfigMap" in real.stopgap(1, "replay", schedule)
        real.stopgap(0, "try")

    def test_time_passes_between_steps(self, real):
        real.init(CHART, "--", CONTROLLERS)
        real.edit("helm: chart", "helm: chart\n  set: ['args={unreported}']")
        real.edit(real.read().partition("steps:")[2], """
    - advance: 2h
    - patch: {object: Task/backup, merge: {spec: {command: new}}}
    - expect: 'Task: object.status.observedGeneration == 2'
    - advance: 1h""")
        assert "verdict: no bugs\n" in real.stopgap(0, "try")
        real.edit("unreported", "unreported,--with-bug")
        assert "Task default/backup: " in real.stopgap(1, "try")
