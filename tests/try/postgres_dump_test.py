"""Tests the dump of the PostgreSQL recipe on a real server, without a sandbox."""

import os
import socket
import subprocess
import tempfile
import time

import pytest

from support import TREE

pytestmark = pytest.mark.installs("postgres")

RECIPE = TREE / "try/sandbox/recipes/postgres"
OBJECTS = """
    CREATE SCHEMA public;
    CREATE TABLE firms (id serial PRIMARY KEY, name text, parent int REFERENCES firms);
    CREATE TABLE teams (id serial PRIMARY KEY, firm int REFERENCES firms);
    CREATE TABLE members (team int REFERENCES teams);
    SELECT setval('firms_id_seq', txid_current()), setval('teams_id_seq', txid_current());
    INSERT INTO firms (name) VALUES ('a'), ('b');
    UPDATE firms SET parent = id;
    INSERT INTO teams (firm) SELECT id FROM firms ORDER BY name;
    INSERT INTO members SELECT min(id) FROM teams;
    CREATE TABLE tenants (id bigint);
    CREATE SEQUENCE tenant_ids OWNED BY tenants.id;
    INSERT INTO tenants VALUES (setval('tenant_ids', txid_current()));
    CREATE TABLE whole (n int) PARTITION BY LIST (n);
    CREATE TABLE part (n int);
    CREATE VIEW one AS SELECT 1;
    CREATE DOMAIN amount int;
    CREATE FUNCTION f() RETURNS int RETURN 1;
    CREATE FOREIGN DATA WRAPPER wrapper;
    CREATE SERVER remote FOREIGN DATA WRAPPER wrapper;
    """
RECREATE = ("DROP SCHEMA public CASCADE; DROP FOREIGN DATA WRAPPER IF EXISTS wrapper CASCADE;"
            + OBJECTS)


@pytest.fixture(scope="module")
def dump_after():
    """Runs SQL, and returns the next dump."""
    with socket.create_server(("127.0.0.2", 0)) as unused:
        port = str(unused.getsockname()[1])
    with tempfile.TemporaryDirectory() as files, tempfile.TemporaryDirectory() as cache:
        os.chmod(cache, 0o755)  # The server may run as another user.
        environment = os.environ | {"STUB_DIR": files, "CACHE_DIR": cache}
        dump = ["sh", RECIPE / "dump.sh"]

        def run(sql):
            subprocess.run([f"{cache}/bin/psql", "-Xq", "-h", files, "-p", port, "-U", "postgres",
                            "-c", sql], check=True)
            return subprocess.check_output(dump, env=environment, text=True)

        serve = ["sh", RECIPE / "serve.sh", port, "app", os.urandom(8).hex(), RECREATE]
        with subprocess.Popen(serve, env=environment) as server:
            try:
                deadline = time.monotonic() + 60
                while subprocess.call(dump, env=environment) != 0:
                    assert server.poll() is None
                    assert time.monotonic() < deadline
                    time.sleep(0.2)
                yield run
            finally:
                server.terminate()


@pytest.mark.parametrize("change", [
    "UPDATE members SET team = team + 1",
    "ALTER TABLE part FORCE ROW LEVEL SECURITY",
    "ALTER TABLE part REPLICA IDENTITY FULL",
    "ALTER TABLE part SET UNLOGGED",
    "ALTER TABLE whole ATTACH PARTITION part FOR VALUES IN (1)",
    "ALTER VIEW one SET (security_barrier)",
    "ALTER SEQUENCE teams_id_seq INCREMENT 5",
    "ALTER DOMAIN amount ADD CHECK (VALUE > 0)",
    "ALTER SERVER remote OPTIONS (host 'a')",
    "CREATE OR REPLACE FUNCTION f() RETURNS int RETURN 2",
    "REVOKE USAGE ON TYPE amount FROM PUBLIC",
    "GRANT USAGE ON FOREIGN SERVER remote TO app",
    "GRANT EXECUTE ON FUNCTION pg_read_file(text) TO app",
    "GRANT SELECT ON pg_authid TO app",
    "GRANT SET ON PARAMETER log_statement TO app",
])
def test_the_dump_shows_a_change(dump_after, change):
    assert dump_after("SELECT") != dump_after(change)


def test_the_dump_has_no_oids_or_numbers_from_sequences(dump_after):
    assert dump_after(RECREATE) == dump_after(RECREATE)
