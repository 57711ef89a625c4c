"""Tests --design in gate, replay and witness on a few scenarios.

`tools/nightly designs` runs all scenarios.
"""

import json
import re

import pytest

from support import TREE

NEWER = {"missing-job-is-unknown", "unclear-create-is-unknown"}
EXECUTION = NEWER | {"uncertain-release-is-unrecorded"}
OLDER = EXECUTION | {"refused-create-is-unknown", "ordinary-release-is-unrecorded"}
# Every page has these.
HOLES = {"foreground-deletion-stops-the-executor", "lease-is-taken-for-a-retired-claim",
         "lost-commit-counts-as-failed", "lost-status-does-not-hold-deletion",
         "statement-outlives-its-pod",
         "unrecorded-epoch-orphans-the-lease", "unresolved-run-does-not-hold-deletion",
         "waiting-uses-up-the-window"}


def search(gate, design, *scenarios, faults=1, verdicts=("readable", "holes")):
    """Returns the gate's report, which is also in gate.json."""
    run = gate.call("gate", "--design", design, "--faults-max", str(faults), "--parallel", "1",
                    "--json", "gate.json", *scenarios)
    report = json.loads((gate.directory / "gate.json").read_text())["gate"]
    assert report["verdict"] in verdicts, run.stdout + run.stderr
    assert run.returncode == (0 if report["verdict"] == "readable" else 1), run.stdout
    return report


@pytest.mark.nightly(stage="designs")
@pytest.mark.parametrize("design", ["newer", "execution", "older-patched", "older"])
def test_a_whole_design_has_exactly_the_known_holes(gate, design):
    gate.report(1, f"gate --quiet --design {design} --json gate.json")
    result = json.loads((gate.directory / "gate.json").read_text())
    assert {one["name"] for one in result["gate"]["holes"]} == HOLES
    assert result["incomplete"] == []
    # The oldest page has two more, and older-patched shows that they cause all its violations.
    failed = {one["scenario"] for one in result["gate"]["scenarios"] if one["violations"]}
    if design == "older":
        assert failed >= {"migration-job-annotated", "migration-elsewhere-killed"}
    else:
        assert (result["verdict"], failed) == ("holes", set())


def test_a_hole_fails_the_gate_and_the_search_goes_on(gate):
    printed = gate.report(1, "gate --design newer --faults-max 2 --fail-fast "
                          "migration-deleted-foreground --json gate.json --junit gate.xml")
    assert "verdict: holes; the design has 3 known holes and no other violation" in printed
    assert re.search("HOLE +neither the operator nor a deletion", printed), printed
    assert re.search("holds +no SQL is applied twice", printed), printed
    result = json.loads((gate.directory / "gate.json").read_text())
    holes = {one["name"] for one in result["gate"]["holes"]}
    assert holes <= HOLES
    assert result["causes"] == []
    assert {one["name"] for one in result["gate"]["admitted"]} == NEWER
    for hole in holes:
        assert f'<failure type="{hole}"' in (gate.directory / "gate.xml").read_text()
        assert f"known hole {hole}" in gate.report(1, f"replay schedules/latest/{hole}.schedule")


def test_a_hole_fails_random_walks(gate):
    assert "KNOWN HOLE" in gate.report(1, "gate --design newer --swarm 200")


def test_the_holes_of_the_pages_stay_in_their_designs(gate):
    for name, window in [("foreground-deletion", "foreground-deletion-stops-the-executor"),
                         ("status-lost-then-deleted", "lost-status-does-not-hold-deletion"),
                         ("lease-for-a-retired-claim", "lease-is-taken-for-a-retired-claim")]:
        schedule = f"{TREE}/scenarios/regressions/{name}.schedule"
        assert f"known hole {window}" in gate.run(1, "replay", "--design", "newer", schedule)
        printed = gate.run(0, "replay", schedule)
        assert "EXCUSED  operator-stops-no-executor" not in printed
        # A lost status still loses the run's outcome.
        assert ("excused: " if "status-lost" in name else "holds now") in printed


def test_a_late_start_is_a_hole_of_the_pages(gate):
    printed = gate.run(1, "replay", f"{TREE}/docs/gate/late-start.schedule")
    assert "known hole waiting-uses-up-the-window" in printed
    assert "file 1: 1 of 2 statements" in printed


def test_an_unrecorded_epoch_is_a_hole_of_the_pages(gate):
    printed = gate.run(1, "replay", f"{TREE}/docs/gate/orphaned-lease.schedule")
    assert "known hole unrecorded-epoch-orphans-the-lease" in printed


def test_a_statement_that_outlives_its_pod_is_a_hole_of_the_pages(gate):
    printed = gate.run(1, "replay", f"{TREE}/docs/gate/sql-applied-twice.schedule")
    assert "known hole statement-outlives-its-pod" in printed
    assert "the database commits the statement that Apply Pod" in printed
    assert "SQL was repeated" in printed
    gate.run(0, "gate", "migration-orphan-undone")


def test_ptahs_lock_protects_a_schema_from_its_killed_statement(gate):
    report = search(gate, "newer", "schema-orphan-replanned")
    assert "statement-outlives-its-pod" not in [one["name"] for one in report["holes"]]


def test_ptah_records_a_lost_commit_as_failed(gate):
    printed = gate.run(1, "replay", f"{TREE}/docs/gate/lost-commit.schedule")
    assert "known hole lost-commit-counts-as-failed" in printed
    printed = gate.report(1, "gate --design newer --drop-assumption repairs-check-the-data "
                          "migration-commit-lost-retried")
    assert "sql-runs-once" in printed


def test_each_design_shows_exactly_its_windows(gate):
    for design, windows in [("newer", NEWER), ("execution", EXECUTION), ("older", OLDER)]:
        report = search(gate, design, "schema-always", "migration-always", "migration-pod-killed")
        assert {one["name"] for one in report["admitted"]} == windows
        for window in windows:
            replayed = gate.run(0, "replay", f"schedules/latest/{window}.schedule")
            assert f"admitted by the {design} design: {window}" in replayed
        stored = {write["name"] for one in report["scenarios"] for write in one["writes"]}
        for write in ["mark-withdrawn", "copy-written"]:
            assert (write in stored) == (design != "older")


def test_the_current_design_closes_the_release_window(gate):
    search(gate, "older", "migration-always")
    schedule = "schedules/latest/ordinary-release-is-unrecorded.schedule"
    assert "stop after run-accounted" in (gate.directory / schedule).read_text()
    assert "holds now" in gate.run(0, "replay", schedule, "--design", "current")


def test_the_older_design_reads_no_summary(gate):
    for design in ["execution", "older"]:
        report = search(gate, design, "migration-half-done-log-lost")
        rules = {rule["name"] for rule in report["scenarios"][0]["rules"]}
        assert ("fall-back-to-the-summary" in rules) == (design != "older")


def test_stop_at_ends_the_search_only_at_its_property(gate):
    def states(*flags):
        gate.run(1, "gate", "schema-always", "--exchange", "mark,create", "--faults-max", "1",
                 "--json", "gate.json", *flags)
        report = json.loads((gate.directory / "gate.json").read_text())
        return int(report["gate"]["scenarios"][0]["states"])

    complete = states()
    assert states("--stop-at", "unmarked-apply-has-no-job") < complete
    assert states("--stop-at", "settlement-names-its-proof") == complete
    assert "unknown property" in gate.run(2, "gate", "--stop-at", "nothing")


def rules_of(gate, design, scenario):
    return {rule["name"] for rule in search(gate, design, scenario)["scenarios"][0]["rules"]}


def test_only_the_current_design_finishes_a_run_across_a_new_binding(gate):
    for scenario in ["schema-upgraded-meanwhile", "migration-upgraded-meanwhile"]:
        rules = rules_of(gate, "newer", scenario)
        assert "unknown-if-binding-changed" in rules
        assert "finish-a-run-before-the-upgrade" not in rules


@pytest.mark.nightly(stage="designs")
def test_only_the_current_design_waits_for_the_statement_of_a_killed_executor(gate):
    for scenario in ["migration-orphan-undone", "schema-orphan-neighbour"]:
        report = search(gate, "newer", scenario, verdicts=["holes"])
        assert "statement-outlives-its-pod" in [one["name"] for one in report["holes"]]


def test_only_the_current_design_takes_these_shortcuts(gate):
    for scenario, rule in [("schema-tag-pushed", "end-a-proof-without-its-artifact"),
                           ("schema-approval-withdrawn", "ask-for-another-approval")]:
        assert rule in rules_of(gate, "current", scenario)
        assert rule not in rules_of(gate, "newer", scenario)
    assert "snapshot-dropped" in writes_of(gate, "current", "migration-reimaged")
    assert "snapshot-dropped" not in writes_of(gate, "newer", "migration-reimaged")


def writes_of(gate, design, scenario):
    return {write["name"] for write in search(gate, design, scenario)["scenarios"][0]["writes"]}


def test_the_execution_design_ignores_a_settlement(gate):
    assert "proof-waived" in writes_of(gate, "newer", "schema-proof-settled")
    assert "proof-waived" not in writes_of(gate, "execution", "schema-proof-settled")


def test_the_execution_design_takes_the_census_before_each_job(gate):
    search(gate, "execution", "schema-grant", "migration-grant", faults=2)


def test_the_older_design_loses_a_retired_job_with_its_reason(gate):
    report = search(gate, "older", "schema-upgraded-reason-rewritten", faults=3)
    assert "rewritten-reason-loses-the-job" in [one["name"] for one in report["admitted"]]
    writes = {write["name"] for write in report["scenarios"][0]["writes"]}
    assert {"retired-apply-found", "retirement-reason-cleared"} <= writes
    assert not writes & {"retired-plan-cleared", "retired-apply-ended"}


def test_a_paused_pass_may_leave_the_lease_to_expire(gate):
    search(gate, "newer", "migration-stands-for-a-day", faults=2)


def test_a_listed_window_must_be_found(gate):
    report = search(gate, "newer", "schema-always", faults=0, verdicts=["unreached"])
    assert "window missing-job-is-unknown" in report["scenarios"][0]["unreached"]


def test_a_window_that_the_page_does_not_admit_fails(gate):
    report = search(gate, "older", "migration-job-annotated", verdicts=["unreadable"])
    assert report["admitted"]
    report = search(gate, "older", "migration-elsewhere-killed", verdicts=["unreadable"])
    assert [one["property"] for one in report["scenarios"][0]["violations"]] == ["recovery-ends"]
    search(gate, "older-patched", "migration-job-annotated", "migration-elsewhere-killed")


def test_a_release_that_fails_to_read_the_lease_is_recorded(gate):
    search(gate, "older", "migration-reads-fail")


def test_witness_explores_the_design(gate):
    witness = ["witness", "migration-always", "window refused-create-is-unknown",
               "--faults-max", "1"]
    gate.run(0, *witness, "--design", "older")
    gate.run(1, *witness)


def test_invalid_uses_of_the_flag_are_refused(gate):
    assert "execution" in gate.run(2, "gate", "--design", "oldest")
    gate.run(2, "gate", "--design", "older", "--exchange", "mark,create")
    gate.run(2, "table", "--design", "older", "--check")
