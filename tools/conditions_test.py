#!/usr/bin/env python3
"""Tests for conditions.py."""

import argparse
import contextlib
import io
import os
import pathlib
import sys
import tempfile
import textwrap
import unittest
from unittest import mock

sys.dont_write_bytecode = True
sys.path.insert(0, os.path.dirname(os.path.realpath(__file__)))
import cases  # noqa: E402
import conditions  # noqa: E402


def number(text):
    """Returns the instrumented text without preamble or casts, and the text of each condition."""
    changed, found = conditions.number_conditions(text, "a.cc", 0)
    return (changed.removeprefix(conditions.PREAMBLE).replace("static_cast<bool>", ""),
            [one.text for one in found])


class NumberingTest(unittest.TestCase):
    def test_each_operand_of_an_if_is_a_condition(self):
        self.assertEqual(
            number("if (a && (b() || !c)) d;"),
            ("if (Probe(0, (a)) && (Probe(1, (b())) || Probe(2, (!c)))) d;", ["a", "b()", "!c"]))

    def test_declared_variable_is_probed(self):
        self.assertEqual(number("if (const X* x = f(a, b)) d;"),
                         ("if (const X* x = f(a, b); Probe(0, (x))) d;", ["const X* x = f(a, b)"]))

    def test_init_statement_is_skipped(self):
        self.assertEqual(number("if (auto x = f(); x > 1) d;"),
                         ("if (auto x = f(); Probe(0, (x > 1))) d;", ["x > 1"]))

    def test_returns_and_ternaries(self):
        self.assertEqual(number("return a && b;")[1], ["a", "b"])
        self.assertEqual(number("return a ? b : c;")[0], "return Probe(0, (a)) ? b : c;")
        self.assertEqual(number("const bool x = a || b;")[1], ["a", "b"])

    def test_plain_return_is_skipped(self):
        self.assertEqual(number("return a(b && c);"), ("return a(b && c);", []))

    def test_a_condition_within_a_lambda_within_a_condition(self):
        self.assertEqual(
            number("if (any(x, [](auto y) { return y.a && y.b; })) d;")[0],
            "if (Probe(0, (any(x, [](auto y) { return Probe(1, (y.a)) && Probe(2, (y.b)); })))) d;")

    def test_literals_and_comments_are_skipped(self):
        self.assertEqual(number('if (a == "x && (") d;  // if (b)')[1], ['a == "x && ("'])

    def test_instrumented_function_loses_constexpr(self):
        text = textwrap.dedent("""\
            constexpr int kOne = 1;
            constexpr bool F(X x) { return x.a && x.b; }
            constexpr bool G() { return true; }
            """)
        changed = number(text)[0]
        self.assertIn("inline /*constexpr */ bool F(X x)", changed)
        self.assertIn("\nconstexpr bool G()", changed)
        self.assertIn("constexpr int kOne", changed)


class FakeRunner:
    """A fake Runner in which the scenarios in `caught_in` fail."""

    def __init__(self, caught_in):
        self.caught_in, self.ran = caught_in, []

    def run(self, scenarios, *_, forced):
        self.ran.append((scenarios, forced))
        return next((one for one in scenarios if one in self.caught_in), None), b""


class ForcingTest(unittest.TestCase):
    CONDITION = conditions.Condition(1, "a.cc", 1, "a")
    # Observed values of two conditions: 1 is false, 2 is true, 3 is both.
    FOUND = {"long": (3.0, b"\0\3"), "short": (1.0, b"\0\1"), "true": (0.5, b"\0\2")}

    def test_runs_affected_scenarios_fastest_first(self):
        scenarios = FakeRunner({"long"})
        self.assertEqual(conditions.force(scenarios, self.CONDITION, True, self.FOUND, 10), "long")
        self.assertEqual(scenarios.ran, [(["short", "long"], "+1")])

    def test_respects_the_scenario_limit(self):
        scenarios = FakeRunner({"long"})
        self.assertIsNone(conditions.force(scenarios, self.CONDITION, False, self.FOUND, 1))
        self.assertEqual(scenarios.ran, [(["true"], "-1")])

    def test_stops_at_the_first_failure(self):
        found = {f"{n}": (float(n), b"\0\3") for n in range(1, 10)}
        scenarios = FakeRunner({"2"})
        self.assertEqual(conditions.force(scenarios, self.CONDITION, True, found, 9), "2")
        self.assertEqual(len(scenarios.ran), 1)


class ReferenceRunner(FakeRunner):
    """A fake Runner that also returns the reference values of two conditions."""

    def run(self, scenarios, *options, forced=""):
        why, _ = super().run(scenarios, *options, forced=forced)
        return (why if forced or "broken" in scenarios else None), b"\3\2"


class EndToEndTest(unittest.TestCase):
    def check(self, scenario, glob="*", caught_in=("one",)):
        """Returns (exit code, output) for a lifecycle with two conditions."""
        with tempfile.TemporaryDirectory() as directory:
            copy = pathlib.Path(directory)
            for path, text in (("lifecycle/lease/a.cc", "if (a && b) c;"), ("cli/main.cc", ""),
                               (f"scenarios/{scenario}.textproto", "")):
                (copy / path).parent.mkdir(parents=True, exist_ok=True)
                (copy / path).write_text(text)
            flags = argparse.Namespace(glob=[glob], scenario="*", jobs=1, at_most=9, verbose=False)
            output = io.StringIO()
            with mock.patch.multiple(conditions, DIRECTORIES=("lease",),
                                     Runner=lambda *_: ReferenceRunner(caught_in)), \
                 mock.patch.multiple(conditions.mutants, copy_tree=mock.DEFAULT, log=mock.DEFAULT,
                                     bazel=lambda *_: (0, "")), \
                 contextlib.redirect_stdout(output):
                return conditions.check_all(copy, flags), output.getvalue()

    def test_reports_constant_and_missed_conditions(self):
        code, output = self.check("one")
        self.assertEqual(code, 1)
        self.assertEqual(output, "always true  lifecycle/lease/a.cc:1: b\n"
                                 "2 conditions, 3 forced, 1 make no difference\n")
        self.assertIn("MISSED true  lifecycle/lease/a.cc:1: a", self.check("one", caught_in=())[1])

    def test_failed_reference_run_exits_with_2(self):
        self.assertEqual(self.check("broken", caught_in=("broken",)), (2, ""))

    def test_unmatched_glob_exits_with_2(self):
        self.assertEqual(self.check("one", glob="lifecycle/none/*"), (2, ""))


class ReportTest(unittest.TestCase):
    def test_names_the_scenario_and_the_properties(self):
        passing = {"scenario": "a", "violations": [], "error": "", "unreached": [],
                 "verdict": "readable"}
        broken = {**passing, "scenario": "b", "violations": [{"property": "one-job-per-claim"}],
                  "verdict": "unreadable"}
        canary = {"canary": {"caught": True}}
        self.assertEqual(conditions.first_failure({"scenarios": [passing, broken], **canary}),
                         "b: one-job-per-claim")
        self.assertEqual(conditions.first_failure({"scenarios": [passing],
                                                   "canary": {"caught": False}}), "the canary")


if __name__ == "__main__":
    cases.main()
