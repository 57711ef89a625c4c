"""Checks the controller's container without root, as docs/try/sandbox.md describes it."""

import ctypes
import errno
import functools
import json
import os
import re
import shutil
import socket
import subprocess
import types

import pytest

from support import TREE, try_setup

pytestmark = pytest.mark.xdist_group("runtime")

TWICE = "Job default/backup-* was run more than once"
CRASHES = ["try", "--faults=crash", "--parallel=1"]
MARKERS = ["kubeconfig", ".kube/marker", ".aws/marker", ".ssh/marker", ".config/gh/marker",
           ".oci/marker", ".local/share/marker", ".cargo/marker", "shared/marker", "library/marker"]
# Prints which of the paths in targets.json it can use. Paths in a command would be mounted.
REACH = """
import json, socket

actions = {"read": lambda path: open(path).read(),
           "write": lambda path: open(path, "w").write("x"),
           "connect": lambda path: socket.socket(socket.AF_UNIX).connect(path) is None}
for action, path in json.load(open("targets.json")):
    try:
        if actions[action](path):
            print("reached:", action, path)
    except OSError:
        pass
"""


def deny_overlayfs_and_veth():
    """Makes both fail in this process and its descendants. See seccomp_rule_add(3).

    A filter cannot read a mount's type. It denies the calls that prepare the two instead: opening
    a layer with O_PATH, and binding a netlink socket.
    """
    allow, fail, equals = 0x7FFF0000, 0x00050000 | errno.ENODEV, 4
    netlink_address_bytes = 12
    library = ctypes.CDLL("libseccomp.so.2")
    library.seccomp_init.restype = ctypes.c_void_p
    context = ctypes.c_void_p(library.seccomp_init(allow))
    for call, value in (b"openat", os.O_PATH | os.O_CLOEXEC), (b"bind", netlink_address_bytes):
        third_argument = (ctypes.c_uint32 * 6)(2, equals, value)
        number = library.seccomp_syscall_resolve_name(call)
        if library.seccomp_rule_add_array(context, fail, number, 1, third_argument):
            raise OSError("cannot add a seccomp rule")
    if library.seccomp_load(context):
        raise OSError("cannot install the seccomp filter")


class User:
    """A user other than root, with a home that has a project and private files."""

    def __init__(self, installation, home):
        self.installation, self.home = installation, home
        self.project = self.home / "project"
        self.project.mkdir()
        for name in MARKERS:
            (self.home / name).parent.mkdir(parents=True, exist_ok=True)
            (self.home / name).write_text("kept")

    def stopgap(self, code, *arguments, wrapper=(), **options):
        try_setup.give(self.home, try_setup.NOBODY)
        environment = dict(
            self.installation.environment, HOME=str(self.home),
            PYTHONPATH=f"{self.home}/library", KUBECONFIG=f"{self.home}/kubeconfig")
        run = subprocess.run(
            [*wrapper, self.installation.program, *arguments], cwd=self.project, text=True,
            env=environment, check=False, stdout=subprocess.PIPE, stderr=subprocess.STDOUT,
            **try_setup.NOBODY, **options)
        assert run.returncode == code, run.stdout
        return run.stdout

    def reached(self, attempts, files=(), **options):
        """Returns the attempts that succeed. Each is an action and a path from the home."""
        targets = [(action, str(self.home / path)) for action, path in map(str.split, attempts)]
        (self.project / "targets.json").write_text(json.dumps(targets))
        (self.project / "reach.py").write_text(REACH)
        command = ["/usr/bin/python3", "reach.py", str(self.home)]
        try_setup.write_config(self.project, {"processes": [{"command": command, "files": files}]})
        output = self.stopgap(2, "check", **options).replace(f"{self.home}/", "")
        return set(re.findall("reached: (.*)", output))

    def configure_operator(self, *arguments, **settings):
        """Writes a project with a Deployment whose volume is in a directory of root."""
        labels = {"app": "operator"}
        container = {"name": "manager", "image": "operator:1", "args": ["random-name", *arguments],
                     "securityContext": {"runAsUser": 65532},
                     "volumeMounts": [{"name": "cache", "mountPath": "/usr/share/operator"}]}
        pod = {"containers": [container], "volumes": [{"name": "cache", "emptyDir": {}}]}
        (self.project / "bundle.yaml").write_text(json.dumps({
            "apiVersion": "apps/v1", "kind": "Deployment", "metadata": {"name": "operator"},
            "spec": {"selector": {"matchLabels": labels},
                     "template": {"metadata": {"labels": labels}, "spec": pod}}}))
        try_setup.write_config(
            self.project, settings,
            {
                "install": {"manifests": ["bundle.yaml"]}, "service-account": "none",
                "crds": [f"{self.installation.examples}/crds.yaml"],
                "apply": [f"{self.installation.examples}/task.yaml"]})


@pytest.fixture(scope="module")
def installation(sandbox, try_program, module_directory):
    """Copies of the programs and the examples, which the user can read."""
    root = module_directory
    examples = shutil.copytree(TREE / "examples/controllers", root / "examples/controllers")
    (root / "image").mkdir()
    controllers = shutil.copy(TREE / ".stopgap/example-controllers", root / "image/manager")
    program, environment = try_setup.install_for_nobody(try_program, root)
    environment.update(STOPGAP_ROOT=str(root), STOPGAP_EXAMPLE_CONTROLLERS=str(controllers))
    return types.SimpleNamespace(root=root, examples=examples, program=program,
                                 environment=environment)


@pytest.fixture
def user(installation, directory):
    return User(installation, directory)


def test_only_the_project_and_the_named_paths_are_in_reach(user, request):
    sockets = [user.home / "agent", user.project / "agent", f"{user.home}.sock"]
    for path in sockets:
        request.addfinalizer(socket.create_server(str(path), family=socket.AF_UNIX).close)
        request.addfinalizer(functools.partial(os.unlink, path))
        os.chmod(path, 0o777)
    writes = ["write new", "write project/new", "write shared/new"]
    attempts = [*(f"read {name}" for name in MARKERS), *(f"connect {path}" for path in sockets),
                *writes, "write library/new"]
    assert user.reached(attempts, files=["../shared:rw"]) == {
        "read shared/marker", "read library/marker", *writes}
    assert list(user.home.rglob("new")) == [user.home / "shared/new"]


def test_a_virtual_environment_works_without_its_neighbours(user):
    code = user.home / "shared"
    subprocess.run(["/usr/bin/python3", "-m", "venv", "--without-pip", code], check=True)
    (next(code.glob("lib/*/site-packages")) / "probe.py").write_text(
        "import os, sys; print('sees marker:', os.path.exists(sys.prefix + '/marker'))")
    assert "sees marker: False" in user.stopgap(
        2, "check", "--", code / "bin/python", "-m", "probe")


def test_credentials_stay_covered_if_the_home_is_the_project(user):
    user.project = user.home
    assert user.reached(["read .ssh/marker", "read kubeconfig", "read shared/marker"]) == {
        "read shared/marker"}


@pytest.mark.nightly(stage="try")
def test_without_overlayfs_the_project_only_takes_new_files(user):
    attempts = ["read project/new", "write project/new", "write project/stopgap.yaml"]
    assert user.reached(attempts) == set(attempts[1:])
    assert user.reached(attempts, preexec_fn=deny_overlayfs_and_veth) == {"write project/new"}
    assert not (user.project / "new").exists()


def test_the_example_needs_neither_overlayfs_nor_veth(user):
    output = user.stopgap(1, *CRASHES, "--example", preexec_fn=deny_overlayfs_and_veth)
    assert TWICE in output
    assert "survive crashes" not in output


def test_without_namespaces_the_verdict_names_the_files_that_survive(user):
    # A user without a mapped ID can create no further namespaces.
    output = user.stopgap(0, *CRASHES, "--example=fixed", "--allow-host-network",
                          wrapper=["unshare", "--user"])
    assert re.search(r"verdict: .*files outside \$HOME and \$TMPDIR survive crashes", output)


def test_a_volume_may_be_in_a_system_directory(user):
    script = "cd /usr/share/operator && touch new && echo has *"
    user.configure_operator(processes=[{"command": ["sh", "-c", script]}])
    assert "has new" in user.stopgap(2, "check")


@pytest.mark.nightly(stage="try")
def test_the_controller_runs_from_its_image(user):
    settings = {"processes": [{"command": ["/manager"]}],
                "images": {"operator": {"directory": f"{user.installation.root}/image"}}}
    user.configure_operator(**settings)
    assert "not deterministic" not in user.stopgap(0, *CRASHES)
    user.configure_operator("--with-bug", **settings)
    output = user.stopgap(1, *CRASHES)
    assert TWICE in output
    assert "random_name.go:" in output
    assert "images: " in user.stopgap(2, "check", preexec_fn=deny_overlayfs_and_veth)
