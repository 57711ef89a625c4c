#!/usr/bin/env python3
"""Finds the smallest part of a change to lifecycle/ that makes a schedule fail.

This is `./stopgap replay SCHEDULE --blame BASE`. It builds the gate with parts of the diff between
BASE and the work tree undone, and replays the schedule on each. A part that does not build, or that
diverges from the schedule, counts as not failing. Protos and all code outside lifecycle/ stay as
they are. The work tree is only read.

Exit codes: 1 it has found the lines; 0 the schedule does not fail; 2 invalid input, or the diff is
not the cause; 125 the work tree diverges from the schedule.
"""

import argparse
import json
import os
import pathlib
import signal
import subprocess
import sys
import tempfile

import diff_hunks
import mutant_build

ROOT = pathlib.Path(__file__).resolve().parents[2]
GATE = "//gate/cli:stopgap-gate"
# A part of a diff may loop forever.
REPLAY_SECONDS_MAX = 300
FAILED, USAGE = 1, 2


def shortest_failing_prefixes(parts, fails):
    """Returns some of `parts` that fail together, with about log2(n) trials for each.

    All of them must fail together, and none must not. Neighbours in `parts` stay together in most
    trials, so that few units are compiled again.
    """
    needed, rest = [], list(parts)
    while rest and not fails(needed):
        passing, failing = 0, len(rest)  # Lengths of prefixes of `rest`.
        while failing - passing > 1:
            middle = (passing + failing) // 2
            if fails(rest[:middle] + needed):
                failing = middle
            else:
                passing = middle
        needed, rest = [rest[failing - 1], *needed], rest[:failing - 1]
    return needed


def delta_debug(parts, fails):
    """Returns some of `parts` that fail together, and that do not without any one of them.

    See: Zeller and Hildebrandt, Simplifying and Isolating Failure-Inducing Input (2002), ddmin.
    """
    count = 2
    while len(parts) > 1:
        chunks = [parts[len(parts) * at // count:len(parts) * (at + 1) // count]
                  for at in range(count)]
        complements = [[part for part in parts if part not in chunk] for chunk in chunks]
        if chunk := next(filter(fails, chunks), None):
            parts, count = chunk, 2
        elif complement := next(filter(fails, complements), None):
            parts, count = complement, max(count - 1, 2)
        elif count < len(parts):
            count = min(2 * count, len(parts))
        else:
            break
    return parts


def smallest_failing(diff, fails):
    """Returns the fewest suspects of `diff` for which `fails` is true."""
    def groups_fail(some):
        return fails([hunk for group in some for hunk in group])

    # A prefix that does not build can make an innocent group look needed.
    needed = delta_debug(shortest_failing_prefixes(diff.groups(), groups_fail), groups_fail)
    hunks = [hunk for group in needed for hunk in group]
    # Delta debugging undoes only neighbours together, but the hunks of a renaming lie apart.
    for renaming in diff.renamings(hunks):
        if fails(rest := [hunk for hunk in hunks if hunk not in renaming]):
            hunks = rest
    return delta_debug(hunks, fails)


def replay(program, arguments, scratch):
    """Returns the exit code, the violated properties and holes, and the output."""
    result = scratch / "result.json"
    result.unlink(missing_ok=True)
    try:
        done = subprocess.run([program, "replay", *arguments, "--json", result], check=False,
                              env=os.environ | {"STOPGAP_ROOT": str(ROOT)}, capture_output=True,
                              text=True, timeout=REPLAY_SECONDS_MAX)
    except subprocess.TimeoutExpired:
        return USAGE, set(), f"the replay did not end within {REPLAY_SECONDS_MAX} s\n"
    if done.returncode != FAILED:
        return done.returncode, set(), done.stdout + done.stderr
    report = json.loads(result.read_text())["replay"]
    return FAILED, {*report["violated"], *report["holes"]}, done.stdout


class Trials:
    """Builds and replays parts of a diff, each only once."""

    def __init__(self, diff, builder, arguments, wanted):
        self.diff, self.builder, self.arguments, self.wanted = diff, builder, arguments, wanted
        self.results = {frozenset(diff.suspects): "fails"}

    def result_of(self, hunks):
        key = frozenset(hunks)
        if key not in self.results:
            self.results[key] = self.run(key)
            print(f"stopgap: with {len(key)} of {len(self.diff.suspects)} hunks, it "
                  f"{self.results[key]}", file=sys.stderr)
        return self.results[key]

    def fails(self, hunks):
        return self.result_of(hunks) == "fails"

    def run(self, hunks):
        try:
            program = self.builder.build(GATE, self.diff.texts_with(hunks))
        except mutant_build.BuildError:
            return "does not build"
        code, violated, _ = replay(program, self.arguments, self.builder.scratch)
        program.unlink()
        if violated & self.wanted:
            return "fails"
        return {0: "passes", 4: "passes", 1: "fails in another way"}.get(code, "diverges")


def give_up(message):
    print(f"stopgap: {message}", file=sys.stderr)
    return USAGE


def blame(options, scratch):
    diff = diff_hunks.Diff.read(ROOT, options.base)
    if not diff.suspects:
        return give_up(f"the C++ code of lifecycle/ does not differ from {options.base}")
    builder = mutant_build.builder_of(ROOT, [GATE], scratch, os.cpu_count())
    builder.options = ["-Og"]  # It compiles a third faster.
    arguments = [options.schedule, *(["--design", options.design] if options.design else [])]
    code, violated, output = replay(builder.build(GATE, {}), arguments, scratch)
    if code != FAILED:
        print(output.splitlines()[-1])
        return code
    saved = diff_hunks.saved_property(options.schedule)
    trials = Trials(diff, builder, arguments, violated & {saved} or violated)
    if trials.fails([]):
        return give_up(f"the schedule also fails with lifecycle/ as it is in {options.base}, so "
                       "the cause is older, in a proto or outside lifecycle/")
    guilty = diff.with_definitions(smallest_failing(diff, trials.fails))
    print(f"{len(guilty)} of the {len(diff.hunks)} hunks in lifecycle/ since {options.base} "
          f"{'makes' if len(guilty) == 1 else 'together make'} the schedule violate "
          f"{', '.join(sorted(trials.wanted))}:")
    for hunk in guilty:
        print("\n" + diff.text_of(hunk), end="")
    if (without := trials.result_of([])) != "passes":
        print(f"\nWithout any hunk, it {without}, so some of these may only be needed to get "
              "that far.")
    return FAILED


def run(options):
    try:
        with tempfile.TemporaryDirectory(prefix="stopgap-blame-") as scratch:
            return blame(options, pathlib.Path(scratch))
    except subprocess.CalledProcessError as error:
        return give_up(f"Git cannot compare with {options.base}: {error.stderr.strip()}")
    except mutant_build.BuildError as error:
        return give_up(f"the work tree does not build:\n{error}")
    except KeyboardInterrupt:
        return give_up("interrupted")


def main():
    parser = argparse.ArgumentParser(description=__doc__,
                                     formatter_class=argparse.RawDescriptionHelpFormatter)
    parser.add_argument("schedule")
    parser.add_argument("base", help="a Git revision on which the schedule does not fail")
    parser.add_argument("--design")
    signal.signal(signal.SIGTERM, signal.default_int_handler)  # To delete the scratch directory.
    return run(parser.parse_args())


if __name__ == "__main__":
    sys.exit(main())
