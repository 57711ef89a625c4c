#!/usr/bin/env python3
"""Tests mutants.py, and checks that mutants.toml applies and covers every property."""

import contextlib
import io
import os
import pathlib
import sys
import tempfile
import threading
import time
import unittest
from unittest import mock

sys.dont_write_bytecode = True
sys.path.insert(0, os.path.dirname(os.path.realpath(__file__)))
import cases  # noqa: E402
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

    def test_undo_restores_the_file(self):
        entries, _ = (self.problems(ENTRY.format(name="a", old="once")),
                      mutants.read_entries(self.root / "mutants.toml", self.root))[1]
        before = mutants.apply_edits(self.root, entries[0])
        self.assertEqual((self.root / "a.cc").read_text(), "if (false) twice(twice);")
        mutants.undo_edits(before)
        self.assertEqual((self.root / "a.cc").read_text(), "if (once) twice(twice);")


class VerdictTest(unittest.TestCase):
    def caught(self, code, summary):
        with mock.patch.object(mutants, "bazel", lambda *_: (code, summary)):
            return mutants.try_mutant(pathlib.Path(), {"tests": ["//a:a_test"], "edit": []})[0]

    def test_a_failed_test_is_a_catch(self):
        self.assertTrue(self.caught(3, "INFO: done\n//a:a_test          FAILED in 0.4s\n"))

    def test_a_passed_test_is_no_catch(self):
        self.assertFalse(self.caught(0, "//a:a_test          (cached) PASSED in 0.4s\n"))

    def test_a_time_out_is_no_catch(self):
        self.assertFalse(self.caught(3, "//a:a_test          TIMEOUT in 60.0s\n"))


class CopyTest(unittest.TestCase):
    def setUp(self):
        directory = tempfile.TemporaryDirectory()
        self.addCleanup(directory.cleanup)
        self.copy = pathlib.Path(directory.name) / "made" / "copy"

    def test_concurrent_run_waits_for_the_lock(self):
        err = io.StringIO()
        order = []

        def second():
            with mutants.lock_copy(self.copy):
                order.append("second")

        with contextlib.redirect_stderr(err):
            thread = threading.Thread(target=second)
            with mutants.lock_copy(self.copy):
                self.assertEqual(err.getvalue(), "")
                thread.start()
                while "waiting for another run" not in err.getvalue() and thread.is_alive():
                    time.sleep(0.01)
                order.append("first")
            thread.join()
        self.assertEqual(order, ["first", "second"])

    def test_copy_skips_generated_files(self):
        with tempfile.TemporaryDirectory() as directory:
            root = pathlib.Path(directory)
            for name in ("try/sandbox", "bazel-out", ".stopgap", "tools/__pycache__"):
                (root / name).mkdir(parents=True)
            (root / ".bazelignore").write_text("")
            self.copy.mkdir(parents=True)
            mutants.copy_tree(self.copy, root)
        self.assertEqual(sorted(str(path.relative_to(self.copy)) for path in self.copy.rglob("*")),
                         [".bazelignore", "tools", "try", "try/sandbox"])

    @mock.patch.multiple(mutants, bazel=lambda *_: (3, ""), copy_tree=lambda _: None)
    def test_a_test_that_already_fails_catches_no_mutant(self):
        with contextlib.redirect_stderr(io.StringIO()):
            entry = {"name": "a", "tests": ["//a:a_test"], "edit": []}
            self.assertEqual(mutants.try_all(self.copy, [entry]), 2)

    @mock.patch.object(mutants, "bazel", lambda *_: (0, ""))
    def test_logs_before_copying(self):
        err = io.StringIO()
        with contextlib.redirect_stderr(err), mock.patch.object(mutants, "copy_tree") as copy_tree:
            copy_tree.side_effect = lambda _: self.assertIn("building the copy", err.getvalue())
            with contextlib.redirect_stdout(io.StringIO()):
                self.assertEqual(mutants.try_all(self.copy, []), 0)
        copy_tree.assert_called_once_with(self.copy)


if __name__ == "__main__":
    cases.main()
