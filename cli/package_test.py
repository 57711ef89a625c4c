#!/usr/bin/env python3
"""Tests the archive of tools/package.

    package_test.py STOPGAP GATE TRY TRACER

The arguments are the statically linked programs.
"""

import os
import pathlib
import subprocess
import sys
import tempfile
import unittest

TREE = pathlib.Path(__file__).resolve().parents[1]
sys.dont_write_bytecode = True
sys.path.insert(0, str(TREE / "tools"))
import cases  # noqa: E402

PROGRAMS = [os.path.abspath(sys.argv.pop(1)) for _ in range(4)]
NOBODY = {"user": 65534, "group": 65534, "extra_groups": []} if os.getuid() == 0 else {}


class PackageTest(unittest.TestCase):
    @classmethod
    def setUpClass(cls):
        cls.root = pathlib.Path(cls.enterClassContext(tempfile.TemporaryDirectory()))
        archive = cls.root / "package.tar.gz"
        subprocess.run([TREE / "tools/package", archive, *PROGRAMS], check=True)
        subprocess.run(["tar", "-xzf", archive, "--strip-components=1", "-C", cls.root], check=True)
        archive.unlink()
        cls.root.chmod(0o755)

    def test_the_gate_runs_without_root(self):
        directory = pathlib.Path(self.enterContext(tempfile.TemporaryDirectory()))
        directory.chmod(0o777)
        for arguments, expected in (
                ("gate migration-always --faults-max 1", "verdict: readable"),
                ("gate schema-always --faults-max 1 --exchange mark,create --shard 1/1 --json 1",
                 "VIOLATION 1"),
                ("merge 1", "VIOLATION 1"),
                ("replay schedules/latest/1.schedule", "violated: "),
                ("replay schedules/latest/1.schedule --live", "only in a source checkout")):
            run = subprocess.run([self.root / "stopgap", *arguments.split()], cwd=directory, env={},
                                 text=True, check=False, capture_output=True, **NOBODY)
            self.assertIn(expected, run.stdout + run.stderr)

    def test_has_the_notices_of_its_libraries(self):
        lines = (self.root / "THIRD_PARTY_NOTICES").read_text("utf-8").splitlines()
        headings = "".join(line for line in lines if line.startswith("======== "))
        for component in ("libcli11-dev", "k8s.io/client-go@v0.", "controller-runtime@"):
            self.assertIn(component, headings)

    def in_empty_root(self, arguments):
        """Runs on a machine with a kernel, and no file but ours. The chroot prevents isolation."""
        script = ('mount --rbind /dev "$0/dev" && '
                  f'exec /usr/sbin/chroot "$0" /stopgap {arguments} --allow-host-network')
        run = subprocess.run(
            ["unshare", "--user", "--map-root-user", "--mount", "--pid", "--fork",
             f"--mount-proc={self.root}/proc", "sh", "-c", script, self.root],
            env={"PATH": os.environ["PATH"]},
            text=True, check=False, stdout=subprocess.PIPE, stderr=subprocess.STDOUT)
        self.assertEqual(run.returncode, 1, run.stdout)
        self.assertIn("BUG 1  Job default/backup-* was run more than once", run.stdout)
        return run.stdout

    @cases.needs_namespaces
    def test_try_runs_in_an_empty_root(self):
        for directory in ("dev", "proc", "tmp"):
            (self.root / directory).mkdir()
        self.assertIn("  /stopgap replay ", self.in_empty_root("try --example --max-runs 5"))
        self.in_empty_root("replay schedules/latest/1.schedule --example=buggy")
        (self.root / "real.yaml").write_text("""
            processes: [{command: [/example-controllers, random-name, --with-bug]}]
            crds: [examples/controllers/crds.yaml]
            apply: [examples/controllers/task.yaml]
            cluster-controllers: [real]""")
        self.in_empty_root("try --config real.yaml --max-runs 1")


if __name__ == "__main__":
    cases.main()
