"""Tests `stopgap replay --live` with kube-apiserver and PostgreSQL.

The full tier replays one crash. The nightly tests of the table and of random runs keep each
schedule that does not agree in schedules/conformance.
"""

import os
import pathlib
import random
import re
import shutil
import subprocess
import tempfile

import pytest

import example
from support import TREE

pytestmark = pytest.mark.installs("ptah")

# The rows of the write table in the operator's page "Mutation lifecycle", by the names of
# model/catalog/writes.cc, with the writes to the Job and the Lease between them.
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
RANDOM_RUNS = 30
AGREES = "live: agrees with the simulator"


class Live:
    """The programs, and a directory for schedules."""

    def __init__(self, directory, gate, live, generator, programs):
        self.directory, self.gate, self.live = directory, gate, live
        self.generator, self.programs = generator, programs
        example.install(directory, *programs)

    def generate(self, directory, mode, *scenarios):
        subprocess.run([self.generator, TREE / "scenarios", directory, mode, *scenarios],
                       check=True)

    def crash(self, scenario, side, write):
        """Returns the schedule with a crash `side` ("before" or "after") of a write."""
        file = self.directory / f"{scenario}.{side}.{write}.schedule"
        if not file.exists():
            self.generate(self.directory, write, scenario)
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


@pytest.fixture(scope="module")
def live(sandbox, module_directory, gate_program, live_program, schedule_generator, ptah_manager,
         exchanged_manager, ptah_runner):
    return Live(module_directory, gate_program, live_program, schedule_generator,
                [ptah_manager, exchanged_manager, ptah_runner])


def assert_ends(result, code, *patterns):
    assert result[0] == code, result[1]
    for pattern in patterns:
        assert re.search(pattern, result[1])


@pytest.mark.nightly(stage="conformance")
def test_a_schema_recovers_from_a_crash_after_the_mark(live):
    assert_ends(
        live.replay(live.crash("schema-approved", "after", "dispatch-mark")),
        0, AGREES, "1 crash")


def test_a_migration_adopts_its_job_after_a_crash(live):
    assert_ends(
        live.replay(live.crash("migration-approved", "before", "job-recorded")),
        0, AGREES, "1 crash")


@pytest.mark.parametrize("scenario", ("schema-second-apply", "migration-second-apply-approved"))
@pytest.mark.nightly(stage="conformance")
def test_a_second_release_recovers_from_a_crash(live, scenario):
    assert_ends(
        live.replay(live.crash(scenario, "after", "job-created")),
        0, AGREES, "1 crash")


@pytest.mark.nightly(stage="conformance")
def test_a_manager_that_creates_before_it_marks_diverges(live):
    ptah = live.replacing("ptah-manager", "ptah-manager-exchanged")
    assert_ends(
        live.replay(live.crash("migration-approved", "after", "job-created"),
                    ptah=ptah),
        125, "DIVERGENCE at ", r"simulated +PATCH \S+/status\n +live +POST \S+/jobs")


def witness(live, scenario, *goals):
    saved = pathlib.Path(tempfile.mkdtemp(dir=live.directory))
    assert_ends(live.run("witness", scenario, *goals, "--schedule-dir", saved), 0)
    return next(saved.glob("*.schedule"))


@pytest.mark.nightly(stage="conformance")
def test_a_foreground_deletion_agrees(live):
    schedule = witness(live, "migration-deleted-foreground", "step start",
                       "act delete-foreground", "step collect", "step run",
                       "conclusion finalizer off", "step collect")
    assert_ends(live.replay(schedule), 0, AGREES)


@pytest.mark.nightly(stage="conformance")
def test_an_orphaning_deletion_agrees(live):
    schedule = witness(live, "schema-deleted-orphan", "step start", "act delete-orphan",
                       "step collect", "step run")
    assert_ends(live.replay(schedule), 0, AGREES)


@pytest.mark.nightly(stage="conformance")
def test_a_runner_that_repeats_its_statements_diverges(live):
    # A second run would refuse the stale plan, so psql repeats the statements in the ledger.
    sql = f"'{example.HERE}/database' sql"
    ptah = live.replacing("ptah-runner", live.script(
        "repeating", f"""./ptah-runner && {sql} --command \\
            "SELECT statement || ';' FROM ledger.changes" | {sql} 2>/dev/null"""))
    assert_ends(
        live.replay(live.crash("schema-approved", "after", "job-created"), ptah=ptah),
        125, r"DIVERGENCE at step \d+: run pod/", "live .* c2:integer.*ran twice")


@pytest.mark.nightly(stage="conformance")
def test_a_failing_migration_agrees(live):
    saved = live.directory / "failing"
    live.run("witness", "migration-second-file-half-done", "outcome Partial",
             "--schedule-dir", saved)
    assert_ends(live.replay(next(saved.glob("*.schedule"))), 0, AGREES)


@pytest.mark.nightly(stage="conformance")
def test_a_resource_with_every_optional_field_agrees(live):
    saved = live.directory / "full"
    live.run("witness", "migration-full-spec-from-start", "phase Verifying",
             "--schedule-dir", saved)
    assert_ends(live.replay(next(saved.glob("*.schedule"))), 0, AGREES)


@pytest.mark.nightly(stage="conformance")
def test_a_manager_that_may_not_read_logs_diverges(live):
    source = live.directory / "source"
    shutil.copytree(TREE / "operator/config", source / "operator/config")
    for name in ("operator/example", "scenarios"):
        (source / name).symlink_to(TREE / name)
    rbac = source / "operator/config/rbac/rbac.yaml"
    rbac.write_text(rbac.read_text().replace("pods/log", "pods/other"))
    assert_ends(
        live.replay(live.crash("migration-approved", "after", "job-created"),
                    source=source), 125, "DIVERGENCE at setup: pass")


@pytest.mark.nightly(stage="conformance")
def test_a_violation_of_the_gate_happens_live(live):
    saved = live.directory / "violations"
    live.run("gate", "migration-always", "--exchange", "mark,create", "--faults-max", "1",
             "--schedule-dir", saved)
    assert_ends(live.replay(saved / "latest/1.schedule"), 1, "violated: ", AGREES)


@pytest.mark.nightly(stage="conformance")
def test_a_step_that_cannot_be_done_is_reported(live):
    saved = live.directory / "witness"
    live.run("witness", "migration-node-lost", "step node", "--schedule-dir", saved)
    assert_ends(live.replay(next(saved.glob("*.schedule"))), 3,
                r"NOT DONE at step \d+: .*\n  there are no real nodes", "live: incomplete")


@pytest.mark.nightly(stage="conformance")
def test_a_run_after_the_deletion_of_its_volume_is_not_done(live, directory):
    live.run("witness", "schema-plan-deleted-forever", "step start", "act delete-plan",
             "step collect", "step run", "--schedule-dir", directory)
    assert_ends(live.replay(next(directory.glob("*.schedule"))), 3,
                r"NOT DONE at step \d+: .*\n  the runner gets its volumes only", "live: incomplete")


def assert_all_agree(live, schedules):
    assert schedules
    kept, failures = TREE / "schedules/conformance", []
    for schedule in schedules:
        code, output = live.replay(schedule)
        if code != 0:
            kept.mkdir(parents=True, exist_ok=True)
            shutil.copy(schedule, kept)
            failures.append(f"{schedule.name}: {output}")
    assert not failures, "\n".join(failures)


@pytest.mark.nightly(stage="conformance")
@pytest.mark.parametrize("side", ["before", "after"])
@pytest.mark.parametrize("scenario, write", [(name, one) for name in TABLE for one in TABLE[name]])
def test_a_crash_at_a_write_of_the_table_agrees(live, scenario, write, side):
    assert_all_agree(live, [live.crash(scenario, side, write)])


@pytest.mark.nightly(stage="conformance")
def test_random_runs_agree(live, directory, pytestconfig):
    seed = pytestconfig.getoption("seed")
    scenarios = sorted(file.stem for file in (TREE / "scenarios").glob("*/*.textproto"))
    random.Random(seed).shuffle(scenarios)
    # A scenario that cannot be set up live gets no schedule.
    while scenarios and len(list(directory.glob("*.schedule"))) < RANDOM_RUNS:
        live.generate(directory, seed, scenarios.pop())
    assert_all_agree(live, sorted(directory.glob("*.schedule")))
