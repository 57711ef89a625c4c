"""Tests `stopgap table`: the quotation in the README, and the other designs.

Each derivation takes about a minute, so the tables of the other designs are nightly tests.
"""

import json
import re

import pytest

from support import TREE

PAGE = (TREE / "docs/gate/durable-writes.md").read_text()
ROWS = ["finalizer", "claim", "lease", "epoch", "projection", "snapshot", "approval", "mark",
        "create", "uid", "ttl", "schema-outcome", "migration-outcome", "release", "lease-release",
        "retirement", "late-retirement"]


def cell(row):
    return " ".join(sentence["text"] for sentence in row["if_stopped"])


def test_the_readme_quotes_the_table():
    quoted = [line for line in (TREE / "README.md").read_text().splitlines()
              if line.startswith("| `dispatchStarted`")]
    assert len(quoted) == 1
    assert quoted[0] in PAGE


def test_an_unknown_row_is_refused_before_any_scenario_is_loaded(gate):
    error = gate.report(2, "table --example nope", root=gate.directory)
    assert 'no row "nope"' in error
    assert set(ROWS) <= set(re.findall(r"[\w-]+", error))


def test_explain_knows_the_fields_that_the_table_names(gate):
    cells = "".join(line for line in PAGE.splitlines() if line.startswith(("|", "- ")))
    fields = set(re.findall(r"`(\w+)`", cells)) - set(ROWS)
    assert "dispatchStarted" in fields
    for field in sorted(fields):
        assert gate.report(0, f"explain {field}").startswith(f"{field}: a stored field")


@pytest.mark.nightly(stage="designs")
class TestOtherDesigns:
    def test_an_admitted_window_and_a_hole_each_have_a_row(self, gate):
        table = json.loads(gate.report(1, "table --format json --design execution"))
        rows = {row["id"]: row for row in table["sections"][0]["rows"]}
        assert [name for name in rows if name not in ROWS] == [
            "missing-job-is-unknown", "unclear-create-is-unknown",
            "uncertain-release-is-unrecorded", "unresolved-run-does-not-hold-deletion",
            "foreground-deletion-stops-the-executor", "lost-status-does-not-hold-deletion",
            "lease-is-taken-for-a-retired-claim", "statement-outlives-its-pod",
            "waiting-uses-up-the-window", "unrecorded-epoch-orphans-the-lease",
            "lost-commit-counts-as-failed"]
        assert re.search(
            "^Harm: Running SQL is killed", cell(rows["unresolved-run-does-not-hold-deletion"]))
        assert re.search(
            "Lease is held and no release is pending.*never releases the Lease",
            cell(rows["uncertain-release-is-unrecorded"]))
        assert rows["lost-status-does-not-hold-deletion"]["write"].startswith("Known hole: ")
        assert rows["missing-job-is-unknown"]["write"].startswith("Admitted window: ")
        assert "waits" not in cell(rows["mark"])

    def test_a_violation_is_named_and_fails(self, gate):
        printed = gate.report(1, "table --design older")
        assert re.search("Explored runs violate .*`recorded-job-was-read-back`", printed)
        assert "`ordinary-release-is-unrecorded`" in printed
