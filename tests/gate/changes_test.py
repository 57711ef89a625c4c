"""Tests the gate as a maintainer meets it: after a change, with a limit, or with a new script."""

import json
import re
import shutil
import subprocess

import pytest

from support import TREE, programs

GUIDE = (TREE / "docs/gate/extending.md").read_text()


def scenario_with_script(gate, script, more=""):
    """Writes a scenario whose script is on line 4, and returns its name."""
    (gate.directory / "script.textproto").write_text(f"""\
family: MIGRATION policy: "Always" faults_max: 1 combine: NOWHERE
files {{ version: 1 }} person {{ what: "repair" }}
what_if {{ rule: "work-on-a-claim" before: "job-created Apply" {more}
  script: "{script}" }}
""")
    return "./script.textproto"


@pytest.mark.parametrize("script, message", [
    ("on create jbo: fail 500; pass", "there is no kind named jbo"),
    ("pass; no status.unresolvedRun", 'there is no field "unresolvedRun"'),
])
def test_a_misspelt_script_is_bad_input_at_its_line(gate, script, message):
    error = gate.report(2, "gate " + scenario_with_script(gate, script))
    assert "script.textproto:4: " in error
    assert message in error


def test_a_fault_of_a_script_that_never_fires_is_an_error(gate):
    done = gate.call("gate", "--quick", scenario_with_script(gate, "on get log: fail 500; pass"))
    assert done.returncode == 2, done.stdout
    assert "script.textproto:4: `on get log: fail 500` never fires" in done.stdout


def test_a_failed_script_is_a_change_with_its_line_rule_and_values(gate):
    scenario = scenario_with_script(gate, "on create job: fail 403; pass fails; has job")
    printed = gate.report(4, "gate --faults-max 0 " + scenario)
    assert "VIOLAT" not in printed
    for line in ("^CHANGED +the what-if script", r"^  rule +work-on-a-claim: \w+",
                 "^  expected +has job$", "^  actual +job is absent$", "script.textproto:4"):
        assert re.search(line, printed, re.MULTILINE), printed


SCRIPTS = 'what_if { rule: "work-on-a-claim" before: "job-created Apply"\n script: "%s" }'


@pytest.mark.parametrize("name, text, code, message", [
    ("a.scripts", SCRIPTS % "has claim", 0, "passed: every crash window is readable"),
    ("a.scripts", SCRIPTS % "no claim", 4, "more/a.scripts:2"),
    ("a.scripts", SCRIPTS % "no status.clam", 2, "more/a.scripts:2: "),
    ("a.scripts", "faults_max: 2", 2, "more/a.scripts: expected only what_if and"),
    ("a.script", SCRIPTS % "no claim", 2, "more/a.script: expected a name such as"),
], ids=["true", "false", "misspelt", "other-field", "other-extension"])
def test_scripts_in_a_directory(gate, name, text, code, message):
    scenario = scenario_with_script(gate, "has claim")
    with (gate.directory / scenario).open("a") as file:
        file.write('what_if_directory: "more"')
    (gate.directory / "more").mkdir()
    (gate.directory / "more" / name).write_text(text)
    assert message in gate.report(code, "gate --faults-max 0 " + scenario)


def test_the_designs_of_one_file_do_not_apply_to_another(gate):
    only_current = 'what_if_designs: "current"\n'
    scenario = scenario_with_script(gate, "no claim")
    with (gate.directory / scenario).open("a") as file:
        file.write(only_current + 'what_if_directory: "more"')
    (gate.directory / "more").mkdir()
    (gate.directory / "more/old.scripts").write_text(only_current + SCRIPTS % "no claim")
    assert "verdict: holes" in gate.report(1, "gate --quick --design newer " + scenario)
    (gate.directory / "more/new.scripts").write_text(SCRIPTS % "no claim")
    assert "more/new.scripts:2" in gate.report(1, "gate --quick --design newer " + scenario)


def test_the_verdict_counts_the_scripts_of_other_designs(gate):
    scenario = scenario_with_script(gate, "no claim")
    assert "CHANGED" in gate.report(1, "gate --quick --design newer " + scenario)
    scenario = scenario_with_script(gate, "no claim", 'designs: "current"')
    printed = " ".join(gate.report(1, "gate --quick --design newer " + scenario).split())
    assert "CHANGED" not in printed
    assert "1 what-if script for other designs" in printed


def test_a_limit_that_is_not_reached_changes_nothing(gate):
    (gate.directory / "docs").symlink_to(TREE / "docs")
    (gate.directory / "scenarios").mkdir()
    shutil.copy(TREE / "scenarios/dispatch/schema-always.textproto", gate.directory / "scenarios")
    printed = gate.report(1, "gate", gate.directory)
    assert "UNREACHED" in printed
    assert re.search(r"^VACUOUS: and \d+ more", printed, re.MULTILINE), printed
    assert gate.report(1, "gate --states-max 5000000", gate.directory) == printed


def test_a_loss_that_the_reference_run_announces_is_no_violation(gate):
    # An earlier rejection keeps only the run without the last fault from setting a Job's TTL.
    printed = gate.report(3, "gate migration-lease-deleted-forbidden --states-max 1500")
    assert "VIOLATION" not in printed


def test_naming_a_scenario_only_selects_it(gate):
    lines = (TREE / "scenarios/order.txt").read_text().splitlines()[1:]
    names = [line.split()[0] for line in sorted(lines, key=lambda line: -int(line.split()[1]))]
    name = "migration-second-release-not-granted"
    reports = []
    for selection in (name, f"--shard {names.index(name) + 1}/{len(names)}"):
        gate.report(0, f"gate {selection} --json report.json")
        result = json.loads((gate.directory / "report.json").read_text())
        (scenario,) = result["gate"]["scenarios"]
        reports.append({key: scenario[key] for key in ("scenario", "verdict", "states", "passes",
                                                       "properties", "ends_not_compared")})
    assert reports[0] == reports[1]
    compared = {one["name"]: int(one["premises"]) for one in reports[0]["properties"]}
    assert compared["stop-loses-no-write"] > 0


def test_a_scenario_with_a_reserved_field_still_opens(gate):
    (gate.directory / "old.textproto").write_text("family: SCHEMA compare_ends: true\n")
    gate.report(0, "gate --quick ./old.textproto")


def test_a_pass_names_the_checks_that_it_left_out(gate):
    printed = " ".join(gate.report(0, "gate --quick schema-always").split())
    assert "the regressions, the durable-write table, the generated pages or coverage" in printed
    printed = gate.report(0, "gate --quick schema-always --verbose")
    assert re.search(r"checking for lost writes in \d+ runs", printed), printed


@pytest.mark.parametrize("name", ["job-replaced-before-its-outcome", "retry-pod-is-rejected"])
def test_a_schedule_replays_after_its_jobs_got_other_names(gate, name):
    schedule = (TREE / f"scenarios/regressions/{name}.schedule").read_text()
    renamed = re.sub(r"((?:job|pod)/ptah-[a-z]+-a)-[0-9a-f]{16}", r"\1-0123456789abcdef", schedule)
    assert renamed != schedule
    (gate.directory / "renamed.schedule").write_text(renamed)
    assert "holds now" in gate.report(0, "replay renamed.schedule")


def with_last_fault(name, old, new):
    """Returns the text of a regression, with `old` replaced in its last step."""
    head, step, last = (TREE / f"scenarios/regressions/{name}.schedule").read_text().rpartition(
        "\nstep {")
    assert old in last
    return head + step + last.replace(old, new)


def test_a_regression_keeps_a_fault_that_no_longer_fits(gate):
    shutil.copytree(TREE / "scenarios", gate.directory / "scenarios")
    (gate.directory / "moved.schedule").write_text(
        with_last_fault("pods-unread-after-a-rebuild", '"list Pod"', '"list Gone"'))
    done = gate.call("replay", "moved.schedule", "--save-regression", "moved", root=gate.directory)
    assert (done.returncode, done.stderr) == (0, "")
    assert "no longer fits, so the replay has tried all faults of that kind" in done.stdout
    assert '"list Gone"' in (gate.directory / "scenarios/regressions/moved.schedule").read_text()


def test_a_fault_without_a_substitute_is_never_dropped(gate):
    shutil.copytree(TREE / "scenarios", gate.directory / "scenarios")
    file = gate.directory / "scenarios/regressions/gone.schedule"
    schedule = with_last_fault("pods-unread-after-a-rebuild", '"times out"', '"explodes"')
    file.write_text(schedule)
    assert "diverged at step" in gate.report(125, f"replay {file}", gate.directory)
    error = gate.report(2, f"replay {file} --save-regression gone", gate.directory)
    assert "a step with a fault could not be replayed" in error
    assert file.read_text() == schedule


def test_a_step_that_may_be_a_fault_is_never_dropped(gate):
    shutil.copytree(TREE / "scenarios", gate.directory / "scenarios")
    file = gate.directory / "scenarios/regressions/policy-deleted-before-an-adoption.schedule"
    schedule = file.read_text().replace('"delete-policy', '"drop-policy')
    file.write_text(schedule)
    error = gate.report(2, f"replay {file} --save-regression {file.stem}", gate.directory)
    assert re.search(r"step \d+ \(drop-policy.*\) could not be replayed", error)
    assert file.read_text() == schedule


def failing_schedule(gate, exchange, scenario="schema-always"):
    """Returns the header and the steps of a schedule that fails with two steps exchanged."""
    gate.report(1, f"gate {scenario} --faults-max 1 --exchange {exchange}")
    text = (gate.directory / "schedules/latest/1.schedule").read_text()
    header, *steps = text.partition("\nstep_count")[0].split("\nstep ")
    return header, steps


def replay(gate, code, header, steps):
    text = "\nstep ".join([header, *steps]) + f"\nstep_count: {len(steps)}\n"
    (gate.directory / "edited.schedule").write_text(text)
    return gate.report(code, "replay edited.schedule")


def test_a_replay_fails_if_the_place_of_its_fault_has_moved_to_a_later_pass(gate):
    header, steps = failing_schedule(gate, "mark,create")
    printed = replay(gate, 1, header, steps[2:])
    assert "the saved fault of step 1 no longer fits" in printed


def test_a_replay_fails_if_its_violation_comes_after_the_last_step(gate):
    header, steps = failing_schedule(gate, "confirm,record")
    assert "violated: recorded-job-was-read-back" in replay(gate, 1, header, steps[2:])


def test_a_replay_fails_if_a_users_action_now_comes_too_early_for_the_bug(gate):
    header, _ = failing_schedule(gate, "confirm,record", "schema-suspended-for-good")
    reconcile, suspend = '{ label: "pass schema/a of manager" }', '{ label: "suspend schema/a" }'
    steps = [reconcile, reconcile, suspend, reconcile]
    assert "the replay has moved step 2 later by 1 pass" in replay(gate, 1, header, steps)
    fixed = header.replace('design: "exchange confirm,record"', 'design: "current"')
    assert "holds now" in replay(gate, 0, fixed, steps)


def build_the_guides_versions(directory):
    """Returns the gate with the guide's bug, with its fix, with its declaration too, and with a
    counter in the place of the fix."""
    bug, fix, declaration = re.findall(r"```cpp\n(.*?)```", GUIDE, re.DOTALL)

    def edit(file, old, new):
        return f"[[mutant.edit]]\nfile = '{file}'\nold = '''{old}'''\nnew = '''{new}'''\n"

    settle = "lifecycle/migration/settle.cc"
    after, before = "  RETURN_IF_ERROR(stored);\n", "  const absl::Status stored = StoreOutcome("
    edits = {
        "bug": edit(settle, after, after + bug),
        "fix": edit(settle, before, fix + before),
        "declared": edit(settle, before, fix + before) + edit(
            "model/catalog/declared_writes.cc", "  return {\n", "  return {\n" + declaration),
        "counter": edit(settle, before, fix.replace("= job->metadata().name()", '+= "I"') + before),
    }
    (directory / "guide.toml").write_text(
        "".join(f"[[mutant]]\nname = '{name}'\n{text}" for name, text in edits.items()))
    subprocess.run([TREE / "tools/mutation/mutants.py", "--file", directory / "guide.toml",
                    "--keep", directory / "built"], check=True)
    return [programs.Program(directory / "built" / name, directory) for name in edits]


def assert_prints(quoted, printed):
    """Line numbers change with every edit of the source, so they are not compared."""
    def lines(text):
        return [re.sub(r"(\.cc):\d+", r"\1", line).strip() for line in text.splitlines()]

    missing = [line for line in lines(quoted) if line != "..." and line not in lines(printed)]
    assert not missing, printed


@pytest.mark.nightly
@pytest.mark.usefixtures("network")
def test_the_guide_to_adding_a_write(directory):
    bug, fix, declared, counter = build_the_guides_versions(directory)
    violation, change = re.findall(r"\$ \./stopgap gate migration-always\n((?:    .*\n)+)", GUIDE)
    assert_prints(violation, bug.report(1, "gate migration-always"))
    bug.report(1, "gate migration-always --quick")
    assert_prints(change, fix.report(4, "gate migration-always"))
    assert '"II" instead of "I"' in counter.report(1, "gate migration-always --time-budget 5m")

    checkout = directory / "checkout"
    for name in ("docs", "scenarios"):
        shutil.copytree(TREE / name, checkout / name)
    declared.report(4, "table --check", checkout)
    declared.report(0, "table --write", checkout)
    declared.report(0, "gate migration-always", checkout)
    row = re.search(r"^\| `receipt-written`.*", GUIDE, re.MULTILINE)[0]
    assert row in (checkout / "docs/gate/durable-writes.md").read_text()


@pytest.mark.nightly
@pytest.mark.usefixtures("network")
def test_walks_find_the_harm_behind_a_failed_script(directory):
    name = "waiting-plan-never-resolves-again"
    subprocess.run([TREE / "tools/mutation/mutants.py", name, "--keep", directory / "built"],
                   check=True)
    bug = programs.Program(directory / "built" / name, directory)
    command = "gate schema-full-spec-from-start"
    assert "the what-if script at" in bug.report(4, command + " --quick")
    # Only a gate that names no scenario may walk.
    root = directory / "checkout"
    shutil.copytree(TREE / "scenarios", root / "scenarios")
    for file in (root / "scenarios").rglob("*.textproto"):
        if file.stem not in ("schema-full-spec-from-start", "schema-always"):
            file.unlink()
    assert re.search("harm +breaks the guarantee .*seen in +1 scenario: swarm",
                     bug.report(1, "gate --quick", root), re.DOTALL)
    for shard in "12":
        bug.call("gate", "--quick", f"--shard={shard}/2", f"--json={shard}.json", root=root)
    assert re.search("harm +breaks the guarantee", bug.report(1, "merge 1.json 2.json", root))
