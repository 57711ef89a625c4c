#!/usr/bin/env python3
"""Asks of each property whether its check could fail: breaks the lifecycle in one place at a time.

Each entry of mutants.toml changes one text of one file in a copy of the tree, builds it, and runs
the named scenarios or tests; the mutant is caught when every property it names is violated, or when
a test fails. Prints a line a mutant and a summary. The copy is kept between runs, so that only the
first builds everything.

Exit codes: 0 all were caught; 1 one was not; 2 an entry does not fit the tree, or does not build.
"""

import argparse
import contextlib
import fcntl
import fnmatch
import json
import os
import pathlib
import random
import shutil
import subprocess
import sys
import tempfile
import time
import tomllib

ROOT = pathlib.Path(__file__).resolve().parent.parent
ENTRIES = ROOT / "tools" / "mutants.toml"
# What is generated beside the sources, and so is not copied. The same as in .gitignore.
GENERATED = (".git", ".stopgap", "schedules", "bazel-*", "__pycache__")
# What a mutant may take for each of its scenarios: one that is wrong everywhere has no end.
SECONDS_MAX = 60
KEYS = {"name", "fails", "edit"}
EDIT_KEYS = {"file", "old", "new"}
PLACES = ("scenarios", "tests")


def read_entries(path=ENTRIES, root=ROOT):
    """Returns (entries, problems): the mutants, and what keeps each from fitting the tree."""
    entries = tomllib.loads(path.read_text())["mutant"]
    problems = []
    names = set()
    for entry in entries:
        name = entry.get("name", "?")
        places = [place for place in PLACES if place in entry]
        if set(entry) - set(PLACES) != KEYS or len(places) != 1:
            problems.append(f"{name}: needs {', '.join(sorted(KEYS))} and one of {PLACES}")
            continue
        if name in names:
            problems.append(f"{name}: stands twice")
        names.add(name)
        for edit in entry["edit"]:
            if set(edit) != EDIT_KEYS:
                # As where the next entry lacks its heading, and so changes this one.
                problems.append(f"{name}: an edit holds {', '.join(sorted(edit))}, "
                                f"not {', '.join(sorted(EDIT_KEYS))}")
                continue
            file = root / edit["file"]
            found = file.read_text().count(edit["old"]) if file.is_file() else 0
            if found != 1:
                problems.append(
                    f"{name}: its text stands {found} times in {edit['file']}, not once")
        scenarios = [one.stem for one in (root / "scenarios").rglob("*.textproto")]
        for glob in entry.get("scenarios", []):
            if not fnmatch.filter(scenarios, glob):
                problems.append(f"{name}: no scenario is called {glob}")
    return entries, problems


def say(message):
    print(f"mutants: {message}", file=sys.stderr, flush=True)


@contextlib.contextmanager
def hold(copy):
    """Keeps `copy` to this run: every clone breaks the same one, and two at once would each judge
    the other's mutant. Waits for who holds it, and says so. The lock ends with the process, however
    that ends; Bazel's server outlives it, but inherits no file.
    """
    copy.mkdir(parents=True, exist_ok=True)
    with open(copy / "lock", "a") as lock:
        try:
            fcntl.flock(lock, fcntl.LOCK_EX | fcntl.LOCK_NB)
        except BlockingIOError:
            say(f"waiting for another run to be done with {copy}; --copy takes a copy of its own")
            fcntl.flock(lock, fcntl.LOCK_EX)
        yield


def add_copy_option(parser, name):
    """Lets `parser` take --copy, which is a folder of that name beside other caches by default."""
    cache = pathlib.Path(os.environ.get("XDG_CACHE_HOME") or pathlib.Path.home() / ".cache")
    parser.add_argument("--copy", type=pathlib.Path, default=cache / "stopgap" / name,
                        help="the folder to break the copy in (default: %(default)s)")


def copy_tree(copy, root=ROOT):
    """Makes `copy` the tree as it stands; files that are equal keep their times."""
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
    """Runs Bazel in the copy. Returns its exit code and what it said."""
    done = subprocess.run(["bazel", *arguments], cwd=copy, stdout=subprocess.PIPE,
                          stderr=subprocess.STDOUT, text=True)
    return done.returncode, done.stdout


def run_gate(copy, scenarios, folder):
    """Returns the properties violated; None when the gate gives no report.

    A scenario that cannot run adds "error", and one that has no end "undecided".
    """
    violated = set()
    for number, glob in enumerate(scenarios):
        report = pathlib.Path(folder) / f"{number}.json"
        subprocess.run(
            [copy / "bazel-bin/cli/stopgap", "gate", "--quiet", glob,
             "--timeout", f"{SECONDS_MAX}s", "--json", report,
             "--schedule-dir", pathlib.Path(folder) / "schedules"],
            env={**os.environ, "STOPGAP_ROOT": str(copy)}, stdout=subprocess.DEVNULL)
        if not report.is_file():
            return None
        for scenario in json.loads(report.read_text())["gate"]["scenarios"]:
            violated.update(one["property"] for one in scenario["violations"])
            if scenario["error"]:
                violated.add("error")
            if scenario["verdict"] == "undecided":
                violated.add("undecided")
    return violated


def apply_edits(copy, entry):
    """Returns the texts as they were, by file."""
    before = {}
    for edit in entry["edit"]:
        file = copy / edit["file"]
        before.setdefault(file, file.read_text())
        file.write_text(file.read_text().replace(edit["old"], edit["new"]))
    return before


def undo_edits(before):
    for file, text in before.items():
        file.write_text(text)


def try_mutant(copy, entry):
    """Returns whether it was caught, None when that cannot be said, and what to print."""
    before = apply_edits(copy, entry)
    try:
        if "tests" in entry:
            code, said = bazel(copy, "test", "--config=release", *entry["tests"])
            if code in (0, 3):
                return code == 3, " ".join(entry["tests"])
        else:
            code, said = bazel(copy, "build", "--config=release", "//cli:stopgap")
        if code != 0:
            sys.stderr.write(said)
            return None, "does not build"
        with tempfile.TemporaryDirectory() as folder:
            violated = run_gate(copy, entry["scenarios"], folder)
    finally:
        undo_edits(before)
    if violated is None:
        return None, "the gate gives no report"
    missing = [one for one in entry["fails"] if one not in violated]
    said = " ".join(sorted(violated)) or "nothing violated"
    return not missing, f"not by {' '.join(missing)}: {said}" if missing else said


def try_all(copy, entries):
    """Returns the exit code."""
    say(f"building the copy in {copy}, which takes minutes the first time")
    copy_tree(copy)
    outcomes = []
    for entry in entries:
        start = time.monotonic()
        caught, said = try_mutant(copy, entry)
        say(f"{entry['name']} took {time.monotonic() - start:.0f} s")
        label = {True: "caught", False: "MISSED", None: "BROKEN"}[caught]
        print(f"{label:7} {entry['name']:44} {said}", flush=True)
        outcomes.append(caught)
    print(f"{outcomes.count(True)} caught, {len(outcomes) - outcomes.count(True)} not")
    return 2 if None in outcomes else 1 if False in outcomes else 0


def main():
    parser = argparse.ArgumentParser(prog="tools/mutants.py", description=__doc__,
                                     formatter_class=argparse.RawDescriptionHelpFormatter)
    parser.add_argument("glob", nargs="*", default=["*"],
                        help="which mutants, by name or by property (* and ?; default: all)")
    parser.add_argument("--list", action="store_true", help="only name them")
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
        print("tools/mutants.py: no mutant is called that", file=sys.stderr)
        return 2
    if arguments.sample:
        chosen = random.Random(arguments.seed).sample(chosen, min(arguments.sample, len(chosen)))
    if arguments.list:
        for entry in chosen:
            print(f"{' '.join(entry['fails']):14} {entry['name']}")
        return 0

    with hold(arguments.copy):
        return try_all(arguments.copy, chosen)


if __name__ == "__main__":
    sys.exit(main())
