"""Tests the weights by which `gate --fail-fast` orders its scenarios."""

import subprocess

import pytest

import suspects

pytestmark = pytest.mark.quick

SOURCE = ('int Adopt() {\n  Journal("adopt-the-job");\n  return 1;\n}\n\n'
          "int Wait() {\n  return 2;\n}\n")
FILE = "lifecycle/schema/a.cc"
MUTANT = f"""[[mutant]]
name = "waits"
scenarios = ["schema-waits"]
edit = [{{file = "{FILE}", old = "return 2", new = "return 3"}}]
"""


@pytest.fixture
def root(directory):
    for name, text in {
            FILE: SOURCE, "tools/mutation/mutants/a.toml": MUTANT,
            "scenarios/a/schema-adopts.textproto": 'rules: "adopt-the-job"\n',
            "scenarios/a/migration-adopts.textproto": 'rules: "adopt-the-job"\n',
            "scenarios/a/schema-waits.textproto": "", "scenarios/a/schema-other.textproto": "",
    }.items():
        (directory / name).parent.mkdir(parents=True, exist_ok=True)
        (directory / name).write_text(text)
    for command in ("init", "add .", "-c user.name=a -c user.email=a@example.com commit -m a"):
        subprocess.run(["git", *command.split()], cwd=directory, check=True, capture_output=True)
    return directory


@pytest.mark.parametrize(("old", "new", "order"), [
    ("return 1", "return 0", "schema-adopts schema-waits migration-adopts schema-other"),
    ("  return 1;\n", "", "schema-adopts schema-waits migration-adopts schema-other"),
    ("int Wait() {", "int Wait() {\n  Sleep();",
     "schema-waits schema-adopts migration-adopts schema-other")])
def test_the_scenario_of_the_changed_function_comes_first(root, old, new, order):
    (root / FILE).write_text(SOURCE.replace(old, new))
    weights = suspects.weights_of(
        suspects.changed_places("HEAD", root), suspects.listed_mutants(root), root)
    assert sorted(weights, key=weights.get, reverse=True) == order.split()


def test_a_listed_mutant_does_not_name_its_own_scenario(root):
    entry, = suspects.listed_mutants(root)
    assert f"schema-waits={suspects.LEAST}" in suspects.variable_for_mutant(entry, root).split()
