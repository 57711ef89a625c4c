"""Starts the reference runner against a real PostgreSQL server."""

import datetime
import hashlib
import json
import os
import signal
import subprocess

import pytest

from support import TREE
from support.programs import running, wait_until

DATABASE = TREE / "operator/example/database"
FIRST, SLOW = "CREATE TABLE a ()", "CREATE TABLE b (); SELECT pg_sleep(100)"


@pytest.fixture(scope="module")
def postgresql(module_directory):
    """Runs PostgreSQL, with its socket in $HOME."""
    template = module_directory / "template"
    with pytest.MonkeyPatch.context() as patch:
        patch.setenv("HOME", str(module_directory))
        subprocess.run([DATABASE, "init", template], check=True)
        with running([DATABASE, "serve", template], stderr=subprocess.DEVNULL) as server:
            wait_until(lambda: sql("SELECT 1", check=False))
            yield
            server.send_signal(signal.SIGQUIT)


def sql(statement, check=True):
    return subprocess.run([DATABASE, "sql", "-c", statement], capture_output=True, text=True,
                          check=check).stdout.split()


def tables():
    return sql("SELECT tablename FROM pg_tables WHERE schemaname = 'public' "
               "AND tablename <> 'ptah_history' ORDER BY 1")


def sleepers():
    return sql("SELECT pid FROM pg_stat_activity WHERE wait_event = 'PgSleep'")


def after(seconds):
    when = datetime.datetime.now(datetime.timezone.utc) + datetime.timedelta(seconds=seconds)
    return when.strftime("%Y-%m-%dT%H:%M:%SZ")


def digest(text):
    return "sha256:" + hashlib.sha256(text.encode()).hexdigest()


class Runner:
    """Starts the runner on the artifact app:v1, which is empty at first."""

    def __init__(self, program, root):
        self.program, self.root = program, root
        self.hostname = ""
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
        return subprocess.Popen([self.program], stdout=subprocess.PIPE, text=True,
                                env={**env, "HOSTNAME": self.hostname,
                                     "TERMINATION_LOG": self.root / "summary"})

    def finish(self, process, error=None):
        """Returns the payload of the frame, which must have the given error code."""
        header, payload, _ = process.communicate(timeout=60)[0].splitlines()
        assert header == f"ptah-result-begin {len(payload)} {digest(payload)}"
        frame = json.loads(payload)
        assert frame.get("error", {}).get("code") == error, frame
        assert process.returncode == (1 if error else 0)
        if frame["operation"] == "migration-apply":
            assert digest(payload) in (self.root / "summary").read_text()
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
        assert (run["outcome"], run.get("applied", [])) == (outcome, applied)
        assert frame.get("uncertain", False) == (outcome in ("partial", "unknown"))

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


@pytest.fixture
def runner(postgresql, ptah_runner, directory):
    sql("DROP SCHEMA public CASCADE; CREATE SCHEMA public")
    return Runner(ptah_runner, directory)
