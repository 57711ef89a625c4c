#!/usr/bin/env python3
"""Measures the CPU time, wall time and peak memory of Stopgap's commands.

    tools/testing/benchmark_try.py [--baseline STOPGAP] [--only GLOB] [--size small|large] [STOPGAP]
    tools/testing/benchmark_try.py [--baseline STOPGAP] STOPGAP try ARGUMENTS...

The first form runs each command of benchmark_cases.py on a small and a large input, and prints a
row of medians for each. Its last rows edit a source of each checkout, and restore it. Their CPU
time is that of the whole machine, and their memory leaves out the build, because Bazel is a daemon.

The second form runs one campaign, and prints the median and range of each figure. A list of each
version's bugs follows, each with its first run among those of its workload.

With --baseline, the `stopgap` of another checkout runs the same arguments in turns, and the ratios
of the medians follow. Warm-up runs, which may include a build, are not measured; large inputs have
none. Memory is the proportional set size of the process tree, sampled ten times per second, so
shared pages count once.

Exit codes: 0 measured; 1 a command ended unexpectedly, or the verdicts differed; 2 bad input.
"""

import argparse
import contextlib
import fnmatch
import json
import os
import pathlib
import re
import resource
import statistics
import subprocess
import sys
import tempfile
import threading
import time

import benchmark_cases

SAMPLE_SECONDS = 0.1
FIGURES = ("CPU (s)", "wall (s)", "MiB")


def tree_memory_kib(root):
    """Returns the proportional set size of process `root` and its descendants. See proc(5)."""
    children = {}
    for path in pathlib.Path("/proc").iterdir():
        if path.name.isdigit():
            with contextlib.suppress(OSError, IndexError):  # The process may have exited.
                parent = int((path / "stat").read_bytes().rpartition(b")")[2].split()[1])
                children.setdefault(parent, []).append(int(path.name))
    total, pending = 0, [root]
    while pending:
        pid = pending.pop()
        pending += children.get(pid, [])
        with contextlib.suppress(OSError):
            mappings = pathlib.Path(f"/proc/{pid}/smaps_rollup").read_bytes()
            total += sum(map(int, re.findall(rb"^Pss: +(\d+)", mappings, re.M)))
    return total


def run_sampled(command, log, directory=None):
    """Returns the command's exit code, wall time in seconds and peak memory in KiB."""
    started = time.monotonic()
    process = subprocess.Popen(command, cwd=directory, stdin=subprocess.DEVNULL, stdout=log,
                               stderr=log)
    waiter = threading.Thread(target=process.wait)
    waiter.start()
    peak = 0
    while waiter.is_alive():
        peak = max(peak, tree_memory_kib(process.pid))
        waiter.join(SAMPLE_SECONDS)
    return process.returncode, time.monotonic() - started, peak


def children_cpu_seconds():
    usage = resource.getrusage(resource.RUSAGE_CHILDREN)
    return usage.ru_utime + usage.ru_stime


def machine_cpu_seconds():
    user, nice, system = pathlib.Path("/proc/stat").read_text("ascii").split()[1:4]
    return (int(user) + int(nice) + int(system)) / os.sysconf("SC_CLK_TCK")


@contextlib.contextmanager
def edited(source):
    """Appends a line that changes the object file, and that no build cache has seen."""
    original = source.read_bytes()
    source.write_bytes(original + f'asm(".ident \\"{time.time_ns()}\\"");\n'.encode())
    try:
        yield
    finally:
        source.write_bytes(original)


def measure_input(stopgap, given):
    """Returns the FIGURES of one run. Prints its output and returns None if it ends otherwise."""
    def command(text):
        return [stopgap, *(word.format(root=stopgap.parent) for word in text.split())]

    cpu_seconds = machine_cpu_seconds if given.edits else children_cpu_seconds
    with tempfile.TemporaryDirectory() as directory, tempfile.TemporaryFile("w+") as log:
        if given.children:
            benchmark_cases.write_project(given, pathlib.Path(directory))
        for text in given.before:
            subprocess.run(command(text), cwd=directory, stdout=log, stderr=log, check=False)
        with edited(stopgap.parent / given.edits) if given.edits else contextlib.nullcontext():
            before = cpu_seconds()
            code, seconds, peak = run_sampled(command(given.command), log, directory)
            spent = cpu_seconds() - before
        if code == given.code:
            return spent, seconds, peak / 1024
        log.seek(0)
        print(f"{log.read()}benchmark: {stopgap} {given.command} exits with {code} instead of "
              f"{given.code}", file=sys.stderr)
    return None


def row_of(rounds):
    """Returns the medians of the first version, and their ratios to those of the second."""
    own, *others = ([statistics.median(values) for values in zip(*runs, strict=True)]
                    for runs in zip(*rounds, strict=True))
    cells = [f"{value:9.1f}" for value in own]
    for base in others:
        cells += [f"{value / other:9.2f}" if other else f"{'-':>9}"
                  for value, other in zip(own, base, strict=True)]
    return "".join(cells)


def run_cases(options, names):
    (own,) = options.command or [benchmark_cases.TREE / "stopgap"]
    versions = [pathlib.Path(one).absolute() for one in (own, options.baseline) if one]
    heads = (*FIGURES, *(("CPU x", "wall x", "MiB x") if options.baseline else ()))
    print(" " * 26 + "".join(f"{head:>9}" for head in heads))
    has_failed = False
    for name in names:
        for size, given in zip(benchmark_cases.SIZES, benchmark_cases.CASES[name], strict=True):
            if options.size not in (None, size):
                continue
            warmup = options.warmup if size == "small" and not given.edits else 0
            rounds = [[measure_input(one, given) for one in versions]
                      for _ in range(warmup + (options.repeat or 1))][warmup:]
            is_measured = all(all(figures) for figures in rounds)
            has_failed |= not is_measured
            print(f"{name:20}{size:6}{row_of(rounds) if is_measured else '   failed'}", flush=True)
    return 1 if has_failed else 0


def first_runs(result):
    """Returns a line for each bug. A second fault counts as the run of its first one."""
    lines = []
    for bug in result["causes"]:
        checks = [check for check in result["checks"] if bug["number"] in check["cause"]]
        first = min(checks, key=lambda check: check["position"])
        number = first["position"][0] + 1 if first["position"] else 0
        title = bug["title"]
        lines.append(f"  run {number} of {first['group']}: {title}, when {first['name']}")
    return lines


def measure(command):
    """Runs one campaign. Returns its result, and its figures by label."""
    position, before = command.index("try") + 1, children_cpu_seconds()
    with tempfile.TemporaryDirectory() as directory, tempfile.TemporaryFile("w+") as log:
        path = pathlib.Path(directory, "result.json")
        options = ["--json", path, "--schedule-dir", directory]
        code, seconds, peak = run_sampled(command[:position] + options + command[position:], log)
        if code not in (0, 1) or not path.exists():
            log.seek(0)
            sys.exit(f"{log.read()}benchmark: the campaign has no verdict (exit code {code})")
        result = json.loads(path.read_text("utf-8"))
    return result, {
        "CPU time (s)": children_cpu_seconds() - before,
        "wall time (s)": seconds,
        "peak memory (MiB)": peak / 1024,
        "histories": len(result["checks"]),
        "bugs": len(result["causes"]),
    }


def run_campaign(options):
    command = options.command
    commands = [command, *([[options.baseline, *command[1:]]] if options.baseline else [])]
    count = options.warmup + (options.repeat or 3)
    rounds = [[measure(one) for one in commands] for _ in range(count)]
    del rounds[:options.warmup]
    heads = ("median", "min", "max", *(("baseline", "ratio") if options.baseline else ()))
    print(" " * 18 + "".join(f"{head:>9}" for head in heads))
    for label in rounds[0][0][1]:
        own, *others = ([figures[label] for _, figures in one] for one in zip(*rounds, strict=True))
        median = statistics.median(own)
        cells = [f"{value:9.1f}" for value in (median, min(own), max(own))]
        for base in map(statistics.median, others):
            cells += [f"{base:9.1f}", f"{median / base:9.2f}" if base else ""]
        print(f"{label:18}{''.join(cells)}")
    for head, (result, _) in zip(("bugs:", "bugs of the baseline:"), rounds[0], strict=False):
        print(head, *first_runs(result), sep="\n")
    verdicts = [result["verdict"] for one in rounds for result, _ in one]
    print("verdicts:", ", ".join(verdicts))
    return 0 if len(set(verdicts)) == 1 else 1


def main():
    parser = argparse.ArgumentParser(usage=__doc__)
    parser.add_argument("--repeat", type=int, help="measured runs (default: 1; 3 for a campaign)")
    parser.add_argument("--warmup", type=int, default=1, help="warm-up runs (default: 1)")
    parser.add_argument("--baseline", help="another version of STOPGAP")
    parser.add_argument("--only", default="*", metavar="GLOB", help="only the rows of these names")
    parser.add_argument("--size", choices=benchmark_cases.SIZES, help="only these inputs")
    parser.add_argument("command", nargs=argparse.REMAINDER)
    options = parser.parse_args()
    if options.warmup < 0 or (options.repeat is not None and options.repeat < 1):
        parser.error("expected a positive --repeat, and no negative --warmup")
    if "try" in options.command[1:]:
        return run_campaign(options)
    if len(options.command) > 1:
        parser.error("expected a `stopgap try` command, or only the path of `stopgap`")
    names = fnmatch.filter(benchmark_cases.CASES, options.only)
    if not names:
        parser.error("--only: the rows are " + "; ".join(benchmark_cases.CASES))
    return run_cases(options, names)


if __name__ == "__main__":
    sys.exit(main())
