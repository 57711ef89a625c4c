#!/usr/bin/env python3
"""What `./stopgap explain` says, of a small tree and of this one."""

import io
import os
import pathlib
import re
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
    "model/scenarios/rules.cc": '    {"fill-it", true},\n',
    "model/passes/writes.cc": '    {"cup-filled", "cup"},\n    {"next-one", "next"},\n',
    "model/judge.cc": "\n// cup-filled is only mentioned here.\nif (Write::kCupFilled) {\n",
    "lifecycle/pour.cc": "// cup-filled\nPour();  // fill-it\n\n// recup-filled\n",
    "lifecycle/pour_test.cc": "// cup-filled\n",
    "sim/state/act.h": "enum class Act {\n  // Somebody lets it fall.\n  kThrowCup,\n",
    "model/scenarios/scenario.proto": "  // A cup may be cold.\n  bool cold_cups = 3;\n",
    "lifecycle/api/names.h": 'inline constexpr char kCupEmpty[] = "CupEmpty";\n',
    "lifecycle/tell.cc": "Show(kCupEmpty);\n",
    "scenarios/hot/tea.textproto": 'about: "Tea is poured, "\n       "and drunk."\n'
                              'writes: "cup-filled"\n',
    "tools/mutants.toml": '[[mutant]]\nname = "spills"\nfails = ["next-one"]\n',
}


class ExplainTest(unittest.TestCase):
    def setUp(self):
        folder = tempfile.TemporaryDirectory()
        self.addCleanup(folder.cleanup)
        self.root = pathlib.Path(folder.name)
        for path, text in TREE.items():
            (self.root / path).parent.mkdir(parents=True, exist_ok=True)
            (self.root / path).write_text(text, encoding="utf-8")

    def said(self, word):
        return "\n".join(explain.explain(self.root, word)[0])

    def test_what_happens_in_scenarios_is_explained_from_where_it_is_declared(self):
        self.assertEqual(self.said("throw-cup"), """\
throw-cup: happens in scenarios

  Somebody lets it fall.

read on     sim/state/act.h:3""")
        self.assertEqual(self.said("cold_cups").split("\n")[:3],
                         ["cold_cups: a setting of scenarios", "", "  A cup may be cold."])

    def test_what_a_resource_shows_is_explained_with_where_it_is_given(self):
        self.assertEqual(self.said("CupEmpty"), """\
CupEmpty: shown on resources

given in    lifecycle/api/names.h:1, lifecycle/tell.cc:1
read on     lifecycle/api/names.h:1""")

    def test_a_name_is_explained_with_where_it_is_kept_checked_and_tried(self):
        self.assertEqual(self.said("cup-filled"), """\
cup-filled: a durable write

  The cup is full.

  - Made by: fill-it, once.
  - Keeps never-empty.

made in     lifecycle/pour.cc:2
kept in     lifecycle/pour.cc:1
used in     model/judge.cc:3
scenarios   tea
read on     """ + "docs/" + "lifecycle/writes.md#cup-filled")

    def test_a_word_of_the_documentation_and_a_scenario_are_explained_too(self):
        self.assertIn("What one drinks from.", self.said("Cup"))
        self.assertIn("Tea is poured, and drunk.", self.said("tea"))

    def test_what_breaks_it_on_purpose_is_named(self):
        self.assertIn("mutants     spills", self.said("next-one"))

    def test_for_what_is_nothing_the_nearest_words_are_named(self):
        self.assertEqual(explain.explain(self.root, "cup-filed"), ([], ["cup-filled"]))


class ThisTreeTest(unittest.TestCase):
    def test_what_a_pass_concludes_and_a_field_are_explained_by_their_rows(self):
        for word, says in (("restore", "put an unresolved run back from its copy"),
                           ("unresolvedRun", "refuses every further Apply")):
            lines, _ = explain.explain(explain.ROOT, word)
            self.assertIn(says, "\n".join(lines))

    def test_every_name_is_explained_in_words(self):
        names = vocabulary.names(lambda path: (explain.ROOT / path).read_text(encoding="utf-8"))
        self.assertGreater(len(names), 300)
        for name in ("dispatch-mark", "adopt-the-job", "one-job-per-claim", *list(names)[::40]):
            with self.subTest(name):
                lines, _ = explain.explain(explain.ROOT, name)
                self.assertRegex(lines[0], f"^{name}: a")
                self.assertRegex(lines[2], r"^  \w.{20}")
                self.assertRegex("\n".join(lines), "\n(kept|made|checked) in +[a-z]+/")

    def test_it_ends_with_2_for_no_word_and_for_an_unknown_one(self):
        for words in ([], ["no", "such", "thing", "here"]):
            out, err = io.StringIO(), io.StringIO()
            with redirect_stdout(out), redirect_stderr(err):
                self.assertEqual(explain.main(words), 2)
            self.assertEqual((out.getvalue(), err.getvalue().count("\n")), ("", 1))


if __name__ == "__main__":
    cases.main()
