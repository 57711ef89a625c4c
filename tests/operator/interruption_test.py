"""Interrupts the reference runner on a real PostgreSQL server, and checks what it leaves behind."""

import contextlib
import hashlib
import itertools
import os
import select
import socket
import subprocess
import time

import pytest

from support import TREE
from support.programs import running, wait_until
from support.runner import DATABASE, FIRST, after, sleepers, sql, tables

pytestmark = [pytest.mark.installs("ptah"), pytest.mark.xdist_group("interruption")]

SOCKET = ".s.PGSQL.5432"
READY_FOR_QUERY = b"Z\0\0\0\x05"

# The commands of docs/lifecycle/troubleshooting.md.
TAKE_LOCK = "SELECT pg_try_advisory_lock(1886675304);"
FIND_FILE = "SELECT version FROM ptah_history WHERE dirty;"
HAS_LOCK = "EXISTS (SELECT FROM pg_locks WHERE objid = 1886675304 AND pid = pg_backend_pid())"
RECORD_FILE = ("UPDATE ptah_history SET dirty = false, checksum = 'sha256:SUM' "
               f"WHERE version = VERSION AND {HAS_LOCK};")
REMOVE_ROW = f"DELETE FROM ptah_history WHERE version = VERSION AND dirty AND {HAS_LOCK};"
FIND_INDEX = ("SELECT indexrelid::regclass FROM pg_index JOIN pg_class ON oid = indexrelid "
              "WHERE NOT indisvalid AND relkind = 'i';")
DROP_INDEX = "DROP INDEX CONCURRENTLY INDEX_NAME;"
FIND_HOLDER = ("SELECT pid, application_name, state, query "
               "FROM pg_stat_activity JOIN pg_locks USING (pid) "
               "WHERE locktype = 'advisory' AND objid = 1886675304 AND granted "
               "AND datname = current_database();")
END_HOLDER = "SELECT pg_terminate_backend(PID);"

# An INSERT into `orders` that waits until the test opens the gate. The server would cancel it after
# the kill if it still checked its connection.
SLOW_INSERT = "SET client_connection_check_interval = 0; COMMIT; INSERT INTO orders VALUES (1)"
SLOW_COMMIT = "SET client_connection_check_interval = 0; INSERT INTO orders VALUES (1); COMMIT"
GATED_TABLE = """
    CREATE TABLE orders (n int); CREATE TABLE gate ();
    CREATE FUNCTION wait_for_gate() RETURNS trigger LANGUAGE plpgsql AS $$ BEGIN
      WHILE NOT EXISTS (SELECT FROM gate) LOOP PERFORM pg_sleep(0.05); END LOOP; RETURN NULL;
    END $$;
    CREATE CONSTRAINT TRIGGER slow AFTER INSERT ON orders {timing}
      FOR EACH ROW EXECUTE FUNCTION wait_for_gate()"""


def orders():
    return int(sql("SELECT count(*) FROM orders")[0])


def open_gate():
    sql("INSERT INTO gate DEFAULT VALUES")


@contextlib.contextmanager
def psql_session():
    """Yields a function that runs a statement in one session, and returns its first row."""
    with running([DATABASE, "sql"], stdin=subprocess.PIPE, stdout=subprocess.PIPE,
                 text=True) as psql:
        def ask(statement):
            print(statement, "\\echo .", sep="\n", file=psql.stdin, flush=True)
            rows = list(itertools.takewhile(lambda line: line != ".\n", psql.stdout))
            assert psql.poll() is None, statement
            return rows[0].strip() if rows else ""

        yield ask


def record_file(version, text):
    """Returns the page's command that records the file with this text as applied."""
    checksum = hashlib.sha256(text.encode()).hexdigest()
    return RECORD_FILE.replace("VERSION", version).replace("SUM", checksum)


def kill_during_slow_statement(runner, text, mode, timing):
    sql(GATED_TABLE.format(timing=timing))
    runner.settings["transaction_mode"] = mode
    runner.approve(text)
    with runner.start("migration-apply") as process:
        wait_until(sleepers)
        process.kill()


def test_the_page_has_these_commands():
    page = " ".join((TREE / "docs/lifecycle/troubleshooting.md").read_text().split())
    for command in (TAKE_LOCK, FIND_FILE, RECORD_FILE, REMOVE_ROW, FIND_INDEX, DROP_INDEX,
                    FIND_HOLDER, END_HOLDER):
        assert command in page


@pytest.mark.parametrize("text, mode, timing", (
    (SLOW_INSERT, "none", "NOT DEFERRABLE"), (SLOW_COMMIT, "file", "INITIALLY DEFERRED")),
    ids=("statement", "commit"))
@pytest.mark.nightly(stage="operator")
def test_sql_that_commits_after_a_kill_is_not_repeated(runner, text, mode, timing):
    (runner.artifact / "added.table").write_text("id int")
    runner.settings["exclude"] = "orders\ngate"
    runner.plan()
    kill_during_slow_statement(runner, text, mode, timing)

    others = [runner.start(operation, lock_timeout_seconds=2)
              for operation in ("migration-history", "observe", "plan", "apply")]
    refused = runner.perform("migration-apply", "DatabaseLocked", lock_timeout_seconds=2)
    for frame in [refused] + [runner.finish(one, "DatabaseLocked") for one in others]:
        assert (frame["childExitCode"], "mutationStarted" in frame) == (-1, False)

    with psql_session() as ask:
        assert ask(TAKE_LOCK) == "f"
        assert orders() == 0
        open_gate()
        wait_until(lambda: ask(TAKE_LOCK) == "t")
        assert orders() == 1, "the statement commits after the kill"
        if version := ask(FIND_FILE):
            ask(record_file(version, text))
    runner.assert_run(runner.perform("migration-apply"), "up-to-date", [])
    assert orders() == 1


@pytest.mark.nightly(stage="operator")
def test_an_apply_that_gets_the_lock_after_its_deadline_starts_nothing(runner):
    runner.approve(FIRST)
    with psql_session() as ask:
        assert ask(TAKE_LOCK) == "t"
        deadline = time.monotonic() + 5
        process = runner.start("migration-apply", dispatch_not_after=after(5),
                               lock_timeout_seconds=60)
        wait_until(lambda: ask("SELECT count(*) FROM pg_stat_activity WHERE pid <> "
                               "pg_backend_pid() AND query LIKE '%pg_try_advisory_lock%';") == "1")
        time.sleep(max(0, deadline + 1 - time.monotonic()))
    frame = runner.finish(process, "DispatchDeadlineExceeded")
    assert "during the wait" in frame["error"]["message"]
    assert (frame["childExitCode"], "mutationStarted" in frame, tables()) == (-1, False, [])


@pytest.mark.nightly(stage="operator")
def test_a_file_runs_again_after_its_session_is_ended(runner):
    kill_during_slow_statement(runner, SLOW_INSERT, "none", "NOT DEFERRABLE")
    with psql_session() as ask:
        pid, application, *_ = ask(FIND_HOLDER).split("|")
        assert application == "ptah-runner"
        ask(END_HOLDER.replace("PID", pid))
        wait_until(lambda: ask(TAKE_LOCK) == "t")
        assert orders() == 0
        ask(REMOVE_ROW.replace("VERSION", ask(FIND_FILE)))
    open_gate()
    runner.assert_run(runner.perform("migration-apply"), "applied", [1])
    assert orders() == 1


@pytest.mark.nightly(stage="operator")
def test_a_corrected_file_that_was_completed_by_hand_counts_as_applied(runner):
    sql("CREATE TABLE orders (n int)")
    runner.settings["transaction_mode"] = "none"
    misspelled = "INSERT INTO orders VALUES (1); COMMIT; INSERT INTO odrers VALUES (2)"
    corrected = misspelled.replace("odrers", "orders")
    runner.approve(misspelled)
    runner.perform("migration-apply", "RunUncertain")
    runner.approve(corrected)
    with psql_session() as ask:
        wait_until(lambda: ask(TAKE_LOCK) == "t")
        ask("INSERT INTO orders VALUES (2);")
        ask(record_file(ask(FIND_FILE), corrected))
    runner.assert_run(runner.perform("migration-apply"), "up-to-date", [])
    assert orders() == 2


@pytest.mark.nightly(stage="operator")
def test_a_unique_index_holds_after_the_repair_of_its_failed_build(runner):
    sql("CREATE TABLE orders (n int); INSERT INTO orders VALUES (1), (1)")
    runner.settings["transaction_mode"] = "none"
    runner.approve("CREATE UNIQUE INDEX CONCURRENTLY IF NOT EXISTS by_n ON orders (n)")
    runner.perform("migration-apply", "RunUncertain")
    sql("DELETE FROM orders")
    with psql_session() as ask:
        ask(REMOVE_ROW.replace("VERSION", "1"))
        assert ask(FIND_FILE) == "1", "a session without the lock repairs nothing"
        wait_until(lambda: ask(TAKE_LOCK) == "t")
        ask("SET session_replication_role = replica;")  # The ledger would write first.
        ask(DROP_INDEX.replace("INDEX_NAME", ask(FIND_INDEX)))
        ask(REMOVE_ROW.replace("VERSION", ask(FIND_FILE)))
    runner.assert_run(runner.perform("migration-apply"), "applied", [1])
    sql("INSERT INTO orders VALUES (2), (2)", check=False)
    assert orders() == 0


@pytest.mark.nightly(stage="operator")
def test_a_reading_leaves_a_concurrent_index_valid(runner):
    sql("CREATE TABLE orders (n int)")
    runner.approve("CREATE INDEX CONCURRENTLY by_n ON orders (n)")
    with psql_session() as ask:
        # The index waits for this writer, and later for each snapshot that is older than its own.
        ask("BEGIN; INSERT INTO orders VALUES (1);")
        apply = runner.start("migration-apply", transaction_mode="none")
        wait_until(lambda: sql("SELECT pid FROM pg_locks WHERE NOT granted"))
        reading = runner.start("migration-history")
        polling = "SELECT pid FROM pg_stat_activity WHERE query ~ '^SELECT pg_.*shared'"
        wait_until(lambda: sql(polling))
        ask("COMMIT;")
    runner.assert_run(runner.finish(apply), "applied", [1])
    assert runner.finish(reading)["migrationHistory"]["appliedCount"] == 1
    assert sql("SELECT indisvalid FROM pg_index WHERE indexrelid = 'by_n'::regclass") == ["t"]


def forward_until_response(client, server, number):
    """Forwards traffic, and withholds the server's response to the request with this number.

    Request 0 opens the session. Returns False if the client has closed its connection before that.
    """
    response = b""
    while True:
        source = select.select([client, server], [], [])[0][0]
        data = source.recv(1 << 16)
        if not data:
            return False
        if source is client:
            server.sendall(data)
            continue
        response += data
        if response[-6:-1] != READY_FOR_QUERY:
            continue
        if number == 0:
            return True
        client.sendall(response)
        response, number = b"", number - 1


def interrupt(runner, listener, number, how):
    """Runs an Apply, and interrupts it at that request. Returns False if it has fewer requests."""
    with runner.start("migration-apply", target_url="postgresql://postgres@/postgres?host="
                      + str(runner.root)) as process:
        with listener.accept()[0] as client, socket.socket(socket.AF_UNIX) as server:
            server.connect(f"{os.environ['HOME']}/{SOCKET}")
            is_interrupted = forward_until_response(client, server, number)
            if how == "kill":
                process.kill()
        process.communicate()
    return is_interrupted


def simulated_states():
    """Returns the states of sim/ptah/interrupted_files.tsv that the simulator reaches."""
    lines = (TREE / "sim/ptah/interrupted_files.tsv").read_text().splitlines()
    rows = [line.split("\t") for line in lines if not line.startswith("#")]
    return {(mode, int(count), row) for _, mode, count, row, _, _, _, *exception in rows
            if not exception}


@pytest.mark.parametrize("mode", ("file", "none"))
@pytest.mark.nightly(stage="operator")
def test_each_interruption_leaves_a_state_that_the_simulator_reaches(runner, mode):
    runner.settings["transaction_mode"] = mode
    runner.approve("INSERT INTO orders VALUES (1); INSERT INTO orders VALUES (2)")
    sql("CREATE TABLE orders (n int); "
        "CREATE TABLE ptah_history (version bigint PRIMARY KEY, checksum text, dirty boolean)")
    states = set()
    with socket.socket(socket.AF_UNIX) as listener, psql_session() as ask:
        listener.bind(str(runner.root / SOCKET))
        listener.listen()
        for how in ("kill", "lose"):
            for number in itertools.count():
                is_interrupted = interrupt(runner, listener, number, how)
                ask("SELECT pg_advisory_lock(1886675304);")
                is_dirty = ask("SELECT dirty FROM ptah_history;")
                row = {"": "none", "t": "dirty", "f": "applied"}[is_dirty]
                states.add((mode, int(ask("SELECT count(*) FROM orders;")), row))
                ask("DELETE FROM orders; DELETE FROM ptah_history;"
                    " SELECT pg_advisory_unlock_all();")
                if not is_interrupted:
                    break
    assert states <= simulated_states()
    assert {(mode, 0, "none"), (mode, 0, "dirty"), (mode, 2, "applied")} <= states
