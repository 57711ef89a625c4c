"""Tests what `gate` and `replay` tell their reader, and `gate --quick`."""

import json
import pathlib
import re
import shutil
import textwrap

import pytest

from support import TREE
from support.programs import comparable


@pytest.fixture(autouse=True)
def small_checkout(gate):
    """Makes the directory a checkout with one regression, so that a whole gate is quick."""
    (gate.directory / "docs").symlink_to(TREE / "docs")
    for name in ("dispatch/schema-always.textproto", "dispatch/migration-always.textproto",
                 "regressions/lease-for-a-retired-claim.schedule"):
        (gate.directory / "scenarios" / name).parent.mkdir(parents=True, exist_ok=True)
        shutil.copy(TREE / "scenarios" / name, gate.directory / "scenarios" / name)


def quick_gate_in_readme():
    return textwrap.dedent(re.search(r"\$ \./stopgap gate --quick\n(.*?)    \.\.\.",
                                     (TREE / "README.md").read_text(), re.S)[1])


def assert_is_a_summary_of_a_quick_gate(printed):
    assert len(printed.splitlines()) <= 19, printed
    assert max(map(len, printed.splitlines())) <= 100, printed
    for line in (r"searched: \d+ scenarios",
                 r"limits: Most combinations of faults were not tried. The gate did not check the "
                 r"regressions, the durable-write table.* See docs/gate/limits.md",
                 r"assumes: .* \d+ assumptions, such as .* `stopgap explain assumptions`"):
        assert re.search(line, " ".join(printed.split())), printed
    assert not re.search(r"\*|excused|clocks-agree|lost write", printed), printed


@pytest.mark.nightly
def test_the_quick_gate_prints_what_the_readme_says_and_counts_what_it_left_out(gate):
    printed = gate.report(0, "gate --quick --json r.json")
    assert printed.startswith(quick_gate_in_readme()), printed
    assert not re.search(r"of \d+ writes", (gate.directory / "r.json").read_text())
    assert_is_a_summary_of_a_quick_gate(printed)


def test_a_small_quick_gate_has_the_readmes_wording_and_counts_what_it_left_out(gate):
    def wording(text):
        """Two scenarios give other counts, and test fewer guarantees."""
        return re.sub(r"\d+|(holds|untested) +", "_", text)

    printed = gate.report(0, "gate --quick", gate.directory)
    assert wording(printed).startswith(wording(quick_gate_in_readme())), printed
    assert_is_a_summary_of_a_quick_gate(printed)


def test_a_quick_result_never_passes_for_a_complete_one(gate):
    formats = ("json", "junit", "sarif", "summary", "html")
    gate.report(0, "gate --quick schema-always " + " ".join(f"--{f} {f}" for f in formats))
    for name in formats:
        assert "only some of the faults" in (gate.directory / name).read_text(), name
    gate.report(2, "gate --quick --drop-assumption job-runs-once")
    assert "only one shard" in gate.report(0, "gate schema-always --shard 2/2 --json s")


def test_every_report_lists_what_was_not_checked(gate):
    printed = gate.report(0, "gate --quick --verbose --json json --html html", gate.directory)
    files = [(gate.directory / name).read_text() for name in ("json", "html")]
    for report in (" ".join(printed.split()), *files):
        assert re.search(r"checking for lost writes in \d+ runs", report)
        assert re.search(r"left out: the end of \d+ long runs", report)
        assert re.search(r"\d+ of \d+ lifecycle rules", report)
        assert "limit: only simulated faults are injected" in report


def test_only_a_checked_guarantee_holds(gate):
    assert re.search("untested +two executors", gate.report(0, "gate schema-always --quick"))
    assert "hold" not in gate.report(3, "gate schema-always --states-max 5")
    printed = gate.report(1, "gate --quick --design older migration-always")
    assert re.search("admitted +no Job, Lease or finalizer", printed)


def test_quick_stops_before_and_after_each_write_in_fewer_states(gate):
    def search(flags):
        gate.report(0, f"gate schema-edited --json r.json {flags}")
        return json.loads((gate.directory / "r.json").read_text())["gate"]["scenarios"][0]

    quick = search("--quick")
    assert int(quick["states"]) < int(search("")["states"])
    stopped_at = {write["name"] for write in quick["writes"]
                  if int(write["stops_before"]) and int(write["stops_after"])}
    assert {"claim-written", "dispatch-mark", "job-created", "lease-released"} <= stopped_at


def plant_regression(gate):
    gate.report(1, "gate --quick schema-always --exchange mark,create")
    shutil.copy(gate.directory / "schedules/latest/1.schedule",
                gate.directory / "scenarios/regressions/planted.schedule")


def run_shard(gate, number, code):
    """Returns the names of the regressions that one of two shards replays."""
    gate.report(code, f"gate --faults-max 2 --shard {number}/2 --json {number}", gate.directory)
    report = json.loads((gate.directory / str(number)).read_text())["gate"]
    return [pathlib.Path(one["file"]).stem for one in report["regressions"]]


def test_a_saved_regression_needs_no_file_outside_the_checkout(gate):
    schedule = (TREE / "scenarios/regressions/failed-pass-is-silent.schedule").read_text()
    in_tree = re.search(r'^scenario: "(.*)"', schedule, re.M)[1]
    outside = gate.directory / "mine.textproto"
    shutil.copy(TREE / in_tree, outside)
    (gate.directory / "found.schedule").write_text(schedule.replace(in_tree, str(outside)))

    gate.report(0, "replay found.schedule --save-regression kept", gate.directory)
    outside.unlink()
    gate.report(0, "replay scenarios/regressions/kept.schedule", gate.directory)


def test_saving_a_regression_refuses_a_violation_and_a_taken_name(gate):
    plant_regression(gate)
    violating = "replay scenarios/regressions/planted.schedule"
    passing = "replay scenarios/regressions/lease-for-a-retired-claim.schedule"
    assert "still violates" in gate.report(2, f"{violating} --save-regression new", gate.directory)
    assert "already exists" in gate.report(
        2, f"{passing} --save-regression planted", gate.directory)


def test_shards_divide_the_regressions(gate):
    plant_regression(gate)
    assert run_shard(gate, 1, code=0) == ["lease-for-a-retired-claim"]
    assert run_shard(gate, 2, code=1) == ["planted"]
    assert "unreadable in 1 of 2 regressions" in gate.report(1, "merge 1 2", gate.directory)


def test_a_merge_that_lacks_a_regression_is_incomplete(gate):
    run_shard(gate, 1, code=0)
    run_shard(gate, 2, code=0)
    assert "and 1 regression test" in gate.report(0, "merge 1 2", gate.directory)
    plant_regression(gate)
    assert "planted.schedule: no shard has replayed" in gate.report(3, "merge 1 2", gate.directory)
    run_shard(gate, 2, code=1)
    gate.report(2, "merge 1 2", gate.directory)  # The shards now had different regressions.


def test_no_work_starts_after_the_time_limit(gate):
    assert (
        "verdict: undecided; 2 of 2 scenarios not started within the time limit; "
        "1 regression not replayed" in gate.report(3, "gate --time-budget 0s", gate.directory))


def test_an_exhaustive_search_that_times_out_is_no_pass(gate):
    printed = gate.report(3, "gate schema-edited --exhaustive --time-budget 1s")
    assert "verdict: undecided" in printed


def test_a_time_limit_that_is_not_reached_turns_no_check_off(gate):
    # The two scenarios of the small checkout do not reach every rule.
    assert gate.report(1, "gate --time-budget 1h", gate.directory) == gate.report(
        1, "gate", gate.directory)


def test_quick_counts_the_regressions_that_it_leaves_out(gate):
    plant_regression(gate)
    printed = gate.report(0, "gate --quick --verbose", gate.directory)
    assert re.search(r"skipped: +the faults at [1-9]\d* steps; 2 regressions", printed)


@pytest.mark.nightly
def test_a_failed_regression_is_reported_like_any_violation(gate):
    plant_regression(gate)
    printed = gate.report(1, "gate --fail-fast --sarif r.sarif --junit r.xml", gate.directory)
    message = "a Job exists for a claim without the dispatch mark"
    for part in (f"VIOLATION 1  schema/a: {message}", "regressions/planted.schedule",
                 "FAULT  the manager crashes", "verdict: unreadable in 1 of 2 regressions"):
        assert part in printed
    assert "0 scenarios" not in printed
    gate.report(1, re.search(r"^  replay +\S+ (.*)", printed, re.M)[1])
    for report in ("r.sarif", "r.xml"):
        assert message in (gate.directory / report).read_text()


def add_script(gate, script):
    """Adds a what-if script to the scenario schema-always of the small checkout."""
    scenario = gate.directory / "scenarios/dispatch/schema-always.textproto"
    scenario.chmod(0o644)
    with scenario.open("a") as file:
        file.write('what_if { rule: "create-the-job" before: "job-created Apply" '
                   f'script: "{script}" }}\n')


def test_a_changed_convention_is_no_violation_and_ends_nothing(gate):
    add_script(gate, "pass; requeue == 7")
    printed = gate.report(4, "gate --fail-fast --faults-max 2 --junit r.xml --sarif r.sarif",
                          gate.directory)
    assert printed.count("CHANGED") == 1, printed
    assert "VIOLAT" not in printed
    for line in ("expected +requeue == 7", "actual +requeue is 2",
                 "edit scenarios/dispatch/schema-always.textproto", "verdict: changed",
                 "holds +no SQL is applied twice", "1 regression test",
                 "searched: +2 scenarios.* up to 2 faults"):
        assert re.search(line, printed)
    assert re.findall('<failure type="(.*?)"', (gate.directory / "r.xml").read_text()) == [
        "changed"]
    results = json.loads((gate.directory / "r.sarif").read_text())["runs"][0]["results"]
    assert [result["level"] for result in results] == ["warning"]


def test_fail_fast_finds_a_bug_before_the_regressions_and_any_full_search(gate):
    gate.report(1, "gate --fail-fast --exchange mark,create --json r.json")
    report = json.loads((gate.directory / "r.json").read_text())["gate"]
    assert report["skipped"] > 500
    assert {one["covers"] for one in report["scenarios"]} <= {"stopped at the first violation"}
    assert all(one["violations"] for one in report["scenarios"])


@pytest.mark.nightly
def test_the_shallow_round_changes_no_passing_report(gate):
    selection = "*-known-error"
    printed = gate.report(0, f"gate {selection}")
    assert int(re.search(r"searched: +(\d+) scenarios", printed)[1]) >= 10
    assert gate.report(0, f"gate --fail-fast {selection}") == printed


@pytest.mark.nightly
def test_a_scenario_that_outgrows_its_recorded_size_is_named(gate):
    name = "schema-from-start-disturbed"
    shutil.copy(next(TREE.glob(f"scenarios/*/{name}.textproto")),
                gate.directory / "scenarios/dispatch")
    (gate.directory / "scenarios/order.txt").write_text(f"{name} 1 7 1\n")
    printed = " ".join(gate.report(3, f"gate {name}", gate.directory).split())
    assert f"{name}: state limit reached, at many times the 7 states" in printed
    printed = " ".join(gate.report(3, f"gate {name} --states-max 100", gate.directory).split())
    assert f"{name}: state limit reached" in printed
    assert "many times" not in printed


def test_a_broken_invariant_says_that_no_harm_was_found(gate):
    printed = gate.report(1, "gate --fail-fast --faults-max 1 --exchange mark,create schema-always")
    assert re.search("VIOLATED +1 invariant; no harm was found within the search", printed)


def test_the_search_goes_on_from_an_invariant_to_the_harm(gate):
    printed = gate.report(1, "gate --fail-fast --exchange mark,create schema-job-deleted")
    assert re.search("^VIOLATION 1 .*\n  harm +breaks the guarantee", printed)
    assert "  first sign  " in printed


def test_a_violation_by_an_executor_is_not_blamed_on_the_next_pass(gate):
    printed = gate.report(1, "gate schema-second-pod --drop-assumption job-runs-once "
                             "--stop-at one-executor-per-realm")
    assert re.search(r"Pod 2 runs 1 SQL statement.*\n +VIOLATION  ", printed), printed
    table = gate.report(1, "replay schedules/latest/1.schedule").split("after a restart")[0]
    assert "VIOLATION  " in table[table.index("Pod 2 runs"):], table


def test_a_violation_tells_its_story_on_one_screen(gate):
    command = "gate schema-job-deleted --exchange mark,create"
    run = gate.call(*command.split(), STOPGAP_CALLED="./stopgap")
    printed = run.stdout
    assert len(printed.splitlines()) <= 36, printed
    assert "; the design was altered by --exchange mark,create\n" in printed
    announced = re.findall(r" violates (\S+)", run.stderr)
    assert "sql-runs-once" in announced
    assert len(set(announced)) == len(announced), run.stderr
    assert not re.search("[0-9a-f]{8}|job/|pod/|delete-job|also fails", printed), printed
    assert re.search(r"^  where +step 3 creates the Job: lifecycle/dispatch/driver.cc",
                     printed, re.MULTILINE)
    trace = printed[printed.index("what happens"):printed.index("verdict:")]
    assert re.findall("(FAULT|FIRST SIGN|VIOLATION)  (.{20})", trace) == [
        ("FAULT", "the manager crashes "), ("FIRST SIGN", "schema/a: the manage"),
        ("FAULT", "a user deletes the J"), ("FAULT", "Pod 1 is slow to sen"),
        ("VIOLATION", "schema/a: the Apply ")], trace
    page = (TREE / "docs/gate/reference.md").read_text()
    quoted = re.search(rf"{command}\n(.*?)    \.\.\.\n", page, re.S)[1]
    assert comparable(printed).startswith(comparable(textwrap.dedent(quoted))), printed

    replayed = gate.report(1, "replay schedules/latest/1.schedule")
    assert not re.search("[0-9a-f]{8}|job/|pod/", replayed), replayed
    assert replayed.count("(one-job-per-claim)") == 1, replayed
    assert "also fails" in gate.report(1, command + " --verbose")


def test_a_violation_suggests_blame_only_after_a_change_to_the_lifecycle(gate):
    command = "gate --quick schema-always --exchange mark,create".split()
    assert "--blame" not in gate.call(*command).stdout
    printed = gate.call(*command, STOPGAP_CHANGED_SINCE="1a2b3c4").stdout
    assert re.search(r"  blame +\S+ replay \S+/1.schedule --blame 1a2b3c4\n", printed), printed


def test_a_hang_names_the_resource_and_what_it_repeats(gate):
    stuck = "migration/a never recovers: Resolve, Verify and History repeat for ever"
    printed = gate.report(1, "gate --design older --faults-max 1 migration-elsewhere-killed")
    assert f"VIOLATION 1  {stuck}" in printed
    assert re.search("VIOLATED +once faults stop", printed)
    assert stuck in " ".join(gate.report(1, "replay schedules/latest/1.schedule").split())


def test_a_replay_shows_warnings_and_the_end_state(gate):
    printed = gate.report(1, f"replay {TREE}/docs/gate/killed-migration.schedule")
    assert "EVENT  Warning " in printed
    assert "KNOWN HOLE  A migration whose run was recorded as unknown" in printed
    assert re.search(
        r"\n  database +file 1: 1 of 2 .*\n  Lease +held .*\n"
        r"  migration/a +gone\n", printed)
