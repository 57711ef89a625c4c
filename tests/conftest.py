"""The fixtures that several test files use.

tools/test lists all tests before it installs their needs. A file must therefore import only pytest,
PyYAML and this tree's modules at its top, and any other package in the function that uses it.
"""

import json
import os
import pathlib
import subprocess
import tempfile
from unittest import mock

import pytest

from support import TREE, browser, fake_host, go, programs, selection, shared_sandboxes

pytest_plugins = ["support.runner", "support.selection"]


def program_fixture(name, target):
    @pytest.fixture(name=name, scope="session")
    def path(pytestconfig):
        program = pytestconfig.getoption("programs") / target[2:].replace(":", "/")
        assert program.exists(), f"{target} is not built; run the test with ./tools/test"
        return str(program.resolve())

    return path


globals().update({name: program_fixture(name, target) for name, target in programs.TARGETS.items()})


@pytest.fixture(scope="session", autouse=True)
def callers_environment():
    """Replaces the environment, so that it cannot change a result. Its value is the original."""
    original = dict(os.environ)
    conda = TREE / ".stopgap/conda/env/bin"
    path = (f"{conda}:/usr/bin:/bin" if conda.exists()
            else f"{TREE}/.stopgap/bin:/usr/bin:/bin:/usr/local/bin")
    with tempfile.TemporaryDirectory() as home:
        fixed = {
            "PATH": f"{TREE}/.stopgap/python/bin:{path}",
            "HOME": home,
            "TZ": "UTC",
            # tools/install, tools/setup/build_go and tools/go then report what is missing.
            "STOPGAP_NO_SETUP": "1",
        }
        kept = {name: original[name] for name in ("KUBEBUILDER_ASSETS", "PYTEST_CURRENT_TEST")
                if original.get(name)}
        with mock.patch.dict(os.environ, fixed | kept, clear=True):
            yield original


@pytest.fixture
def network(callers_environment, monkeypatch):
    """Lets a nightly test download and build, with the caller's home, proxies and certificates."""
    monkeypatch.delenv("STOPGAP_NO_SETUP")
    for name, value in callers_environment.items():
        if name != "PATH" and not name.startswith(("GITHUB_", "STOPGAP_", "PYTEST_")):
            monkeypatch.setenv(name, value)


@pytest.fixture
def directory():
    """An empty directory. Unlike tmp_path, it can be given to another user, its path is short
    enough for a socket, and it does not put the words of the test's name into a report."""
    with tempfile.TemporaryDirectory(dir="/tmp") as path:
        yield pathlib.Path(path).resolve()


@pytest.fixture(scope="module")
def module_directory():
    """Like `directory`, for all tests of a file."""
    with tempfile.TemporaryDirectory(dir="/tmp") as path:
        yield pathlib.Path(path).resolve()


@pytest.fixture
def gate(gate_program, directory):
    """The model checker, in an empty directory."""
    return programs.Program(gate_program, directory)


@pytest.fixture(scope="session")
def namespaces():
    """Skips the test if this system denies the sandbox's namespaces."""
    # Root needs no user namespace. Ubuntu lets others create one, but denies its capabilities.
    for flags in ([], ["--user", "--map-root-user"]):
        run = subprocess.run(["unshare", *flags, "--net", "--mount", "true"], text=True,
                             check=False, capture_output=True)
        if run.returncode == 0:
            return
    pytest.skip(f"needs namespaces ({run.stderr.strip()}); see docs/install.md#user-namespaces")


@pytest.fixture(scope="module")
def sandbox(namespaces, tracer):
    """Lets `try` and the Go tests start sandboxes."""
    with pytest.MonkeyPatch.context() as patch:
        patch.setenv("STOPGAP_TRACER", tracer)
        patch.setenv("STOPGAP_SANDBOX", shared_sandboxes.SANDBOX)
        patch.setenv("STOPGAP_READER", shared_sandboxes.SANDBOX)
        patch.setenv("STOPGAP_KUBERNETES", str(TREE / ".stopgap/kubernetes/bin"))
        yield


@pytest.fixture(scope="session")
def sandbox_pool():
    with shared_sandboxes.pool() as client:
        yield client


@pytest.fixture(scope="module")
def shared_sandbox(sandbox, sandbox_pool):
    """Like `sandbox`, but campaigns reuse the API servers of this worker's earlier ones."""
    with pytest.MonkeyPatch.context() as patch:
        patch.setenv("STOPGAP_SANDBOX", sandbox_pool)
        yield


@pytest.fixture(scope="session")
def compiled_cases():
    """Otherwise each start of a controller in tests/controllers compiles all of them."""
    subprocess.run(["/usr/bin/python3", "-m", "compileall", "-q", TREE / "tests/controllers"],
                   check=True)


@pytest.fixture(scope="session")
def compiled_kopf():
    """Otherwise each start of kopf compiles it, because a run discards the files that it writes."""
    subprocess.run(["/usr/bin/python3", "-m", "compileall", "-q", TREE / ".stopgap/kopf"],
                   check=True)


@pytest.fixture
def host(directory):
    return fake_host.Host(directory)


@pytest.fixture(scope="module")
def chromium():
    with browser.start() as started:
        yield started


@pytest.fixture
def go_test(request, record_property):
    """A function that tests the package of the mark `go_package`, with flags of `go test`."""
    def run(*flags):
        package = request.node.get_closest_marker("go_package").kwargs["path"]
        selected = request.node.stash.get(selection.GO_FLAGS, [])
        code, outcomes, output = go.run_tests(package, [*flags, *selected])
        record_property("go_package", package)  # For tools/testing/count_tests.py.
        record_property("go_outcomes", json.dumps(outcomes))
        if code != 0:
            pytest.fail(output, pytrace=False)

    return run
