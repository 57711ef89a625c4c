"""Runs `go test`, `go vet` and `gofmt` on the sandbox, and checks its generated code."""

import subprocess

import pytest

from support import TREE, go, selection

pytestmark = [pytest.mark.quick, pytest.mark.installs("sandbox")]

# These have a build tag, because they need programs of other areas, whose tests run them.
TAGGED = {go.MODULE / "conformance/garbagetest", go.MODULE / "conformance/managertest"}


def packages():
    for directory in sorted({file.parent for file in go.MODULE.rglob("*_test.go")} - TAGGED):
        path = str(directory.relative_to(TREE))
        yield pytest.param(path, marks=pytest.mark.go_package(path=path))


@pytest.mark.parametrize("package", list(packages()))
def test_go_package(sandbox, go_test, package, request, monkeypatch):
    """Each Go test has its own tier. tools/test passes the flags that select among them."""
    if not request.node.stash.get(selection.GO_FLAGS, []):
        monkeypatch.setenv("STOPGAP_TIER", "full")
    go_test()


def test_vet():
    subprocess.run([TREE / "tools/go", "vet",
                    f"-toolexec='{TREE}/tools/lint/go_vet_filter'", "./..."],
                   cwd=go.MODULE, check=True)


def test_gofmt():
    run = subprocess.run([TREE / ".stopgap/go/go/bin/gofmt", "-d", "."], cwd=go.MODULE, text=True,
                         check=False, stdout=subprocess.PIPE)
    assert (run.returncode, run.stdout) == (0, ""), run.stdout


def test_generated():
    subprocess.run([TREE / "tools/generate", "--check"], check=True)
