#!/usr/bin/env python3
"""Lints the source files that tools/lint/older_files.txt does not list, including tests.

    C++      clang-tidy
    Go       go vet
    Python   Ruff, and outside tests `mypy --strict`
    shell    ShellCheck

It installs the linters that it needs. STOPGAP_CONFIG selects the build, as for ./stopgap.

Exit codes: 0 no findings; 1 findings; 2 a path does not exist, or the set-up failed.
"""

import argparse
import os
import pathlib
import re
import subprocess
import sys
from collections.abc import Callable, Iterator, Sequence
from typing import NamedTuple

import compile_commands
import linters

TREE = compile_commands.TREE
OLDER_FILES = "tools/lint/older_files.txt"
LANGUAGES = {".cc": "C++", ".h": "C++", ".go": "Go", ".py": "Python", ".sh": "shell"}
INTERPRETERS = {b"python3": "Python", b"bash": "shell", b"sh": "shell"}


class Linter(NamedTuple):
    name: str
    group: str  # Of tools/install.
    paths: list[str]
    run: Callable[[pathlib.Path, Sequence[str]], str]


def language_of(file: pathlib.Path) -> str | None:
    if file.suffix:
        return LANGUAGES.get(file.suffix)
    with file.open("rb") as content:
        interpreter = re.match(rb"#!(?:\S*/env +|\S*/)(\w+)", content.readline(100))
    return INTERPRETERS.get(interpreter[1]) if interpreter else None


def sources(root: pathlib.Path) -> dict[str, str]:
    """Returns the language of each source file, by its path. It needs no Git."""
    found = {}
    for directory, below, names in os.walk(root):
        below[:] = [name for name in below if name in (".ci", ".github") or name[0] != "."]
        for file in (pathlib.Path(directory, name) for name in names):
            if file.is_file() and (language := language_of(file)):
                found[str(file.relative_to(root))] = language
    return dict(sorted(found.items()))


def is_test(path: str) -> bool:
    return path.startswith("tests/") or path.endswith("_test.py") or "/testdata/" in path


def linters_for(root: pathlib.Path, selected: Sequence[pathlib.Path]) -> Iterator[Linter]:
    """Yields each linter that has new files to check in the `selected` files and directories."""
    older = set((root / OLDER_FILES).read_text("utf-8").splitlines())
    languages = sources(root)

    def new(language: str) -> list[str]:
        return [path for path in languages if languages[path] == language and path not in older
                and any((root / path).is_relative_to(one) for one in selected)]

    untyped = [path for path in languages if languages[path] == "Python" and path in older]
    every = (
        Linter("ShellCheck", "test", new("shell"), linters.shellcheck),
        Linter("Ruff", "ruff", new("Python"), linters.ruff),
        Linter("mypy", "mypy", [path for path in new("Python") if not is_test(path)],
               lambda root, paths: linters.mypy(root, paths, untyped)),
        Linter("go vet", "go", new("Go"), linters.go_vet),
        Linter("clang-tidy", "tidy", new("C++"),
               lambda root, paths: linters.clang_tidy(root, paths, compile_commands.units())))
    return (linter for linter in every if linter.paths)


def check(root: pathlib.Path, selected: Sequence[pathlib.Path]) -> int:
    """Prints the findings and a line for each linter. Returns the exit code."""
    chosen = list(linters_for(root, selected))
    if not chosen:
        print("no new source files")
    for linter in chosen:
        if subprocess.run([TREE / "tools/install", linter.group], check=False).returncode != 0:
            return 2
    code = 0
    for linter in chosen:
        findings = linter.run(root, linter.paths)
        count = f"{len(linter.paths)} new file{'s' * (len(linter.paths) > 1)}"
        print(f"{findings}{linter.name} {'FAILED' if findings else 'passed'} on {count}",
              flush=True)
        code |= bool(findings)
    return code


def main() -> int:
    parser = argparse.ArgumentParser(description=__doc__,
                                     formatter_class=argparse.RawDescriptionHelpFormatter)
    parser.add_argument("paths", nargs="*", type=pathlib.Path, default=[TREE],
                        help="check only the new files among these, or below them")
    paths = parser.parse_args().paths
    for path in paths:
        if not path.exists() or not path.resolve().is_relative_to(TREE):
            parser.error(f"{path} is not a file or directory of {TREE}")
    return check(TREE, [path.resolve() for path in paths])


if __name__ == "__main__":
    sys.exit(main())
