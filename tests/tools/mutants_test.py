"""Tests mutants.py and its builds, and that the mutants apply and cover every property."""

import contextlib
import io
import re
import shutil
import subprocess
from unittest import mock

import pytest

import harmless
import mutant_build
import mutants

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


class TestCatalogue:
    def test_every_entry_applies(self):
        _, problems = mutants.read_entries()
        assert problems == []

    def test_every_harmless_change_applies(self):
        assert harmless.read_changes(harmless.CHANGES)[1] == []

    def test_a_harmless_change_may_only_change_its_conventions(self):
        for verdict, changed, listed, is_right in (("readable", [], [], True),
                                                   ("changed", ["a"], ["a"], True),
                                                   ("changed", ["a"], [], False),
                                                   ("readable", [], ["a"], False),
                                                   ("unreadable", ["a"], ["a"], False)):
            gate = {"verdict": verdict, "changes": [{"property": name} for name in changed]}
            assert harmless.is_as_listed(gate, listed) == is_right, gate

    def test_harmless_changes_share_a_run_unless_one_could_hide_another(self):
        def entry(name, old, *fails):
            edit = {"file": "README.md", "old": old, "new": f"{old} {name}"}
            return {"name": name, "fails": fails, "edit": [edit]}

        groups = harmless.groups_of([
            entry("plain", "## Layout"),
            entry("other-text", "## Replay a failure"),
            entry("same-text", "## Layout"),
            entry("listed", "## What the gate checks", "tidy"),
            entry("other-convention", "## Layout", "events"),
            entry("same-convention", "## Replay a failure", "tidy")])
        assert [[one["name"] for one in group] for group in groups] == [
            ["plain", "other-text"], ["same-text"], ["listed", "other-convention"],
            ["same-convention"]]

    def test_every_property_has_a_mutant(self):
        entries, _ = mutants.read_entries()
        named = {one for entry in entries for one in entry["fails"]}
        properties = mutants.property_levels()
        assert len(properties) > 70
        assert [name for name in properties if name not in named] == []

    def test_the_cases_of_a_property_are_read_whole(self):
        tests = mutants.tests_of_properties()
        assert "one-job-per-claim" not in tests
        assert tests["names-never-repeat"][0] == "JobNameTest.ChangesWhenAnyOneOfItsInputsDoes"
        assert all(re.fullmatch(r"\w+Test\.\w+", case) for one in tests.values() for case in one)


class TestEntry:
    @pytest.fixture(autouse=True)
    def set_up(self, directory):
        (directory / "a.cc").write_text("if (once) twice(twice);")
        (directory / "scenarios").mkdir()
        (directory / "scenarios" / "one-first.textproto").write_text("")

    def problems(self, directory, text, **options):
        path = directory / "mutants.toml"
        path.write_text(text)
        return mutants.read_entries(path, directory, **options)[1]

    def test_accepts_a_valid_entry(self, directory):
        assert self.problems(directory, ENTRY.format(name="a", old="once")) == []

    def test_rejects_ambiguous_text(self, directory):
        assert self.problems(directory, ENTRY.format(name="a", old="twice")) == [
            "a: `old` occurs 2 times in a.cc, not once"]

    def test_rejects_a_missing_file(self, directory):
        (directory / "a.cc").unlink()
        assert self.problems(directory, ENTRY.format(name="a", old="once")) == [
            "a: `old` occurs 0 times in a.cc, not once"]

    def test_rejects_a_missing_scenario(self, directory):
        text = ENTRY.format(name="a", old="once").replace("one-*", "two-*")
        assert self.problems(directory, text) == ["a: no scenario matches two-*"]

    def test_a_schedule_must_exist(self, directory):
        text = ENTRY.format(name="a", old="once").replace('scenarios = ["one-*', 'schedules = ["b')
        assert self.problems(directory, text) == ["a: scenarios/regressions/ has no b.schedule"]
        (directory / "scenarios/regressions").mkdir()
        (directory / "scenarios/regressions/b.schedule").touch()
        assert self.problems(directory, text) == []

    def test_tests_can_fail_only_a_property_that_they_check(self, directory):
        text = ENTRY.format(name="a", old="once").replace('scenarios = ["one-*', 'tests = ["//a:b')
        (directory / "model/checks").mkdir(parents=True)
        (directory / "model/checks/a.cc").write_text(
            '{.name = "one-job-per-claim", .in_state = {A}},\n'
            '{.name = "tested", .test = "a_test.cc ATest.B"}')
        problem, = self.problems(directory, text)
        assert problem.startswith("a: no unit test checks one-job-per-claim")
        assert self.problems(directory, text.replace("one-job-per-claim", "tested")) == []
        assert self.problems(directory, re.sub("fails = .*", "", text)) == []

    def test_rejects_a_name_that_cannot_be_kept(self, directory):
        for name in (mutants.CONTROL, "../a"):
            assert len(self.problems(directory, ENTRY.format(name=name, old="once"))) == 1

    def test_rejects_a_duplicate_name(self, directory):
        text = ENTRY.format(name="a", old="once")
        assert self.problems(directory, text + text) == ["a: duplicate name"]

    def test_rejects_a_missing_header(self, directory):
        text = ENTRY.format(name="a", old="once")
        headless = ENTRY.format(name="b", old="once").replace("[[mutant]]\n", "")
        assert (
            "a: an edit has keys fails, file, name, new, old, scenarios, "
            "not file, new, old" in self.problems(directory, text + headless))

    def test_requires_checks_only_to_run_them(self, directory):
        text = ENTRY.format(name="a", old="once").replace('scenarios = ["one-*"]\n', "")
        assert len(self.problems(directory, text)) == 1
        assert self.problems(directory, text, needs_checks=False) == []

    def test_applies_the_edits_of_one_file_in_turn(self, directory):
        edits = [{"file": "a.cc", "old": "once", "new": "false"},
                 {"file": "a.cc", "old": "(twice)", "new": "()"}]
        assert mutants.mutated_texts({"edit": edits}, directory) == {"a.cc": "if (false) twice();"}


class TestVerdict:
    CAUGHT, MISSED, ERROR = range(3)

    def exit_code(self, program, **checks):
        variants = {"m": mutants.Variant(program, 1), mutants.CONTROL: mutants.Variant(program, 0)}
        with contextlib.redirect_stderr(io.StringIO()), contextlib.redirect_stdout(io.StringIO()):
            return mutants.try_all({mutants.GATE: variants, "//a:test": variants},
                                   [{"name": "m", "fails": ["a", "b"], **checks}], jobs=1)

    def by_test(self, directory, script, fails=()):
        program = directory / "a_test"
        program.write_text(f"#!/bin/sh\n{script}\n")
        program.chmod(0o755)
        return self.exit_code(program, tests=["//a:test"], fails=fails)

    def test_a_failed_test_is_a_catch(self, directory):
        assert self.by_test(directory, "exit $STOPGAP_MUTANT") == self.CAUGHT

    def test_a_passed_test_is_no_catch(self, directory):
        assert self.by_test(directory, "exit 0") == self.MISSED

    def test_only_its_own_cases_can_fail_a_property(self, directory, monkeypatch):
        monkeypatch.setattr(mutants, "tests_of_properties", lambda: {"a": ["T.A"], "b": ["T.B"]})
        only_a_fails = "case T.A in $GTEST_FILTER) exit $STOPGAP_MUTANT; esac"
        for fails, code in (([], self.CAUGHT), (["a"], self.CAUGHT), (["b"], self.MISSED),
                            (["a", "b"], self.MISSED)):
            assert self.by_test(directory, only_a_fails, fails) == code, fails

    def test_a_time_out_is_no_catch(self, directory, monkeypatch):
        monkeypatch.setattr(mutants, "PROCESS_SECONDS_MAX", 0.1)
        assert self.by_test(directory, "exec sleep 60") == self.MISSED

    def test_an_endless_test_is_no_catch(self, directory, monkeypatch):
        monkeypatch.setattr(mutants, "CPU_SECONDS_MAX", 1)
        assert self.by_test(directory, "while :; do :; done") == self.MISSED

    def test_a_test_that_already_fails_catches_no_mutant(self, directory):
        assert self.by_test(directory, "exit 1") == self.ERROR

    def by_search(self, *runs):
        """Returns the exit code and the limits of each search. A letter in `runs` is violated."""
        outcomes = [mutants.Outcome(set(violated), set(), 10 * len(violated)) for violated in runs]
        with mock.patch.object(mutants, "search", side_effect=outcomes) as search:
            code = self.exit_code("gate", scenarios=["one"])
        return code, [call.args[2:] for call in search.call_args_list]

    def test_the_search_ends_once_all_listed_properties_are_violated(self):
        assert self.by_search("ab", "") == (self.CAUGHT, [(300, "a"), (20, None)])
        assert self.by_search("a", "a", "ab", "") == (
            self.CAUGHT, [(300, "a"), (300, "b"), (0, "b"), (20, None)])

    def test_some_of_the_listed_properties_are_no_catch(self):
        assert self.by_search("b", "bc")[0] == self.MISSED

    def test_a_scenario_that_already_fails_catches_no_mutant(self):
        assert self.by_search("ab", "a")[0] == self.ERROR

    def test_a_replay_catches_only_with_the_verdict_violated(self):
        control = {"verdict": "holds", "replay": {"violated": []}}
        for verdict, code in (("violated", self.CAUGHT), ("diverged", self.MISSED)):
            report = {"verdict": verdict, "replay": {"violated": ["a", "b"]}}
            with mock.patch.object(mutants, "report_of", side_effect=[report, control]):
                assert self.exit_code("gate", schedules=["one"]) == code


class TestBuilder:
    """Builds mutants of a program that exits with 12, and runs them through the kept scripts."""

    SOURCES = {
        "step.h": "constexpr int kStep = 1;\nconstexpr int Step() { return kStep; }\n",
        "inner.cc": '#include "a/step.h"\nint Inner() {\n  return Step();\n}\n'
                    "int Line() { return __LINE__; }\n",
        "outer.cc": "constexpr int Six() { return 6; }\nconstexpr int kSix = Six();\n"
                    "int Outer() { return Inner() + Line() + kSix; }\n",
        "main.cc": "int Outer();\nint main() { return Outer(); }\n",
        "unused.cc": "int Unused() { return 0; }\n",
    }

    def build(self, directory, **edits):
        """Returns (exit code by name, number built alone) for lists of (file, old, new)."""
        for name in ("a", "out/a", "scratch"):
            (directory / name).mkdir(parents=True)
        for name, text in self.SOURCES.items():
            (directory / "a" / name).write_text(text)
        (directory / "out/unit.cc").write_text('#include "a/inner.cc"\n#include "a/outer.cc"\n')
        actions = [f"g++ -std=c++23 -O2 -iquote . -MD -MF {name}.d -c {name}.cc -o {name}.o".split()
                   for name in ("out/unit", "a/main")]
        actions.append("g++ -o out/a/program a/main.o out/unit.o".split())
        for command in actions:
            mutant_build.run(command, directory)
        builder = mutant_build.Builder(actions, directory, directory / "scratch", jobs=2)
        entries = [{"name": name, "edit": [{"file": f"a/{file}", "old": old, "new": new}
                                           for file, old, new in own]}
                   for name, own in edits.items()]
        with contextlib.redirect_stderr(io.StringIO()):
            variants = mutants.build_variants(builder, "//a:program", entries, directory)
        mutants.keep(variants, directory / "kept")
        shutil.rmtree(directory / "scratch")
        codes = {name: subprocess.run([directory / "kept" / name]).returncode for name in variants}
        return codes, mutants.count_alone(variants)

    def test_each_switch_turns_on_only_its_own_edits(self, directory):
        assert self.build(
            directory, one=[("inner.cc", "Step()", "2")],
            two=[("inner.cc", "Step()", "3"), ("main.cc", "return ", "return 10 + ")],
            header=[("step.h", "return kStep", "return 4")],
        ) == ({"none": 12, "one": 13, "two": 24, "header": 15}, 0)

    def test_an_edit_that_takes_effect_at_compile_time_is_built_alone(self, directory):
        assert self.build(
            directory, constant=[("step.h", "1", "3")], evaluated=[("outer.cc", "6", "7")]
        ) == ({"none": 12, "constant": 14, "evaluated": 13}, 2)

    def test_rejects_only_an_edit_that_cannot_matter_or_compile(self, directory):
        assert self.build(
            directory, unused=[("unused.cc", "0", "1")],
            wrong=[("inner.cc", "Step()", "no C++")], beside=[("inner.cc", "Step()", "2")],
            apart=[("outer.cc", " + kSix", "")]) == ({"none": 12, "beside": 13, "apart": 6}, 1)
