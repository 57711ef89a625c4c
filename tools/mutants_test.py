#!/usr/bin/env python3
"""Tests mutants.py and its builds, and that mutants.toml applies and covers every property."""

import contextlib
import io
import os
import pathlib
import subprocess
import sys
import tempfile
import unittest
from unittest import mock

sys.dont_write_bytecode = True
sys.path.insert(0, os.path.dirname(os.path.realpath(__file__)))
import cases  # noqa: E402
import mutant_build  # noqa: E402
import mutants  # noqa: E402
import vocabulary  # noqa: E402

ENTRY = """
[[mutant]]
name = "{name}"
fails = ["one-job-per-claim"]
scenarios = ["one-*"]
[[mutant.edit]]
file = "a.cc"
old = "{old}"
new = "false"
"""


class CatalogueTest(unittest.TestCase):
    def test_every_entry_applies(self):
        _, problems = mutants.read_entries()
        self.assertEqual(problems, [])

    def test_every_property_has_a_mutant(self):
        entries, _ = mutants.read_entries()
        named = {one for entry in entries for one in entry["fails"]}
        kinds = vocabulary.names(lambda path: (mutants.ROOT / path).read_text(encoding="utf-8"))
        properties = [name for name, kind in kinds.items() if kind.enumeration == "Property"]
        self.assertGreater(len(properties), 70)
        self.assertEqual([name for name in properties if name not in named], [])


class EntryTest(unittest.TestCase):
    def setUp(self):
        directory = tempfile.TemporaryDirectory()
        self.addCleanup(directory.cleanup)
        self.root = pathlib.Path(directory.name)
        (self.root / "a.cc").write_text("if (once) twice(twice);")
        (self.root / "scenarios").mkdir()
        (self.root / "scenarios" / "one-first.textproto").write_text("")

    def problems(self, text):
        path = self.root / "mutants.toml"
        path.write_text(text)
        return mutants.read_entries(path, self.root)[1]

    def test_accepts_a_valid_entry(self):
        self.assertEqual(self.problems(ENTRY.format(name="a", old="once")), [])

    def test_rejects_ambiguous_text(self):
        self.assertEqual(self.problems(ENTRY.format(name="a", old="twice")),
                         ["a: `old` occurs 2 times in a.cc, not once"])

    def test_rejects_a_missing_file(self):
        (self.root / "a.cc").unlink()
        self.assertEqual(self.problems(ENTRY.format(name="a", old="once")),
                         ["a: `old` occurs 0 times in a.cc, not once"])

    def test_rejects_a_missing_scenario(self):
        text = ENTRY.format(name="a", old="once").replace("one-*", "two-*")
        self.assertEqual(self.problems(text), ["a: no scenario matches two-*"])

    def test_rejects_a_duplicate_name(self):
        text = ENTRY.format(name="a", old="once")
        self.assertEqual(self.problems(text + text), ["a: duplicate name"])

    def test_rejects_a_missing_header(self):
        text = ENTRY.format(name="a", old="once")
        headless = ENTRY.format(name="b", old="once").replace("[[mutant]]\n", "")
        self.assertIn("a: an edit has keys fails, file, name, new, old, scenarios, "
                      "not file, new, old",
                      self.problems(text + headless))

    def test_requires_scenarios_or_tests(self):
        text = ENTRY.format(name="a", old="once").replace('scenarios = ["one-*"]\n', "")
        self.assertEqual(len(self.problems(text)), 1)

    def test_applies_the_edits_of_one_file_in_turn(self):
        edits = [{"file": "a.cc", "old": "once", "new": "false"},
                 {"file": "a.cc", "old": "(twice)", "new": "()"}]
        self.assertEqual(mutants.mutated_texts({"edit": edits}, self.root),
                         {"a.cc": "if (false) twice();"})


class VerdictTest(unittest.TestCase):
    def caught_by_test(self, script):
        program = pathlib.Path(self.enterContext(tempfile.TemporaryDirectory()), "a_test")
        program.write_text(f"#!/bin/sh\n{script}\n")
        program.chmod(0o755)
        return mutants.try_test(program)[0]

    def test_a_failed_test_is_a_catch(self):
        self.assertTrue(self.caught_by_test("exit 1"))

    def test_a_passed_test_is_no_catch(self):
        self.assertFalse(self.caught_by_test("exit 0"))

    @mock.patch.object(mutants, "TEST_SECONDS_MAX", 0.1)
    def test_a_time_out_is_no_catch(self):
        self.assertFalse(self.caught_by_test("exec sleep 60"))

    def caught_by_gate(self, *runs):
        """Returns the verdict if the gate's runs violate `runs`, which must all be needed."""
        with mock.patch.object(mutants, "run_gate", side_effect=runs) as run_gate:
            caught, _ = mutants.try_scenarios("gate", {"scenarios": ["one"], "fails": ["a", "b"]})
        self.assertEqual(run_gate.call_count, len(runs))
        return caught

    def test_the_search_ends_once_all_listed_properties_are_violated(self):
        self.assertTrue(self.caught_by_gate({"a", "b", "undecided"}))
        self.assertTrue(self.caught_by_gate({"a", "undecided"}, {"a", "b"}))

    def test_some_of_the_listed_properties_are_no_catch(self):
        self.assertFalse(self.caught_by_gate({"a"}, {"a", "c", "undecided"}))

    @mock.patch.object(mutant_build, "builder_of")
    @mock.patch.object(mutant_build, "bazel", side_effect=mutant_build.BuildError("FAILED"))
    def test_a_test_that_already_fails_catches_no_mutant(self, *_):
        with contextlib.redirect_stderr(io.StringIO()):
            entry = {"name": "a", "tests": ["//a:a_test"], "edit": []}
            self.assertEqual(mutants.try_all([entry], pathlib.Path()), 2)


class BuilderTest(unittest.TestCase):
    """Builds a program whose optimized unit has inlined the function that a mutant replaces."""

    SOURCES = {
        "step.h": "constexpr int kStep = 1;\nint Inner();\nint Outer();\n",
        "inner.cc": '#include "a/step.h"\nint Inner() { return kStep; }\n',
        "outer.cc": '#include "a/step.h"\nint Outer() { return Inner() + 10; }\n',
        "main.cc": "int Outer();\nint main() { return Outer(); }\n",
    }

    def setUp(self):
        root = pathlib.Path(self.enterContext(tempfile.TemporaryDirectory()))
        for name in ("a", "out", "scratch"):
            (root / name).mkdir()
        for name, text in self.SOURCES.items():
            (root / "a" / name).write_text(f"#pragma once\n{text}")
        (root / "out/unit.cc").write_text('#include "a/inner.cc"\n#include "a/outer.cc"\n')
        actions = [f"g++ -O2 -fPIC -fno-semantic-interposition -iquote . -MD -MF {name}.d "
                   f"-c {name}.cc -o {name}.o".split() for name in ("out/unit", "a/main")]
        actions.append("g++ -o out/program a/main.o out/unit.o".split())
        for command in actions:
            mutant_build.run(command, root)
        self.builder = mutant_build.Builder(actions, root, root / "scratch")

    def exit_code_with(self, name, old, new):
        text = "#pragma once\n" + self.SOURCES[name].replace(old, new)
        return subprocess.run([self.builder.build("program", {f"a/{name}": text})]).returncode

    def test_each_variant_has_only_its_own_edit(self):
        self.assertEqual(self.exit_code_with("inner.cc", "return kStep", "return 2"), 12)
        self.assertEqual(self.exit_code_with("outer.cc", "10", "20"), 21)
        self.assertEqual(self.exit_code_with("step.h", "1", "3"), 13)
        self.assertEqual(self.exit_code_with("main.cc", "return ", "return 5 + "), 16)

    def test_rejects_an_edit_that_cannot_matter_or_compile(self):
        for texts in ({"a/unused.cc": ""}, {"a/inner.cc": "no C++"}):
            with self.assertRaises(mutant_build.BuildError):
                self.builder.build("program", texts)


if __name__ == "__main__":
    cases.main()
