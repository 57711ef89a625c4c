#!/usr/bin/env python3
"""Mutation testing: checks that the properties detect deliberate lifecycle bugs.

Builds the entries of mutants/ into one gate, and one program per test, each behind a run-time
switch. An entry that edits more than the bodies of functions is built alone. A mutant is caught if
its scenarios or schedules violate all its listed properties, or one of its tests fails. A time-out
is no catch. As a control, each run that caught a mutant must pass, as far as it went, without one.

Each edit of an entry replaces the text `old`, which must occur once in `file`, with `new`. `fails`
lists the properties that its `scenarios` must violate. Instead of those, `schedules` may name files
scenarios/regressions/NAME.schedule. `design` is passed to the gate.

An entry may instead name Bazel targets in `tests`, and then needs no `fails`. It may list there
only properties that unit tests check, and one of each property's own tests must fail.

The tree is not changed. During a run, do not edit it or use Bazel in it.

Exit codes: 0 all caught; 1 a mutant was missed; 2 an entry does not apply or build, or the control
failed.
"""

import argparse
import collections
import concurrent.futures
import fnmatch
import functools
import itertools
import json
import os
import pathlib
import random
import re
import runpy
import shlex
import shutil
import signal
import subprocess
import sys
import tempfile
import time
import tomllib

import mutant_bodies
import mutant_build
import suspects

ROOT = pathlib.Path(__file__).resolve().parents[2]
ENTRIES = ROOT / "tools/mutation/mutants/"
GATE = "//gate/cli:stopgap-gate"
# A mutant may make a process endless. The limit on its CPU time does not depend on the machine's
# load, and the other one is for a process that hangs.
CPU_SECONDS_MAX = 120
PROCESS_SECONDS_MAX = 1800
# The limits with which a mutant's checks run in turn; 0 is none.
EFFORTS = {
    "scenarios": (300, 0),  # States. Liveness is checked only when a search ends.
    "schedules": (0,),
    "tests": (2, 200),  # Random cases. The last number and the seed are those of .bazelrc.
}
RANDOM_SEED = 20240601
KEYS = {"name", "fails", "edit"}
EDIT_KEYS = {"file", "old", "new"}
PLACES = tuple(EFFORTS)
# Stands for the name of a mutant where none is on.
CONTROL = "none"

# A program, and the number of the mutant to switch on in it, or 0.
Variant = collections.namedtuple("Variant", "program number")
# One of an entry's scenarios, schedules or tests. `place` says which, and `design` may be empty.
# A test with a `property` runs only the cases that check it.
Check = collections.namedtuple("Check", "place name design property")
# The violated properties or failed test of a check, the other reasons why it did not pass, and the
# number of states or random cases that it used.
Outcome = collections.namedtuple("Outcome", "failed problems effort")


def schedule_file(name, root=ROOT):
    return root / "scenarios" / "regressions" / f"{name}.schedule"


def read_entries(path=ENTRIES, root=ROOT, *, needs_checks=True):
    """Returns (mutants, error messages for entries that are invalid or no longer apply).

    `path` is a TOML file or a directory of them. Without `needs_checks`, an entry may consist of
    only a name and edits.
    """
    entries = []
    for file in sorted(path.glob("*.toml")) if path.is_dir() else [path]:
        try:
            entries += tomllib.loads(file.read_text()).get("mutant", [])
        except (OSError, tomllib.TOMLDecodeError) as error:
            return [], [f"{file}: {error}"]
    scenarios = [one.stem for one in (root / "scenarios").rglob("*.textproto")]
    problems = []
    names = set()
    for entry in entries:
        name = entry.get("name", "?")
        places = [place for place in PLACES if place in entry]
        if not needs_checks or "tests" in entry:
            entry.setdefault("fails", [])
        has_checks = (len(places) == 1 and entry[places[0]]
                      and (entry.get("fails") or "tests" in entry))
        if set(entry) - {*PLACES, "design"} != KEYS or (needs_checks and not has_checks):
            problems.append(f"{name}: needs {', '.join(sorted(KEYS))} and one of {PLACES}")
            continue
        if name == CONTROL or not re.fullmatch(r"[\w-]+", name):
            problems.append(f"{name}: a name has letters, digits and hyphens, and is not {CONTROL}")
        if name in names:
            problems.append(f"{name}: duplicate name")
        names.add(name)
        for one in entry["fails"] if "tests" in entry else ():
            if one not in tests_of_properties(root):
                problems.append(f"{name}: no unit test checks {one}; remove it from `fails`, or "
                                "name `scenarios` that violate it instead of `tests`")
        for edit in entry["edit"]:
            if set(edit) != EDIT_KEYS:
                # Usually the next entry lacks its [[mutant]] header.
                problems.append(f"{name}: an edit has keys {', '.join(sorted(edit))}, "
                                f"not {', '.join(sorted(EDIT_KEYS))}")
                continue
            file = root / edit["file"]
            found = file.read_text().count(edit["old"]) if file.is_file() else 0
            if found != 1:
                problems.append(
                    f"{name}: `old` occurs {found} times in {edit['file']}, not once")
        for glob in entry.get("scenarios", []):
            if not fnmatch.filter(scenarios, glob):
                problems.append(f"{name}: no scenario matches {glob}")
        for schedule in entry.get("schedules", []):
            if not schedule_file(schedule, root).is_file():
                problems.append(f"{name}: scenarios/regressions/ has no {schedule}.schedule")
    return entries, problems


def property_levels(root=ROOT):
    """Returns the level of each property, by its name."""
    paths = (str(path.relative_to(root)) for path in root.glob("model/**/*.cc"))
    properties = runpy.run_path(ROOT / "tools/lint/vocabulary.py")["properties"]
    return properties(lambda path: (root / path).read_text(encoding="utf-8"), paths)


@functools.cache
def tests_of_properties(root: pathlib.Path = ROOT) -> dict[str, list[str]]:
    """Returns the cases, as Suite.Name, of each property that unit tests check."""
    declared = re.compile(r'\.name = "([a-z-]+)",(?:(?!\.name = ).)*?\.test = ((?:"[^"]*"\s*)+)',
                          re.DOTALL)
    # The first word is the tests' file.
    return {name: "".join(re.findall(r'"([^"]*)"', literals)).split()[1:]
            for path in root.glob("model/checks/*.cc")
            for name, literals in declared.findall(path.read_text(encoding="utf-8"))}


def log(message):
    print(f"mutants: {message}", file=sys.stderr, flush=True)


def mutated_texts(entry, root=ROOT):
    """Returns the text of each file that the mutant edits, by its path in the tree."""
    texts = {}
    for edit in entry["edit"]:
        text = texts.get(edit["file"]) or (root / edit["file"]).read_text()
        texts[edit["file"]] = text.replace(edit["old"], edit["new"])
    return texts


def build_variants(builder, target, entries, root=ROOT):
    """Returns a Variant of `target` for CONTROL and for the name of each entry that builds."""
    inputs = set().union(*builder.inputs_of(target).values())
    texts = {}
    for entry in entries:
        if inputs.isdisjoint(edit["file"] for edit in entry["edit"]):
            log(f"{entry['name']} edits no source of {target}")
        else:
            texts[entry["name"]] = mutated_texts(entry, root)
    names = dict(enumerate(texts, start=1))
    bodies = {number: changed for number, name in names.items()
              if (changed := mutant_bodies.changed_bodies(root, texts[name]))}
    lines = {number: [(body.file, body.line, body.last_line) for body in changed]
             for number, changed in bodies.items()}
    log(f"building {target} with {len(bodies)} switches")
    program, switched = builder.build_switched(
        target, lines,
        lambda numbers: mutant_bodies.instrument(root, {one: bodies[one] for one in numbers}))
    variants = {CONTROL: Variant(program, 0)}
    for number, name in names.items():
        if number in switched:
            variants[name] = Variant(program, number)
            continue
        log(f"building {name} alone")
        try:
            variants[name] = Variant(builder.build(target, texts[name]), 0)
        except mutant_build.BuildError as error:
            log(f"{name} does not build:\n{error}")
    return variants


def count_alone(*variants):
    """Returns the number of mutants without a switch in these results of build_variants."""
    return len({name for by_name in variants for name, variant in by_name.items()
                if name != CONTROL and not variant.number})


def run_variant(variant, arguments, **variables):
    """Returns the program's exit code. Raises subprocess.TimeoutExpired."""
    environment = dict(os.environ, STOPGAP_ROOT=str(ROOT), STOPGAP_MUTANT=str(variant.number))
    command = ["prlimit", f"--cpu={CPU_SECONDS_MAX}:unlimited", "--core=0", variant.program]
    code = subprocess.run([*command, *arguments], cwd=ROOT, env=environment | variables,
                          capture_output=True, timeout=PROCESS_SECONDS_MAX).returncode
    if code == -signal.SIGXCPU:
        raise subprocess.TimeoutExpired(command, CPU_SECONDS_MAX)
    return code


def report_of(variant, check, arguments):
    """Runs a command of the gate's program, and returns its report, or None if it wrote none."""
    design = ["--design", check.design] if check.design else []
    with tempfile.TemporaryDirectory() as directory:
        report = pathlib.Path(directory, "report.json")
        run_variant(variant, [*arguments, *design, "--json", report])
        return json.loads(report.read_text()) if report.is_file() else None


def search(variant, check, states_max, stop_at):
    limits = ["--states-max", str(states_max)] if states_max else []
    limits += ["--stop-at", stop_at] if stop_at else []
    with tempfile.TemporaryDirectory() as directory:
        report = report_of(variant, check, ["gate", check.name, "--quiet", "--parallel", "1",
                                            "--schedule-dir", directory, *limits])
    if report is None:
        return Outcome(set(), {"no report"}, 0)
    scenarios = report["gate"]["scenarios"]
    violated = {one["property"] for scenario in scenarios
                for one in scenario["violations"] + scenario["changes"]}
    problems = {scenario["error"] for scenario in scenarios if scenario["error"]}
    if not states_max and any(scenario["verdict"] == "undecided" for scenario in scenarios):
        problems.add("undecided")
    return Outcome(violated, problems, max(1, *(int(one["states"]) for one in scenarios)))


def replay(variant, check):
    report = report_of(variant, check, ["replay", schedule_file(check.name)])
    if report is None:
        return Outcome(set(), {"no report"}, 0)
    # The gate, too, takes a diverged replay for an outdated schedule, whatever it violates.
    if report["verdict"] == "diverged":
        return Outcome(set(), {"diverged"}, 0)
    changed = {one["property"] for one in report["replay"].get("changes", [])}
    return Outcome(changed.union(report["replay"]["violated"]), set(), 0)


def run_check(variant, check, effort, stop_at=None):
    """Returns the Outcome of `check` with at most `effort` states or random cases.

    A search with an effort of 0 is complete, unless it violates the property `stop_at`.
    """
    try:
        if check.place == "scenarios":
            return search(variant, check, effort, stop_at)
        if check.place == "schedules":
            return replay(variant, check)
        cases = tests_of_properties()[check.property] if check.property else ["*"]
        code = run_variant(variant, [], GTEST_FAIL_FAST="1", GTEST_FILTER=":".join(cases),
                           RC_PARAMS=f"seed={RANDOM_SEED} max_success={effort}")
        return Outcome({check.property or check.name} if code else set(), set(), effort)
    except subprocess.TimeoutExpired:
        return Outcome(set(), {"timed out"}, 0)


def checks_of(entry):
    properties = entry["fails"] if "tests" in entry else []
    return [Check(place, name, entry.get("design", ""), one)
            for place in PLACES for name in entry.get(place, []) for one in properties or [""]]


def target_of(check):
    return check.name if check.place == "tests" else GATE


def try_mutant(variants, entry):
    """Returns (caught, details, the check and effort of each run that failed).

    `variants` has the result of build_variants for each target. `caught` is None without a build.
    """
    checks = checks_of(entry)
    if any(entry["name"] not in variants[target_of(check)] for check in checks):
        return None, "does not build", []
    failed, problems, runs = set(), set(), []
    missing = entry["fails"] or ["a test"]
    for effort, check in itertools.product(EFFORTS[checks[0].place], checks):
        # A search that stopped at one property is repeated for the next.
        while missing:
            stop_at = missing[0]
            outcome = run_check(variants[target_of(check)][entry["name"]], check, effort, stop_at)
            failed |= outcome.failed
            problems |= outcome.problems
            if outcome.failed:
                runs.append((check, outcome.effort))
            missing = [one for one in missing if one not in failed]
            if not missing or (failed and not entry["fails"]):
                return True, " ".join(sorted(failed)), runs
            if stop_at in missing:
                break
    found = ", ".join(sorted(failed | problems)) or "nothing failed"
    return False, f"not by {' '.join(missing)}: {found}", []


def control_failures(variants, runs, pool):
    """Repeats the longest run of each check without a mutant, and describes those that fail."""
    efforts = dict(sorted(runs))
    log(f"repeating {len(efforts)} checks without a mutant")
    outcomes = pool.map(
        lambda check: run_check(variants[target_of(check)][CONTROL], check, efforts[check]),
        efforts)
    return [f"{check.name} fails without a mutant: {', '.join(sorted(found))}"
            for check, outcome in zip(efforts, outcomes)
            if (found := outcome.failed | outcome.problems)]


def try_all(variants, entries, jobs):
    """Runs the mutants and the control, prints their results and returns the exit code."""
    def timed(entry):
        start = time.monotonic()
        result = try_mutant(variants, entry)
        log(f"{entry['name']} took {time.monotonic() - start:.1f} s")
        return result

    verdicts, runs = [], []
    levels = property_levels()
    by_level = dict.fromkeys(("guarantee", "invariant", "convention", "test"), 0)
    with concurrent.futures.ThreadPoolExecutor(jobs) as pool:
        for entry, (caught, details, own_runs) in zip(entries, pool.map(timed, entries)):
            label = {True: "caught", False: "MISSED", None: "ERROR"}[caught]
            print(f"{label:7} {entry['name']:44} {details}", flush=True)
            verdicts.append(caught)
            runs += own_runs
            if caught:
                found = {levels.get(name, "test") for name in details.split()}
                by_level[next(level for level in by_level if level in found)] += 1
        failures = control_failures(variants, runs, pool)
    for failure in failures:
        print(f"{'ERROR':7} {failure}")
    print("highest level that failed:", ", ".join(f"{name} {n}" for name, n in by_level.items()))
    print(f"{verdicts.count(True)} caught, {len(verdicts) - verdicts.count(True)} not caught; "
          f"{count_alone(*variants.values())} built alone; "
          f"the control {'FAILED' if failures else 'passed'}")
    return 2 if failures or None in verdicts else 1 if False in verdicts else 0


def is_caught_by_quick(variant, entry):
    """Returns whether `gate --quick` finds any violation in the scenarios of `entry`."""
    with tempfile.TemporaryDirectory() as directory:
        for check in checks_of(entry):
            report = report_of(variant, check, [
                "gate", check.name, "--quick", "--fail-fast", "--quiet", "--parallel", "1",
                "--schedule-dir", directory])
            if report and (report["causes"] or report["gate"]["changes"]):
                return True
    return False


def measure_quick(variants, entries, jobs):
    """Prints the mutants that `gate --quick` misses in their scenarios, and the share it catches.

    This is a lower bound, since a whole quick gate also has other scenarios.
    """
    searched = [one for one in entries if "scenarios" in one and one["name"] in variants[GATE]]
    with concurrent.futures.ThreadPoolExecutor(jobs) as pool:
        caught = list(pool.map(lambda one: is_caught_by_quick(variants[GATE][one["name"]], one),
                               searched))
    for entry, is_caught in zip(searched, caught):
        if not is_caught:
            print(f"--quick misses {entry['name']}")
    print(f"--quick catches {sum(caught)} of {len(searched)} scenario mutants")


def keep(variants, directory, entries=()):
    """Copies the programs to `directory`, with a script for each variant that bears its name."""
    (directory / ".programs").mkdir(parents=True)
    for program in {variant.program for variant in variants.values()}:
        shutil.copy(program, directory / ".programs")
    weights = {entry["name"]: suspects.variable_for_mutant(entry) for entry in entries}
    for name, variant in variants.items():
        (directory / name).write_text(
            "#!/bin/sh\n"
            f'[ -n "$STOPGAP_ROOT" ] || export STOPGAP_ROOT={shlex.quote(str(ROOT))}\n'
            f'export STOPGAP_MUTANT={variant.number} STOPGAP_CALLED="$0"\n'
            f'export STOPGAP_SUSPECTS={shlex.quote(weights.get(name, ""))}\n'
            f'exec "$(dirname "$0")/.programs/{variant.program.name}" "$@"\n')
        (directory / name).chmod(0o755)


def build_and_run(entries, arguments, scratch):
    """Returns the exit code. Raises BuildError for an error that belongs to no single mutant."""
    by_target = collections.defaultdict(list)
    for entry in entries:
        for target in [GATE] if arguments.keep else sorted(set(map(target_of, checks_of(entry)))):
            by_target[target].append(entry)
    log("building the tree without a mutant, which takes minutes the first time")
    builder = mutant_build.builder_of(ROOT, list(by_target), scratch, arguments.jobs)
    variants = {target: build_variants(builder, target, own) for target, own in by_target.items()}
    if not arguments.keep:
        code = try_all(variants, entries, arguments.jobs)
        if arguments.quick:
            measure_quick(variants, entries, arguments.jobs)
        return code
    keep(variants[GATE], arguments.keep, entries)
    kept = len(variants[GATE].keys() - {CONTROL})
    print(f"{kept} of {len(entries)} mutants are in {arguments.keep}; "
          f"{count_alone(variants[GATE])} built alone")
    return 0 if kept == len(entries) else 2


def main():
    parser = argparse.ArgumentParser(prog="tools/mutation/mutants.py", description=__doc__,
                                     formatter_class=argparse.RawDescriptionHelpFormatter)
    parser.add_argument("glob", nargs="*", default=["*"],
                        help="mutant or property name patterns (* and ?; default: all)")
    parser.add_argument("--list", action="store_true", help="list the mutants without running them")
    parser.add_argument("--sample", type=int, metavar="N", help="run N randomly chosen mutants")
    parser.add_argument("--seed", type=int, default=1, help="seed for --sample (default: 1)")
    parser.add_argument("--file", type=pathlib.Path, default=ENTRIES,
                        help="read the mutants from FILE (default: tools/mutation/mutants/)")
    parser.add_argument("--keep", type=pathlib.Path, metavar="DIR",
                        help="only build, into a new directory: `DIR/NAME gate ...` then runs the "
                        f"gate with one mutant, and DIR/{CONTROL} without any. An entry needs only "
                        "a name and edits")
    parser.add_argument("--quick", action="store_true",
                        help="also measure the share that `gate --quick` catches")
    parser.add_argument("--jobs", type=int, default=os.cpu_count(), metavar="N",
                        help="number of parallel compilers and runs (default: %(default)s)")
    arguments = parser.parse_args()
    if arguments.jobs < 1 or (arguments.sample is not None and arguments.sample < 1):
        parser.error("--sample and --jobs need a positive integer")
    if arguments.keep and arguments.keep.exists():
        parser.error(f"--keep: {arguments.keep} exists; remove it or name another directory")

    entries, problems = read_entries(arguments.file,
                                     needs_checks=not (arguments.keep or arguments.list))
    for problem in problems:
        print(f"tools/mutation/mutants.py: {problem}", file=sys.stderr)
    if problems:
        return 2
    chosen = [entry for entry in entries
              if any(fnmatch.fnmatch(name, glob) for glob in arguments.glob
                     for name in (entry["name"], *entry["fails"]))]
    if not chosen:
        print("tools/mutation/mutants.py: no matching mutant", file=sys.stderr)
        return 2
    if arguments.sample:
        chosen = random.Random(arguments.seed).sample(chosen, min(arguments.sample, len(chosen)))
    if arguments.list:
        for entry in chosen:
            print(f"{' '.join(entry['fails']):14} {entry['name']}")
        return 0

    try:
        with tempfile.TemporaryDirectory() as scratch:
            return build_and_run(chosen, arguments, pathlib.Path(scratch))
    except mutant_build.BuildError as error:
        log(f"the build failed:\n{error}")
        return 2


if __name__ == "__main__":
    sys.exit(main())
