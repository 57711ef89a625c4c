#!/usr/bin/env python3
"""Tests for explain.py, on a synthetic tree and on this repository."""

import io
import os
import pathlib
import sys
import tempfile
import unittest
from contextlib import redirect_stderr, redirect_stdout

sys.dont_write_bytecode = True
sys.path.insert(0, os.path.dirname(os.path.realpath(__file__)))
import cases  # noqa: E402
import explain  # noqa: E402
import vocabulary  # noqa: E402

TREE = {
    "docs/README.md": "# Documentation\n\n- [writes](lifecycle/writes.md): them\n"
                      "- [concepts](lifecycle/concepts.md)\n",
    "docs/lifecycle/writes.md": "# Writes\n\n## Cups\n\n### cup-filled\n\n"
                      "The [cup](words.md#cup) is **full**.\n\n"
                      "- **Made by:** [fill-it](writes.md), once.\n"
                      "- **Keeps** never-empty.\n\n"
                      "### next-one\n\nOther.\n",
    "docs/lifecycle/concepts.md": "# Words\n\n### cup\n\nWhat one drinks from.\n",
    "model/properties/properties.cc": "",
    "model/scenarios/assumptions.cc": "",
    "model/scenarios/rules.cc": '    {"fill-it", true},\n',
    "model/passes/writes.cc": '    {"cup-filled", "cup"},\n    {"next-one", "next"},\n',
    "model/check.cc": "\n// cup-filled is only mentioned here.\nif (Write::kCupFilled) {\n",
    "lifecycle/pour.cc": "// cup-filled\nPour();  // fill-it\n\n// recup-filled\n",
    "lifecycle/pour_test.cc": "// cup-filled\n",
    "sim/state/act.h": "enum class Act {\n  // A user drops the cup.\n  kThrowCup,\n",
    "model/scenarios/scenario.proto": "  // A cup may be cold.\n  bool cold_cups = 3;\n",
    "lifecycle/api/names.h": 'inline constexpr char kCupEmpty[] = "CupEmpty";\n',
    "lifecycle/show.cc": "Show(kCupEmpty);\n",
    "scenarios/hot/tea.textproto": 'about: "Tea is poured, "\n       "and drunk."\n'
                              'writes: "cup-filled"\n',
    "tools/mutants.toml": '[[mutant]]\nname = "spills"\nfails = ["next-one"]\n',
}


class ExplainTest(unittest.TestCase):
    def setUp(self):
        directory = tempfile.TemporaryDirectory()
        self.addCleanup(directory.cleanup)
        self.root = pathlib.Path(directory.name)
        for path, text in TREE.items():
            (self.root / path).parent.mkdir(parents=True, exist_ok=True)
            (self.root / path).write_text(text, encoding="utf-8")

    def output(self, word):
        return "\n".join(explain.explain(self.root, word)[0])

    def test_explains_actions_and_settings(self):
        self.assertEqual(self.output("throw-cup"), """\
throw-cup: a simulated action

  A user drops the cup.

source      sim/state/act.h:3""")
        self.assertEqual(self.output("cold_cups").split("\n")[:3],
                         ["cold_cups: a scenario setting", "", "  A cup may be cold."])

    def test_explains_reasons(self):
        self.assertEqual(self.output("CupEmpty"), """\
CupEmpty: shown on resources

used in     lifecycle/api/names.h:1, lifecycle/show.cc:1
source      lifecycle/api/names.h:1""")

    def test_explains_a_write_with_cross_references(self):
        self.assertEqual(self.output("cup-filled"), """\
cup-filled: a durable write

  The cup is full.

  - Made by: fill-it, once.
  - Keeps never-empty.

written in  lifecycle/pour.cc:2
enforced in lifecycle/pour.cc:1
used in     model/check.cc:3
tested in   lifecycle/pour_test.cc:1
scenarios   tea
source      """ + "docs/" + "lifecycle/writes.md#cup-filled")

    def test_explains_terms_and_scenarios(self):
        self.assertIn("What one drinks from.", self.output("Cup"))
        self.assertIn("Tea is poured, and drunk.", self.output("tea"))

    def test_lists_mutants(self):
        self.assertIn("mutants     spills", self.output("next-one"))

    def test_suggests_similar_names(self):
        self.assertEqual(explain.explain(self.root, "cup-filed"), ([], ["cup-filled"]))


class ThisTreeTest(unittest.TestCase):
    def test_explains_verdicts_and_fields_from_tables(self):
        for word, expected in (("restore", "restores an unresolved run from its copy"),
                           ("unresolvedRun", "refuses every further Apply")):
            lines, _ = explain.explain(explain.ROOT, word)
            self.assertIn(expected, "\n".join(lines))

    def test_names_have_descriptions_and_locations(self):
        names = vocabulary.names(lambda path: (explain.ROOT / path).read_text(encoding="utf-8"))
        self.assertGreater(len(names), 300)
        for name in ("dispatch-mark", "adopt-the-job", "one-job-per-claim",
                     "dispatch-over-four-passes", *list(names)[::40]):
            with self.subTest(name):
                lines, _ = explain.explain(explain.ROOT, name)
                self.assertRegex(lines[0], f"^{name}: a")
                self.assertRegex(lines[2], r"^  \w.{20}")
                self.assertRegex("\n".join(lines),
                                 "\n(enforced|written|checked|tested) in +[a-z]+/")

    def test_missing_or_unknown_name_exits_with_2(self):
        for words in ([], ["no", "such", "thing", "here"]):
            out, err = io.StringIO(), io.StringIO()
            with redirect_stdout(out), redirect_stderr(err):
                self.assertEqual(explain.main(words), 2)
            self.assertEqual((out.getvalue(), err.getvalue().count("\n")), ("", 1))


if __name__ == "__main__":
    cases.main()
