"""Tests how `try` reads, limits and edits its user's files, and what it quotes from them."""

import json
import os
import re
import resource
import shutil
import subprocess

import pytest

from support import TREE
from support.programs import Program

pytestmark = pytest.mark.installs("full-test")

GOOD = "processes: [{command: [good]}]\n"
CRD = """\
apiVersion: apiextensions.k8s.io/v1
kind: CustomResourceDefinition
metadata: {name: widgets.example.dev}
spec:
  group: example.dev
  names: {kind: Widget, plural: widgets}
  scope: Namespaced
  versions:
    - name: v1
      served: true
      storage: true
      schema: {openAPIV3Schema: {type: object, x-kubernetes-preserve-unknown-fields: true}}
"""
# Each is the value of a key, at the first column.
FORMS = ("yes", "no", "on", "off", "n", "TRUE", "'off'", "!!str off", "0644", "0o644", "0x1F",
         "1_000", "+1", ".5", "1e3", "1.0", "1234567890123456789", "12:30", "2001-01-02", "~",
         "''", "!!binary YQ==", '"\\u00e4\\e\\U0001F600"', "a, b", "-x", "|\n  a\n  b",
         ">-\n  a\n  b", "a\n  b", "{on: 1, 2: b}", "[&a {a: 1, b: 2}, {<<: *a, b: 3}, *a]",
         "{'<<': 1}")
SPEC = "".join(f"k{at}: {form}\n" for at, form in enumerate(FORMS))
BOMB = "".join(f"k{at}: &k{at} [{', '.join([f'*k{at - 1}' if at else 'x' * 1000] * 10)}]\n"
               for at in range(9))


def indented(text, columns):
    return re.sub(r"(?m)^(?=.)", " " * columns, text)


def widget(name, spec=SPEC):
    return (f"apiVersion: example.dev/v1\nkind: Widget\nmetadata:\n  name: {name}\nspec:\n"
            + indented(spec, 2))


def saved_forms(text):
    """Returns the bytes of a text as various editors save it."""
    windows = text.replace("\n", "\r\n")
    return {"lf": text.encode(), "no-last-newline": text.rstrip("\n").encode(),
            "bom-crlf": windows.encode("utf-8-sig"), "utf-16": windows.encode("utf-16")}


def as_kubectl_reads(file):
    output = subprocess.check_output(
        [TREE / ".stopgap/kubectl/bin/kubectl", "annotate", "--local", "-f", file, "-o=json", "a-"],
        env={"KUBECONFIG": os.devnull}, text=True)
    return json.loads("[" + output.replace("\n}\n{", "},{") + "]")


def write(directory, files):
    for name, text in files.items():
        (directory / name).parent.mkdir(parents=True, exist_ok=True)
        (directory / name).write_bytes(text if isinstance(text, bytes) else text.encode())


@pytest.fixture
def scripted(sandbox, try_program, fake_sandbox, directory):
    """`try` with the controllers of try/testing/fake_sandbox.cc."""
    return Program(try_program, directory, STOPGAP_SANDBOX=fake_sandbox)


@pytest.fixture
def real(shared_sandbox, try_program, directory):
    return Program(try_program, directory)


def saved_schedule(stopgap, project):
    """Returns the text of the first schedule of a project with a bug."""
    write(stopgap.directory, {"stopgap.yaml": project})
    stopgap.run(1, "try", "--faults=crash", "--", "random-name")
    return (stopgap.directory / "schedules/latest/1.schedule").read_text()


class TestReading:
    def test_the_cluster_gets_the_objects_that_kubectl_reads(self, real, directory):
        files = {f"{name}.yaml": saved_forms(f"---\n{widget(name)}--- # b\n{widget(name + '2')}")[
            name] for name in saved_forms("")}
        files["stream.json"] = "".join(json.dumps({
            "apiVersion": "example.dev/v1", "kind": "Widget", "metadata": {"name": name},
            "spec": {"id": 1234567890123456789}}) + "\n" for name in "abc")
        write(directory, {**files, "crd.yaml": CRD, "stopgap.yaml": json.dumps(
            {"crds": ["crd.yaml"], "apply": list(files), "horizon": "1s"})})
        real.call("check", "--", "sleep", "infinity")
        stored = json.loads((directory / "schedules/latest/reference.objects.json").read_text())
        ours = {one["metadata"]["name"]: one["spec"]
                for one in stored["items"] if one["kind"] == "Widget"}
        theirs = {one["metadata"]["name"]: {key: value for key, value in one["spec"].items()
                                            if value is not None or key in ours["lf"]}
                  for name in files for one in as_kubectl_reads(directory / name)}
        assert len(theirs) == 11
        assert ours == theirs

    @pytest.mark.parametrize("saved", saved_forms(""))
    def test_an_inline_patch_is_what_kubectl_reads_from_a_file(self, scripted, directory, saved):
        write(directory, {"widget.yaml": widget("a")})
        project = "steps:\n- patch:\n    object: Task/a\n    merge:\n" + indented(SPEC, 6)
        schedule = saved_schedule(scripted, saved_forms(project)[saved])
        escaped = re.search(r'merge: "(.*)"', schedule)[1]
        patch = json.loads(escaped.encode().decode("unicode_escape").encode("latin-1"))
        assert patch == as_kubectl_reads(directory / "widget.yaml")[0]["spec"]
        assert list(patch) == [f"k{at}" for at in range(len(FORMS))]

    def test_anchors_and_merge_keys_work_outside_patches(self, scripted):
        schedule = saved_schedule(scripted, """
            workloads:
              a: &a {horizon: 2m, seed: 2, whole-runs: yes, env: [A=no]}
              b: {seed: 3, <<: [*a, {horizon: 3m}]}
            """)
        assert "seed: 2" in schedule
        scripted.run(1, "try", "--workload=b", "--faults=crash", "--", "random-name")
        schedule = (scripted.directory / "schedules/latest/1.schedule").read_text()
        for part in ('horizon: "2m"', "seed: 3", "whole_runs: true", 'env: "A=no"'):
            assert part in schedule

    def test_a_schedule_from_windows_is_replayed_exactly(self, scripted, stopgap_program):
        schedule = saved_schedule(scripted, GOOD)
        write(scripted.directory, {"s": saved_forms(schedule)["bom-crlf"].rstrip()})
        launcher = Program(stopgap_program, scripted.directory, **scripted.variables,
                           STOPGAP_TRY=scripted.path)
        assert "reproduced exactly" in launcher.run(1, "replay", "s", "--trust")
        write(scripted.directory, {"s": saved_forms(schedule)["utf-16"]})
        assert "s:1: expected UTF-8" in launcher.run(2, "replay", "s", "--trust")

    def test_lines_that_end_with_cr_are_named(self, scripted):
        write(scripted.directory, {"sample": f"{widget('a')}---\n{widget('b')}".replace("\n", "\r"),
                                   "crd.yaml": CRD})
        assert "end lines with LF" in scripted.run(2, "init", "sample", "--", "good")
        write(scripted.directory, {"stopgap.yaml": f"# Ours.\n{GOOD}".replace("\n", "\r")})
        assert "stopgap.yaml:1: the lines end with CR" in scripted.run(2, "try")


def refusal(stopgap, *arguments):
    """Returns the message of a command that must refuse its input with little memory and time."""
    def cap():
        resource.setrlimit(resource.RLIMIT_DATA, (700 << 20, 700 << 20))
        resource.setrlimit(resource.RLIMIT_CPU, (5, 5))

    run = subprocess.run([stopgap.path, *arguments], cwd=stopgap.directory, preexec_fn=cap,
                         env=dict(os.environ, **stopgap.variables), text=True, check=False,
                         capture_output=True)
    assert run.returncode == 2, run.stderr[:1000]
    return run.stderr


class TestLimits:
    @pytest.mark.parametrize("text, limit", (
        (lambda: "#" * (2 << 20), "1 MiB"),
        (lambda: BOMB, "1 MiB, with its aliases expanded"),
        (lambda: "env: [" + "a," * 60000 + "]", "50000"),
        (lambda: "env: " + "[" * 500000, "200 levels"),
        (lambda: "".join(f"k{at}: &k{at} [[{f'*k{at - 1}' if at else 1}]]\n" for at in range(110)),
         "200 levels")), ids=("long", "aliases", "values", "deep", "deep-aliases"))
    def test_a_project(self, scripted, text, limit):
        write(scripted.directory, {"stopgap.yaml": text()})
        assert re.search(rf"stopgap.yaml:\d+: .* limit of {limit}", refusal(scripted, "try"))

    @pytest.mark.parametrize("text, limit", (
        (lambda: "#" * (65 << 20), "64 MiB"),
        (lambda: "a: " + "b" * (17 << 20), "16 MiB"),
        (lambda: BOMB, "16 MiB, with its aliases expanded"),
        (lambda: (f"a: &a {'b' * (1 << 16)}\nb: [{'*a,' * 220}]\n---\n") * 5, "64 MiB"),
        (lambda: "a: " + "[" * 300 + "]" * 300, "200 levels"),
        (lambda: '{"a":' * 500000, "200 levels")),
        ids=("long", "document", "aliases", "documents", "deep", "deep-json"))
    def test_a_manifest(self, scripted, text, limit):
        write(scripted.directory, {"sample": text(), "crd.yaml": CRD})
        assert re.search(rf"sample:\d+: .* limit of {limit}",
                         refusal(scripted, "init", "sample", "--", "good"))

    def test_a_schedule(self, scripted):
        write(scripted.directory, {"s": "#" * (17 << 20)})
        assert "s:1: larger than the limit of 16 MiB" in refusal(scripted, "replay", "s")


class TestEditing:
    def test_accept_keeps_the_link_the_mode_and_the_line_ends(self, scripted, directory):
        before = saved_forms("# Ours.\nprocesses: [{command: [random-name]}]\n")["bom-crlf"]
        write(directory, {"shared/project.yaml": before})
        target = directory / "shared/project.yaml"
        target.chmod(0o600)
        (directory / "stopgap.yaml").symlink_to("shared/project.yaml")
        scripted.call("try", "--faults=crash", "--accept=off")
        after = target.read_bytes()
        assert (directory / "stopgap.yaml").is_symlink()
        assert target.stat().st_mode & 0o777 == 0o600
        assert after.startswith(before)
        assert after.count(b"\n") == after.count(b"\r\n") > before.count(b"\n")
        scripted.run(0, "try", "--faults=crash")

    def test_a_file_in_utf_16_is_left_alone(self, scripted, directory):
        before = "processes: [{command: [random-name]}]\n".encode("utf-16")
        write(directory, {"stopgap.yaml": before})
        assert "save it as UTF-8" in scripted.call("try", "--faults=crash", "--accept=R").stderr
        assert (directory / "stopgap.yaml").read_bytes() == before


class TestReports:
    def test_a_users_text_stays_text(self, scripted, directory):
        reason = "![i](i.png) \x1b]0;a\x07\n::warning::forged\n`````\n##[error]b"
        write(directory, {"stopgap.yaml": json.dumps({"rules": [
            {"match": {"field": ["absent"]}, "action": "ignore", "reason": reason}]})})
        done = scripted.call("try", "--verbose", "--summary=s.md", "--", "good",
                             GITHUB_ACTIONS="true")
        summary = (directory / "s.md").read_text()
        fence, block = re.fullmatch(r"(?s)## [^\n]*\n\n(`+)text\n(.*)\n\1\n", summary).groups()
        assert ("![i](i.png)" in block, fence in block) == (True, False)
        for text in (summary, done.stdout):
            assert not re.search(r"(?m)\x1b|^\s*::warning|##\[", text)

    @pytest.mark.nightly(stage="try")
    def test_places_are_named_from_the_root_of_the_repository(self, real, directory):
        module = directory / "my operator"
        shutil.copytree(TREE / "examples/controllers", module)
        (directory / ".git").mkdir()
        for working_directory in (module, directory):
            done = Program(real.path, working_directory).call(
                "try", "--example", "--faults=crash", "--max-runs=2", "--parallel=1",
                f"--sarif={directory}/r.sarif", GITHUB_ACTIONS="true")
            assert "::error file=my operator/random_name.go,line=" in done.stdout
            assert '"uri": "my%20operator/random_name.go"' in (directory / "r.sarif").read_text()

    def test_only_a_replay_shows_the_log(self, scripted, directory):
        scripted.run(1, "try", "--json=r.json", "--html=r.html", "--junit=r.xml", "--sarif=r.sarif",
                     "--summary=r.md", "--shard=1/1", "--", "random-name")
        files = [*directory.glob("r.*"), *directory.glob("schedules/1/*")]
        assert [file for file in files if "about to create" in file.read_text()] == []
        output = scripted.run(1, "replay", "schedules/1/1.schedule", "--trust", "--all")
        assert output.count("about to create Job\n---- step ") == 2


class TestHelm:
    CHART = {
        "chart/Chart.yaml": "{apiVersion: v2, name: tasks, version: 1.0.0}",
        "chart/crds/widgets.yaml": CRD,
        "chart/templates/login.yaml": "{apiVersion: v1, kind: Secret, metadata: {name: login}, "
                                      "stringData: {key: a{{ randAlphaNum 20 }} }}",
        "stopgap.yaml": GOOD + "install: {helm: chart}\n"}

    def test_a_chart_sees_the_kinds_of_the_cluster(self, scripted, directory):
        write(directory, {
            **self.CHART, "monitors.yaml": CRD.replace("Widget", "Monitor"),
            "stopgap.yaml": self.CHART["stopgap.yaml"] + "crds: [monitors.yaml]"})
        for kind, is_served in (("policy/v1/PodDisruptionBudget", True),
                                ("example.dev/v1/Widget", True), ("example.dev/v1/Monitor", True),
                                ("example.dev/v1/Absent", False), ("policy/v1beta1", False)):
            write(directory, {"chart/templates/needs.yaml": (
                f'{{{{ fail (print "has " (.Capabilities.APIVersions.Has "{kind}")) }}}}')})
            assert f"has {str(is_served).lower()}" in scripted.run(2, "try")

    def test_the_shards_of_two_machines_merge_unless_the_chart_differs(self, scripted, directory):
        def run_shard(number):
            scripted.call("try", f"--shard={number}/2", f"--json={number}.json",
                          XDG_CACHE_HOME=directory / f"machine-{number}")

        write(directory, self.CHART)
        run_shard(1)
        run_shard(2)
        scripted.run(0, "merge", "1.json", "2.json")
        write(directory, {"chart/templates/b.yaml": widget("b", "a: 1")})
        run_shard(2)
        assert "manifests" in scripted.run(2, "merge", "1.json", "2.json")

    @pytest.mark.nightly(stage="try")
    def test_a_controller_gets_the_same_password_on_each_machine(self, real, directory):
        def password(machine):
            done = real.call("check", "--horizon=1s", "--", "sh", "-c",
                      "sed 's/./& /g' /login/key; echo; exec sleep infinity",
                      XDG_CACHE_HOME=directory / machine)
            assert "reference." in done.stderr, done.stderr
            return re.search(r"(?m)^(\w ){21}$",
                             (directory / "schedules/latest/reference.log").read_text())[0]

        write(directory, {**self.CHART, "chart/templates/operator.yaml": json.dumps({
            "apiVersion": "apps/v1", "kind": "Deployment", "metadata": {"name": "a"},
            "spec": {"selector": {"matchLabels": {"a": "b"}}, "template": {
                "metadata": {"labels": {"a": "b"}},
                "spec": {"volumes": [{"name": "v", "secret": {"secretName": "login"}}],
                         "containers": [{"name": "a", "image": "a", "volumeMounts": [
                             {"name": "v", "mountPath": "/login"}]}]}}}}, indent=1)})
        write(directory, {"stopgap.yaml": self.CHART["stopgap.yaml"] + "service-account: none"})
        assert password("a") == password("b")

    def test_the_objects_are_those_that_helm_renders(self, scripted, directory):
        def config_map(name, data="", annotations=""):
            return (f"apiVersion: v1\nkind: ConfigMap\nmetadata:\n  name: {name}\n"
                    f"  annotations: {{ {annotations} }}\ndata: {{ {data} }}\n")

        everything = config_map("'{{ .Chart.Name }}'", "a: {{ list .Values .Release "
                                ".Capabilities.KubeVersion.Version | toJson | quote }}")
        write(directory, {
            "chart/Chart.yaml": """{apiVersion: v2, name: tasks, version: 1.0.0, dependencies: [
                {name: part, version: 1.0.0, alias: used},
                {name: part, version: 1.0.0, alias: unused, condition: unused.enabled}]}""",
            "chart/values.yaml": "unused: {enabled: false}\nglobal: {g: 1}\na: 1\nb: {c: 2, d: 3}",
            "chart/crds/widgets.yaml": CRD,
            "chart/charts/part/Chart.yaml": "{apiVersion: v2, name: part, version: 1.0.0}",
            "chart/charts/part/templates/a.yaml": everything,
            "chart/templates/NOTES.txt": "Not: YAML: at all",
            "chart/templates/_helpers.tpl": '{{ define "n" }}n-{{ .Release.Name }}{{ end }}',
            "chart/templates/a.yaml": "---\n".join((
                widget("'{{ include \"n\" . }}'", "a: 1\n"), everything,
                config_map("hook", annotations="helm.sh/hook: pre-install"),
                config_map("test", annotations="helm.sh/hook: test"))),
            "1.yaml": "{a: null, b: {c: off}, e: [1, 2]}", "2.yaml": "b: {f: 12345678}",
            "stopgap.yaml": GOOD + "namespace: own\ninstall: {helm: chart, release: r, "
                                   "values: [1.yaml, 2.yaml], set: ['e[1]=x,used.h=true']}"})
        write(directory, {"spy": f"#!/bin/sh\n'{TREE}/.stopgap/chart-renderer' \"$@\" | tee ours"})
        (directory / "spy").chmod(0o755)
        scripted.call("check", STOPGAP_CHART_RENDERER=directory / "spy")
        (directory / "theirs").write_bytes(subprocess.check_output(
            [TREE / ".stopgap/helm/bin/helm", "template", "r", "chart", "--include-crds",
             "--skip-tests", "--namespace=own", "--kube-version=1.34.3", "--values=1.yaml,2.yaml",
             "--set=e[1]=x,used.h=true"], cwd=directory))
        theirs = as_kubectl_reads(directory / "theirs")
        assert len(theirs) == 5
        assert as_kubectl_reads(directory / "ours") == theirs
