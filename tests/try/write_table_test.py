"""Tests the durable-write table of `try`, and the selection of writes by their names."""

import json
import shlex
import subprocess

import pytest

import table
from support import TREE, try_setup

pytestmark = [
    pytest.mark.usefixtures("shared_sandbox", "compiled_cases"),
    pytest.mark.installs("kubernetes"),
    pytest.mark.xdist_group("write-table")]

MARK = "App sets `dispatched`"
ROWS = """\
| ConfigMap `blue` is created<br>ConfigMap `green` is created<br>ConfigMap `red` is created<br>\
Secret `login` is created<br>App sets `login` to `<redacted>` and `phase` to `Pending` | \
These follow each other. App sets `dispatched`. | The next process continues. |
| App sets `dispatched` | Job `run` is created. | The next process sets the App's `phase` to \
`Unknown`. It never creates Job `run`, and never sets the App's `phase` to `Ready`. It ends with \
`phase: Unknown` instead of `Ready`. A rule accepts this: It is intended. |
| Job `run` is created<br>App sets `phase` to `Ready` | These follow each other. \
Nothing more is written. | The next process continues. |
"""


def accepting(write):
    return table.rule(check=["state", "omitted"],
                      fault=[{"kind": ["crash", "lost-response"], "write": write}])


class Project:
    def __init__(self, program, directory):
        self.program, self.directory = program, directory
        self.file, self.report = directory / "writes.md", directory / "result.json"

    def configure(self, *settings):
        self.config = try_setup.write_config(
            self.directory, *table.campaign("dispatches", *settings))

    def run(self, code, *words):
        done = subprocess.run(words, cwd=TREE / "tests/controllers", text=True, check=False,
                              stdout=subprocess.PIPE, stderr=subprocess.STDOUT)
        assert done.returncode == code, done.stdout
        return done.stdout

    def command(self, code, name, *flags):
        return self.run(code, self.program, name, self.config, "--schedule-dir", self.directory,
                        *flags)

    def test(self, code, *flags):
        """Makes one run, and those that the table needs."""
        report = [] if any(flag.startswith("--json") for flag in flags) else ["--json", self.report]
        return self.command(code, "try", "--parallel=1", "--max-runs=1", *report, *flags)

    def result(self):
        return json.loads(self.report.read_text())


@pytest.fixture
def project(try_program, directory):
    return Project(try_program, directory)


@pytest.fixture(scope="module")
def written(try_program, module_directory):
    """A project whose table is checked in."""
    first = Project(try_program, module_directory)
    first.configure(accepting(MARK), {"table": str(first.file)})
    first.test(0, f"--table={first.file}", f"--html={module_directory}/page.html")
    return first


@pytest.fixture
def gated(project, written):
    project.file.write_bytes(written.file.read_bytes())
    project.configure(accepting(MARK), {"table": str(project.file)})
    return project


def test_the_table_has_sentences_and_no_secret(written):
    assert ROWS in written.file.read_text()
    page = (written.directory / "page.html").read_text()
    assert "<code>dispatched</code>" in page and "--write=6" in page
    assert all("Swordfishes" not in text
               for text in (page, written.file.read_text(), written.report.read_text()))


def test_a_row_has_the_command_that_replays_it(written):
    section, = written.result()["table"]["sections"]
    row, = (row for row in section["rows"] if row["write"] == MARK)
    output = written.run(0, written.program, *shlex.split(row["replay"])[1:])
    assert f'== the controller crashes after "{MARK} (shop/main)"' in output
    assert "restarts" in output and ROWS.splitlines()[1] in output


@pytest.mark.nightly(stage="try")
def test_a_formatter_another_message_and_another_seed_change_nothing(gated):
    text = gated.file.read_text().replace(" | ", "   | ").replace("\n", "\r\n")
    gated.file.write_bytes(text.encode("utf-8-sig"))
    assert "is up to date" in gated.test(0, "--env=FORM=other-message", "--seed=5", "--faults=race")


def test_a_changed_row_fails_and_one_flag_rewrites_it(gated):
    junit = gated.directory / "junit.xml"
    output = gated.test(4, "--env=FORM=creates-first", f"--junit={junit}")
    assert f"  was: | {MARK} | Job `run` is created." in output
    assert f"Job `run` is created<br>{MARK}" in output.partition("  now: ")[2]
    assert gated.result()["verdict"] == "changed" and 'failures="1"' in junit.read_text()
    assert ROWS in gated.file.read_text()
    gated.test(0, "--env=FORM=creates-first", f"--table={gated.file}")
    assert "Unknown" not in gated.file.read_text()


def test_merge_checks_the_table_of_shards(gated, written, stopgap_program, monkeypatch):
    gated.file.write_text(gated.file.read_text().replace("`Unknown`. It never", "`Lost`. It never"))
    shards = [gated.directory / f"{number}.json" for number in (1, 2)]
    for number, shard in enumerate(shards, 1):
        gated.test(3, f"--shard={number}/2", f"--json={shard}")
    monkeypatch.setenv("STOPGAP_TRY", gated.program)
    merge = (stopgap_program, "merge", *shards, "--schedule-dir", gated.directory)
    assert "`Lost`" in gated.run(4, *merge)
    gated.run(0, *merge, f"--table={gated.file}")
    assert gated.file.read_bytes() == written.file.read_bytes()


def test_focus_bounds_the_table_and_a_rule_for_another_write_accepts_nothing(project):
    project.configure(accepting("App sets phase"), {"focus": [MARK, "Job is created"]})
    assert f'crashes after "{MARK} (shop/main)"' in project.test(1, f"--table={project.file}")
    rows = [line for line in project.file.read_text().splitlines() if line.startswith("| ")][2:]
    assert [row.split(" | ")[0] for row in rows] == [f"| {MARK}", "| Job `run` is created"]
    assert "This is a bug: " in rows[0] and "bug" not in rows[1]
    assert "They go to App, ConfigMap and Secret." in project.file.read_text()


@pytest.mark.parametrize(("settings", "code", "text"), [
    ({"focus": ["App sets dispatch"]}, 2, "the nearest are: App sets dispatched"),
    ({"focus": ["App sets phase to Unknown", MARK]}, 2, "selects no write"),
    (accepting("App sets phase to Unknown"), 0, "ready for"),
    (accepting("Job sets ttlSecondsAfterFinished"), 0, "ready for"),
    (accepting("Job sets ttlSecondsAfterFinish"), 2, "Job has no field ttlSecondsAfterFinish"),
    (accepting("Ap sets phase"), 2, "there is no kind Ap"),
    (accepting("App set phase"), 2, "Task sets job")])
def test_a_selector_is_checked(project, settings, code, text):
    project.configure(settings)
    assert text in project.command(code, "check")


def test_no_other_file_is_overwritten(gated):
    notes = gated.directory / "notes.md"
    notes.write_text("# Notes\n")
    assert "not a table" in gated.test(2, f"--table={notes}")
    assert "refusing to overwrite" in gated.test(2, f"--summary={gated.file}")
    assert "without --workload" in gated.test(2, f"--table={gated.file}", f"--focus={MARK}")
    assert notes.read_text() == "# Notes\n" and ROWS in gated.file.read_text()
