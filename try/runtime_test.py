#!/usr/bin/env python3
"""Checks the controller's container without root, as docs/try/sandbox.md describes it.

    runtime_test.py STOPGAP TRACER
"""

import ctypes
import errno
import json
import os
import pathlib
import re
import shutil
import socket
import subprocess
import sys
import tempfile
import unittest

TREE = pathlib.Path(__file__).resolve().parents[1]
sys.dont_write_bytecode = True
sys.path.insert(0, str(TREE / "tools"))
import cases  # noqa: E402
import try_setup  # noqa: E402

STOPGAP, TRACER = [os.path.abspath(sys.argv.pop(1)) for _ in range(2)]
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


class RuntimeTest(unittest.TestCase):
    maxDiff = None

    @classmethod
    def setUpClass(cls):
        cls.root = pathlib.Path(cls.enterClassContext(tempfile.TemporaryDirectory())).resolve()
        cls.examples = cls.root / "examples/controllers"
        shutil.copytree(TREE / "examples/controllers", cls.examples)
        (cls.root / "image").mkdir()
        controllers = shutil.copy(TREE / ".stopgap/example-controllers", cls.root / "image/manager")
        cls.program, cls.environment = try_setup.install_for_nobody(STOPGAP, cls.root)
        cls.environment.update(STOPGAP_ROOT=str(cls.root),
                               STOPGAP_EXAMPLE_CONTROLLERS=str(controllers))

    def setUp(self):
        # The path of a socket must be short.
        self.home = pathlib.Path(self.enterContext(tempfile.TemporaryDirectory(dir="/tmp")))
        self.project = self.home / "project"
        self.project.mkdir()
        for name in MARKERS:
            (self.home / name).parent.mkdir(parents=True, exist_ok=True)
            (self.home / name).write_text("kept")

    def stopgap(self, code, *arguments, wrapper=(), **options):
        try_setup.give(self.home, try_setup.NOBODY)
        environment = dict(self.environment, HOME=str(self.home), PYTHONPATH=f"{self.home}/library",
                           KUBECONFIG=f"{self.home}/kubeconfig")
        run = subprocess.run([*wrapper, self.program, *arguments], cwd=self.project, text=True,
                             env=environment, check=False, stdout=subprocess.PIPE,
                             stderr=subprocess.STDOUT, **try_setup.NOBODY, **options)
        self.assertEqual(run.returncode, code, run.stdout)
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

    def test_only_the_project_and_the_named_paths_are_in_reach(self):
        sockets = [self.home / "agent", self.project / "agent", f"{self.home}.sock"]
        for path in sockets:
            self.enterContext(socket.create_server(str(path), family=socket.AF_UNIX))
            self.addCleanup(os.unlink, path)
            os.chmod(path, 0o777)
        writes = ["write new", "write project/new", "write shared/new"]
        attempts = [*(f"read {name}" for name in MARKERS), *(f"connect {path}" for path in sockets),
                    *writes, "write library/new"]
        self.assertEqual(self.reached(attempts, files=["../shared:rw"]),
                         {"read shared/marker", "read library/marker", *writes})
        self.assertEqual(list(self.home.rglob("new")), [self.home / "shared/new"])

    def test_a_virtual_environment_works_without_its_neighbours(self):
        code = self.home / "shared"
        subprocess.run(["/usr/bin/python3", "-m", "venv", "--without-pip", code], check=True)
        (next(code.glob("lib/*/site-packages")) / "probe.py").write_text(
            "import os, sys; print('sees marker:', os.path.exists(sys.prefix + '/marker'))")
        self.assertIn("sees marker: False",
                      self.stopgap(2, "check", "--", code / "bin/python", "-m", "probe"))

    def test_credentials_stay_covered_if_the_home_is_the_project(self):
        self.project = self.home
        self.assertEqual(
            self.reached(["read .ssh/marker", "read kubeconfig", "read shared/marker"]),
            {"read shared/marker"})

    def test_without_overlayfs_the_project_only_takes_new_files(self):
        attempts = ["read project/new", "write project/new", "write project/stopgap.yaml"]
        self.assertEqual(self.reached(attempts), set(attempts[1:]))
        self.assertEqual(self.reached(attempts, preexec_fn=deny_overlayfs_and_veth),
                         {"write project/new"})
        self.assertFalse((self.project / "new").exists())

    def test_the_example_needs_neither_overlayfs_nor_veth(self):
        output = self.stopgap(1, *CRASHES, "--example", preexec_fn=deny_overlayfs_and_veth)
        self.assertIn(TWICE, output)
        self.assertNotIn("survive crashes", output)

    def test_without_namespaces_the_verdict_names_the_files_that_survive(self):
        # A user without a mapped ID can create no further namespaces.
        output = self.stopgap(0, *CRASHES, "--example=fixed", "--allow-host-network",
                              wrapper=["unshare", "--user"])
        self.assertRegex(output, r"verdict: .*files outside \$HOME and \$TMPDIR survive crashes")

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
        try_setup.write_config(self.project, settings, {
            "install": {"manifests": ["bundle.yaml"]}, "service-account": "none",
            "crds": [f"{self.examples}/crds.yaml"], "apply": [f"{self.examples}/task.yaml"]})

    def test_a_volume_may_be_in_a_system_directory(self):
        script = "cd /usr/share/operator && touch new && echo has *"
        self.configure_operator(processes=[{"command": ["sh", "-c", script]}])
        self.assertIn("has new", self.stopgap(2, "check"))

    def test_the_controller_runs_from_its_image(self):
        settings = {"processes": [{"command": ["/manager"]}],
                    "images": {"operator": {"directory": f"{self.root}/image"}}}
        self.configure_operator(**settings)
        self.assertNotIn("not deterministic", self.stopgap(0, *CRASHES))
        self.configure_operator("--with-bug", **settings)
        output = self.stopgap(1, *CRASHES)
        self.assertIn(TWICE, output)
        self.assertIn("random_name.go:", output)
        self.assertIn("images: ", self.stopgap(2, "check", preexec_fn=deny_overlayfs_and_veth))


if __name__ == "__main__":
    try_setup.prepare(TRACER, "example-controllers")
    cases.main()
