#!/usr/bin/env python3
"""Tries every specimen, with and without its fault, as anybody would try a controller of their own.

    try_test.py STOPGAP STOPGAP_ANYWHERE

With its fault, a specimen has to be found out: a cause with the title below, and the harm that the
specimen is for among the ways to it. Without, every end agrees.
"""

import json
import os
import subprocess
import sys
import tempfile
import unittest

TREE = os.path.dirname(os.path.dirname(os.path.realpath(__file__)))
SPECIMENS = os.path.join(TREE, "live/specimens")
BUILT = os.path.join(TREE, ".stopgap")
sys.dont_write_bytecode = True
sys.path.insert(0, os.path.join(TREE, "tools"))
import cases  # noqa: E402

STOPGAP, STOPGAP_ANYWHERE = [os.path.abspath(sys.argv.pop(1)) for _ in range(2)]

CHANGED = ["--then", "task-changed.yaml"]
DELETED = ["--then-delete", "Task/default/backup"]
KILLED = "killed right after"

# The name of a specimen, the user's wishes, what is wrong in the end, and the harm that does it.
IN_GO = (
    ("random-name", [], "Job default/backup-* is left over", KILLED),
    ("forgotten-error", [], "ConfigMap default/backup is missing", "connection breaks before"),
    ("retried-create", [], "Job default/backup-* is left over", "is lost, though it was stored"),
    ("stale-cache", [], "Task default/backup: status.phase is wrong", "is told late"),
    ("stale-start", [], "Job default/backup-* is left over", "first sees what was there before"),
    ("exists-is-enough", CHANGED, "ConfigMap default/backup: data.command is wrong",
     "comes while no process runs"),
    ("unreported", CHANGED, "Task default/backup: status", KILLED),
    ("early-release", DELETED, "ConfigMap scripts/backup is left over", KILLED),
    ("noted-too-early", [], "sh -c save --all", KILLED),
    ("left-to-others", [], "Task default/backup: status.phase is wrong", "; then "),
)
# And for these their command, and the variable that brings the fault back.
OTHERS = (
    ("left-behind", DELETED, "ConfigMap scripts/backup is left over", KILLED,
     ["/usr/bin/python3", "left_behind.py"], "NO_FINALIZER"),
    ("missed-events", [], "Task default/backup: status", "watch of every Job breaks",
     ["/usr/bin/node", "missed_events.js"], "LISTS_ONCE"),
)


def try_controller(command, wishes, **variables):
    """Returns the exit code of `stopgap try`, its report for machines, and all that it said."""
    environment = dict(os.environ, STOPGAP_SANDBOX=os.path.join(BUILT, "sandbox"),
                       PYTHONPATH=os.path.join(BUILT, "kopf"), **variables)
    with tempfile.TemporaryDirectory() as folder:
        report = os.path.join(folder, "report.json")
        run = subprocess.run(
            [STOPGAP, "try", "--crds", "crds.yaml", "--given", "scripts.yaml",
             "--given", "task.yaml", *wishes, "--settle", "3",
             "--schedules", folder, "--json", report, "--", *command],
            cwd=SPECIMENS, env=environment, text=True, check=False,
            stdout=subprocess.PIPE, stderr=subprocess.STDOUT)
        try:
            with open(report, encoding="utf-8") as file:
                return run.returncode, json.load(file), run.stdout
        except FileNotFoundError:
            return run.returncode, {"faults": []}, run.stdout


class SpecimensTest(unittest.TestCase):
    def is_clean(self, command, wishes):
        code, _, said = try_controller(command, wishes)
        self.assertEqual(code, 0, said)

    def is_found(self, command, wishes, title, harm, **variables):
        code, report, said = try_controller(command, wishes, **variables)
        self.assertEqual(code, 1, said)
        ways = [way for fault in report["faults"] if title in fault["title"]
                for way in fault["ways"]]
        self.assertTrue(any(harm in way for way in ways), f"no '{title}' when '{harm}' in\n{said}")


class UnkindTest(unittest.TestCase):
    def test_a_pod_that_fails_is_told_and_recovered_from(self):
        code, _, said = try_controller([os.path.join(BUILT, "specimens"), "random-name"],
                                       ["--unkind", "pod-fails", "--unkind", "busy"])
        self.assertEqual(code, 0, said)
        self.assertIn("changes the end: Job default/backup status.failed is 1", said)
        self.assertIn("1 busy cluster", said)

    def test_a_job_that_is_lost_and_started_again_is_a_fault(self):
        code, report, said = try_controller([os.path.join(BUILT, "specimens"), "random-name"],
                                            ["--unkind", "job-lost"])
        self.assertEqual(code, 1, said)
        self.assertEqual([fault["title"] for fault in report["faults"]],
                         ["Job default/backup is left over"])


class PackageTest(unittest.TestCase):
    def test_runs_where_there_is_nothing_else(self):
        with tempfile.TemporaryDirectory() as root:
            archive = os.path.join(root, "package.tar.gz")
            subprocess.run([os.path.join(TREE, "tools/package"), archive, STOPGAP_ANYWHERE],
                           check=True)
            subprocess.run(["tar", "-xzf", archive, "--strip-components=1", "-C", root], check=True)
            os.remove(archive)
            for folder in ("dev", "proc", "tmp"):
                os.mkdir(os.path.join(root, folder))
            # A machine with a kernel, and no file but ours.
            run = subprocess.run(
                ["unshare", "--user", "--map-root-user", "--mount", "--pid", "--fork",
                 f"--mount-proc={root}/proc", "sh", "-c",
                 'mount --rbind /dev "$0/dev" && '
                 'exec /usr/sbin/chroot "$0" /stopgap try --example', root],
                text=True, check=False, stdout=subprocess.PIPE, stderr=subprocess.STDOUT)
        self.assertEqual(run.returncode, 1, run.stdout)
        self.assertIn("FAULT 1  Job default/backup-* is left over", run.stdout)
        self.assertIn("  /stopgap replay ", run.stdout)


def add_tests():
    """Gives each specimen two tests with names of their own."""
    for name, wishes, title, harm in IN_GO:
        command = [os.path.join(BUILT, "specimens"), name]
        add(name, wishes, command, command + ["--with-fault"], title, harm)
    for name, wishes, title, harm, command, fault in OTHERS:
        add(name, wishes, command, command, title, harm, **{fault: "1"})


def add(name, wishes, mended, faulty, title, harm, **variables):
    name = name.replace("-", "_")
    setattr(SpecimensTest, f"test_{name}_is_found",
            lambda self: self.is_found(faulty, wishes, title, harm, **variables))
    setattr(SpecimensTest, f"test_{name}_mended_is_clean",
            lambda self: self.is_clean(mended, wishes))


if __name__ == "__main__":
    for program in ("sandbox", "specimens"):
        subprocess.run([os.path.join(TREE, "tools/build_go"), program], check=True)
    add_tests()
    cases.main()
