"""Tests the reference runner against a real PostgreSQL server."""

import os
import signal
import subprocess

import pytest

from support.programs import running, wait_until
from support.runner import DATABASE, FIRST, SLOW, after, digest, sleepers, sql, tables

pytestmark = [pytest.mark.installs("ptah"), pytest.mark.xdist_group("runner"),
              pytest.mark.nightly(stage="operator")]


def test_an_artifact_is_addressed_by_its_content(runner):
    pinned = runner.perform("resolve")["resolvedReference"]
    moved = runner.artifact.rename(runner.root / "app/v2")
    runner.perform("resolve", "TagNotFound")
    runner.perform("verify", artifact_reference=pinned)
    (moved / "1_new.sql").touch()
    runner.perform("verify", "ArtifactNotFound", artifact_reference=pinned)
    runner.perform("resolve", "InvalidReference", artifact_reference="../app:v2")


def test_each_family_ignores_the_files_of_the_other_if_it_has_its_own(runner):
    (runner.artifact / "1_first.sql").touch()
    runner.perform("observe", "InvalidArtifact")
    (runner.artifact / "t.table").write_text("id int")
    assert runner.perform("observe")["driftFindingCount"] == 1
    assert len(runner.history()["pending"]) == 1
    (runner.artifact / "1_first.sql").unlink()
    runner.perform("migration-history", "InvalidArtifact")


def test_migrations_run_once_in_numeric_order(runner):
    runner.approve("CREATE TABLE t1 ()",
                   *(f"ALTER TABLE t{n} RENAME TO t{n + 1}" for n in range(1, 11)))
    runner.assert_run(runner.perform("migration-apply"), "applied", list(range(1, 12)))
    runner.assert_run(runner.perform("migration-apply"), "up-to-date", [])
    assert tables() == ["t11"]


def test_history_reports_modified_and_out_of_order_files(runner):
    (runner.artifact / "5_last.sql").touch()
    runner.approve(FIRST)
    runner.perform("migration-apply")
    runner.approve("SELECT 1", "SELECT 2")
    history = runner.history()
    assert (history["modifiedVersions"], history["outOfOrderVersions"]) == ([1], [2])
    (runner.artifact / "05_again.sql").touch()
    runner.perform("migration-history", "InvalidArtifact")


def test_an_unapproved_sequence_does_not_run(runner):
    runner.approve(FIRST)
    (runner.artifact / "2_extra.sql").touch()
    runner.assert_run(runner.perform("migration-apply", "RunFailed"), "failed", [])
    assert tables() == []


def test_a_release_without_an_applied_file_does_not_run(runner):
    runner.approve("CREATE TABLE a (n int)", "INSERT INTO a VALUES (1)", "SELECT 1")
    runner.perform("migration-apply")
    (runner.artifact / "2_step.sql").rename(runner.artifact / "4_step.sql")
    runner.approve()
    assert runner.history()["missingVersions"] == [2]
    runner.assert_run(runner.perform("migration-apply", "RunFailed"), "failed", [])
    assert sql("TABLE a") == ["1"]


def test_a_failed_file_is_rolled_back_and_leaves_a_dirty_row(runner):
    runner.approve(FIRST, "CREATE TABLE b (); SELECT 'private'::int")
    frame = runner.perform("migration-apply", "RunFailed")
    runner.assert_run(frame, "failed", [1])
    assert "private" not in str(frame)
    assert tables() == ["a"]
    assert runner.history()["dirty"]
    runner.approve(FIRST, "CREATE TABLE b ()")
    runner.assert_run(runner.perform("migration-apply", "RunFailed"), "failed", [])


@pytest.mark.parametrize("mode, text, outcome", (
    ("file", f"{FIRST}; COMMIT; SELECT 1/0", "partial"), ("none", "SELECT 1/0", "unknown")))
def test_a_file_that_may_have_committed_a_part_is_never_repeated(runner, mode, text, outcome):
    runner.approve(text)
    frame = runner.perform("migration-apply", "RunUncertain", transaction_mode=mode)
    runner.assert_run(frame, outcome, [])
    assert runner.history()["dirty"]
    runner.assert_run(runner.perform("migration-apply", "RunFailed"), "failed", [])


def test_a_refused_apply_starts_nothing(runner):
    runner.approve(FIRST)
    required = ("operation_id", "coordination_digest", "dispatch_not_after", "expect_sequence",
                "execution_not_after", "termination_grace_seconds", "engine")
    for error, settings in (
            *(("IncompleteInstructions", {name: ""}) for name in required),
            ("ProtocolMismatch", {"protocol_version": 2}),
            ("DispatchDeadlineExceeded", {"dispatch_not_after": after(0)}),
            ("DatabaseUnreachable", {"target_url": "postgresql://u:hunter2@127.0.0.1:1"}),
            ("DatabaseUnreachable", {"target_url": "postgresql://u:hunter2@[bad"})):
        frame = runner.perform("migration-apply", error, **settings)
        assert (frame["childExitCode"], "mutationStarted" in frame) == (-1, False)
        assert "hunter2" not in str(frame)
    assert tables() == []


def test_a_plan_that_no_log_can_hold_is_refused(runner):
    columns = "".join(f"c{number:059} int\n" for number in range(1500))
    for number in range(100):
        (runner.artifact / f"t{number}.table").write_text(columns)
    assert "stdout" not in runner.perform("plan", "PlanTooLarge")


def test_the_deadline_cancels_a_statement(runner):
    runner.approve(f"SET statement_timeout = 0; {SLOW}")
    frame = runner.perform("migration-apply", "RunFailed", execution_not_after=after(4))
    runner.assert_run(frame, "failed", [])
    assert (tables(), sleepers()) == ([], [])


def test_a_run_excludes_others_and_reports_its_progress_on_sigterm(runner):
    process = runner.start_slow_run()
    runner.perform("migration-apply", "DatabaseLocked", lock_timeout_seconds=1)
    process.terminate()
    runner.assert_run(runner.finish(process, "RunFailed"), "failed", [1])


def test_an_unresponsive_server_gives_an_unknown_outcome_in_time(runner, request):
    process = runner.start_slow_run(termination_grace_seconds=1)
    backend = int(sleepers()[0])
    os.kill(backend, signal.SIGSTOP)
    request.addfinalizer(lambda: os.kill(backend, signal.SIGCONT))
    process.terminate()
    runner.assert_run(runner.finish(process, "RunUncertain"), "unknown", [])


def test_a_lost_connection_gives_an_unknown_outcome(runner):
    process = runner.start_slow_run()
    sql(f"SELECT pg_terminate_backend({sleepers()[0]})")
    runner.assert_run(runner.finish(process, "RunUncertain"), "unknown", [1])


def test_a_killed_runner_leaves_no_statement_running(runner):
    with runner.start_slow_run() as process:
        process.kill()
    wait_until(lambda: not sleepers())
    assert tables() == ["a"]


def test_a_plan_removes_every_kind_of_drift(runner):
    (runner.artifact / "order.table").write_text("id int\nname varchar(5)\n")
    assert "destructive: false" in runner.plan()
    (runner.artifact / "b.table").write_text("kept int8\nadded text\n")
    sql('CREATE TABLE b (kept int, extra int); CREATE TABLE "c""" (); CREATE TABLE other ()')
    runner.settings["exclude"] = "x\noth*"
    assert len(runner.perform("observe")["driftFindings"]) == 5
    runner.perform("plan", "ProtectedTable", protected_tables="b")
    assert "destructive: true" in runner.plan(protected_tables="other")
    runner.perform("apply", "PlanMismatch", plan_content_digest=digest("another"))
    runner.perform("apply")
    assert tables() == ["b", "order", "other"]
    assert runner.perform("plan")["planOutcome"] == "NoChanges"


def test_a_failed_plan_is_rolled_back(runner):
    for name in "ab":
        (runner.artifact / f"{name}.table").write_text("id int")
    sql("CREATE TABLE b (id text)")
    runner.plan()
    assert runner.perform("apply", "StatementFailed")["uncertain"]
    assert tables() == ["b"]


def test_the_ledger_counts_a_repeated_plan(runner):
    (runner.artifact / "twice.table").write_text("id int")
    runner.plan()
    for runs in "12":
        runner.perform("apply")
        counted = sql("SELECT runs FROM ledger.changes WHERE statement ~ 'twice'")
        assert counted == [runs]
        sql("SET session_replication_role = replica; DROP TABLE twice")  # Not counted.


def test_a_stale_plan_is_refused_and_a_fresh_one_runs(runner):
    def assert_refused():
        ledger = sql("TABLE ledger.changes")
        frame = runner.perform("apply", "StalePlan", transaction_mode="none")
        assert frame["childExitCode"] == -1
        assert not {"mutationStarted", "uncertain"} & frame.keys()
        assert sql("TABLE ledger.changes") == ledger

    (runner.artifact / "a.table").write_text("id int")
    for change in ("CREATE TABLE b ()", "ALTER TABLE b ADD c int",
                   "ALTER TABLE b ALTER c TYPE text", "DROP TABLE b"):
        runner.plan()
        sql(change)
        assert_refused()
    runner.plan()
    runner.perform("apply")
    assert tables() == ["a"]
    assert_refused()


def test_the_fingerprint_omits_rows_excluded_tables_and_the_databases_identity(runner):
    (runner.artifact / "a.table").write_text("id int")
    other = runner.settings["target_url"] + "&dbname=template1"
    assert runner.plan() == runner.plan(target_url=other)
    runner.settings["exclude"] = "other"
    sql("CREATE TABLE a ()")
    runner.plan()
    sql("INSERT INTO a DEFAULT VALUES; CREATE TABLE other (); CREATE TABLE ptah_history ()")
    runner.perform("apply")


def test_only_one_of_two_concurrent_runs_applies_a_plan(runner):
    (runner.artifact / "a.table").write_text("id int")
    sql("CREATE TABLE a ()")
    runner.plan()
    with running([DATABASE, "sql", "-c", "LOCK a; SELECT pg_sleep(100)"],
                 stderr=subprocess.DEVNULL):
        wait_until(sleepers)
        first = runner.start("apply")
        wait_until(lambda: sql("SELECT pid FROM pg_locks WHERE NOT granted"))
        second = runner.start("apply")
        wait_until(lambda: len(sql("SELECT pid FROM pg_stat_activity "
                                   "WHERE query ~ '^SELECT pg_try_advisory_lock'")) == 1)
        sql(f"SELECT pg_cancel_backend({sleepers()[0]})")
    runner.finish(first)
    runner.finish(second, "StalePlan")


def test_another_database_has_another_identity(runner):
    other = runner.settings["target_url"] + "&dbname=template1"
    assert (
        runner.perform("observe")["targetIdentityDigest"]
        != runner.perform("observe", target_url=other)["targetIdentityDigest"])
