"""Runs `stopgap try` on a controller for each client library in tests/clients.

With its bug, a controller gets only the in-cluster configuration, and must be reported. Without the
bug, it gets KUBECONFIG, and must pass. The first campaign runs without root, so all users must be
able to read the checkout. The builds take minutes, so only tools/nightly runs this.
Node.js, Rust, Java and Maven come from the caller's PATH.

The drivers of PostgreSQL have a test of their own, at the end.
"""

import json
import os
import pathlib
import re
import shutil
import subprocess
import tempfile

import pytest

from support import TREE, try_setup
from support.programs import Program

pytestmark = [
    pytest.mark.nightly(stage="clients"), pytest.mark.usefixtures("sandbox", "network"),
    pytest.mark.installs("clients"), pytest.mark.xdist_group("clients")]

EXAMPLES = TREE / "examples/controllers"
STATE = TREE / ".stopgap"
VERSIONS_MIN = {"node": "26", "cargo": "1.100", "java": "25", "mvn": "3.10"}


def require(name, path):
    """Returns the program `name` in `path`. Fails the test if it is missing or too old."""
    needed = f"this test needs {name} {VERSIONS_MIN[name]} or later on PATH"
    program = shutil.which(name, path=path)
    if not program:
        pytest.fail(f"{needed}, but there is none", pytrace=False)
    run = subprocess.run([program, "--version"], env=dict(os.environ, PATH=path), text=True,
                         check=False, capture_output=True)
    found = re.search(r"(?<=[ v])\d+(\.\d+)*", run.stdout)
    if run.returncode != 0 or not found:
        pytest.fail(f"{needed}, but {program} says: {run.stdout}{run.stderr}", pytrace=False)
    if [*map(int, found[0].split("."))] < [*map(int, VERSIONS_MIN[name].split("."))]:
        pytest.fail(f"{needed}, but {program} is {found[0]}", pytrace=False)
    return program


@pytest.fixture
def path(callers_environment):
    return callers_environment["PATH"]


def build(client, *command, path=None):
    """Runs `command` in a copy of the client's sources, and returns the copy's directory."""
    directory = STATE / "clients" / client
    shutil.copytree(TREE / "tests/clients" / client, directory, dirs_exist_ok=True)
    environment = dict(os.environ, PATH=path or os.environ["PATH"],
                       CARGO_HOME=str(STATE / "clients/cargo"))
    subprocess.run(command, cwd=directory, env=environment, check=True)
    return directory


class Campaigns:
    """Runs campaigns with programs that every user can read."""

    def __init__(self, program, parent):
        self.parent, home = parent, parent / "home"
        parent.chmod(0o755)
        home.mkdir()
        self.stopgap, self.environment = try_setup.install_for_nobody(program, home)

    def campaign(self, command, expect, faults, user):
        """Returns the exit code, the titles of the bugs and the output."""
        directory = pathlib.Path(tempfile.mkdtemp(dir=self.parent))
        config = try_setup.write_config(directory, {
            "processes": [{"command": [str(word) for word in command]}],
            "crds": [str(EXAMPLES / "crds.yaml")],
            "apply": [str(EXAMPLES / "task.yaml")],
            "expect": [expect]})
        try_setup.give(directory, user)
        run = subprocess.run(
            [self.stopgap, "try", config, f"--faults={faults}", "--json=report.json"],
            cwd=directory, env=self.environment, text=True, check=False, stdout=subprocess.PIPE,
            stderr=subprocess.STDOUT, **user)
        assert run.returncode in (0, 1), run.stdout
        assert "not deterministic" not in run.stdout
        bugs = json.loads((directory / "report.json").read_text())["causes"]
        return run.returncode, [bug["title"] for bug in bugs], run.stdout

    def check(self, command, title, expect, faults="crash"):
        """`title` is that of the first bug. `expect` fails a controller that does nothing."""
        buggy = ["env", "--unset=KUBECONFIG", "WITH_BUG=1", *command]
        code, titles, output = self.campaign(buggy, expect, faults, try_setup.NOBODY)
        assert (code, titles[:1]) == (1, [title]), output
        code, titles, output = self.campaign(command, expect, faults, user={})
        assert (code, titles) == (0, []), output


@pytest.fixture
def campaigns(try_program, directory):
    return Campaigns(try_program, directory)


def test_controller_runtime(campaigns):
    built = build("controller-runtime", TREE / "tools/go", "-C", EXAMPLES, "build",
                  f"-modfile={TREE}/tests/clients/controller-runtime/go.mod",
                  "-o", STATE / "clients/controller-runtime/controllers")
    campaigns.check(["sh", "-c", 'exec "$0" random-name ${WITH_BUG:+--with-bug}',
                     built / "controllers"],
                    "Job default/backup-* was run more than once", "Task: has(object.status.job)")


def test_old_client_go_and_fsnotify(campaigns):
    built = build("client-go", TREE / "tools/go", "build", "-o", "controller")
    campaigns.check([built / "controller"], "Missing ConfigMap default/backup",
                    'Task: object.status.phase == "Published"', faults="crash,shutdown")


def test_kopf(campaigns):
    campaigns.check(["env", f"PYTHONPATH={STATE}/kopf", "/usr/bin/python3", "-m", "kopf", "run",
                     "--standalone", "--all-namespaces",
                     TREE / "tests/clients/kopf/controller.py"],
                    "Missing Service default/backup", "StatefulSet: object.spec.replicas == 1")


def test_client_node(campaigns, path):
    node = require("node", path)
    built = build("node", "npm", "ci", "--ignore-scripts", "--no-audit", "--no-fund",
                  f"--cache={STATE}/clients/npm", path=path)
    campaigns.check([node, built / "controller.js"],
                    "Missing ConfigMap default/backup",
                    'Task: object.status.phase == "Ready"')


def test_java_operator_sdk(campaigns, path):
    java, maven = require("java", path), require("mvn", path)
    # Maven does not remove the libraries of an earlier build.
    shutil.rmtree(STATE / "clients/java", ignore_errors=True)
    built = build("java", maven, "--batch-mode", "--quiet",
                  f"-Dmaven.repo.local={STATE}/clients/maven", path=path) / "target"
    campaigns.check([java, "-XX:TieredStopAtLevel=1", "-XX:+UseSerialGC", "-cp",
                     f"{built}/classes:{built}/dependency/*", "dev.example.TaskReconciler"],
                    "Job default/backup-* was run more than once", "Task: has(object.status.job)")


def test_kube_rs(campaigns, path):
    built = build("rust", require("cargo", path), "build", "--locked", "--quiet", path=path)
    campaigns.check([built / "target/debug/task-controller"], "Missing ConfigMap default/backup",
                    'Task: object.status.phase == "Published"')


def sql_command(driver):
    """Returns a command that takes statements."""
    url = "postgres://admin@localhost/postgres?sslmode=disable"
    if driver == "psycopg":
        return ["/usr/bin/python3", "-B", str(TREE / "tests/clients/postgres/sql.py"), url]
    # With only a few parameters, two runs often send them in the same order by chance.
    url += "".join(f"&app.p{n}=1" for n in range(12))
    return [str(build("postgres", TREE / "tools/go", "build", "-o", "sql") / "sql"), driver, url]


@pytest.mark.parametrize("driver", ["pq", "pgx", "psycopg"])
@pytest.mark.parametrize(("key", "code"), [("", 1), ("PRIMARY KEY", 0)], ids=["faulty", "fixed"])
def test_commits_are_predicted_with_each_driver(try_program, directory, driver, key, code):
    """Without the key, a crash after a commit makes the controller insert that row again."""
    inserts = [f"INSERT INTO invoices VALUES ({n}) ON CONFLICT DO NOTHING" for n in range(2)]
    config = try_setup.write_config(directory, {
        "processes": [{"command": ["/usr/bin/python3", "-SB", "database_controllers.py",
                                   "runs_command", *sql_command(driver), *inserts]}],
        "crds": ["objects/crd.yaml"], "apply": ["objects/app.yaml"], "faults": ["crash"],
        "postgres": {"user": "admin", "setup": f"CREATE TABLE invoices (id int {key})"}})
    output = Program(try_program, TREE / "tests/controllers").run(
        code, "try", config, f"--schedule-dir={directory}/schedules", "--parallel=1")
    assert ("Extra external entry" in output) == (code == 1), output
    page = (directory / "schedules/latest/report.html").read_text()
    assert "is not dumped after each commit" in page
