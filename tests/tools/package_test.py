"""Tests the archive of tools/release/package."""

import os
import subprocess

import pytest

from support import TREE, try_setup

pytestmark = [pytest.mark.installs("kubernetes", "sandbox"), pytest.mark.xdist_group("package")]


@pytest.fixture(scope="module")
def root(module_directory, static_stopgap, static_gate, static_try, static_tracer):
    """The unpacked archive."""
    programs = [static_stopgap, static_gate, static_try, static_tracer]
    archive = module_directory / "package.tar.gz"
    # The usual level of compression would take most of the time of these tests.
    subprocess.run([TREE / "tools/release/package", archive, *programs], check=True,
                   env=dict(os.environ, GZIP="-1"))
    subprocess.run(
        ["tar", "-xzf", archive, "--strip-components=1", "-C", module_directory], check=True)
    archive.unlink()
    module_directory.chmod(0o755)
    return module_directory


@pytest.mark.nightly
def test_the_gate_runs_without_root(root, directory):
    directory.chmod(0o777)
    for arguments, expected in (
            ("gate migration-always --faults-max 1", "passed: every crash window is readable"),
            ("gate schema-always --faults-max 1 --exchange mark,create --shard 1/1 --json 1",
             "VIOLATION 1"),
            ("merge 1", "VIOLATION 1"),
            ("replay schedules/latest/1.schedule", "violated: "),
            (f"replay {root}/scenarios/regressions/policy-loses-its-key.schedule "
             "--save-regression own", "saved as stopgap-gate-regressions/own.schedule"),
            ("replay schedules/latest/1.schedule --live", "only in a source checkout")):
        run = subprocess.run([root / "stopgap", *arguments.split()], cwd=directory, env={},
                             text=True, check=False, capture_output=True, **try_setup.NOBODY)
        assert expected in run.stdout + run.stderr


def test_names_its_revision(root):
    revision = subprocess.check_output(["git", "describe", "--always"], cwd=TREE, text=True).strip()
    assert f"(revision {revision}" in subprocess.check_output(
        [root / "stopgap", "--version"], env={}, text=True)


def test_no_regression_is_saved_in_the_archive(root):
    run = subprocess.run(
        ["./stopgap", "replay", "scenarios/regressions/policy-loses-its-key.schedule",
         "--save-regression=own"], cwd=root, env={}, text=True, check=False, capture_output=True)
    assert (run.returncode, "run the command in your own" in run.stderr) == (2, True)
    assert list(root.rglob("own.schedule")) == []


def test_has_the_notices_of_its_libraries(root):
    lines = (root / "THIRD_PARTY_NOTICES").read_text("utf-8").splitlines()
    headings = "".join(line for line in lines if line.startswith("======== "))
    for component in ("libcli11-dev", "k8s.io/client-go@v0.", "controller-runtime@"):
        assert component in headings


@pytest.mark.installs("postgres")
@pytest.mark.usefixtures("namespaces")
@pytest.mark.nightly
def test_the_recipe_for_postgres_works_without_root(root, directory):
    assert (root / "recipes/postgres/serve.sh").exists()
    try_setup.give(directory, try_setup.NOBODY)
    run = subprocess.run(
        [root / "stopgap", "try", "--example=migration", "--faults=crash", "--parallel=1"],
        cwd=directory, env={"PATH": "/usr/bin:/bin"}, text=True, check=False, capture_output=True,
        **try_setup.NOBODY)
    assert "BUG 1  Extra external entry" in run.stdout, run.stdout + run.stderr


def in_empty_root(root, arguments):
    """Runs on a machine with a kernel, and no file but ours. The chroot prevents isolation."""
    script = ('mount --rbind /dev "$0/dev" && '
              f'exec /usr/sbin/chroot "$0" /stopgap {arguments} --allow-host-network')
    run = subprocess.run(
        ["unshare", "--user", "--map-root-user", "--mount", "--pid", "--fork",
         f"--mount-proc={root}/proc", "sh", "-c", script, root],
        env={"PATH": os.environ["PATH"]},
        text=True, check=False, stdout=subprocess.PIPE, stderr=subprocess.STDOUT)
    assert run.returncode == 1, run.stdout
    assert "BUG 1  Job default/backup-* was run more than once" in run.stdout
    return run.stdout


@pytest.mark.usefixtures("namespaces")
@pytest.mark.nightly
def test_try_runs_in_an_empty_root(root):
    for directory in ("dev", "proc", "tmp"):
        (root / directory).mkdir()
    assert "  /stopgap replay " in in_empty_root(root, "try --example --max-runs 5")
    in_empty_root(root, "replay schedules/latest/1.schedule --example=buggy")
    (root / "real.yaml").write_text("""
            processes: [{command: [/example-controllers, random-name, --with-bug]}]
            crds: [examples/controllers/crds.yaml]
            apply: [examples/controllers/task.yaml]
            cluster-controllers: [real]""")
    in_empty_root(root, "try --config real.yaml --max-runs 1")
