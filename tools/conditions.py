#!/usr/bin/env python3
"""Forces each lifecycle condition to true or false and reports changes that no scenario detects.

This complements the hand-written bugs in mutants.toml. It instruments every operand of an `if`,
`while`, `? :` or logical `return` in a copy of the tree, builds once, and selects the forced
condition at run time.

A reference run of each scenario records the values that each condition takes. Constant and
unevaluated conditions are reported immediately. The rest are forced in the affected scenarios,
fastest first and with --quick, until one fails.

A miss is not always a gap: the condition may be a redundant guard or an optimization. Add cases
that must stay covered to mutants.toml.

Exit codes: 0 all caught; 1 some missed; 2 the build or a reference run failed.
"""

import argparse
import collections
import concurrent.futures
import fnmatch
import json
import os
import pathlib
import re
import subprocess
import sys
import tempfile
import time

sys.dont_write_bytecode = True
sys.path.insert(0, os.path.dirname(os.path.realpath(__file__)))
import mutants  # noqa: E402

# Files that are not instrumented.
TEST_ONLY = re.compile("_test|_benchmark|samples|fixture")
DIRECTORIES = ("dispatch", "lease", "migration", "rules", "schema", "admission")

Condition = collections.namedtuple("Condition", "number file line text")

# Prepended to each instrumented file. A header would need a dependency in every target.
PREAMBLE = """\
#ifndef STOPGAP_PROBE
#define STOPGAP_PROBE
extern "C" {
extern int stopgap_forced;
extern bool stopgap_forced_to;
extern unsigned char stopgap_seen[];
}
inline bool Probe(int number, bool value) {
  stopgap_seen[number] |= value ? 2 : 1;
  return number == stopgap_forced ? stopgap_forced_to : value;
}
#endif
"""

# Appended to main.cc. Selects the forced condition and saves the observed values (bit 0: false, bit
# 1: true). They are in shared memory because scenarios run in child processes.
FORCED = """
#include <sys/mman.h>

#include <cstdlib>
extern "C" {
int stopgap_forced = -1;
bool stopgap_forced_to = false;
alignas(4096) unsigned char stopgap_seen[%(bytes)d];
}
struct Forced {
  Forced() {
    mmap(stopgap_seen, sizeof stopgap_seen, PROT_READ | PROT_WRITE,
         MAP_SHARED | MAP_ANONYMOUS | MAP_FIXED, -1, 0);
    const char* forced = std::getenv("STOPGAP_FORCED");
    if (forced == nullptr || forced[0] == 0) return;
    stopgap_forced = std::atoi(forced + 1);
    stopgap_forced_to = forced[0] == '+';
  }
  ~Forced() {
    const char* path = std::getenv("STOPGAP_SEEN");
    if (path == nullptr) return;
    std::FILE* file = std::fopen(path, "wb");
    if (file == nullptr) return;
    std::fwrite(stopgap_seen, 1, sizeof stopgap_seen, file);
    std::fclose(file);
  }
} forced;
"""


def blank(text):
    """Blanks out comments, literals and preprocessor lines, preserving offsets."""
    pattern = re.compile(
        r'//[^\n]*|/\*.*?\*/|"(?:[^"\\\n]|\\.)*"|\'(?:[^\'\\\n]|\\.)*\'|^[ \t]*#(?:[^\n\\]|\\.)*',
        re.DOTALL | re.MULTILINE)
    return pattern.sub(
        lambda found: re.sub(r"[^\n]", "_" if found.group()[0] in "\"'" else " ", found.group()),
        text)


def end_of(code, start, ends):
    """Returns the offset of the next unbracketed character in `ends`, or unmatched bracket."""
    depth = 0
    for at in range(start, len(code)):
        if depth == 0 and code[at] in ends:
            return at
        if code[at] in "([{":
            depth += 1
        elif code[at] in ")]}":
            depth -= 1
            if depth < 0:
                return at
    return len(code)


def find_top_level(code, start, end, pattern):
    """Returns the (start, end) offsets of unbracketed matches of `pattern` in code[start:end]."""
    depth = 0
    found = []
    at = start
    while at < end:
        if code[at] in "([{":
            depth += 1
        elif code[at] in ")]}":
            depth -= 1
        elif depth == 0 and (match := re.compile(pattern).match(code, at, end)):
            found.append((match.start(), match.end()))
            at = match.end()
            continue
        at += 1
    return found


def operands(code, start, end):
    """Yields (start, end) for each operand of the logical expression in code[start:end]."""
    while start < end and code[start].isspace():
        start += 1
    while start < end and code[end - 1].isspace():
        end -= 1
    if code[start:start + 1] == "(" and end_of(code, start + 1, "") == end - 1:
        yield from operands(code, start + 1, end - 1)
        return
    marks = find_top_level(code, start, end, r"&&|\|\|")
    if not marks:
        yield start, end
        return
    for begin, stop in zip([start] + [mark[1] for mark in marks],
                           [mark[0] for mark in marks] + [end]):
        yield from operands(code, begin, stop)


def expressions(code):
    """Yields (start, end, variable declared by the `if` or None) for each logical expression."""
    for match in re.finditer(r"\b(?:if|while) \(", code):
        start, end = match.end(), end_of(code, match.end(), "")
        if semicolons := find_top_level(code, start, end, ";"):
            start = semicolons[-1][1]
        declared = find_top_level(code, start, end, r" = ")
        name = re.search(r"(\w+)\s*$", code[start:declared[0][0]]).group(1) if declared else None
        yield start, end, name
    for match in re.finditer(r"\breturn (?=\S)|\bbool \w+ = ", code):
        start, end = match.end(), end_of(code, match.end(), ";")
        ternary = find_top_level(code, start, end, r"\?")
        if ternary:
            yield start, ternary[0][0], None
        elif find_top_level(code, start, end, r"&&|\|\|"):
            yield start, end, None


def number_conditions(text, file, first):
    """Returns (instrumented text, conditions), numbering the conditions from `first`."""
    code = blank(text)
    inserts = []  # (position, order, what)
    found = []
    seen = set()
    for start, end, name in expressions(code):
        parts = [(end, end)] if name else operands(code, start, end)
        for begin, stop in parts:
            if (begin, stop) in seen or code[begin:stop].strip() in ("true", "false"):
                continue
            seen.add((begin, stop))
            number = first + len(found)
            shown = " ".join(text[start if name else begin:stop].split())
            found.append(Condition(number, file, text.count("\n", 0, begin) + 1, shown))
            if name:
                inserts.append((end, 0, f"; Probe({number}, static_cast<bool>({name}))"))
                continue
            # If two operands share a boundary, the longer one wraps the shorter.
            inserts.append((begin, -(stop - begin), f"Probe({number}, static_cast<bool>("))
            inserts.append((stop, -1 / (stop - begin), "))"))
    # An instrumented function cannot be constexpr.
    for match in re.finditer(r"^constexpr (?=[^=;{]*\()", code, re.MULTILINE):
        body = code.find("{", match.end())
        if any(body < at < end_of(code, body + 1, "") for at, _, _ in inserts):
            inserts.append((match.start(), 0, "inline /*"))
            inserts.append((match.end(), 0, "*/ "))
    # Insert back to front, so that the remaining offsets stay valid.
    for at, _, what in sorted(inserts, key=lambda one: one[:2], reverse=True):
        text = text[:at] + what + text[at:]
    return (PREAMBLE + text if found else text), found


def instrument(copy):
    """Instruments the lifecycle sources in `copy` and returns their conditions."""
    conditions = []
    for directory in DIRECTORIES:
        for path in sorted((copy / "lifecycle" / directory).iterdir()):
            file = str(path.relative_to(copy))
            if not path.name.endswith((".cc", ".h")) or TEST_ONLY.search(path.name):
                continue
            text, found = number_conditions(path.read_text(), file, len(conditions))
            path.write_text(text)
            conditions += found
    main = copy / "cli" / "main.cc"
    main.write_text(main.read_text() + FORCED % {"bytes": (len(conditions) // 4096 + 1) * 4096})
    return conditions


class Runner:
    """Runs scenarios with the instrumented binary."""

    def __init__(self, copy, directory, seconds_max):
        self.copy, self.directory, self.seconds_max = copy, pathlib.Path(directory), seconds_max

    def run(self, scenarios, *options, forced=""):
        """Returns (failure description or None, bitmask of observed values per condition)."""
        mark = scenarios[0] + forced
        seen, report = self.directory / f"{mark}.seen", self.directory / f"{mark}.json"
        done = subprocess.run(
            [self.copy / "bazel-bin/cli/stopgap", "gate", "--quiet", "--parallel", "1", *options,
             *scenarios,
             "--timeout", f"{self.seconds_max}s", "--json", report,
             "--schedule-dir", self.directory / "schedules"],
            env={**os.environ, "STOPGAP_ROOT": str(self.copy), "STOPGAP_SEEN": str(seen),
                 "STOPGAP_FORCED": forced}, stdout=subprocess.DEVNULL, stderr=subprocess.DEVNULL)
        values = seen.read_bytes() if seen.is_file() else b""
        why = None
        if done.returncode != 0:
            why = (first_failure(json.loads(report.read_text())["gate"]) if report.is_file()
                   else "a crash")
        for path in (seen, report):
            path.unlink(missing_ok=True)
        return why, values


def first_failure(report):
    """Describes the first failure in a gate report."""
    for one in report["scenarios"]:
        how = (" ".join(sorted({broken["property"] for broken in one["violations"]}))
               or one["error"] or "; ".join(one["unreached"]))
        if how or one["verdict"] == "unreadable":
            return f"{one['scenario']}: {how}"
    return "the canary" if not report["canary"]["caught"] else "a limit was reached"


def run_references(runner, scenarios, jobs):
    """Returns {scenario: (seconds, observed values)} with nothing forced, or None on failure."""
    def one(scenario):
        start = time.monotonic()
        why, seen = runner.run([scenario])
        return scenario, why, time.monotonic() - start, seen

    found = {}
    with concurrent.futures.ThreadPoolExecutor(jobs) as pool:
        for scenario, why, seconds, seen in pool.map(one, scenarios):
            if why:
                mutants.log(f"reference run failed: {why}")
                return None
            found[scenario] = seconds, seen
    return found


def force(runner, condition, value, found, at_most):
    """Forces `condition` to `value` and returns the resulting failure, or None if undetected."""
    other = 1 if value else 2
    changed = sorted((seconds, scenario) for scenario, (seconds, seen) in found.items()
                     if seen[condition.number] & other)
    changed = [scenario for _, scenario in changed[:at_most]]
    # Small batches amortize process startup and still stop early; most fail in the first.
    while changed:
        now, changed = changed[:4], changed[4:]
        why, _ = runner.run(now, "--quick", forced=f"{'+' if value else '-'}{condition.number}")
        if why:
            return why
    return None


def check_all(copy, arguments):
    mutants.copy_tree(copy)
    # Instrument every file, so that a different selection needs no rebuild.
    conditions = [condition for condition in instrument(copy)
                  if any(fnmatch.fnmatch(condition.file, glob) for glob in arguments.glob)]
    if not conditions:
        mutants.log("no matching file contains a condition")
        return 2
    mutants.log(f"{len(conditions)} conditions; building the copy in {copy}")
    code, output = mutants.bazel(copy, "build", "--config=release", "//cli:stopgap")
    if code != 0:
        sys.stderr.write(output)
        return 2
    scenarios = sorted(path.stem for path in (copy / "scenarios").rglob("*.textproto")
                       if fnmatch.fnmatch(path.stem, arguments.scenario))
    missed = 0
    with tempfile.TemporaryDirectory() as directory:
        runner = Runner(copy, directory, mutants.SECONDS_MAX)
        found = run_references(runner, scenarios, arguments.jobs)
        if found is None:
            return 2
        both = collections.Counter()
        for _, seen in found.values():
            for condition in conditions:
                both[condition.number] |= seen[condition.number]
        to_force = []
        for condition in conditions:
            for value in (True, False):
                if both[condition.number] & (1 if value else 2):
                    to_force.append((condition, value))
                elif both[condition.number]:
                    missed += 1
                    print(f"always {str(value).lower():5} {condition.file}:{condition.line}: "
                          f"{condition.text}", flush=True)
            if not both[condition.number]:
                missed += 1
                print(f"unevaluated  {condition.file}:{condition.line}: {condition.text}",
                      flush=True)
        mutants.log(f"forcing {len(to_force)}")

        def one(case):
            return *case, force(runner, *case, found, arguments.at_most)

        with concurrent.futures.ThreadPoolExecutor(arguments.jobs) as pool:
            for count, (condition, value, caught) in enumerate(pool.map(one, to_force), start=1):
                place = f"{condition.file}:{condition.line}: {condition.text}"
                if caught is None:
                    missed += 1
                    print(f"MISSED {str(value).lower():5} {place}", flush=True)
                elif arguments.verbose:
                    print(f"caught {str(value).lower():5} {place}  [{caught}]", flush=True)
                if count % 100 == 0:
                    mutants.log(f"{count} of {len(to_force)}")
    print(f"{len(conditions)} conditions, {len(to_force)} forced, {missed} make no difference")
    return 1 if missed else 0


def main():
    parser = argparse.ArgumentParser(prog="tools/conditions.py", description=__doc__,
                                     formatter_class=argparse.RawDescriptionHelpFormatter)
    parser.add_argument("glob", nargs="*", default=["*"],
                        help="source files to check (default: all of lifecycle/ but api/)")
    parser.add_argument("--scenario", default="*", help="only these scenarios (default: all)")
    parser.add_argument("--at-most", type=int, default=24, metavar="N",
                        help="maximum scenarios per condition (default: %(default)s)")
    parser.add_argument("--jobs", type=int, default=os.cpu_count(), help="number of parallel runs")
    parser.add_argument("--verbose", action="store_true", help="also list caught conditions")
    mutants.add_copy_option(parser, "conditions")
    arguments = parser.parse_args()
    with mutants.lock_copy(arguments.copy):
        return check_all(arguments.copy, arguments)


if __name__ == "__main__":
    sys.exit(main())
