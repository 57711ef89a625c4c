#!/usr/bin/env python3
"""Runs `stopgap try` on the cases in table.py and checks each verdict and its cause.

    cases_test.py STOPGAP [--keep DIRECTORY] [--rename SEED] [--nightly] [--compare-cuts]
                  [CASE...] [-- OPTIONS OF TRY]

Without names, it runs all cases. With names, it also prints their reports.
Unless --nightly is set, a bug that a crash exposes gets only crashes, as does its fixed version.
Only the cases named fine-* then get the slowest faults without asking for them.
--rename gives the custom kind and fields random names, and checks only the exit codes.
--compare-cuts also runs each case with --whole-runs, and compares the findings.
Exit codes: 0 all results are as expected; 1 one is not; 2 bad input.
"""

import argparse
import contextlib
import ctypes
import dataclasses
import errno
import functools
import json
import multiprocessing.pool
import os
import pathlib
import re
import subprocess
import sys
import tempfile
import time

HERE = pathlib.Path(__file__).resolve().parent
sys.dont_write_bytecode = True
sys.path.insert(0, str(HERE.parent.parent / "tools"))
import cases  # noqa: E402
import shared_sandboxes  # noqa: E402
import table  # noqa: E402
import try_setup  # noqa: E402


def deny_ptrace():
    """Makes ptrace fail in this process and its descendants. See seccomp_rule_add(3)."""
    allow, fail = 0x7FFF0000, 0x00050000 | errno.EPERM
    library = ctypes.CDLL("libseccomp.so.2")
    library.seccomp_init.restype = ctypes.c_void_p
    context = ctypes.c_void_p(library.seccomp_init(allow))
    ptrace = library.seccomp_syscall_resolve_name(b"ptrace")
    if library.seccomp_rule_add(context, fail, ptrace, 0) or library.seccomp_load(context):
        raise OSError("cannot install the seccomp filter")


def check_bugs(case, bugs):
    """Returns why `bugs` (CauseReports as JSON) are not those of `case`, or None."""
    if len(bugs) != 1:
        return f"{len(bugs)} findings for one cause"
    lines = [bugs[0]["title"], *(difference["text"] for difference in bugs[0]["differences"])]
    if not any(re.search(case.finding, line) for line in lines):
        return f"bug '{lines[0]}' does not match '{case.finding}'"
    if not any(re.search(case.trigger, faults) for faults in bugs[0]["seen_in"]):
        return f"the bug is not triggered by '{case.trigger}'"
    return None


def check_replays(stopgap, config, directory):
    """Returns why a replay does not show the finding in `directory` again, or None."""
    for flags, verdict in (([], "reproduced exactly"), (["--env=UNUSED=1"], "BUG 1")):
        run = subprocess.run([stopgap, "replay", directory / "latest/1.schedule", config, *flags],
                             cwd=HERE, text=True, check=False, capture_output=True)
        if run.returncode != 1 or verdict not in run.stdout:
            return f"the replay lacks '{verdict}':\n{run.stdout}{run.stderr}"
    return None


def renamed(case, directory):
    """Returns a case with the names of $RENAME. Writes its objects to `directory`."""
    import renaming  # It reads the variable.

    for file in HERE.glob("objects/*"):
        (directory / file.name).write_text(renaming.text(file.read_text("utf-8")), "utf-8")
    settings = renaming.text(json.dumps(case.settings)).replace('"objects/', f'"{directory}/')
    return dataclasses.replace(case, settings=(*json.loads(settings), {"env": ["RENAME"]}))


def narrowed(case):
    """Returns a case without the faults that it is not about, unless it selects its own."""
    if case.name.startswith("fine-") or any("faults" in one for one in case.settings):
        return case
    if case.short:
        faults = table.only(*case.short)
    elif case.trigger.startswith("crashes"):
        faults = table.only("crash", "downtime")
    else:
        faults = table.only("no-api-outage", "no-nodes")
    return dataclasses.replace(case, settings=(*case.settings, faults))


def run_case(case, command, directory):
    """Returns why the result is wrong (or None), the output and the seconds taken."""
    started = time.monotonic()
    result = directory / f"{case.name}.json"
    result.unlink(missing_ok=True)
    (directory / case.name).mkdir(exist_ok=True)
    config = try_setup.write_config(directory / case.name, *case.settings)
    run = subprocess.run(
        [*command, "--json", result, "--schedule-dir", directory / case.name, config],
        cwd=HERE, text=True, check=False, stdout=subprocess.PIPE, stderr=subprocess.STDOUT,
        env=shared_sandboxes.unshared() if case.deny_ptrace else None,
        preexec_fn=deny_ptrace if case.deny_ptrace else None)
    (directory / f"{case.name}.txt").write_text(run.stdout, "utf-8")
    expected = 3 if case.is_inconclusive else 1 if case.finding else 0
    problem = None
    if run.returncode != expected or not result.exists():
        problem = f"exit code {run.returncode}; expected {expected} and a JSON result"
    elif "RENAME" in os.environ:
        pass
    elif not re.search(case.output, run.stdout):
        problem = f"the output does not match '{case.output}'"
    elif case.finding:
        problem = check_bugs(case, json.loads(result.read_text("utf-8"))["causes"])
        if case.replays and not problem:
            problem = check_replays(command[0], config, directory / case.name)
    return problem, run.stdout, time.monotonic() - started


def run_with_and_without_cuts(case, command, directory):
    """Like run_case. The result is also wrong if cutting runs changes a bug or a warning."""
    findings = []
    whole = dataclasses.replace(case, output="")  # Its report names no shortcuts.
    for variant, flags in ((case, []), (whole, ["--whole-runs"])):
        outcome = run_case(variant, [*command, *flags], directory)
        if outcome[0]:
            return outcome
        result = json.loads((directory / f"{case.name}.json").read_text("utf-8"))
        findings.append([(one["id"], one["title"])
                         for one in result.get("causes", []) + result.get("warnings", [])])
    problem = f"cutting runs changes the findings: {findings}"
    return (None if findings[0] == findings[-1] else problem, *outcome[1:])


def parse_arguments():
    by_name = {case.name: case for case in table.CASES}
    parser = argparse.ArgumentParser(usage=__doc__, epilog="Cases: " + ", ".join(by_name))
    parser.add_argument("stopgap", type=pathlib.Path)
    parser.add_argument("names", nargs="*")
    parser.add_argument("--keep", help="directory for reports and schedules")
    parser.add_argument("--rename", metavar="SEED", help="use random names")
    parser.add_argument("--nightly", action="store_true", help="inject all faults in all cases")
    parser.add_argument("--compare-cuts", action="store_true", help="also run without cuts")
    parser.add_argument("--tracer", help="path of //try/tracer, if STOPGAP is Bazel's binary")
    end = [*sys.argv, "--"].index("--")
    options = parser.parse_intermixed_args(sys.argv[1:end])
    if unknown := set(options.names) - set(by_name):
        parser.error(f"unknown case {min(unknown)}; --help lists the cases")
    options.command = [options.stopgap.absolute(), "try", "--parallel=1", "--verbose",
                       *sys.argv[end + 1:]]
    options.cases = [by_name[name] for name in options.names] or cases.shard_of(table.CASES)
    if not options.nightly:
        options.cases = [narrowed(case) for case in options.cases]
    return options


def main():
    options = parse_arguments()
    if options.tracer:
        try_setup.prepare(options.tracer)
        shared_sandboxes.start()
    # Otherwise each start of a controller compiles all of them.
    subprocess.run([table.PYTHON.split()[0], "-m", "compileall", "-q", HERE], check=True)
    if options.rename:
        os.environ["RENAME"] = options.rename
    results = []
    with contextlib.ExitStack() as stack:
        temporary = stack.enter_context(tempfile.TemporaryDirectory())
        directory = pathlib.Path(options.keep or temporary).absolute()
        directory.mkdir(parents=True, exist_ok=True)
        if options.rename:
            options.cases = [renamed(case, directory) for case in options.cases]
        run = functools.partial(run_with_and_without_cuts if options.compare_cuts else run_case,
                                command=options.command, directory=directory)
        # One sandbox for each case costs less than two, which would both start an API server.
        cores = 1 if cases.is_shard() else min(4, len(os.sched_getaffinity(0)))
        pool = stack.enter_context(multiprocessing.pool.ThreadPool(cores))
        for case, (problem, output, seconds) in zip(options.cases, pool.imap(run, options.cases)):
            if problem or options.names:
                print(output)
            status = f"FAILED: {problem}" if problem else "ok"
            print(f"case {case.name} ({seconds:.0f} s) {status}", flush=True)
            results.append((case.name, problem and f"{problem}\n{output}"))
    cases.write_xml("cases_test", results)
    return 1 if any(problem for _, problem in results) else 0


if __name__ == "__main__":
    sys.exit(main())
