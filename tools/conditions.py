#!/usr/bin/env python3
"""Forces each condition of the lifecycle, one at a time, and names those that no scenario misses.

mutants.toml holds mistakes that somebody thought of; this asks about every condition there is.
Each operand of an `if`, a `while`, a `? :` and a logical `return` gets a number, in a copy of the
tree that is built once; the program is then told which one is to be always true, or always false.

First every scenario runs undisturbed, to learn which conditions it asks and what they say. A value
that a condition never has anywhere is reported at once: nothing depends on it. Each other one is
forced in the scenarios that it changes, the short ones first and each at a glance (--quick), until
one fails.

Some of what is left is no gap: a second guard may hold, or the condition may only save work. What
is to be kept caught belongs in mutants.toml.

Exit codes: 0 all were caught; 1 some were not; 2 the copy does not build, or a scenario fails as it
is.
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

# What only tests use.
OF_TESTS = re.compile("_test|_benchmark|scene|samples|fixture")
FOLDERS = ("dispatch", "lease", "migration", "rules", "schema", "admission")

Condition = collections.namedtuple("Condition", "number file line text")

# Before each file that is changed. No header of its own: every target would have to name it.
ASKED = """\
#ifndef STOPGAP_ASKED
#define STOPGAP_ASKED
extern "C" {
extern int stopgap_forced;
extern bool stopgap_forced_to;
extern unsigned char stopgap_said[];
}
inline bool Asked(int number, bool value) {
  stopgap_said[number] |= value ? 2 : 1;
  return number == stopgap_forced ? stopgap_forced_to : value;
}
#endif
"""

# At the end of the program's main file: which condition is forced, and what each one said.
# Scenarios run in processes of their own, so that is kept in memory that they share.
FORCED = """
#include <sys/mman.h>

#include <cstdlib>
extern "C" {
int stopgap_forced = -1;
bool stopgap_forced_to = false;
alignas(4096) unsigned char stopgap_said[%(bytes)d];
}
struct Forced {
  Forced() {
    mmap(stopgap_said, sizeof stopgap_said, PROT_READ | PROT_WRITE,
         MAP_SHARED | MAP_ANONYMOUS | MAP_FIXED, -1, 0);
    const char* forced = std::getenv("STOPGAP_FORCED");
    if (forced == nullptr || forced[0] == 0) return;
    stopgap_forced = std::atoi(forced + 1);
    stopgap_forced_to = forced[0] == '+';
  }
  ~Forced() {
    const char* path = std::getenv("STOPGAP_SAID");
    if (path == nullptr) return;
    std::FILE* file = std::fopen(path, "wb");
    if (file == nullptr) return;
    std::fwrite(stopgap_said, 1, sizeof stopgap_said, file);
    std::fclose(file);
  }
} forced;
"""


def blank(text):
    """`text` without what comments and literals say, every position kept."""
    pattern = re.compile(
        r'//[^\n]*|/\*.*?\*/|"(?:[^"\\\n]|\\.)*"|\'(?:[^\'\\\n]|\\.)*\'|^[ \t]*#(?:[^\n\\]|\\.)*',
        re.DOTALL | re.MULTILINE)
    return pattern.sub(
        lambda found: re.sub(r"[^\n]", "_" if found.group()[0] in "\"'" else " ", found.group()),
        text)


def end_of(code, start, ends):
    """The first position from `start` where one of `ends` stands outside all brackets."""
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


def top(code, start, end, pattern):
    """The matches of `pattern` between `start` and `end` that stand outside all brackets."""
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
    """The operands of the logical expression between `start` and `end`, as (start, end)."""
    while start < end and code[start].isspace():
        start += 1
    while start < end and code[end - 1].isspace():
        end -= 1
    if code[start:start + 1] == "(" and end_of(code, start + 1, "") == end - 1:
        yield from operands(code, start + 1, end - 1)
        return
    marks = top(code, start, end, r"&&|\|\|")
    if not marks:
        yield start, end
        return
    for begin, stop in zip([start] + [mark[1] for mark in marks],
                           [mark[0] for mark in marks] + [end]):
        yield from operands(code, begin, stop)


def expressions(code):
    """The logical expressions of `code`, as (start, end, name): `name` is the variable that an `if`
    declares and asks, and None elsewhere.
    """
    for match in re.finditer(r"\b(?:if|while) \(", code):
        start, end = match.end(), end_of(code, match.end(), "")
        if semicolons := top(code, start, end, ";"):
            start = semicolons[-1][1]
        declared = top(code, start, end, r" = ")
        name = re.search(r"(\w+)\s*$", code[start:declared[0][0]]).group(1) if declared else None
        yield start, end, name
    for match in re.finditer(r"\breturn (?=\S)|\bbool \w+ = ", code):
        start, end = match.end(), end_of(code, match.end(), ";")
        question = top(code, start, end, r"\?")
        if question:
            yield start, question[0][0], None
        elif top(code, start, end, r"&&|\|\|"):
            yield start, end, None


def number_conditions(text, file, first):
    """Returns `text` with each condition asked through `Asked`, and the conditions."""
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
                inserts.append((end, 0, f"; Asked({number}, static_cast<bool>({name}))"))
                continue
            # Where two begin or end together, the longer one is outside.
            inserts.append((begin, -(stop - begin), f"Asked({number}, static_cast<bool>("))
            inserts.append((stop, -1 / (stop - begin), "))"))
    # What asks at run time is no constant expression.
    for match in re.finditer(r"^constexpr (?=[^=;{]*\()", code, re.MULTILINE):
        body = code.find("{", match.end())
        if any(body < at < end_of(code, body + 1, "") for at, _, _ in inserts):
            inserts.append((match.start(), 0, "inline /*"))
            inserts.append((match.end(), 0, "*/ "))
    # From the back, so that no position moves; of those at one position, the last first.
    for at, _, what in sorted(inserts, key=lambda one: one[:2], reverse=True):
        text = text[:at] + what + text[at:]
    return (ASKED + text if found else text), found


def change_copy(copy):
    """Numbers the conditions of the lifecycle in the copy. Returns them."""
    conditions = []
    for folder in FOLDERS:
        for path in sorted((copy / "lifecycle" / folder).iterdir()):
            file = str(path.relative_to(copy))
            if not path.name.endswith((".cc", ".h")) or OF_TESTS.search(path.name):
                continue
            text, found = number_conditions(path.read_text(), file, len(conditions))
            path.write_text(text)
            conditions += found
    main = copy / "cli" / "main.cc"
    main.write_text(main.read_text() + FORCED % {"bytes": (len(conditions) // 4096 + 1) * 4096})
    return conditions


class Runner:
    """Runs scenarios of the copy."""

    def __init__(self, copy, folder, seconds_max):
        self.copy, self.folder, self.seconds_max = copy, pathlib.Path(folder), seconds_max

    def run(self, scenarios, *options, forced=""):
        """Returns what fails, or None; and for each condition, what it said."""
        mark = scenarios[0] + forced
        said, report = self.folder / f"{mark}.said", self.folder / f"{mark}.json"
        done = subprocess.run(
            [self.copy / "bazel-bin/cli/stopgap", "gate", "--quiet", "--parallel", "1", *options,
             *scenarios,
             "--timeout", f"{self.seconds_max}s", "--json", report,
             "--schedule-dir", self.folder / "schedules"],
            env={**os.environ, "STOPGAP_ROOT": str(self.copy), "STOPGAP_SAID": str(said),
                 "STOPGAP_FORCED": forced}, stdout=subprocess.DEVNULL, stderr=subprocess.DEVNULL)
        says = said.read_bytes() if said.is_file() else b""
        why = None
        if done.returncode != 0:
            why = (what_fails(json.loads(report.read_text())["gate"]) if report.is_file()
                   else "a crash")
        for path in (said, report):
            path.unlink(missing_ok=True)
        return why, says


def what_fails(report):
    """Names the first scenario of a gate's report that fails, and how."""
    for one in report["scenarios"]:
        how = (" ".join(sorted({broken["property"] for broken in one["violations"]}))
               or one["error"] or "; ".join(one["unreached"]))
        if how or one["verdict"] == "unreadable":
            return f"{one['scenario']}: {how}"
    return "the canary" if not report["canary"]["caught"] else "a limit came first"


def look(runner, scenarios, jobs):
    """Runs all undisturbed. Returns {scenario: (seconds, what its conditions said)}; None when one
    fails as it is.
    """
    def one(scenario):
        start = time.monotonic()
        why, said = runner.run([scenario])
        return scenario, why, time.monotonic() - start, said

    found = {}
    with concurrent.futures.ThreadPoolExecutor(jobs) as pool:
        for scenario, why, seconds, said in pool.map(one, scenarios):
            if why:
                mutants.say(f"fails as it is: {why}")
                return None
            found[scenario] = seconds, said
    return found


def force(runner, condition, value, found, at_most):
    """Returns what caught the condition when it is always `value`; None when nothing did."""
    other = 1 if value else 2
    changed = sorted((seconds, scenario) for scenario, (seconds, said) in found.items()
                     if said[condition.number] & other)
    changed = [scenario for _, scenario in changed[:at_most]]
    # Few at first: most are caught at once, and a process for each scenario takes longer than it.
    while changed:
        now, changed = changed[:4], changed[4:]
        why, _ = runner.run(now, "--quick", forced=f"{'+' if value else '-'}{condition.number}")
        if why:
            return why
    return None


def ask_all(copy, arguments):
    mutants.copy_tree(copy)
    # All are numbered whichever are asked for, so that another choice builds nothing again.
    conditions = [condition for condition in change_copy(copy)
                  if any(fnmatch.fnmatch(condition.file, glob) for glob in arguments.glob)]
    if not conditions:
        mutants.say("no file with a condition is called that")
        return 2
    mutants.say(f"{len(conditions)} conditions; building the copy in {copy}")
    code, said = mutants.bazel(copy, "build", "--config=release", "//cli:stopgap")
    if code != 0:
        sys.stderr.write(said)
        return 2
    scenarios = sorted(path.stem for path in (copy / "scenarios").rglob("*.textproto")
                       if fnmatch.fnmatch(path.stem, arguments.scenario))
    missed = 0
    with tempfile.TemporaryDirectory() as folder:
        runner = Runner(copy, folder, mutants.SECONDS_MAX)
        found = look(runner, scenarios, arguments.jobs)
        if found is None:
            return 2
        both = collections.Counter()
        for _, said in found.values():
            for condition in conditions:
                both[condition.number] |= said[condition.number]
        asked = []
        for condition in conditions:
            for value in (True, False):
                if both[condition.number] & (1 if value else 2):
                    asked.append((condition, value))
                elif both[condition.number]:
                    missed += 1
                    print(f"always {str(value).lower():5} {condition.file}:{condition.line}: "
                          f"{condition.text}", flush=True)
            if not both[condition.number]:
                missed += 1
                print(f"never asked  {condition.file}:{condition.line}: {condition.text}",
                      flush=True)
        mutants.say(f"forcing {len(asked)}")

        def one(question):
            return *question, force(runner, *question, found, arguments.at_most)

        with concurrent.futures.ThreadPoolExecutor(arguments.jobs) as pool:
            for count, (condition, value, caught) in enumerate(pool.map(one, asked), start=1):
                place = f"{condition.file}:{condition.line}: {condition.text}"
                if caught is None:
                    missed += 1
                    print(f"MISSED {str(value).lower():5} {place}", flush=True)
                elif arguments.verbose:
                    print(f"caught {str(value).lower():5} {place}  [{caught}]", flush=True)
                if count % 100 == 0:
                    mutants.say(f"{count} of {len(asked)}")
    print(f"{len(conditions)} conditions, {len(asked)} forced, {missed} make no difference")
    return 1 if missed else 0


def main():
    parser = argparse.ArgumentParser(prog="tools/conditions.py", description=__doc__,
                                     formatter_class=argparse.RawDescriptionHelpFormatter)
    parser.add_argument("glob", nargs="*", default=["*"],
                        help="whose conditions, by file (default: all of lifecycle/ but api/)")
    parser.add_argument("--scenario", default="*", help="only these scenarios (default: all)")
    parser.add_argument("--at-most", type=int, default=24, metavar="N",
                        help="force a condition in so many scenarios (default: %(default)s)")
    parser.add_argument("--jobs", type=int, default=os.cpu_count(), help="run so many at once")
    parser.add_argument("--verbose", action="store_true", help="print what caught each, too")
    mutants.add_copy_option(parser, "conditions")
    arguments = parser.parse_args()
    with mutants.hold(arguments.copy):
        return ask_all(arguments.copy, arguments)


if __name__ == "__main__":
    sys.exit(main())
