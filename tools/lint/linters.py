"""Runs each language's linter on given files, and leaves out the findings in all other files.

Each public function takes the root of a tree and paths relative to it, and returns the findings as
text. The linters and their settings always come from this clone.
"""

import collections
import concurrent.futures
import os
import pathlib
import re
import subprocess
import tempfile
from collections.abc import Iterable, Mapping, Sequence

import compile_commands
import tidy

TREE = compile_commands.TREE
STATE = TREE / ".stopgap"
# The first line of a finding. `go vet` puts its name before a type error.
FINDING = re.compile(r"^(?:vet: )?(?P<path>[^\s:][^:\n]*):\d+:(?:\d+:)? (?!note: )", re.MULTILINE)
# A linter skips code that does not compile, so these count in any file.
COMPILE_ERROR = re.compile(r"\[clang-diagnostic-error\]|^vet: ")


def _run(command: Sequence[str | pathlib.Path], directory: pathlib.Path,
         variables: Mapping[str, str] | None = None) -> str:
    """Returns the output of a command that fails, and otherwise nothing."""
    run = subprocess.run(command, cwd=directory, env={**os.environ, **(variables or {})},
                         stdout=subprocess.PIPE, stderr=subprocess.STDOUT, check=False,
                         encoding="utf-8", errors="replace")
    return (run.stdout or f"{command[0]} failed with {run.returncode}\n") if run.returncode else ""


def _findings_in(paths: Sequence[str], output: str, root: pathlib.Path,
                 directory: pathlib.Path) -> list[str]:
    """Splits the `output` of a linter that failed in `directory`, and keeps what concerns `paths`.

    Output without any finding is a failure of the linter itself, and is kept whole.
    """
    starts = list(FINDING.finditer(output))
    if output and not starts:
        return [output]
    kept = []
    for start, end in zip(starts, [*(one.start() for one in starts[1:]), len(output)]):
        path = os.path.relpath(directory / start["path"], root)
        if path in paths or COMPILE_ERROR.search(output[start.start():end]):
            kept.append(path + output[start.end("path"):end])
    return kept


def _joined(findings: Iterable[str]) -> str:
    return "".join(dict.fromkeys(findings))


def _shared_length(one: str, other: str) -> int:
    """Returns the length of the texts' common prefix."""
    return max(length for length in range(len(one) + 1) if other.startswith(one[:length]))


def _unit_of(path: str, units: Sequence[compile_commands.Unit]) -> compile_commands.Unit | None:
    """Returns the unit that compiles a source, or that of the source nearest to a header."""
    if path.endswith(".cc"):
        return next((unit for unit in units if path in unit.sources), None)
    own_source = path.removesuffix(".h") + ".cc"
    return max(units, default=None, key=lambda unit: max(
        _shared_length(own_source, source) for source in unit.sources))


def clang_tidy(root: pathlib.Path, paths: Sequence[str],
               units: Sequence[compile_commands.Unit]) -> str:
    """Parses the `paths` of each unit together, without the unit's other sources."""
    findings = []
    by_unit: dict[str, list[str]] = collections.defaultdict(list)
    for path in paths:
        if unit := _unit_of(path, units):
            by_unit[unit.file].append(path)
        else:
            findings.append(f"{path}:1: no target compiles this file; add it to BUILD.bazel\n")

    def check(unit: compile_commands.Unit) -> list[str]:
        with tempfile.NamedTemporaryFile("w", suffix=".cc") as part:
            part.writelines(f'#include "{path}"\n' for path in by_unit[unit.file])
            part.flush()
            output = _run([*tidy.COMMAND, part.name, "--", *unit.options], root)
        # The lines before a finding, which name the temporary file, would join the previous one.
        output = re.sub(r"(?m)^(In file included from |\d+ \w+.* generated\.|Error while ).*\n", "",
                        output)
        return _findings_in(paths, output, root, root)

    with concurrent.futures.ThreadPoolExecutor(os.cpu_count()) as pool:
        for found in pool.map(check, (unit for unit in units if unit.file in by_unit)):
            findings += found
    return _joined(findings)


def _build_tags(file: pathlib.Path) -> str:
    """Returns the tags that the file's build constraint asks for, separated by commas."""
    constraint = re.search(r"^//go:build (.*)", file.read_text("utf-8"), re.MULTILINE)
    return ",".join(re.findall(r"(?<![!\w.])[\w.]+", constraint[1])) if constraint else ""


def _in_module(output: str, module: pathlib.Path) -> str:
    """Go's cache repeats a finding with the path at which an equal package was first checked."""
    def moved(finding: re.Match[str]) -> str:
        file = pathlib.Path(os.path.normpath(module / finding["path"]))
        if file.is_relative_to(module):
            return finding[0]
        suffixes = (pathlib.Path(*file.parts[start:]) for start in range(1, len(file.parts)))
        own = next((one for one in suffixes if (module / one).is_file()), file)
        return finding[0].replace(finding["path"], str(own), 1)

    return FINDING.sub(moved, output)


def go_vet(root: pathlib.Path, paths: Sequence[str]) -> str:
    """Analyzes the packages of `paths`, each in its own module and with the file's build tags."""
    findings = []
    packages: dict[tuple[pathlib.Path, str], set[str]] = collections.defaultdict(set)
    for path in paths:
        file = root / path
        if module := next((one for one in file.parents if (one / "go.mod").is_file()), None):
            packages[module, _build_tags(file)].add(f"./{file.parent.relative_to(module)}")
        else:
            findings.append(f"{path}:1: no Go module contains this file; add a go.mod\n")
    for (module, tags), names in packages.items():
        vet = ["vet"]
        # The filter takes the packages of any other domain for third-party code.
        if re.search(r"(?m)^module stopgap\.dev/", (module / "go.mod").read_text("utf-8")):
            vet.append(f"-toolexec='{TREE}/tools/lint/go_vet_filter'")
        output = _run([TREE / "tools/go", *vet, f"-tags={tags}", *sorted(names)], module)
        output = _in_module(re.sub(r"(?m)^# .*\n", "", output), module)
        findings += _findings_in(paths, output, root, module)
    return _joined(findings)


def ruff(root: pathlib.Path, paths: Sequence[str]) -> str:
    return _run([STATE / "ruff/bin/ruff", "check", "--quiet", "--no-cache",
                 "--output-format=concise", f"--config={TREE}/ruff.toml", *paths], root)


def mypy(root: pathlib.Path, paths: Sequence[str], untyped: Sequence[str]) -> str:
    """Checks in strict mode, but allows calls of the modules in the files `untyped`."""
    by_directory: dict[str, list[str]] = collections.defaultdict(list)
    for path in paths:
        by_directory[os.path.dirname(path)].append(path)
    command = [f"{STATE}/python/bin/python3", "-m", "mypy", "--config-file=", "--strict",
               "--scripts-are-modules", "--follow-imports=silent", "--no-error-summary",
               f"--cache-dir={root}/.stopgap/mypy-cache",
               *(f"--untyped-calls-exclude={pathlib.PurePath(path).stem}" for path in untyped)]
    # A script imports from its own directory, and two directories may use the same name.
    return "".join(_run([*command, *files], root, {"PYTHONPATH": str(STATE / "mypy")})
                   for files in by_directory.values())


def shellcheck(root: pathlib.Path, paths: Sequence[str]) -> str:
    return _run(["shellcheck", "--format=gcc", *paths], root)
