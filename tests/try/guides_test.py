"""Follows the tutorial and the how-to guides of `try`."""

import json
import os
import re
import shutil
import subprocess
import textwrap

import pytest
import yaml

from support import TREE, guides
from support.programs import Program

pytestmark = pytest.mark.usefixtures("shared_sandbox")

TUTORIAL = "docs/try/tutorial.md"
KUBEBUILDER = "sigs.k8s.io/kubebuilder/v4@v4.16.0"


@pytest.fixture
def stopgap(stopgap_program, try_program, directory):
    return Program(stopgap_program, directory, STOPGAP_TRY=try_program)


@pytest.fixture
def project(directory):
    """Makes the example controllers look like a user's repository."""
    for name in ("bin", "config"):
        (directory / name).mkdir()
    shutil.copy(TREE / ".stopgap/example-controllers", directory / "bin/manager")
    for name in ("crds.yaml", "task.yaml", "migration.yaml"):
        shutil.copy(TREE / "examples/controllers" / name, directory / "config")


def with_the_bug(source, tutorial):
    """Returns the controller's source with the tutorial's diff applied."""
    for hunk in re.search(r"(?s)```diff\n(.*?)```", tutorial)[1].split("@@\n"):
        old, new = ("".join(line[1:] for line in hunk.splitlines(keepends=True) if line[0] != other)
                    for other in "+-")
        assert source.count(old) == 1, old
        source = source.replace(old, new)
    return source


@pytest.mark.nightly(stage="clients")
@pytest.mark.installs("clients")
@pytest.mark.usefixtures("network")
def test_the_tutorial_fixes_a_bug_in_a_new_kubebuilder_project(stopgap, directory, monkeypatch):
    monkeypatch.setenv("PATH", f"{TREE}/.stopgap/go/go/bin:{os.environ['PATH']}")
    monkeypatch.setenv("GOPATH", str(TREE / ".stopgap/go-path"))
    monkeypatch.setenv("GOCACHE", str(TREE / ".stopgap/go-cache"))
    monkeypatch.setenv("GOFLAGS", "-modcacherw")
    text = (TREE / TUTORIAL).read_text("utf-8")
    for arguments in re.findall(r"(?m)^    kubebuilder (.*)", text.replace("\\\n", "")):
        subprocess.run(["go", "run", KUBEBUILDER, *arguments.split()], cwd=directory, check=True)
    guides.follow(TUTORIAL, stopgap, [0, 0], section="1.")

    shown = textwrap.dedent(re.search(r"(?m)^    build: .*\n(    .*\n)+", text)[0])
    settings = directory / "stopgap.yaml"
    assert guides.shows(settings.read_text(), shown), settings.read_text()
    settings.write_text(re.sub(r"(?m)^( +- patch: .*\n)( +- patch: .*\n)+", r"\1",
                               settings.read_text()))
    guides.follow(TUTORIAL, stopgap, [0], section="2.")
    guides.follow(TUTORIAL, stopgap, [0], section="3.")

    controller = directory / "internal/controller/memcached_controller.go"
    correct = controller.read_text()
    controller.write_text(with_the_bug(correct, text))
    guides.follow(TUTORIAL, stopgap, [1], section="4.")
    guides.follow(TUTORIAL, stopgap, [1], section="5.")
    controller.write_text(correct)
    guides.follow(TUTORIAL, stopgap, [0], section="6.")
    guides.follow(TUTORIAL, stopgap, [0], section="7.")
    controller.write_text(with_the_bug(correct, text))
    stopgap.report(1, "replay stopgap-regressions")


@pytest.mark.nightly(stage="try")
def test_a_finding_reads_as_in_the_guide(stopgap):
    guides.follow("docs/try/findings.md", stopgap, [1, 1, 0])


@pytest.mark.nightly(stage="try")
def test_the_guide_makes_the_reference_run_work(stopgap, project):
    guides.follow("docs/try/project.md", stopgap, [0, 0])


@pytest.mark.nightly(stage="try")
@pytest.mark.installs("postgres")
def test_the_guide_adds_postgres(stopgap, project):
    guides.follow("docs/try/applications.md", stopgap, [3, 0, 0, 0, 1], only="^(?!.*--example)")


@pytest.mark.installs("full-test")
@pytest.mark.parametrize("page", ["findings", "applications"])
def test_the_settings_of_a_guide_are_valid(stopgap, page):
    import jsonschema

    schema = json.loads(stopgap.report(0, "init --schema"))
    blocks = re.findall(r"(?s)```yaml\n(.*?)```", (TREE / f"docs/try/{page}.md").read_text("utf-8"))
    assert blocks
    for block in blocks:
        jsonschema.validate(yaml.safe_load(block), schema)
    with pytest.raises(jsonschema.ValidationError):
        jsonschema.validate({"host": ["localhost"]}, schema)
