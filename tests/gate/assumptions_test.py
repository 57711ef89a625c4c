"""End-to-end tests of the gate's assumptions and of --drop-assumption."""

import json
import re

import pytest

from support import TREE

# Without the assumption, each of its scenarios violates one of these properties.
VIOLATES = {
    "executor-stops-on-time": {"proof-waits-for-the-executor", "one-executor-per-realm"},
    "sessions-hold-the-database-lock": {"every-verdict-is-sound", "one-executor-per-realm",
                                        "sql-runs-once"},
    "lost-commit-is-reported": {"status-is-true"},
    "repairs-check-the-data": {"sql-runs-once"},
    "unseen-sql-is-repeatable": {"sql-runs-once"},
    "namespace-outlives-its-runs": {"operator-stops-no-executor"},
    "deletion-is-not-forced": {"operator-stops-no-executor", "no-run-is-forgotten"},
    "status-is-not-lost": {"no-run-is-forgotten"},
    "lease-is-not-removed": {"one-executor-per-realm"},
    "job-runs-once": {"sql-runs-once"},
    "job-is-stored-once": {"nothing-is-left-in-silence"},
    "one-realm-per-database": {"one-executor-per-realm"},
    "secret-is-not-repointed": {"sql-is-authorized"},
    "clocks-agree": {"proof-waits-for-the-executor"},
    "rejections-end": {"recovery-ends"},
    "crds-keep-the-records": {"claim-or-record"},
    "warnings-are-delivered": {"no-run-is-forgotten"},
}

# A scenario that breaks the assumption on purpose. The simulator keeps the other assumptions.
BROKEN_IN = {
    "namespace-outlives-its-runs": "migration-namespace-deleted",
    "deletion-is-not-forced": "migration-deletion-forced-rival",
    "status-is-not-lost": "migration-status-lost-deleted",
    "lease-is-not-removed": "migration-lease-taken",
    "job-runs-once": "schema-second-pod",
    "job-is-stored-once": "schema-create-late",
    "secret-is-not-repointed": "migration-approved-then-repointed",
    "rejections-end": "migration-forbidden",
}


def result_of(gate):
    return json.loads((gate.directory / "json").read_text())


def test_every_detailed_report_lists_them(gate):
    formats = ("json", "sarif", "html")
    printed = gate.run(0, "gate", "schema-always", "--faults-max=1", "--verbose",
                       *(f"--{name}={name}" for name in formats))
    assumptions = result_of(gate)["assumptions"]
    explained = " ".join(gate.report(0, "explain assumptions").split())
    assert [one["name"] for one in assumptions] == list(VIOLATES)
    for one in assumptions:
        assert one["name"] in printed
        assert one["statement"] in explained
        for name in formats:
            assert one["name"] in (gate.directory / name).read_text(), name


def test_a_run_that_keeps_them_has_no_excuse(gate):
    printed = gate.run(0, "gate", "schema-always", "migration-always", "--faults-max=2",
                       "--verbose")
    assert "excused" not in printed


@pytest.mark.parametrize("name, scenario", BROKEN_IN.items(), ids=list(BROKEN_IN))
def test_what_is_excused_is_violated_without_the_assumption(gate, name, scenario):
    printed = gate.run(0, "gate", scenario, "--json=json", "--verbose")
    excused = result_of(gate)["gate"]["excused"]
    assert name in {one["assumption"] for one in excused}
    properties = {one["property"] for one in excused}
    assert properties & VIOLATES[name], properties
    for guarantee in result_of(gate)["gate"]["guarantees"]:
        for one in (one for one in excused if one["property"] == guarantee["name"]):
            assert one["assumption"] in guarantee["depends_on"], guarantee
            assert f"{one['assumption']} ({one['cases']} excused)" in " ".join(printed.split())

    gate.run(1, "gate", scenario, "--drop-assumption", name, "--json=json",
             "--stop-at", min(properties & VIOLATES[name]))
    excused = result_of(gate)["gate"].get("excused", [])
    assert name not in {one["assumption"] for one in excused}


def test_every_detailed_report_lists_what_is_excused(gate):
    printed = gate.run(0, "gate", "schema-namespace-deleted", "--verbose", "--html=html",
                       "--sarif=sarif")
    for text in (printed, (gate.directory / "sarif").read_text()):
        assert re.search(r"operator-stops-no-executor in \d+ cases, by namespace-out", text)
    assert re.search(r"stops running SQL\s+depends on [^(]*"
                     r"namespace-outlives-its-runs\s+\(\d+\s+exc", printed)
    assert '"excused":' in (gate.directory / "html").read_text()


def test_a_replay_names_what_is_excused(gate):
    printed = gate.run(0, "replay",
                       str(TREE / "scenarios/regressions/held-lease-is-shortened.schedule"))
    assert re.search(r"EXCUSED  every-verdict-is-sound at step \d+, by the assumption", printed)
    assert "excused: the run breaks the assumption lease-is-not-removed" in printed


def test_a_removed_lease_can_repeat_sql(gate):
    schedule = TREE / "scenarios/regressions/removed-lease-repeats-a-statement.schedule"
    printed = gate.run(0, "replay", str(schedule))
    assert re.search("EXCUSED  sql-runs-once at .* lease-is-not-removed", printed)


def test_a_witness_shows_an_excused_harm(gate):
    gate.run(0, "witness", "schema-second-pod", "excuse sql-runs-once by job-runs-once")


def test_a_lost_status_excuses_neither_claim_nor_record(gate):
    gate.run(0, "witness", "migration-restored", "step start",
             "excuse claim-or-record by status-is-not-lost")


def test_a_terminating_namespace_hides_a_request_for_help(gate):
    original = TREE / "scenarios/upgrade/migration-unknown-claim-dispatched.textproto"
    (gate.directory / "own.textproto").write_text(
        original.read_text() + 'person { what: "delete-namespace" }')
    gate.run(0, "witness", "own.textproto",
             "excuse recovery-ends by namespace-outlives-its-runs")


def test_a_forced_deletion_counts_although_another_finalizer_delays_it(gate):
    gate.run(0, "witness", "migration-deletion-forced", "act remove-finalizers",
             "act delete-foreground",
             "excuse no-run-is-forgotten by deletion-is-not-forced", "outcome Unknown")


def test_a_restore_and_a_deletion_do_not_count_as_a_forced_deletion(gate):
    (gate.directory / "own.textproto").write_text("""
            about: "A replaced migration is deleted (operator-stops-no-executor)."
            family: MIGRATION
            policy: "Always"
            files { version: 1 }
            world { slow_runs: true }
            person { what: "restore-without-status" }
            person { what: "delete" }
            dropped_assumptions: "deletion-is-not-forced"
            faults_max: 3""")
    assert re.search("dropped: +deletion-is-not", gate.run(0, "gate", "own.textproto"))


@pytest.mark.nightly(stage="assumptions")
@pytest.mark.parametrize("name, properties", VIOLATES.items(), ids=list(VIOLATES))
def test_each_has_a_replayable_counterexample(gate, name, properties):
    printed = gate.run(1, "gate", "--drop-assumption", name, "--json=json",
                       "--stop-at", min(properties))
    assert re.search(f"dropped: +{name}", printed)
    result = result_of(gate)
    for scenario in result["gate"]["scenarios"]:
        violated = {one["property"] for one in scenario.get("violations", [])}
        assert violated & properties, (scenario["scenario"], violated)
    for guarantee in result["gate"]["guarantees"]:
        if guarantee["status"] == "violated":
            assert name in guarantee["depends_on"], guarantee
    cause = result["causes"][0]
    assert cause["property"] in gate.run(1, "replay", cause["schedule_file"])


# An assumption's own scenarios may end after one Apply, before a broken assumption has done its
# harm. These go on to a second Apply of the same resource, or to that of a neighbour.
MIGRATION = """family: MIGRATION files { version: 1 statements: 1 }
               person { what: "undo" } person { what: "acknowledge" }"""
NEIGHBOUR = "shared_realm: true others { family: %s shared_realm: true }"
LATER_APPLIES = {
    "schema-again": "family: SCHEMA statements: 1",
    "schema-unseen": 'family: SCHEMA statements: 1 lasting_failure: "schema-apply-no-effect"',
    "migration-again": MIGRATION,
    "transaction-again": MIGRATION.replace("statements: 1", "statements: 1 transactional: true"),
    "schema-neighbour": "family: SCHEMA statements: 1 files { version: 1 statements: 1 } "
                        + NEIGHBOUR % "MIGRATION",
    "migration-neighbour": f"{MIGRATION} statements: 1 " + NEIGHBOUR % "SCHEMA",
}
# Beside the faults that --drop-assumption adds.
ALSO_NEEDS = {
    "namespace-outlives-its-runs": 'person { what: "delete-namespace" } faults_max: 2',
    "deletion-is-not-forced": 'person { what: "delete" } faults_max: 2',
}


@pytest.mark.nightly(stage="assumptions")
@pytest.mark.parametrize("name", VIOLATES)
def test_the_docs_list_every_guarantee_that_depends_on_it(gate, name):
    for scenario, fields in LATER_APPLIES.items():
        (gate.directory / f"{scenario}.textproto").write_text(f"""
                about: "A later Apply." policy: "Always" operations: 2
                world {{ slow_runs: true }} {fields} {ALSO_NEEDS.get(name, "faults_max: 1")}""")
    done = gate.call("gate", *(f"{scenario}.textproto" for scenario in LATER_APPLIES),
                     "--drop-assumption", name, "--states-max=20000", "--json=json")
    assert done.returncode in (0, 1, 3), done.stderr  # 3: a search has reached its limit.
    guarantees = result_of(gate)["gate"]["guarantees"]
    broken = {one["name"] for one in guarantees if one["status"] == "violated"}
    listed = {one["name"] for one in guarantees if name in one["depends_on"]}
    assert broken, f"no guarantee fails without {name}, so these scenarios do not break it"
    assert broken <= listed, f"without {name}, {broken} fail, but the docs list only {listed}"
    if name == "sessions-hold-the-database-lock":
        assert broken >= {"sql-runs-once", "one-executor-per-realm"}, broken


def test_a_counterexample_of_a_users_own_file_replays(gate):
    own = gate.directory / "own.textproto"
    original = TREE / "scenarios/deletion/migration-deletion-forced.textproto"
    own.write_text(original.read_text())
    gate.run(1, "gate", own.name, "--drop-assumption=deletion-is-not-forced", "--json=json",
             "--stop-at=no-run-is-forgotten")
    schedule = result_of(gate)["causes"][0]["schedule_file"]
    assert "no-run-is-forgotten" in gate.run(1, "replay", schedule)


@pytest.mark.nightly(stage="assumptions")
def test_endless_rejections_violate_no_guarantee(gate):
    gate.run(1, "gate", "--drop-assumption=rejections-end", "--faults-max=1", "--json=json")
    violated = {one["property"] for scenario in result_of(gate)["gate"]["scenarios"]
                for one in scenario["violations"]}
    assert violated <= VIOLATES["rejections-end"]


def test_a_migration_also_needs_its_status(gate):
    assert "was forgotten" in gate.run(
        1, "gate", "migration-always", "--drop-assumption=status-is-not-lost", "--faults-max=1")


def test_the_other_family_does_not_need_them(gate):
    for scenario, name in (("schema-commit-lost", "lost-commit-is-reported"),
                           ("migration-second-pod", "job-runs-once")):
        gate.run(0, "gate", scenario, "--drop-assumption", name, "--faults-max=1")


def test_an_unknown_name_lists_the_valid_ones(gate):
    assert "clocks-agree" in gate.run(2, "gate", "--drop-assumption", "nope")
