#!/usr/bin/python3
"""Tests `stopgap replay --live` with kube-apiserver and PostgreSQL.

    conformance_test.py GATE LIVE TRACER SCHEDULES PROGRAM... [--table | --random SEED COUNT]

SCHEDULES is built from schedules.cc, and the PROGRAMs are the two managers and the runner.

--table replays a crash before and after every write of TABLE, and --random one random run each of
COUNT scenarios. Both exit with 1 if a run does not agree, and keep its schedule in
schedules/conformance.
"""

import concurrent.futures
import os
import pathlib
import random
import shutil
import subprocess
import sys
import tempfile
import unittest

TREE = pathlib.Path(__file__).resolve().parents[2]
sys.dont_write_bytecode = True
sys.path[:0] = [str(TREE / "tools"), str(TREE / "operator/example")]
import cases  # noqa: E402
import example  # noqa: E402
import try_setup  # noqa: E402

# The rows of the write table in the operator's page "Mutation lifecycle", by the names of
# docs/lifecycle/writes.md, with the writes to the Job and the Lease between them.
DISPATCH = ["finalizer-added", "claim-written", "lease-held", "lease-epoch-recorded",
            "snapshot-stored", "approval-spent", "dispatch-mark", "job-created", "job-recorded",
            "job-adopted", "job-cleanup-set", "lease-released", "release-cleared"]
TABLE = {
    "schema-approved": [*DISPATCH, "plan-projected", "apply-succeeded", "apply-unknown",
                        "proof-settled"],
    "migration-approved": [*DISPATCH, "run-accounted", "copy-written"],
    "schema-upgraded-meanwhile": ["schema-binding-rotated"],
    "migration-upgraded-meanwhile": ["migration-binding-rotated"],
}
AGREES = "live: agrees with the simulator"


class Live:
    """The programs, and a directory for schedules."""

    def __init__(self, directory):
        paths = map(os.path.abspath, sys.argv[1:8])
        self.gate, self.live, tracer, self.generator, *programs = paths
        self.programs = list(map(os.path.realpath, programs))
        self.directory = pathlib.Path(directory)
        try_setup.prepare(tracer)
        example.install(self.directory, *self.programs)

    def generate(self, mode, *scenarios):
        subprocess.run([self.generator, TREE / "scenarios", self.directory, mode, *scenarios],
                       check=True)

    def crash(self, scenario, side, write):
        """Returns the schedule with a crash `side` ("before" or "after") of a write."""
        file = self.directory / f"{scenario}.{side}.{write}.schedule"
        if not file.exists():
            self.generate(write, scenario)
        assert f"stop {side} " in file.read_text()
        return file

    def run(self, *arguments, ptah=None, source=TREE):
        """Returns the exit code and the output of a command."""
        env = {**os.environ, "STOPGAP_ROOT": source, "STOPGAP_PTAH": ptah or self.directory}
        # A script() runs the real programs, and the sandbox mounts the directories on PATH.
        env["PATH"] = os.pathsep.join(
            [env["PATH"], str(self.directory), *map(os.path.dirname, self.programs)])
        program = self.live if "--live" in arguments else self.gate
        done = subprocess.run([program, *arguments], env=env, text=True, check=False,
                              stdout=subprocess.PIPE, stderr=subprocess.STDOUT)
        return done.returncode, done.stdout

    def replay(self, schedule, **options):
        return self.run("replay", "--live", schedule, **options)

    def script(self, name, text):
        """Adds a shell script to the installation, in which it also runs. Returns its name."""
        (self.directory / name).write_text(f"#!/bin/sh\ncd {self.directory}\n{text}\n")
        (self.directory / name).chmod(0o755)
        return name

    def replacing(self, program, replacement):
        """Returns an installation in which `program` is another file of the real one."""
        other = pathlib.Path(tempfile.mkdtemp(dir=self.directory))
        (other / program).symlink_to(self.directory / replacement)
        for name in {"database", *map(os.path.basename, self.programs)} - {program}:
            (other / name).symlink_to(self.directory / name)
        return other


class ConformanceTest(unittest.TestCase):
    """Replays a sample of the table, and systems that must not agree."""

    @classmethod
    def setUpClass(cls):
        cls.live = Live(cls.enterClassContext(tempfile.TemporaryDirectory(dir="/tmp")))

    def assert_ends(self, result, code, *patterns):
        self.assertEqual(result[0], code, result[1])
        for pattern in patterns:
            self.assertRegex(result[1], pattern)

    def test_a_schema_recovers_from_a_crash_after_the_mark(self):
        self.assert_ends(
            self.live.replay(self.live.crash("schema-approved", "after", "dispatch-mark")),
            0, AGREES, "1 crash")

    def test_a_migration_adopts_its_job_after_a_crash(self):
        self.assert_ends(
            self.live.replay(self.live.crash("migration-approved", "before", "job-recorded")),
            0, AGREES, "1 crash")

    def test_a_second_release_recovers_from_a_crash(self):
        for scenario in ("schema-second-apply", "migration-second-apply-approved"):
            with self.subTest(scenario):
                self.assert_ends(
                    self.live.replay(self.live.crash(scenario, "after", "job-created")),
                    0, AGREES, "1 crash")

    def test_a_manager_that_creates_before_it_marks_diverges(self):
        ptah = self.live.replacing("ptah-manager", "ptah-manager-exchanged")
        self.assert_ends(
            self.live.replay(self.live.crash("migration-approved", "after", "job-created"),
                             ptah=ptah),
            125, "DIVERGENCE at ", r"simulated +PATCH \S+/status\n +live +POST \S+/jobs")

    def witness(self, scenario, *goals):
        saved = pathlib.Path(tempfile.mkdtemp(dir=self.live.directory))
        self.assert_ends(self.live.run("witness", scenario, *goals, "--schedule-dir", saved), 0)
        return next(saved.glob("*.schedule"))

    def test_a_foreground_deletion_agrees(self):
        schedule = self.witness("migration-deleted-foreground", "step start",
                                "act delete-foreground", "step collect", "step run",
                                "verdict finalizer off", "step collect")
        self.assert_ends(self.live.replay(schedule), 0, AGREES)

    def test_an_orphaning_deletion_agrees(self):
        schedule = self.witness("schema-deleted-orphan", "step start", "act delete-orphan",
                                "step collect", "step run")
        self.assert_ends(self.live.replay(schedule), 0, AGREES)

    def test_a_runner_that_repeats_its_statements_diverges(self):
        # A second run would refuse the stale plan, so psql repeats the statements in the ledger.
        sql = f"'{example.HERE}/database' sql"
        ptah = self.live.replacing("ptah-runner", self.live.script(
            "repeating", f"""./ptah-runner && {sql} --command \\
            "SELECT statement || ';' FROM ledger.changes" | {sql} 2>/dev/null"""))
        self.assert_ends(
            self.live.replay(self.live.crash("schema-approved", "after", "job-created"), ptah=ptah),
            125, r"DIVERGENCE at step \d+: run pod/", "live .* c2:integer.*ran twice")

    def test_a_failing_migration_agrees(self):
        saved = self.live.directory / "failing"
        self.live.run("witness", "migration-second-file-half-done", "outcome Partial",
                      "--schedule-dir", saved)
        self.assert_ends(self.live.replay(next(saved.glob("*.schedule"))), 0, AGREES)

    def test_a_resource_with_every_optional_field_agrees(self):
        saved = self.live.directory / "full"
        self.live.run("witness", "migration-full-spec-from-start", "phase Verifying",
                      "--schedule-dir", saved)
        self.assert_ends(self.live.replay(next(saved.glob("*.schedule"))), 0, AGREES)

    def test_a_manager_that_may_not_read_logs_diverges(self):
        source = self.live.directory / "source"
        shutil.copytree(TREE / "operator/config", source / "operator/config")
        for name in ("operator/example", "scenarios"):
            (source / name).symlink_to(TREE / name)
        rbac = source / "operator/config/rbac/rbac.yaml"
        rbac.write_text(rbac.read_text().replace("pods/log", "pods/other"))
        self.assert_ends(
            self.live.replay(self.live.crash("migration-approved", "after", "job-created"),
                             source=source), 125, "DIVERGENCE at setup: pass")

    def test_a_violation_of_the_gate_happens_live(self):
        saved = self.live.directory / "violations"
        self.live.run("gate", "migration-always", "--exchange", "mark,create", "--faults-max", "1",
                      "--schedule-dir", saved)
        self.assert_ends(self.live.replay(saved / "latest/1.schedule"), 1, "violated: ", AGREES)

    def test_a_step_that_cannot_be_done_is_reported(self):
        saved = self.live.directory / "witness"
        self.live.run("witness", "migration-node-lost", "step node", "--schedule-dir", saved)
        self.assert_ends(self.live.replay(next(saved.glob("*.schedule"))), 3,
                         r"NOT DONE at step \d+: .*\n  there are no real nodes", "live: incomplete")


def replay_all(live, schedules):
    """Prints one line for each schedule. Returns whether all agree."""
    kept, failed = TREE / "schedules/conformance", 0
    with concurrent.futures.ThreadPoolExecutor(len(os.sched_getaffinity(0))) as pool:
        for schedule, (code, output) in zip(schedules, pool.map(live.replay, schedules)):
            print(f"{schedule.name}: {output.splitlines()[-1]}", flush=True)
            if code != 0:
                failed += 1
                kept.mkdir(parents=True, exist_ok=True)
                shutil.copy(schedule, kept)
                print(output[output.find("stopgap: repeating"):], flush=True)
    print(f"{len(schedules) - failed} passed, {failed} failed")
    return bool(schedules) and not failed


def main():
    mode = sys.argv[8:]
    if not mode:
        cases.main()
    with tempfile.TemporaryDirectory(dir="/tmp") as directory:
        live = Live(directory)
        if mode == ["--table"]:
            schedules = [live.crash(scenario, side, write) for scenario, writes in TABLE.items()
                         for write in writes for side in ("before", "after")]
            return 0 if replay_all(live, schedules) else 1
        _, seed, count = mode
        scenarios = sorted(file.stem for file in (TREE / "scenarios").glob("*/*.textproto"))
        random.Random(seed).shuffle(scenarios)
        # A scenario that cannot be set up live gets no schedule.
        while scenarios and len(list(live.directory.glob("*.schedule"))) < int(count):
            live.generate(seed, scenarios.pop())
        return 0 if replay_all(live, sorted(live.directory.glob("*.schedule"))) else 1


if __name__ == "__main__":
    sys.exit(main())
