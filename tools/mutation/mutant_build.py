"""Builds a program with many mutants in it, each behind a run-time switch.

Compiles again the units that read an instrumented file, with the commands of Bazel's own build,
and links them with its other objects. The tree and Bazel's outputs are only read, so no program
of the product has a switch. STOPGAP_CONFIG selects the build, as for ./stopgap.
"""

import concurrent.futures
import hashlib
import json
import os
import pathlib
import re
import shutil
import subprocess

SWITCHES = pathlib.Path(__file__).resolve().parents[2] / "tools/mutation/switches.h"
# A line that the compiler rejects, or through which it reached an error.
REJECTED_LINE = re.compile(
    r"^(\S+):(\d+):\d+: +(?:error|required from here|in .constexpr. expansion"
    r"|note: in expansion of macro)", re.MULTILINE)


class BuildError(Exception):
    """Holds the output of the command that failed."""


def run(command, directory):
    done = subprocess.run(command, cwd=directory, capture_output=True, text=True, check=False)
    if done.returncode != 0:
        raise BuildError(done.stdout + done.stderr)
    return done.stdout


def bazel(root, command, *arguments):
    """Runs Bazel in the configuration of ./stopgap. Returns its output or raises BuildError."""
    configs = os.environ.get("STOPGAP_CONFIG", "").split()
    flags = [f"--config={one}" for one in configs]
    return run(["tools/bazel", command, *flags, *arguments], root)


def value_of(command, option):
    return command[command.index(option) + 1]


def with_values(command, values):
    """Returns `command` with new values for the options in `values`."""
    return [str(values.get(before, word)) for before, word in zip([None, *command], command)]


def rejected_by(output, lines):
    """Returns the numbers of the mutants on the lines that the compiler's `output` rejects.

    `lines` has a list of (file, first line, last line) for each number.
    """
    return {number for path, line in REJECTED_LINE.findall(output)
            for number, spans in lines.items() for file, first, last in spans
            if f"/{path}".endswith(f"/{file}") and first <= int(line) <= last}


def texts_read(inputs, texts):
    """Returns the `texts` of a unit that has read `inputs`, and those that they now include."""
    paths = inputs & texts.keys()
    while more := {path for path in texts.keys() - paths
                   if any(f'#include "{path}"' in texts[one] for one in paths)}:
        paths |= more
    return {path: texts[path] for path in sorted(paths)}


class Builder:
    """Links variants of the programs whose build `actions` describes.

    `actions` are the commands of the compiler and linker, which have run in `execution_root`. All
    new files go into the directory `scratch`. Up to `jobs` compilers run at once.
    """

    def __init__(self, actions, execution_root, scratch, jobs):
        self.root = execution_root
        self.scratch = scratch
        self.overlay = scratch / "overlay"
        self.jobs = jobs
        self.commands = {value_of(command, "-o"): command for command in actions}
        self.variants = 0
        self.options = []  # Further options of the compiler, to be set before the first build.

    def link_of(self, target):
        return next(command for output, command in self.commands.items()
                    if output.endswith(target[1:].replace(":", "/")))

    def inputs_of(self, target):
        """Returns the paths that the compiler read for each object of `target`, a Bazel label."""
        # The objects of generated protos have no command here, and no source to replace.
        rules = {word: self.root / value_of(self.commands[word], "-MF")
                 for word in self.link_of(target) if word.endswith(".o") and word in self.commands}
        return {object_file: set(map(os.path.normpath, rule.read_text().split()))
                for object_file, rule in rules.items()}

    def compile(self, object_file, texts):
        """Returns the variant of `object_file` whose inputs in the overlay have these `texts`."""
        digest = hashlib.sha256(repr((object_file, texts)).encode()).hexdigest()
        output = self.scratch / f"{digest}.o"
        if not output.exists():
            source = value_of(self.commands[object_file], "-c")
            compiler, *options = with_values(self.commands[object_file], {
                "-c": self.overlay / source if source in texts else source,
                "-o": output, "-MF": output.with_suffix(".d")})
            # Traces name source files, which must not appear to be in the overlay.
            run([compiler, "-iquote", self.overlay, *options, *self.options, "-w",
                 "-Wno-narrowing", f"-fmacro-prefix-map={self.overlay}=."], self.root)
        return output

    def build(self, target, texts):
        """Returns the path of a new variant of `target`, built with `texts` by path in the tree.

        Raises BuildError with the errors of all units.
        """
        shutil.rmtree(self.overlay, ignore_errors=True)
        for path, text in texts.items():
            (self.overlay / path).parent.mkdir(parents=True, exist_ok=True)
            (self.overlay / path).write_text(text)
        with concurrent.futures.ThreadPoolExecutor(self.jobs) as pool:
            objects = {object_file: pool.submit(self.compile, object_file, edited)
                       for object_file, inputs in self.inputs_of(target).items()
                       if (edited := texts_read(inputs, texts))}
        if errors := [str(one.exception()) for one in objects.values() if one.exception()]:
            raise BuildError("".join(errors))
        self.variants += 1
        output = self.scratch / f"{target.partition(':')[2]}.{self.variants}"
        run([objects[word].result() if word in objects else word
             for word in with_values(self.link_of(target), {"-o": output})], self.root)
        return output

    def build_switched(self, target, lines, instrument):
        """Returns (program, numbers of its mutants), which omits those that the compiler rejects.

        `lines` is as for rejected_by. `instrument` takes a list of numbers, and returns the texts
        that have switches for them, with their original line numbers. Raises BuildError for an
        error on no mutant's lines.
        """
        prelude = f"{SWITCHES.read_text()}#line 1\n"
        while True:
            texts = {path: prelude + text for path, text in instrument(list(lines)).items()}
            try:
                return self.build(target, texts), list(lines)
            except BuildError as error:
                rejected = rejected_by(str(error), lines)
                if not rejected:
                    raise
                lines = {number: spans for number, spans in lines.items() if number not in rejected}


def builder_of(root, targets, scratch, jobs):
    """Builds `targets` with Bazel, and returns a Builder of their variants."""
    bazel(root, "build", *targets)
    query = f'mnemonic("CppCompile|CppLink", deps({" + ".join(targets)}))'
    graph = json.loads(bazel(root, "aquery", "--output=jsonproto", "--include_param_files", query))
    # The command of a link lists the contents of its parameter file, and then that file.
    commands = [[word for word in action["arguments"] if not word.startswith("@")]
                for action in graph["actions"] if "-o" in action.get("arguments", [])]
    execution_root = pathlib.Path(bazel(root, "info", "execution_root").strip())
    return Builder(commands, execution_root, scratch, jobs)
