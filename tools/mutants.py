#!/usr/bin/env python3
"""Mutation testing: checks that the properties detect deliberate lifecycle bugs.

Applies each entry of mutants.toml to a copy of the tree, builds it and runs the entry's scenarios
or tests. A mutant is caught if all its listed properties are violated or a test fails. A
time-out is no catch. The copy is reused, so only the first run needs a full build.

Exit codes: 0 all caught; 1 a mutant was missed; 2 an entry does not apply or build.
"""

import argparse
import contextlib
import fcntl
import fnmatch
import json
import os
import pathlib
import random
import re
import shutil
import subprocess
import sys
import tempfile
import time
import tomllib

ROOT = pathlib.Path(__file__).resolve().parent.parent
ENTRIES = ROOT / "tools" / "mutants.toml"
# Generated paths that are not copied. Keep in sync with .gitignore.
GENERATED = (".git", ".stopgap", "schedules", "bazel-*", "__pycache__")
GATE = "//cli/gate:stopgap-gate"
# Time limit per scenario, because a mutant's state space may be unbounded.
SECONDS_MAX = 60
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


@contextlib.contextmanager
def lock_copy(copy):
    """Locks `copy`, which all checkouts share, waiting for any other run to finish.

    The lock is released when the process exits; the Bazel server does not inherit it.
    """
    copy.mkdir(parents=True, exist_ok=True)
    with open(copy / "lock", "a") as lock:
        try:
            fcntl.flock(lock, fcntl.LOCK_EX | fcntl.LOCK_NB)
        except BlockingIOError:
            log(f"waiting for another run to release {copy}; use --copy for a separate directory")
            fcntl.flock(lock, fcntl.LOCK_EX)
        yield


def add_copy_option(parser, name):
    """Adds --copy to `parser`, defaulting to stopgap/`name` in the user's cache directory."""
    cache = pathlib.Path(os.environ.get("XDG_CACHE_HOME") or pathlib.Path.home() / ".cache")
    parser.add_argument("--copy", type=pathlib.Path, default=cache / "stopgap" / name,
                        help="directory for the mutated copy (default: %(default)s)")


def copy_tree(copy, root=ROOT):
    """Copies the source tree to `copy`, preserving timestamps."""
    ignored = shutil.ignore_patterns(*GENERATED)
    names = sorted(path.name for path in root.iterdir())
    for name in names:
        source, target = root / name, copy / name
        if ignored(root, [name]):
            continue
        if source.is_file():
            shutil.copy2(source, target)
            continue
        shutil.rmtree(target, ignore_errors=True)
        shutil.copytree(source, target, ignore=ignored)


def bazel(copy, *arguments):
    """Runs Bazel in `copy` and returns (exit code, output)."""
    done = subprocess.run(["bazel", *arguments], cwd=copy, stdout=subprocess.PIPE,
                          stderr=subprocess.STDOUT, text=True)
    return done.returncode, done.stdout


def run_gate(copy, scenarios, directory, design="current", enough=None):
    """Returns the set of violated properties, or None if the gate wrote no report.

    A scenario that cannot run adds "error", and one that reaches a limit adds "undecided". Skips
    the remaining globs once all properties in `enough` are violated.
    """
    violated = set()
    for number, glob in enumerate(scenarios):
        report = pathlib.Path(directory) / f"{number}.json"
        subprocess.run(
            [copy / "bazel-bin/cli/gate/stopgap-gate", "gate", "--quiet", glob, "--design", design,
             "--timeout", f"{SECONDS_MAX}s", "--json", report,
             "--schedule-dir", pathlib.Path(directory) / "schedules"],
            env={**os.environ, "STOPGAP_ROOT": str(copy)}, stdout=subprocess.DEVNULL)
        if not report.is_file():
            return None
        for scenario in json.loads(report.read_text())["gate"]["scenarios"]:
            violated.update(one["property"] for one in scenario["violations"])
            if scenario["error"]:
                violated.add("error")
            if scenario["verdict"] == "undecided":
                violated.add("undecided")
        if enough and violated.issuperset(enough):
            break
    return violated


def apply_edits(copy, entry):
    """Applies a mutant's edits and returns {file: original text}."""
    before = {}
    for edit in entry["edit"]:
        file = copy / edit["file"]
        before.setdefault(file, file.read_text())
        file.write_text(file.read_text().replace(edit["old"], edit["new"]))
    return before


def undo_edits(before):
    for file, text in before.items():
        file.write_text(text)


def verdict_of_tests(tests, output):
    """Returns (caught, details) from the summary of `bazel test`.

    Bazel's exit code does not distinguish a failure from a time-out, which a busy machine can cause
    without any bug.
    """
    statuses = set(re.findall(r"^//\S+ +(?:\(.*\) )?(FAILED|TIMEOUT) in ", output, re.MULTILINE))
    if statuses == {"TIMEOUT"}:
        return False, f"timed out: {' '.join(tests)}"
    return "FAILED" in statuses, " ".join(tests)


def try_mutant(copy, entry):
    """Returns (caught, details). `caught` is None if the mutant could not be evaluated."""
    before = apply_edits(copy, entry)
    try:
        if "tests" in entry:
            code, output = bazel(copy, "test", "--config=mutants", *entry["tests"])
            if code in (0, 3):
                return verdict_of_tests(entry["tests"], output)
        else:
            code, output = bazel(copy, "build", "--config=mutants", GATE)
        if code != 0:
            sys.stderr.write(output)
            return None, "does not build"
        with tempfile.TemporaryDirectory() as directory:
            violated = run_gate(copy, entry["scenarios"], directory, entry.get("design", "current"),
                                enough=entry["fails"])
    finally:
        undo_edits(before)
    if violated is None:
        return None, "the gate wrote no report"
    missing = [one for one in entry["fails"] if one not in violated]
    output = " ".join(sorted(violated)) or "nothing violated"
    return not missing, f"not by {' '.join(missing)}: {output}" if missing else output


def try_all(copy, entries):
    """Runs the mutants, prints their results and returns the exit code."""
    log(f"building the copy in {copy}, which takes minutes the first time")
    copy_tree(copy)
    # A test that already fails would count every one of its mutants as caught.
    tests = sorted({test for entry in entries for test in entry.get("tests", [])})
    code, output = bazel(copy, "test" if tests else "build", "--config=mutants", GATE,
                         *tests)
    if code != 0:
        sys.stderr.write(output)
        log("the tree does not build or pass its tests even without a mutant")
        return 2
    outcomes = []
    for entry in entries:
        start = time.monotonic()
        caught, output = try_mutant(copy, entry)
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
    add_copy_option(parser, "mutants")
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

    with lock_copy(arguments.copy):
        return try_all(arguments.copy, chosen)


if __name__ == "__main__":
    sys.exit(main())
