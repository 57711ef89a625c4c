#!/usr/bin/env python3
"""Mutation testing: checks that the properties detect deliberate lifecycle bugs.

Builds the gate or a test with the edits of each entry of mutants.toml, and runs the entry's
scenarios or tests. A mutant is caught if all its listed properties are violated or a test fails.
A time-out is no catch. The tree is not changed. During a run, do not edit it or use Bazel in it.

Exit codes: 0 all caught; 1 a mutant was missed; 2 an entry does not apply or build.
"""

import argparse
import fnmatch
import json
import os
import pathlib
import random
import subprocess
import sys
import tempfile
import time
import tomllib

sys.dont_write_bytecode = True
sys.path.insert(0, os.path.dirname(os.path.realpath(__file__)))
import mutant_build  # noqa: E402

ROOT = pathlib.Path(__file__).resolve().parent.parent
ENTRIES = ROOT / "tools" / "mutants.toml"
GATE = "//cli/gate:stopgap-gate"
# Time limits per run of the gate or a test, because a mutant may make either endless.
SECONDS_MAX = 60
TEST_SECONDS_MAX = 300
# Most mutants show early, so each scenario is first searched only up to this many states.
FIRST_STATES = 300
# Likewise, a test first tries few random cases. The last setting is that of .bazelrc.
RANDOM_CASES = ("seed=20240601 max_success=2", "seed=20240601 max_success=200")
KEYS = {"name", "fails", "edit"}
EDIT_KEYS = {"file", "old", "new"}
PLACES = ("scenarios", "tests")


def read_entries(path=ENTRIES, root=ROOT):
    """Returns (mutants, error messages for entries that are invalid or no longer apply)."""
    entries = tomllib.loads(path.read_text())["mutant"]
    problems = []
    names = set()
    for entry in entries:
        name = entry.get("name", "?")
        places = [place for place in PLACES if place in entry]
        if set(entry) - {*PLACES, "design"} != KEYS or len(places) != 1:
            problems.append(f"{name}: needs {', '.join(sorted(KEYS))} and one of {PLACES}")
            continue
        if name in names:
            problems.append(f"{name}: duplicate name")
        names.add(name)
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
        scenarios = [one.stem for one in (root / "scenarios").rglob("*.textproto")]
        for glob in entry.get("scenarios", []):
            if not fnmatch.filter(scenarios, glob):
                problems.append(f"{name}: no scenario matches {glob}")
    return entries, problems


def log(message):
    print(f"mutants: {message}", file=sys.stderr, flush=True)


def mutated_texts(entry, root=ROOT):
    """Returns the text of each file that the mutant edits, by its path in the tree."""
    texts = {}
    for edit in entry["edit"]:
        text = texts.get(edit["file"]) or (root / edit["file"]).read_text()
        texts[edit["file"]] = text.replace(edit["old"], edit["new"])
    return texts


def run_gate(program, arguments):
    """Returns the set of violated properties, or None if the gate wrote no report.

    A scenario that cannot run adds "error", and one that reaches a limit adds "undecided".
    """
    with tempfile.TemporaryDirectory() as directory:
        report = pathlib.Path(directory, "report.json")
        subprocess.run([program, "gate", "--quiet", *arguments, "--timeout", f"{SECONDS_MAX}s",
                        "--json", report, "--schedule-dir", pathlib.Path(directory, "schedules")],
                       env={**os.environ, "STOPGAP_ROOT": str(ROOT)}, stdout=subprocess.DEVNULL)
        if not report.is_file():
            return None
        scenarios = json.loads(report.read_text())["gate"]["scenarios"]
    violated = {one["property"] for scenario in scenarios for one in scenario["violations"]}
    if any(scenario["error"] for scenario in scenarios):
        violated.add("error")
    if any(scenario["verdict"] == "undecided" for scenario in scenarios):
        violated.add("undecided")
    return violated


def try_scenarios(program, entry):
    """Returns (caught, details), as soon as all listed properties are violated."""
    violated = set()
    for limit in (["--states-max", str(FIRST_STATES)], []):
        for glob in entry["scenarios"]:
            found = run_gate(program, [glob, "--design", entry.get("design", "current"), *limit])
            if found is None:
                return None, "the gate wrote no report"
            violated |= found - {"undecided"} if limit else found
            if violated.issuperset(entry["fails"]):
                return True, " ".join(sorted(violated))
    missing = " ".join(one for one in entry["fails"] if one not in violated)
    return False, f"not by {missing}: {' '.join(sorted(violated)) or 'nothing violated'}"


def try_test(program):
    """Returns (caught, details). A busy machine can cause a time-out without any bug."""
    for cases in RANDOM_CASES:
        try:
            done = subprocess.run([program], cwd=ROOT, capture_output=True,
                                  timeout=TEST_SECONDS_MAX,
                                  env={**os.environ, "GTEST_FAIL_FAST": "1", "RC_PARAMS": cases})
        except subprocess.TimeoutExpired:
            return False, f"timed out: {program.name}"
        if done.returncode != 0:
            return True, program.name
    return False, program.name


def program_of(target):
    return target.partition(":")[2]


def try_mutant(builder, entry):
    """Returns (caught, details). `caught` is None if the mutant could not be evaluated."""
    texts = mutated_texts(entry)
    try:
        if "scenarios" in entry:
            return try_scenarios(builder.build(program_of(GATE), texts), entry)
        for test in entry["tests"]:
            caught, details = try_test(builder.build(program_of(test), texts))
            if caught:
                break
        return caught, details
    except mutant_build.BuildError as error:
        sys.stderr.write(str(error))
        return None, "does not build"


def try_all(entries, scratch):
    """Runs the mutants, prints their results and returns the exit code."""
    log("building the tree without a mutant, which takes minutes the first time")
    tests = sorted({test for entry in entries for test in entry.get("tests", [])})
    try:
        # A test that already fails would count every one of its mutants as caught.
        if tests:
            mutant_build.bazel(ROOT, "test", *tests)
        # This must come last: each command leaves only its own sources in Bazel's execution root.
        builder = mutant_build.builder_of(ROOT, [GATE, *tests], scratch)
    except mutant_build.BuildError as error:
        sys.stderr.write(str(error))
        log("the tree does not build or pass its tests even without a mutant")
        return 2
    outcomes = []
    for entry in entries:
        start = time.monotonic()
        caught, output = try_mutant(builder, entry)
        log(f"{entry['name']} took {time.monotonic() - start:.0f} s")
        label = {True: "caught", False: "MISSED", None: "ERROR"}[caught]
        print(f"{label:7} {entry['name']:44} {output}", flush=True)
        outcomes.append(caught)
    print(f"{outcomes.count(True)} caught, {len(outcomes) - outcomes.count(True)} not caught")
    return 2 if None in outcomes else 1 if False in outcomes else 0


def main():
    parser = argparse.ArgumentParser(prog="tools/mutants.py", description=__doc__,
                                     formatter_class=argparse.RawDescriptionHelpFormatter)
    parser.add_argument("glob", nargs="*", default=["*"],
                        help="mutant or property name patterns (* and ?; default: all)")
    parser.add_argument("--list", action="store_true", help="list the mutants without running them")
    parser.add_argument("--sample", type=int, metavar="N", help="run N randomly chosen mutants")
    parser.add_argument("--seed", type=int, default=1, help="seed for --sample (default: 1)")
    arguments = parser.parse_args()
    if arguments.sample is not None and arguments.sample < 1:
        parser.error("--sample needs a positive integer")

    entries, problems = read_entries()
    for problem in problems:
        print(f"tools/mutants.py: {problem}", file=sys.stderr)
    if problems:
        return 2
    chosen = [entry for entry in entries
              if any(fnmatch.fnmatch(name, glob) for glob in arguments.glob
                     for name in (entry["name"], *entry["fails"]))]
    if not chosen:
        print("tools/mutants.py: no matching mutant", file=sys.stderr)
        return 2
    if arguments.sample:
        chosen = random.Random(arguments.seed).sample(chosen, min(arguments.sample, len(chosen)))
    if arguments.list:
        for entry in chosen:
            print(f"{' '.join(entry['fails']):14} {entry['name']}")
        return 0

    with tempfile.TemporaryDirectory() as scratch:
        return try_all(chosen, pathlib.Path(scratch))


if __name__ == "__main__":
    sys.exit(main())
