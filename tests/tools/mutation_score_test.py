"""Tests for mutation_sites.py and mutation_score.py."""

import math
import pathlib
import subprocess
import tempfile
import tomllib

import pytest

import mutant_build
import mutants
import mutation_score
import mutation_sites

SOURCE = """\
#include <cstdio>
#define RETURN_IF_ERROR(status) if (!(status).ok()) return -1
enum class Size { kSmall, kLarge };
struct Status { bool failed = false; bool ok() const; };
struct Box { int width() const; int height() const; };
int Measure(Box box, bool wide, bool tall, Status status) {
  int sum{};
  RETURN_IF_ERROR(status);  // if (a && b) in a comment
  if (wide && tall) sum += box.width();
  return sum + static_cast<int>(Size::kSmall);
}
"""
MAIN = """
bool Status::ok() const { return !failed; }
int Box::width() const { return 10; }
int Box::height() const { return 20; }
int enabled;
bool mutation::Infects(int number) { return number == enabled; }
int main() {
  for (; enabled < 20; ++enabled) {
    std::printf("%d %d %d %d\\n", Measure({}, 1, 1, {}), Measure({}, 0, 1, {}),
                Measure({}, 1, 0, {}), Measure({}, 1, 1, {true}));
  }
}
"""
PROTO = "message Box {\n  int32 width = 1;\n  string name = 2;\n  int32 height = 3;\n}"


def found_in(text):
    siblings = mutation_sites.find_siblings([text, PROTO])
    return list(mutation_sites.mutants_of("lifecycle/rules/a.cc", text, siblings))


class TestSites:
    def test_each_operator_changes_the_program_only_when_enabled(self):
        found = found_in(SOURCE)
        text = mutant_build.SWITCHES.read_text()
        text += mutation_sites.instrument(SOURCE, dict(enumerate(found, start=1)))
        with tempfile.TemporaryDirectory() as directory:
            subprocess.run(["g++", "-std=c++23", "-xc++", "-", "-o", f"{directory}/a"],
                           input=text + MAIN, text=True, check=True)
            original, *lines = subprocess.check_output([f"{directory}/a"], text=True).splitlines()
        assert original == "10 0 0 -1"
        assert {(one.edit.operator, one.text): line for one, line in zip(found, lines)} == {
            ("negate", "wide"): "0 10 0 -1", ("negate", "tall"): "0 0 10 -1",
            ("drop-condition", "wide"): "10 10 0 -1", ("drop-condition", "tall"): "10 0 10 -1",
            ("drop-call", "RETURN_IF_ERROR(status)"): "10 0 0 10",
            ("drop-call", "sum += box.width()"): "0 0 0 -1",
            ("ignore-error", "status"): "10 0 0 10",
            ("swap-constant", "Size::kSmall"): "11 1 1 -1",
            ("swap-field", "box.width()"): "20 0 0 -1"}

    def test_ids_survive_edits_to_other_lines(self):
        edited = SOURCE.replace("  int sum{};\n", "  int sum{};\n  if (wide) Log();\n")
        assert {one.id for one in found_in(SOURCE)} < {one.id for one in found_in(edited)}

    def test_assertions_and_the_journal_are_not_mutated(self):
        assert (
            found_in(
                'void F() {\n  STOPGAP_CHECK(a && b, "");\n  if (a) client().Journal("x");\n}\n')
            == [])

    def test_the_seed_determines_the_sample(self):
        found = found_in(SOURCE)
        assert mutation_sites.shuffled(found, 1) == mutation_sites.shuffled(found[::-1], 1)
        assert mutation_sites.shuffled(found, 1) != mutation_sites.shuffled(found, 2)

    def test_every_equivalent_mutant_exists_and_has_a_reason(self):
        ids = {one.id for one in mutation_sites.find_mutants(mutants.ROOT)}
        listed = tomllib.loads(mutation_score.EQUIVALENT.read_text())
        assert [name for name, why in listed.items() if name not in ids or not why] == []

    def test_a_compiler_error_rejects_only_the_mutants_on_its_line(self):
        numbered = dict(enumerate(found_in(SOURCE)))
        lines = {number: [(one.file, one.line, one.last_line)] for number, one in numbered.items()}
        rejected = mutant_build.rejected_by("./lifecycle/rules/a.cc:10:3: error: x", lines)
        assert [numbered[number].text for number in rejected] == ["Size::kSmall"]


class TestCampaign:
    EFFECT = {"infected": ["1"], "effect": ["1 7"]}
    KILL = {"violated": ["one-job-per-claim"]}

    def measure(self, observed, in_large, effort=10**6, name="large"):
        """Measures one mutant, to which only the larger of two scenarios reacts."""
        def run(scenario, mode, *_):
            large = scenario.stem == name
            facts = observed if mode == "observe" else in_large if large else {}
            return {"states": ["1"], "passes": ["900" if large else "1"], **facts}

        case = mutation_score.Case(1, found_in(SOURCE)[0])
        scenarios = [pathlib.Path(name), pathlib.Path("small")]
        mutation_score.Campaign(run, effort).measure(scenarios, [case], jobs=1)
        return case

    def test_only_a_violated_property_kills(self):
        for fact, outcome in (("violated", "killed"), ("crash", "crash"), ("other", "undetected"),
                              ("setup", "set-up failure"), ("unreached", "missed goal")):
            assert self.measure(self.EFFECT, {fact: ["x"]}).outcome() == outcome

    def test_a_kill_by_a_script_is_tried_again_without_scripts(self):
        for without, count in (({}, 0), (self.KILL, 1)):
            def run(_, mode, *rest, without=without):
                scripted = {"violated": [mutation_score.WHAT_IF_PROPERTY]}
                facts = (self.EFFECT if mode == "observe" else
                         without if "--no-what-if" in rest else scripted)
                return {"states": ["1"], "passes": ["1"], **facts}

            case = mutation_score.Case(1, found_in(SOURCE)[0])
            mutation_score.Campaign(run, 10**6).measure([pathlib.Path("a")], [case], jobs=1)
            score, text = mutation_score.report([case], {})
            assert score == 100
            assert f"Without the what-if scripts: {count}," in text

    def test_the_effort_limit_is_reported(self):
        assert self.measure(self.EFFECT, self.KILL, effort=1).outcome() == "effort limit"

    def test_only_an_unlimited_run_tries_scenarios_without_an_effect(self):
        assert self.measure({}, self.KILL, math.inf).outcome() == "not reached"
        assert self.measure({"infected": ["1"]}, self.KILL).outcome() == "no effect seen"
        assert self.measure({"infected": ["1"]}, self.KILL, math.inf).outcome() == "killed"

    def test_the_first_scenarios_are_tried_without_an_effect(self):
        case = self.measure({"infected": ["1"]}, self.KILL, name="a-from-start")
        assert case.outcome() == "killed"

    def test_a_violation_without_a_mutant_stops_the_measurement(self):
        with pytest.raises(mutation_score.Failure, match="without a mutant"):
            self.measure(self.KILL, {})

    def test_the_score_leaves_out_only_equivalent_survivors(self):
        sample = [mutation_score.Case(1, one) for one in found_in(SOURCE)[:3]]
        sample[0].killed_by = "a property"
        score, text = mutation_score.report(sample, {case.mutant.id for case in sample[:2]})
        assert score == 50
        assert sample[2].mutant.id in text
