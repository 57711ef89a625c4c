"""Runs the checks of tools/lint/lint.py on the tree, apart from Ruff."""

import pytest

import lint

pytestmark = pytest.mark.quick


@pytest.fixture(scope="module")
def files():
    return lint.read_tree(lint.TREE)


@pytest.mark.parametrize("program", lint.PROGRAMS)
def test_linter(files, program):
    findings = program(files, lint.TREE)
    assert not findings, lint.report(findings)


@pytest.mark.parametrize("rule", lint.RULES)
def test_rule(files, rule):
    findings = list(lint.RULES[rule](files))
    assert not findings, lint.report(findings)
