"""Tests what the reference runner does about its server, its session and unusual SQL."""

import contextlib
import hashlib
import os
import re
import select
import shutil
import signal
import socket
import subprocess
import time

import pytest

from support.programs import running, wait_until
from support.runner import DATABASE, FIRST, after, digest, sleepers, sql, tables

pytestmark = [pytest.mark.installs("ptah", "full-test"), pytest.mark.xdist_group("session"),
              pytest.mark.nightly(stage="operator")]

SOCKET = ".s.PGSQL.5432"
REPLICATION = ("-c", "wal_level=replica", "-c", "max_wal_senders=10")
SESSIONS = "SELECT pid FROM pg_stat_activity WHERE application_name LIKE 'ptah-runner%'"


def url_of(directory):
    return f"postgresql://postgres@/postgres?host={directory}"


def assert_not_started(frame):
    assert (frame["childExitCode"], "mutationStarted" in frame) == (-1, False)


def sql_at(directory, statement):
    return subprocess.run([DATABASE, "sql", "-h", directory, "-c", statement], check=False,
                          capture_output=True, text=True).stdout.split()


@contextlib.contextmanager
def serving(command, home, stop=signal.SIGQUIT):
    """Runs a server whose socket is in `home`."""
    with running(command, env={**os.environ, "HOME": str(home)},
                 stderr=subprocess.DEVNULL) as server:
        try:
            wait_until(lambda: sql_at(home, "SELECT 1"))
            yield
        finally:
            server.send_signal(stop)
            server.wait()


def pooler(directory, mode):
    """Runs PgBouncer with one server connection, and with its socket in the directory."""
    (directory / "users").write_text('"postgres" ""')
    (directory / "pooler.ini").write_text(
        f"[databases]\npostgres = host={os.environ['HOME']}\n[pgbouncer]\npool_mode = {mode}\n"
        f"default_pool_size = 1\nlisten_port = 5432\nunix_socket_dir = {directory}\n"
        f"auth_type = trust\nauth_file = {directory}/users\n")
    # It refuses to run as root.
    owner = ["setpriv", "--reuid=postgres", "--regid=postgres", "--clear-groups",
             "--inh-caps=+dac_override", "--ambient-caps=+dac_override"] if os.getuid() == 0 else []
    # Unlike PostgreSQL, it keeps ignoring SIGQUIT if a shell has started the tests that way.
    return serving([*owner, "/usr/sbin/pgbouncer", directory / "pooler.ini"], directory,
                   stop=signal.SIGKILL)


def perform_through(edit, runner, operation, error, **settings):
    """Like Runner.perform, but all bytes to and from the server pass through `edit`."""
    with socket.socket(socket.AF_UNIX) as listener, socket.socket(socket.AF_UNIX) as server:
        listener.bind(str(runner.root / SOCKET))
        listener.listen()
        process = runner.start(operation, target_url=url_of(runner.root), **settings)
        with listener.accept()[0] as client:
            server.connect(f"{os.environ['HOME']}/{SOCKET}")
            while data := (source := select.select([client, server], [], [])[0][0]).recv(1 << 16):
                (server if source is client else client).sendall(edit(data))
    return runner.finish(process, error)


@pytest.mark.parametrize("major, error", ((b"13", "UnsupportedServer"), (b"14", None)))
def test_the_server_must_have_version_14(runner, major, error):
    def edit(data):
        return re.sub(rb"(?<=server_version\0)\d\d", major, data)

    perform_through(edit, runner, "migration-history", error)


@pytest.mark.parametrize("operation, query", (
    ("migration-apply", b"to_regclass"), ("apply", b"attisdropped")))
def test_no_sql_starts_after_a_slow_last_look(runner, operation, query):
    def delay(data):
        time.sleep(3 if query in data else 0)
        return data

    runner.approve(FIRST)
    (runner.artifact / "b.table").write_text("id int")
    runner.plan()
    assert_not_started(perform_through(delay, runner, operation, "DispatchDeadlineExceeded",
                                       dispatch_not_after=after(3)))
    assert tables() == []


def test_a_refused_pooler_keeps_no_setting_and_no_lock(runner):
    runner.approve(FIRST)
    settings = "SELECT name, setting FROM pg_settings ORDER BY name"
    with pooler(runner.root, "transaction"):
        before = sql_at(runner.root, settings)
        for operation in ("migration-history", "migration-apply"):
            frame = runner.perform(operation, "UnsupportedServer", target_url=url_of(runner.root))
            assert "proxyKeepsSessions" in frame["error"]["message"]
            assert_not_started(frame)
        assert sql(SESSIONS) == []
        assert sql("SELECT pid FROM pg_locks WHERE locktype = 'advisory'") == []
        assert sql_at(runner.root, settings) == before


def test_the_session_behind_a_declared_pooler_names_its_pod(runner):
    runner.hostname = "ptah-apply-a-resource-with-a-long-name-0123456789abcdef-x7k2p"
    with pooler(runner.root, "session"):
        process = runner.start_slow_run(target_url=url_of(runner.root), proxy_keeps_sessions="true")
        name = sql(f"SELECT application_name FROM pg_stat_activity WHERE pid = {sleepers()[0]}")
        assert name == ["ptah-runner", runner.hostname[-51:]]
        process.terminate()
        runner.assert_run(runner.finish(process, "RunFailed"), "failed", [1])


def test_a_replica_is_refused(runner, module_directory):
    copy, home = runner.root / "copy", runner.root / "home"
    shutil.copytree(module_directory / "template", copy)
    home.mkdir()
    (copy / "standby.signal").touch()
    with serving([DATABASE, "serve", copy, *REPLICATION], home):
        frame = runner.perform("migration-history", "UnsupportedServer", target_url=url_of(home))
    assert "replica" in frame["error"]["message"]


TO_PUBLIC = "&options=-csearch_path%3Dpublic"


@pytest.mark.parametrize("path, error", (
    ("app", "UnsupportedSearchPath"), ("absent,public", "UnsupportedSearchPath"),
    ("pg_catalog,app", "UnsupportedSearchPath"), ("%22Public%22", "UnsupportedSearchPath"),
    ("PUBLIC,app", None), ("pg_catalog,%22public%22", None), ("", None)))
def test_a_url_must_not_choose_another_schema(runner, path, error):
    runner.approve(FIRST)
    sql("CREATE SCHEMA IF NOT EXISTS app")
    url = runner.settings["target_url"] + f"&options=-csearch_path%3D{path}"
    runner.perform("migration-history", error, target_url=url)
    frame = runner.perform("migration-apply", error, target_url=url)
    assert ("mutationStarted" in frame, tables()) == ((False, []) if error else (True, ["a"]))


@pytest.mark.parametrize("choice, undo", (
    ("ALTER ROLE postgres SET search_path = app, public", "ALTER ROLE postgres RESET search_path"),
    ("ALTER DATABASE postgres SET search_path = app", "ALTER DATABASE postgres RESET search_path"),
    ("CREATE SCHEMA postgres", "DROP SCHEMA postgres")))
def test_a_role_or_a_database_must_not_choose_another_schema(runner, choice, undo):
    runner.approve(FIRST)
    sql(choice)
    try:
        frame = runner.perform("migration-apply", "UnsupportedSearchPath")
        assert_not_started(frame)
        assert TO_PUBLIC[1:] in frame["error"]["message"]
        runner.perform("migration-apply", target_url=runner.settings["target_url"] + TO_PUBLIC)
    finally:
        sql(undo)
    assert tables() == ["a"]


def test_an_apply_runs_only_in_the_database_of_its_plan(runner):
    runner.approve(FIRST)
    identity = runner.perform("migration-history")["targetIdentityDigest"]
    frame = runner.perform("migration-apply", "WrongDatabase", expect_target=digest("another"))
    assert_not_started(frame)
    assert (frame["targetIdentityDigest"], tables()) == (identity, [])
    runner.assert_run(runner.perform("migration-apply", expect_target=identity), "applied", [1])


@pytest.mark.parametrize("operation", ("migration-apply", "apply"))
def test_a_plan_for_a_restored_copy_does_not_run_on_the_original(runner, module_directory,
                                                                 operation):
    copy, home = runner.root / "copy", runner.root / "home"
    shutil.copytree(module_directory / "template", copy)
    home.mkdir()
    runner.approve(FIRST)
    (runner.artifact / "b.table").write_text("id int")
    runner.plan()
    with serving([DATABASE, "serve", copy], home):
        origin = "SELECT system_identifier FROM pg_control_system()"
        assert sql_at(home, origin) == sql(origin)
        of_copy = runner.perform("observe", target_url=url_of(home))["targetIdentityDigest"]
    assert_not_started(runner.perform(operation, "WrongDatabase", expect_target=of_copy))
    assert tables() == []


@pytest.mark.parametrize("addition", (
    "&port=5432", "&password=rotated", "&sslmode=disable", "&options=-cwork_mem%3D1MB"))
def test_credentials_and_options_are_no_part_of_the_identity(runner, addition):
    url = runner.settings["target_url"] + addition
    assert (runner.perform("observe", target_url=url)["targetIdentityDigest"]
            == runner.perform("observe")["targetIdentityDigest"])


def identity_without_a_route(database):
    """Returns the identity that revision a0e91adc has stored for a database of this server."""
    texts = (*sql("SELECT system_identifier FROM pg_control_system()"), database)
    encoded = b"".join(len(text).to_bytes(8, "little") + text.encode() for text in texts)
    return "sha256:" + hashlib.sha256(encoded).hexdigest()


def test_a_stored_identity_without_a_route_still_names_its_database(runner):
    runner.approve(FIRST)
    runner.perform("migration-apply", "WrongDatabase",
                   expect_target=identity_without_a_route("template1"))
    stored = identity_without_a_route("postgres")
    frame = runner.perform("migration-apply", expect_target=stored)
    runner.assert_run(frame, "applied", [1])
    assert frame["targetIdentityDigest"] == stored


@pytest.mark.parametrize("url", (
    "postgresql://localhost:hunter/hunter@127.0.0.1:1/db",
    "postgresql://127.0.0.1:7357/hunter@127.0.0.1:1/db",
    "postgresql://user:hunter@%2Fhunter@127.0.0.1:1/db",
    "postgresql://user:hunter%hunter@127.0.0.1:1/db",
    "host=127.0.0.1 port=1 password=hunter hunter"))
def test_no_part_of_a_password_is_reported(runner, capfd, url):
    frame = runner.perform("migration-history", "DatabaseUnreachable", target_url=url)
    told = frame["error"]["message"] + capfd.readouterr().err
    assert "hunter" not in told and "7357" not in told


def test_a_connection_error_names_its_cause(runner):
    url = runner.settings["target_url"] + "&dbname=absent"
    frame = runner.perform("migration-history", "DatabaseUnreachable", target_url=url)
    assert "does not exist" in frame["error"]["message"]


@pytest.mark.parametrize("mode, prelude", (
    ("file", "SET idle_in_transaction_session_timeout = 0;"), ("none", "")))
def test_the_server_ends_the_session_of_a_lost_node(runner, mode, prelude):
    runner.approve(f"{prelude} CREATE TABLE last_words ()")
    with socket.socket(socket.AF_UNIX) as listener, socket.socket(socket.AF_UNIX) as server:
        listener.bind(str(runner.root / SOCKET))
        listener.listen()
        with runner.start("migration-apply", target_url=url_of(runner.root), transaction_mode=mode,
                          termination_grace_seconds=1) as process, listener.accept()[0] as client:
            server.connect(f"{os.environ['HOME']}/{SOCKET}")
            data = b""
            while b"last_words" not in data:
                source = select.select([client, server], [], [])[0][0]
                data = source.recv(1 << 16)
                (server if source is client else client).sendall(data)
            process.kill()
        assert sql(SESSIONS), "the connection to the server is still open"
        wait_until(lambda: not sql(SESSIONS))
    assert runner.history()["dirty"]


@pytest.mark.parametrize("mode", ("file", "none"))
def test_nothing_of_a_files_session_reaches_the_next_file(runner, mode):
    leaves = ("SET search_path = pg_temp; CREATE TEMP TABLE a (n int); PREPARE p AS SELECT 1; "
              "DECLARE c CURSOR WITH HOLD FOR SELECT 1; SET ROLE pg_monitor; ")
    runner.approve(leaves, "CREATE TABLE a AS SELECT current_user, 1 AS n; " + leaves)
    runner.assert_run(runner.perform("migration-apply", transaction_mode=mode), "applied", [1, 2])
    assert sql("TABLE public.a") == ["postgres|1"]


@pytest.mark.parametrize("text", (
    f"SET TRANSACTION ISOLATION LEVEL SERIALIZABLE; {FIRST}",
    f"{FIRST}; SAVEPOINT s; DROP TABLE a; ROLLBACK TO s",
    f"BEGIN; {FIRST}; COMMIT;",
    f"{FIRST}; COPY (SELECT 1) TO STDOUT",
    f"{FIRST}; RESET ALL -- no line break"))
def test_an_unusual_file_is_applied(runner, text):
    runner.approve(text)
    runner.assert_run(runner.perform("migration-apply"), "applied", [1])
    assert tables() == ["a"]


@pytest.mark.parametrize("mode, text, advice", (
    ("none", f"{FIRST}; CREATE INDEX CONCURRENTLY ON b (n)", "one statement for each such file"),
    ("file", "CREATE INDEX CONCURRENTLY ON b (n)", "transactionMode none"),
    ("file", f"{FIRST}; ROLLBACK", "rolls back"),
    ("file", f"ROLLBACK; {FIRST}", "rolls back"),
    ("file", f"{FIRST}; COPY b FROM STDIN", "use INSERT"),
    ("file", f"{FIRST}; SELECT pg_advisory_unlock_all()", "releases the database lock")))
def test_a_refused_file_leaves_nothing(runner, mode, text, advice):
    sql("CREATE TABLE b (n int)")
    runner.approve(text)
    frame = runner.perform("migration-apply", "RunFailed", transaction_mode=mode)
    runner.assert_run(frame, "failed", [])
    assert advice in frame["error"]["message"]
    assert (tables(), sql("TABLE ptah_history")) == (["b"], [])


@pytest.mark.parametrize("mode, text, outcome", (
    ("file", f"ROLLBACK; {FIRST}; COMMIT; SELECT 1/0", "partial"),
    ("none", f"{FIRST}; COMMIT; SELECT 1; VACUUM", "partial"),
    ("none", f"DO $$ BEGIN {FIRST}; COMMIT; EXECUTE 'VACUUM'; END $$", "unknown"),
    ("none", f"{FIRST}; SELECT pg_advisory_unlock_all()", "unknown")))
def test_a_file_that_has_committed_is_not_reported_as_failed(runner, mode, text, outcome):
    runner.approve(text)
    frame = runner.perform("migration-apply", "RunUncertain", transaction_mode=mode)
    runner.assert_run(frame, outcome, [])
    assert tables() == ["a"] and runner.history()["dirty"]


def test_a_commit_that_no_standby_has_is_not_reported_as_applied(runner, module_directory):
    data, home = runner.root / "data", runner.root / "home"
    shutil.copytree(module_directory / "template", data)
    home.mkdir()
    (data / "postgresql.auto.conf").write_text(
        "synchronous_standby_names = absent\nsynchronous_commit = local\n")
    waiting = "FROM pg_stat_activity WHERE wait_event = 'SyncRep'"
    runner.approve(f"SET synchronous_commit = on; {FIRST}; COMMIT")
    with serving([DATABASE, "serve", data, *REPLICATION], home):
        process = runner.start("migration-apply", target_url=url_of(home))
        wait_until(lambda: sql_at(home, f"SELECT pg_cancel_backend(pid) {waiting}"))
        frame = runner.finish(process, "RunUncertain")
    runner.assert_run(frame, "unknown", [])
    assert "standby" in frame["error"]["message"]


def test_a_partition_belongs_to_its_table(runner):
    sql("CREATE TABLE a (n int) PARTITION BY LIST (n); CREATE TABLE a_1 PARTITION OF a DEFAULT")
    runner.perform("plan", "ProtectedTable", protected_tables="a_1")
    runner.perform("plan", "ProtectedTable", exclude="a_1")
    (runner.artifact / "a.table").write_text("n int")
    assert runner.perform("plan")["planOutcome"] == "NoChanges"
    (runner.artifact / "a_1.table").write_text("n int")
    runner.perform("plan", "InvalidArtifact")


def test_a_domain_stays_and_a_long_name_is_refused(runner):
    sql("CREATE DOMAIN code AS varchar(5); CREATE TABLE a (c code, d code[], e numeric(4, 1))")
    (runner.artifact / "a.table").write_text("c code\nd code[]\ne decimal(4,1)")
    assert runner.perform("plan")["planOutcome"] == "NoChanges"
    for length, error in ((63, None), (64, "InvalidArtifact")):
        (runner.artifact / "b.table").write_text(f"{'n' * length} int")
        runner.perform("plan", error)
    (runner.artifact / "b.table").rename(runner.artifact / f"{'t' * 64}.table").write_text("n int")
    runner.perform("plan", "InvalidArtifact")
