#!/usr/bin/env python3
"""Interrupts a real Ptah at each request of a migration, and prints the states that this leaves.

The output has the rows of sim/ptah/interrupted_files.tsv, without their exceptions. The script
starts a server of its own on loopback, and so needs PostgreSQL's or MariaDB's programs.

Exit codes: 0 recorded; 1 a program has failed; 2 invalid arguments.
"""

import argparse
import collections
import contextlib
import dataclasses
import json
import os
import pathlib
import select
import socket
import subprocess
import sys
import tempfile
import time
from collections.abc import Iterator

FILE = "INSERT INTO orders VALUES (1);\nINSERT INTO orders VALUES (2);\n"
HISTORY = "schema_migrations"
WAIT_SECONDS = 60
# A server that is silent for so long has answered in full, or sends no answer to this request.
QUIET_SECONDS = 0.3


@dataclasses.dataclass(frozen=True)
class Server:
    port: int
    url: str  # With {port} for the port of the proxy.
    client: list[str]  # The last argument is to be the SQL.
    sessions: str  # Counts the other sessions in the database.
    modes: tuple[str, ...]

    def ask(self, sql: str) -> list[str]:
        return subprocess.run([*self.client, sql], check=True, text=True,
                              capture_output=True).stdout.split()

    def wait_until_idle(self) -> None:
        deadline = time.monotonic() + WAIT_SECONDS
        while time.monotonic() < deadline:
            with contextlib.suppress(subprocess.CalledProcessError):
                if self.ask(self.sessions) == ["0"]:
                    return
            time.sleep(0.05)
        sys.exit("the server does not answer, or a session does not end")


def free_port() -> int:
    with socket.create_server(("127.0.0.1", 0)) as listener:
        return int(listener.getsockname()[1])


@contextlib.contextmanager
def started(name: str, directory: pathlib.Path) -> Iterator[Server]:
    port, data = free_port(), directory / "data"
    if name == "postgresql":
        programs = max(pathlib.Path("/usr/lib/postgresql").glob("*/bin"))
        setup = [f"{programs}/initdb", "-D", f"{data}", "-U", "postgres", "-A", "trust", "-N"]
        command = [f"{programs}/postgres", "-D", f"{data}", "-h", "127.0.0.1", "-p", f"{port}",
                   "-k", "", "-F"]
        url = "postgres://postgres@127.0.0.1:{port}/postgres?sslmode=disable"
        server = Server(port, url, [f"{programs}/psql", "-XqAt", url.format(port=port), "-c"],
                        "SELECT count(*) - 1 FROM pg_stat_activity WHERE datname = 'postgres'",
                        ("file", "none", "all"))
    else:
        setup = ["mariadb-install-db", "--no-defaults", f"--datadir={data}",
                 "--auth-root-authentication-method=normal"]
        command = ["/usr/sbin/mariadbd", "--no-defaults", f"--datadir={data}", f"--port={port}",
                   "--bind-address=127.0.0.1", f"--socket={directory}/socket"]
        server = Server(port, "mariadb://root@127.0.0.1:{port}/test",
                        ["mariadb", "--no-defaults", "-uroot", "-h127.0.0.1", f"-P{port}", "-N",
                         "test", "-e"],
                        "SELECT count(*) - 1 FROM information_schema.processlist WHERE db = 'test'",
                        ("none",))
    user = "nobody" if os.geteuid() == 0 else None  # Neither server runs as root.
    directory.chmod(0o777)
    subprocess.run(setup, check=True, user=user, cwd=directory, stdout=subprocess.DEVNULL)
    with subprocess.Popen(command, user=user, cwd=directory, stderr=subprocess.DEVNULL) as process:
        try:
            server.wait_until_idle()
            yield server
        finally:
            process.terminate()


def forward(listener: socket.socket, port: int, ptah: subprocess.Popen[str], last: int | None,
            how: str) -> list[bytes]:
    """Forwards Ptah's connections, and returns its requests. Number `last` gets no response."""
    requests: list[bytes] = []
    peers: dict[socket.socket, socket.socket] = {}
    clients = set()

    def close(one: socket.socket) -> None:
        other = peers.pop(one)
        del peers[other]
        one.close()
        other.close()

    while ptah.poll() is None:
        for source in select.select([listener, *peers], [], [], 0.02)[0][:1]:
            if source is listener:
                client, server = listener.accept()[0], socket.create_connection(("127.0.0.1", port))
                peers |= {client: server, server: client}
                clients.add(client)
                continue
            data = b""
            with contextlib.suppress(ConnectionError):
                data = source.recv(1 << 16)
                peers[source].sendall(data)
            if not data:
                close(source)
            elif source in clients:
                requests.append(data)
                if len(requests) - 1 == last:
                    while select.select([peers[source]], [], [], QUIET_SECONDS)[0]:
                        if not peers[source].recv(1 << 16):
                            break
                    if how == "kill":
                        ptah.kill()
                        ptah.wait()
                    close(source)
    while peers:
        close(next(iter(peers)))
    return requests


def run_ptah(command: list[str], server: Server, last: int | None = None,
             how: str = "") -> tuple[list[bytes], str]:
    """Returns the requests of one run on an empty history, and the outcome that it has reported."""
    with socket.create_server(("127.0.0.1", 0)) as listener:
        url = server.url.format(port=listener.getsockname()[1])
        with subprocess.Popen([*command, "--db-url", url], text=True, stdout=subprocess.PIPE,
                              stderr=subprocess.DEVNULL) as ptah:
            requests = forward(listener, server.port, ptah, last, how)
            report = ptah.communicate()[0]
    server.wait_until_idle()
    return requests, json.loads(report)["outcome"] if report and how != "kill" else ""


def take_state(server: Server) -> tuple[int, str]:
    """Returns the committed statements and the file's row, and removes both."""
    count, *states = server.ask(f"SELECT count(*) FROM orders; SELECT state FROM {HISTORY}; "
                                f"DELETE FROM orders; DELETE FROM {HISTORY}")
    return int(count), "none" if not states else "applied" if states == ["applied"] else "dirty"


def record(command: list[str], server: Server) -> Iterator[str]:
    """Yields the last five columns for each state."""
    run_ptah(command, server)  # The first run creates the history table.
    take_state(server)
    requests, _ = run_ptah(command, server)
    if take_state(server) != (2, "applied"):
        sys.exit("Ptah does not apply the file without an interruption")
    counts: dict[tuple[int, str], collections.Counter[str]] = {}
    outcomes: dict[tuple[int, str], set[str]] = {}
    for how in ("kill", "lose"):
        for last in range(len(requests)):
            _, outcome = run_ptah(command, server, last, how)
            state = take_state(server)
            counts.setdefault(state, collections.Counter())[how] += 1
            outcomes.setdefault(state, set()).add(outcome)
    for (committed, row), count in sorted(counts.items()):
        reported = ",".join(sorted(outcomes[committed, row] - {""})) or "-"
        yield f"{committed}\t{row}\t{count['kill']}\t{count['lose']}\t{reported}"


def main() -> None:
    parser = argparse.ArgumentParser(description=__doc__,
                                     formatter_class=argparse.RawDescriptionHelpFormatter)
    parser.add_argument("ptah", help="the program")
    parser.add_argument("server", choices=("postgresql", "mariadb"))
    arguments = parser.parse_args()
    with tempfile.TemporaryDirectory() as name:
        files = pathlib.Path(name, "files")
        files.mkdir()
        (files / "0000000001_orders.up.sql").write_text(FILE)
        (files / "0000000001_orders.down.sql").write_text("DELETE FROM orders;\n")
        with started(arguments.server, pathlib.Path(name)) as server:
            server.ask("CREATE TABLE orders (n int)")
            for mode in server.modes:
                command = [arguments.ptah, "migrations", "up", "--migrations-dir", str(files),
                           "--json", "--tx-mode", mode]
                for columns in record(command, server):
                    print(f"{arguments.server}\t{mode}\t{columns}", flush=True)


if __name__ == "__main__":
    main()
