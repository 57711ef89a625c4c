"""Builds a program with some sources replaced, in seconds, from the objects of Bazel's own build.

Bazel compiles the sources of a target as one optimized unit (tools/bazel/units.bzl), which takes
up to a minute. This module instead compiles only the replaced source, with little optimization,
and links it before everything else, so that its definitions win. That requires a unit whose
functions call each other by name, without inlining. Such a copy of each unit is compiled once.

The tree and Bazel's outputs are only read. STOPGAP_CONFIG selects the build, as for ./stopgap.
"""

import json
import os
import pathlib
import re
import shutil
import subprocess

# The headers that tests precompile at -Og serve every source (tools/bazel/BUILD.bazel).
HEADERS = ("//tools/bazel:common_test", "//tools/bazel:lifecycle_test")
PRECOMPILED = re.compile(r"^(tools/bazel/(?:common|lifecycle))_(?:hot|cold)")
# GCC loads their precompiled form only if this macro is defined, as it was for GoogleTest.
FAST = ("-Og", "-w", "-DGTEST_HAS_PTHREAD=1")
# That form would turn interposition off again, so the copy of a unit parses the headers.
OVERRIDABLE = ("-Og", "-w", "-fsemantic-interposition")


class BuildError(Exception):
    """Holds the output of the command that failed."""


def run(command, directory):
    done = subprocess.run(command, cwd=directory, capture_output=True, text=True, check=False)
    if done.returncode != 0:
        raise BuildError(done.stdout + done.stderr)
    return done.stdout


def bazel(root, command, *arguments):
    """Runs Bazel in the configuration of ./stopgap. Returns its output or raises BuildError."""
    configs = ["release", *os.environ.get("STOPGAP_CONFIG", "").split()]
    return run(["bazel", command, *(f"--config={one}" for one in configs), *arguments], root)


def value_of(command, option):
    return command[command.index(option) + 1]


def with_values(command, values):
    """Returns `command` with new values for the options in `values`."""
    return [str(values.get(before, word)) for before, word in zip([None, *command], command)]


class Builder:
    """Links variants of the programs whose build `actions` describes.

    `actions` are the commands of the compiler and linker, which have run in `execution_root`. All
    new files go into the directory `scratch`.
    """

    def __init__(self, actions, execution_root, scratch):
        self.root = execution_root
        self.scratch = scratch
        self.commands = {value_of(command, "-o"): command for command in actions}
        self.overridable = {}  # The copy of each unit, by its object.

    def inputs_of(self, object_file):
        rule = (self.root / value_of(self.commands[object_file], "-MF")).read_text()
        return {os.path.normpath(word) for word in rule.split()}

    def compile(self, object_file, source, name, extra, overlay=None):
        """Compiles `source` with the options of `object_file`, and returns the new object."""
        output = self.scratch / f"{name}.o"
        compiler, *options = with_values(self.commands[object_file], {
            "-c": source, "-o": output, "-MF": output.with_suffix(".d")})
        first = ["-iquote", str(overlay)] if overlay else []
        options = [PRECOMPILED.sub(r"\1_test", option) for option in options]
        run([compiler, *first, *options, *extra], self.root)
        return str(output)

    def overridable_copy(self, object_file):
        if object_file not in self.overridable:
            source = value_of(self.commands[object_file], "-c")
            name = f"unit{len(self.overridable)}"
            self.overridable[object_file] = self.compile(object_file, source, name, OVERRIDABLE)
        return self.overridable[object_file]

    def build(self, program, texts):
        """Returns the path of `program`, a file name, built with `texts` by path in the tree.

        Raises BuildError, also if the program uses none of the files.
        """
        overlay = self.scratch / "overlay"
        shutil.rmtree(overlay, ignore_errors=True)
        for path, text in texts.items():
            (overlay / path).parent.mkdir(parents=True, exist_ok=True)
            (overlay / path).write_text(text)

        linker, *link = next(command for output, command in self.commands.items()
                             if pathlib.PurePath(output).name == program)
        overrides, replaced = [], {}
        # The objects of generated protos have no command here, and no source to replace.
        for object_file in (word for word in link if word.endswith(".o") and word in self.commands):
            edited = sorted(texts.keys() & self.inputs_of(object_file))
            if not edited:
                continue
            source = value_of(self.commands[object_file], "-c")
            if source in edited or any(path.endswith(".h") for path in edited):
                name = f"replaced{len(replaced)}"
                source = overlay / source if source in edited else source
                replaced[object_file] = self.compile(object_file, source, name, FAST, overlay)
                continue
            replaced[object_file] = self.overridable_copy(object_file)
            for path in edited:
                name = f"override{len(overrides)}"
                overrides.append(self.compile(object_file, overlay / path, name, FAST, overlay))
        if not replaced:
            raise BuildError(f"{program} uses none of {', '.join(texts)}\n")

        output = self.scratch / program
        link = [replaced.get(word, word) for word in with_values(link, {"-o": output})]
        run([linker, "-Wl,--allow-multiple-definition", *overrides, *link], self.root)
        return output


def builder_of(root, targets, scratch):
    """Builds `targets` with Bazel, and returns a Builder of their variants."""
    bazel(root, "build", *HEADERS, *targets)
    query = f'mnemonic("CppCompile|CppLink", deps({" + ".join(targets)}))'
    graph = json.loads(bazel(root, "aquery", "--output=jsonproto", "--include_param_files", query))
    # The command of a link lists the contents of its parameter file, and then that file.
    commands = [[word for word in action["arguments"] if not word.startswith("@")]
                for action in graph["actions"] if "-o" in action.get("arguments", [])]
    return Builder(commands, pathlib.Path(bazel(root, "info", "execution_root").strip()), scratch)
