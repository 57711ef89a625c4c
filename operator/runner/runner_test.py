#!/usr/bin/env python3
"""Tests the reference runner against a real PostgreSQL server.

    runner_test.py PTAH_RUNNER
"""

import datetime
import hashlib
import json
import os
import pathlib
import signal
import subprocess
import sys
import tempfile
import time
import unittest

TREE = pathlib.Path(__file__).resolve().parents[2]
sys.dont_write_bytecode = True
sys.path.insert(0, str(TREE / "tools"))
import cases  # noqa: E402

DATABASE = TREE / "operator/example/database"
FIRST, SLOW = "CREATE TABLE a ()", "CREATE TABLE b (); SELECT pg_sleep(100)"


def setUpModule():
    home = unittest.enterModuleContext(tempfile.TemporaryDirectory(dir="/tmp"))
    os.environ["HOME"] = home
    subprocess.run([DATABASE, "init", f"{home}/template"], check=True)
    server = unittest.enterModuleContext(
        subprocess.Popen([DATABASE, "serve", f"{home}/template"], stderr=subprocess.DEVNULL))
    unittest.addModuleCleanup(server.send_signal, signal.SIGQUIT)
    wait_until(lambda: sql("SELECT 1", check=False))


def sql(statement, check=True):
    return subprocess.run([DATABASE, "sql", "-c", statement], capture_output=True, text=True,
                          check=check).stdout.split()


def tables():
    return sql("SELECT tablename FROM pg_tables WHERE schemaname = 'public' "
               "AND tablename <> 'ptah_history' ORDER BY 1")


def sleepers():
    return sql("SELECT pid FROM pg_stat_activity WHERE wait_event = 'PgSleep'")


def wait_until(condition):
    deadline = time.monotonic() + 60
    while not condition():
        assert time.monotonic() < deadline, "timed out"
        time.sleep(0.1)


def after(seconds):
    when = datetime.datetime.now(datetime.timezone.utc) + datetime.timedelta(seconds=seconds)
    return when.strftime("%Y-%m-%dT%H:%M:%SZ")


def digest(text):
    return "sha256:" + hashlib.sha256(text.encode()).hexdigest()


class RunnerTest(unittest.TestCase):
    """Each case starts with an empty database and an empty artifact, app:v1."""

    def setUp(self):
        sql("DROP SCHEMA public CASCADE; CREATE SCHEMA public")
        self.root = pathlib.Path(self.enterContext(tempfile.TemporaryDirectory()))
        self.artifact = self.root / "app/v1"
        self.artifact.mkdir(parents=True)
        (self.root / "plan").mkdir()
        self.settings = dict(
            protocol_version=1, operation_id=digest("id"), engine="PostgreSQL",
            coordination_digest=digest("realm"), artifact_reference="oci://app:v1",
            target_url=f"postgresql://postgres@/postgres?host={os.environ['HOME']}",
            registry_dir=self.root, plan_dir=self.root / "plan", dispatch_not_after=after(90),
            execution_not_after=after(90), termination_grace_seconds=30)

    def start(self, operation, **settings):
        settings = {**self.settings, **settings, "operation": operation}
        env = {f"PTAH_{name.upper()}": str(value) for name, value in settings.items()}
        return subprocess.Popen([sys.argv[1]], stdout=subprocess.PIPE, text=True,
                                env={**env, "TERMINATION_LOG": self.root / "summary"})

    def finish(self, process, error=None):
        """Returns the payload of the frame, which must have the given error code."""
        header, payload, _ = process.communicate(timeout=60)[0].splitlines()
        self.assertEqual(header, f"ptah-result-begin {len(payload)} {digest(payload)}")
        frame = json.loads(payload)
        self.assertEqual(frame.get("error", {}).get("code"), error, frame)
        self.assertEqual(process.returncode, 1 if error else 0)
        if frame["operation"] == "migration-apply":
            self.assertIn(digest(payload), (self.root / "summary").read_text())
        return frame

    def perform(self, operation, error=None, **settings):
        return self.finish(self.start(operation, **settings), error)

    def approve(self, *files):
        for version, text in enumerate(files, 1):
            (self.artifact / f"{version}_step.sql").write_text(text)
        self.settings["expect_sequence"] = ",".join(
            f"{one['version']}:{one['checksum']}" for one in self.history()["pending"])

    def history(self):
        return self.perform("migration-history")["migrationHistory"]

    def assert_run(self, frame, outcome, applied):
        run = frame["migrationRun"]
        self.assertEqual((run["outcome"], run.get("applied", [])), (outcome, applied))
        self.assertEqual(frame.get("uncertain", False), outcome in ("partial", "unknown"))

    def plan(self, **settings):
        """Plans, mounts the plan in two chunks, and returns its text."""
        frame = self.perform("plan", **settings)
        (self.root / "plan/p-000").write_text(frame["stdout"][:50])
        (self.root / "plan/p-001").write_text(frame["stdout"][50:])
        self.settings["plan_content_digest"] = frame["planContentDigest"]
        return frame["stdout"]

    def start_slow_run(self, **settings):
        self.approve(FIRST, SLOW)
        process = self.start("migration-apply", **settings)
        wait_until(sleepers)
        return process

    def test_an_artifact_is_addressed_by_its_content(self):
        pinned = self.perform("resolve")["resolvedReference"]
        moved = self.artifact.rename(self.root / "app/v2")
        self.perform("resolve", "TagNotFound")
        self.perform("verify", artifact_reference=pinned)
        (moved / "1_new.sql").touch()
        self.perform("verify", "ArtifactNotFound", artifact_reference=pinned)
        self.perform("resolve", "InvalidReference", artifact_reference="../app:v2")

    def test_each_family_ignores_the_files_of_the_other_if_it_has_its_own(self):
        (self.artifact / "1_first.sql").touch()
        self.perform("observe", "InvalidArtifact")
        (self.artifact / "t.table").write_text("id int")
        self.assertEqual(self.perform("observe")["driftFindingCount"], 1)
        self.assertEqual(len(self.history()["pending"]), 1)
        (self.artifact / "1_first.sql").unlink()
        self.perform("migration-history", "InvalidArtifact")

    def test_migrations_run_once_in_numeric_order(self):
        self.approve("CREATE TABLE t1 ()",
                     *(f"ALTER TABLE t{n} RENAME TO t{n + 1}" for n in range(1, 11)))
        self.assert_run(self.perform("migration-apply"), "applied", list(range(1, 12)))
        self.assert_run(self.perform("migration-apply"), "up-to-date", [])
        self.assertEqual(tables(), ["t11"])

    def test_history_reports_modified_and_out_of_order_files(self):
        (self.artifact / "5_last.sql").touch()
        self.approve(FIRST)
        self.perform("migration-apply")
        self.approve("SELECT 1", "SELECT 2")
        history = self.history()
        self.assertEqual((history["modifiedVersions"], history["outOfOrderVersions"]), ([1], [2]))
        (self.artifact / "05_again.sql").touch()
        self.perform("migration-history", "InvalidArtifact")

    def test_an_unapproved_sequence_does_not_run(self):
        self.approve(FIRST)
        (self.artifact / "2_extra.sql").touch()
        self.assert_run(self.perform("migration-apply", "RunFailed"), "failed", [])
        self.assertEqual(tables(), [])

    def test_a_failed_file_is_rolled_back(self):
        self.approve(FIRST, "CREATE TABLE b (); SELECT 'private'::int")
        frame = self.perform("migration-apply", "RunFailed")
        self.assert_run(frame, "failed", [1])
        self.assertNotIn("private", str(frame))
        self.assertEqual(tables(), ["a"])

    def test_a_partly_committed_file_is_never_repeated(self):
        for mode, text in (("file", f"{FIRST}; COMMIT; SELECT 1/0"), ("none", "SELECT 1/0")):
            self.setUp()
            self.approve(text)
            frame = self.perform("migration-apply", "RunUncertain", transaction_mode=mode)
            self.assert_run(frame, "partial", [])
            self.assertTrue(self.history()["dirty"])
            self.assert_run(self.perform("migration-apply", "RunFailed"), "failed", [])

    def test_a_refused_apply_starts_nothing(self):
        self.approve(FIRST)
        required = ("operation_id", "coordination_digest", "dispatch_not_after", "expect_sequence",
                    "execution_not_after", "termination_grace_seconds", "engine")
        for error, settings in (
                *(("IncompleteInstructions", {name: ""}) for name in required),
                ("ProtocolMismatch", {"protocol_version": 2}),
                ("DispatchDeadlineExceeded", {"dispatch_not_after": after(0)}),
                ("DatabaseUnreachable", {"target_url": "postgresql://u:hunter2@127.0.0.1:1"}),
                ("DatabaseUnreachable", {"target_url": "postgresql://u:hunter2@[bad"})):
            frame = self.perform("migration-apply", error, **settings)
            self.assertEqual((frame["childExitCode"], "mutationStarted" in frame), (-1, False))
            self.assertNotIn("hunter2", str(frame))
        self.assertEqual(tables(), [])

    def test_the_deadline_cancels_a_statement(self):
        self.approve(f"SET statement_timeout = 0; {SLOW}")
        frame = self.perform("migration-apply", "RunFailed", execution_not_after=after(4))
        self.assert_run(frame, "failed", [])
        self.assertEqual((tables(), sleepers()), ([], []))

    def test_a_run_excludes_others_and_reports_its_progress_on_sigterm(self):
        process = self.start_slow_run()
        self.assertIn("lock", self.perform("migration-apply", "RunFailed")["error"]["message"])
        process.terminate()
        self.assert_run(self.finish(process, "RunFailed"), "failed", [1])

    def test_an_unresponsive_server_gives_an_unknown_outcome_in_time(self):
        process = self.start_slow_run(termination_grace_seconds=1)
        backend = int(sleepers()[0])
        os.kill(backend, signal.SIGSTOP)
        self.addCleanup(os.kill, backend, signal.SIGCONT)
        process.terminate()
        self.assert_run(self.finish(process, "RunUncertain"), "unknown", [])

    def test_a_lost_connection_gives_an_unknown_outcome(self):
        process = self.start_slow_run()
        sql(f"SELECT pg_terminate_backend({sleepers()[0]})")
        self.assert_run(self.finish(process, "RunUncertain"), "unknown", [1])

    def test_a_killed_runner_leaves_no_statement_running(self):
        with self.start_slow_run() as process:
            process.kill()
        wait_until(lambda: not sleepers())
        self.assertEqual(tables(), ["a"])

    def test_a_plan_removes_every_kind_of_drift(self):
        (self.artifact / "order.table").write_text("id int\nname varchar(5)\n")
        self.assertIn("destructive: false", self.plan())
        (self.artifact / "b.table").write_text("kept int8\nadded text\n")
        sql('CREATE TABLE b (kept int, extra int); CREATE TABLE "c""" (); CREATE TABLE other ()')
        self.settings["exclude"] = "x\noth*"
        self.assertEqual(len(self.perform("observe")["driftFindings"]), 5)
        self.perform("plan", "ProtectedTable", protected_tables="b")
        self.assertIn("destructive: true", self.plan(protected_tables="other"))
        self.perform("apply", "PlanMismatch", plan_content_digest=digest("another"))
        self.perform("apply")
        self.assertEqual(tables(), ["b", "order", "other"])
        self.assertEqual(self.perform("plan")["planOutcome"], "NoChanges")

    def test_a_failed_plan_is_rolled_back(self):
        for name in "ab":
            (self.artifact / f"{name}.table").write_text("id int")
        sql("CREATE TABLE b (id text)")
        self.plan()
        self.assertTrue(self.perform("apply", "StatementFailed")["uncertain"])
        self.assertEqual(tables(), ["b"])

    def test_the_ledger_counts_a_repeated_plan(self):
        (self.artifact / "twice.table").write_text("id int")
        self.plan()
        for runs in "12":
            self.perform("apply")
            counted = sql("SELECT runs FROM ledger.changes WHERE statement ~ 'twice'")
            self.assertEqual(counted, [runs])
            sql("SET session_replication_role = replica; DROP TABLE twice")  # Not counted.

    def test_a_stale_plan_is_refused_and_a_fresh_one_runs(self):
        def assert_refused():
            ledger = sql("TABLE ledger.changes")
            frame = self.perform("apply", "StalePlan", transaction_mode="none")
            self.assertEqual(frame["childExitCode"], -1)
            self.assertFalse({"mutationStarted", "uncertain"} & frame.keys())
            self.assertEqual(sql("TABLE ledger.changes"), ledger)

        (self.artifact / "a.table").write_text("id int")
        for change in ("CREATE TABLE b ()", "ALTER TABLE b ADD c int",
                       "ALTER TABLE b ALTER c TYPE text", "DROP TABLE b"):
            self.plan()
            sql(change)
            assert_refused()
        self.plan()
        self.perform("apply")
        self.assertEqual(tables(), ["a"])
        assert_refused()

    def test_the_fingerprint_omits_rows_excluded_tables_and_the_databases_identity(self):
        (self.artifact / "a.table").write_text("id int")
        other = self.settings["target_url"] + "&dbname=template1"
        self.assertEqual(self.plan(), self.plan(target_url=other))
        self.settings["exclude"] = "other"
        sql("CREATE TABLE a ()")
        self.plan()
        sql("INSERT INTO a DEFAULT VALUES; CREATE TABLE other (); CREATE TABLE ptah_history ()")
        self.perform("apply")

    def test_only_one_of_two_concurrent_runs_applies_a_plan(self):
        def wait_for_blocked(count):
            wait_until(lambda: len(sql("SELECT pid FROM pg_locks WHERE NOT granted")) == count)

        (self.artifact / "a.table").write_text("id int")
        sql("CREATE TABLE a ()")
        self.plan()
        with subprocess.Popen([DATABASE, "sql", "-c", "LOCK a; SELECT pg_sleep(100)"],
                              stderr=subprocess.DEVNULL):
            wait_until(sleepers)
            first = self.start("apply")
            wait_for_blocked(1)
            second = self.start("apply")
            wait_for_blocked(2)
            sql(f"SELECT pg_cancel_backend({sleepers()[0]})")
        self.finish(first)
        self.finish(second, "StalePlan")

    def test_another_database_has_another_identity(self):
        other = self.settings["target_url"] + "&dbname=template1"
        self.assertNotEqual(self.perform("observe")["targetIdentityDigest"],
                            self.perform("observe", target_url=other)["targetIdentityDigest"])


if __name__ == "__main__":
    cases.main()
