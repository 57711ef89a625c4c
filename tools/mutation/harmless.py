#!/usr/bin/env python3
"""Checks that the gate raises no false alarm on the changes of tools/mutation/harmless.toml.

With each change, the gate must violate nothing, and must change exactly the conventions that the
entry lists. A generated page may become stale. Each entry takes one run of the gate.

Exit codes: 0 all as listed; 1 one was not; 2 an entry does not apply or build.
"""

import argparse
import json
import pathlib
import subprocess
import sys
import tempfile

import mutants

CHANGES = mutants.ROOT / "tools/mutation/harmless.toml"


def read_changes(path):
    """Returns (entries, error messages)."""
    return mutants.read_entries(path, needs_checks=False)


def is_as_listed(gate, entry):
    """Returns whether `gate`, that member of a JSON report, is the result that `entry` lists."""
    changed = {one["property"] for one in gate["changes"]}
    has_diverged = any(one["verdict"] == "diverged" for one in gate.get("regressions", []))
    is_harmless = gate["verdict"] in ("readable", "stale", "changed")
    return is_harmless and not has_diverged and changed == set(entry["fails"])


def try_change(program, entry, gate_arguments):
    """Runs the gate of one change, prints its result and returns whether that is as listed."""
    with tempfile.TemporaryDirectory() as directory:
        report = pathlib.Path(directory, "report.json")
        run = subprocess.run([program, "gate", "--quiet", "--fail-fast", "--json", report,
                              "--schedule-dir", directory, *gate_arguments],
                             stdout=subprocess.PIPE, text=True)
        is_right = report.is_file() and is_as_listed(json.loads(report.read_text())["gate"], entry)
    print(f"{'ok' if is_right else 'WRONG':6} {entry['name']}: exit {run.returncode}", flush=True)
    if not is_right:
        print(f"expected changes: {', '.join(entry['fails']) or 'none'}\n{run.stdout}")
    return is_right


def main():
    parser = argparse.ArgumentParser(prog="tools/mutation/harmless.py", description=__doc__,
                                     formatter_class=argparse.RawDescriptionHelpFormatter)
    parser.add_argument("gate", nargs="*", metavar="ARGUMENT",
                        help="passed to `stopgap gate`, as in `harmless.py -- --quick`")
    arguments = parser.parse_args()
    with tempfile.TemporaryDirectory() as scratch:
        programs = pathlib.Path(scratch, "programs")
        build = subprocess.run([mutants.__file__, "--file", CHANGES, "--keep", programs])
        if build.returncode != 0:
            return 2
        results = [try_change(programs / entry["name"], entry, arguments.gate)
                   for entry in read_changes(CHANGES)[0]]
    print(f"{results.count(True)} as listed, {results.count(False)} not")
    return 0 if all(results) else 1


if __name__ == "__main__":
    sys.exit(main())
