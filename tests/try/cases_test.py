"""Runs `stopgap try` on the cases in tests/controllers/table.py and checks their verdicts.

`./tools/test NAME` runs one case, and prints its report.
"""

import ctypes
import dataclasses
import errno
import json
import re
import runpy
import subprocess

import pytest

import table
from support import TREE, shared_sandboxes, try_setup

pytestmark = [
    pytest.mark.usefixtures("shared_sandbox", "compiled_cases"),
    pytest.mark.installs("kubernetes")]

CASES = TREE / "tests/controllers"


# The two forms of a controller make the same requests until a fault. They run in one worker, whose
# sandbox then remembers the responses.
def each_of(cases):
    return pytest.mark.parametrize("case", [
        pytest.param(case, id=case.name,
                     marks=pytest.mark.xdist_group(case.name.removesuffix("-fixed")))
        for case in cases])


each_case = each_of(table.CASES)
# The full tier has a controller for most kinds of fault and most requirements, in both forms.
# The nightly tests have all.
SAMPLE = set("""
    abandons-claim annotation-dropped claim-names-pod conflict-dropped counts-twice crash-loop
    deadline-is-final deposed-leader drops-command error-is-absence extends-expiry failure-unseen
    fine-order fine-time folder-twice gone-is-done ignores-edit ignores-tombstone job-twice
    lease-abandoned leaves-child logs-and-forgets marks-late missing-verb not-imitated
    overwrites-lists own-write-cache password-emptied postpones-rotation read-error ready-but-failed
    renames-migration response-fails retries-run-out revokes-briefly rolls-past-unready
    secret-goes-first standby-works stays-read-only targets-dropped upgrade-renames volume-recreated
    wipes-claims wrong-lifetime
""".split())


def deny_ptrace():
    """Makes ptrace fail in this process and its descendants. See seccomp_rule_add(3)."""
    allow, fail = 0x7FFF0000, 0x00050000 | errno.EPERM
    library = ctypes.CDLL("libseccomp.so.2")
    library.seccomp_init.restype = ctypes.c_void_p
    context = ctypes.c_void_p(library.seccomp_init(allow))
    ptrace = library.seccomp_syscall_resolve_name(b"ptrace")
    if library.seccomp_rule_add(context, fail, ptrace, 0) or library.seccomp_load(context):
        raise OSError("cannot install the seccomp filter")


def renamed(case, directory):
    """Returns a case with the names of $RENAME. Writes its objects to `directory`."""
    rename = runpy.run_path(CASES / "renaming.py")["text"]  # Loading it reads the variable.
    for file in CASES.glob("objects/*"):
        (directory / file.name).write_text(rename(file.read_text("utf-8")), "utf-8")
    settings = rename(json.dumps(case.settings)).replace('"objects/', f'"{directory}/')
    return dataclasses.replace(case, settings=(*json.loads(settings), {"env": ["RENAME"]}))


def narrowed(case):
    """Returns a case without the faults that it is not about, unless it selects its own.

    A bug gets only the faults that expose it, as does its fixed version. The cases named fine-*
    look for false alarms, and so get the default faults.
    """
    if case.name.startswith("fine-") or any("faults" in one for one in case.settings):
        return case
    faults = table.only(*(case.short or ("crash", "downtime")))
    return dataclasses.replace(case, settings=(*case.settings, faults))


def run_case(program, case, directory, *flags):
    """Checks the exit code of the campaign, and returns its output and its JSON result."""
    result = directory / "result.json"
    result.unlink(missing_ok=True)
    probes = {"env": ["PROBE=1"]} if case.has_probes else {}
    run = subprocess.run(
        [program, "try", "--parallel=1", "--verbose", *case.flags, *flags, "--json", result,
         "--schedule-dir", directory, try_setup.write_config(directory, *case.settings, probes)],
        cwd=CASES, text=True, check=False, stdout=subprocess.PIPE, stderr=subprocess.STDOUT,
        env=shared_sandboxes.unshared() if case.deny_ptrace else None,
        preexec_fn=deny_ptrace if case.deny_ptrace else None)
    print(run.stdout)
    assert run.returncode == (3 if case.is_inconclusive else 1 if case.finding else 0)
    return run.stdout, json.loads(result.read_text("utf-8"))


def assert_replays(program, directory):
    for flags, verdict in (([], "reproduced exactly"), (["--env=UNUSED=1"], "BUG 1")):
        run = subprocess.run([program, "replay", directory / "latest/1.schedule",
                              f"--config={directory}/stopgap.yaml", *flags],
                             cwd=CASES, text=True, check=False, capture_output=True)
        assert run.returncode == 1 and verdict in run.stdout, run.stdout + run.stderr


def check_case(program, case, directory, *flags):
    """Checks the verdict and its cause."""
    output, result = run_case(program, case, directory, *flags)
    assert re.search(case.output, output)
    if case.finding:
        assert len(result["causes"]) == 1, "one cause must give one finding"
        bug, = result["causes"]
        lines = [bug["title"], *(difference["text"] for difference in bug["differences"])]
        assert any(re.search(case.finding, line) for line in lines), case.finding
        assert any(re.search(case.trigger, faults) for faults in bug["seen_in"]), case.trigger
        assert bug["id"] == (case.id or bug["id"]), "accepted bugs would fail again"
        if case.replays:
            assert_replays(program, directory)


@pytest.fixture
def reports(tmp_path_factory):
    """A directory that pytest keeps for a few sessions, so that a finding can be replayed."""
    return tmp_path_factory.mktemp("case")


@each_of(case for case in table.CASES if case.name.removesuffix("-fixed") in SAMPLE)
def test_case(try_program, case, reports):
    check_case(try_program, narrowed(case), reports)


def test_the_sample_names_only_cases():
    assert SAMPLE <= {case.name for case in table.CASES}


def test_a_fault_without_a_write_is_drawn_where_it_acts(try_program, reports):
    case = next(case for case in table.CASES if case.name == "exists-is-done")
    _, result = run_case(try_program, case, reports)
    steps = result["causes"][0]["comparison"]["failing"]
    fault, = (at for at, step in enumerate(steps) if step.get("faults"))
    assert "user" in [step["actor"] for step in steps[fault:fault + 2]], steps


@pytest.mark.parametrize(("name", "code", "line"), [
    ("child-outlives-feature", 1, "after the edit: exists; created directly: absent"),
    ("ignores-edit", 1, "BUG 1  Step 1 takes effect only after a restart")])
def test_check_reports_what_needs_no_fault(try_program, reports, name, code, line):
    case = next(case for case in table.CASES if case.name == name)
    config = try_setup.write_config(reports, *case.settings)
    run = subprocess.run([try_program, "check", "--schedule-dir", reports, config],
                         cwd=CASES, text=True, check=False, capture_output=True)
    assert run.returncode == code and line in run.stdout, run.stdout + run.stderr
    assert "seen in" not in run.stdout


def test_an_edit_that_needs_the_controller_is_not_compared(try_program, reports):
    edit = {"patch": {"object": "ConfigMap/shop/settings", "merge": {"data": {"image": "a"}}}}
    settings = table.campaign("unwatched-child", {"steps": [edit]}, table.only("lost-request"),
                              variant="fixed")
    config = try_setup.write_config(reports, *settings)
    for command in ("check", "try"):
        run = subprocess.run([try_program, command, "--schedule-dir", reports, config],
                             cwd=CASES, text=True, check=True, capture_output=True)
        assert "\nnot compared with a direct creation: 1 edit, step 1; " in run.stdout


@pytest.mark.parametrize("variant", ["faulty", "fixed"])
def test_an_edit_after_that_of_a_child_is_compared(try_program, reports, variant):
    label = {"patch": {"object": "ConfigMap/shop/settings",
                       "merge": {"metadata": {"labels": {"team": "a"}}}}}
    settings = table.campaign("child-outlives-feature", {"steps": [label, *table.CHANGE["steps"]]},
                              variant=variant)
    config = try_setup.write_config(reports, *settings)
    run = subprocess.run([try_program, "check", "--schedule-dir", reports, config],
                         cwd=CASES, text=True, check=False, capture_output=True)
    assert "\nnot compared with a direct creation: 1 edit, step 1; " in run.stdout
    is_reported = "Service shop/peers exists only after an edit" in run.stdout
    assert (is_reported, run.returncode) == (variant == "faulty",) * 2, run.stdout


@pytest.mark.parametrize("variant", ["faulty", "fixed"])
def test_a_child_is_deleted_before_the_user_edits_it(try_program, reports, variant):
    label = {"patch": {"object": "ConfigMap/shop/settings",
                       "merge": {"metadata": {"labels": {"team": "a"}}}}}
    settings = table.campaign("unwatched-child", {"steps": [label, *table.CHANGE["steps"]]},
                              table.only("deleted-child"), variant=variant)
    config = try_setup.write_config(reports, *settings)
    run = subprocess.run([try_program, "try", "--schedule-dir", reports, config],
                         cwd=CASES, text=True, check=True, capture_output=True)
    is_reported = "ConfigMap shop/settings is repaired only after a restart" in run.stdout
    assert (is_reported, "WARNING" in run.stdout) == (variant == "faulty",) * 2, run.stdout


def test_a_pod_that_the_controller_deletes_is_no_part_of_a_rollout(try_program, reports):
    settings = table.campaign("rolls-and-deletes", table.only("crash"),
                              {"steps": [{"apply": "objects/login.yaml"}]})
    _, result = run_case(try_program, table.Case("two-bugs", settings, finding="two"), reports)
    assert sorted(bug["title"] for bug in result["causes"]) == [
        "Pod shop/db-0 is deleted needlessly", "StatefulSet shop/db has its Pods rolled needlessly"]


@pytest.mark.nightly(stage="try")
@each_of(case for case in table.CASES if case.name.removesuffix("-fixed") not in SAMPLE)
def test_other_case(try_program, case, reports):
    check_case(try_program, narrowed(case), reports)


@pytest.mark.nightly(stage="try")
@each_case
def test_case_with_all_faults(try_program, case, reports):
    check_case(try_program, case, reports)


@pytest.mark.nightly(stage="try")
@each_case
def test_case_with_the_other_form_of_pods(try_program, case, reports):
    """A readiness probe delays a Pod's last event, which can hide a bug or cause a false alarm."""
    other = dataclasses.replace(narrowed(case), has_probes=not case.has_probes)
    run_case(try_program, other, reports)


@pytest.mark.nightly(stage="try")
@each_case
def test_case_with_random_names(try_program, case, reports, monkeypatch, pytestconfig):
    monkeypatch.setenv("RENAME", pytestconfig.getoption("seed"))
    run_case(try_program, renamed(narrowed(case), reports), reports)
