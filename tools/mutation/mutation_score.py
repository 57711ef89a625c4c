#!/usr/bin/env python3
"""Measures the share of mechanically generated lifecycle bugs that violate a property.

Draws a random sample of the mutants of mutation_sites.py, and builds them all into one
program, each behind a run-time switch. Each scenario runs once without a mutant, to find the
mutants that would affect it. Each mutant then runs in those scenarios, up to its first violation.
Only `--effort 0` adds the gate's extra crash to their fault bounds. The tree is not changed.
During a run, do not edit it or use Bazel in it.

Prints the score with and without the what-if scripts, and the mutants that violate no property:

  crash, set-up failure, missed goal   the gate fails, but names no property
  effort limit     affected scenarios remained, so the score is a lower bound
  undetected       every affected scenario passes
  no effect seen   a value changes, but no call of a rerun pass does
  not reached      no value changes in any scenario
  equivalent       listed in tools/mutation/equivalent_mutants.toml, and left out of the score

Exit codes: 0 the score is at least --score-min; 1 it is lower; 2 bad input, or the build or an
unmutated run failed.
"""

import argparse
import collections
import concurrent.futures
import dataclasses
import fnmatch
import math
import os
import pathlib
import subprocess
import sys
import tempfile
import tomllib

import mutant_build
import mutants
import mutation_sites

RUNNER = "//tools/mutation:run_mutant"
EQUIVALENT = mutants.ROOT / "tools/mutation/equivalent_mutants.toml"
# These small scenarios kill many mutants, which then need not be observed in the others.
FIRST_SCENARIOS = "*-from-start"
# The cost of starting a process and setting up a scenario, in passes.
START_PASSES = 300
# Gate failures that are not kills, by the fact that run_mutant prints.
OTHER_FAILURES = {"crash": "crash", "setup": "set-up failure", "unreached": "missed goal"}
# The property that a failing what-if script violates.
WHAT_IF_PROPERTY = "edited-states-follow-the-rules"

Reference = collections.namedtuple("Reference", "states passes")


class Failure(Exception):
    """The measurement cannot be made."""


@dataclasses.dataclass
class Case:
    """The progress of one mutant."""
    number: int
    mutant: mutation_sites.Mutant
    # The untried scenarios that it infects, each with the shapes of the passes that it changes.
    pending: dict = dataclasses.field(default_factory=dict)
    tried_shapes: collections.Counter = dataclasses.field(default_factory=collections.Counter)
    tried: int = 0
    passes: int = 0
    killed_by: str = ""  # Without the what-if scripts.
    fails_a_script: bool = False
    failures: set = dataclasses.field(default_factory=set)

    def outcome(self):
        if self.killed_by:
            return "killed"
        if self.fails_a_script:
            return "killed only by a script"
        if self.failures:
            return min(self.failures)
        if any(self.pending.values()):
            return "effort limit"
        if self.tried_shapes:
            return "undetected"
        return "no effect seen" if self.pending or self.tried else "not reached"


def is_first(scenario):
    return fnmatch.fnmatch(scenario.stem, FIRST_SCENARIOS)


def build(builder, candidates, count):
    """Builds the first `count` candidates that compile, and returns (program, their cases)."""
    # Spares replace ill-formed mutants without changing, and so rebuilding, other files.
    numbered = dict(enumerate(candidates[:count + count // 20 + 2], start=1))

    def instrument(numbers):
        by_file = collections.defaultdict(dict)
        for number in numbers:
            by_file[numbered[number].file][number] = numbered[number]
        return {file: mutation_sites.instrument((mutants.ROOT / file).read_text(), own)
                for file, own in by_file.items()}

    lines = {number: [(one.file, one.line, one.last_line)] for number, one in numbered.items()}
    program, built = builder.build_switched(RUNNER, lines, instrument)
    for number in sorted(numbered.keys() - built):
        mutants.log(f"does not compile: {describe(numbered[number])}")
    return program, [Case(number, numbered[number]) for number in built[:count]]


def run_scenario(program, scenario, *arguments):
    """Returns the output of run_mutant as {first word: [rest of each line]}."""
    done = subprocess.run([program, scenario, *map(str, arguments)],
                          capture_output=True, text=True, errors="replace")
    facts = {"crash": [done.stderr]} if done.returncode else {}
    for line in done.stdout.splitlines():
        word, _, rest = line.partition(" ")
        facts.setdefault(word, []).append(rest)
    return facts


class Campaign:
    """Runs cases. `run` is run_scenario without its first argument; `effort` is in passes."""

    def __init__(self, run, effort):
        self.run, self.effort = run, effort
        self.references = {}

    def observe(self, scenario, cases):
        """Runs a scenario unmutated, and adds it to the cases that it would infect."""
        by_number = {str(case.number): case for case in cases}
        facts = self.run(scenario, "observe", *by_number)
        for word in ("violated", *OTHER_FAILURES):
            if word in facts:
                raise Failure(f"{scenario.stem} fails without a mutant: {word} {facts[word][0]}")
        self.references[scenario] = Reference(int(facts["states"][0]), int(facts["passes"][0]))
        for number in facts.get("infected", []):
            by_number[number].pending[scenario] = set()
        for number, shape in map(str.split, facts.get("effect", [])):
            by_number[number].pending[scenario].add(sys.intern(shape))

    def next_scenario(self, case):
        """Returns the scenario with the most untried effects for its cost, or None."""
        def promise(scenario):
            cost = START_PASSES + self.references[scenario].passes
            novelty = sum(4096 >> 4 * case.tried_shapes[shape] for shape in case.pending[scenario])
            return novelty / cost, -cost, scenario

        if case.killed_by or case.passes >= self.effort:
            return None
        # Effects are sampled, and not at all in what-if scripts, which the first scenarios hold.
        return max((scenario for scenario, shapes in case.pending.items()
                    if shapes or is_first(scenario) or self.effort == math.inf),
                   key=promise, default=None)

    def attack(self, case):
        """Runs the mutant until it is killed, or its scenarios or its effort are used up."""
        while scenario := self.next_scenario(case):
            # A mutant's state space may be unbounded.
            states_max = 2 * self.references[scenario].states + 500
            facts = self.run(scenario, "enable", case.number, states_max)
            if facts.get("violated") == [WHAT_IF_PROPERTY]:
                case.fails_a_script = True
                facts = self.run(scenario, "enable", case.number, states_max, "--no-what-if")
            case.tried += 1
            case.tried_shapes.update(case.pending.pop(scenario))
            case.passes += START_PASSES + int(facts.get("passes", [10 * START_PASSES])[0])
            case.failures.update(name for word, name in OTHER_FAILURES.items() if word in facts)
            if "violated" in facts:
                case.killed_by = f"{facts['violated'][0]} in {scenario.stem}"
        mutants.log(f"{case.number} {describe(case.mutant)}: {case.outcome()} "
                    f"({case.killed_by or f'{case.tried} scenarios'})")

    def measure(self, scenarios, cases, jobs):
        first = [one for one in scenarios if is_first(one)]
        with concurrent.futures.ThreadPoolExecutor(jobs) as pool:
            for group in (first, [one for one in scenarios if one not in first]):
                if alive := [case for case in cases if not case.killed_by]:
                    mutants.log(f"observing {len(alive)} mutants in {len(group)} scenarios")
                    list(pool.map(lambda scenario: self.observe(scenario, alive), group))
                    list(pool.map(self.attack, alive))


def describe(mutant):
    text = mutant.text if len(mutant.text) <= 70 else mutant.text[:67] + "..."
    return f"`{mutant.id}`, line {mutant.line}: `{text}` → {mutant.edit.change}"


def report(cases, equivalent):
    """Returns (score in percent, Markdown). `equivalent` holds IDs; a kill overrides it."""
    groups = collections.defaultdict(list)
    for case in cases:
        excused = case.mutant.id in equivalent and not (case.killed_by or case.fails_a_script)
        groups["equivalent" if excused else case.outcome()].append(case.mutant)
    unscripted = len(groups.pop("killed", []))
    killed = unscripted + sum(case.fails_a_script and not case.killed_by for case in cases)
    counted = len(cases) - len(groups.get("equivalent", []))
    score = 100 * killed / counted if counted else 100
    lines = [f"Killed {killed} of {counted} non-equivalent mutants: {score:.1f} %.",
             f"Without the what-if scripts: {unscripted}, "
             f"{100 * unscripted / counted if counted else 100:.1f} %."]
    for outcome, group in sorted(groups.items()):
        lines += ["", f"### {outcome.capitalize()} ({len(group)})", ""]
        lines += sorted(f"- {describe(mutant)}" for mutant in group)
    return score, "\n".join(lines)


def select(root, arguments):
    """Returns the mutants that match the globs, in the order of the seed."""
    found = [one for one in mutation_sites.find_mutants(root)
             if any(fnmatch.fnmatch(one.id, glob) for glob in arguments.glob)]
    if not found:
        raise Failure("no mutant matches; --list shows the IDs")
    return mutation_sites.shuffled(found, arguments.seed)


def score_sample(arguments, scratch):
    candidates = select(mutants.ROOT, arguments)
    scenarios = sorted((mutants.ROOT / "scenarios").rglob(f"{arguments.scenario}.textproto"))
    if not scenarios:
        raise Failure(f"no scenario matches {arguments.scenario}")
    mutants.log("building, which takes minutes the first time")
    builder = mutant_build.builder_of(mutants.ROOT, [RUNNER], scratch, arguments.jobs)
    program, cases = build(builder, candidates, arguments.sample)
    bound = [] if arguments.effort else ["--extra-crash"]
    campaign = Campaign(lambda *run: run_scenario(program, *run, *bound),
                        arguments.effort or math.inf)
    campaign.measure(scenarios, cases, arguments.jobs)
    score, text = report(cases, tomllib.loads(EQUIVALENT.read_text()))
    print(f"Seed {arguments.seed}, {len(cases)} of {len(candidates)} mutants, "
          f"{len(scenarios)} scenarios, effort {arguments.effort or 'unlimited'}.\n{text}")
    return 0 if score >= arguments.score_min else 1


def main():
    parser = argparse.ArgumentParser(prog="tools/mutation/mutation_score.py", description=__doc__,
                                     formatter_class=argparse.RawDescriptionHelpFormatter)
    parser.add_argument("glob", nargs="*", default=["*"],
                        help="mutant IDs to draw from, such as 'lease/*' (default: all)")
    for name, default, text in (
            ("--seed", 1, "selects the sample"),
            ("--sample", 200, "number of mutants"),
            ("--effort", 12000, "passes after which a mutant starts no scenario; 0 is unlimited"),
            ("--score-min", 0, "fail below this percentage"),
            ("--jobs", os.cpu_count(), "number of parallel runs")):
        parser.add_argument(name, type=int, default=default, metavar="N",
                            help=f"{text} (default: %(default)s)")
    parser.add_argument("--scenario", default="*", help="only these scenarios (default: all)")
    parser.add_argument("--list", action="store_true", help="print the sample and exit")
    arguments = parser.parse_args()
    if min(arguments.sample, arguments.jobs) < 1 or arguments.effort < 0:
        parser.error("--sample and --jobs must be positive, and --effort not negative")
    try:
        if arguments.list:
            print(*map(describe, select(mutants.ROOT, arguments)[:arguments.sample]), sep="\n")
            return 0
        with tempfile.TemporaryDirectory() as scratch:
            return score_sample(arguments, pathlib.Path(scratch))
    except (Failure, mutant_build.BuildError) as failure:
        mutants.log(str(failure))
        return 2


if __name__ == "__main__":
    sys.exit(main())
