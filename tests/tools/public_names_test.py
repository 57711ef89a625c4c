"""Checks that no public name goes without a step in the changelog."""

import json
import re
import subprocess

import pytest

import public_names
from public_names import COMMAND, LIST, Name
from support import TREE

STORED = (TREE / LIST).read_text("utf-8")


@pytest.fixture(scope="module")
def names():
    return public_names.declared(TREE)


@pytest.mark.quick
def test_the_list_is_up_to_date(names):
    changed = set(public_names.updated(STORED, names).splitlines()) ^ set(STORED.splitlines())
    assert not changed, f"run {COMMAND}"


@pytest.mark.quick
def test_each_name_that_is_gone_has_a_step(names):
    missing = public_names.without_step(
        public_names.listed(STORED) - names, (TREE / "CHANGELOG.md").read_text("utf-8"))
    assert not missing, f"add upgrade steps to CHANGELOG.md, and run {COMMAND}"


@pytest.mark.quick
def test_a_removed_name_stays_in_the_list():
    flag, key = Name("flag", "gate --quick"), Name("key", "Patch.merge")
    text = public_names.updated(public_names.updated("", {flag, key}), {key})
    assert text.endswith("flag: gate --quick (gone)\nkey: Patch.merge\n")
    assert public_names.listed(text) == {flag, key}


@pytest.mark.quick
@pytest.mark.parametrize("changelog, has_step", (
    ("\n## b\n### In a clone\n- Delete `when: lost`.", True),
    ("\n## b\n### In a clone\n- Delete `lost-work`, which is lost.", False),
    ("\n## b\n### In a clone\n\n## a\n- `lost`", False)))
def test_a_step_quotes_the_whole_name_in_its_section(changelog, has_step):
    missing = public_names.without_step({Name("circumstance", "lost")}, changelog)
    assert bool(missing) != has_step


def assert_has_the_flags(names, program, commands):
    for command in commands:
        usage = subprocess.check_output([program, command, "--help"], text=True)
        for flag in set(re.findall(r"(?m)^  (--[\w-]+)", usage)) - {"--help"}:
            assert Name("flag", f"{command} {flag}") in names


def test_the_sources_show_all_names_of_the_gate(names, gate_program, catalogues):
    assert_has_the_flags(names, gate_program, ("gate", "table", "witness", "replay", "merge"))
    pages = json.loads(subprocess.check_output([catalogues]))
    for page in ("gate/properties.md", "lifecycle/rules.md"):
        headings = re.findall(r"(?m)^### (.*)", pages[page])
        assert set(headings) <= {name.text for name in names}


def test_the_sources_show_all_names_of_try(names, try_program):
    assert_has_the_flags(names, try_program, ("init", "check", "record", "try"))
    words = {word for name in names for word in (name.text, name.text.rpartition(".")[2])}

    def check(schema):
        assert {*schema.get("properties", ()), *schema.get("enum", ())} <= words
        return schema

    json.loads(subprocess.check_output([try_program, "init", "--schema"]), object_hook=check)
