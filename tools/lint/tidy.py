#!/usr/bin/env python3
"""Runs clang-tidy with the checks in .clang-tidy. The whole tree takes about 12 CPU minutes.

A directory selects all sources below it, and a C++ file selects those in its directory.

Exit codes: 0 no findings; 1 findings; 2 a dependency is missing, or Bazel failed.
"""

import argparse
import concurrent.futures
import os
import pathlib
import subprocess
import sys

import compile_commands

TREE = compile_commands.TREE
COMMAND = ("clang-tidy-22", "--quiet", f"--config-file={TREE}/.clang-tidy")


def selects(path, source):
    """Returns whether the argument `path` selects `source`. Both are relative to the tree."""
    path, source = pathlib.PurePath(path), pathlib.PurePath(source)
    if path.name == ".clang-tidy":
        return True
    return path.parent == source.parent if path.suffix in (".cc", ".h") else path in source.parents


def findings_in(unit):
    """Returns clang-tidy's output if it fails. A whole unit costs little more than one source."""
    run = subprocess.run(
        [*COMMAND, unit.file, "--", *unit.options],
        cwd=TREE, text=True, stdout=subprocess.PIPE, stderr=subprocess.STDOUT, check=False)
    return f"{run.stdout}clang-tidy failed on {unit.file}\n" if run.returncode != 0 else ""


def main():
    parser = argparse.ArgumentParser(description=__doc__,
                                     formatter_class=argparse.RawDescriptionHelpFormatter)
    parser.add_argument("--jobs", type=int, default=os.cpu_count())
    parser.add_argument("paths", nargs="*", default=[TREE], help="default: the whole tree")
    options = parser.parse_args()
    paths = [os.path.relpath(os.path.realpath(path), TREE) for path in options.paths]
    if subprocess.run([TREE / "tools/install", "tidy"], check=False).returncode != 0:
        return 2
    units = [unit for unit in compile_commands.units()
             if any(selects(path, source) for path in paths for source in unit.sources)]
    failed = 0
    with concurrent.futures.ThreadPoolExecutor(options.jobs) as pool:
        for output in pool.map(findings_in, units):
            print(output, end="", flush=True)
            failed += bool(output)
    print(f"clang-tidy: {len(units) - failed} units passed, {failed} failed")
    return 1 if failed else 0


if __name__ == "__main__":
    sys.exit(main())
