#!/usr/bin/env python3
"""Measures a `stopgap try` command and prints the median and range of each figure.

    tools/testing/benchmark_try.py [--repeat N] [--warmup N] [--baseline STOPGAP]
        [STOPGAP try ARGUMENTS...]

The default command is `./stopgap try --example`. Warm-up campaigns, which may include a build, are
not measured. With --baseline, that other version runs the same arguments in turns, and the last
column is the ratio of the medians. Memory is the proportional set size of the process tree, sampled
twice per second, so shared pages count once. A list of each version's bugs follows, each with its
first run among those of its workload.

Exit codes: 0 measured; 1 a campaign had no verdict, or the verdicts differed; 2 bad input.
"""

import argparse
import contextlib
import json
import pathlib
import re
import resource
import statistics
import subprocess
import sys
import tempfile
import threading
import time

TREE = pathlib.Path(__file__).resolve().parents[2]
SAMPLE_SECONDS = 0.5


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


def run_sampled(command, log):
    """Returns the command's exit code, wall time in seconds and peak memory in KiB."""
    started = time.monotonic()
    process = subprocess.Popen(command, stdout=log, stderr=log)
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


def main():
    parser = argparse.ArgumentParser(usage=__doc__)
    parser.add_argument("--repeat", type=int, default=3, help="measured campaigns (default: 3)")
    parser.add_argument("--warmup", type=int, default=1, help="warm-up campaigns (default: 1)")
    parser.add_argument("--baseline", help="another version of STOPGAP")
    parser.add_argument("command", nargs=argparse.REMAINDER)
    options = parser.parse_args()
    command = options.command or [TREE / "stopgap", "try", "--example"]
    if "try" not in command[1:] or options.repeat < 1:
        parser.error("expected a `stopgap try` command and a positive --repeat")
    commands = [command, *([[options.baseline, *command[1:]]] if options.baseline else [])]
    rounds = [[measure(one) for one in commands] for _ in range(options.warmup + options.repeat)]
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


if __name__ == "__main__":
    sys.exit(main())
