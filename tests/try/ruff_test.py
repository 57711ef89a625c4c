"""Runs Ruff on the tree. Plain ./tools/test leaves that out, because Debian has no package."""

import pytest

import lint


@pytest.mark.quick
@pytest.mark.installs("ruff")
def test_ruff():
    findings = lint.ruff(lint.read_tree(lint.TREE), lint.TREE)
    assert not findings, lint.report(findings)
