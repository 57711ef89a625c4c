#!/usr/bin/env python3
"""Writes compile_commands.json, for clangd and other tools that read one source file at a time.

    tools/lint/compile_commands.py

Run it again after adding a source file or editing a proto. It builds only the generated files.
STOPGAP_CONFIG selects the build, as for ./stopgap. Exit code 2 means that Bazel failed.
"""

import collections
import functools
import json
import os
import pathlib
import re
import subprocess
import sys

TREE = pathlib.Path(__file__).resolve().parents[2]

# One run of the compiler. `file` is either a generated unity unit, which includes `sources`, or
# their only element.
Unit = collections.namedtuple("Unit", "file sources options")


def bazel(command, *arguments):
    configs = [f"--config={name}" for name in os.environ.get("STOPGAP_CONFIG", "").split()]
    run = subprocess.run(["tools/bazel", command, *configs, *arguments], cwd=TREE,
                         text=True, capture_output=True, check=False)
    if run.returncode != 0:
        sys.stderr.write(run.stderr)
        sys.exit(2)
    return run.stdout


@functools.cache
def standard_library():
    """Returns the option that gives Clang the headers of the GCC that tools/install chose."""
    compiler = TREE / ".stopgap/bin/g++"
    if not compiler.exists():
        return ()
    library = subprocess.check_output([compiler, "-print-libgcc-file-name"], text=True)
    return (f"--gcc-install-dir={os.path.dirname(library)}",)


def clang_options(arguments, outputs):
    """Returns those of GCC's `arguments` that affect parsing. `outputs` replaces bazel-out."""
    options = list(standard_library())
    for argument, value in zip(arguments, [*arguments[1:], ""], strict=True):
        if argument in ("-iquote", "-isystem") and value.startswith("bazel-out/"):
            # Tools skip system headers, and generated code needs no review.
            options += ["-isystem", outputs + value.removeprefix("bazel-out")]
        elif argument in ("-iquote", "-isystem", "-include"):
            options += [argument, value]
        elif re.match(r"-std=|-I|-D(?!_)|-Wall$|-Wextra$", argument):
            options.append(argument)
    return options


def units_of(actions, outputs):
    """Returns a Unit for each hand-written source or unity unit in `bazel aquery`'s actions."""
    found = {}
    for action in actions:
        arguments = action["arguments"]
        file = arguments[arguments.index("-c") + 1]
        sources = [file]
        if file.startswith("bazel-out/"):
            if not re.search(r"_unit\.cc$", file):
                continue
            file = outputs + file.removeprefix("bazel-out")
            sources = re.findall(r'#include "(.*)"', pathlib.Path(file).read_text())
        found[file] = Unit(file, sources, clang_options(arguments, outputs))
    return sorted(found.values(), key=lambda unit: unit.sources)


def units():
    """Builds the generated files, and returns every Unit of the tree."""
    if subprocess.run([TREE / "tools/install"], check=False).returncode != 0:
        sys.exit(2)
    targets = "//... + //cli/fuzz:readers"  # The wildcard omits a target with the tag `manual`.
    graph = json.loads(bazel("aquery", "--output=jsonproto", "--include_artifacts=false",
                             f"mnemonic(CppCompile, {targets})"))
    bazel("build", "--output_groups=compilation_prerequisites_INTERNAL_",
          *{target["label"] for target in graph["targets"]})
    return units_of(graph["actions"], bazel("info", "output_path").strip())


def database(all_units):
    return [{"directory": str(TREE), "file": source,
             "arguments": ["clang++", *unit.options, "-c", source]}
            for unit in all_units for source in unit.sources]


if __name__ == "__main__":
    if sys.argv[1:]:
        sys.exit(__doc__)
    (TREE / "compile_commands.json").write_text(json.dumps(database(units()), indent=1) + "\n")
